// SPDX-License-Identifier: GPL-2.0-only
/*
 * The prompts and messages of vcsctl, and its handling of the administrator's input. The kernel and
 * the terminal are simulated.
 */
#include <errno.h>
#include <fcntl.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>
#include "vcsctl/vcsctl.h"
#include "prompt_test.h"
#include "fake_kernel.h"
#include "test.h"

/* The cluster "alpha", seen from node 1. */
static struct {
	uint64_t member[4];	/* incarnation by nodeid; 0: none */
	uint64_t pending[4];	/* likewise, for pending fences */
	bool quorate;
	bool joining;		/* no view is ever installed */
	bool evicted;
	int stale_joins;		/* number of joins that will fail with -ESTALE */
	uint64_t grace_left_ms;		/* nonzero: the cluster is suspended */
	const char *other_clusters[3];	/* further clusters in the same state */
	const char *busy_cluster;	/* leaving this cluster fails with -EBUSY */
	int fence_err, join_err;
	const char *err_text;	/* extack text of these errors */
	const char *listener;	/* NULL: minigfs */
	bool fence_succeeded;
	bool storage_fenced;	/* the fences in @pending are storage fences that succeeded */
	bool rejoined;		/* the log ends with a new join */
	const char *unfence_text;	/* NULL: no method needs unfencing */
	enum vcs_unfence_state unfence_state;
	bool agent_unfence_pending;
	const char *waiting_for;	/* NULL: "quorum" */
	int64_t joined_s;		/* time of the join; 0: no longer in the log */
	uint32_t refused_node;		/* a node with a different nodelist, or 0 */
	uint32_t group_node;		/* a node that is in a group, or 0 */
} world;

/* Changes the cluster at the second dump of the fences or nodes. */
static void (*on_second_dump)(void);
static int nr_dumps;

/* Counts of the modifying requests, and the incarnation that they specified, or 0. */
static int fenced, confirmed, left, joins;
static uint64_t incarnation;
/* The clusters that were left, each followed by a space. */
static char left_names[64];
/* The output of the last command. */
static char output[4096];

static bool terminal;
static bool node_is_running;

/* The checks themselves need real hosts: see tests/cluster/test_overrides.py. */
int __wrap_override_verify_off(struct vcsctl *ctl, const char *cluster,
			       const uint32_t *nodeids, size_t nr)
{
	(void)ctl;
	(void)cluster;
	(void)nodeids;
	(void)nr;
	return node_is_running ? VCSCTL_ERROR : VCSCTL_OK;
}

int __wrap_override_verify_single_node(const char *cluster, uint32_t self)
{
	(void)cluster;
	(void)self;
	return VCSCTL_OK;
}

int __wrap_isatty(int fd)
{
	(void)fd;
	return terminal;
}

static void count_dump(void)
{
	if (++nr_dumps == 2 && on_second_dump)
		on_second_dump();
}

static struct nl_msg *new_reply(int cmd)
{
	struct nl_msg *msg = fake_msg(cmd, true);

	nla_put_string(msg, VCS_A_CLUSTER, "alpha");
	return msg;
}

static void push_cluster(const char *name)
{
	struct nl_msg *msg = fake_msg(VCS_CMD_GET_CLUSTER, true);
	uint32_t votes = 0, i;

	nla_put_string(msg, VCS_A_CLUSTER, name);
	for (i = 1; i < ARRAY_SIZE(world.member); i++)
		votes += !!world.member[i];
	if (world.stale_joins) {
		world.stale_joins--;
		nla_put_u32(msg, VCS_A_STATE, VCS_CLUSTER_LEFT);
		nla_put_s32(msg, VCS_A_ERROR, -ESTALE);
		nla_put_string(msg, VCS_A_REASON, "the cluster moved on");
		fake_push(msg);
		return;
	}
	nla_put_u32(msg, VCS_A_STATE, world.joining ? VCS_CLUSTER_JOINING :
		    world.evicted ? VCS_CLUSTER_EVICTED :
		    world.grace_left_ms ? VCS_CLUSTER_SUSPENDED :
					  VCS_CLUSTER_MEMBER);
	if (world.grace_left_ms)
		nla_put_u64(msg, VCS_A_GRACE_LEFT_MS, world.grace_left_ms);
	if (world.agent_unfence_pending)
		nla_put_flag(msg, VCS_A_AGENT_UNFENCE_PENDING);
	nla_put_u8(msg, VCS_A_QUORATE, world.quorate);
	nla_put_u32(msg, VCS_A_TOTAL_VOTES, votes);
	nla_put_u32(msg, VCS_A_EXPECTED_VOTES, 3);
	nla_put_u32(msg, VCS_A_QUORUM, 2);
	nla_put_u32(msg, VCS_A_NR_MEMBERS, votes);
	nla_put_u32(msg, VCS_A_LOCAL_NODE, 1);
	if (!world.quorate && (world.joining || world.evicted || world.grace_left_ms))
		nla_put_string(msg, VCS_A_REASON, "1 vote is heard of");
	nla_put_string(msg, VCS_A_QUORUM_REASON, world.quorate ? "" : "1 vote is heard of");
	nla_put_string(msg, VCS_A_WAITING_FOR, world.joining ? "view" :
		       world.waiting_for ?: world.quorate ? "" : "quorum");
	fake_push(msg);
}

