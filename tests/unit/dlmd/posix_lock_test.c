// SPDX-License-Identifier: GPL-2.0-only
/*
 * POSIX locks of three nodes, beside a model of what their kernels do with them: processes with
 * threads lock, wait, unlock, close the file and are killed, while messages are on their way,
 * rounds begin and daemons are replaced. No two of them have one lock, nobody waits for nothing,
 * and nothing is left of the dead.
 */
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "vcs-dlmd/errors.h"
#include "vcs-dlmd/plock_sync.h"
#include "vcs-dlmd/procfs.h"
#include "test.h"

#define NODES		3
#define PROCESSES	3	/* of each node */
#define THREADS		3	/* of each process */
#define BYTES		8	/* of the one file */
#define OPS		(PROCESSES * THREADS * 2)
#define MESSAGES	4096
#define IN_FLIGHT	8

#define WORLDS		300
#define STEPS		1500

struct thread {
	bool waiters;			/* for the answer to @request */
	bool answered;
	int complete;
	bool cancels;			/* and for the answer to that */
	bool doubtful[BYTES];		/* another thread gives them up at the same time */
	struct dlm_plock_info request;
};

struct process {
	bool killed;
	int pid;			/* its owner of locks has the same number */
	unsigned char has[BYTES];	/* as the VFS knows it: 0 no lock, 1 shared, 2 exclusive */
	bool doubtful[BYTES];		/* it cannot know whether it has them, */
	bool raced;			/* and has had such bytes: the VFS may have more */
	struct thread threads[THREADS];
};

/* What the kernel has asked, and was not answered. */
struct op {
	struct thread *thread;
	struct dlm_plock_info info;
};

static struct node {
	struct plock_sync posix;
	bool old;			/* its kernel is from before Linux 6.6 */
	struct process processes[PROCESSES];
	struct op ops[OPS];
	size_t nr_ops;
	size_t delivered;		/* messages */
	size_t in_flight;
} nodes[NODES];

static struct message {
	size_t from;
	uint64_t recovery_seq;		/* 0: it comes between two of them */
	size_t len;
	unsigned char data[1024];
} messages[MESSAGES];

static size_t nr_messages;
static uint64_t round_now;
static bool in_round;
static bool settled;			/* nothing is on its way */
static unsigned int per_user = 2;	/* so many pids in a row are of one user */
static bool unreadable;			/* /proc/locks; */
static unsigned int misreads;		/* so many reads have no line of it, */
static unsigned int repeats;		/* or have each one twice */
static uint64_t last_owner;		/* of a request, */
static struct node *last_node;		/* and its node */
static int last_pid, kernel;		/* @kernel: its end of /dev/dlm_plock */

/* What the daemon is linked to */

_Noreturn void fatal_error(const char *space, const char *why)
{
	printf("%s: %s\n", space, why);
	abort();
}

static struct node *node_of(const struct vcs_group *group)
{
	return (struct node *)group;
}

int vcs_group_send(struct vcs_group *group, uint64_t round, const void *data,
		   size_t len)
{
	struct node *node = node_of(group);
	struct message *message = &messages[nr_messages];
	static unsigned int calls;

	if (round && round != round_now)
		return -ESTALE;
	if (round && !(++calls % 3))
		return -ENOBUFS;
	/* Of those that come between two rounds, eight may be on their way. */
	if (!round && (in_round || node->in_flight == IN_FLIGHT))
		return -EAGAIN;
	assert_in_range(nr_messages, 0, MESSAGES - 1);
	assert_in_range(len, 1, VCS_GROUP_MESSAGE_MAX);
	*message = (struct message){ .from = node - nodes, .recovery_seq = round, .len = len };
	memcpy(message->data, data, len);
	nr_messages++;
	node->in_flight += !round;
	return 0;
}

static struct process *find_process(int pid)
{
	size_t i;

	for (i = 0; i < NODES * PROCESSES; i++)
		if (nodes[i / PROCESSES].processes[i % PROCESSES].pid == pid)
			return &nodes[i / PROCESSES].processes[i % PROCESSES];
	return NULL;
}

