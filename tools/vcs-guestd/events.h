/* SPDX-License-Identifier: GPL-2.0-only */
/* Monitors libvirt in a thread, and posts the events that threads.h defines. */
#ifndef GUESTD_EVENTS_H
#define GUESTD_EVENTS_H

#include <stdbool.h>
#include <stdint.h>
#include "filesystems.h"

/* Must be called before any other use of libvirt. */
bool events_start(void);
/* Starts monitoring the firmware files of the guest in @slot. May be called from any thread. */
void events_watch_firmware(const struct shared_mounts *shared, uint32_t slot, const char *name,
			   const char *xml);

#endif
