/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: the API for fence methods.
 *
 * A fence method makes sure that a node can no longer write to shared storage. The core decides
 * which node to fence, and which member runs the method. Fence methods work with any membership
 * provider.
 */
#ifndef _LINUX_VCS_FENCE_H
#define _LINUX_VCS_FENCE_H

#include <linux/vcs_plugin.h>

/**
 * struct vcs_fence_request - one fence attempt
 * @list: for use by the method while it holds the request
 * @cluster: valid until the attempt ends
 * @nodeid: node ID of the target
 * @incarnation: the incarnation to fence, or 0 to fence all past incarnations of the node
 * @id: request ID, unique since vcs.ko was loaded
 * @timeout_ms: time limit for the attempt, after which the core records the result
 *              VCS_FENCE_UNKNOWN. begin() may reduce this value.
 * @need_power_off: if true, storage fencing is not sufficient; the target must be powered off
 * @delay_ms: how long the method must wait before fencing, so that the target survives if it and
 *            this node try to fence each other. Do not wait if the target is already off. Always 0
 *            for methods without handles_delay.
 * @lease_ms: time from a VCS_FENCE_STORAGE result until the target is certain to be powered off, or
 *            0 if the target may keep running. The method sets this field before it reports the
 *            result. Every member counts this time down with its own timer.
 * @reason: human-readable reason for the fence
 */
struct vcs_fence_request {
	struct list_head list;
	struct vcs_cluster *cluster;
	u64 incarnation;
	u64 id;
	u32 nodeid;
	u32 timeout_ms;
	u32 delay_ms;
	u32 lease_ms;
	bool need_power_off;
	char reason[VCS_REASON_MAX + 1];
};

/**
 * struct vcs_unfence - the unfencing of the local node by one fence method
 * @cluster: the cluster that this node has joined
 * @disks: The disk list, or NULL if the join option disks= was not given. Entries are separated by
 *         '+'. Each entry is the name of a disk. Unless the disk is active, the name is followed by
 *         an at sign and the disk's &enum vcs_disk_state in lower case. Valid only during unfence()
 *         and update_disks().
 * @disks_are_agreed: @disks comes from the nodelist, and so is the same on all nodes. If false,
 *            @disks comes from the join option disks=, which is configured by hand on each node.
 * @detection_ms: how long the provider takes to detect a node failure, or 0 if that is unknown.
 *                After another node fails, vcs_fence_renew_lease() may be unable to renew the lease
 *                for this long.
 * @may_reboot: true if the cluster was joined with permission to reboot this node on eviction
 * @data: private to the method
 *
 * The core owns this structure, which is valid from unfence() until unfence_end() returns.
 */
struct vcs_unfence {
	struct vcs_cluster *cluster;
	const char *disks;
	u32 detection_ms;
	bool disks_are_agreed;
	bool may_reboot;
	void *data;
};

/**
 * enum vcs_unfence_end - how the local node's membership ended
 * @VCS_UNFENCE_END_LEFT: the other nodes know that this node has left, and will not fence it
 * @VCS_UNFENCE_END_KEEP: this node has left and holds no state, but its registration on the storage
 *                        must be kept. Either the registration locks out a failed node that may
 *                        still be running, or the other nodes missed the leave and need the
 *                        registration in order to fence this node.
 * @VCS_UNFENCE_END_FAILED: this node may still write, and the other nodes may still fence it
 */
enum vcs_unfence_end {
	VCS_UNFENCE_END_LEFT,
	VCS_UNFENCE_END_KEEP,
	VCS_UNFENCE_END_FAILED,
};

/**
 * struct vcs_fence_method - a fence method
 * @name: same syntax as a provider name; the module is autoloaded by the alias "vcs-fence-NAME"
 * @owner: THIS_MODULE
 * @begin: Required. Start an attempt and return immediately. On success, return 0 and later call
 *         vcs_fence_done() exactly once, unless @cancel is called first. On failure, return -ESRCH
 *         (no agent), -EOPNOTSUPP (cannot fence this target) or -ENOMEM; the result is then
 *         VCS_FENCE_UNKNOWN. No core lock is held.
 * @cancel: Required. Abort the attempt. After returning, the method must not hold or access the
 *          request.
 * @ready: Optional; the default is true. Return whether a fence attempt from this node could
 *         succeed now. If none of a node's fence methods is ready, that node leaves fencing to the
 *         other nodes.
 * @unfence: Optional. Called when this node has become a quorate member. Start the setup that lets
 *           the other nodes fence this node, and return immediately. The node cannot join a group
 *           until the method reports success with vcs_unfence_report(). The cluster pins the method
 *           until @unfence_end. No core lock is held.
 * @update_disks: Optional. Called between @unfence and @unfence_end when the disk list may have
 *                changed. No core lock is held.
 * @unfence_end: Required with @unfence. Called once per @unfence call, when no fence attempt is in
 *               progress. Must return within two seconds. Runs on a WQ_MEM_RECLAIM workqueue with
 *               no core lock held.
 * @resolves_race: Set if, when two nodes fence each other with this method, at most one succeeds,
 *                 and the loser can no longer fence the winner with this method. In a two-node
 *                 cluster, the winner therefore need not wait until the loser is powered off.
 * @handles_delay: if true, the method applies the request's delay_ms; otherwise the core delays
 *                 @begin
 * @registration: private to the core
 *
 * All ops are called in process context.
 */
