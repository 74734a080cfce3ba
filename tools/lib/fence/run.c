// SPDX-License-Identifier: GPL-2.0-only
/*
 * Executes an order on the fence devices of one node (safety.rst, S3).
 *
 * A run takes one level at a time through the phases of its verb. In each phase it visits every
 * plug of every device, with one run of an agent for each. So nothing is switched off until the
 * whole level has been validated, and no plug is verified until all have been switched off: a guest
 * that moves between two hypervisors meanwhile is found running.
 */
#include <sys/param.h>
#include "distrust.h"
#include "keys.h"
#include "list.h"
#include "run.h"

#define EXIT_OFF	2	/* the exit status of "status" for a plug that is off */

enum phase {
	PHASE_END,
	PHASE_METADATA,
	PHASE_VALIDATE,
	PHASE_DISKS,
	PHASE_OFF,
	PHASE_VERIFY,
	PHASE_ON,
	PHASE_STATUS,
	PHASE_MONITOR,
	PHASE_LIST,
};

static const enum phase phases_of_verb[][7] = {
	[FENCE_VALIDATE] = { PHASE_METADATA, PHASE_VALIDATE },
	[FENCE_VALIDATE_DISKS] = { PHASE_METADATA, PHASE_VALIDATE, PHASE_DISKS },
	[FENCE_OFF] = { PHASE_METADATA, PHASE_VALIDATE, PHASE_OFF, PHASE_LIST, PHASE_VERIFY },
	[FENCE_ON] = { PHASE_METADATA, PHASE_VALIDATE, PHASE_DISKS, PHASE_ON },
	[FENCE_STATUS] = { PHASE_METADATA, PHASE_VALIDATE, PHASE_STATUS, PHASE_LIST },
	[FENCE_PROBE] = {
		PHASE_METADATA, PHASE_VALIDATE, PHASE_DISKS, PHASE_STATUS, PHASE_MONITOR,
		PHASE_LIST,
	},
};

static const char *const action_of_phase[] = {
	[PHASE_METADATA] = "metadata", [PHASE_DISKS] = "disks", [PHASE_OFF] = "off",
	[PHASE_VERIFY] = "status", [PHASE_ON] = "on", [PHASE_STATUS] = "status",
	[PHASE_MONITOR] = "monitor", [PHASE_LIST] = "list",
};

struct slot {
	struct fence_device device;
	bool skipped;
	enum power_state power[DEVICE_PLUGS_MAX];
};

struct fence_run {
	struct loop *loop;
	struct fence_order order;
	struct fence_outcome outcome;
	struct fence_outcome *awaited;	/* where fence_run_wait() expects the outcome */
	struct watch timer;
	struct agent *agent;
	bool cancelled;
	uint64_t untried;	/* the devices of the levels that have not begun */
	uint64_t level;		/* the devices of the current level */
	/* The current step. */
	const enum phase *phase;
	size_t index, plug;
	/* In this level, a hypervisor has the node, or has started it. */
	bool guest_found;
	struct slot slots[];
};

uint64_t target_level_devices(const struct target *target, size_t device)
{
	uint64_t devices = 0;

	for (size_t i = 0; i < target->nr_devices; i++)
		if (target->devices[i].level == target->devices[device].level)
			devices |= DEVICE_BIT(i);
	return devices;
}

uint64_t target_devices_of_kind(const struct target *target, enum fence_kind kind)
{
	uint64_t devices = 0;

	for (size_t i = 0; i < target->nr_devices; i++)
		if (device_kind(&target->devices[i]) == kind)
			devices |= DEVICE_BIT(i);
	return devices;
}

#define for_each_index(i, devices) \
	for (uint64_t i, rest = (devices); rest && (i = __builtin_ctzll(rest), true); \
	     rest &= rest - 1)

static const struct device *current_device(const struct fence_run *run)
{
	return &run->order.target->devices[run->index];
}

static uint64_t hypervisors_among(const struct target *target, uint64_t devices)
{
	uint64_t found = 0;

	for_each_index(i, devices)
		found |= device_treats_missing_as_off(&target->devices[i]) ? DEVICE_BIT(i) : 0;
	return found;
}

static bool current_is_hypervisor(const struct fence_run *run)
{
	return device_treats_missing_as_off(current_device(run));
}

static bool other_hypervisor_follows(const struct fence_run *run)
{
	return current_is_hypervisor(run) &&
	       hypervisors_among(run->order.target, run->level) >> run->index > 1;
}

static bool level_has_kind(const struct fence_run *run, enum fence_kind kind)
{
	bool found = false;

	for_each_index(i, run->level)
		found |= run->slots[i].device.kind == kind;
	return found;
}

