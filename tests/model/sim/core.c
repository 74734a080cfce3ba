// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of the core above the provider, for what safety needs of it: the
 * table of fences from views and records, the state transfer to nodes that
 * join, and one actor. Its listeners are in group.c.
 */
#include "cman_plugin/proto/cursor.h"
#include "sim.h"

static struct sim_fence *find(struct sim_core *core, u32 nodeid,
			      u64 incarnation)
{
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].nodeid == nodeid &&
		    core->fences[i].incarnation == incarnation)
			return &core->fences[i];
	return NULL;
}

static void need_fence(struct sim_core *core, u32 nodeid, u64 incarnation)
{
	struct sim_fence *fence = find(core, nodeid, incarnation);

	if (fence)
		return;
	if (core->nr_fences == SIM_FENCES)
		model_fail("the model's table of fences is full");
	core->fences[core->nr_fences++] = (struct sim_fence){
		.nodeid = nodeid,
		.incarnation = incarnation,
	};
}

/*
 * By a record. Who joined hears of it perhaps before the transfer that still
 * lists it: so it is kept.
 */
static void settle(struct sim_core *core, u32 nodeid, u64 incarnation)
{
	struct sim_fence *fence;

	need_fence(core, nodeid, incarnation);
	fence = find(core, nodeid, incarnation);
	if (fence)
		fence->fenced = true;
}

bool sim_core_post(struct sim_inc *inc, const u8 *data, size_t len)
{
	struct sim_core *core = inc->core;

	if (core->outbox_len == SIM_OUTBOX)
		return false;
	memcpy(core->outbox[core->outbox_len], data, len);
	core->outbox_lens[core->outbox_len++] = (u32)len;
	return true;
}

static void post_fenced(struct sim_inc *inc, u32 nodeid, u64 incarnation)
{
	u8 data[13] = { SIM_REC_FENCED };

	put_unaligned_le32(nodeid, data + 1);
	put_unaligned_le64(incarnation, data + 5);
	sim_core_post(inc, data, sizeof(data));
}

/* The groups, and which fences are pending. From the member that has been there longest. */
static void post_sync(struct sim_inc *inc)
{
	struct sim_core *core = inc->core;
	u8 data[VCS_MSG_MAX];
	struct cman_writer w = { .p = data, .max = sizeof(data) };
	u32 i;

	cman_put_u8(&w, SIM_REC_SYNC);
	cman_put_u64(&w, core->view.generation);
	cman_put_u8(&w, core->whole);
	sim_groups_pack(core, &w);
	for (i = 0; i < core->nr_fences; i++) {
		const struct sim_fence *fence = &core->fences[i];

		if (fence->fenced)
			continue;
		cman_put_u32(&w, fence->nodeid);
		cman_put_u64(&w, fence->incarnation);
	}
	if (!w.error)
		sim_core_post(inc, data, w.len);
}

static bool is_oldest(const struct sim_inc *inc)
{
	const struct cman_view *view = &inc->core->view;
	const struct vcs_member *oldest = &view->members[0];
	u32 i;

	for (i = 1; i < view->nr_members; i++)
		if (view->members[i].joined_generation <
		    oldest->joined_generation)
			oldest = &view->members[i];
	return oldest->incarnation == inc->incarnation;
}

static void settle_node(struct sim_core *core, u32 nodeid)
{
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].nodeid == nodeid)
			core->fences[i].fenced = true;
}

