/* SPDX-License-Identifier: GPL-2.0-only */
/* What the files of the libvirt driver share. */
#ifndef GUESTD_VIRT_H
#define GUESTD_VIRT_H

#include <dirent.h>
#include <libgen.h>
#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include "lib/sys/array.h"
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "vcs-guestd/guestd.h"

#define VIRT_URI	"qemu:///system"
#define VIRT_CONFIG_DIR	"/etc/libvirt/qemu"	/* persistent definitions */
#define VIRT_STATE_DIR	"/run/libvirt/qemu"	/* live definitions */
#define VIRT_NVRAM_DIR	"/var/lib/libvirt/qemu/nvram"

/* The daemon tries to start a domain with this name, to verify that libvirt calls the hook. */
#define HOOK_PROBE		"vcs-guestd-probe"
/* The hook rejects HOOK_PROBE with this text, which libvirt includes in its error message. */
#define HOOK_PROBE_TOKEN	"vcs-hook-probe-ok"

DEFINE_RELEASE(DIR *, closedir)

/* Copies this thread's last libvirt error to @error. Returns false. */
static inline bool set_virt_error(char *error)
{
	return set_error(error, "libvirt: %s", virGetLastErrorMessage());
}

[[nodiscard]] static inline char *directory_of(const char *path)
{
	autofree char *copy = copy_string(path);

	return copy_string(dirname(copy));
}

#endif
