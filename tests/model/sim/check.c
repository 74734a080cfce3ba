// SPDX-License-Identifier: GPL-2.0-only
/*
 * The safety checks, which run after each relevant event. A seed fails if any of these happens:
 *
 *  - a write reaches the disk after the members of a later view, which excludes the writer,
 *    have started to write;
 *  - two different views have the same generation, unless all incarnations that saw the first
 *    view have ended;
 *  - two nodes deliver the messages of a generation in different orders, unless the incarnation
 *    that delivered them first has ended;
 *  - members that move together from one view to the next have delivered different messages;
 *  - a departed incarnation becomes a member again;
 *  - a view lacks a majority, unless all departed members left cleanly;
 *  - a first view lacks a node despite wait_for_all;
 *  - with two_node, a node is removed before a successful fence;
 *  - a node counts as fenced while its previous incarnation still writes;
 *  - a node starts to write while a node outside its view is still writing;
 *  - a death notice is applied to a running incarnation;
 *  - a minority is quorate.
 *
 * An excused witness counts as ended, because it cannot write. Any node that learns a conflicting
 * view from such a witness still fails the seed.
 */
#include <stdarg.h>
#include <stdlib.h>
#include "sim.h"

void sim_trace(struct sim *sim, const struct sim_inc *inc, const char *fmt, ...)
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

u32 sim_find_or_add_uuid(struct sim *sim, const struct vcs_uuid *uuid)
{
	u32 i;

	for (i = 0; i < sim->nr_uuids; i++)
		if (!memcmp(&sim->uuids[i], uuid, sizeof(*uuid)))
			return i;
	if (i == 256)
		abort();
	sim->uuids[i] = *uuid;
	sim->nr_uuids++;
	if (sim->form_proposers & (sim->form_proposers - 1))
		model_cover("formation race", 1);
	sim->form_proposers = 0;
	if (sim->all_down)
		model_cover("restart of all nodes", 1);
	sim->all_down = false;
	return i;
}

static bool view_contains(const struct sim_view *view, u32 node, u64 incarnation)
{
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		if (view->nodes[i] == node && view->incarnations[i] == incarnation)
			return true;
	return false;
}

static struct sim_inc *find_incarnation(struct sim *sim, u32 node, u64 incarnation)
{
	u32 i;

	for (i = sim->nr_incs; i-- > 0;)
		if (sim->incs[i]->node == node && sim->incs[i]->incarnation == incarnation)
			return sim->incs[i];
	return NULL;
}

static u64 view_digest(const struct cman_view *view)
{
	u64 d = view->generation;
	u32 i;

	for (i = 0; i < view->nr_members; i++) {
		d = sim_hash64(d ^ view->members[i].nodeid);
		d = sim_hash64(d ^ view->members[i].incarnation);
		d = sim_hash64(d ^ view->members[i].joined_generation);
		d = sim_hash64(d ^ view->members[i].flags);
	}
	for (i = 0; i < view->nr_departed; i++) {
		d = sim_hash64(d ^ view->departed[i].nodeid);
		d = sim_hash64(d ^ view->departed[i].incarnation);
		d = sim_hash64(d ^ view->departed[i].reason);
	}
	return d;
}

u32 sim_node_index(const struct sim *sim, u32 nodeid)
{
	u32 n = 0;

	while (sim->config.nodes.node[n].nodeid != nodeid)
		n++;
	return n;
}

/* Returns the view that was recorded last for @generation of cluster @uuid, or NULL. */
static struct sim_view *find_view(struct sim *sim, u32 uuid, u64 generation)
{
	struct sim_view *view;

	for (view = sim->views; view; view = view->next)
		if (view->uuid == uuid && view->generation == generation)
			return view;
	return NULL;
}

/*
 * Checks that the earlier incarnations of a node that joined with VCS_MEMBER_PREV_FENCED have no
 * writes in flight. Incarnations of clusters other than @uuid are ignored.
 */
static void check_prev_incarnations_fenced(struct sim *sim, const struct sim_inc *inc, u32 uuid)
{
	u32 i;

	for (i = 0; i < inc->id; i++) {
		const struct sim_inc *old = sim->incs[i];

		if (old->node == inc->node && old->inflight && !old->fenced &&
		    !old->dropped && old->uuid == uuid)
			model_fail("incarnation %u counts as fenced, but still has I/O in flight",
				   old->id);
	}
}

