// SPDX-License-Identifier: GPL-2.0-only
/*
 * TCP connections between the nodes.
 *
 * A connection fails once its data has been unacknowledged for UNACKED_MAX_MS, so that a new one
 * takes its place long before TCP's backoff would let it resume. The peer's TCP acknowledges data
 * even while its processes are starved. Connections come from a reserved port, which keeps out the
 * unprivileged users of a node (safety.rst, D3).
 */
#include <linux/random.h>
#include <linux/slab.h>
#include <linux/tcp.h>
#include <net/ipv6.h>
#include <net/sock.h>

#include "conn.h"

#define UNACKED_MAX_MS		1000
/* The range that the NFS client uses, which avoids well-known services. */
#define FIRST_SOURCE_PORT	665
#define NR_SOURCE_PORTS		(PROT_SOCK - FIRST_SOURCE_PORT)

/* The port has the same offset in both families. */
static __be16 *address_port(struct sockaddr_storage *addr)
{
	return &((struct sockaddr_in *)addr)->sin_port;
}

static int address_len(const struct sockaddr_storage *addr)
{
	return addr->ss_family == AF_INET ? sizeof(struct sockaddr_in) :
					    sizeof(struct sockaddr_in6);
}

bool conn_same_address(const struct sockaddr_storage *a, const struct sockaddr_storage *b)
{
	const struct sockaddr_in6 *a6 = (const void *)a, *b6 = (const void *)b;
	const struct sockaddr_in *a4 = (const void *)a, *b4 = (const void *)b;

	if (a->ss_family != b->ss_family)
		return false;
	if (a->ss_family == AF_INET)
		return a4->sin_addr.s_addr == b4->sin_addr.s_addr;
	return a->ss_family != AF_INET6 || ipv6_addr_equal(&a6->sin6_addr, &b6->sin6_addr);
}

static void conn_wake(struct sock *sk)
{
	struct conn_waker *waker;

	read_lock_bh(&sk->sk_callback_lock);
	waker = sk->sk_user_data;
	if (waker)
		queue_work(waker->queue, &waker->work);
	read_unlock_bh(&sk->sk_callback_lock);
}

/* A socket that has not been accepted yet inherits this callback, and the listener's waker. */
static void listener_wake(struct sock *sk)
{
	if (sk->sk_state == TCP_LISTEN)
		conn_wake(sk);
}

void conn_set_waker(struct conn *conn, struct conn_waker *waker)
{
	struct sock *sk = conn->socket->sk;

	write_lock_bh(&sk->sk_callback_lock);
	sk->sk_user_data = waker;
	write_unlock_bh(&sk->sk_callback_lock);
}

static struct conn *conn_wrap(struct socket *socket)
{
	struct conn *conn = kvmalloc(sizeof(*conn), GFP_KERNEL | __GFP_NOWARN);
	struct sock *sk = socket->sk;

	/* A reset frees the socket at once, so that none of its callbacks outlives the module. */
	sock_no_linger(sk);
	if (!conn) {
		sock_release(socket);
		return ERR_PTR(-ENOMEM);
	}
	conn->socket = socket;
	conn->created = jiffies;
	conn->in_len = 0;
	conn->out_len = 0;
	sk->sk_allocation = GFP_NOIO;
	return conn;
}

static void conn_install_callbacks(struct conn *conn, struct conn_waker *waker)
{
	struct sock *sk = conn->socket->sk;

	lock_sock(sk);
	conn_set_waker(conn, waker);
	sk->sk_data_ready = conn_wake;
	sk->sk_write_space = conn_wake;
	sk->sk_state_change = conn_wake;
	sk->sk_error_report = conn_wake;
	release_sock(sk);
}

void conn_close(struct conn **conn)
{
	if (!*conn)
		return;
	conn_set_waker(*conn, NULL);
	sock_release((*conn)->socket);
	kvfree(*conn);
	*conn = NULL;
}

static int conn_set_option(struct conn *conn, int level, int option, int value)
{
	return conn->socket->ops->setsockopt(conn->socket, level, option, KERNEL_SOCKPTR(&value),
					     sizeof(value));
}

static struct conn *conn_or_error(struct conn *conn, int err)
{
	if (!err)
		return conn;
	conn_close(&conn);
	return ERR_PTR(err);
}

/* Accepted sockets inherit the options of their listener. */
static struct conn *conn_create(int family)
{
	struct socket *socket;
	struct conn *conn;
	int err;

