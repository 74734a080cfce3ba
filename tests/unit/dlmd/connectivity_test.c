// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the probing of a peer's DLM port and the monitoring of DLM connections, between two network
 * namespaces.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "vcs-dlmd/failover_ping.h"
#include "vcs-dlmd/failover_route.h"
#include "vcs-dlmd/port_filter.h"
#include "vcs-dlmd/tcp_conn.h"
#include "vcs-dlmd/link_monitor.h"
#include "vcsctl/probe.h"
#include "test.h"

#define PROBE_MS	600
#define LOCAL	"10.9.0.1"
#define PEER	"10.9.0.2"
#define ABSENT	"10.9.0.3"	/* a member that does not respond */
#define LOCAL6	"fd09::1"
#define PEER6	"fd09::2"

static int local_ns, peer_ns = -1;
static bool is_root;		/* root outside a user namespace, as BPF requires */
static int dlm = -1;		/* the listening socket of the peer */

static struct sockaddr_storage make_addr(const char *text, int port)
{
	struct sockaddr_storage addr = { .ss_family = AF_INET };
	struct sockaddr_in6 *in6 = (struct sockaddr_in6 *)&addr;
	struct sockaddr_in *in = (struct sockaddr_in *)&addr;

	in->sin_port = htons(port);
	if (inet_pton(AF_INET, text, &in->sin_addr))
		return addr;
	addr.ss_family = AF_INET6;
	assert_int_equal(inet_pton(AF_INET6, text, &in6->sin6_addr), 1);
	return addr;
}

static void run_in_ns(int namespace, const char *commands)
{
	assert_int_equal(setns(namespace, CLONE_NEWNET), 0);
	assert_int_equal(system(commands), 0);
	assert_int_equal(setns(local_ns, CLONE_NEWNET), 0);
}

static void wait_for_condition_in_ns(int namespace, const char *condition)
{
	char command[128];

	snprintf(command, sizeof(command), "timeout 20 sh -c 'until %s; do :; done'", condition);
	run_in_ns(namespace, command);
}

static void listen_on_peer(const char *text)
{
	struct sockaddr_storage addr = make_addr(text, REACH_PORT);

	assert_int_equal(setns(peer_ns, CLONE_NEWNET), 0);
	dlm = socket(addr.ss_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(dlm, (struct sockaddr *)&addr, sizeof(addr)), 0);
	assert_int_equal(listen(dlm, 5), 0);
	assert_int_equal(setns(local_ns, CLONE_NEWNET), 0);
}

static int stop_listening(void **state)
{
	if (dlm >= 0)
		close(dlm);
	dlm = -1;
	return 0;
}

static bool refused;

static enum reach probe_port(const char *from, const char *to)
{
	struct reach_node node = { .addr = make_addr(to, 1234) };
	struct sockaddr_storage local = make_addr(from, 1234);

	assert_int_equal(tcp_probe_reachability(&local, &node, 1, PROBE_MS), 0);
	refused = node.refused;
	return node.reach;
}

static void test_probe_reaches_open_dlm_port(void **state)
{
	listen_on_peer(PEER);
	assert_int_equal(probe_port(LOCAL, PEER), REACH_ALL);
	/* The probe leaves no connection behind on the peer. */
	wait_for_condition_in_ns(peer_ns, "! ss -Htan | grep -qv LISTEN");
	assert_int_equal(accept(dlm, NULL, NULL), -1);
	assert_int_equal(errno, EAGAIN);
}

static bool delay_next_send;

/* Simulates a busy host: after sending, the process does not run for a whole probe timeout. */
ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
	ssize_t len = syscall(SYS_sendmsg, fd, message, flags);

	if (delay_next_send)
		usleep(PROBE_MS * 1000);
	delay_next_send = false;
	return len;
}

static void test_probe_tolerates_descheduling(void **state)
{
	listen_on_peer(PEER);
	delay_next_send = true;
	assert_int_equal(probe_port(LOCAL, PEER), REACH_ALL);
}

static void test_probe_reaches_dlm_port_over_ipv6(void **state)
{
	listen_on_peer(PEER6);
	assert_int_equal(probe_port(LOCAL6, PEER6), REACH_ALL);
}

