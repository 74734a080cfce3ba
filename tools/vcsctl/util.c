// SPDX-License-Identifier: GPL-2.0-only
#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/daemon.h"
#include "lib/text.h"
#include "module.h"
#include "vcsctl.h"

#define DUMP_ATTEMPTS 5
#define OPTIONS_MAX 16

static bool errors_as_json;

void vcsctl_errors_as_json(int argc, char **argv)
{
	int i;

	for (i = 1; i < argc && strcmp(argv[i], "--"); i++)
		if (!strcmp(argv[i], "-j") || !strcmp(argv[i], "--json"))
			errors_as_json = true;
}

static void print_error(int code, const char *where, const char *text)
{
	json_t *error;

	fprintf(stderr, "vcsctl%s%s: %s\n", where ? " " : "",
		where ? where : "", text);
	notify_status(text);
	if (!errors_as_json)
		return;
	error = json_pack("{s:{s:i, s:s}}", "error", "code", code, "message",
			  text);
	/* The message is not valid UTF-8; it has been printed on stderr anyway. */
	if (!error)
		error = json_pack("{s:{s:i}}", "error", "code", code);
	json_dumpf(error, stdout, JSON_COMPACT);
	putchar('\n');
	json_decref(error);
}

int vcsctl_fail(enum vcsctl_exit code, const char *fmt, ...)
{
	char text[600];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	text_clean(text);
	print_error(code, NULL, text);
	return code;
}

int vcsctl_flush(int code)
{
	if (!fflush(stdout) && !ferror(stdout))
		return code;
	fprintf(stderr, "vcsctl: cannot write output: %s\n",
		strerror(errno));
	return code ? code : VCSCTL_ERROR;
}

static void print_help(const struct vcsctl *ctl, FILE *out)
{
	const struct vcsctl_cmd *cmd = ctl->cmd;

	fprintf(out, "usage: vcsctl %s%s%s\n\n%c%s.\n\n", cmd->name,
		*cmd->args ? " " : "", cmd->args,
		toupper((unsigned char)cmd->summary[0]), cmd->summary + 1);
	if (cmd->options)
		fputs(cmd->options, out);
	fprintf(out, "  -j, --json            print JSON\n"
		     "  -h, --help            show this help\n");
}

int vcsctl_getopt(struct vcsctl *ctl, int argc, char **argv,
		  const char *short_options, const struct option *options)
{
	struct option long_options[OPTIONS_MAX + 1] = {
		{ "json", no_argument, NULL, 'j' },
		{ "help", no_argument, NULL, 'h' },
	};
	char all[32];
	int c;

	for (size_t nr = 2; options && options->name; nr++) {
		assert(nr < OPTIONS_MAX);
		long_options[nr] = *options++;
	}
	snprintf(all, sizeof(all), "jh%s", short_options);
	while ((c = getopt_long(argc, argv, all, long_options, NULL)) != -1) {
		switch (c) {
		case 'j':
			ctl->json = true;
			break;
		case 'h':
			print_help(ctl, stdout);
			exit(VCSCTL_OK);
		case '?':
			/* getopt has already named the offending option. */
			print_help(ctl, stderr);
			if (errors_as_json)
				print_error(VCSCTL_USAGE, ctl->cmd->name,
					    "invalid command line");
			exit(VCSCTL_USAGE);
		default:
			return c;
		}
	}
	return -1;
}

void vcsctl_usage(const struct vcsctl *ctl, const char *fmt, ...)
{
	char text[600];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	text_clean(text);
	print_error(VCSCTL_USAGE, ctl->cmd->name, text);
	fprintf(stderr, "usage: vcsctl %s%s%s\n", ctl->cmd->name,
		*ctl->cmd->args ? " " : "", ctl->cmd->args);
	exit(VCSCTL_USAGE);
}

void vcsctl_limit_arguments(const struct vcsctl *ctl, int argc, char **argv, int max)
{
	if (argc - optind > max)
		vcsctl_usage(ctl, "unexpected argument \"%s\"", argv[optind + max]);
}

uint32_t vcsctl_parse_number(const struct vcsctl *ctl, const char *what,
			     const char *text, uint32_t min, uint32_t max)
{
	uint32_t value;

	if (!text_number(text, min, max, &value))
		vcsctl_usage(ctl, "\"%s\" is not a valid %s; expected a number from %u to %u",
			     text, what, min, max);
	return value;
}

static const char *attr_texts[VCS_A_MAX + 1];

