/* SPDX-License-Identifier: GPL-2.0-only */
/* The hook that libvirt calls before it starts any QEMU process. */
#ifndef GUESTD_HOOK_H
#define GUESTD_HOOK_H

/* The daemon tries to start a domain with this name, to verify that libvirt calls the hook. */
#define HOOK_PROBE		"vcs-guestd-probe"
#define HOOK_PROBE_ANSWER	"this is only a test, and it has passed"

/* @operation is libvirt's hook operation. Returns the exit status; 0 allows the operation. */
int hook_run(const char *name, const char *operation);

#endif
