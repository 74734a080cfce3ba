// SPDX-License-Identifier: GPL-2.0-only
/* See change.h. */
#include <linux/mm.h>
#include <linux/overflow.h>
#include <linux/slab.h>

#include "change.h"
#include "core/view.h"
#include "group.h"

struct vcs_change_room *vcs_change_alloc(u32 nr_members, u32 nr_departed,
					 gfp_t gfp)
{
	struct vcs_change_room *room;
	size_t members = struct_size(room, members, nr_members);

	room = kvzalloc(size_add(members, array_size(nr_departed,
						     sizeof(*room->departed))),
			gfp);
	if (!room)
		return NULL;
	room->nr_members = nr_members;
	room->nr_departed = nr_departed;
	room->departed = (struct vcs_departed *)&room->members[nr_members];
	return room;
}

struct vcs_change_room *vcs_change_alloc_group(gfp_t gfp)
{
	return vcs_change_alloc(2 * VCS_GROUP_MEMBERS_MAX, VCS_GROUP_PLACES,
				gfp);
}

/* Those that left fill the list from its start, those that failed from its end. */
static void add_departed(struct vcs_change_room *room, u32 nodeid,
			 u64 incarnation, u32 reason)
{
	struct vcs_change *change = &room->change;
	u32 i = reason == VCS_LEAVE_CLEAN ? change->nr_left++ :
					    room->nr_departed - ++change->nr_failed;

	room->departed[i] = (struct vcs_departed) {
		.incarnation = incarnation,
		.nodeid = nodeid,
		.reason = reason,
	};
}

static void end(struct vcs_change_room *room)
{
	struct vcs_change *change = &room->change;

	change->left = room->departed;
	change->failed = room->departed + room->nr_departed - change->nr_failed;
}

static const struct vcs_place *place_in(const struct vcs_group *group,
					const struct vcs_member *m)
{
	const struct vcs_place *place;

	vcs_group_for_each(place, group)
		if (place->state == VCS_PLACE_IN && place->nodeid == m->nodeid &&
		    place->incarnation == m->incarnation)
			return place;
	return NULL;
}

static const u32 reasons[] = {
	[VCS_PLACE_LEFT] = VCS_LEAVE_CLEAN,
	[VCS_PLACE_WITHDRAWN] = VCS_LEAVE_WITHDRAWN,
	[VCS_PLACE_FAILED] = VCS_LEAVE_FAILED,
};

void vcs_change_of_group(struct vcs_change_room *room,
			 const struct vcs_group *group,
			 const struct vcs_view *view, u32 local_nodeid)
{
	struct vcs_member *joined = room->members + VCS_GROUP_MEMBERS_MAX;
	struct vcs_change *change = &room->change;
	const struct vcs_place *place;
	const struct vcs_member *m;

	*change = (struct vcs_change) {
		.recovery_seq = group->round,
		.first = !group->finished,
		.members = room->members,
		.joined = joined,
		.view = view,
	};
	vcs_view_for_each(m, view) {
		place = place_in(group, m);
		if (!place)
			continue;
		if (m->nodeid == local_nodeid)
			change->local = &room->members[change->nr_members];
		room->members[change->nr_members] = *m;
		room->members[change->nr_members].joined_seq = place->joined;
		if (place->is_new)
			joined[change->nr_joined++] =
				room->members[change->nr_members];
		change->nr_members++;
	}
	vcs_group_for_each(place, group)
		if (place->state >= VCS_PLACE_LEFT)
			add_departed(room, place->nodeid, place->incarnation,
				     reasons[place->state]);
	end(room);
}

static u32 why_gone(const struct vcs_departed *gone, u32 nr_gone,
		    const struct vcs_member *m)
{
	u32 i;

	for (i = 0; i < nr_gone; i++)
		if (gone[i].incarnation == m->incarnation)
			return gone[i].reason;
	return VCS_LEAVE_FAILED;
}

void vcs_change_of_views(struct vcs_change_room *room,
			 const struct vcs_view *old, const struct vcs_view *new,
			 const struct vcs_departed *gone, u32 nr_gone,
			 u32 local_nodeid)
{
	struct vcs_change *change = &room->change;
	const struct vcs_member *m;

	*change = (struct vcs_change) {
		.recovery_seq = vcs_first_round(new->generation),
		.members = new->members,
		.nr_members = new->nr_members,
		.local = vcs_view_member(new, local_nodeid),
		.joined = room->members,
		.view = new,
	};
	vcs_view_for_each(m, new)
		if (!old || !vcs_view_has(old, m->nodeid, m->incarnation))
			room->members[change->nr_joined++] = *m;
	if (old)
		vcs_view_for_each(m, old)
			if (!vcs_view_has(new, m->nodeid, m->incarnation))
				add_departed(room, m->nodeid, m->incarnation,
					     why_gone(gone, nr_gone, m));
	end(room);
}
