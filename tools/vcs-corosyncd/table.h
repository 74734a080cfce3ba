/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * From what corosync and the join say to the configuration of an incarnation: which
 * nodes there are, with what votes, and what this daemon cannot stand.
 */
#ifndef COROSYNCD_TABLE_H
#define COROSYNCD_TABLE_H

#include "../../cman_plugin/proto/checkpoint.h"

/* The period of everything, and what depends on it. */
#define HEARTBEAT_MS		200
#define DEAD_THRESHOLD		10
/* Silence after which the kernel gives up its daemon. */
#define BRIDGE_DEADLINE_MS	3000
/* What a node that stops takes longer than it has to. */
#define STOP_MARGIN_MS		2000

#define CONFIG_ERROR_MAX	128
#define NODELIST_FILE_MAX	CMAN_VALUE_MAX

/**
 * struct corosync_conf - what corosync is configured to do
 * @nodeid: the local node
 * @reload_failed: the last reload failed; that takes nodes out of the list, and not the right ones
 * @too_many_nodes: @nodes has no room for all
 * @nodeid_missing: a node of the list has no nodeid
 * @nodes: with their votes
 * @two_node: quorum.two_node
 * @wait_for_all: quorum.wait_for_all, or what two_node implies
 * @expected_votes: quorum.expected_votes; 0 not set
 * @ring_ms: how long a new ring may take to form, while nobody is heard
 * @unsupported_option: an option that lowers quorum by itself, as corosync.conf spells it;
 *	    NULL none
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

/* Add a node at its place; @nodeid 0: it has none. */
void conf_add_node(struct corosync_conf *conf, u32 nodeid, u32 votes);

/**
 * config_build() - the configuration of an incarnation
 * @config: filled in
 * @conf: of corosync
 * @options: the words of the join, separated by commas
 * @grace_ms: of the cluster
 * @error: on failure, what is wrong and what helps; CONFIG_ERROR_MAX bytes
 *
 * Return: is it usable?
 */
bool config_build(struct cman_config *config,
		  const struct corosync_conf *conf, const char *options,
		  u32 grace_ms, char *error);

/* Can the nodelist be a table? If not, @error says so; CONFIG_ERROR_MAX bytes. */
bool conf_check(const struct corosync_conf *conf, char *error);
/* Of the nodelist: the same on nodes that want the same table. */
u64 conf_digest(const struct corosync_conf *conf);
/* Has the nodelist a node that the table does not let in? */
bool nodelist_lacks_nodes(const struct cman_nodelist *nodes, const struct corosync_conf *conf);

/**
 * nodelist_next() - the next table on the way to the nodelist
 * @next: filled in
 * @cur: the table as it is
 * @conf: of corosync
 * @removable: the removed nodes that have left, and need no fence
 *
 * Return: false if the table has no room for the new nodes.
 */
bool nodelist_next(struct cman_nodelist *next, const struct cman_nodelist *cur,
		   const struct corosync_conf *conf, cman_set removable);
/* The same, but it only lets the new nodes in, without votes. */
void nodelist_add_nonvoting(struct cman_nodelist *next, const struct cman_nodelist *cur);
/* Does @next say something else than the table of @config? */
bool nodelist_differs(const struct cman_nodelist *next, const struct cman_config *config);

/* The table of @config as a file of up to NODELIST_FILE_MAX bytes; its length. */
size_t nodelist_encode(const struct cman_config *config, u8 *buf);
/* The table of a file replaces that of @config. False: the file is damaged. */
bool nodelist_decode(struct cman_config *config, const u8 *buf, size_t len, u32 grace_ms);

/* What follows from the rest: the same on every node that agrees. */
void config_set_derived(struct cman_config *config, u32 grace_ms);

#endif
