/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * One cluster of the bridge, and the netlink family around it. Locks,
 * outermost first:
 *
 *	bridges_lock	the list of bridges (bridge.c)
 *	bridge.order	one message of a daemon, or loss of a daemon, at a time;
 *			held across upcalls into the core, so never taken by
 *			what the core calls, except in leave, when the core lets
 *			no upcall in any more
 *	bridge.lock	the state; held for moments, never across an upcall
 *
 * bridges_lock is never held while bridge.order is taken; cluster.lock of the
 * core is taken under it, and under order.
 */
#ifndef _VCS_UB_BRIDGE_H
#define _VCS_UB_BRIDGE_H

#include <linux/completion.h>
#include <linux/kref.h>
#include <linux/list.h>
#include <linux/mutex.h>
#include <linux/workqueue.h>
#include <net/genetlink.h>

#include "genl.h"
#include "state.h"

struct sock;

/*
 * Under order and lock memory is not waited for: the loss of a daemon, and the
 * end of its grace period, are told under them and have a time limit.
 */
#define UB_GFP	(GFP_NOIO | __GFP_NORETRY | __GFP_NOWARN)

struct ub_bridge {
	struct kref ref;
	struct list_head node;		/* bridges_lock */

	/* Constant. */
	struct vcs_cluster *cluster;	/* valid until @dead */
	struct net *net;		/* likewise */
	char *options;			/* for the daemon */

	struct mutex cmd_lock;		/* one message at a time */
	bool dead;			/* order and lock to change; no upcall any more */

	struct mutex lock;		/* what follows, but the work */
	struct ub_state state;
	struct sock *sk;		/* the owner's, held; NULL none */
	u32 portid;			/* its port id: where to send */
	const char *lost_reason;	/* what the core is still to be told */
	bool resend_needed;		/* for want of memory: to be tried again */
	u32 saved_state_len;
	u8 *saved_state;		/* VCS_USERBRIDGE_STATE_MAX; the daemon's */

	struct delayed_work tick;
	u64 next_tick_ms;		/* lock; when it comes, in ms; U64_MAX never */
	struct completion leave_done;
};

extern struct genl_family ub_genl_family;
extern struct workqueue_struct *ub_wq;

int ub_bridge_start(struct vcs_cluster *cluster, const char *options);
void ub_bridge_stop(struct ub_bridge *bridge, enum vcs_leave_how how);
struct ub_bridge *ub_bridge_get(struct net *net, const char *cluster);
/* The one after the first @skip of @net; NULL no more. @seq: of the list. */
struct ub_bridge *ub_bridge_nth(struct net *net, unsigned int skip,
				unsigned int *seq);
void ub_bridge_put(struct ub_bridge *bridge);
/* A socket in @net is gone. */
void ub_bridges_check_sockets(struct net *net);
/* The machine has slept, and jiffies have not moved. */
void ub_bridges_reschedule(void);
/* What is due; under order. */
void ub_bridge_check_timeouts(struct ub_bridge *bridge);
void ub_bridge_schedule_locked(struct ub_bridge *bridge);
void ub_bridge_disconnect_locked(struct ub_bridge *bridge, const char *reason);
void ub_flush_locked(struct ub_bridge *bridge);
u64 ub_now_ms(void);

static inline int ub_put_u64(struct sk_buff *skb, int attr, u64 value)
{
	return nla_put_u64_64bit(skb, attr, value, VCS_UB_A_PAD);
}

#endif /* _VCS_UB_BRIDGE_H */
