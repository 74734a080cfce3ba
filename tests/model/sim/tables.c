// SPDX-License-Identifier: GPL-2.0-only
/*
 * With --tables an administrator changes the table all the time, while everything else goes wrong.
 * Each machine starts with the table on its disk, which reaches that disk late or never.
 *
 * Some seeds are calm instead: of 15 nodes one is off while the table changes, and then starts 100
 * times with the old one.
 */
#include "cman_plugin/proto/wire.h"
#include "sim.h"

#define MACHINES	8
#define MANY		15
#define STARTS		100
#define CALM_EVERY	500
#define LANDS_MS	3000	/* what is queued for a disk has landed by then */

static bool is_calm(const struct sim *sim)
{
	return !sim->keep && sim->seed % CALM_EVERY == 0;
}

static u32 nodeid_of(const struct sim *sim, u32 machine)
{
	return sim->config.nodes.node[machine].nodeid;
}

u64 sim_machines(const struct sim *sim, const struct cman_nodelist *table, u64 indexes)
{
	u64 machines = 0;
	u32 i;

	cman_for_each(i, indexes & cman_set_below(table->nr))
		machines |= BIT_ULL(sim_node(sim, table->node[i].nodeid));
	return machines;
}

u64 sim_tables_welcome(const struct sim *sim)
{
	return sim_machines(sim, &sim->newest, cman_eligible_nodes(&sim->newest));
}

void sim_tables_setup(struct sim *sim)
{
	struct cman_config *config = &sim->config;
	struct cman_nodelist *first = &sim->newest;
	u32 nr = is_calm(sim) ? MANY : 2 + sim_below(sim, 4), i;

	sim->n = is_calm(sim) ? MANY + 1 : MACHINES;
	memset(&config->nodes, 0, sizeof(config->nodes));
	for (i = 0; i < sim->n; i++)
		cman_nodelist_add(&config->nodes, 1 + i, 1);
	while (first->nr < nr) {
		i = 1 + sim_below(sim, is_calm(sim) ? MANY : MACHINES);
		if (cman_index(first, i) == CMAN_NO_INDEX)
			cman_nodelist_add(first, i, 1);
	}
	cman_for_each(i, sim_tables_welcome(sim))
		sim->machines[i].disk = *first;
	sim_check_disks(sim);
	config->two_node = false;
	config->wait_for_all = false;
	sim->cuts_only = !is_calm(sim) && sim->seed % 5 == 3;
	sim->heal_at = 60000;
	sim->chaos_ms = 1000 + sim_below(sim, 12000);
	sim_post(sim, SIM_ADMIN, 3000);
	if (!is_calm(sim))
		return;
	sim->calm = true;
	sim->heal_at = 1000000;
	sim->loss = 0;
	sim->delay_max = 5;
	sim->reorder = 0;
	sim->slow_io = 0;
	for (i = 0; i < sim->n; i++)
		sim_post(sim, SIM_START, 0)->node = i;
}

static bool is_removed(const struct cman_nodelist *table, u32 nodeid)
{
	return !cman_is_joint(table) &&
	       table->node[cman_index(table, nodeid)].state != CMAN_NODE_ACTIVE;
}

/* False: this machine has no table. */
bool sim_tables_config(const struct sim *sim, u32 node, struct cman_config *config)
{
	config->nodes = sim->machines[node].disk;
	return config->nodes.nr;
}

void sim_tables_stored(struct sim *sim, struct sim_inc *inc)
{
	struct cman_event event = {
		.type = CMAN_EV_STORED,
		.stored.version = sim->machines[inc->node].disk.version,
	};

	sim_feed(sim, inc, &event);
}

/* As the shell does, with some of its ticks. Here the proof of a notice is the nodeid. */
void sim_tables_notify(struct sim *sim, struct sim_inc *inc)
{
	const struct cman_nodelist *table = &inc->sm->config.nodes;
	u8 packet[CMAN_REMOVAL_NOTICE_LEN];
	u32 i;

	if (inc->last_tick / sim->config.heartbeat_ms % 3)
		return;
	cman_for_each(i, cman_set_below(table->nr) & ~inc->sm->all) {
		cman_removal_notice_encode(&table->node[i].notice, packet);
		sim_transmit(sim, inc, sim_machines(sim, table, cman_bit(i)), packet,
			     sizeof(packet));
	}
}

