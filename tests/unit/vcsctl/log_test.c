// SPDX-License-Identifier: GPL-2.0-only
/* "vcsctl log": the argument of --since, dates, and following the log. */
#include <stdio.h>
#include <stdlib.h>
#include "vcsctl/status/log.h"
#include "test.h"

#define DAY	86400
/* 1970-01-11 12:00:00 UTC */
#define NOON	(10 * DAY + DAY / 2)

static char output[1024];
static struct vcsctl ctl;

static void since_accepts_ages_and_local_times(void **state)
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

/* Read a dump whose sequence numbers are the digits in @seqs. Entry N is logged at @start + N. */
static const char *read_dump(struct log_reader *reader, const char *seqs, time_t start)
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

	assert_string_equal(read_dump(&today, "1", NOON),
			    "TIME          NODE  EVENT           MESSAGE\n"
			    "12:00:01.000  -     view            1\n");
	assert_non_null(strstr(read_dump(&earlier, "19", 10 * DAY - 5), "\n1970-01-10 23:59:56."));
	assert_non_null(strstr(output, "\n1970-01-11 00:00:04."));
}

static void follower_prints_each_entry_once_and_reports_losses(void **state)
{
	struct log_reader reader = { .ctl = &ctl, .today = NOON };

	/* Entries that were overwritten before the command started are not a loss. */
	assert_null(strstr(read_dump(&reader, "13", NOON), "lost"));
	assert_string_equal(read_dump(&reader, "13", NOON), "");
	assert_string_equal(read_dump(&reader, "134", NOON),
			    "12:00:04.000  -     view            4\n");
	assert_string_equal(read_dump(&reader, "17", NOON),
			    "-- log entries lost: 2\n12:00:07.000  -     view            7\n");
}

static void follower_starts_again_with_a_new_log(void **state)
{
	struct log_reader reader = { .ctl = &ctl, .today = NOON };

	read_dump(&reader, "123", NOON);
	assert_non_null(strstr(read_dump(&reader, "12", NOON + 10), "12:00:11"));
	assert_non_null(strstr(read_dump(&reader, "123", NOON + 20), "12:00:21"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(since_accepts_ages_and_local_times),
		cmocka_unit_test(date_is_shown_unless_all_entries_are_from_today),
		cmocka_unit_test(follower_prints_each_entry_once_and_reports_losses),
		cmocka_unit_test(follower_starts_again_with_a_new_log),
	};

	setenv("TZ", "UTC", 1);
	tzset();
	return cmocka_run_group_tests(tests, NULL, NULL);
}
