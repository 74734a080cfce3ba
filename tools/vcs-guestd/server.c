// SPDX-License-Identifier: GPL-2.0-only
/* See clients.h. Only root can connect. */
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/guestd_client.h"
#include "lib/json.h"
#include "lib/log.h"
#include "error.h"
#include "server.h"
#include "threads.h"

#define LOCK	"/run/vcs-guestd.lock"

static int listener, poller;

/* See show.h. */

static const char *state_word(const struct guest *guest)
{
	static const char *const words[] = {
		[GUEST_ARRIVES] = "defining", [GUEST_RUNS] = "running",
		[GUEST_MOVES] = "migrating", [GUEST_STOPS] = "stopping",
	};

	if (guest->removed)
		return "removing";
	if (words[guest->state])
		return words[guest->state];
	if (guest->unsure || guest->state == GUEST_WAITS)
		return "waiting";
	if (guest->placed)
		return "starting";
	if (guest->state == GUEST_GIVEN && !guest_should_run(guest))
		return "defining";
	return !guest->wanted ? "stopped" : guest->crashes > RESTARTS_MAX ? "crashed" : "waiting";
}

static bool is_any_open(const struct table *table)
{
	const struct host *host;

	for_each_host(host, table)
		if (!*host->closed)
			return true;
	return false;
}

/* What a person has to know besides its state; mostly nothing. */
static void write_note(const struct table *table, const struct guest *guest, char *text)
{
	bool waits = !strcmp(state_word(guest), "waiting");

	*text = '\0';
	if (guest->unsure)
		fail(text, "waits until node %u has looked whether it runs there",
		     table->hosts[__builtin_ctzll(guest->unsure)].nodeid);
	else if (guest->other)
		fail(text, "node %u has a QEMU of it, too", guest->other);
	else if (*guest->trouble)
		fail(text, "%s", guest->trouble);
	else if (waits && !is_any_open(table))
		fail(text, "waits for a host that takes guests");
	else if (waits)
		fail(text, "waits for a host with %u MiB of free memory", guest->memory_mib);
	else if (guest->wanted && guest->crashes > RESTARTS_MAX)
		fail(text,
		     "has crashed %u times in a row, and stays down: \"virsh start\" on node %u tries again",
		     guest->crashes, guest->host);
}

static void write_why(const struct guest *guest, char *text)
{
	static const char *const causes[WHYS] = {
		[WHY_FOUND] = "had it before", [WHY_FAILED] = "has failed", [WHY_LEFT] = "has left",
		[WHY_CLOSED] = "took no guests", [WHY_REFUSED] = "could not start it",
		[WHY_FULL] = "had no room", [WHY_DRAINED] = "was drained",
	};
	const char *preferred = guest->host && guest->host == guest->prefer ? "; preferred" : "";

	if (guest->why == WHY_MIGRATED)
		fail(text, "migrated from node %u%s", guest->from, preferred);
	else if (guest->why == WHY_FOUND && guest->from == guest->host)
		fail(text, "it was there%s", preferred);
	else
		fail(text, "node %u %s%s", guest->from, causes[guest->why], preferred);
}

/* Another member has sent it, and JSON takes only UTF-8. */
static json_t *clean(const char *text)
{
	char copy[TEXT_SIZE];

	fail(copy, "%s", text);
	return json_string(copy);
}

static json_t *show_guest(const struct table *table, const struct guest *guest)
{
	char why[TEXT_SIZE], note[TEXT_SIZE];

	write_why(guest, why);
	write_note(table, guest, note);
	return json_pack("{s:o, s:s, s:s, s:I, s:I, s:I, s:s, s:s, s:b, s:I, s:I}",
			 "guest", clean(guest->name),
			 "target_state", guest->wanted ? "running" : "stopped",
			 "state", state_word(guest), "host", (json_int_t)guest->host,
			 "migration_host", (json_int_t)guest->other,
			 "since", (json_int_t)guest->since,
			 "placement_reason", why, "message", note, "has_error", *guest->trouble,
			 "prefer", (json_int_t)guest->prefer,
			 "memory_mib", (json_int_t)guest->memory_mib);
}

static int by_name(const void *a, const void *b)
{
	return strcmp((*(struct guest **)a)->name, (*(struct guest **)b)->name);
}

static json_t *show_guests(const struct table *table)
{
	const struct guest *guest, *sorted[GUESTS_MAX];
	json_t *guests = json_array();
	size_t i, nr = 0;

	for_each_guest(guest, table)
		sorted[nr++] = guest;
	qsort(sorted, nr, sizeof(*sorted), by_name);
	for (i = 0; i < nr; i++)
		json_array_append_new(guests, show_guest(table, sorted[i]));
	return guests;
}

