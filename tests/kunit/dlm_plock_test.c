// SPDX-License-Identifier: GPL-2.0-only
/* Tests the POSIX lock table of vcs_dlm, and the format of the module's messages. */
#include <linux/errno.h>
#include <linux/string.h>

#include "vcs_dlm/plock_msg.h"
#include "suite.h"

#define LOCAL		1
#define REMOTE		2

struct fixture {
	struct plock_table table;
};

static int fixture_init(struct kunit *test)
{
	test->priv = test_alloc(test, sizeof(struct fixture));
	return 0;
}

static void fixture_exit(struct kunit *test)
{
	struct fixture *f = test->priv;

	plock_table_clear(&f->table);
}

/* Returns a lock request of the local node. @mode is 'r' or 'w'. */
static struct plock make_lock(u64 owner, char mode, u64 start, u64 end)
{
	return (struct plock) {
		.number = 7, .owner = owner, .start = start, .end = end,
		.nodeid = LOCAL, .exclusive = mode == 'w',
	};
}

static int try_lock(struct fixture *f, u64 owner, char mode, u64 start, u64 end)
{
	struct plock request = make_lock(owner, mode, start, end);

	if (plock_table_find_conflict(&f->table, &request))
		return -EAGAIN;
	plock_table_lock(&f->table, &request);
	return 0;
}

static void unlock_range(struct fixture *f, u64 owner, u64 start, u64 end)
{
	struct plock range = make_lock(owner, 'r', start, end);

	plock_table_unlock(&f->table, &range);
}

/*
 * Check the locks of @owner. Character i of @bytes is the expected lock mode of byte i: 'r', 'w',
 * or '.' for unlocked.
 */
static void expect_locks(struct kunit *test, u64 owner, const char *bytes, u32 nr_locks)
{
	struct fixture *f = test->priv;
	char found[32] = "";
	unsigned int i;

	for (i = 0; bytes[i]; i++) {
		struct plock byte = make_lock(owner, 'r', i, i);
		const struct plock *lock = plock_table_find_owner_lock(&f->table, &byte);

		found[i] = !lock ? '.' : lock->exclusive ? 'w' : 'r';
	}
	KUNIT_EXPECT_STREQ(test, (const char *)found, bytes);
	KUNIT_EXPECT_EQ(test, f->table.usage, nr_locks);
}

static void overlapping_locks_conflict_unless_shared_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock other = make_lock(1, 'w', 5, 5);

	KUNIT_EXPECT_EQ(test, try_lock(f, 1, 'r', 2, 5), 0);
	KUNIT_EXPECT_EQ(test, try_lock(f, 2, 'r', 0, 3), 0);
	KUNIT_EXPECT_EQ(test, try_lock(f, 2, 'w', 5, 9), -EAGAIN);
	KUNIT_EXPECT_EQ(test, try_lock(f, 2, 'w', 6, S64_MAX), 0);
	KUNIT_EXPECT_EQ(test, try_lock(f, 1, 'r', S64_MAX, S64_MAX), -EAGAIN);
	KUNIT_EXPECT_NULL(test, plock_table_find_conflict(&f->table, &other));

	/* The same owner value on another node denotes a different owner. */
	other.nodeid = REMOTE;
	KUNIT_EXPECT_NOT_NULL(test, plock_table_find_conflict(&f->table, &other));
	other.number++;
	KUNIT_EXPECT_NULL(test, plock_table_find_conflict(&f->table, &other));
}

static void lock_ranges_split_and_merge_test(struct kunit *test)
{
	struct fixture *f = test->priv;

	try_lock(f, 1, 'w', 1, 8);
	try_lock(f, 1, 'r', 3, 4);
	expect_locks(test, 1, ".wwrrwwww.", 3);
	unlock_range(f, 1, 6, 6);
	expect_locks(test, 1, ".wwrrw.ww.", 4);
	unlock_range(f, 2, 0, S64_MAX);
	unlock_range(f, 1, 4, 7);
	expect_locks(test, 1, ".wwr....w.", 3);
	try_lock(f, 1, 'w', 3, 7);
	expect_locks(test, 1, ".wwwwwwww.", 1);
	unlock_range(f, 1, 0, S64_MAX);
	expect_locks(test, 1, "..........", 0);
}

static void each_user_is_charged_for_own_locks_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock lock = make_lock(1, 'w', 0, 9);

	lock.uid = 1000;
	plock_table_lock(&f->table, &lock);
	try_lock(f, 2, 'w', 10, 10);
	unlock_range(f, 1, 5, 5);
	KUNIT_EXPECT_EQ(test, plock_table_user_usage(&f->table, 1000), 2);
	KUNIT_EXPECT_EQ(test, plock_table_user_usage(&f->table, 0), 1);
	unlock_range(f, 1, 0, 9);
	unlock_range(f, 2, 10, 10);
	KUNIT_EXPECT_TRUE(test, RB_EMPTY_ROOT(&f->table.users));
}

