// SPDX-License-Identifier: GPL-2.0-only
/*
 * bridgetest: tests libvcs against the kernel by acting as the daemon of a user
 * bridge cluster. It covers module reloads, the largest view, error messages,
 * daemon takeover, a missed deadline, page faults during event handling, and
 * multiple subscriptions. Needs root, vcs.ko and vcsctl.
 */
#include <errno.h>
#include <libvcs.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#define NODES		VCS_BRIDGE_NODES_MAX
#define PINGS		1000
#define TIMEOUT_MS	30000

static unsigned int passed, failed;
static struct vcs_bridge_member members[NODES + 1];
static struct vcs_bridge_view view = {
	.uuid = "bridgetest", .generation = 1, .expected_votes = NODES,
	.quorum = NODES / 2 + 1, .nr_members = NODES, .members = members,
};

/* The requests received from the kernel. */
static uint64_t joined, left;
static unsigned int submits;
static struct vcs_bridge_msg last;

static void check(const char *what, bool good)
{
	if (good) {
		passed++;
		return;
	}
	failed++;
	printf("FAIL %s\n", what);
}

static void check_ret(const char *what, int ret, int wanted, const struct vcs_error *e)
{
	check(what, ret == wanted);
	if (ret != wanted)
		printf("     returned %d (%s), expected %d; attribute \"%s\", message \"%s\"\n",
		       ret, strerror(-ret), wanted, e->attr, e->text);
}

static void on_join(struct vcs_bridge *bridge, uint64_t seq,
		    uint64_t incarnation, const char *options, void *arg)
{
	(void)bridge;
	(void)arg;
	check("JOIN has the options", !strcmp(options, "color=red"));
	check("JOIN has a sequence number", seq);
	joined = incarnation;
}

static void on_leave(struct vcs_bridge *bridge, uint64_t seq, enum vcs_ub_how how, void *arg)
{
	(void)arg;
	left = seq;
	check("the leave is clean", how == VCS_UB_HOW_CLEAN);
	check_ret("reply to LEAVE", vcs_bridge_result(bridge, seq), 0, vcs_bridge_error(bridge));
}

static void on_submit(struct vcs_bridge *bridge, uint64_t seq,
		      uint64_t generation, const void *data, size_t len,
		      void *arg)
{
	(void)arg;
	memcpy(last.uuid, view.uuid, sizeof(last.uuid));
	last.generation = generation;
	last.position++;
	last.from = 1;
	last.seq = seq;
	last.data = data;
	last.len = len;
	submits++;
	check_ret("deliver a local message", vcs_bridge_deliver(bridge, &last), 0,
		  vcs_bridge_error(bridge));
}

static const struct vcs_bridge_ops ops = {
	.size = sizeof(ops), .join = on_join, .leave = on_leave,
	.submit = on_submit,
};

static struct vcs_bridge *open_bridge(void)
{
	struct vcs_bridge *bridge;
	struct vcs_error e;

	if (!vcs_bridge_open(&bridge, "alpha", &ops, NULL, &e))
		return bridge;
	printf("FAIL cannot open the bridge: %s\n", e.text);
	exit(1);
}

/* Waits until *@what is nonzero. Pings meanwhile, so that the kernel's deadline does not expire. */
static void wait_for_request(struct vcs_bridge *bridge, const uint64_t *what)
{
	struct pollfd fd = { .fd = vcs_bridge_fd(bridge), .events = POLLIN };
	unsigned int attempts;

	for (attempts = 0; !*what && attempts < TIMEOUT_MS / 500; attempts++) {
		if (poll(&fd, 1, 500) > 0)
			check_ret("dispatch", vcs_bridge_dispatch(bridge), 0,
				  vcs_bridge_error(bridge));
		else
			vcs_bridge_ping(bridge);
	}
	check("a request arrives", *what);
}

static void run_command(const char *command)
{
	check(command, !system(command));
}

