/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The bootstrap record, /var/lib/vcs/NAME.bootstrapped, lists the nodes of a cluster and this
 * host's boot ID. The record is written when all nodes are members simultaneously for the first
 * time.
 *
 * The record is used to detect a nodelist that was shortened or renumbered by hand. A node that was
 * deleted from the nodelist is never fenced, so it could run a second cluster on the same disks.
 * Votes are not stored, because a listed node is fenced regardless of its votes.
 */
#ifndef LIB_BOOTSTRAP_RECORD_H
#define LIB_BOOTSTRAP_RECORD_H

#include "lib/net/node.h"
#include "lib/sys/record_dirs.h"

#define BOOTSTRAP_RECORD_DIR	STATE_DIR
/* A printf format, which takes the cluster name. */
#define BOOTSTRAP_RECORD_PATH	BOOTSTRAP_RECORD_DIR "/%s.bootstrapped"

enum bootstrap_result : uint8_t {
	BOOTSTRAP_OK,			/* no node is omitted, or there is no record */
	BOOTSTRAP_NODE_OMITTED,
	BOOTSTRAP_RECORD_DAMAGED,	/* the record is empty, malformed or unreadable */
};

/* Write a new record, unless the existing one has all of @nodes. Returns false with errno set. */
[[nodiscard]]
bool bootstrap_record_update(const char *cluster, const struct cluster_node *nodes, size_t nr);
/* Whether the record has all of @nodes, and was written during an earlier boot. */
bool bootstrap_record_predates_boot(const char *cluster, const struct cluster_node *nodes,
				    size_t nr);
/* Look for a node of the record that is missing from @nodes, and store it in @omitted. */
[[nodiscard]]
enum bootstrap_result bootstrap_record_check(const char *cluster, const struct cluster_node *nodes,
					     size_t nr, struct cluster_node *omitted);

#endif
