// SPDX-License-Identifier: GPL-2.0-only
/* The control socket, which only root can use. See lib/cluster/guestd_client.h. */
#include <stdckdint.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include "guestd.h"

#define LOCK		"/run/vcs-guestd.lock"

static struct {
	struct loop *loop;
	struct node *node;
	const struct job_context *template;
} server;

/* Takes over @object. The socket's buffer is enlarged so that the reply fits. */
static void send_reply(int client, json_t *object)
{
	autofree char *text = json_dumps(object, JSON_COMPACT);
	int len = text ? strlen(text) : 0, bufsize = len + (64 << 10);

	setsockopt(client, SOL_SOCKET, SO_SNDBUFFORCE, &bufsize, sizeof(bufsize));
	send(client, text, len, MSG_NOSIGNAL);
	close(client);
	json_decref(object);
}

/* The client needs the cluster's name to look up the nodes in @text. */
static void send_error(int client, const char *text)
{
	send_reply(client,
		   json_pack("{s:s, s:s}", "error", text, "cluster", server.template->cluster));
}

static void send_guest_list(int client, const struct node *node)
{
	send_reply(client, guest_list_to_json(node, server.template->cluster));
}

void server_reply(struct node *node, int client, enum reply_code code, const char *text)
{
	if (code == REPLY_OK)
		send_reply(client, json_object());
	else if (code == REPLY_ERROR)
		send_error(client, text);
	else
		send_reply(client, json_pack("{s:b, s:s}", "unknown", true, "error",
					     node->has_list ?
					     "the cluster does not manage a guest of that name" :
					     "vcs-guestd has not received the guest list yet"));
}

void server_reply_with_job_result(struct node *node, const struct job_context *ctx)
{
	if (*ctx->job.error) {
		send_error(ctx->client, ctx->job.error);
		return;
	}
	if (ctx->job.kind == JOB_ADD)
		node_request_rescan(node);
	send_guest_list(ctx->client, node);
}

static void add_guest(struct node *node, int client, const char *name, uint32_t prefer)
{
	struct job job = {
		.kind = JOB_ADD, .guest = { .host = node->self.nodeid, .prefer = prefer },
	};

	strcpy(job.guest.name, name);
	if (!node->has_list || node->self.draining)
		send_error(client, "this host is not accepting guests: see \"vcsctl guest list\"");
	else if (*node->libvirt)
		send_error(client, node->libvirt);
	else if (guest_lookup(&node->list, name))
		send_error(client, "the guest is already managed by the cluster");
	else if (node->list.nr_names == GUESTS_MAX)
		send_error(client, "the guest list is full");
	else if (!workers_start_job(server.template, &job, client))
		send_error(client, "out of memory");
}

static void check_migration(struct node *node, int client, const struct guest *guest)
{
	/* The list as it would be after a drain of this host. */
	static struct guest_list after;
	const struct guest *moved = &after.guests[guest - node->list.guests];
	struct job job = { .kind = JOB_CHECK_MIGRATION, .guest = *guest };

	after = node->list;
	guest_list_remove_host(&after, node->self.nodeid, MOVE_HOST_LEFT, 0);
	schedule_guests(&after, 0);
	job.target = moved->reserved ? moved->host : 0;
	if (guest->host != node->self.nodeid ||
	    (guest->state != GUEST_RUNNING && guest->state != GUEST_STOPPED))
		send_guest_list(client, node);
	else if (guest->state == GUEST_RUNNING && !job.target)
		send_error(client, "no other host has enough free memory");
	else if (!workers_start_job(server.template, &job, client))
		send_error(client, "out of memory");
}

static void run_command(struct node *node, int client, const char *command, const char *name,
			uint32_t prefer)
{
	const struct guest *guest = guest_lookup(&node->list, name);

	if (!strcmp(command, "list")) {
		send_guest_list(client, node);
	} else if (!strcmp(command, "drain") || !strcmp(command, "force-drain")) {
		node_start_drain(node, *command == 'f');
		send_guest_list(client, node);
	} else if (!guest_name_is_valid(name)) {
		send_error(client,
			   "invalid guest name: use at most 63 bytes, no slash and no leading dot");
	} else if (prefer && !host_lookup(&node->list, prefer)) {
		send_error(client, "--prefer requires a node that is running vcs-guestd");
	} else if (!strcmp(command, "add")) {
		add_guest(node, client, name, prefer);
	} else if (!guest) {
		server_reply(node, client, REPLY_NO_GUEST, "");
	} else if (!strcmp(command, "remove")) {
		request_submit(node, client, GMSG_REMOVE, name, 0);
	} else if (!strcmp(command, "prefer")) {
		request_submit(node, client, GMSG_PREFER, name, prefer);
	} else if (!strcmp(command, "start") && guest->host == node->self.nodeid &&
		   node->now_ms >= node_local_guest(node, guest)->incoming_ms) {
		/* This is a boot, and not an incoming migration. */
		send_reply(client, json_pack("{s:b}", "needs_check", true));
	} else if (!strcmp(command, "start") || !strcmp(command, "start-checked")) {
		request_submit(node, client, GMSG_START, name, 0);
	} else if (!strcmp(command, "check-migration")) {
		check_migration(node, client, guest);
	} else if (!strcmp(command, "allow-shutdown")) {
		node_local_guest(node, guest)->status.may_shut_down = true;
		server_reply(node, client, REPLY_OK, "");
	} else if (!strcmp(command, "expect")) {
		server_reply(node, client, node_expect_migration(node, name),
			     "a managed guest can migrate only while it is running: start it first");
	} else {
		send_error(client,
			   "unknown command: restart vcs-guestd to load the installed version");
	}
}

void server_handle_request(struct node *node, const struct job_context *template, int client)
{
	char text[1024];
	ssize_t len = recv(client, text, sizeof(text), 0);
	json_auto_t *request = len > 0 ? json_loadb(text, len, 0, NULL) : NULL;
	const char *command = "", *name = "";
	json_int_t prefer = 0;

	server.template = template;
	if (json_unpack(request, "{s:s, s?s, s?I}", "command", &command, "guest", &name,
			"prefer", &prefer) || ckd_add(&(uint32_t){}, prefer, 0))
		send_error(client, "invalid request");
	else
		run_command(node, client, command, name, prefer);
}

static void on_request(struct watch *client)
{
	watch_stop(client);
	server_handle_request(server.node, server.template, client->fd);
	free(client);
}

static void on_connection(struct watch *listener)
{
	int fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	struct watch *client = fd < 0 ? NULL : calloc(1, sizeof(*client));

	if (fd < 0 || (client && loop_try_watch(server.loop, client, fd, on_request)))
		return;
	free(client);
	close(fd);
}

bool server_open(struct loop *loop, struct node *node, const struct job_context *template)
{
	static struct watch listener;
	int lock = open(LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (lock < 0) {
		log_text(LOG_ERR, "cannot open " LOCK ": %m; vcs-guestd must run as root");
		return false;
	}
	if (flock(lock, LOCK_EX | LOCK_NB)) {
		log_text(LOG_ERR, "another vcs-guestd is running on this host");
		return false;
	}

	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

	unlink(guestd_address.sun_path);
	umask(077);
	if (bind(fd, (const struct sockaddr *)&guestd_address, sizeof(guestd_address)) ||
	    listen(fd, REQUESTS_MAX)) {
		log_text(LOG_ERR, "cannot listen on %s: %m", guestd_address.sun_path);
		return false;
	}
	server = (typeof(server)){ loop, node, template };
	loop_watch(loop, &listener, fd, on_connection);
	return true;
}
