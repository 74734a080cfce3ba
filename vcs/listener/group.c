// SPDX-License-Identifier: GPL-2.0-only
/* See group.h. Pure. */
#include <linux/errno.h>
#include <linux/minmax.h>
#include <linux/string.h>

#include "group.h"

static bool has_departed(const struct vcs_place *place)
{
	return place->state >= VCS_PLACE_LEFT;
}

static bool is_taken(const struct vcs_place *place)
{
	return place->state == VCS_PLACE_WAITS || place->state == VCS_PLACE_IN;
}

static u32 count(const struct vcs_group *group, enum vcs_place_state state)
{
	const struct vcs_place *place;
	u32 nr = 0;

	vcs_group_for_each(place, group)
		nr += place->state == state;
	return nr;
}

const struct vcs_place *vcs_group_behind(const struct vcs_group *group,
					 enum vcs_place_step step)
{
	const struct vcs_place *place;

	vcs_group_for_each(place, group)
		if (place->state == VCS_PLACE_IN && place->step < step)
			return place;
	return NULL;
}

/*
 * Each member must say anew that it has stopped: it may have started meanwhile. But who comes in
 * with this round was told nothing yet.
 */
static void begin_round(struct vcs_groups *groups, struct vcs_group *group)
{
	struct vcs_place *place;

	group->round = ++groups->last_round;
	vcs_group_for_each(place, group) {
		place->step = VCS_STEP_NONE;
		if (place->state != VCS_PLACE_IN || place->joined)
			continue;
		place->joined = group->round;
		place->step = VCS_STEP_STOPPED;
	}
}

static void forget_departed(struct vcs_groups *groups, struct vcs_group *group)
{
	struct vcs_place *place;

	vcs_group_for_each(place, group) {
		if (!has_departed(place))
			continue;
		memset(place, 0, sizeof(*place));
		groups->freed++;
	}
}

/* G5: only now, for a round that does not finish is repeated. */
static void finish_round(struct vcs_groups *groups, struct vcs_group *group)
{
	struct vcs_place *place;

	group->finished = group->round;
	group->messages += group->held;
	group->held = 0;
	forget_departed(groups, group);
	vcs_group_for_each(place, group)
		place->is_new = false;
}

/* True: some have come in. What was held back is for those that were members before. */
static bool let_in(struct vcs_group *group)
{
	struct vcs_place *place;
	bool found = false;

	group->held = 0;
	vcs_group_for_each(place, group) {
		if (place->state != VCS_PLACE_WAITS)
			continue;
		place->state = VCS_PLACE_IN;
		place->is_new = true;
		place->read = group->messages;
		found = true;
	}
	return found;
}

/*
 * What follows from a change. @again: the round under way is void. Without members those
 * that wait come in, and are told of the departed. Without these, too, the group is
 * forgotten: whoever founds it again waits for every fence.
 */
static void settle(struct vcs_groups *groups, struct vcs_group *group,
		   bool again)
{
	bool empty = !count(group, VCS_PLACE_IN);

	if (empty && !count(group, VCS_PLACE_WAITS)) {
		memset(group, 0, sizeof(*group));
		groups->freed++;
		return;
	}
	if (!again && !empty && !vcs_group_runs(group) &&
	    !vcs_group_behind(group, VCS_STEP_DONE))
		finish_round(groups, group);
	if ((empty || (vcs_group_runs(group) && !again)) && let_in(group))
		again = true;
	if (again)
		begin_round(groups, group);
}

struct vcs_group *vcs_groups_find(struct vcs_groups *groups, const char *name)
{
	struct vcs_group *group;

	vcs_groups_for_each(group, groups)
		if (!strcmp(group->name, name))
			return group;
	return NULL;
}

struct vcs_place *vcs_group_place(struct vcs_group *group, u32 nodeid,
				  u64 incarnation)
{
	struct vcs_place *place;

	vcs_group_for_each(place, group)
		if (is_taken(place) && place->nodeid == nodeid &&
		    place->incarnation == incarnation)
			return place;
	return NULL;
}

