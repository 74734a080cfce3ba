// SPDX-License-Identifier: GPL-2.0-only
/* Saving and restoring the protocol state across a daemon restart. */
#include "checkpoint.h"
#include "cursor.h"
#include "detect.h"
#include "members.h"
#include "quorum.h"

#define CHECKPOINT_VERSION	1
#define CHECKPOINT_HAS_NODELIST	0x80	/* flag in the role byte: a nodelist follows */

static bool local_node_is_member(const struct cman_sm *sm)
{
	return sm->role == CMAN_ROLE_MEMBER;
}

void cman_checkpoint_summarize_state(const struct cman_sm *sm, struct cman_checkpoint_mark *mark)
{
	memset(mark, 0, sizeof(*mark));
	mark->role = sm->role;
	mark->slot = sm->paxos.slot;
	mark->nodelist = sm->config.nodes.version;
	mark->can_store = sm->reconfig.stored;
	mark->nr_responses = sm->join.nr_responses;
	mark->promised = sm->paxos.acceptor.promised;
	mark->accepted = sm->paxos.acceptor.ballot;
	mark->ended = sm->consensus.ended;
	mark->form_promised = sm->bootstrap.promised;
	mark->form_accepted = sm->bootstrap.accepted;
}

static bool bootstrap_ballot_equal(const struct cman_form_ballot *a,
				   const struct cman_form_ballot *b)
{
	return a->ballot == b->ballot && a->incarnation == b->incarnation;
}

bool cman_checkpoint_is_needed(const struct cman_sm *sm, const struct cman_checkpoint_mark *mark)
{
	/* No checkpoint is needed after a leave or eviction, because it would never be restored. */
	if (sm->role == CMAN_ROLE_ENDED || sm->leave.lingering)
		return false;
	return mark->role != sm->role || mark->slot != sm->paxos.slot ||
	       mark->nodelist != sm->config.nodes.version ||
	       mark->can_store != !!sm->reconfig.stored ||
	       mark->nr_responses != sm->join.nr_responses ||
	       mark->promised != sm->paxos.acceptor.promised ||
	       mark->accepted != sm->paxos.acceptor.ballot ||
	       mark->ended != sm->consensus.ended ||
	       !bootstrap_ballot_equal(&mark->form_promised, &sm->bootstrap.promised) ||
	       !bootstrap_ballot_equal(&mark->form_accepted, &sm->bootstrap.accepted);
}

const u8 *cman_checkpoint_last_decision(const struct cman_sm *sm, u32 *len)
{
	const struct cman_decision *last = cman_paxos_get_decision(&sm->paxos, sm->paxos.slot);

	if (!last)
		return NULL;
	*len = last->len;
	return last->value;
}

void cman_checkpoint_get_view(const struct cman_sm *sm, struct cman_view *view)
{
	cman_get_current_view(sm, view);
}

bool cman_checkpoint_self_is_quorate(const struct cman_sm *sm)
{
	return local_node_is_member(sm) && !sm->leave.lingering && cman_is_quorate(sm);
}

bool cman_checkpoint_view_is_outdated(const struct cman_sm *sm)
{
	return local_node_is_member(sm) && cman_peer_has_newer_view(sm);
}

static void encode_paxos_value(struct cman_writer *w, const u8 *value, u32 len)
{
	cman_put_u16(w, (u16)len);
	cman_put_bytes(w, value, len);
}

static void save_non_member_state(struct cman_writer *w, const struct cman_sm *sm)
{
	const struct cman_bootstrap *form = &sm->bootstrap;

	cman_put_u64(w, sm->join.bound);
	cman_put_u32(w, sm->join.nr_responses);
	cman_put_u64(w, form->promised.ballot);
	cman_put_u64(w, form->promised.incarnation);
	cman_put_u64(w, form->accepted.ballot);
	cman_put_u64(w, form->accepted.incarnation);
	encode_paxos_value(w, form->value, form->accepted.ballot ? form->len : 0);
}

