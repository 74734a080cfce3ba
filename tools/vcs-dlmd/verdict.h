/* SPDX-License-Identifier: GPL-2.0-only */
/* The conclusions from the reports of all nodes. Does no I/O. */
#ifndef DLMD_VERDICT_H
#define DLMD_VERDICT_H

#include "members.h"
#include "report.h"

#define VERDICT_MAX	24

/* The nodes that run the DLM, sorted by ID. Sets of nodes have one bit for each. */
struct survey {
	size_t nr;
	size_t local;
	struct report reports[VCS_GROUP_MEMBERS_MAX];
};

/* Write the wait cause for "vcsctl status", or an empty string. */
void verdict_find_cause(const struct survey *survey, char cause[VERDICT_MAX]);
/* Returns the nodes whose eviction ends a stall that has lasted too long (safety.rst, D2), or 0. */
uint64_t verdict_choose_victims(const struct survey *survey, const struct members *members);
/* Only the first survivor that runs the daemon requests the fences. */
bool verdict_falls_to_local_node(const struct survey *survey, uint64_t victims);

#endif
