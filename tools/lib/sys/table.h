/* SPDX-License-Identifier: GPL-2.0-only */
/* Prints tables with libsmartcols, and formats numbers and times. */
#ifndef LIB_TABLE_H
#define LIB_TABLE_H

#include <stdint.h>
#include <time.h>
#include "cleanup.h"

/* @titles ends with NULL. A column is right-aligned if its title begins with '>'. */
[[nodiscard]] struct table *table_new(const char *const *titles);
/* @cells has at least one string for each column. The strings are copied. */
void table_add_row(struct table *table, const char *const *cells);
void table_print(struct table *table, FILE *out);
void table_free(struct table *table);
DEFINE_RELEASE(struct table *, table_free)

#define DEFINE_TABLE(name, ...) \
	auto_release(table_free) struct table *name = table_new((const char *[]){ __VA_ARGS__, 0 })
#define table_add(table, ...)	table_add_row(table, (const char *[]){ __VA_ARGS__ })

/* Returned by value, so that format_age(ms).text can be an argument of printf() or table_add(). */
struct short_text {
	char text[48];
};

struct short_text format_number(int64_t number);
/* For example "350 ms", "3 min 5 s" or "4 d 3 h". */
struct short_text format_age(uint64_t ms);
/* Local time, in the @format of strftime(). */
[[gnu::format(strftime, 1, 0)]]
struct short_text format_time(const char *format, time_t when);
/* Nanoseconds since the epoch as local date and time, with milliseconds. */
struct short_text format_time_ns(uint64_t ns);
bool is_today(time_t when);

#endif
