/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: the API for membership providers and fence methods.
 *
 * A provider never interacts with consumers directly. It implements struct vcs_provider_ops and
 * reports to the core through the upcalls below. Unless stated otherwise, a provider may call these
 * functions for a cluster from the moment its join() is called until its leave() returns.
 */
#ifndef _LINUX_VCS_PROVIDER_H
#define _LINUX_VCS_PROVIDER_H

#include <linux/list.h>
#include <linux/socket.h>
#include <linux/vcs.h>

struct seq_file;

#define VCS_PROVIDER_API	1
#define VCS_MSG_MAX		1024
#define VCS_MEMBERS_MAX		1024
#define VCS_MACHINE_ID_LEN	16

/**
 * struct vcs_nodelist_entry - one node in a nodelist
 * @addr: AF_INET or AF_INET6; the port is 0 if none was given
 * @nodeid: node ID; nonzero
 * @votes: quorum votes
 * @state: nodelist state; ignored in a join request, where all nodes count as active
 * @has_stored: set only by get_nodelist(): the node is a member and has this nodelist on disk
 */
struct vcs_nodelist_entry {
	struct sockaddr_storage addr;
	u32 nodeid;
	u32 votes;
	enum vcs_nodelist_state state;
	bool has_stored;
};

/**
 * struct vcs_nodelist - a nodelist that can be changed while the cluster is running
 * @config_version: 0 for the initial, hand-written nodelist; odd while a change is in progress
 * @two_node: either of two nodes may continue alone after fencing the other
 * @fence_delay_ms: with @two_node, the fence delay that lets the node with the lower ID win a fence
 *                  race; 0 means the delay from the join options
 * @nr_keys: 2 while both the old and a new key are accepted, otherwise 1
 * @nr_nodes: number of entries in @nodes
 * @user_data_len: length of @user_data
 * @nodes: current and former nodes; an entry never changes its index
 * @user_data: opaque data that is replicated to user space on every node; user space clears this
 *             field once all nodes have stored the data
 * @local: state of the local node; set only by get_nodelist()
 * @local.nodeid: local node ID
 * @local.stored: 1 + the config_version of the nodelist on disk; 0 if this node stores no nodelist
 * @local.has_key: the key has changed since the join, and @local.key holds the new key
 * @local.key: the cluster key; secret
 * @local.blob_len: length of @local.blob; 0 if this nodelist is not to be stored
 * @local.blob: the serialized nodelist, to be passed to a later join; secret
 */
struct vcs_nodelist {
	u64 config_version;
	bool two_node;
	u32 fence_delay_ms;
	u32 nr_keys;
	u32 nr_nodes;
	u32 user_data_len;
	struct vcs_nodelist_entry nodes[VCS_NODELIST_MAX_NODES];
	u8 user_data[VCS_USER_DATA_MAX];
	struct {
		u32 nodeid;
		u64 stored;
		bool has_key;
		u8 key[VCS_KEY_LEN];
		u32 blob_len;
		u8 blob[VCS_NODELIST_BLOB_MAX];
	} local;
};

/**
 * struct vcs_join_args - the parameters of a join request
 * @options: the comma-separated key=value options that the core did not consume; never NULL. The
 *           provider must reject unknown options.
 * @key: the secret cluster key (VCS_KEY_LEN bytes), or NULL; the core wipes it after join()
 * @nodes: the nodelist as given, which may contain duplicate IDs or addresses; only with
 *         VCS_FEATURE_NODELIST; valid until join() returns
 * @nr_nodes: number of entries in @nodes; 0 if no nodelist was given
 * @blob: the last stored serialized nodelist, which overrides @nodes; wiped like @key. NULL if user
 *        space does not store nodelists.
 * @blob_len: length of @blob; 0 means that @nodes is the stored nodelist
 */
struct vcs_join_args {
	const char *options;
	const u8 *key;
	const struct vcs_nodelist_entry *nodes;
	u32 nr_nodes;
	const u8 *blob;
	u32 blob_len;
};