static void test_probe_reports_closed_port_as_refused(void **state)
{
	struct timespec from, to;

	clock_gettime(CLOCK_MONOTONIC, &from);
	assert_int_equal(probe_port(LOCAL, PEER), REACH_NONE);
	clock_gettime(CLOCK_MONOTONIC, &to);
	assert_true((to.tv_sec - from.tv_sec) * 1000 +
		    (to.tv_nsec - from.tv_nsec) / 1000000 >= PROBE_MS - 100);
	assert_true(refused);
}

/* As with a firewall, the port is open but the replies are dropped. */
static void test_dropped_replies_are_detected(void **state)
{
	listen_on_peer(PEER);
	run_in_ns(peer_ns, "ip rule add pref 5 ipproto tcp sport 21064 blackhole");
	assert_int_equal(probe_port(LOCAL, PEER), REACH_NONE);
	assert_false(refused);
	run_in_ns(peer_ns, "ip rule del pref 5");
	assert_int_equal(probe_port(LOCAL, PEER), REACH_ALL);
}

/* Both ends use jumbo frames, but the path drops them. */
static void test_path_mtu_fault_is_detected(void **state)
{
	listen_on_peer(PEER);
	run_in_ns(local_ns, "ip link set va mtu 9000");
	run_in_ns(peer_ns, "ip route change 10.9.0.0/24 dev vb advmss 8960");
	assert_int_equal(probe_port(LOCAL, PEER), REACH_SMALL);
	run_in_ns(local_ns, "ip link set va mtu 1500");
	assert_int_equal(probe_port(LOCAL, PEER), REACH_ALL);
}

/* After a failover, only TCP is routed over the other link, which may have a larger MTU. */
static void test_probe_uses_mtu_of_failover_route(void **state)
{
	enum reach reach;

	listen_on_peer(PEER);
	run_in_ns(peer_ns, "ip route change 10.9.0.0/24 dev vb advmss 8960");
	run_in_ns(local_ns, "ip link set va mtu 9000 && ip route add " PEER " dev va mtu 1500");
	run_in_ns(local_ns, "ip route add " PEER " dev va table 5");
	run_in_ns(local_ns, "ip rule add pref 5 ipproto tcp lookup 5");
	reach = probe_port(LOCAL, PEER);
	run_in_ns(local_ns, "ip rule del pref 5 && ip route flush table 5");
	run_in_ns(local_ns, "ip route del " PEER " && ip link set va mtu 1500");
	assert_int_equal(reach, REACH_SMALL);
}

/* Both links of the peer are behind one router, which has a link-local address. */
static void test_failover_route_leads_to_an_ipv6_router(void **state)
{
	static const char *const link0[] = { "10.8.0.2", "fd08::2" };
	struct link_addr self[VCS_LINKS_MAX] = {}, peer[VCS_LINKS_MAX] = {};

	run_in_ns(local_ns, "ip route add 10.8.0.0/24 via inet6 fe80::9 dev va");
	run_in_ns(local_ns, "ip route add fd00::/12 via fe80::9 dev va");
	assert_true(link_addr_parse(&self[2], LOCAL6) && link_addr_parse(&peer[2], "fd07::2"));
	for (size_t i = 0; i < sizeof(link0) / sizeof(*link0); i++) {
		assert_true(link_addr_parse(&peer[0], link0[i]));
		assert_int_equal(link_used_by_dlm(self, peer), 0);
		assert_int_equal(failover_route_set(&peer[0], &self[2], &peer[2]), 0);
		assert_int_equal(link_used_by_dlm(self, peer), 2);
		failover_route_clear(&peer[0]);
	}
	run_in_ns(local_ns, "ip route del 10.8.0.0/24 && ip route del fd00::/12");
}

/* The main table leads to another network. Only a source rule leads to the link's own router. */
static void test_failover_route_stays_on_the_interface_of_the_link(void **state)
{
	struct link_addr peer, local, via;

	assert_true(link_addr_parse(&peer, "10.8.0.2") && link_addr_parse(&local, LOCAL) &&
		    link_addr_parse(&via, "10.7.0.2"));
	run_in_ns(local_ns, "ip link add other up type veth");
	run_in_ns(local_ns, "ip address add 10.6.0.1/24 dev other");
	run_in_ns(local_ns, "ip route add 10.7.0.0/24 via 10.6.0.9");
	assert_int_equal(failover_route_set(&peer, &local, &via), -ENETUNREACH);

	run_in_ns(local_ns, "ip route add 10.7.0.0/24 via 10.5.0.9 dev va onlink table 5");
	run_in_ns(local_ns, "ip rule add pref 5 from " LOCAL " lookup 5");
	assert_int_equal(failover_route_set(&peer, &local, &via), 0);
	run_in_ns(local_ns, "ip route show table 21064 | grep -q 'via 10.5.0.9 dev va'");
	failover_route_clear(&peer);
	run_in_ns(local_ns, "ip rule del pref 5 && ip route flush table 5 && ip link del other");
}

