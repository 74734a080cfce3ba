// SPDX-License-Identifier: GPL-2.0-only
/*
 * A drain completes or changes nothing. So it first looks for anything that would keep GFS2 mounted
 * or this node in the cluster. Users in the kernel, such as a loop device, show only when an
 * unmount fails, so the unmounts can be undone.
 */
#include <fcntl.h>
#include <libmount.h>
#include <limits.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/guestd_client.h"
#include "lib/disk/gfs2_mounts.h"
#include "lib/fence/distrust.h"
#include "lib/fence/record.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "vcsctl/model/query.h"
#include "drain.h"

static bool starts_with(const char *text, const char *prefix)
{
	return !strncmp(text, prefix, strlen(prefix));
}

struct held_mount {
	char *path;
	dev_t dev;
	int clone;	/* a detached copy, which keeps the filesystem mounted */
};

struct held_mounts {
	struct held_mount *at;
	size_t nr;
};

DEFINE_RELEASE(struct libmnt_table *, mnt_unref_table)
DEFINE_RELEASE(struct libmnt_iter *, mnt_free_iter)

static bool mount_is_of_device(const struct gfs2_mount *mount, void *dev)
{
	return mount->dev == *(dev_t *)dev;
}

/* True for a listener that ends by itself or through the steps of the drain. */
static bool listener_ends_in_drain(const char *cluster, const struct listener_info *listener)
{
	const char *name = listener->name, *lockspace = dlm_group_lockspace_name(name);
	dev_t dev;

	if (!lockspace)
		return listener->level == VCS_LEVEL_OBSERVER || !strcmp(name, DLM_PEERS_GROUP) ||
		       !strcmp(name, GUESTD_GROUP) || !strcmp(name, DRAIN_LOCK) ||
		       starts_with(name, DISTRUST_GROUP_PREFIX) ||
		       starts_with(name, FENCE_RECORD_GROUP_PREFIX);

	autofree char *path = format("/sys/fs/gfs2/%s:%s/id", cluster, lockspace);

	return file_read_devno(&dev, path) && gfs2_mounts_find(mount_is_of_device, &dev);
}

static bool report_listeners(struct vcsctl *ctl)
{
	autofree struct listener_list listeners = query_listeners(ctl, ctl->cluster,
								  &(struct vcs_error){});
	bool found = false;

	for_each(listener, listeners) {
		if (listener_ends_in_drain(ctl->cluster, listener))
			continue;
		if (dlm_group_lockspace_name(listener->name))
			fprintf(stderr,
				"%s: this lockspace belongs to lvmlockd, to another program, or to a mount that is not visible here\n",
				listener->name);
		else
			fprintf(stderr, "%s: a service, such as \"vcsctl run\", is in this group\n",
				listener->name);
		found = true;
	}
	return found;
}

static bool process_has_file_on(const char *process, const struct gfs2_mount *mount)
{
	for_each_file(link, "%s/{cwd,root,exe,fd/*,map_files/*}", process) {
		char target[PATH_MAX] = "";
		struct stat st;

		/* Look at the name first: stat() would hang on an NFS mount that is down. */
		if (readlink(link, target, sizeof(target) - 1) > 0 &&
		    starts_with(target, mount->path) && !stat(link, &st) && st.st_dev == mount->dev)
			return true;
	}
	return false;
}

/* True if @process has the filesystem mounted in a namespace that no unmount propagates to. */
static bool process_has_private_copy_of(const char *process, const struct gfs2_mount *mount)
{
	autofree char *namespace = format("%s/ns/mnt", process);
	autofree char *mountinfo = format("%s/mountinfo", process);
	struct stat own, other;
	struct libmnt_fs *fs;
	unsigned long flags;

	if (stat("/proc/self/ns/mnt", &own) || stat(namespace, &other) ||
	    own.st_ino == other.st_ino)
		return false;

	auto_release(mnt_unref_table) struct libmnt_table *table =
		mnt_new_table_from_file(mountinfo);
	auto_release(mnt_free_iter) struct libmnt_iter *iter = mnt_new_iter(MNT_ITER_FORWARD);

	while (table && iter && !mnt_table_next_fs(table, iter, &fs))
		if (mnt_fs_get_devno(fs) == mount->dev && !mnt_fs_get_propagation(fs, &flags) &&
		    !(flags & (MS_SHARED | MS_SLAVE)))
			return true;
	return false;
}

/* vcs-guestd moves the managed guests, and refuses the drain if any other guest uses GFS2. */
static bool process_serves_guests(const char *name)
{
	static const char *const prefixes[] = {
		"qemu", "kvm", "swtpm", "virt", "libvirt", "vcs-guestd",
	};

	for_each_of(prefix, prefixes)
		if (starts_with(name, *prefix))
			return true;
	return false;
}

struct process_scan {
	bool has_guestd;
	bool found;
};

static bool report_processes(const struct gfs2_mount *mount, void *arg)
{
	struct process_scan *scan = arg;

	for_each_file(process, "/proc/[0-9]*") {
		const char *use;
		char name[32];

		file_read_line(name, sizeof(name), "%s/comm", process);
		if (scan->has_guestd && process_serves_guests(name))
			continue;
		if (process_has_file_on(process, mount))
			use = "in use by";
		else if (process_has_private_copy_of(process, mount))
			use = "also mounted in the namespace of";
		else
			continue;
		text_sanitize(name);
		fprintf(stderr, "%s: %s %s (PID %s)\n", mount->path, use, name, basename(process));
		scan->found = true;
	}
	return false;
}

int drain_check_users(struct vcsctl *ctl, bool has_guestd)
{
	struct process_scan scan = { .has_guestd = has_guestd };

	gfs2_mounts_find(report_processes, &scan);
	if (report_listeners(ctl) || scan.found)
		return vcsctl_fail(VCSCTL_ERROR,
				   "not drained: stop the users that are listed above, and run this command again");
	return VCSCTL_OK;
}

/* Returns true, which ends the search, after reporting an error. */
static bool hold_mount(const struct gfs2_mount *mount, void *arg)
{
	int clone = open_tree(AT_FDCWD, mount->path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	struct held_mounts *held = arg;

	if (clone < 0)
		return vcsctl_fail(VCSCTL_ERROR, "not drained: cannot prepare to unmount %s: %m",
				   mount->path);
	*list_add(*held) = (struct held_mount){ copy_string(mount->path), mount->dev, clone };
	return false;
}

static bool mount_is_original_of(const struct gfs2_mount *mount, void *arg)
{
	const struct held_mount *held = arg;

	return mount->dev == held->dev && !strcmp(mount->path, held->path);
}

int drain_unmount(void)
{
	autofree struct held_mounts held = {};
	int ret = VCSCTL_OK;

	if (gfs2_mounts_find(hold_mount, &held))
		ret = VCSCTL_ERROR;
	else if (system("umount -a -t gfs2"))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not drained: GFS2 is still in use; look for a guest, a loop device, an NFS export or a mount inside the filesystem");
	for_each(mount, held) {
		if (ret && !gfs2_mounts_find(mount_is_original_of, mount) &&
		    move_mount(mount->clone, "", AT_FDCWD, mount->path, MOVE_MOUNT_F_EMPTY_PATH))
			vcsctl_fail(VCSCTL_ERROR, "cannot mount %s again: %m", mount->path);
		/* Closing the last copy of a mount leaves the filesystem's lockspace. */
		close(mount->clone);
		free(mount->path);
	}
	return ret;
}
