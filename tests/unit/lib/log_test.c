// SPDX-License-Identifier: GPL-2.0-only
/* Tests that the daemons' logging never blocks, even if the syslog socket is not being read. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/sys/log.h"
#include "test.h"

static char dir[32];
static char path[64];
static int reader = -1;

static void open_fake_syslog_socket(void)
{
	struct sockaddr_un at = { .sun_family = AF_UNIX };

	unlink(path);
	strcpy(at.sun_path, path);
	reader = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(reader, (struct sockaddr *)&at, sizeof(at)), 0);
}

static const char *read_syslog_line(void)
{
	static char text[1024];
	ssize_t len = recv(reader, text, sizeof(text) - 1, 0);

	text[len < 0 ? 0 : len] = '\0';
	return text;
}

static int setup(void **state)
{
	snprintf(path, sizeof(path), "%s/log", dir);
	open_fake_syslog_socket();
	log_open("vcs-tested", path, false);
	return 0;
}

static int teardown(void **state)
{
	close(reader);
	unlink(path);
	return 0;
}

static void message_has_syslog_format(void **state)
{
	const char *text;

	log_text(LOG_NOTICE, "view %u", 7U);
	text = read_syslog_line();
	assert_memory_equal(text, "<29>", 4);
	assert_non_null(strstr(text, " vcs-tested["));
	assert_non_null(strstr(text, "]: view 7"));
	assert_string_equal(read_syslog_line(), "");
}

/* A blocking send would hang in this test. */
static void messages_are_dropped_and_counted_if_socket_is_full(void **state)
{
	char lost[64];
	unsigned int i, nr = 0;

	for (i = 0; i < 5000; i++)
		log_text(LOG_NOTICE, "line %u", i);
	while (*read_syslog_line())
		nr++;
	assert_in_range(nr, 1, 4999);
	log_text(LOG_NOTICE, "the next");
	snprintf(lost, sizeof(lost), "]: %u log messages were dropped", 5000 - nr);
	assert_non_null(strstr(read_syslog_line(), lost));
	assert_non_null(strstr(read_syslog_line(), "]: the next"));
}

static void logging_reconnects_after_syslog_restart(void **state)
{
	close(reader);
	unlink(path);
	log_text(LOG_NOTICE, "to nobody");
	open_fake_syslog_socket();
	log_text(LOG_NOTICE, "to the next");
	assert_non_null(strstr(read_syslog_line(), "]: 1 log message was dropped"));
	assert_non_null(strstr(read_syslog_line(), "]: to the next"));
}

static void long_message_is_delivered(void **state)
{
	char text[1024];

	memset(text, 'x', sizeof(text) - 1);
	text[sizeof(text) - 1] = '\0';
	log_text(LOG_NOTICE, "%s", text);
	assert_non_null(strstr(read_syslog_line(), "]: xxx"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(message_has_syslog_format, setup, teardown),
		cmocka_unit_test_setup_teardown(messages_are_dropped_and_counted_if_socket_is_full,
						setup, teardown),
		cmocka_unit_test_setup_teardown(logging_reconnects_after_syslog_restart, setup,
						teardown),
		cmocka_unit_test_setup_teardown(long_message_is_delivered, setup, teardown),
	};
	int failed;

	snprintf(dir, sizeof(dir), "/tmp/vcs-log-XXXXXX");
	if (!mkdtemp(dir))
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	rmdir(dir);
	return failed;
}
