/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The environment of vcs_reserve in the KUnit suite "reserve". The real code runs down to the SCSI
 * commands. This file replaces the disk array, the core, the daemons and emergency_restart(). The
 * file is a header because it includes the module's source to reach the static functions.
 */
#ifndef KUNIT_RESERVE_WORLD_H
#define KUNIT_RESERVE_WORLD_H

#include <linux/delay.h>
#include <linux/reboot.h>

#include "reserve_plugin/context.h"
#include "suite.h"

/*
 * Stub out the module's wrappers. The kernel functions behind them differ between kernel versions.
 */
static int array_execute(struct scsi_device *sdev, const u8 *cdb, bool writes, void *data,
			 size_t len, struct scsi_sense_hdr *sense, int timeout, int *resid);
static int fake_bdev_open(struct reserve_handle *handle, dev_t dev, void *holder);
static void fake_bdev_close(struct reserve_handle *handle);
static bool fake_disk_live(struct gendisk *gendisk);
#define reserve_scsi_execute array_execute
#define reserve_bdev_open fake_bdev_open
#define reserve_bdev_close fake_bdev_close
#define disk_live fake_disk_live
#include "reserve_plugin/transport_scsi.c"
#include "reserve_plugin/register.c"
#include "reserve_plugin/worker.c"
#include "reserve_plugin/lease.c"
#include "reserve_plugin/device.c"

/* The documented time limits. They are repeated so that the tests detect a change in lease.h. */
#define LAST_PING_MS	1500
#define REBOOT_MS	7000
#define OFF_MS		9500

#define WAIT_MS		1000
#define PING_MS		100
#define INCARNATION	7
#define ALPHA		0x3020000000000000ULL	/* hash of the cluster name in a key */

/* Indexes into fake_disk.keys. A registration belongs to one path of this node or of the peer. */
enum { FIRST_PATH, NEW_PATH, PEER, NR_SLOTS };

struct fake_disk {
	const char *name;
	__be64 designator;	/* in VPD page 0x83 */
	u64 keys[NR_SLOTS];
	bool reserved;
	bool persists;		/* the last REGISTER set APTPL */
	bool keeps_keys;	/* acknowledges a preempt without carrying it out */
	bool cannot_abort;	/* rejects PREEMPT AND ABORT as an illegal request */
	bool full;		/* has no room for another registration */
	bool truncates;		/* omits the last key from the data of READ KEYS */
	u32 abort_ms;		/* how long PREEMPT AND ABORT takes */
	u64 aborted_ms;		/* when PREEMPT AND ABORT last completed */
	void (*before_register)(struct fake_disk *disk);
};

struct fake_path {
	struct fake_disk *disk;
	u64 *key;
	bool present;
	bool broken;		/* commands fail without reaching the disk */
	bool standby;		/* only reservation commands work */
	u8 sense_key;		/* commands fail with CHECK CONDITION */
	u8 loses_replies;	/* mask of service actions that take effect but time out */
	u32 reply_ms;
	int port;
	bool in_multipath;	/* multipath holds the path open */
	bool claimed;		/* the module holds the path open exclusively */
	bool registered_claimed;	/* value of @claimed at the last REGISTER */
	bool released;		/* the module released the path with its key registered */
	u32 nr_open;
	struct block_device bdev;
	struct gendisk gendisk;
	struct scsi_device sdev;
};

static struct {
	struct fake_disk a, b;
	struct vcs_unfence unfence;
	bool quorate, unfenced, quorum_renews, has_watchdog;
	bool isolated;		/* no message is delivered, although @quorate is still set */
	enum vcs_unfence_state state;
	char text[VCS_TEXT_MAX + 1];	/* the description of @state */
	u64 generation;
	const char *cluster;
	struct vcs_fence_request request;
	enum vcs_fence_result result;
	u64 result_ms, renewed_ms, pinged_ms, rebooted_ms;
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
	if (status != SAM_STAT_GOOD)
		return status;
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

	if (key != *path->key)
		return SAM_STAT_RESERVATION_CONFLICT;
	if (cdb[1] == 0) {
		if (other && disk->before_register)
			disk->before_register(disk);
		path->registered_claimed = path->claimed;
		disk->persists = data->flags & 1;
		*path->key = other;
		return SAM_STAT_GOOD;
	}
	if (cdb[2] != 7 || (cdb[1] != 1 && cdb[1] != 5))
		return DID_ERROR << 16;
	disk->reserved |= cdb[1] == 1;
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
	sense->response_code = 0x70;
	sense->sense_key = path->sense_key;
	if (cdb[0] == TEST_UNIT_READY && path->standby)
		sense->sense_key = NOT_READY;
	if (writes && cdb[1] == 5 && path->disk->cannot_abort)
		sense->sense_key = ILLEGAL_REQUEST;
	if (writes && cdb[1] == 0 && path->disk->full && !*path->key) {
		sense->sense_key = ILLEGAL_REQUEST;
		sense->asc = 0x55;
		sense->ascq = 0x04;
	}
	if (sense->sense_key)
		return SAM_STAT_CHECK_CONDITION;
	if (cdb[0] == INQUIRY)
		memcpy(data + 8, &path->disk->designator, sizeof(path->disk->designator));
	if (cdb[0] == TEST_UNIT_READY || cdb[0] == INQUIRY)
		return SAM_STAT_GOOD;
	status = writes ? array_reserve_out(path, cdb, data) :
			  array_read_keys(path->disk, data, len, resid);
	run_for(path->reply_ms);
	return writes && path->loses_replies & BIT(cdb[1]) ? DID_TIME_OUT << 16 : status;
}

