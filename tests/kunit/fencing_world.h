/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A simulated cluster for the fencing tests. Each node runs the real fencing, state transfer and
 * outbox code. The test controls when the provider delivers agreed messages, and how each node's
 * fence agent behaves.
 */
#ifndef _FENCING_WORLD_H
#define _FENCING_WORLD_H

#include <kunit/test.h>
#include <linux/jiffies.h>
#include <linux/wait.h>

#include "vcs/core/cluster.h"
#include "vcs/fence/request.h"
#include "vcs/fence/fence.h"
#include "vcs/fence/priv.h"
#include "vcs/msg/msg.h"

#define WORLD_NODES	5
#define N1	BIT(1)
#define N2	BIT(2)
#define N3	BIT(3)
#define N4	BIT(4)
#define N5	BIT(5)
#define WORLD_INCARNATION(nodeid)	((nodeid) * 16 + 10)

enum agent {
	AGENT_SUCCESS,
	AGENT_FAILS,
	AGENT_GARBAGE,		/* reports a result that is out of range */
	AGENT_HANGS,		/* runs until world_complete_attempt() or the timeout */
	AGENT_NONE,
};

struct world_node {
	struct world *world;
	struct vcs_cluster cluster;
	struct vcs_view *view;
	u32 nodeid;
	u64 joined_generation;
	bool alive;
	bool prev_fenced;	/* set VCS_MEMBER_PREV_FENCED in the next view */
	bool submit_blocked;	/* submit() returns -EAGAIN */

	enum agent agent;
	spinlock_t lock;	/* protects the next four fields */
	struct vcs_fence_request *attempt;
	u32 attempts;
	u32 cancelled;
	u32 last_target;

	u32 retries;		/* retries left for fenced() to request; the last succeeds */
	u32 nr_results;		/* number of fenced() calls */
	u64 last_cookie;
	enum vcs_fence_result last_result;
};

struct world {
	struct kunit *test;
	struct world_node nodes[WORLD_NODES];
	u64 generation;
	u32 members;		/* mask of BIT(nodeid) */
	u32 fenced;		/* node that the next view reports as fenced, or 0 */
	struct list_head in_flight;
	spinlock_t lock;	/* protects in_flight */
	u32 sent;
	u32 lost;
	u32 delivered;
	u64 nr_events;
	wait_queue_head_t changed;
};

/* The init and exit functions of a suite. test->priv points to the world. */
int world_init(struct kunit *test);
void world_exit(struct kunit *test);
struct world_node *world_node(struct world *world, u32 nodeid);

/* Install a view of @members, a mask of BIT(nodeid). The other nodes depart with @reason. */
void world_install_view(struct world *world, u32 members, enum vcs_leave_reason reason);
/* Install a first view of @members. The nodes in @absent are listed as departed with @reason. */
void world_install_first_view(struct world *world, u32 members, u32 absent,
			      enum vcs_leave_reason reason);

void world_set_quorate(struct world *world, bool quorate);
void world_deliver(struct world *world);
void world_crash(struct world *world, u32 nodeid);
void world_complete_attempt(struct world_node *node, enum vcs_fence_result result);

bool world_is_synced(struct world *world);
/* True if all members have an up-to-date list of which members can fence. */
bool world_capable_nodes_agree(struct world *world);
bool world_fence_is_complete(struct world *world, u32 nodeid, u64 incarnation);
bool world_fence_is_pending(struct world *world, u32 nodeid, u64 incarnation);
u32 world_nr_attempts(struct world *world);
/* Return the number of entries in the cluster log that contain @text. */
u32 world_count_log(struct vcs_cluster *cluster, const char *text);
u32 world_fence_actor(struct world *world, u32 target);
void world_expect_same_fence_lists(struct world *world);

/* Deliver messages until @condition is true, for at most 30 seconds. */
#define world_run_until(world, condition)				\
({									\
	unsigned long __end = jiffies + 30 * HZ;			\
	bool __ok;							\
	u64 __seen;							\
									\
	for (;;) {								\
		__seen = READ_ONCE((world)->nr_events);				\
		world_deliver(world);						\
		__ok = (condition);						\
		if (__ok || time_after(jiffies, __end))				\
			break;							\
		wait_event_timeout((world)->changed,				\
				   READ_ONCE((world)->nr_events) != __seen,	\
				   HZ / 50 + 1);				\
	}									\
	__ok;									\
})

#define EXPECT_UNTIL(world, condition)					\
	KUNIT_EXPECT_TRUE_MSG((world)->test, world_run_until(world, condition), \
			      "timed out waiting for %s", #condition)

/* Install a view without failures, and wait until all members have the same fence state. */
static inline void form_view(struct world *world, u32 members)
{
	world_install_view(world, members, VCS_LEAVE_CLEAN);
	EXPECT_UNTIL(world, world_is_synced(world) && world_capable_nodes_agree(world));
}

/* Check on all members whether the fence of a node's first incarnation is complete or pending. */
static inline bool fence_is_complete(struct world *world, u32 nodeid)
{
	return world_fence_is_complete(world, nodeid, WORLD_INCARNATION(nodeid));
}

static inline bool fence_is_pending(struct world *world, u32 nodeid)
{
	return world_fence_is_pending(world, nodeid, WORLD_INCARNATION(nodeid));
}

/* Crash the node and install a view without it. */
static inline void fail_node(struct world *world, u32 nodeid)
{
	world_crash(world, nodeid);
	world_install_view(world, world->members & ~BIT(nodeid), VCS_LEAVE_FAILED);
}

static inline int request_fence(struct vcs_cluster *cluster, u32 nodeid, u64 incarnation)
{
	int err;

	mutex_lock(&cluster->lock);
	err = vcs_request_fence_locked(cluster, nodeid, incarnation, "test");
	mutex_unlock(&cluster->lock);
	return err;
}

static inline int confirm_fence(struct vcs_cluster *cluster, u32 nodeid, const u64 *incarnation)
{
	int err;

	mutex_lock(&cluster->lock);
	err = vcs_fence_confirm_locked(cluster, nodeid, incarnation);
	mutex_unlock(&cluster->lock);
	return err;
}

/*
 * True if node @by blocks a join of @nodeid. @prev_fenced selects whether the joining node has
 * VCS_MEMBER_PREV_FENCED.
 */
static inline bool join_is_blocked(struct world *world, u32 by, u32 nodeid, bool prev_fenced)
{
	struct vcs_cluster *cluster = &world_node(world, by)->cluster;
	bool blocked;

	mutex_lock(&cluster->lock);
	blocked = prev_fenced ? vcs_node_is_being_fenced_locked(cluster, nodeid) :
				vcs_fence_blocks_join_locked(cluster, nodeid);
	mutex_unlock(&cluster->lock);
	return blocked;
}

/* Make the node's agent run until the test calls world_complete_attempt(). */
static inline void make_agent_hang(struct world_node *node)
{
	node->agent = AGENT_HANGS;
	node->cluster.options.fence_timeout_ms = 60000;
}

static inline void set_all_agents(struct world *world, enum agent agent)
{
	u32 nodeid;

	for (nodeid = 1; nodeid <= WORLD_NODES; nodeid++)
		world_node(world, nodeid)->agent = agent;
}

#endif /* _FENCING_WORLD_H */
