// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of one node's DLM, including the DLM's quirks, as seen by vcs-dlmd and GFS2. The model
 * follows fs/dlm/config.c, lockspace.c, member.c and recoverd.c of Linux 6.1.
 *
 * In this model, every node tracks the locks of all members, and the master of a lock decides
 * whether to grant it. In the kernel, only the master tracks a lock. The model and the kernel
 * discard the locks of a removed member at the same point of a recovery.
 */
#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "dlmd.h"

/* Bits of recover_status, one per stage. ALL(stage) is set once all members reach the stage. */
enum { AT_NODES = 0x01, AT_DIRECTORY = 0x04, AT_LOCKS = 0x10, AT_END = 0x40 };

#define ALL(status)	((status) << 1)

static unsigned int node_index(const struct node *node)
{
	return node->nodeid - 1;
}

uint32_t dlm_comm_seq(const struct node *node, uint32_t nodeid)
{
	const struct comm *comm;

	for (comm = node->dlm.comms; comm < node->dlm.comms + NODES; comm++)
		if (comm->exists && comm->nodeid == nodeid)
			return comm->seq;
	return 0;
}

static bool dlm_can_reach(const struct node *from, const struct node *to)
{
	return !from->host->isolated && !to->host->isolated && port_is_usable(from, to) &&
	       from->dlm.addresses[node_index(to)] && to->dlm.addresses[node_index(from)];
}

/*
 * Returns true if the two DLMs can exchange lock messages. Opens a session if neither DLM has one.
 * A session models the sequence numbers of the lock messages: if only one DLM resets its sequence
 * numbers, the two DLMs ignore each other.
 */
static bool try_establish_session(const struct node *from, const struct node *to)
{
	uint32_t *local = &nodes[node_index(from)].dlm.sessions[node_index(to)];
	uint32_t *remote = &nodes[node_index(to)].dlm.sessions[node_index(from)];
	static uint32_t last_session;

	if (!dlm_can_reach(from, to))
		return false;
	if (!*local && !*remote) {
		*local = ++last_session;
		*remote = last_session;
	}
	return *local == *remote;
}

/* Recovery */

/* Returns the lockspace of the same name on the node with index @i. */
static struct lockspace *peer_ls(const struct lockspace *ls, unsigned int i)
{
	return &nodes[i].dlm.lockspaces[ls->number];
}

struct status_query {
	const struct lockspace *ls;
	uint64_t seq;
	const struct node *node;
};

static bool status_query_can_complete(const void *arg)
{
	const struct status_query *q = arg;

	return q->ls->seq != q->seq || q->ls->node == q->node ||
	       dlm_can_reach(q->ls->node, q->node);
}

/*
 * Stores the recovery status of member @i in @status, or 0 if that node does not have the
 * lockspace. Returns false if recovery @seq was stopped.
 */
static bool query_member_status(struct lockspace *ls, uint64_t seq, unsigned int i,
				unsigned int *status)
{
	const struct status_query q = { ls, seq, &nodes[i] };

	task_await(status_query_can_complete, &q, FOREVER);
	/*
	 * Querying a node that has left the lockspace is a bug: the real DLM on the queried node
	 * would cancel its shutdown handshake and wait for three minutes.
	 */
	if (faults_over && ls->seq == seq && (!peer_ls(ls, i)->exists || peer_ls(ls, i)->has_left))
		model_fail("node %u queries node %u, which has left %s", ls->node->nodeid, i + 1,
			   ls_names[ls->number]);
	*status = peer_ls(ls, i)->exists ? peer_ls(ls, i)->status : 0;
	return ls->seq == seq;
}

static bool poll_member_status(struct lockspace *ls, uint64_t seq, unsigned int i,
			       unsigned int wanted)
{
	unsigned int status, delay = 0;

	for (;;) {
		if (!query_member_status(ls, seq, i, &status))
			return false;
		if (status & wanted)
			return true;
		delay += delay < 1000 ? 20 : 0;
		task_sleep(delay * MS);
	}
}

static unsigned int lowest_member_index(const struct lockspace *ls)
{
	unsigned int i = 0;

	while (!ls->members[i].present)
		i++;
	return i;
}

static bool poll_status_of_all_members(struct lockspace *ls, uint64_t seq, unsigned int wanted)
{
	unsigned int i;

	for (i = 0; i < NODES; i++)
		if (ls->members[i].present && !poll_member_status(ls, seq, i, wanted))
			return false;
	return true;
}

/*
 * Waits for all members to reach @status. The member with the lowest node ID polls all members, and
 * every other member polls that member.
 */
