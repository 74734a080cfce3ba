/* SPDX-License-Identifier: GPL-2.0-only */
/* What vcs_dlm shows about its connections, and the reports of vcs-dlmd that it distributes. */
#ifndef LIB_DLM_STATE_H
#define LIB_DLM_STATE_H

#include <stdint.h>

#define DLM_PROC	"/proc/fs/vcs_dlm"

enum dlm_link_state {
	DLM_LINK_UP,
	DLM_LINK_DOWN,
	DLM_LINK_BLOCKED,	/* heartbeats arrive, but TCP does not */
};

struct dlm_link {
	uint32_t nodeid;
	uint32_t idle_ms;	/* since the peer last kept up with our messages, on any link */
	uint32_t number;
	enum dlm_link_state state;
	uint32_t state_ms;
	uint32_t errors;	/* retransmissions and lost connections so far */
};

/* The links of one peer are consecutive. Returns false if the file cannot be read. */
bool dlm_links_walk(void (*fn)(const struct dlm_link *link, void *arg), void *arg);
/*
 * Calls @fn for each node that has a lockspace. @report is empty if vcs-dlmd is not running there.
 * The first call is for this node's latest report, with @nodeid 0, even if it has no lockspace.
 */
bool dlm_reports_walk(void (*fn)(uint32_t nodeid, const char *report, void *arg), void *arg);

/* The word of a report that gives a mount's journal ID. The journal of a spectator is -1. */
#define DLM_JOURNAL_KEY	" %08x="

uint32_t dlm_journal_key(const char *filesystem);
[[nodiscard]]
bool dlm_report_find_journal(const char *report, const char *filesystem, int *journal);

#endif
