// SPDX-License-Identifier: GPL-2.0-only
/*
 * Drives the cman state machine of each node, as vcs_cman does: feeds it events and performs the
 * resulting actions. Actions that must stay in order go through a queue with a random delay.
 */
#include <stdlib.h>
#include "cman_plugin/proto/invariants.h"
#include "sim.h"

#define BUSY_WORK 200	/* queue length above which events are marked busy */

static void *zalloc(size_t size)
{
	void *p = calloc(1, size);

	if (!p)
		abort();
	return p;
}

struct sim_inc *sim_current_incarnation(struct sim *sim, u32 node)
{
	u32 id = sim->machines[node].inc;

	return id == ~0U ? NULL : sim->incs[id];
}

static void fill_prev_incarnations(const struct sim *sim, u32 node, struct vcs_join_info *info)
{
	u32 i;

	for (i = 0; i < sim->nr_incs; i++) {
		const struct sim_inc *inc = sim->incs[i];

		if (inc->node != node || inc->load_id != info->load_id)
			continue;
		if (inc->uuid != ~0U)
			info->prev_incarnations[0] = inc->incarnation;
		/*
		 * The core also lists the last attempt to join. Omitting it merely causes more
		 * fences, which matters only when liveness is checked.
		 */
		if (!inc->up && (sim->power_cuts || sim->lost_witness))
			info->prev_incarnations[1] = inc->incarnation;
	}
}

void sim_incarnation_start(struct sim *sim, u32 node)
{
	struct sim_machine *machine = &sim->machines[node];
	struct vcs_join_info info = {
		.load_id = machine->load_id,
		.drained = 1,
	};
	struct vcs_uuid uuid;
	struct cman_config config = sim->config;
	struct sim_inc *inc;
	u64 random[2] = { sim_random(sim), sim_random(sim) };

	if (sim->reconfig && !sim_nodelist_load(sim, node, &config))
		return;
	if (sim->nr_incs == SIM_INCARNATIONS)
		abort();
	inc = zalloc(sizeof(*inc));
	inc->id = sim->nr_incs;
	inc->node = node;
	inc->incarnation = sim_random(sim) | 1;
	inc->load_id = machine->load_id;
	inc->up = true;
	inc->uuid = ~0U;
	inc->work_tail = &inc->work;
	inc->sm = zalloc(sizeof(*inc->sm));
	inc->core = zalloc(sizeof(*inc->core));
	sim->incs[sim->nr_incs++] = inc;
	machine->inc = inc->id;
	fill_prev_incarnations(sim, node, &info);
	memcpy(info.machine_id, machine->machine_id, VCS_MACHINE_ID_LEN);
	memcpy(uuid.id, random, VCS_UUID_LEN);
	config.nodeid = sim->config.nodes.node[node].nodeid;
	inc->witness = sim->witnesses & BIT_ULL(node);
	inc->unmounted = inc->witness || (sim->unmounted & BIT_ULL(node));
	config.witness = inc->witness;
	config.wide_batches = sim->wide && !sim_chance(sim, sim->old_release);
	if (config.wide_batches)
		inc->reassembly = zalloc(sim->n * sizeof(*inc->reassembly));
	sim_lone_node_set_nodelist(sim, node, &config);
	cman_sm_init(inc->sm, &config, inc->incarnation, &info, &uuid, sim->now);
	inc->nodelist = config.nodes;
	inc->join_info = info;
	inc->last_tick = sim->now;
	sim_trace(sim, inc, "starts, load_id %04x", (unsigned int)inc->load_id & 0xffff);
	sim_schedule_event(sim, SIM_TICK, sim->now + sim_random_below(sim, 100))->inc =
		inc->id;
	sim_schedule_event(sim, SIM_WRITE, sim->now + 1)->inc = inc->id;
	sim_schedule_event(sim, SIM_SUBMIT, sim->now + 500)->inc = inc->id;
	if (sim->reconfig)
		sim_nodelist_report_stored(sim, inc);
}

static void discard_queued_actions(struct sim_inc *inc)
{
	struct sim_work *work;

	while ((work = inc->work)) {
		inc->work = work->next;
		free(work->data);
		free(work);
	}
	inc->work_tail = &inc->work;
	inc->nr_work = 0;
}

void sim_incarnation_end(struct sim *sim, struct sim_inc *inc)
{
	discard_queued_actions(inc);
	free(inc->sm);
	free(inc->core);
	free(inc->reassembly);
	inc->reassembly = NULL;
	inc->sm = NULL;
	inc->core = NULL;
	inc->up = false;
	inc->ended_at = sim->now;
	if (sim->machines[inc->node].inc == inc->id)
		sim->machines[inc->node].inc = ~0U;
	sim->fencing_sides &= ~(1U << inc->node);
}

