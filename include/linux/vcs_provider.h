/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: the API for membership providers.
 *
 * A provider never interacts with consumers directly. It implements the provider operations in
 * struct vcs_provider_ops, which the core calls. It reports to the core through provider calls:
 * calls from the provider into the core, declared below. Unless stated otherwise, a provider may
 * make these calls for a cluster from the moment its join() is called until its leave() returns.
 */
#ifndef _LINUX_VCS_PROVIDER_H
#define _LINUX_VCS_PROVIDER_H

#include <linux/socket.h>
#include <linux/vcs_plugin.h>

struct seq_file;
struct vcs_nodelist_blob;
struct vcs_nodelist_ops;

#define VCS_MSG_MAX		1024
#define VCS_MEMBERS_MAX		1024

/**
 * struct vcs_nodelist_entry - one node in a nodelist
 * @addr: the node's address on each link: AF_INET, AF_INET6, or AF_UNSPEC for an unused link.
 *        Link 0 is always present. All links have the same port, which is 0 if none was given. A
 *        provider that supports only one link should reject a nodelist with more links.
 * @nodeid: node ID; 1 to 2147483647
 * @votes: quorum votes
 * @state: private to vcs_cman. In a join request, all nodes are treated as active.
 * @has_stored: private to vcs_cman
 * @outdated: private to vcs_cman
 * @link_state: private to vcs_cman
 */
struct vcs_nodelist_entry {
	struct sockaddr_storage addr[VCS_LINKS_MAX];
	u32 nodeid;
	u32 votes;
	enum vcs_nodelist_state state;
	bool has_stored;
	bool outdated;
	u8 link_state[VCS_LINKS_MAX];
};

/**
 * struct vcs_join_args - the parameters of a join request
 * @options: the comma-separated key=value options that the core did not consume; never NULL. The
 *           provider must reject unknown options.
 * @key: the secret cluster key (VCS_KEY_LEN bytes), or NULL; the core wipes it after join()
 * @nodes: the nodelist from the request, if the provider has VCS_FEATURE_NODELIST. The list may
 *         contain duplicate IDs or addresses, and is valid until join() returns.
 * @nr_nodes: number of entries in @nodes; 0 if no nodelist was given
 * @blob: private to vcs_cman
 */
struct vcs_join_args {
	const char *options;
	const u8 *key;
	const struct vcs_nodelist_entry *nodes;
	u32 nr_nodes;
	const struct vcs_nodelist_blob *blob;
};

/*
 * For vcs_member.flags: the provider has proved that no earlier incarnation of this member's node
 * can still do I/O. See "Rejoining nodes" in api/provider.rst.
 */
#define VCS_MEMBER_PREV_FENCED	(1U << 0)

/**
 * struct vcs_departed - a node that is no longer in the view
 * @incarnation: the incarnation that departed, or 0 for all past incarnations of the node
 * @nodeid: node ID
 * @reason: enum vcs_leave_reason
 */
struct vcs_departed {
	u64 incarnation;
	u32 nodeid;
	u32 reason;
};

/**
 * struct vcs_view_update - a decided view, as published by a provider
 * @uuid: cluster UUID
 * @generation: sequence number of the view. The first view that a node publishes may have any value
 *              from 1 to U32_MAX. Each later view under the same @uuid adds one.
 * @expected_votes: total votes of all configured nodes
 * @quorum: votes required for quorum
 * @tie_breaker: ID of the node that decides an even split, or 0 if there is none. A view that
 *        includes the tie-breaker is quorate with exactly half of @expected_votes. The tie-breaker
 *        need not be in @members.
 * @members: sorted by node ID; must include the local incarnation
 * @departed: every member of the previous view whose incarnation is not in this view, with the
 *            agreed reason. If a node has rejoined with a new incarnation, list the old
 *            incarnation. When the cluster forms, @departed lists every absent configured node,
 *            with incarnation 0. The reason is then VCS_LEAVE_ABSENT, or VCS_LEAVE_POWERED_OFF if
 *            the node needs no fence.
 * @fenced: IDs of the non-members that vcs_provider_fence() fenced before this view was decided, in
 *          ascending order. No departed incarnation of these nodes can do I/O. The list must be
 *          identical on every node.
 * @nr_members: number of entries in @members
 * @nr_departed: number of entries in @departed
 * @nr_fenced: number of entries in @fenced
 */
