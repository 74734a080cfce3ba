/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_QUORUM_H
#define _CMAN_PLUGIN_PROTO_QUORUM_H

#include "types.h"
#include "state.h"

/* May the acceptors that answered decide? */

/**
 * struct cman_vote_count - sets of nodes, and the votes that are needed
 * @all: the configured nodes
 * @acceptors: members of the current view, by exact incarnation
 * @answered: acceptors that answered this ballot
 * @ended: silent acceptors that have certainly ended: fenced, or superseded
 * @present: nodes without history that have shown to be here, after the last
 *	     acceptor in @ended got there
 * @fenced_all: nodes of which every earlier incarnation is fenced, by requests made
 *	    after that, and since the nodes in @base are here
 * @base: acceptors, and nodes without history, that are here without a break. While
 *	  they have a majority, nobody else can let a node in
 * @quorum: votes of acceptors that decide
 * @need: votes that must at least be present
 */
struct cman_vote_count {
	cman_set all;
	cman_set acceptors;
	cman_set answered;
	cman_set ended;
	cman_set present;
	cman_set fenced_all;
	cman_set base;
	u32 quorum;
	u32 need;
};

bool cman_may_decide(const struct cman_config *config,
		     const struct cman_vote_count *count);

/*
 * May fewer than a majority of the acceptors decide? Only if each of the others
 * has ended. recover.c keeps account of that, quorum.c has the rule.
 */

/* Would these answers decide? */
bool cman_quorum_reached(const struct cman_sm *sm, cman_set answered);
/* Is it void what this message decides, or wants to have decided? */
bool cman_quorum_rejects_msg(const struct cman_sm *sm, const struct cman_from *from,
			     const struct cman_msg *msg);

/* May the view of this node act now, as far as it can tell? Advice, no lease. */

/* Tells the shell, if the answer is another one than last time. */
void cman_quorate_update(struct cman_sm *sm);
/* The shell has said otherwise meanwhile: what the core answered before that no longer holds. */
void cman_quorate_invalidate(struct cman_sm *sm);
/* This node stood still for so long. */
void cman_quorate_after_pause(struct cman_sm *sm, u32 late_ms);
/* The answer as it is now, whatever was said last. */
bool cman_is_quorate(const struct cman_sm *sm);
/* Does a node that was heard know a newer view? */
bool cman_is_behind(const struct cman_sm *sm);

#endif
