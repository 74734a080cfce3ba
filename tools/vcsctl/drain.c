// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl drain: migrate the guests away, unmount GFS2, and leave the cluster. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/guestd_client.h"
#include "guest.h"

static bool guestd_is_in_group(struct vcsctl *ctl, const char *cluster)
{
	json_t *listeners = vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, cluster), *listener;
	bool found = false;
	size_t i;

	json_array_foreach(listeners, i, listener)
		found |= !strcmp(vcs_json_str(listener, "listener"), GUESTD_GROUP);
	json_decref(listeners);
	return found;
}

static bool member_differs(const json_t *a, const json_t *b, const char *key)
{
	return !json_equal(json_object_get(a, key), json_object_get(b, key));
}

/* Print what has changed for the guests that were on this host in @first. */
static void drain_print_progress(const json_t *first, const json_t *before, const json_t *now)
{
	const json_t *guest, *old, *cur;
	size_t i;

	json_array_foreach(json_object_get(first, "guests"), i, guest) {
		old = guest_find(before, vcs_json_str(guest, "guest"));
		cur = guest_find(now, vcs_json_str(guest, "guest"));
		if (vcs_json_int(guest, "host") == vcs_json_int(first, "local_node") && cur &&
		    (member_differs(old, cur, "state") || member_differs(old, cur, "host") ||
		     member_differs(old, cur, "message")))
			guest_print(cur);
	}
	if (vcs_json_true(now, "recovering") && member_differs(before, now, "recovering"))
		puts("a host is joining or leaving; \"vcsctl listeners\" shows what the drain is waiting for");
}

static const char *local_unavailable_reason(const json_t *guest_list)
{
	return vcs_json_str(guest_find_host(guest_list, vcs_json_int(guest_list, "local_node")),
			    "unavailable_reason");
}

/* The caller has already listed the guests that cannot migrate. */
static int confirm_shutdown(const char *refusal)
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
static int find_immobile_guests(json_t *immobile)
{
	json_t *guest_list, *guest, *reply;
	int ret = guest_request("list", "", 0, &guest_list);
	const char *name;
	size_t i;

	json_array_foreach(json_object_get(guest_list, "guests"), i, guest) {
		if (ret || vcs_json_int(guest, "host") != vcs_json_int(guest_list, "local_node"))
			continue;
		name = vcs_json_str(guest, "guest");
		reply = guestd_request("check-migration", name, 0);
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

/* Do a dry run first, and change nothing unless the administrator accepts its result. */
static int drain_begin(json_t **guest_list)
{
	json_t *immobile = json_object(), *reason;
	int ret = find_immobile_guests(immobile);
	const char *name;

	json_object_foreach(immobile, name, reason)
		fprintf(stderr, "%s: %s\n", name, json_string_value(reason));
	if (!ret && json_object_size(immobile))
		ret = confirm_shutdown("not drained");
	ret = ret ?: guest_request("drain", "", 0, guest_list);
	json_object_foreach(immobile, name, reason)
		ret = ret ?: guest_request("allow-shutdown", name, 0, NULL);
	json_decref(immobile);
	return ret;
}

/* A migration can fail after a successful dry run, for example on an incompatible CPU. */
static int drain_unblock(const json_t *guest_list)
{
	static const char incomplete[] =
		"the drain is incomplete; run it again, or restart vcs-guestd to cancel it";
	const char *name, *message;
	json_t *entry;
	size_t i;
	int ret;

	json_array_foreach(json_object_get(guest_list, "drain_blocked"), i, entry) {
		name = json_string_value(entry);
		message = vcs_json_str(guest_find(guest_list, name), "message");
		fprintf(stderr, "%s: %s\n", name,
			*message ? message : "no other host is available");
		ret = confirm_shutdown(incomplete) ?:
						     guest_request("allow-shutdown", name, 0, NULL);
		if (ret)
			return ret;
	}
	return VCSCTL_OK;
}

/* vcs-guestd leaves its group and exits once it has no guests left. */
static int drain_guests(struct vcsctl *ctl, const char *cluster, bool forced)
{
	json_t *first = NULL, *before, *now;
	int ret = forced ? guest_request("force-drain", "", 0, &first) : drain_begin(&first);

	if (!ret && !ctl->json)
		printf("drain started; restart vcs-guestd to cancel it%s%s\n",
		       *local_unavailable_reason(first) ? "; " : "",
		       local_unavailable_reason(first));
	fflush(stdout);
	before = json_incref(first);
	while (!ret && guestd_is_in_group(ctl, cluster)) {
		usleep(GUEST_POLL_US);
		now = guestd_request("list", "", 0);
		if (!now)
			continue;
		if (!vcs_json_true(now, "draining"))
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "vcs-guestd has restarted and accepts guests again; run this command again");
		if (!ctl->json)
			drain_print_progress(first, before, now);
		ret = ret ?: drain_unblock(now);
		json_decref(before);
		before = now;
	}
	json_decref(before);
	json_decref(first);
	return ret;
}

/* Without quorum, the guests would stall on their new hosts. */
static int check_quorum_survives(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	json_t *self = cluster ? vcsctl_get_member(ctl, name, vcs_json_int(cluster, "local_node")) :
				 NULL;
	int64_t remaining = self ? vcsctl_inquorate_votes(cluster, self) : -1;
	int ret = VCSCTL_OK;

	if (remaining >= 0)
		ret = vcsctl_fail(VCSCTL_INQUORATE,
				  "not drained: without this node, %s would have %d of the %d votes needed for quorum. Start the missing nodes first, or use --force",
				  name, (int)remaining, (int)vcs_json_int(cluster, "quorum"));
	json_decref(self);
	json_decref(cluster);
	return ret;
}

static int drain_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "force", no_argument, NULL, 'f' },
		{ 0 }
	};
	const char *cluster;
	bool forced = false;
	int ret;

	while (vcsctl_getopt(ctl, argc, argv, "f", options) != -1)
		forced = true;
	cluster = vcsctl_cluster_arg(ctl, argc, argv, 0);
	ret = forced ? VCSCTL_OK : check_quorum_survives(ctl, cluster);
	if (!ret && guestd_is_in_group(ctl, cluster))
		ret = drain_guests(ctl, cluster, forced);
	if (ret)
		return ret;
	if (system("umount -a -t gfs2"))
		return vcsctl_fail(VCSCTL_ERROR,
				   "all managed guests have been moved, but a GFS2 filesystem is still in use; see \"virsh list\" and \"fuser -vm\"");
	ret = vcsctl_leave(ctl, cluster);
	if (!ret)
		puts(ctl->json ? "{}" : "this host is drained and can be rebooted");
	return ret;
}

const struct vcsctl_cmd cmd_drain = {
	.name = "drain",
	.args = "[CLUSTER] [-f]",
	.summary = "migrate all guests away, unmount GFS2, and leave the cluster",
	.options =
"Guests are live-migrated. The command prompts before shutting down a guest that\n"
"cannot migrate. The drain continues if the command is interrupted; restart\n"
"vcs-guestd to cancel it.\n"
"\n"
"  -f, --force           shut such guests down without prompting, and drain even\n"
"                        if the other nodes will lose quorum\n",
	.run = drain_main,
};
