// SPDX-License-Identifier: GPL-2.0-only
/*
 * The group protocol. It replicates the group state (group.h) through agreed messages, sends the
 * state to new members, and reports the joins, leaves and recovery progress of the local listeners.
 *
 * A view change may drop a message, so each join, leave or progress report is resent until it has
 * taken effect in the group state. At most one message of each of these types is in flight.
 *
 * A core without VCS_FORMAT_VERSIONS would admit any listener to a group that has a version, so it
 * must never hold the state of such a group (safety.rst, G11). A join with a version is therefore
 * sent only once all members have shown that they support the format. To make them show it, the
 * joiner sends an empty GROUP_LEAVE, which every core accepts and the newer ones answer in kind. An
 * older core that joins later is evicted at the start of the state transfer.
 *
 * Locking: cluster.lock.
 */
#include <linux/kernel.h>
#include <linux/mm.h>
#include <linux/slab.h>

#include "core/subsys.h"
#include "core/view.h"
#include "fence/fence.h"
#include "fence/list.h"
#include "fence/unfence.h"
#include "msg/codec.h"
#include "msg/msg.h"
#include "group_proto.h"
#include "message.h"
#include "state.h"

struct wire_step {
	__le64 recovery_seq;
	u8 step;
} __packed;

/* In wire_join.level: a __le32 version follows the name. */
#define WIRE_JOIN_HAS_VERSION	0x80

struct wire_join {
	u8 level;
	u8 storage_fence_ok;
	__le32 listener;
	u8 name_len;
	/* @name_len bytes, and then the version if there is one */
	char name[VCS_LISTENER_NAME_MAX + sizeof(__le32)];
} __packed;

struct wire_leave {
	__le32 listener;
	u8 withdrawn;
} __packed;

struct wire_slot {
	u8 index;
	u8 state;
	u8 step;
	u8 is_new;
	__le32 nodeid;
	__le32 listener;
	__le64 incarnation;
	__le64 joined_seq;
	__le64 read;
} __packed;

/* The number of slots that fit in one SYNC_SLOTS message. */
#define SLOTS_PER_MSG		((u32)((VCS_MSG_BODY_MAX - VCS_SYNC_SLOTS_HEADER_LEN) / \
				       sizeof(struct wire_slot)))

bool vcs_groups_have_pending_withdrawal_locked(struct vcs_cluster *cluster)
{
	const struct vcs_group *group;
	const struct vcs_slot *slot;

	vcs_groups_for_each(group, vcs_cluster_groups_locked(cluster))
		vcs_group_for_each(slot, group)
			if (slot->withdrawn && slot->state == VCS_SLOT_MEMBER)
				return true;
	return false;
}

void vcs_find_stateful_departed_nodes_locked(struct vcs_cluster *cluster,
					     const struct vcs_view_update *update,
					     unsigned long *stateful)
{
	const struct vcs_departed *d;
	u32 i;

	lockdep_assert_held(&cluster->lock);
	for (i = 0; i < update->nr_departed; i++) {
		d = &update->departed[i];
		if (d->reason == VCS_LEAVE_ABSENT || d->reason == VCS_LEAVE_POWERED_OFF ||
		    vcs_groups_have_member(cluster->groups, d->nodeid,
					   d->incarnation))
			__set_bit(i, stateful);
	}
}

/*
 * Remove fenced incarnations from the groups, even if they are still in the view (safety.rst, S4).
 * If a node is only storage-fenced but a group needs it powered off, request a power fence.
 */
static void groups_apply_fence_results_locked(struct vcs_cluster *cluster)
{
	struct vcs_fence_list *fences = vcs_cluster_fence_list_locked(cluster);
	struct vcs_fence_entry *entry;
	u32 i;

	for (i = 0; i < fences->nr; i++) {
		entry = &fences->entries[i];
		if (vcs_fence_entry_is_complete(entry, true) &&
		    vcs_view_has_incarnation(vcs_current_view_locked(cluster), entry->nodeid,
					     entry->incarnation))
			vcs_groups_remove_fenced_node(cluster->groups, entry->nodeid,
						      entry->incarnation,
						      entry->storage_fenced);
		if (vcs_fence_entry_is_storage_only(entry) &&
		    vcs_groups_need_power_off(cluster->groups, entry->nodeid,
					      entry->incarnation))
			vcs_fence_require_power_off_locked(cluster, entry);
	}
}

