// SPDX-License-Identifier: GPL-2.0-only
/*
 * Each node knows only its own locks, and grants a request once every peer has given a permit for
 * it. This is the mutual exclusion of Ricart and Agrawala, for byte ranges. An unlock is local. It
 * sends the permits that the lock had held back, so a waiter gets the lock after one hop.
 *
 * Safety (safety.rst, K4). A node gives no permit against a lock that it holds. By giving one, it
 * gives up the permits that it has from that peer for conflicting requests, and those that are on
 * their way. So of two conflicting requests, at most one has the other node's permit.
 *
 * Promises. A node with no lock and no request on the file permits everything until it asks for
 * something itself. The sole user of a file thus sends nothing. A promise is noted only by the node
 * that has received it, which may forget it at any time.
 *
 * Progress. Requests are ordered by a Lamport clock, and a node holds back the permit for a request
 * that conflicts with an older one of its own, its leader. But a request that waits for a lock must
 * block nobody, or programs would deadlock that do not on a local filesystem. So a blocked request
 * leads only those that wait and that the same lock blocks. They inherit that blocker, and keep
 * their places in line. Local requests follow their leaders in the same way, without asking.
 *
 * The peer of a waiting ask is told of each change of the blocker. A blocked request asks nobody.
 */
#include <linux/bits.h>
#include <linux/errno.h>
#include <linux/minmax.h>
#include <linux/sched.h>
#include <linux/slab.h>

#include "plock_queue.h"

static_assert(VCS_GROUP_MEMBERS_MAX <= 64);

/* What one peer has said about a local request. */
struct plock_answer {
	enum { UNASKED, ASKED, BUSY, PERMITTED } state;
	/* A permit is void if the peer had seen fewer of this node's permits when it gave it. */
	u64 permits_needed;
	struct plock blocker;
};

/* The bytes on which something has changed. Requests that lie outside need no new decision. */
struct span {
	u64 start;
	u64 end;
};

#define EMPTY_SPAN	((struct span){ U64_MAX, 0 })
#define WHOLE_FILE	((struct span){ 0, U64_MAX })

static struct span span_of(const struct plock *lock)
{
	return (struct span){ lock->start, lock->end };
}

static void span_add(struct span *span, struct span other)
{
	span->start = min(span->start, other.start);
	span->end = max(span->end, other.end);
}

/* The queues */

static int compare_number(const void *number, const struct rb_node *node)
{
	return plock_cmp(*(const u64 *)number,
			 rb_entry(node, struct plock_queue, by_number)->number);
}

static bool queue_is_less(struct rb_node *a, const struct rb_node *b)
{
	return compare_number(&rb_entry(a, struct plock_queue, by_number)->number, b) < 0;
}

struct plock_queue *plock_queue_find(const struct plock_queues *queues, u64 number)
{
	return rb_entry_safe(rb_find(&number, &queues->by_number, compare_number),
			     struct plock_queue, by_number);
}

static void queue_free(struct plock_queues *queues, struct plock_queue *queue)
{
	queues->nr_idle -= queue->is_idle;
	rb_erase(&queue->by_number, &queues->by_number);
	list_del(&queue->node);
	kfree(queue);
}

static struct plock_queue *queue_add_request(struct plock_queues *queues,
					     struct plock_request *request)
{
	struct plock_queue *queue = plock_queue_find(queues, request->lock.number);
	struct plock_request *older;

	if (!queue) {
		queue = kzalloc(sizeof(*queue), GFP_PLOCK);
		queue->number = request->lock.number;
		INIT_LIST_HEAD(&queue->node);
		INIT_LIST_HEAD(&queue->requests);
		rb_add(&queue->by_number, &queues->by_number, queue_is_less);
	}
	queues->nr_idle -= queue->is_idle;
	queue->is_idle = false;
	list_move_tail(&queue->node, &queues->busy);

	list_for_each_entry_reverse(older, &queue->requests, node)
		if (plock_cmp_age(&older->lock, &request->lock) < 0)
			break;
	list_add(&request->node, &older->node);
	return queue;
}

/* This may free @queue, or an idle one. */
static void queue_retire_if_empty(struct plock_queues *queues, struct plock_queue *queue)
{
	if (!list_empty(&queue->requests))
		return;
	if (!queue->promises) {
		queue_free(queues, queue);
		return;
	}
	queue->is_idle = true;
	list_move_tail(&queue->node, &queues->idle);
	if (++queues->nr_idle > queues->max_idle)
		queue_free(queues, list_first_entry(&queues->idle, struct plock_queue, node));
}

