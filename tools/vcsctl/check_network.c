// SPDX-License-Identifier: GPL-2.0-only
/*
 * Network checks. Each peer is pinged with a small packet and with one of the route's full MTU. It
 * is also sent one byte on the heartbeat port, which returns an ICMP error if the port is closed.
 * The cluster does not need synchronized clocks, but comparing logs does.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "absent.h"
#include "check.h"
#include "icmp.h"

#define SMALL		100
#define SAME_MS		2000

struct way {
	int mtu;		/* of the route to the node; 0 if there is no route */
	int port;		/* heartbeat port; 0 unless the provider is cman */
	int udp;		/* socket connected to @port */
	bool asked;
	char *absent;		/* why it is not a member; NULL if it is one, or if unknown */
	bool mistake;		/* absent because of a configuration mismatch */
	bool left;		/* absent because it left cleanly */
};

struct ways {
	struct check *check;
	/* Arrays parallel to conf->nodes. */
	struct way *list;
	struct icmp_node *small, *large;
};

static int port_of(const struct conf *conf, const struct conf_node *node)
{
	return strcmp(conf->provider, "cman") ? 0 : node->port ?: conf_port(conf);
}

static void open_way(struct way *way, const struct conf_node *node)
{
	in_port_t port = htons(way->port ?: 9);
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_port = port,
				    .sin6_addr = node->addr };
	struct sockaddr_in in = { .sin_family = AF_INET, .sin_port = port };
	bool is_4 = node->family == AF_INET;
	socklen_t len = sizeof(int);

	memcpy(&in.sin_addr, &node->addr, sizeof(in.sin_addr));
	way->udp = socket(node->family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (way->udp < 0)
		return;
	if (connect(way->udp, is_4 ? (void *)&in : (void *)&in6,
		    is_4 ? sizeof(in) : sizeof(in6)) ||
	    getsockopt(way->udp, is_4 ? IPPROTO_IP : IPPROTO_IPV6,
		       is_4 ? IP_MTU : IPV6_MTU, &way->mtu, &len))
		way->mtu = 0;
	else if (way->port)
		way->asked = write(way->udp, "", 1) == 1;
}

static void note_absent(void *arg, const struct conf_node *node,
			const char *code, const char *why)
{
	struct ways *ways = arg;
	struct way *way = &ways->list[node - ways->check->conf->nodes];

	if (!why)
		return;
	way->absent = strdup(why);
	way->mistake = !strcmp(code, "refused");
	way->left = !strcmp(code, "member-left");
}

/* A firewall that rejects the packet looks the same as a closed port. */
static bool nobody_listens(const struct way *way)
{
	char byte;

	return way->asked && recv(way->udp, &byte, 1, MSG_DONTWAIT) < 0 &&
	       errno == ECONNREFUSED;
}

/* Report a node that responds to ping but is not a member. */
static void judge_absent(struct check *check, const struct way *way,
			 const char *name, const char *address)
{
	char start[100] = "", port[100] = "";

	if (!way->mistake)
		snprintf(start, sizeof(start), "; run \"systemctl start vcs@%s\" on that node",
			 check->conf->cluster);
	if (way->port && !way->mistake && !way->left && !nobody_listens(way))
		snprintf(port, sizeof(port),
			 ", and if that hangs, open UDP port %d on both nodes",
			 way->port);
	/* Until the cluster forms there are no members, so this node may be working fine. */
	if (*port && !way->absent && !vcs_json_int(check->cluster, "nr_members"))
		check_say(check, CHECK_LOOK, name,
			  "%s is reachable; if the state line above reports it missing, open UDP port %d on both nodes",
			  address, way->port);
	else
		check_say(check, CHECK_BAD, name, "%s is reachable, but is not a member: %s%s%s",
			  address, way->absent ?: "no heartbeats received", start, port);
}