static json_t *show_hosts(const struct table *table)
{
	json_t *hosts = json_array(), *shown;
	int64_t free_mib[HOSTS_MAX];
	const struct host *host;
	size_t i;

	place_free(table, free_mib);
	for_each_host(host, table) {
		json_array_foreach(hosts, i, shown)
			if (vcs_json_int(shown, "nodeid") > host->nodeid)
				break;
		json_array_insert_new(hosts, i,
				      json_pack("{s:I, s:I, s:b, s:o}",
						"nodeid", (json_int_t)host->nodeid,
						"free_mib", free_mib[host - table->hosts],
						"storage_failed", host->storage_failed,
						"unavailable_reason", clean(host->closed)));
	}
	return hosts;
}

static json_t *show_table(const struct table *table)
{
	return json_pack("{s:o, s:o}", "guests", show_guests(table), "hosts", show_hosts(table));
}

void show_change(const struct table *table, const struct guest *before, const struct guest *guest)
{
	char why[TEXT_SIZE], note[TEXT_SIZE];

	if (!*guest->name) {
		log_text(LOG_NOTICE, "%s: no longer listed", before->name);
		return;
	}
	if (guest->unsure || (!before->unsure && guest->host == before->host &&
			      !strcmp(state_word(guest), state_word(before)) &&
			      !strcmp(guest->trouble, before->trouble)))
		return;
	write_why(guest, why);
	write_note(table, guest, note);
	if (guest->host)
		log_text(LOG_NOTICE, "%s: %s on node %u (%s)%s%s", guest->name, state_word(guest),
			 guest->host, why, *note ? ": " : "", note);
	else
		log_text(LOG_WARNING, "%s: no host has it (%s): %s", guest->name, why, note);
}

static bool watch(int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };

	return !epoll_ctl(poller, EPOLL_CTL_ADD, fd, &event);
}

