/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A daemon that is told to restart hands all that it knows to the program that is installed now,
 * and becomes it by exec(): one piece of memory, whole or not at all. Nothing is kept anywhere
 * else. So there is no moment without a daemon, and no file that could be missing, old or full.
 *
 * The same lines write the state and read it: handover_transfer() is called for each part of it, in
 * the same order by both programs.
 */
#ifndef DLMD_HANDOVER_H
#define DLMD_HANDOVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct handover {
	FILE *file;
	bool saving;
	bool failed;	/* something could not be written, or was not there: zeros were read */
};

/* Before all else: the path of this program. Another one may be there later. */
void handover_init(void);

void handover_transfer(struct handover *h, void *data, size_t len);
#define TRANSFER(h, variable) handover_transfer(h, &(variable), sizeof(variable))

/* For the one that hands over. False, and logged: no memory. */
bool handover_open_save(struct handover *h);
/*
 * Becomes the program that is installed, which keeps the descriptors @fds. That program has to read
 * the state in a trial before. Returns, and has logged why, if it cannot: this one goes on.
 */
void handover_exec(struct handover *h, const char *cluster, const int *fds,
		   size_t nr_fds);

/* For the one that takes over: @fd is what it was given on its command line. */
void handover_open_load(struct handover *h, int fd);
/* Was all of it there, and nothing else? */
bool handover_is_complete(struct handover *h);

#endif
