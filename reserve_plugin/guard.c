// SPDX-License-Identifier: GPL-2.0-only
/*
 * A guard begins when its node has become a member. After a clean leave it ends. After any other
 * end the others may yet fence the node, and call it off: so the guard stays and keeps the lease,
 * until the machine restarts or the node is a member again. It holds the module meanwhile.
 */
#include <linux/module.h>
#include <linux/slab.h>
#include <linux/sort.h>

#include "compat.h"
#include "guard.h"
#include "lease.h"
#include "nvme.h"
#include "path.h"
#include "scsi.h"

#define DISARM_MS	2000
/* Arming takes less, and is not worth a word until then. */
#define PATIENCE_MS	1000

DEFINE_MUTEX(reserve_lock);	/* see reserve.h */
LIST_HEAD(reserve_guards);

static void search(struct work_struct *work);
static DECLARE_WORK(search_work, search);

static void guard_free(struct kref *ref)
{
	struct reserve_guard *guard = container_of(ref, struct reserve_guard, ref);

	if (guard->ended)
		complete_all(guard->ended);
	mutex_unlock(&reserve_lock);
	kvfree(guard);
	module_put(THIS_MODULE);
}

void reserve_guard_put(struct reserve_guard *guard)
{
	kref_put_mutex(&guard->ref, guard_free, &reserve_lock);
}

static bool is_nvme(const struct reserve_disk *disk)
{
	return str_has_prefix(disk->name, RESERVE_NVME_PREFIX);
}

static struct reserve_guard *next_to_search(void)
{
	struct reserve_guard *guard, *found = NULL;

	mutex_lock(&reserve_lock);
	list_for_each_entry(guard, &reserve_guards, node)
		if (guard->searches)
			found = guard;
	if (found) {
		found->searches = false;
		found->searching = true;
		kref_get(&found->ref);
	}
	mutex_unlock(&reserve_lock);
	return found;
}

/* On the system's queue: it waits for memory, and for the filesystem of /dev. */
static void search(struct work_struct *work)
{
	struct reserve_guard *guard;
	struct reserve_disk *disk;

	while ((guard = next_to_search())) {
		reserve_scsi_find(reserve_path_found, guard);
		reserve_for_each_disk(disk, guard)
			if (is_nvme(disk) && list_empty(&disk->paths))
				reserve_nvme_find(disk->name, reserve_path_found, guard);
		mutex_lock(&reserve_lock);
		guard->searching = false;
		reserve_guard_armed_locked(guard);
		mutex_unlock(&reserve_lock);
		reserve_guard_put(guard);
	}
}

void reserve_guards_search(void)
{
	struct reserve_guard *guard;

	mutex_lock(&reserve_lock);
	list_for_each_entry(guard, &reserve_guards, node)
		guard->searches = true;
	mutex_unlock(&reserve_lock);
	queue_work(system_highpri_wq, &search_work);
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

void reserve_guard_look_locked(struct reserve_guard *guard)
{
	enum vcs_unfence_state state = VCS_UNFENCE_PENDING;
	const struct reserve_disk *disk;
	char text[VCS_TEXT_MAX + 1];

	reserve_for_each_disk(disk, guard)
		guard->searches |= list_empty(&disk->paths);
	if (guard->searches)
		queue_work(system_highpri_wq, &search_work);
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
	queue_work(system_highpri_wq, &search_work);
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

void reserve_guards_stop(void)
{
	cancel_work_sync(&search_work);
}
