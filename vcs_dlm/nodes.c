// SPDX-License-Identifier: GPL-2.0-only
/*
 * A node is in the group "dlm" from its first lockspace to its last, and the other members are its
 * peers. It draws a session number when it joins, and all members announce theirs in each recovery
 * that adds a member. Everything about a peer is discarded when it departs, so no state outlives a
 * session, and a node can leave without a handshake. Between recoveries, the group carries the
 * messages of report.c.
 *
 * A node joins a lockspace only once it has reached all older members. So any two members of a
 * lockspace have each other as peers, and a node with a bad link fails its mount without stopping
 * the lockspace on the others. The group's level is below that of the lockspaces, so that it works
 * while their recovery is stalled.
 *
 * Lock order: nodes_lock, then the locks of report.c or of the transport.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/module.h>
#include <linux/random.h>
#include <linux/sched/mm.h>
#include <linux/sched/signal.h>
#include <net/net_namespace.h>

#include "conn.h"
#include "nodes.h"
#include "report.h"
#include "transport.h"

/* A peer that has been idle for this long is reported as the cause of a stall. */
#define STALL_MS	1500
#define CONNECT_MS	4000

struct announcement {
	__le64 session;
	__le64 is_connected;
};

struct older_member {
	u32 nodeid;
	bool is_connected;
};

static struct vcs_listener listener;
static struct delayed_work tick;
static u64 session;

/* Protects the following. It is held during nodes_join(), which holds off the callbacks. */
static DEFINE_MUTEX(nodes_lock);
static u32 local_nodeid;
static struct vcs_recovery_id recovery;
static unsigned int nr_unannounced;
static struct older_member older[VCS_GROUP_MEMBERS_MAX];
static unsigned int nr_older;
static bool is_started;		/* the transport is */
static bool is_running;		/* no recovery is in progress */
static unsigned long joined_at;	/* jiffies at the first finish(), or 0 */
static bool is_connected;	/* this node has reached all older members */
static int end_error;

static void nodes_tick(struct work_struct *work)
{
	struct transport_health health;

	transport_tick(&health);
	report_set_stalled_peer(health.idle_ms < STALL_MS ? 0 : health.idlest);
	queue_delayed_work(transport_queue(), &tick, TRANSPORT_TICK);
}

static void nodes_on_stop(struct vcs_listener *unused)
{
	mutex_lock(&nodes_lock);
	is_running = false;
	mutex_unlock(&nodes_lock);
	vcs_listener_stopped(&listener);
}

static bool member_is_older(const struct vcs_group_member *a, const struct vcs_group_member *b)
{
	return a->joined_seq < b->joined_seq ||
	       (a->joined_seq == b->joined_seq && a->nodeid < b->nodeid);
}

static void nodes_begin_recovery_locked(const struct vcs_change *change)
{
	const struct announcement own = { cpu_to_le64(session), cpu_to_le64(is_connected) };
	bool has_new_member = false;
	u32 i;

	transport_remove_departed(change);
	report_update_members(change);
	nr_older = 0;
	for (i = 0; i < change->nr_members; i++) {
		has_new_member |= change->members[i].joined;
		if (member_is_older(&change->members[i], change->local))
			older[nr_older++] =
				(struct older_member){ change->members[i].nodeid, true };
	}

	recovery = change->id;
	nr_unannounced = has_new_member ? change->nr_members : 0;
	if (!nr_unannounced)
		vcs_listener_done(&listener, recovery, 0);
	while (nr_unannounced &&
	       vcs_listener_send(&listener, recovery, &own, sizeof(own)) == -ENOMEM)
		memalloc_retry_wait(GFP_NOIO);
}

static void nodes_on_start(struct vcs_listener *unused, const struct vcs_change *change)
{
	mutex_lock(&nodes_lock);
	if (is_started)
		nodes_begin_recovery_locked(change);
	mutex_unlock(&nodes_lock);
}

static void nodes_receive_announcement_locked(u32 nodeid, const void *data)
{
	struct announcement announcement;
	unsigned int i;

	memcpy(&announcement, data, sizeof(announcement));
	if (nodeid != local_nodeid)
		transport_add_peer(nodeid, le64_to_cpu(announcement.session));
	for (i = 0; i < nr_older; i++)
		if (older[i].nodeid == nodeid)
			older[i].is_connected = announcement.is_connected != 0;
	if (!--nr_unannounced)
		vcs_listener_done(&listener, recovery, 0);
}

static void nodes_on_message(struct vcs_listener *unused, u32 nodeid, const void *data, size_t len)
{
	mutex_lock(&nodes_lock);
	if (is_started && is_running)
		report_receive(nodeid, data, len);
	else if (nr_unannounced && len == sizeof(struct announcement))
		nodes_receive_announcement_locked(nodeid, data);
	mutex_unlock(&nodes_lock);
}

static void nodes_on_finish(struct vcs_listener *unused)
{
	mutex_lock(&nodes_lock);
	is_running = true;
	joined_at = joined_at ?: jiffies;
	/* All members know each other now, so connect at once. */
	if (is_started)
		mod_delayed_work(transport_queue(), &tick, 0);
	mutex_unlock(&nodes_lock);
}

