/* SPDX-License-Identifier: GPL-2.0-only */
/* Detects that a node is running by sniffing its IP packets. */
#ifndef LIB_PACKET_H
#define LIB_PACKET_H

/* How long to listen for packets; longer than any practical heartbeat interval. */
#define PACKET_LISTEN_MS	2000

/*
 * Returns a socket that becomes readable when a packet from @address arrives on any interface, even
 * a packet that the firewall drops. On failure, returns -1 and sets errno.
 */
[[nodiscard]] int packet_open_sniffer_socket(int family, const void *address);

#define PACKET_SENDER_MAX	64

/*
 * Read a packet from the sniffer socket @fd. Write the packet's source MAC address and the
 * receiving interface to @text. Returns @text.
 */
const char *packet_read_and_describe_sender(int fd, char text[PACKET_SENDER_MAX]);

#endif