/* Replies with the requested cluster, or with all clusters. */
static void push_clusters(void)
{
	struct nlattr *name = fake_sent_attr(VCS_A_CLUSTER);
	size_t i;

	if (name) {
		push_cluster(nla_get_string(name));
		return;
	}
	if (!world.member[1])
		return;
	push_cluster("alpha");
	for (i = 0; i < ARRAY_SIZE(world.other_clusters) && world.other_clusters[i]; i++)
		push_cluster(world.other_clusters[i]);
}

static void push_nodes(void)
{
	struct nl_msg *msg;
	uint32_t i;

	count_dump();
	for (i = 1; i < ARRAY_SIZE(world.member); i++) {
		if (!world.member[i])
			continue;
		msg = new_reply(VCS_CMD_GET_NODE);
		nla_put_u32(msg, VCS_A_NODEID, i);
		nla_put_u32(msg, VCS_A_VOTES, 1);
		nla_put_u64(msg, VCS_A_INCARNATION, world.member[i]);
		nla_put_u32(msg, VCS_A_NODE_STATE, VCS_NODE_MEMBER);
		fake_push(msg);
	}
}

static void push_fences(void)
{
	struct nl_msg *msg;
	uint32_t i;

	count_dump();
	for (i = 1; i < ARRAY_SIZE(world.pending); i++) {
		if (!world.pending[i])
			continue;
		msg = new_reply(VCS_CMD_GET_FENCE);
		nla_put_u32(msg, VCS_A_NODEID, i);
		nla_put_u64(msg, VCS_A_INCARNATION, world.pending[i]);
		nla_put_u32(msg, VCS_A_FENCE_STATE,
			    world.storage_fenced ? VCS_FENCE_STORAGE_FENCED : VCS_FENCE_PENDING);
		nla_put_u32(msg, VCS_A_ATTEMPTS, 4);
		nla_put_u64(msg, VCS_A_SINCE_MS, 125000);
		nla_put_string(msg, VCS_A_REASON, "it failed");
		fake_push(msg);
	}
}

static void push_fence_method(void)
{
	struct nl_msg *msg = new_reply(VCS_CMD_GET_FENCE_METHOD);

	nla_put_string(msg, VCS_A_METHOD, "reserve");
	nla_put_u32(msg, VCS_A_UNFENCE_STATE,
		    world.unfence_text ? world.unfence_state : VCS_UNFENCE_NONE);
	nla_put_string(msg, VCS_A_TEXT, world.unfence_text ?: "");
	fake_push(msg);
}

static void push_listener(void)
{
	struct nl_msg *msg = new_reply(VCS_CMD_GET_LISTENER);

	nla_put_string(msg, VCS_A_LISTENER, world.listener ?: "minigfs");
	nla_put_string(msg, VCS_A_WAITING_FOR, world.waiting_for ?: "quorum");
	nla_put_u64(msg, VCS_A_SINCE_MS, 125000);
	fake_push(msg);
}

static void push_group(void)
{
	struct nl_msg *msg;

	if (!world.group_node)
		return;
	msg = new_reply(VCS_CMD_GET_GROUP);
	nla_put_u32(msg, VCS_A_NODEID, world.group_node);
	fake_push(msg);
}

static void push_log_entry(uint32_t nodeid, uint32_t code, const char *text)
{
	struct nl_msg *msg = new_reply(VCS_CMD_GET_LOG);

	nla_put_u32(msg, VCS_A_NODEID, nodeid);
	nla_put_u32(msg, VCS_A_LOG_CODE, code);
	if (code == VCS_LOG_JOIN)
		nla_put_u64(msg, VCS_A_INCARNATION, world.member[1]);
	else if (nodeid == 3)
		nla_put_u64(msg, VCS_A_INCARNATION, 0xabc);
	nla_put_u64(msg, VCS_A_TIME_NS, world.joined_s * 1000000000);
	nla_put_string(msg, VCS_A_TEXT, text);
	fake_push(msg);
}

static void push_log(void)
{
	if (world.joined_s)
		push_log_entry(0, VCS_LOG_JOIN, "join through cman");
	if (world.fence_succeeded)
		push_log_entry(3, VCS_LOG_FENCE_SUCCESS, "any text");
	else
		push_log_entry(3, VCS_LOG_FENCE_FAILURE, "upcall: failed: no route to the PDU");
	push_log_entry(3, VCS_LOG_FENCE_ATTEMPT, "power it off, then run: vcsctl fence confirm");
	if (world.refused_node)
		push_log_entry(world.refused_node, VCS_LOG_REFUSED, "its table differs");
	if (world.rejoined)
		push_log_entry(0, VCS_LOG_JOIN, "joining with provider cman");
}

