/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The connections of the kernel's DLM to other nodes. It waits for ever where one stands still, and
 * TCP asks less and less often whether the other end is there again.
 */
#ifndef DLMD_LINKS_H
#define DLMD_LINKS_H

#include <linux/inet_diag.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/socket.h>
#include <linux/vcs.h>

#define TCP_CONNS_MAX	(4 * VCS_GROUP_MEMBERS_MAX)	/* from each end, an old and a new one */

struct tcp_conn {
	struct sockaddr_storage peer;
	struct inet_diag_sockid id;	/* by which the kernel knows it */
	/* It is made, and the DLM sends by it. On a second one the DLM only listens. */
	bool used_for_tx;
	/* It has had data to deliver for 1.5 s, and the peer has acknowledged none of it. */
	bool stalled;
	/* It has retransmitted in the last few seconds. */
	bool retransmitting;
	/* The peer responds, but its DLM does not read. */
	bool zero_window;
	/*
	 * The DLM waits for room in its buffer. Since Linux 6.3 it would not notice that the
	 * connection has ended.
	 */
	bool sndbuf_full;
};

/*
 * Returns the number of connections, or a negative libnl error. Progress is measured between
 * calls, so call it regularly, and from one thread only.
 */
int tcp_conns_dump(sa_family_t family, struct tcp_conn *conns, size_t max);
/*
 * Ends it; 0, or such an error. The DLM makes another one at once, and sends again what was not
 * answered.
 */
int tcp_conn_reset(const struct tcp_conn *conn);
/*
 * Has the DLMs of @peers connect to the one at @from; takes a second. In Linux 6.1 a DLM gives up
 * for good when it has no route for a moment. It begins again when a connection of that node
 * breaks: so this makes one, and breaks it. Only for peers that have no other one with this node.
 */
void tcp_trigger_reconnect(const struct sockaddr_storage *from,
			   const struct sockaddr_storage *peers, size_t nr);

#endif
