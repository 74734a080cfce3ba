/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: the API for membership providers and fence methods.
 *
 * A provider never interacts with consumers directly. It implements struct vcs_provider_ops and
 * reports to the core through the upcalls below. Unless stated otherwise, a provider may pass its
 * cluster to these functions from the call of its join op until its leave op returns.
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
 * @state: nodelist state; in a join, the provider treats every node as VCS_NODELIST_ACTIVE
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
 * @config_version: 0 for the nodelist that the administrator wrote; odd during a change
 * @two_node: either of two nodes may continue alone after fencing the other
 * @fence_delay_ms: with @two_node, the fence delay that lets the lower node ID win a fence race; 0
 *                  selects the value given at join
 * @nr_keys: 2 while both the old and a new key are accepted, otherwise 1
 * @nr_nodes: number of entries in @nodes
 * @user_data_len: length of @user_data
 * @nodes: current and former nodes; an entry never changes its index
 * @user_data: opaque data for user space on every node; user space removes it once all nodes have
 *             stored it
 * @local: state of the local node; set only by get_nodelist()
 * @local.nodeid: local node ID
 * @local.stored: config_version of the nodelist on disk plus 1, or 0 if this node stores none
 * @local.has_key: @local.key has replaced the key given at join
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
 * @key: the VCS_KEY_LEN byte secret key, or NULL; the core wipes it after join()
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
 * @prev_incarnations: of this node's incarnations on the running kernel, the last one that was a
 *                     member and the most recent one; 0 if none. The report covers only these,
 *                     because a restored memory snapshot does not know of later incarnations.
 * @machine_id: identifies the host; all zeroes if unknown
 * @drained: no earlier incarnation that was a member still has a stateful listener on this host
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
 * @departed: every (node ID, incarnation) of the previous view that is not in this one, with the
 *            decided reason. When the cluster forms, also every absent configured node, with
 *            incarnation 0 and VCS_LEAVE_ABSENT, or VCS_LEAVE_POWERED_OFF if it needs no fence.
 * @fenced: ascending IDs of non-members for which vcs_provider_fence() succeeded before this view
 *          was decided, so that none of their departed incarnations can do I/O; must be identical
 *          on every node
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
	VCS_LEAVE_HOW_CLEAN,	/* notify the other nodes and wait for their decision */
	VCS_LEAVE_HOW_FAIL,	/* make the other nodes see this node fail */
};

/**
 * struct vcs_provider_ops - provider operations
 * @join: Required. Start joining and return immediately. Report success by publishing a view that
 *        contains the local node, or failure with vcs_join_failed(). Return 0, -EINVAL (bad option;
 *        describe it with vcs_join_failed() first), -ENOMEM, -EADDRINUSE or a socket error; a
 *        positive value is treated as -EPROTO. Upcalls are allowed before this op returns, but not
 *        after it has failed. An error ends the cluster, as an eviction if a view was published and
 *        stateful listeners are registered. No core lock is held.
 * @leave: Required. Drain all upcalls and free what @join allocated; no upcall may follow. Must
 *         return within two seconds. If a clean leave is not acknowledged by then, call
 *         vcs_leave_unacked(). Called exactly once per successful @join, with no core lock held, on
 *         a WQ_MEM_RECLAIM workqueue; any workqueue that it flushes needs that flag too.
 * @submit: Required with VCS_FEATURE_AGREED_MSGS. Copy @data and deliver it in the agreed order to
 *          every member, including the local node, with vcs_deliver_msg(). Return 0, -EAGAIN (queue
 *          full; call vcs_submit_ready() later), -ENOTCONN or -EMSGSIZE. May sleep. No core lock is
 *          held.
 * @fenced: Required with VCS_FEATURE_PREQUORUM_FENCE. Reports the result of a vcs_provider_fence()
 *          call, exactly once, unless @leave is called first.
 * @confirm_off: Optional. The administrator confirms that @nodeid is powered off and will stay off
 *               until the cluster has formed. The cluster may then form without it, with the reason
 *               VCS_LEAVE_POWERED_OFF. Discard the confirmation if the node appears. Return 0,
 *               -EINVAL (the local node), -ENOENT (unknown node) or -EADDRINUSE (the node is
 *               reachable). Called only between @join and the first view.
 * @get_nodelist: Optional; requires @set_nodelist and @nodelist_stored. Fill in the zeroed
 *                @nodelist. The provider must call vcs_log() whenever the nodelist changes.
 * @set_nodelist: Propose @nodelist, for a short time, as the successor of the nodelist with the
 *                same config_version. With @force, the administrator asserts that all nodes are
 *                powered off except those that remain. Return 0, -ESTALE (config_version is not
 *                current), -EBUSY (retry later), -EINVAL (not a valid successor), -E2BIG,
 *                -EAFNOSUPPORT (bad address), -ENOKEY (no key to change), -ENOTCONN (no quorum),
 *                -EPROTONOSUPPORT (a member does not store nodelists) or -ENOLINK (too few of its
 *                nodes are present). With @force also -EISCONN (a majority is present), -EADDRINUSE
 *                (a node that should be off is reachable) or -EIDRM (this node was removed).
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
 * @name: up to VCS_NAME_MAX characters from [a-z0-9_-]; the module is autoloaded by the alias
 *        "vcs-provider-NAME"
 * @owner: THIS_MODULE
 * @api: VCS_PROVIDER_API
 * @size: sizeof(struct vcs_provider_ops) when the provider was compiled
 * @features: VCS_FEATURE_* flags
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
 * Call this last in module init, because join() may be called before it returns.
 *
 * Context: Process context. May sleep.
 * Return: 0 on success, or
 * -EINVAL if the API version or size does not match the core's, the name is invalid, a required op
 * is missing, or a feature is unknown;
 * -EEXIST if the name is in use.
 */
