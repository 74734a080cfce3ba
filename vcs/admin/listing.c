// SPDX-License-Identifier: GPL-2.0-only
/*
 * The tables of nodes, listeners, fences and so on that netlink and sysfs show (see listing.h). To
 * expose a new value, add a field to the listing's row struct and a COLUMN() entry to its column
 * array.
 */
#include <kunit/visibility.h>
#include <linux/mm.h>
#include <linux/module.h>
#include <linux/slab.h>

#include "core/registry.h"
#include "fence/unfence.h"
#include "fence/fence.h"
#include "listener/group_proto.h"
#include "listener/listener.h"
#include "listing.h"

/* Extra rows to allocate for a snapshot, in case the listing grows after its rows are counted. */
#define SPARE_ROWS	8

#define COLUMN(_row, _member, _attr, _format, _file)			\
	.file = { .name = (_file), .mode = 0444 },			\
	.attr = VCS_A_##_attr,						\
	.format = VCS_FORMAT_##_format,					\
	.offset = offsetof(struct _row, _member)

/* No lock is held between counting and copying the rows, so retry if the buffer is too small. */
void *vcs_listing_snapshot(const struct vcs_listing *listing, struct vcs_cluster *cluster, u32 *nr)
{
	void *rows;
	u32 capacity;

	for (;;) {
		capacity = listing->copy(cluster, NULL, 0) + SPARE_ROWS;
		rows = kvcalloc(capacity, listing->row_size, GFP_KERNEL);
		if (!rows)
			return NULL;
		*nr = listing->copy(cluster, rows, capacity);
		if (*nr <= capacity)
			return rows;
		kvfree(rows);
	}
}
EXPORT_SYMBOL_IF_KUNIT(vcs_listing_snapshot);

struct provider_copy {
	struct vcs_provider_info *rows;
	u32 capacity;
	u32 nr;
};

static int copy_provider_row(const struct vcs_provider *provider, u32 in_use, void *data)
{
	struct provider_copy *copy = data;
	struct vcs_provider_info *to;

	if (copy->nr++ < copy->capacity) {
		to = &copy->rows[copy->nr - 1];
		strscpy(to->name, provider->name, sizeof(to->name));
		strscpy(to->owner, module_name(provider->owner), sizeof(to->owner));
		to->features = provider->features;
		to->in_use = in_use;
	}
	return 0;
}

static u32 copy_provider_rows(struct vcs_cluster *unused, void *rows, u32 capacity)
{
	struct provider_copy copy = { .rows = rows, .capacity = capacity };

	vcs_provider_for_each(copy_provider_row, &copy);
	return copy.nr;
}

static void format_provider_row_name(const void *row, char *name)
{
	const struct vcs_provider_info *info = row;

	strscpy(name, info->name, VCS_ROW_NAME_SIZE);
}

static const struct vcs_column provider_columns[] = {
	{ COLUMN(vcs_provider_info, name, PROVIDER, TEXT, NULL) },
	{ COLUMN(vcs_provider_info, features, FEATURES, FLAGS, "features") },
	{ COLUMN(vcs_provider_info, owner, OWNER, TEXT, "owner") },
	{ COLUMN(vcs_provider_info, in_use, IN_USE, U32, "in_use") },
	{ }
};

const struct vcs_listing vcs_provider_listing = {
	.row_size = sizeof(struct vcs_provider_info),
	.copy = copy_provider_rows,
	.name = format_provider_row_name,
	.columns = provider_columns,
};
EXPORT_SYMBOL_IF_KUNIT(vcs_provider_listing);

struct node_info {
	struct vcs_member member;
	enum vcs_node_state state;
};

