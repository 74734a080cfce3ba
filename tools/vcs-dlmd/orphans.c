// SPDX-License-Identifier: GPL-2.0-only
/* See orphans.h. */
#include <stdio.h>
#include <syslog.h>
#include "lib/log.h"
#include "dlm.h"
#include "give_up.h"
#include "lib/gfs2_layout.h"
#include "orphans.h"
#include "replay.h"

/* Types of messages. The types of posix.c and journal.c have lower numbers. */
#define USES		32
#define OUTGROWN	33

static const char replays_text[] = "a node has died while GFS2 replays the journal of another";

struct message {
	uint64_t what;
	int64_t number;		/* below 0: none */
	uint64_t ready;		/* GFS2 replays journals there */
};

bool orphans_count(struct orphans *orphans)
{
	dev_t device = dlm_device(orphans->cluster, orphans->space);
	struct layout layout;
	const char *wrong;
	struct disk disk;

	if (!device)
		return true;
	if (!disk_open(&disk, device, false))
		return false;
	wrong = layout_read(&layout, &disk);
	disk_close(&disk);
	if (!wrong)
		orphans->journals = layout.nr_journals;
	else if (!layout.unreadable)
		log_text(LOG_WARNING,
			 "%s: only GFS2 can replay its journals: %s; after gfs2_jadd, mount it anew on this node",
			 orphans->space, wrong);
	return !layout.unreadable;
}

void orphans_start(struct orphans *orphans, const struct vcs_group_change *change)
{
	orphans->round = change->recovery_seq;
	orphans->wanted = false;
	orphans->told = false;
	orphans->untold = change->nr_members;
	orphans->used = 0;
	orphans->ready = false;
	if (!orphans->has_seen && orphans->journals && change->nr_members > orphans->journals) {
		orphans->has_seen = true;
		log_text(LOG_WARNING,
			 "%s: %zu nodes, and GFS2 here knows of %u journals: after gfs2_jadd, mount it anew on this node",
			 orphans->space, change->nr_members, orphans->journals);
	}
	orphans->warns = orphans->has_seen;
	orphans->outgrown = false;
}

/* Journals may be so long that this program would count as one that stands still. */
static void say_replays(void *group)
{
	vcs_group_set_waiting_for(group, "journals");
}

static const char *replay_disk(const struct orphans *orphans)
{
	struct replayed replayed;
	const char *wrong;
	struct disk disk;

	if (!disk_open(&disk, dlm_device(orphans->cluster, orphans->space), true))
		return "its disk cannot be opened for writing";
	disk.progress = say_replays;
	disk.arg = orphans->group;
	wrong = replay(&disk, orphans->used, &replayed);
	disk_close(&disk);
	vcs_group_set_waiting_for(orphans->group, "");
	if (!wrong)
		log_text(LOG_NOTICE, "%s: %u journals of dead nodes are replayed, %u blocks",
			 orphans->space, replayed.journals, replayed.blocks);
	return wrong;
}

bool orphans_are_known(struct orphans *orphans)
{
	orphans->wanted = true;
	return !orphans->untold;
}

void orphans_replay(struct orphans *orphans)
{
	const char *wrong = replay_disk(orphans);
	char text[256];

	if (wrong) {
		snprintf(text, sizeof(text),
			 "a node has died, and its journal cannot be replayed here: %s", wrong);
		give_up(orphans->space, text);
	}
}

void orphans_try_replay(struct orphans *orphans)
{
	const char *wrong = replay_disk(orphans);

	if (wrong)
		log_text(LOG_WARNING, "%s: leaving the journal replay to GFS2: %s",
			 orphans->space, wrong);
}

void orphans_message(struct orphans *orphans, uint64_t replays, const void *data, size_t len)
{
	const struct message *message = data;

	if (len != sizeof(*message))
		return;
	orphans->outgrown |= message->what == OUTGROWN;
	if (message->what != USES)
		return;
	orphans->wanted = true;
	orphans->untold--;
	orphans->ready |= message->ready;
	if (message->number >= 0 && message->number < LAYOUT_JOURNALS_MAX)
		orphans->used |= 1ull << message->number;
	/* The node of that journal has died, and others get its locks before GFS2 is done. */
	if (!orphans->untold && replays & ~orphans->used)
		give_up(orphans->space, replays_text);
}

static bool tell(const struct orphans *orphans, const struct message *message)
{
	return !vcs_group_send(orphans->group, orphans->round, message, sizeof(*message));
}

bool orphans_send(struct orphans *orphans)
{
	static const struct message outgrown = { .what = OUTGROWN };
	struct message message = { .what = USES };

	if (orphans->warns && !tell(orphans, &outgrown))
		return false;
	orphans->warns = false;
	if (!orphans->wanted || orphans->told)
		return true;
	message.number = dlm_journal(orphans->cluster, orphans->space);
	if (message.number == DLM_JOURNAL_UNKNOWN)
		give_up(orphans->space, "it cannot be known which journal this node uses");
	/* It would not end before others get locks. */
	if (dlm_replays(orphans->cluster, orphans->space))
		give_up(orphans->space, replays_text);
	message.ready = dlm_is_ready(orphans->cluster, orphans->space);
	orphans->told = tell(orphans, &message);
	return orphans->told;
}
