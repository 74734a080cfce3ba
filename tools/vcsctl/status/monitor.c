// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl monitor: print the state of each cluster, followed by one line per event. If events are
 * lost, the missed cluster log entries are printed, followed by the current state. The state is
 * also printed after the module has been reloaded.
 */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "vcsctl/node_name.h"
#include "status.h"

#define RESYNC_START	"monitoring started"
#define RESYNC_LOST	"events were lost"
#define RESYNC_RELOAD	"module vcs was reloaded"

#define NODE_WIDTH	8	/* minimum width of the node column */

struct monitor {
	struct vcsctl *ctl;	/* ctl->client is NULL while the module is unloaded */
	/* The cluster to monitor, or NULL to monitor all clusters. */
	const char *cluster;
	struct vcs_watch *watch;
	const char *resync_reason;	/* why the state must be printed again, or NULL */
	/* The event_seq of the last event, or 0 before the first event. */
	int64_t seq;
	int64_t since_ns;		/* when monitoring started */
	/* Maps each cluster name to the log_seq of the last log entry printed. */
	json_t *log_seqs;
};

static bool monitor_has_lost_events(const struct monitor *m)
{
	return m->resync_reason && !strcmp(m->resync_reason, RESYNC_LOST);
}

static void print_fence_event(struct vcsctl *ctl, const json_t *e)
{
	int64_t actor = vcs_json_int(e, "actor");

	printf("fence: %s", vcs_json_str(e, "fence_state"));
	if (actor)
		printf(" by %s", node_label(ctl, vcs_json_str(e, "cluster"), actor));
}

static void print_listener_event(struct vcsctl *ctl, const json_t *e)
{
	char text[STALL_TEXT_MAX];
	const char *cause = format_stall_cause(ctl, vcs_json_str(e, "cluster"),
					       vcs_json_str(e, "waiting_for"), text);

	printf("listener %s: %s%s%s", vcs_json_str(e, "listener"),
	       vcs_json_str(e, "phase"), *cause ? ", waiting for " : "", cause);
}

static void print_event_summary(struct vcsctl *ctl, const json_t *e)
{
	const char *kind = vcs_json_str(e, "event");

	if (!strcmp(kind, "state"))
		printf("state: %s", vcs_json_str(e, "state"));
	else if (!strcmp(kind, "view"))
		printf("view: generation %" PRId64 ", %" PRId64 " member%s",
		       vcs_json_int(e, "generation"),
		       vcs_json_int(e, "nr_members"),
		       vcs_json_int(e, "nr_members") == 1 ? "" : "s");
	else if (!strcmp(kind, "quorum"))
		printf("%s", vcs_json_true(e, "quorate") ? "quorate" :
							   "NOT quorate");
	else if (!strncmp(kind, "node-", 5))
		printf("%s", kind + 5);
	else if (!strcmp(kind, "suspect"))
		printf("%s", node_is_online(e) ? "online" : vcs_json_str(e, "node_state"));
	else if (!strcmp(kind, "fence"))
		print_fence_event(ctl, e);
	else if (!strcmp(kind, "listener"))
		print_listener_event(ctl, e);
	else
		printf("log: %s", vcs_json_str(e, "log_code"));
}

static void print_event(const struct monitor *m, json_t *event)
{
	const char *cluster = vcs_json_str(event, "cluster");
	uint32_t nodeid = vcs_json_int(event, "nodeid");
	const char *reason, *text;
	char when[48];

	/* If a node with no known name joins, reload the names: the node may be newly added. */
	if (!strcmp(vcs_json_str(event, "event"), "node-joined") &&
	    !node_name(m->ctl, cluster, nodeid))
		node_name_cache_clear(m->ctl);
	node_expand_names_in_message(m->ctl, cluster, event);
	reason = cluster_state_reason(event);
	text = vcs_json_str(event, "text");
	if (m->ctl->json) {
		add_node_name_to_json(m->ctl, cluster, event, "nodeid", "name");
		json_dumpf(event, stdout, JSON_COMPACT);
	} else {
		printf("%s  %s  %-*s  ",
		       time_text(vcs_json_int(event, "time_ns"), when, sizeof(when)),
		       cluster, NODE_WIDTH, nodeid ? node_label(m->ctl, cluster, nodeid) : "-");
		print_event_summary(m->ctl, event);
		if (*reason)
			printf(": %s", reason);
		if (*text)
			printf(": %s", text);
	}
	putchar('\n');
}

static bool monitor_watches_cluster(const struct monitor *m, const char *cluster)
{
	return !m->cluster || !strcmp(m->cluster, cluster);
}

