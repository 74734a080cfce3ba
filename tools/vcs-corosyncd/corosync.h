/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The four connections to corosync: CPG (messages and reachability), quorum, cmap (configuration)
 * and cfg (shutdown requests). They are reopened after corosync restarts.
 */
#ifndef COROSYNCD_COROSYNC_H
#define COROSYNCD_COROSYNC_H

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include "liveness.h"
#include "node.h"

struct corosync {
	struct node *node;
	char group[CPG_MAX_NAME_LENGTH];
	void (*log)(const char *text);
	bool error_logged;

	cpg_handle_t cpg;
	/* This descriptor is -1 while the daemon is disconnected from corosync. */
	int cpg_fd;
	bool joined;		/* the daemon is in the CPG group */
	bool has_left;		/* @cpg has left the group and cannot rejoin */
	quorum_handle_t quorum;
	int quorum_fd;
	bool quorate;
	corosync_cfg_handle_t cfg;
	int cfg_fd;
	cmap_handle_t cmap;
	bool cmap_connected;
	u32 nodeid;
	u32 pid;
	struct loopback loopback;

	/* The node IDs in corosync's current totem ring. */
	u32 ring[CPG_MEMBERS_MAX];
	size_t nr_ring;
	bool ring_reported;	/* the nodes missing from @ring have been reported as lost */
};

void corosync_init(struct corosync *corosync, struct node *node,
		   const char *cluster, void (*log)(const char *text));
/* Connect to corosync and join or leave the CPG group as needed. Call on every heartbeat. */
void corosync_tick(struct corosync *corosync);
/*
 * Call after vcs_bridge_claim(). Discards the CPG messages that were sent before the claim, and
 * causes the unreachable nodes to be reported again.
 */
void corosync_on_bridge_claimed(struct corosync *corosync);
void corosync_dispatch_cpg(struct corosync *corosync);
void corosync_dispatch_quorum(struct corosync *corosync);
void corosync_dispatch_cfg(struct corosync *corosync);
void corosync_send(struct corosync *corosync, const struct node *node, cman_set dst,
		   const u8 *data, size_t len);
/* Get a node's address on corosync's first link. If there is none, @addr is left unchanged. */
void corosync_get_address(struct corosync *corosync, u32 nodeid, struct sockaddr_storage *addr);

/* Read the configuration from cmap. Returns false if corosync does not respond. */
bool corosync_read_conf(struct corosync *corosync, struct corosync_conf *conf);
/* Get totem.cluster_name. Returns false if it is unset or corosync does not respond. */
bool corosync_get_cluster_name(char *name, size_t size);

#endif
