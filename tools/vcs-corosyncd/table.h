/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * From what corosync and the join say to the configuration of an incarnation: which
 * nodes there are, with what votes, and what this daemon cannot stand.
 */
#ifndef COROSYNCD_TABLE_H
#define COROSYNCD_TABLE_H

#include "../../cman_plugin/proto/checkpoint.h"

/* The period of everything, and what depends on it. */
#define TABLE_HEARTBEAT_MS	200
#define TABLE_DEAD_AFTER	10
/* Silence after which the kernel gives up its daemon. */
#define TABLE_DEADLINE_MS	3000
/* What a node that stops takes longer than it has to. */
#define TABLE_MARGIN_MS		2000

#define TABLE_WHY_MAX		128
#define TABLE_FILE_MAX		CMAN_VALUE_MAX

/**
 * struct corosync_facts - what corosync is configured to do
 * @nodeid: the local node
 * @broken: the last reload failed; that takes nodes out of the list, and not the right ones
 * @too_many: @nodes has no room for all
 * @without_id: a node of the list has no nodeid
 * @nodes: with their votes
 * @two_node: quorum.two_node
 * @wait_for_all: quorum.wait_for_all, or what two_node implies
 * @expected_votes: quorum.expected_votes; 0 not set
 * @ring_ms: how long a new ring may take to form, while nobody is heard
 * @lowers: an option that lowers quorum by itself, as corosync.conf spells it;
 *	    NULL none
 */
struct corosync_facts {
	u32 nodeid;
	bool broken;
	bool too_many;
	bool without_id;
	struct cman_nodelist nodes;
	bool two_node;
	bool wait_for_all;
	u32 expected_votes;
	u32 ring_ms;
	const char *lowers;
};

/* Add a node at its place; @nodeid 0: it has none. */
void table_add(struct corosync_facts *facts, u32 nodeid, u32 votes);

/**
 * table_config() - the configuration of an incarnation
 * @config: filled in
 * @facts: of corosync
 * @options: the words of the join, separated by commas
 * @grace_ms: of the cluster
 * @why: on failure, what is wrong and what helps; TABLE_WHY_MAX bytes
 *
 * Return: is it usable?
 */
bool table_config(struct cman_config *config,
		  const struct corosync_facts *facts, const char *options,
		  u32 grace_ms, char *why);

/* Can the nodelist be a table? If not, @why says so; TABLE_WHY_MAX bytes. */
bool table_check(const struct corosync_facts *facts, char *why);
/* Of the nodelist: the same on nodes that want the same table. */
u64 table_wish(const struct corosync_facts *facts);
/* Has the nodelist a node that the table does not let in? */
bool table_lacks_any(const struct cman_nodelist *nodes, const struct corosync_facts *facts);

/**
 * table_next() - the next table on the way to the nodelist
 * @next: filled in
 * @own: the table as it is
 * @facts: of corosync
 * @may_go: the removed nodes that have left, and need no fence
 *
 * Return: false if the table has no room for the new nodes.
 */
bool table_next(struct cman_nodelist *next, const struct cman_nodelist *own,
		const struct corosync_facts *facts, cman_set may_go);
/* The same, but it only lets the new nodes in, without votes. */
void table_without_votes(struct cman_nodelist *next, const struct cman_nodelist *own);
/* Does @next say something else than the table of @config? */
bool table_differs(const struct cman_nodelist *next, const struct cman_config *config);

/* The table of @config as a file of up to TABLE_FILE_MAX bytes; its length. */
size_t table_encode(const struct cman_config *config, u8 *buf);
/* The table of a file replaces that of @config. False: the file is damaged. */
bool table_decode(struct cman_config *config, const u8 *buf, size_t len, u32 grace_ms);

/* What follows from the rest: the same on every node that agrees. */
void table_derive(struct cman_config *config, u32 grace_ms);

#endif
