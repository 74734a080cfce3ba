// SPDX-License-Identifier: GPL-2.0-only
/*
 * A passed test is recorded as the mtime of an empty file, which cannot be partially written. The
 * file name includes a digest of the device settings, so changing them invalidates the record.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "trial.h"

#define STAMP_DIR "/var/lib/vcs/fence-tests"

static void stamp_path(char *path, size_t len, const char *cluster,
		       uint32_t nodeid, const struct device *device)
{
	snprintf(path, len, STAMP_DIR "/%s.%u.%016" PRIx64, cluster, nodeid, device_digest(device));
}

time_t fence_test_last_passed(const char *cluster, uint32_t nodeid, const struct device *device)
{
	char path[128];
	struct stat st;

	stamp_path(path, sizeof(path), cluster, nodeid, device);
	return stat(path, &st) ? 0 : st.st_mtime;
}

int fence_test_record(const char *cluster, uint32_t nodeid, const struct device *device)
{
	char path[128];
	int fd;

	mkdir("/var/lib/vcs", 0755);
	mkdir(STAMP_DIR, 0700);
	stamp_path(path, sizeof(path), cluster, nodeid, device);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || futimens(fd, NULL))
		return vcsctl_fail(VCSCTL_ERROR, "cannot record the test result: %s: %s",
				   path, strerror(errno));
	close(fd);
	return VCSCTL_OK;
}
