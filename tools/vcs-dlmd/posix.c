// SPDX-License-Identifier: GPL-2.0-only
/* See posix.h. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "give_up.h"
#include "posix.h"
#include "proc.h"

/* What a message is. */
enum {
	REQUEST = 1,
	HELD,		/* some of the locks of a member */
};

#define PER_MESSAGE	((VCS_GROUP_MESSAGE_MAX - 16) / sizeof(struct dlm_plock_info))

struct message {
	uint64_t what;
	uint64_t round;		/* of a request */
	struct dlm_plock_info requests[PER_MESSAGE];
};

#define HEAD	offsetof(struct message, requests)

/*
 * On one filesystem, held and waited for. Each node has the locks of all in its memory, and a
 * recovery waits until all have told theirs.
 */
#define USER_LOCKS_MAX	10000
#define NODE_LOCKS_MAX	30000
#define FEW_LOCKS	100	/* a user with no more is not the one that crowds the node */

/*
 * The kernel's list is read in pieces. Beside programs that do nothing but lock and unlock, one
 * read in fifty misses a given line, and others repeat it. So many reads have to agree.
 */
#define READS		4
#define READS_MS	1000	/* any user can make it long, and all lockspaces wait meanwhile */

/* The kernel waits for no answer. For the others it is an unlock like any other. */
#define FL_NO_ANSWER	0x80

/* The tables, what was read from the device, and what was answered. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int device = -1;

static void must(bool done)
{
	if (!done)
		give_up("POSIX locks", "no memory");
}

/* What the kernel of this node holds */

static void hold_locked(struct posix *posix, const struct dlm_plock_info *info)
{
	size_t held = posix->own.nr_held;

	must(plocks_hold(&posix->own, info));
	must(owners_count(&posix->owners, info, posix->own.nr_held - held));
}

static void release_locked(struct posix *posix, const struct dlm_plock_info *info)
{
	size_t held = posix->own.nr_held;

	must(plocks_release(&posix->own, info));
	must(owners_count(&posix->owners, info, posix->own.nr_held - held));
}

static struct asked_request *add_request_locked(struct posix *posix,
						const struct dlm_plock_info *info)
{
	struct asked_request *request = asked_add(&posix->asked, info);

	must(request);
	must(owners_count(&posix->owners, info, info->optype == DLM_PLOCK_OP_LOCK));
	return request;
}

/* Answers */

/* @other: the lock that is in the way, if that was the question. */
static void answer_locked(struct posix *posix, struct asked_request *request,
			  int rv, const struct dlm_plock_info *other)
{
	struct dlm_plock_info info = request->info;

	asked_remove(&posix->asked, request);
	info.rv = rv;
	if (!rv && info.optype == DLM_PLOCK_OP_LOCK)
		hold_locked(posix, &info);
	if (!rv && info.optype == DLM_PLOCK_OP_UNLOCK)
		release_locked(posix, &info);
	must(owners_count(&posix->owners, &info, -(info.optype == DLM_PLOCK_OP_LOCK)));
	if (other) {
		info.ex = other->ex;
		info.pid = other->pid;
		info.nodeid = other->nodeid;
		info.start = other->start;
		info.end = other->end;
	}
	/* What the kernel has cancelled it answers itself. */
	if (!info.flags && rv != -ECANCELED &&
	    write(device, &info, sizeof(info)) < 0)
		log_text(LOG_ERR, "/dev/dlm_plock: %m");
}

/*
 * If its owner has closed the file while it waited, the others may hear of that after they have
 * granted this lock, and free it as well. The kernel would keep it: so it is asked for again.
 */
static void granted_locked(struct posix *posix, struct asked_request *request)
{
	if (request->info.wait && asked_close(&posix->asked, &request->info))
		asked_repeat(&posix->asked, request);
	else
		answer_locked(posix, request, 0, NULL);
}

/* Of a request in the table of all. */
static void on_answer_locked(const struct dlm_plock_info *info, int rv,
			     const struct dlm_plock_info *other, void *arg)
{
	struct asked_request *request;
	struct posix *posix = arg;

	if ((uint32_t)info->nodeid != posix->local)
		return;
	request = asked_find(&posix->asked, info->rv);
	if (request && request->refused)
		answer_locked(posix, request, -ENOLCK, NULL);
	else if (request && !rv && info->optype == DLM_PLOCK_OP_LOCK)
		granted_locked(posix, request);
	else if (request)
		answer_locked(posix, request, rv, other);
}

/* Questions */

void posix_use_device(int fd)
{
	device = fd;
}