/* False: the packet is no notice. */
bool sim_tables_notice(struct sim *sim, struct sim_inc *inc, const struct sim_event *packet)
{
	struct cman_event event = { .type = CMAN_EV_REMOVAL_NOTICE };

	if (!cman_removal_notice_decode(&event.notice, packet->data, packet->len))
		return false;
	if (event.notice.proof != nodeid_of(sim, inc->node))
		return true;
	sim_feed(sim, inc, &event);
	if (sim->actions.drop || !inc->up || !inc->hello_len)
		return true;
	model_cover("removal notice", 1);
	sim_transmit(sim, inc, BIT_ULL(packet->from), inc->hello, inc->hello_len);
	return true;
}

static void note_newest(struct sim *sim, const struct sim_inc *inc)
{
	const struct cman_nodelist *table = &inc->table;
	u32 i;

	if (table->version <= sim->newest.version)
		return;
	sim->newest = *table;
	model_cover("table change", table->version % 2 == 0);
	sim_say(sim, inc, "table %llu%s", (unsigned long long)table->version,
		table->two_node ? ", two_node" : "");
	for (i = 0; i < table->nr; i++)
		sim_say(sim, inc, "    node %u: standing %u, %u votes", table->node[i].nodeid,
			table->node[i].state, table->node[i].votes);
}

/* The forced table is on a disk. A table that it does not come from must never run again. */
static void end_forcing(struct sim *sim)
{
	u32 i;

	for (i = 0; i < sim->n && sim->wipes; i++) {
		struct sim_machine *machine = &sim->machines[i];

		if (!machine->is_away)
			continue;
		memset(&machine->disk, 0, sizeof(machine->disk));
		machine->is_away = false;
		sim_boot(sim, i);
	}
	sim->newest.version = 0;
	sim->stored_most = 0;
	sim->away_ms = 0;
	sim->forced = 0;
}

void sim_tables_store(struct sim *sim, struct sim_inc *inc)
{
	if (sim->forced && inc->table.forced && inc->table.version >= sim->forced)
		end_forcing(sim);
	sim->machines[inc->node].disk = inc->table;
	sim_check_disks(sim);
	note_newest(sim, inc);
	if (is_removed(&inc->table, nodeid_of(sim, inc->node))) {
		model_cover("removal learned late", !inc->view);
		if (inc->view && !inc->leaving)
			sim_post(sim, SIM_LEAVE, sim->now + sim_below(sim, 3000))->inc = inc->id;
	}
	sim_tables_stored(sim, inc);
}

static int ask(struct sim *sim, struct sim_inc *inc, struct cman_nodelist *table, bool force)
{
	struct cman_event event = { .type = CMAN_EV_RECONFIG, .reconfig = { table, force } };
	u64 left = 0;
	u32 i;

	for (i = 0; i < table->nr; i++)
		if (table->node[i].state != CMAN_NODE_TOMBSTONE)
			left |= cman_bit(i);
	table->two_node = cman_set_weight(left) == 2 && cman_votes(table, left) == 2 &&
			  table->node[cman_set_first(left)].votes == 1 && sim->seed % 3;
	sim_feed(sim, inc, &event);
	return sim->actions.result;
}

static void add(struct cman_nodelist *table, u32 nodeid, u32 votes)
{
	u32 i = cman_index(table, nodeid);

	if (i == CMAN_NO_INDEX)
		i = table->nr++;
	table->node[i] = (struct cman_node){
		.nodeid = nodeid, .votes = votes, .notice = table->node[i].notice,
	};
}

/* As the shell does: the switch knows that the node has left, and needs no fence. */
static bool may_go(struct sim *sim, struct sim_inc *inc, u32 nodeid)
{
	return !inc->nr_work && inc->core->synced &&
	       sim_core_may_join(sim, inc, nodeid, false);
}

static void edit(struct sim *sim, struct sim_inc *inc, struct cman_nodelist *table)
{
	u32 nodeid = nodeid_of(sim, sim_below(sim, sim->n)), i = cman_index(table, nodeid);
	struct cman_node *node = &table->node[i % CMAN_NODES_MAX];

	if (i == CMAN_NO_INDEX || node->state == CMAN_NODE_TOMBSTONE) {
		add(table, nodeid, cman_set_weight(cman_configured_nodes(table)) > 1);
	} else if (node->state == CMAN_NODE_REMOVED) {
		if (!may_go(sim, inc, nodeid))
			return;
		node->state = CMAN_NODE_TOMBSTONE;
		node->notice = (struct cman_removal_notice){ .version = table->version,
							     .proof = nodeid };
	} else if (sim_chance(sim, 600)) {
		node->state = CMAN_NODE_REMOVED;
		node->votes = 0;
	} else if (sim_chance(sim, 500)) {
		node->votes = sim_below(sim, 4);
	} else {
		node->addr.port++;
	}
}

