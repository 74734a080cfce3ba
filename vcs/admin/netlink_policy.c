// SPDX-License-Identifier: GPL-2.0-only
/*
 * What each netlink command accepts. Types, lengths and numbers are checked by
 * the netlink core in its strict mode (for JOIN, in its handler), which also
 * refuses attributes that a command does not list, and points to the attribute.
 * Texts are checked here, so that a refusal says what would be right. Behind
 * this boundary the values are trusted. No state, no locks.
 *
 * Only strings and binaries may have a function in their policy: where a range
 * is asked for, the netlink core takes its pointer for the limits.
 */
#include <linux/ctype.h>
#include <linux/stringify.h>
#include "netlink.h"
#include "cluster/past.h"
#include "vcs_address.h"

/* What a text attribute may be, and what is said when it is not. */
struct text_rule {
	size_t max;
	bool (*allowed)(char c);
	const char *bad_length;
	const char *bad_char;
};

static bool name_char(char c)
{
	return isascii(c) && (isalnum(c) || strchr("._-", c));
}

static bool listener_char(char c)
{
	return name_char(c) || c == ':';
}

static bool provider_char(char c)
{
	return isascii(c) && (islower(c) || isdigit(c) || strchr("_-", c));
}

/* Bytes above 127 may be UTF-8 and go through. */
static bool text_char(char c)
{
	return (unsigned char)c >= ' ' && c != 0x7f;
}

static const struct text_rule text_rules[VCS_A_MAX + 1] = {
	[VCS_A_CLUSTER] = {
		VCS_NAME_MAX, name_char,
		"CLUSTER must be 1 to 31 characters and a zero byte",
		"CLUSTER: use letters, digits, '.', '_' and '-' only",
	},
	[VCS_A_PROVIDER] = {
		VCS_NAME_MAX, provider_char,
		"PROVIDER must be 1 to 31 characters and a zero byte",
		"PROVIDER: use a-z, 0-9, '_' and '-' only",
	},
	[VCS_A_OPTIONS] = {
		VCS_OPTIONS_MAX, text_char,
		"OPTIONS must be at most " __stringify(VCS_OPTIONS_MAX)
		" characters and a zero byte",
		"OPTIONS: control characters are refused",
	},
	[VCS_A_LISTENER] = {
		VCS_LISTENER_NAME_MAX, listener_char,
		"LISTENER must be 1 to 80 characters and a zero byte",
		"LISTENER: use letters, digits, '.', '_', ':' and '-' only",
	},
	[VCS_A_WAITING_FOR] = {
		VCS_NAME_MAX, listener_char,
		"WAITING_FOR must be at most 31 characters and a zero byte",
		"WAITING_FOR: use letters, digits, '.', '_', ':' and '-' only",
	},
	[VCS_A_REASON] = {
		VCS_REASON_MAX, text_char,
		"REASON must be at most 127 characters and a zero byte",
		"REASON: control characters are refused",
	},
	[VCS_A_TEXT] = {
		VCS_TEXT_MAX, text_char,
		"TEXT must be at most 191 characters and a zero byte",
		"TEXT: control characters are refused",
	},
};

int vcs_nl_refuse(struct netlink_ext_ack *extack, const struct nlattr *attr,
		  int err, const char *text)
{
	if (extack) {
		extack->_msg = text;
		extack->bad_attr = attr;
	}
	return err;
}

static int check_text(const struct nlattr *attr,
		      struct netlink_ext_ack *extack)
{
	const struct text_rule *rule = &text_rules[nla_type(attr)];
	const char *text = nla_data(attr);
	size_t len = strnlen(text, nla_len(attr));
	size_t i;

	if (len + 1 != nla_len(attr) || len > rule->max)
		return vcs_nl_refuse(extack, attr, -EINVAL, rule->bad_length);
	for (i = 0; i < len; i++)
		if (!rule->allowed(text[i]))
			return vcs_nl_refuse(extack, attr, -EINVAL,
					     rule->bad_char);
	return 0;
}

static int check_name(const struct nlattr *attr,
		      struct netlink_ext_ack *extack)
{
	const char *name = nla_data(attr);
	int err = check_text(attr, extack);

