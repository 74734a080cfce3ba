/* SPDX-License-Identifier: GPL-2.0-only */
/* The character device through which user space serves the module. */
#ifndef RESERVE_DEVICE_H
#define RESERVE_DEVICE_H

#include <linux/miscdevice.h>

extern struct miscdevice reserve_device;

#endif
