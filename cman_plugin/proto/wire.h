/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_WIRE_H
#define _CMAN_PLUGIN_PROTO_WIRE_H

#include "types.h"

/*
 * Every byte that cman puts on the network, little endian.
 *
 * A packet is the outer header (in clear, the associated data of the AEAD),
 * then the ciphertext of one inner message, then the tag. Most integers in a
 * message are small, and stand there as numbers (cursor.h); random ones take
 * eight bytes. Decoders check every length, count and id, and write nothing on
 * failure that the caller may use.
 */

#define CMAN_MAGIC		0x6e616d63U	/* "cman" */
#define CMAN_VERSION		5
#define CMAN_NONCE_LEN		24
#define CMAN_TAG_LEN		16
#define CMAN_OUTER_LEN		64
/*
 * Every path takes it: each host must accept datagrams of 576 bytes over IPv4,
 * and Linux believes no path that claims to take less than 552.
 */
#define CMAN_PACKET_MAX		512

/**
 * struct cman_outer - the header in clear
 * @version: of the sender; what stands up to @nodeid is the same in all versions
 * @flags: CMAN_OUTER_*
 * @cluster: digest of the cluster's name
 * @nodeid: the sender
 * @sent_ms: by its clock
 * @incarnation: its own
 * @seq: counts its packets; the first is 1
 * @nonce: of the AEAD
 */
struct cman_outer {
	u8 version;
	u8 flags;
	u64 cluster;
	u32 nodeid;
	u32 sent_ms;
	u64 incarnation;
	u64 seq;
	u8 nonce[CMAN_NONCE_LEN];
};

/* It tells of a mistake: a node that cannot read it does not answer with another. */
#define CMAN_OUTER_MISMATCH	(1U << 0)

/* Writes CMAN_OUTER_LEN bytes, of this version. */
void cman_outer_encode(const struct cman_outer *outer, u8 *buf);
/*
 * SHORT, LONG, MAGIC, VERSION, CLUSTER (not @cluster) or RANGE, else NONE. With
 * VERSION and CLUSTER @outer says whose packet it is, or claims to be.
 */
enum cman_drop cman_outer_decode(struct cman_outer *outer, u64 cluster,
				 const u8 *buf, size_t len);

/* No ballot's number is higher: counting on from there must not wrap. */
#define CMAN_BALLOT_MAX		0x7fffffffU

enum cman_msg_type {
	CMAN_MSG_HELLO = 1,
	CMAN_MSG_PREPARE,
	CMAN_MSG_PROMISE,
	CMAN_MSG_NACK,
	CMAN_MSG_ACCEPT,
	CMAN_MSG_ACCEPTED,
	CMAN_MSG_DECIDE,
	CMAN_MSG_LEARN,
	CMAN_MSG_JOIN,
	CMAN_MSG_CHALLENGE,
	CMAN_MSG_REFUSED,
	CMAN_MSG_EVICTED,
	CMAN_MSG_LEAVE,
	CMAN_MSG_SUBMIT,
	CMAN_MSG_FORM_PREPARE,
	CMAN_MSG_FORM_PROMISE,
	CMAN_MSG_FORM_ACCEPT,
	CMAN_MSG_FORM_ACCEPTED,
	CMAN_MSG_FORM_NACK,
	CMAN_MSG_NODELIST,
	CMAN_MSG_RECONFIG,
	CMAN_MSG_END
};

/* Below the state machine, which never sees them: link.h, pieces.h. */
enum cman_link_type {
	CMAN_LINK_PROBE = 0x80,
	CMAN_LINK_PROBE_REPLY,
	CMAN_LINK_MISMATCH,
	CMAN_LINK_FRAGMENT,
};

/*
 * Does a message of this type say how things stand now, so that an old one would
 * mislead? All others are about a ballot, a decision or an incarnation, and are
 * true or void whenever they come.
 */
static inline bool cman_msg_is_time_sensitive(u8 type)
{
	return type == CMAN_MSG_HELLO || type == CMAN_MSG_JOIN ||
	       type == CMAN_MSG_REFUSED || type == CMAN_MSG_EVICTED;
}

