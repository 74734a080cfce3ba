/* SPDX-License-Identifier: GPL-2.0-only */
/* Opening and polling /dev/vcs_reserve, for vcs-watchdogd and vcs-pathd. */
#ifndef LIB_RESERVE_DEVICE_H
#define LIB_RESERVE_DEVICE_H

#include <linux/vcs_reserve.h>

#define RESERVE_DEVICE_PATH	"/dev/vcs_reserve"

/* Exits on failure. */
int reserve_device_open(void);
/*
 * Wait at most @ms for vcs_reserve to signal a state change on @device. Returns false if a signal
 * was read from the signalfd @signals, which may be -1.
 *
 * The device reports each change to one poll only, so it is not put into an epoll set.
 */
bool reserve_device_wait(int device, int signals, int ms);

#endif
