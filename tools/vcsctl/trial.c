// SPDX-License-Identifier: GPL-2.0-only
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/param.h>
#include <unistd.h>
#include "lib/clock.h"
#include "change.h"
#include "remote.h"
#include "signs.h"
#include "trial.h"

#define FENCE_CONF	CONF_DIR "/fence.conf"
#define LOCK		"/run/vcs-fence-test.lock"
#define OFF_S		20	/* an agent with action=reboot may return early */
#define WRITES		3	/* multipath may switch paths after a failed write */
#define UNMOUNT		"umount -a -t gfs2"
#define BACK_S		900	/* a server's memory test can take minutes */
#define HEAD_START_MAX_S 60	/* the kernel's limit */

struct trial {
	struct vcsctl *ctl;
	const char *cluster;
	struct conf conf;
	const struct conf_node *self;
	const struct conf_node *node;	/* the node under test */
	struct config *config;
	struct target *target;
	const struct device *device;	/* selects the level and type under test */
	uint64_t took_ms;		/* how long the agents took to fence the node */
	struct signs signs;
	/* liveness scores, parallel to conf.nodes */
	int before[CONF_NODES_MAX], now[CONF_NODES_MAX];
};

/*
 * The devices of one level are tested together. Power and storage devices are tested separately,
 * because the write access of a powered-off node cannot be checked.
 */
static const struct device *next_tried(const struct trial *trial, const struct device *device)
{
	for (; device < trial->target->devices + trial->target->nr_devices; device++)
		if (device->level == trial->device->level &&
		    device->storage == trial->device->storage)
			return device;
	return NULL;
}

#define for_each_tried(device, trial) \
	for (device = next_tried(trial, (trial)->target->devices); device; \
	     device = next_tried(trial, (device) + 1))

static int of_node(const struct trial *trial, const int *signs)
{
	return signs[trial->node - trial->conf.nodes];
}

/* Measure all nodes, and fail if any node other than the target was affected. */
static int look(struct trial *trial, const char *loss)
{
	const struct conf *conf = &trial->conf;
	size_t i;

	if (signs_count(&trial->signs, trial->before, trial->now))
		return VCSCTL_ERROR;
	for (i = 0; i < conf->nr_nodes; i++)
		if (&conf->nodes[i] != trial->node && trial->now[i] < trial->before[i])
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: node %u %s: %s assigns its fence device to node %u. Correct the file on every node immediately",
					   conf->nodes[i].nodeid, loss, FENCE_CONF,
					   trial->node->nodeid);
	return VCSCTL_OK;
}

static int see_who_is_off(struct trial *trial)
{
	uint64_t end = now_ms() + OFF_S * 1000;

	for (; now_ms() < end; sleep(1)) {
		if (look(trial, "stopped responding"))
			return VCSCTL_ERROR;
		if (!of_node(trial, trial->now)) {
			printf("only node %u stopped responding\n", trial->node->nodeid);
			return VCSCTL_OK;
		}
	}
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: node %u still responds: its fence device in %s controls another host, or none. Correct the file on every node immediately",
			   trial->node->nodeid, FENCE_CONF);
}

static int see_who_is_cut_off(struct trial *trial)
{
	int i;

	for (i = 0; i < WRITES; i++) {
		sleep(2 * i);
		if (look(trial, "lost write access"))
			return VCSCTL_ERROR;
		if (of_node(trial, trial->now))
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: node %u can still write to %d of %d disks: %s has the wrong key or port for it, or omits a disk. Correct the file on every node immediately",
					   trial->node->nodeid, of_node(trial, trial->now),
					   trial->signs.all, FENCE_CONF);
	}
	printf("only node %u lost write access\n", trial->node->nodeid);
	return VCSCTL_OK;
}

static int run_agent(struct trial *trial, const struct device *device,
		     const char *action)
{
	char said[2 * AGENT_TEXT_MAX];
	struct agent_result result;

	printf("%s: running action %s for node %u\n", device->name ?: device->agent, action,
	       trial->node->nodeid);
	result = agent_run(device, action);
	if (result.end == AGENT_EXITED && !result.code)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR, "%s: %s failed: %s; see \"vcs-fenced -t\"",
			   device->name ?: device->agent, action,
			   agent_describe_result(&result, said, sizeof(said)));
}

