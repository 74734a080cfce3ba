// SPDX-License-Identifier: GPL-2.0-only
/*
 * Encoding and decoding of packet headers, protocol messages, control messages and fragments.
 * value.c encodes the Paxos values that messages carry.
 */
#include "cursor.h"
#include "value.h"
#include "wire.h"

/* The fields that can follow the type byte. msg_fields[] lists each message type's fields. */
enum msg_field {
	F_UUID		= 1 << 0,
	F_GENERATION	= 1 << 1,
	F_SLOT		= 1 << 2,
	F_BALLOT	= 1 << 3,
	F_BALLOT_INC	= 1 << 4,
	F_ACCEPTED	= 1 << 5,
	F_ACCEPTED_INC	= 1 << 6,
	F_INCARNATION	= 1 << 7,
	F_NONCE		= 1 << 8,
	F_NR_RESPONSES	= 1 << 9,
	F_CODE		= 1 << 10,
	F_HELLO		= 1 << 11,
	F_JOIN_INFO	= 1 << 12,
	F_ENDED		= 1 << 13,
	/* The value is always the last field. In a PROMISE, it may be empty. */
	F_VALUE		= 1 << 14,
	F_DECIDED	= 1 << 15,
};

#define F_VIEW_ID (F_UUID | F_GENERATION)
#define F_FORM_BALLOT (F_BALLOT | F_BALLOT_INC)

static const u16 msg_fields[CMAN_MSG_END] = {
	[CMAN_MSG_HELLO] = F_VIEW_ID | F_SLOT | F_BALLOT | F_HELLO,
	[CMAN_MSG_PREPARE] = F_VIEW_ID | F_SLOT | F_BALLOT,
	[CMAN_MSG_PROMISE] = F_VIEW_ID | F_SLOT | F_BALLOT | F_ACCEPTED |
			     F_VALUE,
	[CMAN_MSG_NACK] = F_VIEW_ID | F_SLOT | F_BALLOT,
	[CMAN_MSG_ACCEPT] = F_VIEW_ID | F_SLOT | F_BALLOT | F_ENDED | F_DECIDED |
			    F_VALUE,
	[CMAN_MSG_ACCEPTED] = F_VIEW_ID | F_SLOT | F_BALLOT,
	[CMAN_MSG_DECIDE] = F_VIEW_ID | F_SLOT | F_VALUE,
	[CMAN_MSG_LEARN] = F_VIEW_ID | F_SLOT,
	[CMAN_MSG_JOIN] = F_NONCE | F_NR_RESPONSES | F_JOIN_INFO,
	[CMAN_MSG_CHALLENGE] = F_VIEW_ID | F_INCARNATION | F_NONCE |
			       F_NR_RESPONSES,
	[CMAN_MSG_REFUSED] = F_INCARNATION | F_CODE,
	[CMAN_MSG_EVICTED] = F_VIEW_ID | F_INCARNATION | F_CODE,
	[CMAN_MSG_LEAVE] = F_VIEW_ID,
	[CMAN_MSG_SUBMIT] = F_VIEW_ID | F_VALUE,
	[CMAN_MSG_FORM_PREPARE] = F_FORM_BALLOT,
	[CMAN_MSG_FORM_PROMISE] = F_FORM_BALLOT | F_ACCEPTED | F_ACCEPTED_INC |
				  F_JOIN_INFO | F_VALUE,
	[CMAN_MSG_FORM_ACCEPT] = F_FORM_BALLOT | F_VALUE,
	[CMAN_MSG_FORM_ACCEPTED] = F_FORM_BALLOT,
	[CMAN_MSG_FORM_NACK] = F_FORM_BALLOT,
	[CMAN_MSG_NODELIST] = F_VALUE,
	[CMAN_MSG_RECONFIG] = F_VALUE,
	[CMAN_MSG_COMMIT] = F_VIEW_ID | F_SLOT | F_BALLOT | F_DECIDED,
};

void cman_packet_header_encode(const struct cman_outer *outer, u8 *buf)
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

enum cman_drop cman_packet_header_decode(struct cman_outer *outer, u64 cluster, const u8 *buf,
					 size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };
	u16 reserved;

	if (len < CMAN_OUTER_LEN + CMAN_TAG_LEN + 1)
		return CMAN_DROP_SHORT;
	if (len > CMAN_LARGE_PACKET_MAX)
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

