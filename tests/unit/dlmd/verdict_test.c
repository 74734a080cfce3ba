// SPDX-License-Identifier: GPL-2.0-only
/* Tests the conclusions from the reports of all nodes (safety.rst, D2). */
#include <string.h>
#include "lib/cluster/dlm_state.h"
#include "vcs-dlmd/verdict.h"
#include "test.h"

#define NODE(id)	(1ull << ((id) - 1))
#define FINE		"- end"
#define NO_DAEMON	""

static struct survey survey;
static struct members members;

/* Node N has the Nth report and one vote. All share a lockspace, and node 1 is local. */
#define REPORTS(...) set_reports((const char *[]){ __VA_ARGS__, NULL })

static void set_reports(const char **texts)
{
	survey = (struct survey){};
	members = (struct members){ .is_settled = true };
	for (size_t i = 0; texts[i]; i++) {
		report_parse(&survey.reports[survey.nr++], i + 1, texts[i]);
		members.nodes[members.nr++] = (struct member){
			.nodeid = i + 1, .votes = 1, .runs_dlm = true, .lockspaces = 1,
		};
	}
	members.expected_votes = members.nr;
	members.quorum = members.nr / 2 + 1;
}

static uint64_t victims(void)
{
	return verdict_choose_victims(&survey, &members);
}

static const char *cause_on(size_t nodeid)
{
	static char cause[VERDICT_MAX];

	survey.local = nodeid - 1;
	verdict_find_cause(&survey, cause);
	return cause;
}

