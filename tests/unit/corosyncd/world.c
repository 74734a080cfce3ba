// SPDX-License-Identifier: GPL-2.0-only
/* See world.h. */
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

static u32 index_of(const struct vcs_bridge *kernel)
{
	return (u32)(kernel - world.kernels);
}

/* The kernel */

static int answer(struct vcs_bridge *kernel, int err, const char *what)
{
	kernel->error.err = -err;
	snprintf(kernel->error.attr, sizeof(kernel->error.attr), "%s",
		 kernel->gone ? "CLUSTER" : "");
	snprintf(kernel->error.text, sizeof(kernel->error.text), "%s", what);
	return err;
}

/* What every message of an owner may get. */
static int check(struct vcs_bridge *kernel, const char *what, bool frozen_too)
{
	kernel->last = what;
	if (kernel->gone)
		return answer(kernel, -ENOENT, what);
	if (kernel->die_at && !strcmp(kernel->die_at, what)) {
		if (kernel->die_after)
			kernel->die_after--;
		else
			world_kill(index_of(kernel));
	}
	if (kernel->fail_at && !strcmp(kernel->fail_at, what)) {
		kernel->fail_at = NULL;
		return answer(kernel, kernel->fail_with ?: -ENOMEM, what);
	}
	if (!kernel->owned)
		return answer(kernel, -EPERM, what);
	if (kernel->frozen && !frozen_too)
		return answer(kernel, -EAGAIN, what);
	if (kernel->closing && !frozen_too)
		return answer(kernel, -ESHUTDOWN, what);
	return answer(kernel, 0, "");
}

const struct vcs_error *vcs_bridge_error(const struct vcs_bridge *bridge)
{
	return &bridge->error;
}

static void ask_again(struct vcs_bridge *kernel)
{
	struct node *node = world.nodes[index_of(kernel)];
	u8 data[2] = { 0 };
	u32 i;

	kernel->asks = false;
	if (kernel->joining)
		node_ops.join(kernel, 1, kernel->incarnation, "", node);
	for (i = 0; i < kernel->nr_requests; i++) {
		struct world_request request = kernel->requests[i];

		data[0] = request.byte;
		node_ops.submit(kernel, request.seq, request.generation, data,
				sizeof(data), node);
		/* It may have been answered by now. */
		if (i < kernel->nr_requests &&
		    kernel->requests[i].seq != request.seq)
			i--;
	}
}

int vcs_bridge_claim(struct vcs_bridge *bridge, uint32_t deadline_ms,
		     struct vcs_bridge_snapshot *belief)
{
	assert_int_equal(deadline_ms, BRIDGE_DEADLINE_MS);
	if (bridge->gone)
		return answer(bridge, -ENOENT, "CLAIM");
	/* By this daemon, for there is one: that claim ends, and freezes. */
	world_kill(index_of(bridge));
	bridge->owned = true;
	bridge->asks = true;
	memset(belief, 0, sizeof(*belief));
	belief->incarnation = bridge->incarnation;
	belief->load_id = 1000 + bridge->nodeid;
	belief->prev_incarnations[0] = bridge->earlier;
	belief->machine_id[0] = bridge->nodeid;
	belief->drained = !bridge->mounted;
	belief->grace_ms = bridge->grace_ms ?: WORLD_GRACE_MS;
	belief->suspended = bridge->frozen;
	belief->view = bridge->view;
	belief->position = bridge->position;
	belief->state = bridge->stored_len ? bridge->stored : NULL;
	belief->state_len = bridge->stored_len;
	return answer(bridge, 0, "");
}

int vcs_bridge_dispatch(struct vcs_bridge *bridge)
{
	int err = check(bridge, "dispatch", true);

	if (!err && bridge->asks)
		ask_again(bridge);
	return err;
}

int vcs_bridge_ping(struct vcs_bridge *bridge)
{
	return check(bridge, "PING", true);
}

static void set_quorate(struct vcs_bridge *bridge, bool quorate)
{
	const struct node *node = world.nodes[index_of(bridge)];

	/* Only the newest view is quorate, and only if corosync and the members agree. */
	assert_true(!quorate || (node->corosync_quorate && cman_checkpoint_is_quorate(&node->sm) &&
				 bridge->view.generation == node->sm.state.generation));
	if (quorate != bridge->quorate)
		bridge->nr_changes++;
	bridge->quorate = quorate;
}

