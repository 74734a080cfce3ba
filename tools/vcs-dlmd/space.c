// SPDX-License-Identifier: GPL-2.0-only
/*
 * See space.h.
 *
 * Locking: spaces_lock guards the list, what the main thread tells a lockspace, its stall, and who
 * is in it while it begins or runs; with it the kernel is answered, and that is noted. All else of
 * a lockspace belongs to its thread.
 */
#include <errno.h>
#include <libvcs.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "dlm.h"
#include "give_up.h"
#include "journal.h"
#include "journal_map.h"
#include "lib/reserved_disks.h"
#include "nodes.h"
#include "orphans.h"
#include "paths.h"
#include "posix.h"
#include "roster.h"
#include "space.h"
#include "watch.h"

#define PREFIX		"dlm:"
#define STACK_SIZE	(256 * 1024)	/* it is locked memory */
#define LOOK_MS		10		/* the kernel does not say when locks are recovered */
#define AGAIN_MS	50
#define SELDOM_MS	400
#define ASKS_MS		2500		/* a DLM asks its last question so late after a round */
#define STOPS_MS	500		/* for the other nodes to stop their DLMs */
#define THAW_MS		1000		/* by then GFS2 has stopped freezing locks */
#define CHECK_MS	5000		/* no event says that GFS2 begins to withdraw */
#define WITHDRAW_MS	60000		/* GFS2 itself waits for up to 15 s in a withdrawal */

/* What the group has said of the round that begins. */
struct told {
	struct vcs_group_change change;
	struct vcs_group_member members[VCS_GROUP_MEMBERS_MAX];
	struct vcs_group_member left[ROSTER_DEPARTED_MAX];
	struct vcs_group_member failed[ROSTER_DEPARTED_MAX];
};

struct space {
	struct space *next;
	char name[DLM_NAME_MAX + 1];
	int wake;			/* an eventfd: the main thread has something to say */
	bool rests;			/* its thread waits, and has left nothing half done */
	bool leaves;			/* the kernel wants to be out of the group, */
	bool withdraws;			/* or its filesystem gives up after an error */
	uint64_t replayed;		/* a bit for each journal that GFS2 has on this node, */
	uint64_t skipped;		/* or has not, and is no longer at it */
	struct roster roster;
	enum stall stall;		/* a copy of monitor.stall for other threads */
	struct journal_map journal_map;	/* its entries are written under spaces_lock */

	struct vcs_group *group;
	struct posix posix;
	struct journal journal;
	struct orphans orphans;
	struct stall_monitor monitor;
	struct told told;
	bool freezing;			/* GFS2 here would deadlock in the replay of this round */
	bool begins;			/* the DLM is yet to be started with them */
	bool failed;			/* a member has, since this node came in */
	bool lost;			/* one has died whose journal it does not know, */
	bool seeks;			/* or GFS2 here cannot replay it: dlm_seeks_journal(), */
	bool unblocks;			/* and can go on once the DLM has recovered */
	bool unblocked;			/* GFS2 was told that it may use its locks */
	uint64_t recovers;		/* the round whose recovery is under way; 0 none */
	int look_ms;			/* until this looks at it again */
	uint64_t asked_until_ms;	/* other DLMs may ask this DLM for its status */
	bool blocked;			/* since then GFS2 may use no lock yet, */
	bool says_blocked;		/* and people can see that */
	uint64_t check_at_ms;		/* when check_gfs2() is due; 0 in a round */
	bool thawed;			/* by dlm_thaw(), since the last round */
	unsigned int withdrawn_ms;	/* how long GFS2 has withdrawn outside of rounds */
	bool outgrown;			/* all know that from the last round: see orphans.h */
	bool recovered;			/* the others have recovered what this node left */
};

static pthread_mutex_t spaces_lock = PTHREAD_MUTEX_INITIALIZER;
static struct space *spaces;
static const char *cluster;

/* What the group says */