static void report_step(struct fence_run *run, enum vcs_fence_result result, const char *what,
			const char *text, const char *details)
{
	const struct fence_step step = {
		.device = current_device(run), .ok = result == VCS_FENCE_SUCCESS, .what = what,
		.text = text, .details = details,
	};

	if (!step.ok) {
		run->outcome.result = result;
		snprintf(run->outcome.failure, sizeof(run->outcome.failure), "%s", text);
	}
	if (run->order.finished)
		run->order.finished(run->order.arg, &step);
}

/* These two functions return whether the step has succeeded. */

static bool report_refusal(struct fence_run *run, const char *reason)
{
	report_step(run, VCS_FENCE_FAILED, "", reason, "");
	return false;
}

static bool report_agent(struct fence_run *run, enum vcs_fence_result result, const char *what,
			 const struct agent_result *agent)
{
	char text[2 * AGENT_TEXT_MAX];

	report_step(run, result, what, agent_describe_result(agent, text, sizeof(text)),
		    strcmp(agent->output->text, agent->summary) ? agent->output->text : "");
	return result == VCS_FENCE_SUCCESS;
}

static bool exited_with(const struct agent_result *agent, int code)
{
	return agent->end == AGENT_EXITED && agent->code == code;
}

static enum vcs_fence_result result_of_action(const struct agent_result *agent)
{
	if (agent->end != AGENT_EXITED)
		return VCS_FENCE_UNKNOWN;
	return agent->code ? VCS_FENCE_FAILED : VCS_FENCE_SUCCESS;
}

/* A distrusted device may control another host (safety.rst, S10). */
static bool check_trust(struct fence_run *run)
{
	return run->order.is_test ||
	       !distrust_lookup(run->order.cluster, run->order.target->nodeid,
				current_device(run)) ||
	       report_refusal(run, "the fence device " DISTRUST_REASON ": " DISTRUST_REMEDY);
}

static bool validate_device(struct fence_run *run)
{
	enum fence_verb verb = run->order.verb;
	const char *error = run->slots[run->index].device.error;

	if (*error)
		return report_refusal(run, error);
	if (verb != FENCE_ON && verb != FENCE_STATUS) {
		uint64_t level = target_level_devices(run->order.target, run->index);

		if (!(level & ~target_devices_of_kind(run->order.target, FENCE_KIND_NONE)))
			return report_refusal(run,
					      "a heuristic fences nothing: add a fence device to its level");
	}
	return (verb != FENCE_OFF && verb != FENCE_STATUS) || check_trust(run);
}

/*
 * A script that does not know the action has no metadata. An agent that has crashed, perhaps for
 * lack of memory, must not be mistaken for such a script.
 */
static bool metadata_done(struct fence_run *run, const struct agent_result *agent)
{
	const struct device *conf = current_device(run);
	const struct agent_metadata *metadata = NULL;
	const struct agent_output *output = agent->output;

	if (agent->end != AGENT_EXITED || agent->code >= 126 ||
	    (agent->code && (memmem(output->text, output->len, "Traceback", 9) ||
			     memmem(output->text, output->len, "Fatal Python", 12))))
		return report_agent(run, VCS_FENCE_UNKNOWN, "metadata", agent);
	if (!agent->code || strstr(agent->reply, "<resource-agent")) {
		metadata = agent_metadata_store(conf->agent, agent->reply);
		if (!metadata)
			return report_refusal(run, "the metadata of the agent is not valid XML");
	}
	fence_device_init(&run->slots[run->index].device, conf, metadata);
	return true;
}

/* The digests of the last plugs that this process has found switched on, and which so exist. */
static uint64_t live_plugs[1024];

static bool plug_was_live(const struct fence_device *device)
{
	uint64_t digest = device_digest(&device->input);

	for_each_of(live, live_plugs)
		if (*live == digest)
			return true;
	return false;
}

static void note_live_plug(struct fence_run *run)
{
	const struct fence_device *device = &run->slots[run->index].device;
	static size_t nr;

	run->guest_found |= current_is_hypervisor(run);
	if (device->input.plug && !plug_was_live(device))
		live_plugs[nr++ % ARRAY_SIZE(live_plugs)] = device_digest(&device->input);
}

static bool plug_exists(const struct fence_run *run, enum plug_listing listing)
{
	const struct fence_device *device = &run->slots[run->index].device;

	/* A guest can leave its hypervisor, whereas an outlet stays. */
	if (current_is_hypervisor(run))
		return listing == PLUG_LISTED;
	switch (listing) {
	case PLUG_ABSENT:
		return false;
	case PLUG_NO_LIST:
		return plug_was_live(device);
	case PLUG_NAME_UNLISTED:
		return run->order.verb != FENCE_PROBE;
	default:
		return true;
	}
}

