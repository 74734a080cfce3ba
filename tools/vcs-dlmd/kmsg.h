/* SPDX-License-Identifier: GPL-2.0-only */
/* Messages for the kernel log, where administrators look after a failed mount. */
#ifndef DLMD_KMSG_H
#define DLMD_KMSG_H

[[gnu::format(printf, 2, 3)]]
void log_kmsg(int priority, const char *format, ...);

#endif
