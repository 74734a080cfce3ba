/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A round of the group. The oldest member tells the table to those that have joined. A daemon that
 * has restarted counts as one of these. If all have joined, the table is empty.
 *
 * A member that has a table changes it only when the round finishes: a round may become void.
 */
#ifndef GUESTD_ROUND_H
#define GUESTD_ROUND_H

#include "table.h"

struct nodeids {
	size_t nr;
	uint32_t ids[2 * HOSTS_MAX];
};

struct round {
	uint64_t number;	/* 0: none is under way */
	uint64_t time;
	bool listens;		/* this member needs the table */
	bool tells;		/* this member has words left to send */
	unsigned int place;	/* of the next of them: hosts, then guests */
	struct nodeids members, left, failed;
};

void round_start(struct round *round, struct table *table, const struct vcs_group_change *change);
/* The next word, while round.tells; round_told() when it is sent. */
void round_word(struct round *round, const struct table *table, struct word *word);
void round_told(struct round *round, const struct word *word);
/* True: this member is done. */
bool round_hear(struct round *round, struct table *table, const struct word *word);
void round_finish(struct round *round, struct table *table);

#endif
