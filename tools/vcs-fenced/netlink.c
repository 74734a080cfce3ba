// SPDX-License-Identifier: GPL-2.0-only
/*
 * Receives fence requests from the kernel and reports their results. Requests arrive on the
 * multicast group "fence". Pending requests are also read with a dump at startup and after a socket
 * overrun. An overrun can drop a cancellation, so each retry first checks that the request is still
 * pending. The daemon reconnects when vcs.ko is reloaded.
 */
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/cluster/declared_off.h"
#include "lib/sys/log.h"
#include "lib/sys/text.h"
#include "fenced.h"

#define RESCAN_MS	1000
#define RESCAN_MAX_MS	30000
#define RESEND_MS	200
#define RESENDS_MAX	20

#define REASON_SAME_DEVICE \
	"fence.conf gives the target and another node the same device: see vcs-fenced -t"
#define REASON_NO_NODELIST \
	"cannot read the nodelist; if the node is still in the cluster, power it on manually"

static struct fence_op *fence_op_find(struct fenced *f, uint64_t request)
{
	struct fence_op *op;

	for (op = f->fence_ops; op; op = op->next)
		if (op->req.request == request)
			return op;
	return NULL;
}

static bool node_has_fence_op(const struct fenced *f, uint32_t nodeid)
{
	const struct fence_op *op;

	for (op = f->fence_ops; op; op = op->next)
		if (op->req.nodeid == nodeid)
			return true;
	return false;
}

static struct fence_op *fence_op_new(struct fenced *f, const struct vcs_fence_request *req)
{
	struct fence_op *op = calloc(1, sizeof(*op));

	if (!op)
		return NULL;
	op->fenced = f;
	op->req = *req;
	op->next = f->fence_ops;
	f->fence_ops = op;
	f->nr_fence_ops++;
	return op;
}

static void fence_op_free(struct fence_op *op)
{
	struct fenced *f = op->fenced;
	struct fence_op **at = &f->fence_ops;

	while (*at != op)
		at = &(*at)->next;
	*at = op->next;
	f->nr_fence_ops--;
	watch_stop(&op->resend);
	free(op);
}

/* Sends a fence result to the kernel. Returns 0, or logs an error and returns a negative errno. */
static int send_fence_result(struct fenced *f, const struct vcs_fence_request *req,
			     enum vcs_fence_result result, const char *text)
{
	int ret;

	if (!f->client)
		return 0;
	ret = vcs_client_fence_done(f->client, req, result, text);
	if (ret)
		log_text(LOG_WARNING, "%s: node %u: cannot report the fence result: %s",
			 req->cluster, req->nodeid, vcs_client_error(f->client)->text);
	return ret;
}

/* Returns true if a netlink call that failed with @err should be retried. */
static bool is_transient_error(int err)
{
	return err == -ENOBUFS || err == -EAGAIN || err == -ENOMEM;
}

static void fence_op_resend_result(struct watch *watch);

static void fence_op_send_result(struct fence_op *op)
{
	struct fenced *f = op->fenced;
	int ret = send_fence_result(f, &op->req, op->result, op->text);

	if (is_transient_error(ret) && op->resends++ < RESENDS_MAX)
		loop_start_timer(f->loop, &op->resend, RESEND_MS, fence_op_resend_result);
	else
		op->reported = true;
}

/* Frees @op if its job has finished and its result has been reported. Returns true if freed. */
static bool fence_op_free_if_done(struct fence_op *op)
{
	if (op->job || !op->reported)
		return false;
	fence_op_free(op);
	return true;
}

static void resume_deferred_requests(struct fenced *f)
{
	if (!f->requests_deferred)
		return;
	f->requests_deferred = false;
	netlink_start_pending_fences(f);
}

static void fence_op_resend_result(struct watch *watch)
{
	struct fence_op *op = watch_owner(watch, struct fence_op, resend);
	struct fenced *f = op->fenced;

	watch_stop(watch);
	fence_op_send_result(op);
	if (fence_op_free_if_done(op))
		resume_deferred_requests(f);
}

static void log_fence_result(const struct vcs_fence_request *req,
			     enum vcs_fence_result result, const char *text)
{
	bool ok = result == VCS_FENCE_SUCCESS || result == VCS_FENCE_STORAGE;