int vcs_register_provider(struct vcs_provider *provider);

/**
 * vcs_unregister_provider() - unregister a membership provider
 * @provider: a registered provider
 *
 * New joins no longer find the provider. Clusters pin their provider's module, so this never waits
 * when called from module exit. For a provider without a module, it waits until no cluster uses it.
 *
 * Context: Process context. May sleep. Do not call from an op of @provider.
 */
void vcs_unregister_provider(struct vcs_provider *provider);

/* Accessors */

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
 * Return: The namespace. No reference is taken, but it outlives the provider's leave op.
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
 * Call this from join() before contacting any other node, because the other nodes may then assume
 * that this node's earlier incarnations can no longer do I/O. After this call, none of those
 * incarnations can register a stateful listener on this host.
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

/* Joining from the kernel, for example from a module parameter */

/**
 * vcs_join_cluster() - start joining a cluster
 * @net: network namespace; the caller holds a reference
 * @name: cluster name; characters from [A-Za-z0-9._-], and not "providers"
 * @provider: provider name; its module is autoloaded if the caller has CAP_NET_ADMIN in the initial
 *            user namespace
 * @options: comma-separated options for the core and the provider, or NULL
 * @key: the VCS_KEY_LEN byte secret key, which is copied, or NULL
 *
 * The join is asynchronous. Its outcome is reported by an event and by the cluster state.
 *
 * Context: Process context. May sleep.
 * Return: 0 if the request was accepted, or
 * -EINVAL if a name or option is invalid;
 * -EEXIST if @name is in use; -EALREADY if it is in use with the same parameters;
 * -EBUSY if an earlier incarnation still has stateful listeners;
 * -ESHUTDOWN if @net is being destroyed; -ENOMEM, or an error from sysfs.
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
 * The leave still completes, and is reported as unacknowledged unless there are no other nodes.
 *
 * Context: The provider's leave op, during a clean leave. May sleep.
 */
void vcs_leave_unacked(struct vcs_cluster *cluster);

/* Upcalls */

