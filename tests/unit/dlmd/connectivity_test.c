// SPDX-License-Identifier: GPL-2.0-only
/* The way to another host's DLM, and connections to it, between two network namespaces. */
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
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
#include "vcs-dlmd/port_filter.h"
#include "vcs-dlmd/tcp_conn.h"
#include "vcs-dlmd/link_monitor.h"
#include "vcsctl/probe.h"
#include "test.h"

#define TRIAL_MS	600
#define HERE	"10.9.0.1"
#define THERE	"10.9.0.2"
#define HERE6	"fd09::1"
#define THERE6	"fd09::2"

static int here, there = -1;	/* the namespaces */
static bool is_root;		/* not only in a namespace: BPF needs that */
static int dlm = -1;		/* a socket that listens there */

static struct sockaddr_storage address(const char *text, int port)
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

static void run(int namespace, const char *commands)
{
	assert_int_equal(setns(namespace, CLONE_NEWNET), 0);
	assert_int_equal(system(commands), 0);
	assert_int_equal(setns(here, CLONE_NEWNET), 0);
}

static void await(int namespace, const char *condition)
{
	char command[128];

	snprintf(command, sizeof(command), "timeout 20 sh -c 'until %s; do :; done'", condition);
	run(namespace, command);
}

static void listen_there(const char *text)
{
	struct sockaddr_storage addr = address(text, REACH_PORT);

	assert_int_equal(setns(there, CLONE_NEWNET), 0);
	dlm = socket(addr.ss_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
	assert_int_equal(bind(dlm, (struct sockaddr *)&addr, sizeof(addr)), 0);
	assert_int_equal(listen(dlm, 5), 0);
	assert_int_equal(setns(here, CLONE_NEWNET), 0);
}

static int stop_listening(void **state)
{
	if (dlm >= 0)
		close(dlm);
	dlm = -1;
	return 0;
}

static bool refused;

static enum reach try(const char *from, const char *to)
{
	struct reach_node node = { .addr = address(to, 1234) };
	struct sockaddr_storage local = address(from, 1234);

	assert_int_equal(reach_probe(&local, &node, 1, TRIAL_MS), 0);
	refused = node.refused;
	return node.reach;
}

static void test_reached(void **state)
{
	listen_there(THERE);
	assert_int_equal(try(HERE, THERE), REACH_ALL);
	/* The kernel there has been told that nothing comes of it. */
	await(there, "! ss -Htan | grep -qv LISTEN");
	assert_int_equal(accept(dlm, NULL, NULL), -1);
	assert_int_equal(errno, EAGAIN);
}

static bool stands_still;

/* The machine is busy: after a packet this program does not run for the time of a whole trial. */
ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
	ssize_t len = syscall(SYS_sendmsg, fd, message, flags);

	if (stands_still)
		usleep(TRIAL_MS * 1000);
	stands_still = false;
	return len;
}

static void test_trial_stands_still(void **state)
{
	listen_there(THERE);
	stands_still = true;
	assert_int_equal(try(HERE, THERE), REACH_ALL);
}

static void test_reached_by_ipv6(void **state)
{
	listen_there(THERE6);
	assert_int_equal(try(HERE6, THERE6), REACH_ALL);
}

static void test_nobody_listens(void **state)
{
	struct timespec from, to;

	clock_gettime(CLOCK_MONOTONIC, &from);
	assert_int_equal(try(HERE, THERE), REACH_NONE);
	clock_gettime(CLOCK_MONOTONIC, &to);
	assert_true((to.tv_sec - from.tv_sec) * 1000 +
		    (to.tv_nsec - from.tv_nsec) / 1000000 >= TRIAL_MS - 100);
	assert_true(refused);
}

/* As by a firewall: the port is open, and the answers do not come through. */
static void test_one_way(void **state)
{
	listen_there(THERE);
	run(there, "ip rule add pref 5 ipproto tcp sport 21064 blackhole");
	assert_int_equal(try(HERE, THERE), REACH_NONE);
	assert_false(refused);
	run(there, "ip rule del pref 5");
	assert_int_equal(try(HERE, THERE), REACH_ALL);
}

