/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Whether direct I/O on GFS2 is safe, which requires a fix in the DLM of every node that has a
 * lockspace. The daemons determine this from the membership of these groups (safety.rst, D5):
 *
 * - vcs-dlmd joins DLM_FIX_GROUP if its DLM has the fix. All other nodes are assumed to lack the
 *   fix.
 * - vcs-guestd joins DIRECT_IO_GROUP, and then verifies that no user of the DLM lacks the fix.
 * - Without the fix, vcs-dlmd joins a lockspace's group, and then verifies that DIRECT_IO_GROUP is
 *   empty before it starts the DLM.
 *
 * All nodes see the joins in the same order, so whichever daemon joins second detects the conflict.
 */
#ifndef LIB_DIRECT_IO_H
#define LIB_DIRECT_IO_H

#include <libvcs.h>

#define DLM_FIX_GROUP	"dlm-fix"
#define DIRECT_IO_GROUP	"direct-io"
#define DLM_FIX_PACKAGE	"vcs-dlm-dkms"

/* Bits that record which of the DLM-related groups a node has joined. */
enum {
	IN_HEALTH_GROUP = 1,	/* the node has a lockspace, or is about to join one */
	IN_LOCKSPACE = 2,
	IN_FIX_GROUP = 4,
};

/* A snapshot of the group memberships that affect direct I/O. Initialize it with zeros. */
struct direct_io_state {
	/* The ID of one node that is in DIRECT_IO_GROUP, or 0 if that group is empty. */
	uint32_t claimant;
	bool overflow;		/* @nodes was too small to hold all nodes */
	size_t nr_nodes;
	struct direct_io_node {
		uint32_t nodeid;
		unsigned int groups;
	} nodes[2 * VCS_GROUP_MEMBERS_MAX];
};

/* Whether dlm.ko of @version has the fix for direct I/O. @version is "" for the stock module. */
bool dlm_version_has_direct_io_fix(const char *version);
/* Records in @state that node @nodeid is a current member of @group. */
void direct_io_add_group_member(struct direct_io_state *state, const char *group, uint32_t nodeid);
/* Fills in @state with the group memberships that vcs.ko reports. Returns 0 or a negative errno. */
int direct_io_query(const char *cluster, struct direct_io_state *state);
/*
 * Iterates over the nodes that lack the DLM fix and are in one of @groups. Returns the lowest such
 * node ID that is greater than @after, or 0 if there is none.
 */
uint32_t direct_io_next_node_without_fix(const struct direct_io_state *state, unsigned int groups,
					 uint32_t after);

#endif
