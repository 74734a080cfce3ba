// SPDX-License-Identifier: GPL-2.0-only
/*
 * flood NODES COUNT SIZE WINDOW [SENDER]: one process on each of NODES nodes of the cluster "lab"
 * sends COUNT group messages of SIZE bytes, with at most WINDOW in flight. With SENDER, the other
 * nodes send only their first message. The program fails if a message is damaged, or is not the
 * next one of its sender.
 *
 * Prints two CLOCK_MONOTONIC times in nanoseconds: when one message from each node had been
 * delivered, and when all messages had been delivered. A digest of their order follows.
 */
#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <libvcs.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define NODEID_MAX	64
/* Leaving starts a recovery, which must not delay the nodes that are still receiving. */
#define LINGER_US	50000

static unsigned long nodes, count, size, window, sender;
static unsigned long nr_members, nr_sent, nr_all, nr_from[NODEID_MAX + 1];
static uint64_t begin_ns, end_ns, digest;
static uint32_t self;
static bool all_joined;

static void fill_message(uint8_t *data, uint32_t nodeid, unsigned long number)
{
	for (size_t i = 0; i < size; i++)
		data[i] = (number >> i % 4 * 8) + nodeid * 31 + i / 4;
}

static void on_stop(struct vcs_listener *listener, void *)
{
	vcs_listener_stopped(listener);
}

static void on_start(struct vcs_listener *listener, const struct vcs_change *change, void *)
{
	nr_members = change->nr_members;
	self = change->local->nodeid;
	vcs_listener_done(listener, change->id, 0);
}

static void on_finish(struct vcs_listener *, void *)
{
	all_joined |= nr_members == nodes;
}

static void on_message(struct vcs_listener *, uint32_t from, const void *data, size_t len, void *)
{
	uint8_t expected[VCS_GROUP_MESSAGE_MAX];
	struct timespec now;

	if (from > NODEID_MAX)
		errx(1, "node ID %u is too large", from);
	fill_message(expected, from, nr_from[from]);
	if (len != size || memcmp(data, expected, len))
		errx(1, "message %lu of node %u is wrong", nr_from[from], from);
	nr_from[from]++;
	digest = digest * 1000003 + from;
	clock_gettime(CLOCK_MONOTONIC, &now);
	end_ns = now.tv_sec * 1000000000ULL + now.tv_nsec;
	if (++nr_all == nodes)
		begin_ns = end_ns;
}

static void on_ended(struct vcs_listener *, int error, void *)
{
	errx(1, "the listener has ended: %s", strerror(-error));
}

static void send_messages(struct vcs_listener *listener)
{
	unsigned long limit = nr_all >= nodes && (!sender || sender == self) ? count : all_joined;
	uint8_t data[VCS_GROUP_MESSAGE_MAX];

	for (; nr_sent < limit && nr_sent - nr_from[self] < window; nr_sent++) {
		fill_message(data, self, nr_sent);

		int error = vcs_listener_send(listener, VCS_NO_RECOVERY, data, size);

		if (error == -EAGAIN)
			return;
		if (error)
			errx(1, "cannot send: %s", strerror(-error));
	}
}

int main(int argc, char **argv)
{
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops),
		.stop = on_stop,
		.start = on_start,
		.finish = on_finish,
		.message = on_message,
		.ended = on_ended,
	};
	static const struct vcs_listener_options options = {
		.size = sizeof(options),
		.level = VCS_LEVEL_USER,
	};
	struct vcs_listener *listener;
	struct vcs_error error;

	if (argc == 5 || argc == 6) {
		nodes = strtoul(argv[1], NULL, 10);
		count = strtoul(argv[2], NULL, 10);
		size = strtoul(argv[3], NULL, 10);
		window = strtoul(argv[4], NULL, 10);
		sender = argc == 6 ? strtoul(argv[5], NULL, 10) : 0;
	}
	if (!nodes || !count || !size || size > VCS_GROUP_MESSAGE_MAX || !window)
		errx(2, "usage: flood NODES COUNT SIZE WINDOW [SENDER]");
	if (vcs_register_listener(&listener, "lab", "flood", &options, &ops, NULL, &error))
		errx(1, "%s", error.text);

	struct pollfd poller = { .fd = vcs_listener_fd(listener), .events = POLLIN };

	while (nr_all < nodes + (count - 1) * (sender ? 1 : nodes)) {
		send_messages(listener);
		if (poll(&poller, 1, -1) < 0 || vcs_listener_dispatch(listener) < 0)
			errx(1, "cannot receive events");
	}
	printf("%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", begin_ns, end_ns, digest);
	usleep(LINGER_US);
	vcs_unregister_listener(listener);
	return 0;
}
