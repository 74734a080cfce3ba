// SPDX-License-Identifier: GPL-2.0-only
/*
 * A minimal provider daemon for vcs_userbridge, whose cluster has only the local node.
 * Documentation/api/userbridge.rst describes what a multi-node daemon must add.
 *
 * Usage: lone CLUSTER NODEID
 */
#include <err.h>
#include <errno.h>
#include <libvcs.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#define DEADLINE_MS	3000

static uint32_t nodeid;
static struct vcs_bridge_msg last;	/* the last message delivered in the current view */

static void exit_on_error(struct vcs_bridge *bridge, int ret)
{
	if (ret)
		errx(1, "kernel request failed: %s", vcs_bridge_error(bridge)->text);
}

/* If @ret is -ENOMEM, sleep briefly and return true, so that the caller retries. */
static bool sleep_if_enomem(int ret)
{
	if (ret == -ENOMEM)
		poll(NULL, 0, DEADLINE_MS / 30);
	return ret == -ENOMEM;
}

/* Form a new single-node cluster with a random UUID, and report it as quorate. */
static void on_join_request(struct vcs_bridge *bridge, uint64_t seq,
			    uint64_t incarnation, const char *options, void *arg)
{
	struct vcs_bridge_member self = {
		.nodeid = nodeid, .incarnation = incarnation,
		.joined_generation = 1, .votes = 1,
	};
	struct vcs_bridge_view view = {
		.generation = 1, .expected_votes = 1, .quorum = 1,
		.nr_members = 1, .members = &self,
	};
	int ret;

	(void)seq;
	(void)arg;
	if (*options)
		warnx("ignoring unknown options \"%s\"", options);
	if (getrandom(view.uuid, sizeof(view.uuid), 0) < 0)
		err(1, "cannot generate the cluster UUID");
	do
		ret = vcs_bridge_publish_view(bridge, &view);
	while (sleep_if_enomem(ret));
	exit_on_error(bridge, ret);
	exit_on_error(bridge, vcs_bridge_set_quorate(bridge, view.uuid, 1, true,
						     "single-node cluster"));
	memcpy(last.uuid, view.uuid, sizeof(last.uuid));
	last.generation = 1;
	last.position = 0;
}

/*
 * Deliver the message immediately, because no other node has to agree on the message order.
 * Delivery fails harmlessly if this node has started to leave in the meantime.
 */
static void on_submit_message(struct vcs_bridge *bridge, uint64_t seq,
			      uint64_t generation, const void *data, size_t len,
			      void *arg)
{
	struct vcs_bridge_msg next = last;
	int ret;

	(void)generation;
	(void)arg;
	next.position++;
	next.from = nodeid;
	next.seq = seq;
	next.data = data;
	next.len = len;
	do
		ret = vcs_bridge_deliver(bridge, &next);
	while (sleep_if_enomem(ret));
	if (ret == -ESHUTDOWN || ret == -ENOENT)
		return;
	exit_on_error(bridge, ret);
	last = next;
}

static void on_leave_request(struct vcs_bridge *bridge, uint64_t seq, enum vcs_ub_how how,
			     void *arg)
{
	(void)how;
	(void)arg;
	exit_on_error(bridge, vcs_bridge_result(bridge, seq));
}

/*
 * Become the cluster's membership daemon. If the kernel suspended the cluster when it lost the
 * previous daemon, resume with the last view, which cannot be outdated in a one-node cluster.
 */
static void claim_and_resume_cluster(struct vcs_bridge *bridge)
{
	struct vcs_bridge_snapshot snapshot;

	exit_on_error(bridge, vcs_bridge_claim(bridge, DEADLINE_MS, &snapshot));
	memcpy(last.uuid, snapshot.view.uuid, sizeof(last.uuid));
	last.generation = snapshot.view.generation;
	last.position = snapshot.position;
	if (snapshot.suspended)
		exit_on_error(bridge, vcs_bridge_resume(bridge, last.uuid,
							last.generation, true, NULL));
}

int main(int argc, char **argv)
{
	static const struct vcs_bridge_ops ops = {
		.size = sizeof(ops),
		.join = on_join_request, .leave = on_leave_request, .submit = on_submit_message,
	};
	struct pollfd poller = { .events = POLLIN };
	struct vcs_bridge *bridge;
	struct vcs_error e;
	int ret;

	if (argc != 3)
		errx(1, "usage: lone CLUSTER NODEID");
	nodeid = atoi(argv[2]);
	if (vcs_bridge_open(&bridge, argv[1], &ops, NULL, &e))
		errx(1, "%s", e.text);
	claim_and_resume_cluster(bridge);
	poller.fd = vcs_bridge_fd(bridge);
	for (;;) {
		ret = poll(&poller, 1, DEADLINE_MS / 4);
		if (ret < 0 && errno != EINTR)
			err(1, "poll");
		ret = ret > 0 ? vcs_bridge_dispatch(bridge) : vcs_bridge_ping(bridge);
		/* -ENOENT: this node left the cluster. -EPERM: this daemon missed its deadline. */
		if (ret == -ENOENT)
			break;
		if (ret == -EPERM)
			claim_and_resume_cluster(bridge);
		else
			exit_on_error(bridge, ret);
	}
	vcs_bridge_close(bridge);
	return 0;
}
