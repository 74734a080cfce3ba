/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * T2: each table of nodes gets on the disk of each node, as /etc/vcs/NAME.nodelist. That file is
 * the kernel's image of the table, and the truth at the next join. Until the first change there is
 * none, and the nodes of NAME.conf are table 0.
 *
 * NAME.conf, NAME.key and fence.conf follow the table. A power cut may come at any moment:
 *
 *	1. fence.conf	the table on the disk says which notes are news, so they come first
 *	2. NAME.nodelist
 *	3. NAME.key and NAME.conf, which each start makes anew from the table
 *	4. the kernel is told
 */
#ifndef VCSCTL_STORE_H
#define VCSCTL_STORE_H

#include "agreed.h"

enum store_result {
	STORE_DONE,
	STORE_FAILED,	/* store_error() says why; try again */
	STORE_REMOVED,	/* done, and this member has to leave */
};

/* Into a JOIN. @stays: store_follow() will be called. An exit code, and said what is wrong. */
int store_put_image(struct vcsctl *ctl, const struct conf *conf, bool stays);
/* Stores the table that the kernel has, if it is new; @conf follows. */
enum store_result store_follow(struct vcsctl *ctl, struct conf *conf);
/* Steps 1 to 3. 0, or -1 and store_error(). */
int store_files(struct conf *conf, struct agreed *table);
const char *store_error(void);

#endif
