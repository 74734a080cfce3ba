// SPDX-License-Identifier: GPL-2.0-only
/* The root-only control socket, and the formatting of the guest list as JSON and log messages. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/cluster/guestd_client.h"
#include "lib/sys/json.h"
#include "lib/sys/log.h"
#include "guestd.h"
#include "virt.h"

#define LOCK		"/run/vcs-guestd.lock"

static int listener, poller;
/* cluster name for error replies; the hook needs it to look up node names */
static const char *cluster;

/* The guest state that administrators see, derived from enum guest_state and the flags. */
enum shown_state {
	SHOWN_WAITING, SHOWN_DEFINING, SHOWN_STARTING, SHOWN_RUNNING, SHOWN_MIGRATING,
	SHOWN_STOPPING, SHOWN_STOPPED, SHOWN_CRASHED, SHOWN_REMOVING,
};

static const char *const shown_state_names[] = {
	[SHOWN_WAITING] = "waiting", [SHOWN_DEFINING] = "defining", [SHOWN_STARTING] = "starting",
	[SHOWN_RUNNING] = "running", [SHOWN_MIGRATING] = "migrating",
	[SHOWN_STOPPING] = "stopping", [SHOWN_STOPPED] = "stopped", [SHOWN_CRASHED] = "crashed",
	[SHOWN_REMOVING] = "removing",
};

static enum shown_state guest_get_shown_state(const struct guest *guest)
{
	if (guest->removed)
		return SHOWN_REMOVING;
	if (guest->starting)
		return SHOWN_STARTING;
	switch (guest->state) {
	case GUEST_INCOMING:
		return SHOWN_DEFINING;
	case GUEST_RUNNING:
		return SHOWN_RUNNING;
	case GUEST_MIGRATING:
		return SHOWN_MIGRATING;
	case GUEST_STOPPING:
		return SHOWN_STOPPING;
	}
	if (guest->unchecked || guest->state == GUEST_UNASSIGNED)
		return SHOWN_WAITING;
	if (guest->reserved)
		return SHOWN_STARTING;
	if (guest->state == GUEST_ASSIGNED && !guest_should_run(guest))
		return SHOWN_DEFINING;
	if (!guest->want_running)
		return SHOWN_STOPPED;
	return guest->crashes > RESTARTS_MAX ? SHOWN_CRASHED : SHOWN_WAITING;
}

static bool any_host_available(const struct guest_list *list)
{
	const struct host *host;

	for_each_host(host, list)
		if (!*host->unavailable)
			return true;
	return false;
}

/* Formats an explanation of the guest's state, or an empty string if none is needed. */
static void format_guest_message(const struct guest_list *list, const struct guest *guest,
				 char *text)
{
	bool waiting = guest_get_shown_state(guest) == SHOWN_WAITING;

	*text = '\0';
	if (guest->unchecked)
		set_error(text,
			  "waiting for " GUESTD_NODE " to check whether the guest is running there",
			  list->hosts[__builtin_ctzll(guest->unchecked)].nodeid);
	else if (guest->peer)
		set_error(text, GUESTD_NODE " also has a QEMU process for the guest", guest->peer);
	else if (*guest->error)
		set_error(text, "%s", guest->error);
	else if (waiting && !any_host_available(list))
		set_error(text, "waiting for an available host");
	else if (waiting)
		set_error(text, "waiting for a host with %u MiB of free memory", guest->memory_mib);
	else if (guest->want_running && guest->crashes > RESTARTS_MAX)
		set_error(text,
			  "crashed %u times in a row and will not be restarted: run \"virsh start\" on "
			  GUESTD_NODE " to retry",
			  guest->crashes, guest->host);
}

static void format_move_reason(const struct guest *guest, char *text)
{
	static const char *const causes[MOVE_REASONS] = {
		[MOVE_HOST_FAILED] = "failed",
		[MOVE_HOST_LEFT] = "left",
		[MOVE_UNAVAILABLE] = "was unavailable",
		[MOVE_START_FAILED] = "could not start it",
		[MOVE_NO_MEMORY] = "had too little memory",
		[MOVE_DRAINED] = "was drained",
	};
	const char *preferred = guest->host && guest->host == guest->prefer ? "; preferred" : "";

	if (guest->reason == MOVE_MIGRATED)
		set_error(text, "migrated from " GUESTD_NODE "%s", guest->from, preferred);
	else if (guest->reason == MOVE_DISCOVERED)
		set_error(text, "%s on " GUESTD_NODE "%s",
			  guest->from == guest->host ? "defined" : "last defined", guest->from,
			  preferred);
	else
		set_error(text, GUESTD_NODE " %s%s", guest->from, causes[guest->reason], preferred);
}

