// SPDX-License-Identifier: GPL-2.0-only
/*
 * Simulated processes: loading and exit, descriptors, the clock, and the
 * functions of tools/lib that would touch the real machine.
 */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/signalfd.h>
#include <systemd/sd-daemon.h>
#include <time.h>
#include <unistd.h>

#include "lib/sys/log.h"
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
	optind = 0;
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

/* For writes, each file acts as an eventfd. */
ssize_t __wrap_write(int fd, const void *data, size_t len)
{
	file_make_readable(fd_to_file(process_current(), fd));
	return len;
}

int __wrap_close(int fd)
{
	release_file(&process_current()->files[fd - FIRST_FD]);
	return 0;
}

struct poll_set {
	const struct process *process;
	struct pollfd *fds;
	nfds_t nr;
};

static bool any_fd_is_readable(const void *arg)
{
	const struct poll_set *set = arg;
	nfds_t i;

	for (i = 0; i < set->nr; i++)
		if (fd_is_readable(set->process, set->fds[i].fd))
			return true;
	return false;
}

int __wrap_poll(struct pollfd *fds, nfds_t nr, int ms)
{
	const struct poll_set set = { process_current(), fds, nr };
	int found = 0;
	nfds_t i;

	task_await(any_fd_is_readable, &set, ms < 0 ? FOREVER : ms * MS);
	for (i = 0; i < nr; i++) {
		fds[i].revents = fd_is_readable(set.process, fds[i].fd) ? POLLIN : 0;
		found += !!fds[i].revents;
	}
	return found;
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

int daemon_open_signalfd(bool hangup)
{
	return process_install_fd(&process_current()->signals);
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

void daemon_init(const char *name, bool foreground) { }
void notify_systemd_watchdog(uint64_t now_ms) { }
void daemon_protect_from_starvation(void) { }

/* libsystemd */

int sd_notify(int unset_environment, const char *state)
{
	return 0;
}

int sd_notifyf(int unset_environment, const char *format, ...)
{
	return 0;
}
