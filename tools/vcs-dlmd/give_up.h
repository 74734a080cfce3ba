/* SPDX-License-Identifier: GPL-2.0-only */
/* Error handling that all parts of the daemon share. */
#ifndef DLMD_GIVE_UP_H
#define DLMD_GIVE_UP_H

/*
 * Log @reason and exit with lockspaces in use. No new daemon can take over, because only this
 * process knew the granted POSIX locks, so the core evicts the node and reboots it.
 */
_Noreturn void fatal_error(const char *name, const char *reason);

#endif
