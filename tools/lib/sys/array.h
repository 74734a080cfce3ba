/* SPDX-License-Identifier: GPL-2.0-only */
/* Arrays and lists of words. Without memory, the process aborts, as it does in strbuf.h. */
#ifndef LIB_ARRAY_H
#define LIB_ARRAY_H

#include <string.h>
#include "cleanup.h"

#ifndef ARRAY_SIZE
#define ARRAY_SIZE(a) (sizeof(a) / sizeof((a)[0]))
#endif

/* Define the pointer @item, and loop over the first @nr elements of @array, or over all. */
#define for_each_in(item, array, nr) \
	for (typeof((array) + 0)(item) = (array); (item) != (array) + (nr); (item)++)
#define for_each_of(item, array)	for_each_in(item, array, ARRAY_SIZE(array))

/* Define "char *@word", and loop over the words of a copy of @text. The body may return. */
#define for_each_word(word, text, separators)						\
	for (char *_copy autofree = copy_string(text), *_rest,				\
	     *(word) = strtok_r(_copy, separators, &_rest); (word);			\
	     (word) = strtok_r(NULL, separators, &_rest))

/* Append a zeroed element to the allocated @array of @nr elements, and return its address. */
#define array_add(array, nr) ({								\
	(array) = or_abort(reallocarray(array, (nr) + 1, sizeof(*(array))));		\
	(typeof(array))memset(&(array)[(nr)++], 0, sizeof(*(array)));			\
})

[[gnu::returns_nonnull]]
static inline void *or_abort(void *memory)
{
	if (!memory)
		abort();
	return memory;
}

/* Like strdup(), but NULL stays NULL. */
[[nodiscard]] static inline char *copy_string(const char *text)
{
	return text ? or_abort(strdup(text)) : NULL;
}

#endif