int clients_open(void)
{
	int lock = open(LOCK, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (flock(lock, LOCK_EX | LOCK_NB)) {
		log_text(LOG_ERR, lock < 0 ? "only root can run this" :
			 "another vcs-guestd runs on this machine");
		return -1;
	}
	poller = epoll_create1(EPOLL_CLOEXEC);
	listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	unlink(guestd_address.sun_path);
	umask(077);
	if (!bind(listener, (const struct sockaddr *)&guestd_address, sizeof(guestd_address)) &&
	    !listen(listener, ASKS_MAX) && watch(listener))
		return poller;
	log_text(LOG_ERR, "%s: %m", guestd_address.sun_path);
	return -1;
}

/* The socket takes all of it at once, so a client that does not read holds up nobody. */
static void answer(int client, json_t *object)
{
	char *text = json_dumps(object, JSON_COMPACT);
	int len = text ? strlen(text) : 0, room = len + (64 << 10);

	setsockopt(client, SOL_SOCKET, SO_SNDBUFFORCE, &room, sizeof(room));
	send(client, text, len, MSG_NOSIGNAL);
	close(client);
	free(text);
	json_decref(object);
}

static void answer_no(int client, const char *text)
{
	answer(client, json_pack("{s:s}", "error", text));
}

void outside_answer(struct node *node, int id, enum verdict verdict, const char *text)
{
	if (verdict == VERDICT_YES)
		answer(id, json_object());
	else if (verdict == VERDICT_NO)
		answer_no(id, text);
	else
		answer(id, json_pack("{s:b, s:s}", "unknown", true, "error", node->has_table ?
				     "no such guest is listed" : "vcs-guestd has no table yet"));
}

/* The names of the guests that the drain will not shut down without permission. */
static json_t *blocked_guests(const struct node *node)
{
	json_t *names = json_array();
	const struct guest *guest;

	for_each_guest(guest, &node->table) {
		const struct local *local = &node->locals[guest - node->table.guests];

		/* Not before the table shows why its migration has failed. */
		if (!strcmp(guest->trouble, local->facts.trouble) &&
		    step_drain_is_blocked(&node->table, guest, &local->facts, &node->self))
			json_array_append_new(names, json_string(guest->name));
	}
	return names;
}

static void list(const struct node *node, const struct job_order *order)
{
	static const struct table empty;
	json_t *all = show_table(node->has_table ? &node->table : &empty);

	json_object_set_new(all, "cluster", json_string(order->cluster));
	json_object_set_new(all, "local_node", json_integer(node->self.nodeid));
	json_object_set_new(all, "recovering", json_boolean(node->is_stopped || !node->has_table));
	json_object_set_new(all, "ready", json_boolean(node->is_settled));
	json_object_set_new(all, "draining", json_boolean(node->self.drains));
	json_object_set_new(all, "drain_blocked", blocked_guests(node));
	json_object_set_new(all, "load_error", json_string(node->survey.left_out));
	answer(order->client, all);
}

static void add(struct node *node, struct job_order order, const char *name, uint32_t prefer)
{
	const struct guest *guest;
	unsigned int nr = 0;

	for_each_guest(guest, &node->table)
		nr++;
	order.job = (struct job){
		.kind = JOB_ADD, .guest = { .host = node->self.nodeid, .prefer = prefer },
	};
	strcpy(order.job.guest.name, name);
	if (!node->has_table || node->self.drains)
		answer_no(order.client, "this host takes no guests now: see \"vcsctl guest\"");
	else if (*node->libvirt)
		answer_no(order.client, node->libvirt);
	else if (table_guest(&node->table, name))
		answer_no(order.client, "it is listed already");
	else if (nr == GUESTS_MAX)
		answer_no(order.client, "the table of guests is full");
	else if (!threads_work(&order))
		answer_no(order.client, "out of memory");
}

void clients_worked(struct node *node, const struct job_order *order)
{
	if (*order->job.trouble) {
		answer_no(order->client, order->job.trouble);
		return;
	}
	if (order->job.kind == JOB_ADD)
		node_added(node);
	list(node, order);
}

/* Where a drain would move @guest, given all other guests of this host; 0 if it has no room. */
static uint32_t drain_target(const struct node *node, const struct guest *guest)
{
	static struct table after;
	const struct guest *moved = &after.guests[guest - node->table.guests];

	after = node->table;
	table_depart(&after, node->self.nodeid, WHY_LEFT, 0);
	place_all(&after, 0);
	return moved->placed ? moved->host : 0;
}

static void check_migration(struct node *node, struct job_order order, const struct guest *guest)
{
	order.job = (struct job){
		.kind = JOB_CHECK_MIGRATION, .guest = *guest, .target = drain_target(node, guest),
	};
	if (guest->host != node->self.nodeid ||
	    (guest->state != GUEST_RUNS && guest->state != GUEST_STOPPED))
		list(node, &order);
	else if (guest->state == GUEST_RUNS && !order.job.target)
		answer_no(order.client, "no other host has room for it");
	else if (!threads_work(&order))
		answer_no(order.client, "out of memory");
}

/* Would a start here be a boot, as opposed to an incoming migration or a refused one? */
static bool would_boot(struct node *node, const struct guest *guest)
{
	return guest && guest->host == node->self.nodeid &&
	       node->now_ms >= node_local(node, guest)->comes_ms;
}

static void obey(struct node *node, struct job_order order, const json_t *question)
{
	const char *verb = vcs_json_str(question, "command"),
		   *name = vcs_json_str(question, "guest");
	uint32_t prefer = vcs_json_int(question, "prefer");
	const struct guest *guest = table_guest(&node->table, name);
	int client = order.client;

	if (!strcmp(verb, "list")) {
		list(node, &order);
	} else if (!strcmp(verb, "drain") || !strcmp(verb, "force-drain")) {
		node_drain(node, *verb == 'f');
		list(node, &order);
	} else if (!name_is_valid(name)) {
		answer_no(client, "a name has 63 bytes at most, no slash, and no dot at its head");
	} else if (prefer && !table_host(&node->table, prefer)) {
		answer_no(client, "--prefer takes a node whose vcs-guestd runs");
	} else if (!strcmp(verb, "add")) {
		add(node, order, name, prefer);
	} else if (!strcmp(verb, "remove")) {
		ask_begin(node, client, WORD_REMOVE, name, 0);
	} else if (!strcmp(verb, "prefer")) {
		ask_begin(node, client, WORD_PREFER, name, prefer);
	} else if (!strcmp(verb, "start") && would_boot(node, guest)) {
		answer(client, json_pack("{s:b}", "needs_check", true));
	} else if (!strcmp(verb, "start") || !strcmp(verb, "start-checked")) {
		ask_begin(node, client, WORD_STARTS, name, 0);
	} else if (!strcmp(verb, "check-migration")) {
		if (guest)
			check_migration(node, order, guest);
		else
			outside_answer(node, client, VERDICT_UNKNOWN, "");
	} else if (!strcmp(verb, "allow-shutdown")) {
		if (guest)
			node_local(node, guest)->facts.may_shut_down = true;
		outside_answer(node, client, guest ? VERDICT_YES : VERDICT_UNKNOWN, "");
	} else if (!strcmp(verb, "expect")) {
		outside_answer(node, client, ask_expect(node, name),
			       "a listed guest migrates only while it runs: start it first");
	} else {
		answer_no(client, "vcs-guestd does not know this command: restart it");
	}
}

static void hear(struct node *node, struct job_order order)
{
	char text[1024];
	ssize_t len = recv(order.client, text, sizeof(text), 0);
	json_t *question = len > 0 ? json_loadb(text, len, 0, NULL) : NULL;

	epoll_ctl(poller, EPOLL_CTL_DEL, order.client, NULL);
	obey(node, order, question);
	json_decref(question);
}

void clients_serve(struct node *node, const struct job_order *order)
{
	struct job_order its = *order;
	struct epoll_event event;

	if (epoll_wait(poller, &event, 1, 0) != 1)
		return;
	if (event.data.fd != listener) {
		its.client = event.data.fd;
		hear(node, its);
		return;
	}
	its.client = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
	if (its.client >= 0 && !watch(its.client))
		close(its.client);
}
