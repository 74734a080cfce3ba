// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --reconfig, an administrator changes the nodelist continually while faults are injected.
 * Each machine boots from the nodelist on its disk. A new nodelist may reach the disk late or
 * never.
 *
 * Some seeds are fault-free instead: one of 15 nodes is powered off during a change, and then
 * starts 100 times with the old nodelist.
 */
#include "cman_plugin/proto/wire.h"
#include "sim.h"

#define MACHINES		8
#define MANY			15
#define STARTS			100
#define FAULT_FREE_EVERY	500
#define DRAIN_MS		3000	/* time for all queued writes to complete */

static bool is_fault_free_seed(const struct sim *sim)
{
	return !sim->daemon && sim->seed % FAULT_FREE_EVERY == 0;
}

static u32 nodeid_of(const struct sim *sim, u32 machine)
{
	return sim->config.nodes.node[machine].nodeid;
}

/* Converts a bitmap of indexes into @list to a bitmap of machine indexes. */
u64 sim_indexes_to_machines(const struct sim *sim, const struct cman_nodelist *list, u64 indexes)
{
	u64 machines = 0;
	u32 i;

	cman_for_each(i, indexes & cman_indexes_below(list->nr))
		machines |= BIT_ULL(sim_node_index(sim, list->node[i].nodeid));
	return machines;
}

u64 sim_machines_eligible_to_join(const struct sim *sim)
{
	return sim_indexes_to_machines(sim, &sim->newest,
				       cman_nodes_eligible_to_join(&sim->newest));
}

void sim_reconfig_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	struct cman_nodelist *first = &sim->newest;
	u32 nr = is_fault_free_seed(sim) ? MANY : 2 + sim_random_below(sim, 4), i;

	sim->n = is_fault_free_seed(sim) ? MANY + 1 : MACHINES;
	memset(&config->nodes, 0, sizeof(config->nodes));
	for (i = 0; i < sim->n; i++)
		cman_nodelist_add(&config->nodes, 1 + i, 1);
	while (first->nr < nr) {
		i = 1 + sim_random_below(sim, is_fault_free_seed(sim) ? MANY : MACHINES);
		if (cman_node_index(first, i) == CMAN_NO_INDEX)
			cman_nodelist_add(first, i, 1);
	}
	cman_for_each(i, sim_machines_eligible_to_join(sim))
		sim->machines[i].disk = *first;
	sim_update_majority_stored_version(sim);
	config->two_node = false;
	config->wait_for_all = false;
	sim->storage_fence = !is_fault_free_seed(sim) && sim->seed % 5 == 3;
	sim->forced_from = ~0ULL;
	sim->heal_at = 60000;
	sim->chaos_ms = 1000 + sim_random_below(sim, 12000);
	sim_schedule_event(sim, SIM_ADMIN, 3000);
	if (!is_fault_free_seed(sim))
		return;
	sim->fault_free = true;
	sim->heal_at = 1000000;
	sim->loss = 0;
	sim->delay_max = 5;
	sim->reorder = 0;
	sim->slow_io = 0;
	for (i = 0; i < sim->n; i++)
		sim_schedule_event(sim, SIM_START, 0)->node = i;
}

/* Of sim->n machines, put the first @nr into the initial nodelist and boot them. */
void sim_start_first_machines(struct sim *sim, u32 nr)
{
	u32 i;

	memset(&sim->config.nodes, 0, sizeof(sim->config.nodes));
	for (i = 0; i < sim->n; i++)
		cman_nodelist_add(&sim->config.nodes, 1 + i, 1);
	for (i = 0; i < nr; i++)
		cman_nodelist_add(&sim->newest, 1 + i, 1);
	for (i = 0; i < nr; i++) {
		sim->machines[i].disk = sim->newest;
		sim_schedule_event(sim, SIM_START, 0)->node = i;
	}
	sim_update_majority_stored_version(sim);
}

static bool node_is_removed(const struct cman_nodelist *list, u32 nodeid)
{
	return !cman_is_joint_config(list) &&
	       list->node[cman_node_index(list, nodeid)].state != CMAN_NODE_ACTIVE;
}

/* Returns false if the machine has no nodelist. */
bool sim_nodelist_load(const struct sim *sim, u32 node, struct cman_config *config)
{
	config->nodes = sim->machines[node].disk;
	return config->nodes.nr;
}

