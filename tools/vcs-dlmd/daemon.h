/* SPDX-License-Identifier: GPL-2.0-only */
/* The advisory daemon. */
#ifndef DLMD_DAEMON_H
#define DLMD_DAEMON_H

/* Returns the exit status. */
int dlmd_run(const char *cluster, bool foreground);

#endif