	log_text(ok ? LOG_NOTICE : LOG_ERR, "%s: node %u: %s: %s",
		 req->cluster, req->nodeid, vcs_enum_name(VCS_A_RESULT, result), text);
}

static void on_attempt_failed(void *arg, const char *text)
{
	struct fence_op *op = arg;

	/* Errors are ignored: the final result is reported in any case. */
	if (op->fenced->client)
		vcs_client_fence_attempt_failed(op->fenced->client, &op->req, text);
}

static void fence_op_set_result(struct fence_op *op, enum vcs_fence_result result, const char *text)
{
	log_fence_result(&op->req, result, text);
	op->has_result = true;
	op->result = result;
	snprintf(op->text, sizeof(op->text), "%s", text);
}

static void on_job_result(void *arg, enum vcs_fence_result result, const char *text)
{
	struct fence_op *op = arg;

	fence_op_set_result(op, result, text);
	fence_op_send_result(op);
}

static void on_job_destroyed(void *arg)
{
	struct fence_op *op = arg;
	struct fenced *f = op->fenced;

	op->job = NULL;
	if (fence_op_free_if_done(op))
		resume_deferred_requests(f);
}

/* Accepts a fence request. Returns -EBUSY if already accepted, or -ENOENT if no longer pending. */
static int accept_fence_request(struct fenced *f, const char *cluster,
				uint64_t request, const struct target *target,
				struct vcs_fence_request *req)
{
	int ret = vcs_client_fence_accept_timeout(f->client, cluster, request,
						  target ? job_timeout_ms(target) : 0, req);

	text_sanitize(req->reason);
	if (ret && ret != -EBUSY && ret != -ENOENT)
		log_text(LOG_ERR, "%s: cannot accept a fence request: %s", cluster,
			 vcs_client_error(f->client)->text);
	return ret;
}

static void increment_cluster_count(const struct vcs_message *message, void *arg)
{
	(void)message;
	++*(unsigned int *)arg;
}

/* Returns true if this node has joined exactly one cluster. */
static bool is_in_exactly_one_cluster(struct fenced *f)
{
	unsigned int joined = 0;

	vcs_client_begin(f->client, VCS_CMD_GET_CLUSTER);
	return !vcs_client_dump(f->client, increment_cluster_count, &joined) && joined == 1;
}

struct search {
	uint64_t request;
	bool found;
};

static void match_request_id(const struct vcs_message *message, void *arg)
{
	struct search *search = arg;

	if (vcs_message_u64(message, VCS_A_REQUEST) == search->request)
		search->found = true;
}

/*
 * Checks whether @request has ended. Returns true only if a query of the kernel succeeds and does
 * not list @request.
 */
static bool fence_request_is_gone(struct fenced *f, const char *cluster, uint64_t request)
{
	struct search search = { .request = request };
	int ret;

	vcs_client_begin(f->client, VCS_CMD_GET_FENCE);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, cluster);
	ret = vcs_client_dump(f->client, match_request_id, &search);
	return ret == -ENOENT || (!ret && !search.found);
}

static bool fence_request_is_pending(void *arg, const struct vcs_fence_request *req)
{
	struct fence_op *op = arg;

	if (!fence_request_is_gone(op->fenced, req->cluster, req->request))
		return true;
	log_text(LOG_NOTICE, "%s: node %u: no longer needs to be fenced",
		 req->cluster, req->nodeid);
	return false;
}

static void fence_op_cancel(struct fence_op *op)
{
	/* Do not cancel a job that has a result: all it has left to do is restore power. */
	if (op->has_result)
		return;
	log_text(LOG_NOTICE, "%s: node %u: no longer needs to be fenced; killing its agent",
		 op->req.cluster, op->req.nodeid);
	job_request_cancel(op->job);
}

static void on_request_cancelled(struct fenced *f, const char *cluster, uint64_t request)
{
	struct fence_op *op = fence_op_find(f, request);

	if (op && !strcmp(op->req.cluster, cluster))
		fence_op_cancel(op);
}

/* Cancels the fences that the kernel no longer lists; a netlink overrun can lose cancellations. */
static void cancel_stale_fence_ops(struct fenced *f)
{
	struct fence_op *op;

	for (op = f->fence_ops; op; op = op->next)
		if (fence_request_is_gone(f, op->req.cluster, op->req.request))
			fence_op_cancel(op);
}

