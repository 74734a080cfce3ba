/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Orphaned journals are those that no live node uses. During recovery the DLM does not know which
 * node has which journal, so if another node fails then, GFS2 would skip its replay. Instead, the
 * members exchange their journal IDs, and the daemon replays all other journals before it starts
 * the local DLM. Until then, no lock of a failed node is granted.
 *
 * GFS2 reads the journal index only at mount time. It waits forever for the replay of a journal
 * that was added later, or that a spectator lacks. DLM slots are numbered from 1, so this can
 * happen only after a filesystem has had more members than journals. A member that has seen such an
 * excess reports it in every recovery, and the journal IDs are then treated as unknown.
 */
#ifndef DLMD_ORPHANS_H
#define DLMD_ORPHANS_H

#include <libvcs.h>

struct orphans {
	const char *cluster;
	const char *ls_name;
	struct vcs_group *group;
	unsigned int journals;	/* lower bound on those known to GFS2; 0 if unknown */
	bool seen_excess;	/* there have been more members than @journals */
	/* In the current recovery: */
	uint64_t recovery_seq;
	bool jids_requested;	/* some member needs the journal IDs of all members */
	bool jid_sent;
	size_t nr_unreported;	/* members whose journal ID is still missing */
	uint64_t used;		/* bitmap of the reported journal IDs */
	bool ready;		/* GFS2 on a reporting member can replay journals */
	bool unsent_excess;	/* MSG_EXCESS_MEMBERS is pending */
	bool excess_members;	/* a member has sent MSG_EXCESS_MEMBERS */
};

/* Call before joining the group, and so before GFS2 reads its index. Fails on a disk error. */
bool orphans_count_journals(struct orphans *orphans);
void orphans_start_recovery(struct orphans *orphans, const struct vcs_group_change *change);
/* Request the journal IDs of all members. Returns true once all have arrived. */
bool orphans_query_jids(struct orphans *orphans);
/* Replay every journal that no member has reported. A failure is fatal. */
void orphans_replay(struct orphans *orphans);
/* The same for journals that GFS2 can replay too; after an error they are left to GFS2. */
void orphans_try_replay(struct orphans *orphans);
/* @replaying is the bitmap of journals that the local GFS2 may be replaying for other members. */
void orphans_receive(struct orphans *orphans, uint64_t replaying, const void *data, size_t len);
/* Returns false if a message could not be sent; call it again later. */
bool orphans_send(struct orphans *orphans);

#endif
