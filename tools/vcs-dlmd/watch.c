// SPDX-License-Identifier: GPL-2.0-only
/* See watch.h. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "files.h"
#include "links.h"
#include "watch.h"

#define TRIAL_MS	2000	/* a machine may stand still for a moment */
#define CALM_MS		5000
/* For late replies. Real-time load on the peer can delay a receive queue by a second. */
#define LATE_MS		200
#define LATE_THOROUGH_MS 1200
/* In percent of round trips. */
#define LOSS_SIGNIFICANT 3
#define LOSS_SEVERE	15
#define BIT(n)		(1ull << (n))

static bool has_address = true;
static struct link links[LINKS_MAX];

void watch_error(const char *fmt, ...)
{
	static const char head[] = "<3>vcs-dlmd: ";
	char line[sizeof(head) + 256];
	va_list args;

	va_start(args, fmt);
	strcpy(line, head);
	vsnprintf(line + strlen(head), sizeof(line) - strlen(head), fmt, args);
	va_end(args);
	log_text(LOG_ERR, "%s", line + strlen(head));
	file_put_text(line, "/dev/kmsg");
}

void watch_try(struct path *paths, size_t nr, size_t local, uint64_t who)
{
	struct reach_node nodes[REACH_MAX];
	size_t i, nr_tried = 0;
	int err;

	for (i = 0; i < nr; i++)
		if (who & BIT(i))
			nodes[nr_tried++].addr = paths[i].addr;
	err = reach_probe(&paths[local].addr, nodes, nr_tried, TRIAL_MS);
	has_address = err != -EADDRNOTAVAIL;
	for (i = 0, nr_tried = 0; i < nr; i++)
		if (who & BIT(i))
			paths[i].reach = err && has_address ? REACH_ALL :
					 nodes[nr_tried++].reach;
}

bool watch_has_severe_loss(const struct path *path)
{
	return path->loss >= LOSS_SEVERE;
}

void watch_probe(struct path *paths, size_t nr, size_t local, struct witnesses *witnesses,
		 bool thorough)
{
	struct reach_node nodes[REACH_MAX], *node = nodes;
	uint64_t to_try = 0;
	size_t i;

	for (i = 0; i < nr; i++)
		if (i != local)
			node++->addr = paths[i].addr;
	if (witnesses->nr > REACH_MAX - nr)
		witnesses->nr = REACH_MAX - nr;
	memcpy(node, witnesses->nodes, witnesses->nr * sizeof(*node));
	reach_measure_loss(&paths[local].addr, nodes, nr - 1 + witnesses->nr,
			   thorough ? LATE_THOROUGH_MS : LATE_MS);
	memcpy(witnesses->nodes, node, witnesses->nr * sizeof(*node));

	for (i = 0, node = nodes; i < nr; i++) {
		if (i == local)
			continue;
		paths[i].loss = node++->loss;
		/* Under such loss a trial would be slow, and its result random. */
		if (watch_has_severe_loss(&paths[i]))
			paths[i].reach = REACH_ALL;
		else
			to_try |= BIT(i);
	}
	watch_try(paths, nr, local, to_try);
}

const char *watch_why(const struct path *path)
{
	if (watch_has_severe_loss(path))
		return "heavy packet loss: check the cables, switch ports and network cards";
	if (!has_address)
		return "this machine no longer has the address that its DLM uses";
	return path->reach == REACH_NONE ?
	       "no answer: is there a firewall, here, there, or on the way?" :
	       "packets of full size get lost: is the MTU the same everywhere?";
}

static int find_links(sa_family_t family)
{
	static bool failed;
	int nr = links_find(family, links, LINKS_MAX);

	if (nr < 0 && !failed)
		log_text(LOG_WARNING,
			 "the DLM's connections cannot be watched: load the module tcp_diag");
	failed = nr < 0;
	return nr;
}

/* A connection stands still, or the DLM has none to send by. */
static bool is_stuck(const struct path *path, int nr_links)
{
	bool sends = false;
	int j;

	for (j = 0; j < nr_links; j++) {
		if (!ip_address_equal(&links[j].peer, &path->addr))
			continue;
		if (links[j].stands)
			return true;
		sends |= links[j].sends;
	}
	return nr_links >= 0 && path->is_needed && !sends;
}

static bool is_retransmitting(const struct path *path, int nr_links)
{
	for (int j = 0; j < nr_links; j++)
		if (links[j].retransmits && ip_address_equal(&links[j].peer, &path->addr))
			return true;
	return false;
}

uint64_t watch_standing(struct path *paths, size_t nr, size_t local)
{
	int nr_links = find_links(paths[local].addr.ss_family);
	uint64_t standing = 0;
	size_t i;

	for (i = 0; i < nr; i++) {
		if (is_stuck(&paths[i], nr_links))
			standing |= BIT(i);
		else
			paths[i].missed = 0;
		if (is_retransmitting(&paths[i], nr_links))
			standing |= BIT(i);
	}
	return standing;
}

/* TCP asks less and less often, and a firewall may have forgotten it. */
static const char *judge_links(struct path *path, int nr_links)
{
	const char *why = NULL;
	int j;

	for (j = 0; j < nr_links; j++) {
		if (!links[j].stands || !ip_address_equal(&links[j].peer, &path->addr))
			continue;
		/* TCP finds a smaller size by itself, if it has the time. */
		if (path->reach == REACH_SMALL)
			return watch_why(path);
		path->zero_window = links[j].zero_window;
		if (path->zero_window)
			return "the DLM of that node does not read its messages";
		if (!links[j].full)
			turn_want(&path->turn);
		why = "the connection stood still, and is made anew";
	}
	return why;
}

