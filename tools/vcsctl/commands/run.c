// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl run: run a command on one node at a time, like a cluster-wide flock(1). The oldest member
 * of the group runs the command, and the other members wait.
 *
 * vcsctl forks a supervisor, which handles the group and is the parent of the command. Both
 * processes are subreapers and hold the listener. If either is killed, the other stops the command
 * and then leaves the group. If both are killed while the command is running, this node stays in
 * the group until it is fenced, or until a new process takes over the listener.
 *
 * A command may hold more than its processes, such as an IP address. So every stop begins with
 * SIGTERM to the command's process group, and this node stays in the group during the cleanup.
 */
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include "lib/sys/clock.h"
#include "lib/sys/subreaper.h"
#include "cluster_lock.h"
#include "vcsctl/model/query.h"
#include "commands.h"

#define CLEANUP_S	30
#define CLEANUP_POLL_MS	100

enum { NOT_EXECUTABLE = 126, NOT_FOUND, SIGNALLED };

/* Shared between vcsctl and the supervisor, so that either can finish the other's work. */
struct command_state {
	pid_t pid;		/* also the ID of its process group; 0 unless the command runs */
	bool exited;		/* @pid has exited, but its process group may remain */
	bool stopping;
	uint64_t kill_at_ms;	/* end of the cleanup, or 0 if there is no time limit */
	int status;		/* encoded as in a shell */
};

struct run_state {
	struct vcsctl *ctl;
	const char *cluster;
	const char *name;	/* group name */
	char **argv;
	struct vcs_listener *listener;
	struct command_state *command;
	int signals;
	/* A pipe that only vcsctl and the supervisor can write to. Its EOF kills the command. */
	int alive[2];
	struct vcs_error ended;	/* zero until the listener ends */
};

[[noreturn]] static void command_exec(const struct run_state *run)
{
	sigset_t none;

	setsid();
	fcntl(run->alive[0], F_SETFD, 0);
	fcntl(run->alive[0], F_SETOWN, -getpid());
	fcntl(run->alive[0], F_SETSIG, SIGKILL);
	fcntl(run->alive[0], F_SETFL, O_ASYNC);
	for (int sig = 1; sig < NSIG; sig++)
		signal(sig, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	execvp(run->argv[0], run->argv);
	fprintf(stderr, "vcsctl run: %s: %s\n", run->argv[0], strerror(errno));
	_exit(errno == ENOENT ? NOT_FOUND : NOT_EXECUTABLE);
}

static void command_start(const struct run_state *run)
{
	pid_t pid = fork();

	if (!pid)
		command_exec(run);
	if (pid > 0) {
		run->command->pid = pid;
		return;
	}
	perror("vcsctl run: cannot start the command");
	run->command->status = NOT_EXECUTABLE;
	run->command->stopping = true;
}

static void command_terminate(struct command_state *command)
{
	command->stopping = true;
	if (!command->pid)
		return;
	/* A command that has just been forked has no process group yet. */
	if (kill(-command->pid, SIGTERM) && !command->exited)
		kill(command->pid, SIGTERM);
	kill(-command->pid, SIGCONT);
}

/* Stop the command within CLEANUP_S. A second SIGTERM could interrupt a cleanup in progress. */
static void command_stop_with_time_limit(struct command_state *command)
{
	if (!command->stopping)
		command_terminate(command);
	if (!command->kill_at_ms)
		command->kill_at_ms = now_ms() + CLEANUP_S * 1000;
}

/* Reap the exited children. Returns true if there is nothing left to wait for. */
static bool command_is_finished(const struct run_state *run)
{
	struct command_state *command = run->command;
	int status;

	for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
		if (pid != command->pid)
			continue;
		command->status = WIFEXITED(status) ? WEXITSTATUS(status) :
						      SIGNALLED + WTERMSIG(status);
		command->exited = true;
	}
	if (!command->pid)
		return command->stopping;
	if (command->exited && kill(-command->pid, 0))
		return true;
	/* The command may be a wrapper whose children do the cleanup. */
	if (command->exited)
		command_stop_with_time_limit(command);
	if (!command->kill_at_ms || now_ms() < command->kill_at_ms)
		return false;
	fprintf(stderr, "%s: the command has not stopped within %d s; killing it\n", run->name,
		CLEANUP_S);
	if (!command->exited)
		command->status = SIGNALLED + SIGKILL;
	return true;
}

static void on_group_start(struct vcs_listener *listener, const struct vcs_change *change,
			   void *arg)
{
	struct run_state *run = arg;
	uint32_t nodeid = group_oldest_member(change);

	if (nodeid != change->local->nodeid) {
		fprintf(stderr, "%s: running on %s; this node is on standby\n",
			run->name, node_label(run->ctl, run->cluster, nodeid));
	} else if (!run->command->pid && !run->command->stopping &&
		   !vcs_listener_set_dirty(listener, true)) {
		fprintf(stderr, "%s: running on this node\n", run->name);
		command_start(run);
	}
	vcs_listener_done(listener, change->id, 0);
}

/*
 * Leave the command running during a recovery. This is safe, because no other node starts the
 * command until this node has left the group or has been fenced.
 */
static void on_group_stop(struct vcs_listener *listener, void *)
{
	vcs_listener_stopped(listener);
}

static void on_group_ended(struct vcs_listener *listener, int, void *arg)
{
	struct run_state *run = arg;

	run->ended = *vcs_listener_error(listener);
	command_stop_with_time_limit(run->command);
}

