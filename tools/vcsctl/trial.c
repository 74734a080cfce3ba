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

#define FENCE_CONF		CONF_DIR "/fence.conf"
#define LOCK_FILE		"/run/vcs-fence-test.lock"
#define POWER_OFF_TIMEOUT_S	20	/* an agent with action=reboot may return early */
#define WRITE_ATTEMPTS		3	/* multipath may switch paths after a failed write */
#define UNMOUNT			"umount -a -t gfs2"
#define RETURN_TIMEOUT_S	900	/* a server's memory test can take minutes */
#define FENCE_DELAY_MAX_S 60	/* the kernel's limit */

struct fence_test {
	struct vcsctl *ctl;
	const char *cluster;
	struct conf conf;
	const struct conf_node *self;
	const struct conf_node *node;	/* the node under test */
	struct config *config;
	struct target *target;
	const struct device *device;	/* selects the level and type under test */
	uint64_t took_ms;		/* how long the agents took to fence the node */
	struct liveness liveness;
	/* liveness scores, parallel to conf.nodes */
	int before[CONF_NODES_MAX], now[CONF_NODES_MAX];
};

/*
 * The devices of one level are tested together. Power and storage devices are tested separately,
 * because the write access of a powered-off node cannot be checked.
 */
static const struct device *next_tested_device(const struct fence_test *test,
					       const struct device *device)
{
	for (; device < test->target->devices + test->target->nr_devices; device++)
		if (device->level == test->device->level &&
		    device->storage == test->device->storage)
			return device;
	return NULL;
}

#define for_each_tested_device(device, test) \
	for (device = next_tested_device(test, (test)->target->devices); device; \
	     device = next_tested_device(test, (device) + 1))

static int target_score(const struct fence_test *test, const int *scores)
{
	return scores[test->node - test->conf.nodes];
}

/* Measure all nodes, and fail if any node other than the target was affected. */
static int test_measure(struct fence_test *test, const char *loss)
{
	const struct conf *conf = &test->conf;
	size_t i;

	if (liveness_measure(&test->liveness, test->before, test->now))
		return VCSCTL_ERROR;
	for (i = 0; i < conf->nr_nodes; i++)
		if (&conf->nodes[i] != test->node && test->now[i] < test->before[i])
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: node %u %s: %s assigns its fence device to node %u. Correct the file on every node immediately",
					   conf->nodes[i].nodeid, loss, FENCE_CONF,
					   test->node->nodeid);
	return VCSCTL_OK;
}

static int verify_power_fence(struct fence_test *test)
{
	uint64_t end = now_ms() + POWER_OFF_TIMEOUT_S * 1000;

	for (; now_ms() < end; sleep(1)) {
		if (test_measure(test, "stopped responding"))
			return VCSCTL_ERROR;
		if (!target_score(test, test->now)) {
			printf("only node %u stopped responding\n", test->node->nodeid);
			return VCSCTL_OK;
		}
	}
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: node %u still responds: its fence device in %s controls another host, or none. Correct the file on every node immediately",
			   test->node->nodeid, FENCE_CONF);
}

static int verify_storage_fence(struct fence_test *test)
{
	int i;

	for (i = 0; i < WRITE_ATTEMPTS; i++) {
		sleep(2 * i);
		if (test_measure(test, "lost write access"))
			return VCSCTL_ERROR;
		if (target_score(test, test->now))
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: node %u can still write to %d of %d disks: %s has the wrong key or port for it, or omits a disk. Correct the file on every node immediately",
					   test->node->nodeid, target_score(test, test->now),
					   test->liveness.healthy_score, FENCE_CONF);
	}
	printf("only node %u lost write access\n", test->node->nodeid);
	return VCSCTL_OK;
}

static int run_agent(struct fence_test *test, const struct device *device,
		     const char *action)
{
	char output[2 * AGENT_TEXT_MAX];
	struct agent_result result;

	printf("%s: running action %s for node %u\n", device->name ?: device->agent, action,
	       test->node->nodeid);
	result = agent_run(device, action);
	if (result.end == AGENT_EXITED && !result.code)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR, "%s: %s failed: %s; see \"vcs-fenced -t\"",
			   device->name ?: device->agent, action,
			   agent_describe_result(&result, output, sizeof(output)));
}

