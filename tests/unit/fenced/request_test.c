// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests how vcs-fenced processes the fence requests of a fake kernel. The daemon must accept every
 * request, run only one fence per node at a time, retry after transient errors, and use the latest
 * configuration.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/sys/daemon.h"
#include "vcs-fenced/fenced.h"
#include "fake_kernel.h"
#include "test.h"

#define REQUESTS 400

/* A fence request in the fake kernel. */
struct request {
	char cluster[VCS_NAME_MAX + 1];
	uint64_t id;
	uint32_t nodeid;
	bool accepted, done;
	uint32_t timeout_ms;	/* from VCS_CMD_FENCE_ACCEPT */
	bool cancelled;	/* cancelled by the kernel */
	enum vcs_fence_result result;
};

static struct request requests[REQUESTS];
static size_t nr_requests;
static int accepts_to_fail, dumps_to_fail, results_to_fail;
/* The kernel processes VCS_CMD_FENCE_ACCEPT, but the acknowledgment is lost. */
static bool acks_are_lost;
/* The event loop stops after this many fence results; 0: never. */
static int results_awaited;

/* The user data of the nodelist, whose config_version is 2. */
static const char *user_data = "{\"3\":{\"at\":1}}";
static uint64_t stored_version = 2;
static int nodelists_to_fail;

static struct fenced fenced;
static char dir[32], conf[64], agent[64], fifo[64];
static int fifo_fd;

/* The cluster tests cover how nodes exchange their distrust records. */
void __wrap_distrust_sync_with_peers(struct fenced *f, const char *cluster)
{
}

static struct request *request_add(const char *cluster, uint32_t nodeid)
{
	struct request *request = &requests[nr_requests++];

	assert_true(nr_requests <= REQUESTS);
	*request = (struct request){ .id = nr_requests, .nodeid = nodeid };
	snprintf(request->cluster, sizeof(request->cluster), "%s", cluster);
	return request;
}

static void push_reply(int cmd, const char *cluster, const struct request *request)
{
	struct nl_msg *msg = fake_msg(cmd, true);

	nla_put_string(msg, VCS_A_CLUSTER, cluster);
	if (request) {
		nla_put_u64(msg, VCS_A_REQUEST, request->id);
		nla_put_u32(msg, VCS_A_NODEID, request->nodeid);
		nla_put_u32(msg, VCS_A_TIMEOUT_MS,
			    request->timeout_ms > 20000 ? request->timeout_ms :
							  20000);
		nla_put_u64(msg, VCS_A_COOKIE, 0xc00c1e);
	}
	fake_push(msg);
}

static void dump_clusters(void)
{
	size_t i, j;

	for (i = 0; i < nr_requests; i++) {
		for (j = 0; strcmp(requests[j].cluster, requests[i].cluster);
		     j++)
			;
		if (i == j)
			push_reply(VCS_CMD_GET_CLUSTER, requests[i].cluster, NULL);
	}
}

static void dump_fences(const char *cluster)
{
	size_t i;

	for (i = 0; i < nr_requests; i++)
		if (!strcmp(requests[i].cluster, cluster) && !requests[i].done &&
		    !requests[i].cancelled)
			push_reply(VCS_CMD_GET_FENCE, cluster, &requests[i]);
}

static void push_nodelist(void)
{
	struct nl_msg *msg = fake_msg(VCS_CMD_GET_NODELIST, true);

	nla_put_u64(msg, VCS_A_CONFIG_VERSION, 2);
	nla_put_u64(msg, VCS_A_STORED_VERSION, stored_version);
	nla_put(msg, VCS_A_USER_DATA, strlen(user_data), user_data);
	fake_push(msg);
}

static bool inject_error(int *times, int err)
{
	if (!*times)
		return false;
	--*times;
	fake_push_error(-err, "injected error", 0);
	return true;
}

static void request_accept(struct request *request)
{
	assert_false(request->accepted);
	request->accepted = true;
	if (fake_sent_attr(VCS_A_TIMEOUT_MS))
		request->timeout_ms =
			nla_get_u32(fake_sent_attr(VCS_A_TIMEOUT_MS));
	push_reply(VCS_CMD_FENCE_ACCEPT, request->cluster, request);
}

