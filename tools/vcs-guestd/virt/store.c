// SPDX-License-Identifier: GPL-2.0-only
/* Reads and writes the guest files on GFS2. */
#include <fcntl.h>
#include "storage.h"
#include "upgrade.h"

#define SUFFIX		".xml"
#define FILE_MAX	(64 << 20)	/* large enough for an Arm UEFI variable store */
#define VERSION		1
#define HEADER(uuid, wanted) \
	"<!-- vcs-guestd: uuid=" uuid " wanted=" wanted \
	" host=%u prefer=%u memory_mib=%u unsaved=%u -->"
#define HEADER_SIZE	160	/* bytes in the header line, with padding and newline */

char *store_find_guest_file(const struct shared_mounts *shared, const char *name, int *copies)
{
	char *path = NULL;

	*copies = 0;
	for_each_in(fs, shared->all, shared->nr) {
		autofree char *candidate = format("%s/" STORE_DIR "/%s" SUFFIX, fs->root, name);

		if (!access(candidate, F_OK))
			++*copies;
		else if (errno == ENOENT || errno == ENOTDIR || *copies)
			continue;
		free(path);
		path = take_ptr(candidate);
	}
	return path;
}

static bool check_single_copy(const char *path, int copies, char *error)
{
	return copies <= 1 ||
	       set_error(error,
			 "guest file %s exists on %d filesystems: keep only the correct copy",
			 path, copies);
}

char *store_read_file(const char *path, struct stat *status)
{
	autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);

	if (fd < 0 || fstat(fd, status))
		return NULL;
	errno = EFBIG;

	autofree char *data = status->st_size <= FILE_MAX ? calloc(1, status->st_size + 1) : NULL;

	if (!data)
		return NULL;
	errno = EIO;	/* for a short read */
	return read(fd, data, status->st_size) == status->st_size ? take_ptr(data) : NULL;
}

/* Only root may write guest files, because domain XML can make libvirt run code as root. */
static bool file_is_root_only(const struct stat *status)
{
	return !status->st_uid && !(status->st_mode & 0022);
}

static char *read_trusted_file(const char *path)
{
	struct stat status;
	autofree char *text = store_read_file(path, &status);

	if (!text || file_is_root_only(&status))
		return take_ptr(text);
	errno = EPERM;
	return NULL;
}

