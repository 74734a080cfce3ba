// SPDX-License-Identifier: GPL-2.0-only
/*
 * The health group's thread and protocol, and the admission of new nodes. health_check.c finds the
 * faults that this node reports, and health_report.c evaluates the reports of all nodes.
 *
 * In every recovery, each node probes all others and sends the results in a struct health_report,
 * so all nodes agree on which new nodes to reject. Afterwards a node sends a report whenever its
 * health changes. If one node reports a broken link, the other nodes probe their own links too.
 * Reports are totally ordered, so all nodes also agree on which nodes to evict.
 *
 * The DLM of a new node has restarted its sequence numbers, so every other DLM must reset its
 * connection to that node. The node is admitted once every node with a lockspace is in the group
 * and all members have reported that reset. Until then, every recovery treats the node as new.
 *
 * Locking: lock protects users, rejoin_needed, join_status and is_member. Only the health thread
 * accesses the other mutable state.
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
#include "lib/dlm_group.h"
#include "lib/group_members.h"
#include "lib/log.h"
#include "comms.h"
#include "disk_check.h"
#include "dlm.h"
#include "errors.h"
#include "evict.h"
#include "health_check.h"
#include "health_group.h"
#include "health_report.h"
#include "link_monitor.h"
#include "lock_deadlock.h"
#include "member_list.h"
#include "partition.h"
#include "sysfs.h"
#include "thread.h"

#define ERROR_UNMOUNT_WAITING \
	"unmount is waiting for the other nodes on TCP port %d (up to 3 minutes per node)"

#define CHECK_MS		1000
#define RETRY_MS		50
#define LEAVE_POLL_MS		5
#define SHUTDOWN_WARN_CHECKS	10
#define ABSENT_MS		2000	/* report a peer's daemon as missing after this long */

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned int users;		/* number of local lockspaces */
/*
 * Set when the last lockspace is gone. The health thread then leaves the health group, and joins
 * again if there is a new mount.
 */
static bool rejoin_needed;
/* The value that health_group_admission_status() returns. */
static int join_status = -EAGAIN;
static bool is_member;

static const char *cluster;
static bool (*is_listed)(uint64_t incarnation);
static bool (*is_in_group)(uint64_t incarnation);
static int wake_fd;		/* eventfd, signaled when another thread creates work */
static bool should_join;
static struct vcs_listener *listener;	/* NULL while not in the group */
static bool is_rejected;		/* the group has rejected @listener */
static struct health_members group;
/*
 * Nodes that have left the health group but are still in a lockspace. In each element, since_ms is
 * the time at which the node left.
 */
static struct link absent[GROUP_NODES_MAX];
static size_t nr_absent;
static uint64_t next_check_ms;		/* time of the next health check */
/* This node's latest report, which might not have been sent yet. */
static struct health_report local_report;
static bool reports_changed;		/* a report arrived after the last publish_stall_cause() */
static uint64_t last_report_ms;
static struct vcs_recovery_id recovery;	/* the latest recovery */
static uint64_t unreported;		/* members that have not reported in this recovery */
static uint64_t finished_ms;		/* when the recovery finished */
/*
 * Bitmap of the nodes whose DLM connection this node has yet to reset. The copy in local_report is
 * the value that was last sent.
 */
static uint64_t resets_pending;

/* A recovery passes through these phases in order. */
static enum {
	PHASE_STOPPED,
	PHASE_PROBE,
	PHASE_SEND_REPORT,
	PHASE_WAIT_REPORTS,
	PHASE_SEND_DONE,
	PHASE_WAIT_FINISH,
	PHASE_RUNNING,
} phase;

static void set_health_group_membership(bool value)
{
	pthread_mutex_lock(&lock);
	is_member = value;
	pthread_mutex_unlock(&lock);
}

static void set_join_status(int value)
{
	pthread_mutex_lock(&lock);
	if (!rejoin_needed)
		join_status = value;
	pthread_mutex_unlock(&lock);
}

/* Group callbacks */

static void on_health_group_stop(struct vcs_listener *l, void *arg)
{
	(void)arg;
	phase = PHASE_STOPPED;
	vcs_listener_stopped(l);
}

