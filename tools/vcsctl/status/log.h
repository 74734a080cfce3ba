/* SPDX-License-Identifier: GPL-2.0-only */
/* Selection and printing of cluster log entries, for "vcsctl log". */
#ifndef VCSCTL_LOG_H
#define VCSCTL_LOG_H

#include <time.h>
#include "status.h"

struct log_reader {
	struct vcsctl *ctl;
	const char *cluster;
	/* If this is nonzero, show only the entries about this node. */
	uint32_t nodeid;
	time_t since;		/* show only the entries from this time on */
	/* The time at which vcsctl started. Entries from other days are shown with their date. */
	time_t today;
	FILE *out;

	/*
	 * The sequence number and time of the newest entry read so far. Both are 0 until an entry
	 * has been read.
	 */
	int64_t last_seq;
	int64_t last_time_ns;
	bool show_date;
	/* The width of the NODE column, or 0 until the header row has been printed. */
	int node_width;
};

/* Parse an age such as "10m", or a local date or time. Returns false if @text is neither. */
bool log_parse_since(const char *text, time_t now, time_t *since);
/* Print the unread entries of the log dump @log, and the number of entries that were lost. */
void log_print_new(struct log_reader *reader, const json_t *log);

#endif
