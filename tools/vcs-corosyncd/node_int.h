/* SPDX-License-Identifier: GPL-2.0-only */
/* What the files of an incarnation offer each other. */
#ifndef COROSYNCD_NODE_INT_H
#define COROSYNCD_NODE_INT_H

#include "../../cman_plugin/proto/sm.h"
#include "../../cman_plugin/proto/text.h"
#include "frame.h"
#include "node.h"

static inline struct node_submit *node_submit_at(struct node *node, u32 n)
{
	return &node->submits[(node->first_submit + n) % NODE_SUBMITS_MAX];
}

/* node.c */
__attribute__((format(printf, 2, 3)))
void node_log(struct node *node, const char *fmt, ...);
/* Let go of it; it is claimed again and gone on with from what is stored. */
void node_abort(struct node *node, const char *what);
/* The kernel's answer to something that is no question: is it still ours? */
bool node_check_result(struct node *node, int ret, const char *what);
void node_defer_event(struct node *node, const struct cman_event *event);
int node_step(struct node *node, struct cman_event *event);
void node_start(struct node *node);
/* The state machine begins anew. */
void node_init_sm(struct node *node, const struct cman_config *config);

/* node_table.c: the table on the disk, and for a node that has none */
bool node_load_nodelist(struct node *node, struct cman_config *config);
void node_save_nodelist(struct node *node);
/* False: the state machine is not to hear of it. */
bool node_filter_packet(struct node *node, u32 nodeid, const struct frame *frame, bool compatible);

/* node_list.c: the table follows corosync's nodelist */
void node_sync_nodelist(struct node *node);
void node_receive_target(struct node *node, u32 nodeid, const struct frame *frame);
/* A line for the log, unless it is the last one of its kind. */
__attribute__((format(printf, 2, 3)))
void node_log_status(struct node *node, const char *fmt, ...);

/* node_say.c: to the kernel */
void node_run_actions(struct node *node);
void node_send_submit(struct node *node);
void node_report_view(struct node *node, const struct cman_view *view);
void node_queue_msg(struct node *node, u32 from, const u8 *data, size_t len);
void node_deliver_msgs(struct node *node);
void node_report_quorate(struct node *node);
void node_evict(struct node *node, enum vcs_leave_reason reason,
		const char *why);
void node_fail_join(struct node *node, int err, const char *why);

/* gather.c: what was delivered is a decision; for how many ms the next waits */
void node_start_batch(struct node *node);
int node_batch_wait_ms(const struct node *node);

/* node_keep.c: what outlives this process */
bool node_checkpoint(struct node *node, u64 position);
void node_claim(struct node *node);
void node_resume(struct node *node);

#endif
