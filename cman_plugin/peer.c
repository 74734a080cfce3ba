// SPDX-License-Identifier: GPL-2.0-only
/*
 * Probes, which verify that a remote node is alive and reachable at an address.
 *
 * An attacker can replay or forward any authenticated packet. Packets from a node are therefore
 * accepted, and an address is used for sending, only after the node has replied to a recent probe
 * sent to that address.
 *
 * A probe includes its destination address, and a node that receives the probe on a different
 * address does not reply. Without this check, an attacker who forwards the probe would attract all
 * traffic for that node. A probe to a nodelist address omits the destination, because a nodelist
 * address is trusted and might be rewritten by NAT. No state is kept for an outstanding probe,
 * since the reply echoes the probe and its MAC.
 *
 * If a packet comes from a nodelist address, the resulting probe or reply is sent on all links,
 * because the link on which the packet arrived might work in one direction only.
 *
 * All functions are called with engine->lock held.
 */
#include <linux/siphash.h>

#include "addr.h"
#include "proto/members.h"
#include "engine.h"
#include "links.h"
#include "send.h"

#define RATELIMIT_MS	5	/* minimum interval between identical probes or replies */

/* Compute the MAC of a probe, over all fields between the type and the MAC itself. */
static u64 compute_probe_auth_tag(const struct cman_engine *engine, const struct cman_ctl *ctl)
{
	u8 buf[CMAN_CTL_LEN];

	cman_control_msg_encode(ctl, buf);
	return siphash(buf + sizeof(ctl->type),
		       CMAN_CTL_LEN - sizeof(ctl->type) - sizeof(ctl->mac),
		       &engine->probe_key);
}

/*
 * Return true if a message with @hash was sent within the last RATELIMIT_MS. Otherwise, record the
 * current time as the message's send time. Replayed packets can arrive at line rate, and replying
 * to each one would starve all other work.
 */
static bool ratelimit_test_and_set(struct cman_ratelimit *limit, u64 hash)
{
	u32 *at_ms = &limit->at_ms[hash % ARRAY_SIZE(limit->at_ms)];
	u32 now_ms = (u32)cman_now_ms();

	if (now_ms - *at_ms < RATELIMIT_MS)
		return true;
	*at_ms = now_ms;
	return false;
}

static bool is_from_nodelist_addr(const struct cman_engine *engine,
				  const struct cman_packet *packet)
{
	return cman_remote_find_link(&engine->remotes[packet->index], packet->from) < VCS_LINKS_MAX;
}

/*
 * Send @ctl in response to @packet. If @packet came from one of the sender's nodelist addresses,
 * send @ctl on all links to that node. Otherwise, send @ctl to @addr.
 */
static void queue_control_reply(struct cman_engine *engine, const struct cman_packet *packet,
				const union cman_addr *addr, const struct cman_ctl *ctl)
{
	if (is_from_nodelist_addr(engine, packet))
		cman_tx_queue_ctl_to_node_locked(engine, packet->index, ctl);
	else
		cman_tx_queue_ctl_to_addr_locked(engine, addr, ctl);
}

static void queue_probe(struct cman_engine *engine, const struct cman_packet *packet,
			const union cman_addr *addr, bool include_addr)
{
	struct cman_ctl ctl = {
		.type = CMAN_CTL_PROBE,
		.incarnation = packet->outer.incarnation,
	};

	if (include_addr)
		cman_addr_to_wire(&ctl.addr, addr);
	if (ratelimit_test_and_set(include_addr ? &engine->other_probes : &engine->conf_probes,
				   compute_probe_auth_tag(engine, &ctl)))
		return;
	ctl.time_ms = (u32)cman_now_ms();
	ctl.mac = compute_probe_auth_tag(engine, &ctl);
	queue_control_reply(engine, packet, addr, &ctl);
}

/* Probe the sender of @packet, because the source address is new or @packet may be a replay. */
void cman_remote_queue_probes_locked(struct cman_engine *engine,
				     const struct cman_packet *packet)
{
	const union cman_addr *conf_addr = &engine->remotes[packet->index].links[0].addr;

	if (packet->outer.nodeid != engine->config.nodeid && conf_addr->sa.sa_family)
		queue_probe(engine, packet, conf_addr, false);
	if (!is_from_nodelist_addr(engine, packet))
		queue_probe(engine, packet, packet->from, true);
}

/*
 * Return the address at which @incarnation of @remote has replied to a probe. Return NULL if the
 * incarnation uses its nodelist address or has not replied yet.
 */
static struct cman_verified_addr *find_verified_addr(struct cman_remote *remote, u64 incarnation)
{
	u32 i;

	for (i = 0; i < CMAN_SENDERS; i++)
		if (remote->replay.senders[i].incarnation == incarnation &&
		    remote->verified[i].addr.sa.sa_family)
			return &remote->verified[i];
	return NULL;
}

/* Return true if @packet came from a nodelist address or from the sender's verified address. */
bool cman_remote_source_is_known_locked(struct cman_engine *engine,
					const struct cman_packet *packet)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	struct cman_verified_addr *verified = find_verified_addr(remote, packet->outer.incarnation);

	return is_from_nodelist_addr(engine, packet) ||
	       (verified && cman_addr_equal(packet->from, &verified->addr));
}

/*
 * Probe the source address of an accepted @packet if the address is unverified. If a probe has
 * already verified the address, mark its path as having received a packet.
 */
void cman_remote_probe_if_new_addr_locked(struct cman_engine *engine,
					  const struct cman_packet *packet)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	struct cman_verified_addr *verified = find_verified_addr(remote, packet->outer.incarnation);

	if (cman_is_secondary_link_addr(remote, packet->from))
		return;
	if (!cman_addr_equal(packet->from, verified ? &verified->addr : &remote->links[0].addr))
		cman_remote_queue_probes_locked(engine, packet);
	else if (verified)
		WRITE_ONCE(verified->path.rx_seen, true);
}

