/* SPDX-License-Identifier: GPL-2.0-only */
/* The cluster log: a ring of entries that vcs_log() appends to from any context. */
#ifndef _VCS_LOG_H
#define _VCS_LOG_H

#include <linux/kref.h>
#include <linux/spinlock.h>
#include <linux/vcs_plugin.h>

#define VCS_LOG_ENTRIES 512	/* number of entries kept per log category */

struct vcs_log_entry {
	u64 seq;
	u64 time_ns;		/* CLOCK_REALTIME */
	u64 incarnation;
	u64 generation;
	u32 nodeid;
	u32 code;		/* enum vcs_log_code */
	/* Number of times that this text was logged recently, including this entry. */
	u32 count;
	char text[VCS_TEXT_MAX + 1];
};

/*
 * Log categories. Each category has its own ring, so that a flood of entries in one category cannot
 * overwrite the entries of another.
 */
enum vcs_log_category {
	VCS_LOG_CAT_MEMBERSHIP,	/* membership changes and fence decisions */
	VCS_LOG_CAT_FENCING,	/* fence attempts */
	VCS_LOG_CAT_LIFECYCLE,	/* joins and state changes of this node */
	VCS_LOG_CAT_REFUSED,
	VCS_LOG_CAT_OTHER,
	VCS_LOG_CATEGORIES
};

/* Storage for the cluster log. After a rejoin, the new struct vcs_cluster shares this storage. */
struct vcs_log_ring {
	struct kref ref;
	spinlock_t lock;		/* protects the fields below; IRQ-safe, innermost */
	u64 next;			/* sequence number of the next entry; starts at 1 */
	u64 nr[VCS_LOG_CATEGORIES];	/* number of entries ever added, per category */
	struct vcs_log_entry entries[VCS_LOG_CATEGORIES * VCS_LOG_ENTRIES];
};

/* Logs that the core rejected the provider call named @call, and returns @err. */
int vcs_log_rejected_call(struct vcs_cluster *cluster, const char *call,
			  const char *reason, int err);
/* Logs the rejection of a provider call that returns void. @func is that function's __func__. */
void vcs_log_rejected_void_call(struct vcs_cluster *cluster, const char *func,
				const char *reason, int err);

/* Defined in log_ring.c */
int vcs_log_setup(struct vcs_cluster *cluster);
/* On a rejoin, makes @cluster share the log of @prev, the cluster object of the previous join. */
void vcs_log_inherit_ring(struct vcs_cluster *cluster, const struct vcs_cluster *prev);
void vcs_log_destroy(struct vcs_cluster *cluster);
enum vcs_log_category vcs_log_code_category(enum vcs_log_code code);
/* Appends @entry to the log, after setting entry->seq and entry->count. */
void vcs_log_add(struct vcs_cluster *cluster, struct vcs_log_entry *entry);
/* Copies the oldest entry whose sequence number is >= @seq. Returns false if there is none. */
bool vcs_log_read(struct vcs_cluster *cluster, u64 seq, struct vcs_log_entry *entry);

#endif /* _VCS_LOG_H */
