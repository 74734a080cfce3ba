// SPDX-License-Identifier: GPL-2.0-only
/* The recovery of the group: copies the guest list to new members, and applies the departures. */
#include "lib/sys/array.h"
#include "guest_list.h"

#define SLOTS	(HOSTS_MAX + GUESTS_MAX)

static void copy_nodeids(struct nodeids *list, const struct vcs_group_member *members, size_t nr)
{
	for (list->nr = 0; list->nr < nr && list->nr < 2 * HOSTS_MAX; list->nr++)
		list->ids[list->nr] = members[list->nr].nodeid;
}

void recovery_start(struct recovery *rec, struct guest_list *list,
		    const struct vcs_change *change)
{
	const struct vcs_group_member *sender = change->members;

	*rec = (struct recovery){ .number = change->id.seq, .slot = SLOTS };
	for_each_in(m, change->members, change->nr_members) {
		if (m->joined)
			rec->slot = 0;
		if (m->joined && m->nodeid == change->local->nodeid)
			rec->needs_sync = true;
		if (!m->joined && (sender->joined || m->joined_seq < sender->joined_seq))
			sender = m;
	}
	rec->sending = sender->nodeid == change->local->nodeid;
	if (rec->needs_sync)
		memset(list, 0, sizeof(*list));
	copy_nodeids(&rec->members, change->members, change->nr_members);
	copy_nodeids(&rec->left, change->left, change->nr_left);
	copy_nodeids(&rec->failed, change->failed, change->nr_failed);
}

void recovery_build_next_msg(struct recovery *rec, const struct guest_list *list,
			     struct guest_msg *msg)
{
	*msg = (struct guest_msg){ .kind = GMSG_SYNC_END,
				   .tag = rec->number,
				   .number = list->removals };
	for (; rec->slot < HOSTS_MAX + list->nr_guests; rec->slot++) {
		if (rec->slot < HOSTS_MAX && list->hosts[rec->slot].nodeid) {
			msg->kind = GMSG_SYNC_HOST;
			msg->number = rec->slot;
			msg->host = list->hosts[msg->number];
			return;
		}
		if (rec->slot >= HOSTS_MAX && *list->guests[rec->slot - HOSTS_MAX].name) {
			msg->kind = GMSG_SYNC_GUEST;
			msg->number = rec->slot - HOSTS_MAX;
			msg->guest = list->guests[msg->number];
			return;
		}
	}
}

void recovery_advance_sync(struct recovery *rec, const struct guest_msg *msg)
{
	rec->slot++;
	rec->sending = msg->kind != GMSG_SYNC_END;
}

bool recovery_receive_sync_msg(struct recovery *rec, struct guest_list *list,
			       const struct guest_msg *msg)
{
	if (msg->tag != rec->number)
		return false;
	if (rec->needs_sync && msg->kind == GMSG_SYNC_HOST)
		list->hosts[msg->number] = msg->host;
	if (rec->needs_sync && msg->kind == GMSG_SYNC_GUEST) {
		list->guests[msg->number] = msg->guest;
		list->nr_guests = msg->number + 1;
	}
	if (rec->needs_sync && msg->kind == GMSG_SYNC_END)
		list->removals = msg->number;
	rec->time = msg->time;
	return msg->kind == GMSG_SYNC_END;
}

void recovery_finish(struct recovery *rec, struct guest_list *list)
{
	guest_list_index_names(list);
	/* Process departures first, because a node may rejoin within the same recovery. */
	for_each_in(id, rec->failed.ids, rec->failed.nr)
		guest_list_remove_host(list, *id, MOVE_HOST_FAILED, rec->time);
	for_each_in(id, rec->left.ids, rec->left.nr)
		guest_list_remove_host(list, *id, MOVE_HOST_LEFT, rec->time);
	for_each_in(id, rec->members.ids, rec->members.nr)
		guest_list_add_host(list, *id);
	schedule_guests(list, rec->time);
	rec->number = 0;
}
