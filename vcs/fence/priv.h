/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the files about fencing share: the state of one cluster's fences. All of it
 * under cluster.lock unless a comment says otherwise. All memory comes with the
 * cluster, for fencing may be what the machine waits for.
 */
#ifndef _VCS_FENCE_PRIV_H
#define _VCS_FENCE_PRIV_H

#include <linux/wait.h>

#include "record/codec.h"
#include "arm.h"
#include "fence.h"
#include "job.h"
#include "table.h"

#define VCS_FENCE_OPS_MAX	16	/* fences this node works on at a time */
#define VCS_PREQUORUM_MAX	16
#define VCS_FENCE_REQUESTS_MAX	32

enum vcs_fence_op_state {
	VCS_FENCE_OP_FREE,
	VCS_FENCE_OP_CLAIMING,	/* FENCE_BEGIN to send, or not delivered yet */
	VCS_FENCE_OP_RUNNING,	/* the job is at it */
	VCS_FENCE_OP_REPORTING,	/* FENCE_RESULT to send, or not delivered yet */
};

/* A turn of this node; actor.c. */
struct vcs_fence_op {
	struct vcs_fence_job job;
	enum vcs_fence_op_state state;
	enum vcs_fence_result result;
	u32 nodeid;
	u32 attempt;
	u32 time_ms;		/* as told to the others */
	u64 incarnation;
	u64 sent_generation;	/* when the record was sent; 0 not yet */
	char method[VCS_NAME_MAX + 1];
	char text[VCS_REASON_MAX + 1];	/* what it said */
};

/* A fence that the provider needs before it can decide; removal.c. */
struct vcs_prequorum {
	struct vcs_fence_job job;
	u32 nodeid;		/* 0: free */
	u64 incarnation;	/* 0: every one before the call */
	u64 generation;		/* it was asked for in this one, and ends with it */
	u64 cookie;
	bool reply_pending;	/* an answer is due */
	bool cancel_if_alive;	/* spare the member if it is heard again */
	const char *fenced_by;	/* how it was fenced already; NULL: the methods have to be asked */
	enum vcs_fence_result reply;
	bool storage_only;	/* that success was only a cut; until the member is removed */
	u32 lease_ms;		/* of that cut */
	u64 requested_ms;	/* last time */
	u64 cancelled_ms;	/* when the member was heard again in a pass; or 0 */
	u64 confirmed_ms;	/* by an administrator, for the next pass; or 0 */
};

/* What this node asked of the cluster and is not in the table yet; ask.c. */
struct vcs_queued_request {
	bool used;
	enum vcs_msg_type type;		/* FENCE_REQUEST, _CONFIRM, or the _RESULT of a lease */
	u32 nodeid;
	u64 incarnation;
	u64 sent_generation;	/* 0 not yet */
	char reason[VCS_REASON_MAX + 1];
};

struct vcs_fencing {
	struct vcs_cluster *cluster;
	struct vcs_fence_list list;
	struct vcs_queued_request requests[VCS_FENCE_REQUESTS_MAX];
	struct vcs_fence_op ops[VCS_FENCE_OPS_MAX];
	struct vcs_prequorum prequorum[VCS_PREQUORUM_MAX];
	struct vcs_unfencing unfencing;
	struct delayed_work actor;
	struct delayed_work expiry;	/* of removals that are not asked for again */
	u64 capable_generation;	/* when FENCE_ABLE was sent last */
	bool capable_sent;	/* what that record said */
	u64 may_act_since_ms;	/* since when its members may fence; 0 they may not */
	bool stopped;
	u64 events;		/* written under the lock, read by waiters */
	wait_queue_head_t waiters;
};

static inline u64 vcs_fence_generation_locked(struct vcs_cluster *cluster)
{
	struct vcs_view *view = vcs_view_locked(cluster);

	return view ? view->generation : 0;
}

#endif /* _VCS_FENCE_PRIV_H */
