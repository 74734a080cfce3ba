// SPDX-License-Identifier: GPL-2.0-only
/*
 * A drain completes or changes nothing. So it first looks for anything that would keep GFS2 mounted
 * or this node in the cluster. Users in the kernel, such as a loop device, show only when an
 * unmount fails, so the unmounts can be undone.
 */
#include <fcntl.h>
#include <glob.h>
#include <libmount.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/cluster/dlm_group.h"
#include "lib/fence/distrust.h"
#include "lib/fence/record.h"
#include "lib/sys/file.h"
#include "lib/disk/gfs2_mounts.h"
#include "lib/cluster/guestd_client.h"
#include "lib/sys/text.h"
#include "drain.h"

struct held_mount {
	char *path;
	dev_t dev;
	int clone;	/* a detached copy, which keeps the filesystem mounted */
};

struct held_mounts {
	struct held_mount *at;
	size_t nr;
};

static bool mount_is_of_device(const struct gfs2_mount *mount, void *dev)
{
	return mount->dev == *(dev_t *)dev;
}

/* True for a listener that ends by itself or through the steps of the drain. */
static bool listener_ends_in_drain(const char *cluster, const json_t *listener)
{
	const char *name = vcs_json_str(listener, "listener");
	const char *lockspace = dlm_group_lockspace_name(name);
	char path[PATH_MAX];
	dev_t dev;

	if (!lockspace)
		return !strcmp(vcs_json_str(listener, "level"), "observer") ||
		       !strcmp(name, DLM_PEERS_GROUP) ||
		       !strcmp(name, GUESTD_GROUP) || !strcmp(name, DRAIN_LOCK) ||
		       starts_with(name, DISTRUST_GROUP_PREFIX) ||
		       starts_with(name, FENCE_RECORD_GROUP_PREFIX);
	snprintf(path, sizeof(path), "/sys/fs/gfs2/%s:%s/id", cluster, lockspace);
	return file_read_devno(&dev, path) && gfs2_mounts_find(mount_is_of_device, &dev);
}

static bool report_listeners(struct vcsctl *ctl, const char *cluster)
{
	struct vcs_error e;
	json_t *listeners = vcsctl_try_dump(ctl, VCS_CMD_GET_LISTENER, cluster, &e), *listener;
	bool found = false;
	size_t i;

	json_array_foreach(listeners, i, listener) {
		const char *name = vcs_json_str(listener, "listener");

		if (listener_ends_in_drain(cluster, listener))
			continue;
		if (dlm_group_lockspace_name(name))
			fprintf(stderr,
				"%s: this lockspace belongs to lvmlockd, to another program, or to a mount that is not visible here\n",
				name);
		else
			fprintf(stderr, "%s: a service, such as \"vcsctl run\", is in this group\n",
				name);
		found = true;
	}
	json_decref(listeners);
	return found;
}

/* Look at the name first, because stat() would hang on an unrelated NFS mount that is down. */
static bool link_leads_into_mount(const char *link, const struct gfs2_mount *mount)
{
	char target[PATH_MAX] = "";
	struct stat st;

	return readlink(link, target, sizeof(target) - 1) > 0 && starts_with(target, mount->path) &&
	       !stat(link, &st) && st.st_dev == mount->dev;
}

static bool process_has_file_on(const char *process, const struct gfs2_mount *mount)
{
	char pattern[PATH_MAX];
	glob_t links = {};
	bool found = false;

	snprintf(pattern, sizeof(pattern), "%s/{cwd,root,exe,fd/*,map_files/*}", process);
	glob(pattern, GLOB_BRACE | GLOB_NOSORT, NULL, &links);
	for (size_t i = 0; !found && i < links.gl_pathc; i++)
		found = link_leads_into_mount(links.gl_pathv[i], mount);
	globfree(&links);
	return found;
}

