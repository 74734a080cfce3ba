// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests vcs-watchdogd with simulated drivers: the selection of a watchdog, the reaction to a
 * watchdog failure, and the watchdog test that SIGUSR1 starts.
 */
#define main watchdogd_main
#include "vcs-watchdogd/main.c"
#undef main
#include <errno.h>
#include <string.h>
#include "test.h"

#define RESERVE_FD	100

/* The file descriptor of a simulated watchdog is its index in @drivers. */
enum { FIRST, SECOND, IPMI, NR_DRIVERS };

static const char *const paths[] = { "/dev/watchdog0", "/dev/watchdog1", "/dev/watchdog" };
static const char *const nowayout_files[] = {
	"/sys/class/watchdog/watchdog0/nowayout", "/sys/class/watchdog/watchdog1/nowayout",
	"/sys/module/ipmi_watchdog/parameters/nowayout",
};

static struct driver {
	const char *identity;		/* NULL if the device does not exist */
	const char *nowayout;
	unsigned int options;
	int min_timeout, timeout;
	bool busy, ping_fails;
	bool was_opened, running, close_stops;
	int pings;
} drivers[NR_DRIVERS];

static struct {
	const char *ipmi_action;
	char link[32];
	int lease, rounds;		/* the daemon is stopped after @rounds waits */
	unsigned int now_ms, distrusted_ms, rebooted_ms;
	bool distrusted, rebooted;
	jmp_buf stopped;
} host;

int __wrap_access(const char *path, int mode)
{
	return (strcmp(path, WATCHDOG_TOO_SLOW_FILE) ? *host.link : host.distrusted) ? 0 : -1;
}

int __wrap_open(const char *path, int flags, ...)
{
	errno = ENOENT;
	for (int fd = 0; fd < NR_DRIVERS; fd++) {
		if (strcmp(path, paths[fd]) || !drivers[fd].identity)
			continue;
		errno = EBUSY;
		if (drivers[fd].busy)
			break;
		drivers[fd].was_opened = true;
		drivers[fd].running = true;
		return fd;
	}
	return -1;
}

ssize_t __wrap_write(int fd, const char *data, size_t len)
{
	drivers[fd].close_stops = *data == 'V';
	return len;
}

int __wrap_close(int fd)
{
	drivers[fd].running = !drivers[fd].close_stops;
	return 0;
}

int __wrap_ioctl(int fd, unsigned long request, void *arg)
{
	struct watchdog_info *info = arg;
	struct driver *driver;
	int *seconds = arg;

	if (fd == RESERVE_FD)
		return host.lease;
	driver = &drivers[fd];
	switch (request) {
	case WDIOC_GETSUPPORT:
		strcpy((char *)info->identity, driver->identity);
		info->options = driver->options;
		return 0;
	case WDIOC_SETTIMEOUT:
		driver->timeout = *seconds < driver->min_timeout ? driver->min_timeout : *seconds;
		return 0;
	case WDIOC_GETTIMEOUT:
		*seconds = driver->timeout;
		return 0;
	default:
		assert_int_equal(request, WDIOC_KEEPALIVE);
		driver->pings++;
		return driver->ping_fails ? -1 : 0;
	}
}

ssize_t __wrap_readlink(const char *path, char *target, size_t size)
{
	strcpy(target, host.link);
	return *host.link ? (ssize_t)strlen(host.link) : -1;
}

int __wrap_symlink(const char *target, const char *path)
{
	strcpy(host.link, target);
	return 0;
}

int __wrap_unlink(const char *path)
{
	*host.link = '\0';
	return 0;
}

int __wrap_mkdir(const char *path, mode_t mode)
{
	return 0;
}

int __wrap_reboot(int how)
{
	host.rebooted = true;
	host.rebooted_ms = host.now_ms;
	longjmp(host.stopped, 1);
}

