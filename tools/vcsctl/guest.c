// SPDX-License-Identifier: GPL-2.0-only
/* The "vcsctl guest" commands and "vcsctl node drain", which send requests to vcs-guestd. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/cluster/guestd_client.h"
#include "cluster_lock.h"
#include "guest.h"
#include "membership/drain.h"
#include "module.h"
#include "node_name.h"

#define GUEST_TIMEOUT_MS	30000

/*
 * Returns the text of an error reply, with node references replaced by names. Looking up the names
 * requires the cluster name, which only the reply to a "list" request contains.
 */
static const char *guest_error_text(struct vcsctl *ctl, json_t *response)
{
	json_t *guest_list = guestd_request("list", "", 0);
	const char *cluster = vcs_json_str(guest_list, "cluster");

	if (*cluster)
		node_expand_names_in_field(ctl, cluster, response, "error");
	json_decref(guest_list);
	return vcs_json_str(response, "error");
}

/* Send a request to vcs-guestd and return an exit code. The caller frees *@reply, if given. */
static int guest_request(struct vcsctl *ctl, const char *verb, const char *name, uint32_t prefer,
			 json_t **reply)
{
	json_t *response = guestd_request(verb, name, prefer);
	int ret = VCSCTL_OK;

	if (!response && errno == EACCES)
		ret = vcsctl_fail(VCSCTL_DENIED,
				  "permission denied: only root can connect to vcs-guestd");
	else if (!response && (errno == ENOENT || errno == ECONNREFUSED))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "vcs-guestd is not running. It starts only once the cluster is quorate: see \"vcsctl status\" and \"systemctl status 'vcs-guestd@*'\". To set it up, see vcs-guestd(8)");
	else if (!response)
		ret = vcsctl_fail(VCSCTL_ERROR, "no reply from vcs-guestd: %m");
	else if (*vcs_json_str(response, "error"))
		ret = vcsctl_fail(vcs_json_true(response, "unknown") ? VCSCTL_UNKNOWN :
								       VCSCTL_ERROR,
				  "%s%s%s", name, *name ? ": " : "",
				  guest_error_text(ctl, response));
	if (reply)
		*reply = response;
	else
		json_decref(response);
	return ret;
}

/* Look up guest @name in @guest_list, the reply to a "list" request. Returns NULL if absent. */
static json_t *guest_find(const json_t *guest_list, const char *name)
{
	json_t *guest;
	size_t i;

	json_array_foreach(json_object_get(guest_list, "guests"), i, guest)
		if (!strcmp(vcs_json_str(guest, "guest"), name))
			return guest;
	return NULL;
}

/* Returns the display name of the node whose ID is @object[@key], or "-" if there is none. */
static const char *host_display_name(struct vcsctl *ctl, const json_t *guest_list,
				     const json_t *object, const char *key)
{
	uint32_t nodeid = vcs_json_int(object, key);

	return nodeid ? node_label(ctl, vcs_json_str(guest_list, "cluster"), nodeid) : "-";
}

void add_host_names_to_guest_list(struct vcsctl *ctl, json_t *guest_list)
{
	const char *cluster = vcs_json_str(guest_list, "cluster");
	json_t *object;
	size_t i;

	json_array_foreach(json_object_get(guest_list, "guests"), i, object) {
		add_node_name_to_json(ctl, cluster, object, "host", "host_name");
		add_node_name_to_json(ctl, cluster, object, "prefer", "prefer_name");
		node_expand_names_in_field(ctl, cluster, object, "placement_reason");
		node_expand_names_in_field(ctl, cluster, object, "message");
	}
	json_array_foreach(json_object_get(guest_list, "hosts"), i, object)
		add_node_name_to_json(ctl, cluster, object, "nodeid", "name");
}

