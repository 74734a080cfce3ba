// SPDX-License-Identifier: GPL-2.0-only
/* Tests the keep-alive messages for systemd's watchdog. The test acts as systemd. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include "lib/sys/daemon.h"
#include "test.h"

#define INTERVAL_MS	1000
/* More messages than fit in a socket's receive queue. */
#define MANY_MESSAGES	10000

static struct sockaddr_un address = { .sun_family = AF_UNIX };
static uint64_t clock_ms;
static int systemd;

static void advance_clock_and_send_keepalive(uint64_t ms)
{
	clock_ms += ms;
	notify_systemd_watchdog(clock_ms);
}

static int receive_keepalives(void)
{
	char text[32] = "";
	int nr;

	for (nr = 0; recv(systemd, text, sizeof(text) - 1, MSG_DONTWAIT) > 0; nr++)
		assert_string_equal(text, "WATCHDOG=1");
	return nr;
}

static void keepalives_are_rate_limited(void **state)
{
	advance_clock_and_send_keepalive(INTERVAL_MS);
	advance_clock_and_send_keepalive(INTERVAL_MS - 1);
	assert_int_equal(receive_keepalives(), 1);
	advance_clock_and_send_keepalive(1);
	assert_int_equal(receive_keepalives(), 1);
}

static void stalled_systemd_does_not_block_the_daemon(void **state)
{
	alarm(30);
	for (int i = 0; i < MANY_MESSAGES; i++)
		advance_clock_and_send_keepalive(INTERVAL_MS);
	alarm(0);
	assert_in_range(receive_keepalives(), 1, MANY_MESSAGES - 1);
	advance_clock_and_send_keepalive(INTERVAL_MS);
	assert_int_equal(receive_keepalives(), 1);
}

static void keepalives_continue_after_socket_is_unlinked(void **state)
{
	advance_clock_and_send_keepalive(INTERVAL_MS);
	assert_int_equal(unlink(address.sun_path), 0);
	advance_clock_and_send_keepalive(INTERVAL_MS);
	assert_int_equal(receive_keepalives(), 2);
}

static int setup(void **state)
{
	snprintf(address.sun_path, sizeof(address.sun_path), "/tmp/watchdog_test.%d", getpid());
	unlink(address.sun_path);
	setenv("NOTIFY_SOCKET", address.sun_path, 1);
	setenv("WATCHDOG_USEC", "6000000", 1);
	unsetenv("WATCHDOG_PID");
	systemd = socket(AF_UNIX, SOCK_DGRAM, 0);
	return bind(systemd, (struct sockaddr *)&address, sizeof(address));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keepalives_are_rate_limited),
		cmocka_unit_test(stalled_systemd_does_not_block_the_daemon),
		cmocka_unit_test(keepalives_continue_after_socket_is_unlinked),
	};

	return cmocka_run_group_tests(tests, setup, NULL);
}