static uint64_t sent_incarnation(void)
{
	struct nlattr *attr = fake_sent_attr(VCS_A_INCARNATION);

	return attr ? nla_get_u64(attr) : 0;
}

static int handle_leave(void)
{
	const char *name = nla_get_string(fake_sent_attr(VCS_A_CLUSTER));

	if (world.busy_cluster && !strcmp(name, world.busy_cluster))
		return -EBUSY;
	left++;
	strcat(strcat(left_names, name), " ");
	return 0;
}

/* Queues the kernel's reply to the request that was just sent. */
static void on_sent(void)
{
	int err = 0;

	switch (fake_sent_cmd()) {
	case VCS_CMD_GET_CLUSTER:
		push_clusters();
		break;
	case VCS_CMD_GET_NODE:
		push_nodes();
		break;
	case VCS_CMD_GET_FENCE:
		push_fences();
		break;
	case VCS_CMD_GET_FENCE_METHOD:
		push_fence_method();
		break;
	case VCS_CMD_GET_LISTENER:
		push_listener();
		break;
	case VCS_CMD_GET_GROUP:
		push_group();
		break;
	case VCS_CMD_GET_LOG:
		push_log();
		break;
	case VCS_CMD_GET_NODELIST:
		err = -EOPNOTSUPP;
		break;
	case VCS_CMD_FENCE:
		fenced++;
		incarnation = sent_incarnation();
		err = world.fence_err;
		break;
	case VCS_CMD_FENCE_CONFIRM:
		confirmed++;
		incarnation = sent_incarnation();
		break;
	case VCS_CMD_UNFENCE_DONE:
		world.agent_unfence_pending = false;
		break;
	case VCS_CMD_JOIN:
		joins++;
		err = world.join_err;
		break;
	case VCS_CMD_LEAVE:
		err = handle_leave();
		break;
	default:
		fail();
	}
	fake_push_error(err, err ? world.err_text : NULL, 0);
}

/* Runs @cmd with @args and with @input on stdin. Returns the exit code. */
static int vcsctl(const struct vcsctl_cmd *cmd, const char *args, const char *input)
{
	FILE *in = tmpfile(), *out = tmpfile();
	struct vcsctl ctl = { .cmd = cmd };
	int old_out = dup(1), old_err = dup(2), code, argc = 0;
	char line[128], *argv[8] = { 0 }, *arg;
	size_t len;

	fenced = 0;
	confirmed = 0;
	incarnation = 0;
	left = 0;
	joins = 0;
	*left_names = '\0';
	nr_dumps = 0;
	snprintf(line, sizeof(line), "%s %s", __func__, args);
	for (arg = strtok(line, " "); arg; arg = strtok(NULL, " "))
		argv[argc++] = arg;
	fputs(input, in);
	rewind(in);
	stdin = in;
	fflush(stdout);
	dup2(fileno(out), 1);
	dup2(fileno(out), 2);
	optind = 0;
	code = cmd->run(&ctl, argc, argv);
	fflush(stdout);
	dup2(old_out, 1);
	dup2(old_err, 2);
	close(old_out);
	close(old_err);
	rewind(out);
	len = fread(output, 1, sizeof(output) - 1, out);
	output[len] = '\0';
	fclose(in);
	fclose(out);
	vcs_client_close(ctl.client);
	return code;
}

#define assert_output(_text) \
	do { \
		if (!strstr(output, _text)) \
			fail_msg("\"%s\" not found in: %s", _text, output); \
	} while (0)

static int setup(void **state)
{
	(void)state;
	memset(&world, 0, sizeof(world));
	world.member[1] = 0x11;
	world.member[2] = 0x12;
	world.quorate = true;
	on_second_dump = NULL;
	terminal = true;
	node_is_running = false;
	fake_reset();
	fake_set_responder(on_sent);
	return 0;
}

static void confirm_shows_the_pending_fence(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", " 3 \t\n"), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0xabc);
	assert_output("0000000000000abc");
	assert_output("2 min 5 s ago");
	assert_output("attempts: 4");
	assert_output("no route to the PDU");
	assert_output("LOST OR CORRUPTED");
	assert_output("alpha: node 3 is confirmed as fenced");
}

static void confirm_without_quorum_has_no_effect_yet(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3 -y", ""), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0xabc);
	assert_output("accepted for node 3; it takes effect when the cluster is quorate");
	assert_null(strstr(output, "is confirmed"));
}

static void confirm_requires_a_pending_fence(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 2", "2\n"), VCSCTL_UNKNOWN);
	assert_output("node 2 is a member and has no pending fence");
	assert_null(strstr(output, "Type the node ID"));
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 9", "9\n"), VCSCTL_UNKNOWN);
	assert_output("node 9 is not a member and has no pending fence");
	assert_int_equal(confirmed, 0);
}

