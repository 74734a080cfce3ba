// SPDX-License-Identifier: GPL-2.0-only
/*
 * The daemon's side of the family "vcs". Requests are learned from the group
 * "fence" and, at the start and after lost messages, from dumps; each is
 * accepted, worked on, and answered by the same client. One that is cancelled
 * is dropped at once; that it is still wanted is asked again before each
 * further try, so that a lost message does not matter. The family may come and
 * go with its module: a watch says when.
 */
#include <errno.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include "lib/log.h"
#include "lib/text.h"
#include "fenced.h"

#define RESCAN_MS	1000
#define RESCAN_MAX_MS	30000
#define RESEND_MS	200
#define RESENDS		20

static struct slot *slot_find(struct fenced *f, uint64_t request)
{
	struct slot *slot;

	for (slot = f->slots; slot; slot = slot->next)
		if (slot->ticket.request == request)
			return slot;
	return NULL;
}

static bool node_busy(const struct fenced *f, uint32_t nodeid)
{
	const struct slot *slot;

	for (slot = f->slots; slot; slot = slot->next)
		if (slot->ticket.nodeid == nodeid)
			return true;
	return false;
}

static struct slot *slot_new(struct fenced *f,
			     const struct vcs_fence_request *ticket)
{
	struct slot *slot = calloc(1, sizeof(*slot));

	if (!slot)
		return NULL;
	slot->fenced = f;
	slot->ticket = *ticket;
	slot->resend.fd = -1;
	slot->next = f->slots;
	f->slots = slot;
	f->nr_slots++;
	return slot;
}

static void slot_free(struct slot *slot)
{
	struct fenced *f = slot->fenced;
	struct slot **at = &f->slots;

	while (*at != slot)
		at = &(*at)->next;
	*at = slot->next;
	f->nr_slots--;
	loop_close(f->loop, &slot->resend);
	free(slot);
}

/* 0, or a negative errno, and logged. */
static int send_answer(struct fenced *f, const struct vcs_fence_request *ticket,
		       enum vcs_fence_result result, const char *text)
{
	int ret;

	if (!f->client)
		return 0;
	ret = vcs_client_fence_done(f->client, ticket, result, text);
	if (ret)
		log_text(LOG_WARNING, "%s: node %u: the answer was not taken: %s",
			 ticket->cluster, ticket->nodeid,
			 vcs_client_error(f->client)->text);
	return ret;
}

/* Try again? If the kernel has taken the answer already, it says so then. */
static bool passes(int err)
{
	return err == -ENOBUFS || err == -EAGAIN || err == -ENOMEM;
}

static void resend(struct watch *watch);

static void answer_slot(struct slot *slot)
{
	struct fenced *f = slot->fenced;
	int ret = send_answer(f, &slot->ticket, slot->result, slot->text);

	if (passes(ret) && slot->resends++ < RESENDS)
		loop_timer(f->loop, &slot->resend, RESEND_MS, resend);
	else
		slot->told = true;
}

/* True when nothing is left to do for it: the slot is free again. */
static bool slot_over(struct slot *slot)
{
	if (slot->job || !slot->told)
		return false;
	slot_free(slot);
	return true;
}

/* A slot is free: for those that wait for one. */
static void take_more(struct fenced *f)
{
	if (!f->more)
		return;
	f->more = false;
	kernel_scan(f);
}

static void resend(struct watch *watch)
{
	struct slot *slot = (struct slot *)((char *)watch -
					    offsetof(struct slot, resend));
	struct fenced *f = slot->fenced;

	loop_close(f->loop, watch);
	answer_slot(slot);
	if (slot_over(slot))
		take_more(f);
}

static void log_answer(const struct vcs_fence_request *ticket,
		       enum vcs_fence_result result, const char *text)
{
	bool good = result == VCS_FENCE_SUCCESS || result == VCS_FENCE_STORAGE;

	log_text(good ? LOG_NOTICE : LOG_ERR, "%s: node %u: %s: %s",
		 ticket->cluster, ticket->nodeid, vcs_enum_name(VCS_A_RESULT, result), text);
}

