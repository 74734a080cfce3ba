// SPDX-License-Identifier: GPL-2.0-only
/* Detection, diagnosis and repair of broken links between the DLMs of two nodes. */
#include <errno.h>
#include <string.h>
#include <syslog.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "errors.h"
#include "link_monitor.h"
#include "partition.h"
#include "tcp_conn.h"

/* Timeout of a connection test, long enough to tolerate a peer that stalls briefly. */
#define CONNECT_TIMEOUT_MS	2000
#define RECOVERED_MS		5000
/* How long to wait for late probe replies. Real-time load can delay a peer by a second. */
#define LATE_MS		200
#define LATE_THOROUGH_MS 1200
/* Packet loss thresholds, in percent of round trips. */
#define LOSS_SIGNIFICANT 3
#define LOSS_SEVERE	15

static bool has_address = true;
static struct tcp_conn conns[TCP_CONNS_MAX];

void links_test_tcp_connect(struct link *links, size_t nr, size_t local, uint64_t targets)
{
	struct reach_node nodes[REACH_MAX];
	size_t i, nr_tried = 0;
	int err;

	for (i = 0; i < nr; i++)
		if (targets & BIT(i))
			nodes[nr_tried++].addr = links[i].addr;
	err = tcp_probe_reachability(&links[local].addr, nodes, nr_tried, CONNECT_TIMEOUT_MS);
	has_address = err != -EADDRNOTAVAIL;
	for (i = 0, nr_tried = 0; i < nr; i++)
		if (targets & BIT(i))
			links[i].reach = err && has_address ? REACH_ALL : nodes[nr_tried++].reach;
}

bool link_has_severe_loss(const struct link *link)
{
	return link->loss >= LOSS_SEVERE;
}

void links_probe(struct link *links, size_t nr, size_t local, struct reference_nodes *ref_nodes,
		 bool thorough)
{
	struct reach_node nodes[REACH_MAX], *node = nodes;
	uint64_t to_try = 0;
	size_t i;

	for (i = 0; i < nr; i++)
		if (i != local)
			node++->addr = links[i].addr;
	if (ref_nodes->nr > REACH_MAX - nr)
		ref_nodes->nr = REACH_MAX - nr;
	memcpy(node, ref_nodes->nodes, ref_nodes->nr * sizeof(*node));
	tcp_probe_packet_loss(&links[local].addr, nodes, nr - 1 + ref_nodes->nr,
			      thorough ? LATE_THOROUGH_MS : LATE_MS);
	memcpy(ref_nodes->nodes, node, ref_nodes->nr * sizeof(*node));

	for (i = 0, node = nodes; i < nr; i++) {
		if (i == local)
			continue;
		links[i].loss = node++->loss;
		/* Skip the connection test, which is slow and unreliable under severe loss. */
		if (link_has_severe_loss(&links[i]))
			links[i].reach = REACH_ALL;
		else
			to_try |= BIT(i);
	}
	links_test_tcp_connect(links, nr, local, to_try);
}

const char *link_describe_probe_error(const struct link *link)
{
	if (link_has_severe_loss(link))
		return "heavy packet loss: check the cables, switch ports and network cards";
	if (!has_address)
		return "this node no longer has the address that its DLM uses";
	return link->reach == REACH_NONE ?
	       "no response: check the firewalls on and between both nodes" :
	       "full-size packets are lost: check that the MTU is the same everywhere";
}

static int dump_conns(const struct link *links, size_t nr_links)
{
	struct sockaddr_storage peers[REACH_MAX];
	static bool failed;
	int nr;

	for (size_t i = 0; i < nr_links; i++)
		peers[i] = links[i].addr;
	nr = tcp_conns_dump(peers, nr_links, conns, TCP_CONNS_MAX);
	if (nr < 0 && !failed)
		log_text(LOG_WARNING, "cannot monitor the DLM's connections: %s",
			 nr == -E2BIG ? "too many connections; see \"ss -tn\"" :
					"load the tcp_diag module");
	failed = nr < 0;
	return nr;
}

/*
 * Return true if a connection on @link is stalled, or if a local lockspace needs the peer but the
 * DLM is known to have no connection for sending to that peer.
 */