static size_t nr_locks_locked(const struct posix *posix)
{
	return posix->own.nr_held + posix->asked.nr;
}

/*
 * A process that unlocks the middle of a lock has two locks then. The kernel has done that already,
 * so it cannot be refused. Other users go on.
 */
static void limit_pieces_locked(const struct posix *posix, const struct dlm_plock_info *info)
{
	const struct account *user = owners_find(&posix->owners, info)->user;
	bool is_crowded = nr_locks_locked(posix) > 2 * NODE_LOCKS_MAX;

	if (user->nr <= (is_crowded ? FEW_LOCKS : 2 * USER_LOCKS_MAX))
		return;
	log_text(LOG_ERR, "%s: process %u is killed: user %llu has cut POSIX locks into %zd pieces",
		 posix->space, info->pid, user->id, user->nr);
	kill(info->pid, SIGKILL);
}

/* The kernel lets go first, and then says so. */
static void let_go_locked(struct posix *posix, struct dlm_plock_info *info)
{
	size_t held = posix->own.nr_held;

	if (info->flags)
		info->flags = FL_NO_ANSWER;
	release_locked(posix, info);
	if (posix->own.nr_held > held)
		limit_pieces_locked(posix, info);
}

static void limit_locked(struct posix *posix, struct asked_request *request)
{
	const struct account *user = owners_find(&posix->owners, &request->info)->user;

	if (user->nr <= USER_LOCKS_MAX && nr_locks_locked(posix) <= NODE_LOCKS_MAX)
		return;
	request->refused = true;
	if (!posix->was_full)
		log_text(LOG_WARNING,
			 "%s: user %llu gets no more POSIX locks (ENOLCK): it has %zd, this node %zu",
			 posix->space, user->id, user->nr - 1, posix->own.nr_held);
	posix->was_full = true;
}

static void ask_locked(struct posix *posix, struct dlm_plock_info *info)
{
	struct asked_request *request;

	if (info->optype == DLM_PLOCK_OP_UNLOCK)
		let_go_locked(posix, info);
	request = add_request_locked(posix, info);
	if (info->optype == DLM_PLOCK_OP_LOCK)
		limit_locked(posix, request);
}

/*
 * The others may have granted it by the time they hear of this. So it is unlocked, unless that
 * would take another lock from its owner.
 */
static void end_wait_locked(struct posix *posix, struct asked_request *wait)
{
	struct dlm_plock_info info = wait->info;

	answer_locked(posix, wait, -EINTR, NULL);
	info.flags = FL_NO_ANSWER;
	info.optype = PLOCK_CANCEL;
	add_request_locked(posix, &info);
	info.optype = DLM_PLOCK_OP_UNLOCK;
	if (!plocks_owns(&posix->own, &info) && !asked_tries(&posix->asked, &info))
		add_request_locked(posix, &info);
}

/* Locks on the bytes that the owner of @close has. */
struct overlaps {
	const struct posix *posix;
	const struct dlm_plock_info *close;
	size_t shared, exclusive;
};

static void count_overlap(const struct dlm_plock_info *lock, void *arg)
{
	struct overlaps *overlaps = arg;
	struct dlm_plock_info range = *overlaps->close;

	range.start = lock->start;
	range.end = lock->end;
	if (lock->number != range.number || lock->owner == range.owner ||
	    !plocks_owns(&overlaps->posix->own, &range))
		return;
	if (lock->ex)
		overlaps->exclusive++;
	else
		overlaps->shared++;
}

/*
 * The kernel's list names no owners. So the owner of @close has locks if the list has more on its
 * bytes than other owners account for. A lock too many does less harm than one too few.
 */
static bool still_holds_locked(const struct posix *posix, const struct dlm_plock_info *close)
{
	struct overlaps others = { posix, close, 0, 0 };
	uint64_t until_ms = now_ms() + READS_MS;
	unsigned int yes = 0, no = 0;

	plocks_each(&posix->own, count_overlap, &others);
	while (yes < READS && no < READS) {
		struct overlaps listed = { posix, close, 0, 0 };
		bool whole = process_locks(posix->device, until_ms, count_overlap, &listed);

		if (listed.exclusive)
			return true;
		if (!whole)
			break;
		if (listed.shared > others.shared)
			yes++;
		else
			no++;
	}
	if (yes + no >= 2 && (yes < no || !others.shared))
		return yes >= no;
	log_text(LOG_WARNING, "%s: process %u may keep POSIX locks on inode %llu: /proc/locks %s",
		 posix->space, close->pid, close->number,
		 yes + no >= 2 ? "does not tell readers apart" : "cannot be read in time");
	return true;
}

