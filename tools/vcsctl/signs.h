/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A node's liveness score measures what a fence should take away. For a power fence it is 1 if the
 * node responds to ping. For a storage fence it is the number of disks that the node can write to,
 * among those of the cluster filesystems that are mounted here.
 */
#ifndef VCSCTL_SIGNS_H
#define VCSCTL_SIGNS_H

#include "conf.h"

struct liveness {
	const struct conf *conf;
	const struct conf_node *self;
	int healthy_score;
	char *write_script;	/* shell script that counts writable disks; NULL to ping */
};

int liveness_init(struct liveness *liveness, bool disks);
int liveness_measure(const struct liveness *liveness, const int *selected, int *scores);
bool liveness_is_restored(const struct liveness *liveness, const struct conf_node *node);

#endif
