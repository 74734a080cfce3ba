// SPDX-License-Identifier: GPL-2.0-only
/*
 * Receives fence requests from the kernel and reports their results. Requests arrive on the
 * multicast group "fence". Pending requests are also read with a dump at startup and after a socket
 * overrun. An overrun can drop a cancellation, so each retry first checks that the request is still
 * pending. The daemon reconnects when vcs.ko is reloaded.
 */
#include <sys/param.h>
#include "lib/sys/text.h"
#include "fenced.h"

#define RESCAN_MS	1000
#define RESCAN_MAX_MS	30000
#define RESEND_MS	200
#define RESENDS_MAX	20

/* An accepted request. It ends when its job has ended, and its result has been reported. */
struct fence_op {
	struct fenced *fenced;
	struct fence_op *next;
	struct job *job;
	struct vcs_fence_request req;
	bool has_result;	/* @result and @text are valid */
	bool reported;		/* the result was sent, or sending has failed permanently */
	enum vcs_fence_result result;
	char text[AGENT_TEXT_MAX + 1];
	struct watch resend;
	int resends;
};

#define for_each_op(op, f) \
	for (struct fence_op *(op) = (f)->fence_ops; (op); (op) = (op)->next)

static struct fence_op *fence_op_find(struct fenced *f, uint64_t request)
{
	for_each_op(op, f)
		if (op->req.request == request)
			return op;
	return NULL;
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

static void fence_op_end_if_done(struct fence_op *op)
{
	struct fenced *f = op->fenced;

	if (op->job || !op->reported)
		return;
	fence_op_free(op);
	if (f->requests_deferred) {
		f->requests_deferred = false;
		netlink_start_pending_fences(f);
	}
}

static void log_fence_result(const struct vcs_fence_request *req, enum vcs_fence_result result,
			     const char *text)
{
	bool ok = result == VCS_FENCE_SUCCESS || result == VCS_FENCE_STORAGE;

	log_node(ok ? LOG_NOTICE : LOG_ERR, req, ": %s: %s", vcs_enum_name(VCS_A_RESULT, result),
		 text);
}

static int send_fence_result(struct fenced *f, const struct vcs_fence_request *req,
			     enum vcs_fence_result result, const char *text)
{
	int err = vcs_client_fence_done(f->client, req, result, text);

	if (err)
		log_node(LOG_WARNING, req, ": cannot report the fence result: %s",
			 vcs_client_error(f->client)->text);
	return err;
}

static void on_resend_timer(struct watch *watch);

static void fence_op_send_result(struct fence_op *op)
{
	int err = send_fence_result(op->fenced, &op->req, op->result, op->text);

	if (is_transient_error(err) && op->resends++ < RESENDS_MAX)
		loop_start_timer(op->fenced->loop, &op->resend, RESEND_MS, on_resend_timer);
	else
		op->reported = true;
}

static void on_resend_timer(struct watch *watch)
{
	struct fence_op *op = watch_owner(watch, struct fence_op, resend);

	fence_op_send_result(op);
	fence_op_end_if_done(op);
}

static void fence_op_report(void *arg, enum vcs_fence_result result, const char *text)
{
	struct fence_op *op = arg;

	log_fence_result(&op->req, result, text);
	op->has_result = true;
	op->result = result;
	snprintf(op->text, sizeof(op->text), "%s", text);
	fence_op_send_result(op);
}

static void on_attempt_failed(void *arg, const char *text)
{
	struct fence_op *op = arg;

	/* Errors are ignored: the final result is reported in any case. */
	vcs_client_fence_attempt_failed(op->fenced->client, &op->req, text);
}

static void on_job_destroyed(void *arg)
{
	struct fence_op *op = arg;

	op->job = NULL;
	fence_op_end_if_done(op);
}

static void clear_id_if_listed(const struct vcs_message *message, void *arg)
{
	uint64_t *request = arg;

	if (vcs_message_u64(message, VCS_A_REQUEST) == *request)
		*request = 0;
}

/* Returns true only if a query of the kernel succeeds, and does not list the request. */
static bool request_is_gone(const struct fence_op *op)
{
	uint64_t unlisted = op->req.request;
	int err = vcs_client_dump(cluster_request(op->fenced, VCS_CMD_GET_FENCE, op->req.cluster),
				  clear_id_if_listed, &unlisted);

	return err == -ENOENT || (!err && unlisted);
}

static bool request_is_pending(void *op, const struct vcs_fence_request *req)
{
	if (!request_is_gone(op))
		return true;
	log_node(LOG_NOTICE, req, ": no longer needs to be fenced");
	return false;
}

static bool node_must_stay_off(void *arg, const struct vcs_fence_request *req)
{
	struct fence_op *op = arg;
	const char *reason = reason_to_keep_node_off(op->fenced, req->cluster, req->nodeid);

	if (reason)
		log_node(LOG_NOTICE, req, " stays powered off: %s", reason);
	return reason;
}

static const struct job_ops job_ops = {
	.is_pending = request_is_pending,
	.attempt_failed = on_attempt_failed,
	.report = fence_op_report,
	.must_stay_off = node_must_stay_off,
	.destroyed = on_job_destroyed,
};

static void fence_op_cancel(struct fence_op *op)
{
	/* All that a job with a result has left to do is to restore power. */
	if (op->has_result)
		return;
	log_node(LOG_NOTICE, &op->req, ": no longer needs to be fenced; killing its agent");
	job_request_cancel(op->job);
}

/* Without memory, fails the request and returns NULL. */
static struct fence_op *fence_op_new(struct fenced *f, const struct vcs_fence_request *req)
{
	struct fence_op *op = malloc(sizeof(*op));

