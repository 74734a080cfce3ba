// SPDX-License-Identifier: GPL-2.0-only
/*
 * What this node does about the table of fences: it says whether it can fence, and when
 * it is its turn, it says that it begins, runs the methods, and reports the result.
 *
 * One delayed work looks at everything whenever something has changed, and when
 * a time has come. It compares what the table says with what this node has
 * under way, and takes the next step of each. So nothing depends on a single
 * event. If a record is lost with its view, the table does not show it, and it
 * is sent again. One that comes twice changes nothing.
 *
 * Locking: cluster.lock, in the work. Methods run in jobs, without it.
 */
#include <linux/minmax.h>
#include <linux/sched/mm.h>

#include "core/subsys.h"
#include "record/codec.h"
#include "record/record.h"
#include "record/sync.h"
#include "actor.h"
#include "ask.h"

/* Nobody tells when an agent begins to listen, or is gone. */
#define POLL_MS		500
#define POLL_IDLE_MS	1000
/* When all nodes that can fence have failed, a new round waits. */
#define PAUSE_MIN_MS	1000
#define PAUSE_MAX_MS	10000
/* An actor that is late to begin, or to end, is given this much more time. */
#define OVERDUE_MS	3000
/* The next in turn says that it is over. The others say so if that does not come. */
#define OVERDUE_OTHERS_MS	1000
#define WARN_MS		30000
/* With a view, members may not have said yet that they can fence. */
#define NOBODY_MS	2000
/* The others are told of more time that an actor needs from so much on. */
#define TELL_MS		1500

#define for_each_duty(duty, fencing)					\
	for ((duty) = (fencing)->duties;				\
	     (duty) < (fencing)->duties + VCS_FENCE_DUTIES; (duty)++)

struct vcs_fence_duty *vcs_fence_duty_find(struct vcs_fencing *fencing,
					   u32 nodeid, u64 incarnation)
{
	struct vcs_fence_duty *duty;

	for_each_duty(duty, fencing)
		if (duty->state != VCS_DUTY_FREE && duty->nodeid == nodeid &&
		    duty->incarnation == incarnation)
			return duty;
	return NULL;
}

bool vcs_fence_duty_busy(struct vcs_fencing *fencing, u32 nodeid)
{
	struct vcs_fence_duty *duty;

	for_each_duty(duty, fencing)
		if (duty->job.busy && duty->nodeid == nodeid)
			return true;
	return false;
}

/* Is it this node's turn? */
static bool is_ours(struct vcs_cluster *cluster,
		    const struct vcs_fence_entry *entry)
{
	return entry->state != VCS_FENCE_FENCED &&
	       entry->actor == cluster->local_nodeid &&
	       entry->actor_incarnation == cluster->incarnation;
}

/* The entry of a duty, while it is still the same turn; or NULL. */
static struct vcs_fence_entry *turn_of(struct vcs_fencing *fencing,
				       const struct vcs_fence_duty *duty)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_table_find(&fencing->table, duty->nodeid,
				     duty->incarnation);
	if (!entry || !is_ours(fencing->cluster, entry) ||
	    entry->turn != duty->turn)
		return NULL;
	return entry;
}

/* May this node act at all? */
static bool may_act_locked(struct vcs_cluster *cluster)
{
	return vcs_sync_done_locked(cluster) &&
	       cluster->state == VCS_CLUSTER_MEMBER && cluster->quorate &&
	       cluster->quorate_generation ==
	       vcs_fence_generation_locked(cluster);
}

/*
 * An attempt goes on while a new view is not yet said to be quorate, but not when quorum
 * is known to be lost: the others may be settling this by themselves, and let the node
 * come back.
 */
static bool duty_wanted_locked(struct vcs_fence_job *job)
{
	struct vcs_fence_duty *duty = container_of(job, struct vcs_fence_duty,
						   job);
	struct vcs_cluster *cluster = job->cluster;

	return turn_of(cluster->fences, duty) && cluster->quorate &&
	       cluster->state == VCS_CLUSTER_MEMBER;
}

static bool duty_may_begin_locked(struct vcs_fence_job *job)
{
	return may_act_locked(job->cluster);
}

