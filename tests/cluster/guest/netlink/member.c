// SPDX-License-Identifier: GPL-2.0-only
/*
 * member CLUSTER GROUP: joins a group, prints a line for each callback, and reads commands from
 * standard input:
 *
 *	hand		from now on, acknowledge stop() and start() only on command
 *	stopped, done	acknowledge stop() and start(), respectively
 *	view		print the view and the quorum state
 *	fence NODEID INCARNATION
 *	send TEXT, flood N, largest, withdraw, leave, quit
 *
 * All members count the messages that the group has delivered. A joining member receives the
 * current count during the recovery.
 */
#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <libvcs.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define COUNT	"count "

static bool manual_ack, count_known;
static unsigned long count, to_send;
static struct vcs_recovery_id recovery;

static void print_members(const char *what, size_t nr, const struct vcs_group_member *members)
{
	size_t i;

	printf(" %s", what);
	for (i = 0; i < nr; i++)
		printf("%c%u", i ? ',' : ' ', members[i].nodeid);
	if (!nr)
		printf(" -");
}

static void print_addresses(const struct vcs_change *change)
{
	char text[INET_ADDRSTRLEN];
	size_t i;

	for (i = 0; i < change->nr_members; i++) {
		const struct sockaddr_in *in =
			(const struct sockaddr_in *)&change->members[i].addr;

		inet_ntop(AF_INET, &in->sin_addr, text, sizeof(text));
		printf("%s%s", i ? "," : " at ", text);
	}
}

static void on_stop(struct vcs_listener *listener, void *arg)
{
	(void)arg;
	puts("stop");
	if (!manual_ack)
		vcs_listener_stopped(listener);
}

/* The longest-standing member sends the group's message count to the joining members. */
static void send_message_count(struct vcs_listener *listener, const struct vcs_change *change)
{
	const struct vcs_group_member *m, *oldest = NULL;
	char text[32];
	size_t i;

	for (i = 0; i < change->nr_members; i++) {
		m = &change->members[i];
		if (!m->joined && (!oldest || m->joined_seq < oldest->joined_seq))
			oldest = m;
		if (m->nodeid == change->local->nodeid)
			count_known = !m->joined;
	}
	if (!oldest)
		count_known = true;
	if (!oldest || oldest->nodeid != change->local->nodeid)
		return;
	snprintf(text, sizeof(text), COUNT "%lu", count);
	if (vcs_listener_send(listener, change->id, text, strlen(text)))
		warnx("send: %s", vcs_listener_error(listener)->text);
}

static void on_start(struct vcs_listener *listener, const struct vcs_change *change, void *arg)
{
	struct vcs_group_member joined[64];
	size_t i, nr = 0;

	(void)arg;
	for (i = 0; i < change->nr_members; i++)
		if (change->members[i].joined)
			joined[nr++] = change->members[i];
	printf("start %llx%s", (unsigned long long)change->id.seq,
	       change->first ? " first" : "");
	print_members("members", change->nr_members, change->members);
	print_members("joined", nr, joined);
	print_members("left", change->nr_left, change->left);
	print_members("failed", change->nr_failed, change->failed);
	print_addresses(change);
	puts("");
	recovery = change->id;
	send_message_count(listener, change);
	/* A joining member acknowledges start() later, when it has received the message count. */
	if (!manual_ack && count_known)
		vcs_listener_done(listener, recovery, 0);
}

static void on_finish(struct vcs_listener *listener, void *arg)
{
	(void)listener;
	(void)arg;
	printf("finish %llx\n", (unsigned long long)recovery.seq);
}

static void on_message(struct vcs_listener *listener, uint32_t nodeid,
		       const void *data, size_t len, void *arg)
{
	char text[VCS_GROUP_MESSAGE_MAX + 1];

	(void)arg;
	memcpy(text, data, len);
	text[len] = '\0';
	if (strncmp(text, COUNT, strlen(COUNT))) {
		printf("message %lu from %u: %s\n", ++count, nodeid, text);
		return;
	}
	puts(text);
	if (count_known)
		return;
	count_known = true;
	count = strtoul(text + strlen(COUNT), NULL, 10);
	if (!manual_ack)
		vcs_listener_done(listener, recovery, 0);
}

static void on_ended(struct vcs_listener *listener, int error, void *arg)
{
	(void)arg;
	if (error != -ECONNABORTED) {
		printf("ended %d: %s\n", error, vcs_listener_error(listener)->text);
		return;
	}
	puts("evicted");
	vcs_unregister_listener(listener);
	exit(0);
}

