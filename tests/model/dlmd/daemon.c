// SPDX-License-Identifier: GPL-2.0-only
/*
 * The simulated vcs-dlmd process: its service manager, the handover to a new executable, and the
 * system calls that only this daemon makes.
 */
#include <libvcs.h>
#include <linux/netlink.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "vcs-dlmd/handover.h"
#include "dlmd.h"

#define TRY_NS		(3 * SECOND)

struct node *current_node(void)
{
	return &nodes[process_current()->node->nodeid - 1];
}

/*
 * Restarts vcs-dlmd after one second. The new daemon exits with an error if the old daemon left
 * lockspaces behind, so tolerate that exit.
 */
static void restart_daemon(void *arg)
{
	struct node *node = arg;

	task_sleep(SECOND);
	daemon_start(node);
	node->daemon->may_fail = true;
}

static void handle_daemon_exit(struct process *process)
{
	struct node *node = &nodes[process->node->nodeid - 1];

	if (process->status == 1 && !process->may_fail && !node->host->isolated &&
	    !strstr(process->last_log, "GFS2 has withdrawn"))
		model_fail("node %u: vcs-dlmd failed: %s", node->nodeid, process->last_log);
	node_log(node, "vcs-dlmd exited with status %d", process->status);
	node->daemon = NULL;
	/*
	 * Do not restart a daemon that exited because its predecessor had left a lockspace in use:
	 * the core is about to reboot the node.
	 */
	if (!strstr(process->last_log, "exited with this lockspace in use"))
		task_spawn(&node->host->tasks, restart_daemon, node);
}

void daemon_start(struct node *node)
{
	node->daemon = process_start(node->host, (char *[]){ "vcs-dlmd", "-f", CLUSTER, NULL },
				     handle_daemon_exit);
}

/* Handover */

static bool process_has_exited(const void *process)
{
	return ((const struct process *)process)->exited;
}

static struct process *spawn_with_handover(char *option, struct handover *h)
{
	char fd[16];

	snprintf(fd, sizeof(fd), "%d", dup(fileno(h->file)));
	return process_start(process_current()->node,
			     (char *[]){ "vcs-dlmd", "-f", option, fd, CLUSTER, NULL }, NULL);
}

void __wrap_handover_exec(struct handover *h, const char *cluster, const int *fds, size_t nr_fds)
{
	struct process *old = process_current(), *candidate;
	struct node *node = current_node();

	fflush(h->file);
	candidate = spawn_with_handover("--try", h);
	if (!task_await(process_has_exited, candidate, TRY_NS) || candidate->status || h->failed)
		model_fail("node %u: a new vcs-dlmd cannot read the handover state", node->nodeid);
	if (!node->exec_ns && random_chance(200)) {
		node_log(node, "exec() fails, and the old vcs-dlmd continues");
		fclose(h->file);
		return;
	}
	node_log(node, "a new vcs-dlmd takes over");
	model_cover("handover", 1);
	node->daemon = spawn_with_handover("--state", h);
	node->daemon->on_exit = handle_daemon_exit;
	node->daemon->exec_ns = node->exec_ns ?: random_chance(300) ? random_below(SECOND) : 0;
	for (; nr_fds; nr_fds--, fds++) {
		node->daemon->files[*fds - FIRST_FD] = old->files[*fds - FIRST_FD];
		old->files[*fds - FIRST_FD] = NULL;
	}
	old->on_exit = NULL;
	process_exit(old, 0);
}

/*
 * Once a daemon has cleared its listener's waiting_for text, it may tell its peers that all
 * journals are replayed. GFS2 must therefore be unblocked by the time the text is cleared
 * (safety.rst, S9).
 */
int __wrap_libvcs_listener_set_waiting_for(struct vcs_listener *listener, const char *what)
{
	struct node *node = current_node();
	const struct gfs2 *fs;

	if (libvcs_group_state("dlm").handle == listener)
		snprintf(node->fault, sizeof(node->fault), "%s", what);
	for (fs = node->gfs2; fs < node->gfs2 + LOCKSPACES; fs++) {
		struct group_state state = lockspace_group_state(fs->number);

		if (!*what && state.handle == listener && state.running &&
		    fs->state == MOUNTED && fs->blocked)
			model_fail("node %u: waiting_for of %s cleared while GFS2 is blocked",
				   node->nodeid, ls_names[fs->number]);
	}
	return vcs_listener_set_waiting_for(listener, what);
}

struct group_state lockspace_group_state(unsigned int ls_index)
{
	char name[VCS_LISTENER_NAME_MAX + 1];

	snprintf(name, sizeof(name), "dlm:%s", ls_names[ls_index]);
	return libvcs_group_state(name);
}

/* Devices and uevents */

static int open_simulated_file(struct sim_file template)
{
	struct sim_file *file = xcalloc(1, sizeof(*file));

	*file = template;
	file->data = current_node();
	return process_install_fd(file);
}

static void release_dlm_monitor(struct sim_file *file)
{
	dlm_close_monitor(file->data);
}

int __wrap_open(const char *path, int flags, ...)
{
	task_random_delay();
	if (!strcmp(path, "/dev/dlm_plock"))
		return open_simulated_file((struct sim_file){
			.readable = plock_dev_readable, .read = plock_dev_read,
			.write = plock_dev_write,
		});
	current_node()->dlm.has_monitor = true;
	return open_simulated_file((struct sim_file){ .release = release_dlm_monitor });
}

int __wrap_eventfd(unsigned int count, int flags)
{
	return open_simulated_file((struct sim_file){ 0 });
}

/* The socket for "vcsctl lock list" is not simulated. */
int __wrap_socket(int domain, int type, int protocol)
{
	if (domain != AF_NETLINK)
		return -1;
	current_node()->uevents = xcalloc(1, sizeof(struct sim_file));
	return process_install_fd(current_node()->uevents);
}

void post_uevent(struct node *node, const char *fmt, ...)
{
	char text[128] = "";
	va_list args;

	va_start(args, fmt);
	vsnprintf(text, sizeof(text), fmt, args);
	va_end(args);
	if (node->uevents)
		file_queue_datagram(node->uevents, text, sizeof(text));
}

ssize_t __wrap_recvfrom(int fd, void *data, size_t len, int flags, struct sockaddr *from,
			socklen_t *from_len)
{
	return __wrap_read(fd, data, len);
}

int __wrap_fcntl(int fd, int command, ...)
{
	return 0;
}

int __wrap_setsockopt(int fd, int level, int name, const void *value, socklen_t len)
{
	return 0;
}

int __wrap_bind(int fd, const struct sockaddr *addr, socklen_t len)
{
	return 0;
}

/* Threads */

struct thread {
	void *(*run)(void *arg);
	void *arg;
};

static void run_thread(void *arg)
{
	const struct thread *thread = arg;

	task_random_delay();
	thread->run(thread->arg);
}

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *arg),
			  void *arg)
{
	struct thread *thread = xcalloc(1, sizeof(*thread));

	*thread = (struct thread){ run, arg };
	task_spawn(task_current_group(), run_thread, thread);
	return 0;
}

static bool mutex_is_unlocked(const void *locked)
{
	return !*(const int *)locked;
}

/* Use the first int of the mutex as the lock flag, which PTHREAD_MUTEX_INITIALIZER zeroes. */
int __wrap_pthread_mutex_lock(int *locked)
{
	if (random_chance(100))
		task_random_delay();
	while (*locked)
		task_await(mutex_is_unlocked, locked, FOREVER);
	*locked = 1;
	return 0;
}

int __wrap_pthread_mutex_unlock(int *locked)
{
	*locked = 0;
	return 0;
}
