// SPDX-License-Identifier: GPL-2.0-only
/* See group_record.h. Locking: cluster.lock. */
#include <linux/mm.h>
#include <linux/slab.h>

#include "core/subsys.h"
#include "core/view.h"
#include "fence/fence.h"
#include "fence/table.h"
#include "group_record.h"
#include "message.h"
#include "record/codec.h"
#include "record/record.h"
#include "record/sync.h"

struct step_on_wire {
	__le64 round;
	u8 step;
} __packed;

struct join_on_wire {
	u8 level;
	u8 storage_fence_ok;
	__le32 listener;
	u8 name_len;
	char name[VCS_LISTENER_NAME_MAX];	/* as much as there is */
} __packed;

struct leave_on_wire {
	__le32 listener;
	u8 withdrawn;
} __packed;

struct place_on_wire {
	u8 index;
	u8 state;
	u8 step;
	u8 is_new;
	__le32 nodeid;
	__le32 listener;
	__le64 incarnation;
	__le64 joined;
	__le64 read;
} __packed;

/* So many fit in a record. */
#define PLACES_IN_RECORD	28

struct vcs_groups *vcs_groups_locked(struct vcs_cluster *cluster)
{
	lockdep_assert_held(&cluster->lock);
	return cluster->groups;
}

struct vcs_place *vcs_groups_place_locked(struct vcs_cluster *cluster,
					  const char *name, u32 listener,
					  struct vcs_group **group)
{
	struct vcs_place *place;

	*group = vcs_groups_find(vcs_groups_locked(cluster), name);
	if (!*group)
		return NULL;
	place = vcs_group_place(*group, cluster->local_nodeid,
				cluster->incarnation);
	return place && place->listener == listener ? place : NULL;
}

bool vcs_groups_owe_locked(struct vcs_cluster *cluster)
{
	const struct vcs_group *group;
	const struct vcs_place *place;

	vcs_groups_for_each(group, vcs_groups_locked(cluster))
		vcs_group_for_each(place, group)
			if (place->withdrawn && place->state == VCS_PLACE_IN)
				return true;
	return false;
}

void vcs_groups_holders_locked(struct vcs_cluster *cluster,
			       const struct vcs_view_update *update,
			       unsigned long *holders)
{
	const struct vcs_departed *d;
	u32 i;

	lockdep_assert_held(&cluster->lock);
	for (i = 0; i < update->nr_departed; i++) {
		d = &update->departed[i];
		if (d->reason == VCS_LEAVE_ABSENT || d->reason == VCS_LEAVE_POWERED_OFF ||
		    vcs_groups_hold_state(cluster->groups, d->nodeid,
					  d->incarnation))
			__set_bit(i, holders);
	}
}

/*
 * S4: what a fence has settled, and for whom. A member can be fenced, and live: it was cut off
 * from its storage, or is not off. And a group can need more than was done.
 */
static void look_at_fences_locked(struct vcs_cluster *cluster)
{
	struct vcs_fence_table *fences = vcs_fence_table_locked(cluster);
	struct vcs_fence_entry *entry;
	u32 i;

	for (i = 0; i < fences->nr; i++) {
		entry = &fences->entries[i];
		if (vcs_fence_entry_settled(entry, true) &&
		    vcs_view_has(vcs_view_locked(cluster), entry->nodeid,
				 entry->incarnation))
			vcs_groups_fenced(cluster->groups, entry->nodeid,
					  entry->incarnation,
					  entry->storage_cut);
		if (vcs_fence_entry_cut_only(entry) &&
		    vcs_groups_need_off(cluster->groups, entry->nodeid,
					entry->incarnation))
			vcs_fence_insist_locked(cluster, entry);
	}
}

/*
 * A member that was not told the groups yet takes them as they are sent: what it has is
 * from a transfer that did not end.
 */
void vcs_groups_view_locked(struct vcs_cluster *cluster,
			    const struct vcs_view_update *update)
{
	lockdep_assert_held(&cluster->lock);
	if (!vcs_sync_whole_locked(cluster))
		memset(cluster->groups, 0, sizeof(*cluster->groups));
	vcs_groups_view(cluster->groups, update->generation, update->members,
			update->nr_members, update->departed,
			update->nr_departed);
	look_at_fences_locked(cluster);
}

