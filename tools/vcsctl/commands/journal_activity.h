/* SPDX-License-Identifier: GPL-2.0-only */
/* Detecting writers on a cluster's GFS2 filesystems from their on-disk journals. */
#ifndef VCSCTL_JOURNAL_ACTIVITY_H
#define VCSCTL_JOURNAL_ACTIVITY_H

#include <limits.h>
#include "lib/disk/gfs2_super.h"
#include "vcsctl/model/query.h"

/* How long to watch a journal in order to detect a writer that calls fsync(). */
#define JOURNAL_WATCH_SHORT_S	2
/* How long to watch for a writer that never syncs. GFS2 commits every 30 seconds by default. */
#define JOURNAL_WATCH_LONG_S	35
/* How long to keep watching for disk heartbeats after the failure timeout has passed. */
#define JOURNAL_WATCH_HEARTBEAT_S	10

#define LOCK_TABLE_SIZE		(2 * (GFS2_LOCKNAME_LEN + 1))	/* for CLUSTER:NAME */

struct dlm_report {
	uint32_t nodeid;
	char *text;		/* see dlm_reports_walk() */
};

/* Which writes are expected. If it is zeroed, only those of a local mount are. */
struct cluster_snapshot {
	struct cluster_info cluster;
	struct member_list members;
	struct group_list groups;
	struct {
		struct dlm_report *at;
		size_t nr;
	} reports;
	struct {
		uint32_t *at;
		size_t nr;
	} running_peers;	/* that are not in @members */
};

struct found_filesystem {
	char name[GFS2_LOCKNAME_LEN + 1];
	bool journals_located;
};

struct filesystem_list {
	struct found_filesystem *at;
	size_t nr;
};

struct journal_watch {
	const char *cluster;
	unsigned int seconds;		/* unless a writer is found earlier */
	const struct cluster_snapshot *snapshot;
	struct filesystem_list *found;	/* the cluster's filesystems are added to this */
};

/* Unset strings are empty, and unset node IDs are 0. */
struct journal_activity {
	char active[LOCK_TABLE_SIZE];	/* an unknown node writes to this filesystem */
	unsigned int journal;
	uint32_t heartbeat_node;	/* the writer, if only its disk heartbeat has shown it */
	uint32_t possible_owner;	/* of @journal: a live peer whose journal is unknown */
	char unclean[LOCK_TABLE_SIZE];	/* has an unclean journal without a known owner */
	char unreadable[NAME_MAX + 1];	/* such as "dm-3": fails a read, or hangs */
	char unavailable[NAME_MAX + 1];	/* a GFS2 device of /etc/fstab that has no GFS2 here */
};

/* Returns true if @nodeid is a remote member that is not suspect. */
bool snapshot_node_is_live_peer(const struct cluster_snapshot *snapshot, uint32_t nodeid);
struct found_filesystem *find_filesystem(struct filesystem_list filesystems, const char *name);

/*
 * Watch the journals and disk heartbeats of all of the cluster's filesystems that this host can
 * read, mounted or not. The search stops as soon as @activity->active is set, so the remaining
 * fields may then be incomplete. Returns 0 or a negative errno.
 */
[[nodiscard]] int journal_activity_find(const struct journal_watch *watch,
					struct journal_activity *activity);

#endif
