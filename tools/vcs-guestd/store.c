// SPDX-License-Identifier: GPL-2.0-only
/* Reads and writes the guest files on GFS2. */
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
#include "lib/sys/file.h"
#include "storage.h"
#include "upgrade.h"
#include "virt.h"

#define SUFFIX		".xml"
#define FILE_MAX	(64 << 20)	/* large enough for an Arm UEFI variable store */
#define VERSION		1
#define HEADER(uuid, wanted) \
	"<!-- vcs-guestd: uuid=" uuid " wanted=" wanted \
	" host=%u prefer=%u memory_mib=%u unsaved=%u -->"
#define HEADER_SIZE	160	/* bytes in the header line, with padding and newline */

int store_find_guest_file(const struct shared_mounts *shared, const char *name, char *path)
{
	bool io_error = false;
	char candidate[PATH_MAX];
	int found = 0;
	size_t i;

	for (i = 0; i < shared->nr; i++) {
		snprintf(candidate, sizeof(candidate), "%s/" STORE_DIR "/%s" SUFFIX,
			 shared->all[i].root, name);
		if (!access(candidate, F_OK))
			found++;
		else if (errno != ENOENT && errno != ENOTDIR && !found)
			io_error = true;
		else
			continue;
		strcpy(path, candidate);
	}
	return found ?: io_error;
}

static bool reject_duplicate_guest_file(int found, const char *path, char *error)
{
	return found > 1 &&
	       !set_error(error,
			  "guest file %s exists on %d filesystems: keep only the correct copy",
			  path, found);
}

char *store_read_file(const char *path, struct stat *status)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	char *data = NULL;

	if (fd < 0)
		return NULL;
	errno = EFBIG;
	if (!fstat(fd, status) && status->st_size <= FILE_MAX)
		data = calloc(1, status->st_size + 1);
	/* Preset errno, because a short read does not set it. */
	if (data)
		errno = EIO;
	if (data && read(fd, data, status->st_size) != status->st_size) {
		free(data);
		data = NULL;
	}
	close(fd);
	return data;
}

/* Only root may write guest files, because domain XML can make libvirt run code as root. */
static bool file_is_root_only(const struct stat *status)
{
	return !status->st_uid && !(status->st_mode & 0022);
}

/* Reads a file. Fails with EPERM if the file is writable by users other than root. */
static char *read_trusted_file(const char *path)
{
	struct stat status;
	char *text = store_read_file(path, &status);

	if (!text || file_is_root_only(&status))
		return text;
	free(text);
	errno = EPERM;
	return NULL;
}

bool store_file_equals(const char *path, const char *data, size_t len)
{
	struct stat status;
	char *old = store_read_file(path, &status);
	bool same = old && file_is_root_only(&status) && (size_t)status.st_size == len &&
		    !memcmp(old, data, len);

	free(old);
	return same;
}

/* Fails if @text, which was read from @path, begins with the header of a later version. */
static bool check_version(const char *path, const char *text, char *error)
{
	unsigned int version;

	return sscanf(text, "<!-- vcs-guestd: version=%u", &version) != 1 || version <= VERSION ||
	       set_error(error,
			 "%s has format version %u, but this daemon knows only version %u: upgrade vcs-guestd on this host",
			 path, version, VERSION);
}

static bool parse_guest_file_header(const char *text, struct guest *guest)
{
	char wanted[8] = "";
	int end = 0;

	if (sscanf(text, HEADER("%39s", "%7s") "%n", guest->uuid, wanted, &guest->host,
		   &guest->prefer, &guest->memory_mib, &guest->unsaved, &end) != 6)
		return false;
	guest->want_running = !strcmp(wanted, "running");
	return end && (guest->want_running || !strcmp(wanted, "stopped"));
}

static bool read_guest_file_header(const char *path, struct guest *guest, char *error)
{
	char *text = read_trusted_file(path);
	bool valid = false;

	if (!text && errno != ENOENT)
		set_error(error,
			  "ignoring guest file %s: %m; it must be owned by root and writable only by root",
			  path);
	if (text && check_version(path, text, error)) {
		upgrade_guest_file(&text);
		valid = parse_guest_file_header(text, guest) ||
			set_error(error,
				  "%s: invalid header line: move the file away, and add the guest again",
				  path);
	}
	free(text);
	return valid;
}

static bool scan_add_guest_file(struct host_scan *scan, const char *directory, const char *file)
{
	size_t len = strlen(file) - strlen(SUFFIX);
	struct guest guest = { 0 }, *files;
	char path[PATH_MAX + NAME_MAX + 1];

	if (len >= NAME_SIZE || strcmp(file + len, SUFFIX))
		return true;
	memcpy(guest.name, file, len);
	snprintf(path, sizeof(path), "%s/%s", directory, file);
	if (!guest_name_is_valid(guest.name) ||
	    !read_guest_file_header(path, &guest, scan->load_error))
		return true;
	files = reallocarray(scan->files, scan->nr_files + 1, sizeof(*files));
	if (!files)
		return false;
	scan->files = files;
	files[scan->nr_files++] = guest;
	return true;
}

