// SPDX-License-Identifier: GPL-2.0-only
/* Probes all links, because the best one carries the locks. */
#include "lib/cluster/links.h"
#include "lib/net/tcp_probe.h"
#include "loss.h"

#define LATE_REPLY_MS	200

void loss_measure(const char *cluster, const struct members *members, bool only_dlm, int *loss)
{
	DEFINE_NODELIST(links);
	const struct cluster_node *self = NULL;
	struct vcs_client *client;

	for (size_t i = 0; i < members->nr; i++)
		loss[i] = LOSS_UNKNOWN;
	if (!vcs_client_open(&client, NULL) && cluster_links_read(&links, client, cluster, false))
		self = nodelist_find(&links, links.self);
	vcs_client_close(client);

	for (unsigned int link = 0; self && link < VCS_LINKS_MAX; link++) {
		struct sockaddr_storage from = link_addr_to_sockaddr(&self->links[link]);
		struct reach_node targets[REACH_MAX];
		int *results[REACH_MAX];
		size_t nr = 0;

		for (size_t i = 0; i < members->nr && nr < REACH_MAX; i++) {
			const struct cluster_node *peer =
				nodelist_find(&links, members->nodes[i].nodeid);

			if (!peer || peer == self || !loss[i] ||
			    !nodes_share_link(self, peer, link) ||
			    (only_dlm && !members->nodes[i].runs_dlm))
				continue;
			targets[nr].addr = link_addr_to_sockaddr(&peer->links[link]);
			results[nr++] = &loss[i];
		}
		if (nr)
			tcp_probe_packet_loss(&from, targets, nr, LATE_REPLY_MS);
		for (size_t i = 0; i < nr; i++)
			if (targets[i].loss != REACH_LOSS_UNKNOWN &&
			    (*results[i] == LOSS_UNKNOWN || targets[i].loss < *results[i]))
				*results[i] = targets[i].loss;
	}
}