/*
 * Check the source address of a packet that has already arrived on another link. A successful probe
 * makes an unknown source address the new address of link 0. An attacker could therefore redirect a
 * working link 0 by replaying a packet with another of the sender's addresses as its source. So
 * probe an unknown address only while link 0 is down.
 */
void cman_remote_recv_duplicate_locked(struct cman_engine *engine,
				       const struct cman_packet *packet)
{
	if (engine->remotes[packet->index].links[0].health.state == VCS_LINK_DOWN ||
	    cman_remote_source_is_known_locked(engine, packet))
		cman_remote_probe_if_new_addr_locked(engine, packet);
}

/*
 * Change the nodelist address of @remote's link 0. Packets for incarnations that have already
 * replied to a probe still go to the old address.
 */
void cman_remote_set_link0_addr_locked(struct cman_engine *engine, struct cman_remote *remote,
				       const union cman_addr *conf_addr)
{
	struct cman_verified_addr *verified;
	u32 i;

	for (i = 0; i < CMAN_SENDERS; i++) {
		verified = &remote->verified[i];
		if (remote->replay.senders[i].incarnation && !verified->addr.sa.sa_family) {
			verified->addr = remote->links[0].addr;
			verified->addr_changed = true;
		}
	}
	remote->links[0].addr = *conf_addr;
	WRITE_ONCE(engine->paths_stale, true);
}

/*
 * Return the address and cman port of a member, which must be in the nodelist. For the local node,
 * return the source address of outgoing packets. The family is 0 if the address is unknown. The
 * pointer is valid while engine->lock is held.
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
	return &remote->links[0].addr;
}

/*
 * Reply to a probe, unless the probe names another incarnation or another destination address.
 *
 * Also ignore a probe whose destination is our address on link 1, 2 or 3. Such a probe comes from a
 * peer whose nodelist lacks that link, and a reply would make the peer treat that address as our
 * link 0 address.
 */
static enum cman_drop probe_recv(struct cman_engine *engine,
				 const struct cman_packet *packet,
				 struct cman_ctl *ctl)
{
	static const struct cman_endpoint no_addr;
	struct cman_endpoint local;

	if (ctl->incarnation != engine->incarnation)
		return CMAN_DROP_STALE;
	cman_addr_to_wire(&local, packet->to);
	if (memcmp(&ctl->addr, &no_addr, sizeof(no_addr)) &&
	    (memcmp(&ctl->addr, &local, sizeof(local)) ||
	     cman_is_secondary_link_addr(&engine->remotes[engine->sm->self], packet->to)))
		return CMAN_DROP_STATE;
	if (ratelimit_test_and_set(&engine->probe_replies, ctl->mac))
		return CMAN_DROP_REPLAY;
	ctl->type = CMAN_CTL_PROBE_REPLY;
	queue_control_reply(engine, packet, packet->from, ctl);
	/* The probing peer has dropped our last HELLO as unverified, so resend the HELLO. */
	if (packet->index != CMAN_NO_INDEX)
		cman_tx_requeue_hello_locked(engine, cman_bit(packet->index));
	return CMAN_DROP_NONE;
}

static enum cman_drop probe_recv_reply(struct cman_engine *engine,
				       const struct cman_packet *packet,
				       const struct cman_ctl *ctl)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	bool had_addr = find_verified_addr(remote, ctl->incarnation);
	struct cman_verified_addr *verified;
	u64 now_ms = cman_now_ms();
	union cman_addr addr;
	u32 i;

	if (ctl->incarnation != packet->outer.incarnation ||
	    ctl->mac != compute_probe_auth_tag(engine, ctl) ||
	    (u32)now_ms - ctl->time_ms > cman_max_packet_delay_ms(engine))
		return CMAN_DROP_STALE;
	i = cman_replay_add_sender(&remote->replay,
				   cman_member_incarnation(engine->sm,
							   packet->outer.nodeid),
				   &packet->outer, now_ms, cman_max_packet_delay_ms(engine));
	verified = &remote->verified[i];
	cman_addr_from_wire(&addr, &ctl->addr);
	/*
	 * A probe to the nodelist addresses is sent on all links. Only a reply from the nodelist
	 * address of link 0 proves that this address is reachable. If the reply came from
	 * elsewhere, keep sending to the previously verified address.
	 */
	if (had_addr && !addr.sa.sa_family && cman_remote_nr_links(remote) > 1 &&
	    cman_remote_find_link(remote, packet->from))
		return CMAN_DROP_NONE;
	if (!cman_addr_equal(&verified->addr, &addr)) {
		verified->addr = addr;
		verified->addr_changed = true;
		WRITE_ONCE(engine->paths_stale, true);
		engine->nodes_stale = true;
	}
	return CMAN_DROP_NONE;
}

/* Handle an authenticated, possibly replayed probe or probe reply. Returns the drop reason. */
enum cman_drop cman_remote_recv_probe_locked(struct cman_engine *engine,
					     const struct cman_packet *packet)
{
	struct cman_ctl ctl;
	enum cman_drop drop = cman_control_msg_decode(&ctl, packet->data, packet->len);

	if (drop)
		return drop;
	switch (ctl.type) {
	case CMAN_CTL_PROBE:
		return probe_recv(engine, packet, &ctl);
	case CMAN_CTL_PROBE_REPLY:
		return probe_recv_reply(engine, packet, &ctl);
	default:
		return CMAN_DROP_TYPE;
	}
}
