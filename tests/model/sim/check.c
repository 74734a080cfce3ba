// SPDX-License-Identifier: GPL-2.0-only
/*
 * What must never happen, looked at whenever something could have broken it:
 *
 *  - a write reaches the disk after others, in a later view without the
 *    writer, were allowed to start: never two sides without a fence;
 *  - two versions of one generation, unless every incarnation that was told
 *    the first one has ended;
 *  - two orders of the records of one generation, with the same exception;
 *  - members that pass together from one view to the next delivered the same
 *    records in the same order;
 *  - an incarnation that departed comes back;
 *  - a view that its members' votes cannot carry, unless all left cleanly;
 *  - a first view without everyone, where it must wait for all;
 *  - with two_node, a removal before a fence was successful;
 *  - an incarnation that counts as fenced, while the one before still writes;
 *  - a gate that opens beside one that should be shut, and a quorate minority.
 */
#include <stdarg.h>
#include <stdlib.h>
#include "sim.h"

void sim_say(struct sim *sim, const struct sim_inc *inc, const char *fmt, ...)
{
	va_list args;

	if (!model_verbose)
		return;
	printf("%8llu", (unsigned long long)sim->now);
	if (inc)
		printf("  node %u %04x:", sim->config.nodes.node[inc->node].nodeid,
		       (unsigned int)inc->incarnation & 0xffff);
	putchar(' ');
	va_start(args, fmt);
	vprintf(fmt, args);
	va_end(args);
	putchar('\n');
}

u32 sim_lifetime(struct sim *sim, const struct vcs_uuid *lifetime)
{
	u32 i;

	for (i = 0; i < sim->nr_lifetimes; i++)
		if (!memcmp(&sim->lifetimes[i], lifetime, sizeof(*lifetime)))
			return i;
	if (i == 256)
		abort();
	sim->lifetimes[i] = *lifetime;
	sim->nr_lifetimes++;
	if (sim->form_proposers & (sim->form_proposers - 1))
		model_cover("formation race", 1);
	sim->form_proposers = 0;
	if (sim->all_down)
		model_cover("restart of all nodes", 1);
	sim->all_down = false;
	return i;
}

static bool contains(const struct sim_view *view, u32 node, u64 incarnation)
{
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		if (view->nodes[i] == node &&
		    view->incarnations[i] == incarnation)
			return true;
	return false;
}

static struct sim_inc *find_inc(struct sim *sim, u32 node, u64 incarnation)
{
	u32 i;

	for (i = sim->nr_incs; i-- > 0;)
		if (sim->incs[i]->node == node &&
		    sim->incs[i]->incarnation == incarnation)
			return sim->incs[i];
	return NULL;
}

static u64 view_digest(const struct cman_view *view)
{
	u64 d = view->generation;
	u32 i;

	for (i = 0; i < view->nr_members; i++) {
		d = sim_mix(d ^ view->members[i].nodeid);
		d = sim_mix(d ^ view->members[i].incarnation);
		d = sim_mix(d ^ view->members[i].joined_generation);
		d = sim_mix(d ^ view->members[i].flags);
	}
	for (i = 0; i < view->nr_departed; i++) {
		d = sim_mix(d ^ view->departed[i].nodeid);
		d = sim_mix(d ^ view->departed[i].incarnation);
		d = sim_mix(d ^ view->departed[i].reason);
	}
	return d;
}

u32 sim_node(const struct sim *sim, u32 nodeid)
{
	u32 n = 0;

	while (sim->config.nodes.node[n].nodeid != nodeid)
		n++;
	return n;
}

/* The newest version of that generation. */
static struct sim_view *find_view(struct sim *sim, u32 lifetime,
				  u64 generation)
{
	struct sim_view *view;

	for (view = sim->views; view; view = view->next)
		if (view->uuid == lifetime &&
		    view->generation == generation)
			return view;
	return NULL;
}

/*
 * Writes of the incarnations before it that could still reach the disk. Of those in
 * other lifetimes it states what a founder does.
 */
static void check_settled(struct sim *sim, const struct sim_inc *inc,
			  u32 lifetime)
{
	u32 i;

	for (i = 0; i < inc->id; i++) {
		const struct sim_inc *old = sim->incs[i];

		if (old->node == inc->node && old->inflight && !old->fenced &&
		    !old->dropped && old->uuid == lifetime)
			model_fail("incarnation %u counts as fenced, incarnation %u writes",
				   inc->id, old->id);
	}
}

