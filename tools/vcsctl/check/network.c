// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: the network. Each peer gets a small ping and a ping of the full route MTU. A
 * one-byte UDP packet is also sent to the peer's heartbeat port; an ICMP error shows that the port
 * is closed. Clock offsets are also checked, although they matter only for comparing logs.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/probe.h"
#include "vcsctl/status/status.h"
#include "check.h"

#define SMALL_PING_BYTES	100
#define CLOCK_SKEW_MAX_MS	2000

struct peer_link {
	/* The MTU of the route to the node, or 0 if there is no route. */
	int mtu;
	/* The node's UDP port for heartbeats, or 0 if the provider is not cman. */
	int port;
	int udp;		/* socket connected to @port */
	bool udp_sent;
	/* Why the node is not a member. NULL if it is a member, or if the reason is unknown. */
	char *absence_reason;
	bool refused;		/* the node's join was refused: configuration mismatch */
	bool left;		/* the node left the cluster cleanly */
};

struct network_check {
	struct check *check;
	struct background task;
	int err;		/* a negative errno if the probes could not be sent */
	/* Probe results. Each array has one entry per node, in the order of conf->nodes. */
	struct peer_link *links;
	struct icmp_probe *small, *large;
};

static int node_heartbeat_port(const struct conf *conf, const struct cluster_node *node)
{
	return strcmp(conf->provider, "cman") ? 0 : node->port ?: conf_port(conf);
}

static void peer_probe_mtu_and_port(struct peer_link *link, const struct cluster_node *node)
{
	in_port_t port = htons(link->port ?: 9);
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_port = port,
				    .sin6_addr = node->addr };
	struct sockaddr_in in = { .sin_family = AF_INET, .sin_port = port };
	bool is_ipv4 = node->family == AF_INET;
	socklen_t len = sizeof(int);

	memcpy(&in.sin_addr, &node->addr, sizeof(in.sin_addr));
	link->udp = socket(node->family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (link->udp < 0)
		return;
	if (connect(link->udp, is_ipv4 ? (void *)&in : (void *)&in6,
		    is_ipv4 ? sizeof(in) : sizeof(in6)) ||
	    getsockopt(link->udp, is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6,
		       is_ipv4 ? IP_MTU : IPV6_MTU, &link->mtu, &len))
		link->mtu = 0;
	else if (link->port)
		link->udp_sent = write(link->udp, "", 1) == 1;
}

static void peer_set_absence_reason(void *arg, const struct cluster_node *node,
				    const char *code, const char *reason)
{
	struct network_check *net = arg;
	struct peer_link *link = &net->links[node - net->check->conf->nodes];

	if (!reason)
		return;
	link->absence_reason = strdup(reason);
	link->refused = !strcmp(code, "refused");
	link->left = !strcmp(code, "member-left");
}

/*
 * Returns true if the UDP probe of the node's heartbeat port was refused, because the port is
 * closed or a firewall rejected the packet.
 */
static bool peer_port_is_closed(const struct peer_link *link)
{
	char byte;

	return link->udp_sent && recv(link->udp, &byte, 1, MSG_DONTWAIT) < 0 &&
	       errno == ECONNREFUSED;
}

static bool node_is_being_removed(struct check *check, uint32_t nodeid)
{
	const struct cluster_node *node;
	struct nodelist nodelist;
	bool removed;

	nodelist_get(check->ctl, check->conf->cluster, &nodelist);
	node = nodelist_find(&nodelist, nodeid);
	removed = node && node->state == VCS_NODELIST_REMOVED;
	nodelist_free(&nodelist);
	return removed;
}

/* Report a node that responds to ping but is not a member. */
static void report_absent_node(struct check *check, const struct peer_link *link,
			       const char *name, const char *address)
{
	bool port_is_closed = peer_port_is_closed(link);
	char start[100] = "", port[100] = "";

	/* Suggest starting vcs@ on the node, unless a refused join shows that vcs@ is running. */
	if (!link->refused || port_is_closed)
		snprintf(start, sizeof(start), "; run \"systemctl start vcs@%s\" on that node",
			 check->conf->cluster);
	if (link->port && !link->refused && !link->left && !port_is_closed)
		snprintf(port, sizeof(port),
			 ". If the node still does not join, open UDP port %d on both nodes",
			 link->port);
	/* Before the cluster has formed, even a healthy node is not a member, so only warn. */
	if (*port && !link->absence_reason && !vcs_json_int(check->cluster, "nr_members"))
		check_report(check, CHECK_WARN, name,
			     "%s is reachable; if the cluster service is running there but the node is still listed as missing in \"vcsctl status\", open UDP port %d on both nodes",
			     address, link->port);
	else
		check_report(check, CHECK_FAIL, name,
			     "%s is reachable, but is not a member: %s%s%s", address,
			     link->absence_reason ?: "no heartbeats received", start, port);
}

static bool node_is_live_member(struct check *check, const struct cluster_node *node)
{
	json_t *member = vcsctl_get_member(check->ctl, check->conf->cluster, node->nodeid);
	bool live = member && strcmp(vcs_json_str(member, "node_state"), "suspect");

	json_decref(member);
	return live;
}

