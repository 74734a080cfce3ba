// SPDX-License-Identifier: GPL-2.0-only
/*
 * Registration of the local key.
 *
 * The first path to a disk unfences the disk: it checks the existing keys, registers the local key,
 * tests that the disk can fence, and takes the reservation.
 *
 * Any initiator may register, so a node that has just been fenced could regain access through a
 * late REGISTER on another path (reserve.rst, R5). Such a path is therefore claimed first, which
 * succeeds only if multipath is not using it, and keeps multipath from adding it. The claim is
 * released when the key has been verified: after the path is known to be registered, a usable path
 * probes the disk. A preempt removes a key from all paths atomically. So if the usable path is
 * still registered, no fence has happened yet, and a later fence will remove both registrations. If
 * no usable path responds, a lease renewal by the majority gives the same guarantee, but only in
 * the view of the REGISTER: a fenced node can become quorate by powering off the other nodes.
 *
 * A claim ends with its device, but the registration does not. If the device is deleted before the
 * key has been verified, the node therefore reboots.
 */
#include "path.h"
#include "register.h"
#include "status.h"

/* Back-off for an unsuitable disk or path. Each attempt loads the array and the kernel log. */
#define RETRY_REFUSED_MS	5000
/* A path whose key is still unverified after this time is reported as unusable. */
#define VERIFY_NS		NSEC_PER_SEC

static __printf(2, 3) int disk_set_error(struct reserve_disk *disk, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(disk->error_text, sizeof(disk->error_text), fmt, args);
	va_end(args);
	return -EPERM;
}

static int disk_set_error_from_errno(struct reserve_disk *disk, int err)
{
	if (err == -EOPNOTSUPP)
		return disk_set_error(disk,
				      "persistent reservations are not supported; use a power fence device");
	if (err == RESERVE_CONFLICT)
		return disk_set_error(disk,
				      "the disk has a reservation of another type; see sg_persist -r");
	return disk_set_error(disk, "a reservation command failed (%d); retrying", err);
}

/* Fail if @key belongs to another cluster or to a duplicate of this node (reserve.rst, R7). */
static int disk_check_key_locked(struct reserve_disk *disk, u64 key)
{
	struct reserve_ctx *ctx = disk->ctx;
	u32 nodeid = reserve_key_nodeid(key);

	switch (reserve_key_classify(ctx->key, key)) {
	case RESERVE_ORIGIN_FOREIGN:
		return disk_set_error(disk, "another cluster has registered key %#llx", key);
	case RESERVE_ORIGIN_DUPLICATE:
		return disk_set_error(disk,
				      "duplicate node ID: another host is also {node %u} of %s, with key %#llx",
				      nodeid, ctx->cluster, key);
	case RESERVE_ORIGIN_PEER:
		if (!test_bit(nodeid, ctx->peers) &&
		    !vcs_cluster_has_node(ctx->unfence->cluster, nodeid))
			return disk_set_error(disk,
					      "node ID %u of another cluster named %s has registered key %#llx",
					      nodeid, ctx->cluster, key);
		/* A node with the shorter list would fence the other on too few disks (R3). */
		if (!ctx->disks_are_agreed && (ctx->key ^ key) & RESERVE_KEY_DISKS)
			return disk_set_error(disk,
					      "{node %u} lists %u disks, but this node lists %u; all nodes need the same disk lines",
					      nodeid, reserve_key_nr_disks(key),
					      reserve_key_nr_disks(ctx->key));
		__set_bit(nodeid, ctx->peers);
		return 0;
	default:
		return 0;
	}
}

static int check_keys_relock(struct reserve_worker *worker)
{
	struct reserve_disk *disk = worker->path->disk;
	int err = reserve_read_keys_relock(worker);

	if (err)
		return disk_set_error_from_errno(disk, err);
	if (!disk->ctx->unfence || !disk->id)
		return -ESHUTDOWN;
	for (u32 i = 0; i < worker->keys->nr && !err; i++)
		err = disk_check_key_locked(disk, worker->keys->keys[i]);
	return err;
}

/* Fail if a member that joined earlier has no key, because reserving would block its writes. */
static int disk_check_older_member_keys_locked(struct reserve_disk *disk)
{
	struct reserve_ctx *ctx = disk->ctx;
	const struct vcs_member *m, *self;
	const struct vcs_view *view;
	int err = 0;

	view = vcs_cluster_view_get(ctx->unfence->cluster);
	self = vcs_view_member(view, reserve_key_nodeid(ctx->key));
	vcs_view_for_each(m, view)
		if (!err && m->joined_generation < self->joined_generation &&
		    (m->nodeid > RESERVE_NODEID_MAX || !test_bit(m->nodeid, ctx->peers)))
			err = disk_set_error(disk,
					     "{node %u} has no reservation key on any disk; run vcsctl check on that node",
					     m->nodeid);
	vcs_view_put(view);
	return err;
}

static void path_set_register_sent_locked(struct reserve_path *path, bool sent)
{
	struct reserve_disk *disk = path->disk;

	if (sent && !disk->nr_register_sent)
		disk->register_generation = reserve_view_generation_locked(disk->ctx);
	disk->nr_register_sent += sent - path->register_sent;
	path->register_sent = sent;
}

