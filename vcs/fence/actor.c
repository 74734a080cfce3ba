// SPDX-License-Identifier: GPL-2.0-only
/*
 * The local node as a fence actor. The node advertises whether it can fence other nodes. When the
 * fence list selects this node to fence a failed node, this node sends FENCE_BEGIN, runs the fence
 * methods and sends FENCE_RESULT.
 *
 * One work item runs after every state change and at every deadline. The work compares the fence
 * list with the local fence operations and advances each operation, so progress never depends on a
 * single event. If a view change drops a message, the work sees that the message has not taken
 * effect in the list, and resends the message. Duplicate messages have no effect.
 *
 * A slow fence device looks the same as an agent that will never reach its device, for example
 * because this node's system disk hangs. So an actor without a result after TURN_MS yields: it
 * reports an unknown result, which passes the fence to the next member, but keeps its job running.
 * The first success completes the fence and cancels the other jobs.
 *
 * Locking: the work holds cluster.lock. Fence methods run in jobs, without the lock.
 */
#include <linux/minmax.h>
#include <linux/sched/mm.h>

#include "core/subsys.h"
#include "msg/codec.h"
#include "msg/msg.h"
#include "actor.h"
#include "request.h"

/* Polling intervals. Polling is needed to notice that a fence daemon has started or exited. */
#define POLL_MS		500
#define POLL_IDLE_MS	1000
/* Range of the retry delay after all members that can fence have tried and failed. */
#define BACKOFF_MIN_MS	1000
#define BACKOFF_MAX_MS	10000
/* Extra time for a fence actor to start or finish its attempt before the attempt times out. */
#define ACTOR_GRACE_MS	3000
/*
 * Extra time that the other members wait before they report a timed-out fence attempt. The delay
 * lets the member that would become the next fence actor send FENCE_TIMEOUT first.
 */
#define BYSTANDER_GRACE_MS	1000
/* How long the first attempt of a fence actor keeps the other members waiting. */
#define TURN_MS		10000
#define WARN_INTERVAL_MS	30000
/* Delay the warning that no member can fence, as FENCE_CAPABLE messages may still be in flight. */
#define NO_ACTOR_WARN_DELAY_MS	2000
/* Extend a fence attempt's timeout only if the attempt is expected to overrun by more than this. */
#define EXTEND_MIN_MS	1500

#define for_each_op(op, fencing)					\
	for ((op) = (fencing)->ops;					\
	     (op) < (fencing)->ops + VCS_FENCE_OPS_MAX; (op)++)

struct vcs_fence_op *vcs_fence_op_find(struct vcs_fencing *fencing,
				       u32 nodeid, u64 incarnation)
{
	struct vcs_fence_op *op;

	for_each_op(op, fencing)
		if (op->state != VCS_FENCE_OP_FREE && op->nodeid == nodeid &&
		    op->incarnation == incarnation)
			return op;
	return NULL;
}

bool vcs_fence_op_is_running(struct vcs_fencing *fencing, u32 nodeid)
{
	struct vcs_fence_op *op;

	for_each_op(op, fencing)
		if (op->job.busy && op->nodeid == nodeid)
			return true;
	return false;
}

static bool local_node_is_actor(struct vcs_cluster *cluster, const struct vcs_fence_entry *entry)
{
	return entry->state != VCS_FENCE_FENCED &&
	       entry->actor == cluster->local_nodeid &&
	       entry->actor_incarnation == cluster->incarnation;
}

/* Return the fence list entry for @op, or NULL if a later attempt or result has superseded @op. */
static struct vcs_fence_entry *find_fence_entry_for_op(struct vcs_fencing *fencing,
						       const struct vcs_fence_op *op)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(&fencing->list, op->nodeid, op->incarnation);
	if (!entry || !local_node_is_actor(fencing->cluster, entry) ||
	    entry->attempt != op->attempt)
		return NULL;
	return entry;
}

static bool actor_may_fence_locked(struct vcs_cluster *cluster)
{
	return vcs_sync_is_done_locked(cluster) && cluster->state == VCS_CLUSTER_MEMBER &&
	       vcs_view_is_quorate_locked(cluster);
}

