// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: output of the check results, and formatting of node names. */
#include <stdarg.h>
#include "../../../include/vcs_join_rules.h"
#include "lib/sys/text.h"
#include "vcsctl/node_name.h"
#include "check.h"

static const struct {
	const char *label;
	const char *json;
} status_names[] = {
	[CHECK_OK] = { "OK", "ok" },
	[CHECK_WARN] = { "WARN", "warn" },
	[CHECK_FAIL] = { "FAIL", "fail" },
};

void check_report(struct check *check, enum check_status status, const char *subject,
		  const char *fmt, ...)
{
	char text[2048];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	text_sanitize(text);
	check->failed |= status == CHECK_FAIL;
	if (!check->ctl->json) {
		printf("%-4s  %-8s  %s\n", status_names[status].label, subject, text);
		fflush(stdout);
		return;
	}
	json_array_append_new(check->results,
			      json_pack("{s:s, s:s, s:s+}", "status", status_names[status].json,
					"subject", subject, "message", text, ""));
}

const char *node_label_for_report(struct check *check, uint32_t nodeid)
{
	return node_label(check->ctl, check->conf->path, nodeid);
}

const char *node_name_or_id(struct check *check, uint32_t nodeid)
{
	const char *name = node_name(check->ctl, check->conf->path, nodeid);
	static char digits[16];

	snprintf(digits, sizeof(digits), "%u", nodeid);
	return name && !name[strspn(name, VCS_NAME_CHARS)] ? name : digits;
}

void append_node_label(struct check *check, char names[NODE_NAMES_SIZE], uint32_t nodeid)
{
	size_t len = strlen(names);

	if (snprintf(names + len, NODE_NAMES_SIZE - len, "%s%s", len ? ", " : "",
		     node_label_for_report(check, nodeid)) >= (int)(NODE_NAMES_SIZE - len))
		strcpy(names + NODE_NAMES_SIZE - sizeof("..."), "...");
}
