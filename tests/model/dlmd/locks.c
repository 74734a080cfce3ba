// SPDX-License-Identifier: GPL-2.0-only
/*
 * Simulates programs that take POSIX locks, and /dev/dlm_plock as implemented in fs/dlm/plock.c of
 * Linux 6.1. This file also replaces tools/vcs-dlmd/procfs.c.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "vcs-dlmd/procfs.h"
#include "dlmd.h"

#define PROGRAMS	2	/* per filesystem and node */
#define FILES		2
#define BYTES		3

struct request {
	struct request *next;
	struct program *program;	/* the requester; NULL if no reply is expected */
	struct dlm_plock_info info;
	bool read;			/* the daemon has read the request */
	bool replied;
};

struct program {
	struct node *node;
	unsigned int ls_index;
	struct request *request;	/* the pending request, or NULL */
	bool has_lock;
	struct dlm_plock_info lock;
};

uint64_t locks_pause_ns;

static struct request *requests[NODES];
static struct program programs[NODES][LOCKSPACES][PROGRAMS];

#define for_each_program(program, node, ls_index)			\
	for ((program) = programs[(node)->nodeid - 1][ls_index];	\
	     (program) < programs[(node)->nodeid - 1][ls_index] + PROGRAMS; (program)++)

/* The device */

static struct request **node_request_queue(const struct node *node)
{
	return &requests[node->nodeid - 1];
}

bool plock_dev_readable(const struct sim_file *device)
{
	const struct request *request = *node_request_queue(device->data);

	while (request && request->read)
		request = request->next;
	return request;
}

static void enqueue_request(struct node *node, struct request *request)
{
	struct request **pos = node_request_queue(node);

	request->info.version[0] = DLM_PLOCK_VERSION_MAJOR;
	request->info.version[1] = DLM_PLOCK_VERSION_MINOR;
	request->info.version[2] = DLM_PLOCK_VERSION_PATCH;
	while (*pos)
		pos = &(*pos)->next;
	*pos = request;
}

static void dequeue_request(struct node *node, const struct request *request)
{
	struct request **pos = node_request_queue(node);

	while (*pos && *pos != request)
		pos = &(*pos)->next;
	if (*pos)
		*pos = request->next;
}

ssize_t plock_dev_read(struct sim_file *device, void *info)
{
	struct node *node = device->data;
	struct request *request = *node_request_queue(node);

	while (request->read)
		request = request->next;
	memcpy(info, &request->info, sizeof(request->info));
	request->read = true;
	if (!request->program) {
		dequeue_request(node, request);
		free(request);
	}
	return sizeof(struct dlm_plock_info);
}

static bool locks_conflict(const struct dlm_plock_info *a, const struct dlm_plock_info *b)
{
	return a->number == b->number && a->start <= b->end && b->start <= a->end &&
	       (a->ex || b->ex);
}

static void check_plock_conflicts(const struct program *program, const struct dlm_plock_info *lock)
{
	const struct program *other;
	const struct node *node;

	for_each_node(node)
		for_each_program(other, node, program->ls_index)
			if (node->host->on && other != program && other->has_lock &&
			    locks_conflict(&other->lock, lock))
				model_fail("a POSIX lock has two owners: nodes %u and %u",
					   node->nodeid, program->node->nodeid);
}

/* A reply to a blocking request is matched by its fields. Other replies are matched in order. */
static bool reply_matches(const struct dlm_plock_info *info, const struct request *request)
{
	const struct dlm_plock_info *pending = &request->info;

	return request->read && pending->fsid == info->fsid && pending->wait == info->wait &&
	       (!info->wait ||
		(pending->number == info->number && pending->owner == info->owner &&
		 pending->pid == info->pid && pending->start == info->start &&
		 pending->end == info->end && pending->ex == info->ex));
}