static void halt(struct space *space)
{
	if (space->roster.runs && !dlm_stop(space->name))
		give_up(space->name, "the DLM cannot be stopped");
	pthread_mutex_lock(&spaces_lock);
	space->roster.runs = false;
	space->begins = false;
	space->stall = STALL_NONE;
	pthread_mutex_unlock(&spaces_lock);
	space->monitor = (struct stall_monitor){ 0 };
	space->recovers = 0;
	space->blocked = false;
	space->check_at_ms = 0;
	space->thawed = false;
}

/* The DLM is about to be started with it. */
static bool meets_locked(const struct space *space, uint64_t incarnation)
{
	return space->begins &&
	       roster_is_among(space->told.members, space->told.change.nr_members, incarnation);
}

static bool any_space(bool (*has)(const struct roster *, uint64_t), uint64_t incarnation)
{
	const struct space *space;
	bool any = false;

	pthread_mutex_lock(&spaces_lock);
	for (space = spaces; space; space = space->next)
		any |= has(&space->roster, incarnation) || meets_locked(space, incarnation);
	pthread_mutex_unlock(&spaces_lock);
	return any;
}

bool spaces_use(uint64_t incarnation)
{
	return any_space(roster_needs, incarnation);
}

bool spaces_list(uint64_t incarnation)
{
	return any_space(roster_lists, incarnation);
}

/*
 * S9. The DLM makes GFS2 hold back its locks only if it was running, and it runs some time after
 * the end of a round.
 */
static int on_stop(struct vcs_group *group, void *arg)
{
	struct space *space = arg;

	(void)group;
	halt(space);
	space->asked_until_ms = UINT64_MAX;
	space->outgrown = false;
	if (space->unblocked && !dlm_block(cluster, space->name))
		give_up(space->name, "GFS2 cannot be made to hold back its locks");
	space->unblocked = false;
	return 0;
}

/*
 * The DLM has GFS2 replay the journal of a member whose node it no longer knows. If it has
 * forgotten which journal that was, GFS2 would write outside its memory: there it has to know the
 * node until it has taken it off its list of members. A node whose filesystem withdrew is alive:
 * its other lockspaces go on. False: not yet.
 */
static bool part(const struct space *space)
{
	const struct vcs_group_change *change = &space->told.change;
	const struct vcs_group_member *m;
	bool parted = true;

	for (m = change->failed; m < change->failed + change->nr_failed; m++)
		parted &= m->withdrawn ||
			  roster_forgot(&space->roster, m->incarnation) ||
			  nodes_part(m->nodeid, m->incarnation);
	return parted;
}

static void start_dlm(struct space *space)
{
	const struct vcs_group_change *change = &space->told.change;
	bool has_journals = dlm_is_gfs2(cluster, space->name);
	struct roster *roster = &space->roster;
	struct vcs_group_member old[VCS_GROUP_MEMBERS_MAX];
	const struct dlm_members before = { old, roster->nr_members };
	bool fits;

	memcpy(old, roster->members, sizeof(old));
	pthread_mutex_lock(&spaces_lock);
	fits = roster_start(roster, change, has_journals);
	space->begins = false;
	pthread_mutex_unlock(&spaces_lock);
	if (!fits || !dlm_start(space->name, &before, change))
		give_up(space->name, "the DLM cannot be started");
	/* Not earlier: a new daemon joins a lockspace that was never started, and answers. */
	if (!before.nr)
		dlm_answer(space->name, 0);
}

/* S8. False: not yet. */
static bool replay_orphans(struct space *space)
{
	if (!space->lost && !space->seeks && !space->freezing)
		return true;
	if (!orphans_are_known(&space->orphans))
		return false;
	/* GFS2 of no other node can do it. */
	space->unblocks = space->seeks && !space->orphans.ready;
	if (space->lost || space->unblocks)
		orphans_replay(&space->orphans);
	else if (space->freezing)
		orphans_try_replay(&space->orphans);
	space->freezing = false;
	space->lost = false;
	space->seeks = false;
	return true;
}