/* Initialize @link for member @m. If @old has a link for @m, copy the state of that link. */
static void link_init(struct link *link, const struct vcs_group_member *m, const struct link *old)
{
	size_t i;

	for (i = 0; i < GROUP_NODES_MAX; i++) {
		if (old[i].incarnation == m->incarnation) {
			*link = old[i];
			link_token_release_if_unused(&link->token);
			return;
		}
	}
	*link = (struct link){
		.incarnation = m->incarnation,
		.nodeid = m->nodeid,
		.addr = m->addr,
	};
	getnameinfo((const struct sockaddr *)&m->addr, sizeof(m->addr),
		    link->host, sizeof(link->host), NULL, 0, NI_NUMERICHOST);
}

/* Add the nodes that have left the health group to absent[], and remove those that rejoined. */
static void update_absent_nodes(const struct vcs_change *change)
{
	const struct vcs_group_member *m;

	for (m = change->left; m < change->left + change->nr_left && nr_absent < GROUP_NODES_MAX;
	     m++)
		absent[nr_absent++] = (struct link){
			.incarnation = m->incarnation, .nodeid = m->nodeid, .since_ms = now_ms(),
		};
	for (size_t i = nr_absent; i--; )
		if (members_contain(change->members, change->nr_members, absent[i].incarnation))
			absent[i] = absent[--nr_absent];
}

static void on_health_group_start(struct vcs_listener *l, const struct vcs_change *change,
				  void *arg)
{
	static struct link old[GROUP_NODES_MAX];
	bool after_handover = !group.nr && !health_group_admission_status();
	size_t i;

	(void)l;
	(void)arg;
	memcpy(old, group.links, sizeof(old));
	memset(group.links, 0, sizeof(group.links));
	group.nr = change->nr_members;
	for (i = 0; i < group.nr; i++) {
		link_init(&group.links[i], &change->members[i], old);
		/*
		 * The previous daemon may have just reset this link's connections, so mark the
		 * link's reset token as used, which delays another reset.
		 */
		if (after_handover)
			group.links[i].token = (struct reset_token){ TOKEN_USED, now_ms() };
		if (change->members[i].nodeid == change->local->nodeid)
			group.local = i;
	}
	update_absent_nodes(change);
	disk_check_start_recovery(change);
	recovery = change->id;
	unreported = UINT64_MAX >> (GROUP_NODES_MAX - group.nr);
	phase = PHASE_PROBE;
}

/* Log the first broken link to or from this node, as the reason why the mount is refused. */
static void log_admission_failure(void)
{
	size_t i;

	for (i = 0; i < group.nr; i++) {
		if (group.reports[group.local].broken & BIT(i))
			log_kmsg_error("cannot mount: TCP port %d of node %u (%s): %s",
				       REACH_PORT, group.links[i].nodeid, group.links[i].host,
				       link_describe_probe_error(&group.links[i]));
		else if (group.reports[i].broken & BIT(group.local))
			log_kmsg_error("cannot mount: node %u cannot connect to TCP port %d of %s",
				       group.links[i].nodeid, REACH_PORT,
				       group.links[group.local].host);
		else
			continue;
		return;
	}
}

/* Reset the DLM connection to each new node, unless a local lockspace is still using that node. */
static void reset_new_node_conns(void)
{
	for (size_t i = 0; i < group.nr; i++)
		if ((resets_pending & BIT(i)) &&
		    comms_reset_node(group.links[i].nodeid, group.links[i].incarnation, is_listed))
			resets_pending &= ~BIT(i);
}

/*
 * Called when all members have sent their report. Reject the new nodes that have a broken link, and
 * begin to reset the DLM connections to the new nodes.
 */
static void reject_new_nodes_and_reset_conns(void)
{
	uint64_t broken[GROUP_NODES_MAX], new_nodes = 0, rejected;
	size_t i;

	for (i = 0; i < group.nr; i++) {
		broken[i] = group.reports[i].broken;
		new_nodes |= group.reports[i].admitted ? 0 : BIT(i);
	}
	rejected = partition_choose_victims(broken, broken, group.nr, new_nodes, 0);
	if (rejected & BIT(group.local)) {
		log_admission_failure();
		set_join_status(-EHOSTUNREACH);
	}
	for (i = 0; i < group.nr; i++) {
		/* Ignore the broken links: each involves a new node that was refused admission. */
		group.reports[i].broken = 0;
		group.reports[i].resets_pending &= new_nodes;
	}
	local_report = group.reports[group.local];
	resets_pending = local_report.resets_pending;
	reset_new_node_conns();
}

static void on_health_group_finish(struct vcs_listener *l, void *arg)
{
	(void)l;
	(void)arg;
	finished_ms = now_ms();
	phase = PHASE_RUNNING;
}