/* Many overlapping locks make the trees rotate, which must preserve their summaries. */
static void random_requests_match_a_map_of_bytes_test(struct kunit *test)
{
	enum { OWNERS = 12, BYTES = 200 };
	char (*map)[BYTES] = test_alloc(test, OWNERS * BYTES);
	struct fixture *f = test->priv;
	u64 random = 1;

	for (unsigned int i = 0; i < 20000; i++) {
		u32 owner, start, len;
		bool conflicts = false;
		char mode;

		random = random * 6364136223846793005ULL + 1;
		owner = (u8)(random >> 56) % OWNERS;
		start = (u16)(random >> 40) % BYTES;
		len = 1 + (u8)(random >> 32) % (i % 50 ? 4 : BYTES);
		len = min(len, BYTES - start);
		mode = "rww\0\0\0\0\0"[random >> 29 & 7];
		for (u32 other = 0; other < OWNERS; other++)
			for (u32 byte = start; byte < start + len; byte++)
				conflicts |= other != owner && mode && map[other][byte] &&
					     (mode == 'w' || map[other][byte] == 'w');
		if (mode)
			KUNIT_ASSERT_EQ(test, try_lock(f, owner, mode, start, start + len - 1),
					conflicts ? -EAGAIN : 0);
		else
			unlock_range(f, owner, start, start + len - 1);
		if (!conflicts)
			memset(&map[owner][start], mode, len);
	}
}

static bool locks_are_equal(const struct plock *a, const struct plock *b)
{
	return a->number == b->number && a->owner == b->owner && a->start == b->start &&
	       a->end == b->end && a->stamp == b->stamp && a->nodeid == b->nodeid &&
	       a->pid == b->pid && a->exclusive == b->exclusive && a->wait == b->wait &&
	       a->is_ofd == b->is_ofd;
}

static void message_round_trip_test(struct kunit *test)
{
	const struct plock_msg sent = {
		.type = PLOCK_MSG_BUSY, .epoch = 8, .permits_seen = 9,
		.request = {
			.number = 1, .owner = U64_MAX, .start = 3, .end = S64_MAX, .stamp = 5,
			.nodeid = REMOTE, .pid = -1, .exclusive = true, .wait = true,
		},
		.blocker = { .owner = 2, .end = 4, .nodeid = LOCAL, .pid = 6, .is_ofd = true },
	};
	struct plock_wire_msg wire;
	struct plock_msg received;

	plock_msg_encode(&wire, &sent);
	KUNIT_ASSERT_EQ(test, plock_msg_decode(&received, &wire, sizeof(wire)), 0);
	KUNIT_EXPECT_TRUE(test, received.type == PLOCK_MSG_BUSY && received.epoch == 8 &&
			  received.permits_seen == 9);
	KUNIT_EXPECT_TRUE(test, locks_are_equal(&received.request, &sent.request));
	KUNIT_EXPECT_TRUE(test, locks_are_equal(&received.blocker, &sent.blocker));
}

static void invalid_message_is_rejected_test(struct kunit *test)
{
	const struct plock_wire_lock invalid[] = {
		{ .start = cpu_to_le64(1) },
		{ .end = cpu_to_le64((u64)S64_MAX + 1) },
		{ .flags = cpu_to_le64(PLOCK_WIRE_OFD << 1) },
	};
	struct plock_wire_msg wire = {};
	struct plock_msg msg;
	unsigned int i;

	for (i = 0; i <= PLOCK_MSG_LIST_END + 1; i++) {
		wire.type = cpu_to_le64(i);
		KUNIT_EXPECT_EQ(test, plock_msg_decode(&msg, &wire, sizeof(wire)),
				i && i <= PLOCK_MSG_LIST_END ? 0 : -EPROTO);
		KUNIT_EXPECT_EQ(test, plock_msg_decode(&msg, &wire, sizeof(wire) - 1), -EPROTO);
	}
	for (i = 0; i < 2 * ARRAY_SIZE(invalid); i++) {
		wire = (struct plock_wire_msg){ .type = cpu_to_le64(PLOCK_MSG_BUSY) };
		*(i % 2 ? &wire.request : &wire.blocker) = invalid[i / 2];
		KUNIT_EXPECT_EQ(test, plock_msg_decode(&msg, &wire, sizeof(wire)), -EPROTO);
	}
}

static struct kunit_case cases[] = {
	KUNIT_CASE(overlapping_locks_conflict_unless_shared_test),
	KUNIT_CASE(lock_ranges_split_and_merge_test),
	KUNIT_CASE(each_user_is_charged_for_own_locks_test),
	KUNIT_CASE(random_requests_match_a_map_of_bytes_test),
	KUNIT_CASE(message_round_trip_test),
	KUNIT_CASE(invalid_message_is_rejected_test),
	{}
};

VCS_TEST_SUITE(dlm_plock, cases, .init = fixture_init, .exit = fixture_exit);
