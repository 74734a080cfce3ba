// SPDX-License-Identifier: GPL-2.0-only
/* Opens and closes simulated daemons, and queues the kernel requests that each one receives. */
#include <err.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "../../../../tools/libvcs/bridge.h"
#include "sim_daemon.h"

#define DAEMONS_MAX	8

static struct sim_daemon daemons[DAEMONS_MAX];

int parse_request_name(const char *name)
{
	static const char *const names[] = {
		[VCS_UB_CMD_JOIN] = "join", [VCS_UB_CMD_LEAVE] = "leave",
		[VCS_UB_CMD_SUBMIT] = "submit", [VCS_UB_CMD_FENCED] = "fenced",
	};
	int cmd;

	for (cmd = VCS_UB_CMD_JOIN; cmd <= VCS_UB_CMD_FENCED; cmd++)
		if (name && !strcmp(name, names[cmd]))
			return cmd;
	errx(2, "unknown request \"%s\"", name ? name : "");
}

static struct kernel_request *request_enqueue(struct sim_daemon *sim, int cmd, uint64_t seq)
{
	struct kernel_request *request = &sim->inbox[sim->nr].request;

	if (sim->nr == REQUESTS_MAX)
		errx(2, "%s: too many pending requests", sim->name);
	sim->inbox[sim->nr++].cmd = cmd;
	request->seq = seq;
	return request;
}

/* Dequeues the oldest request of type @cmd. */
static bool request_dequeue(struct sim_daemon *sim, int cmd)
{
	unsigned int i;

	for (i = 0; i < sim->nr && sim->inbox[i].cmd != cmd; i++)
		;
	if (i == sim->nr)
		return false;
	sim->request[cmd] = sim->inbox[i].request;
	sim->nr--;
	memmove(&sim->inbox[i], &sim->inbox[i + 1], (sim->nr - i) * sizeof(*sim->inbox));
	return true;
}

static void on_join(struct vcs_bridge *bridge, uint64_t seq,
		    uint64_t incarnation, const char *options, void *arg)
{
	struct sim_daemon *sim = arg;

	(void)bridge;
	(void)options;
	request_enqueue(arg, VCS_UB_CMD_JOIN, seq);
	sim->incarnation = incarnation;
}

static void on_leave(struct vcs_bridge *bridge, uint64_t seq, enum vcs_ub_how how, void *arg)
{
	(void)bridge;
	request_enqueue(arg, VCS_UB_CMD_LEAVE, seq)->value = how;
}

static void on_submit(struct vcs_bridge *bridge, uint64_t seq,
		      uint64_t generation, const void *data, size_t len,
		      void *arg)
{
	struct kernel_request *request = request_enqueue(arg, VCS_UB_CMD_SUBMIT, seq);

	(void)bridge;
	request->generation = generation;
	request->len = len;
	memcpy(request->data, data, len);
}

static void on_fenced(struct vcs_bridge *bridge, uint64_t seq,
		      const struct vcs_bridge_fenced *fenced, void *arg)
{
	struct kernel_request *request = request_enqueue(arg, VCS_UB_CMD_FENCED, seq);

	(void)bridge;
	request->fence_cookie = fenced->fence_cookie;
	request->value = fenced->result;
}

static void open_bridge(struct sim_daemon *sim, const char *cluster)
{
	static const struct vcs_bridge_ops ops = {
		.size = sizeof(ops), .join = on_join, .leave = on_leave,
		.submit = on_submit, .fenced = on_fenced,
	};
	struct vcs_error e;

	if (vcs_bridge_open(&sim->bridge, cluster, &ops, sim, &e))
		errx(2, "%s: %s", sim->name, e.text);
	sim->port = nl_socket_get_local_port(sim->bridge->socket.nl);
}

struct sim_daemon *sim_daemon_get(const char *name, const char *cluster)
{
	struct sim_daemon *sim = daemons;

	while (sim < daemons + DAEMONS_MAX && sim->name &&
	       strcmp(sim->name, name))
		sim++;
	if (sim == daemons + DAEMONS_MAX)
		errx(2, "too many daemons");
	if (!sim->name)
		sim->name = strdup(name);
	if (!sim->bridge)
		open_bridge(sim, cluster);
	return sim;
}

void sim_daemon_close(struct sim_daemon *sim)
{
	vcs_bridge_close(sim->bridge);
	sim->bridge = NULL;
	memset(sim->request, 0, sizeof(sim->request));
	sim->nr = 0;
}

static int64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

bool sim_daemon_await(struct sim_daemon *sim, int cmd, int ms)
{
	struct pollfd poller = {
		.fd = vcs_bridge_fd(sim->bridge), .events = POLLIN,
	};
	int64_t end = now_ms() + ms, left = ms;
	bool found;

	while (!(found = request_dequeue(sim, cmd)) && left >= 0) {
		if (poll(&poller, 1, left) > 0)
			vcs_bridge_dispatch(sim->bridge);
		left = end - now_ms();
	}
	return found;
}
