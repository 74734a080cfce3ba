/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Each listed guest has a file vcs-guests/NAME.xml at the root of the filesystem of its first disk.
 * The file has a one-line header with the persistent part of the guest's entry, followed by the
 * domain XML. Only the guest's host writes it.
 */
#ifndef GUESTD_STORE_H
#define GUESTD_STORE_H

#include <sys/stat.h>
#include "node.h"
#include "filesystems.h"

#define STORE_DIR	"vcs-guests"

/* Sets @path and returns the number of copies. An I/O error counts as 1 if there is no copy. */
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
/* Syncs the definitions of libvirt, which this host relies on after a power failure. */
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

#endif
