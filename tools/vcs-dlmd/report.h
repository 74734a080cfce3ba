/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What a daemon tells the others. A report is one line of words, and unknown words are ignored:
 *
 *	tcp:1 disk evict cut:1:xs end 5b6e2a10=2
 *
 * The first word is the sender's verdict, or "-". It is for the kernel. For the last, see
 * DLM_JOURNAL_KEY.
 */
#ifndef DLMD_REPORT_H
#define DLMD_REPORT_H

#include <linux/vcs.h>
#include <stddef.h>
#include <stdint.h>

/* The ways in which one node can stall the others, in ascending order of precedence. */
enum stall {
	STALL_NONE,
	STALL_FROZEN,
	STALL_DISK,
	NR_STALLS,
};

extern const char *const stall_names[NR_STALLS];

/* A peer with which the sender cannot exchange lock traffic. */
struct cut {
	uint32_t nodeid;
	bool is_expired;	/* it has lasted long enough for an eviction */
	bool is_lossy;
	bool blames_peer;
};

struct report {
	uint32_t nodeid;
	enum stall stall;
	bool blames_itself;
	bool wants_eviction;
	bool is_complete;	/* @cuts lists all; false if the daemon is not running */
	size_t nr_cuts;
	struct cut cuts[VCS_GROUP_MEMBERS_MAX];
};

struct report_text {
	char text[VCS_GROUP_MESSAGE_MAX];
	bool is_full;
};

/* Once a word has not fitted, no further one is appended. */
[[gnu::format(printf, 2, 3)]]
void report_append(struct report_text *out, const char *format, ...);
void report_format(struct report_text *out, const struct report *report, const char *verdict);
void report_parse(struct report *report, uint32_t nodeid, const char *text);

#endif
