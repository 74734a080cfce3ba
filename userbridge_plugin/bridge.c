// SPDX-License-Identifier: GPL-2.0-only
/*
 * The life cycle of a bridge, the sending of requests to its daemon, and the handling of a lost
 * daemon. Locking is described in bridge.h.
 *
 * The netlink release notifier only records that the daemon is lost, because the notifier runs in
 * the exit path of a process. The next command or the tick work, whichever runs first, reports the
 * loss to the core. The tick work is a delayed work item that runs at the next deadline. The work's
 * queue has WQ_MEM_RECLAIM, because reclaim may be waiting for a filesystem that is blocked until
 * the cluster resumes.
 */
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/slab.h>
#include <net/sock.h>
#include <vcs_join_rules.h>

#include "bridge.h"

#define DEFAULT_GRACE_S	10
#define LEAVE_TIMEOUT_MS 1800
#define RESEND_MS	20

struct workqueue_struct *ub_wq;

static DEFINE_MUTEX(bridges_lock);
static LIST_HEAD(bridges);
static unsigned int bridges_seq = 1;	/* incremented whenever @bridges changes */

u64 ub_now_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

static void bridge_free(struct kref *ref)
{
	struct ub_bridge *bridge = container_of(ref, struct ub_bridge, ref);

	kfree(bridge->options);
	kvfree(bridge->saved_state);
	mutex_destroy(&bridge->cmd_lock);
	mutex_destroy(&bridge->lock);
	kvfree(bridge);
}

void ub_bridge_put(struct ub_bridge *bridge)
{
	kref_put(&bridge->ref, bridge_free);
}

struct ub_bridge *ub_bridge_get_by_name(struct net *net, const char *cluster)
{
	struct ub_bridge *bridge, *found = NULL;

	mutex_lock(&bridges_lock);
	list_for_each_entry(bridge, &bridges, node)
		if (net_eq(bridge->net, net) &&
		    !strcmp(vcs_cluster_name(bridge->cluster), cluster))
			found = bridge;
	if (found)
		kref_get(&found->ref);
	mutex_unlock(&bridges_lock);
	return found;
}

struct ub_bridge *ub_bridge_get_by_index(struct net *net, unsigned int skip,
					 unsigned int *seq)
{
	struct ub_bridge *bridge, *found = NULL;

	mutex_lock(&bridges_lock);
	*seq = bridges_seq;
	list_for_each_entry(bridge, &bridges, node) {
		if (!net_eq(bridge->net, net) || skip--)
			continue;
		found = bridge;
		kref_get(&found->ref);
		break;
	}
	mutex_unlock(&bridges_lock);
	return found;
}

void ub_schedule_tick_locked(struct ub_bridge *bridge)
{
	u64 next, now = ub_now_ms();

	lockdep_assert_held(&bridge->lock);
	next = bridge->lost_reason ? now : ub_next_deadline(&bridge->state);
	if (bridge->resend_needed)
		next = min(next, now + RESEND_MS);
	/*
	 * If the tick work is already scheduled to run by @next, leave it alone: the work
	 * reschedules itself when it runs. But rearm the work if its deadline has passed, which can
	 * happen because jiffies stop during system suspend.
	 */
	if (next == U64_MAX || (bridge->next_tick_ms > now && next >= bridge->next_tick_ms))
		return;
	bridge->next_tick_ms = next;
	mod_delayed_work(ub_wq, &bridge->tick,
			 next > now ? msecs_to_jiffies(next - now) + 1 : 0);
}

static int fill_fence_result_attrs(struct sk_buff *skb, const struct ub_request *request)
{
	if (nla_put_u32(skb, VCS_UB_A_NODEID, request->nodeid) ||
	    ub_put_u64(skb, VCS_UB_A_INCARNATION, request->incarnation) ||
	    ub_put_u64(skb, VCS_UB_A_FENCE_COOKIE, request->fence_cookie) ||
	    nla_put_u32(skb, VCS_UB_A_FENCE_RESULT, request->value))
		return -EMSGSIZE;
	return 0;
}

static int fill_join_request(struct sk_buff *skb, struct ub_bridge *bridge)
{
	if (ub_put_u64(skb, VCS_UB_A_INCARNATION,
		       vcs_cluster_incarnation(bridge->cluster)) ||
	    nla_put_string(skb, VCS_UB_A_OPTIONS, bridge->options))
		return -EMSGSIZE;
	return 0;
}