static int edit_head_start(struct change *change, struct agreed *table, void *ms)
{
	(void)change;
	if (table->two_node)
		table->fence_delay_ms = *(uint32_t *)ms;
	return VCSCTL_OK;
}

/* A nodelist change needs both nodes, so wait for the target to rejoin. */
static int put_head_start(struct change *change, uint32_t nodeid, uint32_t ms)
{
	uint64_t end = now_ms() + BACK_S * 1000;

	printf("waiting for node %u to rejoin; vcs@%s must be running on it\n", nodeid,
	       change->conf.cluster);
	while (!change_is_member(change, nodeid) && now_ms() < end)
		sleep(1);
	return change_make(change, edit_head_start, &ms);
}

/* Whether the test covered the whole first fence level, and that level only cuts power. */
static bool has_timed_fence(const struct trial *trial)
{
	const struct target *target = trial->target;
	size_t i;

	for (i = 0; i < target->nr_devices; i++)
		if (target->devices[i].level == trial->device->level && target->devices[i].storage)
			return false;
	return trial->device->level == target->devices->level;
}

/*
 * In a two-node fence race, the node with the higher ID waits for the fence delay. Set it to the
 * time that the other node needs to power it off, plus a margin because this is a single sample.
 */
static int set_head_start(const struct trial *trial)
{
	struct change change = { .ctl = trial->ctl, .conf = trial->conf };
	uint32_t ms = MIN(trial->took_ms * 3 / 2 / 1000 + 2, HEAD_START_MAX_S) * 1000;
	uint32_t nodeid = trial->node->nodeid;
	int ret = VCSCTL_OK;

	if (trial->conf.nr_nodes != 2 || nodeid < trial->self->nodeid || !has_timed_fence(trial))
		return VCSCTL_OK;
	printf("node %u was powered off after %.1f s\n", nodeid, trial->took_ms / 1000.0);
	if (agreed_get(trial->ctl, trial->cluster, &change.table) || change.table.stored < 0) {
		printf("add \"fence_delay = %u\" to %s on both nodes\n", ms, trial->conf.path);
	} else if (change.table.two_node) {
		ret = put_head_start(&change, nodeid, ms);
		if (!ret)
			printf("node %u now has a fence delay of %u s before it fences node %u\n",
			       nodeid, ms / 1000, trial->self->nodeid);
	}
	agreed_free(&change.table);
	return ret;
}

static int await_return(const struct trial *trial)
{
	uint64_t end = now_ms() + BACK_S * 1000;

	printf("waiting for node %u to return\n", trial->node->nodeid);
	for (; now_ms() < end; sleep(2))
		if (signs_are_back(&trial->signs, trial->node))
			return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_TIMEOUT, "node %u has not returned after %d minutes; %s",
			   trial->node->nodeid, BACK_S / 60,
			   trial->device->storage ? "restore its disk access" : "power it on");
}

static int undo(struct trial *trial, const struct device *device)
{
	if (!device->storage)
		return device_is_reboot_only(device) ? VCSCTL_OK : run_agent(trial, device, "on");
	/* Running "on" here would make fence_scsi register the target's key for this host. */
	printf("%s, plug %s, remains off.\n"
	       "Run that agent with \"-o on\" on the node that lost its disk access.\n"
	       "If GFS2 is still mounted there, reboot that node first.\n",
	       device->agent, device->plug);
	return VCSCTL_OK;
}

static void on_ending_signals(sighandler_t handler)
{
	signal(SIGHUP, handler);
	signal(SIGINT, handler);
	signal(SIGPIPE, handler);
	signal(SIGQUIT, handler);
	signal(SIGTERM, handler);
}

