// SPDX-License-Identifier: GPL-2.0-only
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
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
	char text[1024];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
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

const char *check_node_name(const struct conf_node *node)
{
	static char text[32];

	snprintf(text, sizeof(text), "node %u", node->nodeid);
	return text;
}

static int check_all(struct vcsctl *ctl, const struct conf *conf)
{
	struct check check = { .ctl = ctl, .conf = conf };

	if (conf->nr_nodes) {
		check.self = conf_local_node(conf);
		if (!check.self)
			return VCSCTL_ERROR;
	}
	check.results = json_array();
	check_state(&check);
	check_unfencing(&check);
	check_fence(&check);
	check_network(&check);
	check_dlm(&check);
	check_guests(&check);
	check_host(&check);
	check_files(&check);
	if (ctl->json)
		vcsctl_print_json(check.results);
	json_decref(check.cluster);
	json_decref(check.results);
	return check.failed ? VCSCTL_ERROR : VCSCTL_OK;
}

static int check_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct conf conf;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_limit_arguments(ctl, argc, argv, 1);
	conf_locate(&conf, argv[optind]);
	ret = conf_load(&conf) ?: check_all(ctl, &conf);
	conf_free(&conf);
	return ret;
}

const struct vcsctl_cmd cmd_check = {
	.name = "check",
	.args = "[CLUSTER]",
	.summary = "check the configuration and health of a cluster",
	.options =
"Works before and after joining. CLUSTER may also be the path of a NAME.conf file,\n"
"with NAME.key and fence.conf in the same directory. Nothing is modified; fence\n"
"devices are only queried for their status.\n"
"\n",
	.run = check_main,
};
