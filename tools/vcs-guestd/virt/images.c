// SPDX-License-Identifier: GPL-2.0-only
/* Follows the backing chains of qcow2 images, and finds images that have been superseded. */
#include <argz.h>
#include <endian.h>
#include <fcntl.h>
#include <limits.h>
#include "domain_xml.h"

#define QCOW2_MAGIC	"QFI\xfb"
#define QCOW2_NAME_MAX	1023
#define DOMAIN_END	"</domain>"
#define CHAIN_MAX	200	/* maximum length of a backing chain, as in libvirt */
/* The disks that QEMU had open, but for those that disks_check_no_block_job() rejects. */
#define OPEN_DISKS	WRITABLE_DISKS "[@" OPEN_MARK " and not(mirror)]"

struct qcow2_header {
	char magic[4];
	uint32_t version;
	uint64_t backing_offset;
	uint32_t backing_size;
};

/* A position in the backing chain of a disk. */
struct chain {
	xmlNode *element;	/* the <disk> or <backingStore> of @path; NULL: from a header */
	unsigned int depth;
	char path[PATH_MAX];
};

/* The absolute paths that the definitions of all other guests mention. */
struct other_paths {
	char *text;
	const char **sorted;	/* point into @text */
	size_t nr;
};

#define DEFINE_OTHER_PATHS(others, shared, name)				\
	struct other_paths others __attribute__((cleanup(other_paths_free))) =	\
		other_paths_read(shared, name)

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

	/* Open only regular files: a guest can forge a header to point at a device node. */
	if (stat(path, &status) || !S_ISREG(status.st_mode))
		return false;

	autoclose int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOATIME);

	if (fd < 0 || read(fd, &header, sizeof(header)) != sizeof(header) ||
	    memcmp(header.magic, QCOW2_MAGIC, sizeof(header.magic)) || !header.backing_offset ||
	    be32toh(header.backing_size) > QCOW2_NAME_MAX ||
	    pread(fd, name, be32toh(header.backing_size), be64toh(header.backing_offset)) < 0)
		return false;

	/* Resolve a relative name against the overlay's directory. URLs are left unchanged. */
	bool is_relative = slash && *name != '/' && name[strcspn(name, ":/")] != ':';
	size_t prefix = is_relative ? slash + 1 - path : 0;

	if (!*name || prefix + strlen(name) >= PATH_MAX)
		return false;
	strcpy(path + prefix, name);
	return true;
}

static bool chain_set_image(struct chain *chain, xmlNode *element)
{
	autofree char *path = xml_query(element, "source/@file");

	chain->element = element;
	snprintf(chain->path, sizeof(chain->path), "%s", path ?: "");
	return path;
}

/* Advances to the next backing file. As in libvirt, <backingStore> overrides the qcow2 header. */
static bool chain_next(struct chain *chain)
{
	xmlNode *backing = xml_find(chain->element, "backingStore");

	if (++chain->depth > CHAIN_MAX)
		return false;
	if (backing)
		return chain_set_image(chain, backing);
	if (chain->element && !xml_find(chain->element, "(driver | format)[@type = 'qcow2']"))
		return false;
	chain->element = NULL;
	return qcow2_follow_backing_file(chain->path);
}

/* Define "struct chain @image", and loop over the image of @disk and its backing files. */
#define for_each_image(image, disk)								\
	for (struct chain (image) = {};								\
	     (image).path[0] ? chain_next(&(image)) : chain_set_image(&(image), disk);)

bool images_check_on_gfs2(const struct shared_mounts *shared, const char *xml, char *error)
{
	DEFINE_XML(doc, xml);

	for_each_node(disk, doc, ALL_DISKS)
		for_each_image(image, disk)
			if (!shared_mount_point_of(shared, image.path))
				return set_error(error,
						 "backing file %s is not on a GFS2 filesystem of the cluster: move it there, and run \"qemu-img rebase -u\"",
						 image.path);
	return true;
}

static bool is_same_file(const char *path, const struct stat *other)
{
	struct stat status;

	return !stat(path, &status) && status.st_dev == other->st_dev &&
	       status.st_ino == other->st_ino;
}

/*
 * Returns true if the image @path, which another domain writes to through its disk @written, is in
 * the backing chain of a disk of the domain @user, unless both disks are <shareable/>.
 */
