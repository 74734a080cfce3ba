// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl fence --trial: does the fence device of a node switch off that node, and no other? Two
 * devices that were exchanged in fence.conf both answer well, until a healthy node loses its power
 * and the dead one counts as fenced. So the node leaves, loses its power by one level of its
 * devices, and this node looks who falls silent.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>
#include "../common/clock.h"
#include "change.h"
#include "icmp.h"
#include "trial.h"

#define FENCE_CONF	CONF_DIR "/fence.conf"
#define LOOKS		20	/* each takes a second, or less */
#define PACKET		100	/* bytes */
#define BACK_S		900	/* a server tests its memory for minutes */
#define HEAD_START_MAX_S 60	/* the kernel takes no more */

struct trial {
	struct vcsctl *ctl;
	const char *cluster;
	struct conf conf;
	const struct conf_node *self;
	const struct conf_node *node;	/* that is tried */
	struct config *config;
	struct target *target;
	size_t first, nr;	/* devices of the target, all of one level */
	struct loop *loop;
	struct agent_result result;	/* of the agent that ran last */
	uint64_t took_ms;		/* from the order until the node was off */
	/* Who answers: before the trial, and now; as conf.nodes. */
	struct icmp_node *before, *now;
};

/* Who answered before, and does no longer? The node that is tried does not count. */
static const struct conf_node *fallen(const struct trial *trial)
{
	const struct conf *conf = &trial->conf;
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++)
		if (&conf->nodes[i] != trial->node && trial->before[i].answers &&
		    !trial->now[i].answers)
			return &conf->nodes[i];
	return NULL;
}

/* The device has said that the node is off. */
static int see_who_is_off(const struct trial *trial)
{
	const struct icmp_node *now = &trial->now[trial->node - trial->conf.nodes];
	const struct conf_node *other = NULL;
	int look, err;

	for (look = 0; look < LOOKS; look++) {
		err = icmp_ask(&trial->conf, trial->now);
		if (err)
			return vcsctl_fail(VCSCTL_ERROR, "cannot see who is off: %s",
					   strerror(-err));
		other = fallen(trial);
		if (other || !now->answers)
			break;
	}
	if (other)
		return vcsctl_fail(VCSCTL_ERROR,
				   "WRONG: node %u fell silent: %s has its fence device for node %u. Correct it on every node, now",
				   other->nodeid, FENCE_CONF, trial->node->nodeid);
	if (now->answers)
		return vcsctl_fail(VCSCTL_ERROR,
				   "WRONG: node %u still answers: its fence device in %s switches off another machine, or none. Correct it on every node, now",
				   trial->node->nodeid, FENCE_CONF);
	printf("node %u fell silent, and no other\n", trial->node->nodeid);
	return VCSCTL_OK;
}

static void on_agent(void *arg, const struct agent_result *result)
{
	struct trial *trial = arg;

	trial->result = *result;
	loop_stop(trial->loop);
}

static int run_agent(struct trial *trial, const struct device *device,
		     const char *action)
{
	char said[2 * AGENT_TEXT_MAX];

	printf("%s: %s of node %u\n", device->name ?: device->agent, action,
	       trial->node->nodeid);
	fflush(stdout);
	agent_start(trial->loop, device, action, device->timeout * 1000ULL,
		    on_agent, trial);
	loop_run(trial->loop);
	if (trial->result.end == AGENT_EXITED && !trial->result.code)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR, "%s: %s failed: %s; \"vcs-fenced -t\" says more",
			   device->name ?: device->agent, action,
			   describe_end(&trial->result, said, sizeof(said)));
}

static int edit_head_start(struct change *change, struct agreed *table, void *ms)
{
	(void)change;
	if (table->two_node)
		table->fence_delay_ms = *(uint32_t *)ms;
	return VCSCTL_OK;
}

/* Both nodes are needed for a change. */
static int put_head_start(struct change *change, uint32_t nodeid, uint32_t ms)
{
	uint64_t end = now_ms() + BACK_S * 1000;

	printf("waiting until node %u is a member: vcs@%s has to run there\n", nodeid,
	       change->conf.cluster);
	fflush(stdout);
	while (!change_is_member(change, nodeid) && now_ms() < end)
		sleep(1);
	return change_make(change, edit_head_start, &ms);
}