/* Send REGISTER for a path without a key. The node must be a member. */
static int register_relock(struct reserve_path *path)
{
	bool was_sent = path->register_sent;
	int err;

	path_set_register_sent_locked(path, true);
	err = reserve_command_relock(path, register_key, 0, path->disk->ctx->key);
	/* Only these errors prove that the command has had no effect. */
	if (err == RESERVE_CONFLICT || err == RESERVE_UNMAPPED || err == -EOPNOTSUPP)
		path_set_register_sent_locked(path, was_sent);
	return err;
}

/* Return a key that an earlier incarnation of this node left behind, or 0. */
static u64 find_stale_key(const struct reserve_worker *worker)
{
	const struct reserve_keys *keys = worker->keys;

	for (u32 i = 0; i < keys->nr; i++)
		if (reserve_key_classify(worker->path->disk->ctx->key, keys->keys[i]) ==
		    RESERVE_ORIGIN_STALE)
			return keys->keys[i];
	return 0;
}

/*
 * Register the local key on a path whose keys have just been read. If the path is registered
 * already, replace only a key of this node. Any other key belongs to a host that was cloned with
 * the same initiator name, and that would lose its access.
 */
static int register_first_path_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	u64 old, key = path->disk->ctx->key;
	int err = register_relock(path);

	for (u32 i = 0; i < worker->keys->nr && err == RESERVE_CONFLICT; i++) {
		old = worker->keys->keys[i];
		if (reserve_key_classify(key, old) != RESERVE_ORIGIN_PEER)
			err = reserve_command_relock(path, register_key, old, key);
	}
	if (err == RESERVE_CONFLICT)
		return disk_set_error(path->disk,
				      "another node has this host's iSCSI initiator name or NVMe host ID; make it unique");
	return err ? disk_set_error_from_errno(path->disk, err) : 0;
}

/* Preempt a key that no node can have. A disk that implements the command reports a conflict. */
static int test_abort_relock(struct reserve_path *path)
{
	u64 key = path->disk->ctx->key;
	int err = reserve_command_relock(path, preempt, key, key & ~RESERVE_KEY_CLUSTER);

	if (err == -EOPNOTSUPP)
		return disk_set_error(path->disk,
				      "the target does not support PREEMPT AND ABORT, so it cannot fence; use a power fence device");
	return err && err != RESERVE_CONFLICT ? disk_set_error_from_errno(path->disk, err) : 0;
}

/* Reserve the disk after REGISTER, unless another cluster has registered a key in the meantime. */
static int take_reservation_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	int err = check_keys_relock(worker) ?: test_abort_relock(path);
	u64 stale, key = path->disk->ctx->key, sent_ms = reserve_now_ms();

	if (err)
		return err;
	stale = find_stale_key(worker);
	err = reserve_command_relock(path, reserve, key, worker->keys);
	/* The other paths of earlier incarnations are still registered. */
	for (u32 attempts = 0; !err && stale; attempts++) {
		err = attempts == RESERVE_KEYS_MAX ? -ELOOP :
		      reserve_command_relock(path, preempt, key, stale) ?:
		      reserve_read_keys_relock(worker);
		stale = err ? 0 : find_stale_key(worker);
	}
	if (err)
		return disk_set_error_from_errno(path->disk, err);
	reserve_renew_lease_locked(path->disk, sent_ms);
	return 0;
}

static int unfence_disk_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	struct reserve_disk *disk = path->disk;
	int err;

	if (!disk->approved || disk->unfencing || !disk->ctx->unfence ||
	    reserve_detection_is_too_slow_locked(disk->ctx))
		return -ENODATA;
	/* If the disk has just been removed and added again, its old paths may still unregister. */
	if (disk->ctx->unfenced && atomic_read(&disk->ctx->nr_removed_paths))
		return disk_set_error(disk, "waiting for commands on a removed path to time out");
	/* All paths read the keys concurrently. The path that finishes first unfences the disk. */
	err = check_keys_relock(worker) ?: disk_check_older_member_keys_locked(disk);
	if (err || disk->unfencing || disk->unfenced)
		return err;
	/* Without quorum this node may have been fenced, so do not register (reserve.rst, R5). */
	if (!vcs_cluster_is_quorate(disk->ctx->unfence->cluster))
		return disk_set_error(disk, "waiting for quorum");
	disk->unfencing = true;
	err = register_first_path_relock(worker) ?: take_reservation_relock(worker);
	if (err) {
		reserve_command_relock(path, register_key, disk->ctx->key, 0);
		path->retry_at_ms = reserve_now_ms() + RETRY_REFUSED_MS;
	} else {
		disk->unfenced = true;
		path_set_register_sent_locked(path, false);
		reserve_path_set_state_locked(path, VCS_RESERVE_PATH_USABLE);
	}
	disk->unfencing = false;
	reserve_disk_wake_locked(disk);
	return err;
}

