/* SPDX-License-Identifier: GPL-2.0-only */
/* Detecting writers on a cluster's GFS2 filesystems from their on-disk journals. */
#ifndef VCSCTL_JOURNAL_ACTIVITY_H
#define VCSCTL_JOURNAL_ACTIVITY_H

#include <jansson.h>
#include <limits.h>
#include <linux/gfs2_ondisk.h>
#include <stdbool.h>
#include <stdint.h>

struct cluster_snapshot {
	/* Dumps from the kernel. */
	json_t *cluster, *members, *groups;
	/* From journal_ids_query(). */
	json_t *journal_ids;
};

struct journal_peers {
	/* Bitmap of the journals that belong to live peers. */
	uint64_t journals;
	/* A live peer that has the filesystem mounted with an unknown journal; 0 if none. */
	uint32_t unidentified_node;
	/* Number of additional journals that may be active without indicating a rogue writer. */
	unsigned int tolerated;
};

/*
 * Query the local vcs-dlmd for the journal IDs of the filesystems that are mounted here. Returns
 * { "FILESYSTEM INCARNATION": ID }, which is empty if the daemon does not reply.
 */
json_t *journal_ids_query(void);

/* Whether @nodeid is another member that is sending heartbeats. */
bool snapshot_has_live_peer(const struct cluster_snapshot *snapshot, int64_t nodeid);
/* The lockspace name of an entry of @groups, or NULL if its group is not a lockspace. */
const char *group_lockspace(const json_t *member);

/* Watch time that is long enough to detect a writer that calls fsync(). */
#define JOURNAL_WATCH_SHORT_S	2
/* Watch time for a writer that never syncs: GFS2 commits every 30 seconds by default. */
#define JOURNAL_WATCH_LONG_S	35

struct journal_watch {
	const char *cluster;
	/* Watch time for filesystems with unclean journals; the others get the short time. */
	unsigned int seconds;
	/* Identifies the peers that are allowed to write; NULL if none is. */
	const struct cluster_snapshot *snapshot;
	/* Optional. Receives { "FILESYSTEM": whether its journals were located }. */
	json_t *found;
};

/* Each string is empty if there is no such finding. A lock table is "CLUSTER:FILESYSTEM". */
struct journal_activity {
	/* Lock table of a filesystem in which @journal has advanced and has no known owner. */
	char active[GFS2_LOCKNAME_LEN];
	unsigned int journal;
	/* A live peer whose journal ID is unknown, and which may own @journal; 0 if none. */
	uint32_t possible_owner;
	/* Lock table of a filesystem with an unclean journal that has no known owner. */
	char unclean[GFS2_LOCKNAME_LEN];
	/* A device, such as "dm-3", that fails a read or does not respond for 30 seconds. */
	char unreadable[NAME_MAX + 1];
};

/*
 * Watch all of the cluster's filesystems that this host can read, mounted or not. The journal of a
 * local mount is ignored. If an active filesystem is found, the other findings are incomplete.
 * Returns 0 or a negative errno.
 */
int journal_activity_find(const struct journal_watch *watch, struct journal_activity *activity);

#endif