/* Prepares the DLM, and starts it. The thread calls this until that is done. */
static void begin(struct space *space)
{
	if (!space->begins || !replay_orphans(space))
		return;
	if (!part(space) || !nodes_meet(&space->told.change))
		return;
	start_dlm(space);
	space->recovers = space->told.change.recovery_seq;
}

/* Once it has called the members, it has taken off its list who is none any longer. */
static void look_at_departed(struct space *space)
{
	if (!space->roster.nr_departed || !space->roster.runs ||
	    dlm_progress(space->name) == DLM_CALLS)
		return;
	pthread_mutex_lock(&spaces_lock);
	space->roster.nr_departed = 0;
	pthread_mutex_unlock(&spaces_lock);
}

static void copy(struct vcs_group_member *to, const struct vcs_group_member **from,
		 size_t nr)
{
	memcpy(to, *from, nr * sizeof(*to));
	*from = to;
}

static int on_start(struct vcs_group *group,
		    const struct vcs_group_change *change, void *arg)
{
	struct space *space = arg;
	struct told *told = &space->told;
	struct vcs_group_member *m;

	(void)group;
	space->asked_until_ms = change->nr_members > 1 ? UINT64_MAX : 0;
	told->change = *change;
	copy(told->members, &told->change.members, change->nr_members);
	copy(told->left, &told->change.left, change->nr_left);
	copy(told->failed, &told->change.failed, change->nr_failed);
	orphans_start(&space->orphans, change);
	for (m = told->failed; m < told->failed + change->nr_failed; m++) {
		if (!roster_forgot(&space->roster, m->incarnation))
			continue;
		space->lost = true;
		/* The DLM is not to have its journal replayed. */
		m->withdrawn = false;
	}
	posix_start(&space->posix, change);
	journal_start(&space->journal, change->recovery_seq);
	space->failed |= change->nr_failed;
	space->seeks = space->failed && dlm_seeks_journal(cluster, space->name);
	/*
	 * A freeze holds sd_freeze_mutex while it waits for the failed node's locks, and GFS2
	 * needs that mutex to replay a journal. It does not take it for a clean one.
	 */
	space->freezing = change->nr_failed && dlm_is_freezing(cluster, space->name);
	space->unblocks = false;
	pthread_mutex_lock(&spaces_lock);
	space->begins = true;
	journal_map_set_members(&space->journal_map, change);
	pthread_mutex_unlock(&spaces_lock);
	space->look_ms = LOOK_MS;
	return -EINPROGRESS;
}

static void on_finish(struct vcs_group *group, uint64_t round, void *arg)
{
	struct space *space = arg;

	(void)group;
	if (space->asked_until_ms)
		space->asked_until_ms = now_ms() + ASKS_MS;
	space->recovered |= !round;
	space->outgrown = space->orphans.outgrown;
	space->journal.asks = 0;	/* no member has heard them during the round */
	space->blocked = true;
	space->look_ms = AGAIN_MS;
	space->journal.seeks = !space->unblocks && dlm_seeks_journal(cluster, space->name);
	pthread_mutex_lock(&spaces_lock);
	if (round) {
		space->roster.knows |= !space->outgrown;
		space->roster.nr_departed = 0;
	}
	pthread_mutex_unlock(&spaces_lock);
	nodes_tidy();
}

static void on_message(struct vcs_group *group, uint32_t nodeid,
		       const void *data, size_t len, void *arg)
{
	struct space *space = arg;
	size_t i;

	(void)group;
	posix_message(&space->posix, data, len);
	orphans_message(&space->orphans, space->journal.replays, data, len);
	for (i = 0; i < space->roster.nr_members; i++)
		if (space->roster.members[i].nodeid == nodeid)
			journal_message(&space->journal, i, data, len);
	pthread_mutex_lock(&spaces_lock);
	journal_map_receive(&space->journal_map, nodeid, data, len);
	pthread_mutex_unlock(&spaces_lock);
}

