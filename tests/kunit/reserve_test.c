// SPDX-License-Identifier: GPL-2.0-only
/*
 * Checks vcs_reserve against rules R1 to R7 of Documentation/internals/reserve.rst, in virtual
 * time.
 *
 * The real code runs down to the SCSI commands. This file replaces the disk array, the core, the
 * watchdog device and emergency_restart(). The local node is node 1; it fences node 2.
 */
#include <linux/delay.h>
#include <linux/file.h>
#include <linux/reboot.h>
#include <scsi/scsi_driver.h>

#include "reserve_plugin/compat.h"
#include "reserve_plugin/register.h"
#include "reserve_plugin/fence.h"
#include "reserve_plugin/context.h"
#include "reserve_plugin/lease.h"
#include "reserve_plugin/worker.h"
#include "suite.h"

/* The kernel functions behind these differ between versions, so replace the calls. */
static int array_execute(struct scsi_device *sdev, const u8 *cdb, bool writes, void *data,
			 size_t len, struct scsi_sense_hdr *sense, int timeout, int *resid);
static void array_drain(struct request_queue *queue);
static void array_for_each(void *data, int (*fn)(struct device *dev, void *data));
#define reserve_scsi_execute array_execute
#define reserve_drain_queue array_drain
#define class_for_each_device(class, start, data, fn) array_for_each(data, fn)
#include "reserve_plugin/transport_scsi.c"

/* The limits that the documentation promises, independent of lease.h. */
#define LAST_PING_MS	1500
#define REBOOT_MS	7000
#define OFF_MS		9500

#define WAIT_MS		1000
#define INCARNATION	7

/* Each registration belongs to one path, of the local node or of another host. */
enum { FIRST_PATH, NEW_PATH, PEER, FOREIGN, NR_SLOTS };

struct fake_disk {
	const char *name;
	u64 keys[NR_SLOTS];
	bool reserved;
	bool persists;		/* the last registration had APTPL */
	bool keeps_keys;	/* acknowledges a preempt without carrying it out */
	bool truncates;		/* omits the last key from the data of READ KEYS */
	u32 abort_ms;		/* how long PREEMPT AND ABORT takes */
	u64 aborted_ms;		/* when it last completed */
	void (*before_register)(struct fake_disk *disk);
};

struct fake_path {
	struct fake_disk *disk;
	u64 *key;
	bool present;
	bool broken;		/* commands fail without reaching the disk */
	u8 sense_key;		/* commands fail with CHECK CONDITION */
	u8 loses_replies;	/* bit mask of service actions that take effect, but fail */
	u32 reply_ms;
	int block_count;
	bool drained;		/* the queue was drained while I/O was blocked */
	bool registered_idle;	/* blocked and drained at the last REGISTER */
	bool unblocked;		/* I/O was unblocked while the path had a key */
	struct request_queue queue;
	struct scsi_device sdev;
};

static struct {
	struct fake_disk a, b;
	struct vcs_unfence unfence;
	bool quorate, unfenced, quorum_renews, watchdog_fails;
	u32 older_member;
	const char *cluster;
	struct vcs_fence_request request;
	enum vcs_fence_result result;
	u64 result_ms, pinged_ms, rebooted_ms;
	struct file *watchdog;
} world;

static struct fake_path path_a, path_b, new_path;
static struct fake_path *const paths[] = { &path_a, &path_b, &new_path };

static void run_for(u32 ms)
{
	usleep_range(ms * USEC_PER_MSEC, ms * USEC_PER_MSEC + 1);
}

static int array_read_keys(struct fake_disk *disk, struct pr_read_keys_data *list, size_t len,
			   int *resid)
{
	u32 slot, nr = 0;

	for (slot = 0; slot < NR_SLOTS; slot++)
		if (disk->keys[slot])
			list->keys[nr++] = cpu_to_be64(disk->keys[slot]);
	list->len = cpu_to_be32(nr * sizeof(u64));
	if (disk->truncates)
		list->keys[--nr] = 0;
	*resid = len - offsetof(struct pr_read_keys_data, keys) - nr * sizeof(u64);
	return SAM_STAT_GOOD;
}

