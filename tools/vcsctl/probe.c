// SPDX-License-Identifier: GPL-2.0-only
/*
 * Network probes on raw sockets: ICMP echo and timestamp requests, detection of cluster heartbeats,
 * and the two-way test of the DLM port.
 */
#include <byteswap.h>
#include <errno.h>
#include <linux/filter.h>
#include <netdb.h>
#include <netinet/icmp6.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <netinet/tcp.h>
#include <netinet/udp.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include "../../cman_plugin/proto/magic.h"
#include "lib/sys/clock.h"
#include "probe.h"

/* The first bytes of a TCP, UDP or ICMP header. */
union raw_header {
	struct {
		uint16_t from_port, to_port;
	};
	uint8_t bytes[8];
};

struct tagged_ping {
	struct icmphdr header;
	char payload[TAGGED_PING_PAYLOAD_MAX];
};

/* Limit on the number of stale packets to discard. It exceeds what a socket can queue. */
#define RAW_FLUSH_MAX 1000

/*
 * Open a raw socket with a packet filter, or return -1. A packet matches if the 32-bit word at
 * @offset in its transport header, ANDed with @mask, equals @value. The socket receives only
 * packets that pass the firewall, truncated to @len bytes after the IP header.
 */
static int raw_socket_open(int family, int protocol, uint32_t offset, uint32_t mask, uint32_t value,
			   size_t len)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),	/* X = IPv4 header length */
		BPF_STMT(BPF_LD | BPF_W | BPF_IND, offset),
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, mask),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, 0),
		BPF_STMT(BPF_MISC | BPF_TXA, 0),
		BPF_STMT(BPF_ALU | BPF_ADD | BPF_K, len),
		BPF_STMT(BPF_RET | BPF_A, 0),
	};
	const struct sock_fprog program = { sizeof(code) / sizeof(*code), code };
	int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
	char byte;
	int i;

	if (family == AF_INET6)
		code[0] = (struct sock_filter)BPF_STMT(BPF_LDX | BPF_IMM, 0);
	if (fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program))) {
		close(fd);
		return -1;
	}
	/*
	 * Discard the packets that were queued before the filter was attached. The loop is bounded
	 * so that a flood cannot keep it running.
	 */
	for (i = 0; fd >= 0 && i < RAW_FLUSH_MAX && recv(fd, &byte, sizeof(byte), 0) >= 0; i++)
		;
	return fd;
}

/* Read a packet into @data. @size is the length that was passed to raw_socket_open(). */
static bool raw_socket_read(int fd, struct sockaddr_storage *from, void *data, size_t size)
{
	socklen_t from_len = sizeof(*from);
	char packet[MAX_IPOPTLEN + sizeof(struct iphdr) + sizeof(struct tagged_ping)];
	ssize_t len = recvfrom(fd, packet, sizeof(packet), 0, (struct sockaddr *)from, &from_len);

	if (len < (ssize_t)size)
		return false;
	memcpy(data, packet + len - size, size);
	return true;
}

#define ICMP_ATTEMPTS	4
#define ICMP_ATTEMPT_MS	250
#define DAY_MS		86400000
#define IP6_LEN		40

/* ICMP and ICMPv6 echo messages have the same header layout. */
struct icmp_packet {
	struct icmphdr header;
	uint32_t ms[3];		/* timestamps: originate, receive, transmit */
};

struct icmp_session {
	const struct conf *conf;
	struct icmp_probe *nodes;
	/*
	 * The sequence number for conf->nodes[0]. Each session has a range of its own, because it
	 * also receives the replies to concurrent sessions, and late ones to earlier sessions.
	 */
	uint16_t first_sequence;
	int fd4, fd6;
	char data[65536];
};

/* Returns the current time as an ICMP timestamp: milliseconds since midnight UTC. */
static int32_t ms_since_midnight(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return now.tv_sec % 86400 * 1000 + now.tv_nsec / 1000000;
}

/* Returns the checksum of an ICMPv4 message. The kernel computes ICMPv6 checksums. */
static uint16_t icmp_checksum(const void *data, size_t len)
{
	uint32_t sum = 0;
	uint16_t word;
	size_t i;

	for (i = 0; i < len; i += sizeof(word)) {
		word = 0;
		memcpy(&word, (const char *)data + i, len - i > 1 ? sizeof(word) : 1);
		sum += word;
	}
	sum = (sum & 0xffff) + (sum >> 16);
	return ~(sum + (sum >> 16));
}

