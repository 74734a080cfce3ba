// SPDX-License-Identifier: GPL-2.0-only
/*
 * The first path to a disk arms it: it looks whose disk this is, registers, and reserves.
 *
 * R5. Each further path is a danger, for anybody may register: a node that has just been fenced
 * would get its disk back by it. So the path is held, and its key is doubted. Once it is seen to
 * have the key, an older path asks the disk. A fence takes the key from all paths at once: if that
 * one still has it, there was no fence yet, and a later one will take it from both. Where no such
 * path answers, the majority says that there was no fence yet.
 *
 * A path may be removed while its key is doubted. Found again, it would have that key and no hold.
 * So until the doubt is over, the disk gets no new device.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/delay.h>

#include "compat.h"
#include "lease.h"
#include "path.h"
#include "register.h"

#define DOUBT_POLL_MS	20
/* Arming takes less, and is not worth a word until then. */
#define PATIENCE_MS	1000

static __printf(2, 3) int refuse(struct reserve_disk *disk, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(disk->trouble, sizeof(disk->trouble), fmt, args);
	va_end(args);
	return -EPERM;
}

static int explain(struct reserve_disk *disk, int err)
{
	if (err == -EOPNOTSUPP)
		return refuse(disk, "it has no persistent reservations: take a power switch");
	if (err == RESERVE_CONFLICT)
		return refuse(disk, "another kind of reservation is on it: see sg_persist -r");
	return refuse(disk, "a command has failed (%d), and is tried again", err);
}

/* R7. The last line of defence against two clusters on one disk. */
static int judge_locked(struct reserve_disk *disk, u64 key)
{
	struct reserve_guard *guard = disk->guard;
	u32 nodeid = reserve_key_nodeid(key);

	switch (reserve_key_kin(guard->key, key)) {
	case RESERVE_KIN_FOREIGN:
		return refuse(disk, "another cluster has its key %#llx on it", key);
	case RESERVE_KIN_TWIN:
		return refuse(disk, "another machine is node %u of %s, too, with the key %#llx",
			      nodeid, guard->cluster, key);
	case RESERVE_KIN_PEER:
		if (!test_bit(nodeid, guard->peers) &&
		    !vcs_cluster_has_node(guard->arming->cluster, nodeid))
			return refuse(disk, "node %u of another cluster %s has its key %#llx on it",
				      nodeid, guard->cluster, key);
		__set_bit(nodeid, guard->peers);
		return 0;
	default:
		return 0;
	}
}

static int look_relock(struct reserve_path *path)
{
	int err = reserve_path_read_keys_relock(path);
	u32 i;

	if (err)
		return explain(path->disk, err);
	if (path->disk->guard->stage != RESERVE_MEMBER)
		return -ESHUTDOWN;
	for (i = 0; i < path->keys->nr && !err; i++)
		err = judge_locked(path->disk, path->keys->keys[i]);
	return err;
}

/* An older member may be writing without a key, and the reservation would end that. */
static int spare_older_locked(struct reserve_disk *disk)
{
	struct reserve_guard *guard = disk->guard;
	const struct vcs_member *m, *self;
	const struct vcs_view *view;
	int err = 0;

	view = vcs_view_get(guard->arming->cluster);
	self = vcs_view_member(view, reserve_key_nodeid(guard->key));
	vcs_view_for_each(m, view)
		if (!err && m->joined_generation < self->joined_generation &&
		    (m->nodeid > RESERVE_NODEID_MAX || !test_bit(m->nodeid, guard->peers)))
			err = refuse(disk, "node %u has no key on any disk: see vcsctl check there",
				     m->nodeid);
	vcs_view_put(view);
	return err;
}

/* Paths of this machine may have had other names before it restarted. */
static int remove_earlier_relock(struct reserve_path *path)
{
	u64 key;
	u32 i;

	for (i = 0; i < path->keys->nr; i++) {
		key = path->keys->keys[i];
		if (reserve_key_kin(path->disk->guard->key, key) != RESERVE_KIN_EARLIER)
			continue;
		return reserve_path_preempt_relock(path, key) ?: -EAGAIN;
	}
	return 0;
}

