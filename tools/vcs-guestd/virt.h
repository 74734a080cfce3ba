/* SPDX-License-Identifier: GPL-2.0-only */
/* What all users of libvirt in this daemon share. */
#ifndef GUESTD_VIRT_H
#define GUESTD_VIRT_H

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include "error.h"

#define VIRT_URI	"qemu:///system"
#define VIRT_FOLDER	"/etc/libvirt/qemu"	/* of its definitions */
#define VIRT_STATE	"/run/libvirt/qemu"	/* the live definitions */

/* With libvirt's words for the last error of this thread. Returns false. */
static inline bool virt_fail(char *trouble)
{
	return fail(trouble, "libvirt: %s", virGetLastErrorMessage());
}

#endif