	err = sock_create_kern(&init_net, family, SOCK_STREAM, IPPROTO_TCP, &socket);
	if (err)
		return ERR_PTR(err);
	conn = conn_wrap(socket);
	if (IS_ERR(conn))
		return conn;
	err = conn_set_option(conn, SOL_TCP, TCP_NODELAY, 1) ?:
	      conn_set_option(conn, SOL_TCP, TCP_MAXSEG, CONN_SEGMENT_SIZE) ?:
	      conn_set_option(conn, SOL_TCP, TCP_USER_TIMEOUT, UNACKED_MAX_MS);
	return conn_or_error(conn, err);
}

static int conn_bind(struct conn *conn, const struct sockaddr_storage *local, u16 port)
{
	struct sockaddr_storage addr = *local;

	*address_port(&addr) = htons(port);
	return kernel_bind(conn->socket, (void *)&addr, address_len(&addr));
}

struct conn *conn_listen(const struct sockaddr_storage *local, struct conn_waker *waker)
{
	struct conn *conn = conn_create(local->ss_family);
	int err;

	if (IS_ERR(conn))
		return conn;
	sock_set_reuseaddr(conn->socket->sk);
	conn_set_waker(conn, waker);
	conn->socket->sk->sk_data_ready = listener_wake;
	err = conn_set_option(conn, SOL_IP, IP_FREEBIND, 1) ?: conn_bind(conn, local, CONN_PORT) ?:
	      kernel_listen(conn->socket, SOMAXCONN);
	return conn_or_error(conn, err);
}

struct conn *conn_dial(const struct sockaddr_storage *local, const struct sockaddr_storage *remote,
		       struct conn_waker *waker)
{
	struct conn *conn = conn_create(local->ss_family);
	/* The peer or a firewall may still know the last port. */
	unsigned int first = get_random_u32() % NR_SOURCE_PORTS, i;
	struct sockaddr_storage addr = *remote;
	int err = -EADDRINUSE;

	if (IS_ERR(conn))
		return conn;
	conn_install_callbacks(conn, waker);
	for (i = 0; i < NR_SOURCE_PORTS && err == -EADDRINUSE; i++)
		err = conn_bind(conn, local, FIRST_SOURCE_PORT + (first + i) % NR_SOURCE_PORTS);
	*address_port(&addr) = htons(CONN_PORT);
	if (!err)
		err = kernel_connect(conn->socket, (void *)&addr, address_len(&addr), O_NONBLOCK);
	return conn_or_error(conn, err == -EINPROGRESS ? 0 : err);
}

struct conn *conn_accept(struct conn *listener, struct sockaddr_storage *remote)
{
	struct socket *socket;
	struct conn *conn;
	int err;

	err = kernel_accept(listener->socket, &socket, O_NONBLOCK);
	if (err)
		return ERR_PTR(err);
	conn = conn_wrap(socket);
	if (IS_ERR(conn))
		return conn;
	conn_install_callbacks(conn, NULL);
	if (kernel_getpeername(socket, (void *)remote) < 0)
		err = -ECONNABORTED;
	else if (ntohs(*address_port(remote)) >= PROT_SOCK)
		err = -EACCES;
	return conn_or_error(conn, err);
}

bool conn_is_dialing(const struct conn *conn)
{
	return READ_ONCE(conn->socket->sk->sk_state) == TCP_SYN_SENT;
}

u32 conn_retransmissions(const struct conn *conn)
{
	return READ_ONCE(tcp_sk(conn->socket->sk)->total_retrans);
}

int conn_fill(struct conn *conn)
{
	struct kvec vec = { conn->in + conn->in_len, CONN_BUFFER_SIZE - conn->in_len };
	struct msghdr msg = {};
	int ret;

	if (!vec.iov_len)
		return 0;
	ret = kernel_recvmsg(conn->socket, &msg, &vec, 1, vec.iov_len, MSG_DONTWAIT);
	if (ret <= 0)
		return ret == -EAGAIN ? 0 : ret ?: -ECONNRESET;
	conn->in_len += ret;
	return ret;
}

void conn_consume(struct conn *conn, size_t len)
{
	conn->in_len -= len;
	memmove(conn->in, conn->in + len, conn->in_len);
}

int conn_flush(struct conn *conn)
{
	struct msghdr msg = { .msg_flags = MSG_DONTWAIT | MSG_NOSIGNAL };
	struct kvec vec = { conn->out, conn->out_len };
	int ret;

	if (!vec.iov_len)
		return 0;
	ret = kernel_sendmsg(conn->socket, &msg, &vec, 1, vec.iov_len);
	if (ret < 0)
		return ret == -EAGAIN ? 0 : ret;
	conn->out_len -= ret;
	memmove(conn->out, conn->out + ret, conn->out_len);
	return ret;
}
