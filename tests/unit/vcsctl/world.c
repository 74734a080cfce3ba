// SPDX-License-Identifier: GPL-2.0-only
/* The simulated kernel, terminal and network on which the commands of vcsctl run. */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "fake_kernel.h"
#include "world.h"

struct world world;

void (*on_second_dump)(void);
int nr_dumps;

int fenced, confirmed, left, joins;
uint64_t incarnation;
char left_names[64];
char output[4096];

bool terminal;
bool node_is_running;

/* Verifying that a node is off needs real hosts; tests/cluster/test_overrides.py tests that. */
int __wrap_override_verify_and_fence(struct vcsctl *ctl, const char *cluster,
				     const uint32_t *nodeids, size_t nr)
{
	(void)ctl;
	(void)cluster;
	(void)nodeids;
	(void)nr;
	return node_is_running ? VCSCTL_ERROR : VCSCTL_OK;
}

int __wrap_override_verify_single_node_join(struct vcsctl *ctl, const char *cluster, uint32_t self)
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

static void run_hook_on_second_dump(void)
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

static void push_cluster_reply(const char *name)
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
static void push_cluster_replies(void)
{
	struct nlattr *name = fake_sent_attr(VCS_A_CLUSTER);
	size_t i;

	if (name) {
		push_cluster_reply(nla_get_string(name));
		return;
	}
	if (!world.member[1])
		return;
	push_cluster_reply("alpha");
	for (i = 0; i < ARRAY_SIZE(world.other_clusters) && world.other_clusters[i]; i++)
		push_cluster_reply(world.other_clusters[i]);
}

static void push_node_replies(void)
{
	struct nl_msg *msg;
	uint32_t i;

	run_hook_on_second_dump();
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

static void push_fence_replies(void)
{
	struct nl_msg *msg;
	uint32_t i;

	run_hook_on_second_dump();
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

static void push_fence_method_reply(void)
{
	struct nl_msg *msg = new_reply(VCS_CMD_GET_FENCE_METHOD);

	nla_put_string(msg, VCS_A_METHOD, "reserve");
	nla_put_u32(msg, VCS_A_UNFENCE_STATE,
		    world.unfence_text ? world.unfence_state : VCS_UNFENCE_NONE);
	nla_put_string(msg, VCS_A_TEXT, world.unfence_text ?: "");
	fake_push(msg);
}

static void push_listener_reply(void)
{
	struct nl_msg *msg = new_reply(VCS_CMD_GET_LISTENER);

	nla_put_string(msg, VCS_A_LISTENER, world.listener ?: "minigfs");
	nla_put_string(msg, VCS_A_WAITING_FOR, world.waiting_for ?: "quorum");
	nla_put_u64(msg, VCS_A_SINCE_MS, 125000);
	fake_push(msg);
}

static void push_group_reply(void)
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

static void push_log_replies(void)
{
	if (world.joined_s)
		push_log_entry(0, VCS_LOG_JOIN, "join through cman");
	if (world.fence_succeeded)
		push_log_entry(3, VCS_LOG_FENCE_SUCCESS, "any text");
	else
		push_log_entry(3, VCS_LOG_FENCE_FAILURE,
			       "{node 1} failed to fence the node: no route to the PDU");
	push_log_entry(3, VCS_LOG_FENCE_ATTEMPT, "power it off, then run: vcsctl fence confirm");
	if (world.refused_node)
		push_log_entry(world.refused_node, VCS_LOG_REFUSED, "its table differs");
	if (world.refused_node_joined)
		push_log_entry(world.refused_node, VCS_LOG_MEMBER_JOINED, "joined");
	if (world.rejoined)
		push_log_entry(0, VCS_LOG_JOIN, "joining with provider cman");
}

static uint64_t sent_incarnation(void)
{
	struct nlattr *attr = fake_sent_attr(VCS_A_INCARNATION);

	return attr ? nla_get_u64(attr) : 0;
}

static int record_leave_request(void)
{
	const char *name = nla_get_string(fake_sent_attr(VCS_A_CLUSTER));

	if (world.busy_cluster && !strcmp(name, world.busy_cluster))
		return -EBUSY;
	left++;
	strcat(strcat(left_names, name), " ");
	return 0;
}

/* Queues the kernel's reply to the request that was just sent. */
static void reply_to_request(void)
{
	int err = 0;

	if (fake_reply_with_rejection(world.rejection))
		return;
	switch (fake_sent_cmd()) {
	case VCS_CMD_GET_CLUSTER:
		push_cluster_replies();
		break;
	case VCS_CMD_GET_NODE:
		push_node_replies();
		break;
	case VCS_CMD_GET_FENCE:
		push_fence_replies();
		break;
	case VCS_CMD_GET_FENCE_METHOD:
		push_fence_method_reply();
		break;
	case VCS_CMD_GET_LISTENER:
		push_listener_reply();
		break;
	case VCS_CMD_GET_GROUP:
		push_group_reply();
		break;
	case VCS_CMD_GET_LOG:
		push_log_replies();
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
		err = record_leave_request();
		break;
	default:
		fail();
	}
	fake_push_error(err, err ? world.err_text : NULL, 0);
}

int vcsctl(const struct vcsctl_cmd *cmd, const char *args, const char *input)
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
	code = vcsctl_run(&ctl, argc, argv);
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

int world_setup(void **state)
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
	fake_set_responder(reply_to_request);
	return 0;
}

char conf_dir[32], conf_path[48], key_path[48];

void write_conf(const char *others)
{
	char name[65];
	FILE *file;

	strcpy(conf_dir, "/tmp/vcsctl_test.XXXXXX");
	assert_non_null(mkdtemp(conf_dir));
	assert_int_equal(gethostname(name, sizeof(name)), 0);
	snprintf(conf_path, sizeof(conf_path), "%s/alpha.conf", conf_dir);
	snprintf(key_path, sizeof(key_path), "%s/alpha.key", conf_dir);
	file = fopen(conf_path, "w");
	fprintf(file, "[cluster]\nprofile = fast\n[node 1]\nname = %s\naddress = 192.0.2.1\n%s",
		name, others);
	fclose(file);
}

void write_key(void)
{
	FILE *file = fopen(key_path, "w");

	fputs("0123456789abcdef0123456789abcdef", file);
	fclose(file);
	chmod(key_path, 0600);
}

void remove_conf(void)
{
	unlink(key_path);
	unlink(conf_path);
	rmdir(conf_dir);
}

struct icmp_probe node_2;
int path_mtu;

int __wrap_icmp_probe_all(struct icmp_probe *nodes, size_t nr)
{
	struct icmp_probe *last = &nodes[nr - 1];

	if (nr < 2)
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

const char *__wrap_next_kernel_without_modules(void)
{
	return "99";
}
