// SPDX-License-Identifier: GPL-2.0-only
/*
 * Agreed messages: the outbox, dispatch to the handlers, and state transfer to new members.
 *
 * Outgoing messages wait in the outbox until the provider accepts them. A view change empties the
 * outbox, and a message that the provider still delivers from an earlier view is ignored. Senders
 * re-evaluate their state in each new view and resend whatever still applies.
 *
 * When a view contains members that lack the replicated state, the oldest member sends the state
 * (see sync_rule.c). Until the SYNC_END for that view, all members ignore non-SYNC messages,
 * because a new member could not process them. The state therefore cannot change during the
 * transfer, even if the transfer pauses for lack of memory or outbox space. The senders later
 * resend the ignored messages.
 *
 * Locking: cluster.lock. Messages are submitted without that lock, but by a single work item, so
 * the messages stay in order. outbox.lock only prevents the work from being queued after shutdown.
 */
#include <kunit/visibility.h>
#include <linux/mempool.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>

#include "core/subsys.h"
#include "core/trace.h"
#include "core/workqueue.h"
#include "codec.h"
#include "msg.h"
#include "order.h"
#include "sync_rule.h"

#define REASON_STATE_LOST \
	"the list of pending fences was lost on all members; the cluster must form again"

#define OUTBOX_MAX	256
/* Limit group messages to part of the outbox, so that space remains for the recovery protocol. */
#define OUTBOX_GROUP_MESSAGES_MAX	128
/* Number of preallocated outbox items, enough to complete a recovery under memory pressure. */
#define OUTBOX_POOL_SIZE	16
#define RETRY_MS		100
/* How long a node tries to send VCS_MSG_DIVERGED to the other members before it evicts itself. */
#define DIVERGED_REPORT_MS	1000

struct vcs_outbox {
	struct vcs_cluster *cluster;
	struct delayed_work work;
	/*
	 * Evicts this node DIVERGED_REPORT_MS after the members' message sequences have diverged.
	 */
	struct delayed_work evict_work;
	spinlock_t lock;		/* protects @stopped */
	bool stopped;
	mempool_t *pool;

	/* Protected by cluster.lock: */
	struct list_head queue;
	u32 nr;
	struct vcs_order order;
	/*
	 * Describes the provider's violation of the delivery guarantees, or "" if there was none.
	 * After a violation, the replicated state is unreliable, so this node stops applying
	 * messages and sends nothing but VCS_MSG_DIVERGED (safety.rst, G7).
	 */
	char violation[VCS_REASON_MAX + 1];
	bool diverged;			/* the violation must be reported to all members */
	bool divergence_reported;	/* DIVERGED has been queued in the current view */
	/* The newest wire format that each member supports, or 0 if that is not known yet. */
	u8 max_format[VCS_MEMBERS_MAX];
	/*
	 * A message could not be queued. Once the queue is empty, the subsystems must be notified
	 * so that they retry.
	 */
	bool needs_wakeup;
};

struct outbox_item {
	struct list_head node;
	size_t len;
	u8 data[VCS_MSG_MAX];
};

#define HANDLERS_MAX	2

struct vcs_sync {
	struct vcs_sync_rule rule;
	bool sending;			/* this node is still sending the state to new members */
	u32 next_handler;		/* index of the handler whose state is being sent */
	u32 cursor;			/* where the current handler resumes sending its state */
	const struct vcs_msg_handler *handlers[HANDLERS_MAX];
	u32 nr_handlers;
};

#define for_each_handler(handler, sync)					\
	for ((handler) = (sync)->handlers;				\
	     (handler) < (sync)->handlers + (sync)->nr_handlers; (handler)++)

static void outbox_schedule_work(struct vcs_outbox *outbox, unsigned int delay_ms)
{
	unsigned long flags;

	spin_lock_irqsave(&outbox->lock, flags);
	/*
	 * With a delay, do not use mod_delayed_work(): it could postpone work that is already due.
	 */
	if (!outbox->stopped && delay_ms)
		queue_delayed_work(vcs_wq, &outbox->work, msecs_to_jiffies(delay_ms));
	else if (!outbox->stopped)
		mod_delayed_work(vcs_wq, &outbox->work, 0);
	spin_unlock_irqrestore(&outbox->lock, flags);
}

