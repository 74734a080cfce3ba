/* SPDX-License-Identifier: GPL-2.0-only */
/* Lease parameters shared by vcsctl and vcs_reserve. */
#ifndef VCS_LEASE_H
#define VCS_LEASE_H

/* Timeout of the watchdog device in seconds, which is also the duration of the lease. */
#define VCS_WATCHDOG_S	7

#endif
