/* SPDX-License-Identifier: GPL-2.0-only */
/* Which host gets a guest that has no QEMU. Pure. */
#ifndef GUESTD_PLACE_H
#define GUESTD_PLACE_H

#include "table.h"

/* Of each place in table.hosts. People may overbook a host, so it may be negative. */
void place_free(const struct table *table, int64_t *free_mib);
/* The host with room that is best for @guest, and not in the set @out; 0: there is none. */
uint32_t place_pick(const struct table *table, const struct guest *guest, uint64_t out);
/* After each change of the table. */
void place_all(struct table *table, uint64_t time);

#endif
