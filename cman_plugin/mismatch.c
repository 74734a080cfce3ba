// SPDX-License-Identifier: GPL-2.0-only
/*
 * Says which node has made which mistake, and what mends it; see mistake.h. Softirq context.
 *
 * A node learns of its own mistake by what it gets from the others: it cannot read
 * it either, or finds it said there. A node that is not in peers= gets nothing, so it
 * is sent a packet of its own: one a second, no larger than what it answers, and never
 * in answer to another such packet.
 *
 * Locking: mistakes.lock for the list; engine.lock is taken after it was dropped.
 */
#include "engine.h"
#include "send.h"

/* A node that makes one is heard several times a second. */
#define SHOWS_MS	5000

/*
 * Begins with "node 3 at 192.0.2.3"; a line has VCS_TEXT_MAX characters. Where nobody can say who
 * sent the packets, it speaks of them: "packets from 192.0.2.3".
 */
static const struct {
	const char *seen;
	const char *told;	/* by that node, of this one */
	bool anybody;		/* may have sent that, from any address */
} words[CMAN_MISTAKE_COUNT] = {
	[CMAN_MISTAKE_VERSION] = {
		"are of another version: run the same release of vcs_cman on every node",
		.anybody = true,
	},
	[CMAN_MISTAKE_NAME] = {
		"are of a cluster of another name: join the same one, or give each its own port=",
		.anybody = true,
	},
	[CMAN_MISTAKE_KEY] = {
		"have another key: copy one key file to every node, and join with it",
		.anybody = true,
	},
	[CMAN_MISTAKE_PEERS] = {
		"is not in the table of nodes here: if that lasts, copy /etc/vcs from a member",
		"does not have this node in its table of nodes: if that lasts, copy /etc/vcs from a member",
	},
	[CMAN_MISTAKE_SHARED] = {
		"has the id of another machine that runs: give each machine its own",
		"says that another machine that runs has this node's id: give each its own",
	},
	[CMAN_MISTAKE_SELF] = {
		"is this machine, but the table of nodes has that address for another node: correct the table",
	},
	[CMAN_MISTAKE_GONE] = {
		"are of a node that was removed: stop it, and delete its files in /etc/vcs",
		.anybody = true,
	},
};

/* Whose address it is, by the table; 0: nobody's. It decides nothing, and takes no lock. */
static u32 find_peer(const struct cman_engine *engine, const union cman_addr *addr)
{
	u32 i = CMAN_NODES_MAX;

	while (i--)
		/* From the end, for a new node may have the address of one that is gone. */
		if (!data_race(memcmp(&engine->remotes[i].home, addr, sizeof(*addr))))
			return READ_ONCE(engine->remotes[i].nodeid);
	return 0;
}

static bool is_same(const struct cman_mistaken *a, const struct cman_mistaken *b)
{
	return a->what == b->what && a->told == b->told &&
	       a->nodeid == b->nodeid && !memcmp(&a->addr, &b->addr, sizeof(a->addr));
}

static bool is_old(const struct cman_mistaken *entry, u64 now_ms)
{
	return !entry->what ||
	       now_ms - entry->seen_ms >= CMAN_MISTAKE_FORGET_MS;
}

/* Its entry, or one of the first @room that is free; NULL: no more is written. */
static struct cman_mistaken *find(struct cman_mistakes *mistakes,
				  const struct cman_mistaken *like, u32 room)
{
	struct cman_mistaken *entry, *free = NULL;
	u32 i;

	for (i = 0; i < CMAN_MISTAKES_MAX; i++) {
		entry = &mistakes->list[i];
		if (is_same(entry, like))
			return entry;
		if (!free && i < room && is_old(entry, like->seen_ms))
			free = entry;
	}
	return free;
}

static void describe(const struct cman_mistaken *entry, u32 nodeid, char *text,
		     size_t len)
{
	if (words[entry->what].anybody)
		scnprintf(text, len, "packets from %pISc %s", &entry->addr,
			  words[entry->what].seen);
	else
		scnprintf(text, len, "node %u at %pISc %s", nodeid, &entry->addr,
			  entry->told ? words[entry->what].told :
					words[entry->what].seen);
}

/*
 * True: it is time to tell the node at the other end. @nodeid: 0, the packet alone
 * says whose it is, and cannot be read; then there is one line for each address.
 */
