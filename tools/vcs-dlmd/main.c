// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-dlmd: has the kernel's DLM, and with it GFS2, follow a cluster of the switch. Filesystems
 * wait for it, so it never waits for one.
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
#include <unistd.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "lib/daemon.h"
#include "dlm.h"
#include "give_up.h"
#include "handover.h"
#include "nodes.h"
#include "paths.h"
#include "posix.h"
#include "show.h"
#include "space.h"
#include "uevent.h"

enum { EXIT_USAGE = 2 };

enum { FD_SIGNALS, FD_CLUSTER, FD_UEVENTS, FD_LOCKS, FD_SHOW, FD_COUNT };

#define LOOK_MS		100
#define REST_MS		5	/* until no thread is in the middle of anything */
#define ALIVE_MS	1000	/* for systemd's watchdog */
#define UNMOUNT_US	"180000000"	/* "systemctl stop" waits so long for the last unmount */

/* What the next program goes on with. */
static struct {
	int monitor;	/* while it is open, the DLM takes orders from user space */
	int uevents;	/* what happens to lockspaces */
	int locks;	/* requests for POSIX locks; the one daemon that runs has it locked */
} kernel;

static const char *cluster;
static struct vcs_client *client;
static bool ends;	/* it was told to */
static bool hands_over;
static bool ready;	/* filesystems can be mounted */

static const char usage_text[] =
"usage: vcs-dlmd [-f] CLUSTER\n"
"\n"
"Lets the kernel's DLM, and with it GFS2, follow the cluster that this node has joined\n"
"by \"vcsctl join CLUSTER\" or \"vcsctl up CLUSTER\".\n"
"\n"
"  -f, --foreground      stay on this terminal, and log to it\n"
"  -h, --help            print this\n";

/* A unit is ready when filesystems can be mounted. */
static void follow_view(void)
{
	if (!nodes_follow() || ready)
		return;
	log_text(LOG_NOTICE, "%s: filesystems can be mounted", cluster);
	notify_systemd("READY=1");
	ready = true;
}

static void on_event(const struct vcs_message *message, void *arg)
{
	uint32_t event = vcs_message_u32(message, VCS_A_EVENT);

	if ((event == VCS_EVENT_CLUSTER_STATE || event == VCS_EVENT_VIEW) &&
	    !strcmp(vcs_message_string(message, VCS_A_CLUSTER), cluster))
		*(bool *)arg = true;
}

static void hear_cluster(void)
{
	bool changed = false;

	if (vcs_client_dispatch(client, on_event, &changed) || changed)
		follow_view();
}

static void hear_kernel(int fd)
{
	static const struct uevent_ops ops = {
		.joins = space_joins,
		.leaves = space_leaves,
		.withdraws = space_withdraws,
		.replayed = space_replayed,
	};
	bool lost = false;

	/* The kernel loses more of them until all are read. */
	while (!uevent_take(fd, cluster, &ops))
		lost = true;
	if (!lost)
		return;
	log_text(LOG_ERR, "uevents were lost: an unmount may hang");
	spaces_look();
}

static void hear_signals(int fd)
{
	struct signalfd_siginfo info;

	while (read(fd, &info, sizeof(info)) == sizeof(info)) {
		if (info.ssi_signo == SIGHUP) {
			hands_over = true;
			ends = false;
			ready = false;
			continue;
		}
		/* "systemctl restart" sends SIGINT, and is not to wait for an unmount. */
		if (!ends && info.ssi_signo == SIGTERM)
			notify_systemd("EXTEND_TIMEOUT_USEC=" UNMOUNT_US);
		ends = true;
		notify_systemd("STOPPING=1");
		if (dlm_has_spaces())
			log_text(LOG_NOTICE, "ends when all filesystems are unmounted");
	}
}

static void pass_all(struct handover *h)
{
	PASS(h, kernel);
	PASS(h, ends);
	nodes_pass(h);
	paths_pass(h);
	spaces_pass(h);
}

/* Returns if this program has to go on. */
static void hand_over(void)
{
	const int fds[] = { kernel.monitor, kernel.uevents, kernel.locks };
	struct handover h;

	nodes_rest();
	if (spaces_rest()) {
		hands_over = false;
		if (handover_write(&h)) {
			pass_all(&h);
			handover_become(&h, cluster, fds, 3);
		}
		spaces_go_on();
	}
	nodes_go_on();
}

static int next_look_ms(void)
{
	if (hands_over)
		return REST_MS;
	/* No event tells when the last lockspace has gone. */
	return ends ? LOOK_MS : ALIVE_MS;
}

