// SPDX-License-Identifier: GPL-2.0-only
/* Follows the backing chains of qcow2 images, and finds images that have been superseded. */
#include <argz.h>
#include <dirent.h>
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/sys/log.h"
#include "domain_xml.h"
#include "virt.h"

#define QCOW2_MAGIC	"QFI\xfb"
#define QCOW2_NAME_MAX	1023
#define DOMAIN_END	"</domain>"
#define CHAIN_MAX	200	/* maximum length of a backing chain, as in libvirt */
/*
 * XPath for the disks that QEMU had open. The expression omits disks with a <mirror>, because
 * disks_check_no_block_job() already rejects those.
 */
#define OPEN_DISKS	WRITABLE_DISKS "[@" OPEN_MARK " and not(mirror)]"

struct qcow2_header {
	char magic[4];
	uint32_t version;
	uint64_t backing_offset;
	uint32_t backing_size;
};

/* A position in the backing chain of a disk. */
struct chain {
	/*
	 * The <disk> or <backingStore> element that names @path. NULL if @path was read from a
	 * qcow2 header instead.
	 */
	xmlNode *element;
	unsigned int depth;
	char path[PATH_MAX];
};

/* The absolute paths that the definitions of all other guests mention. */
struct other_paths {
	char *text;
	const char **sorted;	/* point into @text */
	size_t nr;
};

/* A breadth-first search for a newer overlay of a disk. */
struct search {
	const char *path;	/* the disk's image */
	struct stat image;
	const struct other_paths *others;
	/* st_dev of the filesystem to search recursively, or 0 to search only one directory */
	dev_t dev;
	unsigned int budget;	/* remaining directory entries to examine */
	char *queue;		/* directories still to search, as an argz vector */
	size_t queue_size;
};

/* Replaces @path with its backing file's path. Returns false if @path is not a qcow2 overlay. */
static bool qcow2_follow_backing_file(char *path)
{
	char name[QCOW2_NAME_MAX + 1] = "", *slash = strrchr(path, '/');
	struct qcow2_header header;
	struct stat status;
	size_t prefix;
	int fd;

	/* Open only regular files: a guest can forge a header to point at a device node. */
	if (stat(path, &status) || !S_ISREG(status.st_mode))
		return false;
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOATIME);
	if (fd < 0)
		return false;
	if (read(fd, &header, sizeof(header)) != sizeof(header) ||
	    memcmp(header.magic, QCOW2_MAGIC, sizeof(header.magic)) || !header.backing_offset ||
	    be32toh(header.backing_size) > QCOW2_NAME_MAX ||
	    pread(fd, name, be32toh(header.backing_size), be64toh(header.backing_offset)) < 0)
		*name = '\0';
	close(fd);
	/* Resolve a relative name against the overlay's directory. URLs are left unchanged. */
	prefix = !slash || *name == '/' || name[strcspn(name, ":/")] == ':' ? 0 : slash + 1 - path;
	if (!*name || prefix + strlen(name) >= PATH_MAX)
		return false;
	strcpy(path + prefix, name);
	return true;
}

static bool backing_chain_set_image(struct chain *chain, xmlNode *element)
{
	char *path = xml_query(element, "source/@file");

	chain->element = element;
	snprintf(chain->path, sizeof(chain->path), "%s", path ?: "");
	free(path);
	return *chain->path;
}

/* Advances to the next backing file. As in libvirt, <backingStore> overrides the qcow2 header. */
static bool backing_chain_next(struct chain *chain)
{
	xmlNode *backing = xml_find_node(chain->element, "backingStore", 0);

	if (++chain->depth > CHAIN_MAX)
		return false;
	if (backing)
		return backing_chain_set_image(chain, backing);
	if (chain->element &&
	    !xml_find_node(chain->element, "(driver | format)[@type = 'qcow2']", 0))
		return false;
	chain->element = NULL;
	return qcow2_follow_backing_file(chain->path);
}

static bool backing_chain_check_on_gfs2(const struct shared_mounts *shared, xmlNode *disk,
					char *error)
{
	struct chain chain = { 0 };

	for (bool more = backing_chain_set_image(&chain, disk); more;
	     more = backing_chain_next(&chain))
		if (!shared_mount_point_of(shared, chain.path))
			return set_error(error,
					 "backing file %s is not on a GFS2 filesystem of the cluster: move it there, and run \"qemu-img rebase -u\"",
					 chain.path);
	return true;
}

