// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checkpoint, which the kernel keeps across daemon restarts. The checkpoint holds the
 * configuration, the message position, and the protocol's durable state. A new daemon restores the
 * checkpoint, resumes the cluster, and passes to the kernel any part of the last decision that the
 * kernel has not yet received.
 */
#include "../../cman_plugin/proto/cursor.h"
#include "../../cman_plugin/proto/sm.h"
#include "node_int.h"

#define CHECKPOINT_VERSION	3
/* Size of the header's fixed part. At config_version 0, the header also lists each node. */
#define CHECKPOINT_HEADER_LEN	30

static_assert(CHECKPOINT_HEADER_LEN + CMAN_CHECKPOINT_MAX <= VCS_USERBRIDGE_STATE_MAX,
	      "the checkpoint must fit in the kernel's buffer");

enum {
	CHECKPOINT_TWO_NODE		= 1 << 0,
	CHECKPOINT_WAIT_FOR_ALL		= 1 << 1,
	CHECKPOINT_REBOOT_FENCES	= 1 << 2,
	CHECKPOINT_NODELIST_STORED	= 1 << 3,
};

static void encode_checkpoint_header(struct cman_writer *w, const struct node *node, u64 position)
{
	const struct cman_config *config = &node->sm.config;
	u32 nr = config->nodes.version ? 0 : config->nodes.nr, i;

	cman_put_u8(w, CHECKPOINT_VERSION);
	cman_put_u8(w, (config->two_node ? CHECKPOINT_TWO_NODE : 0) |
		    (config->wait_for_all ? CHECKPOINT_WAIT_FOR_ALL : 0) |
		    (config->reboot_fences ? CHECKPOINT_REBOOT_FENCES : 0) |
		    (node->sm.reconfig.stored ? CHECKPOINT_NODELIST_STORED : 0));
	cman_put_u32(w, config->fence_delay_ms);
	cman_put_u32(w, config->join_wait_ms);
	cman_put_u32(w, config->hold_ms);
	cman_put_u32(w, config->nodeid);
	cman_put_u32(w, nr);
	for (i = 0; i < nr; i++) {
		cman_put_u32(w, config->nodes.node[i].nodeid);
		cman_put_u32(w, config->nodes.node[i].votes);
	}
	cman_put_u64(w, position);
}

/*
 * Save the protocol state in the kernel, for use after a daemon restart. @position is the sequence
 * number, within the view, of the last decided message.
 */
bool node_store_checkpoint(struct node *node, u64 position)
{
	struct cman_writer w = { .p = node->checkpoint, .max = sizeof(node->checkpoint) };
	size_t len;

	encode_checkpoint_header(&w, node, position);
	len = cman_checkpoint_save(&node->sm, w.p + w.len, w.max - w.len);
	if (w.error || !len) {
		node_schedule_bridge_reconnect(node, "checkpoint too large");
		return false;
	}
	/*
	 * If the checkpoint cannot be stored, the callers send no packets. The peers thus never see
	 * protocol state that a daemon restart would lose.
	 */
	return node_handle_bridge_result(node, vcs_bridge_store(node->bridge, node->checkpoint,
								w.len + len), "STORE") &&
	       node->phase == NODE_ACTIVE;
}

static bool decode_checkpoint_header(struct cman_reader *r, struct cman_config *config,
				     u32 grace_ms, u64 *position, bool *has_stored)
{
	u8 version = cman_get_u8(r), flags = cman_get_u8(r);
	u32 hold_ms, i;

	memset(config, 0, sizeof(*config));
	config->two_node = flags & CHECKPOINT_TWO_NODE;
	config->wait_for_all = flags & CHECKPOINT_WAIT_FOR_ALL;
	config->reboot_fences = flags & CHECKPOINT_REBOOT_FENCES;
	*has_stored = flags & CHECKPOINT_NODELIST_STORED;
	config->fence_delay_ms = cman_get_u32(r);
	config->join_wait_ms = cman_get_u32(r);
	hold_ms = cman_get_u32(r);
	config->nodeid = cman_get_u32(r);
	config->nodes.nr = cman_get_u32(r);
	if (version != CHECKPOINT_VERSION || config->nodes.nr > CMAN_NODES_MAX)
		return false;
	for (i = 0; i < config->nodes.nr; i++) {
		config->nodes.node[i].nodeid = cman_get_u32(r);
		config->nodes.node[i].votes = cman_get_u32(r);
	}
	*position = cman_get_u64(r);
	config_set_protocol_params(config, grace_ms);
	config->hold_ms = hold_ms;
	/* If the header lists no nodes, the nodelist is restored later with the protocol state. */
	return !r->error && (!config->nodes.nr || !cman_config_check(config));
}

