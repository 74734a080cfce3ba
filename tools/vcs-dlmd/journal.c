// SPDX-License-Identifier: GPL-2.0-only
/* Group messages that coordinate the replay of GFS2 journals among lockspace members. */
#include <errno.h>
#include <inttypes.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/gfs2_layout.h"
#include "lib/log.h"
#include "errors.h"
#include "gfs2.h"
#include "gfs2_replay.h"
#include "journal.h"

/* Message types. The numbers below 16 are reserved for plock_sync.c. */
enum {
	MSG_WAITING_FOR_ALL = 18,
	MSG_ALL_REPLAYED,
	MSG_JID_IN_USE = 32,
	MSG_EXCESS_MEMBERS,
	MSG_ORPHANS_REPLAYED,
	MSG_ORPHANS_NOT_REPLAYED,
	MSG_JOURNAL_ID = 48,
};

#define REPLAY_RETRY_MS		5000

struct journal_msg {
	uint64_t type;
	uint64_t recovery_seq;
};

static bool journal_send_msg(struct journal *journal, uint64_t type)
{
	struct journal_msg msg = { .type = type, .recovery_seq = journal->recovery_seq };

	return !vcs_listener_send(journal->listener, VCS_NO_RECOVERY, &msg, sizeof(msg));
}

void journal_start_recovery(struct journal *journal, uint64_t recovery_seq)
{
	journal->recovery_seq = recovery_seq;
	journal->mount_blocked = false;
	journal->has_waiters = false;
	journal->recovered = false;
	journal->all_replayed = false;
}

void journal_receive(struct journal *journal, const void *data, size_t len)
{
	const struct journal_msg *msg = data;

	if (len != sizeof(*msg) || msg->recovery_seq != journal->recovery_seq ||
	    (msg->type != MSG_WAITING_FOR_ALL && msg->type != MSG_ALL_REPLAYED))
		return;
	journal->all_replayed |= msg->type == MSG_ALL_REPLAYED;
	journal->has_waiters = !journal->all_replayed;
}

bool journal_send_pending(struct journal *journal)
{
	if (journal->mount_blocked && !journal_send_msg(journal, MSG_WAITING_FOR_ALL))
		return false;
	journal->mount_blocked = false;
	if (journal->has_waiters && journal->recovered &&
	    !journal_send_msg(journal, MSG_ALL_REPLAYED))
		return false;
	journal->has_waiters &= !journal->recovered;
	return true;
}

/* Orphaned journals */

static const char write_denied_error[] = "the kernel does not allow writes to the disk";

struct orphans_msg {
	uint64_t type;
	int64_t jid;		/* the sender's journal ID, or negative if it has none */
	union {
		/* In MSG_JID_IN_USE, nonzero if the sender's GFS2 can replay journals. */
		uint64_t ready;
		/* In a replay result, nonzero if the sender's GFS2 has resumed locking. */
		uint64_t has_resumed;
	};
};

static dev_t orphans_device(const struct orphans *orphans)
{
	return gfs2_get_device(orphans->cluster, orphans->ls_name);
}

bool orphans_read_journal_count(struct orphans *orphans)
{
	dev_t device = orphans_device(orphans);
	struct layout layout;
	const char *error;
	struct disk disk;

	if (!device)
		return true;
	if (!disk_open(&disk, device, false))
		return false;
	error = layout_read(&layout, &disk);
	disk_close(&disk);
	if (!error)
		orphans->journals = layout.nr_journals;
	else if (!layout.unreadable)
		log_text(LOG_WARNING,
			 "%s: vcs-dlmd cannot replay the journals (%s), so GFS2 must replay them; if journals were added, unmount and mount again on this node",
			 orphans->ls_name, error);
	return !layout.unreadable;
}

void orphans_start_recovery(struct orphans *orphans, const struct vcs_change *change)
{
	orphans->seen_failure |= change->nr_failed;
	if (orphans->need == REPLAY_PREFERRED)
		orphans->need = REPLAY_NOT_NEEDED;
	orphans->recovery = change->id;
	orphans->jids_requested = false;
	orphans->jid_sent = false;
	orphans->nr_unreported = change->nr_members;
	orphans->used = 0;
	orphans->ready = false;
	orphans->result = REPLAY_NOT_TRIED;
	orphans->results_requested = false;
	orphans->result_sent = false;
	orphans->nr_missing_results = change->nr_members;
	orphans->any_succeeded = false;
	orphans->any_resumed = false;
	if (!orphans->seen_excess && orphans->journals && change->nr_members > orphans->journals) {
		orphans->seen_excess = true;
		log_text(LOG_WARNING,
			 "%s: %zu nodes have mounted the filesystem, but it had only %u journals when this node mounted it; after gfs2_jadd, unmount and mount again on this node",
			 orphans->ls_name, change->nr_members, orphans->journals);
	}
	orphans->unsent_excess = orphans->seen_excess;
	orphans->excess_members = false;
}

