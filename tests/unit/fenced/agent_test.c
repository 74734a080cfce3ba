// SPDX-License-Identifier: GPL-2.0-only
/*
 * The runner, with agents that behave in every bad way, and the job over it:
 * what counts as a success, and that nothing else does.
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
#include "lib/clock.h"
#include "vcs-fenced/fenced.h"
#include "test.h"

static struct loop *loop;
static char dir[32];
static char path[64];

static void write_agent(const char *script)
{
	FILE *file;

	snprintf(path, sizeof(path), "%s/agent", dir);
	unlink(path);
	file = fopen(path, "we");
	assert_non_null(file);
	fprintf(file, "#!/bin/sh\ncd %s\n%s\n", dir, script);
	fclose(file);
	chmod(path, 0700);
}

static int read_number(const char *name)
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
		{ (char *)"passwd", (char *)"a b=c", true },
	},
};

static void on_agent(void *arg, const struct agent_result *result)
{
	*(struct agent_result *)arg = *result;
	loop_stop(loop);
}

static struct agent_result run(const char *script, uint64_t limit_ms)
{
	struct agent_result result = { 0 };

	write_agent(script);
	agent_start(loop, &device, "off", limit_ms, on_agent, &result);
	loop_run(loop);
	return result;
}

static void goes_first_unless_one_has_failed(void **state)
{
	/* Only root may. */
	if (geteuid())
		skip();
	run("exit 0", 5000);
	assert_string_equal(run("nice; exit 1", 5000).summary, "-20");
	assert_string_equal(run("nice; exit 2", 5000).summary, "0");
	assert_string_equal(run("nice", 5000).summary, "-20");
}

