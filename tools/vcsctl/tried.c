// SPDX-License-Identifier: GPL-2.0-only
/*
 * A note is an empty file with the date of the trial: there is nothing in it that could be half
 * written. Its name has what was tried. A device with another address is another one.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "trial.h"

#define NOTES "/var/lib/vcs/tried"

/* FNV-1a, with the zero at the end. */
static uint64_t digest(uint64_t hash, const char *text)
{
	do {
		hash = (hash ^ (unsigned char)*text) * 0x100000001b3;
	} while (*text++);
	return hash;
}

/* Passwords are left out: a new one is no other device. */
uint64_t tried_digest(const struct device *device)
{
	uint64_t hash = digest(digest(0xcbf29ce484222325, device->agent),
			       device->plug);
	const struct option_pair *option = device->options;

	/* An agent that takes the disks has not shown that it takes the power. */
	if (device->storage)
		hash = digest(hash, "storage");
	for (; option < device->options + device->nr_options; option++)
		if (!option_is_password(option))
			hash += digest(digest(0, option->name), option->value);
	return hash;
}

static void name_of(char *path, size_t len, const char *cluster,
		    uint32_t nodeid, const struct device *device)
{
	snprintf(path, len, NOTES "/%s.%u.%016" PRIx64, cluster, nodeid, tried_digest(device));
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
		return vcsctl_fail(VCSCTL_ERROR, "the date cannot be noted: %s: %s",
				   path, strerror(errno));
	close(fd);
	return VCSCTL_OK;
}