/*
 * Returns true if the fence configuration @target may be used for @cluster. A node ID can mean a
 * different machine in each cluster. Unless clusters= is set, [node N] sections without a cluster
 * name therefore apply to a single cluster. That cluster is chosen at the first fence request that
 * arrives while this node is in exactly one cluster.
 */
static bool target_try_bind_to_cluster(struct fenced *f, const struct target *target,
				       const char *cluster)
{
	if (target->cluster || f->config->nr_clusters)
		return true;
	if (!*f->cluster && is_in_exactly_one_cluster(f))
		snprintf(f->cluster, sizeof(f->cluster), "%s", cluster);
	return !strcmp(f->cluster, cluster);
}

/*
 * Returns true if the local fence.conf may be outdated. That is the case if vcsctl has not stored
 * the current nodelist yet, and the nodelist's user data either has newer fence.conf sections or
 * cannot be parsed.
 */
static bool fence_conf_is_outdated(const struct vcs_message *message)
{
	json_int_t stored = vcs_message_u64(message, VCS_A_STORED_VERSION);
	size_t len = 0;
	const char *text = vcs_message_data(message, VCS_A_USER_DATA, &len);
	json_t *user_data;
	bool outdated;

	if (!len || (uint64_t)stored >= vcs_message_u64(message, VCS_A_CONFIG_VERSION))
		return false;
	user_data = json_loadb(text, len, 0, NULL);
	outdated = !json_is_object(user_data) ||
		   fence_conf_changed_since_version(user_data, stored);
	json_decref(user_data);
	return outdated;
}

static void note_if_fence_conf_outdated(const struct vcs_message *message, void *arg)
{
	bool *unstored = arg;

	*unstored = fence_conf_is_outdated(message);
}

/* Reloads fence.conf. Returns NULL, or the reason why this node must not fence in @cluster. */
static const char *load_config_for_cluster(struct fenced *f, const char *cluster)
{
	bool unstored = false;
	int err;

	vcs_client_begin(f->client, VCS_CMD_GET_NODELIST);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, cluster);
	err = vcs_client_call(f->client, note_if_fence_conf_outdated, &unstored);
	/*
	 * Do not fence with an outdated fence.conf, which could power off the wrong host. Query the
	 * nodelist before loading the file: vcsctl writes the file before marking the nodelist as
	 * stored, so this order never loads an old file.
	 */
	if (is_transient_error(err) || unstored)
		return "fence.conf may be outdated (nodelist not saved yet): see vcsctl check";
	if (!fenced_load_config(f))
		return "fence.conf is invalid: see vcs-fenced -t";
	/*
	 * With two_node, one vote is enough for quorum, and the nodes race to fence each other. A
	 * witness cannot be fenced, so it would always win the race, and would power off the only
	 * node that has storage.
	 */
	if (cluster_attr_read_u32(cluster, "quorum") == 1 && local_node_is_witness(f, cluster))
		return "a witness must not fence in a two-node cluster: see vcsctl check";
	return NULL;
}

/* Checks that this daemon can fence the node. Returns NULL if it can, or else the reason. */
static const char *reason_cannot_fence(struct fenced *f, const char *cluster, uint32_t nodeid,
				       const struct target *target)
{
	if (config_is_witness(f->config, cluster, nodeid))
		return "a witness cannot be fenced: power it off and run \"vcsctl fence confirm\"";
	if (!target)
		return "no agent is configured for the target in fence.conf";
	if (target->duplicate_nodeid)
		return REASON_SAME_DEVICE;
	if (!target_try_bind_to_cluster(f, target, cluster))
		return "fence.conf does not name the cluster: use [node CLUSTER/N] or clusters=";
	return NULL;
}

struct nodelist_search {
	uint32_t nodeid;
	const char *reason;	/* why the node must stay powered off, or NULL */
};

/* A removed or outdated node has an old nodelist, with which it could form a second cluster. */
static void note_if_node_has_old_nodelist(const struct vcs_message *node, void *arg)
{
	struct nodelist_search *search = arg;

	if (vcs_message_u32(node, VCS_A_NODEID) != search->nodeid)
		return;
	if (vcs_message_u32(node, VCS_A_NODELIST_STATE) != VCS_NODELIST_ACTIVE)
		search->reason = "it was removed from the cluster";
	else if (vcs_message_bool(node, VCS_A_OUTDATED))
		search->reason = "it was missing when quorum was forced";
}

