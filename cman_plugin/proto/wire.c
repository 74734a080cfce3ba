// SPDX-License-Identifier: GPL-2.0-only
#include "cursor.h"
#include "wire.h"

/*
 * The outer header and the inner messages on the network. Pure: no state, no
 * lock. What a decision looks like inside is in value.c.
 */

/* Which parts a message has after its type; one bit of parts_of[] each. */
enum part {
	P_LIFETIME	= 1 << 0,
	P_GENERATION	= 1 << 1,
	P_SLOT		= 1 << 2,
	P_BALLOT	= 1 << 3,
	P_BALLOT_INC	= 1 << 4,
	P_ACCEPTED	= 1 << 5,
	P_ACCEPTED_INC	= 1 << 6,
	P_INCARNATION	= 1 << 7,
	P_NONCE		= 1 << 8,
	P_ANSWERS	= 1 << 9,
	P_CODE		= 1 << 10,
	P_HELLO		= 1 << 11,
	P_ATTEST	= 1 << 12,
	P_OVER		= 1 << 13,
	P_VALUE		= 1 << 14,	/* last; may be empty in promises */
	P_DECIDED	= 1 << 15,
};

#define P_HISTORY (P_LIFETIME | P_GENERATION)
#define P_FBALLOT (P_BALLOT | P_BALLOT_INC)

static const u16 parts_of[CMAN_MSG_END] = {
	[CMAN_MSG_HELLO] = P_HISTORY | P_SLOT | P_BALLOT | P_HELLO,
	[CMAN_MSG_PREPARE] = P_HISTORY | P_SLOT | P_BALLOT,
	[CMAN_MSG_PROMISE] = P_HISTORY | P_SLOT | P_BALLOT | P_ACCEPTED |
			     P_VALUE,
	[CMAN_MSG_NACK] = P_HISTORY | P_SLOT | P_BALLOT,
	[CMAN_MSG_ACCEPT] = P_HISTORY | P_SLOT | P_BALLOT | P_OVER | P_DECIDED |
			    P_VALUE,
	[CMAN_MSG_ACCEPTED] = P_HISTORY | P_SLOT | P_BALLOT,
	[CMAN_MSG_DECIDE] = P_HISTORY | P_SLOT | P_VALUE,
	[CMAN_MSG_LEARN] = P_HISTORY | P_SLOT,
	[CMAN_MSG_JOIN] = P_NONCE | P_ANSWERS | P_ATTEST,
	[CMAN_MSG_CHALLENGE] = P_HISTORY | P_INCARNATION | P_NONCE |
			       P_ANSWERS,
	[CMAN_MSG_REFUSED] = P_INCARNATION | P_CODE,
	[CMAN_MSG_EVICTED] = P_HISTORY | P_INCARNATION | P_CODE,
	[CMAN_MSG_LEAVE] = P_HISTORY,
	[CMAN_MSG_SUBMIT] = P_HISTORY | P_VALUE,
	[CMAN_MSG_FORM_PREPARE] = P_FBALLOT,
	[CMAN_MSG_FORM_PROMISE] = P_FBALLOT | P_ACCEPTED | P_ACCEPTED_INC |
				  P_ATTEST | P_VALUE,
	[CMAN_MSG_FORM_ACCEPT] = P_FBALLOT | P_VALUE,
	[CMAN_MSG_FORM_ACCEPTED] = P_FBALLOT,
	[CMAN_MSG_FORM_NACK] = P_FBALLOT,
	[CMAN_MSG_NODELIST] = P_VALUE,
	[CMAN_MSG_RECONFIG] = P_VALUE,
};

void cman_outer_encode(const struct cman_outer *outer, u8 *buf)
{
	struct cman_writer w = { .p = buf, .max = CMAN_OUTER_LEN };

	cman_put_u32(&w, CMAN_MAGIC);
	cman_put_u8(&w, CMAN_VERSION);
	cman_put_u8(&w, outer->flags);
	cman_put_u16(&w, 0);
	cman_put_u64(&w, outer->cluster);
	cman_put_u32(&w, outer->nodeid);
	cman_put_u32(&w, outer->sent_ms);
	cman_put_u64(&w, outer->incarnation);
	cman_put_u64(&w, outer->seq);
	cman_put_bytes(&w, outer->nonce, CMAN_NONCE_LEN);
}

