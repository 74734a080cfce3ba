// SPDX-License-Identifier: GPL-2.0-only
/*
 * What vcsctl asks an administrator, and does with the answer. The kernel, the
 * terminal and who sits at it are the test's.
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
	uint64_t pending[4];	/* of a fence */
	bool quorate;
	bool joining;		/* and no view comes */
	bool evicted;
	int moves_on;		/* so many joins come to nothing by that */
	uint64_t grace_left_ms;	/* its provider is lost */
	const char *others[3];	/* more clusters, each like it */
	const char *held;	/* the cluster that cannot be left */
	int fence_err, join_err;
	const char *options;	/* with it */
	const char *listener;	/* NULL: minigfs */
	bool fence_succeeded;
	const char *unfence_text;	/* NULL: no method needs unfencing */
	enum vcs_unfence_state unfence_state;
	bool agent_unfence_pending;
	const char *waits;	/* what a listener waits for; NULL: quorum */
	int64_t joined_s;	/* seconds of the epoch; 0: the log has forgotten it */
	uint32_t refused;	/* a node whose table differs; 0: none */
	uint32_t user;		/* a node that takes part in a group; 0: none */
} world;

/* What becomes of it with the second look at fences or nodes. */
static void (*meanwhile)(void);
static int looks;

/* Commands that change something, and which incarnation they name; 0: none. */
static int fenced, confirmed, left, joins;
static uint64_t incarnation;
/* The clusters that were left, each with a blank behind it. */
static char left_names[64];
/* What the last command has printed. */
static char said[4096];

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

int __wrap_override_verify_alone(const char *cluster)
{
	(void)cluster;
	return VCSCTL_OK;
}

int __wrap_isatty(int fd)
{
	(void)fd;
	return terminal;
}

static void look(void)
{
	if (++looks == 2 && meanwhile)
		meanwhile();
}

static struct nl_msg *begin(int cmd)
{
	struct nl_msg *msg = fake_msg(cmd, true);

	nla_put_string(msg, VCS_A_CLUSTER, "alpha");
	return msg;
}

