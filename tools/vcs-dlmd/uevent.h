/* SPDX-License-Identifier: GPL-2.0-only */
/* What the kernel says of lockspaces, and of filesystems that use them. */
#ifndef DLMD_UEVENT_H
#define DLMD_UEVENT_H

#include <stdbool.h>
#include <stdint.h>

/* What happens to a lockspace. */
struct uevent_ops {
	void (*join)(const char *ls_name);
	void (*leave)(const char *ls_name);
	void (*withdraw)(const char *ls_name);
	/* @success: false if another node is at it, or it has failed. */
	void (*replay_done)(const char *ls_name, uint32_t jid, bool success);
};

/* A descriptor to poll; -1, and logged. */
int uevent_open(void);
/* Of @cluster. False: some were lost. */
bool uevent_dispatch(int fd, const char *cluster, const struct uevent_ops *ops);

#endif
