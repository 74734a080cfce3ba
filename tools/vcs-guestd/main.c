// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-guestd: keeps each managed libvirt guest running on one host of the cluster. This file has
 * the main loop. For the design, read guest_list.h, then reconcile.h and node.h.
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
#include <systemd/sd-daemon.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/cluster/guestd_client.h"
#include "lib/sys/log.h"
#include "lib/sys/text.h"
#include "lib/sys/daemon.h"
#include "guestd.h"
#include "message.h"

enum { EXIT_USAGE = 2, EXIT_RESTART };

enum { FD_SIGNALS, FD_GROUP, FD_EVENTS, FD_CLIENTS, FD_COUNT };

static struct node node;
static struct vcs_listener *listener;
static struct job_context job_template = { .scheme = "qemu+ssh" };
/* Sequence number of a recovery whose completion must still be reported to the kernel, or 0. */
static uint64_t done_seq;
static bool is_rejected;	/* the group has rejected this node */

static const char usage_text[] = "usage: vcs-guestd [-f] [-l LINK] [-s SCHEME] CLUSTER\n"
"\n"
"Keeps each managed guest running on one host of the cluster, and restarts it elsewhere\n"
"when that host fails. SIGTERM drains this host. SIGINT leaves the guests running; the\n"
"host then reboots unless a new daemon starts within 30 seconds.\n"
"\n"
"  -f, --foreground      do not detach, and log to standard error\n"
"  -l, --link LINK       send migration traffic over this link, 0 to 3; default 0\n"
"  -s, --scheme SCHEME   libvirt URI scheme for migrations in a drain; default qemu+ssh\n"
"  -h, --help            print this help\n";

static int send_group_msg(struct node *node, uint64_t seq, const struct guest_msg *msg)
{
	uint8_t data[GMSG_SIZE];

	(void)node;
	guest_msg_encode(msg, data);
	return vcs_listener_send(listener, (struct vcs_recovery_id){ seq }, data, sizeof(data));
}

static void defer_recovery_done_report(struct node *node, uint64_t seq)
{
	(void)node;
	done_seq = seq;
}

static bool queue_job(struct node *node, const struct job *job)
{
	struct job_context ctx = job_template;

	(void)node;
	ctx.job = *job;
	return workers_start_job(&ctx);
}

static const struct node_ops node_ops = {
	.send_msg = send_group_msg,
	.recovery_done = defer_recovery_done_report,
	.queue_job = queue_job,
	.reply = server_reply,
	.guest_changed = log_guest_change,
};

static void on_group_stop(struct vcs_listener *listener, void *node)
{
	node_stop_for_recovery(node);
	vcs_listener_stopped(listener);
}

static void on_group_start(struct vcs_listener *listener, const struct vcs_change *change,
			   void *node)
{
	(void)listener;
	workers_set_members(change);
	node_recovery_start(node, change);
}

static void on_group_finish(struct vcs_listener *listener, void *node)
{
	(void)listener;
	node_recovery_finish(node);
}

static void on_group_message(struct vcs_listener *listener, uint32_t nodeid, const void *data,
			     size_t len, void *node)
{
	char what[32];

	if (node_receive(node, nodeid, data, len))
		return;
	if (guest_msg_version(data, len) > GMSG_VERSION)
		log_text(LOG_ERR,
			 "node %u sends messages of version %u, but this daemon knows only version %u: upgrade vcs-guestd on this host",
			 nodeid, guest_msg_version(data, len), GMSG_VERSION);
	else
		log_text(LOG_ERR,
			 "invalid message from node %u: check its version of vcs-guestd", nodeid);
	/* Skipping a message would corrupt the guest list, so restart and fetch the list again. */
	if (((struct node *)node)->has_list)
		_exit(EXIT_RESTART);
	snprintf(what, sizeof(what), "unreadable:%u", nodeid);
	vcs_listener_set_waiting_for(listener, what);
}

static void log_join_error(const struct vcs_error *e)
{
	log_text(LOG_ERR, "%s: cannot join the vcs-guestd group: %s", job_template.cluster,
		 e->text);
}

