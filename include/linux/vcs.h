/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: the API for kernel consumers of cluster membership.
 *
 * A consumer can look up members without locking, request that a node be fenced, and register a
 * listener. Listeners with the same name on different nodes form a group. Each change of a group's
 * membership triggers a recovery, in which all its members go through stop(), start() and finish().
 * The API does not depend on which provider decides membership.
 */
#ifndef _LINUX_VCS_H
#define _LINUX_VCS_H

#include <linux/kref.h>
#include <linux/rcupdate.h>
#include <linux/socket.h>
#include <linux/types.h>
#include <uapi/linux/vcs.h>

struct module;
struct net;
struct vcs_cluster;
struct vcs_listener;
struct vcs_listener_state;

/**
 * struct vcs_uuid - cluster UUID
 * @id: generated randomly whenever the cluster forms from scratch
 */
struct vcs_uuid {
	u8 id[VCS_UUID_LEN];
};

/**
 * struct vcs_member - a member of a view or of a group
 * @incarnation: random ID, new each time the node joins; compare only for equality
 * @joined_generation: generation of the first view that contained this incarnation
 * @joined_seq: in a group, the recovery_seq of the recovery that added this member, even if that
 *              recovery was aborted; 0 in a view. The member with the lowest value is the oldest;
 *              the lower node ID breaks a tie.
 * @nodeid: node ID; nonzero, and not necessarily consecutive
 * @votes: quorum votes; may be 0
 * @flags: ``VCS_MEMBER_*`` flags
 * @addr: the node's cluster address (AF_INET or AF_INET6, port 0), or AF_UNSPEC if the provider
 *        does not know it
 */
struct vcs_member {
	u64 incarnation;
	u64 joined_generation;
	u64 joined_seq;
	u32 nodeid;
	u32 votes;
	u32 flags;
	struct sockaddr_storage addr;
};

/*
 * The provider has proved that no earlier incarnation of this member's node can still do I/O. See
 * "Rejoining nodes" in api/provider.rst.
 */
#define VCS_MEMBER_PREV_FENCED	(1U << 0)

/**
 * struct vcs_view - an immutable membership list, identical on every node
 * @rcu: private to the core
 * @ref: private to the core; use vcs_view_get() and vcs_view_put()
 * @uuid: cluster UUID
 * @generation: increases by one with each view under the same @uuid
 * @expected_votes: total votes of all configured nodes
 * @quorum: votes required for quorum
 * @nr_members: number of entries in @members
 * @members: sorted by node ID, without duplicates
 */
struct vcs_view {
	struct rcu_head rcu;
	struct kref ref;
	struct vcs_uuid uuid;
	u64 generation;
	u32 expected_votes;
	u32 quorum;
	u32 nr_members;
	struct vcs_member members[];
};

#define vcs_view_for_each(m, view)					\
	for ((m) = (view)->members;					\
	     (m) < (view)->members + (view)->nr_members; (m)++)

/**
 * struct vcs_departed - a node that is no longer in the view or group
 * @incarnation: the incarnation that departed; 0 means all past incarnations of the node
 * @nodeid: node ID
 * @reason: enum vcs_leave_reason
 */
struct vcs_departed {
	u64 incarnation;
	u32 nodeid;
	u32 reason;
};

/**
 * struct vcs_change - the membership change passed to start()
 * @recovery_seq: recovery sequence number; the same on all members, and strictly increasing under
 *                one cluster UUID
 * @first: no recovery has finished since the group was created. The previous users of the shared
 *         resource are unknown, so recover everything, as after a power failure of all nodes. Only
 *         @members can still write to the resource. (A group is destroyed with its last member, and
 *         the next listener with that name creates it again.)
 * @members: the group's members, sorted by node ID; for an observer, the members of the view
 * @local: the local node's entry in @members
 * @joined: members that are new since the last finished recovery and have no group state yet
 * @left: members that unregistered cleanly and left nothing to recover
 * @failed: members whose state needs recovery; they can no longer access that state. A node with
 *          the reason VCS_LEAVE_WITHDRAWN may still be in the cluster. If its listener has
 *          registered again, the node is also in @members, but its old state still needs recovery.
 * @view: the local node's current view, which may be newer than this recovery
 * @nr_members: number of entries in @members
 * @nr_joined: number of entries in @joined
 * @nr_left: number of entries in @left
 * @nr_failed: number of entries in @failed
 *
 * Except for @local and @view, the contents are identical on all members, including new ones. If a
 * recovery is aborted, the next recovery reports the aborted recovery's changes again.
 *
 * An observer instead receives the changes since its own last finish(), omitting nodes that both
 * joined and departed in between. For an observer, the nodes in @failed may still be doing I/O.
 *
 * The core owns this structure. It is valid until start() returns 0, vcs_listener_done() is called,
 * or the stop() that aborts the recovery completes.
 */
