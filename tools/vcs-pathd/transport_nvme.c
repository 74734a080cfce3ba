// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reservation commands for an NVMe namespace, as in section 7 of the NVMe Base Specification 2.0.
 * The commands are sent as passthrough commands, because the IOC_PR ioctls of the supported kernels
 * can neither read the keys nor unregister.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/nvme_ioctl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include "transport.h"

#define ADMIN_IDENTIFY		0x06
#define IDENTIFY_LEN		4096
/*
 * Offset of RESCAP in the Identify Namespace data. RESCAP is 0 if reservations are unsupported. Bit
 * 0 is set if they can persist through a power loss.
 */
#define RESCAP_BYTE		31

#define RESERVATION_REGISTER	0x0d
#define RESERVATION_REPORT	0x0e
#define RESERVATION_ACQUIRE	0x11

/* Command dword 10 of Reservation Register and Reservation Acquire. */
#define ACTION_REGISTER		0
#define ACTION_UNREGISTER	1
#define ACTION_REPLACE		2
#define PERSIST			(3U << 30)
#define ACTION_ACQUIRE		0
#define ACTION_PREEMPT_ABORT	2
#define WRITE_EXCLUSIVE_ALL	5
#define TYPE_SHIFT		8

#define STATUS_MASK		0x7ff
#define STATUS_INVALID_OPCODE	0x01
#define STATUS_INVALID_FIELD	0x02
#define STATUS_HOST_ID_FORMAT	0x18
#define STATUS_CONFLICT		0x83

/* The reply to Reservation Report. The header has the same size as an entry. */
#define REPORT_COUNT_OFFSET	5
#define REPORT_TYPE_OFFSET	4
#define ENTRY_LEN		24
#define ENTRY_KEY_OFFSET	16
#define EXTENDED_ENTRY_LEN	64
#define EXTENDED_KEY_OFFSET	8

static int nvme_open(const char *name)
{
	char node[8 + PATH_NAME_SIZE];

	snprintf(node, sizeof(node), "/dev/%s", name);
	return open(node, O_RDONLY | O_CLOEXEC);
}

/* Sends an NVMe passthrough command. Returns the NVMe status code, or -1 if the ioctl fails. */
static int nvme_execute(int fd, unsigned long queue, struct nvme_passthru_cmd *command)
{
	int status;

	command->nsid = ioctl(fd, NVME_IOCTL_ID);
	status = ioctl(fd, queue, command);
	return status < 0 ? status : status & STATUS_MASK;
}

static int status_to_errno(int status)
{
	if (status == STATUS_INVALID_OPCODE || status == STATUS_INVALID_FIELD)
		return -EOPNOTSUPP;
	if (status == STATUS_CONFLICT)
		return -EBADE;
	return status ? -EIO : 0;
}

static int nvme_supports_ptpl(int fd)
{
	uint8_t reply[IDENTIFY_LEN];
	struct nvme_passthru_cmd command = {
		.opcode = ADMIN_IDENTIFY, .addr = (uintptr_t)reply, .data_len = sizeof(reply),
	};

	if (nvme_execute(fd, NVME_IOCTL_ADMIN_CMD, &command))
		return -EIO;
	return reply[RESCAP_BYTE] ? reply[RESCAP_BYTE] & 1 : -EOPNOTSUPP;
}

/* Read the keys and the @type of the reservation, which is 0 if there is none. */
static int nvme_resv_report(int fd, struct key_list *list, uint8_t *type)
{
	uint8_t reply[(VCS_RESERVE_KEYS_MAX + 1) * EXTENDED_ENTRY_LEN] = { 0 };
	struct nvme_passthru_cmd command = {
		.opcode = RESERVATION_REPORT, .addr = (uintptr_t)reply, .data_len = sizeof(reply),
		.cdw10 = sizeof(reply) / 4 - 1, .cdw11 = true,
	};
	size_t nr, entry_len = EXTENDED_ENTRY_LEN, key_offset = EXTENDED_KEY_OFFSET;
	int status = nvme_execute(fd, NVME_IOCTL_IO_CMD, &command);
	uint64_t key;

	/* The extended format requires a 128-bit host ID, so fall back to the basic format. */
	if (status == STATUS_HOST_ID_FORMAT) {
		command.cdw11 = false;
		entry_len = ENTRY_LEN;
		key_offset = ENTRY_KEY_OFFSET;
		status = nvme_execute(fd, NVME_IOCTL_IO_CMD, &command);
	}
	if (status)
		return status_to_errno(status);
	nr = reply[REPORT_COUNT_OFFSET] | reply[REPORT_COUNT_OFFSET + 1] << 8;
	if (nr > VCS_RESERVE_KEYS_MAX)
		return -E2BIG;
	*type = reply[REPORT_TYPE_OFFSET];
	list->nr = 0;
	for (size_t i = 1; i <= nr; i++) {
		memcpy(&key, reply + i * entry_len + key_offset, sizeof(key));
		/* Skip key 0, which an attempt to unregister with IOC_PR_REGISTER leaves behind. */
		if (key)
			list->keys[list->nr++] = le64toh(key);
	}
	return 0;
}

static int nvme_read_keys(int fd, struct key_list *list)
{
	uint8_t type;

	return nvme_resv_report(fd, list, &type);
}

static int nvme_resv_cmd(int fd, uint8_t opcode, uint32_t cdw10, uint64_t key, uint64_t other)
{
	uint64_t data[] = { htole64(key), htole64(other) };
	struct nvme_passthru_cmd command = {
		.opcode = opcode, .addr = (uintptr_t)data, .data_len = sizeof(data), .cdw10 = cdw10,
	};

	return status_to_errno(nvme_execute(fd, NVME_IOCTL_IO_CMD, &command));
}

static int nvme_register_key(int fd, uint64_t old, uint64_t new)
{
	uint32_t action = !new ? ACTION_UNREGISTER : old ? ACTION_REPLACE : ACTION_REGISTER;
	int err = nvme_resv_cmd(fd, RESERVATION_REGISTER, action | PERSIST, old, new);

	return err == -EOPNOTSUPP ? nvme_resv_cmd(fd, RESERVATION_REGISTER, action, old, new) : err;
}

static int nvme_acquire(int fd, uint32_t action, uint64_t key, uint64_t victim)
{
	return nvme_resv_cmd(fd, RESERVATION_ACQUIRE, action | WRITE_EXCLUSIVE_ALL << TYPE_SHIFT,
			     key, victim);
}

/*
 * Take the reservation. Some controllers report a conflict if another host has already taken it, so
 * a conflict counts as success if the reservation has the right type and @key is registered.
 */
static int nvme_reserve(int fd, uint64_t key)
{
	int err = nvme_acquire(fd, ACTION_ACQUIRE, key, 0);
	struct key_list list;
	uint8_t type;

	if (err != -EBADE)
		return err;
	err = nvme_resv_report(fd, &list, &type);
	for (size_t i = 0; !err && i < list.nr; i++)
		if (list.keys[i] == key && type == WRITE_EXCLUSIVE_ALL)
			return 0;
	return err ?: -EBADE;
}

static int nvme_preempt(int fd, uint64_t key, uint64_t victim)
{
	return nvme_acquire(fd, ACTION_PREEMPT_ABORT, key, victim);
}

const struct transport nvme_transport = {
	.open = nvme_open,
	.can_persist = nvme_supports_ptpl,
	.read_keys = nvme_read_keys,
	.register_key = nvme_register_key,
	.reserve = nvme_reserve,
	.preempt = nvme_preempt,
};