struct vcs_fence_method {
	const char *name;
	struct module *owner;
	int (*begin)(struct vcs_fence_request *request);
	void (*cancel)(struct vcs_fence_request *request);
	bool (*ready)(struct vcs_cluster *cluster);
	void (*unfence)(struct vcs_unfence *unfence);
	void (*update_disks)(struct vcs_unfence *unfence);
	void (*unfence_end)(struct vcs_unfence *unfence, enum vcs_unfence_end how);
	bool resolves_race;
	bool handles_delay;
	struct vcs_registration registration;
};

#define MODULE_ALIAS_VCS_FENCE(name) MODULE_ALIAS("vcs-fence-" name)

/**
 * vcs_register_fence_method() - register a fence method
 * @method: owned by the caller; must not change while it is registered
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 on success
 * * %-EINVAL if the name is invalid or a required op is missing
 * * %-EEXIST if the name is in use
 */
int vcs_register_fence_method(struct vcs_fence_method *method);

/**
 * vcs_unregister_fence_method() - unregister a fence method
 * @method: a registered method
 *
 * Waits until the method's running attempts have ended. An attempt pins the method's module, so
 * this function never waits when called from module exit.
 *
 * Context: Process context. May sleep. Do not call from an op of @method.
 */
void vcs_unregister_fence_method(struct vcs_fence_method *method);

/**
 * vcs_fence_done() - report the result of a fence attempt
 * @request: a request that was passed to begin() and has not been cancelled
 * @result: VCS_FENCE_SUCCESS if the target is powered off; VCS_FENCE_STORAGE if the target has lost
 *          access to its storage, which is sufficient for groups whose members share only storage.
 *          Any other value is a failure.
 * @text: human-readable output of the fence agent, or NULL
 *
 * The core ignores a second result, and a result that arrives after the timeout. The method must
 * not access @request afterwards.
 *
 * Context: Any context.
 */
void vcs_fence_done(struct vcs_fence_request *request,
		    enum vcs_fence_result result, const char *text);

/**
 * vcs_unfence_report() - report whether the other nodes can fence this node with a method
 * @unfence: as passed to unfence(); valid until unfence_end()
 * @state: any state but VCS_UNFENCE_NONE. The node may join groups unless the state is
 *         VCS_UNFENCE_PENDING; reporting VCS_UNFENCE_PENDING again later does not remove the node
 *         from any group.
 * @text: human-readable status: what was unfenced, or what is missing and how to fix it; may be ""
 *
 * Call this whenever the state or text changes. Identical consecutive reports are logged once.
 *
 * Context: Process context. May sleep. Allowed in unfence().
 */
void vcs_unfence_report(struct vcs_unfence *unfence, enum vcs_unfence_state state,
			const char *text);

/**
 * vcs_fence_confirm_membership() - have a majority confirm that this node is not being fenced
 * @unfence: as passed to unfence(); valid until unfence_end()
 *
 * While the cluster is quorate, each call sends an agreed message, whose delivery is the
 * confirmation. This function does not wait for the delivery, so call it repeatedly until the
 * returned time is later than the action that needs confirming. A confirmation also renews this
 * node's lease; see vcs_fence_renew_lease().
 *
 * Context: Process context. May sleep.
 * Return: The time at which the last confirmed message was sent (CLOCK_BOOTTIME, in ms), or 0 if
 * there is none. At that time, the cluster had not yet agreed to fence this node.
 */
u64 vcs_fence_confirm_membership(struct vcs_unfence *unfence);

/**
 * vcs_fence_renew_lease() - renew the local lease over the network while a disk is unresponsive
 * @unfence: as passed to unfence(); valid until unfence_end()
 * @silent_ms: how long one of the disks has been unresponsive, or 0 if all respond
 *
 * Call this twice a second. While a disk is unresponsive and the cluster is quorate, each call
 * sends an agreed message, whose delivery renews the lease. This node is fenced if the disk stays
 * unresponsive for 30 seconds while all disks respond to another member, provided that the
 * cluster is quorate without this node.
 *
 * Context: Process context. May sleep.
 * Return: The time of the last renewal (CLOCK_BOOTTIME, in ms), or 0 if there was none. At that
 * time, the cluster had not yet agreed to fence this node.
 */
u64 vcs_fence_renew_lease(struct vcs_unfence *unfence, u64 silent_ms);

#endif /* _LINUX_VCS_FENCE_H */
