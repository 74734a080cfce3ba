// SPDX-License-Identifier: GPL-2.0-only
/* Builds the struct vcs_change that is passed to a listener's start() callback. */
#include <linux/mm.h>
#include <linux/overflow.h>
#include <linux/slab.h>

#include "core/view.h"
#include "change.h"
#include "group.h"

struct vcs_change_buf *vcs_change_alloc(u32 nr_members, u32 nr_departed, gfp_t gfp)
{
	struct vcs_change_buf *buf;
	size_t members = struct_size(buf, members, nr_members);

	buf = kvzalloc(size_add(members, array_size(nr_departed,
						    sizeof(*buf->departed))),
		       gfp);
	if (!buf)
		return NULL;
	buf->nr_members = nr_members;
	buf->nr_departed = nr_departed;
	buf->departed = (struct vcs_departed *)&buf->members[nr_members];
	return buf;
}

struct vcs_change_buf *vcs_change_alloc_group(gfp_t gfp)
{
	return vcs_change_alloc(2 * VCS_GROUP_MEMBERS_MAX, VCS_GROUP_SLOTS, gfp);
}

/* Add a departed node. Clean leaves fill the array from the front, and failures from the back. */
static void change_add_departed(struct vcs_change_buf *buf, u32 nodeid,
				u64 incarnation, u32 reason)
{
	struct vcs_change *change = &buf->change;
	u32 i = reason == VCS_LEAVE_CLEAN ? change->nr_left++ :
					    buf->nr_departed - ++change->nr_failed;

	buf->departed[i] = (struct vcs_departed) {
		.incarnation = incarnation,
		.nodeid = nodeid,
		.reason = reason,
	};
}

static void change_set_departed_lists(struct vcs_change_buf *buf)
{
	struct vcs_change *change = &buf->change;

	change->left = buf->departed;
	change->failed = buf->departed + buf->nr_departed - change->nr_failed;
}

static const struct vcs_slot *find_member_slot(const struct vcs_group *group,
					       const struct vcs_member *m)
{
	const struct vcs_slot *slot;

	vcs_group_for_each(slot, group)
		if (slot->state == VCS_SLOT_MEMBER && slot->nodeid == m->nodeid &&
		    slot->incarnation == m->incarnation)
			return slot;
	return NULL;
}

static const u32 leave_reasons[] = {
	[VCS_SLOT_LEFT] = VCS_LEAVE_CLEAN,
	[VCS_SLOT_WITHDRAWN] = VCS_LEAVE_WITHDRAWN,
	[VCS_SLOT_FAILED] = VCS_LEAVE_FAILED,
};

void vcs_change_from_group(struct vcs_change_buf *buf,
			   const struct vcs_group *group,
			   const struct vcs_view *view, u32 local_nodeid)
{
	struct vcs_member *joined = buf->members + VCS_GROUP_MEMBERS_MAX;
	struct vcs_change *change = &buf->change;
	const struct vcs_slot *slot;
	const struct vcs_member *m;

	*change = (struct vcs_change) {
		.recovery_seq = group->recovery_seq,
		.first = !group->finished_seq,
		.members = buf->members,
		.joined = joined,
		.view = view,
	};
	vcs_view_for_each(m, view) {
		slot = find_member_slot(group, m);
		if (!slot)
			continue;
		if (m->nodeid == local_nodeid)
			change->local = &buf->members[change->nr_members];
		buf->members[change->nr_members] = *m;
		buf->members[change->nr_members].joined_seq = slot->joined_seq;
		if (slot->is_new)
			joined[change->nr_joined++] =
				buf->members[change->nr_members];
		change->nr_members++;
	}
	vcs_group_for_each(slot, group)
		if (slot->state >= VCS_SLOT_LEFT)
			change_add_departed(buf, slot->nodeid, slot->incarnation,
					    leave_reasons[slot->state]);
	change_set_departed_lists(buf);
}

static u32 departure_reason(const struct vcs_departed *gone, u32 nr_gone,
			    const struct vcs_member *m)
{
	u32 i;

	for (i = 0; i < nr_gone; i++)
		if (gone[i].incarnation == m->incarnation)
			return gone[i].reason;
	return VCS_LEAVE_FAILED;
}

void vcs_change_from_views(struct vcs_change_buf *buf,
			   const struct vcs_view *old, const struct vcs_view *new,
			   const struct vcs_departed *gone, u32 nr_gone,
			   u32 local_nodeid)
{
	struct vcs_change *change = &buf->change;
	const struct vcs_member *m;

	*change = (struct vcs_change) {
		.recovery_seq = vcs_first_recovery_seq(new->generation),
		.members = new->members,
		.nr_members = new->nr_members,
		.local = vcs_view_member(new, local_nodeid),
		.joined = buf->members,
		.view = new,
	};
	vcs_view_for_each(m, new)
		if (!old || !vcs_view_has(old, m->nodeid, m->incarnation))
			buf->members[change->nr_joined++] = *m;
	if (old)
		vcs_view_for_each(m, old)
			if (!vcs_view_has(new, m->nodeid, m->incarnation))
				change_add_departed(buf, m->nodeid, m->incarnation,
						    departure_reason(gone, nr_gone, m));
	change_set_departed_lists(buf);
}
