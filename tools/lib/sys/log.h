/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Logging for the daemons. syslog() blocks if the syslog daemon hangs, for example while writing to
 * a cluster filesystem. These functions never block: they drop messages instead, and count them.
 */
#ifndef LIB_LOG_H
#define LIB_LOG_H

#include <syslog.h>

#define LOG_SOCKET	"/dev/log"

/* Logs to the syslog socket @path, and to stderr if @terminal is set. @name must stay valid. */
void log_open(const char *name, const char *path, bool terminal);
[[gnu::format(printf, 2, 3)]]
void log_text(int priority, const char *fmt, ...);

#endif
