/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Virtual Cluster Switch: what a kernel consumer of cluster membership calls.
 *
 * Look members up without locks, register a listener to be led through
 * membership changes, ask for a node to be fenced. Which provider decides
 * membership cannot be seen from here.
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
 * struct vcs_uuid - names one unbroken history of a cluster
 * @id: random, drawn when the cluster forms from nothing
 */
struct vcs_uuid {
	u8 id[VCS_UUID_LEN];
};

/**
 * struct vcs_member - one member of a view
 * @incarnation: random id of one stay of the node in the cluster; compared for
 *		 equality only
 * @joined_generation: generation of the first view with this incarnation
 * @joined_seq: of a member of a group, the first round that it was in, finished or not: the
 *		  oldest member has the lowest, and of several the lowest nodeid; in a view 0
 * @nodeid: > 0, sparse
 * @votes: its weight in quorum; may be 0
 * @flags: VCS_MEMBER_*
 * @addr: where the other nodes reach it: AF_INET or AF_INET6, port 0; AF_UNSPEC when the
 *	  provider does not know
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
 * The provider proved, by the rules for a node that comes back, that no
 * earlier incarnation of this nodeid can do I/O any more.
 */
#define VCS_MEMBER_PREV_FENCED	(1U << 0)

/**
 * struct vcs_view - who is a member: immutable, the same on every node
 * @rcu: for the core
 * @ref: for the core; consumers hold it by vcs_view_get() and vcs_view_put()
 * @uuid: the history this view belongs to
 * @generation: rises by one with each view of a lifetime
 * @expected_votes: votes of all configured nodes
 * @quorum: votes that make a view able to act
 * @nr_members: length of @members
 * @members: sorted by nodeid, no nodeid twice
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
 * struct vcs_departed - a node that is no longer in the view, or in the group
 * @incarnation: which one of the node; 0 stands for every earlier one
 * @nodeid: which node
 * @reason: enum vcs_leave_reason
 */
struct vcs_departed {
	u64 incarnation;
	u32 nodeid;
	u32 reason;
};

