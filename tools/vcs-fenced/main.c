// SPDX-License-Identifier: GPL-2.0-only
/* vcs-fenced: executes the kernel's fence requests by running fence agents. */
#include <err.h>
#include "lib/sys/daemon.h"
#include "fenced.h"

#define DEFAULT_CONFIG "/etc/vcs/fence.conf"

static struct fenced fenced = { .path = DEFAULT_CONFIG };
static bool test, validate;

static const char usage_text[] = "usage: vcs-fenced [-f] [-c FILE]\n"
"       vcs-fenced -t|-n [-c FILE] [NODE]\n"
"\n"
"Runs fence agents on behalf of the Virtual Cluster Switch.\n"
"\n"
"  -c, --config FILE     configuration file; default " DEFAULT_CONFIG "\n"
"  -f, --foreground      do not detach, and log to standard error\n"
"  -t, --test            check the file, query each fence device, and exit;\n"
"                        with a NODE name or ID, query only its devices\n"
"  -n, --validate        like -t, but contact no fence device\n"
"  -h, --help            print this help\n";

static void reload(void)
{
	fenced_reload(&fenced);
}

static const struct daemon description = {
	.name = "vcs-fenced",
	.usage = usage_text,
	.options = {
		{ "config", 'c', .value = &fenced.path },
		{ "test", 't', .flag = &test },
		{ "validate", 'n', .flag = &validate },
	},
	.has_operands = true,
	.reload = reload,
};

static int run_daemon(void)
{
	fenced.loop = daemon_start();
	fenced_log_config_warnings(&fenced);
	if (netlink_start(&fenced))
		return 1;
	device_monitor_start(&fenced);
	daemon_ready();

	int status = daemon_run();

	device_monitor_stop();
	netlink_stop(&fenced);
	return status;
}

int main(int argc, char **argv)
{
	char **operands = daemon_parse_args(&description, argc, argv);
	const char *node = (test || validate) && *operands ? *operands++ : NULL;
	char error[CONFIG_ERROR_MAX];

	if (test && validate)
		daemon_usage_error("-t and -n cannot be combined");
	if (*operands)
		daemon_usage_error("unexpected argument \"%s\"", *operands);
	fenced.path = make_absolute_path(fenced.path);
	fenced.config = config_load(fenced.path, error);
	if (!fenced.config)
		errx(1, "%s; see vcs-fence.conf(5)", error);
	return test || validate ? test_devices(&fenced, node, validate) : run_daemon();
}
