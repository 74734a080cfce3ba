// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests how vcs-pathd unfences a disk; R1 to R7 are rules in Documentation/internals/reserve.rst.
 * The daemon's real code runs as far as the SG_IO ioctl. This file simulates the disk array,
 * vcs_reserve and the core.
 */
#include <endian.h>
#include <errno.h>
#include <linux/vcs.h>
#include <poll.h>
#include <scsi/sg.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include "vcs-pathd/nodes.h"
#include "vcs-pathd/unfence.h"
#include "test.h"

#define DEVICE_FD	100
#define OWN_KEY		0x3020000182abc007ULL
#define STALE_KEY	(OWN_KEY - 1)
#define PEER_KEY	0x3020000282def003ULL
#define FOREIGN_KEY	(PEER_KEY ^ VCS_RESERVE_KEY_CLUSTER)

/* Literal numbers from SPC-4, to catch a wrong constant in the daemon. */
enum { REGISTER = 0, RESERVE = 1, PREEMPT_AND_ABORT = 5 };
enum { GOOD = 0, CHECK_CONDITION = 0x02, CONFLICT = 0x18 };

/*
 * The registration slots of the simulated array, one per path. The file descriptor of a local path
 * is its slot number.
 */
enum { SDA, SDB, PEER, OTHER, NR_SLOTS };

static struct path local_paths[] = {
	{ "sda", "naa.5000000000000001", .device = SDA },
	{ "sdb", "naa.5000000000000001", .device = SDB },
};

static struct {
	uint64_t keys[NR_SLOTS];
	uint64_t racing_key;		/* key that another host registers at the same time */
	unsigned int nr_new_keys;	/* registrations of a path that had no key */
	bool reserved, persists;
	bool locks_out, locked_out;	/* as in LIO, removing a stale key causes conflicts */
	bool has_too_many_keys, has_name_string;
	bool cannot_abort, cannot_persist, keeps_keys, truncates;
	bool broken[NR_SLOTS], remapped[NR_SLOTS];
	uint8_t rejection;		/* ASC with which every command fails as ILLEGAL REQUEST */
	unsigned int lost_replies;	/* actions on sda that take effect but fail (mask) */
} array;

static struct {
	struct vcs_reserve_disk disk;
	bool is_first_disk;
	int begin_errno, end_errno;
	bool is_fenced_after_begin;
	uint64_t confirmation_ms;	/* time until a majority confirms the membership */
	uint64_t now_ms, replied_ms;	/* virtual time, and when the disk last replied */
	bool begun[NR_SLOTS];
	int unfenced_through;		/* slot of the path that unfenced the disk, or -1 */
	uint64_t peer_generation;	/* generation in which node 2 joined (local node: 5) */
	bool uses_corosync;
	int nr_open, query_error;
	char problem[VCS_RESERVE_TEXT_SIZE];
} host;

int query_node_set(struct node_set *set, const char *cluster)
{
	const struct node nodes[] = { { 1, 5 }, { 2, host.peer_generation }, { 1, 0 }, { 3, 0 } };

	memcpy(set->nodes, nodes, sizeof(nodes));
	set->has_nodelist = !host.uses_corosync;
	set->nr = set->has_nodelist ? ARRAY_SIZE(nodes) : 2;
	return host.query_error;
}

bool __wrap_path_is_unchanged(const struct path *path)
{
	return true;
}

bool __wrap_file_read_line(char *line, size_t size, const char *format, ...)
{
	return snprintf(line, size, "running");
}

int __wrap_open(const char *path, int flags, ...)
{
	host.nr_open++;
	return strcmp(path, "/dev/sda") ? SDB : SDA;
}

int __wrap_poll(struct pollfd *fds, nfds_t nr, int timeout_ms)
{
	host.now_ms += timeout_ms;
	return 0;
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *now)
{
	*now = (struct timespec){ host.now_ms / 1000, host.now_ms % 1000 * 1000000 };
	return 0;
}

int __wrap_close(int fd)
{
	host.nr_open--;
	return 0;
}

static int array_read_keys(struct sg_io_hdr *io)
{
	uint64_t *reply = io->dxferp, nr = 0;

	for (int slot = 0; slot < NR_SLOTS; slot++)
		if (array.keys[slot])
			reply[++nr] = htobe64(array.keys[slot]);
	reply[0] = htobe64((array.has_too_many_keys ? 512 : nr) * sizeof(*reply));
	io->resid = io->dxfer_len - (nr + 1 - array.truncates) * sizeof(*reply);
	return GOOD;
}

