/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The journal of a filesystem that withdraws. This node keeps its locks until another node has
 * replayed the journal: they protect data that is only there. GFS2 asks for the replay itself, but
 * the DLM forwards only the first request of a filesystem. Since Linux 6.18 the DLM sees to it.
 *
 * The journals of the dead. GFS2 on one node replays them; on the others it finds them busy, and
 * looks again after a second. The node that has replayed them tells the others at once.
 *
 * For the thread of the lockspace.
 */
#ifndef DLMD_JOURNAL_H
#define DLMD_JOURNAL_H

#include <libvcs.h>
#include "handover.h"

/* There are no more journals in use than nodes. */
#define JOURNAL_BIT(number)	(1ull << (number) % VCS_GROUP_MEMBERS_MAX)

struct journal {
	const char *cluster;
	const char *ls_name;
	struct vcs_group *group;
	bool requested;			/* this node has asked for a replay, in this round */
	unsigned int nr_requests;	/* how often, */
	uint64_t requested_ms;		/* and when last */
	bool accepted;			/* GFS2 of another node has taken that on */
	bool replayed;			/* another node has done it */
	uint64_t requesters;		/* a bit for each member that has asked, in this round */
	/* A bit for each journal: */
	uint64_t replaying;		/* this node was asked to replay it */
	uint64_t unsent_accepted;	/* GFS2 here has taken that on, */
	uint64_t unsent_replayed;	/* or has done it, and this node has not said so yet */
	/* In this round, about the journals of all dead nodes: */
	uint64_t recovery_seq;
	bool mount_blocked;		/* a mount here waits until they are replayed: see dlm.h */
	bool has_waiters;		/* other members wait for that */
	bool recovered;			/* GFS2 here has seen that they are replayed, */
	bool all_replayed;		/* or a member has said so */
};

/* A round has begun. */
void journal_start_recovery(struct journal *journal, uint64_t recovery_seq);
/*
 * Has another node replayed the journal of this one? If not, the others are asked, again and again:
 * one that is mounting cannot do it yet. True as well if all @nr_members have asked: then the next
 * node that mounts replays all journals.
 */
bool journal_request_replay(struct journal *journal, size_t nr_members);
/* Have the others been asked ten times, and does GFS2 of none of them know the journal? */
bool journal_request_timed_out(const struct journal *journal);
/* GFS2 on this node has replayed some, and is no longer at others. */
void journal_note_results(struct journal *journal, uint64_t replayed, uint64_t skipped);
/* @member: the sender, by its place among the members. */
void journal_receive(struct journal *journal, size_t member, const void *data,
		     size_t len);
/* False: a message could not be sent. Call it again later. */
bool journal_send(struct journal *journal);
/* What outlives a round. */
void journal_transfer(struct journal *journal, struct handover *h);

#endif