static void search_nodelist(const struct vcs_message *message, void *arg)
{
	vcs_message_for_each(message, VCS_A_NODE, note_if_node_has_old_nodelist, arg);
}

/* Checks that the node may be powered on. Returns NULL if it may, or else the reason. */
static const char *reason_to_keep_node_off(struct fenced *f, const struct vcs_fence_request *req)
{
	struct nodelist_search search = { .nodeid = req->nodeid };

	if (declared_off_is_recorded(req->cluster, req->nodeid))
		return "an administrator has declared it powered off";
	vcs_client_begin(f->client, VCS_CMD_GET_NODELIST);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, req->cluster);
	if (is_transient_error(vcs_client_call(f->client, search_nodelist, &search)))
		return REASON_NO_NODELIST;
	return search.reason;
}

/*
 * Returns true if the node must stay powered off. A removed node, for example, could form a
 * second cluster if it booted.
 */
static bool node_must_stay_off(void *arg, const struct vcs_fence_request *req)
{
	struct fence_op *op = arg;
	const char *reason = reason_to_keep_node_off(op->fenced, req);

	if (reason)
		log_text(LOG_NOTICE, "%s: node %u stays powered off: %s", req->cluster, req->nodeid,
			 reason);
	return reason;
}

static const struct job_ops job_ops = {
	.is_pending = fence_request_is_pending,
	.attempt_failed = on_attempt_failed,
	.report = on_job_result,
	.must_stay_off = node_must_stay_off,
	.destroyed = on_job_destroyed,
};

/*
 * Starts fencing, or fails the request if @config_error is set. Takes ownership of @target, which
 * may be NULL.
 */
static void fence_op_start(struct fenced *f, const struct vcs_fence_request *req,
			   struct target *target, const char *config_error)
{
	const char *reason = config_error ?:
			     reason_cannot_fence(f, req->cluster, req->nodeid, target);
	struct fence_op *op;

	log_text(LOG_NOTICE, "%s: fencing node %u (%s)", req->cluster, req->nodeid, req->reason);
	op = fence_op_new(f, req);
	if (!op) {
		target_free(target);
		log_fence_result(req, VCS_FENCE_FAILED, "out of memory");
		send_fence_result(f, req, VCS_FENCE_FAILED, "out of memory");
		return;
	}
	if (reason) {
		target_free(target);
		fence_op_set_result(op, VCS_FENCE_FAILED, reason);
		fence_op_send_result(op);
		fence_op_free_if_done(op);
		return;
	}
	/* Import the other nodes' records of distrusted devices before fencing. */
	distrust_sync_with_peers(f, req->cluster);
	op->job = job_start(f->loop, req, target, &job_ops, op);
}

static void rescan_timer_expired(struct watch *watch)
{
	struct fenced *f = watch_owner(watch, struct fenced, rescan_watch);

	watch_stop(watch);
	netlink_start_pending_fences(f);
}

/* Schedules a rescan after a transient error, with exponential backoff. */
static void schedule_rescan(struct fenced *f)
{
	if (f->rescan_watch.source)
		return;
	f->rescan_ms = f->rescan_ms ? 2 * f->rescan_ms : RESCAN_MS;
	if (f->rescan_ms > RESCAN_MAX_MS)
		f->rescan_ms = RESCAN_MAX_MS;
	loop_start_timer(f->loop, &f->rescan_watch, f->rescan_ms, rescan_timer_expired);
}

/*
 * Accepts and starts a fence request. The request is deferred if too many operations are running,
 * or if the agent of a timed-out request for the same node has not exited yet.
 */
