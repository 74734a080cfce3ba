// SPDX-License-Identifier: GPL-2.0-only
/* Tests the POSIX lock table of vcs_dlm, and the format of the module's messages. */
#include <linux/errno.h>
#include <linux/string.h>

#include "vcs_dlm/plock_msg.h"
#include "suite.h"

#define LOCAL		1
#define REMOTE		2
#define GRANTS_MAX	16

struct fixture {
	struct plock_table table;
	u64 last_id;
	u64 granted[GRANTS_MAX];	/* owners of the granted locks, in order */
	unsigned int nr_granted;
};

static void record_grant(struct plock_table *table, const struct plock *request)
{
	struct fixture *f = container_of(table, struct fixture, table);

	f->granted[f->nr_granted++ % GRANTS_MAX] = request->owner;
}

static int fixture_init(struct kunit *test)
{
	struct fixture *f = test_alloc(test, sizeof(*f));

	plock_table_init(&f->table, LOCAL, record_grant);
	test->priv = f;
	return 0;
}

static void fixture_exit(struct kunit *test)
{
	struct fixture *f = test->priv;

	plock_table_clear(&f->table);
}

/* Returns a lock request of the local node. @mode is 'r' or 'w'. */
static struct plock make_lock(struct fixture *f, u64 owner, char mode, u64 start, u64 end)
{
	return (struct plock) {
		.number = 7, .owner = owner, .start = start, .end = end, .id = ++f->last_id,
		.nodeid = LOCAL, .exclusive = mode == 'w',
	};
}

static int try_lock(struct fixture *f, u64 owner, char mode, u64 start, u64 end)
{
	struct plock request = make_lock(f, owner, mode, start, end);

	return plock_table_lock(&f->table, &request);
}

static struct plock add_waiter(struct kunit *test, u64 owner, char mode, u64 start, u64 end)
{
	struct fixture *f = test->priv;
	struct plock request = make_lock(f, owner, mode, start, end);

	request.wait = true;
	KUNIT_EXPECT_EQ(test, plock_table_lock(&f->table, &request), -EINPROGRESS);
	return request;
}

static void unlock_range(struct fixture *f, u64 owner, u64 start, u64 end)
{
	struct plock range = make_lock(f, owner, 'r', start, end);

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
		struct plock byte = make_lock(f, owner, 'r', i, i);
		const struct plock *lock = plock_table_find_owner_lock(&f->table, &byte);

		found[i] = !lock ? '.' : lock->exclusive ? 'w' : 'r';
	}
	KUNIT_EXPECT_STREQ(test, (const char *)found, bytes);
	KUNIT_EXPECT_EQ(test, f->table.usage, nr_locks);
}

static void overlapping_locks_conflict_unless_shared_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock other = make_lock(f, 1, 'w', 5, 5);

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

static void waiters_are_granted_in_fifo_order_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	u64 owner;

	try_lock(f, 1, 'w', 0, 0);
	for (owner = 2; owner <= 4; owner++)
		add_waiter(test, owner, 'w', 0, 0);
	for (owner = 1; owner <= 3; owner++) {
		unlock_range(f, owner, 0, 0);
		KUNIT_EXPECT_EQ(test, f->nr_granted, owner + 1);
		KUNIT_EXPECT_EQ(test, f->granted[owner], owner + 1);
	}
}

/*
 * Granting a later waiter's request downgrades the lock that blocks an earlier waiter. The earlier
 * waiter's request must then be granted too.
 */
static void downgrade_grants_waiters_test(struct kunit *test)
{
	struct fixture *f = test->priv;

	try_lock(f, 1, 'w', 0, 0);
	try_lock(f, 2, 'w', 1, 1);
	add_waiter(test, 3, 'r', 0, 0);
	add_waiter(test, 1, 'r', 0, 1);
	try_lock(f, 2, 'r', 1, 1);
	KUNIT_ASSERT_EQ(test, f->nr_granted, 5);
	KUNIT_EXPECT_EQ(test, f->granted[2], 2);
	KUNIT_EXPECT_EQ(test, f->granted[3], 1);
	KUNIT_EXPECT_EQ(test, f->granted[4], 3);
}