static void request_complete(struct request *request, enum vcs_fence_result result)
{
	assert_true(request->accepted);
	assert_false(request->done);
	request->done = true;
	request->result = result;
	if (results_awaited && !--results_awaited)
		loop_stop(fenced.loop);
}

static struct request *request_of_last_cmd(void)
{
	return &requests[nla_get_u64(fake_sent_attr(VCS_A_REQUEST)) - 1];
}

/* Queues the kernel's reply to the request that the daemon has just sent. */
static void reply_to_request(void)
{
	switch (fake_sent_cmd()) {
	case VCS_CMD_GET_CLUSTER:
		if (inject_error(&dumps_to_fail, ENOBUFS))
			return;
		dump_clusters();
		break;
	case VCS_CMD_GET_FENCE:
		dump_fences(nla_get_string(fake_sent_attr(VCS_A_CLUSTER)));
		break;
	case VCS_CMD_GET_NODELIST:
		if (inject_error(&nodelists_to_fail, ENOMEM))
			return;
		push_nodelist();
		break;
	case VCS_CMD_FENCE_ACCEPT:
		if (inject_error(&accepts_to_fail, ENOMEM))
			return;
		request_accept(request_of_last_cmd());
		if (acks_are_lost)
			return;
		break;
	case VCS_CMD_FENCE_DONE:
		/* A progress report about a failed attempt has no VCS_A_RESULT attribute. */
		if (!fake_sent_attr(VCS_A_RESULT))
			break;
		if (inject_error(&results_to_fail, ENOBUFS))
			return;
		request_complete(request_of_last_cmd(), nla_get_u32(fake_sent_attr(VCS_A_RESULT)));
		if (request_of_last_cmd()->cancelled) {
			fake_push_error(-ESTALE, "request cancelled", 0);
			return;
		}
		break;
	default:
		fail();
	}
	fake_push_error(0, NULL, 0);
}

/* syslog() could block, so the daemon must not call it. */
void __wrap_syslog(int priority, const char *fmt, ...)
{
	fail_msg("the daemon called syslog() with priority %d and format \"%s\"", priority, fmt);
}

static void write_file(const char *name, mode_t mode, const char *text)
{
	FILE *file = fopen(name, "we");

	assert_non_null(file);
	fputs(text, file);
	fclose(file);
	chmod(name, mode);
}

/* Writes fence.conf with the settings @daemon in [daemon] and an agent for @node, and reloads. */
static void write_and_reload_config(const char *daemon, int node)
{
	char text[256];

	snprintf(text, sizeof(text), "[daemon]\n%s\n[node %d]\nagent=%s\n",
		 daemon, node, agent);
	write_file(conf, 0600, text);
	fenced_reload(&fenced);
}

static void await_fence_results(int count)
{
	results_awaited = count;
	loop_run(fenced.loop);
}

/* The agent blocks until unblock_agent(), then exits with @code. */
static void write_blocking_agent(int code)
{
	char text[256];

	snprintf(text, sizeof(text),
		 "#!/bin/sh\ngrep -q ^action=metadata && exit\nread x <%s\nexit %d\n", fifo, code);
	write_file(agent, 0700, text);
}

static void unblock_agent(void)
{
	assert_int_equal(write(fifo_fd, "\n", 1), 1);
}

static struct watch poll_timer;

static void stop_loop_when_idle(struct watch *watch)
{
	if (fenced.nr_fence_ops) {
		loop_start_timer(fenced.loop, watch, 50, stop_loop_when_idle);
		return;
	}
	watch_stop(watch);
	loop_stop(fenced.loop);
}

static void many_requests_of_many_clusters_are_all_completed(void **state)
{
	char name[16];
	size_t i;

	/* These nodes have no agent, so their requests fail immediately. */
	write_and_reload_config("", 1);
	for (i = 0; i < 70; i++) {
		snprintf(name, sizeof(name), "c%zu", i);
		request_add(name, 1000);
	}
	for (i = 0; i < 300; i++)
		request_add("c69", 1001 + i);
	netlink_start_pending_fences(&fenced);
	for (i = 0; i < nr_requests; i++)
		assert_true(requests[i].done);
}

