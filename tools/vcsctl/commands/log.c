// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl log. With --follow, events are not printed directly; each event triggers another dump of
 * the log. The sequence numbers in the dump then show what is new, so lost events cause neither
 * gaps nor duplicates.
 */
#include <ctype.h>
#include <inttypes.h>
#include <poll.h>
#include "lib/sys/table.h"
#include "vcsctl/model/snapshot.h"
#include "commands.h"
#include "watch.h"

#define FOLLOW_POLL_MS	5000	/* events can be lost */
#define EVENT_WIDTH	((int)strlen("fence-complete"))

static const char *node_option, *since_option;
static bool follow;

struct log_reader {
	struct vcsctl *ctl;
	uint32_t nodeid;		/* if not 0, show only the entries about this node */
	time_t since;
	uint64_t last_seq, last_time_ns;	/* of the newest entry read so far, or 0 */
	bool show_date;
	int node_width;			/* 0 until the titles have been printed */
};

/* Parse an age such as "10m", or a local date or time. */
static bool parse_since(const char *text, time_t *since)
{
	static const char *const formats[] = {
		"%F %T", "%F %R", "%FT%T", "%FT%R", "%F", "%T", "%R"
	};
	static const int seconds[] = { 1, 60, 3600, 86400 };
	static const char units[] = "smhd";
	time_t now = time(NULL);
	struct tm tm;
	char *end;

	if (!isdigit((unsigned char)*text))
		return false;
	for_each_of(format, formats) {
		localtime_r(&now, &tm);
		tm.tm_hour = 0;
		tm.tm_min = 0;
		tm.tm_sec = 0;
		end = strptime(text, *format, &tm);
		if (!end || *end)
			continue;
		int day = tm.tm_mday;

		tm.tm_isdst = -1;
		*since = mktime(&tm);
		/* mktime() moves February 30 into March. */
		return tm.tm_mday == day;
	}
	long long count = strtoll(text, &end, 10);

	if (!*end || !strchr(units, *end) || end[1] || count > INT32_MAX)
		return false;
	*since = now - count * seconds[strchr(units, *end) - units];
	return true;
}

/* Drop the entries that are old, or that the options exclude. */
static void select_entries(const struct log_reader *reader, struct log_list *log)
{
	size_t nr = 0;

	for_each(entry, *log)
		if ((!reader->last_seq || entry->seq > reader->last_seq) &&
		    (!reader->nodeid || entry->nodeid == reader->nodeid) &&
		    (time_t)(entry->time_ns / 1000000000) >= reader->since)
			log->at[nr++] = *entry;
	log->nr = nr;
}

static json_t *entry_json(struct vcsctl *ctl, const struct log_entry *entry)
{
	json_t *object = record_json(entry);

	node_name_to_json(ctl, ctl->cluster, object, "name", entry->nodeid);
	return object;
}

static const char *entry_node(struct vcsctl *ctl, const struct log_entry *entry)
{
	return entry->nodeid ? node_label(ctl, ctl->cluster, entry->nodeid) : "-";
}

static void print_row(const struct log_reader *reader, const char *when, const char *node,
		      const char *event, const char *text)
{
	printf("%-*s  %-*s  %-*s  %s\n",
	       (int)strlen(reader->show_date ? "YYYY-MM-DD HH:MM:SS.mmm" : "HH:MM:SS.mmm"), when,
	       reader->node_width, node, EVENT_WIDTH, event, text);
}

/* With --follow, later rows must fit the columns of earlier ones, so this is no struct table. */
static void print_rows(struct log_reader *reader, struct log_list log)
{
	bool has_titles = reader->node_width;

	reader->node_width = reader->node_width ?: (int)strlen("NODE");
	for_each(entry, log) {
		int width = strlen(entry_node(reader->ctl, entry));

		reader->show_date |= !is_today(entry->time_ns / 1000000000);
		if (width > reader->node_width)
			reader->node_width = width;
	}
	if (!has_titles)
		print_row(reader, "TIME", "NODE", "EVENT", "MESSAGE");
	for_each(entry, log) {
		struct short_text when = format_time_ns(entry->time_ns);

		print_row(reader, reader->show_date ? when.text : strchr(when.text, ' ') + 1,
			  entry_node(reader->ctl, entry),
			  vcs_enum_name(VCS_A_LOG_CODE, entry->code), entry->text);
	}
}

