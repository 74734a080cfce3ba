// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl report: collect diagnostics for a bug report. Configuration files are filtered line by
 * line, and fence agent passwords are also removed from all other output.
 */
#include <glob.h>
#include <regex.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fence/agent.h"
#include "lib/fence/conf.h"
#include "lib/sys/text.h"
#include "vcsctl/nodelist/nodelist.h"
#include "report.h"

/*
 * A malformed configuration file may have a password or the cluster key on any line. A line is
 * therefore included in the report only if it matches one of the known-safe patterns below.
 */

#define NUMBER		"[0-9]{1,6}"
#define NAME		"[A-Za-z0-9_.-]{1,63}"
#define DEVICE_PREFIX	"(" NAME "\\.)?"

static const char *const safe_patterns[] = {
	"",
	"\\[(cluster|daemon|default|device " NAME "|node (" NAME "/)?[0-9]+)\\]",
	/* keys from vcs-cluster.conf(5) */
	"(name|provider) *= *" NAME,
	"(address|link[1-3]) *= *[0-9a-fA-F.:]+",
	"(votes|port|heartbeat|dead_threshold|stall_timeout|two_node|wait_for_all) *= *" NUMBER,
	"(join_wait|reboot_fences|fence_delay|fence_timeout|callback_timeout|grace) *= *" NUMBER,
	"tie_breaker *= *" NUMBER,
	"disk *= *(naa|eui|nvme-eui|nvme-uuid)\\.[0-9a-fA-F-]+(@[a-z]+)?",
	"disk *= *t10\\.[A-Za-z0-9_. -]+(@[a-z]+)?",
	"(profile|auth|on_eviction|timeout_policy|fence) *= *[a-z+]+",
	/* keys from vcs-fence.conf(5) */
	"(clusters|level) *= *" NAME "([ ,]+" NAME ")*",
	"(parallel|retries|retry_delay|witness) *= *" NUMBER,
	DEVICE_PREFIX "(timeout|verify) *= *" NUMBER,
	DEVICE_PREFIX "agent *= *(/" NAME ")+",
	DEVICE_PREFIX "action *= *(off|reboot)",
	DEVICE_PREFIX "type *= *(power|storage)",
	DEVICE_PREFIX "plug *= *" NAME "([ ,]" NAME ")*",
};

#define NR_SAFE_PATTERNS (sizeof(safe_patterns) / sizeof(*safe_patterns))

static void compile_allowlist_patterns(regex_t *patterns)
{
	char anchored[512];
	size_t i;

	for (i = 0; i < NR_SAFE_PATTERNS; i++) {
		snprintf(anchored, sizeof(anchored), "^(%s) *$", safe_patterns[i]);
		if (regcomp(&patterns[i], anchored, REG_EXTENDED | REG_NOSUB))
			abort();
	}
}

static bool line_is_safe_to_disclose(const regex_t *patterns, const char *line)
{
	size_t i;

	for (i = 0; i < NR_SAFE_PATTERNS; i++)
		if (!regexec(&patterns[i], line, 0, NULL, 0))
			return true;
	return false;
}

void copy_redacted_file(FILE *from, FILE *to)
{
	regex_t patterns[NR_SAFE_PATTERNS];
	size_t size = 0, i;
	char *line = NULL;
	ssize_t len;

	compile_allowlist_patterns(patterns);
	while ((len = getline(&line, &size, from)) > 0) {
		if (line[len - 1] == '\n')
			line[--len] = '\0';
		fprintf(to, "%s\n", strlen(line) == (size_t)len &&
			line_is_safe_to_disclose(patterns, line) ? line : "***");
	}
	for (i = 0; i < NR_SAFE_PATTERNS; i++)
		regfree(&patterns[i]);
	free(line);
}

#define FENCE_CONF	CONF_DIR "/fence.conf"
#define LOG_LINES	"2000"

#define FOR_EACH_CLUSTER(command) \
	"for c in $(ls /sys/cluster | grep -vx providers); do\n" \
	"	echo \"$c:\"\n" \
	"	\"$VCSCTL\" " command " \"$c\"\n" \
	"done"

static void print_redacted_conf_files(FILE *to)
{
	glob_t found;
	FILE *file;
	size_t i;

	if (glob(CONF_DIR "/*.conf", 0, NULL, &found))
		return;
	for (i = 0; i < found.gl_pathc; i++) {
		fprintf(to, "%s:\n", found.gl_pathv[i]);
		file = fopen(found.gl_pathv[i], "re");
		if (file) {
			copy_redacted_file(file, to);
			fclose(file);
		}
	}
	globfree(&found);
}

/*
 * The report's sections. $VCSCTL is this program; a NULL @command runs
 * print_redacted_conf_files().
 */
