// SPDX-License-Identifier: GPL-2.0-only
/*
 * Agreed (totally ordered) messages. Each node numbers its own messages. On every tick, the node
 * resends its undelivered messages to the coordinator, which proposes them in batches. Every view
 * records the last delivered sequence number of each member, so all members discard the same
 * duplicates.
 */
#include "agreed.h"
#include "emit.h"
#include "liveness.h"
#include "wide.h"

static struct cman_submit *agreed_nth_pending_msg(struct cman_sm *sm, u32 n)
{
	struct cman_agreed *own = &sm->agreed;

	return &own->submits[(own->first_submit + n) % ARRAY_SIZE(own->submits)];
}

static bool agreed_pending_queue_is_full(const struct cman_sm *sm)
{
	return sm->agreed.nr_submits ==
	       (sm->config.wide_batches ? CMAN_WIDE_SUBMIT_MAX : CMAN_SUBMIT_MAX);
}

/* Return where the coordinator keeps the submitted batch of member @index. */
static u8 *agreed_queued_batch(struct cman_sm *sm, u32 index)
{
	return sm->agreed.queued + sm->entry_of[index] * cman_wide_batch_max_len(sm);
}

static size_t agreed_max_batch_len(const struct cman_sm *sm)
{
	return cman_may_use_wide_batches(sm) ? cman_wide_batch_max_len(sm) : CMAN_BATCH_MAX;
}

/* Encode the oldest pending messages into a batch in @buf, and return how many have fit. */
static u32 agreed_build_local_batch(struct cman_sm *sm, u8 *buf, size_t *len, size_t max)
{
	u32 n;

	*len = cman_batch_start(buf);
	for (n = 0; n < sm->agreed.nr_submits; n++) {
		const struct cman_submit *submit = agreed_nth_pending_msg(sm, n);
		struct cman_agreed_msg amsg = {
			.nodeid = sm->config.nodeid,
			.seq = submit->seq,
			.data = submit->data,
			.len = submit->len,
		};

		if (!cman_batch_add(buf, len, max, &amsg))
			break;
	}
	return n;
}

/*
 * Send up to @max bytes of pending local messages to the coordinator. If this node is the
 * coordinator, queue as many as possible for the next batch directly.
 */
static void agreed_send_pending(struct cman_sm *sm, size_t max)
{
	u32 coordinator = cman_coordinator(sm);
	struct cman_msg msg;
	size_t len;

	sm->agreed.wide_submit_ms = 0;
	if (!sm->agreed.nr_submits || coordinator == CMAN_NO_INDEX)
		return;
	if (coordinator == sm->self) {
		agreed_build_local_batch(sm, agreed_queued_batch(sm, sm->self), &len,
					 agreed_max_batch_len(sm));
		sm->agreed.queued_len[sm->self] = (u32)len;
		return;
	}
	cman_msg_init(sm, &msg, CMAN_MSG_SUBMIT);
	agreed_build_local_batch(sm, sm->buf, &msg.value_len, max);
	msg.value = sm->buf;
	cman_send(sm, cman_bit(coordinator), &msg);
	if (msg.value_len > CMAN_BATCH_MAX)
		sm->agreed.wide_submit_ms = sm->now;
}

/*
 * True if the newest message should wait until one of this node's messages is delivered, and then
 * travel in a wide SUBMIT. A narrow SUBMIT would only repeat the older messages.
 */
static bool agreed_newest_msg_must_wait(struct cman_sm *sm)
{
	size_t len;

	return sm->config.wide_batches && cman_coordinator(sm) != sm->self &&
	       agreed_build_local_batch(sm, sm->buf, &len, CMAN_BATCH_MAX) < sm->agreed.nr_submits;
}

int cman_agreed_submit(struct cman_sm *sm, const u8 *data, size_t len)
{
	struct cman_submit *submit;

	if (sm->role != CMAN_ROLE_MEMBER || sm->leave.lingering)
		return -ENOTCONN;
	if (!len || len > VCS_MSG_MAX)
		return -EMSGSIZE;
	if (agreed_pending_queue_is_full(sm)) {
		sm->agreed.submit_full = true;
		return -EAGAIN;
	}
	submit = agreed_nth_pending_msg(sm, sm->agreed.nr_submits++);
	submit->seq = sm->agreed.next_seq++;
	submit->len = (u32)len;
	memcpy(submit->data, data, len);
	if (!agreed_newest_msg_must_wait(sm))
		agreed_send_pending(sm, CMAN_BATCH_MAX);
	return 0;
}

static void agreed_report_free_space(struct cman_sm *sm)
{
	if (sm->agreed.submit_full && !agreed_pending_queue_is_full(sm) &&
	    cman_emit_action(sm, CMAN_ACT_SUBMIT_READY))
		sm->agreed.submit_full = false;
}

/* Resend only a narrow SUBMIT, which is more likely to arrive than a wide one. */
void cman_agreed_tick(struct cman_sm *sm)
{
	u64 wide_ms = sm->agreed.wide_submit_ms;

	if (!wide_ms || sm->now - wide_ms >= sm->config.heartbeat_ms) {
		if (wide_ms)
			cman_pause_wide_batches(sm);
		agreed_send_pending(sm, CMAN_BATCH_MAX);
	}
	agreed_report_free_space(sm);
}

