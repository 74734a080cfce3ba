/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Which packets of a node are news. Everybody on the network can record an
 * authentic packet, and send it again, to any node, at any time. So:
 *
 *  - an incarnation is listened to only after it has answered a question that
 *    was made for it a moment ago (contact.c), and only to what it said since;
 *  - each packet counts once;
 *  - only the newest one says anything about now, and only if it did not need
 *    much longer than others to get here.
 *
 * One struct for each node, under the caller's lock, zeroed to begin with. Call
 * it only for packets that were authenticated. Pure.
 */
#ifndef _CMAN_REPLAY_H
#define _CMAN_REPLAY_H

#include "wire.h"

#define CMAN_REPLAY_BITS 256

/* One incarnation that has answered. */
struct cman_sender {
	u64 incarnation;	/* 0: unused */
	u64 top;		/* highest sequence seen */
	u64 seen[CMAN_REPLAY_BITS / 64];	/* top - n is bit n */
	u64 latest_seq;		/* newest packet about now */
	u32 clock_offset_ms;	/* this clock less the sender's, at the least */
	u64 verified_ms;	/* when it answered first */
	u64 last_rx_ms;
};

#define CMAN_SENDERS 2

/* The member's and another, which may be about to take its place. */
struct cman_replay {
	struct cman_sender senders[CMAN_SENDERS];
	u32 next;		/* the one to give up for a third */
};

enum cman_replay_verdict {
	CMAN_REPLAY_ACCEPT,
	CMAN_REPLAY_DROP,	/* seen before, or overtaken */
	CMAN_REPLAY_PROBE,	/* ask the sender whether it is there */
};

/**
 * cman_replay_check() - take a packet, once
 * @replay: of its sender
 * @outer: the packet's
 * @time_sensitive: cman_is_about_now() of its message
 * @now_ms: monotonic
 * @late_ms: a packet about now that needs so much longer than others is not
 */
enum cman_replay_verdict cman_replay_check(struct cman_replay *replay,
					   const struct cman_outer *outer, bool time_sensitive,
					   u64 now_ms, u32 late_ms);

/**
 * cman_replay_add_sender() - an incarnation has answered
 * @replay: of the node
 * @member: its incarnation that is a member, which is never forgotten; 0 none
 * @outer: of the answer; what was sent before it is old
 * @now_ms: monotonic
 *
 * Return: its place in @replay->senders.
 */
u32 cman_replay_add_sender(struct cman_replay *replay, u64 member,
			   const struct cman_outer *outer, u64 now_ms);

/*
 * Two machines say that they are this node: both are heard, and each went on for
 * longer than @dead_ms after the other came.
 */
bool cman_replay_is_duplicate_nodeid(const struct cman_replay *replay, u64 now_ms,
				     u32 dead_ms);

#endif /* _CMAN_REPLAY_H */
