/* SPDX-License-Identifier: GPL-2.0-only */
/* Adding GFS2 journals when the cluster grows. Each node needs its own journal. */
#ifndef VCSCTL_JOURNALS_H
#define VCSCTL_JOURNALS_H

/*
 * Add journals until each of @cluster's locally mounted GFS2 filesystems has at least @nr. Returns
 * an exit code.
 */
int journals_ensure_count(const char *cluster, unsigned int nr);

#endif
