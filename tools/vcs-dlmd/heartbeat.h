/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Disk heartbeats prove that this node is still running, even if it has no filesystem I/O. On the
 * other side of a partition, vcsctl looks for these heartbeats before accepting a manual override
 * such as "vcsctl fence confirm" (safety.rst, "Manual overrides"). The heartbeats are written only
 * while the node is inquorate or another node is missing. These functions never wait for a disk.
 */
#ifndef DLMD_HEARTBEAT_H
#define DLMD_HEARTBEAT_H

/* Register or unregister a filesystem for disk heartbeats. Removal ignores unknown names. */
void heartbeat_add_disk(const char *ls_name);
void heartbeat_remove_disk(const char *ls_name);
/* Start or stop the heartbeats, as the cluster's state requires. Call this about once a second. */
void heartbeat_update(const char *cluster);

#endif