static bool recovery_barrier(struct lockspace *ls, uint64_t seq, unsigned int status)
{
	ls->status |= status;
	if (lowest_member_index(ls) != node_index(ls->node))
		return poll_member_status(ls, seq, lowest_member_index(ls), ALL(status));
	if (!poll_status_of_all_members(ls, seq, status))
		return false;
	ls->status |= ALL(status);
	return true;
}

/*
 * The slot of a member selects its journal. Each recovery resets the slots in the member list, and
 * the member with the lowest node ID then collects each member's previous slot. A new member gets
 * the first free slot.
 */

static void assign_slots(struct lockspace *ls)
{
	bool used[JOURNALS + 1] = { true };
	struct dlm_member *m;
	unsigned int i;
	int slot;

	for (i = 0, m = ls->members; i < NODES; i++, m++) {
		if (!m->present)
			continue;
		m->slot = peer_ls(ls, i)->slot;
		used[m->slot] = true;
		if (peer_ls(ls, i)->generation > ls->generation)
			ls->generation = peer_ls(ls, i)->generation;
	}
	for (m = ls->members; m < ls->members + NODES; m++) {
		for (slot = 1; m->present && !m->slot; slot++)
			if (!used[slot])
				m->slot = slot;
		used[m->slot > 0 ? m->slot : 0] = true;
	}
	ls->generation++;
}

static void copy_slots(struct lockspace *ls, const struct lockspace *from)
{
	unsigned int i;

	ls->generation = from->generation;
	for (i = 0; i < NODES; i++)
		if (ls->members[i].present)
			ls->members[i].slot = from->members[i].slot;
}

static bool recover_slots(struct lockspace *ls, uint64_t seq)
{
	struct dlm_member *m;

	for (m = ls->members; m < ls->members + NODES; m++)
		m->slot = -1;
	ls->status |= AT_NODES;
	if (lowest_member_index(ls) == node_index(ls->node)) {
		if (!poll_status_of_all_members(ls, seq, AT_NODES))
			return false;
		assign_slots(ls);
		ls->status |= ALL(AT_NODES);
	} else {
		if (!poll_member_status(ls, seq, lowest_member_index(ls), ALL(AT_NODES)))
			return false;
		copy_slots(ls, peer_ls(ls, lowest_member_index(ls)));
	}
	ls->slot = ls->members[node_index(ls->node)].slot;
	return true;
}

/* Members */

/*
 * The DLM treats a removed member as failed if its comms/ entry was deleted or recreated.
 * Otherwise, the member has left cleanly and its journal needs no replay.
 */
static void remove_member(struct lockspace *ls, unsigned int i, bool rejoined)
{
	const struct lockspace *other = peer_ls(ls, i);
	struct dlm_member *m = &ls->members[i];

	if (rejoined && nodes[i].host->on && other->exists && other->instance == m->instance &&
	    other->recovered)
		model_fail("node %u drops the locks of running node %u in %s",
			   ls->node->nodeid, i + 1, ls_names[ls->number]);
	m->present = false;
	memset(ls->known[i], 0, sizeof(ls->known[i]));
	gfs2_remove_member(ls, &nodes[i]);
	if (dlm_comm_seq(ls->node, i + 1) != m->comm_seq)
		gfs2_recover_slot(ls, i + 1, m->slot);
}

static void update_members(struct lockspace *ls, const struct config_node *config)
{
	const struct config_node *node;
	unsigned int i;

	for (i = 0; i < NODES; i++)
		if (ls->members[i].present && (!config[i].exists || config[i].is_new))
			remove_member(ls, i, config[i].exists);
	for (i = 0, node = config; i < NODES; i++, node++)
		if (node->exists && !ls->members[i].present)
			ls->members[i] = (struct dlm_member){
				.present = true, .comm_seq = node->comm_seq,
				.instance = peer_ls(ls, i)->instance,
			};
}

/* A new member copies the lock state of all other members. */
static void copy_member_locks(struct lockspace *ls)
{
	unsigned int i;

	for (i = 0; i < NODES; i++)
		if (ls->members[i].present && i != node_index(ls->node))
			memcpy(ls->known[i], peer_ls(ls, i)->held, sizeof(ls->known[i]));
}

static bool run_recovery(struct lockspace *ls, uint64_t seq, const struct config_node *config)
{
	unsigned int i, status;

	update_members(ls, config);
	for (i = 0; i < NODES; i++)
		if (ls->members[i].present && !query_member_status(ls, seq, i, &status))
			return false;
	if (!recover_slots(ls, seq) || !recovery_barrier(ls, seq, AT_DIRECTORY))
		return false;
	if (!ls->recovered)
		copy_member_locks(ls);
	return recovery_barrier(ls, seq, AT_LOCKS) && recovery_barrier(ls, seq, AT_END) &&
	       ls->seq == seq;
}

