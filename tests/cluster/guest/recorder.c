// SPDX-License-Identifier: GPL-2.0-only
/*
 * An attacker on the network who has no key. It captures the UDP packets to PORT
 * on the interface IFACE.
 *
 *	recorder record IFACE PORT FILE		save them until it is killed
 *	recorder play FILE PORT FROM TO VIA MS	send the saved packets of FROM to TO, from
 *						the address VIA, MS milliseconds apart
 *	recorder pass IFACE PORT FROM TO VIA	the same for each packet as it is captured
 *
 * "record" and "pass" print "ready", and then the sender of each packet.
 */
#include <arpa/inet.h>
#include <err.h>
#include <net/if.h>
#include <linux/if_packet.h>
#include <netinet/if_ether.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

struct packet {
	struct in_addr from;
	int len;
	unsigned char data[1500];
};

static int open_packet_socket(const char *name)
{
	struct sockaddr_ll any = {
		.sll_family = AF_PACKET,
		.sll_protocol = htons(ETH_P_ALL),
		.sll_ifindex = if_nametoindex(name),
	};
	int fd = socket(AF_PACKET, SOCK_DGRAM, htons(ETH_P_ALL));

	if (fd < 0 || bind(fd, (struct sockaddr *)&any, sizeof(any)))
		err(1, "%s", name);
	puts("ready");
	fflush(stdout);
	return fd;
}

/* Wait for the next UDP packet to @port. */
static void capture_udp_packet(int fd, int port, struct packet *packet)
{
	unsigned char buf[65536];
	const struct iphdr *ip = (const void *)buf;
	const struct udphdr *udp;
	ssize_t len;

	for (;;) {
		len = recv(fd, buf, sizeof(buf), 0);
		if (len < 0)
			err(1, "recv");
		udp = (const void *)(buf + ip->ihl * 4);
		if (len < 28 || ip->version != 4 || ip->protocol != IPPROTO_UDP ||
		    udp->dest != htons(port))
			continue;
		packet->from.s_addr = ip->saddr;
		packet->len = ntohs(udp->len) - sizeof(*udp);
		if (packet->len <= 0 || packet->len > (int)sizeof(packet->data))
			continue;
		memcpy(packet->data, udp + 1, packet->len);
		printf("from %s\n", inet_ntoa(packet->from));
		fflush(stdout);
		return;
	}
}

static struct sockaddr_in parse_sockaddr(const char *text, int port)
{
	struct sockaddr_in addr = {
		.sin_family = AF_INET, .sin_port = htons(port),
	};

	if (!inet_aton(text, &addr.sin_addr))
		errx(2, "invalid IPv4 address \"%s\"", text);
	return addr;
}

/* Return a UDP socket that is bound to @via and connected to @to. */
static int connect_udp_socket(const char *via, const char *to, int port)
{
	struct sockaddr_in here = parse_sockaddr(via, port), there = parse_sockaddr(to, port);
	int fd = socket(AF_INET, SOCK_DGRAM, 0), on = 1;

	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(fd, (struct sockaddr *)&here, sizeof(here)) ||
	    connect(fd, (struct sockaddr *)&there, sizeof(there)))
		err(1, "cannot connect from %s to %s", via, to);
	return fd;
}

static void record_packets(char **args)
{
	int fd = open_packet_socket(args[0]), port = atoi(args[1]);
	FILE *file = fopen(args[2], "w");
	struct packet packet;

	if (!file)
		err(1, "%s", args[2]);
	for (;;) {
		memset(&packet, 0, sizeof(packet));
		capture_udp_packet(fd, port, &packet);
		fwrite(&packet, sizeof(packet), 1, file);
		fflush(file);
	}
}

/* Resend the saved packets. Ignore errors from send(), because the receiver may be down. */
static void replay_packets(char **args)
{
	struct sockaddr_in from = parse_sockaddr(args[2], 0);
	int fd = connect_udp_socket(args[4], args[3], atoi(args[1])), sent = 0;
	FILE *file = fopen(args[0], "r");
	struct packet packet;

	if (!file)
		err(1, "%s", args[0]);
	while (fread(&packet, sizeof(packet), 1, file) == 1) {
		if (packet.from.s_addr != from.sin_addr.s_addr)
			continue;
		(void)!send(fd, packet.data, packet.len, 0);
		sent++;
		usleep(atoi(args[5]) * 1000);
	}
	printf("%d\n", sent);
}

static void relay_packets(char **args)
{
	struct sockaddr_in from = parse_sockaddr(args[2], 0);
	int out = connect_udp_socket(args[4], args[3], atoi(args[1]));
	int in = open_packet_socket(args[0]);
	struct packet packet;

	for (;;) {
		capture_udp_packet(in, atoi(args[1]), &packet);
		if (packet.from.s_addr == from.sin_addr.s_addr)
			(void)!send(out, packet.data, packet.len, 0);
	}
}

int main(int argc, char **argv)
{
	if (argc == 5 && !strcmp(argv[1], "record"))
		record_packets(argv + 2);
	else if (argc == 8 && !strcmp(argv[1], "play"))
		replay_packets(argv + 2);
	else if (argc == 7 && !strcmp(argv[1], "pass"))
		relay_packets(argv + 2);
	else
		errx(2, "usage: recorder record|play|pass ...");
	return 0;
}