static enum vcs_group_phase phase_of(const struct vcs_group *group,
				     const struct vcs_place *place)
{
	switch (place->state) {
	case VCS_PLACE_WAITS:
		return VCS_GROUP_JOINING;
	case VCS_PLACE_LEFT:
		return VCS_GROUP_LEFT;
	case VCS_PLACE_WITHDRAWN:
		return VCS_GROUP_WITHDRAWN;
	case VCS_PLACE_FAILED:
		return VCS_GROUP_FAILED;
	}
	if (vcs_group_runs(group))
		return VCS_GROUP_RUNNING;
	return VCS_GROUP_STOPPING + place->step;
}

u32 vcs_groups_info_locked(struct vcs_cluster *cluster,
			   struct vcs_group_info *infos, u32 room)
{
	const struct vcs_place *place;
	const struct vcs_group *group;
	struct vcs_group_info *info;
	u32 nr = 0;

	lockdep_assert_held(&cluster->lock);
	if (cluster->leaving) /* no record changes the table any more */
		return 0;
	vcs_groups_for_each(group, cluster->groups) {
		vcs_group_for_each(place, group) {
			if (place->state == VCS_PLACE_FREE || nr++ >= room)
				continue;
			info = &infos[nr - 1];
			strscpy(info->name, group->name, sizeof(info->name));
			info->round = group->round;
			info->incarnation = place->incarnation;
			info->nodeid = place->nodeid;
			info->phase = phase_of(group, place);
		}
	}
	return nr;
}

int vcs_groups_send_renew_locked(struct vcs_cluster *cluster, u32 listener)
{
	struct vcs_record record = {
		.kind = VCS_RECORD_GROUP_RENEW,
		.generation = vcs_view_locked(cluster)->generation,
		.listener = listener,
	};

	return vcs_outbox_send_locked(cluster, &record);
}

int vcs_groups_send_read_locked(struct vcs_cluster *cluster, u32 listener,
				u64 read)
{
	struct vcs_record record = {
		.kind = VCS_RECORD_GROUP_READ,
		.listener = listener,
		.messages = read,
	};

	return vcs_outbox_send_locked(cluster, &record);
}

static bool add(struct vcs_group_words *words, const void *data, size_t len)
{
	if (words->len + len > sizeof(words->data))
		return false;
	memcpy(words->data + words->len, data, len);
	words->len += len;
	return true;
}

bool vcs_groups_add_join(struct vcs_group_words *joins, const char *name,
			 u32 level, bool storage_fence_ok, u32 listener)
{
	struct join_on_wire wire = {
		.level = level,
		.storage_fence_ok = storage_fence_ok,
		.listener = cpu_to_le32(listener),
		.name_len = strlen(name),
	};

	memcpy(wire.name, name, wire.name_len);
	return add(joins, &wire, offsetof(typeof(wire), name) + wire.name_len);
}

bool vcs_groups_add_leave(struct vcs_group_words *leaves, u32 listener,
			  bool withdrawn)
{
	struct leave_on_wire wire = {
		.listener = cpu_to_le32(listener),
		.withdrawn = withdrawn,
	};

	return add(leaves, &wire, sizeof(wire));
}

bool vcs_groups_add_step(struct vcs_group_words *steps, u64 round,
			 enum vcs_place_step step)
{
	struct step_on_wire wire = {
		.round = cpu_to_le64(round),
		.step = step,
	};

	return add(steps, &wire, sizeof(wire));
}

static int send_words_locked(struct vcs_cluster *cluster,
			     enum vcs_record_kind kind,
			     const struct vcs_group_words *words)
{
	struct vcs_record record = {
		.kind = kind,
		.bytes = { .data = words->data, .len = words->len },
	};

	return vcs_outbox_send_locked(cluster, &record);
}

int vcs_groups_send_joins_locked(struct vcs_cluster *cluster,
				 const struct vcs_group_words *joins)
{
	return send_words_locked(cluster, VCS_RECORD_GROUP_JOIN, joins);
}