/* Both ends have large frames, and what is between them drops these. */
static void test_large_packets_get_lost(void **state)
{
	listen_there(THERE);
	run(here, "ip link set va mtu 9000");
	run(there, "ip route change 10.9.0.0/24 dev vb advmss 8960");
	assert_int_equal(try(HERE, THERE), REACH_SMALL);
	run(here, "ip link set va mtu 1500");
	assert_int_equal(try(HERE, THERE), REACH_ALL);
}

/* One that takes small frames says so, and is sent no others. */
static void test_small_frames_there(void **state)
{
	listen_there(THERE);
	run(here, "ip link set va mtu 9000");
	run(there, "ip route change 10.9.0.0/24 dev vb");
	assert_int_equal(try(HERE, THERE), REACH_ALL);
	run(here, "ip link set va mtu 1500");
}

static void test_many_at_once(void **state)
{
	struct sockaddr_storage from = address(HERE, 0);
	struct reach_node nodes[REACH_MAX];
	size_t i;

	for (i = 0; i < REACH_MAX; i++)
		nodes[i].addr = address(i % 2 ? THERE : "10.9.0.3", 0);
	listen_there(THERE);
	assert_int_equal(reach_probe(&from, nodes, REACH_MAX, TRIAL_MS), 0);
	for (i = 0; i < REACH_MAX; i++)
		assert_int_equal(nodes[i].reach, i % 2 ? REACH_ALL : REACH_NONE);
}

static void test_address_is_gone(void **state)
{
	struct reach_node node = { .addr = address(THERE, 0) };
	struct sockaddr_storage from = address("10.9.0.77", 0);

	assert_int_equal(reach_probe(&from, &node, 1, TRIAL_MS), -EADDRNOTAVAIL);
}

static int connect_there(void)
{
	struct sockaddr_storage to = address(THERE, REACH_PORT);
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
	assert_int_equal(send(fd, "", 1, 0), 1);
	return fd;
}

static int standing(struct tcp_conn *link)
{
	return tcp_conns_dump(AF_INET, link, 1) && link->stalled;
}

static int await_standing(struct tcp_conn *link)
{
	int i;

	for (i = 0; i < 50 && !standing(link); i++)
		usleep(100000);
	return i;
}

/* A firewall has forgotten it, and would let another one pass. */
static void test_connection_stands_still(void **state)
{
	struct sockaddr_storage to = address(THERE, 0);
	struct tcp_conn link;
	int fd;

	listen_there(THERE);
	fd = connect_there();
	assert_int_equal(standing(&link), 0);
	run(there, "ip rule add pref 5 ipproto tcp sport 21064 blackhole");
	assert_int_equal(send(fd, "", 1, 0), 1);
	assert_in_range(await_standing(&link), 5, 30);
	run(there, "ip rule del pref 5");
	assert_memory_equal(&link.peer, &to, sizeof(to));
	assert_false(link.sndbuf_full);
	assert_int_equal(tcp_conn_reset(&link), 0);
	assert_int_equal(send(fd, "", 1, MSG_NOSIGNAL), -1);
	assert_int_equal(errno, ECONNABORTED);
	assert_int_equal(standing(&link), 0);
	close(fd);
}

/* A firewall of this machine, or a missing route: nothing is sent, so nothing is sent again. */
static void test_nothing_leaves(void **state)
{
	struct tcp_conn link;
	int fd;

	listen_there(THERE);
	fd = connect_there();
	assert_int_equal(tcp_conns_dump(AF_INET, &link, 1), 1);
	assert_true(link.used_for_tx);
	run(here, "ip rule add pref 5 ipproto tcp dport 21064 blackhole && ip route flush cache");
	assert_int_equal(send(fd, "", 1, 0), 1);
	assert_in_range(await_standing(&link), 5, 49);
	run(here, "ip rule del pref 5");
	assert_int_equal(tcp_conn_reset(&link), 0);
	close(fd);
}

