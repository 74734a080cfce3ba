// SPDX-License-Identifier: GPL-2.0-only
/*
 * Gives events to the state machine, and does what it answers.
 *
 * Events come from the tick and from received packets (softirq context) and
 * from the provider's ops (process context). Under engine.lock the state
 * machine takes one; what it wants done in order goes to the queue that one
 * work item drains (to_switch.c), before the lock is dropped; what it wants sent
 * goes to the list of outgoing packets (outgoing.c), and leaves after. Order of
 * locks: send_lock, engine.lock, the locks of the lists.
 *
 * Nothing allocated here is needed to go on: a packet without a buffer counts
 * as lost. The queue is allocated beforehand; when it is short of room for one
 * more event's actions, the event says so and the state machine holds back.
 */
#include <linux/random.h>

#include "proto/members.h"
#include "engine.h"
#include "nodelist.h"
#include "send.h"
#include "timer.h"

static_assert(CMAN_QUEUE_SIZE >= 2 * CMAN_ACTIONS_SPACE);

/* What does not lie in the action itself. */
static size_t action_payload(const struct cman_action *action, const void **data)
{
	switch (action->type) {
	case CMAN_ACT_VIEW:
		*data = action->view;
		return sizeof(*action->view);
	case CMAN_ACT_DELIVER:
		*data = action->agreed.data;
		return action->agreed.len;
	default:
		*data = NULL;
		return 0;
	}
}

/* A bug, ours: rather stand still than tell half a story. */
static void engine_set_broken_locked(struct cman_engine *engine)
{
	engine->running = false;
	engine->broken = true;
}

static void queue_action_locked(struct cman_engine *engine,
				const struct cman_action *action)
{
	const void *data;
	size_t len = action_payload(action, &data);

	if (kfifo_avail(&engine->queue) < sizeof(*action) + len) {
		engine_set_broken_locked(engine);
		return;
	}
	kfifo_in(&engine->queue, (const u8 *)action, sizeof(*action));
	kfifo_in(&engine->queue, (const u8 *)data, len);
}

/* A log entry may take the room that nothing else needs. */
static void queue_log_locked(struct cman_engine *engine,
			     const struct cman_action *action)
{
	if (kfifo_avail(&engine->queue) < CMAN_ACTIONS_SPACE + sizeof(*action))
		atomic_long_inc(&engine->stats.log_dropped);
	else
		queue_action_locked(engine, action);
}

static void engine_step_locked(struct cman_engine *engine, struct cman_event *event)
{
	struct cman_actions *actions = engine->actions;
	const struct cman_action *action;

	lockdep_assert_held(&engine->lock);
	event->busy = kfifo_avail(&engine->queue) < CMAN_ACTIONS_SPACE;
	event->now_ms = cman_now_ms();
	event->random = get_random_u64();
	cman_sm_step(engine->sm, event, actions);
	if (actions->overflow)
		engine_set_broken_locked(engine);
	cman_engine_apply_nodelist_locked(engine);

	for (action = actions->list; action < actions->list + actions->nr;
	     action++) {
		if (action->type == CMAN_ACT_SEND)
			cman_tx_message_locked(engine, action);
		else if (action->type == CMAN_ACT_LOG)
			queue_log_locked(engine, action);
		else if (action->type == CMAN_ACT_STORE_NODELIST)
			cman_engine_request_store_locked(engine);
		else
			queue_action_locked(engine, action);
	}
	if (event->type == CMAN_EV_TICK)
		cman_tx_removal_notices_locked(engine);
	if (!kfifo_is_empty(&engine->queue) || engine->broken)
		queue_work(engine->wq, &engine->upcalls);
}

/* False: too late, the event is not taken. */
static bool engine_handle_event(struct cman_engine *engine, struct cman_event *event,
				int *result)
{
	bool running;

	local_bh_disable();
	spin_lock(&engine->lock);
	running = engine->running;
	if (running) {
		engine_step_locked(engine, event);
		if (result)
			*result = engine->actions->result;
	}
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
	local_bh_enable();
	return running;
}

/**
 * cman_engine_submit() - a record of this node, for all
 * @engine: started
 * @data: copied
 * @len: its length
 *
 * Context: process context.
 * Return: 0, -EAGAIN, -ENOTCONN or -EMSGSIZE as in vcs_provider_ops.submit.
 */
int cman_engine_submit(struct cman_engine *engine, const void *data, size_t len)
{
	struct cman_event event = {
		.type = CMAN_EV_SUBMIT,
		.submit = { .data = data, .len = len },
	};
	int result;

	return engine_handle_event(engine, &event, &result) ? result : -ENOTCONN;
}

