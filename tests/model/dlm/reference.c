// SPDX-License-Identifier: GPL-2.0-only
/*
 * The POSIX locks of all nodes must behave like those of one local filesystem (safety.rst, K4).
 * That filesystem is the union of the nodes' VFSs, which are plain maps of bytes:
 *
 * - No lock is granted against it. A failed node's locks count until the DLM has recovered.
 * - A refusal, and each result of F_GETLK, was true at some instant during the call.
 * - Whenever no message is on its way, each pending request has a conflict.
 */
#include "model.h"

bool map_blocks(const struct byte_map *map, const struct call *call, bool is_same_node)
{
	for (unsigned int owner = 0; owner < OWNERS; owner++)
		for (unsigned int byte = call->first; byte <= call->last; byte++)
			if ((!is_same_node || owner != call->owner) &&
			    map->mode[call->file][owner][byte] + call->mode > 2 * SHARED)
				return true;
	return false;
}

static bool is_blocked(const struct call *call)
{
	const struct mount *other;
	const struct node *node;

	for_each_node(node) {
		other = live_mount(node, call->mount);
		if (other && map_blocks(&other->vfs, call, other == call->mount))
			return true;
	}
	return false;
}

void reference_check_grant(const struct call *range)
{
	const struct mount *mount = range->mount, *other;

	if (mount->is_dead)
		return;
	if (is_blocked(range))
		mount_fail(mount, "a POSIX lock has two owners");
	for (unsigned int i = 0; i < NODES; i++) {
		other = mount->recovered_mounts[i];
		if (other && other->is_dead && map_blocks(&other->vfs_at_death, range, false))
			mount_fail(mount, "a POSIX lock of node %u is granted before the recovery",
				   i + 1);
	}
	if (!mount->is_running)
		mount_fail(mount, "a POSIX lock is granted during a recovery");
}

void reference_observe(struct call *call)
{
	*(is_blocked(call) ? &call->was_blocked : &call->was_free) = true;
}

void reference_on_change(const struct mount *changed)
{
	const struct mount *mount;
	const struct node *node;

	for_each_node(node) {
		mount = live_mount(node, changed);
		for (unsigned int i = 0; mount && i < OWNERS * THREADS; i++)
			if (mount->calls[i / THREADS][i % THREADS])
				reference_observe(mount->calls[i / THREADS][i % THREADS]);
	}
}

/* Waiters */

static const struct plocks *settled_plocks(u32 nodeid, unsigned int number)
{
	const struct mount *mount = nodes[nodeid - 1].mounts[number];

	return mount && !mount->is_dead && mount->state == MOUNTED &&
	       mount->plocks->queues.may_grant && !mount->plocks->lock.owner ? mount->plocks : NULL;
}

static bool all_members_are_settled(const struct plocks *plocks, unsigned int number)
{
	for (unsigned int i = 0; i < plocks->queues.nr_peers; i++) {
		const struct plocks *peer = settled_plocks(plocks->queues.peers[i].nodeid, number);

		if (!peer || peer->epoch != plocks->epoch)
			return false;
	}
	return true;
}

static bool is_held(const struct plock *lock, unsigned int number)
{
	const struct byte_map *vfs = &nodes[lock->nodeid - 1].mounts[number]->vfs;

	for (u64 byte = lock->start; byte <= min(lock->end, BYTES - 1ULL); byte++)
		if (vfs->mode[lock->number][lock->owner - 1][byte] !=
		    (lock->exclusive ? EXCLUSIVE : SHARED))
			return false;
	return true;
}

static bool is_pending(const struct plock *lock, unsigned int number)
{
	const struct plocks *plocks = settled_plocks(lock->nodeid, number);
	const struct plock_queue *queue = plock_queue_find(&plocks->queues, lock->number);
	const struct plock_request *request;

	if (queue)
		list_for_each_entry(request, &queue->requests, node)
			if (!plock_cmp_age(&request->lock, lock))
				return true;
	return false;
}