static int array_preempt(struct fake_disk *disk, u64 victim)
{
	int status = SAM_STAT_RESERVATION_CONFLICT;

	for (u32 slot = 0; slot < NR_SLOTS; slot++) {
		if (disk->keys[slot] != victim)
			continue;
		status = SAM_STAT_GOOD;
		disk->keys[slot] = disk->keeps_keys ? victim : 0;
	}
	run_for(disk->abort_ms);
	disk->aborted_ms = reserve_now_ms();
	return status;
}

/* Service actions are literal SPC-4 numbers, to catch a wrong constant in the driver. */
static int array_reserve_out(struct fake_path *path, const u8 *cdb,
			     const struct pr_out_params *data)
{
	u64 key = be64_to_cpu(data->key), other = be64_to_cpu(data->sa_key);
	struct fake_disk *disk = path->disk;

	if (cdb[1] != 6 && key != *path->key)
		return SAM_STAT_RESERVATION_CONFLICT;
	if (cdb[1] == 0 || cdb[1] == 6) {
		if (other && disk->before_register)
			disk->before_register(disk);
		path->registered_idle = path->block_count && path->drained;
		disk->persists = data->flags & 1;
		*path->key = other;
		return SAM_STAT_GOOD;
	}
	if (cdb[2] != 7 || (cdb[1] != 1 && cdb[1] != 5))
		return DID_ERROR << 16;
	disk->reserved = true;
	return cdb[1] == 5 ? array_preempt(disk, other) : SAM_STAT_GOOD;
}

static int array_execute(struct scsi_device *sdev, const u8 *cdb, bool writes, void *data,
			 size_t len, struct scsi_sense_hdr *sense, int timeout, int *resid)
{
	struct fake_path *path = container_of(sdev, struct fake_path, sdev);
	int status;

	memset(sense, 0, sizeof(*sense));
	if (path->broken)
		return DID_NO_CONNECT << 16;
	if (path->sense_key) {
		sense->response_code = 0x70;
		sense->sense_key = path->sense_key;
		return SAM_STAT_CHECK_CONDITION;
	}
	status = writes ? array_reserve_out(path, cdb, data) :
			  array_read_keys(path->disk, data, len, resid);
	run_for(path->reply_ms);
	return writes && path->loses_replies & BIT(cdb[1]) ? DID_TIME_OUT << 16 : status;
}

static void array_drain(struct request_queue *queue)
{
	struct fake_path *path = container_of(queue, struct fake_path, queue);

	path->drained = path->block_count;
}

static void array_for_each(void *data, int (*fn)(struct device *dev, void *data))
{
	for (u32 i = 0; i < ARRAY_SIZE(paths); i++)
		if (paths[i]->present)
			fn(&paths[i]->sdev.sdev_dev, data);
}

void blk_set_pm_only(struct request_queue *queue)
{
	container_of(queue, struct fake_path, queue)->block_count++;
}

void blk_clear_pm_only(struct request_queue *queue)
{
	struct fake_path *path = container_of(queue, struct fake_path, queue);

	path->block_count--;
	path->drained = false;
	path->unblocked |= *path->key != 0;
}

int scsi_vpd_lun_id(struct scsi_device *sdev, char *id, size_t size)
{
	return strscpy(id, container_of(sdev, struct fake_path, sdev)->disk->name, size);
}

int scsi_device_get(struct scsi_device *sdev)
{
	return 0;
}

void scsi_device_put(struct scsi_device *sdev)
{
}

void emergency_restart(void)
{
	world.rebooted_ms = world.rebooted_ms ?: reserve_now_ms();
}

struct file *fget(unsigned int fd)
{
	return get_file(world.watchdog);
}

static long watchdog_ioctl(struct file *file, unsigned int command, unsigned long arg)
{
	world.pinged_ms = reserve_now_ms();
	return world.watchdog_fails ? -EIO : 0;
}

static const struct file_operations watchdog_fops = { .unlocked_ioctl = watchdog_ioctl };

const char *vcs_cluster_name(const struct vcs_cluster *cluster)
{
	return world.cluster ?: "alpha";
}

u32 vcs_cluster_local_nodeid(struct vcs_cluster *cluster)
{
	return 1;
}

u64 vcs_cluster_incarnation(const struct vcs_cluster *cluster)
{
	return INCARNATION;
}

