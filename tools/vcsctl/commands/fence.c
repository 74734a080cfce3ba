// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl fence list, node and confirm.
 *
 * A node may restart while the administrator reads a prompt, so the request that follows names the
 * incarnation that the prompt has shown.
 */
#include <inttypes.h>
#include "lib/cluster/nodelist.h"
#include "vcsctl/model/brief.h"
#include "commands.h"
#include "fence.h"
#include "override.h"

static bool list_all;
static const char *fence_reason;

static const char *label(struct vcsctl *ctl, uint32_t nodeid)
{
	return node_label(ctl, ctl->cluster, nodeid);
}

/* A @nodeid of 0 selects all nodes. A storage fence is incomplete until the node is off. */
static struct fence_list query_incomplete_fences(struct vcsctl *ctl, uint32_t nodeid)
{
	struct fence_list fences = query_fences(ctl, ctl->cluster, NULL);
	size_t nr = 0;

	for_each(fence, fences)
		if (fence->state != VCS_FENCE_FENCED && (!nodeid || fence->nodeid == nodeid))
			fences.at[nr++] = *fence;
	fences.nr = nr;
	return fences;
}

static void print_fences_as_json(struct vcsctl *ctl, struct fence_list fences)
{
	json_auto_t *array = json_array();

	for_each(fence, fences) {
		json_t *object = record_json(fence);

		node_name_to_json(ctl, ctl->cluster, object, "name", fence->nodeid);
		node_name_to_json(ctl, ctl->cluster, object, "actor_name", fence->actor);
		json_array_append_new(array, object);
	}
	vcsctl_print_json(array);
}

static void print_fences(struct vcsctl *ctl, struct fence_list fences)
{
	DEFINE_TABLE(table, ">ID", "NAME", "STATE", ">TIME", "ACTOR", "METHOD", ">ATTEMPTS",
		     ">TIME LEFT", "REASON");

	for_each(fence, fences)
		table_add(table, format_number(fence->nodeid).text,
			  node_name(ctl, ctl->cluster, fence->nodeid) ?: "-",
			  vcs_enum_name(VCS_A_FENCE_STATE, fence->state),
			  format_age(fence->since_ms).text,
			  fence->actor ? label(ctl, fence->actor) : "-",
			  *fence->method ? fence->method : "-", format_number(fence->attempts).text,
			  fence->time_left_ms ? format_age(fence->time_left_ms).text : "-",
			  fence->reason);
	table_print(table, stdout);
}

static int fence_list(struct vcsctl *ctl)
{
	autofree struct fence_list fences = list_all ? query_fences(ctl, ctl->cluster, NULL) :
						       query_incomplete_fences(ctl, 0);

	if (ctl->json)
		print_fences_as_json(ctl, fences);
	else if (fences.nr)
		print_fences(ctl, fences);
	else
		printf("%s has no pending fences\n", ctl->cluster);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_fence_list = {
	.name = "fence list",
	.args = "[CLUSTER] [-a]",
	.summary = "list the fences that are pending or in progress",
	.flags = { { "all", 'a', .help = "list completed fences as well", .flag = &list_all } },
	.cluster = CLUSTER_JOINED,
	.main = fence_list,
};

/* @incarnation may be NULL. */
static void begin_request(struct vcsctl *ctl, enum vcs_cmd cmd, uint32_t nodeid,
			  const uint64_t *incarnation)
{
	const char *name = label(ctl, nodeid);

	vcsctl_begin_request(ctl, cmd);
	vcsctl_put_string(ctl, VCS_A_CLUSTER, ctl->cluster);
	vcsctl_put_nodeid(ctl, nodeid, name);
	if (incarnation)
		vcs_client_put_u64(ctl->client, VCS_A_INCARNATION, *incarnation);
}

static int report_success(struct vcsctl *ctl, const char *before, uint32_t nodeid,
			  const char *after)
{
	if (ctl->json)
		puts("{}");
	else
		printf("%s: %s%s%s\n", ctl->cluster, before, label(ctl, nodeid), after);
	return VCSCTL_OK;
}

static int prompt_for_node(struct vcsctl *ctl, uint32_t nodeid, const char *action,
			   const char *done)
{
	return vcsctl_confirm_node(ctl, nodeid, node_name(ctl, ctl->cluster, nodeid), action, done);
}

static int refuse_to_fence_self(struct vcsctl *ctl, uint32_t nodeid)
{
	if (query_cluster(ctl, ctl->cluster, NULL).local_node != nodeid)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s is the local node and cannot fence itself; run the command on another node, or use \"vcsctl cluster leave\"",
			   label(ctl, nodeid));
}

