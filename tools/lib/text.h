/* SPDX-License-Identifier: GPL-2.0-only */
/* What people and other programs wrote. */
#ifndef LIB_TEXT_H
#define LIB_TEXT_H

#include <stdbool.h>
#include <stdint.h>

/* Makes each control character, and each byte that is no UTF-8, a '?'. */
void text_clean(char *text);
/* False unless @text is a decimal number from @min to @max, and nothing else. */
bool text_number(const char *text, uint32_t min, uint32_t max,
		 uint32_t *number);

#endif
