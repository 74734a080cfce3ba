/* SPDX-License-Identifier: GPL-2.0-only */
/* Error handling that all parts of the daemon share. */
#ifndef DLMD_ERRORS_H
#define DLMD_ERRORS_H

#include <errno.h>
#include <stdbool.h>

/*
 * Log @reason and exit, even though lockspaces are in use. The core then evicts and reboots the
 * node. A new daemon could not take over, because only this process knows the granted POSIX locks.
 */
_Noreturn void fatal_error(const char *name, const char *reason);
/* Log an error, and copy it to the kernel log, which administrators check after a failed mount. */
__attribute__((format(printf, 1, 2)))
void log_kmsg_error(const char *fmt, ...);

static inline bool is_transient_error(int ret)
{
	return ret == -EAGAIN || ret == -EINTR || ret == -ENOMEM || ret == -ENOBUFS ||
	       ret == -EMFILE || ret == -ENFILE;
}

#endif
