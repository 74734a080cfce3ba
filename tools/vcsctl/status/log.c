// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl log. With --follow, events are not printed directly; each event triggers another dump of
 * the log. The sequence numbers in the dump then show what is new, so lost events cause neither
 * gaps nor duplicates.
 */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include "vcsctl/node_name.h"
#include "log.h"

/* Reread the log at this interval even without an event, because events can be lost. */
#define FOLLOW_POLL_MS	5000
#define EVENT_WIDTH	((int)sizeof("fence-complete") - 1)

static bool parse_relative_time(const char *text, time_t now, time_t *since)
{
	static const int seconds[] = { 1, 60, 3600, 86400 };
	static const char units[] = "smhd";
	const char *unit;
	long long count;
	char *end;

	count = strtoll(text, &end, 10);
	unit = strchr(units, *end);
	if (!*end || !unit || end[1] || count > INT32_MAX)
		return false;
	*since = now - count * seconds[unit - units];
	return true;
}

bool log_parse_since(const char *text, time_t now, time_t *since)
{
	static const char *const formats[] = {
		"%F %T", "%F %R", "%FT%T", "%FT%R", "%F", "%T", "%R", NULL
	};
	const char *const *format, *end;
	struct tm tm;
	int day;

	if (!isdigit((unsigned char)*text))
		return false;
	for (format = formats; *format; format++) {
		localtime_r(&now, &tm);
		tm.tm_hour = 0;
		tm.tm_min = 0;
		tm.tm_sec = 0;
		end = strptime(text, *format, &tm);
		if (!end || *end)
			continue;
		day = tm.tm_mday;
		tm.tm_isdst = -1;
		*since = mktime(&tm);
		/* Reject a date such as February 30, which mktime() has moved into March. */
		return tm.tm_mday == day;
	}
	return parse_relative_time(text, now, since);
}

static time_t log_entry_time(const json_t *entry)
{
	return vcs_json_int(entry, "time_ns") / 1000000000;
}

static const char *log_entry_node_label(const struct log_reader *reader, const json_t *entry)
{
	uint32_t nodeid = vcs_json_int(entry, "nodeid");

	return nodeid ? node_label(reader->ctl, reader->cluster, nodeid) : "-";
}

static json_t *log_select_new_entries(const struct log_reader *reader, const json_t *log)
{
	json_t *matches = json_array(), *entry;
	size_t i;

	json_array_foreach(log, i, entry) {
		if ((reader->last_seq && vcs_json_int(entry, "log_seq") <= reader->last_seq) ||
		    (reader->nodeid && vcs_json_int(entry, "nodeid") != reader->nodeid) ||
		    log_entry_time(entry) < reader->since)
			continue;
		add_node_name_to_json(reader->ctl, reader->cluster, entry, "nodeid", "name");
		json_array_append(matches, entry);
	}
	return matches;
}

static void log_print_row(const struct log_reader *reader, const char *when, const char *node,
			  const char *event, const char *text)
{
	fprintf(reader->out, "%-*s  %-*s  %-*s  %s\n",
		(int)strlen(reader->show_date ? "YYYY-MM-DD HH:MM:SS.mmm" : "HH:MM:SS.mmm"), when,
		reader->node_width, node, EVENT_WIDTH, event, text);
}

static void log_print_table(struct log_reader *reader, const json_t *entries)
{
	bool has_titles = reader->node_width;
	const json_t *entry;
	char when[48];
	size_t i;

	if (!has_titles)
		reader->node_width = strlen("NODE");
	json_array_foreach(entries, i, entry) {
		reader->show_date |= !is_same_day(log_entry_time(entry), reader->today);
		if ((int)strlen(log_entry_node_label(reader, entry)) > reader->node_width)
			reader->node_width = strlen(log_entry_node_label(reader, entry));
	}
	if (!has_titles)
		log_print_row(reader, "TIME", "NODE", "EVENT", "MESSAGE");
	json_array_foreach(entries, i, entry) {
		time_text(vcs_json_int(entry, "time_ns"), when, sizeof(when));
		log_print_row(reader, reader->show_date ? when : strchr(when, ' ') + 1,
			      log_entry_node_label(reader, entry), vcs_json_str(entry, "log_code"),
			      vcs_json_str(entry, "text"));
	}
}

/* Whether the kernel has started a new log since the last read, restarting log_seq at 1. */
static bool log_was_restarted(const struct log_reader *reader, const json_t *log)
{
	int64_t seq = 0;
	const json_t *entry;
	size_t i;

	json_array_foreach(log, i, entry) {
		seq = vcs_json_int(entry, "log_seq");
		if (seq == reader->last_seq)
			return vcs_json_int(entry, "time_ns") != reader->last_time_ns;
	}
	return seq < reader->last_seq;
}

static void report_lost_log_entries(const struct log_reader *reader, const json_t *log,
				    int64_t newest)
{
	int64_t lost = newest - reader->last_seq;
	const json_t *entry;
	size_t i;

	json_array_foreach(log, i, entry)
		lost -= vcs_json_int(entry, "log_seq") > reader->last_seq;
	if (lost && reader->ctl->json)
		fprintf(reader->out, "{\"event\":\"lost\",\"count\":%" PRId64 "}\n", lost);
	else if (lost)
		fprintf(reader->out, "-- log entries lost: %" PRId64 "\n", lost);
}

