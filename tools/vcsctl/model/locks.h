/* SPDX-License-Identifier: GPL-2.0-only */
/* The contended locks of the cluster filesystems. Like a snapshot, they are never freed. */
#ifndef VCSCTL_LOCKS_H
#define VCSCTL_LOCKS_H

#include "query.h"

/* What is unknown is 0 or NULL. */
struct process {
	uint32_t nodeid;
	int pid;
	const char *command;
};

struct process_list LIST_OF(struct process);

struct lock {
	const char *filesystem;
	enum : uint8_t { LOCK_FILESYSTEM, LOCK_INODE, LOCK_FLOCK, LOCK_POSIX } kind;
	char resource[40];	/* its name in the DLM, except for LOCK_POSIX */
	uint64_t inode;		/* except for LOCK_FILESYSTEM */
	uint64_t start, end;	/* only for LOCK_POSIX */
	const char *path;
	int64_t seconds;	/* the longest wait so far */
	uint32_t master;	/* the remote node that tracks all holders */
	struct process_list waiters, holders;
};

struct lock_list LIST_OF(struct lock);

/* Returns the locks of @lockspaces that have waiters. Exits if they cannot be read. */
struct lock_list locks_collect(const struct cluster_info *cluster, const char **lockspaces,
			       size_t nr);

#endif