static void tell_cluster(const char *name)
{
	struct nl_msg *msg = fake_msg(VCS_CMD_GET_CLUSTER, true);
	uint32_t votes = 0, i;

	nla_put_string(msg, VCS_A_CLUSTER, name);
	for (i = 1; i < ARRAY_SIZE(world.member); i++)
		votes += !!world.member[i];
	if (world.moves_on) {
		world.moves_on--;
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
	nla_put_u32(msg, VCS_A_VOTES, votes);
	nla_put_u32(msg, VCS_A_EXPECTED_VOTES, 3);
	nla_put_u32(msg, VCS_A_QUORUM, 2);
	nla_put_u32(msg, VCS_A_NR_MEMBERS, votes);
	nla_put_u32(msg, VCS_A_LOCAL_NODE, 1);
	nla_put_string(msg, VCS_A_REASON,
		       world.quorate ? "" : "1 vote is heard of");
	nla_put_string(msg, VCS_A_WAITING_FOR, world.joining ? "view" :
		       world.waits ?: world.quorate ? "" : "quorum");
	fake_push(msg);
}

/* One by its name, or all. */
static void tell_clusters(void)
{
	struct nlattr *name = fake_sent_attr(VCS_A_CLUSTER);
	size_t i;

	if (name) {
		tell_cluster(nla_get_string(name));
		return;
	}
	if (!world.member[1])
		return;
	tell_cluster("alpha");
	for (i = 0; i < ARRAY_SIZE(world.others) && world.others[i]; i++)
		tell_cluster(world.others[i]);
}

static void tell_nodes(void)
{
	struct nl_msg *msg;
	uint32_t i;

	look();
	for (i = 1; i < ARRAY_SIZE(world.member); i++) {
		if (!world.member[i])
			continue;
		msg = begin(VCS_CMD_GET_NODE);
		nla_put_u32(msg, VCS_A_NODEID, i);
		nla_put_u32(msg, VCS_A_VOTES, 1);
		nla_put_u64(msg, VCS_A_INCARNATION, world.member[i]);
		nla_put_u32(msg, VCS_A_NODE_STATE, VCS_NODE_MEMBER);
		fake_push(msg);
	}
}

static void tell_fences(void)
{
	struct nl_msg *msg;
	uint32_t i;

	look();
	for (i = 1; i < ARRAY_SIZE(world.pending); i++) {
		if (!world.pending[i])
			continue;
		msg = begin(VCS_CMD_GET_FENCE);
		nla_put_u32(msg, VCS_A_NODEID, i);
		nla_put_u64(msg, VCS_A_INCARNATION, world.pending[i]);
		nla_put_u32(msg, VCS_A_FENCE_STATE, VCS_FENCE_PENDING);
		nla_put_u32(msg, VCS_A_ATTEMPTS, 4);
		nla_put_u64(msg, VCS_A_SINCE_MS, 125000);
		nla_put_string(msg, VCS_A_REASON, "it failed");
		fake_push(msg);
	}
}

static void push_fence_method(void)
{
	struct nl_msg *msg = begin(VCS_CMD_GET_FENCE_METHOD);

	nla_put_string(msg, VCS_A_METHOD, "reserve");
	nla_put_u32(msg, VCS_A_UNFENCE_STATE,
		    world.unfence_text ? world.unfence_state : VCS_UNFENCE_NONE);
	nla_put_string(msg, VCS_A_TEXT, world.unfence_text ?: "");
	fake_push(msg);
}

static void tell_listener(void)
{
	struct nl_msg *msg = begin(VCS_CMD_GET_LISTENER);

	nla_put_string(msg, VCS_A_LISTENER, world.listener ?: "minigfs");
	nla_put_string(msg, VCS_A_WAITING_FOR, world.waits ?: "quorum");
	nla_put_u64(msg, VCS_A_SINCE_MS, 125000);
	fake_push(msg);
}

static void tell_group(void)
{
	struct nl_msg *msg;

	if (!world.user)
		return;
	msg = begin(VCS_CMD_GET_GROUP);
	nla_put_u32(msg, VCS_A_NODEID, world.user);
	fake_push(msg);
}

static void tell_line(uint32_t nodeid, uint32_t code, const char *text)
{
	struct nl_msg *msg = begin(VCS_CMD_GET_LOG);

	nla_put_u32(msg, VCS_A_NODEID, nodeid);
	nla_put_u32(msg, VCS_A_LOG_CODE, code);
	nla_put_u64(msg, VCS_A_TIME_NS, world.joined_s * 1000000000);
	nla_put_string(msg, VCS_A_TEXT, text);
	fake_push(msg);
}

static void tell_log(void)
{
	if (world.joined_s)
		tell_line(0, VCS_LOG_JOIN, "join through cman");
	if (world.fence_succeeded)
		tell_line(3, VCS_LOG_FENCE_SUCCESS, "any text");
	else
		tell_line(3, VCS_LOG_FENCE_ATTEMPT, "upcall: failed: no route to the PDU");
	if (world.refused)
		tell_line(world.refused, VCS_LOG_REFUSED, "its table differs");
}

static uint64_t named_incarnation(void)
{
	struct nlattr *attr = fake_sent_attr(VCS_A_INCARNATION);

	return attr ? nla_get_u64(attr) : 0;
}

static int leave(void)
{
	const char *name = nla_get_string(fake_sent_attr(VCS_A_CLUSTER));

	if (world.held && !strcmp(name, world.held))
		return -EBUSY;
	left++;
	strcat(strcat(left_names, name), " ");
	return 0;
}

/* What the kernel answers to the message that was just sent. */
static void on_sent(void)
{
	int err = 0;

	switch (fake_sent_cmd()) {
	case VCS_CMD_GET_CLUSTER:
		tell_clusters();
		break;
	case VCS_CMD_GET_NODE:
		tell_nodes();
		break;
	case VCS_CMD_GET_FENCE:
		tell_fences();
		break;
	case VCS_CMD_GET_FENCE_METHOD:
		push_fence_method();
		break;
	case VCS_CMD_GET_LISTENER:
		tell_listener();
		break;
	case VCS_CMD_GET_GROUP:
		tell_group();
		break;
	case VCS_CMD_GET_LOG:
		tell_log();
		break;
	case VCS_CMD_GET_NODELIST:
		err = -EOPNOTSUPP;
		break;
	case VCS_CMD_FENCE:
		fenced++;
		incarnation = named_incarnation();
		err = world.fence_err;
		break;
	case VCS_CMD_FENCE_CONFIRM:
		confirmed++;
		incarnation = named_incarnation();
		break;
	case VCS_CMD_UNFENCE_DONE:
		world.agent_unfence_pending = false;
		break;
	case VCS_CMD_JOIN:
		joins++;
		err = world.join_err;
		break;
	case VCS_CMD_LEAVE:
		err = leave();
		break;
	default:
		fail();
	}
	fake_push_error(err, err ? world.options : NULL, 0);
}

/* Runs "vcsctl @options" with @typed to read; returns the exit code. */
static int vcsctl(const struct vcsctl_cmd *cmd, const char *words,
		  const char *typed)
{
	FILE *in = tmpfile(), *out = tmpfile();
	struct vcsctl ctl = { .cmd = cmd };
	int old_out = dup(1), old_err = dup(2), code, argc = 0;
	char line[128], *argv[8] = { 0 }, *word;
	size_t len;

	fenced = 0;
	confirmed = 0;
	incarnation = 0;
	left = 0;
	joins = 0;
	*left_names = '\0';
	looks = 0;
	snprintf(line, sizeof(line), "%s %s", cmd->name, words);
	for (word = strtok(line, " "); word; word = strtok(NULL, " "))
		argv[argc++] = word;
	fputs(typed, in);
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
	len = fread(said, 1, sizeof(said) - 1, out);
	said[len] = '\0';
	fclose(in);
	fclose(out);
	vcs_client_close(ctl.client);
	return code;
}

#define assert_said(_text) \
	do { \
		if (!strstr(said, _text)) \
			fail_msg("not said: \"%s\" in: %s", _text, said); \
	} while (0)

static int setup(void **state)
{
	(void)state;
	memset(&world, 0, sizeof(world));
	world.member[1] = 0x11;
	world.member[2] = 0x12;
	world.quorate = true;
	meanwhile = NULL;
	terminal = true;
	node_is_running = false;
	fake_reset();
	fake_set_responder(on_sent);
	return 0;
}

static void confirm_shows_what_it_is_about(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", " 3 \t\n"), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0xabc);
	assert_said("0000000000000abc");
	assert_said("2 min 5 s ago");
	assert_said("attempts: 4");
	assert_said("no route to the PDU");
	assert_said("LOST OR CORRUPTED");
	assert_said("alpha: node 3 is confirmed as fenced");
}

static void confirm_without_quorum_has_no_effect_yet(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3 -y", ""), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0xabc);
	assert_said("accepted for node 3; it takes effect when the cluster is quorate");
	assert_null(strstr(said, "is confirmed"));
}

static void confirm_asks_only_about_what_is_pending(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 2", "2\n"),
			 VCSCTL_UNKNOWN);
	assert_said("node 2 is a member and has no pending fence");
	assert_null(strstr(said, "Type the node ID"));
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 9", "9\n"),
			 VCSCTL_UNKNOWN);
	assert_said("node 9 is not a member and has no pending fence");
	assert_int_equal(confirmed, 0);
}

