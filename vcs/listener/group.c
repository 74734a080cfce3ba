// SPDX-License-Identifier: GPL-2.0-only
/*
 * The group state machine (see group.h), and the rules that determine a listener's next callback.
 * The code uses no locks, allocation or clock, and also runs in the simulator.
 */
#include <linux/errno.h>
#include <linux/minmax.h>
#include <linux/string.h>

#include "group.h"

static bool slot_is_member_or_joining(const struct vcs_slot *slot)
{
	return slot->state == VCS_SLOT_JOINING || slot->state == VCS_SLOT_MEMBER;
}

static u32 group_count_slots(const struct vcs_group *group, enum vcs_slot_state state)
{
	const struct vcs_slot *slot;
	u32 nr = 0;

	vcs_group_for_each(slot, group)
		nr += slot->state == state;
	return nr;
}

const struct vcs_slot *vcs_group_find_lagging_member(const struct vcs_group *group,
						     enum vcs_slot_step step)
{
	const struct vcs_slot *slot;

	vcs_group_for_each(slot, group)
		if (slot->state == VCS_SLOT_MEMBER && slot->step < step)
			return slot;
	return NULL;
}

/*
 * Begin a recovery. Every member must report again that it has stopped, because it may have
 * received a start() since its last report. A newly admitted member has never received a start(),
 * so it is already stopped.
 */
static void group_begin_recovery(struct vcs_groups *groups, struct vcs_group *group)
{
	struct vcs_slot *slot;

	group->recovery_seq = ++groups->last_seq;
	vcs_group_for_each(slot, group) {
		slot->step = VCS_STEP_NONE;
		if (slot->state != VCS_SLOT_MEMBER || slot->joined_seq)
			continue;
		slot->joined_seq = group->recovery_seq;
		slot->step = VCS_STEP_STOPPED;
	}
}

/*
 * Finish the recovery and free the slots of departed members. The slots are kept until now so that,
 * if a recovery is aborted, the next start() reports the same departures (safety.rst, G5).
 */
static void group_finish_recovery(struct vcs_group *group)
{
	struct vcs_slot *slot;

	group->finished_seq = group->recovery_seq;
	group->messages += group->held;
	group->held = 0;
	vcs_group_for_each(slot, group) {
		if (vcs_slot_has_departed(slot))
			memset(slot, 0, sizeof(*slot));
		slot->is_new = false;
	}
}

static struct vcs_slot *group_first_free_slot(struct vcs_group *group)
{
	struct vcs_slot *slot;

	vcs_group_for_each(slot, group)
		if (slot->state == VCS_SLOT_FREE)
			return slot;
	return NULL;
}

/* Move a joining listener to a lower slot if one became free while the listener was waiting. */
static void move_joiner_to_lowest_slot(struct vcs_group *group, struct vcs_slot *slot)
{
	struct vcs_slot *lowest = group_first_free_slot(group);

	if (!lowest || lowest > slot)
		return;
	*lowest = *slot;
	memset(slot, 0, sizeof(*slot));
}

/* Turn all joining listeners into members. Returns true if any listener was joining. */
static bool group_admit_joiners(struct vcs_group *group)
{
	struct vcs_slot *slot;
	bool found = false;

	group->held = 0;
	vcs_group_for_each(slot, group) {
		if (slot->state != VCS_SLOT_JOINING)
			continue;
		slot->state = VCS_SLOT_MEMBER;
		slot->is_new = true;
		slot->read = group->messages;
		move_joiner_to_lowest_slot(group, slot);
		found = true;
	}
	return found;
}

/*
 * Advance a group's recovery after a slot has changed.
 * @restart: if true, abort the current recovery and begin a new one
 *
 * If no member remains, admit the joining listeners, which then recover the state of the departed
 * members. If no listener is joining either, destroy the group. Destroying the group forgets its
 * failed members, which is safe because a new group of the same name waits for all pending fences.
 */
