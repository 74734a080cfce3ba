// SPDX-License-Identifier: GPL-2.0-only
/*
 * Conversion of the nodelist between the state machine, the engine and the core.
 *
 * The kernel does not write files, so a nodelist is stored as follows:
 *
 * 1. The state machine requests that the nodelist be stored.
 * 2. The accompanying view or log entry wakes up "vcsctl cluster up --foreground".
 * 3. vcsctl fetches the serialized nodelist, writes it to disk and confirms the write.
 * 4. Heartbeats report the confirmation to the coordinator, which continues the change.
 *
 * The serialized form (blob) consists of a format number, the nodelist in wire format, and a
 * checksum.
 */
#include <linux/random.h>
#include <linux/siphash.h>

#include "addr.h"
#include "proto/reconfig.h"
#include "proto/members.h"
#include "links.h"
#include "nodelist.h"

/*
 * Version of the on-disk nodelist format. It is separate from CMAN_VERSION, so that stored
 * nodelists stay readable after a protocol change.
 */
#define BLOB_FORMAT	1

static_assert(CMAN_NODES_MAX == VCS_NODELIST_MAX_NODES);
static_assert((int)CMAN_NODE_REMOVED == VCS_NODELIST_REMOVED);
static_assert((int)CMAN_NODE_TOMBSTONE == VCS_NODELIST_TOMBSTONE);

/*
 * Assign @remote to node @nodeid. An entry that is already in use changes its node ID only before
 * the local node has become a member.
 */
static void remote_reassign_nodeid(struct cman_remote *remote, u32 nodeid)
{
	u32 i;

	WRITE_ONCE(remote->nodeid, nodeid);
	remote->delivered_ms = 0;
	memset(&remote->replay, 0, sizeof(remote->replay));
	for (i = 0; i < CMAN_SENDERS; i++)
		memset(&remote->verified[i].addr, 0, sizeof(remote->verified[i].addr));
}

void cman_engine_apply_nodelist_locked(struct cman_engine *engine)
{
	const struct cman_sm *sm = engine->sm;
	const struct cman_nodelist *nodes = &sm->config.nodes;
	struct cman_remote *remote;
	union cman_addr conf_addr;
	u32 nr_paths = 0, i;

	lockdep_assert_held(&engine->lock);
	if (engine->applied_digest == sm->config.nodelist_digest)
		return;
	WRITE_ONCE(engine->applied_digest, sm->config.nodelist_digest);
	WRITE_ONCE(engine->detection_ms, cman_config_failure_timeout_ms(&sm->config));
	vcs_set_detection_time(engine->cluster, engine->detection_ms);
	for (i = 0; i < CMAN_NODES_MAX; i++) {
		remote = &engine->remotes[i];
		if (remote->nodeid != nodes->node[i].nodeid)
			remote_reassign_nodeid(remote, nodes->node[i].nodeid);
		cman_addr_from_wire(&conf_addr, &nodes->node[i].addr[0]);
		/*
		 * While the local node is a member, do not change its address, because the peers
		 * are still sending to the old address.
		 */
		if (!cman_addr_equal(&conf_addr, &remote->links[0].addr) &&
		    (i != sm->self || sm->role != CMAN_ROLE_MEMBER))
			cman_remote_set_link0_addr_locked(engine, remote, &conf_addr);
		cman_links_apply_nodelist_locked(engine, i);
		if (sm->all & cman_bit(i))
			nr_paths += cman_remote_nr_links(remote);
	}
	WRITE_ONCE(engine->transport.nr_paths, nr_paths);
	engine->nodes_stale = true;
	cman_keys_update(&engine->keys, nodes,
			 cman_now_ms() + 2 * cman_max_packet_delay_ms(engine));
}

void cman_engine_request_nodelist_store_locked(struct cman_engine *engine)
{
	lockdep_assert_held(&engine->lock);
	engine->store_digest = engine->sm->config.nodelist_digest;
	engine->store_version = engine->sm->config.nodes.version;
}

static u64 nodelist_blob_checksum(const u8 *data, size_t len)
{
	static const siphash_key_t no_secret;

	return siphash(data, len, &no_secret);
}

static u32 nodelist_blob_encode(const struct cman_nodelist *nodes, u8 *blob)
{
	struct cman_writer w = { .p = blob, .max = VCS_NODELIST_BLOB_MAX };

	cman_put_u8(&w, BLOB_FORMAT);
	cman_nodelist_encode(&w, nodes);
	cman_put_u64(&w, nodelist_blob_checksum(blob, w.len));
	return w.error ? 0 : w.len;
}

