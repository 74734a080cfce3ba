/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Checkpoints of the protocol state, for a user-space daemon that may restart while its node
 * remains a member. The kernel module does not use checkpoints.
 *
 * The caller saves a checkpoint after each event that changed the state, and does so before
 * performing any of the event's actions (see config.single_decision). Every promise and vote is
 * thus saved before it is sent, and the restarted daemon can continue as the same Paxos acceptor.
 * Reachability, joiners, pending fences and the leader are not saved; the restarted daemon
 * rediscovers them. The caller resubmits undelivered local messages.
 */
#ifndef _CMAN_PROTO_CHECKPOINT_H
#define _CMAN_PROTO_CHECKPOINT_H

#include "sm.h"

/* Maximum checkpoint size: two views of 64 nodes with their nodelists, batches and counters. */
#define CMAN_CHECKPOINT_MAX	(2 * (5163 + 1878) + CMAN_RING_BYTES + 128)

/* A summary of the state at the last checkpoint, used to decide whether a new one is needed. */
struct cman_checkpoint_mark {
	enum cman_role role;
	u64 slot;
	u64 nodelist;
	/* this node can store nodelists; the caller must persist this flag */
	bool can_store;
	u32 nr_responses;
	u64 promised;
	u64 accepted;
	cman_set ended;
	struct cman_form_ballot form_promised;
	struct cman_form_ballot form_accepted;
};

void cman_checkpoint_summarize_state(const struct cman_sm *sm, struct cman_checkpoint_mark *mark);
bool cman_checkpoint_is_needed(const struct cman_sm *sm, const struct cman_checkpoint_mark *mark);

/*
 * Write a checkpoint to @buf and return its length, or 0 if @max is too small. The checkpoint
 * includes the recent decisions, so that the restarted daemon can send them to lagging members.
 */
size_t cman_checkpoint_save(struct cman_sm *sm, u8 *buf, size_t max);

/**
 * cman_checkpoint_restore() - resume from the checkpoint of a previous process
 * @sm: initialized by cman_sm_init() with the same incarnation. If the previous process had set
 *      @sm->reconfig.stored, the caller must restore that field (to 1 if the value is unknown).
 * @buf: the last checkpoint; includes the nodelist, except for nodelist version 0
 * @len: length of @buf
 * @now_ms: current time, on the clock used for events
 * @random: initial cookie, so that cookies of the previous process are not reused
 *
 * Return: CMAN_DROP_NONE on success. Otherwise the checkpoint is invalid or belongs to another
 * format version or incarnation, and @sm must be discarded.
 */
enum cman_drop cman_checkpoint_restore(struct cman_sm *sm, const u8 *buf, size_t len,
				       u64 now_ms, u64 random);

/*
 * Return the last decided Paxos value, or NULL. The caller needs this value if the previous daemon
 * process exited before it could deliver or publish the value. If the value is a view,
 * cman_checkpoint_get_view() decodes it.
 */
const u8 *cman_checkpoint_last_decision(const struct cman_sm *sm, u32 *len);
void cman_checkpoint_get_view(const struct cman_sm *sm, struct cman_view *view);

/*
 * Return true if this node is an active member and is quorate now, even if CMAN_ACT_QUORATE has not
 * been emitted yet.
 */
bool cman_checkpoint_self_is_quorate(const struct cman_sm *sm);
/* True if this node is a member, and a live peer has a newer view than the restored one. */
bool cman_checkpoint_view_is_outdated(const struct cman_sm *sm);

#endif /* _CMAN_PROTO_CHECKPOINT_H */