static void record_provider_violation_locked(struct vcs_outbox *outbox, const char *violation)
{
	if (!*outbox->violation)
		snprintf(outbox->violation, sizeof(outbox->violation), "provider %s %s",
			 outbox->cluster->provider_name, violation);
}

static void self_evict_on_provider_violation_locked(struct vcs_outbox *outbox)
{
	outbox->cluster->self_evict_reason = outbox->violation;
	vcs_subsys_notify_change_locked(outbox->cluster);
}

static void outbox_self_evict_work(struct work_struct *work)
{
	struct vcs_outbox *outbox = container_of(to_delayed_work(work), struct vcs_outbox,
						 evict_work);

	mutex_lock(&outbox->cluster->lock);
	self_evict_on_provider_violation_locked(outbox);
	mutex_unlock(&outbox->cluster->lock);
}

static void outbox_purge_locked(struct vcs_outbox *outbox)
{
	struct outbox_item *item, *next;

	list_for_each_entry_safe(item, next, &outbox->queue, node) {
		list_del(&item->node);
		mempool_free(item, outbox->pool);
	}
	outbox->nr = 0;
}

static struct outbox_item *outbox_dequeue(struct vcs_outbox *outbox,
					  const struct vcs_provider **provider, u32 *generation)
{
	struct vcs_cluster *cluster = outbox->cluster;
	struct outbox_item *item = NULL;

	mutex_lock(&cluster->lock);
	if (cluster->provider && !cluster->provider_calls_closed)
		item = list_first_entry_or_null(&outbox->queue, struct outbox_item, node);
	if (item) {
		list_del(&item->node);
		outbox->nr--;
	} else if (outbox->needs_wakeup) {
		outbox->needs_wakeup = false;
		vcs_subsys_notify_change_locked(cluster);
	}
	*provider = cluster->provider;
	*generation = outbox->order.generation;
	mutex_unlock(&cluster->lock);
	return item;
}

/* Put @item back at the head of the queue, or free @item if the view has changed. */
static void outbox_requeue(struct vcs_outbox *outbox, struct outbox_item *item, u32 generation)
{
	mutex_lock(&outbox->cluster->lock);
	if (generation == outbox->order.generation) {
		list_add(&item->node, &outbox->queue);
		outbox->nr++;
		item = NULL;
	}
	mutex_unlock(&outbox->cluster->lock);
	mempool_free(item, outbox->pool);
}

static void outbox_submit_all(struct vcs_outbox *outbox)
{
	struct vcs_cluster *cluster = outbox->cluster;
	const struct vcs_provider *provider;
	struct outbox_item *item;
	u32 generation;
	int err;

	while ((item = outbox_dequeue(outbox, &provider, &generation))) {
		err = provider->ops->submit(cluster, item->data, item->len);
		trace_vcs_msg(cluster->name, 0,
			      vcs_msg_type_str(item->data[0]),
			      item->data[1], item->len, err);
		if (err && err != -EMSGSIZE) {
			outbox_requeue(outbox, item, generation);
			outbox_schedule_work(outbox, RETRY_MS);
			return;
		}
		if (err) {
			mutex_lock(&cluster->lock);
			record_provider_violation_locked(outbox, "rejected a message as too large");
			self_evict_on_provider_violation_locked(outbox);
			mutex_unlock(&cluster->lock);
		}
		mempool_free(item, outbox->pool);
		cond_resched();
	}
}

static void outbox_work(struct work_struct *work)
{
	struct vcs_outbox *outbox = container_of(to_delayed_work(work),
						 struct vcs_outbox, work);
	unsigned int noio = memalloc_noio_save();

	outbox_submit_all(outbox);
	memalloc_noio_restore(noio);
}

