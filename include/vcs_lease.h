/* SPDX-License-Identifier: GPL-2.0-only */
/* What vcsctl and vcs_reserve agree on. */
#ifndef VCS_LEASE_H
#define VCS_LEASE_H

/* The watchdog that vcsctl hands over resets the machine so long after it was last fed. */
#define VCS_WATCHDOG_S	7

#endif
