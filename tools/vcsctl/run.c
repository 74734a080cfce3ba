// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl run: run a command on one node at a time, like a cluster-wide flock(1). The oldest member
 * of the group runs the command, and the other members wait.
 *
 * The command's process is forked at startup under a subreaper, and waits on a pipe before exec.
 * When the command exits or vcsctl is killed, the subreaper kills all descendants of the command
 * and leaves the group. If both vcsctl and the subreaper are killed while the command is running,
 * this node stays in the group until a new process takes over the listener.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/daemon.h"
#include "lib/libc_compat.h"
#include "lib/subreaper.h"
#include "cluster_lock.h"
#include "node_name.h"

enum { NOT_EXECUTABLE = 126, NOT_FOUND, SIGNALLED };

struct run_state {
	struct vcsctl *ctl;
	const char *cluster;
	const char *name;	/* group name */
	char **command;
	struct vcs_listener *listener;
	pid_t reaper;
	/*
	 * A pipe to the command's process, which starts the command when a byte is written. It is
	 * -1 after the pipe has been closed.
	 */
	int start_fd;
	/* The error with which the listener ended. All zeros until the listener ends. */
	struct vcs_error ended;
};

static void on_group_start(struct vcs_listener *listener, const struct vcs_change *change,
			   void *arg)
{
	struct run_state *run = arg;
	uint32_t nodeid = group_oldest_member(change);

	if (nodeid != change->local->nodeid) {
		fprintf(stderr, "%s: running on %s; this node is on standby\n",
			run->name, node_label(run->ctl, run->cluster, nodeid));
	} else if (run->start_fd >= 0 && !vcs_listener_set_dirty(listener, true)) {
		fprintf(stderr, "%s: running on this node\n", run->name);
		if (write(run->start_fd, "", 1) < 0)
			perror("vcsctl run: cannot start the command");
		close(run->start_fd);
		run->start_fd = -1;
	}
	vcs_listener_done(listener, change->id, 0);
}

/*
 * Leave the command running during a recovery. This is safe, because no other node starts the
 * command until this node has left the group or has been fenced.
 */
static void on_group_stop(struct vcs_listener *listener, void *arg)
{
	(void)arg;
	vcs_listener_stopped(listener);
}

static void on_group_ended(struct vcs_listener *listener, int error, void *arg)
{
	struct run_state *run = arg;

	(void)error;
	run->ended = *vcs_listener_error(listener);
	kill(run->reaper, SUBREAPER_SIGKILL);
}

static void subreaper_leave_group(void *arg)
{
	vcs_unregister_listener(arg);
}

/*
 * In the child process, wait for a byte on @start_fd and then exec the command. On EOF, exit
 * without running the command.
 */
static _Noreturn void command_exec_when_unpaused(const struct run_state *run, int start_fd)
{
	char byte;

	if (read(start_fd, &byte, 1) != 1)
		_exit(SIGNALLED + SIGTERM);
	execvp(run->command[0], run->command);
	fprintf(stderr, "vcsctl run: %s: %s\n", run->command[0], strerror(errno));
	_exit(errno == ENOENT ? NOT_FOUND : NOT_EXECUTABLE);
}

static int command_spawn_paused(struct run_state *run)
{
	const struct subreaper subreaper = {
		.name = "vcs-subreaper", .ended = subreaper_leave_group, .arg = run->listener,
	};
	pid_t self = getpid();
	int pipe_fds[2];

	/* Reset SIGCHLD, because an inherited SIG_IGN would discard the command's exit status. */
	signal(SIGCHLD, SIG_DFL);
	/* If the subreaper process is killed, vcsctl must inherit the command's processes. */
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	if (pipe2(pipe_fds, O_CLOEXEC))
		return -errno;
	run->reaper = fork();
	if (run->reaper < 0)
		return -errno;
	if (!run->reaper) {
		close(pipe_fds[1]);
		if (!subreaper_fork(self, &subreaper))
			command_exec_when_unpaused(run, pipe_fds[0]);
		fprintf(stderr, "vcsctl run: cannot start the command: %s\n", strerror(errno));
		_exit(NOT_EXECUTABLE);
	}
	close(pipe_fds[0]);
	run->start_fd = pipe_fds[1];
	return 0;
}

/* Returns the exit status of the command, encoded as in a shell. */
static int command_wait(const struct run_state *run)
{
	int status;

	if (waitpid(run->reaper, &status, 0) < 0)
		return VCSCTL_ERROR;
	return WIFEXITED(status) ? WEXITSTATUS(status) :
				   SIGNALLED + WTERMSIG(status);
}

