// SPDX-License-Identifier: GPL-2.0-only
/*
 * Adding GFS2 journals for new nodes. Like gfs2_jadd, this code counts journals through a gfs2meta
 * mount. Reading the disk directly would miss a journal whose creation has been committed but not
 * yet written back.
 *
 * The nodes that have the filesystem mounted need not mount it again: the patched GFS2 rereads the
 * journal index when it has to recover a journal that it does not know.
 */
#include <dirent.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/mount.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include "lib/disk/gfs2_layout.h"
#include "lib/disk/gfs2_mounts.h"
#include "lib/sys/file.h"
#include "vcsctl/cli/cli.h"
#include "journals.h"

#define SYSFS	"/sys/fs/gfs2/"
#define MB	(1u << 20)
#define MIN_MB	32	/* the smallest journal of gfs2_jadd; mkfs.gfs2 allows smaller ones */

struct filesystem {
	char lock_table[NAME_MAX + 1];
	dev_t device;
	char path[PATH_MAX];
	bool read_only;
	int needed, present;
	unsigned int mb;	/* for new journals */
};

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

static int dirent_is_journal(const struct dirent *entry)
{
	return !strncmp(entry->d_name, "journal", strlen("journal"));
}

/* Sets @fs->present. Returns false with errno set. The detached mount ends with its descriptor. */
static bool count_journals(struct filesystem *fs)
{
	autoclose int context = fsopen("gfs2meta", FSOPEN_CLOEXEC);

	if (context < 0 || fsconfig(context, FSCONFIG_SET_STRING, "source", fs->path, 0) ||
	    fsconfig(context, FSCONFIG_SET_FLAG, fs->read_only ? "ro" : "rw", NULL, 0) ||
	    fsconfig(context, FSCONFIG_CMD_CREATE, NULL, NULL, 0))
		return false;
	autoclose int meta = fsmount(context, FSMOUNT_CLOEXEC, MOUNT_ATTR_RDONLY);
	autofree struct dirent **entries = NULL;

	fs->present = meta < 0 ? -1 : scandirat(meta, "jindex", &entries, dirent_is_journal, NULL);
	for (int i = 0; i < fs->present; i++)
		free(entries[i]);
	return fs->present >= 0;
}

/*
 * Sets @fs->mb from journal 0. Returns NULL or an error message. The size is read from the disk,
 * because stat() would leave the journal inode in the cache, where it blocks a GFS2 withdraw.
 */
static const char *choose_journal_size(struct filesystem *fs)
{
	struct layout_journal journal;
	struct layout layout;
	struct disk disk;

	if (!disk_open(&disk, fs->device, false))
		return strerror(errno);
	const char *error = layout_read(&layout, &disk) ?:
			    layout_open_journal(&journal, &layout, 0);

	disk_close(&disk);
	if (!error)
		fs->mb = MAX(howmany(journal.blocks * layout.block_size, MB), MIN_MB);
	return error;
}

/* gfs2_jadd prints its own errors. Returns 0, or an errno if it cannot be run. */
static int run_gfs2_jadd(struct filesystem *fs)
{
	autofree char *number = format("%d", fs->needed - fs->present);
	autofree char *size = format("%u", fs->mb);
	char *const argv[] = { "gfs2_jadd", "-j", number, "-J", size, fs->path, NULL };
	posix_spawn_file_actions_t actions;
	pid_t pid;

	posix_spawn_file_actions_init(&actions);
	int err = posix_spawn_file_actions_addopen(&actions, 1, "/dev/null", O_WRONLY, 0) ?:
		  posix_spawnp(&pid, argv[0], &actions, NULL, argv, environ);

	posix_spawn_file_actions_destroy(&actions);
	if (!err)
		TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
	return err;
}

static int fail_to_count(const struct filesystem *fs, const char *reason)
{
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s: cannot count the journals: %s. The filesystem needs %d journals. On a node with a healthy mount, list the existing journals with \"gfs2_edit -p jindex DEVICE\" and run \"gfs2_jadd -j 1 MOUNTPOINT\" for each missing one",
			   fs->lock_table, reason, fs->needed);
}

static int fail_to_add(const struct filesystem *fs, const char *reason, const char *remedy)
{
	DEFINE_STRBUF(quoted);

	for (const char *c = fs->path; *c; c++)
		strbuf_add(&quoted, *c == '\'' ? "'\\%c'" : "%c", *c);
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s: cannot add journals: %s. The filesystem has %d journals and needs %d. %s \"gfs2_jadd -j %d -J %u '%s'\"",
			   fs->lock_table, reason, fs->present, fs->needed, remedy,
			   fs->needed - fs->present, fs->mb, quoted.text);
}

static int add_missing_journals(struct filesystem *fs)
{
	if (!gfs2_mounts_find(record_mount_point_if_match, fs))
		return fail_to_count(fs,
				     "the filesystem has withdrawn, or another mount covers its mount point");
	if (!count_journals(fs))
		return fail_to_count(fs, strerror(errno));
	if (fs->present >= fs->needed)
		return VCSCTL_OK;
	const char *error = choose_journal_size(fs);
	autofree char *reason = format("the journal size cannot be read (%s)", error ?: "");

	if (error)
		return fail_to_add(fs, reason, "To add journals of the minimum size, run");
	if (fs->read_only)
		return fail_to_add(fs, "this node has a read-only or spectator mount",
				   "On a node with a writable mount, run");
	fprintf(stderr, "%s: growing from %d to %d journals, %u MiB per new journal\n",
		fs->lock_table, fs->present, fs->needed, fs->mb);
	int err = run_gfs2_jadd(fs);

	/* gfs2_jadd may fail halfway, and exits with 0 after a signal. */
	if (!count_journals(fs))
		return fail_to_count(fs, strerror(errno));
	if (fs->present >= fs->needed)
		return VCSCTL_OK;
	if (err == ENOENT)
		return fail_to_add(fs, "gfs2_jadd is not installed",
				   "Install gfs2-utils, then run");
	return fail_to_add(fs, "gfs2_jadd failed", "Check the free space, then run");
}

int journals_ensure_count(const char *cluster, unsigned int nr)
{
	int ret = VCSCTL_OK;

	/* sysfs lists a filesystem once, even if it has several mount points. */
	for_each_file(id, SYSFS "%s:*/id", cluster) {
		struct filesystem fs = { .needed = nr, .mb = MIN_MB };

		if (sscanf(id, SYSFS "%255[^/]", fs.lock_table) == 1 &&
		    file_read_devno(&fs.device, id))
			ret = add_missing_journals(&fs) ?: ret;
	}
	return ret;
}