int vcs_groups_send_leaves_locked(struct vcs_cluster *cluster,
				  const struct vcs_group_words *leaves)
{
	return send_words_locked(cluster, VCS_RECORD_GROUP_LEAVE, leaves);
}

int vcs_groups_send_steps_locked(struct vcs_cluster *cluster,
				 const struct vcs_group_words *steps)
{
	return send_words_locked(cluster, VCS_RECORD_GROUP_STEPS, steps);
}

static void on_join_locked(struct vcs_cluster *cluster,
			   const struct vcs_member *from, const char *name,
			   const struct join_on_wire *wire)
{
	u32 listener = le32_to_cpu(wire->listener);
	struct vcs_listener_state *st;
	int err = -ESHUTDOWN;

	/* One that is to be fenced, or was, enters no group. */
	if (!vcs_fence_table_find(vcs_fence_table_locked(cluster), from->nodeid,
				  from->incarnation))
		err = vcs_groups_join(cluster->groups, name, wire->level,
				      wire->storage_fence_ok, from->nodeid,
				      from->incarnation, listener);
	if (!err || from->nodeid != cluster->local_nodeid)
		return;
	st = vcs_listener_find_locked(cluster, listener);
	if (st) {
		st->refused_generation = vcs_view_locked(cluster)->generation;
		st->refused_freed = cluster->groups->freed;
	}
	if (err == -EINVAL)
		vcs_log(cluster, VCS_LOG_LISTENER, from->nodeid,
			from->incarnation,
			"listener %s cannot join its group: it is on another level there, or needs another fence",
			name);
	else if (err == -ENOSPC)
		vcs_log(cluster, VCS_LOG_LISTENER, from->nodeid,
			from->incarnation,
			"listener %s cannot join its group: there are too many groups (%u), or members (%u)",
			name, wire->level == VCS_LEVEL_USER ? VCS_USER_GROUPS_MAX : VCS_GROUPS_MAX,
			VCS_GROUP_MEMBERS_MAX);
}

static void on_joins_locked(struct vcs_cluster *cluster,
			    const struct vcs_member *from,
			    const struct vcs_bytes *bytes)
{
	const size_t head = offsetof(struct join_on_wire, name);
	char name[VCS_LISTENER_NAME_MAX + 1];
	struct join_on_wire wire;
	u32 at;

	for (at = 0; at + head <= bytes->len; at += head + wire.name_len) {
		memcpy(&wire, bytes->data + at, head);
		if (wire.name_len > VCS_LISTENER_NAME_MAX ||
		    wire.name_len > bytes->len - at - head)
			return;
		memcpy(name, bytes->data + at + head, wire.name_len);
		name[wire.name_len] = '\0';
		if (vcs_listener_name_ok(name) &&
		    wire.level < VCS_LEVEL_OBSERVER)
			on_join_locked(cluster, from, name, &wire);
	}
}

static void on_leaves_locked(struct vcs_cluster *cluster,
			     const struct vcs_member *from,
			     const struct vcs_bytes *bytes)
{
	struct leave_on_wire wire;
	u32 at;

	for (at = 0; at + sizeof(wire) <= bytes->len; at += sizeof(wire)) {
		memcpy(&wire, bytes->data + at, sizeof(wire));
		vcs_groups_leave(cluster->groups, from->nodeid,
				 from->incarnation, le32_to_cpu(wire.listener),
				 wire.withdrawn ? VCS_PLACE_WITHDRAWN :
						  VCS_PLACE_LEFT);
	}
}

/* What comes too late says nothing about the round that is under way now. */
static void on_steps_locked(struct vcs_cluster *cluster,
			    const struct vcs_member *from,
			    const struct vcs_bytes *bytes)
{
	struct step_on_wire wire;
	u32 at;

	for (at = 0; at + sizeof(wire) <= bytes->len; at += sizeof(wire)) {
		memcpy(&wire, bytes->data + at, sizeof(wire));
		vcs_groups_step(cluster->groups, le64_to_cpu(wire.round),
				from->nodeid, from->incarnation, wire.step);
	}
}

