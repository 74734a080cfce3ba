// SPDX-License-Identifier: GPL-2.0-only
/* Sniffs the IP packets of one node. A BPF filter keeps other traffic from flooding the socket. */
#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <net/if.h>
#include <netinet/ip.h>
#include <netinet/ip6.h>
#include <netpacket/packet.h>
#include <stddef.h>
#include <string.h>
#include "lib/sys/cleanup.h"
#include "packet.h"

struct program {
	struct sock_filter code[20];
	unsigned short len;
};

/*
 * Appends BPF code that compares the 32-bit word at @offset with @value.
 *
 * @equal: if true, drop the packet on a mismatch; if false, drop it on a match.
 */
static void filter_add_comparison(struct program *program, uint32_t offset, uint32_t value,
				  bool equal)
{
	const struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offset),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, equal, !equal),
		BPF_STMT(BPF_RET | BPF_K, 0),
	};

	memcpy(program->code + program->len, code, sizeof(code));
	program->len += sizeof(code) / sizeof(*code);
}

static int attach_filter(int fd, int family, const void *address)
{
	bool ipv4 = family == AF_INET;
	size_t source = ipv4 ? offsetof(struct iphdr, saddr) : offsetof(struct ip6_hdr, ip6_src);
	size_t len = ipv4 ? sizeof(struct in_addr) : sizeof(struct in6_addr), i;
	struct program program = { 0 };
	struct sock_fprog filter;
	uint32_t word;

	filter_add_comparison(&program, SKF_AD_OFF + SKF_AD_PKTTYPE, PACKET_OUTGOING, false);
	filter_add_comparison(&program, SKF_AD_OFF + SKF_AD_PROTOCOL, ipv4 ? ETH_P_IP : ETH_P_IPV6,
			      true);
	for (i = 0; i < len; i += sizeof(word)) {
		memcpy(&word, (const char *)address + i, sizeof(word));
		filter_add_comparison(&program, source + i, ntohl(word), true);
	}
	program.code[program.len++] = (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, 1);
	filter = (struct sock_fprog){ .len = program.len, .filter = program.code };
	return setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter));
}

int packet_open_sniffer_socket(int family, const void *address)
{
	const struct sockaddr_ll all = {
		.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_ALL),
	};
	/* Protocol 0 receives nothing until bind(), so the filter can be attached first. */
	autoclose int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || attach_filter(fd, family, address) ||
	    bind(fd, (const struct sockaddr *)&all, sizeof(all)))
		return -1;
	return take_fd(fd);
}

const char *packet_read_and_describe_sender(int fd, char text[PACKET_SENDER_MAX])
{
	struct sockaddr_ll from = { 0 };
	const unsigned char *mac = from.sll_addr;
	char interface[IF_NAMESIZE], byte;
	socklen_t len = sizeof(from);

	recvfrom(fd, &byte, 1, MSG_DONTWAIT, (struct sockaddr *)&from, &len);
	snprintf(text, PACKET_SENDER_MAX, "from MAC address %02x:%02x:%02x:%02x:%02x:%02x on %s",
		 mac[0], mac[1], mac[2], mac[3], mac[4], mac[5],
		 if_indextoname(from.sll_ifindex, interface) ?: "an unknown interface");
	return text;
}
