/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The UEFI variables and the TPM state of a guest. They stay in libvirt's local directories, and
 * a live migration carries them. For a failover, the host of the guest keeps a copy of each
 * beside the definition on GFS2.
 *
 * They must not be on GFS2 themselves. QEMU and swtpm do not sync them, so changes would stay in
 * the page cache far longer than the copy takes. Also, libvirt refuses to migrate TPM state on
 * shared storage with swtpm 0.7, and deletes it when any host undefines the guest.
 */
#ifndef GUESTD_FIRMWARE_H
#define GUESTD_FIRMWARE_H

#include "filesystems.h"
#include "guest_list.h"

enum firmware_kind { FIRMWARE_NVRAM, FIRMWARE_TPM, FIRMWARE_KINDS };

/* Sets @path to the local file. Returns false if the guest has no such file, or it is on GFS2. */
bool firmware_path(const struct shared_mounts *shared, const char *xml, enum firmware_kind kind,
		   char *path);
/* Fails if one of the files is on GFS2. */
bool firmware_check(const struct shared_mounts *shared, const char *xml, char *error);
/* Updates the copies in @directory. Sets errno on failure. */
bool firmware_save(const struct shared_mounts *shared, const char *directory,
		   const struct guest *guest, const char *xml, char *error);
/* Restores a local file from its copy; without @overwrite, only if it is missing or empty. */
bool firmware_restore(const struct shared_mounts *shared, const char *directory,
		      const struct guest *guest, const char *xml, enum firmware_kind kind,
		      bool overwrite, char *error);

#endif
