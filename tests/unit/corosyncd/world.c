// SPDX-License-Identifier: GPL-2.0-only
/* The simulated kernels, hosts and CPG group in which the tests run vcs-corosyncd's nodes. */
#include <netinet/in.h>
#include <stdlib.h>
#include "vcs-corosyncd/frame.h"
#include "world.h"
#include "test.h"

struct world world;

static struct packet {
	u32 from;
	size_t len;
	u8 data[FRAME_MAX];
} wire[WORLD_WIRE];

static u32 nr_wire;

static u32 kernel_node_index(const struct vcs_bridge *kernel)
{
	return (u32)(kernel - world.kernels);
}

/* The simulated vcs_userbridge module */

static int set_bridge_error(struct vcs_bridge *kernel, int err, const char *cmd)
{
	kernel->error.err = -err;
	snprintf(kernel->error.attr, sizeof(kernel->error.attr), "%s",
		 kernel->no_cluster ? "CLUSTER" : "");
	snprintf(kernel->error.text, sizeof(kernel->error.text), "%s", cmd);
	return err;
}

/*
 * Performs the checks that apply to every command from the daemon that owns the cluster, and
 * injects the faults that the test has requested. Returns 0 or a negative errno.
 */
static int check_bridge_command(struct vcs_bridge *kernel, const char *cmd, bool while_suspended)
{
	kernel->last_cmd = cmd;
	if (kernel->no_cluster)
		return set_bridge_error(kernel, -ENOENT, cmd);
	if (kernel->die_at && !strcmp(kernel->die_at, cmd)) {
		if (kernel->die_after)
			kernel->die_after--;
		else
			world_kill_daemon(kernel_node_index(kernel));
	}
	if (kernel->fail_at && !strcmp(kernel->fail_at, cmd)) {
		kernel->fail_at = NULL;
		return set_bridge_error(kernel, kernel->fail_with ?: -ENOMEM, cmd);
	}
	if (!kernel->owned)
		return set_bridge_error(kernel, -EPERM, cmd);
	if (kernel->suspended && !while_suspended)
		return set_bridge_error(kernel, -EAGAIN, cmd);
	if (kernel->leaving && !while_suspended)
		return set_bridge_error(kernel, -ESHUTDOWN, cmd);
	return set_bridge_error(kernel, 0, "");
}

const struct vcs_error *vcs_bridge_error(const struct vcs_bridge *bridge)
{
	return &bridge->error;
}

static void resend_pending_requests(struct vcs_bridge *kernel)
{
	struct node *node = world.nodes[kernel_node_index(kernel)];
	u8 data[2] = { 0 };
	u32 i;

	kernel->must_resend = false;
	if (kernel->joining)
		node_ops.join(kernel, 1, kernel->incarnation, "", node);
	for (i = 0; i < kernel->nr_requests; i++) {
		struct world_request request = kernel->requests[i];

		data[0] = request.byte;
		node_ops.submit(kernel, request.seq, request.generation, data, sizeof(data), node);
		/* The callback may have completed and removed the request. */
		if (i < kernel->nr_requests &&
		    kernel->requests[i].seq != request.seq)
			i--;
	}
}

int vcs_bridge_claim(struct vcs_bridge *bridge, uint32_t deadline_ms,
		     struct vcs_bridge_snapshot *snapshot)
{
	assert_int_equal(deadline_ms, BRIDGE_DEADLINE_MS);
	if (bridge->no_cluster)
		return set_bridge_error(bridge, -ENOENT, "CLAIM");
	/* A CLAIM ends the daemon's previous ownership, which suspends the cluster. */
	world_kill_daemon(kernel_node_index(bridge));
	bridge->owned = true;
	bridge->must_resend = true;
	memset(snapshot, 0, sizeof(*snapshot));
	snapshot->incarnation = bridge->incarnation;
	snapshot->load_id = 1000 + bridge->nodeid;
	snapshot->prev_incarnations[0] = bridge->prev_incarnation;
	snapshot->machine_id[0] = bridge->nodeid;
	snapshot->drained = !bridge->mounted;
	snapshot->grace_ms = bridge->grace_ms ?: WORLD_GRACE_MS;
	snapshot->suspended = bridge->suspended;
	snapshot->view = bridge->view;
	snapshot->position = bridge->position;
	snapshot->state = bridge->stored_len ? bridge->stored : NULL;
	snapshot->state_len = bridge->stored_len;
	return set_bridge_error(bridge, 0, "");
}

