/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * On reload, the daemon saves its entire state in one memory file and execs the installed binary,
 * which loads either the whole state or nothing. There is never a moment without a daemon, and no
 * state file on disk that could be missing, stale or truncated.
 *
 * The same code saves and loads the state: both daemons call handover_save_or_restore() for each
 * field, in the same order.
 */
#ifndef DLMD_HANDOVER_H
#define DLMD_HANDOVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

struct handover {
	FILE *file;
	bool saving;
	/* True once a save or load has failed. All later loads then return zeros. */
	bool failed;
};

/* Record the executable's path. Call this early, before an upgrade can replace the file. */
void handover_init(void);

void handover_save_or_restore(struct handover *h, void *data, size_t len);
#define SAVE_OR_RESTORE(h, variable) handover_save_or_restore(h, &(variable), sizeof(variable))

/* Create the memory file for saving the state. Returns false after logging an error. */
bool handover_open_save(struct handover *h);
/*
 * Exec the installed binary, passing it @fds. A dry run first checks that the binary can load the
 * state. Returns only on failure, which is logged; the current daemon then keeps running.
 */
void handover_exec(struct handover *h, const char *cluster, const int *fds, size_t nr_fds);

/* Prepare to load the state from @fd, which the previous daemon passed on the command line. */
void handover_open_load(struct handover *h, int fd);
/* Return true if every field was loaded and no data is left over. */
bool handover_is_fully_read(struct handover *h);

#endif