static int64_t monitor_last_log_seq(const struct monitor *m, const char *cluster)
{
	return json_integer_value(json_object_get(m->log_seqs, cluster));
}

/*
 * Decides whether to print @event. If so, records its log_seq as printed and returns true.
 *
 * A log event is skipped if monitor_replay_log() has printed it or will print it. A log_seq of 1 is
 * never a duplicate, because numbering restarts when the kernel discards a cluster's log.
 */
static bool monitor_accept_event(struct monitor *m, const json_t *event)
{
	const char *cluster = vcs_json_str(event, "cluster");
	int64_t seq = vcs_json_int(event, "log_seq");

	if (!seq)
		return true;
	if (monitor_has_lost_events(m) || (seq > 1 && seq <= monitor_last_log_seq(m, cluster)))
		return false;
	json_object_set_new(m->log_seqs, cluster, json_integer(seq));
	return true;
}

static void monitor_on_event(const struct vcs_message *message, void *arg)
{
	struct monitor *m = arg;
	json_t *event;
	int64_t seq;

	if (vcs_message_cmd(message) != VCS_CMD_EVENT)
		return;
	event = vcs_json(message);
	seq = vcs_json_int(event, "event_seq");
	if (m->seq && seq != m->seq + 1)
		m->resync_reason = RESYNC_LOST;
	m->seq = seq;
	if (monitor_watches_cluster(m, vcs_json_str(event, "cluster")) &&
	    monitor_accept_event(m, event))
		print_event(m, event);
	json_decref(event);
}

/* Print the missed log entries. Prints nothing if the cluster or the module has disappeared. */
static void monitor_replay_log(struct monitor *m, const char *cluster)
{
	struct vcs_error e;
	json_t *log = vcsctl_try_dump(m->ctl, VCS_CMD_GET_LOG, cluster, &e);
	int64_t last = monitor_last_log_seq(m, cluster), newest;
	json_t *line;
	size_t i;

	newest = vcs_json_int(json_array_get(log, json_array_size(log) - 1), "log_seq");
	if (newest < last)
		last = 0;
	json_array_foreach(log, i, line) {
		if (last ? vcs_json_int(line, "log_seq") <= last :
			   vcs_json_int(line, "time_ns") < m->since_ns)
			continue;
		json_object_set_new(line, "event", json_string("log"));
		json_object_set_new(line, "cluster", json_string(cluster));
		print_event(m, line);
	}
	if (newest)
		json_object_set_new(m->log_seqs, cluster, json_integer(newest));
	json_decref(log);
}

/* Print the missed log entries of each cluster, including clusters that this node has left. */
static void monitor_replay_logs(struct monitor *m, const json_t *clusters)
{
	json_t *names = json_copy(m->log_seqs);
	const json_t *c;
	const char *name;
	json_t *last;
	size_t i;

	json_array_foreach(clusters, i, c)
		json_object_set_new(names, vcs_json_str(c, "cluster"), json_null());
	if (!m->ctl->json)
		puts("-- events were lost; replaying the cluster log:");
	json_object_foreach(names, name, last)
		if (monitor_watches_cluster(m, name))
			monitor_replay_log(m, name);
	json_decref(names);
}

static void print_snapshot_text(const struct monitor *m, const json_t *clusters)
{
	json_t *c;
	size_t i;

	printf("-- %s%scurrent state:\n", monitor_has_lost_events(m) ? "" : m->resync_reason,
	       monitor_has_lost_events(m) ? "" : "; ");
	json_array_foreach(clusters, i, c)
		vcsctl_print_brief_status(m->ctl, c);
	if (!json_array_size(clusters) && m->cluster)
		printf("cluster %s is not joined; waiting for this node to join it\n", m->cluster);
	else if (!json_array_size(clusters))
		puts("this node is not in any cluster; waiting for a join");
	puts("--");
}

static void print_json_line_and_free(json_t *object)
{
	json_dumpf(object, stdout, JSON_COMPACT);
	putchar('\n');
	json_decref(object);
}

static void monitor_print_snapshot(const struct monitor *m, const json_t *clusters)
{
	json_t *shown = json_array();
	json_t *c;
	size_t i;

	json_array_foreach(clusters, i, c) {
		if (monitor_watches_cluster(m, vcs_json_str(c, "cluster")))
			json_array_append(shown, c);
	}
	if (m->ctl->json)
		print_json_line_and_free(json_pack("{s:s, s:s, s:O}", "event",
						   !strcmp(m->resync_reason, RESYNC_START) ?
						   "begin" : "resync",
						   "text", m->resync_reason, "clusters", shown));
	else
		print_snapshot_text(m, shown);
	json_decref(shown);
}

