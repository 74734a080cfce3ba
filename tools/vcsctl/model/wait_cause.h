/* SPDX-License-Identifier: GPL-2.0-only */
/* What a cluster or a listener is waiting for. */
#ifndef VCSCTL_WAIT_CAUSE_H
#define VCSCTL_WAIT_CAUSE_H

#include <linux/vcs.h>
#include <stdint.h>

enum wait_kind : uint8_t {
	WAIT_NOTHING,
	WAIT_OTHER,
	WAIT_FAULT,		/* never part of normal operation */
	WAIT_RECOVERY,		/* may be the result of another listener's wait */
	WAIT_QUORUM,
	WAIT_HEARTBEAT,
	WAIT_FENCE,
	WAIT_UNFENCE,
};

struct wait_cause {
	enum wait_kind kind;
	uint32_t nodeid;			/* the node that the cause names, or 0 */
	const struct wait_cause_row *row;	/* NULL for a third-party listener's own cause */
	char text[VCS_LISTENER_NAME_MAX + 16];	/* as reported: "fence:3" */
	char label[300];			/* human-readable: "fence:node3" */
	char node[256];				/* for sentences: "node3" or "node 3" */
};

void wait_cause_parse(struct wait_cause *cause, const char *text);
/* @argument is how commands refer to the node. */
void wait_cause_name_node(struct wait_cause *cause, const char *label, const char *argument);
/* "LABEL, for AGE; MEANING", without the age if it is negative. The caller frees the result. */
[[nodiscard]] char *wait_cause_explain(const struct wait_cause *cause, int64_t age_ms);
/* Returns "" if there is none. The caller frees the result. */
[[nodiscard]] char *wait_cause_remedy(const struct wait_cause *cause);
/* The remedy of "fence:N", for a fence that no listener waits for. */
[[nodiscard]] char *wait_cause_fence_remedy(const char *label, const char *argument);

#endif