static bool scan_guest_files(const char *root, struct host_scan *scan, char *error)
{
	const struct dirent *entry;
	char directory[PATH_MAX];
	DIR *dir;

	snprintf(directory, sizeof(directory), "%s/" STORE_DIR, root);
	dir = opendir(directory);
	if (!dir)
		return errno == ENOENT || set_error(error, "cannot open %s: %m", directory);
	do {
		errno = 0;
		entry = readdir(dir);
	} while (entry && scan_add_guest_file(scan, directory, entry->d_name));
	if (errno)
		set_error(error, "cannot read %s: %m", directory);
	closedir(dir);
	return !*error;
}

bool store_scan_guest_files(const struct shared_mounts *shared, struct host_scan *scan, char *error)
{
	size_t i;

	for (i = 0; i < shared->nr; i++)
		scan_guest_files(shared->all[i].root, scan, error);
	return shared->nr ? !*error :
			    set_error(error, "no GFS2 filesystem of the cluster is mounted");
}

char *store_read_guest_file(const struct shared_mounts *shared, const char *name,
			    struct guest *header, bool *upgraded, char *error)
{
	char path[PATH_MAX], *text;
	int found = store_find_guest_file(shared, name, path);

	if (!found) {
		set_error(error, "cannot find " STORE_DIR "/%s" SUFFIX
			  ": check that its filesystem is mounted", name);
		return NULL;
	}
	if (reject_duplicate_guest_file(found, path, error))
		return NULL;
	text = read_trusted_file(path);
	if (!text)
		set_error(error, "cannot read %s: %m", path);
	if (!text || !check_version(path, text, error)) {
		free(text);
		return NULL;
	}
	*upgraded = upgrade_guest_file(&text);
	if (!parse_guest_file_header(text, header))
		header->host = 0;
	else if (strchr(text, '\n'))
		memmove(text, strchr(text, '\n') + 1, strlen(strchr(text, '\n')));
	return text;
}

char *store_read_other_guests(const struct shared_mounts *shared, const char *name)
{
	char pattern[PATH_MAX], own[PATH_MAX] = "", *all = NULL, *text;
	size_t size;
	FILE *stream = open_memstream(&all, &size);

	if (!stream)
		return NULL;
	store_find_guest_file(shared, name, own);
	for (size_t i = 0; i < shared->nr; i++) {
		glob_t files = { 0 };

		snprintf(pattern, sizeof(pattern), "%s/" STORE_DIR "/*" SUFFIX,
			 shared->all[i].root);
		glob(pattern, GLOB_NOSORT, NULL, &files);
		for (size_t j = 0; j < files.gl_pathc; j++) {
			text = strcmp(files.gl_pathv[j], own) ?
				       read_trusted_file(files.gl_pathv[j]) :
				       NULL;
			fputs(text ?: "", stream);
			free(text);
		}
		globfree(&files);
	}
	fclose(stream);
	return all;
}

void store_fsync_libvirt_dir(void)
{
	file_sync(VIRT_CONFIG_DIR);
}

/*
 * Writes a file atomically, even if this host crashes. The data goes to a per-host spare file,
 * which is then exchanged with @path. No inode is deleted, because a deletion could hang the
 * unmount on a drained host. See gfs2_gl_hash_clear() in kernel-bugs.rst.
 */