static void start_or_defer_fence_request(struct fenced *f, const char *cluster, uint64_t request,
					 uint32_t nodeid)
{
	struct vcs_fence_request req;
	struct target *target;
	const char *config_error;
	int ret;

	if (fence_op_find(f, request))
		return;
	config_error = load_config_for_cluster(f, cluster);
	/* Leave the request unaccepted, because another daemon may serve this cluster. */
	if (!config_serves_cluster(f->config, cluster)) {
		log_text(LOG_WARNING,
			 "%s: node %u: ignoring the fence request: clusters= in %s does not list %s",
			 cluster, nodeid, f->path, cluster);
		return;
	}
	if (f->nr_fence_ops >= f->config->parallel || node_has_fence_op(f, nodeid)) {
		f->requests_deferred = true;
		return;
	}
	target = config_build_target(f->config, cluster, nodeid);
	target_find_own_keys(target, f->config, cluster,
			     cluster_attr_read_u32(cluster, "local_node"));
	ret = accept_fence_request(f, cluster, request, target, &req);
	if (!ret) {
		fence_op_start(f, &req, target, config_error);
		return;
	}
	target_free(target);
	if (ret != -EBUSY && ret != -ENOENT)
		schedule_rescan(f);
}

static void on_netlink_message(const struct vcs_message *message, void *arg)
{
	if (vcs_message_cmd(message) == VCS_CMD_FENCE_READY)
		start_or_defer_fence_request(arg, vcs_message_string(message, VCS_A_CLUSTER),
					     vcs_message_u64(message, VCS_A_REQUEST),
					     vcs_message_u32(message, VCS_A_NODEID));
	else if (vcs_message_cmd(message) == VCS_CMD_FENCE_CANCELLED)
		on_request_cancelled(arg, vcs_message_string(message, VCS_A_CLUSTER),
				     vcs_message_u64(message, VCS_A_REQUEST));
}

/* A fence request found by a netlink dump, saved so that it can be accepted after the dump. */
struct request {
	uint64_t id;
	uint32_t nodeid;
};

struct scan {
	char (*clusters)[VCS_NAME_MAX + 1];
	size_t nr_clusters;
	struct request *requests;
	size_t nr_requests;
	bool no_memory;		/* an allocation failed, so the arrays are incomplete */
};

/* Grows @array to @nr + 1 elements. On failure, sets @scan->no_memory and returns NULL. */
static void *scan_grow_array(struct scan *scan, void *array, size_t nr, size_t size)
{
	void *larger = reallocarray(array, nr + 1, size);

	if (!larger)
		scan->no_memory = true;
	return larger;
}

static void scan_add_cluster(const struct vcs_message *message, void *arg)
{
	const char *name = vcs_message_string(message, VCS_A_CLUSTER);
	struct scan *scan = arg;
	void *larger;

	larger = scan_grow_array(scan, scan->clusters, scan->nr_clusters, sizeof(*scan->clusters));
	if (!larger)
		return;
	scan->clusters = larger;
	snprintf(scan->clusters[scan->nr_clusters++], VCS_NAME_MAX + 1, "%s", name);
}

static void scan_add_fence_request(const struct vcs_message *message, void *arg)
{
	struct scan *scan = arg;
	struct request request = {
		.id = vcs_message_u64(message, VCS_A_REQUEST),
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
	};
	void *larger;

	if (!request.id)
		return;
	larger = scan_grow_array(scan, scan->requests, scan->nr_requests, sizeof(*scan->requests));
	if (!larger)
		return;
	scan->requests = larger;
	scan->requests[scan->nr_requests++] = request;
}

static void start_pending_fences_in_cluster(struct fenced *f, struct scan *scan,
					    const char *cluster)
{
	size_t i;
	int ret;

	scan->nr_requests = 0;
	vcs_client_begin(f->client, VCS_CMD_GET_FENCE);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, cluster);
	ret = vcs_client_dump(f->client, scan_add_fence_request, scan);
	if (ret && ret != -ENOENT) {
		log_text(LOG_ERR, "%s: cannot list the fence requests: %s", cluster,
			 vcs_client_error(f->client)->text);
		schedule_rescan(f);
	}
	for (i = 0; i < scan->nr_requests; i++)
		start_or_defer_fence_request(f, cluster, scan->requests[i].id,
					     scan->requests[i].nodeid);
}

void netlink_start_pending_fences(struct fenced *f)
{
	struct scan scan = { 0 };
	size_t i;

	if (!f->client)
		return;
	vcs_client_begin(f->client, VCS_CMD_GET_CLUSTER);
	if (vcs_client_dump(f->client, scan_add_cluster, &scan)) {
		log_text(LOG_ERR, "cannot list the clusters: %s",
			 vcs_client_error(f->client)->text);
		schedule_rescan(f);
	}
	for (i = 0; i < scan.nr_clusters; i++)
		start_pending_fences_in_cluster(f, &scan, scan.clusters[i]);
	if (scan.no_memory) {
		log_text(LOG_ERR, "out of memory while listing fence requests");
		schedule_rescan(f);
	}
	if (!f->rescan_watch.source)
		f->rescan_ms = 0;
	free(scan.clusters);
	free(scan.requests);
}

