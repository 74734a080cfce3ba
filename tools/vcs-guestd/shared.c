// SPDX-License-Identifier: GPL-2.0-only
/* Finds the mounted GFS2 filesystems of a cluster, and detects their failure on this host. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "lib/file.h"
#include "shared.h"
#include "trouble.h"

#define PROBE_SIZE	4096

static bool has_line(const char *folder, const char *name, const char *wanted)
{
	char line[64];

	return file_read_line(line, sizeof(line), "%s/%s", folder, name) && !strcmp(line, wanted);
}

static const char *sysfs_directory(const glob_t *folders, const char *id)
{
	size_t i;

	for (i = 0; i < folders->gl_pathc; i++)
		if (has_line(folders->gl_pathv[i], "id", id))
			return folders->gl_pathv[i];
	return NULL;
}

static const char *root_of(const struct shared *shared, dev_t dev)
{
	size_t i;

	for (i = 0; i < shared->nr; i++)
		if (shared->all[i].dev == dev)
			return shared->all[i].root;
	return NULL;
}

static void add_mount(struct shared *shared, const glob_t *folders, const char *line)
{
	const char *type = strstr(line, " - gfs2 "), *sysfs;
	char id[32], below[3], root[4096], device[4096];
	unsigned int major, minor;
	struct filesystem *all;

	/* A bind mount may show only a part of the filesystem. */
	if (sscanf(line, "%*u %*u %31s %2s %4095s", id, below, root) != 3 || strcmp(below, "/") ||
	    !type || sscanf(type, " - gfs2 %4095s", device) != 1 ||
	    sscanf(id, "%u:%u", &major, &minor) != 2 || root_of(shared, makedev(major, minor)))
		return;
	sysfs = sysfs_directory(folders, id);
	/* A GFS2 that is mounted with lock_nolock belongs to one machine. */
	if (!sysfs || !has_line(sysfs, "lock_module/proto_name", "lock_dlm"))
		return;
	all = reallocarray(shared->all, shared->nr + 1, sizeof(*all));
	if (!all)
		return;
	shared->all = all;
	text_unescape(root);
	text_unescape(device);
	all[shared->nr] = (struct filesystem){
		.dev = makedev(major, minor), .root = strdup(root),
		.withdrawn = has_line(sysfs, "withdraw", "1"),
	};
	if (all[shared->nr].root)
		all[shared->nr++].device = strdup(device);
}

void shared_list(struct shared *shared, const char *cluster)
{
	FILE *mounts = fopen("/proc/self/mountinfo", "re");
	char pattern[PATH_MAX], *line = NULL;
	glob_t folders = { 0 };
	size_t size = 0;

	*shared = (struct shared){ 0 };
	if (!mounts)
		return;
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*", cluster);
	glob(pattern, 0, NULL, &folders);
	while (getline(&line, &size, mounts) > 0)
		add_mount(shared, &folders, line);
	globfree(&folders);
	free(line);
	fclose(mounts);
}

void shared_free(struct shared *shared)
{
	while (shared->nr) {
		free(shared->all[--shared->nr].root);
		free(shared->all[shared->nr].device);
	}
	free(shared->all);
}

const char *shared_root_of(const struct shared *shared, const char *path)
{
	char folder[PATH_MAX], *slash;
	struct stat status;

	if (!stat(path, &status))
		return root_of(shared, status.st_dev);
	/* libvirt makes the variables of UEFI at the first start. */
	snprintf(folder, sizeof(folder), "%s", path);
	slash = strrchr(folder, '/');
	if (!slash)
		return NULL;
	slash[1] = '\0';
	return stat(folder, &status) ? NULL : root_of(shared, status.st_dev);
}

/* GFS2 withdraws only when it fails to write metadata, which a guest may never cause. */
static bool device_is_unreadable(const char *device)
{
	char block[PROBE_SIZE] __attribute__((aligned(PROBE_SIZE)));
	int fd = device ? open(device, O_RDONLY | O_DIRECT | O_CLOEXEC) : -1;
	bool unreadable;

	if (fd < 0)
		return false;
	unreadable = read(fd, block, sizeof(block)) < 0 && errno == EIO;
	close(fd);
	return unreadable;
}

bool shared_probe(struct shared *shared, char *trouble)
{
	bool healthy = true;

	for (struct filesystem *fs = shared->all; fs < shared->all + shared->nr; fs++) {
		fs->unreadable = !fs->withdrawn && device_is_unreadable(fs->device);
		if (fs->withdrawn)
			healthy = fail(trouble,
				       "its GFS2 on %s has withdrawn: check its storage, and reboot it",
				       fs->root);
		else if (fs->unreadable)
			healthy = fail(trouble,
				       "it cannot read %s, the device of %s: check its storage paths",
				       fs->device, fs->root);
	}
	return healthy;
}

bool shared_path_is_lost(const struct shared *shared, const char *path)
{
	struct stat status;
	int error = stat(path, &status) ? errno : 0;

	for (const struct filesystem *fs = shared->all; fs < shared->all + shared->nr; fs++)
		if ((fs->withdrawn || fs->unreadable) &&
		    (error ? error == EIO : status.st_dev == fs->dev))
			return true;
	return false;
}
