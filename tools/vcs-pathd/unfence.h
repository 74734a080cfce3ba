/* SPDX-License-Identifier: GPL-2.0-only */
/* Unfencing: registers this node's reservation key on a disk when the node joins. */
#ifndef PATHD_UNFENCE_H
#define PATHD_UNFENCE_H

#include "lib/disk/paths.h"

enum unfence_result {
	UNFENCE_DONE,
	/* Unfencing has not succeeded yet, and has changed nothing on the disk. */
	UNFENCE_WAITING,
	/* Unfencing failed after a REGISTER was sent, so wait before retrying. */
	UNFENCE_FAILED,
};

/*
 * Register the key and reserve @disk, through the first working path in @paths. If the result is
 * not UNFENCE_DONE, @problem receives the reason.
 *
 * @device: /dev/vcs_reserve, to which the paths must have been added.
 * @is_first_disk: true if this node has not yet unfenced any other disk of this cluster.
 */
enum unfence_result disk_unfence(int device, const struct vcs_reserve_disk *disk,
				 const struct path_list *paths, bool is_first_disk,
				 char problem[VCS_RESERVE_TEXT_SIZE]);

#endif
