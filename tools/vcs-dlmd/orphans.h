/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Journals that no living node uses. While the DLM recovers, it has forgotten which node has which
 * journal. It cannot have GFS2 replay that of a node that dies then, and GFS2 would go on without.
 * So the members tell each other which journals they use, and this program replays all others
 * before it starts the DLM of this node: until then no node gets a lock that a dead one had.
 *
 * GFS2 reads the list of journals once, at the mount. It waits for ever for the replay of a journal
 * that was added later, or that a spectator does not have. The DLM numbers the members from 1, so
 * that happens only after a filesystem has had more members than journals: it is outgrown. A member
 * that has seen this says so in each round. Then the DLM counts as one that has forgotten.
 *
 * For the thread of the lockspace.
 */
#ifndef DLMD_ORPHANS_H
#define DLMD_ORPHANS_H

#include <libvcs.h>

struct orphans {
	const char *cluster;
	const char *ls_name;
	struct vcs_group *group;
	unsigned int journals;	/* GFS2 here knows at least so many; 0: it cannot be known */
	bool seen_excess;	/* more members than that */
	/* In this round: */
	uint64_t recovery_seq;
	bool jids_requested;	/* a member has to know who uses which */
	bool jid_sent;		/* this one has said it */
	size_t nr_unreported;	/* members that have not */
	uint64_t used;		/* a bit for each journal of those that have */
	bool ready;		/* GFS2 of one of them replays journals */
	bool unsent_excess;	/* this member is yet to say: the filesystem is outgrown */
	bool excess_members;	/* a member has said so */
};

/* Before this node is in the group, and so before GFS2 reads its list. False: the disk fails. */
bool orphans_count_journals(struct orphans *orphans);
void orphans_start_recovery(struct orphans *orphans, const struct vcs_group_change *change);
/* False: not all members have told yet. */
bool orphans_query_jids(struct orphans *orphans);
/* After that. Ends the program if a journal cannot be replayed. */
void orphans_replay(struct orphans *orphans);
/* The same for journals that GFS2 knows too: after an error they are left to GFS2. */
void orphans_try_replay(struct orphans *orphans);
/*
 * @replaying: a bit for each journal that GFS2 may be replaying here, as a member has asked it to.
 */
void orphans_receive(struct orphans *orphans, uint64_t replaying, const void *data, size_t len);
/* False: a message could not be sent. Call it again later. */
bool orphans_send(struct orphans *orphans);

#endif