/* The SNMP agents, among others, report "off" for an outlet that does not exist. */
static bool list_done(struct fence_run *run, const struct agent_result *agent)
{
	const struct device *input = &run->slots[run->index].device.input;
	char text[AGENT_TEXT_MAX];

	if (plug_exists(run, exited_with(agent, 0) ? list_find_plug(agent->reply, input) :
						     PLUG_NO_LIST)) {
		run->guest_found |= current_is_hypervisor(run);
		return true;
	}
	if (other_hypervisor_follows(run))
		return true;
	if (run->order.verb == FENCE_STATUS)
		run->slots[run->index].power[run->plug] = POWER_UNKNOWN;
	if (!exited_with(agent, 0))
		return report_agent(run, VCS_FENCE_UNKNOWN,
				    "reports off, but the plug may not exist: list", agent);
	snprintf(text, sizeof(text), "the device has no plug \"%.80s\": correct fence.conf",
		 input->plug);
	return report_refusal(run, text);
}

static bool off_done(struct fence_run *run, const struct agent_result *agent)
{
	enum vcs_fence_result result = result_of_action(agent);
	struct slot *slot = &run->slots[run->index];
	bool was_off = slot->device.has_status &&
		       memmem(agent->output->text, agent->output->len, "Already OFF", 11);

	run->outcome.maybe_off |= result != VCS_FENCE_FAILED;
	if (result != VCS_FENCE_SUCCESS)
		return report_agent(run, result, "off", agent);
	if (was_off && slot->device.off_is_ambiguous)
		return report_refusal(run,
				      "the agent switched nothing, and takes states that it does not know for off: check the node, and run \"vcsctl fence confirm\"");
	if (was_off || slot->device.uses_keys)
		slot->power[run->plug] = POWER_OFF;
	else
		note_live_plug(run);
	return report_agent(run, result, "off", agent);
}

static bool status_done(struct fence_run *run, const struct agent_result *agent)
{
	struct slot *slot = &run->slots[run->index];
	enum power_state power = exited_with(agent, 0) ? POWER_ON :
				 exited_with(agent, EXIT_OFF) ? POWER_OFF : POWER_UNKNOWN;

	/* A missing key proves nothing without the checks of fence_keys_preempt(). */
	if (run->order.verb == FENCE_STATUS && power == POWER_OFF &&
	    (slot->device.uses_keys || slot->device.off_is_ambiguous))
		return true;
	slot->power[run->plug] = power;
	if (power == POWER_ON) {
		run->outcome.device_on = current_device(run);
		note_live_plug(run);
	}
	if (*run->phase == PHASE_VERIFY && power == POWER_ON)
		return report_agent(run, VCS_FENCE_FAILED, "reported success, but is still on:",
				    agent);
	if (*run->phase == PHASE_VERIFY && power == POWER_UNKNOWN)
		return report_agent(run, VCS_FENCE_UNKNOWN,
				    "reported success, but status is unknown:", agent);
	return power != POWER_UNKNOWN || !slot->device.has_status ||
	       report_agent(run, VCS_FENCE_UNKNOWN, "status", agent);
}

/* Evaluates the agent of the current step. Returns false if the step has failed. */
static bool step_done(struct fence_run *run, const struct agent_result *agent)
{
	enum vcs_fence_result result = result_of_action(agent);
	struct slot *slot = &run->slots[run->index];
	enum power_state *power = &slot->power[run->plug];

	switch (*run->phase) {
	case PHASE_METADATA:
		return metadata_done(run, agent);
	case PHASE_OFF:
		return off_done(run, agent);
	case PHASE_ON:
		/* Only one hypervisor may start the node, and the others need not know it. */
		if (result != VCS_FENCE_SUCCESS && other_hypervisor_follows(run))
			return true;
		run->guest_found |= current_is_hypervisor(run);
		return report_agent(run, result, "on", agent);
	case PHASE_VERIFY:
	case PHASE_STATUS:
		return status_done(run, agent);
	case PHASE_MONITOR:
		/* An interpreter that cannot read its script also exits with EXIT_OFF. */
		if (*power == POWER_OFF ? !exited_with(agent, EXIT_OFF) : exited_with(agent, 0))
			return true;
		*power = POWER_UNKNOWN;
		return report_agent(run, VCS_FENCE_UNKNOWN, "monitor", agent);
	case PHASE_LIST:
		return list_done(run, agent);
	default:
		return result == VCS_FENCE_SUCCESS || report_agent(run, result, "", agent);
	}
}