/* The kernel restarts the machine: GFS2 would write on from its caches. */
static void on_evicted(struct vcs_group *group, void *arg)
{
	struct space *space = arg;

	(void)group;
	log_text(LOG_ERR, "%s: the others go on without this node",
		 space->name);
}

static const struct vcs_group_ops ops = {
	.size = sizeof(ops),
	.stop = on_stop,
	.start = on_start,
	.finish = on_finish,
	.message = on_message,
	.evicted = on_evicted,
};

/* The thread */

static void set_rests(struct space *space, bool rests)
{
	pthread_mutex_lock(&spaces_lock);
	space->rests = rests;
	pthread_mutex_unlock(&spaces_lock);
}

/* Another program may go on from here: see spaces_rest(). */
static void rest(struct space *space, int ms)
{
	struct pollfd fds[2] = {
		{ .fd = space->wake, .events = POLLIN },
		{ .fd = space->group ? vcs_group_fd(space->group) : -1,
		  .events = POLLIN },
	};
	uint64_t times;

	set_rests(space, true);
	poll(fds, 2, ms);
	set_rests(space, false);
	if (fds[0].revents && read(space->wake, &times, sizeof(times)) < 0)
		log_text(LOG_ERR, "%s: eventfd: %m", space->name);
}

/* What the main thread has said. */
static bool hear(struct space *space)
{
	bool leaves;

	pthread_mutex_lock(&spaces_lock);
	leaves = space->leaves;
	if (space->replayed)
		space->look_ms = LOOK_MS / 2;
	if (space->replayed || space->skipped)
		stall_note_uevent(&space->monitor);
	journal_done(&space->journal, space->replayed, space->skipped);
	space->replayed = 0;
	space->skipped = 0;
	pthread_mutex_unlock(&spaces_lock);
	return leaves;
}

/* Will it work the next time? */
static bool passes(int ret)
{
	return ret == -EAGAIN || ret == -ENOMEM || ret == -ENOBUFS ||
	       ret == -EMFILE || ret == -ENFILE;
}

/* 0, or why it may not come in. */
static int enter(struct space *space)
{
	static const struct vcs_group_options options = {
		.size = sizeof(options),
		.level = VCS_LEVEL_LOCK,
		.storage_fence_ok = true,
		.self_fence = true,
	};
	char name[sizeof(PREFIX) + DLM_NAME_MAX], why[DISK_REASON_MAX];
	struct vcs_error e;
	int ret;

	while (!space->roster.nr_members && (ret = paths_state())) {
		if (ret != -EAGAIN)
			return ret;
		rest(space, LOOK_MS);
	}
	if (!space->roster.nr_members) {
		space->posix.device = dlm_device(cluster, space->name);
		if (space->posix.device && !disks_are_listed(cluster, space->posix.device, why)) {
			watch_error("%s: cannot mount: %s", space->name, why);
			return -EPERM;
		}
		if (!orphans_count(&space->orphans)) {
			watch_error("%s: cannot mount: its disk cannot be read", space->name);
			return -EIO;
		}
	}
	snprintf(name, sizeof(name), PREFIX "%s", space->name);
	while (passes(ret = vcs_group_open(&space->group, cluster, name,
					   &options, &ops, space, &e)))
		rest(space, AGAIN_MS);
	if (ret && space->roster.nr_members)
		give_up(space->name, e.text);
	if (ret) {
		watch_error("%s: cannot mount: %s", space->name, e.text);
		return ret;
	}
	space->posix.group = space->group;
	space->journal.group = space->group;
	space->orphans.group = space->group;
	return 0;
}

static void leave_group(struct space *space)
{
	halt(space);
	while (passes(vcs_group_leave(space->group)))
		rest(space, AGAIN_MS);
	vcs_group_close(space->group);
	space->group = NULL;
}