static int fill_submit_request(struct sk_buff *skb, const struct ub_request *request)
{
	if (ub_put_u64(skb, VCS_UB_A_GENERATION, request->generation) ||
	    nla_put(skb, VCS_UB_A_DATA, request->len, request->data))
		return -EMSGSIZE;
	return 0;
}

static int fill_request(struct sk_buff *skb, struct ub_bridge *bridge,
			const struct ub_request *request)
{
	if (nla_put_string(skb, VCS_UB_A_CLUSTER,
			   vcs_cluster_name(bridge->cluster)) ||
	    ub_put_u64(skb, VCS_UB_A_COOKIE, bridge->state.cookie) ||
	    ub_put_u64(skb, VCS_UB_A_SEQ, request->seq))
		return -EMSGSIZE;
	switch (request->cmd) {
	case VCS_UB_CMD_JOIN:
		return fill_join_request(skb, bridge);
	case VCS_UB_CMD_LEAVE:
		return nla_put_u32(skb, VCS_UB_A_HOW, request->value);
	case VCS_UB_CMD_SUBMIT:
		return fill_submit_request(skb, request);
	default:
		return fill_fence_result_attrs(skb, request);
	}
}

static int send_request(struct ub_bridge *bridge, const struct ub_request *request)
{
	struct sk_buff *skb;
	void *hdr;

	/* Allocate for the largest payload (an agreed message or the join options) plus headers. */
	skb = genlmsg_new(VCS_OPTIONS_MAX + VCS_NAME_MAX + 256, UB_GFP);
	if (!skb)
		return -ENOMEM;
	hdr = genlmsg_put(skb, bridge->portid, 0, &ub_genl_family, 0,
			  request->cmd);
	if (!hdr || fill_request(skb, bridge, request)) {
		nlmsg_free(skb);
		return -EMSGSIZE;
	}
	genlmsg_end(skb, hdr);
	return genlmsg_unicast(bridge->net, skb, bridge->portid);
}

/*
 * Send pending requests to the daemon without blocking. If the socket's buffer is full, sending
 * resumes after the daemon's next command. If memory is short, the tick work retries.
 *
 * Nothing is sent to a closed socket, because another process may reuse the socket's netlink port
 * ID. Until SOCK_DEAD is set on the closing socket, a request can still reach the wrong process.
 * That is harmless: the cookie is valid only on the daemon's socket, and the request is sent again
 * to the next daemon.
 */
void ub_send_requests_locked(struct ub_bridge *bridge)
{
	struct ub_request *request;
	int err = 0;

	lockdep_assert_held(&bridge->lock);
	bridge->resend_needed = false;
	if (!bridge->sk || sock_flag(bridge->sk, SOCK_DEAD))
		return;
	while (!err && (request = ub_next_unsent_request(&bridge->state))) {
		err = send_request(bridge, request);
		request->sent = !err;
	}
	if (err == -ENOMEM) {
		bridge->resend_needed = true;
		ub_schedule_tick_locked(bridge);
	}
}

void ub_bridge_disconnect_locked(struct ub_bridge *bridge, const char *reason)
{
	struct sock *sk = bridge->sk;

	lockdep_assert_held(&bridge->lock);
	if (!sk)
		return;
	bridge->sk = NULL;
	bridge->portid = 0;
	if (ub_drop_owner(&bridge->state, ub_now_ms()))
		bridge->lost_reason = reason;
	vcs_log(bridge->cluster, VCS_LOG_PROVIDER, 0, 0, "%s", reason);
	sock_put(sk);
}

/* Disconnect a lost daemon, and stop waiting for the daemon to acknowledge a pending LEAVE. */
static void bridge_disconnect_lost_daemon_locked(struct ub_bridge *bridge, const char *reason)
{
	ub_bridge_disconnect_locked(bridge, reason);
	if (ub_leave_is_pending(&bridge->state))
		complete_all(&bridge->leave_done);
}

static void bridge_report_daemon_lost(struct ub_bridge *bridge, const char *cause)
{
	char reason[VCS_REASON_MAX + 1];
	u64 grace_left_ms;

	mutex_lock(&bridge->lock);
	grace_left_ms = ub_grace_left_ms(&bridge->state, ub_now_ms());
	mutex_unlock(&bridge->lock);
	snprintf(reason, sizeof(reason),
		 "%s; this node loses quorum in %u s unless the daemon reconnects",
		 cause, bridge->state.grace_ms / 1000);
	vcs_provider_lost(bridge->cluster, grace_left_ms, reason);
}