struct vcs_view_update {
	struct vcs_uuid uuid;
	u64 generation;
	u32 expected_votes;
	u32 quorum;
	u32 tie_breaker;
	const struct vcs_member *members;
	const struct vcs_departed *departed;
	const u32 *fenced;
	u32 nr_members;
	u32 nr_departed;
	u32 nr_fenced;
};

enum vcs_leave_how {
	VCS_LEAVE_HOW_CLEAN,	/* announce the leave and wait for its acknowledgment */
	VCS_LEAVE_HOW_FAIL,	/* leave so that the other nodes treat this node as failed */
};

/**
 * struct vcs_provider_ops - provider operations
 * @join: Required. Start joining and return immediately. Report success by publishing a view that
 *        contains the local node, or failure with vcs_join_failed(). Return 0, -EINVAL (bad option;
 *        describe it with vcs_join_failed() first), -ENOMEM, -EADDRINUSE or a socket error; a
 *        positive value is treated as -EPROTO. Provider calls are allowed before this op returns,
 *        but not after it has returned an error. If this op returns an error, the core tears down
 *        the cluster on this node. If a view was already published and stateful listeners are
 *        registered, this node is also evicted. No core lock is held.
 * @leave: Required. Wait for running provider calls to return, and free what @join allocated; no
 *         provider call may follow. Must return within two seconds. If a clean leave is not
 *         acknowledged by then, call vcs_report_unacked_leave(). Called exactly once per successful
 *         @join, with no core lock held, on a WQ_MEM_RECLAIM workqueue; any workqueue that this op
 *         flushes must also be WQ_MEM_RECLAIM.
 * @submit: Required with VCS_FEATURE_AGREED_MSGS. Copy @data and deliver it in the agreed order to
 *          every member, including the local node, with vcs_deliver_msg(). Accept any @len up
 *          to VCS_MSG_MAX; if this op returns -EMSGSIZE, the core evicts this node. Return 0,
 *          -EAGAIN (queue full; see vcs_submit_ready()) or -ENOTCONN; the core retries after both
 *          errors. May sleep. Never called concurrently for one cluster. No core lock is held.
 * @fenced: Required with VCS_FEATURE_PREQUORUM_FENCE. Reports the result of a vcs_provider_fence()
 *          call, exactly once, unless @leave is called first.
 * @confirm_off: Optional. The administrator confirms that @nodeid is powered off and will stay off
 *               until the cluster has formed. The cluster may then form without the node, and the
 *               first view lists the node as departed with VCS_LEAVE_POWERED_OFF. Discard the
 *               confirmation if the node appears. Return 0, -EINVAL (@nodeid is the local node),
 *               -ENOENT (unknown node) or -EADDRINUSE (the node is reachable). Called only between
 *               @join and the first view.
 * @show: Optional. Print "key: value" lines for the debugfs file vcs/CLUSTER@NAMESPACE. Called
 *        after a successful @join and before @leave, possibly concurrently, with no core lock held.
 *        May sleep, but only briefly, because @leave has to wait for this op.
 *
 * All ops are called in process context. @confirm_off is called with a core lock held, and must not
 * call into the core.
 */
struct vcs_provider_ops {
	int (*join)(struct vcs_cluster *cluster,
		    const struct vcs_join_args *args);
	void (*leave)(struct vcs_cluster *cluster, enum vcs_leave_how how);
	int (*submit)(struct vcs_cluster *cluster, const void *data,
		      size_t len);
	void (*fenced)(struct vcs_cluster *cluster, u64 cookie,
		       enum vcs_fence_result result);
	int (*confirm_off)(struct vcs_cluster *cluster, u32 nodeid);
	void (*show)(struct vcs_cluster *cluster, struct seq_file *seq);
};

