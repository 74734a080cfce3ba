// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests POSIX lock replication between three nodes with simulated kernels. Multithreaded processes
 * lock, wait, unlock, close the file and are killed. Meanwhile, messages are in flight, recoveries
 * start and daemons are replaced. Conflicting locks must never be granted, a request may wait only
 * for a conflicting lock, and a dead process must leave no locks behind.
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
#define PROCESSES	3	/* processes per node */
#define THREADS		3	/* threads per process */
#define BYTES		8	/* size of the only file */
#define OPS		(PROCESSES * THREADS * 2)
#define MESSAGES	4096
#define IN_FLIGHT	8

#define NR_SIMULATIONS	300
#define STEPS		1500

struct thread {
	bool waiting;			/* waiting for the reply to @request */
	bool replied;
	int result;
	bool cancelling;		/* also waits for the reply to a cancellation */
	bool uncertain[BYTES];		/* bytes that another thread unlocks concurrently */
	struct dlm_plock_info request;
};

struct process {
	bool killed;
	int pid;			/* also its lock owner ID */
	unsigned char held[BYTES];	/* in the VFS: 0 no lock, 1 shared, 2 exclusive */
	bool uncertain[BYTES];		/* a lock and an unlock have raced */
	bool raced;			/* after any such race, the VFS may hold extra locks */
	struct thread threads[THREADS];
};

/* A request of the kernel that awaits its reply. */
struct op {
	struct thread *thread;
	struct dlm_plock_info info;
};

static struct node {
	struct plock_sync sync;
	bool old_kernel;		/* its kernel predates Linux 6.6 */
	struct process processes[PROCESSES];
	struct op ops[OPS];
	size_t nr_ops;
	size_t delivered;		/* number of messages delivered to this node */
	size_t in_flight;
} nodes[NODES];

static struct message {
	size_t from;
	uint64_t recovery_seq;		/* 0: sent outside a recovery */
	size_t len;
	unsigned char data[1024];
} messages[MESSAGES];

static size_t nr_messages;
static uint64_t current_seq;
static bool in_recovery;
static bool drained;			/* no message is in flight */
static unsigned int per_user = 2;	/* consecutive PIDs that share a UID */
static bool unreadable;			/* reading /proc/locks fails */
static unsigned int misreads;		/* upcoming reads of /proc/locks that return no lines */
static unsigned int repeats;		/* reads that will return each line twice */
static uint64_t last_owner;		/* lock owner of the last request */
static struct node *last_node;		/* node that sent the last request */
static int last_pid, kernel;		/* @kernel: the kernel's end of /dev/dlm_plock */

/* Replacements for the functions that the daemon calls */

_Noreturn void fatal_error(const char *ls_name, const char *reason)
{
	printf("%s: %s\n", ls_name, reason);
	abort();
}

static struct node *node_of_listener(const struct vcs_listener *listener)
{
	return (struct node *)listener;
}

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	struct node *node = node_of_listener(listener);
	struct message *message = &messages[nr_messages];
	static unsigned int calls;
	uint64_t seq = id.seq;

	if (seq && seq != current_seq)
		return -ESTALE;
	if (seq && !(++calls % 3))
		return -ENOBUFS;
	/* Outside a recovery, at most IN_FLIGHT messages of a node may be in flight. */
	if (!seq && (in_recovery || node->in_flight == IN_FLIGHT))
		return -EAGAIN;
	assert_in_range(nr_messages, 0, MESSAGES - 1);
	assert_in_range(len, 1, VCS_GROUP_MESSAGE_MAX);
	*message = (struct message){ .from = node - nodes, .recovery_seq = seq, .len = len };
	memcpy(message->data, data, len);
	nr_messages++;
	node->in_flight += !seq;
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

/*
 * Returns the lock mode that /proc/locks shows for @process on @byte, which is normally the mode in
 * the VFS. After a lock and an unlock of @process have raced, the VFS can hold extra locks (see
 * kernel-bugs.rst). In that case, the mode in the daemon's table is returned instead, unless the
 * last request came from @process.
 */
static int proc_locks_mode(const struct node *node, const struct process *process, uint64_t byte)
{
	struct dlm_plock_info range = { .owner = process->pid, .start = byte, .end = byte };
	const struct dlm_plock_info *held = plock_table_find_owned(&node->sync.own, &range);

	if (byte == BYTES)
		return 0;
	if (!process->raced || range.owner == last_owner)
		return process->held[byte];
	return held ? 1 + held->ex : 0;
}

