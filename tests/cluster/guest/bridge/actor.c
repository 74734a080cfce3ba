// SPDX-License-Identifier: GPL-2.0-only
/* Opens and closes simulated daemons, and queues the kernel's requests to them. */
#include <err.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "../../../../tools/libvcs/bridge.h"
#include "actor.h"

#define ACTORS_MAX	8

static struct actor actors[ACTORS_MAX];

int find_request(const char *name)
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

static struct kernel_request *request_enqueue(struct actor *actor, int cmd, uint64_t seq)
{
	struct kernel_request *request = &actor->inbox[actor->nr].request;

	if (actor->nr == REQUESTS_MAX)
		errx(2, "%s: too many pending requests", actor->name);
	actor->inbox[actor->nr++].cmd = cmd;
	request->seq = seq;
	return request;
}

/* Dequeues the oldest request of type @cmd. */
static bool request_dequeue(struct actor *actor, int cmd)
{
	unsigned int i;

	for (i = 0; i < actor->nr && actor->inbox[i].cmd != cmd; i++)
		;
	if (i == actor->nr)
		return false;
	actor->request[cmd] = actor->inbox[i].request;
	actor->nr--;
	memmove(&actor->inbox[i], &actor->inbox[i + 1], (actor->nr - i) * sizeof(*actor->inbox));
	return true;
}

static void on_join(struct vcs_bridge *bridge, uint64_t seq,
		    uint64_t incarnation, const char *options, void *arg)
{
	struct actor *actor = arg;

	(void)bridge;
	(void)options;
	request_enqueue(arg, VCS_UB_CMD_JOIN, seq);
	actor->incarnation = incarnation;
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

static void open_bridge(struct actor *actor, const char *cluster)
{
	static const struct vcs_bridge_ops ops = {
		.size = sizeof(ops), .join = on_join, .leave = on_leave,
		.submit = on_submit, .fenced = on_fenced,
	};
	struct vcs_error e;

	if (vcs_bridge_open(&actor->bridge, cluster, &ops, actor, &e))
		errx(2, "%s: %s", actor->name, e.text);
	actor->port = nl_socket_get_local_port(actor->bridge->socket.nl);
}

struct actor *actor_find(const char *name, const char *cluster)
{
	struct actor *actor = actors;

	while (actor < actors + ACTORS_MAX && actor->name &&
	       strcmp(actor->name, name))
		actor++;
	if (actor == actors + ACTORS_MAX)
		errx(2, "too many daemons");
	if (!actor->name)
		actor->name = strdup(name);
	if (!actor->bridge)
		open_bridge(actor, cluster);
	return actor;
}

void actor_close(struct actor *actor)
{
	vcs_bridge_close(actor->bridge);
	actor->bridge = NULL;
	memset(actor->request, 0, sizeof(actor->request));
	actor->nr = 0;
}

static int64_t now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

bool actor_await(struct actor *actor, int cmd, int ms)
{
	struct pollfd poller = {
		.fd = vcs_bridge_fd(actor->bridge), .events = POLLIN,
	};
	int64_t end = now_ms() + ms, left = ms;
	bool found;

	while (!(found = request_dequeue(actor, cmd)) && left >= 0) {
		if (poll(&poller, 1, left) > 0)
			vcs_bridge_dispatch(actor->bridge);
		left = end - now_ms();
	}
	return found;
}