static void input_is_key_value(void **state)
{
	struct agent_result r = run("cat >in; md5sum <in >/dev/null; exit 0",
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

static void exit_code_and_words(void **state)
{
	struct agent_result r = run("echo one; echo 'two\a three' >&2; echo; exit 7",
				    5000);

	assert_int_equal(r.end, AGENT_EXITED);
	assert_int_equal(r.code, 7);
	assert_string_equal(r.summary, "one | two? three");
}

static void crash(void **state)
{
	struct agent_result r = run("kill -SEGV $$", 5000);

	assert_int_equal(r.end, AGENT_KILLED);
	assert_int_equal(r.code, SIGSEGV);
	assert_int_equal(result_of_action(&r), VCS_FENCE_UNKNOWN);
}

static void garbage_is_bounded(void **state)
{
	struct agent_result r = run("head -c 3000000 /dev/urandom; exit 1",
				    10000);

	assert_int_equal(r.end, AGENT_EXITED);
	assert_int_equal(r.code, 1);
	assert_true(strlen(r.summary) <= AGENT_TEXT_MAX);
	assert_int_equal(result_of_action(&r), VCS_FENCE_FAILED);
}

static void endless_output_is_killed(void **state)
{
	struct agent_result r = run("yes", 300);

	assert_int_equal(r.end, AGENT_TIMEOUT);
}

static void hang_is_terminated(void **state)
{
	uint64_t start = now_ms();
	struct agent_result r = run("exec sleep 1000", 200);

	assert_int_equal(r.end, AGENT_TIMEOUT);
	assert_true(now_ms() - start < 1900);
	assert_int_equal(result_of_action(&r), VCS_FENCE_UNKNOWN);
}

static void deaf_to_sigterm_is_killed(void **state)
{
	struct agent_result r = run("trap '' TERM; while :; do sleep 1; done",
				    200);

	assert_int_equal(r.end, AGENT_TIMEOUT);
}

static void late_success_is_none(void **state)
{
	struct agent_result r = run("trap 'exit 0' TERM; while :; do sleep 0.1; done",
				    200);

	assert_int_equal(r.end, AGENT_TIMEOUT);
	assert_int_equal(result_of_action(&r), VCS_FENCE_UNKNOWN);
}

static void children_die_with_it(void **state)
{
	struct agent_result r = run("sleep 1000 & echo $! >child; exit 0",
				    5000);
	int pid, tries;

	assert_int_equal(r.end, AGENT_EXITED);
	pid = read_number("child");
	/* SIGKILL was sent; it is done when nobody has the pid any more. */
	for (tries = 0; tries < 500 && !kill(pid, 0); tries++)
		usleep(10000);
	assert_int_equal(kill(pid, 0), -1);
}

/* In a session of its own, so it is not killed, with the agent's output open. */
static void grandchild_keeps_output(void **state)
{
	uint64_t start = now_ms();
	struct agent_result r = run("setsid sleep 20 & echo $! >child; echo done; exit 3",
				    10000);
	int pid;

	assert_true(now_ms() - start < 8000);
	assert_int_equal(r.end, AGENT_EXITED);
	assert_int_equal(r.code, 3);
	assert_string_equal(r.summary, "done");
	pid = read_number("child");
	kill(pid, SIGKILL);
}

/* A pipe that an agent and all that it starts have open, as standard output. */
static struct pollfd family = { .events = POLLIN };

static int open_family(void **state)
{
	if (mkfifo("family", 0600))
		return -1;
	family.fd = open("family", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	return family.fd < 0;
}

static int close_family(void **state)
{
	close(family.fd);
	return unlink("family");
}

/* Each says one line. */
static void family_has(int members)
{
	char text[64];
	ssize_t len;

	while (members > 0) {
		assert_int_equal(poll(&family, 1, 10000), 1);
		len = read(family.fd, text, sizeof(text));
		assert_true(len > 0);
		members -= len;
	}
}

static void family_ends(void)
{
	char text[64];

	assert_int_equal(poll(&family, 1, 10000), 1);
	assert_int_equal(read(family.fd, text, sizeof(text)), 0);
}

/* The daemon, for one that is killed. */
static void run_for_ever(void)
{
	struct agent_result r;

	loop = loop_new();
	agent_start(loop, &device, "off", 60000, on_agent, &r);
	loop_run(loop);
}

/*
 * Neither the agent, nor who hears no signal, nor who made a session of its
 * own, its parent gone.
 */
static void nothing_outlives_the_daemon(void **state)
{
	pid_t daemon;

	write_agent("exec >family; trap '' HUP INT TERM\n"
		    "(echo; sleep 30) &\n"
		    "(setsid sh -c 'echo; sleep 30' &)\n"
		    "echo; sleep 30");
	daemon = fork();
	if (!daemon) {
		run_for_ever();
		_exit(0);
	}
	family_has(3);
	kill(daemon, SIGKILL);
	waitpid(daemon, NULL, 0);
	family_ends();
}

/* Who made a session of its own would go on, though nobody waits any more. */
static void nothing_outlives_the_limit(void **state)
{
	struct agent_result r = run("exec >family\n"
				    "(setsid sleep 30 &); exec sleep 30", 500);

	assert_int_equal(r.end, AGENT_TIMEOUT);
	family_ends();
}

/* It is of the same program, and may be killed with the daemon. */
static void group_dies_with_the_guard(void **state)
{
	struct agent_result r = run("exec >family; sleep 30 &\n"
				    "echo; kill -KILL $PPID; sleep 30", 20000);

	assert_int_equal(r.end, AGENT_KILLED);
	assert_int_equal(r.code, SIGKILL);
	family_has(1);
	family_ends();
}

/* Half a request might name another node. */
static void no_room_for_input(void **state)
{
	struct rlimit old, none;
	struct agent_result r = { 0 };

	write_agent("exit 0");
	getrlimit(RLIMIT_FSIZE, &old);
	none = (struct rlimit){ 20, old.rlim_max };
	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &none);
	agent_start(loop, &device, "off", 5000, on_agent, &r);
	setrlimit(RLIMIT_FSIZE, &old);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_NO_START);
	assert_int_equal(result_of_action(&r), VCS_FENCE_UNKNOWN);
}

static void missing_agent(void **state)
{
	struct agent_result r = { 0 };

	snprintf(path, sizeof(path), "%s/nothing", dir);
	agent_start(loop, &device, "off", 5000, on_agent, &r);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_NO_START);
	assert_non_null(strstr(r.summary, "No such file"));
	assert_int_equal(result_of_action(&r), VCS_FENCE_UNKNOWN);
}

