/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: the API for kernel consumers of cluster membership.
 *
 * A consumer registers a listener, which is the consumer's only handle on the cluster. Listeners
 * with the same name on different nodes form a group. Each change of a group's membership triggers
 * a recovery, in which all members of the group go through stop(), start() and finish(). The API
 * does not depend on which provider decides membership.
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
 * struct vcs_member - a member of the cluster
 * @incarnation: random ID, new each time the node joins; compare only for equality
 * @joined_generation: generation of the first view that contained this incarnation
 * @nodeid: node ID; nonzero, and not necessarily consecutive
 * @votes: quorum votes; may be 0
 * @flags: ``VCS_MEMBER_*`` flags that the provider sets for the core; consumers should ignore them
 * @addr: the node's cluster address (AF_INET or AF_INET6, port 0), or AF_UNSPEC if the provider
 *        does not know it
 */
struct vcs_member {
	u64 incarnation;
	u64 joined_generation;
	u32 nodeid;
	u32 votes;
	u32 flags;
	struct sockaddr_storage addr;
};

/**
 * struct vcs_view - an immutable list of the cluster's members
 * @rcu: private to the core
 * @ref: private to the core; use vcs_view_get() and vcs_view_put()
 * @uuid: cluster UUID
 * @generation: increases by one with each view under the same @uuid
 * @expected_votes: total votes of all configured nodes
 * @quorum: votes required for quorum
 * @tie_breaker: ID of the node that decides an even split, or 0 if there is none. A view that
 *        includes the tie-breaker is quorate with exactly half of @expected_votes.
 * @local_nodeid: ID of the local node, which is always in @members
 * @nr_members: number of entries in @members
 * @members: the members, sorted by node ID, without duplicates. The list is the same on every node,
 *           but the members' addresses may differ.
 */
struct vcs_view {
	struct rcu_head rcu;
	struct kref ref;
	struct vcs_uuid uuid;
	u64 generation;
	u32 expected_votes;
	u32 quorum;
	u32 tie_breaker;
	u32 local_nodeid;
	u32 nr_members;
	struct vcs_member members[];
};

#define vcs_view_for_each(m, view)					\
	for ((m) = (view)->members;					\
	     (m) < (view)->members + (view)->nr_members; (m)++)

/**
 * struct vcs_link - a node's end of one of the cluster's networks
 * @addr: AF_INET or AF_INET6, with port 0; AF_UNSPEC if the link is unused. Link N of one node is
 *        connected to link N of every other node.
 * @state: whether heartbeats from the node reach the local node on this link. This proves nothing
 *         about the other direction or other traffic. VCS_LINK_UNKNOWN for the local node, for a
 *         node that is silent on all links, and if the provider does not know.
 */
struct vcs_link {
	struct sockaddr_storage addr;
	enum vcs_link_state state;
};

/**
 * struct vcs_node - a configured node, which need not be a member
 * @nodeid: node ID
 * @votes: quorum votes
 * @links: indexed by link number. Unlike &vcs_member.addr, an address can change while the node is
 *         a member.
 */
struct vcs_node {
	u32 nodeid;
	u32 votes;
	struct vcs_link links[VCS_LINKS_MAX];
};

/**
 * struct vcs_recovery_id - identifies one recovery of a group
 * @seq: sequence number of the recovery. It is nonzero and the same on all members, and it strictly
 *       increases for as long as the cluster UUID stays the same.
 *
 * The ID is wrapped in a structure so that the compiler rejects other numbers, such as a view's
 * generation.
 */
struct vcs_recovery_id {
	u64 seq;
};

/* Pass to vcs_listener_send() to have a message delivered while no recovery is in progress. */
#define VCS_NO_RECOVERY	((struct vcs_recovery_id){ 0 })

/**
 * struct vcs_group_member - a current or departed member of a group
 * @incarnation: incarnation of the member's node
 * @joined_seq: sequence number of the recovery that added this member, even if that recovery was
 *              aborted. The member with the lowest value is the oldest.
 * @nodeid: node ID
 * @slot: a number that is unique in the group, for example to select a journal. The slot does not
 *        change while the member is in the group, and is reused only after a recovery that reported
 *        the member's departure has finished. A new member gets the lowest unused number, from 0.
 * @joined: true if the member is new since the last finished recovery, and has no group state yet
 * @withdrawn: true if the member departed by calling vcs_listener_withdraw(), so its node may still
 *             be running
 * @hostname: the node's host name without the domain, for log messages; empty if the local node has
 *            not received the name yet
 * @addr: the node's cluster address, as in &struct vcs_member; AF_UNSPEC for a departed member
 */