struct vcs_change {
	u64 recovery_seq;
	bool first;
	const struct vcs_member *members;
	const struct vcs_member *local;
	const struct vcs_member *joined;
	const struct vcs_departed *left;
	const struct vcs_departed *failed;
	const struct vcs_view *view;
	u32 nr_members;
	u32 nr_joined;
	u32 nr_left;
	u32 nr_failed;
};

/**
 * struct vcs_listener_ops - listener callbacks
 * @stop: Required. Stop issuing new work that depends on the membership. Must not wait for another
 *        listener, another node, a lock grant, a fence, or I/O on cluster state. Return 0 if
 *        stopped, or -EINPROGRESS and call vcs_listener_stopped() later. Any other error is logged
 *        and treated as 0.
 * @start: Required. All members have stopped; recover from @change, then resume. Return 0 if done,
 *         or -EINPROGRESS and call vcs_listener_done() later. Any other error is logged, and the
 *         group then stays blocked until the next recovery. The listener can trigger that recovery
 *         by withdrawing or unregistering. If stop() is called while a start is in progress, that
 *         start is aborted.
 * @finish: Optional. All members have completed recovery @recovery_seq. After
 *          vcs_listener_withdraw(), finish() is called with a @recovery_seq of 0 once the other
 *          members, if any, have recovered this listener's state.
 * @message: Optional. Member @nodeid, possibly the local node, sent @data with vcs_listener_send().
 *           All members receive the same messages in the same order. The restrictions on waiting
 *           are the same as for @stop; GFP_NOIO allocations are allowed. Return 0 if the message is
 *           processed, or -EINPROGRESS and call vcs_listener_message_done() later. Until then @data
 *           stays valid, and further messages and any finish() or stop() ordered after this message
 *           are held back. Any other error is logged and treated as 0.
 * @evicted: Required except for observers. The other nodes have removed this node and are
 *           recovering without it, or the cluster was torn down. Discard cached state without
 *           writing it back, then unregister. No stop(), start() or finish() follows.
 * @cluster_ended: Optional, for observers. The cluster has ended; only @release follows.
 * @release: Optional. Called exactly once after unregistration, when no callback is running or can
 *           run. Required if the listener unregisters from a callback, because the listener must
 *           not be freed before this call.
 *
 * Callbacks run in process context on a WQ_MEM_RECLAIM workqueue, in a memalloc_noio scope, with no
 * core lock held and with the owner module pinned. The callbacks of one listener never run
 * concurrently. @release may also be called directly by vcs_unregister_listener().
 *
 * In a callback, a call that would wait for a fence or a recovery phase fails with -EDEADLK. A
 * callback that depends on another node must return -EINPROGRESS instead of blocking, because a
 * blocked listener cannot be stopped.
 */
struct vcs_listener_ops {
	int (*stop)(struct vcs_listener *listener);
	int (*start)(struct vcs_listener *listener,
		     const struct vcs_change *change);
	void (*finish)(struct vcs_listener *listener, u64 recovery_seq);
	int (*message)(struct vcs_listener *listener, u32 nodeid,
		       const void *data, size_t len);
	void (*evicted)(struct vcs_listener *listener);
	void (*cluster_ended)(struct vcs_listener *listener);
	void (*release)(struct vcs_listener *listener);
};