static void refused_for(const char *name, mode_t bad, mode_t good)
{
	struct agent_result r = { 0 };

	chmod(name, bad);
	agent_start(loop, &device, "off", 5000, on_agent, &r);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_NO_START);
	assert_non_null(strstr(r.summary, name));
	assert_non_null(strstr(r.summary, "writable by other users; chmod go-w it"));
	chmod(name, good);
	agent_start(loop, &device, "off", 5000, on_agent, &r);
	loop_run(loop);
	assert_int_equal(r.end, AGENT_EXITED);
}

/* It is run as root. */
static void nobody_else_may_write_it(void **state)
{
	char link[64], script[64], value[80];

	write_agent("exit 0");
	refused_for(path, 0777, 0700);
	refused_for(path, 0720, 0700);
	refused_for(dir, 0777, 0700);

	/* A link is as good as what it leads to. */
	snprintf(link, sizeof(link), "%s/link", dir);
	assert_int_equal(symlink("agent", link), 0);
	device.agent = link;
	refused_for(path, 0777, 0700);
	device.agent = path;
	unlink(link);

	/* What the agent runs in its turn, with arguments. */
	snprintf(script, sizeof(script), "%s/in", dir);
	fclose(fopen(script, "we"));
	snprintf(value, sizeof(value), "%s node3", script);
	device.options[device.nr_options++] = (struct option_pair){
		.name = (char *)"passwd_script", .value = value,
	};
	refused_for(script, 0666, 0600);
	device.nr_options--;
}

static void status_codes(void **state)
{
	static const struct {
		struct agent_result result;
		enum vcs_fence_result verdict;
	} cases[] = {
		{ { AGENT_EXITED, 0, "", NULL }, VCS_FENCE_FAILED },
		{ { AGENT_EXITED, 1, "", NULL }, VCS_FENCE_UNKNOWN },
		{ { AGENT_EXITED, 2, "", NULL }, VCS_FENCE_SUCCESS },
		{ { AGENT_KILLED, 2, "", NULL }, VCS_FENCE_UNKNOWN },
		{ { AGENT_TIMEOUT, 2, "", NULL }, VCS_FENCE_UNKNOWN },
		{ { AGENT_NO_START, 2, "", NULL }, VCS_FENCE_UNKNOWN },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++)
		assert_int_equal(result_of_status(&cases[i].result),
				 cases[i].verdict);
}

/* What happened, in its order, by agents and by the test. */
static void write_line(const char *line)
{
	FILE *file;

	file = fopen("story", "ae");
	fprintf(file, "%s\n", line);
	fclose(file);
}

struct outcome {
	int calls;
	enum vcs_fence_result result;
	char text[AGENT_TEXT_MAX + 1];
	char tries[1024];	/* what each but the last came to */
};

static bool is_wanted(void *arg, const struct vcs_fence_request *ticket)
{
	return true;
}

static void on_tried(void *arg, const char *text)
{
	struct outcome *outcome = arg;

	strcat(strcat(outcome->tries, text), "\n");
}

static void on_answer(void *arg, enum vcs_fence_result result,
		      const char *text)
{
	struct outcome *outcome = arg;

	outcome->calls++;
	outcome->result = result;
	snprintf(outcome->text, sizeof(outcome->text), "%s", text);
	write_line("answer");
}

static void on_over(void *arg)
{
	loop_stop(loop);
}

static const struct job_ops ops = {
	.is_pending = is_wanted, .attempt_failed = on_tried, .report = on_answer,
	.destroyed = on_over,
};

/* The other node may be fencing this one, and goes first by so much. */
static uint32_t head_start_ms;
static bool must_be_off, cancel_at_once;
static struct job *current_job;

/* Node 3, as fence.conf says it; @file is a format with the agent's path. */
static struct outcome fence_by(const char *file, const char *script)
{
	struct vcs_fence_request ticket = {
		.cluster = "c", .request = 1, .nodeid = 3,
		.delay_ms = head_start_ms, .need_power_off = must_be_off,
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
		fail_msg("%s", error);
	target = config_target(config, "c", 3);
	config_free(config);
	ticket.timeout_ms = job_timeout_ms(target);
	current_job = job_start(loop, &ticket, target, &ops, &outcome);
	if (cancel_at_once)
		job_cancel(current_job);
	loop_run(loop);
	assert_int_equal(outcome.calls, 1);
	return outcome;
}

static struct outcome fence(const char *script, const char *words)
{
	char file[512];