/**
 * struct vcs_change - what start() is told
 * @recovery_seq: names this round: the same on all members, never repeated in a lifetime of the
 *	   cluster, and rising
 * @first: no round of this group has finished since it was founded. Nobody knows which nodes used
 *	   what it guards before: recover all that is found, as after a power cut of all nodes.
 *	   Only @members can still write to it. (A group is forgotten with its last member, and
 *	   the next listener of that name founds it again.)
 * @members: the members of the group, sorted by nodeid; an observer's are those of the view
 * @local: the local node in @members
 * @joined: members that are new since the last round that finished, and know nothing of what the
 *	    others do
 * @left: those whose listeners were unregistered, with nothing to recover
 * @failed: those that left something behind, and can no longer do I/O with it. One whose reason is
 *	    VCS_LEAVE_WITHDRAWN may still be a member of the cluster, and even one of @members, if
 *	    it has registered again: recover it all the same
 * @view: the view of this node, which may be newer than the round
 * @nr_members: length of @members
 * @nr_joined: length of @joined
 * @nr_left: length of @left
 * @nr_failed: length of @failed
 *
 * But for @local and @view it is the same on all members of the group, those that have just
 * joined among them. If the round does not finish, the next one tells all of it again.
 *
 * An observer is told of its own: what has changed since its last finish(), without the nodes
 * that came and went in between. Its @failed may still do I/O.
 *
 * Owned by the core. Valid until start() returns 0, or vcs_listener_done() is called, or the stop()
 * that makes it void is complete.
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
 * struct vcs_listener_ops - how a consumer is led through the rounds of its group
 * @stop: required. Begin nothing new that relies on the membership. May not wait
 *	  for I/O on cluster state, another listener, a node, a lock grant or a
 *	  fence. 0: stopped. -EINPROGRESS: vcs_listener_stopped() will be called.
 *	  Any other errno is taken as 0 and logged.
 * @start: required. All members have stopped. Recover for @change, then go on. 0: done.
 *	   -EINPROGRESS: vcs_listener_done() will be called with @change->round.
 *	   Any other errno: not done; logged; the group waits for this listener
 *	   until the next round, which it can begin by vcs_listener_withdraw() or by
 *	   unregistering. A stop() may come while start() is in progress: the start
 *	   is void then.
 * @finish: optional. All members are done with @recovery_seq. After vcs_listener_withdraw(): they
 *	    are done with what this listener left, or there are none; @recovery_seq is 0.
 * @message: optional. Member @nodeid, which may be this one, has sent these bytes by
 *	     vcs_listener_send(). All members are called for the same messages in the same order.
 *	     May not wait, as stop() may not, but for memory with GFP_NOIO. 0: read.
 *	     -EINPROGRESS: @data stays, and vcs_listener_message_done() will be called; until then no
 *	     other message comes, and no finish() or stop() that has to come after this one. Any
 *	     other errno is taken as 0 and logged
 * @evicted: required but for observers. The others removed this node
 *	     and recover without it, or the cluster was torn down under it.
 *	     Discard cached state; never write. No phase follows. The listener
 *	     has let go when it has unregistered.
 * @cluster_ended: optional, for observers. The cluster is over; no callback follows but @release.
 * @release: optional. Called exactly once after unregistration, when no
 *	     callback runs or can run any more. Required when the listener
 *	     unregisters from inside a callback: only here may its memory go.
 *
 * Context of all: process context on a WQ_MEM_RECLAIM worker, in
 * memalloc_noio scope, no lock of the core held, never two at a time for one
 * listener; @release also in the context of vcs_unregister_listener(). The owner
 * module is pinned during each call. Waiting inside a callback for a fence or
 * for a phase is -EDEADLK. A callback that waits for another node must answer
 * -EINPROGRESS instead: while it blocks, the listener cannot be told to stop.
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
 * struct vcs_listener - a consumer's place in a cluster
 * @name: unique on this node, shown to administrators; up to VCS_LISTENER_NAME_MAX
 *	  characters of [A-Za-z0-9._:-]. Listeners of one name on all members are a group
 * @level: enum vcs_level, the same on all members. After a failure a group waits for those
 *	   below it that lost the same node. VCS_LEVEL_OBSERVER: it is in no group, waits for
 *	   nothing and delays nobody. All others are stateful: they hold what others must
 *	   recover
 * @storage_fence_ok: members share storage and nothing else: when one fails, it is enough that it
 *		  is cut off from that. The same on all members. Default: it has to be off
 * @self_fence: what it serves writes on from caches, whatever it is told, as GFS2 does: when this
 *		 node is evicted, the machine restarts. Refused where the join said
 *		 on_eviction=stop, or was not allowed to restart the machine
 * @owner: the module that holds @ops
 * @ops: callbacks
 * @state: the core's; NULL before registration
 *
 * Memory is the consumer's, and stays valid until vcs_unregister_listener()
 * has returned, or, when that was called from inside a callback, until
 * @ops->release().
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
 * vcs_cluster_get - find a cluster by its name
 * @net: the network namespace; held by the caller
 * @name: its name there
 *
 * There is one as soon as a join is asked for. It may still be joining, or already be leaving.
 *
 * Context: process context, may sleep.
 * Return: the cluster, to be given back by vcs_cluster_put(), or NULL.
 */
struct vcs_cluster *vcs_cluster_get(struct net *net, const char *name);

/**
 * vcs_cluster_put - give back a reference
 * @cluster: from vcs_cluster_get(), or NULL
 *
 * Context: process context, may sleep.
 */
void vcs_cluster_put(struct vcs_cluster *cluster);

/**
 * vcs_register_listener - take part in a cluster
 * @cluster: held by the caller; the listener holds it from here on
 * @listener: filled in by the consumer, whose memory it stays
 *
 * The listener counts as stopped. It joins its group as soon as this node is a member and
 * no round of the group is under way, and is then told to start, with the others: that is its
 * first callback. While a fence of a member of the group is pending, or of any node if the group
 * is new, that start waits. A callback may come before this has returned. After an error, and once
 * it is unregistered, @listener may be registered again.
 *
 * A group that is full (VCS_GROUP_MEMBERS_MAX), or on another level, may refuse the listener after
 * this has returned 0. Then vcsctl listeners shows that it waits for its "group", and the decision
 * log says why.
 *
 * Context: process context, may sleep; no lock held that a callback takes.
 * Return: 0; -EINVAL a name, level or op that is not right, or the group is on another
 * level, or has another @storage_fence_ok; -EEXIST the name is in use on this node;
 * -ESHUTDOWN it is leaving, evicted or gone,
 * or another incarnation of this node has joined, in another network namespace;
 * -EPERM @self_fence, and the machine may not be restarted; -EOPNOTSUPP the provider has no
 * ordered records, and can only serve observers; -ENOMEM.
 */