/* Print the state and location of @guest, which is in @guest_list, on one line. */
static void guest_print(struct vcsctl *ctl, const json_t *guest_list, const json_t *guest)
{
	const char *message = vcs_json_str(guest, "message");

	printf("%s: %s", vcs_json_str(guest, "guest"), vcs_json_str(guest, "state"));
	if (vcs_json_int(guest, "migration_host"))
		printf(" to %s", host_display_name(ctl, guest_list, guest, "migration_host"));
	else if (vcs_json_int(guest, "host"))
		printf(" on %s", host_display_name(ctl, guest_list, guest, "host"));
	printf(*message && !vcs_json_int(guest, "migration_host") ? ": %s\n" : "\n", message);
	fflush(stdout);
}

static void guest_add_row(struct vcsctl *ctl, struct table *rows, const json_t *guest_list,
			  const json_t *guest)
{
	time_t since = vcs_json_int(guest, "since");
	char memory[32], date[32] = "-";
	struct tm tm;

	snprintf(memory, sizeof(memory), "%" PRId64 " MiB", vcs_json_int(guest, "memory_mib"));
	if (localtime_r(&since, &tm))
		strftime(date, sizeof(date), "%F %T", &tm);
	table_add_row(rows, (const char *[]) {
		vcs_json_str(guest, "guest"), vcs_json_str(guest, "target_state"),
		vcs_json_str(guest, "state"), host_display_name(ctl, guest_list, guest, "host"),
		host_display_name(ctl, guest_list, guest, "prefer"), memory, date,
		vcs_json_str(guest, "placement_reason"),
	});
}

static void guest_print_table(struct vcsctl *ctl, const json_t *guest_list, const json_t *guests)
{
	static const char *const titles[] = {
		"GUEST", "TARGET", "STATE", "HOST", "PREFERS", ">MEMORY", "SINCE", "REASON",
		NULL
	};
	struct table *rows = table_new(titles);
	const json_t *guest;
	size_t i;

	json_array_foreach(guests, i, guest)
		guest_add_row(ctl, rows, guest_list, guest);
	table_print(rows, stdout);
	table_free(rows);
	putchar('\n');
	json_array_foreach(guests, i, guest)
		if (*vcs_json_str(guest, "message"))
			printf("%s: %s\n", vcs_json_str(guest, "guest"),
			       vcs_json_str(guest, "message"));
}

static void guest_list_print(struct vcsctl *ctl, const json_t *guest_list)
{
	const json_t *guests = json_object_get(guest_list, "guests"), *host;
	size_t i;

	if (json_array_size(guests))
		guest_print_table(ctl, guest_list, guests);
	else if (vcs_json_true(guest_list, "ready"))
		puts("no managed guests; add one with \"vcsctl guest add GUEST\"");
	else
		puts("guest list not loaded yet; vcs-guestd is waiting up to 30 s for other nodes");
	if (*vcs_json_str(guest_list, "load_error"))
		puts(vcs_json_str(guest_list, "load_error"));
	json_array_foreach(json_object_get(guest_list, "hosts"), i, host)
		if (*vcs_json_str(host, "unavailable_reason"))
			printf("%s cannot host guests: %s\n",
			       host_display_name(ctl, guest_list, host, "nodeid"),
			       vcs_json_str(host, "unavailable_reason"));
		else
			printf("%s has %" PRId64 " MiB of memory available for guests\n",
			       host_display_name(ctl, guest_list, host, "nodeid"),
			       vcs_json_int(host, "free_mib"));
	if (vcs_json_true(guest_list, "recovering"))
		puts("this list may be stale during a recovery; see \"vcsctl listener list\"");
}

static json_t *find_host_in_guest_list(const json_t *guest_list, int64_t nodeid)
{
	json_t *host;
	size_t i;

	json_array_foreach(json_object_get(guest_list, "hosts"), i, host)
		if (vcs_json_int(host, "nodeid") == nodeid)
			return host;
	return NULL;
}