	snprintf(file, sizeof(file), "[node 3]\nagent=%s/agent\n%s", dir,
		 words);
	return fence_by(file, script);
}

/* Counts its runs in the file "runs"; $n is the number of this one. */
#define COUNT "n=$(cat runs 2>/dev/null || echo 0); n=$((n + 1)); echo $n >runs\n"
#define ACTION "while IFS== read -r k v; do [ $k = action ] && a=$v; done\n"

static void retry_until_success(void **state)
{
	struct outcome o;

	unlink("runs");
	o = fence(COUNT "[ $n = 3 ]", "");
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
}

static void retries_end(void **state)
{
	struct outcome o;

	unlink("runs");
	o = fence(COUNT "echo try $n; exit 1", "retries=1\n");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	assert_string_equal(o.text, "off exit 1: try 2");
}

/* So that people need not wait for the last one. Agents say why when they are asked to. */
static void each_try_is_told(void **state)
{
	struct outcome o;

	unlink("runs");
	o = fence(COUNT "grep -q verbose=1 && echo 'no route'; echo failed; exit $n",
		  "retries=2\nretry_delay=0\n");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	assert_string_equal(o.tries,
			    "off exit 1: failed\noff exit 2: no route | failed\n");
	assert_string_equal(o.text, "off exit 3: no route | failed");
}

/* Another node may do better than one whose agent hangs. */
static void hung_is_not_tried_again(void **state)
{
	struct outcome o;
	int pid;

	unlink("runs");
	o = fence(COUNT "trap '' TERM; echo $$ >child; while :; do sleep 0.1; done",
		  "timeout=1\nretries=5\n");
	assert_int_equal(o.result, VCS_FENCE_UNKNOWN);
	assert_int_equal(read_number("runs"), 1);
	pid = read_number("child");
	assert_int_equal(kill(pid, 0), -1);
}

/* No try begins that the kernel would not wait for. */
static void time_is_told(void **state)
{
	struct device slow = { .timeout = 300, .verify = 1, .level = 1 };
	struct target target = { .nr_devices = 1, .devices = &slow };

	assert_true(job_timeout_ms(&target) > 600000);
	assert_true(job_timeout_ms(&target) < 610000);
	target.retries = 1;
	assert_true(job_timeout_ms(&target) > 1200000);
	target.retries = 10000;
	assert_int_equal(job_timeout_ms(&target), VCS_FENCE_TIMEOUT_MAX_MS);
}

static void read_story(char *text, size_t size)
{
	FILE *file;

	file = fopen("story", "re");
	text[fread(text, 1, size - 1, file)] = '\0';
	fclose(file);
}

/* Two power supplies, a management board, and what waits for a dump. */
#define DEVICES							\
	"[device dump]\nagent=%s/agent\naction=off\n"		\
	"[device board]\nagent=%s/agent\n"			\
	"[device left]\nagent=%s/agent\n"			\
	"[device right]\nagent=%s/agent\n"			\
	"[node 3]\naction=reboot\nretries=0\n"			\
	"dump.plug=dump\nboard.plug=board\nleft.plug=left\nright.plug=right\n" \
	"level=dump\nlevel=board\nlevel=left, right\n"

/* Each run of an agent is a line of the story. */
#define TELL_STORY "while IFS== read -r k v; do eval $k=$v; done; echo $port $action >>story\n"

/* @works: the plugs whose agent succeeds, by its names in a case. */
static struct outcome fence_by_levels(const char *works)
{
	char file[1024], script[256];

