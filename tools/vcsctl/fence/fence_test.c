// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl fence test: verify that a node's fence device affects that node and no other.
 *
 * If two devices are swapped in fence.conf, both still pass a status check, but a real fence would
 * power off a healthy node and leave the failed node running. The test makes the target leave, runs
 * the devices of one fence level, and checks which nodes lose power or write access.
 * Reservations are tested by reserve_test.c.
 */
#include <ctype.h>
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>
#include "lib/sys/clock.h"
#include "lib/fence/distrust.h"
#include "lib/fence/run.h"
#include "vcsctl/commands/change.h"
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/node_name.h"
#include "vcsctl/commands/change.h"
#include "vcsctl/nodelist/nodelist.h"
#include "vcsctl/probe.h"
#include "fence.h"
#include "reserve_test.h"
#include "test_common.h"

/*
 * A node's liveness score drops to 0 when the node is fenced. For a power fence, the score is 1 if
 * the node responds to ping. For a storage fence, the score is the number of disks that the node
 * can write to. Only the disks of locally mounted cluster filesystems are tested.
 */

struct liveness {
	struct vcsctl *ctl;
	const struct conf *conf;
	const struct cluster_node *self;
	int healthy_score;
	/*
	 * A shell script that counts the writable disks. If it is NULL, liveness is tested with
	 * ping instead.
	 */
	char *write_script;
};

/* The script returns the disk count as its exit status, and the shell reserves 126 and above. */
#define DISKS_MAX	125

/*
 * A node that is fenced by a SCSI reservation can still read, so the test must write. The script
 * reads the last block of the first 64 KiB, which GFS2 never uses, and writes the block back
 * unchanged.
 */
#define WRITE_SCRIPT_TAIL \
	"; do d=/dev/disk/by-uuid/$u; [ -b $d ] && " \
	"dd if=$d of=$d bs=4096 skip=15 seek=15 count=1 iflag=direct oflag=direct " \
	"conv=notrunc,fsync 2>/dev/null && n=$((n + 1)); done; exit $n"

/* Append the lower-cased UUID from sysfs file @path to @script. Returns false if @path is gone. */
static bool append_uuid_to_script(FILE *script, const char *path)
{
	FILE *file = fopen(path, "re");
	int c;

	if (!file)
		return false;
	fputc(' ', script);
	while (isxdigit(c = fgetc(file)) || c == '-')
		fputc(tolower(c), script);
	fclose(file);
	return true;
}

static int liveness_init(struct liveness *liveness, bool disks)
{
	glob_t paths = { 0 };
	char pattern[128];
	size_t len, i;
	FILE *script;

	liveness->healthy_score = disks ? 0 : 1;
	if (!disks)
		return VCSCTL_OK;
	script = open_memstream(&liveness->write_script, &len);
	if (!script)
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*/uuid", liveness->conf->cluster);
	glob(pattern, 0, NULL, &paths);
	fputs("n=0; for u in", script);
	for (i = 0; i < paths.gl_pathc; i++)
		liveness->healthy_score += append_uuid_to_script(script, paths.gl_pathv[i]);
	fputs(WRITE_SCRIPT_TAIL, script);
	globfree(&paths);
	if (fclose(script))
		return vcsctl_fail(VCSCTL_ERROR, "out of memory");
	if (!liveness->healthy_score || liveness->healthy_score > DISKS_MAX)
		return vcsctl_fail(VCSCTL_ERROR,
				   "testing a storage fence requires 1 to %d GFS2 filesystems of %s to be mounted on this node",
				   DISKS_MAX, liveness->conf->cluster);
	return VCSCTL_OK;
}

static int liveness_test_write_access(const struct liveness *liveness, const int *selected,
				      int *scores)
{
	size_t i;

	puts("checking write access on each node, using ssh");
	for (i = 0; i < liveness->conf->nr_nodes; i++) {
		const struct cluster_node *node = &liveness->conf->nodes[i];

		scores[i] = selected[i] ? remote_run(node, node == liveness->self,
						     liveness->write_script) :
					  0;
		if (scores[i] > liveness->healthy_score)
			return vcsctl_fail(VCSCTL_ERROR,
					   "cannot check write access on %s; root needs passwordless ssh to it, and its shared disks must respond to I/O",
					   node_label(liveness->ctl, liveness->conf->cluster,
						      node->nodeid));
	}
	return VCSCTL_OK;
}