/* True if @process has the filesystem mounted in a namespace that no unmount propagates to. */
static bool process_has_private_copy_of(const char *process, const struct gfs2_mount *mount)
{
	char path[PATH_MAX];
	struct stat own, other;
	struct libmnt_table *table;
	struct libmnt_iter *iter;
	struct libmnt_fs *fs;
	unsigned long flags;
	bool found = false;

	snprintf(path, sizeof(path), "%s/ns/mnt", process);
	if (stat("/proc/self/ns/mnt", &own) || stat(path, &other) || own.st_ino == other.st_ino)
		return false;
	snprintf(path, sizeof(path), "%s/mountinfo", process);
	table = mnt_new_table_from_file(path);
	iter = mnt_new_iter(MNT_ITER_FORWARD);
	while (!found && table && iter && !mnt_table_next_fs(table, iter, &fs))
		found = mnt_fs_get_devno(fs) == mount->dev && !mnt_fs_get_propagation(fs, &flags) &&
			!(flags & (MS_SHARED | MS_SLAVE));
	mnt_free_iter(iter);
	mnt_unref_table(table);
	return found;
}

/* vcs-guestd moves the managed guests, and refuses the drain if any other guest uses GFS2. */
static bool process_serves_guests(const char *name)
{
	static const char *const prefixes[] = {
		"qemu", "kvm", "swtpm", "virt", "libvirt", "vcs-guestd",
	};

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(*prefixes); i++)
		if (starts_with(name, prefixes[i]))
			return true;
	return false;
}

struct process_scan {
	glob_t processes;
	bool has_guestd;
	bool found;
};

static bool report_processes(const struct gfs2_mount *mount, void *arg)
{
	struct process_scan *scan = arg;

	for (size_t i = 0; i < scan->processes.gl_pathc; i++) {
		const char *process = scan->processes.gl_pathv[i], *use;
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

int drain_check_users(struct vcsctl *ctl, const char *cluster, bool has_guestd)
{
	struct process_scan scan = { .has_guestd = has_guestd };

	glob("/proc/[0-9]*", GLOB_NOSORT, NULL, &scan.processes);
	gfs2_mounts_find(report_processes, &scan);
	globfree(&scan.processes);
	if (report_listeners(ctl, cluster) || scan.found)
		return vcsctl_fail(VCSCTL_ERROR,
				   "not drained: stop the users that are listed above, and run this command again");
	return VCSCTL_OK;
}

/* Returns true, which ends the search, after reporting an error. */
static bool hold_mount(const struct gfs2_mount *mount, void *arg)
{
	struct held_mounts *held = arg;
	struct held_mount new = {
		.path = strdup(mount->path),
		.dev = mount->dev,
		.clone = open_tree(AT_FDCWD, mount->path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC),
	};
	struct held_mount *at = new.path && new.clone >= 0 ?
				reallocarray(held->at, held->nr + 1, sizeof(new)) : NULL;

	if (!at) {
		vcsctl_fail(VCSCTL_ERROR, "not drained: cannot prepare to unmount %s: %m",
			    mount->path);
		free(new.path);
		close(new.clone);
		return true;
	}
	held->at = at;
	held->at[held->nr++] = new;
	return false;
}

static bool mount_is_original_of(const struct gfs2_mount *mount, void *arg)
{
	const struct held_mount *held = arg;

	return mount->dev == held->dev && !strcmp(mount->path, held->path);
}

int drain_unmount(void)
{
	struct held_mounts held = {};
	int ret = VCSCTL_OK;

	if (gfs2_mounts_find(hold_mount, &held))
		ret = VCSCTL_ERROR;
	else if (system("umount -a -t gfs2"))
		ret = vcsctl_fail(VCSCTL_ERROR,
				  "not drained: GFS2 is still in use; look for a guest, a loop device, an NFS export or a mount inside the filesystem");
	for (size_t i = 0; i < held.nr; i++) {
		struct held_mount *mount = &held.at[i];

		if (ret && !gfs2_mounts_find(mount_is_original_of, mount) &&
		    move_mount(mount->clone, "", AT_FDCWD, mount->path, MOVE_MOUNT_F_EMPTY_PATH))
			vcsctl_fail(VCSCTL_ERROR, "cannot mount %s again: %m", mount->path);
		/* Closing the last copy of a mount leaves the filesystem's lockspace. */
		close(mount->clone);
		free(mount->path);
	}
	free(held.at);
	return ret;
}