/* As the daemon knows it, if threads of another owner have raced: gfs2.rst names that limit. */
static int listed(const struct node *node, const struct process *process, uint64_t byte)
{
	struct dlm_plock_info range = { .owner = process->pid, .start = byte, .end = byte };
	const struct dlm_plock_info *held = plock_table_find_owned(&node->posix.own, &range);

	if (byte == BYTES)
		return 0;
	if (!process->raced || range.owner == last_owner)
		return process->has[byte];
	return held ? 1 + held->ex : 0;
}

/* Bytes in a row that a process has in one mode are one lock. */
static void list_locks(const struct node *node, const struct process *process,
		       void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	struct dlm_plock_info lock = { 0 };
	int has;

	for (; lock.end < BYTES; lock.end++) {
		has = listed(node, process, lock.end);
		if (has == listed(node, process, lock.end + 1))
			continue;
		lock.ex = has == 2;
		if (has)
			fn(&lock, arg);
		lock.start = lock.end + 1;
	}
}

bool proc_walk_locks(dev_t device, uint64_t until_ms,
		     void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	const struct node *node = &nodes[device - 1];
	bool whole = !unreadable || misreads;
	size_t i;

	assert_in_range(device, 1, NODES);
	for (i = 0; i < (misreads ? 0 : repeats ? 2 : 1) * PROCESSES; i++)
		list_locks(node, &node->processes[i % PROCESSES], fn, arg);
	misreads -= !!misreads;
	repeats -= !!repeats;
	return whole;
}

bool kernel_reports_kill_as_close(void)
{
	return last_node->old;
}

uid_t proc_get_uid(unsigned int pid)
{
	return pid / per_user;
}

static struct plock_sync *find_posix(uint32_t id)
{
	return &nodes[id].posix;
}

/* The kernel's side */

/* The daemon hears it at once. */
static void ask(struct node *node, struct thread *thread,
		const struct dlm_plock_info *info)
{
	struct dlm_plock_info asked = *info;

	asked.fsid = node - nodes;
	last_owner = info->owner;
	last_node = node;
	if (thread) {
		assert_in_range(node->nr_ops, 0, OPS - 1);
		node->ops[node->nr_ops++] = (struct op){ thread, asked };
	}
	assert_int_equal(write(kernel, &asked, sizeof(asked)), sizeof(asked));
	plock_sync_read_device(find_posix);
}

static void forget_op(struct node *node, struct op *op)
{
	node->nr_ops--;
	memmove(op, op + 1, (char *)&node->ops[node->nr_ops] - (char *)op);
}

/* As dev_write() in fs/dlm/plock.c finds it. */
static struct op *find_op(struct node *node, const struct dlm_plock_info *answer)
{
	struct op *op;

	for (op = node->ops; op < node->ops + node->nr_ops; op++) {
		if (!answer->wait && !op->info.wait)
			break;
		if (answer->wait && op->info.wait &&
		    op->info.owner == answer->owner &&
		    op->info.pid == answer->pid &&
		    op->info.start == answer->start &&
		    op->info.end == answer->end && op->info.ex == answer->ex)
			break;
	}
	if (op == node->ops + node->nr_ops)
		return NULL;
	assert_int_equal(op->info.optype, answer->optype);
	assert_int_equal(op->info.owner, answer->owner);
	return op;
}

/*
 * One of its threads has asked for less. It may have been granted, and the kernel not know it yet.
 */
static bool asks_for_less(const struct process *process, uint64_t byte)
{
	const struct thread *thread;

	for (thread = process->threads; thread < process->threads + THREADS; thread++)
		if (thread->waiters && !thread->request.ex &&
		    thread->request.optype == DLM_PLOCK_OP_LOCK &&
		    thread->request.start <= byte && byte <= thread->request.end)
			return true;
	return false;
}