static u32 copy_node_rows(struct vcs_cluster *cluster, void *rows, u32 capacity)
{
	struct node_info *to = rows;
	const struct vcs_view *view;
	u32 nr, i;

	mutex_lock(&cluster->lock);
	view = vcs_current_view_locked(cluster);
	nr = view ? view->nr_members : 0;
	for (i = 0; i < min(nr, capacity); i++) {
		to[i].member = view->members[i];
		to[i].state = cluster->suspects && test_bit(i, cluster->suspects) ?
			      VCS_NODE_SUSPECT : VCS_NODE_MEMBER;
	}
	mutex_unlock(&cluster->lock);
	return nr;
}

/* Name a node's sysfs directory by node ID alone, so that the path stays the same on a rejoin. */
static void format_node_row_name(const void *row, char *name)
{
	const struct node_info *info = row;

	snprintf(name, VCS_ROW_NAME_SIZE, "%u", info->member.nodeid);
}

static const struct vcs_column node_columns[] = {
	{ COLUMN(node_info, member.nodeid, NODEID, U32, NULL) },
	{ COLUMN(node_info, member.incarnation, INCARNATION, HEX64, "incarnation") },
	{ COLUMN(node_info, member.votes, VOTES, U32, "votes") },
	{ COLUMN(node_info, member.joined_generation, JOINED_GENERATION, U64,
		 "joined_generation") },
	{ COLUMN(node_info, state, NODE_STATE, NODE_STATE, "state") },
	{ COLUMN(node_info, member.addr, ADDRESS, ADDRESS, "address") },
	{ }
};

const struct vcs_listing vcs_node_listing = {
	.row_size = sizeof(struct node_info),
	.copy = copy_node_rows,
	.name = format_node_row_name,
	.columns = node_columns,
};

static u32 copy_listener_rows(struct vcs_cluster *cluster, void *rows, u32 capacity)
{
	struct vcs_listener_info *to = rows, info;
	u32 i;

	mutex_lock(&cluster->lock);
	for (i = 0; !vcs_listener_get_info_locked(cluster, i, &info); i++)
		if (i < capacity)
			to[i] = info;
	mutex_unlock(&cluster->lock);
	return i;
}

static void format_listener_row_name(const void *row, char *name)
{
	const struct vcs_listener_info *info = row;

	strscpy(name, info->name, VCS_ROW_NAME_SIZE);
}

static const struct vcs_column listener_columns[] = {
	{ COLUMN(vcs_listener_info, name, LISTENER, TEXT, NULL) },
	{ COLUMN(vcs_listener_info, level, LEVEL, LEVEL, "level") },
	{ COLUMN(vcs_listener_info, phase, PHASE, PHASE, "phase") },
	{ COLUMN(vcs_listener_info, waiting_for, WAITING_FOR, TEXT, "waiting_for") },
	{ COLUMN(vcs_listener_info, since_ms, SINCE_MS, U64, "since_ms") },
	{ COLUMN(vcs_listener_info, recovery_seq, RECOVERY_SEQ, U64, "recovery_seq") },
	{ }
};

const struct vcs_listing vcs_listener_listing = {
	.row_size = sizeof(struct vcs_listener_info),
	.copy = copy_listener_rows,
	.name = format_listener_row_name,
	.columns = listener_columns,
};
EXPORT_SYMBOL_IF_KUNIT(vcs_listener_listing);

static u32 copy_group_member_rows(struct vcs_cluster *cluster, void *rows, u32 capacity)
{
	u32 nr;

	mutex_lock(&cluster->lock);
	nr = vcs_groups_list_members_locked(cluster, rows, capacity);
	mutex_unlock(&cluster->lock);
	return nr;
}

static const struct vcs_column group_columns[] = {
	{ COLUMN(vcs_group_info, name, LISTENER, TEXT, NULL) },
	{ COLUMN(vcs_group_info, recovery_seq, RECOVERY_SEQ, U64, NULL) },
	{ COLUMN(vcs_group_info, nodeid, NODEID, U32, NULL) },
	{ COLUMN(vcs_group_info, incarnation, INCARNATION, HEX64, NULL) },
	{ COLUMN(vcs_group_info, phase, GROUP_PHASE, U32, NULL) },
	{ COLUMN(vcs_group_info, level, LEVEL, U32, NULL) },
	{ }
};