static void on_tried(void *arg, const char *text)
{
	struct slot *slot = arg;

	/* A kernel that does not know this hears only of the last one. */
	if (slot->fenced->client)
		vcs_client_fence_attempt_failed(slot->fenced->client, &slot->ticket, text);
}

static void keep_answer(struct slot *slot, enum vcs_fence_result result,
			const char *text)
{
	log_answer(&slot->ticket, result, text);
	slot->answered = true;
	slot->result = result;
	snprintf(slot->text, sizeof(slot->text), "%s", text);
}

static void on_answer(void *arg, enum vcs_fence_result result,
		      const char *text)
{
	struct slot *slot = arg;

	keep_answer(slot, result, text);
	answer_slot(slot);
}

static void on_over(void *arg)
{
	struct slot *slot = arg;
	struct fenced *f = slot->fenced;

	slot->job = NULL;
	if (slot_over(slot))
		take_more(f);
}

/* 0, or a negative errno: somebody else has it, or it is over. */
static int accept_request(struct fenced *f, const char *cluster,
			  uint64_t request, const struct target *target,
			  struct vcs_fence_request *ticket)
{
	int ret = vcs_client_fence_accept_timeout(f->client, cluster, request,
						  target ? job_time_ms(target) : 0,
						  ticket);

	text_clean(ticket->reason);
	if (ret && ret != -EBUSY && ret != -ENOENT)
		log_text(LOG_ERR, "%s: cannot accept a request: %s", cluster,
			 vcs_client_error(f->client)->text);
	return ret;
}

static void count_joined(const struct vcs_message *message, void *arg)
{
	(void)message;
	++*(unsigned int *)arg;
}

/* No other cluster is joined here, as far as the kernel says. */
static bool is_alone(struct fenced *f)
{
	unsigned int joined = 0;

	vcs_client_begin(f->client, VCS_CMD_GET_CLUSTER);
	return !vcs_client_dump(f->client, count_joined, &joined) && joined == 1;
}

struct search {
	uint64_t request;
	bool found;
};

static void on_listed(const struct vcs_message *message, void *arg)
{
	struct search *search = arg;

	if (vcs_message_u64(message, VCS_A_REQUEST) == search->request)
		search->found = true;
}

/* The kernel no longer lists it; false also where it could not be asked. */
static bool is_over(struct fenced *f, const char *cluster, uint64_t request)
{
	struct search search = { .request = request };
	int ret;

	vcs_client_begin(f->client, VCS_CMD_GET_FENCE);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, cluster);
	ret = vcs_client_dump(f->client, on_listed, &search);
	return ret == -ENOENT || (!ret && !search.found);
}

static bool is_wanted(void *arg, const struct vcs_fence_request *ticket)
{
	struct slot *slot = arg;

	if (!is_over(slot->fenced, ticket->cluster, ticket->request))
		return true;
	log_text(LOG_NOTICE, "%s: node %u: no longer needs to be fenced",
		 ticket->cluster, ticket->nodeid);
	return false;
}

static void cancel(struct slot *slot)
{
	/* The request is over then, but the job may still turn the node on. */
	if (slot->answered)
		return;
	log_text(LOG_NOTICE, "%s: node %u: no longer needs to be fenced; its agent is killed",
		 slot->ticket.cluster, slot->ticket.nodeid);
	job_cancel(slot->job);
}

static void on_cancelled(struct fenced *f, const char *cluster,
			 uint64_t request)
{
	struct slot *slot = slot_find(f, request);

	if (slot && !strcmp(slot->ticket.cluster, cluster))
		cancel(slot);
}

/* Messages that cancel requests may have been lost. */
static void cancel_what_is_over(struct fenced *f)
{
	struct slot *slot;

	for (slot = f->slots; slot; slot = slot->next)
		if (is_over(f, slot->ticket.cluster, slot->ticket.request))
			cancel(slot);
}

/*
 * Node 2 of one cluster may be another machine than node 2 of the next, and the
 * wrong one would be switched off, with success. So what names no cluster is
 * for the only one, unless the file lists those it is for.
 */
static bool means(struct fenced *f, const struct target *target,
		  const char *cluster)
{
	if (target->cluster || f->config->nr_clusters)
		return true;
	if (!*f->cluster && is_alone(f))
		snprintf(f->cluster, sizeof(f->cluster), "%s", cluster);
	return !strcmp(f->cluster, cluster);
}

