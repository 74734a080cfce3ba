// SPDX-License-Identifier: GPL-2.0-only
/*
 * Verifies that a node's fence device affects that node and no other.
 *
 * If two devices are swapped in fence.conf, both still pass a status check, but a real fence would
 * power off a healthy node and leave the failed node running. The test runs the devices of one
 * level, and compares each node's score before and after. For power devices, the score is 1 if the
 * node responds to ping. For storage devices, it is the number of this host's GFS2 filesystems to
 * whose disks the node can write.
 */
#include <ctype.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/param.h>
#include "lib/disk/gfs2_disk.h"
#include "lib/fence/distrust.h"
#include "lib/fence/run.h"
#include "lib/net/icmp.h"
#include "lib/sys/clock.h"
#include "lib/sys/file.h"
#include "change.h"
#include "fence_test.h"

#define POWER_OFF_TIMEOUT_MS	20000
#define FENCE_DELAY_MAX_S	60	/* the kernel's limit */
/* Multipath may fail over to a path that still works, so write access is checked repeatedly. */
#define WRITE_ATTEMPTS		3
/* The script returns the disk count as its exit status, and the shell reserves 126 and above. */
#define DISKS_MAX		125

/* A node that is fenced by a SCSI reservation can still read, so the test must write. */
#define WRITE_SCRIPT \
	"n=0; for u in%s; do d=/dev/disk/by-uuid/$u; [ -b $d ] && " \
	"dd if=$d of=$d bs=%d skip=%d seek=%d count=1 iflag=direct oflag=direct " \
	"conv=notrunc,fsync 2>/dev/null && n=$((n + 1)); done; exit $n"

/*
 * Some BMCs turn "off" into a press of the power button. A healthy node then shuts down, and would
 * pass the test, but a hung one keeps running. So make the target ignore its button.
 */
#define IGNORE_POWER_BUTTON \
	"! command -v systemd-run >/dev/null || " \
	"systemd-run --quiet --collect systemd-inhibit --what=handle-power-key " \
	"--why='vcsctl fence test' sleep 900 && sleep 1"

struct device_test {
	const struct fence_test *test;
	const char *label;		/* of the target */
	const struct target *target;
	const struct device *chosen;	/* the others of its level and type are tested with it */
	bool storage;
	struct strbuf uuids;		/* of the filesystems, for a storage test */
	int full_score;
	/* The scores, indexed like conf->nodes. The target is number @index. */
	int before[CONF_NODES_MAX], now[CONF_NODES_MAX];
	size_t index;
	uint64_t took_ms;		/* how long the agents took to fence the node */
};

/* Power and storage are tested separately, because a node that is off cannot try to write. */
static const struct device *next_tested(const struct device_test *t, const struct device *device)
{
	for (; device < t->target->devices + t->target->nr_devices; device++)
		if (device->level == t->chosen->level && device->storage == t->chosen->storage &&
		    fence_test_applies_to(device))
			return device;
	return NULL;
}

#define for_each_tested(dev, t) \
	for (const struct device *(dev) = next_tested(t, (t)->target->devices); (dev); \
	     (dev) = next_tested(t, (dev) + 1))

static uint64_t tested_devices(const struct device_test *t)
{
	uint64_t devices = 0;

	for_each_tested(device, t)
		devices |= DEVICE_BIT(device - t->target->devices);
	return devices;
}

static const char *distrust_id(const struct device_test *t, const struct device *device)
{
	return distrust_lookup(t->test->cluster, t->target->nodeid, device);
}

