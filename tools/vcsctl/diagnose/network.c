// SPDX-License-Identifier: GPL-2.0-only
/* Rules about the other nodes, and the links to them. */
#include "lib/cluster/corosync_conf.h"
#include "rules.h"

#define CLOCK_OFFSET_MAX_MS	2000
#define BOOT_NODE	"boot %s; if it is already up, run \"vcsctl status\" there"
#define OPEN_DLM_PORT	"GFS2 needs this port, so open it in the firewall of both nodes"

static void report_untested(struct diagnosis *d, const char *what, int error)
{
	report(d, WARN, 0, "%s: %s", what, strerror(-error));
	if (error == -EPERM)
		advise(d, "run as root");
}

/* Why a node is not a member, or NULL. */
static const char *describe_absence(const struct snapshot *s, const struct log_entry *entry)
{
	if (!entry || entry->code == VCS_LOG_REFUSED)
		return entry ? describe_refusal(entry) : NULL;
	const struct fence_info *fence = snapshot_fence_of(s, entry);

	return format("%s (%s)%s", entry->text, format_time_ns(entry->time_ns).text,
		      !fence ? "" : fence_is_pending(fence) ? "; NOT fenced yet" :
		      fence->state == VCS_FENCE_FENCED ? "; fenced" : "; storage-fenced");
}

void rule_node_absent(struct diagnosis *d, const struct snapshot *s)
{
	for_each(node, s->nodes) {
		const char *label = label_of(s, node->nodeid);

		if (s->cluster.state != VCS_CLUSTER_MEMBER || node->member ||
		    node->listed.state == VCS_NODELIST_REMOVED)
			continue;
		if (node->state == NODE_STORAGE_FENCED) {
			suggest(d,
				"reboot %s, then check \"vcsctl log\" to see whether the cluster lets it rejoin",
				label);
			continue;
		}
		if (node->listed.outdated) {
			suggest(d,
				"boot %s only when it can reach this node; otherwise it might fence the members",
				label);
			continue;
		}
		suggest(d, BOOT_NODE, label);
		/* The rule "fence_pending" or "reachability" says more. */
		if (node->state == NODE_FAILED ||
		    (s->inspection && conf_node(&s->conf, node->nodeid)))
			continue;
		report(d, WARN, node->nodeid, "is not a member: %s",
		       describe_absence(s, node->absence) ?: "no heartbeats received");
		advise(d, BOOT_NODE, label);
	}
}

static void report_reachable_non_member(struct diagnosis *d, const struct snapshot *s,
					const struct peer_probe *peer,
					const struct log_entry *absence)
{
	struct address_text address = link_addr_format(peer->node->links);
	/* A refused join shows that the service is running there. */
	bool refused = absence && absence->code == VCS_LOG_REFUSED;
	bool left = absence && absence->code == VCS_LOG_MEMBER_LEFT;
	bool may_be_blocked = peer->port && !peer->port_is_closed && !refused && !left;

	/* Before the cluster has formed, even a healthy node is not a member. */
	if (may_be_blocked && !absence && !s->cluster.nr_members) {
		report(d, WARN, peer->node->nodeid, "%s is reachable", address.text);
		advise(d,
		       "if the cluster service is running there but the node is still listed as missing in \"vcsctl status\", open UDP port %d on both nodes",
		       peer->port);
		return;
	}
	report(d, FAIL, peer->node->nodeid, "%s is reachable, but is not a member: %s",
	       address.text, describe_absence(s, absence) ?: "no heartbeats received");
	if (!refused || peer->port_is_closed)
		advise(d, "run \"systemctl start vcs@%s\" on that node%s", s->name,
		       !may_be_blocked ? "" :
		       format(". If the node still does not join, open UDP port %d on both nodes",
			      peer->port));
}

