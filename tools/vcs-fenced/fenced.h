/* SPDX-License-Identifier: GPL-2.0-only */
/* The daemon: what its files share. */
#ifndef FENCED_H
#define FENCED_H

#include <libvcs.h>
#include "lib/fence_conf.h"
#include "job.h"
#include "lib/loop.h"

struct fence_op {
	struct fenced *fenced;
	struct fence_op *next;
	struct job *job;	/* NULL: it has ended */
	struct vcs_fence_request req;
	bool has_result;	/* by the job, with this: */
	bool reported;		/* the kernel has the answer, or it was given up */
	enum vcs_fence_result result;
	char text[AGENT_TEXT_MAX + 1];
	struct watch resend;
	int resends;
};

struct fenced {
	struct loop *loop;
	const char *path;	/* of the configuration */
	struct config *config;
	/* kernel.c */
	char cluster[VCS_NAME_MAX + 1];	/* whose nodes a file without names means */
	struct vcs_client *client;	/* NULL: there is no module */
	struct vcs_watch *family;
	struct watch events_watch;
	struct watch family_watch;
	struct fence_op *fence_ops;	/* requests under way */
	int nr_fence_ops;
	bool requests_deferred;	/* some wait until a slot is free */
	struct watch rescan_watch;
	uint64_t rescan_ms;	/* what was waited last; 0: all went well */
};

/* kernel.c: 0, or -1 and logged */
int netlink_start(struct fenced *f);
void netlink_stop(struct fenced *f);
/* Takes every request that waits and is ours. */
void netlink_scan_requests(struct fenced *f);
/* Does what the kernel has said meanwhile. */
void netlink_dispatch(struct fenced *f);

/* reload.c. False, and logged: the file is refused, and @f->config must fence nobody. */
bool fenced_load_config(struct fenced *f);
/* For SIGHUP. */
void fenced_reload(struct fenced *f);
/* Says what is wrong with its files, though it is used. */
void fenced_warn_config(const struct fenced *f);
/* From the file as it is now; to be freed. NULL: this daemon does not fence the node. */
struct target *fenced_load_target(const struct fenced *f, const char *cluster, uint32_t nodeid);

/* distrust_share.c. Announces the distrusted devices of a node to the other hosts. */
void distrust_announce(struct fenced *f, const char *cluster, uint32_t nodeid);
/* Stores what the others announce, and announces the devices of nodes that await a fence. */
void distrust_exchange(struct fenced *f, const char *cluster);
/* The same for all clusters; also ends expired announcements. To be called each second. */
void distrust_share_poll(struct fenced *f);
void distrust_share_stop(void);

/* device_monitor.c */
void device_monitor_start(struct fenced *f);
void device_monitor_stop(void);

/* check.c: prints what is wrong; an exit code. @path: of the configuration, absolute */
int check_config(const char *path, const struct config *config);

#endif