static void change(struct sim *sim, struct sim_inc *inc)
{
	struct cman_nodelist table = inc->sm->config.nodes;

	do {
		edit(sim, inc, &table);
	} while (sim_chance(sim, 400));
	/* A caller that mixes up the nodes. */
	if (table.nr > 1 && sim_chance(sim, 20)) {
		struct cman_node node = table.node[0];

		table.node[0] = table.node[table.nr - 1];
		table.node[table.nr - 1] = node;
	}
	ask(sim, inc, &table, false);
}

/* A new host gets a copy of the table when the change is over. */
static void set_up(struct sim *sim)
{
	u32 i;

	if (cman_is_joint(&sim->newest) || sim->away_ms)
		return;
	cman_for_each(i, sim_tables_welcome(sim)) {
		if (sim->machines[i].disk.nr)
			continue;
		sim->machines[i].disk = sim->newest;
		sim_check_disks(sim);
		sim_rejoin(sim, i);
	}
}

/* The machines that have a table, and may be switched on. */
static u64 in_service(const struct sim *sim)
{
	u64 machines = 0;
	u32 i;

	for (i = 0; i < sim->n; i++)
		if (sim->machines[i].disk.nr && !sim->machines[i].is_away)
			machines |= BIT_ULL(i);
	return machines;
}

/* Most machines burn. Those that are left may have old tables, or were removed long ago. */
static void lose_most(struct sim *sim)
{
	u64 stay = in_service(sim) & sim_random(sim);
	u32 i;

	if (!stay || sim_is_majority(sim, &sim->newest, stay))
		return;
	cman_for_each(i, in_service(sim) & ~stay) {
		sim_crash(sim, i);
		sim->machines[i].is_away = true;
	}
	sim->away_ms = sim->now;
	sim->wipes = false;
}

/* False: the table of @inc lacks one of those machines, or it refuses. */
static bool force(struct sim *sim, struct sim_inc *inc, u64 stay)
{
	struct cman_nodelist table = inc->sm->config.nodes;
	u32 i;

	if (stay & ~sim_machines(sim, &table, inc->sm->all))
		return false;
	cman_for_each(i, inc->sm->all) {
		struct cman_node *node = &table.node[i];

		if (stay & sim_machines(sim, &table, cman_bit(i)))
			node->state = CMAN_NODE_ACTIVE;
		else if (node->state == CMAN_NODE_ACTIVE)
			node->state = CMAN_NODE_REMOVED;
		node->votes = node->state == CMAN_NODE_ACTIVE;
	}
	return !ask(sim, inc, &table, true);
}

/* The person has looked: no other machine runs, and what they had queued has landed. */
static void save_rest(struct sim *sim, struct sim_inc *inc)
{
	u64 number = inc->sm->config.nodes.version;

	if (!force(sim, inc, in_service(sim)))
		return;
	model_cover("forced table", 1);
	model_cover("outdated table forced", number < sim->newest.version);
	model_cover("joint table forced", number % 2);
	sim->wipes |= number < sim->newest.version;
	sim->away_ms = sim->now;
	if (!sim->forced || inc->table.version < sim->forced)
		sim->forced = inc->table.version;
}

static void break_tie(struct sim *sim, struct sim_inc *inc)
{
	const struct cman_nodelist *table = &inc->sm->config.nodes;

	if (force(sim, inc, sim_machines(sim, table, cman_eligible_nodes(table))))
		model_cover("tie of joint tables", 1);
}

/* No node fences itself. The last one of a table may wait for that, and a person restarts it. */
static bool waits_for_itself(const struct sim *sim, const struct sim_inc *inc)
{
	const struct sim_core *core = inc->core;
	u32 i;

	for (i = 0; i < core->nr_fences; i++)
		if (core->fences[i].nodeid == nodeid_of(sim, inc->node) && !core->fences[i].fenced)
			return inc->sm->eligible == cman_self(inc->sm);
	return false;
}

/* What is left for a person when nothing has failed for long. */
static void help(struct sim *sim, struct sim_inc *inc)
{
	u32 node = inc->node;

	if (inc->sm->role == CMAN_ROLE_DISCOVERING &&
	    inc->sm->bootstrap.reported.reason == CMAN_FORM_TIE) {
		break_tie(sim, inc);
	} else if (waits_for_itself(sim, inc)) {
		model_cover("last node restarted by hand", 1);
		sim_crash(sim, node);
		sim_boot(sim, node);
	}
}

