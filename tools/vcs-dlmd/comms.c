// SPDX-License-Identifier: GPL-2.0-only
/* Synchronization of the DLM's node addresses with the cluster view. */
#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <syslog.h>
#include "lib/log.h"
#include "comms.h"
#include "dlm.h"
#include "port_filter.h"
#include "tcp_conn.h"

#define MEMBERS_MAX	1024	/* maximum number of members in a view */
#define FENCED_MAX	VCS_GROUP_MEMBERS_MAX

struct member {
	uint64_t incarnation;
	uint32_t nodeid;
	struct sockaddr_storage addr;
};

struct view {
	uint32_t state;
	uint64_t local;		/* incarnation of the local node */
	size_t nr;
	struct member members[MEMBERS_MAX];
};

/* Protects the variables below, except @cluster and @is_used, which only comms_init() writes. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct vcs_client *client;
static const char *cluster;
static bool (*is_used)(uint64_t incarnation);
static struct member comms[MEMBERS_MAX];	/* the nodes configured in the DLM */
static size_t nr_comms;
static uint64_t fenced[FENCED_MAX];	/* ring buffer of recently fenced incarnations */
static size_t nr_fenced;
/* True if @comms has exactly the members of the last view that was read. */
static bool in_sync;

bool comms_init(const char *name, bool (*used)(uint64_t incarnation))
{
	struct vcs_error e;
	size_t i;

	cluster = name;
	is_used = used;
	port_filter_attach();
	for (i = 0; i < nr_comms; i++)
		port_filter_allow(&comms[i].addr);
	if (!vcs_client_open(&client, &e))
		return true;
	log_text(LOG_ERR, "%s", e.text);
	return false;
}

static void parse_cluster_reply(const struct vcs_message *message, void *arg)
{
	struct view *view = arg;

	view->state = vcs_message_u32(message, VCS_A_STATE);
	view->local = vcs_message_u64(message, VCS_A_INCARNATION);
}

static bool incarnation_is_fenced(uint64_t incarnation)
{
	size_t i;

	for (i = 0; i < FENCED_MAX; i++)
		if (fenced[i] == incarnation)
			return true;
	return false;
}

static void parse_node_reply(const struct vcs_message *message, void *arg)
{
	struct member member = {
		.incarnation = vcs_message_u64(message, VCS_A_INCARNATION),
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
		.addr = vcs_message_address(message, VCS_A_ADDRESS),
	};
	struct view *view = arg;

	if (view->nr < MEMBERS_MAX && !incarnation_is_fenced(member.incarnation))
		view->members[view->nr++] = member;
}

static int query_core(enum vcs_cmd cmd, vcs_message_fn fn, struct view *view)
{
	vcs_client_begin(client, cmd);
	vcs_client_put_string(client, VCS_A_CLUSTER, cluster);
	return cmd == VCS_CMD_GET_NODE ? vcs_client_dump(client, fn, view) :
					 vcs_client_call(client, fn, view);
}

/* Read the current view from the core. Returns false, leaving @view unusable, on failure. */
static bool get_view(struct view *view)
{
	int ret = query_core(VCS_CMD_GET_CLUSTER, parse_cluster_reply, view);

	if (ret == -ENOENT) {
		view->state = VCS_CLUSTER_LEFT;
		return true;
	}
	/*
	 * After this node has left the cluster, do not query the members: the core would return a
	 * stale view.
	 */
	if (!ret && view->state == VCS_CLUSTER_LEFT)
		return true;
	if (!ret)
		ret = query_core(VCS_CMD_GET_NODE, parse_node_reply, view);
	if (ret)
		log_text(LOG_ERR, "%s: cannot read the cluster membership: %s", cluster,
			 vcs_client_error(client)->text);
	return !ret;
}

static struct member *find_comm_locked(uint32_t nodeid)
{
	struct member *m;

	for (m = comms; m < comms + nr_comms; m++)
		if (m->nodeid == nodeid)
			return m;
	return NULL;
}

static void del_comm_locked(struct member *m)
{
	dlm_del_comm(m->nodeid);
	*m = comms[--nr_comms];
}

/*
 * In Linux 6.12, removing an address waits until the DLM's connect() to that address returns, which
 * takes half a minute or more if the node is down. So abort the connect() first. The DLM then waits
 * one second before it reconnects, and the removal cancels that reconnect.
 */
static void del_departed_comm_locked(struct member *m)
{
	tcp_abort_connects(&m->addr);
	del_comm_locked(m);
}

static bool view_contains(const struct view *view, uint64_t incarnation)
{
	size_t i;

	for (i = 0; i < view->nr; i++)
		if (view->members[i].incarnation == incarnation)
			return true;
	return false;
}

static void del_departed_comms_locked(const struct view *view)
{
	struct member *m = comms;

	while (m < comms + nr_comms)
		if (view_contains(view, m->incarnation) || is_used(m->incarnation))
			m++;
		else
			del_departed_comm_locked(m);
}