void sim_nodelist_report_stored(struct sim *sim, struct sim_inc *inc)
{
	struct cman_event event = {
		.type = CMAN_EV_STORED,
		.stored.version = sim->machines[inc->node].disk.version,
	};

	sim_feed_event(sim, inc, &event);
}

/*
 * Like the module, send removal notices on some ticks. The simulator authenticates a notice by the
 * node ID alone.
 */
void sim_send_removal_notices(struct sim *sim, struct sim_inc *inc)
{
	const struct cman_nodelist *list = &inc->sm->config.nodes;
	u8 packet[CMAN_REMOVAL_NOTICE_LEN];
	u32 i;

	if (inc->last_tick / sim->config.heartbeat_ms % 3)
		return;
	cman_for_each(i, cman_indexes_below(list->nr) & ~inc->sm->all) {
		cman_removal_notice_encode(&list->node[i].notice, packet);
		sim_transmit(sim, inc, sim_indexes_to_machines(sim, list, cman_bit(i)), packet,
			     sizeof(packet));
	}
}

/* Returns false if the packet is not a removal notice. */
bool sim_recv_removal_notice(struct sim *sim, struct sim_inc *inc, const struct sim_event *packet)
{
	struct cman_event event = { .type = CMAN_EV_REMOVAL_NOTICE };

	if (!cman_removal_notice_decode(&event.notice, packet->data, packet->len))
		return false;
	if (event.notice.proof != nodeid_of(sim, inc->node))
		return true;
	sim_feed_event(sim, inc, &event);
	if (sim->actions.drop || !inc->up || !inc->hello_len)
		return true;
	model_cover("removal notice", 1);
	sim_transmit(sim, inc, BIT_ULL(packet->from), inc->hello, inc->hello_len);
	return true;
}

static void record_newest_nodelist(struct sim *sim, const struct sim_inc *inc)
{
	const struct cman_nodelist *list = &inc->nodelist;
	u32 i;

	if (list->version <= sim->newest.version)
		return;
	model_cover("failure timeout change",
		    list->failure_timeout_ms != sim->newest.failure_timeout_ms);
	sim->newest = *list;
	model_cover("nodelist change", list->version % 2 == 0);
	sim_trace(sim, inc, "nodelist version %llu%s", (unsigned long long)list->version,
		  list->two_node ? ", two_node" : "");
	for (i = 0; i < list->nr; i++)
		sim_trace(sim, inc, "    node %u: state %u, %u votes", list->node[i].nodeid,
			  list->node[i].state, list->node[i].votes);
}

/*
 * Called when a forced nodelist has been stored. If the forced nodelist was based on an outdated
 * version, the out-of-service machines can hold a conflicting nodelist. In that case, wipe the
 * disks of those machines and boot them.
 */
static void finish_forced_nodelist(struct sim *sim)
{
	u32 i;

	for (i = 0; i < sim->n && sim->must_wipe; i++) {
		struct sim_machine *machine = &sim->machines[i];

		if (!machine->out_of_service)
			continue;
		memset(&machine->disk, 0, sizeof(machine->disk));
		machine->out_of_service = false;
		sim_boot(sim, i);
	}
	sim->newest.version = 0;
	/* A survivor can still adopt an older nodelist, even one whose stored copies were wiped. */
	sim->majority_stored = min_t(u64, sim->majority_stored, sim->forced);
	sim->disaster_ms = 0;
	sim->forced = 0;
}

void sim_nodelist_store(struct sim *sim, struct sim_inc *inc)
{
	if (sim->forced && inc->nodelist.forced && inc->nodelist.version >= sim->forced)
		finish_forced_nodelist(sim);
	sim->machines[inc->node].disk = inc->nodelist;
	sim_update_majority_stored_version(sim);
	record_newest_nodelist(sim, inc);
	if (node_is_removed(&inc->nodelist, nodeid_of(sim, inc->node))) {
		model_cover("removal learned late", !inc->view);
		if (inc->view && !inc->leaving)
			sim_schedule_event(sim, SIM_LEAVE,
					   sim->now + sim_random_below(sim, 3000))->inc = inc->id;
	}
	sim_nodelist_report_stored(sim, inc);
}

