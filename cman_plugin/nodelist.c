// SPDX-License-Identifier: GPL-2.0-only
/*
 * See table.h. The kernel writes no file. So a table gets on a disk this way:
 *
 *	CMAN_ACT_TABLE marks it as due
 *	the view or log line that comes with it wakes "vcsctl up --foreground"
 *	that asks for the image, stores it, and says so: CMAN_EV_STORED
 *	heartbeats tell the coordinator, which takes the next step
 *
 * An image is the number of its format, the table as messages have it, and a checksum.
 */
#include <linux/random.h>
#include <linux/siphash.h>

#include "addr.h"
#include "proto/reconfig.h"
#include "proto/members.h"
#include "nodelist.h"

/* Not CMAN_VERSION: a release with another protocol still has to read the stored table. */
#define IMAGE_FORMAT	1

static_assert(CMAN_NODES_MAX == VCS_NODELIST_MAX_NODES);
static_assert((int)CMAN_NODE_REMOVED == VCS_NODELIST_REMOVED &&
	      (int)CMAN_NODE_TOMBSTONE == VCS_NODELIST_TOMBSTONE);

/* A node without history may take a table in which the index is another node's. */
static void forget(struct cman_remote *remote, u32 nodeid)
{
	u32 i;

	WRITE_ONCE(remote->nodeid, nodeid);
	memset(&remote->replay, 0, sizeof(remote->replay));
	for (i = 0; i < CMAN_SENDERS; i++)
		memset(&remote->places[i].addr, 0, sizeof(remote->places[i].addr));
}

void cman_table_follow_locked(struct cman_engine *engine)
{
	const struct cman_sm *sm = engine->sm;
	const struct cman_nodelist *nodes = &sm->config.nodes;
	struct cman_remote *remote;
	union cman_addr home;
	u32 i;

	lockdep_assert_held(&engine->lock);
	if (engine->followed == sm->config.nodelist_digest)
		return;
	WRITE_ONCE(engine->followed, sm->config.nodelist_digest);
	for (i = 0; i < CMAN_NODES_MAX; i++) {
		remote = &engine->remotes[i];
		if (remote->nodeid != nodes->node[i].nodeid)
			forget(remote, nodes->node[i].nodeid);
		cman_where_read(&home, &nodes->node[i].addr);
		/* A member stays where the others know it. */
		if (!cman_same_addr(&home, &remote->home) &&
		    (i != sm->self || sm->role != CMAN_ROLE_MEMBER))
			cman_contact_rehome_locked(engine, remote, &home);
	}
	WRITE_ONCE(engine->transport.round, cman_set_weight(sm->all));
	cman_keys_take(&engine->keys, nodes, cman_now_ms() + 2 * cman_late_ms(engine));
}

void cman_table_due_locked(struct cman_engine *engine)
{
	lockdep_assert_held(&engine->lock);
	engine->due = engine->sm->config.nodelist_digest;
	engine->due_number = engine->sm->config.nodes.version;
}

static u64 checksum(const u8 *data, size_t len)
{
	static const siphash_key_t no_secret;

	return siphash(data, len, &no_secret);
}

static u32 write_image(const struct cman_nodelist *nodes, u8 *image)
{
	struct cman_writer w = { .p = image, .max = VCS_NODELIST_BLOB_MAX };

	cman_put_u8(&w, IMAGE_FORMAT);
	cman_nodelist_encode(&w, nodes);
	cman_put_u64(&w, checksum(image, w.len));
	return w.error ? 0 : w.len;
}

bool cman_table_read(struct cman_nodelist *nodes, const u8 *image, size_t len)
{
	struct cman_reader r = { .p = image, .len = len };

	return cman_get_u8(&r) == IMAGE_FORMAT && cman_nodelist_decode(&r, nodes) &&
	       r.len == sizeof(u64) && cman_get_u64(&r) == checksum(image, len - sizeof(u64));
}

static void get_nodes_locked(const struct cman_sm *sm, struct vcs_nodelist *table)
{
	const struct cman_nodelist *nodes = &sm->config.nodes;
	cman_set stored = cman_reconfig_stored_by(sm, nodes->version);
	u32 i;

	table->nr_nodes = nodes->nr;
	cman_for_each(i, cman_set_below(nodes->nr)) {
		struct vcs_nodelist_entry *node = &table->nodes[i];

		cman_where_read((union cman_addr *)&node->addr, &nodes->node[i].addr);
		node->nodeid = nodes->node[i].nodeid;
		node->votes = nodes->node[i].votes;
		node->state = nodes->node[i].state;
		node->has_stored = !!(stored & cman_bit(i));
	}
}

