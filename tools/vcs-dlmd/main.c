// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-dlmd supplies the kernel's DLM, and thereby GFS2, with the membership of a VCS cluster.
 * Filesystem I/O can block on the daemon, so the daemon must never block on a filesystem.
 */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <libvcs.h>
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
#include "lib/clock.h"
#include "lib/daemon.h"
#include "lib/dlm_group.h"
#include "lib/dlmd_socket.h"
#include "lib/log.h"
#include "comms.h"
#include "dlm.h"
#include "errors.h"
#include "failover.h"
#include "handover.h"
#include "health_group.h"
#include "heartbeat.h"
#include "lock_deadlock.h"
#include "lockspace.h"
#include "plock_sync.h"
#include "replay_monitor.h"
#include "thread.h"
#include "uevent.h"

enum { EXIT_USAGE = 2 };

enum { FD_SIGNALS, FD_CLUSTER, FD_UEVENTS, FD_PLOCKS, FD_QUERY, FD_COUNT };

#define EXIT_POLL_MS	100
#define PAUSE_RETRY_MS	5	/* interval between attempts to pause for a handover */
#define UNMOUNT_US	"180000000"	/* how long "systemctl stop" waits for the last unmount */

/* Descriptors that the next daemon inherits in a handover. */
static struct {
	int monitor;	/* /dev/dlm-monitor, which the DLM requires to be open */
	int uevents;
	int plocks;	/* /dev/dlm_plock, locked to keep a second daemon from starting */
} kernel;

static const char *cluster;
static struct vcs_client *client;
static bool exit_requested;
static bool handover_requested;
static bool ready;	/* systemd has been told that filesystems can be mounted */

static const char usage_text[] = "usage: vcs-dlmd [-f] CLUSTER\n"
"\n"
"Control the kernel's DLM, and thereby GFS2, for a cluster that this node has joined\n"
"with \"vcsctl cluster join CLUSTER\" or \"vcsctl cluster up CLUSTER\".\n"
"\n"
"  -f, --foreground      run in the foreground and log to the terminal\n"
"  -h, --help            show this help\n";

/* Update the node addresses, and notify systemd once filesystems can be mounted. */
static void sync_node_addresses(void)
{
	if (!comms_sync() || ready)
		return;
	log_text(LOG_NOTICE, "%s: filesystems can be mounted", cluster);
	sd_notify(0, "READY=1");
	ready = true;
}

static void note_membership_event(const struct vcs_message *message, void *arg)
{
	uint32_t event = vcs_message_u32(message, VCS_A_EVENT);

	if ((event == VCS_EVENT_CLUSTER_STATE || event == VCS_EVENT_VIEW) &&
	    !strcmp(vcs_message_string(message, VCS_A_CLUSTER), cluster))
		*(bool *)arg = true;
}

static void process_cluster_events(void)
{
	bool changed = false;

	if (vcs_client_dispatch(client, note_membership_event, &changed) || changed)
		sync_node_addresses();
}

static void process_uevents(int fd)
{
	static const struct uevent_ops ops = {
		.join = lockspace_start_join,
		.leave = lockspace_request_leave,
		.withdraw = lockspace_handle_withdrawal,
		.replay_done = lockspace_record_replay_result,
	};
	bool lost = false;

	/* After an overrun, the kernel keeps dropping uevents until the socket is empty. */
	while (!uevent_dispatch(fd, cluster, &ops))
		lost = true;
	if (!lost)
		return;
	log_text(LOG_ERR, "uevents were lost: an unmount may hang");
	lockspaces_rescan();
}

static void process_signals(int fd)
{
	struct signalfd_siginfo info;

	while (read(fd, &info, sizeof(info)) == sizeof(info)) {
		if (info.ssi_signo == SIGHUP) {
			handover_requested = true;
			exit_requested = false;
			/*
			 * Resend READY=1 without waiting for the handover, which a hung disk can
			 * delay.
			 */
			ready = false;
			continue;
		}
		/* Extend systemd's timeout for a stop (SIGTERM), but not for a restart (SIGINT). */
		if (!exit_requested && info.ssi_signo == SIGTERM)
			sd_notify(0, "EXTEND_TIMEOUT_USEC=" UNMOUNT_US);
		exit_requested = true;
		sd_notify(0, "STOPPING=1");
		if (dlm_has_lockspaces())
			log_text(LOG_NOTICE,
				 "the daemon will exit when all filesystems are unmounted");
	}
}

