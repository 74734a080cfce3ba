/* SPDX-License-Identifier: GPL-2.0-only */
/* The lines of "vcsctl status" that need only the cluster's own record. */
#ifndef VCSCTL_BRIEF_H
#define VCSCTL_BRIEF_H

#include "lib/sys/table.h"
#include "query.h"

#define QUORUM_REMEDY \
	"bring the missing nodes back or, if they are powered off, see \"vcsctl quorum force -h\""

/* The state, the quorum and the wait cause. */
void print_brief_status(struct vcsctl *ctl, const struct cluster_info *cluster);

/* One labeled line, which is wrapped on a terminal. */
[[gnu::format(printf, 2, 3)]]
void print_field(const char *label, const char *fmt, ...);
void print_headline(struct vcsctl *ctl, const struct cluster_info *cluster, bool verbose);
/* @votes are those of the online members, or negative if that is unknown. */
void print_quorum(struct vcsctl *ctl, const struct cluster_info *cluster, int64_t votes);
/* @age_ms is negative if it is unknown. */
void print_wait(const struct cluster_info *cluster, int64_t age_ms);
/* The time of day, and the date unless it is today's. */
struct short_text format_event_time(uint64_t ns);

#endif