static void judge_peer(struct diagnosis *d, const struct snapshot *s, const struct peer_probe *peer)
{
	struct address_text address = link_addr_format(peer->node->links);
	uint32_t nodeid = peer->node->nodeid;
	bool joined = s->cluster.state != VCS_CLUSTER_LEFT;
	const struct member_info *member = joined ? find_member(s->members, nodeid) : NULL;
	const struct node_status *node = joined ? snapshot_node(s, nodeid) : NULL;
	const struct log_entry *absence = node ? node->absence : NULL;
	bool is_live = member && member->state != VCS_NODE_SUSPECT;

	if (!peer->mtu) {
		report(d, FAIL, nodeid, "no route to %s", address.text);
		advise(d, "see \"ip route get %s\"", address.text);
	} else if (!peer->replies && is_live) {
		report(d, WARN, nodeid,
		       "%s does not respond to ping, although the node is a member",
		       address.text);
		advise(d, "check that link and its firewall");
	} else if (!peer->replies) {
		/* A peer that has sent cluster packets may just be dropping pings. */
		bool may_be_off = s->cluster.state == VCS_CLUSTER_JOINING && !absence;

		report(d, WARN, nodeid, "%s does not respond to ping: %s", address.text,
		       describe_absence(s, absence) ?:
		       "the host is down, the address is wrong, or a firewall blocks it");
		advise(d, "check that the host is on and connected%s",
		       !may_be_off || s->conf.nr_nodes != 2 ? "" :
		       ". To start without a node that is powered off, see \"vcsctl fence confirm -h\"");
	} else if (!peer->replies_at_mtu) {
		report(d, FAIL, nodeid,
		       "%s is reachable, but not with packets of the local MTU, %d bytes",
		       address.text, peer->mtu);
		advise(d, "set the same MTU on every node and switch");
	} else if (joined && !is_live && !(node && node->listed.state == VCS_NODELIST_REMOVED)) {
		report_reachable_non_member(d, s, peer, absence);
	} else {
		report(d, OK, nodeid, "%s is reachable, MTU %d", address.text, peer->mtu);
	}
}

void rule_reachability(struct diagnosis *d, const struct snapshot *s)
{
	if (s->inspection->ping_error)
		report_untested(d, "not tested", s->inspection->ping_error);
	else
		for_each(peer, s->inspection->peers)
			judge_peer(d, s, peer);
}

/* Clocks matter only for comparing logs. ICMP timestamps have no date. */
void rule_clock_offset(struct diagnosis *d, const struct snapshot *s)
{
	for_each(peer, s->inspection->peers) {
		int32_t ms = peer->clock_offset_ms;

		if (!peer->replies || ms == ICMP_NO_TIME || abs(ms) < CLOCK_OFFSET_MAX_MS)
			continue;
		report(d, FAIL, peer->node->nodeid, "the clock of %s is %s %s the local clock",
		       label_of(s, peer->node->nodeid), format_age(abs(ms)).text,
		       ms < 0 ? "behind" : "ahead of")->subject = d->rule->subject;
		advise(d, "synchronize both with chrony");
	}
}

void rule_link_setup(struct diagnosis *d, const struct snapshot *s)
{
	const struct inspection *in = s->inspection;

	/* corosync returns to a lossy link as soon as a few pings get through. */
	if (in->corosync_has_standby_links) {
		report(d, WARN, 0,
		       "corosync uses one link at a time, so packet loss on that link can evict a healthy node");
		advise(d, "set \"link_mode: active\" in the totem section of " COROSYNC_CONF_PATH);
	}
	if (in->slow_bond)
		report(d, WARN, 0, "%s", in->slow_bond);
	for_each(fault, in->link_faults) {
		if (*fault->interface) {
			report(d, WARN, 0,
			       "links %d and %d both use %s, so they would fail together",
			       fault->other, fault->number, fault->interface);
			advise(d, "give each link an interface of its own");
		} else {
			report(d, WARN, 0, "no interface has %s, the address of link %d",
			       link_addr_format(&in->self->links[fault->number]).text,
			       fault->number);
			advise(d, "bring that interface up");
		}
	}
	for_each(link, in->links) {
		if (*link->wrong_interface) {
			report(d, WARN, link->nodeid,
			       "link %d (%s) replies on the wrong interface, %s, so the failure of one switch could get a node fenced",
			       link->number, link_addr_format(&link->peer).text,
			       link->wrong_interface);
			advise(d,
			       "Check both nodes for swapped cables, and give each link a network of its own");
		} else if (link->blocks_port) {
			report(d, WARN, link->nodeid,
			       "link %d (%s) drops packets to TCP port %d, so it cannot carry locks",
			       link->number, link_addr_format(&link->peer).text, REACH_PORT);
			advise(d, "open that port in the firewalls of the link");
		}
	}
}