static int liveness_ping_nodes(const struct conf *conf, const int *selected, int *scores)
{
	struct icmp_probe nodes[CONF_NODES_MAX] = { 0 };
	size_t i;
	int err;

	for (i = 0; i < conf->nr_nodes; i++)
		nodes[i].size = selected[i] ? ICMP_PING_BYTES : 0;
	err = icmp_probe_nodes(conf, nodes);
	for (i = 0; i < conf->nr_nodes; i++)
		scores[i] = nodes[i].replied;
	return err ? vcsctl_fail(VCSCTL_ERROR, "cannot ping the nodes: %s", strerror(-err)) :
		     VCSCTL_OK;
}

static int liveness_measure(const struct liveness *liveness, const int *selected, int *scores)
{
	return liveness->write_script ? liveness_test_write_access(liveness, selected, scores) :
					liveness_ping_nodes(liveness->conf, selected, scores);
}

static bool liveness_is_restored(const struct liveness *liveness, const struct cluster_node *node)
{
	if (liveness->write_script)
		return remote_run(node, false, liveness->write_script) == liveness->healthy_score;
	return icmp_find_reachable(node->links, 1) > 0;
}

#define FENCE_CONF		CONF_DIR "/fence.conf"
#define STOPPED_RESPONDING	"stopped responding to ping"
#define POWER_OFF_TIMEOUT_S	20	/* time allowed for the target to lose power */
/*
 * After a storage fence, check write access repeatedly, because multipath may fail over to a path
 * that still works.
 */
#define WRITE_ATTEMPTS		3
#define FENCE_DELAY_MAX_S 60	/* the kernel's limit on the fence delay */

struct fence_test {
	struct vcsctl *ctl;
	const char *cluster;
	struct conf conf;
	const struct cluster_node *self;
	const struct cluster_node *node;	/* the node under test */
	const char *label;		/* name of @node in messages */
	struct config *config;
	struct target *target;
	/*
	 * The device that was selected for the test. next_device_under_test() finds the devices
	 * that are tested together with it.
	 */
	const struct device *device;
	uint64_t took_ms;		/* how long the agents took to fence the node */
	/*
	 * The ID of the distrust records that this test adds. The test removes only the records
	 * that have this ID.
	 */
	char record_id[DISTRUST_INCARNATION_SIZE];
	struct liveness liveness;
	/* Liveness scores before and after the fence, indexed like conf.nodes. */
	int before[CONF_NODES_MAX], now[CONF_NODES_MAX];
};

/*
 * Returns the first device at or after @device that has the same fence level and type as
 * test->device, or NULL. Power and storage devices are tested separately, because the write access
 * of a powered-off node cannot be checked.
 */
static const struct device *next_device_under_test(const struct fence_test *test,
						   const struct device *device)
{
	for (; device < test->target->devices + test->target->nr_devices; device++)
		if (device->level == test->device->level &&
		    device->storage == test->device->storage && fence_test_applies_to(device))
			return device;
	return NULL;
}

#define for_each_tested_device(device, test) \
	for (device = next_device_under_test(test, (test)->target->devices); device; \
	     device = next_device_under_test(test, (device) + 1))

static int target_liveness_score(const struct fence_test *test, const int *scores)
{
	return scores[test->node - test->conf.nodes];
}

/* Recheck all nodes. Fails if a node other than the target has lost power or write access. */
static int check_other_nodes_unaffected(struct fence_test *test, const char *loss)
{
	const struct conf *conf = &test->conf;
	size_t i;

	if (liveness_measure(&test->liveness, test->before, test->now))
		return VCSCTL_ERROR;
	for (i = 0; i < conf->nr_nodes; i++)
		if (&conf->nodes[i] != test->node && test->now[i] < test->before[i])
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: %s %s: in %s, the fence device for %s controls the wrong host. Correct the file on every node immediately",
					   node_label(test->ctl, test->cluster,
						      conf->nodes[i].nodeid), loss, FENCE_CONF,
					   test->label);
	return VCSCTL_OK;
}

