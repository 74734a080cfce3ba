/* SPDX-License-Identifier: GPL-2.0-only */
/* libvirt calls this before it starts any QEMU, whoever has asked for one. */
#ifndef GUESTD_HOOK_H
#define GUESTD_HOOK_H

/* The daemon tries to start a guest of this name, to see that libvirt calls the hook. */
#define HOOK_PROBE		"vcs-guestd-probe"
#define HOOK_PROBE_ANSWER	"this is only a test, and it has passed"

/* @operation: libvirt's word. Returns the exit status: 0 lets it go on. */
int hook_run(const char *name, const char *operation);

#endif