/* Another device or run may have stored the metadata since this level began. */
static bool apply_stored_metadata(struct fence_run *run)
{
	const struct agent_metadata *metadata = agent_metadata_lookup(current_device(run)->agent);

	if (metadata)
		fence_device_init(&run->slots[run->index].device, current_device(run), metadata);
	return metadata;
}

static bool step_needs_agent(struct fence_run *run)
{
	const struct slot *slot = &run->slots[run->index];
	const struct fence_device *device = &slot->device;
	const struct agent_metadata *metadata = device->metadata;
	enum power_state power = slot->power[run->plug];
	bool guest_elsewhere = run->guest_found && current_is_hypervisor(run);

	switch (*run->phase) {
	case PHASE_METADATA:
		return !run->plug && !apply_stored_metadata(run);
	case PHASE_DISKS:
		return device->uses_keys;
	case PHASE_OFF:
		return true;
	case PHASE_VERIFY:
		return device->has_status && !device->uses_keys;
	case PHASE_ON:
		return (metadata->has_on || !metadata->name) && device->kind != FENCE_KIND_NONE &&
		       !guest_elsewhere;
	case PHASE_STATUS:
		return device->has_status || !metadata->name;
	case PHASE_MONITOR:
		return (metadata->has_monitor || !metadata->name) && power != POWER_ON &&
		       !guest_elsewhere;
	case PHASE_LIST:
		return metadata->has_list && power == POWER_OFF && device->plugs[run->plug] &&
		       !device->uses_keys && !guest_elsewhere;
	default:
		return false;
	}
}

static void on_agent_done(void *arg, const struct agent_result *agent);

static bool start_agent(struct fence_run *run)
{
	struct fence_device *device = &run->slots[run->index].device;
	const struct fence_order *order = &run->order;
	struct agent_call call = {
		.device = &device->input, .action = action_of_phase[*run->phase],
		.limit_ms = MIN(device->input.timeout * 1000ULL, order->limit_ms ?: UINT64_MAX),
		.background = order->background,
	};

	if (*run->phase == PHASE_OFF || *run->phase == PHASE_ON) {
		if (order->starting && !order->starting(order->arg, current_device(run),
							call.action, device->input.timeout))
			return false;
		run->outcome.devices |= DEVICE_BIT(run->index);
	}
	if (*run->phase == PHASE_DISKS)
		call.builtin = fence_keys_check_disks;
	if (*run->phase == PHASE_OFF && device->uses_keys)
		call.builtin = fence_keys_preempt;
	device->input.plug = device->plugs[run->plug];
	run->agent = agent_start(run->loop, &call, on_agent_done, run);
	return true;
}

static void next_step(struct fence_run *run)
{
	if (++run->plug < run->slots[run->index].device.nr_plugs)
		return;
	run->plug = 0;
	if (run->level >> run->index > 1) {
		run->index += 1 + __builtin_ctzll(run->level >> run->index >> 1);
		return;
	}
	run->index = __builtin_ctzll(run->level);
	run->phase++;
}

static enum power_state level_power(const struct fence_run *run)
{
	size_t nr[3] = { 0 };

	for_each_index(i, run->level) {
		const struct slot *slot = &run->slots[i];

		if (slot->device.kind == FENCE_KIND_NONE)
			continue;
		for (size_t j = 0; j < slot->device.nr_plugs; j++)
			nr[slot->power[j]]++;
	}
	if (run->order.verb == FENCE_PROBE && nr[POWER_OFF] && !current_is_hypervisor(run))
		return POWER_OFF;
	if (nr[POWER_ON])
		return POWER_ON;
	return nr[POWER_OFF] && !nr[POWER_UNKNOWN] ? POWER_OFF : POWER_UNKNOWN;
}

/* Ends the current level, which has @completed all its steps or has failed. */
static void level_end(struct fence_run *run, bool completed)
{
	struct fence_outcome *outcome = &run->outcome;
	enum fence_verb verb = run->order.verb;
	enum power_state power = level_power(run);

	/* A device may have become distrusted while its agent ran. */
	for_each_index(i, completed && verb == FENCE_OFF ? run->level : 0) {
		run->index = i;
		completed = completed && check_trust(run);
	}
	if (verb == FENCE_OFF && !completed && power == POWER_OFF)
		power = POWER_UNKNOWN;
	if (verb != FENCE_STATUS || (outcome->power != POWER_ON && power != POWER_UNKNOWN))
		outcome->power = power;
	if (verb == FENCE_OFF && completed)
		outcome->result = level_has_kind(run, FENCE_KIND_POWER) ? VCS_FENCE_SUCCESS :
									  VCS_FENCE_STORAGE;
	if ((verb == FENCE_OFF && completed) || (verb == FENCE_STATUS && power == POWER_ON) ||
	    (verb == FENCE_ON && !completed) || run->cancelled)
		run->untried = 0;
	run->level = 0;
}