static void confirm_lets_a_cluster_form(void **state)
{
	(void)state;
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "2\n"), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0);
	assert_output("The cluster may form without node 3");
	assert_output("LOST OR CORRUPTED");
	assert_output("alpha: node 3 is marked as powered off");
}

static void confirm_rejects_wrong_input(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "2\n"), VCSCTL_ERROR);
	assert_output("not confirmed: got \"2\", expected 3");
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", ""), VCSCTL_ERROR);
	assert_output("not confirmed: no input");
	assert_int_equal(confirmed, 0);
}

static void node_3_fails_again(void)
{
	world.pending[3] = 0xdef;
}

static void node_3_is_fenced(void)
{
	world.pending[3] = 0;
}

static void stale_prompt_confirms_nothing(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	on_second_dump = node_3_fails_again;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_ERROR);
	assert_output("another incarnation of node 3");
	on_second_dump = node_3_is_fenced;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_UNKNOWN);
	assert_output("not confirmed: node 3 no longer has a pending fence");
	assert_int_equal(confirmed, 0);
}

static void fence_prompts_for_node_id(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "2\n"), VCSCTL_OK);
	assert_int_equal(fenced, 1);
	assert_int_equal(incarnation, 0x12);
	assert_output("0000000000000012");
	assert_null(strstr(output, "QUORUM"));
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "y\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	assert_output("not fenced: got \"y\", expected 2");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2 --yes", ""), VCSCTL_OK);
	assert_int_equal(fenced, 1);
	assert_int_equal(incarnation, 0);
	assert_null(strstr(output, "Type the node ID"));
}

static void fence_lists_pending_fences(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_list, "alpha", ""), VCSCTL_OK);
	assert_output("ID  NAME  STATE");
	assert_output(" 3  -     pending  ");
}

static void fence_warns_of_quorum_loss(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "\n"), VCSCTL_ERROR);
	assert_output("QUORUM WILL BE LOST: votes remaining: 1, needed: 2");
}

static void node_2_rejoins(void)
{
	world.member[2] = 0x22;
}

static void fence_spares_another_incarnation(void **state)
{
	(void)state;
	on_second_dump = node_2_rejoins;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "2\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	assert_output("has rejoined as a new incarnation");
}

/* The node rejoins after vcsctl's last check, so the kernel refuses. */
static void fence_of_another_incarnation_is_refused(void **state)
{
	const char *error =
		"vcsctl: node 2: another incarnation of this node is the member; vcsctl node list";

	(void)state;
	world.fence_err = -ESTALE;
	world.err_text =
		"INCARNATION: another incarnation of this node is the member; GET_NODE lists it";
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2", "2\n"), VCSCTL_ERROR);
	assert_output(error);
}

static void fence_refuses_invalid_targets(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 3", "3\n"), VCSCTL_UNKNOWN);
	assert_output("node 3 is no longer a member, and its fence is already pending");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 9", "9\n"), VCSCTL_UNKNOWN);
	assert_output("is not a member");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 1", "1\n"), VCSCTL_ERROR);
	assert_output("node 1 is the local node");
	assert_int_equal(fenced, 0);

	world.fence_err = -EINVAL;
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 1 --yes", ""), VCSCTL_ERROR);
	assert_output("node 1 is the local node");
	assert_null(strstr(output, "Invalid argument"));
}

static void leave_prompts_on_quorum_loss(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", "no\n"), VCSCTL_ERROR);
	assert_int_equal(left, 0);
	assert_output("QUORUM WILL BE LOST: votes remaining: 1, needed: 2");
	assert_output("did not leave alpha");
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", "yes\n"), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait --yes", ""), VCSCTL_OK);
	assert_int_equal(left, 1);

	terminal = false;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_output("QUORUM WILL BE LOST");
}

static void leave_does_not_prompt_otherwise(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	/* The last member leaves. */
	world.member[2] = 0;
	world.member[3] = 0;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_null(strstr(output, "QUORUM"));
}

static void leave_reports_already_left(void **state)
{
	(void)state;
	world.stale_joins = 1;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "alpha", ""), VCSCTL_UNKNOWN);
	assert_output("alpha: this node has already left");
	assert_null(strstr(output, "QUORUM"));
	assert_int_equal(left, 0);
}

static int stop_unit(struct vcsctl *ctl, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return vcsctl_leave(ctl, "alpha");
}

/* Unmounts at the fourth dump of the nodes, since the leave itself makes one dump. */
static void node_2_unmounts(void)
{
	static int calls;

	nr_dumps = 0;
	if (++calls < 2)
		return;
	world.group_node = 0;
	world.busy_cluster = "alpha";
}

/* Node 2 could not unmount without quorum. */
static void unit_stop_waits_for_other_nodes(void **state)
{
	const struct vcsctl_cmd cmd = { .name = "stop", .run = stop_unit };

	(void)state;
	terminal = false;
	world.group_node = 2;
	on_second_dump = node_2_unmounts;
	assert_int_equal(vcsctl(&cmd, "", ""), VCSCTL_ERROR);
	assert_output("alpha: other nodes need this node's vote");
	/* The leave, which fails here, was attempted only after the unmount. */
	assert_int_equal(world.group_node, 0);
	assert_int_equal(left, 0);
}