/*
 * Checks that a removed incarnation does not become a member again. There is one exception: an
 * incarnation that was removed before it received its first view has never acted as a member, so it
 * may join a different cluster.
 */
static void check_view_member(struct sim *sim, const struct sim_view *now,
			      const struct vcs_member *member)
{
	struct sim_inc *inc = find_incarnation(sim, sim_node_index(sim, member->nodeid),
					       member->incarnation);

	if (!inc)
		model_fail("the view contains an unknown incarnation");
	/* A storage-fenced node or an excused witness may publish more views, but cannot write. */
	if ((sim->storage_fence && inc->fenced) || inc->excused)
		return;
	if (inc->departed && (inc->departed->uuid == now->uuid ||
			      (inc->uuid != ~0U &&
			       inc->uuid != now->uuid)))
		model_fail("incarnation %u is a member again after its removal", inc->id);
	if ((member->flags & VCS_MEMBER_PREV_FENCED) &&
	    member->joined_generation == now->generation)
		check_prev_incarnations_fenced(sim, inc, now->uuid);
}

/* With two_node, a node is removed only if it was fenced, or restarted with no I/O in flight. */
static void check_two_node_removal(struct sim *sim, const struct vcs_departed *departed)
{
	struct sim_inc *inc = find_incarnation(sim, sim_node_index(sim, departed->nodeid),
					       departed->incarnation);
	u32 i;

	if (!inc || inc->fenced || departed->reason == VCS_LEAVE_CLEAN)
		return;
	for (i = inc->id + 1; i < sim->nr_incs; i++)
		if (sim->incs[i]->node == inc->node && (!inc->inflight || inc->dropped))
			return;
	model_fail("incarnation %u was removed without a fence", inc->id);
}

static void check_new_view(struct sim *sim, const struct sim_view *now,
			   const struct cman_view *view)
{
	bool two_node = sim->config.two_node && view->expected_votes == 2;
	bool clean = view->generation > 1;
	u32 i;

	for (i = 0; i < view->nr_departed; i++) {
		if (view->departed[i].reason != VCS_LEAVE_CLEAN)
			clean = false;
		if (two_node)
			check_two_node_removal(sim, &view->departed[i]);
	}
	for (i = 0; i < now->nr_members; i++)
		check_view_member(sim, now, &view->members[i]);
	if (view->generation == 1 && now->nr_members != sim->n &&
	    !sim->reconfig && (two_node || sim->config.wait_for_all))
		model_fail("the cluster formed with only %u of %u nodes", now->nr_members, sim->n);
	if (!clean && view->nr_departed && !two_node && !sim->reconfig && !now->is_majority)
		model_fail("generation %llu was decided without a majority",
			   (unsigned long long)now->generation);
}

void sim_check_dying_members(struct sim *sim, const struct sim_inc *inc)
{
	u32 i;

	cman_for_each(i, inc->sm->detect.dying) {
		const struct cman_entry *entry = cman_member_entry(inc->sm, i);

		if (find_incarnation(sim, sim_node_index(sim, entry->nodeid),
				     entry->incarnation)->up)
			model_fail("incarnation %u takes running node %u for dying", inc->id,
				   entry->nodeid);
	}
}

void sim_check_quorate(struct sim *sim, const struct sim_inc *inc)
{
	const struct sim_view *view = inc->core->info;
	const struct cman_view *published = &inc->core->view;
	u64 machines = 0;
	u32 votes = 0, i;

	for (i = 0; i < view->nr_members; i++) {
		machines |= BIT_ULL(view->nodes[i]);
		votes += published->members[i].votes;
	}
	model_cover("quorate with half of the votes",
		    published->tie_breaker && votes < published->quorum);
	/* The members also have quorum if they are a majority of a forced or adopted nodelist. */
	if (!(sim->reconfig ? published->quorum == 1 : sim->config.two_node) &&
	    !view->is_majority && !sim_is_majority(sim, &inc->nodelist, machines))
		model_fail("incarnation %u is quorate in a minority", inc->id);
}

