// SPDX-License-Identifier: GPL-2.0-only
/*
 * viewbench CLUSTER COUNT [MEMBERS]: a membership daemon that simulates a second node joining and
 * leaving COUNT times. viewbench loads the module bench_listener, and measures for each join the
 * time from building VIEW to the module's cluster_changed(). As a baseline, viewbench first times
 * CTRL_GETFAMILY, one of the cheapest netlink requests. After a join, the view has MEMBERS members
 * (default: 2).
 *
 * A join takes four messages: VIEW, QUORATE, SUBMIT (the kernel submits the agreed message that
 * ends the state transfer to the new node) and DELIVER.
 *
 * Prints one line of nanoseconds per join: the baseline, and then the times until
 * cluster_changed(), the reply to VIEW, the reply to QUORATE, SUBMIT and the reply to DELIVER.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <libvcs.h>
#include <linux/genetlink.h>
#include <linux/vcs_userbridge.h>
#include <netlink/genl/genl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include "change.h"

#define DEADLINE_MS	60000
#define SELF		1
#define OTHER		2
#define MEMBERS_MAX	64

/* Except for @family, the times are relative to the start of the view change. */
struct times {
	uint64_t family, notified, view, quorate, submit, deliver;
};

static struct vcs_bridge *bridge;
static uint64_t incarnation;		/* of this node */
static uint64_t generation, begin;
static uint64_t other_joined;		/* generation in which node 2 joined; 0: absent */
static uint64_t position;
static size_t nr_others;		/* additional members that never leave */
static struct times times;

static uint64_t now_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec * 1000000000ULL + ts.tv_nsec;
}

static void exit_on_error(int ret)
{
	if (ret)
		errx(1, "bridge request failed: %s", vcs_bridge_error(bridge)->text);
}

/* Publishes the next view, in which the second node joins (if @other is true) or leaves. */
static void publish_next_view(bool other)
{
	struct vcs_bridge_member members[MEMBERS_MAX] = {
		{ .nodeid = SELF, .incarnation = incarnation,
		  .joined_generation = 1, .votes = 1 },
	};
	struct vcs_bridge_departed gone = {
		.nodeid = OTHER, .incarnation = other_joined,
		.reason = VCS_LEAVE_CLEAN,
	};
	struct vcs_bridge_view view = {
		.uuid = "viewbench", .generation = generation + 1,
		.expected_votes = 2 + nr_others, .quorum = 1,
		.members = members, .nr_members = 1,
		.departed = &gone, .nr_departed = other_joined ? 1 : 0,
	};
	size_t i;

	if (other)
		members[view.nr_members++] = (struct vcs_bridge_member) {
			.nodeid = OTHER, .incarnation = generation + 1,
			.joined_generation = generation + 1, .votes = 1,
		};
	for (i = 0; i < nr_others; i++)
		members[view.nr_members++] = (struct vcs_bridge_member) {
			.nodeid = OTHER + 1 + i, .incarnation = 1 + i,
			.joined_generation = 1, .votes = 1,
		};
	begin = now_ns();
	exit_on_error(vcs_bridge_publish_view(bridge, &view));
	times.view = now_ns() - begin;
	generation = view.generation;
	other_joined = other ? generation : 0;
	position = 0;
	exit_on_error(vcs_bridge_set_quorate(bridge, view.uuid, generation, true, NULL));
	times.quorate = now_ns() - begin;
}

static void on_join(struct vcs_bridge *b, uint64_t seq, uint64_t self,
		    const char *options, void *arg)
{
	(void)b;
	(void)seq;
	(void)options;
	(void)arg;
	incarnation = self;
	publish_next_view(false);
}

static void on_submit(struct vcs_bridge *b, uint64_t seq, uint64_t submit_generation,
		      const void *data, size_t len, void *arg)
{
	struct vcs_bridge_msg delivery = {
		.uuid = "viewbench", .generation = submit_generation,
		.position = position + 1, .seq = seq, .from = SELF,
		.data = data, .len = len,
	};

	(void)arg;
	times.submit = now_ns() - begin;
	exit_on_error(vcs_bridge_deliver(b, &delivery));
	times.deliver = now_ns() - begin;
	position++;
}

static void on_leave(struct vcs_bridge *b, uint64_t seq, enum vcs_ub_how how,
		     void *arg)
{
	(void)how;
	(void)arg;
	exit_on_error(vcs_bridge_result(b, seq));
	errx(1, "the node left the cluster before the benchmark finished");
}

/*
 * Handles requests until a view exists and, if the second node has just joined, until the agreed
 * message that ends the state transfer to that node has been delivered.
 */