	if (err)
		return err;
	if (!*name)
		return vcs_nl_refuse(extack, attr, -EINVAL,
				     text_rules[nla_type(attr)].bad_length);
	if (!strcmp(name, ".") || !strcmp(name, "..") ||
	    !strcmp(name, "providers"))
		return vcs_nl_refuse(extack, attr, -EINVAL,
				     "CLUSTER: '.', '..' and 'providers' are reserved; choose another name");
	return 0;
}

static int check_provider(const struct nlattr *attr,
			  struct netlink_ext_ack *extack)
{
	const char *name = nla_data(attr);
	int err = check_text(attr, extack);

	if (!err && !*name)
		err = vcs_nl_refuse(extack, attr, -EINVAL,
				    text_rules[VCS_A_PROVIDER].bad_length);
	return err;
}

static int check_key(const struct nlattr *attr,
		     struct netlink_ext_ack *extack)
{
	if (nla_len(attr) != VCS_KEY_LEN)
		return vcs_nl_refuse(extack, attr, -EINVAL,
				     "KEY must be exactly 32 bytes");
	return 0;
}

static int check_listener(const struct nlattr *attr,
			  struct netlink_ext_ack *extack)
{
	int err = check_text(attr, extack);

	if (!err && !*(const char *)nla_data(attr))
		err = vcs_nl_refuse(extack, attr, -EINVAL,
				    text_rules[VCS_A_LISTENER].bad_length);
	return err;
}

static int check_message(const struct nlattr *attr,
			 struct netlink_ext_ack *extack)
{
	if (!nla_len(attr) || nla_len(attr) > VCS_MESSAGE_MAX)
		return vcs_nl_refuse(extack, attr, -EINVAL,
				     "DATA must be 1 to 900 bytes");
	return 0;
}

/* Not const: newer kernels alone take it so. */
static struct netlink_range_validation timeout_range = {
	.max = VCS_FENCE_TIMEOUT_MAX_MS,
};

/* A busy machine may keep a healthy program waiting. */
static struct netlink_range_validation silence_range = {
	.min = 1000,
	.max = VCS_FENCE_TIMEOUT_MAX_MS,
};

/* The generator takes COMMAND_ATTRIBUTE_RULE, else ATTRIBUTE_RULE, else the plain type. */
#define CLUSTER_RULE		NLA_POLICY_VALIDATE_FN(NLA_STRING, check_name)
#define PROVIDER_RULE		NLA_POLICY_VALIDATE_FN(NLA_STRING, check_provider)
#define LISTENER_RULE		NLA_POLICY_VALIDATE_FN(NLA_STRING, check_listener)
#define TEXT_RULE		NLA_POLICY_VALIDATE_FN(NLA_STRING, check_text)
#define OPTIONS_RULE		TEXT_RULE
#define REASON_RULE		TEXT_RULE
#define WAITING_FOR_RULE	TEXT_RULE
#define KEY_RULE		NLA_POLICY_VALIDATE_FN(NLA_BINARY, check_key)
#define DATA_RULE		NLA_POLICY_VALIDATE_FN(NLA_BINARY, check_message)
#define IMAGE_RULE		{ .type = NLA_BINARY, .len = VCS_IMAGE_MAX }
#define NOTES_RULE		{ .type = NLA_BINARY, .len = VCS_NOTES_MAX }
#define NODE_RULE		NLA_POLICY_NESTED(vcs_node_policy)
#define NODEID_RULE		NLA_POLICY_MIN(NLA_U32, 1)
#define NR_KEYS_RULE		NLA_POLICY_RANGE(NLA_U32, 1, 2)
#define IN_USE_RULE		NLA_POLICY_MAX(NLA_U32, 1)
#define STATE_RULE		NLA_POLICY_RANGE(NLA_U32, VCS_CLUSTER_LEFT, VCS_CLUSTER_LEFT)
#define LEVEL_RULE		NLA_POLICY_MAX(NLA_U32, VCS_LEVEL_USER)
#define WORD_RULE		NLA_POLICY_MAX(NLA_U32, VCS_WORD_WAITS)
#define RESULT_RULE		NLA_POLICY_MAX(NLA_U32, VCS_FENCE_STORAGE)
#define LISTEN_RESULT_RULE	NLA_POLICY_RANGE(NLA_U32, VCS_FENCE_SUCCESS, VCS_FENCE_STORAGE)
#define TIMEOUT_MS_RULE		NLA_POLICY_FULL_RANGE(NLA_U32, &timeout_range)
#define LISTEN_TIMEOUT_MS_RULE	NLA_POLICY_FULL_RANGE(NLA_U32, &silence_range)