enum cman_drop cman_outer_decode(struct cman_outer *outer, u64 cluster,
				 const u8 *buf, size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };
	u16 reserved;

	if (len < CMAN_OUTER_LEN + CMAN_TAG_LEN + 1)
		return CMAN_DROP_SHORT;
	if (len > CMAN_PACKET_MAX)
		return CMAN_DROP_LONG;
	if (cman_get_u32(&r) != CMAN_MAGIC)
		return CMAN_DROP_MAGIC;
	outer->version = cman_get_u8(&r);
	outer->flags = cman_get_u8(&r);
	reserved = cman_get_u16(&r);
	outer->cluster = cman_get_u64(&r);
	outer->nodeid = cman_get_u32(&r);
	outer->sent_ms = cman_get_u32(&r);
	outer->incarnation = cman_get_u64(&r);
	outer->seq = cman_get_u64(&r);
	cman_get_bytes(&r, outer->nonce, CMAN_NONCE_LEN);
	if (outer->version != CMAN_VERSION)
		return CMAN_DROP_VERSION;
	if (outer->cluster != cluster)
		return CMAN_DROP_CLUSTER;
	if (reserved || outer->flags & ~CMAN_OUTER_MISMATCH || !outer->nodeid ||
	    !outer->incarnation || !outer->seq)
		return CMAN_DROP_RANGE;
	return CMAN_DROP_NONE;
}

void cman_options_from_config(struct cman_options *options,
			      const struct cman_config *config)
{
	options->nodelist_digest = config->nodelist_digest;
	options->heartbeat_ms = config->heartbeat_ms;
	options->dead_threshold = config->dead_threshold;
	options->stall_ms = config->stall_ms;
	options->formation_wait_ms = config->formation_wait_ms;
	options->flags = (config->two_node ? CMAN_OPTF_TWO_NODE : 0) |
			 /* Only an earlier release compares it. */
			 (config->wait_for_all ? CMAN_OPTF_WAIT_FOR_ALL : 0) |
			 (config->reboot_fences ? CMAN_OPTF_REBOOT_FENCES : 0);
}

enum cman_option cman_options_compare(const struct cman_options *a,
				      const struct cman_options *b)
{
	u32 flags = a->flags ^ b->flags;

	if (a->nodelist_digest != b->nodelist_digest)
		return CMAN_OPT_NODELIST;
	if (a->heartbeat_ms != b->heartbeat_ms)
		return CMAN_OPT_HEARTBEAT;
	if (a->dead_threshold != b->dead_threshold)
		return CMAN_OPT_DEAD_THRESHOLD;
	if (a->stall_ms != b->stall_ms)
		return CMAN_OPT_STALL;
	if (a->formation_wait_ms != b->formation_wait_ms)
		return CMAN_OPT_FORMATION_WAIT;
	if (flags & CMAN_OPTF_TWO_NODE)
		return CMAN_OPT_TWO_NODE;
	if (flags & CMAN_OPTF_REBOOT_FENCES)
		return CMAN_OPT_REBOOT_FENCES;
	return CMAN_OPT_NONE;
}

/* An earlier release says none of this, and ignores it. So zeros at the end are left out. */
static void put_later(struct cman_writer *w, const struct cman_msg *msg)
{
	const u64 later[] = {
		msg->votes,  msg->unknown_nodeid, cman_set_to_u64(msg->in_grace),
		msg->stored, msg->version,
	};
	u32 nr = ARRAY_SIZE(later), i;

	while (nr && !later[nr - 1])
		nr--;
	for (i = 0; i < nr; i++)
		cman_put_varint(w, later[i]);
	if (msg->version)
		cman_put_u64(w, msg->origin);
}

static void put_hello(struct cman_writer *w, const struct cman_msg *msg)
{
	cman_put_u8(w, msg->role);
	cman_put_u8(w, msg->flags);
	cman_put_varint(w, msg->progress_age_ms);
	cman_put_varint(w, cman_set_to_u64(msg->unreachable));
	cman_put_varint(w, cman_set_to_u64(msg->duplicates));
	cman_put_varint(w, msg->min_slot);
	cman_put_u64(w, msg->options.nodelist_digest);
	cman_put_varint(w, msg->options.heartbeat_ms);
	cman_put_varint(w, msg->options.dead_threshold);
	cman_put_varint(w, msg->options.stall_ms);
	cman_put_varint(w, msg->options.formation_wait_ms);
	cman_put_varint(w, msg->options.flags);
	put_later(w, msg);
}

