/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The local node of one cluster. The node runs the cman protocol with its peers and passes the
 * decisions to the kernel. The node has no file descriptors, clock, random source or allocations of
 * its own: it gets events from the daemon, and calls only the bridge and struct node_env.
 *
 * Safety: when a protocol step changes durable state, a checkpoint is stored in the kernel before
 * any resulting action runs. If the kernel rejects the checkpoint, no action runs. The daemon then
 * calls vcs_bridge_claim() again and restores the previous checkpoint. See
 * Documentation/internals/corosyncd.rst.
 */
#ifndef COROSYNCD_NODE_H
#define COROSYNCD_NODE_H

/* Rename libvcs's struct vcs_member, because the cman protocol uses the same name. */
#define vcs_member libvcs_member
#include <libvcs.h>
#undef vcs_member
#include "config.h"

/*
 * Capacity of the submit queue. This is twice the kernel's limit on pending submit requests,
 * because requests from the previous view may still be queued.
 */
#define NODE_SUBMITS_MAX	64
#define NODE_DEFERRED_MAX	64
#define NODE_LINE_MAX		320

struct node;

/* Services that the daemon provides to the node. */
struct node_env {
	/* Send a packet to @dst. Delivery is not guaranteed. */
	void (*send)(const struct node *node, cman_set dst, const u8 *data, size_t len);
	uint64_t (*now_ms)(void);
	u64 (*random)(void);
	/* Read corosync's configuration. Returns false if corosync is not available yet. */
	bool (*conf)(const struct node *node, struct corosync_conf *conf);
	/* Get a node's address on corosync's first link. @addr is unchanged if there is none. */
	void (*address)(u32 nodeid, struct sockaddr_storage *addr);
	/* Read the nodelist file. Returns its length or a negative errno. */
	int (*load)(const struct node *node, u8 *data, size_t max);
	/*
	 * save() starts writing the nodelist file in the background. saved() returns the result of
	 * that write: 0, a negative errno, or -EINPROGRESS.
	 */
	void (*save)(const struct node *node, const u8 *data, size_t len);
	int (*saved)(const struct node *node);
	const char *file;	/* path of the nodelist file, for log messages */
	void (*log)(const struct node *node, const char *text);
	/* Called after vcs_bridge_claim() succeeds. Must discard all packets sent before then. */
	void (*claimed)(const struct node *node);
};

enum node_phase : u8 {
	NODE_UNCLAIMED,
	/* The daemon owns the bridge, but has not started the protocol yet. */
	NODE_IDLE,
	NODE_ACTIVE,
	/* the node has left, was evicted or failed to join, and waits for the kernel to clean up */
	NODE_ENDED,
};

/* A submit request: a message that the kernel wants delivered to all members in total order. */
struct node_submit {
	u64 seq;
	u64 generation;
	u32 len;
	u8 data[VCS_USERBRIDGE_DATA_MAX];
};

/* Progress of writing the nodelist file. */
struct nodelist_save {
	bool in_progress;
	u64 digest;		/* digest of the nodelist in the latest write */
	/* the file was written since the last vcs_bridge_claim() or corosync reload */
	bool done;
	u64 retry_ms;
	int err;		/* result of the last write */
};

/* Progress of changing the cluster's nodelist to match corosync.conf. */
struct nodelist_sync {
	bool known;		/* @conf has been read since corosync last reloaded */
	struct corosync_conf conf;
	u64 next_ms;		/* earliest time of the next attempt to change the nodelist */
	struct {
		u64 digest;
		u64 until_ms;
	} targets[CMAN_NODES_MAX];
	cman_set quorate;	/* nodes whose last HELLO reported quorum */
	/*
	 * Deadline after which a persistent nodelist mismatch fails the join. The value is 0 while
	 * there is no mismatch.
	 */
	u64 refuse_ms;
};

struct node {
	struct node_env env;
	struct vcs_bridge *bridge;
	enum node_phase phase;
	bool error_logged;	/* a failure of vcs_bridge_claim() was logged */
	bool reclaiming;	/* the daemon lost the bridge while this node was in the cluster */

