/* SPDX-License-Identifier: GPL-2.0-only */
/* Lease parameters shared by vcsctl and vcs_reserve. */
#ifndef VCS_LEASE_H
#define VCS_LEASE_H

/* Timeout, in seconds, of the watchdog that vcsctl passes to vcs_reserve. */
#define VCS_WATCHDOG_S	7

#endif