void guest_list_add_missing_hosts(struct vcsctl *ctl, json_t *guest_list)
{
	json_t *nodes, *node;
	size_t i;

	if (vcs_json_true(guest_list, "recovering"))
		return;
	nodes = vcsctl_dump(ctl, VCS_CMD_GET_NODE, vcs_json_str(guest_list, "cluster"));
	json_array_foreach(nodes, i, node)
		if (!find_host_in_guest_list(guest_list, vcs_json_int(node, "nodeid")))
			json_array_append_new(json_object_get(guest_list, "hosts"),
					      json_pack("{s:O, s:i, s:s}", "nodeid",
							json_object_get(node, "nodeid"),
							"free_mib", 0, "unavailable_reason",
							"vcs-guestd is not running"));
	json_decref(nodes);
}

static int guest_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	json_t *guest_list;
	int ret;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	vcsctl_reject_extra_args(ctl, argc, argv, 0);
	ret = guest_request(ctl, "list", "", 0, &guest_list);
	if (!ret) {
		guest_list_add_missing_hosts(ctl, guest_list);
		add_host_names_to_guest_list(ctl, guest_list);
	}
	if (!ret && ctl->json)
		vcsctl_print_json(guest_list);
	else if (!ret)
		guest_list_print(ctl, guest_list);
	json_decref(guest_list);
	return ret;
}

const struct vcsctl_cmd cmd_guest_list = {
	.name = "guest list",
	.args = "",
	.summary = "list the highly available virtual machines and their hosts",
	.options =
"To start, stop, edit or migrate a managed guest, use virsh on its current host.\n"
"\n",
	.run = guest_list_main,
};

static bool guest_change_is_done(const json_t *guest, bool is_removed)
{
	const char *state = vcs_json_str(guest, "state");

	if (is_removed)
		return !guest;
	return guest && strcmp(state, "waiting") && strcmp(state, "defining");
}

/* Wait until vcs-guestd has applied a request, so that a script's next command sees the result. */
static int guest_wait_for_change(struct vcsctl *ctl, const char *name, bool is_removed)
{
	uint64_t end_ms = now_ms() + GUEST_TIMEOUT_MS;
	json_t *guest_list, *guest;
	int ret;

	for (;; usleep(GUEST_POLL_US)) {
		ret = guest_request(ctl, "list", "", 0, &guest_list);
		guest = guest_find(guest_list, name);
		if (ret || guest_change_is_done(guest, is_removed) || now_ms() >= end_ms)
			break;
		json_decref(guest_list);
	}
	add_host_names_to_guest_list(ctl, guest_list);
	if (!ret && !guest_change_is_done(guest, is_removed))
		ret = vcsctl_fail(VCSCTL_TIMEOUT,
				  "%s: timed out waiting for vcs-guestd to add, change or remove this guest. The operation continues in the background; see \"vcsctl guest list\"",
				  name);
	else if (!ret && ctl->json)
		vcsctl_print_json(guest ?: json_object());
	else if (!ret && guest)
		guest_print(ctl, guest_list, guest);
	else if (!ret)
		printf("%s: no longer managed; it was not stopped, but will not fail over\n",
		       name);
	json_decref(guest_list);
	return ret;
}

static const char *guest_parse_name_arg(const struct vcsctl *ctl, int argc, char **argv)
{
	if (argc - optind != 1)
		vcsctl_usage(ctl, "specify exactly one guest, by its libvirt domain name");
	return argv[optind];
}

/* Parse the options of "add" and "set". Returns the argument of --prefer, or NULL. */
static const char *guest_parse_prefer_option(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "prefer", required_argument, NULL, 'p' },
		{ 0 }
	};
	const char *prefer = NULL;

	while (vcsctl_getopt(ctl, argc, argv, "p:", options) != -1)
		prefer = optarg;
	return prefer;
}

/* Look up @node in the cluster that vcs-guestd uses. Returns an exit code. */
static int guest_resolve_host(struct vcsctl *ctl, const char *node, uint32_t *nodeid)
{
	json_t *guest_list;
	int ret = guest_request(ctl, "list", "", 0, &guest_list);

	ret = ret ?: node_resolve(ctl, vcs_json_str(guest_list, "cluster"), node, nodeid);
	json_decref(guest_list);
	return ret;
}

