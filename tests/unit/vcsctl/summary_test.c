// SPDX-License-Identifier: GPL-2.0-only
/* Tests the formatting rules of "vcsctl status". JSON literals use single quotes. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include "vcsctl/status/summary.h"
#include "test.h"

#define MEMBER "'cluster': 'alpha', 'state': 'member', 'provider': 'cman', "
#define LOGGED(code)	"{'nodeid': 3, 'log_code': '" code "'}"
#define FENCE(state)	"{'nodeid': 3, 'fence_state': '" state "'}"

static struct summary summary;
static char output[8192];

const char *__wrap_node_label(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	static char names[65][16];

	snprintf(names[nodeid], sizeof(*names), "node%u", nodeid);
	return names[nodeid];
}

const char *__wrap_node_name(struct vcsctl *ctl, const char *cluster, uint32_t nodeid)
{
	return __wrap_node_label(ctl, cluster, nodeid);
}

static json_t *parse_json(const char *literal)
{
	char *text = strdup(literal), *quote;
	json_t *value;

	while ((quote = strchr(text, '\'')))
		*quote = '"';
	value = json_loads(text, 0, NULL);
	free(text);
	assert_non_null(value);
	return value;
}

static void print_summary(const char *cluster)
{
	json_decref(summary.cluster);
	summary.cluster = parse_json(cluster);
	summary.out = fmemopen(output, sizeof(output), "w");
	summary_print(&summary);
	fclose(summary.out);
}

static void assert_output_has(const char *text)
{
	if (!strstr(output, text))
		fail_msg("\"%s\" is missing from:\n%s", text, output);
}

static int reset_summary(void **state)
{
	json_decref(summary.cluster);
	json_decref(summary.nodes);
	json_decref(summary.fences);
	json_decref(summary.fence_methods);
	json_decref(summary.log);
	json_decref(summary.guest_list);
	summary = (struct summary){ 0 };
	return 0;
}

static void inquorate_status_counts_only_reachable_votes(void **state)
{
	print_summary("{" MEMBER
		      "'total_votes': 4, 'present_votes': 2, 'expected_votes': 4, 'quorum': 3}");
	assert_output_has("alpha: member, NOT quorate\n");
	assert_output_has("2 of 4 votes present, 3 needed\n");
	assert_output_has("next step    bring the missing nodes back");
}

static void non_root_user_is_told_that_links_are_not_checked(void **state)
{
	summary.unprivileged = true;
	print_summary("{" MEMBER "'total_votes': 3, 'expected_votes': 3, 'quorum': 2}");
	assert_output_has("links        not checked; run this command as root");
}

static void quorum_advice_depends_on_the_provider(void **state)
{
	print_summary("{'state': 'member', 'provider': 'userbridge', 'quorum': 2}");
	assert_output_has("corosync-quorumtool");
	print_summary("{'state': 'member', 'provider': 'mine', 'quorum': 2}");
	assert_output_has("bring the missing nodes back\n");
}

/* The provider may report the loss of quorum before it marks any node as suspect. */
static void vote_count_is_hidden_if_it_contradicts_quorum_loss(void **state)
{
	print_summary("{" MEMBER
		      "'present_votes': 4, 'expected_votes': 4, 'quorum': 3, 'quorum_reason': 'syncing'}");
	assert_output_has("not reached: syncing\n");
	assert_null(strstr(output, "present"));
}

static void two_node_cluster_is_advised_to_complete_the_fence(void **state)
{
	summary.fences = parse_json("[{'nodeid': 2, 'fence_state': 'claimed'}]");
	print_summary("{" MEMBER "'present_votes': 1, 'expected_votes': 2, 'quorum': 1}");
	assert_output_has("\"vcsctl fence confirm node2\"");
	assert_output_has("repair");
	print_summary("{" MEMBER "'present_votes': 1, 'expected_votes': 3, 'quorum': 2}");
	assert_null(strstr(output, "confirm"));
}

static void confirmed_fence_needs_no_second_confirmation(void **state)
{
	summary.fences =
		parse_json("[{'nodeid': 2, 'fence_state': 'pending', 'method': 'confirmed'}]");
	print_summary("{" MEMBER "'present_votes': 1, 'expected_votes': 2, 'quorum': 1}");
	assert_output_has("about to take effect");
	assert_null(strstr(output, "fence confirm"));
}

static void set_peer_fields(const char *fields)
{
	char nodes[256];

	snprintf(nodes, sizeof(nodes),
		 "[{'nodeid': 1, 'votes': 1, 'local': true}, {'nodeid': 2, 'votes': 1, %s}]",
		 fields);
	json_decref(summary.nodes);
	summary.nodes = parse_json(nodes);
}

#define JOINING	"{'cluster': 'alpha', 'state': 'joining', 'waiting_for': 'view'}"

