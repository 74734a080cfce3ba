// SPDX-License-Identifier: GPL-2.0-only
/* The "vcsctl guest" commands, which send requests to vcs-guestd. */
#include <inttypes.h>
#include "lib/sys/table.h"
#include "vcsctl/model/query.h"
#include "commands.h"
#include "guest.h"

#define ONE_GUEST	"specify exactly one guest, by its libvirt domain name"

static const char *prefer_option;

int guest_request(struct vcsctl *ctl, const char *command, const char *name, uint32_t prefer,
		  struct guestd_reply **reply)
{
	DEFINE_REPLY(response);

	response = guestd_call(command, name, prefer);
	if (!response && errno == EACCES)
		return vcsctl_fail(VCSCTL_DENIED,
				   "permission denied: only root can connect to vcs-guestd");
	if (!response && (errno == ENOENT || errno == ECONNREFUSED))
		return vcsctl_fail(VCSCTL_ERROR,
				   "vcs-guestd is not running. It starts only once the cluster is quorate: see \"vcsctl status\" and \"systemctl status 'vcs-guestd@*'\". To set it up, see vcs-guestd(8)");
	if (!response)
		return vcsctl_fail(VCSCTL_ERROR, "no reply from vcs-guestd: %m");
	if (*response->error) {
		autofree char *error = node_expand_names(ctl, response->cluster, response->error);

		return vcsctl_fail(response->is_unknown_guest ? VCSCTL_UNKNOWN : VCSCTL_ERROR,
				   "%s%s%s", name, *name ? ": " : "", error);
	}
	if (reply) {
		guestd_reply_free(*reply);
		*reply = take_ptr(response);
	}
	return VCSCTL_OK;
}

static const char *host_label(struct vcsctl *ctl, const struct guestd_reply *list, uint32_t nodeid)
{
	return nodeid ? node_label(ctl, list->cluster, nodeid) : "-";
}

void guest_print(struct vcsctl *ctl, const struct guestd_reply *list,
		 const struct guestd_guest *guest)
{
	autofree char *message = node_expand_names(ctl, list->cluster, guest->message);

	printf("%s: %s", guest->name, guestd_state_names[guest->state]);
	if (guest->migration_host)
		printf(" to %s", host_label(ctl, list, guest->migration_host));
	else if (guest->host)
		printf(" on %s", host_label(ctl, list, guest->host));
	printf(*message && !guest->migration_host ? ": %s\n" : "\n", message);
	fflush(stdout);
}

/* Returns a copy of the object that the daemon has sent for @guest, with node names. */
static json_t *guest_json(struct vcsctl *ctl, const struct guestd_reply *list,
			  const struct guestd_guest *guest)
{
	json_t *json = json_copy(json_array_get(json_object_get(list->json, "guests"),
						guest - list->guests));
	autofree char *reason = node_expand_names(ctl, list->cluster, guest->placement_reason);
	autofree char *message = node_expand_names(ctl, list->cluster, guest->message);

	json_object_set_new(json, "placement_reason", json_string(reason));
	json_object_set_new(json, "message", json_string(message));
	node_name_to_json(ctl, list->cluster, json, "host_name", guest->host);
	node_name_to_json(ctl, list->cluster, json, "prefer_name", guest->prefer);
	return json;
}

static void print_list_as_json(struct vcsctl *ctl, const struct guestd_reply *list)
{
	json_t *guests = json_array(), *hosts = json_array();
	json_auto_t *json = json_copy(list->json);

	for_each_in(guest, list->guests, list->nr_guests)
		json_array_append_new(guests, guest_json(ctl, list, guest));
	for_each_in(host, list->hosts, list->nr_hosts) {
		json_t *entry = json_pack("{s:I, s:I, s:b, s:s}",
					  "nodeid", (json_int_t)host->nodeid,
					  "free_mib", (json_int_t)host->free_mib,
					  "storage_failed", host->storage_failed,
					  "unavailable_reason", host->unavailable_reason);

		node_name_to_json(ctl, list->cluster, entry, "name", host->nodeid);
		json_array_append_new(hosts, entry);
	}
	json_object_set_new(json, "guests", guests);
	json_object_set_new(json, "hosts", hosts);
	vcsctl_print_json(json);
}

static void print_guests(struct vcsctl *ctl, const struct guestd_reply *list)
{
	DEFINE_TABLE(table, "GUEST", "TARGET", "STATE", "HOST", "PREFERS", ">MEMORY", "SINCE",
		     "REASON");
	DEFINE_STRBUF(messages);

	for_each_in(guest, list->guests, list->nr_guests) {
		autofree char *reason = node_expand_names(ctl, list->cluster,
							  guest->placement_reason);
		autofree char *message = node_expand_names(ctl, list->cluster, guest->message);
		autofree char *memory = format("%u MiB", guest->memory_mib);

		table_add(table, guest->name, guest->want_running ? "running" : "stopped",
			  guestd_state_names[guest->state], host_label(ctl, list, guest->host),
			  host_label(ctl, list, guest->prefer), memory,
			  format_time("%F %T", guest->since).text, reason);
		if (*message)
			strbuf_add(&messages, "%s: %s\n", guest->name, message);
	}
	table_print(table, stdout);
	printf("\n%s", strbuf_text(&messages));
}

