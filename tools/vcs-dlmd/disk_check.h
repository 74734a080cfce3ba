/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The check that all nodes in a lockspace use the same disk, and not a copy of it (safety.rst, D4).
 *
 * Comparing identifiers or contents does not work: a shared disk may have a different serial number
 * on each node, and a copy of an unchanging filesystem is identical to the original. Only a new
 * write proves that a disk is shared. So a node that wants to mount reads the disk marker, asks the
 * nodes that have the filesystem mounted to write a new marker, and verifies that the marker on its
 * own disk has changed.
 *
 * The messages are exchanged in the health group, before the node joins the lockspace's group. A
 * refused mount therefore never stops the lockspace on the other nodes.
 */
#ifndef DLMD_DISK_CHECK_H
#define DLMD_DISK_CHECK_H

#include <libvcs.h>
#include <sys/types.h>

/* The disk of a local lockspace. */
struct lockspace_disk {
	const char *ls_name;
	/* The filesystem's block device, or 0 if the lockspace has no GFS2 filesystem. */
	dev_t device;
	/*
	 * True once the disk has passed the check. This node then writes markers to the disk for
	 * other nodes that want to mount.
	 */
	bool admitted;
	struct lockspace_disk *next;
};

/* Initialize the disk check. @wake must make the health thread call disk_check_send_pending(). */
void disk_check_init(const char *cluster, void (*wake)(void));

/* For the lockspace threads */

/*
 * Begin or continue the check of @disk; this may block on the disk. Returns -EAGAIN while the check
 * is in progress, 0 once @disk is admitted, or an error (already logged) that must fail the mount.
 */
int disk_check_poll(struct lockspace_disk *disk);
/*
 * Record @disk as verified without checking it, because the previous daemon has done so or the
 * lockspace has no filesystem.
 */
void disk_check_add_admitted_disk(struct lockspace_disk *disk);
/* Unregister @disk, and abort its check if one is in progress. */
void disk_check_remove_disk(struct lockspace_disk *disk);

/* For the health thread */

/* Discard all requests and answers. An unfinished local check begins again. */
void disk_check_start_recovery(const struct vcs_change *change);
/* Handle a message of the health group. @member is the sender's index in the member list. */
void disk_check_receive(size_t member, const void *data, size_t len);
/* Send the pending messages. Returns false if the caller must retry later. */
bool disk_check_send_pending(struct vcs_listener *listener);
/* Return true if marker writes for other nodes' mounts have made no progress for WRITE_HUNG_MS. */
bool disk_check_write_is_hung(void);
/* Return the ID of a node that delays a local mount because its vcs-dlmd is not running, or 0. */
uint32_t disk_check_get_node_without_daemon(void);

#endif
