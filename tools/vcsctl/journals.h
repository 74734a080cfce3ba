/* SPDX-License-Identifier: GPL-2.0-only */
/* GFS2 needs a journal for each node. */
#ifndef VCSCTL_JOURNALS_H
#define VCSCTL_JOURNALS_H

/*
 * Each GFS2 of @cluster that is mounted here gets at least @nr journals. An exit code, and said
 * why not.
 */
int journals_ensure(const char *cluster, unsigned int nr);

#endif
