// SPDX-License-Identifier: GPL-2.0-only
/* Sends a request to the local vcs-guestd, and decodes the reply. */
#include <string.h>
#include <sys/socket.h>
#include "guestd_client.h"

const struct sockaddr_un guestd_address = { AF_UNIX, "/run/vcs-guestd.socket" };

const char *const guestd_state_names[] = {
	[GUESTD_WAITING] = "waiting", [GUESTD_DEFINING] = "defining",
	[GUESTD_STARTING] = "starting", [GUESTD_RUNNING] = "running",
	[GUESTD_MIGRATING] = "migrating", [GUESTD_STOPPING] = "stopping",
	[GUESTD_STOPPED] = "stopped", [GUESTD_CRASHED] = "crashed",
	[GUESTD_REMOVING] = "removing", [GUESTD_UNKNOWN] = "unknown",
};

/* Read callback for jansson, used because json_loadfd() would read one byte at a time. */
static size_t read_reply(void *buffer, size_t size, void *fd)
{
	return read(*(int *)fd, buffer, size);
}

static json_t *exchange(const char *command, const char *guest, uint32_t prefer,
			unsigned int timeout_s)
{
	const struct timeval limit = { .tv_sec = timeout_s };
	json_auto_t *request = json_pack("{s:s, s:s, s:I}", "command", command, "guest", guest,
					 "prefer", (json_int_t)prefer);
	autofree char *text = json_dumps(request, JSON_COMPACT);
	autoclose int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
	setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	errno = EILSEQ;
	if (!text ||
	    connect(fd, (const struct sockaddr *)&guestd_address, sizeof(guestd_address)) ||
	    send(fd, text, strlen(text), MSG_NOSIGNAL) <= 0)
		return NULL;
	errno = ECONNRESET;
	return json_load_callback(read_reply, &fd, 0, NULL);
}

static bool parse_guest(struct guestd_guest *guest, json_t *json)
{
	json_int_t host, migration_host, prefer, memory_mib, since;
	const char *state, *target;
	int has_error;

	if (json_unpack(json, "{s:s, s:s, s:s, s:s, s:s, s:b, s:I, s:I, s:I, s:I, s:I}",
			"guest", &guest->name, "state", &state, "target_state", &target,
			"placement_reason", &guest->placement_reason, "message", &guest->message,
			"has_error", &has_error, "host", &host, "migration_host", &migration_host,
			"prefer", &prefer, "memory_mib", &memory_mib, "since", &since))
		return false;
	while (guest->state < GUESTD_UNKNOWN && strcmp(guestd_state_names[guest->state], state))
		guest->state++;
	guest->want_running = !strcmp(target, "running");
	guest->has_error = has_error;
	guest->host = host;
	guest->migration_host = migration_host;
	guest->prefer = prefer;
	guest->memory_mib = memory_mib;
	guest->since = since;
	return true;
}

static bool parse_host(struct guestd_host *host, json_t *json)
{
	json_int_t nodeid, free_mib;
	int storage_failed = false;
	const char *reason;

	if (json_unpack(json, "{s:I, s:I, s?b, s:s}", "nodeid", &nodeid, "free_mib", &free_mib,
			"storage_failed", &storage_failed, "unavailable_reason", &reason))
		return false;
	*host = (struct guestd_host){ nodeid, free_mib, storage_failed, reason };
	return true;
}

static bool parse_list(struct guestd_reply *list)
{
	json_t *guests, *hosts, *blocked, *entry;
	int recovering, ready, draining;
	json_int_t local_node;
	size_t i;

	if (json_unpack(list->json, "{s:o, s:o, s:o, s:I, s:b, s:b, s:b, s:s, s:s}",
			"guests", &guests, "hosts", &hosts, "drain_blocked", &blocked,
			"local_node", &local_node, "recovering", &recovering, "ready", &ready,
			"draining", &draining, "load_error", &list->load_error,
			"unmanaged_guests", &list->unmanaged_guests))
		return false;
	list->local_node = local_node;
	list->recovering = recovering;
	list->ready = ready;
	list->draining = draining;
	list->guests = calloc(json_array_size(guests) + 1, sizeof(*list->guests));
	list->hosts = calloc(json_array_size(hosts) + 1, sizeof(*list->hosts));
	if (!list->guests || !list->hosts)
		abort();
	json_array_foreach(guests, list->nr_guests, entry)
		if (!parse_guest(&list->guests[list->nr_guests], entry))
			return false;
	json_array_foreach(hosts, list->nr_hosts, entry)
		if (!parse_host(&list->hosts[list->nr_hosts], entry))
			return false;
	json_array_foreach(blocked, i, entry) {
		auto guest = guestd_find_guest(list, json_string_value(entry) ?: "");

		if (guest)
			list->guests[guest - list->guests].blocks_drain = true;
	}
	return true;
}

struct guestd_reply *guestd_reply_parse(json_t *json)
{
	int unknown = false, needs_check = false;

	if (!json)
		return NULL;

	auto_release(guestd_reply_free) struct guestd_reply *reply = malloc(sizeof(*reply));

	if (!reply)
		abort();
	*reply = (struct guestd_reply){
		.json = json, .cluster = "", .error = "", .load_error = "", .unmanaged_guests = "",
	};
	if (json_unpack(json, "{s?s, s?s, s?b, s?b}", "cluster", &reply->cluster,
			"error", &reply->error, "unknown", &unknown, "needs_check", &needs_check) ||
	    (json_object_get(json, "guests") && !parse_list(reply))) {
		errno = EPROTO;
		return NULL;
	}
	reply->is_unknown_guest = unknown;
	reply->needs_check = needs_check;
	return take_ptr(reply);
}

void guestd_reply_free(struct guestd_reply *reply)
{
	if (!reply)
		return;
	json_decref(reply->json);
	free(reply->guests);
	free(reply->hosts);
	free(reply);
}

struct guestd_reply *guestd_call(const char *command, const char *guest, uint32_t prefer)
{
	return guestd_reply_parse(exchange(command, guest, prefer, GUESTD_TIMEOUT_MAX_S));
}

struct guestd_reply *guestd_get_list(unsigned int timeout_s)
{
	return guestd_reply_parse(exchange("list", "", 0, timeout_s));
}

const struct guestd_guest *guestd_find_guest(const struct guestd_reply *list, const char *name)
{
	for (size_t i = 0; i < list->nr_guests; i++)
		if (!strcmp(list->guests[i].name, name))
			return &list->guests[i];
	return NULL;
}

const struct guestd_host *guestd_find_host(const struct guestd_reply *list, uint32_t nodeid)
{
	for (size_t i = 0; i < list->nr_hosts; i++)
		if (list->hosts[i].nodeid == nodeid)
			return &list->hosts[i];
	return NULL;
}

bool guestd_add_missing_host(struct guestd_reply *list, uint32_t nodeid)
{
	if (list->recovering || guestd_find_host(list, nodeid))
		return false;
	list->hosts = reallocarray(list->hosts, list->nr_hosts + 1, sizeof(*list->hosts));
	if (!list->hosts)
		abort();
	list->hosts[list->nr_hosts++] = (struct guestd_host){
		.nodeid = nodeid, .unavailable_reason = "vcs-guestd is not running",
	};
	return true;
}

bool guestd_guest_has_failed(const struct guestd_guest *guest)
{
	return guest->want_running && (guest->state == GUESTD_WAITING ||
				       guest->state == GUESTD_CRASHED || guest->has_error);
}
