// SPDX-License-Identifier: GPL-2.0-only
/*
 * Adding GFS2 journals for new nodes. Like gfs2_jadd, this code counts journals through a gfs2meta
 * mount. Reading the disk directly would miss a journal whose creation has been committed but not
 * yet written back.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <spawn.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "lib/disk/gfs2_layout.h"
#include "lib/disk/gfs2_mounts.h"
#include "lib/sys/text.h"
#include "vcsctl/vcsctl.h"
#include "journals.h"

#define SYSFS	"/sys/fs/gfs2/"
#define MB	(1u << 20)
/* The smallest journal that gfs2_jadd can create, in MiB. mkfs.gfs2 allows smaller journals. */
#define MIN_MB	32

struct journal_job {
	unsigned int needed;
	int code;
	bool changed;
};

struct filesystem {
	char lock_table[NAME_MAX + 1];
	dev_t device;
	char path[PATH_MAX];
	bool read_only;
};

/*
 * Print an error. With --json, stdout must hold a single object, so all errors after the first go
 * only to stderr.
 */
__attribute__((format(printf, 3, 4))) static void journals_report_error(struct journal_job *job,
									const struct filesystem *fs,
									const char *fmt, ...)
{
	char text[600];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	text_sanitize(text);
	if (job->code)
		fprintf(stderr, "vcsctl: %s: %s\n", fs->lock_table, text);
	else
		job->code = vcsctl_fail(VCSCTL_ERROR, "%s: %s", fs->lock_table, text);
}

static const char *shell_quote(const char *path)
{
	static char buf[4 * PATH_MAX + 2] = "'";
	char *end = buf + 1;

	for (; *path; path++)
		end = *path == '\'' ? stpcpy(end, "'\\''") : mempcpy(end, path, 1);
	stpcpy(end, "'");
	return buf;
}

/* Fill in @fs from its sysfs "id" file. Returns false if the filesystem was just unmounted. */
static bool filesystem_init_from_sysfs(struct filesystem *fs, const char *id)
{
	return sscanf(id, SYSFS "%255[^/]", fs->lock_table) == 1 &&
	       file_read_devno(&fs->device, id);
}

/* If @mount belongs to the filesystem @arg, record the mount point in @arg. */
static bool record_mount_point_if_match(const struct gfs2_mount *mount, void *arg)
{
	struct filesystem *fs = arg;
	struct stat st;

	if (mount->dev != fs->device)
		return false;
	snprintf(fs->path, sizeof(fs->path), "%s", mount->path);
	fs->read_only = mount->read_only;
	/* Skip a mount point that has another filesystem mounted over it. */
	return !stat(fs->path, &st) && st.st_dev == fs->device;
}

/* Create a detached gfs2meta mount, which disappears when the returned descriptor is closed. */
static int mount_gfs2meta(const struct filesystem *fs)
{
	int context = fsopen("gfs2meta", FSOPEN_CLOEXEC), meta = -1;

	if (context < 0)
		return -1;
	if (!fsconfig(context, FSCONFIG_SET_STRING, "source", fs->path, 0) &&
	    !fsconfig(context, FSCONFIG_SET_FLAG, fs->read_only ? "ro" : "rw", NULL, 0) &&
	    !fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0))
		meta = fsmount(context, FSMOUNT_CLOEXEC, MOUNT_ATTR_RDONLY);
	close(context);
	return meta;
}

static int dirent_is_journal(const struct dirent *entry)
{
	return !strncmp(entry->d_name, "journal", strlen("journal"));
}

/* Returns the number of journals, or -1 with errno set. */
static int journals_count(const struct filesystem *fs)
{
	int meta = mount_gfs2meta(fs), nr, i;
	struct dirent **entries;

	if (meta < 0)
		return -1;
	nr = scandirat(meta, "jindex", &entries, dirent_is_journal, NULL);
	close(meta);
	if (nr < 0)
		return -1;
	for (i = 0; i < nr; i++)
		free(entries[i]);
	free(entries);
	return nr;
}

/*
 * Set *@mb to the size for new journals, based on journal 0. Returns NULL or an error message. The
 * size is read from the disk, because stat() would leave the journal inode in the cache, and a
 * cached journal inode blocks a GFS2 withdraw.
 */
static const char *choose_new_journal_size(const struct filesystem *fs, unsigned int *mb)
{
	struct layout_journal journal;
	struct layout layout;
	const char *error;
	struct disk disk;

	if (!disk_open(&disk, fs->device, false))
		return strerror(errno);
	error = layout_read(&layout, &disk) ?: layout_open_journal(&journal, &layout, 0);
	disk_close(&disk);
	if (error)
		return error;
	*mb = (journal.blocks * layout.block_size + MB - 1) / MB;
	if (*mb < MIN_MB)
		*mb = MIN_MB;
	return NULL;
}

