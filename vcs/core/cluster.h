/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The cluster object and its locking rules.
 *
 * Lock order, outermost first:
 * vcs_net.lock	the cluster lists of a network namespace
 * waiting_lock	the listeners waiting for a cluster (listener/attach.c)
 * cluster.lock	all fields of struct vcs_cluster, unless noted otherwise
 * vcs_net.lock and waiting_lock are never held at the same time. notify.lock and log.lock are
 * innermost. Documentation/internals/locking.rst also lists the locks that are private to a file.
 *
 * No lock is held across a provider's join(), leave() or submit(), a fence method or a listener
 * callback. Provider calls take cluster.lock. Readers of the view take no lock. User space is
 * notified from a work item, which sends and prints without holding these locks.
 *
 * Lifetime: a cluster object is reference counted. Until it reaches VCS_CLUSTER_LEFT, it is on its
 * namespace's list and has a kobject. Once this node has left the cluster, the object moves to the
 * list vcs_net.ended, which only the GET commands search. A cluster holds no reference to its
 * namespace, because an exiting namespace first tears down all its cluster objects. After this node
 * is evicted, the object stays registered, and its name stays in use, until the stateful listeners
 * have unregistered. Every listener keeps the namespace alive.
 */
#ifndef _VCS_CLUSTER_H
#define _VCS_CLUSTER_H

#include <linux/completion.h>
#include <linux/kobject.h>
#include <linux/kref.h>
#include <linux/list.h>
#include <linux/mutex.h>
#include <linux/spinlock.h>
#include <linux/string.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>
#include <linux/vcs_fence.h>
#include <vcs_join_rules.h>
#include <vcs_private.h>

#include "incarnation.h"
#include "log.h"
#include "nodes.h"
#include "options.h"
#include "strings.h"
#include "view.h"

/*
 * GFP flags for allocations under cluster.lock. To avoid deadlock, such an allocation fails instead
 * of retrying reclaim: reclaim may wait for a filesystem that needs a new view, and installing a
 * view takes cluster.lock.
 */
#define VCS_GFP_LOCKED	(GFP_KERNEL | __GFP_NORETRY | __GFP_NOWARN)
#define VCS_NOMEM_RETRY_MS 20	/* delay before retrying a failed allocation */

#define VCS_DEPARTED_MAX VCS_MEMBERS_MAX	/* maximum departed nodes in one view */
#define VCS_SUBSYS_MAX	8	/* maximum number of subsystems per cluster */

/* Pending notifications for user space (see event.h). Events are dropped unless @enabled is set. */
struct vcs_notify {
	spinlock_t lock;		/* IRQ-safe; protects the next five fields */
	bool enabled;
	unsigned long pending;			/* bitmap of enum vcs_pending */
	struct vcs_queued_event *events;	/* ring buffer of queued events */
	u64 nr_queued;				/* total number of events ever queued */
	u64 nr_dequeued;			/* total number of events read or overwritten */

	struct delayed_work work;	/* @work, @sysfs and @log_sent are managed by admin/ */
	struct vcs_sysfs *sysfs;
	u64 log_sent;
};

struct vcs_cluster {
	/* The fields in this block are constant once the cluster is registered. */
	char name[VCS_NAME_MAX + 1];
	char provider_name[VCS_NAME_MAX + 1];
	u64 incarnation;		/* incarnation of the local node */
	struct vcs_options options;
	const struct vcs_subsys *subsys[VCS_SUBSYS_MAX];
	u32 nr_subsys;
	bool may_load;			/* provider and fence method modules may be autoloaded */
	/* The process that requested the join had permission to reboot the host. */
	bool may_reboot;

	struct kref ref;
	struct rcu_head rcu;
	/* entry in vcs_net.clusters or vcs_net.ended; protected by vcs_net.lock */
	struct list_head node;
	/* The network namespace, or NULL once teardown is complete. No reference is held. */
	possible_net_t net;
	struct mutex lock;		/* protects the fields below, unless noted otherwise */

	/* Fields used by core/ */
	enum vcs_cluster_state state;
	int error;			/* errno that caused the teardown, or 0 */
	u64 state_time_ns;		/* CLOCK_REALTIME of the last state change */
	char state_reason[VCS_REASON_MAX + 1];
	struct vcs_view __rcu *view;	/* current view; updates are protected by @lock */
	/* A preallocated view, which is used if allocating the next view fails. */
	struct vcs_view *spare_view;
	u32 spare_members;		/* number of members that @spare_view can hold */
	/* The local node ID, or 0 until the first view is installed. Read without locking. */
	u32 local_nodeid;
	struct vcs_incarnation local;
	struct vcs_nodes nodes;
	struct vcs_log_ring *log;
	struct vcs_notify notify;