/* Turn all devices off before restoring any. Restore a failed device too: it may have acted. */
static int try_devices(struct trial *trial)
{
	const struct device *device, *last = NULL;
	int ret = VCSCTL_OK, on = VCSCTL_OK;
	uint64_t begin = now_ms();

	/* Being interrupted here would leave the node powered off. */
	on_ending_signals(SIG_IGN);
	for_each_tried(device, trial) {
		last = device;
		ret = run_agent(trial, device,
				target_action(trial->target, device - trial->target->devices));
		if (ret)
			break;
	}
	trial->took_ms = now_ms() - begin;
	if (!ret)
		ret = trial->device->storage ? see_who_is_cut_off(trial) : see_who_is_off(trial);
	for_each_tried(device, trial)
		if (device <= last)
			on = undo(trial, device) ?: on;
	on_ending_signals(SIG_DFL);
	ret = ret ?: on ?: await_return(trial);
	for_each_tried(device, trial)
		ret = ret ?: tried_note(trial->cluster, trial->node->nodeid, device);
	return ret;
}

/* Select the device called @name or, if @name is NULL, the least recently tested one. */
static int choose_device(struct trial *trial, const char *name)
{
	const struct device *device = trial->target->devices;
	time_t when, oldest = 0;

	for (; device < trial->target->devices + trial->target->nr_devices; device++) {
		when = tried_when(trial->cluster, trial->node->nodeid, device);
		if ((name && strcmp(name, device->name ?: "")) || (trial->device && when >= oldest))
			continue;
		oldest = when;
		trial->device = device;
	}
	if (!trial->device)
		return vcsctl_fail(VCSCTL_UNKNOWN, FENCE_CONF " has no device %s for node %u",
				   name, trial->node->nodeid);
	trial->signs = (struct signs){ .conf = &trial->conf, .self = trial->self };
	return signs_choose(&trial->signs, trial->device->storage);
}

static bool is_member(const struct trial *trial, const struct conf_node *node)
{
	json_t *member = vcsctl_member(trial->ctl, trial->cluster, node->nodeid);

	json_decref(member);
	return member;
}

/* An inquorate node has no reliable view of the membership. */
static int check_quorum(const struct trial *trial)
{
	json_t *member = vcsctl_member(trial->ctl, trial->cluster, trial->node->nodeid);
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(trial->ctl, trial->cluster, &e);
	bool stays = vcs_json_true(cluster, "quorate") &&
		     (!member || vcsctl_votes_short(cluster, member) < 0);

	json_decref(cluster);
	json_decref(member);
	return stays ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_ERROR,
			    "%s would not be quorate without node %u; start the other nodes first",
			    trial->cluster, trial->node->nodeid);
}

/* The node remains a member, because leaving would deactivate its shared logical volumes. */
static int have_it_unmount(const struct trial *trial)
{
	printf("running on node %u, using ssh: " UNMOUNT "\n", trial->node->nodeid);
	if (!remote_run(trial->node, false, UNMOUNT))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "node %u cannot unmount; stop the processes that use GFS2 on it",
			   trial->node->nodeid);
}

/* A clean leave avoids data loss, and keeps the cluster from fencing the node. */
static int have_it_leave(const struct trial *trial)
{
	uint32_t nodeid = trial->node->nodeid;
	char command[128];
	json_t *found;
	size_t fences;

	snprintf(command, sizeof(command), UNMOUNT " && sync && vcsctl down %s", trial->cluster);
	if (is_member(trial, trial->node)) {
		printf("running on node %u, using ssh: %s\n", nodeid, command);
		if (remote_run(trial->node, false, command))
			fprintf(stderr,
				"The command failed. Stop everything that uses the cluster on node %u, and run the command there manually. The test continues once the node has left; press Ctrl-C to abort.\n",
				nodeid);
	}
	while (is_member(trial, trial->node))
		sleep(1);
	found = vcsctl_unsettled(trial->ctl, trial->cluster, nodeid);
	fences = json_array_size(found);
	json_decref(found);
	return fences ? vcsctl_fail(VCSCTL_ERROR,
				    "node %u failed instead of leaving, and the cluster is now fencing it",
				    nodeid) : VCSCTL_OK;
}

