// SPDX-License-Identifier: GPL-2.0-only
/* Queries fence devices in parallel for the power status of their nodes. */
#include "lib/sys/file.h"
#include "lib/sys/strbuf.h"
#include "distrust.h"
#include "run.h"

#define PARALLEL_MAX		8	/* concurrent agents, to limit memory use */
#define POWER_LOSS_DETECT_MS	5000	/* time for the cluster to notice a power loss */

struct query {
	struct watch timer;
	struct query_batch *batch;
	const struct target *target;
	const struct device *device;
	enum { QUERY_QUEUED, QUERY_RUNNING, QUERY_DONE } state;
	struct fence_outcome outcome;
	struct agent_output output;
};

struct query_batch {
	struct loop *loop;
	struct query *list;
	size_t nr;
	device_status_fn report;
	void *arg;
};

static bool device_can_be_queried_now(const struct query_batch *batch, const struct device *device)
{
	size_t running = 0;

	for_each_in(q, batch->list, batch->nr) {
		if (q->state != QUERY_RUNNING)
			continue;
		if (have_same_agent_and_options(q->device, device))
			return false;
		running++;
	}
	return running < PARALLEL_MAX;
}

/* A member that is not suspect is powered on. If the target names no cluster, any counts. */
static bool reports_live_member_as_off(const struct query *q)
{
	char state[16];

	for_each_file(path, "/sys/cluster/%s/nodes/%u/state", q->target->cluster ?: "*",
		      q->target->nodeid)
		if (file_read_line(state, sizeof(state), "%s", path) && !strcmp(state, "member"))
			return q->outcome.power == POWER_OFF;
	return false;
}

static void report_query_result(const struct query *q)
{
	static const char *const texts[] = {
		[POWER_ON] = "ok, the node is on",
		[POWER_OFF] = "ok, the node is OFF",
		[POWER_UNKNOWN] = "ok, but the agent cannot report the power status",
	};
	bool answered = q->outcome.result == VCS_FENCE_SUCCESS;
	const struct target *target = q->target;
	autofree char *problem = NULL;

	if (answered && target->duplicate_nodeid)
		problem = format("WRONG: " CONFIG_MSG_DUPLICATE,
				 format_node_section(target->duplicate_nodeid,
						     target->duplicate_name).text);
	else if (answered && reports_live_member_as_off(q))
		problem = format("WRONG: reports OFF, but the node is reachable: %s",
				 q->device->storage ? "its reservation key is missing" :
						      "the device controls another host");
	else if (distrust_lookup(target->cluster, target->nodeid, q->device))
		problem = format("WRONG: not used, because it %s; %s", DISTRUST_REASON,
				 DISTRUST_REMEDY);
	q->batch->report(q->batch->arg, &(struct device_status){
		.target = target, .device = q->device, .ok = answered && !problem,
		.text = problem ?: answered ? texts[q->outcome.power] : q->outcome.failure,
		.details = answered ? "" : q->output.text,
	});
}

static void on_probe_step(void *arg, const struct fence_step *step)
{
	struct query *q = arg;
	const char *end = step->details;

	while (*end)
		end += strlen(end) + 1;
	memcpy(q->output.text, step->details, end + 1 - step->details);
}

static void on_query_complete(struct watch *timer)
{
	watch_stop(timer);
	watch_owner(timer, struct query, timer)->state = QUERY_DONE;
}

static void on_probe_done(void *arg, const struct fence_outcome *outcome)
{
	struct query *q = arg;

	q->outcome = *outcome;
	loop_start_timer(q->batch->loop, &q->timer,
			 reports_live_member_as_off(q) ? POWER_LOSS_DETECT_MS : 0,
			 on_query_complete);
}

static void start_queries(struct query_batch *batch)
{
	for_each_in(q, batch->list, batch->nr) {
		if (q->state != QUERY_QUEUED || !device_can_be_queried_now(batch, q->device))
			continue;
		q->state = QUERY_RUNNING;
		fence_run_start(batch->loop, &(struct fence_order){
			.verb = FENCE_PROBE, .target = q->target,
			.devices = DEVICE_BIT(q->device - q->target->devices),
			.finished = on_probe_step, .done = on_probe_done, .arg = q,
		});
	}
}

void fence_query_devices(struct target *const *targets, size_t nr, device_status_fn report,
			 void *arg)
{
	struct query_batch batch = { .loop = loop_new(), .report = report, .arg = arg };

	for_each_in(target, targets, nr)
		for_each_device(device, *target) {
			*array_add(batch.list, batch.nr) = (struct query){
				.batch = &batch, .target = *target, .device = device,
			};
		}
	for_each_in(q, batch.list, batch.nr) {
		while (q->state != QUERY_DONE) {
			start_queries(&batch);
			loop_run_once(batch.loop, -1);
		}
		report_query_result(q);
	}
	loop_free(batch.loop);
	free(batch.list);
}