/*
 * Lets everything through to JOIN, which parses for itself, and nothing to a strict
 * command. One without a policy gets a table of two entries from the kernel, and
 * Linux 7.2 looks for our attributes behind its end.
 */
const struct nla_policy vcs_empty_policy[VCS_A_MAX + 1];

const struct nla_policy vcs_node_policy[VCS_A_MAX + 1] = {
	[VCS_A_NODEID] = NODEID_RULE,
	[VCS_A_ADDRESS] = NLA_POLICY_VALIDATE_FN(NLA_BINARY, vcs_address_check),
	[VCS_A_PORT] = NLA_POLICY_MIN(NLA_U16, 1),
	[VCS_A_VOTES] = { .type = NLA_U32 },
	[VCS_A_STANDING] = NLA_POLICY_MAX(NLA_U32, VCS_STANDING_GONE),
};

const struct nla_policy vcs_join_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "join" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_PROVIDER] = PROVIDER_RULE,
	[VCS_A_OPTIONS] = OPTIONS_RULE,
	[VCS_A_KEY] = KEY_RULE,
	[VCS_A_NODE] = NODE_RULE,
	[VCS_A_IMAGE] = IMAGE_RULE,
};

const struct nla_policy vcs_set_table_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "set-table" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_TABLE] = { .type = NLA_U64 },
	[VCS_A_TWO_NODE] = { .type = NLA_FLAG },
	[VCS_A_DELAY_MS] = { .type = NLA_U32 },
	[VCS_A_NR_KEYS] = NR_KEYS_RULE,
	[VCS_A_NOTES] = NOTES_RULE,
	[VCS_A_NODE] = NODE_RULE,
	[VCS_A_FORCE] = { .type = NLA_FLAG },
};

const struct nla_policy vcs_agent_armed_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "agent-armed" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_INCARNATION] = { .type = NLA_U64 },
};

const struct nla_policy vcs_table_stored_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "table-stored" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_TABLE] = { .type = NLA_U64 },
};

const struct nla_policy vcs_leave_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "leave" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_FORCE] = { .type = NLA_FLAG },
};

const struct nla_policy vcs_cluster_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "get-node" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
};

/* Of those that are over there is a list of its own. */
const struct nla_policy vcs_clusters_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "get-cluster" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_STATE] = STATE_RULE,
};

const struct nla_policy vcs_fence_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "fence" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_NODEID] = NODEID_RULE,
	[VCS_A_INCARNATION] = { .type = NLA_U64 },
	[VCS_A_REASON] = REASON_RULE,
};

const struct nla_policy vcs_confirm_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "fence-confirm" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_NODEID] = NODEID_RULE,
	[VCS_A_INCARNATION] = { .type = NLA_U64 },
};

const struct nla_policy vcs_accept_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "fence-accept" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_REQUEST] = { .type = NLA_U64 },
	[VCS_A_TIMEOUT_MS] = TIMEOUT_MS_RULE,
};

const struct nla_policy vcs_done_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "fence-done" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_REQUEST] = { .type = NLA_U64 },
	[VCS_A_COOKIE] = { .type = NLA_U64 },
	[VCS_A_RESULT] = RESULT_RULE,
	[VCS_A_TEXT] = TEXT_RULE,
};

const struct nla_policy vcs_listen_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "listen" */
	[VCS_A_CLUSTER] = CLUSTER_RULE,
	[VCS_A_LISTENER] = LISTENER_RULE,
	[VCS_A_LEVEL] = LEVEL_RULE,
	[VCS_A_RESULT] = LISTEN_RESULT_RULE,
	[VCS_A_TIMEOUT_MS] = LISTEN_TIMEOUT_MS_RULE,
	[VCS_A_IN_USE] = IN_USE_RULE,
	[VCS_A_CANNOT_STOP] = { .type = NLA_FLAG },
};

