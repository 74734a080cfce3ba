/* SPDX-License-Identifier: GPL-2.0-only */
/* The core's state for each registered listener. Private to this directory. */
#ifndef _VCS_LISTENER_STATE_H
#define _VCS_LISTENER_STATE_H

#include <linux/ktime.h>
#include <linux/lockdep.h>

#include "core/cluster.h"
#include "core/workqueue.h"
#include "change.h"
#include "group.h"
#include "listener.h"

/* The callback that the listener's work item will invoke next. */
enum vcs_call {
	VCS_CALL_NONE,
	VCS_CALL_STOP,
	VCS_CALL_START,
	VCS_CALL_FINISH,
	VCS_CALL_MESSAGE,
	VCS_CALL_CLUSTER_CHANGED,
	VCS_CALL_NODES_CHANGED,
	VCS_CALL_ENDED,
};

/* A group message in a listener's outbox or inbox. */
struct vcs_group_message {
	struct list_head node;
	/* The recovery during which the message was sent, or 0 for an ordinary message. */
	u64 recovery_seq;
	u64 order;			/* outbox: per-listener sequence number */
	/* In the outbox: the view generation in which the message was last submitted, or 0. */
	u64 sent_generation;
	/* In the inbox: the message is not delivered until this recovery has finished. */
	u64 after_seq;
	u64 incarnation;		/* inbox: the sender's incarnation */
	ktime_t queued;			/* outbox: when the message was queued */
	u32 from;
	u32 len;
	u8 data[];
};

struct vcs_listener_state {
	struct rcu_head rcu;
	struct kref ref;
	/*
	 * Holds a cluster reference. NULL while the listener is waiting for this node to join, and
	 * constant afterwards. Code that can run before this field is set must use
	 * vcs_listener_cluster().
	 */
	struct vcs_cluster *cluster;
	/* Constant after registration: */
	struct vcs_listener *listener;	/* owned by the consumer; valid until unregistration */
	const struct vcs_listener_ops *ops;
	struct module *owner;
	struct net *net;		/* holds a reference until unregistration */
	char cluster_name[VCS_NAME_MAX + 1];
	char name[VCS_LISTENER_NAME_MAX + 1];
	enum vcs_level level;
	u32 version;
	bool storage_fence_ok;
	bool self_fence;
	struct work_struct work;	/* runs callbacks; holds a reference while queued */
	struct lockdep_map calls;	/* lockdep annotation, held across callbacks */
	/*
	 * Until @cluster is set, @node is on the waiting list, under waiting_lock. Afterwards,
	 * @node is on the cluster's list, or is unlinked if the listener was rejected or has
	 * unregistered.
	 */
	struct list_head node;

	/* The remaining fields are protected by cluster.lock. */
	u32 number;			/* identifies the listener among those on this node */
	enum vcs_phase phase;
	ktime_t since;			/* when @phase was entered */
	enum vcs_call call;		/* pending callback */
	bool in_callback;
	bool timed_out;			/* the timeout of this phase has already been handled */
	bool unregistering;		/* no further callback may begin */
	/* The consumer has completed a start(), and so may hold shared resources. */
	bool has_completed_start;
	bool ended;			/* ended() has been queued or called */
	int error;			/* error code to pass to ended() */
	/* The generation and quorum state that the last cluster_changed() reported: */
	u64 notified_generation;
	bool notified_quorate;
	u64 notified_nodes_seq;		/* vcs_nodes.seq at the last nodes_changed() */
	/* The user-space client was replaced, and GROUP_RESYNC has not been delivered yet. */
	bool needs_resync;
	u64 recovery_seq;		/* recovery sequence number of the last start() */
	/* Sequence number of the recovery that finish() last reported. stop() resets it to 0. */
	u64 finished_seq;
	u64 seen_seq;			/* the group's recovery_seq when last checked */
	ktime_t seen_since;		/* when @seen_seq last changed */
	/* The argument for start(). NULL for an observer, which is never started. */
	struct vcs_change_buf *change;
	char waiting_for[VCS_LISTENER_NAME_MAX + 16];
	ktime_t waiting_since;		/* when @phase or @waiting_for last changed */
	/*
	 * What the consumer reports that it is waiting for. While a user-space listener has no
	 * client, this is the literal string "client".
	 */
	char consumer_wait[VCS_NAME_MAX + 1];
	ktime_t consumer_wait_since;

	/* Group messages; see message.c. */
	struct list_head outbox;	/* messages sent but not yet delivered locally */
	struct list_head inbox;
	struct vcs_group_message *reading;	/* message that the listener is processing */
	bool reading_held;		/* keep @reading after message() has returned */
	u64 nr_sent;

