// SPDX-License-Identifier: GPL-2.0-only
/* Checks what <linux/vcs.h> guarantees about slot numbers, for the group of consumers.c. */
#include "listeners.h"

#define SLOTS		(2 * VCS_GROUP_MEMBERS_MAX)
#define HISTORIES	64

struct slot_owner {
	struct vcs_group_member member;	/* nodeid is 0 if the slot is unused */
	bool has_departed;
};

/* The latest recovery that any member has started under one cluster UUID. */
struct history {
	struct vcs_uuid uuid;
	u64 seq;
	u32 nr_not_done;		/* members that have not completed this recovery */
	struct slot_owner owners[SLOTS];
};

static struct history *find_or_add_history(const struct vcs_uuid *uuid)
{
	static struct history histories[HISTORIES];
	struct history *history = histories;

	while (history->seq && memcmp(&history->uuid, uuid, sizeof(*uuid)))
		if (++history == histories + HISTORIES)
			model_fail("too many cluster UUIDs; increase HISTORIES");
	history->uuid = *uuid;
	return history;
}

static bool is_same_member(const struct vcs_group_member *a, const struct vcs_group_member *b)
{
	return a->nodeid == b->nodeid && a->incarnation == b->incarnation &&
	       a->joined_seq == b->joined_seq;
}

static void add_slot_owners(struct slot_owner *owners, const struct vcs_group_member *m, u32 nr,
			    bool have_departed)
{
	for (; nr; nr--, m++) {
		if (m->slot >= SLOTS || owners[m->slot].member.nodeid)
			model_fail("slot %u of node %u is not unique", m->slot, m->nodeid);
		owners[m->slot] = (struct slot_owner){ *m, have_departed };
	}
}

static void check_lowest_free_slots_used(const struct vcs_change *change,
					 const struct slot_owner *owners)
{
	const struct vcs_group_member *m;
	u32 i;

	for (m = change->members; m < change->members + change->nr_members; m++)
		for (i = 0; i < m->slot; i++)
			if (m->joined_seq == change->id.seq && !owners[i].member.nodeid)
				model_fail("node %u got slot %u, although slot %u is unused",
					   m->nodeid, m->slot, i);
}

/*
 * A slot may be released only after all members have completed a recovery that reported the
 * departure of the slot's owner, or when the whole group has ceased to exist.
 */
static void check_slot_release(const struct history *history, u32 slot,
			       const struct vcs_change *change, const struct slot_owner *owners)
{
	const struct slot_owner *old = &history->owners[slot];
	u32 i;

	if (!old->member.nodeid || is_same_member(&old->member, &owners[slot].member))
		return;
	for (i = 0; i < SLOTS; i++)
		if (is_same_member(&old->member, &owners[i].member))
			model_fail("node %u moved from slot %u to slot %u", old->member.nodeid,
				   slot, i);
	if (change->first)
		return;
	if (!old->has_departed || history->nr_not_done)
		model_fail("slot %u was released before the group recovered from node %u's exit",
			   slot, old->member.nodeid);
	model_cover("reused slot", !!owners[slot].member.nodeid);
}

void slots_check_start(const struct vcs_change *change)
{
	struct history *history = find_or_add_history(&change->uuid);
	static struct slot_owner owners[SLOTS];
	u32 i;

	/*
	 * Use loops, because ThreadSanitizer intercepts memset() and memcpy() and would report
	 * races on this state, which all tasks share.
	 */
	for (i = 0; i < SLOTS; i++)
		owners[i] = (struct slot_owner){ 0 };
	add_slot_owners(owners, change->members, change->nr_members, false);
	add_slot_owners(owners, change->left, change->nr_left, true);
	add_slot_owners(owners, change->failed, change->nr_failed, true);
	check_lowest_free_slots_used(change, owners);
	/* A node that is unaware of its removal may still start an old recovery. */
	if (change->id.seq < history->seq)
		return;
	for (i = 0; i < SLOTS; i++)
		if (change->id.seq > history->seq)
			check_slot_release(history, i, change, owners);
		else if (!is_same_member(&history->owners[i].member, &owners[i].member))
			model_fail("the members disagree on the owner of slot %u", i);
	if (change->id.seq == history->seq)
		return;
	history->seq = change->id.seq;
	history->nr_not_done = change->nr_members;
	for (i = 0; i < SLOTS; i++)
		history->owners[i] = owners[i];
}

void slots_record_recovery_done(const struct vcs_change *change)
{
	struct history *history = find_or_add_history(&change->uuid);

	history->nr_not_done -= change->id.seq == history->seq;
}