static void cancel_removes_only_matching_waiter_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock waiter, remote;

	try_lock(f, 1, 'w', 0, 0);
	waiter = add_waiter(test, 2, 'w', 0, 0);
	add_waiter(test, 3, 'w', 0, 0);
	remote = waiter;
	remote.nodeid = REMOTE;
	KUNIT_EXPECT_FALSE(test, plock_table_cancel(&f->table, &remote));
	KUNIT_EXPECT_TRUE(test, plock_table_cancel(&f->table, &waiter));
	KUNIT_EXPECT_FALSE(test, plock_table_cancel(&f->table, &waiter));
	unlock_range(f, 1, 0, 0);
	expect_locks(test, 3, "w", 1);
}

static void recovery_drops_waiters_and_failed_node_locks_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock remote = make_lock(f, 1, 'w', 0, 0);

	remote.nodeid = REMOTE;
	plock_table_insert(&f->table, &remote);
	try_lock(f, 1, 'w', 1, 1);
	add_waiter(test, 2, 'w', 0, 0);
	plock_table_remove_waiters(&f->table);
	plock_table_remove_node(&f->table, REMOTE, false);
	expect_locks(test, 1, ".w", 1);
	KUNIT_EXPECT_EQ(test, try_lock(f, 3, 'r', 0, 0), 0);
	unlock_range(f, 3, 0, 0);
	expect_locks(test, 2, "..", 1);
}

static void snapshot_has_each_local_lock_once_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock lock = make_lock(f, 1, 'w', 0, 0);
	const struct plock *next = NULL;
	u64 expected = 0;

	KUNIT_EXPECT_NULL(test, plock_table_next_local_lock(&f->table, NULL));
	for (lock.number = 1; lock.number <= 100; lock.number++) {
		lock.nodeid = lock.number % 4 ? LOCAL : REMOTE;
		expected += lock.nodeid == LOCAL ? lock.number : 0;
		plock_table_insert(&f->table, &lock);
	}
	while ((next = plock_table_next_local_lock(&f->table, next)))
		expected -= next->number;
	KUNIT_EXPECT_EQ(test, expected, 0);
}

static void expect_failure_records(struct kunit *test, const char *expected)
{
	struct fixture *f = test->priv;
	const struct plock_record *record = plock_record_seek(&f->table.failed, 0, 0);
	char found[64] = "";
	int len = 0;

	for (; record; record = plock_record_next(record))
		len += scnprintf(found + len, sizeof(found) - len, "%u:%lld ", record->lock.nodeid,
				 record->lock.number);
	KUNIT_EXPECT_STREQ(test, (const char *)found, expected);
}

static void locks_of_failed_node_are_recorded_once_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock lock = make_lock(f, 1, 'r', 0, 0);

	for (lock.nodeid = 2; lock.nodeid <= 4; lock.nodeid++)
		plock_table_insert(&f->table, &lock);
	plock_table_remove_node(&f->table, 2, true);
	/* An aborted recovery reports the failure again. */
	plock_table_remove_node(&f->table, 2, true);
	plock_table_remove_node(&f->table, 3, false);
	plock_table_remove_node(&f->table, 4, true);
	expect_failure_records(test, "2:7 4:7 2:-1 4:-1 ");
	plock_table_forget_failure(&f->table, 2);
	expect_failure_records(test, "4:7 4:-1 ");
	KUNIT_EXPECT_TRUE(test, RB_EMPTY_ROOT(&f->table.files));
}

