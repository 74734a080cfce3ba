// SPDX-License-Identifier: GPL-2.0-only
/* The part of a snapshot that comes from sysfs, /proc, the mount table and vcs-guestd. */
#include <sys/stat.h>
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/patch_level.h"
#include "lib/disk/gfs2_mounts.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "snapshot.h"

#define GUESTD_TIMEOUT_S	2

const char *const filesystem_state_names[] = {
	[FS_ACTIVE] = "active", [FS_POSSIBLY_BLOCKED] = "possibly blocked",
	[FS_BLOCKED] = "blocked", [FS_RECOVERING] = "recovering", [FS_EVICTED] = "evicted",
	[FS_WITHDRAWN] = "withdrawn", [FS_INACTIVE] = "inactive",
};

static enum filesystem_state listener_state(const struct snapshot *s,
					    const struct listener_info *listener)
{
	if (listener->phase == VCS_PHASE_EVICTED)
		return FS_EVICTED;
	if (listener->phase == VCS_PHASE_WITHDRAWN)
		return FS_WITHDRAWN;
	if (listener->wait.kind)
		return FS_BLOCKED;
	if (listener->phase != VCS_PHASE_RUNNING)
		return FS_RECOVERING;
	/* A cluster-wide wait, such as for a suspect node, can block some filesystem operations. */
	return s->cluster.wait.kind ? FS_POSSIBLY_BLOCKED : FS_ACTIVE;
}

static void add_listener(struct snapshot *s, const struct listener_info *listener)
{
	const char *lockspace = dlm_group_lockspace_name(listener->name);

	if (!lockspace && listener->level != VCS_LEVEL_FS)
		return;
	struct filesystem *fs = list_add(s->filesystems);

	fs->name = lockspace ?: listener->name;
	fs->type = lockspace ? FS_LOCKSPACE : FS_LISTENER;
	fs->state = listener_state(s, listener);
	for_each(member, s->groups)
		if (!strcmp(member->name, listener->name) && group_member_is_present(member))
			*list_add(fs->members) = member->nodeid;
}

static char *printable(const char *text)
{
	char *copy = copy_string(text);

	text_sanitize(copy);
	return copy;
}

static bool take_mount_point(const struct gfs2_mount *mount, void *arg)
{
	struct filesystem *fs = arg;

	if (mount->dev == fs->device && !mount->subtree)
		fs->mount_point = printable(mount->path);
	return fs->mount_point;
}

static void add_gfs2(struct snapshot *s, const char *dir)
{
	autofree char *id = format("%s/id", dir);
	const char *name = strchr(dir, ':') + 1;
	struct filesystem *fs = NULL;

	for_each(other, s->filesystems)
		if (!strcmp(other->name, name))
			fs = other;
	if (!fs) {
		fs = list_add(s->filesystems);
		*fs = (struct filesystem){ .name = printable(name), .state = FS_INACTIVE };
	}
	fs->type = FS_GFS2;
	if (file_read_number(0, "%s/withdraw", dir))
		fs->state = FS_WITHDRAWN;
	if (file_read_devno(&fs->device, id))
		gfs2_mounts_find(take_mount_point, fs);
}

static void add_dlm_link(const struct dlm_link *link, void *arg)
{
	struct snapshot *s = arg;

	*list_add(s->dlm_links) = *link;
}

static void add_if_silent(uint32_t nodeid, const char *text, void *arg)
{
	struct id_list *silent = arg;

	if (!*text)
		*list_add(*silent) = nodeid;
}

/* A node needs vcs-dlmd while it has a lockspace, and this node also if /etc/fstab lists GFS2. */
static void add_dlm(struct snapshot *s)
{
	bool has_lockspace = file_exists("/sys/cluster/%s/listeners/" DLM_PEERS_GROUP, s->name);
	uint32_t local = s->cluster.local_node;
	autofree struct id_list silent = {};

	if (has_lockspace)
		dlm_links_walk(add_dlm_link, s);
	if (s->cluster.state != VCS_CLUSTER_MEMBER || (!has_lockspace && !s->fstab_has_gfs2))
		return;
	/* The report with the ID 0 is this node's latest one. */
	if (!dlm_reports_walk(add_if_silent, &silent))
		*list_add(silent) = 0;
	for_each(id, silent)
		if (!*id || (has_lockspace && *id != local))
			*list_add(s->nodes_without_dlmd) = *id ?: local;
}

/* The process must belong to root, because any user can choose a process name. */
static bool fence_daemon_is_running(void)
{
	char name[16];
	struct stat st;

	for_each_file(dir, "/proc/[0-9]*")
		if (file_read_line(name, sizeof(name), "%s/comm", dir) &&
		    !strcmp(name, "vcs-fenced") && !stat(dir, &st) && !st.st_uid)
			return true;
	return false;
}

static bool match_any(const char *, dev_t, void *)
{
	return true;
}

void snapshot_add_host(struct snapshot *s)
{
	static const char *const modules[] = { "dlm", "gfs2" };

	for_each(listener, s->listeners)
		add_listener(s, listener);
	for_each_file(dir, "/sys/fs/gfs2/%s:*", s->name)
		add_gfs2(s, dir);
	for_each_of(name, modules)
		if (file_exists("/sys/module/%s", *name) && !loaded_module_has_fixes(*name))
			*list_add(s->stock_modules) = *name;
	s->fstab_has_gfs2 = gfs2_fstab_find(match_any, NULL);
	add_dlm(s);
	if (!fence_daemon_is_running())
		s->fence_daemon = access("/proc/1/comm", R_OK) ? FENCED_HIDDEN : FENCED_STOPPED;
}

void snapshot_add_guests(struct snapshot *s)
{
	bool is_registered = false;

	if (s->cluster.state == VCS_CLUSTER_LEFT)
		return;
	for_each(listener, s->listeners)
		is_registered |= !strcmp(listener->name, GUESTD_GROUP);
	struct guestd_reply *list =
		guestd_get_list(s->inspection ? GUESTD_TIMEOUT_MAX_S : GUESTD_TIMEOUT_S);

	/* A vcs-guestd that was stopped leaves its socket behind. Only "check" mentions that. */
	if (!list && (is_registered || (s->inspection && errno != ENOENT)))
		s->guests_error = errno;
	if (!list || strcmp(list->cluster, s->name))
		return;
	s->guests = list;
	for_each(member, s->members)
		guestd_add_missing_host(list, member->nodeid);
	for_each_in(guest, list->guests, list->nr_guests)
		guest->message = node_expand_names(s->ctl, s->name, guest->message);
}

struct snapshot *snapshot_collect(struct vcsctl *ctl, const struct cluster_info *cluster)
{
	struct snapshot *s = snapshot_new(ctl, cluster, NULL);

	snapshot_add_host(s);
	snapshot_add_guests(s);
	snapshot_ping_missing(s);
	return s;
}