/*
 * If a view change aborted the state transfer to this node, discard the partially received group
 * state, because the next transfer starts from scratch.
 */
void vcs_groups_apply_view_locked(struct vcs_cluster *cluster,
				  const struct vcs_view_update *update)
{
	lockdep_assert_held(&cluster->lock);
	if (!vcs_has_replicated_state_locked(cluster))
		memset(cluster->groups, 0, sizeof(*cluster->groups));
	vcs_groups_apply_view(cluster->groups, update->generation, update->members,
			      update->nr_members, update->departed,
			      update->nr_departed);
	groups_apply_fence_results_locked(cluster);
}

static enum vcs_group_phase slot_to_group_phase(const struct vcs_group *group,
						const struct vcs_slot *slot)
{
	switch (slot->state) {
	case VCS_SLOT_JOINING:
		return VCS_GROUP_JOINING;
	case VCS_SLOT_LEFT:
		return VCS_GROUP_LEFT;
	case VCS_SLOT_WITHDRAWN:
		return VCS_GROUP_WITHDRAWN;
	case VCS_SLOT_FAILED:
		return VCS_GROUP_FAILED;
	}
	if (vcs_group_is_running(group))
		return VCS_GROUP_RUNNING;
	return VCS_GROUP_STOPPING + slot->step;
}

u32 vcs_groups_list_members_locked(struct vcs_cluster *cluster,
				   struct vcs_group_info *infos, u32 max_infos)
{
	const struct vcs_slot *slot;
	const struct vcs_group *group;
	struct vcs_group_info *info;
	u32 nr = 0;

	lockdep_assert_held(&cluster->lock);
	if (cluster->leaving) /* the group state is stale during teardown */
		return 0;
	vcs_groups_for_each(group, cluster->groups) {
		vcs_group_for_each(slot, group) {
			if (slot->state == VCS_SLOT_FREE || nr++ >= max_infos)
				continue;
			info = &infos[nr - 1];
			strscpy(info->name, group->name, sizeof(info->name));
			info->recovery_seq = group->recovery_seq;
			info->incarnation = slot->incarnation;
			info->nodeid = slot->nodeid;
			info->phase = slot_to_group_phase(group, slot);
			info->level = group->level;
		}
	}
	return nr;
}

static void apply_join_locked(struct vcs_cluster *cluster,
			      const struct vcs_member *from, const char *name,
			      const struct wire_join *wire, u32 version)
{
	u32 listener = le32_to_cpu(wire->listener);
	struct vcs_listener_state *st;
	int err = -ESHUTDOWN;

	/* An incarnation that is fenced or waiting to be fenced must not join a group. */
	if (!vcs_fence_list_find(vcs_cluster_fence_list_locked(cluster), from->nodeid,
				 from->incarnation))
		err = vcs_groups_join(cluster->groups, name, wire->level,
				      wire->storage_fence_ok, version, from->nodeid,
				      from->incarnation, listener);
	/*
	 * With any other error, the listener's join request has already taken effect or will be
	 * sent again.
	 */
	if ((err != -EINVAL && err != -EPROTO && err != -ENOSPC) ||
	    from->nodeid != cluster->local_nodeid)
		return;
	st = vcs_listener_find_locked(cluster, listener);
	if (st && !vcs_listener_is_inactive(st))
		vcs_listener_reject_locked(st, err);
}

static void receive_joins_locked(struct vcs_cluster *cluster,
				 const struct vcs_member *from,
				 const struct vcs_bytes *bytes)
{
	const size_t head = offsetof(struct wire_join, name);
	char name[VCS_LISTENER_NAME_MAX + 1];
	struct wire_join wire;
	u32 pos, tail;

	for (pos = 0; pos + head <= bytes->len; pos += head + wire.name_len + tail) {
		__le32 version = 0;

		memcpy(&wire, bytes->data + pos, head);
		tail = wire.level & WIRE_JOIN_HAS_VERSION ? sizeof(version) : 0;
		wire.level &= ~WIRE_JOIN_HAS_VERSION;
		if (wire.name_len > VCS_LISTENER_NAME_MAX ||
		    wire.name_len + tail > bytes->len - pos - head)
			return;
		memcpy(&version, bytes->data + pos + head + wire.name_len, tail);
		memcpy(name, bytes->data + pos + head, wire.name_len);
		name[wire.name_len] = '\0';
		if (vcs_listener_name_is_valid(name) &&
		    wire.level < VCS_LEVEL_OBSERVER)
			apply_join_locked(cluster, from, name, &wire, le32_to_cpu(version));
	}
}

