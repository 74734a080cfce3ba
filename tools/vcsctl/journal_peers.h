/* SPDX-License-Identifier: GPL-2.0-only */
/* Which journals of a GFS2 belong to live peers. */
#ifndef VCSCTL_JOURNAL_PEERS_H
#define VCSCTL_JOURNAL_PEERS_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

struct cluster_snapshot {
	/* As the kernel reports them. */
	json_t *cluster, *members, *groups;
	/* From journal_ids_query(). */
	json_t *journal_ids;
};

struct journal_peers {
	/* A bit for the journal of each live peer. */
	uint64_t journals;
	/* A live peer that has the filesystem mounted with an unknown journal; 0 if none. */
	uint32_t unidentified_node;
	/* How many other journals may be in use without suspicion. */
	unsigned int tolerated;
};

/*
 * Ask the local vcs-dlmd, which knows only the filesystems that are mounted here. Returns
 * { "FILESYSTEM INCARNATION": ID }, which is empty if the daemon does not reply.
 */
json_t *journal_ids_query(void);

/* Is @nodeid another node whose heartbeats arrive? */
bool snapshot_has_live_peer(const struct cluster_snapshot *snapshot, int64_t nodeid);
/* The name of the lockspace to which an entry of @groups belongs; NULL for another group. */
const char *group_lockspace(const json_t *member);
struct journal_peers journal_peers_find(const struct cluster_snapshot *snapshot,
					const char *filesystem);

#endif