static int fail_not_a_member(struct vcsctl *ctl, uint32_t nodeid)
{
	autofree struct fence_list fences = query_incomplete_fences(ctl, nodeid);

	if (fences.nr)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "%s: %s is no longer a member, and its fence is already pending; see \"vcsctl fence list\"",
				   ctl->cluster, label(ctl, nodeid));
	return vcsctl_fail(VCSCTL_UNKNOWN, "%s: %s is not a member; see \"vcsctl node list\"",
			   ctl->cluster, label(ctl, nodeid));
}

int send_fence_request(struct vcsctl *ctl, uint32_t nodeid, const struct member_info *member,
		       const char *reason)
{
	begin_request(ctl, VCS_CMD_FENCE, nodeid, member ? &member->incarnation : NULL);
	if (reason)
		vcsctl_put_string(ctl, VCS_A_REASON, reason);
	if (!vcs_client_call(ctl->client, NULL, NULL))
		return report_success(ctl, "requested fencing of ", nodeid,
				      "; see \"vcsctl fence list\" for progress");

	struct vcs_error e = *vcs_client_error(ctl->client);

	if (e.err == ENOENT && !strcmp(e.attr, "NODEID"))
		return fail_not_a_member(ctl, nodeid);
	if (e.err == EINVAL && refuse_to_fence_self(ctl, nodeid))
		return VCSCTL_ERROR;
	return vcsctl_fail_error(&e);
}

/* Sets *@shown to the member that the warning describes. */
static int warn_before_fence(struct vcsctl *ctl, uint32_t nodeid, struct member_info *shown)
{
	autofree struct member_list members = query_members(ctl, ctl->cluster, NULL);
	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, NULL);
	const struct member_info *member = find_member(members, nodeid);

	if (!member)
		return fail_not_a_member(ctl, nodeid);
	*shown = *member;
	fprintf(stderr, "%s: %s is a member, incarnation %016" PRIx64 ", state %s\n"
			"It will be fenced without a clean shutdown, normally by cutting its power.\n",
		ctl->cluster, node_label_with_id(ctl, ctl->cluster, nodeid), member->incarnation,
		vcs_enum_name(VCS_A_NODE_STATE, member->state));
	if (cluster_needs_member(&cluster, members, member))
		fprintf(stderr, "QUORUM WILL BE LOST: votes remaining: %u, needed: %u.\n",
			cluster.total_votes - member->votes, cluster.quorum);
	return VCSCTL_OK;
}

static int check_member_is_unchanged(struct vcsctl *ctl, const struct member_info *shown)
{
	struct member_info now = query_member(ctl, ctl->cluster, shown->nodeid);

	if (!now.nodeid)
		return fail_not_a_member(ctl, shown->nodeid);
	if (now.incarnation == shown->incarnation)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "not fenced: %s has rejoined in the meantime; if you still want to fence it, run this command again",
			   label(ctl, shown->nodeid));
}

static int fence_node(struct vcsctl *ctl)
{
	struct member_info shown;
	uint32_t nodeid;
	int ret = node_resolve(ctl, ctl->cluster, *ctl->args, &nodeid);

	if (ret || ctl->yes)
		return ret ?: send_fence_request(ctl, nodeid, NULL, fence_reason);
	return refuse_to_fence_self(ctl, nodeid) ?:
	       warn_before_fence(ctl, nodeid, &shown) ?:
	       prompt_for_node(ctl, nodeid, "fence it", "fenced") ?:
	       check_member_is_unchanged(ctl, &shown) ?:
	       send_fence_request(ctl, nodeid, &shown, fence_reason);
}

const struct vcsctl_cmd cmd_fence_node = {
	.name = "fence node",
	.args = "[CLUSTER] NODE [-r REASON] [--yes]",
	.summary = "fence a member, normally by cutting its power",
	.about = "NODE is a name, an address or a node ID. The node is not shut down cleanly.\n",
	.flags = {
		{ "reason", 'r', "TEXT", "record TEXT in the cluster log of every node",
		  .text = &fence_reason },
		OPTION_YES("do not prompt"),
	},
	.cluster = CLUSTER_JOINED, .min_args = 1, .max_args = 1, .hint = NODE_HINT,
	.needs_terminal = true,
	.main = fence_node,
};

