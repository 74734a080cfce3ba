// SPDX-License-Identifier: GPL-2.0-only
/*
 * Packets between the state machine, which wants them sent, and the sockets.
 *
 * They are queued under engine.lock and leave without it. A virtual link may
 * hand a packet to its receiver, and the receiver's answer back, while the
 * sender still sends; so nobody waits for send_lock here, but leaves what he
 * has to its holder, who looks again when he has let go of it.
 */
#include "engine.h"
#include "send.h"

#define TX_QUEUE_MAX	1024	/* half of it is for nothing but heartbeats */

/* Sets of nodes: to send to where peers= has them, and to each of their places. */
struct cman_targets {
	cman_set conf_addr;
	cman_set verified[CMAN_SENDERS];
};

/* What an outgoing packet is, until it is sealed. */
struct cman_tx_cb {
	u64 seq;
	bool heartbeat;
	bool notice;			/* it leaves as it is */
	bool to_addr;			/* to @addr; else to the nodes in @to */
	u8 flags;			/* CMAN_OUTER_* */
	union {
		union cman_addr addr;
		struct cman_targets to;
	};
};

static struct cman_tx_cb *tx_cb(struct sk_buff *skb)
{
	BUILD_BUG_ON(sizeof(struct cman_tx_cb) > sizeof(skb->cb));
	return (struct cman_tx_cb *)skb->cb;
}

/* send_lock is held, by whatever context. */
static void send_on_path(struct cman_engine *engine, struct cman_path *path,
			 struct sk_buff *skb)
{
	if (!skb) {
		atomic_long_inc(&engine->stats.no_buffer);
		return;
	}
	if (cman_transport_send(&engine->transport, path, skb))
		atomic_long_inc(&engine->stats.send_failed);
	else
		atomic_long_inc(&engine->stats.sent);
}

static struct sk_buff *copy_packet(struct cman_engine *engine,
				   const struct sk_buff *skb, bool heartbeat)
{
	struct sk_buff *copy = cman_transport_alloc(&engine->transport, skb->len,
						    heartbeat);

	if (copy)
		skb_put_data(copy, skb->data, skb->len);
	return copy;
}

/* Takes one out; NULL: there is none left. */
static struct cman_path *next_path(struct cman_engine *engine,
				   struct cman_targets *to)
{
	u32 i, node;

	if (to->conf_addr) {
		node = cman_set_first(to->conf_addr);
		to->conf_addr &= ~cman_bit(node);
		return &engine->remotes[node].conf_path;
	}
	for (i = 0; i < CMAN_SENDERS; i++) {
		if (!to->verified[i])
			continue;
		node = cman_set_first(to->verified[i]);
		to->verified[i] &= ~cman_bit(node);
		return &engine->remotes[node].verified[i].path;
	}
	return NULL;
}

/* The same bytes to all of them: one nonce, one sequence number. */
static void send_to_nodes(struct cman_engine *engine, struct sk_buff *skb)
{
	struct cman_targets to = tx_cb(skb)->to;
	bool heartbeat = tx_cb(skb)->heartbeat;
	struct cman_path *path = next_path(engine, &to), *next;

	for (; path; path = next) {
		next = next_path(engine, &to);
		send_on_path(engine, path,
			     next ? copy_packet(engine, skb, heartbeat) : skb);
	}
}

static void send_packet(struct cman_engine *engine, struct sk_buff *skb)
{
	struct cman_outer outer = {
		.flags = tx_cb(skb)->flags,
		.cluster = engine->digest,
		.nodeid = engine->config.nodeid,
		.sent_ms = (u32)cman_now_ms(),
		.incarnation = engine->incarnation,
		.seq = tx_cb(skb)->seq,
	};
	struct cman_path path = {};

	if (tx_cb(skb)->notice) {
		skb_pull(skb, CMAN_OUTER_LEN);
	} else {
		cman_keys_seal(&engine->keys, &outer, skb->data, skb->len - CMAN_OUTER_LEN);
		skb_put(skb, CMAN_TAG_LEN);
	}
	if (tx_cb(skb)->to_addr) {
		path.addr = tx_cb(skb)->addr;
		send_on_path(engine, &path, skb);
	} else {
		send_to_nodes(engine, skb);
	}
}