static void each_user_is_charged_for_own_locks_test(struct kunit *test)
{
	struct fixture *f = test->priv;
	struct plock lock = make_lock(f, 1, 'w', 0, 9);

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

static void message_round_trip_test(struct kunit *test)
{
	struct ls_message *message = test_alloc(test, sizeof(*message));
	struct plock sent = {
		.number = 1, .owner = U64_MAX, .start = 3, .end = S64_MAX, .id = 5, .pid = -1,
		.exclusive = true, .wait = true, .is_ofd = true,
	}, received;
	unsigned int nr_locks;

	message->type = cpu_to_le64(LS_MSG_SNAPSHOT);
	ls_message_set_lock(message, LS_MESSAGE_LOCKS_MAX - 1, &sent);
	KUNIT_EXPECT_EQ(test, ls_message_parse(message, sizeof(*message), true, &nr_locks),
			LS_MSG_SNAPSHOT);
	KUNIT_ASSERT_EQ(test, nr_locks, LS_MESSAGE_LOCKS_MAX);
	ls_message_get_lock(message, nr_locks - 1, REMOTE, &received);
	KUNIT_EXPECT_EQ(test, received.nodeid, REMOTE);
	KUNIT_EXPECT_TRUE(test, received.number == 1 && received.owner == U64_MAX &&
			  received.start == 3 && received.end == S64_MAX && received.id == 5 &&
			  received.pid == -1 && received.exclusive && received.wait &&
			  received.is_ofd);
}

static bool message_is_valid(const struct ls_message *message, size_t len, bool in_recovery)
{
	unsigned int nr_locks;

	return ls_message_parse(message, len, in_recovery, &nr_locks) > 0;
}

static void invalid_message_header_is_rejected_test(struct kunit *test)
{
	struct ls_message *message = test_alloc(test, sizeof(*message));
	u32 type;
	size_t len;

	for (type = 0; type <= LS_MSG_GET + 1; type++) {
		bool is_request = type >= LS_MSG_LOCK && type <= LS_MSG_GET;

		message->type = cpu_to_le64(type);
		for (len = 0; len <= ls_message_size(2); len++) {
			bool has_locks = len == ls_message_size(1) || len == ls_message_size(2);

			KUNIT_EXPECT_EQ(test, message_is_valid(message, len, false),
					is_request && len == ls_message_size(1));
			KUNIT_EXPECT_EQ(test, message_is_valid(message, len, true),
					type == LS_MSG_SNAPSHOT && has_locks);
		}
	}
}

static void message_with_invalid_lock_is_rejected_test(struct kunit *test)
{
	const struct ls_message_lock invalid[] = {
		{ .start = cpu_to_le64(1) },
		{ .end = cpu_to_le64((u64)S64_MAX + 1) },
		{ .flags = cpu_to_le32(LS_LOCK_OFD << 1) },
	};
	struct ls_message *message = test_alloc(test, sizeof(*message));
	unsigned int i;

	message->type = cpu_to_le64(LS_MSG_SNAPSHOT);
	for (i = 0; i < ARRAY_SIZE(invalid); i++) {
		message->locks[1] = invalid[i];
		KUNIT_EXPECT_FALSE(test, message_is_valid(message, ls_message_size(2), true));
	}
}

static struct kunit_case cases[] = {
	KUNIT_CASE(overlapping_locks_conflict_unless_shared_test),
	KUNIT_CASE(lock_ranges_split_and_merge_test),
	KUNIT_CASE(waiters_are_granted_in_fifo_order_test),
	KUNIT_CASE(downgrade_grants_waiters_test),
	KUNIT_CASE(cancel_removes_only_matching_waiter_test),
	KUNIT_CASE(recovery_drops_waiters_and_failed_node_locks_test),
	KUNIT_CASE(snapshot_has_each_local_lock_once_test),
	KUNIT_CASE(locks_of_failed_node_are_recorded_once_test),
	KUNIT_CASE(each_user_is_charged_for_own_locks_test),
	KUNIT_CASE(random_requests_match_a_map_of_bytes_test),
	KUNIT_CASE(message_round_trip_test),
	KUNIT_CASE(invalid_message_header_is_rejected_test),
	KUNIT_CASE(message_with_invalid_lock_is_rejected_test),
	{}
};

VCS_TEST_SUITE(dlm_plock, cases, .init = fixture_init, .exit = fixture_exit);
