// SPDX-License-Identifier: GPL-2.0-only
/* See store.h. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/file.h"
#include "store.h"
#include "virt.h"

#define SUFFIX		".xml"
#define FILE_MAX	(64 << 20)	/* the UEFI variables of an Arm guest */
#define HEAD(uuid, wanted) \
	"<!-- vcs-guestd: uuid=" uuid " wanted=" wanted \
	" host=%u prefer=%u memory_mib=%u unsaved=%u -->"
#define HEAD_SIZE	160	/* padded with spaces, including the newline */

int store_find(const struct shared *shared, const char *name, char *path)
{
	bool is_broken = false;
	char tried[PATH_MAX];
	int found = 0;
	size_t i;

	for (i = 0; i < shared->nr; i++) {
		snprintf(tried, sizeof(tried), "%s/" STORE_FOLDER "/%s" SUFFIX,
			 shared->all[i].root, name);
		if (!access(tried, F_OK))
			found++;
		else if (errno != ENOENT && errno != ENOTDIR && !found)
			is_broken = true;
		else
			continue;
		strcpy(path, tried);
	}
	return found ?: is_broken;
}

static bool is_doubled(int found, const char *path, char *trouble)
{
	return found > 1 &&
	       !fail(trouble, "%s is on %d filesystems: delete the wrong ones", path, found);
}

char *store_load(const char *path, struct stat *status)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char *data = NULL;

	if (fd < 0)
		return NULL;
	errno = EFBIG;
	if (!fstat(fd, status) && status->st_size <= FILE_MAX)
		data = calloc(1, status->st_size + 1);
	/* A short read sets no errno. */
	if (data)
		errno = EIO;
	if (data && read(fd, data, status->st_size) != status->st_size) {
		free(data);
		data = NULL;
	}
	close(fd);
	return data;
}

/* A definition can run any program as root. */
static bool is_trusted(const struct stat *status)
{
	return !status->st_uid && !(status->st_mode & 0022);
}

/* Returns NULL with errno. */
static char *read_text(const char *path)
{
	struct stat status;
	char *text = store_load(path, &status);

	if (!text || is_trusted(&status))
		return text;
	free(text);
	errno = EPERM;
	return NULL;
}

bool store_has(const char *path, const char *data, size_t len)
{
	struct stat status;
	char *old = store_load(path, &status);
	bool same = old && is_trusted(&status) && (size_t)status.st_size == len &&
		    !memcmp(old, data, len);

	free(old);
	return same;
}

static bool parse_head(const char *text, struct guest *guest)
{
	char wanted[8] = "";
	int end = 0;

	if (sscanf(text, HEAD("%39s", "%7s") "%n", guest->uuid, wanted, &guest->host,
		   &guest->prefer, &guest->memory_mib, &guest->unsaved, &end) != 6)
		return false;
	guest->wanted = !strcmp(wanted, "running");
	return end && (guest->wanted || !strcmp(wanted, "stopped"));
}

static bool read_head(const char *path, struct guest *guest, char *trouble)
{
	char *text = read_text(path);
	bool whole = text && parse_head(text, guest);

	if (!text && errno != ENOENT)
		fail(trouble, "%s: %m: its guest is left out; the file has to be root's alone",
		     path);
	else if (text && !whole)
		fail(trouble,
		     "%s: its first line is broken: move the file away, and add the guest again",
		     path);
	free(text);
	return whole;
}

static bool add_file(struct survey *survey, const char *folder, const char *file)
{
	size_t len = strlen(file) - strlen(SUFFIX);
	struct guest guest = { 0 }, *files;
	char path[PATH_MAX + NAME_MAX + 1];

	if (len >= NAME_SIZE || strcmp(file + len, SUFFIX))
		return true;
	memcpy(guest.name, file, len);
	snprintf(path, sizeof(path), "%s/%s", folder, file);
	if (!name_is_valid(guest.name) || !read_head(path, &guest, survey->left_out))
		return true;
	files = reallocarray(survey->files, survey->nr_files + 1, sizeof(*files));
	if (!files)
		return false;
	survey->files = files;
	files[survey->nr_files++] = guest;
	return true;
}