static int fake_bdev_open(struct reserve_handle *handle, dev_t dev, void *holder)
{
	struct fake_path *path = paths[dev];

	if (holder && path->in_multipath)
		return -EBUSY;
	path->claimed |= !!holder;
	path->nr_open++;
	*handle = (struct reserve_handle){ &path->bdev, holder };
	return 0;
}

static void fake_bdev_close(struct reserve_handle *handle)
{
	struct fake_path *path;

	if (!handle->bdev)
		return;
	path = container_of(handle->bdev, struct fake_path, bdev);
	path->nr_open--;
	path->released |= handle->cookie && *path->key;
	path->claimed &= !handle->cookie;
}

static bool fake_disk_live(struct gendisk *gendisk)
{
	return container_of(gendisk, struct fake_path, gendisk)->present;
}

int scsi_is_sdev_device(const struct device *dev)
{
	return true;
}

int scsi_vpd_tpg_id(struct scsi_device *sdev, int *relative_port)
{
	*relative_port = container_of(sdev, struct fake_path, sdev)->port;
	return 0;
}

void emergency_restart(void)
{
	world.rebooted_ms = world.rebooted_ms ?: reserve_now_ms();
}

static int call_ioctl(unsigned int command, void *arg)
{
	int ret;

	mutex_lock(&reserve_lock);
	ret = dispatch_ioctl_relock(command, arg);
	mutex_unlock(&reserve_lock);
	return ret;
}

static void simulate_watchdogd(struct work_struct *work)
{
	union ioctl_arg arg = { .watchdog.problem = "none" };
	int lease = call_ioctl(VCS_RESERVE_GET_LEASE, NULL);

	if (world.has_watchdog)
		*arg.watchdog.problem = '\0';
	if (lease == VCS_RESERVE_LEASE_REQUESTED)
		call_ioctl(VCS_RESERVE_SET_WATCHDOG, &arg);
	if (lease == VCS_RESERVE_LEASE_FRESH)
		world.pinged_ms = reserve_now_ms();
	queue_delayed_work(reserve_wq, to_delayed_work(work), msecs_to_jiffies(PING_MS));
}

static DECLARE_DELAYED_WORK(watchdogd_work, simulate_watchdogd);

static int call_path_ioctl(unsigned int command, u64 disk_id, const struct fake_path *path)
{
	union ioctl_arg arg = { .path = {
		.disk_id = disk_id,
		.minor = path->bdev.bd_dev,
		.flags = command == VCS_RESERVE_ADD_PATH ? VCS_RESERVE_PATH_IN_SERVICE : 0,
		.age_ms = command == VCS_RESERVE_ADD_PATH ? 0 : 1,
	} };

	return call_ioctl(command, &arg);
}

/* Simulate how vcs-pathd unfences a suitable disk. The real code is tested in tests/unit/pathd. */
static void unfence_through_path(const struct vcs_reserve_disk *disk, struct fake_path *path)
{
	if (path->broken || call_path_ioctl(VCS_RESERVE_BEGIN_UNFENCE, disk->id, path))
		return;
	*path->key = disk->key;
	path->disk->reserved = true;
	call_path_ioctl(VCS_RESERVE_END_UNFENCE, disk->id, path);
}

/* Simulate one pass of vcs-pathd over all paths. Returns the state of the path @wanted. */
static int run_pathd(const struct fake_path *wanted)
{
	union ioctl_arg arg = { .disk.id = 0 };
	int ret, state = -ENOENT;

	while (!call_ioctl(VCS_RESERVE_GET_DISK, &arg)) {
		for (u32 i = 0; i < ARRAY_SIZE(paths); i++) {
			if (!paths[i]->present || strcmp(paths[i]->disk->name, arg.disk.wwid))
				continue;
			ret = call_path_ioctl(VCS_RESERVE_ADD_PATH, arg.disk.id, paths[i]);
			state = paths[i] == wanted ? ret : state;
		}
		unfence_through_path(&arg.disk,
				     strcmp(arg.disk.wwid, world.a.name) ? &path_b : &path_a);
	}
	return state;
}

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

bool vcs_cluster_is_quorate(struct vcs_cluster *cluster)
{
	return world.quorate;
}

