/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Turns a snapshot into findings, by applying the rules of rules.def. "vcsctl status" shows the
 * worst findings, "check" all of them, "metrics" counts them, and "status --json" lists them.
 */
#ifndef VCSCTL_DIAGNOSE_H
#define VCSCTL_DIAGNOSE_H

#include "vcsctl/model/snapshot.h"

enum severity : uint8_t {
	OK,
	WARN,		/* the cluster works, but needs attention */
	FAIL,
};

extern const char *const severity_names[FAIL + 1];

struct finding {
	const struct rule *rule;
	enum severity severity;
	uint32_t nodeid;	/* the node concerned, or 0 */
	const char *subject;	/* that node, or else a word such as "fencing" */
	const char *text;
	const char *remedy;	/* "" if there is none, or if @text includes it */
};

struct diagnosis {
	const struct snapshot *snapshot;
	const struct rule *rule;	/* the one that is being applied */
	struct LIST_OF(struct finding) findings;
	const char *next_step;		/* the most urgent task, or "" */
};

enum rule_flags : uint8_t {
	ALWAYS = 0,
	IF_JOINED = 1,	/* skip the rule unless this node has joined the cluster, or is trying to */
	OWN_FIELD = 2,	/* "status" shows this in a field of its own, and adds no warning */
	NAMES_NODE = 4,	/* the texts name the node, so "status" need not */
};

struct rule {
	const char *subject;
	enum rule_flags flags;
	/* If set, only "check" applies the rule, after calling this once. */
	void (*probe)(const struct snapshot *s);
	const char *code;
	/* Must be pure: it reads only @s, and writes only to @d. */
	void (*apply)(struct diagnosis *d, const struct snapshot *s);
};

/* The rows of rules.def, followed by an empty one. */
extern const struct rule all_rules[];

/* If @on_finding is not NULL, it gets each finding without waiting for later probes. */
struct diagnosis diagnose(const struct rule *rules, const struct snapshot *s,
			  void (*on_finding)(const struct finding *finding));
/* Whether the cluster's wait may just be that of a join, a mount or an unmount. */
bool wait_may_be_brief(const struct snapshot *s);
/* The text and the remedy. */
const char *finding_message(const struct finding *finding);
[[nodiscard]] json_t *finding_json(const struct finding *finding);

/* For the rules. The result of report() is valid until the next call. */
[[gnu::format(printf, 4, 5)]]
struct finding *report(struct diagnosis *d, enum severity level, uint32_t nodeid,
		       const char *fmt, ...);
/* Set the remedy of the latest finding. A capitalized word begins a new sentence. */
[[gnu::format(printf, 2, 3)]]
void advise(struct diagnosis *d, const char *fmt, ...);
/* Set the next step, unless an earlier rule has. */
[[gnu::format(printf, 2, 3)]]
void suggest(struct diagnosis *d, const char *fmt, ...);

#endif
