/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Simulated nodes that each run the real core, in a network namespace of their own. provider.c
 * decides their views, orders their messages and fences them. Every view is quorate.
 */
#ifndef _MODEL_CLUSTER_H
#define _MODEL_CLUSTER_H

#include "../driver.h"
#include "../kernel/task.h"

#define CLUSTER			"alpha"
#define CLUSTER_NODES_MAX	8

struct cluster_node {
	uint32_t nodeid;
	struct net *net;
	struct task_group tasks;	/* killed at power-off */
	bool on;
	bool isolated;			/* cut off from the network; also true while off */
	uint64_t incarnation;		/* 0: the provider has not joined */
	uint64_t member;		/* incarnation listed in the latest view, or 0 */
	uint64_t uuid;			/* cluster UUID of the node's last view */
};

struct cluster_config {
	const char *join_options;	/* must include fence=model */
	/* Each call returns a new random duration. */
	uint64_t (*network_ns)(void);	/* delay of a message or a view, per hop */
	uint64_t (*detection_ns)(void);	/* from a join or failure to the next view */
	uint64_t (*fence_ns)(void);	/* duration of a fence attempt */
	uint64_t (*eviction_ns)(void);	/* time until a removed node reports its eviction */
	/* Probability, per mille, that a fence is a storage fence if the core allows one. */
	uint32_t storage_fences;
	/* Optional. Called when the node has left the cluster and is not self-fencing. */
	void (*left)(struct cluster_node *node);
	/* Called just before the tasks of the node are killed. */
	void (*powered_off)(struct cluster_node *node);
};

extern struct cluster_node cluster_nodes[CLUSTER_NODES_MAX];

/* Seeds the scheduler and starts the core. All nodes are off. @config is not copied. */
void cluster_start(const struct cluster_config *config, uint64_t seed);
/* Powers on @node and makes it join the cluster. */
void cluster_power_on(struct cluster_node *node);
/* Does not return if the caller is a task of this node. */
void cluster_power_off(struct cluster_node *node, const char *reason);
/* Cuts @node off from the network. The node keeps running until it is fenced or evicted. */
void cluster_isolate(struct cluster_node *node);
/* Requests a clean leave. */
void cluster_leave(struct cluster_node *node);

/* Loads a copy of MODEL.so for dlsym(), because dlopen() of the same file shares its globals. */
void *load_image_copy(void);

/* Implemented in libvcs.c and called by provider.c. */
void libvcs_notify_view(const struct cluster_node *node);
void libvcs_close_sockets(const struct cluster_node *node);
void libvcs_check_no_client_stalled(const struct cluster_node *node);

#endif /* _MODEL_CLUSTER_H */