/* What was sent before is in the state that the new program is told. */
static void renewed_locked(struct vcs_cluster *cluster, u32 listener)
{
	struct vcs_listener_state *st = vcs_listener_find_locked(cluster,
								 listener);

	if (!st)
		return;
	vcs_messages_renew_locked(st, vcs_groups_find(cluster->groups,
						      st->name));
	st->renews = false;
}

/* A record of this node: what has gathered since can go. */
static void came_back_locked(const struct vcs_cluster *cluster, u32 nodeid,
			     u64 *generation)
{
	if (nodeid == cluster->local_nodeid)
		*generation = 0;
}

static int deliver_locked(struct vcs_cluster *cluster, u32 nodeid,
			  const struct vcs_record *record)
{
	const struct vcs_member *from = vcs_view_member(vcs_view_locked(cluster),
							nodeid);
	struct vcs_group *group;
	struct vcs_place *member;
	int err = 0;

	/* A provider may carry it into the next view, and its sender says it there again. */
	if (record->generation &&
	    record->generation != vcs_view_locked(cluster)->generation)
		return 0;
	member = vcs_groups_member(cluster->groups, nodeid, from->incarnation,
				   record->listener, &group);
	switch (record->kind) {
	case VCS_RECORD_GROUP_JOIN:
		on_joins_locked(cluster, from, &record->bytes);
		came_back_locked(cluster, nodeid,
				 &cluster->listeners->joins_generation);
		break;
	case VCS_RECORD_GROUP_LEAVE:
		on_leaves_locked(cluster, from, &record->bytes);
		came_back_locked(cluster, nodeid,
				 &cluster->listeners->leaves_generation);
		break;
	case VCS_RECORD_GROUP_STEPS:
		on_steps_locked(cluster, from, &record->bytes);
		came_back_locked(cluster, nodeid,
				 &cluster->listeners->steps_generation);
		break;
	case VCS_RECORD_GROUP_RENEW:
		if (member)
			vcs_group_renew(cluster->groups, group, member);
		if (nodeid == cluster->local_nodeid)
			renewed_locked(cluster, record->listener);
		break;
	case VCS_RECORD_GROUP_MESSAGE:
		if (member)
			err = vcs_message_deliver_locked(cluster, from, group,
							 record);
		break;
	case VCS_RECORD_GROUP_READ:
		if (member)
			vcs_group_read(group, member, record->messages);
		break;
	default:
		return 0;
	}
	vcs_changed_locked(cluster);
	return err;
}

static int send_group_locked(struct vcs_cluster *cluster, u64 generation,
			     u32 index)
{
	const struct vcs_group *group = &cluster->groups->groups[index];
	struct vcs_record record = {
		.kind = VCS_RECORD_SYNC_GROUP,
		.generation = generation,
		.index = index,
		.level = group->level,
		.flags = group->storage_fence_ok ? VCS_STORAGE_ONLY : 0,
		.round = group->round,
		.finished = group->finished,
		.messages = group->messages,
		.held = group->held,
	};

	strscpy(record.name, group->name, sizeof(record.name));
	return vcs_outbox_send_locked(cluster, &record);
}

static int send_places_locked(struct vcs_cluster *cluster, u64 generation,
			      u32 index, u32 from)
{
	const struct vcs_group *group = &cluster->groups->groups[index];
	struct place_on_wire wire[PLACES_IN_RECORD];
	struct vcs_record record = {
		.kind = VCS_RECORD_SYNC_PLACES,
		.generation = generation,
		.index = index,
		.bytes.data = (const u8 *)wire,
	};
	const struct vcs_place *place;
	u32 i, nr = 0;

	for (i = from; i < min(from + PLACES_IN_RECORD, VCS_GROUP_PLACES); i++) {
		place = &group->places[i];
		if (place->state == VCS_PLACE_FREE)
			continue;
		wire[nr++] = (struct place_on_wire) {
			.index = i,
			.state = place->state,
			.step = place->step,
			.is_new = place->is_new,
			.nodeid = cpu_to_le32(place->nodeid),
			.listener = cpu_to_le32(place->listener),
			.incarnation = cpu_to_le64(place->incarnation),
			.joined = cpu_to_le64(place->joined),
			.read = cpu_to_le64(place->read),
		};
	}
	record.bytes.len = nr * sizeof(wire[0]);
	return nr ? vcs_outbox_send_locked(cluster, &record) : 0;
}

