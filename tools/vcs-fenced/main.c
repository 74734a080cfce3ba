// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-fenced: fences nodes for the kernel by running agents. It must work when
 * the machine is in trouble: it runs before other programs, memory is locked, and the
 * OOM killer spares it.
 */
#include <err.h>
#include <fcntl.h>
#include <getopt.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "lib/notify.h"
#include "lib/protect.h"
#include "lib/signals.h"
#include "fenced.h"

#define DEFAULT_CONFIG "/etc/vcs/fence.conf"

enum { EXIT_USAGE = 2 };

static struct fenced fenced;
static struct watch signals = { .fd = -1 };

static const char usage_text[] =
"usage: vcs-fenced [-f] [-t] [-c FILE]\n"
"\n"
"Runs fence agents for the cluster switch in the kernel.\n"
"\n"
"  -c, --config FILE     default " DEFAULT_CONFIG "\n"
"  -f, --foreground      stay on this terminal, and log to it\n"
"  -t, --test            check the file, ask each agent for its node, and exit\n"
"  -h, --help            print this\n";

/* Agents get 0, 1 and 2 replaced, so these must not be anything else here. */
static void open_standard(void)
{
	int fd;

	do {
		fd = open("/dev/null", O_RDWR);
	} while (fd >= 0 && fd <= 2);
	if (fd < 0)
		err(1, "/dev/null");
	close(fd);
}

static void on_signal(struct watch *watch)
{
	struct signalfd_siginfo info;

	if (read(watch->fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (info.ssi_signo == SIGHUP)
		fenced_reload(&fenced);
	else
		loop_stop(fenced.loop);
}

static int serve(bool foreground)
{
	daemon_init("vcs-fenced", foreground);
	protect();
	fenced_warn(&fenced);
	fenced.loop = loop_new();
	loop_watch(fenced.loop, &signals, open_signals(true), on_signal);
	if (kernel_start(&fenced))
		return 1;
	device_monitor_start(&fenced);
	notify_manager("READY=1");
	loop_run(fenced.loop);
	notify_manager("STOPPING=1");
	device_monitor_stop();
	kernel_stop(&fenced);
	loop_close(fenced.loop, &signals);
	loop_free(fenced.loop);
	config_free(fenced.config);
	return 0;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "config", required_argument, NULL, 'c' },
		{ "foreground", no_argument, NULL, 'f' },
		{ "test", no_argument, NULL, 't' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 }
	};
	const char *path = DEFAULT_CONFIG;
	char error[CONFIG_ERROR_MAX];
	bool foreground = false, test = false;
	int c;

	open_standard();
	/* Whoever inherits it ignored never hears how an agent ended. */
	signal(SIGCHLD, SIG_DFL);
	while ((c = getopt_long(argc, argv, "c:fth", options, NULL)) != -1) {
		switch (c) {
		case 'c':
			path = optarg;
			break;
		case 'f':
			foreground = true;
			break;
		case 't':
			test = true;
			break;
		case 'h':
			fputs(usage_text, stdout);
			return 0;
		default:
			fputs(usage_text, stderr);
			return EXIT_USAGE;
		}
	}
	if (optind < argc) {
		fprintf(stderr, "vcs-fenced: \"%s\" is one argument too many\n%s",
			argv[optind], usage_text);
		return EXIT_USAGE;
	}
	/* It is read again from the directory of a daemon. */
	fenced.path = config_path(path);
	fenced.config = config_load(fenced.path, error);
	if (!fenced.config)
		errx(1, "%s; vcs-fence.conf(5) says how it is written", error);
	if (!test)
		return serve(foreground);
	if (fenced.config->exposed)
		warnx("%s: " CONFIG_EXPOSED, fenced.path);
	return check_config(fenced.path, fenced.config);
}