int __wrap_nanosleep(const struct timespec *time, struct timespec *left)
{
	host.now_ms += time->tv_sec * 1000 + time->tv_nsec / 1000000;
	return 0;
}

bool __wrap_file_read_line(char *line, size_t size, const char *format, ...)
{
	const char *value = NULL;
	char path[64];
	va_list ap;

	va_start(ap, format);
	vsnprintf(path, sizeof(path), format, ap);
	va_end(ap);
	if (!strcmp(path, "/sys/module/ipmi_watchdog/parameters/action"))
		value = host.ipmi_action;
	if (!strcmp(path, "/sys/class/watchdog/watchdog0/dev") && drivers[FIRST].identity)
		value = "248:0";
	for (int i = 0; i < NR_DRIVERS; i++)
		if (!strcmp(path, nowayout_files[i]))
			value = drivers[i].nowayout;
	snprintf(line, size, "%s", value ?: "");
	return value;
}

bool __wrap_file_write_synced(const char *path, mode_t mode, const void *data, size_t len)
{
	assert_string_equal(path, WATCHDOG_TOO_SLOW_FILE);
	host.distrusted = true;
	host.distrusted_ms = host.now_ms;
	return true;
}

bool __wrap_file_sync(const char *path)
{
	return true;
}

void __wrap_log_text(int priority, const char *fmt, ...)
{
}

bool __wrap_reserve_device_wait(int device, int signals, int ms)
{
	if (!--host.rounds)
		longjmp(host.stopped, 1);
	return true;
}

static void run_daemon(int lease, int rounds)
{
	host.lease = lease;
	host.rounds = rounds;
	if (!setjmp(host.stopped))
		run_watchdog_loop(RESERVE_FD, -1);
}

static const struct driver suitable = { .identity = "iTCO_wdt", .options = WDIOF_MAGICCLOSE };

static int setup(void **state)
{
	memset(&host, 0, sizeof(host));
	memset(drivers, 0, sizeof(drivers));
	drivers[FIRST] = suitable;
	watchdog = -1;
	return 0;
}

/* A rejected watchdog must be stopped, or it would reset the node. */
static void assert_watchdog_is_refused(const char *reason)
{
	assert_non_null(strstr(ensure_watchdog_running(), reason));
	assert_false(watchdog_is_running());
	for (int i = 0; i < NR_DRIVERS; i++)
		assert_false(drivers[i].running);
}

static void assert_watchdog_is_selected(int fd)
{
	assert_string_equal(ensure_watchdog_running(), "");
	assert_int_equal(watchdog, fd);
	assert_int_equal(drivers[fd].timeout, VCS_RESERVE_WATCHDOG_S);
}

static void softdog_is_skipped(void **state)
{
	drivers[FIRST].identity = "Software Watchdog";
	assert_watchdog_is_refused("softdog");
	drivers[SECOND] = suitable;
	assert_watchdog_is_selected(SECOND);
}

static void nowayout_watchdog_is_refused_without_opening(void **state)
{
	drivers[FIRST].nowayout = "1";
	assert_watchdog_is_refused("nowayout");
	assert_false(drivers[FIRST].was_opened);
}

static void watchdog_without_magic_close_is_refused(void **state)
{
	drivers[FIRST].options = 0;
	assert_watchdog_is_refused("were killed");
}

static void watchdog_that_cannot_set_the_timeout_is_refused(void **state)
{
	drivers[FIRST].min_timeout = 30;
	assert_watchdog_is_refused("timeout cannot be set");
}

static void watchdog_in_use_is_refused(void **state)
{
	drivers[FIRST].busy = true;
	assert_watchdog_is_refused("RuntimeWatchdogSec");
}

static void ipmi_watchdog_without_reset_action_is_refused(void **state)
{
	drivers[FIRST].identity = NULL;
	drivers[IPMI].identity = "IPMI";
	assert_watchdog_is_refused("no device found");
	host.ipmi_action = "none";
	assert_watchdog_is_refused("action=none");
	host.ipmi_action = "reset";
	drivers[IPMI].nowayout = "Y";
	assert_watchdog_is_refused("nowayout");
	drivers[IPMI].nowayout = "N";
	assert_watchdog_is_selected(IPMI);
}