static void test_knock_ends_with_a_reset(void **state)
{
	struct sockaddr_storage from = address(HERE, 0), to = address(THERE, 0);
	char byte;
	int fd;

	listen_there(THERE);
	tcp_trigger_reconnect(&from, &to, 1);
	fd = accept(dlm, NULL, NULL);
	assert_int_equal(recv(fd, &byte, 1, 0), -1);
	assert_int_equal(errno, ECONNRESET);
	close(fd);
}

/* A connection whose data nobody acknowledges, until rule 5 is deleted. */
static int connect_unanswered(void)
{
	int fd;

	listen_there(THERE);
	fd = connect_there();
	run(there, "ip rule add pref 5 ipproto tcp sport 21064 blackhole");
	return fd;
}

/* The other end claims no turn. */
static void judge_and_renew(struct link paths[2])
{
	links_update(paths, 2, 0, false);
	token_update(&paths[1].token, true, false);
	links_reconnect(paths, 2, 0);
}

/* The DLM waits for room in the buffer. */
static void test_full_connection(void **state)
{
	struct link paths[] = {
		{ .addr = address(HERE, 0) }, { .addr = address(THERE, 0), .reach = REACH_ALL },
	};
	static const char data[4096];
	struct tcp_conn link;
	int fd;

	fd = connect_unanswered();
	while (send(fd, data, sizeof(data), MSG_DONTWAIT) > 0)
		;
	assert_in_range(await_standing(&link), 5, 30);
	run(there, "ip rule del pref 5");
	assert_true(link.sndbuf_full);
	/* A newer DLM would not notice its end. */
	judge_and_renew(paths);
	assert_non_null(paths[1].fault);
	assert_int_equal(tcp_conns_dump(AF_INET, &link, 1), 1);
	assert_int_equal(tcp_conn_reset(&link), 0);
	close(fd);
}

/* The peer acknowledges every window probe, so TCP counts no retransmission. */
static void test_peer_does_not_read(void **state)
{
	struct link paths[] = {
		{ .addr = address(HERE, 0) }, { .addr = address(THERE, 0), .reach = REACH_ALL },
	};
	static const struct witnesses none;
	static const char data[4096];
	struct tcp_conn link;
	int fd;

	listen_there(THERE);
	fd = connect_there();
	while (send(fd, data, sizeof(data), MSG_DONTWAIT) > 0)
		;
	await(here, "ss -Hto | grep -q persist");
	assert_in_range(await_standing(&link), 0, 49);
	judge_and_renew(paths);
	assert_non_null(paths[1].fault);
	assert_int_equal(links_find_suspects(paths, 2, 0, &none), 1 << 1);
	assert_int_equal(tcp_conns_dump(AF_INET, &link, 1), 1);
	assert_int_equal(tcp_conn_reset(&link), 0);
	close(fd);
}

static int measure_loss(const char *from, const char *to)
{
	struct reach_node node = { .addr = address(to, 1234) };
	struct sockaddr_storage local = address(from, 1234);

	reach_measure_loss(&local, &node, 1, TRIAL_MS);
	return node.loss;
}

/* Each probe has its own source port, from 960 to 1023. */
static void test_loss_is_measured(void **state)
{
	assert_int_equal(measure_loss(HERE, THERE), 0);
	listen_there(THERE6);
	assert_int_equal(measure_loss(HERE6, THERE6), 0);
	assert_int_equal(accept(dlm, NULL, NULL), -1);

	run(there, "ip rule add pref 5 ipproto tcp dport 980-995 blackhole");
	assert_int_equal(measure_loss(HERE, THERE), 25);
	/* An outage that begins during the measurement is not loss. */
	run(there, "ip rule add pref 5 ipproto tcp dport 996-1023 blackhole");
	assert_int_equal(measure_loss(HERE, THERE), 0);
	run(there, "ip rule add pref 5 ipproto tcp dport 960-979 blackhole");
	assert_int_equal(measure_loss(HERE, THERE), REACH_LOSS_UNKNOWN);
	run(there, "for i in 1 2 3; do ip rule del pref 5; done");
}

