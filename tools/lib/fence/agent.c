// SPDX-License-Identifier: GPL-2.0-only
/*
 * Runs a fence agent without a shell, in its own session, under a subreaper process. The parameters
 * are passed on standard input as a memfd, so that writing them never blocks. On timeout the
 * agent's process group gets SIGTERM, and later SIGKILL. When the agent exits, any processes that
 * remain in its group are killed.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/sys/log.h"
#include "agent.h"
#include "lib/sys/subreaper.h"

#define EXIT_NO_EXEC	127
/* How long agent_abort() waits for a killed agent, which may be in uninterruptible sleep. */
#define ABORT_MS	1000
/*
 * At most this many agents that survived SIGKILL are abandoned. The number is limited because each
 * of them is still using memory.
 */
#define ABANDONED_MAX	16
#define REPLY_MAX	(1 << 20)

struct agent {
	struct loop *loop;
	struct watch process;	/* pidfd of the subreaper */
	struct watch pipe;
	struct watch timer;
	pid_t pid;		/* PID of the subreaper */
	bool timed_out;
	bool killed;
	struct agent_call call;
	int reply_fd;		/* a memfd for standard output, or -1 if that goes to @pipe */
	/* The completion callback. agent_abandon() sets it to NULL. */
	agent_done done;
	void *arg;
	struct agent_output output;
};

static unsigned int nr_abandoned;
/* True if the last agent run failed. Background runs do not change this flag. */
static bool last_failed;

static bool write_parameter(FILE *file, const char *name, const char *value)
{
	return fprintf(file, "%s=%s\n", name, value) > 0;
}

/*
 * Writes the agent's parameters to @file. Fails on any write error, because an agent with
 * incomplete input could fence the wrong node.
 */
static bool write_parameters(FILE *file, const struct device *device, const char *action)
{
	bool ok;
	size_t i;

	/* Disable buffering so that no copy of a secret remains in memory. */
	setvbuf(file, NULL, _IONBF, 0);
	ok = write_parameter(file, "action", action);
	if (strcmp(action, "metadata")) {
		if (device->plug && !device->plug_option)
			ok = ok && write_parameter(file, "nodename", device->plug);
		if (device->plug)
			ok = ok && write_parameter(file, device->plug_option ?: "port",
						   device->plug);
		for (i = 0; i < device->nr_options && ok; i++)
			ok = write_parameter(file, device->options[i].name,
					     device->options[i].value);
	}
	return ok && !fflush(file) && !ferror(file);
}

/* Returns a memfd with the agent's parameters, positioned at the start, or -1 with errno. */
static int create_stdin_memfd(const struct device *device, const char *action)
{
	int fd = memfd_create("fence-agent", MFD_CLOEXEC);
	int copy = fd < 0 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 3);
	FILE *file = copy < 0 ? NULL : fdopen(copy, "w");
	bool ok = file && write_parameters(file, device, action);
	int error = errno;

	if (file)
		fclose(file);
	else if (copy >= 0)
		close(copy);
	if (ok && !lseek(fd, 0, SEEK_SET))
		return fd;
	if (fd >= 0)
		close(fd);
	errno = error;
	return -1;
}

/* Returns a memfd that cannot grow beyond REPLY_MAX, or -1. */
static int create_reply_memfd(void)
{
	int fd = memfd_create("fence-reply", MFD_CLOEXEC | MFD_ALLOW_SEALING);

	if (fd < 0 || (!ftruncate(fd, REPLY_MAX) && !fcntl(fd, F_ADD_SEALS, F_SEAL_GROW)))
		return fd;
	close(fd);
	return -1;
}

/*
 * The agents copy their errors to syslog, and some errors quote a command line with its password.
 * The same errors reach our log through standard error, where they are redacted.
 */
static void hide_syslog_if_device_has_secrets(const struct device *device)
{
	bool has_secrets = false;

	for (size_t i = 0; i < device->nr_options; i++)
		has_secrets |= option_is_password(&device->options[i]) ||
			       strstr(device->options[i].name, "script");
	if (has_secrets && !unshare(CLONE_NEWNS) &&
	    !mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL))
		mount("/dev/null", LOG_SOCKET, NULL, MS_BIND, NULL);
}

