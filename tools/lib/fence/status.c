// SPDX-License-Identifier: GPL-2.0-only
/* Queries fence devices in parallel for the power status of their nodes. */
#include <err.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/sys/file.h"
#include "distrust.h"
#include "run.h"

#define STATUS_OFF	"ok, the node is OFF"
#define PARALLEL_MAX	8	/* maximum number of concurrent agents, to limit memory use */
#define POWER_LOSS_DETECT_MS	5000	/* time for the cluster to notice a power loss */

#define WRONG_KEY_MISSING \
	"WRONG: reports OFF, but the node is reachable: its reservation key is missing"

enum query_state {
	QUERY_QUEUED,
	QUERY_RUNNING,
	QUERY_DONE,
};

struct query {
	struct watch recheck_timer;	/* must be first: the callback casts it to the query */
	struct query_batch *batch;
	const struct target *target;
	const struct device *device;
	enum query_state state;
	/* The message to report if the query succeeded, or NULL if it failed. */
	const char *ok_text;
	char failure[2 * AGENT_TEXT_MAX];
	struct agent_output output;
};

struct query_batch {
	struct loop *loop;
	struct query *list;
	size_t nr;
	size_t nr_reported;
	device_status_fn report;
	void *arg;
};

/*
 * Returns true if @batch is running fewer than PARALLEL_MAX queries, and none of them has the same
 * agent and options as @device.
 */
static bool device_can_be_queried_now(const struct query_batch *batch, const struct device *device)
{
	size_t i, running = 0;

	for (i = batch->nr_reported; i < batch->nr; i++) {
		if (batch->list[i].state != QUERY_RUNNING)
			continue;
		if (have_same_agent_and_options(batch->list[i].device, device))
			return false;
		running++;
	}
	return running < PARALLEL_MAX;
}

/*
 * Returns true if the node is a member and not suspect, which shows that it is powered on. If
 * @target names no cluster, all clusters are checked.
 */
static bool target_is_live_member(const struct target *target)
{
	char path[128], state[16];
	bool reachable = false;
	glob_t found;
	size_t i;

	snprintf(path, sizeof(path), "/sys/cluster/%s/nodes/%u/state",
		 target->cluster ?: "*", target->nodeid);
	if (glob(path, 0, NULL, &found))
		found.gl_pathc = 0;
	for (i = 0; i < found.gl_pathc; i++)
		reachable |= file_read_line(state, sizeof(state), "%s", found.gl_pathv[i]) &&
			     !strcmp(state, "member");
	globfree(&found);
	return reachable;
}

/* Returns an error message if the query's result shows a misconfigured device, or NULL. */
static const char *describe_device_misconfiguration(const struct query *q)
{
	const struct target *target = q->target;
	static char text[256];

	if (q->ok_text && target->duplicate_nodeid) {
		snprintf(text, sizeof(text), "WRONG: " CONFIG_MSG_DUPLICATE,
			 format_node_section(target->duplicate_nodeid,
					     target->duplicate_name).text);
		return text;
	}
	if (!q->ok_text || strcmp(q->ok_text, STATUS_OFF) || !target_is_live_member(target))
		return distrust_lookup(target->cluster, target->nodeid, q->device) ?
		       "WRONG: not used, because it " DISTRUST_REASON "; " DISTRUST_REMEDY : NULL;
	if (q->device->storage)
		return WRONG_KEY_MISSING;
	return "WRONG: reports OFF, but the node is reachable: the device controls another host";
}

static void report_query_result(struct query_batch *batch, const struct query *q)
{
	const char *problem = describe_device_misconfiguration(q);
	const struct device_status status = {
		.target = q->target,
		.device = q->device,
		.ok = q->ok_text && !problem,
		.text = problem ?: q->ok_text ?: q->failure,
		.details = q->ok_text ? "" : q->output.text,
	};

	batch->report(batch->arg, &status);
}

static void query_start(struct query *q);

static void query_batch_advance(struct query_batch *batch)
{
	size_t i;

	for (; batch->nr_reported < batch->nr; batch->nr_reported++) {
		if (batch->list[batch->nr_reported].state != QUERY_DONE)
			break;
		report_query_result(batch, &batch->list[batch->nr_reported]);
	}
	for (i = batch->nr_reported; i < batch->nr; i++)
		if (batch->list[i].state == QUERY_QUEUED &&
		    device_can_be_queried_now(batch, batch->list[i].device))
			query_start(&batch->list[i]);
	if (batch->nr_reported == batch->nr)
		loop_stop(batch->loop);
}

static void on_query_complete(struct watch *timer)
{
	struct query *q = (struct query *)timer;

	watch_stop(timer);
	q->state = QUERY_DONE;
	query_batch_advance(q->batch);
}

static void on_probe_step(void *arg, const struct fence_step *step)
{
	struct query *q = arg;
	const char *end = step->details;

	while (*end)
		end += strlen(end) + 1;
	memcpy(q->output.text, step->details, end + 1 - step->details);
}

static void on_probe_done(void *arg, const struct fence_outcome *outcome)
{
	static const char *const texts[] = {
		[POWER_ON] = "ok, the node is on",
		[POWER_OFF] = STATUS_OFF,
		[POWER_UNKNOWN] = "ok, but the agent cannot report the power status",
	};
	struct query *q = arg;
	bool recheck = outcome->power == POWER_OFF && target_is_live_member(q->target);

	q->ok_text = outcome->result == VCS_FENCE_SUCCESS ? texts[outcome->power] : NULL;
	strcpy(q->failure, outcome->failure);
	loop_start_timer(q->batch->loop, &q->recheck_timer, recheck ? POWER_LOSS_DETECT_MS : 0,
			 on_query_complete);
}

static void query_start(struct query *q)
{
	q->state = QUERY_RUNNING;
	fence_run_start(q->batch->loop, &(struct fence_order){
		.verb = FENCE_PROBE, .target = q->target,
		.devices = DEVICE_BIT(q->device - q->target->devices),
		.finished = on_probe_step, .done = on_probe_done, .arg = q,
	});
}

static void enqueue_queries_for_target(struct query_batch *batch, const struct target *target)
{
	size_t i;

	batch->list = reallocarray(batch->list, batch->nr + target->nr_devices,
				   sizeof(*batch->list));
	if (!batch->list)
		errx(1, "out of memory");
	for (i = 0; i < target->nr_devices; i++) {
		batch->list[batch->nr] = (struct query){
			.target = target, .device = &target->devices[i],
		};
		batch->nr++;
	}
}

void fence_query_devices(struct target *const *targets, size_t nr, device_status_fn report,
			 void *arg)
{
	struct query_batch batch = { .loop = loop_new(), .report = report, .arg = arg };
	size_t i;

	for (i = 0; i < nr; i++)
		enqueue_queries_for_target(&batch, targets[i]);
	for (i = 0; i < batch.nr; i++)
		batch.list[i].batch = &batch;
	if (batch.nr) {
		query_batch_advance(&batch);
		loop_run(batch.loop);
	}
	loop_free(batch.loop);
	free(batch.list);
}