static int fence_delay_edit(struct change *change, struct nodelist *nodelist, void *ms)
{
	(void)change;
	if (nodelist->two_node)
		nodelist->fence_delay_ms = *(uint32_t *)ms;
	return VCSCTL_OK;
}

/* A nodelist change needs both nodes, so wait for the target to rejoin. */
static int fence_delay_commit(struct change *change, uint32_t nodeid, uint32_t ms)
{
	uint64_t end = now_ms() + RETURN_TIMEOUT_S * 1000;

	printf("waiting for node %u to rejoin; vcs@%s must be running on it\n", nodeid,
	       change->conf.cluster);
	while (!change_is_member(change, nodeid) && now_ms() < end)
		sleep(1);
	return change_apply(change, fence_delay_edit, &ms);
}

/* Whether the test covered the whole first fence level, and that level only cuts power. */
static bool test_timed_first_level(const struct fence_test *test)
{
	const struct target *target = test->target;
	size_t i;

	for (i = 0; i < target->nr_devices; i++)
		if (target->devices[i].level == test->device->level && target->devices[i].storage)
			return false;
	return test->device->level == target->devices->level;
}

/*
 * In a two-node fence race, the node with the higher ID waits for the fence delay. Set it to the
 * time that the other node needs to power it off, plus a margin because this is a single sample.
 */
static int fence_delay_update(const struct fence_test *test)
{
	struct change change = { .ctl = test->ctl, .conf = test->conf };
	uint32_t ms = MIN(test->took_ms * 3 / 2 / 1000 + 2, FENCE_DELAY_MAX_S) * 1000;
	uint32_t nodeid = test->node->nodeid;
	int ret = VCSCTL_OK;

	if (test->conf.nr_nodes != 2 || nodeid < test->self->nodeid ||
	    !test_timed_first_level(test))
		return VCSCTL_OK;
	printf("node %u was powered off after %.1f s\n", nodeid, test->took_ms / 1000.0);
	if (nodelist_get(test->ctl, test->cluster, &change.nodelist) ||
	    change.nodelist.stored_version < 0) {
		printf("add \"fence_delay = %u\" to %s on both nodes\n", ms, test->conf.path);
	} else if (change.nodelist.two_node) {
		ret = fence_delay_commit(&change, nodeid, ms);
		if (!ret)
			printf("node %u now has a fence delay of %u s before it fences node %u\n",
			       nodeid, ms / 1000, test->self->nodeid);
	}
	nodelist_free(&change.nodelist);
	return ret;
}

static int wait_for_target_return(const struct fence_test *test)
{
	uint64_t end = now_ms() + RETURN_TIMEOUT_S * 1000;

	printf("waiting for node %u to return\n", test->node->nodeid);
	for (; now_ms() < end; sleep(2))
		if (liveness_is_restored(&test->liveness, test->node))
			return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_TIMEOUT, "node %u has not returned after %d minutes; %s",
			   test->node->nodeid, RETURN_TIMEOUT_S / 60,
			   test->device->storage ? "restore its disk access" : "power it on");
}

static int restore_device(struct fence_test *test, const struct device *device)
{
	if (!device->storage)
		return device_is_reboot_only(device) ? VCSCTL_OK : run_agent(test, device, "on");
	/* Running "on" here would make fence_scsi register the target's key for this host. */
	printf("%s, plug %s, remains off.\n"
	       "Run that agent with \"-o on\" on the node that lost its disk access.\n"
	       "If GFS2 is still mounted there, reboot that node first.\n",
	       device->agent, device->plug);
	return VCSCTL_OK;
}

static void set_termination_handler(sighandler_t handler)
{
	signal(SIGHUP, handler);
	signal(SIGINT, handler);
	signal(SIGPIPE, handler);
	signal(SIGQUIT, handler);
	signal(SIGTERM, handler);
}

