// SPDX-License-Identifier: GPL-2.0-only
/*
 * Commands and paths come from /proc. The processes may be hung, so never access their files or
 * memory (as ps does for the arguments): that would hang too.
 */
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "lib/file.h"
#include "lib/text.h"
#include "locks.h"

static bool fdinfo_has_inode(const char *path, uint64_t inode)
{
	char number[128];

	file_read_value(number, sizeof(number), path, "ino:\t");
	return strtoull(number, NULL, 10) == inode;
}

/* GFS2 does not record the PIDs of flock() holders and waiters. */
static void flock_assign_pid(const json_t *processes, int64_t local, int pid)
{
	json_t *process;
	size_t i;

	json_array_foreach(processes, i, process)
		if (vcs_json_int(process, "nodeid") == local &&
		    !json_object_get(process, "pid")) {
			json_object_set_new(process, "pid", json_integer(pid));
			return;
		}
}

/* "2: FLOCK  ADVISORY  WRITE 164 fe:00:7003 0 EOF" */
static void flock_find_holders(const json_t *lock, const struct locks *locks)
{
	char line[256], device[64];
	FILE *file;
	dev_t dev;
	int pid;

	snprintf(line, sizeof(line), "/sys/fs/gfs2/%s:%s/id", locks->cluster,
		 vcs_json_str(lock, "filesystem"));
	if (!file_read_device(&dev, line))
		return;
	snprintf(device, sizeof(device), " %02x:%02x:%" PRId64 " ", major(dev), minor(dev),
		 vcs_json_int(lock, "inode"));
	file = fopen("/proc/locks", "re");
	while (file && fgets(line, sizeof(line), file))
		if (strstr(line, device) && sscanf(line, "%*s FLOCK %*s %*s %d", &pid) == 1)
			flock_assign_pid(json_object_get(lock, "holders"), locks->local, pid);
	if (file)
		fclose(file);
}

/* "73 0x3 0x2 ...": the system call number and its arguments */
static void flock_find_waiters(const json_t *lock, const struct locks *locks)
{
	char text[128], path[64];
	int number, fd, pid;
	glob_t tasks;
	size_t i;

	if (glob("/proc/[0-9]*/task/[0-9]*/syscall", GLOB_NOSORT, NULL, &tasks))
		return;
	for (i = 0; i < tasks.gl_pathc; i++) {
		file_read_line(text, sizeof(text), "%s", tasks.gl_pathv[i]);
		if (sscanf(text, "%d 0x%x", &number, &fd) != 2 || number != SYS_flock)
			continue;
		pid = atoi(tasks.gl_pathv[i] + strlen("/proc/"));
		snprintf(path, sizeof(path), "/proc/%d/fdinfo/%d", pid, fd);
		if (fdinfo_has_inode(path, vcs_json_int(lock, "inode")))
			flock_assign_pid(json_object_get(lock, "waiters"), locks->local, pid);
	}
	globfree(&tasks);
}

static void lock_resolve_path(json_t *lock, int pid)
{
	char path[320], name[512];
	ssize_t len = -1;
	glob_t files;
	size_t i;

	snprintf(path, sizeof(path), "/proc/%d/fdinfo/*", pid);
	if (glob(path, GLOB_NOSORT, NULL, &files))
		return;
	for (i = 0; i < files.gl_pathc && len < 0; i++) {
		if (!fdinfo_has_inode(files.gl_pathv[i], vcs_json_int(lock, "inode")))
			continue;
		snprintf(path, sizeof(path), "/proc/%d/fd/%s", pid,
			 strrchr(files.gl_pathv[i], '/') + 1);
		len = readlink(path, name, sizeof(name) - 1);
	}
	globfree(&files);
	if (len < 0)
		return;
	name[len] = '\0';
	text_clean(name);
	json_object_set_new(lock, "path", json_string(name));
}

static void lock_resolve_commands(json_t *lock, const char *which, int64_t local)
{
	char command[32];
	json_t *process;
	size_t i;
	int pid;

	json_array_foreach(json_object_get(lock, which), i, process) {
		pid = vcs_json_int(process, "pid");
		if (!pid || vcs_json_int(process, "nodeid") != local)
			continue;
		file_read_line(command, sizeof(command), "/proc/%d/comm", pid);
		text_clean(command);
		json_object_set_new(process, "command", json_string(command));
		if (json_object_get(lock, "inode") && !json_object_get(lock, "path"))
			lock_resolve_path(lock, pid);
	}
}

void locks_resolve_names(const struct locks *locks)
{
	json_t *lock;
	size_t i;

	json_array_foreach(locks->all, i, lock) {
		if (!strcmp(vcs_json_str(lock, "lock"), "flock")) {
			flock_find_holders(lock, locks);
			flock_find_waiters(lock, locks);
		}
		lock_resolve_commands(lock, "holders", locks->local);
		lock_resolve_commands(lock, "waiters", locks->local);
	}
}
