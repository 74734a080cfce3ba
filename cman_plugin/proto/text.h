/* SPDX-License-Identifier: GPL-2.0-only */
/* Human-readable text for the protocol's codes, and counting of repeated log entries. */
#ifndef _CMAN_PROTO_TEXT_H
#define _CMAN_PROTO_TEXT_H

#include "wire.h"

const char *cman_suspect_reason_text(enum cman_suspect_reason reason);
const char *cman_role_text(enum cman_role role);
const char *cman_drop_reason_text(enum cman_drop drop);
void cman_format_quorum(const struct cman_config *config,
			const struct cman_action *action, char *text, size_t len);
/* Format the detail text for vcs_report_evicted(). */
void cman_format_eviction(const struct cman_action *action, char *text, size_t len);
/* Describe what a node that is not yet a member is waiting for. */
void cman_format_wait_status(const struct cman_config *config,
			     const struct cman_wait_status *wait, char *text, size_t len);
/* Describe why the join was refused, and return the error code for vcs_join_failed(). */
int cman_format_refusal(const struct cman_action *action, char *text, size_t len);
void cman_format_log_entry(const struct cman_config *config,
			   const struct cman_action *action, char *text, size_t len);
/* Format @set as a list of node IDs such as "1,3,4", or as "none". */
void cman_format_node_ids(const struct cman_config *config, cman_set set, char *text, size_t len);
/* Format @set as a reference such as "{node 1,3,4}", which vcsctl replaces with node names. */
void cman_format_node_refs(const struct cman_config *config, cman_set set, char *text,
			   size_t len);

/* Number of distinct log entries whose repetitions are counted: two per node. */
#define CMAN_REPEATS_MAX	(2 * CMAN_NODES_MAX)
/* The repeat count of a log entry is reset if the entry does not recur for this long. */
#define CMAN_REPEAT_FORGET_MS	60000

struct cman_repeat {
	struct cman_action line;	/* the log entry being counted */
	u64 last_rx_ms;			/* time of the last occurrence */
	/* The number of occurrences, or 0 if this counter is unused. */
	u32 count;
};

struct cman_repeats {
	struct cman_repeat list[CMAN_REPEATS_MAX];
};

u32 cman_count_log_occurrence(struct cman_repeats *repeats, const struct cman_action *line,
			      u64 now_ms);

#endif /* _CMAN_PROTO_TEXT_H */