static bool print_action(void *arg, const struct device *device, const char *action, int)
{
	const struct device_test *t = arg;

	printf("%s: running action %s for %s\n", device->name ?: device->agent, action, t->label);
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

static struct fence_outcome run_devices(struct device_test *t, enum fence_verb verb,
					uint64_t devices)
{
	return fence_run_wait(&(struct fence_order){
		.verb = verb, .target = t->target, .cluster = t->test->cluster, .devices = devices,
		.is_test = true, .starting = print_action, .finished = print_failed_step, .arg = t,
	});
}

/* Without a @name, prefers a distrusted device, and then the least recently tested one. */
static int choose_device(struct device_test *t, const char *name)
{
	const char *path = t->test->conf->fence_path, *cluster = t->test->cluster;
	time_t oldest = 0;

	/* The metadata tells what can be tested. Errors count once a level is chosen. */
	fence_run_wait(&(struct fence_order){
		.verb = FENCE_VALIDATE, .target = t->target, .devices = ALL_DEVICES,
	});
	for_each_device(device, t->target) {
		time_t when = fence_test_last_pass_time(cluster, t->target->nodeid, device);

		if (distrust_id(t, device))
			when = -1;
		if (name && strcmp(name, device->name ?: ""))
			continue;
		if (name && !fence_test_applies_to(device))
			return vcsctl_fail(VCSCTL_ERROR,
					   "%s cannot stop a running node, so it cannot be tested; choose another device",
					   name);
		if (fence_test_applies_to(device) && (!t->chosen || when < oldest)) {
			oldest = when;
			t->chosen = device;
		}
	}
	if (!t->chosen && !name)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s defines no device that can stop %s while it runs", path,
				   t->label);
	if (!t->chosen)
		return vcsctl_fail(VCSCTL_UNKNOWN, "%s defines no fence device named %s for %s",
				   path, name, t->label);
	t->storage = t->chosen->storage;
	if (run_devices(t, FENCE_VALIDATE, tested_devices(t)).result != VCS_FENCE_SUCCESS)
		return VCSCTL_ERROR;
	return VCSCTL_OK;
}

static int find_full_score(struct device_test *t)
{
	char uuid[64];

	t->full_score = !t->storage;
	if (!t->storage)
		return VCSCTL_OK;
	for_each_file(path, "/sys/fs/gfs2/%s:*/uuid", t->test->cluster) {
		if (!file_read_line(uuid, sizeof(uuid), "%s", path))
			continue;
		strbuf_add(&t->uuids, " ");
		for (const char *c = uuid; isxdigit((unsigned char)*c) || *c == '-'; c++)
			strbuf_add(&t->uuids, "%c", tolower(*c));
		t->full_score++;
	}
	if (t->full_score && t->full_score <= DISKS_MAX)
		return VCSCTL_OK;
	return vcsctl_fail(VCSCTL_ERROR,
			   "testing a storage fence requires 1 to %d GFS2 filesystems of %s to be mounted on this node",
			   DISKS_MAX, t->test->cluster);
}

static int warn_before_test(const struct device_test *t)
{
	const struct fence_test *test = t->test;

	if (test->ctl->yes)
		return VCSCTL_OK;
	for_each_tested(device, t) {
		/* A BMC has no plug to identify it. */
		const char *address = device_get_option(device, "ip");

		fprintf(stderr, "fence device: %s%s%s, plug %s\n", device->name ?: device->agent,
			address ? " at " : "", address ?: "", device->plug);
	}
	fprintf(stderr, "%s will %s.\n"
			"If fence.conf is wrong, ANOTHER HOST MAY LOSE %s, even this one.\n"
			"Move critical workloads elsewhere before you continue.\n",
		node_label_with_id(test->ctl, test->cluster, test->node->nodeid),
		t->storage ? "unmount GFS2 and lose disk access" :
			     "migrate its guests, unmount GFS2 and lose power",
		t->storage ? "DISK ACCESS" : "POWER");
	return VCSCTL_OK;
}

static int count_writable_disks(const struct device_test *t, const struct cluster_node *node)
{
	return remote_run(t->test, node, WRITE_SCRIPT, t->uuids.text, DISK_ALIGN,
			  DISK_BLOCK_WRITE_PROBE, DISK_BLOCK_WRITE_PROBE);
}