/* Adjacent bytes that a process holds in the same mode form one lock. */
static void list_process_locks(const struct node *node, const struct process *process,
			       void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	struct dlm_plock_info lock = { 0 };
	int mode;

	for (; lock.end < BYTES; lock.end++) {
		mode = proc_locks_mode(node, process, lock.end);
		if (mode == proc_locks_mode(node, process, lock.end + 1))
			continue;
		lock.ex = mode == 2;
		if (mode)
			fn(&lock, arg);
		lock.start = lock.end + 1;
	}
}

bool proc_walk_locks(dev_t device, uint64_t until_ms,
		     void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	const struct node *node = &nodes[device - 1];
	bool complete = !unreadable || misreads;
	size_t i;

	assert_in_range(device, 1, NODES);
	for (i = 0; i < (misreads ? 0 : repeats ? 2 : 1) * PROCESSES; i++)
		list_process_locks(node, &node->processes[i % PROCESSES], fn, arg);
	misreads -= !!misreads;
	repeats -= !!repeats;
	return complete;
}

bool kernel_reports_kill_as_close(void)
{
	return last_node->old_kernel;
}

uid_t proc_get_uid(unsigned int pid)
{
	return pid / per_user;
}

static struct plock_sync *find_plock_sync(uint32_t id)
{
	return &nodes[id].sync;
}

/* The simulated kernel */

/* Writes a request to the simulated /dev/dlm_plock, and makes the daemon read it immediately. */
static void send_plock_op(struct node *node, struct thread *thread,
			  const struct dlm_plock_info *info)
{
	struct dlm_plock_info request = *info;

	request.fsid = node - nodes;
	last_owner = info->owner;
	last_node = node;
	if (thread) {
		assert_in_range(node->nr_ops, 0, OPS - 1);
		node->ops[node->nr_ops++] = (struct op){ thread, request };
	}
	assert_int_equal(write(kernel, &request, sizeof(request)), sizeof(request));
	plock_sync_read_device(find_plock_sync);
}

static void remove_pending_op(struct node *node, struct op *op)
{
	node->nr_ops--;
	memmove(op, op + 1, (char *)&node->ops[node->nr_ops] - (char *)op);
}

/* Matches a reply to a request as dev_write() in fs/dlm/plock.c does. */
static struct op *find_op_for_reply(struct node *node, const struct dlm_plock_info *reply)
{
	struct op *op;

	for (op = node->ops; op < node->ops + node->nr_ops; op++) {
		if (!reply->wait && !op->info.wait)
			break;
		if (reply->wait && op->info.wait &&
		    op->info.owner == reply->owner &&
		    op->info.pid == reply->pid &&
		    op->info.start == reply->start &&
		    op->info.end == reply->end && op->info.ex == reply->ex)
			break;
	}
	if (op == node->ops + node->nr_ops)
		return NULL;
	assert_int_equal(op->info.optype, reply->optype);
	assert_int_equal(op->info.owner, reply->owner);
	return op;
}

/*
 * Returns true if a thread has requested a shared lock on @byte. The daemon may already have
 * granted this downgrade, although the kernel has not received the reply yet.
 */
static bool is_downgrading(const struct process *process, uint64_t byte)
{
	const struct thread *thread;

	for (thread = process->threads; thread < process->threads + THREADS; thread++)
		if (thread->waiting && !thread->request.ex &&
		    thread->request.optype == DLM_PLOCK_OP_LOCK &&
		    thread->request.start <= byte && byte <= thread->request.end)
			return true;
	return false;
}

/* Returns the lock mode that other processes must respect. */
static int effective_lock_mode(const struct process *process, uint64_t byte)
{
	if (drained)
		return process->held[byte];
	/*
	 * Treat the byte as unlocked: a kill during a lock request releases all locks of the
	 * process.
	 */
	if (process->killed || process->uncertain[byte])
		return 0;
	return process->held[byte] == 2 && is_downgrading(process, byte) ?
	       1 : process->held[byte];
}

static bool has_conflict(const struct process *process, uint64_t byte, int mode)
{
	size_t i;

	for (i = 0; i < NODES * PROCESSES; i++) {
		const struct process *other =
			&nodes[i / PROCESSES].processes[i % PROCESSES];

		if (other != process && effective_lock_mode(other, byte) &&
		    effective_lock_mode(other, byte) + mode > 2)
			return true;
	}
	return false;
}

static struct process *find_owner_process(const struct dlm_plock_info *info)
{
	return find_process(info->owner);
}

