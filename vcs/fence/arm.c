// SPDX-License-Identifier: GPL-2.0-only
/*
 * Some methods can only fence a node that has prepared for it: a reservation needs the node's key
 * on the disk. Such a method is armed when its node has become a member, and never earlier, for
 * arming gives a fenced node its storage back. Until then the node enters no group (R1).
 *
 * Locking: cluster.lock. Methods are called without it: by the actor's work, and after that
 * has ended by the cluster's leave.
 */
#include <linux/export.h>
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "core/subsys.h"
#include "core/registry.h"
#include "record/codec.h"
#include "record/record.h"
#include "arm.h"
#include "ask.h"

/* An array that fails over is back by then. */
#define DISKS_LOST_MS	30000

static u64 boottime_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

static void say_locked(struct vcs_cluster *cluster, u32 index, enum vcs_unfence_state state,
		       const char *text)
{
	struct vcs_arming *arming = &cluster->fences->armings.methods[index];
	bool armed = state != VCS_UNFENCE_PENDING;

	if (arming->state == state && !strcmp(arming->text, text))
		return;
	arming->state = state;
	strscpy(arming->text, text, sizeof(arming->text));
	if (*text)
		vcs_log(cluster, armed ? VCS_LOG_JOIN : VCS_LOG_REFUSED, 0, 0, "%s is %sarmed: %s",
			cluster->options.methods[index], armed ? "" : "not ", text);
	vcs_changed_locked(cluster);
}

static void arm_one(struct vcs_cluster *cluster, u32 index)
{
	struct vcs_arming *arming = &cluster->fences->armings.methods[index];
	struct vcs_fence_method *method;

	method = vcs_fence_method_find(cluster->options.methods[index], false);
	mutex_lock(&cluster->lock);
	if (method && method->unfence) {
		arming->method = method;
		arming->shared = (struct vcs_unfence){
			.cluster = cluster,
			.disks = cluster->options.disks,
			.may_reboot = cluster->may_reboot &&
				      cluster->options.on_eviction != VCS_ON_EVICTION_STOP,
		};
		say_locked(cluster, index, VCS_UNFENCE_PENDING, "");
	} else if (cluster->options.disks) {
		say_locked(cluster, index, method ? VCS_UNFENCE_NONE : VCS_UNFENCE_PENDING,
			   method ? "" : "its module is not loaded");
	}
	mutex_unlock(&cluster->lock);
	if (method && method->unfence)
		method->unfence(&arming->shared);
	else
		vcs_fence_method_put(method);
}

void vcs_fence_arm(struct vcs_cluster *cluster)
{
	u32 i;

	for (i = 0; i < cluster->options.nr_methods; i++)
		if (!cluster->fences->armings.methods[i].method)
			arm_one(cluster, i);
}

static enum vcs_unfence_end how_locked(struct vcs_cluster *cluster)
{
	const struct vcs_fence_table *table = &cluster->fences->table;
	u32 i;

	if (cluster->leave_how != VCS_LEAVE_HOW_CLEAN)
		return VCS_UNFENCE_END_FAILED;
	/* The leave was unheard. */
	if (cluster->error)
		return VCS_UNFENCE_END_KEEP;
	for (i = 0; i < table->nr; i++)
		if (!vcs_fence_entry_settled(&table->entries[i], false))
			return VCS_UNFENCE_END_KEEP;
	return VCS_UNFENCE_END_LEFT;
}

void vcs_fence_disarm(struct vcs_cluster *cluster)
{
	struct vcs_fence_method *method;
	struct vcs_arming *arming;
	enum vcs_unfence_end how;
	u32 i;

	for (i = 0; i < cluster->options.nr_methods; i++) {
		arming = &cluster->fences->armings.methods[i];
		mutex_lock(&cluster->lock);
		method = arming->method;
		arming->method = NULL;
		how = how_locked(cluster);
		mutex_unlock(&cluster->lock);
		if (!method)
			continue;
		method->unfence_end(&arming->shared, how);
		vcs_fence_method_put(method);
	}
}

/* With disks it is certain that a method needs arming, but not which. */
static bool is_unarmed(const struct vcs_cluster *cluster, u32 index)
{
	const struct vcs_arming *arming = &cluster->fences->armings.methods[index];

	return (arming->method || cluster->options.disks) && arming->state == VCS_UNFENCE_PENDING;
}

bool vcs_agent_unfence_pending_locked(const struct vcs_cluster *cluster)
{
	return cluster->options.unfence_agent && !cluster->fences->armings.agent_armed;
}

const char *vcs_fence_unarmed_locked(struct vcs_cluster *cluster)
{
	u32 i;

	lockdep_assert_held(&cluster->lock);
	for (i = 0; i < cluster->options.nr_methods; i++)
		if (is_unarmed(cluster, i))
			return cluster->options.methods[i];
	return vcs_agent_unfence_pending_locked(cluster) ? "agent" : NULL;
}

