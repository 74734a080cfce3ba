// SPDX-License-Identifier: GPL-2.0-only
/*
 * The transmit queue between the state machine and the sockets.
 *
 * Packets are queued under engine->lock and sent after that lock is dropped. On a virtual link, the
 * receiver can process a packet and deliver its reply while the sender is still inside the transmit
 * call. The send path therefore never waits for send_lock. If send_lock is busy, the CPU that holds
 * it sends the packets, because that CPU checks the queue again after unlocking.
 */
#include <linux/random.h>

#include "death.h"
#include "engine.h"
#include "frame.h"
#include "links.h"
#include "send.h"

/* Maximum number of queued packets. Half of the queue is reserved for heartbeats. */
#define TX_QUEUE_MAX	1024
/* How often the frames for a panic are renewed, to follow changes of routes and devices. */
#define DEATH_FRAMES_MS	1000

/*
 * The recipients of a packet, grouped by the destination address to use on link 0: the address in
 * the nodelist, or an address that a probe has verified.
 */
struct cman_targets {
	cman_set conf_addr;
	cman_set verified[CMAN_SENDERS];
};

/* The skb control block of a queued packet. */
struct cman_tx_cb {
	u64 seq;
	bool heartbeat;
	/* True if the packet is a removal notice, which is sent unencrypted. */
	bool notice;
	bool death;			/* a death notice */
	bool keep;			/* keep the death notice for a panic, and do not send it */
	bool to_addr;			/* send to @addr instead of the nodes in @to */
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

/* Send @skb and count the result. @skb is NULL if its allocation failed. Requires send_lock. */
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
	struct sk_buff *copy = cman_transport_alloc_skb(&engine->transport, skb->len,
							heartbeat);

	if (copy)
		skb_put_data(copy, skb->data, skb->len);
	return copy;
}

/* Remove one destination from @to and return its path. Return NULL if @to is empty. */
static struct cman_path *pop_next_destination_path(struct cman_engine *engine,
						   struct cman_targets *to)
{
	u32 i, node;

