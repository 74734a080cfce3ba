// SPDX-License-Identifier: GPL-2.0-only
/*
 * Decides when unfencing of this node is complete. Also reports to the core what is delaying
 * unfencing, or why fencing is degraded. "vcsctl status" and "vcsctl check" show these reports.
 */
#include "lease.h"
#include "path.h"
#include "status.h"

/* Delay before problems are reported. Unfencing normally completes within this time. */
#define REPORT_DELAY_MS	1000

#define path_name(path)	((path)->handle.bdev->bd_disk->disk_name)

/*
 * Return true if @path keeps the node from being unfenced. Either multipath is using the path
 * although the key is not registered there, so I/O on the path would fail, or the path has an
 * unverified REGISTER that could restore this node's access after a fence (reserve.rst, R5).
 */
static bool path_prevents_unfence_locked(const struct reserve_path *path)
{
	if (reserve_path_is_usable(path))
		return false;
	if (path->register_sent)
		return !path->claim.bdev || reserve_target_port_is_shared_locked(path);
	return !path->out_of_use;
}

/* If @disk keeps the node from being unfenced, fill in @text and return true. */
static bool disk_prevents_unfence_locked(const struct reserve_disk *disk, char *text, size_t size)
{
	const struct reserve_path *path;

	if (!disk->unfenced)
		return scnprintf(text, size, "%s: %s", disk->name, *disk->problem ? disk->problem :
				 "waiting for vcs-pathd to register the key; see systemctl status vcs-pathd");
	list_for_each_entry(path, &disk->paths, node) {
		if (!path_prevents_unfence_locked(path))
			continue;
		if (path->no_room)
			return scnprintf(text, size, "%s: path %s: " RESERVE_NO_ROOM_TEXT,
					 disk->name, path_name(path));
		if (path->state == VCS_RESERVE_PATH_UNUSABLE && !path->out_of_use)
			return scnprintf(text, size,
					 "%s: path %s is in use without a key; see journalctl -u vcs-pathd",
					 disk->name, path_name(path));
		if (!reserve_disk_writes_allowed(disk))
			return scnprintf(text, size, "%s: path %s does not respond", disk->name,
					 path_name(path));
	}
	return false;
}

bool reserve_disk_is_registered_locked(const struct reserve_disk *disk)
{
	const struct reserve_path *path;

	list_for_each_entry(path, &disk->paths, node)
		if (path_prevents_unfence_locked(path))
			return false;
	return reserve_disk_has_usable_path_locked(disk);
}

/* If this node cannot be reported as unfenced, store the reason in @text and return true. */
static bool ctx_unfence_is_pending_locked(const struct reserve_ctx *ctx, char *text, size_t size)
{
	const struct reserve_disk *disk;

	if (!ctx->key_is_final)
		return scnprintf(text, size, "waiting for vcs-watchdogd; check that it is running");
	reserve_for_each_disk(disk, ctx)
		if (reserve_disk_is_used_for_fencing(disk) &&
		    disk_prevents_unfence_locked(disk, text, size))
			return true;
	return !ctx->unfenced &&
	       (!ctx->disk_renewed_ms ||
		reserve_now_ms() - ctx->disk_renewed_ms > RESERVE_FRESH_MS) &&
	       scnprintf(text, size,
			 "waiting for an active disk to confirm that this node's key is registered");
}

/* Describe the most serious problem of an unfenced node in @text, and return the unfence state. */
static enum vcs_unfence_state ctx_format_worst_problem_locked(const struct reserve_ctx *ctx,
							      char *text, size_t size)
{
	const struct reserve_disk *disk;
	const struct reserve_path *path;
	char reason[VCS_TEXT_MAX + 1];

	disk = reserve_find_unresponsive_disk_locked(ctx, RESERVE_FRESH_MS);
	if (disk) {
		scnprintf(text, size,
			  "; but %s does not respond on an active path, so this node cannot fence other nodes",
			  disk->name);
		return VCS_UNFENCE_NO_STORAGE;
	}
	reserve_for_each_disk(disk, ctx) {
		if (disk_prevents_unfence_locked(disk, reason, sizeof(reason))) {
			scnprintf(text, size, "; but %s", reason);
			return VCS_UNFENCE_DEGRADED;
		}
		list_for_each_entry(path, &disk->paths, node) {
			if (!path->problem)
				continue;
			scnprintf(text, size, "; but path %s is not used: %s", path_name(path),
				  path->problem);
			return VCS_UNFENCE_DEGRADED;
		}
	}
	reserve_for_each_disk(disk, ctx) {
		if (!*disk->problem)
			continue;
		scnprintf(text, size, "; but %s", disk->problem);
		return VCS_UNFENCE_DEGRADED;
	}
	if (ctx->key & VCS_RESERVE_KEY_LEASE)
		return VCS_UNFENCE_COMPLETE;
	scnprintf(text, size, "; but without a watchdog this node may keep running if fenced: %s",
		  ctx->no_watchdog);
	return VCS_UNFENCE_DEGRADED;
}

static void ctx_report_unfenced_locked(struct reserve_ctx *ctx)
{
	const struct reserve_disk *disk;
	const struct reserve_path *path;
	enum vcs_unfence_state state;
	char text[VCS_TEXT_MAX + 1];
	u32 nr_disks = 0, nr_paths = 0;
	int len;

	reserve_for_each_disk(disk, ctx) {
		nr_disks += disk->unfenced;
		list_for_each_entry(path, &disk->paths, node)
			nr_paths += reserve_path_is_usable(path);
	}
	len = scnprintf(text, sizeof(text), "key %#llx on %u disk%s through %u path%s", ctx->key,
			nr_disks, nr_disks == 1 ? "" : "s", nr_paths, nr_paths == 1 ? "" : "s");
	state = ctx_format_worst_problem_locked(ctx, text + len, sizeof(text) - len);
	vcs_unfence_report(ctx->unfence, state, text);
}

void reserve_update_unfence_state_locked(struct reserve_ctx *ctx)
{
	char text[VCS_TEXT_MAX + 1];

	if (!ctx->unfence)
		return;
	if (!ctx_unfence_is_pending_locked(ctx, text, sizeof(text))) {
		ctx->unfenced = true;
		ctx_report_unfenced_locked(ctx);
	} else if (reserve_now_ms() - ctx->created_ms > REPORT_DELAY_MS) {
		vcs_unfence_report(ctx->unfence, VCS_UNFENCE_PENDING, text);
	}
}