static bool has_network_fault(const struct path *path)
{
	return path->reach != REACH_ALL || path->loss >= LOSS_SIGNIFICANT;
}

static void update_path_state(struct path *path, const char *why)
{
	bool network_ok = !has_network_fault(path);
	uint64_t now = now_ms();

	/* Paths are not watched while the cluster lacks quorum, and that time does not count. */
	if (why && now - path->last_ms > 2 * CALM_MS)
		path->since_ms = now;
	if (why)
		path->last_ms = now;
	/* No node has to go for a path that the first turn may mend. */
	if (network_ok && path->turn.state != TURN_NONE && !path->had_turn)
		path->since_ms = path->last_ms;
	/* Another connection may stand still like the one before. */
	if (why == path->broken || (!why && now - path->last_ms < CALM_MS))
		return;
	if (why)
		watch_error("filesystems wait for TCP port %d of node %u (%s): %s",
			    REACH_PORT, path->nodeid, path->host, why);
	else
		log_text(LOG_NOTICE, "TCP port %d of node %u (%s) answers again",
			 REACH_PORT, path->nodeid, path->host);
	/* The symptoms of a bad link vary. Only a repair restarts the timeout. */
	if (!path->broken || network_ok) {
		path->since_ms = now;
		path->had_turn = false;
	}
	path->broken = why;
}

/* At the first look the DLM may be about to connect. */
static bool is_missing(const struct path *path)
{
	return path->missed > 1;
}

/* Less and less often: a newer kernel makes no connection until it has something to send. */
static bool is_to_wake(struct path *path)
{
	if (++path->missed == 2)
		log_text(LOG_NOTICE,
			 "the DLM has no connection to node %u (%s), and is to make one",
			 path->nodeid, path->host);
	return is_missing(path) && !(path->missed & (path->missed - 1));
}

void watch_judge(struct path *paths, size_t nr, size_t local, bool loss_delays_dlm)
{
	int nr_links = find_links(paths[local].addr.ss_family);
	struct path *path;
	const char *why;

	for (path = paths; path < paths + nr; path++) {
		bool severe = watch_has_severe_loss(path);

		if (path == &paths[local])
			continue;
		path->zero_window = false;
		why = path->reach == REACH_NONE ? watch_why(path) : judge_links(path, nr_links);
		path->delayed_by_loss = severe && (why || is_retransmitting(path, nr_links));
		/*
		 * Under loss, short stalls move from one connection to the next and add up. So
		 * every lossy path counts as broken for as long as any of them delays the DLM.
		 */
		update_path_state(path, path->delayed_by_loss || (severe && loss_delays_dlm) ?
					watch_why(path) : why);
		if (why || !is_stuck(path, nr_links))
			path->missed = 0;
		else if (is_to_wake(path))
			turn_want(&path->turn);
	}
}

uint64_t watch_lossy(const struct path *paths, size_t nr, size_t local)
{
	uint64_t lossy = 0;

	for (size_t i = 0; i < nr; i++)
		if (i != local && paths[i].loss >= LOSS_SIGNIFICANT)
			lossy |= BIT(i);
	return lossy;
}

/* One good path clears the local link. Without one, two bad paths point to it. */
uint64_t watch_suspects(const struct path *paths, size_t nr, size_t local,
			const struct witnesses *witnesses)
{
	uint64_t faulty = 0, not_reading = 0;
	unsigned int good = 0, bad = 0;
	size_t i;

	for (i = 0; i < nr; i++) {
		if (i == local)
			continue;
		if (paths[i].zero_window)
			not_reading |= BIT(i);
		if (has_network_fault(&paths[i])) {
			faulty |= BIT(i);
			bad++;
		} else {
			good++;
		}
	}
	for (i = 0; i < witnesses->nr; i++) {
		if (witnesses->nodes[i].loss >= LOSS_SIGNIFICANT)
			bad++;
		else if (witnesses->nodes[i].loss != REACH_LOSS_UNKNOWN)
			good++;
	}
	if (good)
		return not_reading | faulty;
	return not_reading | (bad > 1 ? BIT(local) : 0);
}

/* The DLM connects anew when any connection with that node breaks. False: there is none. */
static bool end_links(const struct path *path, int nr_links)
{
	const struct link *link;
	bool any = false;

	for (link = links; link < links + nr_links; link++) {
		if (!ip_address_equal(&link->peer, &path->addr))
			continue;
		if (link->stands ? !link->full && path->reach == REACH_ALL : is_missing(path))
			links_end(link);
		any = true;
	}
	return any;
}

void watch_renew(struct path *paths, size_t nr, size_t local)
{
	struct sockaddr_storage peers[REACH_MAX];
	size_t nr_peers = 0;
	struct path *path;
	int nr_links;

	for (path = paths; path < paths + nr; path++) {
		if (!turn_use(&path->turn, now_ms()))
			continue;
		path->had_turn = true;
		/* The turn of the other end may have mended the path. */
		nr_links = find_links(paths[local].addr.ss_family);
		if (is_stuck(path, nr_links) && !end_links(path, nr_links) && is_missing(path))
			peers[nr_peers++] = path->addr;
	}
	if (nr_peers)
		links_knock(&paths[local].addr, peers, nr_peers);
}