void vcs_cluster_join_info(struct vcs_cluster *cluster, struct vcs_join_info *info)
{
	memset(info, 0, sizeof(*info));
}

bool vcs_cluster_has_node(struct vcs_cluster *cluster, u32 nodeid)
{
	return nodeid <= 3;
}

bool vcs_cluster_is_quorate(struct vcs_cluster *cluster)
{
	return world.quorate;
}

const struct vcs_view *vcs_cluster_view_get(struct vcs_cluster *cluster)
{
	struct vcs_view *view = kzalloc(struct_size(view, members, 2), GFP_KERNEL | __GFP_NOFAIL);

	view->nr_members = world.older_member ? 2 : 1;
	view->members[0] = (struct vcs_member){ .nodeid = 1, .joined_generation = 2 };
	view->members[1].nodeid = world.older_member;
	return view;
}

void vcs_view_put(const struct vcs_view *view)
{
	kfree(view);
}

void vcs_log(struct vcs_cluster *cluster, enum vcs_log_code code, u32 nodeid, u64 incarnation,
	     const char *fmt, ...)
{
}

void vcs_unfence_report(struct vcs_unfence *unfence, enum vcs_unfence_state state, const char *text)
{
	world.unfenced = state != VCS_UNFENCE_PENDING;
}

u64 vcs_fence_renew_lease(struct vcs_unfence *unfence, u64 silent_ms)
{
	return world.quorum_renews && silent_ms ? reserve_now_ms() : 0;
}

void vcs_fence_done(struct vcs_fence_request *request, enum vcs_fence_result result,
		    const char *text)
{
	world.result = result;
	world.result_ms = reserve_now_ms();
}

static u64 make_key(u32 nodeid, u64 incarnation, u32 nr_disks)
{
	static const u8 machine_id[VCS_MACHINE_ID_LEN];
	const struct reserve_key_fields owner = {
		.cluster = "alpha", .machine_id = machine_id, .machine_id_len = sizeof(machine_id),
		.incarnation = incarnation, .nodeid = nodeid, .nr_disks = nr_disks,
		.has_watchdog = true,
	};

	return reserve_key_make(&owner);
}

static void set_peer_key(u64 key)
{
	world.a.keys[PEER] = key;
	world.b.keys[PEER] = key;
}

static void fence_local_node(struct fake_disk *disk)
{
	disk->keys[FIRST_PATH] = 0;
	disk->keys[NEW_PATH] = 0;
}

static void join_cluster(void)
{
	reserve_unfence(&world.unfence);
	run_for(WAIT_MS);
}

static int set_watchdog(void)
{
	const struct kernel_param *param = THIS_MODULE->kp;

	while (strcmp(param->name, "watchdog"))
		param++;
	return param->ops->set("3", param);
}

static void join_with_watchdog(struct kunit *test)
{
	KUNIT_ASSERT_EQ(test, set_watchdog(), 0);
	join_cluster();
	KUNIT_ASSERT_TRUE(test, world.unfenced);
}

static void leave_cluster(enum vcs_unfence_end how)
{
	reserve_unfence_end(&world.unfence, how);
	world.unfence.data = NULL;
}

/* Request a fence of node 2. Return its result after @ms, or VCS_FENCE_UNKNOWN if pending. */
static enum vcs_fence_result fence_peer(struct kunit *test, u64 incarnation, u32 ms)
{
	world.result = VCS_FENCE_UNKNOWN;
	world.request.id++;
	world.request.incarnation = incarnation;
	KUNIT_ASSERT_EQ(test, reserve_fence_begin(&world.request), 0);
	run_for(ms);
	return world.result;
}

#define EXPECT_FENCE(test, incarnation, result) \
	KUNIT_EXPECT_EQ(test, fence_peer(test, incarnation, 3 * WAIT_MS), result)

static void add_new_path(void)
{
	new_path.present = true;
	reserve_scan_all();
	run_for(3 * WAIT_MS);
}

