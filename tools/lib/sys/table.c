// SPDX-License-Identifier: GPL-2.0-only
/* Prints tables with libsmartcols, and formats numbers and times. */
#include <inttypes.h>
#include <libsmartcols.h>
#include "array.h"
#include "table.h"

struct table {
	struct libscols_table *scols;
};

struct table *table_new(const char *const *titles)
{
	struct table *table = or_abort(malloc(sizeof(*table)));

	table->scols = or_abort(scols_new_table());
	scols_table_set_column_separator(table->scols, "  ");
	/* Never wrap or cut a cell, and do not escape UTF-8: the texts are already printable. */
	scols_table_set_termforce(table->scols, SCOLS_TERMFORCE_NEVER);
	scols_table_enable_noencoding(table->scols, true);
	for (; *titles; titles++) {
		bool is_right = **titles == '>';

		or_abort(scols_table_new_column(table->scols, *titles + is_right, 0,
						is_right ? SCOLS_FL_RIGHT : 0));
	}
	return table;
}

void table_add_row(struct table *table, const char *const *cells)
{
	struct libscols_line *line = or_abort(scols_table_new_line(table->scols, NULL));

	for (size_t i = 0; i < scols_table_get_ncols(table->scols); i++)
		if (scols_line_set_data(line, i, cells[i]))
			abort();
}

void table_print(struct table *table, FILE *out)
{
	scols_table_set_stream(table->scols, out);
	scols_print_table(table->scols);
}

void table_free(struct table *table)
{
	scols_unref_table(table->scols);
	free(table);
}

struct short_text format_number(int64_t number)
{
	struct short_text out;

	snprintf(out.text, sizeof(out.text), "%" PRId64, number);
	return out;
}

struct short_text format_age(uint64_t ms)
{
	unsigned long long s = ms / 1000;
	struct short_text out;

	if (s < 1)
		snprintf(out.text, sizeof(out.text), "%" PRIu64 " ms", ms);
	else if (s < 60)
		snprintf(out.text, sizeof(out.text), "%llu s", s);
	else if (s < 3600)
		snprintf(out.text, sizeof(out.text), "%llu min %llu s", s / 60, s % 60);
	else if (s < 86400)
		snprintf(out.text, sizeof(out.text), "%llu h %llu min", s / 3600, s % 3600 / 60);
	else
		snprintf(out.text, sizeof(out.text), "%llu d %llu h", s / 86400, s % 86400 / 3600);
	return out;
}

struct short_text format_time(const char *format, time_t when)
{
	struct short_text out = { "-" };
	struct tm tm;

	if (localtime_r(&when, &tm))
		strftime(out.text, sizeof(out.text), format, &tm);
	return out;
}

struct short_text format_time_ns(uint64_t ns)
{
	struct short_text out;

	snprintf(out.text, sizeof(out.text), "%.32s.%03u",
		 format_time("%F %T", ns / 1000000000).text, (unsigned int)(ns / 1000000 % 1000));
	return out;
}

bool is_today(time_t when)
{
	return !strcmp(format_time("%F", when).text, format_time("%F", time(NULL)).text);
}
