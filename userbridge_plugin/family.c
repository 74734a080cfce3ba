// SPDX-License-Identifier: GPL-2.0-only
/* The netlink family, and the syntax of its strings. No state, no locks. */
#include "bridge.h"
#include "vcs/admin/netlink_perm.h"

int vcs_userbridge_nl_validate_string(const struct nlattr *attr, struct netlink_ext_ack *extack)
{
	const char *text = nla_data(attr);
	size_t i, len = strnlen(text, nla_len(attr));

	if (len + 1 != nla_len(attr)) {
		NL_SET_ERR_MSG_ATTR(extack, attr, "a string must end with its only zero byte");
		return -EINVAL;
	}
	for (i = 0; i < len; i++) {
		if ((unsigned char)text[i] < ' ' || text[i] == 0x7f) {
			NL_SET_ERR_MSG_ATTR(extack, attr, "control characters are not allowed");
			return -EINVAL;
		}
	}
	if (len <= VCS_REASON_MAX)
		return 0;
	NL_SET_ERR_MSG_ATTR(extack, attr, "a string must be at most 127 bytes long");
	return -EINVAL;
}

struct genl_family ub_genl_family __ro_after_init = {
	.name = VCS_UB_GENL_NAME,
	.version = VCS_UB_GENL_VERSION,
	.netnsok = true,
	.parallel_ops = true,
	.module = THIS_MODULE,
	.pre_doit = vcs_nl_check_rights,
	.ops = vcs_userbridge_nl_ops,
	.n_ops = ARRAY_SIZE(vcs_userbridge_nl_ops),
};
