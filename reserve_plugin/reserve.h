/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Data structures of vcs_reserve. Documentation/internals/reserve.rst defines the rules R1 to R7.
 *
 *	context		one incarnation of the local node: its key, lease and fence operations
 *	  disk		one of the configured shared disks
 *	    path	one block device for that disk, added by vcs-pathd
 *	      worker	sends one command at a time, so a dead path does not delay other paths
 *
 * Locking: reserve_lock protects all of these structures, except for fields that are constant,
 * atomic or private to a worker. The lock is never held across a disk command, and is taken before
 * any lock of the core. Functions named *_relock require the lock and drop it temporarily.
 */
#ifndef RESERVE_H
#define RESERVE_H

#include <linux/kref.h>
#include <linux/ktime.h>
#include <linux/mutex.h>
#include <linux/vcs_fence.h>
#include <linux/workqueue.h>
#include <uapi/linux/vcs_reserve.h>
#include <vcs_disk_list.h>

#include "compat.h"
#include "preempt.h"
#include "transport.h"

#define RESERVE_FENCES_MAX	16	/* the core's limit on concurrent fence attempts */

struct reserve_worker {
	struct work_struct work;
	struct reserve_path *path;
	/* The result of the last READ KEYS. Only this worker accesses the buffer. */
	struct reserve_keys *keys;
};

#define RESERVE_NO_ROOM_TEXT \
	"the array has no room for another registration; use fewer paths, then rejoin"

struct reserve_path {
	/* Entry in reserve_disk.paths. list_empty() is true once the path has been removed. */
	struct list_head node;
	/* The path's disk, which never changes. The path holds a reference on disk->ctx. */
	struct reserve_disk *disk;
	const struct reserve_transport *transport;
	struct reserve_handle handle;	/* the open block device, which never changes */
	/* An exclusive open of the device, which keeps multipath from using the path. */
	struct reserve_handle claim;
	unsigned long active_workers;	/* bitmap of queued or running workers */
	int target_port;
	/*
	 * The path becomes USABLE only once its key is known to have been registered before any
	 * fence of this node (reserve.rst, R5).
	 */
	enum vcs_reserve_path_state state;
	const char *problem;		/* why multipath is not using the path, or NULL */
	bool no_room;			/* the last REGISTER failed with RESERVE_NO_ROOM */
	bool out_of_use;		/* multipath was not using the path at the last check */
	/*
	 * True if a REGISTER was sent on this path and is still unverified, that is, the REGISTER
	 * might have reached the disk after this node was fenced.
	 */
	bool register_sent;
	bool probe_needed;		/* a probe must be sent to renew the lease */
	bool probe_failed;		/* the last probe got no answer */
	/*
	 * When the local key was found on this path. This is 0 unless the key awaits verification.
	 */
	u64 key_seen_ns;
	u64 retry_at_ms;		/* when a failed registration or preempt may be retried */
	struct reserve_worker workers[];
};

struct reserve_disk {
	struct reserve_ctx *ctx;
	struct list_head paths;
	/* The unique ID by which ioctls refer to the disk, or 0 once the disk has been removed. */
	u64 id;
	enum vcs_disk_state state;
	char name[VCS_RESERVE_WWID_SIZE];
	/* why vcs-pathd refuses to unfence the disk, or a warning from vcs-pathd */
	char problem[VCS_RESERVE_TEXT_SIZE];
	bool unfenced;			/* vcs-pathd has registered the key and reserved the disk */
	bool unregister;		/* unregister the local key when a path is removed */
	u32 nr_register_sent;		/* paths with register_sent set, including deleted paths */
	/*
	 * View generation at the time of the unverified REGISTER, or of the last successful probe
	 * since then. A majority's lease renewal verifies the REGISTER only while the view still
	 * has this generation; see register.c.
	 */
	u64 register_generation;
	/*
	 * When the oldest unanswered probe began. Reset to 0 when a path that can do I/O replies.
	 */
	u64 probe_pending_ms;
	u64 confirmed_ns;		/* send time of the last successful probe */
};

