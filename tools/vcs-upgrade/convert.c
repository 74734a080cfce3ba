// SPDX-License-Identifier: GPL-2.0-only
/*
 * The differences between earlier files and today's. This file does not use the normal reader,
 * because it must follow the earlier syntax.
 */
#include <endian.h>
#include <err.h>
#include <regex.h>
#include "lib/net/address.h"
#include "lib/sys/array.h"
#include "lib/sys/siphash.h"
#include "lib/sys/strbuf.h"
#include "convert.h"

#define ASSIGN		"[ \t]*[=:][ \t]*"
#define NAME		"[[:alnum:]_-]+"
#define END_OF_VALUE	"([ \t\r]|$)"

/* Replaces the second subexpression of @pattern, wherever that matches in a line. */
struct rename {
	const char *pattern, *replacement;
};

static const struct rename core_options[] = {
	{ "^()(arm_agent)" ASSIGN, "unfence_agent" },
	{ "^()(overdue)" ASSIGN, "callback_timeout" },
	{ "^()(overdue_policy)" ASSIGN, "timeout_policy" },
	{ "^(on_eviction" ASSIGN ")(freeze)" END_OF_VALUE, "stop" },
	/* vcsctl would not recognize its old banner, and would add a second one. */
	{ "^(# )(The nodes here follow the cluster: change them by vcsctl) add",
	  "The node sections are managed by the cluster: use vcsctl node" },
	{ 0 }
};

static const struct rename provider_options[] = {
	{ "^()(dead)" ASSIGN, "dead_threshold" },
	{ "^()(stall)" ASSIGN, "stall_timeout" },
	{ "^()(wait_for_late)" ASSIGN, "join_wait" },
	{ 0 }
};

/* Looks for @pattern in the lines of @text, and fills in the offsets of three subexpressions. */
static bool find(const char *text, const char *pattern, regmatch_t match[3])
{
	regex_t regex;

	if (regcomp(&regex, pattern, REG_EXTENDED | REG_NEWLINE))
		errx(1, "out of memory");
	bool found = !regexec(&regex, text, 3, match, 0);

	regfree(&regex);
	return found;
}

static void apply_renames(char **text, const struct rename *renames)
{
	regmatch_t match[3];

	for (; renames->pattern; renames++)
		while (find(*text, renames->pattern, match)) {
			autofree char *old = *text;

			*text = format("%.*s%s%s", (int)match[2].rm_so, old, renames->replacement,
				       old + match[2].rm_eo);
		}
}

char *convert_cluster_conf(const char *text)
{
	char *converted = copy_string(text);
	regmatch_t match[3];

	apply_renames(&converted, core_options);
	/* A provider from outside this tree may have options with the same names. */
	if (!find(text, "^provider" ASSIGN, match) ||
	    find(text, "^provider" ASSIGN "(cman|userbridge)" END_OF_VALUE, match))
		apply_renames(&converted, provider_options);
	return converted;
}

/*
 * Renames the keys "cuts" and "DEVICE.cuts" to "type", which has the same length. @line_start is a
 * pattern for what precedes a key.
 */
static void rename_fence_type_key(char *text, const char *line_start)
{
	regmatch_t match[3];
	char pattern[128];

	snprintf(pattern, sizeof(pattern), "%s(" NAME "\\.)?cuts" ASSIGN, line_start);
	for (; find(text, pattern, match); text += match[0].rm_eo) {
		const char *device = match[2].rm_so < 0 ? "" : text + match[2].rm_so;
		char *key = text + (*device ? match[2].rm_eo : match[1].rm_eo);

		if (strncmp(device, "option.", 7) && strncmp(device, "secret.", 7))
			memcpy(key, "type", 4);
	}
}

char *convert_fence_conf(const char *text)
{
	char *converted = copy_string(text);

	rename_fence_type_key(converted, "(\n)");
	return converted;
}

/*
 * The encoding has not changed. However, the user data may hold sections of fence.conf for a node
 * that was down during the last change. That data is JSON, and only a checksum follows it. The
 * result is the same on every node, so the nodes still agree on the nodelist.
 */
void convert_nodelist(char *blob, size_t len)
{
	static const unsigned char key[SIPHASH_KEY_LEN];
	uint64_t checksum;

	if (len < sizeof(checksum))
		return;
	len -= sizeof(checksum);
	memcpy(&checksum, blob + len, sizeof(checksum));
	/* Never give a damaged file a valid checksum. The join reports the damage. */
	if (le64toh(checksum) != siphash(key, blob, len))
		return;
	char *sections = memmem(blob, len, "\"fence\":", 8);

	if (!sections)
		return;
	blob[len] = '\0';
	rename_fence_type_key(sections, "(: ?\"|\\\\n)");
	checksum = htole64(siphash(key, blob, len));
	memcpy(blob + len, &checksum, sizeof(checksum));
}

/*
 * The format has not changed, but its meaning has. 0.5.0 ignored a record that was damaged or
 * lacked a node, and kept the nodes that had been removed. Today, a damaged record or a removed
 * node makes the join fail.
 */
char *convert_bootstrap_record(const char *text, const char *conf)
{
	char address[INET6_ADDRSTRLEN];
	struct link_addr addr;
	DEFINE_STRBUF(record);
	regmatch_t match[3];

	while (find(conf, "^\\[node ([0-9]+)]", match)) {
		unsigned long nodeid = strtoul(conf + match[1].rm_so, NULL, 10);

		conf += match[0].rm_eo;
		if (!find(conf, "^address" ASSIGN, match) ||
		    sscanf(conf + match[0].rm_eo, "%45s", address) != 1 ||
		    !link_addr_parse(&addr, address))
			return NULL;
		autofree char *line = format("\n%lu %s\n", nodeid, link_addr_format(&addr).text);

		if (!strstr(text, line))
			return NULL;
		strbuf_add(&record, "%s", line + 1);
	}
	return record.len ? format("%.*s\n%s", (int)strcspn(text, "\n"), text, record.text) : NULL;
}