static int request_nodelist_change(struct sim *sim, struct sim_inc *inc, struct cman_nodelist *list,
				   bool force_nodelist)
{
	struct cman_event event = { .type = CMAN_EV_RECONFIG,
				    .reconfig = { list, force_nodelist } };
	u64 left = 0;
	u32 i;

	for (i = 0; i < list->nr; i++)
		if (list->node[i].state != CMAN_NODE_TOMBSTONE)
			left |= cman_bit(i);
	list->two_node = cman_set_weight(left) == 2 && cman_sum_votes(list, left) == 2 &&
			 list->node[cman_set_first(left)].votes == 1 && sim->seed % 3;
	sim_feed_event(sim, inc, &event);
	sim->was_forced |= force_nodelist && !sim->actions.result;
	return sim->actions.result;
}

static void add_node(struct cman_nodelist *list, u32 nodeid, u32 votes)
{
	u32 i = cman_node_index(list, nodeid);

	if (i == CMAN_NO_INDEX)
		i = list->nr++;
	list->node[i] = (struct cman_node){
		.nodeid = nodeid, .votes = votes, .notice = list->node[i].notice,
	};
}

/* As in the module, a node gets a tombstone only if it has left and needs no fence. */
static bool node_may_get_tombstone(struct sim *sim, struct sim_inc *inc, u32 nodeid)
{
	return !inc->nr_work && inc->core->synced &&
	       sim_core_may_join(sim, inc, nodeid, false);
}

static void edit_nodelist_randomly(struct sim *sim, struct sim_inc *inc, struct cman_nodelist *list)
{
	u32 nodeid = nodeid_of(sim, sim_random_below(sim, sim->n));
	u32 i = cman_node_index(list, nodeid);
	struct cman_node *node = &list->node[i % CMAN_NODES_MAX];

	if (i == CMAN_NO_INDEX || node->state == CMAN_NODE_TOMBSTONE) {
		add_node(list, nodeid, cman_set_weight(cman_configured_nodes(list)) > 1);
	} else if (node->state == CMAN_NODE_REMOVED) {
		if (!node_may_get_tombstone(sim, inc, nodeid))
			return;
		node->state = CMAN_NODE_TOMBSTONE;
		node->notice = (struct cman_removal_notice){ .version = list->version,
							     .proof = nodeid };
	} else if (sim_chance(sim, 600)) {
		node->state = CMAN_NODE_REMOVED;
		node->votes = 0;
	} else if (sim_chance(sim, 500)) {
		node->votes = sim_random_below(sim, 4);
	} else {
		u16 port = node->addr[0].port + 1;

		for (i = 0; i < VCS_LINKS_MAX; i++)
			if (!i || node->addr[i].port)
				node->addr[i].port = port;
	}
}

/*
 * Add a link to all nodes, or remove a link from all nodes. The simulated network ignores links, so
 * the change does not affect which packets arrive.
 */
static void toggle_link(struct sim *sim, struct cman_nodelist *list)
{
	u32 link = 1 + sim_random_below(sim, VCS_LINKS_MAX - 1), i;
	bool exists = list->node[0].addr[link].port;

	for (i = 0; i < list->nr; i++) {
		struct cman_endpoint *addr = list->node[i].addr;

		addr[0].port = addr[0].port ?: 1;
		addr[link] = (struct cman_endpoint){ 0 };
		if (!exists)
			addr[link] = (struct cman_endpoint){ { link, i }, addr[0].port };
	}
	model_cover("link change", 1);
}

/* Returns a timeout of 3 to 40 heartbeat intervals, or 0 to use the join options' timeout. */
static u32 random_failure_timeout_ms(struct sim *sim)
{
	u32 heartbeats = CMAN_DEAD_THRESHOLD_MIN + sim_random_below(sim, 38);

	return sim_chance(sim, 200) ? 0 : heartbeats * sim->config.heartbeat_ms;
}