static int verify_power_fence(struct fence_test *test)
{
	uint64_t end = now_ms() + POWER_OFF_TIMEOUT_S * 1000;

	for (; now_ms() < end; sleep(1)) {
		if (check_other_nodes_unaffected(test, STOPPED_RESPONDING))
			return VCSCTL_ERROR;
		if (!target_liveness_score(test, test->now)) {
			printf("as expected, only %s stopped responding to ping\n", test->label);
			return VCSCTL_OK;
		}
	}
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: %s is still responding to ping after being fenced: its fence device in %s controls another host, or no host at all. Correct the file on every node immediately",
			   test->label, FENCE_CONF);
}

static int verify_storage_fence(struct fence_test *test)
{
	int i;

	for (i = 0; i < WRITE_ATTEMPTS; i++) {
		sleep(2 * i);
		if (check_other_nodes_unaffected(test, "lost write access"))
			return VCSCTL_ERROR;
		if (target_liveness_score(test, test->now))
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: %s can still write to %d of %d disks: %s has the wrong reservation key or switch port for that node, or omits a disk. Correct the file on every node immediately",
					   test->label,
					   target_liveness_score(test, test->now),
					   test->liveness.healthy_score, FENCE_CONF);
	}
	printf("as expected, only %s lost write access\n", test->label);
	return VCSCTL_OK;
}

static bool print_action(void *arg, const struct device *device, const char *action, int)
{
	const struct fence_test *test = arg;

	printf("%s: running action %s for %s\n", device->name ?: device->agent, action,
	       test->label);
	return true;
}

static void print_failed_step(void *, const struct fence_step *step)
{
	const char *name = step->device->name ?: step->device->agent;
	bool is_action = *step->what && !strchr(step->what, ' ');

	if (!step->ok)
		vcsctl_fail(VCSCTL_ERROR, "%s: %s%s%s; see \"vcs-fenced -t\"", name, step->what,
			    is_action ? " failed: " : *step->what ? " " : "", step->text);
}

static struct fence_outcome run_devices(struct fence_test *test, enum fence_verb verb,
					uint64_t devices)
{
	return fence_run_wait(&(struct fence_order){
		.verb = verb, .target = test->target, .cluster = test->cluster, .devices = devices,
		.is_test = true, .starting = print_action, .finished = print_failed_step,
		.arg = test,
	});
}

static uint64_t tested_devices(const struct fence_test *test)
{
	const struct device *device;
	uint64_t devices = 0;

	for_each_tested_device(device, test)
		devices |= DEVICE_BIT(device - test->target->devices);
	return devices;
}

/*
 * Set the fence delay once the target has rejoined; both nodes must be up to change the nodelist.
 */
static int set_fence_delay_after_rejoin(struct change *change, uint32_t nodeid, uint32_t ms)
{
	uint64_t end = now_ms() + RETURN_TIMEOUT_S * 1000;

	printf("waiting for %s to rejoin; vcs@%s must be running on it\n",
	       change_label(change, nodeid), change->conf.cluster);
	while (!node_is_in_view(change, nodeid) && now_ms() < end)
		sleep(1);
	return change_set_fence_delay(change->ctl, &change->conf, ms);
}

/* Returns true if the tested fence level is the first level and has only power devices. */
static bool tested_level_is_first_and_power_only(const struct fence_test *test)
{
	const struct target *target = test->target;
	size_t i;

	for (i = 0; i < target->nr_devices; i++)
		if (target->devices[i].level == test->device->level && target->devices[i].storage)
			return false;
	return test->device->level == target->devices->level;
}

/*
 * Set the fence delay of a two-node cluster from the measured fence time. In a fence race, the node
 * with the higher ID waits for this delay, so that the node with the lower ID wins. Add a margin,
 * because the fence time was measured only once.
 */
static int fence_delay_update(const struct fence_test *test)
{
	struct change change = { .ctl = test->ctl, .cluster = test->cluster, .conf = test->conf };
	uint32_t ms = MIN(test->took_ms * 3 / 2 / 1000 + 2, FENCE_DELAY_MAX_S) * 1000;
	uint32_t nodeid = test->node->nodeid;
	int ret = VCSCTL_OK;

	if (test->conf.nr_nodes != 2 || nodeid < test->self->nodeid ||
	    !tested_level_is_first_and_power_only(test))
		return VCSCTL_OK;
	printf("fencing %s took %.1f s\n", test->label, test->took_ms / 1000.0);
	if (nodelist_get(test->ctl, test->cluster, &change.nodelist) ||
	    change.nodelist.stored_version < 0) {
		printf("add \"fence_delay = %u\" to %s on both nodes, ", ms, test->conf.path);
		puts("so that they do not fence each other at the same time");
	} else if (change.nodelist.two_node) {
		ret = set_fence_delay_after_rejoin(&change, nodeid, ms);
		if (!ret)
			printf("%s now has a fence delay of %u s before it fences %s,\n"
			       "so that the two nodes do not fence each other at the same time\n",
			       test->label, ms / 1000,
			       change_label(&change, test->self->nodeid));
	}
	nodelist_free(&change.nodelist);
	return ret;
}

