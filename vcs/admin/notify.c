// SPDX-License-Identifier: GPL-2.0-only
/*
 * Notification of user space. One work item per cluster sends netlink events and uevents, prints
 * the cluster log and updates sysfs, so that the membership, fencing and recovery code never waits
 * for a notification.
 *
 * Netlink events are best effort. An event that cannot be sent leaves a gap in the sequence
 * numbers, which makes subscribers dump the state again. Uevents and sysfs reflect the state at the
 * time the work runs, so several changes may be coalesced.
 *
 * The cluster log is copied to the kernel log. No VCS logging daemon is therefore needed: journald
 * preserves the entries across a reboot, and a console or netconsole captures why a node rebooted
 * itself. Printing is rate-limited per category, and backs off exponentially for repeated messages.
 * Entries that are not printed are still in the cluster log.
 *
 * Locking: the work does not run after notify_cluster_del(), and the network namespace exists until
 * that call. vcs_net.event_lock ensures that events are delivered in the order of their sequence
 * numbers.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/kobject.h>
#include <linux/log2.h>
#include <linux/printk.h>
#include <linux/ratelimit.h>
#include <linux/sched/mm.h>
#include <net/sock.h>

#include "core/admin_ops.h"
#include "core/cluster.h"
#include "core/event.h"
#include "debugfs.h"
#include "netlink.h"
#include "notify.h"
#include "sysfs.h"

#define PRINT_INTERVAL	(10 * HZ)

/*
 * Rate limits for printing to the kernel log. The limit for the membership category allows for the
 * roughly 200 entries that are logged when 64 nodes are fenced.
 */
static struct ratelimit_state print_limits[VCS_LOG_CATEGORIES] = {
	[VCS_LOG_CAT_MEMBERSHIP] = RATELIMIT_STATE_INIT(membership, PRINT_INTERVAL, 300),
	[VCS_LOG_CAT_FENCING] = RATELIMIT_STATE_INIT(fencing, PRINT_INTERVAL, 100),
	[VCS_LOG_CAT_LIFECYCLE] = RATELIMIT_STATE_INIT(lifecycle, PRINT_INTERVAL, 30),
	[VCS_LOG_CAT_REFUSED] = RATELIMIT_STATE_INIT(refused, PRINT_INTERVAL, 10),
	[VCS_LOG_CAT_OTHER] = RATELIMIT_STATE_INIT(other, PRINT_INTERVAL, 100),
};

static bool log_code_is_warning(enum vcs_log_code code)
{
	return code == VCS_LOG_MEMBER_FAILED || code == VCS_LOG_EVICTED ||
	       code == VCS_LOG_FENCE_REQUEST || code == VCS_LOG_REFUSED ||
	       code == VCS_LOG_TIMEOUT;
}

static void log_entry_print(const struct vcs_cluster *cluster, const struct vcs_log_entry *entry)
{
	char node[24] = "", repeats[24] = "", text[sizeof(entry->text)];

	if (!is_power_of_2(entry->count) ||
	    !__ratelimit(&print_limits[vcs_log_code_category(entry->code)]))
		return;
	if (entry->nodeid)
		scnprintf(node, sizeof(node), ", node %u", entry->nodeid);
	if (entry->count > 1)
		scnprintf(repeats, sizeof(repeats), " (%u times)", entry->count);
	strscpy(text, entry->text, sizeof(text));
	vcs_strip_node_ref_braces(text);
	if (log_code_is_warning(entry->code))
		pr_warn("%s: %s%s: %s%s\n", cluster->name,
			vcs_log_code_str(entry->code), node, text, repeats);
	else
		pr_notice("%s: %s%s: %s%s\n", cluster->name,
			  vcs_log_code_str(entry->code), node, text, repeats);
}

/*
 * Allocating an event message must not block, because cluster teardown waits for the notify work.
 */
#define EVENT_GFP	(GFP_NOWAIT | __GFP_NOWARN)

struct event {
	struct vcs_net *vn;
	struct net *net;
	struct sk_buff *skb;
	void *hdr;
	void *seq;	/* where event_send() writes the value of the EVENT_SEQ attribute */
	int err;	/* first error from adding an attribute, or 0 */
};

static void skip_event_seq_numbers(struct vcs_net *vn, u64 nr)
{
	mutex_lock(&vn->event_lock);
	vn->event_seq += nr;
	mutex_unlock(&vn->event_lock);
}

static int event_put_header(struct event *event, struct vcs_cluster *cluster,
			    enum vcs_event_kind kind, u64 time_ns)
{
	struct sk_buff *skb = event->skb;
	struct nlattr *attr;

