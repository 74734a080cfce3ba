/* SPDX-License-Identifier: GPL-2.0-only */
/* Detects writers on a cluster's GFS2 filesystems from their journals on disk. */
#ifndef VCSCTL_JOURNAL_ACTIVITY_H
#define VCSCTL_JOURNAL_ACTIVITY_H

#include <limits.h>
#include <linux/gfs2_ondisk.h>
#include "journal_peers.h"

/* Enough for a writer that syncs. */
#define JOURNAL_WATCH_SHORT_S	2
/* GFS2 commits for all other writers every 30 seconds by default. */
#define JOURNAL_WATCH_LONG_S	35

struct journal_watch {
	const char *cluster;
	/* Only a filesystem with unclean journals is watched for more than the short time. */
	unsigned int seconds;
	/* Which peers may write; NULL for none. */
	const struct cluster_snapshot *snapshot;
	/* Optional. Receives { "FILESYSTEM": whether its journals were located }. */
	json_t *found;
};

/* Each string is empty if there is no such finding. A lock table is "CLUSTER:FILESYSTEM". */
struct journal_activity {
	/* The lock table of a filesystem on which a journal of no known peer has advanced. */
	char active[GFS2_LOCKNAME_LEN];
	unsigned int journal;
	/* A live peer whose journal is unknown, and may be that one; 0 if there is none. */
	uint32_t possible_owner;
	/* The same for a journal that is unclean: its owner has it mounted, or has crashed. */
	char unclean[GFS2_LOCKNAME_LEN];
	/* A device, such as "dm-3", that fails a read or does not respond for 30 seconds. */
	char unreadable[NAME_MAX + 1];
};

/*
 * Watch all of the cluster's filesystems that this host can read, mounted or
 * not. The journal of a local mount is ignored. If one of them is active, the
 * other findings are incomplete.
 *
 * Returns 0 or a negative errno.
 */
int journal_activity_find(const struct journal_watch *watch, struct journal_activity *activity);

#endif
