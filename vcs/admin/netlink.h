/* SPDX-License-Identifier: GPL-2.0-only */
/* Shared by the files of the generic netlink family, and by nothing else. */
#ifndef _VCS_NETLINK_H
#define _VCS_NETLINK_H

#include <net/genetlink.h>
#include "core/cluster.h"
#include "core/compat.h"

/* Indices into the family's multicast groups. */
enum vcs_nl_group {
	VCS_NL_GROUP_EVENTS,
	VCS_NL_GROUP_FENCE,
};

extern struct genl_family vcs_genl_family;

int vcs_netlink_start(void);
void vcs_netlink_stop(void);

/* netlink_policy.c: which attributes a command takes, and their values. */
extern const struct nla_policy vcs_empty_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_join_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_node_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_set_table_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_table_stored_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_agent_armed_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_leave_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_cluster_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_clusters_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_fence_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_confirm_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_accept_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_done_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_listen_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_next_policy[VCS_A_MAX + 1];
extern const struct nla_policy vcs_say_policy[VCS_A_MAX + 1];

/* Sets the text and the attribute it is about; returns @err. */
int vcs_nl_refuse(struct netlink_ext_ack *extack, const struct nlattr *attr,
		  int err, const char *text);
/* -EINVAL and a text that names @type when it is not in @attrs. */
int vcs_nl_need(struct nlattr **attrs, struct netlink_ext_ack *extack,
		enum vcs_attr type);
/* The cluster that VCS_A_CLUSTER names, held; an ERR_PTR with its text. */
struct vcs_cluster *vcs_nl_cluster(struct net *net, struct nlattr **attrs,
				   struct netlink_ext_ack *extack);
/* The same, to be shown: where there is none, the one that ended last. */
struct vcs_cluster *vcs_nl_cluster_or_past(struct net *net,
					   struct nlattr **attrs,
					   struct netlink_ext_ack *extack);

/* netlink_event.c */
/* Sends what was stated; returns the kinds of events that there were, as bits. */
unsigned long vcs_nl_send_facts(struct vcs_cluster *cluster);
/* Sends and prints the new entries of the decision log. */
void vcs_nl_send_log(struct vcs_cluster *cluster);
/* For daemons that fence: see struct vcs_observer. */
void vcs_nl_fence_ready(struct net *net, const char *cluster, u64 request,
			u32 nodeid);
void vcs_nl_fence_cancelled(struct net *net, const char *cluster, u64 request,
			    u32 nodeid);
bool vcs_nl_fence_listeners(struct net *net);

/* netlink_join.c */
int vcs_nl_join_doit(struct sk_buff *skb, struct genl_info *info);

/* netlink_table.c */
/* The NODEs of a request: how many, or an error. @nodes is all zero; NULL: count them. */
int vcs_nl_nodes(struct genl_info *info, struct vcs_join_node *nodes, u32 max);
int vcs_nl_get_table(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_set_table(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_table_stored(struct sk_buff *skb, struct genl_info *info);

/* netlink_fill.c */
int vcs_nl_fill_log(struct sk_buff *skb, const struct vcs_log_entry *entry);
int vcs_nl_fill_cluster_locked(struct sk_buff *skb,
			       struct vcs_cluster *cluster);

/* netlink_dump.c */
int vcs_nl_listing_start(struct netlink_callback *cb);
int vcs_nl_listing_dump(struct sk_buff *skb, struct netlink_callback *cb);
int vcs_nl_cluster_doit(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_cluster_start(struct netlink_callback *cb);
int vcs_nl_cluster_dump(struct sk_buff *skb, struct netlink_callback *cb);
int vcs_nl_log_start(struct netlink_callback *cb);
int vcs_nl_log_dump(struct sk_buff *skb, struct netlink_callback *cb);
int vcs_nl_dump_done(struct netlink_callback *cb);

/* netlink_fence.c */
int vcs_nl_fence_accept(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_fence_done(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_fence_start_notifier(void);
void vcs_nl_fence_stop_notifier(void);

/* netlink_user.c */
int vcs_nl_listen(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_listener_next(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_listener_say(struct sk_buff *skb, struct genl_info *info);
int vcs_nl_listener_ready(struct net *net, u32 port, const char *cluster,
			  const char *listener);
int vcs_nl_user_start_notifier(void);
void vcs_nl_user_stop_notifier(void);

#endif /* _VCS_NETLINK_H */
