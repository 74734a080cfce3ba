// SPDX-License-Identifier: GPL-2.0-only
/*
 * A peer is cut off if it has not kept up with our messages for IDLE_MS, or if every link to it
 * loses many packets. The kernel's counters cannot tell heavy loss from slight loss under heavy
 * traffic, so they only trigger a measurement.
 */
#include <sys/param.h>
#include <syslog.h>
#include "lib/sys/array.h"
#include "lib/sys/clock.h"
#include "lib/cluster/dlm_state.h"
#include "lib/sys/log.h"
#include "lib/net/tcp_probe.h"
#include "loss.h"
#include "peers.h"

#define IDLE_MS		1500
/* A link is in doubt for this long after an error, and a peer lossy after a measurement. */
#define DOUBT_MS	3000
/* A cut that returns within this time continues the previous one. */
#define HEALED_MS	5000
/* A longer gap between two samples does not count as a time in which a peer was cut off. */
#define GAP_MS		3000

struct peer {
	uint32_t nodeid;
	uint32_t errors[VCS_LINKS_MAX];
	uint64_t doubt_until[VCS_LINKS_MAX];
	uint64_t lossy_until;
	uint64_t healed_at;	/* 0 unless the peer has been cut off lately */
	uint32_t stalled_ms;	/* how long the cut has counted toward an eviction */
	/* From the last sample: */
	bool is_idle;
	bool has_sound_link;
	bool has_lasting_link;	/* its TCP has worked for as long as it has been idle */
};

struct sample {
	uint64_t time;
	size_t nr;
	struct peer peers[VCS_GROUP_MEMBERS_MAX];
};

static struct sample previous, current;

static void sample_link(const struct dlm_link *link, void *)
{
	if (!current.nr || current.peers[current.nr - 1].nodeid != link->nodeid) {
		if (current.nr == VCS_GROUP_MEMBERS_MAX)
			return;
		struct peer *new = &current.peers[current.nr++];

		*new = (struct peer){ .nodeid = link->nodeid };
		for (size_t i = 0; i < previous.nr; i++)
			if (previous.peers[i].nodeid == link->nodeid)
				*new = previous.peers[i];
		new->is_idle = link->idle_ms >= IDLE_MS;
		new->has_sound_link = false;
		new->has_lasting_link = false;
	}
	struct peer *peer = &current.peers[current.nr - 1];

	if (link->errors != peer->errors[link->number])
		peer->doubt_until[link->number] = current.time + DOUBT_MS;
	peer->errors[link->number] = link->errors;
	if (link->state != DLM_LINK_UP)
		return;
	peer->has_sound_link |= current.time >= peer->doubt_until[link->number];
	peer->has_lasting_link |= link->state_ms > link->idle_ms;
}

static bool any_peer_is_in_doubt(void)
{
	for_each_in(peer, current.peers, current.nr)
		if (peer->is_idle || !peer->has_sound_link || peer->healed_at)
			return true;
	return false;
}

bool peers_sample(void)
{
	previous = current;
	current.time = now_ms();
	current.nr = 0;
	dlm_links_walk(sample_link, NULL);
	return any_peer_is_in_doubt();
}

/*
 * Returns true if the cut has lasted long enough for an eviction. Only time in which it could stall
 * a lockspace counts, and none in which the cluster was dealing with a failure itself.
 */
static bool peer_time_cut(struct peer *peer, bool is_cut, const struct members *members)
{
	if (is_cut && !peer->healed_at)
		log_text(LOG_ERR, "locks are waiting for TCP port %d of node %u: %s", REACH_PORT,
			 peer->nodeid, !peer->is_idle ?
			 "heavy packet loss; check the cables, switch ports and network cards" :
			 peer->has_lasting_link ? "the node does not read its messages" :
			 "no response; check the firewalls on and between both nodes");
	if (is_cut) {
		peer->healed_at = current.time + HEALED_MS;
	} else if (peer->healed_at && current.time >= peer->healed_at) {
		log_text(LOG_NOTICE, "TCP port %d of node %u is reachable again", REACH_PORT,
			 peer->nodeid);
		peer->healed_at = 0;
		peer->stalled_ms = 0;
	}
	if (!is_cut || !members->is_settled)
		return false;
	if (members_share_lockspace(members, members->local_nodeid, peer->nodeid))
		peer->stalled_ms += MIN(current.time - previous.time, GAP_MS);
	else
		peer->stalled_ms = 0;
	return peer->stalled_ms && peer->stalled_ms >= members->eviction_ms;
}

void peers_diagnose(const char *cluster, const struct members *members, struct report *own)
{
	int loss[VCS_NODELIST_MAX_NODES];
	unsigned int good = 0, bad = 0;
	/* A probe tells nothing about a node that has failed, and would delay the next sample. */
	bool measure = members->is_settled && any_peer_is_in_doubt();

	if (measure)
		loss_measure(cluster, members, false, loss);

	for_each_in(peer, current.peers, current.nr) {
		const struct member *node = members_find(members, peer->nodeid);

		/* A sound link that the probes cannot pass is as good as any. */
		if (measure && node && loss[node - members->nodes] >= LOSS_SEVERE &&
		    !peer->has_sound_link)
			peer->lossy_until = current.time + DOUBT_MS;

		bool is_lossy = current.time < peer->lossy_until;
		bool is_cut = peer->is_idle || is_lossy;
		bool is_expired = peer_time_cut(peer, is_cut, members);

		good += !is_cut;
		bad += is_cut;
		if (is_cut)
			own->cuts[own->nr_cuts++] = (struct cut){
				.nodeid = peer->nodeid,
				.is_expired = is_expired,
				.is_lossy = is_lossy,
				.blames_peer = !is_lossy && peer->has_lasting_link,
			};
	}

	/* The members without a lockspace also show at which end of a cut the fault lies. */
	for (size_t i = 0; measure && i < members->nr; i++) {
		if (members->nodes[i].runs_dlm || loss[i] == LOSS_UNKNOWN)
			continue;
		good += loss[i] < LOSS_SEVERE;
		bad += loss[i] >= LOSS_SEVERE;
	}
	for (size_t i = 0; i < own->nr_cuts; i++)
		own->cuts[i].blames_peer |= good > 0;
	own->blames_itself = !good && bad > 1;
}
