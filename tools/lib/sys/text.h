/* SPDX-License-Identifier: GPL-2.0-only */
/* Sanitizing and parsing of untrusted text. */
#ifndef LIB_TEXT_H
#define LIB_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Returns the contents of a text file as a string from malloc(), without a byte order mark and with
 * a newline between lines. UTF-16 is converted to UTF-8; other bytes are kept. Returns NULL if the
 * file is not text, and sets *@bad_line to the number of the line at fault.
 */
char *text_decode(const char *bytes, size_t len, int *bad_line);
/* Replaces control characters and invalid UTF-8 bytes with '?'. */
void text_sanitize(char *text);
/* Parses @text as a decimal number from @min to @max. Returns false if @text is anything else. */
bool text_parse_u32(const char *text, uint32_t min, uint32_t max, uint32_t *number);
/* Turns each node reference in @text, such as "{node 2}", into "node 2"; see vcs_log(). */
void text_unwrap_node_references(char *text);

#endif
