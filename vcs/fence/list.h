/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The fence list: which incarnations must be fenced, and by which member. Only views and agreed
 * messages change the list, so it is identical on all members. The code uses no locks, allocation
 * or clock, and also runs in the simulator.
 *
 * A member is "capable" if it has a fence method that is ready. The fence actor of a pending entry
 * is initially the capable member with the lowest node ID. After each failed attempt, the next
 * capable member in node ID order takes over.
 *
 * The capacity is fixed so that a view change needs no memory. There is space for one pending entry
 * per possible member, plus a history of completed fences. A pending entry is never dropped. If the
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
	/* When the target's lease expires, or 0 if that is unknown. */
	u64 lease_end_ms;
	u64 timeout_generation;	/* view generation in which FENCE_TIMEOUT was sent */
	u32 timeout_attempt;	/* attempt for which FENCE_TIMEOUT was sent */
	u32 attempts;		/* number of fence method calls made by this node */
};

struct vcs_fence_entry {
	/* The incarnation to fence. 0 means all incarnations that are older than this entry. */
	u64 incarnation;
	u64 order;		/* sort key; see vcs_fence_sort_key() */
	u64 actor_incarnation;
	u32 nodeid;
	/* Node ID of the fence actor, or 0 if no member can fence the target. */
	u32 actor;
	u32 last_actor;		/* fence actor of the last unsuccessful attempt */
	u32 attempt;		/* sequence number of the current attempt */
	u32 failures;		/* number of attempts that failed or timed out */
	u32 time_ms;		/* maximum duration of the attempt, set by the fence actor */
	/* State of the fence. It is VCS_FENCE_CLAIMED while an attempt is running. */
	enum vcs_fence_state state;
	bool storage_fenced;	/* the target has lost storage access but may be running */
	bool changed;		/* the entry has a change that has not been reported yet */
	char reason[VCS_REASON_MAX + 1];
	char method[VCS_NAME_MAX + 1];	/* method that completed the fence */
	struct vcs_fence_local local;
};

struct vcs_fence_list {
	const struct vcs_view *view;	/* the current view; no reference is held */
	/* members that can fence, indexed like view->members */
	DECLARE_BITMAP(capable, VCS_MEMBERS_MAX);
	u32 nr;
	u32 capacity;
	bool overflow;
	struct vcs_fence_entry *entries;	/* sorted by @order */
};

/*
 * Return the key by which a new entry is sorted in the fence list. @requested is true for an
 * explicitly requested fence, and false for the fence of a departed node.
 *
 * In one generation, a node has at most one entry of each kind. A node's entries therefore have
 * distinct keys, and are in the same order on all members.
 */
static inline u64 vcs_fence_sort_key(u64 generation, bool requested)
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
/* Return the latest entry of @nodeid whose target is not known to be powered off, or NULL. */
struct vcs_fence_entry *vcs_fence_list_find_last_pending(struct vcs_fence_list *list,
							 u32 nodeid);
/* True if a fence attempt against any incarnation of @nodeid is in progress. */
bool vcs_fence_list_has_running_attempt(const struct vcs_fence_list *list, u32 nodeid);
/*
 * True if the fences of @incarnation and of all earlier incarnations of @nodeid are complete.
 * Always false once the list has overflowed.
 * @storage_ok: if true, count a storage fence as complete
 */
bool vcs_fence_list_node_is_fenced(struct vcs_fence_list *list, u32 nodeid,
				   u64 incarnation, bool storage_ok);

/* Apply a new view. Reassigns each pending fence whose fence actor has departed. */
void vcs_fence_list_apply_view(struct vcs_fence_list *list, const struct vcs_view *view);
/* Add a pending entry unless it already exists. Returns the entry, or NULL on overflow. */
struct vcs_fence_entry *vcs_fence_list_add(struct vcs_fence_list *list,
					   u32 nodeid, u64 incarnation,
					   u64 order, const char *reason);
void vcs_fence_list_set_can_fence(struct vcs_fence_list *list, u32 nodeid, bool capable);
/*
 * Record that node @from began or extended @attempt. Returns false if @from is not the entry's
 * fence actor or @attempt is not the entry's current attempt.
 */
bool vcs_fence_list_begin_attempt(struct vcs_fence_list *list, u32 nodeid,
				  u64 incarnation, u32 attempt, u32 from, u32 time_ms);
/* Mark @attempt as failed and select the next fence actor. Returns false if @attempt is stale. */
bool vcs_fence_list_fail_attempt(struct vcs_fence_list *list, u32 nodeid,
				 u64 incarnation, u32 attempt);
/* Return the member that would be the next fence actor, or NULL if no other member can fence. */
const struct vcs_member *
vcs_fence_list_next_actor(const struct vcs_fence_list *list,
			  const struct vcs_fence_entry *entry);
/*
 * Mark the entries of @incarnation and of earlier incarnations of @nodeid as fenced. Later
 * incarnations need their own fence (safety.rst, S4). Returns the number of entries marked.
 */
u32 vcs_fence_list_mark_fenced(struct vcs_fence_list *list, u32 nodeid,
			       u64 incarnation, const char *method);
/*
 * Mark the entries of @incarnation and of earlier incarnations as storage-fenced. If @incarnation
 * was already storage-fenced, record @attempt as failed, because the purpose of that attempt was to
 * power off the node. Returns false if nothing changed.
 */
bool vcs_fence_list_set_storage_fenced(struct vcs_fence_list *list, u32 nodeid,
				       u64 incarnation, u32 attempt, const char *method);
/* Make the fence of a storage-fenced node pending again, so that the node is also powered off. */
void vcs_fence_list_require_power_off(struct vcs_fence_list *list, struct vcs_fence_entry *entry);
/* Mark all entries of @nodeid as fenced. If @except is nonzero, skip that incarnation. */
void vcs_fence_list_mark_node_fenced(struct vcs_fence_list *list, u32 nodeid,
				     u64 except, const char *method);

/* Add or replace an entry during state transfer. Returns false on overflow. */
bool vcs_fence_list_import_entry(struct vcs_fence_list *list, const struct vcs_fence_entry *from);
void vcs_fence_list_trim_history(struct vcs_fence_list *list);
/* Return an entry that has @changed set, and clear the flag. Returns NULL if there is none. */
struct vcs_fence_entry *
vcs_fence_list_pop_changed_entry(struct vcs_fence_list *list);

#endif /* _VCS_FENCE_LIST_H */