/*
 * Send the request @verb to vcs-guestd, and wait until it has taken effect. @prefer names the
 * guest's preferred host, or is NULL.
 */
static int guest_request_and_wait(struct vcsctl *ctl, const char *verb, const char *name,
				  const char *prefer)
{
	uint32_t nodeid = 0;
	int ret = VCSCTL_OK;

	if (prefer && strcmp(prefer, "0"))
		ret = guest_resolve_host(ctl, prefer, &nodeid);
	ret = ret ?: guest_request(ctl, verb, name, nodeid, NULL);
	return ret ?: guest_wait_for_change(ctl, name, !strcmp(verb, "remove"));
}

static int guest_add_main(struct vcsctl *ctl, int argc, char **argv)
{
	const char *prefer = guest_parse_prefer_option(ctl, argc, argv);

	return guest_request_and_wait(ctl, "add", guest_parse_name_arg(ctl, argc, argv), prefer);
}

const struct vcsctl_cmd cmd_guest_add = {
	.name = "guest add",
	.args = "GUEST [--prefer NODE]",
	.summary = "make a virtual machine highly available",
	.options =
"The guest is restarted on another host when its host fails. Run this command on\n"
"the host where the guest is defined in libvirt. To start, stop, edit or migrate\n"
"the guest afterwards, use virsh on its current host.\n"
"\n"
"  -p, --prefer NODE     preferred host for starting the guest\n",
	.run = guest_add_main,
};

static int guest_set_main(struct vcsctl *ctl, int argc, char **argv)
{
	const char *prefer = guest_parse_prefer_option(ctl, argc, argv);
	const char *name = guest_parse_name_arg(ctl, argc, argv);

	if (!prefer)
		vcsctl_usage(ctl,
			     "specify --prefer NODE, the guest's preferred host, or --prefer 0 for none");
	return guest_request_and_wait(ctl, "prefer", name, prefer);
}

const struct vcsctl_cmd cmd_guest_set = {
	.name = "guest set",
	.args = "GUEST --prefer NODE",
	.summary = "change the preferred host of a virtual machine",
	.options =
"  -p, --prefer NODE     preferred host for starting the guest; 0 for none\n",
	.run = guest_set_main,
};

static int guest_remove_main(struct vcsctl *ctl, int argc, char **argv)
{
	vcsctl_getopt(ctl, argc, argv, "", NULL);
	return guest_request_and_wait(ctl, "remove", guest_parse_name_arg(ctl, argc, argv), NULL);
}

const struct vcsctl_cmd cmd_guest_remove = {
	.name = "guest remove",
	.args = "GUEST",
	.summary = "stop managing a virtual machine",
	.options =
"The guest is neither stopped nor started, and no longer fails over.\n"
"\n",
	.run = guest_remove_main,
};

/* vcsctl node drain: migrate the guests away, unmount GFS2, and leave the cluster. */

/*
 * Delay between taking the drain lock and counting the votes. The previous holder releases the lock
 * before leaving the cluster. Without the delay, that node's vote would still be counted.
 */
#define DRAIN_SETTLE_S	2

static bool cluster_has_listener(struct vcsctl *ctl, const char *cluster, const char *name)
{
	json_t *listeners = vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, cluster), *listener;
	bool found = false;
	size_t i;

	json_array_foreach(listeners, i, listener)
		found |= !strcmp(vcs_json_str(listener, "listener"), name);
	json_decref(listeners);
	return found;
}

static bool json_field_differs(const json_t *a, const json_t *b, const char *key)
{
	return !json_equal(json_object_get(a, key), json_object_get(b, key));
}

/*
 * Print each guest whose status differs between the guest lists @before and @now. Skip the guests
 * that were not on this host in @first, the list from the start of the drain.
 */