static void leave_all_leaves_every_cluster(void **state)
{
	(void)state;
	terminal = false;
	world.other_clusters[0] = "beta";
	world.other_clusters[1] = "gamma";
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all --no-wait", ""), VCSCTL_OK);
	assert_string_equal(left_names, "alpha beta gamma ");
	assert_output("alpha: leaving\nbeta: leaving\ngamma: leaving\n");

	/* A busy cluster does not prevent leaving the other clusters. */
	world.busy_cluster = "beta";
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all --no-wait", ""), VCSCTL_ERROR);
	assert_string_equal(left_names, "alpha gamma ");

	world.member[1] = 0;
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all", ""), VCSCTL_OK);
	assert_int_equal(left, 0);
	assert_output("this node is not in any cluster");
	fake_family(0);
	assert_int_equal(vcsctl(&cmd_cluster_leave, "--all", ""), VCSCTL_OK);
	assert_output("this node is not in any cluster");
}

/* The configuration of a cluster in which this host is node 1, in a temporary directory. */
static char conf_dir[32], conf_path[48], key_path[48];

/* @other_clusters: additional sections */
static void write_conf(const char *others)
{
	char name[65];
	FILE *file;

	strcpy(conf_dir, "/tmp/prompt_test.XXXXXX");
	assert_non_null(mkdtemp(conf_dir));
	assert_int_equal(gethostname(name, sizeof(name)), 0);
	snprintf(conf_path, sizeof(conf_path), "%s/alpha.conf", conf_dir);
	snprintf(key_path, sizeof(key_path), "%s/alpha.key", conf_dir);
	file = fopen(conf_path, "w");
	fprintf(file, "[cluster]\ncolour = red\n[node 1]\nname = %s\naddress = 192.0.2.1\n%s",
		name, others);
	fclose(file);
}

static void write_key(void)
{
	FILE *file = fopen(key_path, "w");

	fputs("0123456789abcdef0123456789abcdef", file);
	fclose(file);
	chmod(key_path, 0600);
}

static void remove_conf(void)
{
	unlink(key_path);
	unlink(conf_path);
	rmdir(conf_dir);
}

/* vcs@.service decides by the exit status whether to retry. */
static void up_distinguishes_configuration_errors(void **state)
{
	char args[64];

	(void)state;
	write_conf("");
	snprintf(args, sizeof(args), "%s --no-wait", conf_path);
	assert_int_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_USAGE);
	write_key();

	world.join_err = -EINVAL;
	world.err_text = "OPTIONS: \"colour=red\": no such option";
	assert_int_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_USAGE);
	assert_output("alpha.conf:2: ");
	world.err_text = "the provider is busy";
	assert_int_equal(vcsctl(&cmd_cluster_up, args, ""), VCSCTL_ERROR);
	remove_conf();
}

/* The simulated network path to the node with the highest ID, which is usually node 2. */
static struct icmp_probe node_2;
static int path_mtu;

int __wrap_icmp_probe_nodes(const struct conf *conf, struct icmp_probe *nodes)
{
	struct icmp_probe *last = &nodes[conf->nr_nodes - 1];

	if (conf->nr_nodes < 2)
		return 0;
	assert_int_equal(nodes[0].size, 0);
	last->replied = node_2.replied && last->size && last->size <= path_mtu;
	last->clock_offset_ms = node_2.clock_offset_ms;
	return 0;
}

/* Resolves "alpha" to the test's configuration file. */
void __real_conf_locate(struct conf *conf, const char *name);
void __wrap_conf_locate(struct conf *conf, const char *name)
{
	__real_conf_locate(conf, name && *conf_path && !strcmp(name, "alpha") ?
			   conf_path : name);
}

static void confirm_is_refused_for_a_running_node(void **state)
{
	(void)state;
	node_is_running = true;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3", "3\n"), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3 --yes", ""), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 3 --yes", ""), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
}

#define NAMED_NODES \
	"[node 2]\nname = db.example.org\naddress = 192.0.2.2\n" \
	"[node 3]\nname = web.example.org\naddress = 2001:db8::3\n" \
	"[node 4]\nname = web.example.com\naddress = 192.0.2.4\n" \
	"[node 5]\nname = 6\naddress = 192.0.2.4\nport = 5441\n"