static int monitor_dispatch(struct monitor *m)
{
	int ret;

	if (!m->ctl->client)
		return 0;
	ret = vcs_client_dispatch(m->ctl->client, monitor_on_event, m);
	if (ret != -ENOBUFS)
		return ret;
	m->resync_reason = RESYNC_LOST;
	return 0;
}

static void monitor_on_module_unload(struct monitor *m)
{
	if (!m->ctl->client)
		return;
	monitor_dispatch(m);
	if (m->ctl->json)
		print_json_line_and_free(json_pack("{s:s}", "event", "unloaded"));
	else
		puts("-- module vcs was unloaded; waiting for it to be reloaded");
	vcs_client_close(m->ctl->client);
	m->ctl->client = NULL;
	m->resync_reason = NULL;
}

/* Forget the sequence numbers, which restart when the module is reloaded. */
static void monitor_reset_sequence_numbers(struct monitor *m)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	m->since_ns = now.tv_sec * 1000000000LL + now.tv_nsec;
	m->seq = 0;
	json_object_clear(m->log_seqs);
}

/* Resubscribe to events. If the module has been unloaded again, wait for its next load. */
static void monitor_on_module_load(struct monitor *m)
{
	struct vcs_error e;

	monitor_reset_sequence_numbers(m);
	if (!vcsctl_try_subscribe(m->ctl, &e))
		m->resync_reason = RESYNC_RELOAD;
	else if (e.err != ENOPROTOOPT && e.err != ENOENT)
		exit(vcsctl_fail_error(&e));
}

static void monitor_handle_module_change(struct monitor *m)
{
	int ret = vcs_watch_dispatch(m->watch);

	if (ret < 0)
		exit(vcsctl_fail(VCSCTL_ERROR, "cannot watch module vcs: %s", strerror(-ret)));
	if (!ret)
		return;
	monitor_on_module_unload(m);
	if (vcs_watch_present(m->watch))
		monitor_on_module_load(m);
}

static void monitor_resync(struct monitor *m)
{
	struct vcs_error e;
	json_t *clusters = vcsctl_try_dump(m->ctl, VCS_CMD_GET_CLUSTER, NULL, &e);

	if (clusters) {
		if (monitor_has_lost_events(m))
			monitor_replay_logs(m, clusters);
		monitor_print_snapshot(m, clusters);
		m->resync_reason = NULL;
		json_decref(clusters);
		return;
	}
	monitor_handle_module_change(m);
	if (m->ctl->client)
		exit(vcsctl_fail_error(&e));
}

static int monitor_loop(struct monitor *m)
{
	struct pollfd fds[2] = {
		{ .fd = vcs_watch_fd(m->watch), .events = POLLIN },
		{ .events = POLLIN },
	};

	for (;;) {
		/* poll() ignores a negative descriptor. */
		fds[1].fd = m->ctl->client ? vcs_client_fd(m->ctl->client) : -1;
		if (!m->resync_reason && poll(fds, 2, -1) < 0 && errno != EINTR)
			return vcsctl_fail(VCSCTL_ERROR, "cannot wait for events: %s",
					   strerror(errno));
		if (monitor_dispatch(m))
			return vcsctl_fail(VCSCTL_ERROR, "cannot receive events from the kernel");
		monitor_handle_module_change(m);
		if (m->resync_reason)
			monitor_resync(m);
		/*
		 * Exit if stdout was closed. Do not rely on SIGPIPE, which might be set to SIG_IGN.
		 */
		if (ferror(stdout))
			return VCSCTL_ERROR;
	}
}

static int monitor_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct monitor m = {
		.ctl = ctl, .resync_reason = RESYNC_START, .log_seqs = json_object(),
	};
	struct vcs_error e;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 1);
	m.cluster = argv[optind];
	setvbuf(stdout, NULL, _IOLBF, 0);
	monitor_reset_sequence_numbers(&m);
	if (vcs_watch_open(&m.watch, VCS_GENL_NAME, &e))
		return vcsctl_fail_error(&e);
	/* Subscribing may autoload the module. Subscribe again after any module load or unload. */
	do {
		vcs_client_close(ctl->client);
		ctl->client = NULL;
		vcsctl_subscribe(ctl);
	} while (vcs_watch_dispatch(m.watch) > 0);
	return monitor_loop(&m);
}

const struct vcsctl_cmd cmd_monitor = {
	.name = "monitor",
	.args = "[CLUSTER]",
	.summary = "print the current state, then follow events until interrupted",
	.options =
"The columns are the time, the cluster, the node concerned, and the event.\n"
"With -j, each line is one JSON object.\n\n",
	.run = monitor_main,
};
