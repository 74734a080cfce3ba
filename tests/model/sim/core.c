// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of the parts of the core that matter for safety: the fence state derived from views and
 * messages, the state transfer to joiners, and one fence actor. group.c models the listeners.
 */
#include "cman_plugin/proto/cursor.h"
#include "sim.h"

static struct sim_fence *find_fence(struct sim_core *core, u32 nodeid, u64 incarnation)
{
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].nodeid == nodeid && core->fences[i].incarnation == incarnation)
			return &core->fences[i];
	return NULL;
}

static void add_fence_entry(struct sim_core *core, u32 nodeid, u64 incarnation)
{
	struct sim_fence *fence = find_fence(core, nodeid, incarnation);

	if (fence)
		return;
	if (core->nr_fences == SIM_FENCES)
		model_fail("the fence list is full; increase SIM_FENCES");
	core->fences[core->nr_fences++] = (struct sim_fence){
		.nodeid = nodeid,
		.incarnation = incarnation,
	};
}

/*
 * Marks a fence as complete, but keeps it in the list. A joiner can receive the fence result first,
 * and then a state transfer that still lists the fence as pending. Keeping the entry stops the
 * joiner from fencing the node again.
 */
static void mark_fenced(struct sim_core *core, u32 nodeid, u64 incarnation)
{
	struct sim_fence *fence;

	add_fence_entry(core, nodeid, incarnation);
	fence = find_fence(core, nodeid, incarnation);
	if (fence)
		fence->fenced = true;
}

bool sim_core_queue_msg(struct sim_inc *inc, const u8 *data, size_t len)
{
	struct sim_core *core = inc->core;

	if (core->outbox_len == SIM_OUTBOX)
		return false;
	memcpy(core->outbox[core->outbox_len], data, len);
	core->outbox_lens[core->outbox_len++] = (u32)len;
	return true;
}

static void queue_fenced_msg(struct sim_inc *inc, u32 nodeid, u64 incarnation)
{
	u8 data[13] = { SIM_MSG_FENCED };

	put_unaligned_le32(nodeid, data + 1);
	put_unaligned_le64(incarnation, data + 5);
	sim_core_queue_msg(inc, data, sizeof(data));
}

/* Queues the group state and the pending fences for all members. Called on the oldest member. */
static void queue_state_transfer(struct sim_inc *inc)
{
	struct sim_core *core = inc->core;
	u8 data[VCS_MSG_MAX];
	struct cman_writer w = { .p = data, .max = sizeof(data) };
	u32 i;

	cman_put_u8(&w, SIM_MSG_SYNC);
	cman_put_u64(&w, core->view.generation);
	cman_put_u8(&w, core->has_state);
	sim_groups_pack(core, &w);
	for (i = 0; i < core->nr_fences; i++) {
		const struct sim_fence *fence = &core->fences[i];

		if (fence->fenced)
			continue;
		cman_put_u32(&w, fence->nodeid);
		cman_put_u64(&w, fence->incarnation);
	}
	if (!w.error)
		sim_core_queue_msg(inc, data, w.len);
}

static bool is_oldest_member(const struct sim_inc *inc)
{
	const struct cman_view *view = &inc->core->view;
	const struct vcs_member *oldest = &view->members[0];
	u32 i;

	for (i = 1; i < view->nr_members; i++)
		if (view->members[i].joined_generation < oldest->joined_generation)
			oldest = &view->members[i];
	return oldest->incarnation == inc->incarnation;
}

static void mark_node_fenced(struct sim_core *core, u32 nodeid)
{
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].nodeid == nodeid)
			core->fences[i].fenced = true;
}

