// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl cluster leave and cluster down: leave a cluster and wait for the leave to complete. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "lib/fence/distrust.h"
#include "lib/fence/record.h"
#include "vcsctl/vcsctl.h"

#define LEAVE_TIMEOUT_S	30
#define VOTE_HOLD_S	120

static int check_leave_complete(const json_t *update, const void *arg)
{
	(void)arg;
	if (strcmp(vcs_json_str(update, "state"), "left"))
		return -1;
	/* This node has left, but the other members did not acknowledge the leave. */
	if (vcs_json_int(update, "error") == -ETIMEDOUT)
		fprintf(stderr, "vcsctl: %s\n", vcs_json_str(update, "reason"));
	return VCSCTL_OK;
}

/*
 * Also accept state "evicted": after a forced leave, the cluster stays in that state until all
 * listeners have unregistered.
 */
static int check_forced_leave_complete(const json_t *update, const void *arg)
{
	return strcmp(vcs_json_str(update, "state"), "evicted") ?
		check_leave_complete(update, arg) : VCSCTL_OK;
}

static bool fence_daemon_is_in_distrust_group(struct vcsctl *ctl, const char *cluster)
{
	struct vcs_error e;
	json_t *listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER, cluster, &e), *listener;
	bool found = false;
	size_t i;

	json_array_foreach(listeners, i, listener)
		found |= !strncmp(vcs_json_str(listener, "listener"), DISTRUST_GROUP_PREFIX,
				  strlen(DISTRUST_GROUP_PREFIX)) ||
			 !strncmp(vcs_json_str(listener, "listener"), FENCE_RECORD_GROUP_PREFIX,
				  strlen(FENCE_RECORD_GROUP_PREFIX));
	json_decref(listeners);
	return found;
}

static int send_leave(struct vcsctl *ctl, const char *cluster, bool force)
{
	vcsctl_begin_request(ctl, VCS_CMD_LEAVE);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, cluster);
	if (force)
		vcs_client_put_data(ctl->client, VCS_A_FORCE, NULL, 0);
	return vcs_client_call(ctl->client, NULL, NULL);
}

/*
 * Send the leave request. A leave fails while any local listener is in a group, and vcs-fenced
 * briefly joins a group to tell the other nodes about a distrusted fence device. Retry until
 * vcs-fenced has left that group. Always retry at least once, because vcs-fenced may have left the
 * group just after the request failed.
 */
static int send_leave_with_retry(struct vcsctl *ctl, const char *cluster, bool force)
{
	int retries = 3 * DISTRUST_ANNOUNCE_MS / 1000;
	int ret = send_leave(ctl, cluster, force);

	while ((ret == -EBUSY || ret == -EAGAIN) && retries--) {
		if (fence_daemon_is_in_distrust_group(ctl, cluster))
			sleep(1);
		else
			retries = 0;
		ret = send_leave(ctl, cluster, force);
	}
	return ret ? vcsctl_fail_error(vcs_client_error(ctl->client)) : VCSCTL_OK;
}

/*
 * Warn that quorum will be lost, and prompt if stdin is a terminal. Scripts get no prompt, because
 * losing quorum is unavoidable when a script shuts down all nodes.
 */
static int prompt_on_quorum_loss(const char *name, int64_t remaining, int64_t quorum)
{
	const char *input;
	char line[64];

	fprintf(stderr, "%s: QUORUM WILL BE LOST: votes remaining: %" PRId64 ", needed: %" PRId64
			"; the remaining nodes will be blocked until quorum returns.\n",
		name, remaining, quorum);
	if (!isatty(STDIN_FILENO))
		return VCSCTL_OK;
	input = vcsctl_prompt("Type yes to leave anyway: ", line, sizeof(line));
	if (!input || strcmp(input, "yes"))
		return vcsctl_fail(VCSCTL_ERROR, "cancelled: did not leave %s", name);
	return VCSCTL_OK;
}

/*
 * Warn and prompt if leaving would cost the cluster its quorum. If the cluster status is
 * unavailable, allow the leave.
 */
static int prompt_if_leave_loses_quorum(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	json_t *node = NULL;
	int64_t remaining = -1;
	int ret = VCSCTL_OK;

	if (cluster)
		node = vcsctl_get_member(ctl, name, vcs_json_int(cluster, "local_node"));
	if (node)
		remaining = vcsctl_votes_left_if_quorum_lost(ctl, cluster, node);
	if (remaining >= 0)
		ret = prompt_on_quorum_loss(name, remaining, vcs_json_int(cluster, "quorum"));
	json_decref(node);
	json_decref(cluster);
	return ret;
}