static bool read_stop_signal(int signals)
{
	struct signalfd_siginfo info;

	return read(signals, &info, sizeof(info)) == sizeof(info) && info.ssi_signo != SIGCHLD;
}

/*
 * Handle the group and the command until the command is finished, then leave the group. Stop the
 * command unless @partner is this process's parent. Returns the exit code of vcsctl.
 */
static int supervise(struct run_state *run, pid_t partner)
{
	struct command_state *command = run->command;
	struct pollfd fds[] = {
		{ .fd = vcs_listener_fd(run->listener), .events = POLLIN },
		{ .fd = run->signals, .events = POLLIN },
	};

	for (;;) {
		int ret;

		if (read_stop_signal(run->signals))
			command_terminate(command);
		if (getppid() != partner)
			command_stop_with_time_limit(command);
		ret = fds[0].fd < 0 ? 0 : vcs_listener_dispatch(run->listener);
		if (ret && ret != -ENOBUFS && ret != -ENOMEM) {
			fprintf(stderr, "%s: %s\n", run->name,
				vcs_listener_error(run->listener)->text);
			fds[0].fd = -1;
			command_stop_with_time_limit(command);
		}
		if (command_is_finished(run))
			break;
		poll(fds, 2, command->stopping ? CLEANUP_POLL_MS : -1);
	}
	command->stopping = true;
	command->pid = 0;
	subreaper_kill_all();
	vcs_unregister_listener(run->listener);
	if (run->ended.err == ECONNABORTED)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s: this node was evicted, and the command was stopped; see \"vcsctl log %s\"",
				   run->cluster, run->cluster);
	if (run->ended.err)
		return vcsctl_fail(VCSCTL_ERROR, "cannot join the group %s: %s", run->name,
				   run->ended.text);
	return command->status;
}

[[noreturn]] static void supervisor_main(struct run_state *run, pid_t parent)
{
	/* Survive a signal that is sent to vcsctl by its name or by its process group. */
	prctl(PR_SET_NAME, "vcs-subreaper");
	setsid();
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_PDEATHSIG, SIGCHLD);
	mlockall(MCL_CURRENT);
	exit(supervise(run, parent));
}

/* Forward stop signals to the supervisor until it exits, and take its place if it is killed. */
static int wait_for_supervisor(struct run_state *run, pid_t supervisor)
{
	struct pollfd fd = { .fd = run->signals, .events = POLLIN };
	int status = 0;

	while (!waitpid(supervisor, &status, WNOHANG))
		if (poll(&fd, 1, -1) > 0 && read_stop_signal(run->signals))
			kill(supervisor, SIGTERM);
	return WIFEXITED(status) ? WEXITSTATUS(status) : supervise(run, -1);
}

static int open_signals(void)
{
	sigset_t set;

	/* Ignore job control signals: a stopped process would block the group's recovery. */
	signal(SIGTSTP, SIG_IGN);
	signal(SIGTTIN, SIG_IGN);
	signal(SIGTTOU, SIG_IGN);
	signal(SIGPIPE, SIG_IGN);
	/* An inherited SIG_IGN would discard the command's exit status. */
	signal(SIGCHLD, SIG_DFL);
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGTERM);
	sigprocmask(SIG_BLOCK, &set, NULL);
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}

static int run_in_group(struct run_state *run)
{
	static const struct vcs_listener_options options = {
		.size = sizeof(options), .level = VCS_LEVEL_USER, .start_clean = true,
	};
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = on_group_stop, .start = on_group_start,
		.ended = on_group_ended,
	};
	pid_t self = getpid(), supervisor;
	struct vcs_error e;
	int ret;

	run->signals = open_signals();
	run->command = mmap(NULL, sizeof(*run->command), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (run->signals < 0 || run->command == MAP_FAILED || pipe2(run->alive, O_CLOEXEC))
		return vcsctl_fail(VCSCTL_ERROR, "cannot start the command: %m");
	run->command->status = SIGNALLED + SIGTERM;
	if (vcs_register_listener(&run->listener, run->cluster, run->name, &options, &ops, run, &e))
		return vcsctl_fail_error(&e);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	supervisor = fork();
	if (!supervisor)
		supervisor_main(run, self);
	if (supervisor > 0)
		return wait_for_supervisor(run, supervisor);
	ret = vcsctl_fail(VCSCTL_ERROR, "cannot start the command: %m");
	vcs_unregister_listener(run->listener);
	return ret;
}

static const char *group_option;

static int run_main(struct vcsctl *ctl)
{
	if (!group_option)
		vcsctl_usage(ctl,
			     "--group NAME is required to identify the service; use the same name on every node");
	return run_in_group(&(struct run_state){
		.ctl = ctl, .name = group_option, .argv = ctl->program,
		.cluster = ctl->cluster ?: query_default_cluster(ctl, false),
	});
}

const struct vcsctl_cmd cmd_run = {
	.name = "run",
	.args = "--group NAME [CLUSTER] -- COMMAND [ARGUMENTS]",
	.summary = "run a command on one node at a time",
	.about =
"Start this on every node. The first node to do so runs COMMAND; the others wait.\n"
"When COMMAND exits, or that node leaves or is fenced, the next node takes over.\n"
"vcsctl exits with the status of COMMAND. COMMAND must stay in the foreground:\n"
"any processes that it leaves behind are terminated.\n",
	.flags = {
		{ "group", 'g', "NAME", "name of the service; use the same name on every node",
		  .text = &group_option },
	},
	.cluster = CLUSTER_OPTIONAL, .takes_program = true,
	.main = run_main,
};
