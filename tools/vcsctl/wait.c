// SPDX-License-Identifier: GPL-2.0-only
/*
 * Waiting for a join or leave to complete.
 *
 * Events can be lost, so the cluster state is also polled, both periodically and after a gap in the
 * event sequence numbers.
 */
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include "lib/sys/clock.h"
#include "status/status.h"
#include "node_name.h"

#define WAIT_POLL_S 2

struct wait_state {
	struct vcsctl *ctl;
	const struct vcsctl_wait_spec *spec;
	/* The exit code of the wait, or -1 while the wait continues. */
	int code;
	/* The event_seq of the last event, or 0 before the first event. */
	int64_t seq;
	bool gap;
};

int vcsctl_try_subscribe(struct vcsctl *ctl, struct vcs_error *e)
{
	int ret = vcsctl_connect(ctl, e);

	if (ret)
		return ret;
	ret = vcs_client_subscribe(ctl->client, VCS_GENL_GROUP_EVENTS);
	if (ret) {
		*e = *vcs_client_error(ctl->client);
		vcs_client_close(ctl->client);
		ctl->client = NULL;
	}
	return ret;
}

void vcsctl_subscribe(struct vcsctl *ctl)
{
	struct vcs_error e;

	if (vcsctl_try_subscribe(ctl, &e))
		exit(vcsctl_fail_error(&e));
}

/*
 * Detect a stale "left" event, which belongs to an earlier incarnation but arrived after the new
 * join request. If @event is stale, pass the current state to check() instead and return true.
 */
static bool wait_handle_stale_left_event(struct wait_state *wait, const json_t *event)
{
	struct vcs_error e;
	json_t *cluster;
	bool earlier;

	if (!wait->spec->new_incarnation || strcmp(vcs_json_str(event, "state"), "left"))
		return false;
	cluster = vcsctl_get_cluster(wait->ctl, wait->spec->cluster, &e);
	earlier = cluster && strcmp(vcs_json_str(cluster, "state"), "left");
	if (earlier)
		wait->code = wait->spec->check(cluster, wait->spec->arg);
	json_decref(cluster);
	return earlier;
}

static bool event_is_state_or_quorum(const json_t *event)
{
	const char *kind = vcs_json_str(event, "event");

	return !strcmp(kind, "state") || !strcmp(kind, "quorum");
}

static void wait_dispatch_event(struct wait_state *wait, const json_t *event)
{
	const struct vcsctl_wait_spec *spec = wait->spec;

	if (event_is_state_or_quorum(event) && !wait_handle_stale_left_event(wait, event))
		wait->code = spec->check(event, spec->arg);
	else if (spec->on_log && !strcmp(vcs_json_str(event, "event"), "log"))
		spec->on_log(event);
}

static void on_kernel_event(const struct vcs_message *message, void *arg)
{
	struct wait_state *wait = arg;
	json_t *event;
	int64_t seq;

	if (vcs_message_cmd(message) != VCS_CMD_EVENT || wait->code >= 0)
		return;
	event = vcs_json(message);
	seq = vcs_json_int(event, "event_seq");
	if (wait->seq && seq != wait->seq + 1)
		wait->gap = true;
	wait->seq = seq;
	if (!strcmp(vcs_json_str(event, "cluster"), wait->spec->cluster)) {
		node_expand_names_in_message(wait->ctl, NULL, event);
		wait_dispatch_event(wait, event);
	}
	json_decref(event);
}

/* Pass the current cluster state to check(). A nonexistent cluster is reported as "left". */
static void wait_check_cluster_state(struct wait_state *wait)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(wait->ctl, wait->spec->cluster, &e);

	if (!cluster && e.err == ENOENT)
		cluster = json_pack("{s:s}", "state", "left");
	if (cluster)
		wait->code = wait->spec->check(cluster, wait->spec->arg);
	else
		wait->code = vcsctl_fail_error(&e);
	json_decref(cluster);
}

static int wait_report_timeout(struct wait_state *wait)
{
	const struct vcsctl_wait_spec *spec = wait->spec;
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(wait->ctl, spec->cluster, &e);
	const char *cause = vcs_json_str(cluster, "waiting_for");
	char text[STALL_TEXT_MAX];
	int code;

	cause = format_stall_cause(wait->ctl, spec->cluster, cause, text);
	code = vcsctl_fail(VCSCTL_TIMEOUT,
			   "%s: still %s after %u s%s%s; the operation continues (see \"vcsctl status %s\")",
			   spec->cluster, spec->activity, spec->seconds,
			   *cause ? ", waiting for " : "", cause, spec->cluster);
	json_decref(cluster);
	return code;
}

/* Sleep until an event arrives or it is time to poll. Returns false on timeout or error. */
static bool wait_for_event(struct wait_state *wait, int64_t end)
{
	const struct vcsctl_wait_spec *spec = wait->spec;
	bool soon = spec->on_wakeup && spec->on_wakeup(wait->ctl, spec->arg);
	int64_t ms = (spec->poll_s && !soon ? spec->poll_s : WAIT_POLL_S) * 1000LL;
	int64_t left = spec->seconds ? end - (int64_t)now_ms() : ms;
	struct pollfd fds[] = {
		{ .fd = vcs_client_fd(wait->ctl->client), .events = POLLIN },
		{ .fd = spec->signals ? spec->signals : -1, .events = POLLIN },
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

int vcsctl_wait(struct vcsctl *ctl, const struct vcsctl_wait_spec *spec)
{
	struct wait_state wait = {
		.ctl = ctl, .spec = spec, .code = -1, .gap = spec->check_first,
	};
	int64_t end = now_ms() + spec->seconds * 1000LL;

	do {
		if (vcs_client_dispatch(ctl->client, on_kernel_event, &wait) ==
		    -ENOBUFS)
			wait.gap = true;
		if (wait.code < 0 && wait.gap) {
			wait.gap = false;
			wait_check_cluster_state(&wait);
		}
	} while (wait.code < 0 && wait_for_event(&wait, end));
	return wait.code < 0 ? wait_report_timeout(&wait) : wait.code;
}
