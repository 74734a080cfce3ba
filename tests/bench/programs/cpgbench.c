// SPDX-License-Identifier: GPL-2.0-only
/*
 * cpgbench NODES COUNT SIZE WINDOW [SENDER]: the equivalent of the lab's flood and of
 * bench_messages on plain libcpg. One process on each of NODES nodes multicasts COUNT messages of
 * SIZE bytes, with at most WINDOW in flight. With SENDER, the other nodes send only their first
 * message. Each process prints two CLOCK_MONOTONIC times in nanoseconds: when one message from each
 * node had been delivered, and when all messages had been delivered.
 */
#include <corosync/cpg.h>
#include <err.h>
#include <errno.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Retry interval while corosync's queue is full. */
#define RETRY_MS	1
/* Leaving is an agreed message too, and must not delay the nodes that are still sending. */
#define LINGER_US	50000

static cpg_handle_t cpg;
static uint32_t self;
static unsigned long nodes, count, size, window, sender, total;
static unsigned long members, nr_all, nr_own;
static unsigned long long begin_ns, end_ns;

static unsigned long long now_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_MONOTONIC, &ts);
	return ts.tv_sec * 1000000000ULL + ts.tv_nsec;
}

static void on_deliver(cpg_handle_t handle, const struct cpg_name *group,
		       uint32_t nodeid, uint32_t pid, void *msg, size_t len)
{
	(void)handle;
	(void)group;
	(void)pid;
	(void)msg;
	if (len != size)
		errx(1, "unexpected message size: %zu bytes", len);
	nr_all++;
	if (nodeid == self)
		nr_own++;
	if (nr_all == nodes)
		begin_ns = now_ns();
	if (nr_all == total)
		end_ns = now_ns();
}

static void on_confchg(cpg_handle_t handle, const struct cpg_name *group,
		       const struct cpg_address *member_list, size_t nr_members,
		       const struct cpg_address *left, size_t nr_left,
		       const struct cpg_address *joined, size_t nr_joined)
{
	(void)handle;
	(void)group;
	(void)member_list;
	(void)left;
	(void)nr_left;
	(void)joined;
	(void)nr_joined;
	members = nr_members;
}

static void exit_on_error(cs_error_t result, const char *what)
{
	if (result != CS_OK)
		errx(1, "%s: %s", what, cs_strerror(result));
}

static void join_group(void)
{
	cpg_callbacks_t callbacks = {
		.cpg_deliver_fn = on_deliver,
		.cpg_confchg_fn = on_confchg,
	};
	struct cpg_name name = { .length = 8, .value = "cpgbench" };

	exit_on_error(cpg_initialize(&cpg, &callbacks), "cpg_initialize");
	exit_on_error(cpg_local_get(cpg, &self), "cpg_local_get");
	exit_on_error(cpg_join(cpg, &name), "cpg_join");
}

static bool window_allows_send(unsigned long sent)
{
	if (sent == (!sender || sender == self ? count : 1))
		return false;
	if (!sent)
		return members == nodes;
	return nr_all >= nodes && sent - nr_own < window;
}

/* Sends as many messages as the window allows. Returns true if corosync's queue is full. */
static bool send_messages(const char *data, unsigned long *sent)
{
	struct iovec iov = { .iov_base = (void *)data, .iov_len = size };
	cs_error_t result;

	while (window_allows_send(*sent)) {
		result = cpg_mcast_joined(cpg, CPG_TYPE_AGREED, &iov, 1);
		if (result == CS_ERR_TRY_AGAIN)
			return true;
		exit_on_error(result, "cpg_mcast_joined");
		++*sent;
	}
	return false;
}

static void run_benchmark(const char *data)
{
	struct pollfd poller = { .events = POLLIN };
	unsigned long sent = 0;
	bool full;

	exit_on_error(cpg_fd_get(cpg, &poller.fd), "cpg_fd_get");
	while (nr_all < total) {
		full = send_messages(data, &sent);
		if (poll(&poller, 1, full ? RETRY_MS : -1) < 0 && errno != EINTR)
			err(1, "poll");
		exit_on_error(cpg_dispatch(cpg, CS_DISPATCH_ALL), "cpg_dispatch");
	}
}

int main(int argc, char **argv)
{
	char *data;

	if (argc == 5 || argc == 6) {
		nodes = strtoul(argv[1], NULL, 10);
		count = strtoul(argv[2], NULL, 10);
		size = strtoul(argv[3], NULL, 10);
		window = strtoul(argv[4], NULL, 10);
		sender = argc == 6 ? strtoul(argv[5], NULL, 10) : 0;
	}
	if (!nodes || !count || !size || !window)
		errx(2, "usage: cpgbench NODES COUNT SIZE WINDOW [SENDER]");
	total = nodes + (count - 1) * (sender ? 1 : nodes);
	data = calloc(1, size);
	if (!data)
		errx(1, "out of memory");
	join_group();
	run_benchmark(data);
	usleep(LINGER_US);
	cpg_finalize(cpg);
	printf("%llu %llu\n", begin_ns, end_ns);
	free(data);
	return 0;
}