/* vcsctl/agreed.h has the form of the notes. Notes that cannot be read may bring anything. */
static void on_table(const struct vcs_message *message, void *arg)
{
	json_int_t stored = vcs_message_u64(message, VCS_A_STORED_VERSION);
	size_t len = 0;
	const char *text = vcs_message_data(message, VCS_A_USER_DATA, &len), *key;
	json_t *notes, *note;
	bool *lacks = arg;

	if (!len || (uint64_t)stored >= vcs_message_u64(message, VCS_A_CONFIG_VERSION))
		return;
	notes = json_loadb(text, len, 0, NULL);
	*lacks = !json_is_object(notes);
	json_object_foreach(notes, key, note)
		if (json_integer_value(json_object_get(note, "at") ?: note) > stored)
			*lacks = true;
	json_decref(notes);
}

/* The notes of a table bring sections of fence.conf. An old plug may feed another host by now. */
static bool lacks_notes(struct fenced *f, const char *cluster)
{
	bool lacks = false;

	vcs_client_begin(f->client, VCS_CMD_GET_NODELIST);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, cluster);
	return passes(vcs_client_call(f->client, on_table, &lacks)) || lacks;
}

/* Reads the file. Returns why it fences no node of @cluster, or NULL. */
static const char *read_for(struct fenced *f, const char *cluster)
{
	/* In this order: vcsctl writes the file before it tells the kernel that it has stored. */
	if (lacks_notes(f, cluster))
		return "fence.conf may be old, for the table is not stored here: see vcsctl check";
	return fenced_read(f) ? NULL : "fence.conf is refused: see vcs-fenced -t";
}

/* Why this daemon does not fence the node; NULL: it does. */
static const char *refusal(struct fenced *f, const char *cluster, const struct target *target)
{
	if (!target)
		return "no agent is configured for this node";
	if (target->duplicate_nodeid)
		return "fence.conf has the same device for another node: see vcs-fenced -t";
	if (!means(f, target, cluster))
		return "fence.conf may mean another cluster: write [node CLUSTER/N], or clusters=";
	return NULL;
}

static const struct job_ops job_ops = {
	.wanted = is_wanted,
	.tried = on_tried,
	.answer = on_answer,
	.over = on_over,
};

/* Takes @target over; NULL: nothing fences this node. @doubt: from read_for() */
static void begin(struct fenced *f, const struct vcs_fence_request *ticket,
		  struct target *target, const char *doubt)
{
	const char *why = doubt ?: refusal(f, ticket->cluster, target);
	struct slot *slot;

	log_text(LOG_NOTICE, "%s: fencing node %u (%s)", ticket->cluster,
		 ticket->nodeid, ticket->reason);
	slot = slot_new(f, ticket);
	if (!slot) {
		target_free(target);
		log_answer(ticket, VCS_FENCE_FAILED, "out of memory");
		send_answer(f, ticket, VCS_FENCE_FAILED, "out of memory");
		return;
	}
	if (why) {
		target_free(target);
		keep_answer(slot, VCS_FENCE_FAILED, why);
		answer_slot(slot);
		slot_over(slot);
		return;
	}
	distrust_exchange(f, ticket->cluster);	/* S10 */
	slot->job = job_start(f->loop, ticket, target, &job_ops, slot);
}

static void rescan(struct watch *watch)
{
	struct fenced *f = (struct fenced *)((char *)watch -
				offsetof(struct fenced, rescan_watch));

	loop_close(f->loop, watch);
	kernel_scan(f);
}

/* What failed for a reason that may pass is asked for again. */
static void rescan_later(struct fenced *f)
{
	if (f->rescan_watch.fd >= 0)
		return;
	f->rescan_ms = f->rescan_ms ? 2 * f->rescan_ms : RESCAN_MS;
	if (f->rescan_ms > RESCAN_MAX_MS)
		f->rescan_ms = RESCAN_MAX_MS;
	loop_timer(f->loop, &f->rescan_watch, f->rescan_ms, rescan);
}