void vcsctl_put(struct vcsctl *ctl, enum vcs_attr attr, const char *text)
{
	attr_texts[attr] = text;
	vcs_client_put_string(ctl->client, attr, text);
}

void vcsctl_put_node(struct vcsctl *ctl, uint32_t nodeid)
{
	static char text[16];

	snprintf(text, sizeof(text), "%u", nodeid);
	attr_texts[VCS_A_NODEID] = text;
	vcs_client_put_u32(ctl->client, VCS_A_NODEID, nodeid);
}

const char *vcsctl_attr_text(enum vcs_attr attr)
{
	return attr_texts[attr] ? attr_texts[attr] : "";
}

/* For display only: the vcsctl equivalents of the UAPI identifiers in an extended ack. */
static const struct {
	const char *kernel, *cli;
} uapi_names[] = {
	{ "GET_CLUSTER", "vcsctl status" },
	{ "GET_NODELIST", "the cluster configuration file" },
	{ "GET_NODE", "vcsctl nodes" },
	{ "GET_FENCE", "vcsctl fence -l" },
	{ "FENCE_CONFIRM", "vcsctl confirm" },
	{ "FORCE", "--force" },
};

/* Attribute names that may start an extended ack. The value that was sent is appended. */
static const struct {
	const char *kernel, *cli;
	enum vcs_attr attr;
} uapi_subjects[] = {
	{ "CLUSTER", "cluster", VCS_A_CLUSTER },
	{ "PROVIDER", "provider", VCS_A_PROVIDER },
	{ "NODEID", "node", VCS_A_NODEID },
	{ "INCARNATION", "node", VCS_A_NODEID },
	{ "REASON", "reason", VCS_A_REASON },
	{ "OPTIONS", "options", VCS_A_OPTIONS },
	{ "KEY", "key", VCS_A_KEY },
};

/* Returns the number of characters of @text consumed. */
static size_t translate_subject(const char *text, char *buf, size_t len)
{
	const char *value;
	size_t i, n;

	for (i = 0; i < sizeof(uapi_subjects) / sizeof(*uapi_subjects); i++) {
		n = strlen(uapi_subjects[i].kernel);
		if (strncmp(text, uapi_subjects[i].kernel, n) ||
		    (text[n] != ':' && text[n] != ' '))
			continue;
		value = vcsctl_attr_text(uapi_subjects[i].attr);
		snprintf(buf, len, "%s%s%.128s", uapi_subjects[i].cli,
			 *value ? " " : "", value);
		return n;
	}
	*buf = '\0';
	return 0;
}

void vcsctl_translate(const char *text, char *buf, size_t len)
{
	size_t at, i;

	text += translate_subject(text, buf, len);
	at = strlen(buf);
	while (*text && at + 1 < len) {
		for (i = 0; i < sizeof(uapi_names) / sizeof(*uapi_names); i++)
			if (!strncmp(text, uapi_names[i].kernel,
				     strlen(uapi_names[i].kernel)))
				break;
		if (i == sizeof(uapi_names) / sizeof(*uapi_names)) {
			buf[at++] = *text++;
			continue;
		}
		text += strlen(uapi_names[i].kernel);
		at += snprintf(buf + at, len - at, "%s", uapi_names[i].cli);
	}
	buf[at < len ? at : len - 1] = '\0';
}

int vcsctl_fail_error(const struct vcs_error *e)
{
	char text[sizeof(e->text) + 256];

	vcsctl_translate(e->text, text, sizeof(text));
	switch (e->err) {
	case ENOENT:
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s", text);
	case EPERM:
	case EACCES:
		return vcsctl_fail(VCSCTL_DENIED, "%s", text);
	case ETIMEDOUT:
		return vcsctl_fail(VCSCTL_TIMEOUT, "%s", text);
	case ENOPROTOOPT:
		return vcsctl_fail(VCSCTL_ERROR,
				   "the cluster switch is not available: %s",
				   module_diagnose());
	default:
		return vcsctl_fail(VCSCTL_ERROR, "%s", text);
	}
}

static int connect_kernel(struct vcsctl *ctl, struct vcs_error *e)
{
	return ctl->client ? 0 : vcs_client_open(&ctl->client, e);
}

void vcsctl_begin(struct vcsctl *ctl, enum vcs_cmd cmd)
{
	struct vcs_error e;

	if (connect_kernel(ctl, &e))
		exit(vcsctl_fail_error(&e));
	vcs_client_begin(ctl->client, cmd);
}