/* What others have to respect. */
static int holds(const struct process *process, uint64_t byte)
{
	if (settled)
		return process->has[byte];
	/* A thread that is killed as it gets a lock gives up what the process has. */
	if (process->killed || process->doubtful[byte])
		return 0;
	return process->has[byte] == 2 && asks_for_less(process, byte) ?
	       1 : process->has[byte];
}

static bool conflicts(const struct process *process, uint64_t byte, int has)
{
	size_t i;

	for (i = 0; i < NODES * PROCESSES; i++) {
		const struct process *other =
			&nodes[i / PROCESSES].processes[i % PROCESSES];

		if (other != process && holds(other, byte) &&
		    holds(other, byte) + has > 2)
			return true;
	}
	return false;
}

static struct process *owner_of(const struct dlm_plock_info *info)
{
	return find_process(info->owner);
}

static void got(const struct thread *thread, const struct dlm_plock_info *info)
{
	struct process *process = owner_of(info);
	uint64_t byte;

	for (byte = info->start; byte <= info->end; byte++) {
		process->has[byte] = 1 + info->ex;
		process->doubtful[byte] = thread->doubtful[byte];
		process->raced |= thread->doubtful[byte];
		assert_false(conflicts(process, byte, holds(process, byte)));
	}
}

static void on_cancelled(struct node *node, struct thread *thread, int rv)
{
	struct op *op = node->ops;

	thread->cancels = false;
	if (rv) {
		assert_int_equal(rv, -ENOENT);
		thread->waiters = !thread->answered;
		return;
	}
	thread->waiters = false;
	/* To the kernel that is the same. */
	if (thread->answered && thread->complete == -EINTR)
		return;
	assert_false(thread->answered);
	while (op->thread != thread)
		op++;
	forget_op(node, op);
}

static void hear_answers(void)
{
	struct dlm_plock_info answer;

	while (read(kernel, &answer, sizeof(answer)) == sizeof(answer)) {
		struct node *node = &nodes[answer.fsid];
		struct op *op = find_op(node, &answer);
		struct thread *thread;

		if (!op)
			continue;
		thread = op->thread;
		forget_op(node, op);
		if (answer.optype == PLOCK_CANCEL) {
			on_cancelled(node, thread, answer.rv);
			continue;
		}
		/* Though another thread closes the file, one that waits gets the lock. */
		if (answer.wait && !owner_of(&answer)->killed &&
		    !owner_of(&answer)->raced)
			assert_int_equal(answer.rv, 0);
		if (answer.optype == DLM_PLOCK_OP_LOCK && !answer.rv &&
		    !answer.number)
			got(thread, &answer);
		thread->answered = true;
		thread->complete = answer.rv;
		thread->waiters = thread->cancels;
	}
}

static bool let_go(struct process *process, uint64_t start, uint64_t end,
		   bool closes)
{
	struct thread *thread = process->threads;
	bool had = false;

	for (; start <= end; start++) {
		had |= process->has[start];
		process->has[start] = 0;
		for (thread = process->threads;
		     thread < process->threads + THREADS; thread++)
			thread->doubtful[start] |= !closes || !thread->request.wait;
	}
	return had;
}

static struct dlm_plock_info closes(const struct process *process)
{
	return (struct dlm_plock_info){
		.optype = DLM_PLOCK_OP_UNLOCK, .flags = DLM_PLOCK_FL_CLOSE,
		.pid = process->pid, .owner = process->pid, .end = INT64_MAX,
	};
}

static void close_file(struct node *node, struct process *process)
{
	struct dlm_plock_info info = closes(process);

	if (let_go(process, 0, BYTES - 1, true))
		ask(node, NULL, &info);
}

static void act(struct node *node, struct process *process,
		struct thread *thread)
{
	struct dlm_plock_info info = {
		.optype = 1 + random() % 3, .ex = random() % 2,
		.pid = process->pid, .owner = process->pid,
		.start = random() % BYTES,
	};