/**
 * struct vcs_listener - a consumer's registration with a cluster
 * @name: group name, shown to administrators and unique on this node; up to VCS_LISTENER_NAME_MAX
 *        characters from ``[A-Za-z0-9._:-]``
 * @level: recovery order; must match on all members. After a failure, a group starts only after the
 *         lower-level groups that lost the same node have recovered. A VCS_LEVEL_OBSERVER listener
 *         belongs to no group, and neither waits for nor delays a recovery. All other listeners are
 *         stateful: they hold state that the surviving members must recover.
 * @storage_fence_ok: the members share nothing but storage, so storage fencing of a failed member
 *                    is sufficient; must match on all members. By default, power fencing is
 *                    required.
 * @self_fence: reboot this node if it is evicted. For consumers such as GFS2 that cannot stop
 *              writeback from their caches. Rejected if the cluster was joined with
 *              on_eviction=stop or without permission to reboot.
 * @owner: the module that contains @ops
 * @ops: callbacks
 * @state: private to the core; must be NULL before registration
 *
 * The consumer owns this structure. It must stay valid until vcs_unregister_listener() returns. If
 * the listener is unregistered from a callback, it must stay valid until release() is called.
 */
struct vcs_listener {
	const char *name;
	enum vcs_level level;
	bool storage_fence_ok;
	bool self_fence;
	struct module *owner;
	const struct vcs_listener_ops *ops;
	struct vcs_listener_state *state;
};

/**
 * vcs_cluster_get() - look up a cluster by name and take a reference
 * @net: network namespace; the caller holds a reference
 * @name: cluster name
 *
 * A cluster exists from the moment its join is requested, so it may still be joining or leaving.
 *
 * Context: Process context. May sleep.
 * Return: The cluster, to be released with vcs_cluster_put(), or NULL if there is none.
 */
struct vcs_cluster *vcs_cluster_get(struct net *net, const char *name);

/**
 * vcs_cluster_put() - drop a cluster reference
 * @cluster: a cluster from vcs_cluster_get(), or NULL
 *
 * Context: Process context. May sleep.
 */
void vcs_cluster_put(struct vcs_cluster *cluster);

/**
 * vcs_register_listener() - register a listener and join its group
 * @cluster: referenced by the caller; the listener takes its own reference
 * @listener: initialized and owned by the caller
 *
 * A new listener is considered stopped, so its first callback is start(). The listener joins its
 * group once this node is a cluster member and the group is not recovering. The first start() waits
 * for the pending fences of the group's members. In a new group, it waits for all pending fences.
 * Callbacks may run before this function returns. @listener may be reused after an error or after
 * unregistration.
 *
 * A group that is full (VCS_GROUP_MEMBERS_MAX) or has a different level may reject the listener
 * after this function has returned 0. "vcsctl listener list" then shows the listener waiting for
 * "group", and the cluster log gives the reason.
 *
 * Context: Process context. May sleep. Do not hold a lock that a callback takes.
 * Return:
 * * %0 on success
 * * %-EINVAL if the name, level or ops are invalid, or the group's level or storage_fence_ok
 *   differs
 * * %-EEXIST if the name is in use on this node
 * * %-ESHUTDOWN if the cluster is leaving, evicted or has ended, or another incarnation of this
 *   node has joined in another network namespace
 * * %-EPERM if self_fence is set but rebooting is not allowed
 * * %-EOPNOTSUPP if the provider lacks agreed messages and so supports only observers
 * * %-ENOMEM if out of memory
 */
int vcs_register_listener(struct vcs_cluster *cluster,
			  struct vcs_listener *listener);

/**
 * vcs_unregister_listener() - leave the group and unregister a listener
 * @listener: a registered listener
 *
 * Call this only after the consumer's last I/O has completed; a start may be in progress. The other
 * members see a clean leave. If there is state to recover, call vcs_listener_withdraw() first.
 *
 * This function waits for any running callback, calls release() and then returns. If it is called
 * from a callback of @listener, it returns immediately instead. The only further callback is then
 * release(), which is called after the current callback has returned.
 *
 * Context: Process context. May sleep. Do not hold a lock that a callback takes. Call exactly once
 * per registration, and not concurrently with another function on @listener. Do not call from
 * another listener's callback: the two listeners could wait for each other.
 */
void vcs_unregister_listener(struct vcs_listener *listener);

/**
 * vcs_listener_stopped() - complete a stop() that returned -EINPROGRESS
 * @listener: a registered listener
 *
 * Context: Process context. May sleep. Allowed in a callback, and before stop() has returned.
 * Return: 0 on success, or -EINVAL if no stop is in progress.
 */
