// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl node drain: migrate the guests away, unmount GFS2, and leave the cluster. */
#include "vcsctl/model/query.h"
#include "vcsctl/module.h"
#include "cluster_lock.h"
#include "commands.h"
#include "drain.h"
#include "guest.h"
#include "leave.h"

/*
 * Delay between taking the drain lock and counting the votes. The previous holder releases the lock
 * before leaving the cluster. Without the delay, that node's vote would still be counted.
 */
#define DRAIN_SETTLE_S	2

#define DRAIN_INCOMPLETE \
	"the drain is incomplete; run this command again, or restart vcs-guestd to cancel the drain"

static bool forced;

static bool has_listener(struct vcsctl *ctl, const char *name)
{
	autofree struct listener_list listeners = query_listeners(ctl, ctl->cluster, NULL);

	for_each(listener, listeners)
		if (!strcmp(listener->name, name))
			return true;
	return false;
}

static void print_obstacle(struct vcsctl *ctl, const char *guest, const char *reason)
{
	autofree char *text = node_expand_names(ctl, ctl->cluster, reason);

	fprintf(stderr, "%s: %s\n", guest, text);
}

static int confirm_shutdown(const struct vcsctl *ctl, const char *refusal)
{
	if (!isatty(STDIN_FILENO))
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s; --force shuts down the guests that cannot migrate",
				   refusal);
	return vcsctl_confirm(ctl, "yes", "continue", refusal,
			      "The guests above will be SHUT DOWN, and restarted on another host if possible.\n");
}

/* Start the drain, but ask first if the dry run of a migration fails. */
static int begin_drain(struct vcsctl *ctl, struct guestd_reply **first)
{
	autofree const char **immobile = NULL;
	size_t nr = 0;
	DEFINE_REPLY(list);
	int ret = guest_request(ctl, "list", "", 0, &list);

	if (ret)
		return ret;
	if (*list->unmanaged_guests)
		return vcsctl_fail(VCSCTL_ERROR,
				   "not drained: GFS2 is in use by unmanaged guests: %s. Shut them down, or add them with \"vcsctl guest add\" so that the drain migrates them",
				   list->unmanaged_guests);
	for_each_in(guest, list->guests, list->nr_guests) {
		DEFINE_REPLY(check);

		if (guest->host != list->local_node)
			continue;
		check = guestd_call("check-migration", guest->name, 0);
		if (!check)
			return vcsctl_fail(VCSCTL_ERROR,
					   "not drained: vcs-guestd could not check whether %s can migrate: %m",
					   guest->name);
		if (!*check->error || check->is_unknown_guest)
			continue;
		print_obstacle(ctl, guest->name, check->error);
		*array_add(immobile, nr) = guest->name;
	}
	ret = (nr ? confirm_shutdown(ctl, "drain cancelled") : VCSCTL_OK) ?:
	      guest_request(ctl, "drain", "", 0, first);
	for_each_in(name, immobile, nr)
		ret = ret ?: guest_request(ctl, "allow-shutdown", *name, 0, NULL);
	return ret;
}

/* Print the changes from @before to @now of the guests that were on this host in @first. */
static void print_progress(struct vcsctl *ctl, const struct guestd_reply *first,
			   const struct guestd_reply *before, const struct guestd_reply *now)
{
	for_each_in(guest, first->guests, first->nr_guests) {
		const struct guestd_guest *old = guestd_find_guest(before, guest->name);
		const struct guestd_guest *new = guestd_find_guest(now, guest->name);

		if (guest->host == first->local_node && new &&
		    (!old || old->state != new->state || old->host != new->host ||
		     strcmp(old->message, new->message)))
			guest_print(ctl, now, new);
	}
	if (now->recovering && !before->recovering)
		puts("waiting for a membership change to complete; see \"vcsctl listener list\"");
}

/* Ask about the guests that have failed to migrate in spite of their dry run. */
static int release_stuck_guests(struct vcsctl *ctl, const struct guestd_reply *list)
{
	for_each_in(guest, list->guests, list->nr_guests) {
		if (!guest->blocks_drain)
			continue;
		print_obstacle(ctl, guest->name, *guest->message ? guest->message :
			       "no other host is available to run this guest");

		int ret = confirm_shutdown(ctl, DRAIN_INCOMPLETE) ?:
			  guest_request(ctl, "allow-shutdown", guest->name, 0, NULL);

		if (ret)
			return ret;
	}
	return VCSCTL_OK;
}

/* vcs-guestd leaves its group once no guests remain. */
static int move_guests(struct vcsctl *ctl)
{
	struct wait wait = { .interval_ms = GUEST_POLL_MS };
	DEFINE_REPLY(first);
	DEFINE_REPLY(before);
	int ret = forced ? guest_request(ctl, "force-drain", "", 0, &first) :
			   begin_drain(ctl, &first);

	if (ret)
		return ret;

	const struct guestd_host *self = guestd_find_host(first, first->local_node);
	const char *problem = self ? self->unavailable_reason : "";

	vcsctl_say(ctl, "drain started; restart vcs-guestd to cancel the drain%s%s\n",
		   *problem ? "; " : "", problem);
	fflush(stdout);
	while (!ret && has_listener(ctl, GUESTD_GROUP) && wait_more(&wait)) {
		struct guestd_reply *now = guestd_get_list(GUESTD_TIMEOUT_MAX_S);

		if (!now)
			continue;
		if (!now->draining)
			ret = vcsctl_fail(VCSCTL_ERROR,
					  "drain cancelled because vcs-guestd restarted; run this command again");
		if (!ctl->json)
			print_progress(ctl, first, before ?: first, now);
		ret = ret ?: release_stuck_guests(ctl, now);
		guestd_reply_free(before);
		before = now;
	}
	return ret;
}

