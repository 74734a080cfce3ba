// SPDX-License-Identifier: GPL-2.0-only
/* Answers netlink requests from the lines of a scenario, and prints the ones that change state. */
#include <arpa/inet.h>
#include <ctype.h>
#include <err.h>
#include <inttypes.h>
#include <libvcs.h>
#include <netlink/genl/genl.h>
#include "lib/sys/array.h"
#include "fake_kernel.h"
#include "scenario.h"

#define NO_SUCH_CLUSTER "CLUSTER: no such cluster in this network namespace; see GET_CLUSTER"

static const struct {
	const char *name;
	const char *kind;	/* of the lines that answer a query */
} requests[VCS_CMD_MAX + 1] = {
	[VCS_CMD_GET_PROVIDER] = { "get-provider", "provider" },
	[VCS_CMD_GET_CLUSTER] = { "get-cluster", "cluster" },
	[VCS_CMD_GET_NODE] = { "get-node", "member" },
	[VCS_CMD_GET_LISTENER] = { "get-listener", "listener" },
	[VCS_CMD_GET_FENCE] = { "get-fence", "fence" },
	[VCS_CMD_GET_LOG] = { "get-log", "log" },
	[VCS_CMD_GET_GROUP] = { "get-group", "group" },
	[VCS_CMD_GET_NODELIST] = { "get-nodelist", "nodelist" },
	[VCS_CMD_GET_FENCE_METHOD] = { "get-fence-method", "method" },
	[VCS_CMD_JOIN] = { .name = "join" },
	[VCS_CMD_LEAVE] = { .name = "leave" },
	[VCS_CMD_FENCE] = { .name = "fence" },
	[VCS_CMD_FENCE_CONFIRM] = { .name = "fence-confirm" },
	[VCS_CMD_SET_NODELIST] = { .name = "set-nodelist" },
	[VCS_CMD_NODELIST_STORED] = { .name = "nodelist-stored" },
	[VCS_CMD_UNFENCE_DONE] = { .name = "unfence-done" },
	[VCS_CMD_LISTEN] = { .name = "listen" },
	[VCS_CMD_LISTENER_NEXT] = { .name = "listener-next" },
	[VCS_CMD_LISTENER_OP] = { .name = "listener-op" },
};

const struct line *stage;

const struct line *line_next(const struct line *from, const char *kind)
{
	for (; from->kind; from++) {
		if (!strcmp(from->kind, kind))
			return from;
		if (!strcmp(from->kind, "after"))
			break;
	}
	return NULL;
}

const char *line_value(const struct line *line, const char *key)
{
	size_t len = strlen(key);

	for (int i = 0; line && line->words[i]; i++)
		if (!strncmp(line->words[i], key, len) && line->words[i][len] == '=')
			return line->words[i] + len + 1;
	return NULL;
}

static uint32_t enum_value(int attr, const char *name)
{
	for (size_t i = 0; i < vcs_attr_info(attr)->nr_enum_names; i++)
		if (!strcmp(vcs_enum_name(attr, i), name))
			return i;
	if (!isdigit(*name))
		errx(99, "%s has no value \"%s\"", vcs_attr_info(attr)->key, name);
	return atoi(name);
}

static void put_value(struct nl_msg *msg, int attr, const char *value)
{
	bool is_ipv6 = strchr(value, ':');
	uint8_t bytes[64] = {};
	unsigned int byte;
	size_t len = 0;

	switch (vcs_attr_info(attr)->kind) {
	case VCS_KIND_STRING:
		nla_put_string(msg, attr, value);
		break;
	case VCS_KIND_BOOL:
		nla_put_u8(msg, attr, atoi(value));
		break;
	case VCS_KIND_U64:
		nla_put_u64(msg, attr, strtoull(value, NULL, 0));
		break;
	case VCS_KIND_HEX64:
		nla_put_u64(msg, attr, strtoull(value, NULL, 16));
		break;
	case VCS_KIND_ENUM:
		nla_put_u32(msg, attr, enum_value(attr, value));
		break;
	case VCS_KIND_ADDRESS:
		inet_pton(is_ipv6 ? AF_INET6 : AF_INET, value, bytes);
		nla_put(msg, attr, is_ipv6 ? 16 : 4, bytes);
		break;
	case VCS_KIND_BYTES:
		while (len < sizeof(bytes) && sscanf(value + 2 * len, "%2x", &byte) == 1)
			bytes[len++] = byte;
		nla_put(msg, attr, len, bytes);
		break;
	case VCS_KIND_NONE:
		if (attr == VCS_A_PORT)
			nla_put_u16(msg, attr, atoi(value));
		else
			nla_put(msg, attr, strlen(value), value);
		break;
	default:
		nla_put_u32(msg, attr, strtol(value, NULL, 0));
	}
}

/* The value of "links" is ADDRESS/STATE,ADDRESS/STATE,... */
static void put_links(struct nl_msg *msg, const char *links)
{
	uint32_t number = 0;

	for_each_word(link, links, ",") {
		struct nlattr *nest = nla_nest_start(msg, VCS_A_LINK);

		nla_put_u32(msg, VCS_A_LINK_NUMBER, number++);
		put_value(msg, VCS_A_ADDRESS, strsep(&link, "/"));
		put_value(msg, VCS_A_LINK_STATE, link ?: "unknown");
		nla_nest_end(msg, nest);
	}
}