int vcsctl_call(struct vcsctl *ctl)
{
	if (vcs_client_call(ctl->client, NULL, NULL))
		return vcsctl_fail_error(vcs_client_error(ctl->client));
	return VCSCTL_OK;
}

void vcsctl_print_json(const json_t *value)
{
	json_dumpf(value, stdout, JSON_INDENT(2));
	putchar('\n');
}

static void append_message(const struct vcs_message *message, void *arg)
{
	json_array_append_new(arg, vcs_json(message));
}

/* With @ended, dump only the clusters that have ended. */
static json_t *dump_with_retry(struct vcsctl *ctl, enum vcs_cmd cmd,
			       const char *cluster, bool ended, struct vcs_error *e)
{
	json_t *array;
	int ret, i;

	if (connect_kernel(ctl, e))
		return NULL;
	for (i = 0; i < DUMP_ATTEMPTS; i++) {
		array = json_array();
		vcs_client_begin(ctl->client, cmd);
		if (cluster)
			vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
		if (ended)
			vcs_client_put_data(ctl->client, VCS_A_ENDED, NULL, 0);
		ret = vcs_client_dump(ctl->client, append_message, array);
		if (!ret)
			return array;
		json_decref(array);
		if (ret != -EINTR)
			break;
	}
	*e = *vcs_client_error(ctl->client);
	return NULL;
}

json_t *vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd,
			const char *cluster, struct vcs_error *e)
{
	return dump_with_retry(ctl, cmd, cluster, false, e);
}

json_t *vcsctl_dump_ended(struct vcsctl *ctl)
{
	struct vcs_error e;
	json_t *array = dump_with_retry(ctl, VCS_CMD_GET_CLUSTER, NULL, true, &e);

	if (!array)
		exit(vcsctl_fail_error(&e));
	return array;
}

json_t *vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster)
{
	struct vcs_error e;
	json_t *array = vcsctl_try_dump(ctl, cmd, cluster, &e);

	if (!array)
		exit(vcsctl_fail_error(&e));
	return array;
}

json_t *vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster,
			   struct vcs_error *e)
{
	json_t *array = json_array();
	json_t *object = NULL;

	vcsctl_begin(ctl, VCS_CMD_GET_CLUSTER);
	vcsctl_put(ctl, VCS_A_CLUSTER, cluster);
	if (!vcs_client_call(ctl->client, append_message, array))
		object = json_incref(json_array_get(array, 0));
	*e = *vcs_client_error(ctl->client);
	json_decref(array);
	return object;
}

/* Returns the name of the only cluster, or exits. The string is never freed. */
static const char *default_cluster(struct vcsctl *ctl, bool or_ended)
{
	json_t *clusters = vcsctl_dump(ctl, VCS_CMD_GET_CLUSTER, NULL);
	size_t i, nr = json_array_size(clusters);
	char names[400] = "";
	size_t at = 0;

	if (!nr && or_ended) {
		json_decref(clusters);
		clusters = vcsctl_dump_ended(ctl);
		nr = json_array_size(clusters);
	}
	if (nr == 1)
		return vcs_json_str(json_array_get(clusters, 0), "cluster");
	if (!nr)
		exit(vcsctl_fail(VCSCTL_UNKNOWN,
				 "this node is not in any cluster; join one with \"vcsctl up\" or \"vcsctl join\""));
	for (i = 0; i < nr && at < sizeof(names); i++)
		at += snprintf(names + at, sizeof(names) - at, " %s",
			       vcs_json_str(json_array_get(clusters, i),
					    "cluster"));
	exit(vcsctl_fail(VCSCTL_USAGE, "specify a cluster:%s", names));
}

static const char *parse_cluster_arg(struct vcsctl *ctl, int argc, char **argv,
				     int nr_other_args, bool or_ended)
{
	int given = argc - optind;

	if (given > nr_other_args + 1)
		vcsctl_usage(ctl, "unexpected argument \"%s\"",
			     argv[argc - 1]);
	if (given == nr_other_args + 1)
		return argv[optind++];
	if (given < nr_other_args)
		vcsctl_usage(ctl, "missing argument");
	return default_cluster(ctl, or_ended);
}

const char *vcsctl_cluster_arg(struct vcsctl *ctl, int argc, char **argv, int nr_other_args)
{
	return parse_cluster_arg(ctl, argc, argv, nr_other_args, false);
}

const char *vcsctl_cluster_arg_or_ended(struct vcsctl *ctl, int argc, char **argv)
{
	return parse_cluster_arg(ctl, argc, argv, 0, true);
}