#define VCS_PREV_INCARNATIONS_MAX	2

/**
 * struct vcs_join_info - what a joining node reports about its earlier incarnations
 * @load_id: random ID generated when vcs.ko was loaded; 0 if unknown
 * @prev_incarnations: two earlier incarnations of this node on the running kernel: [0] is the last
 *                     that became a member, [1] the last that tried to join; 0 if none. The report
 *                     applies only to these two, because a kernel that was restored from a memory
 *                     snapshot does not know about incarnations after the snapshot.
 * @machine_id: identifies the host; all zeroes if unknown
 * @drained: all earlier member incarnations on this host have unregistered their stateful listeners
 * @reserved: must be zero
 */
struct vcs_join_info {
	u64 load_id;
	u64 prev_incarnations[VCS_PREV_INCARNATIONS_MAX];
	u8 machine_id[VCS_MACHINE_ID_LEN];
	u8 drained;
	u8 reserved[7];
};

/**
 * struct vcs_view_update - a decided view, as published by a provider
 * @uuid: cluster UUID
 * @generation: the previous generation plus one, under the same @uuid; any value from 1 to U32_MAX
 *              in the first view that a node publishes
 * @expected_votes: total votes of all configured nodes
 * @quorum: votes required for quorum
 * @members: sorted by node ID; must include the local incarnation
 * @departed: every member of the previous view whose incarnation is not in this view, even if its
 *            node ID is, with the agreed reason. When the cluster forms, @departed lists every
 *            absent configured node, with incarnation 0. The reason is then VCS_LEAVE_ABSENT, or
 *            VCS_LEAVE_POWERED_OFF if the node needs no fence.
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
 *        positive value is treated as -EPROTO. Upcalls are allowed before this op returns, but not
 *        after it has failed. An error ends the cluster. If a view was already published and
 *        stateful listeners are registered, the error counts as an eviction. No core lock is held.
 * @leave: Required. Wait for running upcalls to return, and free what @join allocated; no upcall
 *         may follow. Must return within two seconds. If a clean leave is not acknowledged by then,
 *         call vcs_leave_unacked(). Called exactly once per successful @join, with no core lock
 *         held, on a WQ_MEM_RECLAIM workqueue; any workqueue that this op flushes must also be
 *         WQ_MEM_RECLAIM.
 * @submit: Required with VCS_FEATURE_AGREED_MSGS. Copy @data and deliver it in the agreed order to
 *          every member, including the local node, with vcs_deliver_msg(). Return 0, -EAGAIN (queue
 *          full; call vcs_submit_ready() later), -ENOTCONN or -EMSGSIZE. May sleep. No core lock is
 *          held.
 * @fenced: Required with VCS_FEATURE_PREQUORUM_FENCE. Reports the result of a vcs_provider_fence()
 *          call, exactly once, unless @leave is called first.
 * @confirm_off: Optional. The administrator confirms that @nodeid is powered off and will stay off
 *               until the cluster has formed. The cluster may then form without the node, and list
 *               it as departed with VCS_LEAVE_POWERED_OFF. Discard the confirmation if the node
 *               appears. Return 0, -EINVAL (the local node), -ENOENT (unknown node) or -EADDRINUSE
 *               (the node is reachable). Called only between @join and the first view.
 * @get_nodelist: Optional; requires @set_nodelist and @nodelist_stored. Fill in the zeroed
 *                @nodelist. The provider must call vcs_log() whenever the nodelist changes.
 * @set_nodelist: Propose @nodelist as the next nodelist. Its config_version is the version to be
 *                replaced. The proposal expires after a short time. With @force, the administrator
 *                asserts that all nodes that do not remain in @nodelist are powered off. Return 0,
 *                -ESTALE (config_version is not current), -EBUSY (retry later), -EINVAL (not a
 *                valid successor), -E2BIG, -EAFNOSUPPORT (bad address), -ENOKEY (no key to change),
 *                -ENOTCONN (no quorum), -EPROTONOSUPPORT (a member does not store nodelists) or
 *                -ENOLINK (too few nodes of @nodelist are present). With @force also -EISCONN (a
 *                majority is present), -EADDRINUSE (a node that should be off is reachable) or
 *                -EIDRM (this node was removed).
 * @nodelist_stored: Record that nodelist @config_version is on the local disk. Return 0 or -ESTALE.
 * @show: Optional. Print "key: value" lines for the debugfs file vcs/CLUSTER@NAMESPACE. Called
 *        after a successful @join and before @leave, possibly concurrently, with no core lock held.
 *        May sleep, but only briefly, because it delays @leave.
 *
 * All ops are called in process context. @confirm_off and the three nodelist ops are called between
 * @join and @leave with a core lock held, and must not make upcalls.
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
	void (*get_nodelist)(struct vcs_cluster *cluster, struct vcs_nodelist *nodelist);
	int (*set_nodelist)(struct vcs_cluster *cluster, const struct vcs_nodelist *nodelist,
			    bool force);
	int (*nodelist_stored)(struct vcs_cluster *cluster, u64 config_version);
	void (*show)(struct vcs_cluster *cluster, struct seq_file *seq);
};

/**
 * struct vcs_registration - registry entry of a provider or fence method; private to the core
 * @node: entry in the registry's list
 * @name: lookup name
 * @owner: the module that is pinned while the entry is in use
 * @users: number of references taken by lookups
 */