static void init_path(struct fake_path *path, struct fake_disk *disk, u32 slot)
{
	memset(path, 0, sizeof(*path));
	path->disk = disk;
	path->key = &disk->keys[slot];
	path->present = slot == FIRST_PATH;
	path->queue.dev = &path->sdev.sdev_gendev;
	path->sdev.request_queue = &path->queue;
	path->sdev.sdev_dev.parent = &path->sdev.sdev_gendev;
	path->sdev.sdev_gendev.init_name = "path";
	path->sdev.sdev_state = SDEV_RUNNING;
	path->sdev.vendor = "ACME";
}

static int init(struct kunit *test)
{
	memset(&world, 0, sizeof(world));
	world.a.name = "a";
	world.b.name = "b";
	world.unfence = (struct vcs_unfence){ .disks = "b+a", .may_reboot = true };
	world.quorate = true;
	world.request.nodeid = 2;
	init_path(&path_a, &world.a, FIRST_PATH);
	init_path(&path_b, &world.b, FIRST_PATH);
	init_path(&new_path, &world.a, NEW_PATH);
	set_peer_key(make_key(2, INCARNATION, 2));
	world.watchdog = filp_open("/dev/null", O_WRONLY, 0);
	KUNIT_ASSERT_NOT_ERR_OR_NULL(test, world.watchdog);
	test->priv = (void *)world.watchdog->f_op;
	world.watchdog->f_op = &watchdog_fops;
	reserve_wq = alloc_workqueue("reserve_test", WQ_UNBOUND, 0);
	return reserve_wq ? reserve_lease_init() : -ENOMEM;
}

static void exit(struct kunit *test)
{
	/* A context that outlives its membership is freed by the next join. */
	leave_cluster(VCS_UNFENCE_END_KEEP);
	reserve_unfence(&world.unfence);
	leave_cluster(VCS_UNFENCE_END_KEEP);
	run_for(10 * WAIT_MS);
	reserve_lease_exit();
	reserve_scan_stop();
	reserve_fence_cancel_poll_work();
	destroy_workqueue(reserve_wq);
	world.watchdog->f_op = test->priv;
	fput(world.watchdog);
}

static void r1_unfence_needs_all_disks(struct kunit *test)
{
	path_b.loses_replies = BIT(RESERVE_ACTION);
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced);
	KUNIT_EXPECT_FALSE(test, reserve_fence_ready(NULL));
	KUNIT_EXPECT_EQ(test, reserve_fence_begin(&world.request), -EOPNOTSUPP);
	path_b.loses_replies = 0;
	for (path_b.sense_key = ABORTED_COMMAND; path_b.sense_key > RECOVERED_ERROR;
	     path_b.sense_key--) {
		run_for(WAIT_MS);
		KUNIT_EXPECT_FALSE(test, world.unfenced);
	}
	path_b.sense_key = 0;
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, world.unfenced && world.a.reserved && world.b.reserved);
	KUNIT_EXPECT_EQ(test, reserve_key_nr_disks(*path_b.key), 2);
	KUNIT_EXPECT_TRUE(test, world.b.persists);
}

static void r1_unfence_needs_reboot_permission(struct kunit *test)
{
	world.unfence.may_reboot = false;
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced);
}

static void r1_only_clean_leave_unregisters_key(struct kunit *test)
{
	join_cluster();
	leave_cluster(VCS_UNFENCE_END_KEEP);
	KUNIT_EXPECT_TRUE(test, *path_a.key && *path_b.key);
	join_cluster();
	leave_cluster(VCS_UNFENCE_END_LEFT);
	KUNIT_EXPECT_FALSE(test, *path_a.key || *path_b.key);
}

static void r2_fence_waits_for_the_abort(struct kunit *test)
{
	join_cluster();
	world.b.abort_ms = WAIT_MS;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_FALSE(test, world.a.keys[PEER] || world.b.keys[PEER]);
	KUNIT_EXPECT_GE(test, world.result_ms, world.b.aborted_ms);
	KUNIT_EXPECT_GE(test, world.request.lease_ms, OFF_MS);
	/* A repeated request checks the disks again. */
	set_peer_key(make_key(2, INCARNATION, 2));
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_FALSE(test, world.a.keys[PEER] || world.b.keys[PEER]);
}

/* The key is gone afterwards, but nothing shows that the writes were aborted. */
static void r2_failed_preempt_proves_nothing(struct kunit *test)
{
	join_cluster();
	path_b.loses_replies = BIT(PREEMPT_AND_ABORT);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
	KUNIT_EXPECT_EQ(test, world.b.keys[PEER], 0);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
}