/*
 * After a view change, resend the undelivered local messages. With discard_on_view_change, drop the
 * messages instead and reuse their sequence numbers. The reuse is safe because nothing more can be
 * decided in the old view.
 */
void cman_agreed_view_changed(struct cman_sm *sm)
{
	memset(sm->agreed.queued_len, 0, sizeof(sm->agreed.queued_len));
	/* A failed member looks like loss, and its recovery must not wait behind a slow backlog. */
	sm->wide_resume_ms = 0;
	if (sm->config.discard_on_view_change) {
		sm->agreed.next_seq -= sm->agreed.nr_submits;
		sm->agreed.nr_submits = 0;
		sm->agreed.submit_full = false;
	}
	agreed_send_pending(sm, CMAN_BATCH_MAX);
}

/* Move the queued messages of sender @index into the batch in @buf, in sequence order. */
static void agreed_batch_add_sender_msgs(struct cman_sm *sm, u32 index, u8 *buf, size_t *len,
					 size_t max)
{
	const u8 *queued = agreed_queued_batch(sm, index);
	u64 seq = cman_member_entry(sm, index)->msg_seq;
	struct cman_agreed_msg amsg;
	size_t pos = 0;

	while (cman_batch_next(queued, sm->agreed.queued_len[index], &pos, &amsg)) {
		if (amsg.seq != seq + 1)
			continue;
		if (!cman_batch_add(buf, len, max, &amsg))
			return;
		seq++;
	}
	sm->agreed.queued_len[index] = 0;
}

u32 cman_agreed_build_next_batch(struct cman_sm *sm, u8 *buf, size_t max)
{
	size_t len = cman_batch_start(buf), empty = len;
	cman_set first = ~cman_indexes_below((u32)sm->paxos.slot % sm->config.nodes.nr);
	u32 i;

	/*
	 * Do not build a batch if @max is below CMAN_BATCH_MAX, as the largest message might not
	 * fit.
	 */
	if (max < CMAN_BATCH_MAX)
		return 0;
	max = min_t(size_t, max, sm->config.large_batches ? CMAN_LARGE_BATCH_MAX :
							    agreed_max_batch_len(sm));
	/* For fairness, start with a different sender in each Paxos slot. */
	cman_for_each(i, sm->members & first)
		agreed_batch_add_sender_msgs(sm, i, buf, &len, max);
	cman_for_each(i, sm->members & ~first)
		agreed_batch_add_sender_msgs(sm, i, buf, &len, max);
	return len > empty ? (u32)len : 0;
}

static void agreed_deliver_msg(struct cman_sm *sm, const struct cman_agreed_msg *amsg)
{
	struct cman_action *action = cman_emit_action(sm, CMAN_ACT_DELIVER);

	if (!action)
		return;
	action->agreed.from = amsg->nodeid;
	action->agreed.generation = sm->state.generation;
	action->agreed.data = amsg->data;
	action->agreed.len = amsg->len;
}

/* Remove the delivered local messages, up to sequence number @seq, from the pending queue. */
static void agreed_free_delivered_msgs(struct cman_sm *sm, u64 seq)
{
	struct cman_agreed *own = &sm->agreed;

	while (own->nr_submits && agreed_nth_pending_msg(sm, 0)->seq <= seq) {
		own->first_submit = (own->first_submit + 1) % ARRAY_SIZE(own->submits);
		own->nr_submits--;
	}
	/*
	 * If this state was restored from a checkpoint, next_seq may lag behind @seq. Advance
	 * next_seq so that no sequence number is used twice.
	 */
	own->next_seq = max_t(u64, own->next_seq, seq + 1);
}

void cman_agreed_deliver_batch(struct cman_sm *sm, const u8 *value, u32 len)
{
	struct cman_agreed_msg amsg;
	bool own = false;
	size_t pos = 0;

	while (cman_batch_next(value, len, &pos, &amsg)) {
		u32 index = cman_node_index(&sm->config.nodes, amsg.nodeid);
		struct cman_entry *entry;

		if (index == CMAN_NO_INDEX || !(sm->members & cman_bit(index)))
			continue;
		entry = cman_member_entry(sm, index);
		if (amsg.seq != entry->msg_seq + 1)
			continue;
		entry->msg_seq = amsg.seq;
		agreed_deliver_msg(sm, &amsg);
		if (index == sm->self) {
			agreed_free_delivered_msgs(sm, amsg.seq);
			own = true;
		}
	}
	if (own) {
		agreed_send_pending(sm, agreed_max_batch_len(sm));
		agreed_report_free_space(sm);
	}
}

enum cman_drop cman_agreed_recv_submit(struct cman_sm *sm, u32 index, const struct cman_msg *msg)
{
	size_t max = sm->config.wide_batches ? cman_wide_batch_max_len(sm) : CMAN_BATCH_MAX;
	enum cman_drop drop = cman_batch_check(msg->value, msg->value_len, max);
	struct cman_agreed_msg amsg;
	size_t pos = 0;

	if (drop)
		return drop;
	while (cman_batch_next(msg->value, msg->value_len, &pos, &amsg))
		if (amsg.nodeid != cman_nodeid(sm, index))
			return CMAN_DROP_RANGE;
	sm->agreed.queued_len[index] = (u32)msg->value_len;
	memcpy(agreed_queued_batch(sm, index), msg->value, msg->value_len);
	return CMAN_DROP_NONE;
}
