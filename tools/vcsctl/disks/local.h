/* SPDX-License-Identifier: GPL-2.0-only */
/* Checks whether a disk is in use, and whether this node has applied the disk list. */
#ifndef VCSCTL_DISKS_LOCAL_H
#define VCSCTL_DISKS_LOCAL_H

#include "vcsctl/config/conf.h"

/*
 * Returns true if the disk is mounted or held by another device, such as an active logical volume.
 * If the disk's paths cannot be listed, the disk is assumed to be in use.
 */
bool disk_is_in_use(const char *wwid);
/*
 * Returns true if this node is ready for the next change of the disk list in @conf. A node that
 * does not use reservation fencing is always ready. Any other node is ready when:
 *
 * - the kernel has the same disk list,
 * - this node's key is registered on each disk that is active or being added, and
 * - no disk that is being removed is in use.
 */
bool disk_list_is_applied(const struct conf *conf);

#endif