	info.end = info.start + random() % (BYTES - info.start);
	if (info.optype == DLM_PLOCK_OP_GET && random() % 2)
		return close_file(node, process);
	if (info.optype == DLM_PLOCK_OP_LOCK)
		info.wait = random() % 2;
	if (info.optype == DLM_PLOCK_OP_UNLOCK &&
	    !let_go(process, info.start, info.end, false))
		return;
	*thread = (struct thread){ .waiters = true, .request = info };
	ask(node, thread, &info);
}

/* A signal comes to one that waits for a lock. */
static void interrupt(struct node *node, struct process *process,
		      struct thread *thread)
{
	struct dlm_plock_info info = thread->request;
	struct op *op = node->ops;

	if (!thread->waiters || !info.wait || thread->cancels)
		return;
	if (!node->old) {
		thread->cancels = true;
		info.optype = PLOCK_CANCEL;
		info.wait = 0;
		return ask(node, thread, &info);
	}
	if (!process->killed)
		return;
	while (op->thread != thread)
		op++;
	forget_op(node, op);
	thread->waiters = false;
	info = closes(process);
	ask(node, NULL, &info);
}

static void run_process(struct node *node, struct process *process)
{
	struct thread *thread = &process->threads[random() % THREADS];
	int i;

	if (process->killed) {
		for (i = 0; i < THREADS; i++)
			if (process->threads[i].waiters)
				return interrupt(node, process, &process->threads[i]);
		close_file(node, process);
		*process = (struct process){ .pid = ++last_pid };
	} else if (!thread->waiters) {
		act(node, process, thread);
	} else if (!(random() % 8)) {
		interrupt(node, process, thread);
	} else if (!(random() % 32)) {
		process->killed = true;
	}
}

/* The group */

static void deliver(struct node *node)
{
	const struct message *message = &messages[node->delivered];

	if (node->delivered == nr_messages)
		return;
	node->delivered++;
	if (message->from == (size_t)(node - nodes))
		node->in_flight -= !message->recovery_seq;
	if (!message->recovery_seq || message->recovery_seq == round_now)
		plock_sync_receive(&node->posix, message->data, message->len);
}

static bool is_quiet(void)
{
	size_t i;

	for (i = 0; i < NODES; i++)
		if (nodes[i].delivered < nr_messages || nodes[i].posix.ops.unsent)
			return false;
	return true;
}

static void serve(struct node *node)
{
	plock_sync_send(&node->posix);
	deliver(node);
	hear_answers();
}

static void begin_round(void)
{
	struct vcs_group_change change = { .nr_members = NODES };
	size_t heard = 0, i;

	/* All have heard the same; what else is on its way comes later, in vain. */
	for (i = 0; i < NODES; i++)
		if (nodes[i].delivered > heard)
			heard = nodes[i].delivered;
	for (i = 0; i < NODES; i++)
		while (nodes[i].delivered < heard)
			deliver(&nodes[i]);
	hear_answers();
	change.recovery_seq = ++round_now;
	in_round = true;
	for (i = 0; i < NODES; i++) {
		change.local = i + 1;
		plock_sync_start_recovery(&nodes[i].posix, &change);
	}
	for (i = 0; i < NODES; i++)
		while (!plock_sync_state_sent(&nodes[i].posix))
			serve(&nodes[i]);
	for (i = 0; i < NODES; i++)
		while (nodes[i].delivered < nr_messages)
			deliver(&nodes[i]);
	in_round = false;
}

static void replace_daemon(struct node *node)
{
	struct handover h;

	assert_true(handover_open_save(&h));
	plock_sync_transfer(&node->posix, &h);
	fflush(h.file);
	plock_table_clear(&node->posix.all);
	plock_table_clear(&node->posix.own);
	while (node->posix.ops.nr)
		op_queue_remove(&node->posix.ops, TAILQ_FIRST(&node->posix.ops.all));
	free(node->posix.snapshot);
	plock_sync_init(&node->posix, "test");
	node->posix.group = (struct vcs_group *)node;
	handover_open_load(&h, fileno(h.file));
	plock_sync_transfer(&node->posix, &h);
	assert_true(handover_is_complete(&h));
	fclose(h.file);
	begin_round();
}