struct vcs_registration {
	struct list_head node;
	const char *name;
	struct module *owner;
	unsigned int users;
};

/**
 * struct vcs_provider - a membership provider
 * @name: up to VCS_NAME_MAX characters from ``[a-z0-9_-]``; the module is autoloaded by the alias
 *        "vcs-provider-NAME"
 * @owner: THIS_MODULE
 * @api: VCS_PROVIDER_API
 * @size: sizeof(struct vcs_provider_ops) when the provider was compiled
 * @features: ``VCS_FEATURE_*`` flags
 * @ops: provider operations
 * @registration: private to the core
 */
struct vcs_provider {
	const char *name;
	struct module *owner;
	u32 api;
	u32 size;
	u32 features;
	const struct vcs_provider_ops *ops;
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
 * * %-EINVAL if the API version or size does not match the core's, the name is invalid, a required
 *   op is missing, or a feature is unknown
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
 * vcs_cluster_name() - get the name of a cluster
 * @cluster: the provider's cluster, or one referenced by the caller
 *
 * Context: Any context.
 * Return: The name, which is valid as long as @cluster is.
 */
const char *vcs_cluster_name(const struct vcs_cluster *cluster);

/**
 * vcs_cluster_net() - get the network namespace of a cluster
 * @cluster: the provider's cluster
 *
 * Context: Any context.
 * Return: The namespace. No reference is taken; it is valid until the provider's leave() returns.
 */
struct net *vcs_cluster_net(const struct vcs_cluster *cluster);

/**
 * vcs_cluster_incarnation() - get the incarnation of the local node
 * @cluster: the provider's cluster, or one referenced by the caller
 *
 * Context: Any context.
 * Return: A nonzero random ID, generated for this join.
 */
u64 vcs_cluster_incarnation(const struct vcs_cluster *cluster);

/**
 * vcs_set_local_node() - set the node ID with which this node will join
 * @cluster: the cluster being joined
 * @nodeid: node ID; 0 if it is not known yet and this host runs only one node
 *
 * Call this from join() before contacting any other node. Once contacted, the other nodes may
 * assume that this node's earlier incarnations can no longer do I/O. After this call, no earlier
 * incarnation can register a stateful listener on this host.
 *
 * Context: Process context.
 * Return: 0 on success, or -EBUSY if an earlier incarnation in another network namespace still has
 * stateful listeners. The join must then fail.
 */
int vcs_set_local_node(struct vcs_cluster *cluster, u32 nodeid);

/**
 * vcs_cluster_join_info() - get the join information of the local node
 * @cluster: the provider's cluster
 * @info: filled in on return
 *
 * Context: Process context.
 */
void vcs_cluster_join_info(struct vcs_cluster *cluster, struct vcs_join_info *info);

/**
 * vcs_set_provider_data() - attach the provider's private data to a cluster
 * @cluster: the cluster being joined
 * @data: private data; set it in join(), before the first upcall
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

/* Functions for joining a cluster from kernel code, for example at module load */

/**
 * vcs_join_cluster() - start joining a cluster
 * @net: network namespace; the caller holds a reference
 * @name: cluster name; characters from ``[A-Za-z0-9._-]``, and not "providers"
 * @provider: provider name; its module is autoloaded if the caller has CAP_NET_ADMIN in the initial
 *            user namespace
 * @options: comma-separated options for the core and the provider, or NULL
 * @key: the secret cluster key (VCS_KEY_LEN bytes), or NULL; the key is copied
 *
 * The join is asynchronous. Its outcome is reported by an event and by the cluster state.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 if the request was accepted
 * * %-EINVAL if a name or option is invalid
 * * %-EEXIST if @name is in use
 * * %-EALREADY if @name is in use with the same parameters
 * * %-EBUSY if an earlier incarnation still has stateful listeners
 * * %-ESHUTDOWN if @net is being destroyed
 * * %-ENOMEM or an error from sysfs
 */
int vcs_join_cluster(struct net *net, const char *name, const char *provider,
		     const char *options, const u8 *key);

/**
 * vcs_check_name() - validate a cluster name as vcs_join_cluster() does
 * @name: cluster name
 *
 * Context: Any context.
 * Return: 0 if the name is valid, otherwise -EINVAL.
 */
int vcs_check_name(const char *name);

/**
 * vcs_check_options() - validate the core's options as vcs_join_cluster() does
 * @text: comma-separated options for the core and the provider
 * @rest: receives the provider's options; free it with kfree()
 * @bad: on -EINVAL, receives the invalid option, or "" if @text is too long
 * @bad_len: size of @bad
 *
 * Context: Process context. May sleep.
 * Return: 0 on success, -EINVAL or -ENOMEM.
 */
int vcs_check_options(const char *text, char **rest, char *bad, size_t bad_len);

/**
 * vcs_leave_unacked() - report that the other nodes did not acknowledge a clean leave
 * @cluster: the cluster being left
 *
 * The leave still completes. If the view has other members, the cluster's error becomes -ETIMEDOUT.
 *
 * Context: Call from the provider's leave op, during a clean leave. May sleep.
 */
void vcs_leave_unacked(struct vcs_cluster *cluster);

/* Upcalls: calls from the provider into the core */

/**
 * vcs_publish_view() - publish a decided view, waiting for memory if necessary
 * @cluster: the provider's cluster
 * @update: the view and the departed nodes; owned by the caller
 * @reason: as for vcs_try_publish_view(); may be NULL
 *
 * If allocation fails, this function retries until it succeeds or this node leaves the cluster.
 *
 * Context: Process context. May sleep indefinitely, so do not call it while handling a request.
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
 * Call this after publishing each view, and whenever the quorum state changes. Listeners start only
 * once quorum is reported for the current view. Loss of quorum does not stop running listeners,
 * because fencing protects the storage.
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
 * Messages are rejected while the cluster is suspended. After vcs_provider_recovered(), deliver the
 * messages that were decided during the suspension, in order. If allocation fails, this function
 * retries until it succeeds or this node leaves the cluster.
 *
 * A message that was submitted in an earlier view may be delivered or discarded; the core ignores
 * it. If a message reveals a duplicate, a gap or a reordering, the core evicts this node.
 *
 * Context: Process context. May sleep.
 * Return:
 * * %0 on success
 * * %-EPROTO if the message is malformed or not from a member
 * * %-EMSGSIZE if @len is out of range
 * * %-ESTALE if the view is not current
 * * %-EINVAL if the cluster is suspended
 * * %-EOPNOTSUPP if the provider lacks VCS_FEATURE_AGREED_MSGS
 * * %-ESHUTDOWN if this node is leaving, or was evicted because of this message
 * * %-ENOMEM if the task was killed while waiting for memory
 */
int vcs_deliver_msg(struct vcs_cluster *cluster,
		    const struct vcs_uuid *uuid, u64 generation,
		    u32 from, const void *data, size_t len);

/**
 * vcs_submit_ready() - report that the submit queue has space again
 * @cluster: the provider's cluster; requires VCS_FEATURE_AGREED_MSGS
 *
 * Must be called after the submit op has returned -EAGAIN.
 *
 * Context: Process context. May sleep.
 */
void vcs_submit_ready(struct vcs_cluster *cluster);

/**
 * vcs_provider_fence() - fence a node before the next view is decided (pre-quorum fencing)
 * @cluster: the provider's cluster; requires VCS_FEATURE_PREQUORUM_FENCE and a view
 * @nodeid: node ID of the target; must be a member unless @incarnation is 0
 * @incarnation: the member's incarnation, or 0 for all incarnations of the node that started before
 *               this call, whether members or not
 * @cookie: passed back to the fenced op
 * @delay_ms: fence delay that lets the target win a fence race; 0 if the target cannot fence us
 *
 * Tries each local fence method at most once. For each accepted call, the fenced op is called
 * exactly once, unless the leave op is called first. The fence is aborted and fails if the view
 * changes or if a suspect target becomes reachable again.
 *
 * If a member was fenced successfully and has not been reachable since, a second call in the same
 * view repeats the result without fencing again. A view that relies on a successful fence must list
 * the node in &vcs_view_update.fenced.
 *
 * A successful fence does not cover an incarnation that starts after this call. To admit a new
 * incarnation, send it a fresh challenge after the fence has succeeded. If the incarnation replies
 * and was not seen before, all earlier incarnations of that node have ended. The provider may then
 * set VCS_MEMBER_PREV_FENCED.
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
 * @prev_fenced: the provider has proved that no earlier incarnation of the node can do I/O, and
 *               will set VCS_MEMBER_PREV_FENCED (see "Rejoining nodes" in api/provider.rst)
 *
 * The result can become stale: until the new view is installed, any agreed message may announce
 * that a member has begun to fence the joining node. Call this function again if a message is
 * delivered, or quorum is reported, before that view is decided.
 *
 * Context: Process context. May sleep.
 * Return: 0 if the node may join, -ESHUTDOWN if this node is leaving, or -EAGAIN to delay the join
 * and retry. -EAGAIN is returned if the local node has not yet received the fence state. With
 * @prev_fenced, it is also returned if an agent may be fencing the joining node right now. Without
 * @prev_fenced, it is also returned if the joining node has a pending fence or is still a member.
 */
int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool prev_fenced);

