/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The cman wire format. All integers are little endian.
 *
 * A packet consists of the outer header (cleartext, the associated data of the AEAD), one encrypted
 * message, and the authentication tag. Most integers in a message are varints; random values take
 * eight bytes. Decoders validate every length, count and ID, and the caller must discard the output
 * of a decoder that fails.
 */
#ifndef _CMAN_PROTO_WIRE_H
#define _CMAN_PROTO_WIRE_H

#include "magic.h"
#include "types.h"

#define CMAN_VERSION		7
#define CMAN_NONCE_LEN		24
#define CMAN_TAG_LEN		16
#define CMAN_OUTER_LEN		64
/*
 * Normal maximum packet size, small enough for any network path: every IPv4 host must accept
 * datagrams of 576 bytes, and Linux ignores a path MTU below 552.
 */
#define CMAN_PACKET_MAX		512
/* Limit for the first transmission of a wide batch. It fits IPv6's minimum MTU of 1280 bytes. */
#define CMAN_LARGE_PACKET_MAX	1232

/**
 * struct cman_outer - the cleartext packet header
 * @version: protocol version; the layout up to @nodeid is the same in all versions
 * @flags: CMAN_OUTER_*
 * @cluster: digest of the cluster name
 * @nodeid: the sender's node ID
 * @sent_ms: send time, on the sender's clock
 * @incarnation: the sender's incarnation
 * @seq: packet sequence number, starting at 1
 * @nonce: AEAD nonce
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

/*
 * Set in a reply to a misconfigured or unknown node. A packet with this flag is never answered, so
 * that two nodes cannot exchange replies endlessly.
 */
#define CMAN_OUTER_MISMATCH	(1U << 0)

/* Write the header (CMAN_OUTER_LEN bytes) to @buf. The version is always CMAN_VERSION. */
void cman_packet_header_encode(const struct cman_outer *outer, u8 *buf);
/*
 * Decode the header and check that its cluster name digest is @cluster. Even if the result is
 * CMAN_DROP_VERSION or CMAN_DROP_CLUSTER, @outer identifies the unauthenticated sender.
 */
enum cman_drop cman_packet_header_decode(struct cman_outer *outer, u64 cluster, const u8 *buf,
					 size_t len);

/* The highest valid ballot number, chosen so that incrementing it cannot wrap. */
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
	CMAN_MSG_COMMIT,
	CMAN_MSG_END
};

/* Control message types, which the state machine never sees. */
enum cman_ctl_type {
	CMAN_CTL_PROBE = 0x80,
	CMAN_CTL_PROBE_REPLY,
	CMAN_CTL_MISMATCH,
	CMAN_CTL_FRAGMENT,
	CMAN_CTL_CHUNK,
	CMAN_CTL_DEATH_NOTICE,	/* has no fields; becomes a CMAN_EV_DEATH_NOTICE */
};

/*
 * Return true if messages of @type describe the sender's current state, and so are misleading when
 * delayed. The remaining types refer to a specific ballot, decision or incarnation, and are safe to
 * process at any time.
 */
static inline bool cman_msg_is_time_sensitive(u8 type)
{
	return type == CMAN_MSG_HELLO || type == CMAN_MSG_JOIN ||
	       type == CMAN_MSG_REFUSED || type == CMAN_MSG_EVICTED;
}

/* A node's role, as advertised in its HELLO. */
enum cman_role {
	CMAN_ROLE_DISCOVERING,	/* looking for a cluster, or forming one */
	CMAN_ROLE_JOINING,	/* requesting admission to a cluster */
	CMAN_ROLE_MEMBER,
	CMAN_ROLE_ENDED,		/* has left or was evicted, and sends nothing */
};

#define CMAN_HELLO_QUORATE	(1U << 0)

/* The options that must match on all nodes. Every HELLO includes these options. */
struct cman_options {
	u64 nodelist_digest;
	u32 heartbeat_ms;
	u32 dead_threshold;
	u32 stall_ms;
	u32 formation_wait_ms;
	u32 flags;
};

#define CMAN_OPTF_TWO_NODE	(1U << 0)
#define CMAN_OPTF_REBOOT_FENCES	(1U << 1)
#define CMAN_OPTF_TIE_BREAKER	(1U << 2)
/* The remaining flags describe the sender, and need not match. */
#define CMAN_OPTF_WITNESS	(1U << 3)
#define CMAN_OPTF_KNOWS_WITNESSES (1U << 4)	/* can decode cman_node.witness */
#define CMAN_OPTF_WIDE_BATCHES	(1U << 5)	/* knows wide batches, COMMIT and chunks */

