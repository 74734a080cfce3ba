// SPDX-License-Identifier: GPL-2.0-only
/*
 * A guard begins when its node has become a member. After a clean leave it ends. After any other
 * end the others may yet fence the node, and call it off: so the guard stays and keeps the lease,
 * until the machine restarts or the node is a member again. It holds the module meanwhile.
 */
#include <linux/module.h>
#include <linux/slab.h>
#include <linux/sort.h>

#include "context.h"
#include "lease.h"
#include "path.h"
#include "worker.h"

#define DISARM_MS	2000

static int by_name(const void *a, const void *b)
{
	const struct reserve_disk *first = a, *second = b;

	return strcmp(first->name, second->name);
}

/* NULL, or what is wrong with @names. */
static const char *name_disks(struct reserve_guard *guard, const char *names)
{
	struct reserve_disk *disk;
	size_t len;

	reserve_for_each_disk(disk, guard) {
		len = strcspn(names, "+");
		if (len > RESERVE_NAME_MAX)
			return "the name of a disk is too long";
		memcpy(disk->name, names, len);
		names += len + 1;
	}
	sort(guard->disks, guard->nr_disks, sizeof(*disk), by_name, NULL);
	reserve_for_each_disk(disk, guard) {
		if (disk > guard->disks && !by_name(disk - 1, disk))
			return "a disk is named twice";
		disk->guard = guard;
		INIT_LIST_HEAD(&disk->paths);
	}
	return NULL;
}

/* NULL, and @why. */
static struct reserve_guard *guard_alloc(const struct vcs_unfence *arming, const char **why)
{
	struct reserve_guard *guard;
	u32 nr = 1;

	for (const char *c = arming->disks; c && *c; c++)
		nr += *c == '+';
	if (!arming->disks)
		*why = "the join names no disk: write a line \"disk =\" for each, see reserve.rst";
	else if (nr > RESERVE_DISKS_MAX)
		*why = "there are more than " __stringify(RESERVE_DISKS_MAX) " disks";
	else if (vcs_local_nodeid(arming->cluster) > RESERVE_NODEID_MAX)
		*why = "its key has no room for a nodeid above 65535";
	else if (!arming->may_reboot)
		*why = "it has to restart the machine: join as root, without on_eviction=stop";
	if (*why)
		return NULL;
	guard = kvzalloc(struct_size(guard, disks, nr), GFP_KERNEL);
	if (guard)
		guard->nr_disks = nr;
	*why = guard ? name_disks(guard, arming->disks) : "no memory: leave, and join again";
	if (!*why)
		return guard;
	kvfree(guard);
	return NULL;
}

/* The caller puts it. */
static void end_locked(struct reserve_guard *guard, enum reserve_stage stage)
{
	struct reserve_disk *disk;

	guard->stage = stage;
	list_del(&guard->node);
	reserve_for_each_disk(disk, guard)
		reserve_path_wake_locked(disk);
}

/* The node is a member again, so its earlier incarnation is settled. */
static struct reserve_guard *end_earlier_locked(const char *cluster)
{
	struct reserve_guard *guard;

	list_for_each_entry(guard, &reserve_guards, node) {
		if (strcmp(guard->cluster, cluster))
			continue;
		end_locked(guard, RESERVE_ENDS);
		return guard;
	}
	return NULL;
}

static u64 make_key_locked(const struct reserve_guard *guard, struct vcs_cluster *cluster)
{
	struct vcs_join_info attest;
	const struct reserve_owner owner = {
		.cluster = guard->cluster,
		.machine_id = attest.machine_id,
		.machine_id_len = sizeof(attest.machine_id),
		.incarnation = vcs_cluster_incarnation(cluster),
		.nodeid = vcs_local_nodeid(cluster),
		.nr_disks = guard->nr_disks,
		.keeps_lease = reserve_lease_has_watchdog_locked(),
	};

	vcs_cluster_join_info(cluster, &attest);
	return reserve_key_make(&owner);
}

void reserve_guard_arm(struct vcs_unfence *arming)
{
	struct reserve_guard *guard, *earlier;
	const char *why = NULL;

	guard = guard_alloc(arming, &why);
	if (!guard) {
		vcs_unfence_report(arming, VCS_UNFENCE_PENDING, why);
		return;
	}
	__module_get(THIS_MODULE);
	kref_init(&guard->ref);
	strscpy(guard->cluster, vcs_cluster_name(arming->cluster), sizeof(guard->cluster));
	guard->arming = arming;
	guard->searches = true;
	guard->began_ms = reserve_now_ms();
	arming->data = guard;

	mutex_lock(&reserve_lock);
	earlier = end_earlier_locked(guard->cluster);
	guard->key = make_key_locked(guard, arming->cluster);
	list_add_tail(&guard->node, &reserve_guards);
	reserve_lease_begin();
	mutex_unlock(&reserve_lock);
	reserve_scan_queue();
	if (earlier)
		reserve_guard_put(earlier);
}

void reserve_guard_disarm(struct vcs_unfence *arming, enum vcs_unfence_end how)
{
	struct reserve_guard *guard = arming->data;
	DECLARE_COMPLETION_ONSTACK(ended);
	bool stays;

	if (!guard)
		return;
	mutex_lock(&reserve_lock);
	guard->arming = NULL;
	guard->stage = RESERVE_OUT;
	/* One that was never armed has been in no group. */
	stays = how == VCS_UNFENCE_END_FAILED && guard->armed;
	if (!stays) {
		guard->ended = &ended;
		end_locked(guard,
			   how == VCS_UNFENCE_END_LEFT ? RESERVE_ENDS_KEYLESS : RESERVE_ENDS);
		reserve_lease_end_locked();
	}
	mutex_unlock(&reserve_lock);
	if (stays) {
		vcs_log(arming->cluster, VCS_LOG_LEAVE, 0, 0,
			"the others may yet fence this node, and then it restarts: until it has joined again");
		return;
	}
	reserve_guard_put(guard);

	/* A dead path may take minutes. Until it has ended, the guard is there. */
	wait_for_completion_timeout(&ended, msecs_to_jiffies(DISARM_MS));
	mutex_lock(&reserve_lock);
	if (!completion_done(&ended))
		guard->ended = NULL;
	mutex_unlock(&reserve_lock);
}