static void confirm_lets_a_cluster_form(void **state)
{
	(void)state;
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", "2\n"), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", "3\n"), VCSCTL_OK);
	assert_int_equal(confirmed, 1);
	assert_int_equal(incarnation, 0);
	assert_said("The cluster may form without node 3");
	assert_said("LOST OR CORRUPTED");
	assert_said("alpha: node 3 is marked as powered off");
}

static void confirm_says_why_not(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", "2\n"), VCSCTL_ERROR);
	assert_said("not confirmed: got \"2\", expected 3");
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", ""), VCSCTL_ERROR);
	assert_said("not confirmed: no input");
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

static void an_old_prompt_confirms_nothing_new(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	meanwhile = node_3_fails_again;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", "3\n"), VCSCTL_ERROR);
	assert_said("another incarnation of node 3");
	meanwhile = node_3_is_fenced;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", "3\n"),
			 VCSCTL_UNKNOWN);
	assert_said("not confirmed: node 3 no longer has a pending fence");
	assert_int_equal(confirmed, 0);
}

static void fence_asks(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2", "2\n"), VCSCTL_OK);
	assert_int_equal(fenced, 1);
	assert_int_equal(incarnation, 0x12);
	assert_said("0000000000000012");
	assert_null(strstr(said, "QUORUM"));
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2", "y\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	assert_said("not fenced: got \"y\", expected 2");
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2 --yes", ""), VCSCTL_OK);
	assert_int_equal(fenced, 1);
	assert_int_equal(incarnation, 0);
	assert_null(strstr(said, "Type the node ID"));
}

