/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The laboratory talks to its nodes on their own network, so that the talk has its place in
 * virtual time. Such a frame has one line of text. The last byte of an address is the number of a
 * node; the laboratory has 0.
 */
#ifndef SCALE_WIRE_H
#define SCALE_WIRE_H

#include <arpa/inet.h>
#include <net/ethernet.h>
#include <net/if.h>
#include <netpacket/packet.h>
#include <string.h>
#include <sys/socket.h>

#define WIRE_TYPE	0x88b5		/* set aside for experiments */
#define WIRE_ADDRESS(node)	{ 0x02, 0, 0, 0, 0, node }

/* In a node. @hears: commands come by it. */
static inline int wire_open(int hears)
{
	return socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, hears ? htons(WIRE_TYPE) : 0);
}

static inline void wire_say(int fd, const char *text)
{
	struct sockaddr_ll to = {
		.sll_family = AF_PACKET,
		.sll_protocol = htons(WIRE_TYPE),
		.sll_halen = ETH_ALEN,
		.sll_addr = WIRE_ADDRESS(0),
	};
	static unsigned int device;

	if (!device)
		device = if_nametoindex("vec0");
	to.sll_ifindex = device;
	sendto(fd, text, strlen(text) + 1, 0, (struct sockaddr *)&to, sizeof(to));
}

#endif
