/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The decision log: vcs_log() writes into it from any context. It has a ring,
 * and the observer prints what is new.
 */
#ifndef _VCS_LOG_H
#define _VCS_LOG_H

#include <linux/kref.h>
#include <linux/spinlock.h>
#include <linux/vcs_provider.h>

#define VCS_LOG_ENTRIES 512	/* of each part */

struct vcs_log_entry {
	u64 seq;
	u64 time_ns;		/* CLOCK_REALTIME */
	u64 incarnation;
	u64 generation;
	u32 nodeid;
	u32 code;		/* enum vcs_log_code */
	u32 count;		/* said lately, this one included */
	char text[VCS_TEXT_MAX + 1];
};

/* What one part has too much of pushes nothing out of the others. */
enum vcs_log_category {
	VCS_LOG_CAT_MEMBERSHIP,	/* members, and why a node must be fenced */
	VCS_LOG_CAT_FENCING,	/* how that was tried */
	VCS_LOG_CAT_LIFECYCLE,	/* this node's way in and out */
	VCS_LOG_CAT_REFUSED,
	VCS_LOG_CAT_OTHER,
	VCS_LOG_CATEGORIES
};

/* Clusters of one name, one after the other, write into the same one. */
struct vcs_log_ring {
	struct kref ref;
	spinlock_t lock;		/* innermost; any context */
	u64 next;			/* seq of the next entry; the first is 1 */
	u64 nr[VCS_LOG_CATEGORIES];	/* entries that each part ever had */
	struct vcs_log_entry entries[VCS_LOG_CATEGORIES * VCS_LOG_ENTRIES];
};

/* An upcall that does not fit: logged; returns @err. */
int vcs_upcall_reject(struct vcs_cluster *cluster, const char *upcall,
		      const char *reason, int err);

/* log_ring.c */
int vcs_log_setup(struct vcs_cluster *cluster);
/* @cluster, which nobody sees yet, goes on with the log of the one before it. */
void vcs_log_inherit(struct vcs_cluster *cluster,
		     const struct vcs_cluster *prev);
void vcs_log_destroy(struct vcs_cluster *cluster);
enum vcs_log_category vcs_log_code_category(enum vcs_log_code code);
/* Fills in the number of @entry, and how often it was said. */
void vcs_log_add(struct vcs_cluster *cluster, struct vcs_log_entry *entry);
/* Copies the first entry with seq >= @seq; false when there is none. */
bool vcs_log_read(struct vcs_cluster *cluster, u64 seq,
		  struct vcs_log_entry *entry);

#endif /* _VCS_LOG_H */
