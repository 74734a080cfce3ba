// SPDX-License-Identifier: GPL-2.0-only
/*
 * A packet may be a recording, and may have been passed on by anybody. So a node
 * is listened to, and answered at an address, only after it has answered a
 * question that was sent there a moment ago.
 *
 * The question names the address. Whoever gets it at another one does not answer:
 * somebody passed it on, and would be sent all that is meant for that node. The
 * address in peers= is the administrator's word, and not named: there may be a
 * translation of addresses on the way. Nothing is kept for a question that is
 * under way; the answer brings back what it asked, with a code of authentication.
 *
 * Called with engine.lock held.
 */
#include <linux/siphash.h>

#include "addr.h"
#include "proto/members.h"
#include "engine.h"
#include "send.h"

#define AGAIN_MS	5	/* less than a heartbeat */

/* Of everything between the type and the code itself. */
static u64 mac_of(const struct cman_engine *engine, const struct cman_link *link)
{
	u8 buf[CMAN_LINK_LEN];

	cman_link_encode(link, buf);
	return siphash(buf + sizeof(link->type),
		       CMAN_LINK_LEN - sizeof(link->type) - sizeof(link->mac),
		       &engine->ask_key);
}

/*
 * A recording can be played as often as the network carries it. If each time was answered, this
 * node would get to nothing else: so the same is said once in a while.
 */
static bool was_said(struct cman_said *said, u64 hash)
{
	u32 *at_ms = &said->at_ms[hash % ARRAY_SIZE(said->at_ms)];
	u32 now_ms = (u32)cman_now_ms();

	if (now_ms - *at_ms < AGAIN_MS)
		return true;
	*at_ms = now_ms;
	return false;
}

static void ask_at(struct cman_engine *engine, u64 incarnation,
		   const union cman_addr *addr, bool is_named)
{
	struct cman_link link = {
		.type = CMAN_LINK_PROBE,
		.incarnation = incarnation,
	};

	if (is_named)
		cman_where_write(&link.addr, addr);
	if (was_said(is_named ? &engine->asked_away : &engine->asked_home,
		     mac_of(engine, &link)))
		return;
	link.time_ms = (u32)cman_now_ms();
	link.mac = mac_of(engine, &link);
	cman_outgoing_link_locked(engine, addr, &link);
}

/**
 * cman_contact_ask_locked() - is its sender there, and where
 * @engine: running
 * @packet: authentic; it came from a new address, or may be a recording
 */
void cman_contact_ask_locked(struct cman_engine *engine,
			     const struct cman_packet *packet)
{
	const union cman_addr *home = &engine->remotes[packet->index].home;

	if (packet->outer.nodeid != engine->config.nodeid && home->sa.sa_family)
		ask_at(engine, packet->outer.incarnation, home, false);
	if (!cman_same_addr(packet->from, home))
		ask_at(engine, packet->outer.incarnation, packet->from, true);
}

/* Where an incarnation has answered; NULL: where peers= has it. */
static struct cman_place *away(struct cman_remote *remote, u64 incarnation)
{
	u32 i;

	for (i = 0; i < CMAN_SENDERS; i++)
		if (remote->replay.senders[i].incarnation == incarnation &&
		    remote->places[i].addr.sa.sa_family)
			return &remote->places[i];
	return NULL;
}

/**
 * cman_contact_heard_locked() - news came from a node
 * @engine: running
 * @packet: that told them
 */
void cman_contact_heard_locked(struct cman_engine *engine,
			       const struct cman_packet *packet)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	struct cman_place *place = away(remote, packet->outer.incarnation);
	struct cman_path *path = place ? &place->path : &remote->home_path;

	if (cman_same_addr(packet->from, place ? &place->addr : &remote->home))
		WRITE_ONCE(path->heard, true);
	else
		cman_contact_ask_locked(engine, packet);
}

/**
 * cman_contact_rehome_locked() - the table has another address for a node
 * @engine: starting, or running
 * @remote: that node
 * @home: the address
 *
 * An incarnation that has answered stays where it is.
 */