static void test_module_watch(void)
{
	struct vcs_bridge *bridge;
	struct vcs_watch *watch;
	struct vcs_error e = { 0 };
	struct pollfd fd = { .events = POLLIN };

	check_ret("open a watch", vcs_watch_open(&watch, VCS_UB_GENL_NAME, &e), 0, &e);
	check("no module yet", !vcs_watch_present(watch));
	fd.fd = vcs_watch_fd(watch);
	check("no notification yet", !poll(&fd, 1, 0));
	/* Opening a bridge loads vcs_userbridge. */
	bridge = open_bridge();
	check("a notification arrives", poll(&fd, 1, TIMEOUT_MS) == 1);
	check("the load is reported", vcs_watch_dispatch(watch) == 1);
	check("the module is present", vcs_watch_present(watch));
	run_command("rmmod vcs_userbridge");
	check("the unload is reported", vcs_watch_dispatch(watch) == 1);
	check("the module is absent", !vcs_watch_present(watch));
	check_ret("claim without the module", vcs_bridge_claim(bridge, 3000, NULL),
		  -ENOPROTOOPT, vcs_bridge_error(bridge));
	run_command("! grep -q ^vcs_userbridge /proc/modules");
	run_command("modprobe vcs_userbridge && rmmod vcs_userbridge && modprobe vcs_userbridge");
	check("the reload is reported", vcs_watch_dispatch(watch) == 1);
	check("the module is present again", vcs_watch_present(watch));
	check_ret("the old handle still works", vcs_bridge_claim(bridge, 3000, NULL),
		  -ENOENT, vcs_bridge_error(bridge));
	vcs_bridge_close(bridge);
	vcs_watch_close(watch);
}

static void test_views(struct vcs_bridge *bridge)
{
	const struct vcs_error *e = vcs_bridge_error(bridge);
	unsigned int i;

	for (i = 0; i < NODES; i++) {
		members[i].nodeid = i + 1;
		members[i].incarnation = i ? i : joined;
		members[i].joined_generation = 1;
		members[i].votes = 1;
		members[i].prev_fenced = i;
	}
	members[3].nodeid = 0;
	check_ret("node ID 0", vcs_bridge_publish_view(bridge, &view), -ERANGE, e);
	check("the error names MEMBER.NODEID", !strcmp(e->attr, "MEMBER.NODEID"));
	members[3].nodeid = 4;
	members[NODES].nodeid = NODES + 1;
	view.nr_members = NODES + 1;
	check_ret("one node too many", vcs_bridge_publish_view(bridge, &view), -EINVAL, e);
	view.nr_members = NODES;
	check_ret("the largest view", vcs_bridge_publish_view(bridge, &view), 0, e);
	check_ret("quorate", vcs_bridge_set_quorate(bridge, view.uuid, 1, true, "bridgetest"),
		  0, e);
	check_ret("the same view again", vcs_bridge_publish_view(bridge, &view), -ESTALE, e);
	check_ret("reply to an unknown request", vcs_bridge_result(bridge, 4711), -ENOENT, e);
	check("the error names SEQ", !strcmp(e->attr, "SEQ"));
}

/* Handling requests and sending replies must not cause a page fault. */
static void test_no_page_fault(struct vcs_bridge *bridge)
{
	struct rusage before, after;
	unsigned int i, refused = 0;

	check("mlockall", !mlockall(MCL_CURRENT | MCL_FUTURE));
	getrusage(RUSAGE_SELF, &before);
	for (i = 0; i < PINGS; i++) {
		refused += vcs_bridge_ping(bridge) != 0;
		refused += vcs_bridge_dispatch(bridge) != 0;
	}
	getrusage(RUSAGE_SELF, &after);
	check("all pings succeed", !refused);
	check("messages were submitted", submits);
	check("no page fault",
	      before.ru_minflt == after.ru_minflt &&
	      before.ru_majflt == after.ru_majflt);
}

static void test_takeover(struct vcs_bridge *old)
{
	struct vcs_bridge *bridge = open_bridge();
	const struct vcs_error *e = vcs_bridge_error(bridge);
	struct vcs_bridge_snapshot b;
	struct vcs_bridge_info info;

	check_ret("store state", vcs_bridge_store(old, "kept", 4), 0, vcs_bridge_error(old));
	check_ret("claim while owned", vcs_bridge_claim(bridge, 3000, NULL), -EBUSY, e);
	vcs_bridge_close(old);
	check_ret("claim by the successor", vcs_bridge_claim(bridge, 3000, &b), 0, e);
	check("the cluster is suspended", b.suspended);
	check("the state is kept", b.state_len == 4 && !memcmp(b.state, "kept", 4));
	check("the claim returns all nodes",
	      b.view.nr_members == NODES &&
	      b.view.members[NODES - 1].nodeid == NODES &&
	      b.view.members[0].incarnation == joined &&
	      b.view.members[1].prev_fenced);
	check("the claim returns the position", b.position == last.position);
	check_ret("QUORATE while suspended",
		  vcs_bridge_set_quorate(bridge, view.uuid, 1, true, NULL),
		  -EAGAIN, e);
	check_ret("resume", vcs_bridge_resume(bridge, b.view.uuid,
					      b.view.generation, true, NULL),
		  0, e);
	check_ret("info", vcs_bridge_info(bridge, &info), 0, e);
	check("not suspended", !info.suspended && info.owner && info.generation == 1);
	vcs_bridge_close(bridge);
}