static void start_world(int seed)
{
	size_t i, j;

	srandom(seed);
	nr_messages = 0;
	memset(nodes, 0, sizeof(nodes));
	for (i = 0; i < NODES; i++) {
		nodes[i].old = !seed || random() % 2;
		plock_sync_init(&nodes[i].posix, "test");
		nodes[i].posix.group = (struct vcs_group *)&nodes[i];
		nodes[i].posix.device = i + 1;
		for (j = 0; j < PROCESSES; j++)
			nodes[i].processes[j].pid = ++last_pid;
	}
	begin_round();
}

static void settle(void)
{
	size_t i;

	do {
		for (i = 0; i < NODES; i++)
			serve(&nodes[i]);
	} while (!is_quiet());
	nr_messages = 0;
	for (i = 0; i < NODES; i++)
		nodes[i].delivered = 0;
}

/* Those that are killed, or all of them. */
static void bury(bool all)
{
	size_t i;

	for (i = 0; i < NODES * PROCESSES; i++) {
		struct node *node = &nodes[i / PROCESSES];
		struct process *process = &node->processes[i % PROCESSES];
		int pid = process->pid;

		process->killed |= all;
		while (process->killed && process->pid == pid) {
			run_process(node, process);
			settle();
		}
	}
}

/* Whoever waits has somebody to wait for. */
static void check_waits(void)
{
	size_t i, j;

	for (i = 0; i < NODES * PROCESSES; i++) {
		const struct process *process =
			&nodes[i / PROCESSES].processes[i % PROCESSES];

		for (j = 0; j < THREADS; j++) {
			const struct dlm_plock_info *info = &process->threads[j].request;
			uint64_t byte = info->start;

			if (!process->threads[j].waiters)
				continue;
			assert_true(info->wait);
			while (byte <= info->end && !conflicts(process, byte, 1 + info->ex))
				byte++;
			assert_in_range(byte, info->start, info->end);
		}
	}
}

static void end_world(void)
{
	size_t i;

	settle();
	bury(false);
	settled = true;
	check_waits();
	settled = false;
	bury(true);
	for (i = 0; i < NODES; i++) {
		assert_int_equal(nodes[i].posix.own.nr_held, 0);
		assert_int_equal(nodes[i].posix.ops.nr, 0);
		assert_null(nodes[i].posix.all.files);
		assert_null(nodes[i].posix.accounts.owners);
		assert_null(nodes[i].posix.accounts.users);
		plock_sync_destroy(&nodes[i].posix);
	}
}

static void kernels_test(void **state)
{
	int seed, step;

	for (seed = 0; seed < WORLDS; seed++) {
		start_world(seed);
		for (step = 0; step < STEPS; step++) {
			struct node *node = &nodes[random() % NODES];
			int dice = random() % 1000;

			if (dice < 300)
				run_process(node, &node->processes[random() % PROCESSES]);
			else if (dice < 997)
				serve(node);
			else if (dice < 999)
				begin_round();
			else
				replace_daemon(node);
		}
		end_world();
	}
}

static int killed;

int __wrap_kill(pid_t pid, int signal)
{
	assert_int_equal(signal, SIGKILL);
	killed = pid;
	return 0;
}

/*
 * A thread is killed as it waits, and its owner lives on: another thread has called execve(), or
 * the lock is that of an open file. Early: the others grant the lock before they hear of that.
 */
