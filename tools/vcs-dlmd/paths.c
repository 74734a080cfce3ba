// SPDX-License-Identifier: GPL-2.0-only
/*
 * See paths.h.
 *
 * In each round every node tries all others, and tells what came of it. So all know the same, and
 * agree on which newcomers have to stay out. After it a node tells which ways are broken whenever
 * that changes, and the others look at theirs. Messages have one order: all agree on who has to go.
 *
 * Locking: lock guards users, unused, state and is_member. All else belongs to the thread.
 */
#include <errno.h>
#include <libvcs.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/eventfd.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/clock.h"
#include "lib/log.h"
#include "apart.h"
#include "dlm.h"
#include "expel.h"
#include "files.h"
#include "health.h"
#include "nodes.h"
#include "paths.h"
#include "roster.h"
#include "watch.h"

#define GROUP		"dlm"
#define STACK_SIZE	(256 * 1024)	/* it is locked memory */
#define LOOK_MS		1000
#define AGAIN_MS	50
#define LEAVES_MS	5
#define GOODBYE_LOOKS	10	/* then it is late */
#define ABSENT_MS	2000	/* an unmount or a reload takes less */
#define FROZEN_MS	2000	/* a shorter freeze is not reported */
#define BIT(n)		(1ull << (n))

/* What a node tells. Sets of members, by their place in the round. */
struct told {
	uint64_t round;
	uint64_t is_in;		/* it has lockspaces; else it may as well stay out */
	uint64_t broken;	/* the ways to these, */
	uint64_t overdue;	/* and to these for so long that one end has to go */
	uint64_t claims;	/* its turn on the paths to these: see turn.h */
	uint64_t lossy;		/* see watch_lossy() */
	uint64_t suspects;	/* see watch_suspects() */
	uint32_t delayed_by_loss;	/* true for one of its paths */
	uint16_t stall;		/* enum stall */
	uint16_t stall_overdue;	/* a deadlock has lasted so long that this node has to go */
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned int users;	/* lockspaces of this node */
static bool unused;		/* it had none for a moment: the next one is a newcomer */
static int state = -EAGAIN;	/* see paths_state() */
static bool is_member;		/* this node is in the group */

static const char *cluster;
static bool (*is_listed)(uint64_t incarnation);
static enum stall (*local_stall)(void);
static int wake;		/* an eventfd: users has changed */
static bool wanted;		/* this node is to be in the group */
static struct vcs_group *group;	/* NULL: it is not */
static struct path paths[APART_MAX];
static size_t nr, local;
static struct path absent[APART_MAX];	/* left this group at since_ms, but not a lockspace */
static size_t nr_absent;
static struct told told[APART_MAX];
static struct told latest;	/* of this node; told[local] follows when it is delivered */
static bool has_news;		/* told[] has changed since the last report_cause() */
static uint64_t told_ms;	/* when this node has told last */
static uint64_t round;		/* that is under way, or was the last one */
static uint64_t untold;		/* in it, these have not told yet */
static bool may_enter;		/* when it has finished */
static enum { STOPPED, TRIES, TELLS, WAITS, ENDS, RUNS } step;

static void set_member(bool to)
{
	pthread_mutex_lock(&lock);
	is_member = to;
	pthread_mutex_unlock(&lock);
}

static void set_state(int to)
{
	pthread_mutex_lock(&lock);
	if (!unused)
		state = to;
	pthread_mutex_unlock(&lock);
}

/* What the group says */

static int on_stop(struct vcs_group *g, void *arg)
{
	(void)g;
	(void)arg;
	step = STOPPED;
	return 0;
}

/* What is known of one that stays is kept, with the address that its DLM has begun with. */
static void set_path(struct path *path, const struct vcs_group_member *m,
		     const struct path *old)
{
	size_t i;

	for (i = 0; i < APART_MAX; i++) {
		if (old[i].incarnation == m->incarnation) {
			*path = old[i];
			turn_start_round(&path->turn);
			return;
		}
	}
	*path = (struct path){
		.incarnation = m->incarnation,
		.nodeid = m->nodeid,
		.addr = m->addr,
	};
	getnameinfo((const struct sockaddr *)&m->addr, sizeof(m->addr),
		    path->host, sizeof(path->host), NULL, 0, NI_NUMERICHOST);
}

/* This group loses a member as soon as its daemon exits; a lockspace keeps it. */
static void note_absent(const struct vcs_group_change *change)
{
	const struct vcs_group_member *m;

	for (m = change->left; m < change->left + change->nr_left && nr_absent < APART_MAX; m++)
		absent[nr_absent++] = (struct path){
			.incarnation = m->incarnation, .nodeid = m->nodeid, .since_ms = now_ms(),
		};
	for (size_t i = nr_absent; i--; )
		if (roster_is_among(change->members, change->nr_members, absent[i].incarnation))
			absent[i] = absent[--nr_absent];
}

static int on_start(struct vcs_group *g, const struct vcs_group_change *change,
		    void *arg)
{
	static struct path old[APART_MAX];
	bool is_successor = !nr && !paths_state();
	size_t i;

	(void)g;
	(void)arg;
	memcpy(old, paths, sizeof(old));
	memset(paths, 0, sizeof(paths));
	nr = change->nr_members;
	for (i = 0; i < nr; i++) {
		set_path(&paths[i], &change->members[i], old);
		/* The daemon before may just have used its turn. */
		if (is_successor)
			paths[i].turn = (struct turn){ TURN_USED, now_ms() };
		if (change->members[i].nodeid == change->local)
			local = i;
	}
	note_absent(change);
	round = change->recovery_seq;
	latest = (struct told){ 0 };
	untold = UINT64_MAX >> (APART_MAX - nr);
	may_enter = false;
	step = TRIES;
	return -EINPROGRESS;
}

/* The first way that is closed. */
static void say_why_out(void)
{
	size_t i;

	for (i = 0; i < nr; i++) {
		if (told[local].broken & BIT(i))
			watch_error("cannot mount: TCP port %d of node %u (%s): %s",
				    REACH_PORT, paths[i].nodeid, paths[i].host,
				    watch_why(&paths[i]));
		else if (told[i].broken & BIT(local))
			watch_error("cannot mount: node %u gets no answer from TCP port %d of %s",
				    paths[i].nodeid, REACH_PORT, paths[local].host);
		else
			continue;
		return;
	}
}

/* Newcomers that do not reach all others, or are not reached, stay out. */
static void let_in(void)
{
	uint64_t broken[APART_MAX], newcomers = 0, out;
	size_t i;

	for (i = 0; i < nr; i++) {
		broken[i] = told[i].broken;
		newcomers |= told[i].is_in ? 0 : BIT(i);
	}
	out = apart_choose(broken, broken, nr, newcomers, 0);
	if (out & BIT(local)) {
		say_why_out();
		set_state(-EHOSTUNREACH);
	}
	may_enter = !(out & BIT(local));
	/* A newcomer's DLM numbers its messages anew. This DLM may have missed its goodbye. */
	for (i = 0; i < nr; i++)
		if (i != local && (newcomers & BIT(i)) && !is_listed(paths[i].incarnation))
			nodes_renew(paths[i].nodeid, paths[i].incarnation);
	/* Nobody waits for these. */
	for (i = 0; i < nr; i++)
		told[i].broken = 0;
}

/* Not earlier: by now every DLM has forgotten what it knew of this one. */
static void on_finish(struct vcs_group *g, uint64_t finished, void *arg)
{
	(void)g;
	(void)arg;
	if (may_enter && finished == round)
		set_state(0);
}

/* Fill in the arguments of apart_choose() from all reports, and return the suspects. */
static uint64_t collect_paths(const struct told *own, uint64_t *impaired, uint64_t *broken,
			      uint64_t *overdue)
{
	uint64_t suspects = 0;

	for (size_t i = 0; i < nr; i++) {
		const struct told *report = i == local ? own : &told[i];

		impaired[i] = report->broken | report->lossy;
		broken[i] = report->broken;
		overdue[i] = report->overdue;
		suspects |= report->suspects;
	}
	return suspects;
}

static void part(void)
{
	uint64_t impaired[APART_MAX], broken[APART_MAX], overdue[APART_MAX];
	uint64_t suspects = collect_paths(&told[local], impaired, broken, overdue);
	uint64_t lossy = 0;

	for (size_t i = 0; i < nr; i++)
		if (told[i].lossy)
			lossy |= told[i].lossy | BIT(i);
	expel(paths, nr, local, impaired, overdue, suspects, lossy);
}

/* One at a time: two deadlocked nodes must not fence each other. */
static void expel_first_deadlocked(void)
{
	size_t i = 0;

	while (!told[i].stall_overdue)
		i++;
	expel_deadlocked(paths, nr, local, i);
}

static void hear_claims(void)
{
	size_t i;

	for (i = 0; i < nr; i++)
		turn_hear(&paths[i].turn, told[local].claims & BIT(i), told[i].claims & BIT(local));
}

static void on_message(struct vcs_group *g, uint32_t nodeid, const void *data,
		       size_t len, void *arg)
{
	struct told new = { 0 };
	size_t i;

	(void)g;
	(void)arg;
	memcpy(&new, data, len < sizeof(new) ? len : sizeof(new));
	for (i = 0; i < nr && paths[i].nodeid != nodeid; i++)
		;
	if (i == nr || new.round != round)
		return;
	told[i] = new;
	has_news = true;
	if (!(untold & ~BIT(i)))
		hear_claims();
	if (step == RUNS && new.overdue)
		part();
	if (step == RUNS && new.stall_overdue)
		expel_first_deadlocked();
	if (!(untold & BIT(i)))
		return;
	untold &= ~BIT(i);
	if (untold)
		return;
	let_in();
	step = ENDS;
}

/* The machine restarts, or leaves the cluster. */
static void on_evicted(struct vcs_group *g, void *arg)
{
	(void)g;
	(void)arg;
	step = STOPPED;
}

/* It holds nothing: a program that takes the place of this one joins like a new node. */
static const struct vcs_group_options options = {
	.size = sizeof(options),
	.level = VCS_LEVEL_LOCK,
	.storage_fence_ok = true,
	.start_clean = true,
};

static const struct vcs_group_ops ops = {
	.size = sizeof(ops),
	.stop = on_stop,
	.start = on_start,
	.finish = on_finish,
	.message = on_message,
	.evicted = on_evicted,
};

/* The thread */

/* Will it work the next time? */
static bool passes(int ret)
{
	return ret == -EAGAIN || ret == -ENOMEM || ret == -ENOBUFS ||
	       ret == -EMFILE || ret == -ENFILE;
}

static void leave(void)
{
	while (passes(vcs_group_leave(group)))
		poll(NULL, 0, AGAIN_MS);
	vcs_group_close(group);
	group = NULL;
	step = STOPPED;
	set_member(false);
}

static void join(bool is_in)
{
	struct vcs_error e;
	int ret;

	set_member(true);
	ret = vcs_group_open(&group, cluster, GROUP, &options, &ops, NULL, &e);
	if (!ret)
		return;
	set_member(false);
	if (passes(ret) || is_in)
		return;
	watch_error("cannot mount: %s", e.text);
	set_state(ret);
}

/* Returns whether its lockspaces are in their groups, or may be. */
static bool follow_users(void)
{
	bool is_in, begins;

	pthread_mutex_lock(&lock);
	begins = unused;
	unused = false;
	is_in = !state;
	wanted = users && (is_in || state == -EAGAIN);
	pthread_mutex_unlock(&lock);
	if (group && (begins || !wanted))
		leave();
	if (wanted && !group)
		join(is_in);
	return is_in;
}

static void hear(void)
{
	int ret = vcs_group_dispatch(group);

	if (ret && !passes(ret))
		leave();
}

static void tell(const struct told *own, uint64_t in_round)
{
	if (passes(vcs_group_send(group, in_round, own, sizeof(*own))))
		return;
	told_ms = now_ms();
	if (step == TELLS)
		step = WAITS;
}

static uint64_t own_claims(void)
{
	uint64_t claims = 0;
	size_t i;

	for (i = 0; i < nr; i++)
		if (turn_claims(&paths[i].turn, now_ms()))
			claims |= BIT(i);
	return claims;
}

/* A newcomer also measures the loss: a node that was evicted for it would stall the rest again. */
static void probe_for_round(void)
{
	struct witnesses none = { .nr = 0 };

	if (paths_state()) {
		watch_probe(paths, nr, local, &none, true);
		return;
	}
	for (size_t i = 0; i < nr; i++)
		paths[i].loss = REACH_LOSS_UNKNOWN;
	watch_try(paths, nr, local, ~BIT(local));
}

static void take_part_in_round(void)
{
	struct told own = { .round = round, .claims = own_claims() };
	bool leaves;
	size_t i;

	if (step == TRIES) {
		probe_for_round();
		step = TELLS;
	}
	for (i = 0; i < nr; i++)
		if (i != local &&
		    (paths[i].reach != REACH_ALL || watch_has_severe_loss(&paths[i])))
			own.broken |= BIT(i);
	pthread_mutex_lock(&lock);
	own.is_in = !state;
	leaves = unused;
	pthread_mutex_unlock(&lock);
	/* The others would take it for a newcomer, and forget it before its goodbye. */
	if (step == TELLS && !leaves)
		tell(&own, round);
	if (step == ENDS && !passes(vcs_group_done(group, round)))
		step = RUNS;
}

/* The node that is most likely the cause of the broken paths; 0: none is broken. */
static uint32_t node_with_broken_path(void)
{
	uint64_t impaired[APART_MAX], broken[APART_MAX], overdue[APART_MAX];
	uint64_t suspects = collect_paths(&latest, impaired, broken, overdue);
	uint64_t culprits = suspects ? apart_choose(impaired, broken, nr, UINT64_MAX, suspects) : 0;

	if (!culprits)
		culprits = broken[local];
	for (size_t i = 0; i < nr && !culprits; i++)
		culprits = broken[i];
	return culprits ? paths[__builtin_ctzll(culprits)].nodeid : 0;
}

/* The place of the first node with the most severe stall. */
static size_t most_stalled(void)
{
	size_t worst = 0;

	for (size_t i = 1; i < nr; i++)
		if (told[i].stall > told[worst].stall)
			worst = i;
	return worst;
}

/* A cluster member whose vcs-dlmd has exited with a filesystem mounted; 0 if there is none. */
static uint32_t node_without_daemon(void)
{
	for (size_t i = nr_absent; i--; )
		if (!is_listed(absent[i].incarnation))
			absent[i] = absent[--nr_absent];
		else if (now_ms() - absent[i].since_ms >= ABSENT_MS && expel_heard(&absent[i], 1))
			return absent[i].nodeid;
	return 0;
}

/* For "vcsctl status". */
static void report_cause(void)
{
	static const char *const names[] = {
		[STALL_FROZEN] = "frozen", [STALL_DISK] = "disk", [STALL_DEADLOCK] = "deadlock",
		[STALL_WITHDRAW] = "withdraw",
	};
	uint32_t nodeid = node_with_broken_path(), exited = node_without_daemon();
	size_t place = most_stalled();
	enum stall stall = told[place].stall;
	char text[24] = "";

	if (nodeid)
		snprintf(text, sizeof(text), "tcp:%u", nodeid);
	else if (stall != STALL_NONE && stall <= STALL_DEADLOCK)
		snprintf(text, sizeof(text), "%s:%u", names[stall], paths[place].nodeid);
	else if (exited)
		snprintf(text, sizeof(text), "daemon:%u", exited);
	vcs_group_set_waiting_for(group, text);
	has_news = false;
}

/* A tenth of the timeout is left for the time that it takes to detect a fault and to fence. */
static bool is_overdue(uint64_t elapsed_ms, uint32_t timeout_ms)
{
	return elapsed_ms >= timeout_ms - timeout_ms / 10;
}

static bool any_path_is_broken(void)
{
	for (size_t i = 0; i < nr; i++)
		if (paths[i].broken || told[i].broken)
			return true;
	return false;
}

/* Probe all paths: who has to go depends on how many are bad. False: a round has begun. */
static bool check_paths(struct told *own)
{
	bool was_broken = false, loss_delays_dlm = false;
	struct witnesses witnesses;
	uint32_t timeout_ms;
	uint64_t heard;
	size_t i;

	for (i = 0; i < nr; i++)
		was_broken |= !!paths[i].broken;
	expel_find_witnesses(paths, nr, &witnesses);
	/* The first report has to be quick; those that lead to an eviction have to be right. */
	watch_probe(paths, nr, local, &witnesses, was_broken);
	/* One that does not answer may have left, or died. */
	hear();
	if (step != RUNS)
		return false;
	for (i = 0; i < nr; i++)
		loss_delays_dlm |= told[i].delayed_by_loss;
	watch_judge(paths, nr, local, loss_delays_dlm);

	heard = expel_heard(paths, nr);
	timeout_ms = expel_after_ms();
	for (i = 0; i < nr; i++) {
		/* The time of a node that is silent as a whole begins when it is heard again. */
		if (!(heard & BIT(i)))
			paths[i].since_ms = paths[i].last_ms;
		if (!paths[i].broken)
			continue;
		own->broken |= BIT(i);
		own->delayed_by_loss |= paths[i].delayed_by_loss;
		if (is_overdue(paths[i].last_ms - paths[i].since_ms, timeout_ms))
			own->overdue |= BIT(i);
	}
	if (any_path_is_broken()) {
		own->lossy = watch_lossy(paths, nr, local);
		own->suspects = watch_suspects(paths, nr, local, &witnesses);
	}
	return true;
}

static void check_filesystems(struct told *own)
{
	static enum stall previous;
	static uint64_t since_ms;
	enum stall stall = local_stall(), health = health_sample(cluster);
	uint64_t now = now_ms();

	/* A recovery that waits for the network looks like a deadlock on a frozen node. */
	if (stall == STALL_DEADLOCK && any_path_is_broken())
		stall = STALL_NONE;
	if (stall != previous) {
		previous = stall;
		since_ms = now;
		if (stall == STALL_DEADLOCK)
			watch_error("fsfreeze has deadlocked a journal replay on this node");
	}
	if (stall != STALL_FROZEN || now - since_ms >= FROZEN_MS)
		own->stall = stall;
	if (health > own->stall)
		own->stall = health;
	own->stall_overdue = stall == STALL_DEADLOCK &&
			     is_overdue(now - since_ms + STALL_WINDOW_MS, expel_after_ms());
}

static void look(void)
{
	struct told own = { .round = round, .is_in = true };

	for (size_t i = 0; i < nr; i++)
		paths[i].is_needed = is_listed(paths[i].incarnation);
	if (((watch_standing(paths, nr, local) & ~BIT(local)) || any_path_is_broken()) &&
	    !check_paths(&own))
		return;
	check_filesystems(&own);
	own.claims = own_claims();
	latest = own;
	report_cause();
	/* An overdue report is repeated, because quorum may allow an eviction later. */
	if (memcmp(&own, &told[local], sizeof(own)) || own.stall_overdue ||
	    (own.overdue && now_ms() - told_ms >= expel_after_ms()))
		tell(&own, 0);
}

/* After the last lockspace the DLM says goodbye to the others, and the unmount waits for that. */
static bool says_goodbye(void)
{
	return !group && !wanted && dlm_has_spaces();
}

/*
 * Nothing can hasten it: this DLM takes no new connection, and the kernel drops no node meanwhile.
 * When it has given up, the others do without the goodbye: see let_in().
 */
static void watch_goodbye(void)
{
	static unsigned int looks;

	looks = says_goodbye() ? looks + 1 : 0;
	if (looks == GOODBYE_LOOKS)
		watch_error("an unmount waits for TCP port %d of another node: three minutes",
			    REACH_PORT);
}

static int next_ms(void)
{
	if (step == RUNS || says_goodbye())
		return LOOK_MS;
	/* The group wakes it. */
	if (group ? step == STOPPED || step == WAITS : !wanted)
		return -1;
	return AGAIN_MS;
}

static void rest(void)
{
	struct pollfd fds[2] = {
		{ .fd = wake, .events = POLLIN },
		{ .fd = group ? vcs_group_fd(group) : -1, .events = POLLIN },
	};
	uint64_t times;

	poll(fds, 2, next_ms());
	if (fds[0].revents && read(wake, &times, sizeof(times)) < 0)
		log_text(LOG_ERR, "eventfd: %m");
}

static void *serve(void *arg)
{
	uint64_t looked_ms = 0;
	bool is_in;

	(void)arg;
	for (;;) {
		is_in = follow_users();
		if (group)
			hear();
		if (group)
			take_part_in_round();
		if (step == RUNS && is_in && now_ms() - looked_ms >= LOOK_MS) {
			look();
			looked_ms = now_ms();
		}
		if (step == RUNS && is_in && has_news)
			report_cause();
		if (step == RUNS)
			watch_renew(paths, nr, local);
		watch_goodbye();
		rest();
	}
	return NULL;
}

/* For the others */

static void wake_up(void)
{
	static const uint64_t once = 1;

	if (write(wake, &once, sizeof(once)) < 0)
		log_text(LOG_ERR, "eventfd: %m");
}

void paths_use(bool is_in)
{
	pthread_mutex_lock(&lock);
	users++;
	if (is_in)
		state = 0;
	pthread_mutex_unlock(&lock);
	wake_up();
}

void paths_unuse(void)
{
	bool leaves;

	pthread_mutex_lock(&lock);
	if (!--users) {
		unused = true;
		state = -EAGAIN;
	}
	pthread_mutex_unlock(&lock);
	wake_up();
	do {
		poll(NULL, 0, LEAVES_MS);
		pthread_mutex_lock(&lock);
		leaves = !users && is_member;
		pthread_mutex_unlock(&lock);
	} while (leaves);
}

int paths_state(void)
{
	int ret;

	pthread_mutex_lock(&lock);
	ret = state;
	pthread_mutex_unlock(&lock);
	return ret;
}

/* A successor that called itself a newcomer would have the others forget what they have counted. */
void paths_pass(struct handover *h)
{
	bool is_in = !paths_state();

	PASS(h, is_in);
	if (!h->writes && is_in)
		set_state(0);
}

/* Where packets of full size get lost in silence, TCP finds that out by itself. */
static void find_size(void)
{
	static const char folder[] = "/proc/sys/net/ipv4", file[] = "tcp_mtu_probing";
	char text[8];

	file_get(text, sizeof(text), folder, file);
	if (*text == '0' && file_put_number(1, folder, file))
		log_text(LOG_NOTICE, "net.ipv4.%s was 0, and is 1 now", file);
}

bool paths_start(const char *name, bool (*listed)(uint64_t incarnation),
		 enum stall (*stall)(void))
{
	pthread_attr_t attr;
	pthread_t thread;
	int err;

	cluster = name;
	is_listed = listed;
	local_stall = stall;
	find_size();
	wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (wake < 0 || !expel_start(name))
		return false;
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, STACK_SIZE);
	pthread_attr_setdetachstate(&attr, PTHREAD_CREATE_DETACHED);
	err = pthread_create(&thread, &attr, serve, NULL);
	pthread_attr_destroy(&attr);
	if (err)
		log_text(LOG_ERR, "no thread: %s", strerror(err));
	return !err;
}
