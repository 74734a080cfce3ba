/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The table of fences as a pure data structure: no lock, no allocation, no clock.
 * It changes by views and delivered records only, so the same calls in the same
 * order give the same table on every member.
 *
 * For each entry it says whose turn it is to fence: the lowest member that has a
 * fence method ready, and after a failure the next one. Only what all members know
 * passes the turn on.
 *
 * Its room is fixed when the cluster is set up, so that a view change needs no
 * memory: one unsettled incarnation of each possible member, and the last settled
 * ones for people to see. An unsettled entry is never dropped to make room; if there
 * is none, the table says so for ever and settles nothing any more.
 */
#ifndef _VCS_FENCE_TABLE_H
#define _VCS_FENCE_TABLE_H

#include <linux/bitmap.h>
#include <linux/vcs_provider.h>

#define VCS_FENCE_HISTORY	64
#define VCS_FENCE_CAPACITY	(VCS_MEMBERS_MAX + VCS_FENCE_HISTORY)

/* What this node alone knows about an entry; the table only carries it. */
struct vcs_fence_local {
	u64 since_ms;		/* in this state */
	u64 pending_since_ms;	/* since when it has to be fenced */
	u64 warned_ms;		/* that nobody can fence it */
	u64 lease_end_ms;	/* when its lease is over; 0 none is known */
	u64 timeout_generation;	/* when this node said that a turn is over */
	u32 timeout_attempt;	/* the turn that it said is over */
	u32 attempts;		/* attempts made by this node */
};

struct vcs_fence_entry {
	u64 incarnation;	/* 0: every one before @order */
	u64 order;		/* when it became pending; see below */
	u64 actor_incarnation;
	u32 nodeid;
	u32 actor;		/* whose turn it is; 0: nobody can fence */
	u32 last_actor;		/* whose turn ended last, without success */
	u32 attempt;		/* counts them */
	u32 failures;		/* turns that a failure ended */
	u32 time_ms;		/* how long the actor may need, by its own word */
	enum vcs_fence_state state;	/* CLAIMED: the actor has begun */
	bool storage_fenced;	/* it no longer reaches its storage, and may run */
	bool changed;		/* since vcs_fence_list_next_changed() */
	char reason[VCS_REASON_MAX + 1];
	char method[VCS_NAME_MAX + 1];	/* what settled it */
	struct vcs_fence_local local;
};

struct vcs_fence_list {
	const struct vcs_view *view;	/* the current one, which the owner keeps */
	DECLARE_BITMAP(capable, VCS_MEMBERS_MAX);	/* by index in @view: can fence */
	u32 nr;
	u32 capacity;
	bool overflow;
	struct vcs_fence_entry *entries;	/* by rising order */
};

/*
 * A nodeid has at most one incarnation in a view, so within one generation at most
 * one departs and at most one is a member that can be asked for. That makes the
 * generation, and which of the two it was, a total order of the entries of a nodeid,
 * the same on a node that joined later.
 */
static inline u64 vcs_fence_order(u64 generation, bool requested)
{
	return generation * 2 + requested;
}

/* Is it off, or with @storage_ok, can it at least not write? */
bool vcs_fence_entry_complete(const struct vcs_fence_entry *entry, bool storage_ok);
/* Was it cut off from its storage, and nobody has asked for more? */
static inline bool vcs_fence_entry_storage_only(const struct vcs_fence_entry *entry)
{
	return entry->storage_fenced && entry->state == VCS_FENCE_FENCED;
}

struct vcs_fence_entry *vcs_fence_list_find(struct vcs_fence_list *list,
					    u32 nodeid, u64 incarnation);
/* The last entry of a node that is not known to be off; NULL: all are. */
struct vcs_fence_entry *vcs_fence_list_last_pending(struct vcs_fence_list *list,
						    u32 nodeid);
/* Has an actor begun to fence any incarnation of a node? */
bool vcs_fence_list_is_claimed(const struct vcs_fence_list *list, u32 nodeid);
/*
 * Is an incarnation settled, and each of that node before it? With @storage_ok it is enough that
 * each is cut off from its storage.
 */
bool vcs_fence_list_is_complete(struct vcs_fence_list *list, u32 nodeid,
				u64 incarnation, bool storage_ok);

/* A new view: the turns of actors that departed pass on. */
void vcs_fence_list_new_view(struct vcs_fence_list *list,
			     const struct vcs_view *view);
/*
 * An incarnation must be fenced. An entry that is there already stays as it is.
 * NULL: there was no room, and nothing is settled any more.
 */
struct vcs_fence_entry *vcs_fence_list_add(struct vcs_fence_list *list,
					   u32 nodeid, u64 incarnation,
					   u64 order, const char *reason);
/* A member says whether it has a fence method that is ready. */
void vcs_fence_list_set_capable(struct vcs_fence_list *list, u32 nodeid, bool capable);
/* The actor begins, or needs more time. False: it is not its turn. */
bool vcs_fence_list_claim(struct vcs_fence_list *list, u32 nodeid,
			  u64 incarnation, u32 attempt, u32 from, u32 time_ms);
/* The turn ends by a failure. False: it was over already. */
bool vcs_fence_list_fail(struct vcs_fence_list *list, u32 nodeid,
			 u64 incarnation, u32 attempt);
/* Whose turn comes next; NULL: nobody else can fence it. */
const struct vcs_member *
vcs_fence_list_next_actor(const struct vcs_fence_list *list,
			  const struct vcs_fence_entry *entry);
/*
 * S4: a success for an incarnation settles it and those that became pending before
 * it, never a later one. Returns how many entries that were.
 */
u32 vcs_fence_list_complete(struct vcs_fence_list *list, u32 nodeid,
			    u64 incarnation, const char *method);
/*
 * The node was cut off from its storage. The first time that settles the entry, and the earlier
 * ones of the node. After vcs_fence_list_reopen() the node has to be off, and another cut ends
 * @attempt as a failure. False: nothing has changed.
 */
bool vcs_fence_list_storage_fenced(struct vcs_fence_list *list, u32 nodeid,
				   u64 incarnation, u32 attempt, const char *method);
/* vcs_fence_entry_storage_only() is not enough: it has to be off. */
void vcs_fence_list_reopen(struct vcs_fence_list *list,
			   struct vcs_fence_entry *entry);
/* All entries of a node but that of incarnation @except. */
void vcs_fence_list_complete_node(struct vcs_fence_list *list, u32 nodeid,
				  u64 except, const char *method);

/* State transfer: an entry as an older member has it. False: there was no room. */
bool vcs_fence_list_import(struct vcs_fence_list *list,
			   const struct vcs_fence_entry *from);
void vcs_fence_list_trim(struct vcs_fence_list *list);
/* Walks through what was changed; NULL: that was all. */
struct vcs_fence_entry *
vcs_fence_list_next_changed(struct vcs_fence_list *list);

#endif /* _VCS_FENCE_TABLE_H */