/*
 * Return the Paxos slot at which the checkpoint starts. The checkpoint includes all batches that
 * were decided after this slot, for lagging members. Go back as far as paxos.ring and its byte
 * limit allow, but not beyond the slot of the current view.
 */
static u64 checkpoint_first_slot(const struct cman_sm *sm)
{
	size_t used = 0;
	u64 slot;

	for (slot = sm->paxos.slot; slot > sm->view_slot; slot--) {
		const struct cman_decision *decided = cman_paxos_get_decision(&sm->paxos, slot);

		if (!decided || used + decided->len > CMAN_RING_BYTES)
			break;
		used += decided->len;
	}
	return slot;
}

static struct cman_entry *find_member_entry(struct cman_state *state, u32 nodeid)
{
	u32 i;

	for (i = 0; i < state->nr_members; i++)
		if (state->members[i].nodeid == nodeid)
			return &state->members[i];
	return NULL;
}

/* Reset each member's last delivered sequence number in @state to its value before @batch. */
static void rewind_msg_seqs_before_batch(struct cman_state *state,
					 const struct cman_decision *batch)
{
	struct cman_agreed_msg amsg;
	struct cman_entry *entry;
	size_t pos = 0;

	while (cman_batch_next(batch->value, batch->len, &pos, &amsg)) {
		entry = find_member_entry(state, amsg.nodeid);
		if (entry)
			entry->msg_seq = min_t(u64, entry->msg_seq, amsg.seq - 1);
	}
}

/* Reconstruct in sm->next the replicated state as it was at Paxos slot @base. */
static void rewind_state_to_slot(struct cman_sm *sm, u64 base)
{
	u64 slot;

	sm->next = sm->state;
	for (slot = sm->paxos.slot; slot > base; slot--)
		rewind_msg_seqs_before_batch(&sm->next, cman_paxos_get_decision(&sm->paxos, slot));
}

static void encode_view(struct cman_writer *w, const struct cman_state *state)
{
	u8 *len = cman_writer_reserve(w, 2);
	size_t view = 0;

	if (len)
		view = cman_view_encode(state, w->p + w->len, w->max - w->len);
	if (!view) {
		w->error = true;
		return;
	}
	put_unaligned_le16((u16)view, len);
	w->len += view;
}

static void save_member_state(struct cman_writer *w, struct cman_sm *sm)
{
	const struct cman_acceptor *acceptor = &sm->paxos.acceptor;
	const struct cman_decision *batch;
	u64 slot = checkpoint_first_slot(sm);

	rewind_state_to_slot(sm, slot);
	encode_view(w, &sm->next);
	cman_put_u64(w, sm->view_slot);
	cman_put_u64(w, slot);
	cman_put_u8(w, (u8)(sm->paxos.slot - slot));
	while (slot < sm->paxos.slot) {
		batch = cman_paxos_get_decision(&sm->paxos, ++slot);
		encode_paxos_value(w, batch->value, batch->len);
	}
	cman_put_u64(w, acceptor->promised);
	cman_put_u64(w, acceptor->ballot);
	encode_paxos_value(w, acceptor->value, acceptor->ballot ? acceptor->len : 0);
	cman_put_u64(w, cman_set_to_u64(sm->consensus.ended));
}

size_t cman_checkpoint_save(struct cman_sm *sm, u8 *buf, size_t max)
{
	struct cman_writer w = { .p = buf, .max = max };
	bool has_nodelist = sm->config.nodes.version != sm->state.nodes.version;

	cman_put_u8(&w, CHECKPOINT_VERSION);
	cman_put_u8(&w, sm->role | (has_nodelist ? CHECKPOINT_HAS_NODELIST : 0));
	cman_put_u64(&w, sm->incarnation);
	if (has_nodelist)
		cman_nodelist_encode(&w, &sm->config.nodes);
	if (local_node_is_member(sm))
		save_member_state(&w, sm);
	else
		save_non_member_state(&w, sm);
	return w.error ? 0 : w.len;
}

