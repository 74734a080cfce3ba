/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Declarations shared by the source files that implement struct node. The files are listed from the
 * lowest layer to the highest, and a file may call only into lower layers.
 */
#ifndef COROSYNCD_NODE_INT_H
#define COROSYNCD_NODE_INT_H

#include "../../cman_plugin/proto/sm.h"
#include "../../cman_plugin/proto/text.h"
#include "frame.h"
#include "node.h"

static inline struct node_submit *node_get_submit_request(struct node *node, u32 n)
{
	return &node->submits[(node->first_submit + n) % NODE_SUBMITS_MAX];
}

/* bridge.c */
[[gnu::format(printf, 2, 3)]]
void node_log(struct node *node, const char *fmt, ...);
/*
 * Log that the operation @what has failed, and mark the bridge as unclaimed, so that the next
 * node_tick() reconnects with vcs_bridge_claim().
 */
void node_schedule_bridge_reconnect(struct node *node, const char *what);
/* Handle the result @ret of a bridge call. Returns false if the daemon has lost the bridge. */
bool node_handle_bridge_result(struct node *node, int ret, const char *what);
void node_evict_self(struct node *node, enum vcs_leave_reason reason, const char *why);
void node_fail_join(struct node *node, int err, const char *reason);
void node_publish_view(struct node *node, const struct cman_view *view);
void node_report_quorum_state(struct node *node);
void node_queue_msg(struct node *node, u32 from, const u8 *data, size_t len);
void node_deliver_msgs(struct node *node);
/* Return how many ms the leader should wait to batch more messages, or 0 to propose them now. */
int node_batch_wait_ms(const struct node *node);
void node_send_buffered_packet(struct node *node);
void node_run_actions(struct node *node);

/* checkpoint.c */
void node_init_state_machine(struct node *node, const struct cman_config *config);
[[nodiscard]] bool node_store_checkpoint(struct node *node, u64 position);
void node_take_bridge_ownership(struct node *node);
void node_resume_cluster(struct node *node);

/* step.c */
void node_on_loopback(struct node *node);
int node_process_event(struct node *node, struct cman_event *event);

/* nodelist.c */
[[nodiscard]] bool node_load_nodelist(struct node *node, struct cman_config *config);
void node_save_nodelist_async(struct node *node);
/* Handle any nodelist mismatch that a packet shows. Returns false if the packet must be dropped. */
bool node_handle_nodelist_mismatch(struct node *node, u32 nodeid, const struct frame *frame,
				   bool compatible);
void node_sync_nodelist(struct node *node);
void node_receive_conf_digest(struct node *node, u32 nodeid, const struct frame *frame);

#endif
