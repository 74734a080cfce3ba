/* SPDX-License-Identifier: GPL-2.0-only */
/* Joining a cluster. */
#ifndef _VCS_JOIN_H
#define _VCS_JOIN_H

#include "core/cluster.h"

/* The arguments of a join, and the requester's privileges. */
struct vcs_join_request {
	const char *name;
	const char *provider;
	const char *options;		/* comma-separated join options, or NULL */
	const u8 *key;			/* secret cluster key, or NULL */
	const struct vcs_nodelist_entry *nodes;
	u32 nr_nodes;
	const u8 *blob;			/* serialized nodelist; may be NULL */
	u32 blob_len;
	bool cap_sys_boot;		/* the requester has CAP_SYS_BOOT */
};

/* Like vcs_join_cluster(). If an option is invalid, also copies that option to @bad_opt. */
int __vcs_join_cluster(struct net *net, const struct vcs_join_request *request,
		       char *bad_opt, size_t bad_opt_len);

#endif /* _VCS_JOIN_H */