/**
 * vcs_report_suspect() - mark a member as suspect, or clear the mark
 * @cluster: the provider's cluster
 * @nodeid: node ID; ignored if the node is not a member
 * @suspect: the new state
 * @reason: human-readable explanation, or NULL
 *
 * The mark is shown to administrators. Clearing the mark also cancels a pending
 * vcs_provider_fence() that was requested while the member was suspect. A fence is not cancelled if
 * it was requested within 30 seconds of an earlier cancellation for the same member.
 *
 * Context: Process context. May sleep.
 */
void vcs_report_suspect(struct vcs_cluster *cluster, u32 nodeid, bool suspect,
			const char *reason);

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
 * The core then calls the leave op from another context.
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
 * The core calls evicted() on the stateful listeners, and then the leave op from another context.
 * Before the first view, this aborts the join.
 *
 * Context: Process context. May sleep.
 */
void vcs_report_evicted(struct vcs_cluster *cluster,
			enum vcs_leave_reason reason, const char *detail);

/**
 * vcs_provider_lost() - suspend the cluster while the provider is temporarily unavailable
 * @cluster: the provider's cluster
 * @grace_ms: time until the provider will report loss of quorum unless it recovers, or 0 if
 *            unknown; only shown to administrators
 * @reason: human-readable explanation, or NULL
 *
 * While the cluster is suspended, no listener starts, vcs_is_quorate() returns false, and views and
 * agreed messages are rejected. Running listeners continue. The provider must either call
 * vcs_provider_recovered() or report loss of quorum with vcs_set_quorate(), and must do so before
 * the other nodes can remove this node. Only a member can be suspended; before the first view, use
 * vcs_join_failed().
 *
 * Context: Process context. May sleep.
 */
