/* SPDX-License-Identifier: GPL-2.0-only */
/* Unfencing: giving the local node access to shared storage, in a way that a fence can revoke. */
#ifndef _VCS_FENCE_UNFENCE_H
#define _VCS_FENCE_UNFENCE_H

#include "core/cluster.h"

struct vcs_msg;

/* Unfencing state of one fence method. Protected by cluster.lock. */
struct vcs_unfence_method {
	struct vcs_unfence shared;
	/* The method, with a reference held. NULL until its unfence() is called. */
	struct vcs_fence_method *method;
	enum vcs_unfence_state state;
	char text[VCS_TEXT_MAX + 1];
};

/* Unfencing and lease state of a cluster. Protected by cluster.lock. */
struct vcs_unfencing {
	struct vcs_unfence_method methods[VCS_FENCE_METHODS_MAX];
	/* The disk list in effect, which actor_work() sets. If NULL, options.disks is in effect. */
	char *disks;
	char *next_disks;	/* new disk list that is not in effect yet, or NULL */
	u64 disks_version;	/* nodelist config_version of the newest disk list */
	bool agent_unfenced;
	bool disk_unresponsive;
	u64 lease_renewed_ms;	/* CLOCK_BOOTTIME of the last lease renewal, or 0 */
	/* When all disks started to respond (CLOCK_BOOTTIME), or 0. */
	u64 disks_ok_since_ms;
};

/* A snapshot of one fence method, for netlink and sysfs. */
struct vcs_fence_method_info {
	char name[VCS_NAME_MAX + 1];
	char text[VCS_TEXT_MAX + 1];
	u32 priority;
	bool registered;
	enum vcs_unfence_state unfence_state;
};

/* Return the disk list that is in effect, or NULL. */
const char *vcs_current_disk_list_locked(const struct vcs_cluster *cluster);
/*
 * Record @disks as the disk list of nodelist @config_version. An empty string means that the list
 * from the join options still applies. Takes ownership of @disks.
 */
void vcs_disk_list_set_pending_locked(struct vcs_cluster *cluster, u64 config_version, char *disks);
/*
 * Start unfencing with each method, and apply a new disk list. Call from actor_work(), with no lock
 * held, and only while this node is a quorate member. May sleep.
 */
void vcs_unfence_start_or_update(struct vcs_cluster *cluster);
/* Call each method's unfence_end(). Call after the provider's leave(), with no lock held. */
void vcs_unfence_stop(struct vcs_cluster *cluster);
/*
 * Return the name of the first fence method that has yet to unfence this node. If only unfencing by
 * a fence agent (join option unfence_agent) is pending, return "agent". Returns NULL if nothing is
 * pending.
 */
const char *vcs_unfence_pending_method_locked(struct vcs_cluster *cluster);
/* Describe the method at @index, which must be less than options.nr_methods. */
void vcs_fence_method_get_info_locked(struct vcs_cluster *cluster, u32 index,
				      struct vcs_fence_method_info *info);
/*
 * True if the join options require an agent to unfence this node, and user space has not yet
 * reported with VCS_CMD_UNFENCE_DONE that the agent has done so.
 */
bool vcs_needs_agent_unfence_locked(const struct vcs_cluster *cluster);
/*
 * Record that an agent has unfenced this node. Returns -ESTALE unless this node is a member and
 * @incarnation is its current incarnation.
 */
int vcs_mark_unfenced_by_agent_locked(struct vcs_cluster *cluster, u64 incarnation);
/*
 * Apply a FENCE_ALIVE message; ignore it if the sender has a pending or completed fence. This
 * node's own message renews the local lease. If another member reports an unresponsive disk, this
 * node may request a fence of that member.
 */
void vcs_fence_receive_alive_msg_locked(struct vcs_cluster *cluster, u32 from,
					const struct vcs_msg *msg);

#endif /* _VCS_FENCE_UNFENCE_H */