const struct vcs_listing vcs_group_listing = {
	.row_size = sizeof(struct vcs_group_info),
	.copy = copy_group_member_rows,
	.columns = group_columns,
};

static u32 copy_fence_rows(struct vcs_cluster *cluster, void *rows, u32 capacity)
{
	struct vcs_fence_info *to = rows, info;
	u32 i;

	mutex_lock(&cluster->lock);
	for (i = 0; !vcs_fence_get_info_with_prequorum_locked(cluster, i, &info); i++)
		if (i < capacity)
			to[i] = info;
	mutex_unlock(&cluster->lock);
	return i;
}

static void format_fence_row_name(const void *row, char *name)
{
	const struct vcs_fence_info *info = row;

	snprintf(name, VCS_ROW_NAME_SIZE, "%u.%016llx", info->nodeid, info->incarnation);
}

static const struct vcs_column fence_columns[] = {
	{ COLUMN(vcs_fence_info, nodeid, NODEID, U32, NULL) },
	{ COLUMN(vcs_fence_info, incarnation, INCARNATION, HEX64, NULL) },
	{ COLUMN(vcs_fence_info, state, FENCE_STATE, FENCE_STATE, "state") },
	{ COLUMN(vcs_fence_info, actor, ACTOR, U32, "actor") },
	{ COLUMN(vcs_fence_info, method, METHOD, TEXT, "method") },
	{ COLUMN(vcs_fence_info, reason, REASON, TEXT, "reason") },
	{ COLUMN(vcs_fence_info, attempts, ATTEMPTS, U32, "attempts") },
	{ COLUMN(vcs_fence_info, since_ms, SINCE_MS, U64, "since_ms") },
	{ COLUMN(vcs_fence_info, request, REQUEST, U64, NULL) },
	{ COLUMN(vcs_fence_info, left_ms, TIME_LEFT_MS, U32, NULL) },
	{ COLUMN(vcs_fence_info, prequorum, PREQUORUM, BOOL, NULL) },
	{ }
};

const struct vcs_listing vcs_fence_listing = {
	.row_size = sizeof(struct vcs_fence_info),
	.copy = copy_fence_rows,
	.name = format_fence_row_name,
	.columns = fence_columns,
};
EXPORT_SYMBOL_IF_KUNIT(vcs_fence_listing);

static u32 copy_fence_method_rows(struct vcs_cluster *cluster, void *rows, u32 capacity)
{
	struct vcs_fence_method_info *to = rows;
	u32 nr = cluster->options.nr_methods, i;

	mutex_lock(&cluster->lock);
	for (i = 0; i < min(nr, capacity); i++)
		vcs_fence_method_get_info_locked(cluster, i, &to[i]);
	mutex_unlock(&cluster->lock);
	return nr;
}

static void format_fence_method_row_name(const void *row, char *name)
{
	const struct vcs_fence_method_info *info = row;

	strscpy(name, info->name, VCS_ROW_NAME_SIZE);
}

static const struct vcs_column fence_method_columns[] = {
	{ COLUMN(vcs_fence_method_info, name, METHOD, TEXT, NULL) },
	{ COLUMN(vcs_fence_method_info, priority, PRIORITY, U32, "priority") },
	{ COLUMN(vcs_fence_method_info, registered, REGISTERED, BOOL, "registered") },
	{ COLUMN(vcs_fence_method_info, unfence_state, UNFENCE_STATE, UNFENCE_STATE,
		 "unfence_state") },
	{ COLUMN(vcs_fence_method_info, text, TEXT, TEXT, "unfence_detail") },
	{ }
};

const struct vcs_listing vcs_fence_method_listing = {
	.row_size = sizeof(struct vcs_fence_method_info),
	.copy = copy_fence_method_rows,
	.name = format_fence_method_row_name,
	.columns = fence_method_columns,
};
