// SPDX-License-Identifier: GPL-2.0-only
/*
 * Views: immutable membership lists that are read without locking.
 *
 * Locking: cluster->view is written under cluster.lock and read under RCU. A view is freed one
 * grace period after its last reference is dropped. cluster.lock also protects cluster->spare_view,
 * a preallocated view that is used if allocating the next view fails.
 */
#include <kunit/visibility.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "cluster.h"

#define SPARE_MEMBERS_MIN 16

struct vcs_view *vcs_view_alloc(u32 nr_members)
{
	struct vcs_view *view;

	/* Do not block the provider in memory reclaim. On failure, a preallocated view is used. */
	view = kvzalloc(struct_size(view, members, nr_members),
			GFP_KERNEL | __GFP_NORETRY | __GFP_NOWARN);
	if (view)
		kref_init(&view->ref);
	return view;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_view_alloc);

static void view_release(struct kref *ref)
{
	struct vcs_view *view = container_of(ref, struct vcs_view, ref);

	kvfree_rcu(view, rcu);
}

struct vcs_view *vcs_current_view_locked(struct vcs_cluster *cluster)
{
	return rcu_dereference_protected(cluster->view, lockdep_is_held(&cluster->lock));
}

bool vcs_view_is_current_locked(struct vcs_cluster *cluster,
				const struct vcs_uuid *uuid,
				u64 generation)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);

	return view && view->generation == generation &&
	       !memcmp(&view->uuid, uuid, sizeof(*uuid));
}

const struct vcs_view *vcs_cluster_view_get(struct vcs_cluster *cluster)
{
	struct vcs_view *view;

	rcu_read_lock();
	do {
		view = rcu_dereference(cluster->view);
	} while (view && !kref_get_unless_zero(&view->ref));
	rcu_read_unlock();
	return view;
}
EXPORT_SYMBOL_GPL(vcs_cluster_view_get);

void vcs_view_put(const struct vcs_view *view)
{
	if (view)
		kref_put(&((struct vcs_view *)view)->ref, view_release);
}
EXPORT_SYMBOL_GPL(vcs_view_put);

/*
 * Returns the member with @nodeid, or NULL. Node IDs are strictly ascending, so the member's index
 * is at most @nodeid - members[0].nodeid. The search goes backwards from that index, and so
 * succeeds at once if the IDs are consecutive.
 */
static const struct vcs_member *member_find(const struct vcs_member *members,
					    u32 nr, u32 nodeid)
{
	const struct vcs_member *m;

	if (!nr || nodeid < members->nodeid)
		return NULL;
	m = members + min(nodeid - members->nodeid, nr - 1);
	while (m->nodeid > nodeid)
		m--;
	return m->nodeid == nodeid ? m : NULL;
}

const struct vcs_member *vcs_view_member(const struct vcs_view *view, u32 nodeid)
{
	return member_find(view->members, view->nr_members, nodeid);
}
EXPORT_SYMBOL_GPL(vcs_view_member);

const struct vcs_member *vcs_view_find_incarnation(const struct vcs_view *view,
						   u64 incarnation)
{
	const struct vcs_member *m;

	vcs_view_for_each(m, view)
		if (m->incarnation == incarnation)
			return m;
	return NULL;
}

bool vcs_view_has_incarnation(const struct vcs_view *view, u32 nodeid, u64 incarnation)
{
	const struct vcs_member *m = vcs_view_member(view, nodeid);

	return m && m->incarnation == incarnation;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_view_has_incarnation);

bool vcs_cluster_is_member(struct vcs_cluster *cluster, u32 nodeid)
{
	const struct vcs_view *view;
	bool member;

	rcu_read_lock();
	view = rcu_dereference(cluster->view);
	member = view && vcs_view_member(view, nodeid);
	rcu_read_unlock();
	return member;
}
EXPORT_SYMBOL_GPL(vcs_cluster_is_member);

bool vcs_cluster_is_quorate(struct vcs_cluster *cluster)
{
	return READ_ONCE(cluster->quorate);
}
EXPORT_SYMBOL_GPL(vcs_cluster_is_quorate);

u32 vcs_cluster_local_nodeid(struct vcs_cluster *cluster)
{
	return READ_ONCE(cluster->local_nodeid);
}
EXPORT_SYMBOL_GPL(vcs_cluster_local_nodeid);

static int view_reject(const char **reason, const char *text, int err)
{
	*reason = text;
	return err;
}

