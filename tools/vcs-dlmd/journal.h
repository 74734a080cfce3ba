/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Journal recovery that the DLM and GFS2 do not handle on their own. Only the lockspace's thread
 * calls these functions, except for journal_map_show().
 *
 * One node replays the journals of failed nodes. GFS2 on the other nodes finds the journals busy
 * and retries each second. To avoid that delay, the replaying node sends MSG_ALL_REPLAYED when the
 * replay is complete.
 */
#ifndef DLMD_JOURNAL_H
#define DLMD_JOURNAL_H

#include <libvcs.h>
#include <stdio.h>

/* Progress of replaying the journals of all failed nodes in the current recovery. */
struct journal {
	struct vcs_listener *listener;
	uint64_t recovery_seq;
	/* The local mount is blocked, and MSG_WAITING_FOR_ALL has not been sent yet. */
	bool mount_blocked;
	bool has_waiters;		/* other members are waiting for MSG_ALL_REPLAYED */
	bool recovered;			/* the local GFS2 found all journals replayed */
	bool all_replayed;		/* a member has sent MSG_ALL_REPLAYED */
};

void journal_start_recovery(struct journal *journal, uint64_t recovery_seq);
void journal_receive(struct journal *journal, const void *data, size_t len);
/* Send the pending messages. Returns false if the caller must retry later. */
bool journal_send_pending(struct journal *journal);

/*
 * Whether the daemon must replay the orphaned journals before it starts the DLM. The value returns
 * to REPLAY_NOT_NEEDED once the DLM no longer has to wait for that replay. If the recovery is
 * aborted earlier, only REPLAY_REQUIRED carries over to the next recovery.
 */
enum replay_need {
	REPLAY_NOT_NEEDED,
	REPLAY_PREFERRED,	/* GFS2's own replay could be skipped, or could deadlock */
	/* The DLM has lost a failed member's journal ID, or a first mount's replay has failed. */
	REPLAY_REQUIRED,
};

enum replay_result {
	REPLAY_NOT_TRIED,
	REPLAY_FAILED,
	REPLAY_SUCCEEDED,
};

/*
 * An orphaned journal is a journal that no live node uses. During a recovery, the DLM does not know
 * which node has which journal. If a node fails at that time, GFS2 does not replay that node's
 * journal. So each member sends the ID of its own journal, and the daemon replays all other
 * journals before it starts the local DLM. Until then, no lock of a failed node is granted.
 *
 * GFS2 reads the journal index only at mount time. If a journal is missing from that index, for
 * example because the journal was added later, GFS2 waits forever for that journal to be replayed.
 * A spectator mount has the same problem. Journal IDs are derived from DLM slots, which are
 * allocated from 1 upwards, so the wait can happen only after a filesystem has had more members
 * than journals. A member that has seen more members than journals sends MSG_EXCESS_MEMBERS in
 * every recovery. All members then act as if the DLM did not know the journal IDs.
 *
 * If a member's replay fails, the member sends that result to the group, and thereby asks the other
 * members to replay. Every member then tries once and sends its own result, even if it has already
 * started its DLM. Replaying after the local DLM has started is safe, because the requester holds
 * up the DLM's recovery: it keeps its own DLM stopped until it has all results. If the replay has
 * failed on all members, those whose DLM is still stopped retry periodically, and send a new result
 * once a retry succeeds.
 *
 * Each result also states whether the sender's GFS2 has resumed locking since the last node failure
 * that the DLM reported to GFS2. If locking has resumed, GFS2's control lock lists no journal that
 * still needs a replay, and losing the lock's value block is harmless.
 */
struct orphans {
	const char *cluster;
	const char *ls_name;
	struct vcs_listener *listener;
	/* Number of journals that the filesystem had at mount time, or 0 if unknown. */
	unsigned int journals;
	bool seen_excess;	/* the member count has exceeded @journals at some time */
	bool seen_failure;	/* some member has failed since this node joined */
	enum replay_need need;
	/* The fields below are reset for each recovery. */
	struct vcs_recovery_id recovery;
	bool jids_requested;	/* some member needs the journal IDs of all members */
	bool jid_sent;
	size_t nr_unreported;	/* members that have not yet sent their journal ID */
	uint64_t used;		/* bitmap of the reported journal IDs */
	bool ready;		/* some member has reported that its GFS2 can replay journals */
	enum replay_result result;	/* result of the local daemon's replay */
	/* If @result is REPLAY_FAILED, the error message, which is a string constant. */
	const char *error;
	/* If @result is REPLAY_FAILED, the earliest time of the next attempt. */
	uint64_t retry_at_ms;
	bool has_resumed;	/* the local GFS2 had resumed locking when this recovery began */
	bool results_requested;	/* some member has asked all members for a replay result */
	bool result_sent;
	size_t nr_missing_results;
	bool any_succeeded;	/* some member has reported REPLAY_SUCCEEDED */
	bool any_resumed;	/* some member has reported that its GFS2 resumed locking */
	bool unsent_excess;	/* MSG_EXCESS_MEMBERS must still be sent */
	bool excess_members;	/* a member has sent MSG_EXCESS_MEMBERS */
};