static void step_failed(struct fence_run *run)
{
	enum fence_verb verb = run->order.verb;

	if (verb == FENCE_STATUS || (verb == FENCE_ON && run->order.is_test)) {
		run->slots[run->index].skipped = *run->phase != PHASE_STATUS &&
						 *run->phase != PHASE_ON;
		next_step(run);
	} else {
		level_end(run, false);
	}
}

static void level_begin(struct fence_run *run)
{
	run->index = __builtin_ctzll(run->untried);
	run->level = run->untried & target_level_devices(run->order.target, run->index);
	run->untried &= ~run->level;
	run->phase = phases_of_verb[run->order.verb];
	run->plug = 0;
	run->guest_found = false;
	run->outcome.devices = 0;
	for_each_index(i, run->level)
		fence_device_init(&run->slots[i].device, &run->order.target->devices[i], NULL);
}

static void run_free(struct fence_run *run)
{
	watch_stop(&run->timer);
	free(run);
}

/* Takes steps until one has started an agent, or the run has ended. */
static void run_advance(struct fence_run *run)
{
	while (run->level || run->untried) {
		if (!run->level)
			level_begin(run);
		if (*run->phase == PHASE_END) {
			level_end(run, true);
		} else if (run->order.need_power_off && !level_has_kind(run, FENCE_KIND_POWER)) {
			run->level = 0;
		} else if (run->slots[run->index].skipped) {
			next_step(run);
		} else if (*run->phase == PHASE_VALIDATE && !run->plug && !validate_device(run)) {
			step_failed(run);
		} else if (!step_needs_agent(run)) {
			next_step(run);
		} else {
			if (!run->cancelled && start_agent(run))
				return;
			run->cancelled = true;
			run->outcome.result = VCS_FENCE_UNKNOWN;
			level_end(run, false);
		}
	}

	struct fence_outcome outcome = run->outcome, *awaited = run->awaited;
	struct fence_order order = run->order;
	struct loop *loop = run->loop;

	run_free(run);
	if (awaited) {
		*awaited = outcome;
		loop_stop(loop);
	} else {
		order.done(order.arg, &outcome);
	}
}

static void on_agent_done(void *arg, const struct agent_result *agent)
{
	struct fence_run *run = arg;

	run->agent = NULL;
	run->outcome.timed_out |= agent->end == AGENT_TIMEOUT;
	if (step_done(run, agent))
		next_step(run);
	else
		step_failed(run);
	run_advance(run);
}

static void on_run_timer(struct watch *timer)
{
	run_advance(watch_owner(timer, struct fence_run, timer));
}

struct fence_run *fence_run_start(struct loop *loop, const struct fence_order *order)
{
	const struct target *target = order->target;
	struct fence_run *run =
		or_abort(calloc(1, sizeof(*run) + target->nr_devices * sizeof(*run->slots)));

	run->loop = loop;
	run->order = *order;
	run->untried = order->devices & (ALL_DEVICES >> (TARGET_DEVICES_MAX - target->nr_devices));
	/* A hypervisor may report "off" as long as another one in its level runs the node. */
	if (order->verb == FENCE_PROBE && hypervisors_among(target, run->untried)) {
		uint64_t level = target_level_devices(target, __builtin_ctzll(run->untried));

		run->untried = hypervisors_among(target, level);
	}
	run->outcome.result = order->verb == FENCE_OFF ? VCS_FENCE_FAILED : VCS_FENCE_SUCCESS;
	loop_start_timer(loop, &run->timer, 0, on_run_timer);
	return run;
}

void fence_run_cancel(struct fence_run *run)
{
	run->cancelled = true;
	if (run->agent)
		agent_kill(run->agent);
}

void fence_run_abort(struct fence_run *run)
{
	if (run->agent)
		agent_abort(run->agent);
	run_free(run);
}

struct fence_outcome fence_run_wait(const struct fence_order *order)
{
	struct loop *loop = loop_new();
	struct fence_outcome outcome;

	fence_run_start(loop, order)->awaited = &outcome;
	loop_run(loop);
	loop_free(loop);
	return outcome;
}