/**
 * struct vcs_provider - a membership provider
 * @name: up to VCS_NAME_MAX characters from ``[a-z0-9_-]``; the module is autoloaded by the alias
 *        "vcs-provider-NAME"
 * @owner: THIS_MODULE
 * @features: ``VCS_FEATURE_*`` flags
 * @ops: provider operations
 * @nodelist_ops: private to vcs_cman; leave it NULL
 * @registration: private to the core
 */
struct vcs_provider {
	const char *name;
	struct module *owner;
	u32 features;
	const struct vcs_provider_ops *ops;
	const struct vcs_nodelist_ops *nodelist_ops;
	struct vcs_registration registration;
};

#define MODULE_ALIAS_VCS_PROVIDER(name) MODULE_ALIAS("vcs-provider-" name)

/**
 * vcs_register_provider() - register a membership provider
 * @provider: owned by the caller; must not change while it is registered
 *
 * Call this last in module init, because join() may be called even before this function returns.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 on success
 * * %-EINVAL if the name is invalid, a required op is missing, or a feature is unknown
 * * %-EEXIST if the name is in use
 */
int vcs_register_provider(struct vcs_provider *provider);

/**
 * vcs_unregister_provider() - unregister a membership provider
 * @provider: a registered provider
 *
 * New joins no longer find the provider. Clusters pin their provider's module, so this function
 * never waits when called from module exit. If the provider has no module, this function waits
 * until no cluster uses the provider.
 *
 * Context: Process context. May sleep. Do not call from an op of @provider.
 */
void vcs_unregister_provider(struct vcs_provider *provider);

/**
 * vcs_set_local_node() - set the node ID with which this node will join
 * @cluster: the cluster being joined
 * @nodeid: the local node ID. If the ID is not known yet and this host runs only one node, pass 0.
 *
 * Call this from join() before contacting any other node. After this call, no earlier incarnation
 * of the node on the running kernel has a stateful listener, or can register one. This guarantee
 * does not apply to an incarnation on another kernel, so it does not replace fencing.
 *
 * Context: Process context.
 * Return: 0 on success, or -EBUSY if an earlier incarnation in another network namespace still has
 * stateful listeners. The join must then fail.
 */
int vcs_set_local_node(struct vcs_cluster *cluster, u32 nodeid);

/**
 * vcs_set_detection_time() - report how long the provider takes to detect a node failure
 * @cluster: the provider's cluster
 * @ms: time from the failure of a node until the other members suspect it, in milliseconds
 *
 * Call this from join(), before the first provider call. If the detection time is unknown, a fence
 * method cannot rely on vcs_fence_renew_lease(), so vcs_reserve does not use a watchdog. Call this
 * function again if the time changes. The new value is shown to administrators, but fence methods
 * keep the value that was set when unfencing began.
 *
 * Context: Any context.
 */
void vcs_set_detection_time(struct vcs_cluster *cluster, u32 ms);

/**
 * vcs_set_provider_data() - attach the provider's private data to a cluster
 * @cluster: the cluster being joined
 * @data: private data; set it in join(), before the first provider call
 *
 * Context: Any context.
 */
void vcs_set_provider_data(struct vcs_cluster *cluster, void *data);

/**
 * vcs_provider_data() - get the provider's private data
 * @cluster: the provider's cluster
 *
 * Context: Any context.
 * Return: The pointer passed to vcs_set_provider_data(), or NULL if none was set.
 */
void *vcs_provider_data(const struct vcs_cluster *cluster);

/* Provider calls: the functions through which a provider reports to the core */