static void update_conn_reset_tokens(void)
{
	size_t i;

	for (i = 0; i < group.nr; i++)
		link_token_update(&group.links[i].token, group.reports[group.local].claims & BIT(i),
				  group.reports[i].claims & BIT(group.local));
}

static void on_health_group_message(struct vcs_listener *l, uint32_t nodeid, const void *data,
				    size_t len, void *arg)
{
	struct health_report new = { 0 };
	size_t i;

	(void)l;
	(void)arg;
	memcpy(&new, data, len < sizeof(new) ? len : sizeof(new));
	for (i = 0; i < group.nr && group.links[i].nodeid != nodeid; i++)
		;
	if (i < group.nr && !new.recovery_seq)
		disk_check_receive(i, data, len);
	if (i == group.nr || new.recovery_seq != recovery.seq)
		return;
	group.reports[i] = new;
	reports_changed = true;
	if (!(unreported & ~BIT(i)))
		update_conn_reset_tokens();
	if (phase == PHASE_RUNNING && new.expired)
		health_evict_for_broken_links(&group);
	if (phase == PHASE_RUNNING && new.stall_expired)
		health_evict_first_deadlocked_node(&group);
	if (!(unreported & BIT(i)))
		return;
	unreported &= ~BIT(i);
	if (unreported)
		return;
	reject_new_nodes_and_reset_conns();
	phase = PHASE_SEND_DONE;
}

static void fail_waiting_mounts(int error, const char *reason)
{
	log_kmsg_error("cannot mount: %s", reason);
	set_join_status(error);
}

/*
 * This node was evicted from the cluster or rejected by the health group, so stop monitoring and
 * fail any waiting mounts. (The mounts would otherwise hang, because an evicted node does not
 * reboot unless it is in a lockspace.) If this node was rejected but already has lockspaces, it
 * tries to rejoin the health group instead.
 */
static void on_health_group_ended(struct vcs_listener *l, int error, void *arg)
{
	(void)arg;
	phase = PHASE_STOPPED;
	is_rejected = error != -ECONNABORTED;
	if (!is_rejected)
		set_join_status(error);
	else if (health_group_admission_status())
		fail_waiting_mounts(error, vcs_listener_error(l)->text);
}

/* The health group has no state to recover, so after a handover the daemon simply rejoins. */
static const struct vcs_listener_options options = {
	.size = sizeof(options),
	.level = VCS_LEVEL_LOCK,
	.storage_fence_ok = true,
	.start_clean = true,
};

static const struct vcs_listener_ops ops = {
	.size = sizeof(ops),
	.stop = on_health_group_stop,
	.start = on_health_group_start,
	.finish = on_health_group_finish,
	.message = on_health_group_message,
	.ended = on_health_group_ended,
};

/* The health thread */

static void leave_group(void)
{
	while (is_transient_error(vcs_unregister_listener(listener)))
		poll(NULL, 0, RETRY_MS);
	vcs_listener_close(listener);
	listener = NULL;
	is_rejected = false;
	phase = PHASE_STOPPED;
	set_health_group_membership(false);
}

static void join_group(bool admitted)
{
	struct vcs_error e;
	int ret;

	/*
	 * A node that is not admitted has not started a lockspace yet, so any DLM deadlock in its
	 * kernel log is from an earlier mount.
	 */
	if (!admitted)
		lock_deadlock_reset();
	set_health_group_membership(true);
	ret = vcs_register_listener(&listener, cluster, DLM_HEALTH_GROUP, &options, &ops, NULL, &e);
	if (!ret)
		return;
	set_health_group_membership(false);
	if (!is_transient_error(ret) && !admitted)
		fail_waiting_mounts(ret, e.text);
}

static void join_or_leave_group(void)
{
	bool admitted, rejoin;

	pthread_mutex_lock(&lock);
	rejoin = rejoin_needed;
	rejoin_needed = false;
	admitted = !join_status;
	should_join = users && (admitted || join_status == -EAGAIN);
	pthread_mutex_unlock(&lock);
	if (listener && (rejoin || !should_join))
		leave_group();
	if (should_join && !listener)
		join_group(admitted);
}

static void dispatch_group_events(void)
{
	int ret = vcs_listener_dispatch(listener);

	if (is_rejected || (ret && !is_transient_error(ret)))
		leave_group();
}

/*
 * Send this node's report, @own, to the health group. Returns false if the caller must retry later.
 */
