// SPDX-License-Identifier: GPL-2.0-only
/* Reads the state of the GFS2 mounts. */
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/cluster/dlm_group.h"
#include "lib/sys/file.h"
#include "filesystems.h"

#define GFS2_DIR	"/sys/fs/gfs2/%s:%s"
#define LISTENER_DIR	"/sys/cluster/%s/listeners/" DLM_GROUP_PREFIX "%s"

static dev_t read_device(const char *cluster, const char *name)
{
	char path[PATH_MAX];
	dev_t device;

	snprintf(path, sizeof(path), GFS2_DIR "/id", cluster, name);
	return file_read_devno(&device, path) ? device : 0;
}

/* Returns -1 if the field is missing. */
static int status_field(const char *status, const char *key)
{
	const char *line = strstr(status, key);

	return line ? atoi(line + strlen(key)) : -1;
}

static bool read_status(struct filesystem *fs, const char *cluster)
{
	char path[PATH_MAX], status[4096];

	snprintf(path, sizeof(path), GFS2_DIR "/status", cluster, fs->name);
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return false;
	ssize_t len = read(fd, status, sizeof(status) - 1);

	close(fd);
	if (len <= 0)
		return false;
	status[len] = '\0';

	bool is_spectator = status_field(status, "Spectator:") > 0;
	bool is_checked = status_field(status, "Journal Checked:") > 0;
	/* Linux 6.1 calls the initiator "FS Frozen". Later kernels use that name otherwise. */
	int initiator = status_field(status, "FS Freeze Initiator:");

	/* A mount replays journals before it has checked its own, but after it has set this. */
	fs->may_write = !is_spectator && (is_checked || status_field(status, "blks_free:") > 0);
	fs->has_journal = is_spectator || is_checked;
	fs->journal = is_spectator ? -1 : status_field(status, "\nJournal ID:");
	fs->is_flushing_log = status_field(status, "sd_log_flush_lock:") > 0;
	fs->is_frozen_here = (initiator < 0 ? status_field(status, "FS Frozen:") : initiator) > 0;
	return true;
}

void filesystems_read(struct filesystems *list, const char *cluster)
{
	char text[PATH_MAX];
	glob_t dirs;

	list->nr = 0;
	snprintf(text, sizeof(text), GFS2_DIR, cluster, "*");
	if (glob(text, 0, NULL, &dirs))
		return;
	for (char **dir = dirs.gl_pathv; *dir && list->nr < FILESYSTEMS_MAX; dir++) {
		struct filesystem *fs = &list->all[list->nr];

		snprintf(fs->name, sizeof(fs->name), "%s", strchr(*dir, ':') + 1);
		/* A mount with lock_nolock has no listener, or one at another level. */
		file_read_line(text, sizeof(text), LISTENER_DIR "/level", cluster, fs->name);
		if (strcmp(text, "fs"))
			continue;
		fs->device = read_device(cluster, fs->name);
		list->nr += fs->device && read_status(fs, cluster);
	}
	globfree(&dirs);
}

bool filesystem_is_still_mounted(const struct filesystem *fs, const char *cluster)
{
	return read_device(cluster, fs->name) == fs->device;
}
