// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that the event thread of vcs-guestd reports the changes for which libvirt has no event. The
 * test acts as the thread's event loop, with real inotify and virtual time.
 */
#include <fcntl.h>
#include <limits.h>
#include <setjmp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>
#include "vcs-guestd/virt/storage.h"
#include "test.h"

typeof(inotify_add_watch) __real_inotify_add_watch;

static char directory[32];
static uint64_t clock_ms = 1000000;
static jmp_buf in_event_loop;
static virEventHandleCallback on_readable;
static virEventTimeoutCallback on_timer;
static int inotify_fd, timer_ms;
static struct event last;
static unsigned int nr_reports;

int __wrap_clock_gettime(clockid_t clock, struct timespec *time)
{
	*time = (struct timespec){ clock_ms / 1000, clock_ms % 1000 * 1000000 };
	return 0;
}

int __wrap_inotify_add_watch(int fd, const char *path, uint32_t mask)
{
	return __real_inotify_add_watch(fd, strcmp(path, VIRT_STATE_DIR) ? "etc" : "run", mask);
}

virConnectPtr __wrap_virConnectOpen(const char *uri)
{
	return virConnectOpenAuth("test:///default", NULL, 0);
}

int __wrap_virConnectSetKeepAlive(virConnectPtr libvirt, int interval, unsigned int count)
{
	return 0;
}

int __wrap_virEventAddHandle(int fd, int events, virEventHandleCallback callback, void *arg,
			     virFreeCallback release)
{
	inotify_fd = fd;
	on_readable = callback;
	return 0;
}

int __wrap_virEventAddTimeout(int ms, virEventTimeoutCallback callback, void *arg,
			      virFreeCallback release)
{
	timer_ms = ms;
	on_timer = callback;
	return 0;
}

int __wrap_virEventRunDefaultImpl(void)
{
	longjmp(in_event_loop, 1);
}

bool daemon_start_thread(void *(*run)(void *arg), void *arg)
{
	if (!setjmp(in_event_loop))
		run(arg);
	return true;
}

void threads_post_event(const struct event *event)
{
	last = *event;
	nr_reports++;
}

char *firmware_local_path(const struct shared_mounts *shared, const char *xml,
			  enum firmware_kind kind)
{
	return kind == FIRMWARE_NVRAM ? strdup("vars") : NULL;
}

static void advance_clock(unsigned int ms)
{
	while (ms--)
		if (++clock_ms % timer_ms == 0)
			on_timer(0, NULL);
}

/* Replaces @path by a rename, as libvirt does when it saves a definition. */
static void replace_file_and_expect_event(const char *path, int kind)
{
	char temporary[PATH_MAX];

	snprintf(temporary, sizeof(temporary), "%s.new", path);
	assert_false(close(creat(temporary, 0600)) || rename(temporary, path));
	nr_reports = 0;
	on_readable(0, inotify_fd, VIR_EVENT_HANDLE_READABLE, NULL);
	assert_false(unlink(path));
	assert_int_equal(nr_reports, 1);
	assert_int_equal(last.kind, kind);
	assert_string_equal(last.text, "web.example");
}

static void a_new_persistent_definition_is_reported(void **state)
{
	replace_file_and_expect_event("etc/web.example.xml", EVENT_LIFECYCLE);
}

/* libvirt has no event for the start of a block job; only the live definition changes. */
static void a_new_live_definition_is_reported(void **state)
{
	replace_file_and_expect_event("run/web.example.xml", EVENT_LIVE_CHANGE);
}

static void touch_nvram_file(void)
{
	static struct timespec times[2];

	times[1].tv_sec++;
	assert_false(utimensat(AT_FDCWD, "vars", times, 0));
}

static int setup_firmware_watch(void **state)
{
	events_watch_firmware(NULL, 0, "web", "");
	advance_clock(60000);
	nr_reports = 0;
	return 0;
}

static void each_firmware_change_is_reported_promptly(void **state)
{
	for (unsigned int i = 1; i <= 5; i++) {
		touch_nvram_file();
		advance_clock(100);
		assert_int_equal(nr_reports, i);
	}
	assert_int_equal(last.kind, EVENT_LIVE_CHANGE);
	assert_string_equal(last.text, "web");
	advance_clock(5000);
	assert_int_equal(nr_reports, 5);
}

static void frequent_firmware_change_events_are_rate_limited(void **state)
{
	for (int i = 0; i < 600; i++) {
		touch_nvram_file();
		advance_clock(100);
	}
	assert_in_range(nr_reports, 60, 75);
	/* The rate limit delays the last change, but does not drop it. */
	touch_nvram_file();
	nr_reports = 0;
	advance_clock(1000);
	assert_int_equal(nr_reports, 1);
}

static int set_up(void **state)
{
	return !mkdtemp(strcpy(directory, "/tmp/vcs-watch.XXXXXX")) || chdir(directory) ||
	       mkdir("etc", 0700) || mkdir("run", 0700) || close(creat("vars", 0600)) ||
	       !events_start();
}

static int tear_down(void **state)
{
	return unlink("vars") || rmdir("etc") || rmdir("run") || rmdir(directory);
}

#define FIRMWARE_TEST(name)	cmocka_unit_test_setup(name, setup_firmware_watch)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_new_persistent_definition_is_reported),
		cmocka_unit_test(a_new_live_definition_is_reported),
		FIRMWARE_TEST(each_firmware_change_is_reported_promptly),
		FIRMWARE_TEST(frequent_firmware_change_events_are_rate_limited),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