static void outbox_destroy(struct vcs_cluster *cluster)
{
	outbox_purge_locked(cluster->outbox);
	mempool_destroy(cluster->outbox->pool);
	kvfree(cluster->outbox);
	cluster->outbox = NULL;
}

/*
 * Send VCS_MSG_DIVERGED, which evicts every member that receives it, including this node. If two
 * members have delivered different messages, there is no way to determine which has the correct
 * state. If only this node were evicted, a member with the wrong state could later transfer that
 * state to the nodes that rejoin.
 */
static void send_diverged_msg_locked(struct vcs_cluster *cluster)
{
	struct vcs_outbox *outbox = cluster->outbox;
	struct vcs_msg msg = { .type = VCS_MSG_DIVERGED };

	if (!outbox->diverged || outbox->divergence_reported)
		return;
	strscpy(msg.reason, outbox->violation, sizeof(msg.reason));
	outbox->divergence_reported = !vcs_outbox_queue_locked(cluster, &msg);
}

static const struct vcs_subsys outbox_subsys = {
	.changed_locked = send_diverged_msg_locked,
	.destroy = outbox_destroy,
};

int vcs_outbox_setup(struct vcs_cluster *cluster)
{
	struct vcs_outbox *outbox = kvzalloc(sizeof(*outbox), GFP_KERNEL);

	if (!outbox)
		return -ENOMEM;
	outbox->pool = mempool_create_kmalloc_pool(OUTBOX_POOL_SIZE,
						   sizeof(struct outbox_item));
	if (!outbox->pool) {
		kvfree(outbox);
		return -ENOMEM;
	}
	outbox->cluster = cluster;
	INIT_LIST_HEAD(&outbox->queue);
	spin_lock_init(&outbox->lock);
	INIT_DELAYED_WORK(&outbox->work, outbox_work);
	INIT_DELAYED_WORK(&outbox->evict_work, outbox_self_evict_work);
	cluster->outbox = outbox;
	vcs_subsys_add(cluster, &outbox_subsys);
	return 0;
}

void vcs_outbox_shutdown(struct vcs_cluster *cluster)
{
	struct vcs_outbox *outbox = cluster->outbox;

	spin_lock_irq(&outbox->lock);
	outbox->stopped = true;
	spin_unlock_irq(&outbox->lock);
	cancel_delayed_work_sync(&outbox->work);
	cancel_delayed_work_sync(&outbox->evict_work);
}

static int outbox_schedule_retry(struct vcs_outbox *outbox, int err)
{
	outbox->needs_wakeup = true;
	outbox_schedule_work(outbox, RETRY_MS);
	return err;
}

/*
 * Return the newest format that all members can decode. A member that has not sent anything in this
 * view is assumed to support only the oldest format.
 */
static u8 newest_common_wire_format_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	u8 format = VCS_FORMAT_LAST;
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		format = min(format, cluster->outbox->max_format[i]);
	return max_t(u8, format, VCS_FORMAT_FIRST);
}

u32 vcs_member_without_format_locked(struct vcs_cluster *cluster, u8 format)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	const struct vcs_member *m;

	vcs_view_for_each(m, view)
		if (m->nodeid != cluster->local_nodeid &&
		    cluster->outbox->max_format[m - view->members] < format)
			return m->nodeid;
	return 0;
}