static void update_paths(struct cman_engine *engine)
{
	struct cman_remote *remote;
	struct cman_verified_addr *verified;
	u32 i, j;

	spin_lock(&engine->lock);
	engine->transport.conf_addr = engine->remotes[engine->sm->self].conf_addr;
	cman_for_each(i, cman_set_below(engine->sm->config.nodes.nr)) {
		remote = &engine->remotes[i];
		if (remote->addr_changed)
			cman_path_set(&remote->conf_path, &remote->conf_addr, GFP_ATOMIC);
		remote->addr_changed = false;
		for (j = 0; j < CMAN_SENDERS; j++) {
			verified = &remote->verified[j];
			if (verified->addr_changed)
				cman_path_set(&verified->path, &verified->addr,
					      GFP_ATOMIC);
			verified->addr_changed = false;
		}
	}
	engine->paths_stale = false;
	spin_unlock(&engine->lock);
}

/**
 * cman_tx_flush() - send what waits, or see to it that somebody does
 * @engine: started
 *
 * In a flood, which others may cause, some are left to the next call.
 *
 * Context: BHs disabled, engine.lock not held.
 */
void cman_tx_flush(struct cman_engine *engine)
{
	u32 budget = TX_QUEUE_MAX;
	struct sk_buff *skb;

	do {
		/* Queue first, then try: a lock not had orders nothing. */
		smp_mb();
		if (!spin_trylock(&engine->send_lock))
			return;
		if (READ_ONCE(engine->paths_stale))
			update_paths(engine);
		while (budget && (skb = skb_dequeue(&engine->outgoing))) {
			budget--;
			if (engine->may_send)
				send_packet(engine, skb);
			else
				kfree_skb(skb);
		}
		spin_unlock(&engine->send_lock);
		/* Unlock first, then look: see who failed to lock meanwhile. */
		smp_mb();
	} while (budget && !skb_queue_empty_lockless(&engine->outgoing));
}

/* An empty packet with its number; its message is added by the caller. */
static struct sk_buff *new_packet_locked(struct cman_engine *engine,
					 bool heartbeat)
{
	u32 limit = heartbeat ? TX_QUEUE_MAX : TX_QUEUE_MAX / 2;
	struct cman_tx_cb *out;
	struct sk_buff *skb = NULL;

	lockdep_assert_held(&engine->lock);
	engine->seq++;
	if (skb_queue_len_lockless(&engine->outgoing) < limit)
		skb = cman_transport_alloc(&engine->transport, CMAN_PACKET_MAX,
					   heartbeat);
	if (!skb) {
		atomic_long_inc(&engine->stats.no_buffer);
		return NULL;
	}
	out = tx_cb(skb);
	memset(out, 0, sizeof(*out));
	out->seq = engine->seq;
	out->heartbeat = heartbeat;
	skb_put(skb, CMAN_OUTER_LEN);
	return skb;
}

/*
 * Each incarnation that is heard is sent packets where it has answered. A node that is silent
 * may be back where it is configured, or still be where it was, behind a switch that restarts.
 */
static struct cman_targets resolve_targets_locked(const struct cman_engine *engine, cman_set nodes)
{
	struct cman_targets to = { };
	u64 now_ms = cman_now_ms();
	u32 node, i;

	cman_for_each(node, nodes) {
		const struct cman_remote *remote = &engine->remotes[node];
		u64 verified_mask = 0, live_mask = 0;

		/* Another machine that has this nodeid is asked, and no more. */
		if (remote->nodeid == engine->config.nodeid)
			continue;
		for (i = 0; i < CMAN_SENDERS; i++) {
			if (remote->verified[i].addr.sa.sa_family)
				verified_mask |= BIT(i);
			if (remote->replay.senders[i].incarnation &&
			    now_ms - remote->replay.senders[i].last_rx_ms <
			    2 * cman_max_delay_ms(engine))
				live_mask |= BIT(i);
		}
		if (!live_mask || live_mask & ~verified_mask)
			to.conf_addr |= cman_bit(node);
		for (i = 0; i < CMAN_SENDERS; i++)
			if (verified_mask & (live_mask ?: verified_mask) & BIT(i))
				to.verified[i] |= cman_bit(node);
	}
	return to;
}

static void send_message_locked(struct cman_engine *engine, cman_set nodes,
				const u8 *data, size_t len)
{
	u32 nr, nr_frags = cman_frag_count(len);
	struct cman_targets to = resolve_targets_locked(engine, nodes);
	struct sk_buff *skb;

	if (!memchr_inv(&to, 0, sizeof(to)))
		return;
	for (nr = 0; nr < nr_frags; nr++) {
		skb = new_packet_locked(engine, data[0] == CMAN_MSG_HELLO);
		if (!skb)
			return;
		if (nr_frags == 1)
			skb_put_data(skb, data, len);
		else
			skb_put(skb, cman_frag_build(data, len, nr,
						     skb_tail_pointer(skb)));
		tx_cb(skb)->to = to;
		skb_queue_tail(&engine->outgoing, skb);
	}
}

