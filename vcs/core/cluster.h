/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The cluster object, and who may touch which part of it.
 *
 * Locks, outermost first:
 *	vcs_net.lock	the clusters of a network namespace, and their names
 *	cluster.lock	all fields below that have no other word on them
 * and, each of them innermost: notify.lock, log.lock and the locks that a file
 * keeps to itself.
 *
 * No lock is held across a provider's op, a fence method or a callback of a
 * listener. Upcalls take cluster.lock. Readers of the view take no lock. People
 * are told by work that needs none of these locks to send or to print.
 *
 * Lifetime: a cluster lives on its kref. It is on the list of its namespace, and
 * has a kobject, from its creation until it is over (VCS_CLUSTER_LEFT). Then it
 * is only shown, until past.c forgets it. It holds no reference on its namespace:
 * the exit of the namespace ends every cluster first, and the net of a cluster
 * that is over is NULL. An evicted cluster stays on the list until its stateful
 * listeners have let go. So its name is taken, and their reference keeps the
 * namespace alive.
 */
#ifndef _VCS_CLUSTER_H
#define _VCS_CLUSTER_H

#include <linux/completion.h>
#include <linux/kobject.h>
#include <linux/kref.h>
#include <linux/list.h>
#include <linux/mutex.h>
#include <linux/spinlock.h>
#include <linux/workqueue.h>
#include <net/net_namespace.h>
#include <linux/vcs_provider.h>

#include "incarnation.h"
#include "log.h"
#include "options.h"
#include "strings.h"
#include "view.h"

/*
 * Under cluster.lock memory is not waited for: whoever could free some may be a
 * filesystem that waits for a view, and so for the lock.
 */
#define VCS_GFP_LOCKED	(GFP_KERNEL | __GFP_NORETRY | __GFP_NOWARN)
#define VCS_NOMEM_RETRY_MS 20	/* work waits without the lock, and tries again */

#define VCS_DEPARTED_MAX VCS_MEMBERS_MAX	/* one view may drop as many */
#define VCS_SUBSYS_MAX	8	/* one for each that calls vcs_subsys_add() */

/* Facts on their way to people; see event.h. All zero: nothing is told. */
struct vcs_notify {
	spinlock_t lock;		/* any context; no word: this one */
	bool enabled;
	unsigned long pending;			/* enum vcs_pending */
	struct vcs_queued_event *events;	/* a ring */
	u64 nr_queued;				/* ever */
	u64 nr_dequeued;			/* facts that were read, or lost */

	struct delayed_work work;	/* the observer's, and below its own */
	struct vcs_sysfs *sysfs;
	u64 log_sent;
};

struct vcs_cluster {
	/* Constant once the cluster is seen. */
	char name[VCS_NAME_MAX + 1];
	char provider_name[VCS_NAME_MAX + 1];
	u64 incarnation;		/* of the local node */
	struct vcs_options options;
	const struct vcs_subsys *subsys[VCS_SUBSYS_MAX];
	u32 nr_subsys;
	bool may_load;			/* the provider's module */
	bool may_reboot;		/* who joined could reboot it */

	struct kref ref;
	struct rcu_head rcu;
	struct list_head node;		/* vcs_net.lock; of clusters, or past */
	possible_net_t net;		/* no reference; NULL when it is over */
	struct mutex lock;

	/* core/ */
	enum vcs_cluster_state state;
	int error;			/* of the end that has begun, or 0 */
	u64 state_time_ns;		/* CLOCK_REALTIME; since when */
	char state_reason[VCS_REASON_MAX + 1];
	struct vcs_view __rcu *view;	/* written under lock */
	struct vcs_view *spare_view;	/* reserve for one change without memory */
	u32 spare_members;		/* how many fit in spare_view */
	u32 local_nodeid;		/* 0 before the first view; read anywhere */
	struct vcs_incarnation local;
	struct vcs_log_ring *log;
	struct vcs_notify notify;

	/* What other floors keep to themselves. */
	struct vcs_outbox *outbox;
	struct vcs_sync *sync;
	struct vcs_fencing *fences;
	struct vcs_groups *groups;
	struct vcs_listeners *listeners;

	/* cluster/join.c */
	struct work_struct join_work;	/* loads the provider, calls join */
	u64 request_digest;		/* vcs_net.lock; digest of the request */
	u8 *key;			/* until join has run; kfree_sensitive() */
	char *join_options;		/* what is left for the provider */
	struct vcs_nodelist_entry *join_nodes;
	u32 nr_join_nodes;
	u8 *blob;			/* like @key */
	u32 blob_len;
	struct vcs_provider *provider;	/* module reference; NULL while loading */
	void *provider_data;		/* constant from join to leave */
	bool joining;			/* ops->join is being called */
	bool provider_joined;		/* ops->join returned 0, leave is owed */

	/* cluster/publish.c, cluster/from_provider.c */
	unsigned long *suspects;	/* bit per index in view->members */
	struct vcs_departed *departed;	/* the last VCS_DEPARTED_MAX, with incarnation */
	u32 nr_departed;		/* counts all; the index is modulo */

	/* cluster/quorum.c */
	bool quorate;			/* written under lock, read anywhere */
	bool provider_quorate;		/* its word, which freezing hides */
	u64 quorate_generation;		/* of the view that its word was about */
	ktime_t quorate_since;		/* when @quorate became true last */
	u64 grace_ends_ms;		/* of a provider that is lost; 0 unknown */
	char quorum_reason[VCS_REASON_MAX + 1];

	/* cluster/leave.c */
	struct work_struct leave_work;	/* begins the end, calls leave */
	struct completion leave_ready;	/* wakes leave_work: perhaps the leave can begin */
	enum vcs_leave_how leave_how;
	const char *self_evict_reason;	/* why this node must go; NULL it need not */
	bool leave_deferred;		/* was asked for; first the others are told all */
	bool leaving;			/* the end has begun; no new listeners */
	bool upcalls_closed;		/* the end has begun; no upcalls */
	atomic_t reboot_waiting;	/* retire.c: the machine waits for the end */

	/* admin/ */
	struct kobject kobj;
	bool kobj_added;
	struct dentry *debug;		/* join_work's, then leave_work's */
};

struct vcs_net {
	struct mutex lock;		/* names; before cluster.lock */
	struct list_head clusters;	/* lock */
	struct list_head ended;		/* lock; see past.c */
	u32 nr_ended;			/* lock */
	bool dead;			/* lock; pre_exit has run */
	atomic_t leaving;		/* leave_work that may touch this */
	struct mutex event_lock;	/* order of netlink events; innermost */
	u64 event_seq;			/* event_lock; of the last event sent */
	struct vcs_sysfs_net *sysfs;	/* sysfs_provider.c */
};

extern unsigned int vcs_net_id;
struct vcs_net *vcs_net(struct net *net);

/* A cluster that nobody sees, with one reference; NULL: no memory. */
struct vcs_cluster *vcs_cluster_alloc(struct net *net, const char *name,
				      const char *provider);
struct vcs_cluster *vcs_cluster_hold(struct vcs_cluster *cluster);
struct vcs_cluster *vcs_cluster_find_locked(struct vcs_net *vn,
					    const char *name);
bool vcs_name_valid(const char *name);

static inline bool vcs_has_agreed_msgs(const struct vcs_cluster *cluster)
{
	return cluster->provider &&
	       (cluster->provider->features & VCS_FEATURE_AGREED_MSGS);
}

#endif /* _VCS_CLUSTER_H */