static int array_preempt(uint64_t victim)
{
	int status = CONFLICT;

	for (int slot = 0; slot < NR_SLOTS; slot++) {
		if (array.keys[slot] != victim)
			continue;
		status = GOOD;
		array.locked_out = slot == OTHER && array.locks_out;
		array.keys[slot] = array.keeps_keys ? victim : 0;
	}
	return status;
}

static int array_reserve_out(int slot, const uint8_t *cdb, const uint64_t *data)
{
	uint64_t key = be64toh(data[0]), other = be64toh(data[1]);
	bool aptpl = ((const uint8_t *)data)[20] & 1;

	assert_true(host.begun[slot]);
	if ((cdb[1] == PREEMPT_AND_ABORT && array.cannot_abort) || (aptpl && array.cannot_persist))
		return CHECK_CONDITION;
	if (key != array.keys[slot])
		return CONFLICT;
	if (cdb[1] == REGISTER) {
		array.nr_new_keys += !key;
		array.keys[slot] = other;
		array.keys[OTHER] = array.racing_key ?: array.keys[OTHER];
		array.persists = aptpl;
		return GOOD;
	}
	if (array.locked_out)
		return CONFLICT;
	assert_int_equal(cdb[2], 7);
	array.reserved |= cdb[1] == RESERVE;
	return cdb[1] == PREEMPT_AND_ABORT ? array_preempt(other) : GOOD;
}

static int array_execute_scsi_command(int slot, struct sg_io_hdr *io)
{
	bool writes = io->cmdp[0] == 0x5f;

	host.replied_ms = ++host.now_ms;
	io->info = SG_INFO_CHECK;
	io->status = GOOD;
	if (io->cmdp[0] == 0x12 && !array.broken[slot]) {
		((uint64_t *)io->dxferp)[1] = htobe64(0x5000000000000001 + array.remapped[slot]);
		if (array.has_name_string)
			strcpy(io->dxferp + 8, local_paths[slot].wwid);
		io->info = SG_INFO_OK;
		return 0;
	}
	if (array.rejection) {
		io->sbp[2] = 5;
		io->sbp[12] = array.rejection;
	}
	if (array.broken[slot] || array.rejection)
		return 0;
	io->status = writes ? array_reserve_out(slot, io->cmdp, io->dxferp) : array_read_keys(io);
	if (io->status == CHECK_CONDITION)
		io->sbp[2] = 5;		/* ILLEGAL REQUEST */
	if (writes && slot == SDA && array.lost_replies & 1 << io->cmdp[1])
		io->status = GOOD;
	else if (io->status == GOOD)
		io->info = SG_INFO_OK;
	return 0;
}

/* Another node preempts the local node's key, whichever incarnation that key belongs to. */
static void fence_local_node(void)
{
	array.keys[SDA] = 0;
	array.keys[SDB] = 0;
	host.begin_errno = EAGAIN;
	host.end_errno = EAGAIN;
}

int __wrap_ioctl(int fd, unsigned long command, void *arg)
{
	const struct vcs_reserve_path *path = arg;

	if (fd != DEVICE_FD)
		return array_execute_scsi_command(fd, arg);
	assert_true(path->age_ms < host.now_ms - host.replied_ms);
	errno = command == VCS_RESERVE_BEGIN_UNFENCE ? host.begin_errno : host.end_errno;
	if (!errno && path->age_ms <= host.confirmation_ms)
		errno = EAGAIN;
	if (errno)
		return -1;
	if (command == VCS_RESERVE_BEGIN_UNFENCE)
		host.begun[path->minor] = true;
	else
		host.unfenced_through = path->minor;
	if (host.is_fenced_after_begin)
		fence_local_node();
	return 0;
}

static int setup(void **state)
{
	memset(&array, 0, sizeof(array));
	memset(&host, 0, sizeof(host));
	array.keys[PEER] = PEER_KEY;
	host.disk = (struct vcs_reserve_disk){ .key = OWN_KEY, .cluster = "alpha" };
	host.is_first_disk = true;
	host.peer_generation = 1;
	return 0;
}

static enum unfence_result run_unfence(void)
{
	const struct path_list paths = { local_paths, ARRAY_SIZE(local_paths) };
	enum unfence_result result;

	host.unfenced_through = -1;
	result = disk_unfence(DEVICE_FD, &host.disk, &paths, host.is_first_disk, host.problem);
	assert_int_equal(host.nr_open, 0);
	return result;
}

