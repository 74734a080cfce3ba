// SPDX-License-Identifier: GPL-2.0-only
/*
 * Logging of configuration mismatches between nodes. Each log message includes a remedy.
 *
 * A misconfigured node usually detects the mismatch itself, from the heartbeats that it receives.
 * A node that is not in our nodelist gets no heartbeats from this node, so it is sent a MISMATCH
 * message instead. To prevent traffic amplification, these messages are sent at most once per
 * second, are no larger than the packet that triggered them, and never answer another MISMATCH.
 *
 * Locking: mismatches.lock protects the list, and is dropped before engine->lock is taken.
 */
#include "engine.h"
#include "links.h"
#include "send.h"

/* How long a mismatch is shown in the status after the last packet that revealed it. */
#define MISMATCH_ACTIVE_MS	5000

/*
 * Log messages for each mismatch type. Each is prefixed with "node 3 at 192.0.2.3", or with
 * "packets from 192.0.2.3" if the sender cannot be authenticated. The result must fit into
 * VCS_TEXT_MAX characters.
 */
static const struct {
	const char *local;
	/* The text to log instead of @local if the peer detected the mismatch. */
	const char *remote;
	bool unauthenticated;	/* the packet and its source address may be forged */
} mismatch_texts[CMAN_MISMATCH_COUNT] = {
	[CMAN_MISMATCH_VERSION] = {
		"use a different protocol version; run the same vcs_cman on all nodes",
		.unauthenticated = true,
	},
	[CMAN_MISMATCH_NAME] = {
		"use a different cluster name; fix the name, or give each cluster its own port=",
		.unauthenticated = true,
	},
	[CMAN_MISMATCH_KEY] = {
		"use a different key; copy the same key file to all nodes and rejoin",
		.unauthenticated = true,
	},
	[CMAN_MISMATCH_UNKNOWN_NODE] = {
		"is not in the local nodelist; if this persists, copy /etc/vcs from a member",
		"does not have the local node in its nodelist; if this persists, copy /etc/vcs from a member",
	},
	[CMAN_MISMATCH_DUPLICATE] = {
		"has the same node ID as another running host; assign unique node IDs",
		"reports that another running host has this node's ID; assign unique node IDs",
	},
	[CMAN_MISMATCH_SELF] = {
		"is this host, but the address is configured for another node; fix the nodelist",
	},
	[CMAN_MISMATCH_REMOVED] = {
		"come from a removed node; stop that node and delete its files in /etc/vcs",
		.unauthenticated = true,
	},
};

/* Return the ID of the node that has @addr in the nodelist, or 0. Lockless; only for logging. */
static u32 nodeid_by_addr(const struct cman_engine *engine, const union cman_addr *addr)
{
	u32 i = CMAN_NODES_MAX;

	while (i--)
		/*
		 * Search the newest nodelist entries first, because a new node may reuse a removed
		 * node's address.
		 */
		if (data_race(cman_remote_find_link(&engine->remotes[i], addr)) < VCS_LINKS_MAX)
			return READ_ONCE(engine->remotes[i].nodeid);
	return 0;
}

static bool mismatch_equal(const struct cman_mismatch_entry *a, const struct cman_mismatch_entry *b)
{
	return a->type == b->type && a->remote == b->remote &&
	       a->nodeid == b->nodeid && !memcmp(&a->addr, &b->addr, sizeof(a->addr));
}

static bool mismatch_is_expired(const struct cman_mismatch_entry *entry, u64 now_ms)
{
	return !entry->type ||
	       now_ms - entry->seen_ms >= CMAN_MISMATCH_EXPIRE_MS;
}

/*
 * Return the log entry that matches @key. If there is none, return an expired or unused entry among
 * the first @limit entries, or NULL if those are all in use.
 */
static struct cman_mismatch_entry *mismatch_find_or_recycle(struct cman_mismatch_log *log,
							    const struct cman_mismatch_entry *key,
							    u32 limit)
{
	struct cman_mismatch_entry *entry, *free = NULL;
	u32 i;

	for (i = 0; i < CMAN_MISMATCHES_MAX; i++) {
		entry = &log->list[i];
		if (mismatch_equal(entry, key))
			return entry;
		if (!free && i < limit && mismatch_is_expired(entry, key->seen_ms))
			free = entry;
	}
	return free;
}

static void mismatch_format(const struct cman_mismatch_entry *entry, u32 nodeid, char *text,
			    size_t len)
{
	if (mismatch_texts[entry->type].unauthenticated)
		scnprintf(text, len, "packets from %pISc %s", &entry->addr,
			  mismatch_texts[entry->type].local);
	else
		scnprintf(text, len, "{node %u} at %pISc %s", nodeid, &entry->addr,
			  entry->remote ? mismatch_texts[entry->type].remote :
					mismatch_texts[entry->type].local);
}

/*
 * Record a mismatch, and log it if it is new. @nodeid is 0 if the sender is unauthenticated and
 * unknown. The mismatch is then recorded under the packet's source address.
 *
 * Returns true if the sender should be notified of the mismatch now.
 */