static void r2_key_removal_is_verified(struct kunit *test)
{
	join_cluster();
	world.b.keeps_keys = true;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_UNKNOWN);
	world.b.truncates = true;
	run_for(WAIT_MS);
	KUNIT_EXPECT_EQ(test, world.result, VCS_FENCE_UNKNOWN);
}

/* The node may have joined again by the time the list of keys arrives. */
static void r2_cancelled_request_preempts_nothing(struct kunit *test)
{
	join_cluster();
	world.request.delay_ms = 300;
	fence_peer(test, INCARNATION, 250);
	path_a.reply_ms = 400;
	run_for(300);
	reserve_fence_cancel(&world.request);
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

static void r2_next_request_reads_the_keys_again(struct kunit *test)
{
	world.a.keys[PEER] = make_key(2, INCARNATION, 1);
	world.b.keys[PEER] = 0;
	join_cluster();
	world.request.delay_ms = 300;
	fence_peer(test, INCARNATION, 250);
	path_a.reply_ms = 400;
	run_for(300);
	reserve_fence_cancel(&world.request);
	/* The reply for the first request arrives during the delay of the second. */
	fence_peer(test, INCARNATION, 250);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

/* Otherwise, the completion of the preempt would count as proof for another incarnation. */
static void r3_running_preempt_keeps_its_slot(struct kunit *test)
{
	join_cluster();
	world.a.abort_ms = WAIT_MS;
	fence_peer(test, INCARNATION, 200);
	reserve_fence_cancel(&world.request);
	for (u32 i = 1; i < RESERVE_FENCES_MAX; i++)
		fence_peer(test, INCARNATION + i, 0);
	world.request.incarnation++;
	KUNIT_EXPECT_EQ(test, reserve_fence_begin(&world.request), -EOPNOTSUPP);
}

static void r3_key_must_be_found_on_all_its_disks(struct kunit *test)
{
	set_peer_key(make_key(2, INCARNATION, 3));
	join_cluster();
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
	set_peer_key(make_key(2, INCARNATION, 2));
	path_b.broken = true;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

static void r3_unknown_incarnation_with_two_keys_fails(struct kunit *test)
{
	world.a.keys[PEER] = make_key(2, INCARNATION, 1);
	world.b.keys[PEER] = make_key(2, INCARNATION + 1, 1);
	join_cluster();
	path_b.reply_ms = 100;
	EXPECT_FENCE(test, 0, VCS_FENCE_FAILED);
	KUNIT_EXPECT_EQ(test, world.a.aborted_ms, 0);
}

static void r3_proof_counts_for_one_incarnation(struct kunit *test)
{
	join_cluster();
	EXPECT_FENCE(test, INCARNATION + 1, VCS_FENCE_FAILED);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	EXPECT_FENCE(test, INCARNATION + 1, VCS_FENCE_FAILED);
	set_peer_key(make_key(2, INCARNATION + 1, 2));
	EXPECT_FENCE(test, 0, VCS_FENCE_STORAGE);
	EXPECT_FENCE(test, 0, VCS_FENCE_FAILED);
	world.request.nodeid = 3;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_FAILED);
}

static void r4_first_disk_is_preempted_first(struct kunit *test)
{
	join_cluster();
	world.a.abort_ms = 100;
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_GE(test, world.b.aborted_ms, world.a.aborted_ms);
}

static void r4_loser_reboots_without_reporting_success(struct kunit *test)
{
	join_cluster();
	world.a.abort_ms = 400;
	fence_peer(test, INCARNATION, 200);
	fence_local_node(&world.a);
	run_for(WAIT_MS);
	KUNIT_EXPECT_NE(test, world.rebooted_ms, 0);
	KUNIT_EXPECT_EQ(test, world.result, VCS_FENCE_UNKNOWN);
	KUNIT_EXPECT_NE(test, world.b.keys[PEER], 0);
}

static void r5_no_key_without_quorum(struct kunit *test)
{
	world.quorate = false;
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced || *path_a.key || *path_b.key);
}

static void r5_new_path_waits_for_an_old_one(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	add_new_path();
	KUNIT_EXPECT_TRUE(test, *new_path.key && new_path.registered_idle);
	KUNIT_EXPECT_FALSE(test, new_path.unblocked);
	path_a.broken = false;
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, new_path.unblocked);
}