bool images_check_on_gfs2(const struct shared_mounts *shared, const char *xml, char *error)
{
	xmlDoc *doc = xml_parse(xml);
	bool all_shared = true;
	xmlNode *disk;

	for (int i = 0; all_shared && (disk = xml_find_node(doc, "/domain/devices/disk", i)); i++)
		all_shared = backing_chain_check_on_gfs2(shared, disk, error);
	xmlFreeDoc(doc);
	return all_shared;
}

static bool is_same_file(const char *a, const char *b)
{
	struct stat first, second;

	return !strcmp(a, b) || (!stat(a, &first) && !stat(b, &second) &&
				 first.st_dev == second.st_dev && first.st_ino == second.st_ino);
}

/*
 * Returns true if the image @path, which another domain writes to through its disk @written, is in
 * the backing chain of any disk of the domain @user. A disk of @user is ignored if both that disk
 * and @written are <shareable/>.
 */
static bool domain_uses_image(xmlDoc *user, xmlNode *written, const char *path)
{
	struct chain chain;
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(user, "/domain/devices/disk", i)); i++) {
		if (xml_find_node(disk, "shareable", 0) && xml_find_node(written, "shareable", 0))
			continue;
		chain.depth = 0;
		for (bool more = backing_chain_set_image(&chain, disk); more;
		     more = backing_chain_next(&chain))
			if (is_same_file(chain.path, path))
				return true;
	}
	return false;
}

static bool check_writable_disks_unshared(xmlDoc *writer, xmlDoc *user, const char *other_name,
					  char *error)
{
	struct chain top;
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(writer, WRITABLE_DISKS, i)); i++)
		if (backing_chain_set_image(&top, disk) && domain_uses_image(user, disk, top.path))
			return set_error(error,
					 "guest %s also uses the writable disk %s: copy the image, or mark it <shareable/> in both guests",
					 other_name ?: "without a name", top.path);
	return true;
}

static bool check_no_image_conflict(xmlDoc *doc, const char *text, size_t len, char *error)
{
	char *xml = strndup(text, len), *name;
	xmlDoc *managed_doc;
	bool exclusive;

	if (!xml)
		return set_error(error, "out of memory");
	managed_doc = xml_parse(xml);
	name = xml_query(managed_doc, "/domain/name");
	exclusive = check_writable_disks_unshared(doc, managed_doc, name, error) &&
		    check_writable_disks_unshared(managed_doc, doc, name, error);
	free(name);
	xmlFreeDoc(managed_doc);
	free(xml);
	return exclusive;
}

bool images_check_exclusive(const struct shared_mounts *shared, const char *name, const char *xml,
			    char *error)
{
	char *others = store_read_other_guests(shared, name);
	bool exclusive = others || set_error(error, "out of memory");
	const char *start, *end = others;
	xmlDoc *doc = xml_parse(xml);

	while (exclusive && (start = strstr(end, "<domain")) && (end = strstr(start, DOMAIN_END)))
		exclusive = check_no_image_conflict(doc, start, end + strlen(DOMAIN_END) - start,
						    error);
	xmlFreeDoc(doc);
	free(others);
	return exclusive;
}

static bool timespec_is_before(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec != b->tv_sec ? a->tv_sec < b->tv_sec : a->tv_nsec < b->tv_nsec;
}

/* Returns true if @path is a regular file that is not older than @image (mtimes are coarse). */
static bool is_newer_file(const char *path, const struct stat *image)
{
	struct stat status;

	return !stat(path, &status) && S_ISREG(status.st_mode) &&
	       !timespec_is_before(&status.st_mtim, &image->st_mtim);
}

/*
 * Advances @chain to the first backing file that is newer than @image. Returns false if there is
 * none.
 */
static bool find_newer_backing_file(struct chain *chain, const struct stat *image)
{
	while (backing_chain_next(chain))
		if (is_newer_file(chain->path, image))
			return true;
	return false;
}

static bool is_overlay_of(const char *path, const struct stat *image)
{
	struct chain chain = { 0 };
	struct stat status;

	strcpy(chain.path, path);
	while (backing_chain_next(&chain))
		if (!stat(chain.path, &status) && status.st_dev == image->st_dev &&
		    status.st_ino == image->st_ino)
			return true;
	return false;
}

