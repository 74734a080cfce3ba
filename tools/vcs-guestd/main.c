// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-guestd: each listed guest of libvirt runs on one host of the cluster. Read table.h first,
 * then step.h and node.h. This file connects a node to the group, to threads and to clients.
 */
#include <errno.h>
#include <getopt.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/guestd_client.h"
#include "lib/log.h"
#include "lib/daemon.h"
#include "server.h"
#include "hook.h"
#include "node.h"
#include "threads.h"
#include "events.h"

#define SUCCESSOR_MS	30000	/* libvirtd may restart between two daemons */

enum { EXIT_USAGE = 2, EXIT_RESTART };

enum { FD_SIGNALS, FD_GROUP, FD_NEWS, FD_CLIENTS, FD_COUNT };

static struct node node;
static struct vcs_group *group;
static struct job_order common = { .scheme = "qemu+ssh" };
static uint64_t done_round;	/* that the kernel has yet to hear of */

static const char usage_text[] =
"usage: vcs-guestd [-f] [-s SCHEME] CLUSTER\n"
"\n"
"Runs each guest that \"vcsctl guest\" lists on one host of the cluster, and on another\n"
"when that host is off. SIGTERM drains this host. After SIGINT the guests go on, and\n"
"the next daemon has to start within 30 seconds, or the machine restarts.\n"
"\n"
"  -f, --foreground      stay on this terminal, and log to it\n"
"  -s, --scheme SCHEME   how libvirt reaches other hosts in a drain; default qemu+ssh\n"
"  -h, --help            print this\n";

int outside_send(struct node *node, uint64_t round, const struct word *word)
{
	(void)node;
	return vcs_group_send(group, round, word, sizeof(*word));
}

void outside_done(struct node *node, uint64_t round)
{
	(void)node;
	done_round = round;
}

bool outside_work(struct node *node, const struct job *job)
{
	struct job_order order = common;

	(void)node;
	order.job = *job;
	return threads_work(&order);
}

void outside_changed(struct node *node, const struct guest *before, const struct guest *guest)
{
	show_change(&node->table, before, guest);
}

static int on_stop(struct vcs_group *group, void *node)
{
	(void)group;
	node_stop(node);
	return 0;
}

static int on_start(struct vcs_group *group, const struct vcs_group_change *change, void *node)
{
	(void)group;
	threads_know(change);
	node_start(node, change);
	return -EINPROGRESS;
}

static void on_finish(struct vcs_group *group, uint64_t round, void *node)
{
	(void)group;
	(void)round;
	node_finish(node);
}

static void on_message(struct vcs_group *group, uint32_t nodeid, const void *data, size_t len,
		       void *node)
{
	char what[32];

	if (node_hear(node, nodeid, data, len))
		return;
	log_text(LOG_ERR, "node %u has sent what this daemon cannot read: is its vcs-guestd newer?",
		 nodeid);
	/* Its table may differ from now on. The next daemon gets the table of the others. */
	if (((struct node *)node)->has_table)
		_exit(EXIT_RESTART);
	snprintf(what, sizeof(what), "unreadable:%u", nodeid);
	vcs_group_set_waiting_for(group, what);
}

static void on_evicted(struct vcs_group *group, void *node)
{
	(void)group;
	(void)node;
	log_text(LOG_CRIT, "this node is out of the cluster, and its machine restarts");
}

static bool join(void)
{
	/* QEMU runs on without us. So the others wait until this node is off, and it restarts. */
	static const struct vcs_group_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER, .self_fence = true,
		.timeout_ms = SUCCESSOR_MS,
	};
	static const struct vcs_group_ops ops = {
		.size = sizeof(ops), .stop = on_stop, .start = on_start, .finish = on_finish,
		.message = on_message, .evicted = on_evicted,
	};
	struct vcs_error e;

	if (!vcs_group_open(&group, common.cluster, GUESTD_GROUP, &options, &ops, &node, &e))
		return true;
	log_text(LOG_ERR, "%s: %s", common.cluster, e.text);
	return false;
}

/* False: it has no part in the group any longer. */
static bool hear_group(void)
{
	if (vcs_group_dispatch(group) != -ESTALE)
		return true;
	log_text(LOG_ERR, "%s", vcs_group_error(group)->text);
	return false;
}

static void tell_done(void)
{
	int ret = done_round ? vcs_group_done(group, done_round) : 0;

	if (ret != -ENOBUFS && ret != -ENOMEM)
		done_round = 0;
}

static void hear_signals(int fd)
{
	struct signalfd_siginfo info;

	while (read(fd, &info, sizeof(info)) == sizeof(info)) {
		/* Not exit(): other threads are in libvirt. */
		if (info.ssi_signo == SIGINT)
			_exit(EXIT_RESTART);
		if (info.ssi_signo == SIGTERM)
			node_drain(&node, true);
	}
}

