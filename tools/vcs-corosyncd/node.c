// SPDX-License-Identifier: GPL-2.0-only
/* Events to the state machine, and the order in which things are done. */
#include <stdarg.h>
#include "../../cman_plugin/proto/members.h"
#include "node_int.h"

/* A node that is back in the ring within this time is not dead. */
#define REUNION_MS	(TABLE_HEARTBEAT_MS * TABLE_DEAD_AFTER)
/* A ring that works brings a message back within some milliseconds. */
#define MUTE_MS		(TABLE_HEARTBEAT_MS * 5)

void node_log(struct node *node, const char *fmt, ...)
{
	char text[NODE_LINE_MAX];
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	node->env.log(node->env.arg, text);
}

void node_init(struct node *node, const struct node_env *env)
{
	memset(node, 0, sizeof(*node));
	node->env = *env;
}

bool node_talks(const struct node *node)
{
	return node->phase == NODE_ON;
}

bool node_is_between(const struct node *node)
{
	return node->phase == NODE_NONE && node->between;
}

void node_give_up(struct node *node, const char *what)
{
	const struct vcs_error *e = vcs_bridge_error(node->bridge);

	node_log(node, "%s: %s%s%s; claims the cluster again", what, e->attr,
		 *e->attr ? ": " : "", e->err ? e->text : "makes no sense");
	/* Of an incarnation that is over the others see the end. */
	if (node->phase != NODE_NONE)
		node->between = node->phase == NODE_ON;
	node->phase = NODE_NONE;
}

/* Others would take the end of an incarnation for one, if it is not. */
static bool has_ended(const struct node *node, int ret)
{
	return ret == -ENOPROTOOPT ||
	       (ret == -ENOENT &&
		!strcmp(vcs_bridge_error(node->bridge)->attr, "CLUSTER"));
}

bool node_said(struct node *node, int ret, const char *what)
{
	if (!ret)
		return true;
	/* LEAVE has come, or comes, and the others must hear of it. */
	if (ret == -ESHUTDOWN) {
		node->closing = true;
		return true;
	}
	if (has_ended(node, ret)) {
		node_log(node, "the kernel has left the cluster");
		node->between = false;
		node->phase = NODE_NONE;
	} else {
		node_give_up(node, what);
	}
	return false;
}

/* For after the list of actions at hand. */
void node_answer(struct node *node, const struct cman_event *event)
{
	if (node->nr_answers == NODE_ANSWERS)
		node_give_up(node, "too many questions at once");
	else
		node->answers[node->nr_answers++] = *event;
}

/* Where the kernel will be when the actions at hand are done. */
static u64 position_after(const struct node *node)
{
	u64 position = node->missing_view ? 0 : node->position + node->missing;
	u32 i;

	for (i = 0; i < node->actions.nr; i++) {
		if (node->actions.list[i].type == CMAN_ACT_VIEW)
			position = 0;
		else if (node->actions.list[i].type == CMAN_ACT_DELIVER)
			position++;
	}
	return position;
}

static bool is_mute(const struct node *node, u64 now)
{
	return now - node->returned_ms >= MUTE_MS;
}

/*
 * A corosync that is not quorate, not there, or stands still, says that this node is
 * the one that is cut off. It must not have the others fenced, who may be well.
 */
static bool is_unsure(const struct node *node, u64 now)
{
	return !node->corosync_quorate || is_mute(node, now) ||
	       now < node->sure_ms;
}

/* The others' messages come with it, those that waited as well. */
static void own_returned(struct node *node)
{
	u64 now = node->env.now_ms(node->env.arg);

	if (is_mute(node, now))
		node->sure_ms = max_t(u64, node->sure_ms,
				      now + TABLE_HEARTBEAT_MS);
	node->returned_ms = now;
}

/* The result is that of a SUBMIT. */
static int step_once(struct node *node, struct cman_event *event)
{
	struct cman_checkpoint_mark mark;

	event->now_ms = node->env.now_ms(node->env.arg);
	event->random = node->env.random(node->env.arg);
	event->busy = node->frozen;
	event->link_unstable = is_unsure(node, event->now_ms);
	cman_checkpoint_set_mark(&node->sm, &mark);
	cman_sm_step(&node->sm, event, &node->actions);
	if (node->actions.overflow) {
		node_give_up(node, "a decision did not fit");
		return -EOVERFLOW;
	}
	if (cman_checkpoint_needed(&node->sm, &mark) &&
	    !node_store(node, position_after(node)))
		return -EPERM;
	node_perform(node);
	return node->actions.result;
}

/*
 * Is it certain that the kernel's view still holds, or that it does not, or time
 * to say that it may not?
 */
static void thaw_in_time(struct node *node)
{
	if (!node->frozen)
		return;
	if ((node->corosync_quorate && cman_checkpoint_is_quorate(&node->sm)) ||
	    cman_checkpoint_is_behind(&node->sm) ||
	    node->env.now_ms(node->env.arg) >= node->frozen_until_ms)
		node_thaw(node);
}

/* An event, and the answers that it leads to; @more_events: node_rest() is to come. */
static int step(struct node *node, struct cman_event *event, bool more)
{
	int result;
	u32 i;

	if (node->phase != NODE_ON)
		return -ENOTCONN;
	event->more_events = more;
	result = step_once(node, event);
	for (i = 0; i < node->nr_answers && node->phase == NODE_ON; i++) {
		struct cman_event answer = node->answers[i];

		answer.more_events = more;
		step_once(node, &answer);
	}
	node->nr_answers = 0;
	if (node->phase == NODE_ON)
		thaw_in_time(node);
	return result;
}

