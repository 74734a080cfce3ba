/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Files of [section] and key = value, read with inih and strictly: what it would
 * pass over in silence is refused. The first mistake counts, and has its line.
 */
#ifndef LIB_INI_FILE_H
#define LIB_INI_FILE_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define INI_FILE_ERROR_MAX	512

struct ini_file {
	const char *name;	/* of the file, for errors */
	FILE *file;
	const char *sections;	/* those that there are, for errors */
	/* Each returns 0, or what ini_file_fail() returned. */
	int (*on_section)(struct ini_file *ini, const char *section);
	int (*on_key)(struct ini_file *ini, const char *key, const char *value);

	int line;		/* that is being read; to be set for later checks */
	bool failed;
	char error[INI_FILE_ERROR_MAX];
	char section[64];
};

/* 0, or -1 with @error. */
int ini_file_read(struct ini_file *ini);
/*
 * Says what is wrong in this line; returns -1. Errors go into logs, and what the parser
 * does not know may be a password in the wrong place: name the line, not what it has.
 */
int ini_file_fail(struct ini_file *ini, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
/* A word that is not known, if it looks like a word; otherwise "***". */
const char *ini_file_safe_name(const char *text);
/* The same for mistakes that every file can have. */
int ini_file_unknown_section(struct ini_file *ini, const char *title);
int ini_file_duplicate_key(struct ini_file *ini, const char *key);
/* A number from @min to @max; refuses all else. */
int ini_file_number(struct ini_file *ini, const char *key, const char *value,
		    uint32_t min, uint32_t max, uint32_t *number);

#endif
