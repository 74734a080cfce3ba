/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Between the files that handle messages: how they read attributes, and refuse.
 */
#ifndef _VCS_UB_COMMAND_H
#define _VCS_UB_COMMAND_H

#include "bridge.h"

/* command.c */
/* -EINVAL if one of these, UB_A() each, is not there. */
int ub_need_attrs(struct genl_info *info, u64 need);
struct ub_bridge *ub_find_bridge(struct genl_info *info);
u64 ub_owner_of(const struct sock *sk);
void ub_go_on(struct ub_bridge *bridge);

#define UB_A(name)	BIT_ULL(VCS_UB_A_##name)

static inline u32 ub_get_u32(struct genl_info *info, enum vcs_ub_attr attr)
{
	return nla_get_u32(info->attrs[attr]);
}

static inline u64 ub_get_u64(struct genl_info *info, enum vcs_ub_attr attr)
{
	return nla_get_u64(info->attrs[attr]);
}

static inline const struct vcs_uuid *ub_get_lifetime(struct genl_info *info)
{
	return nla_data(info->attrs[VCS_UB_A_UUID]);
}

static inline const char *ub_get_reason(struct genl_info *info)
{
	struct nlattr *attr = info->attrs[VCS_UB_A_REASON];

	return attr ? nla_data(attr) : "";
}

#endif /* _VCS_UB_COMMAND_H */
