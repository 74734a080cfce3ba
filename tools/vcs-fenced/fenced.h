/* SPDX-License-Identifier: GPL-2.0-only */
/* State and internal interfaces of vcs-fenced. */
#ifndef FENCED_H
#define FENCED_H

#include <libvcs.h>
#include <syslog.h>
#include "lib/fence/run.h"
#include "lib/sys/log.h"

/* @node has the fields "cluster" and "nodeid". */
#define log_node(priority, node, fmt, ...) \
	log_text(priority, "%s: node %u" fmt, (node)->cluster, (node)->nodeid, ##__VA_ARGS__)

struct job;

/* A job executes one accepted fence request. The callbacks run from the event loop. */
struct job_ops {
	/* Called before each retry. Returns false if the fence is no longer needed. */
	bool (*is_pending)(void *arg, const struct vcs_fence_request *req);
	/* An attempt has failed and will be retried. */
	void (*attempt_failed)(void *arg, const char *text);
	/* Called once with the fence result, before action=reboot powers the node on again. */
	void (*report)(void *arg, enum vcs_fence_result result, const char *text);
	/* Called before each "on" action. Returning true leaves the node powered off. */
	bool (*must_stay_off)(void *arg, const struct vcs_fence_request *req);
	/* Called last, after the job has been freed. */
	void (*destroyed)(void *arg);
};

/* Returns the maximum time that fencing @target can take, including all retries. */
uint32_t job_timeout_ms(const struct target *target);

/* Takes ownership of @target. */
struct job *job_start(struct loop *loop, const struct vcs_fence_request *req,
		      struct target *target, const struct job_ops *ops, void *arg);
/*
 * Kills the agent and stops retrying. The result is reported only after the agent has exited,
 * because the agent may already have fenced the node.
 */
void job_request_cancel(struct job *job);
/* Kills the agent and frees the job without calling any callback. */
void job_abort(struct job *job);

struct fenced {
	struct loop *loop;
	const char *path;	/* absolute path of fence.conf */
	struct config *config;
	/* The cluster to which the [node N] sections without a cluster name apply. */
	char cluster[VCS_NAME_MAX + 1];
	struct vcs_client *client;	/* NULL while vcs.ko is not loaded */
	struct vcs_watch *family;
	struct watch events_watch, family_watch, rescan_watch;
	struct fence_op *fence_ops;	/* accepted requests */
	int nr_fence_ops;
	bool requests_deferred;	/* a request is waiting for one of @fence_ops to end */
	uint64_t rescan_ms;	/* the backoff after a failed scan, or 0 */
};

/* netlink.c */

/* Returns 0, or logs an error and returns -1. */
[[nodiscard]] int netlink_start(struct fenced *f);
void netlink_stop(struct fenced *f);
/* Accepts the pending fence requests that this daemon serves. */
void netlink_start_pending_fences(struct fenced *f);
void netlink_dispatch(struct fenced *f);
/* Reloads fence.conf and rescans the fence requests. */
void fenced_reload(struct fenced *f);

/* rules.c: a reason is NULL if there is none. */

/* Begins a request about @cluster. */
struct vcs_client *cluster_request(struct fenced *f, enum vcs_cmd cmd, const char *cluster);
bool is_transient_error(int err);
/* Reloads fence.conf. Returns the reason why this node must not fence in @cluster. */
[[nodiscard]] const char *load_config_for_cluster(struct fenced *f, const char *cluster);
[[nodiscard]] const char *reason_cannot_fence(struct fenced *f, const char *cluster,
					      uint32_t nodeid, const struct target *target);
[[nodiscard]] const char *reason_to_keep_node_off(struct fenced *f, const char *cluster,
						  uint32_t nodeid);

/* config.c */

/* The daemon rereads fence.conf after it has changed its working directory. */
[[nodiscard]] char *make_absolute_path(const char *path);
/* After a failure, which is logged, the old @f->config must not be used for fencing. */
[[nodiscard]] bool fenced_load_config(struct fenced *f);
void fenced_log_config_warnings(const struct fenced *f);
/*
 * Call every second. Whenever fence.conf has changed, checks it against the metadata of its agents,
 * and leaves the first error in FENCE_CONF_ERROR_FILE.
 */
void config_check_poll(struct fenced *f);
void config_check_stop(void);
/* Rereads fence.conf. Returns NULL if the node has no usable fence device. */
[[nodiscard]] struct target *fenced_load_target(const struct fenced *f, const char *cluster,
						uint32_t nodeid);
/* Returns the number in /sys/cluster/@cluster/@attr, or 0 if the file cannot be read. */
uint32_t cluster_attr_read_u32(const char *cluster, const char *attr);
bool local_node_is_witness(const struct fenced *f, const char *cluster);

/* self_test.c: the options -t and -n. @node may be NULL. Returns the exit status. */
int test_devices(const struct fenced *f, const char *node, bool offline);

/* distrust_share.c */

/* Publishes the distrust records for the devices of node @nodeid to the other members. */
void distrust_publish_for_node(struct fenced *f, const char *cluster, uint32_t nodeid);
/*
 * Publishes all stored distrust records, including those for nodes that are not members, such as a
 * node whose fence test has failed. This is needed because a host that runs a fence test can clear
 * only the records that it has received.
 */
void distrust_publish_all_records(struct fenced *f);
/*
 * Imports distrust records from other nodes, and publishes the records for the devices of any node
 * that is waiting to be fenced.
 */
void distrust_sync_with_peers(struct fenced *f, const char *cluster);
/*
 * Call every second. Runs distrust_sync_with_peers() for each cluster, and stops publishing each
 * distrust record whose publication period has ended.
 */
void distrust_share_poll(struct fenced *f);
/* Publishes the records of the fence tests that this node has passed. */
void test_records_publish(struct fenced *f);
void distrust_share_stop(void);

/* device_monitor.c */

void device_monitor_start(struct fenced *f);
void device_monitor_stop(void);

#endif
