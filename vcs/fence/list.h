/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The fence list: which incarnations must be fenced, and by which member. Only views and agreed
 * messages change the list, so it is identical on all members. The code uses no locks, allocation
 * or clock, and also runs in the simulator.
 *
 * Each pending entry has an actor: initially the capable member with the lowest node ID, and after
 * a failed attempt the next one. A member is capable if it has a fence method that is ready.
 *
 * The capacity is fixed so that a view change needs no memory. It allows one pending entry for each
 * possible member, plus a history of completed fences. A pending entry is never dropped. If the
 * list overflows, no fence is ever reported as complete again.
 */
#ifndef _VCS_FENCE_LIST_H
#define _VCS_FENCE_LIST_H

#include <linux/bitmap.h>
#include <linux/vcs_provider.h>

#define VCS_FENCE_HISTORY	64
#define VCS_FENCE_CAPACITY	(VCS_MEMBERS_MAX + VCS_FENCE_HISTORY)

/* Per-entry data that is local to this node and is not replicated. */
struct vcs_fence_local {
	u64 since_ms;		/* time of the last state change */
	u64 pending_since_ms;	/* when the fence became pending */
	u64 warned_ms;		/* time of the last warning that no member can fence */
	u64 lease_end_ms;	/* when the target's lease expires; 0 if unknown */
	u64 timeout_generation;	/* generation in which this node sent FENCE_TIMEOUT */
	u32 timeout_attempt;	/* attempt for which FENCE_TIMEOUT was sent */
	u32 attempts;		/* fence method calls made by this node */
};

struct vcs_fence_entry {
	u64 incarnation;	/* 0 means all incarnations before @order */
	u64 order;		/* sort key; see vcs_fence_order() */
	u64 actor_incarnation;
	u32 nodeid;
	u32 actor;		/* node ID of the actor; 0 if no member can fence */
	u32 last_actor;		/* actor of the last unsuccessful attempt */
	u32 attempt;		/* number of the current attempt */
	u32 failures;		/* number of attempts that failed or timed out */
	u32 time_ms;		/* maximum duration of the attempt, set by the actor */
	enum vcs_fence_state state;	/* CLAIMED once the actor has started */
	bool storage_fenced;	/* the target has lost storage access but may be running */
	bool changed;		/* not yet returned by vcs_fence_list_next_changed() */
	char reason[VCS_REASON_MAX + 1];
	char method[VCS_NAME_MAX + 1];	/* method that completed the fence */
	struct vcs_fence_local local;
};

struct vcs_fence_list {
	const struct vcs_view *view;	/* the current view; not reference-counted here */
	DECLARE_BITMAP(capable, VCS_MEMBERS_MAX);	/* members that can fence, by view index */
	u32 nr;
	u32 capacity;
	bool overflow;
	struct vcs_fence_entry *entries;	/* sorted by @order */
};

/*
 * Return the sort key of a new entry. In one generation, at most one incarnation of a node departs,
 * and at most one is the target of a request. The generation and @requested thus give a node's
 * entries a total order that is the same on all members.
 */
static inline u64 vcs_fence_order(u64 generation, bool requested)
{
	return generation * 2 + requested;
}

/* True if the target is powered off or, if @storage_ok is set, at least storage-fenced. */
bool vcs_fence_entry_is_complete(const struct vcs_fence_entry *entry, bool storage_ok);
/* True if the target is storage-fenced and no power fence has been requested. */
static inline bool vcs_fence_entry_is_storage_only(const struct vcs_fence_entry *entry)
{
	return entry->storage_fenced && entry->state == VCS_FENCE_FENCED;
}

struct vcs_fence_entry *vcs_fence_list_find(struct vcs_fence_list *list,
					    u32 nodeid, u64 incarnation);
/* Return the latest entry of @nodeid that is not known to be powered off, or NULL. */
struct vcs_fence_entry *vcs_fence_list_last_pending(struct vcs_fence_list *list,
						    u32 nodeid);
/* True if an actor has started to fence any incarnation of @nodeid. */
bool vcs_fence_list_is_claimed(const struct vcs_fence_list *list, u32 nodeid);
/* True if vcs_fence_entry_is_complete() holds for this and all earlier incarnations of @nodeid. */
bool vcs_fence_list_is_complete(struct vcs_fence_list *list, u32 nodeid,
				u64 incarnation, bool storage_ok);

/* Apply a new view. Entries whose actor has departed get the next actor. */
void vcs_fence_list_new_view(struct vcs_fence_list *list, const struct vcs_view *view);
/* Add a pending entry, or return the existing one unchanged. Returns NULL on overflow. */
struct vcs_fence_entry *vcs_fence_list_add(struct vcs_fence_list *list,
					   u32 nodeid, u64 incarnation,
					   u64 order, const char *reason);
void vcs_fence_list_set_capable(struct vcs_fence_list *list, u32 nodeid, bool capable);
/* Record that actor @from started or extended @attempt. Returns false if either is stale. */
bool vcs_fence_list_claim(struct vcs_fence_list *list, u32 nodeid,
			  u64 incarnation, u32 attempt, u32 from, u32 time_ms);
/* End @attempt as failed and select the next actor. Returns false if it had already ended. */
bool vcs_fence_list_fail_attempt(struct vcs_fence_list *list, u32 nodeid,
				 u64 incarnation, u32 attempt);
/* Return the member that would follow the current actor, or NULL if no other member can fence. */
const struct vcs_member *
vcs_fence_list_next_actor(const struct vcs_fence_list *list,
			  const struct vcs_fence_entry *entry);
/*
 * Complete the entry of this incarnation and the node's earlier entries, but never a later one
 * (S4). Returns the number of entries completed.
 */
u32 vcs_fence_list_complete(struct vcs_fence_list *list, u32 nodeid,
			    u64 incarnation, const char *method);
/*
 * Mark this and the node's earlier entries as storage-fenced. If the entry was reopened to have the
 * node powered off, count @attempt as failed instead. Returns false if nothing changed.
 */
bool vcs_fence_list_set_storage_fenced(struct vcs_fence_list *list, u32 nodeid,
				       u64 incarnation, u32 attempt, const char *method);
/* Make a storage-fenced entry pending again so that the node is powered off. */
void vcs_fence_list_reopen(struct vcs_fence_list *list, struct vcs_fence_entry *entry);
/* Complete all entries of @nodeid. If @except is nonzero, skip that incarnation. */
void vcs_fence_list_complete_node(struct vcs_fence_list *list, u32 nodeid,
				  u64 except, const char *method);

/* Add or replace an entry during state transfer. Returns false on overflow. */
bool vcs_fence_list_import(struct vcs_fence_list *list, const struct vcs_fence_entry *from);
void vcs_fence_list_trim(struct vcs_fence_list *list);
/* Return a changed entry and clear its flag, or return NULL if there is none. */
struct vcs_fence_entry *
vcs_fence_list_next_changed(struct vcs_fence_list *list);

#endif /* _VCS_FENCE_LIST_H */
