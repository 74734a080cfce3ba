/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The two ends of a path take turns to break the DLM's connections. If both break them at once,
 * each DLM connects twice. Linux 6.1 may then lose messages, and waits for them for ever.
 *
 * An end claims the turn by a message to the group, and gives it back by another. Both ends get
 * these messages in the same order. The earlier claim has the turn, and the later claim waits.
 */
#ifndef DLMD_TURN_H
#define DLMD_TURN_H

#include <stdbool.h>
#include <stdint.h>

#define TURN_MS	2000	/* the DLMs connect anew, and send again */

struct turn {
	enum { TURN_NONE, TURN_WANTED, TURN_GRANTED, TURN_USED } state;
	uint64_t used_ms;
};

static inline void turn_want(struct turn *turn)
{
	if (turn->state == TURN_NONE)
		turn->state = TURN_WANTED;
}

/* True while the messages of this node must claim the turn. */
static inline bool turn_claims(const struct turn *turn, uint64_t now_ms)
{
	if (turn->state == TURN_USED)
		return now_ms - turn->used_ms < TURN_MS;
	return turn->state != TURN_NONE;
}

/* After each message. @own, @other: the last message of that end had a claim. */
static inline void turn_hear(struct turn *turn, bool own, bool other)
{
	if (turn->state == TURN_WANTED && own && !other)
		turn->state = TURN_GRANTED;
	else if (turn->state == TURN_USED && !own)
		turn->state = TURN_NONE;
}

/* A round voids the order of claims. Only a turn that is in use outlasts it. */
static inline void turn_start_round(struct turn *turn)
{
	if (turn->state != TURN_USED)
		turn->state = TURN_NONE;
}

/* True once for each turn: this end may break connections now. */
static inline bool turn_use(struct turn *turn, uint64_t now_ms)
{
	if (turn->state != TURN_GRANTED)
		return false;
	*turn = (struct turn){ TURN_USED, now_ms };
	return true;
}

#endif