/* Send an ICMP request to conf->nodes[@i]. The sequence number identifies the reply. */
static void icmp_send(struct icmp_session *session, size_t i, uint8_t type, size_t len)
{
	const struct conf_node *node = &session->conf->nodes[i];
	struct sockaddr_in6 in6 = { .sin6_family = AF_INET6, .sin6_addr = node->addr };
	struct sockaddr_in in = { .sin_family = AF_INET };
	struct icmp_packet packet = {
		.header.type = type, .ms[0] = htonl(ms_since_midnight()),
	};

	packet.header.un.echo.id = htons(getpid());
	packet.header.un.echo.sequence = htons(session->first_sequence + i);
	memset(session->data, 0, len);
	memcpy(session->data, &packet, len < sizeof(packet) ? len : sizeof(packet));
	if (node->family == AF_INET6) {
		sendto(session->fd6, session->data, len, 0, (void *)&in6, sizeof(in6));
		return;
	}
	packet.header.checksum = icmp_checksum(session->data, len);
	memcpy(session->data, &packet.header, sizeof(packet.header));
	memcpy(&in.sin_addr, &node->addr, sizeof(in.sin_addr));
	sendto(session->fd4, session->data, len, 0, (void *)&in, sizeof(in));
}

static bool icmp_replies_are_missing(const struct icmp_session *session)
{
	for (size_t i = 0; i < session->conf->nr_nodes; i++)
		if (session->nodes[i].size && !session->nodes[i].replied)
			return true;
	return false;
}

/*
 * Ping each node that has not replied yet. A firewall may drop timestamp requests, so nobody waits
 * for their replies. They go first, and are thus answered before the echo request.
 */
static void icmp_send_requests(struct icmp_session *session)
{
	struct icmp_probe *node = session->nodes;

	for (size_t i = 0; i < session->conf->nr_nodes; i++, node++) {
		if (!node->size || node->replied)
			continue;
		if (session->conf->nodes[i].family == AF_INET6) {
			icmp_send(session, i, ICMP6_ECHO_REQUEST, node->size - IP6_LEN);
			continue;
		}
		icmp_send(session, i, ICMP_TIMESTAMP, sizeof(struct icmp_packet));
		icmp_send(session, i, ICMP_ECHO, node->size - sizeof(struct iphdr));
	}
}

/*
 * Returns how far the remote clock is ahead of the local clock, assuming equal network delays in
 * both directions.
 */
static int32_t icmp_clock_offset_ms(const struct icmp_packet *packet)
{
	int32_t sent = ntohl(packet->ms[0]), remote = ntohl(packet->ms[2]);
	int32_t offset = remote - sent - (ms_since_midnight() - sent) / 2;

	/* RFC 792: the high bit means that the timestamp is not milliseconds since midnight UTC. */
	if (remote < 0)
		return ICMP_NO_TIME;
	return offset > DAY_MS / 2 ? offset - DAY_MS :
	       offset < -DAY_MS / 2 ? offset + DAY_MS : offset;
}

/* Read a packet into @session->data. For IPv4, also report the interface on which it arrived. */
static ssize_t icmp_read_packet(struct icmp_session *session, int fd, unsigned int *ifindex)
{
	struct iovec data = { .iov_base = session->data, .iov_len = sizeof(session->data) };
	union {
		struct cmsghdr header;
		char bytes[CMSG_SPACE(sizeof(struct in_pktinfo))];
	} control = {};
	struct msghdr msg = {
		.msg_iov = &data, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control),
	};
	ssize_t len = recvmsg(fd, &msg, MSG_DONTWAIT);
	struct in_pktinfo info;

	memcpy(&info, CMSG_DATA(&control.header), sizeof(info));
	*ifindex = info.ipi_ifindex;
	return len;
}

static void icmp_receive(struct icmp_session *session, int fd)
{
	size_t skip = fd == session->fd4 ? sizeof(struct iphdr) : 0, i;
	struct icmp_packet packet = { 0 };
	unsigned int ifindex;
	ssize_t len = icmp_read_packet(session, fd, &ifindex);

	if (len < (ssize_t)(skip + sizeof(packet.header)))
		return;
	len -= skip;
	memcpy(&packet, session->data + skip,
	       (size_t)len < sizeof(packet) ? (size_t)len : sizeof(packet));
	i = (uint16_t)(ntohs(packet.header.un.echo.sequence) - session->first_sequence);
	if (packet.header.un.echo.id != htons(getpid()) || i >= session->conf->nr_nodes)
		return;
	if (packet.header.type == (skip ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY)) {
		session->nodes[i].replied = true;
		session->nodes[i].ifindex = ifindex;
	} else if (skip && packet.header.type == ICMP_TIMESTAMPREPLY) {
		session->nodes[i].clock_offset_ms = icmp_clock_offset_ms(&packet);
	}
}

