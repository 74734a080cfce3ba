/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Replicated group state.
 *
 * A group consists of all listeners with the same name in the cluster, except observers. Each
 * membership change triggers a recovery: all members stop, then each starts and reports that it is
 * done, and then the recovery is finished. Only views and agreed messages change the state, so the
 * state is identical on all members at the same point in the message order.
 *
 * A failure, leave or withdrawal immediately begins a new recovery and aborts the recovery in
 * progress. A joining listener waits until the current recovery has finished.
 */
#ifndef _VCS_LISTENER_GROUP_H
#define _VCS_LISTENER_GROUP_H

#include <linux/vcs_provider.h>

#include "fence/list.h"

/* The simulator defines smaller values for the following two limits. */
#ifndef VCS_GROUPS_MAX
#define VCS_GROUPS_MAX		128
/*
 * Slots per group: twice the member limit, because departed members keep their slots until a
 * recovery finishes.
 */
#define VCS_GROUP_SLOTS		(2 * VCS_GROUP_MEMBERS_MAX)
#endif
/* Flow control: no member may send while any member has this many unread group messages. */
#define VCS_GROUP_UNREAD_MAX	512
/* A member reports after reading this many. Senders of release 1.0.0-rc1 stop at twice as many. */
#define VCS_GROUP_READ_INTERVAL	32

enum vcs_slot_state {
	VCS_SLOT_FREE,
	VCS_SLOT_JOINING,	/* becomes a member once the current recovery has finished */
	VCS_SLOT_MEMBER,
	/* States of members that have departed since the last finished recovery: */
	VCS_SLOT_LEFT,
	VCS_SLOT_WITHDRAWN,	/* has stopped its I/O, but its state needs recovery */
	VCS_SLOT_FAILED,	/* may still be doing I/O until it is fenced */
};

/* A member's progress in the current recovery. */
enum vcs_slot_step {
	VCS_STEP_NONE,
	VCS_STEP_STOPPED,
	VCS_STEP_DONE,
};

/* The index of a slot in its group is the slot number that consumers see. */
struct vcs_slot {
	u64 incarnation;
	u32 nodeid;
	/* identifies the listener on its node; see vcs_listener_state.number */
	u32 listener;
	u8 state;		/* enum vcs_slot_state */
	u8 step;		/* enum vcs_slot_step */
	bool is_new;		/* the member has not finished its first recovery yet */
	u64 joined_seq;		/* sequence number of the member's first recovery */
	u64 read;		/* number of messages that the member has reported as read */
	/* The local listener has withdrawn. This field is not replicated. */
	bool withdrawn;
};

static inline bool vcs_slot_has_departed(const struct vcs_slot *slot)
{
	return slot->state >= VCS_SLOT_LEFT;
}

struct vcs_group {
	/* The name of the group, or an empty string if this entry is unused. */
	char name[VCS_LISTENER_NAME_MAX + 1];
	u32 level;		/* enum vcs_level */
	u32 version;		/* see vcs_listener.version */
	bool storage_fence_ok;	/* storage fencing suffices for this group */
	u64 recovery_seq;	/* sequence number of the latest recovery */
	u64 finished_seq;	/* sequence number of the latest finished recovery, or 0 */
	/* Number of group messages delivered so far, not counting the deferred ones in @held. */
	u64 messages;
	u32 held;		/* number of messages deferred until the recovery finishes */
	struct vcs_slot slots[VCS_GROUP_SLOTS];
};

/* Maximum number of VCS_LEVEL_USER groups; the remaining groups are reserved for other levels. */
#define VCS_USER_GROUPS_MAX	64

struct vcs_groups {
	/* The latest recovery sequence number. All groups share one sequence. */
	u64 last_seq;
	struct vcs_group groups[VCS_GROUPS_MAX];
};

/* Return the base for the sequence numbers of recoveries that begin in view @generation. */
static inline u64 vcs_view_recovery_seq_base(u64 generation)
{
	return generation << 32;
}

#define vcs_groups_for_each(group, all)					\
	for ((group) = (all)->groups;					\
	     (group) < (all)->groups + VCS_GROUPS_MAX; (group)++)	\
		if (!*(group)->name) {} else

#define vcs_group_for_each(slot, group)					\
	for ((slot) = (group)->slots;					\
	     (slot) < (group)->slots + VCS_GROUP_SLOTS; (slot)++)

/* True if no recovery is in progress. */
static inline bool vcs_group_is_running(const struct vcs_group *group)
{
	return group->recovery_seq == group->finished_seq;
}

struct vcs_group *vcs_groups_find(struct vcs_groups *groups, const char *name);
/* Return the slot of a member or a joining listener, or NULL. */
struct vcs_slot *vcs_group_find_slot(struct vcs_group *group, u32 nodeid, u64 incarnation);
/*
 * Search all groups for the member that is the given listener. Returns the member's slot and sets
 * *@group, or returns NULL if the listener is not a member of any group.
 */
struct vcs_slot *vcs_groups_find_member(struct vcs_groups *groups, u32 nodeid,
					u64 incarnation, u32 listener,
					struct vcs_group **group);
