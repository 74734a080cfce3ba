/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * An advisory cluster-wide lock. The contenders join a group, whose oldest member holds the lock.
 */
#ifndef VCSCTL_CLUSTER_LOCK_H
#define VCSCTL_CLUSTER_LOCK_H

#include <libvcs.h>
#include <pthread.h>
#include "vcsctl/cli/cli.h"

/*
 * While the lock is held, only @thread calls into @listener or accesses @holder, @is_local and
 * @ended, so no mutex is needed.
 */
struct cluster_lock {
	struct vcs_listener *listener;	/* NULL unless the lock is held */
	/* The ID of the node that holds the lock, or 0 until the group has started. */
	uint32_t holder;
	bool is_local;
	/* The error with which the listener ended. All zeros until the listener ends. */
	struct vcs_error ended;
	int release_fd;			/* eventfd that tells @thread to exit */
	pthread_t thread;
};

/* Returns the node ID of the member that has been in the group for the longest time. */
uint32_t group_oldest_member(const struct vcs_change *change);

/* Take the lock named @name, or fail if another node holds it. Returns an exit code. */
int cluster_lock_try(struct vcsctl *ctl, struct cluster_lock *lock, const char *cluster,
		     const char *name);
/* Release the lock if it is held. Exiting the process also releases the lock. */
void cluster_lock_release(struct cluster_lock *lock);

#endif