/*
 * The fence must fail while this node has not stored the latest nodelist on disk. That nodelist can
 * carry a new plug for node 3, which the local fence.conf does not have yet.
 */
static void fence_fails_if_fence_conf_may_be_outdated(void **state)
{
	struct request *request = request_add("alpha", 3);

	stored_version = 0;
	write_and_reload_config("", 3);
	assert_true(request->done);
	assert_int_equal(request->result, VCS_FENCE_FAILED);

	user_data = "no JSON";
	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_int_equal(request->result, VCS_FENCE_FAILED);

	user_data = "{\"dropped\":1}";
	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_true(request->done);
	assert_int_equal(request->result, VCS_FENCE_FAILED);

	/*
	 * The fence fails even if only one nodelist version is not stored yet, provided that this
	 * version changes a section of fence.conf.
	 */
	stored_version = 1;
	user_data = "{\"dropped\":2}";
	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_true(request->done);
	assert_int_equal(request->result, VCS_FENCE_FAILED);

	/*
	 * The unstored nodelist version changes no section of fence.conf. The number in disk_digest
	 * must not be mistaken for a version.
	 */
	user_data = "{\"dropped\":1,\"disk_digest\":1234}";
	nodelists_to_fail = 1;
	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_true(request->done);
	assert_int_equal(request->result, VCS_FENCE_FAILED);

	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_false(request->done);
	unblock_agent();
	await_fence_results(1);
	assert_int_equal(request->result, VCS_FENCE_SUCCESS);
	stored_version = 2;
}

/* fence.conf changes, but the daemon is not told to reload it. */
static void fence_conf_is_reread_per_request(void **state)
{
	static const char *const files[] = {
		"[node 4]\nagent=/bin/true\n",
		"[node 3]\nagnet=/bin/true\n",
		"[default]\nagent=/bin/true\n[node 3]\noption.ip=a\n[node 4]\noption.ip=a\n",
		"[default]\nagent=/bin/true\n[node alpha/3]\noption.ip=a\n[node 4]\noption.ip=a\n",
		"[default]\nagent=/bin/true\n[node 3]\noption.ipaddr=a\n[node 4]\noption.ipaddr=a\n",
		"[default]\nagent=/bin/true\n[node 3]\noption.key=a\n[node 4]\noption.key=a\n",
		"[default]\nagent=/bin/true\n[node 3]\nplug=a\nsecret.x=1\n[node 4]\nplug=a\n",
		("[device a]\nagent=/a\n[device b]\nagent=/b\n[default]\nlevel=a b\n"
		 "[node 3]\na.plug=3\nb.plug=3\n[node 4]\nb.plug=3\na.plug=4\n"),
	};
	struct request *request;
	size_t i;

	for (i = 0; i < sizeof(files) / sizeof(*files); i++) {
		write_and_reload_config("", 3);
		write_file(conf, 0600, files[i]);
		request = request_add("alpha", 3);
		netlink_start_pending_fences(&fenced);
		assert_true(request->done);
		assert_int_equal(request->result, VCS_FENCE_FAILED);
	}
}

/* [node 4] has the same device address as [node 3], but [node alpha/4] overrides [node 4]. */
static void duplicate_check_ignores_overridden_section(void **state)
{
	struct request *request;

	write_and_reload_config("", 3);
	write_file(conf, 0600,
		   "[default]\nagent=/bin/true\n[node 3]\noption.ip=a\n[node 4]\noption.ip=a\n"
		   "[node alpha/4]\noption.ip=b\n");
	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_false(request->done);
	await_fence_results(1);
}

