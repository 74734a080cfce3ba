// SPDX-License-Identifier: GPL-2.0-only
/*
 * Feeds events to the protocol state machine and dispatches the resulting actions.
 *
 * Events come from the tick and from received packets, in softirq context, and from the provider
 * ops, in process context. The state machine handles one event at a time under engine->lock. Before
 * the lock is dropped, actions for the core are appended to a queue that one work item drains
 * (deliver.c), and packets are appended to the transmit queue (send.c). The packets are sent after
 * unlocking. The lock order is send_lock, engine->lock, then the locks of the skb queues.
 *
 * Progress does not depend on memory allocation. A packet for which no buffer is available is
 * dropped. The action queue is preallocated. While that queue lacks space for the actions of one
 * more event, each event is flagged as busy, and the state machine defers work.
 */
#include <linux/random.h>

#include "proto/members.h"
#include "death.h"
#include "engine.h"
#include "links.h"
#include "nodelist.h"
#include "send.h"
#include "timer.h"

static_assert(CMAN_QUEUE_SIZE >= 2 * CMAN_ACTIONS_SPACE);

/* Set *@data to the payload that must be queued along with @action, and return the length. */
static size_t action_get_payload(const struct cman_action *action, const void **data)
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

/* Stop the engine after an action queue overflow, because an action has been lost. */
static void engine_stop_on_queue_overflow_locked(struct cman_engine *engine)
{
	engine->running = false;
	engine->broken = true;
}

static void queue_action_locked(struct cman_engine *engine,
				const struct cman_action *action)
{
	const void *data;
	size_t len = action_get_payload(action, &data);

	if (kfifo_avail(&engine->queue) < sizeof(*action) + len) {
		engine_stop_on_queue_overflow_locked(engine);
		return;
	}
	kfifo_in(&engine->queue, (const u8 *)action, sizeof(*action));
	kfifo_in(&engine->queue, (const u8 *)data, len);
}

/* Queue a log entry, unless doing so would use the space reserved for other actions. */
static void queue_log_locked(struct cman_engine *engine,
			     const struct cman_action *action)
{
	if (kfifo_avail(&engine->queue) < CMAN_ACTIONS_SPACE + sizeof(*action))
		atomic_long_inc(&engine->stats.log_dropped);
	else
		queue_action_locked(engine, action);
}

static void engine_run_state_machine_locked(struct cman_engine *engine, struct cman_event *event)
{
	struct cman_actions *actions = engine->actions;
	const struct cman_action *action;

	lockdep_assert_held(&engine->lock);
	event->busy = kfifo_avail(&engine->queue) < CMAN_ACTIONS_SPACE;
	event->now_ms = cman_now_ms();
	event->random = get_random_u64();
	cman_sm_step(engine->sm, event, actions);
	if (actions->overflow)
		engine_stop_on_queue_overflow_locked(engine);
	cman_engine_apply_nodelist_locked(engine);

	for (action = actions->list; action < actions->list + actions->nr;
	     action++) {
		if (action->type == CMAN_ACT_SEND)
			cman_tx_queue_message_locked(engine, action);
		else if (action->type == CMAN_ACT_LOG)
			queue_log_locked(engine, action);
		else if (action->type == CMAN_ACT_STORE_NODELIST)
			cman_engine_request_nodelist_store_locked(engine);
		else
			queue_action_locked(engine, action);
	}
	if (actions->deadline_ms)
		hrtimer_start(&engine->deadline, ms_to_ktime(actions->deadline_ms),
			      HRTIMER_MODE_ABS_SOFT);
	if (event->type == CMAN_EV_TICK) {
		cman_tx_queue_removal_notices_locked(engine);
		cman_tx_prepare_death_notice_locked(engine);
		cman_links_tick_locked(engine, queue_log_locked);
	}
	if (!kfifo_is_empty(&engine->queue) || engine->broken || engine->nodes_stale)
		queue_work(engine->wq, &engine->deliver_work);
}

/* Pass @event to the state machine. If the engine has stopped, drop @event and return false. */
static bool engine_handle_event(struct cman_engine *engine, struct cman_event *event,
				int *result)
{
	bool running;

	local_bh_disable();
	spin_lock(&engine->lock);
	running = engine->running;
	if (running) {
		engine_run_state_machine_locked(engine, event);
		if (result)
			*result = engine->actions->result;
	}
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
	local_bh_enable();
	return running;
}

/* Submit an agreed message; @data is copied. Errors are as for vcs_provider_ops.submit. */
int cman_engine_submit(struct cman_engine *engine, const void *data, size_t len)
{
	struct cman_event event = {
		.type = CMAN_EV_SUBMIT,
		.submit = { .data = data, .len = len },
	};
	int result;

	return engine_handle_event(engine, &event, &result) ? result : -ENOTCONN;
}