static struct plock_request *queue_find_request(struct plock_queue *queue, u32 nodeid, u64 stamp)
{
	struct plock_request *request;

	if (!queue)
		return NULL;
	list_for_each_entry(request, &queue->requests, node)
		if (request->lock.nodeid == nodeid && request->lock.stamp == stamp)
			return request;
	return NULL;
}

static bool is_local(const struct plock_queues *queues, const struct plock_request *request)
{
	return request->lock.nodeid == queues->local_nodeid;
}

int plock_queues_find_peer(const struct plock_queues *queues, u32 nodeid)
{
	unsigned int i;

	for (i = 0; i < queues->nr_peers; i++)
		if (queues->peers[i].nodeid == nodeid)
			return i;
	return -1;
}

static void send_msg(struct plock_queues *queues, unsigned int peer, enum plock_msg_type type,
		     const struct plock *request, const struct plock *blocker)
{
	struct plock_msg msg = {
		.type = type,
		.permits_seen = queues->peers[peer].permits_seen,
		.request = *request,
	};

	if (blocker)
		msg.blocker = *blocker;
	queues->ops->send(queues, queues->peers[peer].nodeid, &msg);
}

/* Decisions */

/* Returns true if @request has a leader. If that is blocked, this also sets *@blocker. */
static bool has_leader(const struct plock_queues *queues, const struct plock_queue *queue,
		       const struct plock_request *request, const struct plock **blocker)
{
	const struct plock_request *older;

	list_for_each_entry(older, &queue->requests, node) {
		if (older == request)
			break;
		if (!is_local(queues, older) || !plock_conflicts(&older->lock, &request->lock))
			continue;
		if (!older->is_blocked)
			return true;
		if (request->lock.wait && plock_conflicts(&older->blocker, &request->lock)) {
			*blocker = &older->blocker;
			return true;
		}
	}
	return false;
}

/*
 * Returns true for a change. Only the part of @blocker within the request is kept, because nobody
 * reports what happens to the rest.
 */
static bool set_blocker(struct plock_request *request, const struct plock *blocker)
{
	const struct plock old = request->blocker;
	struct plock *new = &request->blocker;
	bool was_blocked = request->is_blocked;

	request->is_blocked = blocker;
	if (!blocker)
		return was_blocked;
	*new = *blocker;
	new->start = max(new->start, request->lock.start);
	new->end = min(new->end, request->lock.end);
	return !was_blocked || new->start != old.start || new->end != old.end ||
	       new->exclusive != old.exclusive || new->nodeid != old.nodeid ||
	       new->owner != old.owner;
}

static void give_permit(struct plock_queues *queues, struct plock_queue *queue, unsigned int peer,
			const struct plock *ask)
{
	bool uses_file = plock_table_has_file(queues->table, queue->number);
	struct plock_request *request;
	struct plock_answer *answer;

	queues->peers[peer].permits_given++;
	list_for_each_entry(request, &queue->requests, node) {
		uses_file |= is_local(queues, request);
		if (!request->answers || !plock_conflicts(&request->lock, ask))
			continue;
		answer = &request->answers[peer];
		answer->permits_needed = queues->peers[peer].permits_given;
		if (answer->state == PERMITTED)
			answer->state = UNASKED;
	}
	send_msg(queues, peer, uses_file ? PLOCK_MSG_PERMIT : PLOCK_MSG_PROMISE, ask, NULL);
}

static void ask_free(struct plock_request *ask)
{
	list_del(&ask->node);
	kfree(ask);
}

/* Returns true if younger requests may be affected. */
static bool decide_ask(struct plock_queues *queues, struct plock_queue *queue,
		       struct plock_request *ask)
{
	const struct plock *blocker = plock_table_find_conflict(queues->table, &ask->lock);
	unsigned int peer = plock_queues_find_peer(queues, ask->lock.nodeid);

	if (!blocker && !has_leader(queues, queue, ask, &blocker)) {
		give_permit(queues, queue, peer, &ask->lock);
		ask_free(ask);
		return true;
	}
	if (blocker && set_blocker(ask, blocker)) {
		/* F_GETLK reports the whole lock. */
		send_msg(queues, peer, PLOCK_MSG_BUSY, &ask->lock, blocker);
		if (!ask->lock.wait)
			ask_free(ask);
	}
	return false;
}

static void complete_request(struct plock_queues *queues, struct plock_request *request, int result,
			     const struct plock *conflict)
{
	struct plock_answer *answers = request->answers;
	unsigned int i;

	for (i = 0; answers && i < queues->nr_peers; i++)
		if (answers[i].state == ASKED || (answers[i].state == BUSY && request->lock.wait))
			send_msg(queues, i, PLOCK_MSG_WITHDRAW, &request->lock, NULL);
	list_del(&request->node);
	queues->ops->complete(queues, request, result, conflict);
	kfree(answers);
}

