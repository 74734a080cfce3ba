// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: verify the cluster state, fencing, the network, the guests, the local host and the
 * configuration files. Each finding is reported as OK, WARN or FAIL.
 */
#include <stdarg.h>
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

const char *check_node_label(struct check *check, uint32_t nodeid)
{
	return node_label(check->ctl, check->conf->path, nodeid);
}

const char *check_node_arg(struct check *check, uint32_t nodeid)
{
	static char digits[16];

	snprintf(digits, sizeof(digits), "%u", nodeid);
	return node_name(check->ctl, check->conf->path, nodeid) ?: digits;
}

void check_append_node_name(struct check *check, char names[NODE_NAMES_SIZE], uint32_t nodeid)
{
	size_t len = strlen(names);

	if (snprintf(names + len, NODE_NAMES_SIZE - len, "%s%s", len ? ", " : "",
		     check_node_label(check, nodeid)) >= (int)(NODE_NAMES_SIZE - len))
		strcpy(names + NODE_NAMES_SIZE - sizeof("..."), "...");
}

static int check_run_all(struct vcsctl *ctl, const struct conf *conf)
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
	check_config_consistency(&check);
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
	vcsctl_check_max_args(ctl, argc, argv, 1);
	conf_locate(&conf, argv[optind]);
	ret = conf_load(&conf) ?: check_run_all(ctl, &conf);
	conf_free(&conf);
	return ret;
}

const struct vcsctl_cmd cmd_check = {
	.name = "check",
	.args = "[CLUSTER]",
	.summary = "check the configuration and health of a cluster",
	.options =
"Works before and after joining. CLUSTER may also be the path of a NAME.conf\n"
"file, with NAME.key and fence.conf in the same directory. Nothing is modified;\n"
"fence devices are only queried for their status.\n"
"\n"
"The configuration files and the VCS version are compared with those of every\n"
"other node on which vcs@CLUSTER is running.\n"
"\n",
	.run = check_main,
};
