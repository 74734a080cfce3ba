// SPDX-License-Identifier: GPL-2.0-only
/*
 * Routes, rules and addresses for the failover of TCP traffic. For a peer with the addresses PEER0
 * and PEER1, on a host with the address SELF0, they are equivalent to:
 *
 *	ip route replace PEER0 via PEER1 table 21064
 *	ip rule add priority 21064 to PEER0 ipproto tcp lookup 21064
 *	ip address add SELF0 dev lo scope host label lo:vcs
 *
 * If a router is in between, the route uses that router in place of PEER1. The router must then
 * forward the packets for PEER0 to PEER1.
 *
 * The rule selects only TCP, so that heartbeats and pings keep testing link 0. Adding the rule also
 * makes the kernel discard the routes that established connections have cached.
 */
#include <errno.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <netlink/attr.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/socket.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/file.h"
#include "lib/log.h"
#include "failover_route.h"
#include "sysfs.h"

#define RULE_PRIORITY	FAILOVER_TABLE
#define LOOPBACK_INDEX	1

#define RP_FILTER_DIR		"/proc/sys/net/ipv4/conf"
#define RP_FILTER_STRICT	'1'

static struct nl_msg *rtnl_msg_new(int type, int flags, void *header, size_t len)
{
	struct nl_msg *msg = nlmsg_alloc_simple(type, NLM_F_REQUEST | NLM_F_ACK | flags);

	if (msg && nlmsg_append(msg, header, len, NLMSG_ALIGNTO)) {
		nlmsg_free(msg);
		return NULL;
	}
	return msg;
}

/*
 * Send and free @msg. Returns 0, a negative errno, or the neighbour's NUD state for RTM_GETNEIGH.
 * This avoids libnl's send functions, which map the kernel's errno to a few generic codes.
 */
static int rtnl_msg_send(struct nl_msg *msg)
{
	int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE), ret;
	struct nlmsghdr *request = nlmsg_hdr(msg);
	struct {
		struct nlmsghdr header;
		union {
			struct nlmsgerr ack;
			struct ndmsg neighbour;
		};
	} reply;

	if (fd < 0 || send(fd, request, request->nlmsg_len, 0) < 0 ||
	    recv(fd, &reply, sizeof(reply), MSG_DONTWAIT) < 0)
		ret = -errno;
	else if (reply.header.nlmsg_type == RTM_NEWNEIGH)
		ret = reply.neighbour.ndm_state;
	else
		ret = reply.ack.error;
	if (fd >= 0)
		close(fd);
	nlmsg_free(msg);
	return ret;
}

/* The buffer of a message is a page, so adding these few attributes cannot fail. */
static void put_addr_attr(struct nl_msg *msg, int type, const struct link_addr *addr)
{
	nla_put(msg, type, link_addr_len(addr), &addr->addr);
}

static void put_gateway_attr(struct nl_msg *msg, int family, const struct link_addr *gateway)
{
	struct {
		__kernel_sa_family_t family;
		uint8_t addr[sizeof(gateway->addr)];
	} via = { .family = gateway->family };

	if (gateway->family == family) {
		put_addr_attr(msg, RTA_GATEWAY, gateway);
		return;
	}
	memcpy(via.addr, &gateway->addr, sizeof(via.addr));
	nla_put(msg, RTA_VIA, sizeof(via.family) + link_addr_len(gateway), &via);
}

static int change_route(int type, int flags, const struct link_addr *peer,
			const struct link_route *via)
{
	struct rtmsg route = {
		.rtm_family = peer->family,
		.rtm_dst_len = 8 * link_addr_len(peer),
		.rtm_protocol = RTPROT_STATIC,
		.rtm_type = RTN_UNICAST,
		/* A router need not have an address in the subnet of the interface. */
		.rtm_flags = via && via->ifindex ? RTNH_F_ONLINK : 0,
	};
	struct nl_msg *msg = rtnl_msg_new(type, flags, &route, sizeof(route));

	if (!msg)
		return -ENOMEM;
	nla_put_u32(msg, RTA_TABLE, FAILOVER_TABLE);
	put_addr_attr(msg, RTA_DST, peer);
	if (via) {
		put_gateway_attr(msg, peer->family, &via->next_hop);
		/* An IPv6 router usually has a link-local address, which needs an interface. */
		nla_put_u32(msg, RTA_OIF, via->ifindex);
	}
	return rtnl_msg_send(msg);
}

static int change_rule(int type, int flags, const struct link_addr *peer)
{
	struct fib_rule_hdr rule = {
		.family = peer->family,
		.dst_len = 8 * link_addr_len(peer),
		.action = FR_ACT_TO_TBL,
	};
	struct nl_msg *msg = rtnl_msg_new(type, flags, &rule, sizeof(rule));

	if (!msg)
		return -ENOMEM;
	nla_put_u32(msg, FRA_PRIORITY, RULE_PRIORITY);
	nla_put_u32(msg, FRA_TABLE, FAILOVER_TABLE);
	nla_put_u8(msg, FRA_IP_PROTO, IPPROTO_TCP);
	put_addr_attr(msg, FRA_DST, peer);
	return rtnl_msg_send(msg);
}

static int replace_route(const struct link_addr *peer, const struct link_addr *local,
			 const struct link_addr *via)
{
	struct link_route route = { .next_hop = *via };
	int ret = change_route(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, peer, &route);

	if (!ret)
		return 0;
	/*
	 * The kernel refuses a gateway behind a router, so use the router that the pings take. But
	 * keep the DLM off other networks, to which a default route may lead.
	 */
	route = link_route_lookup(local, via, IPPROTO_UDP);
	if (!link_route_leaves_from(&route, local))
		return ret;
	return change_route(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE, peer, &route);
}