static void group_advance_recovery(struct vcs_groups *groups, struct vcs_group *group, bool restart)
{
	bool empty = !group_count_slots(group, VCS_SLOT_MEMBER);

	if (empty && !group_count_slots(group, VCS_SLOT_JOINING)) {
		memset(group, 0, sizeof(*group));
		return;
	}
	if (!restart && !empty && !vcs_group_is_running(group) &&
	    !vcs_group_find_lagging_member(group, VCS_STEP_DONE))
		group_finish_recovery(group);
	if ((empty || (vcs_group_is_running(group) && !restart)) && group_admit_joiners(group))
		restart = true;
	if (restart)
		group_begin_recovery(groups, group);
}

struct vcs_group *vcs_groups_find(struct vcs_groups *groups, const char *name)
{
	struct vcs_group *group;

	vcs_groups_for_each(group, groups)
		if (!strcmp(group->name, name))
			return group;
	return NULL;
}

struct vcs_slot *vcs_group_find_slot(struct vcs_group *group, u32 nodeid, u64 incarnation)
{
	struct vcs_slot *slot;

	vcs_group_for_each(slot, group)
		if (slot_is_member_or_joining(slot) && slot->nodeid == nodeid &&
		    slot->incarnation == incarnation)
			return slot;
	return NULL;
}

struct vcs_slot *vcs_groups_find_member(struct vcs_groups *groups, u32 nodeid,
					u64 incarnation, u32 listener,
					struct vcs_group **group)
{
	struct vcs_slot *slot;

	vcs_groups_for_each(*group, groups) {
		slot = vcs_group_find_slot(*group, nodeid, incarnation);
		if (slot && slot->listener == listener)
			return slot->state == VCS_SLOT_MEMBER ? slot : NULL;
	}
	return NULL;
}

bool vcs_groups_have_member(const struct vcs_groups *groups, u32 nodeid, u64 incarnation)
{
	const struct vcs_group *group;
	const struct vcs_slot *slot;

	vcs_groups_for_each(group, groups)
		vcs_group_for_each(slot, group)
			if (slot->state == VCS_SLOT_MEMBER &&
			    slot->nodeid == nodeid &&
			    slot->incarnation == incarnation)
				return true;
	return false;
}

static struct vcs_group *group_create(struct vcs_groups *groups, const char *name,
				      u32 level, bool storage_fence_ok, u32 version)
{
	struct vcs_group *group;
	u32 nr_user_groups = 0;

	vcs_groups_for_each(group, groups)
		nr_user_groups += group->level == VCS_LEVEL_USER;
	if (level == VCS_LEVEL_USER && nr_user_groups >= VCS_USER_GROUPS_MAX)
		return NULL;
	for (group = groups->groups; group < groups->groups + VCS_GROUPS_MAX;
	     group++) {
		if (*group->name)
			continue;
		strscpy(group->name, name, sizeof(group->name));
		group->level = level;
		group->version = version;
		group->storage_fence_ok = storage_fence_ok;
		return group;
	}
	return NULL;
}

static struct vcs_slot *group_find_slot_for_joiner(struct vcs_group *group)
{
	if (group_count_slots(group, VCS_SLOT_MEMBER) +
		    group_count_slots(group, VCS_SLOT_JOINING) >=
	    VCS_GROUP_MEMBERS_MAX)
		return NULL;
	return group_first_free_slot(group);
}

int vcs_groups_join(struct vcs_groups *groups, const char *name, u32 level,
		    bool storage_fence_ok, u32 version, u32 nodeid, u64 incarnation,
		    u32 listener)
{
	struct vcs_group *group = vcs_groups_find(groups, name);
	struct vcs_slot *slot;

	if (!group)
		group = group_create(groups, name, level, storage_fence_ok, version);
	if (!group)
		return -ENOSPC;
	if (group->version != version)
		return -EPROTO;
	if (group->level != level || group->storage_fence_ok != storage_fence_ok)
		return -EINVAL;
	slot = vcs_group_find_slot(group, nodeid, incarnation);
	if (slot)
		return slot->listener == listener ? -EALREADY : -EBUSY;
	slot = group_find_slot_for_joiner(group);
	if (!slot)
		return -ENOSPC;
	slot->nodeid = nodeid;
	slot->incarnation = incarnation;
	slot->listener = listener;
	slot->state = VCS_SLOT_JOINING;
	group_advance_recovery(groups, group, false);
	return 0;
}