int vcs_bridge_resume(struct vcs_bridge *bridge, const uint8_t *lifetime,
		      uint64_t generation, bool quorate, const char *reason)
{
	int err = check(bridge, "RESUME", true);

	if (err)
		return err;
	assert_true(bridge->frozen);
	assert_memory_equal(lifetime, bridge->view.uuid, VCS_UUID_LEN);
	assert_int_equal(generation, bridge->view.generation);
	bridge->frozen = false;
	bridge->nr_resumes++;
	set_quorate(bridge, quorate);
	return 0;
}

int vcs_bridge_view(struct vcs_bridge *bridge,
		    const struct vcs_bridge_view *view)
{
	int err = check(bridge, "VIEW", false);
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
	memcpy(bridge->members, view->members,
	       view->nr_members * sizeof(view->members[0]));
	memcpy(bridge->departed, view->departed,
	       view->nr_departed * sizeof(view->departed[0]));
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

int vcs_bridge_quorate(struct vcs_bridge *bridge, const uint8_t *lifetime,
		       uint64_t generation, bool quorate, const char *reason)
{
	int err = check(bridge, "QUORATE", false);

	if (err)
		return err;
	assert_memory_equal(lifetime, bridge->view.uuid, VCS_UUID_LEN);
	assert_int_equal(generation, bridge->view.generation);
	set_quorate(bridge, quorate);
	scnprintf(bridge->why, sizeof(bridge->why), "%s", reason);
	return 0;
}

static int deliver(struct vcs_bridge *bridge,
		   const struct vcs_bridge_msg *record)
{
	int err = check(bridge, "DELIVER", false);

	if (err)
		return err;
	assert_int_equal(record->generation, bridge->view.generation);
	assert_int_equal(record->position, bridge->position + 1);
	assert_int_equal(!record->seq, record->from != bridge->nodeid);
	if (record->seq) {
		assert_true(bridge->nr_requests > 0);
		assert_int_equal(record->seq, bridge->requests[0].seq);
		assert_int_equal(*(const u8 *)record->data,
				 bridge->requests[0].byte);
		bridge->nr_requests--;
		memmove(bridge->requests, bridge->requests + 1,
			bridge->nr_requests * sizeof(bridge->requests[0]));
	}
	bridge->position++;
	assert_true(bridge->nr_records < WORLD_RECORDS);
	bridge->records[bridge->nr_records++] = *(const u8 *)record->data;
	return 0;
}

/* Each is looked at: after one that was refused the others do not follow. */
int vcs_bridge_deliver_all(struct vcs_bridge *bridge,
			   const struct vcs_bridge_msg *records, size_t nr)
{
	int first = 0, err;

	bridge->nr_deliveries++;
	for (; nr; nr--, records++) {
		if (first && records->position != bridge->position + 1)
			continue;
		err = deliver(bridge, records);
		first = first ? first : err;
	}
	return first;
}

int vcs_bridge_result(struct vcs_bridge *bridge, uint64_t seq)
{
	int err = check(bridge, "RESULT", true);

	if (!err)
		bridge->results[bridge->nr_results++ % 8] = seq;
	return err;
}

int vcs_bridge_fence(struct vcs_bridge *bridge, uint32_t nodeid,
		     uint64_t incarnation, uint64_t fence_cookie,
		     uint32_t delay_ms)
{
	int err = check(bridge, "FENCE", false);

	assert_int_equal(incarnation, bridge->members[nodeid - 1].incarnation);
	if (err)
		return err;
	bridge->fence_nodeid = nodeid;
	bridge->fence_cookie = fence_cookie;
	bridge->fence_delay_ms = delay_ms;
	return 0;
}

int vcs_bridge_may_join(struct vcs_bridge *bridge, uint32_t nodeid,
			bool settled)
{
	int err = check(bridge, "MAY_JOIN", false);

	bridge->join_nodeid = nodeid;
	bridge->join_settled = settled;
	return err ? err : bridge->hold_join ? answer(bridge, -EBUSY, "MAY_JOIN") : 0;
}

int vcs_bridge_join_failed(struct vcs_bridge *bridge, int err,
			   const char *reason)
{
	int ret = check(bridge, "JOIN_FAILED", true);

	if (ret)
		return ret;
	bridge->join_error = err;
	snprintf(bridge->join_text, sizeof(bridge->join_text), "%s", reason);
	bridge->joining = false;
	return 0;
}

int vcs_bridge_evicted(struct vcs_bridge *bridge, enum vcs_leave_reason reason,
		       const char *why)
{
	int err = check(bridge, "EVICTED", true);

	if (!err)
		bridge->evicted = reason + 1;
	return err;
}

int vcs_bridge_suspect(struct vcs_bridge *bridge, uint32_t nodeid, bool suspect,
		       const char *reason)
{
	return check(bridge, "SUSPECT", false);
}

int vcs_bridge_store(struct vcs_bridge *bridge, const void *state, size_t len)
{
	int err = check(bridge, "STORE", true);

	if (err)
		return err;
	assert_true(len <= sizeof(bridge->stored));
	memcpy(bridge->stored, state, len);
	bridge->stored_len = len;
	return 0;
}

/* The program */

static void env_send(void *arg, const struct node *node, u64 dst,
		     const u8 *data, size_t len)
{
	struct vcs_bridge *kernel = arg;
	struct frame frame = {
		.dst = dst,
		.digest = frame_digest(&node->sm.config, node->grace_ms),
		.incarnation = node->incarnation,
	};
	struct packet *packet = &wire[nr_wire++];

	assert_true(nr_wire <= WORLD_WIRE);
	assert_true(kernel->owned);
	world.nr_sent++;
	packet->from = index_of(kernel);
	packet->len = FRAME_HEADER_LEN + len;
	frame_encode_header(&frame, packet->data);
	memcpy(packet->data + FRAME_HEADER_LEN, data, len);
}

static u64 env_now(void *arg)
{
	return world.now;
}

static u64 env_random(void *arg)
{
	return ++world.random * 0x9e3779b97f4a7c15ULL;
}

static struct world_host *host_of(const struct vcs_bridge *kernel)
{
	return &world.hosts[index_of(kernel)];
}

static int env_load(void *arg, u8 *data, size_t max)
{
	const struct world_host *host = host_of(arg);

	memcpy(data, host->file, max);
	return host->len ? (int)host->len : host->disk_err ?: -ENOENT;
}

static void env_save(void *arg, const u8 *data, size_t len)
{
	struct world_host *host = host_of(arg);

	memcpy(host->next, data, len);
	host->next_len = len;
}

static int env_saved(void *arg)
{
	struct world_host *host = host_of(arg);

	if (host->disk_err)
		return host->disk_err;
	memcpy(host->file, host->next, host->next_len);
	host->len = host->next_len;
	return 0;
}

static bool env_facts(void *arg, struct corosync_conf *conf)
{
	const struct vcs_bridge *kernel = arg;
	const struct world_host *host = host_of(kernel);
	u32 n;

	if (world.no_corosync)
		return false;
	memset(conf, 0, sizeof(*conf));
	conf->nodeid = kernel->nodeid;
	conf->two_node = host->nodelist ? host->two_node : world.two_node;
	cman_for_each(n, host->nodelist ?: cman_set_below(world.nr))
		conf_add_node(conf, n + 1, 1 + host->more_votes[n]);
	return true;
}

static void env_address(void *arg, u32 nodeid, struct sockaddr_storage *addr)
{
	struct sockaddr_in *in = (struct sockaddr_in *)addr;

	in->sin_family = AF_INET;
	in->sin_addr.s_addr = nodeid;
}

static void env_log(void *arg, const char *text)
{
	const struct vcs_bridge *kernel = arg;
	struct world_host *host = host_of(kernel);
	size_t used = strlen(host->log);

	if (used + NODE_LINE_MAX >= sizeof(host->log))
		used = 0;
	scnprintf(host->log + used, sizeof(host->log) - used, "%s\n", text);
	if (getenv("VERBOSE"))
		fprintf(stderr, "%llu node %u: %s\n", world.now, kernel->nodeid,
			text);
}

static void env_begun(void *arg)
{
	const struct vcs_bridge *kernel = arg;

	world.claimed[index_of(kernel)]++;
}

/* The world */

/* All that waited was looked at. How long the first wants to wait; -1 nobody. */
static int rest(void)
{
	int first = -1, ms;
	u32 n;

	for (n = 0; n < world.nr; n++) {
		ms = world.nodes[n] ? node_flush(world.nodes[n]) : -1;
		if (ms >= 0 && (first < 0 || ms < first))
			first = ms;
	}
	return first;
}

static void hear(const struct packet *packet)
{
	u32 n;

	for (n = 0; n < world.nr; n++)
		if (world.nodes[n] &&
		    packet->data[FRAME_HEADER_LEN] != world.drop_type &&
		    !(world.cut[packet->from] & BIT_ULL(n)))
			node_packet(world.nodes[n], packet->from + 1,
				    packet->data, packet->len);
}

/* Who wakes up finds all that was sent meanwhile. */
void world_settle(void)
{
	static struct packet here[WORLD_WIRE];
	int wait = rest();
	u32 nr, i;

	while (nr_wire || wait >= 0) {
		nr = nr_wire;
		if (!nr)
			world.now += wait;
		memcpy(here, wire, nr * sizeof(wire[0]));
		nr_wire = 0;
		for (i = 0; i < nr; i++)
			hear(&here[i]);
		wait = rest();
	}
}

void world_kill(u32 n)
{
	struct vcs_bridge *kernel = &world.kernels[n];

	kernel->owned = false;
	if (kernel->view.generation)
		kernel->frozen = true;
}

void world_daemon(u32 n)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	struct node_env env = {
		.send = env_send,
		.now_ms = env_now,
		.random = env_random,
		.conf = env_facts,
		.address = env_address,
		.load = env_load,
		.save = env_save,
		.saved = env_saved,
		.file = "the file",
		.log = env_log,
		.claimed = env_begun,
		.arg = kernel,
	};

	world_kill(n);
	kernel->die_at = NULL;
	kernel->die_after = 0;
	if (!world.nodes[n])
		world.nodes[n] = malloc(sizeof(struct node));
	assert_non_null(world.nodes[n]);
	node_init(world.nodes[n], &env);
	world.nodes[n]->bridge = kernel;
	node_corosync_quorate(world.nodes[n], true);
}

