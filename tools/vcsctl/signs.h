/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The signs of life that a fence takes from a node. For a power switch there is one: the node
 * answers a ping. For a fence on the storage each disk is one: the node can write to it.
 */
#ifndef VCSCTL_SIGNS_H
#define VCSCTL_SIGNS_H

#include "conf.h"

struct signs {
	const struct conf *conf;
	const struct conf_node *self;
	int all;	/* of a healthy node */
	char *probe;	/* a command that counts the disks; NULL: ping */
};

/*
 * Each returns an exit code, and has said what is wrong. The disks are those of the cluster's
 * filesystems that are mounted here.
 */
int signs_choose(struct signs *signs, bool disks);
/* Of each node that has a number other than 0 in @asked. Both arrays are as conf->nodes. */
int signs_count(const struct signs *signs, const int *asked, int *found);
/* Does @node show all of them? Says nothing: it may be booting. */
bool signs_are_back(const struct signs *signs, const struct conf_node *node);

#endif
