/* SPDX-License-Identifier: GPL-2.0-only */
/* Basic operations on disks and paths. */
#ifndef RESERVE_PATH_H
#define RESERVE_PATH_H

#include <linux/wait.h>

#include "reserve.h"

/* Run one statement with reserve_lock dropped, and return its result. */
#define reserve_call_unlocked(call)		\
({						\
	typeof(call) __ret;			\
						\
	mutex_unlock(&reserve_lock);		\
	__ret = (call);				\
	mutex_lock(&reserve_lock);		\
	__ret;					\
})

/* Call the transport operation @op on @path's block device, with reserve_lock dropped. */
#define reserve_command_relock(path, op, ...) \
	reserve_call_unlocked((path)->transport->op((path)->handle.bdev, ##__VA_ARGS__))

/* Each state change that user space must handle increments the counter and wakes up poll(). */
extern unsigned long reserve_changes;
extern wait_queue_head_t reserve_change_wait;

void reserve_notify_userspace_locked(void);
void reserve_reboot(const struct reserve_ctx *ctx, const char *reason, const char *disk);
/* Return the generation of the current view, or 0 if this node is no longer a member. */
u64 reserve_view_generation_locked(const struct reserve_ctx *ctx);
/* Return the disk that has been unresponsive longest, or NULL if none has been for @ms. */
const struct reserve_disk *reserve_find_unresponsive_disk_locked(const struct reserve_ctx *ctx,
								 u64 ms);

/* Queue an idle worker of @path, or of every path to @disk, to send any pending commands. */
void reserve_path_kick_worker_locked(struct reserve_path *path);
void reserve_disk_kick_workers_locked(struct reserve_disk *disk);
/* Probe @disk: check on every usable path that the local key is still registered. */
void reserve_disk_request_probe_locked(struct reserve_disk *disk);
void reserve_path_set_state_locked(struct reserve_path *path, enum vcs_reserve_path_state state);
bool reserve_disk_has_usable_path_locked(const struct reserve_disk *disk);
/* Return true if another path to the same disk leads to the same target port. */
bool reserve_target_port_is_shared_locked(const struct reserve_path *path);
/*
 * Send READ KEYS, and store the result in @worker->keys. Reboots if this node has been fenced, that
 * is, if the disk is used for fencing and no usable path shows the local key.
 */
int reserve_read_keys_reboot_if_fenced_relock(struct reserve_worker *worker);

#endif