static void fence_confirm_is_not_advised_if_node_answers_ping(void **state)
{
	static const char *const clusters[] = {
		JOINING,
		"{" MEMBER "'present_votes': 1, 'expected_votes': 2, 'quorum': 1}",
		"{" MEMBER "'present_votes': 1, 'expected_votes': 2, 'quorum': 2}",
		"{" MEMBER "'quorate': true, 'waiting_for': 'fence:2'}",
		"{" MEMBER "'quorate': true}",
	};

	summary.fences = parse_json("[{'nodeid': 2, 'fence_state': 'claimed'}]");
	for (size_t i = 0; i < ARRAY_SIZE(clusters); i++) {
		set_peer_fields("'responds_to_ping': false");
		print_summary(clusters[i]);
		assert_true(strstr(output, "fence confirm") || strstr(output, "quorum force"));
		set_peer_fields("'responds_to_ping': true");
		print_summary(clusters[i]);
		assert_output_has("run \"vcsctl check\"");
		assert_false(strstr(output, "fence confirm") || strstr(output, "quorum force"));
	}
}

#define PINGED(nodeid, responds) \
	"{'nodeid': " #nodeid ", 'votes': 1, 'responds_to_ping': " #responds "}"

static void force_quorum_is_advised_if_half_the_nodes_are_down(void **state)
{
	summary.nodes = parse_json("[" PINGED(1, false) "," PINGED(2, false) ","
				   PINGED(3, true) "]");
	json_array_append_new(summary.nodes,
			      parse_json("{'nodeid': 4, 'votes': 1, 'local': true}"));
	print_summary(JOINING);
	assert_output_has("quorum force");
	json_object_set_new(json_array_get(summary.nodes, 1), "responds_to_ping", json_true());
	print_summary(JOINING);
	assert_output_has("fence confirm");
	assert_null(strstr(output, "quorum force"));
}

static void fence_confirm_is_not_advised_if_node_sends_packets(void **state)
{
	set_peer_fields("'node_state': 'member'");
	print_summary("{" MEMBER "'quorate': true, 'waiting_for': 'fence:2'}");
	assert_output_has("node2 is still running");
	set_peer_fields("'responds_to_ping': false, 'reason': 'its nodelist differs'");
	print_summary(JOINING);
	assert_null(strstr(output, "fence confirm"));
}

#define HEARD	"'votes': 1, 'responds_to_ping': true, 'links': [{'link_state': 'up'}]"

static void network_is_not_blamed_if_heartbeats_arrive(void **state)
{
	set_peer_fields(HEARD);
	print_summary(JOINING);
	assert_output_has("heartbeats arrive from node2, so the network works");
	print_summary("{" MEMBER "'present_votes': 1, 'expected_votes': 3, 'quorum': 2}");
	assert_output_has("heartbeats arrive from node2, so the network works");
	print_summary("{" MEMBER "'present_votes': 1, 'expected_votes': 5, 'quorum': 3}");
	assert_output_has("quorum force");
}

static void forced_quorum_is_not_advised_during_a_change(void **state)
{
	summary.change_unfinished = true;
	set_peer_fields("'responds_to_ping': false");
	print_summary("{" MEMBER "'present_votes': 1, 'expected_votes': 3, 'quorum': 2}");
	assert_output_has("start node2, so that the members can finish the nodelist change");
	assert_null(strstr(output, "quorum force"));
}

static void refused_join_is_shown_with_its_age(void **state)
{
	char peer[128];

	snprintf(peer, sizeof(peer), "'log_code': 'refused', 'reason': 'X', 'time_ns': %lld",
		 (time(NULL) - 7200) * 1000000000LL);
	set_peer_fields(peer);
	print_summary(JOINING);
	assert_output_has(": was refused 2 h 0 min ago; cause at that time: X\n");
}

#define ONE_OF_THREE	"'nr_members': 2, 'present_votes': 1, 'expected_votes': 3, 'quorum': 2"

static void last_fence_error_is_still_shown_without_quorum(void **state)
{
	summary.fences =
		parse_json("[{'nodeid': 2, 'fence_state': 'pending'}, " FENCE("claimed") "]");
	summary.log = parse_json("[{'nodeid': 3, 'log_code': 'fence-failure', 'text': 'no login'},"
				 LOGGED("fence-attempt") "]");
	print_summary("{" MEMBER ONE_OF_THREE "}");
	assert_output_has("last attempt: no login\n");
}

