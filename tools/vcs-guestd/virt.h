/* SPDX-License-Identifier: GPL-2.0-only */
/* libvirt headers, paths and error reporting. */
#ifndef GUESTD_VIRT_H
#define GUESTD_VIRT_H

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include "error.h"

#define VIRT_URI	"qemu:///system"
#define VIRT_CONFIG_DIR	"/etc/libvirt/qemu"	/* persistent definitions */
#define VIRT_STATE_DIR	"/run/libvirt/qemu"	/* live definitions */

/* Copies this thread's last libvirt error to @error. Returns false. */
static inline bool set_virt_error(char *error)
{
	return set_error(error, "libvirt: %s", virGetLastErrorMessage());
}

#endif