void sim_crash(struct sim *sim, u32 node)
{
	struct sim_machine *machine = &sim->machines[node];
	struct sim_inc *inc = sim_current_incarnation(sim, node);
	u32 i;

	if (!machine->powered)
		return;
	if (inc) {
		sim_trace(sim, inc, "loses power");
		sim_incarnation_end(sim, inc);
	}
	machine->powered = false;
	for (i = 0; i < sim->n; i++)
		if (sim->machines[i].powered)
			return;
	sim->all_down = true;
}

/* Returns true if incarnation @departed is in the current view of any other node. */
static bool is_still_member(struct sim *sim, const struct sim_inc *departed)
{
	u32 nodeid = sim->config.nodes.node[departed->node].nodeid, i;

	for (i = 0; i < sim->n; i++) {
		struct sim_inc *inc = sim_current_incarnation(sim, i);

		if (inc && inc->core->joined && i != departed->node &&
		    cman_member_incarnation(inc->sm, nodeid) ==
			    departed->incarnation)
			return true;
	}
	return false;
}

/* Boot a new kernel. With reboot_fences, the storage drops the machine's queued writes. */
void sim_boot(struct sim *sim, u32 node)
{
	struct sim_machine *machine = &sim->machines[node];
	u32 i;

	if (machine->powered || machine->out_of_service)
		return;
	for (i = 0; i < sim->nr_incs; i++) {
		struct sim_inc *inc = sim->incs[i];

		if (inc->node != node)
			continue;
		if (sim->config.reboot_fences)
			inc->dropped = true;
		if (inc->load_id == machine->load_id && is_still_member(sim, inc))
			model_cover("restart while still a member", 1);
	}
	machine->powered = true;
	machine->load_id = sim_random(sim) | 1;
	sim_incarnation_start(sim, node);
}

static void count_log_coverage(struct sim *sim, const struct cman_action *action)
{
	switch (action->log.code) {
	case CMAN_LOG_RECOVERED:
		if ((u32)action->log.b != action->log.nodeid)
			model_cover("takeover with a recovered value", 1);
		break;
	case CMAN_LOG_FORM_PROPOSE:
		sim->form_proposers |= BIT_ULL(action->log.nodeid % 64);
		break;
	case CMAN_LOG_FORM_RECOVERED:
		model_cover("formation race", 1);
		break;
	case CMAN_LOG_SUPERSEDED:
		model_cover("decision without a majority", 1);
		break;
	case CMAN_LOG_JOIN_BLOCKED:
		model_cover("join blocked by a fence", 1);
		break;
	case CMAN_LOG_STARVED:
		model_cover("starved node", 1);
		break;
	case CMAN_LOG_SELF_EVICT:
		model_cover("weaker cluster abandoned", 1);
		break;
	case CMAN_LOG_ONLY_WITNESSES:
		model_cover("lone witness leaves", 1);
		break;
	case CMAN_LOG_OUTDATED:
		model_cover("member with an outdated nodelist left", 1);
		break;
	default:
		break;
	}
}

static u64 view_machine_mask(const struct sim *sim, const struct cman_view *view)
{
	u64 machines = 0;
	u32 i;

	for (i = 0; i < view->nr_members; i++)
		machines |= BIT_ULL(sim_node_index(sim, view->members[i].nodeid));
	return machines;
}

static void queue_action(struct sim *sim, struct sim_inc *inc, const struct cman_action *action)
{
	struct sim_work *work = zalloc(sizeof(*work));

	work->action = *action;
	work->due = sim->now + sim_random_below(sim, 8);
	if (action->type == CMAN_ACT_VIEW) {
		work->view = *action->view;
		work->is_majority = sim_is_majority(sim, &inc->nodelist,
						    view_machine_mask(sim, action->view));
	}
	if (action->type == CMAN_ACT_DELIVER) {
		work->data = zalloc(action->agreed.len);
		memcpy(work->data, action->agreed.data, action->agreed.len);
	}
	*inc->work_tail = work;
	inc->work_tail = &work->next;
	inc->nr_work++;
	sim_schedule_event(sim, SIM_WORK, work->due)->inc = inc->id;
}

static u32 store_delay_ms(struct sim *sim, const struct sim_inc *inc)
{
	bool slow = (sim->slow_disks & BIT_ULL(inc->node)) || sim_chance(sim, 150);

	return 1 + sim_random_below(sim, slow ? 3000 : 30);
}