static void test_connection_is_not_made(void **state)
{
	struct sockaddr_storage to = address("10.9.0.3", REACH_PORT);
	struct sockaddr_storage addr = address("10.9.0.3", 0);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
	struct tcp_conn link;

	run(here, "ip neigh replace 10.9.0.3 lladdr 02:00:00:00:00:03 dev va");
	assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), -1);
	assert_in_range(await_standing(&link), 5, 30);
	assert_memory_equal(&link.peer, &addr, sizeof(addr));
	close(fd);
}

/* The DLM there has given up the connection by which it sent; that of this end is still there. */
static void test_connection_is_missing(void **state)
{
	struct link paths[] = {
		{ .addr = address(THERE, 0) },
		{ .addr = address(HERE, 0), .reach = REACH_ALL, .is_needed = true },
	};
	int fd, accepted;

	listen_there(THERE);
	fd = connect_there();
	accepted = accept(dlm, NULL, NULL);
	assert_int_equal(setns(there, CLONE_NEWNET), 0);
	assert_int_equal(links_find_stalled(paths, 2, 0), 1 << 1);
	assert_int_equal(send(accepted, "", 1, 0), 1);
	assert_int_equal(links_find_stalled(paths, 2, 0), 0);
	close(fd);
	close(accepted);

	assert_int_equal(setns(here, CLONE_NEWNET), 0);
	fd = connect_there();
	accepted = accept(dlm, NULL, NULL);
	assert_int_equal(setns(there, CLONE_NEWNET), 0);
	judge_and_renew(paths);
	judge_and_renew(paths);
	assert_int_equal(setns(here, CLONE_NEWNET), 0);
	assert_int_equal(send(accepted, "", 1, MSG_NOSIGNAL), -1);
	close(fd);
	close(accepted);
}

static void test_ends_take_turns(void **state)
{
	struct reset_token first = { 0 }, second = { 0 };

	token_request(&first);
	token_request(&second);
	token_update(&first, true, false);
	token_update(&second, true, true);
	assert_false(token_use(&second, 0));
	assert_true(token_use(&first, 0));
	assert_false(token_use(&first, 0));

	token_start_recovery(&first);
	token_start_recovery(&second);
	assert_true(token_is_claimed(&first, 1500));
	assert_false(token_is_claimed(&second, 1500));

	token_request(&second);
	assert_false(token_is_claimed(&first, TOKEN_HOLD_MS));
	token_update(&second, true, false);
	assert_true(token_use(&second, TOKEN_HOLD_MS));
}

static void test_waiting_for_turn_is_not_overdue(void **state)
{
	struct link paths[] = {
		{ .addr = address(HERE, 0) }, { .addr = address(THERE, 0), .reach = REACH_ALL },
	};
	struct tcp_conn link;
	int fd;

	fd = connect_unanswered();
	assert_int_equal(send(fd, "", 1, 0), 1);
	assert_in_range(await_standing(&link), 5, 30);
	links_update(paths, 2, 0, false);
	paths[1].since_ms = 0;
	judge_and_renew(paths);
	run(there, "ip rule del pref 5");
	assert_int_equal(paths[1].since_ms, paths[1].last_ms);
	assert_int_equal(tcp_conns_dump(AF_INET, &link, 1), 0);
	close(fd);
}

/* In a child: the filter lasts as long as its process. */
static void test_only_nodes_may_call(void **state)
{
	struct sockaddr_storage node = address(HERE, 0);
	int status;

	if (!is_root)
		skip();
	listen_there(THERE);
	if (!fork()) {
		setns(there, CLONE_NEWNET);
		port_filter_attach();
		setns(here, CLONE_NEWNET);
		if (try(HERE, THERE) != REACH_NONE)
			_exit(1);
		port_filter_allow(&node);
		_exit(try(HERE, THERE) == REACH_ALL ? 0 : 2);
	}
	assert_true(wait(&status) > 0 && WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 0);
}

