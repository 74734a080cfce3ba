/* SPDX-License-Identifier: GPL-2.0-only WITH Linux-syscall-note */
/*
 * The ioctls of /dev/vcs_reserve, through which vcs-watchdogd and vcs-pathd serve the fence method
 * "reserve". Opening the device requires CAP_SYS_ADMIN. poll() reports POLLPRI once after a request
 * for a watchdog, the set of disks, or the state of a path has changed.
 */
#ifndef _UAPI_LINUX_VCS_RESERVE_H
#define _UAPI_LINUX_VCS_RESERVE_H

#include <linux/ioctl.h>
#include <linux/types.h>

/* The timeout that the watchdog must have, in seconds. The other nodes rely on it. */
#define VCS_RESERVE_WATCHDOG_S	7

/* Sizes of strings, including the terminating NUL. */
#define VCS_RESERVE_CLUSTER_SIZE	32
#define VCS_RESERVE_WWID_SIZE		80
#define VCS_RESERVE_TEXT_SIZE		144

/**
 * enum vcs_reserve_lease - what to do with the watchdog; the result of VCS_RESERVE_GET_LEASE
 * @VCS_RESERVE_LEASE_NONE: no cluster relies on the watchdog, so it may be stopped
 * @VCS_RESERVE_LEASE_REQUESTED: a cluster waits for VCS_RESERVE_SET_WATCHDOG; no lease is stale,
 *                               so the watchdog may be started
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
 * @problem: why this node has no watchdog. An empty string is the promise that a watchdog is
 *           running, and that it will be handled as VCS_RESERVE_GET_LEASE says.
 */
struct vcs_reserve_watchdog {
	char problem[VCS_RESERVE_TEXT_SIZE];
};

/**
 * struct vcs_reserve_disk - argument of VCS_RESERVE_GET_DISK
 * @id: Identifies one disk of one join. On input, the previous result, or 0 to get the first disk.
 *      The ioctl fails with ENOENT after the last disk.
 * @has_watchdog: output; 1 if a watchdog enforces the lease of this node, otherwise 0
 * @approved: output; 1 once VCS_RESERVE_SET_VERDICT has approved the disk, otherwise 0
 * @state: output; an &enum vcs_disk_state
 * @registered: output; 1 if each path to the disk has the key or is out of use, otherwise 0
 * @cluster: output; the name of the cluster
 * @wwid: output; the name of the disk in the configuration
 */
struct vcs_reserve_disk {
	__aligned_u64 id;
	__u32 has_watchdog;
	__u32 approved;
	__u32 state;
	__u32 registered;
	char cluster[VCS_RESERVE_CLUSTER_SIZE];
	char wwid[VCS_RESERVE_WWID_SIZE];
};

/**
 * enum vcs_reserve_path_state - whether I/O may use a path; the result of VCS_RESERVE_ADD_PATH
 * @VCS_RESERVE_PATH_PENDING: not known yet
 * @VCS_RESERVE_PATH_USABLE: the path has this node's key
 * @VCS_RESERVE_PATH_UNUSABLE: remove the path from its multipath device until it becomes usable
 */
enum vcs_reserve_path_state {
	VCS_RESERVE_PATH_PENDING,
	VCS_RESERVE_PATH_USABLE,
	VCS_RESERVE_PATH_UNUSABLE,
};

/* Check now whether a usable path still has its key. */
#define VCS_RESERVE_PATH_PROBE	0x1
/* User space does not hold the path out of multipath. Until then, it counts as unavailable. */
#define VCS_RESERVE_PATH_IN_SERVICE	0x2

/**
 * struct vcs_reserve_path - argument of VCS_RESERVE_ADD_PATH
 * @disk_id: from VCS_RESERVE_GET_DISK; the ioctl fails with ENOENT if the disk is gone
 * @major: major device number of a whole SCSI disk or NVMe namespace; ENOTBLK for other devices
 * @minor: its minor device number
 * @flags: a mask of VCS_RESERVE_PATH_PROBE and VCS_RESERVE_PATH_IN_SERVICE
 * @reserved: must be zero
 *
 * Adding a path again only returns its state. The kernel forgets a path whose device is deleted.
 */
struct vcs_reserve_path {
	__aligned_u64 disk_id;
	__u32 major;
	__u32 minor;
	__u32 flags;
	__u32 reserved;
};

/**
 * struct vcs_reserve_verdict - argument of VCS_RESERVE_SET_VERDICT
 * @disk_id: from VCS_RESERVE_GET_DISK; the ioctl fails with ENOENT if the disk is gone
 * @approve: 1 if the disk is fit for use and all its paths have been added, otherwise 0. The key is
 *           registered only on an approved disk. An approval lasts until the node leaves.
 * @reserved: must be zero
 * @problem: the reason for a refusal, or a warning, for "vcsctl status"; may be empty
 */
struct vcs_reserve_verdict {
	__aligned_u64 disk_id;
	__u32 approve;
	__u32 reserved;
	char problem[VCS_RESERVE_TEXT_SIZE];
};

#define VCS_RESERVE_IOC_MAGIC	0xBB

#define VCS_RESERVE_GET_LEASE	 _IO(VCS_RESERVE_IOC_MAGIC, 0x80)
#define VCS_RESERVE_SET_WATCHDOG _IOW(VCS_RESERVE_IOC_MAGIC, 0x81, struct vcs_reserve_watchdog)
#define VCS_RESERVE_GET_DISK	 _IOWR(VCS_RESERVE_IOC_MAGIC, 0x82, struct vcs_reserve_disk)
#define VCS_RESERVE_ADD_PATH	 _IOW(VCS_RESERVE_IOC_MAGIC, 0x83, struct vcs_reserve_path)
#define VCS_RESERVE_SET_VERDICT	 _IOW(VCS_RESERVE_IOC_MAGIC, 0x84, struct vcs_reserve_verdict)

#endif /* _UAPI_LINUX_VCS_RESERVE_H */
