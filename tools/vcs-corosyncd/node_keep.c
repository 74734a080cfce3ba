// SPDX-License-Identifier: GPL-2.0-only
/*
 * What outlives this process, in the kernel: the table of the incarnation, where the
 * records stood, and what keep.h says. And the beginning of a successor: what
 * the kernel lacks of the last decision, and when its freeze may end.
 */
#include "../../cman_plugin/proto/sm.h"
#include "../../cman_plugin/proto/cursor.h"
#include "node_int.h"

#define STORE_VERSION	3
/* And the nodes of table 0. They take less room than the table that the view then lacks. */
#define STORE_HEAD	30

_Static_assert(STORE_HEAD + CMAN_CHECKPOINT_MAX <= VCS_USERBRIDGE_STATE_MAX,
	       "the kernel has no room for it");

enum {
	STORE_TWO_NODE		= 1 << 0,
	STORE_WAIT_FOR_ALL	= 1 << 1,
	STORE_REBOOT_FENCES	= 1 << 2,
	STORE_TABLES		= 1 << 3,	/* it has said that it stores them */
};

static void put_head(struct cman_writer *w, const struct node *node, u64 position)
{
	const struct cman_config *config = &node->sm.config;
	u32 nr = config->nodes.version ? 0 : config->nodes.nr, i;

	cman_put_u8(w, STORE_VERSION);
	cman_put_u8(w, (config->two_node ? STORE_TWO_NODE : 0) |
		    (config->wait_for_all ? STORE_WAIT_FOR_ALL : 0) |
		    (config->reboot_fences ? STORE_REBOOT_FENCES : 0) |
		    (node->sm.reconfig.stored ? STORE_TABLES : 0));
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

/* @position: where the records will stand when what was decided is done. */
bool node_store(struct node *node, u64 position)
{
	struct cman_writer w = { .p = node->kept, .max = sizeof(node->kept) };
	size_t len;

	put_head(&w, node, position);
	len = cman_checkpoint_save(&node->sm, w.p + w.len, w.max - w.len);
	if (w.error || !len) {
		node_give_up(node, "the state does not fit");
		return false;
	}
	/* What the kernel did not take, nobody may be told. */
	return node_said(node, vcs_bridge_store(node->bridge, node->kept,
						w.len + len), "STORE") &&
	       node->phase == NODE_ON;
}

static bool get_head(struct cman_reader *r, struct cman_config *config,
		     u32 grace_ms, u64 *position, bool *stores)
{
	u8 version = cman_get_u8(r), flags = cman_get_u8(r);
	u32 hold_ms, i;

	memset(config, 0, sizeof(*config));
	config->two_node = flags & STORE_TWO_NODE;
	config->wait_for_all = flags & STORE_WAIT_FOR_ALL;
	config->reboot_fences = flags & STORE_REBOOT_FENCES;
	*stores = flags & STORE_TABLES;
	config->fence_delay_ms = cman_get_u32(r);
	config->join_wait_ms = cman_get_u32(r);
	hold_ms = cman_get_u32(r);
	config->nodeid = cman_get_u32(r);
	config->nodes.nr = cman_get_u32(r);
	if (version != STORE_VERSION || config->nodes.nr > CMAN_NODES_MAX)
		return false;
	for (i = 0; i < config->nodes.nr; i++) {
		config->nodes.node[i].nodeid = cman_get_u32(r);
		config->nodes.node[i].votes = cman_get_u32(r);
	}
	*position = cman_get_u64(r);
	table_derive(config, grace_ms);
	config->hold_ms = hold_ms;
	/* Without nodes here, cman_checkpoint_restore() finds the table. */
	return !r->error && (!config->nodes.nr || !cman_config_check(config));
}

static u32 records_in(const u8 *batch, u32 len)
{
	struct cman_agreed_msg record;
	size_t pos = 0;
	u32 nr = 0;

	while (cman_batch_next(batch, len, &pos, &record))
		nr++;
	return nr;
}

/* What the kernel lacks of the last decision; false: they do not match. */
static bool find_missing(struct node *node, u64 position)
{
	const struct cman_state *state = &node->sm.state;
	u32 len = 0;
	const u8 *last = cman_checkpoint_last_decision(&node->sm, &len);

	node->missing = 0;
	node->missing_view = false;
	if (node->sm.role != CMAN_ROLE_MEMBER)
		return !node->generation;
	if (node->generation && memcmp(&node->uuid, &state->uuid,
				       sizeof(node->uuid)))
		return false;
	if (last[0] == CMAN_VALUE_VIEW) {
		node->missing_view = node->generation != state->generation;
		return !node->missing_view || !node->generation ||
		       node->generation + 1 == state->generation;
	}
	if (node->generation != state->generation || position < node->position ||
	    position - node->position > records_in(last, len))
		return false;
	node->missing = position - node->position;
	return true;
}

static bool go_on_with(struct node *node, const u8 *kept, size_t len)
{
	struct cman_reader r = { .p = kept, .len = len };
	u64 now = node->env.now_ms(node->env.arg), position;
	struct cman_config config;
	bool stores;

	if (!get_head(&r, &config, node->grace_ms, &position, &stores))
		return false;
	node_init_sm(node, &config);
	/* Which table is on the disk is known when it was written again. */
	node->sm.reconfig.stored = stores;
	return !cman_checkpoint_restore(&node->sm, r.p, r.len, now,
					node->env.random(node->env.arg)) &&
	       find_missing(node, position);
}

static void believe(struct node *node, const struct vcs_bridge_snapshot *belief)
{
	u32 i;

	memset(&node->attest, 0, sizeof(node->attest));
	memset(node->addrs, 0, sizeof(node->addrs));
	node->attest.load_id = belief->load_id;
	for (i = 0; i < VCS_PREV_INCARNATIONS_MAX; i++)
		node->attest.prev_incarnations[i] = belief->prev_incarnations[i];
	memcpy(node->attest.machine_id, belief->machine_id, VCS_MACHINE_ID_LEN);
	node->attest.drained = belief->drained;
	node->incarnation = belief->incarnation;
	node->grace_ms = belief->grace_ms;
	memcpy(node->uuid.id, belief->view.uuid, VCS_UUID_LEN);
	node->generation = belief->view.generation;
	node->position = belief->position;
	node->missing = 0;
	node->missing_view = false;
	node->frozen = belief->suspended;
	node->frozen_until_ms = node->env.now_ms(node->env.arg) +
				node->grace_ms / 2;
	node->asked_to_join = false;
	node->leave_seq = 0;
	node->closing = false;
	node->quorate = false;
	node->said_generation = 0;
	scnprintf(node->reason, sizeof(node->reason),
		  "the daemon has just started");
	node->nr_submits = 0;
	node->nr_given = 0;
	node->nr_records = 0;
	node->held_len = 0;
	node->nr_answers = 0;
	node->disk.done = false;
	node->list.refuse_ms = 0;
	node->waits[0] = '\0';
	node->grace_mismatch_logged = false;
}

/* An incarnation whose promises are lost must not answer as if it had made none. */
static void begin(struct node *node, const struct vcs_bridge_snapshot *belief)
{
	bool good = belief->state && go_on_with(node, belief->state,
						belief->state_len);

	if (!good && (node->generation || belief->state)) {
		node_evict(node, VCS_LEAVE_INCONSISTENT,
			   "what its last daemon promised is not known");
		return;
	}
	node->phase = good ? NODE_ON : NODE_IDLE;
	if (!good)
		return;
	node_log(node, "goes on as node %u with view %llu",
		 node->sm.config.nodeid, node->generation);
	if (!node->frozen)
		node_thaw(node);
}

void node_claim(struct node *node)
{
	struct vcs_bridge_snapshot belief;
	int ret = vcs_bridge_claim(node->bridge, TABLE_DEADLINE_MS, &belief);

	if (ret) {
		/* No such cluster yet: that is no news. */
		if (ret != -ENOENT && !node->complained)
			node_log(node, "cannot claim the cluster: %s",
				 vcs_bridge_error(node->bridge)->text);
		node->complained = ret != -ENOENT;
		/* Without its module there is no cluster, either. */
		node->between &= ret != -ENOENT && ret != -ENOPROTOOPT;
		return;
	}
	node->complained = false;
	node->phase = NODE_IDLE;
	node->env.begun(node->env.arg);
	believe(node, &belief);
	begin(node, &belief);
}

static void say_missing_records(struct node *node)
{
	u32 len = 0, skip;
	const u8 *last = cman_checkpoint_last_decision(&node->sm, &len);
	struct cman_agreed_msg record;
	size_t pos = 0;

	if (!node->missing)
		return;
	skip = records_in(last, len) - node->missing;
	while (node->phase == NODE_ON &&
	       cman_batch_next(last, len, &pos, &record)) {
		if (skip)
			skip--;
		else
			node_add_record(node, record.nodeid, record.data,
					record.len);
	}
	node_say_records(node);
	node->missing = 0;
}

/* The kernel hears the rest of what was decided, and acts again. */
void node_thaw(struct node *node)
{
	bool quorate = node->corosync_quorate && !node->missing_view &&
		       cman_checkpoint_is_quorate(&node->sm);

	if (node->frozen) {
		node->frozen = false;
		node->said_generation = node->generation;
		node->said_quorate = quorate;
		if (!node_said(node, vcs_bridge_resume(node->bridge,
						       node->uuid.id,
						       node->generation, quorate,
						       quorate ? "enough votes within reach" :
								 node->reason),
			       "RESUME"))
			return;
		node_log(node, "resumed view %llu, %squorate", node->generation,
			 quorate ? "" : "not ");
	}
	if (node->missing_view) {
		node->missing_view = false;
		cman_checkpoint_get_view(&node->sm, &node->view);
		node_say_view(node, &node->view);
	}
	say_missing_records(node);
}
