// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink encoding of a cluster's status and of log entries.
 *
 * Locking: the caller holds cluster.lock, so each status message is a consistent snapshot. Log
 * entries are copies and need no lock.
 */
#include "core/view.h"
#include "fence/unfence.h"
#include "listener/listener.h"
#include "membership/state.h"
#include "netlink.h"
#include "msg/msg.h"

#define WAITING_LEN (VCS_LISTENER_NAME_MAX + 16)

static void get_listener_wait_reason(struct vcs_cluster *cluster, char *text)
{
	struct vcs_listener_info info;
	u32 i;

	for (i = 0; !vcs_listener_get_info_locked(cluster, i, &info); i++) {
		if (info.waiting_for[0]) {
			strscpy(text, info.waiting_for, WAITING_LEN);
			return;
		}
	}
}

/* Returns the lowest node ID among the suspect members, or 0 if no member is suspect. */
static u32 first_suspect_nodeid_locked(struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	unsigned long index;

	if (!view || !cluster->suspects)
		return 0;
	index = find_first_bit(cluster->suspects, view->nr_members);
	return index < view->nr_members ? view->members[index].nodeid : 0;
}

/*
 * Writes what the cluster is waiting for, such as "quorum", to @text. Writes an empty string if the
 * cluster is not waiting.
 */
static void get_cluster_wait_reason_locked(struct vcs_cluster *cluster, char *text)
{
	u32 suspect = first_suspect_nodeid_locked(cluster);

	text[0] = '\0';
	switch (cluster->state) {
	case VCS_CLUSTER_LOADING:
		snprintf(text, WAITING_LEN, "module:vcs-provider-%s",
			 cluster->provider_name);
		break;
	case VCS_CLUSTER_JOINING:
		strscpy(text, "view", WAITING_LEN);
		break;
	case VCS_CLUSTER_SUSPENDED:
		strscpy(text, "provider", WAITING_LEN);
		break;
	case VCS_CLUSTER_EVICTED:
	case VCS_CLUSTER_LEAVING:
		if (vcs_listeners_nr_stateful_locked(cluster))
			strscpy(text, "listeners", WAITING_LEN);
		break;
	case VCS_CLUSTER_MEMBER:
		if (!cluster->quorate)
			strscpy(text, "quorum", WAITING_LEN);
		else if (suspect)
			snprintf(text, WAITING_LEN, "heartbeat:%u", suspect);
		else if (!vcs_sync_is_done_locked(cluster))
			strscpy(text, "sync", WAITING_LEN);
		else if (vcs_unfence_pending_method_locked(cluster))
			snprintf(text, WAITING_LEN, "unfence:%s",
				 vcs_unfence_pending_method_locked(cluster));
		else
			get_listener_wait_reason(cluster, text);
		break;
	case VCS_CLUSTER_LEFT:
		break;
	}
}

static int put_view_attrs(struct sk_buff *skb, const struct vcs_view *view)
{
	if (nla_put(skb, VCS_A_UUID, VCS_UUID_LEN, view->uuid.id) ||
	    vcs_nl_put_u64(skb, VCS_A_GENERATION, view->generation) ||
	    nla_put_u32(skb, VCS_A_TOTAL_VOTES, vcs_view_sum_votes(view)) ||
	    nla_put_u32(skb, VCS_A_EXPECTED_VOTES, view->expected_votes) ||
	    nla_put_u32(skb, VCS_A_QUORUM, view->quorum) ||
	    (view->tie_breaker && nla_put_u32(skb, VCS_A_TIE_BREAKER, view->tie_breaker)) ||
	    nla_put_u32(skb, VCS_A_NR_MEMBERS, view->nr_members))
		return -EMSGSIZE;
	return 0;
}

int vcs_nl_fill_cluster_locked(struct sk_buff *skb, struct vcs_cluster *cluster)
{
	const struct vcs_view *view = vcs_current_view_locked(cluster);
	u64 left = vcs_provider_grace_left_ms_locked(cluster);
	char waiting[WAITING_LEN];

	get_cluster_wait_reason_locked(cluster, waiting);
	if (nla_put_string(skb, VCS_A_CLUSTER, cluster->name) ||
	    nla_put_string(skb, VCS_A_PROVIDER, cluster->provider_name) ||
	    nla_put_u32(skb, VCS_A_STATE, cluster->state) ||
	    vcs_nl_put_u64(skb, VCS_A_TIME_NS, cluster->state_time_ns) ||
	    nla_put_string(skb, VCS_A_REASON, cluster->state_reason) ||
	    nla_put_u8(skb, VCS_A_QUORATE, cluster->quorate) ||
	    nla_put_string(skb, VCS_A_QUORUM_REASON, vcs_quorum_reason_locked(cluster)) ||
	    nla_put_u32(skb, VCS_A_LOCAL_NODE, cluster->local_nodeid) ||
	    vcs_nl_put_u64(skb, VCS_A_INCARNATION, cluster->incarnation) ||
	    nla_put_s32(skb, VCS_A_ERROR, cluster->error) ||
	    nla_put_string(skb, VCS_A_WAITING_FOR, waiting) ||
	    nla_put_u32(skb, VCS_A_CALLBACK_TIMEOUT_MS, cluster->options.callback_timeout_ms) ||
	    nla_put_u32(skb, VCS_A_FAILURE_TIMEOUT_MS, READ_ONCE(cluster->detection_ms)) ||
	    (vcs_needs_agent_unfence_locked(cluster) &&
	     nla_put_flag(skb, VCS_A_AGENT_UNFENCE_PENDING)) ||
	    (left && vcs_nl_put_u64(skb, VCS_A_GRACE_LEFT_MS, left)))
		return -EMSGSIZE;
	return view ? put_view_attrs(skb, view) : 0;
}

int vcs_nl_fill_log_entry(struct sk_buff *skb, const struct vcs_log_entry *entry)
{
	if (vcs_nl_put_u64(skb, VCS_A_LOG_SEQ, entry->seq) ||
	    vcs_nl_put_u64(skb, VCS_A_TIME_NS, entry->time_ns) ||
	    nla_put_u32(skb, VCS_A_LOG_CODE, entry->code) ||
	    nla_put_u32(skb, VCS_A_NODEID, entry->nodeid) ||
	    vcs_nl_put_u64(skb, VCS_A_INCARNATION, entry->incarnation) ||
	    vcs_nl_put_u64(skb, VCS_A_GENERATION, entry->generation) ||
	    nla_put_string(skb, VCS_A_TEXT, entry->text))
		return -EMSGSIZE;
	return 0;
}