static void fence_lists(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence, "-l alpha", ""), VCSCTL_OK);
	assert_said("NODE  INCARNATION       STATE");
	assert_said("   3  0000000000000abc  ");
}

static void fence_says_that_quorum_would_be_lost(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2", "\n"), VCSCTL_ERROR);
	assert_said("QUORUM WILL BE LOST: votes remaining: 1, needed: 2");
}

static void node_2_comes_back(void)
{
	world.member[2] = 0x22;
}

static void fence_spares_another_incarnation(void **state)
{
	(void)state;
	meanwhile = node_2_comes_back;
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2", "2\n"), VCSCTL_ERROR);
	assert_int_equal(fenced, 0);
	assert_said("has rejoined as a new incarnation");
}

/* After the last look, too. */
static void fence_of_another_incarnation_is_refused(void **state)
{
	(void)state;
	world.fence_err = -ESTALE;
	world.options =
		"INCARNATION: another incarnation of this node is the member; GET_NODE lists it";
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2", "2\n"), VCSCTL_ERROR);
	assert_said("vcsctl: node 2: another incarnation of this node is the member; vcsctl nodes");
}

static void fence_of_what_cannot_be_fenced(void **state)
{
	(void)state;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_fence, "alpha 3", "3\n"), VCSCTL_UNKNOWN);
	assert_said("node 3 is no longer a member, and its fence is already pending");
	assert_int_equal(vcsctl(&cmd_fence, "alpha 9", "9\n"), VCSCTL_UNKNOWN);
	assert_said("is not a member");
	assert_int_equal(vcsctl(&cmd_fence, "alpha 1", "1\n"), VCSCTL_ERROR);
	assert_said("node 1 is the local node");
	assert_int_equal(fenced, 0);

	world.fence_err = -EINVAL;
	assert_int_equal(vcsctl(&cmd_fence, "alpha 1 --yes", ""), VCSCTL_ERROR);
	assert_said("node 1 is the local node");
	assert_null(strstr(said, "Invalid argument"));
}

