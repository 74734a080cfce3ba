// SPDX-License-Identifier: GPL-2.0-only
/*
 * Registration of the local key. vcs-pathd unfences a disk through one path: the daemon checks the
 * existing keys, registers the local key, and takes the reservation. This file registers all other
 * paths.
 *
 * Any initiator may register, so a node that has just been fenced could regain access through a
 * late REGISTER on another path (reserve.rst, R5). So once the node is allowed to write to the
 * disk, each path is opened exclusively (path->claim) before the key is registered on that path.
 * The open fails if multipath is using the path, and otherwise keeps multipath from adding the
 * path. Before the node may write to the disk, paths are registered even if the exclusive open
 * fails.
 *
 * The path stays open exclusively until the key is verified, that is, until the new registration is
 * known to precede any fence of this node. Once the new path is registered, the module probes the
 * disk through another path that is already usable. A preempt removes a key from all paths
 * atomically. So if that other path is still registered, no fence has happened yet, and a later
 * fence will remove both registrations. If no usable path responds, a lease renewal by the majority
 * gives the same guarantee, provided that the view has not changed since a disk last confirmed the
 * key. A renewal in a later view gives no such guarantee, because a storage-fenced node can obtain
 * a new, quorate view by powering off the other nodes.
 *
 * Deleting a device ends the exclusive open, but the path stays registered on the disk. The node
 * therefore reboots if a device is deleted before its key has been verified.
 */
#include "path.h"
#include "register.h"

/*
 * Retry interval for a path that was not registered because another path has the same target port,
 * or because the array is full. The interval is long because each attempt loads the array and adds
 * messages to the kernel log.
 */
#define RETRY_REFUSED_MS	5000
/* A path whose key is still unverified after this time is reported as unusable. */
#define VERIFY_NS		NSEC_PER_SEC

static void path_set_register_sent_locked(struct reserve_path *path, bool sent)
{
	struct reserve_disk *disk = path->disk;

	if (sent && !disk->nr_register_sent)
		disk->register_generation = reserve_view_generation_locked(disk->ctx);
	disk->nr_register_sent += sent - path->register_sent;
	path->register_sent = sent;
}

int reserve_disk_begin_unfence_locked(struct reserve_path *path)
{
	/*
	 * If the disk was just removed and added again, its old paths may still be about to
	 * unregister the key, and would thereby undo the new registration.
	 */
	if (path->disk->ctx->unfenced && atomic_read(&path->disk->ctx->nr_removed_paths))
		return -EBUSY;
	path_set_register_sent_locked(path, true);
	return 0;
}

int reserve_disk_end_unfence_locked(struct reserve_path *path)
{
	if (!path->register_sent)
		return -EINVAL;
	path->disk->unfenced = true;
	path_set_register_sent_locked(path, false);
	reserve_path_set_state_locked(path, VCS_RESERVE_PATH_USABLE);
	reserve_disk_request_probe_locked(path->disk);
	return 0;
}

/*
 * Return true if @path is known to have been registered before any fence of this node. Any of the
 * following is sufficient:
 * - The disk has no unverified REGISTER.
 * - A probe has succeeded since the key was found on @path.
 * - A majority has renewed the lease since the key was found, and the view has not changed.
 */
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

/*
 * Report a path on which the key cannot be registered. If the array was full at the last REGISTER,
 * report that instead of @problem, whose remedy would only lead to the same refusal.
 */
static int path_set_unregistered(struct reserve_path *path, const char *problem)
{
	return path_set_unusable(path, path->no_room ? RESERVE_NO_ROOM_TEXT : problem);
}

/*
 * Try to open the path exclusively, so that multipath cannot use the path. Only -EBUSY means that
 * the path is in use. Other errors come from an offline path, which carries no I/O.
 */
static void path_try_open_exclusive_relock(struct reserve_path *path)
{
	struct reserve_handle claim = path->claim;
	dev_t dev = path->handle.bdev->bd_dev;

	path->out_of_use = claim.bdev ||
			   reserve_call_unlocked(reserve_bdev_open(&claim, dev, path)) != -EBUSY;
	path->claim = claim;
}