static const char *orphans_open_disk(const struct orphans *orphans, struct disk *disk)
{
	errno = 0;
	if (disk_open(disk, orphans_device(orphans), true))
		return NULL;
	/* The disk is read-only, or the kernel lacks CONFIG_BLK_DEV_WRITE_MOUNTED. */
	if (errno == EROFS || errno == EACCES || errno == EBUSY)
		return write_denied_error;
	return errno == EAGAIN ? "no AIO context is available (sysctl fs.aio-max-nr)" :
				 "cannot open the disk for writing";
}

static const char *orphans_open_disk_and_replay(const struct orphans *orphans)
{
	const char *error, *open_error;
	struct replay_stats stats;
	struct disk disk;

	open_error = orphans_open_disk(orphans, &disk);
	/* Without permission to write, the replay still succeeds if all journals are clean. */
	if (open_error && (open_error != write_denied_error ||
			   !disk_open(&disk, orphans_device(orphans), false)))
		return open_error;
	error = gfs2_replay_unused_journals(&disk, orphans->used, &stats);
	disk_close(&disk);
	if (error && open_error)
		return open_error;
	/* Log the result, except for the first mount of a clean filesystem. */
	if (!error && (stats.journals || orphans->seen_failure || orphans->results_requested))
		log_text(LOG_NOTICE, "%s: replayed %u journal%s of failed nodes (%u block%s)",
			 orphans->ls_name, stats.journals, stats.journals == 1 ? "" : "s",
			 stats.blocks, stats.blocks == 1 ? "" : "s");
	return error;
}

void orphans_mark_replayed_journals_clean(const struct orphans *orphans, uint64_t jids)
{
	struct replay_stats stats;
	const char *error;
	struct disk disk;

	error = orphans_open_disk(orphans, &disk);
	if (!error) {
		error = gfs2_mark_journals_clean(&disk, jids, &stats);
		disk_close(&disk);
	}
	if (error)
		log_text(LOG_WARNING,
			 "%s: cannot verify on this node that the replayed journals are marked clean: %s",
			 orphans->ls_name, error);
	else if (stats.journals)
		log_text(LOG_NOTICE, "%s: marked %u journal%s clean that GFS2 had already replayed",
			 orphans->ls_name, stats.journals, stats.journals == 1 ? "" : "s");
}

bool orphans_request_journal_ids(struct orphans *orphans)
{
	orphans->jids_requested = true;
	return !orphans->nr_unreported;
}

bool orphans_should_replay(const struct orphans *orphans)
{
	return orphans->result == REPLAY_NOT_TRIED &&
	       (orphans->need != REPLAY_NOT_NEEDED || orphans->results_requested);
}

void orphans_replay(struct orphans *orphans)
{
	const char *error = orphans_open_disk_and_replay(orphans);

	if (error && (orphans->result != REPLAY_FAILED || error != orphans->error))
		log_text(LOG_WARNING, "%s: cannot replay the journals on this node: %s",
			 orphans->ls_name, error);
	/* If a retry of the replay has succeeded, send the result to the other members again. */
	if (!error)
		orphans->result_sent = false;
	orphans->error = error;
	orphans->result = error ? REPLAY_FAILED : REPLAY_SUCCEEDED;
	orphans->retry_at_ms = now_ms() + REPLAY_RETRY_MS;
}

bool orphans_replay_is_unsupported(const struct orphans *orphans)
{
	return !orphans->journals || orphans->error == write_denied_error;
}

bool orphans_need_peer_replay(const struct orphans *orphans)
{
	return orphans->result == REPLAY_FAILED &&
	       (orphans->nr_missing_results || !orphans->any_succeeded);
}

bool orphans_gfs2_resumed_on_any_node(const struct orphans *orphans)
{
	return !orphans->nr_missing_results && orphans->any_resumed;
}

void orphans_request_peer_replay(struct orphans *orphans)
{
	orphans->results_requested = true;
}

bool orphans_peer_replay_is_pending(const struct orphans *orphans)
{
	return orphans->results_requested && orphans->nr_missing_results;
}

bool orphans_should_retry_replay(const struct orphans *orphans)
{
	return !orphans->nr_missing_results && now_ms() >= orphans->retry_at_ms;
}

static void orphans_receive_result(struct orphans *orphans, const struct orphans_msg *msg)
{
	orphans->results_requested = true;
	/*
	 * Each member is counted only once: a member sends a second result (from a retry) only
	 * after the first results of all members have been delivered.
	 */
	if (orphans->nr_missing_results)
		orphans->nr_missing_results--;
	orphans->any_succeeded |= msg->type == MSG_ORPHANS_REPLAYED;
	orphans->any_resumed |= msg->has_resumed;
}

void orphans_receive(struct orphans *orphans, const void *data, size_t len)
{
	const struct orphans_msg *msg = data;

	if (len != sizeof(*msg))
		return;
	orphans->excess_members |= msg->type == MSG_EXCESS_MEMBERS;
	if (msg->type == MSG_ORPHANS_REPLAYED || msg->type == MSG_ORPHANS_NOT_REPLAYED)
		orphans_receive_result(orphans, msg);
	if (msg->type != MSG_JID_IN_USE)
		return;
	orphans->jids_requested = true;
	orphans->nr_unreported--;
	orphans->ready |= msg->ready;
	if (msg->jid >= 0 && msg->jid < LAYOUT_JOURNALS_MAX)
		orphans->used |= 1ull << msg->jid;
}