/*
 * The state of a fence against another node. The structure outlives the request, to remember which
 * preempts have succeeded: a preempt cannot be repeated once the key has been removed.
 */
struct reserve_fence {
	/* The pending fence request, or NULL if there is none. */
	struct vcs_fence_request *request;
	/* The victim's node ID, or 0 if this entry is unused. */
	u32 nodeid;
	/* number of workers with a command in flight for this fence */
	u32 users;
	u64 incarnation;
	u64 start_ms;
	/* When the wait for the victim's lease to expire began, or 0 if it has not begun. */
	u64 preempted_ms;
	struct reserve_preempt preempt;
};

struct reserve_ctx {
	struct list_head node;		/* in reserve_contexts until teardown starts */
	struct kref ref;		/* held by reserve_contexts and by each path */
	struct vcs_unfence *unfence;	/* NULL once this node is no longer a member */
	char cluster[VCS_NAME_MAX + 1];
	/* The local reservation key. It no longer changes once @key_is_final is set. */
	u64 key;
	bool key_is_final;		/* VCS_RESERVE_KEY_LEASE in @key will no longer change */
	/* The reason why this node has no lease, for example a missing watchdog. */
	char no_watchdog[VCS_RESERVE_TEXT_SIZE];
	u64 created_ms;
	/* the core was told that this node is unfenced, so the node may be writing to the disks */
	bool unfenced;
	/* When a disk probe last renewed the lease, or 0 if the lease has not begun. */
	u64 disk_renewed_ms;
	u32 probe_index;		/* index in @disks of the last round-robin probe */
	u64 quorum_renewed_ms;		/* time of the last lease renewal by the majority */
	struct reserve_fence fences[RESERVE_FENCES_MAX];
	/*
	 * The number of paths that have been removed but not freed yet. Such paths still point to
	 * entries in @disks.
	 */
	atomic_t nr_removed_paths;
	bool disks_are_agreed;		/* all nodes have the same disk list */
	struct reserve_disk disks[VCS_DISKS_MAX];	/* a disk's index never changes */
};

extern struct mutex reserve_lock;
extern struct list_head reserve_contexts;	/* oldest first */
/*
 * Disk commands run on reserve_wq. The lease and fence timers run on reserve_timer_wq, so that
 * blocked commands cannot delay them.
 */
extern struct workqueue_struct *reserve_wq, *reserve_timer_wq;

/* Return the first used element of ctx->disks at or after @disk, or NULL. */
static inline struct reserve_disk *reserve_next_disk(const struct reserve_ctx *ctx,
						     const struct reserve_disk *disk)
{
	for (; disk < ctx->disks + VCS_DISKS_MAX; disk++)
		if (disk->id)
			return (struct reserve_disk *)disk;
	return NULL;
}

#define reserve_for_each_disk(disk, ctx) \
	for ((disk) = (ctx)->disks; ((disk) = reserve_next_disk(ctx, disk)); (disk)++)
#define reserve_for_each_fence(fence, ctx) \
	for ((fence) = (ctx)->fences; (fence) < (ctx)->fences + RESERVE_FENCES_MAX; (fence)++)

/* Use the boot time clock so that the lease also expires during system suspend. */
static inline u64 reserve_now_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

static inline bool reserve_disk_is_active(const struct reserve_disk *disk)
{
	return disk->id && disk->state == VCS_DISK_STATE_ACTIVE;
}

/*
 * Return true if fencing a node requires preempting its key on @disk. Every node must register its
 * key on such a disk (reserve.rst, R3).
 */
static inline bool reserve_disk_is_used_for_fencing(const struct reserve_disk *disk)
{
	return disk->id && vcs_disk_state_needs_fencing(disk->state);
}

static inline bool reserve_disk_writes_allowed(const struct reserve_disk *disk)
{
	return disk->ctx->unfenced && reserve_disk_is_used_for_fencing(disk);
}

static inline bool reserve_path_is_usable(const struct reserve_path *path)
{
	return path->state == VCS_RESERVE_PATH_USABLE;
}

#endif
