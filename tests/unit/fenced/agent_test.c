// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests how vcs-fenced runs misbehaving fence agents, and which agent results a fence job reports
 * as a successful fence.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "vcs-fenced/fenced.h"
#include "test.h"

static struct loop *loop;
static char dir[32];
static char path[64];

#define WITHOUT_METADATA "read x </dev/stdin; [ $x != action=metadata ] || exit 0\n"

static void write_agent(const char *script)
{
	FILE *file;

	snprintf(path, sizeof(path), "%s/agent", dir);
	unlink(path);
	file = fopen(path, "we");
	assert_non_null(file);
	fprintf(file, "#!/bin/sh\n" WITHOUT_METADATA "cd %s\n%s\n", dir, script);
	fclose(file);
	chmod(path, 0700);
}

static int read_number_from_file(const char *name)
{
	FILE *file = fopen(name, "re");
	int number;

	assert_non_null(file);
	assert_int_equal(fscanf(file, "%d", &number), 1);
	fclose(file);
	return number;
}

static struct device device = {
	.agent = path, .plug = (char *)"outlet3", .timeout = 5,
	.nr_options = 1, .options = {
		{ .name = (char *)"passwd", .value = (char *)"a b=c", .secret = true },
	},
};

static void save_result_and_stop_loop(void *arg, const struct agent_result *result)
{
	*(struct agent_result *)arg = *result;
	loop_stop(loop);
}

static struct agent *start_off(uint64_t limit_ms, struct agent_result *result)
{
	const struct agent_call call = { .device = &device, .action = "off", .limit_ms = limit_ms };

	return agent_start(loop, &call, save_result_and_stop_loop, result);
}

static struct agent_result run_agent(const char *script, uint64_t limit_ms)
{
	struct agent_result result = { 0 };

	write_agent(script);
	start_off(limit_ms, &result);
	loop_run(loop);
	return result;
}

static void agent_runs_at_normal_priority_after_a_failure(void **state)
{
	/* Only root may raise the priority. */
	if (geteuid())
		skip();
	run_agent("exit 0", 5000);
	assert_string_equal(run_agent("nice; exit 1", 5000).summary, "-20");
	assert_string_equal(run_agent("nice; exit 2", 5000).summary, "0");
	assert_string_equal(run_agent("nice", 5000).summary, "-20");
}

static void agent_receives_key_value_lines_on_stdin(void **state)
{
	struct agent_result r = run_agent("cat >in; md5sum <in >/dev/null; exit 0",
					  5000);
	char text[256] = "";
	FILE *file;

	assert_int_equal(r.end, AGENT_EXITED);
	assert_int_equal(r.code, 0);
	file = fopen("in", "re");
	assert_true(fread(text, 1, sizeof(text) - 1, file) > 0);
	fclose(file);
	assert_string_equal(text, "action=off\nnodename=outlet3\n"
			    "port=outlet3\npasswd=a b=c\n");
}

static void exit_code_and_output_are_reported(void **state)
{
	struct agent_result r = run_agent("echo one; echo 'two\a three' >&2; echo; exit 7",
					  5000);

	assert_int_equal(r.end, AGENT_EXITED);
	assert_int_equal(r.code, 7);
	assert_string_equal(r.summary, "one | two? three");
}

static void agent_crash_is_reported(void **state)
{
	struct agent_result r = run_agent("kill -SEGV $$", 5000);

	assert_int_equal(r.end, AGENT_KILLED);
	assert_int_equal(r.code, SIGSEGV);
}

static void garbage_agent_output_is_truncated(void **state)
{
	struct agent_result r = run_agent("head -c 3000000 /dev/urandom; exit 1",
					  10000);

	assert_int_equal(r.end, AGENT_EXITED);
	assert_int_equal(r.code, 1);
	assert_true(strlen(r.summary) <= AGENT_TEXT_MAX);
}

static void agent_with_endless_output_is_killed_on_timeout(void **state)
{
	struct agent_result r = run_agent("yes", 300);

	assert_int_equal(r.end, AGENT_TIMEOUT);
}

static void hung_agent_is_terminated_on_timeout(void **state)
{
	uint64_t start = now_ms();
	struct agent_result r = run_agent("exec sleep 1000", 200);

	assert_int_equal(r.end, AGENT_TIMEOUT);
	assert_true(now_ms() - start < 1900);
}

