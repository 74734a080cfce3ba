// SPDX-License-Identifier: GPL-2.0-only
/* POSIX locks as a plain map of bytes, with which each member's table is compared (K4). */
#include "model.h"

/* The locks after a recovery, as the first member to finish it saw them. */
struct outcome {
	struct list_head list;
	unsigned int number;
	struct vcs_uuid uuid;
	u64 seq;
	struct byte_map held[NODES];
	unsigned int ballast[NODES];
};

static LIST_HEAD(outcomes);

#define for_each_byte(byte, lock) \
	for (u64 byte = (lock)->start; byte <= min((lock)->end, BYTES - 1ULL); byte++)

static void map_set(struct byte_map *map, const struct plock *lock, enum mode mode)
{
	for_each_byte(byte, lock)
		map->mode[lock->number][lock->owner - 1][byte] = mode;
}

static enum mode lock_mode(const struct plock *lock)
{
	return !lock ? UNLOCKED : lock->exclusive ? EXCLUSIVE : SHARED;
}

static bool is_blocked(const struct reference *ref, const struct plock *lock)
{
	for (unsigned int i = 0; i < NODES * OWNERS; i++) {
		const u8 *mode = ref->held[i / OWNERS].mode[lock->number][i % OWNERS];

		if (i / OWNERS == lock->nodeid - 1 && i % OWNERS == lock->owner - 1)
			continue;
		for_each_byte(byte, lock)
			if (mode[byte] + lock_mode(lock) > 2 * SHARED)
				return true;
	}
	return false;
}

static void expect_result(struct mount *mount, const struct plock *request, int result)
{
	struct call *call = programs_find_call(mount, request);

	if (call)
		call->expected = result;
}

static void remove_waiter(struct reference *ref, unsigned int index)
{
	memmove(&ref->waiters[index], &ref->waiters[index + 1],
		(--ref->nr_waiters - index) * sizeof(*ref->waiters));
}

static void grant(struct mount *mount, const struct plock *lock)
{
	map_set(&mount->reference.held[lock->nodeid - 1], lock, lock_mode(lock));
	expect_result(mount, lock, 0);
}

/* In order of arrival, and again for as long as that grants any. */
static void grant_waiters(struct mount *mount)
{
	struct reference *ref = &mount->reference;
	unsigned int before, i;

	do {
		before = ref->nr_waiters;
		for (i = 0; i < ref->nr_waiters;) {
			if (is_blocked(ref, &ref->waiters[i])) {
				i++;
				continue;
			}
			model_cover("grant to a waiter", 1);
			grant(mount, &ref->waiters[i]);
			remove_waiter(ref, i);
		}
	} while (ref->nr_waiters != before);
}

static void apply_request(struct mount *mount, int type, const struct plock *lock)
{
	struct reference *ref = &mount->reference;
	bool blocked = is_blocked(ref, lock);

	if (type == LS_MSG_UNLOCK) {
		map_set(&ref->held[lock->nodeid - 1], lock, UNLOCKED);
	} else if (type == LS_MSG_CANCEL) {
		for (unsigned int i = 0; i < ref->nr_waiters; i++)
			if (ref->waiters[i].nodeid == lock->nodeid &&
			    ref->waiters[i].id == lock->id)
				remove_waiter(ref, i);
	} else if (type == LS_MSG_GET || (blocked && !lock->wait)) {
		expect_result(mount, lock, blocked ? -EAGAIN : 0);
	} else if (blocked) {
		WARN_ON(ref->nr_waiters == ARRAY_SIZE(ref->waiters));
		ref->waiters[ref->nr_waiters++] = *lock;
		expect_result(mount, lock, -EINPROGRESS);
	} else {
		grant(mount, lock);
	}
	grant_waiters(mount);
}

static enum mode table_mode(const struct mount *mount, u32 nodeid, u64 file, u64 owner, u64 byte)
{
	const struct plock range = {
		.number = file, .owner = owner + 1, .start = byte, .end = byte, .nodeid = nodeid,
	};

	return lock_mode(plock_table_find_owner_lock(&mount->plocks->table, &range));
}

static void read_table(const struct mount *mount, u64 file, struct byte_map held[NODES])
{
	for (u32 i = 0; i < NODES; i++)
		for (u64 owner = 0; owner < OWNERS; owner++)
			for (u64 byte = 0; byte < BYTES; byte++)
				held[i].mode[file][owner][byte] =
					table_mode(mount, i + 1, file, owner, byte);
}