static void bridge_report_grace_expired(struct ub_bridge *bridge)
{
	struct vcs_uuid uuid;
	u64 generation;

	mutex_lock(&bridge->lock);
	uuid = bridge->state.uuid;
	generation = bridge->state.generation;
	mutex_unlock(&bridge->lock);
	vcs_set_quorate(bridge->cluster, &uuid, generation, false,
			"no daemon resumed the cluster within the grace period");
}

void ub_bridge_process_timeouts(struct ub_bridge *bridge)
{
	unsigned int events;
	const char *lost;

	lockdep_assert_held(&bridge->cmd_lock);
	mutex_lock(&bridge->lock);
	events = ub_expire_deadlines(&bridge->state, ub_now_ms());
	if (events & UB_STALLED) {
		bridge_disconnect_lost_daemon_locked(bridge, "the daemon timed out");
		/* If the daemon's timeout was noticed late, the grace period may be over too. */
		events |= ub_expire_deadlines(&bridge->state, ub_now_ms());
	}
	lost = bridge->lost_reason;
	bridge->lost_reason = NULL;
	mutex_unlock(&bridge->lock);
	if (lost)
		bridge_report_daemon_lost(bridge, lost);
	if (events & UB_GRACE_OVER)
		bridge_report_grace_expired(bridge);
}

static void bridge_tick_work(struct work_struct *work)
{
	struct ub_bridge *bridge = container_of(to_delayed_work(work),
						struct ub_bridge, tick);

	mutex_lock(&bridge->cmd_lock);
	if (!bridge->dead) {
		ub_bridge_process_timeouts(bridge);
		mutex_lock(&bridge->lock);
		bridge->next_tick_ms = U64_MAX;
		ub_send_requests_locked(bridge);
		ub_schedule_tick_locked(bridge);
		mutex_unlock(&bridge->lock);
	}
	mutex_unlock(&bridge->cmd_lock);
}

void ub_bridges_disconnect_closed_sockets(struct net *net)
{
	struct ub_bridge *bridge;

	mutex_lock(&bridges_lock);
	list_for_each_entry(bridge, &bridges, node) {
		if (!net_eq(bridge->net, net))
			continue;
		mutex_lock(&bridge->lock);
		if (bridge->sk && sock_flag(bridge->sk, SOCK_DEAD)) {
			bridge_disconnect_lost_daemon_locked(bridge, "the daemon has disconnected");
			ub_schedule_tick_locked(bridge);
		}
		mutex_unlock(&bridge->lock);
	}
	mutex_unlock(&bridges_lock);
}

void ub_bridges_reschedule_ticks(void)
{
	struct ub_bridge *bridge;

	mutex_lock(&bridges_lock);
	list_for_each_entry(bridge, &bridges, node) {
		mutex_lock(&bridge->lock);
		bridge->next_tick_ms = U64_MAX;
		ub_schedule_tick_locked(bridge);
		mutex_unlock(&bridge->lock);
	}
	mutex_unlock(&bridges_lock);
}

/* Extract grace= from @options. All other options are passed on to the daemon. */
static int bridge_parse_options(struct ub_bridge *bridge, const char *options,
				u32 *grace_ms)
{
	char *copy, *rest, *opt, *end;
	u32 seconds = DEFAULT_GRACE_S;
	int err = 0;

	copy = kstrdup(options, GFP_KERNEL);
	bridge->options = kzalloc(strlen(options) + 1, GFP_KERNEL);
	if (!copy || !bridge->options) {
		kfree(copy);
		return -ENOMEM;
	}
	end = bridge->options;
	rest = copy;
	while (!err && (opt = strsep(&rest, ","))) {
		if (!strncmp(opt, "grace=", 6))
			err = !vcs_option_parse(vcs_option_rule(VCS_OWNER_USERBRIDGE, opt), opt,
						&seconds);
		else
			end += sprintf(end, "%s%s",
				       end == bridge->options ? "" : ",", opt);
	}
	kfree(copy);
	if (err)
		return -EINVAL;
	*grace_ms = seconds * 1000;
	return 0;
}