static void test_packets_that_wait_for_a_router_are_dropped(void **state)
{
	struct sockaddr_storage to = make_addr("10.7.0.2", 9);
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	struct link_addr local, peer;

	assert_true(link_addr_parse(&local, LOCAL) && link_addr_parse(&peer, "10.7.0.2"));
	run_in_ns(local_ns, "ip route add 10.7.0.0/24 via 10.9.0.9");
	assert_int_equal(sendto(fd, "", 1, 0, (struct sockaddr *)&to, sizeof(to)), 1);
	failover_drop_queued_packets(&local, &peer);
	run_in_ns(local_ns, "! ip neighbour show 10.9.0.9 | grep -q INCOMPLETE");
	run_in_ns(local_ns, "ip route del 10.7.0.0/24");
	close(fd);
}

/* A peer with a smaller MTU advertises that limit, and the probe must not exceed it. */
static void test_smaller_peer_mtu_is_respected(void **state)
{
	listen_on_peer(PEER);
	run_in_ns(local_ns, "ip link set va mtu 9000");
	run_in_ns(peer_ns, "ip route change 10.9.0.0/24 dev vb");
	assert_int_equal(probe_port(LOCAL, PEER), REACH_ALL);
	run_in_ns(local_ns, "ip link set va mtu 1500");
}

static void test_peers_are_probed_in_parallel(void **state)
{
	struct sockaddr_storage from = make_addr(LOCAL, 0);
	struct reach_node nodes[REACH_MAX];
	size_t i;

	for (i = 0; i < REACH_MAX; i++)
		nodes[i].addr = make_addr(i % 2 ? PEER : "10.9.0.3", 0);
	listen_on_peer(PEER);
	assert_int_equal(tcp_probe_reachability(&from, nodes, REACH_MAX, PROBE_MS), 0);
	for (i = 0; i < REACH_MAX; i++)
		assert_int_equal(nodes[i].reach, i % 2 ? REACH_ALL : REACH_NONE);
}

static void test_probe_fails_if_local_address_is_missing(void **state)
{
	struct reach_node node = { .addr = make_addr(PEER, 0) };
	struct sockaddr_storage from = make_addr("10.9.0.77", 0);

	assert_int_equal(tcp_probe_reachability(&from, &node, 1, PROBE_MS), -EADDRNOTAVAIL);
}

static int connect_to_peer(void)
{
	struct sockaddr_storage to = make_addr(PEER, REACH_PORT);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
	assert_int_equal(send(fd, "", 1, 0), 1);
	return fd;
}

static int dump_conns(struct tcp_conn *conns, size_t max)
{
	struct sockaddr_storage peers[] = { make_addr(PEER, 0), make_addr(ABSENT, 0) };

	return tcp_conns_dump(peers, 2, conns, max);
}

static int find_stalled_conn(struct tcp_conn *conn)
{
	return dump_conns(conn, 1) && conn->stalled;
}

static int await_stall(struct tcp_conn *conn)
{
	int i;

	for (i = 0; i < 50 && !find_stalled_conn(conn); i++)
		usleep(100000);
	return i;
}

/* A firewall has lost its state for the connection, but would allow a new connection. */
static void test_stalled_connection_is_reset(void **state)
{
	struct sockaddr_storage to = make_addr(PEER, 0);
	struct tcp_conn conn;
	int fd;

	listen_on_peer(PEER);
	fd = connect_to_peer();
	assert_int_equal(find_stalled_conn(&conn), 0);
	run_in_ns(peer_ns, "ip rule add pref 5 ipproto tcp sport 21064 blackhole");
	assert_int_equal(send(fd, "", 1, 0), 1);
	assert_in_range(await_stall(&conn), 5, 30);
	run_in_ns(peer_ns, "ip rule del pref 5");
	assert_memory_equal(&conn.peer, &to, sizeof(to));
	assert_false(conn.sndbuf_full);
	assert_int_equal(tcp_conn_reset(&conn), 0);
	assert_int_equal(send(fd, "", 1, MSG_NOSIGNAL), -1);
	assert_int_equal(errno, ECONNABORTED);
	assert_int_equal(find_stalled_conn(&conn), 0);
	close(fd);
}

