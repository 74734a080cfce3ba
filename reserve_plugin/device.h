/* SPDX-License-Identifier: GPL-2.0-only */
/* /dev/vcs_reserve, the interface for vcs-pathd and vcs-watchdogd. */
#ifndef RESERVE_DEVICE_H
#define RESERVE_DEVICE_H

#include <linux/miscdevice.h>

extern struct miscdevice reserve_device;

#endif