/**
 * cman_engine_fenced() - the answer to a CMAN_ACT_FENCE
 * @engine: started
 * @cookie: the question's
 * @success: an explicit one
 *
 * Context: process context.
 */
void cman_engine_fenced(struct cman_engine *engine, u64 cookie, bool success)
{
	struct cman_event event = {
		.type = CMAN_EV_FENCED,
		.fenced = { .cookie = cookie, .success = success },
	};

	engine_handle_event(engine, &event, NULL);
}

/**
 * cman_engine_admit() - the answer to a CMAN_ACT_ASK_ADMIT
 * @engine: started
 * @cookie: the question's
 * @granted: the node may join
 *
 * Context: process context.
 */
void cman_engine_admit(struct cman_engine *engine, u64 cookie, bool allowed)
{
	struct cman_event event = {
		.type = CMAN_EV_ADMIT,
		.admit = { .cookie = cookie, .granted = allowed },
	};

	engine_handle_event(engine, &event, NULL);
}

/**
 * cman_engine_confirm_off() - an administrator states that a node is off
 * @engine: started
 * @nodeid: stays off until a cluster has formed
 *
 * Context: process context.
 * Return: 0, -EINVAL the local node, -ENOENT not in the table, -EADDRINUSE it speaks,
 * with the cluster's key.
 */
int cman_engine_confirm_off(struct cman_engine *engine, u32 nodeid)
{
	struct cman_event event = {
		.type = CMAN_EV_CONFIRM_OFF,
		.powered_off = { .nodeid = nodeid },
	};
	int result;

	return engine_handle_event(engine, &event, &result) ? result : 0;
}

/**
 * cman_engine_set_nodelist() - an administrator wants another table
 * @engine: started
 * @nodelist: the one that is wanted
 * @force: without a majority
 *
 * Context: process context, one caller at a time.
 * Return: as vcs_provider_ops.set_table.
 */
int cman_engine_set_nodelist(struct cman_engine *engine, const struct vcs_nodelist *nodelist,
			     bool force)
{
	struct cman_event event = {
		.type = CMAN_EV_RECONFIG,
		.reconfig = { .nodes = &engine->proposed, .force = force },
	};
	int result = cman_engine_prepare_nodelist(engine, nodelist);

	if (!result && !engine_handle_event(engine, &event, &result))
		result = -ENOTCONN;
	return result;
}

/**
 * cman_engine_nodelist_stored() - a table is on the disk
 * @engine: started
 * @config_version: of that table
 *
 * Context: process context.
 * Return: 0; -ESTALE there was no such table to be stored.
 */
int cman_engine_nodelist_stored(struct cman_engine *engine, u64 config_version)
{
	struct cman_event event = {
		.type = CMAN_EV_STORED,
		.stored = { .version = config_version },
	};
	bool was_requested;

	spin_lock_bh(&engine->lock);
	was_requested = config_version <= engine->store_version;
	spin_unlock_bh(&engine->lock);
	return was_requested && engine_handle_event(engine, &event, NULL) ? 0 : -ESTALE;
}

/**
 * cman_engine_leave() - say goodbye, and wait until the others agreed
 * @engine: started
 * @timeout_ms: but no longer than this
 *
 * Context: process context, may sleep.
 * Return: false, they have not.
 */
bool cman_engine_leave(struct cman_engine *engine, unsigned int timeout_ms)
{
	struct cman_event event = { .type = CMAN_EV_LEAVE };
	bool acked;

	if (!engine_handle_event(engine, &event, NULL))
		return false;
	if (wait_for_completion_timeout(&engine->left,
					msecs_to_jiffies(timeout_ms)))
		return engine->leave_acked;
	spin_lock_bh(&engine->lock);
	acked = engine->sm->leave.lingering;
	spin_unlock_bh(&engine->lock);
	return acked;
}

/**
 * cman_engine_tick() - the heartbeat
 * @ticker: an engine's
 * @late_ms: by how much
 *
 * Context: softirq.
 */
void cman_engine_tick(struct cman_ticker *ticker, u32 late_ms)
{
	struct cman_engine *engine = container_of(ticker, struct cman_engine,
						  ticker);
	struct cman_event event = {
		.type = CMAN_EV_TICK,
		.tick = {
			.late_ms = late_ms,
			.progress_age_ms = cman_progress_age_ms(),
		},
	};

	engine_handle_event(engine, &event, NULL);
	if (cman_transport_needs_refill(&engine->transport) ||
	    (!READ_ONCE(engine->degraded_logged) && cman_timer_degraded()))
		queue_work(cman_wq, &engine->maintenance);
}