/* With a local firewall or a missing route, nothing is sent, so TCP counts no retransmission. */
static void test_locally_dropped_packets_are_detected_as_stall(void **state)
{
	struct tcp_conn conn;
	int fd;

	listen_on_peer(PEER);
	fd = connect_to_peer();
	assert_int_equal(dump_conns(&conn, 1), 1);
	assert_true(conn.used_for_tx);
	run_in_ns(local_ns,
		  "ip rule add pref 5 ipproto tcp dport 21064 blackhole && ip route flush cache");
	assert_int_equal(send(fd, "", 1, 0), 1);
	assert_in_range(await_stall(&conn), 5, 49);
	run_in_ns(local_ns, "ip rule del pref 5");
	assert_int_equal(tcp_conn_reset(&conn), 0);
	close(fd);
}

/*
 * Connections to non-members must not use up the dump's buffer. If a connection to a member were
 * left out, the link monitor would consider the link to that member broken.
 */
static void test_connection_dump_skips_non_members(void **state)
{
	struct sockaddr_storage non_member = make_addr(LOCAL, REACH_PORT);
	int listener = socket(AF_INET, SOCK_STREAM, 0), other = socket(AF_INET, SOCK_STREAM, 0);
	struct linger reset = { .l_onoff = 1 };
	struct tcp_conn conn;
	int fds[2];

	run_in_ns(local_ns, "ip link set lo up");
	assert_int_equal(bind(listener, (struct sockaddr *)&non_member, sizeof(non_member)), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(connect(other, (struct sockaddr *)&non_member, sizeof(non_member)), 0);
	listen_on_peer(PEER);
	fds[0] = connect_to_peer();
	assert_int_equal(dump_conns(&conn, 1), 1);
	fds[1] = connect_to_peer();
	assert_int_equal(dump_conns(&conn, 1), -E2BIG);
	for (int i = 0; i < 2; i++) {
		setsockopt(fds[i], SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
		close(fds[i]);
	}
	setsockopt(other, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
	close(other);
	close(listener);
	run_in_ns(local_ns, "ip link set lo down");
}

static void await_readable(int fd)
{
	assert_int_equal(poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, 20000), 1);
}

/* The replies to the pings of a second socket simulate an attacker's forged replies. */
static void assert_unrelated_ping_replies_are_ignored(const char *local_text, const char *peer_text)
{
	struct ping_socket sock, attacker;
	struct link_addr local, peer;

	assert_true(link_addr_parse(&local, local_text) && link_addr_parse(&peer, peer_text));
	ping_socket_open(&sock, &local);
	ping_socket_open(&attacker, &local);
	assert_true(sock.is_open && attacker.is_open);
	/* Enough replies to fill a receive buffer */
	for (int i = 0; i < 2000; i++) {
		ping_send(&attacker, &peer, 1, 7);
		await_readable(attacker.fd);
		assert_true(ping_receive(&attacker, 7));
	}
	ping_send(&sock, &peer, 2, 7);
	await_readable(sock.fd);
	assert_int_equal(ping_receive(&sock, 7), 1 << 2);
	/* A reply counts if it is up to 40 rounds late, but not if it is older, or too new. */
	for (uint32_t round = 6; round <= 48; round++) {
		ping_send(&sock, &peer, 2, 7);
		await_readable(sock.fd);
		assert_int_equal(ping_receive(&sock, round),
				 round >= 7 && round <= 47 ? 1 << 2 : 0);
	}
	ping_socket_close(&sock);
	ping_socket_close(&attacker);
}

static void test_unrelated_ping_replies_are_ignored(void **state)
{
	assert_unrelated_ping_replies_are_ignored(LOCAL, PEER);
	assert_unrelated_ping_replies_are_ignored(LOCAL6, PEER6);
}

static void assert_only_pending_connect_is_aborted(const char *local, const char *peer)
{
	struct sockaddr_storage to = make_addr(peer, REACH_PORT), other = make_addr(local, 0);
	int fd = socket(to.ss_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
	int established = socket(to.ss_family, SOCK_STREAM, 0);
	struct tcp_conn conns[3];

	listen_on_peer(peer);
	assert_int_equal(connect(established, (struct sockaddr *)&to, sizeof(to)), 0);
	run_in_ns(peer_ns,
		  "for v in 4 6; do ip -$v rule add pref 5 ipproto tcp blackhole; done");
	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), -1);
	tcp_abort_connects(&other);
	assert_int_equal(tcp_conns_dump(&to, 1, conns, 3), 2);
	tcp_abort_connects(&to);
	assert_int_equal(tcp_conns_dump(&to, 1, conns, 3), 1);
	assert_true(conns[0].used_for_tx);
	run_in_ns(peer_ns, "ip -4 rule del pref 5 && ip -6 rule del pref 5");
	assert_int_equal(tcp_conn_reset(conns), 0);
	close(established);
	close(fd);
}

static void test_pending_connects_to_departed_peer_are_aborted(void **state)
{
	assert_only_pending_connect_is_aborted(LOCAL, PEER);
}

static void test_pending_ipv6_connects_are_aborted(void **state)
{
	assert_only_pending_connect_is_aborted(LOCAL6, PEER6);
}

static void test_triggered_reconnect_sends_tcp_reset_to_peer(void **state)
{
	struct sockaddr_storage from = make_addr(LOCAL, 0), to = make_addr(PEER, 0);
	char byte;
	int fd;

	listen_on_peer(PEER);
	tcp_trigger_reconnect(&from, &to, 1);
	fd = accept(dlm, NULL, NULL);
	assert_int_equal(recv(fd, &byte, 1, 0), -1);
	assert_int_equal(errno, ECONNRESET);
	close(fd);
}

/*
 * Returns a connection whose data is not acknowledged until the peer's routing rule with preference
 * 5 is deleted.
 */
static int connect_and_drop_acks(void)
{
	int fd;

	listen_on_peer(PEER);
	fd = connect_to_peer();
	run_in_ns(peer_ns, "ip rule add pref 5 ipproto tcp sport 21064 blackhole");
	return fd;
}

/* Updates the link states, grants the reset token to this node, and resets faulty connections. */
static void update_links_and_reconnect(struct link links[2])
{
	links_update_fault_state(links, 2, 0, false);
	link_token_update(&links[1].token, true, false);
	links_reconnect(links, 2, 0);
}

/* The send buffer of a stalled connection is full, so the DLM is waiting for buffer space. */
static void test_connection_with_full_send_buffer_is_not_reset(void **state)
{
	struct link links[] = {
		{ .addr = make_addr(LOCAL, 0) }, { .addr = make_addr(PEER, 0), .reach = REACH_ALL },
	};
	static const char data[4096];
	struct tcp_conn conn;
	int fd;

	fd = connect_and_drop_acks();
	while (send(fd, data, sizeof(data), MSG_DONTWAIT) > 0)
		;
	assert_in_range(await_stall(&conn), 5, 30);
	run_in_ns(peer_ns, "ip rule del pref 5");
	assert_true(conn.sndbuf_full);
	/*
	 * The connection must not be reset: since Linux 6.3, the DLM does not notice a reset while
	 * waiting for buffer space.
	 */
	update_links_and_reconnect(links);
	assert_non_null(links[1].fault);
	assert_int_equal(dump_conns(&conn, 1), 1);
	assert_int_equal(tcp_conn_reset(&conn), 0);
	close(fd);
}

/*
 * The peer does not read from its socket. It acknowledges every zero-window probe, so TCP counts no
 * retransmissions. The stall must still be detected.
 */
static void test_peer_that_stops_reading_is_detected_as_stall(void **state)
{
	struct link links[] = {
		{ .addr = make_addr(LOCAL, 0) }, { .addr = make_addr(PEER, 0), .reach = REACH_ALL },
	};
	static const struct reference_nodes none;
	static const char data[4096];
	struct tcp_conn conn;
	int fd;

	listen_on_peer(PEER);
	fd = connect_to_peer();
	while (send(fd, data, sizeof(data), MSG_DONTWAIT) > 0)
		;
	wait_for_condition_in_ns(local_ns, "ss -Hto | grep -q persist");
	assert_in_range(await_stall(&conn), 0, 49);
	update_links_and_reconnect(links);
	assert_non_null(links[1].fault);
	assert_int_equal(links_find_suspect_nodes(links, 2, 0, &none), 1 << 1);
	assert_int_equal(dump_conns(&conn, 1), 1);
	assert_int_equal(tcp_conn_reset(&conn), 0);
	close(fd);
}

static int measure_packet_loss(const char *from, const char *to)
{
	struct reach_node node = { .addr = make_addr(to, 1234) };
	struct sockaddr_storage local = make_addr(from, 1234);

	tcp_probe_packet_loss(&local, &node, 1, PROBE_MS);
	return node.loss;
}

/* Each probe has its own source port, from 960 to 1023. */
static void test_packet_loss_is_measured(void **state)
{
	assert_int_equal(measure_packet_loss(LOCAL, PEER), 0);
	listen_on_peer(PEER6);
	assert_int_equal(measure_packet_loss(LOCAL6, PEER6), 0);
	assert_int_equal(accept(dlm, NULL, NULL), -1);

	run_in_ns(peer_ns, "ip rule add pref 5 ipproto tcp dport 980-995 blackhole");
	assert_int_equal(measure_packet_loss(LOCAL, PEER), 25);
	/* An outage that begins during the measurement is not reported as packet loss. */
	run_in_ns(peer_ns, "ip rule add pref 5 ipproto tcp dport 996-1023 blackhole");
	assert_int_equal(measure_packet_loss(LOCAL, PEER), 0);
	run_in_ns(peer_ns, "ip rule add pref 5 ipproto tcp dport 960-979 blackhole");
	assert_int_equal(measure_packet_loss(LOCAL, PEER), REACH_LOSS_UNKNOWN);
	run_in_ns(peer_ns, "for i in 1 2 3; do ip rule del pref 5; done");
}

static void test_hung_connect_is_detected_as_stall(void **state)
{
	struct sockaddr_storage to = make_addr(ABSENT, REACH_PORT);
	struct sockaddr_storage addr = make_addr(ABSENT, 0);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	struct tcp_conn conn;

	run_in_ns(local_ns, "ip neigh replace " ABSENT " lladdr 02:00:00:00:00:03 dev va");
	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), -1);
	assert_in_range(await_stall(&conn), 5, 30);
	assert_memory_equal(&conn.peer, &addr, sizeof(addr));
	close(fd);
}