static void record_granted_lock(const struct thread *thread, const struct dlm_plock_info *info)
{
	struct process *process = find_owner_process(info);
	uint64_t byte;

	for (byte = info->start; byte <= info->end; byte++) {
		process->held[byte] = 1 + info->ex;
		process->uncertain[byte] = thread->uncertain[byte];
		process->raced |= thread->uncertain[byte];
		assert_false(has_conflict(process, byte, effective_lock_mode(process, byte)));
	}
}

static void complete_cancellation(struct node *node, struct thread *thread, int rv)
{
	struct op *op = node->ops;

	thread->cancelling = false;
	if (rv) {
		assert_int_equal(rv, -ENOENT);
		thread->waiting = !thread->replied;
		return;
	}
	thread->waiting = false;
	/* The kernel treats -EINTR like a successful cancellation. */
	if (thread->replied && thread->result == -EINTR)
		return;
	assert_false(thread->replied);
	while (op->thread != thread)
		op++;
	remove_pending_op(node, op);
}

static void read_replies(void)
{
	struct dlm_plock_info reply;

	while (read(kernel, &reply, sizeof(reply)) == sizeof(reply)) {
		struct node *node = &nodes[reply.fsid];
		struct op *op = find_op_for_reply(node, &reply);
		struct thread *thread;

		if (!op)
			continue;
		thread = op->thread;
		remove_pending_op(node, op);
		if (reply.optype == PLOCK_CANCEL) {
			complete_cancellation(node, thread, reply.rv);
			continue;
		}
		/* A waiter gets its lock even if another thread closes the file. */
		if (reply.wait && !find_owner_process(&reply)->killed &&
		    !find_owner_process(&reply)->raced)
			assert_int_equal(reply.rv, 0);
		if (reply.optype == DLM_PLOCK_OP_LOCK && !reply.rv &&
		    !reply.number)
			record_granted_lock(thread, &reply);
		thread->replied = true;
		thread->result = reply.rv;
		thread->waiting = thread->cancelling;
	}
}

static bool release_range(struct process *process, uint64_t start, uint64_t end, bool is_close)
{
	struct thread *thread = process->threads;
	bool had = false;

	for (; start <= end; start++) {
		had |= process->held[start];
		process->held[start] = 0;
		for (thread = process->threads;
		     thread < process->threads + THREADS; thread++)
			thread->uncertain[start] |= !is_close || !thread->request.wait;
	}
	return had;
}

static struct dlm_plock_info make_close_request(const struct process *process)
{
	return (struct dlm_plock_info){
		.optype = DLM_PLOCK_OP_UNLOCK, .flags = DLM_PLOCK_FL_CLOSE,
		.pid = process->pid, .owner = process->pid, .end = INT64_MAX,
	};
}

static void close_file(struct node *node, struct process *process)
{
	struct dlm_plock_info info = make_close_request(process);

	if (release_range(process, 0, BYTES - 1, true))
		send_plock_op(node, NULL, &info);
}

static void send_random_request(struct node *node, struct process *process, struct thread *thread)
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
	    !release_range(process, info.start, info.end, false))
		return;
	*thread = (struct thread){ .waiting = true, .request = info };
	send_plock_op(node, thread, &info);
}

/* Delivers a signal to a thread that waits for a lock. */
static void signal_thread(struct node *node, struct process *process, struct thread *thread)
{
	struct dlm_plock_info info = thread->request;
	struct op *op = node->ops;

	if (!thread->waiting || !info.wait || thread->cancelling)
		return;
	if (!node->old_kernel) {
		thread->cancelling = true;
		info.optype = PLOCK_CANCEL;
		info.wait = 0;
		return send_plock_op(node, thread, &info);
	}
	if (!process->killed)
		return;
	while (op->thread != thread)
		op++;
	remove_pending_op(node, op);
	thread->waiting = false;
	info = make_close_request(process);
	send_plock_op(node, NULL, &info);
}

static void step_process(struct node *node, struct process *process)
{
	struct thread *thread = &process->threads[random() % THREADS];
	int i;

	if (process->killed) {
		for (i = 0; i < THREADS; i++)
			if (process->threads[i].waiting)
				return signal_thread(node, process, &process->threads[i]);
		close_file(node, process);
		*process = (struct process){ .pid = ++last_pid };
	} else if (!thread->waiting) {
		send_random_request(node, process, thread);
	} else if (!(random() % 8)) {
		signal_thread(node, process, thread);
	} else if (!(random() % 32)) {
		process->killed = true;
	}
}

/* The simulated group: message delivery and recovery */

static void deliver_next_message(struct node *node)
{
	const struct message *message = &messages[node->delivered];

	if (node->delivered == nr_messages)
		return;
	node->delivered++;
	if (message->from == (size_t)(node - nodes))
		node->in_flight -= !message->recovery_seq;
	if (!message->recovery_seq || message->recovery_seq == current_seq)
		plock_sync_receive(&node->sync, message->data, message->len);
}

