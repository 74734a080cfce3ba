// SPDX-License-Identifier: GPL-2.0-only
/*
 * Unfencing and lease renewal.
 *
 * Some fence methods need the target to be prepared in advance; for example, persistent
 * reservations need the node's key on the disk. Unfencing is this preparation. Unfencing also
 * restores a fenced node's access to storage, so it must not run until the cluster has admitted the
 * node as a member. The node does not join any group until unfencing is complete (reserve.rst, R1).
 *
 * The disk list names the disks on which the node is unfenced. The join options give the initial
 * list, and user space supplies the list that belongs to each later nodelist.
 *
 * Locking: cluster.lock. Methods are called without the lock. The calls come from actor_work() and,
 * once that work has been cancelled, from the leave path.
 */
#include <linux/export.h>
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "core/event.h"
#include "core/registry.h"
#include "core/subsys.h"
#include "msg/codec.h"
#include "msg/msg.h"
#include "request.h"
#include "unfence.h"

/*
 * Fence a member once a shared disk has not responded to that member for this long. The limit is
 * longer than a controller failover of a storage array, so that a failover causes no fence.
 */
#define DISKS_LOST_MS	30000

static u64 boottime_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

static void unfence_set_state_locked(struct vcs_cluster *cluster, u32 index,
				     enum vcs_unfence_state state, const char *text)
{
	struct vcs_unfence_method *um = &cluster->fences->unfencing.methods[index];
	bool unfenced = state != VCS_UNFENCE_PENDING;

	if (um->state == state && !strcmp(um->text, text))
		return;
	um->state = state;
	strscpy(um->text, text, sizeof(um->text));
	if (*text)
		vcs_log(cluster, unfenced ? VCS_LOG_JOIN : VCS_LOG_REFUSED, 0, 0,
			"%s: unfencing %s: %s", cluster->options.methods[index],
			unfenced ? "complete" : "pending", text);
	vcs_subsys_notify_change_locked(cluster);
}

const char *vcs_current_disk_list_locked(const struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	if (cluster->fences && cluster->fences->unfencing.disks)
		return cluster->fences->unfencing.disks;
	return cluster->options.disks;
}

void vcs_disk_list_set_pending_locked(struct vcs_cluster *cluster, u64 config_version, char *disks)
{
	struct vcs_unfencing *unfencing = &cluster->fences->unfencing;

	if (cluster->options.disks && config_version >= unfencing->disks_version) {
		unfencing->disks_version = config_version;
		if (*disks)
			swap(unfencing->next_disks, disks);
		vcs_subsys_notify_change_locked(cluster);
	}
	kfree(disks);
}

/*
 * Return true if a new disk list is waiting to take effect, or if the list in effect does not
 * belong to the current nodelist. Disks may have been added while this node was offline. A fence
 * based on the old list would not remove the target's key from those disks (reserve.rst, R3).
 */
static bool disk_list_is_outdated(struct vcs_cluster *cluster)
{
	struct vcs_nodelist *nodelist = kvzalloc(sizeof(*nodelist), GFP_KERNEL | __GFP_NOFAIL);
	const struct vcs_unfencing *unfencing = &cluster->fences->unfencing;
	bool outdated;

	mutex_lock(&cluster->lock);
	if (cluster->provider_joined && !cluster->provider_calls_closed &&
	    cluster->provider->nodelist_ops)
		cluster->provider->nodelist_ops->get(cluster, nodelist);
	outdated = unfencing->next_disks || unfencing->disks_version != nodelist->config_version;
	mutex_unlock(&cluster->lock);
	kvfree_sensitive(nodelist, sizeof(*nodelist));
	return outdated;
}

/* Switch to the latest disk list from user space. Returns false if there is no new list. */
static bool apply_pending_disk_list(struct vcs_cluster *cluster)
{
	struct vcs_unfencing *unfencing = &cluster->fences->unfencing;
	bool changed;

	mutex_lock(&cluster->lock);
	changed = unfencing->next_disks;
	if (changed) {
		kfree(unfencing->disks);
		unfencing->disks = unfencing->next_disks;
		unfencing->next_disks = NULL;
		for (u32 i = 0; i < cluster->options.nr_methods; i++) {
			unfencing->methods[i].shared.disks = unfencing->disks;
			unfencing->methods[i].shared.disks_are_agreed = true;
		}
		vcs_schedule_sysfs_sync(cluster);
	}
	mutex_unlock(&cluster->lock);
	return changed;
}

#define TEXT_OUTDATED \
	"waiting for the current disk list; check that the systemd unit vcs@CLUSTER is running"

