// SPDX-License-Identifier: GPL-2.0-only
/*
 * badpackets PORT COUNT KEY: capture an incoming vcs_cman packet, and derive from
 * it COUNT packets of each kind that this node must drop. Prints the name of the
 * drop counter for each kind.
 *
 * Packets whose message is invalid are encrypted with the cluster key in the file
 * KEY. These packets claim to come from another incarnation of the sender, so that they do not use
 * up the real sender's sequence numbers. A new incarnation is ignored until it has replied to a
 * challenge, so this program first replies to the challenge.
 */
#include <arpa/inet.h>
#include <err.h>
#include <linux/if_ether.h>
#include <netinet/ip.h>
#include <netinet/udp.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "wire.h"

/* Ballot number 1 of proposer 1. */
#define FIRST_BALLOT (1ULL << 32 | 1)

struct capture {
	u8 data[CMAN_PACKET_MAX];
	size_t len;
	struct cman_outer outer;
	struct sockaddr_in to;
};

static u8 buf[65000];
static u8 key[crypto_aead_xchacha20poly1305_ietf_KEYBYTES];
static int out = -1;
static int count;
static u64 sealed;	/* number of encrypted packets sent */

static int parse_packet(const u8 *ip, size_t len, int port, struct capture *c)
{
	const struct iphdr *iph = (const void *)ip;
	const struct udphdr *udp = (const void *)(ip + iph->ihl * 4);

	if (len < sizeof(*iph) + sizeof(*udp) || iph->protocol != IPPROTO_UDP ||
	    iph->frag_off & htons(0x3fff) || udp->dest != htons(port))
		return 0;
	c->len = ntohs(udp->len) - sizeof(*udp);
	if (c->len > sizeof(c->data) || c->len < CMAN_OUTER_LEN)
		return 0;
	memcpy(c->data, udp + 1, c->len);
	c->to.sin_family = AF_INET;
	c->to.sin_port = udp->dest;
	c->to.sin_addr.s_addr = iph->daddr;
	return !cman_packet_header_decode(&c->outer, get_unaligned_le64(c->data + 8),
					  c->data, c->len);
}

static void capture_packet(struct capture *c, int port)
{
	int in = socket(AF_PACKET, SOCK_DGRAM, htons(ETH_P_IP));
	ssize_t len;

	if (in < 0)
		err(1, "packet socket");
	do {
		len = recv(in, buf, sizeof(buf), 0);
		if (len < 0)
			err(1, "recv");
	} while (!parse_packet(buf, len, port, c));
	close(in);
}

static void send_packet_copies(const char *counter, const struct capture *c, size_t len)
{
	int i;

	for (i = 0; i < count; i++)
		if (sendto(out, buf, len, 0, (const void *)&c->to,
			   sizeof(c->to)) != (ssize_t)len)
			err(1, "%s: sendto", counter);
	puts(counter);
}

static u8 *copy_packet(const struct capture *c)
{
	return memcpy(buf, c->data, c->len);
}

static void send_with_header(const char *counter, const struct capture *c,
			     const struct cman_outer *outer)
{
	cman_packet_header_encode(outer, copy_packet(c));
	send_packet_copies(counter, c, c->len);
}

static void send_altered_packets(const struct capture *c)
{
	struct cman_outer outer;

	copy_packet(c);
	send_packet_copies("replay", c, c->len);
	send_packet_copies("short", c, 1);
	send_packet_copies("short", c, CMAN_OUTER_LEN + CMAN_TAG_LEN);
	send_packet_copies("long", c, CMAN_LARGE_PACKET_MAX + 1);
	send_packet_copies("long", c, sizeof(buf));
	copy_packet(c)[0] ^= 1;
	send_packet_copies("magic", c, c->len);
	copy_packet(c)[4] ^= 0x80;
	send_packet_copies("version", c, c->len);
	copy_packet(c)[6] ^= 1;
	send_packet_copies("range", c, c->len);

	outer = c->outer;
	outer.cluster ^= 1;
	send_with_header("cluster", c, &outer);
	outer = c->outer;
	outer.seq = 0;
	send_with_header("range", c, &outer);
	outer = c->outer;
	outer.nodeid = 0xfffffff0;
	send_with_header("sender", c, &outer);

	outer = c->outer;
	outer.seq += 1000;
	send_with_header("auth", c, &outer);
	outer = c->outer;
	outer.incarnation ^= 1;
	send_with_header("auth", c, &outer);
	copy_packet(c)[c->len - 1] ^= 1;
	send_packet_copies("auth", c, c->len);
	copy_packet(c)[CMAN_OUTER_LEN] ^= 1;
	send_packet_copies("auth", c, c->len);
	copy_packet(c);
	send_packet_copies("auth", c, c->len - 1);
	send_packet_copies("auth", c, c->len + 1);
}

static u32 now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (u32)(now.tv_sec * 1000 + now.tv_nsec / 1000000);
}