static void nodes_on_links_changed(struct vcs_listener *unused)
{
	transport_update_links();
}

static void nodes_on_ended(struct vcs_listener *unused, int error)
{
	mutex_lock(&nodes_lock);
	end_error = error ?: -ECONNABORTED;
	mutex_unlock(&nodes_lock);
}

static const struct vcs_listener_ops nodes_ops = {
	.stop = nodes_on_stop,
	.start = nodes_on_start,
	.finish = nodes_on_finish,
	.message = nodes_on_message,
	.nodes_changed = nodes_on_links_changed,
	.ended = nodes_on_ended,
};

int nodes_explain_rejection(const char *lockspace, int error)
{
	switch (error) {
	case -EINVAL:
	case -EPROTO:
		pr_err("%s: cannot join the lockspace: other nodes use it with another version of VCS, or a node is running fsck.gfs2 or the like; see \"vcsctl log\"\n",
		       lockspace);
		/* mount(8) would report -EINVAL as a bad superblock. */
		return -EPROTO;
	case -EPERM:
		pr_err("%s: cannot join the lockspace: this node must be able to reboot itself; join the cluster without on_eviction=stop\n",
		       lockspace);
		return error;
	case -ENOTCONN:
	case -ECONNABORTED:
		pr_err("%s: cannot join the lockspace: this node is not a member of the cluster \"%s\"; join it first\n",
		       lockspace, listener.cluster);
		return -ENOTCONN;
	default:
		pr_err("%s: cannot join the lockspace: error %d; see \"vcsctl log\"\n", lockspace,
		       error);
		return error;
	}
}

int nodes_explain_unreachable(const char *lockspace, u32 nodeid)
{
	pr_err("%s: cannot join the lockspace: no connection to node %u; allow TCP port %u between the nodes, and run \"vcsctl check\"\n",
	       lockspace, nodeid, CONN_PORT);
	return -EHOSTUNREACH;
}

/*
 * Returns -EAGAIN while it is too early to tell. An older member that is not connected yet may be
 * the one with the bad link, so it gets the time to give up first.
 */
static int nodes_check_connections_locked(const char *lockspace)
{
	const struct older_member *member;
	int err = 0;

	if (end_error)
		return nodes_explain_rejection(lockspace, end_error);
	if (is_connected)
		return 0;
	if (!is_running)
		return -EAGAIN;
	for (member = older; member < older + nr_older; member++) {
		if (transport_has_reached(member->nodeid))
			continue;
		err = -EAGAIN;
		if (jiffies_to_msecs(jiffies - joined_at) <
		    (member->is_connected ? CONNECT_MS : 2 * CONNECT_MS))
			continue;
		return nodes_explain_unreachable(lockspace, member->nodeid);
	}
	is_connected = !err;
	return err;
}

int nodes_wait_until_connected(const char *lockspace)
{
	unsigned long delay = 1;
	int err;

	for (;;) {
		mutex_lock(&nodes_lock);
		err = nodes_check_connections_locked(lockspace);
		mutex_unlock(&nodes_lock);
		if (err != -EAGAIN)
			return err;
		schedule_timeout_killable(delay);
		if (fatal_signal_pending(current))
			return -EINTR;
		delay = min(2 * delay, (unsigned long)TRANSPORT_TICK);
	}
}

void nodes_leave(void)
{
	bool was_started;

	mutex_lock(&nodes_lock);
	was_started = is_started;
	is_started = false;
	nr_unannounced = 0;
	mutex_unlock(&nodes_lock);
	if (was_started) {
		cancel_delayed_work_sync(&tick);
		report_detach();
		transport_stop();
	}
	vcs_unregister_listener(&listener);
}

static int nodes_start_transport_locked(void)
{
	const struct vcs_view *view = vcs_view_get(&listener);
	int err;

	if (!view)
		return nodes_explain_rejection(KBUILD_MODNAME, -ENOTCONN);
	local_nodeid = view->local_nodeid;
	vcs_view_put(view);

	err = transport_start(&listener, local_nodeid, session);
	is_started = !err;
	if (is_started)
		report_attach(&listener, local_nodeid);
	return err;
}

int nodes_join(const char *cluster, u32 *nodeid)
{
	int err;

	listener = (struct vcs_listener) {
		.net = &init_net,
		.cluster = cluster,
		.name = "dlm",
		.level = VCS_LEVEL_LOCK,
		.version = VCS_DLM_PROTOCOL_VERSION,
		.storage_fence_ok = true,
		.owner = THIS_MODULE,
		.ops = &nodes_ops,
	};
	INIT_DELAYED_WORK(&tick, nodes_tick);
	session = get_random_u64();

	mutex_lock(&nodes_lock);
	is_running = false;
	joined_at = 0;
	is_connected = false;
	end_error = 0;
	err = vcs_register_listener(&listener) ?: nodes_start_transport_locked();
	*nodeid = local_nodeid;
	mutex_unlock(&nodes_lock);
	if (err)
		nodes_leave();
	return err;
}
