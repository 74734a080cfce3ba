// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests the check that admits a mount only if the node's disk is the one that the members use, and
 * not a copy (safety.rst, D4). The test plays the other two members of the group.
 */
#include "vcs-dlmd/disk_check.c"
#include "test.h"

#define LOCAL	0

static struct lockspace_disk disk;
static struct check_msg sent;		/* the last group message */
static struct disk_marker marker_on_disk;
static bool is_readable;
static enum vcs_group_phase peer_phase;	/* node 2's phase in the lockspace's group */
static enum vcs_level peer_level;
static char logged[256];
static struct write_job *started_write;
static const char *location_error;

const char *fs_location_check(dev_t device)
{
	return location_error;
}

bool disk_marker_read(dev_t device, struct disk_marker *marker)
{
	*marker = marker_on_disk;
	return is_readable;
}

static void set_marker_on_disk(uint64_t seq, uint32_t position)
{
	marker_on_disk.recovery_seq = seq;
	marker_on_disk.position = position;
	marker_on_disk.random++;
}

const char *disk_marker_write(dev_t device, uint64_t seq, uint32_t position)
{
	/*
	 * A reload of vcs-dlmd must be blocked during this write, because exec() would wait for a
	 * hung disk.
	 */
	assert_false(disk_io_try_pause());
	set_marker_on_disk(seq, position);
	return NULL;
}

bool disk_find_path(char path[DISK_PATH_MAX], dev_t device)
{
	strcpy(path, "/dev/sdb");
	return true;
}

bool gfs2_is_spectator(const char *cluster_name, const char *ls_name)
{
	return false;
}

void log_kmsg_error(const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(logged, sizeof(logged), fmt, args);
	va_end(args);
}

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *attr, void *(*run)(void *arg),
			  void *arg)
{
	started_write = arg;
	return 0;
}

int vcs_listener_send(struct vcs_listener *listener, struct vcs_recovery_id id, const void *data,
		      size_t len)
{
	memcpy(&sent, data, len);
	return 0;
}

int vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	*client = NULL;
	return 0;
}

void vcs_client_close(struct vcs_client *client)
{
}

void vcs_client_begin(struct vcs_client *client, enum vcs_cmd cmd)
{
}

void vcs_client_put_string(struct vcs_client *client, enum vcs_attr attr, const char *value)
{
}

int vcs_client_dump(struct vcs_client *client, vcs_message_fn fn, void *arg)
{
	fn(NULL, arg);
	return 0;
}

const char *vcs_message_string(const struct vcs_message *message, enum vcs_attr attr)
{
	return "dlm:data";
}

uint32_t vcs_message_u32(const struct vcs_message *message, enum vcs_attr attr)
{
	if (attr == VCS_A_LEVEL)
		return peer_level;
	return attr == VCS_A_NODEID ? 2 : peer_phase;
}

static void ignore_wakeup(void)
{
}

static void start_recovery(void)
{
	static const struct vcs_group_member members[] = {
		{ .nodeid = 1 }, { .nodeid = 2 }, { .nodeid = 3 },
	};

	disk_check_start_recovery(&(struct vcs_change){
		.id.seq = recovery_seq + 1, .local = members, .members = members, .nr_members = 3,
	});
}

/*
 * Sends the pending group message and delivers it to the local node. Returns the type of the
 * message, or -1 if nothing was sent.
 */
static int deliver_own_message(void)
{
	sent.recovery_seq = 0;
	assert_true(disk_check_send_pending(NULL));
	if (!sent.recovery_seq)
		return -1;
	disk_check_receive(LOCAL, &sent, sizeof(sent));
	return sent.type;
}

static void send_own_request(void)
{
	assert_int_equal(disk_check_poll(&disk), -EAGAIN);
	assert_int_equal(deliver_own_message(), MSG_REQUEST);
	assert_int_equal(deliver_own_message(), MSG_NOT_MOUNTED);
}