/**
 * vcs_publish_view() - publish a decided view, waiting for memory if necessary
 * @cluster: the provider's cluster
 * @update: the view and the departed nodes; owned by the caller
 * @reason: as for vcs_try_publish_view(); may be NULL
 *
 * If memory is short, this waits until some is available or the cluster is left.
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
 * view, and groups that lost a member will be stopped. They start again only after
 * vcs_set_quorate() for this generation. A view that is not a valid successor of the previous one
 * changes nothing. If allocation fails, a preallocated reserve is used.
 *
 * Context: Process context. May sleep.
 * Return: 0 on success, or
 * -EINVAL if the view is malformed or the cluster is suspended; -ESTALE if the generation is old;
 * -EPROTO if the view contradicts an earlier one; -ESHUTDOWN if this node is leaving;
 * -ENOMEM, in which case nothing has changed and the same view must be published again.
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
 * Call this after every view and whenever the state changes; a report for an earlier generation
 * unblocks no listener. Loss of quorum keeps listeners from starting, but does not stop running
 * ones, because fencing protects the storage.
 *
 * Context: Process context. May sleep.
 * Return: 0 on success, -ESTALE if that is not the current view, or -ESHUTDOWN if this node is
 * leaving.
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
 * A suspended node accepts no messages: deliver those decided in the meantime, in order, after
 * vcs_provider_recovered(). If memory is short, this waits until some is available or the cluster
 * is left.
 *
 * Context: Process context. May sleep.
 * Return: 0 on success, or
 * -EPROTO if the message is malformed or not from a member; -EMSGSIZE;
 * -ESTALE if that is not the current view; -EINVAL if the cluster is suspended;
 * -EOPNOTSUPP without the feature; -ESHUTDOWN if this node is leaving;
 * -ENOMEM if the task was killed while waiting for memory.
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
 * @nodeid: the target: a member or, if @incarnation is 0, any node but the local one
 * @incarnation: the member's incarnation, or 0 for all incarnations of the node that started before
 *               this call, whether members or not
 * @cookie: passed back to the fenced op
 * @delay_ms: fence delay that lets the target win a fence race; 0 if it cannot fence this node
 *
 * Makes one pass through the local fence methods. For each accepted call, the fenced op is called
 * exactly once, unless the leave op is called first. The pass is aborted, without success, if the
 * view changes or if a suspect target becomes reachable again.
 *
 * If a member was fenced successfully and has not been reachable since, a second call in the same
 * view repeats the result without fencing again. A view that relies on a successful fence must list
 * the node in &vcs_view_update.fenced.
 *
 * Success proves nothing about an incarnation that starts after this call. Send such an incarnation
 * a new challenge after the success. If it replies, and had not been seen before, all earlier
 * incarnations of its node have ended, and the provider may set VCS_MEMBER_PREV_FENCED.
 *
 * Context: Process context. May sleep. Do not call from the fenced op with a lock that it takes.
 * Return: 0 if the result will be reported, or
 * -EALREADY if a request with @cookie is pending; -EINVAL if the target is the local node;
 * -ENOENT if the incarnation is not a member or there is no view yet;
 * -EAGAIN if a pass for the same target, or too many others, are in progress;
 * -EOPNOTSUPP without the feature; -ESHUTDOWN if this node is leaving.
 */
int vcs_provider_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		       u64 cookie, u32 delay_ms);

/**
 * vcs_may_join() - check whether a node may be proposed as a member
 * @cluster: the provider's cluster
 * @nodeid: node ID of the joining node
 * @prev_fenced: the provider will set VCS_MEMBER_PREV_FENCED, having proved by the rules for a
 *               rejoining node or by vcs_provider_fence() that no earlier incarnation can do I/O
 *
 * The result holds only for the moment. A later agreed message may announce that a member has begun
 * to fence the node, and only the view that completes the fence rules that out. Check again if a
 * message was delivered, or quorum was reported, between this call and the view.
 *
 * Context: Process context. May sleep.
 * Return: 0 if the node may join, -ESHUTDOWN if this node is leaving, or -EAGAIN to delay the join
 * and retry. -EAGAIN means that a fence of the node is pending (with @prev_fenced: that an agent
 * may be acting on it now); that this node has just joined and does not have the fence state yet;
 * or, without @prev_fenced, that an earlier incarnation is still a member and must be fenced first.
 */
int vcs_may_join(struct vcs_cluster *cluster, u32 nodeid, bool prev_fenced);