void cman_options_from_config(struct cman_options *options, const struct cman_config *config);
/* Return the first option that differs, or CMAN_OPT_NONE. */
enum cman_option cman_options_find_mismatch(const struct cman_options *a,
					    const struct cman_options *b);

/**
 * struct cman_msg - a decoded protocol message
 * @type: enum cman_msg_type; determines which fields are valid
 * @uuid: the cluster UUID; zero from a non-member
 * @generation: the sender's view; in DECIDE, the view that made the decision
 * @slot: HELLO, LEARN: the last decided slot; PREPARE to DECIDE: the slot concerned; COMMIT: the
 *        sender's next slot
 * @ballot: the ballot concerned; in HELLO and NACKs, the highest promised ballot
 * @ballot_incarnation: FORM_*: the proposer's incarnation
 * @accepted: PROMISE: ballot under which @value was accepted, or 0
 * @accepted_incarnation: FORM_PROMISE: incarnation of the proposer of @accepted
 * @incarnation: CHALLENGE, REFUSED, EVICTED: the addressed incarnation
 * @nonce: CHALLENGE: the challenge; JOIN: the echoed challenge, or 0
 * @nr_responses: JOIN: number of challenges answered or abandoned; CHALLENGE: copied from the JOIN
 * @unreachable: HELLO: nodes that the sender cannot reach
 * @duplicates: HELLO: nodes that have two live incarnations, as seen by the sender
 * @min_slot: HELLO: highest slot that all members reachable by the sender have learned
 * @ended: ACCEPT: acceptors that were fenced or have restarted
 * @decided: ACCEPT, COMMIT: last slot decided under this ballot, or 0
 * @votes: HELLO: votes of the members present, including the sender
 * @in_grace: HELLO: members that are in their grace period after a loss of quorum
 * @unknown_nodeid: HELLO: an unknown node that keeps the sender from bootstrapping, or 0
 * @stored: HELLO: version of the nodelist on the sender's disk, plus 1; 0 if none
 * @version: HELLO: version of the sender's nodelist
 * @origin: HELLO: digest of the sender's initial nodelist (version 0)
 * @progress_age_ms: HELLO: time since the sender's processes last made progress
 * @role: HELLO: enum cman_role
 * @flags: HELLO: CMAN_HELLO_*
 * @code: REFUSED: enum cman_option; EVICTED: enum vcs_leave_reason
 * @options: HELLO: the sender's options
 * @join_info: JOIN, FORM_PROMISE: the sender's join information
 * @value: points into the packet. Paxos and FORM_* messages: an encoded value; SUBMIT: a batch;
 *         NODELIST: the sender's nodelist; RECONFIG: the requested joint nodelist.
 * @value_len: length of @value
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

/* Return the encoded length, or 0 if the message does not fit. */
size_t cman_msg_encode(const struct cman_msg *msg, u8 *buf, size_t max);
enum cman_drop cman_msg_decode(struct cman_msg *msg, const u8 *buf, size_t len);
/* True if @msg, which has a valid type, carries a batch of agreed messages. */
bool cman_msg_has_batch(const struct cman_msg *msg);

#define CMAN_CTL_LEN			40

/*
 * A removal notice is a complete, unencrypted packet. It has its own magic number, so that a host
 * that now has the removed node's address does not mistake the notice for cluster traffic.
 *
 * To prevent traffic amplification, a notice is padded so that it is longer than the HELLO that the
 * removed node sends in reply.
 */
#define CMAN_REMOVAL_NOTICE_LEN		320
#define CMAN_REMOVAL_NOTICE_MAGIC	0x656e6f67U	/* ASCII "gone" */

/*
 * struct cman_ctl - a control message, encrypted like any other message
 * @type: CMAN_CTL_PROBE, CMAN_CTL_PROBE_REPLY or CMAN_CTL_MISMATCH
 * @mismatch: MISMATCH: the kind of configuration mismatch; otherwise 0
 * @incarnation: the addressed incarnation
 * @addr: PROBE: destination address; zero for the address in the nodelist
 * @time_ms: PROBE: send time, on the sender's clock
 * @mac: PROBE: MAC of these fields under a local secret. The reply echoes all fields.
 */
struct cman_ctl {
	u8 type;
	u8 mismatch;
	u64 incarnation;
	struct cman_endpoint addr;
	u32 time_ms;
	u64 mac;
};