static void receive_answer(size_t member, enum msg_type type)
{
	struct check_msg msg = check.request;

	msg.type = type;
	disk_check_receive(member, &msg, sizeof(msg));
}

static void receive_request(size_t member)
{
	const struct check_msg msg = {
		.recovery_seq = recovery_seq, .requester = member, .ls_name = "data",
	};

	disk_check_receive(member, &msg, sizeof(msg));
}

static int setup(void **state)
{
	disk_check_remove_disk(&disk);
	disk = (struct lockspace_disk){ .ls_name = "data", .device = 1 };
	check.disk = NULL;
	check.request_at_ms = 0;
	peer_phase = VCS_GROUP_FAILED;
	peer_level = VCS_LEVEL_LOCK;
	is_readable = true;
	location_error = NULL;
	start_recovery();
	return 0;
}

/* In this test and the next, member 1 has a hung disk and never answers. */
static void test_changed_disk_marker_allows_the_mount(void **state)
{
	send_own_request();
	set_marker_on_disk(recovery_seq, 1);
	assert_int_equal(disk_check_poll(&disk), -EAGAIN);
	receive_answer(2, MSG_WRITTEN);
	assert_int_equal(disk_check_poll(&disk), 0);
	assert_true(disk.admitted);
}

static void test_mount_is_refused_if_disk_marker_is_unchanged(void **state)
{
	send_own_request();
	receive_answer(2, MSG_WRITTEN);
	assert_int_equal(disk_check_poll(&disk), -EMEDIUMTYPE);
	assert_false(disk.admitted);
	assert_non_null(strstr(logged, "/dev/sdb is not the disk that node 3 has mounted"));
}

/* safety.rst, D7 */
static void test_location_record_decides_only_without_a_marker(void **state)
{
	static const enum msg_type answers[] = { MSG_NOT_MOUNTED, MSG_CANNOT_WRITE, MSG_WRITTEN };

	for (size_t i = 0; i < ARRAY_SIZE(answers); i++) {
		setup(state);
		location_error = "it has moved";
		send_own_request();
		set_marker_on_disk(recovery_seq, 1);
		receive_answer(1, MSG_NOT_MOUNTED);
		receive_answer(2, answers[i]);
		assert_int_equal(disk_check_poll(&disk),
				 answers[i] == MSG_WRITTEN ? 0 : -EMEDIUMTYPE);
		assert_int_equal(disk.admitted, answers[i] == MSG_WRITTEN);
	}
	assert_non_null(strstr(logged, "vcsctl fs moved /dev/sdb"));
}

static void test_marker_written_for_later_request_allows_the_mount(void **state)
{
	send_own_request();
	receive_request(1);
	set_marker_on_disk(recovery_seq, 2);
	receive_answer(2, MSG_WRITTEN);
	assert_int_equal(disk_check_poll(&disk), 0);
}

/*
 * A marker that was written for an earlier request does not show that the disk is shared. The local
 * disk could be a copy, on which a member wrote that marker before unmounting.
 */
static void test_marker_written_for_earlier_request_is_not_accepted(void **state)
{
	for (int recoveries_ago = 0; recoveries_ago <= 1; recoveries_ago++) {
		setup(state);
		receive_request(1);
		assert_int_equal(deliver_own_message(), MSG_NOT_MOUNTED);
		send_own_request();
		set_marker_on_disk(recovery_seq - recoveries_ago, recoveries_ago ? 9 : 1);
		receive_answer(2, MSG_WRITTEN);
		assert_int_equal(disk_check_poll(&disk), -EAGAIN);
		send_own_request();
		receive_answer(2, MSG_WRITTEN);
		assert_int_equal(disk_check_poll(&disk), -EMEDIUMTYPE);
	}
}

static void test_marker_is_compared_if_any_member_could_write_it(void **state)
{
	send_own_request();
	receive_answer(1, MSG_WRITTEN);
	receive_answer(2, MSG_CANNOT_WRITE);
	assert_int_equal(disk_check_poll(&disk), -EMEDIUMTYPE);
}

