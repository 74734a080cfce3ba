/* SPDX-License-Identifier: GPL-2.0-only */
/* Internal interfaces of the generic netlink family "vcs". */
#ifndef _VCS_NETLINK_H
#define _VCS_NETLINK_H

#include <net/genetlink.h>
#include "core/cluster.h"
#include "core/compat.h"
#include "genl.h"

/* Indices into the family's multicast groups. */
enum vcs_nl_group {
	VCS_NL_GROUP_EVENTS,
	VCS_NL_GROUP_FENCE,
};

extern struct genl_family vcs_genl_family;

int vcs_netlink_init(void);
void vcs_netlink_exit(void);

static inline int vcs_nl_put_u64(struct sk_buff *skb, enum vcs_attr type, u64 value)
{
	return nla_put_u64_64bit(skb, type, value, VCS_A_PAD);
}

/* Defined in netlink_attr.c */
/* Sets the extack message and the offending attribute, and returns @err. */
int vcs_nl_error(struct netlink_ext_ack *extack, const struct nlattr *attr,
		 int err, const char *text);
/* Returns 0 if @attrs contains attribute @type. Otherwise sets @extack and returns -EINVAL. */
int vcs_nl_require_attr(struct nlattr **attrs, struct netlink_ext_ack *extack,
			enum vcs_attr type);
/* Returns a reference to the cluster named by VCS_A_CLUSTER, or an ERR_PTR() with @extack set. */
struct vcs_cluster *vcs_nl_cluster_get(struct net *net, struct nlattr **attrs,
				       struct netlink_ext_ack *extack);
/* For GET commands: like vcs_nl_cluster_get(), but also finds a cluster this node has left. */
struct vcs_cluster *vcs_nl_cluster_get_active_or_ended(struct net *net,
						       struct nlattr **attrs,
						       struct netlink_ext_ack *extack);

/* Defined in netlink_nodelist.c */
/*
 * Parses the NODE attributes into the zeroed array @nodes, or only counts them if @nodes is NULL.
 * Returns the number of nodes or a negative errno.
 */
int vcs_nl_parse_nodes(struct genl_info *info, struct vcs_nodelist_entry *nodes, u32 max);

/* Defined in netlink_fill.c */
int vcs_nl_fill_log_entry(struct sk_buff *skb, const struct vcs_log_entry *entry);
int vcs_nl_fill_cluster_locked(struct sk_buff *skb, struct vcs_cluster *cluster);

/* Defined in netlink_fence.c */
int vcs_nl_fence_init(void);
void vcs_nl_fence_exit(void);

/* Defined in netlink_listener.c */
int vcs_nl_send_listener_ready(struct net *net, u32 port, const char *cluster,
			       const char *listener);
int vcs_nl_listener_init(void);
void vcs_nl_listener_exit(void);

#endif /* _VCS_NETLINK_H */