static void mark_departed(struct sim *sim, const struct sim_view *now, const struct cman_view *view)
{
	u32 i;

	for (i = 0; i < view->nr_departed; i++) {
		struct sim_inc *inc =
			find_incarnation(sim, sim_node_index(sim, view->departed[i].nodeid),
					 view->departed[i].incarnation);

		if (inc)
			inc->departed = now;
	}
}

static struct sim_view *add_view(struct sim *sim, const struct sim_inc *inc, u32 uuid,
				 const struct cman_view *view)
{
	struct sim_view *now = calloc(1, sizeof(*now));
	u32 i;

	if (!now)
		abort();
	now->uuid = uuid;
	now->generation = view->generation;
	now->nr_members = view->nr_members;
	for (i = 0; i < view->nr_members; i++) {
		now->nodes[i] = sim_node_index(sim, view->members[i].nodeid);
		now->incarnations[i] = view->members[i].incarnation;
		if (view->generation == 1 || view->members[i].flags & VCS_MEMBER_PREV_FENCED)
			sim->founders[uuid] |= BIT_ULL(now->nodes[i]);
	}
	now->digest = view_digest(view);
	now->is_majority = inc->is_majority;
	now->next = sim->views;
	sim->views = now;
	model_cover("view", 1);
	check_new_view(sim, now, view);
	mark_departed(sim, now, view);
	return now;
}

/* Forgets @view. Call only if all incarnations that saw the view have ended. */
static void discard_view(struct sim *sim, const struct sim_view *view)
{
	u32 i;

	for (i = 0; i < sim->nr_incs; i++) {
		const struct sim_view *in = sim->incs[i]->departed;

		if (in && in->uuid == view->uuid && in->generation >= view->generation)
			sim->incs[i]->departed = NULL;
	}
	model_cover("generation reused after its members died", 1);
}

static bool history_counts(const struct sim_inc *inc)
{
	return inc->up && !inc->fenced && !inc->excused;
}

/* Returns true if every incarnation that published @view has ended, or was fenced or excused. */
static bool view_members_have_ended(const struct sim *sim, const struct sim_view *view)
{
	u32 i;

	for (i = 0; i < view->nr_publishers; i++)
		if (history_counts(sim->incs[view->publishers[i]]))
			return false;
	return true;
}

static bool admits_a_node(const struct cman_view *view)
{
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		if (view->members[i].joined_generation == view->generation)
			return true;
	return false;
}

/*
 * Called for each @member of a new view that admits a node. If @member is an excused witness, its
 * history counts again, so no member of the history that replaced it may be left.
 */
static void revive_abandoned_history(struct sim *sim, const struct vcs_member *member)
{
	struct sim_inc *inc = find_incarnation(sim, sim_node_index(sim, member->nodeid),
					       member->incarnation);
	const struct sim_view *view;

	if (!inc || !inc->excused)
		return;
	for (view = sim->views; view && inc->departed; view = view->next)
		if (view->uuid == inc->uuid && view->generation >= inc->departed->generation &&
		    !view_contains(view, inc->node, inc->incarnation) &&
		    !view_members_have_ended(sim, view))
			model_fail("witness %u continues an abandoned history", inc->id);
	model_cover("witness continues after fencing the survivors", !!inc->departed);
	inc->departed = NULL;
	inc->excused = false;
}

/*
 * A storage-fenced incarnation keeps running, and can still publish a view that discard_view() has
 * discarded. Returns the recorded view that matches @view, or @newest if none matches.
 */
static struct sim_view *find_discarded_view(struct sim_view *newest, const struct cman_view *view)
{
	struct sim_view *old;

	for (old = newest; old; old = old->next)
		if (old->uuid == newest->uuid && old->generation == view->generation &&
		    old->digest == view_digest(view))
			return old;
	return newest;
}

/* Members that enter a view together must have delivered the same messages in the old view. */
static void check_virtual_synchrony(struct sim_inc *inc, struct sim_view *now)
{
	struct sim_core *core = inc->core;

	if (!core->joined)
		return;
	if (now->has_prev_digest && now->msg_digest != core->msg_digest)
		model_fail("incarnation %u delivered different messages before generation %llu",
			   inc->id, (unsigned long long)now->generation);
	now->has_prev_digest = true;
	now->msg_digest = core->msg_digest;
}

