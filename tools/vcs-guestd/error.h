/* SPDX-License-Identifier: GPL-2.0-only */
/* What went wrong goes into the table, in TEXT_SIZE bytes. */
#ifndef GUESTD_ERROR_H
#define GUESTD_ERROR_H

#include <stdarg.h>
#include <stdio.h>
#include "lib/text.h"
#include "guest_list.h"

/* Returns false, for "return fail(...)". */
__attribute__((format(printf, 2, 3)))
static inline bool set_error(char *error, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(error, TEXT_SIZE, fmt, args);
	va_end(args);
	text_clean(error);
	return false;
}

#endif