int vcs_register_listener(struct vcs_cluster *cluster,
			  struct vcs_listener *listener);

/**
 * vcs_unregister_listener - take part no longer
 * @listener: registered
 *
 * Only after the consumer's last I/O has completed; also in the middle of a start. The others are
 * told that it left nothing to recover; if it did, call vcs_listener_withdraw() first. From outside
 * a callback of @listener this waits for the callback in flight, calls release() and returns. From
 * inside one it returns at once; no further callback is made but release(), exactly once, after the
 * callback has returned.
 *
 * Context: process context, may sleep; no lock held that a callback takes.
 * Exactly once for each registration, and not at the same time as another function
 * for it; not inside a callback of another listener, which might wait for this one likewise.
 */
void vcs_unregister_listener(struct vcs_listener *listener);

/**
 * vcs_listener_stopped - what stop() answered -EINPROGRESS to is complete
 * @listener: registered
 *
 * Context: process context, may sleep; also inside a callback, and before stop() has returned.
 * Return: 0; -EINVAL when no stop is under way.
 */
int vcs_listener_stopped(struct vcs_listener *listener);

/**
 * vcs_listener_done - what start() answered -EINPROGRESS to is complete
 * @listener: registered
 * @recovery_seq: of the change that start() was called with
 *
 * Context: process context, may sleep; also inside a callback, and before start() has returned.
 * Return: 0; -ESTALE no start of that round is under way: it is done already, or a stop
 * has overtaken it and it is void.
 */
int vcs_listener_done(struct vcs_listener *listener, u64 recovery_seq);

/**
 * vcs_listener_send - tell all members of the group something
 * @listener: registered, no observer
 * @recovery_seq: 0; or, while a start() is in progress, that of its change
 * @data: copied
 * @len: 1 to VCS_GROUP_MESSAGE_MAX
 *
 * All members get the same messages in the same order, each once, this one among them. Those of one
 * member keep the order in which it sent them.
 *
 * With @recovery_seq 0 a message arrives between two rounds: on all members before the same stop(), or
 * after the same finish(). It is lost only with its sender. With the @recovery_seq of a start that is in
 * progress it arrives in that round, after start() and before finish(). If another round makes this
 * one void, some members may have got it, and others never do.
 *
 * Nothing arrives of a member after the start() that was told of its departure.
 *
 * Context: process context, may sleep; also inside a callback, and with a lock held that
 * callbacks take. Memory is asked for with GFP_NOIO.
 * Return: 0; -EAGAIN eight with @recovery_seq, or eight without, are on their way: one has to come back
 * first; -ESTALE no start of @recovery_seq is in progress; -EINVAL @len is 0; -EMSGSIZE; -EOPNOTSUPP an
 * observer; -ESHUTDOWN it has withdrawn, or is out of the cluster: evicted() comes; -ENOMEM.
 */
int vcs_listener_send(struct vcs_listener *listener, u64 recovery_seq,
		      const void *data, size_t len);

/**
 * vcs_listener_message_done - what message() answered -EINPROGRESS to is read
 * @listener: registered
 *
 * Context: process context, may sleep; also inside a callback.
 * Return: 0; -EINVAL there is no such message.
 */
int vcs_listener_message_done(struct vcs_listener *listener);

/**
 * vcs_listener_withdraw - this node has ended its I/O, and leaves something behind
 * @listener: registered, no observer
 *
 * For a consumer that cannot go on, or is unregistered in the middle of its work. The other
 * members recover what it left, as that of a node that has failed; this one is not fenced and
 * stays a member of the cluster. No stop() or start() follows, but evicted() may. finish() tells
 * that the others are done with it, or that there are none: then it is for whoever founds the group
 * again. The listener may be unregistered then, or before; in a module's exit function do not wait
 * for finish(), which is no longer called.
 *
 * Only if no write of this node can reach the storage any more. One that has failed may still be on
 * its way: then the node must leave the cluster by force, and be fenced.
 *
 * From outside a callback of @listener this waits for the callback in flight: when it has returned,
 * no start() is under way.
 *
 * Context: process context, may sleep; no lock held that a callback takes; also inside a callback.
 */
