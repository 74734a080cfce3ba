/* SPDX-License-Identifier: GPL-2.0-only */
/* Finds the files in tests/stored, which earlier releases have written. */
#ifndef VCS_TOOLS_FIXTURE_H
#define VCS_TOOLS_FIXTURE_H

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "test.h"

/* The tests run as build/unit/PROGRAM/NAME_test. */
static inline const char *fixture_path(const char *name)
{
	static char path[2 * PATH_MAX];
	ssize_t len = readlink("/proc/self/exe", path, PATH_MAX);

	assert_true(len > 0);
	snprintf(memrchr(path, '/', len), PATH_MAX, "/../../../tests/stored/%s", name);
	return path;
}

/* Returns the number of bytes read. */
static inline size_t fixture_read(const char *name, void *data, size_t size, off_t offset)
{
	int fd = open(fixture_path(name), O_RDONLY);
	ssize_t len = pread(fd, data, size, offset);

	assert_true(len > 0);
	close(fd);
	return len;
}

#endif
