// SPDX-License-Identifier: GPL-2.0-only
/*
 * The subreaper process. PR_SET_PDEATHSIG reaches only direct children, and a signal to a process
 * group misses descendants that have started their own session. The subreaper therefore adopts
 * orphaned descendants, and scans /proc for the processes to kill.
 */
#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include "file.h"
#include "subreaper.h"

/* Returns the parent PID of @pid, or 0 if the process does not exist. */
static pid_t get_parent_pid(pid_t pid)
{
	autoclose int fd = file_open(O_RDONLY, "/proc/%d/stat", pid);
	char text[128] = "";
	int parent;

	if (fd < 0 || read(fd, text, sizeof(text) - 1) < 0)
		return 0;

	/* Skip the command name, which may contain any character. */
	const char *end = strrchr(text, ')');

	return end && sscanf(end, ") %*c %d", &parent) == 1 ? parent : 0;
}

static bool is_descendant_of_this_process(pid_t pid)
{
	pid_t self = getpid();

	do {
		pid = get_parent_pid(pid);
	} while (pid > 0 && pid != self);
	return pid == self;
}

static void kill_descendants(void)
{
	DIR *proc = opendir("/proc");

	for (struct dirent *entry; proc && (entry = readdir(proc));) {
		int pid = atoi(entry->d_name);
		/* A pidfd ensures that the signal cannot hit a recycled PID. */
		autoclose int fd = pid > 0 ? pidfd_open(pid, 0) : -1;

		if (fd >= 0 && is_descendant_of_this_process(pid))
			pidfd_send_signal(fd, SIGKILL, NULL, 0);
	}
	if (proc)
		closedir(proc);
}

/* Kills the command's process group, then any descendants outside that group. */
static void kill_command_tree(pid_t command)
{
	kill(-command, SIGKILL);
	/* Also kill the command by PID, in case it has not called setsid() yet. */
	kill(command, SIGKILL);
	kill_descendants();
}

/*
 * Reaps exited children other than the command. Returns true if the command has exited. The command
 * itself is left a zombie, so that its process group ID cannot be reused.
 */
static bool reap_orphans_and_poll_command(pid_t command, siginfo_t *info)
{
	for (;;) {
		info->si_pid = 0;
		waitid(P_ALL, 0, info, WEXITED | WNOHANG | WNOWAIT);
		if (!info->si_pid || info->si_pid == command)
			return info->si_pid;
		waitpid(info->si_pid, NULL, 0);
	}
}

/* Repeats the /proc scan until no child is left, because a descendant may fork during a scan. */
void subreaper_kill_all(void)
{
	do
		kill_descendants();
	while (wait(NULL) > 0);
}

[[noreturn]] static void exit_with_command_status(const siginfo_t *info)
{
	sigset_t set;

	if (info->si_code == CLD_EXITED)
		_exit(info->si_status);
	/* Disable core dumps: this process's memory may hold passwords inherited at fork(). */
	prctl(PR_SET_DUMPABLE, 0);
	signal(info->si_status, SIG_DFL);
	raise(info->si_status);
	sigemptyset(&set);
	sigprocmask(SIG_SETMASK, &set, NULL);
	/* If re-raising the command's signal did not kill this process, use SIGKILL. */
	raise(SIGKILL);
	_exit(EXIT_FAILURE);
}

[[noreturn]] static void supervise_command(pid_t command, pid_t parent_pid, const sigset_t *all)
{
	bool killed = false;
	siginfo_t info;
	int sig;

	while (!reap_orphans_and_poll_command(command, &info)) {
		sig = sigwaitinfo(all, NULL);
		if (getppid() != parent_pid) {
			kill_command_tree(command);
			subreaper_kill_all();
			_exit(0);
		}
		if (sig == SUBREAPER_SIGKILL)
			kill_command_tree(command);
		else if (sig == SIGTERM)
			kill(-command, SIGTERM);
		killed |= sig == SUBREAPER_SIGKILL || sig == SIGTERM;
	}
	kill(-command, SIGKILL);
	/*
	 * After a termination request, also kill descendants outside the process group. Otherwise,
	 * a fence agent's helper process could later power off a node that has rejoined.
	 */
	if (killed)
		kill_descendants();
	waitpid(command, NULL, 0);
	exit_with_command_status(&info);
}

/*
 * Sets up the command's process so that it dies even if the subreaper is killed. Only the subreaper
 * holds the write end of a pipe. When that end closes, the kernel sends SIGKILL to the command's
 * process group, provided that some process still has the read end, @alive, open.
 */
static int setup_command_process(pid_t subreaper_pid, int alive)
{
	sigset_t none;
	int sig;

	setsid();
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	fcntl(alive, F_SETOWN, -getpid());
	fcntl(alive, F_SETSIG, SIGKILL);
	fcntl(alive, F_SETFL, O_ASYNC);
	if (getppid() != subreaper_pid)
		_exit(0);
	for (sig = 1; sig < NSIG; sig++)
		signal(sig, SIG_DFL);
	sigemptyset(&none);
	sigprocmask(SIG_SETMASK, &none, NULL);
	return 0;
}

int subreaper_fork(pid_t parent_pid, const char *name)
{
	pid_t self = getpid(), command;
	sigset_t all;
	int alive[2];

	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	prctl(PR_SET_CHILD_SUBREAPER, 1);
	prctl(PR_SET_PDEATHSIG, SUBREAPER_SIGKILL);
	/* Detach from the parent's terminal. */
	setsid();
	command = getppid() != parent_pid || pipe(alive) ? -1 : fork();
	if (command < 0)
		return -1;
	if (!command) {
		close(alive[1]);
		return setup_command_process(self, alive[0]);
	}
	/* Close the inherited sockets, or they would stay open after the parent exits. */
	dup2(alive[1], 0);
	close_range(1, ~0U, 0);
	/*
	 * Rename the subreaper, so that it survives a "killall" of the parent's name. Lock the
	 * subreaper's memory, because swapping would delay killing the command.
	 */
	prctl(PR_SET_NAME, name);
	mlockall(MCL_CURRENT);
	supervise_command(command, parent_pid, &all);
}
