// SPDX-License-Identifier: GPL-2.0-only
/*
 * Events to the netlink groups "events" and "fence". Best effort: what could not
 * be sent leaves a gap in the sequence, which tells listeners to dump again.
 *
 * Locking: the notify work sends what belongs to a cluster, and the namespace is
 * there while it runs. vcs_net.event_lock makes the order of the sequence
 * numbers the order of delivery.
 */
#include <net/sock.h>

#include "core/event.h"
#include "netlink.h"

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

unsigned long vcs_nl_send_facts(struct vcs_cluster *cluster)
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

void vcs_nl_send_log(struct vcs_cluster *cluster)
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

void vcs_nl_fence_ready(struct net *net, const char *cluster, u64 request,
			u32 nodeid)
{
	tell_daemons(net, VCS_CMD_FENCE_READY, cluster, request, nodeid);
}

void vcs_nl_fence_cancelled(struct net *net, const char *cluster, u64 request,
			    u32 nodeid)
{
	tell_daemons(net, VCS_CMD_FENCE_CANCELLED, cluster, request, nodeid);
}

bool vcs_nl_fence_listeners(struct net *net)
{
	return genl_has_listeners(&vcs_genl_family, net,
				  VCS_NL_GROUP_FENCE) > 0;
}
