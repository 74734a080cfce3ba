/* SPDX-License-Identifier: GPL-2.0-only */
/* The pings that determine which links work. */
#ifndef DLMD_FAILOVER_PING_H
#define DLMD_FAILOVER_PING_H

#include <stdbool.h>
#include <stdint.h>
#include "lib/links.h"

struct ping_socket {
	bool is_open;
	int fd;
	/* Random value that a reply must contain in order to be accepted. */
	uint32_t cookie;
};

/* Open @sock for pings from @local. @sock stays closed if no interface has that address. */
void ping_socket_open(struct ping_socket *sock, const struct link_addr *local);
void ping_socket_close(struct ping_socket *sock);
/*
 * Ping @to. @peer is a number below 64 that identifies @to in the result of ping_receive(). Errors
 * are ignored, because a ping that cannot be sent counts as lost.
 */
void ping_send(const struct ping_socket *sock, const struct link_addr *to, uint32_t peer,
	       uint32_t round);
/*
 * Read the queued replies without blocking. Returns a bitmap of the peers that answered @round or a
 * recent round.
 */
uint64_t ping_receive(const struct ping_socket *sock, uint32_t round);

#endif