static bool send_health_report(const struct health_report *own, struct vcs_recovery_id id)
{
	if (is_transient_error(vcs_listener_send(listener, id, own, sizeof(*own))))
		return false;
	last_report_ms = now_ms();
	return true;
}

static uint64_t get_claimed_reset_tokens(void)
{
	uint64_t claims = 0;
	size_t i;

	for (i = 0; i < group.nr; i++)
		if (link_token_is_claimed(&group.links[i].token, now_ms()))
			claims |= BIT(i);
	return claims;
}

/*
 * Test the connections to all peers. If this node is not yet admitted, also measure packet loss.
 * The measurement keeps a node that was evicted for packet loss from rejoining and stalling the
 * cluster again.
 */
static void probe_peers_in_recovery(void)
{
	struct reference_nodes none = { .nr = 0 };

	if (health_group_admission_status()) {
		links_probe(group.links, group.nr, group.local, &none, true);
		return;
	}
	for (size_t i = 0; i < group.nr; i++)
		group.links[i].loss = REACH_LOSS_UNKNOWN;
	links_test_tcp_connect(group.links, group.nr, group.local, ~BIT(group.local));
}

static void advance_recovery(void)
{
	struct health_report own = {
		.recovery_seq = recovery.seq,
		.claims = get_claimed_reset_tokens(),
		.stall = local_report.stall,	/* a recovery does not end a stall */
		/* Any peer may be new, so report all resets as pending. */
		.resets_pending = ~BIT(group.local),
	};
	bool leaving;
	size_t i;

	if (phase == PHASE_PROBE) {
		probe_peers_in_recovery();
		phase = PHASE_SEND_REPORT;
	}
	for (i = 0; i < group.nr; i++)
		if (i != group.local &&
		    (group.links[i].reach != REACH_ALL || link_has_severe_loss(&group.links[i])))
			own.broken |= BIT(i);
	pthread_mutex_lock(&lock);
	own.admitted = !join_status;
	leaving = rejoin_needed;
	pthread_mutex_unlock(&lock);
	/*
	 * Do not send a report while this node is leaving the group. A report would make the peers
	 * reset connections that the DLM is closing.
	 */
	if (phase == PHASE_SEND_REPORT && !leaving && send_health_report(&own, recovery))
		phase = PHASE_WAIT_REPORTS;
	if (phase == PHASE_SEND_DONE &&
	    !is_transient_error(vcs_listener_done(listener, recovery, 0)))
		phase = PHASE_WAIT_FINISH;
}

/*
 * Retry the pending resets of DLM connections to new nodes, and report the progress to the group.
 * Returns false if the caller must retry.
 */
static bool retry_pending_conn_resets(void)
{
	struct health_report own = local_report;

	reset_new_node_conns();
	own.resets_pending = resets_pending;
	if (resets_pending != local_report.resets_pending &&
	    !send_health_report(&own, VCS_NO_RECOVERY))
		return false;
	local_report = own;
	return !resets_pending;
}

/* Return the ID of a member that has yet to reset its DLM connection to this node, or 0. */
static uint32_t find_node_with_pending_conn_reset(void)
{
	for (size_t i = 0; i < group.nr; i++)
		if (group.reports[i].resets_pending & BIT(group.local))
			return group.links[i].nodeid;
	return 0;
}

/* Set *@nodeid if @member's node is in a vcs-dlmd lockspace but not in the health group. */
static void note_node_without_daemon(const struct group_member *member, void *nodeid)
{
	if (!dlm_group_lockspace_name(member->group) || member->level != VCS_LEVEL_LOCK)
		return;
	for (size_t i = 0; i < group.nr; i++)
		if (group.links[i].nodeid == member->nodeid)
			return;
	*(uint32_t *)nodeid = member->nodeid;
}

static bool admission_is_pending(void)
{
	return health_group_admission_status() == -EAGAIN;
}

/*
 * Admit the local node once every peer has reset its DLM connection to the local node. Returns
 * false if the caller must poll, because no group message will trigger another attempt.
 *
 * A node whose vcs-dlmd is reloading is missing from the health group although its DLM is running.
 * Admission also waits for that daemon to rejoin and reset the connection.
 */
static bool try_admit_local_node(void)
{
	uint32_t missing = 0;
	int err;

	if (!admission_is_pending() || find_node_with_pending_conn_reset())
		return true;
	err = group_members_walk(cluster, note_node_without_daemon, &missing);
	if (is_transient_error(err) || (!err && missing))
		return false;
	if (err)
		log_kmsg_error("cannot mount: cannot list the groups: %s", strerror(-err));
	set_join_status(err);
	return true;
}