static void agent_ignoring_sigterm_is_killed(void **state)
{
	struct agent_result r = run_agent("trap '' TERM; while :; do sleep 1; done",
					  200);

	assert_int_equal(r.end, AGENT_TIMEOUT);
}

static void success_after_timeout_is_ignored(void **state)
{
	struct agent_result r = run_agent("trap 'exit 0' TERM; while :; do sleep 0.1; done",
					  200);

	assert_int_equal(r.end, AGENT_TIMEOUT);
}

static void child_processes_are_killed_when_agent_exits(void **state)
{
	struct agent_result r = run_agent("sleep 1000 & echo $! >child; exit 0",
					  5000);
	int pid, polls;

	assert_int_equal(r.end, AGENT_EXITED);
	pid = read_number_from_file("child");
	/* SIGKILL has been sent; wait until the process has disappeared. */
	for (polls = 0; polls < 500 && !kill(pid, 0); polls++)
		usleep(10000);
	assert_int_equal(kill(pid, 0), -1);
}

/* The grandchild survives in its own session, and keeps the agent's output open. */
static void descendant_holding_stdout_does_not_delay_result(void **state)
{
	uint64_t start = now_ms();
	struct agent_result r = run_agent("setsid sleep 20 & echo $! >child; echo done; exit 3",
					  10000);
	int pid;

	assert_true(now_ms() - start < 8000);
	assert_int_equal(r.end, AGENT_EXITED);
	assert_int_equal(r.code, 3);
	assert_string_equal(r.summary, "done");
	pid = read_number_from_file("child");
	kill(pid, SIGKILL);
}

/* A FIFO that is the standard output of the agent and of all its descendants. */
static struct pollfd descendants = { .events = POLLIN };

static int fifo_setup(void **state)
{
	if (mkfifo("family", 0600))
		return -1;
	descendants.fd = open("family", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return descendants.fd < 0;
}

static int fifo_teardown(void **state)
{
	close(descendants.fd);
	return unlink("family");
}

/* Each process writes one newline when it starts. */
static void wait_for_processes_to_start(int count)
{
	char text[64];
	ssize_t len;

	while (count > 0) {
		assert_int_equal(poll(&descendants, 1, 10000), 1);
		len = read(descendants.fd, text, sizeof(text));
		assert_true(len > 0);
		count -= len;
	}
}

static void assert_descendants_exited(void)
{
	char text[64];

	assert_int_equal(poll(&descendants, 1, 10000), 1);
	assert_int_equal(read(descendants.fd, text, sizeof(text)), 0);
}

/* Acts as the daemon, in a child process that the test kills. */
static void run_daemon(void)
{
	struct agent_result r;

	loop = loop_new();
	start_off(60000, &r);
	loop_run(loop);
}

/*
 * Covers the agent, a child that ignores signals, and an orphan in its own session. All of them
 * must die when the daemon is killed.
 */
static void agent_descendants_die_with_the_daemon(void **state)
{
	pid_t daemon;

	write_agent("exec >family; trap '' HUP INT TERM\n"
		    "(echo; sleep 30) &\n"
		    "(setsid sh -c 'echo; sleep 30' &)\n"
		    "echo; sleep 30");
	daemon = fork();
	if (!daemon) {
		run_daemon();
		_exit(0);
	}
	wait_for_processes_to_start(3);
	kill(daemon, SIGKILL);
	waitpid(daemon, NULL, 0);
	assert_descendants_exited();
}

/* The timeout must also kill a descendant that has started its own session. */
static void agent_descendants_are_killed_on_timeout(void **state)
{
	struct agent_result r = run_agent("exec >family\n"
					  "(setsid sleep 30 &); exec sleep 30", 500);

	assert_int_equal(r.end, AGENT_TIMEOUT);
	assert_descendants_exited();
}

/*
 * The subreaper is the agent's parent process. The subreaper runs the daemon's executable, so
 * killing the daemon by name can kill the subreaper too.
 */
static void agent_dies_with_the_subreaper(void **state)
{
	struct agent_result r = run_agent("exec >family; sleep 30 &\n"
					  "echo; kill -KILL $PPID; sleep 30", 20000);

	assert_int_equal(r.end, AGENT_KILLED);
	assert_int_equal(r.code, SIGKILL);
	wait_for_processes_to_start(1);
	assert_descendants_exited();
}

/* The agent must not run with truncated input, which might name a different node. */
static void agent_is_not_started_with_truncated_input(void **state)
{
	struct rlimit old, none;
	struct agent_result r = { 0 };

	write_agent("exit 0");
	getrlimit(RLIMIT_FSIZE, &old);
	none = (struct rlimit){ 20, old.rlim_max };
	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &none);
	start_off(5000, &r);
	setrlimit(RLIMIT_FSIZE, &old);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_NO_START);
}