int vcs_bridge_dispatch(struct vcs_bridge *bridge)
{
	int err = check_bridge_command(bridge, "dispatch", true);

	if (!err && bridge->must_resend)
		resend_pending_requests(bridge);
	return err;
}

int vcs_bridge_ping(struct vcs_bridge *bridge)
{
	return check_bridge_command(bridge, "PING", true);
}

static void verify_and_set_quorate(struct vcs_bridge *bridge, bool quorate)
{
	const struct node *node = world.nodes[kernel_node_index(bridge)];

	/*
	 * Only the newest view may be quorate, and only if both corosync and the state machine
	 * report quorum.
	 */
	assert_true(!quorate || (node->corosync_quorate &&
				 cman_checkpoint_self_is_quorate(&node->sm) &&
				 bridge->view.generation == node->sm.state.generation));
	if (quorate != bridge->quorate)
		bridge->nr_changes++;
	bridge->quorate = quorate;
}

int vcs_bridge_resume(struct vcs_bridge *bridge, const uint8_t *uuid,
		      uint64_t generation, bool quorate, const char *reason)
{
	int err = check_bridge_command(bridge, "RESUME", true);

	if (err)
		return err;
	assert_true(bridge->suspended);
	assert_memory_equal(uuid, bridge->view.uuid, VCS_UUID_LEN);
	assert_int_equal(generation, bridge->view.generation);
	bridge->suspended = false;
	bridge->nr_resumes++;
	verify_and_set_quorate(bridge, quorate);
	return 0;
}

int vcs_bridge_publish_view(struct vcs_bridge *bridge, const struct vcs_bridge_view *view)
{
	int err = check_bridge_command(bridge, "VIEW", false);
	u32 i;

	if (err)
		return err;
	assert_true(!bridge->view.generation ||
		    view->generation == bridge->view.generation + 1);
	for (i = 0; i < view->nr_members; i++)
		assert_true(((const struct sockaddr_in *)&view->members[i].addr)
				    ->sin_addr.s_addr ==
			    view->members[i].nodeid);
	bridge->view = *view;
	memcpy(bridge->members, view->members, view->nr_members * sizeof(view->members[0]));
	memcpy(bridge->departed, view->departed, view->nr_departed * sizeof(view->departed[0]));
	bridge->view.members = bridge->members;
	bridge->view.departed = bridge->departed;
	bridge->position = 0;
	bridge->joining = false;
	bridge->nr_views++;
	bridge->nr_changes++;
	bridge->quorate = false;
	for (i = 0; i < bridge->nr_requests; i++)
		assert_true(bridge->requests[i].generation < view->generation);
	bridge->nr_requests = 0;
	return 0;
}

int vcs_bridge_set_quorate(struct vcs_bridge *bridge, const uint8_t *uuid,
			   uint64_t generation, bool quorate, const char *reason)
{
	int err = check_bridge_command(bridge, "QUORATE", false);

	if (err)
		return err;
	assert_memory_equal(uuid, bridge->view.uuid, VCS_UUID_LEN);
	assert_int_equal(generation, bridge->view.generation);
	verify_and_set_quorate(bridge, quorate);
	scnprintf(bridge->quorum_reason, sizeof(bridge->quorum_reason), "%s", reason);
	return 0;
}

static int deliver_msg_to_kernel(struct vcs_bridge *bridge, const struct vcs_bridge_msg *msg)
{
	int err = check_bridge_command(bridge, "DELIVER", false);

	if (err)
		return err;
	assert_int_equal(msg->generation, bridge->view.generation);
	assert_int_equal(msg->position, bridge->position + 1);
	assert_int_equal(!msg->seq, msg->from != bridge->nodeid);
	if (msg->seq) {
		assert_true(bridge->nr_requests > 0);
		assert_int_equal(msg->seq, bridge->requests[0].seq);
		assert_int_equal(*(const u8 *)msg->data, bridge->requests[0].byte);
		bridge->nr_requests--;
		memmove(bridge->requests, bridge->requests + 1,
			bridge->nr_requests * sizeof(bridge->requests[0]));
	}
	bridge->position++;
	assert_true(bridge->nr_msgs < WORLD_MSGS);
	bridge->msgs[bridge->nr_msgs++] = *(const u8 *)msg->data;
	return 0;
}