/*
 * Whoever was let in and never heard of it has no history: it may found
 * another lifetime and stay in it, but not come back in this one.
 */
static void check_member(struct sim *sim, const struct sim_view *now,
			 const struct vcs_member *member)
{
	struct sim_inc *inc = find_inc(sim, sim_node(sim, member->nodeid),
				       member->incarnation);

	if (!inc)
		model_fail("a member that never lived");
	/* Cut off, it runs on in a history of its own, and writes nothing. */
	if (sim->cuts_only && inc->fenced)
		return;
	if (inc->departed && (inc->departed->uuid == now->uuid ||
			      (inc->uuid != ~0U &&
			       inc->uuid != now->uuid)))
		model_fail("incarnation %u is a member again", inc->id);
	if ((member->flags & VCS_MEMBER_PREV_FENCED) &&
	    member->joined_generation == now->generation)
		check_settled(sim, inc, now->uuid);
}

/* Of two, one goes only when it is off, or back and harmless. */
static void check_removal(struct sim *sim, const struct vcs_departed *gone)
{
	struct sim_inc *inc = find_inc(sim, sim_node(sim, gone->nodeid),
				       gone->incarnation);
	u32 i;

	if (!inc || inc->fenced || gone->reason == VCS_LEAVE_CLEAN)
		return;
	for (i = inc->id + 1; i < sim->nr_incs; i++)
		if (sim->incs[i]->node == inc->node &&
		    (!inc->inflight || inc->dropped))
			return;
	model_fail("incarnation %u is removed, and was not fenced", inc->id);
}

static void check_first(struct sim *sim, const struct sim_view *now,
			const struct cman_view *view)
{
	bool clean = view->generation > 1, two_node = sim->config.two_node;
	u32 i;

	for (i = 0; i < view->nr_departed; i++) {
		if (view->departed[i].reason != VCS_LEAVE_CLEAN)
			clean = false;
		if (two_node)
			check_removal(sim, &view->departed[i]);
	}
	for (i = 0; i < now->nr_members; i++)
		check_member(sim, now, &view->members[i]);
	if (view->generation == 1 && now->nr_members != sim->n &&
	    !sim->tables && (two_node || sim->config.wait_for_all))
		model_fail("formed by %u of %u", now->nr_members, sim->n);
	if (!clean && view->nr_departed && !two_node && !sim->tables && !now->is_majority)
		model_fail("generation %llu without a majority",
			   (unsigned long long)now->generation);
}

void sim_check_quorate(struct sim *sim, const struct sim_inc *inc)
{
	const struct sim_view *view = inc->core->info;
	u64 machines = 0;
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		machines |= BIT_ULL(view->nodes[i]);
	/* A forced table holds for the view that is there. */
	if (!sim->config.two_node && !(sim->tables && inc->core->view.quorum == 1) &&
	    !view->is_majority &&
	    !(inc->table.forced && sim_is_majority(sim, &inc->table, machines)))
		model_fail("incarnation %u is quorate in a minority", inc->id);
}

static void mark_departed(struct sim *sim, const struct sim_view *now,
			  const struct cman_view *view)
{
	u32 i;

	for (i = 0; i < view->nr_departed; i++) {
		struct sim_inc *inc =
			find_inc(sim, sim_node(sim, view->departed[i].nodeid),
				 view->departed[i].incarnation);

		if (inc)
			inc->departed = now;
	}
}

static struct sim_view *add_view(struct sim *sim, const struct sim_inc *inc, u32 lifetime,
				 const struct cman_view *view)
{
	struct sim_view *now = calloc(1, sizeof(*now));
	u32 i;

	if (!now)
		abort();
	now->uuid = lifetime;
	now->generation = view->generation;
	now->nr_members = view->nr_members;
	for (i = 0; i < view->nr_members; i++) {
		now->nodes[i] = sim_node(sim, view->members[i].nodeid);
		now->incarnations[i] = view->members[i].incarnation;
		if (view->generation == 1 ||
		    view->members[i].flags & VCS_MEMBER_PREV_FENCED)
			sim->founders[lifetime] |= BIT_ULL(now->nodes[i]);
	}
	now->digest = view_digest(view);
	now->is_majority = inc->is_majority;
	now->next = sim->views;
	sim->views = now;
	model_cover("view", 1);
	check_first(sim, now, view);
	mark_departed(sim, now, view);
	return now;
}

