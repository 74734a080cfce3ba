/* SPDX-License-Identifier: GPL-2.0-only */
/* libvirt headers and paths, and helpers that format error messages of up to TEXT_SIZE bytes. */
#ifndef GUESTD_VIRT_H
#define GUESTD_VIRT_H

#include <libvirt/libvirt.h>
#include <libvirt/virterror.h>
#include <stdarg.h>
#include <stdio.h>
#include "lib/sys/text.h"
#include "guest_list.h"

/* Formats a message into @error. Always returns false, for use in "return set_error(...)". */
__attribute__((format(printf, 2, 3)))
static inline bool set_error(char *error, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(error, TEXT_SIZE, fmt, args);
	va_end(args);
	text_sanitize(error);
	return false;
}

#define VIRT_URI	"qemu:///system"
#define VIRT_CONFIG_DIR	"/etc/libvirt/qemu"	/* persistent definitions */
#define VIRT_STATE_DIR	"/run/libvirt/qemu"	/* live definitions */
#define VIRT_NVRAM_DIR	"/var/lib/libvirt/qemu/nvram"

/* Copies this thread's last libvirt error to @error. Returns false. */
static inline bool set_virt_error(char *error)
{
	return set_error(error, "libvirt: %s", virGetLastErrorMessage());
}

#endif