static void assert_unfenced_via_path(int slot)
{
	assert_int_equal(run_unfence(), UNFENCE_DONE);
	assert_int_equal(host.unfenced_through, slot);
	assert_true(array.keys[slot] == OWN_KEY && array.reserved);
}

static void assert_not_unfenced(enum unfence_result result, const char *reason)
{
	assert_int_equal(run_unfence(), result);
	if (!strstr(host.problem, reason))
		fail_msg("\"%s\" does not contain \"%s\"", host.problem, reason);
	assert_int_equal(host.unfenced_through, -1);
	assert_true(array.keys[SDA] != OWN_KEY && array.keys[SDB] != OWN_KEY);
}

static void r1_key_is_registered_with_aptpl_if_supported(void **state)
{
	assert_unfenced_via_path(SDA);
	assert_true(array.persists && array.keys[PEER] == PEER_KEY && !array.keys[SDB]);
	setup(state);
	array.cannot_persist = true;
	assert_unfenced_via_path(SDA);
}

static void r1_any_working_path_unfences_the_disk(void **state)
{
	array.broken[SDA] = true;
	array.broken[SDB] = true;
	assert_not_unfenced(UNFENCE_WAITING, "sdb does not respond");
	array.broken[SDB] = false;
	assert_unfenced_via_path(SDB);
}

static void only_invalid_opcode_is_reported_as_unsupported(void **state)
{
	array.rejection = 0x20;		/* INVALID COMMAND OPERATION CODE */
	assert_not_unfenced(UNFENCE_WAITING, "persistent reservations are not supported");
	array.rejection = 0x25;		/* LOGICAL UNIT NOT SUPPORTED */
	assert_not_unfenced(UNFENCE_WAITING, "retrying");
	array.rejection = 0x55;		/* INSUFFICIENT REGISTRATION RESOURCES */
	assert_not_unfenced(UNFENCE_WAITING, "no room for another registration");
}

static void r3_path_that_leads_to_another_disk_is_not_used(void **state)
{
	array.remapped[SDA] = true;
	assert_unfenced_via_path(SDB);
	assert_false(host.begun[SDA]);
	setup(state);
	array.has_name_string = true;
	assert_unfenced_via_path(SDA);
}

static void r1_next_path_is_used_if_a_reply_is_lost(void **state)
{
	const int actions[] = { REGISTER, RESERVE, PREEMPT_AND_ABORT };

	for (size_t i = 0; i < ARRAY_SIZE(actions); i++) {
		setup(state);
		array.lost_replies = 1 << actions[i];
		assert_unfenced_via_path(SDB);
		assert_int_equal(array.keys[SDA], 0);
	}
}

static void restarted_daemon_reuses_its_registered_key(void **state)
{
	array.keys[SDA] = OWN_KEY;
	array.broken[SDA] = true;
	assert_int_equal(run_unfence(), UNFENCE_FAILED);
	assert_non_null(strstr(host.problem, "reservation key on another path"));
	assert_int_equal(array.nr_new_keys, 0);
	setup(state);
	array.keys[SDB] = OWN_KEY;
	assert_unfenced_via_path(SDB);
	assert_int_equal(array.nr_new_keys, 0);
}

/*
 * The disk was removed from the cluster and is added again. This node's key is still registered on
 * the disk, through a session that no longer exists.
 */
static void disk_with_leftover_own_key_can_be_added_again(void **state)
{
	array.keys[OTHER] = OWN_KEY;
	host.disk.state = VCS_DISK_STATE_REGISTERING;
	assert_unfenced_via_path(SDA);
}

static void r5_register_does_not_restore_a_preempted_key(void **state)
{
	array.keys[SDA] = OWN_KEY;
	host.is_fenced_after_begin = true;
	assert_not_unfenced(UNFENCE_FAILED, "waiting for a majority");
	assert_int_equal(array.nr_new_keys, 0);
}

static void r5_preempted_key_is_not_restored_during_disk_change(void **state)
{
	const int states[] = { VCS_DISK_STATE_ACTIVATING, VCS_DISK_STATE_REMOVING };

	for (size_t i = 0; i < ARRAY_SIZE(states); i++) {
		setup(state);
		host.disk.state = states[i];
		r5_register_does_not_restore_a_preempted_key(state);
	}
}

/*
 * Before this node registers its new key, another node fences this node by preempting the stale
 * key. No majority then confirms this node's membership, so the new key must be unregistered.
 */
