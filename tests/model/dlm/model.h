/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A model that runs the real lockspaces, nodes and POSIX locks of vcs_dlm on the real core of four
 * nodes. The DLM, the transport, the VFS and the programs are simulated, and check the safety rules
 * as they run.
 *
 * Kernel code cannot be killed. So after a power failure the tasks of a node unmount while cut off
 * from all others, and the checks ignore them.
 */
#ifndef _MODEL_DLM_MODEL_H
#define _MODEL_DLM_MODEL_H

#include "tests/model/cluster/cluster.h"
#include "vcs_dlm/lockspace.h"
#include "vcs_dlm/nodes.h"
#include "vcs_dlm/plock.h"

#define NODES		4
#define LOCKSPACES	2
#define FILES		2
#define BYTES		4	/* the last one stands for the rest of the file */
#define OWNERS		3	/* on each mount; as with real addresses, all nodes use the same */
#define LOCKD		(OWNERS - 1)
#define THREADS		2	/* of each owner but lockd */
/* The owners of image locks, on one more file. Some mounts need several messages for them. */
#define IMAGES		80

enum mode { UNLOCKED, SHARED, EXCLUSIVE };

/* The enum mode of each byte, for the owners of one mount. */
struct byte_map {
	u8 mode[FILES][OWNERS][BYTES];
};

/* A system call on a POSIX lock. */
struct call {
	struct mount *mount;
	struct task *task;	/* NULL once the call has returned */
	int cmd;
	struct file_lock fl;
	unsigned int file, owner, first, last;
	enum mode mode;
	bool is_done;
	bool is_concurrent;	/* with another call of the owner on these bytes */
	bool may_be_overridden;	/* that call may take effect after this one */
	bool was_blocked, was_free;	/* at some instant during the call */
	int granted;		/* from lm_grant() */
};

struct model_file {
	struct file file;
	struct mount *mount;
	unsigned int number;
	int refs;
};

/* The members of a lockspace: for each node the instance, or 0. */
struct members {
	u64 instance[NODES];
};

/* One use of a lockspace by one node. It is never freed. */
struct mount {
	struct node *node;
	unsigned int number;
	unsigned int boot;
	struct task *task;
	enum { MOUNTING, MOUNTED, LEAVING, GONE } state;
	int error;
	bool is_dead;		/* the node has lost power */
	bool wants_unmount;
	bool is_incompatible;	/* its DLM has other settings */
	bool has_failed_start;
	bool has_left_alive;
	void *lockspace;
	struct vcs_listener *listener;
	const struct vcs_listener_ops *real_ops;
	struct vcs_listener_ops ops;
	bool has_finished;
	bool is_running;	/* from before finish() until after stop() */

	/* The DLM */
	struct mutex recovery_lock;
	bool is_started;
	u64 nr_stops;
	u64 cookie;
	struct members members;
	struct members recovered;		/* from its last complete recovery */
	struct mount *recovered_mounts[NODES];

	/* POSIX locks */
	struct plocks *plocks;
	bool has_port;
	bool has_snapshot_in_flight;
	u64 nr_sent;				/* direct messages */
	struct model_file files[FILES + 1];
	struct byte_map vfs;
	struct byte_map vfs_at_death;
	struct byte_map believed;		/* what the programs may rely on */
	struct call *calls[OWNERS][THREADS];
	u32 closes_per_mille;
	unsigned int nr_threads;
	unsigned int nr_exited_threads;
	u64 nr_locks;
	/* For each owner, the image locks that the other members must and may know of: */
	u8 images_held[IMAGES];
	u8 images_possible[IMAGES];
	struct mount *established[NODES];	/* the members at the last finish() */
	struct mount *failed[NODES];		/* those whose image locks must be on record */
};

/* The entry points of a node's copy of vcs_dlm. */
struct module_calls {
	void (*init)(struct node *node);
	typeof(nodes_join) *open;
	typeof(nodes_leave) *close;
	typeof(lockspace_join) *join;
	typeof(lockspace_leave) *leave;
	typeof(lockspace_release) *release;
	typeof(lockspace_on_recovered) *recovered;
	typeof(lockspace_posix_lock) *plock;
};

struct node {
	u32 nodeid;
	struct cluster_node *host;
	const struct module_calls *module;
	unsigned int boot;	/* counts the power failures */
	bool has_fault;		/* the node may be powered off */
	struct mutex lockspaces_lock;
	unsigned int nr_lockspaces;
	struct mount *mounts[LOCKSPACES];

	/* The transport */
	u64 session;		/* 0 while it is stopped */
	struct model_peer {
		u64 session;	/* 0 if the node is not a peer */
		bool is_reached;
		u64 heard_at;
	} peers[NODES];
	u64 blocked_until[NODES];
	struct mutex ports_lock;	/* held while a port receives */
};

extern struct node nodes[NODES];
extern const char *const lockspace_names[LOCKSPACES];

#define for_each_node(node)	for ((node) = nodes; (node) < nodes + NODES; (node)++)

#define mount_log(mount, fmt, ...) \
	model_log("node %u: %s: " fmt, (mount)->node->nodeid, lockspace_names[(mount)->number], \
		  ##__VA_ARGS__)
#define mount_fail(mount, fmt, ...) \
	model_fail("node %u: %s: " fmt, (mount)->node->nodeid, lockspace_names[(mount)->number], \
		   ##__VA_ARGS__)

/* Returns the mount of @node in the lockspace of @mount, unless there is none or it is dead. */
static inline struct mount *live_mount(const struct node *node, const struct mount *mount)
{
	struct mount *other = node->mounts[mount->number];

	return other && !other->is_dead ? other : NULL;
}

/* dlm.c */
struct mount *mount_start(struct node *node, unsigned int number, bool is_incompatible);
void mount_stop(struct mount *mount);
bool nodes_are_connected(const struct node *a, const struct node *b);
void check_members_are_peers(void);

/* network.c */
extern u64 network_delay_ns;	/* the longest usual delay of a direct message */
extern unsigned int packets_in_flight[LOCKSPACES];

/* programs.c */
extern u64 programs_pause_ns;	/* the longest pause between two calls; 0 suspends the programs */
extern u32 ballast_per_mille;
void programs_run_until_unmount(struct mount *mount);

/* reference.c */
bool map_blocks(const struct byte_map *map, const struct call *call, bool is_same_node);
void reference_check_grant(const struct call *range);
void reference_observe(struct call *call);
void reference_on_change(const struct mount *changed);
void reference_check_waiters(unsigned int number);
void reference_check_idle(const struct mount *mount);
void reference_on_start(struct mount *mount, const struct vcs_change *change);
void reference_on_finish(struct mount *mount);

#endif /* _MODEL_DLM_MODEL_H */