static void check_view_sequence(struct sim_inc *inc, u32 uuid, const struct cman_view *view)
{
	bool found = false;
	u32 i;

	for (i = 0; i < view->nr_members; i++) {
		if (view->members[i].incarnation == inc->incarnation)
			found = true;
		if (i && view->members[i].nodeid <= view->members[i - 1].nodeid)
			model_fail("the members of a view are not sorted by node ID");
	}
	if (!found)
		model_fail("incarnation %u received a view that does not contain it", inc->id);
	if (!inc->core->joined)
		return;
	if (inc->uuid != uuid || view->generation != inc->core->view.generation + 1)
		model_fail("incarnation %u received generation %llu after generation %llu", inc->id,
			   (unsigned long long)view->generation,
			   (unsigned long long)inc->core->view.generation);
}

void sim_check_view(struct sim *sim, struct sim_inc *inc, const struct cman_view *view)
{
	u32 uuid = sim_find_or_add_uuid(sim, &view->uuid), i;
	struct sim_view *now = find_view(sim, uuid, view->generation);

	sim_trace(sim, inc, "view %u.%llu with %u members", uuid,
		  (unsigned long long)view->generation, view->nr_members);
	for (i = 0; i < view->nr_members; i++)
		sim_trace(sim, inc, "    member node %u, incarnation %04x%s",
			  view->members[i].nodeid,
			  (unsigned int)view->members[i].incarnation & 0xffff,
			  view->members[i].flags ? " prev_fenced" : "");
	for (i = 0; i < view->nr_departed; i++)
		sim_trace(sim, inc, "    departed node %u, incarnation %04x, reason %u",
			  view->departed[i].nodeid,
			  (unsigned int)view->departed[i].incarnation & 0xffff,
			  view->departed[i].reason);
	if (sim->lone_node && view->generation == 1 && !sim_may_form_cluster(sim, inc))
		model_fail("incarnation %u formed a second cluster", inc->id);
	check_view_sequence(inc, uuid, view);
	if (inc->fenced || inc->excused)
		now = find_discarded_view(now, view);
	if ((!now || now->digest != view_digest(view)) && admits_a_node(view))
		for (i = 0; i < view->nr_members; i++)
			revive_abandoned_history(sim, &view->members[i]);
	if (now && now->digest != view_digest(view)) {
		if (!view_members_have_ended(sim, now))
			model_fail("incarnation %u: conflicting view %u.%llu", inc->id,
				   uuid, (unsigned long long)view->generation);
		discard_view(sim, now);
		now = NULL;
	}
	if (!now)
		now = add_view(sim, inc, uuid, view);
	check_virtual_synchrony(inc, now);
	if (now->nr_publishers < 32)
		now->publishers[now->nr_publishers++] = inc->id;
	inc->uuid = uuid;
	inc->core->info = now;
}

/* Returns true if a running incarnation other than @except delivered message @n of @view. */
static bool delivered_by_live_node(struct sim *sim, const struct sim_view *view,
				   const struct sim_inc *except, u32 n)
{
	u32 i;

	for (i = 0; i < view->nr_publishers; i++) {
		struct sim_inc *inc = sim->incs[view->publishers[i]];

		if (inc != except && history_counts(inc) &&
		    (inc->core->info != view || inc->core->nr_msgs > n))
			return true;
	}
	return false;
}

/* Checks that all members deliver the same messages. @digest covers the view's messages so far. */
void sim_check_msg_order(struct sim *sim, struct sim_inc *inc, u64 digest)
{
	struct sim_view *view = inc->core->info;
	u32 n = inc->core->nr_msgs++;

	if (n < view->nr_log && view->log[n] == digest)
		return;
	if (n < view->nr_log && delivered_by_live_node(sim, view, inc, n))
		model_fail("incarnation %u delivered conflicting message %u in view %u.%llu",
			   inc->id, n, view->uuid, (unsigned long long)view->generation);
	if (n == view->max_log) {
		view->max_log = n ? 2 * n : 64;
		view->log = realloc(view->log, view->max_log * sizeof(*view->log));
		if (!view->log)
			abort();
	}
	view->log[n] = digest;
	view->nr_log = n + 1;
}