static void print_new_entries(struct log_reader *reader, struct log_list log)
{
	const struct log_entry newest = log.at[log.nr - 1];
	uint64_t lost = newest.seq - reader->last_seq;
	/* The kernel may have started a new log, whose numbers begin at 1. */
	bool is_new_log = newest.seq < reader->last_seq;

	for_each(entry, log) {
		if (entry->seq == reader->last_seq)
			is_new_log = entry->time_ns != reader->last_time_ns;
		lost -= entry->seq > reader->last_seq;
	}
	if (is_new_log)
		reader->last_seq = 0;
	if (reader->last_seq && lost)
		printf(reader->ctl->json ? "{\"event\":\"lost\",\"count\":%" PRIu64 "}\n" :
					   "-- log entries lost: %" PRIu64 "\n", lost);
	select_entries(reader, &log);
	if (!reader->ctl->json)
		print_rows(reader, log);
	for_each_in(entry, log.at, reader->ctl->json ? log.nr : 0) {
		json_auto_t *object = entry_json(reader->ctl, entry);

		json_dumpf(object, stdout, JSON_COMPACT);
		putchar('\n');
	}
	reader->last_seq = newest.seq;
	reader->last_time_ns = newest.time_ns;
}

static void discard_event(const struct vcs_message *, void *)
{
}

/* Continues after this node has left the cluster. */
static int follow_log(struct vcsctl *ctl, struct log_reader *reader)
{
	vcsctl_subscribe(ctl);
	for (struct pollfd events = { .fd = vcs_client_fd(ctl->client), .events = POLLIN };;) {
		struct vcs_error e;
		autofree struct log_list log = query_log(ctl, ctl->cluster, &e);

		if (e.err == ENOPROTOOPT)
			return vcsctl_fail(VCSCTL_ERROR, "module vcs was unloaded");
		if (e.err && e.err != ENOENT && e.err != EINTR)
			return vcsctl_fail_error(&e);
		if (log.nr)
			print_new_entries(reader, log);
		if (fflush(stdout) || ferror(stdout))
			return VCSCTL_ERROR;
		poll(&events, 1, FOLLOW_POLL_MS);
		int ret = vcs_client_dispatch(ctl->client, discard_event, NULL);

		if (ret && ret != -ENOBUFS)
			return vcsctl_fail(VCSCTL_ERROR, "cannot receive events from the kernel");
	}
}

static int log_main(struct vcsctl *ctl)
{
	struct log_reader reader = { .ctl = ctl };

	if (since_option && !parse_since(since_option, &reader.since))
		vcsctl_usage(ctl,
			     "\"%s\" is not a valid time; expected an age such as 10m, 2h or 1d, or [YYYY-MM-DD] [HH:MM[:SS]]",
			     since_option);
	ctl->cluster = ctl->cluster ?: query_default_cluster(ctl, true);
	int ret = node_option ? node_resolve(ctl, ctl->cluster, node_option, &reader.nodeid) : 0;

	if (ret)
		return ret;
	autofree struct log_list log = query_log(ctl, ctl->cluster, NULL);
	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, &(struct vcs_error){});
	bool is_known = !node_option;

	for_each(entry, log)
		is_known |= entry->nodeid == reader.nodeid;
	if (!is_known && !snapshot_node(snapshot_new(ctl, &cluster, NULL), reader.nodeid))
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s: unknown node %s", ctl->cluster,
				   node_option);
	if (follow)
		return follow_log(ctl, &reader);
	select_entries(&reader, &log);
	if (ctl->json) {
		json_auto_t *array = json_array();

		for_each(entry, log)
			json_array_append_new(array, entry_json(ctl, entry));
		vcsctl_print_json(array);
	} else if (log.nr) {
		print_rows(&reader, log);
	} else {
		printf("%s: no log entries%s%s%s\n", ctl->cluster, node_option ? " for " : "",
		       node_option ? node_label(ctl, ctl->cluster, reader.nodeid) : "",
		       since_option ? " in that period" : "");
	}
	if (node_option && reader.nodeid == cluster.local_node)
		vcsctl_say(ctl,
			   "\nIf this node was fenced, run this command on another node to see why.\n");
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_log = {
	.name = "log",
	.args = "[CLUSTER] [-n NODE] [-f] [--since TIME]",
	.summary = "show the cluster log of membership and fencing decisions",
	.flags = {
		{ "node", 'n', "NODE", "show only the entries about NODE", .text = &node_option },
		{ "follow", 'f', .flag = &follow,
		  .help = "keep printing new entries; with -j, one object per line" },
		{ "since", 's', "TIME", .text = &since_option, .help =
		  "skip entries before TIME: an age (30s, 10m, 2h, 1d), or\n"
		  "a local time (14:30, 2026-12-24, \"2026-12-24 14:30:05\")" },
	},
	.cluster = CLUSTER_OPTIONAL,
	.main = log_main,
};
