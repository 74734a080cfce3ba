/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Planted faults, to prove that the tests can fail. tests/mutants/list says which
 * test must notice which. Every other build has none of them.
 */
#ifndef _CMAN_MUTANT_H
#define _CMAN_MUTANT_H

enum cman_mutant {
	CMAN_MUTANT_NONE,
	CMAN_MUTANT_PROMISE,		/* an acceptor forgets what it promised */
	CMAN_MUTANT_QUORUM,		/* one vote less is enough */
	CMAN_MUTANT_REJOIN,		/* a node that comes back counts as fenced */
	CMAN_MUTANT_INCARNATION,	/* an earlier incarnation passes for the member */
	CMAN_MUTANT_GATE,		/* the model of the core opens its gate in time */
	CMAN_MUTANT_KEEP,		/* a successor forgets what its process promised */
	CMAN_MUTANT_BASE,		/* fences count, whichever node was away meanwhile */
	CMAN_MUTANT_AT_ONCE,		/* two are always enough for a record */
	CMAN_MUTANT_BALLOT,		/* of a ballot only the number is compared */
	CMAN_MUTANT_VALUE,		/* what was accepted for the slot before stays */
	CMAN_MUTANT_ACCEPTED,		/* an answer to an older ballot counts */
	CMAN_MUTANT_GATHERED,		/* promises for the slot before count for this one */
	CMAN_MUTANT_BEHIND,		/* a node that lacks one decision has caught up */
	CMAN_MUTANT_HIGHEST,		/* takes the first accepted value, not the newest */
	CMAN_MUTANT_TABLE,		/* a majority is counted over the view */
	CMAN_MUTANT_ADMIT,		/* "may join" counts for later slots */
	CMAN_MUTANT_CHALLENGE,		/* a first view on an older challenge is taken */
	CMAN_MUTANT_OUTSIDE,		/* nodes outside the view need no fence */
	CMAN_MUTANT_OVERTAKEN,		/* a ballot claims what another has decided */
	CMAN_MUTANT_NAMED,		/* a proposal does not name all that have ended */
	CMAN_MUTANT_SILENCE,		/* a copy may vouch for a node that still talks */
	CMAN_MUTANT_ABSENT,		/* a node outside the first view is not fenced */
	CMAN_MUTANT_COPY,		/* a copy of its memory may vouch for a node */
	CMAN_MUTANT_HEARD,		/* a cluster forms beside another that is heard */
	CMAN_MUTANT_JOINT,		/* a joint table counts the new votes alone */
	CMAN_MUTANT_EARLY,		/* a joint table lets new nodes in */
	CMAN_MUTANT_STORED,		/* a change does not wait for the disks */
	CMAN_MUTANT_NEWEST,		/* a node keeps its table when it hears a newer one */
	CMAN_MUTANT_UNTOLD,		/* a removed node is not fenced at a formation */
	CMAN_MUTANT_INDEX,		/* an index is given to another node */
};

#ifdef CMAN_MUTANTS
extern enum cman_mutant cman_planted;
#define cman_mutant(n) (cman_planted == (n))
#else
#define cman_mutant(n) ((n) == CMAN_MUTANT_NONE)
#endif

#endif /* _CMAN_MUTANT_H */