/* A node whose entry in @selected is 0 gets the score 0. */
static int measure_scores(const struct device_test *t, const int *selected, int *scores)
{
	const struct fence_test *test = t->test;
	const struct cluster_node *nodes = test->conf->nodes;
	struct icmp_probe probes[CONF_NODES_MAX] = {};
	size_t nr = test->conf->nr_nodes;

	if (t->storage) {
		puts("checking write access on each node, using ssh");
		for (size_t i = 0; i < nr; i++) {
			scores[i] = selected[i] ? count_writable_disks(t, &nodes[i]) : 0;
			if (scores[i] > t->full_score)
				return vcsctl_fail(VCSCTL_ERROR,
						   "cannot check write access on %s; root needs passwordless ssh to it, and its shared disks must respond to I/O",
						   node_label(test->ctl, test->cluster,
							      nodes[i].nodeid));
		}
		return VCSCTL_OK;
	}
	for (size_t i = 0; i < nr; i++)
		probes[i] = (struct icmp_probe){
			.addr = nodes[i].links[0], .size = selected[i] ? ICMP_PING_BYTES : 0,
		};

	int err = icmp_probe_all(probes, nr);

	for (size_t i = 0; i < nr; i++)
		scores[i] = probes[i].replied;
	return err ? vcsctl_fail(VCSCTL_ERROR, "cannot ping the nodes: %s", strerror(-err)) :
		     VCSCTL_OK;
}

static int measure_baseline(struct device_test *t)
{
	const struct fence_test *test = t->test;
	int selected[CONF_NODES_MAX] = {};

	for (size_t i = 0; i < test->conf->nr_nodes; i++)
		selected[i] = !t->storage || i == t->index ||
			      query_member(test->ctl, test->cluster,
					   test->conf->nodes[i].nodeid).nodeid;
	if (measure_scores(t, selected, t->before))
		return VCSCTL_ERROR;
	if (t->before[t->index] == t->full_score)
		return VCSCTL_OK;
	if (t->storage)
		return vcsctl_fail(VCSCTL_ERROR,
				   "%s cannot write to all disks even before it is fenced, so the test would prove nothing; restore its disk access first",
				   t->label);
	return vcsctl_fail(VCSCTL_ERROR,
			   "%s does not respond to ping even before it is fenced, so the test would prove nothing; power it on and allow ping",
			   t->label);
}

static int check_other_nodes_unaffected(struct device_test *t)
{
	const struct fence_test *test = t->test;

	if (measure_scores(t, t->before, t->now))
		return VCSCTL_ERROR;
	for (size_t i = 0; i < test->conf->nr_nodes; i++)
		if (i != t->index && t->now[i] < t->before[i])
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: %s %s: in %s, the fence device for %s controls the wrong host. Correct the file on every node immediately",
					   node_label(test->ctl, test->cluster,
						      test->conf->nodes[i].nodeid),
					   t->storage ? "lost write access" :
							"stopped responding to ping",
					   test->conf->fence_path, t->label);
	return VCSCTL_OK;
}

static bool target_is_member(const struct fence_test *test)
{
	return query_member(test->ctl, test->cluster, test->node->nodeid).nodeid;
}

/* The target leaves cleanly, so that it loses no data and the cluster does not fence it. */
static int drain_target(const struct fence_test *test)
{
	/* A drain completes or changes nothing. */
	autofree char *command = format("vcsctl node drain %s && sync", test->cluster);
	struct wait wait = { .interval_ms = 1000 };

	if (target_is_member(test)) {
		printf("running on %s, using ssh: %s\n", test->label, command);
		if (remote_run(test, test->node, "%s", command))
			fprintf(stderr,
				"Cannot make the node leave over ssh. Run \"vcsctl node drain\" on %s. The test continues once the node has left; press Ctrl-C to abort.\n",
				test->label);
	}
	while (target_is_member(test) && wait_more(&wait))
		;

	autofree struct fence_list fences = query_fences(test->ctl, test->cluster, NULL);

	for_each(fence, fences)
		if (fence->nodeid == test->node->nodeid && fence->state != VCS_FENCE_FENCED)
			return vcsctl_fail(VCSCTL_ERROR,
					   "test aborted: %s failed instead of leaving cleanly, and the cluster is now fencing it; see \"vcsctl log\"",
					   test->label);
	return VCSCTL_OK;
}

static int prepare_target(struct device_test *t)
{
	const struct fence_test *test = t->test;

	if (t->storage)
		return unmount_on_target(test);

	/* The target may take a long time to leave, so the checks are repeated. */
	int ret = check_quorum_without_target(test) ?: drain_target(test) ?:
		  check_quorum_without_target(test) ?: measure_baseline(t);

	if (!ret && remote_run(test, test->node, IGNORE_POWER_BUTTON))
		fprintf(stderr,
			"cannot make %s ignore its power button over ssh: check on its console that it loses power without a shutdown\n",
			t->label);
	return ret;
}