static bool all_messages_delivered(void)
{
	size_t i;

	for (i = 0; i < NODES; i++)
		if (nodes[i].delivered < nr_messages || nodes[i].sync.ops.unsent)
			return false;
	return true;
}

static void step_daemon(struct node *node)
{
	plock_sync_send_pending(&node->sync);
	deliver_next_message(node);
	read_replies();
}

static void run_recovery(void)
{
	struct vcs_group_member local = { 0 };
	struct vcs_change change = { .local = &local, .nr_members = NODES };
	size_t delivered = 0, i;

	/*
	 * All nodes deliver the same messages before the recovery. The remaining messages arrive
	 * after the recovery has started, and are then stale.
	 */
	for (i = 0; i < NODES; i++)
		if (nodes[i].delivered > delivered)
			delivered = nodes[i].delivered;
	for (i = 0; i < NODES; i++)
		while (nodes[i].delivered < delivered)
			deliver_next_message(&nodes[i]);
	read_replies();
	change.id.seq = ++current_seq;
	in_recovery = true;
	for (i = 0; i < NODES; i++) {
		local.nodeid = i + 1;
		plock_sync_start_recovery(&nodes[i].sync, &change);
	}
	for (i = 0; i < NODES; i++)
		while (!plock_sync_snapshot_is_sent(&nodes[i].sync))
			step_daemon(&nodes[i]);
	for (i = 0; i < NODES; i++)
		while (nodes[i].delivered < nr_messages)
			deliver_next_message(&nodes[i]);
	for (i = 0; i < NODES; i++)
		plock_sync_finish_recovery(&nodes[i].sync);
	in_recovery = false;
}

static void replace_daemon(struct node *node)
{
	struct handover h;

	assert_true(handover_open_save(&h));
	plock_sync_save_or_restore(&node->sync, &h);
	fflush(h.file);
	plock_table_clear(&node->sync.all);
	plock_table_clear(&node->sync.own);
	plock_table_clear(&node->sync.previous);
	while (node->sync.ops.nr)
		op_queue_remove(&node->sync.ops, TAILQ_FIRST(&node->sync.ops.all));
	free(node->sync.snapshot);
	plock_sync_init(&node->sync, "test");
	node->sync.listener = (struct vcs_listener *)node;
	handover_open_load(&h, fileno(h.file));
	plock_sync_save_or_restore(&node->sync, &h);
	assert_true(handover_is_fully_read(&h));
	fclose(h.file);
	run_recovery();
}

static void start_simulation(int seed)
{
	size_t i, j;

	srandom(seed);
	nr_messages = 0;
	memset(nodes, 0, sizeof(nodes));
	for (i = 0; i < NODES; i++) {
		nodes[i].old_kernel = !seed || random() % 2;
		plock_sync_init(&nodes[i].sync, "test");
		nodes[i].sync.listener = (struct vcs_listener *)&nodes[i];
		nodes[i].sync.device = i + 1;
		for (j = 0; j < PROCESSES; j++)
			nodes[i].processes[j].pid = ++last_pid;
	}
	run_recovery();
}

static void deliver_all_messages(void)
{
	size_t i;

	do {
		for (i = 0; i < NODES; i++)
			step_daemon(&nodes[i]);
	} while (!all_messages_delivered());
	nr_messages = 0;
	for (i = 0; i < NODES; i++)
		nodes[i].delivered = 0;
}

/* Runs the killed processes until they have exited. With @all, kills every process first. */
static void reap_processes(bool all)
{
	size_t i;

	for (i = 0; i < NODES * PROCESSES; i++) {
		struct node *node = &nodes[i / PROCESSES];
		struct process *process = &node->processes[i % PROCESSES];
		int pid = process->pid;

		process->killed |= all;
		while (process->killed && process->pid == pid) {
			step_process(node, process);
			deliver_all_messages();
		}
	}
}

/* Every waiter must be blocked by a conflicting lock. */
static void assert_waiters_are_blocked(void)
{
	size_t i, j;

	for (i = 0; i < NODES * PROCESSES; i++) {
		const struct process *process =
			&nodes[i / PROCESSES].processes[i % PROCESSES];

		for (j = 0; j < THREADS; j++) {
			const struct dlm_plock_info *info = &process->threads[j].request;
			uint64_t byte = info->start;

			if (!process->threads[j].waiting)
				continue;
			assert_true(info->wait);
			while (byte <= info->end && !has_conflict(process, byte, 1 + info->ex))
				byte++;
			assert_in_range(byte, info->start, info->end);
		}
	}
}

