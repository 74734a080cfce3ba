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
static_assert((int)CMAN_REMOVED == VCS_NODELIST_REMOVED &&
	      (int)CMAN_GONE == VCS_NODELIST_TOMBSTONE);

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
	const struct cman_nodes *nodes = &sm->config.nodes;
	struct cman_remote *remote;
	union cman_addr home;
	u32 i;

	lockdep_assert_held(&engine->lock);
	if (engine->followed == sm->config.table_digest)
		return;
	WRITE_ONCE(engine->followed, sm->config.table_digest);
	for (i = 0; i < CMAN_NODES_MAX; i++) {
		remote = &engine->remotes[i];
		if (remote->nodeid != nodes->node[i].nodeid)
			forget(remote, nodes->node[i].nodeid);
		cman_where_read(&home, &nodes->node[i].where);
		/* A member stays where the others know it. */
		if (!cman_same_addr(&home, &remote->home) &&
		    (i != sm->self || sm->role != CMAN_ROLE_MEMBER))
			cman_contact_rehome_locked(engine, remote, &home);
	}
	WRITE_ONCE(engine->transport.round, cman_size(sm->all));
	cman_keys_take(&engine->keys, nodes, cman_now_ms() + 2 * cman_late_ms(engine));
}

void cman_table_due_locked(struct cman_engine *engine)
{
	lockdep_assert_held(&engine->lock);
	engine->due = engine->sm->config.table_digest;
	engine->due_number = engine->sm->config.nodes.number;
}

static u64 checksum(const u8 *data, size_t len)
{
	static const siphash_key_t no_secret;

	return siphash(data, len, &no_secret);
}

static u32 write_image(const struct cman_nodes *nodes, u8 *image)
{
	struct cman_put w = { .p = image, .max = VCS_NODELIST_BLOB_MAX };

	cman_put_u8(&w, IMAGE_FORMAT);
	cman_nodes_put(&w, nodes);
	cman_put_u64(&w, checksum(image, w.len));
	return w.bad ? 0 : w.len;
}

bool cman_table_read(struct cman_nodes *nodes, const u8 *image, size_t len)
{
	struct cman_get r = { .p = image, .len = len };

	return cman_get_u8(&r) == IMAGE_FORMAT && cman_nodes_get(&r, nodes) &&
	       r.len == sizeof(u64) && cman_get_u64(&r) == checksum(image, len - sizeof(u64));
}

static void get_nodes_locked(const struct cman_sm *sm, struct vcs_nodelist *table)
{
	const struct cman_nodes *nodes = &sm->config.nodes;
	cman_set stored = cman_change_stored(sm, nodes->number);
	u32 i;

	table->nr_nodes = nodes->nr;
	cman_for_each(i, cman_below(nodes->nr)) {
		struct vcs_nodelist_entry *node = &table->nodes[i];

		cman_where_read((union cman_addr *)&node->addr, &nodes->node[i].where);
		node->nodeid = nodes->node[i].nodeid;
		node->votes = nodes->node[i].votes;
		node->state = nodes->node[i].standing;
		node->has_stored = !!(stored & cman_bit(i));
	}
}

void cman_table_get(struct cman_engine *engine, struct vcs_nodelist *table)
{
	const struct cman_config *config = &engine->sm->config;
	const struct cman_nodes *nodes = &config->nodes;

	spin_lock_bh(&engine->lock);
	table->config_version = nodes->number;
	table->two_node = nodes->number ? nodes->two_node : config->two_node;
	table->fence_delay_ms = nodes->fence_delay_ms;
	table->nr_keys = max_t(u32, nodes->nr_keys, 1);
	table->user_data_len = nodes->notes_len;
	memcpy(table->user_data, nodes->notes, nodes->notes_len);
	get_nodes_locked(engine->sm, table);
	table->local.nodeid = config->nodeid;
	table->local.stored = engine->sm->change.stored;
	table->local.has_key = nodes->nr_keys;
	memcpy(table->local.key, nodes->keys[0], VCS_KEY_LEN);
	if (nodes->number && engine->due == config->table_digest)
		table->local.blob_len = write_image(nodes, table->local.blob);
	spin_unlock_bh(&engine->lock);
}

/* Other nodes have sockets of the same families. */
static bool can_reach(const struct cman_engine *engine, const union cman_addr *addr)
{
	return cman_is_unicast(addr) && addr->in.sin_port &&
	       (addr->sa.sa_family == AF_INET6 ? engine->transport.sock6 : engine->transport.sock4);
}

static bool shares_address(const struct cman_nodes *nodes, u32 index)
{
	u32 i;

	cman_for_each(i, cman_below(index))
		if (nodes->node[i].standing != CMAN_GONE &&
		    !memcmp(&nodes->node[i].where, &nodes->node[index].where,
			    sizeof(struct cman_where)))
			return true;
	return false;
}

static int want_nodes(struct cman_engine *engine, const struct vcs_nodelist *table)
{
	struct cman_nodes *wanted = &engine->wanted;
	u32 i;

	wanted->nr = table->nr_nodes;
	cman_for_each(i, cman_below(wanted->nr)) {
		const union cman_addr *addr = (const union cman_addr *)&table->nodes[i].addr;
		struct cman_node *node = &wanted->node[i];

		node->nodeid = table->nodes[i].nodeid;
		node->votes = table->nodes[i].votes;
		node->standing = table->nodes[i].state;
		cman_where_write(&node->where, addr);
		if (node->standing == CMAN_GONE)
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
	struct cman_nodes *wanted = &engine->wanted;

	if (wanted->number != engine->sm->config.nodes.number)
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
	struct cman_nodes *wanted = &engine->wanted;
	u32 i;

	cman_for_each(i, cman_below(wanted->nr)) {
		const struct cman_node *was = &engine->sm->config.nodes.node[i];
		struct cman_node *node = &wanted->node[i];

		node->notice = was->notice;
		if (node->standing != CMAN_GONE || was->standing == CMAN_GONE)
			continue;
		node->notice.number = wanted->number;
		node->notice.proof = cman_notice_proof(&engine->keys.key[0], cman_identity(engine),
						       node->nodeid, wanted->number);
	}
}

int cman_table_wanted(struct cman_engine *engine, const struct vcs_nodelist *table)
{
	struct cman_nodes *wanted = &engine->wanted;
	int err;

	memset(wanted, 0, sizeof(*wanted));
	wanted->number = table->config_version;
	wanted->two_node = table->two_node;
	wanted->fence_delay_ms = table->fence_delay_ms;
	wanted->notes_len = table->user_data_len;
	memcpy(wanted->notes, table->user_data, table->user_data_len);
	err = want_nodes(engine, table);
	if (err)
		return err;
	spin_lock_bh(&engine->lock);
	want_notices_locked(engine);
	err = want_keys_locked(engine, table->nr_keys);
	spin_unlock_bh(&engine->lock);
	return err;
}