static const struct {
	const char *title, *command;
} sections[] = {
	{ "versions",
		"\"$VCSCTL\" --version\n"
		"date\n"
		"uname -a\n"
		"grep PRETTY /etc/os-release\n"
		"dpkg -l '*vcs*' corosync gfs2-utils | grep ^i" },
	{ "modules",
		"lsmod | grep -E '^(Module|vcs|dlm|gfs2)'\n"
		"dkms status vcs\n"
		"dkms status vcs-dlm\n"
		"grep -s . /var/lib/vcs/not-built/* /var/lib/vcs/*/not-built/*" },
	{ "files", "ls -l " CONF_DIR },
	{ "configuration (*** replaces lines that may contain secrets)", NULL },
	{ "check",
		"for f in " CONF_DIR "/*.conf; do\n"
		"	[ \"$f\" = " FENCE_CONF " ] || \"$VCSCTL\" check \"$f\"\n"
		"done" },
	{ "status", "\"$VCSCTL\" status -v" },
	{ "nodes", FOR_EACH_CLUSTER("node list -v") },
	{ "listeners", FOR_EACH_CLUSTER("listener list") },
	{ "DLM", "grep -s . /proc/fs/vcs_dlm/peers /proc/fs/vcs_dlm/reports" },
	{ "fences", FOR_EACH_CLUSTER("fence list -a") },
	{ "cluster log", FOR_EACH_CLUSTER("log") },
	{ "network",
		"ip -s address\n"
		"ip route\n"
		"ip -6 route" },
	{ "units", "systemctl --no-pager --full status 'vcs*' corosync" },
	{ "unit logs",
		"journalctl --no-pager -o short-precise -n " LOG_LINES
		" -u 'vcs*' -u corosync" },
	{ "kernel log",
		"words='vcs|dlm|gfs2|cluster|lockup|stall|hung|oom|clocksource'\n"
		"dmesg | grep -iE \"$words\" | tail -n " LOG_LINES },
};

#define NR_SECTIONS (sizeof(sections) / sizeof(*sections))

static void print_command_output(const char *command, FILE *to)
{
	char buf[4096];
	FILE *from;
	size_t len;

	snprintf(buf, sizeof(buf), "exec 2>&1\n%s", command);
	from = popen(buf, "re");
	if (!from)
		exit(vcsctl_fail(VCSCTL_ERROR, "cannot start a shell: %m"));
	while ((len = fread(buf, 1, sizeof(buf), from)) > 0)
		fwrite(buf, 1, len, to);
	pclose(from);
}

/* Returns the text of one report section, which the caller frees. */
static char *collect_report_section(const char *command)
{
	char *text = NULL;
	size_t size;
	FILE *to = open_memstream(&text, &size);

	if (!to)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	if (command)
		print_command_output(command, to);
	else
		print_redacted_conf_files(to);
	fclose(to);
	return text;
}

static void redact_fence_secrets(char *text, const struct config *config)
{
	static const struct device unknown;
	struct target *target;
	size_t i, j;

	/* Redact anything labeled as a password, even if fence.conf cannot be read. */
	redact_secrets(text, &unknown);
	/* Node ID 0 selects the settings in [default]. */
	for (i = 0; config && i <= config->nr_nodes; i++) {
		target = config_build_target(config,
					     i ? config->nodes[i - 1].cluster : NULL,
					     i ? config->nodes[i - 1].nodeid : 0);
		for (j = 0; target && j < target->nr_devices; j++)
			redact_secrets(text, &target->devices[j]);
		target_free(target);
	}
}

/* Replace unprintable characters in place, preserving the newlines. */
static void replace_unprintable_chars(char *text)
{
	char *end;

	for (; *text; text = end + 1) {
		end = strchrnul(text, '\n');
		if (!*end) {
			text_sanitize(text);
			return;
		}
		*end = '\0';
		text_sanitize(text);
		*end = '\n';
	}
}

static int report_main(struct vcsctl *ctl, int argc, char **argv)
{
	char program[4096] = "", error[CONFIG_ERROR_MAX], *text;
	json_t *report = json_object();
	struct config *config;
	size_t i;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 0);
	if (geteuid())
		return vcsctl_fail(VCSCTL_DENIED,
				   "permission denied: the report must be run as root");
	if (readlink("/proc/self/exe", program, sizeof(program) - 1) < 0 ||
	    setenv("VCSCTL", program, 1))
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot locate the vcsctl executable through /proc/self/exe");
	config = config_load(FENCE_CONF, error);
	for (i = 0; i < NR_SECTIONS; i++) {
		text = collect_report_section(sections[i].command);
		redact_fence_secrets(text, config);
		replace_unprintable_chars(text);
		if (ctl->json)
			json_object_set_new(report, sections[i].title, json_string(text));
		else
			printf("== %s\n%s\n", sections[i].title, text);
		free(text);
	}
	if (ctl->json)
		vcsctl_print_json(report);
	json_decref(report);
	config_free(config);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_report = {
	.name = "report",
	.args = "",
	.summary = "collect diagnostics for a bug report",
	.options =
"Prints the versions, configuration, state and logs of this node. Keys and\n"
"passwords are removed; host names and addresses are not. On each affected node:\n"
"  vcsctl report > $(uname -n).txt\n"
"\n",
	.run = report_main,
};
