// SPDX-License-Identifier: GPL-2.0-only
/* Tests the encoding of the daemons' messages, against messages of 1.0.0-rc1. */
#include "vcs-guestd/message.h"
#include "fixture.h"

/* Offsets in an encoded message. */
enum {
	KIND = 4, NUMBER = 24, NAME = 32, UUID = 96, ERROR = 136, STATE = 492, REASON = 504,
	WANT_RUNNING = 524, DRAINING = 40, UNAVAILABLE = 44,
};

static uint8_t guest_data[GMSG_SIZE + 1], host_data[GMSG_SIZE + 1];

static int read_messages(void **state)
{
	fixture_read("1.0.0-rc1/messages", guest_data, GMSG_SIZE, 0);
	return fixture_read("1.0.0-rc1/messages", host_data, GMSG_SIZE + 1, GMSG_SIZE) != GMSG_SIZE;
}

static void assert_encoding(const struct guest_msg *msg, const uint8_t *expected)
{
	struct guest_msg decoded;
	uint8_t data[GMSG_SIZE];

	guest_msg_encode(msg, data);
	assert_memory_equal(data, expected, GMSG_SIZE);
	assert_true(guest_msg_decode(&decoded, expected, GMSG_SIZE));
	assert_memory_equal(&decoded, msg, sizeof(*msg));
}

static void messages_equal_those_of_rc1(void **state)
{
	static const struct guest_msg guest = {
		GMSG_SYNC_GUEST, .tag = 0x0102030405060708, .time = 2, .number = 3, .guest = {
			.name = "web", .uuid = "uuid", .error = "error", .since = 4, .unchecked = 5,
			.failed_on = 6, .seq = 7, .host = 8, .peer = 9, .state = GUEST_MIGRATING,
			.last_host = 10, .unsaved = 11, .reason = MOVE_MIGRATED, .from = 12,
			.prefer = 13, .memory_mib = 14, .crashes = 15, .want_running = 1,
			.starting = 1, .opaque = 1, .removed = 1,
		},
	};
	static const struct guest_msg host = {
		GMSG_SYNC_HOST, .number = 1,
		.host = { 2, .capacity_mib = 3, .storage_failed = 1, .unavailable = "why" },
	};

	assert_encoding(&guest, guest_data);
	assert_encoding(&host, host_data);
}

/* 1.0.0-rc1 sends whatever is in the padding, and after the end of a string. */
static void bytes_without_a_meaning_are_ignored(void **state)
{
	struct guest_msg clean, msg;

	assert_true(guest_msg_decode(&clean, guest_data, GMSG_SIZE));
	guest_data[ERROR + 100] = 'x';
	guest_data[GMSG_SIZE - 1] = 'x';
	assert_true(guest_msg_decode(&msg, guest_data, GMSG_SIZE));
	assert_memory_equal(&msg, &clean, sizeof(msg));
}

static void invalid_messages_are_rejected(void **state)
{
	static const struct {
		uint8_t *data;
		size_t offset, len;
		uint8_t value;
	} faults[] = {
		{ guest_data, 1, 1, 'x' },
		{ guest_data, KIND, 1, GMSG_KINDS },
		{ guest_data, NUMBER + 1, 1, GUESTS_MAX >> 8 },
		{ guest_data, NAME, 1, 0 },
		{ guest_data, NAME + 1, 1, '/' },
		{ guest_data, NAME, NAME_SIZE, 'a' },
		{ guest_data, UUID, UUID_SIZE, 'a' },
		{ guest_data, ERROR, TEXT_SIZE, 'a' },
		{ guest_data, STATE, 1, GUEST_STATES },
		{ guest_data, REASON, 1, MOVE_REASONS },
		{ guest_data, WANT_RUNNING, 1, 2 },
		{ host_data, NUMBER, 1, HOSTS_MAX },
		{ host_data, DRAINING, 1, 2 },
		{ host_data, UNAVAILABLE, TEXT_SIZE, 'a' },
	};
	struct guest_msg msg;

	for (size_t len = 0; len <= GMSG_SIZE + 1; len++)
		assert_int_equal(guest_msg_decode(&msg, guest_data, len), len == GMSG_SIZE);
	guest_data[KIND] = GMSG_EXITED;
	guest_data[NUMBER] = DOMAIN_RUNNING + 1;
	assert_false(guest_msg_decode(&msg, guest_data, GMSG_SIZE));
	for (size_t i = 0; i < ARRAY_SIZE(faults); i++) {
		read_messages(state);
		memset(faults[i].data + faults[i].offset, faults[i].value, faults[i].len);
		if (guest_msg_decode(&msg, faults[i].data, GMSG_SIZE))
			fail_msg("fault %zu was accepted", i);
	}
}

static void later_version_is_recognized_and_rejected(void **state)
{
	struct guest_msg msg;

	assert_int_equal(guest_msg_version(guest_data, GMSG_SIZE), 1);
	guest_data[0]++;
	assert_int_equal(guest_msg_version(guest_data, 4), 2);
	assert_int_equal(guest_msg_version(guest_data, 3), 0);
	assert_false(guest_msg_decode(&msg, guest_data, GMSG_SIZE));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(messages_equal_those_of_rc1, read_messages),
		cmocka_unit_test_setup(bytes_without_a_meaning_are_ignored, read_messages),
		cmocka_unit_test_setup(invalid_messages_are_rejected, read_messages),
		cmocka_unit_test_setup(later_version_is_recognized_and_rejected, read_messages),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
