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
	return &node->submits[(node->first_submit + n) % NODE_SUBMITS];
}

/* node.c */
__attribute__((format(printf, 2, 3)))
void node_log(struct node *node, const char *fmt, ...);
/* Let go of it; it is claimed again and gone on with from what is stored. */
void node_give_up(struct node *node, const char *what);
/* The kernel's answer to something that is no question: is it still ours? */
bool node_said(struct node *node, int ret, const char *what);
void node_answer(struct node *node, const struct cman_event *event);
int node_step(struct node *node, struct cman_event *event);
void node_start(struct node *node);
/* The state machine begins anew. */
void node_init_sm(struct node *node, const struct cman_config *config);

/* node_table.c: the table on the disk, and for a node that has none */
bool node_load_table(struct node *node, struct cman_config *config);
void node_save_table(struct node *node);
/* False: the state machine is not to hear of it. */
bool node_meet(struct node *node, u32 nodeid, const struct frame *frame, bool kin);

/* node_list.c: the table follows corosync's nodelist */
void node_follow(struct node *node);
void node_hear_wish(struct node *node, u32 nodeid, const struct frame *frame);
/* A line for the log, unless it is the last one of its kind. */
__attribute__((format(printf, 2, 3)))
void node_waits(struct node *node, const char *fmt, ...);

/* node_say.c: to the kernel */
void node_perform(struct node *node);
void node_send_held(struct node *node);
void node_say_view(struct node *node, const struct cman_view *view);
void node_add_record(struct node *node, u32 from, const u8 *data, size_t len);
void node_say_records(struct node *node);
void node_say_quorate(struct node *node);
void node_evict(struct node *node, enum vcs_leave_reason reason,
		const char *why);
void node_fail_join(struct node *node, int err, const char *why);

/* gather.c: what was delivered is a decision; for how many ms the next waits */
void node_gather(struct node *node);
int node_gather_ms(const struct node *node);

/* node_keep.c: what outlives this process */
bool node_store(struct node *node, u64 position);
void node_claim(struct node *node);
void node_thaw(struct node *node);

#endif
