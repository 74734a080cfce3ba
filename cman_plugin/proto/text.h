/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef _CMAN_PLUGIN_PROTO_TEXT_H
#define _CMAN_PLUGIN_PROTO_TEXT_H

#include "wire.h"
#include "types.h"

/* The state machine's answers in words, for administrators. */

const char *cman_suspect_text(enum cman_suspect_reason reason);
const char *cman_role_text(enum cman_role role);
const char *cman_drop_text(enum cman_drop drop);
void cman_quorum_text(const struct cman_config *config,
		      const struct cman_action *action, char *text, size_t len);
/* What vcs_report_evicted() is to add to the reason. */
void cman_evicted_text(const struct cman_action *action, char *text, size_t len);
/* What a node waits for that is in no cluster yet. */
void cman_wait_status_text(const struct cman_config *config,
			   const struct cman_wait_status *wait, char *text, size_t len);
/* Also the errno that vcs_join_failed() is to be given. */
int cman_refusal_text(const struct cman_action *action, char *text, size_t len);
void cman_log_text(const struct cman_config *config,
		   const struct cman_action *action, char *text, size_t len);
/* The nodeids in a set, as "1,3,4"; "none". */
void cman_set_text(const struct cman_config *config, cman_set set, char *text,
		   size_t len);

/*
 * What holds on, the state machine says again and again, a few things in turn.
 * So that this does not push everything else out of the decision log, the
 * repeats of a line are counted. The owner locks it.
 */

/* Two lines of each node, as many as can be said in turn. */
#define CMAN_REPEATS_MAX	(2 * CMAN_NODES_MAX)
/* A line that was not heard for so long is news. */
#define CMAN_REPEAT_FORGET_MS	60000

struct cman_repeat {
	struct cman_action line;	/* a CMAN_ACT_LOG */
	u64 last_rx_ms;			/* the last time */
	u32 count;			/* 0: free */
};

struct cman_repeats {
	struct cman_repeat list[CMAN_REPEATS_MAX];
};

u32 cman_repeats_count(struct cman_repeats *repeats,
		       const struct cman_action *line, u64 now_ms);

#endif