static void request_random_change(struct sim *sim, struct sim_inc *inc)
{
	struct cman_nodelist list = inc->sm->config.nodes;

	do {
		edit_nodelist_randomly(sim, inc, &list);
	} while (sim_chance(sim, 400));
	if (sim->links && sim_chance(sim, 300))
		toggle_link(sim, &list);
	if (sim->timeouts && sim_chance(sim, 300))
		list.failure_timeout_ms = random_failure_timeout_ms(sim);
	/* Sometimes submit an invalid change that reorders the nodes. */
	if (list.nr > 1 && sim_chance(sim, 20)) {
		struct cman_node node = list.node[0];

		list.node[0] = list.node[list.nr - 1];
		list.node[list.nr - 1] = node;
	}
	request_nodelist_change(sim, inc, &list, false);
}

/* A new host gets a copy of the nodelist once the change is complete. */
void sim_provision_new_hosts(struct sim *sim)
{
	u32 i;

	if (cman_is_joint_config(&sim->newest) || sim->disaster_ms)
		return;
	cman_for_each(i, sim_machines_eligible_to_join(sim)) {
		if (sim->machines[i].disk.nr)
			continue;
		sim->machines[i].disk = sim->newest;
		sim_update_majority_stored_version(sim);
		sim_rejoin(sim, i);
	}
}

/* Returns the machines that have a nodelist and may be powered on. */
static u64 machines_in_service(const struct sim *sim)
{
	u64 machines = 0;
	u32 i;

	for (i = 0; i < sim->n; i++)
		if (sim->machines[i].disk.nr && !sim->machines[i].out_of_service)
			machines |= BIT_ULL(i);
	return machines;
}

/*
 * Takes enough machines out of service that the survivors lack a majority. A survivor may have an
 * old nodelist, or may have been removed from the nodelist.
 */
static void destroy_majority(struct sim *sim)
{
	u64 stay = machines_in_service(sim) & sim_random(sim);
	u32 i;

	if (!stay || sim_is_majority(sim, &sim->newest, stay))
		return;
	cman_for_each(i, machines_in_service(sim) & ~stay) {
		sim_crash(sim, i);
		sim->machines[i].out_of_service = true;
	}
	sim->disaster_ms = sim->now;
	sim->must_wipe = false;
}

/*
 * Force a nodelist in which only the machines in @stay are active. Returns false if the nodelist of
 * @inc lacks one of these machines, or if @inc refuses the request.
 */
static bool force_nodelist(struct sim *sim, struct sim_inc *inc, u64 stay)
{
	struct cman_nodelist list = inc->sm->config.nodes;
	u32 i;

	if (stay & ~sim_indexes_to_machines(sim, &list, inc->sm->all))
		return false;
	cman_for_each(i, inc->sm->all) {
		struct cman_node *node = &list.node[i];

		if (stay & sim_indexes_to_machines(sim, &list, cman_bit(i)))
			node->state = CMAN_NODE_ACTIVE;
		else if (node->state == CMAN_NODE_ACTIVE)
			node->state = CMAN_NODE_REMOVED;
		node->votes = node->state == CMAN_NODE_ACTIVE;
	}
	return !request_nodelist_change(sim, inc, &list, true);
}

/* Like "vcsctl quorum force": the machines outside @stay lose their votes, but are not removed. */
static bool force_quorum(struct sim *sim, struct sim_inc *inc, u64 stay)
{
	struct cman_nodelist list = inc->sm->config.nodes;
	u32 i;

	cman_for_each(i, inc->sm->eligible)
		list.node[i].votes = !!(stay & sim_indexes_to_machines(sim, &list, cman_bit(i)));
	if (request_nodelist_change(sim, inc, &list, true))
		return false;
	model_cover("forced quorum", 1);
	sim->forced_from = min_t(u64, sim->forced_from, list.version);
	return true;
}

/*
 * Returns true if the survivors can continue after forcing quorum. They cannot if a survivor was
 * removed from the nodelist, because only a forced nodelist can reactivate a node.
 */
static bool forcing_quorum_suffices(const struct sim *sim, const struct sim_inc *inc)
{
	const struct cman_nodelist *list = &inc->sm->config.nodes;

	return sim->even_splits && !cman_is_joint_config(list) &&
	       !(machines_in_service(sim) & ~sim_indexes_to_machines(sim, list, inc->sm->eligible));
}

/*
 * Force quorum or a nodelist, so that the surviving machines can continue. The administrator has
 * verified that the other machines are off and that none of their writes is still in flight.
 */
