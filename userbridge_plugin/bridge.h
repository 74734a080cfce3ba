/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A bridge connects one cluster in the core to a user-space daemon. Locks, outermost first:
 *
 *	bridges_lock	 protects the list of bridges (bridge.c)
 *	bridge.cmd_lock	 serializes the daemon's commands and the handling of a lost daemon.
 *			 Held across calls into the core, so provider ops must not take it.
 *			 The exception is leave(), during which the core rejects all such calls.
 *	bridge.lock	 protects the state; held briefly, never while reporting to the core
 *
 * bridges_lock is never held while cmd_lock is being taken. The core's cluster.lock nests inside
 * cmd_lock and bridge.lock.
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
 * Allocations under cmd_lock or bridge.lock must not wait for memory, because the same locks are
 * needed to report a lost daemon or an expired grace period.
 */
#define UB_GFP	(GFP_NOIO | __GFP_NORETRY | __GFP_NOWARN)

struct ub_bridge {
	struct kref ref;
	struct list_head node;		/* protected by bridges_lock */

	/* These fields do not change after the bridge is created. */
	struct vcs_cluster *cluster;	/* valid until @dead is set */
	struct net *net;		/* valid until @dead is set */
	char *options;			/* join options to pass to the daemon */

	struct mutex cmd_lock;		/* serializes the daemon's commands */
	/* True once the bridge is stopped. Setting it requires both @cmd_lock and @lock. */
	bool dead;

	struct mutex lock;		/* protects the following fields, except @tick */
	struct ub_state state;
	struct sock *sk;		/* the daemon's socket (reference held), or NULL */
	u32 portid;
	/* Why the daemon was lost. Reset to NULL once the loss has been reported to the core. */
	const char *lost_reason;
	/* Sending a request failed with -ENOMEM, so the @tick work must retry. */
	bool resend_needed;
	u32 saved_state_len;
	u8 *saved_state;		/* data from the daemon's last STORE command */

	struct delayed_work tick;
	/* When the @tick work will run, or U64_MAX if it is not scheduled. */
	u64 next_tick_ms;
	struct completion leave_done;
};

extern struct genl_family ub_genl_family;
extern struct workqueue_struct *ub_wq;

int ub_bridge_start(struct vcs_cluster *cluster, const char *options);
void ub_bridge_stop(struct ub_bridge *bridge, enum vcs_leave_how how);
struct ub_bridge *ub_bridge_get_by_name(struct net *net, const char *cluster);
/*
 * Return the bridge at index @skip in @net with a reference held, or NULL. Sets *@seq to a counter
 * that changes whenever a bridge is added or removed.
 */
struct ub_bridge *ub_bridge_get_by_index(struct net *net, unsigned int skip,
					 unsigned int *seq);
void ub_bridge_put(struct ub_bridge *bridge);
/* Disconnect each daemon in @net that has closed its netlink socket. */
void ub_bridges_disconnect_closed_sockets(struct net *net);
/* Reschedule each bridge's tick work on system resume, because jiffies stop during suspend. */
void ub_bridges_reschedule_ticks(void);
/* Handle expired deadlines and report a lost daemon to the core. Requires cmd_lock. */
void ub_bridge_process_timeouts(struct ub_bridge *bridge);
void ub_schedule_tick_locked(struct ub_bridge *bridge);
void ub_bridge_disconnect_locked(struct ub_bridge *bridge, const char *reason);
void ub_send_requests_locked(struct ub_bridge *bridge);
u64 ub_now_ms(void);

static inline int ub_put_u64(struct sk_buff *skb, int attr, u64 value)
{
	return nla_put_u64_64bit(skb, attr, value, VCS_UB_A_PAD);
}

#endif /* _VCS_UB_BRIDGE_H */