/**
 * vcs_report_suspect() - mark a member as suspect, or clear the mark
 * @cluster: the provider's cluster
 * @nodeid: node ID; ignored if the node is not a member
 * @suspect: the new state
 * @reason: human-readable explanation, or NULL
 *
 * The mark is shown to administrators. Clearing it also cancels a vcs_provider_fence() request for
 * that incarnation, unless another request was cancelled very recently.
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
 * Shown as the reason for the cluster state until the first view. This neither logs nor sends an
 * event, so call it whenever the reason changes.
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
 * vcs_provider_lost() - suspend the cluster because the provider temporarily cannot decide
 * @cluster: the provider's cluster
 * @grace_ms: time until the provider will report loss of quorum unless it recovers, or 0 if
 *            unknown; only shown to administrators
 * @reason: human-readable explanation, or NULL
 *
 * While the cluster is suspended, no listener starts, vcs_is_quorate() returns false, and views and
 * agreed messages are rejected. Running listeners continue. Before the other nodes can act on this
 * node's absence, the provider must call vcs_provider_recovered() or report loss of quorum with
 * vcs_set_quorate(). Only a member can be suspended; before the first view, use vcs_join_failed().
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
 * @incarnation: the target's incarnation; 0 means all earlier incarnations
 * @id: request ID, unique since vcs.ko was loaded
 * @timeout_ms: time after which the core records VCS_FENCE_UNKNOWN; begin() may shorten it
 * @need_power_off: storage fencing is not sufficient; the target must be powered off
 * @delay_ms: fence delay. The target may be fencing this node and should win the race, so wait this
 *            long unless the target is already off. Always 0 for methods without handles_delay.
 * @lease_ms: set by the method before it reports VCS_FENCE_STORAGE: the target is certain to be
 *            powered off this long after the report. All members time the lease. 0 if the target
 *            may keep running.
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
 * @may_reboot: the join permits rebooting this node on eviction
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
 *                     must be kept. Either that registration locks out a failed node that may still
 *                     be running, or the other nodes missed the leave and need it to fence this
 *                     node.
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
 * @begin: Required. Start an attempt and return immediately. After returning 0, call
 *         vcs_fence_done() exactly once unless @cancel is called first. Otherwise return -ESRCH (no
 *         agent), -EOPNOTSUPP (cannot fence this target) or -ENOMEM; the result is then
 *         VCS_FENCE_UNKNOWN. No core lock is held.
 * @cancel: Required. Abandon the request. The method must not hold or access it after returning.
 * @ready: Optional; the default is true. Return whether an attempt from this node could succeed
 *         now. A node with no ready method leaves fencing to the other nodes.
 * @unfence: Optional. This node has become a quorate member. Start preparing it to be fenced by the
 *           other nodes, and return immediately. The node joins no group until the method calls
 *           vcs_unfence_report(). The cluster pins the method until @unfence_end. No core lock is
 *           held.
 * @unfence_end: Required with @unfence, and called once for each call of it, when no attempt is in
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
 * Return: 0 on success, or
 * -EINVAL if the API version or size does not match the core's, the name is invalid, or a required
 * op is missing;
 * -EEXIST if the name is in use.
 */
int vcs_register_fence_method(struct vcs_fence_method *method);

/**
 * vcs_unregister_fence_method() - unregister a fence method
 * @method: a registered method
 *
 * Waits for the method's attempts in progress. An attempt pins the method's module, so this never
 * waits when called from module exit.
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
 *         VCS_UNFENCE_PENDING; returning to that state does not remove it from any group.
 * @text: human-readable: what is missing and the remedy, or what was unfenced; may be ""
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
 * Call this twice a second. While a disk is unresponsive, each call sends an agreed message. If
 * this lasts for 30 seconds while another member can reach all its disks, this node is fenced.
 *
 * Context: Process context. May sleep.
 * Return: The CLOCK_BOOTTIME of the last renewal, in ms, or 0 if there was none. No fence of this
 * node had been agreed at that time.
 */
u64 vcs_fence_renew_lease(struct vcs_unfence *unfence, u64 silent_ms);

/**
 * vcs_cluster_has_node() - test whether a node is a member or is in the nodelist
 * @cluster: referenced by the caller
 * @nodeid: node ID
 *
 * Context: Process context. May sleep.
 * Return: true if the node is a member or in the nodelist. false for a tombstone, and for a
 * non-member if the provider has no nodelist or allocation fails.
 */
bool vcs_cluster_has_node(struct vcs_cluster *cluster, u32 nodeid);

#endif /* _LINUX_VCS_PROVIDER_H */