static bool record_and_log_mismatch(struct cman_engine *engine, enum cman_mismatch type,
				    bool remote, const struct cman_packet *packet, u32 nodeid,
				    u32 limit)
{
	struct cman_mismatch_entry seen = {
		.type = type,
		.remote = remote,
		.nodeid = nodeid,
		.addr = *packet->from,
		.seen_ms = cman_now_ms(),
	};
	bool is_new = false, notify = false;
	struct cman_mismatch_entry *entry;
	char text[VCS_TEXT_MAX + 1];

	seen.addr.in.sin_port = 0;
	spin_lock(&engine->mismatches.lock);
	entry = mismatch_find_or_recycle(&engine->mismatches, &seen, limit);
	if (entry) {
		is_new = !mismatch_equal(entry, &seen) || mismatch_is_expired(entry, seen.seen_ms);
		notify = is_new ||
			 seen.seen_ms - entry->notified_ms >= MSEC_PER_SEC;
		seen.notified_ms = notify ? seen.seen_ms : entry->notified_ms;
		*entry = seen;
	}
	spin_unlock(&engine->mismatches.lock);
	if (!nodeid)
		nodeid = packet->outer.nodeid;
	if (is_new) {
		mismatch_format(&seen, nodeid, text, sizeof(text));
		vcs_log(engine->cluster, VCS_LOG_REFUSED, nodeid, 0, "%s", text);
	}
	return notify;
}

/*
 * Return true if mismatch @a should be shown instead of @b. A mismatch from an authenticated packet
 * takes precedence. If that does not decide, the more recent mismatch does.
 */
static bool mismatch_is_more_relevant(const struct cman_mismatch_entry *a,
				      const struct cman_mismatch_entry *b)
{
	if (mismatch_texts[a->type].unauthenticated != mismatch_texts[b->type].unauthenticated)
		return !mismatch_texts[a->type].unauthenticated;
	return a->seen_ms > b->seen_ms;
}

/*
 * Copy the most relevant recent mismatch with node @nodeid to @best. If @nodeid is 0, consider all
 * nodes. Returns false if there is no recent mismatch.
 */
static bool mismatch_find_recent(struct cman_engine *engine, u32 nodeid,
				 struct cman_mismatch_entry *best)
{
	const struct cman_mismatch_entry *entry = engine->mismatches.list;
	u64 now_ms = cman_now_ms();

	best->type = CMAN_MISMATCH_NONE;
	spin_lock_bh(&engine->mismatches.lock);
	for (; entry < engine->mismatches.list + CMAN_MISMATCHES_MAX; entry++)
		if (entry->type && now_ms - entry->seen_ms < MISMATCH_ACTIVE_MS &&
		    (nodeid ? entry->nodeid == nodeid : !!entry->nodeid) &&
		    (!best->type || mismatch_is_more_relevant(entry, best)))
			*best = *entry;
	spin_unlock_bh(&engine->mismatches.lock);
	return best->type;
}

bool cman_mismatch_format_recent(struct cman_engine *engine, u32 nodeid, char *text, size_t len)
{
	struct cman_mismatch_entry best;

	if (!mismatch_find_recent(engine, nodeid, &best))
		return false;
	mismatch_format(&best, best.nodeid, text, len);
	return true;
}

/*
 * Log a mismatch that was detected in @packet, and notify the sender if necessary. For the types
 * VERSION, NAME, KEY and REMOVED, @packet is unauthenticated.
 */
void cman_report_mismatch(struct cman_engine *engine, enum cman_mismatch type,
			  const struct cman_packet *packet)
{
	struct cman_ctl ctl = {
		.type = CMAN_CTL_MISMATCH,
		.mismatch = type,
		.incarnation = packet->outer.incarnation,
	};
	u32 peer = nodeid_by_addr(engine, packet->from);
	u32 limit = peer ? CMAN_MISMATCHES_MAX : CMAN_MISMATCHES_MAX / 2;

	/*
	 * Report CMAN_MISMATCH_REMOVED only if the source address belongs to the node ID in the
	 * header. Otherwise, a forged ID could mislead an administrator into deleting the files of
	 * a live node.
	 */
	if (type == CMAN_MISMATCH_REMOVED && peer != packet->outer.nodeid)
		type = CMAN_MISMATCH_KEY;
	if (!record_and_log_mismatch(engine, type, false, packet,
				     packet->authentic ? packet->outer.nodeid : peer, limit) ||
	    (packet->outer.flags & CMAN_OUTER_MISMATCH))
		return;
	/* Do not notify a node that gets our heartbeats and can detect the mismatch itself. */
	if (peer && !mismatch_texts[type].remote)
		return;
	spin_lock(&engine->lock);
	if (engine->running)
		cman_tx_queue_ctl_to_addr_locked(engine, packet->from, &ctl);
	spin_unlock(&engine->lock);
	cman_tx_flush(engine);
}

/* Handle an authenticated mismatch report from another node. Returns the drop reason. */
enum cman_drop cman_recv_mismatch_msg(struct cman_engine *engine,
				      const struct cman_packet *packet)
{
	struct cman_ctl ctl;
	enum cman_drop drop = cman_control_msg_decode(&ctl, packet->data, packet->len);

	if (drop)
		return drop;
	if (ctl.incarnation != engine->incarnation)
		return CMAN_DROP_STALE;
	if (ctl.mismatch >= CMAN_MISMATCH_COUNT || !mismatch_texts[ctl.mismatch].remote)
		return CMAN_DROP_RANGE;
	record_and_log_mismatch(engine, ctl.mismatch, true, packet, packet->outer.nodeid,
				CMAN_MISMATCHES_MAX);
	return CMAN_DROP_NONE;
}
