// SPDX-License-Identifier: GPL-2.0-only
/* Recognizing a mistyped word by its edit distance. */
#include <stdbool.h>
#include <string.h>
#include "typo.h"

#define ABBREVIATION_MIN	3	/* minimum length of an abbreviation */
#define SHORT_WORD_MAX		5	/* a word of up to this length tolerates only one error */

/* Whether at most @edits insertions, deletions, substitutions or swaps turn @a into [@b, @end). */
static bool edit_distance_is_within(const char *a, const char *b, const char *end, int edits)
{
	while (*a && b < end && *a == *b) {
		a++;
		b++;
	}
	if (!*a || b == end)
		return strlen(a) + (end - b) <= (size_t)edits;
	if (!edits--)
		return false;
	if (b + 1 < end && a[0] == b[1] && a[1] == b[0] &&
	    edit_distance_is_within(a + 2, b + 2, end, edits))
		return true;
	return edit_distance_is_within(a + 1, b, end, edits) ||
	       edit_distance_is_within(a, b + 1, end, edits) ||
	       edit_distance_is_within(a + 1, b + 1, end, edits);
}

int typo_distance(const char *typed, const char *word, size_t len)
{
	size_t typed_len = strlen(typed);

	if (!typed_len || !len)
		return TYPO_UNRELATED;
	if (typed_len >= ABBREVIATION_MIN && typed_len < len && !strncmp(typed, word, typed_len))
		return 1;
	for (int edits = 0; edits <= (len > SHORT_WORD_MAX ? 2 : 1); edits++)
		if (edit_distance_is_within(typed, word, word + len, edits))
			return edits;
	return TYPO_UNRELATED;
}