	/* Values that the kernel supplies through vcs_bridge_claim() and in its requests. */
	u64 incarnation;
	u32 grace_ms;
	struct vcs_join_info join_info;
	char options[VCS_OPTIONS_MAX + 1];
	bool join_requested;
	/* Sequence number of the kernel's leave request, or 0 if there is no such request. */
	u64 leave_seq;
	/* This node is leaving the cluster, so the kernel accepts no more views or messages. */
	bool closing;

	/*
	 * The next fields mirror the kernel's cluster state: the current view, the number of
	 * messages delivered in that view, and whether the cluster is suspended.
	 */
	struct vcs_uuid uuid;
	/* Generation of the current view, or 0 before the first view. */
	u64 generation;
	u64 position;
	bool suspended;
	/* Deadline for resuming a suspended cluster, even if quorum has not been regained. */
	u64 suspended_until_ms;
	u32 nr_missing_msgs;	/* decided messages that the kernel has not received */
	bool missing_view;

	/* The quorum state according to the cman protocol, and according to corosync. */
	bool quorate;
	bool corosync_quorate;
	u64 last_loopback_ms;	/* when corosync last looped back one of our messages */
	u64 may_fence_ms;	/* earliest time at which this node may fence */
	bool reported_quorate;
	/* Generation of the view for which quorum was last reported to the kernel, or 0. */
	u64 reported_generation;
	char reason[VCS_REASON_MAX + 1];
	char reported_reason[VCS_REASON_MAX + 1];

	struct nodelist_save save;
	struct nodelist_sync sync;
	char last_status[NODE_LINE_MAX];	/* the last log message about the nodelist */
	bool grace_mismatch_logged;	/* @last_status reports a grace= mismatch */

	/* Node addresses by nodelist index, looked up when a node first appears in a view. */
	struct sockaddr_storage addrs[CMAN_NODES_MAX];
	struct cman_sm sm;
	struct cman_actions actions;
	struct cman_action last_log;
	struct cman_view view;

	/*
	 * Ring buffer of undelivered submit requests. The oldest @nr_given of them have already
	 * been passed to the state machine.
	 */
	struct node_submit submits[NODE_SUBMITS_MAX];
	u32 first_submit;
	u32 nr_submits;
	u32 nr_given;

	/* Decided messages, to be delivered to the kernel in one call. */
	struct vcs_bridge_msg msgs[CMAN_BATCH_MAX_MSGS];
	u32 nr_msgs;

	/*
	 * To batch messages, the leader delays its next proposal until the nodes in @batch_senders
	 * have sent a message, but no later than @batch_until_ms.
	 */
	cman_set batch_senders;
	u64 batch_until_ms;

	/* The next SUBMIT packet is buffered here while the previous SUBMIT is in flight. */
	bool submit_in_flight;
	u8 submit_buf[CMAN_MSG_MAX];
	size_t submit_len;
	cman_set submit_dst;

	/* Events that were raised by an action, and are processed after the remaining actions. */
	struct cman_event deferred[NODE_DEFERRED_MAX];
	u32 nr_deferred;
	u8 checkpoint[VCS_USERBRIDGE_STATE_MAX];
};

/* Handlers for the kernel's bridge requests. Each takes the struct node as its @arg. */
extern const struct vcs_bridge_ops node_ops;

void node_init(struct node *node, const struct node_env *env);
/* Run the periodic work. Call every HEARTBEAT_MS; @late_ms is how late the call is. */
void node_tick(struct node *node, u32 late_ms);
/* Process a raw CPG message. */
void node_receive_packet(struct node *node, u32 nodeid, const void *data, size_t len);
/* Handle the kernel's requests, if there are any. */
void node_dispatch_kernel_requests(struct node *node);
/* Notify the protocol that corosync cannot reach @nodes. */
void node_report_peers_lost(struct node *node, cman_set nodes);
/*
 * Make the protocol start a consensus round for the pending proposals. Call this after all ready
 * events have been processed, so that messages are batched. Returns the time in ms until the next
 * call is needed, or -1 if there is nothing to do until the next event.
 */
int node_flush_messages(struct node *node);
void node_on_conf_reload(struct node *node);
void node_set_corosync_quorate(struct node *node, bool quorate);
bool node_is_active(const struct node *node);
/* Return true if the daemon has lost ownership of the bridge while this node is in the cluster. */
bool node_is_reconnecting_to_bridge(const struct node *node);

#endif