static void receive_leaves_locked(struct vcs_cluster *cluster,
				  const struct vcs_member *from,
				  const struct vcs_bytes *bytes)
{
	struct wire_leave wire;
	u32 pos;

	for (pos = 0; pos + sizeof(wire) <= bytes->len; pos += sizeof(wire)) {
		memcpy(&wire, bytes->data + pos, sizeof(wire));
		vcs_groups_leave(cluster->groups, from->nodeid,
				 from->incarnation, le32_to_cpu(wire.listener),
				 wire.withdrawn ? VCS_SLOT_WITHDRAWN :
						  VCS_SLOT_LEFT);
	}
}

/* Apply a batch of recovery progress reports. Reports for an earlier recovery are ignored. */
static void receive_progress_reports_locked(struct vcs_cluster *cluster,
					    const struct vcs_member *from,
					    const struct vcs_bytes *bytes)
{
	struct wire_step wire;
	u32 pos;

	for (pos = 0; pos + sizeof(wire) <= bytes->len; pos += sizeof(wire)) {
		memcpy(&wire, bytes->data + pos, sizeof(wire));
		vcs_groups_apply_recovery_step(cluster->groups, le64_to_cpu(wire.recovery_seq),
					       from->nodeid, from->incarnation, wire.step);
	}
}

/*
 * Called when a local listener's GROUP_RESYNC is delivered. Drops the earlier group messages. The
 * listener's new client does not need those messages, because the client gets the current state
 * from the other members in the following recovery.
 */
static void listener_complete_resync_locked(struct vcs_cluster *cluster, u32 listener)
{
	struct vcs_listener_state *st = vcs_listener_find_locked(cluster, listener);

	if (!st)
		return;
	vcs_inbox_purge_for_resync_locked(st, vcs_groups_find(cluster->groups, st->name));
	st->needs_resync = false;
}

/* If the delivered batch came from this node, allow the next batch of that type to be sent. */
static void clear_own_batch_in_flight_locked(const struct vcs_cluster *cluster, u32 nodeid,
					     u64 *generation)
{
	if (nodeid == cluster->local_nodeid)
		*generation = 0;
}

static int groups_dispatch_msg_locked(struct vcs_cluster *cluster, u32 nodeid,
				      const struct vcs_msg *msg)
{
	const struct vcs_member *from = vcs_view_member(vcs_current_view_locked(cluster), nodeid);
	struct vcs_group *group;
	struct vcs_slot *member;
	int err = 0;

	member = vcs_groups_find_member(cluster->groups, nodeid, from->incarnation,
					msg->listener, &group);
	switch (msg->type) {
	case VCS_MSG_GROUP_JOIN:
		vcs_hostname_store(&cluster->listeners->hostnames, nodeid, msg->hostname);
		receive_joins_locked(cluster, from, &msg->bytes);
		clear_own_batch_in_flight_locked(cluster, nodeid,
						 &cluster->listeners->joins_generation);
		break;
	case VCS_MSG_GROUP_LEAVE:
		if (!msg->bytes.len) {
			cluster->listeners->formats_wanted_generation =
				vcs_current_view_locked(cluster)->generation;
			break;
		}
		receive_leaves_locked(cluster, from, &msg->bytes);
		clear_own_batch_in_flight_locked(cluster, nodeid,
						 &cluster->listeners->leaves_generation);
		break;
	case VCS_MSG_GROUP_STEPS:
		vcs_hostname_store(&cluster->listeners->hostnames, nodeid, msg->hostname);
		receive_progress_reports_locked(cluster, from, &msg->bytes);
		clear_own_batch_in_flight_locked(cluster, nodeid,
						 &cluster->listeners->steps_generation);
		break;
	case VCS_MSG_GROUP_RESYNC:
		if (member)
			vcs_group_resync_member(cluster->groups, group, member);
		if (nodeid == cluster->local_nodeid)
			listener_complete_resync_locked(cluster, msg->listener);
		break;
	case VCS_MSG_GROUP_MESSAGE:
		if (member)
			err = vcs_receive_group_msg_locked(cluster, from, group, msg);
		break;
	case VCS_MSG_GROUP_READ:
		if (member)
			vcs_group_set_nr_msgs_read(group, member, msg->messages);
		break;
	default:
		return 0;
	}
	vcs_subsys_notify_change_locked(cluster);
	return err;
}