/*
 * The kernel may have given up an attempt whose agent has not ended yet: the next one for
 * that node waits.
 */
static void offered(struct fenced *f, const char *cluster, uint64_t request,
		    uint32_t nodeid)
{
	struct vcs_fence_request ticket;
	struct target *target;
	const char *doubt;
	int ret;

	if (slot_find(f, request))
		return;
	doubt = read_for(f, cluster);
	/* Another daemon may serve it. */
	if (!config_serves(f->config, cluster)) {
		log_text(LOG_WARNING,
			 "%s: node %u: not fenced by this daemon: clusters= in %s does not list %s",
			 cluster, nodeid, f->path, cluster);
		return;
	}
	if (f->nr_slots >= f->config->parallel || node_busy(f, nodeid)) {
		f->more = true;
		return;
	}
	target = config_target(f->config, cluster, nodeid);
	ret = accept_request(f, cluster, request, target, &ticket);
	if (!ret) {
		begin(f, &ticket, target, doubt);
		return;
	}
	target_free(target);
	if (ret != -EBUSY && ret != -ENOENT)
		rescan_later(f);
}

static void on_message(const struct vcs_message *message, void *arg)
{
	if (vcs_message_cmd(message) == VCS_CMD_FENCE_READY)
		offered(arg, vcs_message_string(message, VCS_A_CLUSTER),
			vcs_message_u64(message, VCS_A_REQUEST),
			vcs_message_u32(message, VCS_A_NODEID));
	else if (vcs_message_cmd(message) == VCS_CMD_FENCE_CANCELLED)
		on_cancelled(arg, vcs_message_string(message, VCS_A_CLUSTER),
			     vcs_message_u64(message, VCS_A_REQUEST));
}

/* What a dump found; requests are accepted when it is over. */
struct request {
	uint64_t id;
	uint32_t nodeid;
};

struct found {
	char (*clusters)[VCS_NAME_MAX + 1];
	size_t nr_clusters;
	struct request *requests;
	size_t nr_requests;
	bool no_memory;		/* there are more */
};

/* Room for one more in an array of @nr; NULL, and noted, without memory. */
static void *grow(struct found *found, void *array, size_t nr, size_t size)
{
	void *larger = reallocarray(array, nr + 1, size);

	if (!larger)
		found->no_memory = true;
	return larger;
}

static void on_cluster(const struct vcs_message *message, void *arg)
{
	const char *name = vcs_message_string(message, VCS_A_CLUSTER);
	struct found *found = arg;
	void *larger;

	larger = grow(found, found->clusters, found->nr_clusters,
		      sizeof(*found->clusters));
	if (!larger)
		return;
	found->clusters = larger;
	snprintf(found->clusters[found->nr_clusters++], VCS_NAME_MAX + 1, "%s",
		 name);
}

static void on_fence(const struct vcs_message *message, void *arg)
{
	struct found *found = arg;
	struct request request = {
		.id = vcs_message_u64(message, VCS_A_REQUEST),
		.nodeid = vcs_message_u32(message, VCS_A_NODEID),
	};
	void *larger;

	if (!request.id)
		return;
	larger = grow(found, found->requests, found->nr_requests,
		      sizeof(*found->requests));
	if (!larger)
		return;
	found->requests = larger;
	found->requests[found->nr_requests++] = request;
}

static void scan_cluster(struct fenced *f, struct found *found,
			 const char *cluster)
{
	size_t i;
	int ret;

	found->nr_requests = 0;
	vcs_client_begin(f->client, VCS_CMD_GET_FENCE);
	vcs_client_put_string(f->client, VCS_A_CLUSTER, cluster);
	ret = vcs_client_dump(f->client, on_fence, found);
	if (ret && ret != -ENOENT) {
		log_text(LOG_ERR, "%s: cannot list the fences: %s", cluster,
			 vcs_client_error(f->client)->text);
		rescan_later(f);
	}
	for (i = 0; i < found->nr_requests; i++)
		offered(f, cluster, found->requests[i].id,
			found->requests[i].nodeid);
}