void netlink_dispatch(struct fenced *f)
{
	int ret = vcs_client_dispatch(f->client, on_netlink_message, f);

	if (ret == -ENOBUFS) {
		log_text(LOG_WARNING, "netlink overrun; rescanning fence requests");
		cancel_stale_fence_ops(f);
		netlink_start_pending_fences(f);
	}
}

static void dispatch_fence_events(struct watch *watch)
{
	netlink_dispatch(watch_owner(watch, struct fenced, events_watch));
}

static void disconnect_from_kernel(struct fenced *f)
{
	struct fence_op *op;

	if (!f->client)
		return;
	while ((op = f->fence_ops)) {
		if (op->job && op->has_result)
			log_text(LOG_WARNING,
				 "%s: node %u is fenced, but its power-on was interrupted: check that it is powered on",
				 op->req.cluster, op->req.nodeid);
		if (op->job)
			job_abort(op->job);
		fence_op_free(op);
	}
	watch_stop(&f->rescan_watch);
	f->requests_deferred = false;
	watch_stop(&f->events_watch);
	vcs_client_close(f->client);
	f->client = NULL;
}

static int open_netlink_client(struct fenced *f, struct vcs_error *e)
{
	int ret = vcs_client_open(&f->client, e);

	if (ret)
		return ret;
	ret = vcs_client_subscribe(f->client, VCS_GENL_GROUP_FENCE);
	if (ret) {
		*e = *vcs_client_error(f->client);
		vcs_client_close(f->client);
		f->client = NULL;
	}
	return ret;
}

static int connect_to_kernel(struct fenced *f)
{
	struct vcs_error e;
	int ret;

	/*
	 * Opening the client may itself load vcs.ko. Consume the resulting "module loaded" event,
	 * and reopen the client until no such event is pending.
	 */
	do {
		vcs_client_close(f->client);
		ret = open_netlink_client(f, &e);
	} while (vcs_watch_dispatch(f->family) > 0);
	if (ret) {
		/* It is not an error if vcs.ko is not loaded yet: the daemon connects later. */
		log_text(ret == -ENOPROTOOPT ? LOG_INFO : LOG_ERR, "%s", e.text);
		return ret == -ENOPROTOOPT ? 0 : -1;
	}
	loop_watch(f->loop, &f->events_watch, vcs_client_fd(f->client), dispatch_fence_events);
	log_text(LOG_INFO, "listening for fence requests");
	netlink_start_pending_fences(f);
	return 0;
}

static void on_genl_family_event(struct watch *watch)
{
	struct fenced *f = watch_owner(watch, struct fenced, family_watch);
	int ret = vcs_watch_dispatch(f->family);

	if (ret < 0)
		log_text(LOG_ERR, "cannot monitor the vcs module: %s", strerror(-ret));
	if (ret <= 0)
		return;
	if (f->client)
		log_text(LOG_INFO, "the vcs module was unloaded");
	disconnect_from_kernel(f);
	/* If reconnecting fails, exit so that systemd restarts the daemon. */
	if (vcs_watch_present(f->family) && connect_to_kernel(f))
		exit(1);
}

int netlink_start(struct fenced *f)
{
	struct vcs_error e;

	if (vcs_watch_open(&f->family, VCS_GENL_NAME, &e)) {
		log_text(LOG_ERR, "%s", e.text);
		return -1;
	}
	loop_watch(f->loop, &f->family_watch, vcs_watch_fd(f->family), on_genl_family_event);
	return connect_to_kernel(f);
}

void netlink_stop(struct fenced *f)
{
	disconnect_from_kernel(f);
	watch_stop(&f->family_watch);
	vcs_watch_close(f->family);
	f->family = NULL;
}

void fenced_reload(struct fenced *f)
{
	if (fenced_load_config(f)) {
		log_text(LOG_INFO, "%s: reloaded", f->path);
		fenced_log_config_warnings(f);
	}
	/* Rescan the fence requests, because fence.conf may now list more clusters. */
	netlink_start_pending_fences(f);
}
