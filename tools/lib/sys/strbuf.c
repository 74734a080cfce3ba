// SPDX-License-Identifier: GPL-2.0-only
/* Strings of any length. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "strbuf.h"

void strbuf_vadd(struct strbuf *buf, const char *fmt, va_list args)
{
	int saved_errno = errno;
	va_list copy;

	va_copy(copy, args);
	int len = vsnprintf(NULL, 0, fmt, copy);

	va_end(copy);
	if (len < 0)
		abort();
	if (buf->len + len >= buf->size) {
		buf->size = 2 * buf->len + len + 1;
		buf->text = realloc(buf->text, buf->size);
		if (!buf->text)
			abort();
	}
	errno = saved_errno;
	buf->len += vsnprintf(buf->text + buf->len, buf->size - buf->len, fmt, args);
}

void strbuf_add(struct strbuf *buf, const char *fmt, ...)
{
	va_list args;

	va_start(args);
	strbuf_vadd(buf, fmt, args);
	va_end(args);
}

void strbuf_join(struct strbuf *buf, const char *separator, const char *fmt, ...)
{
	va_list args;

	if (buf->len)
		strbuf_add(buf, "%s", separator);
	va_start(args);
	strbuf_vadd(buf, fmt, args);
	va_end(args);
}

const char *strbuf_text(const struct strbuf *buf)
{
	return buf->text ?: "";
}

char *strbuf_take(struct strbuf *buf)
{
	char *text = buf->text ?: format("%s", "");

	*buf = (struct strbuf){};
	return text;
}

void strbuf_release(struct strbuf *buf)
{
	free(buf->text);
	*buf = (struct strbuf){};
}

char *format(const char *fmt, ...)
{
	struct strbuf buf = {};
	va_list args;

	va_start(args);
	strbuf_vadd(&buf, fmt, args);
	va_end(args);
	return buf.text;
}