void kernel_scan(struct fenced *f)
{
	struct found found = { 0 };
	size_t i;

	if (!f->client)
		return;
	vcs_client_begin(f->client, VCS_CMD_GET_CLUSTER);
	if (vcs_client_dump(f->client, on_cluster, &found)) {
		log_text(LOG_ERR, "cannot list the clusters: %s",
			 vcs_client_error(f->client)->text);
		rescan_later(f);
	}
	for (i = 0; i < found.nr_clusters; i++)
		scan_cluster(f, &found, found.clusters[i]);
	if (found.no_memory) {
		log_text(LOG_ERR, "no memory for the list of fences");
		rescan_later(f);
	}
	if (f->rescan_watch.fd < 0)
		f->rescan_ms = 0;
	free(found.clusters);
	free(found.requests);
}

void kernel_hear(struct fenced *f)
{
	int ret = vcs_client_dispatch(f->client, on_message, f);

	if (ret == -ENOBUFS) {
		log_text(LOG_WARNING, "requests were lost; asking for all of them");
		cancel_what_is_over(f);
		kernel_scan(f);
	}
}

static void events_ready(struct watch *watch)
{
	kernel_hear((struct fenced *)((char *)watch -
				      offsetof(struct fenced, events_watch)));
}

static void disconnect(struct fenced *f)
{
	struct slot *slot;

	if (!f->client)
		return;
	while ((slot = f->slots)) {
		if (slot->job && slot->answered)
			log_text(LOG_WARNING,
				 "%s: node %u is fenced, and was about to be turned on again: see that it is on",
				 slot->ticket.cluster, slot->ticket.nodeid);
		if (slot->job)
			job_abort(slot->job);
		slot_free(slot);
	}
	loop_close(f->loop, &f->rescan_watch);
	f->more = false;
	loop_unwatch(f->loop, &f->events_watch);
	vcs_client_close(f->client);
	f->client = NULL;
}

static int open_client(struct fenced *f, struct vcs_error *e)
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

static int connect_family(struct fenced *f)
{
	struct vcs_error e;
	int ret;

	/* That may load the module, and something may go in between. */
	do {
		vcs_client_close(f->client);
		ret = open_client(f, &e);
	} while (vcs_watch_dispatch(f->family) > 0);
	if (ret) {
		/* No module yet is no mistake: the watch will say when. */
		log_text(ret == -ENOPROTOOPT ? LOG_INFO : LOG_ERR, "%s", e.text);
		return ret == -ENOPROTOOPT ? 0 : -1;
	}
	loop_watch(f->loop, &f->events_watch, vcs_client_fd(f->client),
		   events_ready);
	log_text(LOG_INFO, "listening for fence requests");
	kernel_scan(f);
	return 0;
}

static void family_ready(struct watch *watch)
{
	struct fenced *f = (struct fenced *)((char *)watch -
				offsetof(struct fenced, family_watch));
	int ret = vcs_watch_dispatch(f->family);

	if (ret < 0)
		log_text(LOG_ERR, "cannot watch for the module vcs: %s",
			 strerror(-ret));
	if (ret <= 0)
		return;
	if (f->client)
		log_text(LOG_INFO, "the module vcs has gone");
	disconnect(f);
	/* As at the start: without descriptors or memory the next one may do better. */
	if (vcs_watch_present(f->family) && connect_family(f))
		exit(1);
}

int kernel_start(struct fenced *f)
{
	struct vcs_error e;

	f->events_watch.fd = -1;
	f->family_watch.fd = -1;
	f->rescan_watch.fd = -1;
	if (vcs_watch_open(&f->family, VCS_GENL_NAME, &e)) {
		log_text(LOG_ERR, "%s", e.text);
		return -1;
	}
	loop_watch(f->loop, &f->family_watch, vcs_watch_fd(f->family),
		   family_ready);
	return connect_family(f);
}

void kernel_stop(struct fenced *f)
{
	disconnect(f);
	loop_unwatch(f->loop, &f->family_watch);
	vcs_watch_close(f->family);
	f->family = NULL;
}

void fenced_reload(struct fenced *f)
{
	if (fenced_read(f)) {
		log_text(LOG_INFO, "%s: read again", f->path);
		fenced_warn(f);
	}
	/* A cluster may be ours now that was not before. */
	kernel_scan(f);
}