/**
 * vcs_publish_view() - publish a decided view, waiting for memory if necessary
 * @cluster: the provider's cluster
 * @update: the view and the departed nodes; owned by the caller
 * @reason: as for vcs_try_publish_view(); may be NULL
 *
 * If allocation fails, this function retries until it succeeds or this node leaves the cluster.
 *
 * Context: Process context. May sleep indefinitely, so do not call it in a system call.
 * Return: As for vcs_try_publish_view(), but never -ENOMEM.
 */
int vcs_publish_view(struct vcs_cluster *cluster,
		     const struct vcs_view_update *update, const char **reason);

/**
 * vcs_try_publish_view() - publish a decided view
 * @cluster: the provider's cluster
 * @update: the view and the departed nodes; owned by the caller
 * @reason: if the view is rejected, receives a static string that explains why
 *
 * The first view that contains the local node completes the join. On success, lookups see the new
 * view, and groups that lost a member will be stopped. Those groups start again only after
 * vcs_set_quorate() is called for this generation. A view that is not a valid successor of the
 * previous view is rejected. If allocation fails, a preallocated spare view is used.
 *
 * The core may submit messages for the new view before this function returns. A provider that
 * discards undelivered messages at a view change must therefore do so before this call, not after
 * it.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 on success
 * * %-EINVAL if the view is malformed or the cluster is suspended
 * * %-ESTALE if the generation is old
 * * %-EPROTO if the view contradicts an earlier one
 * * %-ESHUTDOWN if this node is leaving
 * * %-ENOMEM if allocation failed; nothing has changed, so publish the same view again
 */
int vcs_try_publish_view(struct vcs_cluster *cluster,
			 const struct vcs_view_update *update, const char **reason);

/**
 * vcs_set_quorate() - report whether the current view is quorate
 * @cluster: the provider's cluster
 * @uuid: cluster UUID of the current view
 * @generation: generation of the current view
 * @quorate: the quorum state
 * @reason: human-readable explanation, or NULL
 *
 * Call this after publishing each view, and whenever the quorum state changes. Listeners get their
 * start() only once quorum is reported for the current view. Loss of quorum does not stop running
 * listeners, because fencing protects the storage.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 on success
 * * %-ESTALE if @uuid and @generation are not those of the current view
 * * %-ESHUTDOWN if this node is leaving
 */
int vcs_set_quorate(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    bool quorate, const char *reason);

/**
 * vcs_deliver_msg() - deliver the next agreed message
 * @cluster: the provider's cluster; requires VCS_FEATURE_AGREED_MSGS
 * @uuid: cluster UUID of the current view
 * @generation: generation of the current view
 * @from: node ID of the member that submitted the message
 * @data: the message; owned by the caller
 * @len: 1 to VCS_MSG_MAX bytes
 *
 * Messages are rejected while the cluster is suspended. After vcs_provider_resume(), deliver the
 * messages that were decided during the suspension, in order. If allocation fails, this function
 * retries until it succeeds or this node leaves the cluster.
 *
 * A message that was submitted in an earlier view may be delivered or discarded; the core ignores
 * it. If a message reveals a duplicate, a gap or a reordering, the core evicts this node. If the
 * members have delivered different sequences of messages, the core evicts all members.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 on success
 * * %-EPROTO if the message is malformed or not from a member
 * * %-EMSGSIZE if @len is out of range
 * * %-ESTALE if the view is not current
 * * %-EINVAL if the cluster is suspended
 * * %-EOPNOTSUPP if the provider lacks VCS_FEATURE_AGREED_MSGS
 * * %-ESHUTDOWN if this node is leaving
 * * %-ENOMEM if the task was killed while waiting for memory
 */
int vcs_deliver_msg(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    u32 from, const void *data, size_t len);

/**
 * vcs_submit_ready() - report that the submit queue has space again
 * @cluster: the provider's cluster; requires VCS_FEATURE_AGREED_MSGS
 *
 * Optional. Without this call, the core retries 100 ms after the submit op has returned -EAGAIN.
 *
 * Context: Process context. May sleep.
 */