static bool dlm_start_is_pending(const void *arg)
{
	return ((const struct lockspace *)arg)->start.exists;
}

static bool lockspace_is_stopped(const void *arg)
{
	return !((const struct lockspace *)arg)->running;
}

/*
 * Simulates recover_done_delay_ms, which postpones the recover_done callback. During the delay, the
 * DLM already grants locks and the daemon may unblock GFS2. Stopping the lockspace ends the delay.
 */
static void delay_recover_done(struct lockspace *ls)
{
	if (!ls->done_delay_ms)
		return;
	model_cover("delayed end of a DLM recovery", 1);
	task_await(lockspace_is_stopped, ls, ls->done_delay_ms * MS);
}

static void recovery_thread(void *arg)
{
	struct lockspace *ls = arg;
	struct config_node config[NODES];

	for (;;) {
		task_await(dlm_start_is_pending, ls, FOREVER);
		ls->recovering = true;
		ls->start.exists = false;
		memcpy(config, ls->start.nodes, sizeof(config));
		if (run_recovery(ls, ls->start.seq, config)) {
			ls->running = true;
			delay_recover_done(ls);
			ls->recovered = true;
			gfs2_recover_done(ls);
		}
		ls->recovering = false;
	}
}

/* Handling of writes to the sysfs file "control" */

static bool dlm_recovery_is_idle(const void *arg)
{
	return !((const struct lockspace *)arg)->recovering;
}

void dlm_stop(struct lockspace *ls)
{
	bool was_running = ls->running;

	ls->seq++;
	ls->running = false;
	task_await(dlm_recovery_is_idle, ls, FOREVER);
	if (ls->node->dlm.stop_ns)
		task_sleep(ls->node->dlm.stop_ns);
	ls->status = 0;
	ls->started = 0;
	if (was_running)
		gfs2_recover_prep(ls);
}

/*
 * Before a node starts its lockspace, all other powered-on nodes must have stopped that lockspace,
 * or have started it in the same recovery (safety.rst, S1 and S2).
 */
static void check_dlm_start_is_safe(const struct lockspace *ls)
{
	const struct gfs2 *fs = &ls->node->gfs2[ls->number];
	const struct lockspace *other;
	unsigned int i;

	/* GFS2 must not use its locks until the journals have been replayed (safety.rst, S9). */
	if (fs->joined && !fs->first && fs->state < WITHDRAWING && !fs->blocked)
		model_fail("node %u starts the DLM of %s, but GFS2 has not blocked its locks",
			   ls->node->nodeid, ls_names[ls->number]);
	for (i = 0; i < NODES; i++) {
		other = peer_ls(ls, i);
		if (other != ls && nodes[i].host->on && other->exists && other->started &&
		    other->started != ls->started)
			model_fail("node %u starts the DLM of %s before node %u has stopped",
				   ls->node->nodeid, ls_names[ls->number], i + 1);
	}
}

/*
 * Handles a write of 1 to "control". As in the kernel, the write succeeds even if the start fails.
 */
void dlm_start(struct lockspace *ls)
{
	struct config_space *config = &ls->node->dlm.config[ls->number];
	unsigned int i;

	if (!config->exists || ls->running)
		return;
	ls->start.exists = true;
	ls->start.seq = ++ls->seq;
	memcpy(ls->start.nodes, config->nodes, sizeof(config->nodes));
	for (i = 0; i < NODES; i++)
		config->nodes[i].is_new = false;
	ls->started = lockspace_group_state(ls->number).recovery_seq;
	check_dlm_start_is_safe(ls);
}

static void stop_all_lockspaces(void *arg)
{
	struct node *node = arg;
	struct lockspace *ls;

	for (ls = node->dlm.lockspaces; ls < node->dlm.lockspaces + LOCKSPACES; ls++)
		if (ls->exists && ls->running)
			dlm_stop(ls);
}

void dlm_close_monitor(struct node *node)
{
	node->dlm.has_monitor = false;
	task_spawn(&node->host->tasks, stop_all_lockspaces, node);
}

/* Lockspaces */

static bool lockspace_mutex_is_free(const void *arg)
{
	return !((const struct dlm *)arg)->busy;
}

/* Serializes the creation and release of a node's lockspaces. */
static void acquire_lockspace_mutex(struct dlm *dlm)
{
	while (dlm->busy)
		task_await(lockspace_mutex_is_free, dlm, FOREVER);
	dlm->busy = true;
}