static void put_line(struct nl_msg *msg, const struct line *line)
{
	for (char *const *word = line->words; *word; word++) {
		autofree char *key = strndup(*word, strcspn(*word, "="));
		const char *value = line_value(line, key);
		int attr = VCS_A_MAX;

		while (attr && strcasecmp(vcs_attr_info(attr)->name, key))
			attr--;
		if (attr)
			put_value(msg, attr, value);
		else if (!strcmp(key, "links"))
			put_links(msg, value);
		else
			errx(99, "%s: no netlink attribute is called \"%s\"", line->kind, key);
	}
}

static void push_line(const struct line *line)
{
	struct nl_msg *msg = fake_msg(fake_sent_cmd(), true);

	put_line(msg, line);
	if (fake_sent_cmd() == VCS_CMD_GET_NODELIST) {
		for_each_line(node, "node") {
			struct nlattr *nest = nla_nest_start(msg, VCS_A_NODE);

			put_line(msg, node);
			nla_nest_end(msg, nest);
		}
	}
	fake_push(msg);
}

static void answer_query(const char *kind)
{
	struct nlattr *name = fake_sent_attr(VCS_A_CLUSTER);
	const struct line *cluster = NULL;
	int cmd = fake_sent_cmd();

	for_each_line(line, "cluster") {
		bool has_left = !strcmp(line_value(line, "state"), "left");

		if (name && !nla_strcmp(name, line_value(line, "cluster")))
			cluster = line;
		if (!name && cmd == VCS_CMD_GET_CLUSTER &&
		    has_left == !!fake_sent_attr(VCS_A_ENDED))
			push_line(line);
	}
	if (cmd == VCS_CMD_GET_NODELIST && geteuid())
		return fake_push_error(-EPERM, NULL, 0);
	if (name && !cluster)
		return fake_push_error(-ENOENT, NO_SUCH_CLUSTER, 0);
	if (cmd == VCS_CMD_GET_NODELIST && !line_next(stage, kind))
		return fake_push_error(-EOPNOTSUPP, NULL, 0);
	if (cmd != VCS_CMD_GET_CLUSTER) {
		for_each_line(line, cmd == VCS_CMD_GET_LISTENER && !name ? "unattached" : kind)
			push_line(line);
	} else if (cluster) {
		push_line(cluster);
	}
	fake_push_error(0, NULL, 0);
}

static void print_attr(const struct nlattr *attr)
{
	const struct vcs_attr_info *info = vcs_attr_info(nla_type(attr));
	char address[INET6_ADDRSTRLEN];
	struct nlattr *inner;
	int left;

	putchar(' ');
	for (const char *c = info->name; *c; c++)
		putchar(tolower(*c));
	if (nla_is_nested(attr)) {
		printf(" {");
		nla_for_each_nested(inner, attr, left)
			print_attr(inner);
		printf(" }");
	} else if (info->kind == VCS_KIND_STRING || nla_type(attr) == VCS_A_USER_DATA) {
		printf("=\"%.*s\"", nla_len(attr), (char *)nla_data(attr));
	} else if (info->kind == VCS_KIND_ADDRESS) {
		printf("=%s", inet_ntop(nla_len(attr) == 4 ? AF_INET : AF_INET6, nla_data(attr),
					address, sizeof(address)));
	} else if (info->kind == VCS_KIND_ENUM) {
		printf("=%s", vcs_enum_name(nla_type(attr), nla_get_u32(attr)));
	} else if (nla_len(attr) == sizeof(uint64_t)) {
		printf(info->kind == VCS_KIND_HEX64 ? "=%" PRIx64 : "=%" PRIu64, nla_get_u64(attr));
	} else if (nla_len(attr) == sizeof(uint32_t)) {
		printf("=%u", nla_get_u32(attr));
	} else if (nla_len(attr) == sizeof(uint16_t)) {
		printf("=%u", nla_get_u16(attr));
	}
}

int scenario_refusal(const char *name, const char **text)
{
	for_each_line(line, "refuse")
		if (!strcmp(line_value(line, "request"), name)) {
			*text = line_value(line, "text");
			return atoi(line_value(line, "errno"));
		}
	return 0;
}

void scenario_respond(void)
{
	const char *name = requests[fake_sent_cmd()].name, *kind = requests[fake_sent_cmd()].kind;
	const struct line *next = line_next(stage, "after");
	const char *text = NULL;
	struct nlattr *attr;
	static int count;
	int left;

	if (!name)
		errx(99, "unexpected netlink command %d", fake_sent_cmd());
	int error = scenario_refusal(name, &text);

	if (fake_reply_with_rejection(-scenario_refusal("group", &text)))
		return;
	if (!kind) {
		printf("> %s", name);
		nlmsg_for_each_attr(attr, fake_sent(), GENL_HDRLEN, left)
			print_attr(attr);
		putchar('\n');
	}
	if (kind && !error)
		answer_query(kind);
	else
		fake_push_error(-error, error ? text : NULL, 0);
	if (next && !strcmp(line_value(next, "request"), name) &&
	    ++count == atoi(line_value(next, "count"))) {
		stage = next + 1;
		count = 0;
	}
}