static void node_is_a_name_or_address_or_id(void **state)
{
	static const char *const args[] = {
		"alpha 2", "alpha db", "alpha DB.example.org", "alpha 192.0.2.2",
	};

	(void)state;
	write_conf(NAMED_NODES);
	for (size_t i = 0; i < ARRAY_SIZE(args); i++) {
		assert_int_equal(vcsctl(&cmd_fence_node, args[i], i % 2 ? "2\n" : "db\n"),
				 VCSCTL_OK);
		assert_int_equal(incarnation, 0x12);
		assert_output("alpha: db.example.org (ID 2) is a member");
		assert_output("requested fencing of db.example.org;");
	}
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha db", "web\n"), VCSCTL_ERROR);
	assert_output("not fenced: got \"web\", expected db.example.org or 2");
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha db", "\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_fence_confirm, "alpha 2001:DB8:0::3", "3\n"), VCSCTL_OK);
	assert_output("alpha: web.example.org is marked as powered off");
	remove_conf();
}

static void unknown_or_ambiguous_node_is_not_fenced(void **state)
{
	static const struct {
		const char *args, *error;
		int code;
	} cases[] = {
		{ "alpha web -y", "could mean ID 3 or ID 4", VCSCTL_USAGE },
		{ "alpha 192.0.2.4 -y", "could mean ID 4 or ID 5", VCSCTL_USAGE },
		{ "alpha 6 -y", "could mean ID 6 or ID 5", VCSCTL_USAGE },
		{ "alpha d -y", "alpha has no node \"d\"", VCSCTL_UNKNOWN },
		{ "alpha db.example.com -y", "has no node", VCSCTL_UNKNOWN },
		{ "alpha 192.0.2.9 -y", "has no node", VCSCTL_UNKNOWN },
		{ "alpha 0 -y", "has no node", VCSCTL_UNKNOWN },
	};

	(void)state;
	write_conf(NAMED_NODES);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		assert_int_equal(vcsctl(&cmd_fence_node, cases[i].args, ""), cases[i].code);
		assert_output(cases[i].error);
		assert_int_equal(fenced, 0);
	}
	remove_conf();
}

static const char mtu_error[] =
	"FAIL  node 2    127.0.0.2 is reachable, but not with packets of the local MTU, 65535";

static void check_probes_other_nodes(void **state)
{
	(void)state;
	write_conf("[node 2]\naddress = 127.0.0.2\n");
	write_key();
	node_2 = (struct icmp_probe){ .replied = true, .clock_offset_ms = 3600000 };
	path_mtu = 65535;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("OK    node 2    127.0.0.2 is reachable, MTU 65535");
	assert_output("FAIL  clock     the clock of node 2 is 1 h 0 min ahead of the local clock");
	assert_output("the local clock; synchronize both with chrony");
	node_2.clock_offset_ms = -1999;
	path_mtu = 1500;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output(mtu_error);
	assert_null(strstr(output, "clock of node 2"));
	node_2.replied = false;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("WARN  node 2    127.0.0.2 does not respond to ping");
	/* The network works, but node 2 sends no heartbeats. */
	node_2.replied = true;
	path_mtu = 65535;
	world.member[2] = 0;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("no heartbeats received; run \"systemctl start vcs@alpha\" on that node\n");
	/* A reason in the cluster log takes precedence. */
	world.refused_node = 2;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("is not a member: its table differs (");
	assert_null(strstr(output, "systemctl start"));
	remove_conf();
}

static void check_rates_unfencing_by_its_state(void **state)
{
	static const char *const lines[] = {
		[VCS_UNFENCE_PENDING] = "FAIL  fencing   reserve: not unfenced: any text",
		[VCS_UNFENCE_COMPLETE] = "OK    fencing   reserve: unfenced: any text",
		[VCS_UNFENCE_DEGRADED] = "WARN  fencing   reserve: unfenced: any text",
		[VCS_UNFENCE_NO_STORAGE] = "FAIL  fencing   reserve: unfenced: any text",
	};

	(void)state;
	write_conf("");
	world.unfence_text = "any text";
	for (size_t i = 0; i < ARRAY_SIZE(lines); i++) {
		world.unfence_state = i;
		vcsctl(&cmd_check, conf_path, "");
		assert_output(lines[i]);
	}
	world.agent_unfence_pending = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("FAIL  fencing   agent: not unfenced");
	remove_conf();
}

static void check_detects_running_fenced_node(void **state)
{
	(void)state;
	write_conf("[node 3]\naddress = 127.0.0.2\n");
	node_2.replied = true;
	path_mtu = 65535;
	world.pending[3] = 0xabc;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "ANOTHER HOST"));
	assert_output("PDU; the node is still running; if fencing keeps failing");
	assert_null(strstr(output, "then run \"vcsctl fence confirm"));
	world.quorate = false;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("correct the problems reported below for node 3");
	assert_null(strstr(output, "node remove"));
	world.fence_succeeded = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("ANOTHER HOST");
	/* The success belongs to the fence of an earlier incarnation. */
	world.pending[3] = 0xabd;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "ANOTHER HOST"));
	remove_conf();
}

static void storage_fence_does_not_block_recovery(void **state)
{
	(void)state;
	write_conf("");
	world.pending[3] = 0xabc;
	world.storage_fenced = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("WARN  node 3    is storage-fenced");
	assert_null(strstr(output, "recovery is blocked"));
	remove_conf();
}