void world_beats(u32 nr)
{
	u32 n;

	while (nr--) {
		world.now += HEARTBEAT_MS;
		for (n = 0; n < world.nr; n++) {
			if (!world.nodes[n])
				continue;
			node_tick(world.nodes[n], 0);
			if (world.kernels[n].asks &&
			    world.nodes[n]->phase != NODE_UNCLAIMED)
				node_dispatch(world.nodes[n]);
			world_settle();
		}
	}
}

void world_make(u32 nr, bool two_node)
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
		world_daemon(n);
	}
}

void world_form(u32 nr, bool two_node)
{
	u32 n;

	world_make(nr, two_node);
	/* One whose table names nobody else listens for a minute. */
	world_beats(nr > 1 ? 30 : 700);
	for (n = 0; n < nr; n++) {
		assert_int_equal(world.kernels[n].view.generation, 1);
		assert_int_equal(world.kernels[n].view.nr_members, nr);
		assert_true(world.kernels[n].quorate);
		world.kernels[n].nr_changes = 0;
		world.kernels[n].nr_views = 0;
	}
}

void world_ask(u32 n, u8 byte)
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

void world_submit(u32 n, u8 byte)
{
	world_ask(n, byte);
	if (!world.kernels[n].owned)
		return;
	node_dispatch(world.nodes[n]);
	node_flush(world.nodes[n]);
}

