// SPDX-License-Identifier: GPL-2.0-only
/*
 * Simulated processes: loading and exit, descriptors, the clock, and the
 * functions of tools/lib that would touch the real machine.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "lib/sys/daemon.h"
#include "process.h"

struct datagram {
	struct datagram *next;
	size_t len;
	char data[];
};

void *xcalloc(size_t nr, size_t size)
{
	void *memory = calloc(nr, size);

	if (!memory)
		abort();
	return memory;
}

void *load_image_copy(void)
{
	int original, copy = memfd_create("daemon", 0);
	char path[PATH_MAX];
	void *image;

	snprintf(path, sizeof(path), "%s.so", program_invocation_name);
	original = open(path, O_RDONLY);
	if (sendfile(copy, original, NULL, INT_MAX) <= 0)
		model_fail("cannot copy %s: %m", path);
	close(original);
	/*
	 * Never close the copy's descriptor, so that each copy has a unique path. dlopen() would
	 * return the earlier image for a path that it has already loaded.
	 */
	snprintf(path, sizeof(path), "/proc/self/fd/%d", copy);
	image = dlopen(path, RTLD_NOW | RTLD_LOCAL);
	if (!image)
		model_fail("cannot load the shared object: %s", dlerror());
	return image;
}

static void run_daemon_main(void *arg)
{
	struct process *process = arg;
	int (*daemon_main)(int argc, char **argv) = dlsym(process->image, "main");
	int argc = 0;

	while (process->argv[argc])
		argc++;
	process_exit(process, daemon_main(argc, process->argv));
}

struct process *process_start(struct cluster_node *node, char *const *argv,
			      void (*on_exit)(struct process *process))
{
	struct process *process = xcalloc(1, sizeof(*process));
	int i;

	process->tasks.parent = &node->tasks;
	process->node = node;
	process->image = load_image_copy();
	process->on_exit = on_exit;
	for (i = 0; argv[i]; i++)
		process->argv[i] = strdup(argv[i]);
	task_spawn(&process->tasks, run_daemon_main, process);
	return process;
}

struct process *process_current(void)
{
	return (struct process *)task_current_group();
}

static void release_file(struct sim_file **slot)
{
	if (*slot && (*slot)->release)
		(*slot)->release(*slot);
	*slot = NULL;
}

void process_exit(struct process *process, int status)
{
	int i;

	process->exited = true;
	process->status = status;
	for (i = 0; i < FILES_MAX; i++)
		release_file(&process->files[i]);
	if (process->on_exit)
		process->on_exit(process);
	task_group_kill(&process->tasks);
}

void __wrap__exit(int status)
{
	process_exit(process_current(), status);
}

void process_signal(struct process *process, int signo)
{
	const struct signalfd_siginfo info = { .ssi_signo = signo };

	file_queue_datagram(&process->signals, &info, sizeof(info));
}

/* Descriptors */

int process_install_fd(struct sim_file *file)
{
	struct process *process = process_current();
	int i = 0;

	while (process->files[i])
		i++;
	process->files[i] = file;
	return FIRST_FD + i;
}

static struct sim_file *fd_to_file(const struct process *process, int fd)
{
	if (!process->files[fd - FIRST_FD])
		model_fail("node %u: the daemon uses the closed descriptor %d",
			   process->node->nodeid, fd);
	return process->files[fd - FIRST_FD];
}

static bool fd_is_readable(const struct process *process, int fd)
{
	const struct sim_file *file = fd < 0 ? NULL : fd_to_file(process, fd);

	return file && file->queue;
}

void file_queue_datagram(struct sim_file *file, const void *data, size_t len)
{
	struct datagram **tail = &file->queue;

	while (*tail)
		tail = &(*tail)->next;
	*tail = xcalloc(1, sizeof(**tail) + len);
	(*tail)->len = len;
	memcpy((*tail)->data, data, len);
}

void file_make_readable(struct sim_file *file)
{
	if (!file->queue)
		file_queue_datagram(file, &(uint64_t){ 1 }, sizeof(uint64_t));
}

ssize_t __wrap_read(int fd, void *data, size_t len)
{
	struct sim_file *file = fd_to_file(process_current(), fd);
	struct datagram *datagram;

	task_random_delay();
	if (!fd_is_readable(process_current(), fd)) {
		errno = EAGAIN;
		return -1;
	}
	datagram = file->queue;
	file->queue = datagram->next;
	if (datagram->len < len)
		len = datagram->len;
	memcpy(data, datagram->data, len);
	free(datagram);
	return len;
}

int __wrap_close(int fd)
{
	release_file(&process_current()->files[fd - FIRST_FD]);
	return 0;
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *time)
{
	*time = (struct timespec){ task_now() / SECOND, task_now() % SECOND };
	return 0;
}

time_t __wrap_time(time_t *unused)
{
	return task_now() / SECOND;
}

/* tools/lib */

char **daemon_parse_args(const struct daemon *daemon, int argc, char **argv)
{
	process_current()->daemon = daemon;
	return argv + 1;
}

void daemon_usage_error(const char *fmt, ...)
{
	model_fail("usage error: %s", fmt);
}

void loop_watch(struct loop *loop, struct watch *watch, int fd, void (*ready)(struct watch *watch))
{
	*watch = (struct watch){ .fd = fd, .ready = ready };
	fd_to_file(process_current(), fd)->watch = watch;
}

static void on_signal(struct watch *watch)
{
	struct signalfd_siginfo info;

	if (__wrap_read(watch->fd, &info, sizeof(info)) == sizeof(info))
		process_current()->daemon->terminate(info.ssi_signo);
}

struct loop *daemon_start(void)
{
	struct process *process = process_current();

	loop_watch(NULL, xcalloc(1, sizeof(struct watch)), process_install_fd(&process->signals),
		   on_signal);
	return NULL;
}

/* Like sd-event, lets the ready files take turns. Returns FILES_MAX if none is ready. */
static unsigned int next_ready_file(const struct process *process)
{
	for (unsigned int i = 1; i <= FILES_MAX; i++) {
		unsigned int at = (process->last_ready + i) % FILES_MAX;
		const struct sim_file *file = process->files[at];

		if (file && file->watch && file->queue)
			return at;
	}
	return FILES_MAX;
}

static bool any_file_is_ready(const void *process)
{
	return next_ready_file(process) < FILES_MAX;
}

int daemon_run(void)
{
	struct process *process = process_current();

	for (;;) {
		int ms = process->daemon->work();

		task_await(any_file_is_ready, process, ms < 0 ? FOREVER : ms * MS);
		if (!any_file_is_ready(process))
			continue;
		process->last_ready = next_ready_file(process);

		struct watch *watch = process->files[process->last_ready]->watch;

		if (watch->ready)
			watch->ready(watch);
	}
}

void daemon_stop(int status)
{
	process_exit(process_current(), status);
}

void log_text(int priority, const char *fmt, ...)
{
	struct process *process = process_current();
	va_list args;

	va_start(args, fmt);
	vsnprintf(process->last_log, sizeof(process->last_log), fmt, args);
	va_end(args);
	model_log("node %u: %s: %s", process->node->nodeid, process->argv[0], process->last_log);
}

void daemon_ready(void) { }
void daemon_set_status(const char *fmt, ...) { }