void vcs_listener_withdraw(struct vcs_listener *listener);

/**
 * vcs_is_member - is a node in the current view?
 * @cluster: held by the caller
 * @nodeid: which
 *
 * Context: any; takes no lock.
 * Return: true if an incarnation of @nodeid is in the view; false before
 * the first view.
 */
bool vcs_is_member(struct vcs_cluster *cluster, u32 nodeid);

/**
 * vcs_is_quorate - may the current view act, as far as this node knows?
 * @cluster: held by the caller
 *
 * Advice, not a lease: only the phases of a listener authorise I/O.
 *
 * Context: any; takes no lock.
 * Return: the provider's last word; false while it is lost, and once the end of
 * the cluster has begun.
 */
bool vcs_is_quorate(struct vcs_cluster *cluster);

/**
 * vcs_local_nodeid - this node's id in the cluster
 * @cluster: held by the caller
 *
 * Context: any; takes no lock.
 * Return: the nodeid; 0 before the first view.
 */
u32 vcs_local_nodeid(struct vcs_cluster *cluster);

/**
 * vcs_view_rcu - the current view
 * @cluster: held by the caller
 *
 * Context: inside rcu_read_lock(); the view is valid until rcu_read_unlock().
 * Return: the view, or NULL before the first one.
 */
const struct vcs_view *vcs_view_rcu(struct vcs_cluster *cluster);

/**
 * vcs_view_get - the current view, to keep
 * @cluster: held by the caller
 *
 * Context: any.
 * Return: the view, to be given back by vcs_view_put(), or NULL before the
 * first one.
 */
const struct vcs_view *vcs_view_get(struct vcs_cluster *cluster);

/**
 * vcs_view_put - give a view back
 * @view: from vcs_view_get(), or NULL
 *
 * Context: any.
 */
void vcs_view_put(const struct vcs_view *view);

/**
 * vcs_view_member - find a member by its nodeid
 * @view: held, or under rcu_read_lock()
 * @nodeid: which
 *
 * Context: any.
 * Return: the member, or NULL.
 */
const struct vcs_member *vcs_view_member(const struct vcs_view *view,
					 u32 nodeid);

/**
 * vcs_fence_node() - ask the cluster to fence a member
 * @cluster: held by the caller
 * @nodeid: which node
 * @incarnation: the one that is in the view
 * @reason: for people; NULL none
 *
 * Returns at once; vcs_fence_wait() waits. Asking again for the same incarnation is
 * harmless; but one that was only cut off from its storage is then turned off, too. A node
 * that leaves cleanly before the request is known to the others is no longer fenced.
 *
 * Context: process, may sleep, also inside a listener's callback.
 * Return: 0; -ENOENT this incarnation is not a member, nor to be fenced; -EINVAL the
 * local node, which must leave instead; -EOPNOTSUPP the provider has no ordered
 * records; -ENOTCONN not a member of the cluster; -ESHUTDOWN the cluster is
 * being left; -EAGAIN too many requests are under way.
 */
int vcs_fence_node(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation,
		   const char *reason);

/**
 * vcs_fence_wait() - wait until an incarnation of a node is settled
 * @cluster: held by the caller
 * @nodeid: which node
 * @incarnation: which one
 *
 * Settled means off, with each one before it, or never in need of a fence. One that is cut off
 * its storage, and nothing else, is not settled until somebody has asked to fence it again.
 *
 * Context: process, sleeps, killable; no lock held.
 * Return: 0 settled; -ENOENT a member that nobody asked to fence; -EDEADLK
 * inside a listener's callback; -EINTR killed; -EOPNOTSUPP the provider has no
 * ordered records; -ENOTCONN not a member of the cluster; -ESHUTDOWN the
 * cluster is being left.
 */
int vcs_fence_wait(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation);

/**
 * vcs_is_fenced() - is an incarnation of a node settled now?
 * @cluster: held by the caller
 * @nodeid: which node
 * @incarnation: which one
 *
 * Settled is also a node that failed without a listener in a group: nobody fences it. So the
 * members of a group need not ask: their start() comes when all that it names are fenced.
 *
 * Context: process, may sleep, also inside a listener's callback.
 * Return: true when vcs_fence_wait() would return 0 without waiting.
 */
bool vcs_is_fenced(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation);

#endif /* _LINUX_VCS_H */