static bool scan(const char *root, struct survey *survey, char *trouble)
{
	const struct dirent *entry;
	char folder[PATH_MAX];
	DIR *dir;

	snprintf(folder, sizeof(folder), "%s/" STORE_FOLDER, root);
	dir = opendir(folder);
	if (!dir)
		return errno == ENOENT || fail(trouble, "%s: %m", folder);
	do {
		errno = 0;
		entry = readdir(dir);
	} while (entry && add_file(survey, folder, entry->d_name));
	if (errno)
		fail(trouble, "%s: %m", folder);
	closedir(dir);
	return !*trouble;
}

bool store_scan(const struct shared *shared, struct survey *survey, char *trouble)
{
	size_t i;

	for (i = 0; i < shared->nr; i++)
		scan(shared->all[i].root, survey, trouble);
	return shared->nr ? !*trouble : fail(trouble, "no GFS2 of the cluster is mounted");
}

char *store_read(const struct shared *shared, const char *name, struct guest *head, char *trouble)
{
	char path[PATH_MAX], *text;
	int found = store_find(shared, name, path);

	if (!found) {
		fail(trouble,
		     "no filesystem here has " STORE_FOLDER "/%s" SUFFIX ": is it mounted?", name);
		return NULL;
	}
	if (is_doubled(found, path, trouble))
		return NULL;
	text = read_text(path);
	if (!text)
		fail(trouble, "%s: %m", path);
	else if (!parse_head(text, head))
		head->host = 0;
	else if (strchr(text, '\n'))
		memmove(text, strchr(text, '\n') + 1, strlen(strchr(text, '\n')));
	return text;
}

char *store_read_others(const struct shared *shared, const char *name)
{
	char pattern[PATH_MAX], own[PATH_MAX] = "", *all = NULL, *text;
	size_t size;
	FILE *stream = open_memstream(&all, &size);

	if (!stream)
		return NULL;
	store_find(shared, name, own);
	for (size_t i = 0; i < shared->nr; i++) {
		glob_t files = { 0 };

		snprintf(pattern, sizeof(pattern), "%s/" STORE_FOLDER "/*" SUFFIX,
			 shared->all[i].root);
		glob(pattern, GLOB_NOSORT, NULL, &files);
		for (size_t j = 0; j < files.gl_pathc; j++) {
			text = strcmp(files.gl_pathv[j], own) ? read_text(files.gl_pathv[j]) : NULL;
			fputs(text ?: "", stream);
			free(text);
		}
		globfree(&files);
	}
	fclose(stream);
	return all;
}

void store_sync_libvirt(void)
{
	file_sync(VIRT_FOLDER);
}

/*
 * A reader finds the old text or the new one, whenever this host dies. The file changes places
 * with a spare of this host, so no inode is deleted: the host that has just been drained could
 * hang in its unmount on that. See "At boot and at shutdown" in gfs2.rst.
 */
