// SPDX-License-Identifier: GPL-2.0-only
/* Copies UEFI variables and TPM state between libvirt's local files and GFS2. */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "domain_xml.h"
#include "virt.h"

#define SWTPM_DIRECTORY	"/var/lib/libvirt/swtpm"

static const char *const suffixes[FIRMWARE_KINDS] = {
	[FIRMWARE_NVRAM] = "nvram", [FIRMWARE_TPM] = "tpm",
};

/* Falls back to the default path, because libvirt 9.0 shows no NVRAM path for a stopped guest. */
static char *nvram_path(xmlDoc *doc)
{
	return xml_query(doc, "/domain/os/nvram/source/@file") ?:
	       xml_query(doc, "/domain/os/nvram[not(source)]") ?:
	       xml_query(xml_find_node(doc, "/domain[os/@firmware = 'efi']", 0),
			 "concat('" VIRT_NVRAM_DIR "/', name, '_VARS.fd')");
}

static char *tpm_path(xmlDoc *doc)
{
	xmlNode *backend = xml_find_node(doc, "/domain/devices/tpm/backend[@type = 'emulator']", 0);
	bool is_old = xml_find_node(backend, "self::*[@version = '1.2']", 0);

	if (xml_find_node(backend, "source[@type = 'file']", 0))
		return xml_query(backend, "source/@path");
	if (xml_find_node(backend, "source", 0))
		return xml_query(backend, is_old ? "concat(source/@path, '/tpm-00.permall')" :
						   "concat(source/@path, '/tpm2-00.permall')");
	return xml_query(backend, is_old ?
			 "concat('" SWTPM_DIRECTORY "/', /domain/uuid, '/tpm1.2/tpm-00.permall')" :
			 "concat('" SWTPM_DIRECTORY "/', /domain/uuid, '/tpm2/tpm2-00.permall')");
}

bool firmware_find_local_file(const struct shared_mounts *shared, const char *xml,
			      enum firmware_kind kind, char *path)
{
	xmlDoc *doc = xml_parse(xml);
	char *found = kind == FIRMWARE_NVRAM ? nvram_path(doc) : tpm_path(doc);

	snprintf(path, PATH_MAX, "%s", found ?: "");
	free(found);
	xmlFreeDoc(doc);
	return *path && !shared_mount_point_of(shared, path);
}

bool firmware_check_not_on_gfs2(const struct shared_mounts *shared, const char *xml, char *error)
{
	char path[PATH_MAX];

	for (enum firmware_kind kind = 0; kind < FIRMWARE_KINDS; kind++)
		if (!firmware_find_local_file(shared, xml, kind, path) && *path)
			return set_error(error,
					 "%s is on GFS2, where a host failure loses unsynced firmware state: move it to local storage (vcs-guestd keeps a copy on GFS2)",
					 path);
	return true;
}

/* Syncs a local firmware file and its directory, because QEMU and swtpm never sync them. */
static void sync_local_firmware(const char *local)
{
	char directory[PATH_MAX];

	file_sync(local);
	file_sync(dirname(strcpy(directory, local)));
}

static bool save_firmware_file(const char *local, const char *copy, const struct guest *guest,
			       char *error)
{
	struct stat status;
	char *data = store_read_file(local, &status);
	bool saved = true;

	/* ENOENT is not an error, because the file is created at the guest's first start. */
	if (!data)
		return errno == ENOENT || set_error(error, "cannot read %s: %m", local);
	if (status.st_size && !store_file_equals(copy, data, status.st_size)) {
		sync_local_firmware(local);
		saved = store_replace_file(copy, data, status.st_size, guest, error);
	}
	free(data);
	return saved;
}

bool firmware_save(const struct shared_mounts *shared, const char *directory,
		   const struct guest *guest, const char *xml, char *error)
{
	char local[PATH_MAX], copy[PATH_MAX];

	for (enum firmware_kind kind = 0; kind < FIRMWARE_KINDS; kind++) {
		snprintf(copy, sizeof(copy), "%s/%s.%s", directory, guest->uuid, suffixes[kind]);
		if (firmware_find_local_file(shared, xml, kind, local) &&
		    !save_firmware_file(local, copy, guest, error))
			return false;
	}
	return true;
}

bool firmware_import_nvram(const char *source, const char *directory, const struct guest *guest,
			   char *error)
{
	char real[PATH_MAX], copy[PATH_MAX];
	struct stat status;
	char *data = realpath(source, real) ? store_read_file(real, &status) : NULL;

	if (!data)
		return errno == ENOENT || set_error(error, "cannot read %s: %m", source);
	snprintf(copy, sizeof(copy), "%s/%s.%s", directory, guest->uuid, suffixes[FIRMWARE_NVRAM]);
	bool done = !status.st_size || store_create_file(copy, data, status.st_size, guest, error);

	free(data);
	return done;
}

/* Creates the parent directories of @path with mode 0711, so that QEMU and swtpm can enter. */
static void make_parent_dirs(const char *path)
{
	char parent[PATH_MAX], *slash = strcpy(parent, path);

	while ((slash = strchr(slash + 1, '/'))) {
		*slash = '\0';
		if (!mkdir(parent, 0711))
			chmod(parent, 0711);
		*slash = '/';
	}
}

/*
 * Writes a local firmware file in place, because a paused QEMU may have the file open. The file
 * gets the same owner as its directory.
 */
static bool write_local_firmware(const char *local, const char *data, size_t len)
{
	char copy[PATH_MAX];
	const char *directory = dirname(strcpy(copy, local));
	struct stat owner;
	bool written;
	int fd;

	make_parent_dirs(local);
	fd = open(local, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
	if (fd < 0)
		return false;
	/* Preset errno, because a short write does not set it. */
	errno = ENOSPC;
	written = !stat(directory, &owner) && !fchown(fd, owner.st_uid, owner.st_gid) &&
		  write(fd, data, len) == (ssize_t)len && !ftruncate(fd, len) && !fsync(fd) &&
		  file_sync(directory);
	close(fd);
	return written;
}

bool firmware_restore(const struct shared_mounts *shared, const char *directory,
		      const struct guest *guest, const char *xml, enum firmware_kind kind,
		      bool overwrite, char *error)
{
	char local[PATH_MAX], copy[PATH_MAX], *data;
	struct stat status;
	bool restored;

	if (!firmware_find_local_file(shared, xml, kind, local) ||
	    (!overwrite && !stat(local, &status) && status.st_size))
		return true;
	snprintf(copy, sizeof(copy), "%s/%s.%s", directory, guest->uuid, suffixes[kind]);
	data = store_read_file(copy, &status);
	if (!data)
		return errno == ENOENT || set_error(error, "cannot read %s: %m", copy);
	restored = write_local_firmware(local, data, status.st_size) ||
		   set_error(error, "cannot write %s: %m", local);
	free(data);
	return restored;
}