static void fence_conf_is_not_requested_with_reservation_fencing(void **state)
{
	summary.fence_daemon = FENCE_DAEMON_UNCONFIGURED;
	summary.fence_methods = parse_json("[{'method': 'upcall'}]");
	print_summary("{" MEMBER "'quorate': true, 'nr_members': 3}");
	assert_output_has("next step    create /etc/vcs/fence.conf");

	json_array_append_new(summary.fence_methods,
			      parse_json("{'method': 'reserve', 'registered': true}"));
	print_summary("{" MEMBER "'quorate': true, 'nr_members': 3}");
	assert_output_has("(upcall): not configured\n");
	assert_null(strstr(output, "next step"));

	summary.fence_daemon = FENCE_DAEMON_STOPPED;
	print_summary("{" MEMBER "'quorate': true, 'nr_members': 3}");
	assert_output_has("next step    run \"systemctl start vcs-fenced\"");
}

static void fence_is_shown_as_either_running_or_blocked(void **state)
{
	summary.fences = parse_json("[{'nodeid': 3, 'fence_state': 'claimed', 'actor': 1}]");
	print_summary("{" MEMBER ONE_OF_THREE ", 'waiting_for': 'quorum'}");
	assert_output_has("; fencing is blocked until there is quorum\n");
	assert_null(strstr(output, "is fencing it"));
	assert_null(strstr(output, "fence confirm"));

	/*
	 * A pre-quorum fence is shown as running even without quorum. Between fence attempts, the
	 * kernel has no pending fence request.
	 */
	json_object_set_new(json_array_get(summary.fences, 0), "prequorum", json_true());
	print_summary("{" MEMBER ONE_OF_THREE ", 'waiting_for': 'quorum'}");
	assert_output_has("; node1 is fencing it\n");
	assert_output_has("; recovery is blocked until");
	assert_output_has("vcsctl fence confirm");
	assert_null(strstr(output, "fencing is blocked"));
}

#define UNFIXED "'unfixed_modules': ['dlm', 'gfs2']"

static void large_cluster_fits_on_one_screen(void **state)
{
	static const char cluster[] =
		"{" MEMBER "'quorate': true, 'nr_members': 40, 'waiting_for': 'fence:41', "
		UNFIXED "}";
	unsigned int lines = 0;

	summary.nodes = json_array();
	summary.fences = json_array();
	summary.width = 80;
	for (int id = 1; id <= 64; id++) {
		json_array_append_new(summary.nodes,
				      json_pack("{s:i, s:s}", "nodeid", id, "node_state",
						id <= 40 ? "member" : "failed"));
		if (id > 40)
			json_array_append_new(summary.fences, json_pack("{s:i, s:s}", "nodeid", id,
									"fence_state", "pending"));
	}
	print_summary(cluster);
	assert_output_has("40 online: node1, node2, node3, node4, node5, node6 and 34 more");
	assert_output_has("modules      UNSAFE: the loaded dlm and gfs2 can lose data");
	assert_output_has("24 failed: node41, ");
	assert_output_has("and 21 more; see \"vcsctl fence list\"");
	assert_output_has("\"vcsctl fence confirm node41\"");
	for (char *line = strtok(output, "\n"); line; line = strtok(NULL, "\n"), lines++)
		assert_in_range(strlen(line), 1, 80);
	assert_in_range(lines, 1, 23);
	summary.verbose = true;
	print_summary(cluster);
	assert_output_has("node64 (failed)");
	assert_null(strstr(output, " more"));
}

#define ACTIVE "{'state': 'active'}, "

static void truncated_list_still_shows_blocked_filesystem(void **state)
{
	print_summary("{" MEMBER "'quorate': true, 'filesystems': [" ACTIVE ACTIVE ACTIVE
		      "{'name': 'vm', 'mount_point': '/srv', 'state': 'blocked', 'members': [1]}]}");
	assert_output_has("filesystems  /srv (vm): blocked; mounted on node1\n");
	assert_output_has("and 1 more");
}

#define RUNNING "{'state': 'running'}"
#define WAITING "{'guest': 'db', 'state': 'waiting', 'message': 'no memory'}"

static void guests_are_counted_by_state(void **state)
{
	summary.guest_errno = EAGAIN;
	print_summary("{" MEMBER "'quorate': true}");
	assert_output_has("guests       vcs-guestd is not responding\n");
	summary.guest_errno = EACCES;
	print_summary("{" MEMBER "'quorate': true}");
	assert_output_has("run as root");
	summary.guest_errno = 0;
	summary.guest_list = parse_json("{'guests': [" RUNNING ", " WAITING ", " RUNNING "]}");
	print_summary("{" MEMBER "'quorate': true}");
	assert_output_has("guests       2 running, 1 waiting\n               db: no memory\n");
}

static void evicted_node_is_told_how_to_rejoin(void **state)
{
	summary.configured = true;
	print_summary("{'cluster': 'alpha', 'state': 'evicted', 'reason': 'it failed'}");
	assert_output_has("reason       it failed\n");
	assert_output_has("\"systemctl restart vcs@alpha\"");
	assert_null(strstr(output, "online"));
}

