// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl monitor: print the state of each cluster, followed by one line per event. Event delivery
 * is best effort, so after a gap the missed cluster log entries are replayed and the state is
 * printed again. The state is also printed after the module has been reloaded.
 */
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "vcsctl.h"

#define BEGIN	"monitoring started"
#define LOST	"events were lost"
#define BACK	"module vcs was reloaded"

struct monitor {
	struct vcsctl *ctl;	/* ctl->client is NULL while the module is unloaded */
	const char *cluster;	/* NULL for all clusters */
	struct vcs_watch *watch;
	const char *why;	/* why the state must be printed again, or NULL */
	int64_t seq;		/* last event_seq; 0 before the first event */
	int64_t since_ns;	/* when monitoring started */
	json_t *shown;		/* last log_seq printed, by cluster name */
};

static bool is_lost(const struct monitor *m)
{
	return m->why && !strcmp(m->why, LOST);
}

static void describe_fence(const json_t *e)
{
	int64_t actor = vcs_json_int(e, "actor");

	printf("fence of node %" PRId64 ": %s", vcs_json_int(e, "nodeid"),
	       vcs_json_str(e, "fence_state"));
	if (actor)
		printf(" by node %" PRId64, actor);
}

static void describe_listener(const json_t *e)
{
	const char *waits = vcs_json_str(e, "waiting_for");

	printf("listener %s: %s%s%s", vcs_json_str(e, "listener"),
	       vcs_json_str(e, "phase"), *waits ? ", waiting for " : "", waits);
}

static void describe_log(const json_t *e)
{
	int64_t nodeid = vcs_json_int(e, "nodeid");

	printf("log: %s", vcs_json_str(e, "log_code"));
	if (nodeid)
		printf(", node %" PRId64, nodeid);
}

static void describe(const json_t *e)
{
	const char *kind = vcs_json_str(e, "event");
	int64_t nodeid = vcs_json_int(e, "nodeid");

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
		printf("node %" PRId64 " %s", nodeid, kind + 5);
	else if (!strcmp(kind, "suspect"))
		printf("node %" PRId64 ": %s", nodeid,
		       vcs_json_str(e, "node_state"));
	else if (!strcmp(kind, "fence"))
		describe_fence(e);
	else if (!strcmp(kind, "listener"))
		describe_listener(e);
	else
		describe_log(e);
}

static void print_event(const struct monitor *m, const json_t *event)
{
	const char *reason = vcs_json_str(event, "reason");
	const char *text = vcs_json_str(event, "text");
	char when[48];

	if (m->ctl->json) {
		json_dumpf(event, stdout, JSON_COMPACT);
	} else {
		printf("%s %s: ", time_text(vcs_json_int(event, "time_ns"),
					    when, sizeof(when)),
		       vcs_json_str(event, "cluster"));
		describe(event);
		if (*reason)
			printf(": %s", reason);
		if (*text)
			printf(": %s", text);
	}
	putchar('\n');
}

static bool is_watched(const struct monitor *m, const char *cluster)
{
	return !m->cluster || !strcmp(m->cluster, cluster);
}

static int64_t last_shown(const struct monitor *m, const char *cluster)
{
	return json_integer_value(json_object_get(m->shown, cluster));
}

/*
 * After a gap, log entries are replayed from the cluster log, so suppress their events to avoid
 * duplicates. log_seq restarts at 1 if the kernel has discarded the cluster.
 */
static bool is_news(struct monitor *m, const json_t *event)
{
	const char *cluster = vcs_json_str(event, "cluster");
	int64_t seq = vcs_json_int(event, "log_seq");

	if (!seq)
		return true;
	if (is_lost(m) || (seq > 1 && seq <= last_shown(m, cluster)))
		return false;
	json_object_set_new(m->shown, cluster, json_integer(seq));
	return true;
}

static void on_event(const struct vcs_message *message, void *arg)
{
	struct monitor *m = arg;
	json_t *event;
	int64_t seq;

	if (vcs_message_cmd(message) != VCS_CMD_EVENT)
		return;
	event = vcs_json(message);
	seq = vcs_json_int(event, "event_seq");
	if (m->seq && seq != m->seq + 1)
		m->why = LOST;
	m->seq = seq;
	if (is_watched(m, vcs_json_str(event, "cluster")) && is_news(m, event))
		print_event(m, event);
	json_decref(event);
}

/* The dump fails harmlessly if the cluster or the module has disappeared. */
static void read_log(struct monitor *m, const char *cluster)
{
	struct vcs_error e;
	json_t *log = vcsctl_try_dump(m->ctl, VCS_CMD_GET_LOG, cluster, &e);
	int64_t last = last_shown(m, cluster), newest;
	json_t *line;
	size_t i;

	newest = vcs_json_int(json_array_get(log, json_array_size(log) - 1),
			      "log_seq");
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
		json_object_set_new(m->shown, cluster, json_integer(newest));
	json_decref(log);
}

/* Includes the clusters that have ended in the meantime. */
static void read_logs(struct monitor *m, const json_t *clusters)
{
	json_t *names = json_copy(m->shown);
	const json_t *c;
	const char *name;
	json_t *last;
	size_t i;

	json_array_foreach(clusters, i, c)
		json_object_set_new(names, vcs_json_str(c, "cluster"),
				    json_null());
	if (!m->ctl->json)
		puts("-- events were lost; replaying the cluster log:");
	json_object_foreach(names, name, last)
		if (is_watched(m, name))
			read_log(m, name);
	json_decref(names);
}

