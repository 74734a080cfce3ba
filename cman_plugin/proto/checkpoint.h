/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What of the state machine must outlive the process that runs it, as bytes: a
 * shell in user space may die while its node stays a member. The kernel module has
 * no use for this.
 *
 * The shell writes it down after each event that changed it, and before it performs
 * anything that the event led to (config.one_by_one). So no other node was told more
 * than is written, and a successor that reads it is the same acceptor. Nothing else
 * is kept: which nodes are heard, are to be let in or to be fenced, and who leads, a
 * successor finds out again. The records of its own node are given to it again.
 */
#ifndef _CMAN_KEEP_H
#define _CMAN_KEEP_H

#include "sm.h"

/* A view of 64 nodes and a proposed one, each with its table; batches; numbers. */
#define CMAN_CHECKPOINT_MAX	(2 * (5163 + 1878) + CMAN_RING_BYTES + 128)

/* Has anything changed that must be written? */
struct cman_checkpoint_mark {
	enum cman_role role;
	u64 slot;
	u64 nodelist;
	bool can_store;		/* the shell keeps this: see cman_checkpoint_restore() */
	u32 nr_responses;
	u64 promised;
	u64 accepted;
	cman_set ended;
	struct cman_form_ballot form_promised;
	struct cman_form_ballot form_accepted;
};

void cman_checkpoint_set_mark(const struct cman_sm *sm, struct cman_checkpoint_mark *mark);
bool cman_checkpoint_needed(const struct cman_sm *sm,
			    const struct cman_checkpoint_mark *mark);

/*
 * Bytes written, or 0 when it does not fit. As many decisions as others may be
 * behind are among them: a node that knows one must be able to tell it.
 */
size_t cman_checkpoint_save(struct cman_sm *sm, u8 *buf, size_t max);

/**
 * cman_checkpoint_restore() - go on where another process ended
 * @sm: after cman_sm_init() with the same incarnation. A table that is not table 0 is in @buf.
 *	The shell has set @sm->change.stored, if the predecessor had: to 1, if it knows no more
 * @buf: what was written last
 * @len: its length
 * @now_ms: as in events
 * @random: no cookie of the predecessor shall be given out again
 *
 * Return: NONE; anything else: not written by this version for this incarnation, and
 * @sm is to be thrown away.
 */
enum cman_drop cman_checkpoint_restore(struct cman_sm *sm, const u8 *buf, size_t len,
				       u64 now_ms, u64 random);

/*
 * The last decision, for a shell that may not have performed it; NULL before
 * the first. A batch of records, or else the view as cman_checkpoint_get_view() gives it.
 */
const u8 *cman_checkpoint_last_decision(const struct cman_sm *sm, u32 *len);
void cman_checkpoint_get_view(const struct cman_sm *sm, struct cman_view *view);

/* Would this node say that it is quorate, were it not busy? */
bool cman_checkpoint_is_quorate(const struct cman_sm *sm);
/* Is it certain that the view of before is not the last one? */
bool cman_checkpoint_is_behind(const struct cman_sm *sm);

#endif /* _CMAN_KEEP_H */
