// SPDX-License-Identifier: GPL-2.0-only
/* Reads the files in /proc/fs/vcs_dlm. */
#include <linux/vcs.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>
#include "dlm_state.h"

bool dlm_links_walk(void (*fn)(const struct dlm_link *link, void *arg), void *arg)
{
	FILE *file = fopen(DLM_PROC "/peers", "re");
	char line[128], state[16];
	struct dlm_link link;

	if (!file)
		return false;
	while (fgets(line, sizeof(line), file)) {
		if (sscanf(line, "%u %u %u %15s %u %u", &link.nodeid, &link.idle_ms, &link.number,
			   state, &link.state_ms, &link.errors) != 6 ||
		    link.number >= VCS_LINKS_MAX)
			continue;
		link.state = !strcmp(state, "up") ? DLM_LINK_UP :
			     !strcmp(state, "blocked") ? DLM_LINK_BLOCKED : DLM_LINK_DOWN;
		fn(&link, arg);
	}
	bool ok = !ferror(file);

	fclose(file);
	return ok;
}

bool dlm_reports_walk(void (*fn)(uint32_t nodeid, const char *report, void *arg), void *arg)
{
	FILE *file = fopen(DLM_PROC "/reports", "re");
	char line[VCS_GROUP_MESSAGE_MAX + 16], *report;

	if (!file)
		return false;
	while (fgets(line, sizeof(line), file)) {
		uint32_t nodeid = strtoul(line, &report, 10);

		report[strcspn(report, "\n")] = '\0';
		fn(nodeid, report + strspn(report, " "), arg);
	}
	bool ok = !ferror(file);

	fclose(file);
	return ok;
}

uint32_t dlm_journal_key(const char *filesystem)
{
	return crc32(0, (const Bytef *)filesystem, strlen(filesystem));
}

bool dlm_report_find_journal(const char *report, const char *filesystem, int *journal)
{
	char key[16];
	int len = snprintf(key, sizeof(key), DLM_JOURNAL_KEY, dlm_journal_key(filesystem));
	const char *word = strstr(report, key);

	/* Two names may have the same key. */
	return word && !strstr(word + len, key) && sscanf(word + len, "%d", journal) == 1;
}
