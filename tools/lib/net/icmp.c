// SPDX-License-Identifier: GPL-2.0-only
/* ICMP echo and timestamp requests, and messages in pings. */
#include <linux/filter.h>
#include <netinet/icmp6.h>
#include <netinet/ip6.h>
#include <netinet/ip_icmp.h>
#include <stdatomic.h>
#include <sys/param.h>
#include "lib/sys/array.h"
#include "lib/sys/clock.h"
#include "icmp.h"

#define RAW_FLUSH_MAX	1000	/* exceeds what a socket can queue; a flood must not keep us */
#define ICMP_ATTEMPTS	4
#define ICMP_ATTEMPT_MS	250
#define ICMP_ID_OFFSET	4
#define DAY_MS		86400000

struct tagged_ping {
	struct icmphdr header;
	char payload[TAGGED_PING_PAYLOAD_MAX];
};

/* ICMP and ICMPv6 echo messages have the same header layout. */
struct icmp_packet {
	struct icmphdr header;
	uint32_t ms[3];		/* timestamps: originate, receive, transmit */
};

struct icmp_session {
	struct icmp_probe *probes;
	size_t nr;
	/*
	 * The sequence number of the first probe. Each session has a range of its own, because it
	 * also receives the replies to concurrent sessions, and late ones to earlier sessions.
	 */
	uint16_t first_sequence;
	int fd4, fd6;
	char data[65536];
};

int raw_socket_open(int family, int protocol, uint32_t offset, uint32_t mask, uint32_t value,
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
	const struct sock_fprog program = { ARRAY_SIZE(code), code };
	autoclose int fd = socket(family, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
	char byte;

	if (family == AF_INET6)
		code[0] = (struct sock_filter)BPF_STMT(BPF_LDX | BPF_IMM, 0);
	if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)))
		return -1;
	/* Discard the packets that were queued before the filter was attached. */
	for (int i = 0; i < RAW_FLUSH_MAX && recv(fd, &byte, sizeof(byte), 0) >= 0; i++)
		;
	return take_fd(fd);
}

bool raw_socket_read(int fd, struct sockaddr_storage *from, void *data, size_t len)
{
	char packet[MAX_IPOPTLEN + sizeof(struct iphdr) + sizeof(struct tagged_ping)];
	socklen_t from_len = sizeof(*from);
	ssize_t size = recvfrom(fd, packet, sizeof(packet), 0, (struct sockaddr *)from, &from_len);

	return size >= (ssize_t)len && memcpy(data, packet + size - len, len);
}

bool poll_pair_until(int a, int b, uint64_t end_ms)
{
	struct pollfd fds[] = { { .fd = a, .events = POLLIN }, { .fd = b, .events = POLLIN } };
	uint64_t now = now_ms();

	return now < end_ms && poll(fds, 2, MIN(end_ms - now, INT32_MAX)) > 0;
}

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

static void icmp_send(struct icmp_session *session, const struct icmp_probe *probe, uint8_t type,
		      size_t len)
{
	struct sockaddr_storage to = link_addr_to_sockaddr(&probe->addr);
	uint16_t sequence = session->first_sequence + (probe - session->probes);
	struct icmp_packet packet = {
		.header.type = type,
		.header.un.echo.id = htons(getpid()),
		.header.un.echo.sequence = htons(sequence),
		.ms[0] = htonl(ms_since_midnight()),
	};

	memset(session->data, 0, len);
	memcpy(session->data, &packet, MIN(len, sizeof(packet)));
	packet.header.checksum = icmp_checksum(session->data, len);
	memcpy(session->data, &packet.header, sizeof(packet.header));
	sendto(to.ss_family == AF_INET6 ? session->fd6 : session->fd4, session->data, len, 0,
	       (struct sockaddr *)&to, sizeof(to));
}

static bool icmp_replies_are_missing(const struct icmp_session *session)
{
	for_each_in(probe, session->probes, session->nr)
		if (probe->size && !probe->replied)
			return true;
	return false;
}

/*
 * A firewall may drop timestamp requests, so nobody waits for their replies. They go first, and are
 * thus answered before the echo request.
 */