static bool reported_as_modified(time_t changed_s)
{
	const struct timespec times[2] = { { changed_s, 0 }, { changed_s, 0 } };

	assert_int_equal(utimensat(AT_FDCWD, conf_path, times, 0), 0);
	vcsctl(&cmd_check, conf_path, "");
	return strstr(output, "alpha.conf was modified");
}

static void check_reports_cluster_state(void **state)
{
	const char *remedy =
		"make sure that the node is powered off, then run \"vcsctl fence confirm alpha 3\"";

	(void)state;
	write_conf("");
	write_key();
	vcsctl(&cmd_check, conf_path, "");
	assert_output("WARN  state     member, quorate, but one more failure loses quorum");
	assert_null(strstr(output, "FAIL  node 3"));

	world.joined_s = time(NULL) + 60;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "was modified"));
	world.joined_s = time(NULL) - 60;
	vcsctl(&cmd_check, conf_path, "");
	assert_output("alpha.conf was modified after this node joined");
	/* The clock is behind now, or was behind at the time of the join. */
	assert_false(reported_as_modified(time(NULL) + 3600));
	world.joined_s = 1000;
	assert_false(reported_as_modified(2000));
	world.joined_s = 0;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  node 3    recovery is blocked by a fence pending for 2 min");
	assert_output("PDU; make sure that");
	assert_output(remedy);
	assert_output("can take a minute");
	assert_null(strstr(output, "then run: "));
	world.pending[3] = 0;
	world.waiting_for = "stop:2";
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  minigfs   waiting for stop:2, for 2 min 5 s; recovery cannot start");
	assert_output("; run \"vcsctl status\" on node 2");
	world.waiting_for = "deadlock:2";
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("waiting for deadlock:2, for 2 min 5 s; node 2 cannot replay a journal");
	world.waiting_for = NULL;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  state     NOT quorate, filesystems are blocked: 1 vote is heard of;");
	assert_output("if they are permanently lost, see \"vcsctl node remove -h\"");
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_output("FAIL  state     joining: 1 vote is heard of");
	remove_conf();
}

/* The old vcs-dlmd keeps running, which the state of the unit does not show. */
static void check_detects_pending_dlmd_restart(void **state)
{
	char systemctl[64], *path = strdup(getenv("PATH"));
	FILE *file;

	(void)state;
	write_conf("");
	write_key();
	snprintf(systemctl, sizeof(systemctl), "%s/systemctl", conf_dir);
	file = fopen(systemctl, "w");
	fputs("#!/bin/sh\necho activating\n", file);
	fclose(file);
	chmod(systemctl, 0700);
	setenv("PATH", conf_dir, 1);
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(output, "vcs-dlmd"));
	world.listener = "dlm:data";
	vcsctl(&cmd_check, conf_path, "");
	assert_output("WARN  GFS2      vcs-dlmd@alpha was stopped while");
	setenv("PATH", path, 1);
	free(path);
	unlink(systemctl);
	remove_conf();
}

static void join_timeout_lists_likely_causes(void **state)
{
	(void)state;
	world.joining = true;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 1", ""), VCSCTL_TIMEOUT);
	assert_output("waiting for view");
	assert_output("the key differs");
	assert_output("the same node ID");
	assert_output("firewall");
	assert_output("vcsctl log alpha");
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha -p other --wait 1", ""), VCSCTL_TIMEOUT);
	assert_null(strstr(output, "firewall"));
	assert_output("vcsctl log alpha");
}

static void refusal_of_an_earlier_join_is_ignored(void **state)
{
	(void)state;
	world.joining = true;
	world.quorate = false;
	world.refused_node = 3;
	world.rejoined = true;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 1", ""), VCSCTL_TIMEOUT);
	assert_output("Likely causes");
}

/* Otherwise the next command of a script would run on an inquorate node. */
static void join_waits_for_quorum(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 5", ""), VCSCTL_OK);
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 1", ""), VCSCTL_TIMEOUT);
	assert_output("waiting for quorum");
}

/* The cluster lost quorum while it admitted this node, which is a transient condition. */
static void stale_join_is_retried(void **state)
{
	(void)state;
	world.stale_joins = 1;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 9", ""), VCSCTL_OK);
	assert_int_equal(joins, 2);
	world.stale_joins = 99;
	assert_int_equal(vcsctl(&cmd_cluster_join, "alpha --wait 9", ""), VCSCTL_ERROR);
	assert_int_equal(joins, 3);
	assert_output("changed during each of 3 attempts");
}

static void errors_name_the_argument(void **state)
{
	(void)state;
	world.fence_err = -ENOTCONN;
	world.err_text = "CLUSTER: this node is not a member; ask on one that is";
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2 --yes", ""), VCSCTL_ERROR);
	assert_output("vcsctl: cluster alpha: this node is not a member; ask");
	world.err_text = "NODEID: not now";
	assert_int_equal(vcsctl(&cmd_fence_node, "alpha 2 --yes", ""), VCSCTL_ERROR);
	assert_output("vcsctl: node 2: not now");
}