static void leave_asks_when_quorum_is_lost(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_leave, "alpha --no-wait", "no\n"),
			 VCSCTL_ERROR);
	assert_int_equal(left, 0);
	assert_said("QUORUM WILL BE LOST: votes remaining: 1, needed: 2");
	assert_said("did not leave alpha");
	assert_int_equal(vcsctl(&cmd_leave, "alpha --no-wait", "yes\n"),
			 VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_int_equal(vcsctl(&cmd_leave, "alpha --no-wait --yes", ""),
			 VCSCTL_OK);
	assert_int_equal(left, 1);

	terminal = false;
	assert_int_equal(vcsctl(&cmd_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_said("QUORUM WILL BE LOST");
}

static void leave_asks_for_nothing_else(void **state)
{
	(void)state;
	world.member[3] = 0x13;
	assert_int_equal(vcsctl(&cmd_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	/* The last one. */
	world.member[2] = 0;
	world.member[3] = 0;
	assert_int_equal(vcsctl(&cmd_leave, "alpha --no-wait", ""), VCSCTL_OK);
	assert_int_equal(left, 1);
	assert_null(strstr(said, "QUORUM"));
}

static void leave_says_that_it_has_left(void **state)
{
	(void)state;
	world.moves_on = 1;
	assert_int_equal(vcsctl(&cmd_leave, "alpha", ""), VCSCTL_UNKNOWN);
	assert_said("alpha: this node has already left");
	assert_null(strstr(said, "QUORUM"));
	assert_int_equal(left, 0);
}

static int stop(struct vcsctl *ctl, int argc, char **argv)
{
	(void)argc;
	(void)argv;
	return vcsctl_leave(ctl, "alpha");
}

/* With the fourth look at the nodes: a leave takes one. */
static void unmount(void)
{
	static int calls;

	looks = 0;
	if (++calls < 2)
		return;
	world.user = 0;
	world.held = "alpha";
}

/* Node 2 could not unmount without quorum. */
static void a_unit_that_stops_waits_for_the_others(void **state)
{
	const struct vcsctl_cmd cmd = { .name = "stop", .run = stop };

	(void)state;
	terminal = false;
	world.user = 2;
	meanwhile = unmount;
	assert_int_equal(vcsctl(&cmd, "", ""), VCSCTL_ERROR);
	assert_said("alpha: other nodes need this node's vote");
	/* Only then it was tried, and here it cannot leave. */
	assert_int_equal(world.user, 0);
	assert_int_equal(left, 0);
}

static void leave_all_leaves_all(void **state)
{
	(void)state;
	terminal = false;
	world.others[0] = "beta";
	world.others[1] = "gamma";
	assert_int_equal(vcsctl(&cmd_leave, "--all --no-wait", ""), VCSCTL_OK);
	assert_string_equal(left_names, "alpha beta gamma ");
	assert_said("alpha: leaving\nbeta: leaving\ngamma: leaving\n");

	/* One that is in use keeps nobody from the others. */
	world.held = "beta";
	assert_int_equal(vcsctl(&cmd_leave, "--all --no-wait", ""),
			 VCSCTL_ERROR);
	assert_string_equal(left_names, "alpha gamma ");

	world.member[1] = 0;
	assert_int_equal(vcsctl(&cmd_leave, "--all", ""), VCSCTL_OK);
	assert_int_equal(left, 0);
	assert_said("this node is not in any cluster");
	fake_family(0);
	assert_int_equal(vcsctl(&cmd_leave, "--all", ""), VCSCTL_OK);
	assert_said("this node is not in any cluster");
}

/* The file of a cluster whose only node is this machine, in a directory of its own. */
static char conf_dir[32], conf_path[48], key_path[48];

/* @others: more sections */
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

/* The exit status tells vcs@.service whether to try again. */
static void up_tells_a_mistake_from_a_failure(void **state)
{
	char words[64];

	(void)state;
	write_conf("");
	snprintf(words, sizeof(words), "%s --no-wait", conf_path);
	assert_int_equal(vcsctl(&cmd_up, words, ""), VCSCTL_USAGE);
	write_key();

	world.join_err = -EINVAL;
	world.options = "OPTIONS: \"colour=red\": no such option";
	assert_int_equal(vcsctl(&cmd_up, words, ""), VCSCTL_USAGE);
	assert_said("alpha.conf:2: ");
	world.options = "the provider is busy";
	assert_int_equal(vcsctl(&cmd_up, words, ""), VCSCTL_ERROR);
	remove_conf();
}

/* What the network does with node 2 of the file. */
static struct icmp_probe node_2;
static int mtu_there;

int __wrap_icmp_probe_nodes(const struct conf *conf, struct icmp_probe *nodes)
{
	if (conf->nr_nodes != 2)
		return 0;
	assert_int_equal(nodes[0].size, 0);
	nodes[1].replied = node_2.replied && nodes[1].size &&
			   nodes[1].size <= mtu_there;
	nodes[1].clock_offset_ms = node_2.clock_offset_ms;
	return 0;
}

int __wrap_icmp_find_reachable(const struct conf_node *nodes, size_t nr)
{
	return node_2.replied;
}

/* "alpha" is the file of the test. */
void __real_conf_locate(struct conf *conf, const char *name);
void __wrap_conf_locate(struct conf *conf, const char *name)
{
	__real_conf_locate(conf, name && *conf_path && !strcmp(name, "alpha") ?
			   conf_path : name);
}

static void confirm_is_refused_for_a_node_that_runs(void **state)
{
	(void)state;
	node_is_running = true;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3", "3\n"), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3 --yes", ""), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_confirm, "alpha 3 --yes", ""), VCSCTL_ERROR);
	assert_int_equal(confirmed, 0);
}

static void check_asks_the_others(void **state)
{
	(void)state;
	write_conf("[node 2]\naddress = 127.0.0.2\n");
	write_key();
	node_2 = (struct icmp_probe){ .replied = true, .clock_offset_ms = 3600000 };
	mtu_there = 65535;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said("OK    node 2    127.0.0.2 is reachable, MTU 65535");
	assert_said("FAIL  clock     the clock of node 2 is 1 h 0 min ahead of the local clock");
	node_2.clock_offset_ms = -1999;
	mtu_there = 1500;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said(
		"FAIL  node 2    127.0.0.2 is reachable, but not with packets of the local MTU, 65535");
	assert_null(strstr(said, "clock of node 2"));
	node_2.replied = false;
	vcsctl(&cmd_check, conf_path, "");
	assert_said("WARN  node 2    127.0.0.2 does not respond to ping");
	/* Not the network's fault: nobody is at the port of the heartbeats. */
	node_2.replied = true;
	mtu_there = 65535;
	world.member[2] = 0;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said("no heartbeats received; run \"systemctl start vcs@alpha\" on that node\n");
	/* The kernel knows better. */
	world.refused = 2;
	vcsctl(&cmd_check, conf_path, "");
	assert_said("is not a member: its table differs (");
	assert_null(strstr(said, "systemctl start"));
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
		assert_said(lines[i]);
	}
	world.agent_unfence_pending = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_said("FAIL  fencing   agent: not unfenced");
	remove_conf();
}