/* ipmi_watchdog may be loaded while /dev/watchdog belongs to another driver. */
static void refused_watchdog_is_not_mistaken_for_ipmi_watchdog(void **state)
{
	drivers[FIRST].options = 0;
	drivers[IPMI] = drivers[FIRST];
	host.ipmi_action = "reset";
	assert_watchdog_is_refused("were killed");
}

static void alarm_only_watchdog_is_refused(void **state)
{
	drivers[FIRST].options |= WDIOF_ALARMONLY;
	assert_watchdog_is_refused("only raises an alarm");
}

static void restarted_daemon_reopens_the_same_watchdog(void **state)
{
	drivers[SECOND] = suitable;
	strcpy(host.link, paths[SECOND]);
	assert_watchdog_is_selected(SECOND);
	assert_false(drivers[FIRST].was_opened);
}

static void failed_watchdog_ping_reboots_the_node(void **state)
{
	run_daemon(VCS_RESERVE_LEASE_FRESH, 3);
	assert_int_equal(drivers[FIRST].pings, 3);
	assert_false(host.rebooted);
	drivers[FIRST].ping_fails = true;
	run_daemon(VCS_RESERVE_LEASE_FRESH, 1);
	assert_true(host.rebooted);
}

static void node_with_lease_but_no_watchdog_is_rebooted(void **state)
{
	drivers[FIRST].identity = NULL;
	run_daemon(VCS_RESERVE_LEASE_FRESH, 1);
	assert_true(host.rebooted);
}

static void watchdog_that_fails_its_test_is_distrusted(void **state)
{
	on_fence_test_signal(SIGUSR1);
	run_daemon(VCS_RESERVE_LEASE_FRESH, 3);
	assert_int_equal(drivers[FIRST].pings, 1);
	assert_in_range(host.distrusted_ms, VCS_RESERVE_WATCHDOG_S * 1000 + 500, WATCHDOG_LIMIT_MS);
	assert_int_equal(host.rebooted_ms, WATCHDOG_DEAD_MS);

	setup(state);
	host.distrusted = true;
	assert_watchdog_is_refused("failed a fence test");
}

static void watchdog_test_request_is_ignored_without_a_lease(void **state)
{
	on_fence_test_signal(SIGUSR1);
	run_daemon(VCS_RESERVE_LEASE_NONE, 1);
	run_daemon(VCS_RESERVE_LEASE_FRESH, 3);
	assert_false(host.rebooted);
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(softdog_is_skipped, setup),
		cmocka_unit_test_setup(nowayout_watchdog_is_refused_without_opening, setup),
		cmocka_unit_test_setup(watchdog_without_magic_close_is_refused, setup),
		cmocka_unit_test_setup(watchdog_that_cannot_set_the_timeout_is_refused, setup),
		cmocka_unit_test_setup(watchdog_in_use_is_refused, setup),
		cmocka_unit_test_setup(ipmi_watchdog_without_reset_action_is_refused, setup),
		cmocka_unit_test_setup(refused_watchdog_is_not_mistaken_for_ipmi_watchdog, setup),
		cmocka_unit_test_setup(alarm_only_watchdog_is_refused, setup),
		cmocka_unit_test_setup(restarted_daemon_reopens_the_same_watchdog, setup),
		cmocka_unit_test_setup(failed_watchdog_ping_reboots_the_node, setup),
		cmocka_unit_test_setup(node_with_lease_but_no_watchdog_is_rebooted, setup),
		cmocka_unit_test_setup(watchdog_that_fails_its_test_is_distrusted, setup),
		cmocka_unit_test_setup(watchdog_test_request_is_ignored_without_a_lease, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