/*
 * Return true if this node's fence attempt should continue. That is the case while the fence list
 * shows the attempt as current, or the fence as incomplete after a yield, and this node is a
 * quorate member.
 *
 * A view change alone does not cancel the attempt, even before the provider has reported quorum for
 * the new view. Loss of quorum does cancel it: the quorate partition may fence and readmit the
 * target, and this attempt would then hit the new incarnation.
 */
static bool fence_op_is_needed_locked(struct vcs_fence_job *job)
{
	struct vcs_fence_op *op = container_of(job, struct vcs_fence_op, job);
	struct vcs_cluster *cluster = job->cluster;
	struct vcs_fence_entry *entry;

	if (op->yielded)
		entry = vcs_fence_list_find(&cluster->fences->list, op->nodeid, op->incarnation);
	else
		entry = find_fence_entry_for_op(cluster->fences, op);
	return entry && entry->state != VCS_FENCE_FENCED && cluster->quorate &&
	       cluster->state == VCS_CLUSTER_MEMBER;
}

static bool fence_op_may_begin_locked(struct vcs_fence_job *job)
{
	return actor_may_fence_locked(job->cluster);
}

static void fence_op_record_result_locked(struct vcs_fence_job *job)
{
	struct vcs_fence_op *op = container_of(job, struct vcs_fence_op, job);
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(&job->cluster->fences->list,
				    op->nodeid, op->incarnation);
	if (entry)
		entry->local.attempts += job->attempts;
	/* Without quorum, do not report a failure; repeat the attempt when quorum returns. */
	if (job->result != VCS_FENCE_SUCCESS && !actor_may_fence_locked(job->cluster))
		op->state = VCS_FENCE_OP_FREE;
	else
		op->state = VCS_FENCE_OP_REPORTING;
	op->result = job->result;
	op->sent_generation = 0;
	strscpy(op->method, job->method_name, sizeof(op->method));
	strscpy(op->text, job->text, sizeof(op->text));
	vcs_subsys_notify_change_locked(job->cluster);
}

static const struct vcs_fence_job_ops fence_op_job_ops = {
	.wanted_locked = fence_op_is_needed_locked,
	.may_begin_locked = fence_op_may_begin_locked,
	.done_locked = fence_op_record_result_locked,
};

/* Send the target's lease time to all members, so that any of them can report the lease expiry. */
static int fence_op_send_lease_time_locked(struct vcs_fencing *fencing,
					   const struct vcs_fence_op *op)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_FENCE_LEASE,
		.nodeid = op->nodeid,
		.incarnation = op->incarnation,
		.time_ms = op->job.request.lease_ms,
	};

	return msg.time_ms ? vcs_outbox_queue_locked(fencing->cluster, &msg) : 0;
}

/* Send a message of @type for @op, unless it has already been sent in the current view. */
static void fence_op_send_msg_locked(struct vcs_fencing *fencing,
				     struct vcs_fence_op *op,
				     enum vcs_msg_type type)
{
	u64 generation = vcs_view_generation_locked(fencing->cluster);
	struct vcs_msg msg = {
		.type = type,
		.nodeid = op->nodeid,
		.incarnation = op->incarnation,
		.attempt = op->attempt,
		.time_ms = op->time_ms,
		.result = op->result,
	};

	if (op->sent_generation == generation ||
	    (op->result == VCS_FENCE_STORAGE && fence_op_send_lease_time_locked(fencing, op)))
		return;
	strscpy(msg.method, op->method, sizeof(msg.method));
	strscpy(msg.reason, op->text, sizeof(msg.reason));
	if (!vcs_outbox_queue_locked(fencing->cluster, &msg))
		op->sent_generation = generation;
}

/* Resend FENCE_BEGIN with a longer timeout if the fence methods need more time than expected. */
static void fence_op_extend_timeout_locked(struct vcs_fencing *fencing,
					   struct vcs_fence_op *op,
					   const struct vcs_fence_entry *entry)
{
	u32 time_ms = vcs_fence_job_projected_duration_ms(&op->job);

	if (time_ms > op->time_ms + EXTEND_MIN_MS) {
		op->time_ms = time_ms;
		op->sent_generation = 0;
	}
	if (op->time_ms > entry->time_ms)
		fence_op_send_msg_locked(fencing, op, VCS_MSG_FENCE_BEGIN);
}