static void status_shows_wait_cause_and_duration(void **state)
{
	(void)state;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_INQUORATE);
	assert_output("quorum       not reached: 1 vote is heard of");
	assert_output("waiting for  quorum, for 2 min 5 s");
	world.quorate = true;
	world.waiting_for = "tcp:2";
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_output("waiting for  tcp:2, for 2 min 5 s; node 2 does not respond");
	world.waiting_for = "journals";
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_output("waiting for  journals, for 2 min 5 s; GFS2 is checking");
	assert_output("next step    wait; if all remaining nodes have GFS2");
}

/* The kernel still reports the last view that included this node. */
static void nodes_shows_no_view_after_eviction(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_node_list, "alpha", ""), VCSCTL_OK);
	assert_output("this node");
	world.evicted = true;
	assert_int_equal(vcsctl(&cmd_node_list, "alpha", ""), VCSCTL_OK);
	assert_output("alpha has no current view (state: evicted)");
}

static void status_shows_remaining_grace_period(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_null(strstr(output, "grace"));
	world.grace_left_ms = 7300;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_INQUORATE);
	assert_output("alpha: suspended\n");
	assert_output("grace        7 s left until services that need quorum are stopped");
}

static void log_filters_by_node(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 9", ""), VCSCTL_UNKNOWN);
	assert_output("unknown node 9");
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 2", ""), VCSCTL_OK);
	assert_output("no log entries for node ");
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 3", ""), VCSCTL_OK);
	assert_output("no route to the PDU");
}

const char *__wrap_next_kernel_without_modules(void)
{
	return "99";
}

static void drain_prompts_if_next_kernel_lacks_modules(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_node_drain, "alpha", "no\n"), VCSCTL_ERROR);
	assert_output("CANNOT REJOIN after a reboot: module vcs is not installed for kernel 99");
	assert_output("drain cancelled");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(confirm_shows_the_pending_fence, setup),
		cmocka_unit_test_setup(confirm_without_quorum_has_no_effect_yet, setup),
		cmocka_unit_test_setup(confirm_requires_a_pending_fence, setup),
		cmocka_unit_test_setup(confirm_lets_a_cluster_form, setup),
		cmocka_unit_test_setup(confirm_rejects_wrong_input, setup),
		cmocka_unit_test_setup(stale_prompt_confirms_nothing, setup),
		cmocka_unit_test_setup(fence_prompts_for_node_id, setup),
		cmocka_unit_test_setup(node_is_a_name_or_address_or_id, setup),
		cmocka_unit_test_setup(unknown_or_ambiguous_node_is_not_fenced, setup),
		cmocka_unit_test_setup(fence_lists_pending_fences, setup),
		cmocka_unit_test_setup(fence_warns_of_quorum_loss, setup),
		cmocka_unit_test_setup(fence_spares_another_incarnation, setup),
		cmocka_unit_test_setup(fence_of_another_incarnation_is_refused, setup),
		cmocka_unit_test_setup(fence_refuses_invalid_targets, setup),
		cmocka_unit_test_setup(leave_prompts_on_quorum_loss, setup),
		cmocka_unit_test_setup(leave_does_not_prompt_otherwise, setup),
		cmocka_unit_test_setup(leave_reports_already_left, setup),
		cmocka_unit_test_setup(unit_stop_waits_for_other_nodes, setup),
		cmocka_unit_test_setup(leave_all_leaves_every_cluster, setup),
		cmocka_unit_test_setup(up_distinguishes_configuration_errors, setup),
		cmocka_unit_test_setup(check_reports_cluster_state, setup),
		cmocka_unit_test_setup(confirm_is_refused_for_a_running_node, setup),
		cmocka_unit_test_setup(check_probes_other_nodes, setup),
		cmocka_unit_test_setup(check_rates_unfencing_by_its_state, setup),
		cmocka_unit_test_setup(check_detects_running_fenced_node, setup),
		cmocka_unit_test_setup(check_detects_pending_dlmd_restart, setup),
		cmocka_unit_test_setup(join_timeout_lists_likely_causes, setup),
		cmocka_unit_test_setup(storage_fence_does_not_block_recovery, setup),
		cmocka_unit_test_setup(refusal_of_an_earlier_join_is_ignored, setup),
		cmocka_unit_test_setup(join_waits_for_quorum, setup),
		cmocka_unit_test_setup(stale_join_is_retried, setup),
		cmocka_unit_test_setup(errors_name_the_argument, setup),
		cmocka_unit_test_setup(log_filters_by_node, setup),
		cmocka_unit_test_setup(status_shows_wait_cause_and_duration, setup),
		cmocka_unit_test_setup(nodes_shows_no_view_after_eviction, setup),
		cmocka_unit_test_setup(status_shows_remaining_grace_period, setup),
		cmocka_unit_test_setup(drain_prompts_if_next_kernel_lacks_modules, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