/* May this close be about a thread that was killed with others? Then one fewer is untold. */
static bool take_untold_locked(struct posix *posix, const struct dlm_plock_info *close)
{
	struct posix_untold *untold;

	for (untold = posix->untold; untold < posix->untold + UNTOLD_MAX; untold++) {
		if (untold->nr && untold->close.owner == close->owner &&
		    untold->close.pid == close->pid && untold->close.number == close->number) {
			untold->nr--;
			return true;
		}
	}
	return false;
}

/*
 * Linux before 6.6 says the same when a file is closed and when a thread is killed as it waits for
 * a lock. The owner of that thread may live on, with its other locks: only the kernel's own list
 * tells. The kernel takes back a request that was not read yet, so a close by another process than
 * the one that has locked may be a killed thread, too. Returns whether that list was read.
 */
static bool close_locked(struct posix *posix, struct dlm_plock_info *info)
{
	const struct dlm_plock_info *held = plocks_owns(&posix->own, info);
	bool may_be_kill = process_kill_is_close();
	struct asked_request *wait = may_be_kill ? asked_wait(&posix->asked, info) : NULL;
	bool was_waiting = wait || take_untold_locked(posix, info);
	bool is_unclear = may_be_kill && held && (was_waiting || held->pid != info->pid);
	size_t nr;

	/* It holds nothing, and an unlock would come after what it tries to get. */
	if (!wait && !held && asked_tries(&posix->asked, info))
		return false;
	if (is_unclear ? !still_holds_locked(posix, info) : !wait) {
		ask_locked(posix, info);
		return is_unclear;
	}
	/* The threads of a process are killed together, and the kernel tells of each. */
	for (nr = 0; wait; wait = asked_wait(&posix->asked, info), nr++)
		end_wait_locked(posix, wait);
	if (nr > 1)
		posix->untold[posix->next_untold++ % UNTOLD_MAX] =
			(struct posix_untold){ *info, nr - 1 };
	return is_unclear;
}

bool posix_take(struct posix *(*find)(uint32_t id))
{
	struct dlm_plock_info info;
	bool took_long = false;
	struct posix *posix;

	pthread_mutex_lock(&lock);
	while (!took_long && read(device, &info, sizeof(info)) == sizeof(info)) {
		posix = find(info.fsid);
		if (posix && (info.flags & DLM_PLOCK_FL_CLOSE)) {
			took_long = close_locked(posix, &info);
		} else if (posix) {
			ask_locked(posix, &info);
		} else if (!info.flags) {
			info.rv = -ENOLCK;
			if (write(device, &info, sizeof(info)) < 0)
				log_text(LOG_ERR, "/dev/dlm_plock: %m");
		}
	}
	pthread_mutex_unlock(&lock);
	return !took_long;
}

/* The beginning, and the end */

void posix_open(struct posix *posix, const char *space)
{
	*posix = (struct posix){
		.space = space,
		.all = { .answer = on_answer_locked, .arg = posix },
	};
	asked_start(&posix->asked);
}

static void write_one(const struct dlm_plock_info *info, void *arg)
{
	struct dlm_plock_info copy = *info;

	PASS((struct handover *)arg, copy);
}

static void write_requests(struct posix *posix, struct handover *h)
{
	const struct asked_request *request;

	PASS(h, posix->own.nr_held);
	plocks_each(&posix->own, write_one, h);
	PASS(h, posix->asked.nr);
	TAILQ_FOREACH(request, &posix->asked.all, entry)
		write_one(&request->info, h);
}

static void read_requests(struct posix *posix, struct handover *h)
{
	struct dlm_plock_info info;
	size_t nr;

	pthread_mutex_lock(&lock);
	for (PASS(h, nr); nr && !h->broken; nr--) {
		PASS(h, info);
		hold_locked(posix, &info);
	}
	for (PASS(h, nr); nr && !h->broken; nr--) {
		PASS(h, info);
		add_request_locked(posix, &info);
	}
	pthread_mutex_unlock(&lock);
}

void posix_pass(struct posix *posix, struct handover *h)
{
	PASS(h, posix->device);
	PASS(h, posix->untold);
	PASS(h, posix->next_untold);
	if (h->writes)
		write_requests(posix, h);
	else
		read_requests(posix, h);
}