void sim_feed_event(struct sim *sim, struct sim_inc *inc, struct cman_event *event)
{
	struct cman_actions *actions = &sim->actions;
	bool daemon_faults = sim->daemon && !sim->healed &&
			     (!sim->calm_at || sim->now < sim->calm_at);
	struct cman_checkpoint_mark mark;
	u32 crash_chance = 0;
	const char *broken;
	u64 version, dst;
	u32 i;

	/* The daemon may restart between two events. */
	if (daemon_faults && sim_chance(sim, inc->just_saved ? 300 : 2))
		sim_daemon_restart(sim, inc);
	cman_checkpoint_summarize_state(inc->sm, &mark);
	version = inc->sm->config.nodes.version;
	event->now_ms = sim->now;
	event->random = sim_random(sim);
	event->busy = inc->nr_work > BUSY_WORK;
	event->more_events = sim->daemon && event->type != CMAN_EV_TICK &&
			     sim_chance(sim, 300);
	event->link_unstable = daemon_faults && sim_chance(sim, 300);
	cman_sm_step(inc->sm, event, actions);
	sim->steps++;
	if (inc->sm->role != CMAN_ROLE_MEMBER && inc->sm->config.nodes.version != version)
		model_cover("newer nodelist adopted", 1);
	if (cman_nodelist_is_ahead_of_view(inc->sm) && !inc->sm->config.nodes.forced &&
	    inc->sm->config.nodes.version != version)
		model_cover(version % 2 ? "member adopts a final nodelist" :
					  "member adopts a joint nodelist", 1);
	if (sim->daemon)
		sim_daemon_save_checkpoint(inc, &mark);
	if (actions->overflow)
		model_fail("the action list overflowed");
	broken = cman_check_invariants(inc->sm);
	if (broken)
		model_fail("incarnation %u: %s", inc->id, broken);
	sim_check_dying_members(sim, inc);
	if (actions->deadline_ms && !sim->daemon)
		sim_schedule_event(sim, SIM_DEADLINE, actions->deadline_ms)->inc = inc->id;
	for (i = 0; i < actions->nr; i++) {
		const struct cman_action *action = &actions->list[i];

		sim_check_action(sim, inc, action);
		switch (action->type) {
		case CMAN_ACT_SEND:
			dst = sim_indexes_to_machines(sim, &inc->sm->config.nodes,
						      action->send.dst);
			if (action->send.wide)
				sim_transmit_chunks(sim, inc, dst, action);
			else
				sim_transmit(sim, inc, dst, action->send.data, action->send.len);
			if (action->send.data[0] == CMAN_MSG_ACCEPT)
				crash_chance = action->send.wide ? 30 : 4;
			if (action->send.data[0] == CMAN_MSG_HELLO &&
			    (sim->lone_node || sim->reconfig)) {
				inc->hello_len = action->send.len;
				memcpy(inc->hello, action->send.data, inc->hello_len);
			}
			break;
		case CMAN_ACT_LOG:
			count_log_coverage(sim, action);
			if (action->log.code == CMAN_LOG_FORCE_INCOMPLETE)
				inc->refused = action->log.a;
			sim_trace(sim, inc, "log code %u, node %u, arguments %llx %llx",
				  action->log.code, action->log.nodeid,
				  (unsigned long long)action->log.a,
				  (unsigned long long)action->log.b);
			break;
		case CMAN_ACT_STORE_NODELIST:
			sim_schedule_event(sim, SIM_STORE, sim->now + store_delay_ms(sim, inc))
				->inc = inc->id;
			break;
		default:
			queue_action(sim, inc, action);
		}
	}
	/* Sometimes crash a coordinator right after it has sent a proposal. */
	if (crash_chance && !sim->healed && !sim->scripted && !sim->fault_free &&
	    !sim->power_cuts && !sim->lost_witness && !sim->detection &&
	    sim_chance(sim, crash_chance)) {
		u32 node = inc->node;

		sim_crash(sim, node);
		sim_schedule_event(sim, SIM_START,
				   sim->now + 100 + sim_random_below(sim, 6000))->node = node;
	}
}

void sim_tick(struct sim *sim, const struct sim_event *event)
{
	struct sim_inc *inc = sim->incs[event->inc];
	u32 beat = sim->config.heartbeat_ms;
	struct cman_event in = { .type = CMAN_EV_TICK };
	u64 next;

	if (inc->paused_until > sim->now) {
		sim_schedule_event(sim, SIM_TICK, inc->paused_until)->inc = inc->id;
		return;
	}
	if (inc->stalled_until <= sim->now)
		inc->progress_ms = sim->now;
	next = inc->last_tick + beat;
	if (sim->now > next)
		in.tick.late_ms = (u32)(sim->now - next);
	while (next <= sim->now)
		next += beat;
	inc->last_tick = next - beat;
	in.tick.progress_age_ms = (u32)(sim->now - inc->progress_ms);
	sim_schedule_event(sim, SIM_TICK, next + sim_random_below(sim, 3))->inc = inc->id;
	sim_send_removal_notices(sim, inc);
	sim_feed_event(sim, inc, &in);
	if (inc->up && inc->stalled_until <= sim->now)
		sim_core_poll(sim, inc);
}