static void icmp_collect_replies(struct icmp_session *session)
{
	struct pollfd fds[] = {
		{ .fd = session->fd4, .events = POLLIN },
		{ .fd = session->fd6, .events = POLLIN },
	};
	uint64_t end = now_ms() + ICMP_ATTEMPT_MS, now;
	size_t i;

	while (icmp_replies_are_missing(session) && (now = now_ms()) < end &&
	       poll(fds, 2, end - now) > 0)
		for (i = 0; i < 2; i++)
			if (fds[i].revents)
				icmp_receive(session, fds[i].fd);
}

static int icmp_open_sockets(struct icmp_session *session)
{
	int no_fragment = IP_PMTUDISC_DO, on = 1;

	session->fd4 = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP);
	if (session->fd4 < 0)
		return -errno;
	setsockopt(session->fd4, IPPROTO_IP, IP_MTU_DISCOVER, &no_fragment, sizeof(no_fragment));
	setsockopt(session->fd4, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
	/* On a kernel without IPv6, this socket() call fails, which is harmless. */
	session->fd6 = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	no_fragment = IPV6_PMTUDISC_DO;
	setsockopt(session->fd6, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &no_fragment,
		   sizeof(no_fragment));
	return 0;
}

int icmp_probe_nodes(const struct conf *conf, struct icmp_probe *nodes)
{
	static _Atomic unsigned int next_sequence;
	struct icmp_session *session = malloc(sizeof(*session));
	int err;
	size_t i;

	if (!session)
		return -ENOMEM;
	session->conf = conf;
	session->nodes = nodes;
	session->first_sequence = atomic_fetch_add(&next_sequence, conf->nr_nodes);
	for (i = 0; i < conf->nr_nodes; i++) {
		nodes[i].replied = false;
		nodes[i].clock_offset_ms = ICMP_NO_TIME;
	}
	err = icmp_open_sockets(session);
	if (!err) {
		for (i = 0; i < ICMP_ATTEMPTS && icmp_replies_are_missing(session); i++) {
			icmp_send_requests(session);
			icmp_collect_replies(session);
		}
		close(session->fd4);
		close(session->fd6);
	}
	free(session);
	return err;
}

int icmp_find_reachable(const struct conf_node *nodes, size_t nr)
{
	const struct conf targets = { .nodes = (struct conf_node *)nodes, .nr_nodes = nr };
	struct icmp_probe replies[CONF_NODES_MAX] = { 0 };
	size_t i;
	int err;

	for (i = 0; i < nr; i++)
		replies[i].size = nodes[i].family ? ICMP_PING_BYTES : 0;
	err = icmp_probe_nodes(&targets, replies);
	for (i = 0; i < nr && !err; i++)
		if (replies[i].replied)
			return i + 1;
	return err;
}

struct icmp_probe icmp_probe_address(const struct link_addr *addr, int size)
{
	struct conf_node node = { .family = addr->family, .addr = addr->addr };
	const struct conf target = { .nodes = &node, .nr_nodes = 1 };
	struct icmp_probe probe = { .size = size };

	icmp_probe_nodes(&target, &probe);
	return probe;
}

#define HEARTBEAT_LISTEN_MS	1000		/* covers several heartbeat intervals */

/* Open a socket that receives cman packets on any port, by matching their magic number. */
static int heartbeat_socket_open(int family)
{
	/* Byte-swap the magic number, because BPF loads packet data as big-endian. */
	return raw_socket_open(family, IPPROTO_UDP, sizeof(struct udphdr), UINT32_MAX,
			       bswap_32(CMAN_MAGIC), sizeof(union raw_header));
}

/* Returns true if a socket on this host is bound to UDP @port, as it is after a cluster join. */
static bool udp_port_is_in_use(int family, in_port_t port)
{
	/* sockaddr_in and sockaddr_in6 have the port at the same offset. */
	const struct sockaddr_in6 any = { .sin6_family = family, .sin6_port = port };
	int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool in_use = bind(fd, (const struct sockaddr *)&any, sizeof(any)) && errno == EADDRINUSE;

	close(fd);
	return in_use;
}

static bool recv_heartbeat_to_closed_port(int fd, char *address, size_t len)
{
	struct sockaddr_storage from;
	union raw_header udp;

	return raw_socket_read(fd, &from, &udp, sizeof(udp)) &&
	       !udp_port_is_in_use(from.ss_family, udp.to_port) &&
	       !getnameinfo((struct sockaddr *)&from, sizeof(from), address, len, NULL, 0,
			    NI_NUMERICHOST);
}

