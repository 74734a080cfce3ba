// SPDX-License-Identifier: GPL-2.0-only
/* Encoding and decoding of views and of batches of agreed messages. */
#include "cursor.h"
#include "value.h"

/*
 * An encoded batch has a header (value type and message count), followed by each message's node ID,
 * sequence number, length and data.
 */
#define BATCH_HDR_LEN 3
#define MSG_HDR_LEN 14

static void encode_member_entry(struct cman_writer *w, const struct cman_entry *entry)
{
	cman_put_u32(w, entry->nodeid);
	cman_put_u32(w, entry->flags);
	cman_put_u64(w, entry->incarnation);
	cman_put_u64(w, entry->joined_generation);
	cman_put_u64(w, entry->msg_seq);
	cman_put_u64(w, entry->nonce);
	cman_put_u64(w, entry->load_id);
	cman_put_bytes(w, entry->machine_id, VCS_MACHINE_ID_LEN);
}

static bool decode_member_entry(struct cman_reader *r, struct cman_entry *entry)
{
	entry->nodeid = cman_get_u32(r);
	entry->flags = cman_get_u32(r);
	entry->incarnation = cman_get_u64(r);
	entry->joined_generation = cman_get_u64(r);
	entry->msg_seq = cman_get_u64(r);
	entry->nonce = cman_get_u64(r);
	entry->load_id = cman_get_u64(r);
	cman_get_bytes(r, entry->machine_id, VCS_MACHINE_ID_LEN);
	return entry->nodeid && entry->incarnation &&
	       !(entry->flags & ~VCS_MEMBER_PREV_FENCED);
}

static void encode_former_member(struct cman_writer *w, const struct cman_former_member *former)
{
	cman_put_u32(w, former->nodeid);
	cman_put_u64(w, former->incarnation);
	cman_put_u64(w, former->load_id);
	cman_put_bytes(w, former->machine_id, VCS_MACHINE_ID_LEN);
	cman_put_u8(w, former->clean);
}

static bool decode_former_member(struct cman_reader *r, struct cman_former_member *former)
{
	u8 clean;

	former->nodeid = cman_get_u32(r);
	former->incarnation = cman_get_u64(r);
	former->load_id = cman_get_u64(r);
	cman_get_bytes(r, former->machine_id, VCS_MACHINE_ID_LEN);
	clean = cman_get_u8(r);
	former->clean = clean;
	return former->nodeid && former->incarnation && clean <= 1;
}

size_t cman_view_encode(const struct cman_state *state, u8 *buf, size_t max)
{
	struct cman_writer w = { .p = buf, .max = max };
	u32 i;

	cman_put_u8(&w, CMAN_VALUE_VIEW);
	cman_put_bytes(&w, state->uuid.id, VCS_UUID_LEN);
	cman_put_u64(&w, state->generation);
	cman_put_u64(&w, cman_set_to_u64(state->fenced));
	cman_put_u8(&w, (u8)state->nr_members);
	cman_put_u8(&w, (u8)state->nr_departed);
	cman_put_u8(&w, (u8)state->nr_former);
	for (i = 0; i < state->nr_members; i++)
		encode_member_entry(&w, &state->members[i]);
	for (i = 0; i < state->nr_departed; i++) {
		cman_put_u32(&w, state->departed[i].nodeid);
		cman_put_u32(&w, state->departed[i].reason);
		cman_put_u64(&w, state->departed[i].incarnation);
	}
	for (i = 0; i < state->nr_former; i++)
		encode_former_member(&w, &state->former[i]);
	if (state->nodes.version)
		cman_nodelist_encode(&w, &state->nodes);
	return w.error ? 0 : w.len;
}

/* Decode a view's three node lists. Return false if a list is invalid or not sorted by node ID. */
static bool decode_view_node_lists(struct cman_reader *r, struct cman_state *state)
{
	u32 last, i;

	for (i = 0, last = 0; i < state->nr_members; i++) {
		if (!decode_member_entry(r, &state->members[i]) || state->members[i].nodeid <= last)
			return false;
		last = state->members[i].nodeid;
	}
	for (i = 0, last = 0; i < state->nr_departed; i++) {
		struct vcs_departed *departed = &state->departed[i];

		departed->nodeid = cman_get_u32(r);
		departed->reason = cman_get_u32(r);
		departed->incarnation = cman_get_u64(r);
		if (departed->nodeid <= last || departed->reason > VCS_LEAVE_POWERED_OFF)
			return false;
		last = departed->nodeid;
	}
	for (i = 0, last = 0; i < state->nr_former; i++) {
		if (!decode_former_member(r, &state->former[i]) ||
		    state->former[i].nodeid <= last)
			return false;
		last = state->former[i].nodeid;
	}
	return true;
}