static int verify_power_loss(struct device_test *t)
{
	struct wait wait = { .timeout_ms = POWER_OFF_TIMEOUT_MS, .interval_ms = 1000 };

	do {
		if (check_other_nodes_unaffected(t))
			return VCSCTL_ERROR;
		if (!t->now[t->index]) {
			printf("as expected, only %s stopped responding to ping\n", t->label);
			return VCSCTL_OK;
		}
	} while (wait_more(&wait));
	return vcsctl_fail(VCSCTL_ERROR,
			   "FAILED: %s is still responding to ping after being fenced: its fence device in %s controls another host, or no host at all. Correct the file on every node immediately",
			   t->label, t->test->conf->fence_path);
}

/*
 * A device that controls the wrong host must not be used again (safety.rst, S10). That host may be
 * this one, so the devices are distrusted first, until they have shown otherwise. An error of the
 * agent, such as a failed login, says nothing about the wiring.
 */
static int cycle_power(struct device_test *t)
{
	autofree char *id = format("%" PRIx64, (uint64_t)time(NULL));

	for_each_tested(device, t)
		if (!distrust_id(t, device))
			distrust_add(t->test->cluster, t->target->nodeid, device, id);

	uint64_t begin = now_ms();
	struct fence_outcome off = run_devices(t, FENCE_OFF, tested_devices(t));

	t->took_ms = now_ms() - begin;

	bool failed = off.result != VCS_FENCE_SUCCESS;
	bool miswired = failed ? check_other_nodes_unaffected(t) : verify_power_loss(t);

	if (!miswired && failed && t->now[t->index])
		fprintf(stderr,
			"%s is still running. If its device has accepted \"off\", it may only have pressed the power button, which does not stop a hung node: set the button to \"instant off\" in the firmware\n",
			t->label);
	for_each_tested(device, t)
		if (!miswired && !strcmp(distrust_id(t, device) ?: "", id))
			distrust_remove(t->test->cluster, t->target->nodeid, device);
	/* Even an agent that has failed may have cut the power. */
	if (run_devices(t, FENCE_ON, off.devices).result != VCS_FENCE_SUCCESS)
		return VCSCTL_ERROR;
	return failed || miswired ? VCSCTL_ERROR : VCSCTL_OK;
}

static int verify_write_loss(struct device_test *t)
{
	for (int i = 0; i < WRITE_ATTEMPTS; i++) {
		sleep(2 * i);
		if (check_other_nodes_unaffected(t))
			return VCSCTL_ERROR;
		if (t->now[t->index])
			return vcsctl_fail(VCSCTL_ERROR,
					   "FAILED: %s can still write to %d of %d disks: %s has the wrong reservation key or switch port for that node, or omits a disk. Correct the file on every node immediately",
					   t->label, t->now[t->index], t->full_score,
					   t->test->conf->fence_path);
	}
	printf("as expected, only %s lost write access\n", t->label);
	return VCSCTL_OK;
}

/* This does not run the action "on": fence_scsi would register the target's key from this host. */
static int cut_off_storage(struct device_test *t)
{
	struct fence_outcome off = run_devices(t, FENCE_OFF, tested_devices(t));
	int ret = off.result == VCS_FENCE_STORAGE ? verify_write_loss(t) : VCSCTL_ERROR;

	for_each_tested(device, t) {
		if (!(off.devices & DEVICE_BIT(device - t->target->devices)))
			continue;
		printf("The node is still fenced: %s (fence agent %s, plug %s).\n",
		       "its disk access is off", device->agent, device->plug);
		printf("If GFS2 is still mounted on the fenced node, reboot that node first.\n"
		       "To unfence the node, run %s with \"-o on\" on the fenced node.\n",
		       device->agent);
	}
	return ret;
}

/* An interruption would leave the node powered off. */
static int fence_and_verify(struct device_test *t)
{
	vcsctl_set_termination_handler(SIG_IGN);

	int ret = t->storage ? cut_off_storage(t) : cycle_power(t);

	vcsctl_set_termination_handler(SIG_DFL);
	return ret;
}