int vcs_outbox_queue_locked(struct vcs_cluster *cluster, const struct vcs_msg *msg)
{
	u32 max = msg->type == VCS_MSG_GROUP_MESSAGE ? OUTBOX_GROUP_MESSAGES_MAX :
						       OUTBOX_MAX;
	struct vcs_outbox *outbox = cluster->outbox;
	struct vcs_order_stamp stamp;
	struct outbox_item *item;
	int len;

	lockdep_assert_held(&cluster->lock);
	/* Do not require cluster->provider_joined: the first view may arrive during join(). */
	if (!cluster->provider || cluster->provider_calls_closed ||
	    !vcs_current_view_locked(cluster))
		return -ENOTCONN;
	if (*outbox->violation && msg->type != VCS_MSG_DIVERGED)
		return -ENOTCONN;
	if (!vcs_supports_agreed_msgs(cluster))
		return -EOPNOTSUPP;
	if (outbox->nr >= max)
		return outbox_schedule_retry(outbox, -EAGAIN);
	/* Do not wait for memory: reclaim may be blocked on a recovery that needs this message. */
	item = mempool_alloc(outbox->pool, GFP_NOWAIT | __GFP_NOWARN);
	if (!item)
		return outbox_schedule_retry(outbox, -ENOMEM);
	len = vcs_msg_encode(msg, max_t(u8, msg->format, newest_common_wire_format_locked(cluster)),
			     item->data, VCS_MSG_BODY_MAX);
	if (len < 0) {
		mempool_free(item, outbox->pool);
		return len;
	}
	stamp = vcs_order_stamp_next_msg(&outbox->order);
	memcpy(item->data + len, &stamp, sizeof(stamp));
	item->len = len + sizeof(stamp);
	list_add_tail(&item->node, &outbox->queue);
	outbox->nr++;
	outbox_schedule_work(outbox, 0);
	return 0;
}

void vcs_outbox_apply_view_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	vcs_order_apply_view(&cluster->outbox->order, vcs_current_view_locked(cluster));
	cluster->outbox->divergence_reported = false;
	memset(cluster->outbox->max_format, 0, sizeof(cluster->outbox->max_format));
	outbox_purge_locked(cluster->outbox);
}

void vcs_outbox_kick(struct vcs_cluster *cluster)
{
	outbox_schedule_work(cluster->outbox, 0);
}

static bool sync_state_is_incomplete_locked(struct vcs_cluster *cluster)
{
	const struct vcs_msg_handler *const *handler;

	for_each_handler(handler, cluster->sync)
		if ((*handler)->is_incomplete_locked &&
		    (*handler)->is_incomplete_locked(cluster))
			return true;
	return false;
}

static const struct vcs_msg_handler *msg_find_handler(const struct vcs_sync *sync,
						      const struct vcs_msg *msg)
{
	u32 i;

	for (i = 0; i < sync->nr_handlers; i++)
		if (sync->handlers[i]->types & BIT_ULL(msg->type))
			return sync->handlers[i];
	return NULL;
}

static int sync_send_end_marker_locked(struct vcs_cluster *cluster)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_SYNC_END,
		.generation = cluster->sync->rule.generation,
	};

	/* Tell the new members if the fence list is incomplete (safety.rst, G4). */
	if (!cluster->sync->rule.have_state || sync_state_is_incomplete_locked(cluster))
		msg.flags |= VCS_SYNC_INCOMPLETE;
	return vcs_outbox_queue_locked(cluster, &msg);
}

/* Send the replicated state to new members. Resumes where a previous call had to stop. */
static void sync_send_state_locked(struct vcs_cluster *cluster)
{
	struct vcs_sync *sync = cluster->sync;

	/* Send nothing until vcs_sync_apply_view_locked() has been called for the current view. */
	if (!sync->sending ||
	    sync->rule.generation != vcs_current_view_locked(cluster)->generation)
		return;
	for (; sync->next_handler < sync->nr_handlers; sync->next_handler++, sync->cursor = 0)
		if (sync->handlers[sync->next_handler]->sync_send_locked(cluster,
									 sync->rule.generation,
									 &sync->cursor))
			return;
	if (!sync_send_end_marker_locked(cluster))
		sync->sending = false;
}

static void sync_subsys_destroy(struct vcs_cluster *cluster)
{
	kfree(cluster->sync);
	cluster->sync = NULL;
}

static const struct vcs_subsys sync_subsys = {
	.changed_locked = sync_send_state_locked,
	.destroy = sync_subsys_destroy,
};

int vcs_state_sync_setup(struct vcs_cluster *cluster)
{
	cluster->sync = kzalloc(sizeof(*cluster->sync), GFP_KERNEL);
	if (!cluster->sync)
		return -ENOMEM;
	vcs_subsys_add(cluster, &sync_subsys);
	return 0;
}

