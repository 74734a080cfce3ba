// SPDX-License-Identifier: GPL-2.0-only
/*
 * Open a raw socket that receives the packets whose 32-bit word at @offset in the transport header,
 * masked with @mask, equals @value. It sees only packets that have passed the firewall, truncated
 * after union raw_header. Returns -1 on failure.
 */
#include <linux/filter.h>
#include <string.h>
#include <unistd.h>
#include "raw.h"

#define RAW_FLUSH_MAX 1000	/* more packets than a socket can queue */

int raw_open(int family, int protocol, uint32_t offset, uint32_t mask, uint32_t value)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LDX | BPF_B | BPF_MSH, 0),	/* X = IPv4 header length */
		BPF_STMT(BPF_LD | BPF_W | BPF_IND, offset),
		BPF_STMT(BPF_ALU | BPF_AND | BPF_K, mask),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 1, 0),
		BPF_STMT(BPF_RET | BPF_K, 0),
		BPF_STMT(BPF_MISC | BPF_TXA, 0),
		BPF_STMT(BPF_ALU | BPF_ADD | BPF_K, sizeof(union raw_header)),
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
	/* Discard packets queued before the filter was attached; bounded in case of a flood. */
	for (i = 0; i < RAW_FLUSH_MAX && recv(fd, &byte, sizeof(byte), 0) >= 0; i++)
		;
	return fd;
}

bool raw_read(int fd, struct sockaddr_storage *from, union raw_header *header)
{
	socklen_t from_len = sizeof(*from);
	char packet[128];
	ssize_t len = recvfrom(fd, packet, sizeof(packet), 0, (struct sockaddr *)from, &from_len);

	if (len < (ssize_t)sizeof(*header))
		return false;
	memcpy(header, packet + len - sizeof(*header), sizeof(*header));
	return true;
}