/* True if the given incarnation of node @nodeid is a member of any group. */
bool vcs_groups_have_member(const struct vcs_groups *groups, u32 nodeid, u64 incarnation);
/* Return the first member that has not yet reported @step (STOPPED or DONE), or NULL. */
const struct vcs_slot *vcs_group_find_lagging_member(const struct vcs_group *group,
						     enum vcs_slot_step step);

/*
 * The following functions change the group state. A function that returns an error leaves the state
 * unchanged.
 */

/*
 * Add a joining listener, creating the group if necessary. Returns -EALREADY if the listener has
 * already joined, -EBUSY if an earlier listener of that node has not left, -EINVAL if @level or
 * @storage_fence_ok differs from the group's, -EPROTO if @version does, or -ENOSPC if there are too
 * many groups or members.
 */
int vcs_groups_join(struct vcs_groups *groups, const char *name, u32 level,
		    bool storage_fence_ok, u32 version, u32 nodeid, u64 incarnation,
		    u32 listener);
/* Remove a listener. @how is VCS_SLOT_LEFT, or VCS_SLOT_WITHDRAWN if its state needs recovery. */
int vcs_groups_leave(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
		     u32 listener, enum vcs_slot_state how);
/* Record that a member is STOPPED or DONE. Returns -ESTALE unless recovery @seq is in progress. */
int vcs_groups_apply_recovery_step(struct vcs_groups *groups, u64 seq, u32 nodeid,
				   u64 incarnation, enum vcs_slot_step step);
/*
 * Begin a recovery that reports @slot as a new member. Used when a new user-space client has taken
 * over the slot's listener.
 */
void vcs_group_resync_member(struct vcs_groups *groups, struct vcs_group *group,
			     struct vcs_slot *slot);
/*
 * Remove a fenced incarnation from its groups, even if the node is still in the view.
 * @storage_only: if true, change only the groups for which storage fencing is sufficient
 */
void vcs_groups_remove_fenced_node(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
				   bool storage_only);
/* True if any group requires this incarnation to be powered off, not just storage-fenced. */
bool vcs_groups_need_power_off(const struct vcs_groups *groups, u32 nodeid,
			       u64 incarnation);
/* Apply a new view, removing the nodes that are no longer in @members from all groups. */
void vcs_groups_apply_view(struct vcs_groups *groups, u64 generation,
			   const struct vcs_member *members, u32 nr_members,
			   const struct vcs_departed *departed, u32 nr_departed);

/*
 * Group messages. A "recovery message" is sent as part of recovery @seq. An "ordinary message" has
 * @seq 0; if such a message arrives during a recovery, all members defer its delivery until the
 * recovery finishes.
 */

/* Return a member that has VCS_GROUP_UNREAD_MAX or more unread messages, or NULL. */
const struct vcs_slot *vcs_group_find_slow_reader(const struct vcs_group *group);
bool vcs_group_may_send_msg(const struct vcs_group *group, u64 seq);
/* Count a delivered group message. Returns -ESTALE if its recovery, @seq, has ended. */
int vcs_group_count_delivered_msg(struct vcs_group *group, u64 seq);
/* Record that the member in @slot has read a total of @read group messages. */
void vcs_group_set_nr_msgs_read(const struct vcs_group *group, struct vcs_slot *slot, u64 read);

enum vcs_wait_cond {
	VCS_WAIT_NONE,
	VCS_WAIT_STOP,		/* a member, possibly of a higher level, has not stopped */
	VCS_WAIT_FENCE,		/* a node is not fenced yet */
	VCS_WAIT_LOWER_LEVEL,	/* a lower-level group is still recovering */
};

/*
 * Return the condition that delays the start() of the members of @group. If @group is waiting for a
 * node, sets *@nodeid to that node, or to 0 if the node is unknown. If @group is waiting for a
 * lower-level group, sets *@lower to that group's name.
 */
enum vcs_wait_cond vcs_group_get_wait_reason(const struct vcs_groups *groups,
					     const struct vcs_group *group,
					     struct vcs_fence_list *fences,
					     u32 *nodeid, const char **lower);

enum vcs_next_cb {
	VCS_NEXT_NONE,
	VCS_NEXT_STOP,
	VCS_NEXT_START,		/* call start() as soon as nothing blocks it */
	VCS_NEXT_FINISH,
};

/*
 * Return the next callback for the listener in @slot. @phase is the listener's phase, and @seq is
 * the recovery sequence number of its last start(). The finish() of one recovery precedes the
 * stop() of the next.
 */
enum vcs_next_cb vcs_member_next_callback(enum vcs_phase phase, u64 seq,
					  const struct vcs_group *group,
					  const struct vcs_slot *slot);
/* Return the progress (STOPPED or DONE) that the listener has yet to report, or VCS_STEP_NONE. */
enum vcs_slot_step vcs_member_unreported_recovery_step(enum vcs_phase phase, u64 seq,
						       const struct vcs_group *group,
						       const struct vcs_slot *slot);

#endif /* _VCS_LISTENER_GROUP_H */
