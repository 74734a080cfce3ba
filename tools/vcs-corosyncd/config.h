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

/**
 * struct corosync_conf - the relevant parts of corosync's configuration
 * @nodeid: the local node
 * @reload_failed: true if corosync's last reload failed, so any node may be missing from @nodes
 * @too_many_nodes: true if not all nodes fit in @nodes
 * @nodeid_missing: true if a listed node has no node ID
 * @nodes: the nodes and their votes
 * @two_node: quorum.two_node
 * @wait_for_all: quorum.wait_for_all, or implied by two_node
 * @expected_votes: quorum.expected_votes, or 0 if unset
 * @ring_ms: how long a new totem ring may take to form; no messages are delivered meanwhile
 * @unsupported_option: the name of an option that lowers the quorum at run time, or NULL
 */
struct corosync_conf {
	u32 nodeid;
	bool reload_failed;
	bool too_many_nodes;
	bool nodeid_missing;
	struct cman_nodelist nodes;
	bool two_node;
	bool wait_for_all;
	u32 expected_votes;
	u32 ring_ms;
	const char *unsupported_option;
};

/* Add a node to @conf->nodes, which is sorted. A @nodeid of 0 sets @conf->nodeid_missing. */
void conf_add_node(struct corosync_conf *conf, u32 nodeid, u32 votes);

/**
 * config_build() - build the protocol configuration for joining the cluster
 * @config: the result
 * @conf: corosync's configuration
 * @options: the comma-separated join options
 * @grace_ms: how long the kernel waits for a daemon to restart (the grace= option)
 * @error: on failure, the problem and its remedy; CONFIG_ERROR_MAX bytes
 *
 * Return: true if the configuration is valid.
 */
bool config_build(struct cman_config *config,
		  const struct corosync_conf *conf, const char *options, u32 grace_ms, char *error);

/* Return true if @conf is supported. Otherwise fill in @error (CONFIG_ERROR_MAX bytes). */
bool conf_check(const struct corosync_conf *conf, char *error);
/* Return a digest of the nodelist that @conf specifies, for comparison between nodes. */
u64 conf_digest(const struct corosync_conf *conf);
/* Return true if a node that is listed in @conf is missing from @nodes or is not active there. */
bool nodelist_lacks_corosync_nodes(const struct cman_nodelist *nodes,
				   const struct corosync_conf *conf);

/**
 * nodelist_compute_next() - compute the next nodelist on the way to matching corosync.conf
 * @next: the resulting nodelist
 * @cur: the current nodelist
 * @conf: corosync's configuration
 * @removable: the removed nodes that have left and need no fence
 *
 * Return: false if the nodelist would have more than CMAN_NODES_MAX entries.
 */
bool nodelist_compute_next(struct cman_nodelist *next, const struct cman_nodelist *cur,
			   const struct corosync_conf *conf, cman_set removable);
/* Reduce the nodelist change from @cur to @next to just adding the new nodes, with zero votes. */
void nodelist_keep_only_nonvoting_adds(struct cman_nodelist *next, const struct cman_nodelist *cur);
bool nodelist_differs(const struct cman_nodelist *next, const struct cman_config *config);

/* Serialize the nodelist of @config into at most NODELIST_FILE_MAX bytes; return the length. */
size_t nodelist_encode(const struct cman_config *config, u8 *buf);
/* Parse the nodelist file contents in @buf into @config. Returns false if @buf is corrupt. */
bool nodelist_decode(struct cman_config *config, const u8 *buf, size_t len, u32 grace_ms);

/* Set the timeouts, protocol flags and nodelist digest, which must be identical on all nodes. */
void config_set_protocol_params(struct cman_config *config, u32 grace_ms);

#endif