static void force_config_for_survivors(struct sim *sim, struct sim_inc *inc)
{
	u64 version = inc->sm->config.nodes.version;
	bool removes = !forcing_quorum_suffices(sim, inc);

	if (!(removes ? force_nodelist : force_quorum)(sim, inc, machines_in_service(sim)))
		return;
	model_cover("forced nodelist", 1);
	model_cover("outdated nodelist forced", version < sim->newest.version);
	model_cover("joint nodelist forced", version % 2);
	sim->must_wipe |= removes && version < sim->newest.version;
	sim->disaster_ms = sim->now;
	if (!sim->forced || inc->nodelist.version < sim->forced)
		sim->forced = inc->nodelist.version;
}

static void resolve_nodelist_tie(struct sim *sim, struct sim_inc *inc)
{
	const struct cman_nodelist *list = &inc->sm->config.nodes;

	if (force_nodelist(sim, inc,
			   sim_indexes_to_machines(sim, list, cman_nodes_eligible_to_join(list))))
		model_cover("tie of joint nodelists", 1);
}

/*
 * Returns true if the only active node waits for a fence of its own previous incarnation. A node
 * cannot fence itself, so an administrator must reboot the node.
 */
static bool last_node_awaits_own_fence(const struct sim *sim, const struct sim_inc *inc)
{
	const struct sim_core *core = inc->core;
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].nodeid == nodeid_of(sim, inc->node) && !core->fences[i].fenced)
			return inc->sm->eligible == cman_self_bit(inc->sm);
	return false;
}

/*
 * Returns true if @inc has received a removal notice although its node is back in the nodelist.
 * This happens after a nodelist was forced or a forced quorum was undone. Until such a node
 * restarts, it does not join, and it prevents the other nodes from forming a cluster.
 */
static bool has_obsolete_removal_notice(const struct sim *sim, const struct sim_inc *inc)
{
	const struct cman_nodelist *list = &sim->newest;

	return cman_has_removal_notice(inc->sm) && sim->was_forced &&
	       (sim_indexes_to_machines(sim, list, cman_configured_nodes(list)) &
		BIT_ULL(inc->node));
}

/*
 * Returns true if @inc waits for a node that was removed from the nodelist and is no longer
 * running. That node's last heartbeat claimed cluster membership, so @inc can continue only after
 * "vcsctl fence confirm".
 */
static bool waits_for_stopped_removed_node(struct sim *sim, const struct sim_inc *inc)
{
	u32 nodeid = inc->sm->bootstrap.reported.unknown_nodeid;

	return inc->sm->role == CMAN_ROLE_DISCOVERING &&
	       cman_nodeid_is_deleted(&inc->sm->config.nodes, nodeid) &&
	       !sim_current_incarnation(sim, sim_node_index(sim, nodeid));
}

static void confirm_removed_node_off(struct sim *sim, struct sim_inc *inc)
{
	struct cman_event event = {
		.type = CMAN_EV_CONFIRM_OFF,
		.powered_off.nodeid = inc->sm->bootstrap.reported.unknown_nodeid,
	};

	model_cover("removed node confirmed off", 1);
	sim_feed_event(sim, inc, &event);
}

/*
 * Returns true if @inc waits for a node that has a different forced nodelist with the same version.
 * This happens if nodelists are forced on two survivors, and the second survivor has not yet stored
 * the nodelist of the first.
 */
static bool waits_for_other_forced_nodelist(struct sim *sim, const struct sim_inc *inc)
{
	const struct cman_nodelist *list = &inc->sm->config.nodes;
	u32 nodeid = inc->sm->bootstrap.reported.unknown_nodeid;
	const struct sim_inc *other;

	if (inc->sm->role != CMAN_ROLE_DISCOVERING || !nodeid || !list->forced)
		return false;
	other = sim_current_incarnation(sim, sim_node_index(sim, nodeid));
	return other && other->sm->config.nodes.version == list->version &&
	       other->sm->options.nodelist_digest != inc->sm->options.nodelist_digest;
}

/*
 * Returns true if @inc was added to the cluster while the survivors were down, and the forced
 * quorum can no longer be undone because the survivors have removed the missing nodes. Such a node
 * never receives the forced nodelist, which does not list it, and prevents a cluster from forming.
 */