void cman_engine_handle_fence_result(struct cman_engine *engine, u64 cookie, bool success)
{
	struct cman_event event = {
		.type = CMAN_EV_FENCED,
		.fenced = { .cookie = cookie, .success = success },
	};

	engine_handle_event(engine, &event, NULL);
}

void cman_engine_handle_join_permission(struct cman_engine *engine, u64 cookie, bool allowed)
{
	struct cman_event event = {
		.type = CMAN_EV_ADMIT,
		.admit = { .cookie = cookie, .granted = allowed },
	};

	engine_handle_event(engine, &event, NULL);
}

/*
 * Record an administrator's confirmation that a node is powered off. The confirmation is valid
 * until a cluster has formed. Returns 0, -EINVAL for the local node, -ENOENT if the node is not in
 * the nodelist, or -EADDRINUSE if authenticated packets still arrive from the node.
 */
int cman_engine_confirm_powered_off(struct cman_engine *engine, u32 nodeid)
{
	struct cman_event event = {
		.type = CMAN_EV_CONFIRM_OFF,
		.powered_off = { .nodeid = nodeid },
	};
	int result;

	return engine_handle_event(engine, &event, &result) ? result : 0;
}

/*
 * Request a nodelist change. Calls must be serialized. Returns the same values as
 * vcs_nodelist_ops.set.
 * @force: if true, change the nodelist even without a majority
 */
int cman_engine_request_reconfig(struct cman_engine *engine, const struct vcs_nodelist *nodelist,
				 bool force)
{
	struct cman_event event = {
		.type = CMAN_EV_RECONFIG,
		.reconfig = { .nodes = &engine->proposed, .force = force },
	};
	int result = cman_engine_build_proposed_nodelist(engine, nodelist);

	if (!result && !engine_handle_event(engine, &event, &result))
		result = -ENOTCONN;
	return result;
}

/*
 * Record that nodelist @config_version is on disk. Returns -ESTALE if user space has not been asked
 * to store that version yet, or if the engine has stopped.
 */
int cman_engine_mark_nodelist_stored(struct cman_engine *engine, u64 config_version)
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

/* Start a clean leave, and return true if the other nodes acknowledge it within @timeout_ms. */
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

/* The ticker callback, which runs in softirq context once per heartbeat interval. */
void cman_engine_tick(struct cman_ticker *ticker, u32 late_ms)
{
	struct cman_engine *engine = container_of(ticker, struct cman_engine,
						  ticker);
	struct cman_event event = {
		.type = CMAN_EV_TICK,
		.tick = {
			.late_ms = late_ms,
			.progress_age_ms = cman_stall_detector_poll(),
		},
	};

	if (READ_ONCE(cman_host_is_dying))
		return;
	engine_handle_event(engine, &event, NULL);
	if (cman_transport_pool_needs_refill(&engine->transport) ||
	    (!READ_ONCE(engine->degraded_logged) && cman_timer_degraded_reason()))
		queue_work(cman_wq, &engine->maintenance);
}

/* Real-time load can starve this timer. The next tick then does its work. */
enum hrtimer_restart cman_engine_deadline(struct hrtimer *timer)
{
	struct cman_event event = { .type = CMAN_EV_DEADLINE };

	engine_handle_event(container_of(timer, struct cman_engine, deadline), &event, NULL);
	return HRTIMER_NORESTART;
}

/*
 * Return the nodelist index of @nodeid, or CMAN_NO_INDEX if the node is not listed. The lookup is
 * lockless so that unauthenticated senders cannot cause contention on engine->lock. The result is
 * checked again later, under the lock.
 */
static u32 remote_index_by_nodeid(const struct cman_engine *engine, u32 nodeid)
{
	u32 index = 0;

	while (index < CMAN_NO_INDEX && READ_ONCE(engine->remotes[index].nodeid) != nodeid)
		index++;
	return index;
}

/* Return the complete message, or NULL if some of its fragments have not arrived yet. */
static const u8 *reassemble_message_locked(struct cman_engine *engine,
					   const struct cman_packet *packet, size_t *len)
{
	*len = packet->len;
	if (packet->data[0] == CMAN_CTL_CHUNK)
		return cman_chunk_reassemble(&engine->reassembly[packet->index],
					     packet->outer.incarnation, packet->data, packet->len,
					     len);
	if (packet->data[0] != CMAN_CTL_FRAGMENT)
		return packet->data;
	return cman_frag_reassemble(&engine->reassembly[packet->index], &packet->outer,
				    packet->data, packet->len, len);
}

/*
 * A death notice is sealed in advance, so it cannot pass the replay check. Nor does it need to: the
 * header binds it to an incarnation, and that incarnation stays dead (safety.rst, P14).
 */
