// SPDX-License-Identifier: GPL-2.0-only
/*
 * Notification of user space. One work item per cluster sends netlink events and uevents, prints
 * the cluster log and updates sysfs, so that the code that makes decisions never waits for any of
 * these.
 *
 * Netlink events are best effort. An event that cannot be sent leaves a gap in the sequence
 * numbers, which makes subscribers dump the state again. Uevents and sysfs reflect the state at the
 * time the work runs, so several changes may be coalesced.
 *
 * The cluster log is copied to the kernel log so that journald preserves it across a reboot without
 * a daemon of our own, and so that a console or netconsole captures why a node rebooted itself. The
 * ring keeps every entry, so printing backs off for repeated messages and is rate-limited per
 * category.
 *
 * Locking: the work does not run after cluster_del(), and the network namespace exists until then.
 * vcs_net.event_lock ensures that events are delivered in the order of their sequence numbers.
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

#define PERIOD	(10 * HZ)

/* A view of 64 nodes, each of which is fenced, is 200 lines of facts. */
static struct ratelimit_state limits[VCS_LOG_PARTS] = {
	[VCS_LOG_PART_FACTS] = RATELIMIT_STATE_INIT(facts, PERIOD, 300),
	[VCS_LOG_PART_FENCING] = RATELIMIT_STATE_INIT(fencing, PERIOD, 100),
	[VCS_LOG_PART_JOINS] = RATELIMIT_STATE_INIT(joins, PERIOD, 30),
	[VCS_LOG_PART_REFUSED] = RATELIMIT_STATE_INIT(refused, PERIOD, 10),
	[VCS_LOG_PART_REST] = RATELIMIT_STATE_INIT(rest, PERIOD, 100),
};

static bool is_bad(enum vcs_log_code code)
{
	return code == VCS_LOG_MEMBER_FAILED || code == VCS_LOG_EVICTED ||
	       code == VCS_LOG_FENCE_REQUEST || code == VCS_LOG_REFUSED ||
	       code == VCS_LOG_TIMEOUT;
}

static void vcs_log_print(const struct vcs_cluster *cluster, const struct vcs_log_entry *entry)
{
	char node[24] = "", times[24] = "";

	if (!is_power_of_2(entry->times) ||
	    !__ratelimit(&limits[vcs_log_part_of(entry->code)]))
		return;
	if (entry->nodeid)
		scnprintf(node, sizeof(node), ", node %u", entry->nodeid);
	if (entry->times > 1)
		scnprintf(times, sizeof(times), " (%u times)", entry->times);
	if (is_bad(entry->code))
		pr_warn("%s: %s%s: %s%s\n", cluster->name,
			vcs_log_code_str(entry->code), node, entry->text,
			times);
	else
		pr_notice("%s: %s%s: %s%s\n", cluster->name,
			  vcs_log_code_str(entry->code), node, entry->text,
			  times);
}

/* People wait for nothing here that a leave would have to wait for, too. */
#define EVENT_GFP	(GFP_NOWAIT | __GFP_NOWARN)

struct event {
	struct vcs_net *vn;
	struct net *net;
	struct sk_buff *skb;
	void *hdr;
	void *seq;	/* where its number goes */
	int err;	/* the first attribute that did not fit */
};

static void events_lost(struct vcs_net *vn, u64 nr)
{
	mutex_lock(&vn->event_lock);
	vn->event_seq += nr;
	mutex_unlock(&vn->event_lock);
}

static int put_u64(struct sk_buff *skb, enum vcs_attr type, u64 value)
{
	return nla_put_u64_64bit(skb, type, value, VCS_A_PAD);
}

static int event_head(struct event *event, struct vcs_cluster *cluster,
		      enum vcs_event_kind kind, u64 time_ns)
{
	struct sk_buff *skb = event->skb;
	struct nlattr *attr;

	event->hdr = genlmsg_put(skb, 0, 0, &vcs_genl_family, 0,
				 VCS_CMD_EVENT);
	if (!event->hdr)
		return -EMSGSIZE;
	attr = nla_reserve_64bit(skb, VCS_A_EVENT_SEQ, sizeof(u64), VCS_A_PAD);
	if (!attr)
		return -EMSGSIZE;
	event->seq = nla_data(attr);
	if (nla_put_u32(skb, VCS_A_EVENT, kind) ||
	    put_u64(skb, VCS_A_TIME_NS, time_ns) ||
	    nla_put_string(skb, VCS_A_CLUSTER, cluster->name))
		return -EMSGSIZE;
	return 0;
}

