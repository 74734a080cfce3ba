// SPDX-License-Identifier: GPL-2.0-only
/*
 * Creation and teardown of reservation contexts.
 *
 * A context is created when the local node becomes a member, and is destroyed after a clean leave.
 * If the membership ends in a failure, the other nodes may still fence this node and rely on its
 * lease. The context then remains and keeps enforcing the lease until the node reboots or rejoins.
 * Each context holds a module reference.
 */
#include <linux/module.h>
#include <linux/slab.h>
#include <linux/sort.h>

#include "context.h"
#include "lease.h"
#include "path.h"
#include "worker.h"

#define TEARDOWN_TIMEOUT_MS	2000

static int disk_cmp_name(const void *a, const void *b)
{
	const struct reserve_disk *first = a, *second = b;

	return strcmp(first->name, second->name);
}

/* Parse the "+"-separated disk list in @names. Returns NULL on success, or an error message. */
static const char *ctx_parse_disks(struct reserve_ctx *ctx, const char *names)
{
	struct reserve_disk *disk;
	size_t len;

	reserve_for_each_disk(disk, ctx) {
		len = strcspn(names, "+");
		if (len >= sizeof(disk->name))
			return "a disk name is too long";
		memcpy(disk->name, names, len);
		names += len + 1;
	}
	sort(ctx->disks, ctx->nr_disks, sizeof(*disk), disk_cmp_name, NULL);
	reserve_for_each_disk(disk, ctx) {
		if (disk > ctx->disks && !disk_cmp_name(disk - 1, disk))
			return "a disk is listed twice";
		disk->ctx = ctx;
		INIT_LIST_HEAD(&disk->paths);
	}
	return NULL;
}

#define REASON_NO_DISKS \
	"no disks configured; add a \"disk =\" line for each shared disk (see reservations.rst)"
#define REASON_NO_REBOOT \
	"vcs_reserve must be allowed to reboot this node; join as root, without on_eviction=stop"

/* Allocate a context for the configured disks. On failure, returns NULL and sets @reason. */
static struct reserve_ctx *ctx_alloc(const struct vcs_unfence *unfence, const char **reason)
{
	struct reserve_ctx *ctx;
	u32 nr = 1;

	for (const char *c = unfence->disks; c && *c; c++)
		nr += *c == '+';
	if (!unfence->disks)
		*reason = REASON_NO_DISKS;
	else if (nr > RESERVE_DISKS_MAX)
		*reason = "more than " __stringify(RESERVE_DISKS_MAX) " disks are configured";
	else if (vcs_cluster_local_nodeid(unfence->cluster) > RESERVE_NODEID_MAX)
		*reason = "node IDs above 65535 do not fit into a reservation key";
	else if (!unfence->may_reboot)
		*reason = REASON_NO_REBOOT;
	if (*reason)
		return NULL;
	ctx = kvzalloc(struct_size(ctx, disks, nr), GFP_KERNEL);
	if (ctx)
		ctx->nr_disks = nr;
	*reason = ctx ? ctx_parse_disks(ctx, unfence->disks) :
			"out of memory; leave the cluster and join again";
	if (!*reason)
		return ctx;
	kvfree(ctx);
	return NULL;
}

/* Unlink the context and remove its paths. The caller must drop the list's reference. */
static void ctx_kill_locked(struct reserve_ctx *ctx, enum reserve_ctx_state state)
{
	struct reserve_path *path, *next;
	struct reserve_disk *disk;

	ctx->state = state;
	list_del(&ctx->node);
	reserve_for_each_disk(disk, ctx)
		list_for_each_entry_safe(path, next, &disk->paths, node)
			reserve_path_remove_locked(path);
	reserve_notify_locked();
}

/* On rejoin, tear down the previous incarnation's context. Returns that context, or NULL. */
static struct reserve_ctx *ctx_kill_previous_locked(const char *cluster)
{
	struct reserve_ctx *ctx;

