/* SPDX-License-Identifier: GPL-2.0-only WITH Linux-syscall-note */
/*
 * The ioctls of /dev/vcs_reserve, which vcs-watchdogd and vcs-pathd use to support the fence method
 * "reserve". Opening the device requires CAP_SYS_ADMIN. As with /proc/self/mounts, poll() reports
 * POLLPRI once after each change. The reported changes are a request for a watchdog, a change of
 * the set of disks, and a change of a path's state.
 */
#ifndef _UAPI_LINUX_VCS_RESERVE_H
#define _UAPI_LINUX_VCS_RESERVE_H

#include <linux/ioctl.h>
#include <linux/types.h>

/*
 * The required watchdog timeout, in seconds. The other nodes rely on this value to calculate when a
 * fenced node has been reset.
 */
#define VCS_RESERVE_WATCHDOG_S	7

/*
 * The longest failure detection time that is supported together with a watchdog. If a node fails
 * while the disks are stalled, the surviving nodes cannot renew their leases until they have
 * installed a new view. Slower detection could let their watchdogs expire.
 */
#define VCS_RESERVE_DETECTION_MAX_MS	4000

/*
 * The fields of a reservation key, which hold everything that another node needs to fence the key's
 * owner:
 *
 *	0x 9d2e 0003 82 5a1 7c4
 *	   |    |    |  |   low bits of the incarnation
 *	   |    |    |  hash of the machine ID
 *	   |    |    0x80: a watchdog enforces the lease; other bits: number of disks at join
 *	   |    node ID
 *	   hash of the cluster name, never 0
 */
#define VCS_RESERVE_KEY_CLUSTER		0xffff000000000000ULL
#define VCS_RESERVE_KEY_NODEID		0x0000ffff00000000ULL
#define VCS_RESERVE_KEY_LEASE		0x0000000080000000ULL
#define VCS_RESERVE_KEY_DISKS		0x000000007f000000ULL
#define VCS_RESERVE_KEY_MACHINE		0x0000000000fff000ULL
#define VCS_RESERVE_KEY_INCARNATION	0x0000000000000fffULL

/* Maximum number of registered keys per disk, so that a READ KEYS response fits in one page. */
#define VCS_RESERVE_KEYS_MAX	511

/* Sizes of strings, including the terminating NUL. */
#define VCS_RESERVE_CLUSTER_SIZE	32
#define VCS_RESERVE_WWID_SIZE		80
#define VCS_RESERVE_TEXT_SIZE		144

/**
 * enum vcs_reserve_lease - what to do with the watchdog; the result of VCS_RESERVE_GET_LEASE
 * @VCS_RESERVE_LEASE_NONE: no cluster relies on the watchdog, so it may be stopped
 * @VCS_RESERVE_LEASE_REQUESTED: a cluster is waiting for VCS_RESERVE_SET_WATCHDOG, and no cluster
 *                               has a stale lease, so the watchdog may be started
 * @VCS_RESERVE_LEASE_FRESH: ping the watchdog now
 * @VCS_RESERVE_LEASE_STALE: this node may have been fenced; do not open, ping or close the watchdog
 */
enum vcs_reserve_lease {
	VCS_RESERVE_LEASE_NONE,
	VCS_RESERVE_LEASE_REQUESTED,
	VCS_RESERVE_LEASE_FRESH,
	VCS_RESERVE_LEASE_STALE,
};

/**
 * struct vcs_reserve_watchdog - argument of VCS_RESERVE_SET_WATCHDOG
 * @problem: why this node has no watchdog. With an empty string, the caller guarantees that a
 *           watchdog is running, and that the caller will ping or stop it only as
 *           VCS_RESERVE_GET_LEASE directs.
 */
struct vcs_reserve_watchdog {
	char problem[VCS_RESERVE_TEXT_SIZE];
};

/*
 * The disk is unfenced (VCS_RESERVE_END_UNFENCE has succeeded). From now on, only the kernel may
 * register this node's key on the disk.
 */
#define VCS_RESERVE_DISK_UNFENCED	0x1
/* Each path to the disk either has this node's key registered or is not used for I/O. */
#define VCS_RESERVE_DISK_REGISTERED	0x2
/* The disk list comes from the nodelist, so it is the same on all nodes. */
#define VCS_RESERVE_DISK_LIST_AGREED	0x4

/**
 * struct vcs_reserve_disk - argument of VCS_RESERVE_GET_DISK
 * @id: Identifies the disk until this node leaves the cluster. To iterate over the disks, pass 0
 *      first, and then the ID that the previous call returned. The ioctl fails with ENOENT after
 *      the last disk.
 * @key: output; the reservation key of this node
 * @state: output; an &enum vcs_disk_state
 * @flags: output; a mask of the VCS_RESERVE_DISK flags
 * @detection_ms: output; how long the cluster takes to detect a node failure, or 0 if unknown
 * @reserved: output; zero
 * @cluster: output; the name of the cluster
 * @wwid: output; the name of the disk in the configuration
 */