static void r5_new_path_waits_for_the_majority(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	world.quorum_renews = true;
	add_new_path();
	KUNIT_EXPECT_TRUE(test, new_path.unblocked);
}

/* The node may have been fenced between an earlier lease renewal and the registration. */
static void r5_earlier_renewal_unblocks_no_path(struct kunit *test)
{
	struct reserve_ctx *ctx = kunit_kzalloc(test, sizeof(*ctx), GFP_KERNEL);
	struct reserve_disk *disk = kunit_kzalloc(test, sizeof(*disk), GFP_KERNEL);
	struct reserve_path *path = kunit_kzalloc(test, sizeof(*path), GFP_KERNEL);

	KUNIT_ASSERT_TRUE(test, ctx && disk && path);
	disk->ctx = ctx;
	path->disk = disk;
	path->key_seen_ns = 2000 * NSEC_PER_MSEC;
	ctx->quorum_renewed_ms = 2000;
	KUNIT_EXPECT_TRUE(test, reserve_key_is_unverified_locked(path));
	ctx->quorum_renewed_ms++;
	KUNIT_EXPECT_FALSE(test, reserve_key_is_unverified_locked(path));
}

static void r5_key_from_after_the_fence_is_not_used(struct kunit *test)
{
	join_cluster();
	/* A reply from before the fence is still in flight. */
	path_a.reply_ms = WAIT_MS;
	run_for(2 * WAIT_MS);
	world.a.before_register = fence_local_node;
	add_new_path();
	KUNIT_EXPECT_TRUE(test, *new_path.key && world.rebooted_ms);
	KUNIT_EXPECT_FALSE(test, new_path.unblocked);
}

static void r5_path_stays_blocked_after_lost_register_reply(struct kunit *test)
{
	join_cluster();
	path_a.broken = true;
	new_path.loses_replies = BIT(REGISTER);
	add_new_path();
	new_path.sdev.sdev_state = SDEV_TRANSPORT_OFFLINE;
	reserve_scan_all();
	run_for(3 * WAIT_MS);
	KUNIT_EXPECT_TRUE(test, *new_path.key && !new_path.unblocked);
}

static void add_device(struct work_struct *work)
{
	reserve_wait_for_removed_paths("a");
}

static void r5_removed_unverified_path_delays_new_devices(struct kunit *test)
{
	static DECLARE_WORK(add_work, add_device);

	join_cluster();
	path_a.broken = true;
	add_new_path();
	new_path.present = false;
	new_path.sdev.sdev_state = SDEV_DEL;
	run_for(2 * WAIT_MS);
	queue_work(reserve_wq, &add_work);
	run_for(WAIT_MS);
	KUNIT_EXPECT_TRUE(test, work_busy(&add_work));
	path_a.broken = false;
	run_for(WAIT_MS);
	KUNIT_EXPECT_FALSE(test, work_busy(&add_work));
}

static void r6_node_without_watchdog_is_never_off(struct kunit *test)
{
	set_peer_key(make_key(2, INCARNATION, 2) & ~RESERVE_KEY_LEASE);
	join_cluster();
	KUNIT_EXPECT_FALSE(test, *path_a.key & RESERVE_KEY_LEASE);
	EXPECT_FENCE(test, INCARNATION, VCS_FENCE_STORAGE);
	KUNIT_EXPECT_EQ(test, world.request.lease_ms, 0);
	world.request.need_power_off = true;
	KUNIT_EXPECT_EQ(test, fence_peer(test, INCARNATION, 2 * OFF_MS), VCS_FENCE_STORAGE);
}

static void r6_each_request_waits_out_the_lease(struct kunit *test)
{
	join_cluster();
	world.b.abort_ms = WAIT_MS / 2;
	world.request.need_power_off = true;
	for (int i = 0; i < 2; i++) {
		KUNIT_EXPECT_EQ(test, fence_peer(test, INCARNATION, OFF_MS - 1), VCS_FENCE_UNKNOWN);
		run_for(WAIT_MS);
		KUNIT_EXPECT_EQ(test, world.result, VCS_FENCE_SUCCESS);
		KUNIT_EXPECT_GE(test, world.result_ms, world.b.aborted_ms + OFF_MS);
	}
}