/* The peer's DLM has closed its sending connection, but the local DLM's connection remains. */
static void test_missing_outgoing_connection_is_detected(void **state)
{
	struct link links[] = {
		{ .addr = make_addr(PEER, 0) },
		{ .addr = make_addr(LOCAL, 0), .reach = REACH_ALL, .is_needed = true },
	};
	int fd, accepted;

	listen_on_peer(PEER);
	fd = connect_to_peer();
	accepted = accept(dlm, NULL, NULL);
	assert_int_equal(setns(peer_ns, CLONE_NEWNET), 0);
	assert_int_equal(links_find_stalled(links, 2), 1 << 1);
	assert_int_equal(send(accepted, "", 1, 0), 1);
	assert_int_equal(links_find_stalled(links, 2), 0);
	close(fd);
	close(accepted);

	assert_int_equal(setns(local_ns, CLONE_NEWNET), 0);
	fd = connect_to_peer();
	accepted = accept(dlm, NULL, NULL);
	assert_int_equal(setns(peer_ns, CLONE_NEWNET), 0);
	update_links_and_reconnect(links);
	update_links_and_reconnect(links);
	assert_int_equal(setns(local_ns, CLONE_NEWNET), 0);
	assert_int_equal(send(accepted, "", 1, MSG_NOSIGNAL), -1);
	close(fd);
	close(accepted);
}