static void unfence_start_method(struct vcs_cluster *cluster, u32 index)
{
	struct vcs_unfence_method *um = &cluster->fences->unfencing.methods[index];
	struct vcs_fence_method *method;
	bool outdated;

	method = vcs_fence_method_get(cluster->options.methods[index], false);
	outdated = method && method->unfence && cluster->options.disks &&
		   disk_list_is_outdated(cluster);
	mutex_lock(&cluster->lock);
	if (outdated) {
		unfence_set_state_locked(cluster, index, VCS_UNFENCE_PENDING, TEXT_OUTDATED);
	} else if (method && method->unfence) {
		um->method = method;
		um->shared = (struct vcs_unfence){
			.cluster = cluster,
			.disks = vcs_current_disk_list_locked(cluster),
			.disks_are_agreed = cluster->fences->unfencing.disks,
			.detection_ms = READ_ONCE(cluster->detection_ms),
			.may_reboot = cluster->may_reboot &&
				      cluster->options.on_eviction != VCS_ON_EVICTION_STOP,
		};
		unfence_set_state_locked(cluster, index, VCS_UNFENCE_PENDING, "");
	} else if (cluster->options.disks) {
		unfence_set_state_locked(cluster, index,
					 method ? VCS_UNFENCE_NONE : VCS_UNFENCE_PENDING,
					 method ? "" : "the fence method's module is not loaded");
	}
	mutex_unlock(&cluster->lock);
	if (um->method)
		method->unfence(&um->shared);
	else
		vcs_fence_method_put(method);
}

void vcs_unfence_start_or_update(struct vcs_cluster *cluster)
{
	bool disks_changed = apply_pending_disk_list(cluster);
	struct vcs_unfence_method *um;
	u32 i;

	for (i = 0; i < cluster->options.nr_methods; i++) {
		um = &cluster->fences->unfencing.methods[i];
		if (!um->method)
			unfence_start_method(cluster, i);
		else if (disks_changed && um->method->update_disks)
			um->method->update_disks(&um->shared);
	}
}

static enum vcs_unfence_end choose_unfence_end_mode_locked(struct vcs_cluster *cluster)
{
	const struct vcs_fence_list *list = &cluster->fences->list;
	u32 i;

	if (cluster->leave_how != VCS_LEAVE_HOW_CLEAN)
		return VCS_UNFENCE_END_FAILED;
	/*
	 * If no other member acknowledged the leave, keep this node's registration on the storage:
	 * the other members need the registration in order to fence this node.
	 */
	if (cluster->error)
		return VCS_UNFENCE_END_KEEP;
	for (i = 0; i < list->nr; i++)
		if (!vcs_fence_entry_is_complete(&list->entries[i], false))
			return VCS_UNFENCE_END_KEEP;
	return VCS_UNFENCE_END_LEFT;
}

void vcs_unfence_stop(struct vcs_cluster *cluster)
{
	struct vcs_fence_method *method;
	struct vcs_unfence_method *um;
	enum vcs_unfence_end mode;
	u32 i;

	for (i = 0; i < cluster->options.nr_methods; i++) {
		um = &cluster->fences->unfencing.methods[i];
		mutex_lock(&cluster->lock);
		method = um->method;
		um->method = NULL;
		mode = choose_unfence_end_mode_locked(cluster);
		mutex_unlock(&cluster->lock);
		if (!method)
			continue;
		method->unfence_end(&um->shared, mode);
		vcs_fence_method_put(method);
	}
}

/*
 * True if fence method @index has yet to unfence this node. A method whose unfence() has not been
 * called yet counts as pending only if the join option disks= is set.
 */
static bool unfence_is_pending(const struct vcs_cluster *cluster, u32 index)
{
	const struct vcs_unfence_method *um = &cluster->fences->unfencing.methods[index];

	return (um->method || cluster->options.disks) && um->state == VCS_UNFENCE_PENDING;
}

bool vcs_needs_agent_unfence_locked(const struct vcs_cluster *cluster)
{
	return cluster->options.unfence_agent && !cluster->fences->unfencing.agent_unfenced;
}

const char *vcs_unfence_pending_method_locked(struct vcs_cluster *cluster)
{
	u32 i;

	lockdep_assert_held(&cluster->lock);
	for (i = 0; i < cluster->options.nr_methods; i++)
		if (unfence_is_pending(cluster, i))
			return cluster->options.methods[i];
	return vcs_needs_agent_unfence_locked(cluster) ? "agent" : NULL;
}

void vcs_fence_method_get_info_locked(struct vcs_cluster *cluster, u32 index,
				      struct vcs_fence_method_info *info)
{
	const struct vcs_unfence_method *um = &cluster->fences->unfencing.methods[index];
	const char *name = cluster->options.methods[index];
	struct vcs_fence_method *method = vcs_fence_method_get(name, false);

	lockdep_assert_held(&cluster->lock);
	strscpy(info->name, name, sizeof(info->name));
	strscpy(info->text, um->text, sizeof(info->text));
	info->priority = index + 1;
	info->registered = !!method;
	info->unfence_state = um->method || *um->text ? um->state : VCS_UNFENCE_NONE;
	vcs_fence_method_put(method);
}