static void icmp_send_requests(struct icmp_session *session)
{
	for_each_in(probe, session->probes, session->nr) {
		if (!probe->size || probe->replied)
			continue;
		if (probe->addr.family == AF_INET6) {
			icmp_send(session, probe, ICMP6_ECHO_REQUEST,
				  probe->size - sizeof(struct ip6_hdr));
			continue;
		}
		icmp_send(session, probe, ICMP_TIMESTAMP, sizeof(struct icmp_packet));
		icmp_send(session, probe, ICMP_ECHO, probe->size - sizeof(struct iphdr));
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

static void icmp_receive(struct icmp_session *session, int fd)
{
	struct iovec data = { .iov_base = session->data, .iov_len = sizeof(session->data) };
	union {
		char bytes[CMSG_SPACE(sizeof(struct in_pktinfo))];
		struct cmsghdr header;
	} control = {};
	struct msghdr msg = {
		.msg_iov = &data, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control),
	};
	size_t skip = fd == session->fd4 ? sizeof(struct iphdr) : 0;
	ssize_t len = recvmsg(fd, &msg, MSG_DONTWAIT);
	struct icmp_packet packet = {};
	struct in_pktinfo info;

	if (len < (ssize_t)(skip + sizeof(packet.header)))
		return;
	memcpy(&packet, session->data + skip, MIN(len - skip, sizeof(packet)));
	memcpy(&info, CMSG_DATA(&control.header), sizeof(info));
	uint16_t i = ntohs(packet.header.un.echo.sequence) - session->first_sequence;

	if (packet.header.un.echo.id != htons(getpid()) || i >= session->nr)
		return;
	if (packet.header.type == (skip ? ICMP_ECHOREPLY : ICMP6_ECHO_REPLY)) {
		session->probes[i].replied = true;
		session->probes[i].ifindex = info.ipi_ifindex;
	} else if (skip && packet.header.type == ICMP_TIMESTAMPREPLY) {
		session->probes[i].clock_offset_ms = icmp_clock_offset_ms(&packet);
	}
}

int icmp_probe_all(struct icmp_probe *probes, size_t nr)
{
	static _Atomic unsigned int next_sequence;
	autofree struct icmp_session *session = or_abort(malloc(sizeof(*session)));
	/* On a kernel without IPv6, the first call fails, which is harmless. */
	autoclose int fd6 = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMPV6);
	autoclose int fd4 = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_ICMP);

	for_each_in(probe, probes, nr) {
		probe->replied = false;
		probe->clock_offset_ms = ICMP_NO_TIME;
	}
	if (fd4 < 0)
		return -errno;
	*session = (struct icmp_session){
		probes, nr, atomic_fetch_add(&next_sequence, nr), .fd4 = fd4, .fd6 = fd6,
	};
	setsockopt(fd4, IPPROTO_IP, IP_MTU_DISCOVER, &(int){ IP_PMTUDISC_DO }, sizeof(int));
	setsockopt(fd4, IPPROTO_IP, IP_PKTINFO, &(int){ 1 }, sizeof(int));
	setsockopt(fd6, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &(int){ IPV6_PMTUDISC_DO }, sizeof(int));
	for (int i = 0; i < ICMP_ATTEMPTS; i++) {
		icmp_send_requests(session);
		uint64_t end = now_ms() + ICMP_ATTEMPT_MS;

		while (icmp_replies_are_missing(session) && poll_pair_until(fd4, fd6, end)) {
			icmp_receive(session, fd4);
			icmp_receive(session, fd6);
		}
	}
	return 0;
}

struct icmp_probe icmp_probe_address(const struct link_addr *addr, int size)
{
	struct icmp_probe probe = { .addr = *addr, .size = size };

	icmp_probe_all(&probe, 1);
	return probe;
}

int icmp_find_reachable(const struct link_addr *addrs, size_t nr)
{
	autofree struct icmp_probe *probes = or_abort(calloc(nr + 1, sizeof(*probes)));

	for (size_t i = 0; i < nr; i++)
		probes[i] = (struct icmp_probe){
			.addr = addrs[i], .size = addrs[i].family ? ICMP_PING_BYTES : 0,
		};
	int err = icmp_probe_all(probes, nr);

	for (size_t i = 0; i < nr && !err; i++)
		if (probes[i].replied)
			return i + 1;
	return err;
}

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