/* Would the others replay its journal if it left? GFS2 there may not know that journal. */
static bool can_fail(const struct space *space)
{
	return dlm_can_fail(space->name, space->posix.local) ||
	       (space->outgrown && journal_is_overdue(&space->journal));
}

/*
 * The others replay its journal. This node waits for that: if it came back in the same round, the
 * DLM would take the journal for one that is in use.
 */
static void leave_journal(struct space *space)
{
	int ret = vcs_group_withdraw(space->group);

	while (!space->recovered && (!ret || passes(ret))) {
		rest(space, ret ? AGAIN_MS : -1);
		ret = vcs_group_dispatch(space->group);
	}
}

/*
 * A question for the status voids the DLM's goodbye, and Linux 6.1 then waits for three minutes.
 * The other DLMs stop asking when they learn that this node has left. Only the unmount waits here.
 */
static void outwait_questions(const struct space *space)
{
	if (now_ms() < space->asked_until_ms)
		poll(NULL, 0, STOPS_MS);
}

static void leave(struct space *space)
{
	halt(space);
	if (space->withdraws && can_fail(space))
		leave_journal(space);
	paths_unuse();
	/* Out of the group nothing restarts the machine. The next daemon knows it by this. */
	dlm_forget(space->name);
	leave_group(space);
	outwait_questions(space);
	nodes_follow();
}

static void look_at_recovery(struct space *space)
{
	int ret;

	if (!space->recovers || !posix_is_told(&space->posix) || space->orphans.warns ||
	    dlm_progress(space->name) != DLM_RECOVERED)
		return;
	ret = vcs_group_done(space->group, space->recovers);
	if (!ret || ret == -ESTALE)
		space->recovers = 0;
}

/* Those of the dead. It does not end where no node is left that may write. */
static void look_at_journals(struct space *space)
{
	enum dlm_locks locks;

	if (space->blocked && (space->unblocks || space->journal.all_replayed) &&
	    dlm_awaits_journals(cluster, space->name)) {
		space->unblocked = true;
		dlm_unblock(cluster, space->name);
	}
	if (space->blocked) {
		locks = dlm_look_at_locks(cluster, space->name);
		space->blocked = locks == DLM_BLOCKED;
		space->journal.done = locks == DLM_REPLAYED;
		space->check_at_ms = now_ms() + THAW_MS;
	}
	if (space->blocked != space->says_blocked &&
	    !vcs_group_set_waiting_for(space->group, space->blocked ? "journals" : ""))
		space->says_blocked = space->blocked;
}

/* A mount has its journal once GFS2 is unblocked after a round. False: try again. */
static bool announce_journal(struct space *space)
{
	if (!space->journal_map.announcement_due || space->blocked || !space->check_at_ms)
		return true;
	return journal_map_announce(&space->journal_map, space->group,
				    dlm_journal(cluster, space->name));
}

static void monitor_replay(struct space *space)
{
	struct disk_activity disk;
	struct stall_sample sample;

	/* Without statistics, a disk would seem idle during a replay. */
	if (space->blocked && dlm_is_ready(cluster, space->name) &&
	    dlm_disk_activity(space->posix.device, &disk) && disk.reads_completed) {
		sample.now_ms = now_ms();
		sample.in_flight = disk.reads_in_flight || disk.writes_in_flight;
		/* A freeze that has completed has found all journals clean. */
		sample.freezing = dlm_is_freezing(cluster, space->name) &&
				  !dlm_is_freeze_initiator(cluster, space->name);
		stall_note_sample(&space->monitor, &sample);
	} else {
		space->monitor = (struct stall_monitor){ 0 };
	}
	if (space->stall == space->monitor.stall)
		return;
	pthread_mutex_lock(&spaces_lock);
	space->stall = space->monitor.stall;
	pthread_mutex_unlock(&spaces_lock);
}