/*
 * Yield only to a member that has not tried yet. In later rounds the fence is unclaimed during each
 * backoff, and the other members would then admit the target while this node's job is running.
 */
static bool fence_op_must_yield(const struct vcs_fencing *fencing,
				const struct vcs_fence_entry *entry)
{
	const struct vcs_fence_list *list = &fencing->list;
	u64 since_ms = max(entry->local.since_ms, fencing->may_act_since_ms);

	return vcs_fence_now_ms() - since_ms >= TURN_MS &&
	       entry->failures + 1 < bitmap_weight(list->capable, VCS_MEMBERS_MAX) &&
	       vcs_fence_list_next_actor(list, entry);
}

static void fence_op_advance_running_locked(struct vcs_fencing *fencing, struct vcs_fence_op *op)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(&fencing->list, op->nodeid, op->incarnation);
	if (!entry || !local_node_is_actor(fencing->cluster, entry))
		return;
	/* If it is this node's turn again, the running job becomes the new attempt. */
	if (op->yielded && op->attempt != entry->attempt) {
		op->yielded = false;
		op->attempt = entry->attempt;
		op->sent_generation = 0;
	}
	if (op->attempt != entry->attempt)
		return;
	if (!op->yielded && fence_op_must_yield(fencing, entry)) {
		op->yielded = true;
		op->sent_generation = 0;
		strscpy(op->method, op->job.method_name, sizeof(op->method));
		strscpy(op->text, "its attempt is slow, so the next member tries as well",
			sizeof(op->text));
	}
	if (op->yielded)
		fence_op_send_msg_locked(fencing, op, VCS_MSG_FENCE_RESULT);
	else
		fence_op_extend_timeout_locked(fencing, op, entry);
}

/* Return the entry of a superseded attempt if the attempt's result still advances the fence. */
static struct vcs_fence_entry *find_fence_entry_for_late_result(struct vcs_fencing *fencing,
								const struct vcs_fence_op *op)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(&fencing->list, op->nodeid, op->incarnation);
	if (entry && op->yielded && op->result == VCS_FENCE_STORAGE && !entry->storage_fenced)
		return entry;
	return op->result == VCS_FENCE_SUCCESS ? entry : NULL;
}

static void fence_op_advance_locked(struct vcs_fencing *fencing, struct vcs_fence_op *op)
{
	struct vcs_fence_entry *entry = find_fence_entry_for_op(fencing, op);

	switch (op->state) {
	case VCS_FENCE_OP_FREE:
		return;
	case VCS_FENCE_OP_CLAIMING:
		if (!entry) {
			op->state = VCS_FENCE_OP_FREE;
		} else if (entry->state == VCS_FENCE_CLAIMED) {
			op->state = VCS_FENCE_OP_RUNNING;
			vcs_fence_job_start_locked(&op->job, op->nodeid,
						   op->incarnation,
						   entry->storage_fenced,
						   entry->reason);
		} else {
			fence_op_send_msg_locked(fencing, op, VCS_MSG_FENCE_BEGIN);
		}
		return;
	case VCS_FENCE_OP_RUNNING:
		fence_op_advance_running_locked(fencing, op);
		return;
	case VCS_FENCE_OP_REPORTING:
		entry = entry ?: find_fence_entry_for_late_result(fencing, op);
		if (entry && entry->state != VCS_FENCE_FENCED)
			fence_op_send_msg_locked(fencing, op, VCS_MSG_FENCE_RESULT);
		else
			op->state = VCS_FENCE_OP_FREE;
		return;
	}
}

/*
 * Return the delay before the next fence attempt. The delay doubles after each round in which every
 * member that can fence has tried and failed.
 */
static u64 attempt_backoff_ms(const struct vcs_fence_list *list,
			      const struct vcs_fence_entry *entry)
{
	u32 capable = bitmap_weight(list->capable, VCS_MEMBERS_MAX);
	u32 cycles = entry->failures / max(capable, 1U);

	if (!cycles)
		return 0;
	return min(BACKOFF_MIN_MS << min(cycles - 1, 4U), BACKOFF_MAX_MS);
}