void cman_options_from_config(struct cman_options *options, const struct cman_config *config)
{
	/* Nodes can differ on two_node during a change, and must still admit each other. */
	bool two_node = config->two_node && !cman_is_joint_config(&config->nodes);

	options->nodelist_digest = config->nodelist_digest;
	options->heartbeat_ms = config->heartbeat_ms;
	options->dead_threshold = config->dead_threshold;
	options->stall_ms = config->stall_ms;
	options->formation_wait_ms = config->formation_wait_ms;
	options->flags = (two_node ? CMAN_OPTF_TWO_NODE : 0) |
			 (config->witness ? CMAN_OPTF_WITNESS : 0) | CMAN_OPTF_KNOWS_WITNESSES |
			 (config->wide_batches ? CMAN_OPTF_WIDE_BATCHES : 0) |
			 (config->reboot_fences ? CMAN_OPTF_REBOOT_FENCES : 0) |
			 (config->tie_breaker ? CMAN_OPTF_TIE_BREAKER : 0);
}

enum cman_option cman_options_find_mismatch(const struct cman_options *a,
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
	if (flags & CMAN_OPTF_TIE_BREAKER)
		return CMAN_OPT_TIE_BREAKER;
	return CMAN_OPT_NONE;
}

static void encode_hello(struct cman_writer *w, const struct cman_msg *msg)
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
	cman_put_varint(w, msg->votes);
	cman_put_varint(w, msg->unknown_nodeid);
	cman_put_varint(w, cman_set_to_u64(msg->in_grace));
	cman_put_varint(w, msg->stored);
	cman_put_varint(w, msg->version);
	if (msg->version)
		cman_put_u64(w, msg->origin);
}

static void decode_hello(struct cman_reader *r, struct cman_msg *msg)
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
	msg->votes = cman_get_varint(r, U32_MAX);
	msg->unknown_nodeid = cman_get_varint(r, U32_MAX);
	msg->in_grace = cman_set_from_u64(cman_get_varint(r, U64_MAX));
	msg->stored = cman_get_varint(r, U64_MAX);
	msg->version = cman_get_varint(r, U64_MAX);
	msg->origin = msg->version ? cman_get_u64(r) : msg->options.nodelist_digest;
}

static void encode_join_info(struct cman_writer *w, const struct vcs_join_info *join_info)
{
	u32 i;

	cman_put_u64(w, join_info->load_id);
	for (i = 0; i < VCS_PREV_INCARNATIONS_MAX; i++)
		cman_put_u64(w, join_info->prev_incarnations[i]);
	cman_put_bytes(w, join_info->machine_id, VCS_MACHINE_ID_LEN);
	cman_put_u8(w, join_info->drained);
}

static void decode_join_info(struct cman_reader *r, struct vcs_join_info *join_info)
{
	u32 i;

	join_info->load_id = cman_get_u64(r);
	for (i = 0; i < VCS_PREV_INCARNATIONS_MAX; i++)
		join_info->prev_incarnations[i] = cman_get_u64(r);
	cman_get_bytes(r, join_info->machine_id, VCS_MACHINE_ID_LEN);
	join_info->drained = cman_get_u8(r);
}

size_t cman_msg_encode(const struct cman_msg *msg, u8 *buf, size_t max)
{
	struct cman_writer w = { .p = buf, .max = max };
	u16 fields = msg->type < CMAN_MSG_END ? msg_fields[msg->type] : 0;

	if (!fields)
		return 0;
	cman_put_u8(&w, msg->type);
	if (fields & F_UUID)
		cman_put_bytes(&w, msg->uuid.id, VCS_UUID_LEN);
	if (fields & F_GENERATION)
		cman_put_varint(&w, msg->generation);
	if (fields & F_SLOT)
		cman_put_varint(&w, msg->slot);
	if (fields & F_BALLOT)
		cman_put_varint(&w, msg->ballot);
	if (fields & F_BALLOT_INC)
		cman_put_u64(&w, msg->ballot_incarnation);
	if (fields & F_ACCEPTED)
		cman_put_varint(&w, msg->accepted);
	if (fields & F_ACCEPTED_INC)
		cman_put_u64(&w, msg->accepted_incarnation);
	if (fields & F_INCARNATION)
		cman_put_u64(&w, msg->incarnation);
	if (fields & F_NONCE)
		cman_put_u64(&w, msg->nonce);
	if (fields & F_NR_RESPONSES)
		cman_put_varint(&w, msg->nr_responses);
	if (fields & F_CODE)
		cman_put_u8(&w, msg->code);
	if (fields & F_HELLO)
		encode_hello(&w, msg);
	if (fields & F_JOIN_INFO)
		encode_join_info(&w, &msg->join_info);
	if (fields & F_ENDED)
		cman_put_varint(&w, cman_set_to_u64(msg->ended));
	if (fields & F_DECIDED)
		cman_put_varint(&w, msg->decided);
	if (fields & F_VALUE) {
		cman_put_varint(&w, msg->value_len);
		cman_put_bytes(&w, msg->value, msg->value_len);
	}
	return w.error ? 0 : w.len;
}

