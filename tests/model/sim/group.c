// SPDX-License-Identifier: GPL-2.0-only
/*
 * The two listeners of every incarnation, "lock" and "fs". The recovery rules are the core's real
 * code; only the callbacks are simulated. A node writes while its "fs" listener runs.
 *
 * Whenever a listener starts or a write reaches the disk, this file checks that no other node is
 * still active in a different recovery (safety.rst, S1 and S2).
 */
#include "cman_plugin/proto/cursor.h"
#include "vcs/listener/group.h"
#include "sim.h"

static const struct {
	const char *name;
	u32 level;
} listeners[SIM_GROUPS] = {
	[SIM_LOCK] = { "lock", VCS_LEVEL_LOCK },
	[SIM_FS] = { "fs", VCS_LEVEL_FS },
};

enum group_op { JOIN, LEAVE, STEP };

static bool listener_is_active(const struct sim_listener *listener)
{
	return listener->phase != VCS_PHASE_BLOCKED;
}

/* A leaving node unregisters its listeners, except for "fs" while writes are in flight. */
static bool listener_is_registered(const struct sim_inc *inc, u32 g)
{
	return !inc->leaving || (g == SIM_FS && inc->inflight);
}

/* Writes are allowed from the start callback until the stop callback. */
static bool may_write(const struct sim_inc *inc)
{
	const struct sim_listener *fs = &inc->core->listeners[SIM_FS];

	return listener_is_active(fs) && fs->phase != VCS_PHASE_STOPPING && !inc->leaving;
}

static void build_fence_list(const struct sim_core *core, struct vcs_fence_list *list)
{
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		list->entries[i] = (struct vcs_fence_entry){
			.nodeid = core->fences[i].nodeid,
			.incarnation = core->fences[i].incarnation,
			.order = i,
			.state = core->fences[i].fenced ?
				 VCS_FENCE_FENCED : VCS_FENCE_PENDING,
		};
	list->nr = core->nr_fences;
}

static bool group_may_start(const struct sim_core *core, const struct vcs_group *group)
{
	static struct vcs_fence_entry entries[SIM_FENCES];
	struct vcs_fence_list list = { .entries = entries };
	const char *below;
	u32 nodeid;

	if (!core->quorate || !core->synced)
		return false;
	build_fence_list(core, &list);
	return vcs_group_get_wait_reason(&core->groups, group, &list, &nodeid, &below) ==
	       VCS_WAIT_NONE;
}

/*
 * Before a listener starts, the listeners of all other nodes must have stopped or be in the same
 * recovery, unless those nodes were fenced (safety.rst, S1 and S2).
 */
static void check_listener_start(struct sim *sim, const struct sim_inc *inc, u32 g)
{
	u64 seq = inc->core->listeners[g].recovery_seq;
	u32 i;

	if (inc->fenced)	/* a storage-fenced node runs, but cannot do I/O */
		return;
	for (i = 0; i < sim->n; i++) {
		const struct sim_inc *other = sim_current_incarnation(sim, i);
		const struct sim_listener *peer;

		if (!other || other == inc || other->fenced ||
		    other->uuid != inc->uuid || !other->core->joined || other->unmounted)
			continue;
		peer = &other->core->listeners[g];
		if (listener_is_registered(other, g) && listener_is_active(peer) &&
		    peer->recovery_seq != seq)
			model_fail("incarnation %u starts %s in recovery %llx, node %u is in %llx",
				   inc->id, listeners[g].name, seq,
				   sim->config.nodes.node[i].nodeid, peer->recovery_seq);
	}
}

void sim_groups_check_write(struct sim *sim, const struct sim_inc *inc, u64 seq)
{
	u32 i;

	for (i = 0; i < sim->n; i++) {
		const struct sim_inc *other = sim_current_incarnation(sim, i);

		if (other && other != inc && !other->fenced && !other->unmounted &&
		    other->core->joined && other->uuid == inc->uuid &&
		    listener_is_active(&other->core->listeners[SIM_FS]) &&
		    other->core->listeners[SIM_FS].recovery_seq > seq)
			model_fail("incarnation %u wrote in recovery %llx, older than node %u's",
				   inc->id, seq, sim->config.nodes.node[i].nodeid);
	}
}

static bool queue_group_msg(struct sim_inc *inc, enum group_op op, u32 g, u64 seq, u32 step)
{
	u8 data[12] = { SIM_MSG_GROUP, (u8)op, (u8)g, (u8)step };

	put_unaligned_le64(seq, data + 4);
	return sim_core_queue_msg(inc, data, sizeof(data));
}