/*
 * Remove a listener from @slot. A member's slot is marked as departed, with state @how, whereas a
 * joining listener's slot is freed at once. Returns true if the listener was a member.
 */
static bool slot_vacate(struct vcs_slot *slot, enum vcs_slot_state how)
{
	bool was_member = slot->state == VCS_SLOT_MEMBER;

	if (was_member)
		slot->state = how;
	else
		memset(slot, 0, sizeof(*slot));
	return was_member;
}

int vcs_groups_leave(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
		     u32 listener, enum vcs_slot_state how)
{
	struct vcs_group *group;
	struct vcs_slot *slot;

	vcs_groups_for_each(group, groups) {
		slot = vcs_group_find_slot(group, nodeid, incarnation);
		if (!slot || slot->listener != listener)
			continue;
		group_advance_recovery(groups, group, slot_vacate(slot, how));
		return 0;
	}
	return -ENOENT;
}

static struct vcs_group *find_recovering_group(struct vcs_groups *groups, u64 seq)
{
	struct vcs_group *group;

	vcs_groups_for_each(group, groups)
		if (group->recovery_seq == seq && !vcs_group_is_running(group))
			return group;
	return NULL;
}

int vcs_groups_apply_recovery_step(struct vcs_groups *groups, u64 seq, u32 nodeid,
				   u64 incarnation, enum vcs_slot_step step)
{
	struct vcs_group *group = find_recovering_group(groups, seq);
	struct vcs_slot *slot;

	if (!group)
		return -ESTALE;
	slot = vcs_group_find_slot(group, nodeid, incarnation);
	if (!slot || slot->state != VCS_SLOT_MEMBER)
		return -ENOENT;
	/*
	 * A member may report DONE only after STOPPED, and only once all members have stopped
	 * (safety.rst, S1).
	 */
	if (step > VCS_STEP_DONE || (u32)step != slot->step + 1U ||
	    (step == VCS_STEP_DONE && vcs_group_find_lagging_member(group, VCS_STEP_STOPPED)))
		return -EPROTO;
	slot->step = step;
	group_advance_recovery(groups, group, false);
	return 0;
}

void vcs_group_resync_member(struct vcs_groups *groups, struct vcs_group *group,
			     struct vcs_slot *slot)
{
	slot->is_new = true;
	group_advance_recovery(groups, group, true);
}

bool vcs_groups_need_power_off(const struct vcs_groups *groups, u32 nodeid, u64 incarnation)
{
	const struct vcs_group *group;
	const struct vcs_slot *slot;

	vcs_groups_for_each(group, groups) {
		if (group->storage_fence_ok)
			continue;
		/* A new group has no record of past members, so assume @nodeid was a member. */
		if (!group->finished_seq)
			return true;
		vcs_group_for_each(slot, group)
			if (slot->state == VCS_SLOT_FAILED &&
			    slot->nodeid == nodeid &&
			    slot->incarnation == incarnation)
				return true;
	}
	return false;
}

void vcs_groups_remove_fenced_node(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
				   bool storage_only)
{
	struct vcs_group *group;
	struct vcs_slot *slot;

	vcs_groups_for_each(group, groups) {
		if (storage_only && !group->storage_fence_ok)
			continue;
		slot = vcs_group_find_slot(group, nodeid, incarnation);
		if (slot)
			group_advance_recovery(groups, group, slot_vacate(slot, VCS_SLOT_FAILED));
	}
}

