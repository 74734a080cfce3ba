// SPDX-License-Identifier: GPL-2.0-only
/* See fence_status.h. */
#include <err.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "file.h"
#include "fence_status.h"
#include "fence_distrust.h"

#define OFF	"ok, the node is OFF"
#define AT_ONCE	8	/* agents take memory */
#define SILENT_MS	5000	/* a node that has lost its power is not heard then */

enum phase {
	WAITS,			/* another node's turn at the same device */
	ASKED,
	ANSWERED,
};

struct question {
	struct watch doubt;	/* the first: its timer is given this */
	struct questions *all;
	const struct target *target;
	const struct device *device;
	struct device verbose;	/* the same, for the second run */
	enum phase phase;
	bool is_off;		/* by the first run */
	const char *ok;		/* NULL: it has failed, with this: */
	char failure[2 * AGENT_TEXT_MAX];
	struct agent_output output;
};

struct questions {
	struct loop *loop;
	struct question *list;
	size_t nr;
	size_t told;		/* so many of them */
	device_status_fn tell;
	void *arg;
};

/* May one more agent run now, for this device? */
static bool is_free(const struct questions *all, const struct device *device)
{
	size_t i, asked = 0;

	for (i = all->told; i < all->nr; i++) {
		if (all->list[i].phase != ASKED)
			continue;
		if (device_is_same(all->list[i].device, device))
			return false;
		asked++;
	}
	return asked < AT_ONCE;
}

/* By the cluster. One that has lost its power may have to stay a member, as "suspect". */
static bool is_heard(const struct target *target)
{
	char path[128], state[16];
	bool heard = false;
	glob_t found;
	size_t i;

	snprintf(path, sizeof(path), "/sys/cluster/%s/nodes/%u/state",
		 target->cluster ?: "*", target->nodeid);
	if (glob(path, 0, NULL, &found))
		found.gl_pathc = 0;
	for (i = 0; i < found.gl_pathc; i++)
		heard |= file_read_line(state, sizeof(state), "%s", found.gl_pathv[i]) &&
			 !strcmp(state, "member");
	globfree(&found);
	return heard;
}

/* Of a device that answers well; NULL: none is seen. */
static const char *mistake(const struct question *q)
{
	static char text[128];

	if (q->ok && q->target->duplicate_nodeid) {
		snprintf(text, sizeof(text), "WRONG: " CONFIG_MSG_DUPLICATE,
			 q->target->duplicate_nodeid);
		return text;
	}
	if (!q->ok || strcmp(q->ok, OFF) || !is_heard(q->target))
		return distrust_lookup(q->target->cluster, q->target->nodeid, q->device) ?
		       "WRONG: not used, because it " DISTRUST_REASON "; " DISTRUST_REMEDY : NULL;
	if (q->device->storage)
		return "WRONG: it says OFF, and the node is heard: its key is not there";
	return "WRONG: it says OFF, and the node is heard: this is another machine";
}

static void tell(struct questions *all, const struct question *q)
{
	const char *wrong = mistake(q);
	const struct device_status answer = {
		.target = q->target,
		.device = q->device,
		.ok = q->ok && !wrong,
		.text = wrong ?: q->ok ?: q->failure,
		.details = q->ok ? "" : q->output.text,
	};

	all->tell(all->arg, &answer);
}

static void ask(struct question *q);

/* Tells what has its turn, and asks whom it can. */
static void go_on(struct questions *all)
{
	size_t i;

	for (; all->told < all->nr; all->told++) {
		if (all->list[all->told].phase != ANSWERED)
			break;
		tell(all, &all->list[all->told]);
	}
	for (i = all->told; i < all->nr; i++)
		if (all->list[i].phase == WAITS && is_free(all, all->list[i].device))
			ask(&all->list[i]);
	if (all->told == all->nr)
		loop_stop(all->loop);
}

static void answered(struct question *q, const char *good,
		     const struct agent_result *result)
{
	q->phase = ANSWERED;
	q->ok = good;
	if (!good) {
		agent_describe_result(result, q->failure, sizeof(q->failure));
		/* One line is all there in the description. */
		if (strcmp(result->output->text, result->summary))
			q->output = *result->output;
	}
	go_on(q->all);
}

static bool exited(const struct agent_result *result, int code)
{
	return result->end == AGENT_EXITED && result->code == code;
}

static void still_off(struct watch *doubt)
{
	struct question *q = (struct question *)doubt;

	loop_close(q->all->loop, doubt);
	answered(q, OFF, NULL);
}

/*
 * An agent that knows no state may still be able to test its device. 2 is "off",
 * but interpreters end with it, too, when they cannot read their script.
 */
static void second_run(void *arg, const struct agent_result *result)
{
	struct question *q = arg;
	const char *good = NULL;

	if (q->is_off)
		good = exited(result, 2) ? NULL : OFF;
	else if (exited(result, 0))
		good = q->device->verify ? "ok, the node is on" :
					   "ok, but its state cannot be asked for";
	if (q->is_off && good && is_heard(q->target))
		loop_timer(q->all->loop, &q->doubt, SILENT_MS, still_off);
	else
		answered(q, good, result);
}

static void first_run(void *arg, const struct agent_result *result)
{
	struct question *q = arg;

	if (exited(result, 0)) {
		answered(q, "ok, the node is on", result);
		return;
	}
	q->is_off = exited(result, 2);
	agent_start(q->all->loop, device_verbose(q->device, &q->verbose),
		    q->device->verify && !q->is_off ? "status" : "monitor",
		    q->device->timeout * 1000ULL, second_run, q);
}

static void ask(struct question *q)
{
	q->phase = ASKED;
	agent_start(q->all->loop, q->device, "status",
		    q->device->timeout * 1000ULL, first_run, q);
}

static void add(struct questions *all, const struct target *target)
{
	size_t i;

	all->list = reallocarray(all->list, all->nr + target->nr_devices,
				 sizeof(*all->list));
	if (!all->list)
		errx(1, "out of memory");
	for (i = 0; i < target->nr_devices; i++) {
		all->list[all->nr] = (struct question){
			.doubt.fd = -1,
			.target = target, .device = &target->devices[i],
		};
		all->nr++;
	}
}

void fence_query_devices(struct target *const *targets, size_t nr, device_status_fn tell,
			 void *arg)
{
	struct questions all = { .loop = loop_new(), .tell = tell, .arg = arg };
	size_t i;

	for (i = 0; i < nr; i++)
		add(&all, targets[i]);
	for (i = 0; i < all.nr; i++)
		all.list[i].all = &all;
	if (all.nr) {
		go_on(&all);
		loop_run(all.loop);
	}
	loop_free(all.loop);
	free(all.list);
}
