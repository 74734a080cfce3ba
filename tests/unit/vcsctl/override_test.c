// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests how an override (a manual fence confirmation or forced quorum) uses the fence devices to
 * verify that a node is off. If the devices cannot verify that, vcsctl must watch the GFS2 journals
 * for JOURNAL_WATCH_LONG_S. The plug name of a simulated device begins with the device's state:
 * "off", "on", "killed" or "broken". What needs no disk and only one missing node is tested in
 * scenarios/fence.txt.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/cluster/nodelist.h"
#include "lib/fence/agent.h"
#include "lib/sys/file.h"
#include "vcsctl/commands/journal_activity.h"
#include "vcsctl/commands/override.h"
#include "test.h"

static char directory[32];
static const char *distrusted_device;
static unsigned int watched_seconds;
/* The node that was last passed to declared_off_hold(), and to declared_off_add(). */
static uint32_t recorded_node;
static struct vcsctl ctl = { .client = (struct vcs_client *)&ctl };
static struct nodelist kernel_nodelist;
static bool is_quorate;
static enum vcs_cluster_state cluster_state;
/* The peers whose disk heartbeats the last journal watch was told to ignore, as a bitmap. */
static unsigned int ignored_peers;
static int failure_timeout_ms;
/* The ID of the node that replies to pings, and of the node that sends packets; 0 for none. */
static uint32_t pinged_node, sending_node;
static int sending_fd;
/* The address family of the link on which @pinged_node replies. */
static int pinged_family;

/* The kernel has the cluster, but neither members nor groups. */
void *__wrap_record_fetch(struct vcsctl *, const struct record_type *type, const char *, bool,
			  size_t *nr, struct vcs_error *e)
{
	struct cluster_info *cluster = NULL;

	*e = (struct vcs_error){};
	*nr = 0;
	if (type == &cluster_type) {
		*array_add(cluster, *nr) = (struct cluster_info){
			.local_node = 1, .quorate = is_quorate, .expected_votes = 3, .quorum = 2,
			.state = cluster_state, .failure_timeout_ms = failure_timeout_ms,
		};
	}
	return cluster;
}

int __wrap_nodelist_read(struct nodelist *nodelist, struct vcs_client *, const char *)
{
	*nodelist = kernel_nodelist;
	return 0;
}

int __wrap_icmp_find_reachable(const struct link_addr *addrs, size_t nr)
{
	for (size_t i = 0; i < nr; i++)
		if (*addrs[i].addr.s6_addr == pinged_node && addrs[i].family == pinged_family)
			return i + 1;
	return 0;
}

/* The first byte of an address is the node ID. */
int __wrap_packet_open_sniffer_socket(int family, const void *address)
{
	int fd = open("/dev/null", O_RDONLY | O_CLOEXEC);

	if (*(const uint8_t *)address == sending_node)
		sending_fd = fd;
	return fd;
}

int __wrap_poll(struct pollfd *fds, nfds_t nr, int timeout)
{
	for (nfds_t i = 0; i < nr; i++)
		fds[i].revents = sending_node && fds[i].fd == sending_fd ? POLLIN : 0;
	return !!sending_node;
}

int __wrap_journal_activity_find(const struct journal_watch *watch,
				 struct journal_activity *activity)
{
	ignored_peers = 0;
	for_each(peer, watch->snapshot->running_peers)
		ignored_peers |= 1U << *peer;
	*activity = (struct journal_activity){};
	*list_add(*watch->found) = (struct found_filesystem){ "visible", true };
	watched_seconds = watch->seconds;
	return 0;
}

const char *__wrap_distrust_lookup(const char *cluster, uint32_t nodeid,
				   const struct device *device)
{
	return strcmp(device->name, distrusted_device) ? NULL : "1";
}

bool __wrap_declared_off_hold(const char *cluster, uint32_t nodeid)
{
	/* The agent checks this, because vcs-fenced could otherwise power the node on again. */
	if (nodeid == 3)
		fclose(fopen("held", "we"));
	return true;
}

bool __wrap_declared_off_add(const char *cluster, uint32_t nodeid)
{
	recorded_node = nodeid;
	return true;
}

static const char *work_dir(void)
{
	static char dir[256];

	return getcwd(dir, sizeof(dir));
}

/* An agent whose plug says how it behaves. It appends its name and action to the file "runs". */
static void write_agent(const char *name)
{
	FILE *file = fopen(name, "we");

	assert_non_null(file);
	fprintf(file, "#!/bin/sh\nwhile IFS== read -r k v; do eval $k=$v; done\n"
		"[ $action != metadata ] || exit 0\n"
		"[ -e %2$s/held ] || echo 'not declared off;' >>%2$s/runs\n"
		"printf '%1$s %%s;' $action >>%2$s/runs\n"
		"case $port-$action in off*-status) exit 2;; off* | on-*) exit 0;;\n"
		"killed-*) kill -INT $$;; esac; exit 1\n", name, work_dir());
	fclose(file);
	chmod(name, 0700);
}