static void second_fence_of_a_node_waits_for_the_first(void **state)
{
	struct request *first, *other, *next;

	write_and_reload_config("", 3);
	first = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_true(first->accepted);

	/* The first request is cancelled, but the agent for that request is still running. */
	first->cancelled = true;
	next = request_add("alpha", 3);
	other = request_add("alpha", 4);
	netlink_start_pending_fences(&fenced);
	assert_false(next->accepted);
	assert_true(other->done);

	unblock_agent();
	await_fence_results(1);
	assert_true(first->done);
	assert_true(next->accepted);
	unblock_agent();
	await_fence_results(1);
	assert_true(next->done);
	assert_int_equal(next->result, VCS_FENCE_SUCCESS);
}

/*
 * The daemon must send its timeout in VCS_CMD_FENCE_ACCEPT. Otherwise the kernel would apply its
 * own timeout, and abort every attempt of a slow agent.
 */
static void accept_command_includes_the_fence_timeout(void **state)
{
	struct request *request, *other;

	write_and_reload_config("", 3);
	request = request_add("alpha", 3);
	other = request_add("alpha", 4);
	netlink_start_pending_fences(&fenced);
	/* Three attempts of one minute each. */
	assert_true(request->timeout_ms > 180000);
	assert_true(request->timeout_ms < 200000);
	assert_int_equal(other->timeout_ms, 0);
	unblock_agent();
	await_fence_results(1);
}

/*
 * A [node 3] section without a cluster name applies to only one cluster, because node 3 of another
 * cluster may be a different host.
 */
static void unqualified_node_section_applies_to_one_cluster(void **state)
{
	struct request *first, *other, *next;

	write_and_reload_config("", 3);
	first = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	unblock_agent();
	await_fence_results(1);
	assert_int_equal(first->result, VCS_FENCE_SUCCESS);
	other = request_add("beta", 3);
	netlink_start_pending_fences(&fenced);
	assert_true(other->done);
	assert_int_equal(other->result, VCS_FENCE_FAILED);

	/* After a restart, the daemon cannot determine which cluster the file is for. */
	*fenced.cluster = '\0';
	next = request_add("alpha", 3);
	other = request_add("beta", 3);
	netlink_start_pending_fences(&fenced);
	assert_int_equal(next->result, VCS_FENCE_FAILED);
	assert_int_equal(other->result, VCS_FENCE_FAILED);
}

static void excess_parallel_requests_are_deferred(void **state)
{
	struct request *first, *next;

	write_and_reload_config("parallel=1", 3);
	first = request_add("alpha", 3);
	next = request_add("alpha", 4);
	netlink_start_pending_fences(&fenced);
	assert_true(first->accepted);
	assert_false(next->accepted);
	unblock_agent();
	await_fence_results(2);
	assert_true(next->done);
}

static void failed_accept_command_is_retried(void **state)
{
	struct request *request;

	write_and_reload_config("", 1);
	request = request_add("alpha", 3);
	accepts_to_fail = 1;
	netlink_start_pending_fences(&fenced);
	assert_false(request->accepted);
	await_fence_results(1);
	assert_true(request->done);
}

static void failed_cluster_dump_is_retried(void **state)
{
	struct request *request;

	write_and_reload_config("", 1);
	request = request_add("alpha", 3);
	dumps_to_fail = 1;
	netlink_start_pending_fences(&fenced);
	await_fence_results(1);
	assert_true(request->done);
}

/* Covers both an agent's result and the failure that is reported for a node without an agent. */
static void fence_result_is_resent_after_send_error(void **state)
{
	struct request *first, *other;

	write_and_reload_config("", 3);
	first = request_add("alpha", 3);
	other = request_add("alpha", 4);
	results_to_fail = 1;
	netlink_start_pending_fences(&fenced);
	assert_true(other->accepted);
	assert_false(other->done);
	await_fence_results(1);
	assert_true(other->done);
	assert_int_equal(other->result, VCS_FENCE_FAILED);
	results_to_fail = 2;
	unblock_agent();
	await_fence_results(1);
	assert_int_equal(results_to_fail, 0);
	assert_true(first->done);
	assert_int_equal(first->result, VCS_FENCE_SUCCESS);
	assert_int_equal(fenced.nr_fence_ops, 0);
}

