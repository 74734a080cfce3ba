// SPDX-License-Identifier: GPL-2.0-only
/* Tests the skeleton of the daemons. The test is a daemon, and also acts as systemd. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "test.h"

/* More messages than fit in a socket's receive queue. */
#define MANY_MESSAGES	10000

static struct sockaddr_un address = { .sun_family = AF_UNIX };
static const char *file = "default", *name;
static unsigned int nr_reloads, nr_passes;
static bool quick, slow;
static struct loop *loop;
static char **operands;
static int systemd;

/* Returns how many of the waiting messages are @text. */
static int receive(const char *text)
{
	char message[64];
	ssize_t len;
	int nr = 0;

	while ((len = recv(systemd, message, sizeof(message), MSG_DONTWAIT)) > 0)
		nr += (size_t)len == strlen(text) && !memcmp(message, text, len);
	return nr;
}

static void reload(void)
{
	nr_reloads++;
	raise(SIGTERM);
}

static int work(void)
{
	if (!nr_passes++)
		raise(SIGHUP);
	return -1;
}

static void options_set_their_variables(void **state)
{
	assert_string_equal(file, "default");
	assert_string_equal(name, "alpha");
	assert_true(slow && !quick);
	assert_string_equal(operands[0], "-operand");
	assert_null(operands[1]);
}

/* The interval is 1 ms. */
static void keepalives_continue_and_are_rate_limited(void **state)
{
	uint64_t start_ms = now_ms(), nr = 0;

	receive("");
	while (nr < 20) {
		loop_run_once(loop, 0);
		nr += receive("WATCHDOG=1");
	}
	assert_true(nr <= now_ms() - start_ms + 1);
}

static void only_a_new_status_is_sent(void **state)
{
	daemon_set_status("step %d", 1);
	daemon_set_status("step %d", 1);
	assert_int_equal(receive("STATUS=step 1"), 1);
}

static void stalled_systemd_does_not_block_the_daemon(void **state)
{
	for (int i = 0; i < MANY_MESSAGES; i++)
		daemon_set_status("%d", i);
	loop_run_once(loop, -1);
	daemon_set_status("last");
	assert_int_equal(receive("STATUS=last"), 0);
	daemon_set_status("last");
	loop_run_once(loop, -1);
	assert_int_equal(receive("STATUS=last"), 1);
}

static void keepalives_continue_after_socket_is_unlinked(void **state)
{
	assert_int_equal(unlink(address.sun_path), 0);
	loop_run_once(loop, -1);
	assert_int_equal(receive("WATCHDOG=1"), 1);
}

static void sighup_reloads_and_sigterm_ends_the_loop(void **state)
{
	assert_int_equal(daemon_run(), 0);
	assert_int_equal(nr_reloads, 1);
	assert_true(nr_passes >= 2);
}

static int setup(void **state)
{
	static char *argv[7] = { "test", "-fn", "alpha", "--slow", "--", "-operand" };
	static const struct daemon daemon = {
		.name = "daemon_test",
		.options = {
			{ "file", .value = &file }, { "name", 'n', .value = &name },
			{ "quick", .flag = &quick }, { "slow", .flag = &slow },
		},
		.has_operands = true, .reload = reload, .work = work,
	};

	snprintf(address.sun_path, sizeof(address.sun_path), "/tmp/daemon_test.%d", getpid());
	unlink(address.sun_path);
	setenv("NOTIFY_SOCKET", address.sun_path, 1);
	setenv("WATCHDOG_USEC", "6000", 1);
	unsetenv("WATCHDOG_PID");
	systemd = socket(AF_UNIX, SOCK_DGRAM, 0);
	if (bind(systemd, (struct sockaddr *)&address, sizeof(address)))
		return -1;
	/* With a small limit, locking would succeed, and later allocations fail. */
	setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){});
	alarm(60);
	operands = daemon_parse_args(&daemon, ARRAY_SIZE(argv) - 1, argv);
	loop = daemon_start();
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(options_set_their_variables),
		cmocka_unit_test(keepalives_continue_and_are_rate_limited),
		cmocka_unit_test(only_a_new_status_is_sent),
		cmocka_unit_test(stalled_systemd_does_not_block_the_daemon),
		cmocka_unit_test(keepalives_continue_after_socket_is_unlinked),
		cmocka_unit_test(sighup_reloads_and_sigterm_ends_the_loop),
	};

	return cmocka_run_group_tests(tests, setup, NULL);
}
