/* SPDX-License-Identifier: GPL-2.0-only */
/* The members of the cluster, as far as they matter for an eviction. */
#ifndef DLMD_MEMBERS_H
#define DLMD_MEMBERS_H

#include <libvcs.h>

struct member {
	uint32_t nodeid;
	uint32_t votes;
	uint64_t incarnation;
	bool is_suspect;
	bool runs_dlm;
	__uint128_t lockspaces;	/* the bits have a meaning only within one query */
};

struct members {
	uint32_t local_nodeid;
	uint32_t quorum, expected_votes, tie_breaker;
	uint32_t eviction_ms;	/* how long lock traffic may be cut off */
	/* This node has quorum, and the nodes that run the DLM are agreed and not suspect. */
	bool is_settled;
	size_t nr;
	struct member nodes[VCS_NODELIST_MAX_NODES];
};

/* On failure, @members is empty and not settled. */
void members_query(struct members *members, const char *cluster);
void members_request_fence(const char *cluster, const struct member *node, const char *reason);

static inline const struct member *members_find(const struct members *members, uint32_t nodeid)
{
	for (size_t i = 0; i < members->nr; i++)
		if (members->nodes[i].nodeid == nodeid)
			return &members->nodes[i];
	return NULL;
}

static inline bool members_share_lockspace(const struct members *members, uint32_t a, uint32_t b)
{
	const struct member *first = members_find(members, a), *second = members_find(members, b);

	return first && second && (first->lockspaces & second->lockspaces);
}

#endif