bool detect_incoming_cluster_heartbeat(char *address, size_t len)
{
	struct pollfd fds[] = {
		{ .fd = heartbeat_socket_open(AF_INET), .events = POLLIN },
		{ .fd = heartbeat_socket_open(AF_INET6), .events = POLLIN },
	};
	uint64_t end = now_ms() + HEARTBEAT_LISTEN_MS, now;
	bool found = false;

	while (!found && (now = now_ms()) < end && poll(fds, 2, end - now) > 0)
		found = recv_heartbeat_to_closed_port(fds[0].fd, address, len) ||
			recv_heartbeat_to_closed_port(fds[1].fd, address, len);
	close(fds[0].fd);
	close(fds[1].fd);
	return found;
}

#define ICMP_ID_OFFSET		4

int tagged_ping_open(int family, uint32_t tag, size_t len)
{
	return raw_socket_open(family, family == AF_INET6 ? (int)IPPROTO_ICMPV6 : IPPROTO_ICMP,
			       ICMP_ID_OFFSET, UINT32_MAX, tag, sizeof(struct icmphdr) + len);
}

static uint8_t icmp_echo_request_type(const struct sockaddr_storage *addr)
{
	return addr->ss_family == AF_INET6 ? ICMP6_ECHO_REQUEST : ICMP_ECHO;
}

bool tagged_ping_read(int fd, struct sockaddr_storage *from, uint32_t tag, void *payload,
		      size_t len)
{
	struct tagged_ping ping;

	/* Recheck the tag: if an IPv4 packet is too short, @ping holds part of the IP header. */
	if (!raw_socket_read(fd, from, &ping, sizeof(ping.header) + len) ||
	    ping.header.type != icmp_echo_request_type(from) ||
	    ping.header.un.gateway != htonl(tag))
		return false;
	if (len)
		memcpy(payload, ping.payload, len);
	return true;
}

void tagged_ping_send(const struct sockaddr_storage *from, const struct sockaddr_storage *to,
		      uint32_t tag, const void *payload, size_t len)
{
	struct tagged_ping ping = {
		.header = { .type = icmp_echo_request_type(to), .un.gateway = htonl(tag) },
	};
	int fd = tagged_ping_open(to->ss_family, 0, 0);

	if (len)
		memcpy(ping.payload, payload, len);
	len += sizeof(ping.header);
	ping.header.checksum = icmp_checksum(&ping, len);
	/* bind() fails if @from is not local, as behind NAT; routing then picks the source. */
	bind(fd, (const struct sockaddr *)from, sizeof(*from));
	sendto(fd, &ping, len, 0, (const struct sockaddr *)to, sizeof(*to));
	close(fd);
}

/* Tags for the pings that the DLM port probe uses; see probe.h. */
#define PING_REQUEST		0x7663733f	/* "vcs?" */
#define PING_SYN_SENT		0x76637321	/* "vcs!" */
#define TCP_FLAGS_OFFSET	10	/* offset of the 32-bit word that ends with the flags */
#define DLM_PROBE_RETRY_MS	400

static void dlm_probe_parse_local_nodeid(const struct vcs_message *message, void *arg)
{
	struct dlm_probe *probe = arg;

	probe->local = vcs_message_u32(message, VCS_A_LOCAL_NODE);
}

/* Record a member's address. Skip suspect members, which are probably not reachable at all. */
static void dlm_probe_parse_member(const struct vcs_message *message, void *arg)
{
	struct sockaddr_storage addr = vcs_message_address(message, VCS_A_ADDRESS);
	uint32_t nodeid = vcs_message_u32(message, VCS_A_NODEID);
	struct dlm_probe *probe = arg;

	if (nodeid == probe->local) {
		probe->local_addr = addr;
	} else if (addr.ss_family && probe->nr < REACH_MAX &&
		   vcs_message_u32(message, VCS_A_NODE_STATE) == VCS_NODE_MEMBER) {
		probe->nodeids[probe->nr] = nodeid;
		probe->nodes[probe->nr++].addr = addr;
	}
}

bool dlm_probe_init(struct dlm_probe *probe, struct vcs_client *client, const char *cluster)
{
	memset(probe, 0, sizeof(*probe));
	vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	if (vcs_client_call(client, dlm_probe_parse_local_nodeid, probe))
		return false;
	vcs_client_begin(client, VCS_CMD_GET_NODE);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return !vcs_client_dump(client, dlm_probe_parse_member, probe) && probe->nr;
}

