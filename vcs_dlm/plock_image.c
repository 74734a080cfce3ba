// SPDX-License-Identifier: GPL-2.0-only
/*
 * A node's POSIX locks vanish with it. But vcs-guestd must learn which disk images a failed host's
 * QEMU had locked (guestd.rst), so all members keep a copy of the shared locks on three bytes.
 * These copies take no part in deciding requests.
 *
 * Each change is a group message. In a recovery that adds members, each node sends them a snapshot
 * of its image locks.
 */
#include <asm/byteorder.h>
#include <linux/bits.h>
#include <linux/errno.h>
#include <linux/sched/mm.h>
#include <linux/slab.h>
#include <linux/string.h>

#include "plock_image.h"

/* The bytes that tools/vcs-guestd/virt/image_locks.c looks for. */
const u64 image_offsets[IMAGE_BYTES] = { 101, 201, 1000 };

static int compare_owner(const void *key, const struct rb_node *node)
{
	const struct image_lock *a = key, *b = rb_entry(node, struct image_lock, by_owner);

	return plock_cmp(a->number, b->number) ?: plock_cmp(a->nodeid, b->nodeid) ?:
	       plock_cmp(a->owner, b->owner);
}

static bool owner_is_less(struct rb_node *a, const struct rb_node *b)
{
	return compare_owner(rb_entry(a, struct image_lock, by_owner), b) < 0;
}

static struct image_lock *find_held(const struct image_locks *images, const struct image_lock *key)
{
	return rb_entry_safe(rb_find(key, &images->by_owner, compare_owner), struct image_lock,
			     by_owner);
}

static struct image_lock *append_copy(struct list_head *list, const struct image_lock *lock)
{
	struct image_lock *copy = kmemdup(lock, sizeof(*lock), GFP_PLOCK);

	list_add_tail(&copy->node, list);
	return copy;
}

static void lock_free(struct image_lock *lock)
{
	list_del(&lock->node);
	kfree(lock);
}

static void free_all(struct list_head *list)
{
	struct image_lock *lock, *next;

	list_for_each_entry_safe(lock, next, list, node)
		lock_free(lock);
}

static void set_held(struct image_locks *images, const struct image_lock *new)
{
	struct image_lock *old = find_held(images, new);

	if (old) {
		rb_erase(&old->by_owner, &images->by_owner);
		lock_free(old);
	}
	if (new->bytes)
		rb_add(&append_copy(&images->held, new)->by_owner, &images->by_owner,
		       owner_is_less);
}

/* After -EAGAIN, this is called again when a local message is delivered. */
static int send_all(struct image_locks *images, struct list_head *list, struct vcs_recovery_id id)
{
	struct image_lock *lock;
	unsigned int nr;
	int err;

	while (!list_empty(list)) {
		nr = 0;
		list_for_each_entry(lock, list, node) {
			images->message[nr++] = (struct image_wire_lock) {
				.number = cpu_to_le64(lock->number),
				.owner = cpu_to_le64(lock->owner),
				.bytes = cpu_to_le64(lock->bytes),
			};
			if (nr == IMAGE_MESSAGE_LOCKS)
				break;
		}
		while ((err = vcs_listener_send(images->listener, id, images->message,
						nr * sizeof(*images->message))) == -ENOMEM)
			memalloc_retry_wait(GFP_NOIO);
		if (err)
			return err;
		while (nr--)
			lock_free(list_first_entry(list, struct image_lock, node));
	}
	return 0;
}

static u64 change_local(struct image_locks *images, const struct plock *range, bool is_locked)
{
	struct image_lock new = {
		.number = range->number, .owner = range->owner, .nodeid = images->local_nodeid,
	};
	const struct image_lock *old;
	u32 bytes = 0, before, i;

	for (i = 0; i < IMAGE_BYTES; i++)
		if (range->start <= image_offsets[i] && image_offsets[i] <= range->end)
			bytes |= BIT(i);
	old = bytes ? find_held(images, &new) : NULL;
	before = old ? old->bytes : 0;
	new.bytes = is_locked ? before | bytes : before & ~bytes;
	if (new.bytes == before)
		return 0;
	set_held(images, &new);
	append_copy(&images->changes, &new);
	send_all(images, &images->changes, VCS_NO_RECOVERY);
	return ++images->nr_changed;
}