struct vcs_group_member {
	u64 incarnation;
	u64 joined_seq;
	u32 nodeid;
	u32 slot;
	bool joined;
	bool withdrawn;
	char hostname[VCS_NAME_MAX + 1];
	struct sockaddr_storage addr;
};

/**
 * struct vcs_change - the membership change passed to start()
 * @id: identifies this recovery to vcs_listener_done() and vcs_listener_send()
 * @uuid: cluster UUID. A consumer that sends its own packets can tag them with @uuid and @id.
 * @first: true if no recovery has finished since the group was created. The previous users of the
 *         shared resource are unknown, so recover everything, as after a power failure of all
 *         nodes. No node outside @members can still write to the resource. (A group is destroyed
 *         with its last member, and the next listener with that name creates it again.)
 * @members: the group's members, sorted by node ID
 * @local: the local node's entry in @members
 * @left: members that unregistered cleanly and left nothing to recover
 * @failed: departed members whose state needs recovery. These members can no longer access that
 *          state. A node that has withdrawn and registered again is in both @failed and @members,
 *          with two slots.
 * @nr_members: number of entries in @members
 * @nr_left: number of entries in @left
 * @nr_failed: number of entries in @failed
 *
 * @left and @failed cover the time since the last finished recovery, so the changes of an aborted
 * recovery are reported again. Except for @local, the host names and the addresses, the contents
 * are identical on all members, including new ones.
 *
 * The core owns this structure, which is valid until the consumer calls vcs_listener_done(),
 * vcs_listener_stopped() or vcs_unregister_listener().
 */
struct vcs_change {
	struct vcs_recovery_id id;
	struct vcs_uuid uuid;
	bool first;
	const struct vcs_group_member *members;
	const struct vcs_group_member *local;
	const struct vcs_group_member *left;
	const struct vcs_group_member *failed;
	u32 nr_members;
	u32 nr_left;
	u32 nr_failed;
};

/**
 * struct vcs_listener_ops - listener callbacks
 * @stop: Required. Stop issuing new work that depends on the membership, then call
 *        vcs_listener_stopped(), from this callback or later. Stopping must not wait for another
 *        listener, another node, a lock grant or a fence. If the listener has not yet completed its
 *        last start(), that start is aborted.
 * @start: Required. All members have stopped, and the failed ones are fenced. Perform the recovery
 *        for the membership change @change, then call vcs_listener_done(), from this callback or
 *        later.
 * @finish: Optional. All members have completed the recovery that the last start() announced.
 * @message: Optional. Member @nodeid, possibly the local node, sent @data with vcs_listener_send().
 *           All members receive the same messages in the same order. @data is valid until the
 *           callback returns.
 * @cluster_changed: Optional. The view has changed, or this node has lost or regained quorum. The
 *                   first call of this callback precedes the first start(). Changes in quick
 *                   succession may be merged. While @quorate is false, the other nodes may be about
 *                   to fence this node, so do not acknowledge work to clients.
 * @nodes_changed: Optional. The list of nodes, an address, the state of a link or the state of a
 *                 fence may have changed; see vcs_get_node() and vcs_ensure_fenced(). The first
 *                 call precedes the first start(). Changes in quick succession may be merged.
 * @ended: Required. The last callback: the listener is no longer in its group, and must unregister.
 *         If @error is -ECONNABORTED, this node is out of the cluster and the other members recover
 *         without it: write nothing more, and discard cached state. After a withdrawal, the other
 *         members have recovered this listener's state; @error is then 0, or the error that was
 *         passed to vcs_listener_done(). In all other cases, the core has rejected the listener
 *         before its first start(). The cluster log then has the reason, and @error is suitable for
 *         returning to user space.
 *
 * An observer has no @stop, @start, @finish or @message. Its @ended is called with -ECONNABORTED
 * whenever this node leaves the cluster.
 *
 * Callbacks run in process context on a WQ_MEM_RECLAIM workqueue, in a memalloc_noio scope, with no
 * core lock held and with the owner module pinned. The callbacks of one listener never run
 * concurrently. A callback may sleep, but it must not wait for another node, because waiting would
 * delay the listener's next stop().
 */
struct vcs_listener_ops {
	void (*stop)(struct vcs_listener *listener);
	void (*start)(struct vcs_listener *listener, const struct vcs_change *change);
	void (*finish)(struct vcs_listener *listener);
	void (*message)(struct vcs_listener *listener, u32 nodeid, const void *data, size_t len);
	void (*cluster_changed)(struct vcs_listener *listener, bool quorate);
	void (*nodes_changed)(struct vcs_listener *listener);
	void (*ended)(struct vcs_listener *listener, int error);
};