/* Open the socket from which vcsctl reads the output of lockspaces_show(). Returns -1 on error. */
static int query_socket_open(void)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	if (fd < 0)
		return -1;
	unlink(dlmd_socket_address.sun_path);
	if (!bind(fd, (const struct sockaddr *)&dlmd_socket_address, sizeof(dlmd_socket_address)) &&
	    !listen(fd, 8))
		return fd;
	log_text(LOG_WARNING,
		 "cannot listen on %s: %m; vcsctl cannot query POSIX locks or journal IDs",
		 dlmd_socket_address.sun_path);
	close(fd);
	return -1;
}

/* Send the output of lockspaces_show() to one client, truncated to the socket buffer's size. */
static void query_socket_serve_client(int fd)
{
	int peer = accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	FILE *out = fdopen(peer, "w");

	if (out) {
		lockspaces_show(out);
		fclose(out);
	} else {
		close(peer);
	}
}

static void save_or_restore_state(struct handover *h)
{
	SAVE_OR_RESTORE(h, kernel);
	SAVE_OR_RESTORE(h, exit_requested);
	comms_save_or_restore(h);
	health_group_save_or_restore(h);
	lock_deadlock_save_or_restore(h);
	lockspaces_save_or_restore(h);
}

/* Save the state and exec the installed binary. All other threads must be paused. */
static void save_state_and_exec(void)
{
	const int fds[] = { kernel.monitor, kernel.uevents, kernel.plocks };
	struct handover h;

	handover_requested = false;
	if (!handover_open_save(&h))
		return;
	save_or_restore_state(&h);
	handover_exec(&h, cluster, fds, 3);
}

/* Hand over to the installed binary. Returns only if the handover has failed or must be retried. */
static void try_handover(void)
{
	comms_pause();
	if (lockspaces_try_pause()) {
		if (disk_io_try_pause()) {
			save_state_and_exec();
			disk_io_resume();
		}
		lockspaces_resume();
	}
	comms_resume();
}

/*
 * Return the main loop's poll timeout, which is @idle_ms by default. @idle_ms must be short enough
 * to keep pinging the systemd watchdog.
 */
static int poll_timeout_ms(int idle_ms)
{
	if (handover_requested)
		return PAUSE_RETRY_MS;
	/* Poll while exiting, because no event signals the removal of the last lockspace. */
	return exit_requested ? EXIT_POLL_MS : idle_ms;
}

static void main_loop(int signals)
{
	struct pollfd fds[FD_COUNT] = {
		[FD_SIGNALS] = { .fd = signals, .events = POLLIN },
		[FD_CLUSTER] = { .fd = vcs_client_fd(client), .events = POLLIN },
		[FD_UEVENTS] = { .fd = kernel.uevents, .events = POLLIN },
		[FD_PLOCKS] = { .fd = kernel.plocks, .events = POLLIN },
		[FD_QUERY] = { .fd = query_socket_open(), .events = POLLIN },
	};

	lockspaces_rescan();
	sync_node_addresses();
	while (!exit_requested || dlm_has_lockspaces()) {
		heartbeat_update(cluster);
		poll(fds, FD_COUNT, poll_timeout_ms(lockspaces_poll_withdrawals()));
		if (fds[FD_SIGNALS].revents)
			process_signals(fds[FD_SIGNALS].fd);
		if (fds[FD_CLUSTER].revents)
			process_cluster_events();
		/* Retry adding the node addresses, which can fail for lack of kernel memory. */
		if (!ready)
			sync_node_addresses();
		if (fds[FD_UEVENTS].revents)
			process_uevents(kernel.uevents);
		if (fds[FD_PLOCKS].revents)
			lockspaces_read_plock_requests();
		if (fds[FD_QUERY].revents)
			query_socket_serve_client(fds[FD_QUERY].fd);
		if (handover_requested)
			try_handover();
		lockspaces_report_replay_wait();
		notify_systemd_watchdog(now_ms());
	}
}

/*
 * Take the lock on /dev/dlm_plock that keeps a second daemon from running. Returns the PID of the
 * process that holds the lock (this process or a running daemon), or -1 after logging an error.
 */
static pid_t take_instance_lock(bool handed_over)
{
	struct flock fl = { .l_type = F_WRLCK };

	if (!handed_over)
		kernel.plocks = open("/dev/dlm_plock", O_RDWR | O_CLOEXEC);
	if (kernel.plocks < 0) {
		log_text(LOG_ERR, "cannot open /dev/dlm_plock: %m; load the dlm module");
		return -1;
	}
	if (!fcntl(kernel.plocks, F_SETLK, &fl) || handed_over)
		return getpid();
	if (!fcntl(kernel.plocks, F_GETLK, &fl) && fl.l_pid > 0)
		return fl.l_pid;
	log_text(LOG_ERR, "vcs-dlmd is already running");
	return -1;
}