void vcs_provider_lost(struct vcs_cluster *cluster, u64 grace_ms,
		       const char *reason);

/**
 * vcs_provider_recovered() - resume a suspended cluster
 * @cluster: the provider's cluster
 *
 * Listeners are not notified if nothing has changed.
 *
 * Context: Process context. May sleep.
 */
void vcs_provider_recovered(struct vcs_cluster *cluster);

/**
 * vcs_log() - add an entry to the cluster log
 * @cluster: the cluster
 * @code: type of the entry
 * @nodeid: the node that the entry refers to, or 0
 * @incarnation: the incarnation of that node, or 0
 * @fmt: printf format; the text is truncated to VCS_TEXT_MAX characters
 *
 * The kernel does not know the names of the nodes. In this text and in every reason, write a node
 * as "{node 2}", and several as "{node 2,3}". vcsctl replaces such a reference with the names. The
 * kernel log and sysfs omit the braces.
 *
 * Never log a secret: reading the log requires no privilege.
 *
 * Context: Any context, with any lock held.
 */
__printf(5, 6)
void vcs_log(struct vcs_cluster *cluster, enum vcs_log_code code, u32 nodeid,
	     u64 incarnation, const char *fmt, ...);

/**
 * struct vcs_fence_request - one fence attempt
 * @list: for use by the method while it holds the request
 * @cluster: valid until the attempt ends
 * @nodeid: node ID of the target
 * @incarnation: the target's incarnation; 0 means all past incarnations of the node
 * @id: request ID, unique since vcs.ko was loaded
 * @timeout_ms: time after which the core records VCS_FENCE_UNKNOWN; begin() may shorten it
 * @need_power_off: storage fencing is not sufficient; the target must be powered off
 * @delay_ms: how long to wait before fencing, so that the target wins a fence race with this node.
 *            Do not wait if the target is already off. Always 0 for methods without handles_delay.
 * @lease_ms: time from a VCS_FENCE_STORAGE result until the target is certain to be powered off, or
 *            0 if the target may keep running. The method sets this field before it reports the
 *            result. Every member runs its own timer for the lease.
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
 * @disks: the disks= join option, as names separated by '+', or NULL if it was not given
 * @may_reboot: the cluster was joined with permission to reboot this node on eviction
 * @data: private to the method
 *
 * The core owns this structure. It is valid from unfence() until unfence_end() returns.
 */