static bool orphans_send_msg(const struct orphans *orphans, const struct orphans_msg *msg)
{
	return !vcs_listener_send(orphans->listener, orphans->recovery, msg, sizeof(*msg));
}

static bool orphans_send_result(struct orphans *orphans)
{
	const struct orphans_msg msg = {
		.type = orphans->result == REPLAY_SUCCEEDED ? MSG_ORPHANS_REPLAYED :
							      MSG_ORPHANS_NOT_REPLAYED,
		.has_resumed = orphans->has_resumed,
	};

	if (!orphans->results_requested || orphans->result == REPLAY_NOT_TRIED ||
	    orphans->result_sent)
		return true;
	orphans->result_sent = orphans_send_msg(orphans, &msg);
	return orphans->result_sent;
}

bool orphans_send_pending(struct orphans *orphans, bool is_gfs2)
{
	static const struct orphans_msg excess = { .type = MSG_EXCESS_MEMBERS };
	struct orphans_msg msg = { .type = MSG_JID_IN_USE };

	if (orphans->unsent_excess && !orphans_send_msg(orphans, &excess))
		return false;
	orphans->unsent_excess = false;
	if (!orphans_send_result(orphans))
		return false;
	if (!orphans->jids_requested || orphans->jid_sent)
		return true;
	msg.jid = is_gfs2 ? gfs2_get_jid(orphans->cluster, orphans->ls_name) : JID_NONE;
	if (msg.jid == JID_UNKNOWN)
		fatal_error(orphans->ls_name, "cannot determine the local journal ID");
	msg.ready = gfs2_is_writable(orphans->cluster, orphans->ls_name);
	orphans->jid_sent = orphans_send_msg(orphans, &msg);
	return orphans->jid_sent;
}

/* The map of each member's journal ID. The caller must serialize access to the map. */

struct jid_msg {
	uint64_t type;
	int64_t journal;
};

static const struct journal_map_entry *journal_map_find(const struct journal_map *map,
							const struct vcs_group_member *member)
{
	const struct journal_map_entry *entry;

	for (entry = map->entries; entry < map->entries + map->nr_entries; entry++)
		if (entry->nodeid == member->nodeid && entry->incarnation == member->incarnation &&
		    entry->joined_seq == member->joined_seq)
			return entry;
	return NULL;
}

void journal_map_set_members(struct journal_map *map, const struct vcs_change *change)
{
	const struct journal_map old = *map;

	map->nr_entries = change->nr_members;
	for (size_t i = 0; i < change->nr_members; i++) {
		const struct vcs_group_member *member = &change->members[i];
		const struct journal_map_entry *known = journal_map_find(&old, member);

		map->entries[i] = (struct journal_map_entry){
			.incarnation = member->incarnation,
			.joined_seq = member->joined_seq,
			.nodeid = member->nodeid,
			.journal = known ? known->journal : JID_UNKNOWN,
		};
		map->announce_pending |= !known;
	}
}

uint64_t journal_map_get_failed_jids(const struct journal_map *map, const struct vcs_change *change)
{
	uint64_t jids = 0;

	for (size_t i = 0; i < change->nr_failed; i++) {
		const struct journal_map_entry *entry = journal_map_find(map, &change->failed[i]);

		if (entry && entry->journal >= 0 && entry->journal < LAYOUT_JOURNALS_MAX)
			jids |= 1ull << entry->journal;
	}
	return jids;
}

bool journal_map_is_complete(const struct journal_map *map)
{
	for (size_t i = 0; i < map->nr_entries; i++)
		if (map->entries[i].journal == JID_UNKNOWN)
			return false;
	return true;
}

bool journal_map_send_jid(struct journal_map *map, struct vcs_listener *listener, int journal)
{
	const struct jid_msg msg = { .type = MSG_JOURNAL_ID, .journal = journal };

	/* Send nothing for a lockspace without journals, such as those of LVM. */
	if (journal != JID_UNKNOWN &&
	    vcs_listener_send(listener, VCS_NO_RECOVERY, &msg, sizeof(msg)))
		return false;
	map->announce_pending = false;
	return true;
}

void journal_map_receive(struct journal_map *map, uint32_t nodeid, const void *data, size_t len)
{
	const struct jid_msg *msg = data;

	if (len != sizeof(*msg) || msg->type != MSG_JOURNAL_ID)
		return;
	for (size_t i = 0; i < map->nr_entries; i++)
		if (map->entries[i].nodeid == nodeid)
			map->entries[i].journal = msg->journal;
}

void journal_map_show(const struct journal_map *map, const char *lockspace, FILE *out)
{
	const struct journal_map_entry *entry;

	for (entry = map->entries; entry < map->entries + map->nr_entries; entry++)
		if (entry->journal != JID_UNKNOWN)
			fprintf(out, "journal %s %016" PRIx64 " %d\n", lockspace,
				entry->incarnation, entry->journal);
}