static int compare_paths(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Without memory, the result is empty, and a search examines the other guests' disks too. */
static struct other_paths other_paths_read(const struct shared_mounts *shared, const char *name)
{
	struct other_paths paths = { .text = store_read_other_guests(shared, name) };
	size_t room = 1;

	for (const char *at = paths.text; at && (at = strstr(at, "\"/")); at++)
		room++;
	paths.sorted = calloc(room, sizeof(*paths.sorted));
	if (!paths.text || !paths.sorted)
		return paths;
	for (char *at = paths.text, *end; (at = strstr(at, "\"/")) && (end = strchr(++at, '"'));
	     at = end + 1) {
		*end = '\0';
		paths.sorted[paths.nr++] = at;
	}
	qsort(paths.sorted, paths.nr, sizeof(*paths.sorted), compare_paths);
	return paths;
}

static void other_paths_free(struct other_paths *paths)
{
	free(paths->sorted);
	free(paths->text);
}

static bool other_paths_contain(const struct other_paths *paths, const char *path)
{
	return paths->nr &&
	       bsearch(&path, paths->sorted, paths->nr, sizeof(*paths->sorted), compare_paths);
}

static bool check_dirent_for_overlay(struct search *search, const char *path, char *error)
{
	struct stat status;

	/* Skip other guests' disks: stat() would make their hosts give up GFS2 locks. */
	if (other_paths_contain(search->others, path))
		return true;
	search->budget--;
	/* Follow symlinks only in the disk's own directory. */
	if (search->dev ? lstat(path, &status) : stat(path, &status))
		return true;
	if (S_ISDIR(status.st_mode) && status.st_dev == search->dev)
		return !argz_add(&search->queue, &search->queue_size, path) ||
		       set_error(error, "out of memory");
	if (!S_ISREG(status.st_mode) ||
	    timespec_is_before(&status.st_mtim, &search->image.st_mtim) ||
	    !is_overlay_of(path, &search->image))
		return true;
	return set_error(error,
			 "%s is a newer overlay of disk %s, so the disk may be stale: see \"Stale disks\" in guests.rst",
			 path, search->path);
}

static bool check_dir_for_overlays(struct search *search, const char *directory, char *error)
{
	DIR *dir = opendir(directory);
	const struct dirent *entry;
	char path[PATH_MAX];
	bool current = true;

	if (!dir)
		return errno == ENOENT || set_error(error, "cannot open %s: %m", directory);
	while (current && search->budget && (entry = readdir(dir)))
		if (strcmp(entry->d_name, ".") && strcmp(entry->d_name, "..") &&
		    strcmp(entry->d_name, STORE_DIR) &&
		    snprintf(path, PATH_MAX, "%s/%s", directory, entry->d_name) < PATH_MAX)
			current = check_dirent_for_overlay(search, path, error);
	closedir(dir);
	return current;
}

/* Searches @fs for a newer overlay. The search is bounded, to avoid stalling a failover. */
static bool check_fs_for_overlays(struct search search, const struct filesystem *fs, char *error)
{
	char directory[PATH_MAX];
	bool current;

	search.dev = fs->dev;
	search.budget = IMAGES_SEARCH_MAX;
	current = check_dir_for_overlays(&search, fs->root, error);
	for (size_t at = 0; current && search.budget && at < search.queue_size;
	     at += strlen(directory) + 1)
		current = check_dir_for_overlays(&search, strcpy(directory, search.queue + at),
						 error);
	free(search.queue);
	if (current && !search.budget)
		log_text(LOG_WARNING,
			 "%s: only the first %d files of %s were searched for overlays: create snapshots in the directory of the disk",
			 search.path, IMAGES_SEARCH_MAX, fs->root);
	return current;
}

static bool check_no_newer_overlay(const struct shared_mounts *shared, const char *path,
				   const struct stat *image, const struct other_paths *others,
				   char *error)
{
	struct search search = {
		.path = path, .image = *image, .others = others, .budget = UINT_MAX,
	};
	char copy[PATH_MAX];

	if (!check_dir_for_overlays(&search, dirname(strcpy(copy, path)), error))
		return false;
	/* Skip withdrawn filesystems, because access to them may hang. */
	for (size_t i = 0; i < shared->nr; i++)
		if (!shared->all[i].withdrawn &&
		    !check_fs_for_overlays(search, &shared->all[i], error))
			return false;
	return true;
}

static bool disk_check_not_stale(const struct shared_mounts *shared, xmlNode *disk,
				 const struct other_paths *others, char *error)
{
	struct chain top = { 0 }, backing;
	struct stat image;

	/* Leave it to libvirt to report a missing image. */
	if (!backing_chain_set_image(&top, disk) || stat(top.path, &image))
		return true;
	backing = top;
	if (find_newer_backing_file(&backing, &image))
		return set_error(error,
				 "disk %s is older than its backing file %s, so the disk may be stale: see \"Stale disks\" in guests.rst",
				 top.path, backing.path);
	return check_no_newer_overlay(shared, top.path, &image, others, error);
}

bool images_check_before_boot(const struct shared_mounts *shared, const char *name, const char *xml,
			      char *error)
{
	bool all_current = true;
	const char *root;
	xmlNode *disk;
	struct other_paths others;
	xmlDoc *doc;

	/* Require shared storage: on another host, the same local path may be a different disk. */
	if (!disks_check_can_fail_over(shared, xml, &root, error) ||
	    !firmware_check_not_on_gfs2(shared, xml, error) ||
	    !images_check_on_gfs2(shared, xml, error))
		return false;
	doc = xml_parse(xml);
	others = other_paths_read(shared, name);
	for (int i = 0; all_current && (disk = xml_find_node(doc, WRITABLE_DISKS, i)); i++)
		all_current = disk_check_not_stale(shared, disk, &others, error);
	other_paths_free(&others);
	xmlFreeDoc(doc);
	return all_current;
}

/*
 * Checks whether the guest had switched @disk to another image before @host failed. Returns true if
 * @host held no lock on the image. Returns false if the locks are unknown, or if
 * disk_check_not_stale() will reject the disk anyway.
 */
static bool image_was_replaced(const struct shared_mounts *shared, const char *name, xmlNode *disk,
			       uint32_t host)
{
	struct other_paths others;
	char ignored[TEXT_SIZE];
	enum image_lock lock;
	struct chain top;
	bool looks_current;

	backing_chain_set_image(&top, disk);
	lock = shared->has_local_locks ? IMAGE_LOCK_UNKNOWN :
					 image_lock_state_of_failed_host(top.path, host);
	if (lock == IMAGE_LOCKED)
		return false;
	if (lock == IMAGE_LOCK_UNKNOWN) {
		log_text(LOG_NOTICE,
			 "%s: cannot tell which images node %u had locked when it failed; using only modification times to check that %s is not stale",
			 name, host, top.path);
		return false;
	}
	log_text(LOG_WARNING, "%s: node %u was no longer writing to %s when it failed", name, host,
		 top.path);
	others = other_paths_read(shared, name);
	looks_current = disk_check_not_stale(shared, disk, &others, ignored);
	other_paths_free(&others);
	return looks_current;
}

bool images_were_replaced(const struct shared_mounts *shared, const char *name, const char *xml,
			  uint32_t host)
{
	xmlDoc *doc = xml_parse(xml);
	bool replaced = false;
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(doc, OPEN_DISKS, i)); i++)
		replaced |= image_was_replaced(shared, name, disk, host);
	xmlFreeDoc(doc);
	return replaced;
}

/*
 * Advances the mtime of @disk's image to @time; see images_update_mtimes(). Errors are ignored: at
 * worst, a later start of the guest is refused.
 */
static void update_image_mtime(xmlNode *disk, const struct timespec *time, bool changed)
{
	const struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, *time };
	struct chain top = { 0 }, backing;
	struct stat image;

	if (!backing_chain_set_image(&top, disk) || stat(top.path, &image) ||
	    !timespec_is_before(&image.st_mtim, time))
		return;
	backing = top;
	if (changed || find_newer_backing_file(&backing, &image))
		utimensat(AT_FDCWD, top.path, times, 0);
}

void images_update_mtimes(const char *live, const struct timespec *time, bool changed)
{
	xmlDoc *doc = xml_parse(live);
	xmlNode *disk;

	for (int i = 0; (disk = xml_find_node(doc, WRITABLE_DISKS, i)); i++)
		update_image_mtime(disk, time, changed);
	xmlFreeDoc(doc);
}