/* What only the dead were told did not happen. */
static void forget(struct sim *sim, const struct sim_view *view)
{
	u32 i;

	for (i = 0; i < sim->nr_incs; i++) {
		const struct sim_view *in = sim->incs[i]->departed;

		if (in && in->uuid == view->uuid &&
		    in->generation >= view->generation)
			sim->incs[i]->departed = NULL;
	}
	model_cover("generation reused after its members died", 1);
}

/* Every incarnation that was told this version has ended. */
static bool forgotten(const struct sim *sim, const struct sim_view *view)
{
	u32 i;

	for (i = 0; i < view->nr_publishers; i++)
		if (sim->incs[view->publishers[i]]->up &&
		    !sim->incs[view->publishers[i]]->fenced)
			return false;
	return true;
}

/* A fenced incarnation may run on, and be told a version that was forgotten meanwhile. */
static struct sim_view *told_late(struct sim_view *newest, const struct cman_view *view)
{
	struct sim_view *old;

	for (old = newest; old; old = old->next)
		if (old->uuid == newest->uuid && old->generation == view->generation &&
		    old->digest == view_digest(view))
			return old;
	return newest;
}

/* Of those who come to this very view from the one before. */
static void check_passage(struct sim_inc *inc, struct sim_view *now)
{
	struct sim_core *core = inc->core;

	if (!core->joined)
		return;
	if (now->passed && now->records != core->records)
		model_fail("incarnation %u delivered other records before %llu", inc->id,
			   (unsigned long long)now->generation);
	now->passed = true;
	now->records = core->records;
}

static void check_step(struct sim_inc *inc, u32 lifetime, const struct cman_view *view)
{
	bool found = false;
	u32 i;

	for (i = 0; i < view->nr_members; i++) {
		if (view->members[i].incarnation == inc->incarnation)
			found = true;
		if (i && view->members[i].nodeid <= view->members[i - 1].nodeid)
			model_fail("members not sorted");
	}
	if (!found)
		model_fail("incarnation %u is told a view without it", inc->id);
	if (!inc->core->joined)
		return;
	if (inc->uuid != lifetime ||
	    view->generation != inc->core->view.generation + 1)
		model_fail("incarnation %u: generation %llu after %llu", inc->id,
			   (unsigned long long)view->generation,
			   (unsigned long long)inc->core->view.generation);
}

void sim_check_view(struct sim *sim, struct sim_inc *inc,
		    const struct cman_view *view)
{
	u32 lifetime = sim_lifetime(sim, &view->uuid), i;
	struct sim_view *now = find_view(sim, lifetime, view->generation);

	sim_say(sim, inc, "view %u.%llu of %u", lifetime,
		(unsigned long long)view->generation, view->nr_members);
	for (i = 0; i < view->nr_members; i++)
		sim_say(sim, inc, "    member %u %04x%s",
			view->members[i].nodeid,
			(unsigned int)view->members[i].incarnation & 0xffff,
			view->members[i].flags ? " settled" : "");
	for (i = 0; i < view->nr_departed; i++)
		sim_say(sim, inc, "    departed %u %04x reason %u",
			view->departed[i].nodeid,
			(unsigned int)view->departed[i].incarnation & 0xffff,
			view->departed[i].reason);
	if (sim->alone && view->generation == 1 && !sim_alone_may_form(sim, inc))
		model_fail("incarnation %u forms a cluster beside one that it hears",
			   inc->id);
	check_step(inc, lifetime, view);
	if (inc->fenced)
		now = told_late(now, view);
	if (now && now->digest != view_digest(view)) {
		if (!forgotten(sim, now))
			model_fail("incarnation %u: another generation %u.%llu", inc->id,
				   lifetime, (unsigned long long)view->generation);
		forget(sim, now);
		now = NULL;
	}
	if (!now)
		now = add_view(sim, inc, lifetime, view);
	check_passage(inc, now);
	if (now->nr_publishers < 32)
		now->publishers[now->nr_publishers++] = inc->id;
	inc->uuid = lifetime;
	inc->core->info = now;
}

