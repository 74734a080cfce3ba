/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Strings of any length. Without memory, the process aborts. Code that must not allocate uses
 * snprintf() instead.
 */
#ifndef LIB_STRBUF_H
#define LIB_STRBUF_H

#include <stdarg.h>
#include <stddef.h>

struct strbuf {
	char *text;	/* NULL until something is added; see strbuf_text() */
	size_t len, size;
};

/* Define an empty buffer that is released at the end of its scope. */
#define DEFINE_STRBUF(name)	struct strbuf name __attribute__((cleanup(strbuf_release))) = {}

[[gnu::format(printf, 2, 3)]]
void strbuf_add(struct strbuf *buf, const char *fmt, ...);
[[gnu::format(printf, 2, 0)]]
void strbuf_vadd(struct strbuf *buf, const char *fmt, va_list args);
/* Add an item to a list: @separator comes first, unless the buffer is empty. */
[[gnu::format(printf, 3, 4)]]
void strbuf_join(struct strbuf *buf, const char *separator, const char *fmt, ...);
/* The result is never NULL, and is valid until the buffer changes. */
const char *strbuf_text(const struct strbuf *buf);
/* Return the text for the caller to free, and empty the buffer. */
[[nodiscard]] char *strbuf_take(struct strbuf *buf);
void strbuf_release(struct strbuf *buf);

/* Return a string for the caller to free. This and strbuf_add() preserve errno. */
[[nodiscard, gnu::format(printf, 1, 2), gnu::returns_nonnull]]
char *format(const char *fmt, ...);

#endif