static void decode_msg_fields(struct cman_reader *r, u16 fields, struct cman_msg *msg)
{
	if (fields & F_UUID)
		cman_get_bytes(r, msg->uuid.id, VCS_UUID_LEN);
	if (fields & F_GENERATION)
		msg->generation = cman_get_varint(r, U64_MAX);
	if (fields & F_SLOT)
		msg->slot = cman_get_varint(r, U64_MAX);
	if (fields & F_BALLOT)
		msg->ballot = cman_get_varint(r, U64_MAX);
	if (fields & F_BALLOT_INC)
		msg->ballot_incarnation = cman_get_u64(r);
	if (fields & F_ACCEPTED)
		msg->accepted = cman_get_varint(r, U64_MAX);
	if (fields & F_ACCEPTED_INC)
		msg->accepted_incarnation = cman_get_u64(r);
	if (fields & F_INCARNATION)
		msg->incarnation = cman_get_u64(r);
	if (fields & F_NONCE)
		msg->nonce = cman_get_u64(r);
	if (fields & F_NR_RESPONSES)
		msg->nr_responses = cman_get_varint(r, U32_MAX);
	if (fields & F_CODE)
		msg->code = cman_get_u8(r);
	if (fields & F_HELLO)
		decode_hello(r, msg);
	if (fields & F_JOIN_INFO)
		decode_join_info(r, &msg->join_info);
	if (fields & F_ENDED)
		msg->ended = cman_set_from_u64(cman_get_varint(r, U64_MAX));
	if (fields & F_DECIDED)
		msg->decided = cman_get_varint(r, U64_MAX);
	if (fields & F_VALUE) {
		msg->value_len = cman_get_varint(r, U32_MAX);
		msg->value = cman_reader_consume(r, msg->value_len);
	}
}

/* A ballot consists of a number (high 32 bits) and the proposer's node ID, both nonzero. */
static bool ballot_is_invalid(u64 ballot, bool may_be_none)
{
	u32 number = ballot >> 32;

	if (!ballot)
		return !may_be_none;
	return !(u32)ballot || !number || number > CMAN_BALLOT_MAX;
}

/* Slots start at 1. Slot 0 is valid only in the HELLO of a node that has learned no decision. */
static bool slot_or_ballot_is_invalid(u16 fields, const struct cman_msg *msg)
{
	bool hello = fields & F_HELLO;

	if ((fields & F_SLOT) && !msg->slot && !hello)
		return true;
	if ((fields & F_BALLOT) && ballot_is_invalid(msg->ballot, hello))
		return true;
	return (fields & F_ACCEPTED) && ballot_is_invalid(msg->accepted, true);
}

bool cman_msg_has_batch(const struct cman_msg *msg)
{
	return (msg_fields[msg->type] & F_UUID) && msg->value_len &&
	       msg->value[0] == CMAN_VALUE_BATCH;
}

/* Return true if a field of @msg has a value that a correct node never sends. */
static bool msg_is_out_of_range(u16 fields, const struct cman_msg *msg)
{
	if (slot_or_ballot_is_invalid(fields, msg))
		return true;
	if ((fields & F_HELLO) && (msg->role > CMAN_ROLE_MEMBER ||
				   msg->flags & ~CMAN_HELLO_QUORATE))
		return true;
	if ((fields & F_JOIN_INFO) && msg->join_info.drained > 1)
		return true;
	if (!(fields & F_VALUE))
		return false;
	if (msg->value_len > (cman_msg_has_batch(msg) ? CMAN_WIDE_BATCH_MAX : CMAN_VALUE_MAX))
		return true;
	if (fields & F_ACCEPTED)
		return !msg->accepted != !msg->value_len;
	return !msg->value_len;
}

