// SPDX-License-Identifier: GPL-2.0-only
/* See round.h. Pure. */
#include <string.h>
#include "place.h"
#include "round.h"

#define PLACES	(HOSTS_MAX + GUESTS_MAX)

static void note(struct nodeids *list, const struct vcs_group_member *members, size_t nr)
{
	for (list->nr = 0; list->nr < nr && list->nr < 2 * HOSTS_MAX; list->nr++)
		list->ids[list->nr] = members[list->nr].nodeid;
}

void round_start(struct round *round, struct table *table, const struct vcs_group_change *change)
{
	const struct vcs_group_member *m, *teller = change->members;

	*round = (struct round){ .number = change->recovery_seq, .place = PLACES };
	for (m = change->members; m < change->members + change->nr_members; m++) {
		if (m->joined)
			round->place = 0;
		if (m->joined && m->nodeid == change->local)
			round->listens = true;
		if (!m->joined && (teller->joined || m->joined_seq < teller->joined_seq))
			teller = m;
	}
	round->tells = teller->nodeid == change->local;
	if (round->listens)
		memset(table, 0, sizeof(*table));
	note(&round->members, change->members, change->nr_members);
	note(&round->left, change->left, change->nr_left);
	note(&round->failed, change->failed, change->nr_failed);
}

void round_word(struct round *round, const struct table *table, struct word *word)
{
	*word = (struct word){ .kind = WORD_END, .tag = round->number, .number = table->removals };
	for (; round->place < HOSTS_MAX + table->nr_guests; round->place++) {
		if (round->place < HOSTS_MAX && table->hosts[round->place].nodeid) {
			word->kind = WORD_HOST;
			word->number = round->place;
			word->host = table->hosts[word->number];
			return;
		}
		if (round->place >= HOSTS_MAX && *table->guests[round->place - HOSTS_MAX].name) {
			word->kind = WORD_GUEST;
			word->number = round->place - HOSTS_MAX;
			word->guest = table->guests[word->number];
			return;
		}
	}
}

void round_told(struct round *round, const struct word *word)
{
	round->place++;
	round->tells = word->kind != WORD_END;
}

bool round_hear(struct round *round, struct table *table, const struct word *word)
{
	if (word->tag != round->number)
		return false;
	if (round->listens && word->kind == WORD_HOST)
		table->hosts[word->number] = word->host;
	if (round->listens && word->kind == WORD_GUEST) {
		table->guests[word->number] = word->guest;
		table->nr_guests = word->number + 1;
	}
	if (round->listens && word->kind == WORD_END)
		table->removals = word->number;
	round->time = word->time;
	return word->kind == WORD_END;
}

void round_finish(struct round *round, struct table *table)
{
	size_t i;

	/* These come first: a node may be back within the same round. */
	for (i = 0; i < round->failed.nr; i++)
		table_depart(table, round->failed.ids[i], WHY_FAILED, round->time);
	for (i = 0; i < round->left.nr; i++)
		table_depart(table, round->left.ids[i], WHY_LEFT, round->time);
	for (i = 0; i < round->members.nr; i++)
		table_admit(table, round->members.ids[i]);
	place_all(table, round->time);
	round->number = 0;
}