/**
 * cman_tx_message_locked() - have a message sent after unlocking
 * @engine: its lock is held
 * @action: a CMAN_ACT_SEND; the message is copied
 *
 * Context: BHs disabled.
 */
void cman_tx_message_locked(struct cman_engine *engine,
			    const struct cman_action *action)
{
	const u8 *data = action->send.data;
	size_t len = action->send.len;

	if (data[0] == CMAN_MSG_HELLO && len <= sizeof(engine->hello)) {
		memcpy(engine->hello, data, len);
		engine->hello_len = len;
		engine->hello_ms = cman_now_ms();
		engine->hello_resent = 0;
	}
	send_message_locked(engine, action->send.dst, data, len);
}

/**
 * cman_tx_hello_reply_locked() - the last heartbeat, for an outsider
 * @engine: its lock is held
 * @packet: of the outsider, to which nothing else is sent
 *
 * Context: BHs disabled.
 */
void cman_tx_hello_reply_locked(struct cman_engine *engine,
				const struct cman_packet *packet)
{
	struct sk_buff *skb;

	/* Two would go on for ever. */
	if (!engine->hello_len || packet->outer.flags & CMAN_OUTER_MISMATCH)
		return;
	skb = new_packet_locked(engine, false);
	if (!skb)
		return;
	tx_cb(skb)->to_addr = true;
	tx_cb(skb)->addr = *packet->from;
	tx_cb(skb)->flags = CMAN_OUTER_MISMATCH;
	skb_put_data(skb, engine->hello, engine->hello_len);
	skb_queue_tail(&engine->outgoing, skb);
}

/**
 * cman_tx_resend_hello_locked() - repeat the last heartbeat
 * @engine: its lock is held
 * @nodes: that did not listen to it
 *
 * To each node once: it may be led to ask again by this one.
 *
 * Context: BHs disabled.
 */
void cman_tx_resend_hello_locked(struct cman_engine *engine, cman_set nodes)
{
	/* A node whose ticks stand still must not seem to live. */
	if (!engine->hello_len || cman_now_ms() - engine->hello_ms >
				  engine->config.heartbeat_ms)
		return;
	nodes &= ~engine->hello_resent;
	engine->hello_resent |= nodes;
	send_message_locked(engine, nodes, engine->hello, engine->hello_len);
}

/**
 * cman_tx_link_locked() - the same for a message to one address
 * @engine: its lock is held
 * @addr: of whoever it may be
 * @link: the message
 *
 * Context: BHs disabled.
 */
void cman_tx_link_locked(struct cman_engine *engine,
			 const union cman_addr *addr,
			 const struct cman_link *link)
{
	struct sk_buff *skb = new_packet_locked(engine, false);

	if (!skb)
		return;
	tx_cb(skb)->to_addr = true;
	tx_cb(skb)->addr = *addr;
	if (link->type == CMAN_LINK_MISMATCH)
		tx_cb(skb)->flags = CMAN_OUTER_MISMATCH;
	cman_link_encode(link, skb_put(skb, CMAN_LINK_LEN));
	skb_queue_tail(&engine->outgoing, skb);
}

/**
 * cman_tx_removal_notices_locked() - T3: tell the nodes that are gone, at their last addresses
 * @engine: its lock is held
 *
 * It never ends, for a machine may be repaired after a year. Several notices reach a node in the
 * time for which it listens before it forms a cluster.
 *
 * Context: BHs disabled.
 */
void cman_tx_removal_notices_locked(struct cman_engine *engine)
{
	const struct cman_nodelist *nodes = &engine->sm->config.nodes;
	struct sk_buff *skb;
	u32 i;

	if (cman_now_ms() - engine->notices_ms < cman_max_delay_ms(engine) / 2)
		return;
	engine->notices_ms = cman_now_ms();
	cman_for_each(i, cman_set_below(nodes->nr) & ~engine->sm->all) {
		if (!nodes->node[i].notice.version)
			continue;
		skb = new_packet_locked(engine, false);
		if (!skb)
			return;
		tx_cb(skb)->notice = true;
		tx_cb(skb)->to.conf_addr = cman_bit(i);
		cman_removal_notice_encode(&nodes->node[i].notice,
					   skb_put(skb, CMAN_REMOVAL_NOTICE_LEN));
		skb_queue_tail(&engine->outgoing, skb);
	}
}