/* Ask the peers whose permit is missing. Returns true if there are none. */
static bool collect_permits(struct plock_queues *queues, const struct plock_queue *queue,
			    struct plock_request *request)
{
	struct plock_answer *answer;
	bool has_all = true;
	unsigned int i;

	for (i = 0; i < queues->nr_peers; i++) {
		if (queue->promises & BIT_ULL(i))
			continue;
		if (!request->answers)
			request->answers = kcalloc(queues->nr_peers, sizeof(*answer), GFP_PLOCK);
		answer = &request->answers[i];
		if (answer->state == UNASKED) {
			answer->state = ASKED;
			send_msg(queues, i, PLOCK_MSG_ASK, &request->lock, NULL);
		}
		has_all &= answer->state == PERMITTED;
	}
	return has_all;
}

/*
 * Return a lock of a peer that blocks @request, or NULL. An inherited blocker is second-hand, and
 * is outdated once its holder has given a permit. Believing it would let the holder jump the line.
 */
static const struct plock *find_remote_blocker(const struct plock_queues *queues,
					       const struct plock_request *request)
{
	const struct plock_answer *answers = request->answers;
	unsigned int i;
	int holder;

	for (i = 0; answers && i < queues->nr_peers; i++) {
		if (answers[i].state != BUSY)
			continue;
		holder = plock_queues_find_peer(queues, answers[i].blocker.nodeid);
		if (holder >= 0 && answers[holder].state != PERMITTED)
			return &answers[i].blocker;
	}
	return NULL;
}

/* Returns true if younger requests may be affected. A grant adds its bytes to @granted. */
static bool decide_request(struct plock_queues *queues, struct plock_queue *queue,
			   struct plock_request *request, struct span *granted)
{
	const struct plock *blocker = plock_table_find_conflict(queues->table, &request->lock) ?:
				      find_remote_blocker(queues, request);
	bool must_wait, has_changed;

	must_wait = blocker || has_leader(queues, queue, request, &blocker) || !queues->may_grant;
	has_changed = set_blocker(request, blocker);

	if (blocker && !request->lock.wait) {
		complete_request(queues, request, -EAGAIN, blocker);
	} else if (request->is_interrupted && (blocker || !queues->may_grant)) {
		complete_request(queues, request, -ERESTARTSYS, NULL);
	} else if (!must_wait && collect_permits(queues, queue, request)) {
		span_add(granted, span_of(&request->lock));
		complete_request(queues, request, 0, NULL);
	} else {
		return has_changed;
	}
	return true;
}

/* A grant also affects older requests, so it takes another pass. This may free @queue. */
static void queue_decide(struct plock_queues *queues, struct plock_queue *queue,
			 struct span changed)
{
	struct plock_request *request, *next;
	struct span granted, span;

	for (; changed.start <= changed.end; changed = granted) {
		granted = EMPTY_SPAN;
		list_for_each_entry_safe(request, next, &queue->requests, node) {
			span = span_of(&request->lock);
			if (span.end < changed.start || span.start > changed.end)
				continue;
			if (is_local(queues, request) ?
			    decide_request(queues, queue, request, &granted) :
			    decide_ask(queues, queue, request))
				span_add(&changed, span);
			cond_resched();
		}
	}
	queue_retire_if_empty(queues, queue);
}

/* Local events */

void plock_queue_submit(struct plock_queues *queues, struct plock_request *request)
{
	request->lock.stamp = ++queues->clock;
	queue_decide(queues, queue_add_request(queues, request), span_of(&request->lock));
}

void plock_queue_cancel(struct plock_queues *queues, struct plock_request *request, int error)
{
	struct plock_queue *queue = plock_queue_find(queues, request->lock.number);
	const struct span span = span_of(&request->lock);

	complete_request(queues, request, error, NULL);
	queue_decide(queues, queue, span);
}

void plock_queue_interrupt(struct plock_queues *queues, struct plock_request *request)
{
	request->is_interrupted = true;
	queue_decide(queues, plock_queue_find(queues, request->lock.number),
		     span_of(&request->lock));
}

void plock_queue_unlocked(struct plock_queues *queues, const struct plock *range)
{
	struct plock_queue *queue = plock_queue_find(queues, range->number);

	if (queue && !queue->is_idle)
		queue_decide(queues, queue, span_of(range));
}

/* Messages */