static void missing_agent_is_reported(void **state)
{
	struct agent_result r = { 0 };

	snprintf(path, sizeof(path), "%s/nothing", dir);
	start_off(5000, &r);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_NO_START);
	assert_non_null(strstr(r.summary, "No such file"));
}

static void assert_file_mode_prevents_start(const char *name, mode_t bad, mode_t good)
{
	struct agent_result r = { 0 };

	chmod(name, bad);
	start_off(5000, &r);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_NO_START);
	assert_non_null(strstr(r.summary, name));
	assert_non_null(strstr(r.summary, "writable by other users; chmod go-w it"));
	chmod(name, good);
	start_off(5000, &r);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_EXITED);
}

/* The agent runs as root, so other users must not be able to modify the agent's file. */
static void agent_writable_by_other_users_is_refused(void **state)
{
	char link[64], script[64], value[80];

	write_agent("exit 0");
	assert_file_mode_prevents_start(path, 0777, 0700);
	assert_file_mode_prevents_start(path, 0720, 0700);
	assert_file_mode_prevents_start(dir, 0777, 0700);

	/* The target of a symbolic link is checked. */
	snprintf(link, sizeof(link), "%s/link", dir);
	assert_int_equal(symlink("agent", link), 0);
	device.agent = link;
	assert_file_mode_prevents_start(path, 0777, 0700);
	device.agent = path;
	unlink(link);

	/* A script that the agent runs is also checked, even if the option includes arguments. */
	snprintf(script, sizeof(script), "%s/in", dir);
	fclose(fopen(script, "we"));
	snprintf(value, sizeof(value), "%s node3", script);
	device.options[device.nr_options++] = (struct option_pair){
		.name = (char *)"passwd_script", .value = value,
	};
	assert_file_mode_prevents_start(script, 0666, 0600);
	device.nr_options--;
}

/* The file "trace" lists the actions of the agents and of the test in order. */
static void trace_append(const char *line)
{
	FILE *file;

	file = fopen("trace", "ae");
	fprintf(file, "%s\n", line);
	fclose(file);
}

struct outcome {
	int calls;
	enum vcs_fence_result result;
	char text[AGENT_TEXT_MAX + 1];
	char attempts[1024];	/* the results of all attempts but the last */
};

static bool request_is_pending(void *arg, const struct vcs_fence_request *request)
{
	return true;
}

static void on_attempt_failed(void *arg, const char *text)
{
	struct outcome *outcome = arg;

	strcat(strcat(outcome->attempts, text), "\n");
}

static void record_fence_result(void *arg, enum vcs_fence_result result,
				const char *text)
{
	struct outcome *outcome = arg;

	outcome->calls++;
	outcome->result = result;
	snprintf(outcome->text, sizeof(outcome->text), "%s", text);
	trace_append("result");
}

static void on_job_destroyed(void *arg)
{
	loop_stop(loop);
}

static bool node_must_stay_off(void *arg, const struct vcs_fence_request *req)
{
	return false;
}

static const struct job_ops ops = {
	.is_pending = request_is_pending, .attempt_failed = on_attempt_failed,
	.report = record_fence_result,
	.must_stay_off = node_must_stay_off, .destroyed = on_job_destroyed,
};

/* The fence delay, which lets the other node win a fence race. */
static uint32_t fence_delay_ms;
static bool need_power_off, cancel_immediately;
static struct job *current_job;

/* Fences node 3, with @file as the contents of fence.conf and @script as the agent. */
static struct outcome fence_with_conf(const char *file, const char *script)
{
	struct vcs_fence_request request = {
		.cluster = "c", .request = 1, .nodeid = 3,
		.delay_ms = fence_delay_ms, .need_power_off = need_power_off,
	};
	struct outcome outcome = { 0 };
	char error[CONFIG_ERROR_MAX];
	struct config *config;
	struct target *target;
	FILE *conf;