int vcs_mark_unfenced_by_agent_locked(struct vcs_cluster *cluster, u64 incarnation)
{
	lockdep_assert_held(&cluster->lock);
	if (incarnation != cluster->incarnation || !vcs_current_view_locked(cluster) ||
	    cluster->leaving)
		return -ESTALE;
	if (vcs_needs_agent_unfence_locked(cluster))
		vcs_log(cluster, VCS_LOG_JOIN, 0, 0, "agent: unfencing complete");
	cluster->fences->unfencing.agent_unfenced = true;
	vcs_subsys_notify_change_locked(cluster);
	return 0;
}

void vcs_unfence_report(struct vcs_unfence *shared, enum vcs_unfence_state state,
			const char *text)
{
	struct vcs_unfence_method *um = container_of(shared, struct vcs_unfence_method, shared);
	struct vcs_cluster *cluster = shared->cluster;

	mutex_lock(&cluster->lock);
	unfence_set_state_locked(cluster, um - cluster->fences->unfencing.methods, state, text);
	mutex_unlock(&cluster->lock);
}
EXPORT_SYMBOL_GPL(vcs_unfence_report);

/*
 * Send FENCE_ALIVE, whose delivery proves that the cluster had not yet agreed to fence this node.
 * The send time is stored in msg.order. Errors are ignored, because the fence method retries
 * periodically.
 */
static void send_fence_alive_msg_locked(struct vcs_cluster *cluster, u64 silent_ms)
{
	const struct vcs_msg msg = {
		.type = VCS_MSG_FENCE_ALIVE,
		.incarnation = cluster->incarnation,
		.order = boottime_ms(),
		.time_ms = min_t(u64, silent_ms, U32_MAX),
	};

	if (cluster->quorate)
		vcs_outbox_queue_locked(cluster, &msg);
}

u64 vcs_fence_confirm_membership(struct vcs_unfence *shared)
{
	struct vcs_cluster *cluster = shared->cluster;
	u64 confirmed_ms;

	mutex_lock(&cluster->lock);
	send_fence_alive_msg_locked(cluster, 0);
	confirmed_ms = cluster->fences->unfencing.lease_renewed_ms;
	mutex_unlock(&cluster->lock);
	return confirmed_ms;
}
EXPORT_SYMBOL_GPL(vcs_fence_confirm_membership);

u64 vcs_fence_renew_lease(struct vcs_unfence *shared, u64 silent_ms)
{
	struct vcs_cluster *cluster = shared->cluster;
	struct vcs_unfencing *unfencing = &cluster->fences->unfencing;
	u64 renewed_ms;

	mutex_lock(&cluster->lock);
	unfencing->disk_unresponsive = silent_ms;
	if (silent_ms) {
		unfencing->disks_ok_since_ms = 0;
		send_fence_alive_msg_locked(cluster, silent_ms);
	} else if (!unfencing->disks_ok_since_ms) {
		unfencing->disks_ok_since_ms = boottime_ms();
	}
	renewed_ms = unfencing->lease_renewed_ms;
	mutex_unlock(&cluster->lock);
	return renewed_ms;
}
EXPORT_SYMBOL_GPL(vcs_fence_renew_lease);

/*
 * Fence a member that has lost access to a disk, because that member keeps its locks and would
 * block the other members forever. Request the fence only if this node's own disks have been
 * responding for DISKS_LOST_MS, so that no node is fenced if the whole storage array fails.
 */
static void request_peer_fence_if_disk_lost_locked(struct vcs_cluster *cluster, u32 nodeid,
						   const struct vcs_msg *msg)
{
	u64 since_ms = cluster->fences->unfencing.disks_ok_since_ms;

	if (msg->time_ms >= DISKS_LOST_MS && since_ms &&
	    boottime_ms() - since_ms >= DISKS_LOST_MS &&
	    vcs_is_quorate_without_node_locked(cluster, nodeid))
		vcs_request_member_fence_locked(cluster, nodeid, &msg->incarnation,
						"the node lost access to a disk that other members can still access");
}

void vcs_fence_receive_alive_msg_locked(struct vcs_cluster *cluster, u32 from,
					const struct vcs_msg *msg)
{
	struct vcs_fencing *fencing = cluster->fences;

	if (vcs_fence_list_find(&fencing->list, from, msg->incarnation))
		return;
	if (from != cluster->local_nodeid)
		request_peer_fence_if_disk_lost_locked(cluster, from, msg);
	else if (msg->incarnation == cluster->incarnation)
		fencing->unfencing.lease_renewed_ms = max(fencing->unfencing.lease_renewed_ms,
							  msg->order);
}