static enum cman_drop receive_death_notice_locked(struct cman_engine *engine,
						  const struct cman_packet *packet)
{
	struct cman_event event = {
		.type = CMAN_EV_DEATH_NOTICE,
		.death = {
			.nodeid = packet->outer.nodeid,
			.incarnation = packet->outer.incarnation,
		},
	};

	engine_run_state_machine_locked(engine, &event);
	return engine->actions->drop;
}

static enum cman_drop receive_packet_locked(struct cman_engine *engine,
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

	/* Recheck the sender's index, as the nodelist may have changed since the lookup. */
	if (!engine->running ||
	    (!packet->foreign &&
	     packet->index != remote_index_by_nodeid(engine, packet->outer.nodeid)))
		return CMAN_DROP_STATE;
	/*
	 * A peer that sends with the new key no longer accepts the old key, so switch to the new
	 * key before sending a probe. The switch needs no replay check: even a replayed packet
	 * proves that the new key is in use.
	 */
	if (packet->next_key && !packet->foreign)
		cman_keys_switch_tx_key(&engine->keys);
	if (type == CMAN_CTL_PROBE || type == CMAN_CTL_PROBE_REPLY)
		return cman_remote_recv_probe_locked(engine, packet);
	if (type == CMAN_CTL_DEATH_NOTICE)
		return receive_death_notice_locked(engine, packet);
	switch (cman_replay_check_and_update(&remote->replay, &packet->outer, type, cman_now_ms(),
					     cman_max_packet_delay_ms(engine))) {
	case CMAN_REPLAY_ACCEPT:
		cman_links_mark_rx_locked(remote, packet->from);
		break;
	case CMAN_REPLAY_PROBE:
		cman_remote_queue_probes_locked(engine, packet);
		return CMAN_DROP_REPLAY;
	default:
		if (cman_remote_nr_links(remote) == 1 ||
		    !cman_replay_packet_is_recent(&remote->replay, &packet->outer, cman_now_ms(),
						  cman_max_packet_delay_ms(engine)))
			return CMAN_DROP_REPLAY;
		/*
		 * Count the duplicate for link health only if its source address is known. Any
		 * other address counts as link 0, so a replay could make that link look healthy.
		 */
		if (cman_remote_source_is_known_locked(engine, packet))
			cman_links_mark_rx_locked(remote, packet->from);
		cman_remote_recv_duplicate_locked(engine, packet);
		return CMAN_DROP_DUPLICATE;
	}
	if (packet->outer.nodeid == engine->config.nodeid && !outside)
		return CMAN_DROP_SENDER;
	cman_remote_probe_if_new_addr_locked(engine, packet);
	event.packet.data = reassemble_message_locked(engine, packet, &event.packet.len);
	if (!event.packet.data)
		return CMAN_DROP_NONE;
	engine_run_state_machine_locked(engine, &event);
	if (type == CMAN_MSG_HELLO && (outside || !(engine->sm->all & cman_bit(packet->index))))
		cman_tx_queue_hello_reply_locked(engine, packet);
	return engine->actions->drop;
}

/*
 * Handle a packet from a node that has the cluster key but is not in our nodelist (safety.rst, P9).
 * Accept only probes, HELLOs and nodelists; a newer nodelist may include the sender. Reply to each
 * HELLO, because the sender gets no regular heartbeats from this node.
 */
static void receive_from_unknown_node(struct cman_engine *engine,
				      const struct cman_packet *packet)
{
	u8 type = packet->data[0];
	bool is_nodelist = type == CMAN_MSG_NODELIST || type == CMAN_CTL_FRAGMENT;

	if (type != CMAN_MSG_HELLO && type != CMAN_CTL_PROBE && type != CMAN_CTL_PROBE_REPLY &&
	    (!is_nodelist || packet->foreign))
		return;
	spin_lock(&engine->lock);
	receive_packet_locked(engine, packet);
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
}

/* Handle an authenticated packet from another host whose node ID is in the nodelist. */
static enum cman_drop receive_from_peer(struct cman_engine *engine,
					const struct cman_packet *packet)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	enum cman_drop drop;
	bool is_duplicate;

	if (packet->data[0] == CMAN_CTL_MISMATCH)
		return cman_recv_mismatch_msg(engine, packet);
	spin_lock(&engine->lock);
	drop = receive_packet_locked(engine, packet);
	is_duplicate = (drop == CMAN_DROP_SENDER &&
			packet->outer.nodeid == engine->config.nodeid) ||
		       cman_replay_is_duplicate_nodeid(&remote->replay, cman_now_ms(),
						       2 * cman_max_packet_delay_ms(engine));
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
	if (is_duplicate)
		cman_report_mismatch(engine, CMAN_MISMATCH_DUPLICATE, packet);
	return drop;
}