static void dispatch_until_synced(void)
{
	struct pollfd poller = { .events = POLLIN };

	poller.fd = vcs_bridge_fd(bridge);
	while (!generation || (other_joined && !position)) {
		if (poll(&poller, 1, -1) < 0 && errno != EINTR)
			err(1, "poll");
		exit_on_error(vcs_bridge_dispatch(bridge));
	}
}

/* Times one CTRL_GETFAMILY round trip. Reuses the message buffer, as libvcs does. */
static uint64_t time_getfamily(struct nl_sock *nl)
{
	static struct nl_msg *msg;
	static char reply[16384];
	uint64_t elapsed;

	if (!msg) {
		msg = nlmsg_alloc();
		if (!msg ||
		    !genlmsg_put(msg, nl_socket_get_local_port(nl), 1,
				 GENL_ID_CTRL, 0, NLM_F_REQUEST,
				 CTRL_CMD_GETFAMILY, 1) ||
		    nla_put_string(msg, CTRL_ATTR_FAMILY_NAME, "nlctrl"))
			errx(1, "out of memory");
	}
	elapsed = now_ns();
	if (send(nl_socket_get_fd(nl), nlmsg_hdr(msg), nlmsg_hdr(msg)->nlmsg_len,
		 0) < 0 ||
	    recv(nl_socket_get_fd(nl), reply, sizeof(reply), 0) < NLMSG_HDRLEN)
		err(1, "CTRL_GETFAMILY");
	elapsed = now_ns() - elapsed;
	if (((struct nlmsghdr *)reply)->nlmsg_type != GENL_ID_CTRL)
		errx(1, "CTRL_GETFAMILY was refused");
	return elapsed;
}

static void read_listener_timestamp(int changes)
{
	struct bench_change change;

	if (read(changes, &change, sizeof(change)) != sizeof(change))
		err(1, "%s", BENCH_CHANGES);
	if (change.generation != generation)
		errx(1, "the listener saw view %llu, not %llu",
		     (unsigned long long)change.generation,
		     (unsigned long long)generation);
	times.notified = change.notified_ns - begin;
}

static int load_listener_module(const char *cluster)
{
	char command[128];
	int fd;

	snprintf(command, sizeof(command), "modprobe bench_listener cluster=%s",
		 cluster);
	if (system(command))
		errx(1, "failed: %s", command);
	fd = open(BENCH_CHANGES, O_RDONLY);
	if (fd < 0)
		err(1, "%s", BENCH_CHANGES);
	return fd;
}

static void measure_join(struct nl_sock *nl, int changes, struct times *to)
{
	times.family = time_getfamily(nl);
	publish_next_view(true);
	dispatch_until_synced();
	read_listener_timestamp(changes);
	*to = times;
	publish_next_view(false);
	read_listener_timestamp(changes);
}

static struct times *measure_all_joins(const char *cluster, size_t count)
{
	struct times *all = calloc(count, sizeof(*all));
	struct nl_sock *nl = nl_socket_alloc();
	int changes = load_listener_module(cluster);
	size_t i;

	if (!all || !nl || nl_connect(nl, NETLINK_GENERIC))
		errx(1, "out of memory");
	/* Skip the listener's notification of the existing view. */
	read_listener_timestamp(changes);
	for (i = 0; i < count; i++)
		measure_join(nl, changes, &all[i]);
	close(changes);
	nl_socket_free(nl);
	return all;
}

static void print_times(const struct times *t)
{
	printf("%llu %llu %llu %llu %llu %llu\n",
	       (unsigned long long)t->family, (unsigned long long)t->notified,
	       (unsigned long long)t->view, (unsigned long long)t->quorate,
	       (unsigned long long)t->submit, (unsigned long long)t->deliver);
}

int main(int argc, char **argv)
{
	static const struct vcs_bridge_ops ops = {
		.size = sizeof(ops),
		.join = on_join, .leave = on_leave, .submit = on_submit,
	};
	struct vcs_error e;
	struct times *all;
	size_t count, i;

	count = argc > 2 ? strtoul(argv[2], NULL, 10) : 0;
	nr_others = argc > 3 ? strtoul(argv[3], NULL, 10) - 2 : 0;
	if (!count || argc > 4 || nr_others > MEMBERS_MAX - 2)
		errx(2, "usage: viewbench CLUSTER COUNT [MEMBERS]");
	if (vcs_bridge_open(&bridge, argv[1], &ops, NULL, &e))
		errx(1, "%s", e.text);
	exit_on_error(vcs_bridge_claim(bridge, DEADLINE_MS, NULL));
	dispatch_until_synced();
	all = measure_all_joins(argv[1], count);
	vcs_bridge_close(bridge);
	for (i = 0; i < count; i++)
		print_times(&all[i]);
	free(all);
	return 0;
}
