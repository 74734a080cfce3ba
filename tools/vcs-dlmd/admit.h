/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The checks that vcs_dlm runs before a lockspace is used (safety.rst, K3). Each returns 0, or the
 * negative errno of the mount after it has logged the reason.
 */
#ifndef DLMD_ADMIT_H
#define DLMD_ADMIT_H

/* Waits while this node is joining the cluster. */
[[nodiscard]] int admit_lockspace(const char *cluster, const char *name);
/* No other node can confirm that the disk is the shared one (safety.rst, D7). */
[[nodiscard]] int admit_unconfirmed_disk(const char *cluster, const char *name);
[[nodiscard]] int admit_confirmed_disk(const char *cluster, const char *name);

#endif