/* Start an attempt if the backoff has expired. Returns the time to the next check, in ms. */
static u64 fence_op_start_if_due_locked(struct vcs_fencing *fencing, struct vcs_fence_entry *entry)
{
	u64 deadline = entry->local.since_ms + attempt_backoff_ms(&fencing->list, entry);
	struct vcs_fence_op *op;
	u64 now = vcs_fence_now_ms();

	if (now < deadline)
		return deadline - now;
	for_each_op(op, fencing) {
		if (op->state != VCS_FENCE_OP_FREE || op->job.busy)
			continue;
		op->state = VCS_FENCE_OP_CLAIMING;
		op->nodeid = entry->nodeid;
		op->incarnation = entry->incarnation;
		op->attempt = entry->attempt;
		op->result = VCS_FENCE_UNKNOWN;
		op->yielded = false;
		op->time_ms = vcs_fence_job_max_duration_ms(fencing->cluster);
		op->sent_generation = 0;
		fence_op_advance_locked(fencing, op);
		break;
	}
	return POLL_MS;
}

/* Return the time at which another member's fence attempt times out. */
static u64 attempt_deadline_ms(struct vcs_fencing *fencing,
			       const struct vcs_fence_entry *entry)
{
	const struct vcs_member *next = vcs_fence_list_next_actor(&fencing->list, entry);
	/* Restart the timeout when quorum is regained, because fencing needs quorum. */
	u64 deadline = max(entry->local.since_ms, fencing->may_act_since_ms) +
		       ACTOR_GRACE_MS;

	if (!next || next->nodeid != fencing->cluster->local_nodeid)
		deadline += BYSTANDER_GRACE_MS;
	if (entry->state == VCS_FENCE_CLAIMED)
		return deadline + entry->time_ms;
	return deadline + attempt_backoff_ms(&fencing->list, entry);
}

/*
 * Send FENCE_TIMEOUT if another member's attempt has timed out and this node is able to fence.
 * Returns the delay until the next check, in ms.
 */
static u64 attempt_report_if_timed_out_locked(struct vcs_fencing *fencing,
					      struct vcs_fence_entry *entry)
{
	u64 generation = vcs_view_generation_locked(fencing->cluster);
	struct vcs_msg msg = {
		.type = VCS_MSG_FENCE_TIMEOUT,
		.nodeid = entry->nodeid,
		.incarnation = entry->incarnation,
		.attempt = entry->attempt,
	};
	u64 now = vcs_fence_now_ms(), deadline = attempt_deadline_ms(fencing, entry);

	if (!fencing->capable_sent || entry->nodeid == fencing->cluster->local_nodeid)
		return POLL_MS;
	if (now < deadline)
		return deadline - now;
	if (entry->local.timeout_attempt == entry->attempt &&
	    entry->local.timeout_generation == generation)
		return POLL_MS;
	if (!vcs_outbox_queue_locked(fencing->cluster, &msg)) {
		entry->local.timeout_attempt = entry->attempt;
		entry->local.timeout_generation = generation;
	}
	return POLL_MS;
}

static void warn_no_member_can_fence(struct vcs_fencing *fencing, struct vcs_fence_entry *entry)
{
	u64 now = vcs_fence_now_ms();

	if (now - entry->local.since_ms < NO_ACTOR_WARN_DELAY_MS ||
	    (entry->local.warned_ms && now - entry->local.warned_ms < WARN_INTERVAL_MS))
		return;
	entry->local.warned_ms = now;
	vcs_log(fencing->cluster, VCS_LOG_FENCE_ATTEMPT, entry->nodeid,
		entry->incarnation,
		"%s. To fence manually, verify that the node is powered off and run \"vcsctl fence confirm\"",
		fencing->cluster->options.disks ?
		"no member can fence the node: run \"vcsctl check\"" :
		"vcs-fenced is not running on any member: start it");
}

/* Start or monitor the attempt for one pending fence. Returns the time to the next check, in ms. */
static u64 actor_advance_fence_locked(struct vcs_fencing *fencing,
				      struct vcs_fence_entry *entry)
{
	if (!entry->actor) {
		warn_no_member_can_fence(fencing, entry);
		return POLL_MS;
	}
	if (!local_node_is_actor(fencing->cluster, entry))
		return attempt_report_if_timed_out_locked(fencing, entry);
	if (vcs_fence_op_find(fencing, entry->nodeid, entry->incarnation))
		return POLL_MS;
	return fence_op_start_if_due_locked(fencing, entry);
}

