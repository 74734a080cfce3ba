// SPDX-License-Identifier: GPL-2.0-only
/* When a missing reservation key proves a fence (safety.rst, S3), against a simulated disk. */
#include "lib/fence/keys.c"
#include <endian.h>
#include <fcntl.h>
#include <scsi/sg.h>
#include "lib/fence/device.h"
#include "test.h"

enum { OWN = 0xa1, OTHER, VICTIM, UNKNOWN, WRITE_EXCLUSIVE = 1 };
/* Literal numbers from SPC-4. */
enum { RESERVE_IN = 0x5e, READ_RESERVATION = 1, PREEMPT_AND_ABORT = 5, CONFLICT = 0x18 };

static struct disk {
	uint8_t type;
	uint8_t keys[5];	/* ends with 0 */
	bool ignores_preempt;
} disk;
/* This node's key is registered, but for an earlier iSCSI session. */
static bool session_is_new;
static char opened[64];
static const char *reason;

/* All disks have the same WWID, and sdx is offline. */
bool __wrap_path_init_from_sysfs(struct path *path, const char *name)
{
	*path = (struct path){ .wwid = "naa.1" };
	strcpy(path->name, name);
	return true;
}

int __wrap_scsi_pr_open(const char *name)
{
	strcat(opened, name);
	return strcmp(name, "sdx") ? open("/dev/null", O_RDONLY) : -1;
}

/* These return the length of the reply, or -1 for a reservation conflict. */

static int reserve_in(uint8_t action, uint8_t *bytes)
{
	if (action == READ_RESERVATION) {
		bytes[7] = disk.type ? 16 : 0;
		bytes[21] = disk.type;
		return 8 + bytes[7];
	}
	for (const uint8_t *key = disk.keys; *key; key++) {
		bytes[7] += 8;
		bytes[7 + bytes[7]] = *key;
	}
	return 8 + bytes[7];
}

static int reserve_out(uint8_t action, const uint64_t *keys)
{
	uint8_t *to = disk.keys;

	assert_int_equal(action, PREEMPT_AND_ABORT);
	assert_int_equal(be64toh(keys[0]), OWN);
	if (session_is_new)
		return -1;
	for (const uint8_t *key = disk.keys; *key; key++)
		if (*key != be64toh(keys[1]) || disk.ignores_preempt)
			*to++ = *key;
	*to = 0;
	return 0;
}

int __wrap_ioctl(int, unsigned long, struct sg_io_hdr *io)
{
	/* The limit of qemu-pr-helper, which passes on the commands of a virtual machine. */
	if (io->dxfer_len > 8192)
		return -1;

	int len = io->cmdp[0] == RESERVE_IN ? reserve_in(io->cmdp[1], io->dxferp) :
					      reserve_out(io->cmdp[1], io->dxferp);

	io->info = len < 0 ? SG_INFO_CHECK : SG_INFO_OK;
	io->status = len < 0 ? CONFLICT : 0;
	io->resid = io->dxfer_len - len;
	return 0;
}

static bool fences(struct disk state)
{
	static char text[] =
		"[default]\nagent=/sbin/fence_scsi\ntype=storage\n[node 1]\noption.key=a1\n"
		"[node 2]\noption.key=0xA2\n[node 3]\noption.key=a4\n"
		"[node alpha/3]\noption.key=a3\n";
	FILE *file = fmemopen(text, strlen(text), "r");
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_parse(file, "fence.conf", error);
	struct target *target = config_build_target(config, "alpha", 3);
	struct fence_device device;
	bool had_key = false;

	target_find_own_keys(target, config, "alpha", 1);
	fence_device_init(&device, target->devices, NULL);
	disk = state;
	reason = preempt_on_path(0, &device.input, &had_key);
	target_free(target);
	config_free(config);
	fclose(file);
	return !reason;
}

static void key_is_preempted_on_every_path(void **)
{
	assert_true(fences((struct disk){
		SCSI_PR_WRITE_EXCLUSIVE_REGISTRANTS, { VICTIM, OWN, VICTIM, OTHER }, false,
	}));
	assert_memory_equal(disk.keys, ((uint8_t[]){ OWN, OTHER, 0 }), 3);
	assert_true(fences(disk));
}

static void fenced_node_cannot_fence(void **)
{
	assert_false(fences((struct disk){ SCSI_PR_WRITE_EXCLUSIVE_ALL, { OTHER }, false }));
}