static void forward_stop_signal(struct run_state *run, int fd)
{
	struct signalfd_siginfo info;

	if (read(fd, &info, sizeof(info)) != sizeof(info))
		return;
	if (run->start_fd >= 0)
		close(run->start_fd);
	run->start_fd = -1;
	kill(run->reaper, SIGTERM);
}

/*
 * Handle group events and signals until the command exits. Kill the command if this node drops out
 * of the group.
 */
static void run_event_loop(struct run_state *run, int signals, int ended)
{
	struct pollfd fds[] = {
		{ .fd = vcs_listener_fd(run->listener), .events = POLLIN },
		{ .fd = signals, .events = POLLIN },
		{ .fd = ended, .events = POLLIN },
	};
	int ret;

	while (!fds[2].revents) {
		ret = fds[0].fd < 0 ? 0 : vcs_listener_dispatch(run->listener);
		if (ret && ret != -ENOBUFS && ret != -ENOMEM) {
			fprintf(stderr, "%s: %s\n", run->name,
				vcs_listener_error(run->listener)->text);
			fds[0].fd = -1;
			kill(run->reaper, SUBREAPER_SIGKILL);
		}
		if (poll(fds, 3, -1) > 0 && fds[1].revents)
			forward_stop_signal(run, signals);
	}
}

static int run_command_in_group(struct run_state *run)
{
	static const struct vcs_listener_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER, .start_clean = true,
	};
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = on_group_stop, .start = on_group_start,
		.ended = on_group_ended,
	};
	int signals, ended, ret;
	struct vcs_error e;

	if (vcs_register_listener(&run->listener, run->cluster, run->name, &options, &ops, run, &e))
		return vcsctl_fail_error(&e);
	/* Ignore job control signals: a stopped process would block the group's recovery. */
	signal(SIGTSTP, SIG_IGN);
	signal(SIGTTIN, SIG_IGN);
	signal(SIGTTOU, SIG_IGN);
	signals = daemon_open_signalfd(true);
	ret = command_spawn_paused(run);
	ended = ret ? -1 : pidfd_open(run->reaper, 0);
	if (ended < 0) {
		ret = ret ?: -errno;
		if (run->reaper > 0)
			kill(run->reaper, SUBREAPER_SIGKILL);
		vcs_unregister_listener(run->listener);
		return vcsctl_fail(VCSCTL_ERROR, "cannot start the command: %s", strerror(-ret));
	}
	run_event_loop(run, signals, ended);
	ret = command_wait(run);
	subreaper_kill_all();
	vcs_unregister_listener(run->listener);
	if (run->ended.err == ECONNABORTED)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this node was evicted, and the command was killed; see \"vcsctl log %s\"",
				   run->cluster, run->cluster);
	if (run->ended.err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot join the group %s: %s", run->name,
				   run->ended.text);
	return ret;
}

/* Returns the index of the first "--", or @argc. */
static int find_double_dash_arg(int argc, char **argv)
{
	int i;

	for (i = 1; i < argc; i++)
		if (!strcmp(argv[i], "--"))
			return i;
	return argc;
}

static int run_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "group", required_argument, NULL, 'g' },
		{ 0 }
	};
	int at = find_double_dash_arg(argc, argv);
	struct run_state run = { .ctl = ctl, .command = argv + at + 1 };

	while (vcsctl_getopt(ctl, at, argv, "g:", options) != -1)
		run.name = optarg;
	if (!run.name)
		vcsctl_usage(ctl,
			     "--group NAME is required to identify the service; use the same name on every node");
	if (at >= argc - 1)
		vcsctl_usage(ctl,
			     "missing command after --; specify the command to run on one node at a time");
	run.cluster = vcsctl_cluster_arg(ctl, at, argv, 0);
	return run_command_in_group(&run);
}

const struct vcsctl_cmd cmd_run = {
	.name = "run",
	.args = "--group NAME [CLUSTER] -- COMMAND [ARGUMENTS]",
	.summary = "run a command on one node at a time",
	.options =
"Start this on every node. The first node to do so runs COMMAND; the others wait.\n"
"When COMMAND exits, or that node leaves or is fenced, the next node takes over.\n"
"vcsctl exits with the status of COMMAND. COMMAND must stay in the foreground:\n"
"any processes that it leaves behind are killed.\n"
"\n"
"  -g, --group NAME      name of the service; use the same name on every node\n",
	.run = run_main,
};