void vcs_msg_register_handler(struct vcs_cluster *cluster,
			      const struct vcs_msg_handler *handler)
{
	struct vcs_sync *sync = cluster->sync;

	if (!WARN_ON(sync->nr_handlers == HANDLERS_MAX))
		sync->handlers[sync->nr_handlers++] = handler;
}

void vcs_sync_apply_view_locked(struct vcs_cluster *cluster, const struct vcs_view *new)
{
	struct vcs_sync *sync = cluster->sync;

	lockdep_assert_held(&cluster->lock);
	vcs_sync_rule_apply_view(&sync->rule, new);
	if (!vcs_supports_agreed_msgs(cluster))
		sync->rule.done = true;
	sync->next_handler = 0;
	sync->cursor = 0;
	sync->sending = !sync->rule.done &&
			sync->rule.sender == cluster->local_nodeid;
	sync_send_state_locked(cluster);
}

static void sync_complete_transfer_locked(struct vcs_cluster *cluster, const struct vcs_msg *msg)
{
	const char *reason = "another member's copy of the list overflowed";
	const struct vcs_sync *sync = cluster->sync;
	const struct vcs_msg_handler *const *handler;

	if (msg->flags & VCS_SYNC_INCOMPLETE) {
		for_each_handler(handler, sync)
			if ((*handler)->set_incomplete_locked)
				(*handler)->set_incomplete_locked(cluster, reason);
	} else {
		vcs_log(cluster, VCS_LOG_SYNC, sync->rule.sender, 0,
			"state transfer for generation %llu from {node %u} is complete",
			sync->rule.generation, sync->rule.sender);
	}
	vcs_subsys_notify_change_locked(cluster);
}

static int msg_call_handler_locked(struct vcs_cluster *cluster, u32 from,
				   const struct vcs_msg *msg)
{
	struct vcs_sync *sync = cluster->sync;
	const struct vcs_msg_handler *const *handler;
	int err;

	if (!vcs_sync_is_done_locked(cluster) ||
	    !vcs_view_member(vcs_current_view_locked(cluster), from))
		return 0;
	err = msg_find_handler(sync, msg)->deliver_locked(cluster, from, msg);
	if (err)
		return err;
	for_each_handler(handler, sync)
		if ((*handler)->post_deliver_locked)
			(*handler)->post_deliver_locked(cluster);
	return 0;
}

int vcs_msg_dispatch_locked(struct vcs_cluster *cluster, u32 from,
			    const struct vcs_msg *msg)
{
	struct vcs_sync *sync = cluster->sync;

	lockdep_assert_held(&cluster->lock);
	if (msg->type == VCS_MSG_DIVERGED) /* VCS_REASON_TOO_OLD is meant for other nodes */
		return 0;
	if (msg->type < VCS_MSG_SYNC_CAPABLE || msg->type > VCS_MSG_SYNC_END)
		return msg_call_handler_locked(cluster, from, msg);
	switch (vcs_sync_rule_apply_msg(&sync->rule, from, msg)) {
	case VCS_SYNC_IGNORE:
		vcs_log(cluster, VCS_LOG_REFUSED, from, 0,
			"ignored %s for generation %llu from {node %u}; expected generation %llu from {node %u}",
			vcs_msg_type_str(msg->type), msg->generation,
			from, sync->rule.generation, sync->rule.sender);
		break;
	case VCS_SYNC_REDUNDANT:
		break;
	case VCS_SYNC_MERGE:
		msg_find_handler(sync, msg)->sync_apply_locked(cluster, msg);
		break;
	case VCS_SYNC_ENDED:
		sync_complete_transfer_locked(cluster, msg);
		break;
	case VCS_SYNC_STATE_LOST:
		cluster->self_evict_reason = REASON_STATE_LOST;
		vcs_subsys_notify_change_locked(cluster);
		break;
	}
	return 0;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_msg_dispatch_locked);