/*
 * Of two nodes that do not hear each other, the higher one gives the other this head start: as long
 * as the other needs to switch it off by its first level, with a margin: this is one sample.
 */
static int set_head_start(const struct trial *trial)
{
	struct change change = { .ctl = trial->ctl, .conf = trial->conf };
	uint32_t ms = MIN(trial->took_ms * 3 / 2 / 1000 + 2, HEAD_START_MAX_S) * 1000;
	uint32_t nodeid = trial->node->nodeid;
	int ret = VCSCTL_OK;

	if (trial->conf.nr_nodes != 2 || nodeid < trial->self->nodeid || trial->first)
		return VCSCTL_OK;
	printf("node %u was off after %.1f s\n", nodeid, trial->took_ms / 1000.0);
	if (agreed_get(trial->ctl, trial->cluster, &change.table) || change.table.stored < 0) {
		printf("write \"fence_delay = %u\" into %s of both nodes\n", ms, trial->conf.path);
	} else if (change.table.two_node) {
		ret = put_head_start(&change, nodeid, ms);
		if (!ret)
			printf("node %u now waits %u s before it has a silent node %u fenced\n",
			       nodeid, ms / 1000, trial->self->nodeid);
	}
	agreed_free(&change.table);
	return ret;
}

static int await_return(const struct trial *trial)
{
	const struct icmp_node *now = &trial->now[trial->node - trial->conf.nodes];
	uint64_t end = now_ms() + BACK_S * 1000;

	printf("waiting until node %u is back\n", trial->node->nodeid);
	fflush(stdout);
	while (now_ms() < end)
		if (!icmp_ask(&trial->conf, trial->now) && now->answers)
			return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_TIMEOUT, "node %u is not back after %d minutes: turn it on",
			   trial->node->nodeid, BACK_S / 60);
}

/* All must be off before one is on again; also one that has failed may have acted. */
static int try_level(struct trial *trial)
{
	const struct device *devices = trial->target->devices + trial->first;
	int ret = VCSCTL_OK, on = VCSCTL_OK;
	uint64_t begin = now_ms();
	size_t i, off;

	/* Ended in between, the node would stay off. */
	signal(SIGINT, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	for (off = 0; off < trial->nr && !ret; off++)
		ret = run_agent(trial, &devices[off],
				target_action(trial->target, trial->first + off));
	trial->took_ms = now_ms() - begin;
	if (!ret)
		ret = see_who_is_off(trial);
	for (i = 0; i < off; i++)
		if (!device_restarts(&devices[i]))
			on = run_agent(trial, &devices[i], "on") ?: on;
	signal(SIGINT, SIG_DFL);
	signal(SIGHUP, SIG_DFL);
	if (!ret && !on)
		ret = await_return(trial);
	for (i = 0; i < trial->nr && !ret && !on; i++)
		ret = tried_note(trial->cluster, trial->node->nodeid, &devices[i]);
	return ret ?: on;
}

/* The level whose trial is the longest ago, if it is one that switches off. */
static int choose_level(struct trial *trial)
{
	const struct target *target = trial->target;
	time_t when, oldest = 0;
	size_t i, next;

	for (i = 0; i < target->nr_devices; i = next) {
		for (next = i + 1; next < target->nr_devices; next++)
			if (target->devices[next].level != target->devices[i].level)
				break;
		when = tried_when(trial->cluster, trial->node->nodeid,
				  &target->devices[i]);
		if (target_cuts_storage(target, i) || (trial->nr && when >= oldest))
			continue;
		oldest = when;
		trial->first = i;
		trial->nr = next - i;
	}
	return trial->nr ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_ERROR,
			    "the fence devices of node %u cut it off from its storage: that cannot be seen from here",
			    trial->node->nodeid);
}