/*
 * Called when this node is evicted or its join is rejected. After a rejected join, the daemon can
 * exit without causing a reboot, because the listener never started.
 */
static void on_group_ended(struct vcs_listener *listener, int error, void *node)
{
	(void)node;
	is_rejected = error != -ECONNABORTED;
	if (is_rejected)
		log_join_error(vcs_listener_error(listener));
	else
		log_text(LOG_CRIT, "this node was evicted from the cluster and will reboot");
}

static bool join_group(void)
{
	/* QEMU outlives the daemon, so an evicted node must reboot or be powered off. */
	static const struct vcs_listener_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER, .self_fence = true,
		.timeout_ms = RESTART_TIMEOUT_MS,
	};
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = on_group_stop, .start = on_group_start,
		.finish = on_group_finish, .message = on_group_message, .ended = on_group_ended,
	};
	struct vcs_error e;

	if (!vcs_register_listener(&listener, job_template.cluster, GUESTD_GROUP, &options, &ops,
				   &node, &e))
		return true;
	log_join_error(&e);
	return false;
}

/* Returns false if the daemon is no longer a member of the group. */
static bool dispatch_listener_events(void)
{
	if (vcs_listener_dispatch(listener) != -ESTALE)
		return !is_rejected;
	log_text(LOG_ERR, "%s", vcs_listener_error(listener)->text);
	return false;
}

static void report_recovery_done(void)
{
	struct vcs_recovery_id id = { done_seq };
	int ret = done_seq ? vcs_listener_done(listener, id, 0) : 0;

	if (ret != -ENOBUFS && ret != -ENOMEM)
		done_seq = 0;
}

static void handle_pending_signals(int fd)
{
	struct signalfd_siginfo info;

	while (read(fd, &info, sizeof(info)) == sizeof(info)) {
		/* Avoid exit(), because other threads may be inside libvirt. */
		if (info.ssi_signo == SIGINT)
			_exit(EXIT_RESTART);
		if (info.ssi_signo == SIGTERM)
			node_start_drain(&node, true);
	}
}

static void dispatch_job_result(struct job_context *ctx)
{
	const struct job *job = &ctx->job;

	if (job->kind >= JOB_ADD) {
		server_reply_with_job_result(&node, ctx);
		return;
	}
	/* Log a failed JOB_UNDEFINE; the errors of all other jobs appear in the guest list. */
	if (job->kind == JOB_UNDEFINE && *job->error &&
	    strcmp(job->error, node.locals[job->slot].status.error))
		log_text(LOG_NOTICE, "%s: cannot remove its old definition from this host: %s",
			 job->guest.name, job->error);
	if (*job->scan.load_error && strcmp(job->scan.load_error, node.scan.load_error))
		log_text(LOG_ERR, "%s", job->scan.load_error);
	if (job->scan.storage_failed && strcmp(job->error, node.scan_error))
		log_text(LOG_ERR, "stopping the guests whose storage has failed: %s", job->error);
	node_apply_job_result(&node, job);
}

static void dispatch_thread_events(int fd)
{
	struct event event;

	while (read(fd, &event, sizeof(event)) == sizeof(event)) {
		if (event.kind == EVENT_JOB_DONE) {
			dispatch_job_result(event.ctx);
			free(event.ctx);
		} else if (event.kind == EVENT_LIFECYCLE) {
			node_invalidate_domain_info(&node, event.text);
		} else if (event.kind == EVENT_STARTED || event.kind == EVENT_TERMINATED) {
			node_set_qemu_terminated(&node, event.text, event.kind == EVENT_TERMINATED);
		} else if (event.kind == EVENT_LIVE_CHANGE) {
			if (guest_lookup(&node.list, event.text))
				node_invalidate_domain_info(&node, event.text);
		} else if (strcmp(event.text, node.libvirt)) {
			log_text(*event.text ? LOG_ERR : LOG_NOTICE, "%s",
				 *event.text ? event.text :
					       "connected to libvirt; the hook is active");
			node_set_libvirt_error(&node, event.text);
		}
	}
}

