/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The names, node IDs and option values that a join accepts. The kernel modules and vcs-corosyncd
 * enforce these rules, and vcsctl uses them to predict the result of a join.
 */
#ifndef _VCS_JOIN_RULES_H
#define _VCS_JOIN_RULES_H

#include "vcs_disk_list.h"

/* The DLM keeps a node ID in an int. */
#define VCS_NODEID_MAX		2147483647U
#define VCS_FENCE_METHODS_MAX	4
/* /sys/cluster/providers lists the providers, so no cluster may have this name. */
#define VCS_PROVIDERS_DIR	"providers"

#define VCS_PLUGIN_NAME_CHARS	"abcdefghijklmnopqrstuvwxyz0123456789_-"
#define VCS_NAME_CHARS		VCS_PLUGIN_NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZ."

static inline bool vcs_name_is_dot_or_dotdot(const char *name)
{
	return !strcmp(name, ".") || !strcmp(name, "..");
}

static inline bool vcs_name_is_valid(const char *name)
{
	size_t len = strspn(name, VCS_NAME_CHARS);

	return len && len <= VCS_NAME_MAX && !name[len] && !vcs_name_is_dot_or_dotdot(name);
}

static inline bool vcs_cluster_name_is_reserved(const char *name)
{
	return vcs_name_is_dot_or_dotdot(name) || !strcmp(name, VCS_PROVIDERS_DIR);
}

static inline bool vcs_cluster_name_is_valid(const char *name)
{
	return vcs_name_is_valid(name) && !vcs_cluster_name_is_reserved(name);
}

/* Checks the name of a provider or a fence method, which goes into a module alias. */
static inline bool vcs_plugin_name_is_valid(const char *name)
{
	size_t len = name ? strspn(name, VCS_PLUGIN_NAME_CHARS) : 0;

	return len && len <= VCS_NAME_MAX && !name[len];
}

/* Splits the value of fence= into @methods. Returns their number, or 0 if @value is invalid. */
static inline unsigned int vcs_fence_methods_parse(char (*methods)[VCS_NAME_MAX + 1],
						   const char *value)
{
	unsigned int nr = 0;
	size_t len;

	do {
		len = strspn(value, VCS_PLUGIN_NAME_CHARS);
		if (!len || len > VCS_NAME_MAX || (value[len] && value[len] != '+') ||
		    nr == VCS_FENCE_METHODS_MAX)
			return 0;
		memcpy(methods[nr], value, len);
		methods[nr][len] = '\0';
		for (unsigned int i = 0; i < nr; i++)
			if (!strcmp(methods[i], methods[nr]))
				return 0;
		nr++;
		value += len;
	} while (*value++);
	return nr;
}

enum vcs_option_owner {
	VCS_OWNER_CORE = 1,
	VCS_OWNER_CMAN = 2,
	VCS_OWNER_USERBRIDGE = 4,
};

/* An option whose value is one of @words, which "|" separates, or else a number in a range. */
struct vcs_option_rule {
	const char *name;
	unsigned int owners;
	unsigned int min, max;
	const char *words;
};

/* Returns the rule that any of @owners has for @option, which is "key=value", or NULL. */
static inline const struct vcs_option_rule *vcs_option_rule(unsigned int owners, const char *option)
{
	enum { CORE = VCS_OWNER_CORE, CMAN = VCS_OWNER_CMAN, BRIDGE = VCS_OWNER_USERBRIDGE };
	static const struct vcs_option_rule rules[] = {
		/* The core's words are in the order of its enums. */
		{ "on_eviction",	CORE, 0, 0, "stop|reboot|panic" },
		{ "timeout_policy",	CORE, 0, 0, "report|evict|fence" },
		{ "unfence_agent",	CORE, 0, 0, "0|1" },
		{ "fence_timeout",	CORE, 1, 86400, NULL },
		{ "callback_timeout",	CORE, 1, 86400, NULL },
		{ "nodeid",		CMAN | BRIDGE, 1, VCS_NODEID_MAX, NULL },
		{ "fence_delay",	CMAN | BRIDGE, 0, 60000, NULL },
		{ "join_wait",		CMAN | BRIDGE, 0, 3600, NULL },
		{ "reboot_fences",	CMAN | BRIDGE, 0, 1, NULL },
		{ "port",		CMAN, 1, 65535, NULL },
		{ "heartbeat",		CMAN, 10, 10000, NULL },
		{ "dead_threshold",	CMAN, 3, 100, NULL },
		{ "stall_timeout",	CMAN, 1000, 600000, NULL },
		{ "two_node",		CMAN, 0, 1, NULL },
		{ "tie_breaker",	CMAN, 0, 1, NULL },
		{ "wait_for_all",	CMAN, 0, 1, NULL },
		{ "witness",		CMAN, 0, 1, NULL },
		{ "profile",		CMAN, 0, 0, "real|virtual|fast|default" },
		{ "auth",		CMAN, 0, 0, "key|none" },
		{ "grace",		BRIDGE, 1, 3600, NULL },
		{ }
	};

	for (const struct vcs_option_rule *rule = rules; rule->name; rule++) {
		size_t len = strlen(rule->name);

		if (rule->owners & owners && !strncmp(option, rule->name, len) &&
		    option[len] == '=')
			return rule;
	}
	return NULL;
}

/*
 * Stores the number in @option, or the index of its word, in *@result. @option ends at a comma or a
 * NUL. Returns false if @rule does not allow the value.
 */
static inline bool vcs_option_parse(const struct vcs_option_rule *rule, const char *option,
				    unsigned int *result)
{
	const char *value = option + strlen(rule->name) + 1, *word = rule->words;
	const char *end = value + strcspn(value, ",");
	unsigned long long number = 0;

	for (*result = 0; word; ++*result) {
		size_t len = strcspn(word, "|");

		if (len == (size_t)(end - value) && !strncmp(word, value, len))
			return true;
		if (!word[len])
			return false;
		word += len + 1;
	}
	value += *value == '+';
	if (value == end)
		return false;
	for (; value < end; value++) {
		if (*value < '0' || *value > '9' || number > rule->max)
			return false;
		number = number * 10 + (*value - '0');
	}
	*result = number;
	return number >= rule->min && number <= rule->max;
}

#endif
