/* SPDX-License-Identifier: GPL-2.0-only */
/* Joining a cluster, shared by "vcsctl cluster join" and "vcsctl cluster up". */
#ifndef VCSCTL_JOIN_H
#define VCSCTL_JOIN_H

#include "lib/cluster/bootstrap_record.h"
#include "vcsctl/config/conf.h"

#define JOIN_TIMEOUT_S	90

struct join_request {
	const char *cluster;
	const char *provider;
	/* The path of the key file, or NULL to join without a key. */
	const char *key_file;
	char options[VCS_OPTIONS_MAX + 1];
	struct conf *conf;		/* NULL when joining without a configuration file */
	bool wait;
	/* How long to wait for the join. If it is 0, there is no time limit. */
	unsigned int seconds;
	/* A signalfd that interrupts the wait, or 0 if there is none. */
	int signals;
	void (*on_log)(const json_t *event);
	bool (*on_wakeup)(struct vcsctl *ctl, const void *join);
	/* If true, succeed even if this node has already joined with different options. */
	bool adopt_existing;
	/* If true, add the option witness=1, unless the kernel rejects the join with it. */
	bool witness;
};

/* Append comma-separated options. Exits if they do not fit. */
void join_add_options(const struct vcsctl *ctl, struct join_request *join, const char *options);
bool join_has_option(const struct join_request *join, const char *key);
struct bootstrap_nodes conf_to_bootstrap_nodes(const struct conf *conf);
/*
 * Fail if the node list @list omits a former member of the cluster. @source names the list's origin
 * in the error message. Returns an exit code.
 */
int check_no_former_member_is_omitted(const char *cluster, const char *source,
				      const struct bootstrap_nodes *list);
/* Join, wait if requested, and print the result. Returns an exit code. */
int join_run(struct vcsctl *ctl, struct join_request *join);

#endif
