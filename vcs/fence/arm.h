/* SPDX-License-Identifier: GPL-2.0-only */
/* A node enters no group before the others can fence it; see arm.c. */
#ifndef _VCS_FENCE_ARM_H
#define _VCS_FENCE_ARM_H

#include "core/cluster.h"

struct vcs_msg;

/* One of the cluster's methods. All under cluster.lock. */
struct vcs_unfence_method {
	struct vcs_unfence shared;
	struct vcs_fence_method *method;	/* held; NULL: it has not been told to arm */
	enum vcs_unfence_state state;
	char text[VCS_TEXT_MAX + 1];
};

/* All under cluster.lock. */
struct vcs_unfencing {
	struct vcs_unfence_method methods[VCS_FENCE_METHODS_MAX];
	bool agent_unfenced;
	bool disk_unresponsive;
	u64 lease_renewed_ms;	/* CLOCK_BOOTTIME, as the next; 0: never */
	u64 disks_ok_since_ms;	/* all its disks have answered since then; 0: not so */
};

/* A fence method of a cluster, as netlink and sysfs show it. */
struct vcs_fence_method_info {
	char name[VCS_NAME_MAX + 1];
	char text[VCS_TEXT_MAX + 1];
	u32 priority;
	u32 registered;
	enum vcs_unfence_state unfence_state;
};

/* From the actor's work, once this node is a quorate member. Sleeps, no lock held. */
void vcs_unfence_start(struct vcs_cluster *cluster);
/* After the provider's leave. Sleeps, no lock held. */
void vcs_unfence_stop(struct vcs_cluster *cluster);
/* The name of a method that is not armed, or "agent"; NULL: this node may enter groups. */
const char *vcs_unfence_pending_locked(struct vcs_cluster *cluster);
/* Describes the method at @index, which is below options.nr_methods. */
void vcs_fence_method_info_locked(struct vcs_cluster *cluster, u32 index,
				  struct vcs_fence_method_info *info);
/* True while the node waits for VCS_CMD_UNFENCE_DONE. */
bool vcs_agent_unfence_pending_locked(const struct vcs_cluster *cluster);
/* The agents of this node have said "on". 0; -ESTALE this incarnation is no member. */
int vcs_agent_unfence_done_locked(struct vcs_cluster *cluster, u64 incarnation);
/* FENCE_ALIVE was delivered. */
void vcs_fence_receive_alive_locked(struct vcs_cluster *cluster, u32 from,
				    const struct vcs_msg *msg);

#endif /* _VCS_FENCE_ARM_H */
