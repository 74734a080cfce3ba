// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>
#include "lib/clock.h"
#include "raw.h"
#include "running.h"

#define HEARTBEAT_LISTEN_MS	1000		/* several heartbeat intervals */
#define CMAN_MAGIC		0x636d616e	/* "cman", the first word of every packet */

/* The cluster may use any port, so match on the magic number. */
static int heartbeat_socket_open(int family)
{
	return raw_open(family, IPPROTO_UDP, sizeof(struct udphdr), UINT32_MAX, CMAN_MAGIC);
}

/* If the port is bound, this host has already joined that cluster, and may create another. */
static bool udp_port_in_use(int family, in_port_t port)
{
	/* sockaddr_in and sockaddr_in6 have the port at the same offset. */
	const struct sockaddr_in6 any = { .sin6_family = family, .sin6_port = port };
	int fd = socket(family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool in_use = bind(fd, (const struct sockaddr *)&any, sizeof(any)) && errno == EADDRINUSE;

	close(fd);
	return in_use;
}

static bool heartbeat_receive(int fd, char *address, size_t len)
{
	struct sockaddr_storage from;
	union raw_header udp;

	return raw_read(fd, &from, &udp) && !udp_port_in_use(from.ss_family, udp.to_port) &&
	       !getnameinfo((struct sockaddr *)&from, sizeof(from), address, len, NULL, 0,
			    NI_NUMERICHOST);
}

bool cluster_detect_heartbeat(char *address, size_t len)
{
	struct pollfd fds[] = {
		{ .fd = heartbeat_socket_open(AF_INET), .events = POLLIN },
		{ .fd = heartbeat_socket_open(AF_INET6), .events = POLLIN },
	};
	uint64_t end = now_ms() + HEARTBEAT_LISTEN_MS, now;
	bool found = false;

	while (!found && (now = now_ms()) < end && poll(fds, 2, end - now) > 0)
		found = heartbeat_receive(fds[0].fd, address, len) ||
			heartbeat_receive(fds[1].fd, address, len);
	close(fds[0].fd);
	close(fds[1].fd);
	return found;
}