static enum vcs_slot_state slot_departure_state(const struct vcs_slot *slot,
						const struct vcs_departed *departed,
						u32 nr_departed)
{
	u32 i;

	for (i = 0; i < nr_departed; i++)
		if (departed[i].nodeid == slot->nodeid &&
		    departed[i].incarnation == slot->incarnation &&
		    departed[i].reason == VCS_LEAVE_CLEAN)
			return VCS_SLOT_LEFT;
	return VCS_SLOT_FAILED;
}

static bool slot_node_is_in_view(const struct vcs_member *members, u32 nr_members,
				 const struct vcs_slot *slot)
{
	u32 i;

	for (i = 0; i < nr_members; i++)
		if (members[i].nodeid == slot->nodeid)
			return members[i].incarnation == slot->incarnation;
	return false;
}

void vcs_groups_apply_view(struct vcs_groups *groups, u64 generation,
			   const struct vcs_member *members, u32 nr_members,
			   const struct vcs_departed *departed, u32 nr_departed)
{
	struct vcs_group *group;
	struct vcs_slot *slot;
	bool restart;

	groups->last_seq = max(groups->last_seq, vcs_view_recovery_seq_base(generation));
	vcs_groups_for_each(group, groups) {
		restart = false;
		vcs_group_for_each(slot, group)
			if (slot_is_member_or_joining(slot) &&
			    !slot_node_is_in_view(members, nr_members, slot))
				restart |= slot_vacate(slot, slot_departure_state(slot, departed,
										  nr_departed));
		group_advance_recovery(groups, group, restart);
	}
}

const struct vcs_slot *vcs_group_find_slow_reader(const struct vcs_group *group)
{
	const struct vcs_slot *slot;

	vcs_group_for_each(slot, group)
		if (slot->state == VCS_SLOT_MEMBER &&
		    group->messages - slot->read >= VCS_GROUP_UNREAD_MAX)
			return slot;
	return NULL;
}

bool vcs_group_may_send_msg(const struct vcs_group *group, u64 seq)
{
	/* Recovery messages may be sent only during a recovery, other messages only outside one. */
	if (seq ? vcs_group_is_running(group) : !vcs_group_is_running(group))
		return false;
	return !vcs_group_find_slow_reader(group);
}

int vcs_group_count_delivered_msg(struct vcs_group *group, u64 seq)
{
	if (seq && (vcs_group_is_running(group) || seq != group->recovery_seq))
		return -ESTALE;
	if (seq || vcs_group_is_running(group))
		group->messages++;
	else
		group->held++;
	return 0;
}

void vcs_group_set_nr_msgs_read(const struct vcs_group *group, struct vcs_slot *slot, u64 read)
{
	if (read > slot->read && read <= group->messages)
		slot->read = read;
}

/*
 * True if @group must wait for a fence, because a failed member may still do I/O (safety.rst, S2).
 * A new group has no record of past members, so its first recovery waits for all pending fences.
 */
static bool group_waits_for_fence(const struct vcs_group *group,
				  struct vcs_fence_list *fences, u32 *nodeid)
{
	const struct vcs_slot *slot;
	u32 i;

	vcs_group_for_each(slot, group) {
		*nodeid = slot->nodeid;
		if (slot->state == VCS_SLOT_FAILED &&
		    !vcs_fence_list_node_is_fenced(fences, slot->nodeid,
						   slot->incarnation,
						   group->storage_fence_ok))
			return true;
	}
	*nodeid = 0;
	if (group->finished_seq)
		return false;
	for (i = 0; i < fences->nr; i++) {
		*nodeid = fences->entries[i].nodeid;
		if (!vcs_fence_entry_is_complete(&fences->entries[i], group->storage_fence_ok))
			return true;
	}
	*nodeid = 0;
	return fences->overflow;
}

/* True if a member of @group has departed, with at least the state @how, and also from @other. */
static bool groups_lost_same_node(const struct vcs_group *group, enum vcs_slot_state how,
				  const struct vcs_group *other)
{
	const struct vcs_slot *a, *b;

	vcs_group_for_each(a, group) {
		if (a->state < how)
			continue;
		vcs_group_for_each(b, other)
			if (vcs_slot_has_departed(b) && a->nodeid == b->nodeid &&
			    a->incarnation == b->incarnation)
				return true;
	}
	return false;
}