static const u8 *decode_paxos_value(struct cman_reader *r, u32 *len)
{
	*len = cman_get_u16(r);
	if (*len > CMAN_VALUE_MAX)
		r->error = true;
	return cman_reader_consume(r, *len);
}

/*
 * Read the value that was accepted under @ballot. Return false if the value is malformed. It is not
 * validated against the nodelist here, because a different nodelist may have been forced since the
 * value was accepted. The value is validated when it is decided.
 */
static bool restore_accepted_value(struct cman_sm *sm, struct cman_reader *r, u64 generation,
				   u64 ballot, u8 *value, u32 *len)
{
	const u8 *from = decode_paxos_value(r, len);

	if (!from || !ballot != !*len)
		return false;
	if (!ballot)
		return true;
	if (cman_value_decode(sm, generation, from, *len))
		return false;
	memcpy(value, from, *len);
	return true;
}

static enum cman_drop restore_non_member_state(struct cman_sm *sm, struct cman_reader *r)
{
	struct cman_bootstrap *form = &sm->bootstrap;

	sm->join.bound = cman_get_u64(r);
	sm->join.nr_responses = cman_get_u32(r);
	form->promised.ballot = cman_get_u64(r);
	form->promised.incarnation = cman_get_u64(r);
	form->accepted.ballot = cman_get_u64(r);
	form->accepted.incarnation = cman_get_u64(r);
	if (!restore_accepted_value(sm, r, 0, form->accepted.ballot, form->value, &form->len))
		return CMAN_DROP_RANGE;
	form->ballot_nr = form->promised.ballot >> 32;
	/* Restart the join timers, because the join that was in progress may still succeed. */
	sm->join.cluster_rx_ms = sm->now;
	sm->join.since_ms = sm->now;
	return CMAN_DROP_NONE;
}

/* If the last Paxos decision was the current view, restore that decision to paxos.ring. */
static void restore_view_decision(struct cman_sm *sm)
{
	size_t len = cman_view_encode(&sm->state, sm->buf, CMAN_VALUE_MAX);

	if (sm->paxos.slot == sm->view_slot)
		cman_paxos_learn(&sm->paxos, sm->view_slot,
				 sm->state.generation - 1, sm->buf, (u32)len);
}

static enum cman_drop restore_batch(struct cman_sm *sm, struct cman_reader *r)
{
	struct cman_agreed_msg amsg;
	struct cman_entry *entry;
	const u8 *batch;
	size_t pos = 0;
	u32 len;

	batch = decode_paxos_value(r, &len);
	if (!batch || cman_batch_check(batch, len, CMAN_LARGE_BATCH_MAX))
		return CMAN_DROP_RANGE;
	cman_paxos_learn(&sm->paxos, sm->paxos.slot + 1, sm->state.generation, batch, len);
	while (cman_batch_next(batch, len, &pos, &amsg)) {
		entry = find_member_entry(&sm->state, amsg.nodeid);
		if (entry)
			entry->msg_seq = amsg.seq;
	}
	return CMAN_DROP_NONE;
}

/* Restore the recent decisions, which lagging members may request. */
static enum cman_drop restore_decisions(struct cman_sm *sm, struct cman_reader *r)
{
	enum cman_drop drop = CMAN_DROP_NONE;
	u8 nr;

	sm->view_slot = cman_get_u64(r);
	sm->paxos.slot = cman_get_u64(r);
	nr = cman_get_u8(r);
	if (!sm->view_slot || sm->paxos.slot < sm->view_slot || nr > CMAN_RING ||
	    (!nr && sm->paxos.slot > sm->view_slot))
		return CMAN_DROP_RANGE;
	restore_view_decision(sm);
	while (nr-- && !drop)
		drop = restore_batch(sm, r);
	return drop;
}