/* The requests that are under way keep the promise as a permit, and need not ask after all. */
static void end_promise(struct plock_queue *queue, unsigned int peer)
{
	struct plock_request *request;

	queue->promises &= ~BIT_ULL(peer);
	list_for_each_entry(request, &queue->requests, node)
		if (request->answers && request->answers[peer].state == UNASKED)
			request->answers[peer].state = PERMITTED;
}

static void receive_ask(struct plock_queues *queues, unsigned int peer, const struct plock *lock)
{
	struct plock_request *ask = kzalloc(sizeof(*ask), GFP_PLOCK);
	struct plock_queue *queue;

	ask->lock = *lock;
	ask->lock.nodeid = queues->peers[peer].nodeid;
	queues->clock = max(queues->clock, lock->stamp);
	queue = queue_add_request(queues, ask);
	if (queue->promises & BIT_ULL(peer))
		end_promise(queue, peer);
	queue_decide(queues, queue, span_of(lock));
}

static void note_answer(struct plock_answer *answer, const struct plock_msg *msg)
{
	if (msg->type == PLOCK_MSG_BUSY) {
		answer->state = BUSY;
		answer->blocker = msg->blocker;
	} else {
		answer->state = msg->permits_seen >= answer->permits_needed ? PERMITTED : UNASKED;
	}
}

void plock_queue_receive(struct plock_queues *queues, unsigned int peer,
			 const struct plock_msg *msg)
{
	struct plock_queue *queue = plock_queue_find(queues, msg->request.number);
	struct plock_request *request;

	if (msg->type == PLOCK_MSG_ASK) {
		receive_ask(queues, peer, &msg->request);
		return;
	}
	if (msg->type == PLOCK_MSG_WITHDRAW) {
		request = queue_find_request(queue, queues->peers[peer].nodeid, msg->request.stamp);
		if (request) {
			ask_free(request);
			queue_retire_if_empty(queues, queue);
		}
		return;
	}
	queues->peers[peer].permits_seen += msg->type != PLOCK_MSG_BUSY;
	/* Once the request has ended, this node may have sent a promise that crosses the peer's. */
	request = queue_find_request(queue, queues->local_nodeid, msg->request.stamp);
	if (!request || !request->answers)
		return;
	if (msg->type == PLOCK_MSG_PROMISE)
		queue->promises |= BIT_ULL(peer);
	note_answer(&request->answers[peer], msg);
	queue_decide(queues, queue, span_of(&request->lock));
}

/* Recovery */

void plock_queues_allow_grants(struct plock_queues *queues, bool may_grant)
{
	struct plock_queue *queue, *next;

	if (may_grant == queues->may_grant)
		return;
	queues->may_grant = may_grant;
	list_for_each_entry_safe(queue, next, &queues->busy, node)
		queue_decide(queues, queue, WHOLE_FILE);
}

void plock_queues_reset(struct plock_queues *queues, const struct vcs_group_member *members,
			u32 nr_members)
{
	struct plock_request *request, *next_request;
	struct plock_queue *queue, *next;
	u32 i;

	list_for_each_entry_safe(queue, next, &queues->idle, node)
		queue_free(queues, queue);
	list_for_each_entry_safe(queue, next, &queues->busy, node) {
		queue->promises = 0;
		list_for_each_entry_safe(request, next_request, &queue->requests, node) {
			kfree(request->answers);
			request->answers = NULL;
			request->is_blocked = false;
			if (!is_local(queues, request))
				ask_free(request);
		}
		queue_retire_if_empty(queues, queue);
	}
	queues->nr_peers = 0;
	for (i = 0; i < nr_members; i++)
		if (members[i].nodeid != queues->local_nodeid)
			queues->peers[queues->nr_peers++] =
				(struct plock_peer){ members[i].nodeid };
}

void plock_queues_abort(struct plock_queues *queues, int error)
{
	struct plock_request *request, *next_request;
	struct plock_queue *queue, *next;

	queues->may_grant = false;
	plock_queues_reset(queues, NULL, 0);
	list_for_each_entry_safe(queue, next, &queues->busy, node) {
		list_for_each_entry_safe(request, next_request, &queue->requests, node)
			complete_request(queues, request, error, NULL);
		queue_free(queues, queue);
	}
}

void plock_queues_init(struct plock_queues *queues, const struct plock_queue_ops *ops,
		       const struct plock_table *table, u32 local_nodeid)
{
	memset(queues, 0, sizeof(*queues));
	queues->ops = ops;
	queues->table = table;
	queues->local_nodeid = local_nodeid;
	queues->max_idle = PLOCK_IDLE_QUEUES_MAX;
	INIT_LIST_HEAD(&queues->busy);
	INIT_LIST_HEAD(&queues->idle);
}