static void check_sees_a_fenced_node_run(void **state)
{
	(void)state;
	write_conf("[node 3]\naddress = 127.0.0.2\n");
	node_2.replied = true;
	mtu_there = 65535;
	world.pending[3] = 0xabc;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(said, "ANOTHER HOST"));
	world.fence_succeeded = true;
	vcsctl(&cmd_check, conf_path, "");
	assert_said("ANOTHER HOST");
	remove_conf();
}

static bool seems_changed(time_t changed_s)
{
	const struct timespec times[2] = { { changed_s, 0 }, { changed_s, 0 } };

	assert_int_equal(utimensat(AT_FDCWD, conf_path, times, 0), 0);
	vcsctl(&cmd_check, conf_path, "");
	return strstr(said, "alpha.conf was modified");
}

static void check_begins_with_the_state(void **state)
{
	(void)state;
	write_conf("");
	write_key();
	vcsctl(&cmd_check, conf_path, "");
	assert_said("WARN  state     member, quorate, but one more failure loses quorum");
	assert_null(strstr(said, "FAIL  node 3"));

	world.joined_s = time(NULL) + 60;
	vcsctl(&cmd_check, conf_path, "");
	assert_null(strstr(said, "was modified"));
	world.joined_s = time(NULL) - 60;
	vcsctl(&cmd_check, conf_path, "");
	assert_said("alpha.conf was modified after this node joined");
	/* The clock is behind; and it was, at the join. */
	assert_false(seems_changed(time(NULL) + 3600));
	world.joined_s = 1000;
	assert_false(seems_changed(2000));
	world.joined_s = 0;
	world.pending[3] = 0xabc;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said("FAIL  node 3    recovery is blocked by a fence pending for 2 min");
	assert_said(
		"PDU; make sure that the node is powered off, then run \"vcsctl confirm alpha 3\"");
	world.pending[3] = 0;
	world.waits = "stop:2";
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said("FAIL  minigfs   waiting for stop:2, for 2 min 5 s; \"vcsctl");
	world.waits = "deadlock:2";
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said("waiting for deadlock:2, for 2 min 5 s; node 2 cannot replay a journal");
	world.waits = NULL;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said("FAIL  state     NOT quorate, filesystems are blocked: 1 vote is heard of;");
	world.joining = true;
	assert_int_equal(vcsctl(&cmd_check, conf_path, ""), VCSCTL_ERROR);
	assert_said("FAIL  state     joining: 1 vote is heard of");
	remove_conf();
}

