/* SPDX-License-Identifier: GPL-2.0-only */
/* Detects that a machine is running from the IP packets that it sends. */
#ifndef LIB_PACKET_H
#define LIB_PACKET_H

/* How long to listen: longer than any heartbeat interval that is useful. */
#define PACKET_LISTEN_MS	2000

/*
 * Returns a socket that becomes readable when a packet from @address arrives on
 * any interface, even if the firewall drops it; or -1 with errno.
 */
int packet_listen(int family, const void *address);

#endif