static bool put_file(const char *path, const char *data, size_t len, const struct guest *guest,
		     bool exists, char *trouble)
{
	char copy[PATH_MAX], spare[PATH_MAX + NAME_SIZE + 16];
	const char *folder = dirname(strcpy(copy, path));
	unsigned int how = exists ? RENAME_EXCHANGE : RENAME_NOREPLACE;
	bool done;
	int fd;

	mkdir(folder, 0700);
	snprintf(spare, sizeof(spare), "%s/.%s.%u", folder, guest->name, guest->host);
	fd = open(spare, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
	if (fd < 0)
		return fail(trouble, "%s: %m", spare);
	/* A short write sets no errno. A person may have changed the file that is the spare now. */
	errno = ENOSPC;
	done = !fchown(fd, 0, 0) && !fchmod(fd, 0600) && write(fd, data, len) == (ssize_t)len &&
	       !fsync(fd) && !renameat2(AT_FDCWD, spare, AT_FDCWD, path, how) &&
	       file_sync(folder);
	if (!done)
		fail(trouble, "%s cannot be written: %m", path);
	close(fd);
	return done;
}

bool store_replace(const char *path, const char *data, size_t len, const struct guest *guest,
		   char *trouble)
{
	return put_file(path, data, len, guest, !access(path, F_OK), trouble);
}

bool store_locate(const struct shared *shared, const char *root, const char *name, bool is_new,
		  char *directory, char *trouble)
{
	int found = store_find(shared, name, directory);

	if (found && is_new)
		return fail(trouble, "it is listed already, by %s", directory);
	if (is_doubled(found, directory, trouble))
		return false;
	if (found)
		*strrchr(directory, '/') = '\0';
	else if (root)
		snprintf(directory, PATH_MAX, "%s/" STORE_FOLDER, root);
	return found || root || fail(trouble, "its filesystem is not mounted");
}

/* Fills HEAD_SIZE bytes, without a NUL. */
static void format_head(const struct guest *guest, char *head)
{
	int len = snprintf(head, HEAD_SIZE, HEAD("%.39s", "%s"), guest->uuid,
			   guest->wanted ? "running" : "stopped", guest->host, guest->prefer,
			   guest->memory_mib, guest->unsaved);

	memset(head + len, ' ', HEAD_SIZE - len);
	head[HEAD_SIZE - 1] = '\n';
}

/* Sets @path. Returns the contents of the file, to be freed, or NULL. */
static char *format_file(const char *directory, const struct guest *guest, const char *xml,
			 char *path)
{
	char head[HEAD_SIZE], *text;

	snprintf(path, PATH_MAX, "%s/%s" SUFFIX, directory, guest->name);
	format_head(guest, head);
	return asprintf(&text, "%.*s%s", HEAD_SIZE, head, xml) < 0 ? NULL : text;
}

bool store_is_current(const char *directory, const struct guest *guest, const char *xml)
{
	char path[PATH_MAX], *text = format_file(directory, guest, xml, path);
	bool current = text && store_has(path, text, strlen(text));

	free(text);
	return current;
}

bool store_write(const char *directory, const struct guest *guest, const char *xml, bool is_new,
		 char *trouble)
{
	char path[PATH_MAX], *text = format_file(directory, guest, xml, path);
	bool done;

	if (!text)
		return fail(trouble, "out of memory");
	store_sync_libvirt();
	done = put_file(path, text, strlen(text), guest, !is_new && !access(path, F_OK), trouble);
	free(text);
	return done;
}

void store_update_head(const struct shared *shared, const struct guest *guest)
{
	char path[PATH_MAX], old[HEAD_SIZE], head[HEAD_SIZE];
	int fd;

	if (store_find(shared, guest->name, path) != 1)
		return;
	fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	if (fd < 0)
		return;
	format_head(guest, head);
	/* The line lies within one sector, so it is written atomically. */
	if (read(fd, old, HEAD_SIZE) == HEAD_SIZE &&
	    memchr(old, '\n', HEAD_SIZE) == &old[HEAD_SIZE - 1] &&
	    pwrite(fd, head, HEAD_SIZE, 0) == HEAD_SIZE)
		fsync(fd);
	close(fd);
}

bool store_erase(const struct shared *shared, const char *name, char *trouble)
{
	char path[PATH_MAX], kept[PATH_MAX + 8];
	int left = store_find(shared, name, path);

	/* A broken filesystem counts only while no other one has the file. */
	while (left-- && store_find(shared, name, path)) {
		snprintf(kept, sizeof(kept), "%s.removed", path);
		if (rename(path, kept) || !file_sync(dirname(kept)))
			return fail(trouble, "%s: %m", path);
	}
	return true;
}