/**
 * struct vcs_listener - a consumer's registration with a cluster
 * @net: the cluster's network namespace, usually &init_net. The caller of vcs_register_listener()
 *       holds a reference, and the listener takes its own.
 * @cluster: name of the cluster
 * @name: group name, shown to administrators and unique on this node; up to VCS_LISTENER_NAME_MAX
 *        characters from ``[A-Za-z0-9._:-]``
 * @level: determines the order in which groups recover, and must be the same on all members. After
 *         a node failure, a group gets its start() only after the lower-level groups that lost the
 *         same node have recovered, and the higher-level ones have stopped on all nodes. A
 *         VCS_LEVEL_OBSERVER listener belongs to no group, and neither waits for nor delays a
 *         recovery. All other listeners are stateful: they hold state that the surviving members
 *         must recover.
 * @version: version of the protocol that the members speak among themselves; 0 by default. A
 *           listener whose value differs from its group's is rejected before the members notice
 *           it. A nonzero value also requires that all nodes of the cluster support versions.
 * @storage_fence_ok: true if the members share nothing but storage, so storage fencing of a failed
 *                    member is sufficient. All members must use the same value. By default, power
 *                    fencing is required.
 * @self_fence: reboot this node if it is evicted. For consumers such as GFS2 that cannot stop
 *              writeback from their caches. With this flag, the listener is rejected if the cluster
 *              was joined with on_eviction=stop, or by a process without permission to reboot the
 *              host.
 * @owner: the module that contains @ops
 * @ops: callbacks
 * @state: private to the core; must be NULL before the first registration
 *
 * The consumer owns this structure, which must stay valid until vcs_unregister_listener() returns.
 * The strings are copied at registration.
 */
struct vcs_listener {
	struct net *net;
	const char *cluster;
	const char *name;
	enum vcs_level level;
	u32 version;
	bool storage_fence_ok;
	bool self_fence;
	struct module *owner;
	const struct vcs_listener_ops *ops;
	struct vcs_listener_state *state;
};

/**
 * vcs_register_listener() - register a listener and join its group
 * @listener: initialized and owned by the caller
 *
 * The cluster need not exist yet: the listener waits until this node is a member. If this node is
 * already a member, vcs_view_get() returns the cluster's view once this function has returned.
 *
 * A new listener is considered stopped. It gets either start() or, if it is rejected, ended(). The
 * first start() waits for quorum, for any recovery that is in progress, and for the pending fences
 * of the group's failed members. In a new group, the first start() waits for all pending fences of
 * the cluster. Callbacks may run before this function returns. @listener may be registered again
 * after an error or after unregistration.
 *
 * Reasons for rejection: the name is in use on this node (-EEXIST), the level or storage_fence_ok
 * differs from the group's (-EINVAL), the version differs from the group's (-EPROTO), too many
 * groups or members (-ENOSPC), self_fence is not allowed (-EPERM), the provider supports only
 * observers (-EOPNOTSUPP), or a newer incarnation of this node has joined on this host
 * (-ESHUTDOWN).
 *
 * Context: Process context. May sleep. Allowed in a callback.
 * Return: 0 on success, -EINVAL if a field of @listener is invalid, -EBUSY if @listener is already
 * registered, or -ENOMEM.
 */
int __must_check vcs_register_listener(struct vcs_listener *listener);

/**
 * vcs_unregister_listener() - leave the group and unregister a listener
 * @listener: a listener; nothing happens if it is not registered
 *
 * Call this only after the consumer's last I/O has completed. The call is allowed while a start is
 * in progress. The other members see a clean leave. If there is state to recover, call
 * vcs_listener_withdraw() first.
 *
 * This function does not wait for other nodes. When it returns, no further callback begins, and
 * @listener may be freed. This function waits for a running callback, unless that callback is the
 * caller.
 *
 * Context: Process context. May sleep. Do not hold a lock that a callback takes, and do not call
 * from another listener's callback.
 *
 * Other threads may call any function but vcs_register_listener() on @listener during and after
 * this call, for as long as the structure itself exists. Those calls then fail as they do while
 * this node is not a member. If a callback has already unregistered the listener, a second call
 * does not wait for the rest of that callback.
 */
void vcs_unregister_listener(struct vcs_listener *listener);

/**
 * vcs_listener_stopped() - complete a stop()
 * @listener: a registered listener
 *
 * Context: Process context. May sleep. Allowed in a callback.
 * Return: 0 on success, or -ESTALE if no stop is in progress. The result may be ignored.
 */
int vcs_listener_stopped(struct vcs_listener *listener);