/* Return true if the key, which the path has had since key_seen_ns, is not from after a fence. */
static bool key_is_verified_locked(const struct reserve_path *path)
{
	const struct reserve_disk *disk = path->disk;

	if (!disk->nr_register_sent || disk->confirmed_ns >= path->key_seen_ns)
		return true;
	return disk->ctx->quorum_renewed_ms * NSEC_PER_MSEC > path->key_seen_ns &&
	       reserve_view_generation_locked(disk->ctx) == disk->register_generation;
}

static int path_set_unusable(struct reserve_path *path, const char *problem)
{
	path->problem = problem;
	reserve_path_set_state_locked(path, VCS_RESERVE_PATH_UNUSABLE);
	return -EAGAIN;
}

/* Take the path out of use if possible. An offline path cannot be opened, but is not in use. */
static void path_try_claim_relock(struct reserve_path *path)
{
	struct reserve_handle claim = path->claim;
	dev_t dev = path->handle.bdev->bd_dev;

	path->out_of_use = claim.bdev ||
			   reserve_call_unlocked(reserve_handle_open(&claim, dev, path)) != -EBUSY;
	path->claim = claim;
}

static int register_further_path_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	struct reserve_ctx *ctx = path->disk->ctx;
	u64 generation = reserve_view_generation_locked(ctx);
	int err = reserve_read_keys_relock(worker);

	if (err == -ENOKEY)
		return path_set_unusable(path, "it does not show this node's key");
	if (err)
		return path_set_unusable(path, "it does not respond");
	if (!ctx->unfence || !path->disk->id)
		return path_set_unusable(path, "this node is no longer a member");
	/* The keys show only that the node had not been fenced in the earlier view. */
	if (generation != reserve_view_generation_locked(ctx))
		return -EAGAIN;
	/* A late REGISTER does no harm on a disk to which this node does not write yet. */
	if (reserve_disk_may_be_written(path->disk) && reserve_path_shares_port_locked(path)) {
		path->retry_at_ms = reserve_now_ms() + RETRY_REFUSED_MS;
		return path_set_unusable(path,
					 "it may share its key with another path to the same port; rejoin to use it");
	}
	if (reserve_disk_may_be_written(path->disk) && !path->claim.bdev)
		return path_set_unusable(path, "it has no key yet");
	err = register_relock(path) ?:
	      reserve_command_relock(path, test_key, ctx->key, worker->keys);
	return err ? path_set_unusable(path, "its key could not be registered") : 0;
}

static int register_and_verify_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	struct reserve_handle claim;
	int err;

	path_try_claim_relock(path);
	if (!path->key_seen_ns) {
		/* Any error means "not registered": LIO does not always report a conflict. */
		err = reserve_command_relock(path, test_key, path->disk->ctx->key, worker->keys);
		err = err ? register_further_path_relock(worker) : 0;
		if (err)
			return err;
		path->key_seen_ns = ktime_get_boottime_ns();
		reserve_disk_probe_locked(path->disk);
	}
	if (!key_is_verified_locked(path)) {
		if (ktime_get_boottime_ns() - path->key_seen_ns > VERIFY_NS)
			path_set_unusable(path, "no other path or majority has verified its key");
		return -ENODATA;
	}
	claim = path->claim;
	path->claim.bdev = NULL;
	mutex_unlock(&reserve_lock);
	reserve_handle_close(&claim);
	mutex_lock(&reserve_lock);
	path->key_seen_ns = 0;
	path->problem = path->problem && path->out_of_use ?
			"vcs-pathd has not returned it to multipath yet" : NULL;
	path->out_of_use = false;
	path_set_register_sent_locked(path, false);
	reserve_path_set_state_locked(path, VCS_RESERVE_PATH_USABLE);
	return 0;
}

int reserve_register_step_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	int err;

	if (path->registering)
		return -ENODATA;
	path->registering = true;
	err = path->disk->unfenced ? register_and_verify_relock(worker) :
				     unfence_disk_relock(worker);
	path->registering = false;
	if (!path->disk->ctx->unfenced)
		reserve_report_status_locked(path->disk->ctx);
	return err;
}

static bool path_relies_on_claim(const struct reserve_path *path, const struct device *sdev)
{
	return disk_to_dev(path->handle.bdev->bd_disk)->parent == sdev &&
	       path->register_sent && reserve_disk_may_be_written(path->disk);
}

/* If the device were discovered again, multipath could use it before this module has claimed it. */
static void reboot_if_claim_is_lost(const struct device *sdev)
{
	static const char reason[] = "a path with an unverified key was deleted from ";
	const struct reserve_disk *disk;
	const struct reserve_path *path;
	const struct reserve_ctx *ctx;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node)
		reserve_for_each_disk(disk, ctx)
			list_for_each_entry(path, &disk->paths, node)
				if (path_relies_on_claim(path, sdev))
					reserve_reboot(ctx, reason, disk->name);
	mutex_unlock(&reserve_lock);
}

static void scsi_device_deleted(RESERVE_CLASS_INTERFACE_ARGS)
{
	reboot_if_claim_is_lost(dev->parent);
}

struct class_interface reserve_scsi_interface = {
	.remove_dev = scsi_device_deleted,
};