	event->hdr = genlmsg_put(skb, 0, 0, &vcs_genl_family, 0, VCS_CMD_EVENT);
	if (!event->hdr)
		return -EMSGSIZE;
	attr = nla_reserve_64bit(skb, VCS_A_EVENT_SEQ, sizeof(u64), VCS_A_PAD);
	if (!attr)
		return -EMSGSIZE;
	event->seq = nla_data(attr);
	if (nla_put_u32(skb, VCS_A_EVENT, kind) ||
	    vcs_nl_put_u64(skb, VCS_A_TIME_NS, time_ns) ||
	    nla_put_string(skb, VCS_A_CLUSTER, cluster->name))
		return -EMSGSIZE;
	return 0;
}

/* Returns true if any socket is subscribed to the "events" multicast group. */
static bool events_have_subscribers(struct vcs_cluster *cluster)
{
	return genl_has_listeners(&vcs_genl_family, read_pnet(&cluster->net),
				  VCS_NL_GROUP_EVENTS);
}

/* Starts an event message. Returns false if there are no subscribers or allocation fails. */
static bool event_msg_begin(struct event *event, struct vcs_cluster *cluster,
			    enum vcs_event_kind kind, u64 time_ns)
{
	if (!events_have_subscribers(cluster))
		return false;
	event->net = read_pnet(&cluster->net);
	event->vn = vcs_net(event->net);
	event->skb = genlmsg_new(GENLMSG_DEFAULT_SIZE, EVENT_GFP);
	if (!event->skb) {
		skip_event_seq_numbers(event->vn, 1);
		return false;
	}
	event->err = event_put_header(event, cluster, kind, time_ns);
	return true;
}

static void event_send(struct event *event)
{
	u64 seq;

	if (event->err) {
		nlmsg_free(event->skb);
		skip_event_seq_numbers(event->vn, 1);
		return;
	}
	genlmsg_end(event->skb, event->hdr);
	mutex_lock(&event->vn->event_lock);
	seq = ++event->vn->event_seq;
	memcpy(event->seq, &seq, sizeof(seq));
	genlmsg_multicast_netns(&vcs_genl_family, event->net, event->skb, 0,
				VCS_NL_GROUP_EVENTS, EVENT_GFP);
	mutex_unlock(&event->vn->event_lock);
}

static void event_put_string(struct event *event, enum vcs_attr type, const char *text)
{
	if (!event->err && text)
		event->err = nla_put_string(event->skb, type, text);
}

static void event_put_u32(struct event *event, enum vcs_attr type, u32 value)
{
	if (!event->err)
		event->err = nla_put_u32(event->skb, type, value);
}

static void event_put_u64(struct event *event, enum vcs_attr type, u64 value)
{
	if (!event->err)
		event->err = vcs_nl_put_u64(event->skb, type, value);
}

static void event_put_s32(struct event *event, enum vcs_attr type, s32 value)
{
	if (!event->err)
		event->err = nla_put_s32(event->skb, type, value);
}

/* Adds the attributes that are specific to ev->kind; see enum vcs_event_kind. */
static void event_put_payload(struct event *event, const struct vcs_queued_event *ev)
{
	switch (ev->kind) {
	case VCS_EVENT_CLUSTER_STATE:
		event_put_u32(event, VCS_A_STATE, ev->state);
		event_put_s32(event, VCS_A_ERROR, ev->error);
		event_put_string(event, VCS_A_REASON, ev->text);
		break;
	case VCS_EVENT_VIEW:
		event_put_u64(event, VCS_A_GENERATION, ev->generation);
		event_put_u32(event, VCS_A_NR_MEMBERS, ev->nr_members);
		if (!event->err)
			event->err = nla_put(event->skb, VCS_A_UUID,
					     VCS_UUID_LEN,
					     ev->uuid.id);
		break;
	case VCS_EVENT_QUORUM:
		if (!event->err)
			event->err = nla_put_u8(event->skb, VCS_A_QUORATE, ev->quorate);
		event_put_string(event, VCS_A_QUORUM_REASON, ev->text);
		break;
	case VCS_EVENT_NODE_JOINED:
	case VCS_EVENT_NODE_LEFT:
	case VCS_EVENT_NODE_FAILED:
		event_put_u32(event, VCS_A_NODEID, ev->nodeid);
		event_put_u64(event, VCS_A_INCARNATION, ev->incarnation);
		event_put_string(event, VCS_A_REASON, ev->text);
		break;
	case VCS_EVENT_SUSPECT:
		event_put_u32(event, VCS_A_NODEID, ev->nodeid);
		event_put_u32(event, VCS_A_NODE_STATE, ev->node_state);
		event_put_string(event, VCS_A_TEXT, ev->text);
		break;
	case VCS_EVENT_FENCE:
		event_put_u32(event, VCS_A_NODEID, ev->nodeid);
		event_put_u64(event, VCS_A_INCARNATION, ev->incarnation);
		event_put_u32(event, VCS_A_FENCE_STATE, ev->fence_state);
		event_put_u32(event, VCS_A_ACTOR, ev->actor);
		event_put_string(event, VCS_A_TEXT, ev->text);
		break;
	case VCS_EVENT_LISTENER:
		event_put_string(event, VCS_A_LISTENER, ev->listener);
		event_put_u32(event, VCS_A_LEVEL, ev->level);
		event_put_u32(event, VCS_A_PHASE, ev->phase);
		event_put_u64(event, VCS_A_RECOVERY_SEQ, ev->recovery_seq);
		event_put_string(event, VCS_A_WAITING_FOR, ev->text);
		break;
	case VCS_EVENT_LOG:
		break;
	}
}