void log_print_new(struct log_reader *reader, const json_t *log)
{
	const json_t *newest = json_array_get(log, json_array_size(log) - 1);
	json_t *entries, *entry;
	size_t i;

	if (!newest)
		return;
	if (log_was_restarted(reader, log))
		reader->last_seq = 0;
	if (reader->last_seq)
		report_lost_log_entries(reader, log, vcs_json_int(newest, "log_seq"));
	entries = log_select_new_entries(reader, log);
	if (reader->ctl->json) {
		json_array_foreach(entries, i, entry) {
			json_dumpf(entry, reader->out, JSON_COMPACT);
			fputc('\n', reader->out);
		}
	} else {
		log_print_table(reader, entries);
	}
	json_decref(entries);
	reader->last_seq = vcs_json_int(newest, "log_seq");
	reader->last_time_ns = vcs_json_int(newest, "time_ns");
}

static void discard_event(const struct vcs_message *message, void *arg)
{
	(void)message;
	(void)arg;
}

/* Follow the log, even after this node has left the cluster. Returns only on an error. */
static int log_follow(struct vcsctl *ctl, struct log_reader *reader)
{
	struct pollfd events = { .events = POLLIN };
	struct vcs_error e;
	json_t *log;
	int ret;

	vcsctl_subscribe(ctl);
	events.fd = vcs_client_fd(ctl->client);
	for (;;) {
		log = vcsctl_try_dump(ctl, VCS_CMD_GET_LOG, reader->cluster, &e);
		if (!log && e.err == ENOPROTOOPT)
			return vcsctl_fail(VCSCTL_ERROR, "module vcs was unloaded");
		if (!log && e.err != ENOENT && e.err != EINTR)
			return vcsctl_fail_error(&e);
		log_print_new(reader, log);
		json_decref(log);
		if (fflush(stdout) || ferror(stdout))
			return VCSCTL_ERROR;
		poll(&events, 1, FOLLOW_POLL_MS);
		ret = vcs_client_dispatch(ctl->client, discard_event, NULL);
		if (ret && ret != -ENOBUFS)
			return vcsctl_fail(VCSCTL_ERROR, "cannot receive events from the kernel");
	}
}

/* Whether @nodeid occurs in the log, the view or the nodelist. */
static bool node_is_known(struct vcsctl *ctl, const json_t *cluster, const json_t *log,
			  uint32_t nodeid)
{
	json_t *nodes = nodes_collect(ctl, cluster, log, NULL);
	bool known = nodes_find(nodes, nodeid) || nodes_find(log, nodeid);

	json_decref(nodes);
	return known;
}

static void log_show(struct log_reader *reader, const json_t *cluster, const json_t *log)
{
	json_t *entries = log_select_new_entries(reader, log);

	if (reader->ctl->json)
		vcsctl_print_json(entries);
	else if (json_array_size(entries))
		log_print_table(reader, entries);
	else
		printf("%s: no log entries%s%s%s\n", reader->cluster, reader->nodeid ? " for " : "",
		       reader->nodeid ? node_label(reader->ctl, reader->cluster, reader->nodeid) :
					"",
		       reader->since ? " in that period" : "");
	if (!reader->ctl->json && reader->nodeid &&
	    reader->nodeid == vcs_json_int(cluster, "local_node"))
		puts("\nIf this node was fenced, run this command on another node to see why.");
	json_decref(entries);
}

static int log_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "node", required_argument, NULL, 'n' },
		{ "follow", no_argument, NULL, 'f' },
		{ "since", required_argument, NULL, 's' },
		{ 0 }
	};
	struct log_reader reader = { .ctl = ctl, .today = time(NULL), .out = stdout };
	const char *node = NULL;
	json_t *cluster, *log;
	int c, ret = VCSCTL_OK;
	bool follow = false;
	struct vcs_error e;

	while ((c = vcsctl_getopt(ctl, argc, argv, "n:fs:", options)) != -1) {
		if (c == 'n')
			node = optarg;
		else if (c == 'f')
			follow = true;
		else if (!log_parse_since(optarg, reader.today, &reader.since))
			vcsctl_usage(ctl,
				     "\"%s\" is not a valid time; expected an age such as 10m, 2h or 1d, or [YYYY-MM-DD] [HH:MM[:SS]]",
				     optarg);
	}
	reader.cluster = vcsctl_cluster_arg_allow_left(ctl, argc, argv);
	if (node)
		ret = node_resolve(ctl, reader.cluster, node, &reader.nodeid);
	if (ret)
		return ret;
	log = vcsctl_dump(ctl, VCS_CMD_GET_LOG, reader.cluster);
	cluster = vcsctl_get_cluster(ctl, reader.cluster, &e);
	if (node && !node_is_known(ctl, cluster, log, reader.nodeid))
		ret = vcsctl_fail(VCSCTL_UNKNOWN, "%s: unknown node %s", reader.cluster, node);
	else if (follow)
		ret = log_follow(ctl, &reader);
	else
		log_show(&reader, cluster, log);
	json_decref(cluster);
	json_decref(log);
	return ret;
}

const struct vcsctl_cmd cmd_log = {
	.name = "log",
	.args = "[CLUSTER] [-n NODE] [-f] [--since TIME]",
	.summary = "show the cluster log of membership and fencing decisions",
	.options =
"  -n, --node NODE       show only the entries about NODE\n"
"  -f, --follow          keep printing new entries; with -j, one object per line\n"
"  -s, --since TIME      skip entries before TIME: an age (30s, 10m, 2h, 1d), or\n"
"                        a local time (14:30, 2026-12-24, \"2026-12-24 14:30:05\")\n",
	.run = log_main,
};
