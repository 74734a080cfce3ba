/* SPDX-License-Identifier: GPL-2.0-only */
/* Buffered TCP connections that never block. The caller serializes the calls for a connection. */
#ifndef VCS_DLM_CONN_H
#define VCS_DLM_CONN_H

#include <linux/socket.h>
#include <linux/workqueue.h>

#define CONN_PORT		21064
/* Fits nearly any MTU. The first message fills a segment, so an MTU fault keeps the link down. */
#define CONN_SEGMENT_SIZE	1024
#define CONN_BUFFER_SIZE	7168

struct socket;

/* The work that a connection queues whenever something has happened. */
struct conn_waker {
	struct workqueue_struct *queue;
	struct work_struct work;
};

struct conn {
	struct socket *socket;
	unsigned long created;		/* jiffies */
	size_t in_len;
	size_t out_len;
	u8 in[CONN_BUFFER_SIZE];	/* received, and not yet consumed */
	u8 out[CONN_BUFFER_SIZE];	/* not yet passed to the socket */
};

bool conn_same_address(const struct sockaddr_storage *a, const struct sockaddr_storage *b);

/*
 * These return an ERR_PTR() on failure. Call them in a memalloc_noio scope. For a listener, @local
 * need not be configured yet.
 */
struct conn *conn_listen(const struct sockaddr_storage *local, struct conn_waker *waker);
struct conn *conn_dial(const struct sockaddr_storage *local, const struct sockaddr_storage *remote,
		       struct conn_waker *waker);
/* Fails with -EAGAIN if nobody is waiting, and with -EACCES if the source port is not reserved. */
struct conn *conn_accept(struct conn *listener, struct sockaddr_storage *remote);
void conn_set_waker(struct conn *conn, struct conn_waker *waker);
/* Reset the connection, and set *@conn to NULL, which it may already be. */
void conn_close(struct conn **conn);

bool conn_is_dialing(const struct conn *conn);
u32 conn_retransmissions(const struct conn *conn);

/* Append to @conn->in. Returns the number of new bytes, or a negative errno if it has failed. */
int conn_fill(struct conn *conn);
void conn_consume(struct conn *conn, size_t len);
/* Send from @conn->out. Returns the number of bytes sent, or a negative errno if it has failed. */
int conn_flush(struct conn *conn);

#endif