static void print_drain_progress(struct vcsctl *ctl, const json_t *first, const json_t *before,
				 const json_t *now)
{
	const json_t *guest, *old, *cur;
	size_t i;

	json_array_foreach(json_object_get(first, "guests"), i, guest) {
		old = guest_find(before, vcs_json_str(guest, "guest"));
		cur = guest_find(now, vcs_json_str(guest, "guest"));
		if (vcs_json_int(guest, "host") == vcs_json_int(first, "local_node") && cur &&
		    (json_field_differs(old, cur, "state") ||
		     json_field_differs(old, cur, "host") ||
		     json_field_differs(old, cur, "message")))
			guest_print(ctl, now, cur);
	}
	if (vcs_json_true(now, "recovering") && json_field_differs(before, now, "recovering"))
		puts("waiting for a membership change to complete; see \"vcsctl listener list\"");
}

static const char *local_host_unavailable_reason(const json_t *guest_list)
{
	return vcs_json_str(find_host_in_guest_list(guest_list,
						    vcs_json_int(guest_list, "local_node")),
			    "unavailable_reason");
}

/* Prompt before shutting down guests that cannot migrate. The caller has printed their names. */
static int prompt_for_guest_shutdown(const char *refusal)
{
	const char *input;
	char line[16];

	if (!isatty(STDIN_FILENO))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s; --force shuts down the guests that cannot migrate",
				   refusal);
	fputs("The guests above will be SHUT DOWN, and restarted on another host if possible.\n",
	      stderr);
	input = vcsctl_prompt("Type yes to continue: ", line, sizeof(line));
	if (!input || strcmp(input, "yes"))
		return vcsctl_fail(VCSCTL_ERROR, "%s", refusal);
	return VCSCTL_OK;
}

/* Add each local guest that cannot migrate to @immobile, with the reason. */
static int find_unmigratable_guests(struct vcsctl *ctl, json_t *immobile)
{
	json_t *guest_list, *guest, *reply;
	int ret = guest_request(ctl, "list", "", 0, &guest_list);
	const char *name;
	size_t i;

	if (*vcs_json_str(guest_list, "unmanaged_guests"))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not drained: GFS2 is in use by unmanaged guests: %s. Shut them down, or add them with \"vcsctl guest add\" so that the drain migrates them",
				  vcs_json_str(guest_list, "unmanaged_guests"));
	json_array_foreach(json_object_get(guest_list, "guests"), i, guest) {
		if (ret || vcs_json_int(guest, "host") != vcs_json_int(guest_list, "local_node"))
			continue;
		name = vcs_json_str(guest, "guest");
		reply = guestd_request("check-migration", name, 0);
		node_expand_names_in_field(ctl, vcs_json_str(guest_list, "cluster"), reply,
					   "error");
		if (!reply)
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "not drained: vcs-guestd could not check whether %s can migrate: %m",
					  name);
		else if (*vcs_json_str(reply, "error") && !vcs_json_true(reply, "unknown"))
			json_object_set(immobile, name, json_object_get(reply, "error"));
		json_decref(reply);
	}
	json_decref(guest_list);
	return ret;
}

/* Start the drain. Ask for confirmation first if a migration dry run fails for any guest. */
static int drain_begin(struct vcsctl *ctl, json_t **guest_list)
{
	json_t *immobile = json_object(), *reason;
	int ret = find_unmigratable_guests(ctl, immobile);
	const char *name;

	json_object_foreach(immobile, name, reason)
		fprintf(stderr, "%s: %s\n", name, json_string_value(reason));
	if (!ret && json_object_size(immobile))
		ret = prompt_for_guest_shutdown("drain cancelled");
	ret = ret ?: guest_request(ctl, "drain", "", 0, guest_list);
	json_object_foreach(immobile, name, reason)
		ret = ret ?: guest_request(ctl, "allow-shutdown", name, 0, NULL);
	json_decref(immobile);
	return ret;
}

#define DRAIN_INCOMPLETE \
	"the drain is incomplete; run this command again, or restart vcs-guestd to cancel the drain"