static void every_node_names_the_same_cause(void **state)
{
	static const struct {
		const char *reports[4], *cause;
	} cases[] = {
		{ { FINE, NO_DAEMON, "tcp:1 later-word end" }, "" },
		{ { "- cut:2: cut:3: end", NO_DAEMON, NO_DAEMON }, "tcp:1" },
		{ { FINE, "- cut:1:ls end", FINE }, "tcp:1" },
		{ { "- frozen end", FINE, "- disk end" }, "disk:3" },
		{ { FINE, "- frozen end", FINE }, "frozen:2" },
		{ { FINE, "- cut:9:xs cut:2:xs end", FINE }, "" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		set_reports((const char **)cases[i].reports);
		for (size_t nodeid = 1; nodeid <= 3; nodeid++)
			assert_string_equal(cause_on(nodeid), cases[i].cause);
	}
}

static void two_nodes_name_each_other(void **state)
{
	REPORTS("- cut:2: end", "- cut:1: end");
	assert_string_equal(cause_on(1), "tcp:2");
	assert_string_equal(cause_on(2), "tcp:1");
}

static void only_an_expired_cut_evicts(void **state)
{
	REPORTS("- cut:2: cut:3: end", "- cut:1: end", "- cut:1: end");
	assert_int_equal(victims(), 0);
	REPORTS("- cut:2: cut:3: end", "- cut:1:x end", "- cut:1: end");
	assert_int_equal(victims(), NODE(1));
}

static void nobody_is_evicted_while_the_cluster_is_unsettled(void **state)
{
	REPORTS("- cut:3:x end", FINE, FINE);
	assert_int_equal(victims(), NODE(3));
	members.is_settled = false;
	assert_int_equal(victims(), 0);
}

static void nodes_without_a_common_lockspace_stay(void **state)
{
	REPORTS(FINE, "- cut:3:x end", "- cut:2:x end");
	members.nodes[0].lockspaces = 3;
	members.nodes[2].lockspaces = 2;
	assert_int_equal(victims(), 0);
}

static void survivors_keep_quorum(void **state)
{
	REPORTS("- cut:2:x cut:3:x end", "- cut:1:x cut:3:x end", "- cut:1:x cut:2:x end");
	assert_int_equal(victims(), 0);

	REPORTS("- cut:2:x end", "- cut:1:x end");
	assert_int_equal(victims(), 0);
	members.tie_breaker = 1;
	assert_int_equal(victims(), NODE(2));
	members.tie_breaker = 2;
	assert_int_equal(victims(), NODE(1));
}

static void peers_go_if_quorum_needs_the_culprit_unless_it_loses_packets(void **state)
{
	static const char *const culprits[] = {
		"- cut:2:x cut:3:x end", "- cut:2:xl cut:3:xl end",
	};

	for (int lossy = 0; lossy < 2; lossy++) {
		REPORTS(culprits[lossy], FINE, FINE);
		members.nodes[0].votes = 3;
		members.expected_votes = 5;
		members.quorum = 3;
		assert_int_equal(victims(), lossy ? 0 : NODE(2) | NODE(3));
	}
}

static void survivors_must_be_connected(void **state)
{
	REPORTS("- cut:5:x end", "- cut:3: end", FINE, FINE, FINE);
	assert_int_equal(victims(), 0);
}

static void missing_report_proves_nothing(void **state)
{
	REPORTS("- cut:2:x cut:3:x end", NO_DAEMON, NO_DAEMON);
	assert_int_equal(victims(), 0);
	REPORTS("- cut:2:x cut:3:x end", NO_DAEMON, FINE);
	assert_int_equal(victims(), NODE(1));
}

static void first_survivor_with_a_daemon_acts(void **state)
{
	REPORTS("- cut:2:x cut:3:x cut:4:x end", NO_DAEMON, FINE, FINE);
	for (survey.local = 0; survey.local < 4; survey.local++)
		if (survey.reports[survey.local].is_complete)
			assert_int_equal(verdict_falls_to_local_node(&survey, victims()),
					 survey.local == 2);
}

static void report_that_does_not_fit_is_incomplete(void **state)
{
	struct report report = { .stall = STALL_DISK, .is_complete = true }, copy;
	struct report_text out;

	for (; report.nr_cuts < VCS_GROUP_MEMBERS_MAX; report.nr_cuts++) {
		report_format(&out, &report, "tcp:2");
		report_parse(&copy, 0, out.text);
		assert_int_equal(copy.is_complete, copy.nr_cuts == report.nr_cuts && !out.is_full);
		assert_int_equal(copy.stall, STALL_DISK);
		report.cuts[report.nr_cuts] = (struct cut){ UINT32_MAX, true, false, true };
	}
	assert_true(out.is_full);
	assert_true(copy.cuts[0].is_expired && !copy.cuts[0].is_lossy && copy.cuts[0].blames_peer);
}

static void ambiguous_journal_id_is_unknown(void **state)
{
	struct report_text out = {};
	int journal;

	report_append(&out, FINE DLM_JOURNAL_KEY "12", dlm_journal_key("data"));
	assert_true(dlm_report_find_journal(out.text, "data", &journal) && journal == 12);
	assert_false(dlm_report_find_journal(out.text, "other", &journal));
	report_append(&out, DLM_JOURNAL_KEY "3", dlm_journal_key("data"));
	assert_false(dlm_report_find_journal(out.text, "data", &journal));
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_node_names_the_same_cause),
		cmocka_unit_test(two_nodes_name_each_other),
		cmocka_unit_test(only_an_expired_cut_evicts),
		cmocka_unit_test(nobody_is_evicted_while_the_cluster_is_unsettled),
		cmocka_unit_test(nodes_without_a_common_lockspace_stay),
		cmocka_unit_test(survivors_keep_quorum),
		cmocka_unit_test(peers_go_if_quorum_needs_the_culprit_unless_it_loses_packets),
		cmocka_unit_test(survivors_must_be_connected),
		cmocka_unit_test(missing_report_proves_nothing),
		cmocka_unit_test(first_survivor_with_a_daemon_acts),
		cmocka_unit_test(report_that_does_not_fit_is_incomplete),
		cmocka_unit_test(ambiguous_journal_id_is_unknown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