static void r5_key_is_unregistered_if_membership_is_not_confirmed(void **state)
{
	array.keys[SDB] = STALE_KEY;
	host.is_fenced_after_begin = true;
	assert_not_unfenced(UNFENCE_FAILED, "waiting for a majority");
}

static void unfence_waits_for_slow_membership_confirmation(void **state)
{
	host.confirmation_ms = 2000;
	assert_unfenced_via_path(SDA);
}

static void key_is_unregistered_if_the_node_has_left(void **state)
{
	host.end_errno = ENOENT;
	assert_not_unfenced(UNFENCE_FAILED, "vcs_reserve cannot use sdb");
}

static void r2_disk_without_preempt_and_abort_is_refused(void **state)
{
	array.cannot_abort = true;
	assert_not_unfenced(UNFENCE_FAILED, "does not support PREEMPT AND ABORT");
	assert_false(array.reserved);
}

static void r3_manual_disk_lists_must_have_the_same_length(void **state)
{
	array.keys[PEER] += 1 << 24;
	assert_not_unfenced(UNFENCE_WAITING, "{node 2} lists 3 disks, but this node lists 2");
	host.disk.flags = VCS_RESERVE_DISK_LIST_AGREED;
	assert_unfenced_via_path(SDA);
}

static void r5_no_key_is_registered_without_quorum(void **state)
{
	host.begin_errno = ENOLINK;
	assert_not_unfenced(UNFENCE_WAITING, "waiting for quorum");
}

static void r7_disks_with_foreign_keys_are_refused(void **state)
{
	array.keys[OTHER] = FOREIGN_KEY;
	assert_not_unfenced(UNFENCE_WAITING,
			    "another cluster has registered key 0xcfdf000282def003");
	array.truncates = true;
	assert_not_unfenced(UNFENCE_WAITING, "a reservation command failed");
	array.truncates = false;
	array.keys[OTHER] = OWN_KEY ^ VCS_RESERVE_KEY_MACHINE;
	assert_not_unfenced(UNFENCE_WAITING, "another host is also {node 1} of alpha");
	array.keys[OTHER] = PEER_KEY + (2ULL << 32);
	assert_not_unfenced(UNFENCE_WAITING,
			    "node ID 4 of another cluster that is also named alpha");
	/* Node 3 is offline, but in the nodelist. */
	array.keys[OTHER] = PEER_KEY + (1ULL << 32);
	assert_unfenced_via_path(SDA);
	host.uses_corosync = true;
	assert_unfenced_via_path(SDA);
}

static void r7_disk_is_refused_if_its_keys_cannot_be_checked(void **state)
{
	array.has_too_many_keys = true;
	assert_not_unfenced(UNFENCE_WAITING, "more than 511 reservation keys");
	array.has_too_many_keys = false;
	host.query_error = -ENOBUFS;
	assert_not_unfenced(UNFENCE_WAITING, "cannot list the nodes");
}

static void r7_disk_is_not_reserved_if_another_cluster_registers_too(void **state)
{
	array.racing_key = FOREIGN_KEY;
	assert_not_unfenced(UNFENCE_FAILED, "another cluster has registered");
	assert_false(array.reserved);
}

static void r7_key_of_a_cloned_initiator_is_not_replaced(void **state)
{
	array.keys[SDA] = PEER_KEY;
	array.keys[SDB] = PEER_KEY;
	assert_not_unfenced(UNFENCE_FAILED, "this host's iSCSI initiator name");
	assert_true(array.keys[SDA] == PEER_KEY && array.keys[SDB] == PEER_KEY);
}

static void keys_of_earlier_incarnations_are_removed(void **state)
{
	array.keys[SDA] = STALE_KEY;
	array.keys[SDB] = STALE_KEY;
	array.keys[OTHER] = STALE_KEY - 1;
	assert_unfenced_via_path(SDA);
	assert_true(!array.keys[SDB] && !array.keys[OTHER] && array.keys[PEER]);
	setup(state);
	array.keys[OTHER] = STALE_KEY;
	array.keeps_keys = true;
	assert_int_equal(run_unfence(), UNFENCE_FAILED);
	assert_non_null(strstr(host.problem, "PREEMPT left stale reservation key"));
}

/*
 * If unfencing fails after this node's new key has replaced its stale key, the new key stays
 * registered. The new key could be the disk's last key. Removing the last key would release the
 * reservation, and a fenced node could write again.
 */