/* So that it loses nothing, and nobody has it fenced. */
static int await_leave(const struct trial *trial)
{
	uint32_t nodeid = trial->node->nodeid;
	bool told = false;
	json_t *found;
	size_t fences;

	while ((found = vcsctl_member(trial->ctl, trial->cluster, nodeid))) {
		json_decref(found);
		if (!told)
			fprintf(stderr,
				"Now have node %u leave: end what uses the cluster there, and type \"sync; vcsctl down %s\".\n",
				nodeid, trial->cluster);
		told = true;
		sleep(1);
	}
	found = vcsctl_unsettled(trial->ctl, trial->cluster, nodeid);
	fences = json_array_size(found);
	json_decref(found);
	return fences ? vcsctl_fail(VCSCTL_ERROR,
				    "node %u did not leave, it failed: the cluster fences it now",
				    nodeid) : VCSCTL_OK;
}

static int ask(const struct trial *trial)
{
	const struct device *device = trial->target->devices + trial->first;
	size_t i;

	for (i = 0; i < trial->nr; i++, device++)
		fprintf(stderr, "fence device: %s, plug %s\n",
			device->name ?: device->agent, device->plug);
	fprintf(stderr, "Node %u will lose its power.\n"
		"If fence.conf has a mistake, ANOTHER MACHINE LOSES ITS POWER: better now, while\n"
		"somebody looks. Move away what must not stop.\n",
		trial->node->nodeid);
	return vcsctl_ask_node("try it", "tried", trial->node->nodeid);
}

/* Whether a node falls silent is only seen of one that speaks. */
static int hear_all(struct trial *trial)
{
	size_t i, nr = trial->conf.nr_nodes;
	int err;

	trial->before = calloc(nr, sizeof(*trial->before));
	trial->now = calloc(nr, sizeof(*trial->now));
	if (!trial->before || !trial->now)
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	for (i = 0; i < nr; i++)
		trial->before[i].size = PACKET;
	memcpy(trial->now, trial->before, nr * sizeof(*trial->now));
	err = icmp_ask(&trial->conf, trial->before);
	if (!err && trial->before[trial->node - trial->conf.nodes].answers)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "node %u does not answer to ping%s%s, so nobody would see it fall silent: turn it on, and let ping through",
			   trial->node->nodeid, err ? ": " : "",
			   err ? strerror(-err) : "");
}

static int prepare(struct trial *trial, uint32_t nodeid)
{
	const struct conf *conf = &trial->conf;
	char error[CONFIG_ERROR_MAX];
	size_t i;

	trial->self = conf_self(conf);
	if (!trial->self)
		return VCSCTL_ERROR;
	for (i = 0; i < conf->nr_nodes; i++)
		if (conf->nodes[i].nodeid == nodeid)
			trial->node = &conf->nodes[i];
	if (!trial->node)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s has no [node %u]", conf->path,
				   nodeid);
	if (trial->node == trial->self)
		return vcsctl_fail(VCSCTL_ERROR,
				   "node %u is this node: type it on another one", nodeid);
	trial->config = config_load(FENCE_CONF, error);
	if (!trial->config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);
	trial->target = config_target(trial->config, trial->cluster, nodeid);
	return trial->target ? choose_level(trial) :
		vcsctl_fail(VCSCTL_UNKNOWN, FENCE_CONF " has no agent for node %u",
			    nodeid);
}

int trial_run(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, bool yes)
{
	struct trial trial = { .ctl = ctl, .cluster = cluster };
	int ret;

	conf_locate(&trial.conf, cluster);
	ret = conf_load(&trial.conf) ?: prepare(&trial, nodeid);
	if (!ret && !yes)
		ret = ask(&trial);
	if (!ret)
		ret = await_leave(&trial);
	if (!ret)
		ret = hear_all(&trial);
	trial.loop = loop_new();
	if (!ret)
		ret = try_level(&trial);
	if (!ret) {
		printf("%s: node %u is back, and the date is noted\n", cluster,
		       nodeid);
		ret = set_head_start(&trial);
	}
	loop_free(trial.loop);
	free(trial.now);
	free(trial.before);
	target_free(trial.target);
	config_free(trial.config);
	conf_free(&trial.conf);
	return ret;
}