struct vcs_place *vcs_groups_member(struct vcs_groups *groups, u32 nodeid,
				    u64 incarnation, u32 listener,
				    struct vcs_group **group)
{
	struct vcs_place *place;

	vcs_groups_for_each(*group, groups) {
		place = vcs_group_place(*group, nodeid, incarnation);
		if (place && place->listener == listener)
			return place->state == VCS_PLACE_IN ? place : NULL;
	}
	return NULL;
}

bool vcs_groups_hold_state(const struct vcs_groups *groups, u32 nodeid,
			   u64 incarnation)
{
	const struct vcs_group *group;
	const struct vcs_place *place;

	vcs_groups_for_each(group, groups)
		vcs_group_for_each(place, group)
			if (place->state == VCS_PLACE_IN &&
			    place->nodeid == nodeid &&
			    place->incarnation == incarnation)
				return true;
	return false;
}

static struct vcs_group *new_group(struct vcs_groups *groups, const char *name,
				   u32 level, bool storage_fence_ok)
{
	struct vcs_group *group;
	u32 of_users = 0;

	vcs_groups_for_each(group, groups)
		of_users += group->level == VCS_LEVEL_USER;
	if (level == VCS_LEVEL_USER && of_users >= VCS_USER_GROUPS_MAX)
		return NULL;
	for (group = groups->groups; group < groups->groups + VCS_GROUPS_MAX;
	     group++) {
		if (*group->name)
			continue;
		strscpy(group->name, name, sizeof(group->name));
		group->level = level;
		group->storage_fence_ok = storage_fence_ok;
		return group;
	}
	return NULL;
}

static struct vcs_place *free_place(struct vcs_group *group)
{
	struct vcs_place *place;

	if (count(group, VCS_PLACE_IN) + count(group, VCS_PLACE_WAITS) >=
	    VCS_GROUP_MEMBERS_MAX)
		return NULL;
	vcs_group_for_each(place, group)
		if (place->state == VCS_PLACE_FREE)
			return place;
	return NULL;
}

int vcs_groups_join(struct vcs_groups *groups, const char *name, u32 level,
		    bool storage_fence_ok, u32 nodeid, u64 incarnation,
		    u32 listener)
{
	struct vcs_group *group = vcs_groups_find(groups, name);
	struct vcs_place *place;

	if (!group)
		group = new_group(groups, name, level, storage_fence_ok);
	if (!group)
		return -ENOSPC;
	if (group->level != level || group->storage_fence_ok != storage_fence_ok)
		return -EINVAL;
	place = vcs_group_place(group, nodeid, incarnation);
	if (place)
		return place->listener == listener ? -EALREADY : -EBUSY;
	place = free_place(group);
	if (!place)
		return -ENOSPC;
	place->nodeid = nodeid;
	place->incarnation = incarnation;
	place->listener = listener;
	place->state = VCS_PLACE_WAITS;
	settle(groups, group, false);
	return 0;
}

/* True: a member is gone, and the others must go through a round. */
static bool depart(struct vcs_groups *groups, struct vcs_place *place,
		   enum vcs_place_state how)
{
	bool was_in = place->state == VCS_PLACE_IN;

	if (was_in) {
		place->state = how;
	} else {
		memset(place, 0, sizeof(*place));
		groups->freed++;
	}
	return was_in;
}

int vcs_groups_leave(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
		     u32 listener, enum vcs_place_state how)
{
	struct vcs_group *group;
	struct vcs_place *place;

	vcs_groups_for_each(group, groups) {
		place = vcs_group_place(group, nodeid, incarnation);
		if (!place || place->listener != listener)
			continue;
		settle(groups, group, depart(groups, place, how));
		return 0;
	}
	return -ENOENT;
}

static struct vcs_group *under_way(struct vcs_groups *groups, u64 round)
{
	struct vcs_group *group;

	vcs_groups_for_each(group, groups)
		if (group->round == round && !vcs_group_runs(group))
			return group;
	return NULL;
}