static bool write_file_atomic(const char *path, const char *data, size_t len,
			      const struct guest *guest, bool exists, char *error)
{
	char copy[PATH_MAX], spare[PATH_MAX + NAME_SIZE + 16];
	const char *directory = dirname(strcpy(copy, path));
	unsigned int how = exists ? RENAME_EXCHANGE : RENAME_NOREPLACE;
	bool done;
	int fd;

	mkdir(directory, 0700);
	snprintf(spare, sizeof(spare), "%s/.%s.%u", directory, guest->name, guest->host);
	fd = open(spare, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
	if (fd < 0)
		return set_error(error, "cannot create %s: %m", spare);
	/* A short write does not set errno, so preset it. */
	errno = ENOSPC;
	done = !fchown(fd, 0, 0) && !fchmod(fd, 0600) && write(fd, data, len) == (ssize_t)len &&
	       !fsync(fd) && !renameat2(AT_FDCWD, spare, AT_FDCWD, path, how) &&
	       file_sync(directory);
	if (!done)
		set_error(error, "cannot write %s: %m", path);
	close(fd);
	return done;
}

bool store_replace_file(const char *path, const char *data, size_t len, const struct guest *guest,
			char *error)
{
	return write_file_atomic(path, data, len, guest, !access(path, F_OK), error);
}

bool store_create_file(const char *path, const char *data, size_t len, const struct guest *guest,
		       char *error)
{
	char why[TEXT_SIZE];

	return !access(path, F_OK) || write_file_atomic(path, data, len, guest, false, why) ||
	       errno == EEXIST || set_error(error, "%s", why);
}

/* Fails if the guest file @path has a later version. A file that is unreadable may be replaced. */
static bool check_may_replace(const char *path, char *error)
{
	char *text = store_read_file(path, &(struct stat){ 0 });
	bool known = !text || check_version(path, text, error);

	free(text);
	return known;
}

bool store_get_directory(const struct shared_mounts *shared, const char *root, const char *name,
			 bool is_new, char *directory, char *error)
{
	int found = store_find_guest_file(shared, name, directory);

	if (found && is_new)
		return set_error(error,
				 "the guest is already managed by the cluster; its definition is %s",
				 directory);
	if (reject_duplicate_guest_file(found, directory, error) ||
	    (found && !check_may_replace(directory, error)))
		return false;
	if (found)
		*strrchr(directory, '/') = '\0';
	else if (root)
		snprintf(directory, PATH_MAX, "%s/" STORE_DIR, root);
	return found || root || set_error(error, "the guest's filesystem is not mounted");
}

/* Formats the header line of a guest file: exactly HEADER_SIZE bytes, not NUL-terminated. */
static void format_guest_file_header(const struct guest *guest, char *header)
{
	int len = snprintf(header, HEADER_SIZE, HEADER("%.39s", "%s"), guest->uuid,
			   guest->want_running ? "running" : "stopped", guest->host, guest->prefer,
			   guest->memory_mib, guest->unsaved);

	memset(header + len, ' ', HEADER_SIZE - len);
	header[HEADER_SIZE - 1] = '\n';
}

/* Returns the text of @guest's guest file (to be freed) or NULL. Sets @path to the file's path. */
static char *format_guest_file(const char *directory, const struct guest *guest, const char *xml,
			       char *path)
{
	char header[HEADER_SIZE], *text;

	snprintf(path, PATH_MAX, "%s/%s" SUFFIX, directory, guest->name);
	format_guest_file_header(guest, header);
	return asprintf(&text, "%.*s%s", HEADER_SIZE, header, xml) < 0 ? NULL : text;
}

bool store_guest_file_is_current(const char *directory, const struct guest *guest, const char *xml)
{
	char path[PATH_MAX], *text = format_guest_file(directory, guest, xml, path);
	bool current = text && store_file_equals(path, text, strlen(text));

	free(text);
	return current;
}

/* Keeps a copy of the guest file @path if that is from an earlier release. */
static bool save_original(const char *path, const struct guest *guest, char *error)
{
	char *text = read_trusted_file(path), *upgraded = text ? strdup(text) : NULL;
	char copy[PATH_MAX + sizeof(UPGRADE_ORIGINAL_SUFFIX)];

	snprintf(copy, sizeof(copy), "%s" UPGRADE_ORIGINAL_SUFFIX, path);
	bool done = !upgraded || !upgrade_guest_file(&upgraded) ||
		    store_create_file(copy, text, strlen(text), guest, error);

	free(upgraded);
	free(text);
	return done;
}

bool store_write_guest_file(const char *directory, const struct guest *guest, const char *xml,
			    bool is_new, char *error)
{
	char path[PATH_MAX], *text = format_guest_file(directory, guest, xml, path);
	bool done;

	if (!text)
		return set_error(error, "out of memory");
	store_fsync_libvirt_dir();
	done = save_original(path, guest, error) &&
	       write_file_atomic(path, text, strlen(text), guest, !is_new && !access(path, F_OK),
				 error);
	free(text);
	return done;
}

void store_update_header(const struct shared_mounts *shared, const struct guest *guest)
{
	char path[PATH_MAX], old[HEADER_SIZE], header[HEADER_SIZE], ignored[TEXT_SIZE];
	int fd;

	if (store_find_guest_file(shared, guest->name, path) != 1 ||
	    !check_may_replace(path, ignored))
		return;
	fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
	if (fd < 0)
		return;
	format_guest_file_header(guest, header);
	/* The header lies within one sector, so the write is atomic. */
	if (read(fd, old, HEADER_SIZE) == HEADER_SIZE &&
	    memchr(old, '\n', HEADER_SIZE) == &old[HEADER_SIZE - 1] &&
	    pwrite(fd, header, HEADER_SIZE, 0) == HEADER_SIZE)
		fsync(fd);
	close(fd);
}

bool store_mark_guest_removed(const struct shared_mounts *shared, const char *name, char *error)
{
	char path[PATH_MAX], new_path[PATH_MAX + 8];
	int left = store_find_guest_file(shared, name, path);

	/* Rename the guest file on every filesystem that has a copy. */
	while (left-- && store_find_guest_file(shared, name, path)) {
		snprintf(new_path, sizeof(new_path), "%s.removed", path);
		if (rename(path, new_path) || !file_sync(dirname(new_path)))
			return set_error(error, "cannot remove %s: %m", path);
	}
	return true;
}