/* Nobody misses what nobody could hear. */
static bool has_listeners(struct vcs_cluster *cluster)
{
	return genl_has_listeners(&vcs_genl_family, read_pnet(&cluster->net),
				  VCS_NL_GROUP_EVENTS);
}

/* False: nobody listens, or there is no memory. */
static bool event_begin(struct event *event, struct vcs_cluster *cluster,
			enum vcs_event_kind kind, u64 time_ns)
{
	if (!has_listeners(cluster))
		return false;
	event->net = read_pnet(&cluster->net);
	event->vn = vcs_net(event->net);
	event->skb = genlmsg_new(GENLMSG_DEFAULT_SIZE, EVENT_GFP);
	if (!event->skb) {
		events_lost(event->vn, 1);
		return false;
	}
	event->err = event_head(event, cluster, kind, time_ns);
	return true;
}

static void event_end(struct event *event)
{
	u64 seq;

	if (event->err) {
		nlmsg_free(event->skb);
		events_lost(event->vn, 1);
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

static void event_string(struct event *event, enum vcs_attr type,
			 const char *text)
{
	if (!event->err && text)
		event->err = nla_put_string(event->skb, type, text);
}

static void event_u32(struct event *event, enum vcs_attr type, u32 value)
{
	if (!event->err)
		event->err = nla_put_u32(event->skb, type, value);
}

static void event_u64(struct event *event, enum vcs_attr type, u64 value)
{
	if (!event->err)
		event->err = put_u64(event->skb, type, value);
}

static void event_s32(struct event *event, enum vcs_attr type, s32 value)
{
	if (!event->err)
		event->err = nla_put_s32(event->skb, type, value);
}

/* What belongs to each kind of event: see enum vcs_event_kind. */
static void put_fact(struct event *event, const struct vcs_fact *fact)
{
	switch (fact->kind) {
	case VCS_EVENT_CLUSTER_STATE:
		event_u32(event, VCS_A_STATE, fact->state);
		event_s32(event, VCS_A_ERROR, fact->error);
		event_string(event, VCS_A_REASON, fact->text);
		break;
	case VCS_EVENT_VIEW:
		event_u64(event, VCS_A_GENERATION, fact->generation);
		event_u32(event, VCS_A_NR_MEMBERS, fact->nr_members);
		if (!event->err)
			event->err = nla_put(event->skb, VCS_A_UUID,
					     VCS_UUID_LEN,
					     fact->uuid.id);
		break;
	case VCS_EVENT_QUORUM:
		if (!event->err)
			event->err = nla_put_u8(event->skb, VCS_A_QUORATE,
						fact->quorate);
		event_string(event, VCS_A_REASON, fact->text);
		break;
	case VCS_EVENT_NODE_JOINED:
	case VCS_EVENT_NODE_LEFT:
	case VCS_EVENT_NODE_FAILED:
		event_u32(event, VCS_A_NODEID, fact->nodeid);
		event_u64(event, VCS_A_INCARNATION, fact->incarnation);
		event_string(event, VCS_A_REASON, fact->text);
		break;
	case VCS_EVENT_SUSPECT:
		event_u32(event, VCS_A_NODEID, fact->nodeid);
		event_u32(event, VCS_A_NODE_STATE, fact->node_state);
		event_string(event, VCS_A_TEXT, fact->text);
		break;
	case VCS_EVENT_FENCE:
		event_u32(event, VCS_A_NODEID, fact->nodeid);
		event_u64(event, VCS_A_INCARNATION, fact->incarnation);
		event_u32(event, VCS_A_FENCE_STATE, fact->fence_state);
		event_u32(event, VCS_A_ACTOR, fact->actor);
		event_string(event, VCS_A_TEXT, fact->text);
		break;
	case VCS_EVENT_LISTENER:
		event_string(event, VCS_A_LISTENER, fact->listener);
		event_u32(event, VCS_A_LEVEL, fact->level);
		event_u32(event, VCS_A_PHASE, fact->phase);
		event_u64(event, VCS_A_RECOVERY_SEQ, fact->round);
		event_string(event, VCS_A_WAITING_FOR, fact->text);
		break;
	case VCS_EVENT_LOG:
		break;
	}
}

static unsigned long vcs_nl_send_facts(struct vcs_cluster *cluster)
{
	struct vcs_fact fact;
	unsigned long kinds = 0;
	struct event event;
	u64 lost;

	while (vcs_fact_read(cluster, &fact, &lost)) {
		if (lost && has_listeners(cluster))
			events_lost(vcs_net(read_pnet(&cluster->net)), lost);
		/* Any kind may have been among them. */
		kinds |= lost ? ~0UL : BIT(fact.kind);
		if (!event_begin(&event, cluster, fact.kind, fact.time_ns))
			continue;
		put_fact(&event, &fact);
		event_end(&event);
	}
	return kinds;
}

static void send_log_entry(struct vcs_cluster *cluster,
			   const struct vcs_log_entry *entry)
{
	struct event event;

	if (!event_begin(&event, cluster, VCS_EVENT_LOG, entry->time_ns))
		return;
	event_u64(&event, VCS_A_LOG_SEQ, entry->seq);
	event_u32(&event, VCS_A_LOG_CODE, entry->code);
	event_u32(&event, VCS_A_NODEID, entry->nodeid);
	event_u64(&event, VCS_A_INCARNATION, entry->incarnation);
	event_u64(&event, VCS_A_GENERATION, entry->generation);
	event_string(&event, VCS_A_TEXT, entry->text);
	event_end(&event);
}

static void vcs_nl_send_log(struct vcs_cluster *cluster)
{
	u64 *sent = &cluster->notify.log_sent;
	struct vcs_log_entry entry;

	while (vcs_log_read(cluster, *sent + 1, &entry)) {
		/* Others were overwritten first. */
		if (entry.seq != *sent + 1 && has_listeners(cluster))
			events_lost(vcs_net(read_pnet(&cluster->net)), 1);
		send_log_entry(cluster, &entry);
		vcs_log_print(cluster, &entry);
		*sent = entry.seq;
		cond_resched();
	}
}

/* To the group "fence". A daemon that cannot be sent this reads that a message was lost. */
static void tell_daemons(struct net *net, enum vcs_cmd cmd,
			 const char *cluster, u64 request, u32 nodeid)
{
	struct sk_buff *skb;
	void *hdr;

	skb = genlmsg_new(GENLMSG_DEFAULT_SIZE, GFP_NOIO);
	if (!skb) {
		genl_set_err(&vcs_genl_family, net, 0, VCS_NL_GROUP_FENCE,
			     -ENOBUFS);
		return;
	}
	hdr = genlmsg_put(skb, 0, 0, &vcs_genl_family, 0, cmd);
	if (!hdr || nla_put_string(skb, VCS_A_CLUSTER, cluster) ||
	    put_u64(skb, VCS_A_REQUEST, request) ||
	    nla_put_u32(skb, VCS_A_NODEID, nodeid)) {
		nlmsg_free(skb);
		return;
	}
	genlmsg_end(skb, hdr);
	genlmsg_multicast_netns(&vcs_genl_family, net, skb, 0,
				VCS_NL_GROUP_FENCE, GFP_NOIO);
}

static void vcs_nl_fence_ready(struct net *net, const char *cluster, u64 request, u32 nodeid)
{
	tell_daemons(net, VCS_CMD_FENCE_READY, cluster, request, nodeid);
}

static void vcs_nl_fence_cancelled(struct net *net, const char *cluster, u64 request, u32 nodeid)
{
	tell_daemons(net, VCS_CMD_FENCE_CANCELLED, cluster, request, nodeid);
}

static bool vcs_nl_fence_listeners(struct net *net)
{
	return genl_has_listeners(&vcs_genl_family, net,
				  VCS_NL_GROUP_FENCE) > 0;
}

static void uevent(struct vcs_cluster *cluster, const char *event,
		   const char *value)
{
	char event_env[32], cluster_env[VCS_NAME_MAX + 16], value_env[48];
	char *env[4] = { event_env, cluster_env, value_env, NULL };

	snprintf(event_env, sizeof(event_env), "VCS_EVENT=%s", event);
	snprintf(cluster_env, sizeof(cluster_env), "VCS_CLUSTER=%s",
		 cluster->name);
	strscpy(value_env, value, sizeof(value_env));
	kobject_uevent_env(&cluster->kobj, KOBJ_CHANGE, env);
}

/* @kinds: of the events that there were, as bits */
static void uevents(struct vcs_cluster *cluster, unsigned long kinds)
{
	char state[48], generation[48] = "VCS_GENERATION=0", quorate[48];
	const struct vcs_view *view;

	mutex_lock(&cluster->lock);
	view = vcs_view_locked(cluster);
	snprintf(state, sizeof(state), "VCS_STATE=%s",
		 vcs_state_str(cluster->state));
	if (view)
		snprintf(generation, sizeof(generation), "VCS_GENERATION=%llu",
			 view->generation);
	snprintf(quorate, sizeof(quorate), "VCS_QUORATE=%d",
		 cluster->quorate);
	mutex_unlock(&cluster->lock);

	if (test_bit(VCS_EVENT_CLUSTER_STATE, &kinds))
		uevent(cluster, "state", state);
	if (test_bit(VCS_EVENT_VIEW, &kinds))
		uevent(cluster, "view", generation);
	if (test_bit(VCS_EVENT_QUORUM, &kinds))
		uevent(cluster, "quorum", quorate);
}

static void notify_work(struct work_struct *work)
{
	struct vcs_cluster *cluster = container_of(to_delayed_work(work),
						   struct vcs_cluster,
						   notify.work);
	unsigned int noio = memalloc_noio_save();
	unsigned long pending = vcs_events_take(cluster), kinds = 0;

	if (test_bit(VCS_PENDING_FACTS, &pending))
		kinds = vcs_nl_send_facts(cluster);
	if (test_bit(VCS_PENDING_LOG, &pending))
		vcs_nl_send_log(cluster);
	if (test_bit(VCS_PENDING_SYSFS, &pending))
		vcs_sysfs_sync(cluster);
	if (kinds)
		uevents(cluster, kinds);

	memalloc_noio_restore(noio);
	vcs_cluster_put(cluster);
}

static void set_open(struct vcs_notify *notify, bool open)
{
	spin_lock_irq(&notify->lock);
	WRITE_ONCE(notify->open, open);
	spin_unlock_irq(&notify->lock);
}

static void cluster_init(struct vcs_cluster *cluster)
{
	spin_lock_init(&cluster->notify.lock);
	INIT_DELAYED_WORK(&cluster->notify.work, notify_work);
	vcs_sysfs_cluster_init(cluster);
}

static int cluster_add(struct vcs_cluster *cluster)
{
	int err = vcs_sysfs_cluster_add(cluster);

	if (!err)
		set_open(&cluster->notify, true);
	return err;
}

static void cluster_del(struct vcs_cluster *cluster)
{
	flush_delayed_work(&cluster->notify.work);
	set_open(&cluster->notify, false);
	if (cancel_delayed_work_sync(&cluster->notify.work))
		vcs_cluster_put(cluster);
	vcs_sysfs_cluster_del(cluster);
}

static const struct vcs_observer observer = {
	.cluster_init = cluster_init,
	.cluster_add = cluster_add,
	.cluster_del = cluster_del,
	.provider_joined = vcs_debug_add,
	.provider_leaves = vcs_debug_del,
	.providers_changed = vcs_sysfs_providers_changed,
	.fence_ready = vcs_nl_fence_ready,
	.fence_cancelled = vcs_nl_fence_cancelled,
	.fence_listeners = vcs_nl_fence_listeners,
	.listener_ready = vcs_nl_listener_ready,
};

int vcs_notify_start(void)
{
	int err = vcs_sysfs_start();

	if (err)
		return err;
	vcs_debug_start();
	vcs_observer_set(&observer);
	return 0;
}

void vcs_notify_stop(void)
{
	vcs_debug_stop();
	vcs_sysfs_stop();
}
