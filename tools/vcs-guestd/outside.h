/* SPDX-License-Identifier: GPL-2.0-only */
/* What a node needs of the world. The daemon has these functions, and the model has its own. */
#ifndef GUESTD_OUTSIDE_H
#define GUESTD_OUTSIDE_H

#include "node.h"

enum verdict {
	VERDICT_YES,
	VERDICT_NO,
	VERDICT_UNKNOWN,	/* the table has no such guest */
};

/* As vcs_group_send() and vcs_group_done(). */
int outside_send(struct node *node, uint64_t round, const struct word *word);
void outside_done(struct node *node, uint64_t round);
/* Copies the job. node_worked() follows later, unless this returns false. */
bool outside_work(struct node *node, const struct job *job);
/* To an ask of ask.h. @text says why not. */
void outside_answer(struct node *node, int id, enum verdict verdict, const char *text);
/* An entry of the table has changed. One of the two may be a free place. */
void outside_changed(struct node *node, const struct guest *before, const struct guest *guest);

#endif
