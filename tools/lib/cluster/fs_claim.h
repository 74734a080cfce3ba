/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A claim gives one process a shared GFS2 filesystem to itself (safety.rst, D6).
 *
 * The claimant joins the group of the filesystem's lockspace, but at VCS_LEVEL_USER, which no
 * manager of the DLM uses. The core rejects a listener whose level differs from its group's, so
 * claims and mounts exclude each other in the agreed order. A new group starts only with quorum,
 * and after all pending fences. Among several claimants, the oldest member wins.
 */
#ifndef LIB_FS_CLAIM_H
#define LIB_FS_CLAIM_H

#include <libvcs.h>
#include "lib/disk/gfs2_super.h"

#define CLAIM_REASON_MAX	512
/*
 * A claim ends shortly after the program or mount that it was taken for, so a mount or another
 * claim waits this long before it is refused.
 */
#define CLAIM_GRACE_MS		2000

struct fs_claim {
	struct vcs_listener *listener;
	/* The claimant must stop writing, and only then call fs_claim_release(). */
	bool lost;
	uint32_t holder;	/* node ID of the oldest member, or 0 until the group has started */
	bool is_local;
	char reason[CLAIM_REASON_MAX];	/* why fs_claim_take() has failed, with the remedy */
};

/*
 * Claim the filesystem @super on @device. Gives up after a few seconds. Set @self_fence if the
 * caller cannot stop the writes when the claim is lost.
 *
 * If the process exits without fs_claim_release(), this node is fenced.
 */
[[nodiscard]] bool fs_claim_take(struct fs_claim *claim, dev_t device,
				 const struct gfs2_super *super, bool self_fence);
/* Serve the group for up to @ms, or until @fd is readable. Returns true in the second case. */
bool fs_claim_poll(struct fs_claim *claim, int fd, int ms);
void fs_claim_release(struct fs_claim *claim);
/* Returns the ID of a node that has claimed the filesystem @name, or 0. */
uint32_t fs_claim_find_holder(const char *cluster, const char *name);

/*
 * While the returned descriptor is open in any process, fs_claim_is_overridden() is true for
 * @device on this node. Returns -1 and sets errno on failure.
 */
int fs_claim_override(dev_t device);
bool fs_claim_is_overridden(dev_t device);

#endif