static int ask(const struct trial *trial)
{
	bool storage = trial->device->storage;
	const struct device *device;

	for_each_tried(device, trial)
		fprintf(stderr, "fence device: %s, plug %s\n",
			device->name ?: device->agent, device->plug);
	fprintf(stderr, "Node %u will unmount GFS2 and lose its %s.\n"
			"If fence.conf is wrong, ANOTHER HOST MAY LOSE ITS %s.\n"
			"Move critical workloads elsewhere before you continue.\n",
		trial->node->nodeid, storage ? "disks" : "power", storage ? "DISKS" : "POWER");
	return vcsctl_ask_node("test it", "tested", trial->node->nodeid);
}

/* The target must be healthy beforehand, or the test cannot show that the fence worked. */
static int look_before(struct trial *trial)
{
	const struct conf *conf = &trial->conf;
	int asked[CONF_NODES_MAX] = { 0 };
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++)
		asked[i] = !trial->device->storage || &conf->nodes[i] == trial->node ||
			   is_member(trial, &conf->nodes[i]);
	if (signs_count(&trial->signs, asked, trial->before))
		return VCSCTL_ERROR;
	if (of_node(trial, trial->before) == trial->signs.all)
		return VCSCTL_OK;
	if (trial->device->storage)
		return vcsctl_fail(VCSCTL_ERROR,
				   "node %u cannot write to all disks, so the test would prove nothing; restore its disk access first",
				   trial->node->nodeid);
	return vcsctl_fail(VCSCTL_ERROR,
			   "node %u does not respond to ping, so the test would prove nothing; power it on and allow ping",
			   trial->node->nodeid);
}

static int vacate(struct trial *trial)
{
	if (trial->device->storage)
		return have_it_unmount(trial);
	/* Check again afterwards, because a manual leave can take a long time. */
	return check_quorum(trial) ?: have_it_leave(trial) ?: check_quorum(trial) ?:
	       look_before(trial);
}

/* Concurrent tests would disturb each other's measurements. The lock is released at exit. */
static int lock(void)
{
	int fd = open(LOCK, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return vcsctl_fail(VCSCTL_ERROR, LOCK ": %s", strerror(errno));
	if (flock(fd, LOCK_EX | LOCK_NB))
		return vcsctl_fail(VCSCTL_ERROR,
				   "another fence test is running on this node; wait for it to finish");
	return VCSCTL_OK;
}

static int prepare(struct trial *trial, uint32_t nodeid)
{
	const struct conf *conf = &trial->conf;
	char error[CONFIG_ERROR_MAX];

	trial->self = conf_self(conf);
	if (!trial->self)
		return VCSCTL_ERROR;
	trial->node = conf_node(conf, nodeid);
	if (!trial->node)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s has no [node %u]", conf->path,
				   nodeid);
	if (trial->node == trial->self)
		return vcsctl_fail(VCSCTL_ERROR,
				   "node %u is the local node; run the test from another node",
				   nodeid);
	trial->config = config_load(FENCE_CONF, error);
	if (!trial->config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);
	trial->target = config_target(trial->config, trial->cluster, nodeid);
	if (trial->target && trial->target->duplicate_nodeid)
		return vcsctl_fail(VCSCTL_ERROR, FENCE_CONF ": " CONFIG_MSG_DUPLICATE,
				   trial->target->duplicate_nodeid);
	return trial->target ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_UNKNOWN, FENCE_CONF " has no agent for node %u",
			    nodeid);
}

int trial_run(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, const char *device,
	      bool yes)
{
	struct trial trial = { .ctl = ctl, .cluster = cluster };
	int ret;

	setvbuf(stdout, NULL, _IOLBF, 0);
	conf_locate(&trial.conf, cluster);
	ret = conf_load(&trial.conf) ?: prepare(&trial, nodeid) ?: choose_device(&trial, device);
	if (!ret && !yes)
		ret = ask(&trial);
	ret = ret ?: lock() ?: look_before(&trial) ?: vacate(&trial);
	ret = ret ?: try_devices(&trial);
	if (!ret) {
		printf("%s: node %u is back; the test passed and was recorded%s\n", cluster, nodeid,
		       trial.device->storage ? "; mount its filesystems again" : "");
		ret = set_head_start(&trial);
	}
	free(trial.signs.probe);
	target_free(trial.target);
	config_free(trial.config);
	conf_free(&trial.conf);
	return ret;
}
