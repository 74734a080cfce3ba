// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl fs moved and fs override: the administrator's answers to a refused use of GFS2. */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include "lib/cluster/fs_claim.h"
#include "lib/disk/fs_location.h"
#include "commands.h"

#define POLL_MS	20

enum { NOT_EXECUTABLE = 126, NOT_FOUND };

static dev_t device_argument(const struct vcsctl *ctl)
{
	struct stat st;

	if (stat(*ctl->args, &st) || !S_ISBLK(st.st_mode))
		exit(vcsctl_fail(VCSCTL_ERROR, "%s is not a block device", *ctl->args));
	return st.st_rdev;
}

struct move {
	dev_t device;
	const char *error;
	atomic_bool done;
};

static void *move_thread(void *arg)
{
	struct move *move = arg;

	move->error = fs_location_move(move->device);
	move->done = true;
	return NULL;
}

/* Write in a thread: this node would be fenced if a slow disk kept it from serving the claim. */
static const char *move_while_claimed(struct fs_claim *claim, dev_t device)
{
	struct move move = { .device = device };
	pthread_t thread;

	if (pthread_create(&thread, NULL, move_thread, &move))
		return "cannot start a thread";
	while (!move.done)
		fs_claim_poll(claim, -1, POLL_MS);
	pthread_join(thread, NULL);
	return move.error;
}

static int moved_main(struct vcsctl *ctl)
{
	dev_t device = device_argument(ctl);
	const char *path = *ctl->args;
	struct gfs2_super super;
	struct fs_claim claim;

	if (!gfs2_super_read(device, &super))
		return vcsctl_fail(errno == EACCES ? VCSCTL_DENIED : VCSCTL_ERROR,
				   "cannot read %s: %m", path);
	if (super.kind != SUPER_SHARED)
		return vcsctl_fail(VCSCTL_ERROR, "%s has no GFS2 filesystem with lock_dlm", path);
	if (vcsctl_confirm(ctl, "yes", "continue", "cancelled",
			   "The cluster will use %s:%s from %s only.\n"
			   "If that is an old copy, everything that was written since will be missing.\n",
			   super.cluster, super.name, path))
		return VCSCTL_ERROR;
	/* An exit with the claim held would get this node fenced. */
	vcsctl_set_termination_handler(SIG_IGN);
	signal(SIGTSTP, SIG_IGN);
	if (!fs_claim_take(&claim, device, &super, false))
		return vcsctl_fail(VCSCTL_ERROR, "%s", claim.reason);
	const char *error = move_while_claimed(&claim, device);

	fs_claim_release(&claim);
	if (error)
		return vcsctl_fail(VCSCTL_ERROR, "cannot record the move to %s: %s", path, error);
	if (ctl->json)
		vcsctl_print_json(json_pack("{s:s, s:s, s:s}", "cluster", super.cluster,
					    "filesystem", super.name, "device", path));
	else
		printf("%s:%s is now on %s.\n", super.cluster, super.name, path);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_fs_moved = {
	.name = "fs moved",
	.args = "[--yes] DEVICE",
	.summary = "accept a copy of a GFS2 filesystem as the original",
	.about =
"Run this on one member after copying a filesystem to DEVICE, for example from a\n"
"snapshot or a replica. The filesystem must not be mounted on any node.\n",
	.flags = { OPTION_YES("do not ask for confirmation") },
	.min_args = 1, .max_args = 1, .hint = "specify the block device of the filesystem",
	.main = moved_main,
};

static int override_main(struct vcsctl *ctl)
{
	dev_t device = device_argument(ctl);

	if (vcsctl_confirm(ctl, "yes", "continue", "cancelled",
			   "If another node is using %s, this DESTROYS its data.\n", *ctl->args))
		return VCSCTL_ERROR;
	/* The command inherits the descriptor, so the override ends with the command. */
	if (fs_claim_override(device) < 0)
		return vcsctl_fail(errno == EACCES ? VCSCTL_DENIED : VCSCTL_ERROR,
				   "cannot set the override: %m");
	execvp(*ctl->program, ctl->program);
	int ret = errno == ENOENT ? NOT_FOUND : NOT_EXECUTABLE;

	vcsctl_fail(VCSCTL_ERROR, "cannot run %s: %m", *ctl->program);
	return ret;
}

const struct vcsctl_cmd cmd_fs_override = {
	.name = "fs override",
	.args = "[--yes] DEVICE -- COMMAND [ARGUMENTS]",
	.summary = "run fsck.gfs2 or the like without asking the cluster",
	.about =
"mkfs.gfs2, fsck.gfs2, tunegfs2, gfs2_edit and a mount with lockproto=lock_nolock\n"
"are refused unless the cluster knows that the filesystem is unused. This command\n"
"runs COMMAND without that check, and without keeping other nodes from mounting.\n"
"Use it only if DEVICE is a copy that no other host uses, or if every other host\n"
"that can reach DEVICE is powered off or has been kept from mounting it.\n",
	.flags = { OPTION_YES("do not ask for confirmation") },
	.min_args = 1, .max_args = 1, .hint = "specify the block device of the filesystem",
	.takes_program = true,
	.main = override_main,
};
