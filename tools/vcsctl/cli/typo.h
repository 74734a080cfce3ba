/* SPDX-License-Identifier: GPL-2.0-only */
/* Recognizing a mistyped word. */
#ifndef VCSCTL_TYPO_H
#define VCSCTL_TYPO_H

#include <stddef.h>

#define TYPO_UNRELATED 3

/*
 * Returns the number of typing errors that turn the first @len characters of @word into @typed, or
 * TYPO_UNRELATED if there are too many for a word of that length. An abbreviation is one error.
 */
int typo_distance(const char *typed, const char *word, size_t len);

#endif
