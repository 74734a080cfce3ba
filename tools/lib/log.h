/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Words for the administrator. syslog() waits while nobody reads them, and the
 * reader may wait for a filesystem of this very cluster. So nothing waits here:
 * lines that do not fit are left out, and counted.
 */
#ifndef LIB_LOG_H
#define LIB_LOG_H

#include <stdbool.h>

#define LOG_SOCKET	"/dev/log"

/*
 * @name: of the daemon, and it stays; @path: of the socket that syslog() would
 * write to; @terminal: to stderr too
 */
void log_open(const char *name, const char *path, bool terminal);
__attribute__((format(printf, 2, 3)))
void log_text(int priority, const char *fmt, ...);

#endif