static void test_only_one_end_of_a_link_holds_the_reset_token(void **state)
{
	struct reset_token first = { 0 }, second = { 0 };

	link_token_request(&first);
	link_token_request(&second);
	link_token_update(&first, true, false);
	link_token_update(&second, true, true);
	assert_false(link_token_try_use(&second, 0));
	assert_true(link_token_try_use(&first, 0));
	assert_false(link_token_try_use(&first, 0));

	link_token_release_if_unused(&first);
	link_token_release_if_unused(&second);
	assert_true(link_token_is_claimed(&first, 1500));
	assert_false(link_token_is_claimed(&second, 1500));

	link_token_request(&second);
	assert_false(link_token_is_claimed(&first, TOKEN_HOLD_MS));
	link_token_update(&second, true, false);
	assert_true(link_token_try_use(&second, TOKEN_HOLD_MS));
}

static void test_wait_for_reset_token_is_not_counted_as_fault_time(void **state)
{
	struct link links[] = {
		{ .addr = make_addr(LOCAL, 0) }, { .addr = make_addr(PEER, 0), .reach = REACH_ALL },
	};
	struct tcp_conn conn;
	int fd;

	fd = connect_and_drop_acks();
	assert_int_equal(send(fd, "", 1, 0), 1);
	assert_in_range(await_stall(&conn), 5, 30);
	links_update_fault_state(links, 2, 0, false);
	links[1].since_ms = 0;
	update_links_and_reconnect(links);
	run_in_ns(peer_ns, "ip rule del pref 5");
	assert_int_equal(links[1].since_ms, links[1].last_ms);
	assert_int_equal(dump_conns(&conn, 1), 0);
	close(fd);
}