static bool is_member(struct check *check, const struct conf_node *node)
{
	json_t *member = vcsctl_member(check->ctl, check->conf->cluster, node->nodeid);
	bool yes = member && strcmp(vcs_json_str(member, "node_state"), "suspect");

	json_decref(member);
	return yes;
}

static void judge_clock(struct check *check, const char *name, int32_t ahead_ms)
{
	char text[32];

	if (ahead_ms == ICMP_NO_TIME || abs(ahead_ms) < SAME_MS)
		return;
	check_say(check, CHECK_BAD, "clock",
		  "the clock of %s is %s %s the local clock; synchronize both with chrony",
		  name, age_text(abs(ahead_ms), text, sizeof(text)),
		  ahead_ms < 0 ? "behind" : "ahead of");
}

static void judge(const struct ways *ways, size_t i)
{
	struct check *check = ways->check;
	const struct conf_node *node = &check->conf->nodes[i];
	const struct way *way = &ways->list[i];
	const char *name = check_node_name(node);
	char address[INET6_ADDRSTRLEN];

	conf_address(node->family, &node->addr, address, sizeof(address));
	if (!way->mtu)
		check_say(check, CHECK_BAD, name,
			  "no route to %s; see \"ip route get %s\"",
			  address, address);
	else if (!ways->small[i].answers)
		check_say(check, CHECK_LOOK, name,
			  "%s does not respond to ping: %s", address, way->absent ?:
			  "the host is down, the address is wrong, or a firewall blocks it");
	else if (!ways->large[i].answers)
		check_say(check, CHECK_BAD, name,
			  "%s is reachable, but not with packets of the local MTU, %d bytes; set the same MTU on every node and switch",
			  address, way->mtu);
	else if (check->cluster && !is_member(check, node))
		judge_absent(check, way, name, address);
	else
		check_say(check, CHECK_OK, name, "%s is reachable, MTU %d", address,
			  way->mtu);
	judge_clock(check, name, ways->small[i].ahead_ms);
}

/* Returns 0, or a negative errno if the probes could not be sent. */
static int ask(struct ways *ways)
{
	const struct conf *conf = ways->check->conf;
	size_t i;
	int err;

	for (i = 0; i < conf->nr_nodes; i++) {
		if (&conf->nodes[i] == ways->check->self)
			continue;
		ways->list[i].port = port_of(conf, &conf->nodes[i]);
		open_way(&ways->list[i], &conf->nodes[i]);
		ways->small[i].size = ways->list[i].mtu ? SMALL : 0;
	}
	err = icmp_ask(conf, ways->small);
	for (i = 0; i < conf->nr_nodes; i++)
		ways->large[i].size = ways->small[i].answers ? ways->list[i].mtu : 0;
	return err ?: icmp_ask(conf, ways->large);
}

void check_network(struct check *check)
{
	const struct conf *conf = check->conf;
	struct ways ways = {
		.check = check,
		.list = calloc(conf->nr_nodes + 1, sizeof(*ways.list)),
		.small = calloc(conf->nr_nodes + 1, sizeof(*ways.small)),
		.large = calloc(conf->nr_nodes + 1, sizeof(*ways.large)),
	};
	size_t i;
	int err;

	if (!ways.list || !ways.small || !ways.large)
		exit(vcsctl_fail(VCSCTL_ERROR, "out of memory"));
	err = ask(&ways);
	if (err)
		check_say(check, CHECK_LOOK, "network", "not tested: %s%s",
			  strerror(-err), err == -EPERM ? "; run as root" : "");
	if (check->cluster && !err)
		absent_nodes(check->ctl, check->cluster, conf, note_absent, &ways);
	for (i = 0; i < conf->nr_nodes; i++) {
		if (&conf->nodes[i] == check->self)
			continue;
		if (!err)
			judge(&ways, i);
		close(ways.list[i].udp);
		free(ways.list[i].absent);
	}
	free(ways.large);
	free(ways.small);
	free(ways.list);
}