void world_fenced(u32 n, enum vcs_fence_result result)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	struct vcs_bridge_fenced fenced = {
		.fence_cookie = kernel->fence_cookie,
		.nodeid = kernel->fence_nodeid,
		.result = result,
	};

	kernel->fence_cookie = 0;
	node_ops.fenced(kernel, ++kernel->last_seq, &fenced, world.nodes[n]);
	world_settle();
}

u64 world_leave(u32 n, enum vcs_ub_how how)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	u64 seq = ++kernel->last_seq;

	node_ops.leave(kernel, seq, how, world.nodes[n]);
	world_settle();
	return seq;
}

void world_lose(u32 n)
{
	u32 other;

	for (other = 0; other < world.nr; other++) {
		if (other == n || !world.nodes[other])
			continue;
		world.cut[n] |= BIT_ULL(other);
		world.cut[other] |= BIT_ULL(n);
		node_lost(world.nodes[other], BIT_ULL(n));
		if (world.nodes[n])
			node_lost(world.nodes[n], BIT_ULL(other));
	}
	world_settle();
}

void world_reborn(u32 n, u64 incarnation)
{
	struct vcs_bridge *kernel = &world.kernels[n];
	u64 earlier = kernel->incarnation;

	memset(kernel, 0, sizeof(*kernel));
	kernel->nodeid = n + 1;
	kernel->earlier = earlier;
	kernel->incarnation = incarnation;
	kernel->joining = true;
}