static bool event_done_was_written(const void *arg)
{
	return ((const struct lockspace *)arg)->event_done;
}

/*
 * Handles a write to "event_done". A write without a pending uevent would be mistaken for the reply
 * to the next uevent, so post_uevent_and_wait() fails the run in that case.
 */
void dlm_write_event_done(struct lockspace *ls, int result)
{
	/*
	 * After refusing a lockspace, the daemon must not write event_done again. A second write
	 * could arrive late and hit the lockspace of the next mount.
	 */
	if (ls->event_result < 0)
		model_fail("node %u writes event_done again after refusing lockspace %s",
			   ls->node->nodeid, ls_names[ls->number]);
	ls->event_result = result;
	ls->event_done = true;
}

static int post_uevent_and_wait(struct lockspace *ls, const char *action)
{
	if (ls->event_done)
		model_fail("node %u got an unsolicited event_done for %s", ls->node->nodeid,
			   ls_names[ls->number]);
	post_uevent(ls->node, "ACTION=%s%cSUBSYSTEM=dlm%cLOCKSPACE=%s", action, 0, 0,
		    ls_names[ls->number]);
	task_await(event_done_was_written, ls, FOREVER);
	ls->event_done = false;
	return ls->event_result;
}

static bool lockspace_has_recovered(const void *arg)
{
	return ((const struct lockspace *)arg)->recovered;
}

static void free_lockspace(struct lockspace *ls)
{
	ls->exists = false;
	task_group_kill(&ls->tasks);
}

static int create_lockspace(struct lockspace *ls)
{
	static uint64_t last_instance;
	struct node *node = ls->node;
	unsigned int number = ls->number;
	int err;

	if (!node->dlm.has_monitor)
		return -EUNATCH;
	if (!dlm_comm_seq(node, node->nodeid))
		return -ENOTCONN;
	*ls = (struct lockspace){
		.node = node, .number = number, .tasks.parent = &node->host->tasks,
		.exists = true, .instance = ++last_instance,
	};
	task_spawn(&ls->tasks, recovery_thread, ls);
	err = post_uevent_and_wait(ls, "online");
	if (err < 0) {
		/*
		 * A refused lockspace stays in sysfs briefly, and appears to be still waiting for
		 * the daemon's reply. Sometimes reload the daemon during that time.
		 */
		if (node->daemon && !reloads_over && random_chance(500))
			process_signal(node->daemon, SIGHUP);
		task_sleep(random_below(50 * MS));
		free_lockspace(ls);
		return err;
	}
	task_await(lockspace_has_recovered, ls, FOREVER);
	return 0;
}

int dlm_new_lockspace(struct lockspace *ls)
{
	int err;

	acquire_lockspace_mutex(&ls->node->dlm);
	err = create_lockspace(ls);
	ls->node->dlm.busy = false;
	return err;
}

static bool is_last_lockspace(const struct lockspace *ls)
{
	const struct lockspace *other = ls->node->dlm.lockspaces;

	for (; other < ls->node->dlm.lockspaces + LOCKSPACES; other++)
		if (other != ls && other->exists)
			return false;
	return true;
}

#define CLOSE_NS	(30 * SECOND)	/* shutdown handshake timeout; longer in the real DLM */

static bool can_close_connections(const void *arg)
{
	const struct lockspace *ls = arg;
	unsigned int i;

	for (i = 0; i < NODES; i++)
		if (ls->node->dlm.sessions[i] && nodes[i].host->on &&
		    connection_is_stalled(ls->node, &nodes[i]))
			return false;
	return true;
}

static void close_connections(struct lockspace *ls)
{
	struct node *other;

	if (!ls->node->dlm.loses_handshake && random_chance(100))
		stall_node_connections(ls->node);
	task_await(can_close_connections, ls, CLOSE_NS);
	for_each_node(other) {
		if (ls->node->dlm.sessions[node_index(other)] &&
		    !connection_is_stalled(ls->node, other) && !ls->node->dlm.loses_handshake)
			other->dlm.sessions[node_index(ls->node)] = 0;
		ls->node->dlm.sessions[node_index(other)] = 0;
	}
}

void dlm_release_lockspace(struct lockspace *ls)
{
	acquire_lockspace_mutex(&ls->node->dlm);
	if (ls->node->dlm.has_monitor)
		post_uevent_and_wait(ls, "offline");
	ls->has_left = true;
	if (is_last_lockspace(ls))
		close_connections(ls);
	free_lockspace(ls);
	ls->node->dlm.busy = false;
}

