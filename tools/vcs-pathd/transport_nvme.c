// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reservation commands for an NVMe namespace, as in section 7 of the NVMe Base Specification 2.0.
 * The IOC_PR ioctls of the supported kernels can neither read the keys nor unregister.
 */
#include <endian.h>
#include <fcntl.h>
#include <libnvme.h>
#include "transport.h"

/* Without a namespace, the result is an ID with which every command fails. */
static uint32_t namespace_id(int fd)
{
	uint32_t nsid;

	return nvme_get_nsid(fd, &nsid) ? NVME_NSID_NONE : nsid;
}

/* @status is a result of libnvme. */
static bool status_is(int status, unsigned int code)
{
	return status > 0 && nvme_status_code_type(status) == NVME_SCT_GENERIC &&
	       nvme_status_code(status) == code;
}

static int status_to_errno(int status)
{
	if (status_is(status, NVME_SC_INVALID_OPCODE) || status_is(status, NVME_SC_INVALID_FIELD))
		return -EOPNOTSUPP;
	if (status_is(status, NVME_SC_RESERVATION_CONFLICT))
		return -EBADE;
	return status ? -EIO : 0;
}

static int open_namespace(const char *name)
{
	return file_open(O_RDONLY, "/dev/%s", name);
}

static int can_persist(int fd)
{
	struct nvme_id_ns ns;

	if (nvme_identify_ns(fd, namespace_id(fd), &ns))
		return -EIO;
	return ns.rescap ? !!(ns.rescap & NVME_NS_RESCAP_PTPL) : -EOPNOTSUPP;
}

/* @type is 0 if there is no reservation. */
static int read_report(int fd, struct key_list *list, uint8_t *type)
{
	/* In both formats, the header has the size of an entry. */
	union {
		struct nvme_resv_status header;
		struct nvme_registered_ctrl basic[1 + VCS_RESERVE_KEYS_MAX];
		struct nvme_registered_ctrl_ext extended[1 + VCS_RESERVE_KEYS_MAX];
	} reply = { .extended = {} };
	struct nvme_resv_report_args args = {
		.args_size = sizeof(args), .fd = fd, .nsid = namespace_id(fd),
		.report = &reply.header, .len = sizeof(reply), .eds = true,
	};
	int status = nvme_resv_report(&args);

	/* The extended format requires a 128-bit host ID. */
	if (status_is(status, NVME_SC_HOSTID_FORMAT)) {
		args.eds = false;
		status = nvme_resv_report(&args);
	}
	if (status)
		return status_to_errno(status);

	size_t nr = reply.header.regctl[0] | reply.header.regctl[1] << 8;

	if (nr > VCS_RESERVE_KEYS_MAX)
		return -E2BIG;
	*type = reply.header.rtype;
	list->nr = 0;
	for (size_t i = 1; i <= nr; i++) {
		uint64_t key = le64toh(args.eds ? reply.extended[i].rkey : reply.basic[i].rkey);

		/* Skip key 0, which an attempt to unregister with IOC_PR_REGISTER leaves behind. */
		if (key)
			list->keys[list->nr++] = key;
	}
	return 0;
}

static int read_keys(int fd, struct key_list *list)
{
	uint8_t type;

	return read_report(fd, list, &type);
}

static int register_key(int fd, uint64_t old, uint64_t new)
{
	struct nvme_resv_register_args args = {
		.args_size = sizeof(args), .fd = fd, .nsid = namespace_id(fd),
		.crkey = old, .nrkey = new, .cptpl = NVME_RESERVATION_CPTPL_PERSIST,
		.rrega = !new ? NVME_RESERVATION_RREGA_UNREGISTER_KEY :
			 old ? NVME_RESERVATION_RREGA_REPLACE_KEY :
			       NVME_RESERVATION_RREGA_REGISTER_KEY,
	};
	int err = status_to_errno(nvme_resv_register(&args));

	args.cptpl = NVME_RESERVATION_CPTPL_NO_CHANGE;
	return err == -EOPNOTSUPP ? status_to_errno(nvme_resv_register(&args)) : err;
}

static int acquire(int fd, enum nvme_resv_racqa action, uint64_t key, uint64_t victim)
{
	struct nvme_resv_acquire_args args = {
		.args_size = sizeof(args), .fd = fd, .nsid = namespace_id(fd),
		.crkey = key, .nrkey = victim, .racqa = action,
		.rtype = NVME_RESERVATION_RTYPE_WEAR,
	};

	return status_to_errno(nvme_resv_acquire(&args));
}

/*
 * Some controllers report a conflict if another host has already taken the reservation, so a
 * conflict counts as success if the reservation has the right type and @key is registered.
 */
static int reserve(int fd, uint64_t key)
{
	int err = acquire(fd, NVME_RESERVATION_RACQA_ACQUIRE, key, 0);
	struct key_list list;
	uint8_t type;

	if (err != -EBADE)
		return err;
	err = read_report(fd, &list, &type);
	for (size_t i = 0; !err && i < list.nr; i++)
		if (list.keys[i] == key && type == NVME_RESERVATION_RTYPE_WEAR)
			return 0;
	return err ?: -EBADE;
}

static int preempt(int fd, uint64_t key, uint64_t victim)
{
	return acquire(fd, NVME_RESERVATION_RACQA_PREEMPT_AND_ABORT, key, victim);
}

const struct transport nvme_transport = {
	.open = open_namespace,
	.can_persist = can_persist,
	.read_keys = read_keys,
	.register_key = register_key,
	.reserve = reserve,
	.preempt = preempt,
};