/* What a node says it is; in HELLO. */
enum cman_role {
	CMAN_ROLE_DISCOVERING,	/* no history */
	CMAN_ROLE_JOINING,	/* no history, asks a lifetime to take it in */
	CMAN_ROLE_MEMBER,
	CMAN_ROLE_ENDED,		/* left or evicted; says nothing any more */
};

#define CMAN_HELLO_QUORATE	(1U << 0)

/* The options that must agree, as each HELLO carries them. */
struct cman_options {
	u64 nodelist_digest;
	u32 heartbeat_ms;
	u32 dead_threshold;
	u32 stall_ms;
	u32 formation_wait_ms;
	u32 flags;
};

#define CMAN_OPTF_TWO_NODE	(1U << 0)
#define CMAN_OPTF_WAIT_FOR_ALL	(1U << 1)
#define CMAN_OPTF_REBOOT_FENCES	(1U << 2)

void cman_options_from_config(struct cman_options *options,
			      const struct cman_config *config);
/* The first option that differs. */
enum cman_option cman_options_compare(const struct cman_options *a,
				      const struct cman_options *b);

/**
 * struct cman_msg - one inner message, decoded
 * @type: enum cman_msg_type; says which of the rest is meaningful
 * @uuid: all zero from a node without history
 * @generation: the sender's view; in DECIDE: the view whose members decided
 * @slot: HELLO, LEARN: last decided; PREPARE..DECIDE: the one it is about
 * @ballot: PREPARE..ACCEPTED, FORM_*: the ballot; NACKs: the one promised;
 *	    HELLO: the highest promised
 * @ballot_incarnation: FORM_*: of the proposer
 * @accepted: PROMISE: ballot of @value, 0 when none was accepted
 * @accepted_incarnation: FORM_PROMISE: the same for @accepted
 * @incarnation: CHALLENGE, REFUSED, EVICTED: the one that it is for
 * @nonce: CHALLENGE; JOIN: the echo, 0 none
 * @nr_responses: JOIN: how often it answered a challenge, or gave that up;
 *	     CHALLENGE: the same as in the JOIN that led to it
 * @unreachable: HELLO: set of nodes that the sender does not hear
 * @duplicates: HELLO: set of nodes of which the sender hears two incarnations
 * @min_slot: HELLO: all members that it does hear have decided up to here
 * @ended: ACCEPT: set of acceptors whose incarnations have certainly ended
 * @decided: ACCEPT: the last slot that its ballot has decided; 0 none
 * @votes: HELLO: of the members that it hears, and its own; from an earlier release 0
 * @in_grace: HELLO: set of members that have time to come back, for there was no quorum
 * @unknown_nodeid: HELLO: nodeid of somebody for whom the sender forms no cluster; 0 nobody
 * @stored: HELLO: one more than the number of the table on its disk; 0: it stores none
 * @version: HELLO: of its table
 * @origin: HELLO: of its table; the digest, if @version is 0
 * @progress_age_ms: HELLO
 * @role: HELLO
 * @flags: HELLO: CMAN_HELLO_*
 * @code: REFUSED: enum cman_option; EVICTED: enum vcs_leave_reason
 * @options: HELLO
 * @join_info: JOIN, FORM_PROMISE
 * @value: PROMISE, ACCEPT, DECIDE, FORM_PROMISE, FORM_ACCEPT: an encoded
 *	   decision; SUBMIT: encoded records; TABLE: that of the sender; CHANGE: a joint
 *	   one that it wants; points into the packet
 * @value_len: its length
 */
struct cman_msg {
	u8 type;
	u8 role;
	u8 flags;
	u8 code;
	u32 progress_age_ms;
	struct vcs_uuid uuid;
	u64 generation;
	u64 slot;
	u64 ballot;
	u64 ballot_incarnation;
	u64 accepted;
	u64 accepted_incarnation;
	u64 incarnation;
	u64 nonce;
	u32 nr_responses;
	cman_set unreachable;
	cman_set duplicates;
	u64 min_slot;
	u32 votes;
	u32 unknown_nodeid;
	cman_set in_grace;
	u64 stored;
	u64 version;
	u64 origin;
	cman_set ended;
	u64 decided;
	struct cman_options options;
	struct vcs_join_info join_info;
	const u8 *value;
	size_t value_len;
};