/* A person calls all others off, on a node that cannot know better yet. */
static void force_blindly(struct sim *sim, struct sim_inc *inc)
{
	struct cman_nodelist table = inc->sm->config.nodes;
	u32 i;

	cman_for_each(i, inc->sm->all) {
		table.node[i].state = i == inc->sm->self ? CMAN_NODE_ACTIVE : CMAN_NODE_REMOVED;
		table.node[i].votes = i == inc->sm->self;
	}
	if (!ask(sim, inc, &table, true))
		model_fail("incarnation %u forces a table before it has listened", inc->id);
}

/*
 * In the end they are repaired. Those that were not wiped learn the table from the rest, so the
 * rest must run: see "Forcing" in protocol.rst.
 */
static void repair(struct sim *sim)
{
	u32 i;

	cman_for_each(i, in_service(sim))
		if (!sim_inc_of(sim, i) || sim_inc_of(sim, i)->paused_until > sim->now)
			return;
	sim->away_ms = 0;
	sim->forced = 0;
	for (i = 0; i < sim->n; i++) {
		sim->machines[i].is_away = false;
		sim_boot(sim, i);
	}
}

static bool is_at_work(const struct sim_inc *inc)
{
	return inc && inc->core->gate && !inc->leaving;
}

/* The last of 15 leaves, and is switched off. Then a 16th is added. */
static void add_without_last(struct sim *sim, struct sim_inc *first, struct sim_inc *last)
{
	struct cman_nodelist table = first->sm->config.nodes;

	if (is_at_work(last))
		sim_post(sim, SIM_LEAVE, sim->now)->inc = last->id;
	if (last)
		return;
	sim_crash(sim, MANY - 1);
	add(&table, MANY + 1, 1);
	ask(sim, first, &table, false);
}

static void start_with_first_table(struct sim *sim, u32 node)
{
	struct cman_nodelist *disk = &sim->machines[node].disk;
	u32 i;

	memset(disk, 0, sizeof(*disk));
	for (i = 0; i < MANY; i++)
		cman_nodelist_add(disk, nodeid_of(sim, i), 1);
	sim_boot(sim, node);
	sim_rejoin(sim, node);
}

/* The last one comes back with table 0, again and again. */
static void come_back(struct sim *sim, struct sim_inc *last)
{
	if (!last)
		start_with_first_table(sim, MANY - 1);
	if (!is_at_work(last))
		return;
	model_cover("late start with an outdated table", 1);
	if (++sim->step < STARTS) {
		sim_post(sim, SIM_LEAVE, sim->now)->inc = last->id;
		return;
	}
	sim->heal_at = sim->now;
	sim_heal(sim);
}

static void late_comer(struct sim *sim)
{
	struct sim_inc *first = sim_inc_of(sim, 0), *last = sim_inc_of(sim, MANY - 1);
	u64 number = first->sm->config.nodes.version;
	u32 i;

	for (i = 0; i < MANY - 1 && number; i++)
		if (sim_inc_of(sim, i)->sm->quorate.reason == CMAN_Q_VOTES)
			model_fail("node %u has lost its quorum", nodeid_of(sim, i));
	if (!number)
		add_without_last(sim, first, last);
	else if (number == 2 && !sim->healed)
		come_back(sim, last);
}

void sim_tables_admin(struct sim *sim)
{
	struct sim_inc *inc = sim_inc_of(sim, sim_below(sim, sim->n));

	sim_post(sim, SIM_ADMIN, sim->now + 10 + sim_below(sim, 100));
	set_up(sim);
	if (sim->calm) {
		late_comer(sim);
		return;
	}
	if (sim->healed && sim->now > sim->away_ms + LANDS_MS)
		repair(sim);
	if (!inc || !inc->up || inc->paused_until > sim->now)
		return;
	if (sim->now < inc->sm->join.discovery_start_ms + 500 &&
	    inc->sm->role != CMAN_ROLE_MEMBER) {
		force_blindly(sim, inc);
	} else if (sim->healed) {
		if (sim->now > sim->heal_at + 30000)
			help(sim, inc);
	} else if (sim->away_ms) {
		if (sim->now > sim->away_ms + LANDS_MS)
			save_rest(sim, inc);
	} else if (sim_chance(sim, 1)) {
		lose_most(sim);
	} else {
		change(sim, inc);
	}
}