	if (!op) {
		log_fence_result(req, VCS_FENCE_FAILED, "out of memory");
		send_fence_result(f, req, VCS_FENCE_FAILED, "out of memory");
		return NULL;
	}
	*op = (struct fence_op){ .fenced = f, .req = *req, .next = f->fence_ops };
	f->fence_ops = op;
	f->nr_fence_ops++;
	return op;
}

static void on_rescan_timer(struct watch *watch)
{
	watch_stop(watch);
	netlink_start_pending_fences(watch_owner(watch, struct fenced, rescan_watch));
}

static void schedule_rescan(struct fenced *f)
{
	if (f->rescan_watch.source)
		return;
	f->rescan_ms = MIN(2 * f->rescan_ms ?: RESCAN_MS, RESCAN_MAX_MS);
	loop_start_timer(f->loop, &f->rescan_watch, f->rescan_ms, on_rescan_timer);
}

/* A request that has not been accepted yet. */
struct offer {
	char cluster[VCS_NAME_MAX + 1];
	uint64_t request;
	uint32_t nodeid;
};

static struct offer read_offer(const struct vcs_message *message)
{
	struct offer offer = {
		.request = vcs_message_u64(message, VCS_A_REQUEST),
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
	};

	snprintf(offer.cluster, sizeof(offer.cluster), "%s",
		 vcs_message_string(message, VCS_A_CLUSTER));
	return offer;
}

/* The agent of a request for the same node may not have exited yet. */
static bool offer_must_wait(const struct fenced *f, const struct offer *offer)
{
	for_each_op(op, f)
		if (op->req.nodeid == offer->nodeid)
			return true;
	return f->nr_fence_ops >= f->config->parallel;
}

static bool accept_offer(struct fenced *f, const struct offer *offer, const struct target *target,
			 struct vcs_fence_request *req)
{
	int err = vcs_client_fence_accept_timeout(f->client, offer->cluster, offer->request,
						  target ? job_timeout_ms(target) : 0, req);