static bool link_is_stalled_or_unconnected(const struct link *link, int nr_conns)
{
	bool can_send = false;
	int j;

	for (j = 0; j < nr_conns; j++) {
		if (!ip_address_equal(&conns[j].peer, &link->addr))
			continue;
		if (conns[j].stalled)
			return true;
		can_send |= conns[j].used_for_tx;
	}
	return nr_conns >= 0 && link->is_needed && !can_send;
}

static bool link_is_retransmitting(const struct link *link, int nr_conns)
{
	for (int j = 0; j < nr_conns; j++)
		if (conns[j].retransmitting && ip_address_equal(&conns[j].peer, &link->addr))
			return true;
	return false;
}

static bool link_has_working_conn(const struct link *link, int nr_conns)
{
	return has_address && link->is_needed && nr_conns > 0 &&
	       !link_is_stalled_or_unconnected(link, nr_conns) &&
	       !link_is_retransmitting(link, nr_conns);
}

uint64_t links_find_stalled(struct link *links, size_t nr)
{
	int nr_conns = dump_conns(links, nr);
	uint64_t stalled = 0;
	size_t i;

	for (i = 0; i < nr; i++) {
		if (links[i].addr_is_stale)
			continue;
		if (link_is_stalled_or_unconnected(&links[i], nr_conns))
			stalled |= BIT(i);
		else
			links[i].missed = 0;
		if (link_is_retransmitting(&links[i], nr_conns))
			stalled |= BIT(i);
	}
	return stalled;
}

/*
 * Diagnose a stalled connection on @link, and request the link's reset token if resetting the
 * connection could help. Returns the reason for the stall, or NULL if there is no stall.
 */
static const char *link_diagnose_stall(struct link *link, int nr_conns)
{
	const char *reason = NULL;
	int j;

	for (j = 0; j < nr_conns; j++) {
		if (!conns[j].stalled || !ip_address_equal(&conns[j].peer, &link->addr))
			continue;
		/*
		 * If only large packets are lost, do not reset the connection: TCP will shrink its
		 * segments.
		 */
		if (link->reach == REACH_SMALL)
			return link_describe_probe_error(link);
		link->zero_window = conns[j].zero_window;
		if (link->zero_window)
			return "the DLM on that node is not reading its messages";
		if (!conns[j].sndbuf_full)
			link_token_request(&link->token);
		reason = "the connection has stalled; reconnecting";
	}
	return reason;
}

static bool link_has_network_fault(const struct link *link)
{
	return link->reach != REACH_ALL || link->loss >= LOSS_SIGNIFICANT;
}

static void link_update_fault_state(struct link *link, const char *reason)
{
	bool network_ok = !link_has_network_fault(link);
	uint64_t now = now_ms();

	/* Restart the eviction timeout after a gap in monitoring, such as a loss of quorum. */
	if (reason && now - link->last_ms > 2 * RECOVERED_MS)
		link->since_ms = now;
	if (reason)
		link->last_ms = now;
	link->fault_is_current = reason;
	/*
	 * If the network is healthy, a connection reset may repair the link. Start the eviction
	 * timeout only after that reset has been tried.
	 */
	if (network_ok && link->token.state != TOKEN_NONE && !link->token_used)
		link->since_ms = link->last_ms;
	/* Wait before reporting the link as repaired: the new connection may stall too. */
	if (reason == link->fault || (!reason && now - link->last_ms < RECOVERED_MS))
		return;
	if (reason)
		log_kmsg_error("filesystems are waiting for TCP port %d of node %u (%s): %s",
			       REACH_PORT, link->nodeid, link->host, reason);
	else
		log_text(LOG_NOTICE, "TCP port %d of node %u (%s) is reachable again",
			 REACH_PORT, link->nodeid, link->host);
	/*
	 * Restart the eviction timeout, unless the link was already broken and the network is still
	 * faulty.
	 */
	if (!link->fault || network_ok) {
		link->since_ms = now;
		link->token_used = false;
	}
	link->fault = reason;
}

/*
 * Return true if at least two consecutive checks found no DLM connection on @link. A single such
 * check does not indicate a fault.
 */
static bool link_conn_is_missing(const struct link *link)
{
	return link->missed > 1;
}

/*
 * Count a check that found no connection. Returns true if the caller should trigger a reconnect.
 *
 * The attempts back off exponentially, because a missing connection can be normal: newer kernels
 * connect only when they have data to send.
 */
static bool link_count_missing_conn(struct link *link)
{
	if (++link->missed == 2)
		log_text(LOG_NOTICE,
			 "the DLM has no connection to node %u (%s); triggering a reconnect",
			 link->nodeid, link->host);
	return link_conn_is_missing(link) && !(link->missed & (link->missed - 1));
}

