/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The TCP connections of the kernel's DLM. The DLM waits forever on a stalled connection, while TCP
 * backs off exponentially and is slow to notice that the peer is reachable again.
 */
#ifndef DLMD_TCP_CONN_H
#define DLMD_TCP_CONN_H

#include <linux/inet_diag.h>
#include <linux/vcs.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>

/* Allow for an old and a new connection in each direction for each peer. */
#define TCP_CONNS_MAX	(4 * VCS_GROUP_MEMBERS_MAX)

struct tcp_conn {
	struct sockaddr_storage peer;
	struct inet_diag_sockid id;
	/* the connection is established, and the DLM sends on it */
	bool used_for_tx;
	/* data is queued, and none of it has been acknowledged for 1.5 s */
	bool stalled;
	/* TCP has retransmitted within the last few seconds */
	bool retransmitting;
	/* the peer advertises a zero window: it is reachable, but its DLM does not read */
	bool zero_window;
	/*
	 * The send buffer is full. Since Linux 6.3, the DLM does not notice a connection reset
	 * while its send buffer is full.
	 */
	bool sndbuf_full;
};

/*
 * Fill @conns with the DLM's connections to @peers. @peers must not be empty, and all its addresses
 * must be of one family. Returns the number of connections, -E2BIG if there are more than @max, or
 * -EIO if the dump fails. Progress is measured between calls, so call this function regularly, and
 * from one thread only.
 */
int tcp_conns_dump(const struct sockaddr_storage *peers, size_t nr_peers, struct tcp_conn *conns,
		   size_t max);
/* Reset @conn, which makes the DLM reconnect and retransmit. Returns 0 or a libnl error. */
int tcp_conn_reset(const struct tcp_conn *conn);
/* Abort every pending connection attempt to the DLM port of @peer. Any thread may call this. */
void tcp_abort_connects(const struct sockaddr_storage *peer);
/* Return true if the DLM is connected to @peer, or if the query fails. Thread-safe. */
bool tcp_may_be_connected(const struct sockaddr_storage *peer);
/*
 * Make the DLMs of @peers connect to the local DLM at @from. The call takes one second. In Linux
 * 6.1, a DLM stops reconnecting after a brief loss of its route to a node. The DLM retries only
 * when a connection from that node breaks, so this function opens a connection and resets it. Call
 * only for peers that have no other connection with the local node.
 */
void tcp_trigger_reconnect(const struct sockaddr_storage *from,
			   const struct sockaddr_storage *peers, size_t nr);

#endif