/* Add a node's address to the DLM. Returns false if the caller must retry later. */
static bool add_comm_locked(const struct member *member, bool local)
{
	struct member *m = find_comm_locked(member->nodeid);
	static uint64_t last_logged;

	if (m && m->incarnation == member->incarnation)
		return true;
	if (!member->addr.ss_family) {
		if (last_logged != member->incarnation)
			log_text(LOG_ERR, "%s: no address known for node %u: add it to peers=",
				 cluster, member->nodeid);
		last_logged = member->incarnation;
		return false;
	}
	port_filter_allow(&member->addr);
	if (m && is_used(m->incarnation))
		return false;
	if (m)
		del_comm_locked(m);
	if (nr_comms == MEMBERS_MAX || !dlm_add_comm(member->nodeid, &member->addr, local))
		return false;
	comms[nr_comms++] = *member;
	return true;
}

static bool apply_view_locked(struct view *view)
{
	const struct member *m;
	bool local_added = false, added;

	del_departed_comms_locked(view);
	in_sync = true;
	for (m = view->members; m < view->members + view->nr; m++) {
		added = add_comm_locked(m, m->incarnation == view->local);
		in_sync &= added;
		local_added |= added && m->incarnation == view->local;
	}
	in_sync &= nr_comms == view->nr;
	return local_added;
}

static bool comms_sync_locked(void)
{
	static struct view view;

	view.nr = 0;
	in_sync = false;
	/*
	 * After this node has left the cluster, keep the addresses while the DLM still has a
	 * lockspace.
	 */
	return get_view(&view) && (view.state != VCS_CLUSTER_LEFT || !dlm_has_lockspaces()) &&
	       apply_view_locked(&view);
}

bool comms_sync(void)
{
	bool local_added;

	pthread_mutex_lock(&lock);
	local_added = comms_sync_locked();
	pthread_mutex_unlock(&lock);
	return local_added;
}

void comms_sync_if_needed(void)
{
	pthread_mutex_lock(&lock);
	if (!in_sync)
		comms_sync_locked();
	pthread_mutex_unlock(&lock);
}

static bool all_members_have_comms_locked(const struct vcs_change *change)
{
	const struct vcs_group_member *m;
	const struct member *comm;

	for (m = change->members; m < change->members + change->nr_members; m++) {
		comm = find_comm_locked(m->nodeid);
		if (!comm || comm->incarnation != m->incarnation)
			return false;
	}
	return true;
}

/*
 * Take missing addresses from the current view, never from @change, because a member of @change may
 * have failed in the meantime. If the address of a failed node were added again, the DLM would
 * later request a journal replay for a node whose journal ID it no longer knows.
 */
bool comms_ensure_member_addrs(const struct vcs_change *change)
{
	bool ok;

	pthread_mutex_lock(&lock);
	if (!all_members_have_comms_locked(change))
		comms_sync_locked();
	ok = all_members_have_comms_locked(change);
	pthread_mutex_unlock(&lock);
	return ok;
}

bool comms_remove_fenced_node(uint32_t nodeid, uint64_t incarnation)
{
	struct member *m;

	/* Fail while a lockspace still needs the address. The caller retries later. */
	if (is_used(incarnation))
		return false;
	pthread_mutex_lock(&lock);
	if (!incarnation_is_fenced(incarnation))
		fenced[nr_fenced++ % FENCED_MAX] = incarnation;
	m = find_comm_locked(nodeid);
	if (m && m->incarnation == incarnation)
		del_departed_comm_locked(m);
	pthread_mutex_unlock(&lock);
	return true;
}

bool comms_addr_is_stale(uint32_t nodeid, uint64_t incarnation)
{
	const struct member *m;
	bool stale;

	pthread_mutex_lock(&lock);
	m = find_comm_locked(nodeid);
	stale = m && m->incarnation != incarnation;
	pthread_mutex_unlock(&lock);
	return stale;
}

bool comms_reset_node(uint32_t nodeid, uint64_t incarnation,
		      bool (*is_listed)(uint64_t incarnation))
{
	struct member *m;
	bool is_free;

	/*
	 * Hold the lock across the check and the reset. Otherwise, a lockspace could pass
	 * comms_ensure_member_addrs() and start using the node in between.
	 */
	pthread_mutex_lock(&lock);
	m = find_comm_locked(nodeid);
	is_free = !is_listed(incarnation) && !(m && is_used(m->incarnation));
	if (is_free) {
		if (m)
			del_comm_locked(m);
		comms_sync_locked();
	}
	pthread_mutex_unlock(&lock);
	return is_free;
}

void comms_reset_disconnected_nodes(bool (*is_listed)(uint64_t incarnation))
{
	struct member *m = comms;

	pthread_mutex_lock(&lock);
	while (m < comms + nr_comms)
		if (is_listed(m->incarnation) || tcp_may_be_connected(&m->addr))
			m++;
		else
			del_departed_comm_locked(m);
	comms_sync_locked();
	pthread_mutex_unlock(&lock);
}

void comms_pause(void)
{
	pthread_mutex_lock(&lock);
}

void comms_resume(void)
{
	pthread_mutex_unlock(&lock);
}

void comms_save_or_restore(struct handover *h)
{
	SAVE_OR_RESTORE(h, nr_comms);
	SAVE_OR_RESTORE(h, comms);
	SAVE_OR_RESTORE(h, nr_fenced);
	SAVE_OR_RESTORE(h, fenced);
}
