// SPDX-License-Identifier: GPL-2.0-only
/*
 * The fence method "upcall", which passes requests to a user-space daemon over netlink. The kernel
 * multicasts FENCE_READY. A daemon accepts the request with FENCE_ACCEPT, and reports the result
 * with FENCE_DONE.
 *
 * An accepted request belongs to the daemon's socket, and the result must carry the random cookie
 * that FENCE_ACCEPT returned. If the socket is closed, FENCE_READY is sent again. If no daemon is
 * listening, the request ends with VCS_FENCE_UNKNOWN.
 *
 * The daemon is notified when a request is cancelled, so that the daemon's agent does not power off
 * a node that has since been fenced and may have rejoined. The daemon can still report one late
 * result, which is only logged.
 *
 * Locking: upcalls_lock protects the list of upcalls and its entries. The lock is held while a
 * request is completed, to exclude cancellation. Notifications to the daemons use copied data and
 * are sent without the lock.
 */
#include <linux/jiffies.h>
#include <linux/mempool.h>
#include <linux/module.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <linux/spinlock.h>

#include "core/admin_ops.h"
#include "job.h"
#include "upcall.h"

/*
 * Number of preallocated upcalls. A fence must not wait for memory, because reclaim may be blocked
 * until the fence has completed.
 */
#define UPCALL_POOL_SIZE	8
#define CANCELLED_MAX	16

struct upcall {
	struct list_head node;		/* entry in the list "upcalls", sorted by request ID */
	struct vcs_fence_request *request;
	struct net *net;		/* only compared, never dereferenced */
	unsigned long deadline;
	u64 cookie;
	/* ID of the daemon that accepted the request, or 0 if no daemon has accepted it. */
	u32 owner;
};

/* A request that was cancelled after a daemon accepted it. Used to validate a late result. */
struct cancelled_upcall {
	struct net *net;		/* only compared, never dereferenced */
	/* The request ID, or 0 if this entry is unused. */
	u64 id;
	u64 cookie;
	u64 incarnation;
	u32 owner;
	u32 nodeid;
};

static DEFINE_SPINLOCK(upcalls_lock);
static LIST_HEAD(upcalls);
static struct cancelled_upcall cancelled[CANCELLED_MAX];	/* ring buffer */
static u32 nr_cancelled;	/* total number of entries ever added to @cancelled */
static mempool_t *pool;

static bool upcall_is_for_cluster(const struct upcall *upcall, struct net *net,
				  const char *cluster)
{
	return net_eq(upcall->net, net) &&
	       !strcmp(vcs_cluster_name(upcall->request->cluster), cluster);
}

static struct upcall *upcall_find_locked(struct net *net, const char *cluster, u64 id)
{
	struct upcall *upcall;

	lockdep_assert_held(&upcalls_lock);
	list_for_each_entry(upcall, &upcalls, node)
		if (upcall->request->id == id && upcall_is_for_cluster(upcall, net, cluster))
			return upcall;
	return NULL;
}

/* Insert @upcall in request ID order; concurrent begin() calls may arrive out of order. */
static void upcall_insert_locked(struct upcall *upcall)
{
	struct upcall *other;

	lockdep_assert_held(&upcalls_lock);
	list_for_each_entry_reverse(other, &upcalls, node)
		if (other->request->id < upcall->request->id)
			break;
	list_add(&upcall->node, &other->node);
}

/* End an unaccepted request with VCS_FENCE_UNKNOWN. Called when the last daemon has exited. */
static void upcall_fail_if_unaccepted(struct net *net, const char *cluster, u64 id)
{
	struct upcall *upcall;

	spin_lock_bh(&upcalls_lock);
	upcall = upcall_find_locked(net, cluster, id);
	if (upcall && upcall->owner)
		upcall = NULL;
	if (upcall) {
		list_del(&upcall->node);
		vcs_fence_done(upcall->request, VCS_FENCE_UNKNOWN,
			       "the fence daemon has exited");
	}
	spin_unlock_bh(&upcalls_lock);
	if (upcall)
		mempool_free(upcall, pool);
}

static int upcall_begin(struct vcs_fence_request *request)
{
	struct net *net = vcs_cluster_net(request->cluster);
	u64 id = request->id;
	u32 nodeid = request->nodeid;
	struct upcall *upcall;

	if (!vcs_has_fence_daemon(net))
		return -ESRCH;
	upcall = mempool_alloc(pool, GFP_NOWAIT);
	if (!upcall)
		return -ENOMEM;
	upcall->request = request;
	upcall->net = net;
	upcall->deadline = jiffies + msecs_to_jiffies(request->timeout_ms);
	upcall->owner = 0;
	upcall->cookie = 0;
	spin_lock_bh(&upcalls_lock);
	upcall_insert_locked(upcall);
	spin_unlock_bh(&upcalls_lock);
	/* request->cluster stays valid until the request completes or is cancelled. */
	vcs_notify_fence_ready(net, vcs_cluster_name(request->cluster), id, nodeid);
	/* Check for a daemon again: the last one may have exited before the request was queued. */
	if (!vcs_has_fence_daemon(net))
		upcall_fail_if_unaccepted(net, vcs_cluster_name(request->cluster), id);
	return 0;
}

