/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * One pass through the fence methods of this node, for one incarnation of a node. What
 * wants the pass (a turn of this node, or a removal) says so through struct
 * vcs_fence_job_ops.
 */
#ifndef _VCS_FENCE_JOB_H
#define _VCS_FENCE_JOB_H

#include "core/cluster.h"

struct vcs_fence_job;

/*
 * @wanted_locked: false: settled meanwhile, or no longer ours to do; an attempt
 *		   under way is cancelled
 * @may_begin_locked: false: no new attempt now; the pass ends
 * @done_locked: the pass is over, with @job->result; @job->busy is false
 * @post_done: the same without the lock; optional
 *
 * Neither is called once vcs_fence_job_stop() has returned.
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

	/* cluster.lock */
	bool busy;
	bool stopped;
	u32 nodeid;
	u64 incarnation;
	u64 since_ms;
	u64 not_before_ms;	/* the target has a head start until then */
	bool need_power_off;	/* it is not enough to cut the target off from its storage, */
	bool fence_race;	/* unless by a method that arbitrates */
	u32 attempts;
	enum vcs_fence_result result;	/* the best so far */
	bool storage_fence_suffices;	/* the last attempt has cut, and was asked for no more */
	char method_name[VCS_NAME_MAX + 1];
	char text[VCS_TEXT_MAX + 1];	/* what that attempt said */

	/* The work's own. */
	u32 next_method;
	bool postponed;		/* the last method was not begun yet */
	struct vcs_fence_method *method;	/* with a reference: under way */

	spinlock_t lock;	/* the completion of the attempt under way */
	bool accepts_reply;	/* lock: an answer is still taken */
	bool replied;		/* lock */
	unsigned long deadline;	/* lock: in jiffies */
	enum vcs_fence_result reply;		/* lock */
	char reply_text[VCS_TEXT_MAX + 1];	/* lock */
	struct vcs_fence_request request;	/* the method's while open */
};

extern struct workqueue_struct *vcs_fence_wq;	/* unbound, WQ_MEM_RECLAIM */

void vcs_fence_job_init(struct vcs_fence_job *job, struct vcs_cluster *cluster,
			const struct vcs_fence_job_ops *ops);
/*
 * Begins a pass; the job is neither busy nor stopped. @need_power_off: it is not enough to cut the node off
 * its storage.
 */
void vcs_fence_job_start_locked(struct vcs_fence_job *job, u32 nodeid,
				u64 incarnation, bool need_power_off, const char *reason);
/* The job may no longer be wanted: look. */
void vcs_fence_job_kick_locked(struct vcs_fence_job *job);
/* The end, in two steps: begin nothing any more; then, without the lock, take it back. */
void vcs_fence_job_stop_locked(struct vcs_fence_job *job);
void vcs_fence_job_stop(struct vcs_fence_job *job);
/* For the attempt under way; 0: there is none. */
u32 vcs_fence_job_left_ms(struct vcs_fence_job *job);
/* How long may a pass take, all methods together? */
u32 vcs_fence_job_max_ms(const struct vcs_cluster *cluster);
/* How long may the pass under way take, from its start? Under cluster.lock. */
u32 vcs_fence_job_time_ms(struct vcs_fence_job *job);
/* The attempt needs more time than fence_timeout= gives; less changes nothing. */
void vcs_fence_extend(struct vcs_fence_request *request, u32 timeout_ms);
/*
 * Can any method of this node succeed now? One that is not there counts: it is tried, and
 * the attempt says what is wrong. Sleeps, no lock held.
 */
bool vcs_fence_methods_ready(struct vcs_cluster *cluster);
u64 vcs_fence_now_ms(void);	/* CLOCK_MONOTONIC */

#endif /* _VCS_FENCE_JOB_H */