/* A repaired link is still reported as broken for a while, but must not cause an eviction. */
static void test_repaired_link_causes_no_eviction(void **state)
{
	struct link links[] = {
		{ .addr = make_addr(LOCAL, 0) },
		{ .addr = make_addr(PEER, 0), .reach = REACH_NONE },
	};

	links_update_fault_state(links, 2, 0, false);
	links[1].since_ms--;
	assert_int_equal(link_fault_duration_ms(&links[1]), 1);
	links[1].reach = REACH_ALL;
	links_update_fault_state(links, 2, 0, false);
	assert_non_null(links[1].fault);
	assert_int_equal(link_fault_duration_ms(&links[1]), 0);
}

/* The BPF filter stays attached until the attaching process exits, so use a child process. */
static void test_dlm_port_filter_admits_only_cluster_nodes(void **state)
{
	struct sockaddr_storage node = make_addr(LOCAL, 0);
	int status;

	if (!is_root)
		skip();
	listen_on_peer(PEER);
	if (!fork()) {
		setns(peer_ns, CLONE_NEWNET);
		port_filter_attach();
		setns(local_ns, CLONE_NEWNET);
		if (probe_port(LOCAL, PEER) != REACH_NONE)
			_exit(1);
		port_filter_allow(&node);
		_exit(probe_port(LOCAL, PEER) == REACH_ALL ? 0 : 2);
	}
	assert_true(wait(&status) > 0 && WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 0);
}

/*
 * The peer repeatedly sends @text to UDP port 5441 of @to. Returns true if
 * detect_incoming_cluster_heartbeat() takes these packets for the heartbeats of a running cluster.
 */
static bool packets_look_like_cluster(const char *to, const char *text, char *from)
{
	struct sockaddr_storage addr = make_addr(to, 5441);
	pid_t pid = fork();
	bool detected;
	int fd;

	if (!pid) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		setns(peer_ns, CLONE_NEWNET);
		fd = socket(addr.ss_family, SOCK_DGRAM, 0);
		for (;; usleep(10000))
			sendto(fd, text, strlen(text), 0, (struct sockaddr *)&addr, sizeof(addr));
	}
	detected = detect_incoming_cluster_heartbeat(from, INET6_ADDRSTRLEN);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	return detected;
}

static void test_running_cluster_is_detected(void **state)
{
	struct sockaddr_storage own = make_addr(LOCAL, 5441);
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	char from[INET6_ADDRSTRLEN];

	assert_true(packets_look_like_cluster(LOCAL, "cman and more", from));
	assert_string_equal(from, PEER);
	assert_true(packets_look_like_cluster(LOCAL6, "cman and more", from));
	assert_string_equal(from, PEER6);
	assert_false(packets_look_like_cluster(LOCAL, "something else", from));
	/* If the port is bound locally, this host is in the cluster, so nothing is reported. */
	assert_int_equal(bind(fd, (struct sockaddr *)&own, sizeof(own)), 0);
	assert_false(packets_look_like_cluster(LOCAL, "cman and more", from));
	close(fd);
}

static pid_t create_peer_ns(void)
{
	char path[64];
	int ready[2];
	pid_t pid;

	assert_int_equal(pipe(ready), 0);
	pid = fork();
	if (!pid) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (unshare(CLONE_NEWNET) || write(ready[1], "", 1) != 1)
			_exit(1);
		pause();
	}
	assert_int_equal(read(ready[0], path, 1), 1);
	snprintf(path, sizeof(path), "/proc/%d/ns/net", pid);
	peer_ns = open(path, O_RDONLY | O_CLOEXEC);
	assert_true(peer_ns >= 0);
	return pid;
}

