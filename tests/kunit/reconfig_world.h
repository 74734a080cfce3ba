/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for tests that change the nodelist of an sm_world. */
#ifndef _RECONFIG_WORLD_H
#define _RECONFIG_WORLD_H

#include "sm_world.h"
#include "suite.h"

/* Enough ticks for a nodelist change or for discovery to complete. */
#define WAIT_TICKS 30

/* Like sm_run_ticks(), but each node also stores its nodelist immediately. */
static inline void run_ticks(struct sm_world *w, u32 nr)
{
	struct cman_event event = { .type = CMAN_EV_STORED };
	u32 n;

	while (nr--) {
		for (n = 0; n < SM_NODES; n++) {
			if (w->nodes[n].off)
				continue;
			event.stored.version = w->nodes[n].sm->config.nodes.version;
			sm_send_event(w, n, &event);
		}
		sm_run_ticks(w, 1);
	}
}

static inline struct sm_world *create_reconfig_world(struct kunit *test, u32 nr)
{
	struct sm_world *w = sm_world_create_formed(test, nr, false);

	run_ticks(w, 2);
	return w;
}

static inline u64 nodelist_version(const struct sm_world *w, u32 n)
{
	return w->nodes[n].sm->config.nodes.version;
}

/* Returns a copy of the nodelist of node @n, with the nodes in @set changed to @state. */
static inline struct cman_nodelist *edit_nodelist(struct sm_world *w, u32 n, u64 set,
						  enum cman_node_state state)
{
	struct cman_nodelist *nodes = test_alloc(w->test, sizeof(*nodes));
	u32 i;

	*nodes = w->nodes[n].sm->config.nodes;
	for (i = 0; i < SM_NODES; i++) {
		if (!(set & BIT(i)))
			continue;
		nodes->node[i] = (struct cman_node){
			.nodeid = i + 1, .votes = state == CMAN_NODE_ACTIVE, .state = state,
		};
		nodes->nr = max(nodes->nr, i + 1);
	}
	return nodes;
}

static inline int set_nodelist(struct sm_world *w, u32 n, const struct cman_nodelist *nodes,
			       bool force)
{
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig = { nodes, force } };

	sm_send_event(w, n, &event);
	return w->actions.result;
}

static inline int set_node_state(struct sm_world *w, u32 n, u64 set, enum cman_node_state state,
				 bool force)
{
	return set_nodelist(w, n, edit_nodelist(w, n, set, state), force);
}

static inline void commit_node_state(struct sm_world *w, u64 set, enum cman_node_state state)
{
	u64 before = nodelist_version(w, 0);

	KUNIT_ASSERT_EQ(w->test, set_node_state(w, 0, set, state, false), 0);
	run_ticks(w, WAIT_TICKS);
	KUNIT_ASSERT_EQ(w->test, nodelist_version(w, 0), before + 2);
}

/* Cut all links between @side and the other nodes. A @side of 0 restores all links. */
static inline void partition_nodes(struct sm_world *w, u64 side)
{
	u32 n;

	for (n = 0; n < SM_NODES; n++)
		w->cut[n] = side & BIT(n) ? ~side : side;
}

/* Reboot node @n. The node keeps its current nodelist. */
static inline void reboot_node(struct sm_world *w, u32 n)
{
	w->config.nodes = w->nodes[n].sm->config.nodes;
	sm_start_node(w, n, 0);
}

#endif /* _RECONFIG_WORLD_H */
