/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A listed guest has one file, vcs-guests/NAME.xml at the root of the filesystem of its first disk.
 * It is libvirt's definition, after one line of comment with what outlives the table. Only the
 * host of the guest writes it.
 */
#ifndef GUESTD_STORE_H
#define GUESTD_STORE_H

#include <sys/stat.h>
#include "node.h"
#include "filesystems.h"

#define STORE_DIR	"vcs-guests"

/* On how many filesystems is its file? 1 if only a broken one may have it. Sets @path. */
int store_find(const struct shared_mounts *shared, const char *name, char *path);
/* Fills in the files of @scan, and what it has left out. False: a folder cannot be read. */
bool store_scan(const struct shared_mounts *shared, struct host_scan *scan, char *error);
/* The definition, to be freed, and in @header its first line; NULL with @error. */
char *store_read(const struct shared_mounts *shared, const char *name, struct guest *header,
		 char *error);
/* The text of the files of all other guests, to be freed; NULL without memory. */
char *store_read_others(const struct shared_mounts *shared, const char *name);
/*
 * Sets @directory to where the file is; else to its place on @root, which may be NULL. With
 * @is_new there must be no file.
 */
bool store_locate(const struct shared_mounts *shared, const char *root, const char *name,
		  bool is_new, char *directory, char *error);
/* Would store_write() change nothing? */
bool store_is_current(const char *directory, const struct guest *guest, const char *xml);
bool store_write(const char *directory, const struct guest *guest, const char *xml, bool is_new,
		 char *error);
/*
 * Overwrites only the first line, in place, which also works on a full filesystem. Best effort:
 * the callers are already reporting a failed save, and are retried.
 */
void store_update_header(const struct shared_mounts *shared, const struct guest *guest);
/* After a power cut this host trusts its libvirt, which does not sync its rename. */
void store_sync_libvirt(void);
/* It stays as NAME.xml.removed: it may be the only copy of the definition. */
bool store_erase(const struct shared_mounts *shared, const char *name, char *error);

/* Reads a file, to be freed, with a NUL after it. Returns NULL with errno. */
char *store_load(const char *path, struct stat *status);
/* Has the file exactly these contents, and can only root write to it? */
bool store_file_equals(const char *path, const char *data, size_t len);
/* Atomically and durably writes a file of @guest in its directory. Sets errno on failure. */
bool store_replace(const char *path, const char *data, size_t len, const struct guest *guest,
		   char *error);

#endif