bool cman_nodelist_blob_decode(struct cman_nodelist *nodes, const u8 *blob, size_t len)
{
	struct cman_reader r = { .p = blob, .len = len };

	return cman_get_u8(&r) == BLOB_FORMAT && cman_nodelist_decode(&r, nodes) &&
	       r.len == sizeof(u64) &&
	       cman_get_u64(&r) == nodelist_blob_checksum(blob, len - sizeof(u64));
}

static void export_nodelist_entries_locked(const struct cman_engine *engine,
					   struct vcs_nodelist *nodelist)
{
	const struct cman_sm *sm = engine->sm;
	const struct cman_nodelist *nodes = &sm->config.nodes;
	cman_set stored = cman_members_with_stored_version(sm, nodes->version);
	u32 link, i;

	nodelist->nr_nodes = nodes->nr;
	cman_for_each(i, cman_indexes_below(nodes->nr)) {
		struct vcs_nodelist_entry *node = &nodelist->nodes[i];

		for (link = 0; link < VCS_LINKS_MAX; link++) {
			cman_addr_from_wire((union cman_addr *)&node->addr[link],
					    &nodes->node[i].addr[link]);
			node->link_state[link] = cman_link_state_locked(engine, i, link);
		}
		node->nodeid = nodes->node[i].nodeid;
		node->votes = nodes->node[i].votes;
		node->state = nodes->node[i].state;
		node->has_stored = !!(stored & cman_bit(i));
		node->outdated = nodes->node[i].outdated && !node->has_stored;
	}
}

void cman_engine_get_nodelist(struct cman_engine *engine, struct vcs_nodelist *nodelist)
{
	const struct cman_config *config = &engine->sm->config;
	const struct cman_nodelist *nodes = &config->nodes;

	spin_lock_bh(&engine->lock);
	nodelist->config_version = nodes->version;
	nodelist->two_node = nodes->version ? nodes->two_node : config->two_node;
	nodelist->fence_delay_ms = nodes->fence_delay_ms;
	nodelist->failure_timeout_ms = nodes->failure_timeout_ms;
	nodelist->nr_keys = max_t(u32, nodes->nr_keys, 1);
	nodelist->user_data_len = nodes->user_data_len;
	memcpy(nodelist->user_data, nodes->user_data, nodes->user_data_len);
	export_nodelist_entries_locked(engine, nodelist);
	nodelist->local.nodeid = config->nodeid;
	nodelist->local.stored = engine->sm->reconfig.stored;
	nodelist->local.has_key = nodes->nr_keys;
	memcpy(nodelist->local.key, nodes->keys[0], VCS_KEY_LEN);
	if (nodes->version && engine->store_digest == config->nodelist_digest)
		nodelist->local.blob_len = nodelist_blob_encode(nodes, nodelist->local.blob);
	spin_unlock_bh(&engine->lock);
}

/* Return true if some node had an address of @family on link 0 when this node joined. */
static bool link0_uses_addr_family(const struct cman_engine *engine, sa_family_t family)
{
	union cman_addr addr;
	u32 i;

	cman_for_each(i, cman_indexes_below(engine->config.nodes.nr)) {
		cman_addr_from_wire(&addr, &engine->config.nodes.node[i].addr[0]);
		if (addr.sa.sa_family == family)
			return true;
	}
	return false;
}

/*
 * Return true if this node can use a node's addresses @addrs:
 * - the link 0 address has a port, and its family was in use on link 0 when this node joined;
 * - this node has a socket for the family of each address;
 * - with bind=, only link 0 has an address.
 *
 * If @is_local is true, the addresses are this node's own. Otherwise, only link 0 is checked,
 * because a remote node may have links that this node lacks.
 */
static bool addrs_are_usable(const struct cman_engine *engine, const union cman_addr *addrs,
			     bool is_local)
{
	const struct cman_transport *transport = &engine->transport;
	u32 link;

	for (link = 0; link < (is_local ? VCS_LINKS_MAX : 1); link++) {
		sa_family_t family = addrs[link].sa.sa_family;

		if (!family)
			continue;
		if (!(family == AF_INET6 ? transport->sock6 : transport->sock4) ||
		    (link && transport->bind.sa.sa_family))
			return false;
	}
	return addrs[0].in.sin_port && link0_uses_addr_family(engine, addrs[0].sa.sa_family);
}

