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

#define TOKEN_HOLD_MS	2000	/* the DLMs connect anew, and send again */

struct reset_token {
	enum { TOKEN_NONE, TOKEN_REQUESTED, TOKEN_GRANTED, TOKEN_USED } state;
	uint64_t used_ms;
};

static inline void token_request(struct reset_token *token)
{
	if (token->state == TOKEN_NONE)
		token->state = TOKEN_REQUESTED;
}

/* True while the messages of this node must claim the turn. */
static inline bool token_is_claimed(const struct reset_token *token, uint64_t now_ms)
{
	if (token->state == TOKEN_USED)
		return now_ms - token->used_ms < TOKEN_HOLD_MS;
	return token->state != TOKEN_NONE;
}

/* After each message. @own, @other: the last message of that end had a claim. */
static inline void token_update(struct reset_token *token, bool own, bool other)
{
	if (token->state == TOKEN_REQUESTED && own && !other)
		token->state = TOKEN_GRANTED;
	else if (token->state == TOKEN_USED && !own)
		token->state = TOKEN_NONE;
}

/* A round voids the order of claims. Only a turn that is in use outlasts it. */
static inline void token_start_recovery(struct reset_token *token)
{
	if (token->state != TOKEN_USED)
		token->state = TOKEN_NONE;
}

/* True once for each turn: this end may break connections now. */
static inline bool token_use(struct reset_token *token, uint64_t now_ms)
{
	if (token->state != TOKEN_GRANTED)
		return false;
	*token = (struct reset_token){ TOKEN_USED, now_ms };
	return true;
}

#endif