	write_agent(script);
	conf = fmemopen((void *)file, strlen(file), "r");
	config = config_parse(conf, "f", error);
	fclose(conf);
	if (!config)
		fail_msg("cannot load fence.conf: %s", error);
	target = config_build_target(config, "c", 3);
	config_free(config);
	request.timeout_ms = job_timeout_ms(target);
	current_job = job_start(loop, &request, target, &ops, &outcome);
	if (cancel_immediately)
		job_request_cancel(current_job);
	loop_run(loop);
	assert_int_equal(outcome.calls, 1);
	return outcome;
}

static struct outcome fence_node(const char *script, const char *settings)
{
	char file[512];

	snprintf(file, sizeof(file), "[node 3]\nagent=%s/agent\n%s", dir,
		 settings);
	return fence_with_conf(file, script);
}

/* Counts the agent's runs in the file "runs"; $n is the number of the current run. */
#define COUNT "n=$(cat runs 2>/dev/null || echo 0); n=$((n + 1)); echo $n >runs\n"
#define ACTION "while IFS== read -r k v; do [ $k = action ] && a=$v; done\n"

static void failed_agent_is_retried_until_it_succeeds(void **state)
{
	struct outcome o;

	unlink("runs");
	o = fence_node(COUNT "[ $n = 3 ]", "");
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
}

static void agent_that_does_not_finish_yields_an_unknown_result(void **state)
{
	assert_int_equal(fence_node("kill -SEGV $$", "retries=0\n").result, VCS_FENCE_UNKNOWN);
	assert_int_equal(fence_node("trap 'exit 0' TERM; while :; do sleep 0.1; done",
				    "timeout=1\n").result, VCS_FENCE_UNKNOWN);
}

static void retries_are_limited(void **state)
{
	struct outcome o;

	unlink("runs");
	o = fence_node(COUNT "echo try $n; exit 1", "retries=1\n");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	assert_string_equal(o.text, "off exit 1: try 2");
}

/* The administrator sees each failure immediately. A verbose agent would log passwords. */
static void each_failed_attempt_is_reported(void **state)
{
	struct outcome o;

	unlink("runs");
	o = fence_node(COUNT "grep -q verbose=1 && echo 'no route'; echo failed; exit $n",
		       "retries=2\nretry_delay=0\noption.verbose=1\n");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	assert_string_equal(o.attempts,
			    "off exit 1: failed\noff exit 2: failed\n");
	assert_string_equal(o.text, "off exit 3: failed");
}

/* A hung agent is not retried, because another member is more likely to fence the node. */
static void hung_agent_is_not_retried(void **state)
{
	struct outcome o;
	int pid;

	unlink("runs");
	o = fence_node(COUNT "trap '' TERM; echo $$ >child; while :; do sleep 0.1; done",
		       "timeout=1\nretries=5\n");
	assert_int_equal(o.result, VCS_FENCE_UNKNOWN);
	assert_int_equal(read_number_from_file("runs"), 1);
	pid = read_number_from_file("child");
	assert_int_equal(kill(pid, 0), -1);
}

/* The timeout that is sent to the kernel must cover all attempts. */
static void fence_timeout_includes_all_retries(void **state)
{
	struct device slow = {
		.agent = (char *)"/unknown", .plug = (char *)"3", .timeout = 200,
		.has_timeout = true, .level = 1,
	};
	struct target target = { .nr_devices = 1, .devices = &slow };

	assert_true(job_timeout_ms(&target) > 600000);
	assert_true(job_timeout_ms(&target) < 620000);
	target.retries = 1;
	assert_true(job_timeout_ms(&target) > 1200000);
	target.retries = 10000;
	assert_int_equal(job_timeout_ms(&target), VCS_FENCE_TIMEOUT_MAX_MS);
}

static void trace_read(char *text, size_t size)
{
	FILE *file;

	file = fopen("trace", "re");
	text[fread(text, 1, size - 1, file)] = '\0';
	fclose(file);
}

/* A device that waits for a crash dump, a BMC, and two power supplies. */
#define DEVICES							\
	"[device dump]\nagent=%s/agent\naction=off\n"		\
	"[device board]\nagent=%s/agent\n"			\
	"[device left]\nagent=%s/agent\n"			\
	"[device right]\nagent=%s/agent\n"			\
	"[node 3]\naction=reboot\nretries=0\n"			\
	"dump.plug=dump\nboard.plug=board\nleft.plug=left\nright.plug=right\n" \
	"level=dump\nlevel=board\nlevel=left, right\n"