static void duty_over_locked(struct vcs_fence_job *job)
{
	struct vcs_fence_duty *duty = container_of(job, struct vcs_fence_duty,
						   job);
	struct vcs_fence_entry *entry;

	entry = vcs_fence_table_find(&job->cluster->fences->table,
				     duty->nodeid, duty->incarnation);
	if (entry)
		entry->local.tries += job->tries;
	/* Cut short for want of quorum: the turn goes on when there is one. */
	if (job->result != VCS_FENCE_SUCCESS && !may_act_locked(job->cluster))
		duty->state = VCS_DUTY_FREE;
	else
		duty->state = VCS_DUTY_REPORTS;
	duty->result = job->result;
	duty->sent_generation = 0;
	strscpy(duty->method, job->method_name, sizeof(duty->method));
	strscpy(duty->text, job->text, sizeof(duty->text));
	vcs_changed_locked(job->cluster);
}

static const struct vcs_fence_job_ops duty_ops = {
	.wanted_locked = duty_wanted_locked,
	.may_begin_locked = duty_may_begin_locked,
	.over_locked = duty_over_locked,
};

/* All members count the lease, for this node may end before it is over. */
static int send_lease_locked(struct vcs_fencing *fencing, const struct vcs_fence_duty *duty)
{
	struct vcs_record record = {
		.kind = VCS_RECORD_FENCE_LEASE,
		.nodeid = duty->nodeid,
		.incarnation = duty->incarnation,
		.time_ms = duty->job.request.lease_ms,
	};

	return record.time_ms ? vcs_outbox_send_locked(fencing->cluster, &record) : 0;
}

/* Once in each view: what was sent in an earlier one may be lost with it. */
static void send_locked(struct vcs_fencing *fencing,
			struct vcs_fence_duty *duty,
			enum vcs_record_kind kind)
{
	u64 generation = vcs_fence_generation_locked(fencing->cluster);
	struct vcs_record record = {
		.kind = kind,
		.nodeid = duty->nodeid,
		.incarnation = duty->incarnation,
		.turn = duty->turn,
		.time_ms = duty->time_ms,
		.result = duty->result,
	};

	if (duty->sent_generation == generation ||
	    (duty->result == VCS_FENCE_STORAGE && send_lease_locked(fencing, duty)))
		return;
	strscpy(record.method, duty->method, sizeof(record.method));
	strscpy(record.reason, duty->text, sizeof(record.reason));
	if (!vcs_outbox_send_locked(fencing->cluster, &record))
		duty->sent_generation = generation;
}

/* A daemon may take more time than was announced: the others must not lose patience. */
static void tell_time_locked(struct vcs_fencing *fencing,
			     struct vcs_fence_duty *duty,
			     const struct vcs_fence_entry *entry)
{
	u32 time_ms = vcs_fence_job_time_ms(&duty->job);

	if (time_ms > duty->time_ms + TELL_MS) {
		duty->time_ms = time_ms;
		duty->sent_generation = 0;
	}
	if (duty->time_ms > entry->time_ms)
		send_locked(fencing, duty, VCS_RECORD_FENCE_BEGIN);
}

static void review_duty_locked(struct vcs_fencing *fencing,
			       struct vcs_fence_duty *duty)
{
	struct vcs_fence_entry *entry = turn_of(fencing, duty);

	switch (duty->state) {
	case VCS_DUTY_FREE:
		return;
	case VCS_DUTY_BEGINS:
		if (!entry) {
			duty->state = VCS_DUTY_FREE;
		} else if (entry->state == VCS_FENCE_CLAIMED) {
			duty->state = VCS_DUTY_RUNS;
			vcs_fence_job_start_locked(&duty->job, duty->nodeid,
						   duty->incarnation,
						   entry->storage_cut,
						   entry->reason);
		} else {
			send_locked(fencing, duty, VCS_RECORD_FENCE_BEGIN);
		}
		return;
	case VCS_DUTY_RUNS:
		if (entry)
			tell_time_locked(fencing, duty, entry);
		return;
	case VCS_DUTY_REPORTS:
		/* A success counts, though the turn may have passed meanwhile. */
		if (duty->result == VCS_FENCE_SUCCESS)
			entry = vcs_fence_table_find(&fencing->table,
						     duty->nodeid,
						     duty->incarnation);
		if (entry && entry->state != VCS_FENCE_FENCED)
			send_locked(fencing, duty, VCS_RECORD_FENCE_RESULT);
		else
			duty->state = VCS_DUTY_FREE;
		return;
	}
}