static void serve(int signals)
{
	struct pollfd fds[FD_COUNT] = {
		[FD_SIGNALS] = { .fd = signals, .events = POLLIN },
		[FD_CLUSTER] = { .fd = vcs_client_fd(client), .events = POLLIN },
		[FD_UEVENTS] = { .fd = kernel.uevents, .events = POLLIN },
		[FD_LOCKS] = { .fd = kernel.locks, .events = POLLIN },
		[FD_SHOW] = { .fd = show_open(), .events = POLLIN },
	};

	spaces_look();
	follow_view();
	/* Filesystems need a daemon until they are unmounted. */
	while (!ends || dlm_has_spaces()) {
		poll(fds, FD_COUNT, next_look_ms());
		if (fds[FD_SIGNALS].revents)
			hear_signals(fds[FD_SIGNALS].fd);
		if (fds[FD_CLUSTER].revents)
			hear_cluster();
		/* The kernel may have had no memory for it. */
		else if (!ready)
			follow_view();
		if (fds[FD_UEVENTS].revents)
			hear_kernel(kernel.uevents);
		if (fds[FD_LOCKS].revents)
			spaces_asked();
		if (fds[FD_SHOW].revents)
			show_answer(fds[FD_SHOW].fd);
		if (hands_over)
			hand_over();
		notify_watchdog(now_ms());
	}
}

/* The pid of the daemon of this machine: this one, unless another one runs. -1, and logged. */
static pid_t claim(bool handed_over)
{
	struct flock whole = { .l_type = F_WRLCK };

	if (!handed_over)
		kernel.locks = open("/dev/dlm_plock", O_RDWR | O_CLOEXEC);
	if (kernel.locks < 0) {
		log_text(LOG_ERR, "/dev/dlm_plock: %m: load the module dlm");
		return -1;
	}
	if (!fcntl(kernel.locks, F_SETLK, &whole) || handed_over)
		return getpid();
	if (!fcntl(kernel.locks, F_GETLK, &whole) && whole.l_pid > 0)
		return whole.l_pid;
	log_text(LOG_ERR, "another vcs-dlmd runs on this machine");
	return -1;
}

/*
 * After "systemctl restart" the daemon from before serves on, for only that one knows the locks. It
 * becomes the program that is installed now, and is the unit's again.
 */
static bool give_to_unit(pid_t pid)
{
	char text[32];

	if (!getenv("NOTIFY_SOCKET") || !dlm_follows(cluster)) {
		log_text(LOG_ERR, "another vcs-dlmd runs on this machine, as process %d", pid);
		return false;
	}
	snprintf(text, sizeof(text), "MAINPID=%d", pid);
	notify_systemd(text);
	return !kill(pid, SIGHUP);
}

/* The only daemon of this machine, and there is nothing that an earlier one knew. */
static bool begin(void)
{
	spaces_refuse_used();
	if (!dlm_start_cluster(cluster))
		return false;
	kernel.uevents = uevent_open();
	kernel.monitor = open("/dev/dlm-monitor", O_RDONLY | O_CLOEXEC);
	if (kernel.monitor < 0)
		log_text(LOG_ERR, "/dev/dlm-monitor: %m");
	return kernel.monitor >= 0 && kernel.uevents >= 0;
}

/* False: something is missing in what the program before has handed over. */
static bool read_state(int fd)
{
	struct handover h;
	bool whole;

	handover_read(&h, fd);
	pass_all(&h);
	whole = handover_is_whole(&h);
	/* Else the programs that follow would keep it, and each one more. */
	if (h.file)
		fclose(h.file);
	return whole;
}

static bool open_client(void)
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
	return nodes_start(cluster, spaces_use);
}

static int run(bool foreground, int state)
{
	int signals;
	pid_t pid;

	daemon_init("vcs-dlmd", foreground);
	/* Before there is another thread: a signal would end the program there. */
	signals = daemon_open_signalfd(true);
	handover_start();
	if (state >= 0 && !read_state(state))
		give_up(cluster, "the state of the program before is broken");
	pid = claim(state >= 0);
	if (pid != getpid())
		return pid < 0 || !give_to_unit(pid);
	if (state < 0 && !begin())
		return 1;
	if (!open_client())
		return 1;
	/* The threads share one heap, all of it locked. */
	mallopt(M_ARENA_MAX, 1);
	daemon_protect();
	if (!paths_start(cluster, spaces_list, spaces_stall))
		return 1;
	posix_use_device(kernel.locks);
	if (state >= 0)
		spaces_go();
	serve(signals);
	return 0;
}

int main(int argc, char **argv)
{
	static const struct option options[] = {
		{ "foreground", no_argument, NULL, 'f' },
		{ "help", no_argument, NULL, 'h' },
		/* For the handover: the descriptor of the state. */
		{ "state", required_argument, NULL, 's' },
		{ "try", required_argument, NULL, 't' },
		{ 0 }
	};
	bool foreground = false, trial = false;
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
			trial = true;
			/* fallthrough */
		case 's':
			state = atoi(optarg);
			break;
		default:
			fputs(usage_text, stderr);
			return EXIT_USAGE;
		}
	}
	if (optind != argc - 1 || !*argv[optind] ||
	    strlen(argv[optind]) > VCS_NAME_MAX) {
		fprintf(stderr, "vcs-dlmd: say which cluster\n%s", usage_text);
		return EXIT_USAGE;
	}
	cluster = argv[optind];
	spaces_start(cluster);
	return trial ? !read_state(state) : run(foreground, state);
}
