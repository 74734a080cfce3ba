// SPDX-License-Identifier: GPL-2.0-only
/* Tests which threads in /proc are recognized as a journal replay in progress. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include "vcs-dlmd/replay_monitor.h"
#include "test.h"

#define FRAME(function)	"[<0>] " function "+0x3a/0x80 [gfs2]\n"
#define CALLS(callees)	(callees FRAME("gfs2_recover_func") FRAME("process_one_work"))
#define READING		CALLS(FRAME("folio_wait_bit_common") FRAME("gfs2_find_jhead"))
#define LOCKING		CALLS(FRAME("gfs2_glock_wait") FRAME("gfs2_glock_nq_num"))
#define WORKER		"kworker/0:1+gfs_recovery\n"
#define TASK(name, stack)	{ name, stack, 0 }
#define UNREADABLE(name, error)	{ name, NULL, error }
#define INIT		TASK("init\n", "")
#define TASKS_MAX	16
#define SET_TASKS(...) \
	memcpy(tasks, (struct task[TASKS_MAX]) { __VA_ARGS__ }, sizeof(tasks))
#define IN_PROGRESS(...)	(SET_TASKS(__VA_ARGS__), replay_is_in_progress(&(pid_t){ 0 }))

/*
 * A task in /proc. If @name or @stack is NULL, access to that file fails with @error. EISDIR is
 * returned by read(), and any other error by open().
 */
struct task {
	const char *name;
	const char *stack;
	int error;
};

/* The first task has PID 1. An empty element ends the list. */
static struct task tasks[TASKS_MAX];
static bool scan_fails;

static int count_tasks(void)
{
	int count = 0;

	while (tasks[count].name || tasks[count].error)
		count++;
	return count;
}

int __wrap_open(const char *path, int flags, ...)
{
	const char *text;
	char file[8];
	int pid, fd;

	if (sscanf(path, "/proc/%d/%7s", &pid, file) != 2)
		fail_msg("unexpected path %s", path);
	assert_in_range(pid, 1, count_tasks());
	/* Reading any other file in /proc could block on a process that is waiting for GFS2. */
	assert_true(!strcmp(file, "comm") || !strcmp(file, "stack"));
	text = strcmp(file, "comm") ? tasks[pid - 1].stack : tasks[pid - 1].name;
	if (!text && tasks[pid - 1].error == EISDIR)
		return openat(AT_FDCWD, "/", O_RDONLY);
	if (!text) {
		errno = tasks[pid - 1].error;
		return -1;
	}
	fd = memfd_create("task", 0);
	assert_int_equal(pwrite(fd, text, strlen(text), 0), strlen(text));
	return fd;
}

int __wrap_scandir(const char *path, struct dirent ***entries, void *filter, void *compare)
{
	int count = count_tasks() + 1;

	if (scan_fails)
		return -1;
	*entries = calloc(count, sizeof(**entries));
	for (int pid = 0; pid < count; pid++) {
		struct dirent *entry = calloc(1, sizeof(*entry));

		snprintf(entry->d_name, sizeof(entry->d_name), pid ? "%d" : "self", pid);
		(*entries)[pid] = entry;
	}
	return count;
}

int __wrap_poll(struct pollfd *fds, nfds_t nr_fds, int timeout)
{
	return 0;
}

static void replay_is_detected_only_between_glock_wait_and_unlock(void **state)
{
	assert_false(IN_PROGRESS(TASK(WORKER, LOCKING)));
	assert_true(IN_PROGRESS(TASK(WORKER, READING)));
	assert_true(IN_PROGRESS(TASK(WORKER, CALLS(""))));
	assert_false(IN_PROGRESS(TASK(WORKER, CALLS(FRAME("dlm_lock") FRAME("gfs2_glock_dq")))));
	assert_true(IN_PROGRESS(TASK(WORKER, CALLS(FRAME("gfs2_glock_dq") FRAME("shrink_slab")))));
	assert_true(IN_PROGRESS(TASK(WORKER, LOCKING), TASK(WORKER, READING),
				TASK(WORKER, LOCKING)));
}

static void glock_wait_is_found_in_deep_stack_or_cold_function(void **state)
{
	char stack[2048] = "";

	for (int i = 0; i < 30; i++)
		strcat(stack, FRAME("dlm_lock"));
	strcat(stack, LOCKING);
	assert_false(IN_PROGRESS(TASK(WORKER, stack)));
	assert_false(IN_PROGRESS(TASK(WORKER,
				      FRAME("gfs2_glock_dq") FRAME("gfs2_recover_func.cold"))));
}