static void finish_and_check_simulation(void)
{
	size_t i;

	deliver_all_messages();
	reap_processes(false);
	drained = true;
	assert_waiters_are_blocked();
	drained = false;
	reap_processes(true);
	for (i = 0; i < NODES; i++) {
		assert_int_equal(nodes[i].sync.own.nr_held, 0);
		assert_int_equal(nodes[i].sync.ops.nr, 0);
		assert_null(nodes[i].sync.all.files);
		assert_null(nodes[i].sync.usage.owners);
		assert_null(nodes[i].sync.usage.users);
		plock_sync_destroy(&nodes[i].sync);
	}
}

static void random_workload_never_grants_conflicting_locks(void **state)
{
	int seed, step;

	for (seed = 0; seed < NR_SIMULATIONS; seed++) {
		start_simulation(seed);
		for (step = 0; step < STEPS; step++) {
			struct node *node = &nodes[random() % NODES];
			int dice = random() % 1000;

			if (dice < 300)
				step_process(node, &node->processes[random() % PROCESSES]);
			else if (dice < 997)
				step_daemon(node);
			else if (dice < 999)
				run_recovery();
			else
				replace_daemon(node);
		}
		finish_and_check_simulation();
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
 * A waiting thread is killed, but its lock owner survives: another thread has called execve(), or
 * the lock is an OFD lock. With @early, the other nodes grant the lock before learning of the kill.
 */
static void kill_waiting_thread(bool early)
{
	struct process *owner = nodes[0].processes, *holder = nodes[1].processes;
	struct dlm_plock_info info = {
		.optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .start = 1, .end = 1,
		.pid = holder->pid, .owner = holder->pid,
	};

	send_plock_op(&nodes[1], holder->threads, &info);
	deliver_all_messages();
	info.pid = owner->pid;
	info.owner = owner->pid;
	send_plock_op(&nodes[0], owner->threads, &info);
	send_plock_op(&nodes[0], owner->threads + 2, &info);
	info.start = 0;
	info.end = 0;
	send_plock_op(&nodes[0], owner->threads + 1, &info);
	deliver_all_messages();
	if (early) {
		close_file(&nodes[1], holder);
		plock_sync_send_pending(&nodes[1].sync);
	}
	remove_pending_op(&nodes[0], nodes[0].ops);
	remove_pending_op(&nodes[0], nodes[0].ops);
	info = make_close_request(owner);
	/* The kernel sends one close request for each of the two killed threads. */
	send_plock_op(&nodes[0], NULL, &info);
	send_plock_op(&nodes[0], NULL, &info);
	deliver_all_messages();
	close_file(&nodes[1], holder);
	deliver_all_messages();

	info.nodeid = 1;
	info.end = 0;
	assert_true(plock_table_find_owned(&nodes[2].sync.all, &info));
	info.start = 1;
	info.end = 1;
	assert_false(plock_table_find_owned(&nodes[2].sync.all, &info));
	assert_int_equal(nodes[0].sync.own.nr_held, 1);
	assert_int_equal(nodes[0].sync.ops.nr, 0);

	/* No request is waiting, so the daemon can handle the close without reading /proc/locks. */
	unreadable = true;
	close_file(&nodes[0], owner);
	unreadable = false;
	assert_int_equal(nodes[0].sync.own.nr_held, 0);
}

/* Two processes share an open file. One is killed while it waits, and the other calls F_SETLK. */
static void race_setlk_with_kill(size_t threads)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info = { .optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .end = 1 };
	size_t i;

	start_simulation(0);
	info.pid = owner->pid;
	info.owner = owner->pid;
	for (i = 0; i < threads; i++)
		send_plock_op(&nodes[0], NULL, &info);
	info.pid++;
	info.wait = 0;
	send_plock_op(&nodes[0], owner->threads, &info);
	info = make_close_request(owner);
	for (i = 0; i < threads; i++)
		send_plock_op(&nodes[0], NULL, &info);
	deliver_all_messages();
	assert_true(owner->held[0]);
	assert_int_equal(nodes[1].sync.all.nr_held, 1);
}

/*
 * Two processes share an open file. Two waiting threads of the first process are killed, and the
 * kernel sends a close request for each. The second process gets a lock between those two requests.
 */
static void grant_setlk_before_kill_report(bool reloaded)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info = { .optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .end = 1 };
	struct dlm_plock_info killed;

	start_simulation(0);
	info.pid = owner->pid;
	info.owner = owner->pid;
	killed = make_close_request(owner);
	send_plock_op(&nodes[0], NULL, &info);
	send_plock_op(&nodes[0], NULL, &info);
	send_plock_op(&nodes[0], NULL, &killed);
	info.pid++;
	info.wait = 0;
	send_plock_op(&nodes[0], owner->threads, &info);
	deliver_all_messages();
	if (reloaded)
		replace_daemon(&nodes[0]);
	send_plock_op(&nodes[0], NULL, &killed);
	deliver_all_messages();
	assert_true(owner->held[0]);
	assert_int_equal(nodes[1].sync.all.nr_held, 1);
}