/* Makes the agent append its plug and action to the trace. */
#define TRACE_ACTION "while IFS== read -r k v; do eval $k=$v; done; echo $port $action >>trace\n"

/* @works is a shell pattern of the PLUG-ACTION pairs for which the agent succeeds. */
static struct outcome fence_with_three_levels(const char *works)
{
	char file[1024], script[256];

	unlink("trace");
	snprintf(file, sizeof(file), DEVICES, dir, dir, dir, dir);
	snprintf(script, sizeof(script),
		 TRACE_ACTION "case $port-$action in %s) exit 0 ;; esac; exit 1", works);
	return fence_with_conf(file, script);
}

static void fencing_levels_are_tried_in_order(void **state)
{
	struct outcome o = fence_with_three_levels("board-*");
	char trace[256];

	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	trace_read(trace, sizeof(trace));
	assert_string_equal(trace, "dump off\nboard off\nresult\nboard on\n");
	assert_string_equal(o.text, "dump: off exit 1; board: off exit 0");
}

/* A device is distrusted if the file "distrusted.PLUG" exists. */
const char *__wrap_distrust_lookup(const char *cluster, uint32_t nodeid,
				   const struct device *used)
{
	char name[64];

	snprintf(name, sizeof(name), "distrusted.%s", used->plug);
	return access(name, F_OK) ? NULL : "1";
}

/* A distrusted device is not used, so its fencing level fails (safety.rst, S10). */
static void distrusted_device_fails_its_level(void **state)
{
	struct outcome o;
	char trace[256];

	fclose(fopen("distrusted.right", "we"));
	o = fence_with_three_levels("left-*|right-*");
	unlink("distrusted.right");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	trace_read(trace, sizeof(trace));
	assert_string_equal(trace, "dump off\nboard off\nresult\n");
}

static void fence_fails_if_device_becomes_distrusted_meanwhile(void **state)
{
	struct outcome o = fence_node(": >distrusted.x", "plug=x\nretries=0\n");

	unlink("distrusted.x");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	assert_non_null(strstr(o.text, "while the node was running"));
}

/*
 * Both power supplies must be off before either is turned on, or the node would never lose power.
 */
static void both_power_supplies_are_off_before_either_is_turned_on(void **state)
{
	struct outcome o = fence_with_three_levels("left-*|right-off");
	char trace[256];

	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	trace_read(trace, sizeof(trace));
	assert_string_equal(trace, "dump off\nboard off\nleft off\nright off\n"
			    "result\nleft on\nright on\n");

	/*
	 * A failed "on" does not fail the fence. The remaining "on" actions are skipped, because
	 * they could race with the "off" of a later fence.
	 */
	o = fence_with_three_levels("left-off|right-*");
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	trace_read(trace, sizeof(trace));
	assert_non_null(strstr(trace, "result\nleft on\n"));
	assert_null(strstr(trace, "right on"));
}

/*
 * A storage fence device is never sent the action "on". With that action, fence_scsi would register
 * the fenced node's key through this node.
 */
static void storage_fence_device_is_never_sent_action_on(void **state)
{
	char file[512], trace[256];

	snprintf(file, sizeof(file),
		 "[device disk]\nagent=%s/agent\ntype=storage\n"
		 "[device board]\nagent=%s/agent\n"
		 "[default]\naction=reboot\nlevel=disk board\n"
		 "[node 3]\ndisk.plug=disk\nboard.plug=board\n", dir, dir);
	unlink("trace");
	assert_int_equal(fence_with_conf(file, TRACE_ACTION).result, VCS_FENCE_SUCCESS);
	trace_read(trace, sizeof(trace));
	assert_string_equal(trace, "disk off\nboard off\nresult\nboard on\n");
}

/*
 * The fence delay also precedes each retry. Otherwise, both nodes could fence each other when an
 * unreachable fence device becomes reachable again.
 */
static void fence_delay_precedes_each_attempt(void **state)
{
	uint64_t start = now_ms();
	struct outcome o;
	char trace[256];

	unlink("trace");
	unlink("runs");
	fence_delay_ms = 400;
	o = fence_node(TRACE_ACTION COUNT "[ $n = 4 ]", "plug=x\nretries=1\nretry_delay=0\n");
	fence_delay_ms = 0;
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	assert_true(now_ms() - start >= 800);
	trace_read(trace, sizeof(trace));
	assert_string_equal(trace, "x status\nx off\nx status\nx off\nresult\n");
}

