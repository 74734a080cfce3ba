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

#include <linux/vcs.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "record_dirs.h"

#define BOOTSTRAP_RECORD_DIR	STATE_DIR
/* A printf format, which takes the cluster name. */
#define BOOTSTRAP_RECORD_PATH	BOOTSTRAP_RECORD_DIR "/%s.bootstrapped"

struct bootstrap_node {
	uint32_t nodeid;
	char address[INET6_ADDRSTRLEN];
};

struct bootstrap_nodes {
	size_t nr;
	struct bootstrap_node nodes[VCS_NODELIST_MAX_NODES];
};

enum bootstrap_result {
	BOOTSTRAP_OK,			/* no node is omitted, or there is no record */
	BOOTSTRAP_NODE_OMITTED,
	BOOTSTRAP_RECORD_DAMAGED,	/* the record is empty, malformed or unreadable */
};

/* Append a node, unless @list is full. The kernel rejects any nodelist that would not fit. */
void bootstrap_nodes_add(struct bootstrap_nodes *list, uint32_t nodeid, const char *address);

/*
 * Write @list as the new record, unless the existing record already has every node of @list. On
 * failure, returns false and sets errno.
 */
bool bootstrap_record_update(const char *cluster, const struct bootstrap_nodes *list);
/* Returns true if the record has all nodes of @list, and was written during an earlier boot. */
bool bootstrap_record_predates_boot(const char *cluster, const struct bootstrap_nodes *list);
/*
 * Check that no node of the record is missing from @list. Stores the first missing one in @omitted.
 */
enum bootstrap_result bootstrap_record_check(const char *cluster,
					     const struct bootstrap_nodes *list,
					     struct bootstrap_node *omitted);

#endif