void sim_core_install_view(struct sim *sim, struct sim_inc *inc, const struct cman_view *view)
{
	struct sim_core *core = inc->core;
	u64 holders = sim_departed_group_members(core, view);
	u32 i;

	sim_check_view(sim, inc, view);
	core->joined = true;
	core->view = *view;
	sim_groups_install_view(inc, view);
	core->quorum_lost = false;
	/* The members of the first view need no state transfer. */
	if (view->generation == 1)
		core->has_state = true;
	core->synced = false;
	core->quorate = false;
	core->outbox_len = 0;
	core->msg_digest = 0;
	core->nr_msgs = 0;
	for (i = 0; i < view->nr_departed; i++) {
		const struct vcs_departed *departed = &view->departed[i];

		if (departed->reason != VCS_LEAVE_CLEAN &&
		    departed->reason != VCS_LEAVE_POWERED_OFF && holders & BIT_ULL(i))
			add_fence_entry(core, departed->nodeid, departed->incarnation);
	}
	for (i = 0; i < view->nr_fenced; i++)
		mark_node_fenced(core, view->fenced[i]);
	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].by_this_node && !core->fences[i].fenced)
			queue_fenced_msg(inc, core->fences[i].nodeid, core->fences[i].incarnation);
	for (i = 0; i < view->nr_members; i++) {
		u32 k;

		if (view->members[i].joined_generation != view->generation)
			continue;
		for (k = 0; k < sim->n; k++)
			if (sim->config.nodes.node[k].nodeid == view->members[i].nodeid)
				core->last_from[k] = 0;
		if (!(view->members[i].flags & VCS_MEMBER_PREV_FENCED))
			continue;
		model_cover("rejoin counts as fenced", 1);
		mark_node_fenced(core, view->members[i].nodeid);
	}
	if (is_oldest_member(inc))
		queue_state_transfer(inc);
	sim_core_submit_queued_msgs(sim, inc);
	if (inc->up)
		sim_listeners_advance(sim, inc);
}

void sim_core_set_quorate(struct sim *sim, struct sim_inc *inc, bool quorate)
{
	inc->core->quorate = quorate;
	inc->core->quorum_lost = !quorate;
	if (quorate)
		sim_check_quorate(sim, inc);
	sim_listeners_advance(sim, inc);
}

static bool state_transfer_has_fence(const struct sim_fence *fence, struct cman_reader r)
{
	while (r.len) {
		u32 nodeid = cman_get_u32(&r);
		u64 incarnation = cman_get_u64(&r);

		if (nodeid == fence->nodeid && incarnation == fence->incarnation)
			return true;
	}
	return false;
}

/*
 * All members that had the list of pending fences have failed, so no listener can start safely
 * (safety.rst, G4). Make this node leave the cluster, so that the cluster forms again.
 */
static void leave_on_lost_fence_list(struct sim *sim, struct sim_inc *inc)
{
	struct sim_event *event;

	if (inc->core->has_state)
		model_fail("incarnation %u has the fence list, but the oldest member does not",
			   inc->id);
	model_cover("fence state lost", 1);
	event = sim_schedule_event(sim, SIM_LEAVE, sim->now);
	event->inc = inc->id;
	event->a = true;
}

static void recv_state_transfer(struct sim *sim, struct sim_inc *inc, const u8 *data, size_t len)
{
	struct cman_reader r = { .p = data + 1, .len = len - 1 };

	struct sim_core *core = inc->core;
	u32 known = core->nr_fences, i;

	if (cman_get_u64(&r) != core->view.generation)
		return;
	if (!cman_get_u8(&r)) {
		leave_on_lost_fence_list(sim, inc);
		return;
	}
	sim_groups_unpack(inc, &r);
	/* If the first state transfer omits a fence, that fence ended before this node joined. */
	for (i = 0; i < known && !core->ever_synced; i++)
		if (!core->fences[i].by_this_node && !state_transfer_has_fence(&core->fences[i], r))
			core->fences[i].fenced = true;
	while (r.len) {
		u32 nodeid = cman_get_u32(&r);
		u64 incarnation = cman_get_u64(&r);

		add_fence_entry(core, nodeid, incarnation);
	}
	core->synced = true;
	core->ever_synced = true;
	core->has_state = true;
}

static void recv_app_msg(struct sim *sim, struct sim_inc *inc, u32 from, const u8 *data)
{
	u64 *last = &inc->core->last_from[sim_node_index(sim, from)];
	u64 n = get_unaligned_le64(data + 1);

	if (*last && n != *last + 1)
		model_fail("incarnation %u received message %llu of node %u after message %llu",
			   inc->id, (unsigned long long)n, from, (unsigned long long)*last);
	*last = n;
}