static void kill_waiting_thread(bool early)
{
	struct process *owner = nodes[0].processes, *holder = nodes[1].processes;
	struct dlm_plock_info info = {
		.optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .start = 1, .end = 1,
		.pid = holder->pid, .owner = holder->pid,
	};

	ask(&nodes[1], holder->threads, &info);
	settle();
	info.pid = owner->pid;
	info.owner = owner->pid;
	ask(&nodes[0], owner->threads, &info);
	ask(&nodes[0], owner->threads + 2, &info);
	info.start = 0;
	info.end = 0;
	ask(&nodes[0], owner->threads + 1, &info);
	settle();
	if (early) {
		close_file(&nodes[1], holder);
		plock_sync_send(&nodes[1].posix);
	}
	forget_op(&nodes[0], nodes[0].ops);
	forget_op(&nodes[0], nodes[0].ops);
	info = closes(owner);
	/* Once for each thread. */
	ask(&nodes[0], NULL, &info);
	ask(&nodes[0], NULL, &info);
	settle();
	close_file(&nodes[1], holder);
	settle();

	info.nodeid = 1;
	info.end = 0;
	assert_true(plock_table_find_owned(&nodes[2].posix.all, &info));
	info.start = 1;
	info.end = 1;
	assert_false(plock_table_find_owned(&nodes[2].posix.all, &info));
	assert_int_equal(nodes[0].posix.own.nr_held, 1);
	assert_int_equal(nodes[0].posix.ops.nr, 0);

	/* The next one is a close: nobody has to read the list for that. */
	unreadable = true;
	close_file(&nodes[0], owner);
	unreadable = false;
	assert_int_equal(nodes[0].posix.own.nr_held, 0);
}

/* Of two processes with one open file, one is killed as it waits while the other one tries. */
static void other_process_tries(size_t threads)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info = { .optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .end = 1 };
	size_t i;

	start_world(0);
	info.pid = owner->pid;
	info.owner = owner->pid;
	for (i = 0; i < threads; i++)
		ask(&nodes[0], NULL, &info);
	info.pid++;
	info.wait = 0;
	ask(&nodes[0], owner->threads, &info);
	info = closes(owner);
	for (i = 0; i < threads; i++)
		ask(&nodes[0], NULL, &info);
	settle();
	assert_true(owner->has[0]);
	assert_int_equal(nodes[1].posix.all.nr_held, 1);
}

/* The other process has its lock before the kernel tells of the second thread. */
static void other_process_is_faster(bool reloaded)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info = { .optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .end = 1 };
	struct dlm_plock_info killed;

	start_world(0);
	info.pid = owner->pid;
	info.owner = owner->pid;
	killed = closes(owner);
	ask(&nodes[0], NULL, &info);
	ask(&nodes[0], NULL, &info);
	ask(&nodes[0], NULL, &killed);
	info.pid++;
	info.wait = 0;
	ask(&nodes[0], owner->threads, &info);
	settle();
	if (reloaded)
		replace_daemon(&nodes[0]);
	ask(&nodes[0], NULL, &killed);
	settle();
	assert_true(owner->has[0]);
	assert_int_equal(nodes[1].posix.all.nr_held, 1);
}

static void take(struct node *node, struct process *process, struct thread *thread, bool ex,
		 uint64_t byte)
{
	struct dlm_plock_info info = {
		.optype = DLM_PLOCK_OP_LOCK, .ex = ex, .wait = 1, .start = byte, .end = byte,
		.pid = process->pid, .owner = process->pid,
	};

	ask(node, thread, &info);
	settle();
}

/* The kernel tells late of two more threads. Others close files meanwhile, or are killed too. */
static void late_words_test(void **state)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info = {
		.optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .start = 7, .end = 7,
	};
	struct dlm_plock_info killed;
	int i;

	start_world(0);
	take(&nodes[1], nodes[1].processes, nodes[1].processes->threads, true, 7);
	take(&nodes[0], owner, owner->threads, true, 0);
	for (i = 0; i < 6; i++) {
		info.pid = owner[i % 2].pid;
		info.owner = info.pid;
		ask(&nodes[0], NULL, &info);
	}
	killed = closes(owner);
	ask(&nodes[0], NULL, &killed);
	info = closes(owner + 1);
	ask(&nodes[0], NULL, &info);
	info = killed;
	info.number++;
	ask(&nodes[0], NULL, &info);
	ask(&nodes[0], NULL, &killed);
	ask(&nodes[0], NULL, &killed);
	settle();
	assert_int_equal(nodes[0].posix.own.nr_held, 1);
}

