/* SPDX-License-Identifier: GPL-2.0-only */
/* Output of a fence agent. Secrets are removed because every user can read the cluster log. */
#ifndef LIB_AGENT_OUTPUT_H
#define LIB_AGENT_OUTPUT_H

#include <stddef.h>
#include "fence_conf.h"

/* If the output is too long, its beginning and its end are kept. */
#define AGENT_OUTPUT_HEAD	4096
#define AGENT_OUTPUT_MAX	16384

struct agent_output {
	size_t len;
	bool truncated;		/* data was dropped after the head */
	/* Once sanitized: NUL-terminated lines, followed by an empty string. */
	char text[AGENT_OUTPUT_MAX + 2];
};

void agent_output_append(struct agent_output *output, const char *data, size_t len);
/* Splits complete output into printable lines. Removes secrets, timestamps and empty lines. */
void agent_output_sanitize(struct agent_output *output, const struct device *device);
/* Joins the most relevant lines of sanitized output into one line of at most @size bytes. */
void agent_output_summarize(const struct agent_output *output, char *line, size_t size);

/* Returns true if an option with this name holds a secret, as opposed to the path of one. */
bool is_secret_name(const char *name);
/* Masks the secrets of @device in @text, including their quoted and encoded forms. */
void redact_secrets(char *text, const struct device *device);

#endif
