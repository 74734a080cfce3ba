// SPDX-License-Identifier: GPL-2.0-only
/*
 * Request checks that the generated netlink policies cannot express: string syntax, required
 * attributes, and the existence of the named cluster. The command handlers do not repeat these
 * checks. No state, no locks.
 */
#include <linux/ctype.h>
#include <linux/stringify.h>
#include "netlink.h"
#include "membership/leave.h"

/* Constraints on a string attribute, and the error message for each violation. */
struct string_rule {
	size_t max;
	bool (*allowed)(char c);
	const char *bad_length;
	const char *bad_char;
	bool nonempty;
};

static bool is_name_char(char c)
{
	return isascii(c) && (isalnum(c) || strchr("._-", c));
}

static bool is_listener_name_char(char c)
{
	return is_name_char(c) || c == ':';
}

static bool is_provider_name_char(char c)
{
	return isascii(c) && (islower(c) || isdigit(c) || strchr("_-", c));
}

/* Returns true unless @c is a control character. Bytes above 127 are allowed, for UTF-8. */
static bool is_text_char(char c)
{
	return (unsigned char)c >= ' ' && c != 0x7f;
}

static const struct string_rule string_rules[VCS_A_MAX + 1] = {
	[VCS_A_CLUSTER] = {
		VCS_NAME_MAX, is_name_char,
		"CLUSTER must be 1 to 31 characters",
		"CLUSTER: use letters, digits, '.', '_' and '-' only", .nonempty = true,
	},
	[VCS_A_PROVIDER] = {
		VCS_NAME_MAX, is_provider_name_char,
		"PROVIDER must be 1 to 31 characters",
		"PROVIDER: use a-z, 0-9, '_' and '-' only", .nonempty = true,
	},
	[VCS_A_OPTIONS] = {
		VCS_OPTIONS_MAX, is_text_char,
		"OPTIONS must be at most " __stringify(VCS_OPTIONS_MAX)
		" characters",
		"OPTIONS: control characters are not allowed",
	},
	[VCS_A_DISKS] = {
		VCS_OPTIONS_MAX, is_text_char,
		"DISKS must be at most " __stringify(VCS_OPTIONS_MAX) " characters",
		"DISKS: control characters are not allowed",
	},
	[VCS_A_LISTENER] = {
		VCS_LISTENER_NAME_MAX, is_listener_name_char,
		"LISTENER must be 1 to 80 characters",
		"LISTENER: use letters, digits, '.', '_', ':' and '-' only", .nonempty = true,
	},
	[VCS_A_WAITING_FOR] = {
		VCS_NAME_MAX, is_listener_name_char,
		"WAITING_FOR must be at most 31 characters",
		"WAITING_FOR: use letters, digits, '.', '_', ':' and '-' only",
	},
	[VCS_A_REASON] = {
		VCS_REASON_MAX, is_text_char,
		"REASON must be at most 127 characters",
		"REASON: control characters are not allowed",
	},
	[VCS_A_TEXT] = {
		VCS_TEXT_MAX, is_text_char,
		"TEXT must be at most 191 characters",
		"TEXT: control characters are not allowed",
	},
};

int vcs_nl_error(struct netlink_ext_ack *extack, const struct nlattr *attr,
		 int err, const char *text)
{
	if (extack) {
		extack->_msg = text;
		extack->bad_attr = attr;
	}
	return err;
}

int vcs_nl_validate_string(const struct nlattr *attr, struct netlink_ext_ack *extack)
{
	const struct string_rule *rule = &string_rules[nla_type(attr)];
	const char *text = nla_data(attr);
	size_t len = strnlen(text, nla_len(attr));
	size_t i;

	if (len + 1 != nla_len(attr))
		return vcs_nl_error(extack, attr, -EINVAL,
				    "string must be NUL-terminated and contain no other NUL");
	if (len > rule->max || (rule->nonempty && !len))
		return vcs_nl_error(extack, attr, -EINVAL, rule->bad_length);
	for (i = 0; i < len; i++)
		if (!rule->allowed(text[i]))
			return vcs_nl_error(extack, attr, -EINVAL, rule->bad_char);
	if (nla_type(attr) == VCS_A_CLUSTER && vcs_cluster_name_is_reserved(text))
		return vcs_nl_error(extack, attr, -EINVAL,
				    "CLUSTER: '.', '..' and 'providers' are reserved; choose another name");
	return 0;
}