const struct nla_policy vcs_next_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "listener-next" */
	[VCS_A_COOKIE] = { .type = NLA_U64 },
	[VCS_A_REQUEST] = { .type = NLA_U64 },
};

const struct nla_policy vcs_say_policy[VCS_A_MAX + 1] = {
	/* scripts/netlink-generate: "listener-say" */
	[VCS_A_COOKIE] = { .type = NLA_U64 },
	[VCS_A_WORD] = WORD_RULE,
	[VCS_A_ROUND] = { .type = NLA_U64 },
	[VCS_A_DATA] = DATA_RULE,
	[VCS_A_IN_USE] = IN_USE_RULE,
	[VCS_A_WAITING_FOR] = WAITING_FOR_RULE,
};

static const char *missing_text(enum vcs_attr type)
{
	switch (type) {
	case VCS_A_CLUSTER:
		return "CLUSTER is missing: give the name of the cluster";
	case VCS_A_PROVIDER:
		return "PROVIDER is missing: give the name of a provider";
	case VCS_A_NODEID:
		return "NODEID is missing: say which node";
	case VCS_A_ADDRESS:
		return "ADDRESS is missing: say where the node is";
	case VCS_A_TABLE:
		return "TABLE is missing: give the number that GET_TABLE returned";
	case VCS_A_NR_KEYS:
		return "NR_KEYS is missing: give what GET_TABLE returned";
	case VCS_A_INCARNATION:
		return "INCARNATION is missing: give that of this node";
	case VCS_A_REQUEST:
		return "REQUEST is missing: give the id that was announced";
	case VCS_A_COOKIE:
		return "COOKIE is missing: give what FENCE_ACCEPT or LISTEN returned";
	case VCS_A_LISTENER:
		return "LISTENER is missing: give the name of the group";
	case VCS_A_WORD:
		return "WORD is missing: say what the listener has to say";
	case VCS_A_ROUND:
		return "ROUND is missing: say which start is done";
	case VCS_A_IN_USE:
		return "IN_USE is missing: say whether the member holds something";
	case VCS_A_WAITING_FOR:
		return "WAITING_FOR is missing: say for what, or \"\"";
	case VCS_A_DATA:
		return "DATA is missing: give the message";
	case VCS_A_RESULT:
		return "RESULT is missing: say what the agent achieved";
	default:
		return "a required attribute is missing";
	}
}

int vcs_nl_need(struct nlattr **attrs, struct netlink_ext_ack *extack,
		enum vcs_attr type)
{
	if (attrs && attrs[type])
		return 0;
	NL_SET_ERR_ATTR_MISS(extack, NULL, type);
	return vcs_nl_refuse(extack, NULL, -EINVAL, missing_text(type));
}

typedef struct vcs_cluster *(*get_fn)(struct net *net, const char *name);

static struct vcs_cluster *find_cluster(struct net *net, struct nlattr **attrs,
					struct netlink_ext_ack *extack,
					get_fn get)
{
	struct vcs_cluster *cluster;
	int err;

	err = vcs_nl_need(attrs, extack, VCS_A_CLUSTER);
	if (err)
		return ERR_PTR(err);
	cluster = get(net, nla_data(attrs[VCS_A_CLUSTER]));
	if (cluster)
		return cluster;
	vcs_nl_refuse(extack, attrs[VCS_A_CLUSTER], -ENOENT,
		      "CLUSTER: no cluster of this name in this network namespace; GET_CLUSTER lists them");
	return ERR_PTR(-ENOENT);
}

struct vcs_cluster *vcs_nl_cluster(struct net *net, struct nlattr **attrs,
				   struct netlink_ext_ack *extack)
{
	return find_cluster(net, attrs, extack, vcs_cluster_get);
}

struct vcs_cluster *vcs_nl_cluster_or_past(struct net *net,
					   struct nlattr **attrs,
					   struct netlink_ext_ack *extack)
{
	return find_cluster(net, attrs, extack, vcs_past_get);
}
