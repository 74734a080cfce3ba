/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Simulated processes that run the real main() of a daemon. The daemon is the
 * shared object MODEL.so; each process loads a copy, to have its own globals.
 * The linker redirects the daemon's system calls to the __wrap_*() functions.
 */
#ifndef _MODEL_PROCESS_H
#define _MODEL_PROCESS_H

#include <sys/types.h>

#include "cluster.h"

#define FIRST_FD	1000	/* lower numbers are real descriptors */
#define FILES_MAX	16

/* A simulated file. It acts as a datagram queue. */
struct sim_file {
	struct datagram *queue;
	void (*release)(struct sim_file *file);
	struct watch *watch;
};

struct process {
	struct task_group tasks;
	struct cluster_node *node;
	void *image;			/* for dlsym() */
	char *argv[6];
	struct sim_file *files[FILES_MAX];
	struct sim_file signals;
	const struct daemon *daemon;
	unsigned int last_ready;	/* index into @files */
	void (*on_exit)(struct process *process);
	bool exited;
	int status;
	bool may_fail;			/* exit status 1 is expected after a fault */
	char last_log[256];
};

/* @argv ends with NULL. @on_exit is optional, and not called at power-off. */
struct process *process_start(struct cluster_node *node, char *const *argv,
			      void (*on_exit)(struct process *process));
struct process *process_current(void);
void process_signal(struct process *process, int signo);
/* Closes the files of @process. Does not return if the caller is a task of @process. */
void process_exit(struct process *process, int status);
/* Returns a new descriptor of the current process for @file. */
int process_install_fd(struct sim_file *file);
int __wrap_close(int fd);
ssize_t __wrap_read(int fd, void *data, size_t len);

void file_queue_datagram(struct sim_file *file, const void *data, size_t len);
/* Makes @file readable by queuing an eventfd counter, unless data is already queued. */
void file_make_readable(struct sim_file *file);
void *xcalloc(size_t nr, size_t size);

/* libvcs.c */

/* Number of upcoming callback fetches that fail before they reach the core. */
extern uint32_t libvcs_nr_lost_requests;

/*
 * If @prefix is set, each new listener whose name begins with @prefix is rejected: the listener's
 * ended() callback is called with @error.
 */
extern struct libvcs_rejection {
	const char *prefix;
	int error;
} libvcs_rejection;

#endif /* _MODEL_PROCESS_H */
