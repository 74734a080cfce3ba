/* SPDX-License-Identifier: GPL-2.0-only */
/* Prints tables with aligned columns, and formats times. */
#ifndef LIB_TABLE_H
#define LIB_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <time.h>

/* A column is right-aligned if its title begins with '>'. */
struct table;
struct table *table_new(const char *const *titles);
/* Appends a row. @cells has one string per column; the strings are copied. */
void table_add_row(struct table *table, const char *const *cells);
void table_print(const struct table *table, FILE *out);
void table_free(struct table *table);

/* Formats a duration, for example "350 ms", "3 min 5 s" or "4 d 3 h". */
const char *age_text(uint64_t ms, char *buf, size_t len);
/* Formats nanoseconds since the epoch as local time with milliseconds. */
const char *time_text(uint64_t ns, char *buf, size_t len);
/* Returns true if both times fall on the same day in the local time zone. */
bool is_same_day(time_t a, time_t b);

#endif