void cman_contact_rehome_locked(struct cman_engine *engine, struct cman_remote *remote,
				const union cman_addr *home)
{
	struct cman_place *place;
	u32 i;

	for (i = 0; i < CMAN_SENDERS; i++) {
		place = &remote->places[i];
		if (remote->replay.senders[i].incarnation && !place->addr.sa.sa_family) {
			place->addr = remote->home;
			place->moved = true;
		}
	}
	remote->home = *home;
	remote->moved = true;
	WRITE_ONCE(engine->any_moved, true);
}

/**
 * cman_contact_address_locked() - where a member is reached
 * @engine: running
 * @nodeid: of a configured node
 * @incarnation: of the member
 *
 * For this node itself the address that its packets leave from: see transport.c.
 *
 * Return: the address with the port of this provider, valid while the engine is
 * locked. Its family is 0 if it is unknown.
 */
const union cman_addr *cman_contact_address_locked(struct cman_engine *engine,
						   u32 nodeid, u64 incarnation)
{
	u32 index = cman_index(&engine->sm->config.nodes, nodeid);
	struct cman_remote *remote = &engine->remotes[index];
	struct cman_place *place = away(remote, incarnation);

	if (place)
		return &place->addr;
	if (nodeid == engine->config.nodeid &&
	    engine->transport.bind.sa.sa_family)
		return &engine->transport.bind;
	return &remote->home;
}

/* Only the node that it was made for, and only where it was sent to. */
static enum cman_drop on_ask(struct cman_engine *engine,
			     const struct cman_packet *packet,
			     struct cman_link *link)
{
	static const struct cman_endpoint home;
	struct cman_endpoint here;

	if (link->incarnation != engine->incarnation)
		return CMAN_DROP_STALE;
	cman_where_write(&here, packet->to);
	if (memcmp(&link->addr, &home, sizeof(home)) &&
	    memcmp(&link->addr, &here, sizeof(here)))
		return CMAN_DROP_STATE;
	if (was_said(&engine->answered, link->mac))
		return CMAN_DROP_REPLAY;
	link->type = CMAN_LINK_PROBE_REPLY;
	cman_outgoing_link_locked(engine, packet->from, link);
	/* The node that asks has ignored the last HELLO. */
	if (packet->index != CMAN_NO_INDEX)
		cman_outgoing_hello_locked(engine, cman_bit(packet->index));
	return CMAN_DROP_NONE;
}

static enum cman_drop on_answer(struct cman_engine *engine,
				const struct cman_packet *packet,
				const struct cman_link *link)
{
	struct cman_remote *remote = &engine->remotes[packet->index];
	u64 now_ms = cman_now_ms();
	union cman_addr addr;
	struct cman_place *place;
	u32 i;

	if (link->incarnation != packet->outer.incarnation ||
	    link->mac != mac_of(engine, link) ||
	    (u32)now_ms - link->time_ms > cman_late_ms(engine))
		return CMAN_DROP_STALE;
	i = cman_replay_add_sender(&remote->replay,
				   cman_member_incarnation(engine->sm,
							   packet->outer.nodeid),
				   &packet->outer, now_ms);
	place = &remote->places[i];
	cman_where_read(&addr, &link->addr);
	if (!cman_same_addr(&place->addr, &addr)) {
		place->addr = addr;
		place->moved = true;
		WRITE_ONCE(engine->any_moved, true);
	}
	return CMAN_DROP_NONE;
}

/**
 * cman_contact_link_locked() - a question or an answer
 * @engine: running
 * @packet: authentic; it may be a recording
 *
 * Return: NONE, or why nothing came of it.
 */
enum cman_drop cman_contact_link_locked(struct cman_engine *engine,
					const struct cman_packet *packet)
{
	struct cman_link link;
	enum cman_drop drop = cman_link_decode(&link, packet->data, packet->len);

	if (drop)
		return drop;
	switch (link.type) {
	case CMAN_LINK_PROBE:
		return on_ask(engine, packet, &link);
	case CMAN_LINK_PROBE_REPLY:
		return on_answer(engine, packet, &link);
	default:
		return CMAN_DROP_TYPE;
	}
}
