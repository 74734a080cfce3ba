/* SPDX-License-Identifier: GPL-2.0-only */
/* Declarations shared by the parts of "vcsctl check". */
#ifndef VCSCTL_CHECK_H
#define VCSCTL_CHECK_H

#include <pthread.h>
#include "vcsctl/nodelist/nodelist.h"

enum check_status {
	CHECK_OK,
	CHECK_WARN,		/* the cluster works, but needs attention */
	CHECK_FAIL,
};

struct check {
	struct vcsctl *ctl;
	const struct conf *conf;
	/* The local node's entry in @conf, or NULL if @conf lists no nodes. */
	const struct cluster_node *self;
	/* The cluster status from the kernel, or NULL if this node has not joined. */
	json_t *cluster;
	/* The result of nodes_collect(), or NULL if this node has not joined. */
	json_t *nodes;
	json_t *results;
	bool failed;

	/* Probes in progress, or NULL. Each is freed by the check that reports its results. */
	struct network_check *network;
	struct link_probe *links;
	struct dlm_port_check *dlm_port;
	struct digest_query *digests;
};

struct background {
	pthread_t thread;
	bool has_thread;
};

/* Like calloc(), but exits on failure. */
[[nodiscard]] void *check_alloc(size_t nr, size_t size);
/* Call @run in a thread, or at once if none can be created. It must not use netlink or report. */
void background_start(struct background *task, void *(*run)(void *arg), void *arg);
void background_wait(struct background *task);

/* Report one check result. Unless @status is CHECK_OK, the message must include the remedy. */
__attribute__((format(printf, 4, 5)))
void check_report(struct check *check, enum check_status status, const char *subject,
		  const char *fmt, ...);
/* Returns the node's name, or a string such as "node 3" if it has none. */
const char *node_label_for_report(struct check *check, uint32_t nodeid);
/* Returns the node's name or ID, for use in a suggested command. Valid until the next call. */
const char *node_name_or_id(struct check *check, uint32_t nodeid);

#define NODE_NAMES_SIZE	300

/* Append a node's label to the comma-separated list @names. */
void append_node_label(struct check *check, char names[NODE_NAMES_SIZE], uint32_t nodeid);

/* Report FAIL if kernel @release is running or may boot next, and otherwise WARN. */
void report_kernel_without_modules(struct check *check, const char *subject, const char *release,
				   const char *running, const char *reason);

/* Sets @check->cluster, and must run first. */
void load_cluster_state(struct check *check);
void start_network_probes(struct check *check);
void start_dlm_port_probes(struct check *check);
void start_digest_query(struct check *check);
/* Sets @check->nodes, which start_link_probes() and the other checks need. */
void check_cluster_state(struct check *check);
void start_link_probes(struct check *check);
void check_storage_fencing(struct check *check);
void check_fencing_setup(struct check *check);
void check_network(struct check *check);
void check_links(struct check *check);
void check_dlm(struct check *check);
/* @device is the sysfs directory of the block device that holds @filesystem. */
void check_multipath_queueing(struct check *check, const char *filesystem, const char *device);
void check_guests(struct check *check);
void check_host(struct check *check);
void check_patched_modules(struct check *check);
void check_config_files(struct check *check);
void check_config_consistency(struct check *check);

#endif