/* Returns @text as a JSON string. Replaces invalid UTF-8, which another node may have sent. */
static json_t *sanitized_json(const char *text)
{
	char copy[TEXT_SIZE];

	set_error(copy, "%s", text);
	return json_string(copy);
}

static json_t *guest_json(const struct guest_list *list, const struct guest *guest)
{
	enum shown_state state = guest_get_shown_state(guest);
	char reason[TEXT_SIZE], message[TEXT_SIZE];

	format_move_reason(guest, reason);
	format_guest_message(list, guest, message);
	return json_pack("{s:o, s:s, s:s, s:I, s:I, s:I, s:s, s:s, s:b, s:I, s:I}",
			 "guest", sanitized_json(guest->name),
			 "target_state", guest->want_running ? "running" : "stopped",
			 "state", shown_state_names[state], "host", (json_int_t)guest->host,
			 "migration_host", (json_int_t)guest->peer,
			 "since", (json_int_t)guest->since,
			 "placement_reason", reason, "message", message,
			 "has_error", !!*guest->error,
			 "prefer", (json_int_t)guest->prefer,
			 "memory_mib", (json_int_t)guest->memory_mib);
}

static json_t *guests_json(const struct guest_list *list)
{
	json_t *guests = json_array();

	for (uint32_t i = 0; i < list->nr_names; i++)
		json_array_append_new(guests, guest_json(list, &list->guests[list->by_name[i]]));
	return guests;
}

static json_t *hosts_json(const struct guest_list *list)
{
	json_t *hosts = json_array(), *entry;
	const struct host *host;
	size_t i;

	for_each_host(host, list) {
		json_array_foreach(hosts, i, entry)
			if (vcs_json_int(entry, "nodeid") > host->nodeid)
				break;
		json_array_insert_new(hosts, i,
				      json_pack("{s:I, s:I, s:b, s:o}", "nodeid",
						(json_int_t)host->nodeid, "free_mib",
						list->free_mib[host - list->hosts],
						"storage_failed", host->storage_failed,
						"unavailable_reason",
						sanitized_json(host->unavailable)));
	}
	return hosts;
}

static json_t *guest_list_json(const struct guest_list *list)
{
	return json_pack("{s:o, s:o}", "guests", guests_json(list), "hosts", hosts_json(list));
}

void log_guest_change(struct node *node, const struct guest *before, const struct guest *guest)
{
	char reason[TEXT_SIZE], message[TEXT_SIZE];
	const char *separator;

	if (!*guest->name) {
		log_text(LOG_NOTICE, "%s: removed from the cluster's guest list", before->name);
		return;
	}
	if (guest->unchecked || (!before->unchecked && guest->host == before->host &&
				 guest_get_shown_state(guest) == guest_get_shown_state(before) &&
				 !strcmp(guest->error, before->error)))
		return;
	format_move_reason(guest, reason);
	format_guest_message(&node->list, guest, message);
	separator = *message ? ": " : "";
	if (guest->host)
		log_text(LOG_NOTICE, "%s: %s on node %u (%s)%s%s", guest->name,
			 shown_state_names[guest_get_shown_state(guest)], guest->host, reason,
			 separator, message);
	else
		log_text(LOG_WARNING, "%s: the guest is not assigned to any host (reason: %s)%s%s",
			 guest->name, reason, separator, message);
}

static bool poller_add(int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };

	return !epoll_ctl(poller, EPOLL_CTL_ADD, fd, &event);
}

