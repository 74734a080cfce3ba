/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The connections to corosync: the CPG group that carries the messages and says
 * who is reached, its quorum, its configuration, and whether it may end. They
 * come and go with it.
 */
#ifndef COROSYNCD_COROSYNC_H
#define COROSYNCD_COROSYNC_H

#include <corosync/cfg.h>
#include <corosync/cmap.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>
#include "node.h"
#include "pulse.h"

struct corosync {
	struct node *node;
	char group[CPG_MAX_NAME_LENGTH];
	void (*log)(const char *text);
	bool error_logged;

	cpg_handle_t cpg;
	int cpg_fd;		/* -1: not connected */
	bool joined;		/* the group */
	bool has_left;		/* by this handle */
	quorum_handle_t quorum;
	int quorum_fd;
	bool quorate;
	corosync_cfg_handle_t cfg;
	int cfg_fd;
	cmap_handle_t cmap;	/* tells of reloads */
	bool cmap_connected;
	u32 nodeid;
	u32 pid;
	struct loopback loopback;

	/* The ring as last told. */
	u32 ring[CPG_MEMBERS_MAX];
	size_t nr_ring;
	bool ring_reported;	/* to this incarnation, as this process knows it */
};

void corosync_init(struct corosync *corosync, struct node *node,
		   const char *cluster, void (*log)(const char *text));
/* Connect, or join and leave the group, as things stand; each heartbeat. */
void corosync_tick(struct corosync *corosync);
/* The incarnation was claimed: it knows nothing of the ring, and old news is no news. */
void corosync_on_claim(struct corosync *corosync);
void corosync_dispatch_cpg(struct corosync *corosync);
void corosync_dispatch_quorum(struct corosync *corosync);
void corosync_dispatch_cfg(struct corosync *corosync);
void corosync_send(struct corosync *corosync, const struct node *node, cman_set dst,
		   const u8 *data, size_t len);
/* Of the first link; @addr stays as it is if corosync does not say. */
void corosync_address(struct corosync *corosync, u32 nodeid,
		      struct sockaddr_storage *addr);

/* goodbye.c: whether corosync may end. */
bool cfg_connect(struct corosync *corosync);
void cfg_disconnect(struct corosync *corosync);

/* facts.c: from cmap. False: it does not answer. */
bool corosync_read_conf(struct corosync *corosync, struct corosync_conf *conf);
bool cmap_connect(struct corosync *corosync);
void cmap_disconnect(struct corosync *corosync);
/* Was there a reload since the last call? It does not wait for corosync. */
bool cmap_has_changed(struct corosync *corosync);
/* How long a ring may take to form anew while all is well. */
u32 corosync_ring_ms(cmap_handle_t cmap);
/* The name of the cluster in corosync.conf; false: none, or no answer. */
bool corosync_cluster_name(char *name, size_t size);

#endif
