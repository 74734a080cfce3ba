// SPDX-License-Identifier: GPL-2.0-only
/* See journal.h. */
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "dlm.h"
#include "journal.h"

/* Types of messages. The types of posix.c have lower numbers. */
enum {
	REPLAY = 16,
	REPLAYED,
	SEEK_ALL,
	ALL_REPLAYED,
	KNOWN,
};

#define AGAIN_MS	1000	/* then the others are asked again */
#define MANY		10

struct message {
	uint64_t what;
	uint64_t number;	/* of a journal; or of the round, if it is about all */
};

static bool tell(struct journal *journal, uint64_t what, uint64_t number)
{
	struct message message = { .what = what, .number = number };

	return !vcs_group_send(journal->group, 0, &message, sizeof(message));
}

void journal_start(struct journal *journal, uint64_t round)
{
	journal->round = round;
	journal->seeks = false;
	journal->sought = false;
	journal->done = false;
	journal->all_replayed = false;
	journal->asked = false;
	journal->asks = 0;
	journal->known = false;
	journal->askers = 0;
}

static void ask(struct journal *journal)
{
	journal->asked = tell(journal, REPLAY, dlm_journal(journal->cluster, journal->space));
	journal->asked_ms = now_ms();
	if (journal->asked && ++journal->asks == MANY + 1)
		log_text(LOG_WARNING,
			 "%s: no other node has replayed its journal: if a mount hangs there, restart this one",
			 journal->space);
}

bool journal_is_replayed(struct journal *journal, size_t members)
{
	uint64_t all = members < VCS_GROUP_MEMBERS_MAX ? (1ull << members) - 1 : UINT64_MAX;

	if (!journal->asked || now_ms() - journal->asked_ms >= AGAIN_MS)
		ask(journal);
	return journal->replayed || journal->askers == all;
}

bool journal_is_overdue(const struct journal *journal)
{
	return journal->asks >= MANY && !journal->known && !journal->replayed &&
	       now_ms() - journal->asked_ms >= AGAIN_MS;
}

void journal_done(struct journal *journal, uint64_t replayed, uint64_t skipped)
{
	journal->tell_replayed |= journal->replays & replayed;
	journal->replays &= ~skipped;
	journal->sought |= replayed && !journal->all_replayed;
}

void journal_message(struct journal *journal, size_t member, const void *data,
		     size_t len)
{
	const struct message *message = data;
	int own;

	if (len != sizeof(*message) || message->what < REPLAY)
		return;
	if (message->what == SEEK_ALL || message->what == ALL_REPLAYED) {
		if (message->number != journal->round)
			return;
		journal->all_replayed |= message->what == ALL_REPLAYED;
		journal->sought = !journal->all_replayed;
		return;
	}
	own = dlm_journal(journal->cluster, journal->space);
	if (message->what == REPLAYED) {
		journal->replays &= ~JOURNAL_BIT(message->number);
		journal->replayed |= journal->asked && (int)message->number == own;
	} else if (message->what == KNOWN) {
		journal->known |= (int)message->number == own;
	} else if (message->what == REPLAY) {
		journal->askers |= 1ull << member;
		if ((int)message->number != own &&
		    dlm_replay(journal->cluster, journal->space, message->number)) {
			journal->replays |= JOURNAL_BIT(message->number);
			journal->tell_known |= JOURNAL_BIT(message->number);
		}
	}
}

bool journal_send(struct journal *journal)
{
	uint32_t number;

	if (journal->seeks && !tell(journal, SEEK_ALL, journal->round))
		return false;
	journal->seeks = false;
	if (journal->sought && journal->done && !tell(journal, ALL_REPLAYED, journal->round))
		return false;
	journal->sought &= !journal->done;
	for (number = 0; number < VCS_GROUP_MEMBERS_MAX; number++) {
		if (journal->tell_known & JOURNAL_BIT(number) && !tell(journal, KNOWN, number))
			return false;
		journal->tell_known &= ~JOURNAL_BIT(number);
		if (!(journal->tell_replayed & JOURNAL_BIT(number)))
			continue;
		if (!tell(journal, REPLAYED, number))
			return false;
		journal->replays &= ~JOURNAL_BIT(number);
		journal->tell_replayed &= ~JOURNAL_BIT(number);
	}
	return true;
}

void journal_pass(struct journal *journal, struct handover *h)
{
	PASS(h, journal->replayed);
	PASS(h, journal->replays);
	PASS(h, journal->tell_replayed);
}