/* The daemon eventually stops resending a result: by then, the kernel's request has timed out. */
static void result_resends_are_limited(void **state)
{
	struct request *request;

	write_and_reload_config("", 1);
	request = request_add("alpha", 3);
	request_add("alpha", 4);
	results_to_fail = 2 * 21;
	netlink_start_pending_fences(&fenced);
	assert_int_equal(fenced.nr_fence_ops, 2);
	loop_start_timer(fenced.loop, &poll_timer, 1, stop_loop_when_idle);
	loop_run(fenced.loop);
	assert_int_equal(results_to_fail, 0);
	assert_false(request->done);
}

static void request_completes_if_ack_of_accept_is_lost(void **state)
{
	struct request *request;

	write_and_reload_config("", 1);
	request = request_add("alpha", 3);
	acks_are_lost = true;
	netlink_start_pending_fences(&fenced);
	assert_true(request->done);
}

static void config_reload_rescans_pending_requests(void **state)
{
	struct request *alpha, *beta;
	struct config *before;

	write_and_reload_config("clusters=alpha", 3);
	alpha = request_add("alpha", 3);
	beta = request_add("beta", 9);
	netlink_start_pending_fences(&fenced);
	assert_true(alpha->accepted);
	assert_false(beta->accepted);

	/* An invalid file changes nothing. */
	before = fenced.config;
	write_file(conf, 0600, "[daemon]\nclusters=beta\nshape=round\n");
	fenced_reload(&fenced);
	assert_ptr_equal(fenced.config, before);
	assert_false(beta->accepted);

	/* A fence in progress continues with its original agent. */
	write_and_reload_config("clusters=beta", 9);
	assert_true(beta->accepted);
	assert_false(alpha->done);
	unblock_agent();
	unblock_agent();
	await_fence_results(2);
	assert_int_equal(beta->result, VCS_FENCE_SUCCESS);
	assert_int_equal(alpha->result, VCS_FENCE_SUCCESS);
}

/* Cancels @request, as if the node had been fenced by another method. */
static void request_cancel(struct request *request, bool notify)
{
	struct nl_msg *msg;

	request->cancelled = true;
	if (!notify)
		return;
	msg = fake_msg(VCS_CMD_FENCE_CANCELLED, false);
	nla_put_string(msg, VCS_A_CLUSTER, request->cluster);
	nla_put_u64(msg, VCS_A_REQUEST, request->id);
	nla_put_u32(msg, VCS_A_NODEID, request->nodeid);
	fake_push(msg);
}

/* The multicast group is irrelevant: the socket receives only what the test queues. */
static void subscribe_events(void)
{
	assert_int_equal(vcs_client_subscribe(fenced.client,
					      VCS_GENL_GROUP_EVENTS), 0);
}

/* The test never unblocks the agent, so the agent exits only if it is killed. */
static void cancellation_kills_the_agent(void **state)
{
	uint64_t start = now_ms();
	struct request *request, *other;

	write_and_reload_config("", 3);
	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	assert_true(request->accepted);
	subscribe_events();

	/* The cancellation of another cluster's request is ignored. */
	other = request_add("beta", 3);
	request_cancel(other, true);
	netlink_dispatch(&fenced);
	assert_false(request->done);

	request_cancel(request, true);
	netlink_dispatch(&fenced);
	await_fence_results(1);
	assert_true(request->done);
	assert_int_equal(request->result, VCS_FENCE_UNKNOWN);
	assert_int_equal(fenced.nr_fence_ops, 0);
	/* The agent was killed before its timeout. */
	assert_true(now_ms() - start < 10000);
}

static void cancellation_is_detected_after_event_overrun(void **state)
{
	uint64_t start = now_ms();
	struct request *request, *unaffected;

	write_and_reload_config("clusters=alpha beta", 3);
	request = request_add("alpha", 3);
	unaffected = request_add("beta", 3);
	netlink_start_pending_fences(&fenced);
	subscribe_events();
	request_cancel(request, false);
	fake_push_errno(ENOBUFS);
	netlink_dispatch(&fenced);
	await_fence_results(1);
	assert_true(request->done);
	assert_int_equal(request->result, VCS_FENCE_UNKNOWN);
	assert_true(unaffected->accepted);
	/* The agent was killed before its timeout. */
	assert_true(now_ms() - start < 10000);
}

