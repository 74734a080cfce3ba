// SPDX-License-Identifier: GPL-2.0-only
/* Group messages that coordinate the replay of GFS2 journals among lockspace members. */
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "dlm.h"
#include "journal.h"

/* Message types. Those of plock_sync.c have lower numbers. */
enum {
	MSG_REPLAY_REQUEST = 16,
	MSG_REPLAY_DONE,
	MSG_WAITING_FOR_ALL,
	MSG_ALL_REPLAYED,
	MSG_REPLAY_ACCEPTED,
};

#define REQUEST_RETRY_MS	1000
#define REQUEST_LIMIT		10

struct journal_msg {
	uint64_t type;
	uint64_t number;	/* journal ID, or recovery_seq in messages about all journals */
};

static bool journal_send_msg(struct journal *journal, uint64_t type, uint64_t number)
{
	struct journal_msg msg = { .type = type, .number = number };

	return !vcs_group_send(journal->group, 0, &msg, sizeof(msg));
}

void journal_start_recovery(struct journal *journal, uint64_t recovery_seq)
{
	journal->recovery_seq = recovery_seq;
	journal->mount_blocked = false;
	journal->has_waiters = false;
	journal->recovered = false;
	journal->all_replayed = false;
	journal->requested = false;
	journal->nr_requests = 0;
	journal->accepted = false;
	journal->requesters = 0;
}

static void journal_send_request(struct journal *journal)
{
	journal->requested = journal_send_msg(journal, MSG_REPLAY_REQUEST,
					      gfs2_get_jid(journal->cluster, journal->ls_name));
	journal->requested_ms = now_ms();
	if (journal->requested && ++journal->nr_requests == REQUEST_LIMIT + 1)
		log_text(LOG_WARNING,
			 "%s: no other node has replayed the local journal: if a mount hangs on another node, reboot this one",
			 journal->ls_name);
}

bool journal_request_replay(struct journal *journal, size_t nr_members)
{
	uint64_t all = nr_members < VCS_GROUP_MEMBERS_MAX ? (1ull << nr_members) - 1 : UINT64_MAX;

	if (!journal->requested || now_ms() - journal->requested_ms >= REQUEST_RETRY_MS)
		journal_send_request(journal);
	return journal->replayed || journal->requesters == all;
}

bool journal_request_timed_out(const struct journal *journal)
{
	return journal->nr_requests >= REQUEST_LIMIT && !journal->accepted && !journal->replayed &&
	       now_ms() - journal->requested_ms >= REQUEST_RETRY_MS;
}

void journal_note_results(struct journal *journal, uint64_t replayed, uint64_t skipped)
{
	journal->unsent_replayed |= journal->replaying & replayed;
	journal->replaying &= ~skipped;
	journal->has_waiters |= replayed && !journal->all_replayed;
}

void journal_receive(struct journal *journal, size_t member, const void *data,
		     size_t len)
{
	const struct journal_msg *msg = data;
	int local_jid;

	if (len != sizeof(*msg) || msg->type < MSG_REPLAY_REQUEST)
		return;
	if (msg->type == MSG_WAITING_FOR_ALL || msg->type == MSG_ALL_REPLAYED) {
		if (msg->number != journal->recovery_seq)
			return;
		journal->all_replayed |= msg->type == MSG_ALL_REPLAYED;
		journal->has_waiters = !journal->all_replayed;
		return;
	}
	local_jid = gfs2_get_jid(journal->cluster, journal->ls_name);
	if (msg->type == MSG_REPLAY_DONE) {
		journal->replaying &= ~JOURNAL_BIT(msg->number);
		journal->replayed |= journal->requested && (int)msg->number == local_jid;
	} else if (msg->type == MSG_REPLAY_ACCEPTED) {
		journal->accepted |= (int)msg->number == local_jid;
	} else if (msg->type == MSG_REPLAY_REQUEST) {
		journal->requesters |= 1ull << member;
		if ((int)msg->number != local_jid &&
		    gfs2_start_replay(journal->cluster, journal->ls_name, msg->number)) {
			journal->replaying |= JOURNAL_BIT(msg->number);
			journal->unsent_accepted |= JOURNAL_BIT(msg->number);
		}
	}
}

bool journal_send(struct journal *journal)
{
	uint32_t jid;

	if (journal->mount_blocked &&
	    !journal_send_msg(journal, MSG_WAITING_FOR_ALL, journal->recovery_seq))
		return false;
	journal->mount_blocked = false;
	if (journal->has_waiters && journal->recovered &&
	    !journal_send_msg(journal, MSG_ALL_REPLAYED, journal->recovery_seq))
		return false;
	journal->has_waiters &= !journal->recovered;
	for (jid = 0; jid < VCS_GROUP_MEMBERS_MAX; jid++) {
		if (journal->unsent_accepted & JOURNAL_BIT(jid) &&
		    !journal_send_msg(journal, MSG_REPLAY_ACCEPTED, jid))
			return false;
		journal->unsent_accepted &= ~JOURNAL_BIT(jid);
		if (!(journal->unsent_replayed & JOURNAL_BIT(jid)))
			continue;
		if (!journal_send_msg(journal, MSG_REPLAY_DONE, jid))
			return false;
		journal->replaying &= ~JOURNAL_BIT(jid);
		journal->unsent_replayed &= ~JOURNAL_BIT(jid);
	}
	return true;
}

void journal_transfer(struct journal *journal, struct handover *h)
{
	TRANSFER(h, journal->replayed);
	TRANSFER(h, journal->replaying);
	TRANSFER(h, journal->unsent_replayed);
}