static int register_path_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	struct reserve_ctx *ctx = path->disk->ctx;
	u64 generation = reserve_view_generation_locked(ctx);
	int err = reserve_read_keys_reboot_if_fenced_relock(worker);
	bool was_sent;

	if (err == -ENOKEY)
		return path_set_unusable(path, "READ KEYS does not list this node's key");
	if (err)
		return path_set_unusable(path, "the disk does not respond on this path");
	if (!ctx->unfence || !path->disk->id)
		return path_set_unusable(path, "this node is no longer a member");
	/* If the view changed during READ KEYS, this node might have been fenced, so retry. */
	if (generation != reserve_view_generation_locked(ctx))
		return -EAGAIN;
	/*
	 * Keep a delayed REGISTER from undoing a fence: once this node may write to the disk,
	 * register only a path that has its own target port and is open exclusively.
	 */
	if (reserve_disk_writes_allowed(path->disk) && reserve_target_port_is_shared_locked(path)) {
		path->retry_at_ms = reserve_now_ms() + RETRY_REFUSED_MS;
		return path_set_unregistered(path,
					     "it might share its registration with another path to the same target port; rejoin to use it");
	}
	if (reserve_disk_writes_allowed(path->disk) && !path->claim.bdev)
		return path_set_unregistered(path, "the key is not registered on this path yet");
	was_sent = path->register_sent;
	path_set_register_sent_locked(path, true);
	err = reserve_command_relock(path, register_key, 0, ctx->key);
	path->no_room = err == RESERVE_NO_ROOM;
	if (path->no_room)
		path->retry_at_ms = reserve_now_ms() + RETRY_REFUSED_MS;
	/* Only these errors prove that the REGISTER had no effect. */
	if (err == RESERVE_CONFLICT || err == RESERVE_UNMAPPED || err == -EOPNOTSUPP ||
	    err == RESERVE_NO_ROOM)
		path_set_register_sent_locked(path, was_sent);
	err = err ?: reserve_command_relock(path, test_key, ctx->key, worker->keys);
	return err ? path_set_unregistered(path, "key registration failed") : 0;
}

static int register_and_verify_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;
	struct reserve_handle claim;
	int err;

	path_try_open_exclusive_relock(path);
	if (!path->key_seen_ns) {
		/*
		 * Check that the path still leads to the right disk. Finding the local key would be
		 * no proof, because the key is the same on all disks.
		 */
		err = !path->transport->test_identity ? 0 :
		      reserve_command_relock(path, test_identity, path->disk->name, worker->keys);
		if (err == RESERVE_UNMAPPED)
			return path_set_unusable(path,
						 "the LUN is unmapped or now maps to a different disk");
		if (err)
			return path_set_unusable(path, "the disk does not respond on this path");
		/*
		 * Treat any error as "not registered": the Linux SCSI target (LIO) does not always
		 * report a reservation conflict.
		 */
		err = reserve_command_relock(path, test_key, path->disk->ctx->key, worker->keys);
		err = err ? register_path_relock(worker) : 0;
		if (err)
			return err;
		path->key_seen_ns = ktime_get_boottime_ns();
		reserve_disk_request_probe_locked(path->disk);
	}
	if (!key_is_verified_locked(path)) {
		if (ktime_get_boottime_ns() - path->key_seen_ns > VERIFY_NS)
			path_set_unusable(path,
					  "registration not yet confirmed by another path or by a majority of nodes");
		return -ENODATA;
	}
	claim = path->claim;
	path->claim.bdev = NULL;
	mutex_unlock(&reserve_lock);
	reserve_bdev_close(&claim);
	mutex_lock(&reserve_lock);
	path->key_seen_ns = 0;
	path->problem = path->problem && path->out_of_use ?
			"waiting for vcs-pathd to add the path back to multipath" : NULL;
	path->out_of_use = false;
	path->no_room = false;
	path_set_register_sent_locked(path, false);
	reserve_path_set_state_locked(path, VCS_RESERVE_PATH_USABLE);
	return 0;
}

int reserve_try_register_key_relock(struct reserve_worker *worker)
{
	struct reserve_path *path = worker->path;

	/*
	 * Register the key only while no other worker of this path is queued or running. If another
	 * worker still had a preempt in flight, the new, unverified registration could let that
	 * preempt succeed.
	 */
	if (hweight_long(path->active_workers) > 1 || !path->disk->unfenced)
		return -ENODATA;
	return register_and_verify_relock(worker);
}

static bool sdev_is_path_with_unverified_key(const struct reserve_path *path,
					     const struct device *sdev)
{
	return disk_to_dev(path->handle.bdev->bd_disk)->parent == sdev &&
	       path->register_sent && reserve_disk_writes_allowed(path->disk);
}

/*
 * Reboot if a path is deleted while its key is unverified. The deletion ends the exclusive open,
 * but the path stays registered. If the device were discovered again, multipath could start writing
 * before this module reopens the device, even though this node might have been fenced.
 */
static void reboot_if_unverified_path_deleted(RESERVE_CLASS_INTERFACE_ARGS)
{
	static const char reason[] =
		"a path with an unverified reservation key was deleted from disk ";
	const struct reserve_disk *disk;
	const struct reserve_path *path;
	const struct reserve_ctx *ctx;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node)
		reserve_for_each_disk(disk, ctx)
			list_for_each_entry(path, &disk->paths, node)
				if (sdev_is_path_with_unverified_key(path, dev->parent))
					reserve_reboot(ctx, reason, disk->name);
	mutex_unlock(&reserve_lock);
}

struct class_interface reserve_scsi_interface = {
	.remove_dev = reboot_if_unverified_path_deleted,
};
