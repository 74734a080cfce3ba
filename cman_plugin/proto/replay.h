/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Replay protection. An attacker can record a valid packet and resend it to any node at any time.
 * Therefore:
 *
 *  - a packet is accepted only if the sending incarnation has replied to a recent probe, and has
 *    sent the packet after that reply;
 *  - each packet is accepted once;
 *  - a time-sensitive packet is accepted only if it is the newest and was not delayed. JOINs are
 *    ordered separately from all other time-sensitive types. A probe reply supersedes all earlier
 *    time-sensitive packets.
 *
 * The caller keeps one zero-initialized struct cman_replay per node, provides the locking, and
 * passes in only authenticated packets.
 */
#ifndef _CMAN_PROTO_REPLAY_H
#define _CMAN_PROTO_REPLAY_H

#include "wire.h"

#define CMAN_REPLAY_BITS 256

/* The replay window of an incarnation that has replied to a probe. */
struct cman_sender {
	u64 incarnation;	/* 0 if unused */
	u64 top;		/* highest sequence number seen */
	/* bit n is set if sequence number @top - n was seen */
	u64 seen[CMAN_REPLAY_BITS / 64];
	/* Sequence number of the newest HELLO, REFUSED, EVICTED or probe reply. */
	u64 latest_seq;
	/* Sequence number of the newest JOIN or probe reply. */
	u64 join_seq;
	/*
	 * Estimated offset between our clock and the sender's: the smallest observed difference
	 * between a packet's receive time and its send time.
	 */
	u32 clock_offset_ms;
	u64 verified_ms;	/* time of the first probe reply */
	u64 last_rx_ms;
};

#define CMAN_SENDERS 2

/* Each node has two replay windows: for its incarnation in the view, and for a new incarnation. */
struct cman_replay {
	struct cman_sender senders[CMAN_SENDERS];
	u32 next;		/* index of the entry in @senders to reuse next */
};

enum cman_replay_verdict {
	CMAN_REPLAY_ACCEPT,
	CMAN_REPLAY_DROP,	/* a duplicate, too old, or superseded */
	CMAN_REPLAY_PROBE,	/* drop the packet and probe its sender */
};

/**
 * cman_replay_check_and_update() - check a packet against the replay window and record it
 * @replay: state of the sending node
 * @outer: header of the packet
 * @type: message type, from enum cman_msg_type or enum cman_ctl_type
 * @now_ms: monotonic time
 * @late_ms: maximum extra delay of a time-sensitive packet
 */
enum cman_replay_verdict cman_replay_check_and_update(struct cman_replay *replay,
						      const struct cman_outer *outer, u8 type,
						      u64 now_ms, u32 late_ms);

/*
 * Return true if a rejected packet is recent enough to be a duplicate that arrived on another link,
 * as opposed to a replay by an attacker.
 */
bool cman_replay_packet_is_recent(struct cman_replay *replay, const struct cman_outer *outer,
				  u64 now_ms, u32 late_ms);

/**
 * cman_replay_add_sender() - record a valid probe reply
 * @replay: state of the sending node
 * @member: the node's incarnation in the view, or 0; its replay window is never recycled
 * @outer: header of the reply
 * @now_ms: monotonic time
 * @late_ms: maximum extra delay of a time-sensitive packet
 *
 * The first reply from an incarnation makes all its earlier packets invalid. A later reply
 * supersedes earlier packets only if it is late. It then also corrects the sender's clock offset.
 *
 * Return: the index of the incarnation in @replay->senders.
 */
u32 cman_replay_add_sender(struct cman_replay *replay, u64 member,
			   const struct cman_outer *outer, u64 now_ms, u32 late_ms);

/*
 * Return true if two hosts are using the node ID that @replay tracks. That is the case if two
 * incarnations are alive, and both have been sending concurrently for more than @dead_ms.
 */
bool cman_replay_is_duplicate_nodeid(const struct cman_replay *replay, u64 now_ms, u32 dead_ms);

#endif /* _CMAN_PROTO_REPLAY_H */
