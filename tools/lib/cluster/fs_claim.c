// SPDX-License-Identifier: GPL-2.0-only
/* Takes, holds and releases the claim on a GFS2 filesystem; see fs_claim.h. */
#include <fcntl.h>
#include <poll.h>
#include <stdarg.h>
#include <sys/stat.h>
#include "lib/disk/reserved_disks.h"
#include "lib/sys/cleanup.h"
#include "lib/sys/clock.h"
#include "lib/sys/record_dirs.h"
#include "dlm_group.h"
#include "fs_claim.h"
#include "group_members.h"
#include "node_label.h"

#define START_TIMEOUT_MS	5000
#define RETRY_MS		50
/* An override is a read lock on the byte of this file whose offset is the device number. */
#define OVERRIDE_PATH		RUN_DIR "/fs-override"

struct fs_user {
	const char *name;
	uint32_t nodeid;	/* 0 if the filesystem is unused */
	bool is_claim;
};

static void note_user(const struct group_member *member, void *arg)
{
	const char *name = dlm_group_lockspace_name(member->group);
	struct fs_user *user = arg;

	if (name && !strcmp(name, user->name) && !user->nodeid) {
		user->nodeid = member->nodeid;
		user->is_claim = member->level == VCS_LEVEL_USER;
	}
}

/* The result may be stale or incomplete. It only explains a refusal, or avoids a futile join. */
static struct fs_user find_user(const char *cluster, const char *name)
{
	struct fs_user user = { .name = name };

	group_members_walk(cluster, note_user, &user);
	return user;
}

uint32_t fs_claim_find_holder(const char *cluster, const char *name)
{
	struct fs_user user = find_user(cluster, name);

	return user.is_claim ? user.nodeid : 0;
}

[[gnu::format(printf, 2, 3)]]
static bool refuse(struct fs_claim *claim, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	vsnprintf(claim->reason, sizeof(claim->reason), format, args);
	va_end(args);
	fs_claim_release(claim);
	return false;
}

static bool refuse_in_use(struct fs_claim *claim, const struct gfs2_super *super,
			  struct fs_user user)
{
	char node[NODE_NAME_SIZE];

	node_name_read("/etc/vcs", super->cluster, user.nodeid, node);
	if (!*node)
		snprintf(node, sizeof(node), "node %u", user.nodeid);
	if (user.is_claim)
		return refuse(claim,
			      "%s:%s is in exclusive use on %s; wait for the program there, or unmount the filesystem there",
			      super->cluster, super->name, node);
	return refuse(claim, "%s:%s is mounted on %s; unmount it on all nodes", super->cluster,
		      super->name, node);
}

static void note_quorum(const struct vcs_message *message, void *quorate)
{
	*(bool *)quorate = vcs_message_bool(message, VCS_A_QUORATE);
}

static bool check_membership(struct fs_claim *claim, const struct gfs2_super *super)
{
	struct vcs_client *client;
	bool quorate = false;
	int err = -ENOENT;

	/* Opening a client would load the module. */
	if (!access("/sys/cluster", F_OK) && !vcs_client_open(&client, NULL)) {
		vcs_client_begin(client, VCS_CMD_GET_CLUSTER);
		vcs_client_put_string(client, VCS_A_CLUSTER, super->cluster);
		err = vcs_client_call(client, note_quorum, &quorate);
		vcs_client_close(client);
	}
	if (err)
		return refuse(claim,
			      "%s:%s may be in use: this node is not a member of the cluster %s; run the command on a member",
			      super->cluster, super->name, super->cluster);
	return quorate ||
	       refuse(claim, "%s:%s may be in use: this node has no quorum; see \"vcsctl status\"",
		      super->cluster, super->name);
}

static void claim_on_stop(struct vcs_listener *listener, void *)
{
	vcs_listener_stopped(listener);
}

static void claim_on_start(struct vcs_listener *listener, const struct vcs_change *change,
			   void *arg)
{
	const struct vcs_group_member *oldest = change->members;
	struct fs_claim *claim = arg;

	for (size_t i = 0; i < change->nr_members; i++)
		if (change->members[i].joined_seq < oldest->joined_seq)
			oldest = &change->members[i];
	claim->holder = oldest->nodeid;
	claim->is_local = oldest->nodeid == change->local->nodeid;
	vcs_listener_done(listener, change->id, 0);
}

static void claim_on_ended(struct vcs_listener *listener, int, void *arg)
{
	struct fs_claim *claim = arg;

	claim->lost = true;
	snprintf(claim->reason, sizeof(claim->reason), "%s", vcs_listener_error(listener)->text);
}