/* Every device of a level must succeed (safety.rst, S3). */
static void fencing_level_fails_if_any_device_fails(void **state)
{
	struct outcome o = fence_with_three_levels("left-off");
	char trace[256];

	assert_int_equal(o.result, VCS_FENCE_FAILED);
	trace_read(trace, sizeof(trace));
	assert_string_equal(trace, "dump off\nboard off\nleft off\nright off\n"
			    "result\n");
	assert_int_equal(fence_with_three_levels("right-off").result, VCS_FENCE_FAILED);
}

/* If set, kill() has no effect, as on a process in uninterruptible sleep. */
static bool kill_is_ignored;

int __wrap_kill(pid_t pid, int sig)
{
	return kill_is_ignored ? 0 : syscall(SYS_kill, pid, sig);
}

static struct watch poll_timer;

static void stop_loop_when_reaped(struct watch *watch)
{
	siginfo_t info;

	if (!waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT)) {
		loop_start_timer(loop, watch, 20, stop_loop_when_reaped);
		return;
	}
	assert_int_equal(errno, ECHILD);
	watch_stop(watch);
	loop_stop(loop);
}

static void abort_of_unkillable_agent_does_not_block(void **state)
{
	struct agent_result r = { .code = 77 };
	uint64_t start = now_ms();
	struct agent *agent;

	write_agent("sleep 3");
	agent = start_off(5000, &r);
	kill_is_ignored = true;
	agent_abort(agent);
	kill_is_ignored = false;
	assert_true(now_ms() - start < 2500);
	/* When the agent finally exits, it is reaped without a callback. */
	loop_start_timer(loop, &poll_timer, 1, stop_loop_when_reaped);
	loop_run(loop);
	assert_int_equal(r.code, 77);

	agent = start_off(5000, &r);
	start = now_ms();
	agent_abort(agent);
	assert_true(now_ms() - start < 900);
	assert_int_equal(r.code, 77);
}

/* The storage agent hangs, but the BMC works. */
static void next_fencing_level_is_tried_if_agent_hangs(void **state)
{
	struct outcome o;
	char file[512];

	snprintf(file, sizeof(file),
		 "[device disk]\nagent=%s/agent\ntype=storage\ntimeout=1\n"
		 "[device board]\nagent=%s/agent\n"
		 "[default]\nlevel=disk\nlevel=board\n"
		 "[node 3]\ndisk.plug=disk\nboard.plug=board\n", dir, dir);
	kill_is_ignored = true;
	o = fence_with_conf(file, TRACE_ACTION "[ $port = board ] || sleep 7");
	kill_is_ignored = false;
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	loop_start_timer(loop, &poll_timer, 1, stop_loop_when_reaped);
	loop_run(loop);
}

/* A storage-fenced node may still be running (safety.rst, S4). */
static void storage_fence_fails_if_power_off_is_required(void **state)
{
	assert_int_equal(fence_node("exit 0", "type=storage\n").result, VCS_FENCE_STORAGE);
	need_power_off = true;
	assert_int_equal(fence_node("exit 0", "type=storage\n").result, VCS_FENCE_FAILED);
	need_power_off = false;
}

static void cancel_when_agent_runs(struct watch *watch)
{
	struct stat trace;

	if (stat("trace", &trace) || !trace.st_size) {
		loop_start_timer(loop, watch, 5, cancel_when_agent_runs);
		return;
	}
	watch_stop(watch);
	job_request_cancel(current_job);
	trace_append("cancelled");
}

/* Cancels the request just as the first agent exits with @code. No further agent may be started. */
static enum vcs_fence_result cancel_during_first_agent(const char *levels, int code)
{
	char file[512], script[256], trace[256];
	struct outcome outcome;

	snprintf(file, sizeof(file), "[device a]\nagent=%s/agent\n[device b]\nagent=%s/agent\n"
		 "[node 3]\na.plug=a\nb.plug=b\n%s", dir, dir, levels);
	snprintf(script, sizeof(script),
		 TRACE_ACTION "until grep -q cancelled trace; do sleep 0.01; done; exit %d", code);
	unlink("trace");
	loop_start_timer(loop, &poll_timer, 5, cancel_when_agent_runs);
	kill_is_ignored = true;
	outcome = fence_with_conf(file, script);
	kill_is_ignored = false;
	trace_read(trace, sizeof(trace));
	assert_string_equal(strchr(trace, '\n'), "\ncancelled\nresult\n");
	return outcome.result;
}

