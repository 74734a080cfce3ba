// SPDX-License-Identifier: GPL-2.0-only
/* Probes of the other nodes. They run in threads, which use neither netlink nor the name cache. */
#include <signal.h>
#include "lib/cluster/corosync_conf.h"
#include "lib/cluster/links.h"
#include "lib/sys/file.h"
#include "vcsctl/interface.h"
#include "inspect.h"

#define DLM_PROBE_MS		2000	/* allows for a briefly stalled peer */
#define LINK_PORT_PROBE_MS	200
#define DISCARD_PORT		9

static void task_start(struct task *task, void *(*run)(void *arg), void *arg)
{
	sigset_t all, old;

	/* Leave signals to the main thread, which runs the fence agents. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	task->is_running = !pthread_create(&task->thread, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (!task->is_running)
		run(arg);
}

static void task_wait(struct task *task)
{
	if (task->is_running)
		pthread_join(task->thread, NULL);
	task->is_running = false;
}

/* Find the route's MTU, and send a byte to the heartbeat port. An ICMP error shows it closed. */
static void probe_route(struct peer_probe *peer)
{
	struct sockaddr_storage to = link_addr_to_sockaddr(peer->node->links);
	bool is_ipv4 = to.ss_family == AF_INET;
	socklen_t len = sizeof(peer->mtu);

	/* The port is at the same place for IPv6. */
	((struct sockaddr_in *)&to)->sin_port = htons(peer->port ?: DISCARD_PORT);
	peer->udp = socket(to.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (connect(peer->udp, (struct sockaddr *)&to, sizeof(to)) ||
	    getsockopt(peer->udp, is_ipv4 ? IPPROTO_IP : IPPROTO_IPV6, is_ipv4 ? IP_MTU : IPV6_MTU,
		       &peer->mtu, &len))
		peer->mtu = 0;
	else if (peer->port)
		send(peer->udp, "", 1, 0);
}

static void *probe_peers(void *arg)
{
	struct inspection *in = arg;
	autofree struct icmp_probe *pings = or_abort(calloc(in->peers.nr + 1, sizeof(*pings)));
	struct peer_probe *peers = in->peers.at;

	for (size_t i = 0; i < in->peers.nr; i++) {
		probe_route(&peers[i]);
		pings[i].addr = peers[i].node->links[0];
		pings[i].size = peers[i].mtu ? ICMP_PING_BYTES : 0;
	}
	in->ping_error = icmp_probe_all(pings, in->peers.nr);
	for (size_t i = 0; i < in->peers.nr; i++) {
		peers[i].replies = pings[i].replied;
		peers[i].clock_offset_ms = pings[i].clock_offset_ms;
		pings[i].size = pings[i].replied ? peers[i].mtu : 0;
		pings[i].replied = false;
	}
	in->ping_error = in->ping_error ?: icmp_probe_all(pings, in->peers.nr);
	for (size_t i = 0; i < in->peers.nr; i++)
		peers[i].replies_at_mtu = pings[i].replied;
	return NULL;
}

void inspect_peers(const struct snapshot *s)
{
	char byte;

	task_wait(&s->inspection->pings);
	for_each(peer, s->inspection->peers) {
		autoclose int udp = peer->udp;

		peer->port_is_closed = recv(udp, &byte, 1, MSG_DONTWAIT) < 0 &&
				       errno == ECONNREFUSED;
	}
}

static void *probe_link(void *arg)
{
	struct link_probe *link = arg;
	struct sockaddr_storage from = link_addr_to_sockaddr(&link->local);
	struct reach_node node = { .addr = link_addr_to_sockaddr(&link->peer) };

	link->ping = icmp_probe_address(&link->peer, ICMP_PING_BYTES);
	link->blocks_port = link->tests_port &&
			    !tcp_probe_reachability(&from, &node, 1, LINK_PORT_PROBE_MS) &&
			    !node.responds;
	return NULL;
}

static bool has_redundant_links(const struct snapshot *s)
{
	conf_for_each_node(node, &s->conf)
		for (int link = 1; link < VCS_LINKS_MAX; link++)
			if (node->links[link].family && s->conf.nr_nodes > 1)
				return true;
	return false;
}

/* Probe each link that delivers heartbeats. The two-way test of the DLM's port covers link 0. */
static void start_link_probes(const struct snapshot *s, bool has_dlm)
{
	struct inspection *in = s->inspection;

	for_each(node, s->nodes)
		for (int link = 0; link < VCS_LINKS_MAX; link++) {
			const struct dlm_link *dlm = snapshot_dlm_link(s, node->nodeid, link);

			if (node->listed.link_states[link] != VCS_LINK_UP)
				continue;
			*list_add(in->links) = (struct link_probe){
				.nodeid = node->nodeid, .number = link,
				.local = in->self->links[link], .peer = node->listed.links[link],
				.tests_port = has_dlm && link && !node->is_witness &&
					      !dlm_link_is(dlm, DLM_LINK_BLOCKED),
			};
		}
	for_each(link, in->links)
		task_start(&link->task, probe_link, link);
}

static void inspect_interfaces(struct inspection *in)
{
	struct link_interface interfaces[VCS_LINKS_MAX];
	bool found[VCS_LINKS_MAX];

	for (int link = 0; link < VCS_LINKS_MAX; link++) {
		struct link_fault fault = { .number = link };

		found[link] = link_interface_find(&interfaces[link], &in->self->links[link]);
		if (in->self->links[link].family && !found[link])
			*list_add(in->link_faults) = fault;
		for (; found[link] && fault.other < link; fault.other++)
			if (found[fault.other] &&
			    interfaces_overlap(interfaces[fault.other].name, interfaces[link].name,
					       fault.interface))
				*list_add(in->link_faults) = fault;
	}
	/*
	 * Linux answers ARP requests for any local address on any interface, so both links still
	 * work if a node's cables are swapped. Each round trip then depends on both switches.
	 */
	for_each(link, in->links) {
		const struct link_interface *own = &interfaces[link->number];

		task_wait(&link->task);
		if (link->ping.replied && link->ping.ifindex && found[link->number] &&
		    link_subnet_contains(own, &link->peer) &&
		    link->ping.ifindex != if_nametoindex(own->name) &&
		    !if_indextoname(link->ping.ifindex, link->wrong_interface))
			strcpy(link->wrong_interface, "?");
	}
}

void inspect_links(const struct snapshot *s)
{
	auto_release(fclose) FILE *corosync = fopen(COROSYNC_CONF_PATH, "re");
	struct inspection *in = s->inspection;
	struct link_interface interface;
	char advice[BOND_ADVICE_MAX];
	int nr_links = 0;

	in->corosync_has_standby_links = corosync && !strcmp(s->cluster.provider, "userbridge") &&
					 corosync_conf_has_standby_links(corosync);
	if (s->conf.nr_nodes < 2)
		return;
	for_each_of(link, in->self->links)
		nr_links += !!link->family;
	if (nr_links == 1 && link_interface_find(&interface, in->self->links) &&
	    bond_failover_is_too_slow(interface.name,
				      s->cluster.failure_timeout_ms ?: default_failure_timeout_ms(),
				      advice))
		in->slow_bond = copy_string(advice);
	if (has_redundant_links(s))
		inspect_interfaces(in);
}

/* A refused connection counts as a response: the DLM listens only while it has a lockspace. */
static void *probe_dlm_outbound(void *arg)
{
	struct inspection *in = arg;

	in->dlm_error = tcp_probe_reachability(&in->dlm.local_addr, in->dlm.nodes, in->dlm.nr,
					       DLM_PROBE_MS);
	return NULL;
}

static void *probe_dlm_inbound(void *probe)
{
	dlm_probe_test_inbound(probe, DLM_PROBE_MS);
	return NULL;
}

void inspect_dlm_port(const struct snapshot *s)
{
	task_wait(&s->inspection->dlm_outbound);
	task_wait(&s->inspection->dlm_inbound);
}

static void *query_digests(void *arg)
{
	struct inspection *in = arg;

	in->digest_error = digest_exchange_query(&in->exchange);
	return NULL;
}

void inspect_digests(const struct snapshot *s)
{
	struct digest_exchange *exchange = &s->inspection->exchange;

	task_wait(&s->inspection->digests);
	for_each_in(peer, exchange->peers, exchange->nr)
		if (peer->nodeid == exchange->local) {
			config_digest_compute(&peer->digest, &s->conf, true);
			peer->replied = true;
		}
}

void inspection_start(struct snapshot *s, const struct cluster_node *self)
{
	struct inspection *in = or_abort(calloc(1, sizeof(*in)));
	struct vcs_client *client = s->cluster.state == VCS_CLUSTER_LEFT ? NULL : s->ctl->client;
	bool has_dlm = file_exists("/sys/kernel/dlm"), is_cman = !strcmp(s->conf.provider, "cman");

	s->inspection = in;
	in->self = self;
	conf_for_each_node(node, &s->conf)
		if (node->nodeid != self->nodeid)
			*list_add(in->peers) = (struct peer_probe){
				.node = node,
				.port = !is_cman ? 0 : node->port ?: conf_port(&s->conf),
			};
	task_start(&in->pings, probe_peers, in);
	in->has_dlm_probe = client && has_dlm && dlm_probe_init(&in->dlm, client, s->name);
	if (in->has_dlm_probe) {
		task_start(&in->dlm_outbound, probe_dlm_outbound, in);
		task_start(&in->dlm_inbound, probe_dlm_inbound, &in->dlm);
	}
	in->has_digests = client || self;
	if (in->has_digests) {
		digest_exchange_init(&in->exchange, client, &s->conf, self ? self->nodeid : 0);
		task_start(&in->digests, query_digests, in);
	}
	if (client && has_redundant_links(s))
		start_link_probes(s, has_dlm);
}
