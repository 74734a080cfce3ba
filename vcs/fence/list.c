// SPDX-License-Identifier: GPL-2.0-only
/* Operations on the replicated fence list, which list.h describes. */
#include <linux/bitops.h>
#include <linux/string.h>

#include "list.h"

#define for_each_entry(entry, list)					\
	for ((entry) = (list)->entries;					\
	     (entry) < (list)->entries + (list)->nr; (entry)++)

static bool fence_entry_is_fenced(const struct vcs_fence_entry *entry)
{
	return entry->state == VCS_FENCE_FENCED;
}

bool vcs_fence_entry_is_complete(const struct vcs_fence_entry *entry, bool storage_ok)
{
	return entry->storage_fenced ? storage_ok : fence_entry_is_fenced(entry);
}

struct vcs_fence_entry *vcs_fence_list_find(struct vcs_fence_list *list,
					    u32 nodeid, u64 incarnation)
{
	struct vcs_fence_entry *entry;

	for_each_entry(entry, list)
		if (entry->nodeid == nodeid &&
		    entry->incarnation == incarnation)
			return entry;
	return NULL;
}

struct vcs_fence_entry *vcs_fence_list_find_last_pending(struct vcs_fence_list *list, u32 nodeid)
{
	struct vcs_fence_entry *entry, *latest = NULL;

	for_each_entry(entry, list)
		if (entry->nodeid == nodeid &&
		    !vcs_fence_entry_is_complete(entry, false))
			latest = entry;
	return latest;
}

bool vcs_fence_list_has_running_attempt(const struct vcs_fence_list *list, u32 nodeid)
{
	const struct vcs_fence_entry *entry;

	for_each_entry(entry, list)
		if (entry->nodeid == nodeid &&
		    entry->state == VCS_FENCE_CLAIMED)
			return true;
	return false;
}

/*
 * True if @incarnation and all earlier incarnations of @nodeid are fenced. If @incarnation has no
 * entry (it needed no fence, or the entry was dropped), there is no way to tell which incarnations
 * are earlier, so all of the node's fences must be complete.
 */
bool vcs_fence_list_node_is_fenced(struct vcs_fence_list *list, u32 nodeid,
				   u64 incarnation, bool storage_ok)
{
	struct vcs_fence_entry *entry, *target;
	u64 order = U64_MAX;

	if (list->overflow)
		return false;
	target = vcs_fence_list_find(list, nodeid, incarnation);
	if (target)
		order = target->order;
	for_each_entry(entry, list)
		if (entry->nodeid == nodeid && entry->order <= order &&
		    !vcs_fence_entry_is_complete(entry, storage_ok))
			return false;
	return true;
}

static bool incarnation_is_member(const struct vcs_fence_list *list, u32 nodeid,
				  u64 incarnation)
{
	const struct vcs_member *m = vcs_view_member(list->view, nodeid);

	return m && m->incarnation == incarnation;
}

/* Return the next member after @nodeid that can fence. Wraps around; skips the fence target. */
static const struct vcs_member *
next_member_able_to_fence(const struct vcs_fence_list *list,
			  const struct vcs_fence_entry *entry, u32 nodeid)
{
	const struct vcs_member *m, *lowest = NULL;

	vcs_view_for_each(m, list->view) {
		if (m->nodeid == entry->nodeid ||
		    !test_bit(m - list->view->members, list->capable))
			continue;
		if (m->nodeid > nodeid)
			return m;
		if (!lowest)
			lowest = m;
	}
	return lowest;
}

const struct vcs_member *
vcs_fence_list_next_actor(const struct vcs_fence_list *list,
			  const struct vcs_fence_entry *entry)
{
	const struct vcs_member *m = next_member_able_to_fence(list, entry, entry->actor);

	return m && m->nodeid != entry->actor ? m : NULL;
}

static void fence_entry_prepare_next_attempt(const struct vcs_fence_list *list,
					     struct vcs_fence_entry *entry)
{
	const struct vcs_member *m = next_member_able_to_fence(list, entry, entry->last_actor);

	entry->state = VCS_FENCE_PENDING;
	entry->actor = m ? m->nodeid : 0;
	entry->actor_incarnation = m ? m->incarnation : 0;
	entry->attempt++;
	entry->time_ms = 0;
	entry->changed = true;
}