/* After a pause, this timer may run before or after the tick. */
void sim_deadline(struct sim *sim, struct sim_inc *inc)
{
	struct cman_event in = { .type = CMAN_EV_DEADLINE };

	if (inc->paused_until > sim->now)
		sim_schedule_event(sim, SIM_DEADLINE, inc->paused_until)->inc = inc->id;
	else
		sim_feed_event(sim, inc, &in);
}

/* End the incarnation. The node rejoins without a reboot once its writes have completed. */
static void end_incarnation_and_rejoin(struct sim *sim, struct sim_inc *inc, u32 ms)
{
	u32 node = inc->node;

	sim_incarnation_end(sim, inc);
	sim_schedule_event(sim, SIM_REJOIN, sim->now + ms)->node = node;
}

static void perform_action(struct sim *sim, struct sim_inc *inc, struct sim_work *work)
{
	const struct cman_action *action = &work->action;
	struct sim_event *event;

	switch (action->type) {
	case CMAN_ACT_VIEW:
		inc->is_majority = work->is_majority;
		sim_core_install_view(sim, inc, &work->view);
		break;
	case CMAN_ACT_DELIVER:
		sim_core_deliver(sim, inc, action->agreed.from,
				 action->agreed.generation, work->data,
				 action->agreed.len);
		break;
	case CMAN_ACT_QUORATE:
		sim_core_set_quorate(sim, inc, action->quorate.quorate);
		break;
	case CMAN_ACT_FENCE:
		sim->fencing_sides |= 1U << inc->node;
		if (sim->config.two_node && sim->fencing_sides == 3)
			model_cover("two_node fence race", 1);
		sim_agent_start(sim, inc,
				action->fence.nodeid, action->fence.incarnation,
				action->fence.cookie, action->fence.delay_ms);
		break;
	case CMAN_ACT_QUERY_ADMIT:
		event = sim_schedule_event(sim, SIM_ADMIT, sim->now + sim_random_below(sim, 10));
		event->inc = inc->id;
		event->a = action->query_admit.cookie;
		event->b = sim_core_may_join(sim, inc,
					     action->query_admit.nodeid,
					     action->query_admit.prev_fenced);
		break;
	case CMAN_ACT_EVICTED:
		model_cover("eviction", 1);
		if (sim->fault_free && !inc->leaving)
			model_fail("incarnation %u was evicted in a fault-free run", inc->id);
		model_cover("mutual storage fence", inc->fenced && inc->sm->leave.mutually_fenced);
		sim_trace(sim, inc, "evicted, reason %u", action->evicted.reason);
		end_incarnation_and_rejoin(sim, inc, 50 + sim_random_below(sim, sim->rejoin_ms));
		break;
	case CMAN_ACT_LEFT:
		sim_trace(sim, inc, "has left");
		end_incarnation_and_rejoin(sim, inc, 200 + sim_random_below(sim, 5000));
		break;
	case CMAN_ACT_JOIN_REFUSED:
		sim_trace(sim, inc, "join refused because of option %u", action->refused.option);
		if (action->refused.option < CMAN_OPT_NODEID_IN_USE)
			model_fail("a join was refused although the options match");
		/* The administrator follows the advice in the error message. */
		if (action->refused.option == CMAN_OPT_WITNESS) {
			model_cover("witness refused as a writer", 1);
			sim->witnesses |= BIT_ULL(inc->node);
		}
		end_incarnation_and_rejoin(sim, inc, 50 + sim_random_below(sim, 500));
		break;
	case CMAN_ACT_SUBMIT_READY:
		sim_core_submit_queued_msgs(sim, inc);
		break;
	default:
		break;
	}
}

void sim_run_queued_actions(struct sim *sim, struct sim_inc *inc)
{
	u64 blocked = inc->paused_until > inc->stalled_until ?
		      inc->paused_until : inc->stalled_until;

	if (blocked > sim->now) {
		sim_schedule_event(sim, SIM_WORK, blocked)->inc = inc->id;
		return;
	}
	while (inc->up && inc->work && inc->work->due <= sim->now) {
		struct sim_work *work = inc->work;

		inc->work = work->next;
		if (!inc->work)
			inc->work_tail = &inc->work;
		inc->nr_work--;
		perform_action(sim, inc, work);
		free(work->data);
		free(work);
	}
}