void sim_core_view(struct sim *sim, struct sim_inc *inc,
		   const struct cman_view *view)
{
	struct sim_core *core = inc->core;
	u64 holders = sim_groups_holders(core, view);
	u32 i;

	sim_check_view(sim, inc, view);
	core->joined = true;
	core->view = *view;
	sim_groups_view(inc, view);
	core->quorum_lost = false;
	/* Formed with the others, so it knows all that they know. */
	if (view->generation == 1)
		core->whole = true;
	core->synced = false;
	core->quorate = false;
	core->outbox_len = 0;
	core->records = 0;
	core->nr_records = 0;
	for (i = 0; i < view->nr_departed; i++) {
		const struct vcs_departed *gone = &view->departed[i];

		if (gone->reason != VCS_LEAVE_CLEAN && gone->reason != VCS_LEAVE_POWERED_OFF &&
		    holders & BIT_ULL(i))
			need_fence(core, gone->nodeid, gone->incarnation);
	}
	for (i = 0; i < view->nr_fenced; i++)
		settle_node(core, view->fenced[i]);
	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].mine && !core->fences[i].fenced)
			post_fenced(inc, core->fences[i].nodeid,
				    core->fences[i].incarnation);
	for (i = 0; i < view->nr_members; i++) {
		u32 k;

		if (view->members[i].joined_generation != view->generation)
			continue;
		for (k = 0; k < sim->n; k++)
			if (sim->config.nodes.node[k].nodeid ==
			    view->members[i].nodeid)
				core->last_from[k] = 0;
		if (!(view->members[i].flags & VCS_MEMBER_PREV_FENCED))
			continue;
		model_cover("rejoin counts as fenced", 1);
		settle_node(core, view->members[i].nodeid);
	}
	if (is_oldest(inc))
		post_sync(inc);
	sim_core_submit(sim, inc);
	if (inc->up)
		sim_groups_drive(sim, inc);
}

void sim_core_quorate(struct sim *sim, struct sim_inc *inc, bool quorate)
{
	inc->core->quorate = quorate;
	inc->core->quorum_lost = !quorate;
	if (quorate)
		sim_check_quorate(sim, inc);
	sim_groups_drive(sim, inc);
}

static bool is_listed(const struct sim_fence *fence, struct cman_reader r)
{
	while (r.len) {
		u32 nodeid = cman_get_u32(&r);
		u64 incarnation = cman_get_u64(&r);

		if (nodeid == fence->nodeid &&
		    incarnation == fence->incarnation)
			return true;
	}
	return false;
}

/* G4: those who knew which fences are pending have died. The cluster forms anew. */
static void give_up(struct sim *sim, struct sim_inc *inc)
{
	struct sim_event *event;

	if (inc->core->whole)
		model_fail("incarnation %u knows more than the oldest member", inc->id);
	model_cover("fence table lost", 1);
	event = sim_post(sim, SIM_LEAVE, sim->now);
	event->inc = inc->id;
	event->a = true;
}

static void on_sync(struct sim *sim, struct sim_inc *inc, const u8 *data,
		    size_t len)
{
	struct cman_reader r = { .p = data + 1, .len = len - 1 };

	struct sim_core *core = inc->core;
	u32 known = core->nr_fences, i;

	if (cman_get_u64(&r) != core->view.generation)
		return;
	if (!cman_get_u8(&r)) {
		give_up(sim, inc);
		return;
	}
	sim_groups_take(inc, &r);
	/* What is not listed was settled before this node came. */
	for (i = 0; i < known && !core->ever_synced; i++)
		if (!core->fences[i].mine && !is_listed(&core->fences[i], r))
			core->fences[i].fenced = true;
	while (r.len) {
		u32 nodeid = cman_get_u32(&r);
		u64 incarnation = cman_get_u64(&r);

		need_fence(core, nodeid, incarnation);
	}
	core->synced = true;
	core->ever_synced = true;
	core->whole = true;
}

static void on_app(struct sim *sim, struct sim_inc *inc, u32 from,
		   const u8 *data)
{
	u64 *last = &inc->core->last_from[sim_node(sim, from)];
	u64 n = get_unaligned_le64(data + 1);

	if (*last && n != *last + 1)
		model_fail("incarnation %u: record %llu of node %u after %llu", inc->id,
			   (unsigned long long)n, from, (unsigned long long)*last);
	*last = n;
}