/* Opens fence.conf, in which it defines the devices "left" and "right". */
static FILE *begin_fence_conf(void)
{
	FILE *file = fopen("fence.conf", "we");

	assert_non_null(file);
	write_agent("left");
	write_agent("right");
	unlink("runs");
	unlink("held");
	fprintf(file, "[device left]\nagent=%s/left\n[device right]\nagent=%s/right\n", work_dir(),
		work_dir());
	return file;
}

static const char *agent_runs(void)
{
	static char runs[256];

	file_read_line(runs, sizeof(runs), "runs");
	return runs;
}

/* Runs an override for node 3, which has two power supplies with the plugs @left and @right. */
static void verify_node_is_off(const char *left, const char *right, const char *distrusted)
{
	FILE *file = begin_fence_conf();
	uint32_t nodeid = 3;

	fprintf(file, "[node 3]\nleft.plug=%s\nright.plug=%s\nlevel=left right\n", left, right);
	fclose(file);
	distrusted_device = distrusted;
	assert_int_equal(override_verify_and_fence(&ctl, "./alpha.conf", &nodeid, 1), VCSCTL_OK);
}

static void power_off_is_verified_only_if_all_devices_report_off(void **state)
{
	verify_node_is_off("off", "off", "");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_SHORT_S);
	verify_node_is_off("off", "broken", "");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
	verify_node_is_off("broken", "off", "");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
}

/* An idle node writes disk heartbeats only after its failure timeout has expired. */
static void journals_are_watched_for_longer_than_the_failure_timeout(void **state)
{
	failure_timeout_ms = 60000;
	verify_node_is_off("off", "broken", "");
	failure_timeout_ms = 0;
	assert_int_equal(watched_seconds, 70);
}

/* A distrusted device cannot verify that a node is off (safety.rst, S10). */
static void distrusted_device_is_not_used(void **state)
{
	verify_node_is_off("off", "off", "right");
	assert_string_equal(agent_runs(), "left status;");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
}

/* Returns true if an override prints @warning. Node 3's right power supply has the plug @plug. */
static bool override_prints(const char *warning, const char *plug)
{
	FILE *terminal = stderr;
	char *text = NULL;
	size_t size;
	bool warns;

	stderr = open_memstream(&text, &size);
	verify_node_is_off("off", plug, "");
	fclose(stderr);
	stderr = terminal;
	warns = strstr(text, warning);
	free(text);
	return warns;
}

static const char *report_of_node_3;

bool __wrap_dlm_reports_walk(void (*fn)(uint32_t nodeid, const char *report, void *arg), void *arg)
{
	if (report_of_node_3)
		fn(3, report_of_node_3, arg);
	return true;
}

static bool warns_of_missing_heartbeats(const char *report, const char *plug)
{
	report_of_node_3 = report;
	bool warns = override_prints("node 3 was not running vcs-dlmd", plug);

	report_of_node_3 = NULL;
	return warns;
}

static void override_warns_of_a_node_without_dlmd(void **state)
{
	assert_true(warns_of_missing_heartbeats("", "broken"));
	assert_false(warns_of_missing_heartbeats("", "off"));
	assert_false(warns_of_missing_heartbeats("- end", "broken"));
}

/*
 * Returns the result of an override for nodes 2 and 3. Node 2 has the plugs @left and @right, and
 * node 3 is off.
 */
static int verify_two_nodes_off_with(const char *levels, const char *left, const char *right)
{
	static const uint32_t nodeids[] = { 2, 3 };
	FILE *file = begin_fence_conf();

	fprintf(file, "[node 2]\nleft.plug=%s\nright.plug=%s\n%s\n"
		"[node 3]\nleft.plug=off3\nlevel=left\n", left, right, levels);
	fclose(file);
	kernel_nodelist.nr = ARRAY_SIZE(nodeids);
	for (size_t i = 0; i < ARRAY_SIZE(nodeids); i++)
		kernel_nodelist.nodes[i] = (struct cluster_node){
			.nodeid = nodeids[i], .votes = 1,
			.links = { { AF_INET, .addr.s6_addr = { nodeids[i] } },
				   { AF_INET6, .addr.s6_addr = { nodeids[i] } } },
		};
	return override_verify_and_fence(&ctl, "./alpha.conf", nodeids, ARRAY_SIZE(nodeids));
}

static int verify_two_nodes_off(const char *left, const char *right)
{
	return verify_two_nodes_off_with("level=left right", left, right);
}

/* Node 4 was missing when quorum was forced. Nodes 2 and 3 have just sent heartbeats. */
static void joining_node_ignores_disk_heartbeats_only_of_other_running_peers(void **state)
{
	kernel_nodelist.nr = 3;
	for (uint32_t i = 0; i < 3; i++)
		kernel_nodelist.nodes[i] = (struct cluster_node){
			.nodeid = i + 2, .links[0] = { AF_INET, .addr.s6_addr = { i + 2 } },
			.link_states[0] = i < 2 ? VCS_LINK_UP : VCS_LINK_UNKNOWN,
		};
	cluster_state = VCS_CLUSTER_JOINING;
	verify_node_is_off("off", "off", "");
	assert_int_equal(ignored_peers, 0);

	kernel_nodelist.nodes[2].outdated = true;
	verify_node_is_off("off", "off", "");
	assert_int_equal(ignored_peers, 1 << 2);

	cluster_state = VCS_CLUSTER_MEMBER;
	verify_node_is_off("off", "off", "");
	assert_int_equal(ignored_peers, 0);
}

