/* SPDX-License-Identifier: GPL-2.0-only */
/* Error messages are stored in buffers of TEXT_SIZE bytes, so that they fit into the guest list. */
#ifndef GUESTD_ERROR_H
#define GUESTD_ERROR_H

#include <stdarg.h>
#include <stdio.h>
#include "lib/text.h"
#include "guest_list.h"

/* Always returns false, for use in "return set_error(...)". */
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