static void cancelled_fence_never_succeeds(void **state)
{
	assert_int_equal(cancel_during_first_agent("level=a b\n", 0), VCS_FENCE_UNKNOWN);
	assert_int_equal(cancel_during_first_agent("verify=1\nlevel=a\nlevel=b\n", 0),
			 VCS_FENCE_UNKNOWN);
	assert_int_equal(cancel_during_first_agent("level=a\nlevel=b\n", 1), VCS_FENCE_FAILED);
	/* The status query during the fence delay returns "off". */
	fence_delay_ms = 5000;
	assert_int_equal(cancel_during_first_agent("level=a b\n", 2), VCS_FENCE_UNKNOWN);
	fence_delay_ms = 0;
	cancel_immediately = true;
	assert_int_equal(fence_node("exit 0", "").result, VCS_FENCE_UNKNOWN);
	cancel_immediately = false;
}

#define VERIFY "retries=0\nverify=1\n"

static void fence_succeeds_if_status_confirms_power_off(void **state)
{
	struct outcome o = fence_node(ACTION "[ $a = off ] || exit 2", VERIFY);

	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
}

static void fence_fails_if_status_still_reports_power_on(void **state)
{
	struct outcome o = fence_node("exit 0", VERIFY);

	assert_int_equal(o.result, VCS_FENCE_FAILED);
}

/*
 * Both devices accept "off" and then report "on". Only the second device has status verification
 * enabled.
 */
static void verify_setting_applies_per_device(void **state)
{
	char file[512];

	snprintf(file, sizeof(file),
		 "[device a]\nagent=%s/agent\nverify=0\n[device b]\nagent=%s/agent\nverify=1\n"
		 "[node 3]\na.plug=a\nb.plug=b\nretries=0\nlevel=a b\n", dir, dir);
	assert_int_not_equal(fence_with_conf(file, "exit 0").result, VCS_FENCE_SUCCESS);
}

static void fence_result_is_unknown_if_status_query_fails(void **state)
{
	struct outcome o = fence_node(ACTION "[ $a = off ]", VERIFY);

	assert_int_equal(o.result, VCS_FENCE_UNKNOWN);
}

/*
 * The result depends on the levels and the device types (safety.rst, S3 and S4). Devices a and b
 * are power fence devices, and s is a storage fence device. The agent exits with 1 for any action
 * that @exits does not list.
 */
static void fence_result_depends_on_levels_and_device_types(void **state)
{
	static const struct {
		const char *node, *exits;
		bool need_power_off;
		uint32_t fence_delay_ms;
		enum vcs_fence_result result;
	} cases[] = {
		{ "level=a\nlevel=s", "s-off) exit 0", false, 0, VCS_FENCE_STORAGE },
		{ "level=s\nlevel=a", "s-off) exit 0", false, 0, VCS_FENCE_STORAGE },
		{ "level=a\nlevel=s", "s-off) exit 0", true, 0, VCS_FENCE_FAILED },
		{ "level=s\nlevel=a", "*) exit 0", true, 0, VCS_FENCE_SUCCESS },
		{ "level=a s", "s-off) exit 0", false, 0, VCS_FENCE_FAILED },
		{ "level=a b\nlevel=s", "b-off) exit 0", false, 0, VCS_FENCE_FAILED },
		{ "level=a\nverify=1", "*) exit 0", false, 0, VCS_FENCE_FAILED },
		{ "level=a b\nverify=1", "*-off) exit 0;; a-*) exit 2", false, 0,
		  VCS_FENCE_UNKNOWN },
		/*
		 * A status of "off" during the fence delay is no substitute for a successful "off"
		 * action.
		 */
		{ "level=a", "a-status) exit 2", false, 5000, VCS_FENCE_FAILED },
	}, *c;
	char file[512], script[256];

	for (c = cases; c < cases + ARRAY_SIZE(cases); c++) {
		snprintf(file, sizeof(file),
			 "[device a]\nagent=%s\noption.id=a\n[device b]\nagent=%s\noption.id=b\n"
			 "[device s]\nagent=%s\noption.id=s\ntype=storage\n"
			 "[node 3]\nretry_delay=0\n%s\n", path, path, path, c->node);
		snprintf(script, sizeof(script),
			 TRACE_ACTION "case $id-$action in %s;; esac; exit 1", c->exits);
		need_power_off = c->need_power_off;
		fence_delay_ms = c->fence_delay_ms;
		if (fence_with_conf(file, script).result != c->result)
			fail_msg("wrong fence result for settings \"%s\" and agent script \"%s\"",
				 c->node, c->exits);
	}
	fence_delay_ms = 0;
}

