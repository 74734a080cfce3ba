/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * User-space replay of the journals of failed nodes. The daemon replays a journal itself when GFS2
 * would not do so until after the DLM has started granting locks again.
 *
 * The replay cannot conflict with filesystem writes on other nodes. A node releases a lock only
 * after it has written a revoke record to its journal for every block under that lock. So the
 * failed node held the locks of all blocks that remain to be replayed, and no lock is granted
 * during the replay. Two nodes may replay concurrently, because both write the same data.
 */
#ifndef DLMD_GFS2_REPLAY_H
#define DLMD_GFS2_REPLAY_H

#include "lib/gfs2_disk.h"

struct replay_stats {
	unsigned int journals;	/* number of journals that were dirty */
	unsigned int blocks;
};

/*
 * Replay all journals except those in the bitmap @used. Returns NULL or an error message. Nothing
 * is written for an invalid journal. After a disk error, the replay can safely be repeated.
 */
const char *gfs2_replay_unused_journals(struct disk *disk, uint64_t used,
					struct replay_stats *stats);
/*
 * Mark the journals in the bitmap @jids clean without replaying them. They must have been replayed
 * completely, and not used since. Returns NULL or an error message.
 */
const char *gfs2_mark_journals_clean(struct disk *disk, uint64_t jids, struct replay_stats *stats);

#endif
