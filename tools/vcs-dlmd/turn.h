/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Only the end of a link that holds the reset token may reset the DLM's connections. If both ends
 * reset them at once, each DLM connects twice, and Linux 6.1 may lose messages and wait forever.
 *
 * An end claims the token in one group message and releases it in another. Both ends receive these
 * messages in the same order. The earlier claim gets the token, and the later claim waits.
 */
#ifndef DLMD_TURN_H
#define DLMD_TURN_H

#include <stdbool.h>
#include <stdint.h>

#define TOKEN_HOLD_MS	2000	/* time for the DLMs to reconnect and retransmit */

struct reset_token {
	enum { TOKEN_NONE, TOKEN_REQUESTED, TOKEN_GRANTED, TOKEN_USED } state;
	uint64_t used_ms;
};

static inline void token_request(struct reset_token *token)
{
	if (token->state == TOKEN_NONE)
		token->state = TOKEN_REQUESTED;
}

/* Return true while the local node's reports must claim the token. */
static inline bool token_is_claimed(const struct reset_token *token, uint64_t now_ms)
{
	if (token->state == TOKEN_USED)
		return now_ms - token->used_ms < TOKEN_HOLD_MS;
	return token->state != TOKEN_NONE;
}

/* Call after each report. @own and @other are true if that end's last report had a claim. */
static inline void token_update(struct reset_token *token, bool own, bool other)
{
	if (token->state == TOKEN_REQUESTED && own && !other)
		token->state = TOKEN_GRANTED;
	else if (token->state == TOKEN_USED && !own)
		token->state = TOKEN_NONE;
}

/* A recovery discards the order of claims. Only a token that is in use survives. */
static inline void token_start_recovery(struct reset_token *token)
{
	if (token->state != TOKEN_USED)
		token->state = TOKEN_NONE;
}

/* Return true once for each grant: the caller may reset connections now. */
static inline bool token_use(struct reset_token *token, uint64_t now_ms)
{
	if (token->state != TOKEN_GRANTED)
		return false;
	*token = (struct reset_token){ TOKEN_USED, now_ms };
	return true;
}

#endif