static void take_lock(struct node *node, struct process *process, struct thread *thread, bool ex,
		      uint64_t byte)
{
	struct dlm_plock_info info = {
		.optype = DLM_PLOCK_OP_LOCK, .ex = ex, .wait = 1, .start = byte, .end = byte,
		.pid = process->pid, .owner = process->pid,
	};

	send_plock_op(node, thread, &info);
	deliver_all_messages();
}

/*
 * Three waiting threads of one lock owner are killed, and the kernel sends a close request for
 * each. Two of these requests arrive late, after close requests for another owner and another file.
 * The owner must keep the lock that it holds.
 */
static void late_close_requests_of_killed_waiters_release_no_lock(void **state)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info = {
		.optype = DLM_PLOCK_OP_LOCK, .ex = 1, .wait = 1, .start = 7, .end = 7,
	};
	struct dlm_plock_info killed;
	int i;

	start_simulation(0);
	take_lock(&nodes[1], nodes[1].processes, nodes[1].processes->threads, true, 7);
	take_lock(&nodes[0], owner, owner->threads, true, 0);
	for (i = 0; i < 6; i++) {
		info.pid = owner[i % 2].pid;
		info.owner = info.pid;
		send_plock_op(&nodes[0], NULL, &info);
	}
	killed = make_close_request(owner);
	send_plock_op(&nodes[0], NULL, &killed);
	info = make_close_request(owner + 1);
	send_plock_op(&nodes[0], NULL, &info);
	info = killed;
	info.number++;
	send_plock_op(&nodes[0], NULL, &info);
	send_plock_op(&nodes[0], NULL, &killed);
	send_plock_op(&nodes[0], NULL, &killed);
	deliver_all_messages();
	assert_int_equal(nodes[0].sync.own.nr_held, 1);
}

static void killed_waiter_releases_no_lock_of_process_sharing_its_file(void **state)
{
	race_setlk_with_kill(1);
	race_setlk_with_kill(2);
	grant_setlk_before_kill_report(false);
	grant_setlk_before_kill_report(true);
}

static void killed_waiter_releases_no_lock_if_its_owner_survives(void **state)
{
	start_simulation(0);
	kill_waiting_thread(false);
	start_simulation(0);
	kill_waiting_thread(true);
}

/*
 * Two owners hold read locks on bytes 0 and 1, and a thread of the first owner waits for byte 7.
 * Then the thread is killed if @is_killed is set; otherwise its owner closes the file. Returns the
 * number of locks that the node still holds.
 */
static size_t nr_locks_after_kill_or_close(bool is_killed)
{
	struct process *owner = nodes[0].processes, *reader = owner + 1;
	struct dlm_plock_info info;
	uint64_t byte;

	start_simulation(0);
	take_lock(&nodes[1], nodes[1].processes, nodes[1].processes->threads, true, 7);
	for (byte = 0; byte < 2; byte++) {
		take_lock(&nodes[0], owner, owner->threads, false, byte);
		take_lock(&nodes[0], reader, reader->threads, false, byte);
	}
	take_lock(&nodes[0], owner, NULL, true, 7);
	info = make_close_request(owner);
	if (!is_killed)
		release_range(owner, 0, BYTES - 1, true);
	send_plock_op(&nodes[0], NULL, &info);
	deliver_all_messages();
	return nodes[2].sync.all.nr_held - 1;
}

static void kill_is_distinguished_from_close_despite_shared_read_lock(void **state)
{
	assert_int_equal(nr_locks_after_kill_or_close(true), 2);
	assert_int_equal(nr_locks_after_kill_or_close(false), 1);
	misreads = 3;
	assert_int_equal(nr_locks_after_kill_or_close(true), 2);
	repeats = 3;
	assert_int_equal(nr_locks_after_kill_or_close(false), 1);
}

/*
 * Two processes share a lock owner. The second is killed while it waits for a lock, before the
 * daemon has read the lock request.
 */