static void agent_exec_in_child(const struct agent *agent, int in, int out, pid_t daemon)
{
	const struct device *device = agent->call.device;
	static const struct subreaper subreaper = { .name = "fence-subreaper" };
	char *const argv[] = { device->agent, NULL };
	char reason[CONFIG_ERROR_MAX];

	if (dup2(in, 0) != 0 || dup2(agent->reply_fd >= 0 ? agent->reply_fd : out, 1) != 1 ||
	    dup2(out, 2) != 2 || chdir("/") || subreaper_fork(daemon, &subreaper)) {
		dprintf(2, "cannot run %s: %s\n", device->agent, strerror(errno));
	} else if (!device_files_writable_only_by_root(device, reason, sizeof(reason))) {
		dprintf(2, "refusing to run: %s\n", reason);
	} else {
		/*
		 * Run the agent at high priority, because recovery waits for it. If the previous
		 * agent failed, use normal priority: constant retries could starve corosync.
		 */
		setpriority(PRIO_PROCESS, 0, last_failed || agent->call.background ? 0 : PRIO_MIN);
		if (agent->call.builtin) {
			close_range(3, ~0U, 0);
			_exit(agent->call.builtin(device));
		}
		hide_syslog_if_device_has_secrets(device);
		execv(device->agent, argv);
		dprintf(2, "cannot run %s: %s\n", device->agent, strerror(errno));
	}
	_exit(EXIT_NO_EXEC);
}

/* Reads one chunk of the agent's output. Returns false at end of file or if no data is ready. */
static bool read_output(struct agent *agent)
{
	char buf[4096];
	ssize_t len = read(agent->pipe.fd, buf, sizeof(buf));

	if (len > 0)
		agent_output_append(&agent->output, buf, len);
	else if (!len || (errno != EAGAIN && errno != EINTR))
		watch_close(&agent->pipe);
	return len > 0;
}

static void on_agent_output(struct watch *watch)
{
	read_output(watch_owner(watch, struct agent, pipe));
}

static void agent_report_result(struct agent *agent, struct agent_result *result)
{
	off_t len = agent->reply_fd < 0 ? 0 : lseek(agent->reply_fd, 0, SEEK_CUR);
	char *reply = len > 0 && len <= REPLY_MAX ? calloc(1, len + 1) : NULL;

	if (len && (!reply || pread(agent->reply_fd, reply, len, 0) != len))
		result->end = AGENT_NO_START;
	result->reply = reply ?: "";
	/* Exit code 2 is not a failure: "status" uses it to report that the node is off. */
	if (!agent->call.background)
		last_failed = result->end != AGENT_EXITED || (result->code && result->code != 2);
	agent_output_sanitize(&agent->output, agent->call.device);
	agent_output_summarize(&agent->output, result->summary, sizeof(result->summary));
	result->output = &agent->output;
	agent->done(agent->arg, result);
	free(reply);
}

static void agent_free(struct agent *agent)
{
	watch_close(&agent->process);
	watch_close(&agent->pipe);
	watch_stop(&agent->timer);
	if (agent->reply_fd >= 0)
		close(agent->reply_fd);
	explicit_bzero(&agent->output, sizeof(agent->output));
	free(agent);
}

static void on_agent_exit(struct watch *watch)
{
	struct agent *agent = watch_owner(watch, struct agent, process);
	struct agent_result result = { 0 };
	siginfo_t info = { 0 };
	int reads = 64;

	waitid(P_PID, agent->pid, &info, WEXITED);
	while (reads-- && agent->pipe.source && read_output(agent))
		;
	result.code = info.si_status;
	if (agent->timed_out)
		result.end = AGENT_TIMEOUT;
	else if (info.si_code != CLD_EXITED)
		result.end = AGENT_KILLED;
	else if (result.code == EXIT_NO_EXEC)
		result.end = AGENT_NO_START;
	else
		result.end = AGENT_EXITED;
	if (agent->done)
		agent_report_result(agent, &result);
	else
		nr_abandoned--;
	agent_free(agent);
}

/* Stops waiting for an unkillable agent. If the agent exits later, on_agent_exit() frees it. */
static void agent_abandon(struct agent *agent)
{
	log_text(LOG_ERR,
		 "fence agent (PID %d) did not exit after SIGKILL; no longer waiting for it",
		 (int)agent->pid);
	agent->done = NULL;
	nr_abandoned++;
}

/* Reports an unkillable agent as timed out, so that the caller can try another device. */
static void agent_report_unkillable(struct agent *agent)
{
	struct agent_result result = { .end = AGENT_TIMEOUT };

	agent_report_result(agent, &result);
	agent_abandon(agent);
}

static void on_agent_kill_timer_expired(struct watch *watch);

