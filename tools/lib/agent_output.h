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
#define WORDS_HEAD	4096
#define WORDS_MAX	16384

struct words {
	size_t len;
	bool cut;		/* between the head and the rest */
	/* In the end: lines, each with a zero behind it, and an empty one. */
	char text[WORDS_MAX + 2];
};

void words_add(struct words *words, const char *data, size_t len);
/*
 * Once, when all has been added: leaves whole lines of printable text, without
 * the secrets of @device, empty lines and the time that agents put first.
 */
void words_clean(struct words *words, const struct device *device);
/* The lines that say why, on one line of @size bytes; after words_clean(). */
void words_summary(const struct words *words, char *line, size_t size);

/* redact.c: is that the name of an option whose value is a secret? */
bool secret_name(const char *name);
/* Takes secrets out of @text, also quoted or encoded. */
void secrets_remove(char *text, const struct device *device);

#endif