static int wait_for_target_restored(const struct device_test *t)
{
	const char *goal = t->storage ? "regain write access to its disks" :
					"respond to ping again";
	struct wait wait = { .timeout_ms = RETURN_TIMEOUT_MS, .interval_ms = 2000 };
	const struct cluster_node *node = t->test->node;

	printf("waiting for %s to %s\n", t->label, goal);
	while (t->storage ? count_writable_disks(t, node) != t->full_score :
			    icmp_find_reachable(node->links, 1) <= 0)
		if (!wait_more(&wait))
			return vcsctl_fail(VCSCTL_TIMEOUT, "%s did not %s within %d minutes; %s",
					   t->label, goal, RETURN_TIMEOUT_MIN,
					   t->storage ? "restore its disk access" : "power it on");
	return VCSCTL_OK;
}

/* vcs-fenced passes the results on to the other nodes (safety.rst, S10). */
static int trust_and_record_devices(const struct device_test *t)
{
	int ret = VCSCTL_OK;

	for_each_tested(device, t) {
		autofree char *id = copy_string(distrust_id(t, device));

		if (id) {
			distrust_mark_cleared(t->test->cluster, t->target->nodeid, device, id);
			printf("fence device %s, plug %s, %s\n", device->name ?: device->agent,
			       device->plug, "is trusted again and will be used for fencing");
		}
		ret = ret ?: record_passed_test(t->test, device_digest(device));
	}
	if (!ret)
		printf("%s: %s %s again; the fence test passed and was recorded%s\n",
		       t->test->cluster, t->label, t->storage ? "can write" : "is up",
		       t->storage ? "; mount its filesystems again" : "");
	return ret;
}

static bool level_is_first_and_power_only(const struct device_test *t)
{
	for_each_device(device, t->target)
		if (device->level == t->chosen->level && device->storage)
			return false;
	return t->chosen->level == t->target->devices->level;
}

/*
 * In a fence race of two nodes, the one with the higher ID waits for the fence delay, so that the
 * other wins. The delay has a margin, because the fence time was measured only once.
 */
static int update_fence_delay(const struct device_test *t)
{
	uint32_t ms = MIN(t->took_ms * 3 / 2 / 1000 + 2, FENCE_DELAY_MAX_S) * 1000;
	struct wait wait = { .timeout_ms = RETURN_TIMEOUT_MS, .interval_ms = 1000 };
	const struct fence_test *test = t->test;
	DEFINE_NODELIST(nodelist);

	if (test->conf->nr_nodes != 2 || test->node->nodeid < test->self->nodeid ||
	    !level_is_first_and_power_only(t))
		return VCSCTL_OK;
	printf("fencing %s took %.1f s\n", t->label, t->took_ms / 1000.0);
	if (nodelist_read(&nodelist, test->ctl->client, test->cluster) ||
	    nodelist.stored_version < 0) {
		printf("add \"fence_delay = %u\" to %s on both nodes, ", ms, test->conf->path);
		puts("so that they do not fence each other at the same time");
		return VCSCTL_OK;
	}
	if (!nodelist.two_node)
		return VCSCTL_OK;
	/* Both nodes must be up to change the nodelist. */
	printf("waiting for %s to rejoin; vcs@%s must be running on it\n", t->label, test->cluster);
	while (!target_is_member(test) && wait_more(&wait))
		;

	int ret = change_set_fence_delay(test->ctl, test->conf, ms);

	if (!ret)
		printf("%s now has a fence delay of %u s before it fences %s,\n"
		       "so that the two nodes do not fence each other at the same time\n",
		       t->label, ms / 1000,
		       node_label(test->ctl, test->cluster, test->self->nodeid));
	return ret;
}

int test_fence_device(const struct fence_test *test, const struct target *target, const char *name)
{
	struct device_test t = {
		.test = test, .label = test->label, .target = target,
		.index = test->node - test->conf->nodes,
	};
	int ret = choose_device(&t, name) ?:
		  find_full_score(&t) ?:
		  warn_before_test(&t) ?:
		  confirm_and_lock_test(test) ?:
		  measure_baseline(&t) ?:
		  prepare_target(&t) ?:
		  fence_and_verify(&t) ?:
		  wait_for_target_restored(&t) ?:
		  trust_and_record_devices(&t) ?:
		  update_fence_delay(&t);

	strbuf_release(&t.uuids);
	return ret;
}