/*
 * Like the real kernel, continues after a message fails. The remaining messages then have the wrong
 * position and are not delivered. Returns the first error.
 */
int vcs_bridge_deliver_all(struct vcs_bridge *bridge, const struct vcs_bridge_msg *msgs, size_t nr)
{
	int first = 0, err;

	bridge->nr_deliveries++;
	for (; nr; nr--, msgs++) {
		if (first && msgs->position != bridge->position + 1)
			continue;
		err = deliver_msg_to_kernel(bridge, msgs);
		first = first ? first : err;
	}
	return first;
}

int vcs_bridge_result(struct vcs_bridge *bridge, uint64_t seq)
{
	int err = check_bridge_command(bridge, "RESULT", true);

	if (!err)
		bridge->results[bridge->nr_results++ % 8] = seq;
	return err;
}

int vcs_bridge_fence(struct vcs_bridge *bridge, uint32_t nodeid,
		     uint64_t incarnation, uint64_t fence_cookie,
		     uint32_t delay_ms)
{
	int err = check_bridge_command(bridge, "FENCE", false);

	assert_int_equal(incarnation, bridge->members[nodeid - 1].incarnation);
	if (err)
		return err;
	bridge->fence_nodeid = nodeid;
	bridge->fence_cookie = fence_cookie;
	bridge->fence_delay_ms = delay_ms;
	return 0;
}

int vcs_bridge_may_join(struct vcs_bridge *bridge, uint32_t nodeid, bool prev_fenced)
{
	int err = check_bridge_command(bridge, "MAY_JOIN", false);

	bridge->join_nodeid = nodeid;
	bridge->join_prev_fenced = prev_fenced;
	return err ? err : bridge->block_join ? set_bridge_error(bridge, -EBUSY, "MAY_JOIN") : 0;
}

int vcs_bridge_join_failed(struct vcs_bridge *bridge, int err, const char *reason)
{
	int ret = check_bridge_command(bridge, "JOIN_FAILED", true);

	if (ret)
		return ret;
	bridge->join_error = err;
	snprintf(bridge->join_text, sizeof(bridge->join_text), "%s", reason);
	bridge->joining = false;
	return 0;
}

int vcs_bridge_evicted(struct vcs_bridge *bridge, enum vcs_leave_reason reason, const char *text)
{
	int err = check_bridge_command(bridge, "EVICTED", true);

	if (!err)
		bridge->evicted = reason + 1;
	return err;
}

int vcs_bridge_suspect(struct vcs_bridge *bridge, uint32_t nodeid, bool suspect, const char *reason)
{
	return check_bridge_command(bridge, "SUSPECT", false);
}

int vcs_bridge_store(struct vcs_bridge *bridge, const void *state, size_t len)
{
	int err = check_bridge_command(bridge, "STORE", true);

	if (err)
		return err;
	assert_true(len <= sizeof(bridge->stored));
	memcpy(bridge->stored, state, len);
	bridge->stored_len = len;
	return 0;
}

/* The callbacks of struct node_env, which replace corosync, the clock and the disk */

static void fake_send_packet(const struct node *node, u64 dst, const u8 *data, size_t len)
{
	struct vcs_bridge *kernel = node->bridge;
	struct frame frame = {
		.dst = dst,
		.digest = frame_digest(&node->sm.config, node->grace_ms),
		.incarnation = node->incarnation,
	};
	struct packet *packet = &wire[nr_wire++];

	assert_true(nr_wire <= WORLD_WIRE);
	assert_true(kernel->owned);
	world.nr_sent++;
	packet->from = kernel_node_index(kernel);
	packet->len = FRAME_HEADER_LEN + len;
	frame_encode_header(&frame, packet->data);
	memcpy(packet->data + FRAME_HEADER_LEN, data, len);
}

static uint64_t fake_now_ms(void)
{
	return world.now;
}

static u64 fake_random(void)
{
	return ++world.random * 0x9e3779b97f4a7c15ULL;
}

static struct world_host *host_of_kernel(const struct vcs_bridge *kernel)
{
	return &world.hosts[kernel_node_index(kernel)];
}

static int fake_load_nodelist_file(const struct node *node, u8 *data, size_t max)
{
	const struct world_host *host = host_of_kernel(node->bridge);

	memcpy(data, host->file, max);
	return host->len ? (int)host->len : host->disk_err ?: -ENOENT;
}

