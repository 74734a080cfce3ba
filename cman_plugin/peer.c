// SPDX-License-Identifier: GPL-2.0-only
/*
 * Probes, which verify that a remote node is alive and reachable at an address.
 *
 * An attacker can replay or forward any authenticated packet. Packets from a node are therefore
 * accepted, and an address is used for sending, only after the node has replied to a recent probe
 * sent to that address.
 *
 * A probe includes its destination address. A node that receives the probe on a different address
 * does not reply. Otherwise, an attacker who forwards the probe would attract all traffic for that
 * node. Probes to the nodelist address omit the address, which is trusted and may be subject to
 * NAT. No state is kept for an outstanding probe, since the reply echoes the probe and its MAC.
 *
 * All functions are called with engine->lock held.
 */
#include <linux/siphash.h>

#include "addr.h"
#include "proto/members.h"
#include "engine.h"
#include "send.h"

#define RATELIMIT_MS	5	/* minimum interval between identical probes or replies */

/* Compute the MAC of a probe, over all fields between the type and the MAC itself. */
static u64 probe_mac(const struct cman_engine *engine, const struct cman_link *link)
{
	u8 buf[CMAN_LINK_LEN];

	cman_link_encode(link, buf);
	return siphash(buf + sizeof(link->type),
		       CMAN_LINK_LEN - sizeof(link->type) - sizeof(link->mac),
		       &engine->probe_key);
}

/*
 * Return true if a message with @hash was sent within the last RATELIMIT_MS. Replayed packets can
 * arrive at line rate, and replying to each one would starve all other work.
 */
static bool is_ratelimited(struct cman_ratelimit *limit, u64 hash)
{
	u32 *at_ms = &limit->at_ms[hash % ARRAY_SIZE(limit->at_ms)];
	u32 now_ms = (u32)cman_now_ms();

	if (now_ms - *at_ms < RATELIMIT_MS)
		return true;
	*at_ms = now_ms;
	return false;
}

static void probe_send(struct cman_engine *engine, u64 incarnation,
		       const union cman_addr *addr, bool include_addr)
{
	struct cman_link link = {
		.type = CMAN_LINK_PROBE,
		.incarnation = incarnation,
	};

	if (include_addr)
		cman_addr_to_wire(&link.addr, addr);
	if (is_ratelimited(include_addr ? &engine->other_probes : &engine->conf_probes,
			   probe_mac(engine, &link)))
		return;
	link.time_ms = (u32)cman_now_ms();
	link.mac = probe_mac(engine, &link);
	cman_tx_link_locked(engine, addr, &link);
}

/* Probe the sender of @packet, because the source address is new or @packet may be a replay. */
void cman_remote_probe_locked(struct cman_engine *engine,
			      const struct cman_packet *packet)
{
	const union cman_addr *conf_addr = &engine->remotes[packet->index].conf_addr;

	if (packet->outer.nodeid != engine->config.nodeid && conf_addr->sa.sa_family)
		probe_send(engine, packet->outer.incarnation, conf_addr, false);
	if (!cman_addr_equal(packet->from, conf_addr))
		probe_send(engine, packet->outer.incarnation, packet->from, true);
}

/* Return the verified address of @incarnation, or NULL if it uses its nodelist address. */
static struct cman_verified_addr *find_verified_addr(struct cman_remote *remote, u64 incarnation)
{
	u32 i;

	for (i = 0; i < CMAN_SENDERS; i++)
		if (remote->replay.senders[i].incarnation == incarnation &&
		    remote->verified[i].addr.sa.sa_family)
			return &remote->verified[i];
	return NULL;
}

/* Record the arrival of an accepted @packet, and probe its source address if it is unverified. */
void cman_remote_note_rx_locked(struct cman_engine *engine,
				const struct cman_packet *packet)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	struct cman_verified_addr *verified = find_verified_addr(remote, packet->outer.incarnation);
	struct cman_path *path = verified ? &verified->path : &remote->conf_path;

	if (cman_addr_equal(packet->from, verified ? &verified->addr : &remote->conf_addr))
		WRITE_ONCE(path->rx_seen, true);
	else
		cman_remote_probe_locked(engine, packet);
}

