/* SPDX-License-Identifier: GPL-2.0-only */
/* The state of a scenario, as test_scenarios.py passes it on: "KIND<tab>KEY=VALUE<tab>...". */
#ifndef VCSCTL_SCENARIO_H
#define VCSCTL_SCENARIO_H

struct line {
	const char *kind;
	char *words[32];	/* ends with NULL */
};

/* The lines of the current stage. They end at the next line of the kind "after", or at NULL. */
extern const struct line *stage;

#define for_each_line(line, kind) \
	for (auto(line) = line_next(stage, kind); (line); (line) = line_next((line) + 1, kind))

/* Returns the first line of @kind in the stage, starting at @from, or NULL. */
const struct line *line_next(const struct line *from, const char *kind);
/* Returns NULL if @line is NULL, or lacks @key. */
const char *line_value(const struct line *line, const char *key);
/* Returns the errno with which the scenario refuses the request @name, or 0. */
int scenario_refusal(const char *name, const char **text);
/* Answers the request that the fake kernel has just received. */
void scenario_respond(void);
int __real_main(int argc, char **argv);

#endif
