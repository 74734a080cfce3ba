/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A fence job runs the local fence methods once against one incarnation of a node. The job is owned
 * by a fence operation (actor.c) or a pre-quorum fence (prequorum.c).
 */
#ifndef _VCS_FENCE_JOB_H
#define _VCS_FENCE_JOB_H

#include "core/cluster.h"

struct vcs_fence_job;

/*
 * Callbacks from a fence job to its owner.
 * @wanted_locked: return false to end the job and cancel the running method
 * @may_begin_locked: return false to end the job instead of starting another method
 * @done_locked: the job has ended; @job->result is set and @job->busy is false
 * @post_done: optional; called after @done_locked, without the lock
 *
 * No callback runs after vcs_fence_job_stop() has returned.
 */
struct vcs_fence_job_ops {
	bool (*wanted_locked)(struct vcs_fence_job *job);
	bool (*may_begin_locked)(struct vcs_fence_job *job);
	void (*done_locked)(struct vcs_fence_job *job);
	void (*post_done)(struct vcs_fence_job *job);
};

struct vcs_fence_job {
	struct vcs_cluster *cluster;
	const struct vcs_fence_job_ops *ops;
	struct delayed_work work;

	/* Protected by cluster.lock: */
	bool busy;
	bool stopped;
	u32 nodeid;
	u64 incarnation;
	u64 since_ms;
	u64 not_before_ms;	/* time at which the fence delay ends */
	bool need_power_off;	/* the target must be powered off, not just storage-fenced */
	bool fence_race;	/* the target may be fencing this node at the same time */
	u32 attempts;
	enum vcs_fence_result result;	/* best result of the methods tried so far */
	/* The target was storage-fenced, and no power fence is required. */
	bool storage_fence_suffices;
	char method_name[VCS_NAME_MAX + 1];
	char text[VCS_TEXT_MAX + 1];	/* description of @result, from the fence method */

	/* Private to the work item: */
	u32 next_method;
	bool postponed;		/* the selected method is waiting for the fence delay */
	struct vcs_fence_method *method;	/* the running method; holds a reference */

	spinlock_t lock;	/* protects the next five fields */
	bool accepts_reply;
	bool replied;
	unsigned long deadline;	/* in jiffies */
	enum vcs_fence_result reply;
	char reply_text[VCS_TEXT_MAX + 1];
	/* The fence method owns this request while @accepts_reply is true. */
	struct vcs_fence_request request;
};

extern struct workqueue_struct *vcs_fence_wq;	/* unbound, WQ_MEM_RECLAIM */

void vcs_fence_job_init(struct vcs_fence_job *job, struct vcs_cluster *cluster,
			const struct vcs_fence_job_ops *ops);
/* Start a job. The job must be neither busy nor stopped. */
void vcs_fence_job_start_locked(struct vcs_fence_job *job, u32 nodeid,
				u64 incarnation, bool need_power_off, const char *reason);
/* Queue the job's work, which cancels the job if the fence is no longer needed. */
void vcs_fence_job_kick_locked(struct vcs_fence_job *job);
/* To stop a job, call this function, then drop cluster.lock and call vcs_fence_job_stop(). */
void vcs_fence_job_mark_stopped_locked(struct vcs_fence_job *job);
void vcs_fence_job_stop(struct vcs_fence_job *job);
/* Return the time until the running fence method times out, or 0 if no method is running. */
u32 vcs_fence_job_method_left_ms(struct vcs_fence_job *job);
/* Return the duration of a fence job in which every configured method times out. */
u32 vcs_fence_job_max_duration_ms(const struct vcs_cluster *cluster);
/* Return the job's elapsed time plus its maximum remaining time. Requires cluster.lock. */
u32 vcs_fence_job_projected_duration_ms(struct vcs_fence_job *job);
/* Extend the running method's deadline to @timeout_ms from now. Never shortens the deadline. */
void vcs_fence_extend_deadline(struct vcs_fence_request *request, u32 timeout_ms);
/*
 * True if any local fence method is ready to fence. Call with no lock held. May sleep.
 *
 * A method whose module is not loaded counts as ready, so that a job tries the method and logs that
 * it is missing.
 */
bool vcs_fence_has_ready_method(struct vcs_cluster *cluster);
u64 vcs_fence_now_ms(void);	/* current CLOCK_MONOTONIC time */

#endif /* _VCS_FENCE_JOB_H */