u64 image_locks_add(struct image_locks *images, const struct plock *lock)
{
	return !lock->exclusive && lock->start == lock->end ? change_local(images, lock, true) : 0;
}

u64 image_locks_remove(struct image_locks *images, const struct plock *range)
{
	return change_local(images, range, false);
}

int image_locks_receive(struct image_locks *images, u32 nodeid, bool in_recovery, const void *data,
			size_t len)
{
	struct image_lock lock = { .nodeid = nodeid };
	struct image_wire_lock wire;
	size_t at;

	if (len % sizeof(wire))
		return -EPROTO;
	if (nodeid == images->local_nodeid) {
		images->nr_delivered += in_recovery ? 0 : len / sizeof(wire);
		send_all(images, &images->changes, VCS_NO_RECOVERY);
		return 0;
	}
	if (in_recovery && !images->needs_snapshots)
		return 0;
	for (at = 0; at < len; at += sizeof(wire)) {
		memcpy(&wire, data + at, sizeof(wire));
		lock.number = le64_to_cpu(wire.number);
		lock.owner = le64_to_cpu(wire.owner);
		lock.bytes = le64_to_cpu(wire.bytes);
		set_held(images, &lock);
	}
	return 0;
}

/* Recovery */

static struct image_failure *find_failure(struct image_locks *images, u32 nodeid)
{
	struct image_failure *failure;

	list_for_each_entry(failure, &images->failures, node)
		if (failure->nodeid == nodeid)
			return failure;
	return NULL;
}

static void failure_free(struct image_failure *failure)
{
	if (!failure)
		return;
	free_all(&failure->locks);
	list_del(&failure->node);
	kfree(failure);
}

/* An aborted recovery reports a failure again, when the node's locks are gone already. */
static void remove_node(struct image_locks *images, u32 nodeid, bool has_failed)
{
	struct image_failure *failure = NULL;
	struct image_lock *lock, *next;

	if (has_failed && !find_failure(images, nodeid)) {
		failure = kmalloc(sizeof(*failure), GFP_PLOCK);
		failure->nodeid = nodeid;
		INIT_LIST_HEAD(&failure->locks);
		list_add_tail(&failure->node, &images->failures);
	}
	list_for_each_entry_safe(lock, next, &images->held, node) {
		if (lock->nodeid != nodeid)
			continue;
		rb_erase(&lock->by_owner, &images->by_owner);
		if (failure)
			list_move_tail(&lock->node, &failure->locks);
		else
			lock_free(lock);
	}
}

void image_locks_begin_recovery(struct image_locks *images, const struct vcs_change *change)
{
	const struct image_lock *lock;
	bool has_new_member = false;
	u32 i;

	for (i = 0; i < change->nr_left; i++)
		remove_node(images, change->left[i].nodeid, false);
	for (i = 0; i < change->nr_failed; i++)
		remove_node(images, change->failed[i].nodeid, !change->failed[i].joined);
	for (i = 0; i < change->nr_members; i++) {
		has_new_member |= change->members[i].joined;
		failure_free(find_failure(images, change->members[i].nodeid));
	}
	images->needs_snapshots = change->local->joined;
	if (images->needs_snapshots)
		image_locks_clear(images);
	free_all(&images->snapshot);
	list_for_each_entry(lock, &images->held, node)
		if (has_new_member && lock->nodeid == images->local_nodeid)
			append_copy(&images->snapshot, lock);
}

int image_locks_send_snapshot(struct image_locks *images, struct vcs_recovery_id id)
{
	return send_all(images, &images->snapshot, id);
}

void image_locks_clear(struct image_locks *images)
{
	struct image_failure *failure, *next;

	list_for_each_entry_safe(failure, next, &images->failures, node)
		failure_free(failure);
	images->by_owner = (struct rb_root){};
	free_all(&images->held);
	free_all(&images->changes);
	free_all(&images->snapshot);
}

void image_locks_init(struct image_locks *images, struct vcs_listener *listener, u32 local_nodeid)
{
	images->listener = listener;
	images->local_nodeid = local_nodeid;
	INIT_LIST_HEAD(&images->held);
	INIT_LIST_HEAD(&images->failures);
	INIT_LIST_HEAD(&images->changes);
	INIT_LIST_HEAD(&images->snapshot);
}