static void waiter_killed_before_its_request_is_read_releases_no_lock(void **state)
{
	struct process *owner = nodes[0].processes;
	struct dlm_plock_info info;

	start_simulation(0);
	take_lock(&nodes[0], owner, owner->threads, true, 0);
	info = make_close_request(owner);
	info.pid++;
	send_plock_op(&nodes[0], NULL, &info);
	deliver_all_messages();
	assert_int_equal(nodes[1].sync.all.nr_held, 1);

	/*
	 * Two reads of /proc/locks miss the lock. The third read shows the lock, but is incomplete.
	 */
	misreads = 2;
	unreadable = true;
	send_plock_op(&nodes[0], NULL, &info);
	assert_int_equal(nodes[0].sync.own.nr_held, 1);

	release_range(owner, 0, BYTES - 1, true);
	send_plock_op(&nodes[0], NULL, &info);
	unreadable = false;
	assert_int_equal(nodes[0].sync.own.nr_held, 1);
	send_plock_op(&nodes[0], NULL, &info);
	deliver_all_messages();
	assert_int_equal(nodes[1].sync.all.nr_held, 0);
}

/* Returns the result of a request for a file that the model does not track. */
static int run_request(struct process *process, int optype, uint64_t start, uint64_t end)
{
	struct dlm_plock_info info = {
		.optype = optype, .number = 1, .pid = process->pid,
		.owner = process->pid, .start = start, .end = end,
	};

	send_plock_op(&nodes[0], process->threads, &info);
	deliver_all_messages();
	return process->threads[0].result;
}