void vcs_submit_ready(struct vcs_cluster *cluster);

/**
 * vcs_provider_fence() - fence a node before the next view is decided (pre-quorum fencing)
 * @cluster: the provider's cluster; requires VCS_FEATURE_PREQUORUM_FENCE and a view
 * @nodeid: node ID of the target. Unless @incarnation is 0, the target must be a member.
 * @incarnation: the member's incarnation, or 0 for all incarnations of the node that started before
 *               this call, whether members or not
 * @cookie: passed back to the fenced op
 * @delay_ms: time to wait before fencing, so that the target survives if both nodes try to fence
 *            each other. Pass 0 if the target cannot fence this node.
 *
 * Tries each local fence method at most once. For each accepted call, the fenced op is called
 * exactly once, unless the leave op is called first. The fence is aborted and fails if the view
 * changes or if a suspect target becomes reachable again.
 *
 * If a member was fenced successfully and has not been reachable since, a second call in the same
 * view repeats the result without fencing again. A view that relies on a successful fence must list
 * the node in &vcs_view_update.fenced.
 *
 * A successful fence does not apply to an incarnation that starts after this call. To admit a new
 * incarnation, send that incarnation a challenge (a fresh nonce) after the fence has succeeded. A
 * reply from a previously unseen incarnation proves that this incarnation was running after the
 * fence, and that all earlier incarnations of its node have ended. The provider may then set
 * VCS_MEMBER_PREV_FENCED.
 *
 * Context: Process context. May sleep. In the fenced op, call this only after dropping the locks
 * that the op takes.
 * Return:
 * * %0 if the result will be reported
 * * %-EALREADY if a request with @cookie is pending
 * * %-EINVAL if the target is the local node
 * * %-ENOENT if the incarnation is not a member or there is no view yet
 * * %-EAGAIN if a request with another cookie is pending for the target, or too many are pending
 * * %-EOPNOTSUPP if the provider lacks VCS_FEATURE_PREQUORUM_FENCE
 * * %-ESHUTDOWN if this node is leaving
 */
int vcs_provider_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		       u64 cookie, u32 delay_ms);

/**
 * vcs_may_join() - check whether a node may be proposed as a member
 * @cluster: the provider's cluster
 * @nodeid: node ID of the joining node
 * @prev_fenced: true if the provider has proved that no earlier incarnation of the node can do I/O,
 *               and will set VCS_MEMBER_PREV_FENCED (see "Rejoining nodes" in api/provider.rst)
 *
 * The result can become stale: until the new view is installed, a member may still begin to fence
 * the joining node. Call this function again if a message is delivered, or quorum is reported,
 * before that view is decided.
 *
 * Context: Process context. May sleep.
 * Return: 0 if the node may join, -ESHUTDOWN if this node is leaving, or -EAGAIN to delay the join
 * and retry. -EAGAIN is returned if the local node has not yet received the list of pending fences.
 * With @prev_fenced, -EAGAIN is also returned if an agent may be fencing the joining node right
 * now. Without @prev_fenced, -EAGAIN is also returned if the joining node has a pending fence or is
 * still a member.
 */
int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool prev_fenced);

/**
 * vcs_report_suspect() - mark a member as suspect, or clear the mark
 * @cluster: the provider's cluster
 * @nodeid: node ID; ignored if the node is not a member
 * @suspect: true to set the mark, false to clear it
 * @reason: human-readable explanation, or NULL
 *
 * A member is suspect if the provider thinks it may have failed. The mark is shown to
 * administrators, and survives a view change. Clearing the mark cancels a pending
 * vcs_provider_fence() that was requested while the member was suspect. The exception is a fence
 * that was requested within 30 seconds of an earlier cancellation for the same member. Without this
 * exception, a flapping link could postpone fencing forever.
 *
 * Context: Process context. May sleep.
 */