enum cman_drop cman_msg_decode(struct cman_msg *msg, const u8 *buf, size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };
	u16 fields;

	memset(msg, 0, sizeof(*msg));
	msg->type = cman_get_u8(&r);
	if (r.error)
		return CMAN_DROP_SHORT;
	fields = msg->type < CMAN_MSG_END ? msg_fields[msg->type] : 0;
	if (!fields)
		return CMAN_DROP_TYPE;
	decode_msg_fields(&r, fields, msg);
	if (r.error)
		return r.out_of_range ? CMAN_DROP_RANGE : CMAN_DROP_SHORT;
	/* Allow trailing bytes only in a HELLO, to which newer releases may append fields. */
	if (r.len && msg->type != CMAN_MSG_HELLO)
		return CMAN_DROP_LONG;
	return msg_is_out_of_range(fields, msg) ? CMAN_DROP_RANGE : CMAN_DROP_NONE;
}

void cman_control_msg_encode(const struct cman_ctl *ctl, u8 *buf)
{
	struct cman_writer w = { .p = buf, .max = CMAN_CTL_LEN };

	cman_put_u8(&w, ctl->type);
	cman_put_u8(&w, ctl->mismatch);
	cman_put_u64(&w, ctl->incarnation);
	cman_put_bytes(&w, ctl->addr.ip, sizeof(ctl->addr.ip));
	cman_put_u16(&w, ctl->addr.port);
	cman_put_u32(&w, ctl->time_ms);
	cman_put_u64(&w, ctl->mac);
}

enum cman_drop cman_control_msg_decode(struct cman_ctl *ctl, const u8 *buf, size_t len)
{
	struct cman_reader r = { .p = buf, .len = len };

	ctl->type = cman_get_u8(&r);
	ctl->mismatch = cman_get_u8(&r);
	ctl->incarnation = cman_get_u64(&r);
	cman_get_bytes(&r, ctl->addr.ip, sizeof(ctl->addr.ip));
	ctl->addr.port = cman_get_u16(&r);
	ctl->time_ms = cman_get_u32(&r);
	ctl->mac = cman_get_u64(&r);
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

u32 cman_frag_count(size_t len)
{
	if (len <= CMAN_PACKET_MAX - CMAN_OUTER_LEN - CMAN_TAG_LEN)
		return 1;
	return (u32)((len + CMAN_FRAG_LEN - 1) / CMAN_FRAG_LEN);
}

size_t cman_frag_build(const u8 *data, size_t len, u32 nr, u8 *frag)
{
	size_t offset = (size_t)nr * CMAN_FRAG_LEN;
	size_t frag_len = min_t(size_t, len - offset, CMAN_FRAG_LEN);

	frag[0] = CMAN_CTL_FRAGMENT;
	frag[1] = (u8)nr;
	frag[2] = (u8)cman_frag_count(len);
	memcpy(frag + CMAN_FRAG_HDR_LEN, data + offset, frag_len);
	return CMAN_FRAG_HDR_LEN + frag_len;
}

static struct cman_frag_buf *frag_find_or_recycle_buf(struct cman_reassembly *reasm,
						      u64 incarnation, u64 first)
{
	struct cman_frag_buf *buf;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(reasm->bufs); i++) {
		buf = &reasm->bufs[i];
		if (buf->incarnation == incarnation && buf->first == first)
			return buf;
	}
	if (reasm->bufs[reasm->next].incarnation && !reasm->bufs[!reasm->next].incarnation)
		reasm->next ^= 1;
	buf = &reasm->bufs[reasm->next];
	reasm->next ^= 1;
	buf->incarnation = incarnation;
	buf->first = first;
	buf->received = 0;
	buf->len = 0;
	return buf;
}