/* When each who can has failed, there is a pause before the next round. */
static u64 pause_ms(const struct vcs_fence_table *table,
		    const struct vcs_fence_entry *entry)
{
	u32 able = bitmap_weight(table->able, VCS_MEMBERS_MAX);
	u32 rounds = entry->failures / max(able, 1U);

	if (!rounds)
		return 0;
	return min(PAUSE_MIN_MS << min(rounds - 1, 4U), PAUSE_MAX_MS);
}

static u64 begin_locked(struct vcs_fencing *fencing,
			struct vcs_fence_entry *entry)
{
	u64 due = entry->local.since_ms + pause_ms(&fencing->table, entry);
	struct vcs_fence_duty *duty;
	u64 now = vcs_fence_now_ms();

	if (now < due)
		return due - now;
	for_each_duty(duty, fencing) {
		if (duty->state != VCS_DUTY_FREE || duty->job.busy)
			continue;
		duty->state = VCS_DUTY_BEGINS;
		duty->nodeid = entry->nodeid;
		duty->incarnation = entry->incarnation;
		duty->turn = entry->turn;
		duty->result = VCS_FENCE_UNKNOWN;
		duty->time_ms = vcs_fence_pass_ms(fencing->cluster);
		duty->sent_generation = 0;
		review_duty_locked(fencing, duty);
		break;
	}
	return POLL_MS;
}

/* When the time of another node's turn is over. */
static u64 overdue_ms(struct vcs_fencing *fencing,
		      const struct vcs_fence_entry *entry)
{
	const struct vcs_member *next = vcs_fence_table_next(&fencing->table,
							     entry);
	/* Without quorum nobody could act. */
	u64 due = max(entry->local.since_ms, fencing->acts_since_ms) +
		  OVERDUE_MS;

	if (!next || next->nodeid != fencing->cluster->local_nodeid)
		due += OVERDUE_OTHERS_MS;
	if (entry->state == VCS_FENCE_CLAIMED)
		return due + entry->time_ms;
	return due + pause_ms(&fencing->table, entry);
}

/* Another node's turn: is its time over? Nodes that can fence say so. */
static u64 watch_locked(struct vcs_fencing *fencing,
			struct vcs_fence_entry *entry)
{
	u64 generation = vcs_fence_generation_locked(fencing->cluster);
	struct vcs_record record = {
		.kind = VCS_RECORD_FENCE_OVERDUE,
		.nodeid = entry->nodeid,
		.incarnation = entry->incarnation,
		.turn = entry->turn,
	};
	u64 now = vcs_fence_now_ms(), due = overdue_ms(fencing, entry);

	if (!fencing->able_sent || entry->nodeid == fencing->cluster->local_nodeid)
		return POLL_MS;
	if (now < due)
		return due - now;
	if (entry->local.overdue_turn == entry->turn &&
	    entry->local.overdue_generation == generation)
		return POLL_MS;
	if (!vcs_outbox_send_locked(fencing->cluster, &record)) {
		entry->local.overdue_turn = entry->turn;
		entry->local.overdue_generation = generation;
	}
	return POLL_MS;
}

static void warn_nobody(struct vcs_fencing *fencing,
			struct vcs_fence_entry *entry)
{
	u64 now = vcs_fence_now_ms();

	if (now - entry->local.since_ms < NOBODY_MS ||
	    (entry->local.warned_ms && now - entry->local.warned_ms < WARN_MS))
		return;
	entry->local.warned_ms = now;
	vcs_log(fencing->cluster, VCS_LOG_FENCE_ATTEMPT, entry->nodeid,
		entry->incarnation,
		"%s; or make sure that the node is off, then: vcsctl confirm %s %u",
		fencing->cluster->options.disks ? "no member can fence it: see vcsctl check" :
						  "vcs-fenced runs on no member: start it",
		fencing->cluster->name, entry->nodeid);
}