/* Locks */

static bool modes_conflict(enum lock_mode a, enum lock_mode b)
{
	return a && b && (a == MODE_EXCLUSIVE || b == MODE_EXCLUSIVE);
}

/*
 * Returns the lockspace on the node that masters @lock. Returns NULL if the master is unreachable,
 * or if either node is in DLM recovery.
 */
static struct lockspace *find_lock_master(struct lockspace *ls, unsigned int lock)
{
	struct lockspace *master;
	unsigned int i, k = 0;

	for (i = 0; i < NODES; i++)
		k += ls->members[i].present;
	if (!k)
		return NULL;
	for (k = lock % k, i = 0; !ls->members[i].present || k--; i++)
		;
	master = peer_ls(ls, i);
	return ls->running && master->exists && master->running &&
			       master->members[node_index(ls->node)].present &&
			       (master == ls || try_establish_session(ls->node, master->node)) ?
		       master :
		       NULL;
}

/* Returns 0, -EAGAIN on a conflict, or -EBUSY if the master is unavailable. */
static int check_lock_grantable(struct lockspace *ls, unsigned int lock, enum lock_mode mode)
{
	const struct lockspace *master = find_lock_master(ls, lock);
	unsigned int i, own = node_index(ls->node);

	if (!master)
		return -EBUSY;
	for (i = 0; i < NODES; i++)
		if (i != own && modes_conflict(i == node_index(master->node) ? master->held[lock] :
							       master->known[i][lock], mode))
			return -EAGAIN;
	return 0;
}

/*
 * Fails the run if another node holds @lock in a conflicting mode, even if the lock's master does
 * not know of that holder.
 */
static void check_lock_conflicts(const struct lockspace *ls, unsigned int lock, enum lock_mode mode)
{
	const struct lockspace *other;
	unsigned int i;

	for (i = 0; i < NODES; i++) {
		other = peer_ls(ls, i);
		if (other != ls && nodes[i].host->on && other->exists && !other->is_unused &&
		    modes_conflict(other->held[lock], mode))
			model_fail("lock %u of %s has two owners: node %u, and now node %u",
				   lock, ls_names[ls->number], i + 1, ls->node->nodeid);
	}
}

static void set_lock_mode(struct lockspace *ls, unsigned int lock, enum lock_mode mode)
{
	unsigned int i;

	check_lock_conflicts(ls, lock, mode);
	ls->held[lock] = mode;
	for (i = 0; i < NODES; i++)
		if (peer_ls(ls, i)->members[node_index(ls->node)].present)
			peer_ls(ls, i)->known[node_index(ls->node)][lock] = mode;
}

struct lock_request {
	struct lockspace *ls;
	unsigned int lock;
	enum lock_mode mode;
};

static bool lock_is_grantable(const void *arg)
{
	const struct lock_request *req = arg;

	return !check_lock_grantable(req->ls, req->lock, req->mode);
}

static bool master_is_available(const void *arg)
{
	const struct lock_request *req = arg;

	return check_lock_grantable(req->ls, req->lock, req->mode) != -EBUSY;
}

bool dlm_try_lock(struct lockspace *ls, unsigned int lock, enum lock_mode mode)
{
	const struct lock_request req = { ls, lock, mode };
	int ret;

	while ((ret = check_lock_grantable(ls, lock, mode)) == -EBUSY)
		task_await(master_is_available, &req, FOREVER);
	if (!ret)
		set_lock_mode(ls, lock, mode);
	return !ret;
}

void dlm_lock(struct lockspace *ls, unsigned int lock, enum lock_mode mode)
{
	const struct lock_request req = { ls, lock, mode };

	ls->wanted[lock] = mode;
	while (check_lock_grantable(ls, lock, mode))
		task_await(lock_is_grantable, &req, FOREVER);
	ls->wanted[lock] = MODE_NONE;
	set_lock_mode(ls, lock, mode);
}

/*
 * Returns true if another node waits for @lock, which this node holds, and the master is reachable.
 */
bool dlm_lock_has_waiter(struct lockspace *ls, unsigned int lock)
{
	unsigned int i;

	if (!ls->held[lock] || !find_lock_master(ls, lock))
		return false;
	for (i = 0; i < NODES; i++)
		if (peer_ls(ls, i) != ls && peer_ls(ls, i)->exists &&
		    peer_ls(ls, i)->wanted[lock] && peer_ls(ls, i)->running &&
		    peer_ls(ls, i)->members[node_index(ls->node)].present &&
		    try_establish_session(&nodes[i], ls->node))
			return true;
	return false;
}
