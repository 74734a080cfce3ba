/* SPDX-License-Identifier: GPL-2.0-only */
/* Small text files, such as the attributes in sysfs. */
#ifndef LIB_FILE_H
#define LIB_FILE_H

#include <stdbool.h>
#include <stddef.h>

/*
 * Read the first line, without its newline, of the file whose path is given by
 * @format. Returns false, and an empty @line, if there is none.
 */
__attribute__((format(printf, 3, 4)))
bool file_read_line(char *line, size_t size, const char *format, ...);

#endif