static bool note(struct cman_engine *engine, enum cman_mistake what, bool told,
		 const struct cman_packet *packet, u32 nodeid, u32 room)
{
	struct cman_mistaken seen = {
		.what = what,
		.told = told,
		.nodeid = nodeid,
		.addr = *packet->from,
		.seen_ms = cman_now_ms(),
	};
	bool is_new = false, answer = false;
	struct cman_mistaken *entry;
	char text[VCS_TEXT_MAX + 1];

	seen.addr.in.sin_port = 0;
	spin_lock(&engine->mistakes.lock);
	entry = find(&engine->mistakes, &seen, room);
	if (entry) {
		is_new = !is_same(entry, &seen) || is_old(entry, seen.seen_ms);
		answer = is_new ||
			 seen.seen_ms - entry->answered_ms >= MSEC_PER_SEC;
		seen.answered_ms = answer ? seen.seen_ms : entry->answered_ms;
		*entry = seen;
	}
	spin_unlock(&engine->mistakes.lock);
	if (!nodeid)
		nodeid = packet->outer.nodeid;
	if (is_new) {
		describe(&seen, nodeid, text, sizeof(text));
		vcs_log(engine->cluster, VCS_LOG_REFUSED, nodeid, 0, "%s", text);
	}
	return answer;
}

/* Does @a say more than @b? What a node has said itself comes first, then what is new. */
static bool is_better(const struct cman_mistaken *a,
		      const struct cman_mistaken *b)
{
	if (words[a->what].anybody != words[b->what].anybody)
		return !words[a->what].anybody;
	return a->seen_ms > b->seen_ms;
}

/* The best one that still shows; of @nodeid, if that is not 0. */
static bool find_shown(struct cman_engine *engine, u32 nodeid,
		       struct cman_mistaken *best)
{
	const struct cman_mistaken *entry = engine->mistakes.list;
	u64 now_ms = cman_now_ms();

	best->what = CMAN_MISTAKE_NONE;
	spin_lock_bh(&engine->mistakes.lock);
	for (; entry < engine->mistakes.list + CMAN_MISTAKES_MAX; entry++)
		if (entry->what && now_ms - entry->seen_ms < SHOWS_MS &&
		    (nodeid ? entry->nodeid == nodeid : !!entry->nodeid) &&
		    (!best->what || is_better(entry, best)))
			*best = *entry;
	spin_unlock_bh(&engine->mistakes.lock);
	return best->what;
}

bool cman_mistake_text(struct cman_engine *engine, u32 nodeid, char *text,
		       size_t len)
{
	struct cman_mistaken best;

	if (!find_shown(engine, nodeid, &best))
		return false;
	describe(&best, best.nodeid, text, len);
	return true;
}

/**
 * cman_mistake_note() - a packet shows a mistake
 * @engine: started
 * @what: which one
 * @packet: from whom; with VERSION, NAME, KEY and GONE it only claims to be
 */
void cman_mistake_note(struct cman_engine *engine, enum cman_mistake what,
		       const struct cman_packet *packet)
{
	struct cman_link link = {
		.type = CMAN_LINK_MISMATCH,
		.mismatch = what,
		.incarnation = packet->outer.incarnation,
	};
	u32 peer = find_peer(engine, packet->from);
	u32 room = peer ? CMAN_MISTAKES_MAX : CMAN_MISTAKES_MAX / 2;

	/* A forged nodeid must not have an administrator wipe a living node. */
	if (what == CMAN_MISTAKE_GONE && peer != packet->outer.nodeid)
		what = CMAN_MISTAKE_KEY;
	if (!note(engine, what, false, packet,
		  packet->authentic ? packet->outer.nodeid : peer, room) ||
	    (packet->outer.flags & CMAN_OUTER_MISMATCH))
		return;
	/* A node of peers= gets heartbeats, and sees the mistake in these. */
	if (peer && !words[what].told)
		return;
	spin_lock(&engine->lock);
	if (engine->running)
		cman_outgoing_link_locked(engine, packet->from, &link);
	spin_unlock(&engine->lock);
	cman_outgoing_flush(engine);
}

/**
 * cman_mistake_told() - another node tells this one of its mistake
 * @engine: started
 * @packet: authentic, a CMAN_LINK_MISMATCH
 *
 * Return: NONE, or why it says nothing.
 */
enum cman_drop cman_mistake_told(struct cman_engine *engine,
				 const struct cman_packet *packet)
{
	struct cman_link link;
	enum cman_drop drop = cman_link_decode(&link, packet->data, packet->len);

	if (drop)
		return drop;
	if (link.incarnation != engine->incarnation)
		return CMAN_DROP_STALE;
	if (link.mismatch >= CMAN_MISTAKE_COUNT || !words[link.mismatch].told)
		return CMAN_DROP_RANGE;
	note(engine, link.mismatch, true, packet, packet->outer.nodeid,
	     CMAN_MISTAKES_MAX);
	return CMAN_DROP_NONE;
}
