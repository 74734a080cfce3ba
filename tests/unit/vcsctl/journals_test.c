// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the addition of GFS2 journals for new nodes. Directories stand in for sysfs and for each
 * mount, and a script for gfs2_jadd. The disk image is stale: it always lists only one journal.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <linux/gfs2_ondisk.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "lib/disk/gfs2_disk.h"
#include "vcsctl/cli/cli.h"
#include "vcsctl/commands/journals.h"
#include "test.h"

#define SIZE	4096
#define MB	(1u << 20)

enum { SUPER = 16, MASTER, INDEX, JOURNAL, BLOCKS };

/* The fake gfs2_jadd. It adds journal N unless the file "fullN" exists, and always exits with 0. */
static const char jadd[] = "#!/bin/sh\n"
	"echo chatter; printf '%s\\n' \"$*\" >>calls; cd \"$5\"\n"
	"for i in $(seq $2); do\n"
	"	n=$(ls jindex | wc -l); [ -e full$n ] || : >jindex/journal$n\n"
	"done\n";

static char directory[32] = "/tmp/journals_test.XXXXXX";
static uint8_t image[BLOCKS][SIZE];
static char source[256], errors[2048];
static unsigned int failures;
static bool read_only_requested;

__attribute__((format(printf, 1, 2)))
static void run_shell(const char *fmt, ...)
{
	char command[512];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(command, sizeof(command), fmt, ap);
	va_end(ap);
	assert_int_equal(system(command), 0);
}

static const char *read_text(const char *path)
{
	static char text[sizeof(errors)];
	int fd = open(path, O_RDONLY);
	ssize_t len = read(fd, text, sizeof(text) - 1);

	close(fd);
	text[len < 0 ? 0 : len] = '\0';
	return text;
}

static bool has_file(const char *mount, const char *name)
{
	char path[300];

	snprintf(path, sizeof(path), "%s/%s", mount, name);
	return !access(path, F_OK);
}

/* Mocked system calls */

int __real_glob(const char *pattern, int flags, void *fn, glob_t *found);
FILE *__real_fopen(const char *path, const char *mode);

int __wrap_glob(const char *pattern, int flags, void *fn, glob_t *found)
{
	int err = __real_glob(pattern + 1, flags, fn, found);
	char *path;

	for (size_t i = 0; i < found->gl_pathc; i++) {
		assert_true(asprintf(&path, "/%s", found->gl_pathv[i]) > 0);
		free(found->gl_pathv[i]);
		found->gl_pathv[i] = path;
	}
	return err;
}

FILE *__wrap_fopen(const char *path, const char *mode)
{
	return __real_fopen(path + (!strncmp(path, "/sys/", 5) || !strncmp(path, "/proc/", 6)),
			    mode);
}

int __wrap_stat(const char *mount, struct stat *st)
{
	char path[300];

	snprintf(path, sizeof(path), "%s/minor", mount);
	st->st_dev = makedev(8, atoi(read_text(path)));
	return access(mount, F_OK);
}

int __wrap_fsopen(const char *type, unsigned int flags)
{
	assert_string_equal(type, "gfs2meta");
	assert_true(flags & FSOPEN_CLOEXEC);
	read_only_requested = false;
	return open(".", O_PATH);
}

int __wrap_fsconfig(int fd, unsigned int cmd, const char *key, const void *value, int aux)
{
	(void)fd;
	(void)aux;
	if (cmd == FSCONFIG_SET_STRING)
		snprintf(source, sizeof(source), "%s", (const char *)value);
	if (cmd == FSCONFIG_SET_FLAG)
		read_only_requested = !strcmp(key, "ro");
	errno = EBUSY;
	return -(cmd == FSCONFIG_CMD_CREATE && read_only_requested != has_file(source, "ro"));
}

int __wrap_fsmount(int fd, unsigned int flags, unsigned int attributes)
{
	(void)flags;
	(void)attributes;
	return openat(fd, source, O_PATH);
}

int __wrap_vcsctl_fail(enum vcsctl_exit code, const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	vfprintf(stderr, fmt, ap);
	va_end(ap);
	failures++;
	return code;
}

/* The disk image */

static bool read_image(struct disk *disk, uint64_t offset, void *data, size_t len)
{
	(void)disk;
	memcpy(data, (uint8_t *)image + offset, len);
	return true;
}

bool __wrap_disk_open(struct disk *disk, dev_t device, bool writes)
{
	assert_int_equal(major(device), 8);
	assert_false(writes);
	*disk = (struct disk){ .fd = -1, .size = sizeof(image), .read = read_image };
	return true;
}

