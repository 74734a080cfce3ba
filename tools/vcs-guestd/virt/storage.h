/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The state of guests on shared storage: filesystems, guest files, firmware state and images. The
 * caller frees a "char *" result. A function that fails says why in @error, of TEXT_SIZE bytes.
 */
#ifndef GUESTD_STORAGE_H
#define GUESTD_STORAGE_H

#include <sys/stat.h>
#include "virt.h"

/* The GFS2 filesystems that this node shares with its cluster. */

struct shared_mounts {
	size_t nr;
	struct filesystem {
		dev_t dev;
		char *root;
		char *device;		/* device path, or NULL if unknown */
		bool withdrawn;
		bool unreadable;	/* reading @device failed in shared_mounts_probe() */
	} *all;
	bool has_local_locks;		/* a filesystem is mounted with "localflocks" */
};

/* Lists the mounted filesystems of @cluster ("*" for all) without accessing them. Never blocks. */
void shared_mounts_find(struct shared_mounts *shared, const char *cluster);
void shared_mounts_free(struct shared_mounts *shared);
#define DEFINE_SHARED_MOUNTS(name) \
	struct shared_mounts name __attribute__((cleanup(shared_mounts_free))) = {}
/* Opens vcs_dlm's list of the POSIX locks that failed nodes held on @dev, or returns NULL. */
FILE *shared_fs_open_failed_locks(dev_t dev);
/* Returns the mount point of the shared filesystem that contains @path, or NULL. */
const char *shared_mount_point_of(const struct shared_mounts *shared, const char *path);

/* Reads a block from each filesystem's device. May block. Fails if any filesystem has failed. */
bool shared_mounts_probe(struct shared_mounts *shared, char *error);
/* Returns true if @path is on a failed filesystem. Call shared_mounts_probe() first. */
bool path_is_on_failed_fs(const struct shared_mounts *shared, const char *path);

/*
 * Each managed guest has a guest file, vcs-guests/NAME.xml, on the filesystem of its first disk.
 * The file has a one-line header with the persistent fields of struct guest, followed by the domain
 * XML. Only the guest's host writes the file.
 *
 * This is version 1 of the format, which also covers the copies of the firmware state. The header
 * of a later version begins with "version=N". Such a guest is neither loaded nor written.
 */

#define STORE_DIR	"vcs-guests"

/*
 * Returns the path of the guest file of @name, or NULL, and counts the filesystems that have one.
 * If none has, but a lookup has failed with an I/O error, returns that path.
 */
[[nodiscard]] char *store_find_guest_file(const struct shared_mounts *shared, const char *name,
					  int *copies);
/* Fills in @scan->files and @scan->load_error. Sets @error if a directory is unreadable. */
void store_scan_guest_files(const struct shared_mounts *shared, struct host_scan *scan,
			    char *error);
/* Returns the XML of a guest file, or NULL. Sets @upgraded if the file is from 0.5.0. */
[[nodiscard]] char *store_read_guest_file(const struct shared_mounts *shared, const char *name,
					  struct guest *header, bool *upgraded, char *error);
/* Concatenates the guest files of all guests except @name. */
[[nodiscard]] char *store_read_other_guests(const struct shared_mounts *shared, const char *name);
/*
 * Returns the directory of the guest file of @name or, if there is none, STORE_DIR under @root.
 * Returns NULL if @root is NULL too, if the file has a later version, or if it exists and @is_new.
 */
[[nodiscard]] char *store_get_directory(const struct shared_mounts *shared, const char *root,
					const char *name, bool is_new, char *error);
/* Returns true if store_write_guest_file() would change nothing. */
bool store_guest_file_is_current(const char *directory, const struct guest *guest, const char *xml);
bool store_write_guest_file(const char *directory, const struct guest *guest, const char *xml,
			    bool is_new, char *error);
/*
 * Overwrites the header of the guest file in place, which works even on a full filesystem. Errors
 * are ignored, because the caller is already reporting a failed job, which will be retried.
 */
void store_update_header(const struct shared_mounts *shared, const struct guest *guest);
/*
 * Renames the guest file to NAME.xml.removed. The file is not deleted, because it may be the
 * guest's only definition.
 */
bool store_mark_guest_removed(const struct shared_mounts *shared, const char *name, char *error);

/* Returns the NUL-terminated contents of a file, or NULL with errno set. */
[[nodiscard]] char *store_read_file(const char *path, struct stat *status);
/* Returns true if the file has exactly these contents and only root can write to it. */
bool store_file_equals(const char *path, const char *data, size_t len);
/* Atomically and durably replaces @path, which belongs to @guest. Sets errno on failure. */
bool store_replace_file(const char *path, const char *data, size_t len, const struct guest *guest,
			char *error);
/* Like store_replace_file(), but succeeds without a change if @path exists. */
bool store_create_file(const char *path, const char *data, size_t len, const struct guest *guest,
		       char *error);

