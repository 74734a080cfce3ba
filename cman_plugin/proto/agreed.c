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

static struct cman_submit *agreed_nth_pending_msg(struct cman_sm *sm, u32 n)
{
	struct cman_agreed *own = &sm->agreed;

	return &own->submits[(own->first_submit + n) % CMAN_SUBMIT_MAX];
}

/* Encode pending local messages into a batch in @buf. Return the batch's length (0 if empty). */
static u32 agreed_build_local_batch(struct cman_sm *sm, u8 *buf)
{
	size_t len = cman_batch_start(buf);
	u32 n;

	for (n = 0; n < sm->agreed.nr_submits; n++) {
		const struct cman_submit *submit = agreed_nth_pending_msg(sm, n);
		struct cman_agreed_msg amsg = {
			.nodeid = sm->config.nodeid,
			.seq = submit->seq,
			.data = submit->data,
			.len = submit->len,
		};

		if (!cman_batch_add(buf, &len, CMAN_BATCH_MAX, &amsg))
			break;
	}
	return n ? (u32)len : 0;
}

/*
 * Send the pending local messages to the coordinator. If this node is the coordinator, queue the
 * messages for the next batch directly.
 */
static void agreed_send_pending(struct cman_sm *sm)
{
	u32 coordinator = cman_coordinator(sm);
	struct cman_msg msg;

	if (!sm->agreed.nr_submits || coordinator == CMAN_NO_INDEX)
		return;
	if (coordinator == sm->self) {
		struct cman_batch *batch = &sm->agreed.batches[sm->self];

		batch->len = agreed_build_local_batch(sm, batch->data);
		return;
	}
	cman_msg_init(sm, &msg, CMAN_MSG_SUBMIT);
	msg.value_len = agreed_build_local_batch(sm, sm->buf);
	msg.value = sm->buf;
	cman_send(sm, cman_bit(coordinator), &msg);
}

int cman_agreed_submit(struct cman_sm *sm, const u8 *data, size_t len)
{
	struct cman_submit *submit;

	if (sm->role != CMAN_ROLE_MEMBER || sm->leave.lingering)
		return -ENOTCONN;
	if (!len || len > VCS_MSG_MAX)
		return -EMSGSIZE;
	if (sm->agreed.nr_submits == CMAN_SUBMIT_MAX) {
		sm->agreed.submit_full = true;
		return -EAGAIN;
	}
	submit = agreed_nth_pending_msg(sm, sm->agreed.nr_submits++);
	submit->seq = sm->agreed.next_seq++;
	submit->len = (u32)len;
	memcpy(submit->data, data, len);
	agreed_send_pending(sm);
	return 0;
}

void cman_agreed_tick(struct cman_sm *sm)
{
	agreed_send_pending(sm);
	if (sm->agreed.submit_full && sm->agreed.nr_submits < CMAN_SUBMIT_MAX &&
	    cman_emit_action(sm, CMAN_ACT_SUBMIT_READY))
		sm->agreed.submit_full = false;
}

/*
 * After a view change, resend the undelivered local messages. With discard_on_view_change, drop the
 * messages instead and reuse their sequence numbers. The reuse is safe because nothing more can be
 * decided in the old view.
 */
void cman_agreed_view_changed(struct cman_sm *sm)
{
	u32 i;

	cman_for_each(i, sm->all)
		sm->agreed.batches[i].len = 0;
	if (sm->config.discard_on_view_change) {
		sm->agreed.next_seq -= sm->agreed.nr_submits;
		sm->agreed.nr_submits = 0;
		sm->agreed.submit_full = false;
	}
	agreed_send_pending(sm);
}

/* Move the queued messages of sender @index into the batch in @buf, in sequence order. */
static void agreed_batch_add_sender_msgs(struct cman_sm *sm, u32 index, u8 *buf, size_t *len,
					 size_t max)
{
	struct cman_batch *batch = &sm->agreed.batches[index];
	u64 seq = cman_member_entry(sm, index)->msg_seq;
	struct cman_agreed_msg amsg;
	size_t pos = 0;

	while (cman_batch_next(batch->data, batch->len, &pos, &amsg)) {
		if (amsg.seq != seq + 1)
			continue;
		if (!cman_batch_add(buf, len, max, &amsg))
			return;
		seq++;
	}
	batch->len = 0;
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
							    CMAN_BATCH_MAX);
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
		own->first_submit = (own->first_submit + 1) % CMAN_SUBMIT_MAX;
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
	if (own)
		cman_agreed_tick(sm);
}

enum cman_drop cman_agreed_recv_submit(struct cman_sm *sm, u32 index, const struct cman_msg *msg)
{
	struct cman_batch *batch = &sm->agreed.batches[index];
	enum cman_drop drop = cman_batch_check(msg->value, msg->value_len);
	struct cman_agreed_msg amsg;
	size_t pos = 0;

	if (drop)
		return drop;
	if (msg->value_len > CMAN_BATCH_MAX)
		return CMAN_DROP_LONG;
	while (cman_batch_next(msg->value, msg->value_len, &pos, &amsg))
		if (amsg.nodeid != cman_nodeid(sm, index))
			return CMAN_DROP_RANGE;
	batch->len = (u32)msg->value_len;
	memcpy(batch->data, msg->value, msg->value_len);
	return CMAN_DROP_NONE;
}