static int wait_for_target_restored(const struct fence_test *test)
{
	uint64_t end = now_ms() + RETURN_TIMEOUT_S * 1000;
	const char *goal = test->device->storage ? "regain write access to its disks" :
						   "respond to ping again";

	printf("waiting for %s to %s\n", test->label, goal);
	for (; now_ms() < end; sleep(2))
		if (liveness_is_restored(&test->liveness, test->node))
			return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_TIMEOUT, "%s did not %s within %d minutes; %s",
			   test->label, goal, RETURN_TIMEOUT_S / 60,
			   test->device->storage ? "restore its disk access" : "power it on");
}

/* Do not run the action "on": fence_scsi would register the target's key from this host. */
static void print_unfence_hint(const struct device *device)
{
	printf("The node is still fenced: its disk access is off (fence agent %s, plug %s).\n"
	       "If GFS2 is still mounted on the fenced node, reboot that node first.\n"
	       "To unfence the node, run %s with \"-o on\" on the fenced node.\n",
	       device->agent, device->plug, device->agent);
}

/*
 * Some BMCs turn "off" into a press of the power button. A healthy node then shuts down, and would
 * pass the test, but a hung one keeps running. So make the target ignore its button.
 */
#define IGNORE_POWER_BUTTON \
	"! command -v systemd-run >/dev/null || " \
	"systemd-run --quiet --collect systemd-inhibit --what=handle-power-key " \
	"--why='vcsctl fence test' sleep 900 && sleep 1"

static void make_target_ignore_power_button(const struct fence_test *test)
{
	if (remote_run(test->node, false, IGNORE_POWER_BUTTON))
		fprintf(stderr,
			"cannot make %s ignore its power button over ssh: check on its console that it loses power without a shutdown\n",
			test->label);
}

/*
 * After a passed test, allow a distrusted @device to be used for fencing again. vcs-fenced
 * propagates the change to the other nodes (safety.rst, S10).
 */
static void clear_device_distrust(const struct fence_test *test, const struct device *device)
{
	const char *known = distrust_lookup(test->cluster, test->node->nodeid, device);
	char incarnation[DISTRUST_INCARNATION_SIZE];

	if (!known)
		return;
	snprintf(incarnation, sizeof(incarnation), "%s", known);
	distrust_mark_cleared(test->cluster, test->node->nodeid, device, incarnation);
	printf("fence device %s, plug %s, is trusted again and will be used for fencing\n",
	       device->name ?: device->agent, device->plug);
}

/*
 * Mark the power devices as distrusted before the test. The mark is removed if the test passes.
 *
 * A device that controls the wrong host must not be used again (safety.rst, S10). If that wrong
 * host is the local one, the test powers it off, and could not mark the device afterwards.
 */
static void add_provisional_distrust(struct fence_test *test)
{
	const struct device *device;

	snprintf(test->record_id, sizeof(test->record_id), "%" PRIx64, (uint64_t)time(NULL));
	for_each_tested_device(device, test)
		if (!device->storage && !distrust_lookup(test->cluster, test->node->nodeid, device))
			distrust_add(test->cluster, test->node->nodeid, device, test->record_id);
}

static void remove_provisional_distrust(const struct fence_test *test)
{
	const struct device *device;
	const char *known;

	for_each_tested_device(device, test) {
		known = distrust_lookup(test->cluster, test->node->nodeid, device);
		if (known && !strcmp(known, test->record_id))
			distrust_remove(test->cluster, test->node->nodeid, device);
	}
}

/*
 * Check that the power devices affected only the target, and if so, undo
 * add_provisional_distrust(). Returns an exit code.
 */