/* Return the ID of a member whose vcs-dlmd has exited with a filesystem mounted, or 0. */
static uint32_t find_node_without_daemon(void)
{
	for (size_t i = nr_absent; i--; )
		if (!is_in_group(absent[i].incarnation))
			absent[i] = absent[--nr_absent];
		else if (now_ms() - absent[i].since_ms >= ABSENT_MS &&
			 evict_find_cluster_members(&absent[i], 1))
			return absent[i].nodeid;
	/* Also check for a peer whose vcs-dlmd exited before this node joined the health group. */
	return disk_check_get_node_without_daemon();
}

/* Publish the cause of a stall for "vcsctl status". */
static void publish_stall_cause(void)
{
	static const char *const names[] = {
		[STALL_FROZEN] = "frozen", [STALL_DISK] = "disk", [STALL_DEADLOCK] = "deadlock",
		[STALL_DLM_DEADLOCK] = "dlm-deadlock",
		[STALL_REPLAY] = "replay", [STALL_NO_REPLAY] = "no-replay",
	};
	uint32_t nodeid = health_find_link_fault_suspect(&group, &local_report);
	uint32_t exited = find_node_without_daemon();
	size_t index = health_find_worst_stall(&group);
	enum stall stall = group.reports[index].stall;
	uint32_t recovering = 0;
	char text[24] = "";

	if (admission_is_pending() && now_ms() - finished_ms >= BRIEF_STALL_MS) {
		group_members_walk(cluster, note_node_without_daemon, &exited);
		recovering = find_node_with_pending_conn_reset();
	}
	if (nodeid)
		snprintf(text, sizeof(text), "tcp:%u", nodeid);
	else if (stall != STALL_NONE && stall <= STALL_DEADLOCK)
		snprintf(text, sizeof(text), "%s:%u", names[stall], group.links[index].nodeid);
	else if (exited)
		snprintf(text, sizeof(text), "daemon:%u", exited);
	else if (recovering)
		snprintf(text, sizeof(text), "departure:%u", recovering);
	vcs_listener_set_waiting_for(listener, text);
	reports_changed = false;
}

/* Returns false if a recovery has begun. */
static bool dispatch_group_events_during_check(void)
{
	dispatch_group_events();
	return phase == PHASE_RUNNING;
}

static void run_health_check(void)
{
	struct health_report own = {
		.recovery_seq = recovery.seq,
		.admitted = local_report.admitted,
		.resets_pending = local_report.resets_pending,
	};

	if (!health_check_links(&group, &own, dispatch_group_events_during_check))
		return;
	health_check_stalls(&group, &own);
	own.claims = get_claimed_reset_tokens();
	local_report = own;
	publish_stall_cause();
	/*
	 * Send a report if the local state has changed. Also repeat the report if a broken link or
	 * a deadlock has lasted long enough for an eviction, because the eviction may have been
	 * skipped last time to preserve quorum.
	 */
	if (memcmp(&own, &group.reports[group.local], sizeof(own)) || own.stall_expired ||
	    (own.expired && now_ms() - last_report_ms >= evict_timeout_ms()))
		send_health_report(&own, VCS_NO_RECOVERY);
}

/* Return true during the last unmount, while the DLM is closing its connections. */
static bool dlm_is_shutting_down(void)
{
	return !listener && !should_join && dlm_has_lockspaces();
}

/*
 * Warn if the DLM is slow to close its connections. The daemon cannot help, because the DLM neither
 * accepts connections nor removes nodes during shutdown. If the shutdown times out, the peers reset
 * their state for this node at its next mount, in reset_new_node_conns().
 */
static void warn_if_dlm_shutdown_is_slow(void)
{
	static unsigned int nr_checks;

	nr_checks = dlm_is_shutting_down() ? nr_checks + 1 : 0;
	if (nr_checks == SHUTDOWN_WARN_CHECKS)
		log_kmsg_error(ERROR_UNMOUNT_WAITING, REACH_PORT);
}

static int poll_timeout_ms(void)
{
	uint64_t now = now_ms();

	if (phase == PHASE_RUNNING)
		return next_check_ms > now ? next_check_ms - now : 0;
	if (dlm_is_shutting_down())
		return CHECK_MS;
	/* Wait indefinitely if there is nothing to do until the next group callback or mount. */
	if (!listener)
		return should_join ? RETRY_MS : -1;
	if (phase == PHASE_STOPPED || phase == PHASE_WAIT_REPORTS || phase == PHASE_WAIT_FINISH)
		return -1;
	return RETRY_MS;
}