/*
 * Tell systemd that the running daemon @pid is the unit's main process, and make that daemon exec
 * the installed binary. The old daemon outlives "systemctl restart" so that POSIX locks are not
 * lost.
 */
static bool reattach_to_systemd_unit(pid_t pid)
{
	if (!getenv("NOTIFY_SOCKET") || !dlm_cluster_name_is(cluster)) {
		log_text(LOG_ERR, "vcs-dlmd is already running (pid %d)", pid);
		return false;
	}
	sd_notifyf(0, "MAINPID=%d", pid);
	return !kill(pid, SIGHUP);
}

/* Configure the DLM and open the kernel interfaces. Not called after a handover. */
static bool setup_dlm(void)
{
	if (vcs_dlm_is_loaded()) {
		log_text(LOG_ERR,
			 "the module vcs_dlm already manages the DLM: unmount GFS2, and run \"rmmod vcs_dlm\"");
		return false;
	}
	lockspaces_finish_unmounts_or_exit();
	if (!replay_monitor_is_usable() || !dlm_init_cluster(cluster))
		return false;
	kernel.uevents = uevent_open();
	kernel.monitor = open("/dev/dlm-monitor", O_RDONLY | O_CLOEXEC);
	if (kernel.monitor < 0)
		log_text(LOG_ERR, "cannot open /dev/dlm-monitor: %m");
	return kernel.monitor >= 0 && kernel.uevents >= 0;
}

/* Load the previous daemon's state from @fd. Returns false if the state is incomplete. */
static bool load_state_after_handover(int fd)
{
	struct handover h;
	bool complete;

	handover_open_load(&h, fd);
	save_or_restore_state(&h);
	complete = handover_is_fully_read(&h);
	if (h.file)
		fclose(h.file);
	return complete;
}

static bool connect_to_core(void)
{
	struct vcs_error e;

	if (vcs_client_open(&client, &e)) {
		log_text(LOG_ERR, "%s", e.text);
		return false;
	}
	if (vcs_client_subscribe(client, VCS_GENL_GROUP_EVENTS)) {
		log_text(LOG_ERR, "%s", vcs_client_error(client)->text);
		return false;
	}
	return comms_init(cluster, lockspaces_need_node_addr);
}

static int run_daemon(bool foreground, int state)
{
	int signals;
	pid_t pid;

	daemon_init("vcs-dlmd", foreground);
	/* Block the signals before creating threads, so that all threads inherit the mask. */
	signals = daemon_open_signalfd(true);
	handover_init();
	if (state >= 0 && !load_state_after_handover(state))
		fatal_error(cluster, "the state handed over by the previous daemon is incomplete");
	pid = take_instance_lock(state >= 0);
	if (pid != getpid())
		return pid < 0 || !reattach_to_systemd_unit(pid);
	if (state < 0 && !setup_dlm())
		return 1;
	if (!connect_to_core())
		return 1;
	/* Use one malloc arena for all threads, because each arena would be locked in memory. */
	mallopt(M_ARENA_MAX, 1);
	daemon_protect_from_starvation();
	if (!health_group_init(cluster, node_is_in_any_dlm_member_list,
			       node_is_in_any_lockspace_group, lockspaces_get_stall) ||
	    !failover_start(cluster))
		return 1;
	plock_sync_set_device(kernel.plocks);
	if (state >= 0)
		lockspaces_start_threads();
	main_loop(signals);
	failover_stop();
	comms_pause();
	dlm_remove_cluster();
	return 0;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "help", no_argument, NULL, 'h' },
		/* Internal options for a handover. The argument is the fd of the saved state. */
		{ "state", required_argument, NULL, 's' },
		{ "try", required_argument, NULL, 't' },
		{ 0 }
	};
	bool foreground = false, dry_run = false;
	int c, state = -1;

	while ((c = getopt_long(argc, argv, "fh", options, NULL)) != -1) {
		switch (c) {
		case 'f':
			foreground = true;
			break;
		case 'h':
			fputs(usage_text, stdout);
			return 0;
		case 't':
			dry_run = true;
			/* fallthrough */
		case 's':
			state = atoi(optarg);
			break;
		default:
			fputs(usage_text, stderr);
			return EXIT_USAGE;
		}
	}
	if (optind != argc - 1 || !*argv[optind] || strlen(argv[optind]) > VCS_NAME_MAX) {
		fprintf(stderr, "vcs-dlmd: expected one cluster name\n%s", usage_text);
		return EXIT_USAGE;
	}
	cluster = argv[optind];
	lockspaces_init(cluster);
	if (dry_run)
		return !load_state_after_handover(state) || !replay_monitor_is_usable();
	return run_daemon(foreground, state);
}