/* Encrypts and sends the message that is in buf at offset CMAN_OUTER_LEN. */
static void encrypt_and_send(const struct capture *c, size_t len)
{
	struct cman_outer outer = c->outer;
	u8 sent[CMAN_PACKET_MAX];
	u8 *to = sent + CMAN_OUTER_LEN;

	outer.incarnation ^= 1;
	outer.seq = ++sealed;
	outer.sent_ms = now_ms();
	randombytes_buf(outer.nonce, sizeof(outer.nonce));
	cman_packet_header_encode(&outer, sent);
	crypto_aead_xchacha20poly1305_ietf_encrypt(to, NULL, buf + CMAN_OUTER_LEN,
						   len, sent, CMAN_OUTER_LEN,
						   NULL, outer.nonce, key);
	len += CMAN_OUTER_LEN + CMAN_TAG_LEN;
	if (sendto(out, sent, len, 0, (const void *)&c->to, sizeof(c->to)) !=
	    (ssize_t)len)
		err(1, "sendto");
}

static void send_message(const char *counter, const struct capture *c,
			 const struct cman_msg *msg, int extra_len)
{
	size_t len = cman_msg_encode(msg, buf + CMAN_OUTER_LEN, CMAN_MSG_MAX);
	int i;

	if (!len)
		errx(1, "%s: cannot encode the message", counter);
	for (i = 0; i < count; i++)
		encrypt_and_send(c, len + extra_len);
	puts(counter);
}

/* Returns false if @packet is not a probe. */
static bool parse_probe(struct cman_ctl *ctl, u8 *packet, size_t len)
{
	struct cman_outer outer;
	u8 *message = packet + CMAN_OUTER_LEN;

	if (cman_packet_header_decode(&outer, get_unaligned_le64(packet + 8), packet,
				      len) ||
	    crypto_aead_xchacha20poly1305_ietf_decrypt(message, NULL, NULL,
						       message,
						       len - CMAN_OUTER_LEN,
						       packet, CMAN_OUTER_LEN,
						       outer.nonce, key))
		return false;
	return !cman_control_msg_decode(ctl, message,
				 len - CMAN_OUTER_LEN - CMAN_TAG_LEN) &&
	       ctl->type == CMAN_CTL_PROBE;
}

/* Sends a HELLO and replies to the resulting probe, so that the incarnation is accepted. */
static void validate_incarnation(const struct capture *c)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO };
	u8 packet[CMAN_PACKET_MAX];
	struct cman_ctl ctl;
	ssize_t len;

	encrypt_and_send(c, cman_msg_encode(&hello, buf + CMAN_OUTER_LEN,
					    CMAN_MSG_MAX));
	do {
		len = recv(out, packet, sizeof(packet), 0);
		if (len < 0)
			err(1, "no probe received");
	} while (!parse_probe(&ctl, packet, len));
	ctl.type = CMAN_CTL_PROBE_REPLY;
	cman_control_msg_encode(&ctl, buf + CMAN_OUTER_LEN);
	encrypt_and_send(c, CMAN_CTL_LEN);
}

/* Sends invalid but correctly encrypted messages to the coordinator of a view. */
static void send_invalid_messages(const struct capture *c)
{
	struct cman_msg hello = { .type = CMAN_MSG_HELLO };
	struct cman_msg no_role = { .type = CMAN_MSG_HELLO, .role = 0xff };
	/* These messages name a cluster UUID and an incarnation that do not exist. */
	struct cman_msg prepare = { .type = CMAN_MSG_PREPARE, .slot = 1,
				    .ballot = FIRST_BALLOT };
	struct cman_msg no_slot = { .type = CMAN_MSG_PREPARE,
				    .ballot = FIRST_BALLOT };
	struct cman_msg challenge = { .type = CMAN_MSG_CHALLENGE, .nonce = 1 };
	struct cman_msg form = { .type = CMAN_MSG_FORM_PREPARE,
				 .ballot = FIRST_BALLOT };
	struct cman_msg join = { .type = CMAN_MSG_JOIN };
	int i;

	validate_incarnation(c);
	buf[CMAN_OUTER_LEN] = CMAN_MSG_END;
	for (i = 0; i < count; i++)
		encrypt_and_send(c, 1);
	puts("type");
	send_message("short", c, &hello, -1);
	send_message("long", c, &prepare, 1);
	send_message("range", c, &no_role, 0);
	send_message("range", c, &no_slot, 0);
	send_message("uuid", c, &prepare, 0);
	send_message("stale", c, &challenge, 0);
	send_message("state", c, &form, 0);

	/*
	 * Introduce the joining node with a valid HELLO. The receiver then drops the JOIN, because
	 * the JOIN's options are all 0 and so differ from the cluster's.
	 */
	encrypt_and_send(c, cman_msg_encode(&hello, buf + CMAN_OUTER_LEN,
					    CMAN_MSG_MAX));
	send_message("options", c, &join, 0);
}

static void read_key(const char *path)
{
	FILE *file = fopen(path, "r");

	if (!file || fread(key, sizeof(key), 1, file) != 1)
		err(1, "%s", path);
	fclose(file);
}

int main(int argc, char **argv)
{
	static struct capture c;

	if (argc != 4)
		errx(2, "usage: badpackets PORT COUNT KEY");
	count = atoi(argv[2]);
	read_key(argv[3]);
	out = socket(AF_INET, SOCK_DGRAM, 0);
	if (out < 0)
		err(1, "socket");
	capture_packet(&c, atoi(argv[1]));
	send_altered_packets(&c);
	send_invalid_messages(&c);
	return 0;
}