/* To confirm such fences asserts that the node has rebooted, and not that it is powered off. */
static bool are_storage_fenced(struct fence_list fences)
{
	for_each(fence, fences)
		if (fence->state != VCS_FENCE_STORAGE_FENCED)
			return false;
	return true;
}

static void warn_before_confirmation(struct vcsctl *ctl, uint32_t nodeid, struct fence_list fences)
{
	autofree struct log_list log = query_log(ctl, ctl->cluster, NULL);
	const struct log_entry *last = find_fence_outcome(log, fences.at);

	fprintf(stderr, "%s: %s is waiting to be fenced\n", ctl->cluster,
		node_label_with_id(ctl, ctl->cluster, nodeid));
	for_each(fence, fences) {
		if (fence->incarnation)
			fprintf(stderr, "  incarnation  %016" PRIx64 "\n", fence->incarnation);
		else
			fputs("  incarnation  all previous\n", stderr);
		fprintf(stderr, "  since        %s, %s ago\n",
			format_time_ns((time(NULL) * 1000 - fence->since_ms) * 1000000).text,
			format_age(fence->since_ms).text);
		fprintf(stderr, "  state        %s, attempts: %u\n",
			vcs_enum_name(VCS_A_FENCE_STATE, fence->state), fence->attempts);
		fprintf(stderr, "  reason       %s\n", fence->reason);
	}
	fprintf(stderr, "  last result  %s\n\n", last ? last->text : "none");
	fprintf(stderr, "The cluster will treat %s as fenced and recover its data.\n"
			"If the node is still running and can write, data will be LOST OR CORRUPTED.\n",
		label(ctl, nodeid));
	if (are_storage_fenced(fences))
		fputs("The node has been cut off from the shared disks. Make sure that it has\n"
		      "since been rebooted or powered off; vcsctl does not check this.\n", stderr);
	else
		fputs("Make sure that the node is powered off. As a precaution, vcsctl also\n"
		      "tries to power it off with its fence device.\n", stderr);
}

static int check_fences_are_unchanged(struct vcsctl *ctl, uint32_t nodeid, struct fence_list shown)
{
	autofree struct fence_list now = query_incomplete_fences(ctl, nodeid);
	bool same = now.nr == shown.nr;

	if (!now.nr)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   "not confirmed: %s no longer has a pending fence",
				   label(ctl, nodeid));
	for (size_t i = 0; same && i < now.nr; i++)
		same = now.at[i].incarnation == shown.at[i].incarnation;
	if (same)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "not confirmed: %s has restarted in the meantime, and now has a new pending fence. Make sure that the node is off, then run this command again",
			   label(ctl, nodeid));
}

static int fail_no_pending_fence(struct vcsctl *ctl, uint32_t nodeid)
{
	struct member_info member = query_member(ctl, ctl->cluster, nodeid);

	if (member.nodeid && member.state == VCS_NODE_SUSPECT &&
	    !query_is_quorate(ctl, ctl->cluster))
		return vcsctl_fail(VCSCTL_INQUORATE,
				   "%s: %s is not responding, but confirming its fence cannot restore quorum, because too few votes remain; "
				   QUORUM_REMEDY, ctl->cluster, label(ctl, nodeid));
	return vcsctl_fail(VCSCTL_UNKNOWN,
			   "%s: %s is %s and has no pending fence, so there is nothing to confirm; see \"vcsctl fence list\"",
			   ctl->cluster, label(ctl, nodeid),
			   member.nodeid ? "a member" : "not a member");
}

static int send_confirmation(struct vcsctl *ctl, uint32_t nodeid, const uint64_t *incarnation)
{
	begin_request(ctl, VCS_CMD_FENCE_CONFIRM, nodeid, incarnation);
	return vcsctl_send_request(ctl);
}