/* If the state of all its links is unknown, the node is down, which other rules report. */
void rule_link_state(struct diagnosis *d, const struct snapshot *s)
{
	int port = conf_port(&s->conf);
	bool is_redundant = false;

	for_each(node, s->nodes) {
		for (int link = 1; link < VCS_LINKS_MAX; link++)
			is_redundant |= !!node->listed.links[link].family;
		if (node->is_local && node->listed.port)
			port = node->listed.port;
	}
	for_each(node, s->nodes) {
		unsigned int nr_up = count_links(node, VCS_LINK_UP), nr_faulty = 0;

		for (int link = 0; link < VCS_LINKS_MAX; link++) {
			enum vcs_link_state state = node->listed.link_states[link];

			if (state != VCS_LINK_DOWN && state != VCS_LINK_UNSTABLE)
				continue;
			nr_faulty++;
			report(d, WARN, node->nodeid, "link %d (%s) is %s%s", link,
			       link_addr_format(&node->listed.links[link]).text,
			       vcs_enum_name(VCS_A_LINK_STATE, state),
			       nr_up == 1 ? ", and only one link is left" : "");
			advise(d,
			       "check its cables and switches, and that UDP port %d is open on that link",
			       port);
		}
		if (!is_redundant || !nr_up || nr_faulty)
			continue;
		if (nr_up > 1) {
			report(d, OK, node->nodeid, "%u links are up", nr_up);
		} else {
			report(d, WARN, node->nodeid, "shares only one link with this node");
			advise(d, "add the missing addresses with \"vcsctl link add\"");
		}
	}
}

void rule_link_blocked(struct diagnosis *d, const struct snapshot *s)
{
	for_each(link, s->dlm_links) {
		if (link->state != DLM_LINK_BLOCKED)
			continue;
		report(d, WARN, link->nodeid, "link %u to %s carries heartbeats but no locks",
		       link->number, label_of(s, link->nodeid));
		advise(d, "allow TCP port %d on that link in the firewalls of both nodes",
		       REACH_PORT);
	}
}

/* The probes use link 0, whose loss is only a warning while another link carries the locks. */
static bool locks_bypass_link_0(const struct snapshot *s, uint32_t nodeid)
{
	for (int link = 1; link < VCS_LINKS_MAX; link++)
		if (dlm_link_is(snapshot_dlm_link(s, nodeid, link), DLM_LINK_UP))
			return !dlm_link_is(snapshot_dlm_link(s, nodeid, 0), DLM_LINK_UP);
	return false;
}

static struct address_text format_sockaddr(const struct sockaddr_storage *address)
{
	struct link_addr addr = link_addr_from_sockaddr((const struct sockaddr *)address);

	return link_addr_format(&addr);
}

/* Returns true if the port is open in both directions. */
static bool judge_dlm_port(struct diagnosis *d, const struct dlm_probe *probe, size_t i)
{
	uint32_t nodeid = probe->nodeids[i];

	if (!probe->nodes[i].responds) {
		report(d, FAIL, nodeid, "TCP port %d of %s does not respond", REACH_PORT,
		       format_sockaddr(&probe->nodes[i].addr).text);
		advise(d, OPEN_DLM_PORT);
	} else if (probe->inbound[i] == INBOUND_BLOCKED) {
		report(d, FAIL, nodeid, "TCP port %d of %s (this host) is unreachable from %s",
		       REACH_PORT, format_sockaddr(&probe->local_addr).text,
		       label_of(d->snapshot, nodeid));
		advise(d, OPEN_DLM_PORT);
	} else if (probe->inbound[i] == INBOUND_UNTESTED) {
		report(d, WARN, nodeid, "TCP port %d is reachable", REACH_PORT);
		advise(d,
		       "the reverse direction was not tested, so run \"vcsctl check\" on that node too");
	}
	return probe->nodes[i].responds && probe->inbound[i] == INBOUND_OPEN;
}

void rule_dlm_port(struct diagnosis *d, const struct snapshot *s)
{
	const struct inspection *in = s->inspection;
	bool all_open = true;

	if (in->dlm_error == -EADDRNOTAVAIL) {
		report(d, FAIL, 0,
		       "filesystems cannot be mounted, because this node's address in \"vcsctl node list\" is not configured on this host");
		advise(d,
		       "Add the address to an interface, or run \"vcsctl node set %s %s address=ADDRESS\" and rejoin",
		       s->name, argument_of(s, in->dlm.local));
	} else if (in->dlm_error) {
		report_untested(d, "TCP port " REACH_PORT_TEXT " was not tested", in->dlm_error);
	} else if (in->has_dlm_probe) {
		for (size_t i = 0; i < in->dlm.nr; i++)
			all_open &= !locks_bypass_link_0(s, in->dlm.nodeids[i]) &&
				    judge_dlm_port(d, &in->dlm, i);
		if (all_open)
			report(d, OK, 0, "TCP port %d is open to and from every member",
			       REACH_PORT);
	}
}