/* Run gfs2_jadd, which prints its own errors. Returns 0, or an errno if it cannot be run. */
static int run_gfs2_jadd(struct filesystem *fs, unsigned int missing, unsigned int mb)
{
	char number[16], size[16];
	char *const argv[] = { "gfs2_jadd", "-j", number, "-J", size, fs->path, NULL };
	posix_spawn_file_actions_t actions;
	pid_t pid;
	int err;

	snprintf(number, sizeof(number), "%u", missing);
	snprintf(size, sizeof(size), "%u", mb);
	posix_spawn_file_actions_init(&actions);
	err = posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0) ?:
	      posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ);
	posix_spawn_file_actions_destroy(&actions);
	if (!err)
		TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
	return err;
}

static void report_cannot_count_journals(struct journal_job *job, const struct filesystem *fs,
					 const char *reason)
{
	journals_report_error(job, fs,
			      "cannot count the journals: %s. The filesystem needs %u journals. On a node with a healthy mount, list the existing journals with \"gfs2_edit -p jindex DEVICE\" and run \"gfs2_jadd -j 1 MOUNTPOINT\" for each missing one",
			      reason, job->needed);
}

static void report_cannot_add_journals(struct journal_job *job, const struct filesystem *fs,
				       unsigned int present, unsigned int mb, const char *reason,
				       const char *remedy)
{
	journals_report_error(job, fs,
			      "cannot add journals: %s. The filesystem has %u journals and needs %u. %s \"gfs2_jadd -j %u -J %u %s\"",
			      reason, present, job->needed, remedy, job->needed - present, mb,
			      shell_quote(fs->path));
}

static void journals_add(struct journal_job *job, struct filesystem *fs, unsigned int before,
			 unsigned int mb)
{
	int err, present;

	fprintf(stderr, "%s: growing from %u to %u journals, %u MiB per new journal\n",
		fs->lock_table, before, job->needed, mb);
	err = run_gfs2_jadd(fs, job->needed - before, mb);
	/*
	 * Recount instead of trusting the exit status: gfs2_jadd may fail halfway, and exits with 0
	 * after a signal.
	 */
	present = journals_count(fs);
	job->changed |= present > (int)before;
	if (present < 0)
		report_cannot_count_journals(job, fs, strerror(errno));
	else if (present < (int)job->needed && err == ENOENT)
		report_cannot_add_journals(job, fs, present, mb, "gfs2_jadd is not installed",
					   "Install gfs2-utils, then run");
	else if (present < (int)job->needed)
		report_cannot_add_journals(job, fs, present, mb, "gfs2_jadd failed",
					   "Check the free space, then run");
}

static void journals_try_add(struct journal_job *job, struct filesystem *fs, unsigned int present)
{
	unsigned int mb = MIN_MB;
	const char *error = choose_new_journal_size(fs, &mb);
	char reason[128];

	if (error) {
		snprintf(reason, sizeof(reason), "the journal size cannot be read (%s)", error);
		report_cannot_add_journals(job, fs, present, mb, reason,
					   "To add journals of the minimum size, run");
	} else if (fs->read_only) {
		report_cannot_add_journals(job, fs, present, mb,
					   "this node has a read-only or spectator mount",
					   "On a node with a writable mount, run");
	} else {
		journals_add(job, fs, present, mb);
	}
}

static void filesystem_add_missing_journals(struct journal_job *job, struct filesystem *fs)
{
	int present;

	if (!gfs2_mounts_find(record_mount_point_if_match, fs)) {
		report_cannot_count_journals(job, fs,
					     "the filesystem has withdrawn, or another mount covers its mount point");
		return;
	}
	present = journals_count(fs);
	if (present < 0)
		report_cannot_count_journals(job, fs, strerror(errno));
	else if (present < (int)job->needed)
		journals_try_add(job, fs, present);
}

int journals_ensure_count(const char *cluster, unsigned int nr)
{
	struct journal_job job = { .needed = nr };
	char pattern[PATH_MAX];
	struct filesystem fs;
	glob_t ids = { 0 };
	size_t i;

	/* Search sysfs, which lists a filesystem once even if it has several mount points. */
	snprintf(pattern, sizeof(pattern), SYSFS "%s:*/id", cluster);
	glob(pattern, 0, NULL, &ids);
	for (i = 0; i < ids.gl_pathc; i++)
		if (filesystem_init_from_sysfs(&fs, ids.gl_pathv[i]))
			filesystem_add_missing_journals(&job, &fs);
	globfree(&ids);
	if (job.changed)
		fprintf(stderr,
			"Unmount and mount each filesystem that has new journals, one node at a time: GFS2 reads the journal list only at mount time.\n");
	return job.code;
}
