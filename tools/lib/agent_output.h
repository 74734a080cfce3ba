/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What an agent says: kept within bounds, without the secrets that it was given,
 * and in a line for the decision log, which every user may read.
 */
#ifndef LIB_AGENT_OUTPUT_H
#define LIB_AGENT_OUTPUT_H

#include <stddef.h>
#include "fence_conf.h"

/* Of long output the beginning and the end are kept. */
#define AGENT_OUTPUT_HEAD	4096
#define AGENT_OUTPUT_MAX	16384

struct agent_output {
	size_t len;
	bool truncated;		/* between the head and the rest */
	/* In the end: lines, each with a zero behind it, and an empty one. */
	char text[AGENT_OUTPUT_MAX + 2];
};

void agent_output_append(struct agent_output *output, const char *data, size_t len);
/*
 * Once, when all has been added: leaves whole lines of printable text, without
 * the secrets of @device, empty lines and the time that agents put first.
 */
void agent_output_sanitize(struct agent_output *output, const struct device *device);
/* The lines that say why, on one line of @size bytes; after agent_output_sanitize(). */
void agent_output_summarize(const struct agent_output *output, char *line, size_t size);

/* redact.c: is that the name of an option whose value is a secret? */
bool is_secret_name(const char *name);
/* Takes secrets out of @text, also quoted or encoded. */
void redact_secrets(char *text, const struct device *device);

#endif
