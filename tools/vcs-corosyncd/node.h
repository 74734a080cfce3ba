/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * One cluster of this node: cman's state machine between the kernel, which
 * believes what it decided, and the other nodes. No descriptor, no clock, no
 * chance and no memory of its own: the program gives it events, it calls the
 * bridge and what is in struct node_env.
 *
 * What keeps it safe: a step of the state machine that changed what must not be
 * forgotten is stored in the kernel before anything that it led to is done. If
 * the kernel does not take it, nothing is done at all, and the incarnation is given
 * up, to be gone on with from what was stored last. Documentation/corosync.rst
 * tells the whole of it.
 */
#ifndef COROSYNCD_NODE_H
#define COROSYNCD_NODE_H

#include <libvcs.h>
#include "table.h"

/* Twice what the kernel has under way: some may be void already. */
#define NODE_SUBMITS_MAX	64
#define NODE_DEFERRED_MAX	64
#define NODE_LINE_MAX		320

struct node;

/* What the program does for it. */
struct node_env {
	/* To the nodes of this set; it may get lost. */
	void (*send)(void *arg, const struct node *node, cman_set dst,
		     const u8 *data, size_t len);
	u64 (*now_ms)(void *arg);
	u64 (*random)(void *arg);
	/* False: corosync cannot be asked yet. */
	bool (*conf)(void *arg, struct corosync_conf *conf);
	/* Where corosync reaches a node, into @addr; nothing if it does not say. */
	void (*address)(void *arg, u32 nodeid, struct sockaddr_storage *addr);
	/* The file of the table: its length, or a negative errno. */
	int (*load)(void *arg, u8 *data, size_t max);
	/* Begin to replace that file. saved() says -EINPROGRESS, then 0 or a negative errno. */
	void (*save)(void *arg, const u8 *data, size_t len);
	int (*saved)(void *arg);
	const char *file;	/* its name, for people */
	void (*log)(void *arg, const char *text);
	/* It was claimed: what others said before is not to be heard. */
	void (*claimed)(void *arg);
	void *arg;
};

enum node_phase {
	NODE_UNCLAIMED,		/* the cluster is not this daemon's */
	NODE_IDLE,		/* it is, and nothing was asked yet */
	NODE_ACTIVE,
	NODE_ENDED,		/* until the kernel has noticed */
};

/* A record that the kernel wants delivered. */
struct node_submit {
	u64 seq;
	u64 generation;
	u32 len;
	u8 data[VCS_USERBRIDGE_DATA_MAX];
};

/* The table on its way to the disk. */
struct nodelist_save {
	bool in_progress;
	u64 digest;		/* of the table that is written, or was last */
	bool done;		/* by this claim */
	u64 retry_ms;
	int err;		/* of the last write */
};

/* Corosync's nodelist, here and on the others. */
struct nodelist_sync {
	bool known;		/* it was read since the last reload */
	struct corosync_conf conf;
	u64 next_ms;		/* when to look at it again */
	struct {
		u64 digest;
		u64 until_ms;
	} targets[CMAN_NODES_MAX];
	cman_set quorate;	/* by their last HELLO; only a blank node keeps this */
	u64 refuse_ms;		/* a join gives up then, for the members have another table */
};

struct node {
	struct node_env env;
	struct vcs_bridge *bridge;
	enum node_phase phase;
	bool error_logged;	/* of what keeps it from claiming */
	bool reclaiming;	/* NODE_UNCLAIMED, but to be gone on with */

	/* From the claim. */
	u64 incarnation;
	u32 grace_ms;
	struct vcs_join_info join_info;
	char options[VCS_OPTIONS_MAX + 1];
	bool join_requested;
	u64 leave_seq;		/* 0: not asked to leave */
	bool closing;		/* the kernel takes no decision: it leaves */

	/* What the kernel believes. */
	struct vcs_uuid uuid;
	u64 generation;		/* 0 no view */
	u64 position;
	bool suspended;
	u64 suspended_until_ms;	/* then it is told the truth, whatever that is */
	u32 nr_missing_msgs;	/* records of the last decision */
	bool missing_view;

	/* Quorum: the state machine's word, corosync's, what was passed on. */
	bool quorate;
	bool corosync_quorate;
	u64 last_loopback_ms;	/* the last own message came back from the group */
	u64 may_fence_ms;	/* from then on, if corosync stays as it is */
	bool reported_quorate;
	u64 reported_generation;	/* 0 nothing was said of this view */
	char reason[VCS_REASON_MAX + 1];
	char reported_reason[VCS_REASON_MAX + 1];

	struct nodelist_save save;
	struct nodelist_sync sync;
	char last_status[NODE_LINE_MAX];	/* what the log said last about the table */
	bool grace_mismatch_logged;	/* @waits reports a node with another grace= */

	/* As in the table: asked for when a node is first in a view of this claim. */
	struct sockaddr_storage addrs[CMAN_NODES_MAX];
	struct cman_sm sm;
	struct cman_actions actions;
	struct cman_action last_log;
	struct cman_view view;

	/* Records not delivered yet; the first of them were given to sm. */
	struct node_submit submits[NODE_SUBMITS_MAX];
	u32 first_submit;
	u32 nr_submits;
	u32 nr_given;

	/* Delivered, and told to the kernel all together. */
	struct vcs_bridge_msg msgs[CMAN_BATCH_MAX_MSGS];
	u32 nr_msgs;

	/* Whose records the next decision waits for, and until when. */
	cman_set batch_senders;
	u64 batch_until_ms;

	/* The next SUBMIT, to be sent when the ring has carried the last one. */
	bool submit_in_flight;
	u8 submit_buf[CMAN_MSG_MAX];
	size_t submit_len;
	cman_set submit_dst;

	/* Answers that came while a list of actions was gone through. */
	struct cman_event deferred[NODE_DEFERRED_MAX];
	u32 nr_deferred;
	u8 checkpoint[VCS_USERBRIDGE_STATE_MAX];
};

/* The callbacks of the bridge; their argument is the incarnation. */
extern const struct vcs_bridge_ops node_ops;

void node_init(struct node *node, const struct node_env *env);
/* Every HEARTBEAT_MS. */
void node_tick(struct node *node, u32 late_ms);
/* A message of the group, as it came. */
void node_packet(struct node *node, u32 nodeid, const void *data, size_t len);
/* The descriptor of the bridge is readable. */
void node_dispatch(struct node *node);
/* Nodes that corosync does not reach. */
void node_lost(struct node *node, cman_set nodes);
/*
 * To be called when all that waited was looked at, after any of these: only then
 * is decided what is to be decided, so that it is as much as possible at a time.
 * After so many ms it is to be called again, if nothing has come before; -1: then
 * there would be nothing to do.
 */
int node_flush(struct node *node);
/* Corosync may have another nodelist now. */
void node_reloaded(struct node *node);
void node_corosync_quorate(struct node *node, bool quorate);
/* Does it talk with others? */
bool node_is_active(const struct node *node);
/* Or will it again as soon as it has claimed the cluster anew? */
bool node_is_reclaiming(const struct node *node);

#endif
