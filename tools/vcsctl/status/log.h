/* SPDX-License-Identifier: GPL-2.0-only */
/* Selection and printing of cluster log entries, for "vcsctl log". */
#ifndef VCSCTL_LOG_H
#define VCSCTL_LOG_H

#include <time.h>
#include "status.h"

struct log_reader {
	struct vcsctl *ctl;
	const char *cluster;
	uint32_t nodeid;	/* show only the entries about this node; 0 for all */
	time_t since;		/* show only the entries from this time on */
	time_t today;		/* vcsctl's start time; the date is shown for other days */
	FILE *out;

	/* Sequence number and time of the newest entry read so far; 0 if none. */
	int64_t last_seq;
	int64_t last_time_ns;
	bool show_date;
	int node_width;		/* NODE column width; 0 until the header row is printed */
};

/* Parse an age such as "10m", or a local date or time. Returns false if @text is neither. */
bool log_parse_since(const char *text, time_t now, time_t *since);
/* Print the unread entries of the log dump @log, and the number of entries that were lost. */
void log_print_new(struct log_reader *reader, const json_t *log);

#endif