enum cman_drop cman_view_decode(struct cman_state *state, const u8 *buf, size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };
	bool ok;

	if (cman_get_u8(&r) != CMAN_VALUE_VIEW)
		return CMAN_DROP_TYPE;
	cman_get_bytes(&r, state->uuid.id, VCS_UUID_LEN);
	state->generation = cman_get_u64(&r);
	state->fenced = cman_set_from_u64(cman_get_u64(&r));
	state->nr_members = cman_get_u8(&r);
	state->nr_departed = cman_get_u8(&r);
	state->nr_former = cman_get_u8(&r);
	if (r.error)
		return CMAN_DROP_SHORT;
	if (!state->generation || !state->nr_members ||
	    state->nr_members > CMAN_NODES_MAX ||
	    state->nr_departed > CMAN_NODES_MAX ||
	    state->nr_former > CMAN_NODES_MAX)
		return CMAN_DROP_RANGE;
	ok = decode_view_node_lists(&r, state);
	if (r.error)
		return CMAN_DROP_SHORT;
	if (!ok)
		return CMAN_DROP_RANGE;
	state->nodes.version = 0;
	if (r.len && !cman_nodelist_decode(&r, &state->nodes))
		return CMAN_DROP_LONG;
	return r.len ? CMAN_DROP_LONG : CMAN_DROP_NONE;
}

size_t cman_batch_start(u8 *buf)
{
	buf[0] = CMAN_VALUE_BATCH;
	put_unaligned_le16(0, buf + 1);
	return BATCH_HDR_LEN;
}

static u32 batch_max_msgs(size_t max_len)
{
	return max_len > CMAN_LARGE_BATCH_MAX ? CMAN_WIDE_BATCH_MAX_MSGS : CMAN_BATCH_MAX_MSGS;
}

bool cman_batch_add(u8 *buf, size_t *len, size_t max, const struct cman_agreed_msg *amsg)
{
	u16 nr = get_unaligned_le16(buf + 1);
	u8 *p = buf + *len;

	if (nr >= batch_max_msgs(max) || max - *len < MSG_HDR_LEN + amsg->len)
		return false;
	put_unaligned_le32(amsg->nodeid, p);
	put_unaligned_le64(amsg->seq, p + 4);
	put_unaligned_le16((u16)amsg->len, p + 12);
	memcpy(p + MSG_HDR_LEN, amsg->data, amsg->len);
	put_unaligned_le16(nr + 1, buf + 1);
	*len += MSG_HDR_LEN + amsg->len;
	return true;
}

bool cman_batch_next(const u8 *buf, size_t len, size_t *pos, struct cman_agreed_msg *amsg)
{
	struct cman_reader r;

	if (!*pos)
		*pos = BATCH_HDR_LEN;
	if (*pos >= len)
		return false;
	r = (struct cman_reader){ .p = buf + *pos, .len = len - *pos };
	amsg->nodeid = cman_get_u32(&r);
	amsg->seq = cman_get_u64(&r);
	amsg->len = cman_get_u16(&r);
	amsg->data = cman_reader_consume(&r, amsg->len);
	if (r.error)
		return false;
	*pos = len - r.len;
	return true;
}

enum cman_drop cman_batch_check(const u8 *buf, size_t len, size_t max)
{
	struct cman_agreed_msg amsg;
	size_t pos = 0;
	u16 nr = 0;

	if (len < BATCH_HDR_LEN)
		return CMAN_DROP_SHORT;
	if (len > max)
		return CMAN_DROP_LONG;
	if (buf[0] != CMAN_VALUE_BATCH)
		return CMAN_DROP_TYPE;
	while (cman_batch_next(buf, len, &pos, &amsg)) {
		if (!amsg.nodeid || !amsg.seq || !amsg.len ||
		    amsg.len > VCS_MSG_MAX)
			return CMAN_DROP_RANGE;
		nr++;
	}
	if (pos != len)
		return CMAN_DROP_SHORT;
	if (nr != get_unaligned_le16(buf + 1) || !nr || nr > batch_max_msgs(max))
		return CMAN_DROP_RANGE;
	return CMAN_DROP_NONE;
}