	unlink("story");
	snprintf(file, sizeof(file), DEVICES, dir, dir, dir, dir);
	snprintf(script, sizeof(script),
		 TELL_STORY "case $port-$action in %s) exit 0 ;; esac; exit 1", works);
	return fence_by(file, script);
}

static void levels_in_their_order(void **state)
{
	struct outcome o = fence_by_levels("board-*");
	char story[256];

	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	read_story(story, sizeof(story));
	assert_string_equal(story, "dump off\nboard off\nanswer\nboard on\n");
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

/* S10 */
static void distrusted_device_fails_its_level(void **state)
{
	struct outcome o;
	char story[256];

	fclose(fopen("distrusted.right", "we"));
	o = fence_by_levels("left-*|right-*");
	unlink("distrusted.right");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	read_story(story, sizeof(story));
	assert_string_equal(story, "dump off\nboard off\nleft off\nanswer\n");
}

static void distrust_during_the_action_voids_it(void **state)
{
	struct outcome o = fence(": >distrusted.x", "plug=x\nretries=0\n");

	unlink("distrusted.x");
	assert_int_equal(o.result, VCS_FENCE_FAILED);
	assert_non_null(strstr(o.text, "while the node was running"));
}

/* Else the node would never have been without power. */
static void both_are_off_before_one_is_on(void **state)
{
	struct outcome o = fence_by_levels("left-*|right-off");
	char story[256];

	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	read_story(story, sizeof(story));
	assert_string_equal(story, "dump off\nboard off\nleft off\nright off\n"
			    "answer\nleft on\nright on\n");

	/* It is fenced all the same; a late "on" must not meet the next "off". */
	o = fence_by_levels("left-off|right-*");
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	read_story(story, sizeof(story));
	assert_non_null(strstr(story, "answer\nleft on\n"));
	assert_null(strstr(story, "right on"));
}

/* fence_scsi with "on" would give this machine the storage key of the dead node. */
static void storage_is_not_turned_on(void **state)
{
	char file[512], story[256];

	snprintf(file, sizeof(file),
		 "[device disk]\nagent=%s/agent\ntype=storage\n"
		 "[device board]\nagent=%s/agent\n"
		 "[default]\naction=reboot\nlevel=disk board\n"
		 "[node 3]\ndisk.plug=disk\nboard.plug=board\n", dir, dir);
	unlink("story");
	assert_int_equal(fence_by(file, TELL_STORY).result, VCS_FENCE_SUCCESS);
	read_story(story, sizeof(story));
	assert_string_equal(story, "disk off\nboard off\nanswer\nboard on\n");
}

/* The power switches may work again for both nodes at the same moment. */
static void head_start_at_each_try(void **state)
{
	uint64_t start = now_ms();
	struct outcome o;
	char story[256];

	unlink("story");
	unlink("runs");
	head_start_ms = 400;
	o = fence(TELL_STORY COUNT "[ $n = 4 ]", "plug=x\nretries=1\nretry_delay=0\n");
	head_start_ms = 0;
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	assert_true(now_ms() - start >= 800);
	read_story(story, sizeof(story));
	assert_string_equal(story, "x status\nx off\nx status\nx off\nanswer\n");
}

/* S3: the whole level, and nothing less. */
static void half_a_level_is_none(void **state)
{
	struct outcome o = fence_by_levels("left-off");
	char story[256];

	assert_int_equal(o.result, VCS_FENCE_FAILED);
	read_story(story, sizeof(story));
	assert_string_equal(story, "dump off\nboard off\nleft off\nright off\n"
			    "answer\n");
	assert_int_equal(fence_by_levels("right-off").result, VCS_FENCE_FAILED);
}

/* As of a process that hangs in the kernel. */
static bool nothing_is_killed;

int __wrap_kill(pid_t pid, int sig)
{
	return nothing_is_killed ? 0 : syscall(SYS_kill, pid, sig);
}

static struct watch until = { .fd = -1 };

static void while_there_are_children(struct watch *watch)
{
	siginfo_t info;

	if (!waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT)) {
		loop_timer(loop, watch, 20, while_there_are_children);
		return;
	}
	assert_int_equal(errno, ECHILD);
	loop_close(loop, watch);
	loop_stop(loop);
}

static void abort_does_not_wait_for_ever(void **state)
{
	struct agent_result r = { .code = 77 };
	uint64_t start = now_ms();
	struct agent *agent;

	write_agent("sleep 3");
	agent = agent_start(loop, &device, "off", 5000, on_agent, &r);
	nothing_is_killed = true;
	agent_abort(agent);
	nothing_is_killed = false;
	assert_true(now_ms() - start < 2500);
	/* It ends after all, and is taken away; nobody is told. */
	loop_timer(loop, &until, 1, while_there_are_children);
	loop_run(loop);
	assert_int_equal(r.code, 77);

	agent = agent_start(loop, &device, "off", 5000, on_agent, &r);
	start = now_ms();
	agent_abort(agent);
	assert_true(now_ms() - start < 900);
	assert_int_equal(r.code, 77);
}

/* The storage hangs, and the management board would do. */
static void next_level_when_one_hangs(void **state)
{
	struct outcome o;
	char file[512];

	snprintf(file, sizeof(file),
		 "[device disk]\nagent=%s/agent\ntype=storage\ntimeout=1\n"
		 "[device board]\nagent=%s/agent\n"
		 "[default]\nlevel=disk\nlevel=board\n"
		 "[node 3]\ndisk.plug=disk\nboard.plug=board\n", dir, dir);
	nothing_is_killed = true;
	o = fence_by(file, TELL_STORY "[ $port = board ] || sleep 7");
	nothing_is_killed = false;
	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
	loop_timer(loop, &until, 1, while_there_are_children);
	loop_run(loop);
}

/* S4: a node that is cut off from its storage may still run. */
static void storage_fence_is_not_off(void **state)
{
	assert_int_equal(fence("exit 0", "type=storage\n").result, VCS_FENCE_STORAGE);
	must_be_off = true;
	assert_int_equal(fence("exit 0", "type=storage\n").result, VCS_FENCE_FAILED);
	must_be_off = false;
}

static void cancel_when_agent_runs(struct watch *watch)
{
	struct stat story;

	if (stat("story", &story) || !story.st_size) {
		loop_timer(loop, watch, 5, cancel_when_agent_runs);
		return;
	}
	loop_close(loop, watch);
	job_cancel(current_job);
	write_line("cancelled");
}

/* The request is cancelled just as the first agent exits with @code. No other agent may run. */
static enum vcs_fence_result cancel_first_agent(const char *levels, int code)
{
	char file[512], script[256], story[256];
	struct outcome outcome;

