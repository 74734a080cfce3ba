/* SPDX-License-Identifier: GPL-2.0-only */
/* Pings and packet filters on raw sockets. All of them require root. */
#ifndef LIB_ICMP_H
#define LIB_ICMP_H

#include <poll.h>
#include "address.h"

#define ICMP_NO_TIME	INT32_MAX
#define ICMP_PING_BYTES	100	/* fits any MTU */

struct icmp_probe {
	struct link_addr addr;
	int size;			/* including headers; 0 to send no ping */

	bool replied;
	unsigned int ifindex;		/* interface on which an IPv4 reply arrived; 0 for IPv6 */
	int32_t clock_offset_ms;	/* remote clock minus local clock, or ICMP_NO_TIME */
};

/*
 * Send unfragmented pings concurrently. Takes one second if any of them has no reply. Returns 0 or
 * a negative errno, such as -EPERM without root.
 */
int icmp_probe_all(struct icmp_probe *probes, size_t nr);
/* An error counts as no reply. */
struct icmp_probe icmp_probe_address(const struct link_addr *addr, int size);
/* Returns the 1-based index of the first of @addrs that replies, 0, or a negative errno. */
int icmp_find_reachable(const struct link_addr *addrs, size_t nr);

/*
 * A tagged ping is an ICMP echo request whose identifier and sequence number hold a 32-bit tag.
 * Such a ping carries a small message between nodes without needing a port to be opened in the
 * firewall.
 */

#define TAGGED_PING_PAYLOAD_MAX	128

/* Open a nonblocking socket that receives pings with @tag and @len payload bytes, or return -1. */
int tagged_ping_open(int family, uint32_t tag, size_t len);
/* Read one packet. Returns false unless it is a ping with @tag and at least @len payload bytes. */
bool tagged_ping_read(int fd, struct sockaddr_storage *from, uint32_t tag, void *payload,
		      size_t len);
/* Send a ping from @from, the address by which peers know this node. Errors are ignored. */
void tagged_ping_send(const struct sockaddr_storage *from, const struct sockaddr_storage *to,
		      uint32_t tag, const void *payload, size_t len);

/* The first bytes of a TCP or UDP header. */
struct port_header {
	in_port_t from, to;
	uint32_t rest;
};

/*
 * Open a nonblocking raw socket, or return -1. It receives the packets that pass the firewall, and
 * whose 32-bit word at @offset in the transport header, ANDed with @mask, equals @value. They are
 * truncated to @len bytes after the IP header, which is also the @len for raw_socket_read().
 */
int raw_socket_open(int family, int protocol, uint32_t offset, uint32_t mask, uint32_t value,
		    size_t len);
bool raw_socket_read(int fd, struct sockaddr_storage *from, void *data, size_t len);
/* Wait for input on either socket. Returns false at @end_ms, a time of now_ms(). */
bool poll_pair_until(int a, int b, uint64_t end_ms);

#endif