/*
 * Returns true if @view forbids a write that @inc issued in @generation. Such a write must not
 * reach the disk after the members of @view have started to write.
 */
static bool view_forbids_writes(const struct sim *sim, const struct sim_view *view,
				const struct sim_inc *inc, u64 generation)
{
	if (view_contains(view, inc->node, inc->incarnation))
		return false;
	if (view->uuid == inc->uuid)
		return view->generation > generation;
	/*
	 * Exempt sim->founders: on joining, these nodes reported that their earlier I/O had
	 * stopped.
	 */
	return view->uuid > inc->uuid &&
	       !(sim->founders[view->uuid] & BIT_ULL(inc->node));
}

/* Returns true if @inc belongs to a cluster other than that of @view, whether older or newer. */
static bool is_in_other_cluster(const struct sim_view *view, const struct sim_inc *inc)
{
	return view->uuid != inc->uuid &&
	       !view_contains(view, inc->node, inc->incarnation);
}

/* Called when the "fs" listener of @inc starts, which allows @inc to write. */
void sim_check_fs_start(struct sim *sim, struct sim_inc *inc)
{
	const struct sim_view *view = inc->core->info;
	u32 i;

	for (i = 0; i < sim->n; i++) {
		const struct sim_inc *other = sim_current_incarnation(sim, i);

		if (other && !other->fenced && other->core->writing &&
		    (is_in_other_cluster(view, other) ||
		     view_forbids_writes(sim, view, other, other->core->write_generation)))
			model_fail("incarnation %u starts while incarnation %u is still writing",
				   inc->id, other->id);
	}
	inc->core->info->started = true;
	inc->core->info->started_at = sim->now;
	inc->core->info->started_incs = sim->nr_incs;
	sim_trace(sim, inc, "starts to write in view %u.%llu", inc->uuid,
		  (unsigned long long)inc->core->view.generation);
}

static bool view_has_node(const struct sim_view *view, u32 node)
{
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		if (view->nodes[i] == node)
			return true;
	return false;
}

/*
 * Returns true if a write that @inc issued at time @begun cannot conflict with the writers of
 * @view. That requires all members of @view to have ended. In addition, either @inc was created
 * after those members last started to write, or the write was issued after they had ended.
 *
 * This case arises when a removed node keeps running and all other nodes restart. The removed node
 * may then readmit the restarted nodes, and reuse generation numbers that only their old
 * incarnations had seen.
 */
static bool write_postdates_view(const struct sim *sim, const struct sim_view *view,
				 const struct sim_inc *inc, u64 begun)
{
	u32 i;

	if (!view_members_have_ended(sim, view))
		return false;
	for (i = 0; i < view->nr_publishers && inc->id < view->started_incs; i++)
		if (sim->incs[view->publishers[i]]->ended_at >= begun)
			return false;
	return true;
}

/*
 * Called when a write reaches the disk. @inc issued the write at time @begun, in the view of
 * @generation. Fail if the members of a view that excludes @inc have already started to write,
 * because those members assume that @inc has been fenced.
 */
void sim_check_write(struct sim *sim, struct sim_inc *inc, u64 generation, u64 begun)
{
	const struct sim_view *view;

	for (view = sim->views; view; view = view->next) {
		/*
		 * A view of an older cluster also forbids the write if the view omits @inc's node
		 * and one of its members started to write while the write was in flight.
		 */
		bool older = view->uuid < inc->uuid &&
			     view->started_at > begun &&
			     !view_has_node(view, inc->node);

		if (!view->started || write_postdates_view(sim, view, inc, begun) ||
		    (!older && !view_forbids_writes(sim, view, inc, generation)))
			continue;
		model_fail("node %u wrote in view %u.%llu after others started in view %u.%llu",
			   sim->config.nodes.node[inc->node].nodeid, inc->uuid,
			   (unsigned long long)generation, view->uuid,
			   (unsigned long long)view->generation);
	}
}
