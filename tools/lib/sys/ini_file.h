/* SPDX-License-Identifier: GPL-2.0-only */
/* Strict parser for INI files. It stops at the first error and reports the line number. */
#ifndef LIB_INI_FILE_H
#define LIB_INI_FILE_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include "ini_line.h"

#define INI_FILE_ERROR_MAX	512
#define INI_FILE_SIZE_MAX	(1 << 20)

struct ini_file {
	const char *name;	/* file name, for error messages */
	FILE *file;
	const char *sections;	/* list of valid sections, for error messages */
	/* The file holds no secrets, so error messages may quote it. */
	bool is_public;
	/* The callbacks return 0, or the result of ini_file_fail(). Either may be NULL. */
	int (*on_section)(struct ini_file *ini, const char *section);
	int (*on_key)(struct ini_file *ini, const char *key, const char *value);

	/* The line number that ini_file_fail() reports. A caller may change it. */
	int line;
	bool failed;
	char error[INI_FILE_ERROR_MAX];
	char section[64];
	/* The line for which a callback is running, or NULL. */
	const struct ini_line *current;
};

/* Returns 0, or -1 with a message in @ini->error. */
int ini_file_read(struct ini_file *ini);
/*
 * Records an error for the current line and returns -1. Do not quote unrecognized text in the
 * message: the message is logged, and the text could be a misplaced password.
 */
int ini_file_fail(struct ini_file *ini, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* Returns @text if it looks like a key name, or "***" if it might be a password. */
const char *ini_file_safe_name(const char *text);
/* Wrappers around ini_file_fail() that report an unknown section or a duplicate key. */
int ini_file_fail_unknown_section(struct ini_file *ini, const char *name);
int ini_file_fail_duplicate_key(struct ini_file *ini, const char *key);
/* Parses a number from @min to @max. Returns 0, or records an error and returns -1. */
int ini_file_parse_u32(struct ini_file *ini, const char *key, const char *value,
		       uint32_t min, uint32_t max, uint32_t *number);
/* Returns N if the section name @name is "node N" and N is a valid node ID, otherwise 0. */
uint32_t ini_file_section_nodeid(const char *name);

#endif