static void get_hello(struct cman_reader *r, struct cman_msg *msg)
{
	msg->role = cman_get_u8(r);
	msg->flags = cman_get_u8(r);
	msg->progress_age_ms = cman_get_varint(r, U32_MAX);
	msg->unreachable = cman_set_from_u64(cman_get_varint(r, U64_MAX));
	msg->duplicates = cman_set_from_u64(cman_get_varint(r, U64_MAX));
	msg->min_slot = cman_get_varint(r, U64_MAX);
	msg->options.nodelist_digest = cman_get_u64(r);
	msg->options.heartbeat_ms = cman_get_varint(r, U32_MAX);
	msg->options.dead_threshold = cman_get_varint(r, U32_MAX);
	msg->options.stall_ms = cman_get_varint(r, U32_MAX);
	msg->options.formation_wait_ms = cman_get_varint(r, U32_MAX);
	msg->options.flags = cman_get_varint(r, U32_MAX);
	msg->votes = r->len ? cman_get_varint(r, U32_MAX) : 0;
	msg->unknown_nodeid = r->len ? cman_get_varint(r, U32_MAX) : 0;
	msg->in_grace = cman_set_from_u64(r->len ? cman_get_varint(r, U64_MAX) : 0);
	msg->stored = r->len ? cman_get_varint(r, U64_MAX) : 0;
	msg->version = r->len ? cman_get_varint(r, U64_MAX) : 0;
	msg->origin = msg->version ? cman_get_u64(r) : msg->options.nodelist_digest;
}

static void put_attest(struct cman_writer *w, const struct vcs_join_info *attest)
{
	u32 i;

	cman_put_u64(w, attest->load_id);
	for (i = 0; i < VCS_PREV_INCARNATIONS_MAX; i++)
		cman_put_u64(w, attest->prev_incarnations[i]);
	cman_put_bytes(w, attest->machine_id, VCS_MACHINE_ID_LEN);
	cman_put_u8(w, attest->drained);
}

static void get_attest(struct cman_reader *r, struct vcs_join_info *attest)
{
	u32 i;

	attest->load_id = cman_get_u64(r);
	for (i = 0; i < VCS_PREV_INCARNATIONS_MAX; i++)
		attest->prev_incarnations[i] = cman_get_u64(r);
	cman_get_bytes(r, attest->machine_id, VCS_MACHINE_ID_LEN);
	attest->drained = cman_get_u8(r);
}

size_t cman_msg_encode(const struct cman_msg *msg, u8 *buf, size_t max)
{
	struct cman_writer w = { .p = buf, .max = max };
	u16 parts = msg->type < CMAN_MSG_END ? parts_of[msg->type] : 0;

	if (!parts)
		return 0;
	cman_put_u8(&w, msg->type);
	if (parts & P_LIFETIME)
		cman_put_bytes(&w, msg->uuid.id, VCS_UUID_LEN);
	if (parts & P_GENERATION)
		cman_put_varint(&w, msg->generation);
	if (parts & P_SLOT)
		cman_put_varint(&w, msg->slot);
	if (parts & P_BALLOT)
		cman_put_varint(&w, msg->ballot);
	if (parts & P_BALLOT_INC)
		cman_put_u64(&w, msg->ballot_incarnation);
	if (parts & P_ACCEPTED)
		cman_put_varint(&w, msg->accepted);
	if (parts & P_ACCEPTED_INC)
		cman_put_u64(&w, msg->accepted_incarnation);
	if (parts & P_INCARNATION)
		cman_put_u64(&w, msg->incarnation);
	if (parts & P_NONCE)
		cman_put_u64(&w, msg->nonce);
	if (parts & P_ANSWERS)
		cman_put_varint(&w, msg->nr_responses);
	if (parts & P_CODE)
		cman_put_u8(&w, msg->code);
	if (parts & P_HELLO)
		put_hello(&w, msg);
	if (parts & P_ATTEST)
		put_attest(&w, &msg->join_info);
	if (parts & P_OVER)
		cman_put_varint(&w, cman_set_to_u64(msg->ended));
	if (parts & P_DECIDED)
		cman_put_varint(&w, msg->decided);
	if (parts & P_VALUE) {
		cman_put_varint(&w, msg->value_len);
		cman_put_bytes(&w, msg->value, msg->value_len);
	}
	return w.error ? 0 : w.len;
}