static u32 count_msgs_in_batch(const u8 *batch, u32 len)
{
	struct cman_agreed_msg record;
	size_t pos = 0;
	u32 nr = 0;

	while (cman_batch_next(batch, len, &pos, &record))
		nr++;
	return nr;
}

/*
 * Determine which view or messages of the last decision the kernel has not received. Returns false
 * if the kernel's state contradicts the checkpoint.
 */
static bool find_undelivered_view_or_msgs(struct node *node, u64 position)
{
	const struct cman_state *state = &node->sm.state;
	u32 len = 0;
	const u8 *last = cman_checkpoint_last_decision(&node->sm, &len);

	node->nr_missing_msgs = 0;
	node->missing_view = false;
	if (node->sm.role != CMAN_ROLE_MEMBER)
		return !node->generation;
	if (node->generation && memcmp(&node->uuid, &state->uuid, sizeof(node->uuid)))
		return false;
	if (last[0] == CMAN_VALUE_VIEW) {
		node->missing_view = node->generation != state->generation;
		return !node->missing_view || !node->generation ||
		       node->generation + 1 == state->generation;
	}
	if (node->generation != state->generation || position < node->position ||
	    position - node->position > count_msgs_in_batch(last, len))
		return false;
	node->nr_missing_msgs = position - node->position;
	return true;
}

void node_init_state_machine(struct node *node, const struct cman_config *config)
{
	struct vcs_uuid uuid;

	for (u32 i = 0; i < VCS_UUID_LEN; i++)
		uuid.id[i] = (u8)node->env.random();
	cman_sm_init(&node->sm, config, node->incarnation, &node->join_info, &uuid,
		     node->env.now_ms());
}

static bool restore_checkpoint(struct node *node, const u8 *data, size_t len)
{
	struct cman_reader r = { .p = data, .len = len };
	u64 now = node->env.now_ms(), position;
	struct cman_config config;
	bool has_stored;

	if (!decode_checkpoint_header(&r, &config, node->grace_ms, &position, &has_stored))
		return false;
	node_init_state_machine(node, &config);
	/*
	 * The checkpoint shows only whether a nodelist file exists. The file's config_version stays
	 * unknown until the file is next written.
	 */
	node->sm.reconfig.stored = has_stored;
	return !cman_checkpoint_restore(&node->sm, r.p, r.len, now, node->env.random()) &&
	       find_undelivered_view_or_msgs(node, position);
}

static void load_kernel_snapshot(struct node *node, const struct vcs_bridge_snapshot *snapshot)
{
	memset(&node->join_info, 0, sizeof(node->join_info));
	memset(node->addrs, 0, sizeof(node->addrs));
	node->join_info.load_id = snapshot->load_id;
	for (u32 i = 0; i < VCS_PREV_INCARNATIONS_MAX; i++)
		node->join_info.prev_incarnations[i] = snapshot->prev_incarnations[i];
	memcpy(node->join_info.machine_id, snapshot->machine_id, VCS_MACHINE_ID_LEN);
	node->join_info.drained = snapshot->drained;
	node->incarnation = snapshot->incarnation;
	node->grace_ms = snapshot->grace_ms;
	memcpy(node->uuid.id, snapshot->view.uuid, VCS_UUID_LEN);
	node->generation = snapshot->view.generation;
	node->position = snapshot->position;
	node->nr_missing_msgs = 0;
	node->missing_view = false;
	node->suspended = snapshot->suspended;
	node->suspended_until_ms = node->env.now_ms() + node->grace_ms / 2;
	node->join_requested = false;
	node->leave_seq = 0;
	node->closing = false;
	node->quorate = false;
	node->reported_generation = 0;
	scnprintf(node->reason, sizeof(node->reason), "the daemon has just started");
	node->nr_submits = 0;
	node->nr_given = 0;
	node->nr_msgs = 0;
	node->submit_len = 0;
	node->nr_deferred = 0;
	node->save.done = false;
	node->sync.refuse_ms = 0;
	node->last_status[0] = '\0';
	node->grace_mismatch_logged = false;
}

