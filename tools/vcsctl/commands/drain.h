/* SPDX-License-Identifier: GPL-2.0-only */
/* The steps of "vcsctl node drain" that free this node of everything except its guests. */
#ifndef VCSCTL_DRAIN_H
#define VCSCTL_DRAIN_H

#include "vcsctl/cli/cli.h"

#define DRAIN_LOCK	"drain"

/*
 * Name each user of GFS2 or of the cluster that would keep the drain from completing, and fail if
 * there is one. With @has_guestd, libvirt and its guests do not count. Returns an exit code.
 */
[[nodiscard]] int drain_check_users(struct vcsctl *ctl, bool has_guestd);
/* Unmount all GFS2 filesystems, or none. Returns an exit code. */
[[nodiscard]] int drain_unmount(void);

#endif
