/* SPDX-License-Identifier: GPL-2.0-only */
/* Addresses and health of the redundant links to each node. All functions require engine->lock. */
#ifndef _CMAN_LINKS_H
#define _CMAN_LINKS_H

#include "engine.h"

/* Return the number of the link whose nodelist address is @addr, or VCS_LINKS_MAX. */
static inline u32 cman_remote_find_link(const struct cman_remote *remote,
					const union cman_addr *addr)
{
	u32 link = 0;

	while (link < VCS_LINKS_MAX && memcmp(addr, &remote->links[link].addr, sizeof(*addr)))
		link++;
	return link;
}

/*
 * Return true if @addr is the current or previous nodelist address of link 1, 2 or 3. Such an
 * address must never be mistaken for a new address of link 0.
 */
static inline bool cman_is_secondary_link_addr(const struct cman_remote *remote,
					       const union cman_addr *addr)
{
	u32 link = cman_remote_find_link(remote, addr);

	if (link < VCS_LINKS_MAX)
		return link;
	for (link = 1; link < VCS_LINKS_MAX; link++)
		if (!memcmp(addr, &remote->links[link].prev_addr, sizeof(*addr)))
			return true;
	return false;
}

static inline u32 cman_remote_nr_links(const struct cman_remote *remote)
{
	u32 nr = 1, link;

	for (link = 1; link < VCS_LINKS_MAX; link++)
		nr += !!remote->links[link].addr.sa.sa_family;
	return nr;
}

void cman_links_apply_nodelist_locked(struct cman_engine *engine, u32 index);
void cman_links_mark_rx_locked(struct cman_remote *remote, const union cman_addr *from);
void cman_links_tick_locked(struct cman_engine *engine,
			    void (*log)(struct cman_engine *engine,
					const struct cman_action *entry));
enum vcs_link_state cman_link_state_locked(const struct cman_engine *engine, u32 index, u32 link);
u32 cman_links_export_nodes_locked(struct cman_engine *engine);

#endif /* _CMAN_LINKS_H */