void plock_dev_write(struct sim_file *device, const void *data)
{
	const struct dlm_plock_info *info = data;
	struct node *node = device->data;
	struct request *request = *node_request_queue(node);

	while (request && !reply_matches(info, request))
		request = request->next;
	if (!request)
		return;
	if (request->info.number != info->number || request->info.owner != info->owner ||
	    request->info.optype != info->optype)
		model_fail("node %u: a POSIX lock reply matches the wrong request", node->nodeid);
	if (!info->rv && info->optype == DLM_PLOCK_OP_LOCK) {
		check_plock_conflicts(request->program, info);
		request->program->has_lock = true;
		request->program->lock = *info;
		node->gfs2[request->program->ls_index].locks++;
	}
	request->info.rv = info->rv;
	request->replied = true;
	dequeue_request(node, request);
}

/* The programs */

/*
 * Reports an empty lock list. Each lock request in the model comes from a new process, so a waiting
 * process never holds another lock.
 */
bool proc_walk_locks(dev_t device, uint64_t until_ms,
		     void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	return true;
}

bool kernel_reports_kill_as_close(void)
{
	return true;
}

uid_t proc_get_uid(unsigned int pid)
{
	return pid % 3;
}

static bool request_has_reply(const void *arg)
{
	return ((const struct request *)arg)->replied;
}

/* Closing a file releases all of the owner's locks on that file. The kernel expects no reply. */
static void close_file(struct program *program, const struct dlm_plock_info *lock)
{
	struct request *request = xcalloc(1, sizeof(*request));

	program->has_lock = false;
	request->info = *lock;
	request->info.optype = DLM_PLOCK_OP_UNLOCK;
	request->info.flags = DLM_PLOCK_FL_CLOSE;
	request->info.wait = 0;
	request->info.start = 0;
	request->info.end = INT64_MAX;
	enqueue_request(program->node, request);
}

/* Returns false if the program was killed while it waited. */
static bool send_request(struct program *program, const struct dlm_plock_info *info)
{
	struct request *request = xcalloc(1, sizeof(*request));
	bool replied;

	request->info = *info;
	request->program = program;
	program->request = request;
	enqueue_request(program->node, request);
	replied = task_await(request_has_reply, request, info->wait && random_chance(100) ?
			 random_below(SECOND) : FOREVER) || request->replied;
	program->request = NULL;
	if (!replied) {
		dequeue_request(program->node, request);
		close_file(program, info);
	}
	free(request);
	return replied;
}

static void run_locking_program(void *arg)
{
	static uint32_t last_pid;
	struct program *program = arg;
	struct dlm_plock_info info = {
		.fsid = program->node->dlm.lockspaces[program->ls_index].id,
		/* As with real kernel addresses, owner values repeat across nodes. */
		.owner = 1 + (program - &programs[program->node->nodeid - 1][program->ls_index][0]),
	};

	for (;;) {
		task_sleep(random_below(locks_pause_ns));
		info.optype = DLM_PLOCK_OP_LOCK;
		info.pid = ++last_pid;
		info.ex = random_chance(500);
		info.wait = random_chance(800);
		info.number = random_below(FILES);
		info.start = random_below(BYTES);
		info.end = info.start + random_below(BYTES);
		if (!send_request(program, &info) || !program->has_lock)
			continue;
		task_sleep(random_below(300 * MS));
		if (random_chance(300)) {
			close_file(program, &info);
			continue;
		}
		program->has_lock = false;
		info.optype = DLM_PLOCK_OP_UNLOCK;
		info.wait = 0;
		send_request(program, &info);
	}
}

void lock_programs_start(struct node *node, unsigned int ls_index, struct task_group *tasks)
{
	struct program *program;

	for_each_program(program, node, ls_index) {
		*program = (struct program){ .node = node, .ls_index = ls_index };
		task_spawn(tasks, run_locking_program, program);
	}
}

void lock_programs_stop(struct node *node, unsigned int ls_index, bool closes)
{
	struct program *program;

	for_each_program(program, node, ls_index) {
		if (program->request)
			dequeue_request(node, program->request);
		if (closes && program->request)
			close_file(program, &program->request->info);
		else if (closes && program->has_lock)
			close_file(program, &program->lock);
		program->has_lock = false;
		program->request = NULL;
	}
}

/* Discards the locks and pending requests of a node that was powered off. */
void discard_node_plocks(struct node *node)
{
	unsigned int ls_index;

	for (ls_index = 0; ls_index < LOCKSPACES; ls_index++)
		lock_programs_stop(node, ls_index, false);
	*node_request_queue(node) = NULL;
}