/* For each group: itself, then its places, as many as fit in a record. */
static int send_locked(struct vcs_cluster *cluster, u64 generation, u32 *cursor)
{
	const u32 parts = 1 + DIV_ROUND_UP(VCS_GROUP_PLACES, PLACES_IN_RECORD);
	u32 index, part;
	int err;

	for (; *cursor < VCS_GROUPS_MAX * parts; (*cursor)++) {
		index = *cursor / parts;
		part = *cursor % parts;
		if (!*cluster->groups->groups[index].name)
			continue;
		if (part)
			err = send_places_locked(cluster, generation, index,
						 (part - 1) * PLACES_IN_RECORD);
		else
			err = send_group_locked(cluster, generation, index);
		if (err)
			return err;
	}
	return 0;
}

static void take_places(struct vcs_group *group, const struct vcs_bytes *bytes)
{
	struct place_on_wire wire;
	u32 at;

	for (at = 0; at + sizeof(wire) <= bytes->len; at += sizeof(wire)) {
		memcpy(&wire, bytes->data + at, sizeof(wire));
		if (wire.index >= VCS_GROUP_PLACES ||
		    wire.state > VCS_PLACE_FAILED || wire.step > VCS_STEP_DONE)
			continue;
		group->places[wire.index] = (struct vcs_place) {
			.incarnation = le64_to_cpu(wire.incarnation),
			.nodeid = le32_to_cpu(wire.nodeid),
			.listener = le32_to_cpu(wire.listener),
			.state = wire.state,
			.step = wire.step,
			.is_new = wire.is_new,
			.joined = le64_to_cpu(wire.joined),
			.read = le64_to_cpu(wire.read),
		};
	}
}

static void take_locked(struct vcs_cluster *cluster,
			const struct vcs_record *record)
{
	struct vcs_groups *groups = cluster->groups;
	struct vcs_group *group;

	if (record->index >= VCS_GROUPS_MAX)
		return;
	group = &groups->groups[record->index];
	if (record->kind == VCS_RECORD_SYNC_PLACES) {
		take_places(group, &record->bytes);
		return;
	}
	strscpy(group->name, record->name, sizeof(group->name));
	group->level = record->level;
	group->storage_fence_ok = record->flags & VCS_STORAGE_ONLY;
	group->round = record->round;
	group->finished = record->finished;
	group->messages = record->messages;
	group->held = record->held;
	groups->last_round = max(groups->last_round, record->round);
}

static const struct vcs_record_owner group_records = {
	.kinds = BIT_ULL(VCS_RECORD_GROUP_JOIN) |
		 BIT_ULL(VCS_RECORD_GROUP_LEAVE) |
		 BIT_ULL(VCS_RECORD_GROUP_STEPS) |
		 BIT_ULL(VCS_RECORD_GROUP_RENEW) |
		 BIT_ULL(VCS_RECORD_GROUP_MESSAGE) |
		 BIT_ULL(VCS_RECORD_GROUP_READ) |
		 BIT_ULL(VCS_RECORD_SYNC_GROUP) | BIT_ULL(VCS_RECORD_SYNC_PLACES),
	.deliver_locked = deliver_locked,
	.delivered_locked = look_at_fences_locked,
	.send_locked = send_locked,
	.take_locked = take_locked,
};

static void destroy(struct vcs_cluster *cluster)
{
	kvfree(cluster->groups);
	cluster->groups = NULL;
}

static const struct vcs_subsys group_part = {
	.destroy = destroy,
};

int vcs_groups_setup(struct vcs_cluster *cluster)
{
	cluster->groups = kvzalloc(sizeof(*cluster->groups), GFP_KERNEL);
	if (!cluster->groups)
		return -ENOMEM;
	vcs_record_own(cluster, &group_records);
	vcs_subsys_add(cluster, &group_part);
	return 0;
}
