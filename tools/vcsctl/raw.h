/* SPDX-License-Identifier: GPL-2.0-only */
/* Raw sockets that see some of the packets which the firewall has let in, of IPv4 or IPv6. */
#ifndef VCSCTL_RAW_H
#define VCSCTL_RAW_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

/* The beginning of a header of TCP, UDP or ICMP. */
union raw_header {
	struct {
		uint16_t from_port, to_port;
	};
	uint8_t bytes[8];
};

/* For packets that have @value in the bits @mask of the word @at bytes into that header; or -1. */
int raw_open(int family, int protocol, uint32_t at, uint32_t mask, uint32_t value);
/* False: no packet waits. */
bool raw_read(int fd, struct sockaddr_storage *from, union raw_header *header);

#endif