/* Checks the generation, quorum and members of @update, without comparing it to the old view. */
static int check_view_fields(const struct vcs_view_update *update, const char **reason)
{
	const struct vcs_member *m;
	u32 i, last = 0;

	if (!update->nr_members || update->nr_members > VCS_MEMBERS_MAX)
		return view_reject(reason, "invalid number of members", -EINVAL);
	if (!update->generation || update->generation > VCS_GENERATION_MAX)
		return view_reject(reason, "generation out of range", -EINVAL);
	if (update->quorum > update->expected_votes)
		return view_reject(reason, "quorum exceeds expected votes", -EINVAL);
	for (i = 0; i < update->nr_members; i++) {
		m = &update->members[i];
		if (m->nodeid <= last)
			return view_reject(reason, "node IDs are not in ascending order", -EINVAL);
		last = m->nodeid;
		if (!m->incarnation)
			return view_reject(reason, "a member's incarnation is 0", -EINVAL);
		if (m->flags & ~VCS_MEMBER_PREV_FENCED)
			return view_reject(reason, "unknown member flags", -EINVAL);
		if (m->addr.ss_family != AF_UNSPEC &&
		    m->addr.ss_family != AF_INET &&
		    m->addr.ss_family != AF_INET6)
			return view_reject(reason, "unsupported address family", -EINVAL);
		if (!m->joined_generation ||
		    m->joined_generation > update->generation)
			return view_reject(reason, "a member has an invalid joined generation",
					   -EINVAL);
	}
	return 0;
}

static bool incarnation_is_duplicate(const struct vcs_view_update *update, u32 index)
{
	u64 incarnation = update->members[index].incarnation;
	u32 i;

	for (i = 0; i < update->nr_members; i++)
		if (i != index && update->members[i].incarnation == incarnation)
			return true;
	return false;
}

/*
 * Checks the members of @update against @old. An existing member must keep its joined_generation. A
 * new member must have an unused incarnation, and must join in the generation of @update.
 */
static int check_members_against_old_view(const struct vcs_view *old,
					  const struct vcs_view_update *update,
					  const char **reason)
{
	const struct vcs_member *m, *old_member;
	u32 i;

	for (i = 0; i < update->nr_members; i++) {
		m = &update->members[i];
		old_member = old ? vcs_view_member(old, m->nodeid) : NULL;
		if (old_member && old_member->incarnation == m->incarnation) {
			if (old_member->joined_generation != m->joined_generation)
				return view_reject(reason,
						   "an existing member's joined generation changed",
						   -EPROTO);
			continue;
		}
		if (incarnation_is_duplicate(update, i))
			return view_reject(reason, "duplicate incarnation in the member list",
					   -EINVAL);
		if (!old)
			continue;
		if (m->joined_generation != update->generation)
			return view_reject(reason, "new member has the wrong joined generation",
					   -EPROTO);
		if (vcs_view_find_incarnation(old, m->incarnation))
			return view_reject(reason,
					   "an existing incarnation appears under a different node ID",
					   -EPROTO);
	}
	return 0;
}

static bool departed_entry_is_duplicate(const struct vcs_view_update *update, u32 index)
{
	const struct vcs_departed *d = &update->departed[index];
	u32 i;

	for (i = 0; i < index; i++)
		if (update->departed[i].nodeid == d->nodeid &&
		    update->departed[i].incarnation == d->incarnation)
			return true;
	return false;
}

static int check_departed_entry(const struct vcs_view *old,
				const struct vcs_view_update *update,
				const struct vcs_departed *d, const char **reason)
{
	const struct vcs_member *member;

	member = member_find(update->members, update->nr_members, d->nodeid);
	if (!d->nodeid || d->reason > VCS_LEAVE_POWERED_OFF)
		return view_reject(reason, "departed node has an invalid node ID or reason",
				   -EINVAL);
	if (member && member->incarnation == d->incarnation)
		return view_reject(reason, "departed node is still a member", -EPROTO);
	if (old) {
		if (!vcs_view_has_incarnation(old, d->nodeid, d->incarnation))
			return view_reject(reason,
					   "departed node was not a member of the previous view",
					   -EPROTO);
		return 0;
	}
	if (!d->incarnation && (d->reason < VCS_LEAVE_ABSENT || member))
		return view_reject(reason, "a departed node's incarnation is 0", -EINVAL);
	return 0;
}

/*
 * Checks that update->departed lists exactly the members of @old that are not in @update. For this
 * node's first view, @old is NULL and the entries are only checked for validity.
 */
static int check_departed_list(const struct vcs_view *old,
			       const struct vcs_view_update *update,
			       const char **reason)
{
	const struct vcs_member *m, *member;
	u32 i, missing = 0;
	int err;

	if (update->nr_departed > VCS_MEMBERS_MAX)
		return view_reject(reason, "too many departed nodes", -EINVAL);
	for (i = 0; i < update->nr_departed; i++) {
		err = check_departed_entry(old, update, &update->departed[i], reason);
		if (err)
			return err;
		if (departed_entry_is_duplicate(update, i))
			return view_reject(reason, "duplicate departed node", -EINVAL);
	}
	if (!old)
		return 0;
	vcs_view_for_each(m, old) {
		member = member_find(update->members, update->nr_members, m->nodeid);
		if (!member || member->incarnation != m->incarnation)
			missing++;
	}
	if (missing != update->nr_departed)
		return view_reject(reason, "a member was dropped but is not listed as departed",
				   -EPROTO);
	return 0;
}