static void dlm_probe_record_inbound_result(struct dlm_probe *probe,
					    const struct sockaddr_storage *from,
					    enum inbound_state state)
{
	size_t i;

	for (i = 0; i < probe->nr; i++)
		if (ip_address_equal(&probe->nodes[i].addr, from) && probe->inbound[i] < state)
			probe->inbound[i] = state;
}

static bool dlm_probe_syn_is_missing(const struct dlm_probe *probe)
{
	for (size_t i = 0; i < probe->nr; i++)
		if (probe->inbound[i] != INBOUND_OPEN)
			return true;
	return false;
}

static void dlm_probe_collect_replies(struct dlm_probe *probe, int tcp, int pings)
{
	struct pollfd fds[] = {
		{ .fd = tcp, .events = POLLIN },
		{ .fd = pings, .events = POLLIN },
	};
	uint64_t end = now_ms() + DLM_PROBE_RETRY_MS, now;
	struct sockaddr_storage from;
	union raw_header header;

	while (dlm_probe_syn_is_missing(probe) && (now = now_ms()) < end &&
	       poll(fds, 2, end - now) > 0) {
		if (tagged_ping_read(pings, &from, PING_SYN_SENT, NULL, 0))
			dlm_probe_record_inbound_result(probe, &from, INBOUND_BLOCKED);
		if (raw_socket_read(tcp, &from, &header, sizeof(header)) &&
		    header.to_port == htons(REACH_PORT))
			dlm_probe_record_inbound_result(probe, &from, INBOUND_OPEN);
	}
}

void dlm_probe_test_inbound(struct dlm_probe *probe, unsigned int ms)
{
	int family = probe->local_addr.ss_family;
	int pings = tagged_ping_open(family, PING_SYN_SENT, 0);
	int tcp = raw_socket_open(family, IPPROTO_TCP, TCP_FLAGS_OFFSET, TH_SYN | TH_ACK, TH_SYN,
				  sizeof(union raw_header));

	for (; tcp >= 0 && ms >= DLM_PROBE_RETRY_MS && dlm_probe_syn_is_missing(probe);
	     ms -= DLM_PROBE_RETRY_MS) {
		for (size_t i = 0; i < probe->nr; i++)
			if (probe->inbound[i] != INBOUND_OPEN)
				tagged_ping_send(&probe->local_addr, &probe->nodes[i].addr,
						 PING_REQUEST, NULL, 0);
		dlm_probe_collect_replies(probe, tcp, pings);
	}
	close(pings);
	close(tcp);
}

/* Respond to a probe request with a SYN and a ping, but only if the sender is a member. */
static void dlm_probe_handle_request(int fd, const char *cluster)
{
	struct sockaddr_storage from;
	struct vcs_client *client;
	struct dlm_probe probe;
	size_t i;

	if (!tagged_ping_read(fd, &from, PING_REQUEST, NULL, 0) || vcs_client_open(&client, NULL))
		return;
	dlm_probe_init(&probe, client, cluster);
	vcs_client_close(client);
	for (i = 0; i < probe.nr; i++)
		if (ip_address_equal(&probe.nodes[i].addr, &from) &&
		    !tcp_probe_reachability(&probe.local_addr, &probe.nodes[i], 1, 1))
			tagged_ping_send(&probe.local_addr, &probe.nodes[i].addr, PING_SYN_SENT,
					 NULL, 0);
}

static void *dlm_probe_responder_thread(void *cluster)
{
	struct pollfd fds[] = {
		{ .fd = tagged_ping_open(AF_INET, PING_REQUEST, 0), .events = POLLIN },
		{ .fd = tagged_ping_open(AF_INET6, PING_REQUEST, 0), .events = POLLIN },
	};

	for (;;) {
		poll(fds, 2, -1);
		dlm_probe_handle_request(fds[0].fd, cluster);
		dlm_probe_handle_request(fds[1].fd, cluster);
		poll(NULL, 0, RESPONDER_PAUSE_MS);
	}
	return NULL;
}

/*
 * Ignore a failure to start the thread. "vcsctl check" on other nodes will reveal the failure, by
 * reporting that the port was not tested in both directions.
 */
void dlm_probe_start_responder(const char *cluster)
{
	static char name[VCS_NAME_MAX + 1];
	pthread_t thread;

	snprintf(name, sizeof(name), "%s", cluster);
	if (!pthread_create(&thread, NULL, dlm_probe_responder_thread, name))
		pthread_detach(thread);
}
