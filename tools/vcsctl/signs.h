/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A node's liveness score measures what a fence should take away. For a power fence it is 1 if the
 * node responds to ping. For a storage fence it is the number of disks that the node can write to,
 * among those of the cluster filesystems that are mounted here.
 */
#ifndef VCSCTL_SIGNS_H
#define VCSCTL_SIGNS_H

#include "conf.h"

struct signs {
	const struct conf *conf;
	const struct conf_node *self;
	int all;
	char *probe;	/* shell script that counts writable disks; NULL to ping */
};

int signs_choose(struct signs *signs, bool disks);
int signs_count(const struct signs *signs, const int *asked, int *found);
bool signs_are_back(const struct signs *signs, const struct conf_node *node);

#endif
