// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl monitor: print the state of each cluster, followed by one line per event. If events are
 * lost, the missed cluster log entries are printed, followed by the current state. The state is
 * also printed after the module has been reloaded.
 */
#include <inttypes.h>
#include <poll.h>
#include "vcsctl/model/brief.h"
#include "commands.h"
#include "watch.h"

#define NODE_WIDTH	8

enum resync : uint8_t { RESYNC_NONE, RESYNC_START, RESYNC_LOST, RESYNC_RELOAD };

static const char *const resync_texts[] = {
	[RESYNC_START] = "monitoring started", [RESYNC_LOST] = "events were lost",
	[RESYNC_RELOAD] = "module vcs was reloaded",
};

struct log_position {
	char cluster[VCS_NAME_MAX + 1];
	uint64_t seq;		/* of the last log entry printed, or 0 */
};

struct monitor {
	struct vcsctl *ctl;	/* ctl->client is NULL while the module is unloaded */
	struct vcs_watch *watch;
	enum resync resync;	/* why the state must be printed again */
	uint64_t seq;		/* of the last event, or 0 */
	uint64_t since_ns;	/* when monitoring started */
	struct log_position *logs;
	size_t nr_logs;
};

static bool is_watched(const struct monitor *m, const char *cluster)
{
	return !m->ctl->cluster || !strcmp(m->ctl->cluster, cluster);
}

static struct log_position *log_position(struct monitor *m, const char *cluster)
{
	for_each_in(log, m->logs, m->nr_logs)
		if (!strcmp(log->cluster, cluster))
			return log;
	struct log_position *log = array_add(m->logs, m->nr_logs);

	strcpy(log->cluster, cluster);
	return log;
}

static void print_json_line(json_t *object)
{
	json_dumpf(object, stdout, JSON_COMPACT);
	putchar('\n');
	json_decref(object);
}

static void print_summary(struct vcsctl *ctl, const struct event_info *e)
{
	switch (e->kind) {
	case VCS_EVENT_CLUSTER_STATE:
		printf("state: %s", vcs_enum_name(VCS_A_STATE, e->state));
		break;
	case VCS_EVENT_VIEW:
		printf("view: generation %" PRIu64 ", %u member%s", e->generation, e->nr_members,
		       e->nr_members == 1 ? "" : "s");
		break;
	case VCS_EVENT_QUORUM:
		printf(e->quorate ? "quorate" : "NOT quorate");
		break;
	case VCS_EVENT_NODE_JOINED ... VCS_EVENT_NODE_FAILED:
		printf("%s", vcs_enum_name(VCS_A_EVENT, e->kind) + strlen("node-"));
		break;
	case VCS_EVENT_SUSPECT:
		printf(e->node_state == VCS_NODE_MEMBER ? "online" : "suspect");
		break;
	case VCS_EVENT_FENCE:
		printf("fence: %s", vcs_enum_name(VCS_A_FENCE_STATE, e->fence_state));
		if (e->actor)
			printf(" by %s", node_label(ctl, e->cluster, e->actor));
		break;
	case VCS_EVENT_LISTENER:
		printf("listener %s: %s%s%s", e->listener, vcs_enum_name(VCS_A_PHASE, e->phase),
		       e->wait.kind ? ", waiting for " : "", e->wait.label);
		break;
	case VCS_EVENT_LOG:
		printf("log: %s", vcs_enum_name(VCS_A_LOG_CODE, e->log_code));
		break;
	default:
		printf("unknown event");
	}
}

static void print_event(struct vcsctl *ctl, const struct event_info *event)
{
	const char *const texts[] = { event->reason, event->quorum_reason, event->text };

	/* The node may be newly added. */
	if (event->kind == VCS_EVENT_NODE_JOINED && !node_name(ctl, event->cluster, event->nodeid))
		node_name_cache_clear(ctl);
	if (ctl->json) {
		json_t *object = record_json(event);

		node_name_to_json(ctl, event->cluster, object, "name", event->nodeid);
		print_json_line(object);
		return;
	}
	printf("%s  %s  %-*s  ", format_time_ns(event->time_ns).text, event->cluster, NODE_WIDTH,
	       event->nodeid ? node_label(ctl, event->cluster, event->nodeid) : "-");
	print_summary(ctl, event);
	for_each_of(text, texts)
		if (**text)
			printf(": %s", *text);
	putchar('\n');
}

static void on_event(const struct vcs_message *message, void *arg)
{
	struct monitor *m = arg;
	struct event_info event;

	if (!event_parse(m->ctl, message, &event))
		return;
	if (m->seq && event.seq != m->seq + 1)
		m->resync = RESYNC_LOST;
	m->seq = event.seq;
	if (!is_watched(m, event.cluster))
		return;
	if (event.log_seq) {
		struct log_position *log = log_position(m, event.cluster);

		/* Skip what replay_log() prints. Entry 1 begins a new log. */
		if (m->resync == RESYNC_LOST || (event.log_seq > 1 && event.log_seq <= log->seq))
			return;
		log->seq = event.log_seq;
	}
	print_event(m->ctl, &event);
}

/* Prints nothing if the cluster or the module has disappeared. */
static void replay_log(struct monitor *m, struct log_position *position)
{
	autofree struct event_list log = query_log_events(m->ctl, position->cluster,
							  &(struct vcs_error){});

	if (!log.nr)
		return;
	uint64_t newest = log.at[log.nr - 1].log_seq;
	uint64_t last = newest < position->seq ? 0 : position->seq;

	for_each(entry, log)
		if (last ? entry->log_seq > last : entry->time_ns >= m->since_ns)
			print_event(m->ctl, entry);
	position->seq = newest;
}