/* GFS2 can hang without a word: on a frozen lock, or in a withdrawal that keeps its locks. */
static void check_gfs2(struct space *space)
{
	if (space->blocked || !space->check_at_ms || now_ms() < space->check_at_ms)
		return;
	space->check_at_ms = now_ms() + CHECK_MS;
	if (!space->thawed) {
		space->thawed = true;
		dlm_thaw(cluster, space->name);
	} else if (space->roster.nr_members > 1 && dlm_is_withdrawn(cluster, space->name)) {
		if (space->withdrawn_ms >= WITHDRAW_MS)
			give_up(space->name, "GFS2 hangs in its withdrawal, and keeps its locks");
		space->withdrawn_ms += CHECK_MS;
	}
}

static bool may_leave(struct space *space)
{
	if (!space->withdraws || space->roster.nr_members == 1)
		return true;
	return can_fail(space) ||
	       journal_is_replayed(&space->journal, space->roster.nr_members);
}

static int ms_until(uint64_t at_ms)
{
	uint64_t now = now_ms();

	return at_ms > now ? at_ms - now : 0;
}

/*
 * Less and less often: there may be many lockspaces, and the recovery needs the processor. @idle:
 * it has nothing to send, and does not want to leave.
 */
static int next_look_ms(struct space *space, bool idle)
{
	/* Other nodes wait for what this one sees. */
	bool awaited = space->begins || space->recovers ||
		       (space->blocked && space->journal.sought) ||
		       stall_is_suspected(&space->monitor, now_ms());
	int most = awaited ? AGAIN_MS : SELDOM_MS;
	int ms = space->look_ms < most ? space->look_ms : most;

	if (!awaited && !idle)
		return AGAIN_MS;
	space->look_ms = 2 * ms;
	if (awaited || space->blocked)
		return ms;
	return space->check_at_ms ? ms_until(space->check_at_ms) : -1;
}

/*
 * The kernel removes a lockspace without a word if the daemon before has refused it, or if nobody
 * kept the DLM's monitor open. The next mount may have taken its name already.
 */
static bool has_vanished(const struct space *space)
{
	return !dlm_has_space(space->name) || (space->roster.nr_members && dlm_is_new(space->name));
}

static void take_part(struct space *space)
{
	bool leaves;
	int ret;

	while (!has_vanished(space)) {
		bool all_sent;

		leaves = hear(space);
		if (leaves && may_leave(space))
			break;
		ret = vcs_group_dispatch(space->group);
		if (ret && !passes(ret))
			give_up(space->name, vcs_group_error(space->group)->text);
		begin(space);
		look_at_departed(space);
		look_at_journals(space);
		monitor_replay(space);
		if (!leaves)
			check_gfs2(space);
		all_sent = posix_send(&space->posix);
		all_sent &= journal_send(&space->journal);
		all_sent &= orphans_send(&space->orphans);
		all_sent &= announce_journal(space);
		look_at_recovery(space);
		rest(space, next_look_ms(space, all_sent && !leaves));
	}
	leave(space);
}

static void join_locked(const char *name);

static void *serve(void *arg)
{
	struct space *space = arg, **at;
	bool vanished;
	int err;

	paths_use(space->roster.nr_members);
	err = enter(space);
	if (err)
		paths_unuse();
	else
		take_part(space);
	/* Under one lock: after the answer there may be another lockspace of this name. */
	pthread_mutex_lock(&spaces_lock);
	vanished = !err && !space->leaves;
	if (!vanished)
		dlm_answer(space->name, err);
	posix_close(&space->posix);
	for (at = &spaces; *at != space; at = &(*at)->next)
		;
	*at = space->next;
	/* space_joins() has taken the next mount for the lockspace that vanished. */
	if (vanished && dlm_is_new(space->name))
		join_locked(space->name);
	pthread_mutex_unlock(&spaces_lock);
	close(space->wake);
	free(space);
	return NULL;
}

/* The main thread */

static struct space *find_locked(const char *name)
{
	struct space *space = spaces;