static void other_process_tries_test(void **state)
{
	other_process_tries(1);
	other_process_tries(2);
	other_process_is_faster(false);
	other_process_is_faster(true);
}

static void owner_lives_on_test(void **state)
{
	start_world(0);
	kill_waiting_thread(false);
	start_world(0);
	kill_waiting_thread(true);
}

/*
 * Two owners read bytes 0 and 1. A thread of one waits for byte 7: it is killed, or its owner
 * closes the file. Returns how many locks the node has then.
 */
static size_t beside_a_reader(bool is_killed)
{
	struct process *owner = nodes[0].processes, *reader = owner + 1;
	struct dlm_plock_info info;
	uint64_t byte;

	start_world(0);
	take(&nodes[1], nodes[1].processes, nodes[1].processes->threads, true, 7);
	for (byte = 0; byte < 2; byte++) {
		take(&nodes[0], owner, owner->threads, false, byte);
		take(&nodes[0], reader, reader->threads, false, byte);
	}
	take(&nodes[0], owner, NULL, true, 7);
	info = closes(owner);
	if (!is_killed)
		let_go(owner, 0, BYTES - 1, true);
	ask(&nodes[0], NULL, &info);
	settle();
	return nodes[2].posix.all.nr_held - 1;
}

static void other_reader_test(void **state)
{
	assert_int_equal(beside_a_reader(true), 2);
	assert_int_equal(beside_a_reader(false), 1);
	misreads = 3;
	assert_int_equal(beside_a_reader(true), 2);
	repeats = 3;
	assert_int_equal(beside_a_reader(false), 1);
}

/* Another process of the owner is killed as it waits, before its request was read. */
static void unread_request_test(void **state)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info;

	start_world(0);
	take(&nodes[0], owner, owner->threads, true, 0);
	info = closes(owner);
	info.pid++;
	ask(&nodes[0], NULL, &info);
	settle();
	assert_int_equal(nodes[1].posix.all.nr_held, 1);

	/* Two reads miss the lock. The third one shows it, and is cut short. */
	misreads = 2;
	unreadable = true;
	ask(&nodes[0], NULL, &info);
	assert_int_equal(nodes[0].posix.own.nr_held, 1);

	let_go(owner, 0, BYTES - 1, true);
	ask(&nodes[0], NULL, &info);
	unreadable = false;
	assert_int_equal(nodes[0].posix.own.nr_held, 1);
	ask(&nodes[0], NULL, &info);
	settle();
	assert_int_equal(nodes[1].posix.all.nr_held, 0);
}

/* About a file that the model does not know. */
static int answer_to(struct process *process, int optype, uint64_t start,
		     uint64_t end)
{
	struct dlm_plock_info info = {
		.optype = optype, .number = 1, .pid = process->pid,
		.owner = process->pid, .start = start, .end = end,
	};

	ask(&nodes[0], process->threads, &info);
	settle();
	return process->threads[0].complete;
}

