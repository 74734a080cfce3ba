// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl cluster leave and cluster down: leave a cluster and wait for the leave to complete. */
#include "lib/fence/distrust.h"
#include "lib/fence/record.h"
#include "commands.h"
#include "leave.h"
#include "watch.h"

#define LEAVE_TIMEOUT_S	30
#define VOTE_HOLD_S	120

struct leave {
	struct vcsctl *ctl;
	bool force, yes, wait;
	unsigned int seconds;
};

static bool all_option, force_option;

static int check_left(const struct cluster_info *cluster, const void *arg)
{
	const struct leave *leave = arg;

	/* After a forced leave, the state is "evicted" until all listeners have unregistered. */
	if (leave->force && cluster->state == VCS_CLUSTER_EVICTED)
		return VCSCTL_OK;
	if (cluster->state != VCS_CLUSTER_LEFT)
		return WATCH_CONTINUE;
	/* The other members did not acknowledge the leave. */
	if (cluster->error == -ETIMEDOUT)
		fprintf(stderr, "vcsctl: %s\n", cluster->reason);
	return VCSCTL_OK;
}

static bool fence_daemon_is_in_group(struct vcsctl *ctl, const char *cluster)
{
	autofree struct listener_list listeners =
		query_listeners(ctl, cluster, &(struct vcs_error){});

	for_each(listener, listeners)
		if (strstr(listener->name, DISTRUST_GROUP_PREFIX) == listener->name ||
		    strstr(listener->name, FENCE_RECORD_GROUP_PREFIX) == listener->name)
			return true;
	return false;
}

/*
 * A leave fails while any local listener is in a group, and vcs-fenced briefly joins a group to
 * tell the other nodes about a fence device. Retry until it has left that group, and then once
 * more, because it may have left just after the request failed.
 */
static int send_leave(const struct leave *leave, const char *cluster)
{
	struct wait wait = { .timeout_ms = 3 * DISTRUST_ANNOUNCE_MS, .interval_ms = 1000 };
	struct vcsctl *ctl = leave->ctl;

	for (bool is_last = false;;) {
		vcsctl_begin_request(ctl, VCS_CMD_LEAVE);
		vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
		if (leave->force)
			vcs_client_put_data(ctl->client, VCS_A_FORCE, NULL, 0);
		int err = vcs_client_call(ctl->client, NULL, NULL);

		if (is_last || (err != -EBUSY && err != -EAGAIN))
			return err ? vcsctl_fail_error(vcs_client_error(ctl->client)) : VCSCTL_OK;
		is_last = !fence_daemon_is_in_group(ctl, cluster) || !wait_more(&wait);
	}
}

/* Returns the votes of this node if the cluster would lose quorum without them, and else 0. */
static uint32_t needed_local_votes(struct vcsctl *ctl, const struct cluster_info *cluster)
{
	autofree struct member_list members =
		query_members(ctl, cluster->name, &(struct vcs_error){});
	const struct member_info *self = find_member(members, cluster->local_node);

	return self && cluster_needs_member(cluster, members, self) ? self->votes : 0;
}

/* Scripts get no prompt, because losing quorum is unavoidable when they shut down all nodes. */
static int confirm_loss_of_quorum(struct vcsctl *ctl, const struct cluster_info *cluster)
{
	autofree char *cancelled = format("cancelled: did not leave %s", cluster->name);
	uint32_t votes = needed_local_votes(ctl, cluster);

	if (!votes)
		return VCSCTL_OK;
	fprintf(stderr,
		"%s: QUORUM WILL BE LOST: votes remaining: %u, needed: %u; the remaining nodes will be blocked until quorum returns.\n",
		cluster->name, cluster->total_votes - votes, cluster->quorum);
	if (!isatty(STDIN_FILENO))
		return VCSCTL_OK;
	return vcsctl_confirm(ctl, "yes", "leave anyway", cancelled, "%s", "");
}

/* If @is_leaving, a leave is already in progress, so only wait for it. */
static int leave_cluster(const struct leave *leave, const struct cluster_info *cluster,
			 bool is_leaving)
{
	const char *name = cluster->name;
	struct vcsctl *ctl = leave->ctl;
	int ret = leave->force || leave->yes || is_leaving ? VCSCTL_OK :
		  confirm_loss_of_quorum(ctl, cluster);

	if (!ret && leave->wait)
		vcsctl_subscribe(ctl);
	if (!ret && !is_leaving)
		ret = send_leave(leave, name);
	if (!ret && leave->wait)
		ret = cluster_watch_run(ctl, &(struct cluster_watch){
			.cluster = name, .activity = "leaving", .seconds = leave->seconds,
			.check = check_left, .arg = leave,
		});
	if (ret)
		return ret;
	if (leave->wait &&
	    query_cluster(ctl, name, &(struct vcs_error){}).state == VCS_CLUSTER_EVICTED)
		vcsctl_say(ctl,
			   "%s: evicted; this node leaves once the services and filesystems shown by \"vcsctl listener list\" have stopped\n",
			   name);
	else
		vcsctl_say(ctl, "%s: %s\n", name, leave->wait ? "left" : "leaving");
	return VCSCTL_OK;
}

