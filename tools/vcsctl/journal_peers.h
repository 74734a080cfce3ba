/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_JOURNAL_PEERS_H
#define VCSCTL_JOURNAL_PEERS_H

#include <jansson.h>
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
 * Query the local vcs-dlmd, which knows only the filesystems that are mounted here. Returns {
 * "FILESYSTEM INCARNATION": ID }, which is empty if the daemon does not reply.
 */
json_t *journal_ids_query(void);

/* Whether @nodeid is another member that is sending heartbeats. */
bool snapshot_has_live_peer(const struct cluster_snapshot *snapshot, int64_t nodeid);
/* The lockspace name of an entry of @groups, or NULL if its group is not a lockspace. */
const char *group_lockspace(const json_t *member);
struct journal_peers journal_peers_find(const struct cluster_snapshot *snapshot,
					const char *filesystem);

#endif
