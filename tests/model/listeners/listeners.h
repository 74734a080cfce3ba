/* SPDX-License-Identifier: GPL-2.0-only */
/* Declarations shared by the files of the listeners model. */
#ifndef _MODEL_LISTENERS_H
#define _MODEL_LISTENERS_H

#include <linux/vcs.h>

#include "tests/model/cluster/cluster.h"

#define NODES		3

#define for_each_node(node) for ((node) = cluster_nodes; (node) < cluster_nodes + NODES; (node)++)

static inline bool random_one_in(u32 n)
{
	return !random_below(n);
}

static inline void sleep_random_ms(u32 ms)
{
	msleep(random_below(ms) + 1);
}

/* True if @incarnation of @node is running, and is in the latest view. */
static inline bool is_live_member(const struct cluster_node *node, u64 incarnation)
{
	return incarnation && incarnation == node->member &&
	       incarnation == READ_ONCE(node->incarnation);
}

/* listeners.c */
extern bool faults_over;

/* consumers.c */
void consumers_start(void);
/* Returns true if a consumer on each node has finished the same recovery. */
bool consumers_have_recovered(void);
/* Call when a lock-level group starts to recover the member @failed (safety.rst, G10). */
void consumers_check_stopped_for(const struct vcs_group_member *failed);

/* slots.c */
/*
 * Call slots_check_start() on entry to start(), and slots_record_recovery_done() just before
 * reporting that the start has succeeded.
 */
void slots_check_start(const struct vcs_change *change);
void slots_record_recovery_done(const struct vcs_change *change);

#endif /* _MODEL_LISTENERS_H */