/* Sends the queued netlink events. Returns a bitmap of the event types that have occurred. */
static unsigned long send_queued_events(struct vcs_cluster *cluster)
{
	struct vcs_queued_event ev;
	unsigned long kinds = 0;
	struct event event;
	u64 lost;

	while (vcs_event_dequeue(cluster, &ev, &lost)) {
		if (lost && events_have_subscribers(cluster))
			skip_event_seq_numbers(vcs_net(read_pnet(&cluster->net)), lost);
		/* The types of lost events are unknown, so assume that all types occurred. */
		kinds |= lost ? ~0UL : BIT(ev.kind);
		if (!event_msg_begin(&event, cluster, ev.kind, ev.time_ns))
			continue;
		event_put_payload(&event, &ev);
		event_send(&event);
	}
	return kinds;
}

static void send_log_entry(struct vcs_cluster *cluster, const struct vcs_log_entry *entry)
{
	struct event event;

	if (!event_msg_begin(&event, cluster, VCS_EVENT_LOG, entry->time_ns))
		return;
	event_put_u64(&event, VCS_A_LOG_SEQ, entry->seq);
	event_put_u32(&event, VCS_A_LOG_CODE, entry->code);
	event_put_u32(&event, VCS_A_NODEID, entry->nodeid);
	event_put_u64(&event, VCS_A_INCARNATION, entry->incarnation);
	event_put_u64(&event, VCS_A_GENERATION, entry->generation);
	event_put_string(&event, VCS_A_TEXT, entry->text);
	event_send(&event);
}

static void send_and_print_new_log_entries(struct vcs_cluster *cluster)
{
	u64 *sent = &cluster->notify.log_sent;
	struct vcs_log_entry entry;

	while (vcs_log_read(cluster, *sent + 1, &entry)) {
		/* If log entries were overwritten, signal the loss by a gap in EVENT_SEQ. */
		if (entry.seq != *sent + 1 && events_have_subscribers(cluster))
			skip_event_seq_numbers(vcs_net(read_pnet(&cluster->net)), 1);
		send_log_entry(cluster, &entry);
		log_entry_print(cluster, &entry);
		*sent = entry.seq;
		cond_resched();
	}
}

/* Sends @cmd to the "fence" multicast group. If out of memory, the subscribers get ENOBUFS. */
static void send_to_fence_daemons(struct net *net, enum vcs_cmd cmd,
				  const char *cluster, u64 request, u32 nodeid)
{
	struct sk_buff *skb;
	void *hdr;

	skb = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_NOIO);
	if (!skb) {
		genl_set_err(&vcs_genl_family, net, 0, VCS_NL_GROUP_FENCE, -ENOBUFS);
		return;
	}
	hdr = genlmsg_put(skb, 0, 0, &vcs_genl_family, 0, cmd);
	if (!hdr || nla_put_string(skb, VCS_A_CLUSTER, cluster) ||
	    vcs_nl_put_u64(skb, VCS_A_REQUEST, request) ||
	    nla_put_u32(skb, VCS_A_NODEID, nodeid)) {
		nlmsg_free(skb);
		return;
	}
	genlmsg_end(skb, hdr);
	genlmsg_multicast_netns(&vcs_genl_family, net, skb, 0,
				VCS_NL_GROUP_FENCE, GFP_NOIO);
}

static void vcs_nl_send_fence_ready(struct net *net, const char *cluster, u64 request, u32 nodeid)
{
	send_to_fence_daemons(net, VCS_CMD_FENCE_READY, cluster, request, nodeid);
}

static void vcs_nl_send_fence_cancelled(struct net *net, const char *cluster, u64 request,
					u32 nodeid)
{
	send_to_fence_daemons(net, VCS_CMD_FENCE_CANCELLED, cluster, request, nodeid);
}

