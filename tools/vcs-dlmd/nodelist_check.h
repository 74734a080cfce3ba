/* SPDX-License-Identifier: GPL-2.0-only */
/* Checks, before a lockspace is joined, that no node was deleted from the nodelist by hand. */
#ifndef DLMD_NODELIST_CHECK_H
#define DLMD_NODELIST_CHECK_H

/*
 * Compare the kernel's nodelist with the node list that this host has saved on disk. Returns 0, or
 * an error (already logged) that must fail the mount.
 */
int nodelist_verify_and_save(const char *cluster, const char *ls_name);
/*
 * Return the number of nodes in the kernel's nodelist that are not members, or a negative error.
 * The result is 0 if the provider has no nodelist in the kernel.
 */
int nodelist_count_absent_nodes(const char *cluster);

#endif
