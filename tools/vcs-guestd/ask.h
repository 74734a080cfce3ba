/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Questions that the table decides: those of libvirt's hook, and those of people. Each becomes a
 * word, and gets its outside_answer() when that word has come back.
 */
#ifndef GUESTD_ASK_H
#define GUESTD_ASK_H

#include "outside.h"

/* @id: not 0. @kind: WORD_STARTS, WORD_REMOVE, or WORD_PREFER with @prefer. */
void ask_begin(struct node *node, int id, enum word_kind kind, const char *name, uint32_t prefer);
/* The next start of this guest is that of an incoming migration. Returns the verdict on it. */
enum verdict ask_expect(struct node *node, const char *name);

/* For node.c. */
void ask_serve(struct node *node);
void ask_heard(struct node *node, uint64_t tag, bool taken);

#endif