/*
 * Firmware state: the UEFI variables and the TPM state of a guest. The files stay in libvirt's
 * local directories, and libvirt transfers them in a live migration. For a failover, the guest's
 * host keeps a copy of each file next to the guest file on GFS2.
 *
 * The originals must not be on GFS2. QEMU and swtpm never sync these files, so a host failure would
 * lose recent changes. Also, libvirt with swtpm 0.7 refuses to migrate TPM state on shared storage,
 * and deletes that state when any host undefines the guest.
 */

enum firmware_kind : uint8_t { FIRMWARE_NVRAM, FIRMWARE_TPM, FIRMWARE_KINDS };

/* These return NULL if the guest has no such file; the second also if the file is on GFS2. */
[[nodiscard]] char *firmware_path(const char *xml, enum firmware_kind kind);
[[nodiscard]] char *firmware_local_path(const struct shared_mounts *shared, const char *xml,
					enum firmware_kind kind);
/* Starts monitoring the firmware files of the guest in @slot. May be called from any thread. */
void events_watch_firmware(const struct shared_mounts *shared, uint32_t slot, const char *name,
			   const char *xml);
[[nodiscard]]
bool firmware_check_not_on_gfs2(const struct shared_mounts *shared, const char *xml, char *error);
/* Copies the guest's local firmware files to @directory on GFS2. Sets errno on failure. */
bool firmware_save(const struct shared_mounts *shared, const char *directory,
		   const struct guest *guest, const char *xml, char *error);
/* Makes the file @source the guest's copy of its UEFI variables, unless there is a copy already. */
bool firmware_import_nvram(const char *source, const char *directory, const struct guest *guest,
			   char *error);
/* Restores a local firmware file from @directory. A nonempty file is kept unless @overwrite. */
bool firmware_restore(const struct shared_mounts *shared, const char *directory,
		      const struct guest *guest, const char *xml, enum firmware_kind kind,
		      bool overwrite, char *error);

/*
 * Detection of stale disks. QEMU switches a disk to another image before libvirt or this daemon can
 * record the change, so any stored definition may be stale after a failure. A switch can be
 * detected from the mtimes, because the image that a guest last wrote to is newer than its backing
 * files and overlays. A switch can also be detected from the POSIX locks that the failed host held,
 * because QEMU unlocks the previous image. The lock check works wherever the new image is stored.
 */

enum image_lock { IMAGE_LOCK_UNKNOWN, IMAGE_LOCKED, IMAGE_UNLOCKED };

/* Determines whether a guest on @host had the image @path locked when @host failed. */
enum image_lock image_lock_state_of_failed_host(const char *path, uint32_t host);
/*
 * A pause lock is a POSIX lock that the daemon holds on each writable image of a paused guest. QEMU
 * unlocks all images after it has written the guest's memory to another host or to a file, and
 * relocks them only on resume. Without pause locks, if the host failed in that state, the guest's
 * next host would find the images unlocked, conclude that the guest had switched to other images,
 * and refuse to start the guest.
 *
 * @slot is the guest's index in the guest list. Errors are ignored: at worst, the next host refuses
 * to start the guest.
 */
void lock_paused_guest_images(uint32_t slot, const char *live);
void unlock_paused_guest_images(uint32_t slot);

/* Maximum number of directory entries per filesystem to search for overlays. */
#define IMAGES_SEARCH_MAX	10000

/* Checks that all backing files are on GFS2, including those named only in image headers. */
[[nodiscard]]
bool images_check_on_gfs2(const struct shared_mounts *shared, const char *xml, char *error);
/*
 * Fails if guest @name shares an image with another managed guest and either guest writes to the
 * image. An image that both guests mark as shareable is allowed.
 */
[[nodiscard]]
bool images_check_exclusive(const struct shared_mounts *shared, const char *name, const char *xml,
			    char *error);
/*
 * Checks that guest @name may boot: its disks must allow a failover, its images must be on GFS2,
 * and its firmware files must not be on GFS2. Also fails if a writable image is stale, that is, has
 * a newer backing file, or a newer overlay on a shared filesystem.
 */
[[nodiscard]]
bool images_check_before_boot(const struct shared_mounts *shared, const char *name, const char *xml,
			      char *error);
/*
 * Returns true if the guest had switched to another image before @host failed, that is, @host was
 * no longer writing to an image that the guest file @xml marks as open.
 *
 * Disks that the mtime checks will reject are left to those checks, which give a better error
 * message: they can name the new image.
 */
bool images_were_replaced(const struct shared_mounts *shared, const char *name, const char *xml,
			  uint32_t host);
/*
 * Advances the mtimes of the images in @live to @time, so that the images are not mistaken for
 * stale disks. Unless @changed is set, updates only the images that are older than a backing file.
 *
 * If @changed is true (the definition has changed), updates all writable images, because a block
 * commit may have left a newer overlay behind.
 */
void images_update_mtimes(const char *live, const struct timespec *time, bool changed);

#endif