void sim_core_record(struct sim *sim, struct sim_inc *inc, u32 from,
		     u64 generation, const u8 *data, size_t len)
{
	struct sim_core *core = inc->core;
	size_t i;

	model_cover("record delivered", 1);
	if (!core->joined || generation != core->view.generation)
		model_fail("incarnation %u: a record of generation %llu", inc->id,
			   (unsigned long long)generation);
	core->records = sim_mix(core->records ^ from);
	for (i = 0; i < len; i++)
		core->records = sim_mix(core->records ^ data[i]);
	sim_check_record(sim, inc, core->records);
	if (data[0] == SIM_REC_APP)
		on_app(sim, inc, from, data);
	else if (data[0] == SIM_REC_SYNC)
		on_sync(sim, inc, data, len);
	else if (data[0] == SIM_REC_GROUP)
		sim_groups_record(inc, from, data);
	else
		settle(core, get_unaligned_le32(data + 1), get_unaligned_le64(data + 5));
	sim_groups_drive(sim, inc);
}

/* Hand over what waits until the provider is full. */
void sim_core_submit(struct sim *sim, struct sim_inc *inc)
{
	struct sim_core *core = inc->core;
	u32 done = 0;

	while (inc->up && done < core->outbox_len) {
		struct cman_event event = { .type = CMAN_EV_SUBMIT };

		event.submit.data = core->outbox[done];
		event.submit.len = core->outbox_lens[done];
		sim_feed(sim, inc, &event);
		if (sim->actions.result)
			break;
		done++;
	}
	if (!inc->up)
		return;
	core->outbox_len -= done;
	memmove(core->outbox, core->outbox + done,
		core->outbox_len * sizeof(core->outbox[0]));
	memmove(core->outbox_lens, core->outbox_lens + done,
		core->outbox_len * sizeof(core->outbox_lens[0]));
}

/*
 * As vcs_may_join() answers, but for the claims of other members: here an
 * actor starts without one, so of agents only this node's own are known.
 */
bool sim_core_may_join(struct sim *sim, struct sim_inc *inc, u32 nodeid,
		       bool settled)
{
	struct sim_core *core = inc->core;
	u32 node = sim_node(sim, nodeid), i;

	if (core->agents[node]) {
		model_cover("join held for a fence agent", settled);
		return false;
	}
	if (settled && (!core->joined || core->quorum_lost))
		return true;
	if (core->joined && !core->whole)
		return false;
	for (i = 0; i < core->nr_fences && !settled; i++)
		if (core->fences[i].nodeid == nodeid && !core->fences[i].fenced)
			return false;
	return true;
}

/*
 * An agent of this node was successful, for all that was pending of that node: tell
 * all, in each view until they know.
 */
void sim_core_fenced(struct sim_inc *inc, u32 nodeid)
{
	struct sim_core *core = inc->core;
	u32 i;

	for (i = 0; i < core->nr_fences; i++) {
		struct sim_fence *fence = &core->fences[i];

		if (fence->nodeid != nodeid || fence->fenced)
			continue;
		fence->mine = true;
		post_fenced(inc, nodeid, fence->incarnation);
	}
}

/* The lowest member that is not the target sees to it. */
static bool is_actor(const struct sim_inc *inc, u32 target)
{
	const struct vcs_member *member = inc->core->view.members;

	if (member->nodeid == target)
		member++;
	return member < inc->core->view.members +
			inc->core->view.nr_members &&
	       member->incarnation == inc->incarnation;
}

void sim_core_poll(struct sim *sim, struct sim_inc *inc)
{
	struct sim_core *core = inc->core;
	u32 i;

	sim_core_submit(sim, inc);
	if (!inc->up)
		return;
	sim_groups_drive(sim, inc);
	if (!core->joined || !core->quorate || !core->synced ||
	    core->agent_busy || sim->now < core->agent_retry)
		return;
	for (i = 0; i < core->nr_fences; i++) {
		const struct sim_fence *fence = &core->fences[i];

		if (fence->fenced || fence->mine || !is_actor(inc, fence->nodeid))
			continue;
		core->agent_busy = true;
		sim_agent_start(sim, inc, fence->nodeid, fence->incarnation,
				0, 0);
		return;
	}
}