	/* Used to resend GROUP_READ and GROUP_RESYNC after a view change; see group_proto.c. */
	u64 reported_read_generation;	/* generation in which @reported_read was sent */
	u64 reported_read;
	u64 resync_generation;		/* generation in which GROUP_RESYNC was sent */
};

struct vcs_listeners {
	struct vcs_cluster *cluster;
	struct list_head list;		/* sorted by name */
	u32 nr_registered;		/* total number of registrations so far */
	u32 nr_stateful;		/* number of listeners on @list, excluding observers */
	bool only_observers;		/* this node is a witness; set before the first view */
	/*
	 * For each of GROUP_JOIN, GROUP_LEAVE and GROUP_STEPS: the view generation in which this
	 * node sent a message that is still undelivered, or 0 if there is none.
	 */
	u64 joins_generation;
	u64 leaves_generation;
	u64 steps_generation;
	/* The last view generations in which formats were asked for, and this node's was sent: */
	u64 formats_wanted_generation;
	u64 format_sent_generation;
	struct vcs_hostnames hostnames;
	struct work_struct recovery_work;	/* holds a cluster reference while queued */
	struct delayed_work timeout_work;	/* holds a cluster reference while queued */
};

#define vcs_listeners_for_each(st, cluster)				\
	list_for_each_entry(st, &(cluster)->listeners->list, node)

static inline bool vcs_is_observer(const struct vcs_listener_state *st)
{
	return st->level == VCS_LEVEL_OBSERVER;
}

/* True if the listener is evicted or withdrawn, and so receives no further stop() or start(). */
static inline bool vcs_listener_is_inactive(const struct vcs_listener_state *st)
{
	return st->phase == VCS_PHASE_EVICTED ||
	       st->phase == VCS_PHASE_WITHDRAWN;
}

/*
 * Return the cluster of @listener, or NULL if the listener is not attached to a cluster. If the
 * listener can be unregistered meanwhile, call this and use the result under rcu_read_lock().
 */
static inline struct vcs_cluster *vcs_listener_cluster(const struct vcs_listener *listener)
{
	/* Pairs with the release in listener_alloc_private_state(). */
	struct vcs_listener_state *st = smp_load_acquire(&listener->state);

	/* Pairs with the release in listener_attach_locked(). */
	return st ? smp_load_acquire(&st->cluster) : NULL;
}

/* Take a reference to the state of @listener. Returns NULL if the listener is not registered. */
struct vcs_listener_state *vcs_listener_state_get(const struct vcs_listener *listener);
/*
 * Like vcs_listener_state_get(), but also take cluster.lock. Also returns NULL if the listener is
 * still waiting for its cluster.
 */
struct vcs_listener_state *vcs_listener_lock(const struct vcs_listener *listener);
void vcs_listener_unlock(struct vcs_listener_state *st);
bool vcs_listener_name_is_valid(const char *name);
struct vcs_listener_state *vcs_listener_state_alloc(struct vcs_listener *listener, work_func_t fn);
void vcs_listener_state_put(struct vcs_listener_state *st);
/* Look up a listener by registration number. Returns NULL if the listener has unregistered. */
struct vcs_listener_state *vcs_listener_find_locked(struct vcs_cluster *cluster,
						    u32 number);
struct vcs_groups *vcs_cluster_groups_locked(struct vcs_cluster *cluster);
/* Return the slot of a local listener and store its group in *@group, or return NULL. */
struct vcs_slot *vcs_find_local_slot_locked(struct vcs_cluster *cluster,
					    const char *name, u32 listener,
					    struct vcs_group **group);
/* Queue the listener's work to invoke any pending callbacks. */
void vcs_listener_queue_work_locked(struct vcs_listener_state *st);
/* Remove the listener from its cluster's list. Call only once the consumer has stopped all I/O. */
void vcs_listener_detach_locked(struct vcs_listener_state *st);
/* Queue ended() with @error, unless ended() has already been queued or called. */
void vcs_listener_queue_ended_cb_locked(struct vcs_listener_state *st, int error);
/* Reject a listener that has never started: log the reason, detach it, and queue its ended(). */
void vcs_listener_reject_locked(struct vcs_listener_state *st, int error);
void vcs_fill_listener_info_locked(const struct vcs_listener_state *st,
				   struct vcs_listener_info *info);
/* Post a netlink event that reports the listener's phase and what the listener is waiting for. */
void vcs_listener_post_event_locked(struct vcs_listener_state *st);

#endif /* _VCS_LISTENER_STATE_H */