/* Lock requests that exceed a user's limit on the number of locks are refused locally. */
static void per_user_lock_limit_is_enforced(void **state)
{
	struct process *one = &nodes[0].processes[0], *other = one + 1;
	const struct plock_sync *sync = &nodes[0].sync;
	uint64_t byte = 0;

	per_user = UINT_MAX;
	start_simulation(0);
	while (!run_request(one, DLM_PLOCK_OP_LOCK, byte, byte))
		byte += 2;
	assert_in_range(byte, 10000, 1000000);
	assert_int_equal(run_request(one, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(run_request(other, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(nodes[1].sync.all.nr_held, byte / 2);
	assert_int_equal(run_request(one, DLM_PLOCK_OP_UNLOCK, 0, 0), 0);
	assert_int_equal(run_request(one, DLM_PLOCK_OP_LOCK, 0, INT64_MAX), 0);
	assert_int_equal(nodes[1].sync.all.nr_held, 1);

	/*
	 * An unlock cannot fail, but it can split one lock into two. The daemon kills the unlocking
	 * process only if the process's user then exceeds the limit on the number of locks.
	 */
	per_user = 1;
	assert_int_equal(run_request(other, DLM_PLOCK_OP_LOCK, 0, 9), 0);
	for (byte = 1; sync->own.nr_held <= 20000; byte += 2)
		assert_int_equal(run_request(one, DLM_PLOCK_OP_UNLOCK, byte, byte), 0);
	assert_int_equal(run_request(other, DLM_PLOCK_OP_UNLOCK, 5, 5), 0);
	assert_int_equal(killed, 0);
	assert_int_equal(run_request(one, DLM_PLOCK_OP_UNLOCK, byte, byte), 0);
	assert_int_equal(killed, one->pid);
}

/*
 * Each user has a separate limit on locks, even after a handover. The limit for the whole node
 * applies in addition.
 */
static void each_user_has_a_separate_lock_limit(void **state)
{
	struct process *process = nodes[0].processes;
	uint64_t byte = 0;
	int user;

	per_user = 1;
	start_simulation(0);
	for (user = 1; user <= 3; user++, process++) {
		while (!run_request(process, DLM_PLOCK_OP_LOCK, byte, byte))
			byte += 2;
		assert_int_equal(nodes[0].sync.own.nr_held, user * 10000);
	}
	process = nodes[0].processes;
	process->pid = ++last_pid;
	assert_int_equal(run_request(process, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(run_request(process + 1, DLM_PLOCK_OP_UNLOCK, 0, byte), 0);
	replace_daemon(&nodes[0]);
	assert_int_equal(nodes[1].sync.all.nr_held, 20000);
	assert_int_equal(run_request(process + 2, DLM_PLOCK_OP_LOCK, byte, byte), -ENOLCK);
	assert_int_equal(run_request(process, DLM_PLOCK_OP_LOCK, byte, byte), 0);
}

/* The limit for the whole node applies across users, because one person may control many UIDs. */
static void per_node_lock_limit_applies_across_users(void **state)
{
	struct process *process = nodes[0].processes;
	uint64_t byte;
	int first = last_pid + 100;

	per_user = 1;
	killed = 0;
	start_simulation(0);
	for (process->pid = first; process->pid < first + 5; process->pid++) {
		byte = process->pid * 100000ULL;
		assert_int_equal(run_request(process, DLM_PLOCK_OP_LOCK, byte, byte + 99999), 0);
	}
	for (process->pid = first; process->pid < first + 4; process->pid++)
		for (byte = 1; byte < 38000 && !killed; byte += 2)
			run_request(process, DLM_PLOCK_OP_UNLOCK, process->pid * 100000ULL + byte,
				    process->pid * 100000ULL + byte);
	assert_int_equal(killed, first + 3);
	byte = process->pid * 100000ULL + 1;
	run_request(process, DLM_PLOCK_OP_UNLOCK, byte, byte);
	assert_int_equal(killed, first + 3);
}

static struct plock_sync *find_no_lockspace(uint32_t id)
{
	return NULL;
}

static void lock_request_without_lockspace_fails_with_enolck(void **state)
{
	struct dlm_plock_info info = { .optype = DLM_PLOCK_OP_LOCK, .ex = 1 };
	int i;

	start_simulation(0);
	send_plock_op(&nodes[0], NULL, &info);
	plock_sync_destroy(&nodes[0].sync);
	assert_int_equal(write(kernel, &info, sizeof(info)), sizeof(info));
	plock_sync_read_device(find_no_lockspace);
	for (i = 0; i < 2; i++) {
		assert_int_equal(read(kernel, &info, sizeof(info)), sizeof(info));
		assert_int_equal(info.rv, -ENOLCK);
	}
}

/* Starts a recovery on node 1, in which the last @nr nodes have failed. */
static void start_recovery_after_failures(size_t nr)
{
	static const struct vcs_group_member failed[] = { { .nodeid = 3 }, { .nodeid = 2 } };
	static const struct vcs_group_member local = { .nodeid = 1 };

	plock_sync_start_recovery(&nodes[0].sync, &(struct vcs_change){
		.id.seq = ++current_seq, .local = &local, .nr_failed = nr, .failed = failed,
	});
}

static const char *format_locks_of_failed_nodes(void)
{
	static char text[256];
	FILE *out = fmemopen(memset(text, 0, sizeof(text)), sizeof(text), "w");

	plock_sync_show_failed_locks(&nodes[0].sync, out);
	fclose(out);
	return text;
}

static void posix_locks_of_failed_nodes_are_listed(void **state)
{
	start_simulation(0);
	for (int i = 0; i < NODES; i++)
		take_lock(&nodes[i], nodes[i].processes, nodes[i].processes->threads, true, i);
	start_recovery_after_failures(1);
	assert_string_equal(format_locks_of_failed_nodes(),
			    "failed-lock 1 3 0 2 2\nfailed-end 1 3\n");
	/* Node 2 fails before it has sent its snapshot. */
	start_recovery_after_failures(2);
	plock_sync_finish_recovery(&nodes[0].sync);
	assert_string_equal(format_locks_of_failed_nodes(),
			    "failed-lock 1 3 0 2 2\nfailed-end 1 3\nfailed-lock 1 2 0 1 1\nfailed-end 1 2\n");
	start_recovery_after_failures(0);
	assert_string_equal(format_locks_of_failed_nodes(), "");

	/* A new member has not received the other nodes' locks yet. */
	plock_sync_destroy(&nodes[0].sync);
	plock_sync_init(&nodes[0].sync, "test");
	start_recovery_after_failures(0);
	start_recovery_after_failures(1);
	assert_string_equal(format_locks_of_failed_nodes(), "");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_workload_never_grants_conflicting_locks),
		cmocka_unit_test(killed_waiter_releases_no_lock_if_its_owner_survives),
		cmocka_unit_test(killed_waiter_releases_no_lock_of_process_sharing_its_file),
		cmocka_unit_test(late_close_requests_of_killed_waiters_release_no_lock),
		cmocka_unit_test(kill_is_distinguished_from_close_despite_shared_read_lock),
		cmocka_unit_test(waiter_killed_before_its_request_is_read_releases_no_lock),
		cmocka_unit_test(per_user_lock_limit_is_enforced),
		cmocka_unit_test(each_user_has_a_separate_lock_limit),
		cmocka_unit_test(per_node_lock_limit_applies_across_users),
		cmocka_unit_test(lock_request_without_lockspace_fails_with_enolck),
		cmocka_unit_test(posix_locks_of_failed_nodes_are_listed),
	};
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK, 0, ends))
		return 1;
	kernel = ends[0];
	plock_sync_set_device(ends[1]);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
