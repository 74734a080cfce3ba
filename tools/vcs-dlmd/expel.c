// SPDX-License-Identifier: GPL-2.0-only
/* See expel.h. */
#include <libvcs.h>
#include <stdio.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "apart.h"
#include "expel.h"
#include "give_up.h"

#define BIT(n)	(1ull << (n))

struct view {
	const struct path *nodes;
	size_t nr;
	uint64_t gone;		/* of these nodes */
	uint64_t heard;
	uint32_t votes;		/* of all members that stay */
	uint32_t quorum;
	uint32_t after_ms;
	uint64_t suspects, lossy;
	struct witnesses *witnesses;	/* NULL: not wanted */
};

static const char *cluster;
static struct vcs_client *client;

bool expel_start(const char *name)
{
	struct vcs_error e;

	cluster = name;
	if (!vcs_client_open(&client, &e))
		return true;
	log_text(LOG_ERR, "%s", e.text);
	return false;
}

static void on_cluster(const struct vcs_message *message, void *arg)
{
	struct view *view = arg;

	view->quorum = vcs_message_u32(message, VCS_A_QUORUM);
	view->after_ms = vcs_message_u32(message, VCS_A_CALLBACK_TIMEOUT_MS);
}

static void on_node(const struct vcs_message *message, void *arg)
{
	uint64_t incarnation = vcs_message_u64(message, VCS_A_INCARNATION);
	struct view *view = arg;
	size_t i;

	if (vcs_message_u32(message, VCS_A_NODE_STATE) != VCS_NODE_MEMBER)
		return;
	for (i = 0; i < view->nr && view->nodes[i].incarnation != incarnation; i++)
		;
	if (i < view->nr)
		view->heard |= BIT(i);
	else if (view->witnesses && view->witnesses->nr < REACH_MAX)
		view->witnesses->nodes[view->witnesses->nr++].addr =
			vcs_message_address(message, VCS_A_ADDRESS);
	if (i == view->nr || !(view->gone & BIT(i)))
		view->votes += vcs_message_u32(message, VCS_A_VOTES);
}

static bool ask_cluster(struct view *view)
{
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_call(client, on_cluster, view);
}

uint32_t expel_after_ms(void)
{
	struct view view = { 0 };

	/* The modules of an earlier release, which run until the next boot, do not say it. */
	return ask_cluster(&view) && view.after_ms ? view.after_ms : UINT32_MAX;
}

static bool ask_nodes(struct view *view)
{
	view->heard = 0;
	view->votes = 0;
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_dump(client, on_node, view);
}

/* Without these, is there a quorum? */
static bool can_go(struct view *view, uint64_t gone)
{
	view->gone = gone;
	return ask_nodes(view) && view->votes >= view->quorum;
}

uint64_t expel_heard(const struct path *nodes, size_t nr)
{
	struct view view = { .nodes = nodes, .nr = nr };

	return ask_nodes(&view) ? view.heard : 0;
}

void expel_find_witnesses(const struct path *nodes, size_t nr, struct witnesses *witnesses)
{
	struct view view = { .nodes = nodes, .nr = nr, .witnesses = witnesses };

	witnesses->nr = 0;
	ask_nodes(&view);
}

static void fence(const struct path *node, const char *why)
{
	log_text(LOG_ERR, "node %u (%s) has to go: %s", node->nodeid, node->host,
		 why);
	vcs_client_begin(client, VCS_CMD_FENCE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	vcs_client_put_u32(client, VCS_A_NODEID, node->nodeid);
	vcs_client_put_u64(client, VCS_A_INCARNATION, node->incarnation);
	vcs_client_put_string(client, VCS_A_REASON, why);
	if (vcs_client_call(client, NULL, NULL))
		log_text(LOG_ERR, "%s", vcs_client_error(client)->text);
}

/* The nodes that have to go because of these ways. 0: the others would have no quorum. */
static uint64_t choose(struct view *view, const uint64_t *broken, const uint64_t *ways)
{
	uint64_t gone = apart_choose(broken, ways, view->nr, UINT64_MAX, view->suspects);
	size_t i;

	if (can_go(view, gone))
		return gone;
	/* A lossy link still makes some progress, and is not worth a healthy node. */
	if (gone & view->lossy)
		return 0;
	/* The other ends may go in their place, unless a way has none. */
	for (i = 0; i < view->nr; i++)
		if ((gone & BIT(i)) && (ways[i] & gone))
			return 0;
	gone = apart_choose(broken, ways, view->nr, ~gone, view->suspects);
	return can_go(view, gone) ? gone : 0;
}

/* One that is silent is about to go, which may be all that is needed. */
static bool all_are_heard(const struct view *view)
{
	return view->heard == UINT64_MAX >> (APART_MAX - view->nr);
}

/* The first node that stays requests the fences. */
static void fence_all(const struct view *view, size_t local, uint64_t gone, const char *why)
{
	if ((gone & BIT(local)) || (~gone & (BIT(local) - 1)))
		return;
	for (size_t i = 0; i < view->nr; i++)
		if (gone & BIT(i))
			fence(&view->nodes[i], why);
}

void expel(const struct path *nodes, size_t nr, size_t local,
	   const uint64_t *broken, const uint64_t *due, uint64_t suspects, uint64_t lossy)
{
	struct view view = { .nodes = nodes, .nr = nr, .suspects = suspects, .lossy = lossy };
	static uint64_t next_log_ms;
	char why[VCS_REASON_MAX + 1];
	uint64_t gone;

	if (!ask_cluster(&view))
		return;
	/* No node goes in vain: the ways that are not yet due will be. */
	gone = choose(&view, broken, broken) ? choose(&view, broken, due) : 0;
	if (!all_are_heard(&view))
		return;
	if (!gone && now_ms() >= next_log_ms) {
		next_log_ms = now_ms() + view.after_ms;
		log_text(LOG_ERR,
			 "connections to TCP port %d are stalled, but no node can be fenced: the others would lose quorum",
			 REACH_PORT);
	}
	snprintf(why, sizeof(why), "its DLM connections on TCP port %d are stalled", REACH_PORT);
	fence_all(&view, local, gone, why);
}

void expel_deadlocked(const struct path *nodes, size_t nr, size_t local, size_t place)
{
	static const char why[] = "fsfreeze has deadlocked its journal replay";
	struct view view = { .nodes = nodes, .nr = nr };

	if (!ask_cluster(&view) || !can_go(&view, BIT(place)) || !all_are_heard(&view))
		return;
	/* No other member uses the DLM, and a node cannot request its own fence. */
	if (nr == 1)
		give_up(cluster, why);
	fence_all(&view, local, BIT(place), why);
}
