/* SPDX-License-Identifier: GPL-2.0-only */
/* Lease parameters shared by vcsctl and vcs_reserve. */
#ifndef VCS_LEASE_H
#define VCS_LEASE_H

/* Watchdog timeout in seconds. A node that does not renew its lease for this long is reset. */
#define VCS_WATCHDOG_S	7

#endif
