/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * /var/lib/vcs/NAME.bootstrapped is written when all nodes of a cluster are first members at the
 * same time. It records those nodes and this host's boot ID. The record is used to detect a
 * nodelist that was shortened or renumbered by hand. With such a nodelist, a former member would
 * not be fenced, so two clusters could use the same disks. Votes are not recorded, because a listed
 * node that is absent is fenced whatever its votes.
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
	BOOTSTRAP_OK,			/* includes the case that no record exists */
	BOOTSTRAP_NODE_OMITTED,
	BOOTSTRAP_RECORD_DAMAGED,	/* the record is empty, malformed or unreadable */
};

/* Append a node, unless @list is full. The kernel rejects a longer nodelist. */
void bootstrap_nodes_add(struct bootstrap_nodes *list, uint32_t nodeid, const char *address);

/*
 * Write @list as the new record, unless the existing record already has every node of @list. On
 * failure, returns false and sets errno.
 */
bool bootstrap_record_update(const char *cluster, const struct bootstrap_nodes *list);
/* Returns true if all nodes of @list were recorded before this host last booted. */
bool bootstrap_record_predates_boot(const char *cluster, const struct bootstrap_nodes *list);
/* Check that @list has each recorded node, with its ID and address. If not, sets @omitted. */
enum bootstrap_result bootstrap_record_check(const char *cluster,
					     const struct bootstrap_nodes *list,
					     struct bootstrap_node *omitted);

#endif
