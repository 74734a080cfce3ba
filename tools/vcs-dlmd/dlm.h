/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The kernel's DLM: configfs holds node addresses ("comms") and lockspace members, and sysfs stops
 * and starts lockspaces. Errors are logged. Calls for different lockspaces may run concurrently.
 */
#ifndef DLMD_DLM_H
#define DLMD_DLM_H

#include <libvcs.h>

#define DLM_NAME_MAX	64

typedef void (*dlm_ls_fn)(const char *name, void *arg);

/* Configure the DLM at startup. @cluster is the cluster name that was given to "mkfs.gfs2 -t". */
bool dlm_init_cluster(const char *cluster);
/* Empty the DLM's configfs, so that dlm.ko can be unloaded. Call only if no lockspace exists. */
void dlm_remove_cluster(void);
bool dlm_cluster_name_is(const char *cluster);

/* Add a node's address. No lockspace can be created until the local node has been added. */
bool dlm_add_comm(uint32_t nodeid, const struct sockaddr_storage *addr, bool local);
void dlm_del_comm(uint32_t nodeid);

void dlm_walk_lockspaces(dlm_ls_fn fn, void *arg);
bool dlm_ls_exists(const char *ls_name);
bool dlm_has_lockspaces(void);
/* Return true if the daemon has neither started the lockspace nor refused its join request. */
bool dlm_ls_is_new(const char *ls_name);
/* Return the cluster-wide ID of the lockspace, as used in DLM messages and POSIX lock requests. */
uint32_t dlm_ls_global_id(const char *ls_name);

/*
 * Stop the lockspace, and wait for the lock requests that are in progress. If this fails, the DLM
 * may still grant locks.
 */
bool dlm_ls_stop(const char *ls_name);
/* Delay the DLM's recover_done callback to the filesystem by @ms, if the DLM supports that. */
void dlm_ls_set_done_delay(const char *ls_name, unsigned int ms);

struct dlm_members {
	const struct vcs_group_member *members;
	size_t nr;
};

/* Start recovery with the members of @change. On failure, the member list is undefined. */
bool dlm_ls_start(const char *ls_name, const struct dlm_members *old_members,
		  const struct vcs_change *change);
/* Progress of the local DLM's recovery since dlm_ls_start(). */
enum dlm_progress {
	/* The DLM is still removing the departed members, or pinging the remaining members. */
	DLM_PINGING_MEMBERS,
	DLM_RECOVERING,
	DLM_RECOVERED,		/* recovery is complete on this node */
};

enum dlm_progress dlm_ls_recovery_stage(const char *ls_name);
/*
 * Wake the kernel thread that is waiting for a join or leave to complete; a nonzero @err fails the
 * join. Call this exactly once for each join or leave: an extra call would complete the next one
 * early.
 */
void dlm_ls_write_event_done(const char *ls_name, int err);
/* Remove the lockspace and its members from configfs. */
void dlm_ls_clear_members(const char *ls_name);
bool dlm_ls_has_members(const char *ls_name);

#endif
