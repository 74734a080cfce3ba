/* SPDX-License-Identifier: GPL-2.0-only */
/* The daemon's end of lib/guestd.h. A client is known by its descriptor. */
#ifndef GUESTD_SERVER_H
#define GUESTD_SERVER_H

#include "job.h"

/* A descriptor to poll; -1, and logged: another daemon runs, or there is no socket. */
int clients_open(void);
/* @order: what all jobs have in common. */
void clients_serve(struct node *node, const struct job_order *order);
/* The job of a client has ended. */
void clients_worked(struct node *node, const struct job_order *order);

/* The table in words, for vcsctl and for the log. */

void show_change(const struct table *table, const struct guest *before, const struct guest *guest);

#endif