static bool cluster_has_state(struct vcsctl *ctl, const char *name, const char *state)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	bool ret = cluster && !strcmp(vcs_json_str(cluster, "state"), state);

	json_decref(cluster);
	return ret;
}

struct leave_args {
	bool force, yes, wait;
	unsigned int seconds;
};

static void print_leave_result(struct vcsctl *ctl, const struct leave_args *args, const char *name)
{
	/* After a forced leave, the state is "evicted" until all listeners have unregistered. */
	if (args->wait && cluster_has_state(ctl, name, "evicted"))
		printf("%s: evicted; "
		       "this node leaves once the services and filesystems shown by \"vcsctl listener list\" have stopped\n",
		       name);
	else
		printf("%s: %s\n", name, args->wait ? "left" : "leaving");
}

/* Leave cluster @name. If a leave is already in progress (@leaving), only wait for it. */
static int leave_cluster(struct vcsctl *ctl, const struct leave_args *args, const char *name,
			 bool leaving)
{
	struct vcsctl_wait_spec spec = {
		.cluster = name, .activity = "leaving", .seconds = args->seconds,
		.check = args->force ? check_forced_leave_complete : check_leave_complete,
	};
	int ret = VCSCTL_OK;

	if (!args->force && !args->yes && !leaving)
		ret = prompt_if_leave_loses_quorum(ctl, name);
	if (ret)
		return ret;
	if (args->wait)
		vcsctl_subscribe(ctl);
	if (!leaving)
		ret = send_leave_with_retry(ctl, name, args->force);
	if (args->wait && !ret)
		ret = vcsctl_wait(ctl, &spec);
	if (!ret && !ctl->json)
		print_leave_result(ctl, args, name);
	return ret;
}

static bool has_no_joined_cluster(struct vcsctl *ctl)
{
	struct vcs_error e;
	json_t *clusters = vcsctl_try_dump(ctl, VCS_CMD_GET_CLUSTER, NULL, &e);
	bool none = clusters ? !json_array_size(clusters) : e.err == ENOPROTOOPT;

	json_decref(clusters);
	return none;
}

/* Leave the cluster, or succeed if this node has not joined or has already left. */
static int leave_if_joined(struct vcsctl *ctl, const struct leave_args *args, const char *name)
{
	struct vcs_error e = { .err = ENOENT };
	json_t *cluster = has_no_joined_cluster(ctl) ? NULL :
						       vcsctl_get_cluster(ctl, name, &e);
	bool leaving = !strcmp(vcs_json_str(cluster, "state"), "leaving");
	bool joined = cluster && strcmp(vcs_json_str(cluster, "state"), "left");

	if (!cluster && e.err != ENOENT)
		return vcsctl_fail_error(&e);
	json_decref(cluster);
	if (joined)
		return leave_cluster(ctl, args, name, leaving);
	if (!ctl->json)
		printf("%s: this node is not in the cluster\n", name);
	return VCSCTL_OK;
}

/* Returns true if leaving would cost the cluster its quorum while other nodes use the cluster. */
static bool quorum_needs_local_vote(struct vcsctl *ctl, const char *name)
{
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(ctl, name, &e);
	int64_t local = vcs_json_int(cluster, "local_node");
	json_t *node = cluster ? vcsctl_get_member(ctl, name, local) : NULL;
	json_t *members = NULL;
	const json_t *member;
	bool needed = false;
	size_t i;

	if (node && vcsctl_votes_left_if_quorum_lost(ctl, cluster, node) >= 0)
		members = vcsctl_try_dump(ctl, VCS_CMD_GET_GROUP, name, &e);
	json_array_foreach(members, i, member)
		needed |= vcs_json_int(member, "nodeid") != local;
	json_decref(members);
	json_decref(node);
	json_decref(cluster);
	return needed;
}

/*
 * Leave @cluster, but first wait while other nodes depend on this node's vote: during a
 * cluster-wide shutdown, they need quorum to unmount. Wait at most VOTE_HOLD_S, because the other
 * nodes might not be shutting down.
 */