/* One entry that is not settled; in how many ms to look again. */
static u64 review_entry_locked(struct vcs_fencing *fencing,
			       struct vcs_fence_entry *entry)
{
	if (!entry->actor) {
		warn_nobody(fencing, entry);
		return POLL_MS;
	}
	if (!is_ours(fencing->cluster, entry))
		return watch_locked(fencing, entry);
	if (vcs_fence_duty_find(fencing, entry->nodeid, entry->incarnation))
		return POLL_MS;
	return begin_locked(fencing, entry);
}

/* The others are told whether this node can fence, before anybody has to be. */
static void say_able_locked(struct vcs_fencing *fencing, bool able)
{
	struct vcs_cluster *cluster = fencing->cluster;
	const struct vcs_fence_table *table = &fencing->table;
	u64 generation = vcs_fence_generation_locked(cluster);
	struct vcs_record record = {
		.kind = VCS_RECORD_FENCE_ABLE,
		.able = able,
	};
	const struct vcs_member *self;
	bool known;

	/* What was sent in this view will be in the table; of another, it may be lost. */
	self = vcs_view_member(table->view, cluster->local_nodeid);
	known = fencing->able_generation == generation ? fencing->able_sent :
		test_bit(self - table->view->members, table->able);
	if (known != able) {
		if (vcs_outbox_send_locked(cluster, &record))
			return;
		fencing->able_generation = generation;
	}
	fencing->able_sent = able;
}

/* Looks at everything. Returns ms until the next look; 0: none is due. */
static u64 review_locked(struct vcs_fencing *fencing, bool able)
{
	struct vcs_cluster *cluster = fencing->cluster;
	struct vcs_fence_table *table = &fencing->table;
	struct vcs_fence_duty *duty;
	u64 next = POLL_IDLE_MS;
	u32 i;

	if (fencing->stopped || !vcs_has_agreed_msgs(cluster))
		return 0;
	if (!may_act_locked(cluster))
		fencing->acts_since_ms = 0;
	else if (!fencing->acts_since_ms)
		fencing->acts_since_ms = vcs_fence_now_ms();
	/* What is no longer wanted ends at once: a SYNC_END may never come. */
	for_each_duty(duty, fencing)
		if (duty->state == VCS_DUTY_RUNS &&
		    !duty_wanted_locked(&duty->job))
			vcs_fence_job_poke_locked(&duty->job);
	if (!vcs_sync_done_locked(cluster))
		return 0;
	say_able_locked(fencing, able);
	for (i = 0; i < table->nr; i++)
		next = min_not_zero(next, vcs_fence_lease_locked(fencing, &table->entries[i]));
	vcs_fence_asks_send_locked(fencing);
	for_each_duty(duty, fencing)
		review_duty_locked(fencing, duty);
	if (!fencing->acts_since_ms)
		return next;
	for (i = 0; i < table->nr; i++)
		if (table->entries[i].state != VCS_FENCE_FENCED)
			next = min(next, review_entry_locked(fencing,
							     &table->entries[i]));
	return max(next, 1ULL);
}

static void actor_work(struct work_struct *work)
{
	struct vcs_fencing *fencing = container_of(to_delayed_work(work),
						   struct vcs_fencing, actor);
	struct vcs_cluster *cluster = fencing->cluster;
	unsigned int noio = memalloc_noio_save();
	bool able, acts;
	u64 next;

	mutex_lock(&cluster->lock);
	acts = may_act_locked(cluster);
	mutex_unlock(&cluster->lock);
	if (acts)
		vcs_fence_arm(cluster);
	able = vcs_fence_methods_ready(cluster);
	mutex_lock(&cluster->lock);
	next = review_locked(fencing, able);
	if (next && !fencing->stopped)
		queue_delayed_work(vcs_fence_wq, &fencing->actor,
				   msecs_to_jiffies(next));
	mutex_unlock(&cluster->lock);
	memalloc_noio_restore(noio);
}

void vcs_fence_duties_init(struct vcs_fencing *fencing)
{
	struct vcs_fence_duty *duty;

	INIT_DELAYED_WORK(&fencing->actor, actor_work);
	for_each_duty(duty, fencing)
		vcs_fence_job_init(&duty->job, fencing->cluster, &duty_ops);
}
