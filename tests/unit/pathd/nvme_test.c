// SPDX-License-Identifier: GPL-2.0-only
/* Tests the NVMe commands of vcs-pathd, with controller types that nvmet does not emulate. */
#include <endian.h>
#include <errno.h>
#include <linux/nvme_ioctl.h>
#include <string.h>
#include "vcs-pathd/transport.h"
#include "test.h"

#define KEY		0x3020000182abc007ULL
#define NSID		7

/* Literal numbers from the NVMe Base Specification 2.0, to catch a wrong constant in the daemon. */
enum { IDENTIFY = 0x06, REGISTER = 0x0d, REPORT = 0x0e, ACQUIRE = 0x11 };
enum { INVALID_FIELD = 0x02, HOST_ID_FORMAT = 0x18, CONFLICT = 0x83, DO_NOT_RETRY = 0x4000 };
enum { WRITE_EXCLUSIVE = 1, WRITE_EXCLUSIVE_ALL = 5 };

/*
 * By default, the simulated controller has a 64-bit host ID and cannot persist keys. It rejects
 * every Reservation Acquire with a conflict.
 */
static struct {
	uint64_t key;
	uint16_t nr_registrants;
	uint8_t type, capabilities;
	bool has_long_host_id, can_persist;
} controller;

/* The last Reservation Register or Acquire. */
static struct {
	uint8_t opcode;
	uint32_t cdw10;
	uint64_t keys[2];
} sent;

/* The local host is the second registrant. The first has the key 0. */
static int fake_reservation_report(const struct nvme_passthru_cmd *command, uint8_t *reply)
{
	uint64_t key = htole64(controller.key);

	assert_int_equal(command->cdw10, command->data_len / 4 - 1);
	if ((command->cdw11 & 1) != controller.has_long_host_id)
		return HOST_ID_FORMAT | DO_NOT_RETRY;
	reply[4] = controller.type;
	reply[5] = controller.nr_registrants;
	reply[6] = controller.nr_registrants >> 8;
	memcpy(reply + (controller.has_long_host_id ? 136 : 64), &key, sizeof(key));
	return 0;
}

/* This takes the place of the C library's function for libnvme. */
int ioctl(int fd, unsigned long request, const struct nvme_passthru_cmd *command)
{
	uint64_t *data;

	if (request == NVME_IOCTL_ID)
		return NSID;
	assert_int_equal(command->nsid, NSID);
	data = (uint64_t *)(uintptr_t)command->addr;
	if (request == NVME_IOCTL_ADMIN_CMD) {
		assert_int_equal(command->opcode, IDENTIFY);
		((uint8_t *)data)[31] = controller.capabilities;
		return 0;
	}
	if (command->opcode != REPORT) {
		sent.cdw10 = command->cdw10;
		memcpy(sent.keys, data, sizeof(sent.keys));
		sent.opcode = command->opcode;
	}
	if (command->opcode == REPORT)
		return fake_reservation_report(command, (uint8_t *)data);
	if (command->opcode != REGISTER)
		return CONFLICT | DO_NOT_RETRY;
	if (command->cdw10 >> 30 == 3 && !controller.can_persist)
		return INVALID_FIELD | DO_NOT_RETRY;
	controller.key = le64toh(data[1]);
	return 0;
}

static int setup(void **state)
{
	memset(&controller, 0, sizeof(controller));
	controller.key = KEY;
	controller.nr_registrants = 2;
	controller.type = WRITE_EXCLUSIVE_ALL;
	return 0;
}

static void keys_are_read_from_controller_with_64_bit_host_id(void **state)
{
	struct key_list list;

	assert_int_equal(nvme_transport.read_keys(0, &list), 0);
	assert_int_equal(list.nr, 1);
	assert_int_equal(list.keys[0], KEY);
	controller.nr_registrants = 512;
	assert_int_equal(nvme_transport.read_keys(0, &list), -E2BIG);
}

static void key_is_registered_if_controller_cannot_persist_it(void **state)
{
	controller.key = 0;
	assert_int_equal(nvme_transport.register_key(0, 0, KEY), 0);
	assert_int_equal(controller.key, KEY);
}

static void existing_reservation_needs_the_right_type_and_key(void **state)
{
	assert_int_equal(nvme_transport.reserve(0, KEY), 0);
	assert_int_equal(nvme_transport.reserve(0, KEY + 1), -EBADE);
	controller.type = WRITE_EXCLUSIVE;
	assert_int_equal(nvme_transport.reserve(0, KEY), -EBADE);
}

static void keys_are_read_from_controller_with_128_bit_host_id(void **state)
{
	struct key_list list;

	controller.has_long_host_id = true;
	assert_int_equal(nvme_transport.read_keys(0, &list), 0);
	assert_int_equal(list.nr, 1);
	assert_int_equal(list.keys[0], KEY);
}

static void assert_sent(uint8_t opcode, uint32_t cdw10, uint64_t key, uint64_t other)
{
	assert_int_equal(sent.opcode, opcode);
	assert_int_equal(sent.cdw10, cdw10);
	assert_int_equal(le64toh(sent.keys[0]), key);
	assert_int_equal(le64toh(sent.keys[1]), other);
}

static void commands_are_encoded_as_specified(void **state)
{
	controller.can_persist = true;
	assert_int_equal(nvme_transport.register_key(0, 0, KEY), 0);
	assert_sent(REGISTER, 0xc0000000, 0, KEY);
	assert_int_equal(nvme_transport.register_key(0, KEY, KEY), 0);
	assert_sent(REGISTER, 0xc0000002, KEY, KEY);
	assert_int_equal(nvme_transport.reserve(0, KEY), 0);
	assert_sent(ACQUIRE, 0x500, KEY, 0);
	assert_int_equal(nvme_transport.preempt(0, KEY, 9), -EBADE);
	assert_sent(ACQUIRE, 0x502, KEY, 9);
	assert_int_equal(nvme_transport.register_key(0, KEY, 0), 0);
	assert_sent(REGISTER, 0xc0000001, KEY, 0);
}

static void persistence_is_read_from_the_namespace(void **state)
{
	assert_int_equal(nvme_transport.can_persist(0), -EOPNOTSUPP);
	controller.capabilities = 0xfe;
	assert_int_equal(nvme_transport.can_persist(0), 0);
	controller.capabilities = 0xff;
	assert_int_equal(nvme_transport.can_persist(0), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(keys_are_read_from_controller_with_64_bit_host_id, setup),
		cmocka_unit_test_setup(keys_are_read_from_controller_with_128_bit_host_id, setup),
		cmocka_unit_test_setup(commands_are_encoded_as_specified, setup),
		cmocka_unit_test_setup(persistence_is_read_from_the_namespace, setup),
		cmocka_unit_test_setup(key_is_registered_if_controller_cannot_persist_it, setup),
		cmocka_unit_test_setup(existing_reservation_needs_the_right_type_and_key, setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