static void hear_job(struct job_order *order)
{
	const struct job *job = &order->job;

	if (job->kind >= JOB_ADD) {
		clients_worked(&node, order);
		return;
	}
	/* The table shows the trouble of all other jobs. */
	if (job->kind == JOB_UNDEFINE && *job->trouble &&
	    strcmp(job->trouble, node.locals[job->place].facts.trouble))
		log_text(LOG_NOTICE, "%s: its old definition stays here: %s", job->guest.name,
			 job->trouble);
	if (*job->survey.left_out && strcmp(job->survey.left_out, node.survey.left_out))
		log_text(LOG_ERR, "%s", job->survey.left_out);
	if (job->survey.storage_failed && strcmp(job->trouble, node.surveyed))
		log_text(LOG_ERR, "this host gives up the guests on failed storage: %s",
			 job->trouble);
	node_worked(&node, job);
}

static void hear_news(int fd)
{
	struct news news;

	while (read(fd, &news, sizeof(news)) == sizeof(news)) {
		if (news.kind == NEWS_JOB) {
			hear_job(news.order);
			free(news.order);
		} else if (news.kind == NEWS_GUEST) {
			node_notice(&node, news.text);
		} else if (news.kind == NEWS_GUEST_STATE) {
			if (table_guest(&node.table, news.text))
				node_notice(&node, news.text);
		} else if (strcmp(news.text, node.libvirt)) {
			log_text(*news.text ? LOG_ERR : LOG_NOTICE, "%s",
				 *news.text ? news.text : "libvirt answers, and calls the hook");
			node_libvirt(&node, news.text);
		}
	}
}

/* True: the drain is over. */
static bool has_left(void)
{
	static char said[NAME_SIZE + 64];
	const char *guest = node_kept_by(&node);
	char text[sizeof(said)];

	if (!guest)
		return !vcs_group_leave(group);
	snprintf(text, sizeof(text), "drains: waits for %s",
		 node.is_stopped ? "a round: see vcsctl listeners" : *guest ? guest : "the table");
	if (strcmp(said, text))
		notify_status(strcpy(said, text));
	return false;
}

static int serve(struct pollfd *fds)
{
	int wait_ms = 0;

	while (!node.self.drains || !has_left()) {
		poll(fds, FD_COUNT, wait_ms);
		if (fds[FD_SIGNALS].revents)
			hear_signals(fds[FD_SIGNALS].fd);
		if (!hear_group())
			return 1;
		if (fds[FD_NEWS].revents)
			hear_news(fds[FD_NEWS].fd);
		if (fds[FD_CLIENTS].revents)
			clients_serve(&node, &common);
		wait_ms = node_run(&node, now_ms(), time(NULL));
		tell_done();
		notify_watchdog(now_ms());
	}
	log_text(LOG_NOTICE, "this host has no guests any longer");
	return 0;
}

static int run(bool foreground)
{
	struct pollfd fds[FD_COUNT];
	int i;

	daemon_init("vcs-guestd", foreground);
	/* Before there is another thread: a signal would end the program there. */
	fds[FD_SIGNALS].fd = daemon_open_signalfd(true);
	fds[FD_NEWS].fd = threads_open();
	fds[FD_CLIENTS].fd = clients_open();
	if (fds[FD_CLIENTS].fd < 0)
		return 1;
	/* The threads share one heap, all of it locked. */
	mallopt(M_ARENA_MAX, 1);
	daemon_protect();
	if (!watch_start()) {
		log_text(LOG_ERR, "cannot watch libvirt: %m");
		return 1;
	}
	if (!join())
		return 1;
	fds[FD_GROUP].fd = vcs_group_fd(group);
	for (i = 0; i < FD_COUNT; i++)
		fds[i].events = POLLIN;
	node_begin(&node, now_ms() << 20, now_ms());
	notify_systemd("READY=1");
	return serve(fds);
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "scheme", required_argument, NULL, 's' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 }
	};
	bool foreground = false;
	int c;

	if (argc >= 4 && !strcmp(argv[1], "--hook"))
		return hook_run(argv[2], argv[3]);
	while ((c = getopt_long(argc, argv, "fs:h", options, NULL)) != -1) {
		switch (c) {
		case 'f':
			foreground = true;
			break;
		case 's':
			common.scheme = optarg;
			break;
		case 'h':
			fputs(usage_text, stdout);
			return 0;
		default:
			fputs(usage_text, stderr);
			return EXIT_USAGE;
		}
	}
	if (optind != argc - 1 || !*argv[optind] || strlen(argv[optind]) > VCS_NAME_MAX) {
		fprintf(stderr, "vcs-guestd: say which cluster\n%s", usage_text);
		return EXIT_USAGE;
	}
	common.cluster = argv[optind];
	_exit(run(foreground));
}