static const char *const missing_attr_msgs[VCS_A_MAX + 1] = {
	[VCS_A_CLUSTER] = "CLUSTER is missing: specify the cluster name",
	[VCS_A_PROVIDER] = "PROVIDER is missing: specify the provider name",
	[VCS_A_NODEID] = "NODEID is missing: specify the node ID",
	[VCS_A_ADDRESS] = "ADDRESS is missing: specify the node's address",
	[VCS_A_CONFIG_VERSION] =
		"CONFIG_VERSION is missing: pass the value returned by GET_NODELIST",
	[VCS_A_NR_KEYS] = "NR_KEYS is missing: pass the value returned by GET_NODELIST",
	[VCS_A_INCARNATION] = "INCARNATION is missing: specify the local node's incarnation",
	[VCS_A_REQUEST] = "REQUEST is missing: pass the request ID from FENCE_READY",
	[VCS_A_COOKIE] = "COOKIE is missing: pass the value returned by FENCE_ACCEPT or LISTEN",
	[VCS_A_LISTENER] = "LISTENER is missing: specify the group name",
	[VCS_A_OP] = "OP is missing: specify the listener operation",
	[VCS_A_RECOVERY_SEQ] = "RECOVERY_SEQ is missing: pass the value from the start callback",
	[VCS_A_DIRTY] = "DIRTY is missing: pass 1 if the client has state to recover, or 0",
	[VCS_A_WAITING_FOR] = "WAITING_FOR is missing: specify the wait condition, or \"\"",
	[VCS_A_DATA] = "DATA is missing: specify the message to send",
	[VCS_A_RESULT] = "RESULT is missing: specify the result of the fence agent",
};

int vcs_nl_require_attr(struct nlattr **attrs, struct netlink_ext_ack *extack,
			enum vcs_attr type)
{
	if (attrs && attrs[type])
		return 0;
	NL_SET_ERR_ATTR_MISS(extack, NULL, type);
	return vcs_nl_error(extack, NULL, -EINVAL,
			    missing_attr_msgs[type] ?: "a required attribute is missing");
}

typedef struct vcs_cluster *(*get_fn)(struct net *net, const char *name);

static struct vcs_cluster *get_requested_cluster(struct net *net, struct nlattr **attrs,
						 struct netlink_ext_ack *extack,
						 get_fn get)
{
	struct vcs_cluster *cluster;
	int err;

	err = vcs_nl_require_attr(attrs, extack, VCS_A_CLUSTER);
	if (err)
		return ERR_PTR(err);
	cluster = get(net, nla_data(attrs[VCS_A_CLUSTER]));
	if (cluster)
		return cluster;
	vcs_nl_error(extack, attrs[VCS_A_CLUSTER], -ENOENT,
		     "CLUSTER: no such cluster in this network namespace; see GET_CLUSTER");
	return ERR_PTR(-ENOENT);
}

struct vcs_cluster *vcs_nl_cluster_get(struct net *net, struct nlattr **attrs,
				       struct netlink_ext_ack *extack)
{
	return get_requested_cluster(net, attrs, extack, vcs_cluster_get);
}

struct vcs_cluster *vcs_nl_cluster_get_active_or_ended(struct net *net,
						       struct nlattr **attrs,
						       struct netlink_ext_ack *extack)
{
	return get_requested_cluster(net, attrs, extack, vcs_cluster_get_active_or_ended);
}
