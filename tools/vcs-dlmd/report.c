// SPDX-License-Identifier: GPL-2.0-only
/* The text form of a report. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "report.h"

const char *const stall_names[NR_STALLS] = {
	[STALL_FROZEN] = "frozen",
	[STALL_DISK] = "disk",
};

void report_append(struct report_text *out, const char *format, ...)
{
	size_t len = strlen(out->text), room = sizeof(out->text) - len;
	va_list args;

	va_start(args, format);
	out->is_full |= (size_t)vsnprintf(out->text + len, room, format, args) >= room;
	va_end(args);
	if (out->is_full)
		out->text[len] = '\0';
}

void report_format(struct report_text *out, const struct report *report, const char *verdict)
{
	*out = (struct report_text){};
	report_append(out, "%s", *verdict ? verdict : "-");
	if (report->stall)
		report_append(out, " %s", stall_names[report->stall]);
	if (report->blames_itself)
		report_append(out, " self");
	if (report->wants_eviction)
		report_append(out, " evict");
	for (const struct cut *cut = report->cuts; cut < report->cuts + report->nr_cuts; cut++)
		report_append(out, " cut:%u:%s%s%s", cut->nodeid, cut->is_expired ? "x" : "",
			      cut->is_lossy ? "l" : "", cut->blames_peer ? "s" : "");
	if (report->is_complete)
		report_append(out, " end");
}

void report_parse(struct report *report, uint32_t nodeid, const char *text)
{
	char copy[VCS_GROUP_MESSAGE_MAX], *rest = copy, *word;

	*report = (struct report){ .nodeid = nodeid };
	snprintf(copy, sizeof(copy), "%s", text);
	strsep(&rest, " ");
	while ((word = strsep(&rest, " "))) {
		char flags[8] = "";
		uint32_t peer;

		for (enum stall stall = STALL_NONE + 1; stall < NR_STALLS; stall++)
			if (!strcmp(word, stall_names[stall]))
				report->stall = stall;
		report->blames_itself |= !strcmp(word, "self");
		report->wants_eviction |= !strcmp(word, "evict");
		report->is_complete |= !strcmp(word, "end");
		if (sscanf(word, "cut:%u:%7s", &peer, flags) > 0 &&
		    report->nr_cuts < VCS_GROUP_MEMBERS_MAX)
			report->cuts[report->nr_cuts++] = (struct cut){
				.nodeid = peer,
				.is_expired = strchr(flags, 'x'),
				.is_lossy = strchr(flags, 'l'),
				.blames_peer = strchr(flags, 's'),
			};
	}
}
