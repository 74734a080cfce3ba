// SPDX-License-Identifier: GPL-2.0-only
/*
 * Waiting for a join or leave. Event delivery is best effort, and the lost event may be the final
 * one, so the state is also polled periodically and after each gap.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include "lib/clock.h"
#include "vcsctl.h"

#define ASK_S 2

struct wait {
	struct vcsctl *ctl;
	const struct vcsctl_goal *goal;
	int code;		/* exit code; -1 while still waiting */
	int64_t seq;		/* last event_seq; 0 before the first event */
	bool gap;
};

int vcsctl_subscribe(struct vcsctl *ctl, struct vcs_error *e)
{
	int ret;

	if (!ctl->client) {
		ret = vcs_client_open(&ctl->client, e);
		if (ret)
			return ret;
	}
	ret = vcs_client_subscribe(ctl->client, VCS_GENL_GROUP_EVENTS);
	if (ret) {
		*e = *vcs_client_error(ctl->client);
		vcs_client_close(ctl->client);
		ctl->client = NULL;
	}
	return ret;
}

void vcsctl_watch(struct vcsctl *ctl)
{
	struct vcs_error e;

	if (vcsctl_subscribe(ctl, &e))
		exit(vcsctl_report(&e));
}

/*
 * The "left" event of an earlier incarnation may arrive after the new join request. In that case,
 * evaluate the current state instead and return true.
 */
static bool earlier_incarnation(struct wait *wait, const json_t *event)
{
	struct vcs_error e;
	json_t *cluster;
	bool earlier;

	if (!wait->goal->begins || strcmp(vcs_json_str(event, "state"), "left"))
		return false;
	cluster = vcsctl_get_cluster(wait->ctl, wait->goal->cluster, &e);
	earlier = cluster && strcmp(vcs_json_str(cluster, "state"), "left");
	if (earlier)
		wait->code = wait->goal->reached(cluster, wait->goal->arg);
	json_decref(cluster);
	return earlier;
}

static bool tells(const json_t *event)
{
	const char *kind = vcs_json_str(event, "event");

	return !strcmp(kind, "state") || !strcmp(kind, "quorum");
}

static void consider(struct wait *wait, const json_t *event)
{
	const struct vcsctl_goal *goal = wait->goal;

	if (tells(event) && !earlier_incarnation(wait, event))
		wait->code = goal->reached(event, goal->arg);
	else if (goal->logged && !strcmp(vcs_json_str(event, "event"), "log"))
		goal->logged(event);
}

static void on_event(const struct vcs_message *message, void *arg)
{
	struct wait *wait = arg;
	json_t *event;
	int64_t seq;

	if (vcs_message_cmd(message) != VCS_CMD_EVENT || wait->code >= 0)
		return;
	event = vcs_json(message);
	seq = vcs_json_int(event, "event_seq");
	if (wait->seq && seq != wait->seq + 1)
		wait->gap = true;
	wait->seq = seq;
	if (!strcmp(vcs_json_str(event, "cluster"), wait->goal->cluster))
		consider(wait, event);
	json_decref(event);
}

/* A cluster that no longer exists counts as left. */
static void ask(struct wait *wait)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(wait->ctl, wait->goal->cluster,
					     &e);

	if (!cluster && e.err == ENOENT)
		cluster = json_pack("{s:s}", "state", "left");
	if (cluster)
		wait->code = wait->goal->reached(cluster, wait->goal->arg);
	else
		wait->code = vcsctl_report(&e);
	json_decref(cluster);
}

static int too_late(struct wait *wait)
{
	const struct vcsctl_goal *goal = wait->goal;
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(wait->ctl, goal->cluster, &e);
	const char *waits = vcs_json_str(cluster, "waiting_for");
	int code;

	code = vcsctl_fail(VCSCTL_TIMEOUT,
			   "%s: still %s after %u s%s%s; the operation continues, see \"vcsctl status %s\"",
			   goal->cluster, goal->doing, goal->seconds,
			   *waits ? ", waiting for " : "", waits, goal->cluster);
	json_decref(cluster);
	return code;
}

/* Sleep until an event arrives or it is time to poll. Returns false on timeout or error. */
static bool await(struct wait *wait, int64_t end)
{
	const struct vcsctl_goal *goal = wait->goal;
	bool soon = goal->woken && goal->woken(wait->ctl, goal->arg);
	int64_t ms = (goal->ask_s && !soon ? goal->ask_s : ASK_S) * 1000LL;
	int64_t left = goal->seconds ? end - (int64_t)now_ms() : ms;
	struct pollfd fds[] = {
		{ .fd = vcs_client_fd(wait->ctl->client), .events = POLLIN },
		{ .fd = goal->signals ? goal->signals : -1, .events = POLLIN },
	};
	int ready;

	if (left <= 0)
		return false;
	ready = poll(fds, 2, left < ms ? left : ms);
	if (ready < 0 && errno != EINTR)
		return false;
	if (ready > 0 && fds[1].revents)
		wait->code = VCSCTL_SIGNALLED;
	if (!ready)
		wait->gap = true;
	return true;
}

int vcsctl_wait(struct vcsctl *ctl, const struct vcsctl_goal *goal)
{
	struct wait wait = {
		.ctl = ctl, .goal = goal, .code = -1, .gap = goal->there,
	};
	int64_t end = now_ms() + goal->seconds * 1000LL;

	do {
		if (vcs_client_dispatch(ctl->client, on_event, &wait) ==
		    -ENOBUFS)
			wait.gap = true;
		if (wait.code < 0 && wait.gap) {
			wait.gap = false;
			ask(&wait);
		}
	} while (wait.code < 0 && await(&wait, end));
	return wait.code < 0 ? too_late(&wait) : wait.code;
}