static void installing_missing_module_is_advised_before_joining(void **state)
{
	summary.module_missing = true;
	print_summary("{'cluster': 'alpha', 'state': 'not joined'}");
	assert_output_has("next step    first install the kernel modules");
	summary.module_missing = false;
}

/* GFS2 also blocks briefly after a clean leave, so the message must not assume a failure. */
static void journal_wait_message_does_not_assume_a_node_failure(void **state)
{
	print_summary("{" MEMBER "'quorate': true, 'waiting_for': 'journals'}");
	assert_output_has("after a node joined, left or failed");
}

static void assert_node_state(const char *log_text, const char *fences_text, const char *expected)
{
	json_t *log = parse_json(log_text), *fences = parse_json(fences_text);

	assert_string_equal(absent_node_state(log, fences, 3), expected);
	json_decref(log);
	json_decref(fences);
}

#define WAS_FENCED	LOGGED("member-failed") "," LOGGED("fence-complete")

static void earlier_fence_does_not_hide_a_new_failure(void **state)
{
	assert_node_state("[]", "[]", "offline");
	assert_node_state("[" WAS_FENCED "]", "[]", "fenced");
	assert_node_state("[" WAS_FENCED "]", "[" FENCE("storage-fenced") "]", "storage-fenced");
	assert_node_state("[" WAS_FENCED "]", "[" FENCE("fenced") "," FENCE("pending") "]",
			  "failed");
	assert_node_state("[" WAS_FENCED "," LOGGED("member-failed") "]", "[]", "failed");
	assert_node_state("[" WAS_FENCED "," LOGGED("member-left") "]", "[]", "offline");
}

#define BLOCKED "{'nodeid': 2, 'link_number': 1, 'tcp_state': 'blocked'}"

static void dlm_warnings_name_the_node_and_the_remedy(void **state)
{
	print_summary("{" MEMBER "'nodes_without_dlmd': [2], 'dlm_links': [" BLOCKED "]}");
	assert_output_has("link 1 to node2 carries heartbeats but no locks; allow TCP port");
	assert_output_has("vcs-dlmd is NOT running on node2");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(inquorate_status_counts_only_reachable_votes,
					  reset_summary),
		cmocka_unit_test_teardown(quorum_advice_depends_on_the_provider, reset_summary),
		cmocka_unit_test_teardown(network_is_not_blamed_if_heartbeats_arrive,
					  reset_summary),
		cmocka_unit_test_teardown(forced_quorum_is_not_advised_during_a_change,
					  reset_summary),
		cmocka_unit_test_teardown(refused_join_is_shown_with_its_age, reset_summary),
		cmocka_unit_test_teardown(vote_count_is_hidden_if_it_contradicts_quorum_loss,
					  reset_summary),
		cmocka_unit_test_teardown(two_node_cluster_is_advised_to_complete_the_fence,
					  reset_summary),
		cmocka_unit_test_teardown(confirmed_fence_needs_no_second_confirmation,
					  reset_summary),
		cmocka_unit_test_teardown(fence_confirm_is_not_advised_if_node_answers_ping,
					  reset_summary),
		cmocka_unit_test_teardown(force_quorum_is_advised_if_half_the_nodes_are_down,
					  reset_summary),
		cmocka_unit_test_teardown(fence_confirm_is_not_advised_if_node_sends_packets,
					  reset_summary),
		cmocka_unit_test_teardown(last_fence_error_is_still_shown_without_quorum,
					  reset_summary),
		cmocka_unit_test_teardown(fence_conf_is_not_requested_with_reservation_fencing,
					  reset_summary),
		cmocka_unit_test_teardown(fence_is_shown_as_either_running_or_blocked,
					  reset_summary),
		cmocka_unit_test_teardown(large_cluster_fits_on_one_screen, reset_summary),
		cmocka_unit_test_teardown(truncated_list_still_shows_blocked_filesystem,
					  reset_summary),
		cmocka_unit_test_teardown(guests_are_counted_by_state, reset_summary),
		cmocka_unit_test_teardown(evicted_node_is_told_how_to_rejoin, reset_summary),
		cmocka_unit_test_teardown(non_root_user_is_told_that_links_are_not_checked,
					  reset_summary),
		cmocka_unit_test_teardown(installing_missing_module_is_advised_before_joining,
					  reset_summary),
		cmocka_unit_test_teardown(journal_wait_message_does_not_assume_a_node_failure,
					  reset_summary),
		cmocka_unit_test_teardown(dlm_warnings_name_the_node_and_the_remedy,
					  reset_summary),
		cmocka_unit_test(earlier_fence_does_not_hide_a_new_failure),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