	/* Private state of the subsystems in msg/, fence/ and listener/ */
	struct vcs_outbox *outbox;
	struct vcs_sync *sync;
	struct vcs_fencing *fences;
	struct vcs_groups *groups;
	struct vcs_listeners *listeners;

	/* Fields used by membership/join.c */
	struct work_struct join_work;	/* loads the provider and calls join() */
	u64 request_digest;		/* hash of the join request; protected by vcs_net.lock */
	u8 *key;			/* secret cluster key; wiped after the provider's join() */
	char *join_options;		/* the options to pass to the provider */
	struct vcs_nodelist_entry *join_nodes;
	u32 nr_join_nodes;
	u8 *blob;			/* serialized nodelist; wiped after the provider's join() */
	u32 blob_len;
	/* The provider, with its module pinned. NULL while the module is being loaded. */
	struct vcs_provider *provider;
	/* The provider's private data, which does not change between join() and leave(). */
	void *provider_data;
	/* The provider's failure detection time, or 0 if unknown. Accessed without locking. */
	u32 detection_ms;
	bool joining;			/* ops->join() is running */
	/* The provider's join() has succeeded, so teardown must call its leave(). */
	bool provider_joined;

	/* Fields used by membership/provider.c */
	unsigned long *suspects;	/* bitmap of suspect members, indexed like view->members */
	struct vcs_departed *departed;	/* ring buffer of recently departed incarnations */
	u32 nr_departed;		/* total number of entries ever added to @departed */

	/* Fields used by membership/state.c */
	bool quorate;			/* written with @lock held, read locklessly */
	bool provider_quorate;		/* quorum state last reported by the provider */
	u64 quorate_generation;		/* view generation that @provider_quorate applies to */
	ktime_t quorate_since;		/* when @quorate last became true */
	/* Deadline for a lost provider to reconnect, or 0 if unknown. */
	u64 grace_ends_ms;
	char quorum_reason[VCS_REASON_MAX + 1];

	/* Fields used by membership/leave.c */
	struct work_struct leave_work;	/* runs the teardown and calls leave() */
	struct completion leave_ready;	/* completed when a deferred leave can proceed */
	enum vcs_leave_how leave_how;
	const char *self_evict_reason;	/* why this node must evict itself, or NULL */
	/* A clean leave is postponed until a state transfer or a GROUP_LEAVE has completed. */
	bool leave_deferred;
	bool leaving;			/* teardown has begun; new listeners are rejected */
	bool provider_calls_closed;	/* set during teardown to reject provider calls */
	atomic_t reboot_waiting;	/* the reboot notifier is waiting for the teardown */

	/* Fields used by admin/ */
	struct kobject kobj;
	bool kobj_added;
	struct dentry *debug;		/* debugfs file; see admin/debugfs.c */
};

struct vcs_net {
	struct mutex lock;		/* taken before cluster.lock */
	struct list_head clusters;	/* active clusters; protected by @lock */
	struct list_head ended;		/* clusters this node recently left; protected by @lock */
	u32 nr_ended;			/* length of @ended; protected by @lock */
	bool dead;			/* the namespace is exiting; protected by @lock */
	/* number of clusters in this namespace whose leave_work is still running */
	atomic_t leaving;
	struct mutex event_lock;	/* keeps netlink events in order; innermost lock */
	u64 event_seq;			/* last event sequence number; protected by @event_lock */
	struct vcs_sysfs_net *sysfs;	/* private to admin/sysfs.c */
};

extern unsigned int vcs_net_id;
struct vcs_net *vcs_net(struct net *net);

/* Returns a new, unregistered cluster with one reference, or NULL if out of memory. */
struct vcs_cluster *vcs_cluster_alloc(struct net *net, const char *name,
				      const char *provider);
struct vcs_cluster *vcs_cluster_hold(struct vcs_cluster *cluster);
/* Drops a reference; @cluster may be NULL. May sleep. */
void vcs_cluster_put(struct vcs_cluster *cluster);
/*
 * Looks up a cluster by name, even one that this node is still joining or is leaving. Returns the
 * cluster with a reference held, or NULL if there is none.
 */
struct vcs_cluster *vcs_cluster_get(struct net *net, const char *name);
struct vcs_cluster *vcs_cluster_find_locked(struct vcs_net *vn, const char *name);

/* Returns true if the provider has reported quorum for the current view (safety.rst, G2). */
static inline bool vcs_view_is_quorate_locked(struct vcs_cluster *cluster)
{
	return cluster->quorate &&
	       cluster->quorate_generation == vcs_current_view_locked(cluster)->generation;
}

static inline bool vcs_supports_agreed_msgs(const struct vcs_cluster *cluster)
{
	return cluster->provider &&
	       (cluster->provider->features & VCS_FEATURE_AGREED_MSGS);
}

#endif /* _VCS_CLUSTER_H */