/* Encode or decode a control message of CMAN_CTL_LEN bytes. */
void cman_control_msg_encode(const struct cman_ctl *ctl, u8 *buf);
enum cman_drop cman_control_msg_decode(struct cman_ctl *ctl, const u8 *buf, size_t len);
/* Encode or decode a removal notice. Decoding returns false if the packet is not such a notice. */
void cman_removal_notice_encode(const struct cman_removal_notice *notice, u8 *buf);
bool cman_removal_notice_decode(struct cman_removal_notice *notice, const u8 *buf, size_t len);

/*
 * The protocol fragments large messages itself, because many networks drop IP fragments and path
 * MTU discovery is unreliable. Each fragment is encrypted and authenticated separately. The
 * fragments of a message have consecutive sequence numbers, and all but the last are full.
 *
 * The caller keeps one zero-initialized struct cman_reassembly per peer, provides the locking, and
 * passes in only packets that passed the replay check.
 */

#define CMAN_FRAG_HDR_LEN	3
#define CMAN_FRAG_LEN		(CMAN_PACKET_MAX - CMAN_OUTER_LEN - \
				 CMAN_TAG_LEN - CMAN_FRAG_HDR_LEN)
#define CMAN_FRAGS_MAX		((CMAN_MSG_MAX + CMAN_FRAG_LEN - 1) / CMAN_FRAG_LEN)

/* A partially received message. */
struct cman_frag_buf {
	/* The sender's incarnation, or 0 if this buffer is unused. */
	u64 incarnation;
	u64 first;		/* sequence number of the first fragment */
	u32 received;		/* bitmap of the fragments received */
	/* Total length of the message. This is 0 until the last fragment has arrived. */
	size_t len;
	u8 data[CMAN_MSG_MAX];
};

/*
 * A wide message would rarely arrive complete on a lossy network, so it travels as chunks instead
 * of fragments. A chunk names its message by a digest of the contents, so that the chunks of all
 * transmissions add up. A small packet holds one block of the message, and a large one three.
 */
#define CMAN_CHUNK_HDR_LEN	12
#define CMAN_LARGE_CHUNK_BLOCKS	3
#define CMAN_BLOCK_LEN		((CMAN_LARGE_PACKET_MAX - CMAN_OUTER_LEN - CMAN_TAG_LEN - \
				  CMAN_CHUNK_HDR_LEN) / CMAN_LARGE_CHUNK_BLOCKS)

struct cman_chunk_buf {
	/* The sender's incarnation, or 0 if this buffer is unused. */
	u64 incarnation;
	u64 digest;
	u64 received;		/* bitmap of the blocks received */
	size_t len;		/* total length of the message */
	u8 data[CMAN_WIDE_MSG_MAX];
};

/* Reassembly state of one peer. Two buffers allow for interleaved parts of two messages. */
struct cman_reassembly {
	struct cman_frag_buf bufs[2];
	u32 next;		/* index of the entry in @bufs to reuse next */
	u32 last_chunk_buf;	/* index of the entry in @chunk_bufs that was used last */
	struct cman_chunk_buf chunk_bufs[2];
};

/* Return the number of packets for a message of @len bytes; 1 means no fragmentation. */
u32 cman_frag_count(size_t len);
/* Write fragment @nr of the message @data to @frag, and return the fragment's length. */
size_t cman_frag_build(const u8 *data, size_t len, u32 nr, u8 *frag);

/**
 * cman_frag_reassemble() - add a received fragment
 * @reasm: reassembly state of the sender
 * @outer: header of the packet
 * @frag: decrypted payload of the packet
 * @frag_len: length of @frag
 * @len: set to the length of the message once it is complete
 *
 * Return: the complete message (valid until the next call), or NULL if the message is incomplete or
 * the fragment is malformed.
 */
const u8 *cman_frag_reassemble(struct cman_reassembly *reasm,
			       const struct cman_outer *outer, const u8 *frag,
			       size_t frag_len, size_t *len);

u32 cman_chunk_count(size_t len, bool large_packets);
/*
 * Write chunk @nr of the message @data to @chunk, and return the chunk's length. Different messages
 * must have different values of @digest (safety.rst, P13).
 */
size_t cman_chunk_build(const u8 *data, size_t len, u64 digest, bool large_packets, u32 nr,
			u8 *chunk);
/* Like cman_frag_reassemble(), for a chunk from @incarnation. */
const u8 *cman_chunk_reassemble(struct cman_reassembly *reasm, u64 incarnation, const u8 *chunk,
				size_t chunk_len, size_t *len);

#endif /* _CMAN_PROTO_WIRE_H */
