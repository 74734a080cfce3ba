/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Listings of providers, nodes, listeners, groups, fences and fence methods.
 *
 * Netlink and sysfs show the same data. A row is a message in a netlink dump and a directory in
 * sysfs; a column is an attribute of that message and a file in that directory.
 */
#ifndef _VCS_LISTING_H
#define _VCS_LISTING_H

#include <linux/sysfs.h>

#include "core/cluster.h"

#define VCS_ROW_NAME_SIZE	(VCS_LISTENER_NAME_MAX + 1)

enum vcs_format {
	VCS_FORMAT_BOOL,
	VCS_FORMAT_U32,
	VCS_FORMAT_FLAGS,	/* u32, shown in hex */
	/* The next five formats are enums, which are shown by name. */
	VCS_FORMAT_NODE_STATE,
	VCS_FORMAT_LEVEL,
	VCS_FORMAT_PHASE,
	VCS_FORMAT_FENCE_STATE,
	VCS_FORMAT_UNFENCE_STATE,
	VCS_FORMAT_U64,
	VCS_FORMAT_HEX64,
	VCS_FORMAT_TEXT,
	VCS_FORMAT_ADDRESS,	/* struct sockaddr_storage */
};

struct vcs_column {
	/* The sysfs file for this column. If file.name is NULL, the column has no file. */
	struct attribute file;
	enum vcs_attr attr;
	enum vcs_format format;
	size_t offset;			/* offset of the value in the row */
};

struct vcs_listing {
	size_t row_size;
	/* Copies up to @capacity rows to @rows. Returns the total number of rows that exist. */
	u32 (*copy)(struct vcs_cluster *cluster, void *rows, u32 capacity);
	/* Writes the name of the row's sysfs directory, at most VCS_ROW_NAME_SIZE bytes. */
	void (*name)(const void *row, char *name);
	const struct vcs_column *columns;	/* terminated by an empty entry */
};

struct vcs_provider_info {
	char name[VCS_NAME_MAX + 1];
	char owner[64];
	u32 features;
	u32 in_use;
};

/* Providers do not belong to a cluster, so this listing's copy() ignores its cluster argument. */
extern const struct vcs_listing vcs_provider_listing;
extern const struct vcs_listing vcs_node_listing;
extern const struct vcs_listing vcs_listener_listing;
extern const struct vcs_listing vcs_group_listing;
extern const struct vcs_listing vcs_fence_listing;
extern const struct vcs_listing vcs_fence_method_listing;

/*
 * Returns a consistent copy of all rows of @listing and sets *@nr to their number, or returns NULL
 * if out of memory. Free the copy with kvfree(). Takes cluster.lock or the registry lock.
 */
void *vcs_listing_snapshot(const struct vcs_listing *listing, struct vcs_cluster *cluster, u32 *nr);

#endif /* _VCS_LISTING_H */