static int guest_list_main(struct vcsctl *ctl)
{
	DEFINE_REPLY(list);
	int ret = guest_request(ctl, "list", "", 0, &list);

	if (ret)
		return ret;
	if (!list->recovering) {
		autofree struct member_list members = query_members(ctl, list->cluster, NULL);

		for_each(member, members)
			guestd_add_missing_host(list, member->nodeid);
	}
	if (ctl->json) {
		print_list_as_json(ctl, list);
		return VCSCTL_OK;
	}
	if (list->nr_guests)
		print_guests(ctl, list);
	else if (list->ready)
		puts("no managed guests; add one with \"vcsctl guest add GUEST\"");
	else
		puts("guest list not loaded yet; vcs-guestd is waiting up to 30 s for other nodes");
	if (*list->load_error)
		puts(list->load_error);
	for_each_in(host, list->hosts, list->nr_hosts)
		if (*host->unavailable_reason)
			printf("%s cannot host guests: %s\n", host_label(ctl, list, host->nodeid),
			       host->unavailable_reason);
		else
			printf("%s has %" PRId64 " MiB of memory available for guests\n",
			       host_label(ctl, list, host->nodeid), host->free_mib);
	if (list->recovering)
		puts("this list may be stale during a recovery; see \"vcsctl listener list\"");
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_guest_list = {
	.name = "guest list",
	.args = "",
	.summary = "list the highly available virtual machines and their hosts",
	.about =
"To start, stop, edit or migrate a managed guest, use virsh on its current host.\n",
	.main = guest_list_main,
};

/* Wait until the change has taken effect, so that a script's next command sees it. */
static int wait_for_change(struct vcsctl *ctl, const char *name, bool is_removal)
{
	struct wait wait = { .timeout_ms = GUEST_TIMEOUT_MS, .interval_ms = GUEST_POLL_MS };
	const struct guestd_guest *guest;
	DEFINE_REPLY(list);

	for (;;) {
		int ret = guest_request(ctl, "list", "", 0, &list);

		if (ret)
			return ret;
		guest = guestd_find_guest(list, name);
		if (is_removal ? !guest :
		    guest && guest->state != GUESTD_WAITING && guest->state != GUESTD_DEFINING)
			break;
		if (!wait_more(&wait))
			return vcsctl_fail(VCSCTL_TIMEOUT,
					   "%s: timed out waiting for vcs-guestd to add, change or remove this guest. The operation continues in the background; see \"vcsctl guest list\"",
					   name);
	}
	if (ctl->json) {
		json_auto_t *json = guest ? guest_json(ctl, list, guest) : json_object();

		vcsctl_print_json(json);
	} else if (guest) {
		guest_print(ctl, list, guest);
	} else {
		printf("%s: no longer managed; it was not stopped, but will not fail over\n", name);
	}
	return VCSCTL_OK;
}

static int change_guest(struct vcsctl *ctl, const char *command)
{
	uint32_t prefer = 0;
	int ret = VCSCTL_OK;
	DEFINE_REPLY(list);

	if (prefer_option && strcmp(prefer_option, "0"))
		ret = guest_request(ctl, "list", "", 0, &list) ?:
		      node_resolve(ctl, list->cluster, prefer_option, &prefer);
	return ret ?: guest_request(ctl, command, *ctl->args, prefer, NULL) ?:
	       wait_for_change(ctl, *ctl->args, false);
}

static int guest_add_main(struct vcsctl *ctl)
{
	return change_guest(ctl, "add");
}

const struct vcsctl_cmd cmd_guest_add = {
	.name = "guest add",
	.args = "GUEST [--prefer NODE]",
	.summary = "make a virtual machine highly available",
	.about =
"The guest is restarted on another host when its host fails. Run this command on\n"
"the host where the guest is defined in libvirt. To start, stop, edit or migrate\n"
"the guest afterwards, use virsh on its current host.\n",
	.flags = {
		{ "prefer", 'p', "NODE", "preferred host for starting the guest",
		  .text = &prefer_option },
	},
	.min_args = 1, .max_args = 1, .hint = ONE_GUEST,
	.main = guest_add_main,
};

static int guest_set_main(struct vcsctl *ctl)
{
	if (!prefer_option)
		vcsctl_usage(ctl,
			     "specify --prefer NODE, the guest's preferred host, or --prefer 0 for none");
	return change_guest(ctl, "prefer");
}

const struct vcsctl_cmd cmd_guest_set = {
	.name = "guest set",
	.args = "GUEST --prefer NODE",
	.summary = "change the preferred host of a virtual machine",
	.flags = {
		{ "prefer", 'p', "NODE", "preferred host for starting the guest; 0 for none",
		  .text = &prefer_option },
	},
	.min_args = 1, .max_args = 1, .hint = ONE_GUEST,
	.main = guest_set_main,
};

static int guest_remove_main(struct vcsctl *ctl)
{
	return guest_request(ctl, "remove", *ctl->args, 0, NULL) ?:
	       wait_for_change(ctl, *ctl->args, true);
}

const struct vcsctl_cmd cmd_guest_remove = {
	.name = "guest remove",
	.args = "GUEST",
	.summary = "stop managing a virtual machine",
	.about = "The guest is neither stopped nor started, and no longer fails over.\n",
	.min_args = 1, .max_args = 1, .hint = ONE_GUEST,
	.main = guest_remove_main,
};