static void proc_scan_leaks_no_file_descriptor(void **state)
{
	int lowest_free = dup(STDERR_FILENO);

	close(lowest_free);
	assert_false(IN_PROGRESS(TASK(WORKER, LOCKING)));
	assert_int_equal(fcntl(lowest_free, F_GETFD), -1);
}

static void idle_or_unrelated_kworker_is_ignored(void **state)
{
	assert_true(IN_PROGRESS(TASK("kworker/R-gfs2_recovery+gfs2_recovery\n", "")));
	assert_false(IN_PROGRESS(TASK("kworker/0:1-gfs_recovery\n", "")));
	assert_false(IN_PROGRESS(TASK("gfs_recovery\n", "")));
	assert_false(IN_PROGRESS(TASK("kworker/0:1+gfs2_control\n", "")));
}

/*
 * A process that only imitates a worker's name is ignored. The process's stack is never read, so
 * the injected read error has no effect.
 */
static void user_process_with_worker_name_is_ignored(void **state)
{
	assert_false(IN_PROGRESS(UNREADABLE("xx+gfs_recovery\n", EIO)));
	assert_false(IN_PROGRESS(UNREADABLE("x+gfs2_recovery\n", EIO)));
}

/*
 * After a read error, assume that a replay is in progress (safety.rst, S8). Starting the DLM during
 * a replay can lose data, whereas waiting is always safe.
 */
static void replay_is_assumed_after_a_proc_read_error(void **state)
{
	assert_true(IN_PROGRESS(UNREADABLE(WORKER, ENOMEM)));
	assert_true(IN_PROGRESS(UNREADABLE(NULL, EMFILE)));
	assert_true(IN_PROGRESS(UNREADABLE(NULL, EISDIR)));
	assert_false(IN_PROGRESS(UNREADABLE(NULL, ENOENT), UNREADABLE(NULL, ESRCH)));
	scan_fails = true;
	assert_true(IN_PROGRESS(TASK(WORKER, LOCKING)));
	scan_fails = false;
}

static void previously_found_worker_is_checked_first(void **state)
{
	pid_t worker = 0;

	SET_TASKS(TASK(WORKER, LOCKING), TASK(WORKER, READING));
	assert_true(replay_is_in_progress(&worker));
	assert_int_equal(worker, 2);
	SET_TASKS(TASK(WORKER, READING), TASK(WORKER, READING));
	assert_true(replay_is_in_progress(&worker));
	assert_int_equal(worker, 2);
	SET_TASKS(TASK(WORKER, READING), TASK(WORKER, LOCKING));
	assert_true(replay_is_in_progress(&worker));
	SET_TASKS(TASK(WORKER, LOCKING), TASK(WORKER, LOCKING));
	assert_false(replay_is_in_progress(&worker));
}

static void lock_wait_is_reported_only_directly_in_gfs2_recover_func(void **state)
{
	SET_TASKS(TASK(WORKER, CALLS("")),
		  TASK(WORKER, CALLS(FRAME("schedule") FRAME("mutex_lock_nested"))),
		  TASK(WORKER, READING), TASK(WORKER, LOCKING), TASK(WORKER, ""),
		  TASK(WORKER, CALLS(FRAME("mutex_lock") FRAME("gfs2_find_jhead"))),
		  UNREADABLE(WORKER, ENOMEM), TASK("sh\n", CALLS("")));
	for (pid_t pid = 0; pid <= count_tasks(); pid++)
		assert_int_equal(replay_waits_for_lock(pid), pid == 1 || pid == 2);
}

static void monitor_is_unusable_without_kernel_thread_stacks(void **state)
{
	SET_TASKS(INIT, TASK("kthreadd\n", FRAME("kthreadd")));
	assert_true(replay_monitor_is_usable());
	SET_TASKS(INIT, UNREADABLE("kthreadd\n", ENOENT));
	assert_false(replay_monitor_is_usable());
	SET_TASKS(INIT, TASK("sh\n", FRAME("do_wait")));
	assert_false(replay_monitor_is_usable());
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replay_is_detected_only_between_glock_wait_and_unlock),
		cmocka_unit_test(glock_wait_is_found_in_deep_stack_or_cold_function),
		cmocka_unit_test(proc_scan_leaks_no_file_descriptor),
		cmocka_unit_test(idle_or_unrelated_kworker_is_ignored),
		cmocka_unit_test(user_process_with_worker_name_is_ignored),
		cmocka_unit_test(replay_is_assumed_after_a_proc_read_error),
		cmocka_unit_test(previously_found_worker_is_checked_first),
		cmocka_unit_test(lock_wait_is_reported_only_directly_in_gfs2_recover_func),
		cmocka_unit_test(monitor_is_unusable_without_kernel_thread_stacks),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