/* With the key registered. It looks again: another cluster may have come at the same time. */
static int claim_relock(struct reserve_path *path)
{
	int err = look_relock(path), tries = 0;

	if (err)
		return err;
	err = reserve_path_reserve_relock(path);
	if (err)
		return explain(path->disk, err);
	while ((err = remove_earlier_relock(path)) == -EAGAIN && tries++ < RESERVE_KEYS_MAX) {
		err = look_relock(path);
		if (err)
			return err;
	}
	return err ? explain(path->disk, err) : 0;
}

static int arm_relock(struct reserve_path *path)
{
	struct reserve_disk *disk = path->disk;
	u64 began_ms = reserve_now_ms();
	int err;

	/* All paths look, and the first that is answered goes on. */
	err = look_relock(path) ?: spare_older_locked(disk);
	if (err || disk->busy || disk->armed)
		return err;
	/* R5. The others may have gone on, and taken an old key of this node for this one. */
	if (!vcs_is_quorate(disk->guard->arming->cluster))
		return refuse(disk, "it waits for quorum");
	disk->busy = true;
	err = reserve_path_take_over_relock(path);
	err = err ? explain(disk, err) : claim_relock(path);
	if (err)
		reserve_path_change_relock(path, disk->guard->key, 0);
	disk->busy = false;
	disk->armed = !err;
	path->keyed = !err;
	if (!err)
		disk->guard->answered_ms = max(disk->guard->answered_ms, began_ms);
	reserve_path_wake_locked(disk);
	return err;
}

bool reserve_enrol_doubts_locked(const struct reserve_path *path)
{
	if (!path->seen_ns)
		return path->registers;
	return path->disk->asked_ns < path->seen_ns &&
	       path->disk->guard->vouched_ms * NSEC_PER_MSEC <= path->seen_ns;
}

void reserve_enrol_witness_locked(struct reserve_path *path)
{
	if (path->seen_ns)
		return;
	path->seen_ns = ktime_get_boottime_ns();
	reserve_path_ask_locked(path->disk);
}

static bool has_lost_a_doubted_path(const char *name)
{
	struct reserve_guard *guard;
	struct reserve_disk *disk;
	struct reserve_path *path;
	bool lost = false;

	mutex_lock(&reserve_lock);
	list_for_each_entry(guard, &reserve_guards, node)
		reserve_for_each_disk(disk, guard)
			list_for_each_entry(path, &disk->paths, node)
				lost |= reserve_enrol_doubts_locked(path) &&
					!strcmp(disk->name, name) &&
					path->transport->link(path->device) == RESERVE_LINK_GONE;
	mutex_unlock(&reserve_lock);
	return lost;
}

void reserve_enrol_delay(const char *name)
{
	if (!has_lost_a_doubted_path(name))
		return;
	pr_warn("a new path to %s waits for an old path or for quorum: this node may be fenced\n",
		name);
	while (has_lost_a_doubted_path(name))
		msleep(DOUBT_POLL_MS);
}

static int register_relock(struct reserve_path *path)
{
	int err = reserve_path_read_keys_relock(path);
	bool has_sent = path->registers;

	if (err || !path->transport->hold)
		return err ?: -EAGAIN;
	mutex_unlock(&reserve_lock);
	path->transport->drain(path->device);
	mutex_lock(&reserve_lock);
	path->registers = true;
	err = reserve_path_change_relock(path, 0, path->disk->guard->key);
	/* After any other error the disk may have taken the key, or may yet. */
	if (err == RESERVE_CONFLICT || err == -EOPNOTSUPP)
		path->registers = has_sent;
	return err ?: reserve_path_reserve_relock(path);
}

/*
 * A path that refuses commands may begin to work at any time, so it stays held. But no program is
 * to hang on it: the commands that wait pass now, and are refused as well.
 */
static void let_pass_relock(struct reserve_path *path)
{
	reserve_path_hold_locked(path, false);
	mutex_unlock(&reserve_lock);
	fsleep(USEC_PER_MSEC);
	mutex_lock(&reserve_lock);
	reserve_path_hold_locked(path, true);
}

static int admit_relock(struct reserve_path *path)
{
	int err = 0;

	/* At once: a write by this path would fail. */
	reserve_path_hold_locked(path, true);
	/* Any error means no: LIO answers a new session with one, and lets it write. */
	if (!path->seen_ns && reserve_path_reserve_relock(path))
		err = register_relock(path);
	if (err) {
		path->tried = true;
		if (!path->registers)
			let_pass_relock(path);
		return err;
	}
	reserve_enrol_witness_locked(path);
	if (reserve_enrol_doubts_locked(path))
		return -ENODATA;
	path->keyed = true;
	reserve_path_hold_locked(path, false);
	return 0;
}

