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

#define NOTES "/var/lib/vcs/fence-tests"

static void name_of(char *path, size_t len, const char *cluster,
		    uint32_t nodeid, const struct device *device)
{
	snprintf(path, len, NOTES "/%s.%u.%016" PRIx64, cluster, nodeid, device_digest(device));
}

time_t tried_when(const char *cluster, uint32_t nodeid, const struct device *device)
{
	char path[128];
	struct stat st;

	name_of(path, sizeof(path), cluster, nodeid, device);
	return stat(path, &st) ? 0 : st.st_mtime;
}

int tried_note(const char *cluster, uint32_t nodeid, const struct device *device)
{
	char path[128];
	int fd;

	mkdir("/var/lib/vcs", 0755);
	mkdir(NOTES, 0700);
	name_of(path, sizeof(path), cluster, nodeid, device);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || futimens(fd, NULL))
		return vcsctl_fail(VCSCTL_ERROR, "cannot record the test result: %s: %s",
				   path, strerror(errno));
	close(fd);
	return VCSCTL_OK;
}