void posix_close(struct posix *posix)
{
	pthread_mutex_lock(&lock);
	while (posix->asked.nr)
		answer_locked(posix, TAILQ_FIRST(&posix->asked.all), -ENOLCK, NULL);
	owners_clear(&posix->owners);
	plocks_clear(&posix->own);
	plocks_clear(&posix->all);
	pthread_mutex_unlock(&lock);
	free(posix->told);
}

/* A round */

static void copy(const struct dlm_plock_info *info, void *arg)
{
	struct posix *posix = arg;

	posix->told[posix->next] = *info;
	posix->told[posix->next++].nodeid = posix->local;
}

void posix_start(struct posix *posix, const struct vcs_group_change *change)
{
	free(posix->told);
	posix->round = change->recovery_seq;
	posix->next = 0;
	pthread_mutex_lock(&lock);
	posix->local = change->local;
	plocks_clear(&posix->all);
	posix->nr_told = posix->own.nr_held;
	posix->told = calloc(posix->nr_told + 1, sizeof(*posix->told));
	must(posix->told);
	plocks_each(&posix->own, copy, posix);
	posix->asked.unsent = TAILQ_FIRST(&posix->asked.all);
	pthread_mutex_unlock(&lock);
	posix->next = 0;
}

bool posix_is_told(const struct posix *posix)
{
	return !posix->told;
}

static int tell_group(struct posix *posix, uint64_t what, uint64_t round,
		      const struct dlm_plock_info *requests, size_t nr)
{
	struct message message = { .what = what, .round = posix->round };

	memcpy(message.requests, requests, nr * sizeof(*requests));
	return vcs_group_send(posix->group, round, &message,
			      HEAD + nr * sizeof(*requests));
}

static bool send_held(struct posix *posix)
{
	size_t nr;
	int ret;

	while ((nr = posix->nr_told - posix->next)) {
		if (nr > PER_MESSAGE)
			nr = PER_MESSAGE;
		ret = tell_group(posix, HELD, posix->round, posix->told + posix->next, nr);
		/* The round may be void: then another one begins. */
		if (ret && ret != -ESTALE)
			return false;
		posix->next += nr;
	}
	free(posix->told);
	posix->told = NULL;
	return true;
}

static bool send_requests_locked(struct posix *posix)
{
	const struct asked_request *request;

	while ((request = posix->asked.unsent)) {
		struct dlm_plock_info info = request->info;

		info.nodeid = posix->local;
		/* Its answer has to wait for its turn all the same. */
		if (request->refused)
			info.optype = DLM_PLOCK_OP_GET;
		if (tell_group(posix, REQUEST, 0, &info, 1))
			return false;
		posix->asked.unsent = TAILQ_NEXT(request, entry);
	}
	return true;
}

bool posix_send(struct posix *posix)
{
	bool done;

	if (!posix->round)
		return true;
	if (!send_held(posix))
		return false;
	pthread_mutex_lock(&lock);
	done = send_requests_locked(posix);
	pthread_mutex_unlock(&lock);
	return done;
}

void posix_message(struct posix *posix, const void *data, size_t len)
{
	const struct message *message = data;
	size_t i, nr;

	/* It is from this program, but perhaps of another version. */
	if (len < HEAD || (len - HEAD) % sizeof(*message->requests))
		return;
	nr = (len - HEAD) / sizeof(*message->requests);
	pthread_mutex_lock(&lock);
	switch (message->what) {
	case REQUEST:
		/* One of an earlier round is asked again. */
		if (message->round == posix->round)
			must(plocks_apply(&posix->all, message->requests));
		break;
	case HELD:
		for (i = 0; i < nr; i++)
			must(plocks_hold(&posix->all, &message->requests[i]));
		break;
	}
	pthread_mutex_unlock(&lock);
}

/* Who waits */

struct shown {
	const struct posix *posix;
	FILE *out;
};

static void show_wait(const struct dlm_plock_info *request,
		      const struct dlm_plock_info *held, void *arg)
{
	const struct shown *shown = arg;
	const struct asked_request *own = NULL;

	if ((uint32_t)request->nodeid == shown->posix->local)
		own = asked_find(&shown->posix->asked, request->rv);
	fprintf(shown->out, "%llu %llu %llu %d %d %ld %d %d %s\n", request->number,
		request->start, request->end, request->nodeid, request->pid,
		own ? own->since.tv_sec : 0, held ? held->nodeid : 0,
		held ? held->pid : 0, shown->posix->space);
}

void posix_show(struct posix *posix, FILE *out)
{
	struct shown shown = { posix, out };

	pthread_mutex_lock(&lock);
	plocks_each_wait(&posix->all, show_wait, &shown);
	pthread_mutex_unlock(&lock);
}