void links_update_fault_state(struct link *links, size_t nr, size_t local, bool loss_delays_dlm)
{
	int nr_conns = dump_conns(links, nr);
	struct link *link;
	const char *reason;

	for (link = links; link < links + nr; link++) {
		bool severe = link_has_severe_loss(link);

		if (link == &links[local] || link->addr_is_stale)
			continue;
		link->zero_window = false;
		/*
		 * A failed probe is harmless while the DLM has a working connection: a firewall may
		 * drop only new connections.
		 */
		if (link->reach == REACH_NONE && !link_has_working_conn(link, nr_conns))
			reason = link_describe_probe_error(link);
		else
			reason = link_diagnose_stall(link, nr_conns);
		link->delayed_by_loss = severe &&
					(reason || link_is_retransmitting(link, nr_conns));
		/*
		 * Packet loss stalls one connection after another, and the delays add up. So while
		 * severe loss on any link delays the DLM, treat all links with severe loss as
		 * broken.
		 */
		link_update_fault_state(link, link->delayed_by_loss || (severe && loss_delays_dlm) ?
					      link_describe_probe_error(link) : reason);
		if (reason || !link_is_stalled_or_unconnected(link, nr_conns))
			link->missed = 0;
		else if (link_count_missing_conn(link))
			link_token_request(&link->token);
	}
}

uint64_t link_fault_duration_ms(const struct link *link)
{
	return link->fault_is_current ? link->last_ms - link->since_ms : 0;
}

uint64_t links_find_lossy(const struct link *links, size_t nr, size_t local)
{
	uint64_t lossy = 0;

	for (size_t i = 0; i < nr; i++)
		if (i != local && links[i].loss >= LOSS_SIGNIFICANT)
			lossy |= BIT(i);
	return lossy;
}

/*
 * If at least one link works, blame the peers on the faulty links. If there are several links and
 * all are faulty, blame the local node. Always blame a peer that advertises a zero TCP window.
 */
uint64_t links_find_suspect_nodes(const struct link *links, size_t nr, size_t local,
				  const struct reference_nodes *ref_nodes)
{
	uint64_t faulty = 0, not_reading = 0;
	unsigned int good = 0, bad = 0;
	size_t i;

	for (i = 0; i < nr; i++) {
		if (i == local)
			continue;
		if (links[i].zero_window)
			not_reading |= BIT(i);
		if (link_has_network_fault(&links[i])) {
			faulty |= BIT(i);
			bad++;
		} else {
			good++;
		}
	}
	for (i = 0; i < ref_nodes->nr; i++) {
		if (ref_nodes->nodes[i].loss >= LOSS_SIGNIFICANT)
			bad++;
		else if (ref_nodes->nodes[i].loss != REACH_LOSS_UNKNOWN)
			good++;
	}
	if (good)
		return not_reading | faulty;
	return not_reading | (bad > 1 ? BIT(local) : 0);
}

/* Reset the unusable connections to the peer. Returns false if there is no connection at all. */
static bool link_reset_conns(const struct link *link, int nr_conns)
{
	const struct tcp_conn *conn;
	bool any = false;

	for (conn = conns; conn < conns + nr_conns; conn++) {
		if (!ip_address_equal(&conn->peer, &link->addr))
			continue;
		if (conn->stalled ? !conn->sndbuf_full && link->reach == REACH_ALL :
				    link_conn_is_missing(link))
			tcp_conn_reset(conn);
		any = true;
	}
	return any;
}

void links_reconnect(struct link *links, size_t nr, size_t local)
{
	struct sockaddr_storage peers[REACH_MAX];
	size_t nr_peers = 0;
	struct link *link;
	int nr_conns;

	for (link = links; link < links + nr; link++) {
		if (!link_token_try_use(&link->token, now_ms()))
			continue;
		link->token_used = true;
		/* Check again, because a reset by the peer may have repaired the link. */
		nr_conns = dump_conns(links, nr);
		if (link_is_stalled_or_unconnected(link, nr_conns) &&
		    !link_reset_conns(link, nr_conns) && link_conn_is_missing(link))
			peers[nr_peers++] = link->addr;
	}
	if (nr_peers)
		tcp_trigger_reconnect(&links[local].addr, peers, nr_peers);
}
