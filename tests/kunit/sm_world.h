/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A few cman state machines on a lossless network whose links a test can cut. Packets are delivered
 * to the other nodes; all other actions are recorded. Index n has node ID n + 1.
 */
#ifndef _SM_WORLD_H
#define _SM_WORLD_H

#include <kunit/test.h>

#include "../../cman_plugin/proto/sm.h"
#include "../../cman_plugin/proto/members.h"

#define SM_NODES 5
#define SM_CLONE SM_NODES	/* index of a second host with a duplicate node ID */
#define SM_PACKETS_MAX 256	/* maximum packets in flight */
#define SM_ACTIONS_MAX 256	/* maximum recorded actions per node */

struct sm_packet {
	u32 from;
	u64 dst;
	size_t len;
	u8 *data;
};

struct sm_seen {
	enum cman_action_type type;
	struct cman_action action;
	u64 generation;		/* these six fields are set for CMAN_ACT_VIEW */
	u32 nr_members;
	u32 nr_departed;
	u32 first_reason;
	u32 flags;		/* union of all members' flags */
	u64 fenced;		/* bitmap of node IDs */
	u8 byte;		/* first byte of a delivered message */
};

struct sm_node {
	struct cman_sm *sm;
	bool off;
	bool busy;
	bool deny_joins;	/* the core denies all admissions */
	u64 incarnation;
	u64 load_id;
	u64 prev_incarnations[VCS_PREV_INCARNATIONS_MAX];	/* since the last reboot */
	u32 late_ms;
	u32 progress_age_ms;
	struct sm_seen seen[SM_ACTIONS_MAX];
	u32 nr_seen;
};

struct sm_world {
	struct kunit *test;
	struct cman_config config;
	struct sm_node nodes[SM_NODES + 1];
	u32 cloned;		/* index of the original of nodes[SM_CLONE] */
	u64 now;
	u64 random;
	struct sm_packet wire[SM_PACKETS_MAX];
	u32 nr_wire;
	u64 cut[SM_NODES + 1];	/* per sender: the nodes that it cannot reach */
	bool same_machine_id;	/* all hosts report the same machine ID */
	u8 drop_type;		/* messages of this type are lost */
	struct cman_actions actions;
};

/* Pass @event to node @n. The packets that it sends stay queued until sm_flush_packets(). */
void sm_send_event(struct sm_world *w, u32 n, struct cman_event *event);
/* Deliver @msg to node @to as if node @from had sent it. Returns the drop reason. */
enum cman_drop sm_inject(struct sm_world *w, u32 from, u32 to, const struct cman_msg *msg);
/* Like sm_inject(), but from a given incarnation of node @from. */
enum cman_drop sm_inject_as(struct sm_world *w, u32 from, u64 incarnation, u32 to,
			    const struct cman_msg *msg);
void sm_flush_packets(struct sm_world *w);
/* Advance by @nr heartbeat intervals, and deliver all resulting packets. */
void sm_run_ticks(struct sm_world *w, u32 nr);
void sm_start_node(struct sm_world *w, u32 n, u64 load_id);
/* Start the first @nr nodes, with consecutive load IDs from @load_id. */
void sm_start_nodes(struct sm_world *w, u32 nr, u64 load_id);
/* Power off node @n, then advance by @ticks heartbeat intervals. */
void sm_crash_node(struct sm_world *w, u32 n, u32 ticks);
/* Start a clone of node @n, with the same node ID and machine ID. */
void sm_start_clone(struct sm_world *w, u32 n, u64 load_id);
struct sm_world *sm_world_create(struct kunit *test, u32 nr, bool two_node);
struct sm_world *sm_world_create_formed(struct kunit *test, u32 nr, bool two_node);
const struct sm_seen *sm_find_action(const struct sm_node *node, enum cman_action_type type,
				     u32 nth);
bool sm_has_logged(const struct sm_node *node, enum cman_log_code code);
struct cman_status sm_status_of(const struct sm_node *node);
void sm_submit(struct sm_world *w, u32 n, u8 byte, int result);

/* Like sm_find_action(), but aborts the test if there is no such action. */
#define sm_require_action(test, node, type, nth)				\
({										\
	const struct sm_seen *__action = sm_find_action(node, type, nth);	\
										\
	KUNIT_ASSERT_NOT_NULL(test, __action);					\
	__action;								\
})

#endif /* _SM_WORLD_H */