bool store_file_equals(const char *path, const char *data, size_t len)
{
	struct stat status;
	autofree char *old = store_read_file(path, &status);

	return old && file_is_root_only(&status) && (size_t)status.st_size == len &&
	       !memcmp(old, data, len);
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

static bool parse_header(const char *text, struct guest *guest)
{
	char wanted[8] = "";
	int end = 0;

	if (sscanf(text, HEADER("%39s", "%7s") "%n", guest->uuid, wanted, &guest->host,
		   &guest->prefer, &guest->memory_mib, &guest->unsaved, &end) != 6)
		return false;
	guest->want_running = !strcmp(wanted, "running");
	return end && (guest->want_running || !strcmp(wanted, "stopped"));
}

/* Calls @fn for each guest file on @fs. Sets @error if the directory cannot be read. */
static void walk_guest_files(const struct filesystem *fs,
			     void (*fn)(const char *name, const char *path, void *arg), void *arg,
			     char *error)
{
	autofree char *directory = format("%s/" STORE_DIR, fs->root);
	auto_release(closedir) DIR *dir = opendir(directory);
	const struct dirent *entry;

	if (!dir) {
		if (errno != ENOENT)
			set_error(error, "cannot open %s: %m", directory);
		return;
	}
	for (errno = 0; (entry = readdir(dir)); errno = 0) {
		autofree char *path = format("%s/%s", directory, entry->d_name);
		autofree char *name = copy_string(entry->d_name);
		char *suffix = strrchr(name, '.');

		if (!suffix || strcmp(suffix, SUFFIX))
			continue;
		*suffix = '\0';
		if (guest_name_is_valid(name))
			fn(name, path, arg);
	}
	if (errno)
		set_error(error, "cannot read %s: %m", directory);
}

static void scan_guest_file(const char *name, const char *path, void *arg)
{
	autofree char *text = read_trusted_file(path);
	struct host_scan *scan = arg;
	struct guest guest = {};

	if (!text && errno != ENOENT)
		set_error(scan->load_error,
			  "ignoring guest file %s: %m; it must be owned by root and writable only by root",
			  path);
	if (!text || !check_version(path, text, scan->load_error))
		return;
	upgrade_guest_file(&text);
	strcpy(guest.name, name);
	if (parse_header(text, &guest))
		*array_add(scan->files, scan->nr_files) = guest;
	else
		set_error(scan->load_error,
			  "%s: invalid header line: move the file away, and add the guest again",
			  path);
}

void store_scan_guest_files(const struct shared_mounts *shared, struct host_scan *scan, char *error)
{
	for_each_in(fs, shared->all, shared->nr)
		walk_guest_files(fs, scan_guest_file, scan, error);
	if (!shared->nr)
		set_error(error, "no GFS2 filesystem of the cluster is mounted");
}

struct other_guests {
	const char *own_path;
	struct strbuf text;
};

static void add_other_guest(const char *, const char *path, void *arg)
{
	struct other_guests *others = arg;
	autofree char *text = strcmp(path, others->own_path) ? read_trusted_file(path) : NULL;

	strbuf_add(&others->text, "%s", text ?: "");
}

char *store_read_other_guests(const struct shared_mounts *shared, const char *name)
{
	autofree char *own_path = store_find_guest_file(shared, name, &(int){});
	struct other_guests others = { .own_path = own_path ?: "" };
	char ignored[TEXT_SIZE];

	for_each_in(fs, shared->all, shared->nr)
		walk_guest_files(fs, add_other_guest, &others, ignored);
	return strbuf_take(&others.text);
}

char *store_read_guest_file(const struct shared_mounts *shared, const char *name,
			    struct guest *header, bool *upgraded, char *error)
{
	int copies;
	autofree char *path = store_find_guest_file(shared, name, &copies);

	if (!path)
		set_error(error, "cannot find " STORE_DIR "/%s" SUFFIX
			  ": check that its filesystem is mounted", name);
	if (!path || !check_single_copy(path, copies, error))
		return NULL;

	autofree char *text = read_trusted_file(path);

	if (!text)
		set_error(error, "cannot read %s: %m", path);
	if (!text || !check_version(path, text, error))
		return NULL;
	*upgraded = upgrade_guest_file(&text);
	if (!parse_header(text, header))
		header->host = 0;
	else if (strchr(text, '\n'))
		return copy_string(strchr(text, '\n') + 1);
	return take_ptr(text);
}

/*
 * Writes a file atomically, even if this host crashes. The data goes to a per-host spare file,
 * which is then exchanged with @path. No inode is deleted, because a deletion could hang the
 * unmount on a drained host. See gfs2_gl_hash_clear() in kernel-bugs.rst.
 */
static bool write_file_atomic(const char *path, const char *data, size_t len,
			      const struct guest *guest, bool exists, char *error)
{
	autofree char *directory = directory_of(path);
	autofree char *spare = format("%s/.%s.%u", directory, guest->name, guest->host);
	unsigned int how = exists ? RENAME_EXCHANGE : RENAME_NOREPLACE;

	mkdir(directory, 0700);

	autoclose int fd = file_open(O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_NONBLOCK, "%s",
				     spare);

	if (fd < 0)
		return set_error(error, "cannot create %s: %m", spare);
	errno = ENOSPC;	/* for a short write */
	if (fchown(fd, 0, 0) || fchmod(fd, 0600) || write(fd, data, len) != (ssize_t)len ||
	    fsync(fd) || renameat2(AT_FDCWD, spare, AT_FDCWD, path, how) || !file_sync(directory))
		return set_error(error, "cannot write %s: %m", path);
	return true;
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

/* Fails for a duplicate, or a later version. A file that is unreadable may be replaced. */
static bool check_may_replace(const char *path, int copies, char *error)
{
	if (!check_single_copy(path, copies, error))
		return false;

	autofree char *text = store_read_file(path, &(struct stat){});

	return !text || check_version(path, text, error);
}

char *store_get_directory(const struct shared_mounts *shared, const char *root, const char *name,
			  bool is_new, char *error)
{
	int copies;
	autofree char *path = store_find_guest_file(shared, name, &copies);

	if (path && !is_new)
		return check_may_replace(path, copies, error) ? directory_of(path) : NULL;
	if (!path && root)
		return format("%s/" STORE_DIR, root);
	if (path)
		set_error(error,
			  "the guest is already managed by the cluster; its definition is %s",
			  path);
	else
		set_error(error, "the guest's filesystem is not mounted");
	return NULL;
}

static char *format_guest_file(const struct guest *guest, const char *xml)
{
	autofree char *header = format(HEADER("%.39s", "%s"), guest->uuid,
				       guest->want_running ? "running" : "stopped", guest->host,
				       guest->prefer, guest->memory_mib, guest->unsaved);

	return format("%-*s\n%s", HEADER_SIZE - 1, header, xml);
}

bool store_guest_file_is_current(const char *directory, const struct guest *guest, const char *xml)
{
	autofree char *path = format("%s/%s" SUFFIX, directory, guest->name);
	autofree char *text = format_guest_file(guest, xml);

	return store_file_equals(path, text, strlen(text));
}

/* Keeps a copy of the guest file @path if that is from an earlier release. */
static bool save_original(const char *path, const struct guest *guest, char *error)
{
	autofree char *copy = format("%s" UPGRADE_ORIGINAL_SUFFIX, path);
	autofree char *text = read_trusted_file(path);
	autofree char *upgraded = copy_string(text);

	return !text || !upgrade_guest_file(&upgraded) ||
	       store_create_file(copy, text, strlen(text), guest, error);
}

bool store_write_guest_file(const char *directory, const struct guest *guest, const char *xml,
			    bool is_new, char *error)
{
	autofree char *path = format("%s/%s" SUFFIX, directory, guest->name);
	autofree char *text = format_guest_file(guest, xml);

	file_sync(VIRT_CONFIG_DIR);
	return save_original(path, guest, error) &&
	       write_file_atomic(path, text, strlen(text), guest, !is_new && !access(path, F_OK),
				 error);
}

void store_update_header(const struct shared_mounts *shared, const struct guest *guest)
{
	char old[HEADER_SIZE], ignored[TEXT_SIZE];
	int copies;
	autofree char *path = store_find_guest_file(shared, guest->name, &copies);

	if (!path || !check_may_replace(path, copies, ignored))
		return;

	autofree char *header = format_guest_file(guest, "");
	autoclose int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);

	/* The header lies within one sector, so the write is atomic. */
	if (fd >= 0 && read(fd, old, HEADER_SIZE) == HEADER_SIZE &&
	    memchr(old, '\n', HEADER_SIZE) == &old[HEADER_SIZE - 1] &&
	    pwrite(fd, header, HEADER_SIZE, 0) == HEADER_SIZE)
		fsync(fd);
}

bool store_mark_guest_removed(const struct shared_mounts *shared, const char *name, char *error)
{
	int copies;

	do {
		autofree char *path = store_find_guest_file(shared, name, &copies);

		if (!path)
			break;

		autofree char *new_path = format("%s.removed", path);

		if (rename(path, new_path) || !file_sync(dirname(new_path)))
			return set_error(error, "cannot remove %s: %m", path);
	} while (copies > 1);
	return true;
}