/* Without the lock, for which strangers must not contend: receive_locked() looks again. */
static u32 remote_index(const struct cman_engine *engine, u32 nodeid)
{
	u32 index = 0;

	while (index < CMAN_NO_INDEX && READ_ONCE(engine->remotes[index].nodeid) != nodeid)
		index++;
	return index;
}

/* The message in it; NULL: it is a piece, and others are missing. */
static const u8 *reassemble_locked(struct cman_engine *engine,
				   const struct cman_packet *packet, size_t *len)
{
	*len = packet->len;
	if (packet->data[0] != CMAN_LINK_FRAGMENT)
		return packet->data;
	return cman_frag_reassemble(&engine->pieces[packet->index], &packet->outer,
				    packet->data, packet->len, len);
}

static enum cman_drop receive_locked(struct cman_engine *engine,
				     const struct cman_packet *packet)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	bool outside = packet->index == CMAN_NO_INDEX;
	u8 type = packet->data[0];
	struct cman_event event = {
		.type = CMAN_EV_PACKET,
		.packet = {
			.nodeid = packet->outer.nodeid,
			.incarnation = packet->outer.incarnation,
			.other_cluster = outside,
		},
	};

	/* The table may have changed since the sender was looked up. */
	if (!engine->running ||
	    (!packet->foreign && packet->index != remote_index(engine, packet->outer.nodeid)))
		return CMAN_DROP_STATE;
	/* Before any question, which nobody could open. A recording proves as much. */
	if (packet->next_key && !packet->foreign)
		cman_keys_use_next(&engine->keys);
	if (type == CMAN_LINK_PROBE || type == CMAN_LINK_PROBE_REPLY)
		return cman_remote_recv_link_locked(engine, packet);
	switch (cman_replay_check(&remote->replay, &packet->outer,
				  cman_msg_is_time_sensitive(type), cman_now_ms(),
				  cman_max_delay_ms(engine))) {
	case CMAN_REPLAY_ACCEPT:
		break;
	case CMAN_REPLAY_PROBE:
		cman_remote_probe_locked(engine, packet);
		return CMAN_DROP_REPLAY;
	default:
		return CMAN_DROP_REPLAY;
	}
	if (packet->outer.nodeid == engine->config.nodeid && !outside)
		return CMAN_DROP_SENDER;
	cman_remote_note_rx_locked(engine, packet);
	event.packet.data = reassemble_locked(engine, packet, &event.packet.len);
	if (!event.packet.data)
		return CMAN_DROP_NONE;
	engine_step_locked(engine, &event);
	if (type == CMAN_MSG_HELLO && (outside || !(engine->sm->all & cman_bit(packet->index))))
		cman_tx_hello_reply_locked(engine, packet);
	return engine->actions->drop;
}

/*
 * P9: who has the key, and is not in the table, is heard; and hears of this node, which
 * would send it nothing. Only what it is matters, and its table: it may have been added.
 */
static void receive_unknown_node(struct cman_engine *engine,
				 const struct cman_packet *packet)
{
	u8 type = packet->data[0];
	bool is_nodelist = type == CMAN_MSG_NODELIST || type == CMAN_LINK_FRAGMENT;

	if (type != CMAN_MSG_HELLO && type != CMAN_LINK_PROBE && type != CMAN_LINK_PROBE_REPLY &&
	    (!is_nodelist || packet->foreign))
		return;
	spin_lock(&engine->lock);
	receive_locked(engine, packet);
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
}

/* From a node of the table, with the cluster's key; not from this machine. */
static enum cman_drop receive_peer(struct cman_engine *engine,
				   const struct cman_packet *packet)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	enum cman_drop drop;
	bool is_duplicate;

	if (packet->data[0] == CMAN_LINK_MISMATCH)
		return cman_mismatch_recv(engine, packet);
	spin_lock(&engine->lock);
	drop = receive_locked(engine, packet);
	is_duplicate = (drop == CMAN_DROP_SENDER &&
			packet->outer.nodeid == engine->config.nodeid) ||
		       cman_replay_is_duplicate_nodeid(&remote->replay, cman_now_ms(),
						       2 * cman_max_delay_ms(engine));
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
	if (is_duplicate)
		cman_mismatch_report(engine, CMAN_MISMATCH_DUPLICATE, packet);
	return drop;
}

/*
 * T3. The sender gets a heartbeat: if it still has this node's key, it answers with the table, for
 * the disk. Each notice is answered, for recordings could use up a limit.
 */