bool fs_claim_poll(struct fs_claim *claim, int fd, int ms)
{
	struct pollfd fds[] = {
		{ .fd = fd, .events = POLLIN },
		{ .fd = claim->lost ? -1 : vcs_listener_fd(claim->listener), .events = POLLIN },
	};

	poll(fds, 2, ms);
	if (!claim->lost && vcs_listener_dispatch(claim->listener) == -ESTALE)
		claim->lost = true;
	return fds[0].revents;
}

/* Returns false, with the cause in @e, if the core has rejected the listener. */
static bool join_group(struct fs_claim *claim, dev_t device, const struct gfs2_super *super,
		       bool self_fence, struct vcs_error *e)
{
	static const struct vcs_listener_ops ops = {
		.size = sizeof(ops), .stop = claim_on_stop, .start = claim_on_start,
		.ended = claim_on_ended,
	};
	char group[sizeof(DLM_GROUP_PREFIX) + sizeof(super->name)], unprotected[DISK_REASON_MAX];
	const struct vcs_listener_options options = {
		.size = sizeof(options),
		.level = VCS_LEVEL_USER,
		.storage_fence_ok = device_uses_only_cluster_disks(super->cluster, device,
								   unprotected),
		.start_clean = true,
		.self_fence = self_fence,
	};
	uint64_t end = now_ms() + START_TIMEOUT_MS;

	snprintf(group, sizeof(group), DLM_GROUP_PREFIX "%s", super->name);
	if (vcs_register_listener(&claim->listener, super->cluster, group, &options, &ops, claim,
				  e))
		return false;
	while (!claim->holder && !claim->lost && now_ms() < end)
		fs_claim_poll(claim, -1, RETRY_MS);
	if (claim->lost) {
		snprintf(e->text, sizeof(e->text), "%.*s", (int)sizeof(e->text) - 1, claim->reason);
		return false;
	}
	if (claim->is_local && vcs_listener_set_dirty(claim->listener, true)) {
		*e = *vcs_listener_error(claim->listener);
		return false;
	}
	return true;
}

bool fs_claim_take(struct fs_claim *claim, dev_t device, const struct gfs2_super *super,
		   bool self_fence)
{
	uint64_t end = now_ms() + CLAIM_GRACE_MS;
	struct gfs2_super current;
	struct fs_user user;
	struct vcs_error e;

	*claim = (struct fs_claim){ 0 };
	if (!check_membership(claim, super))
		return false;
	/* The grace period also covers an unmount whose leave is still on its way. */
	while ((user = find_user(super->cluster, super->name)).nodeid && now_ms() < end)
		poll(NULL, 0, RETRY_MS);
	if (user.nodeid)
		return refuse_in_use(claim, super, user);
	if (!join_group(claim, device, super, self_fence, &e)) {
		fs_claim_release(claim);
		user = find_user(super->cluster, super->name);
		if (user.nodeid)
			return refuse_in_use(claim, super, user);
		return refuse(claim, "%s:%s may be in use: cannot join its group: %s",
			      super->cluster, super->name, e.text);
	}
	if (!claim->holder)
		return refuse(claim,
			      "%s:%s may be in use by a node that has failed and is not fenced yet; see \"vcsctl status\"",
			      super->cluster, super->name);
	if (!claim->is_local)
		return refuse_in_use(claim, super,
				     (struct fs_user){ .nodeid = claim->holder, .is_claim = true });
	/* The previous claimant may have formatted or renamed the filesystem. */
	if (!gfs2_super_read(device, &current) || memcmp(&current, super, sizeof(current)))
		return refuse(claim, "the superblock of %s:%s has just changed; try again",
			      super->cluster, super->name);
	return true;
}

void fs_claim_release(struct fs_claim *claim)
{
	int err;

	if (!claim->listener)
		return;
	while ((err = vcs_unregister_listener(claim->listener)) == -ENOMEM || err == -ENOBUFS)
		poll(NULL, 0, RETRY_MS);
	vcs_listener_close(claim->listener);
	claim->listener = NULL;
}

int fs_claim_override(dev_t device)
{
	struct flock lock = { .l_type = F_RDLCK, .l_start = device, .l_len = 1 };

	mkdir(RUN_DIR, 0755);

	autoclose int fd = open(OVERRIDE_PATH, O_RDONLY | O_CREAT, 0600);

	return fd < 0 || fcntl(fd, F_OFD_SETLK, &lock) ? -1 : take_fd(fd);
}

bool fs_claim_is_overridden(dev_t device)
{
	struct flock lock = { .l_type = F_WRLCK, .l_start = device, .l_len = 1 };
	autoclose int fd = open(OVERRIDE_PATH, O_RDONLY | O_CLOEXEC);

	return fd >= 0 && !fcntl(fd, F_OFD_GETLK, &lock) && lock.l_type != F_UNLCK;
}