static void fence_entry_move_to_next_actor(const struct vcs_fence_list *list,
					   struct vcs_fence_entry *entry)
{
	entry->last_actor = entry->actor;
	fence_entry_prepare_next_attempt(list, entry);
}

/* Reindex list->capable, the bitmap of members that can fence, for the new view. */
static void remap_can_fence_bitmap(struct vcs_fence_list *list, const struct vcs_view *view)
{
	DECLARE_BITMAP(capable, VCS_MEMBERS_MAX) = { 0 };
	const struct vcs_member *m, *old;

	vcs_view_for_each(m, view) {
		old = list->view ? vcs_view_member(list->view, m->nodeid) :
				   NULL;
		if (old && old->incarnation == m->incarnation &&
		    test_bit(old - list->view->members, list->capable))
			__set_bit(m - view->members, capable);
	}
	bitmap_copy(list->capable, capable, VCS_MEMBERS_MAX);
}

void vcs_fence_list_apply_view(struct vcs_fence_list *list, const struct vcs_view *view)
{
	struct vcs_fence_entry *entry;

	remap_can_fence_bitmap(list, view);
	list->view = view;
	for_each_entry(entry, list)
		if (!fence_entry_is_fenced(entry) && entry->actor &&
		    !incarnation_is_member(list, entry->actor, entry->actor_incarnation))
			fence_entry_move_to_next_actor(list, entry);
}

static void fence_entry_remove(struct vcs_fence_list *list, struct vcs_fence_entry *entry)
{
	size_t nr_after = list->entries + list->nr - (entry + 1);

	memmove(entry, entry + 1, nr_after * sizeof(*entry));
	list->nr--;
}

/* Return the oldest entry whose target is powered off (not just storage-fenced), or NULL. */
static struct vcs_fence_entry *oldest_powered_off_entry(struct vcs_fence_list *list)
{
	struct vcs_fence_entry *entry;

	for_each_entry(entry, list)
		if (vcs_fence_entry_is_complete(entry, false))
			return entry;
	return NULL;
}

/* Insert a zeroed entry, sorted by @order. Returns NULL if the list overflows. */
static struct vcs_fence_entry *fence_entry_insert(struct vcs_fence_list *list, u64 order)
{
	struct vcs_fence_entry *entry;

	if (list->nr == list->capacity) {
		entry = oldest_powered_off_entry(list);
		if (!entry) {
			list->overflow = true;
			return NULL;
		}
		fence_entry_remove(list, entry);
	}
	entry = list->entries + list->nr;
	while (entry > list->entries && entry[-1].order > order) {
		entry[0] = entry[-1];
		entry--;
	}
	list->nr++;
	memset(entry, 0, sizeof(*entry));
	entry->order = order;
	return entry;
}

struct vcs_fence_entry *vcs_fence_list_add(struct vcs_fence_list *list,
					   u32 nodeid, u64 incarnation,
					   u64 order, const char *reason)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(list, nodeid, incarnation);
	if (entry)
		return entry;
	entry = fence_entry_insert(list, order);
	if (!entry)
		return NULL;
	entry->nodeid = nodeid;
	entry->incarnation = incarnation;
	strscpy(entry->reason, reason, sizeof(entry->reason));
	fence_entry_prepare_next_attempt(list, entry);
	return entry;
}

void vcs_fence_list_set_can_fence(struct vcs_fence_list *list, u32 nodeid, bool capable)
{
	const struct vcs_member *m = vcs_view_member(list->view, nodeid);
	struct vcs_fence_entry *entry;

	if (!m)
		return;
	__assign_bit(m - list->view->members, list->capable, capable);
	for_each_entry(entry, list) {
		if (fence_entry_is_fenced(entry))
			continue;
		if (capable && !entry->actor)
			fence_entry_prepare_next_attempt(list, entry);
		else if (!capable && entry->actor == nodeid)
			fence_entry_move_to_next_actor(list, entry);
	}
}

static struct vcs_fence_entry *find_fence_by_attempt(struct vcs_fence_list *list,
						     u32 nodeid, u64 incarnation, u32 attempt)
{
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(list, nodeid, incarnation);
	if (!entry || fence_entry_is_fenced(entry) || entry->attempt != attempt)
		return NULL;
	return entry;
}

