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

#define RESERVE_FENCES	16	/* as many as the switch has turns */

struct reserve_path {
	struct list_head node;		/* of its disk */
	struct reserve_disk *disk;	/* constant, as the next three; holds the guard */
	const struct reserve_transport *transport;
	void *device;
	struct reserve_keys *keys;	/* the work's: what it has read last */
	struct delayed_work work;
	bool keyed;			/* R5: it has the key by right */
	bool held;			/* R5: no I/O passes */
	bool registers;			/* R5: it has sent REGISTER, and may have the key */
	bool tried;			/* to get the key, after its disk was armed */
	bool asks;			/* the lease wants a question */
	u64 seen_ns;			/* R5: when it had the key, or had gone; 0 not yet */
	u64 found_ms;
	u64 pauses_until_ms;		/* after a failure */
};

struct reserve_disk {
	struct reserve_guard *guard;
	struct list_head paths;
	char name[RESERVE_NAME_MAX + 1];
	char trouble[VCS_TEXT_MAX + 1];	/* why it is not armed */
	bool armed;
	bool busy;			/* a path is arming it */
	u64 waits_since_ms;		/* for the answer to a question; 0: it has come */
	u64 asked_ns;			/* the last question that a keyed path has answered */
};

/* Of another node. It outlives its request: what it has proved cannot be proved again. */
struct reserve_fence {
	struct vcs_fence_request *request;	/* NULL: the switch does not wait */
	u32 nodeid;			/* 0: free */
	u32 users;			/* paths that have a command out for it */
	u64 incarnation;
	u64 begins_ms;
	u64 cut_ms;			/* since when the request has its cut; 0 not yet */
	struct reserve_cut cut;
};

enum reserve_stage {
	RESERVE_MEMBER,
	RESERVE_OUT,		/* the others may yet fence it: only the lease goes on */
	RESERVE_ENDS,
	RESERVE_ENDS_KEYLESS,	/* and its paths give up the key */
};

struct reserve_guard {
	struct list_head node;		/* of reserve_guards, until it ends */
	struct kref ref;		/* the list, each path, and a search */
	struct vcs_unfence *arming;		/* while RESERVE_MEMBER */
	enum reserve_stage stage;
	struct completion *ended;	/* of whoever waits for the last path */
	char cluster[VCS_NAME_MAX + 1];
	u64 key;			/* constant */
	u64 began_ms;
	bool armed;			/* all its disks are */
	bool searches;			/* a path may have appeared */
	bool searching;
	u64 answered_ms;		/* the last question that any disk has answered */
	u32 asks_next;			/* the disk */
	DECLARE_BITMAP(peers, RESERVE_NODEID_MAX + 1);	/* whose keys it has seen */
	u64 vouched_ms;			/* the last one that the majority has answered */
	struct reserve_fence fences[RESERVE_FENCES];
	u32 nr_disks;
	struct reserve_disk disks[];	/* by name, and so in one order on all nodes */
};

extern struct mutex reserve_lock;
extern struct list_head reserve_guards;
extern struct workqueue_struct *reserve_wq;

#define reserve_for_each_disk(disk, guard) \
	for ((disk) = (guard)->disks; (disk) < (guard)->disks + (guard)->nr_disks; (disk)++)
#define reserve_for_each_fence(fence, guard) \
	for ((fence) = (guard)->fences; (fence) < (guard)->fences + RESERVE_FENCES; (fence)++)

/* A machine that sleeps must not keep its lease. */
static inline u64 reserve_now_ms(void)
{
	return ktime_to_ms(ktime_get_boottime());
}

static inline bool is_nvme(const struct reserve_disk *disk)
{
	return str_has_prefix(disk->name, RESERVE_NVME_PREFIX);
}

#endif
