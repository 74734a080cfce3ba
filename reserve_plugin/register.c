// SPDX-License-Identifier: GPL-2.0-only
/*
 * Registration of the local key, and reporting of the unfence state to the core.
 *
 * The first path to a disk unfences the disk: it checks the existing keys, registers the local key
 * and takes the reservation.
 *
 * Any initiator may register, so a node that has just been fenced could regain access through an
 * additional path (reserve.rst, R5). I/O on a new path is therefore blocked until its key has been
 * verified. Once the new path is known to be registered, an already verified path probes the disk.
 * A preempt removes a key from all paths atomically. So if the verified path is still registered,
 * no fence has happened yet, and a later fence will remove both registrations. If no verified path
 * responds, a lease renewal by the majority gives the same guarantee.
 *
 * A path can be removed while its key is unverified. If it were discovered again, it would be
 * registered but not blocked. New devices for that disk are therefore delayed until verification
 * has completed.
 */
#define pr_fmt(fmt) KBUILD_MODNAME ": " fmt

#include <linux/delay.h>

#include "compat.h"
#include "lease.h"
#include "path.h"
#include "register.h"

#define VERIFY_POLL_MS	20
/* Delay before problems are reported. Unfencing normally completes within this time. */
#define REPORT_DELAY_MS	1000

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
		__set_bit(nodeid, ctx->peers);
		return 0;
	default:
		return 0;
	}
}