static void print_state(struct monitor *m, struct cluster_list clusters)
{
	struct vcsctl *ctl = m->ctl;
	json_auto_t *shown = json_array();

	if (m->resync == RESYNC_LOST) {
		vcsctl_say(ctl, "-- events were lost; replaying the cluster log:\n");
		for_each(cluster, clusters)
			log_position(m, cluster->name);
		/* These include the clusters that this node has left. */
		for_each_in(log, m->logs, m->nr_logs)
			if (is_watched(m, log->cluster))
				replay_log(m, log);
		vcsctl_say(ctl, "-- current state:\n");
	} else {
		vcsctl_say(ctl, "-- %s; current state:\n", resync_texts[m->resync]);
	}
	for_each(cluster, clusters) {
		if (!is_watched(m, cluster->name))
			continue;
		json_array_append_new(shown, record_json(cluster));
		if (!ctl->json)
			print_brief_status(ctl, cluster);
	}
	if (ctl->json)
		print_json_line(json_pack("{s:s, s:s, s:O}", "event",
					  m->resync == RESYNC_START ? "begin" : "resync",
					  "text", resync_texts[m->resync], "clusters", shown));
	else if (!json_array_size(shown) && ctl->cluster)
		printf("cluster %s is not joined; waiting for this node to join it\n",
		       ctl->cluster);
	else if (!json_array_size(shown))
		puts("this node is not in any cluster; waiting for a join");
	vcsctl_say(ctl, "--\n");
	m->resync = RESYNC_NONE;
}

static int dispatch_events(struct monitor *m)
{
	int ret = m->ctl->client ? vcs_client_dispatch(m->ctl->client, on_event, m) : 0;

	if (ret != -ENOBUFS)
		return ret;
	m->resync = RESYNC_LOST;
	return 0;
}

/* The sequence numbers restart when the module is loaded. */
static void reset_positions(struct monitor *m)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	m->since_ns = now.tv_sec * 1000000000ULL + now.tv_nsec;
	m->seq = 0;
	m->nr_logs = 0;
}

static void follow_module(struct monitor *m)
{
	int changed = vcs_watch_dispatch(m->watch);
	struct vcsctl *ctl = m->ctl;
	struct vcs_error e;

	if (changed < 0)
		exit(vcsctl_fail(VCSCTL_ERROR, "cannot watch module vcs: %s", strerror(-changed)));
	if (changed && ctl->client) {
		dispatch_events(m);
		if (ctl->json)
			print_json_line(json_pack("{s:s}", "event", "unloaded"));
		vcsctl_say(ctl, "-- module vcs was unloaded; waiting for it to be reloaded\n");
		vcs_client_close(take_ptr(ctl->client));
		m->resync = RESYNC_NONE;
	}
	if (!changed || !vcs_watch_present(m->watch))
		return;
	reset_positions(m);
	/* If the module has been unloaded again, wait for its next load. */
	if (!vcsctl_try_subscribe(ctl, &e))
		m->resync = RESYNC_RELOAD;
	else if (e.err != ENOPROTOOPT && e.err != ENOENT)
		exit(vcsctl_fail_error(&e));
}

static void resync(struct monitor *m)
{
	struct vcs_error e;
	autofree struct cluster_list clusters = query_clusters(m->ctl, false, &e);

	if (!e.err) {
		print_state(m, clusters);
		return;
	}
	follow_module(m);
	if (m->ctl->client)
		exit(vcsctl_fail_error(&e));
}

static int monitor_main(struct vcsctl *ctl)
{
	struct monitor m = { .ctl = ctl, .resync = RESYNC_START };
	struct vcs_error e;

	setvbuf(stdout, NULL, _IOLBF, 0);
	reset_positions(&m);
	if (vcs_watch_open(&m.watch, VCS_GENL_NAME, &e))
		return vcsctl_fail_error(&e);
	/* Subscribing may autoload the module. Subscribe again after any module load or unload. */
	do {
		vcs_client_close(take_ptr(ctl->client));
		vcsctl_subscribe(ctl);
	} while (vcs_watch_dispatch(m.watch) > 0);
	/* Do not rely on SIGPIPE, which might be ignored. */
	while (!ferror(stdout)) {
		struct pollfd fds[] = {
			{ .fd = vcs_watch_fd(m.watch), .events = POLLIN },
			{ .fd = ctl->client ? vcs_client_fd(ctl->client) : -1, .events = POLLIN },
		};

		if (!m.resync && poll(fds, ARRAY_SIZE(fds), -1) < 0 && errno != EINTR)
			return vcsctl_fail(VCSCTL_ERROR, "cannot wait for events: %m");
		if (dispatch_events(&m))
			return vcsctl_fail(VCSCTL_ERROR, "cannot receive events from the kernel");
		follow_module(&m);
		if (m.resync)
			resync(&m);
	}
	return VCSCTL_ERROR;
}

const struct vcsctl_cmd cmd_monitor = {
	.name = "monitor",
	.args = "[CLUSTER]",
	.summary = "print the current state, then follow events until interrupted",
	.about =
"The columns are the time, the cluster, the node concerned, and the event.\n"
"With -j, each line is one JSON object.\n",
	.cluster = CLUSTER_OPTIONAL,
	.main = monitor_main,
};
