// SPDX-License-Identifier: GPL-2.0-only
/* Tests the probes of a peer's DLM port and of its cluster traffic, between two namespaces. */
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
#include "lib/cluster/heartbeat_listen.h"
#include "lib/net/tcp_probe.h"
#include "test.h"

#define PROBE_MS	600
#define LOCAL	"10.9.0.1"
#define PEER	"10.9.0.2"
#define LOCAL6	"fd09::1"
#define PEER6	"fd09::2"

static int local_ns, peer_ns = -1;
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

static bool probe_port(const char *from, const char *to)
{
	struct reach_node node = { .addr = make_addr(to, 1234) };
	struct sockaddr_storage local = make_addr(from, 1234);

	assert_int_equal(tcp_probe_reachability(&local, &node, 1, PROBE_MS), 0);
	return node.responds;
}

static void test_probe_reaches_open_dlm_port(void **state)
{
	listen_on_peer(PEER);
	assert_true(probe_port(LOCAL, PEER));
	/* The probe leaves no connection behind on the peer. */
	wait_for_condition_in_ns(peer_ns, "! ss -Htan | grep -qv LISTEN");
	assert_int_equal(accept(dlm, NULL, NULL), -1);
	assert_int_equal(errno, EAGAIN);
}

static bool delay_next_send;

/* Simulates a busy host: after sending, the process does not run for a whole probe timeout. */
ssize_t __wrap_sendto(int fd, const void *data, size_t size, int flags, const void *to,
		      socklen_t to_len)
{
	ssize_t len = syscall(SYS_sendto, fd, data, size, flags, to, to_len);

	if (delay_next_send)
		usleep(PROBE_MS * 1000);
	delay_next_send = false;
	return len;
}

static void test_probe_tolerates_descheduling(void **state)
{
	listen_on_peer(PEER);
	delay_next_send = true;
	assert_true(probe_port(LOCAL, PEER));
}

static void test_probe_reaches_dlm_port_over_ipv6(void **state)
{
	listen_on_peer(PEER6);
	assert_true(probe_port(LOCAL6, PEER6));
}

static void test_closed_port_responds(void **state)
{
	assert_true(probe_port(LOCAL, PEER));
}

/* As with a firewall, the port is open but the replies are dropped. */
static void test_dropped_replies_are_detected(void **state)
{
	listen_on_peer(PEER);
	run_in_ns(peer_ns, "ip rule add pref 5 ipproto tcp sport 21064 blackhole");
	assert_false(probe_port(LOCAL, PEER));
	run_in_ns(peer_ns, "ip rule del pref 5");
	assert_true(probe_port(LOCAL, PEER));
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
		assert_int_equal(nodes[i].responds, i % 2);
}

static void test_probe_fails_if_local_address_is_missing(void **state)
{
	struct reach_node node = { .addr = make_addr(PEER, 0) };
	struct sockaddr_storage from = make_addr("10.9.0.77", 0);

	assert_int_equal(tcp_probe_reachability(&from, &node, 1, PROBE_MS), -EADDRNOTAVAIL);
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

/*
 * The peer repeatedly sends @text to UDP port 5441 of @to. Returns true if
 * detect_incoming_cluster_heartbeat() takes these packets for the heartbeats of a running cluster.
 */
static bool packets_look_like_cluster(const char *to, const char *text, char *from)
{
	struct sockaddr_storage addr = make_addr(to, 5441);
	struct link_addr sender = {};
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
	detected = detect_incoming_cluster_heartbeat(&sender);
	link_addr_text(&sender, from);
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

	if (!geteuid())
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
		cmocka_unit_test(test_closed_port_responds),
		cmocka_unit_test_teardown(test_dropped_replies_are_detected, stop_listening),
		cmocka_unit_test_teardown(test_peers_are_probed_in_parallel, stop_listening),
		cmocka_unit_test(test_probe_fails_if_local_address_is_missing),
		cmocka_unit_test_teardown(test_packet_loss_is_measured, stop_listening),
		cmocka_unit_test(test_running_cluster_is_detected),
	};

	return cmocka_run_group_tests(tests, setup, NULL);
}
