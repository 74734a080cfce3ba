// SPDX-License-Identifier: GPL-2.0-only
/* Copies UEFI variables and TPM state between libvirt's local files and GFS2. */
#include <fcntl.h>
#include "domain_xml.h"

#define SWTPM_DIRECTORY	"/var/lib/libvirt/swtpm"

/* Falls back to the default path, because libvirt 9.0 shows no NVRAM path for a stopped guest. */
static char *nvram_path(xmlDoc *doc)
{
	return xml_query(doc, "/domain/os/nvram/source/@file") ?:
	       xml_query(doc, "/domain/os/nvram[not(source)]") ?:
	       xml_query(xml_find(doc, "/domain[os/@firmware = 'efi']"),
			 "concat('" VIRT_NVRAM_DIR "/', name, '_VARS.fd')");
}

static char *tpm_path(xmlDoc *doc)
{
	xmlNode *backend = xml_find(doc, "/domain/devices/tpm/backend[@type = 'emulator']");
	bool is_old = xml_find(backend, "self::*[@version = '1.2']");

	if (xml_find(backend, "source[@type = 'file']"))
		return xml_query(backend, "source/@path");
	if (xml_find(backend, "source"))
		return xml_query(backend, is_old ? "concat(source/@path, '/tpm-00.permall')" :
						   "concat(source/@path, '/tpm2-00.permall')");
	return xml_query(backend, is_old ?
			 "concat('" SWTPM_DIRECTORY "/', /domain/uuid, '/tpm1.2/tpm-00.permall')" :
			 "concat('" SWTPM_DIRECTORY "/', /domain/uuid, '/tpm2/tpm2-00.permall')");
}

char *firmware_path(const char *xml, enum firmware_kind kind)
{
	DEFINE_XML(doc, xml);

	return kind == FIRMWARE_NVRAM ? nvram_path(doc) : tpm_path(doc);
}

char *firmware_local_path(const struct shared_mounts *shared, const char *xml,
			  enum firmware_kind kind)
{
	autofree char *path = firmware_path(xml, kind);

	return path && !shared_mount_point_of(shared, path) ? take_ptr(path) : NULL;
}

static char *path_of_copy(const char *directory, const struct guest *guest, enum firmware_kind kind)
{
	return format("%s/%s.%s", directory, guest->uuid, kind == FIRMWARE_NVRAM ? "nvram" : "tpm");
}

bool firmware_check_not_on_gfs2(const struct shared_mounts *shared, const char *xml, char *error)
{
	for (enum firmware_kind kind = 0; kind < FIRMWARE_KINDS; kind++) {
		autofree char *path = firmware_path(xml, kind);

		if (path && shared_mount_point_of(shared, path))
			return set_error(error,
					 "%s is on GFS2, where a host failure loses unsynced firmware state: move it to local storage (vcs-guestd keeps a copy on GFS2)",
					 path);
	}
	return true;
}

static bool save_file(const char *local, const char *copy, const struct guest *guest, char *error)
{
	autofree char *directory = directory_of(local);
	struct stat status;
	autofree char *data = store_read_file(local, &status);

	/* The file is created at the guest's first start. */
	if (!data)
		return errno == ENOENT || set_error(error, "cannot read %s: %m", local);
	if (!status.st_size || store_file_equals(copy, data, status.st_size))
		return true;
	/* QEMU and swtpm never sync the file. */
	file_sync(local);
	file_sync(directory);
	return store_replace_file(copy, data, status.st_size, guest, error);
}

bool firmware_save(const struct shared_mounts *shared, const char *directory,
		   const struct guest *guest, const char *xml, char *error)
{
	for (enum firmware_kind kind = 0; kind < FIRMWARE_KINDS; kind++) {
		autofree char *local = firmware_local_path(shared, xml, kind);
		autofree char *copy = path_of_copy(directory, guest, kind);

		if (local && !save_file(local, copy, guest, error))
			return false;
	}
	return true;
}

bool firmware_import_nvram(const char *source, const char *directory, const struct guest *guest,
			   char *error)
{
	autofree char *copy = path_of_copy(directory, guest, FIRMWARE_NVRAM);
	autofree char *real = realpath(source, NULL);
	struct stat status;
	autofree char *data = real ? store_read_file(real, &status) : NULL;

	if (!data)
		return errno == ENOENT || set_error(error, "cannot read %s: %m", source);
	return !status.st_size || store_create_file(copy, data, status.st_size, guest, error);
}

/* Writes in place, because a paused QEMU may have the file open. */
static bool write_local_file(const char *local, const char *data, size_t len)
{
	autofree char *directory = copy_string(local);
	struct stat owner;

	/* QEMU and swtpm must be able to enter the directories, whatever the umask. */
	for (char *slash = directory; (slash = strchr(slash + 1, '/')); *slash = '/') {
		*slash = '\0';
		if (!mkdir(directory, 0711))
			chmod(directory, 0711);
	}

	const char *parent = dirname(directory);
	autoclose int fd = file_open(O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK, "%s", local);

	if (fd < 0)
		return false;
	errno = ENOSPC;	/* for a short write */
	return !stat(parent, &owner) && !fchown(fd, owner.st_uid, owner.st_gid) &&
	       write(fd, data, len) == (ssize_t)len && !ftruncate(fd, len) && !fsync(fd) &&
	       file_sync(parent);
}

bool firmware_restore(const struct shared_mounts *shared, const char *directory,
		      const struct guest *guest, const char *xml, enum firmware_kind kind,
		      bool overwrite, char *error)
{
	autofree char *local = firmware_local_path(shared, xml, kind);
	autofree char *copy = path_of_copy(directory, guest, kind);
	struct stat status;

	if (!local || (!overwrite && !stat(local, &status) && status.st_size))
		return true;

	autofree char *data = store_read_file(copy, &status);

	if (!data)
		return errno == ENOENT || set_error(error, "cannot read %s: %m", copy);
	return write_local_file(local, data, status.st_size) ||
	       set_error(error, "cannot write %s: %m", local);
}