/* Losing quorum would block the I/O of the guests on the other hosts. */
static int check_quorum(struct vcsctl *ctl)
{
	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, &(struct vcs_error){});

	if (forced || !cluster.quorate)
		return VCSCTL_OK;

	autofree struct member_list members = query_members(ctl, ctl->cluster, NULL);
	const struct member_info *self = find_member(members, cluster.local_node);

	if (!self || !cluster_needs_member(&cluster, members, self))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_INQUORATE,
			   "not drained: without this node, %s would have %u of the %u votes needed for quorum. Start the missing nodes first, or use --force",
			   ctl->cluster, cluster.total_votes - self->votes, cluster.quorum);
}

static int check_next_kernel(const struct vcsctl *ctl)
{
	const char *release = next_kernel_without_modules();

	if (!release)
		return VCSCTL_OK;

	bool can_join = modules_are_installed(release);
	const char *reason = can_join ? patched_not_installed_text(release) :
					module_not_installed_text(release);
	const char *boots = grub_default_kernel();

	if (*boots && strcmp(boots, release)) {
		fprintf(stderr, "GRUB will boot kernel %s, because %s\n", boots, reason);
		return VCSCTL_OK;
	}
	fprintf(stderr, "This host CANNOT %s after a reboot: %s\n",
		can_join ? "MOUNT GFS2" : "REJOIN", reason);
	if (forced || !isatty(STDIN_FILENO))
		return VCSCTL_OK;
	return vcsctl_confirm(ctl, "yes", "drain it anyway", "drain cancelled", "%s", "");
}

static int move_guests_and_unmount(struct vcsctl *ctl)
{
	bool has_guestd = has_listener(ctl, GUESTD_GROUP);
	int ret = drain_check_users(ctl, has_guestd);

	if (ret || !has_guestd)
		return ret ?: drain_unmount();
	ret = move_guests(ctl);
	if (ret)
		return ret;
	/* Check again, because a node may fail or a process may start during the migrations. */
	ret = check_quorum(ctl) ?: drain_check_users(ctl, true) ?: drain_unmount();
	if (ret)
		fprintf(stderr,
			"The guests have been moved. Run this command again, or start vcs-guestd@%s to accept guests again.\n",
			ctl->cluster);
	return ret;
}

/*
 * The cluster-wide lock serializes drains. Otherwise, two nodes could each pass the quorum check,
 * and the cluster could lose quorum when both leave.
 */
static int drain_under_lock(struct vcsctl *ctl)
{
	struct wait wait = { .timeout_ms = GUEST_TIMEOUT_MS, .interval_ms = GUEST_POLL_MS };
	struct cluster_lock lock = {};
	int ret = cluster_lock_try(ctl, &lock, ctl->cluster, DRAIN_LOCK);

	if (ret)
		return ret;
	sleep(DRAIN_SETTLE_S);
	ret = check_quorum(ctl) ?: move_guests_and_unmount(ctl);
	cluster_lock_release(&lock);
	/* This node cannot leave until the lock's listener has unregistered. */
	while (has_listener(ctl, DRAIN_LOCK) && wait_more(&wait))
		;
	return ret;
}

static int drain_main(struct vcsctl *ctl)
{
	int ret = check_next_kernel(ctl);

	/* Without quorum, the lock cannot be acquired, and there is no quorum to protect. */
	if (!ret && (forced || !query_is_quorate(ctl, ctl->cluster)))
		ret = move_guests_and_unmount(ctl);
	else if (!ret)
		ret = drain_under_lock(ctl);
	ret = ret ?: vcsctl_leave(ctl, ctl->cluster);
	if (!ret)
		puts(ctl->json ? "{}" : "this host is drained and can be rebooted");
	return ret;
}

const struct vcsctl_cmd cmd_node_drain = {
	.name = "node drain",
	.args = "[CLUSTER] [-f]",
	.summary = "migrate all guests away, unmount GFS2, and leave the cluster",
	.about =
"Guests are live-migrated. The command prompts before shutting down a guest that\n"
"cannot migrate. The drain continues if the command is interrupted; restart\n"
"vcs-guestd to cancel it. Only one host is drained at a time.\n",
	.flags = {
		{ "force", 'f', .flag = &forced, .help =
		  "shut down guests that cannot migrate without prompting;\n"
		  "drain even if the other nodes will lose quorum, or if\n"
		  "another host is being drained" },
	},
	.cluster = CLUSTER_JOINED,
	.main = drain_main,
};