static void test_mount_is_refused_if_disk_marker_is_unreadable(void **state)
{
	send_own_request();
	set_marker_on_disk(recovery_seq, 1);
	receive_answer(2, MSG_WRITTEN);
	is_readable = false;
	assert_int_equal(disk_check_poll(&disk), -EIO);
	assert_false(disk.admitted);
}

static void test_mount_is_allowed_if_no_member_writes_a_marker(void **state)
{
	for (enum msg_type type = MSG_NOT_MOUNTED; type <= MSG_CANNOT_WRITE; type++) {
		setup(state);
		send_own_request();
		receive_answer(1, type);
		assert_int_equal(disk_check_poll(&disk), -EAGAIN);
		receive_answer(2, MSG_NOT_MOUNTED);
		assert_int_equal(disk_check_poll(&disk), 0);
	}
}

/*
 * An answer from before the recovery is ignored. The answering member may have written its marker
 * before the restarted check first read the disk, so the marker would wrongly appear unchanged.
 */
static void test_answer_from_before_a_recovery_is_ignored(void **state)
{
	struct check_msg stale;

	send_own_request();
	stale = check.request;
	stale.type = MSG_WRITTEN;
	start_recovery();
	send_own_request();
	disk_check_receive(1, &stale, sizeof(stale));
	assert_int_equal(disk_check_poll(&disk), -EAGAIN);
}

/*
 * A disk check can end before all members have answered, so an answer may arrive during the next
 * check.
 */
static void test_answer_to_an_earlier_request_is_ignored(void **state)
{
	struct check_msg stale;

	send_own_request();
	stale = check.request;
	stale.type = MSG_CANNOT_WRITE;
	receive_answer(2, MSG_WRITTEN);
	assert_int_equal(disk_check_poll(&disk), -EMEDIUMTYPE);
	send_own_request();
	disk_check_receive(1, &stale, sizeof(stale));
	receive_answer(2, MSG_NOT_MOUNTED);
	assert_int_equal(disk_check_poll(&disk), -EAGAIN);
}

static void test_recovery_during_marker_read_restarts_the_check(void **state)
{
	send_own_request();
	start_recovery();
	assert_int_equal(finish_or_retry_disk_check(&disk, 0), -EAGAIN);
	assert_false(disk.admitted);
}

static void test_check_waits_for_member_whose_dlmd_does_not_answer(void **state)
{
	for (enum vcs_group_phase phase = VCS_GROUP_JOINING; phase <= VCS_GROUP_RUNNING; phase++) {
		setup(state);
		peer_phase = phase;
		send_own_request();
		receive_answer(1, MSG_NOT_MOUNTED);
		receive_answer(2, MSG_NOT_MOUNTED);
		assert_int_equal(disk_check_poll(&disk), -EAGAIN);
		assert_false(disk.admitted);
		assert_int_equal(disk_check_get_node_without_daemon(), 2);
	}
}

static void test_check_does_not_wait_for_member_using_vcs_dlm(void **state)
{
	peer_phase = VCS_GROUP_RUNNING;
	peer_level = VCS_LEVEL_FS;
	send_own_request();
	receive_answer(1, MSG_NOT_MOUNTED);
	receive_answer(2, MSG_NOT_MOUNTED);
	assert_int_equal(disk_check_poll(&disk), 0);
}

/*
 * Node 2 has the filesystem mounted. The reply of node 3, a spectator, is no substitute for a reply
 * from node 2.
 */
static void test_check_waits_for_writer_despite_spectator_reply(void **state)
{
	peer_phase = VCS_GROUP_RUNNING;
	send_own_request();
	receive_answer(1, MSG_NOT_MOUNTED);
	receive_answer(2, MSG_CANNOT_WRITE);
	assert_int_equal(disk_check_poll(&disk), -EAGAIN);
	assert_int_equal(disk_check_get_node_without_daemon(), 2);
	check.request_at_ms = 0;
	send_own_request();
	receive_answer(2, MSG_CANNOT_WRITE);
	receive_answer(1, MSG_CANNOT_WRITE);
	assert_int_equal(disk_check_poll(&disk), 0);
}

