// SPDX-License-Identifier: GPL-2.0-only
/*
 * The rules of a join, applied to NAME.conf. They are not part of conf_read(), because a member
 * must still be able to fence and to store a nodelist after someone has mistyped an option.
 */
#include <stdarg.h>
#include "../../../include/vcs_disk_list.h"
#include "../../../include/vcs_join_rules.h"
#include "join_check.h"

/* The longest options that vcsctl adds to those in the file. */
#define ADDED_OPTIONS \
	"nodeid=2147483647,machine_id=0123456789abcdef0123456789abcdef,profile=virtual," \
	"fence=reserve+upcall+manual,unfence_agent=1,wait_for_all=1,disks="

struct join_check {
	const struct conf *conf;
	/* The core, and the provider unless it was installed separately. */
	unsigned int owners;
	void (*report)(void *arg, const char *message);
	void *arg;
};

/* @line is 0 if the error is not in one line. */
[[gnu::format(printf, 3, 4)]]
static void refuse(const struct join_check *check, int line, const char *fmt, ...)
{
	char message[INI_FILE_ERROR_MAX];
	int len = snprintf(message, sizeof(message), line ? "%.200s:%d: " : "%.200s: ",
			   check->conf->path, line);
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(message + len, sizeof(message) - len, fmt, ap);
	va_end(ap);
	check->report(check->arg, message);
}

static void check_option(const struct join_check *check, const struct conf_option *option)
{
	const struct vcs_option_rule *rule = vcs_option_rule(check->owners, option->text);
	char methods[VCS_FENCE_METHODS_MAX][VCS_NAME_MAX + 1];
	const char *text = option->text, *value = strchr(text, '=') + 1;
	int key_len = value - 1 - text;
	unsigned int number;

	if (option == conf_option(check->conf, "fence")) {
		if (!vcs_fence_methods_parse(methods, value))
			refuse(check, option->line,
			       "fence: expected up to %d different methods, joined by +, as in upcall+manual",
			       VCS_FENCE_METHODS_MAX);
	} else if (rule) {
		if (vcs_option_parse(rule, text, &number))
			return;
		if (rule->words)
			refuse(check, option->line, "%s: expected %s, not \"%.40s\"", rule->name,
			       rule->words, value);
		else
			refuse(check, option->line,
			       "%s: expected a number from %u to %u, not \"%.40s\"", rule->name,
			       rule->min, rule->max, value);
	} else if (check->owners != VCS_OWNER_CORE) {
		refuse(check, option->line, "unknown option \"%.*s\" in [cluster]; %s", key_len,
		       text, option == conf_option(check->conf, "failure_timeout") ?
		       "delete the line, and use \"vcsctl cluster set\" instead" :
		       vcs_option_rule(~0U, text) ?
		       "it belongs to another provider, so delete the line" :
		       "correct or delete the line; see vcs-cluster.conf(5)");
	}
}

/* Returns the option @key if it is set to a valid number, and stores that in *@number. */
static const struct conf_option *find_number(const struct join_check *check, const char *key,
					     unsigned int *number)
{
	const struct conf_option *option = conf_option(check->conf, key);

	if (!option ||
	    !vcs_option_parse(vcs_option_rule(check->owners, option->text), option->text, number))
		return NULL;
	return option;
}

static bool address_is_unicast(const struct link_addr *link)
{
	const struct in6_addr *addr = &link->addr;

	if (link->family == AF_INET)
		return addr->s6_addr[0] && !IN_MULTICAST(ntohl(addr->s6_addr32[0])) &&
		       addr->s6_addr32[0] != INADDR_BROADCAST;
	return !IN6_IS_ADDR_UNSPECIFIED(addr) && !IN6_IS_ADDR_MULTICAST(addr) &&
	       !IN6_IS_ADDR_LINKLOCAL(addr) && !IN6_IS_ADDR_V4MAPPED(addr);
}

static void check_cman_node(const struct join_check *check, const struct cluster_node *node)
{
	uint16_t port = conf_port(check->conf);

	for_each_of(link, node->links) {
		if (link->family && !address_is_unicast(link))
			refuse(check, node->line,
			       "%s cannot use %s; use a unicast address that is not IPv6 link-local or IPv4-mapped",
			       node_section(node).text, link_addr_format(link).text);
		for (const struct cluster_node *other = check->conf->nodes; other < node; other++)
			if (node_link_with_address(other, link) >= 0 &&
			    (node->port ?: port) == (other->port ?: port))
				refuse(check, node->line,
				       "%s has the same address and port as [node %u]",
				       node_section(node).text, other->nodeid);
	}
}

static void check_cman(const struct join_check *check)
{
	unsigned int votes = 0, two_node, heartbeat_ms, stall_ms;
	const struct conf *conf = check->conf;
	const struct conf_option *option;

	if (conf->nr_nodes > VCS_NODELIST_MAX_NODES) {
		refuse(check, conf->nodes[VCS_NODELIST_MAX_NODES].line,
		       "too many nodes; the limit is %d", VCS_NODELIST_MAX_NODES);
		return;
	}
	for (size_t i = 0; i < conf->nr_nodes; i++) {
		check_cman_node(check, &conf->nodes[i]);
		votes += conf->nodes[i].votes;
	}
	if (!votes)
		refuse(check, conf->nodes->line, "no node has a vote; set votes to 1 or more");
	option = find_number(check, "two_node", &two_node);
	if (option && two_node && (conf->nr_nodes != 2 || votes != 2 || conf->nodes->votes != 1))
		refuse(check, option->line,
		       "two_node requires two nodes with one vote each; delete the line");
	option = find_number(check, "stall_timeout", &stall_ms);
	if (option && find_number(check, "heartbeat", &heartbeat_ms) && stall_ms < heartbeat_ms)
		refuse(check, option->line, "stall_timeout must be at least heartbeat, %u",
		       heartbeat_ms);
}

void conf_find_join_errors(const struct conf *conf, void (*report)(void *arg, const char *message),
			   void *arg)
{
	struct join_check check = { conf, VCS_OWNER_CORE, report, arg };
	size_t len = strlen(ADDED_OPTIONS) + strlen(conf->disks ?: "");

	if (!strcmp(conf->provider, "cman"))
		check.owners |= VCS_OWNER_CMAN;
	else if (!strcmp(conf->provider, "userbridge"))
		check.owners |= VCS_OWNER_USERBRIDGE;
	if (!vcs_cluster_name_is_valid(conf->cluster))
		refuse(&check, 0, CONF_NAME_RULE "; rename this file and its key file");
	for (size_t i = 0; i < conf->nr_options; i++) {
		check_option(&check, &conf->options[i]);
		len += strlen(conf->options[i].text) + 1;
	}
	if (conf->disks && !vcs_disk_list_is_valid(conf->disks))
		refuse(&check, 0, "every disk has a state after @; at least one must be active");
	if (len > VCS_OPTIONS_MAX)
		refuse(&check, 0, "the options and disks exceed %zu characters; list fewer disks",
		       VCS_OPTIONS_MAX - strlen(ADDED_OPTIONS));
	if (check.owners & VCS_OWNER_CMAN)
		check_cman(&check);
}
