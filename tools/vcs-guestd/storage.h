/* SPDX-License-Identifier: GPL-2.0-only */
/* The state of guests on shared storage: filesystems, guest files, firmware state and images. */
#ifndef GUESTD_STORAGE_H
#define GUESTD_STORAGE_H

#include <sys/stat.h>
#include <time.h>
#include "node.h"

/* The GFS2 filesystems that this node shares with its cluster. */

struct shared_mounts {
	size_t nr;
	struct filesystem {
		dev_t dev;
		char *root;
		char *device;		/* device path, or NULL if unknown */
		bool withdrawn;
		bool unreadable;	/* set by shared_probe() */
	} *all;
};

/* Lists the filesystems of @cluster, which may be "*". Never accesses them, so it never blocks. */
void shared_list(struct shared_mounts *shared, const char *cluster);
void shared_free(struct shared_mounts *shared);
/* Returns the mount point of the shared filesystem that contains @path, or NULL. */
const char *shared_root_of(const struct shared_mounts *shared, const char *path);

/* Reads from each device, and may block. Returns false if a filesystem has failed. */
bool shared_probe(struct shared_mounts *shared, char *error);
/* Returns true if @path is on a failed filesystem. Call shared_probe() first. */
bool shared_path_is_lost(const struct shared_mounts *shared, const char *path);

/*
 * Each listed guest has a file vcs-guests/NAME.xml at the root of the filesystem of its first disk.
 * The file has a one-line header with the persistent part of the guest's entry, followed by the
 * domain XML. Only the guest's host writes it.
 */

#define STORE_DIR	"vcs-guests"

/* Finds the guest file and sets @path. Returns the number of copies; 1 if only I/O errors occur. */
int store_find(const struct shared_mounts *shared, const char *name, char *path);
/* Fills in @scan->files and @scan->load_error. Returns false if a directory is unreadable. */
bool store_scan(const struct shared_mounts *shared, struct host_scan *scan, char *error);
/* Returns the XML, which the caller frees, and fills in @header. On failure, returns NULL. */
char *store_read(const struct shared_mounts *shared, const char *name, struct guest *header,
		 char *error);
/* Returns the concatenated files of all other guests, to be freed, or NULL if out of memory. */
char *store_read_others(const struct shared_mounts *shared, const char *name);
/*
 * Sets @directory to the location of the file, or to its default location under @root, which may be
 * NULL. With @is_new, fails if the file exists.
 */
bool store_locate(const struct shared_mounts *shared, const char *root, const char *name,
		  bool is_new, char *directory, char *error);
/* Returns true if store_write() would change nothing. */
bool store_is_current(const char *directory, const struct guest *guest, const char *xml);
bool store_write(const char *directory, const struct guest *guest, const char *xml, bool is_new,
		 char *error);
/*
 * Overwrites only the header, in place, which also works on a full filesystem. Errors are ignored,
 * because the callers are already reporting a failed save and will be retried.
 */
void store_update_header(const struct shared_mounts *shared, const struct guest *guest);
/* Syncs libvirt's definition directory, which this host relies on after a power failure. */
void store_sync_libvirt(void);
/* Renames the file to NAME.xml.removed, because it may be the only copy of the definition. */
bool store_erase(const struct shared_mounts *shared, const char *name, char *error);

/* Returns the NUL-terminated contents of a file, to be freed, or NULL with errno. */
char *store_load(const char *path, struct stat *status);
/* Returns true if the file has exactly these contents and only root can write to it. */
bool store_file_equals(const char *path, const char *data, size_t len);
/* Atomically and durably writes a file of @guest in its directory. Sets errno on failure. */
bool store_replace(const char *path, const char *data, size_t len, const struct guest *guest,
		   char *error);

/*
 * The UEFI variables and the TPM state of a guest. They stay in libvirt's local directories, and
 * a live migration carries them. For a failover, the host of the guest keeps a copy of each
 * beside the definition on GFS2.
 *
 * They must not be on GFS2 themselves. QEMU and swtpm do not sync them, so changes would stay in
 * the page cache far longer than the copy takes. Also, libvirt refuses to migrate TPM state on
 * shared storage with swtpm 0.7, and deletes it when any host undefines the guest.
 */

enum firmware_kind { FIRMWARE_NVRAM, FIRMWARE_TPM, FIRMWARE_KINDS };

/* Sets @path to the local file. Returns false if the guest has no such file, or it is on GFS2. */
bool firmware_path(const struct shared_mounts *shared, const char *xml, enum firmware_kind kind,
		   char *path);
/* Fails if a firmware file of the guest is on GFS2. */
bool firmware_check(const struct shared_mounts *shared, const char *xml, char *error);
/* Updates the copies in @directory. Sets errno on failure. */
bool firmware_save(const struct shared_mounts *shared, const char *directory,
		   const struct guest *guest, const char *xml, char *error);
/* Restores a local file from its copy; without @overwrite, only if it is missing or empty. */
bool firmware_restore(const struct shared_mounts *shared, const char *directory,
		      const struct guest *guest, const char *xml, enum firmware_kind kind,
		      bool overwrite, char *error);

/*
 * Detects stale disks from the image files. QEMU switches a disk to another image before libvirt or
 * this daemon can record the change, so any stored definition may be stale after a failure.
 * However, the image that a guest last wrote to is newer than its backing files and overlays.
 */

/* Maximum number of directory entries per filesystem to search for overlays. */
#define IMAGES_SEARCH_MAX	10000

/* Checks that all backing files are on GFS2, including those named only in image headers. */
bool images_are_shared(const struct shared_mounts *shared, const char *xml, char *error);
/*
 * Fails if guest @name and a listed guest use the same image and one of them writes to it, unless
 * both mark it as shareable.
 */
bool images_are_exclusive(const struct shared_mounts *shared, const char *name, const char *xml,
			  char *error);
/*
 * Runs disks_check(), firmware_check() and images_are_shared() before guest @name boots. Also fails
 * if a writable image has a newer backing file, or a newer overlay on a shared filesystem.
 */
bool images_check_boot(const struct shared_mounts *shared, const char *name, const char *xml,
		       char *error);
/*
 * Records that QEMU had the images of @live open at @time, by advancing their mtime. An image is
 * updated if one of its backing files is newer, or if the definition has @changed: a block commit
 * leaves a newer overlay behind.
 */
void images_mark_current(const char *live, const struct timespec *time, bool changed);

#endif