static void wait_for_events(int timeout_ms)
{
	struct pollfd fds[2] = {
		{ .fd = wake_fd, .events = POLLIN },
		{ .fd = listener ? vcs_listener_fd(listener) : -1, .events = POLLIN },
	};
	uint64_t count;

	poll(fds, 2, timeout_ms);
	if (fds[0].revents && read(wake_fd, &count, sizeof(count)) < 0)
		log_text(LOG_ERR, "cannot read the health thread's eventfd: %m");
}

/* Run admission, health checks and reconnects. Returns false if the caller must retry soon. */
static bool run_periodic_work(void)
{
	bool is_done = retry_pending_conn_resets();

	is_done &= try_admit_local_node();
	if (now_ms() >= next_check_ms) {
		run_health_check();
		next_check_ms = now_ms() + CHECK_MS;
	}
	/* A recovery may have begun during run_health_check(), which processes group events. */
	if (phase != PHASE_RUNNING)
		return false;
	if (reports_changed)
		publish_stall_cause();
	links_reconnect(group.links, group.nr, group.local);
	return disk_check_send_pending(listener) && is_done;
}

static void *health_thread(void *arg)
{
	(void)arg;
	for (;;) {
		bool is_done = true;

		join_or_leave_group();
		if (listener)
			dispatch_group_events();
		if (listener)
			advance_recovery();
		if (phase == PHASE_RUNNING)
			is_done = run_periodic_work();
		warn_if_dlm_shutdown_is_slow();
		wait_for_events(is_done ? poll_timeout_ms() : RETRY_MS);
	}
	return NULL;
}

/* Interface for the other threads */

static void health_group_wake_thread(void)
{
	static const uint64_t once = 1;

	if (write(wake_fd, &once, sizeof(once)) < 0)
		log_text(LOG_ERR, "cannot write to the health thread's eventfd: %m");
}

void health_group_get(bool admitted)
{
	pthread_mutex_lock(&lock);
	users++;
	if (admitted)
		join_status = 0;
	pthread_mutex_unlock(&lock);
	health_group_wake_thread();
}

void health_group_put(void)
{
	bool leaving;

	pthread_mutex_lock(&lock);
	if (!--users) {
		rejoin_needed = true;
		join_status = -EAGAIN;
	}
	pthread_mutex_unlock(&lock);
	health_group_wake_thread();
	do {
		poll(NULL, 0, LEAVE_POLL_MS);
		pthread_mutex_lock(&lock);
		leaving = !users && is_member;
		pthread_mutex_unlock(&lock);
	} while (leaving);
}

int health_group_admission_status(void)
{
	int ret;

	pthread_mutex_lock(&lock);
	ret = join_status;
	pthread_mutex_unlock(&lock);
	return ret;
}

/*
 * Save or restore whether this node is admitted to the health group. If that state were lost in a
 * handover, the peers would treat this node as new, and reset their DLM sequence numbers.
 */
void health_group_save_or_restore(struct handover *h)
{
	bool admitted = !health_group_admission_status();

	SAVE_OR_RESTORE(h, admitted);
	if (!h->saving && admitted)
		set_join_status(0);
}

/* Enable TCP's MTU probing, which detects paths that silently drop full-size packets. */
static void enable_mtu_probing(void)
{
	static const char dir[] = "/proc/sys/net/ipv4", file[] = "tcp_mtu_probing";
	char text[8];

	sysfs_read(text, sizeof(text), dir, file);
	if (*text == '0' && sysfs_write_int(1, dir, file))
		log_text(LOG_NOTICE,
			 "changed net.ipv4.%s from 0 to 1, so that DLM connections survive a path MTU mismatch",
			 file);
}

bool health_group_init(const char *name, bool (*listed)(uint64_t incarnation),
		       bool (*in_group)(uint64_t incarnation), enum stall (*stall)(void))
{
	int err;

	cluster = name;
	is_listed = listed;
	is_in_group = in_group;
	health_check_init(name, listed, stall);
	disk_check_init(name, health_group_wake_thread);
	lock_deadlock_init();
	enable_mtu_probing();
	wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (wake_fd < 0 || !evict_init(name))
		return false;
	err = thread_start(health_thread, NULL, GROUP_THREAD_STACK);
	if (err)
		log_text(LOG_ERR, "cannot create a thread: %s", strerror(err));
	return !err;
}
