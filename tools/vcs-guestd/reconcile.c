// SPDX-License-Identifier: GPL-2.0-only
/* See step.h. */
#include <string.h>
#include "guest_list.h"
#include "reconcile.h"

#define SHUT_DOWN_MS	120000
#define BROKEN_MS	30000	/* libvirt has given up the peer of a migration by then */

#define NOTHING		((struct step){ 0 })
#define SAY(kind)	((struct step){ .word = (kind) })
#define ENDED(sight)	((struct step){ .word = WORD_ENDED, .number = (sight) })

static bool has_qemu(const struct facts *facts)
{
	return facts->look.sight >= SIGHT_BETWEEN;
}

static bool is_done(const struct facts *facts, enum job_kind job)
{
	return facts->done & JOB_BIT(job);
}

static bool has_failed(const struct facts *facts, enum job_kind job)
{
	return facts->failed & JOB_BIT(job);
}

static bool is_due(const struct facts *facts, enum job_kind job)
{
	return !is_done(facts, job) && !has_failed(facts, job);
}

static struct step once(const struct facts *facts, enum job_kind job)
{
	return (struct step){ .job = is_due(facts, job) ? job : JOB_NONE };
}

static struct step as_stranger(const struct guest *guest, const struct facts *facts,
			       uint32_t nodeid, bool unsure)
{
	/* A start that the hook has refused is "between" for a moment. */
	if (facts->look.sight == SIGHT_RUNNING || (has_qemu(facts) && unsure))
		return guest_may_come(guest, nodeid) ? SAY(WORD_HAS) : NOTHING;
	if (unsure)
		return SAY(WORD_GONE);
	/* Nobody is to edit an old definition here. */
	if (!has_qemu(facts) && facts->look.sight != SIGHT_ABSENT &&
	    guest->state >= GUEST_STOPPED && !guest->removed)
		return once(facts, JOB_UNDEFINE);
	return NOTHING;
}

/* A paused QEMU whose peer is gone. It must not go on: the peer may have written. */
static bool is_stranded(const struct guest *guest, const struct facts *facts)
{
	return (guest->state == GUEST_MOVES || guest->state == GUEST_ARRIVES) && !guest->other &&
	       facts->age_ms >= BROKEN_MS;
}

static struct step take(const struct guest *guest, const struct facts *facts)
{
	bool taken = is_done(facts, JOB_TAKE);

	if (facts->look.sight == SIGHT_BETWEEN)
		return is_stranded(guest, facts) ? once(facts, JOB_DESTROY) : NOTHING;
	/* What libvirt says of its end may be of an earlier stay, or of a broken migration. */
	if (!has_qemu(facts) && (guest->other || guest->state == GUEST_ARRIVES))
		return ENDED(taken && guest->state == GUEST_ARRIVES ? facts->look.sight :
			     SIGHT_ABSENT);
	if (taken)
		return SAY(has_qemu(facts) ? WORD_RUNS : WORD_TAKEN);
	if (has_failed(facts, JOB_TAKE) && !has_qemu(facts))
		return SAY(WORD_REFUSE);
	return once(facts, JOB_TAKE);
}

static struct step while_stopped(const struct guest *guest, const struct facts *facts,
				 const struct self *self)
{
	if (has_qemu(facts))
		return facts->look.sight == SIGHT_RUNNING ? SAY(WORD_RUNS) : NOTHING;
	if (guest->other || facts->look.sight == SIGHT_ABSENT)
		return ENDED(SIGHT_ABSENT);
	if (has_failed(facts, JOB_START))
		return SAY(WORD_REFUSE);
	if (guest->placed && guest_may_start(guest, self->nodeid) && !self->drains)
		return once(facts, JOB_START);
	return once(facts, JOB_SAVE);
}

static uint32_t drain_target(const struct table *table, const struct guest *guest,
			     const struct facts *facts)
{
	return place_pick(table, guest, facts->tried | table_bit(table, guest->host));
}

bool step_drain_is_blocked(const struct table *table, const struct guest *guest,
			   const struct facts *facts, const struct self *self)
{
	return self->drains && !self->forced && !facts->may_shut_down &&
	       guest->host == self->nodeid && guest->state == GUEST_RUNS &&
	       !drain_target(table, guest, facts);
}

