/* SPDX-License-Identifier: GPL-2.0-only */
/* Uevents of DLM lockspaces and of the GFS2 filesystems that use them. */
#ifndef DLMD_UEVENT_H
#define DLMD_UEVENT_H

#include <stdbool.h>
#include <stdint.h>

struct uevent_ops {
	void (*join)(const char *ls_name);
	void (*leave)(const char *ls_name);
	void (*withdraw)(const char *ls_name);
	/*
	 * Called when GFS2 has tried to replay a journal. @success is false if the replay failed or
	 * another node is performing it.
	 */
	void (*replay_done)(const char *ls_name, bool success);
};

/* Return a descriptor to poll, or -1 after logging an error. */
int uevent_open(void);
/* Dispatch the pending uevents that concern @cluster. Returns false if some were lost. */
bool uevent_dispatch(int fd, const char *cluster, const struct uevent_ops *ops);

#endif
