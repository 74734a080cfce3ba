// SPDX-License-Identifier: GPL-2.0-only
/* Listens for cman packets to any port that is not in use. */
#include <byteswap.h>
#include <netinet/udp.h>
#include "../../../cman_plugin/proto/magic.h"
#include "lib/net/icmp.h"
#include "lib/sys/cleanup.h"
#include "lib/sys/clock.h"
#include "heartbeat_listen.h"

#define LISTEN_MS	1000		/* covers several heartbeat intervals */

static int heartbeat_socket_open(int family)
{
	/* BPF loads packet data as big-endian. */
	return raw_socket_open(family, IPPROTO_UDP, sizeof(struct udphdr), UINT32_MAX,
			       bswap_32(CMAN_MAGIC), sizeof(struct port_header));
}

static bool read_heartbeat_to_closed_port(int fd, struct link_addr *from)
{
	struct sockaddr_storage sender;
	struct port_header ports;

	if (!raw_socket_read(fd, &sender, &ports, sizeof(ports)))
		return false;
	/* sockaddr_in and sockaddr_in6 have the port at the same offset. */
	const struct sockaddr_in6 any = { .sin6_family = sender.ss_family, .sin6_port = ports.to };
	autoclose int udp = socket(sender.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	*from = link_addr_from_sockaddr(&sender);
	return !bind(udp, (const struct sockaddr *)&any, sizeof(any)) || errno != EADDRINUSE;
}

bool detect_incoming_cluster_heartbeat(struct link_addr *from)
{
	autoclose int fd4 = heartbeat_socket_open(AF_INET);
	autoclose int fd6 = heartbeat_socket_open(AF_INET6);

	for (uint64_t end = now_ms() + LISTEN_MS; poll_pair_until(fd4, fd6, end);)
		if (read_heartbeat_to_closed_port(fd4, from) ||
		    read_heartbeat_to_closed_port(fd6, from))
			return true;
	return false;
}
