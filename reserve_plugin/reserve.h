/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Data structures of vcs_reserve. Documentation/internals/reserve.rst defines the rules R1 to R7.
 *
 *	context		one incarnation of the local node: its key, lease and fence operations
 *	  disk		one of the configured shared disks
 *	    path	one path to that disk. Each path has its own worker, which sends one
 *			command at a time, so a dead path does not delay other paths.
 *
 * Locking: reserve_lock protects all of these structures. It is never held across a command, and is
 * taken before any lock of the core. Functions named *_relock are called with the lock held and
 * drop it temporarily.
 */
#ifndef RESERVE_H
#define RESERVE_H

#include <linux/completion.h>
#include <linux/kref.h>
#include <linux/ktime.h>
#include <linux/mutex.h>
#include <linux/vcs_fence.h>
#include <linux/workqueue.h>

#include "preempt.h"
#include "transport.h"

#define RESERVE_FENCES_MAX	16	/* the core's limit on concurrent fence attempts */

struct reserve_path {
	struct list_head node;		/* in reserve_disk.paths */
	struct reserve_disk *disk;	/* constant; the path holds a reference on disk->ctx */
	const struct reserve_transport *transport;
	void *device;
	struct reserve_keys *keys;	/* last READ KEYS result; used only by the worker */
	struct delayed_work work;
	/* the path was provably registered before any fence of this node (reserve.rst, R5) */
	bool key_verified;
	bool io_blocked;		/* only this module's commands may use the path */
	bool register_sent;		/* REGISTER was sent and may have taken effect */
	bool register_failed;		/* this additional path could not be registered */
	bool probe_needed;		/* a probe must be sent to renew the lease */
	u64 key_seen_ns;		/* when key verification started; 0 if it has not */
	u64 found_ms;
	u64 retry_at_ms;		/* end of the back-off after a failed command */
};

struct reserve_disk {
	struct reserve_ctx *ctx;
	struct list_head paths;
	char name[RESERVE_NAME_MAX + 1];
	char error_text[VCS_TEXT_MAX + 1];	/* why the disk is not unfenced */
	bool unfenced;
	bool unfencing;			/* a path is currently unfencing the disk */
	u64 probe_pending_ms;		/* when the pending probe was requested; 0 if none */
	u64 confirmed_ns;		/* send time of the last successful probe */
};

/*
 * The state of fencing one other node. The slot is kept after the request ends, to remember which
 * preempts have succeeded: a preempt cannot be repeated once the key has been removed.
 */
struct reserve_fence {
	struct vcs_fence_request *request;	/* NULL if no request is pending */
	u32 nodeid;			/* 0 if the slot is unused */
	/* number of paths with a command in flight for this fence */
	u32 users;
	u64 incarnation;
	u64 start_ms;
	/* when the wait for the victim's lease to expire began, or 0 */
	u64 preempted_ms;
	struct reserve_preempt preempt;
};

enum reserve_ctx_state {
	RESERVE_CTX_MEMBER,
	RESERVE_CTX_LEASE_ONLY,		/* this node has failed and may still be fenced */
	RESERVE_CTX_DYING,
	RESERVE_CTX_UNREGISTERING,	/* like DYING, but also unregisters the key */
};

struct reserve_ctx {
	struct list_head node;		/* in reserve_contexts until teardown starts */
	struct kref ref;		/* held by the list, each path and a running scan */
	struct vcs_unfence *unfence;	/* NULL unless @state is RESERVE_CTX_MEMBER */
	enum reserve_ctx_state state;
	struct completion *freed;	/* optional; signalled when the context is freed */
	char cluster[VCS_NAME_MAX + 1];
	u64 key;			/* local reservation key; never changes */
	u64 created_ms;
	bool unfenced;			/* all disks are unfenced */
	bool scan_needed;		/* a new path may have appeared */
	bool scanning;
	u64 disk_renewed_ms;		/* send time of the last successful probe of any disk */
	u32 probe_index;		/* round-robin position in @disks */
	/* other nodes whose key was seen on a disk */
	DECLARE_BITMAP(peers, RESERVE_NODEID_MAX + 1);
	u64 quorum_renewed_ms;		/* time of the last lease renewal by the majority */
	struct reserve_fence fences[RESERVE_FENCES_MAX];
	u32 nr_disks;
	struct reserve_disk disks[];	/* sorted by name, so all nodes use the same order */
};

extern struct mutex reserve_lock;
extern struct list_head reserve_contexts;
extern struct workqueue_struct *reserve_wq;

#define reserve_for_each_disk(disk, ctx) \
	for ((disk) = (ctx)->disks; (disk) < (ctx)->disks + (ctx)->nr_disks; (disk)++)
#define reserve_for_each_fence(fence, ctx) \
	for ((fence) = (ctx)->fences; (fence) < (ctx)->fences + RESERVE_FENCES_MAX; (fence)++)

/* Use the boot time clock so that the lease also expires during system suspend. */
static inline u64 reserve_now_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

static inline bool reserve_disk_is_nvme(const struct reserve_disk *disk)
{
	return str_has_prefix(disk->name, RESERVE_NVME_PREFIX);
}

#endif