/* Advertise whether this node can fence, so that a fence actor can be chosen when a node fails. */
static void advertise_can_fence_locked(struct vcs_fencing *fencing, bool capable)
{
	struct vcs_cluster *cluster = fencing->cluster;
	const struct vcs_fence_list *list = &fencing->list;
	u64 generation = vcs_view_generation_locked(cluster);
	struct vcs_msg msg = {
		.type = VCS_MSG_FENCE_CAPABLE,
		.capable = capable,
	};
	const struct vcs_member *self;
	bool advertised;

	/*
	 * Find out what this node last advertised. If FENCE_CAPABLE was sent in this view, use the
	 * value that was sent. Otherwise use the value in the fence list, because a view change may
	 * have dropped the message.
	 */
	self = vcs_view_member(list->view, cluster->local_nodeid);
	advertised = fencing->capable_generation == generation ? fencing->capable_sent :
		test_bit(self - list->view->members, list->capable);
	if (advertised != capable) {
		if (vcs_outbox_queue_locked(cluster, &msg))
			return;
		fencing->capable_generation = generation;
	}
	fencing->capable_sent = capable;
}

/*
 * Start, continue or monitor the attempt for each pending fence. Returns the delay until the next
 * check in ms, or 0 if none is needed.
 * @capable: true if a local fence method is ready
 */
static u64 actor_advance_all_fences_locked(struct vcs_fencing *fencing, bool capable)
{
	struct vcs_cluster *cluster = fencing->cluster;
	struct vcs_fence_list *list = &fencing->list;
	struct vcs_fence_op *op;
	u64 next = POLL_IDLE_MS;
	u32 i;

	if (fencing->stopped || !vcs_supports_agreed_msgs(cluster))
		return 0;
	if (!actor_may_fence_locked(cluster))
		fencing->may_act_since_ms = 0;
	else if (!fencing->may_act_since_ms)
		fencing->may_act_since_ms = vcs_fence_now_ms();
	/*
	 * Cancel obsolete fence operations now. Do not wait until the state transfer to new members
	 * has ended, because that transfer may never complete.
	 */
	for_each_op(op, fencing)
		if (op->state == VCS_FENCE_OP_RUNNING &&
		    !fence_op_is_needed_locked(&op->job))
			vcs_fence_job_kick_locked(&op->job);
	if (!vcs_sync_is_done_locked(cluster))
		return 0;
	advertise_can_fence_locked(fencing, capable);
	for (i = 0; i < list->nr; i++)
		next = min_not_zero(next,
				    vcs_fence_report_if_lease_expired_locked(fencing,
									     &list->entries[i]));
	vcs_fence_send_requests_locked(fencing);
	for_each_op(op, fencing)
		fence_op_advance_locked(fencing, op);
	if (!fencing->may_act_since_ms)
		return next;
	for (i = 0; i < list->nr; i++)
		if (list->entries[i].state != VCS_FENCE_FENCED)
			next = min(next, actor_advance_fence_locked(fencing,
								    &list->entries[i]));
	return max(next, 1ULL);
}

static void actor_work(struct work_struct *work)
{
	struct vcs_fencing *fencing = container_of(to_delayed_work(work),
						   struct vcs_fencing, actor);
	struct vcs_cluster *cluster = fencing->cluster;
	unsigned int noio = memalloc_noio_save();
	bool capable, may_act;
	u64 next;

	mutex_lock(&cluster->lock);
	may_act = actor_may_fence_locked(cluster);
	mutex_unlock(&cluster->lock);
	if (may_act)
		vcs_unfence_start_or_update(cluster);
	capable = vcs_fence_has_ready_method(cluster);
	mutex_lock(&cluster->lock);
	next = actor_advance_all_fences_locked(fencing, capable);
	if (next && !fencing->stopped)
		queue_delayed_work(vcs_fence_wq, &fencing->actor, msecs_to_jiffies(next));
	mutex_unlock(&cluster->lock);
	memalloc_noio_restore(noio);
}

void vcs_fence_actor_init(struct vcs_fencing *fencing)
{
	struct vcs_fence_op *op;

	INIT_DELAYED_WORK(&fencing->actor, actor_work);
	for_each_op(op, fencing)
		vcs_fence_job_init(&op->job, fencing->cluster, &fence_op_job_ops);
}