static noinline int evict_cores_without_versions_locked(struct vcs_cluster *cluster)
{
	struct vcs_msg msg = { .type = VCS_MSG_DIVERGED, .reason = VCS_REASON_TOO_OLD };

	return vcs_outbox_queue_locked(cluster, &msg);
}

static int send_sync_group_msg_locked(struct vcs_cluster *cluster, u64 generation, u32 index)
{
	const struct vcs_group *group = &cluster->groups->groups[index];
	struct vcs_msg msg = {
		.type = VCS_MSG_SYNC_GROUP,
		.generation = generation,
		.index = index,
		.level = group->level,
		.version = group->version,
		.format = group->version ? VCS_FORMAT_VERSIONS : 0,
		.flags = group->storage_fence_ok ? VCS_SYNC_STORAGE_FENCE_OK : 0,
		.recovery_seq = group->recovery_seq,
		.finished_seq = group->finished_seq,
		.messages = group->messages,
		.held = group->held,
	};

	strscpy(msg.name, group->name, sizeof(msg.name));
	return vcs_outbox_queue_locked(cluster, &msg);
}

static int send_sync_slots_msg_locked(struct vcs_cluster *cluster, u64 generation,
				      u32 index, u32 from)
{
	const struct vcs_group *group = &cluster->groups->groups[index];
	struct wire_slot wire[SLOTS_PER_MSG];
	struct vcs_msg msg = {
		.type = VCS_MSG_SYNC_SLOTS,
		.generation = generation,
		.index = index,
		.bytes.data = (const u8 *)wire,
	};
	const struct vcs_slot *slot;
	u32 i, nr = 0;

	for (i = from; i < min(from + SLOTS_PER_MSG, VCS_GROUP_SLOTS); i++) {
		slot = &group->slots[i];
		if (slot->state == VCS_SLOT_FREE)
			continue;
		wire[nr++] = (struct wire_slot) {
			.index = i,
			.state = slot->state,
			.step = slot->step,
			.is_new = slot->is_new,
			.nodeid = cpu_to_le32(slot->nodeid),
			.listener = cpu_to_le32(slot->listener),
			.incarnation = cpu_to_le64(slot->incarnation),
			.joined_seq = cpu_to_le64(slot->joined_seq),
			.read = cpu_to_le64(slot->read),
		};
	}
	msg.bytes.len = nr * sizeof(wire[0]);
	return nr ? vcs_outbox_queue_locked(cluster, &msg) : 0;
}

/* For each group, send one SYNC_GROUP message followed by its SYNC_SLOTS messages. */
static int groups_send_state_locked(struct vcs_cluster *cluster, u64 generation, u32 *cursor)
{
	const u32 parts = 1 + DIV_ROUND_UP(VCS_GROUP_SLOTS, SLOTS_PER_MSG);
	u32 index, part;
	int err;

	for (; *cursor < VCS_GROUPS_MAX * parts; (*cursor)++) {
		index = *cursor / parts;
		part = *cursor % parts;
		if (!*cluster->groups->groups[index].name)
			continue;
		if (!part && cluster->groups->groups[index].version) {
			err = evict_cores_without_versions_locked(cluster);
			if (err)
				return err;
		}
		if (part)
			err = send_sync_slots_msg_locked(cluster, generation, index,
							 (part - 1) * SLOTS_PER_MSG);
		else
			err = send_sync_group_msg_locked(cluster, generation, index);
		if (err)
			return err;
	}
	return 0;
}

static void apply_sync_slots_msg(struct vcs_group *group, const struct vcs_bytes *bytes)
{
	struct wire_slot wire;
	u32 pos;

	for (pos = 0; pos + sizeof(wire) <= bytes->len; pos += sizeof(wire)) {
		memcpy(&wire, bytes->data + pos, sizeof(wire));
		if (wire.index >= VCS_GROUP_SLOTS ||
		    wire.state > VCS_SLOT_FAILED || wire.step > VCS_STEP_DONE)
			continue;
		group->slots[wire.index] = (struct vcs_slot) {
			.incarnation = le64_to_cpu(wire.incarnation),
			.nodeid = le32_to_cpu(wire.nodeid),
			.listener = le32_to_cpu(wire.listener),
			.state = wire.state,
			.step = wire.step,
			.is_new = wire.is_new,
			.joined_seq = le64_to_cpu(wire.joined_seq),
			.read = le64_to_cpu(wire.read),
		};
	}
}