static bool is_unknown_to_survivors(const struct sim *sim, const struct sim_inc *inc)
{
	return sim->was_forced && !cman_nodes_with_outdated_nodelist(&sim->newest) &&
	       inc->sm->config.nodes.version < sim->newest.version &&
	       cman_node_index(&sim->newest, nodeid_of(sim, inc->node)) == CMAN_NO_INDEX;
}

/*
 * As the manual advises, stop the machines that have the forced nodelist @version or a later one,
 * and give them the nodelist of @inc.
 */
static void undo_forced_quorum(struct sim *sim, struct sim_inc *inc, u64 version)
{
	const struct cman_nodelist own = inc->sm->config.nodes, *list = &own;
	u64 adopters = 0;
	u32 i;

	if (list->version <= sim->forced_from)
		model_fail("T5: incarnation %u refused a nodelist derived from its own", inc->id);
	model_cover("forced quorum undone", 1);
	sim->newest = *list;
	for (i = 0; i < sim->n; i++) {
		struct cman_nodelist *disk = &sim->machines[i].disk;
		struct sim_inc *other = sim_current_incarnation(sim, i);

		if ((other ? other->sm->config.nodes.version : disk->version) >= version) {
			adopters |= BIT_ULL(i);
			sim_crash(sim, i);
			*disk = *list;
			if (cman_node_index(list, nodeid_of(sim, i)) == CMAN_NO_INDEX)
				memset(disk, 0, sizeof(*disk));
		} else if (disk->version > sim->newest.version) {
			sim->newest = *disk;
		}
	}
	for (i = 0; i < sim->nr_incs; i++)
		sim->incs[i]->refused = 0;
	sim->majority_stored = sim->newest.version;
	sim_update_majority_stored_version(sim);
	cman_for_each(i, adopters)
		sim_boot(sim, i);
}

/*
 * Resolve the situations that need an administrator: a tie between joint nodelists during
 * bootstrap, a node that would have to fence itself, a reactivated node that still obeys its
 * removal notice, a removed node that was last seen as a member, a quorum that was forced from an
 * outdated nodelist, two nodelists that were forced independently, and a node that the forced
 * nodelist lacks.
 */
static void intervene_manually(struct sim *sim, struct sim_inc *inc)
{
	u32 node = inc->node;

	if (inc->sm->role == CMAN_ROLE_DISCOVERING &&
	    inc->sm->bootstrap.reported.reason == CMAN_FORM_TIE) {
		resolve_nodelist_tie(sim, inc);
	} else if (last_node_awaits_own_fence(sim, inc)) {
		model_cover("last node rebooted manually", 1);
		sim_crash(sim, node);
		sim_boot(sim, node);
	} else if (has_obsolete_removal_notice(sim, inc)) {
		model_cover("removed node rebooted manually", 1);
		sim_crash(sim, node);
		sim_boot(sim, node);
	} else if (waits_for_stopped_removed_node(sim, inc)) {
		confirm_removed_node_off(sim, inc);
	} else if (inc->refused > inc->sm->config.nodes.version) {
		undo_forced_quorum(sim, inc, inc->refused);
	} else if (waits_for_other_forced_nodelist(sim, inc)) {
		undo_forced_quorum(sim, inc, inc->sm->config.nodes.version);
	} else if (is_unknown_to_survivors(sim, inc)) {
		model_cover("configuration of an unlisted node deleted", 1);
		sim_crash(sim, node);
		memset(&sim->machines[node].disk, 0, sizeof(sim->machines[node].disk));
	}
}

/* A node that has not finished discovery must refuse a forced nodelist. */
static void check_early_forced_nodelist_is_refused(struct sim *sim, struct sim_inc *inc)
{
	struct cman_nodelist list = inc->sm->config.nodes;
	u32 i;

	cman_for_each(i, inc->sm->all) {
		list.node[i].state = i == inc->sm->self ? CMAN_NODE_ACTIVE : CMAN_NODE_REMOVED;
		list.node[i].votes = i == inc->sm->self;
	}
	if (!request_nodelist_change(sim, inc, &list, true))
		model_fail("incarnation %u forced a nodelist before the end of discovery", inc->id);
}

