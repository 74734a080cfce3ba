// SPDX-License-Identifier: GPL-2.0-only
/* See watch.h. */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <syslog.h>
#include "../common/clock.h"
#include "../common/log.h"
#include "files.h"
#include "links.h"
#include "watch.h"

#define TRIAL_MS	2000	/* a machine may stand still for a moment */
#define CALM_MS		5000
#define LINKS_MAX	(4 * REACH_MAX)	/* each end may have begun one, and one before */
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
	err = reach_try(&paths[local].addr, nodes, nr_tried, TRIAL_MS);
	has_address = err != -EADDRNOTAVAIL;
	for (i = 0, nr_tried = 0; i < nr; i++)
		if (who & BIT(i))
			paths[i].reach = err && has_address ? REACH_ALL :
					 nodes[nr_tried++].reach;
}

const char *watch_why(const struct path *path)
{
	if (!has_address)
		return "this machine no longer has the address that its DLM uses";
	return path->reach == REACH_NOT ?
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
		if (!reach_is_same(&links[j].peer, &path->addr))
			continue;
		if (links[j].stands)
			return true;
		sends |= links[j].sends;
	}
	return nr_links >= 0 && path->is_needed && !sends;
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
	}
	return standing;
}

/* TCP asks less and less often, and a firewall may have forgotten it. */
static const char *judge_links(struct path *path, int nr_links)
{
	const char *why = NULL;
	int j;

	for (j = 0; j < nr_links; j++) {
		if (!links[j].stands || !reach_is_same(&links[j].peer, &path->addr))
			continue;
		/* TCP finds a smaller size by itself, if it has the time. */
		if (path->reach == REACH_SMALL)
			return watch_why(path);
		if (!links[j].full)
			turn_want(&path->turn);
		why = "the connection stood still, and is made anew";
	}
	return why;
}

static void note(struct path *path, const char *why)
{
	uint64_t now = now_ms();

	if (why)
		path->last_ms = now;
	/* No node has to go for a path that the first turn may mend. */
	if (path->reach == REACH_ALL && path->turn.state != TURN_NONE && !path->had_turn)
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
	path->broken = why;
	path->since_ms = now;
	path->had_turn = false;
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

void watch_judge(struct path *paths, size_t nr, size_t local, uint64_t who)
{
	int nr_links = find_links(paths[local].addr.ss_family);
	struct path *path;
	const char *why;

	for (path = paths; path < paths + nr; path++) {
		if (!(who & BIT(path - paths)))
			continue;
		why = path->reach == REACH_NOT ? watch_why(path) : judge_links(path, nr_links);
		note(path, why);
		if (why || !is_stuck(path, nr_links))
			path->missed = 0;
		else if (is_to_wake(path))
			turn_want(&path->turn);
	}
}

/* The DLM connects anew when any connection with that node breaks. False: there is none. */
static bool end_links(const struct path *path, int nr_links)
{
	const struct link *link;
	bool any = false;

	for (link = links; link < links + nr_links; link++) {
		if (!reach_is_same(&link->peer, &path->addr))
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