static void test_unknown_answer_is_ignored(void **state)
{
	send_own_request();
	receive_answer(1, MSG_WRITTEN + 1);
	receive_answer(2, MSG_WRITTEN);
	assert_int_equal(disk_check_poll(&disk), -EMEDIUMTYPE);
}

static void test_later_peer_request_is_answered_after_local_check(void **state)
{
	send_own_request();
	receive_request(1);
	assert_int_equal(deliver_own_message(), -1);
	receive_answer(1, MSG_NOT_MOUNTED);
	receive_answer(2, MSG_NOT_MOUNTED);
	assert_int_equal(disk_check_poll(&disk), 0);
	assert_int_equal(deliver_own_message(), -1);
	marker_write_thread(started_write);
	assert_int_equal(deliver_own_message(), MSG_WRITTEN);
	assert_true(marker_on_disk.recovery_seq == recovery_seq && marker_on_disk.position == 2);
}

/*
 * If another member's request precedes the local node's, the local node answers that member
 * immediately. Otherwise two nodes that mount at the same time would wait for each other.
 */
static void test_earlier_peer_request_is_answered_immediately(void **state)
{
	assert_int_equal(disk_check_poll(&disk), -EAGAIN);
	assert_true(disk_check_send_pending(NULL));
	receive_request(1);
	assert_int_equal(deliver_own_message(), MSG_NOT_MOUNTED);
}

static void test_abandoned_check_does_not_block_the_next_mount(void **state)
{
	struct lockspace_disk abandoned = { .ls_name = "logs", .device = 2 };

	assert_int_equal(disk_check_poll(&abandoned), -EAGAIN);
	disk_check_remove_disk(&abandoned);
	send_own_request();
	assert_string_equal(check.request.ls_name, "data");
}

int main(void)
{
	static const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(test_changed_disk_marker_allows_the_mount, setup),
		cmocka_unit_test_setup(test_mount_is_refused_if_disk_marker_is_unchanged, setup),
		cmocka_unit_test_setup(test_marker_written_for_later_request_allows_the_mount,
				       setup),
		cmocka_unit_test(test_location_record_decides_only_without_a_marker),
		cmocka_unit_test(test_marker_written_for_earlier_request_is_not_accepted),
		cmocka_unit_test_setup(test_marker_is_compared_if_any_member_could_write_it, setup),
		cmocka_unit_test_setup(test_mount_is_refused_if_disk_marker_is_unreadable, setup),
		cmocka_unit_test(test_mount_is_allowed_if_no_member_writes_a_marker),
		cmocka_unit_test_setup(test_answer_from_before_a_recovery_is_ignored, setup),
		cmocka_unit_test_setup(test_answer_to_an_earlier_request_is_ignored, setup),
		cmocka_unit_test_setup(test_recovery_during_marker_read_restarts_the_check, setup),
		cmocka_unit_test(test_check_waits_for_member_whose_dlmd_does_not_answer),
		cmocka_unit_test_setup(test_check_does_not_wait_for_member_using_vcs_dlm, setup),
		cmocka_unit_test_setup(test_check_waits_for_writer_despite_spectator_reply, setup),
		cmocka_unit_test_setup(test_unknown_answer_is_ignored, setup),
		cmocka_unit_test_setup(test_later_peer_request_is_answered_after_local_check,
				       setup),
		cmocka_unit_test_setup(test_earlier_peer_request_is_answered_immediately, setup),
		cmocka_unit_test_setup(test_abandoned_check_does_not_block_the_next_mount, setup),
	};

	disk_check_init("alpha", ignore_wakeup);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