static void agent_send_sigkill(struct agent *agent)
{
	agent->killed = true;
	kill(agent->pid, SUBREAPER_SIGKILL);
	loop_start_timer(agent->loop, &agent->timer, AGENT_GRACE_MS, on_agent_kill_timer_expired);
}

static void on_agent_kill_timer_expired(struct watch *watch)
{
	struct agent *agent = watch_owner(watch, struct agent, timer);

	if (agent->killed && agent->done && nr_abandoned < ABANDONED_MAX)
		agent_report_unkillable(agent);
	agent_send_sigkill(agent);
}

static void on_agent_timeout(struct watch *watch)
{
	struct agent *agent = watch_owner(watch, struct agent, timer);

	agent->timed_out = true;
	kill(agent->pid, SIGTERM);
	loop_start_timer(agent->loop, &agent->timer, AGENT_GRACE_MS, on_agent_kill_timer_expired);
}

/* Timer callback: reports that the agent could not be started, and frees the agent. */
static void agent_report_not_started(struct watch *watch)
{
	struct agent *agent = watch_owner(watch, struct agent, timer);
	struct agent_result result = { .end = AGENT_NO_START };

	agent_report_result(agent, &result);
	agent_free(agent);
}

static int agent_spawn(struct agent *agent)
{
	const char *action = agent->call.action;
	int out[2], in, pidfd;
	pid_t daemon = getpid();

	if (!strcmp(action, "metadata") || !strcmp(action, "list")) {
		agent->reply_fd = create_reply_memfd();
		if (agent->reply_fd < 0)
			return -1;
	}
	in = create_stdin_memfd(agent->call.device, action);
	if (in < 0)
		return -1;
	if (pipe2(out, O_CLOEXEC)) {
		close(in);
		return -1;
	}
	agent->pid = fork();
	if (!agent->pid)
		agent_exec_in_child(agent, in, out[1], daemon);
	close(in);
	close(out[1]);
	if (agent->pid < 0) {
		close(out[0]);
		return -1;
	}
	fcntl(out[0], F_SETFL, O_NONBLOCK);
	loop_watch(agent->loop, &agent->pipe, out[0], on_agent_output);
	pidfd = pidfd_open(agent->pid, 0);
	if (pidfd < 0)
		err(1, "pidfd_open");
	loop_watch(agent->loop, &agent->process, pidfd, on_agent_exit);
	return 0;
}

const char *agent_describe_result(const struct agent_result *result, char *buf, size_t len)
{
	const char *summary = result->summary;
	const char *colon = *summary ? ": " : "";

	switch (result->end) {
	case AGENT_EXITED:
		snprintf(buf, len, "exit %d%s%s", result->code, colon, summary);
		break;
	case AGENT_KILLED:
		snprintf(buf, len, "signal %d%s%s", result->code, colon, summary);
		break;
	case AGENT_TIMEOUT:
		snprintf(buf, len, "timed out%s%s", colon, summary);
		break;
	case AGENT_NO_START:
		snprintf(buf, len, "not started%s%s", colon, summary);
		break;
	}
	return buf;
}

struct agent *agent_start(struct loop *loop, const struct agent_call *call, agent_done done,
			  void *arg)
{
	struct agent *agent = calloc(1, sizeof(*agent));
	const char *reason;

	if (!agent)
		err(1, "agent");
	agent->loop = loop;
	agent->call = *call;
	agent->reply_fd = -1;
	agent->done = done;
	agent->arg = arg;
	if (!agent_spawn(agent)) {
		loop_start_timer(loop, &agent->timer, call->limit_ms, on_agent_timeout);
		return agent;
	}
	reason = strerror(errno);
	agent_output_append(&agent->output, reason, strlen(reason));
	loop_start_timer(loop, &agent->timer, 0, agent_report_not_started);
	return agent;
}

void agent_kill(struct agent *agent)
{
	/* An agent that failed to start has no process; a timer will report the failure. */
	if (agent->process.source)
		agent_send_sigkill(agent);
}

void agent_abort(struct agent *agent)
{
	struct pollfd end = { .fd = agent->process.fd, .events = POLLIN };

	if (!agent->process.source) {
		agent_free(agent);
		return;
	}
	agent_send_sigkill(agent);
	if (poll(&end, 1, ABORT_MS) == 1) {
		waitpid(agent->pid, NULL, 0);
		agent_free(agent);
		return;
	}
	agent_abandon(agent);
}