static int proposed_nodelist_set_nodes(struct cman_engine *engine,
				       const struct vcs_nodelist *nodelist)
{
	struct cman_nodelist *proposed = &engine->proposed;
	union cman_addr addrs[VCS_LINKS_MAX];
	u32 i;

	proposed->nr = nodelist->nr_nodes;
	cman_for_each(i, cman_indexes_below(proposed->nr)) {
		bool is_unicast = cman_addrs_from_nodelist_entry(addrs, &nodelist->nodes[i]);
		struct cman_node *node = &proposed->node[i];

		node->nodeid = nodelist->nodes[i].nodeid;
		node->votes = nodelist->nodes[i].votes;
		node->state = nodelist->nodes[i].state;
		/* A tombstone keeps only its link 0 address, for sending removal notices. */
		if (node->state == CMAN_NODE_TOMBSTONE)
			cman_addr_to_wire(&node->addr[0], &addrs[0]);
		else if (is_unicast &&
			 addrs_are_usable(engine, addrs, node->nodeid == engine->config.nodeid))
			cman_addrs_to_wire(node, addrs);
		else
			return -EAFNOSUPPORT;
	}
	return cman_nodelist_has_duplicate_addr(proposed) ? -EINVAL : 0;
}

/*
 * Set the cluster keys of the proposed nodelist. @nr is the new number of keys. A change from one
 * key to two starts a key rotation by adding a random key. A change from two keys to one ends the
 * rotation by dropping the old key.
 *
 * If the current nodelist changes after this function has copied the keys, the state machine
 * rejects the proposal as stale.
 */
static int proposed_nodelist_set_keys_locked(struct cman_engine *engine, u32 nr)
{
	const struct cman_keys *keys = &engine->keys;
	struct cman_nodelist *proposed = &engine->proposed;

	if (proposed->version != engine->sm->config.nodes.version)
		return -ESTALE;
	if (nr == 1 && !engine->sm->config.nodes.nr_keys)
		return 0;
	if (!cman_key_is_usable(&keys->key[0]))
		return -ENOKEY;
	proposed->nr_keys = nr;
	memcpy(proposed->keys, &keys->key[nr < keys->nr], min(nr, keys->nr) * VCS_KEY_LEN);
	if (nr > keys->nr)
		get_random_bytes(proposed->keys[1], VCS_KEY_LEN);
	return 0;
}

/*
 * Create a removal notice for each new tombstone. The MAC uses key[0], the older key during a key
 * rotation, so that a node that has been down for a long time can still verify the notice.
 */
static void add_removal_notices_locked(struct cman_engine *engine)
{
	struct cman_nodelist *proposed = &engine->proposed;
	u32 i;

	cman_for_each(i, cman_indexes_below(proposed->nr)) {
		const struct cman_node *old = &engine->sm->config.nodes.node[i];
		struct cman_node *node = &proposed->node[i];

		node->notice = old->notice;
		if (node->state != CMAN_NODE_TOMBSTONE || old->state == CMAN_NODE_TOMBSTONE)
			continue;
		node->notice.version = proposed->version;
		node->notice.proof = cman_removal_notice_mac(&engine->keys.key[0],
							     cman_cluster_identity_hash(engine),
							     node->nodeid, proposed->version);
	}
}

int cman_engine_build_proposed_nodelist(struct cman_engine *engine,
					const struct vcs_nodelist *nodelist)
{
	struct cman_nodelist *proposed = &engine->proposed;
	int err;

	if (nodelist->failure_timeout_ms &&
	    nodelist->failure_timeout_ms < CMAN_DEAD_THRESHOLD_MIN * engine->config.heartbeat_ms)
		return -ERANGE;
	memset(proposed, 0, sizeof(*proposed));
	proposed->failure_timeout_ms = nodelist->failure_timeout_ms;
	proposed->version = nodelist->config_version;
	proposed->two_node = nodelist->two_node;
	proposed->fence_delay_ms = nodelist->fence_delay_ms;
	proposed->user_data_len = nodelist->user_data_len;
	memcpy(proposed->user_data, nodelist->user_data, nodelist->user_data_len);
	err = proposed_nodelist_set_nodes(engine, nodelist);
	if (err)
		return err;
	spin_lock_bh(&engine->lock);
	add_removal_notices_locked(engine);
	err = proposed_nodelist_set_keys_locked(engine, nodelist->nr_keys);
	spin_unlock_bh(&engine->lock);
	return err;
}
