/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Logging for the daemons. syslog() can block, and the syslog daemon may itself be blocked on a
 * cluster filesystem. These functions drop and count messages instead of blocking.
 */
#ifndef LIB_LOG_H
#define LIB_LOG_H

#include <stdbool.h>

#define LOG_SOCKET	"/dev/log"

/* Opens the syslog socket @path. @name is not copied. With @terminal, also logs to stderr. */
void log_open(const char *name, const char *path, bool terminal);
__attribute__((format(printf, 2, 3)))
void log_text(int priority, const char *fmt, ...);

#endif