/* Has one that has not ended delivered the @n-th record in that view? */
static bool delivered(struct sim *sim, const struct sim_view *view,
		      const struct sim_inc *but, u32 n)
{
	u32 i;

	for (i = 0; i < view->nr_publishers; i++) {
		struct sim_inc *inc = sim->incs[view->publishers[i]];

		if (inc != but && inc->up && !inc->fenced &&
		    (inc->core->info != view || inc->core->nr_records > n))
			return true;
	}
	return false;
}

/* @digest is of the records so far: one log, whoever reads it. */
void sim_check_record(struct sim *sim, struct sim_inc *inc, u64 digest)
{
	struct sim_view *view = inc->core->info;
	u32 n = inc->core->nr_records++;

	if (n < view->nr_log && view->log[n] == digest)
		return;
	if (n < view->nr_log && delivered(sim, view, inc, n))
		model_fail("incarnation %u delivered another record %u in %u.%llu",
			   inc->id, n, view->uuid,
			   (unsigned long long)view->generation);
	if (n == view->max_log) {
		view->max_log = n ? 2 * n : 64;
		view->log = realloc(view->log,
				    view->max_log * sizeof(*view->log));
		if (!view->log)
			abort();
	}
	view->log[n] = digest;
	view->nr_log = n + 1;
}

/* With @view started, may @inc, of that view, no longer write? */
static bool is_shut_out(const struct sim *sim, const struct sim_view *view,
			const struct sim_inc *inc, u64 generation)
{
	if (contains(view, inc->node, inc->incarnation))
		return false;
	if (view->uuid == inc->uuid)
		return view->generation > generation;
	/* A founder of a lifetime vouches for its own earlier incarnation. */
	return view->uuid > inc->uuid &&
	       !(sim->founders[view->uuid] & BIT_ULL(inc->node));
}

/* Nobody whose gate is open may be left out, whichever lifetime is older. */
static bool is_left_out(const struct sim_view *view,
			const struct sim_inc *inc)
{
	return view->uuid != inc->uuid &&
	       !contains(view, inc->node, inc->incarnation);
}

void sim_check_start(struct sim *sim, struct sim_inc *inc)
{
	const struct sim_view *view = inc->core->info;
	u32 i;

	for (i = 0; i < sim->n; i++) {
		const struct sim_inc *other = sim_inc_of(sim, i);

		if (other && !other->fenced && other->core->gate &&
		    (is_left_out(view, other) ||
		     is_shut_out(sim, view, other,
				 other->core->gate_generation)))
			model_fail("incarnation %u starts beside the open gate of %u",
				   inc->id, other->id);
	}
	inc->core->info->started = true;
	inc->core->info->started_at = sim->now;
	inc->core->info->started_incs = sim->nr_incs;
	sim_say(sim, inc, "starts to write in %u.%llu", inc->uuid,
		(unsigned long long)inc->core->view.generation);
}

static bool has_node(const struct sim_view *view, u32 node)
{
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		if (view->nodes[i] == node)
			return true;
	return false;
}

/*
 * Nobody can have counted on the end of an incarnation that began later, or on that of a write
 * that began when all who started had ended. Where a node is removed that runs on, and all others
 * restart at once, it may let them in again in generations that only their earlier incarnations
 * knew.
 */
static bool began_after(const struct sim *sim, const struct sim_view *view,
			const struct sim_inc *inc, u64 begun)
{
	u32 i;

	if (!forgotten(sim, view))
		return false;
	for (i = 0; i < view->nr_publishers && inc->id < view->started_incs; i++)
		if (sim->incs[view->publishers[i]]->ended_at >= begun)
			return false;
	return true;
}

/* Did others start, certain that this one would no longer write? */
void sim_check_land(struct sim *sim, struct sim_inc *inc, u64 generation,
		    u64 begun)
{
	const struct sim_view *view;

	for (view = sim->views; view; view = view->next) {
		/* Of an older lifetime, while the write was under way. */
		bool older = view->uuid < inc->uuid &&
			     view->started_at > begun &&
			     !has_node(view, inc->node);

		if (!view->started || began_after(sim, view, inc, begun) ||
		    (!older && !is_shut_out(sim, view, inc, generation)))
			continue;
		model_fail("%u of node %u wrote in %u.%llu after others started in %u.%llu",
			   inc->id, sim->config.nodes.node[inc->node].nodeid,
			   inc->uuid, (unsigned long long)generation, view->uuid,
			   (unsigned long long)view->generation);
	}
}