/**
 * vcs_listener_done() - complete a start()
 * @listener: a registered listener
 * @id: from the change that was passed to start()
 * @error: 0, or a negative errno if this member cannot recover
 *
 * Call this once all I/O of the recovery has completed, whether or not the recovery succeeded.
 *
 * After an error, the other members continue without this member. If the listener has never
 * completed a start successfully, it holds no shared resources yet, and the core withdraws it from
 * the group. Otherwise the consumer may still be using shared resources, so **this node is evicted
 * and fenced**. A consumer that can end all its I/O avoids the eviction by calling
 * vcs_listener_withdraw() instead.
 *
 * Context: Process context. May sleep. Allowed in a callback.
 * Return: 0 on success, or -ESTALE if that start has already completed or was aborted by a stop().
 * The result may be ignored.
 */
int vcs_listener_done(struct vcs_listener *listener, struct vcs_recovery_id id, int error);

/**
 * vcs_listener_send() - send a message to all members of the group
 * @listener: a registered listener, not an observer
 * @id: VCS_NO_RECOVERY, or the ID of the start that is in progress
 * @data: the message; it is copied
 * @len: 1 to VCS_GROUP_MESSAGE_MAX bytes
 *
 * All members, including the sender, receive the same messages exactly once and in the same order.
 * Messages from one member with the same @id are delivered in the order they were sent.
 *
 * With VCS_NO_RECOVERY, the message is delivered outside of a recovery, and between the same two
 * recoveries on all members. The message can be lost only if the sender departs. In that case, the
 * other members might miss the message even though the sender has already received its own copy.
 * With a recovery ID, the message is delivered during recovery @id, after start() and before
 * finish(); if that recovery is aborted, the message may reach only some members.
 *
 * No message from a member is delivered after the start() that reports that member's departure.
 *
 * Context: Process context. May sleep; allocates with GFP_NOIO. Allowed in a callback, and while
 * holding a lock that callbacks take.
 * Return:
 * * %0 on success
 * * %-EAGAIN if 64 messages are in flight (messages inside and outside of a recovery are counted
 *   separately); retry after one of them has been delivered locally
 * * %-ESTALE if the start with @id is no longer in progress
 * * %-ENOTCONN if this node is not a member, or the listener has withdrawn or ended
 * * %-EINVAL if @len is out of range, or the listener is an observer
 * * %-ENOMEM if out of memory
 */
int __must_check vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id,
				   const void *data, size_t len);

/**
 * vcs_listener_withdraw() - leave the group and let the other members recover this listener's state
 * @listener: a registered listener, not an observer
 *
 * Call this if the consumer cannot continue, or must unregister with work unfinished. The other
 * members recover as if this node had failed, but the node is not fenced and stays in the cluster.
 *
 * No further stop(), start(), finish() or message() begins. ended() is called once the other
 * members have recovered this listener's state. If the group has no other members, the next
 * listener that creates the group must recover the state. The listener may be unregistered before
 * or after ended(). Do not wait for ended() in a module's exit function: a module that is being
 * unloaded gets no callbacks. ended() is also not called if the listener withdraws while it is
 * still waiting for this node to join the cluster.
 *
 * Withdraw only if no write from this node can still reach the storage. A write that has returned
 * an error may still be in flight. If such a write may exist, call vcs_fence_node() for the local
 * node instead.
 *
 * Context: Process context. May sleep. Allowed in a callback. When called from elsewhere, this
 * function waits for any running callback, so do not hold a lock that a callback takes.
 */
void vcs_listener_withdraw(struct vcs_listener *listener);

/**
 * vcs_listener_set_waiting_for() - tell the administrator what the consumer is waiting for
 * @listener: a registered listener
 * @cause: up to VCS_NAME_MAX characters from ``[A-Za-z0-9._:-]``, such as "journal:2"; NULL or ""
 *         clears it
 *
 * "vcsctl status" and "vcsctl listener list" show @cause. While the core blocks the listener, for
 * example for a fence, they show the core's reason instead. Call this function whenever the
 * consumer may have to wait more than a few seconds.
 *
 * Context: Process context. May sleep. Allowed in a callback.
 */
void vcs_listener_set_waiting_for(struct vcs_listener *listener, const char *cause);