/*
 * Handle a notice that this node was removed (safety.rst, T3), and reply with a heartbeat. A sender
 * that can still decrypt our heartbeat responds with the current nodelist, which this node then
 * stores. Our replies are not rate limited, because replayed notices could exhaust the rate limit,
 * and a genuine notice would then get no reply.
 */
static enum cman_drop receive_removal_notice(struct cman_engine *engine,
					     const struct cman_packet *packet,
					     const struct cman_removal_notice *notice)
{
	struct cman_event event = { .type = CMAN_EV_REMOVAL_NOTICE, .notice = *notice };
	const struct cman_config *config = &engine->config;
	enum cman_drop drop = CMAN_DROP_STATE;
	bool had_notice;

	/* Ignore a forged notice, or a notice for another node that used to have this address. */
	if (!cman_verify_removal_notice(&engine->keys, cman_cluster_identity_hash(engine),
					config->nodeid, notice))
		return CMAN_DROP_STALE;
	spin_lock(&engine->lock);
	had_notice = cman_has_removal_notice(engine->sm);
	if (engine->running) {
		engine_run_state_machine_locked(engine, &event);
		drop = engine->actions->drop;
	}
	if (!drop)
		cman_tx_queue_hello_reply_locked(engine, packet);
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
	if (!drop && !had_notice)
		vcs_log(engine->cluster, VCS_LOG_REFUSED, config->nodeid, 0,
			"removal notice from %pISc: this node was removed from the cluster",
			packet->from);
	return drop;
}

static void count_rx_packet(struct cman_engine *engine, enum cman_drop drop)
{
	atomic_long_inc(drop ? &engine->stats.dropped[drop] : &engine->stats.received);
}

/* Return the configuration mismatch, if any, that explains why @packet was rejected. */
static enum cman_mismatch classify_config_mismatch(const struct cman_engine *engine,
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
		    /* This lockless read is safe, because it only selects a log message. */
		    !(data_race(engine->sm->all) & cman_bit(packet->index)))
			return CMAN_MISMATCH_REMOVED;
		/*
		 * Do not report a key mismatch just after a key rotation, because the sender might
		 * not have switched to the new key yet.
		 */
		return cman_now_ms() < READ_ONCE(engine->keys.quiet_until_ms) ?
		       CMAN_MISMATCH_NONE : CMAN_MISMATCH_KEY;
	case CMAN_DROP_NONE:
		break;
	default:
		return CMAN_MISMATCH_NONE;
	}
	if (packet->outer.nodeid != engine->config.nodeid)
		return CMAN_MISMATCH_UNKNOWN_NODE;
	/*
	 * This node sent the packet itself. That is a mismatch only if the source and destination
	 * addresses are equal, which means that the nodelist assigns one of this host's addresses
	 * to another node.
	 */
	return memcmp(packet->from, packet->to, sizeof(*packet->from)) ?
	       CMAN_MISMATCH_NONE : CMAN_MISMATCH_SELF;
}

static bool is_authentic_peer_packet(const struct cman_engine *engine,
				     const struct cman_packet *packet)
{
	return packet->authentic &&
	       packet->outer.incarnation != engine->incarnation;
}

/* Handle a received packet. An unauthenticated packet affects only counters and mismatch logs. */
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

	if (READ_ONCE(cman_host_is_dying))
		return;
	/* Drop packets during startup, when the sockets are open but no nodelist is applied yet. */
	if (!READ_ONCE(engine->applied_digest))
		return;
	if (cman_removal_notice_decode(&notice, data, len)) {
		count_rx_packet(engine, receive_removal_notice(engine, &packet, &notice));
		return;
	}
	drop = cman_packet_header_decode(&packet.outer, engine->digest, data, len);
	packet.foreign = drop == CMAN_DROP_CLUSTER;
	if (!drop)
		packet.index = remote_index_by_nodeid(engine, packet.outer.nodeid);
	if (!drop || packet.foreign)
		auth_drop = cman_keys_decrypt(&engine->keys, &packet.outer, data, len, &packet.len,
					      &packet.next_key);
	packet.authentic = !auth_drop;
	drop = drop ?: auth_drop;
	if (is_authentic_peer_packet(engine, &packet) && packet.index != CMAN_NO_INDEX) {
		drop = receive_from_peer(engine, &packet);
	} else {
		if (is_authentic_peer_packet(engine, &packet))
			receive_from_unknown_node(engine, &packet);
		mismatch = classify_config_mismatch(engine, &packet, drop);
		if (mismatch)
			cman_report_mismatch(engine, mismatch, &packet);
		if (!drop || (drop == CMAN_DROP_AUTH &&
			      packet.index == CMAN_NO_INDEX))
			drop = CMAN_DROP_SENDER;
	}
	count_rx_packet(engine, drop);
}

void cman_engine_count_drop(struct cman_transport *transport,
			    enum cman_drop drop)
{
	count_rx_packet(container_of(transport, struct cman_engine, transport), drop);
}