const u8 *cman_frag_reassemble(struct cman_reassembly *reasm,
			       const struct cman_outer *outer, const u8 *frag,
			       size_t frag_len, size_t *len)
{
	struct cman_frag_buf *buf;
	size_t offset;
	u32 nr, count;

	if (frag_len <= CMAN_FRAG_HDR_LEN)
		return NULL;
	nr = frag[1];
	count = frag[2];
	frag_len -= CMAN_FRAG_HDR_LEN;
	offset = (size_t)nr * CMAN_FRAG_LEN;
	if (nr >= count || count > CMAN_FRAGS_MAX || nr >= outer->seq ||
	    frag_len > CMAN_FRAG_LEN || offset + frag_len > CMAN_MSG_MAX ||
	    (nr < count - 1 && frag_len != CMAN_FRAG_LEN))
		return NULL;
	buf = frag_find_or_recycle_buf(reasm, outer->incarnation, outer->seq - nr);
	memcpy(buf->data + offset, frag + CMAN_FRAG_HDR_LEN, frag_len);
	buf->received |= 1U << nr;
	if (nr == count - 1)
		buf->len = offset + frag_len;
	if (!buf->len || buf->received != (1U << count) - 1)
		return NULL;
	buf->incarnation = 0;
	*len = buf->len;
	return buf->data;
}

static size_t chunk_max_data_len(bool large_packets)
{
	return (large_packets ? CMAN_LARGE_CHUNK_BLOCKS : 1) * CMAN_BLOCK_LEN;
}

u32 cman_chunk_count(size_t len, bool large_packets)
{
	size_t step = chunk_max_data_len(large_packets);

	return (u32)((len + step - 1) / step);
}

size_t cman_chunk_build(const u8 *data, size_t len, u64 digest, bool large_packets, u32 nr,
			u8 *chunk)
{
	size_t step = chunk_max_data_len(large_packets), offset = nr * step;
	struct cman_writer w = { .p = chunk, .max = CMAN_CHUNK_HDR_LEN + step };

	cman_put_u8(&w, CMAN_CTL_CHUNK);
	cman_put_u8(&w, (u8)(offset / CMAN_BLOCK_LEN));
	cman_put_u16(&w, (u16)len);
	cman_put_u64(&w, digest);
	cman_put_bytes(&w, data + offset, min_t(size_t, len - offset, step));
	return w.len;
}

/* Return the buffer of a message. A new message takes a free buffer, or else the older one. */
static struct cman_chunk_buf *chunk_find_or_recycle_buf(struct cman_reassembly *reasm,
							u64 incarnation, u64 digest, size_t len)
{
	struct cman_chunk_buf *buf;
	u32 i;

	for (i = 0; i < ARRAY_SIZE(reasm->chunk_bufs); i++) {
		buf = &reasm->chunk_bufs[i];
		if (buf->incarnation == incarnation && buf->digest == digest && buf->len == len) {
			reasm->last_chunk_buf = i;
			return buf;
		}
	}
	if (reasm->chunk_bufs[reasm->last_chunk_buf].incarnation)
		reasm->last_chunk_buf ^= 1;
	buf = &reasm->chunk_bufs[reasm->last_chunk_buf];
	buf->incarnation = incarnation;
	buf->digest = digest;
	buf->len = len;
	buf->received = 0;
	return buf;
}

/* Return the bitmap of the blocks that hold the first @len bytes of a message. */
static u64 chunk_blocks_below(size_t len)
{
	return BIT_ULL(cman_chunk_count(len, false)) - 1;
}

const u8 *cman_chunk_reassemble(struct cman_reassembly *reasm, u64 incarnation, const u8 *chunk,
				size_t chunk_len, size_t *len)
{
	struct cman_reader r = { .p = chunk, .len = chunk_len };
	size_t offset, end, total;
	struct cman_chunk_buf *buf;
	u64 digest;

	cman_get_u8(&r);
	offset = (size_t)cman_get_u8(&r) * CMAN_BLOCK_LEN;
	total = cman_get_u16(&r);
	digest = cman_get_u64(&r);
	end = offset + r.len;
	if (r.error || !r.len || total > CMAN_WIDE_MSG_MAX || end > total ||
	    (end < total && r.len % CMAN_BLOCK_LEN))
		return NULL;
	buf = chunk_find_or_recycle_buf(reasm, incarnation, digest, total);
	memcpy(buf->data + offset, r.p, r.len);
	buf->received |= chunk_blocks_below(end) & ~chunk_blocks_below(offset);
	if (buf->received != chunk_blocks_below(total))
		return NULL;
	buf->incarnation = 0;
	*len = total;
	return buf->data;
}