/* Report a large clock offset. ICMP timestamps have no date, so a wrong date is not detected. */
static void check_clock_offset(struct check *check, const char *name, int32_t offset_ms)
{
	char text[32];

	if (offset_ms == ICMP_NO_TIME || abs(offset_ms) < CLOCK_SKEW_MAX_MS)
		return;
	check_report(check, CHECK_FAIL, "clock",
		     "the clock of %s is %s %s the local clock; synchronize both with chrony",
		     name, age_text(abs(offset_ms), text, sizeof(text)),
		     offset_ms < 0 ? "behind" : "ahead of");
}

/*
 * Returns advice on how to form a two-node cluster without a peer that does not respond to ping, or
 * "" if the advice does not apply.
 *
 * No advice is given if the peer has sent cluster packets, because the peer may then be running
 * behind a firewall that drops ping.
 */
static const char *unreachable_node_advice(const struct check *check, const struct peer_link *link)
{
	if (check->conf->nr_nodes != 2 || !cluster_in_state(check->cluster, "joining") ||
	    link->absence_reason)
		return "";
	return ". To start without a node that is powered off, see \"vcsctl fence confirm -h\"";
}

static void check_peer_connectivity(const struct network_check *net, size_t i)
{
	struct check *check = net->check;
	const struct cluster_node *node = &check->conf->nodes[i];
	const struct peer_link *link = &net->links[i];
	const char *name = node_label_for_report(check, node->nodeid);
	char address[INET6_ADDRSTRLEN];

	conf_format_address(node->family, &node->addr, address, sizeof(address));
	if (!link->mtu)
		check_report(check, CHECK_FAIL, name,
			     "no route to %s; see \"ip route get %s\"",
			     address, address);
	else if (!net->small[i].replied && check->cluster && node_is_live_member(check, node))
		check_report(check, CHECK_WARN, name,
			     "%s does not respond to ping, although the node is a member; check that link and its firewall",
			     address);
	else if (!net->small[i].replied)
		check_report(check, CHECK_WARN, name,
			     "%s does not respond to ping: %s; check that the host is on and connected%s",
			     address, link->absence_reason ?:
			     "the host is down, the address is wrong, or a firewall blocks it",
			     unreachable_node_advice(check, link));
	else if (!net->large[i].replied)
		check_report(check, CHECK_FAIL, name,
			     "%s is reachable, but not with packets of the local MTU, %d bytes; set the same MTU on every node and switch",
			     address, link->mtu);
	else if (check->cluster && !node_is_live_member(check, node) &&
		 !node_is_being_removed(check, node->nodeid))
		report_absent_node(check, link, name, address);
	else
		check_report(check, CHECK_OK, name, "%s is reachable, MTU %d", address, link->mtu);
	check_clock_offset(check, name, net->small[i].clock_offset_ms);
}

static void *network_probe(void *arg)
{
	struct network_check *net = arg;
	const struct conf *conf = net->check->conf;
	size_t i;
	int err;

	for (i = 0; i < conf->nr_nodes; i++) {
		if (&conf->nodes[i] == net->check->self)
			continue;
		net->links[i].port = node_heartbeat_port(conf, &conf->nodes[i]);
		peer_probe_mtu_and_port(&net->links[i], &conf->nodes[i]);
		net->small[i].size = net->links[i].mtu ? SMALL_PING_BYTES : 0;
	}
	err = icmp_probe_nodes(conf, net->small);
	for (i = 0; i < conf->nr_nodes; i++)
		net->large[i].size = net->small[i].replied ? net->links[i].mtu : 0;
	net->err = err ?: icmp_probe_nodes(conf, net->large);
	return NULL;
}

void start_network_probes(struct check *check)
{
	struct network_check *net = check_alloc(1, sizeof(*net));

	*net = (struct network_check){
		.check = check,
		.links = check_alloc(check->conf->nr_nodes, sizeof(*net->links)),
		.small = check_alloc(check->conf->nr_nodes, sizeof(*net->small)),
		.large = check_alloc(check->conf->nr_nodes, sizeof(*net->large)),
	};
	check->network = net;
	background_start(&net->task, network_probe, net);
}

void check_network(struct check *check)
{
	struct network_check *net = check->network;
	const struct conf *conf = check->conf;

	background_wait(&net->task);
	if (net->err)
		check_report(check, CHECK_WARN, "network", "not tested: %s%s",
			     strerror(-net->err), net->err == -EPERM ? "; run as root" : "");
	else if (check->cluster)
		nodes_walk_absent(check->ctl, check->cluster, conf, peer_set_absence_reason, net);
	for (size_t i = 0; i < conf->nr_nodes; i++) {
		if (&conf->nodes[i] == check->self)
			continue;
		if (!net->err)
			check_peer_connectivity(net, i);
		close(net->links[i].udp);
		free(net->links[i].absence_reason);
	}
	free(net->large);
	free(net->small);
	free(net->links);
	free(net);
}