void cman_table_get(struct cman_engine *engine, struct vcs_nodelist *table)
{
	const struct cman_config *config = &engine->sm->config;
	const struct cman_nodelist *nodes = &config->nodes;

	spin_lock_bh(&engine->lock);
	table->config_version = nodes->version;
	table->two_node = nodes->version ? nodes->two_node : config->two_node;
	table->fence_delay_ms = nodes->fence_delay_ms;
	table->nr_keys = max_t(u32, nodes->nr_keys, 1);
	table->user_data_len = nodes->user_data_len;
	memcpy(table->user_data, nodes->user_data, nodes->user_data_len);
	get_nodes_locked(engine->sm, table);
	table->local.nodeid = config->nodeid;
	table->local.stored = engine->sm->reconfig.stored;
	table->local.has_key = nodes->nr_keys;
	memcpy(table->local.key, nodes->keys[0], VCS_KEY_LEN);
	if (nodes->version && engine->due == config->nodelist_digest)
		table->local.blob_len = write_image(nodes, table->local.blob);
	spin_unlock_bh(&engine->lock);
}

/* Other nodes have sockets of the same families. */
static bool can_reach(const struct cman_engine *engine, const union cman_addr *addr)
{
	return cman_is_unicast(addr) && addr->in.sin_port &&
	       (addr->sa.sa_family == AF_INET6 ? engine->transport.sock6 : engine->transport.sock4);
}

static bool shares_address(const struct cman_nodelist *nodes, u32 index)
{
	u32 i;

	cman_for_each(i, cman_set_below(index))
		if (nodes->node[i].state != CMAN_NODE_TOMBSTONE &&
		    !memcmp(&nodes->node[i].addr, &nodes->node[index].addr,
			    sizeof(struct cman_endpoint)))
			return true;
	return false;
}

static int want_nodes(struct cman_engine *engine, const struct vcs_nodelist *table)
{
	struct cman_nodelist *wanted = &engine->wanted;
	u32 i;

	wanted->nr = table->nr_nodes;
	cman_for_each(i, cman_set_below(wanted->nr)) {
		const union cman_addr *addr = (const union cman_addr *)&table->nodes[i].addr;
		struct cman_node *node = &wanted->node[i];

		node->nodeid = table->nodes[i].nodeid;
		node->votes = table->nodes[i].votes;
		node->state = table->nodes[i].state;
		cman_where_write(&node->addr, addr);
		if (node->state == CMAN_NODE_TOMBSTONE)
			continue;
		if (!can_reach(engine, addr))
			return -EAFNOSUPPORT;
		if (shares_address(wanted, i))
			return -EINVAL;
	}
	return 0;
}

/* If the table changes before the state machine is asked, its number is stale. */
static int want_keys_locked(struct cman_engine *engine, u32 nr)
{
	const struct cman_keys *keys = &engine->keys;
	struct cman_nodelist *wanted = &engine->wanted;

	if (wanted->version != engine->sm->config.nodes.version)
		return -ESTALE;
	if (nr == 1 && !engine->sm->config.nodes.nr_keys)
		return 0;
	if (!cman_key_is_usable(&keys->key[0]))
		return -ENOKEY;
	wanted->nr_keys = nr;
	memcpy(wanted->keys, &keys->key[nr < keys->nr], min(nr, keys->nr) * VCS_KEY_LEN);
	if (nr > keys->nr)
		get_random_bytes(wanted->keys[1], VCS_KEY_LEN);
	return 0;
}

/* A node that goes now still has the first key, even if it has been off for long. */
static void want_notices_locked(struct cman_engine *engine)
{
	struct cman_nodelist *wanted = &engine->wanted;
	u32 i;

	cman_for_each(i, cman_set_below(wanted->nr)) {
		const struct cman_node *was = &engine->sm->config.nodes.node[i];
		struct cman_node *node = &wanted->node[i];

		node->notice = was->notice;
		if (node->state != CMAN_NODE_TOMBSTONE || was->state == CMAN_NODE_TOMBSTONE)
			continue;
		node->notice.version = wanted->version;
		node->notice.proof = cman_notice_proof(&engine->keys.key[0], cman_identity(engine),
						       node->nodeid, wanted->version);
	}
}

int cman_table_wanted(struct cman_engine *engine, const struct vcs_nodelist *table)
{
	struct cman_nodelist *wanted = &engine->wanted;
	int err;

	memset(wanted, 0, sizeof(*wanted));
	wanted->version = table->config_version;
	wanted->two_node = table->two_node;
	wanted->fence_delay_ms = table->fence_delay_ms;
	wanted->user_data_len = table->user_data_len;
	memcpy(wanted->user_data, table->user_data, table->user_data_len);
	err = want_nodes(engine, table);
	if (err)
		return err;
	spin_lock_bh(&engine->lock);
	want_notices_locked(engine);
	err = want_keys_locked(engine, table->nr_keys);
	spin_unlock_bh(&engine->lock);
	return err;
}