/* The old one serves on, and the unit is none the wiser. */
static void check_sees_a_restart_of_the_lock_daemon(void **state)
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
	assert_null(strstr(said, "vcs-dlmd"));
	world.listener = "dlm:data";
	vcsctl(&cmd_check, conf_path, "");
	assert_said("WARN  GFS2      vcs-dlmd@alpha was stopped while");
	setenv("PATH", path, 1);
	free(path);
	unlink(systemctl);
	remove_conf();
}

static void late_join_names_likely_causes(void **state)
{
	(void)state;
	world.joining = true;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_join, "alpha --wait 1", ""),
			 VCSCTL_TIMEOUT);
	assert_said("waiting for view");
	assert_said("the key differs");
	assert_said("the same node ID");
	assert_said("firewall");
	assert_said("vcsctl log alpha");
	assert_int_equal(vcsctl(&cmd_join, "alpha -p other --wait 1", ""),
			 VCSCTL_TIMEOUT);
	assert_null(strstr(said, "firewall"));
	assert_said("vcsctl log alpha");
}

/* What comes next in a script would find a node that may do nothing. */
static void join_waits_for_quorum(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_join, "alpha --wait 5", ""), VCSCTL_OK);
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_join, "alpha --wait 1", ""),
			 VCSCTL_TIMEOUT);
	assert_said("waiting for quorum");
}

/* It lost its quorum while it let this node in: no fault of anybody's. */
static void joins_again_when_the_cluster_moved_on(void **state)
{
	(void)state;
	world.moves_on = 1;
	assert_int_equal(vcsctl(&cmd_join, "alpha --wait 9", ""), VCSCTL_OK);
	assert_int_equal(joins, 2);
	world.moves_on = 99;
	assert_int_equal(vcsctl(&cmd_join, "alpha --wait 9", ""), VCSCTL_ERROR);
	assert_int_equal(joins, 3);
	assert_said("changed during each of 3 attempts");
}

static void what_was_typed_is_named(void **state)
{
	(void)state;
	world.fence_err = -ENOTCONN;
	world.options = "CLUSTER: this node is not a member; ask on one that is";
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2 --yes", ""), VCSCTL_ERROR);
	assert_said("vcsctl: cluster alpha: this node is not a member; ask");
	world.options = "NODEID: not now";
	assert_int_equal(vcsctl(&cmd_fence, "alpha 2 --yes", ""), VCSCTL_ERROR);
	assert_said("vcsctl: node 2: not now");
}

static void status_says_why_and_since_when(void **state)
{
	(void)state;
	world.quorate = false;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_INQUORATE);
	assert_said("2 of 3, 2 needed: NOT quorate: 1 vote is heard of");
	assert_said("waiting for  quorum, for 2 min 5 s");
	world.quorate = true;
	world.waits = "tcp:2";
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_said("waiting for  tcp:2, for 2 min 5 s; node 2 does not respond");
	world.waits = "journals";
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_said("waiting for  journals, for 2 min 5 s; if all remaining nodes have GFS2");
}