bool vcs_fence_list_begin_attempt(struct vcs_fence_list *list, u32 nodeid,
				  u64 incarnation, u32 attempt, u32 from, u32 time_ms)
{
	struct vcs_fence_entry *entry;

	entry = find_fence_by_attempt(list, nodeid, incarnation, attempt);
	if (!entry || entry->actor != from)
		return false;
	entry->changed |= entry->state != VCS_FENCE_CLAIMED;
	entry->state = VCS_FENCE_CLAIMED;
	entry->time_ms = time_ms;
	return true;
}

bool vcs_fence_list_fail_attempt(struct vcs_fence_list *list, u32 nodeid,
				 u64 incarnation, u32 attempt)
{
	struct vcs_fence_entry *entry;

	entry = find_fence_by_attempt(list, nodeid, incarnation, attempt);
	if (!entry)
		return false;
	entry->failures++;
	fence_entry_move_to_next_actor(list, entry);
	return true;
}

static void fence_entry_set_fenced(struct vcs_fence_entry *entry, const char *method)
{
	entry->state = VCS_FENCE_FENCED;
	entry->storage_fenced = false;
	strscpy(entry->method, method, sizeof(entry->method));
	entry->changed = true;
}

u32 vcs_fence_list_mark_fenced(struct vcs_fence_list *list, u32 nodeid,
			       u64 incarnation, const char *method)
{
	struct vcs_fence_entry *entry, *target;
	u32 nr = 0;

	target = vcs_fence_list_find(list, nodeid, incarnation);
	if (!target)
		return 0;
	for_each_entry(entry, list) {
		if (entry->nodeid != nodeid ||
		    vcs_fence_entry_is_complete(entry, false) ||
		    entry->order > target->order)
			continue;
		fence_entry_set_fenced(entry, method);
		nr++;
	}
	return nr;
}

bool vcs_fence_list_set_storage_fenced(struct vcs_fence_list *list, u32 nodeid,
				       u64 incarnation, u32 attempt, const char *method)
{
	struct vcs_fence_entry *entry, *target;
	bool changed = false;

	target = vcs_fence_list_find(list, nodeid, incarnation);
	if (!target)
		return false;
	if (target->storage_fenced)
		return vcs_fence_list_fail_attempt(list, nodeid, incarnation, attempt);
	for_each_entry(entry, list) {
		if (entry->nodeid != nodeid || fence_entry_is_fenced(entry) ||
		    entry->order > target->order)
			continue;
		fence_entry_set_fenced(entry, method);
		entry->storage_fenced = true;
		changed = true;
	}
	return changed;
}

void vcs_fence_list_require_power_off(struct vcs_fence_list *list, struct vcs_fence_entry *entry)
{
	fence_entry_prepare_next_attempt(list, entry);
}

void vcs_fence_list_mark_node_fenced(struct vcs_fence_list *list, u32 nodeid,
				     u64 except, const char *method)
{
	struct vcs_fence_entry *entry;

	for_each_entry(entry, list)
		if (entry->nodeid == nodeid &&
		    !vcs_fence_entry_is_complete(entry, false) &&
		    (!except || entry->incarnation != except))
			fence_entry_set_fenced(entry, method);
}

bool vcs_fence_list_import_entry(struct vcs_fence_list *list, const struct vcs_fence_entry *from)
{
	struct vcs_fence_local local = { 0 };
	struct vcs_fence_entry *entry;

	entry = vcs_fence_list_find(list, from->nodeid, from->incarnation);
	if (entry) {
		local = entry->local;
		fence_entry_remove(list, entry);
	}
	entry = fence_entry_insert(list, from->order);
	if (!entry)
		return false;
	*entry = *from;
	entry->local = local;
	entry->changed = true;
	return true;
}

void vcs_fence_list_trim_history(struct vcs_fence_list *list)
{
	struct vcs_fence_entry *entry;
	u32 nr_complete = 0;

	for_each_entry(entry, list)
		nr_complete += vcs_fence_entry_is_complete(entry, false);
	for (; nr_complete > VCS_FENCE_HISTORY; nr_complete--)
		fence_entry_remove(list, oldest_powered_off_entry(list));
}

struct vcs_fence_entry *
vcs_fence_list_pop_changed_entry(struct vcs_fence_list *list)
{
	struct vcs_fence_entry *entry;

	for_each_entry(entry, list) {
		if (!entry->changed)
			continue;
		entry->changed = false;
		return entry;
	}
	return NULL;
}