/* Checks that update->fenced is sorted, and that none of the fenced nodes is a member. */
static int check_fenced_list(const struct vcs_view_update *update, const char **reason)
{
	u32 i, last = 0;

	if (update->nr_fenced > VCS_MEMBERS_MAX)
		return view_reject(reason, "too many fenced nodes", -EINVAL);
	for (i = 0; i < update->nr_fenced; i++) {
		if (update->fenced[i] <= last)
			return view_reject(reason, "fenced node IDs are not in ascending order",
					   -EINVAL);
		last = update->fenced[i];
		if (member_find(update->members, update->nr_members, last))
			return view_reject(reason, "a node in the fenced list is also a member",
					   -EINVAL);
	}
	return 0;
}

static int check_uuid_and_generation(const struct vcs_view *old,
				     const struct vcs_view_update *update, const char **reason)
{
	if (!old)
		return 0;
	if (memcmp(&old->uuid, &update->uuid, sizeof(old->uuid)))
		return view_reject(reason, "cluster UUID changed", -EPROTO);
	if (update->generation <= old->generation)
		return view_reject(reason, "stale generation", -ESTALE);
	if (update->generation != old->generation + 1)
		return view_reject(reason, "generation skipped: each view must increment it by 1",
				   -EPROTO);
	return 0;
}

/* Checks that the local node is in the view, with an unchanged node ID. */
static int check_local_node_in_view(const struct vcs_view *old,
				    const struct vcs_view_update *update, u64 incarnation,
				    const char **reason)
{
	const struct vcs_member *old_member;
	u32 i;

	for (i = 0; i < update->nr_members; i++)
		if (update->members[i].incarnation == incarnation)
			break;
	if (i == update->nr_members)
		return view_reject(reason, "local node missing from the member list", -EPROTO);
	old_member = old ? vcs_view_find_incarnation(old, incarnation) : NULL;
	if (old_member && old_member->nodeid != update->members[i].nodeid)
		return view_reject(reason, "local node ID changed", -EPROTO);
	return 0;
}

int vcs_view_check_update(const struct vcs_view *old,
			  const struct vcs_view_update *update, u64 incarnation,
			  const char **reason)
{
	int err;

	err = check_view_fields(update, reason);
	/* Only a join fails for this. Rejecting a later view would evict a healthy member. */
	if (!err && !old && update->members[update->nr_members - 1].nodeid > VCS_NODEID_MAX)
		err = view_reject(reason, "a node ID is above 2147483647", -EINVAL);
	if (!err)
		err = check_uuid_and_generation(old, update, reason);
	if (!err)
		err = check_local_node_in_view(old, update, incarnation, reason);
	if (!err)
		err = check_members_against_old_view(old, update, reason);
	if (!err)
		err = check_departed_list(old, update, reason);
	if (!err)
		err = check_fenced_list(update, reason);
	return err;
}
EXPORT_SYMBOL_IF_KUNIT(vcs_view_check_update);

int vcs_view_prealloc_spare(struct vcs_cluster *cluster, u32 nr_members)
{
	u32 capacity = clamp(nr_members + nr_members / 4, SPARE_MEMBERS_MIN,
			     VCS_MEMBERS_MAX);
	struct vcs_view *view;

	mutex_lock(&cluster->lock);
	if (cluster->spare_view && cluster->spare_members >= capacity)
		capacity = 0;
	mutex_unlock(&cluster->lock);
	if (!capacity)
		return 0;
	view = vcs_view_alloc(capacity);
	if (!view)
		return -ENOMEM;
	mutex_lock(&cluster->lock);
	swap(view, cluster->spare_view);
	cluster->spare_members = capacity;
	mutex_unlock(&cluster->lock);
	vcs_view_put(view);
	return 0;
}

struct vcs_view *vcs_view_build_locked(struct vcs_cluster *cluster,
				       const struct vcs_view_update *update,
				       struct vcs_view **fresh)
{
	struct vcs_view *view = NULL;

	lockdep_assert_held(&cluster->lock);
	if (*fresh) {
		swap(view, *fresh);
	} else if (cluster->spare_members >= update->nr_members) {
		swap(view, cluster->spare_view);
		cluster->spare_members = 0;
	}
	if (!view)
		return NULL;
	view->uuid = update->uuid;
	view->generation = update->generation;
	view->expected_votes = update->expected_votes;
	view->quorum = update->quorum;
	view->tie_breaker = update->tie_breaker;
	view->nr_members = update->nr_members;
	memcpy(view->members, update->members,
	       update->nr_members * sizeof(*view->members));
	return view;
}

struct vcs_view *vcs_view_replace_locked(struct vcs_cluster *cluster,
					 struct vcs_view *new)
{
	const struct vcs_member *local;

	local = vcs_view_find_incarnation(new, cluster->incarnation);
	new->local_nodeid = local->nodeid;
	WRITE_ONCE(cluster->local_nodeid, local->nodeid);
	return rcu_replace_pointer(cluster->view, new, lockdep_is_held(&cluster->lock));
}
