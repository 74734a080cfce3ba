/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Each contended lock is a JSON object. Unknown fields are omitted.
 *
 *   filesystem, lock         filesystem name and lock type
 *   resource                 DLM resource name
 *   inode, path, start, end  the file and byte range, if any
 *   seconds                  longest wait so far
 *   waiters, holders         arrays of {"nodeid", "pid", "command"}
 *   master                   the DLM master node, which knows the holder
 */
#ifndef VCSCTL_LOCKS_H
#define VCSCTL_LOCKS_H

#include "vcsctl.h"

struct locks {
	const char *cluster;
	json_t *lockspaces;	/* the listeners that are DLM lockspaces */
	int64_t local;		/* local node ID */
	json_t *all;
};

void locks_collect_glocks(struct locks *locks);
void locks_add_dlm_info(const struct locks *locks);
void locks_collect_posix(const struct locks *locks);
void locks_resolve_names(const struct locks *locks);

const char *lockspace_name(const json_t *lockspace);
void lock_update_wait_time(json_t *lock, int64_t seconds);

#endif