/* Prompt to shut down guests that failed to migrate despite a successful dry run. */
static int prompt_to_shut_down_stuck_guests(struct vcsctl *ctl, const json_t *guest_list)
{
	const char *name, *message;
	json_t *entry;
	size_t i;
	int ret;

	json_array_foreach(json_object_get(guest_list, "drain_blocked"), i, entry) {
		name = json_string_value(entry);
		message = vcs_json_str(guest_find(guest_list, name), "message");
		fprintf(stderr, "%s: %s\n", name,
			*message ? message : "no other host is available to run this guest");
		ret = prompt_for_guest_shutdown(DRAIN_INCOMPLETE) ?:
		      guest_request(ctl, "allow-shutdown", name, 0, NULL);
		if (ret)
			return ret;
	}
	return VCSCTL_OK;
}

/* Start the drain. Wait until vcs-guestd leaves its group, which it does once no guests remain. */
static int drain_guests(struct vcsctl *ctl, const char *cluster, bool forced)
{
	json_t *first = NULL, *before, *now;
	int ret = forced ? guest_request(ctl, "force-drain", "", 0, &first) :
			   drain_begin(ctl, &first);

	if (!ret && !ctl->json)
		printf("drain started; restart vcs-guestd to cancel the drain%s%s\n",
		       *local_host_unavailable_reason(first) ? "; " : "",
		       local_host_unavailable_reason(first));
	fflush(stdout);
	add_host_names_to_guest_list(ctl, first);
	before = json_incref(first);
	while (!ret && cluster_has_listener(ctl, cluster, GUESTD_GROUP)) {
		usleep(GUEST_POLL_US);
		now = guestd_request("list", "", 0);
		if (!now)
			continue;
		add_host_names_to_guest_list(ctl, now);
		if (!vcs_json_true(now, "draining"))
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "drain cancelled because vcs-guestd restarted; run this command again");
		if (!ctl->json)
			print_drain_progress(ctl, first, before, now);
		ret = ret ?: prompt_to_shut_down_stuck_guests(ctl, now);
		json_decref(before);
		before = now;
	}
	json_decref(before);
	json_decref(first);
	return ret;
}

/*
 * Fail if the cluster would lose quorum when this node leaves. Losing quorum would block the I/O of
 * the guests on the other hosts.
 */
static int refuse_if_leave_loses_quorum(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	json_t *self = cluster ? vcsctl_get_member(ctl, name, vcs_json_int(cluster, "local_node")) :
				 NULL;
	int64_t remaining = self ? vcsctl_votes_left_if_quorum_lost(ctl, cluster, self) : -1;
	int ret = VCSCTL_OK;

	if (remaining >= 0)
		ret = vcsctl_fail(VCSCTL_INQUORATE,
				  "not drained: without this node, %s would have %d of the %d votes needed for quorum. Start the missing nodes first, or use --force",
				  name, (int)remaining, (int)vcs_json_int(cluster, "quorum"));
	json_decref(self);
	json_decref(cluster);
	return ret;
}

/*
 * Warn if the VCS modules are not installed for the kernel that boots next. On a terminal, also ask
 * whether to continue, unless @forced is set.
 */
static int prompt_if_next_kernel_lacks_modules(bool forced)
{
	const char *release = next_kernel_without_modules(), *boots, *reason, *input;
	bool can_join;
	char line[16];

	if (!release)
		return VCSCTL_OK;
	can_join = modules_are_installed(release);
	reason = can_join ? patched_not_installed_text(release) :
			    module_not_installed_text(release);
	boots = grub_default_kernel();
	if (*boots && strcmp(boots, release)) {
		fprintf(stderr, "GRUB will boot kernel %s, because %s\n", boots, reason);
		return VCSCTL_OK;
	}
	fprintf(stderr, "This host CANNOT %s after a reboot: %s\n",
		can_join ? "MOUNT GFS2" : "REJOIN", reason);
	if (forced || !isatty(STDIN_FILENO))
		return VCSCTL_OK;
	input = vcsctl_prompt("Type yes to drain it anyway: ", line, sizeof(line));
	return input && !strcmp(input, "yes") ? VCSCTL_OK :
						vcsctl_fail(VCSCTL_ERROR, "drain cancelled");
}

