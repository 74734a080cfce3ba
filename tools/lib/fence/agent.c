// SPDX-License-Identifier: GPL-2.0-only
/*
 * Runs a fence agent without a shell, in its own session, under a subreaper process. The parameters
 * are passed on standard input as a memfd, so that writing them never blocks. On timeout the
 * agent's process group gets SIGTERM, and later SIGKILL. When the agent exits, any processes that
 * remain in its group are killed.
 */
#include <err.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/pidfd.h>
#include <sys/resource.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <syslog.h>
#include "lib/sys/log.h"
#include "lib/sys/subreaper.h"
#include "agent.h"

#define EXIT_NO_EXEC	127
/* How long agent_abort() waits for a killed agent, which may be in uninterruptible sleep. */
#define ABORT_MS	1000
/* An agent that has survived SIGKILL still uses memory, so only this many are abandoned. */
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
	agent_done done;	/* NULL once the agent has been abandoned */
	void *arg;
	struct agent_output output;
};

static unsigned int nr_abandoned;
/* True if the last agent run failed. Background runs do not change this flag. */
static bool last_failed;

/* This does without stdio, so that no copy of a secret remains in memory. */
static bool write_parameter(int fd, const char *name, const char *value)
{
	const struct iovec line[] = {
		{ (char *)name, strlen(name) }, { "=", 1 },
		{ (char *)value, strlen(value) }, { "\n", 1 },
	};

	errno = ENOSPC;	/* reported for a short write, which does not set errno */
	return writev(fd, line, ARRAY_SIZE(line)) == (ssize_t)(strlen(name) + strlen(value) + 2);
}

/* Fails on any error, because an agent with incomplete input could fence the wrong node. */
[[nodiscard]] static bool write_parameters(int fd, const struct device *device, const char *action)
{
	if (!write_parameter(fd, "action", action))
		return false;
	if (!strcmp(action, "metadata"))
		return true;
	if (device->plug && !device->plug_option && !write_parameter(fd, "nodename", device->plug))
		return false;
	if (device->plug && !write_parameter(fd, device->plug_option ?: "port", device->plug))
		return false;
	for_each_option(option, device)
		if (!write_parameter(fd, option->name, option->value))
			return false;
	return true;
}

/*
 * The agents copy their errors to syslog, and some errors quote a command line with its password.
 * The same errors reach our log through standard error, where they are redacted.
 */
static void hide_syslog_if_device_has_secrets(const struct device *device)
{
	bool has_secrets = false;

	for_each_option(option, device)
		has_secrets |= option_is_password(option) || strstr(option->name, "script");
	if (has_secrets && !unshare(CLONE_NEWNS) &&
	    !mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL))
		mount("/dev/null", LOG_SOCKET, NULL, MS_BIND, NULL);
}

[[noreturn]]
static void agent_exec_in_child(const struct agent *agent, int in, int out, pid_t daemon)
{
	const struct device *device = agent->call.device;
	char *const argv[] = { device->agent, NULL };
	char reason[CONFIG_ERROR_MAX];

	if (dup2(in, 0) != 0 || dup2(agent->reply_fd >= 0 ? agent->reply_fd : out, 1) != 1 ||
	    dup2(out, 2) != 2 || chdir("/") || subreaper_fork(daemon, "fence-subreaper")) {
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
	autofree char *reply = len > 0 && len <= REPLY_MAX ? calloc(1, len + 1) : NULL;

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
}

static void agent_free(struct agent *agent)
{
	watch_close(&agent->process);
	watch_close(&agent->pipe);
	watch_stop(&agent->timer);
	release_fd(&agent->reply_fd);
	explicit_bzero(&agent->output, sizeof(agent->output));
	free(agent);
}

static void on_agent_exit(struct watch *watch)
{
	struct agent *agent = watch_owner(watch, struct agent, process);
	struct agent_result result = {};
	siginfo_t info = {};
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

	/* An unkillable agent counts as timed out, so that the caller can try another device. */
	if (agent->killed && agent->done && nr_abandoned < ABANDONED_MAX) {
		agent_report_result(agent, &(struct agent_result){ .end = AGENT_TIMEOUT });
		agent_abandon(agent);
	}
	agent_send_sigkill(agent);
}

static void on_agent_timeout(struct watch *watch)
{
	struct agent *agent = watch_owner(watch, struct agent, timer);

	agent->timed_out = true;
	kill(agent->pid, SIGTERM);
	loop_start_timer(agent->loop, &agent->timer, AGENT_GRACE_MS, on_agent_kill_timer_expired);
}

static void agent_report_not_started(struct watch *watch)
{
	struct agent *agent = watch_owner(watch, struct agent, timer);

	agent_report_result(agent, &(struct agent_result){ .end = AGENT_NO_START });
	agent_free(agent);
}

/* Returns false with errno set. */
[[nodiscard]] static bool agent_spawn(struct agent *agent)
{
	autoclose int in = memfd_create("fence-agent", MFD_CLOEXEC);
	const char *action = agent->call.action;
	pid_t daemon = getpid();
	int out[2];

	if (in < 0 || !write_parameters(in, agent->call.device, action) || lseek(in, 0, SEEK_SET))
		return false;
	if (!strcmp(action, "metadata") || !strcmp(action, "list")) {
		agent->reply_fd = memfd_create("fence-reply", MFD_CLOEXEC | MFD_ALLOW_SEALING);
		if (agent->reply_fd < 0 || ftruncate(agent->reply_fd, REPLY_MAX) ||
		    fcntl(agent->reply_fd, F_ADD_SEALS, F_SEAL_GROW))
			return false;
	}
	if (pipe2(out, O_CLOEXEC))
		return false;

	autoclose int reader = out[0], writer = out[1];

	agent->pid = fork();
	if (!agent->pid)
		agent_exec_in_child(agent, in, writer, daemon);
	if (agent->pid < 0)
		return false;
	fcntl(reader, F_SETFL, O_NONBLOCK);
	loop_watch(agent->loop, &agent->pipe, take_fd(reader), on_agent_output);
	/* This leaves a descriptor free for the pidfd. */
	close(take_fd(in));

	int pidfd = pidfd_open(agent->pid, 0);

	if (pidfd < 0)
		err(1, "pidfd_open");
	loop_watch(agent->loop, &agent->process, pidfd, on_agent_exit);
	return true;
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
	struct agent *agent = or_abort(malloc(sizeof(*agent)));

	*agent = (struct agent){
		.loop = loop, .call = *call, .reply_fd = -1, .done = done, .arg = arg,
	};
	if (agent_spawn(agent)) {
		loop_start_timer(loop, &agent->timer, call->limit_ms, on_agent_timeout);
	} else {
		agent_output_append(&agent->output, strerror(errno), strlen(strerror(errno)));
		loop_start_timer(loop, &agent->timer, 0, agent_report_not_started);
	}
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