int vcs_groups_step(struct vcs_groups *groups, u64 round, u32 nodeid,
		    u64 incarnation, enum vcs_place_step step)
{
	struct vcs_group *group = under_way(groups, round);
	struct vcs_place *place;

	if (!group)
		return -ESTALE;
	place = vcs_group_place(group, nodeid, incarnation);
	if (!place || place->state != VCS_PLACE_IN)
		return -ENOENT;
	/* S1: none is done before all have stopped. */
	if (step > VCS_STEP_DONE || (u32)step != place->step + 1U ||
	    (step == VCS_STEP_DONE && vcs_group_behind(group, VCS_STEP_STOPPED)))
		return -EPROTO;
	place->step = step;
	settle(groups, group, false);
	return 0;
}

void vcs_group_renew(struct vcs_groups *groups, struct vcs_group *group,
		     struct vcs_place *place)
{
	place->is_new = true;
	settle(groups, group, true);
}

bool vcs_groups_need_off(const struct vcs_groups *groups, u32 nodeid,
			 u64 incarnation)
{
	const struct vcs_group *group;
	const struct vcs_place *place;

	vcs_groups_for_each(group, groups) {
		if (group->storage_fence_ok)
			continue;
		/* Nobody knows who was in it before its first round. */
		if (!group->finished)
			return true;
		vcs_group_for_each(place, group)
			if (place->state == VCS_PLACE_FAILED &&
			    place->nodeid == nodeid &&
			    place->incarnation == incarnation)
				return true;
	}
	return false;
}

void vcs_groups_fenced(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
		       bool storage)
{
	struct vcs_group *group;
	struct vcs_place *place;

	vcs_groups_for_each(group, groups) {
		if (storage && !group->storage_fence_ok)
			continue;
		place = vcs_group_place(group, nodeid, incarnation);
		if (place)
			settle(groups, group,
			       depart(groups, place, VCS_PLACE_FAILED));
	}
}

static enum vcs_place_state how_departed(const struct vcs_place *place,
					 const struct vcs_departed *departed,
					 u32 nr_departed)
{
	u32 i;

	for (i = 0; i < nr_departed; i++)
		if (departed[i].nodeid == place->nodeid &&
		    departed[i].incarnation == place->incarnation &&
		    departed[i].reason == VCS_LEAVE_CLEAN)
			return VCS_PLACE_LEFT;
	return VCS_PLACE_FAILED;
}

static bool is_there(const struct vcs_member *members, u32 nr_members,
		     const struct vcs_place *place)
{
	u32 i;

	for (i = 0; i < nr_members; i++)
		if (members[i].nodeid == place->nodeid)
			return members[i].incarnation == place->incarnation;
	return false;
}

void vcs_groups_view(struct vcs_groups *groups, u64 generation,
		     const struct vcs_member *members, u32 nr_members,
		     const struct vcs_departed *departed, u32 nr_departed)
{
	struct vcs_group *group;
	struct vcs_place *place;
	bool again;

	groups->last_round = max(groups->last_round,
				 vcs_first_round(generation));
	vcs_groups_for_each(group, groups) {
		again = false;
		vcs_group_for_each(place, group)
			if (is_taken(place) &&
			    !is_there(members, nr_members, place))
				again |= depart(groups, place,
						how_departed(place, departed,
							     nr_departed));
		settle(groups, group, again);
	}
}

const struct vcs_place *vcs_group_slow_reader(const struct vcs_group *group)
{
	const struct vcs_place *place;

	vcs_group_for_each(place, group)
		if (place->state == VCS_PLACE_IN &&
		    group->messages - place->read >= VCS_GROUP_UNREAD_MAX)
			return place;
	return NULL;
}

bool vcs_group_may_send(const struct vcs_group *group, u64 round)
{
	/* A message of a round needs it to be under way; any other waits for its end. */
	if (round ? vcs_group_runs(group) : !vcs_group_runs(group))
		return false;
	return !vcs_group_slow_reader(group);
}

int vcs_group_message(struct vcs_group *group, u64 round)
{
	if (round && (vcs_group_runs(group) || round != group->round))
		return -ESTALE;
	if (round || vcs_group_runs(group))
		group->messages++;
	else
		group->held++;
	return 0;
}

void vcs_group_read(const struct vcs_group *group, struct vcs_place *place,
		    u64 read)
{
	if (read > place->read && read <= group->messages)
		place->read = read;
}