static void print_state(const struct monitor *m, const json_t *clusters)
{
	const json_t *c;
	size_t i;

	printf("-- %s%scurrent state:\n", is_lost(m) ? "" : m->why,
	       is_lost(m) ? "" : "; ");
	json_array_foreach(clusters, i, c)
		vcsctl_print_status(c, -1);
	if (!json_array_size(clusters) && m->cluster)
		printf("cluster %s is not joined; waiting for it\n",
		       m->cluster);
	else if (!json_array_size(clusters))
		puts("this node is not in any cluster; waiting for a join");
	puts("--");
}

static void print_object(json_t *object)
{
	json_dumpf(object, stdout, JSON_COMPACT);
	putchar('\n');
	json_decref(object);
}

static void show(const struct monitor *m, const json_t *clusters)
{
	json_t *shown = json_array();
	json_t *c;
	size_t i;

	json_array_foreach(clusters, i, c) {
		if (is_watched(m, vcs_json_str(c, "cluster")))
			json_array_append(shown, c);
	}
	if (m->ctl->json)
		print_object(json_pack("{s:s, s:s, s:O}", "event",
				       !strcmp(m->why, BEGIN) ? "begin" :
								"resync",
				       "text", m->why, "clusters", shown));
	else
		print_state(m, shown);
	json_decref(shown);
}

/* Process all queued events. */
static int drain(struct monitor *m)
{
	int ret;

	if (!m->ctl->client)
		return 0;
	ret = vcs_client_dispatch(m->ctl->client, on_event, m);
	if (ret != -ENOBUFS)
		return ret;
	m->why = LOST;
	return 0;
}

static void gone(struct monitor *m)
{
	if (!m->ctl->client)
		return;
	drain(m);
	if (m->ctl->json)
		print_object(json_pack("{s:s}", "event", "unloaded"));
	else
		puts("-- module vcs was unloaded; waiting for it to be reloaded");
	vcs_client_close(m->ctl->client);
	m->ctl->client = NULL;
	m->why = NULL;
}

/* Sequence numbers restart when the module is reloaded. */
static void begin(struct monitor *m)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	m->since_ns = now.tv_sec * 1000000000LL + now.tv_nsec;
	m->seq = 0;
	json_object_clear(m->shown);
}

/* If the module has been unloaded again, the watch reports that next. */
static void came(struct monitor *m)
{
	struct vcs_error e;

	begin(m);
	if (!vcsctl_subscribe(m->ctl, &e))
		m->why = BACK;
	else if (e.err != ENOPROTOOPT && e.err != ENOENT)
		exit(vcsctl_report(&e));
}

static void hear(struct monitor *m)
{
	int ret = vcs_watch_dispatch(m->watch);

	if (ret < 0)
		exit(vcsctl_fail(VCSCTL_ERROR, "cannot watch module vcs: %s",
				 strerror(-ret)));
	if (!ret)
		return;
	gone(m);
	if (vcs_watch_present(m->watch))
		came(m);
}

static void resync(struct monitor *m)
{
	struct vcs_error e;
	json_t *clusters = vcsctl_try_dump(m->ctl, VCS_CMD_GET_CLUSTER, NULL,
					   &e);

	if (clusters) {
		if (is_lost(m))
			read_logs(m, clusters);
		show(m, clusters);
		m->why = NULL;
		json_decref(clusters);
		return;
	}
	hear(m);
	if (m->ctl->client)
		exit(vcsctl_report(&e));
}

static int follow(struct monitor *m)
{
	struct pollfd fds[2] = {
		{ .fd = vcs_watch_fd(m->watch), .events = POLLIN },
		{ .events = POLLIN },
	};

	for (;;) {
		/* poll() ignores a negative descriptor. */
		fds[1].fd = m->ctl->client ? vcs_client_fd(m->ctl->client) : -1;
		if (!m->why && poll(fds, 2, -1) < 0 && errno != EINTR)
			return vcsctl_fail(VCSCTL_ERROR, "poll: %s",
					   strerror(errno));
		if (drain(m))
			return vcsctl_fail(VCSCTL_ERROR,
					   "cannot receive events");
		hear(m);
		if (m->why)
			resync(m);
		/* Stop when the reader has gone; SIGPIPE may be ignored. */
		if (ferror(stdout))
			return VCSCTL_ERROR;
	}
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	struct monitor m = {
		.ctl = ctl, .why = BEGIN, .shown = json_object(),
	};
	struct vcs_error e;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_limit_arguments(ctl, argc, argv, 1);
	m.cluster = argv[optind];
	setvbuf(stdout, NULL, _IOLBF, 0);
	begin(&m);
	if (vcs_watch_open(&m.watch, VCS_GENL_NAME, &e))
		return vcsctl_report(&e);
	/* Subscribing may load the module. Repeat until the module state is stable. */
	do {
		vcs_client_close(ctl->client);
		ctl->client = NULL;
		vcsctl_watch(ctl);
	} while (vcs_watch_dispatch(m.watch) > 0);
	return follow(&m);
}

const struct vcsctl_cmd cmd_monitor = {
	.name = "monitor",
	.args = "[CLUSTER]",
	.summary = "print the current state, then follow events until interrupted",
	.options = "With -j, each line is one JSON object.\n\n",
	.run = run,
};