static bool vcs_nl_has_fence_daemon(struct net *net)
{
	return genl_has_listeners(&vcs_genl_family, net, VCS_NL_GROUP_FENCE) > 0;
}

static void send_uevent(struct vcs_cluster *cluster, const char *event, const char *value)
{
	char event_env[32], cluster_env[VCS_NAME_MAX + 16], value_env[48];
	char *env[4] = { event_env, cluster_env, value_env, NULL };

	snprintf(event_env, sizeof(event_env), "VCS_EVENT=%s", event);
	snprintf(cluster_env, sizeof(cluster_env), "VCS_CLUSTER=%s", cluster->name);
	strscpy(value_env, value, sizeof(value_env));
	kobject_uevent_env(&cluster->kobj, KOBJ_CHANGE, env);
}

/* Sends the uevents for @kinds, a bitmap of the event types that have occurred. */
static void send_uevents(struct vcs_cluster *cluster, unsigned long kinds)
{
	char state[48], generation[48] = "VCS_GENERATION=0", quorate[48];
	const struct vcs_view *view;

	mutex_lock(&cluster->lock);
	view = vcs_current_view_locked(cluster);
	snprintf(state, sizeof(state), "VCS_STATE=%s", vcs_cluster_state_str(cluster->state));
	if (view)
		snprintf(generation, sizeof(generation), "VCS_GENERATION=%llu",
			 view->generation);
	snprintf(quorate, sizeof(quorate), "VCS_QUORATE=%d", cluster->quorate);
	mutex_unlock(&cluster->lock);

	if (test_bit(VCS_EVENT_CLUSTER_STATE, &kinds))
		send_uevent(cluster, "state", state);
	if (test_bit(VCS_EVENT_VIEW, &kinds))
		send_uevent(cluster, "view", generation);
	if (test_bit(VCS_EVENT_QUORUM, &kinds))
		send_uevent(cluster, "quorum", quorate);
}

static void notify_work(struct work_struct *work)
{
	struct vcs_cluster *cluster = container_of(to_delayed_work(work),
						   struct vcs_cluster,
						   notify.work);
	unsigned int noio = memalloc_noio_save();
	unsigned long pending = vcs_events_read_and_clear_pending(cluster), kinds = 0;

	if (test_bit(VCS_PENDING_EVENTS, &pending))
		kinds = send_queued_events(cluster);
	if (test_bit(VCS_PENDING_LOG, &pending))
		send_and_print_new_log_entries(cluster);
	if (test_bit(VCS_PENDING_SYSFS, &pending))
		vcs_sysfs_sync(cluster);
	if (kinds)
		send_uevents(cluster, kinds);

	memalloc_noio_restore(noio);
	vcs_cluster_put(cluster);
}

static void notify_set_enabled(struct vcs_notify *notify, bool enabled)
{
	spin_lock_irq(&notify->lock);
	WRITE_ONCE(notify->enabled, enabled);
	spin_unlock_irq(&notify->lock);
}

static void notify_cluster_init(struct vcs_cluster *cluster)
{
	spin_lock_init(&cluster->notify.lock);
	INIT_DELAYED_WORK(&cluster->notify.work, notify_work);
	vcs_sysfs_cluster_init(cluster);
}

static int notify_cluster_add(struct vcs_cluster *cluster)
{
	int err = vcs_sysfs_cluster_add(cluster);

	if (!err)
		notify_set_enabled(&cluster->notify, true);
	return err;
}

static void notify_cluster_del(struct vcs_cluster *cluster)
{
	flush_delayed_work(&cluster->notify.work);
	notify_set_enabled(&cluster->notify, false);
	if (cancel_delayed_work_sync(&cluster->notify.work))
		vcs_cluster_put(cluster);
	vcs_sysfs_cluster_del(cluster);
}

static const struct vcs_admin_ops admin_ops = {
	.cluster_init = notify_cluster_init,
	.cluster_add = notify_cluster_add,
	.cluster_del = notify_cluster_del,
	.provider_joined = vcs_debugfs_add,
	.provider_leaving = vcs_debugfs_del,
	.providers_changed = vcs_sysfs_schedule_providers_sync,
	.fence_ready = vcs_nl_send_fence_ready,
	.fence_cancelled = vcs_nl_send_fence_cancelled,
	.fence_has_daemon = vcs_nl_has_fence_daemon,
	.listener_ready = vcs_nl_send_listener_ready,
};

int vcs_notify_init(void)
{
	int err = vcs_sysfs_init();

	if (err)
		return err;
	vcs_debugfs_init();
	vcs_admin_ops_set(&admin_ops);
	return 0;
}

void vcs_notify_exit(void)
{
	vcs_debugfs_exit();
	vcs_sysfs_exit();
}
