// SPDX-License-Identifier: GPL-2.0-only
/*
 * Redundant links. Link N of one node is connected to link N of every other node. send.c transmits
 * every packet on every link, and the receiver's replay window drops all copies but the first.
 * Links are therefore invisible to the state machine, and no failover is needed.
 *
 * The address of link 0 at the time of a node's join is its address in the view. The address to
 * which link 0 sends may change while the node is a member (peer.c). Links 1 to 3 always use their
 * addresses in the nodelist.
 */
#include "addr.h"
#include "links.h"

/* Update links 1 to 3 of node @index from the nodelist. */
void cman_links_apply_nodelist_locked(struct cman_engine *engine, u32 index)
{
	const struct cman_node *nodes = engine->sm->config.nodes.node;
	union cman_addr addr, local;
	u32 i;

	lockdep_assert_held(&engine->lock);
	for (i = 1; i < VCS_LINKS_MAX; i++) {
		struct cman_link *link = &engine->remotes[index].links[i];

		cman_addr_from_wire(&addr, &nodes[index].addr[i]);
		cman_addr_from_wire(&local, &nodes[engine->sm->self].addr[i]);
		if (addr.sa.sa_family != local.sa.sa_family)
			memset(&addr, 0, sizeof(addr));
		if (cman_addr_equal(&addr, &link->addr))
			continue;
		link->prev_addr = link->addr;
		link->addr = addr;
		link->health = (struct cman_link_health){ };
		WRITE_ONCE(engine->paths_stale, true);
	}
}

/*
 * Record that an authenticated packet arrived from @from. If @from is not in the nodelist,
 * attribute the packet to link 0, the only link whose address can change.
 */
void cman_links_mark_rx_locked(struct cman_remote *remote, const union cman_addr *from)
{
	u32 i = cman_remote_find_link(remote, from);

	remote->links[i % VCS_LINKS_MAX].delivered = true;
	if (i < VCS_LINKS_MAX)
		WRITE_ONCE(remote->links[i].path.rx_seen, true);
}

static bool remote_has_rx_since_tick(const struct cman_remote *remote)
{
	u32 i;

	for (i = 0; i < VCS_LINKS_MAX; i++)
		if (remote->links[i].delivered)
			return true;
	return false;
}

/*
 * Update the health of every link according to whether it has received a packet since the last tick
 * (one round; see proto/link_health.h), and call @log for each link that has become faulty or has
 * recovered.
 */
void cman_links_tick_locked(struct cman_engine *engine,
			    void (*log)(struct cman_engine *engine,
					const struct cman_action *entry))
{
	static const enum cman_log_code codes[] = {
		[VCS_LINK_UP] = CMAN_LOG_LINK_UP,
		[VCS_LINK_UNSTABLE] = CMAN_LOG_LINK_UNSTABLE,
		[VCS_LINK_DOWN] = CMAN_LOG_LINK_DOWN,
	};
	struct cman_action entry = { .type = CMAN_ACT_LOG };
	u32 index, i;

	lockdep_assert_held(&engine->lock);
	cman_for_each(index, engine->sm->all & ~cman_self_bit(engine->sm)) {
		struct cman_remote *remote = &engine->remotes[index];

		if (!remote_has_rx_since_tick(remote))
			continue;
		remote->delivered_ms = engine->sm->now;
		for (i = 0; i < VCS_LINKS_MAX; i++) {
			struct cman_link *link = &remote->links[i];
			bool delivered = link->delivered;

			link->delivered = false;
			if (!link->addr.sa.sa_family ||
			    !cman_link_health_update(&link->health, delivered))
				continue;
			entry.log.code = codes[link->health.state];
			entry.log.nodeid = remote->nodeid;
			entry.log.a = i;
			log(engine, &entry);
		}
	}
	cman_for_each(index, engine->sm->all)
		for (i = 0; i < VCS_LINKS_MAX; i++)
			if (engine->remotes[index].links[i].reported !=
			    cman_link_state_locked(engine, index, i))
				engine->nodes_stale = true;
}

enum vcs_link_state cman_link_state_locked(const struct cman_engine *engine, u32 index, u32 link)
{
	const struct cman_remote *remote = &engine->remotes[index];

	if (engine->sm->now - remote->delivered_ms > engine->detection_ms)
		return VCS_LINK_UNKNOWN;
	return remote->links[link].health.state;
}

/* Describe the configured nodes in engine->nodes, and return their number. */
u32 cman_links_export_nodes_locked(struct cman_engine *engine)
{
	struct vcs_node *node = engine->nodes;
	const union cman_addr *link0;
	u32 index, i;

	lockdep_assert_held(&engine->lock);
	cman_for_each(index, engine->sm->all) {
		struct cman_link *links = engine->remotes[index].links;

		node->nodeid = engine->sm->config.nodes.node[index].nodeid;
		node->votes = engine->sm->config.nodes.node[index].votes;
		link0 = cman_member_addr_locked(engine, node->nodeid,
						cman_member_incarnation(engine->sm, node->nodeid));
		for (i = 0; i < VCS_LINKS_MAX; i++) {
			links[i].reported = cman_link_state_locked(engine, index, i);
			node->links[i].state = links[i].reported;
			memcpy(&node->links[i].addr, i ? &links[i].addr : link0, sizeof(*link0));
		}
		node++;
	}
	return node - engine->nodes;
}