/* The kernel still shows the last view that this node was in. */
static void nodes_of_an_evicted_one(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_nodes, "alpha", ""), VCSCTL_OK);
	assert_said("this node");
	world.evicted = true;
	assert_int_equal(vcsctl(&cmd_nodes, "alpha", ""), VCSCTL_OK);
	assert_said("alpha has no current view (state: evicted)");
}

static void status_counts_down(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_OK);
	assert_null(strstr(said, "grace"));
	world.grace_left_ms = 7300;
	assert_int_equal(vcsctl(&cmd_status, "alpha", ""), VCSCTL_INQUORATE);
	assert_said("alpha: suspended\n");
	assert_said("grace        7 s left until services that need quorum are stopped");
}

static void log_of_an_unknown_node(void **state)
{
	(void)state;
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 9", ""), VCSCTL_UNKNOWN);
	assert_said("unknown node 9");
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 2", ""), VCSCTL_OK);
	assert_said("no log entries for this node");
	assert_int_equal(vcsctl(&cmd_log, "alpha -n 3", ""), VCSCTL_OK);
	assert_said("no route to the PDU");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(confirm_shows_what_it_is_about, setup),
		cmocka_unit_test_setup(confirm_without_quorum_has_no_effect_yet, setup),
		cmocka_unit_test_setup(confirm_asks_only_about_what_is_pending, setup),
		cmocka_unit_test_setup(confirm_lets_a_cluster_form, setup),
		cmocka_unit_test_setup(confirm_says_why_not, setup),
		cmocka_unit_test_setup(an_old_prompt_confirms_nothing_new, setup),
		cmocka_unit_test_setup(fence_asks, setup),
		cmocka_unit_test_setup(fence_lists, setup),
		cmocka_unit_test_setup(fence_says_that_quorum_would_be_lost, setup),
		cmocka_unit_test_setup(fence_spares_another_incarnation, setup),
		cmocka_unit_test_setup(fence_of_another_incarnation_is_refused, setup),
		cmocka_unit_test_setup(fence_of_what_cannot_be_fenced, setup),
		cmocka_unit_test_setup(leave_asks_when_quorum_is_lost, setup),
		cmocka_unit_test_setup(leave_asks_for_nothing_else, setup),
		cmocka_unit_test_setup(leave_says_that_it_has_left, setup),
		cmocka_unit_test_setup(a_unit_that_stops_waits_for_the_others, setup),
		cmocka_unit_test_setup(leave_all_leaves_all, setup),
		cmocka_unit_test_setup(up_tells_a_mistake_from_a_failure, setup),
		cmocka_unit_test_setup(check_begins_with_the_state, setup),
		cmocka_unit_test_setup(confirm_is_refused_for_a_node_that_runs, setup),
		cmocka_unit_test_setup(check_asks_the_others, setup),
		cmocka_unit_test_setup(check_rates_unfencing_by_its_state, setup),
		cmocka_unit_test_setup(check_sees_a_fenced_node_run, setup),
		cmocka_unit_test_setup(check_sees_a_restart_of_the_lock_daemon, setup),
		cmocka_unit_test_setup(late_join_names_likely_causes, setup),
		cmocka_unit_test_setup(join_waits_for_quorum, setup),
		cmocka_unit_test_setup(joins_again_when_the_cluster_moved_on,
				       setup),
		cmocka_unit_test_setup(what_was_typed_is_named, setup),
		cmocka_unit_test_setup(log_of_an_unknown_node, setup),
		cmocka_unit_test_setup(status_says_why_and_since_when, setup),
		cmocka_unit_test_setup(nodes_of_an_evicted_one, setup),
		cmocka_unit_test_setup(status_counts_down, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
