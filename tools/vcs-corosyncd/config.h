/* SPDX-License-Identifier: GPL-2.0-only */
/* The protocol's configuration and nodelist, derived from corosync.conf and the join options. */
#ifndef COROSYNCD_CONFIG_H
#define COROSYNCD_CONFIG_H

#include "../../cman_plugin/proto/checkpoint.h"

/* The heartbeat interval, and the number of missed heartbeats after which a node is dead. */
#define HEARTBEAT_MS		200
#define DEAD_THRESHOLD		10
/* The kernel disconnects the daemon from the user bridge after this long without a message. */
#define BRIDGE_DEADLINE_MS	3000
/* Safety margin that is added to timeouts, in case a node is slow to stop. */
#define STOP_MARGIN_MS		2000

#define CONFIG_ERROR_MAX	128
#define NODELIST_FILE_MAX	CMAN_VALUE_MAX

struct corosync_conf {
	u32 nodeid;		/* of the local node */
	struct cman_nodelist nodes;
	bool reload_failed;	/* so any node may be missing from @nodes */
	bool too_many_nodes;	/* not all fit in @nodes */
	bool nodeid_missing;	/* a listed node has no node ID */
	bool two_node, wait_for_all;
	u32 expected_votes;	/* 0 if unset */
	u32 ring_ms;		/* how long a new ring may take to form, without any delivery */
	const char *unsupported_option;	/* one that lowers the quorum at run time, or NULL */
};

/* Add a node to @conf->nodes, which is sorted. A @nodeid of 0 sets @conf->nodeid_missing. */
void conf_add_node(struct corosync_conf *conf, u32 nodeid, u32 votes);

/* On failure, these two put the problem and its remedy into @error, of CONFIG_ERROR_MAX bytes. */
[[nodiscard]] bool conf_check(const struct corosync_conf *conf, char *error);
/* @options are those of the join. @grace_ms is how long the kernel waits for a new daemon. */
[[nodiscard]] bool config_build(struct cman_config *config, const struct corosync_conf *conf,
				const char *options, u32 grace_ms, char *error);

/* Return a digest of the nodelist that @conf specifies, for comparison between nodes. */
u64 conf_digest(const struct corosync_conf *conf);
/* Return true if a node that is listed in @conf is missing from @nodes or is not active there. */
bool nodelist_lacks_corosync_nodes(const struct cman_nodelist *nodes,
				   const struct corosync_conf *conf);

/*
 * Compute the nodelist that follows @cur on the way to matching @conf. @removable are the removed
 * nodes that have left and need no fence. Returns false if @next would exceed CMAN_NODES_MAX.
 */
bool nodelist_compute_next(struct cman_nodelist *next, const struct cman_nodelist *cur,
			   const struct corosync_conf *conf, cman_set removable);
/* Reduce the nodelist change from @cur to @next to just adding the new nodes, with zero votes. */
void nodelist_keep_only_nonvoting_adds(struct cman_nodelist *next, const struct cman_nodelist *cur);
bool nodelist_differs(const struct cman_nodelist *next, const struct cman_config *config);

/* Serialize the nodelist of @config into at most NODELIST_FILE_MAX bytes; return the length. */
size_t nodelist_encode(const struct cman_config *config, u8 *buf);
/* Parse the nodelist file contents in @buf into @config. Returns false if @buf is corrupt. */
[[nodiscard]] bool nodelist_decode(struct cman_config *config, const u8 *buf, size_t len,
				   u32 grace_ms);

/* Set the timeouts, protocol flags and nodelist digest, which must be identical on all nodes. */
void config_set_protocol_params(struct cman_config *config, u32 grace_ms);

#endif
