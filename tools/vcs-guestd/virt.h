/* SPDX-License-Identifier: GPL-2.0-only */
/* What all users of libvirt in this daemon share. */
#ifndef GUESTD_VIRT_H
#define GUESTD_VIRT_H

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include "error.h"

#define VIRT_URI	"qemu:///system"
#define VIRT_CONFIG_DIR	"/etc/libvirt/qemu"	/* of its definitions */
#define VIRT_STATE_DIR	"/run/libvirt/qemu"	/* the live definitions */

/* With libvirt's words for the last error of this thread. Returns false. */
static inline bool set_virt_error(char *error)
{
	return set_error(error, "libvirt: %s", virGetLastErrorMessage());
}

#endif
