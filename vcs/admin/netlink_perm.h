/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Permission check for netlink commands that change state. Misusing these commands can make the
 * cluster treat a node as fenced although that node is still writing. CAP_NET_ADMIN is not
 * sufficient, because containers on the host network often have that capability, so CAP_SYS_ADMIN
 * is required as well.
 */
#ifndef _VCS_NETLINK_PERM_H
#define _VCS_NETLINK_PERM_H

#include <linux/capability.h>
#include <linux/netlink.h>
#include "core/compat.h"

/* pre_doit hook: requires CAP_SYS_ADMIN. Genetlink has already checked CAP_NET_ADMIN. */
static inline int vcs_nl_check_perm(const struct vcs_genl_op *op,
				    struct sk_buff *skb,
				    struct genl_info *info)
{
	if (!(op->flags & GENL_ADMIN_PERM) ||
	    netlink_capable(skb, CAP_SYS_ADMIN))
		return 0;
	GENL_SET_ERR_MSG(info,
			 "requires CAP_SYS_ADMIN and CAP_NET_ADMIN in the initial user namespace");
	return -EPERM;
}

#endif /* _VCS_NETLINK_PERM_H */