static void configured_secrets_are_redacted(void **state)
{
	assert_string_equal(fence_node("echo 1234 5678", "secret.x=1234\noption.passwd=5678\n")
				    .text,
			    "off exit 0: *** ***");
}

static int setup(void **state)
{
	loop = loop_new();
	strcpy(dir, "/tmp/agent_test.XXXXXX");
	return !mkdtemp(dir) || chdir(dir);
}

static int teardown(void **state)
{
	static const char *const files[] = {
		"agent", "in", "child", "runs", "trace",
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(files); i++)
		unlink(files[i]);
	rmdir(dir);
	loop_free(loop);
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(agent_receives_key_value_lines_on_stdin),
		cmocka_unit_test(exit_code_and_output_are_reported),
		cmocka_unit_test(agent_crash_is_reported),
		cmocka_unit_test(garbage_agent_output_is_truncated),
		cmocka_unit_test(agent_with_endless_output_is_killed_on_timeout),
		cmocka_unit_test(hung_agent_is_terminated_on_timeout),
		cmocka_unit_test(agent_ignoring_sigterm_is_killed),
		cmocka_unit_test(success_after_timeout_is_ignored),
		cmocka_unit_test(child_processes_are_killed_when_agent_exits),
		cmocka_unit_test(descendant_holding_stdout_does_not_delay_result),
		cmocka_unit_test_setup_teardown(agent_descendants_die_with_the_daemon, fifo_setup,
						fifo_teardown),
		cmocka_unit_test_setup_teardown(agent_descendants_are_killed_on_timeout, fifo_setup,
						fifo_teardown),
		cmocka_unit_test_setup_teardown(agent_dies_with_the_subreaper,
						fifo_setup, fifo_teardown),
		cmocka_unit_test(agent_is_not_started_with_truncated_input),
		cmocka_unit_test(missing_agent_is_reported),
		cmocka_unit_test(agent_writable_by_other_users_is_refused),
		cmocka_unit_test(failed_agent_is_retried_until_it_succeeds),
		cmocka_unit_test(agent_that_does_not_finish_yields_an_unknown_result),
		cmocka_unit_test(retries_are_limited),
		cmocka_unit_test(each_failed_attempt_is_reported),
		cmocka_unit_test(agent_runs_at_normal_priority_after_a_failure),
		cmocka_unit_test(hung_agent_is_not_retried),
		cmocka_unit_test(fence_timeout_includes_all_retries),
		cmocka_unit_test(fencing_levels_are_tried_in_order),
		cmocka_unit_test(distrusted_device_fails_its_level),
		cmocka_unit_test(fence_fails_if_device_becomes_distrusted_meanwhile),
		cmocka_unit_test(both_power_supplies_are_off_before_either_is_turned_on),
		cmocka_unit_test(storage_fence_device_is_never_sent_action_on),
		cmocka_unit_test(fence_delay_precedes_each_attempt),
		cmocka_unit_test(fencing_level_fails_if_any_device_fails),
		cmocka_unit_test(abort_of_unkillable_agent_does_not_block),
		cmocka_unit_test(next_fencing_level_is_tried_if_agent_hangs),
		cmocka_unit_test(storage_fence_fails_if_power_off_is_required),
		cmocka_unit_test(cancelled_fence_never_succeeds),
		cmocka_unit_test(fence_succeeds_if_status_confirms_power_off),
		cmocka_unit_test(fence_fails_if_status_still_reports_power_on),
		cmocka_unit_test(verify_setting_applies_per_device),
		cmocka_unit_test(fence_result_is_unknown_if_status_query_fails),
		cmocka_unit_test(fence_result_depends_on_levels_and_device_types),
		cmocka_unit_test(configured_secrets_are_redacted),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
