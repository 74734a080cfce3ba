// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-watchdogd: pings the hardware watchdog as long as vcs_reserve renews the lease (reserve.rst,
 * R6). The daemon does nothing else, because a stall of this process resets the node.
 */
#include <err.h>
#include <linux/watchdog.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/reboot.h>
#include <time.h>
#include "lib/fence/reserve_device.h"
#include "lib/fence/watchdog_test.h"
#include "lib/sys/daemon.h"
#include "lib/sys/virtual_host.h"
#include "watchdog.h"

#define PING_MS	250
#define IDLE_MS	60000
/*
 * Time into a fence test after which a watchdog that has not fired is recorded as too slow
 * (WATCHDOG_TOO_SLOW_FILE). vcsctl probes the node every 250 ms and fails the test at
 * WATCHDOG_LIMIT_MS; the file must be on disk by then.
 */
#define DISTRUST_MS	(WATCHDOG_LIMIT_MS - 400)

#define PROBLEM_VIRTUAL \
	"this host is a virtual machine, and pausing it would also pause its watchdog"

static const char usage_text[] = "usage: vcs-watchdogd [-f]\n"
"\n"
"Pings the hardware watchdog while this node holds the lease of vcs_reserve.\n"
"\n"
"  -f, --foreground      do not detach, and log to standard error\n"
"  -h, --help            print this help\n";

static int watchdog = -1;
static bool is_virtual;
static atomic_bool test_requested;

/* Starts the watchdog unless it is running. Returns "" on success, or else an error message. */
static const char *ensure_watchdog_running(void)
{
	const char *problem = PROBLEM_VIRTUAL;

	if (watchdog < 0 && !is_virtual)
		watchdog = watchdog_start(&problem);
	return watchdog < 0 ? problem : "";
}

static void start_watchdog_and_report(int device)
{
	struct vcs_reserve_watchdog answer = { 0 };

	snprintf(answer.problem, sizeof(answer.problem), "%s", ensure_watchdog_running());
	if (*answer.problem)
		log_text(LOG_WARNING, "no watchdog: %s", answer.problem);
	if (ioctl(device, VCS_RESERVE_SET_WATCHDOG, &answer))
		log_text(LOG_ERR, "cannot send the watchdog status to vcs_reserve: %m");
}

/*
 * The other nodes rely on the watchdog to reset this node when its lease expires, so this node must
 * not keep running without a watchdog.
 */
static void ping_watchdog_or_reboot(void)
{
	if (!*ensure_watchdog_running() && !ioctl(watchdog, WDIOC_KEEPALIVE, 0))
		return;
	log_text(LOG_EMERG, "the watchdog has failed; rebooting");
	reboot(RB_AUTOBOOT);
}

static void on_fence_test_signal(int)
{
	test_requested = true;
}

static void sleep_ms(unsigned int ms)
{
	struct timespec left = { ms / 1000, ms % 1000 * 1000000L };

	while (nanosleep(&left, &left))
		;
}

/*
 * Run a fence test: stop pinging, and let the watchdog expire. The kernel keeps renewing the lease,
 * so nothing else resets the node. If the watchdog is too slow, mark it as unusable, so that this
 * node does not use it when it next joins (reserve.rst, R6). If the watchdog never fires, reboot,
 * because this node's reservation key still advertises a working watchdog to the other nodes
 * (VCS_RESERVE_KEY_LEASE).
 */
static void run_watchdog_fence_test(void)
{
	log_text(LOG_WARNING, "fence test: waiting for the watchdog to reset this node");
	sleep_ms(DISTRUST_MS);
	watchdog_mark_too_slow();
	log_text(LOG_CRIT, "fence test: the watchdog is too slow, and will not be used again");
	sleep_ms(WATCHDOG_DEAD_MS - DISTRUST_MS);
	log_text(LOG_EMERG, "fence test: the watchdog has not reset this node; rebooting");
	reboot(RB_AUTOBOOT);
}

static void run_watchdog_loop(int device, int signals)
{
	bool stopping = false, testing;
	int lease;

	for (;;) {
		testing = atomic_exchange(&test_requested, false);
		/*
		 * Do not sleep between this check and the ping: the lease could expire meanwhile.
		 */
		lease = ioctl(device, VCS_RESERVE_GET_LEASE);
		if (lease == VCS_RESERVE_LEASE_FRESH) {
			ping_watchdog_or_reboot();
			if (testing)
				run_watchdog_fence_test();
		} else if (lease == VCS_RESERVE_LEASE_REQUESTED) {
			start_watchdog_and_report(device);
		} else if (lease == VCS_RESERVE_LEASE_NONE) {
			if (watchdog_is_running())
				ensure_watchdog_running();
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
				 "not exiting until this node has left the cluster, because the watchdog would reset the node");
	}
}

int main(int argc, char **argv)
{
	static const struct daemon description = { .name = "vcs-watchdogd", .usage = usage_text };
	char type[32];

	daemon_parse_args(&description, argc, argv);

	int device = reserve_device_open();

	if (flock(device, LOCK_EX | LOCK_NB))
		errx(1, "another vcs-watchdogd is running");
	is_virtual = host_is_virtual(type, sizeof(type));

	int signals = daemon_start_without_loop();

	signal(SIGUSR1, on_fence_test_signal);
	daemon_ready();
	run_watchdog_loop(device, signals);
	return 0;
}