static void get_parts(struct cman_reader *r, u16 parts, struct cman_msg *msg)
{
	if (parts & P_LIFETIME)
		cman_get_bytes(r, msg->uuid.id, VCS_UUID_LEN);
	if (parts & P_GENERATION)
		msg->generation = cman_get_varint(r, U64_MAX);
	if (parts & P_SLOT)
		msg->slot = cman_get_varint(r, U64_MAX);
	if (parts & P_BALLOT)
		msg->ballot = cman_get_varint(r, U64_MAX);
	if (parts & P_BALLOT_INC)
		msg->ballot_incarnation = cman_get_u64(r);
	if (parts & P_ACCEPTED)
		msg->accepted = cman_get_varint(r, U64_MAX);
	if (parts & P_ACCEPTED_INC)
		msg->accepted_incarnation = cman_get_u64(r);
	if (parts & P_INCARNATION)
		msg->incarnation = cman_get_u64(r);
	if (parts & P_NONCE)
		msg->nonce = cman_get_u64(r);
	if (parts & P_ANSWERS)
		msg->nr_responses = cman_get_varint(r, U32_MAX);
	if (parts & P_CODE)
		msg->code = cman_get_u8(r);
	if (parts & P_HELLO)
		get_hello(r, msg);
	if (parts & P_ATTEST)
		get_attest(r, &msg->join_info);
	if (parts & P_OVER)
		msg->ended = cman_set_from_u64(cman_get_varint(r, U64_MAX));
	if (parts & P_DECIDED)
		msg->decided = cman_get_varint(r, U64_MAX);
	if (parts & P_VALUE) {
		msg->value_len = cman_get_varint(r, U32_MAX);
		msg->value = cman_get_ptr(r, msg->value_len);
	}
}

/* A ballot is a number and its proposer; 0 where there may be none. */
static bool bad_ballot(u64 ballot, bool may_be_none)
{
	u32 number = ballot >> 32;

	if (!ballot)
		return !may_be_none;
	return !(u32)ballot || !number || number > CMAN_BALLOT_MAX;
}

/* Slots are counted from 1; a node that knows of none says 0 in its HELLO. */
static bool bad_order(u16 parts, const struct cman_msg *msg)
{
	bool hello = parts & P_HELLO;

	if ((parts & P_SLOT) && !msg->slot && !hello)
		return true;
	if ((parts & P_BALLOT) && bad_ballot(msg->ballot, hello))
		return true;
	return (parts & P_ACCEPTED) && bad_ballot(msg->accepted, true);
}

/* What no correct node ever says. */
static bool out_of_range(u16 parts, const struct cman_msg *msg)
{
	if (bad_order(parts, msg))
		return true;
	if ((parts & P_HELLO) && (msg->role > CMAN_ROLE_MEMBER ||
				  msg->flags & ~CMAN_HELLO_QUORATE))
		return true;
	if ((parts & P_ATTEST) && msg->join_info.drained > 1)
		return true;
	if (!(parts & P_VALUE))
		return false;
	if (msg->value_len > CMAN_VALUE_MAX)
		return true;
	if (parts & P_ACCEPTED)
		return !msg->accepted != !msg->value_len;
	return !msg->value_len;
}

enum cman_drop cman_msg_decode(struct cman_msg *msg, const u8 *buf, size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };
	u16 parts;

	memset(msg, 0, sizeof(*msg));
	msg->type = cman_get_u8(&r);
	if (r.error)
		return CMAN_DROP_SHORT;
	parts = msg->type < CMAN_MSG_END ? parts_of[msg->type] : 0;
	if (!parts)
		return CMAN_DROP_TYPE;
	get_parts(&r, parts, msg);
	if (r.error)
		return r.out_of_range ? CMAN_DROP_RANGE : CMAN_DROP_SHORT;
	/* A later release may say more at the end of a HELLO. */
	if (r.len && msg->type != CMAN_MSG_HELLO)
		return CMAN_DROP_LONG;
	return out_of_range(parts, msg) ? CMAN_DROP_RANGE : CMAN_DROP_NONE;
}

/* Messages below the state machine; see link.h. Pure. */

void cman_link_encode(const struct cman_link *link, u8 *buf)
{
	struct cman_writer w = { .p = buf, .max = CMAN_LINK_LEN };

	cman_put_u8(&w, link->type);
	cman_put_u8(&w, link->mismatch);
	cman_put_u64(&w, link->incarnation);
	cman_put_bytes(&w, link->addr.ip, sizeof(link->addr.ip));
	cman_put_u16(&w, link->addr.port);
	cman_put_u32(&w, link->time_ms);
	cman_put_u64(&w, link->mac);
}

