// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl drain: migrate the guests away, unmount GFS2, and leave the cluster. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/guestd_client.h"
#include "guest.h"

static bool is_in_group(struct vcsctl *ctl, const char *cluster)
{
	json_t *listeners = vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, cluster), *listener;
	bool found = false;
	size_t i;

	json_array_foreach(listeners, i, listener)
		found |= !strcmp(vcs_json_str(listener, "listener"), GUESTD_GROUP);
	json_decref(listeners);
	return found;
}

static bool differs(const json_t *a, const json_t *b, const char *key)
{
	return !json_equal(json_object_get(a, key), json_object_get(b, key));
}

/* Print what has changed for the guests that were on this host in @first. */
static void print_changes(const json_t *first, const json_t *before, const json_t *now)
{
	const json_t *guest, *was, *is;
	size_t i;

	json_array_foreach(json_object_get(first, "guests"), i, guest) {
		was = guest_find(before, vcs_json_str(guest, "guest"));
		is = guest_find(now, vcs_json_str(guest, "guest"));
		if (vcs_json_int(guest, "host") == vcs_json_int(first, "local_node") && is &&
		    (differs(was, is, "state") || differs(was, is, "host") ||
		     differs(was, is, "message")))
			guest_print(is);
	}
	if (vcs_json_true(now, "recovering") && differs(before, now, "recovering"))
		puts("a host is joining or leaving; \"vcsctl listeners\" shows what the drain is waiting for");
}

static const char *own_trouble(const json_t *table)
{
	return vcs_json_str(guest_host(table, vcs_json_int(table, "local_node")),
			    "unavailable_reason");
}

/* The caller has already listed the guests that cannot migrate. */
static int confirm_shutdown(const char *refusal)
{
	const char *typed;
	char line[16];

	if (!isatty(STDIN_FILENO))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s; --force shuts down the guests that cannot migrate",
				   refusal);
	fputs("The guests above will be SHUT DOWN, and restarted on another host if possible.\n",
	      stderr);
	typed = vcsctl_ask("Type yes to continue: ", line, sizeof(line));
	if (!typed || strcmp(typed, "yes"))
		return vcsctl_fail(VCSCTL_ERROR, "%s", refusal);
	return VCSCTL_OK;
}

/* Add each local guest that cannot migrate to @immobile, with the reason. */
static int find_immobile_guests(json_t *immobile)
{
	json_t *table, *guest, *answer;
	int ret = guest_ask("list", "", 0, &table);
	const char *name;
	size_t i;

	json_array_foreach(json_object_get(table, "guests"), i, guest) {
		if (ret || vcs_json_int(guest, "host") != vcs_json_int(table, "local_node"))
			continue;
		name = vcs_json_str(guest, "guest");
		answer = guestd_request("check-migration", name, 0);
		if (!answer)
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "not drained: vcs-guestd could not check whether %s can migrate: %m",
					  name);
		else if (*vcs_json_str(answer, "error") && !vcs_json_true(answer, "unknown"))
			json_object_set(immobile, name, json_object_get(answer, "error"));
		json_decref(answer);
	}
	json_decref(table);
	return ret;
}

/* Do a dry run first, and change nothing unless the administrator accepts its result. */
static int begin_drain(json_t **table)
{
	json_t *immobile = json_object(), *reason;
	int ret = find_immobile_guests(immobile);
	const char *name;

	json_object_foreach(immobile, name, reason)
		fprintf(stderr, "%s: %s\n", name, json_string_value(reason));
	if (!ret && json_object_size(immobile))
		ret = confirm_shutdown("not drained");
	ret = ret ?: guest_ask("drain", "", 0, table);
	json_object_foreach(immobile, name, reason)
		ret = ret ?: guest_ask("allow-shutdown", name, 0, NULL);
	json_decref(immobile);
	return ret;
}

/* A migration can fail after a successful dry run, for example on an incompatible CPU. */
static int unblock_drain(const json_t *table)
{
	static const char incomplete[] =
		"the drain is incomplete; run it again, or restart vcs-guestd to cancel it";
	const char *name, *note;
	json_t *entry;
	size_t i;
	int ret;

	json_array_foreach(json_object_get(table, "drain_blocked"), i, entry) {
		name = json_string_value(entry);
		note = vcs_json_str(guest_find(table, name), "message");
		fprintf(stderr, "%s: %s\n", name, *note ? note : "no other host is available");
		ret = confirm_shutdown(incomplete) ?: guest_ask("allow-shutdown", name, 0, NULL);
		if (ret)
			return ret;
	}
	return VCSCTL_OK;
}

/* vcs-guestd leaves its group and exits once it has no guests left. */
static int move_guests(struct vcsctl *ctl, const char *cluster, bool forced)
{
	json_t *first = NULL, *before, *now;
	int ret = forced ? guest_ask("force-drain", "", 0, &first) : begin_drain(&first);

	if (!ret && !ctl->json)
		printf("drain started; restart vcs-guestd to cancel it%s%s\n",
		       *own_trouble(first) ? "; " : "", own_trouble(first));
	fflush(stdout);
	before = json_incref(first);
	while (!ret && is_in_group(ctl, cluster)) {
		usleep(GUEST_PAUSE_US);
		now = guestd_request("list", "", 0);
		if (!now)
			continue;
		if (!vcs_json_true(now, "draining"))
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "vcs-guestd has restarted and accepts guests again; run this command again");
		if (!ctl->json)
			print_changes(first, before, now);
		ret = ret ?: unblock_drain(now);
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
	json_t *self = cluster ? vcsctl_member(ctl, name, vcs_json_int(cluster, "local_node")) :
				 NULL;
	int64_t left = self ? vcsctl_votes_short(cluster, self) : -1;
	int ret = VCSCTL_OK;

	if (left >= 0)
		ret = vcsctl_fail(VCSCTL_INQUORATE,
				  "not drained: without this node, %s would have %d of the %d votes needed for quorum. Start the missing nodes first, or use --force",
				  name, (int)left, (int)vcs_json_int(cluster, "quorum"));
	json_decref(self);
	json_decref(cluster);
	return ret;
}

static int run(struct vcsctl *ctl, int argc, char **argv)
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
	cluster = vcsctl_cluster(ctl, argc, argv, 0);
	ret = forced ? VCSCTL_OK : check_quorum_survives(ctl, cluster);
	if (!ret && is_in_group(ctl, cluster))
		ret = move_guests(ctl, cluster, forced);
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
	.run = run,
};
