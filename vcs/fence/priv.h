/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Per-cluster fencing state, private to this directory and protected by cluster.lock. The state is
 * preallocated along with the cluster object. A fence must not wait for memory, because memory
 * reclaim may itself be waiting for that fence.
 */
#ifndef _VCS_FENCE_PRIV_H
#define _VCS_FENCE_PRIV_H

#include "msg/codec.h"
#include "fence.h"
#include "job.h"
#include "list.h"
#include "unfence.h"

#define VCS_FENCE_OPS_MAX	16	/* limit on concurrent local fence operations */
#define VCS_PREQUORUM_MAX	16
#define VCS_FENCE_REQUESTS_MAX	32

enum vcs_fence_op_state {
	VCS_FENCE_OP_FREE,
	VCS_FENCE_OP_CLAIMING,	/* waiting for FENCE_BEGIN to be delivered */
	VCS_FENCE_OP_RUNNING,	/* the job is running */
	VCS_FENCE_OP_REPORTING,	/* waiting for FENCE_RESULT to be delivered */
};

/* A fence attempt for which the local node is the fence actor; see actor.c. */
struct vcs_fence_op {
	struct vcs_fence_job job;
	enum vcs_fence_op_state state;
	enum vcs_fence_result result;
	u32 nodeid;
	u32 attempt;
	u32 time_ms;		/* maximum duration, as sent in FENCE_BEGIN */
	bool yielded;		/* the job continues although the next member may take over */
	u64 incarnation;
	/* View generation in which FENCE_BEGIN or FENCE_RESULT was last sent, or 0 if unsent. */
	u64 sent_generation;
	char method[VCS_NAME_MAX + 1];
	char text[VCS_REASON_MAX + 1];	/* the fence method's description of the result */
};

/* A fence that the provider needs before it can install a view; see prequorum.c. */
struct vcs_prequorum {
	struct vcs_fence_job job;
	/* Node ID of the target, or 0 if this slot is free. */
	u32 nodeid;
	/* The incarnation to fence. 0 means all incarnations that started before the request. */
	u64 incarnation;
	u64 generation;		/* the request is valid only in the view with this generation */
	u64 cookie;
	bool reply_pending;	/* the result has not been passed to the provider yet */
	bool cancel_if_alive;	/* cancel the fence if the target becomes reachable again */
	const char *fenced_by;	/* method that already fenced the target, or NULL */
	enum vcs_fence_result reply;
	/*
	 * The target is storage-fenced but not powered off. This flag is cleared once the target is
	 * no longer a member.
	 */
	bool storage_only;
	/* The target's lease time. Valid only if @storage_only is set. */
	u32 lease_ms;
	u64 requested_ms;	/* time of the latest request */
	u64 pending_since_ms;	/* time of the first request in a series of retries */
	/* When a fence was last cancelled because the target became reachable again, or 0. */
	u64 cancelled_ms;
	/*
	 * When an administrator confirmed the fence, or 0 if there is no confirmation. The
	 * confirmation is applied to the provider's next request.
	 */
	u64 confirmed_ms;
};

/* A local fence request, confirmation or result that has not taken effect yet; see request.c. */
struct vcs_queued_request {
	bool used;
	enum vcs_msg_type type;		/* FENCE_REQUEST, FENCE_CONFIRM or FENCE_RESULT */
	u32 nodeid;
	u64 incarnation;
	u64 sent_generation;	/* view generation in which the message was sent, or 0 */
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
	struct delayed_work expiry;	/* expires pre-quorum fences that are not retried */
	u64 capable_generation;	/* generation in which FENCE_CAPABLE was last sent */
	bool capable_sent;	/* the value that this node last advertised in FENCE_CAPABLE */
	/*
	 * Time since which this node has been allowed to fence other nodes, or 0 if it is not
	 * allowed to. Only a quorate member may fence.
	 */
	u64 may_act_since_ms;
	bool stopped;
};

static inline u64 vcs_view_generation_locked(struct vcs_cluster *cluster)
{
	struct vcs_view *view = vcs_current_view_locked(cluster);

	return view ? view->generation : 0;
}

#endif /* _VCS_FENCE_PRIV_H */