int vcs_listener_stopped(struct vcs_listener *listener);

/**
 * vcs_listener_done() - complete a start() that returned -EINPROGRESS
 * @listener: a registered listener
 * @recovery_seq: from the change that was passed to start()
 *
 * Context: Process context. May sleep. Allowed in a callback, and before start() has returned.
 * Return: 0 on success, or -ESTALE if the start() with @recovery_seq has already completed or was
 * aborted by a stop().
 */
int vcs_listener_done(struct vcs_listener *listener, u64 recovery_seq);

/**
 * vcs_listener_send() - send a message to all members of the group
 * @listener: a registered listener, not an observer
 * @recovery_seq: 0, or the sequence number of the start that is in progress
 * @data: the message; it is copied
 * @len: 1 to VCS_GROUP_MESSAGE_MAX bytes
 *
 * All members, including the sender, receive the same messages exactly once and in the same order.
 * Messages from one member with the same @recovery_seq are delivered in the order they were sent.
 *
 * If @recovery_seq is 0, the message is delivered outside of a recovery, and between the same two
 * recoveries on all members. It can be lost only if the sender departs. If @recovery_seq is not 0,
 * the message is delivered during that recovery, after start() and before finish(). If that
 * recovery is aborted, some members may have received the message while others never do.
 *
 * No message from a member is delivered after the start() that reports its departure.
 *
 * Context: Process context. May sleep; allocates with GFP_NOIO. Allowed in a callback, and while
 * holding a lock that callbacks take.
 * Return:
 * * %0 on success
 * * %-EAGAIN if eight messages are in flight (messages with and without @recovery_seq are counted
 *   separately); retry after one of the eight has been delivered locally
 * * %-ESTALE if no start with @recovery_seq is in progress
 * * %-EINVAL if @len is 0
 * * %-EMSGSIZE if @len is too large
 * * %-EOPNOTSUPP for an observer
 * * %-ESHUTDOWN if the listener has withdrawn, or this node is out of the cluster (evicted()
 *   follows)
 * * %-ENOMEM if out of memory
 */
int vcs_listener_send(struct vcs_listener *listener, u64 recovery_seq,
		      const void *data, size_t len);

/**
 * vcs_listener_message_done() - complete a message() that returned -EINPROGRESS
 * @listener: a registered listener
 *
 * Context: Process context. May sleep. Allowed in a callback.
 * Return: 0 on success, or -EINVAL if no message is outstanding.
 */
int vcs_listener_message_done(struct vcs_listener *listener);

/**
 * vcs_listener_withdraw() - leave the group and let the other members recover our state
 * @listener: a registered listener, not an observer
 *
 * For a consumer that cannot continue, or must unregister with work unfinished. The other members
 * recover as if this node had failed, but the node is not fenced and stays in the cluster.
 *
 * After this call, stop() and start() are not called again, but evicted() may be. finish() is
 * called once the other members have recovered this listener's state. It is also called if there
 * are no other members; the next listener that creates the group must then recover the state. The
 * listener may be unregistered before or after finish(). Do not wait for finish() in a module's
 * exit function: the core does not call finish() in a module that is being unloaded.
 *
 * Withdraw only if no write from this node can still reach the storage. A write that has failed may
 * still be in flight; in that case the node must leave the cluster by force and be fenced.
 *
 * Unless called from a callback of @listener, this function waits for any running callback, so no
 * start() is running when it returns.
 *
 * Context: Process context. May sleep. Allowed in a callback. Do not hold a lock that a callback
 * takes.
 */
void vcs_listener_withdraw(struct vcs_listener *listener);

/**
 * vcs_is_member() - test whether a node is in the current view
 * @cluster: referenced by the caller
 * @nodeid: node ID
 *
 * Context: Any context. Takes no lock.
 * Return: true if any incarnation of @nodeid is in the view; false before the first view.
 */
bool vcs_is_member(struct vcs_cluster *cluster, u32 nodeid);

/**
 * vcs_is_quorate() - test whether the cluster is quorate, as far as this node knows
 * @cluster: referenced by the caller
 *
 * The result is advisory and may be stale immediately. Use a listener to decide when I/O is safe.
 *
 * Context: Any context. Takes no lock.
 * Return: The quorum state that the provider last reported; false while the cluster is suspended
 * and once its teardown has begun.
 */