static enum cman_drop receive_notice(struct cman_engine *engine, const struct cman_packet *packet,
				     const struct cman_removal_notice *notice)
{
	struct cman_event event = { .type = CMAN_EV_REMOVAL_NOTICE, .notice = *notice };
	const struct cman_config *config = &engine->config;
	enum cman_drop drop = CMAN_DROP_STATE;
	bool had_notice;

	/* It may be for a node that had this address before. */
	if (!cman_keys_verify_notice(&engine->keys, cman_identity(engine), config->nodeid, notice))
		return CMAN_DROP_STALE;
	spin_lock(&engine->lock);
	had_notice = cman_has_removal_notice(engine->sm);
	if (engine->running) {
		engine_step_locked(engine, &event);
		drop = engine->actions->drop;
	}
	if (!drop)
		cman_tx_hello_reply_locked(engine, packet);
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
	if (!drop && !had_notice)
		vcs_log(engine->cluster, VCS_LOG_REFUSED, config->nodeid, 0,
			"a notice from %pISc says that this node was removed", packet->from);
	return drop;
}

static void count_packet(struct cman_engine *engine, enum cman_drop drop)
{
	atomic_long_inc(drop ? &engine->stats.dropped[drop] : &engine->stats.received);
}

/* Why it is not from a node that this one can talk to. */
static enum cman_mismatch classify_mismatch(const struct cman_engine *engine,
					    const struct cman_packet *packet,
					    enum cman_drop drop)
{
	switch (drop) {
	case CMAN_DROP_VERSION:
		return CMAN_MISMATCH_VERSION;
	case CMAN_DROP_CLUSTER:
		return CMAN_MISMATCH_NAME;
	case CMAN_DROP_AUTH:
		if (packet->index != CMAN_NO_INDEX &&
		    /* It only chooses the words, so it needs no lock. */
		    !(data_race(engine->sm->all) & cman_bit(packet->index)))
			return CMAN_MISMATCH_REMOVED;
		/* The others give up an old key a moment later. */
		return cman_now_ms() < READ_ONCE(engine->keys.quiet_until_ms) ?
		       CMAN_MISMATCH_NONE : CMAN_MISMATCH_KEY;
	case CMAN_DROP_NONE:
		break;
	default:
		return CMAN_MISMATCH_NONE;
	}
	if (packet->outer.nodeid != engine->config.nodeid)
		return CMAN_MISMATCH_UNKNOWN_NODE;
	/* Its own packets: sent to itself, or sent back by somebody. */
	return memcmp(packet->from, packet->to, sizeof(*packet->from)) ?
	       CMAN_MISMATCH_NONE : CMAN_MISMATCH_SELF;
}

/* Has it the key, and is not this very node? */
static bool is_from_other_node(const struct cman_engine *engine,
			       const struct cman_packet *packet)
{
	return packet->authentic &&
	       packet->outer.incarnation != engine->incarnation;
}

/* Anybody's bytes: nothing but counters changes before they are authentic. */
void cman_engine_receive(struct cman_transport *transport,
			 const union cman_addr *from, const union cman_addr *to,
			 u8 *data, size_t len)
{
	struct cman_engine *engine = container_of(transport, struct cman_engine,
						  transport);
	struct cman_packet packet = {
		.from = from,
		.to = to,
		.index = CMAN_NO_INDEX,
		.data = data + CMAN_OUTER_LEN,
	};
	enum cman_drop drop, auth_drop = CMAN_DROP_AUTH;
	enum cman_mismatch mismatch;
	struct cman_removal_notice notice;

	/* The sockets are open a moment before there is a table. */
	if (!READ_ONCE(engine->applied_digest))
		return;
	if (cman_removal_notice_decode(&notice, data, len)) {
		count_packet(engine, receive_notice(engine, &packet, &notice));
		return;
	}
	drop = cman_outer_decode(&packet.outer, engine->digest, data, len);
	packet.foreign = drop == CMAN_DROP_CLUSTER;
	if (!drop)
		packet.index = remote_index(engine, packet.outer.nodeid);
	if (!drop || packet.foreign)
		auth_drop = cman_keys_open(&engine->keys, &packet.outer, data, len, &packet.len,
					   &packet.next_key);
	packet.authentic = !auth_drop;
	drop = drop ?: auth_drop;
	if (is_from_other_node(engine, &packet) && packet.index != CMAN_NO_INDEX) {
		drop = receive_peer(engine, &packet);
	} else {
		if (is_from_other_node(engine, &packet))
			receive_unknown_node(engine, &packet);
		mismatch = classify_mismatch(engine, &packet, drop);
		if (mismatch)
			cman_mismatch_report(engine, mismatch, &packet);
		if (!drop || (drop == CMAN_DROP_AUTH &&
			      packet.index == CMAN_NO_INDEX))
			drop = CMAN_DROP_SENDER;
	}
	count_packet(engine, drop);
}

void cman_engine_receive_bad(struct cman_transport *transport,
			     enum cman_drop drop)
{
	count_packet(container_of(transport, struct cman_engine, transport), drop);
}