static void expect_lease_expires(struct kunit *test, u64 start_ms)
{
	run_for(2 * OFF_MS);
	KUNIT_EXPECT_LE(test, world.pinged_ms, start_ms + LAST_PING_MS);
	KUNIT_EXPECT_GT(test, world.rebooted_ms, start_ms);
	KUNIT_EXPECT_LE(test, world.rebooted_ms, start_ms + REBOOT_MS + WAIT_MS);
}

static void r6_lease_needs_a_disk_or_the_majority(struct kunit *test)
{
	join_with_watchdog(test);
	KUNIT_EXPECT_TRUE(test, *path_a.key & RESERVE_KEY_LEASE);
	path_a.broken = true;
	path_b.broken = true;
	world.quorum_renews = true;
	run_for(2 * OFF_MS);
	KUNIT_EXPECT_GE(test, world.pinged_ms, reserve_now_ms() - WAIT_MS);
	world.quorum_renews = false;
	expect_lease_expires(test, reserve_now_ms());
}

static void r6_lease_runs_from_probe_send_time(struct kunit *test)
{
	u64 start_ms;

	join_with_watchdog(test);
	start_ms = reserve_now_ms();
	path_a.reply_ms = 2 * LAST_PING_MS;
	path_b.reply_ms = 2 * LAST_PING_MS;
	run_for(2 * OFF_MS);
	KUNIT_EXPECT_LE(test, world.pinged_ms, start_ms + WAIT_MS + LAST_PING_MS);
}

static void r6_lease_outlives_a_failed_membership(struct kunit *test)
{
	join_with_watchdog(test);
	leave_cluster(VCS_UNFENCE_END_FAILED);
	run_for(OFF_MS);
	path_a.broken = true;
	path_b.broken = true;
	expect_lease_expires(test, reserve_now_ms());
}

/* Both clusters share the watchdog. */
static void r6_lease_is_independent_of_another_cluster(struct kunit *test)
{
	struct vcs_unfence other = { .disks = "c", .may_reboot = true };

	join_with_watchdog(test);
	world.cluster = "beta";
	reserve_unfence(&other);
	reserve_unfence_end(&other, VCS_UNFENCE_END_LEFT);
	run_for(OFF_MS);
	KUNIT_EXPECT_GE(test, world.pinged_ms, reserve_now_ms() - WAIT_MS);
	reserve_unfence(&other);
	/* READ KEYS still works, but it does not renew the lease. */
	path_a.loses_replies = BIT(RESERVE_ACTION);
	path_b.loses_replies = BIT(RESERVE_ACTION);
	expect_lease_expires(test, reserve_now_ms());
	reserve_unfence_end(&other, VCS_UNFENCE_END_LEFT);
	world.cluster = NULL;
}

static void r6_fenced_node_reboots(struct kunit *test)
{
	join_cluster();
	leave_cluster(VCS_UNFENCE_END_FAILED);
	KUNIT_EXPECT_EQ(test, world.rebooted_ms, 0);
	fence_local_node(&world.b);
	run_for(2 * WAIT_MS);
	KUNIT_EXPECT_NE(test, world.rebooted_ms, 0);
}

static void r6_watchdog_failure_reboots(struct kunit *test)
{
	join_with_watchdog(test);
	KUNIT_EXPECT_EQ(test, world.rebooted_ms, 0);
	world.watchdog_fails = true;
	run_for(WAIT_MS);
	KUNIT_EXPECT_NE(test, world.rebooted_ms, 0);
}

static void r6_only_one_working_watchdog_is_accepted(struct kunit *test)
{
	struct inode *inode = file_inode(world.watchdog);

	inode->i_mode ^= S_IFCHR ^ S_IFREG;
	KUNIT_EXPECT_EQ(test, set_watchdog(), -ENOTTY);
	inode->i_mode ^= S_IFCHR ^ S_IFREG;
	world.watchdog_fails = true;
	KUNIT_EXPECT_EQ(test, set_watchdog(), -ENOTTY);
	world.watchdog_fails = false;
	join_with_watchdog(test);
	KUNIT_EXPECT_EQ(test, set_watchdog(), -EBUSY);
}