static void test_missed_deadline(void)
{
	struct vcs_bridge *bridge = open_bridge();
	const struct vcs_error *e = vcs_bridge_error(bridge);
	struct vcs_bridge_info info = { .owner = 1 };
	struct vcs_bridge_snapshot b;
	unsigned int attempts;

	check_ret("a short deadline", vcs_bridge_claim(bridge, 100, NULL), 0, e);
	for (attempts = 0; info.owner && attempts < TIMEOUT_MS / 50; attempts++) {
		poll(NULL, 0, 50);
		vcs_bridge_info(bridge, &info);
	}
	check_ret("ping after the deadline", vcs_bridge_ping(bridge), -EPERM, e);
	check_ret("claim after the deadline", vcs_bridge_claim(bridge, 10000, &b), 0, e);
	check_ret("resume after the deadline",
		  vcs_bridge_resume(bridge, b.view.uuid, 1, true, NULL), 0, e);

	check("leave", !system("vcsctl cluster leave alpha --no-wait"));
	wait_for_request(bridge, &left);
	run_command("until ! vcsctl status alpha 2>/dev/null; do usleep 20000; done");
	check_ret("ping after the leave", vcs_bridge_ping(bridge), -ENOENT, e);
	vcs_bridge_close(bridge);
}

static void on_event(const struct vcs_message *message, void *arg)
{
	if (!strcmp(vcs_message_string(message, VCS_A_CLUSTER), "beta"))
		++*(unsigned int *)arg;
}

/* Subscribing to a second multicast group must not lose queued events. */
static void test_subscribe_twice(void)
{
	struct pollfd fd = { .events = POLLIN };
	const struct vcs_error *e;
	struct vcs_client *client;
	unsigned int received = 0;

	check("open a client", !vcs_client_open(&client, NULL));
	e = vcs_client_error(client);
	check_ret("events", vcs_client_subscribe(client, VCS_GENL_GROUP_EVENTS), 0, e);
	run_command("vcsctl cluster join beta --no-wait -p userbridge");
	fd.fd = vcs_client_fd(client);
	check("an event is queued", poll(&fd, 1, TIMEOUT_MS) == 1);
	check_ret("fences", vcs_client_subscribe(client, VCS_GENL_GROUP_FENCE), 0, e);
	check_ret("dispatch", vcs_client_dispatch(client, on_event, &received), 0, e);
	check("the event is still queued", received);
	vcs_client_close(client);
	run_command("vcsctl cluster leave beta");
}

int main(void)
{
	struct vcs_bridge *bridge;

	test_module_watch();
	test_subscribe_twice();
	bridge = open_bridge();
	check_ret("no cluster yet", vcs_bridge_claim(bridge, 3000, NULL),
		  -ENOENT, vcs_bridge_error(bridge));
	run_command("vcsctl cluster join alpha --no-wait -p userbridge -o grace=60,color=red");
	run_command("until [ $(cat /sys/cluster/alpha/state) = joining ]; do usleep 20000; done");
	check_ret("claim", vcs_bridge_claim(bridge, 10000, NULL), 0, vcs_bridge_error(bridge));
	wait_for_request(bridge, &joined);
	test_views(bridge);
	/* A fence request makes the kernel submit an agreed message. */
	run_command("vcsctl fence node alpha 2 --yes");
	test_no_page_fault(bridge);
	test_takeover(bridge);
	test_missed_deadline();
	run_command("rmmod vcs_userbridge");
	printf("bridgetest: %u passed, %u failed\n", passed, failed);
	return !!failed;
}
