// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-guestd: keeps each managed libvirt guest running on one host of the cluster. This file
 * connects the control logic to the group and to the threads. For the design, read guest_list.h,
 * then reconcile.h and node.h.
 */
#include <signal.h>
#include <string.h>
#include "lib/sys/clock.h"
#include "guestd.h"
#include "message.h"

#define EXIT_RESTART		3
#define RESTART_TIMEOUT_MS	30000	/* time allowed for restarting the daemon */

static struct node node;
static struct vcs_listener *listener;
static struct job_context job_template = { .scheme = "qemu+ssh" };
static const char *link_option = "0";
/* Sequence number of a recovery whose completion must still be reported to the kernel, or 0. */
static uint64_t done_seq;

static const char usage[] = "usage: vcs-guestd [-f] [-l LINK] [-s SCHEME] CLUSTER\n"
"\n"
"Keeps each managed guest running on one host of the cluster, and restarts it elsewhere\n"
"when that host fails. SIGTERM drains this host. SIGINT leaves the guests running; the\n"
"host then reboots unless a new daemon starts within 30 seconds.\n"
"\n"
"  -f, --foreground      do not detach, and log to standard error\n"
"  -l, --link LINK       send migration traffic over this link, 0 to 3; default 0\n"
"  -s, --scheme SCHEME   libvirt URI scheme for migrations in a drain; default qemu+ssh\n"
"  -h, --help            print this help\n";

static int send_group_msg(struct node *, uint64_t seq, const struct guest_msg *msg)
{
	uint8_t data[GMSG_SIZE];

	guest_msg_encode(msg, data);
	return vcs_listener_send(listener, (struct vcs_recovery_id){ seq }, data, sizeof(data));
}

static void defer_recovery_done(struct node *, uint64_t seq)
{
	done_seq = seq;
}

static bool queue_job(struct node *, const struct job *job)
{
	return workers_start_job(&job_template, job, -1);
}

static const struct node_ops node_ops = {
	.send_msg = send_group_msg,
	.recovery_done = defer_recovery_done,
	.queue_job = queue_job,
	.reply = server_reply,
	.guest_changed = log_guest_change,
};

static void on_group_stop(struct vcs_listener *, void *)
{
	node_stop_for_recovery(&node);
	vcs_listener_stopped(listener);
}

static void on_group_start(struct vcs_listener *, const struct vcs_change *change, void *)
{
	workers_set_members(change);
	node_recovery_start(&node, change);
}

static void on_group_finish(struct vcs_listener *, void *)
{
	node_recovery_finish(&node);
}

static void on_group_message(struct vcs_listener *, uint32_t nodeid, const void *data, size_t len,
			     void *)
{
	char what[32];

	if (node_receive(&node, nodeid, data, len))
		return;
	if (guest_msg_version(data, len) > GMSG_VERSION)
		log_text(LOG_ERR,
			 "node %u sends messages of version %u, but this daemon knows only version %u: upgrade vcs-guestd on this host",
			 nodeid, guest_msg_version(data, len), GMSG_VERSION);
	else
		log_text(LOG_ERR,
			 "invalid message from node %u: check its version of vcs-guestd", nodeid);
	/* Skipping a message would corrupt the guest list, so restart and fetch the list again. */
	if (node.has_list)
		_exit(EXIT_RESTART);
	snprintf(what, sizeof(what), "unreadable:%u", nodeid);
	vcs_listener_set_waiting_for(listener, what);
}

/* The daemon can exit without causing a reboot, because its listener has never started. */
static void fail_join(const struct vcs_error *e)
{
	log_text(LOG_ERR, "%s: cannot join the vcs-guestd group: %s", job_template.cluster,
		 e->text);
	_exit(EXIT_FAILURE);
}

static void on_group_ended(struct vcs_listener *, int error, void *)
{
	if (error != -ECONNABORTED)
		fail_join(vcs_listener_error(listener));
	log_text(LOG_CRIT, "this node was evicted from the cluster and will reboot");
}

static void join_group(void)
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

	if (vcs_register_listener(&listener, job_template.cluster, GUESTD_GROUP, &options, &ops,
				  NULL, &e))
		fail_join(&e);
}