/*
 * Change the nodelist address of @remote. Incarnations that have already replied to a probe keep
 * their current address.
 */
void cman_remote_set_addr_locked(struct cman_engine *engine, struct cman_remote *remote,
				 const union cman_addr *conf_addr)
{
	struct cman_verified_addr *verified;
	u32 i;

	for (i = 0; i < CMAN_SENDERS; i++) {
		verified = &remote->verified[i];
		if (remote->replay.senders[i].incarnation && !verified->addr.sa.sa_family) {
			verified->addr = remote->conf_addr;
			verified->addr_changed = true;
		}
	}
	remote->conf_addr = *conf_addr;
	remote->addr_changed = true;
	WRITE_ONCE(engine->paths_stale, true);
}

/*
 * Return the address and cman port of a member, which must be in the nodelist. For the local node
 * this is the source address of its packets. The family is 0 if the address is unknown. The pointer
 * is valid while engine->lock is held.
 */
const union cman_addr *cman_member_addr_locked(struct cman_engine *engine,
					       u32 nodeid, u64 incarnation)
{
	u32 index = cman_node_index(&engine->sm->config.nodes, nodeid);
	struct cman_remote *remote = &engine->remotes[index];
	struct cman_verified_addr *verified = find_verified_addr(remote, incarnation);

	if (verified)
		return &verified->addr;
	if (nodeid == engine->config.nodeid &&
	    engine->transport.bind.sa.sa_family)
		return &engine->transport.bind;
	return &remote->conf_addr;
}

/* Reply to a probe, unless the probe names another incarnation or another destination address. */
static enum cman_drop probe_recv(struct cman_engine *engine,
				 const struct cman_packet *packet,
				 struct cman_link *link)
{
	static const struct cman_endpoint no_addr;
	struct cman_endpoint local;

	if (link->incarnation != engine->incarnation)
		return CMAN_DROP_STALE;
	cman_addr_to_wire(&local, packet->to);
	if (memcmp(&link->addr, &no_addr, sizeof(no_addr)) &&
	    memcmp(&link->addr, &local, sizeof(local)))
		return CMAN_DROP_STATE;
	if (is_ratelimited(&engine->probe_replies, link->mac))
		return CMAN_DROP_REPLAY;
	link->type = CMAN_LINK_PROBE_REPLY;
	cman_tx_link_locked(engine, packet->from, link);
	/* The probing peer has dropped our last HELLO as unverified, so resend it. */
	if (packet->index != CMAN_NO_INDEX)
		cman_tx_resend_hello_locked(engine, cman_bit(packet->index));
	return CMAN_DROP_NONE;
}

static enum cman_drop probe_recv_reply(struct cman_engine *engine,
				       const struct cman_packet *packet,
				       const struct cman_link *link)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	u64 now_ms = cman_now_ms();
	union cman_addr addr;
	struct cman_verified_addr *verified;
	u32 i;

	if (link->incarnation != packet->outer.incarnation ||
	    link->mac != probe_mac(engine, link) ||
	    (u32)now_ms - link->time_ms > cman_max_delay_ms(engine))
		return CMAN_DROP_STALE;
	i = cman_replay_add_sender(&remote->replay,
				   cman_member_incarnation(engine->sm,
							   packet->outer.nodeid),
				   &packet->outer, now_ms);
	verified = &remote->verified[i];
	cman_addr_from_wire(&addr, &link->addr);
	if (!cman_addr_equal(&verified->addr, &addr)) {
		verified->addr = addr;
		verified->addr_changed = true;
		WRITE_ONCE(engine->paths_stale, true);
	}
	return CMAN_DROP_NONE;
}

/* Handle an authenticated, possibly replayed probe or probe reply. Returns the drop reason. */
enum cman_drop cman_remote_recv_probe_locked(struct cman_engine *engine,
					     const struct cman_packet *packet)
{
	struct cman_link link;
	enum cman_drop drop = cman_link_decode(&link, packet->data, packet->len);

	if (drop)
		return drop;
	switch (link.type) {
	case CMAN_LINK_PROBE:
		return probe_recv(engine, packet, &link);
	case CMAN_LINK_PROBE_REPLY:
		return probe_recv_reply(engine, packet, &link);
	default:
		return CMAN_DROP_TYPE;
	}
}