static bool domain_uses_image(xmlDoc *user, xmlNode *written, const char *path)
{
	struct stat status;
	bool exists = !stat(path, &status);

	for_each_node(disk, user, ALL_DISKS) {
		if (xml_find(disk, "shareable") && xml_find(written, "shareable"))
			continue;
		for_each_image(image, disk)
			if (!strcmp(image.path, path) ||
			    (exists && is_same_file(image.path, &status)))
				return true;
	}
	return false;
}

static bool check_writable_disks_unshared(xmlDoc *writer, xmlDoc *user, const char *other_name,
					  char *error)
{
	for_each_node(disk, writer, WRITABLE_DISKS) {
		autofree char *path = xml_query(disk, "source/@file");

		if (path && domain_uses_image(user, disk, path))
			return set_error(error,
					 "guest %s also uses the writable disk %s: copy the image, or mark it <shareable/> in both guests",
					 other_name ?: "without a name", path);
	}
	return true;
}

bool images_check_exclusive(const struct shared_mounts *shared, const char *name, const char *xml,
			    char *error)
{
	autofree char *others = store_read_other_guests(shared, name);
	DEFINE_XML(doc, xml);

	for (const char *start, *end = others;
	     (start = strstr(end, "<domain")) && (end = strstr(start, DOMAIN_END));) {
		autofree char *text = format("%.*s" DOMAIN_END, (int)(end - start), start);
		DEFINE_XML(other, text);
		autofree char *other_name = xml_query(other, "/domain/name");

		if (!check_writable_disks_unshared(doc, other, other_name, error) ||
		    !check_writable_disks_unshared(other, doc, other_name, error))
			return false;
	}
	return true;
}

static bool timespec_is_before(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec != b->tv_sec ? a->tv_sec < b->tv_sec : a->tv_nsec < b->tv_nsec;
}

/* An equal time counts as newer, because mtimes are coarse. */
static bool is_newer_file(const struct stat *status, const struct stat *image)
{
	return S_ISREG(status->st_mode) && !timespec_is_before(&status->st_mtim, &image->st_mtim);
}

/* Returns the path of the first backing file of @disk that is newer than its image @top. */
static char *find_newer_backing_file(xmlNode *disk, const struct stat *top)
{
	struct stat status;

	for_each_image(image, disk)
		if (image.depth && !stat(image.path, &status) && is_newer_file(&status, top))
			return copy_string(image.path);
	return NULL;
}

static bool is_overlay_of(const char *path, const struct stat *image)
{
	struct chain chain = {};

	strcpy(chain.path, path);
	while (chain_next(&chain))
		if (is_same_file(chain.path, image))
			return true;
	return false;
}