static void fake_start_nodelist_save(const struct node *node, const u8 *data, size_t len)
{
	struct world_host *host = host_of_kernel(node->bridge);

	memcpy(host->next, data, len);
	host->next_len = len;
}

static int fake_finish_nodelist_save(const struct node *node)
{
	struct world_host *host = host_of_kernel(node->bridge);

	if (host->disk_err)
		return host->disk_err;
	memcpy(host->file, host->next, host->next_len);
	host->len = host->next_len;
	return 0;
}

static bool fake_read_corosync_conf(const struct node *node, struct corosync_conf *conf)
{
	const struct vcs_bridge *kernel = node->bridge;
	const struct world_host *host = host_of_kernel(kernel);
	u32 n;

	if (world.no_corosync)
		return false;
	memset(conf, 0, sizeof(*conf));
	conf->nodeid = kernel->nodeid;
	conf->two_node = host->nodelist ? host->two_node : world.two_node;
	cman_for_each(n, host->nodelist ?: cman_indexes_below(world.nr))
		conf_add_node(conf, n + 1, 1 + host->extra_votes[n]);
	return true;
}

static void fake_get_node_address(u32 nodeid, struct sockaddr_storage *addr)
{
	struct sockaddr_in *in = (struct sockaddr_in *)addr;

	in->sin_family = AF_INET;
	in->sin_addr.s_addr = nodeid;
}

static void append_to_host_log(const struct node *node, const char *text)
{
	const struct vcs_bridge *kernel = node->bridge;
	struct world_host *host = host_of_kernel(kernel);
	size_t used = strlen(host->log);

	if (used + NODE_LINE_MAX >= sizeof(host->log))
		used = 0;
	scnprintf(host->log + used, sizeof(host->log) - used, "%s\n", text);
	if (getenv("VERBOSE"))
		fprintf(stderr, "time %llu, node %u: %s\n", world.now, kernel->nodeid, text);
}

static void count_bridge_claim(const struct node *node)
{
	const struct vcs_bridge *kernel = node->bridge;

	world.claimed[kernel_node_index(kernel)]++;
}

/* The simulated network, and the functions that the tests call */

/*
 * Makes each node send its pending messages. Returns the time in ms until a node needs the next
 * flush, or -1 if no node does.
 */
static int flush_all_nodes(void)
{
	int first = -1, ms;
	u32 n;

	for (n = 0; n < world.nr; n++) {
		ms = world.nodes[n] ? node_flush_messages(world.nodes[n]) : -1;
		if (ms >= 0 && (first < 0 || ms < first))
			first = ms;
	}
	return first;
}

static void deliver_packet_to_nodes(const struct packet *packet)
{
	u32 n;

	for (n = 0; n < world.nr; n++)
		if (world.nodes[n] &&
		    packet->data[FRAME_HEADER_LEN] != world.drop_type &&
		    !(world.blocked[packet->from] & BIT_ULL(n)))
			node_receive_packet(world.nodes[n], packet->from + 1, packet->data,
					    packet->len);
}

/* Delivers packets until none is left. Each node receives all queued packets before sending any. */
void world_deliver_packets(void)
{
	static struct packet batch[WORLD_WIRE];
	int wait = flush_all_nodes();
	u32 nr, i;

	while (nr_wire || wait >= 0) {
		nr = nr_wire;
		if (!nr)
			world.now += wait;
		memcpy(batch, wire, nr * sizeof(wire[0]));
		nr_wire = 0;
		for (i = 0; i < nr; i++)
			deliver_packet_to_nodes(&batch[i]);
		wait = flush_all_nodes();
	}
}

void world_kill_daemon(u32 n)
{
	struct vcs_bridge *kernel = &world.kernels[n];

	kernel->owned = false;
	if (kernel->view.generation)
		kernel->suspended = true;
}

void world_start_daemon(u32 n)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	struct node_env env = {
		.send = fake_send_packet,
		.now_ms = fake_now_ms,
		.random = fake_random,
		.conf = fake_read_corosync_conf,
		.address = fake_get_node_address,
		.load = fake_load_nodelist_file,
		.save = fake_start_nodelist_save,
		.saved = fake_finish_nodelist_save,
		.file = "the file",
		.log = append_to_host_log,
		.claimed = count_bridge_claim,
	};

	world_kill_daemon(n);
	kernel->die_at = NULL;
	kernel->die_after = 0;
	if (!world.nodes[n])
		world.nodes[n] = malloc(sizeof(struct node));
	assert_non_null(world.nodes[n]);
	node_init(world.nodes[n], &env);
	world.nodes[n]->bridge = kernel;
	node_set_corosync_quorate(world.nodes[n], true);
}

