/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_RAW_H
#define VCSCTL_RAW_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>

/* The first bytes of a TCP, UDP or ICMP header. */
union raw_header {
	struct {
		uint16_t from_port, to_port;
	};
	uint8_t bytes[8];
};

int raw_open(int family, int protocol, uint32_t at, uint32_t mask, uint32_t value);
bool raw_read(int fd, struct sockaddr_storage *from, union raw_header *header);

#endif
