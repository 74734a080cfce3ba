/* SPDX-License-Identifier: GPL-2.0-only */
/* A thread that tells what happens in libvirt, as news of threads.h. */
#ifndef GUESTD_EVENTS_H
#define GUESTD_EVENTS_H

#include <stdbool.h>
#include <stdint.h>
#include "filesystems.h"

/* Before any other use of libvirt. */
bool events_start(void);
/* Reports changes to the firmware state of the guest in this @slot of the table. Any thread. */
void events_watch_firmware(const struct shared_mounts *shared, uint32_t slot, const char *name,
			   const char *xml);

#endif