static struct step drain(const struct table *table, const struct guest *guest,
			 const struct facts *facts, const struct self *self)
{
	uint32_t target;

	if (guest->state == GUEST_STOPS && facts->age_ms >= SHUT_DOWN_MS)
		return self->drains ? once(facts, JOB_DESTROY) : SAY(WORD_RUNS);
	if (!self->drains)
		return NOTHING;
	if (guest->state == GUEST_STOPS)
		return once(facts, JOB_SHUT_DOWN);
	if (self->migrates || step_drain_is_blocked(table, guest, facts, self))
		return NOTHING;
	target = drain_target(table, guest, facts);
	return target ? (struct step){ .job = JOB_MIGRATE, .number = target } : SAY(WORD_STOPS);
}

/* Another host may take the guest next, and needs what it wrote to its firmware state last. */
static bool needs_final_save(const struct guest *guest, const struct facts *facts)
{
	return (facts->look.sight == SIGHT_SHUT_DOWN || facts->look.sight == SIGHT_CRASHED) &&
	       !guest->other && !facts->look.disks_lost && is_due(facts, JOB_SAVE);
}

static struct step while_running(const struct table *table, const struct guest *guest,
				 const struct facts *facts, const struct self *self)
{
	enum sight sight = facts->look.sight;

	if (sight == SIGHT_CRASHED && has_failed(facts, JOB_START) && !guest->other)
		return SAY(WORD_REFUSE);
	if (!has_qemu(facts))
		return needs_final_save(guest, facts) ? once(facts, JOB_SAVE) : ENDED(sight);
	if (sight == SIGHT_BETWEEN && guest->state == GUEST_STOPS)
		return once(facts, JOB_DESTROY);
	if (sight == SIGHT_BETWEEN)
		return is_stranded(guest, facts) ? SAY(WORD_STOPS) : NOTHING;
	/* A person has started it, or it has outlived a migration that broke. */
	if (!guest->wanted || (guest->state == GUEST_MOVES && !guest->other))
		return SAY(WORD_RUNS);
	if (is_due(facts, JOB_SAVE))
		return once(facts, JOB_SAVE);
	if (guest->other)
		return NOTHING;
	/* Without its disks it can neither shut down nor migrate. */
	if (facts->look.disks_lost)
		return guest->state == GUEST_STOPS ? once(facts, JOB_DESTROY) : SAY(WORD_STOPS);
	return drain(table, guest, facts, self);
}

static struct step as_host(const struct table *table, const struct guest *guest,
			   const struct facts *facts, const struct self *self)
{
	if (guest->removed)
		return is_done(facts, JOB_ERASE) ? SAY(WORD_FORGET) : once(facts, JOB_ERASE);
	if (guest->state < GUEST_STOPPED)
		return take(guest, facts);
	if (guest->state == GUEST_STOPPED)
		return while_stopped(guest, facts, self);
	return while_running(table, guest, facts, self);
}

static bool has_news(const struct guest *guest, const struct facts *facts)
{
	if (facts->look.memory_mib && facts->look.memory_mib != guest->memory_mib)
		return true;
	/* The table keeps why a guest could not start, until it has. */
	if (!*facts->trouble && !has_qemu(facts) && guest_should_run(guest))
		return false;
	return strcmp(facts->trouble, guest->trouble);
}

struct step step_next(const struct table *table, const struct guest *guest,
		      const struct facts *facts, const struct self *self)
{
	struct step step;

	if (guest->other == self->nodeid)
		return has_qemu(facts) ? NOTHING : SAY(WORD_GONE);
	if (guest->host != self->nodeid)
		return as_stranger(guest, facts, self->nodeid,
				   guest->unsure & table_bit(table, self->nodeid));
	/* Before all else: no other host is to take the old disks from the file. */
	if (facts->unsaved != guest->unsaved)
		return SAY(WORD_SEEN);
	step = as_host(table, guest, facts, self);
	return !step.job && !step.word && has_news(guest, facts) ? SAY(WORD_SEEN) : step;
}