void vcs_report_suspect(struct vcs_cluster *cluster, u32 nodeid, bool suspect,
			const char *reason);

/**
 * vcs_report_nodes() - report the configured nodes and their links
 * @cluster: the provider's cluster
 * @nodes: all configured nodes, including the local one, in any order; owned by the caller. The
 *         ports are ignored.
 * @nr: number of entries in @nodes; at most VCS_MEMBERS_MAX
 *
 * Optional. Consumers read the list with vcs_get_node(). Report it before the first view, and again
 * whenever a node, an address or the state of a link changes. Repeating a report has no effect.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 on success
 * * %-EINVAL if a node ID is 0 or repeated, or if an address family, a state or @nr is invalid
 * * %-ENOMEM if the list is longer than ever before and allocation failed; report it again later
 * * %-ESHUTDOWN if this node is leaving
 */
int vcs_report_nodes(struct vcs_cluster *cluster, const struct vcs_node *nodes, u32 nr);

/**
 * vcs_report_waiting() - report what a join is waiting for
 * @cluster: the provider's cluster
 * @reason: human-readable explanation; truncated to VCS_REASON_MAX characters
 *
 * Until the first view, @reason is shown with the cluster state. This function neither logs nor
 * sends an event, so it may be called as often as the reason changes.
 *
 * Context: Process context. May sleep.
 */
void vcs_report_waiting(struct vcs_cluster *cluster, const char *reason);

/**
 * vcs_join_failed() - report that the join has failed
 * @cluster: the provider's cluster
 * @error: negative errno
 * @reason: human-readable explanation, or NULL
 *
 * After this call, the core calls the leave op from another context, unless the join op returns an
 * error.
 *
 * Context: Process context. May sleep.
 */
void vcs_join_failed(struct vcs_cluster *cluster, int error,
		     const char *reason);

/**
 * vcs_report_evicted() - report that the other nodes have evicted this node
 * @cluster: the provider's cluster
 * @reason: why this node is no longer a member
 * @detail: human-readable details, such as which node reported the eviction, or NULL
 *
 * The core calls ended() on the stateful listeners, and then the leave op from another context.
 * Before the first view, this call aborts the join.
 *
 * Context: Process context. May sleep.
 */
void vcs_report_evicted(struct vcs_cluster *cluster,
			enum vcs_leave_reason reason, const char *detail);

/**
 * vcs_report_unacked_leave() - report that the other nodes did not acknowledge a clean leave
 * @cluster: the cluster being left
 *
 * The leave still completes. If the view has other members, the cluster's error becomes -ETIMEDOUT.
 *
 * Context: Call from the provider's leave op, during a clean leave. May sleep.
 */
void vcs_report_unacked_leave(struct vcs_cluster *cluster);

/**
 * vcs_provider_lost() - suspend the cluster while the provider is temporarily unavailable
 * @cluster: the provider's cluster
 * @grace_ms: how long the provider will try to recover before it reports loss of quorum, or 0 if
 *            unknown. The core only displays this value to administrators.
 * @reason: human-readable explanation, or NULL
 *
 * While the cluster is suspended, no listener starts, this node is treated as inquorate, and views
 * and agreed messages are rejected. Running listeners continue. The provider must either call
 * vcs_provider_resume() or report loss of quorum with vcs_set_quorate(), and must do so before
 * the other nodes can remove this node. Only a member can be suspended; before the first view, use
 * vcs_join_failed().
 *
 * Context: Process context. May sleep.
 */
void vcs_provider_lost(struct vcs_cluster *cluster, u64 grace_ms,
		       const char *reason);

/**
 * vcs_provider_resume() - resume a suspended cluster
 * @cluster: the provider's cluster
 *
 * The suspension itself does not trigger a recovery of any group.
 *
 * Context: Process context. May sleep.
 */
void vcs_provider_resume(struct vcs_cluster *cluster);

#endif /* _LINUX_VCS_PROVIDER_H */