static int path_check_keys_relock(struct reserve_path *path)
{
	int err = reserve_path_read_keys_relock(path);
	u32 i;

	if (err)
		return disk_set_error_from_errno(path->disk, err);
	if (path->disk->ctx->state != RESERVE_CTX_MEMBER)
		return -ESHUTDOWN;
	for (i = 0; i < path->keys->nr && !err; i++)
		err = disk_check_key_locked(path->disk, path->keys->keys[i]);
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

/*
 * Preempt one key that an earlier incarnation of this node left behind, possibly under another
 * initiator name. Returns -EAGAIN if a key was removed, 0 if no stale key is left, or an error.
 */
static int path_preempt_stale_key_relock(struct reserve_path *path)
{
	u64 key;
	u32 i;

	for (i = 0; i < path->keys->nr; i++) {
		key = path->keys->keys[i];
		if (reserve_key_classify(path->disk->ctx->key, key) != RESERVE_ORIGIN_STALE)
			continue;
		return reserve_path_preempt_relock(path, key) ?: -EAGAIN;
	}
	return 0;
}

/* Reserve the disk after REGISTER, unless another cluster has registered a key in the meantime. */
static int path_take_reservation_relock(struct reserve_path *path)
{
	int err = path_check_keys_relock(path), attempts = 0;

	if (err)
		return err;
	err = reserve_path_reserve_relock(path);
	if (err)
		return disk_set_error_from_errno(path->disk, err);
	while ((err = path_preempt_stale_key_relock(path)) == -EAGAIN &&
	       attempts++ < RESERVE_KEYS_MAX) {
		err = path_check_keys_relock(path);
		if (err)
			return err;
	}
	return err ? disk_set_error_from_errno(path->disk, err) : 0;
}

static int path_unfence_disk_relock(struct reserve_path *path)
{
	struct reserve_disk *disk = path->disk;
	u64 start_ms = reserve_now_ms();
	int err;

	/* All paths read the keys concurrently. The path that finishes first unfences the disk. */
	err = path_check_keys_relock(path) ?: disk_check_older_member_keys_locked(disk);
	if (err || disk->unfencing || disk->unfenced)
		return err;
	/* Without quorum this node may have been fenced, so do not register (reserve.rst, R5). */
	if (!vcs_cluster_is_quorate(disk->ctx->unfence->cluster))
		return disk_set_error(disk, "waiting for quorum");
	disk->unfencing = true;
	err = reserve_path_register_ignore_relock(path);
	err = err ? disk_set_error_from_errno(disk, err) : path_take_reservation_relock(path);
	if (err)
		reserve_path_register_relock(path, disk->ctx->key, 0);
	disk->unfencing = false;
	disk->unfenced = !err;
	path->key_verified = !err;
	if (!err)
		disk->ctx->disk_renewed_ms = max(disk->ctx->disk_renewed_ms, start_ms);
	reserve_disk_wake_locked(disk);
	return err;
}

bool reserve_key_is_unverified_locked(const struct reserve_path *path)
{
	if (!path->key_seen_ns)
		return path->register_sent;
	return path->disk->confirmed_ns < path->key_seen_ns &&
	       path->disk->ctx->quorum_renewed_ms * NSEC_PER_MSEC <= path->key_seen_ns;
}

void reserve_start_key_verify_locked(struct reserve_path *path)
{
	if (path->key_seen_ns)
		return;
	path->key_seen_ns = ktime_get_boottime_ns();
	reserve_disk_probe_locked(path->disk);
}

static bool unverified_path_was_removed(const char *name)
{
	struct reserve_ctx *ctx;
	struct reserve_disk *disk;
	struct reserve_path *path;
	bool removed = false;

	mutex_lock(&reserve_lock);
	list_for_each_entry(ctx, &reserve_contexts, node)
		reserve_for_each_disk(disk, ctx)
			list_for_each_entry(path, &disk->paths, node)
				removed |= reserve_key_is_unverified_locked(path) &&
					   !strcmp(disk->name, name) &&
					   path->transport->link_state(path->device) ==
						   RESERVE_LINK_GONE;
	mutex_unlock(&reserve_lock);
	return removed;
}

void reserve_wait_for_removed_paths(const char *name)
{
	if (!unverified_path_was_removed(name))
		return;
	pr_warn("new path to %s is waiting for another path or quorum to confirm that this node was not fenced\n",
		name);
	while (unverified_path_was_removed(name))
		msleep(VERIFY_POLL_MS);
}

static int path_drain_and_register_relock(struct reserve_path *path)
{
	int err = reserve_path_read_keys_relock(path);
	bool was_sent = path->register_sent;

	if (err || !path->transport->block_io)
		return err ?: -EAGAIN;
	mutex_unlock(&reserve_lock);
	path->transport->drain(path->device);
	mutex_lock(&reserve_lock);
	path->register_sent = true;
	err = reserve_path_register_relock(path, 0, path->disk->ctx->key);
	/* Only these two errors prove that REGISTER has had no effect. */
	if (err == RESERVE_CONFLICT || err == -EOPNOTSUPP)
		path->register_sent = was_sent;
	return err ?: reserve_path_reserve_relock(path);
}

/*
 * Unblock a failing path for a moment, so that processes do not hang on their queued I/O. This is
 * safe because the target rejects that I/O. Block the path again afterwards, because it may start
 * working at any time.
 */
static void path_unblock_briefly_relock(struct reserve_path *path)
{
	reserve_path_block_io_locked(path, false);
	mutex_unlock(&reserve_lock);
	fsleep(USEC_PER_MSEC);
	mutex_lock(&reserve_lock);
	reserve_path_block_io_locked(path, true);
}

static int path_register_and_verify_relock(struct reserve_path *path)
{
	int err = 0;

	/* Block I/O immediately, because writes through an unregistered path would fail. */
	reserve_path_block_io_locked(path, true);
	/*
	 * Test with RESERVE whether the path is registered. Treat any error as "not registered",
	 * because LIO fails RESERVE on a new session even though it accepts writes on that session.
	 */
	if (!path->key_seen_ns && reserve_path_reserve_relock(path))
		err = path_drain_and_register_relock(path);
	if (err) {
		path->register_failed = true;
		if (!path->register_sent)
			path_unblock_briefly_relock(path);
		return err;
	}
	reserve_start_key_verify_locked(path);
	if (reserve_key_is_unverified_locked(path))
		return -ENODATA;
	path->key_verified = true;
	reserve_path_block_io_locked(path, false);
	return 0;
}

static enum vcs_unfence_state ctx_format_status_locked(const struct reserve_ctx *ctx, char *text,
						       size_t size)
{
	const struct reserve_path *path, *unverified = NULL;
	const struct reserve_disk *disk;
	u32 nr_paths = 0;
	int len;

	reserve_for_each_disk(disk, ctx) {
		list_for_each_entry(path, &disk->paths, node) {
			nr_paths += path->key_verified;
			unverified = path->key_verified ? unverified : path;
		}
	}
	len = scnprintf(text, size, "key %#llx on %u disk%s through %u path%s", ctx->key,
			ctx->nr_disks, ctx->nr_disks == 1 ? "" : "s",
			nr_paths, nr_paths == 1 ? "" : "s");
	disk = reserve_find_unresponsive_disk_locked(ctx, RESERVE_FRESH_MS);
	if (disk)
		snprintf(text + len, size - len,
			 "; but %s does not respond, so this node cannot fence other nodes",
			 disk->name);
	else if (unverified)
		snprintf(text + len, size - len, "; but path %s to %s is not registered yet",
			 unverified->transport->name(unverified->device), unverified->disk->name);
	else if (!(ctx->key & RESERVE_KEY_LEASE))
		snprintf(text + len, size - len,
			 "; but without a watchdog this node can only be storage-fenced, not powered off");
	else
		return VCS_UNFENCE_COMPLETE;
	return disk ? VCS_UNFENCE_NO_STORAGE : VCS_UNFENCE_DEGRADED;
}

/* Return the first disk that is not unfenced or has a working but unverified path, or NULL. */
static const struct reserve_disk *ctx_first_pending_disk_locked(const struct reserve_ctx *ctx)
{
	const struct reserve_disk *disk;
	const struct reserve_path *path;

	reserve_for_each_disk(disk, ctx) {
		if (!disk->unfenced)
			return disk;
		list_for_each_entry(path, &disk->paths, node)
			if (!path->key_verified && !path->register_failed &&
			    path->transport->link_state(path->device) == RESERVE_LINK_UP)
				return disk;
	}
	return NULL;
}

void reserve_report_if_unfenced_locked(struct reserve_ctx *ctx)
{
	char text[VCS_TEXT_MAX + 1];

	if (ctx->unfenced || !ctx->unfence || ctx->scanning || ctx_first_pending_disk_locked(ctx) ||
	    reserve_now_ms() - ctx->disk_renewed_ms > RESERVE_FRESH_MS)
		return;
	ctx->unfenced = true;
	vcs_unfence_report(ctx->unfence, ctx_format_status_locked(ctx, text, sizeof(text)), text);
}

static const char *disk_error_text_locked(const struct reserve_disk *disk)
{
	if (reserve_disk_is_nvme(disk) && !RESERVE_HAS_NVME)
		return "NVMe reservations require Linux 6.9 or later";
	if (list_empty(&disk->paths))
		return "disk not found on this host; check the login to the storage target";
	if (disk->unfenced)
		return "one of the paths does not respond";
	return *disk->error_text ? disk->error_text : "the disk does not respond";
}

void reserve_report_status_locked(struct reserve_ctx *ctx)
{
	enum vcs_unfence_state state = VCS_UNFENCE_PENDING;
	const struct reserve_disk *disk;
	char text[VCS_TEXT_MAX + 1];

	if (!ctx->unfence)
		return;
	reserve_report_if_unfenced_locked(ctx);
	disk = ctx_first_pending_disk_locked(ctx);
	if (ctx->unfenced)
		state = ctx_format_status_locked(ctx, text, sizeof(text));
	else if (disk && reserve_now_ms() - ctx->created_ms > REPORT_DELAY_MS)
		scnprintf(text, sizeof(text), "%s: %s", disk->name, disk_error_text_locked(disk));
	else
		return;
	vcs_unfence_report(ctx->unfence, state, text);
}

int reserve_register_step_relock(struct reserve_path *path)
{
	const char *unsupported = path->transport->check_support(path->device);
	struct reserve_disk *disk = path->disk;
	int err;

	if (unsupported)
		return disk_set_error(disk, "%s", unsupported);
	if (!disk->unfenced && (disk->unfencing || disk->ctx->state != RESERVE_CTX_MEMBER))
		return -ENODATA;
	err = disk->unfenced ? path_register_and_verify_relock(path) :
			       path_unfence_disk_relock(path);
	reserve_report_if_unfenced_locked(disk->ctx);
	return err;
}