void vcs_fence_method_info_locked(struct vcs_cluster *cluster, u32 index,
				  struct vcs_fence_method_info *info)
{
	const struct vcs_arming *arming = &cluster->fences->armings.methods[index];
	const char *name = cluster->options.methods[index];
	struct vcs_fence_method *method = vcs_fence_method_find(name, false);

	lockdep_assert_held(&cluster->lock);
	strscpy(info->name, name, sizeof(info->name));
	strscpy(info->text, arming->text, sizeof(info->text));
	info->priority = index + 1;
	info->registered = !!method;
	info->unfence_state = arming->method || *arming->text ? arming->state : VCS_UNFENCE_NONE;
	vcs_fence_method_put(method);
}

int vcs_fence_agent_armed_locked(struct vcs_cluster *cluster, u64 incarnation)
{
	lockdep_assert_held(&cluster->lock);
	if (incarnation != cluster->incarnation || !vcs_view_locked(cluster) || cluster->leaving)
		return -ESTALE;
	if (vcs_agent_unfence_pending_locked(cluster))
		vcs_log(cluster, VCS_LOG_JOIN, 0, 0, "agent is armed");
	cluster->fences->armings.agent_armed = true;
	vcs_changed_locked(cluster);
	return 0;
}

void vcs_unfence_report(struct vcs_unfence *shared, enum vcs_unfence_state state,
			const char *text)
{
	struct vcs_arming *arming = container_of(shared, struct vcs_arming, shared);
	struct vcs_cluster *cluster = shared->cluster;

	mutex_lock(&cluster->lock);
	say_locked(cluster, arming - cluster->fences->armings.methods, state, text);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_unfence_report);

u64 vcs_fence_renew_lease(struct vcs_unfence *shared, u64 silent_ms)
{
	struct vcs_cluster *cluster = shared->cluster;
	struct vcs_armings *armings = &cluster->fences->armings;
	u64 now = boottime_ms(), vouched_ms;
	struct vcs_record record = {
		.kind = VCS_RECORD_FENCE_ALIVE,
		.incarnation = cluster->incarnation,
		.order = now,
		.time_ms = min_t(u64, silent_ms, U32_MAX),
	};

	mutex_lock(&cluster->lock);
	armings->disk_is_silent = silent_ms;
	if (silent_ms) {
		armings->reaches_since_ms = 0;
		if (cluster->quorate)
			vcs_outbox_send_locked(cluster, &record);
	} else if (!armings->reaches_since_ms) {
		armings->reaches_since_ms = now;
	}
	vouched_ms = armings->vouched_ms;
	mutex_unlock(&cluster->lock);
	return vouched_ms;
}
EXPORT_SYMBOL_GPL(vcs_fence_renew_lease);

/*
 * A member that has lost a disk keeps its locks, and the others would wait for ever. When all
 * members have lost the disks, no member asks for a fence.
 */
static void fence_if_alone_locked(struct vcs_cluster *cluster, u32 nodeid,
				  const struct vcs_record *record)
{
	u64 since_ms = cluster->fences->armings.reaches_since_ms;

	if (record->time_ms >= DISKS_LOST_MS && since_ms &&
	    boottime_ms() - since_ms >= DISKS_LOST_MS &&
	    vcs_fence_keeps_quorum_locked(cluster, nodeid))
		vcs_fence_member_locked(cluster, nodeid, &record->incarnation,
					"it has lost a disk, and the others have not");
}

void vcs_fence_alive_record_locked(struct vcs_cluster *cluster, u32 from,
				   const struct vcs_record *record)
{
	struct vcs_fencing *fencing = cluster->fences;

	if (vcs_fence_table_find(&fencing->table, from, record->incarnation))
		return;
	if (from != cluster->local_nodeid)
		fence_if_alone_locked(cluster, from, record);
	else if (record->incarnation == cluster->incarnation)
		fencing->armings.vouched_ms = max(fencing->armings.vouched_ms, record->order);
}

bool vcs_cluster_has_node(struct vcs_cluster *cluster, u32 nodeid)
{
	struct vcs_nodelist *table = kvzalloc(sizeof(*table), GFP_KERNEL | __GFP_NOWARN);
	const struct vcs_view *view;
	bool has;
	u32 i;

	mutex_lock(&cluster->lock);
	view = vcs_view_locked(cluster);
	has = view && vcs_view_member(view, nodeid);
	if (table && cluster->provider_joined && !cluster->upcalls_closed &&
	    cluster->provider->ops->get_nodelist)
		cluster->provider->ops->get_nodelist(cluster, table);
	mutex_unlock(&cluster->lock);
	for (i = 0; table && i < table->nr_nodes; i++)
		has |= table->nodes[i].nodeid == nodeid &&
		       table->nodes[i].state != VCS_NODELIST_TOMBSTONE;
	kvfree_sensitive(table, sizeof(*table));
	return has;
}
EXPORT_SYMBOL_GPL(vcs_cluster_has_node);
