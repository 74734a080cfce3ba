/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Replays journals of dead nodes, as GFS2 itself would: its kernel code can do so only when it may
 * use locks again. Pure but for the disk and the memory.
 *
 * Nobody else writes to the blocks that this writes. A node gives up a lock after its journal has,
 * on the disk, a revoke for each block under that lock. So what is left to replay was locked by the
 * dead node until its end, and nobody gets a lock while this runs. Two nodes may do this at the
 * same time: both write the same.
 */
#ifndef DLMD_REPLAY_H
#define DLMD_REPLAY_H

#include "lib/gfs2_disk.h"

struct replay_stats {
	unsigned int journals;	/* that were not clean */
	unsigned int blocks;
};

/*
 * All journals but those in @used, a bit for each. Calls @disk->progress after each piece of work.
 * NULL; or what is wrong with one, and nothing was written of that, unless the disk failed
 * meanwhile: then it may be done again.
 */
const char *gfs2_replay_unused(struct disk *disk, uint64_t used, struct replay_stats *stats);

#endif