static void check_queue(const struct mount *mount, const struct plock_queue *queue)
{
	const struct plock_request *request;

	list_for_each_entry(request, &queue->requests, node) {
		if (!is_pending(&request->lock, mount->number))
			mount_fail(mount, "the ask for a POSIX lock has outlived its request");
		if (request->lock.nodeid != mount->node->nodeid)
			continue;
		model_cover("blocked request", 1);
		if (!request->lock.wait || !request->is_blocked ||
		    !plock_conflicts(&request->lock, &request->blocker) ||
		    !is_held(&request->blocker, mount->number))
			mount_fail(mount, "pid %d waits for a POSIX lock that nobody holds",
				   request->lock.pid);
	}
}

void reference_check_waiters(unsigned int number)
{
	const struct plock_queue *queue;
	const struct plocks *plocks;
	const struct node *node;

	if (packets_in_flight[number])
		return;
	for_each_node(node) {
		plocks = settled_plocks(node->nodeid, number);
		if (!plocks || !all_members_are_settled(plocks, number))
			continue;
		list_for_each_entry(queue, &plocks->queues.busy, node)
			check_queue(node->mounts[number], queue);
		if (plocks->queues.nr_idle > plocks->queues.max_idle)
			mount_fail(node->mounts[number], "too many idle files are kept");
	}
}

/* Image locks */

static void check_images(const struct mount *mount, const struct list_head *locks,
			 const struct mount *holder)
{
	const struct image_lock *lock;
	u8 known[IMAGES] = {};

	list_for_each_entry(lock, locks, node)
		if (lock->nodeid == holder->node->nodeid)
			known[lock->owner - 1] = lock->bytes;
	for (unsigned int i = 0; i < IMAGES; i++) {
		model_cover("lock of a failed node", holder->is_dead && known[i]);
		if (holder->images_held[i] & ~known[i] || known[i] & ~holder->images_possible[i])
			mount_fail(mount, "the image locks of node %u are wrong",
				   holder->node->nodeid);
	}
}

void reference_on_start(struct mount *mount, const struct vcs_change *change)
{
	for (u32 i = 0; i < change->nr_failed; i++) {
		u32 index = change->failed[i].nodeid - 1;

		if (mount->established[index] && !change->failed[i].joined)
			mount->failed[index] = mount->established[index];
	}
	for (u32 i = 0; i < change->nr_members; i++)
		mount->failed[change->members[i].nodeid - 1] = NULL;
}

void reference_on_finish(struct mount *mount)
{
	const struct mount *expected[NODES];
	const struct image_failure *failure;

	memcpy(mount->established, mount->recovered_mounts, sizeof(mount->established));
	memcpy(expected, mount->failed, sizeof(expected));
	list_for_each_entry(failure, &mount->plocks->images.failures, node) {
		if (!expected[failure->nodeid - 1])
			mount_fail(mount, "image locks are kept for a node that has not failed");
		check_images(mount, &failure->locks, expected[failure->nodeid - 1]);
		expected[failure->nodeid - 1] = NULL;
	}
	if (memchr_inv(expected, 0, sizeof(expected)))
		mount_fail(mount, "the image locks of a failed node are missing");
}

/* Without calls in progress, the table equals the VFS, and all members know the image locks. */
void reference_check_idle(const struct mount *mount)
{
	const struct plock *lock;
	const struct node *node;

	for (unsigned int i = 0; i < FILES * OWNERS * BYTES; i++) {
		const struct plock byte = {
			.number = i % FILES, .owner = i / FILES % OWNERS + 1,
			.start = i / FILES / OWNERS, .end = i / FILES / OWNERS,
		};

		lock = plock_table_find_owner_lock(&mount->plocks->table, &byte);
		if (mount->vfs.mode[byte.number][byte.owner - 1][byte.start] !=
		    (!lock ? UNLOCKED : lock->exclusive ? EXCLUSIVE : SHARED))
			mount_fail(mount, "the table of POSIX locks differs from the VFS");
	}
	for_each_node(node)
		check_images(mount, &mount->plocks->images.held, node->mounts[mount->number]);
}