const struct vcs_view *vcs_cluster_view_get(struct vcs_cluster *cluster)
{
	struct vcs_view *view = kzalloc(sizeof(*view), GFP_KERNEL | __GFP_NOFAIL);

	view->generation = world.generation;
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
	world.state = state;
	strscpy(world.text, text, sizeof(world.text));
	world.unfenced = state != VCS_UNFENCE_PENDING;
}

u64 vcs_fence_confirm_membership(struct vcs_unfence *unfence)
{
	if (!world.isolated)
		world.renewed_ms = reserve_now_ms();
	return world.renewed_ms;
}

u64 vcs_fence_renew_lease(struct vcs_unfence *unfence, u64 silent_ms)
{
	if (world.quorum_renews && silent_ms)
		world.renewed_ms = reserve_now_ms();
	return world.renewed_ms;
}

void vcs_fence_done(struct vcs_fence_request *request, enum vcs_fence_result result,
		    const char *text)
{
	world.result = result;
	world.result_ms = reserve_now_ms();
}

static u64 make_key(u32 nodeid, u64 incarnation, u32 nr_disks)
{
	return ALPHA | (u64)nodeid << 32 | VCS_RESERVE_KEY_LEASE | nr_disks << 24 | incarnation;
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
	run_for(2 * PING_MS);
	run_pathd(NULL);
	run_for(WAIT_MS);
}

static void join_with_watchdog(struct kunit *test)
{
	world.has_watchdog = true;
	join_cluster();
	KUNIT_ASSERT_TRUE(test, world.unfenced);
}

static void join_with_one_disk(struct kunit *test, const char *name)
{
	world.unfence.disks = name;
	set_peer_key(make_key(2, INCARNATION, 1));
	join_with_watchdog(test);
}

static void update_disks(const char *list)
{
	world.unfence.disks = list;
	world.unfence.disks_are_agreed = true;
	reserve_update_disks(&world.unfence);
	run_pathd(NULL);
	run_for(WAIT_MS);
}

static bool last_disk_is_registered(void)
{
	union ioctl_arg arg = { .disk.id = 0 };

	while (!call_ioctl(VCS_RESERVE_GET_DISK, &arg))
		;
	return arg.disk.flags & VCS_RESERVE_DISK_REGISTERED;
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
	run_pathd(NULL);
	run_for(3 * WAIT_MS);
}

static void delete_new_path(void)
{
	struct device *dev = &new_path.sdev.sdev_dev;

	dev->parent = &new_path.sdev.sdev_gendev;
#ifndef VCS_HAVE_SHORT_CLASS_INTERFACE
	reserve_scsi_interface.remove_dev(dev, &reserve_scsi_interface);
#else
	reserve_scsi_interface.remove_dev(dev);
#endif
	new_path.present = false;
}

static void init_path(dev_t dev, struct fake_disk *disk, u32 slot)
{
	struct fake_path *path = paths[dev];

	memset(path, 0, sizeof(*path));
	path->disk = disk;
	path->key = &disk->keys[slot];
	path->present = slot == FIRST_PATH;
	path->in_multipath = path->present;
	path->port = slot;
	path->bdev.bd_dev = dev;
	path->bdev.bd_disk = &path->gendisk;
	path->bdev.bd_device.parent = &path->sdev.sdev_gendev;
	path->gendisk.part0 = &path->bdev;
}

static int reserve_test_init(struct kunit *test)
{
	memset(&world, 0, sizeof(world));
	world.a.name = "a";
	world.b.name = "b";
	world.unfence = (struct vcs_unfence){
		.disks = "b+a", .detection_ms = 1000, .may_reboot = true,
	};
	world.quorate = true;
	world.generation = 1;
	world.request.nodeid = 2;
	init_path(0, &world.a, FIRST_PATH);
	init_path(1, &world.b, FIRST_PATH);
	init_path(2, &world.a, NEW_PATH);
	set_peer_key(make_key(2, INCARNATION, 2));
	reserve_wq = alloc_workqueue("reserve_test", WQ_UNBOUND, 0);
	if (!reserve_wq)
		return -ENOMEM;
	reserve_timer_wq = reserve_wq;
	queue_delayed_work(reserve_wq, &watchdogd_work, 0);
	return 0;
}

static void reserve_test_exit(struct kunit *test)
{
	/*
	 * If the case ended with VCS_UNFENCE_END_FAILED, the module still has a context for the
	 * lease. Only the next join frees that context, so join and leave once more.
	 */
	leave_cluster(VCS_UNFENCE_END_KEEP);
	reserve_unfence(&world.unfence);
	leave_cluster(VCS_UNFENCE_END_KEEP);
	run_for(10 * WAIT_MS);
	cancel_delayed_work_sync(&reserve_lease_work);
	cancel_delayed_work_sync(&watchdogd_work);
	cancel_delayed_work_sync(&reserve_fence_work);
	destroy_workqueue(reserve_wq);
	for (u32 i = 0; i < ARRAY_SIZE(paths); i++)
		KUNIT_EXPECT_EQ(test, paths[i]->nr_open, 0);
}

#endif
