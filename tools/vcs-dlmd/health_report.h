/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The reports that the members of the health group exchange, and the conclusions that follow from
 * them. Reports are totally ordered, so all nodes reach the same conclusions.
 */
#ifndef DLMD_HEALTH_REPORT_H
#define DLMD_HEALTH_REPORT_H

#include <stddef.h>
#include <stdint.h>
#include "link_monitor.h"
#include "partition.h"

/* The message that members exchange. In the node bitmaps, bit N stands for member N. */
struct health_report {
	uint64_t recovery_seq;
	uint64_t admitted;	/* boolean: the group has already admitted the sender */
	uint64_t broken;	/* peers with a broken link */
	uint64_t expired;	/* peers whose link has been broken long enough for an eviction */
	/* Links for which the sender has requested or holds the reset token. */
	uint64_t claims;
	uint64_t lossy;		/* peers to which the sender has significant packet loss */
	uint64_t suspects;	/* nodes that the sender suspects of causing link faults */
	uint32_t delayed_by_loss;	/* boolean: packet loss delays the sender's DLM */
	uint16_t stall;		/* enum stall: the sender's current stall cause */
	/* Nonzero if the sender has been deadlocked long enough to be evicted. */
	uint16_t stall_expired;
	uint64_t resets_pending;	/* nodes whose DLM connection the sender has yet to reset */
};

/* The members of the health group. All nodes list them in the same order. */
struct health_members {
	size_t nr;
	size_t local;					/* index of this node */
	struct link links[GROUP_NODES_MAX];		/* this node's link to each member */
	struct health_report reports[GROUP_NODES_MAX];	/* latest report from each member */
};

/* Evict the nodes responsible for links that have been broken too long (@expired in a report). */
void health_evict_for_broken_links(const struct health_members *group);
/*
 * Of the deadlocked nodes, evict only the one with the lowest index, so that no two nodes fence
 * each other. At least one report must have @stall_expired set.
 */
void health_evict_first_deadlocked_node(const struct health_members *group);
/*
 * Return the ID of the node that is the likely cause of the broken links, or 0 if no link is
 * broken. @own is this node's latest report, which the group might not have delivered yet.
 */
uint32_t health_find_link_fault_suspect(const struct health_members *group,
					const struct health_report *own);
/* Return the index of the node with the most severe stall. The lowest index wins a tie. */
size_t health_find_worst_stall(const struct health_members *group);

#endif