static void upcall_record_cancellation_locked(const struct upcall *upcall)
{
	lockdep_assert_held(&upcalls_lock);
	if (!upcall->owner)
		return;
	cancelled[nr_cancelled++ % CANCELLED_MAX] = (struct cancelled_upcall){
		.net = upcall->net,
		.id = upcall->request->id,
		.cookie = upcall->cookie,
		.incarnation = upcall->request->incarnation,
		.owner = upcall->owner,
		.nodeid = upcall->request->nodeid,
	};
}

static void upcall_cancel(struct vcs_fence_request *request)
{
	struct upcall *upcall, *found = NULL;

	spin_lock_bh(&upcalls_lock);
	list_for_each_entry(upcall, &upcalls, node)
		if (upcall->request == request)
			found = upcall;
	if (found) {
		list_del(&found->node);
		upcall_record_cancellation_locked(found);
	}
	spin_unlock_bh(&upcalls_lock);
	if (!found)
		return;
	vcs_notify_fence_cancelled(found->net,
				   vcs_cluster_name(request->cluster),
				   request->id, request->nodeid);
	mempool_free(found, pool);
}

static bool upcall_method_is_ready(struct vcs_cluster *cluster)
{
	return vcs_has_fence_daemon(vcs_cluster_net(cluster));
}

struct vcs_fence_method vcs_fence_upcall = {
	.name = "upcall",
	.owner = THIS_MODULE,
	.begin = upcall_begin,
	.cancel = upcall_cancel,
	.ready = upcall_method_is_ready,
	.handles_delay = true,
};

static u64 upcall_new_cookie(void)
{
	u64 cookie;

	do {
		cookie = get_random_u64();
	} while (!cookie);
	return cookie;
}

static u32 upcall_ms_left(const struct upcall *upcall)
{
	long left = upcall->deadline - jiffies;

	return left > 0 ? jiffies_to_msecs(left) : 0;
}

int vcs_fence_upcall_accept(struct net *net, const char *cluster, u64 id,
			    u32 owner, u32 timeout_ms,
			    struct vcs_fence_ticket *ticket)
{
	struct vcs_fence_request *request;
	struct upcall *upcall;
	int err = 0;

	spin_lock_bh(&upcalls_lock);
	upcall = upcall_find_locked(net, cluster, id);
	if (!upcall) {
		err = -ENOENT;
		goto unlock;
	}
	if (upcall->owner) {
		err = -EBUSY;
		goto unlock;
	}
	request = upcall->request;
	/*
	 * Add the fence delay to the timeout, because the daemon waits that long before running its
	 * agents.
	 */
	timeout_ms += request->delay_ms;
	if (timeout_ms > upcall_ms_left(upcall)) {
		upcall->deadline = jiffies + msecs_to_jiffies(timeout_ms);
		vcs_fence_extend_deadline(request, timeout_ms);
	}
	upcall->owner = owner;
	upcall->cookie = upcall_new_cookie();
	ticket->id = id;
	ticket->cookie = upcall->cookie;
	ticket->incarnation = request->incarnation;
	ticket->nodeid = request->nodeid;
	ticket->timeout_ms = upcall_ms_left(upcall);
	ticket->delay_ms = request->delay_ms;
	ticket->need_power_off = request->need_power_off;
	strscpy(ticket->reason, request->reason, sizeof(ticket->reason));
unlock:
	spin_unlock_bh(&upcalls_lock);
	return err;
}

/* Return request @id if it belongs to daemon @owner and has @cookie, otherwise an ERR_PTR(). */
static struct upcall *upcall_find_accepted_locked(struct net *net, const char *cluster,
						  u64 id, u64 cookie, u32 owner)
{
	struct upcall *upcall = upcall_find_locked(net, cluster, id);

	if (!upcall)
		return ERR_PTR(-ESTALE);
	if (!upcall->owner || upcall->owner != owner || upcall->cookie != cookie)
		return ERR_PTR(-EPERM);
	return upcall;
}