/* No cancellation event arrives, but the daemon queries the kernel before each retry. */
static void cancelled_request_is_not_retried(void **state)
{
	struct request *request;

	write_blocking_agent(1);
	write_and_reload_config("", 3);
	request = request_add("alpha", 3);
	netlink_start_pending_fences(&fenced);
	request_cancel(request, false);
	unblock_agent();
	await_fence_results(1);
	assert_true(request->done);
	assert_int_equal(request->result, VCS_FENCE_FAILED);
	assert_int_equal(fenced.nr_fence_ops, 0);
	write_blocking_agent(0);
}

/*
 * The daemon must detect that stderr is the systemd journal, or every message would be logged there
 * twice.
 */
static void stderr_connected_to_journald_is_detected(void **state)
{
	FILE *file = tmpfile(), *other = tmpfile();
	char name[64];
	struct stat st;

	unsetenv("JOURNAL_STREAM");
	assert_false(fd_is_journal(fileno(file)));
	fstat(fileno(file), &st);
	snprintf(name, sizeof(name), "%ju:%ju", (uintmax_t)st.st_dev,
		 (uintmax_t)st.st_ino);
	setenv("JOURNAL_STREAM", name, 1);
	assert_true(fd_is_journal(fileno(file)));
	assert_false(fd_is_journal(fileno(other)));
	unsetenv("JOURNAL_STREAM");
	fclose(file);
	fclose(other);
}

static int case_setup(void **state)
{
	nr_requests = 0;
	accepts_to_fail = 0;
	dumps_to_fail = 0;
	results_to_fail = 0;
	acks_are_lost = false;
	results_awaited = 0;
	*fenced.cluster = '\0';
	fake_reset();
	fake_set_responder(reply_to_request);
	return vcs_client_open(&fenced.client, NULL) != 0;
}

static int case_teardown(void **state)
{
	netlink_stop(&fenced);
	return fenced.nr_fence_ops;
}

static int setup(void **state)
{
	/* Fail if an expected result never arrives. */
	alarm(60);
	strcpy(dir, "/tmp/kernel_test.XXXXXX");
	if (!mkdtemp(dir))
		return 1;
	snprintf(conf, sizeof(conf), "%s/fence.conf", dir);
	snprintf(agent, sizeof(agent), "%s/agent", dir);
	snprintf(fifo, sizeof(fifo), "%s/gate", dir);
	write_blocking_agent(0);
	fenced.path = conf;
	fenced.loop = loop_new();
	if (mkfifo(fifo, 0600))
		return 1;
	fifo_fd = open(fifo, O_RDWR | O_CLOEXEC);
	return fifo_fd < 0;
}

static int teardown(void **state)
{
	config_free(fenced.config);
	loop_free(fenced.loop);
	unlink(conf);
	unlink(agent);
	unlink(fifo);
	close(fifo_fd);
	return rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(many_requests_of_many_clusters_are_all_completed,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(fence_fails_if_fence_conf_may_be_outdated,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(fence_conf_is_reread_per_request, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(duplicate_check_ignores_overridden_section,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(second_fence_of_a_node_waits_for_the_first,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(accept_command_includes_the_fence_timeout,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(unqualified_node_section_applies_to_one_cluster,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(excess_parallel_requests_are_deferred, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(failed_accept_command_is_retried, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(failed_cluster_dump_is_retried, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(fence_result_is_resent_after_send_error, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(result_resends_are_limited, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(request_completes_if_ack_of_accept_is_lost,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(config_reload_rescans_pending_requests, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(cancellation_kills_the_agent, case_setup,
						case_teardown),
		cmocka_unit_test_setup_teardown(cancellation_is_detected_after_event_overrun,
						case_setup, case_teardown),
		cmocka_unit_test_setup_teardown(cancelled_request_is_not_retried, case_setup,
						case_teardown),
		cmocka_unit_test(stderr_connected_to_journald_is_detected),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