	while (space && strcmp(space->name, name))
		space = space->next;
	return space;
}

static void wake(struct space *space)
{
	static const uint64_t once = 1;

	if (write(space->wake, &once, sizeof(once)) < 0)
		log_text(LOG_ERR, "%s: eventfd: %m", space->name);
}

static bool begin_thread(struct space *space)
{
	pthread_attr_t attr;
	pthread_t thread;
	int err;

	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_SIZE);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	err = pthread_create(&thread, &attr, serve, space);
	pthread_attr_destroy(&attr);
	if (err)
		log_text(LOG_ERR, "%s: no thread: %s", space->name,
			 strerror(err));
	return !err;
}

static struct space *new_space(void)
{
	struct space *space = calloc(1, sizeof(*space));

	if (!space)
		return NULL;
	space->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	space->look_ms = LOOK_MS;
	space->journal.cluster = cluster;
	space->journal.space = space->name;
	space->orphans.cluster = cluster;
	space->orphans.space = space->name;
	posix_open(&space->posix, space->name);
	if (space->wake >= 0)
		return space;
	free(space);
	return NULL;
}

/* The new thread cannot remove its entry before the caller has released spaces_lock. */
static bool begin_locked(const char *name)
{
	struct space *space = new_space();

	if (!space)
		return false;
	snprintf(space->name, sizeof(space->name), "%s", name);
	space->next = spaces;
	spaces = space;
	if (begin_thread(space))
		return true;
	spaces = space->next;
	close(space->wake);
	free(space);
	return false;
}

static void join_locked(const char *name)
{
	if (!find_locked(name) && !begin_locked(name))
		dlm_answer(name, -ENOMEM);
}

void space_joins(const char *name)
{
	pthread_mutex_lock(&spaces_lock);
	join_locked(name);
	pthread_mutex_unlock(&spaces_lock);
}

void space_leaves(const char *name)
{
	struct space *space;

	pthread_mutex_lock(&spaces_lock);
	space = find_locked(name);
	if (space) {
		space->leaves = true;
		wake(space);
	}
	pthread_mutex_unlock(&spaces_lock);
}

void space_withdraws(const char *name)
{
	struct space *space;

	pthread_mutex_lock(&spaces_lock);
	space = find_locked(name);
	if (space)
		space->withdraws = true;
	pthread_mutex_unlock(&spaces_lock);
	log_text(LOG_WARNING, "%s: its filesystem withdraws after an error", name);
	dlm_answer_withdrawal(cluster, name);
}

void space_replayed(const char *name, uint32_t journal, bool well)
{
	struct space *space;

	pthread_mutex_lock(&spaces_lock);
	space = find_locked(name);
	if (space) {
		*(well ? &space->replayed : &space->skipped) |= JOURNAL_BIT(journal);
		wake(space);
	}
	pthread_mutex_unlock(&spaces_lock);
}

static struct posix *find_asked(uint32_t id)
{
	struct space *space = spaces;

	while (space && dlm_space_id(space->name) != id)
		space = space->next;
	if (!space)
		return NULL;
	wake(space);
	return &space->posix;
}

void spaces_asked(void)
{
	bool all;

	pthread_mutex_lock(&spaces_lock);
	all = posix_take(find_asked);
	pthread_mutex_unlock(&spaces_lock);
	/* The mutex is not fair. */
	if (!all)
		poll(NULL, 0, LOOK_MS);
}

void spaces_show(FILE *out)
{
	struct space *space;

	pthread_mutex_lock(&spaces_lock);
	for (space = spaces; space; space = space->next)
		journal_map_show(&space->journal_map, space->name, out);
	for (space = spaces; space; space = space->next)
		posix_show(&space->posix, out);
	pthread_mutex_unlock(&spaces_lock);
}

static void note_freeze_initiator(const char *name, void *stall)
{
	if (dlm_is_freeze_initiator(cluster, name))
		*(enum stall *)stall = STALL_FROZEN;
}

