// SPDX-License-Identifier: GPL-2.0-only
/* The Paxos state transitions. tests/model/sim/search.c checks them for every message order. */
#include "paxos.h"

bool cman_paxos_promise(struct cman_paxos *paxos, u64 ballot)
{
	if (ballot < paxos->acceptor.promised)
		return false;
	paxos->acceptor.promised = ballot;
	if (ballot != paxos->leader.ballot)
		cman_paxos_step_down(paxos);
	return true;
}

bool cman_paxos_accept(struct cman_paxos *paxos, u64 ballot, const u8 *value, u32 len)
{
	struct cman_acceptor *acceptor = &paxos->acceptor;

	if (!cman_paxos_promise(paxos, ballot))
		return false;
	acceptor->ballot = ballot;
	acceptor->len = len;
	memcpy(acceptor->value, value, len);
	return true;
}

/*
 * Matching the ballot and slot identifies the decided value without comparing its contents, because
 * only one value is proposed per ballot and slot.
 */
bool cman_paxos_accepted_value_is_decided(const struct cman_paxos *paxos, u64 ballot, u64 slot)
{
	return slot == paxos->slot + 1 && ballot == paxos->acceptor.ballot;
}

bool cman_paxos_prepare(struct cman_paxos *paxos)
{
	const struct cman_acceptor *acceptor = &paxos->acceptor;
	struct cman_leader *leader = &paxos->leader;

	leader->ballot_nr++;
	leader->ballot = (u64)leader->ballot_nr << 32 | paxos->nodeid;
	if (!cman_paxos_promise(paxos, leader->ballot))
		return false;
	leader->phase = CMAN_PREPARING;
	leader->proposing = false;
	leader->decided = 0;
	leader->answered = cman_bit(paxos->self);
	leader->best = acceptor->ballot;
	leader->len = acceptor->len;
	memcpy(leader->value, acceptor->value, acceptor->len);
	return true;
}

bool cman_paxos_recv_promise(struct cman_paxos *paxos, u32 index, u64 ballot,
			     u64 accepted, const u8 *value, u32 len)
{
	struct cman_leader *leader = &paxos->leader;

	if (leader->phase != CMAN_PREPARING || ballot != leader->ballot)
		return false;
	if (accepted > leader->best) {
		leader->best = accepted;
		leader->len = len;
		memcpy(leader->value, value, len);
	}
	leader->answered |= cman_bit(index);
	return true;
}

u64 cman_paxos_become_leader(struct cman_paxos *paxos)
{
	u64 best = paxos->leader.best;

	paxos->leader.phase = CMAN_LEADING;
	paxos->leader.best = 0;
	return best;
}

bool cman_paxos_propose(struct cman_paxos *paxos)
{
	struct cman_leader *leader = &paxos->leader;

	if (!cman_paxos_accept(paxos, leader->ballot, leader->value, leader->len))
		return false;
	leader->proposing = true;
	leader->answered = cman_bit(paxos->self);
	return true;
}

bool cman_paxos_recv_accepted(struct cman_paxos *paxos, u32 index, u64 ballot)
{
	struct cman_leader *leader = &paxos->leader;

	if (leader->phase != CMAN_LEADING || !leader->proposing ||
	    ballot != leader->ballot)
		return false;
	leader->answered |= cman_bit(index);
	return true;
}

bool cman_paxos_recv_nack(struct cman_paxos *paxos, u64 ballot)
{
	cman_paxos_observe_ballot(paxos, ballot);
	if (paxos->leader.phase == CMAN_IDLE || ballot <= paxos->leader.ballot)
		return false;
	cman_paxos_step_down(paxos);
	return true;
}

void cman_paxos_observe_ballot(struct cman_paxos *paxos, u64 ballot)
{
	paxos->leader.ballot_nr = max_t(u32, paxos->leader.ballot_nr, ballot >> 32);
}

void cman_paxos_step_down(struct cman_paxos *paxos)
{
	paxos->leader.phase = CMAN_IDLE;
	paxos->leader.proposing = false;
	paxos->leader.answered = 0;
}

const struct cman_decision *cman_paxos_decide_proposal(struct cman_paxos *paxos, u64 generation)
{
	struct cman_leader *leader = &paxos->leader;

	leader->decided = paxos->slot + 1;
	return cman_paxos_decide(paxos, generation, leader->value, leader->len);
}

const struct cman_decision *cman_paxos_decide(struct cman_paxos *paxos,
					      u64 generation, const u8 *value,
					      u32 len)
{
	const struct cman_decision *decided =
		cman_paxos_learn(paxos, paxos->slot + 1, generation, value, len);

	paxos->acceptor.ballot = 0;
	paxos->acceptor.len = 0;
	paxos->leader.proposing = false;
	/* Abandon phase 1, because the promises collected so far were for the slot just decided. */
	if (paxos->leader.phase == CMAN_PREPARING)
		cman_paxos_step_down(paxos);
	return decided;
}

const struct cman_decision *cman_paxos_get_decision(const struct cman_paxos *paxos, u64 slot)
{
	const struct cman_decision *decided = &paxos->ring[slot % CMAN_RING];

	return slot && decided->slot == slot ? decided : NULL;
}

const struct cman_decision *cman_paxos_learn(struct cman_paxos *paxos, u64 slot,
					     u64 generation, const u8 *value,
					     u32 len)
{
	struct cman_decision *decided = &paxos->ring[slot % CMAN_RING];

	paxos->slot = slot;
	decided->slot = slot;
	decided->generation = generation;
	decided->len = len;
	memcpy(decided->value, value, len);
	return decided;
}

void cman_paxos_reset_ballots(struct cman_paxos *paxos)
{
	cman_paxos_step_down(paxos);
	paxos->acceptor.promised = 0;
	paxos->leader.ballot_nr = 0;
	paxos->leader.ballot = 0;
	paxos->leader.best = 0;
}
