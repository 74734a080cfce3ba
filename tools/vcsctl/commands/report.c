// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl report: collect diagnostics for a bug report. Configuration files are filtered line by
 * line, and fence agent passwords are also removed from all other output.
 */
#include <regex.h>
#include "lib/cluster/conf.h"
#include "lib/fence/agent.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "commands.h"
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

void copy_redacted_file(FILE *from, FILE *to)
{
	autofree char *line = NULL;
	DEFINE_STRBUF(all);
	size_t size = 0;
	regex_t safe;

	for_each_of(pattern, safe_patterns)
		strbuf_join(&all, "|", "^(%s) *$", *pattern);
	if (regcomp(&safe, all.text, REG_EXTENDED | REG_NOSUB))
		abort();
	for (ssize_t len; (len = getline(&line, &size, from)) > 0;) {
		if (line[len - 1] == '\n')
			line[--len] = '\0';
		fprintf(to, "%s\n",
			strlen(line) == (size_t)len && !regexec(&safe, line, 0, NULL, 0) ? line :
			"***");
	}
	regfree(&safe);
}

#define FENCE_CONF	CONF_DIR "/fence.conf"
#define LOG_LINES	"2000"

#define FOR_EACH_CLUSTER(command) \
	"for c in $(ls /sys/cluster | grep -vx providers); do\n" \
	"	echo \"$c:\"\n" \
	"	\"$VCSCTL\" " command " \"$c\"\n" \
	"done"

/* $VCSCTL is this program. The section without a command has the configuration files. */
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

static void copy_conf_files(FILE *to)
{
	for_each_file(path, CONF_DIR "/*.conf") {
		auto_release(fclose) FILE *file = fopen(path, "re");

		fprintf(to, "%s:\n", path);
		if (file)
			copy_redacted_file(file, to);
	}
}

static void copy_output(const char *command, FILE *to)
{
	autofree char *script = format("exec 2>&1\n%s", command);
	FILE *from = popen(script, "re");

	if (!from)
		exit(vcsctl_fail(VCSCTL_ERROR, "cannot start a shell: %m"));
	for (int c; (c = getc(from)) != EOF;)
		putc(c, to);
	pclose(from);
}

static void redact(char *text, const struct config *config)
{
	static const struct device unknown;

	/* Redact anything labeled as a password, even if fence.conf cannot be read. */
	redact_secrets(text, &unknown);
	/* Node ID 0 selects the settings in [default]. */
	for (size_t i = 0; config && i <= config->nr_nodes; i++) {
		auto_release(target_free) struct target *target =
			config_build_target(config, i ? config->nodes[i - 1].cluster : NULL,
					    i ? config->nodes[i - 1].nodeid : 0);

		for (size_t j = 0; target && j < target->nr_devices; j++)
			redact_secrets(text, &target->devices[j]);
	}
	for (char *rest = text; rest;) {
		text_sanitize(strsep(&rest, "\n"));
		if (rest)
			rest[-1] = '\n';
	}
}

static int report_main(struct vcsctl *ctl)
{
	char program[PATH_MAX] = "", error[CONFIG_ERROR_MAX];
	auto_release(config_free) struct config *config = config_load(FENCE_CONF, error);
	json_auto_t *report = json_object();

	if (readlink("/proc/self/exe", program, sizeof(program) - 1) < 0 ||
	    setenv("VCSCTL", program, 1))
		return vcsctl_fail(VCSCTL_ERROR,
				   "cannot locate the vcsctl executable through /proc/self/exe");
	for_each_of(section, sections) {
		autofree char *text = NULL;
		size_t size;
		FILE *to = or_abort(open_memstream(&text, &size));

		if (section->command)
			copy_output(section->command, to);
		else
			copy_conf_files(to);
		fclose(to);
		redact(text, config);
		json_object_set_new(report, section->title, json_string(text));
		vcsctl_say(ctl, "== %s\n%s\n", section->title, text);
	}
	if (ctl->json)
		vcsctl_print_json(report);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_report = {
	.name = "report",
	.args = "",
	.summary = "collect diagnostics for a bug report",
	.about =
"Prints the versions, configuration, state and logs of this node. Keys and\n"
"passwords are removed; host names and addresses are not. On each affected node:\n"
"  vcsctl report > $(uname -n).txt\n",
	.needs_root = true,
	.main = report_main,
};