/* Succeeds if the module is not loaded. */
static int leave_if_joined(const struct leave *leave, const char *name)
{
	struct vcs_error e;
	struct cluster_info cluster = query_cluster(leave->ctl, name, &e);

	if (e.err && e.err != ENOENT && e.err != ENOPROTOOPT)
		return vcsctl_fail_error(&e);
	if (cluster.state != VCS_CLUSTER_LEFT)
		return leave_cluster(leave, &cluster, cluster.state == VCS_CLUSTER_LEAVING);
	vcsctl_say(leave->ctl, "%s: this node is not in the cluster\n", name);
	return VCSCTL_OK;
}

static bool other_nodes_need_local_vote(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	struct cluster_info cluster = query_cluster(ctl, name, &e);

	if (!needed_local_votes(ctl, &cluster))
		return false;
	autofree struct group_list groups = query_groups(ctl, name, &e);

	for_each(member, groups)
		if (member->nodeid != cluster.local_node)
			return true;
	return false;
}

/*
 * During a cluster-wide shutdown, the other nodes need quorum to unmount. The wait has a limit,
 * because they might not be shutting down.
 */
int vcsctl_leave(struct vcsctl *ctl, const char *cluster)
{
	struct wait wait = { .timeout_ms = VOTE_HOLD_S * 1000, .interval_ms = 1000 };

	if (other_nodes_need_local_vote(ctl, cluster))
		fprintf(stderr,
			"%s: other nodes need this node's vote for quorum; waiting up to %d s for them to stop using the cluster before this node leaves\n",
			cluster, VOTE_HOLD_S);
	while (other_nodes_need_local_vote(ctl, cluster) && wait_more(&wait))
		;
	return leave_if_joined(&(struct leave){ ctl, .wait = true, .seconds = LEAVE_TIMEOUT_S },
			       cluster);
}

static int leave_one(const struct leave *leave, const char *name)
{
	if (leave->ctl->cmd == &cmd_cluster_down)
		return leave_if_joined(leave, name);
	struct cluster_info cluster = query_cluster(leave->ctl, name, NULL);

	if (cluster.state == VCS_CLUSTER_LEFT)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s: this node has already left", name);
	return leave_cluster(leave, &cluster, false);
}

/* If no cluster is joined, "leave" fails, but "down" and --all succeed. */
static int leave_main(struct vcsctl *ctl)
{
	const struct leave leave = {
		ctl, force_option, ctl->yes, !no_wait_option,
		wait_option_seconds(ctl, LEAVE_TIMEOUT_S),
	};
	int ret = VCSCTL_OK;
	struct vcs_error e;

	if (all_option && ctl->cluster)
		vcsctl_usage(ctl, "unexpected argument \"%s\": --all does not take a cluster",
			     ctl->cluster);
	autofree struct cluster_list clusters = query_clusters(ctl, false, &e);

	if (e.err && e.err != ENOPROTOOPT)
		return vcsctl_fail_error(&e);
	if (!clusters.nr && !ctl->cluster && (all_option || ctl->cmd == &cmd_cluster_down))
		vcsctl_say(ctl, "this node is not in any cluster\n");
	else if (!all_option)
		ret = leave_one(&leave, ctl->cluster ?: query_default_cluster(ctl, false));
	for (size_t i = 0; all_option && i < clusters.nr; i++) {
		int code = leave_if_joined(&leave, clusters.at[i].name);

		ret = ret ?: code;
	}
	if (!ret && ctl->json)
		puts("{}");
	return ret;
}

#define LEAVE_ROW									\
	.args = "[CLUSTER | --all] [-f] [-y] [--wait SECONDS | --no-wait]",		\
	.flags = {									\
		{ "all", 'a', .flag = &all_option,					\
		  .help = "leave all clusters, for example before a shutdown" },	\
		{ "force", 'f', .flag = &force_option,					\
		  .help = "leave even if filesystems or services are still using\n"	\
			  "the cluster; the other nodes will fence this node" },	\
		OPTION_YES("do not prompt if the cluster would lose quorum"),		\
		OPTIONS_WAIT("time to wait for the leave (default: 30; 0 for no limit)"), \
	},										\
	.cluster = CLUSTER_OPTIONAL,							\
	.main = leave_main

const struct vcsctl_cmd cmd_cluster_leave = {
	.name = "cluster leave",
	.summary = "leave one cluster or all clusters",
	LEAVE_ROW,
};

const struct vcsctl_cmd cmd_cluster_down = {
	.name = "cluster down",
	.summary = "leave a cluster, if this node is in it",
	LEAVE_ROW,
};