static void groups_apply_state_msg_locked(struct vcs_cluster *cluster, const struct vcs_msg *msg)
{
	struct vcs_groups *groups = cluster->groups;
	struct vcs_group *group;

	if (msg->index >= VCS_GROUPS_MAX)
		return;
	group = &groups->groups[msg->index];
	if (msg->type == VCS_MSG_SYNC_SLOTS) {
		apply_sync_slots_msg(group, &msg->bytes);
		return;
	}
	strscpy(group->name, msg->name, sizeof(group->name));
	group->level = msg->level;
	group->version = msg->version;
	group->storage_fence_ok = msg->flags & VCS_SYNC_STORAGE_FENCE_OK;
	group->recovery_seq = msg->recovery_seq;
	group->finished_seq = msg->finished_seq;
	group->messages = msg->messages;
	group->held = msg->held;
	groups->last_seq = max(groups->last_seq, msg->recovery_seq);
}

static const struct vcs_msg_handler groups_msg_handler = {
	.types = BIT_ULL(VCS_MSG_GROUP_JOIN) |
		 BIT_ULL(VCS_MSG_GROUP_LEAVE) |
		 BIT_ULL(VCS_MSG_GROUP_STEPS) |
		 BIT_ULL(VCS_MSG_GROUP_RESYNC) |
		 BIT_ULL(VCS_MSG_GROUP_MESSAGE) |
		 BIT_ULL(VCS_MSG_GROUP_READ) |
		 BIT_ULL(VCS_MSG_SYNC_GROUP) | BIT_ULL(VCS_MSG_SYNC_SLOTS),
	.deliver_locked = groups_dispatch_msg_locked,
	.post_deliver_locked = groups_apply_fence_results_locked,
	.sync_send_locked = groups_send_state_locked,
	.sync_apply_locked = groups_apply_state_msg_locked,
};

static void groups_destroy(struct vcs_cluster *cluster)
{
	kvfree(cluster->groups);
	cluster->groups = NULL;
}

/* Once in a view, and only if a member wants to know, show which formats this node supports. */
static noinline void show_formats_locked(struct vcs_cluster *cluster)
{
	struct vcs_listeners *listeners = cluster->listeners;
	struct vcs_msg msg = { .type = VCS_MSG_GROUP_LEAVE, .bytes.data = "" };
	u64 wanted = listeners->formats_wanted_generation;

	if (wanted != listeners->format_sent_generation && vcs_sync_is_done_locked(cluster) &&
	    wanted == vcs_current_view_locked(cluster)->generation &&
	    !vcs_outbox_queue_locked(cluster, &msg))
		listeners->format_sent_generation = wanted;
}

static const struct vcs_subsys groups_subsys = {
	.changed_locked = show_formats_locked,
	.destroy = groups_destroy,
};

int vcs_groups_setup(struct vcs_cluster *cluster)
{
	cluster->groups = kvzalloc(sizeof(*cluster->groups), GFP_KERNEL);
	if (!cluster->groups)
		return -ENOMEM;
	vcs_msg_register_handler(cluster, &groups_msg_handler);
	vcs_subsys_add(cluster, &groups_subsys);
	return 0;
}

/*
 * The payload of one GROUP_JOIN, GROUP_LEAVE or GROUP_STEPS message. The requests of several
 * listeners are batched, because a node has one listener per filesystem. Requests accumulate while
 * the previous batch is in flight, and those that do not fit go in a later batch.
 */
struct group_batch {
	u8 data[900];
	u32 len;
};

/*
 * The send helpers are noinline, so that their struct vcs_msg does not add to the caller's stack
 * frame, which is already large.
 */
static noinline int send_resync_locked(struct vcs_cluster *cluster, u32 listener)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_GROUP_RESYNC,
		.listener = listener,
	};

	return vcs_outbox_queue_locked(cluster, &msg);
}

static noinline int send_nr_msgs_read_locked(struct vcs_cluster *cluster, u32 listener, u64 read)
{
	struct vcs_msg msg = {
		.type = VCS_MSG_GROUP_READ,
		.listener = listener,
		.messages = read,
	};

	return vcs_outbox_queue_locked(cluster, &msg);
}