static int verify_and_trust_power_devices(struct fence_test *test, const struct fence_outcome *off)
{
	bool failed = off->result != VCS_FENCE_SUCCESS;
	/*
	 * An agent error, such as a failed login, does not show that the device controls the wrong
	 * host. Keep the device distrusted only if another host went down.
	 */
	int ret = failed ? check_other_nodes_unaffected(test, STOPPED_RESPONDING) :
			   verify_power_fence(test);

	if (!ret && failed && target_liveness_score(test, test->now))
		fprintf(stderr,
			"%s is still running. If its device has accepted \"off\", it may only have pressed the power button, which does not stop a hung node: set the button to \"instant off\" in the firmware\n",
			test->label);
	if (!ret)
		remove_provisional_distrust(test);
	return failed ? VCSCTL_ERROR : ret;
}

/*
 * Fence the target with all tested devices, verify the effect, then switch the power devices back
 * on. Run the action "on" even if an agent failed, because the agent's device may have cut the
 * power anyway.
 */
static int fence_and_restore_target(struct fence_test *test)
{
	int ret, restore_ret = VCSCTL_OK;
	const struct device *device;
	struct fence_outcome off;
	uint64_t begin;

	if (!test->device->storage)
		make_target_ignore_power_button(test);
	/* Ignore signals, because an interruption would leave the node powered off. */
	vcsctl_set_termination_handler(SIG_IGN);
	add_provisional_distrust(test);
	begin = now_ms();
	off = run_devices(test, FENCE_OFF, tested_devices(test));
	test->took_ms = now_ms() - begin;
	if (test->device->storage) {
		ret = off.result == VCS_FENCE_STORAGE ? verify_storage_fence(test) : VCSCTL_ERROR;
		for_each_tested_device(device, test)
			if (off.devices & DEVICE_BIT(device - test->target->devices))
				print_unfence_hint(device);
	} else {
		ret = verify_and_trust_power_devices(test, &off);
		if (run_devices(test, FENCE_ON, off.devices).result != VCS_FENCE_SUCCESS)
			restore_ret = VCSCTL_ERROR;
	}
	vcsctl_set_termination_handler(SIG_DFL);
	ret = ret ?: restore_ret ?: wait_for_target_restored(test);
	if (ret)
		return ret;
	for_each_tested_device(device, test) {
		clear_device_distrust(test, device);
		ret = ret ?: record_passed_test(test->cluster, test->node->nodeid,
						device_digest(device));
	}
	return ret;
}

/*
 * Select the device called @name. If @name is NULL, select a distrusted device if there is one, or
 * else the least recently tested device.
 */
static int choose_device_to_test(struct fence_test *test, const char *name)
{
	const struct device *device = test->target->devices;
	time_t when, oldest = 0;

	/* The metadata tells what can be tested. Errors count once a level is chosen. */
	fence_run_wait(&(struct fence_order){
		.verb = FENCE_VALIDATE, .target = test->target, .devices = ALL_DEVICES,
	});
	for (; device < test->target->devices + test->target->nr_devices; device++) {
		if (!fence_test_applies_to(device) && name && !strcmp(name, device->name ?: ""))
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s cannot stop a running node, so it cannot be tested; choose another device",
					   name);
		if (!fence_test_applies_to(device))
			continue;
		when = fence_test_last_pass_time(test->cluster, test->node->nodeid, device);
		if (distrust_lookup(test->cluster, test->node->nodeid, device))
			when = -1;
		if ((name && strcmp(name, device->name ?: "")) || (test->device && when >= oldest))
			continue;
		oldest = when;
		test->device = device;
	}
	if (!test->device && !name)
		return vcsctl_fail(VCSCTL_ERROR,
				   FENCE_CONF " defines no device that can stop %s while it runs",
				   test->label);
	if (!test->device)
		return vcsctl_fail(VCSCTL_UNKNOWN,
				   FENCE_CONF " defines no fence device named %s for %s",
				   name, test->label);
	if (run_devices(test, FENCE_VALIDATE, tested_devices(test)).result != VCS_FENCE_SUCCESS)
		return VCSCTL_ERROR;
	test->liveness = (struct liveness){
		.ctl = test->ctl, .conf = &test->conf, .self = test->self,
	};
	return liveness_init(&test->liveness, test->device->storage);
}