	if (to->conf_addr) {
		node = cman_set_first(to->conf_addr);
		to->conf_addr &= ~cman_bit(node);
		return &engine->remotes[node].links[0].path;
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

static cman_set target_nodes(const struct cman_targets *to)
{
	cman_set nodes = to->conf_addr;
	u32 i;

	for (i = 0; i < CMAN_SENDERS; i++)
		nodes |= to->verified[i];
	return nodes;
}

static void send_on_secondary_links(struct cman_engine *engine, const struct cman_targets *to,
				    const struct sk_buff *skb, bool heartbeat)
{
	struct cman_path *path;
	u32 node, i;

	cman_for_each(node, target_nodes(to)) {
		for (i = 1; i < VCS_LINKS_MAX; i++) {
			path = &engine->remotes[node].links[i].path;
			if (path->addr.sa.sa_family)
				send_on_path(engine, path, copy_packet(engine, skb, heartbeat));
		}
	}
}

/* Send identical copies, with the same nonce and sequence number, to all destinations. */
static void send_to_nodes(struct cman_engine *engine, struct sk_buff *skb)
{
	struct cman_targets to = tx_cb(skb)->to;
	bool heartbeat = tx_cb(skb)->heartbeat;
	struct cman_path *path, *next;

	send_on_secondary_links(engine, &to, skb, heartbeat);
	for (path = pop_next_destination_path(engine, &to); path; path = next) {
		next = pop_next_destination_path(engine, &to);
		send_on_path(engine, path,
			     next ? copy_packet(engine, skb, heartbeat) : skb);
	}
}

static void add_frame(struct cman_engine *engine, struct cman_path *path, const struct sk_buff *skb,
		      struct sk_buff **frames, u32 *nr)
{
	struct sk_buff *frame = path->addr.sa.sa_family ? copy_packet(engine, skb, false) : NULL;

	if (frame && cman_frame_build(&engine->transport, path, frame)) {
		frame->next = *frames;
		*frames = frame;
		++*nr;
	} else {
		consume_skb(frame);
	}
}

/* Replace the frames for a panic with one copy of @skb for each path that it would be sent on. */
static void keep_death_notice(struct cman_engine *engine, struct sk_buff *skb)
{
	struct cman_targets to = tx_cb(skb)->to;
	struct sk_buff *frames = NULL;
	struct cman_path *path;
	u32 node, i, nr = 0;

	cman_for_each(node, target_nodes(&to))
		for (i = 1; i < VCS_LINKS_MAX; i++)
			add_frame(engine, &engine->remotes[node].links[i].path, skb, &frames, &nr);
	while ((path = pop_next_destination_path(engine, &to)))
		add_frame(engine, path, skb, &frames, &nr);
	kfree_skb_list(xchg(&engine->death.frames, frames));
	WRITE_ONCE(engine->death.nr_frames, nr);
	consume_skb(skb);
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
		cman_keys_encrypt(&engine->keys, &outer, skb->data, skb->len - CMAN_OUTER_LEN);
		skb_put(skb, CMAN_TAG_LEN);
	}
	if (tx_cb(skb)->to_addr) {
		path.addr = tx_cb(skb)->addr;
		send_on_path(engine, &path, skb);
	} else if (tx_cb(skb)->keep) {
		keep_death_notice(engine, skb);
	} else {
		send_to_nodes(engine, skb);
	}
}

static void update_link_path(struct cman_link *link, u32 number)
{
	link->path.link = number;
	/*
	 * Reset the cached route even if the destination is unchanged, because our source address
	 * may have changed.
	 */
	if (link->addr.sa.sa_family)
		cman_path_set_dest(&link->path, &link->addr, GFP_ATOMIC);
	else
		link->path.addr = link->addr;
}

static void update_stale_paths(struct cman_engine *engine)
{
	struct cman_remote *remote;
	struct cman_verified_addr *verified;
	u32 i, j;

	spin_lock(&engine->lock);
	for (j = 0; j < VCS_LINKS_MAX; j++)
		engine->transport.conf_addr[j] = engine->remotes[engine->sm->self].links[j].addr;
	cman_for_each(i, cman_indexes_below(engine->sm->config.nodes.nr)) {
		remote = &engine->remotes[i];
		for (j = 0; j < VCS_LINKS_MAX; j++)
			update_link_path(&remote->links[j], j);
		remote->links[0].path.has_other_links = cman_remote_nr_links(remote) > 1;
		for (j = 0; j < CMAN_SENDERS; j++) {
			verified = &remote->verified[j];
			if (verified->addr_changed)
				cman_path_set_dest(&verified->path, &verified->addr,
						   GFP_ATOMIC);
			verified->addr_changed = false;
			verified->path.has_other_links = remote->links[0].path.has_other_links;
		}
	}
	engine->paths_stale = false;
	spin_unlock(&engine->lock);
}

/*
 * Send the queued packets, or leave them to the current holder of send_lock. The budget bounds the
 * work that a packet flood can cause. Call with BHs disabled and without engine->lock.
 */
void cman_tx_flush(struct cman_engine *engine)
{
	u32 budget = TX_QUEUE_MAX;
	struct sk_buff *skb;

	do {
		/* Order the enqueue before the trylock; a failed trylock implies no barrier. */
		smp_mb();
		if (!spin_trylock(&engine->send_lock))
			return;
		if (READ_ONCE(engine->paths_stale))
			update_stale_paths(engine);
		while (budget && (skb = skb_dequeue(&engine->outgoing))) {
			budget--;
			if (engine->may_send &&
			    (!READ_ONCE(cman_host_is_dying) || tx_cb(skb)->death))
				send_packet(engine, skb);
			else
				kfree_skb(skb);
		}
		spin_unlock(&engine->send_lock);
		/* Order the unlock before the queue check, to see packets queued by other CPUs. */
		smp_mb();
	} while (budget && !skb_queue_empty_lockless(&engine->outgoing));
}

/*
 * Allocate a packet and give it the next sequence number. The caller appends the message.
 * If @heartbeat is true, the packet may use the memory reserves and the whole transmit queue. Other
 * packets are limited to half of the queue.
 */
static struct sk_buff *new_sized_packet_locked(struct cman_engine *engine, size_t size,
					       bool heartbeat)
{
	u32 limit = heartbeat ? TX_QUEUE_MAX : TX_QUEUE_MAX / 2;
	struct cman_tx_cb *out;
	struct sk_buff *skb = NULL;

	lockdep_assert_held(&engine->lock);
	engine->seq++;
	if (skb_queue_len_lockless(&engine->outgoing) < limit)
		skb = cman_transport_alloc_skb(&engine->transport, size, heartbeat);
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

static struct sk_buff *new_packet_locked(struct cman_engine *engine, bool heartbeat)
{
	return new_sized_packet_locked(engine, CMAN_PACKET_MAX, heartbeat);
}

/*
 * Choose the destination addresses for @nodes. Normally, use the verified address of each live
 * incarnation. A silent node has either restarted or been cut off by a network outage, so use both
 * its nodelist address and its last verified addresses.
 */
static struct cman_targets resolve_targets_locked(const struct cman_engine *engine, cman_set nodes)
{
	struct cman_targets to = { };
	u64 now_ms = cman_now_ms();
	u32 node, i;

	cman_for_each(node, nodes) {
		const struct cman_remote *remote = &engine->remotes[node];
		u64 verified_mask = 0, live_mask = 0;

		/* Skip our own node ID: another host that uses the same ID gets only probes. */
		if (remote->nodeid == engine->config.nodeid)
			continue;
		for (i = 0; i < CMAN_SENDERS; i++) {
			if (remote->verified[i].addr.sa.sa_family)
				verified_mask |= BIT(i);
			if (remote->replay.senders[i].incarnation &&
			    now_ms - remote->replay.senders[i].last_rx_ms <
			    2 * cman_max_packet_delay_ms(engine))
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

static void queue_message_locked(struct cman_engine *engine, cman_set nodes,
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

static void queue_chunks_locked(struct cman_engine *engine, cman_set nodes,
				const struct cman_action *action, u64 digest)
{
	struct cman_targets to = resolve_targets_locked(engine, nodes);
	bool large = action->send.large_packets;
	size_t size = large ? CMAN_LARGE_PACKET_MAX : CMAN_PACKET_MAX;
	u32 i, nr = cman_chunk_count(action->send.len, large);
	/* If memory suffices for only some chunks, each retransmission must send different ones. */
	u32 first = get_random_u32() % nr;
	struct sk_buff *skb;

	if (!memchr_inv(&to, 0, sizeof(to)))
		return;
	for (i = 0; i < nr; i++) {
		skb = new_sized_packet_locked(engine, size, false);
		if (!skb)
			return;
		skb_put(skb, cman_chunk_build(action->send.data, action->send.len, digest, large,
					      (first + i) % nr, skb_tail_pointer(skb)));
		tx_cb(skb)->to = to;
		skb_queue_tail(&engine->outgoing, skb);
	}
}

/*
 * Send a wide message to half of its recipients first. With the leader, they are normally a
 * majority, and their replies return while the link is still busy with the copies for the others.
 */
static void queue_wide_message_locked(struct cman_engine *engine, const struct cman_action *action)
{
	/* The digest is keyed, so that no sender of group messages can cause a collision. */
	u64 digest = siphash(action->send.data, action->send.len, &engine->probe_key);
	cman_set first = 0, rest = action->send.dst;

	while (cman_set_weight(first) < cman_set_weight(rest)) {
		first |= cman_bit(cman_set_first(rest));
		rest &= ~first;
	}
	queue_chunks_locked(engine, first, action, digest);
	queue_chunks_locked(engine, rest, action, digest);
}

/* Copy the message of a CMAN_ACT_SEND action to the transmit queue. */
void cman_tx_queue_message_locked(struct cman_engine *engine,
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
	if (action->send.wide)
		queue_wide_message_locked(engine, action);
	else
		queue_message_locked(engine, action->send.dst, data, len);
}

/* Reply to @packet with our last heartbeat. Used for senders that get no regular heartbeats. */
void cman_tx_queue_hello_reply_locked(struct cman_engine *engine,
				      const struct cman_packet *packet)
{
	struct sk_buff *skb;

	/* Never reply to a reply, because two nodes would then exchange packets endlessly. */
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

/*
 * Resend the last heartbeat to @nodes, which dropped the first copy because they had not probed
 * this node yet. Each heartbeat is resent to a node at most once, because the resent heartbeat may
 * trigger another probe.
 */
void cman_tx_requeue_hello_locked(struct cman_engine *engine, cman_set nodes)
{
	/* Do not resend an old heartbeat: a node whose timer has stalled must not appear alive. */
	if (!engine->hello_len || cman_now_ms() - engine->hello_ms >
				  engine->config.heartbeat_ms)
		return;
	nodes &= ~engine->hello_resent;
	engine->hello_resent |= nodes;
	queue_message_locked(engine, nodes, engine->hello, engine->hello_len);
}

static struct sk_buff *new_control_packet_locked(struct cman_engine *engine,
						 const struct cman_ctl *ctl)
{
	struct sk_buff *skb = new_packet_locked(engine, false);

	if (!skb)
		return NULL;
	if (ctl->type == CMAN_CTL_MISMATCH)
		tx_cb(skb)->flags = CMAN_OUTER_MISMATCH;
	cman_control_msg_encode(ctl, skb_put(skb, CMAN_CTL_LEN));
	return skb;
}

/* Queue a control message (a probe, a probe reply or a mismatch report) for a single address. */
void cman_tx_queue_ctl_to_addr_locked(struct cman_engine *engine, const union cman_addr *addr,
				      const struct cman_ctl *ctl)
{
	struct sk_buff *skb = new_control_packet_locked(engine, ctl);

	if (!skb)
		return;
	tx_cb(skb)->to_addr = true;
	tx_cb(skb)->addr = *addr;
	skb_queue_tail(&engine->outgoing, skb);
}

/* Queue a control message for all nodelist addresses of node @index. */
void cman_tx_queue_ctl_to_node_locked(struct cman_engine *engine, u32 index,
				      const struct cman_ctl *ctl)
{
	struct sk_buff *skb = new_control_packet_locked(engine, ctl);

	if (!skb)
		return;
	tx_cb(skb)->to.conf_addr = cman_bit(index);
	skb_queue_tail(&engine->outgoing, skb);
}

/*
 * Send removal notices to the last known addresses of removed nodes (safety.rst, T3). The notices
 * are repeated indefinitely, because a host may return from repair much later. The interval is
 * short enough for a starting node to receive several notices before forming a cluster.
 */
void cman_tx_queue_removal_notices_locked(struct cman_engine *engine)
{
	const struct cman_nodelist *nodes = &engine->sm->config.nodes;
	struct sk_buff *skb;
	u32 i;

	if (cman_now_ms() - engine->notices_ms < cman_max_packet_delay_ms(engine) / 2)
		return;
	engine->notices_ms = cman_now_ms();
	cman_for_each(i, cman_indexes_below(nodes->nr) & ~engine->sm->all) {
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

static void queue_death_notice_locked(struct cman_engine *engine, bool keep)
{
	struct cman_targets to = resolve_targets_locked(engine, engine->sm->members);
	struct sk_buff *skb;

	if (!target_nodes(&to))
		return;
	skb = new_packet_locked(engine, !keep);
	if (!skb)
		return;
	/* A release that does not know the notice then drops it as a replay. */
	tx_cb(skb)->seq = 1;
	tx_cb(skb)->death = true;
	tx_cb(skb)->keep = keep;
	tx_cb(skb)->to = to;
	skb_put_u8(skb, CMAN_CTL_DEATH_NOTICE);
	skb_queue_tail(&engine->outgoing, skb);
}

/* Renew the frames for a panic if they are old, or if the members or keys may have changed. */
void cman_tx_prepare_death_notice_locked(struct cman_engine *engine)
{
	struct cman_death *death = &engine->death;
	const struct cman_sm *sm = engine->sm;

	if (death->generation == sm->state.generation &&
	    sm->now - death->prepared_ms < DEATH_FRAMES_MS)
		return;
	death->generation = sm->state.generation;
	death->prepared_ms = sm->now;
	queue_death_notice_locked(engine, true);
}

/* Tell the other members that this incarnation is about to end. Call without engine->lock. */
void cman_tx_send_death_notice(struct cman_engine *engine)
{
	local_bh_disable();
	spin_lock(&engine->lock);
	if (engine->running)
		queue_death_notice_locked(engine, false);
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
	local_bh_enable();
}