/* Read the journal count from disk, before GFS2 reads its index. Returns false on a disk error. */
bool orphans_read_journal_count(struct orphans *orphans);
void orphans_start_recovery(struct orphans *orphans, const struct vcs_change *change);
/* Request the journal IDs of all members. Returns true once all have arrived. */
bool orphans_request_journal_ids(struct orphans *orphans);
/*
 * Return true if this node has not yet tried to replay the orphaned journals in this recovery, and
 * either this node or another member needs that replay.
 */
bool orphans_should_replay(const struct orphans *orphans);
/* Replay every journal that no member uses, and store the outcome in @orphans->result. */
void orphans_replay(struct orphans *orphans);
/* After a failed replay, return true if the filesystem, disk or kernel rules out any replay. */
bool orphans_replay_is_unsupported(const struct orphans *orphans);
/* Call gfs2_mark_journals_clean() for the bitmap @jids, and log the outcome. */
void orphans_mark_replayed_journals_clean(const struct orphans *orphans, uint64_t jids);
/*
 * Return true if the local replay has failed and this node must keep waiting for its peers: either
 * some members have not reported their result yet, or no member has succeeded.
 */
bool orphans_need_peer_replay(const struct orphans *orphans);
/*
 * Return true if all replay results have arrived, and at least one member's GFS2 has resumed
 * locking.
 */
bool orphans_gfs2_resumed_on_any_node(const struct orphans *orphans);
/*
 * Ask all members to replay the orphaned journals. The caller must keep the DLM stopped while
 * orphans_peer_replay_is_pending() returns true.
 */
void orphans_request_peer_replay(struct orphans *orphans);
/* Return true if a replay by all members was requested, and some results are still missing. */
bool orphans_peer_replay_is_pending(const struct orphans *orphans);
/* Return true if all members have tried the replay, and the local retry interval has elapsed. */
bool orphans_should_retry_replay(const struct orphans *orphans);
void orphans_receive(struct orphans *orphans, const void *data, size_t len);
/*
 * Send the pending messages. Returns false if the caller must retry later. @is_gfs2 is false if
 * GFS2 did not create the local lockspace, which may still share its name with a peer's filesystem.
 */
bool orphans_send_pending(struct orphans *orphans, bool is_gfs2);

/*
 * The GFS2 journal ID of each member of a lockspace.
 *
 * vcsctl uses the IDs to distinguish writes by live members from writes by a missing node. The IDs
 * cannot be requested on demand, because no group message is delivered while a fence is pending or
 * quorum is lost. So every member sends its ID whenever a node mounts. An ID does not change until
 * the unmount.
 */
struct journal_map_entry {
	/* The next three fields identify one mount. */
	uint64_t incarnation;
	uint64_t joined_seq;
	uint32_t nodeid;
	int journal;		/* journal ID, JID_NONE or JID_UNKNOWN */
};

struct journal_map {
	struct journal_map_entry entries[VCS_GROUP_MEMBERS_MAX];
	size_t nr_entries;
	bool announce_pending;
};

/* Update the map for a new recovery. Forget the journal IDs of members that left or remounted. */
void journal_map_set_members(struct journal_map *map, const struct vcs_change *change);
/* Return a bitmap of the known journal IDs of @change's failed members. Call before the update. */
uint64_t journal_map_get_failed_jids(const struct journal_map *map,
				     const struct vcs_change *change);
/* Return true if every member has sent its journal ID, so that none can take another journal. */
bool journal_map_is_complete(const struct journal_map *map);
/* Send the local journal ID, @journal, to all members. Returns false if the caller must retry. */
bool journal_map_send_jid(struct journal_map *map, struct vcs_listener *listener, int journal);
void journal_map_receive(struct journal_map *map, uint32_t nodeid, const void *data, size_t len);
/* Print "journal LOCKSPACE INCARNATION ID" for each known ID; -1 means no journal. */
void journal_map_show(const struct journal_map *map, const char *lockspace, FILE *out);

#endif
