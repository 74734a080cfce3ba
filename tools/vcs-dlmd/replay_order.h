/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The order in which the survivors of a failure try to replay a journal. This file does no I/O.
 *
 * GFS2 on every survivor tries to lock the journal as soon as the DLM reports the end of its
 * recovery, and the first to succeed replays it. The lowest node ID coordinates the DLM's barriers
 * and leaves the last one first, so it would replay the journals of all filesystems. The survivors
 * therefore delay the DLM's report, except for one that depends on the filesystem.
 *
 * The order affects only speed. Every survivor still tries, and the journal's lock decides.
 */
#ifndef DLMD_REPLAY_ORDER_H
#define DLMD_REPLAY_ORDER_H

#include <libvcs.h>

/* Longer than the members of a lockspace usually take to notice that the last barrier is open. */
#define REPLAY_STEP_MS	50

/*
 * Return how long the local GFS2 should wait after the DLM's recovery for @change. @ls_id is the
 * cluster-wide ID of the lockspace, which is a hash of its name.
 */
unsigned int replay_delay_ms(const struct vcs_change *change, uint32_t ls_id,
			     bool can_replay);

#endif
