// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-watchdogd: pings the hardware watchdog while the lease of vcs_reserve is fresh (reserve.rst,
 * R6). It does nothing else, because the node is reset if this process stalls.
 */
#include <err.h>
#include <getopt.h>
#include <linux/watchdog.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/reboot.h>
#include <syslog.h>
#include <systemd/sd-daemon.h>
#include "lib/daemon.h"
#include "lib/log.h"
#include "lib/reserve_device.h"
#include "lib/virtual_host.h"
#include "watchdog.h"

#define PING_MS	250
#define IDLE_MS	60000

enum { EXIT_USAGE = 2 };

static const char usage_text[] = "usage: vcs-watchdogd [-f]\n"
"\n"
"Pings the hardware watchdog while this node holds the lease of vcs_reserve.\n"
"\n"
"  -f, --foreground      do not detach, and log to standard error\n"
"  -h, --help            print this help\n";

static int watchdog = -1;
static bool is_virtual;

/* Returns "" if the watchdog is running, otherwise the reason why it is not. */
static const char *ensure_watchdog(void)
{
	const char *problem = "a virtual watchdog is paused along with its virtual machine";

	if (watchdog < 0 && !is_virtual)
		watchdog = watchdog_start(&problem);
	return watchdog < 0 ? problem : "";
}

static void answer_request(int device)
{
	struct vcs_reserve_watchdog answer = { 0 };

	snprintf(answer.problem, sizeof(answer.problem), "%s", ensure_watchdog());
	if (*answer.problem)
		log_text(LOG_WARNING, "no watchdog: %s", answer.problem);
	if (ioctl(device, VCS_RESERVE_SET_WATCHDOG, &answer))
		log_text(LOG_ERR, "cannot report the watchdog to vcs_reserve: %m");
}

/* The other nodes rely on a reset, so this node must not keep running without a watchdog. */
static void ping_or_reboot(void)
{
	if (!*ensure_watchdog() && !ioctl(watchdog, WDIOC_KEEPALIVE, 0))
		return;
	log_text(LOG_EMERG, "the watchdog has failed; rebooting");
	reboot(RB_AUTOBOOT);
}

static void run(int device, int signals)
{
	bool stopping = false;
	int lease;

	for (;;) {
		/* Nothing may sleep between reading a fresh lease and pinging the watchdog. */
		lease = ioctl(device, VCS_RESERVE_GET_LEASE);
		if (lease == VCS_RESERVE_LEASE_FRESH) {
			ping_or_reboot();
		} else if (lease == VCS_RESERVE_LEASE_REQUESTED) {
			answer_request(device);
		} else if (lease == VCS_RESERVE_LEASE_NONE) {
			if (watchdog_is_running())
				ensure_watchdog();
			if (watchdog >= 0)
				watchdog_stop(watchdog);
			watchdog = -1;
			if (stopping)
				return;
		}
		if (reserve_device_wait(device, signals,
					lease == VCS_RESERVE_LEASE_NONE ? IDLE_MS : PING_MS))
			continue;
		stopping = true;
		if (lease != VCS_RESERVE_LEASE_NONE)
			log_text(LOG_WARNING,
				 "exiting would reset this node; waiting until it has left the cluster");
	}
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 }
	};
	bool foreground = false;
	char type[32];
	int c, device;

	while ((c = getopt_long(argc, argv, "fh", options, NULL)) == 'f')
		foreground = true;
	if (c != -1 || optind < argc) {
		fputs(usage_text, c == 'h' ? stdout : stderr);
		return c == 'h' ? 0 : EXIT_USAGE;
	}
	device = reserve_device_open();
	if (flock(device, LOCK_EX | LOCK_NB))
		errx(1, "another vcs-watchdogd is running");
	is_virtual = host_is_virtual(type, sizeof(type));
	daemon_init("vcs-watchdogd", foreground);
	daemon_protect();
	sd_notify(0, "READY=1");
	run(device, daemon_open_signalfd(false));
	return 0;
}