/* A user has many locks, and then no more; the others are not asked. */
static void limit_test(void **state)
{
	struct process *one = &nodes[0].processes[0], *other = one + 1;
	const struct plock_sync *posix = &nodes[0].posix;
	uint64_t byte = 0;

	per_user = UINT_MAX;
	start_world(0);
	while (!answer_to(one, DLM_PLOCK_OP_LOCK, byte, byte))
		byte += 2;
	assert_in_range(byte, 10000, 1000000);
	assert_int_equal(answer_to(one, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(answer_to(other, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(nodes[1].posix.all.nr_held, byte / 2);
	assert_int_equal(answer_to(one, DLM_PLOCK_OP_UNLOCK, 0, 0), 0);
	assert_int_equal(answer_to(one, DLM_PLOCK_OP_LOCK, 0, INT64_MAX), 0);
	assert_int_equal(nodes[1].posix.all.nr_held, 1);

	/* An unlock cannot fail. It makes two locks out of one: whose are too many? */
	per_user = 1;
	assert_int_equal(answer_to(other, DLM_PLOCK_OP_LOCK, 0, 9), 0);
	for (byte = 1; posix->own.nr_held <= 20000; byte += 2)
		assert_int_equal(answer_to(one, DLM_PLOCK_OP_UNLOCK, byte, byte), 0);
	assert_int_equal(answer_to(other, DLM_PLOCK_OP_UNLOCK, 5, 5), 0);
	assert_int_equal(killed, 0);
	assert_int_equal(answer_to(one, DLM_PLOCK_OP_UNLOCK, byte, byte), 0);
	assert_int_equal(killed, one->pid);
}

/* One user takes nothing from another one, also after a handover. But the node has a limit. */
static void users_test(void **state)
{
	struct process *process = nodes[0].processes;
	uint64_t byte = 0;
	int user;

	per_user = 1;
	start_world(0);
	for (user = 1; user <= 3; user++, process++) {
		while (!answer_to(process, DLM_PLOCK_OP_LOCK, byte, byte))
			byte += 2;
		assert_int_equal(nodes[0].posix.own.nr_held, user * 10000);
	}
	process = nodes[0].processes;
	process->pid = ++last_pid;
	assert_int_equal(answer_to(process, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(answer_to(process + 1, DLM_PLOCK_OP_UNLOCK, 0, byte), 0);
	replace_daemon(&nodes[0]);
	assert_int_equal(nodes[1].posix.all.nr_held, 20000);
	assert_int_equal(answer_to(process + 2, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(answer_to(process, DLM_PLOCK_OP_LOCK, byte, byte), 0);
}

/* Somebody may have many users. */
static void many_users_test(void **state)
{
	struct process *process = nodes[0].processes;
	uint64_t byte;
	int first = last_pid + 100;

	per_user = 1;
	killed = 0;
	start_world(0);
	for (process->pid = first; process->pid < first + 5; process->pid++) {
		byte = process->pid * 100000ULL;
		assert_int_equal(answer_to(process, DLM_PLOCK_OP_LOCK, byte, byte + 99999), 0);
	}
	for (process->pid = first; process->pid < first + 4; process->pid++)
		for (byte = 1; byte < 38000 && !killed; byte += 2)
			answer_to(process, DLM_PLOCK_OP_UNLOCK, process->pid * 100000ULL + byte,
				  process->pid * 100000ULL + byte);
	assert_int_equal(killed, first + 3);
	byte = process->pid * 100000ULL + 1;
	answer_to(process, DLM_PLOCK_OP_UNLOCK, byte, byte);
	assert_int_equal(killed, first + 3);
}

static struct plock_sync *find_no_posix(uint32_t id)
{
	return NULL;
}

static void no_grant_without_lockspace_test(void **state)
{
	struct dlm_plock_info info = { .optype = DLM_PLOCK_OP_LOCK, .ex = 1 };
	int i;

	start_world(0);
	ask(&nodes[0], NULL, &info);
	plock_sync_destroy(&nodes[0].posix);
	assert_int_equal(write(kernel, &info, sizeof(info)), sizeof(info));
	plock_sync_read_device(find_no_posix);
	for (i = 0; i < 2; i++) {
		assert_int_equal(read(kernel, &info, sizeof(info)), sizeof(info));
		assert_int_equal(info.rv, -ENOLCK);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kernels_test),
		cmocka_unit_test(owner_lives_on_test),
		cmocka_unit_test(other_process_tries_test),
		cmocka_unit_test(late_words_test),
		cmocka_unit_test(other_reader_test),
		cmocka_unit_test(unread_request_test),
		cmocka_unit_test(limit_test),
		cmocka_unit_test(users_test),
		cmocka_unit_test(many_users_test),
		cmocka_unit_test(no_grant_without_lockspace_test),
	};
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends))
		return 1;
	kernel = ends[0];
	plock_sync_set_device(ends[1]);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
