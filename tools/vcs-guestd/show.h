/* SPDX-License-Identifier: GPL-2.0-only */
/* The table in words, for vcsctl and for the log. */
#ifndef GUESTD_SHOW_H
#define GUESTD_SHOW_H

#include <jansson.h>
#include "table.h"

/* An object with "guests" and "hosts": vcsctl(8) has their members. */
json_t *show_table(const struct table *table);
void show_change(const struct table *table, const struct guest *before, const struct guest *guest);

#endif
