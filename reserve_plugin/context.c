// SPDX-License-Identifier: GPL-2.0-only
/*
 * Creation and teardown of reservation contexts.
 *
 * A context is created when the local node becomes a member, and is destroyed after a clean leave.
 * If the membership ends in a failure, the other nodes may still fence this node and rely on this
 * node's lease. The context then remains and keeps enforcing the lease until the node reboots or
 * rejoins. Each context holds a module reference.
 */
#include <linux/bitfield.h>
#include <linux/module.h>
#include <linux/slab.h>
#include <linux/wait_bit.h>
#include <vcs_fnv.h>

#include "context.h"
#include "lease.h"
#include "path.h"
#include "worker.h"

#define TEARDOWN_TIMEOUT_MS	2000

static_assert(sizeof_field(struct reserve_disk, name) > VCS_DISK_NAME_MAX);

#define REFUSAL_NO_DISKS \
	"no disks configured; add a \"disk =\" line for each shared disk (see reservations.rst)"
#define REFUSAL_NO_REBOOT \
	"vcs_reserve needs permission to reboot this node; join as root, without on_eviction=stop"

static const char *unfence_refusal_reason(const struct vcs_unfence *unfence)
{
	if (!unfence->disks)
		return REFUSAL_NO_DISKS;
	if (vcs_cluster_local_nodeid(unfence->cluster) > FIELD_MAX(VCS_RESERVE_KEY_NODEID))
		return "node IDs above 65535 do not fit into a reservation key";
	if (!unfence->may_reboot)
		return REFUSAL_NO_REBOOT;
	return NULL;
}

static void disk_remove_locked(struct reserve_disk *disk, bool unregister)
{
	struct reserve_path *path, *next;

	disk->id = 0;
	disk->unregister = unregister;
	list_for_each_entry_safe(path, next, &disk->paths, node)
		reserve_path_remove_locked(path);
}

/*
 * Find the disk @name, or add it. Returns NULL if ctx->disks is full. A removed path still points
 * to its disk until the path is freed, so reuse the slot of a removed disk only after all removed
 * paths have been freed.
 */
static struct reserve_disk *ctx_find_or_add_disk_locked(struct reserve_ctx *ctx, const char *name)
{
	static u64 last_id;	/* protected by reserve_lock */
	struct reserve_disk *disk;

	reserve_for_each_disk(disk, ctx)
		if (!strcmp(disk->name, name))
			return disk;
	for (disk = ctx->disks; disk < ctx->disks + VCS_DISKS_MAX; disk++) {
		if (disk->id || (disk->ctx && atomic_read(&ctx->nr_removed_paths)))
			continue;
		*disk = (struct reserve_disk){ .ctx = ctx, .id = ++last_id };
		strscpy(disk->name, name, sizeof(disk->name));
		INIT_LIST_HEAD(&disk->paths);
		return disk;
	}
	return NULL;
}

static void ctx_update_disks_locked(struct reserve_ctx *ctx)
{
	struct reserve_disk *disk;
	struct vcs_disk listed;

	ctx->disks_are_agreed = ctx->unfence->disks_are_agreed;
	/*
	 * Restart the lease, because the new disk list might omit the disk whose probe started the
	 * lease. A restart is safe only before unfencing completes, while the node cannot have
	 * joined any group.
	 */
	if (!ctx->unfenced)
		ctx->disk_renewed_ms = 0;
	reserve_for_each_disk(disk, ctx)
		if (!vcs_disk_list_find(ctx->unfence->disks, disk->name, &listed))
			disk_remove_locked(disk, true);
	vcs_for_each_disk(&listed, ctx->unfence->disks) {
		disk = ctx_find_or_add_disk_locked(ctx, listed.name);
		if (disk)
			disk->state = listed.state;
	}
	reserve_notify_userspace_locked();
}

void reserve_update_disks(struct vcs_unfence *unfence)
{
	mutex_lock(&reserve_lock);
	if (unfence->data)
		ctx_update_disks_locked(unfence->data);
	mutex_unlock(&reserve_lock);
}

/*
 * Unlink the context and remove its disks. The caller must drop the list's reference.
 * @unregister: if true, also remove this node's key from the disks
 */
static void reserve_ctx_unlink_locked(struct reserve_ctx *ctx, bool unregister)
{
	struct reserve_disk *disk;

	list_del(&ctx->node);
	reserve_for_each_disk(disk, ctx)
		disk_remove_locked(disk, unregister);
	reserve_notify_userspace_locked();
}