enum cman_drop cman_link_decode(struct cman_link *link, const u8 *buf,
				size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };

	link->type = cman_get_u8(&r);
	link->mismatch = cman_get_u8(&r);
	link->incarnation = cman_get_u64(&r);
	cman_get_bytes(&r, link->addr.ip, sizeof(link->addr.ip));
	link->addr.port = cman_get_u16(&r);
	link->time_ms = cman_get_u32(&r);
	link->mac = cman_get_u64(&r);
	if (r.error)
		return CMAN_DROP_SHORT;
	return r.len ? CMAN_DROP_LONG : CMAN_DROP_NONE;
}

void cman_removal_notice_encode(const struct cman_removal_notice *notice, u8 *buf)
{
	struct cman_writer w = { .p = buf, .max = CMAN_REMOVAL_NOTICE_LEN };

	memset(buf, 0, CMAN_REMOVAL_NOTICE_LEN);
	cman_put_u32(&w, CMAN_REMOVAL_NOTICE_MAGIC);
	cman_put_u64(&w, notice->version);
	cman_put_u64(&w, notice->proof);
}

bool cman_removal_notice_decode(struct cman_removal_notice *notice, const u8 *buf, size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };

	if (len != CMAN_REMOVAL_NOTICE_LEN || cman_get_u32(&r) != CMAN_REMOVAL_NOTICE_MAGIC)
		return false;
	notice->version = cman_get_u64(&r);
	notice->proof = cman_get_u64(&r);
	return true;
}

/* Messages in pieces; see pieces.h. Pure. */

u32 cman_frag_count(size_t len)
{
	if (len <= CMAN_PACKET_MAX - CMAN_OUTER_LEN - CMAN_TAG_LEN)
		return 1;
	return (u32)((len + CMAN_FRAG_LEN - 1) / CMAN_FRAG_LEN);
}

size_t cman_frag_build(const u8 *data, size_t len, u32 nr, u8 *piece)
{
	size_t at = (size_t)nr * CMAN_FRAG_LEN;
	size_t part = min_t(size_t, len - at, CMAN_FRAG_LEN);

	piece[0] = CMAN_LINK_FRAGMENT;
	piece[1] = (u8)nr;
	piece[2] = (u8)cman_frag_count(len);
	memcpy(piece + CMAN_FRAG_HDR_LEN, data + at, part);
	return CMAN_FRAG_HDR_LEN + part;
}

static struct cman_frag_buf *find(struct cman_reassembly *pieces, u64 incarnation,
				  u64 first)
{
	struct cman_frag_buf *part;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(pieces->bufs); i++) {
		part = &pieces->bufs[i];
		if (part->incarnation == incarnation && part->first == first)
			return part;
	}
	if (pieces->bufs[pieces->next].incarnation &&
	    !pieces->bufs[!pieces->next].incarnation)
		pieces->next ^= 1;
	part = &pieces->bufs[pieces->next];
	pieces->next ^= 1;
	part->incarnation = incarnation;
	part->first = first;
	part->received = 0;
	part->len = 0;
	return part;
}

const u8 *cman_frag_reassemble(struct cman_reassembly *pieces,
			       const struct cman_outer *outer, const u8 *piece,
			       size_t piece_len, size_t *len)
{
	struct cman_frag_buf *part;
	size_t at;
	u32 nr, of;

	if (piece_len <= CMAN_FRAG_HDR_LEN)
		return NULL;
	nr = piece[1];
	of = piece[2];
	piece_len -= CMAN_FRAG_HDR_LEN;
	at = (size_t)nr * CMAN_FRAG_LEN;
	if (nr >= of || of > CMAN_FRAGS_MAX || nr >= outer->seq ||
	    piece_len > CMAN_FRAG_LEN || at + piece_len > CMAN_MSG_MAX ||
	    (nr < of - 1 && piece_len != CMAN_FRAG_LEN))
		return NULL;
	part = find(pieces, outer->incarnation, outer->seq - nr);
	memcpy(part->data + at, piece + CMAN_FRAG_HDR_LEN, piece_len);
	part->received |= 1U << nr;
	if (nr == of - 1)
		part->len = at + piece_len;
	if (!part->len || part->received != (1U << of) - 1)
		return NULL;
	part->incarnation = 0;
	*len = part->len;
	return part->data;
}