/* A node there sends @text to a port of @to, again and again. */
static bool hears_cluster(const char *to, const char *text, char *from)
{
	struct sockaddr_storage addr = address(to, 5441);
	pid_t pid = fork();
	bool heard;
	int fd;

	if (!pid) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		setns(there, CLONE_NEWNET);
		fd = socket(addr.ss_family, SOCK_DGRAM, 0);
		for (;; usleep(10000))
			sendto(fd, text, strlen(text), 0, (struct sockaddr *)&addr, sizeof(addr));
	}
	heard = cluster_detect_heartbeat(from, INET6_ADDRSTRLEN);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	return heard;
}

static void test_cluster_runs(void **state)
{
	struct sockaddr_storage own = address(HERE, 5441);
	int fd = socket(AF_INET, SOCK_DGRAM, 0);
	char from[INET6_ADDRSTRLEN];

	assert_true(hears_cluster(HERE, "cman and more", from));
	assert_string_equal(from, THERE);
	assert_true(hears_cluster(HERE6, "cman and more", from));
	assert_string_equal(from, THERE6);
	assert_false(hears_cluster(HERE, "something else", from));
	/* This machine is in that cluster. */
	assert_int_equal(bind(fd, (struct sockaddr *)&own, sizeof(own)), 0);
	assert_false(hears_cluster(HERE, "cman and more", from));
	close(fd);
}

static pid_t begin_there(void)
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
	there = open(path, O_RDONLY | O_CLOEXEC);
	assert_true(there >= 0);
	return pid;
}

/* Without root's rights this is root in a namespace of its own. */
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

static int begin(void **state)
{
	char command[128];
	pid_t pid;

	become_root();
	assert_int_equal(unshare(CLONE_NEWNET), 0);
	here = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	pid = begin_there();
	snprintf(command, sizeof(command),
		 "ip link add va type veth peer name vb netns %d", pid);
	run(here, command);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	run(here, "ip link set va up");
	run(here, "ip address add " HERE "/24 dev va");
	run(here, "ip address add " HERE6 "/64 dev va nodad");
	run(there, "ip link set vb up");
	run(there, "ip address add " THERE "/24 dev vb");
	run(there, "ip address add " THERE6 "/64 dev vb nodad");
	/* A link drops packets until a worker of the kernel has seen its carrier. */
	await(here, "ip -o link show va | grep -q state.UP");
	await(there, "ip -o link show vb | grep -q state.UP");
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(test_reached, stop_listening),
		cmocka_unit_test_teardown(test_trial_stands_still, stop_listening),
		cmocka_unit_test_teardown(test_reached_by_ipv6, stop_listening),
		cmocka_unit_test(test_nobody_listens),
		cmocka_unit_test_teardown(test_one_way, stop_listening),
		cmocka_unit_test_teardown(test_large_packets_get_lost, stop_listening),
		cmocka_unit_test_teardown(test_small_frames_there, stop_listening),
		cmocka_unit_test_teardown(test_many_at_once, stop_listening),
		cmocka_unit_test(test_address_is_gone),
		cmocka_unit_test_teardown(test_connection_stands_still, stop_listening),
		cmocka_unit_test_teardown(test_nothing_leaves, stop_listening),
		cmocka_unit_test_teardown(test_knock_ends_with_a_reset, stop_listening),
		cmocka_unit_test_teardown(test_full_connection, stop_listening),
		cmocka_unit_test_teardown(test_connection_is_missing, stop_listening),
		cmocka_unit_test_teardown(test_peer_does_not_read, stop_listening),
		cmocka_unit_test_teardown(test_loss_is_measured, stop_listening),
		cmocka_unit_test(test_ends_take_turns),
		cmocka_unit_test_teardown(test_waiting_for_turn_is_not_overdue, stop_listening),
		cmocka_unit_test_teardown(test_only_nodes_may_call, stop_listening),
		cmocka_unit_test(test_cluster_runs),
		cmocka_unit_test(test_connection_is_not_made),
	};

	return cmocka_run_group_tests(tests, begin, NULL);
}
