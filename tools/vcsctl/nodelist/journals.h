/* SPDX-License-Identifier: GPL-2.0-only */
/* GFS2 needs one journal per node. */
#ifndef VCSCTL_JOURNALS_H
#define VCSCTL_JOURNALS_H

/* Give each locally mounted GFS2 of @cluster at least @nr journals. Returns an exit code. */
int journals_ensure(const char *cluster, unsigned int nr);

#endif
