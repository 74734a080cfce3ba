/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Groups as rules on plain data: no lock, no allocation, no clock.
 *
 * All listeners of one name, on all members of the cluster, are one group; only observers
 * are not. A group goes through each change together, in a round: each member stops, then
 * each may start, then each is done, then the round has finished. The table changes by
 * views and delivered records only, so it is the same on all members at the same point of
 * the agreed order. What the listener of this node is to do follows from it; see turn.h.
 *
 * A failure, a leave or a withdrawal begins a round at once, and voids the one under way. A
 * listener that wants to join waits until the round has finished.
 */
#ifndef _VCS_GROUP_H
#define _VCS_GROUP_H

#include <linux/vcs_provider.h>

/* The simulator has smaller ones. */
#ifndef VCS_GROUPS_MAX
#define VCS_GROUPS_MAX		128
/* Those that have departed keep theirs until a round has finished. */
#define VCS_GROUP_SLOTS		(2 * VCS_GROUP_MEMBERS_MAX)
#endif
/* When a member has so many messages to read, nobody sends more. */
#define VCS_GROUP_UNREAD_MAX	64

enum vcs_slot_state {
	VCS_SLOT_FREE,
	VCS_SLOT_JOINING,	/* for the end of the round; holds no state */
	VCS_SLOT_MEMBER,
	/* Departed since the last round that finished: */
	VCS_SLOT_LEFT,
	VCS_SLOT_WITHDRAWN,	/* it ended its I/O, and left state behind */
	VCS_SLOT_FAILED,	/* it may write until it is fenced */
};

/* How far a member is in the round under way. */
enum vcs_slot_step {
	VCS_STEP_NONE,
	VCS_STEP_STOPPED,
	VCS_STEP_DONE,
};

struct vcs_slot {
	u64 incarnation;
	u32 nodeid;
	u32 listener;		/* which one of that node */
	u8 state;		/* enum vcs_slot_state */
	u8 step;		/* enum vcs_slot_step */
	bool is_new;		/* no round has finished with it */
	u64 joined_seq;		/* the round with which it came in */
	u64 read;		/* of group->messages, as it said last */
	/* Of a listener of this node, which alone knows it: */
	bool withdrawn;		/* it leaves state behind */
};

struct vcs_group {
	char name[VCS_LISTENER_NAME_MAX + 1];	/* empty: there is no group here */
	u32 level;		/* enum vcs_level */
	bool storage_fence_ok;	/* see struct vcs_listener */
	u64 recovery_seq;	/* the last one that began */
	u64 finished_seq;	/* the last one that has finished; 0: none */
	u64 messages;		/* that members could read, ever */
	u32 held;		/* messages that wait for the end of the round */
	struct vcs_slot slots[VCS_GROUP_SLOTS];
};

/* The rest is kept for locks and filesystems: a program that runs wild must not stop mounts. */
#define VCS_USER_GROUPS_MAX	64

struct vcs_groups {
	/* Of all groups: they share the numbers, which are never repeated. */
	u64 last_seq;
	u64 nr_freed;		/* groups and places: one that was refused may try again */
	struct vcs_group groups[VCS_GROUPS_MAX];
};

/* Rounds are numbered within the generation in which they begin. */
static inline u64 vcs_first_recovery_seq(u64 generation)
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

/* No round is under way. */
static inline bool vcs_group_is_running(const struct vcs_group *group)
{
	return group->recovery_seq == group->finished_seq;
}

/* NULL: there is none of that name. */
struct vcs_group *vcs_groups_find(struct vcs_groups *groups, const char *name);
/* The place of a member, or of a node that wants to be one; NULL: it has none. */
struct vcs_slot *vcs_group_find_slot(struct vcs_group *group, u32 nodeid,
				     u64 incarnation);
/* The member that is this listener of a node, and its group; NULL: there is none. */
struct vcs_slot *vcs_groups_find_member(struct vcs_groups *groups, u32 nodeid,
					u64 incarnation, u32 listener,
					struct vcs_group **group);
/* Does an incarnation hold state in any group? */
bool vcs_groups_have_member(const struct vcs_groups *groups, u32 nodeid,
			    u64 incarnation);
/* The first member that has not come to @step of this round; NULL: all have. */
const struct vcs_slot *vcs_group_find_lagging(const struct vcs_group *group,
					      enum vcs_slot_step step);
/*
 * What happens. Each returns 0, or an errno for the listener that it is about; then nothing
 * has changed.
 */

/*
 * A listener of a node wants to join, and founds the group if there is none. -EALREADY it
 * has; -EBUSY an earlier one of that node has not let go; -EINVAL the group is on another
 * level, or has another @storage_fence_ok; -ENOSPC too many groups, or members.
 */
int vcs_groups_join(struct vcs_groups *groups, const char *name, u32 level,
		    bool storage_fence_ok, u32 nodeid, u64 incarnation,
		    u32 listener);
/* A listener has let go: VCS_SLOT_LEFT, or it left state behind: VCS_SLOT_WITHDRAWN. */
int vcs_groups_leave(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
		     u32 listener, enum vcs_slot_state how);
/* A member has come to @step of @recovery_seq. -ESTALE no such round is under way. */
int vcs_groups_set_step(struct vcs_groups *groups, u64 seq, u32 nodeid,
			u64 incarnation, enum vcs_slot_step step);
/* Another program stands for a member now, and has to be told the state. */
void vcs_group_resync(struct vcs_groups *groups, struct vcs_group *group,
		      struct vcs_slot *slot);
/*
 * An incarnation was fenced, though it may still be a member of the cluster. @storage_only: it was cut
 * off from its storage, and nothing else.
 */
void vcs_groups_remove_fenced(struct vcs_groups *groups, u32 nodeid, u64 incarnation,
			      bool storage_only);
/* Do others wait until it is off, and not only cut off from its storage? 0: any incarnation. */
bool vcs_groups_need_power_off(const struct vcs_groups *groups, u32 nodeid,
			       u64 incarnation);
/* The view of this generation has these members, and these departed for it. */
void vcs_groups_new_view(struct vcs_groups *groups, u64 generation,
			 const struct vcs_member *members, u32 nr_members,
			 const struct vcs_departed *departed, u32 nr_departed);

/*
 * Messages. One belongs to a round, or to the time between two (@recovery_seq 0): then one that
 * comes during a round is held back until its end, for all members alike.
 */

/* The first member with too many unread messages, or NULL. It blocks all senders. */
const struct vcs_slot *vcs_group_slow_reader(const struct vcs_group *group);
/* May a member send one now? */
bool vcs_group_may_send(const struct vcs_group *group, u64 seq);
/* A member has sent one. -ESTALE it is void, as its round is. */
int vcs_group_count_message(struct vcs_group *group, u64 seq);
/* A member has read so many of group->messages. */
void vcs_group_set_read(const struct vcs_group *group, struct vcs_slot *slot,
			u64 read);

#endif /* _VCS_GROUP_H */
