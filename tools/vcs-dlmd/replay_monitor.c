// SPDX-License-Identifier: GPL-2.0-only
/* Searches /proc for a kernel thread in which GFS2 is replaying a journal. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "replay_monitor.h"

#define KTHREADD_PID		2
#define PROCESS_NAME_MAX	15	/* longest name of a user process */
#define NAME_SIZE		80
#define STACK_SIZE		4096
#define USABLE_TRIES		100
#define USABLE_RETRY_MS		10

enum worker_state {
	WORKER_NO_REPLAY,
	/* The thread is replaying a journal, or its state is unknown. */
	WORKER_REPLAYS,
	WORKER_WAITS_FOR_LOCK,		/* waits for sd_freeze_mutex or sd_log_flush_lock */
};

/* Read the beginning of /proc/PID/FILE. Returns 0 or a negative errno. */
static int read_task_file(char *text, size_t size, pid_t pid, const char *file)
{
	char path[32];
	ssize_t len;
	int fd, ret;

	snprintf(path, sizeof(path), "/proc/%d/%s", pid, file);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	len = read(fd, text, size - 1);
	ret = len < 0 ? -errno : 0;
	close(fd);
	text[ret ? 0 : len] = '\0';
	return ret;
}

/*
 * Return true if the task name @name belongs to a kernel worker that is running a GFS2 journal
 * recovery. @name ends in a newline.
 *
 * While a worker is running a work item, its name ends in "+WORKQUEUE". A user process could
 * imitate that suffix, so the name must also be longer than the limit for user processes.
 */
static bool is_recovery_worker(const char *name)
{
	const char *workqueue = strrchr(name, '+');

	/* The workqueue is named gfs_recovery in Linux 6.1, and gfs2_recovery in 6.12. */
	return workqueue && strlen(name) - 1 > PROCESS_NAME_MAX &&
	       (!strcmp(workqueue, "+gfs_recovery\n") || !strcmp(workqueue, "+gfs2_recovery\n"));
}

/* Determine a worker's state from its stack trace, which lists the innermost function first. */
static enum worker_state parse_worker_stack(char *stack)
{
	const char *frame, *callee = NULL;

	while ((frame = strsep(&stack, "\n")) && !strstr(frame, " gfs2_recover_func"))
		callee = frame;
	/* The stack of a thread that is running on another CPU can be empty. */
	if (!frame)
		return WORKER_REPLAYS;
	/* Most architectures omit the frames of the scheduler, mutex_lock() and down_read(). */
	if (!callee || strstr(callee, "mutex_lock") || strstr(callee, "down_read"))
		return WORKER_WAITS_FOR_LOCK;
	/*
	 * gfs2_recover_func() calls the glock functions only before reading the journal and after
	 * the last write. Check only the direct callee of gfs2_recover_func(), because memory
	 * reclaim can call glock functions deeper in the stack.
	 */
	return strstr(callee, " gfs2_glock_") ? WORKER_NO_REPLAY : WORKER_REPLAYS;
}

/*
 * For an ordinary process, read only "comm". A read of most other files, including "stat", blocks
 * while the process is in exec(), and that exec() may be waiting for a GFS2 lock.
 */
static enum worker_state get_task_replay_state(pid_t pid)
{
	char name[NAME_SIZE], stack[STACK_SIZE];
	int ret = read_task_file(name, sizeof(name), pid, "comm");

	if (ret)
		return ret == -ENOENT || ret == -ESRCH ? WORKER_NO_REPLAY : WORKER_REPLAYS;
	if (!is_recovery_worker(name))
		return WORKER_NO_REPLAY;
	if (read_task_file(stack, sizeof(stack), pid, "stack"))
		return WORKER_REPLAYS;
	return parse_worker_stack(stack);
}

bool replay_monitor_is_usable(void)
{
	char stack[STACK_SIZE];

	/* Try more than once, because kthreadd's stack can be empty while it is running. */
	for (int i = 0; i < USABLE_TRIES; i++) {
		if (!read_task_file(stack, sizeof(stack), KTHREADD_PID, "stack") &&
		    strstr(stack, " kthreadd+"))
			return true;
		poll(NULL, 0, USABLE_RETRY_MS);
	}
	log_text(LOG_ERR, "cannot inspect kernel threads through /proc/%d/stack: %s", KTHREADD_PID,
		 "run vcs-dlmd as root in the host's PID namespace, on a kernel with CONFIG_STACKTRACE");
	return false;
}

bool replay_is_in_progress(pid_t *worker)
{
	struct dirent **entries;
	int nr_entries;

	if (*worker && get_task_replay_state(*worker) != WORKER_NO_REPLAY)
		return true;
	*worker = 0;
	nr_entries = scandir("/proc", &entries, NULL, NULL);
	if (nr_entries < 0)
		return true;
	for (int i = 0; i < nr_entries; i++) {
		pid_t pid = atoi(entries[i]->d_name);

		if (pid && !*worker && get_task_replay_state(pid) != WORKER_NO_REPLAY)
			*worker = pid;
		free(entries[i]);
	}
	free(entries);
	return *worker;
}

bool replay_waits_for_lock(pid_t worker)
{
	return worker && get_task_replay_state(worker) == WORKER_WAITS_FOR_LOCK;
}