bool vcs_is_quorate(struct vcs_cluster *cluster);

/**
 * vcs_local_nodeid() - get the local node ID
 * @cluster: referenced by the caller
 *
 * Context: Any context. Takes no lock.
 * Return: The node ID, or 0 before the first view.
 */
u32 vcs_local_nodeid(struct vcs_cluster *cluster);

/**
 * vcs_view_rcu() - get the current view under RCU
 * @cluster: referenced by the caller
 *
 * Context: Under rcu_read_lock(). The view is valid until rcu_read_unlock().
 * Return: The view, or NULL before the first view.
 */
const struct vcs_view *vcs_view_rcu(struct vcs_cluster *cluster);

/**
 * vcs_view_get() - take a reference to the current view
 * @cluster: referenced by the caller
 *
 * Context: Any context.
 * Return: The view, to be released with vcs_view_put(), or NULL before the first view.
 */
const struct vcs_view *vcs_view_get(struct vcs_cluster *cluster);

/**
 * vcs_view_put() - drop a view reference
 * @view: a view from vcs_view_get(), or NULL
 *
 * Context: Any context.
 */
void vcs_view_put(const struct vcs_view *view);

/**
 * vcs_view_member() - look up a member by node ID
 * @view: referenced by the caller, or protected by rcu_read_lock()
 * @nodeid: node ID
 *
 * Context: Any context.
 * Return: The member, or NULL if the node is not in @view.
 */
const struct vcs_member *vcs_view_member(const struct vcs_view *view,
					 u32 nodeid);

/**
 * vcs_fence_node() - request that the cluster fence a member
 * @cluster: referenced by the caller
 * @nodeid: node ID of the target
 * @incarnation: the target's incarnation in the view
 * @reason: human-readable reason, or NULL
 *
 * Returns immediately; use vcs_fence_wait() to wait for the result. A request may be repeated. If
 * the target was only storage-fenced, a repeated request also powers it off. A node that leaves
 * cleanly before the request reaches the other members is not fenced.
 *
 * Context: Process context. May sleep. Allowed in a listener callback.
 * Return:
 * * %0 on success
 * * %-ENOENT if the incarnation is neither a member nor waiting to be fenced
 * * %-EINVAL if the target is the local node, which must leave instead
 * * %-EOPNOTSUPP if the provider lacks agreed messages
 * * %-ENOTCONN if this node is not a member
 * * %-ESHUTDOWN if this node is leaving
 * * %-EAGAIN if too many requests are in progress
 */
int vcs_fence_node(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		   const char *reason);

/**
 * vcs_fence_wait() - wait until an incarnation of a node is fenced
 * @cluster: referenced by the caller
 * @nodeid: node ID
 * @incarnation: the incarnation to wait for
 *
 * An incarnation counts as fenced when it and all earlier incarnations are powered off, or when it
 * never needed a fence. Storage fencing does not count: the wait then continues until the fence is
 * requested again and the node is powered off.
 *
 * Context: Process context. Sleeps killably. Do not hold any lock.
 * Return:
 * * %0 once the incarnation is fenced
 * * %-ENOENT if the incarnation is a member and no fence has been requested
 * * %-EDEADLK if called from a listener callback
 * * %-EINTR on a fatal signal
 * * %-EOPNOTSUPP if the provider lacks agreed messages
 * * %-ENOTCONN if this node is not a member
 * * %-ESHUTDOWN if this node is leaving
 */
int vcs_fence_wait(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation);

/**
 * vcs_is_fenced() - test whether an incarnation of a node is fenced
 * @cluster: referenced by the caller
 * @nodeid: node ID
 * @incarnation: the incarnation to test
 *
 * A node that failed while it belonged to no group needs no fence, and counts as fenced. Group
 * members do not need this function: start() is called only after the failed members are fenced.
 *
 * Context: Process context. May sleep. Allowed in a listener callback.
 * Return: true if vcs_fence_wait() would return 0 without waiting.
 */
bool vcs_is_fenced(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation);

#endif /* _LINUX_VCS_H */