static void missing_key_is_no_fence_without_a_reservation_for_registrants(void **)
{
	assert_false(fences((struct disk){ 0, { OWN }, false }));
	assert_false(fences((struct disk){ WRITE_EXCLUSIVE, { OWN }, false }));
}

static void key_that_survives_its_preemption_is_no_fence(void **)
{
	assert_false(fences((struct disk){ SCSI_PR_WRITE_EXCLUSIVE_ALL, { OWN, VICTIM }, true }));
}

static void missing_key_is_no_fence_next_to_an_unknown_key(void **)
{
	assert_false(fences((struct disk){ SCSI_PR_WRITE_EXCLUSIVE_ALL, { OWN, UNKNOWN }, false }));
}

static void leftover_key_does_not_prevent_a_preemption(void **)
{
	assert_true(fences((struct disk){
		SCSI_PR_WRITE_EXCLUSIVE_ALL, { OWN, UNKNOWN, VICTIM }, false,
	}));
}

/* fence-agents, report 517 */
static void key_of_an_earlier_session_cannot_preempt(void **)
{
	bool fenced;

	session_is_new = true;
	fenced = fences((struct disk){ SCSI_PR_WRITE_EXCLUSIVE_ALL, { OWN, VICTIM }, false });
	session_is_new = false;
	assert_false(fenced);
	assert_non_null(strstr(reason, "registered for another path"));
}

/* Fences a volume that consists of the directories @slaves, as sysfs would show them. */
static bool fences_volume(const char *slaves)
{
	static struct disks disks, done;
	static uint64_t keys[] = { OWN, VICTIM, 0 };
	struct device device = { .own_key = OWN, .key = VICTIM, .known_keys = keys };
	char dir[] = "/tmp/keys_test.XXXXXX", command[256];

	assert_non_null(mkdtemp(dir));
	snprintf(command, sizeof(command),
		 "cd %s && mkdir -p slaves && cd slaves && mkdir -p %s && %s", dir, slaves,
		 "for map in dm-?; do mkdir $map/dm; echo mpath-1 >$map/dm/uuid; done");
	assert_int_equal(system(command), 0);
	disks.nr = 0;
	done.nr = 0;
	*opened = '\0';
	assert_true(add_paths(&disks, dir));
	snprintf(command, sizeof(command), "rm -r %s", dir);
	assert_int_equal(system(command), 0);
	disk = (struct disk){ SCSI_PR_WRITE_EXCLUSIVE_ALL, { OWN, VICTIM }, false };
	return preempt_on_disks(&disks, &done, "volume", &device);
}

static void disks_with_the_same_wwid_are_each_preempted(void **)
{
	assert_true(fences_volume("dm-1/slaves/sda dm-2/slaves/sdb sdc"));
	assert_string_equal(opened, "sdasdbsdc");
	assert_false(fences_volume("dm-1/slaves/sda sdx"));
}

static void multipath_device_needs_one_working_path(void **)
{
	assert_true(fences_volume("dm-1/slaves/sdx dm-1/slaves/sdy dm-1/slaves/sdz"));
	assert_string_equal(opened, "sdxsdy");
}

static void agent_gets_the_disks_without_spaces(void **)
{
	static char text[] =
		"[node 1]\nagent=/sbin/fence_scsi\ntype=storage\noption.key=a1\n"
		"option.devices=/dev/sda , /dev/sdb /dev/sdc,\n";
	FILE *file = fmemopen(text, strlen(text), "r");
	char error[CONFIG_ERROR_MAX];
	struct config *config = config_parse(file, "fence.conf", error);
	struct target *target = config_build_target(config, "alpha", 1);
	struct fence_device device;

	fence_device_init(&device, target->devices, NULL);
	assert_string_equal(device_get_option(&device.input, "devices"),
			    "/dev/sda,/dev/sdb,/dev/sdc");
	target_free(target);
	config_free(config);
	fclose(file);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(key_is_preempted_on_every_path),
		cmocka_unit_test(fenced_node_cannot_fence),
		cmocka_unit_test(missing_key_is_no_fence_without_a_reservation_for_registrants),
		cmocka_unit_test(key_that_survives_its_preemption_is_no_fence),
		cmocka_unit_test(missing_key_is_no_fence_next_to_an_unknown_key),
		cmocka_unit_test(leftover_key_does_not_prevent_a_preemption),
		cmocka_unit_test(key_of_an_earlier_session_cannot_preempt),
		cmocka_unit_test(disks_with_the_same_wwid_are_each_preempted),
		cmocka_unit_test(multipath_device_needs_one_working_path),
		cmocka_unit_test(agent_gets_the_disks_without_spaces),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