int server_open(void)
{
	int lock = open(LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (lock < 0) {
		log_text(LOG_ERR, "cannot open %s: %s; vcs-guestd must run as root", LOCK,
			 strerror(errno));
		return -1;
	}
	if (flock(lock, LOCK_EX | LOCK_NB)) {
		log_text(LOG_ERR, "another vcs-guestd is running on this host");
		return -1;
	}
	poller = epoll_create1(EPOLL_CLOEXEC);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	unlink(guestd_address.sun_path);
	umask(077);
	if (!bind(listener, (const struct sockaddr *)&guestd_address, sizeof(guestd_address)) &&
	    !listen(listener, REQUESTS_MAX) && poller_add(listener))
		return poller;
	log_text(LOG_ERR, "cannot listen on %s: %m", guestd_address.sun_path);
	return -1;
}

/* Sends @object and closes @client. The socket buffer is enlarged so that the reply fits. */
static void send_reply_and_close(int client, json_t *object)
{
	char *text = json_dumps(object, JSON_COMPACT);
	int len = text ? strlen(text) : 0, bufsize = len + (64 << 10);

	setsockopt(client, SOL_SOCKET, SO_SNDBUFFORCE, &bufsize, sizeof(bufsize));
	send(client, text, len, MSG_NOSIGNAL);
	close(client);
	free(text);
	json_decref(object);
}

static void send_error(int client, const char *text)
{
	send_reply_and_close(client, json_pack("{s:s, s:s*}", "error", text, "cluster", cluster));
}

void server_reply(struct node *node, int id, enum reply_code code, const char *text)
{
	if (code == REPLY_OK)
		send_reply_and_close(id, json_object());
	else if (code == REPLY_ERROR)
		send_error(id, text);
	else
		send_reply_and_close(id,
				     json_pack("{s:b, s:s}", "unknown", true, "error",
					       node->has_list ?
					       "the cluster does not manage a guest of that name" :
					       "vcs-guestd has not received the guest list yet"));
}

/* Returns the names of the guests that cannot migrate and need permission to be shut down. */
static json_t *guests_blocking_drain_json(const struct node *node)
{
	json_t *names = json_array();
	const struct guest *guest;

	for_each_guest(guest, &node->list) {
		const struct local_guest *local = &node->locals[guest - node->list.guests];

		/* Report the guest only after its migration error has reached the guest list. */
		if (!strcmp(guest->error, local->status.error) &&
		    drain_is_blocked(&node->list, guest, &local->status, &node->self))
			json_array_append_new(names, json_string(guest->name));
	}
	return names;
}

static void reply_with_guest_list(const struct node *node, const struct job_context *ctx)
{
	static const struct guest_list empty;
	json_t *all = guest_list_json(node->has_list ? &node->list : &empty);

	json_object_set_new(all, "cluster", json_string(ctx->cluster));
	json_object_set_new(all, "local_node", json_integer(node->self.nodeid));
	json_object_set_new(all, "recovering", json_boolean(node->is_stopped || !node->has_list));
	json_object_set_new(all, "ready", json_boolean(node->is_ready));
	json_object_set_new(all, "draining", json_boolean(node->self.draining));
	json_object_set_new(all, "drain_blocked", guests_blocking_drain_json(node));
	json_object_set_new(all, "load_error", json_string(node->scan.load_error));
	json_object_set_new(all, "unmanaged_guests", sanitized_json(node->scan.unmanaged));
	send_reply_and_close(ctx->client, all);
}

static void start_add_guest_job(struct node *node, struct job_context ctx, const char *name,
				uint32_t prefer)
{
	ctx.job = (struct job){
		.kind = JOB_ADD, .guest = { .host = node->self.nodeid, .prefer = prefer },
	};
	strcpy(ctx.job.guest.name, name);
	if (!node->has_list || node->self.draining)
		send_error(ctx.client,
			   "this host is not accepting guests: see \"vcsctl guest list\"");
	else if (*node->libvirt)
		send_error(ctx.client, node->libvirt);
	else if (guest_lookup(&node->list, name))
		send_error(ctx.client, "the guest is already managed by the cluster");
	else if (node->list.nr_names == GUESTS_MAX)
		send_error(ctx.client, "the guest list is full");
	else if (!workers_start_job(&ctx))
		send_error(ctx.client, "out of memory");
}

void server_reply_with_job_result(struct node *node, const struct job_context *ctx)
{
	if (*ctx->job.error) {
		send_error(ctx->client, ctx->job.error);
		return;
	}
	if (ctx->job.kind == JOB_ADD)
		node_request_rescan(node);
	reply_with_guest_list(node, ctx);
}

/* Simulates a drain of this host. Returns the node ID to which @guest would move, or 0. */
static uint32_t predict_drain_target(const struct node *node, const struct guest *guest)
{
	static struct guest_list after;
	const struct guest *moved = &after.guests[guest - node->list.guests];

	after = node->list;
	guest_list_remove_host(&after, node->self.nodeid, MOVE_HOST_LEFT, 0);
	schedule_guests(&after, 0);
	return moved->reserved ? moved->host : 0;
}

static void start_migration_check(struct node *node, struct job_context ctx,
				  const struct guest *guest)
{
	ctx.job = (struct job){
		.kind = JOB_CHECK_MIGRATION,
		.guest = *guest,
		.target = predict_drain_target(node, guest),
	};
	if (guest->host != node->self.nodeid ||
	    (guest->state != GUEST_RUNNING && guest->state != GUEST_STOPPED))
		reply_with_guest_list(node, &ctx);
	else if (guest->state == GUEST_RUNNING && !ctx.job.target)
		send_error(ctx.client, "no other host has enough free memory");
	else if (!workers_start_job(&ctx))
		send_error(ctx.client, "out of memory");
}

/* Returns true if @guest is assigned to this host and no incoming migration is expected. */
static bool guest_start_is_cold_boot(struct node *node, const struct guest *guest)
{
	return guest && guest->host == node->self.nodeid &&
	       node->now_ms >= node_local_guest(node, guest)->incoming_ms;
}

static void dispatch_client_request(struct node *node, struct job_context ctx,
				    const json_t *request)
{
	const char *command = vcs_json_str(request, "command"),
		   *name = vcs_json_str(request, "guest");
	uint32_t prefer = vcs_json_int(request, "prefer");
	const struct guest *guest = guest_lookup(&node->list, name);
	int client = ctx.client;

	cluster = ctx.cluster;
	if (!strcmp(command, "list")) {
		reply_with_guest_list(node, &ctx);
	} else if (!strcmp(command, "drain") || !strcmp(command, "force-drain")) {
		node_start_drain(node, *command == 'f');
		reply_with_guest_list(node, &ctx);
	} else if (!guest_name_is_valid(name)) {
		send_error(client,
			   "invalid guest name: use at most 63 bytes, no slash and no leading dot");
	} else if (prefer && !host_lookup(&node->list, prefer)) {
		send_error(client, "--prefer requires a node that is running vcs-guestd");
	} else if (!strcmp(command, "add")) {
		start_add_guest_job(node, ctx, name, prefer);
	} else if (!strcmp(command, "remove")) {
		request_submit(node, client, GMSG_REMOVE, name, 0);
	} else if (!strcmp(command, "prefer")) {
		request_submit(node, client, GMSG_PREFER, name, prefer);
	} else if (!strcmp(command, "start") && guest_start_is_cold_boot(node, guest)) {
		send_reply_and_close(client, json_pack("{s:b}", "needs_check", true));
	} else if (!strcmp(command, "start") || !strcmp(command, "start-checked")) {
		request_submit(node, client, GMSG_START, name, 0);
	} else if (!strcmp(command, "check-migration")) {
		if (guest)
			start_migration_check(node, ctx, guest);
		else
			server_reply(node, client, REPLY_NO_GUEST, "");
	} else if (!strcmp(command, "allow-shutdown")) {
		if (guest)
			node_local_guest(node, guest)->status.may_shut_down = true;
		server_reply(node, client, guest ? REPLY_OK : REPLY_NO_GUEST, "");
	} else if (!strcmp(command, "expect")) {
		server_reply(node, client, node_expect_migration(node, name),
			     "a managed guest can migrate only while it is running: start it first");
	} else {
		send_error(client,
			   "unknown command: restart vcs-guestd to load the installed version");
	}
}

static void read_and_dispatch_request(struct node *node, struct job_context ctx)
{
	char text[1024];
	ssize_t len = recv(ctx.client, text, sizeof(text), 0);
	json_t *request = len > 0 ? json_loadb(text, len, 0, NULL) : NULL;

	epoll_ctl(poller, EPOLL_CTL_DEL, ctx.client, NULL);
	dispatch_client_request(node, ctx, request);
	json_decref(request);
}

void server_dispatch(struct node *node, const struct job_context *ctx)
{
	struct job_context client_ctx = *ctx;
	struct epoll_event event;

	if (epoll_wait(poller, &event, 1, 0) != 1)
		return;
	if (event.data.fd != listener) {
		client_ctx.client = event.data.fd;
		read_and_dispatch_request(node, client_ctx);
		return;
	}
	client_ctx.client = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (client_ctx.client >= 0 && !poller_add(client_ctx.client))
		close(client_ctx.client);
}