static void journal_watch_is_short_only_if_all_nodes_are_verified_off(void **state)
{
	assert_int_equal(verify_two_nodes_off("off", "off"), VCSCTL_OK);
	assert_int_equal(watched_seconds, JOURNAL_WATCH_SHORT_S);
	assert_int_equal(verify_two_nodes_off("broken", "broken"), VCSCTL_OK);
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
}

/*
 * An agent that is killed by signal 2, SIGINT, must not be mistaken for one that exits with status
 * 2, which means "off".
 */
static void killed_agent_does_not_verify_power_off(void **state)
{
	verify_node_is_off("off", "killed", "");
	assert_int_equal(watched_seconds, JOURNAL_WATCH_LONG_S);
}

static void override_is_refused_if_any_device_stays_on(void **state)
{
	assert_int_equal(verify_two_nodes_off("on", "off"), VCSCTL_ERROR);
	assert_int_equal(verify_two_nodes_off("off", "on"), VCSCTL_ERROR);
	assert_int_equal(verify_two_nodes_off_with("level=left\nlevel=right", "on", "off"),
			 VCSCTL_ERROR);
}

/*
 * If node 2 is still running on one power supply, the missing nodes may have quorum. The inquorate
 * local node must then not power anything off.
 */
static void inquorate_node_does_not_power_off_a_possible_majority(void **state)
{
	is_quorate = false;
	assert_int_equal(verify_two_nodes_off("on", "off"), VCSCTL_ERROR);
	assert_null(strstr(agent_runs(), " off;"));
	assert_int_equal(verify_two_nodes_off("off", "on"), VCSCTL_ERROR);
	assert_null(strstr(agent_runs(), " off;"));
}

static void nodes_are_recorded_as_off_only_if_the_checks_pass(void **state)
{
	recorded_node = 0;
	assert_int_equal(verify_two_nodes_off("off", "on"), VCSCTL_ERROR);
	assert_int_equal(recorded_node, 0);
	assert_int_equal(verify_two_nodes_off("off", "off"), VCSCTL_OK);
	assert_int_equal(recorded_node, 3);
}

static void override_is_refused_if_any_node_answers_ping(void **state)
{
	for (pinged_node = 2; pinged_node <= 3; pinged_node++) {
		assert_int_equal(verify_two_nodes_off("off", "off"), VCSCTL_ERROR);
		assert_string_equal(agent_runs(), "");
	}
}

static void override_is_refused_if_node_answers_ping_on_link_1(void **state)
{
	pinged_node = 3;
	pinged_family = AF_INET6;
	assert_int_equal(verify_two_nodes_off("off", "off"), VCSCTL_ERROR);
}

static void override_is_refused_if_any_node_sends_packets(void **state)
{
	for (sending_node = 2; sending_node <= 3; sending_node++) {
		assert_int_equal(verify_two_nodes_off("off", "off"), VCSCTL_ERROR);
		assert_string_equal(agent_runs(), "");
	}
}

static int reset_cluster(void **state)
{
	cluster_state = VCS_CLUSTER_MEMBER;
	memset(&kernel_nodelist, 0, sizeof(kernel_nodelist));
	is_quorate = true;
	distrusted_device = "";
	pinged_node = 0;
	pinged_family = AF_INET;
	sending_node = 0;
	return 0;
}

static int setup(void **state)
{
	strcpy(directory, "/tmp/override.XXXXXX");
	return !mkdtemp(directory) || chdir(directory);
}

static int teardown(void **state)
{
	unlink("runs");
	unlink("held");
	return unlink("left") || unlink("right") || unlink("fence.conf") || rmdir(directory);
}

#define TEST(name) cmocka_unit_test_setup(name, reset_cluster)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(power_off_is_verified_only_if_all_devices_report_off),
		TEST(distrusted_device_is_not_used),
		TEST(journals_are_watched_for_longer_than_the_failure_timeout),
		TEST(override_warns_of_a_node_without_dlmd),
		TEST(journal_watch_is_short_only_if_all_nodes_are_verified_off),
		TEST(joining_node_ignores_disk_heartbeats_only_of_other_running_peers),
		TEST(killed_agent_does_not_verify_power_off),
		TEST(override_is_refused_if_any_device_stays_on),
		TEST(inquorate_node_does_not_power_off_a_possible_majority),
		TEST(nodes_are_recorded_as_off_only_if_the_checks_pass),
		TEST(override_is_refused_if_any_node_answers_ping),
		TEST(override_is_refused_if_node_answers_ping_on_link_1),
		TEST(override_is_refused_if_any_node_sends_packets),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