static int compare_paths(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static struct other_paths other_paths_read(const struct shared_mounts *shared, const char *name)
{
	struct other_paths paths = { .text = store_read_other_guests(shared, name) };

	for (char *at = paths.text, *end; (at = strstr(at, "\"/")) && (end = strchr(++at, '"'));
	     at = end + 1) {
		*end = '\0';
		*array_add(paths.sorted, paths.nr) = at;
	}
	if (paths.nr)
		qsort(paths.sorted, paths.nr, sizeof(*paths.sorted), compare_paths);
	return paths;
}

static void other_paths_free(struct other_paths *paths)
{
	free(paths->sorted);
	free(paths->text);
}

static bool check_dirent_for_overlay(struct search *search, const char *path, char *error)
{
	const struct other_paths *others = search->others;
	struct stat status;

	/* Skip other guests' disks: stat() would make their hosts give up GFS2 locks. */
	if (others->nr && bsearch(&path, others->sorted, others->nr, sizeof(path), compare_paths))
		return true;
	search->budget--;
	/* Follow symlinks only in the disk's own directory. */
	if (search->dev ? lstat(path, &status) : stat(path, &status))
		return true;
	if (S_ISDIR(status.st_mode) && status.st_dev == search->dev)
		return !argz_add(&search->queue, &search->queue_size, path) ||
		       set_error(error, "out of memory");
	if (!is_newer_file(&status, &search->image) || !is_overlay_of(path, &search->image))
		return true;
	return set_error(error,
			 "%s is a newer overlay of disk %s, so the disk may be stale: see \"Stale disks\" in guests.rst",
			 path, search->path);
}

static bool check_dir_for_overlays(struct search *search, const char *directory, char *error)
{
	auto_release(closedir) DIR *dir = opendir(directory);
	const struct dirent *entry;
	char path[PATH_MAX];

	if (!dir)
		return errno == ENOENT || set_error(error, "cannot open %s: %m", directory);
	while (search->budget && (entry = readdir(dir)))
		if (strcmp(entry->d_name, ".") && strcmp(entry->d_name, "..") &&
		    strcmp(entry->d_name, STORE_DIR) &&
		    snprintf(path, PATH_MAX, "%s/%s", directory, entry->d_name) < PATH_MAX &&
		    !check_dirent_for_overlay(search, path, error))
			return false;
	return true;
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

static bool disk_check_not_stale(const struct shared_mounts *shared, xmlNode *disk,
				 const struct other_paths *others, char *error)
{
	autofree char *path = xml_query(disk, "source/@file");
	struct search search = { .path = path, .others = others, .budget = UINT_MAX };

	/* Leave it to libvirt to report a missing image. */
	if (!path || stat(path, &search.image))
		return true;

	autofree char *backing = find_newer_backing_file(disk, &search.image);
	autofree char *directory = directory_of(path);

	if (backing)
		return set_error(error,
				 "disk %s is older than its backing file %s, so the disk may be stale: see \"Stale disks\" in guests.rst",
				 path, backing);
	if (!check_dir_for_overlays(&search, directory, error))
		return false;
	/* Skip withdrawn filesystems, because access to them may hang. */
	for_each_in(fs, shared->all, shared->nr)
		if (!fs->withdrawn && !check_fs_for_overlays(search, fs, error))
			return false;
	return true;
}

bool images_check_before_boot(const struct shared_mounts *shared, const char *name, const char *xml,
			      char *error)
{
	const char *root;

	/* Require shared storage: on another host, the same local path may be a different disk. */
	if (!disks_check_can_fail_over(shared, xml, &root, error) ||
	    !firmware_check_not_on_gfs2(shared, xml, error) ||
	    !images_check_on_gfs2(shared, xml, error))
		return false;

	DEFINE_XML(doc, xml);
	DEFINE_OTHER_PATHS(others, shared, name);

	for_each_node(disk, doc, WRITABLE_DISKS)
		if (!disk_check_not_stale(shared, disk, &others, error))
			return false;
	return true;
}

/* Returns false if the locks are unknown, or if disk_check_not_stale() will reject the disk. */
static bool image_was_replaced(const struct shared_mounts *shared, const char *name, xmlNode *disk,
			       uint32_t host)
{
	autofree char *path = xml_query(disk, "source/@file") ?: copy_string("");
	enum image_lock lock = shared->has_local_locks ? IMAGE_LOCK_UNKNOWN :
			       image_lock_state_of_failed_host(path, host);
	char ignored[TEXT_SIZE];

	if (lock == IMAGE_LOCK_UNKNOWN)
		log_text(LOG_NOTICE,
			 "%s: cannot tell which images node %u had locked when it failed; using only modification times to check that %s is not stale",
			 name, host, path);
	if (lock != IMAGE_UNLOCKED)
		return false;
	log_text(LOG_WARNING, "%s: node %u was no longer writing to %s when it failed", name, host,
		 path);

	DEFINE_OTHER_PATHS(others, shared, name);

	return disk_check_not_stale(shared, disk, &others, ignored);
}

bool images_were_replaced(const struct shared_mounts *shared, const char *name, const char *xml,
			  uint32_t host)
{
	DEFINE_XML(doc, xml);
	bool replaced = false;

	for_each_node(disk, doc, OPEN_DISKS)
		replaced |= image_was_replaced(shared, name, disk, host);
	return replaced;
}

/* Errors are ignored: at worst, a later start of the guest is refused. */
void images_update_mtimes(const char *live, const struct timespec *time, bool changed)
{
	const struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, *time };
	DEFINE_XML(doc, live);

	for_each_node(disk, doc, WRITABLE_DISKS) {
		autofree char *path = xml_query(disk, "source/@file");
		struct stat image;

		if (!path || stat(path, &image) || !timespec_is_before(&image.st_mtim, time))
			continue;

		autofree char *backing = changed ? NULL : find_newer_backing_file(disk, &image);

		if (changed || backing)
			utimensat(AT_FDCWD, path, times, 0);
	}
}