static void compare_table(const struct mount *mount, u64 file)
{
	const struct reference *ref = &mount->reference;
	const struct plock_record *waiter = plock_record_seek(&mount->plocks->table.waiters, 0, 0);
	struct byte_map held[NODES];
	unsigned int nr_waiters = 0;

	memcpy(held, ref->held, sizeof(held));
	read_table(mount, file, held);
	for (; waiter; waiter = plock_record_next(waiter))
		nr_waiters++;
	if (memcmp(held, ref->held, sizeof(held)) || nr_waiters != ref->nr_waiters)
		mount_fail(mount, "the POSIX locks of file %llu differ from the reference", file);
}

static void compare_failure_records(const struct mount *mount)
{
	const struct plock_record *record = plock_record_seek(&mount->plocks->table.failed, 0, 0);
	const struct reference *ref = &mount->reference;
	struct byte_map held[NODES] = {};
	bool has_failed[NODES] = {};

	for (; record; record = plock_record_next(record)) {
		const struct plock *lock = &record->lock;

		model_cover("lock of a failed node", lock->number < FILES);
		if (lock->number == PLOCK_END_OF_NODE)
			has_failed[lock->nodeid - 1] = true;
		else if (lock->number < FILES)
			map_set(&held[lock->nodeid - 1], lock, lock_mode(lock));
	}
	if (memcmp(held, ref->held_at_failure, sizeof(held)) ||
	    memcmp(has_failed, ref->has_failed, sizeof(has_failed)))
		mount_fail(mount, "the locks of the failed nodes differ from the reference");
}

void reference_on_message(struct mount *mount, u32 nodeid, const void *data, size_t len)
{
	unsigned int nr_locks;
	int type = ls_message_parse(data, len, false, &nr_locks);
	struct plock lock = { .number = FILES };

	if (type > 0)
		ls_message_get_lock(data, 0, nodeid, &lock);
	if (lock.number < FILES)
		apply_request(mount, type, &lock);
	mount->real_ops->message(mount->listener, nodeid, data, len);
	if (lock.number < FILES)
		compare_table(mount, lock.number);
}

void reference_on_stop(struct mount *mount)
{
	mount->reference.nr_waiters = 0;
}

void reference_on_start(struct mount *mount, const struct vcs_change *change)
{
	struct reference *ref = &mount->reference;
	u32 i, index;

	ref->uuid = change->uuid;
	ref->seq = change->id.seq;
	for (i = 0; i < change->nr_failed; i++) {
		index = change->failed[i].nodeid - 1;
		if (!mount->has_finished || !ref->is_established[index])
			continue;
		ref->has_failed[index] = true;
		ref->held_at_failure[index] = ref->held[index];
	}
	memset(ref->is_member, 0, sizeof(ref->is_member));
	memset(ref->is_established, 0, sizeof(ref->is_established));
	for (i = 0; i < change->nr_members; i++) {
		index = change->members[i].nodeid - 1;
		ref->is_member[index] = true;
		ref->is_established[index] = !change->members[i].joined;
		ref->has_failed[index] = false;
		ref->held_at_failure[index] = (struct byte_map){};
	}
}

static void compare_with_other_members(const struct mount *mount)
{
	struct outcome *own = kzalloc(sizeof(*own), GFP_KERNEL), *other;

	own->number = mount->number;
	own->uuid = mount->reference.uuid;
	own->seq = mount->reference.seq;
	memcpy(own->held, mount->reference.held, sizeof(own->held));
	for (u32 i = 0; ballast_per_mille && i < NODES; i++)
		for (u64 byte = 0; byte < 2 * BALLAST; byte += 2)
			own->ballast[i] += table_mode(mount, i + 1, FILES, 0, byte);
	list_for_each_entry(other, &outcomes, list)
		if (other->number == own->number && other->seq == own->seq &&
		    !memcmp(&other->uuid, &own->uuid, sizeof(own->uuid)) &&
		    (memcmp(other->held, own->held, sizeof(own->held)) ||
		     memcmp(other->ballast, own->ballast, sizeof(own->ballast))))
			mount_fail(mount, "a member has other POSIX locks after the recovery");
	list_add(&own->list, &outcomes);
}

void reference_on_finish(struct mount *mount)
{
	struct reference *ref = &mount->reference;

	/* A new member's reference is its table, which must equal those of the others. */
	for (u64 file = 0; file < FILES && !mount->has_finished; file++)
		read_table(mount, file, ref->held);
	for (u32 i = 0; i < NODES; i++) {
		if (!ref->is_established[i])
			ref->held[i] = (struct byte_map){};
		ref->is_established[i] = ref->is_member[i];
	}
	for (u64 file = 0; file < FILES; file++)
		compare_table(mount, file);
	compare_failure_records(mount);
	compare_with_other_members(mount);
}