	snprintf(file, sizeof(file), "[device a]\nagent=%s/agent\n[device b]\nagent=%s/agent\n"
		 "[node 3]\na.plug=a\nb.plug=b\n%s", dir, dir, levels);
	snprintf(script, sizeof(script),
		 TELL_STORY "until grep -q cancelled story; do sleep 0.01; done; exit %d", code);
	unlink("story");
	loop_timer(loop, &until, 5, cancel_when_agent_runs);
	nothing_is_killed = true;
	outcome = fence_by(file, script);
	nothing_is_killed = false;
	read_story(story, sizeof(story));
	assert_string_equal(strchr(story, '\n'), "\ncancelled\nanswer\n");
	return outcome.result;
}

static void cancelled_fence_is_no_success(void **state)
{
	assert_int_equal(cancel_first_agent("level=a b\n", 0), VCS_FENCE_UNKNOWN);
	assert_int_equal(cancel_first_agent("verify=1\nlevel=a\nlevel=b\n", 0), VCS_FENCE_UNKNOWN);
	assert_int_equal(cancel_first_agent("level=a\nlevel=b\n", 1), VCS_FENCE_FAILED);
	/* The status "off", queried while the other node has its head start. */
	head_start_ms = 5000;
	assert_int_equal(cancel_first_agent("level=a b\n", 2), VCS_FENCE_UNKNOWN);
	head_start_ms = 0;
	cancel_at_once = true;
	assert_int_equal(fence("exit 0", "").result, VCS_FENCE_UNKNOWN);
	cancel_at_once = false;
}

#define VERIFY "retries=0\nverify=1\n"

static void verified_off(void **state)
{
	struct outcome o = fence(ACTION "[ $a = off ] || exit 2", VERIFY);

	assert_int_equal(o.result, VCS_FENCE_SUCCESS);
}

static void liar_is_found_out(void **state)
{
	struct outcome o = fence("exit 0", VERIFY);

	assert_int_equal(o.result, VCS_FENCE_FAILED);
}

/* Both devices accept "off" and then report "on". Only the second is asked for its status. */
static void each_device_has_its_own_verify(void **state)
{
	char file[512];

	snprintf(file, sizeof(file),
		 "[device a]\nagent=%s/agent\nverify=0\n[device b]\nagent=%s/agent\nverify=1\n"
		 "[node 3]\na.plug=a\nb.plug=b\nretries=0\nlevel=a b\n", dir, dir);
	assert_int_not_equal(fence_by(file, "exit 0").result, VCS_FENCE_SUCCESS);
}

static void unverified_is_unknown(void **state)
{
	struct outcome o = fence(ACTION "[ $a = off ]", VERIFY);

	assert_int_equal(o.result, VCS_FENCE_UNKNOWN);
}

/* S3, S4. Devices a and b cut power, s cuts storage. The other agent runs exit with 1. */
static void result_of_each_configuration(void **state)
{
	static const struct {
		const char *node, *exits;
		bool must_be_off;
		uint32_t head_start_ms;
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
		/* The status "off" proves nothing by itself. */
		{ "level=a", "a-status) exit 2", false, 5000, VCS_FENCE_FAILED },
	}, *c;
	char file[512], script[256];

	for (c = cases; c < cases + ARRAY_SIZE(cases); c++) {
		snprintf(file, sizeof(file),
			 "[device a]\nagent=%s\noption.id=a\n[device b]\nagent=%s\noption.id=b\n"
			 "[device s]\nagent=%s\noption.id=s\ntype=storage\n"
			 "[node 3]\nretry_delay=0\n%s\n", path, path, path, c->node);
		snprintf(script, sizeof(script), TELL_STORY "case $id-$action in %s;; esac; exit 1",
			 c->exits);
		must_be_off = c->must_be_off;
		head_start_ms = c->head_start_ms;
		if (fence_by(file, script).result != c->result)
			fail_msg("%s with %s", c->node, c->exits);
	}
	head_start_ms = 0;
}

static void configured_secrets_are_hidden(void **state)
{
	assert_string_equal(fence("echo 1234 5678", "secret.x=1234\noption.passwd=5678\n").text,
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
		"agent", "in", "child", "runs", "story",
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
		cmocka_unit_test(input_is_key_value),
		cmocka_unit_test(exit_code_and_words),
		cmocka_unit_test(crash),
		cmocka_unit_test(garbage_is_bounded),
		cmocka_unit_test(endless_output_is_killed),
		cmocka_unit_test(hang_is_terminated),
		cmocka_unit_test(deaf_to_sigterm_is_killed),
		cmocka_unit_test(late_success_is_none),
		cmocka_unit_test(children_die_with_it),
		cmocka_unit_test(grandchild_keeps_output),
		cmocka_unit_test_setup_teardown(nothing_outlives_the_daemon,
						open_family, close_family),
		cmocka_unit_test_setup_teardown(nothing_outlives_the_limit,
						open_family, close_family),
		cmocka_unit_test_setup_teardown(group_dies_with_the_guard,
						open_family, close_family),
		cmocka_unit_test(no_room_for_input),
		cmocka_unit_test(missing_agent),
		cmocka_unit_test(nobody_else_may_write_it),
		cmocka_unit_test(status_codes),
		cmocka_unit_test(retry_until_success),
		cmocka_unit_test(retries_end),
		cmocka_unit_test(each_try_is_told),
		cmocka_unit_test(goes_first_unless_one_has_failed),
		cmocka_unit_test(hung_is_not_tried_again),
		cmocka_unit_test(time_is_told),
		cmocka_unit_test(levels_in_their_order),
		cmocka_unit_test(distrusted_device_fails_its_level),
		cmocka_unit_test(distrust_during_the_action_voids_it),
		cmocka_unit_test(both_are_off_before_one_is_on),
		cmocka_unit_test(storage_is_not_turned_on),
		cmocka_unit_test(head_start_at_each_try),
		cmocka_unit_test(half_a_level_is_none),
		cmocka_unit_test(abort_does_not_wait_for_ever),
		cmocka_unit_test(next_level_when_one_hangs),
		cmocka_unit_test(storage_fence_is_not_off),
		cmocka_unit_test(cancelled_fence_is_no_success),
		cmocka_unit_test(verified_off),
		cmocka_unit_test(liar_is_found_out),
		cmocka_unit_test(each_device_has_its_own_verify),
		cmocka_unit_test(unverified_is_unknown),
		cmocka_unit_test(result_of_each_configuration),
		cmocka_unit_test(configured_secrets_are_hidden),
	};

	return cmocka_run_group_tests(tests, setup, teardown);
}
