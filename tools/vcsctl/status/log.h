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
	time_t since;		/* skip older entries */
	time_t today;		/* when the command started */
	FILE *out;

	/* The newest entry that was read; 0 before the first. */
	int64_t last_seq;
	int64_t last_time_ns;
	bool show_date;
	int node_width;		/* 0 until the column titles have been printed */
};

/* Parse an age such as "10m", or a local date or time. Returns false if @text is neither. */
bool log_parse_since(const char *text, time_t now, time_t *since);
/* Print what is new in @log, a complete dump, and report entries that were overwritten unread. */
void log_print_new(struct log_reader *reader, const json_t *log);

#endif