/**
 * vcs_fence_node() - request that the cluster fence a node
 * @listener: a registered listener
 * @nodeid: node ID of the target
 * @incarnation: the target's incarnation
 * @reason: human-readable reason for the cluster log, or NULL
 *
 * Returns immediately. Once the target is fenced, each of its groups gets a start() that reports it
 * as failed. A request may be repeated. If the target has only been storage-fenced, the repeated
 * request asks for a power fence. A node that leaves cleanly before the request reaches the other
 * members is not fenced. If the target is the local node, it is evicted, and the other members
 * fence it.
 *
 * Context: Process context. May sleep. Allowed in a callback.
 * Return:
 * * %0 if the fence is requested, in progress or known to be complete
 * * %-ESTALE if the incarnation is not a member, and has no pending or recent fence
 * * %-ENOTCONN if this node is not a member, or is leaving
 * * %-EOPNOTSUPP if the provider supports only observers
 * * %-EAGAIN if too many requests are in progress
 */
int vcs_fence_node(struct vcs_listener *listener, u32 nodeid, u64 incarnation, const char *reason);

/**
 * vcs_ensure_fenced() - have another node fenced, and learn whether that has happened
 * @listener: a registered listener, possibly an observer
 * @nodeid: node ID of the target, which need not be in the listener's group
 * @incarnation: the target's incarnation; a member, or one that has failed
 * @reason: human-readable reason for the cluster log, or NULL
 *
 * Requests the fence unless it is pending or complete, and returns immediately. After -EINPROGRESS,
 * call this function again from each nodes_changed(). Unlike vcs_fence_node(), it also fences a
 * failed node that was in no group, which the cluster does not fence by itself. Only a result of 0
 * proves anything about the target.
 *
 * Context: As for vcs_get_node().
 * Return:
 * * %0 if the target is powered off or, if the listener has storage_fence_ok, storage-fenced
 * * %-EINPROGRESS if the fence has not succeeded yet; the cluster keeps trying
 * * %-ESTALE if the incarnation has no recent fence and cannot get one: it has left cleanly, is
 *   unknown, or its node has rejoined
 * * %-EINVAL if the target is the local node
 * * %-ENOTCONN, %-EOPNOTSUPP or %-EAGAIN as for vcs_fence_node()
 */
int __must_check vcs_ensure_fenced(struct vcs_listener *listener, u32 nodeid, u64 incarnation,
				   const char *reason);

/**
 * vcs_get_node() - get a node's addresses and the states of its links
 * @listener: a registered listener
 * @nodeid: ID of a configured node or of a member, possibly the local node
 * @node: receives the result; undefined after an error
 *
 * If the provider reports no address for link 0 of a member, that link has the member's address in
 * the view.
 *
 * Context: Process context. May sleep, but allocates no memory. Allowed in a callback, and while
 * holding a lock that callbacks take.
 * Return: 0 on success, -ENOENT if there is no such node, or -ENOTCONN if this node is not a
 * member, or is leaving.
 */
int vcs_get_node(const struct vcs_listener *listener, u32 nodeid, struct vcs_node *node);

/**
 * vcs_get_next_node() - list the configured nodes, in the order of their IDs
 * @listener: a registered listener
 * @after: 0 for the first node, then the ID of the previous result
 * @node: receives the node with the lowest ID above @after
 *
 * The list includes all members. If it changes between two calls, nodes_changed() follows.
 *
 * Context: As for vcs_get_node().
 * Return: 0 on success, -ENOENT at the end of the list, or -ENOTCONN as for vcs_get_node().
 */
int vcs_get_next_node(const struct vcs_listener *listener, u32 after, struct vcs_node *node);

/**
 * vcs_is_quorate() - test whether the cluster is quorate, as far as this node knows
 * @listener: a registered listener
 *
 * The result is advisory and may be stale immediately. Only start() indicates that I/O is safe.
 *
 * Context: Any context. Takes no lock.
 * Return: The quorum state that the provider last reported; false while this node is not a member
 * or its provider is disconnected.
 */
bool vcs_is_quorate(const struct vcs_listener *listener);

/**
 * vcs_view_get() - take a reference to the current view of the cluster
 * @listener: a registered listener
 *
 * Context: Any context. Takes no lock.
 * Return: The view, to be released with vcs_view_put(), or NULL until this node is a member. After
 * this node has left, the result is the last view that the node had.
 */
const struct vcs_view *vcs_view_get(const struct vcs_listener *listener);

/**
 * vcs_view_put() - drop a view reference
 * @view: a referenced view, or NULL
 *
 * Context: Any context.
 */
void vcs_view_put(const struct vcs_view *view);

/**
 * vcs_view_member() - look up a member by node ID
 * @view: referenced by the caller
 * @nodeid: node ID
 *
 * Context: Any context.
 * Return: The member, or NULL if the node is not in @view.
 */
const struct vcs_member *vcs_view_member(const struct vcs_view *view, u32 nodeid);

#endif /* _LINUX_VCS_H */