static enum vcs_unfence_state describe_armed_locked(const struct reserve_guard *guard, char *text,
						    size_t size)
{
	const struct reserve_path *path, *keyless = NULL;
	const struct reserve_disk *disk;
	u32 nr_paths = 0;
	int len;

	reserve_for_each_disk(disk, guard) {
		list_for_each_entry(path, &disk->paths, node) {
			nr_paths += path->keyed;
			keyless = path->keyed ? keyless : path;
		}
	}
	len = scnprintf(text, size, "key %#llx on %u disk%s by %u path%s", guard->key,
			guard->nr_disks, guard->nr_disks == 1 ? "" : "s",
			nr_paths, nr_paths == 1 ? "" : "s");
	disk = reserve_lease_silent_locked(guard, RESERVE_FRESH_MS);
	if (disk)
		snprintf(text + len, size - len,
			 "; but %s does not answer, so this node can fence nobody", disk->name);
	else if (keyless)
		snprintf(text + len, size - len, "; but not yet by %s to %s",
			 keyless->transport->name(keyless->device), keyless->disk->name);
	else if (!(guard->key & RESERVE_KEY_LEASE))
		snprintf(text + len, size - len,
			 "; but without a watchdog a fence leaves this node cut, not off");
	else
		return VCS_UNFENCE_COMPLETE;
	return disk ? VCS_UNFENCE_NO_STORAGE : VCS_UNFENCE_DEGRADED;
}

/* A write by a path without the key would fail. */
static const struct reserve_disk *first_unarmed_locked(const struct reserve_guard *guard)
{
	const struct reserve_disk *disk;
	const struct reserve_path *path;

	reserve_for_each_disk(disk, guard) {
		if (!disk->armed)
			return disk;
		list_for_each_entry(path, &disk->paths, node)
			if (!path->keyed && !path->tried &&
			    path->transport->link(path->device) == RESERVE_LINK_UP)
				return disk;
	}
	return NULL;
}

void reserve_guard_armed_locked(struct reserve_guard *guard)
{
	char text[VCS_TEXT_MAX + 1];

	if (guard->armed || !guard->arming || guard->searching || first_unarmed_locked(guard) ||
	    reserve_now_ms() - guard->answered_ms > RESERVE_FRESH_MS)
		return;
	guard->armed = true;
	vcs_unfence_report(guard->arming, describe_armed_locked(guard, text, sizeof(text)), text);
}

static const char *trouble_locked(const struct reserve_disk *disk)
{
	if (is_nvme(disk) && !RESERVE_HAS_NVME)
		return "NVMe needs Linux 6.9";
	if (list_empty(&disk->paths))
		return "this machine has no such disk: is it logged in?";
	if (disk->armed)
		return "one of its paths does not answer";
	return *disk->trouble ? disk->trouble : "it does not answer";
}

void reserve_report_status_locked(struct reserve_guard *guard)
{
	enum vcs_unfence_state state = VCS_UNFENCE_PENDING;
	const struct reserve_disk *disk;
	char text[VCS_TEXT_MAX + 1];

	if (!guard->arming)
		return;
	reserve_guard_armed_locked(guard);
	disk = first_unarmed_locked(guard);
	if (guard->armed)
		state = describe_armed_locked(guard, text, sizeof(text));
	else if (disk && reserve_now_ms() - guard->began_ms > PATIENCE_MS)
		scnprintf(text, sizeof(text), "%s: %s", disk->name, trouble_locked(disk));
	else
		return;
	vcs_unfence_report(guard->arming, state, text);
}

int reserve_enrol_relock(struct reserve_path *path)
{
	const char *flaw = path->transport->flaw(path->device);
	struct reserve_disk *disk = path->disk;
	int err;

	if (flaw)
		return refuse(disk, "%s", flaw);
	if (!disk->armed && (disk->busy || disk->guard->stage != RESERVE_MEMBER))
		return -ENODATA;
	err = disk->armed ? admit_relock(path) : arm_relock(path);
	reserve_guard_armed_locked(disk->guard);
	return err;
}
