// SPDX-License-Identifier: GPL-2.0-only
/* Events can be lost, so the state is also polled: periodically, and after a gap in the events. */
#include "vcsctl/cli/cli.h"
#include "watch.h"

#define POLL_MS		2000
#define SERVICE_POLL_MS	60000

const char *wait_option;
bool no_wait_option;

struct watcher {
	struct vcsctl *ctl;
	const struct cluster_watch *watch;
	int result;
	uint64_t seq;		/* of the last event, or 0 */
	bool must_poll;
};

unsigned int wait_option_seconds(const struct vcsctl *ctl, unsigned int fallback)
{
	return wait_option ? vcsctl_parse_number(ctl, "number of seconds", wait_option, 0, 86400) :
			     fallback;
}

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

static struct cluster_info state_from_event(struct watcher *watcher, const struct event_info *event)
{
	struct cluster_info cluster = {
		.state = event->kind == VCS_EVENT_CLUSTER_STATE ? event->state : VCS_CLUSTER_MEMBER,
		.error = event->error, .quorate = event->quorate,
	};

	if (watcher->watch->is_joining && cluster.state == VCS_CLUSTER_LEFT) {
		struct cluster_info now =
			query_cluster(watcher->ctl, event->cluster, &(struct vcs_error){});

		if (now.state != VCS_CLUSTER_LEFT)
			return now;
	}
	memcpy(cluster.has, event->has, sizeof(cluster.has));
	strcpy(cluster.name, event->cluster);
	strcpy(cluster.reason, event->reason);
	strcpy(cluster.quorum_reason, event->quorum_reason);
	return cluster;
}

static void on_message(const struct vcs_message *message, void *arg)
{
	struct watcher *watcher = arg;
	const struct cluster_watch *watch = watcher->watch;
	struct event_info event;

	if (watcher->result != WATCH_CONTINUE || !event_parse(watcher->ctl, message, &event))
		return;
	watcher->must_poll |= watcher->seq && event.seq != watcher->seq + 1;
	watcher->seq = event.seq;
	if (strcmp(event.cluster, watch->cluster))
		return;
	if (event.kind == VCS_EVENT_CLUSTER_STATE || event.kind == VCS_EVENT_QUORUM) {
		struct cluster_info cluster = state_from_event(watcher, &event);

		watcher->result = watch->check(&cluster, watch->arg);
	} else if (event.kind == VCS_EVENT_LOG && watch->on_log) {
		watch->on_log(&event);
	}
}

int cluster_watch_run(struct vcsctl *ctl, const struct cluster_watch *watch)
{
	struct watcher watcher = { ctl, watch, WATCH_CONTINUE, .must_poll = watch->check_first };
	struct wait wait = {
		.timeout_ms = watch->seconds * 1000ULL,
		.wake_fd = vcs_client_fd(ctl->client),
		.signal_fd = watch->service ? watch->service->signal_fd : 0,
	};
	struct cluster_info cluster;
	struct vcs_error e;

	for (;; watcher.must_poll = !wait.woken) {
		if (vcs_client_dispatch(ctl->client, on_message, &watcher) == -ENOBUFS)
			watcher.must_poll = true;
		if (watcher.result == WATCH_CONTINUE && watcher.must_poll) {
			cluster = query_cluster(ctl, watch->cluster, &e);
			watcher.result = e.err && e.err != ENOENT ? vcsctl_fail_error(&e) :
					 watch->check(&cluster, watch->arg);
		}
		if (watcher.result != WATCH_CONTINUE)
			return watcher.result;
		bool is_idle = watch->service && !service_work(watch->service, ctl->client);

		wait.interval_ms = is_idle && !watch->is_joining ? SERVICE_POLL_MS : POLL_MS;
		if (!wait_more(&wait))
			break;
	}
	if (wait.interrupted)
		return WATCH_SIGNALLED;
	cluster = query_cluster(ctl, watch->cluster, &e);
	return vcsctl_fail(VCSCTL_TIMEOUT,
			   "%s: still %s after %u s%s%s; the operation continues (see \"vcsctl status %s\")",
			   watch->cluster, watch->activity, watch->seconds,
			   *cluster.wait.label ? ", waiting for " : "", cluster.wait.label,
			   watch->cluster);
}
