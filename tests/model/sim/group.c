// SPDX-License-Identifier: GPL-2.0-only
/*
 * The listeners of an incarnation, "lock" and "fs", which every node has. The rules that
 * lead them through the rounds of their groups are the switch's own; only their callbacks
 * are played. Whoever runs "fs" writes.
 *
 * S1 and S2 are looked at whenever one starts, and whenever a write reaches the disk.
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

enum word { JOIN, LEAVE, STEP };

static bool is_active(const struct sim_listener *listener)
{
	return listener->phase != VCS_PHASE_BLOCKED;
}

/* A node that leaves has let go, but for a write that is under way. */
static bool is_registered(const struct sim_inc *inc, u32 g)
{
	return !inc->leaving || (g == SIM_FS && inc->inflight);
}

/* From its start until it is told to stop. */
static bool may_write(const struct sim_inc *inc)
{
	const struct sim_listener *fs = &inc->core->listeners[SIM_FS];

	return is_active(fs) && fs->phase != VCS_PHASE_STOPPING && !inc->leaving;
}

static void fill_fences(const struct sim_core *core, struct vcs_fence_list *table)
{
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		table->entries[i] = (struct vcs_fence_entry){
			.nodeid = core->fences[i].nodeid,
			.incarnation = core->fences[i].incarnation,
			.order = i,
			.state = core->fences[i].fenced ?
				 VCS_FENCE_FENCED : VCS_FENCE_PENDING,
		};
	table->nr = core->nr_fences;
}

static bool gates_open(const struct sim_core *core, const struct vcs_group *group)
{
	static struct vcs_fence_entry entries[SIM_FENCES];
	struct vcs_fence_list table = { .entries = entries };
	const char *below;
	u32 nodeid;

	if (!core->quorate || !core->synced)
		return false;
	fill_fences(core, &table);
	return vcs_group_wait_cond(&core->groups, group, &table, &nodeid, &below) ==
	       VCS_WAIT_NONE;
}

/* S1, S2: nobody who might still write, or hold a lock, is in another round. */
static void check_start(struct sim *sim, const struct sim_inc *inc, u32 g)
{
	u64 round = inc->core->listeners[g].round;
	u32 i;

	if (inc->fenced)	/* it runs on, and harms nobody */
		return;
	for (i = 0; i < sim->n; i++) {
		const struct sim_inc *other = sim_inc_of(sim, i);
		const struct sim_listener *theirs;

		if (!other || other == inc || other->fenced ||
		    other->uuid != inc->uuid || !other->core->joined)
			continue;
		theirs = &other->core->listeners[g];
		if (is_registered(other, g) && is_active(theirs) &&
		    theirs->round != round)
			model_fail("%u starts %s in round %llu.%u, %u is in %llu.%u",
				   inc->id, listeners[g].name, round >> 32, (u32)round,
				   other->id, theirs->round >> 32, (u32)theirs->round);
	}
}

void sim_groups_check_land(struct sim *sim, const struct sim_inc *inc,
			   u64 round)
{
	u32 i;

	for (i = 0; i < sim->n; i++) {
		const struct sim_inc *other = sim_inc_of(sim, i);

		if (other && other != inc && !other->fenced &&
		    other->core->joined && other->uuid == inc->uuid &&
		    is_active(&other->core->listeners[SIM_FS]) &&
		    other->core->listeners[SIM_FS].round > round)
			model_fail("%u wrote in round %llu.%u, %u is in a later one",
				   inc->id, round >> 32, (u32)round, other->id);
	}
}

static bool say(struct sim_inc *inc, enum word word, u32 g, u64 round, u32 step)
{
	u8 data[12] = { SIM_REC_GROUP, (u8)word, (u8)g, (u8)step };

	put_unaligned_le64(round, data + 4);
	return sim_core_post(inc, data, sizeof(data));
}

/* As group_proto.c: each thing once in a view, until the table shows it. */
static void report(struct sim_inc *inc, u32 g, const struct vcs_group *group,
		   const struct vcs_slot *place)
{
	struct sim_listener *l = &inc->core->listeners[g];
	u64 generation = inc->core->view.generation;
	u64 round = group ? group->recovery_seq : 0, freed = inc->core->groups.nr_freed;
	enum vcs_slot_step step;

	if (place && !l->registered) {
		if (l->left != generation && say(inc, LEAVE, g, 0, 0))
			l->left = generation;
	} else if (!place && l->registered) {
		if ((l->asked != generation || l->asked_freed != freed) &&
		    say(inc, JOIN, g, 0, 0)) {
			l->asked = generation;
			l->asked_freed = freed;
		}
	} else if (place) {
		step = vcs_member_step_to_report(l->phase, l->round, group, place);
		if (step == VCS_STEP_NONE ||
		    (l->said == generation && l->said_round == round &&
		     l->said_step == step) || !say(inc, STEP, g, round, step))
			return;
		l->said = generation;
		l->said_round = round;
		l->said_step = step;
	}
}

static void start(struct sim *sim, struct sim_inc *inc, u32 g, u64 round)
{
	struct sim_listener *l = &inc->core->listeners[g];

	l->phase = VCS_PHASE_STARTING;
	l->round = round;
	l->until = sim->now + sim_below(sim, 50);
	check_start(sim, inc, g);
	if (g != SIM_FS)
		return;
	inc->core->gate = true;
	inc->core->gate_generation = inc->core->view.generation;
	sim_check_start(sim, inc);
}