/* Turn all devices off before restoring any. Restore a failed device too: it may have acted. */
static int test_devices(struct fence_test *test)
{
	const struct device *device, *last = NULL;
	int ret = VCSCTL_OK, restore_ret = VCSCTL_OK;
	uint64_t begin = now_ms();

	/* Being interrupted here would leave the node powered off. */
	set_termination_handler(SIG_IGN);
	for_each_tested_device(device, test) {
		last = device;
		ret = run_agent(test, device,
				target_action(test->target, device - test->target->devices));
		if (ret)
			break;
	}
	test->took_ms = now_ms() - begin;
	if (!ret)
		ret = test->device->storage ? verify_storage_fence(test) : verify_power_fence(test);
	for_each_tested_device(device, test)
		if (device <= last)
			restore_ret = restore_device(test, device) ?: restore_ret;
	set_termination_handler(SIG_DFL);
	ret = ret ?: restore_ret ?: wait_for_target_return(test);
	for_each_tested_device(device, test)
		ret = ret ?: fence_test_record(test->cluster, test->node->nodeid, device);
	return ret;
}

/* Select the device called @name or, if @name is NULL, the least recently tested one. */
static int choose_device(struct fence_test *test, const char *name)
{
	const struct device *device = test->target->devices;
	time_t when, oldest = 0;

	for (; device < test->target->devices + test->target->nr_devices; device++) {
		when = fence_test_last_passed(test->cluster, test->node->nodeid, device);
		if ((name && strcmp(name, device->name ?: "")) || (test->device && when >= oldest))
			continue;
		oldest = when;
		test->device = device;
	}
	if (!test->device)
		return vcsctl_fail(VCSCTL_UNKNOWN, FENCE_CONF " has no device %s for node %u",
				   name, test->node->nodeid);
	test->liveness = (struct liveness){ .conf = &test->conf, .self = test->self };
	return liveness_init(&test->liveness, test->device->storage);
}

static bool node_is_member(const struct fence_test *test, const struct conf_node *node)
{
	json_t *member = vcsctl_get_member(test->ctl, test->cluster, node->nodeid);

	json_decref(member);
	return member;
}

/* An inquorate node has no reliable view of the membership. */
static int check_quorum(const struct fence_test *test)
{
	json_t *member = vcsctl_get_member(test->ctl, test->cluster, test->node->nodeid);
	struct vcs_error e;
	json_t *cluster = vcsctl_get_cluster(test->ctl, test->cluster, &e);
	bool quorate = vcs_json_true(cluster, "quorate") &&
		       (!member || vcsctl_inquorate_votes(cluster, member) < 0);

	json_decref(cluster);
	json_decref(member);
	return quorate ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_ERROR,
			    "%s would not be quorate without node %u; start the other nodes first",
			    test->cluster, test->node->nodeid);
}

/* The node remains a member, because leaving would deactivate its shared logical volumes. */
static int target_unmount(const struct fence_test *test)
{
	printf("running on node %u, using ssh: " UNMOUNT "\n", test->node->nodeid);
	if (!remote_run(test->node, false, UNMOUNT))
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "node %u cannot unmount; stop the processes that use GFS2 on it",
			   test->node->nodeid);
}

/* A clean leave avoids data loss, and keeps the cluster from fencing the node. */
static int target_leave(const struct fence_test *test)
{
	uint32_t nodeid = test->node->nodeid;
	char command[128];
	json_t *found;
	size_t fences;

	snprintf(command, sizeof(command), UNMOUNT " && sync && vcsctl down %s", test->cluster);
	if (node_is_member(test, test->node)) {
		printf("running on node %u, using ssh: %s\n", nodeid, command);
		if (remote_run(test->node, false, command))
			fprintf(stderr,
				"The command failed. Stop everything that uses the cluster on node %u, and run the command there manually. The test continues once the node has left; press Ctrl-C to abort.\n",
				nodeid);
	}
	while (node_is_member(test, test->node))
		sleep(1);
	found = vcsctl_pending_fences(test->ctl, test->cluster, nodeid);
	fences = json_array_size(found);
	json_decref(found);
	return fences ? vcsctl_fail(VCSCTL_ERROR,
				    "node %u failed instead of leaving, and the cluster is now fencing it",
				    nodeid) : VCSCTL_OK;
}