/*
 * If the drain is complete, leaves the vcs-guestd group and returns true. Otherwise, reports to
 * systemd what the drain is waiting for.
 */
static bool try_finish_drain(void)
{
	static char last_status[NAME_SIZE + 64];
	const char *guest = node_find_guest_blocking_drain(&node);
	char text[sizeof(last_status)];

	if (!guest)
		return !vcs_unregister_listener(listener);
	snprintf(text, sizeof(text), "draining: waiting for %s",
		 node.is_stopped ? "a recovery: see vcsctl listener list" :
		 *guest		 ? guest :
				   "the guest list");
	if (strcmp(last_status, text))
		sd_notifyf(0, "STATUS=%s", strcpy(last_status, text));
	return false;
}

static int main_loop(struct pollfd *fds)
{
	int wait_ms = 0;

	while (!node.self.draining || !try_finish_drain()) {
		poll(fds, FD_COUNT, wait_ms);
		if (fds[FD_SIGNALS].revents)
			handle_pending_signals(fds[FD_SIGNALS].fd);
		if (!dispatch_listener_events())
			return 1;
		if (fds[FD_EVENTS].revents)
			dispatch_thread_events(fds[FD_EVENTS].fd);
		if (fds[FD_CLIENTS].revents)
			server_dispatch(&node, &job_template);
		wait_ms = node_run_pending_work(&node, now_ms(), time(NULL));
		report_recovery_done();
		notify_systemd_watchdog(now_ms());
	}
	log_text(LOG_NOTICE, "drain complete: no guests remain on this host");
	return 0;
}

static int run_daemon(bool foreground)
{
	struct pollfd fds[FD_COUNT];
	int i;

	daemon_init("vcs-guestd", foreground);
	/* Block signals before creating threads, which inherit the mask. */
	fds[FD_SIGNALS].fd = daemon_open_signalfd(true);
	fds[FD_EVENTS].fd = threads_open_event_pipe();
	fds[FD_CLIENTS].fd = server_open();
	if (fds[FD_CLIENTS].fd < 0)
		return 1;
	/* Use a single malloc arena, because each additional arena would be locked into RAM. */
	mallopt(M_ARENA_MAX, 1);
	daemon_protect_from_starvation();
	if (!events_start()) {
		log_text(LOG_ERR, "cannot start monitoring libvirt events: %m");
		return 1;
	}
	if (!join_group())
		return 1;
	fds[FD_GROUP].fd = vcs_listener_fd(listener);
	for (i = 0; i < FD_COUNT; i++)
		fds[i].events = POLLIN;
	node_init(&node, &node_ops, now_ms() << 20, now_ms());
	sd_notify(0, "READY=1");
	return main_loop(fds);
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "link", required_argument, NULL, 'l' },
		{ "scheme", required_argument, NULL, 's' },
		{ "help", no_argument, NULL, 'h' },
		{ 0 }
	};
	bool foreground = false;
	int c;

	if (argc >= 4 && !strcmp(argv[1], "--hook"))
		return hook_run(argv[2], argv[3]);
	while ((c = getopt_long(argc, argv, "fl:s:h", options, NULL)) != -1) {
		switch (c) {
		case 'f':
			foreground = true;
			break;
		case 'l':
			/* Do not exit: the host reboots if the daemon fails to restart. */
			if (!text_parse_u32(optarg, 0, VCS_LINKS_MAX - 1, &job_template.link))
				fprintf(stderr,
					"vcs-guestd: ignoring the invalid link \"%s\": expected 0 to %d\n",
					optarg, VCS_LINKS_MAX - 1);
			break;
		case 's':
			job_template.scheme = optarg;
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
		fprintf(stderr, "vcs-guestd: expected one cluster name\n%s", usage_text);
		return EXIT_USAGE;
	}
	job_template.cluster = argv[optind];
	_exit(run_daemon(foreground));
}