int failover_route_set(const struct link_addr *peer, const struct link_addr *local,
		       const struct link_addr *via)
{
	int ret = replace_route(peer, local, via) ?:
		  change_rule(RTM_NEWRULE, NLM_F_CREATE | NLM_F_EXCL, peer);

	return ret == -EEXIST ? 0 : ret;
}

void failover_route_clear(const struct link_addr *peer)
{
	change_route(RTM_DELROUTE, 0, peer, NULL);
	change_rule(RTM_DELRULE, 0, peer);
}

static int parse_failover_rule(struct nl_msg *msg, void *arg)
{
	void (**fn)(const struct link_addr *peer) = arg;
	const struct fib_rule_hdr *rule = nlmsg_data(nlmsg_hdr(msg));
	struct nlattr *table = nlmsg_find_attr(nlmsg_hdr(msg), sizeof(*rule), FRA_TABLE);
	struct nlattr *dst = nlmsg_find_attr(nlmsg_hdr(msg), sizeof(*rule), FRA_DST);
	struct link_addr peer = { .family = rule->family };

	if (table && nla_get_u32(table) == FAILOVER_TABLE && dst) {
		nla_memcpy(&peer.addr, dst, sizeof(peer.addr));
		(*fn)(&peer);
	}
	return NL_OK;
}

void failover_walk_routed_peers(void (*fn)(const struct link_addr *peer))
{
	struct fib_rule_hdr rule = { .family = AF_UNSPEC };
	struct nl_sock *socket = nl_socket_alloc();

	if (socket && !nl_connect(socket, NETLINK_ROUTE) &&
	    !nl_socket_modify_cb(socket, NL_CB_VALID, NL_CB_CUSTOM, parse_failover_rule, &fn) &&
	    nl_send_simple(socket, RTM_GETRULE, NLM_F_DUMP, &rule, sizeof(rule)) >= 0)
		nl_recvmsgs_default(socket);
	nl_socket_free(socket);
}

static int send_neighbour_request(int type, const struct link_route *route)
{
	struct ndmsg neighbour = {
		.ndm_family = route->next_hop.family,
		.ndm_ifindex = route->ifindex,
	};
	struct nl_msg *msg = rtnl_msg_new(type, 0, &neighbour, sizeof(neighbour));

	if (!msg)
		return -ENOMEM;
	put_addr_attr(msg, NDA_DST, &route->next_hop);
	return rtnl_msg_send(msg);
}

/*
 * After a loss of carrier, packets stay queued for up to three seconds while the kernel tries to
 * resolve the neighbour. TCP does not retransmit a segment that is still queued on this host, even
 * after a route change. Dropping the packets lets TCP retransmit them on the new link.
 */
void failover_drop_queued_packets(const struct link_addr *local, const struct link_addr *peer)
{
	struct link_route route = link_route_lookup(local, peer, IPPROTO_UDP);

	if (route.ifindex && send_neighbour_request(RTM_GETNEIGH, &route) == NUD_INCOMPLETE)
		send_neighbour_request(RTM_DELNEIGH, &route);
}

/*
 * The administrator may have put the same address on the loopback interface, and the
 * administrator's copy must not be deleted. The daemon therefore identifies its own copy by a label
 * for IPv4. IPv6 addresses have no label, so an IPv6 copy is marked by the prefix length 127.
 */
static int change_loopback_address(int type, int flags, const struct link_addr *addr)
{
	struct ifaddrmsg address = {
		.ifa_family = addr->family,
		.ifa_prefixlen = addr->family == AF_INET ? 32 : 127,
		.ifa_scope = RT_SCOPE_HOST,
		.ifa_index = LOOPBACK_INDEX,
	};
	struct nl_msg *msg = rtnl_msg_new(type, flags, &address, sizeof(address));

	if (!msg)
		return -ENOMEM;
	put_addr_attr(msg, IFA_LOCAL, addr);
	if (addr->family == AF_INET)
		nla_put_string(msg, IFA_LABEL, "lo:vcs");
	else
		nla_put_u32(msg, IFA_FLAGS, IFA_F_NOPREFIXROUTE);
	return rtnl_msg_send(msg);
}

void failover_add_loopback_address(const struct link_addr *addr)
{
	change_loopback_address(RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, addr);
}

void failover_del_loopback_address(const struct link_addr *addr)
{
	change_loopback_address(RTM_DELADDR, 0, addr);
}

/*
 * Each node chooses the link on which it sends, so the two directions of a connection may use
 * different links. A strict reverse path filter would then drop the packets in both directions, so
 * the filter must be relaxed.
 */
void failover_relax_rp_filter(const struct link_addr *addr)
{
	struct link_interface interface;
	char all[4], own[4];

	if (!link_interface_find(&interface, addr))
		return;
	file_read_line(all, sizeof(all), RP_FILTER_DIR "/all/rp_filter");
	file_read_line(own, sizeof(own), RP_FILTER_DIR "/%s/rp_filter", interface.name);
	if (MAX(*all, *own) == RP_FILTER_STRICT &&
	    sysfs_write("2", 1, RP_FILTER_DIR "/%s/rp_filter", interface.name))
		log_text(LOG_NOTICE,
			 "%s: changed rp_filter from strict to loose, so that the DLM can fail over",
			 interface.name);
}
