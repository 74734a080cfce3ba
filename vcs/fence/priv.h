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

#define VCS_FENCE_DUTIES	16	/* fences this node works on at a time */
#define VCS_FENCE_REMOVALS	16
#define VCS_FENCE_ASKS		32

enum vcs_duty_state {
	VCS_DUTY_FREE,
	VCS_DUTY_BEGINS,	/* FENCE_BEGIN to send, or not delivered yet */
	VCS_DUTY_RUNS,		/* the job is at it */
	VCS_DUTY_REPORTS,	/* FENCE_RESULT to send, or not delivered yet */
};

/* A turn of this node; actor.c. */
struct vcs_fence_duty {
	struct vcs_fence_job job;
	enum vcs_duty_state state;
	enum vcs_fence_result result;
	u32 nodeid;
	u32 turn;
	u32 time_ms;		/* as told to the others */
	u64 incarnation;
	u64 sent_generation;	/* when the record was sent; 0 not yet */
	char method[VCS_NAME_MAX + 1];
	char text[VCS_REASON_MAX + 1];	/* what it said */
};

/* A fence that the provider needs before it can decide; removal.c. */
struct vcs_fence_removal {
	struct vcs_fence_job job;
	u32 nodeid;		/* 0: free */
	u64 incarnation;	/* 0: every one before the call */
	u64 generation;		/* it was asked for in this one, and ends with it */
	u64 cookie;
	bool asked;		/* an answer is due */
	bool doubted;		/* spare the member if it is heard again */
	const char *fenced_by;	/* how it was fenced already; NULL: the methods have to be asked */
	enum vcs_fence_result answer;
	bool cut;		/* that success was only a cut; until the member is removed */
	u32 lease_ms;		/* of that cut */
	u64 asked_ms;		/* last time */
	u64 spared_ms;		/* when the member was heard again in a pass; or 0 */
	u64 confirmed_ms;	/* by an administrator, for the next pass; or 0 */
};

/* What this node asked of the cluster and is not in the table yet; ask.c. */
struct vcs_fence_ask {
	bool used;
	enum vcs_record_kind kind;	/* FENCE_REQUEST, _CONFIRM, or the _RESULT of a lease */
	u32 nodeid;
	u64 incarnation;
	u64 sent_generation;	/* 0 not yet */
	char reason[VCS_REASON_MAX + 1];
};

struct vcs_fencing {
	struct vcs_cluster *cluster;
	struct vcs_fence_table table;
	struct vcs_fence_ask asks[VCS_FENCE_ASKS];
	struct vcs_fence_duty duties[VCS_FENCE_DUTIES];
	struct vcs_fence_removal removals[VCS_FENCE_REMOVALS];
	struct vcs_armings armings;
	struct delayed_work actor;
	struct delayed_work expiry;	/* of removals that are not asked for again */
	u64 able_generation;	/* when FENCE_ABLE was sent last */
	bool able_sent;		/* what that record said */
	u64 acts_since_ms;	/* since when its members may fence; 0 they may not */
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
