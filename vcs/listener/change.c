// SPDX-License-Identifier: GPL-2.0-only
/* Builds the struct vcs_change that is passed to a listener's start() callback. */
#include <linux/string.h>

#include "change.h"

static void member_fill_from_slot(struct vcs_group_member *member, const struct vcs_group *group,
				  const struct vcs_slot *slot,
				  const struct vcs_hostnames *hostnames)
{
	*member = (struct vcs_group_member) {
		.incarnation = slot->incarnation,
		.joined_seq = slot->joined_seq,
		.nodeid = slot->nodeid,
		.slot = slot - group->slots,
		.joined = slot->is_new,
		.withdrawn = slot->state == VCS_SLOT_WITHDRAWN,
	};
	strscpy(member->hostname, vcs_hostname_lookup(hostnames, slot->nodeid),
		sizeof(member->hostname));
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

void vcs_build_membership_change(struct vcs_change_buf *buf, const struct vcs_group *group,
				 const struct vcs_view *view, const struct vcs_hostnames *hostnames)
{
	struct vcs_group_member *next = buf->entries;
	struct vcs_change *change = &buf->change;
	const struct vcs_slot *slot;
	const struct vcs_member *m;

	*change = (struct vcs_change) {
		.id.seq = group->recovery_seq,
		.uuid = view->uuid,
		.first = !group->finished_seq,
		.members = next,
	};
	vcs_view_for_each(m, view) {
		slot = find_member_slot(group, m);
		if (!slot)
			continue;
		if (m->nodeid == view->local_nodeid)
			change->local = next;
		member_fill_from_slot(next, group, slot, hostnames);
		next++->addr = m->addr;
	}
	change->nr_members = next - change->members;

	change->left = next;
	vcs_group_for_each(slot, group)
		if (slot->state == VCS_SLOT_LEFT)
			member_fill_from_slot(next++, group, slot, hostnames);
	change->nr_left = next - change->left;

	change->failed = next;
	vcs_group_for_each(slot, group)
		if (slot->state == VCS_SLOT_FAILED || slot->state == VCS_SLOT_WITHDRAWN)
			member_fill_from_slot(next++, group, slot, hostnames);
	change->nr_failed = next - change->failed;
}