static void apply_job_result(const struct job *job)
{
	/* The errors of all other jobs appear in the guest list. */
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

static void on_thread_events(struct watch *pipe)
{
	struct event event;

	while (read(pipe->fd, &event, sizeof(event)) == sizeof(event)) {
		autofree struct job_context *ctx = event.ctx;

		switch (event.kind) {
		case EVENT_JOB_DONE:
			if (ctx->job.kind >= JOB_ADD)
				server_reply_with_job_result(&node, ctx);
			else
				apply_job_result(&ctx->job);
			break;
		case EVENT_STARTED:
		case EVENT_TERMINATED:
			node_set_qemu_terminated(&node, event.text, event.kind == EVENT_TERMINATED);
			break;
		case EVENT_LIFECYCLE:
		case EVENT_LIVE_CHANGE:
			if (event.kind == EVENT_LIFECYCLE || guest_lookup(&node.list, event.text))
				node_invalidate_domain_info(&node, event.text);
			break;
		case EVENT_LIBVIRT_STATUS:
			if (!strcmp(event.text, node.libvirt))
				break;
			if (*event.text)
				log_text(LOG_ERR, "%s", event.text);
			else
				log_text(LOG_NOTICE, "connected to libvirt; the hook is active");
			node_set_libvirt_error(&node, event.text);
		}
	}
}

static void finish_drain_if_complete(void)
{
	const char *guest = node_find_guest_blocking_drain(&node);

	if (guest) {
		daemon_set_status("draining: waiting for %s",
				  node.is_stopped ? "a recovery: see vcsctl listener list" :
				  *guest ? guest : "the guest list");
	} else if (!vcs_unregister_listener(listener)) {
		log_text(LOG_NOTICE, "drain complete: no guests remain on this host");
		daemon_stop(EXIT_SUCCESS);
	}
}

static int work(void)
{
	if (vcs_listener_dispatch(listener) == -ESTALE) {
		log_text(LOG_ERR, "%s", vcs_listener_error(listener)->text);
		_exit(EXIT_FAILURE);
	}

	int wait_ms = node_run_pending_work(&node, now_ms(), time(NULL));
	struct vcs_recovery_id id = { done_seq };
	int err = done_seq ? vcs_listener_done(listener, id, 0) : 0;

	if (err != -ENOBUFS && err != -ENOMEM)
		done_seq = 0;
	if (node.self.draining)
		finish_drain_if_complete();
	return wait_ms;
}

static void terminate(int signo)
{
	if (signo == SIGINT)
		_exit(EXIT_RESTART);
	node_start_drain(&node, true);
}

static const struct daemon guestd = {
	.name = "vcs-guestd",
	.usage = usage,
	.options = {
		{ "link", 'l', .value = &link_option },
		{ "scheme", 's', .value = &job_template.scheme },
	},
	.has_operands = true,
	.terminate = terminate,
	.work = work,
};

int main(int argc, char **argv)
{
	static struct watch events, group;

	if (argc >= 4 && !strcmp(argv[1], "--hook"))
		return hook_run(argv[2], argv[3]);

	char **operands = daemon_parse_args(&guestd, argc, argv);

	/* Do not exit: the host reboots if the daemon fails to restart. */
	if (!text_parse_u32(link_option, 0, VCS_LINKS_MAX - 1, &job_template.link))
		fprintf(stderr, "vcs-guestd: ignoring the invalid link \"%s\": expected 0 to %d\n",
			link_option, VCS_LINKS_MAX - 1);
	if (!*operands || operands[1] || !**operands || strlen(*operands) > VCS_NAME_MAX)
		daemon_usage_error("expected one cluster name");
	job_template.cluster = *operands;

	struct loop *loop = daemon_start();

	loop_watch(loop, &events, threads_open_event_pipe(), on_thread_events);
	if (!server_open(loop, &node, &job_template))
		return EXIT_FAILURE;
	/* From here on, exit() is not safe, because other threads may be inside libvirt. */
	if (!events_start()) {
		log_text(LOG_ERR, "cannot start monitoring libvirt events: %m");
		_exit(EXIT_FAILURE);
	}
	join_group();
	loop_watch(loop, &group, vcs_listener_fd(listener), NULL);
	node_init(&node, &node_ops, now_ms() << 20, now_ms());
	daemon_ready();
	_exit(daemon_run());
}
