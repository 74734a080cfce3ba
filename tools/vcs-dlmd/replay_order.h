/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The order in which the survivors of a failure try to replay a journal. This file does no I/O.
 *
 * GFS2 on every survivor tries to lock the journal as soon as the DLM reports the end of its
 * recovery, and the first survivor to get the lock replays the journal. The node with the lowest ID
 * coordinates the DLM's recovery barriers and is the first to pass the final barrier, so that node
 * would replay the journals of all filesystems. To spread the work, the lockspace ID selects one
 * survivor, and all others delay the DLM's notification of GFS2.
 *
 * The order affects only speed. Every survivor still tries, and the journal's lock ensures that
 * only one replays at a time.
 */
#ifndef DLMD_REPLAY_ORDER_H
#define DLMD_REPLAY_ORDER_H

#include <libvcs.h>

/*
 * Step between the survivors' replay delays. Must exceed the usual time difference with which
 * members finish DLM recovery.
 */
#define REPLAY_STEP_MS	50

/*
 * Return how long the local GFS2 should wait after the DLM's recovery for @change. @ls_id is the
 * cluster-wide ID of the lockspace, which is a hash of its name.
 */
unsigned int replay_delay_ms(const struct vcs_change *change, uint32_t ls_id,
			     bool can_replay);

#endif