static u32 fold_hash(const void *data, size_t len)
{
	u32 hash = fnv1a_32(FNV32_BASIS, data, len);

	return hash ^ hash >> 16;
}

/*
 * Build the local reservation key. The flag VCS_RESERVE_KEY_LEASE is set in the key later, if
 * vcs-watchdogd reports a working watchdog.
 */
static u64 make_reservation_key(const struct vcs_unfence *unfence)
{
	const char *name = vcs_cluster_name(unfence->cluster);
	u16 cluster = fold_hash(name, strlen(name));
	struct vcs_join_info info;
	struct vcs_disk disk;
	u32 nr_disks = 0;

	vcs_for_each_disk(&disk, unfence->disks)
		nr_disks += vcs_disk_state_needs_fencing(disk.state);
	vcs_cluster_join_info(unfence->cluster, &info);
	return FIELD_PREP(VCS_RESERVE_KEY_CLUSTER, cluster ?: 1) |
	       FIELD_PREP(VCS_RESERVE_KEY_NODEID, vcs_cluster_local_nodeid(unfence->cluster)) |
	       FIELD_PREP(VCS_RESERVE_KEY_DISKS, nr_disks) |
	       FIELD_PREP(VCS_RESERVE_KEY_MACHINE, fold_hash(info.machine_id, VCS_MACHINE_ID_LEN)) |
	       FIELD_PREP(VCS_RESERVE_KEY_INCARNATION, vcs_cluster_incarnation(unfence->cluster));
}

void reserve_unfence(struct vcs_unfence *unfence)
{
	const char *refusal = unfence_refusal_reason(unfence);
	struct reserve_ctx *ctx, *previous, *next;

	ctx = refusal ? NULL : kvzalloc(sizeof(*ctx), GFP_KERNEL);
	if (!ctx) {
		vcs_unfence_report(unfence, VCS_UNFENCE_PENDING,
				   refusal ?: "out of memory; leave the cluster and join again");
		return;
	}
	__module_get(THIS_MODULE);
	kref_init(&ctx->ref);
	strscpy(ctx->cluster, vcs_cluster_name(unfence->cluster), sizeof(ctx->cluster));
	ctx->unfence = unfence;
	ctx->key = make_reservation_key(unfence);
	/*
	 * If the provider does not report its failure detection time, the lease might be too short
	 * for that provider, and healthy nodes would reboot. In that case, do not use a lease:
	 * finalize the key without the lease flag.
	 */
	ctx->key_is_final = !unfence->detection_ms;
	strscpy(ctx->no_watchdog, "the provider does not report its failure detection time",
		sizeof(ctx->no_watchdog));
	ctx->created_ms = reserve_now_ms();
	unfence->data = ctx;

	mutex_lock(&reserve_lock);
	list_for_each_entry_safe(previous, next, &reserve_contexts, node) {
		if (strcmp(previous->cluster, ctx->cluster))
			continue;
		reserve_ctx_unlink_locked(previous, false);
		reserve_ctx_put(previous);
	}
	list_add_tail(&ctx->node, &reserve_contexts);
	ctx_update_disks_locked(ctx);
	queue_delayed_work(reserve_timer_wq, &reserve_lease_work, 0);
	mutex_unlock(&reserve_lock);
}

void reserve_unfence_end(struct vcs_unfence *unfence, enum vcs_unfence_end how)
{
	struct reserve_ctx *ctx = unfence->data;
	bool keep_lease;

	if (!ctx)
		return;
	mutex_lock(&reserve_lock);
	ctx->unfence = NULL;
	/* A node that was never unfenced has not joined any group, so it needs no lease. */
	keep_lease = how == VCS_UNFENCE_END_FAILED && ctx->unfenced;
	if (!keep_lease)
		reserve_ctx_unlink_locked(ctx, how == VCS_UNFENCE_END_LEFT);
	mutex_unlock(&reserve_lock);
	if (keep_lease) {
		vcs_log(unfence->cluster, VCS_LOG_LEAVE, 0, 0,
			"the lease is still enforced: this node will reboot if it is fenced before it rejoins");
		return;
	}
	/*
	 * Wait only briefly for the local key to be unregistered on all paths: on a dead path, the
	 * command can take minutes.
	 */
	wait_var_event_timeout(&ctx->nr_removed_paths, !atomic_read(&ctx->nr_removed_paths),
			       msecs_to_jiffies(TEARDOWN_TIMEOUT_MS));
	reserve_ctx_put(ctx);
}
