/* SPDX-License-Identifier: GPL-2.0-only */
/* A thread that tells what happens in libvirt, as news of threads.h. */
#ifndef GUESTD_WATCH_H
#define GUESTD_WATCH_H

#include <stdbool.h>

/* Before any other use of libvirt. */
bool watch_start(void);

#endif