static void r5_failed_unfence_keeps_key_that_replaced_a_stale_key(void **state)
{
	array.keys[SDA] = STALE_KEY;
	host.end_errno = ENOENT;
	assert_int_equal(run_unfence(), UNFENCE_FAILED);
	assert_int_equal(array.keys[SDA], OWN_KEY);
	setup(state);
	array.keys[OTHER] = STALE_KEY;
	array.locks_out = true;
	assert_int_equal(run_unfence(), UNFENCE_FAILED);
	assert_true(array.keys[SDA] == OWN_KEY && !array.keys[OTHER] && array.nr_new_keys == 1);
}

static void disk_is_not_reserved_if_an_older_member_has_no_key(void **state)
{
	array.keys[PEER] = 0;
	assert_not_unfenced(UNFENCE_WAITING, "{node 2} has no reservation key");
	/*
	 * The members that joined earlier must have keys on the first disk that this node unfences.
	 * Any other disk could be new and have no keys yet.
	 */
	host.is_first_disk = false;
	assert_unfenced_via_path(SDA);
	host.is_first_disk = true;
	host.peer_generation = 5;
	assert_unfenced_via_path(SDA);
}

/*
 * A peer can have the same machine hash in its key: cloned hosts share a machine ID, and the hash
 * has only 12 bits.
 */
static void key_of_a_peer_with_the_same_machine_hash_is_kept(void **state)
{
	array.keys[PEER] = OWN_KEY + (1ULL << 32);
	assert_unfenced_via_path(SDA);
	assert_int_equal(array.keys[PEER], OWN_KEY + (1ULL << 32));
}

static void r7_key_of_this_host_in_another_cluster_is_foreign(void **state)
{
	array.keys[SDA] = OWN_KEY ^ VCS_RESERVE_KEY_CLUSTER;
	assert_not_unfenced(UNFENCE_WAITING, "another cluster has registered");
}

static void r3_node_with_longer_disk_list_than_its_peer_is_refused(void **state)
{
	array.keys[PEER] -= 1 << 24;
	assert_not_unfenced(UNFENCE_WAITING, "{node 2} lists 1 disks, but this node lists 2");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(r1_key_is_registered_with_aptpl_if_supported, setup),
		cmocka_unit_test_setup(r1_any_working_path_unfences_the_disk, setup),
		cmocka_unit_test_setup(only_invalid_opcode_is_reported_as_unsupported, setup),
		cmocka_unit_test_setup(r3_path_that_leads_to_another_disk_is_not_used, setup),
		cmocka_unit_test_setup(r1_next_path_is_used_if_a_reply_is_lost, setup),
		cmocka_unit_test_setup(restarted_daemon_reuses_its_registered_key, setup),
		cmocka_unit_test_setup(disk_with_leftover_own_key_can_be_added_again, setup),
		cmocka_unit_test_setup(r5_register_does_not_restore_a_preempted_key, setup),
		cmocka_unit_test_setup(r5_preempted_key_is_not_restored_during_disk_change, setup),
		cmocka_unit_test_setup(r5_key_is_unregistered_if_membership_is_not_confirmed,
				       setup),
		cmocka_unit_test_setup(unfence_waits_for_slow_membership_confirmation, setup),
		cmocka_unit_test_setup(key_is_unregistered_if_the_node_has_left, setup),
		cmocka_unit_test_setup(r2_disk_without_preempt_and_abort_is_refused, setup),
		cmocka_unit_test_setup(r3_manual_disk_lists_must_have_the_same_length, setup),
		cmocka_unit_test_setup(r5_no_key_is_registered_without_quorum, setup),
		cmocka_unit_test_setup(r7_disks_with_foreign_keys_are_refused, setup),
		cmocka_unit_test_setup(r7_disk_is_refused_if_its_keys_cannot_be_checked, setup),
		cmocka_unit_test_setup(r7_disk_is_not_reserved_if_another_cluster_registers_too,
				       setup),
		cmocka_unit_test_setup(r7_key_of_a_cloned_initiator_is_not_replaced, setup),
		cmocka_unit_test_setup(keys_of_earlier_incarnations_are_removed, setup),
		cmocka_unit_test_setup(r5_failed_unfence_keeps_key_that_replaced_a_stale_key,
				       setup),
		cmocka_unit_test_setup(disk_is_not_reserved_if_an_older_member_has_no_key, setup),
		cmocka_unit_test_setup(key_of_a_peer_with_the_same_machine_hash_is_kept, setup),
		cmocka_unit_test_setup(r7_key_of_this_host_in_another_cluster_is_foreign, setup),
		cmocka_unit_test_setup(r3_node_with_longer_disk_list_than_its_peer_is_refused,
				       setup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
