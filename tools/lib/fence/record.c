// SPDX-License-Identifier: GPL-2.0-only
/*
 * A record is a file whose mtime is the time of the test. Its name includes a digest of the
 * settings, so a changed device is untested again. The file is empty on the node that ran the test,
 * and on the others names that node.
 */
#include <fcntl.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "record.h"
#include "lib/sys/file.h"

#define PATH_LEN	128

static void format_path(char *path, const char *cluster, uint32_t nodeid, uint64_t digest)
{
	snprintf(path, PATH_LEN, FENCE_RECORD_DIR "/%s.%u.%016" PRIx64, cluster, nodeid, digest);
}

time_t passed_test_timestamp(const char *cluster, uint32_t nodeid, uint64_t digest)
{
	char path[PATH_LEN];
	struct stat st;

	format_path(path, cluster, nodeid, digest);
	return stat(path, &st) ? 0 : st.st_mtime;
}

void forget_passed_test(const char *cluster, uint32_t nodeid, uint64_t digest)
{
	char path[PATH_LEN];

	format_path(path, cluster, nodeid, digest);
	unlink(path);
}

bool fence_record_write(const char *cluster, uint32_t nodeid, uint64_t digest, time_t when,
			uint32_t tester)
{
	const struct timespec times[2] = { { .tv_sec = when }, { .tv_sec = when } };
	char path[PATH_LEN], text[48] = "";

	mkdir(STATE_DIR, 0755);
	mkdir(FENCE_RECORD_DIR, 0700);
	format_path(path, cluster, nodeid, digest);
	if (tester)
		snprintf(text, sizeof(text), "version 1\ntester %u\n", tester);
	return file_write_synced(path, 0600, text, strlen(text)) &&
	       !utimensat(AT_FDCWD, path, times, 0);
}

void fence_record_walk_own(const char *cluster,
			   void (*fn)(void *arg, uint32_t nodeid, uint64_t digest, time_t when),
			   void *arg)
{
	char prefix[PATH_LEN];
	size_t len = snprintf(prefix, sizeof(prefix), FENCE_RECORD_DIR "/%s.", cluster);
	uint64_t digest;
	uint32_t nodeid;
	struct stat st;
	glob_t found;

	if (glob(FENCE_RECORD_DIR "/*", 0, NULL, &found))
		return;
	for (char **path = found.gl_pathv; *path; path++)
		if (!strncmp(*path, prefix, len) &&
		    sscanf(*path + len, "%u.%" SCNx64, &nodeid, &digest) == 2 &&
		    !stat(*path, &st) && !st.st_size)
			fn(arg, nodeid, digest, st.st_mtime);
	globfree(&found);
}