struct vcs_reserve_disk {
	__aligned_u64 id;
	__aligned_u64 key;
	__u32 state;
	__u32 flags;
	__u32 detection_ms;
	__u32 reserved;
	char cluster[VCS_RESERVE_CLUSTER_SIZE];
	char wwid[VCS_RESERVE_WWID_SIZE];
};

/**
 * enum vcs_reserve_path_state - whether I/O may use a path; the result of VCS_RESERVE_ADD_PATH
 * @VCS_RESERVE_PATH_PENDING: not known yet
 * @VCS_RESERVE_PATH_USABLE: this node's key is registered on the path
 * @VCS_RESERVE_PATH_UNUSABLE: remove the path from its multipath device until it becomes usable
 */
enum vcs_reserve_path_state {
	VCS_RESERVE_PATH_PENDING,
	VCS_RESERVE_PATH_USABLE,
	VCS_RESERVE_PATH_UNUSABLE,
};

/* Ask the kernel to check at once that this node's key is still registered on a usable path. */
#define VCS_RESERVE_PATH_PROBE	0x1
/*
 * The multipath device is using the path. After user space has taken a path out of the multipath
 * device, the kernel reports the path as unavailable until user space passes this flag.
 */
#define VCS_RESERVE_PATH_IN_SERVICE	0x2

/**
 * struct vcs_reserve_path - argument of VCS_RESERVE_ADD_PATH and of the two UNFENCE ioctls
 * @disk_id: from VCS_RESERVE_GET_DISK; the ioctl fails with ENOENT if the disk is gone
 * @major: major device number of a whole SCSI disk or NVMe namespace. For any other device, the
 *	ioctl fails with ENOTBLK.
 * @minor: minor device number of the same device
 * @flags: a mask of VCS_RESERVE_PATH_PROBE and VCS_RESERVE_PATH_IN_SERVICE; must be 0 for the
 *         UNFENCE ioctls
 * @age_ms: time since the caller's last disk command completed, rounded down; must be 0 for
 *          VCS_RESERVE_ADD_PATH
 *
 * VCS_RESERVE_ADD_PATH for a known path applies @flags and returns the state of the path. The
 * kernel drops a path when its device is deleted.
 *
 * Only one process unfences a disk. That process adds all paths, reads the keys through one of
 * them, and calls VCS_RESERVE_BEGIN_UNFENCE. Only if that ioctl succeeds may the process register
 * the key, on that path alone, and reserve the disk. The process then calls
 * VCS_RESERVE_END_UNFENCE.
 *
 * Both UNFENCE ioctls ask a majority of the nodes to confirm that this node is not being fenced.
 * They fail with EAGAIN until the majority has confirmed a request that was sent within the last
 * @age_ms, that is, after the caller's last disk command. The ioctls fail with ENOLINK without
 * quorum, with ENOENT if the path is gone, and with EALREADY if the disk is already unfenced.
 * VCS_RESERVE_BEGIN_UNFENCE also fails with EBUSY while a removed path still has commands in
 * flight.
 */
struct vcs_reserve_path {
	__aligned_u64 disk_id;
	__u32 major;
	__u32 minor;
	__u32 flags;
	__u32 age_ms;
};

/**
 * struct vcs_reserve_problem - argument of VCS_RESERVE_SET_PROBLEM
 * @disk_id: from VCS_RESERVE_GET_DISK; the ioctl fails with ENOENT if the disk is gone
 * @text: why the disk is not unfenced, or a warning, for "vcsctl status"; may be empty
 */
struct vcs_reserve_problem {
	__aligned_u64 disk_id;
	char text[VCS_RESERVE_TEXT_SIZE];
};

#define VCS_RESERVE_IOC_MAGIC	0xBB

#define VCS_RESERVE_GET_LEASE	  _IO(VCS_RESERVE_IOC_MAGIC, 0x80)
#define VCS_RESERVE_SET_WATCHDOG  _IOW(VCS_RESERVE_IOC_MAGIC, 0x81, struct vcs_reserve_watchdog)
#define VCS_RESERVE_GET_DISK	  _IOWR(VCS_RESERVE_IOC_MAGIC, 0x82, struct vcs_reserve_disk)
#define VCS_RESERVE_ADD_PATH	  _IOW(VCS_RESERVE_IOC_MAGIC, 0x83, struct vcs_reserve_path)
#define VCS_RESERVE_SET_PROBLEM	  _IOW(VCS_RESERVE_IOC_MAGIC, 0x84, struct vcs_reserve_problem)
#define VCS_RESERVE_BEGIN_UNFENCE _IOW(VCS_RESERVE_IOC_MAGIC, 0x85, struct vcs_reserve_path)
#define VCS_RESERVE_END_UNFENCE	  _IOW(VCS_RESERVE_IOC_MAGIC, 0x86, struct vcs_reserve_path)

#endif /* _UAPI_LINUX_VCS_RESERVE_H */