/*
 * The cluster-wide lock serializes drains. Otherwise, two nodes could each pass the quorum check,
 * and the cluster could lose quorum when both leave.
 */
static int take_drain_lock_and_check_quorum(struct vcsctl *ctl, const char *cluster,
					    struct cluster_lock *lock)
{
	int ret;

	/* Without quorum, the lock cannot be acquired, and there is no quorum to protect. */
	if (!vcsctl_is_quorate(ctl, cluster))
		return VCSCTL_OK;
	ret = cluster_lock_try(ctl, lock, cluster, DRAIN_LOCK);
	if (ret)
		return ret;
	sleep(DRAIN_SETTLE_S);
	return refuse_if_leave_loses_quorum(ctl, cluster);
}

/*
 * Release the drain lock, and wait until the lock's listener has unregistered. This node cannot
 * leave the cluster until then.
 */
static void release_drain_lock(struct vcsctl *ctl, const char *cluster, struct cluster_lock *lock)
{
	uint64_t end_ms = now_ms() + GUEST_TIMEOUT_MS;

	if (!lock->listener)
		return;
	cluster_lock_release(lock);
	while (cluster_has_listener(ctl, cluster, DRAIN_LOCK) && now_ms() < end_ms)
		usleep(GUEST_POLL_US);
}

static int drain_guests_and_unmount(struct vcsctl *ctl, const char *cluster, bool forced)
{
	bool has_guestd = cluster_has_listener(ctl, cluster, GUESTD_GROUP);
	int ret = drain_check_users(ctl, cluster, has_guestd);

	if (ret || !has_guestd)
		return ret ?: drain_unmount();
	/* Check again, because a node may fail or a process may start during the migrations. */
	ret = drain_guests(ctl, cluster, forced);
	if (ret)
		return ret;
	ret = forced ? VCSCTL_OK : refuse_if_leave_loses_quorum(ctl, cluster);
	ret = ret ?: drain_check_users(ctl, cluster, true) ?: drain_unmount();
	if (ret)
		fprintf(stderr,
			"The guests have been moved. Run this command again, or start vcs-guestd@%s to accept guests again.\n",
			cluster);
	return ret;
}

static int drain_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "force", no_argument, NULL, 'f' },
		{ 0 }
	};
	struct cluster_lock lock = { 0 };
	const char *cluster;
	bool forced = false;
	int ret;

	while (vcsctl_getopt(ctl, argc, argv, "f", options) != -1)
		forced = true;
	cluster = vcsctl_cluster_arg(ctl, argc, argv, 0);
	ret = prompt_if_next_kernel_lacks_modules(forced);
	if (!ret && !forced)
		ret = take_drain_lock_and_check_quorum(ctl, cluster, &lock);
	ret = ret ?: drain_guests_and_unmount(ctl, cluster, forced);
	release_drain_lock(ctl, cluster, &lock);
	ret = ret ?: vcsctl_leave(ctl, cluster);
	if (!ret)
		puts(ctl->json ? "{}" : "this host is drained and can be rebooted");
	return ret;
}

const struct vcsctl_cmd cmd_node_drain = {
	.name = "node drain",
	.args = "[CLUSTER] [-f]",
	.summary = "migrate all guests away, unmount GFS2, and leave the cluster",
	.options =
"Guests are live-migrated. The command prompts before shutting down a guest that\n"
"cannot migrate. The drain continues if the command is interrupted; restart\n"
"vcs-guestd to cancel it. Only one host is drained at a time.\n"
"\n"
"  -f, --force           shut down guests that cannot migrate without prompting;\n"
"                        drain even if the other nodes will lose quorum, or if\n"
"                        another host is being drained\n",
	.run = drain_main,
};