static void *init_meta_header(unsigned int block, uint32_t type)
{
	struct gfs2_meta_header *header = (void *)image[block];

	header->mh_magic = htobe32(GFS2_MAGIC);
	header->mh_type = htobe32(type);
	return header;
}

/* Creates a directory whose only entry refers to the next block. */
static void make_directory(unsigned int block, const char *name)
{
	struct gfs2_dinode *inode = init_meta_header(block, GFS2_METATYPE_DI);
	struct gfs2_dirent *entry = (void *)(inode + 1);

	inode->di_mode = htobe32(S_IFDIR);
	entry->de_inum.no_addr = htobe64(block + 1);
	entry->de_rec_len = htobe16(SIZE - sizeof(*inode));
	entry->de_name_len = htobe16(strlen(name));
	memcpy(entry + 1, name, strlen(name));
}

static void make_disk(uint64_t journal_size)
{
	struct gfs2_dinode *inode = init_meta_header(JOURNAL, GFS2_METATYPE_DI);
	struct gfs2_sb *sb = init_meta_header(SUPER, GFS2_METATYPE_SB);

	sb->sb_multihost_format = htobe32(GFS2_FORMAT_MULTI);
	sb->sb_bsize = htobe32(SIZE);
	sb->sb_master_dir.no_addr = htobe64(MASTER);
	make_directory(MASTER, "jindex");
	make_directory(INDEX, "journal0");
	inode->di_mode = htobe32(S_IFREG);
	inode->di_height = htobe16(2);
	inode->di_size = htobe64(journal_size);
}

/* Test helpers and test cases */

/* @path is escaped as in mountinfo. */
static void add_mountinfo(int minor, const char *path, const char *options)
{
	FILE *file = __real_fopen("proc/self/mountinfo", "a");

	fprintf(file, "36 25 8:%d / %s rw shared:7 - gfs2 /dev/sda %s\n", minor, path, options);
	fclose(file);
}

/* Creates a filesystem that is mounted on the directory @locktable. */
static void make_gfs2_mount(const char *locktable, int minor, int journals, const char *options)
{
	run_shell("d=sys/fs/gfs2/%s; mkdir -p $d; echo 8:%d >$d/id", locktable, minor);
	run_shell("mkdir %s; cd %s; echo %d >minor; : >%.2s", locktable, locktable, minor, options);
	run_shell("cd %s; mkdir jindex; touch $(seq -f jindex/journal%%g 0 %d)", locktable,
		  journals - 1);
	add_mountinfo(minor, locktable, options);
}

static int redirect_fd(int fd, const char *path)
{
	int old = dup(fd), new = creat(path, 0600);

	fflush(NULL);
	dup2(new, fd);
	close(new);
	return old;
}

static void restore_fd(int fd, int old)
{
	fflush(NULL);
	dup2(old, fd);
	close(old);
}

/* @calls: the expected arguments of gfs2_jadd, one line per invocation */
static void assert_jadd_calls(unsigned int nr, int expected, const char *calls)
{
	int out = redirect_fd(STDOUT_FILENO, "out"), err = redirect_fd(STDERR_FILENO, "err"), code;

	unlink("calls");
	failures = 0;
	code = journals_ensure_count("alpha", nr);
	restore_fd(STDOUT_FILENO, out);
	restore_fd(STDERR_FILENO, err);
	snprintf(errors, sizeof(errors), "%s", read_text("err"));
	assert_string_equal(read_text("calls"), calls);
	assert_string_equal(read_text("out"), "");
	assert_int_equal(code, expected);
	assert_int_equal(!!failures, !!code);
}

static void assert_stderr(const char *text)
{
	if (!strstr(errors, text))
		fail_msg("\"%s\" not found in \"%s\"", text, errors);
}

static int setup(void **state)
{
	FILE *file;

	(void)state;
	run_shell("rm -rf %s/*; mkdir -p proc/self", directory);
	file = __real_fopen("gfs2_jadd", "w");
	fputs(jadd, file);
	fclose(file);
	make_disk(64 * MB);
	return chmod("gfs2_jadd", 0700) || setenv("PATH", ".:/usr/bin:/bin", 1);
}

static void filesystems_of_other_clusters_are_ignored(void **state)
{
	(void)state;
	assert_jadd_calls(4, VCSCTL_OK, "");
	make_gfs2_mount("alpha2:a", 1, 2, "rw");
	assert_jadd_calls(4, VCSCTL_OK, "");
	assert_string_equal(errors, "");
}