	list_for_each_entry(ctx, &reserve_contexts, node) {
		if (strcmp(ctx->cluster, cluster))
			continue;
		ctx_kill_locked(ctx, RESERVE_CTX_DYING);
		return ctx;
	}
	return NULL;
}

static u64 ctx_make_key(const struct reserve_ctx *ctx, struct vcs_cluster *cluster)
{
	struct vcs_join_info info;
	const struct reserve_key_fields fields = {
		.cluster = ctx->cluster,
		.machine_id = info.machine_id,
		.machine_id_len = sizeof(info.machine_id),
		.incarnation = vcs_cluster_incarnation(cluster),
		.nodeid = vcs_cluster_local_nodeid(cluster),
		.nr_disks = ctx->nr_disks,
	};

	vcs_cluster_join_info(cluster, &info);
	return reserve_key_make(&fields);
}

void reserve_unfence(struct vcs_unfence *unfence)
{
	struct reserve_ctx *ctx, *previous;
	static u64 last_disk_id;	/* protected by reserve_lock */
	const char *reason = NULL;
	struct reserve_disk *disk;

	ctx = ctx_alloc(unfence, &reason);
	if (!ctx) {
		vcs_unfence_report(unfence, VCS_UNFENCE_PENDING, reason);
		return;
	}
	__module_get(THIS_MODULE);
	kref_init(&ctx->ref);
	strscpy(ctx->cluster, vcs_cluster_name(unfence->cluster), sizeof(ctx->cluster));
	ctx->unfence = unfence;
	ctx->key = ctx_make_key(ctx, unfence->cluster);
	/* A lease that may be too short for the provider would reboot healthy nodes. */
	ctx->key_is_final = !unfence->detection_ms;
	strscpy(ctx->no_watchdog, "the provider does not report its failure detection time",
		sizeof(ctx->no_watchdog));
	ctx->created_ms = reserve_now_ms();
	unfence->data = ctx;

	mutex_lock(&reserve_lock);
	previous = ctx_kill_previous_locked(ctx->cluster);
	reserve_for_each_disk(disk, ctx)
		disk->id = ++last_disk_id;
	list_add_tail(&ctx->node, &reserve_contexts);
	reserve_notify_locked();
	reserve_lease_schedule();
	mutex_unlock(&reserve_lock);
	if (previous)
		reserve_ctx_put(previous);
}

void reserve_unfence_end(struct vcs_unfence *unfence, enum vcs_unfence_end how)
{
	struct reserve_ctx *ctx = unfence->data;
	DECLARE_COMPLETION_ONSTACK(freed);
	bool keep_lease;

	if (!ctx)
		return;
	mutex_lock(&reserve_lock);
	ctx->unfence = NULL;
	ctx->state = RESERVE_CTX_LEASE_ONLY;
	/* A node that was never unfenced has not joined any group, so it needs no lease. */
	keep_lease = how == VCS_UNFENCE_END_FAILED && ctx->unfenced;
	if (!keep_lease) {
		ctx->freed = &freed;
		ctx_kill_locked(ctx, how == VCS_UNFENCE_END_LEFT ? RESERVE_CTX_UNREGISTERING :
								   RESERVE_CTX_DYING);
	}
	mutex_unlock(&reserve_lock);
	if (keep_lease) {
		vcs_log(unfence->cluster, VCS_LOG_LEAVE, 0, 0,
			"the other nodes may still fence this node until it rejoins; if they do, this node will reboot");
		return;
	}
	reserve_ctx_put(ctx);

	/* Do not wait long for the context to be freed: a dead path can pin it for minutes. */
	wait_for_completion_timeout(&freed, msecs_to_jiffies(TEARDOWN_TIMEOUT_MS));
	mutex_lock(&reserve_lock);
	if (!completion_done(&freed))
		ctx->freed = NULL;
	mutex_unlock(&reserve_lock);
}