/*
 * True if @group must wait for @lower, a lower-level group that is recovering from the same
 * departure.
 *
 * As an exception, a group that has already finished a recovery does not wait for a newly created
 * @lower. A new group waits for all pending fences, so waiting for it would let unrelated fences
 * delay @group.
 */
static bool group_waits_for_lower_level(const struct vcs_group *group,
					const struct vcs_group *lower)
{
	if (lower->level >= group->level || vcs_group_is_running(lower) ||
	    (group->finished_seq && !lower->finished_seq))
		return false;
	return groups_lost_same_node(group, VCS_SLOT_LEFT, lower);
}

/*
 * Return a member of @higher that must stop before @group may release what a failed node held
 * (safety.rst, G10), or NULL. This cannot deadlock, because a stop waits for nothing.
 */
static const struct vcs_slot *find_unstopped_higher_level(const struct vcs_group *group,
							  const struct vcs_group *higher)
{
	if (higher->level <= group->level || vcs_group_is_running(higher) ||
	    !groups_lost_same_node(group, VCS_SLOT_FAILED, higher))
		return NULL;
	return vcs_group_find_lagging_member(higher, VCS_STEP_STOPPED);
}

enum vcs_wait_cond vcs_group_get_wait_reason(const struct vcs_groups *groups,
					     const struct vcs_group *group,
					     struct vcs_fence_list *fences,
					     u32 *nodeid, const char **lower)
{
	const struct vcs_slot *slot = vcs_group_find_lagging_member(group, VCS_STEP_STOPPED);
	const struct vcs_group *other;

	if (slot) { /* all members must stop before any starts (safety.rst, S1) */
		*nodeid = slot->nodeid;
		return VCS_WAIT_STOP;
	}
	if (group_waits_for_fence(group, fences, nodeid))
		return VCS_WAIT_FENCE;
	vcs_groups_for_each(other, groups) {
		slot = find_unstopped_higher_level(group, other);
		if (slot) {
			*nodeid = slot->nodeid;
			return VCS_WAIT_STOP;
		}
		if (!group_waits_for_lower_level(group, other))
			continue;
		*lower = other->name;
		return VCS_WAIT_LOWER_LEVEL;
	}
	return VCS_WAIT_NONE;
}

enum vcs_next_cb vcs_member_next_callback(enum vcs_phase phase, u64 seq,
					  const struct vcs_group *group,
					  const struct vcs_slot *slot)
{
	if (slot->state != VCS_SLOT_MEMBER)
		return VCS_NEXT_NONE;
	switch (phase) {
	case VCS_PHASE_BLOCKED:
		return vcs_group_is_running(group) ? VCS_NEXT_NONE : VCS_NEXT_START;
	case VCS_PHASE_DONE:
		if (seq == group->finished_seq)
			return VCS_NEXT_FINISH;
		fallthrough;
	case VCS_PHASE_STARTING:
	case VCS_PHASE_RUNNING:
		return seq == group->recovery_seq ? VCS_NEXT_NONE : VCS_NEXT_STOP;
	default:
		return VCS_NEXT_NONE;
	}
}

enum vcs_slot_step vcs_member_unreported_recovery_step(enum vcs_phase phase, u64 seq,
						       const struct vcs_group *group,
						       const struct vcs_slot *slot)
{
	if (slot->state != VCS_SLOT_MEMBER || vcs_group_is_running(group))
		return VCS_STEP_NONE;
	if (phase == VCS_PHASE_BLOCKED && slot->step == VCS_STEP_NONE)
		return VCS_STEP_STOPPED;
	if (phase == VCS_PHASE_DONE && slot->step == VCS_STEP_STOPPED &&
	    seq == group->recovery_seq)
		return VCS_STEP_DONE;
	return VCS_STEP_NONE;
}