/*
 * Boots the lost machines, but only once all survivors are running. A lost machine can still have
 * an old nodelist on disk, and must receive the current nodelist from the survivors. See
 * protocol.rst on forcing a nodelist.
 */
static void boot_lost_machines(struct sim *sim)
{
	u32 i;

	cman_for_each(i, machines_in_service(sim))
		if (!sim_current_incarnation(sim, i) ||
		    sim_current_incarnation(sim, i)->paused_until > sim->now)
			return;
	sim->disaster_ms = 0;
	sim->forced = 0;
	for (i = 0; i < sim->n; i++) {
		sim->machines[i].out_of_service = false;
		sim_boot(sim, i);
	}
}

static bool is_writing(const struct sim_inc *inc)
{
	return inc && inc->core->writing && !inc->leaving;
}

/* Makes node 15 leave, powers it off, and then adds node 16 to the nodelist. */
static void add_node_while_node_15_is_off(struct sim *sim, struct sim_inc *first,
					  struct sim_inc *last)
{
	struct cman_nodelist list = first->sm->config.nodes;

	if (is_writing(last))
		sim_schedule_event(sim, SIM_LEAVE, sim->now)->inc = last->id;
	if (last)
		return;
	sim_crash(sim, MANY - 1);
	add_node(&list, MANY + 1, 1);
	request_nodelist_change(sim, first, &list, false);
}

static void boot_with_initial_nodelist(struct sim *sim, u32 node)
{
	struct cman_nodelist *disk = &sim->machines[node].disk;
	u32 i;

	memset(disk, 0, sizeof(*disk));
	for (i = 0; i < MANY; i++)
		cman_nodelist_add(disk, nodeid_of(sim, i), 1);
	sim_boot(sim, node);
	sim_rejoin(sim, node);
}

/* Restarts node 15 repeatedly with the outdated nodelist (version 0). */
static void rejoin_with_old_nodelist(struct sim *sim, struct sim_inc *last)
{
	if (!last)
		boot_with_initial_nodelist(sim, MANY - 1);
	if (!is_writing(last))
		return;
	model_cover("late start with an outdated nodelist", 1);
	if (++sim->step < STARTS) {
		sim_schedule_event(sim, SIM_LEAVE, sim->now)->inc = last->id;
		return;
	}
	sim->heal_at = sim->now;
	sim_stop_faults(sim);
}

static void run_old_nodelist_scenario(struct sim *sim)
{
	struct sim_inc *first = sim_current_incarnation(sim, 0);
	struct sim_inc *last = sim_current_incarnation(sim, MANY - 1);
	u64 version = first->sm->config.nodes.version;
	u32 i;

	for (i = 0; i < MANY - 1 && version; i++)
		if (sim_current_incarnation(sim, i)->sm->quorate.reason == CMAN_Q_VOTES)
			model_fail("node %u has lost quorum", nodeid_of(sim, i));
	if (!version)
		add_node_while_node_15_is_off(sim, first, last);
	else if (version == 2 && !sim->healed)
		rejoin_with_old_nodelist(sim, last);
}

void sim_reconfig_admin_step(struct sim *sim)
{
	struct sim_inc *inc = sim_current_incarnation(sim, sim_random_below(sim, sim->n));

	sim_schedule_event(sim, SIM_ADMIN, sim->now + 10 + sim_random_below(sim, 100));
	sim_provision_new_hosts(sim);
	if (sim->fault_free) {
		run_old_nodelist_scenario(sim);
		return;
	}
	if (sim->healed && sim->now > sim->disaster_ms + DRAIN_MS)
		boot_lost_machines(sim);
	if (!inc || !inc->up || inc->paused_until > sim->now)
		return;
	if (sim->now < inc->sm->join.discovery_start_ms + 500 &&
	    inc->sm->role != CMAN_ROLE_MEMBER) {
		check_early_forced_nodelist_is_refused(sim, inc);
	} else if (sim->healed) {
		if (sim->now > sim->heal_at + 30000)
			intervene_manually(sim, inc);
	} else if (sim->disaster_ms) {
		if (sim->now > sim->disaster_ms + DRAIN_MS)
			force_config_for_survivors(sim, inc);
	} else if (sim_chance(sim, 1)) {
		destroy_majority(sim);
	} else {
		request_random_change(sim, inc);
	}
}