/* A callback returns when its time has come, and no I/O is under way. */
static void go_on(const struct sim *sim, const struct sim_inc *inc, u32 g)
{
	struct sim_listener *l = &inc->core->listeners[g];

	if (sim->now < l->until)
		return;
	if (l->phase == VCS_PHASE_STOPPING && (g != SIM_FS || !inc->inflight))
		l->phase = VCS_PHASE_BLOCKED;
	else if (l->phase == VCS_PHASE_STARTING)
		l->phase = VCS_PHASE_DONE;
}

static void drive(struct sim *sim, struct sim_inc *inc, u32 g)
{
	struct sim_core *core = inc->core;
	struct sim_listener *l = &core->listeners[g];
	struct vcs_group *group = vcs_groups_find(&core->groups,
						  listeners[g].name);
	struct vcs_slot *place = !group ? NULL :
		vcs_group_find_slot(group, sim->config.nodes.node[inc->node].nodeid,
				    inc->incarnation);

	go_on(sim, inc, g);
	l->registered = is_registered(inc, g);
	if (!l->registered)
		l->phase = VCS_PHASE_BLOCKED;
	else if (place)
		switch (vcs_member_next_cb(l->phase, l->round, group, place)) {
		case VCS_NEXT_NONE:
			break;
		case VCS_NEXT_STOP:
			l->phase = VCS_PHASE_STOPPING;
			l->until = sim->now + sim_below(sim, 20);
			break;
		case VCS_NEXT_START:
			if (gates_open(core, group))
				start(sim, inc, g, group->recovery_seq);
			break;
		case VCS_NEXT_FINISH:
			l->phase = VCS_PHASE_RUNNING;
			model_cover("group round completed", 1);
			break;
		}
	if (core->synced)
		report(inc, g, group, place);
}

void sim_groups_drive(struct sim *sim, struct sim_inc *inc)
{
	u32 g;

	if (!inc->core->joined)
		return;
	for (g = 0; g < SIM_GROUPS; g++)
		drive(sim, inc, g);
	inc->core->gate = may_write(inc);
}

u64 sim_groups_holders(const struct sim_core *core,
		       const struct cman_view *view)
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

void sim_groups_view(struct sim_inc *inc, const struct cman_view *view)
{
	struct sim_core *core = inc->core;

	if (!core->whole)
		memset(&core->groups, 0, sizeof(core->groups));
	vcs_groups_new_view(&core->groups, view->generation, view->members,
			    view->nr_members, view->departed, view->nr_departed);
	if (core->gate)
		core->gate_generation = view->generation;
}

void sim_groups_record(struct sim_inc *inc, u32 from, const u8 *data)
{
	struct vcs_groups *groups = &inc->core->groups;
	const struct cman_view *view = &inc->core->view;
	const char *name = listeners[data[2]].name;
	u64 incarnation = 0;
	u32 i;

	/* What comes before the state transfer counts on no member. */
	if (!inc->core->synced)
		return;
	for (i = 0; i < view->nr_members; i++)
		if (view->members[i].nodeid == from)
			incarnation = view->members[i].incarnation;
	switch ((enum word)data[1]) {
	case JOIN:
		vcs_groups_join(groups, name, listeners[data[2]].level,
				false, from, incarnation, data[2]);
		break;
	case LEAVE:
		vcs_groups_leave(groups, from, incarnation, data[2],
				 VCS_SLOT_LEFT);
		break;
	case STEP:
		vcs_groups_set_step(groups, get_unaligned_le64(data + 4), from,
				    incarnation, data[3]);
		break;
	}
}

void sim_groups_pack(const struct sim_core *core, struct cman_writer *w)
{
	const struct vcs_slot *place;
	u32 g;

	for (g = 0; g < VCS_GROUPS_MAX; g++) {
		const struct vcs_group *group = &core->groups.groups[g];

		cman_put_u8(w, *group->name ? group->level + 1 : 0);
		if (!*group->name)
			continue;
		cman_put_u64(w, group->recovery_seq);
		cman_put_u64(w, group->finished_seq);
		vcs_group_for_each(place, group) {
			cman_put_u8(w, place->state);
			if (place->state == VCS_SLOT_FREE)
				continue;
			cman_put_u8(w, (u8)(place->step | place->is_new << 4));
			cman_put_u32(w, place->nodeid);
			cman_put_u64(w, place->incarnation);
			cman_put_u64(w, place->joined_seq);
		}
	}
}

static void unpack(struct vcs_group *group, u32 listener, struct cman_reader *r)
{
	struct vcs_slot *place;
	u8 flags;

	group->recovery_seq = cman_get_u64(r);
	group->finished_seq = cman_get_u64(r);
	vcs_group_for_each(place, group) {
		place->state = cman_get_u8(r);
		if (place->state == VCS_SLOT_FREE)
			continue;
		flags = cman_get_u8(r);
		place->step = flags & 15;
		place->is_new = flags >> 4;
		place->nodeid = cman_get_u32(r);
		place->incarnation = cman_get_u64(r);
		place->joined_seq = cman_get_u64(r);
		place->listener = listener;
	}
}

/* A member that knows all must know the same. */
void sim_groups_take(struct sim_inc *inc, struct cman_reader *r)
{
	struct vcs_groups *groups = &inc->core->groups;
	u8 data[VCS_MSG_MAX];
	struct cman_writer w = { .p = data, .max = sizeof(data) };
	u32 g, i;
	u8 level;

	sim_groups_pack(inc->core, &w);
	if (inc->core->whole) {
		if (w.len > r->len || memcmp(data, r->p, w.len))
			model_fail("%u and the sender of the state differ about groups",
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
		unpack(&groups->groups[g], i, r);
		if (groups->last_seq < groups->groups[g].recovery_seq)
			groups->last_seq = groups->groups[g].recovery_seq;
	}
}