/* Make the target leave cleanly, so that it loses no data and the cluster does not fence it. */
static int make_target_leave_cluster(const struct fence_test *test)
{
	uint32_t nodeid = test->node->nodeid;
	char command[128];
	json_t *found;
	size_t fences;

	/* A drain completes or changes nothing. */
	snprintf(command, sizeof(command), "vcsctl node drain %s && sync", test->cluster);
	if (vcsctl_is_member(test->ctl, test->cluster, nodeid)) {
		printf("running on %s, using ssh: %s\n", test->label, command);
		if (remote_run(test->node, false, command))
			fprintf(stderr,
				"Cannot make the node leave over ssh. Run \"vcsctl node drain\" on %s. The test continues once the node has left; press Ctrl-C to abort.\n",
				test->label);
	}
	while (vcsctl_is_member(test->ctl, test->cluster, nodeid))
		sleep(1);
	found = vcsctl_incomplete_fences(test->ctl, test->cluster, nodeid);
	fences = json_array_size(found);
	json_decref(found);
	return fences ? vcsctl_fail(VCSCTL_ERROR,
				    "test aborted: %s failed instead of leaving cleanly, and the cluster is now fencing it; see \"vcsctl log\"",
				    test->label) : VCSCTL_OK;
}

/* Print @device, including its IP address, because a BMC has no plug number to identify it. */
static void print_device(const struct device *device)
{
	const char *address = device_get_option(device, "ip");

	fprintf(stderr, "fence device: %s%s%s, plug %s\n", device->name ?: device->agent,
		address ? " at " : "", address ?: "", device->plug);
}

static int prompt_for_fence_test(const struct fence_test *test)
{
	bool storage = test->device->storage;
	const struct device *device;

	for_each_tested_device(device, test)
		print_device(device);
	fprintf(stderr, "%s will %s.\n"
			"If fence.conf is wrong, ANOTHER HOST MAY LOSE %s, even this one.\n"
			"Move critical workloads elsewhere before you continue.\n",
		node_label_with_id(test->ctl, test->cluster, test->node->nodeid),
		storage ? "unmount GFS2 and lose disk access" :
			  "migrate its guests, unmount GFS2 and lose power",
		storage ? "DISK ACCESS" : "POWER");
	return prompt_to_confirm_node_name(test->ctl, test->cluster, test->node->nodeid, "test it",
					   "tested");
}

/*
 * Record each node's state before the fence. Fails if the target is already down or cannot write.
 */
static int measure_baseline_liveness(struct fence_test *test)
{
	const struct conf *conf = &test->conf;
	int selected[CONF_NODES_MAX] = { 0 };
	size_t i;

	for (i = 0; i < conf->nr_nodes; i++)
		selected[i] = !test->device->storage || &conf->nodes[i] == test->node ||
			      vcsctl_is_member(test->ctl, test->cluster, conf->nodes[i].nodeid);
	if (liveness_measure(&test->liveness, selected, test->before))
		return VCSCTL_ERROR;
	if (target_liveness_score(test, test->before) == test->liveness.healthy_score)
		return VCSCTL_OK;
	if (test->device->storage)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s cannot write to all disks even before it is fenced, so the test would prove nothing; restore its disk access first",
				   test->label);
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s does not respond to ping even before it is fenced, so the test would prove nothing; power it on and allow ping",
			   test->label);
}

static int target_prepare_for_fence(struct fence_test *test)
{
	uint32_t nodeid = test->node->nodeid;

	if (test->device->storage)
		return target_unmount_gfs2(test->ctl, test->cluster, test->node);
	/* Recheck quorum, because the target may have taken a long time to leave. */
	return check_quorum_without_target(test->ctl, test->cluster, nodeid) ?:
	       make_target_leave_cluster(test) ?:
	       check_quorum_without_target(test->ctl, test->cluster, nodeid) ?:
	       measure_baseline_liveness(test);
}

static int find_local_and_target_nodes(struct fence_test *test, uint32_t nodeid)
{
	const struct conf *conf = &test->conf;

	test->self = conf_local_node(conf);
	if (!test->self)
		return VCSCTL_ERROR;
	test->node = conf_node(conf, nodeid);
	if (!test->node)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s has no section [node %u] for %s", conf->path,
				   nodeid, test->label);
	if (test->node == test->self)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s is the local node; run the test from another node",
				   test->label);
	return VCSCTL_OK;
}