int vcsctl_leave(struct vcsctl *ctl, const char *cluster)
{
	const struct leave_args args = { .wait = true, .seconds = LEAVE_TIMEOUT_S };
	int seconds = VOTE_HOLD_S;

	if (quorum_needs_local_vote(ctl, cluster))
		fprintf(stderr,
			"%s: other nodes need this node's vote for quorum; waiting up to %d s for them to stop using the cluster before this node leaves\n",
			cluster, VOTE_HOLD_S);
	while (seconds-- && quorum_needs_local_vote(ctl, cluster))
		sleep(1);
	return leave_if_joined(ctl, &args, cluster);
}

/* Leave every cluster, even if one leave fails. Succeeds if the module is not loaded. */
static int leave_all(struct vcsctl *ctl, const struct leave_args *args)
{
	struct vcs_error e;
	json_t *clusters = vcsctl_try_dump(ctl, VCS_CMD_GET_CLUSTER, NULL, &e);
	int ret = VCSCTL_OK, err;
	const json_t *cluster;
	size_t i;

	if (!clusters && e.err != ENOPROTOOPT)
		return vcsctl_fail_error(&e);
	if (!json_array_size(clusters) && !ctl->json)
		puts("this node is not in any cluster");
	json_array_foreach(clusters, i, cluster) {
		err = leave_cluster(ctl, args, vcs_json_str(cluster, "cluster"),
				    !strcmp(vcs_json_str(cluster, "state"), "leaving"));
		if (!ret)
			ret = err;
	}
	json_decref(clusters);
	return ret;
}

enum { OPT_WAIT = 256, OPT_NO_WAIT };

/* Handles "leave" and "down". If no cluster is joined, "leave" fails but "down" succeeds. */
static int leave_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "all", no_argument, NULL, 'a' },
		{ "force", no_argument, NULL, 'f' },
		{ "yes", no_argument, NULL, 'y' },
		{ "wait", required_argument, NULL, OPT_WAIT },
		{ "no-wait", no_argument, NULL, OPT_NO_WAIT },
		{ 0 }
	};
	struct leave_args args = { .wait = true, .seconds = LEAVE_TIMEOUT_S };
	const char *name;
	bool all = false;
	int c, ret;

	while ((c = vcsctl_getopt(ctl, argc, argv, "afy", options)) != -1) {
		if (c == 'a')
			all = true;
		else if (c == 'f')
			args.force = true;
		else if (c == 'y')
			args.yes = true;
		else if (c == OPT_NO_WAIT)
			args.wait = false;
		else
			args.seconds = vcsctl_parse_number(ctl, "number of seconds",
							   optarg, 0, 86400);
	}
	if (all && optind < argc)
		vcsctl_usage(ctl, "unexpected argument \"%s\": --all does not take a cluster",
			     argv[optind]);
	/* If no cluster is joined, "down" must succeed; leave_all() handles that case. */
	all |= ctl->cmd == &cmd_cluster_down && argc == optind && has_no_joined_cluster(ctl);
	name = all ? NULL : vcsctl_cluster_arg(ctl, argc, argv, 0);
	if (all)
		ret = leave_all(ctl, &args);
	else if (ctl->cmd == &cmd_cluster_down)
		ret = leave_if_joined(ctl, &args, name);
	else if (cluster_has_state(ctl, name, "left"))
		ret = vcsctl_fail(VCSCTL_UNKNOWN, "%s: this node has already left", name);
	else
		ret = leave_cluster(ctl, &args, name, false);
	if (!ret && ctl->json)
		printf("{}\n");
	return ret;
}

#define HELP \
"  -a, --all             leave all clusters, for example before a shutdown\n" \
"  -f, --force           leave even if filesystems or services are still using\n" \
"                        the cluster; the other nodes will fence this node\n" \
"  -y, --yes             do not prompt if the cluster would lose quorum\n" \
"      --wait SECONDS    time to wait for the leave (default: 30; 0 for no limit)\n" \
"      --no-wait         return as soon as the kernel has accepted the request\n"
#define ARGS "[CLUSTER | --all] [-f] [-y] [--wait SECONDS | --no-wait]"

const struct vcsctl_cmd cmd_cluster_leave = {
	.name = "cluster leave",
	.args = ARGS,
	.summary = "leave one cluster or all clusters",
	.options = HELP,
	.run = leave_main,
};

const struct vcsctl_cmd cmd_cluster_down = {
	.name = "cluster down",
	.args = ARGS,
	.summary = "leave a cluster, if this node is in it",
	.options = HELP,
	.run = leave_main,
};
