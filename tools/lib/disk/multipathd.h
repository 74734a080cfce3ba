/* SPDX-License-Identifier: GPL-2.0-only */
/* Commands to multipathd. */
#ifndef LIB_MULTIPATHD_H
#define LIB_MULTIPATHD_H

#define MULTIPATHD	"/sbin/multipathd"
#define MULTIPATHD_LINE	128

/*
 * Run "multipathd ARGUMENTS", and find the last line of the reply that starts with @prefix after
 * any indentation. If there is such a line, copy the word after @prefix to @rest and return true.
 */
[[gnu::format(printf, 3, 4)]]
bool multipathd_command(const char *prefix, char rest[MULTIPATHD_LINE], const char *format, ...);

#define MULTIPATHD_KEY_REMEDY	"remove \"reservation_key\" from /etc/multipath.conf"

/* With a key, multipathd registers each path that comes back, which can undo a fence. */
enum multipathd_key { MULTIPATHD_KEY_UNKNOWN, MULTIPATHD_KEY_NONE, MULTIPATHD_KEY_SET };

[[nodiscard]] enum multipathd_key multipathd_get_key(const char *map);

#endif