/*
 * Install sm->next.nodes if that nodelist is newer than the current one. Return false if the
 * resulting nodelist does not contain this node.
 */
static bool restore_nodelist(struct cman_sm *sm)
{
	if (sm->next.nodes.version > sm->config.nodes.version)
		cman_members_set_nodelist(sm, &sm->next.nodes);
	return sm->self != CMAN_NO_INDEX;
}

static enum cman_drop restore_view(struct cman_sm *sm, struct cman_reader *r)
{
	const u8 *view;
	u32 len;

	view = decode_paxos_value(r, &len);
	if (!view)
		return CMAN_DROP_SHORT;
	if (cman_view_decode(&sm->next, view, len) || !restore_nodelist(sm) ||
	    !cman_view_matches_nodelist(&sm->next, &sm->config.nodes))
		return CMAN_DROP_RANGE;
	cman_members_install_view(sm);
	if (!cman_is_member(sm, sm->self, sm->incarnation))
		return CMAN_DROP_RANGE;
	return CMAN_DROP_NONE;
}

static enum cman_drop restore_member_state(struct cman_sm *sm, struct cman_reader *r)
{
	struct cman_acceptor *acceptor = &sm->paxos.acceptor;
	enum cman_drop drop = restore_view(sm, r);
	u32 i;

	if (drop)
		return drop;
	drop = restore_decisions(sm, r);
	if (drop)
		return drop;
	acceptor->promised = cman_get_u64(r);
	acceptor->ballot = cman_get_u64(r);
	if (!restore_accepted_value(sm, r, sm->state.generation, acceptor->ballot,
				    acceptor->value, &acceptor->len) ||
	    acceptor->ballot > acceptor->promised)
		return CMAN_DROP_RANGE;
	sm->consensus.ended = cman_set_from_u64(cman_get_u64(r)) & sm->members & ~cman_self_bit(sm);
	/*
	 * Never reuse the promised ballot: the checkpoint does not record what this node proposed
	 * under that ballot.
	 */
	sm->paxos.leader.ballot_nr = acceptor->promised >> 32;
	sm->agreed.next_seq = cman_member_entry(sm, sm->self)->msg_seq + 1;
	sm->quorate.last_ms = sm->now;
	cman_detect_view_changed(sm);
	cman_for_each(i, sm->all)
		sm->detect.peers[i].unreported = true;
	return CMAN_DROP_NONE;
}

enum cman_drop cman_checkpoint_restore(struct cman_sm *sm, const u8 *buf, size_t len,
				       u64 now_ms, u64 random)
{
	struct cman_reader r = { .p = buf, .len = len };
	enum cman_drop drop;
	u8 role;

	if (cman_get_u8(&r) != CHECKPOINT_VERSION)
		return CMAN_DROP_VERSION;
	role = cman_get_u8(&r);
	if (cman_get_u64(&r) != sm->incarnation)
		return CMAN_DROP_RANGE;
	if ((role & CHECKPOINT_HAS_NODELIST) &&
	    !(cman_nodelist_decode(&r, &sm->next.nodes) && restore_nodelist(sm)))
		return CMAN_DROP_RANGE;
	role &= ~CHECKPOINT_HAS_NODELIST;
	if (role > CMAN_ROLE_MEMBER || (role != CMAN_ROLE_MEMBER && sm->self == CMAN_NO_INDEX))
		return CMAN_DROP_RANGE;
	sm->now = now_ms;
	sm->cookie = random;
	sm->role = role;
	drop = role == CMAN_ROLE_MEMBER ? restore_member_state(sm, &r) :
					  restore_non_member_state(sm, &r);
	if (drop)
		return drop;
	if (r.error)
		return CMAN_DROP_SHORT;
	return r.len ? CMAN_DROP_LONG : CMAN_DROP_NONE;
}
