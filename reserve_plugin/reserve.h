/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the files of vcs_reserve share. Documentation/reserve.rst has the rules.
 *
 *	guard		one incarnation of this node: its key, its lease, its fences of others
 *	  disk		one of the join's disks
 *	    path	one way to that disk. Its work sends all its commands, one at a time,
 *			so a dead path delays nothing but itself.
 *
 * Locking: reserve_lock guards all of it. It is never held across a command, and is taken before
 * any lock of the switch. A function *_relock is called with it, and drops it in between.
 */
#ifndef RESERVE_H
#define RESERVE_H

#include <linux/completion.h>
#include <linux/kref.h>
#include <linux/ktime.h>
#include <linux/mutex.h>
#include <linux/vcs_provider.h>
#include <linux/workqueue.h>

#include "preempt.h"
#include "transport.h"

#define RESERVE_FENCES_MAX	16	/* as many as the switch has turns */

struct reserve_path {
	struct list_head node;		/* of its disk */
	struct reserve_disk *disk;	/* constant, as the next three; holds the guard */
	const struct reserve_transport *transport;
	void *device;
	struct reserve_keys *keys;	/* the work's: what it has read last */
	struct delayed_work work;
	bool key_verified;		/* R5: it has the key by right */
	bool io_blocked;		/* R5: no I/O passes */
	bool register_sent;		/* R5: it has sent REGISTER, and may have the key */
	bool register_failed;		/* to get the key, after its disk was armed */
	bool probe_needed;		/* the lease wants a question */
	u64 key_seen_ns;		/* R5: when it had the key, or had gone; 0 not yet */
	u64 found_ms;
	u64 retry_at_ms;		/* after a failure */
};

struct reserve_disk {
	struct reserve_ctx *ctx;
	struct list_head paths;
	char name[RESERVE_NAME_MAX + 1];
	char error_text[VCS_TEXT_MAX + 1];	/* why it is not armed */
	bool unfenced;
	bool unfencing;			/* a path is arming it */
	u64 probe_pending_ms;		/* for the answer to a question; 0: it has come */
	u64 confirmed_ns;		/* the last question that a keyed path has answered */
};

/* Of another node. It outlives its request: what it has proved cannot be proved again. */
struct reserve_fence {
	struct vcs_fence_request *request;	/* NULL: the switch does not wait */
	u32 nodeid;			/* 0: free */
	u32 users;			/* paths that have a command out for it */
	u64 incarnation;
	u64 start_ms;
	u64 preempted_ms;		/* since when the request has its cut; 0 not yet */
	struct reserve_preempt preempt;
};

enum reserve_ctx_state {
	RESERVE_CTX_MEMBER,
	RESERVE_CTX_LEASE_ONLY,	/* the others may yet fence it: only the lease goes on */
	RESERVE_CTX_DYING,
	RESERVE_CTX_UNREGISTERING,	/* and its paths give up the key */
};

struct reserve_ctx {
	struct list_head node;		/* of reserve_contexts, until it ends */
	struct kref ref;		/* the list, each path, and a search */
	struct vcs_unfence *unfence;		/* while RESERVE_CTX_MEMBER */
	enum reserve_ctx_state state;
	struct completion *freed;	/* of whoever waits for the last path */
	char cluster[VCS_NAME_MAX + 1];
	u64 key;			/* constant */
	u64 created_ms;
	bool unfenced;			/* all its disks are */
	bool scan_needed;		/* a path may have appeared */
	bool scanning;
	u64 disk_renewed_ms;		/* the last question that any disk has answered */
	u32 probe_index;		/* the disk */
	DECLARE_BITMAP(peers, RESERVE_NODEID_MAX + 1);	/* whose keys it has seen */
	u64 quorum_renewed_ms;		/* the last one that the majority has answered */
	struct reserve_fence fences[RESERVE_FENCES_MAX];
	u32 nr_disks;
	struct reserve_disk disks[];	/* by name, and so in one order on all nodes */
};

extern struct mutex reserve_lock;
extern struct list_head reserve_contexts;
extern struct workqueue_struct *reserve_wq;

#define reserve_for_each_disk(disk, ctx) \
	for ((disk) = (ctx)->disks; (disk) < (ctx)->disks + (ctx)->nr_disks; (disk)++)
#define reserve_for_each_fence(fence, ctx) \
	for ((fence) = (ctx)->fences; (fence) < (ctx)->fences + RESERVE_FENCES_MAX; (fence)++)

/* A machine that sleeps must not keep its lease. */
static inline u64 reserve_now_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

static inline bool reserve_disk_is_nvme(const struct reserve_disk *disk)
{
	return str_has_prefix(disk->name, RESERVE_NVME_PREFIX);
}

#endif