static int test_prompt(const struct fence_test *test)
{
	bool storage = test->device->storage;
	const struct device *device;

	for_each_tested_device(device, test)
		fprintf(stderr, "fence device: %s, plug %s\n",
			device->name ?: device->agent, device->plug);
	fprintf(stderr, "Node %u will unmount GFS2 and lose its %s.\n"
			"If fence.conf is wrong, ANOTHER HOST MAY LOSE ITS %s.\n"
			"Move critical workloads elsewhere before you continue.\n",
		test->node->nodeid, storage ? "disks" : "power", storage ? "DISKS" : "POWER");
	return vcsctl_prompt_nodeid("test it", "tested", test->node->nodeid);
}

/* The target must be healthy beforehand, or the test cannot show that the fence worked. */
static int test_measure_baseline(struct fence_test *test)
{
	const struct conf *conf = &test->conf;
	int selected[CONF_NODES_MAX] = { 0 };
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++)
		selected[i] = !test->device->storage || &conf->nodes[i] == test->node ||
			      node_is_member(test, &conf->nodes[i]);
	if (liveness_measure(&test->liveness, selected, test->before))
		return VCSCTL_ERROR;
	if (target_score(test, test->before) == test->liveness.healthy_score)
		return VCSCTL_OK;
	if (test->device->storage)
		return vcsctl_fail(VCSCTL_ERROR,
				   "node %u cannot write to all disks, so the test would prove nothing; restore its disk access first",
				   test->node->nodeid);
	return vcsctl_fail(VCSCTL_ERROR,
			   "node %u does not respond to ping, so the test would prove nothing; power it on and allow ping",
			   test->node->nodeid);
}

static int target_vacate(struct fence_test *test)
{
	if (test->device->storage)
		return target_unmount(test);
	/* Check again afterwards, because a manual leave can take a long time. */
	return check_quorum(test) ?: target_leave(test) ?: check_quorum(test) ?:
	       test_measure_baseline(test);
}

/* Concurrent tests would disturb each other's measurements. The lock is released at exit. */
static int test_lock(void)
{
	int fd = open(LOCK_FILE, O_RDONLY | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return vcsctl_fail(VCSCTL_ERROR, LOCK_FILE ": %s", strerror(errno));
	if (flock(fd, LOCK_EX | LOCK_NB))
		return vcsctl_fail(VCSCTL_ERROR,
				   "another fence test is running on this node; wait for it to finish");
	return VCSCTL_OK;
}

static int test_prepare(struct fence_test *test, uint32_t nodeid)
{
	const struct conf *conf = &test->conf;
	char error[CONFIG_ERROR_MAX];

	test->self = conf_local_node(conf);
	if (!test->self)
		return VCSCTL_ERROR;
	test->node = conf_node(conf, nodeid);
	if (!test->node)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s has no [node %u]", conf->path,
				   nodeid);
	if (test->node == test->self)
		return vcsctl_fail(VCSCTL_ERROR,
				   "node %u is the local node; run the test from another node",
				   nodeid);
	test->config = config_load(FENCE_CONF, error);
	if (!test->config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);
	test->target = config_target(test->config, test->cluster, nodeid);
	if (test->target && test->target->duplicate_nodeid)
		return vcsctl_fail(VCSCTL_ERROR, FENCE_CONF ": " CONFIG_MSG_DUPLICATE,
				   test->target->duplicate_nodeid);
	return test->target ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_UNKNOWN, FENCE_CONF " has no agent for node %u",
			    nodeid);
}

int fence_test_run(struct vcsctl *ctl, const char *cluster, uint32_t nodeid, const char *device,
		   bool yes)
{
	struct fence_test test = { .ctl = ctl, .cluster = cluster };
	int ret;

	setvbuf(stdout, NULL, _IOLBF, 0);
	conf_locate(&test.conf, cluster);
	ret = conf_load(&test.conf) ?: test_prepare(&test, nodeid) ?: choose_device(&test, device);
	if (!ret && !yes)
		ret = test_prompt(&test);
	ret = ret ?: test_lock() ?: test_measure_baseline(&test) ?: target_vacate(&test);
	ret = ret ?: test_devices(&test);
	if (!ret) {
		printf("%s: node %u is back; the test passed and was recorded%s\n", cluster, nodeid,
		       test.device->storage ? "; mount its filesystems again" : "");
		ret = fence_delay_update(&test);
	}
	free(test.liveness.write_script);
	target_free(test.target);
	config_free(test.config);
	conf_free(&test.conf);
	return ret;
}