static void self_evict_on_order_violation_locked(struct vcs_outbox *outbox,
						 enum vcs_order_verdict verdict)
{
	record_provider_violation_locked(outbox, vcs_order_violation_text(verdict));
	if (verdict != VCS_ORDER_DIVERGED && verdict != VCS_ORDER_HISTORY_DIVERGED) {
		self_evict_on_provider_violation_locked(outbox);
		return;
	}
	/*
	 * Drop the queued messages, so that VCS_MSG_DIVERGED is sent first. Dropping them leaves a
	 * gap in the sequence numbers, but receivers accept VCS_MSG_DIVERGED even after a gap.
	 */
	outbox_purge_locked(outbox);
	outbox->diverged = true;
	send_diverged_msg_locked(outbox->cluster);
	queue_delayed_work(vcs_wq, &outbox->evict_work, msecs_to_jiffies(DIVERGED_REPORT_MS));
}

static int reject_malformed_msg(struct vcs_cluster *cluster, u32 from, size_t len)
{
	vcs_log(cluster, VCS_LOG_REFUSED, from, 0,
		"dropped a malformed agreed message of %zu bytes from {node %u}", len, from);
	return -EPROTO;
}

int vcs_msg_deliver_locked(struct vcs_cluster *cluster, u32 from,
			   const void *data, size_t len)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	u32 sender = vcs_view_member(view, from) - view->members;
	struct vcs_outbox *outbox = cluster->outbox;
	enum vcs_order_verdict verdict;
	struct vcs_order_stamp stamp;
	struct vcs_msg msg;
	size_t body_len;
	int err;

	lockdep_assert_held(&cluster->lock);
	if (len <= sizeof(stamp))
		return reject_malformed_msg(cluster, from, len);
	body_len = len - sizeof(stamp);
	memcpy(&stamp, (const u8 *)data + body_len, sizeof(stamp));
	verdict = vcs_order_check_msg(&outbox->order, sender, &stamp);
	err = vcs_msg_decode(&msg, data, body_len);
	trace_vcs_msg(cluster->name, from, vcs_msg_type_str(msg.type),
		      msg.format, len, err);

	if (!err && msg.type == VCS_MSG_DIVERGED && strcmp(msg.reason, VCS_REASON_TOO_OLD)) {
		strscpy(outbox->violation, *msg.reason ? msg.reason : "message order has diverged",
			sizeof(outbox->violation));
		self_evict_on_provider_violation_locked(outbox);
		return 0;
	}
	/*
	 * Ignore a message from an earlier view even if decoding failed: the message may use a
	 * format that only the members of that view support.
	 */
	if (*outbox->violation || verdict == VCS_ORDER_STALE)
		return 0;
	if (err) {
		/*
		 * Advance the sender's sequence number past the malformed message. Otherwise, the
		 * sender's next message would look like a gap.
		 */
		if (verdict == VCS_ORDER_NEXT)
			vcs_order_record_delivery(&outbox->order, sender, &stamp, data, body_len);
		return reject_malformed_msg(cluster, from, len);
	}
	if (verdict != VCS_ORDER_NEXT) {
		self_evict_on_order_violation_locked(outbox, verdict);
		return 0;
	}

	outbox->max_format[sender] = msg.max_format;
	err = vcs_msg_dispatch_locked(cluster, from, &msg);
	/* Record the delivery only on success: after -ENOMEM, the caller retries this message. */
	if (!err)
		vcs_order_record_delivery(&outbox->order, sender, &stamp, data, body_len);
	return err;
}

bool vcs_sync_is_done_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	const struct vcs_sync_rule *rule = &cluster->sync->rule;

	lockdep_assert_held(&cluster->lock);
	/* Until vcs_sync_apply_view_locked() runs, rule->done still refers to the previous view. */
	return view && rule->done && rule->generation == view->generation &&
	       !*cluster->outbox->violation;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_sync_is_done_locked);

bool vcs_state_sync_blocks_leave_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);

	lockdep_assert_held(&cluster->lock);
	return view && vcs_sync_rule_blocks_leave(&cluster->sync->rule, view);
}

bool vcs_has_replicated_state_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	return !vcs_supports_agreed_msgs(cluster) ||
	       (cluster->sync->rule.have_state && !*cluster->outbox->violation);
}
