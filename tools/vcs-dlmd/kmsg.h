/* SPDX-License-Identifier: GPL-2.0-only */
/* Messages for the kernel log, where administrators look after a failed mount. */
#ifndef DLMD_KMSG_H
#define DLMD_KMSG_H

#include <syslog.h>

[[gnu::format(printf, 2, 3)]]
void log_kmsg(int priority, const char *format, ...);

/* Logs why the lockspace @name cannot be mounted, and yields -@err. */
#define refuse_mount(err, name, format, ...) \
	(log_kmsg(LOG_ERR, "%s: cannot mount: " format, name __VA_OPT__(,) __VA_ARGS__), -(err))

#endif