static bool group_batch_append(struct group_batch *batch, const void *data, size_t len)
{
	if (batch->len + len > sizeof(batch->data))
		return false;
	memcpy(batch->data + batch->len, data, len);
	batch->len += len;
	return true;
}

static bool batch_add_join(struct group_batch *joins, const struct vcs_listener_state *st)
{
	__le32 version = cpu_to_le32(st->version);
	struct wire_join wire = {
		.level = st->level | (version ? WIRE_JOIN_HAS_VERSION : 0),
		.storage_fence_ok = st->storage_fence_ok,
		.listener = cpu_to_le32(st->number),
		.name_len = strlen(st->name),
	};

	memcpy(wire.name, st->name, wire.name_len);
	memcpy(wire.name + wire.name_len, &version, sizeof(version));
	return group_batch_append(joins, &wire, offsetof(typeof(wire), name) + wire.name_len +
						(version ? sizeof(version) : 0));
}

static bool batch_add_leave(struct group_batch *leaves, u32 listener, bool withdrawn)
{
	struct wire_leave wire = {
		.listener = cpu_to_le32(listener),
		.withdrawn = withdrawn,
	};

	return group_batch_append(leaves, &wire, sizeof(wire));
}

static bool batch_add_progress_report(struct group_batch *steps, u64 seq, enum vcs_slot_step step)
{
	struct wire_step wire = {
		.recovery_seq = cpu_to_le64(seq),
		.step = step,
	};

	return group_batch_append(steps, &wire, sizeof(wire));
}

static noinline int batch_send_locked(struct vcs_cluster *cluster, enum vcs_msg_type type,
				      const struct group_batch *batch)
{
	struct vcs_msg msg = {
		.type = type,
		.bytes = { .data = batch->data, .len = batch->len },
	};

	vcs_hostname_get_local(msg.hostname, sizeof(msg.hostname));
	return vcs_outbox_queue_locked(cluster, &msg);
}

/*
 * True if this node may ask to join @group. It must not ask while it is the target of a pending
 * fence, or while an earlier local listener with the same name is still in @group. In both cases
 * the members would ignore the request, and this node would resend it endlessly.
 */
static bool may_request_join_locked(struct vcs_cluster *cluster, struct vcs_group *group)
{
	u32 nodeid = cluster->local_nodeid;
	u64 incarnation = cluster->incarnation;

	return !vcs_fence_list_find(vcs_cluster_fence_list_locked(cluster), nodeid, incarnation) &&
	       !(group && vcs_group_find_slot(group, nodeid, incarnation));
}

static void maybe_add_join_locked(const struct vcs_listener_state *st, u64 generation,
				  struct group_batch *joins)
{
	if (st->version && vcs_member_without_format_locked(st->cluster, VCS_FORMAT_VERSIONS))
		st->cluster->listeners->formats_wanted_generation = generation;
	else
		batch_add_join(joins, st);
}

static void maybe_add_progress_report_locked(struct vcs_listener_state *st,
					     const struct vcs_group *group,
					     const struct vcs_slot *slot,
					     struct group_batch *steps)
{
	enum vcs_slot_step step = vcs_member_unreported_recovery_step(st->phase, st->recovery_seq,
								      group, slot);

	if (step != VCS_STEP_NONE &&
	    (step != VCS_STEP_DONE || !vcs_recovery_msg_in_flight_locked(st)))
		batch_add_progress_report(steps, group->recovery_seq, step);
}

/*
 * Send GROUP_READ whenever the listener has read another VCS_GROUP_READ_INTERVAL group messages,
 * so that flow control rarely blocks the senders.
 */
static void maybe_report_nr_msgs_read_locked(struct vcs_listener_state *st, u64 generation,
					     const struct vcs_group *group,
					     const struct vcs_slot *slot)
{
	u64 read = vcs_messages_nr_read_locked(st, group);
	u64 known = slot->read;

	if (st->reported_read_generation == generation)
		known = max(known, st->reported_read);
	if (read - known < VCS_GROUP_READ_INTERVAL ||
	    send_nr_msgs_read_locked(st->cluster, st->number, read))
		return;
	st->reported_read = read;
	st->reported_read_generation = generation;
}