int vcs_fence_upcall_done(struct net *net, const char *cluster, u64 id,
			  u64 cookie, u32 owner, enum vcs_fence_result result,
			  const char *text)
{
	struct upcall *upcall;

	spin_lock_bh(&upcalls_lock);
	upcall = upcall_find_accepted_locked(net, cluster, id, cookie, owner);
	if (!IS_ERR(upcall)) {
		list_del(&upcall->node);
		vcs_fence_done(upcall->request, result, text);
	}
	spin_unlock_bh(&upcalls_lock);
	if (IS_ERR(upcall))
		return PTR_ERR(upcall);
	mempool_free(upcall, pool);
	return 0;
}

int vcs_fence_upcall_get_target(struct net *net, const char *cluster, u64 id,
				u64 cookie, u32 owner, u32 *nodeid, u64 *incarnation)
{
	struct upcall *upcall;

	spin_lock_bh(&upcalls_lock);
	upcall = upcall_find_accepted_locked(net, cluster, id, cookie, owner);
	if (!IS_ERR(upcall)) {
		*nodeid = upcall->request->nodeid;
		*incarnation = upcall->request->incarnation;
	}
	spin_unlock_bh(&upcalls_lock);
	return PTR_ERR_OR_ZERO(upcall);
}

bool vcs_fence_upcall_pop_cancelled(struct net *net, u64 id, u64 cookie, u32 owner,
				    u32 *nodeid, u64 *incarnation)
{
	struct cancelled_upcall *c;
	bool found = false;

	spin_lock_bh(&upcalls_lock);
	for (c = cancelled; c < cancelled + CANCELLED_MAX && !found; c++) {
		found = c->id && c->id == id && c->cookie == cookie &&
			c->owner == owner && net_eq(c->net, net);
		if (!found)
			continue;
		*nodeid = c->nodeid;
		*incarnation = c->incarnation;
		memset(c, 0, sizeof(*c));
	}
	spin_unlock_bh(&upcalls_lock);
	return found;
}

/* Clear the owner of one request that @owner has accepted. Returns false if there is none. */
static bool upcall_disown_next_locked(struct net *net, u32 owner, char *cluster, u64 *id,
				      u32 *nodeid)
{
	struct upcall *upcall;

	lockdep_assert_held(&upcalls_lock);
	list_for_each_entry(upcall, &upcalls, node) {
		if (upcall->owner != owner || !net_eq(upcall->net, net))
			continue;
		upcall->owner = 0;
		*id = upcall->request->id;
		*nodeid = upcall->request->nodeid;
		strscpy(cluster, vcs_cluster_name(upcall->request->cluster),
			VCS_NAME_MAX + 1);
		return true;
	}
	return false;
}

void vcs_fence_upcall_requeue_accepted(struct net *net, u32 owner)
{
	char cluster[VCS_NAME_MAX + 1];
	u32 nodeid;
	bool found;
	u64 id;

	for (;;) {
		spin_lock_bh(&upcalls_lock);
		found = upcall_disown_next_locked(net, owner, cluster, &id, &nodeid);
		spin_unlock_bh(&upcalls_lock);
		if (!found)
			return;
		if (vcs_has_fence_daemon(net))
			vcs_notify_fence_ready(net, cluster, id, nodeid);
		else
			upcall_fail_if_unaccepted(net, cluster, id);
	}
}

void vcs_fence_upcall_fail_unaccepted(struct net *net)
{
	char cluster[VCS_NAME_MAX + 1];
	u32 nodeid;
	u64 id = 0;

	while (!vcs_has_fence_daemon(net) &&
	       vcs_fence_upcall_next_unaccepted(net, id, cluster, &id, &nodeid))
		upcall_fail_if_unaccepted(net, cluster, id);
}

bool vcs_fence_upcall_next_unaccepted(struct net *net, u64 after, char *cluster,
				      u64 *id, u32 *nodeid)
{
	struct upcall *upcall;
	bool found = false;

	spin_lock_bh(&upcalls_lock);
	list_for_each_entry(upcall, &upcalls, node) {
		if (upcall->request->id <= after || upcall->owner ||
		    !net_eq(upcall->net, net))
			continue;
		*id = upcall->request->id;
		*nodeid = upcall->request->nodeid;
		strscpy(cluster, vcs_cluster_name(upcall->request->cluster),
			VCS_NAME_MAX + 1);
		found = true;
		break;
	}
	spin_unlock_bh(&upcalls_lock);
	return found;
}

int vcs_fence_upcall_init(void)
{
	pool = mempool_create_kmalloc_pool(UPCALL_POOL_SIZE, sizeof(struct upcall));
	return pool ? 0 : -ENOMEM;
}

void vcs_fence_upcall_exit(void)
{
	mempool_destroy(pool);
}
