// SPDX-License-Identifier: GPL-2.0-only
/* Tests "vcsctl log": the argument of --since, dates, and following the log. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include "vcsctl/status/log.h"
#include "test.h"

#define DAY	86400
/* 1970-01-11 12:00:00 UTC */
#define NOON	(10 * DAY + DAY / 2)

static char output[1024];
static struct vcsctl ctl;

static void since_option_accepts_relative_and_local_times(void **state)
{
	static const struct {
		const char *text;
		time_t before_noon;
	} valid[] = {
		{ "30s", 30 }, { "10m", 600 }, { "2h", 7200 }, { "1d", DAY }, { "11:30", 1800 },
		{ "11:59:58", 2 }, { "1970-01-11", DAY / 2 }, { "1970-01-10 12:00", DAY },
		{ "1970-01-10T11:59:59", DAY + 1 },
	};
	static const char *const invalid[] = {
		"", "10", "m", "-5m", "10 m", "10ms", "1w", "25:00", "1970-02-30", "1970-01-11x",
		"99999999999999999999d", NULL
	};
	time_t since;

	for (size_t i = 0; i < sizeof(valid) / sizeof(*valid); i++) {
		assert_true(log_parse_since(valid[i].text, NOON, &since));
		assert_int_equal(NOON - since, valid[i].before_noon);
	}
	for (size_t i = 0; invalid[i]; i++)
		assert_false(log_parse_since(invalid[i], NOON, &since));
}

/*
 * Prints a log dump and returns the output. Each digit N in @seqs is an entry with sequence number
 * N, logged at @start + N.
 */
static const char *print_log_dump(struct log_reader *reader, const char *seqs, time_t start)
{
	json_t *log = json_array();

	for (; *seqs; seqs++)
		json_array_append_new(log,
				      json_pack("{s:i, s:I, s:s, s:s#}", "log_seq", *seqs - '0',
						"time_ns", (start + *seqs - '0') * 1000000000LL,
						"log_code", "view", "text", seqs, 1));
	*output = '\0';
	reader->out = fmemopen(output, sizeof(output), "w");
	log_print_new(reader, log);
	fclose(reader->out);
	json_decref(log);
	return output;
}

static void date_is_shown_unless_all_entries_are_from_today(void **state)
{
	struct log_reader today = { .ctl = &ctl, .today = NOON }, earlier = today;

	assert_string_equal(print_log_dump(&today, "1", NOON),
			    "TIME          NODE  EVENT           MESSAGE\n"
			    "12:00:01.000  -     view            1\n");
	assert_non_null(strstr(print_log_dump(&earlier, "19", 10 * DAY - 5),
			       "\n1970-01-10 23:59:56."));
	assert_non_null(strstr(output, "\n1970-01-11 00:00:04."));
}

static void follow_prints_each_entry_once_and_reports_lost_entries(void **state)
{
	struct log_reader reader = { .ctl = &ctl, .today = NOON };

	/* Entries that were overwritten before the command started are not reported as lost. */
	assert_null(strstr(print_log_dump(&reader, "13", NOON), "lost"));
	assert_string_equal(print_log_dump(&reader, "13", NOON), "");
	assert_string_equal(print_log_dump(&reader, "134", NOON),
			    "12:00:04.000  -     view            4\n");
	assert_string_equal(print_log_dump(&reader, "17", NOON),
			    "-- log entries lost: 2\n12:00:07.000  -     view            7\n");
}

static void follow_prints_all_entries_after_log_is_recreated(void **state)
{
	struct log_reader reader = { .ctl = &ctl, .today = NOON };

	print_log_dump(&reader, "123", NOON);
	assert_non_null(strstr(print_log_dump(&reader, "12", NOON + 10), "12:00:11"));
	assert_non_null(strstr(print_log_dump(&reader, "123", NOON + 20), "12:00:21"));
}

void __wrap_vcsctl_subscribe(struct vcsctl *ctl)
{
}