enum stall spaces_stall(void)
{
	enum stall worst = STALL_NONE;

	pthread_mutex_lock(&spaces_lock);
	for (const struct space *space = spaces; space; space = space->next)
		if (space->stall > worst)
			worst = space->stall;
	pthread_mutex_unlock(&spaces_lock);
	if (worst == STALL_NONE)
		dlm_each_space(note_freeze_initiator, &worst);
	return worst;
}

/* Only lockspaces that were never started: a started one may be leaving. */
static void join_if_new(const char *name, void *arg)
{
	(void)arg;
	if (dlm_is_new(name))
		space_joins(name);
}

static void withdraw_if_withdrawn(const char *name, void *arg)
{
	(void)arg;
	if (dlm_is_withdrawn(cluster, name))
		space_withdraws(name);
}

void spaces_look(void)
{
	dlm_each_space(join_if_new, NULL);
	dlm_each_space(withdraw_if_withdrawn, NULL);
}

void spaces_start(const char *name)
{
	cluster = name;
}

bool spaces_rest(void)
{
	const struct space *space;

	pthread_mutex_lock(&spaces_lock);
	for (space = spaces; space && space->rests; space = space->next)
		;
	if (space)
		pthread_mutex_unlock(&spaces_lock);
	return !space;
}

void spaces_go_on(void)
{
	pthread_mutex_unlock(&spaces_lock);
}

/* The recovery that was under way is not: the group begins a round for the program that follows. */
static void pass_space(struct space *space, struct handover *h)
{
	PASS(h, space->name);
	PASS(h, space->leaves);
	PASS(h, space->withdraws);
	PASS(h, space->replayed);
	PASS(h, space->skipped);
	PASS(h, space->roster);
	PASS(h, space->journal_map);
	PASS(h, space->failed);
	PASS(h, space->lost);
	PASS(h, space->unblocked);
	PASS(h, space->blocked);
	PASS(h, space->says_blocked);
	PASS(h, space->recovered);
	PASS(h, space->orphans.journals);
	PASS(h, space->orphans.has_seen);
	journal_pass(&space->journal, h);
	posix_pass(&space->posix, h);
}

static void read_space(struct handover *h)
{
	struct space *space = new_space();

	h->broken |= !space;
	if (!space)
		return;
	pass_space(space, h);
	space->asked_until_ms = UINT64_MAX;	/* a round begins for this program */
	space->next = spaces;
	spaces = space;
}

void spaces_pass(struct handover *h)
{
	struct space *space;
	size_t nr = 0;

	for (space = spaces; space; space = space->next)
		nr++;
	PASS(h, nr);
	if (h->writes)
		for (space = spaces; space; space = space->next)
			pass_space(space, h);
	else
		for (; nr && !h->broken; nr--)
			read_space(h);
}

/* Its locks are known to no program: others must not get them. */
static void refuse_used(const char *name, void *arg)
{
	(void)arg;
	if (!dlm_is_new(name) && dlm_has_members(name) && dlm_has_space(name))
		give_up(name, "the vcs-dlmd that knew its locks has ended");
}

/* The daemon before was killed at the end of an unmount. The DLM needs its nodes until then. */
static void see_off(const char *name, void *arg)
{
	(void)arg;
	if (dlm_is_new(name))
		return;
	log_text(LOG_NOTICE, "%s: waits for the end of its unmount", name);
	dlm_answer(name, 0);
	while (dlm_has_space(name) && !dlm_is_new(name))
		poll(NULL, 0, AGAIN_MS);
}

void spaces_refuse_used(void)
{
	dlm_each_space(refuse_used, NULL);
	dlm_each_space(see_off, NULL);
}

void spaces_go(void)
{
	struct space *space;

	pthread_mutex_lock(&spaces_lock);
	for (space = spaces; space; space = space->next)
		if (!begin_thread(space))
			give_up(space->name, "no thread");
	pthread_mutex_unlock(&spaces_lock);
}
