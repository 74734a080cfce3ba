/* SPDX-License-Identifier: GPL-2.0-only */
/* Runs the commands of vcsctl against a simulated kernel, terminal and network. */
#ifndef VCSCTL_WORLD_H
#define VCSCTL_WORLD_H

#include <string.h>
#include "vcsctl/probe.h"
#include "vcsctl/vcsctl.h"
#include "test.h"

/* The cluster "alpha", seen from node 1. */
struct world {
	uint64_t member[4];	/* incarnation by nodeid; 0: none */
	uint64_t pending[4];	/* incarnation with a pending fence, by nodeid; 0: none */
	bool quorate;
	bool joining;		/* no view is ever installed */
	bool evicted;
	int stale_joins;		/* number of joins that will fail with -ESTALE */
	uint64_t grace_left_ms;		/* nonzero: the cluster is suspended */
	const char *other_clusters[3];	/* other clusters, in the same state as "alpha" */
	const char *busy_cluster;	/* leaving this cluster fails with -EBUSY */
	int fence_err, join_err;
	const char *err_text;	/* extack text for @fence_err and @join_err */
	const char *listener;	/* name of the listener; NULL means "minigfs" */
	bool fence_succeeded;
	bool storage_fenced;	/* the fences in @pending are storage fences that succeeded */
	bool rejoined;		/* the cluster log ends with a new join of node 1 */
	const char *unfence_text;	/* NULL: no method needs unfencing */
	enum vcs_unfence_state unfence_state;
	bool agent_unfence_pending;
	const char *waiting_for;	/* NULL means "quorum" */
	int64_t joined_s;		/* time of the join; 0 if no longer in the log */
	uint32_t refused_node;		/* a node refused for its different nodelist, or 0 */
	bool refused_node_joined;	/* @refused_node was admitted later */
	uint32_t group_node;		/* ID of a listener group's only member, or 0 */
	int rejection;			/* the error with which a group rejects this node */
};

extern struct world world;

/*
 * If set, this hook is called at the second dump of the fences or nodes, to change the cluster
 * while a command is running.
 */
extern void (*on_second_dump)(void);
extern int nr_dumps;
/*
 * The number of FENCE, FENCE_CONFIRM, LEAVE and JOIN requests that the last command sent.
 * @incarnation is from that command's last FENCE or FENCE_CONFIRM request, or 0.
 */
extern int fenced, confirmed, left, joins;
extern uint64_t incarnation;
/* The clusters that were left, each followed by a space. */
extern char left_names[64];
/* The output of the last command. */
extern char output[4096];
extern bool terminal;
extern bool node_is_running;
/* The configuration of a cluster in which this host is node 1, in a temporary directory. */
extern char conf_dir[32], conf_path[48], key_path[48];
/* The simulated network path to the node with the highest ID, which is usually node 2. */
extern struct icmp_probe node_2;
extern int path_mtu;

int world_setup(void **state);
/* Runs @cmd with @args and with @input on stdin. Returns the exit code. */
int vcsctl(const struct vcsctl_cmd *cmd, const char *args, const char *input);
/* Writes alpha.conf with this host as node 1, followed by the sections in @others. */
void write_conf(const char *others);
void write_key(void);
void remove_conf(void);

#define assert_output(_text) \
	do { \
		if (!strstr(output, _text)) \
			fail_msg("\"%s\" not found in: %s", _text, output); \
	} while (0)

#endif
