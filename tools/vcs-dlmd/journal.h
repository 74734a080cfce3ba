/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Journal recovery that the DLM and GFS2 do not handle on their own. Only the lockspace's thread
 * calls these functions.
 *
 * A withdrawing filesystem keeps its locks until another node has replayed its journal, because the
 * locks protect data that exists only there. GFS2 requests the replay itself, but the DLM forwards
 * only the first such request of a filesystem. Since Linux 6.18 the DLM handles this.
 *
 * One node replays the journals of failed nodes. GFS2 on the other nodes finds them busy and
 * retries after a second, so the replaying node notifies them as soon as it has finished.
 */
#ifndef DLMD_JOURNAL_H
#define DLMD_JOURNAL_H

#include <libvcs.h>
#include "handover.h"

/* No more journals are in use than there are nodes. */
#define JOURNAL_BIT(number)	(1ull << (number) % VCS_GROUP_MEMBERS_MAX)

struct journal {
	const char *cluster;
	const char *ls_name;
	struct vcs_group *group;
	bool requested;			/* replay of the local journal, in this recovery */
	unsigned int nr_requests;
	uint64_t requested_ms;		/* time of the last request */
	bool accepted;			/* GFS2 on another node has started the replay */
	bool replayed;			/* another node has completed the replay */
	uint64_t requesters;		/* members that requested a replay in this recovery */
	/* Bitmaps of the journals that other members asked this node to replay: */
	uint64_t replaying;
	uint64_t unsent_accepted;	/* MSG_REPLAY_ACCEPTED is pending */
	uint64_t unsent_replayed;	/* MSG_REPLAY_DONE is pending */
	/* The journals of all failed nodes, in the current recovery: */
	uint64_t recovery_seq;
	bool mount_blocked;		/* MSG_WAITING_FOR_ALL is pending */
	bool has_waiters;		/* other members wait for the replay */
	bool recovered;			/* the local GFS2 has seen all of them replayed */
	bool all_replayed;		/* a member has sent MSG_ALL_REPLAYED */
};

void journal_start_recovery(struct journal *journal, uint64_t recovery_seq);
/*
 * Return true once another node has replayed the local journal. Until then, repeat the request
 * periodically, because a node that is still mounting cannot serve it. Also returns true if all
 * members have made a request; the next node to mount then replays all journals.
 */
bool journal_request_replay(struct journal *journal, size_t nr_members);
/* Return true if no other node has accepted any of the last ten requests. */
bool journal_request_timed_out(const struct journal *journal);
/* Record the journals that the local GFS2 has replayed, and those that it has skipped. */
void journal_note_results(struct journal *journal, uint64_t replayed, uint64_t skipped);
/* @member is the sender's index in the member list. */
void journal_receive(struct journal *journal, size_t member, const void *data,
		     size_t len);
/* Returns false if a message could not be sent; call it again later. */
bool journal_send(struct journal *journal);
/* Hand over the state that outlives a recovery. */
void journal_transfer(struct journal *journal, struct handover *h);

#endif