/* Like the core, send a pending join, leave or recovery step once per view until it is applied. */
static void send_pending_group_msg(struct sim_inc *inc, u32 g, const struct vcs_group *group,
				   const struct vcs_slot *slot)
{
	struct sim_listener *l = &inc->core->listeners[g];
	u64 generation = inc->core->view.generation;
	u64 seq = group ? group->recovery_seq : 0;
	enum vcs_slot_step step;

	if (slot && !l->registered) {
		if (l->leave_gen != generation && queue_group_msg(inc, LEAVE, g, 0, 0))
			l->leave_gen = generation;
	} else if (!slot && l->registered) {
		if (l->join_gen != generation && queue_group_msg(inc, JOIN, g, 0, 0))
			l->join_gen = generation;
	} else if (slot) {
		step = vcs_member_unreported_recovery_step(l->phase, l->recovery_seq, group, slot);
		if (step == VCS_STEP_NONE ||
		    (l->step_gen == generation && l->step_seq == seq &&
		     l->step_sent == step) || !queue_group_msg(inc, STEP, g, seq, step))
			return;
		l->step_gen = generation;
		l->step_seq = seq;
		l->step_sent = step;
	}
}

static void listener_start(struct sim *sim, struct sim_inc *inc, u32 g, u64 seq)
{
	struct sim_listener *l = &inc->core->listeners[g];

	l->phase = VCS_PHASE_STARTING;
	l->recovery_seq = seq;
	l->until = sim->now + sim_random_below(sim, 50);
	check_listener_start(sim, inc, g);
	if (g != SIM_FS)
		return;
	inc->core->writing = true;
	inc->core->write_generation = inc->core->view.generation;
	sim_check_fs_start(sim, inc);
}

/* A callback returns when its simulated duration has passed and no I/O is in flight. */
static void complete_listener_callback(const struct sim *sim, const struct sim_inc *inc, u32 g)
{
	struct sim_listener *l = &inc->core->listeners[g];

	if (sim->now < l->until)
		return;
	if (l->phase == VCS_PHASE_STOPPING && (g != SIM_FS || !inc->inflight))
		l->phase = VCS_PHASE_BLOCKED;
	else if (l->phase == VCS_PHASE_STARTING)
		l->phase = VCS_PHASE_DONE;
}

static void listener_advance(struct sim *sim, struct sim_inc *inc, u32 g)
{
	struct sim_core *core = inc->core;
	struct sim_listener *l = &core->listeners[g];
	struct vcs_group *group = vcs_groups_find(&core->groups, listeners[g].name);
	struct vcs_slot *slot = !group ? NULL :
		vcs_group_find_slot(group, sim->config.nodes.node[inc->node].nodeid,
				    inc->incarnation);

	complete_listener_callback(sim, inc, g);
	l->registered = listener_is_registered(inc, g);
	if (!l->registered)
		l->phase = VCS_PHASE_BLOCKED;
	else if (slot)
		switch (vcs_member_next_callback(l->phase, l->recovery_seq, group, slot)) {
		case VCS_NEXT_NONE:
			break;
		case VCS_NEXT_STOP:
			l->phase = VCS_PHASE_STOPPING;
			l->until = sim->now + sim_random_below(sim, 20);
			break;
		case VCS_NEXT_START:
			if (group_may_start(core, group))
				listener_start(sim, inc, g, group->recovery_seq);
			break;
		case VCS_NEXT_FINISH:
			l->phase = VCS_PHASE_RUNNING;
			model_cover("group recovery completed", 1);
			break;
		}
	if (core->synced)
		send_pending_group_msg(inc, g, group, slot);
}

void sim_listeners_advance(struct sim *sim, struct sim_inc *inc)
{
	u32 g;

	if (!inc->core->joined || inc->unmounted)
		return;
	for (g = 0; g < SIM_GROUPS; g++)
		listener_advance(sim, inc, g);
	inc->core->writing = may_write(inc);
}

u64 sim_departed_group_members(const struct sim_core *core, const struct cman_view *view)
{
	u64 holders = 0;
	u32 i;

	for (i = 0; i < view->nr_departed; i++)
		if (view->departed[i].reason == VCS_LEAVE_ABSENT ||
		    view->departed[i].reason == VCS_LEAVE_POWERED_OFF ||
		    vcs_groups_have_member(&core->groups, view->departed[i].nodeid,
					   view->departed[i].incarnation))
			holders |= BIT_ULL(i);
	return holders;
}