json_t *__wrap_vcsctl_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster)
{
	return json_array();
}

json_t *__wrap_vcsctl_get_cluster(struct vcsctl *ctl, const char *cluster, struct vcs_error *e)
{
	return json_object();
}

json_t *__wrap_vcsctl_try_dump(struct vcsctl *ctl, enum vcs_cmd cmd, const char *cluster,
			       struct vcs_error *e)
{
	e->err = mock_type(int);
	return e->err ? NULL : json_pack("[{s:i}]", "log_seq", 1);
}

int __wrap_vcs_client_fd(struct vcs_client *client)
{
	return -1;
}

int __wrap_poll(struct pollfd *fds, nfds_t nr, int timeout_ms)
{
	return 1;
}

int __wrap_vcs_client_dispatch(struct vcs_client *client, void *handler, void *arg)
{
	return -mock_type(int);
}

int __wrap_vcsctl_fail(enum vcsctl_exit code, const char *fmt, ...)
{
	snprintf(output, sizeof(output), "%s", fmt);
	return code;
}

int __wrap_vcsctl_fail_error(const struct vcs_error *e)
{
	return __wrap_vcsctl_fail(VCSCTL_DENIED, strerror(e->err));
}

/* Queue the results for one iteration of "log -f": the errnos of the dump and the dispatch. */
static void queue_follow_results(int dump_err, int event_err)
{
	will_return(__wrap_vcsctl_try_dump, dump_err);
	will_return(__wrap_vcs_client_dispatch, event_err);
}

/*
 * Run "log -f" with its output in the file @path. The test fails unless the command consumes all
 * queued results.
 */
static int follow_log(const char *path)
{
	char **argv = (char *[]){ "log", "-f", "alpha", NULL };
	FILE *old_stdout = stdout;
	int code;

	stdout = fopen(path, "we");
	optind = 0;
	code = cmd_log.run(&(struct vcsctl){ .cmd = &cmd_log }, 3, argv);
	fclose(stdout);
	stdout = old_stdout;
	return code;
}

static void follow_ignores_transient_errors_and_exits_on_module_unload(void **state)
{
	queue_follow_results(0, ENOBUFS);
	queue_follow_results(ENOENT, 0);
	queue_follow_results(EINTR, 0);
	will_return(__wrap_vcsctl_try_dump, ENOPROTOOPT);
	assert_int_equal(follow_log("/dev/null"), VCSCTL_ERROR);
	assert_string_equal(output, "module vcs was unloaded");
}

static void follow_reports_a_failed_log_dump(void **state)
{
	will_return(__wrap_vcsctl_try_dump, EPERM);
	assert_int_equal(follow_log("/dev/null"), VCSCTL_DENIED);
	assert_string_equal(output, strerror(EPERM));
}

static void follow_reports_a_broken_event_socket(void **state)
{
	queue_follow_results(0, EBADF);
	assert_int_equal(follow_log("/dev/null"), VCSCTL_ERROR);
	assert_string_equal(output, "cannot receive events from the kernel");
}

static void follow_exits_if_writing_to_stdout_fails(void **state)
{
	will_return(__wrap_vcsctl_try_dump, 0);
	assert_int_equal(follow_log("/dev/full"), VCSCTL_ERROR);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(since_option_accepts_relative_and_local_times),
		cmocka_unit_test(date_is_shown_unless_all_entries_are_from_today),
		cmocka_unit_test(follow_prints_each_entry_once_and_reports_lost_entries),
		cmocka_unit_test(follow_prints_all_entries_after_log_is_recreated),
		cmocka_unit_test(follow_ignores_transient_errors_and_exits_on_module_unload),
		cmocka_unit_test(follow_reports_a_failed_log_dump),
		cmocka_unit_test(follow_reports_a_broken_event_socket),
		cmocka_unit_test(follow_exits_if_writing_to_stdout_fails),
	};

	setenv("TZ", "UTC", 1);
	tzset();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