static struct ub_bridge *bridge_new(struct vcs_cluster *cluster)
{
	struct ub_bridge *bridge = kvzalloc(sizeof(*bridge), GFP_KERNEL);

	if (!bridge)
		return NULL;
	bridge->saved_state = kvzalloc(VCS_USERBRIDGE_STATE_MAX, GFP_KERNEL);
	if (!bridge->saved_state) {
		kvfree(bridge);
		return NULL;
	}
	kref_init(&bridge->ref);
	bridge->cluster = cluster;
	bridge->net = vcs_cluster_net(cluster);
	mutex_init(&bridge->cmd_lock);
	mutex_init(&bridge->lock);
	INIT_DELAYED_WORK(&bridge->tick, bridge_tick_work);
	bridge->next_tick_ms = U64_MAX;
	init_completion(&bridge->leave_done);
	return bridge;
}

/* Set the local node ID to 0 (unknown), because the daemon supplies the ID with the first view. */
static int bridge_set_local_nodeid_unknown(struct vcs_cluster *cluster)
{
	int err = vcs_set_local_node(cluster, 0);

	if (err)
		vcs_join_failed(cluster, err,
				"this host is still using the cluster in another network namespace; unmount the filesystems in that namespace");
	return err;
}

int ub_bridge_start(struct vcs_cluster *cluster, const char *options)
{
	struct ub_bridge *bridge = bridge_new(cluster);
	u32 grace_ms;
	int err;

	if (!bridge)
		return -ENOMEM;
	err = bridge_parse_options(bridge, options, &grace_ms);
	if (err == -EINVAL)
		vcs_join_failed(cluster, err,
				"grace= must be between 1 and 3600 seconds");
	if (!err)
		err = bridge_set_local_nodeid_unknown(cluster);
	if (err) {
		ub_bridge_put(bridge);
		return err;
	}
	ub_state_init(&bridge->state, grace_ms);
	ub_queue_request(&bridge->state, VCS_UB_CMD_JOIN, 0);
	vcs_set_provider_data(cluster, bridge);
	mutex_lock(&bridges_lock);
	list_add_tail(&bridge->node, &bridges);
	bridges_seq++;
	mutex_unlock(&bridges_lock);
	return 0;
}

/* Send LEAVE to the daemon. For a clean leave, wait briefly for the daemon's reply. */
static void bridge_send_leave_and_wait(struct ub_bridge *bridge, enum vcs_leave_how how)
{
	bool wait, acked;

	/*
	 * Take cmd_lock to wait for any running CLAIM command, which may briefly clear bridge->sk.
	 */
	mutex_lock(&bridge->cmd_lock);
	mutex_lock(&bridge->lock);
	ub_queue_leave(&bridge->state, how == VCS_LEAVE_HOW_CLEAN ?
		       VCS_UB_HOW_CLEAN : VCS_UB_HOW_FAIL);
	ub_send_requests_locked(bridge);
	wait = bridge->sk && how == VCS_LEAVE_HOW_CLEAN;
	mutex_unlock(&bridge->lock);
	mutex_unlock(&bridge->cmd_lock);
	if (wait)
		wait_for_completion_timeout(&bridge->leave_done,
					    msecs_to_jiffies(LEAVE_TIMEOUT_MS));
	mutex_lock(&bridge->lock);
	acked = !ub_leave_is_pending(&bridge->state);
	mutex_unlock(&bridge->lock);
	if (how == VCS_LEAVE_HOW_CLEAN && !acked)
		vcs_report_unacked_leave(bridge->cluster);
}

void ub_bridge_stop(struct ub_bridge *bridge, enum vcs_leave_how how)
{
	bridge_send_leave_and_wait(bridge, how);
	mutex_lock(&bridges_lock);
	list_del(&bridge->node);
	bridges_seq++;
	mutex_unlock(&bridges_lock);

	/* Taking cmd_lock waits for a running command. Later commands see bridge->dead and fail. */
	mutex_lock(&bridge->cmd_lock);
	mutex_lock(&bridge->lock);
	bridge->dead = true;
	ub_bridge_disconnect_locked(bridge, "daemon disconnected: this node left the cluster");
	mutex_unlock(&bridge->lock);
	mutex_unlock(&bridge->cmd_lock);
	cancel_delayed_work_sync(&bridge->tick);
	vcs_set_provider_data(bridge->cluster, NULL);
	ub_bridge_put(bridge);
}
