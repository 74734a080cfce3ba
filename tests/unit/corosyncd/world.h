/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A cluster of vcs-corosyncd nodes, each with a simulated kernel, and a CPG group that delivers
 * every message to all nodes. The simulated kernel implements the bridge functions of libvcs, with
 * the same state and errors as vcs_userbridge.
 */
#ifndef COROSYNCD_WORLD_H
#define COROSYNCD_WORLD_H

#include "vcs-corosyncd/node.h"

#define WORLD_NODES	5
#define WORLD_REQUESTS	32
#define WORLD_MSGS	256
#define WORLD_WIRE	512
#define WORLD_GRACE_MS	10000

/* A SUBMIT request of the kernel that has not been completed. */
struct world_request {
	u64 seq;
	u64 generation;
	u8 byte;
};

/* A simulated kernel, which doubles as the libvcs handle. */
struct vcs_bridge {
	u32 nodeid;
	struct vcs_error error;
	bool owned;
	bool joining;		/* a JOIN request is pending */
	bool no_cluster;
	u64 incarnation;
	u64 prev_incarnation;	/* the previous incarnation in this kernel */
	bool mounted;		/* the previous incarnation still does I/O */
	u32 grace_ms;		/* 0: WORLD_GRACE_MS */
	struct vcs_bridge_view view;
	struct vcs_bridge_member members[CMAN_NODES_MAX];
	struct vcs_bridge_departed departed[CMAN_NODES_MAX];
	bool suspended;
	bool quorate;
	char quorum_reason[VCS_REASON_MAX + 1];
	u64 position;
	u8 stored[VCS_USERBRIDGE_STATE_MAX];
	size_t stored_len;
	u64 last_seq;
	struct world_request requests[WORLD_REQUESTS];
	u32 nr_requests;
	bool block_join;	/* MAY_JOIN fails: a fence is pending */
	bool must_resend;	/* resend the pending requests after a new CLAIM */
	bool leaving;		/* the kernel is leaving, and refuses views and messages */

	/* The following fields record the daemon's commands, for the tests to check. */
	u8 msgs[WORLD_MSGS];		/* first byte of each message, across all views */
	u32 nr_msgs;
	u32 nr_deliveries;	/* batches of one or more messages */
	u32 nr_views;
	u32 nr_changes;		/* view and quorum changes */
	u32 nr_resumes;
	u64 fence_cookie;	/* from the last FENCE command */
	u32 fence_nodeid;
	u32 fence_delay_ms;
	u32 join_nodeid;	/* from the last MAY_JOIN command */
	bool join_prev_fenced;
	u64 results[8];
	u32 nr_results;
	int join_error;
	char join_text[128];
	int evicted;		/* enum vcs_leave_reason plus 1; 0: not evicted */
	const char *last_cmd;

	/* Name of the bridge command during which the daemon's death is simulated. */
	const char *die_at;
	u32 die_after;		/* occurrences of @die_at to skip first */
	/* Name of a bridge command that fails once, with @fail_with (default: -ENOMEM). */
	const char *fail_at;
	int fail_with;
};

/* A simulated host's corosync.conf, nodelist file and log, which survive a reboot. */
struct world_host {
	u64 nodelist;		/* nodes in corosync.conf (bit 0: node 1); 0: all nodes */
	u32 extra_votes[WORLD_NODES];
	bool two_node;		/* used only if @nodelist is set */
	u8 file[NODELIST_FILE_MAX];
	size_t len;		/* length of @file; 0: no nodelist file */
	u8 next[NODELIST_FILE_MAX];
	size_t next_len;
	int disk_err;		/* -EINPROGRESS: the disk hangs */
	char log[16384];	/* the most recent lines */
};

struct world {
	u32 nr;
	bool two_node;
	u64 now;
	u64 random;
	struct vcs_bridge kernels[WORLD_NODES];
	struct world_host hosts[WORLD_NODES];
	struct node *nodes[WORLD_NODES];	/* NULL: no daemon */
	u64 blocked[WORLD_NODES];
	u8 drop_type;		/* packets of this type are dropped */
	bool no_corosync;
	u32 nr_sent;
	u32 claimed[WORLD_NODES];	/* number of CLAIM commands */
};

extern struct world world;

static inline struct vcs_bridge *sim_kernel(u32 n)
{
	return &world.kernels[n];
}

/* Creates @nr nodes, each with a daemon and a kernel. Each kernel has a pending JOIN request. */
void world_create_nodes(u32 nr, bool two_node);
/* Like world_create_nodes(), but also runs the nodes until they have formed one quorate view. */
void world_form_cluster(u32 nr, bool two_node);
void world_run_heartbeats(u32 nr);
/* Starts or restarts the daemon. */
void world_start_daemon(u32 n);
/* Kills the daemon, which makes the node's kernel suspend the cluster. */
void world_kill_daemon(u32 n);
void world_submit_msg(u32 n, u8 byte);
/* Like world_submit_msg(), but does not dispatch or flush, so the message is not sent yet. */
void world_queue_msg(u32 n, u8 byte);
void world_deliver_fence_result(u32 n, enum vcs_fence_result result);
u64 world_request_leave(u32 n, enum vcs_ub_how how);
/* Partitions node @n from all other nodes. */
void world_isolate_node(u32 n);
/* Resets the kernel of node @n to a new incarnation with a pending JOIN request. */
void world_request_rejoin(u32 n, u64 incarnation);
void world_deliver_packets(void);

#endif