static void send_flood_messages(struct vcs_listener *listener)
{
	char text[32];

	while (to_send) {
		snprintf(text, sizeof(text), "flood %lu", to_send);
		if (vcs_listener_send(listener, VCS_NO_RECOVERY, text, strlen(text)))
			return;
		to_send--;
	}
}

static int send_largest_message(struct vcs_listener *listener)
{
	char text[VCS_GROUP_MESSAGE_MAX];

	memset(text, 'x', sizeof(text));
	return vcs_listener_send(listener, VCS_NO_RECOVERY, text, sizeof(text));
}

static int print_view(struct vcs_listener *listener)
{
	const struct vcs_view *view = vcs_view_get(listener);
	const struct vcs_member *m;

	if (!view)
		return -1;
	printf("view of node %u, %s, quorum %u of %u, members", view->local_nodeid,
	       vcs_is_quorate(listener) ? "quorate" : "inquorate", view->quorum,
	       view->expected_votes);
	vcs_view_for_each(m, view)
		printf(" %u:%llx", m->nodeid, (unsigned long long)m->incarnation);
	puts("");
	vcs_view_put(view);
	return 0;
}

static int request_fence(struct vcs_listener *listener, const char *arguments)
{
	char *rest;
	uint32_t nodeid = strtoul(arguments, &rest, 10);
	int ret = vcs_fence_node(listener, nodeid, strtoull(rest, NULL, 16), "on\tcommand");

	printf("fence result %d\n", ret);
	return ret;
}

static void run_command(struct vcs_listener *listener, const char *line)
{
	int ret = 0;

	if (!strcmp(line, "hand"))
		manual_ack = true;
	else if (!strcmp(line, "stopped"))
		ret = vcs_listener_stopped(listener);
	else if (!strcmp(line, "done"))
		ret = vcs_listener_done(listener, recovery, 0);
	else if (!strncmp(line, "send ", 5))
		ret = vcs_listener_send(listener, VCS_NO_RECOVERY, line + 5, strlen(line + 5));
	else if (!strncmp(line, "flood ", 6))
		to_send = strtoul(line + 6, NULL, 10);
	else if (!strcmp(line, "largest"))
		ret = send_largest_message(listener);
	else if (!strcmp(line, "view"))
		ret = print_view(listener);
	else if (!strncmp(line, "fence ", 6))
		ret = request_fence(listener, line + 6);
	else if (!strcmp(line, "withdraw"))
		ret = vcs_listener_withdraw(listener);
	else if (!strcmp(line, "leave"))
		ret = vcs_unregister_listener(listener);
	else if (strcmp(line, "quit"))
		warnx("unknown command \"%s\"", line);
	printf("%s: %s\n", line, ret ? vcs_listener_error(listener)->text : "ok");
	if (!strcmp(line, "leave") || !strcmp(line, "quit"))
		exit(0);
}

int main(int argc, char **argv)
{
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = on_stop, .start = on_start,
		.finish = on_finish, .message = on_message, .ended = on_ended,
	};
	const struct vcs_listener_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER,
		.storage_fence_ok = getenv("STORAGE_FENCE_OK"),
	};
	const struct vcs_change *before;
	struct pollfd fds[2] = {
		{ .fd = STDIN_FILENO, .events = POLLIN }, { .events = POLLIN },
	};
	struct vcs_listener *listener;
	struct vcs_error e;
	char line[128];

	setvbuf(stdout, NULL, _IOLBF, 0);
	setvbuf(stdin, NULL, _IONBF, 0);
	if (argc != 3)
		errx(2, "usage: member CLUSTER GROUP");
	if (vcs_register_listener(&listener, argv[1], argv[2], &options, &ops, NULL, &e))
		errx(1, "%s", e.text);
	before = vcs_listener_last_change(listener);
	printf("before %llx", (unsigned long long)before->id.seq);
	print_members("members", before->nr_members, before->members);
	puts("");
	fds[1].fd = vcs_listener_fd(listener);
	for (;;) {
		if (vcs_listener_dispatch(listener))
			errx(1, "%s", vcs_listener_error(listener)->text);
		send_flood_messages(listener);
		if (poll(fds, 2, to_send ? 20 : -1) < 0)
			err(1, "poll");
		if (!fds[0].revents)
			continue;
		if (!fgets(line, sizeof(line), stdin))
			errx(1, "end of input");
		line[strcspn(line, "\n")] = '\0';
		run_command(listener, line);
	}
}