int node_step(struct node *node, struct cman_event *event)
{
	return step(node, event, true);
}

/* As many of the kernel's records as the state machine takes. */
static void give_records(struct node *node)
{
	const struct node_submit *submit;
	struct cman_event event = { .type = CMAN_EV_SUBMIT };

	while (node->phase == NODE_ON && !node->frozen &&
	       node->nr_given < node->nr_submits) {
		submit = node_submit_at(node, node->nr_given);
		event.submit.data = submit->data;
		event.submit.len = submit->len;
		/* It may be delivered within this step. */
		node->nr_given++;
		if (node_step(node, &event)) {
			node->nr_given--;
			break;
		}
	}
}

int node_rest(struct node *node)
{
	struct cman_event event = { .type = CMAN_EV_LOST };
	int wait_ms;
	u64 slot;

	if (node->phase != NODE_ON)
		return -1;
	wait_ms = node_gather_ms(node);
	if (wait_ms)
		return wait_ms;
	/* One decision is made an event, and may make room for more records. */
	do {
		slot = node->sm.paxos.slot;
		give_records(node);
		step(node, &event, false);
	} while (node->phase == NODE_ON && node->sm.paxos.slot != slot);
	node_send_held(node);
	return -1;
}

void node_lost(struct node *node, cman_set nodes)
{
	struct cman_event event = {
		.type = CMAN_EV_LOST,
		.lost = { .nodes = nodes },
	};
	char text[128];

	if (node->phase != NODE_ON || !nodes)
		return;
	cman_set_text(&node->sm.config, nodes, text, sizeof(text));
	node_log(node, "out of corosync's reach: %s", text);
	node_step(node, &event);
}

void node_packet(struct node *node, u32 nodeid, const void *data, size_t len)
{
	struct cman_event event = { .type = CMAN_EV_PACKET };
	struct frame frame;
	bool kin;

	if (node->phase != NODE_ON || !frame_decode(&frame, data, len))
		return;
	if (nodeid == node->sm.config.nodeid) {
		own_returned(node);
		node->submitted &= frame.data[0] != CMAN_MSG_SUBMIT;
		return;
	}
	if (frame.data[0] == FRAME_WISH) {
		node_hear_wish(node, nodeid, &frame);
		return;
	}
	kin = frame_is_kin(&frame, cman_origin(&node->sm), node->grace_ms);
	if (!frame_is_for(&frame, node->sm.self, kin) || !node_meet(node, nodeid, &frame, kin))
		return;
	event.packet.nodeid = nodeid;
	event.packet.incarnation = frame.incarnation;
	event.packet.data = frame.data;
	event.packet.len = frame.len;
	node_step(node, &event);
}

void node_corosync_quorate(struct node *node, bool quorate)
{
	if (quorate && !node->corosync_quorate)
		node->sure_ms = node->env.now_ms(node->env.arg) + REUNION_MS;
	node->corosync_quorate = quorate;
	if (node->phase == NODE_ON && !node->frozen)
		node_say_quorate(node);
}

void node_dispatch(struct node *node)
{
	int ret = vcs_bridge_dispatch(node->bridge);

	if (ret && node->phase != NODE_NONE)
		node_give_up(node, "requests");
}

void node_init_sm(struct node *node, const struct cman_config *config)
{
	struct vcs_uuid lifetime;
	u32 i;

	for (i = 0; i < VCS_UUID_LEN; i++)
		lifetime.id[i] = (u8)node->env.random(node->env.arg);
	cman_sm_init(&node->sm, config, node->incarnation, &node->attest,
		     &lifetime, node->env.now_ms(node->env.arg));
}

/* The kernel wants to join, and corosync can be asked. */
void node_start(struct node *node)
{
	struct corosync_facts *facts = &node->list.facts;
	struct cman_config config;
	char why[TABLE_WHY_MAX];

	if (node->phase != NODE_IDLE || !node->asked_to_join ||
	    !node->env.facts(node->env.arg, facts))
		return;
	node->asked_to_join = false;
	if (!table_config(&config, facts, node->options, node->grace_ms, why)) {
		node_fail_join(node, -EINVAL, why);
		return;
	}
	if (!node_load_table(node, &config))
		return;
	node->phase = NODE_ON;
	node_log(node, "joins as node %u of %u", config.nodeid, cman_set_weight(node->sm.all));
}

void node_tick(struct node *node, u32 late_ms)
{
	struct cman_event event = {
		.type = CMAN_EV_TICK,
		.tick = { .late_ms = late_ms },
	};

	if (node->phase == NODE_NONE) {
		node_claim(node);
		/* Records that may be decided already are asked for again. */
		if (node->phase == NODE_ON)
			node_dispatch(node);
	} else if (!node_said(node, vcs_bridge_ping(node->bridge), "PING")) {
		/* Who slept for too long owns nothing: it must not speak. */
		return;
	}
	node_start(node);
	/* It may have got lost. */
	node->submitted = false;
	node_save_table(node);
	node_step(node, &event);
	node_follow(node);
}