	text_sanitize(req->reason);
	/* With these two errors, it has been accepted already, or is no longer pending. */
	if (err && err != -EBUSY && err != -ENOENT) {
		log_text(LOG_ERR, "%s: cannot accept a fence request: %s", offer->cluster,
			 vcs_client_error(f->client)->text);
		schedule_rescan(f);
	}
	return !err;
}

/* Takes a request from the kernel's offer to the start of its job. */
static void start_fence(struct fenced *f, const struct offer *offer)
{
	const char *cluster = offer->cluster;
	struct vcs_fence_request req;

	if (!offer->request || fence_op_find(f, offer->request))
		return;

	const char *refusal = load_config_for_cluster(f, cluster);

	/* Leave the request unaccepted, because another daemon may serve this cluster. */
	if (!config_serves_cluster(f->config, cluster)) {
		log_node(LOG_WARNING, offer,
			 ": ignoring the fence request: clusters= in %s does not list %s", f->path,
			 cluster);
		return;
	}
	if (offer_must_wait(f, offer)) {
		f->requests_deferred = true;
		return;
	}

	auto_release(target_free) struct target *target =
		config_build_target(f->config, cluster, offer->nodeid);

	target_find_own_keys(target, f->config, cluster,
			     cluster_attr_read_u32(cluster, "local_node"));
	if (!accept_offer(f, offer, target, &req))
		return;
	refusal = refusal ?: reason_cannot_fence(f, cluster, req.nodeid, target);
	log_text(LOG_NOTICE, "%s: fencing node %u (%s)", cluster, req.nodeid, req.reason);

	struct fence_op *op = fence_op_new(f, &req);

	if (op && refusal) {
		fence_op_report(op, VCS_FENCE_FAILED, refusal);
		if (op->reported)
			fence_op_free(op);
	} else if (op) {
		distrust_sync_with_peers(f, cluster);
		op->job = job_start(f->loop, &req, take_ptr(target), &job_ops, op);
	}
}

/* The replies of a dump, during which the client cannot send anything else. */
struct scan {
	struct fenced *fenced;
	struct offer *offers;
	size_t nr;
};

static void scan_add(const struct vcs_message *message, void *arg)
{
	struct scan *scan = arg;
	struct offer *larger = reallocarray(scan->offers, scan->nr + 1, sizeof(*larger));

	if (!larger) {
		log_text(LOG_ERR, "out of memory while listing fence requests");
		schedule_rescan(scan->fenced);
		return;
	}
	scan->offers = larger;
	scan->offers[scan->nr++] = read_offer(message);
}

static void start_pending_fences_in_cluster(struct fenced *f, const char *cluster)
{
	struct scan fences = { .fenced = f };
	int err = vcs_client_dump(cluster_request(f, VCS_CMD_GET_FENCE, cluster), scan_add,
				  &fences);

	if (err && err != -ENOENT) {
		log_text(LOG_ERR, "%s: cannot list the fence requests: %s", cluster,
			 vcs_client_error(f->client)->text);
		schedule_rescan(f);
	}
	for_each_in(offer, fences.offers, fences.nr) {
		strcpy(offer->cluster, cluster);
		start_fence(f, offer);
	}
	free(fences.offers);
}

void netlink_start_pending_fences(struct fenced *f)
{
	struct scan clusters = { .fenced = f };

	if (!f->client)
		return;
	vcs_client_begin(f->client, VCS_CMD_GET_CLUSTER);
	if (vcs_client_dump(f->client, scan_add, &clusters)) {
		log_text(LOG_ERR, "cannot list the clusters: %s",
			 vcs_client_error(f->client)->text);
		schedule_rescan(f);
	}
	for_each_in(entry, clusters.offers, clusters.nr)
		start_pending_fences_in_cluster(f, entry->cluster);
	if (!f->rescan_watch.source)
		f->rescan_ms = 0;
	free(clusters.offers);
}

static void on_netlink_message(const struct vcs_message *message, void *f)
{
	struct offer offer = read_offer(message);
	struct fence_op *op = fence_op_find(f, offer.request);

	if (vcs_message_cmd(message) == VCS_CMD_FENCE_READY)
		start_fence(f, &offer);
	else if (vcs_message_cmd(message) == VCS_CMD_FENCE_CANCELLED && op &&
		 !strcmp(op->req.cluster, offer.cluster))
		fence_op_cancel(op);
}

void netlink_dispatch(struct fenced *f)
{
	if (vcs_client_dispatch(f->client, on_netlink_message, f) != -ENOBUFS)
		return;
	log_text(LOG_WARNING, "netlink overrun; rescanning fence requests");
	for_each_op(op, f)
		if (request_is_gone(op))
			fence_op_cancel(op);
	netlink_start_pending_fences(f);
}

static void dispatch_fence_events(struct watch *watch)
{
	netlink_dispatch(watch_owner(watch, struct fenced, events_watch));
}

/* No request outlives the connection. */
static void disconnect_from_kernel(struct fenced *f)
{
	struct fence_op *op;

	while ((op = f->fence_ops)) {
		if (op->job && op->has_result)
			log_node(LOG_WARNING, &op->req,
				 " is fenced, but its power-on was interrupted: check that it is powered on");
		if (op->job)
			job_abort(op->job);
		fence_op_free(op);
	}
	watch_stop(&f->rescan_watch);
	f->requests_deferred = false;
	watch_stop(&f->events_watch);
	vcs_client_close(take_ptr(f->client));
}

static int open_netlink_client(struct fenced *f, struct vcs_error *e)
{
	int ret = vcs_client_open(&f->client, e);

	if (ret)
		return ret;
	ret = vcs_client_subscribe(f->client, VCS_GENL_GROUP_FENCE);
	if (ret) {
		*e = *vcs_client_error(f->client);
		vcs_client_close(take_ptr(f->client));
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
	vcs_watch_close(take_ptr(f->family));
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