void world_run_heartbeats(u32 nr)
{
	u32 n;

	while (nr--) {
		world.now += HEARTBEAT_MS;
		for (n = 0; n < world.nr; n++) {
			if (!world.nodes[n])
				continue;
			node_tick(world.nodes[n], 0);
			if (world.kernels[n].must_resend &&
			    world.nodes[n]->phase != NODE_UNCLAIMED)
				node_dispatch_kernel_requests(world.nodes[n]);
			world_deliver_packets();
		}
	}
}

void world_create_nodes(u32 nr, bool two_node)
{
	u32 n;

	for (n = 0; n < WORLD_NODES; n++)
		free(world.nodes[n]);
	memset(&world, 0, sizeof(world));
	nr_wire = 0;
	world.nr = nr;
	world.two_node = two_node;
	world.now = 5000;
	for (n = 0; n < nr; n++) {
		world.kernels[n].nodeid = n + 1;
		world.kernels[n].incarnation = 100 + n;
		world.kernels[n].joining = true;
		world.kernels[n].last_seq = 1;
		world_start_daemon(n);
	}
}

void world_form_cluster(u32 nr, bool two_node)
{
	u32 n;

	world_create_nodes(nr, two_node);
	/* The only node of a one-node nodelist waits a minute before it forms a cluster. */
	world_run_heartbeats(nr > 1 ? 30 : 700);
	for (n = 0; n < nr; n++) {
		assert_int_equal(world.kernels[n].view.generation, 1);
		assert_int_equal(world.kernels[n].view.nr_members, nr);
		assert_true(world.kernels[n].quorate);
		world.kernels[n].nr_changes = 0;
		world.kernels[n].nr_views = 0;
	}
}

void world_queue_msg(u32 n, u8 byte)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	struct world_request *request;
	u8 data[2] = { byte };

	assert_true(kernel->nr_requests < WORLD_REQUESTS);
	request = &kernel->requests[kernel->nr_requests++];
	request->seq = ++kernel->last_seq;
	request->generation = kernel->view.generation;
	request->byte = byte;
	if (kernel->owned)
		node_ops.submit(kernel, request->seq, request->generation, data,
				sizeof(data), world.nodes[n]);
}

void world_submit_msg(u32 n, u8 byte)
{
	world_queue_msg(n, byte);
	if (!world.kernels[n].owned)
		return;
	node_dispatch_kernel_requests(world.nodes[n]);
	node_flush_messages(world.nodes[n]);
}

void world_deliver_fence_result(u32 n, enum vcs_fence_result result)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	struct vcs_bridge_fenced fenced = {
		.fence_cookie = kernel->fence_cookie,
		.nodeid = kernel->fence_nodeid,
		.result = result,
	};

	kernel->fence_cookie = 0;
	node_ops.fenced(kernel, ++kernel->last_seq, &fenced, world.nodes[n]);
	world_deliver_packets();
}

u64 world_request_leave(u32 n, enum vcs_ub_how how)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	u64 seq = ++kernel->last_seq;

	node_ops.leave(kernel, seq, how, world.nodes[n]);
	world_deliver_packets();
	return seq;
}

void world_isolate_node(u32 n)
{
	u32 other;

	for (other = 0; other < world.nr; other++) {
		if (other == n || !world.nodes[other])
			continue;
		world.blocked[n] |= BIT_ULL(other);
		world.blocked[other] |= BIT_ULL(n);
		node_report_peers_lost(world.nodes[other], BIT_ULL(n));
		if (world.nodes[n])
			node_report_peers_lost(world.nodes[n], BIT_ULL(other));
	}
	world_deliver_packets();
}

void world_request_rejoin(u32 n, u64 incarnation)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	u64 previous = kernel->incarnation;

	memset(kernel, 0, sizeof(*kernel));
	kernel->nodeid = n + 1;
	kernel->prev_incarnation = previous;
	kernel->incarnation = incarnation;
	kernel->joining = true;
}