void sim_groups_install_view(struct sim_inc *inc, const struct cman_view *view)
{
	struct sim_core *core = inc->core;

	if (!core->has_state)
		memset(&core->groups, 0, sizeof(core->groups));
	vcs_groups_apply_view(&core->groups, view->generation, view->members,
			      view->nr_members, view->departed, view->nr_departed);
	if (core->writing)
		core->write_generation = view->generation;
}

void sim_groups_deliver(struct sim_inc *inc, u32 from, const u8 *data)
{
	struct vcs_groups *groups = &inc->core->groups;
	const struct cman_view *view = &inc->core->view;
	const char *name = listeners[data[2]].name;
	u64 incarnation = 0;
	u32 i;

	/* All members ignore group messages that precede the state transfer. */
	if (!inc->core->synced)
		return;
	for (i = 0; i < view->nr_members; i++)
		if (view->members[i].nodeid == from)
			incarnation = view->members[i].incarnation;
	switch ((enum group_op)data[1]) {
	case JOIN:
		vcs_groups_join(groups, name, listeners[data[2]].level,
				false, 0, from, incarnation, data[2]);
		break;
	case LEAVE:
		vcs_groups_leave(groups, from, incarnation, data[2], VCS_SLOT_LEFT);
		break;
	case STEP:
		vcs_groups_apply_recovery_step(groups, get_unaligned_le64(data + 4), from,
					       incarnation, data[3]);
		break;
	}
}

void sim_groups_pack(const struct sim_core *core, struct cman_writer *w)
{
	const struct vcs_slot *slot;
	u32 g;

	for (g = 0; g < VCS_GROUPS_MAX; g++) {
		const struct vcs_group *group = &core->groups.groups[g];

		cman_put_u8(w, *group->name ? group->level + 1 : 0);
		if (!*group->name)
			continue;
		cman_put_u64(w, group->recovery_seq);
		cman_put_u64(w, group->finished_seq);
		vcs_group_for_each(slot, group) {
			cman_put_u8(w, slot->state);
			if (slot->state == VCS_SLOT_FREE)
				continue;
			cman_put_u8(w, (u8)(slot->step | slot->is_new << 4));
			cman_put_u32(w, slot->nodeid);
			cman_put_u64(w, slot->incarnation);
			cman_put_u64(w, slot->joined_seq);
		}
	}
}

static void unpack_group(struct vcs_group *group, u32 listener, struct cman_reader *r)
{
	struct vcs_slot *slot;
	u8 flags;

	group->recovery_seq = cman_get_u64(r);
	group->finished_seq = cman_get_u64(r);
	vcs_group_for_each(slot, group) {
		slot->state = cman_get_u8(r);
		if (slot->state == VCS_SLOT_FREE)
			continue;
		flags = cman_get_u8(r);
		slot->step = flags & 15;
		slot->is_new = flags >> 4;
		slot->nodeid = cman_get_u32(r);
		slot->incarnation = cman_get_u64(r);
		slot->joined_seq = cman_get_u64(r);
		slot->listener = listener;
	}
}

/*
 * Read the group state from a state transfer. A member that already has the group state only
 * verifies that the transferred copy is identical.
 */
void sim_groups_unpack(struct sim_inc *inc, struct cman_reader *r)
{
	struct vcs_groups *groups = &inc->core->groups;
	u8 data[VCS_MSG_MAX];
	struct cman_writer w = { .p = data, .max = sizeof(data) };
	u32 g, i;
	u8 level;

	sim_groups_pack(inc->core, &w);
	if (inc->core->has_state) {
		if (w.len > r->len || memcmp(data, r->p, w.len))
			model_fail("incarnation %u: the transferred group state differs",
				   inc->id);
		r->p += w.len;
		r->len -= w.len;
		return;
	}
	for (g = 0; g < VCS_GROUPS_MAX; g++) {
		level = cman_get_u8(r);
		if (!level)
			continue;
		for (i = 0; listeners[i].level != level - 1U; i++)
			;
		groups->groups[g].level = level - 1U;
		snprintf(groups->groups[g].name, sizeof(groups->groups[g].name),
			 "%s", listeners[i].name);
		unpack_group(&groups->groups[g], i, r);
		if (groups->last_seq < groups->groups[g].recovery_seq)
			groups->last_seq = groups->groups[g].recovery_seq;
	}
}