void sim_core_deliver(struct sim *sim, struct sim_inc *inc, u32 from,
		      u64 generation, const u8 *data, size_t len)
{
	struct sim_core *core = inc->core;
	size_t i;

	model_cover("message delivered", 1);
	if (!core->joined || generation != core->view.generation)
		model_fail("incarnation %u: unexpected message of generation %llu", inc->id,
			   (unsigned long long)generation);
	core->msg_digest = sim_hash64(core->msg_digest ^ from);
	for (i = 0; i < len; i++)
		core->msg_digest = sim_hash64(core->msg_digest ^ data[i]);
	sim_check_msg_order(sim, inc, core->msg_digest);
	if (data[0] == SIM_MSG_APP)
		recv_app_msg(sim, inc, from, data);
	else if (data[0] == SIM_MSG_SYNC)
		recv_state_transfer(sim, inc, data, len);
	else if (data[0] == SIM_MSG_GROUP)
		sim_groups_deliver(inc, from, data);
	else
		mark_fenced(core, get_unaligned_le32(data + 1), get_unaligned_le64(data + 5));
	sim_listeners_advance(sim, inc);
}

/* Submit queued messages until the provider's queue is full. */
void sim_core_submit_queued_msgs(struct sim *sim, struct sim_inc *inc)
{
	struct sim_core *core = inc->core;
	u32 done = 0;

	while (inc->up && done < core->outbox_len) {
		struct cman_event event = { .type = CMAN_EV_SUBMIT };

		event.submit.data = core->outbox[done];
		event.submit.len = core->outbox_lens[done];
		sim_feed_event(sim, inc, &event);
		if (sim->actions.result)
			break;
		done++;
	}
	if (!inc->up)
		return;
	core->outbox_len -= done;
	memmove(core->outbox, core->outbox + done, core->outbox_len * sizeof(core->outbox[0]));
	memmove(core->outbox_lens, core->outbox_lens + done,
		core->outbox_len * sizeof(core->outbox_lens[0]));
}

/*
 * Like vcs_may_join(), but considers only the fence agents that run on this node. In the real core,
 * a fence actor also announces its attempt to the other members; the model omits that.
 */
bool sim_core_may_join(struct sim *sim, struct sim_inc *inc, u32 nodeid, bool prev_fenced)
{
	struct sim_core *core = inc->core;
	u32 node = sim_node_index(sim, nodeid), i;

	if (core->agents[node]) {
		model_cover("join blocked by a fence agent", prev_fenced);
		return false;
	}
	if (prev_fenced && (!core->joined || core->quorum_lost))
		return true;
	if (core->joined && !core->has_state)
		return false;
	for (i = 0; i < core->nr_fences && !prev_fenced; i++)
		if (core->fences[i].nodeid == nodeid && !core->fences[i].fenced)
			return false;
	return true;
}

/*
 * A local fence agent succeeded, which completes all pending fences of @nodeid. Queue the result
 * for the other members. The result is resent after each view change until it has been delivered.
 */
void sim_core_report_fence_success(struct sim_inc *inc, u32 nodeid)
{
	struct sim_core *core = inc->core;
	u32 i;

	for (i = 0; i < core->nr_fences; i++) {
		struct sim_fence *fence = &core->fences[i];

		if (fence->nodeid != nodeid || fence->fenced)
			continue;
		fence->by_this_node = true;
		queue_fenced_msg(inc, nodeid, fence->incarnation);
	}
}

/* The fence actor is the first member other than @target. */
static bool is_fence_actor(const struct sim_inc *inc, u32 target)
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

	sim_core_submit_queued_msgs(sim, inc);
	if (!inc->up)
		return;
	sim_listeners_advance(sim, inc);
	if (!core->joined || !core->quorate || !core->synced ||
	    core->agent_busy || sim->now < core->agent_retry)
		return;
	for (i = 0; i < core->nr_fences; i++) {
		const struct sim_fence *fence = &core->fences[i];

		if (fence->fenced || fence->by_this_node || !is_fence_actor(inc, fence->nodeid))
			continue;
		core->agent_busy = true;
		sim_agent_start(sim, inc, fence->nodeid, fence->incarnation, 0, 0);
		return;
	}
}