struct vcs_unfence {
	struct vcs_cluster *cluster;
	const char *disks;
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
 * @api: VCS_PROVIDER_API
 * @size: sizeof(struct vcs_fence_method) when the method was compiled
 * @begin: Required. Start an attempt and return immediately. On success, return 0 and later call
 *         vcs_fence_done() exactly once, unless @cancel is called first. On failure, return -ESRCH
 *         (no agent), -EOPNOTSUPP (cannot fence this target) or -ENOMEM; the result is then
 *         VCS_FENCE_UNKNOWN. No core lock is held.
 * @cancel: Required. Abandon the request. The method must not hold or access it after returning.
 * @ready: Optional; the default is true. Return whether an attempt from this node could succeed
 *         now. A node with no ready method leaves fencing to the other nodes.
 * @unfence: Optional. Called when this node has become a quorate member. Start the setup that lets
 *           the other nodes fence this node, and return immediately. The node joins no group until
 *           the method reports success with vcs_unfence_report(). The cluster pins the method until
 *           @unfence_end. No core lock is held.
 * @unfence_end: Required with @unfence. Called once per @unfence call, when no fence attempt is in
 *               progress. Must return within two seconds. Runs on a WQ_MEM_RECLAIM workqueue with
 *               no core lock held.
 * @resolves_race: if two nodes fence each other with this method, at most one succeeds, and the
 *                 loser can no longer fence with it. With two_node, the winner therefore need not
 *                 wait until the loser is powered off.
 * @handles_delay: the method applies the request's delay_ms; otherwise the core delays @begin
 * @registration: private to the core
 *
 * All ops are called in process context.
 */
struct vcs_fence_method {
	const char *name;
	struct module *owner;
	u32 api;
	u32 size;
	int (*begin)(struct vcs_fence_request *request);
	void (*cancel)(struct vcs_fence_request *request);
	bool (*ready)(struct vcs_cluster *cluster);
	void (*unfence)(struct vcs_unfence *unfence);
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
 * * %-EINVAL if the API version or size does not match the core's, the name is invalid, or a
 *   required op is missing
 * * %-EEXIST if the name is in use
 */
int vcs_register_fence_method(struct vcs_fence_method *method);

/**
 * vcs_unregister_fence_method() - unregister a fence method
 * @method: a registered method
 *
 * Waits for the method's attempts in progress. An attempt pins the method's module, so this
 * function never waits when called from module exit.
 *
 * Context: Process context. May sleep. Do not call from an op of @method.
 */
void vcs_unregister_fence_method(struct vcs_fence_method *method);

/**
 * vcs_fence_done() - report the result of a fence attempt
 * @request: a request that was passed to begin() and has not been cancelled
 * @result: VCS_FENCE_SUCCESS if the target is powered off; VCS_FENCE_STORAGE if it has lost access
 *          to its storage, which is sufficient for groups that share nothing else. Any other value
 *          counts as a failure.
 * @text: human-readable output of the fence agent, or NULL
 *
 * Only the first result counts, and only if it arrives before the timeout. The method must not
 * access @request afterwards.
 *
 * Context: Any context.
 */
void vcs_fence_done(struct vcs_fence_request *request,
		    enum vcs_fence_result result, const char *text);

/**
 * vcs_unfence_report() - report whether the other nodes can fence this node with a method
 * @unfence: as passed to unfence(); valid until unfence_end()
 * @state: any state but VCS_UNFENCE_NONE. The node may join groups unless the state is
 *         VCS_UNFENCE_PENDING; a return to that state does not remove the node from any group.
 * @text: human-readable status: what was unfenced, or what is missing and how to fix it; may be ""
 *
 * Call this whenever the state or text changes. Identical consecutive reports are logged once.
 *
 * Context: Process context. May sleep. Allowed in unfence().
 */
void vcs_unfence_report(struct vcs_unfence *unfence, enum vcs_unfence_state state,
			const char *text);

/**
 * vcs_fence_renew_lease() - renew the local lease over the network while a disk is unresponsive
 * @unfence: as passed to unfence(); valid until unfence_end()
 * @silent_ms: how long one of the disks has been unresponsive, or 0 if all respond
 *
 * Call this twice a second. While a disk is unresponsive and the cluster is quorate, each call
 * sends an agreed message, whose delivery renews the lease. This node is fenced if the disk stays
 * unresponsive for 30 seconds while another member can reach all its disks, provided that the
 * cluster is quorate without this node.
 *
 * Context: Process context. May sleep.
 * Return: The time of the last renewal (CLOCK_BOOTTIME, in ms), or 0 if there was none. At that
 * time, the cluster had not yet agreed to fence this node.
 */
u64 vcs_fence_renew_lease(struct vcs_unfence *unfence, u64 silent_ms);

/**
 * vcs_cluster_has_node() - test whether a node is a member or is in the nodelist
 * @cluster: referenced by the caller
 * @nodeid: node ID
 *
 * Context: Process context. May sleep.
 * Return: true if the node is a member or in the nodelist. A tombstone does not count. If the
 * provider has no nodelist or allocation fails, only members count.
 */
bool vcs_cluster_has_node(struct vcs_cluster *cluster, u32 nodeid);

#endif /* _LINUX_VCS_PROVIDER_H */