static void missing_journals_are_added_once(void **state)
{
	(void)state;
	make_gfs2_mount("alpha:a", 1, 2, "rw");
	add_mountinfo(1, "alpha:a/.", "rw");
	make_gfs2_mount("alpha:b", 2, 5, "rw");
	make_gfs2_mount("alpha:c", 3, 3, "rw,acl");
	assert_jadd_calls(4, VCSCTL_OK, "-j 2 -J 64 alpha:a\n-j 1 -J 64 alpha:c\n");
	assert_stderr("alpha:a: growing from 2 to 4 journals, 64 MiB per new journal\nalpha:c: ");
	assert_null(strstr(errors, "mount"));
	assert_jadd_calls(4, VCSCTL_OK, "");
	assert_string_equal(errors, "");
}

static void new_journal_size_is_derived_from_existing_journal(void **state)
{
	(void)state;
	make_gfs2_mount("alpha:a", 1, 1, "rw");
	make_disk(8 * MB);
	assert_jadd_calls(2, VCSCTL_OK, "-j 1 -J 32 alpha:a\n");
	make_disk(40 * MB + SIZE);
	assert_jadd_calls(3, VCSCTL_OK, "-j 1 -J 41 alpha:a\n");
	make_disk(0);
	assert_jadd_calls(4, VCSCTL_ERROR, "");
	assert_stderr("the journal size cannot be read");
}

static void hidden_mount_is_skipped_and_escaped_path_is_decoded(void **state)
{
	(void)state;
	make_gfs2_mount("alpha:a", 1, 3, "rw");
	run_shell("cp -r alpha:a \"it's \\\\040\"; echo 9 >alpha:a/minor");
	assert_jadd_calls(4, VCSCTL_ERROR, "");
	assert_stderr("covers its mount point");
	add_mountinfo(1, "it's\\040\\134040", "rw");
	run_shell("cd it*; : >full4");
	assert_jadd_calls(5, VCSCTL_ERROR, "-j 2 -J 64 it's \\040\n");
	assert_stderr("\"gfs2_jadd -j 1 -J 64 'it'\\''s \\040'\"");
}

static void no_journals_are_added_through_a_read_only_mount(void **state)
{
	(void)state;
	make_gfs2_mount("alpha:a", 1, 3, "ro,spectator");
	assert_jadd_calls(3, VCSCTL_OK, "");
	assert_jadd_calls(4, VCSCTL_ERROR, "");
	assert_stderr("On a node with a writable mount, run \"gfs2_jadd -j 1 -J 64 'alpha:a'\"");
}

static void failure_does_not_skip_other_filesystems(void **state)
{
	(void)state;
	make_gfs2_mount("alpha:a", 1, 3, "rw");
	make_gfs2_mount("alpha:b", 2, 3, "rw");
	make_gfs2_mount("alpha:c", 3, 3, "rw");
	run_shell(": >alpha:a/full3; rm -r alpha:b/jindex");
	assert_jadd_calls(4, VCSCTL_ERROR, "-j 1 -J 64 alpha:a\n-j 1 -J 64 alpha:c\n");
	assert_stderr("alpha:a: cannot add journals: gfs2_jadd failed. The filesystem has 3 ");
	assert_stderr("alpha:b: cannot count the journals: No such file");
}

static void missing_gfs2_jadd_is_reported(void **state)
{
	(void)state;
	make_gfs2_mount("alpha:a", 1, 3, "rw");
	unlink("gfs2_jadd");
	setenv("PATH", ".", 1);
	assert_jadd_calls(4, VCSCTL_ERROR, "");
	setenv("PATH", "/usr/bin:/bin", 1);
	assert_stderr("Install gfs2-utils");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(filesystems_of_other_clusters_are_ignored, setup),
		cmocka_unit_test_setup(missing_journals_are_added_once, setup),
		cmocka_unit_test_setup(new_journal_size_is_derived_from_existing_journal, setup),
		cmocka_unit_test_setup(hidden_mount_is_skipped_and_escaped_path_is_decoded, setup),
		cmocka_unit_test_setup(no_journals_are_added_through_a_read_only_mount, setup),
		cmocka_unit_test_setup(failure_does_not_skip_other_filesystems, setup),
		cmocka_unit_test_setup(missing_gfs2_jadd_is_reported, setup),
	};
	int failed;

	if (!mkdtemp(directory) || chdir(directory))
		return 1;
	failed = cmocka_run_group_tests(tests, NULL, NULL);
	run_shell("/bin/rm -r %s", directory);
	return failed;
}
