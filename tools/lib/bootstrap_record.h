/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * /var/lib/vcs/NAME.bootstrapped records the boot ID and the nodes at the time when all nodes of a
 * cluster were first members. The record exposes a nodelist that was shortened by hand: the deleted
 * nodes would neither count for quorum nor be fenced, so two clusters could use the same disks.
 */
#ifndef LIB_BOOTSTRAP_RECORD_H
#define LIB_BOOTSTRAP_RECORD_H

#include <linux/vcs.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A printf format, which takes the cluster name. */
#define BOOTSTRAP_RECORD_PATH	"/var/lib/vcs/%s.bootstrapped"

struct bootstrap_node {
	uint32_t nodeid;
	char address[INET6_ADDRSTRLEN];
};

struct bootstrap_nodes {
	size_t nr;
	struct bootstrap_node nodes[VCS_NODELIST_MAX_NODES];
};

/* Append a node, unless @list is full. The kernel rejects a longer nodelist. */
void bootstrap_nodes_add(struct bootstrap_nodes *list, uint32_t nodeid, const char *address);

/* Record @list, unless the record has all its nodes. On failure, returns false and sets errno. */
bool bootstrap_record_update(const char *cluster, const struct bootstrap_nodes *list);
/* Returns true if all nodes of @list were recorded before this host last booted. */
bool bootstrap_record_predates_boot(const char *cluster, const struct bootstrap_nodes *list);
/* Find a recorded node of which @list has neither the ID nor the address. */
bool bootstrap_record_find_omitted(const char *cluster, const struct bootstrap_nodes *list,
				   struct bootstrap_node *omitted);

#endif