/* An unprivileged user becomes root in a new user namespace. */
static void become_root(void)
{
	char line[32];
	int fd, len = snprintf(line, sizeof(line), "0 %d 1", geteuid());

	is_root = !geteuid();
	if (is_root)
		return;
	assert_int_equal(unshare(CLONE_NEWUSER), 0);
	fd = open("/proc/self/uid_map", O_WRONLY | O_CLOEXEC);
	assert_int_equal(write(fd, line, len), len);
	close(fd);
}

static int setup(void **state)
{
	char command[128];
	pid_t pid;

	become_root();
	assert_int_equal(unshare(CLONE_NEWNET), 0);
	local_ns = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	pid = create_peer_ns();
	snprintf(command, sizeof(command), "ip link add va type veth peer name vb netns %d", pid);
	run_in_ns(local_ns, command);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	run_in_ns(local_ns, "ip link set va up");
	run_in_ns(local_ns, "ip address add " LOCAL "/24 dev va");
	run_in_ns(local_ns, "ip address add " LOCAL6 "/64 dev va nodad");
	run_in_ns(peer_ns, "ip link set vb up");
	run_in_ns(peer_ns, "ip address add " PEER "/24 dev vb");
	run_in_ns(peer_ns, "ip address add " PEER6 "/64 dev vb nodad");
	/* A new veth device drops packets until the kernel has processed its carrier change. */
	wait_for_condition_in_ns(local_ns, "ip -o link show va | grep -q state.UP");
	wait_for_condition_in_ns(peer_ns, "ip -o link show vb | grep -q state.UP");
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(test_probe_reaches_open_dlm_port, stop_listening),
		cmocka_unit_test_teardown(test_probe_tolerates_descheduling, stop_listening),
		cmocka_unit_test_teardown(test_probe_reaches_dlm_port_over_ipv6, stop_listening),
		cmocka_unit_test(test_probe_reports_closed_port_as_refused),
		cmocka_unit_test_teardown(test_dropped_replies_are_detected, stop_listening),
		cmocka_unit_test_teardown(test_path_mtu_fault_is_detected, stop_listening),
		cmocka_unit_test_teardown(test_probe_uses_mtu_of_failover_route, stop_listening),
		cmocka_unit_test(test_failover_route_leads_to_an_ipv6_router),
		cmocka_unit_test(test_failover_route_stays_on_the_interface_of_the_link),
		cmocka_unit_test(test_packets_that_wait_for_a_router_are_dropped),
		cmocka_unit_test_teardown(test_smaller_peer_mtu_is_respected, stop_listening),
		cmocka_unit_test_teardown(test_peers_are_probed_in_parallel, stop_listening),
		cmocka_unit_test(test_probe_fails_if_local_address_is_missing),
		cmocka_unit_test_teardown(test_stalled_connection_is_reset, stop_listening),
		cmocka_unit_test_teardown(test_locally_dropped_packets_are_detected_as_stall,
					  stop_listening),
		cmocka_unit_test_teardown(test_connection_dump_skips_non_members, stop_listening),
		cmocka_unit_test(test_unrelated_ping_replies_are_ignored),
		cmocka_unit_test_teardown(test_pending_connects_to_departed_peer_are_aborted,
					  stop_listening),
		cmocka_unit_test_teardown(test_pending_ipv6_connects_are_aborted, stop_listening),
		cmocka_unit_test_teardown(test_triggered_reconnect_sends_tcp_reset_to_peer,
					  stop_listening),
		cmocka_unit_test_teardown(test_connection_with_full_send_buffer_is_not_reset,
					  stop_listening),
		cmocka_unit_test_teardown(test_missing_outgoing_connection_is_detected,
					  stop_listening),
		cmocka_unit_test_teardown(test_peer_that_stops_reading_is_detected_as_stall,
					  stop_listening),
		cmocka_unit_test_teardown(test_packet_loss_is_measured, stop_listening),
		cmocka_unit_test(test_only_one_end_of_a_link_holds_the_reset_token),
		cmocka_unit_test_teardown(test_wait_for_reset_token_is_not_counted_as_fault_time,
					  stop_listening),
		cmocka_unit_test_teardown(test_dlm_port_filter_admits_only_cluster_nodes,
					  stop_listening),
		cmocka_unit_test(test_running_cluster_is_detected),
		cmocka_unit_test(test_hung_connect_is_detected_as_stall),
		cmocka_unit_test(test_repaired_link_causes_no_eviction),
	};

	return cmocka_run_group_tests(tests, setup, NULL);
}