/* Bytes written, or 0 when it does not fit. */
size_t cman_msg_encode(const struct cman_msg *msg, u8 *buf, size_t max);
enum cman_drop cman_msg_decode(struct cman_msg *msg, const u8 *buf, size_t len);

/*
 * Messages that the state machine never sees: a question whether a node is there,
 * the answer, and the report of a mistake. Sealed like every message.
 *
 * The notice of a removal (nodes.h) is a whole packet, and is not sealed. It has a magic number
 * of its own: a machine that has got the address since then sees no cluster in it. Pure.
 */

#define CMAN_LINK_LEN			40
#define CMAN_REMOVAL_NOTICE_LEN	320	/* mostly zeros: the heartbeat that answers is shorter */
#define CMAN_REMOVAL_NOTICE_MAGIC	0x656e6f67U	/* "gone" */

/*
 * struct cman_link - one such message
 * @type: ASK, ANSWER or MISTAKE
 * @mismatch: MISTAKE: enum cman_mistake; else 0
 * @incarnation: the one that it was made for
 * @addr: ASK: where it was sent to; all zero: to the address in the table
 * @time_ms: ASK: when it was sent, by the sender's clock
 * @mac: ASK: of all this, by a key of the sender's; ANSWER repeats it all
 */
struct cman_link {
	u8 type;
	u8 mismatch;
	u64 incarnation;
	struct cman_endpoint addr;
	u32 time_ms;
	u64 mac;
};

/* CMAN_LINK_LEN bytes. */
void cman_link_encode(const struct cman_link *link, u8 *buf);
enum cman_drop cman_link_decode(struct cman_link *link, const u8 *buf,
				size_t len);
/* CMAN_REMOVAL_NOTICE_LEN bytes. False: the packet is something else. */
void cman_removal_notice_encode(const struct cman_removal_notice *notice, u8 *buf);
bool cman_removal_notice_decode(struct cman_removal_notice *notice, const u8 *buf, size_t len);

/*
 * Messages that are larger than a packet. IP would cut them into fragments,
 * which many networks lose, and a path that takes less than the interface loses
 * the whole. So they are cut here, into pieces that are sealed and authenticated
 * each by itself: the packets of one message have successive sequence numbers,
 * and each piece but the last is full.
 *
 * Pure. One struct cman_reassembly for each node that is heard, zeroed to begin
 * with, under the caller's lock; only for packets that are news (replay.h).
 */

#define CMAN_FRAG_HDR_LEN	3
#define CMAN_FRAG_LEN		(CMAN_PACKET_MAX - CMAN_OUTER_LEN - \
				 CMAN_TAG_LEN - CMAN_FRAG_HDR_LEN)
#define CMAN_FRAGS_MAX		((CMAN_MSG_MAX + CMAN_FRAG_LEN - 1) / \
				 CMAN_FRAG_LEN)

/* A message of which something is missing. */
struct cman_frag_buf {
	u64 incarnation;	/* of the sender; 0: unused */
	u64 first;		/* sequence number of its first piece */
	u32 received;		/* set of pieces */
	size_t len;		/* of the whole; 0: the last one is missing */
	u8 data[CMAN_MSG_MAX];
};

/* Two, since packets change places. */
struct cman_reassembly {
	struct cman_frag_buf bufs[2];
	u32 next;		/* the one to give up for a third */
};

/* How many packets a message takes; 1: it is sent as it is. */
u32 cman_frag_count(size_t len);
/* The piece @nr of a message, as a message of its own; how long that is. */
size_t cman_frag_build(const u8 *data, size_t len, u32 nr, u8 *frag);

/**
 * cman_frag_reassemble() - a piece has come
 * @reasm: of its sender
 * @outer: its packet's
 * @frag: what was in the packet
 * @frag_len: its length
 * @len: set to the length of the message, if that is whole
 *
 * Return: the message, which holds until the next call; NULL: not yet, or
 * nobody cuts a message so.
 */
const u8 *cman_frag_reassemble(struct cman_reassembly *reasm,
			       const struct cman_outer *outer, const u8 *frag,
			       size_t frag_len, size_t *len);

#endif