static int confirm_pending_fences(struct vcsctl *ctl, uint32_t nodeid)
{
	autofree struct fence_list fences = query_incomplete_fences(ctl, nodeid);
	int ret = VCSCTL_OK;

	if (!fences.nr)
		return fail_no_pending_fence(ctl, nodeid);
	if (!ctl->yes) {
		warn_before_confirmation(ctl, nodeid, fences);
		ret = prompt_for_node(ctl, nodeid, "confirm", "confirmed as fenced") ?:
		      check_fences_are_unchanged(ctl, nodeid, fences);
	}
	if (!are_storage_fenced(fences))
		ret = ret ?: override_verify_and_fence(ctl, ctl->cluster, &nodeid, 1);
	for_each(fence, fences)
		ret = ret ?: send_confirmation(ctl, nodeid, &fence->incarnation);
	if (ret || query_is_quorate(ctl, ctl->cluster))
		return ret ?: report_success(ctl, "", nodeid, " is confirmed as fenced");
	return report_success(ctl, "confirmation accepted for ", nodeid,
			      "; it takes effect when the cluster is quorate (within seconds in a two-node cluster)");
}

/* The cluster can then form without the node. */
static int confirm_while_joining(struct vcsctl *ctl, const char *reason, uint32_t nodeid)
{
	const char *name = label(ctl, nodeid);

	if (!ctl->yes)
		fprintf(stderr, "%s: this node is waiting for other nodes to form a cluster\n"
				"%s\n\n"
				"The cluster may form without %s, and recover that node's data.\n"
				"If %s is running, or starts before the cluster has formed, there may be\n"
				"TWO CLUSTERS, and all data may be LOST OR CORRUPTED.\n"
				"vcsctl will try to power off %s with its fence device, but YOU must make\n"
				"sure that the node is off, and stays off until the cluster has formed.\n"
				"If nodes were added to the cluster while this host was down, they must also be\n"
				"off, because this host does not know about them. To get the latest nodelist,\n"
				"copy /etc/vcs from the node that was shut down last.\n",
			ctl->cluster, reason, node_label_with_id(ctl, ctl->cluster, nodeid), name,
			name);
	return prompt_for_node(ctl, nodeid, "confirm", "marked as powered off") ?:
	       override_verify_and_fence(ctl, ctl->cluster, &nodeid, 1) ?:
	       send_confirmation(ctl, nodeid, NULL) ?:
	       report_success(ctl, "", nodeid,
			      " is marked as powered off; the cluster is no longer waiting for it");
}

static int fence_confirm(struct vcsctl *ctl)
{
	uint32_t nodeid;
	int ret = node_resolve(ctl, ctl->cluster, *ctl->args, &nodeid);

	if (ret)
		return ret;

	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, &(struct vcs_error){});
	DEFINE_NODELIST(nodelist);

	/* Before the first view, only the nodelist has the local node ID. */
	if (cluster_is_known(&cluster) && !cluster.local_node)
		nodelist_read(&nodelist, ctl->client, ctl->cluster);
	if (nodeid == (cluster.local_node ?: nodelist.self))
		return vcsctl_fail(VCSCTL_ERROR,
				   "refused: %s is the local host; specify the node that is powered off (see \"vcsctl node list\")",
				   label(ctl, nodeid));
	if (cluster.state == VCS_CLUSTER_JOINING)
		return confirm_while_joining(ctl, cluster.reason, nodeid);
	return confirm_pending_fences(ctl, nodeid);
}

const struct vcsctl_cmd cmd_fence_confirm = {
	.name = "fence confirm",
	.args = "[CLUSTER] NODE [--yes]",
	.summary = "manually confirm that a node is fenced",
	.about =
"NODE is a name, an address or a node ID.\n"
"\n"
"The cluster trusts the confirmation and recovers the node's data. Make sure that\n"
"the node is off: if it can still write to shared storage, DATA WILL BE LOST.\n"
"If the cluster has not formed yet, it stops waiting for the confirmed node.\n"
"\n"
"The command fails if the network or the shared disks show that the node is\n"
"running. Otherwise it tries to POWER OFF the node, and fails if power stays on.\n"
"If a fence device reports \"on\" and the missing nodes may have quorum, the\n"
"command fails and powers nothing off.\n"
"\n"
"The checks take about 5 s, plus the time that the fence agents need. If no fence\n"
"device reports \"off\", they usually take 35 s longer.\n"
"\n"
"For a storage-fenced node, you confirm that it has been rebooted or powered off.\n"
"The command then runs no checks, and does not power the node off.\n",
	.flags = { OPTION_YES("do not prompt; the safety checks still run") },
	.cluster = CLUSTER_JOINED, .min_args = 1, .max_args = 1, .hint = NODE_HINT,
	.needs_terminal = true,
	.main = fence_confirm,
};
