/* SPDX-License-Identifier: GPL-2.0-only */
/* The human-readable output of "vcsctl status". */
#ifndef VCSCTL_SUMMARY_H
#define VCSCTL_SUMMARY_H

#include "status.h"

enum fence_daemon_state {
	FENCE_DAEMON_RUNNING,
	FENCE_DAEMON_STOPPED,
	FENCE_DAEMON_UNCONFIGURED,	/* stopped, and cannot start without fence.conf */
	FENCE_DAEMON_UNKNOWN,	/* /proc hides the processes of other users */
};

/* Everything that is known about a cluster. Any JSON value except @cluster may be NULL. */
struct summary {
	struct vcsctl *ctl;	/* used only to look up node names */
	json_t *cluster;
	json_t *nodes;		/* from nodes_collect() and nodes_ping_missing() */
	json_t *log;
	json_t *fences;
	json_t *fence_methods;
	json_t *guest_list;	/* vcs-guestd's reply to a "list" request */
	int guest_errno;	/* errno of the request to vcs-guestd, or 0 */
	enum fence_daemon_state fence_daemon;
	/* How long the current wait has lasted, or -1 if that is unknown. */
	int64_t waited_ms;
	bool change_unfinished;	/* this node's nodelist is joint */
	bool configured;	/* this host has a configuration file for the cluster */
	bool module_missing;	/* vcs.ko is not installed for the running kernel */
	bool unprivileged;	/* not run as root, so the link states cannot be read */
	bool verbose;
	/* The column at which lines are wrapped. If it is 0, lines are not wrapped. */
	unsigned int width;
	FILE *out;
};

void summary_print(const struct summary *s);
/* Print the "state", "quorum" and "waiting for" lines. The only JSON input is @s->cluster. */
void summary_print_brief(const struct summary *s);

#endif