static void member_send_pending_msgs_locked(struct vcs_listener_state *st, u64 generation,
					    const struct vcs_group *group,
					    const struct vcs_slot *slot,
					    struct group_batch *steps)
{
	if (st->needs_resync && st->resync_generation != generation &&
	    !send_resync_locked(st->cluster, st->number))
		st->resync_generation = generation;
	if (slot->state != VCS_SLOT_MEMBER)
		return;
	vcs_messages_submit_locked(st, group);
	maybe_report_nr_msgs_read_locked(st, generation, group, slot);
	maybe_add_progress_report_locked(st, group, slot, steps);
}

/*
 * Send the pending messages of all local listeners. Join requests are held back until this node is
 * unfenced, so that the other members can fence every node that is in a group (reserve.rst, R1).
 */
static void listeners_send_pending_msgs_locked(struct vcs_cluster *cluster, u64 generation)
{
	struct vcs_listeners *listeners = cluster->listeners;
	struct group_batch joins = { .len = 0 }, steps = { .len = 0 };
	struct vcs_listener_state *st;
	struct vcs_group *group;
	struct vcs_slot *slot;

	vcs_listeners_for_each(st, cluster) {
		if (vcs_is_observer(st) || st->unregistering || vcs_listener_is_inactive(st))
			continue;
		slot = vcs_find_local_slot_locked(cluster, st->name, st->number, &group);
		if (slot)
			member_send_pending_msgs_locked(st, generation, group, slot, &steps);
		else if (listeners->joins_generation != generation &&
			 may_request_join_locked(cluster, group) &&
			 !vcs_unfence_pending_method_locked(cluster))
			maybe_add_join_locked(st, generation, &joins);
	}
	show_formats_locked(cluster);
	if (joins.len && !batch_send_locked(cluster, VCS_MSG_GROUP_JOIN, &joins))
		listeners->joins_generation = generation;
	if (steps.len && listeners->steps_generation != generation &&
	    !batch_send_locked(cluster, VCS_MSG_GROUP_STEPS, &steps))
		listeners->steps_generation = generation;
}

/*
 * True if the listener may still do I/O. That is the case until it has unregistered, or has
 * withdrawn and has no callback running.
 */
static bool listener_may_do_io_locked(struct vcs_cluster *cluster, u32 number)
{
	const struct vcs_listener_state *st;

	st = vcs_listener_find_locked(cluster, number);
	return st && (st->phase != VCS_PHASE_WITHDRAWN || st->in_callback);
}

/*
 * True during system shutdown. Devices are removed early in the shutdown, so a listener may get an
 * I/O error and withdraw even though some of the listener's I/O is still in flight.
 */
static bool system_is_shutting_down(void)
{
	return system_state >= SYSTEM_HALT && system_state <= SYSTEM_RESTART;
}

/*
 * Send GROUP_LEAVE for each local listener that has unregistered or withdrawn but still has a slot.
 * Send nothing during system shutdown: I/O may still be in flight then, so the other members must
 * treat this node as failed.
 */
static void send_group_leaves_locked(struct vcs_cluster *cluster, u64 generation)
{
	struct group_batch leaves = { .len = 0 };
	const struct vcs_slot *slot;
	struct vcs_group *group;

	if (cluster->listeners->leaves_generation == generation ||
	    system_is_shutting_down())
		return;
	vcs_groups_for_each(group, vcs_cluster_groups_locked(cluster)) {
		slot = vcs_group_find_slot(group, cluster->local_nodeid,
					   cluster->incarnation);
		if (slot && !listener_may_do_io_locked(cluster, slot->listener))
			batch_add_leave(&leaves, slot->listener, slot->withdrawn);
	}
	if (leaves.len && !batch_send_locked(cluster, VCS_MSG_GROUP_LEAVE, &leaves))
		cluster->listeners->leaves_generation = generation;
}

void vcs_groups_send_pending_msgs_locked(struct vcs_cluster *cluster)
{
	u64 generation;

	lockdep_assert_held(&cluster->lock);
	if (cluster->state != VCS_CLUSTER_MEMBER || !vcs_supports_agreed_msgs(cluster) ||
	    !vcs_sync_is_done_locked(cluster))
		return;
	generation = vcs_current_view_locked(cluster)->generation;
	send_group_leaves_locked(cluster, generation);
	listeners_send_pending_msgs_locked(cluster, generation);
}