static void expect_refused(struct kunit *test)
{
	join_cluster();
	KUNIT_EXPECT_FALSE(test, world.unfenced || world.a.reserved || *path_a.key);
	leave_cluster(VCS_UNFENCE_END_KEEP);
}

static void add_foreign_key(struct fake_disk *disk)
{
	disk->keys[FOREIGN] = make_key(2, INCARNATION, 2) ^ RESERVE_KEY_CLUSTER;
}

static void r7_disks_with_foreign_keys_are_refused(struct kunit *test)
{
	/* Another cluster registers concurrently. On the second try, its key is already present. */
	world.a.before_register = add_foreign_key;
	expect_refused(test);
	world.a.before_register = NULL;
	expect_refused(test);
	world.a.keys[FOREIGN] = make_key(1, INCARNATION, 2) ^ RESERVE_KEY_MACHINE;
	expect_refused(test);
	world.a.keys[FOREIGN] = make_key(4, INCARNATION, 2);
	expect_refused(test);

	world.a.keys[FOREIGN] = make_key(1, INCARNATION - 1, 2);
	join_cluster();
	KUNIT_EXPECT_TRUE(test, world.unfenced && !world.a.keys[FOREIGN]);
}

static void lio_or_older_member_without_key_prevents_unfence(struct kunit *test)
{
	world.older_member = 3;
	expect_refused(test);
	world.older_member = 2;
	path_a.sdev.vendor = "LIO-ORG ";
	expect_refused(test);
}

static struct kunit_case cases[] = {
	KUNIT_CASE(r1_unfence_needs_all_disks),
	KUNIT_CASE(r1_unfence_needs_reboot_permission),
	KUNIT_CASE(r1_only_clean_leave_unregisters_key),
	KUNIT_CASE(r2_fence_waits_for_the_abort),
	KUNIT_CASE(r2_failed_preempt_proves_nothing),
	KUNIT_CASE(r2_key_removal_is_verified),
	KUNIT_CASE(r2_cancelled_request_preempts_nothing),
	KUNIT_CASE(r2_next_request_reads_the_keys_again),
	KUNIT_CASE(r3_running_preempt_keeps_its_slot),
	KUNIT_CASE(r3_key_must_be_found_on_all_its_disks),
	KUNIT_CASE(r3_unknown_incarnation_with_two_keys_fails),
	KUNIT_CASE(r3_proof_counts_for_one_incarnation),
	KUNIT_CASE(r4_first_disk_is_preempted_first),
	KUNIT_CASE(r4_loser_reboots_without_reporting_success),
	KUNIT_CASE(r5_no_key_without_quorum),
	KUNIT_CASE(r5_new_path_waits_for_an_old_one),
	KUNIT_CASE(r5_new_path_waits_for_the_majority),
	KUNIT_CASE(r5_earlier_renewal_unblocks_no_path),
	KUNIT_CASE(r5_key_from_after_the_fence_is_not_used),
	KUNIT_CASE(r5_path_stays_blocked_after_lost_register_reply),
	KUNIT_CASE(r5_removed_unverified_path_delays_new_devices),
	KUNIT_CASE(r6_node_without_watchdog_is_never_off),
	KUNIT_CASE(r6_each_request_waits_out_the_lease),
	KUNIT_CASE(r6_lease_needs_a_disk_or_the_majority),
	KUNIT_CASE(r6_lease_runs_from_probe_send_time),
	KUNIT_CASE(r6_lease_outlives_a_failed_membership),
	KUNIT_CASE(r6_lease_is_independent_of_another_cluster),
	KUNIT_CASE(r6_fenced_node_reboots),
	KUNIT_CASE(r6_watchdog_failure_reboots),
	KUNIT_CASE(r6_only_one_working_watchdog_is_accepted),
	KUNIT_CASE(r7_disks_with_foreign_keys_are_refused),
	KUNIT_CASE(lio_or_older_member_without_key_prevents_unfence),
	{}
};

VCS_TEST_SUITE(reserve, cases, .init = init, .exit = exit);