/*
 * Restore the protocol state from the checkpoint. If the checkpoint is invalid, or is missing
 * although a view exists, the Paxos state is lost, so evict this node.
 */
static void restore_state_or_evict(struct node *node, const struct vcs_bridge_snapshot *snapshot)
{
	bool restored = snapshot->state && restore_checkpoint(node, snapshot->state,
							      snapshot->state_len);

	if (!restored && (node->generation || snapshot->state)) {
		node_evict_self(node, VCS_LEAVE_INCONSISTENT,
				"the previous daemon's checkpoint is missing or invalid");
		return;
	}
	node->phase = restored ? NODE_ACTIVE : NODE_IDLE;
	if (!restored)
		return;
	node_log(node, "restored the checkpoint: continuing as node %u in view %llu",
		 node->sm.config.nodeid, node->generation);
	if (!node->suspended)
		node_resume_cluster(node);
}

void node_take_bridge_ownership(struct node *node)
{
	struct vcs_bridge_snapshot snapshot;
	int ret = vcs_bridge_claim(node->bridge, BRIDGE_DEADLINE_MS, &snapshot);

	if (ret) {
		/* Do not log -ENOENT: it is normal that the cluster does not exist yet. */
		if (ret != -ENOENT && !node->error_logged)
			node_log(node, "cannot connect to the cluster's bridge: %s",
				 vcs_bridge_error(node->bridge)->text);
		node->error_logged = ret != -ENOENT;
		/* Stop trying to regain the bridge if the cluster or the bridge module is gone. */
		node->reclaiming &= ret != -ENOENT && ret != -ENOPROTOOPT;
		return;
	}
	node->error_logged = false;
	node->phase = NODE_IDLE;
	node->env.claimed(node);
	load_kernel_snapshot(node, &snapshot);
	restore_state_or_evict(node, &snapshot);
}

static void deliver_missing_msgs(struct node *node)
{
	u32 len = 0, skip;
	const u8 *last = cman_checkpoint_last_decision(&node->sm, &len);
	struct cman_agreed_msg record;
	size_t pos = 0;

	if (!node->nr_missing_msgs)
		return;
	skip = count_msgs_in_batch(last, len) - node->nr_missing_msgs;
	while (node->phase == NODE_ACTIVE && cman_batch_next(last, len, &pos, &record)) {
		if (skip)
			skip--;
		else
			node_queue_msg(node, record.nodeid, record.data, record.len);
	}
	node_deliver_msgs(node);
	node->nr_missing_msgs = 0;
}

/* Resume the suspended cluster, and deliver any decided view or messages that the kernel lacks. */
void node_resume_cluster(struct node *node)
{
	bool quorate = node->corosync_quorate && !node->missing_view &&
		       cman_checkpoint_self_is_quorate(&node->sm);

	if (node->suspended) {
		node->suspended = false;
		node->reported_generation = node->generation;
		node->reported_quorate = quorate;

		int ret = vcs_bridge_resume(node->bridge, node->uuid.id, node->generation, quorate,
					    quorate ? "enough votes are reachable" : node->reason);

		if (!node_handle_bridge_result(node, ret, "RESUME"))
			return;
		node_log(node, "resumed view %llu, %squorate", node->generation,
			 quorate ? "" : "not ");
	}
	if (node->missing_view) {
		node->missing_view = false;
		cman_checkpoint_get_view(&node->sm, &node->view);
		node_publish_view(node, &node->view);
	}
	deliver_missing_msgs(node);
}