/* Load the node's fence devices into @test->target. Having none is an error unless @optional. */
static int load_target_devices(struct fence_test *test, bool optional)
{
	char error[CONFIG_ERROR_MAX];

	if (optional && access(FENCE_CONF, F_OK) && errno == ENOENT)
		return VCSCTL_OK;
	test->config = config_load(FENCE_CONF, error);
	if (!test->config)
		return vcsctl_fail(VCSCTL_ERROR, "%s", error);
	test->target = config_build_target(test->config, test->cluster, test->node->nodeid);
	target_find_own_keys(test->target, test->config, test->cluster, test->self->nodeid);
	if (test->target && test->target->duplicate_nodeid)
		return vcsctl_fail(VCSCTL_ERROR, FENCE_CONF ": " CONFIG_MSG_DUPLICATE,
				   conf_format_node_section(&test->conf,
							    test->target->duplicate_nodeid).text);
	return test->target || optional ? VCSCTL_OK :
		vcsctl_fail(VCSCTL_UNKNOWN, FENCE_CONF " defines no fence device for %s",
			    test->label);
}

static int run_fence_device_test(struct fence_test *test, const char *device, bool yes)
{
	int ret = choose_device_to_test(test, device);

	if (!ret && !yes)
		ret = prompt_for_fence_test(test);
	ret = ret ?: fence_test_acquire_lock() ?: measure_baseline_liveness(test) ?:
	      target_prepare_for_fence(test) ?: fence_and_restore_target(test);
	if (ret)
		return ret;
	printf("%s: %s %s again; the fence test passed and was recorded%s\n", test->cluster,
	       test->label, test->device->storage ? "can write" : "is up",
	       test->device->storage ? "; mount its filesystems again" : "");
	return fence_delay_update(test);
}

static int fence_test_run(struct vcsctl *ctl, const char *cluster, uint32_t nodeid,
			  const char *device, bool yes)
{
	struct fence_test test = { .ctl = ctl, .cluster = cluster };
	bool reservations;
	int ret;

	setvbuf(stdout, NULL, _IOLBF, 0);
	conf_locate(&test.conf, cluster);
	test.label = node_label(ctl, cluster, nodeid);
	ret = conf_load(&test.conf) ?: find_local_and_target_nodes(&test, nodeid);
	reservations = !ret && cluster_uses_reservations(ctl, cluster);
	if (!ret && !(reservations && device && !strcmp(device, RESERVE_METHOD)))
		ret = load_target_devices(&test, reservations && !device);
	if (!ret)
		ret = test.target ? run_fence_device_test(&test, device, yes) :
				    reserve_test_run(ctl, cluster, test.node, yes);
	free(test.liveness.write_script);
	target_free(test.target);
	config_free(test.config);
	conf_free(&test.conf);
	return ret;
}

static int fence_test_main(struct vcsctl *ctl, int argc, char **argv)
{
	static const struct option options[] = {
		{ "device", required_argument, NULL, 'd' },
		{ "yes", no_argument, NULL, 'y' },
		{ 0 }
	};
	const char *device = NULL, *cluster;
	bool yes = false;
	uint32_t nodeid;
	int c;

	while ((c = vcsctl_getopt(ctl, argc, argv, "d:y", options)) != -1) {
		if (c == 'd')
			device = optarg;
		else
			yes = true;
	}
	return fence_parse_target(ctl, argc, argv, yes, &cluster, &nodeid) ?:
	       fence_test_run(ctl, cluster, nodeid, device, yes);
}

const struct vcsctl_cmd cmd_fence_test = {
	.name = "fence test",
	.args = "[CLUSTER] NODE [-d DEVICE] [--yes]",
	.summary = "test a node's fence device by fencing the node",
	.options =
"NODE is a name, an address or a node ID. The test uses ssh to make the node\n"
"unmount GFS2. It then fences the node, and verifies that only that node loses\n"
"power or disk access. Run the test on another member.\n"
"\n"
"A test of persistent reservations also measures how long the node's watchdog\n"
"takes to reset it. That test is the default if the node has no fence device.\n"
"\n"
"  -d, --device NAME     device to test (default: the least recently tested),\n"
"                        or \"reserve\" to test persistent reservations\n"
"  -y, --yes             do not prompt\n",
	.run = fence_test_main,
};
