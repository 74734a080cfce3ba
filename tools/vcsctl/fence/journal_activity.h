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
	/* The kernel's replies to VCS_CMD_GET_CLUSTER, _GET_NODE and _GET_GROUP. */
	json_t *cluster, *members, *groups;
	/* The result of dlmd_reports_query(). */
	json_t *reports;
	/*
	 * An array of the IDs of peers that are known to be running although they are not in
	 * @members, or NULL. Their disk heartbeats are expected.
	 */
	json_t *running_peers;
};

struct journal_peers {
	/* Bitmap of the journals that belong to live peers. */
	uint64_t journals;
	/*
	 * The ID of a live peer that has the filesystem mounted, but whose journal ID is unknown.
	 * It is 0 if there is no such peer.
	 */
	uint32_t unidentified_node;
	/*
	 * Number of journals outside @journals that may be active without counting as an unknown
	 * writer. Nonzero only if the journal IDs of some live peers are unknown.
	 */
	unsigned int tolerated;
};

/* Returns the latest report of vcs-dlmd on each node that has a lockspace. */
json_t *dlmd_reports_query(void);

/* Returns true if @nodeid is a remote member that is not suspect. */
bool snapshot_node_is_live_peer(const struct cluster_snapshot *snapshot, int64_t nodeid);
/* Returns the DLM lockspace name of @member's group, or NULL if the group is not a lockspace. */
const char *member_lockspace_name(const json_t *member);

/* How long to watch a journal in order to detect a writer that calls fsync(). */
#define JOURNAL_WATCH_SHORT_S	2
/* How long to watch for a writer that never syncs. GFS2 commits every 30 seconds by default. */
#define JOURNAL_WATCH_LONG_S	35
/* How long to keep watching for disk heartbeats after the failure timeout has passed. */
#define JOURNAL_WATCH_HEARTBEAT_S	10

struct journal_watch {
	const char *cluster;
	/* How long to watch, unless a writer is found earlier. */
	unsigned int seconds;
	/* Cluster state, used to ignore the writes of live peers. NULL if no peer may write. */
	const struct cluster_snapshot *snapshot;
	/*
	 * Optional output: a JSON object that maps each filesystem name to true if its journals
	 * were found on the disk, otherwise to false.
	 */
	json_t *found;
};

/* Result of journal_activity_find(). Unset strings are empty. A lock table is "CLUSTER:FSNAME". */
struct journal_activity {
	/* Lock table of a filesystem in which an unknown node is writing to journal @journal. */
	char active[GFS2_LOCKNAME_LEN];
	unsigned int journal;
	/*
	 * The writer's node ID, if the writer was detected only by its disk heartbeat. Otherwise,
	 * the field is 0.
	 */
	uint32_t heartbeat_node;
	/*
	 * The ID of a live peer that may own @journal, because the peer's journal ID is unknown. It
	 * is 0 if there is no such peer.
	 */
	uint32_t possible_owner;
	/* Lock table of a filesystem with an unclean journal that has no known owner. */
	char unclean[GFS2_LOCKNAME_LEN];
	/* A device, such as "dm-3", that fails a read or does not respond for 30 seconds. */
	char unreadable[NAME_MAX + 1];
	/* The device of a GFS2 entry in /etc/fstab, if this host finds no GFS2 filesystem there. */
	char unavailable[NAME_MAX + 1];
};

/*
 * Watch the journals and disk heartbeats of all of the cluster's filesystems that this host can
 * read, mounted or not. The journal of a local mount is ignored. The search stops as soon as
 * @activity->active is set, so the remaining fields may then be incomplete. Returns 0 or a negative
 * errno.
 */
int journal_activity_find(const struct journal_watch *watch, struct journal_activity *activity);

#endif
