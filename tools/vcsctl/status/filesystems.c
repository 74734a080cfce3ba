// SPDX-License-Identifier: GPL-2.0-only
/*
 * The cluster filesystems of this node, for "vcsctl status". A filesystem may be stalled, so this
 * code never accesses the filesystems. It reads only the listeners, sysfs and the mount table.
 */
#include <glob.h>
#include <stdio.h>
#include <unistd.h>
#include "lib/cluster/dlm_group.h"
#include "lib/cluster/dlm_state.h"
#include "lib/sys/file.h"
#include "lib/disk/gfs2_mounts.h"
#include "lib/cluster/patch_level.h"
#include "lib/sys/text.h"
#include "status.h"

struct mount_search {
	dev_t dev;
	char path[256];
};

static bool copy_mount_point_if_match(const struct gfs2_mount *mount, void *arg)
{
	struct mount_search *search = arg;

	if (mount->dev != search->dev || mount->subtree)
		return false;
	snprintf(search->path, sizeof(search->path), "%s", mount->path);
	text_sanitize(search->path);
	return true;
}

static const char *filesystem_state_from_listener(const json_t *cluster, const json_t *listener)
{
	const char *phase = vcs_json_str(listener, "phase");

	if (!strcmp(phase, "evicted") || !strcmp(phase, "withdrawn"))
		return phase;
	if (*vcs_json_str(listener, "waiting_for"))
		return "blocked";
	if (strcmp(phase, "running"))
		return "recovering";
	/* A cluster-wide wait, such as for a suspect node, can block some filesystem operations. */
	return *vcs_json_str(cluster, "waiting_for") ? "possibly blocked" : "active";
}

static bool group_member_has_departed(const json_t *member)
{
	const char *phase = vcs_json_str(member, "group_phase");

	return !strcmp(phase, "left") || !strcmp(phase, "failed") || !strcmp(phase, "withdrawn");
}

static json_t *group_member_ids(const json_t *groups, const char *group)
{
	json_t *ids = json_array();
	const json_t *member;
	size_t i;

	json_array_foreach(groups, i, member)
		if (!strcmp(vcs_json_str(member, "listener"), group) &&
		    !group_member_has_departed(member))
			json_array_append(ids, json_object_get(member, "nodeid"));
	return ids;
}

void cluster_add_unfixed_modules(json_t *cluster)
{
	static const char *const modules[] = { "dlm", "gfs2" };
	json_t *unfixed = json_array(), *nodes = json_array();
	char dir[32];

	for (size_t i = 0; i < sizeof(modules) / sizeof(*modules); i++) {
		snprintf(dir, sizeof(dir), "/sys/module/%s", modules[i]);
		if (!access(dir, F_OK) && !loaded_module_has_fixes(modules[i]))
			json_array_append_new(unfixed, json_string(modules[i]));
	}
	json_object_set_new(cluster, "unfixed_modules", unfixed);
	if (json_array_size(unfixed))
		json_array_append(nodes, json_object_get(cluster, "local_node"));
	json_object_set_new(cluster, "direct_io",
			    json_pack("{s:b, s:b, s:o}", "safe", !json_array_size(unfixed),
				      "claimed", false, "nodes_without_fix", nodes));
}

static json_t *filesystem_new(const char *name, const char *type, const char *state, json_t *ids)
{
	return json_pack("{s:s, s:s, s:s, s:o}", "name", name, "type", type, "state", state,
			 "members", ids);
}

/* Add the state and mount point of the GFS2 filesystem whose sysfs directory is @dir. */
static void filesystems_add_gfs2(json_t *filesystems, const char *dir)
{
	const char *name = strchr(dir, ':') + 1;
	struct mount_search search;
	json_t *fs = NULL, *other;
	char path[256], flag[4];
	size_t i;

	json_array_foreach(filesystems, i, other)
		if (!strcmp(vcs_json_str(other, "name"), name))
			fs = other;
	/* Add the filesystem if it is missing, as it is when it has no lockspace listener. */
	if (!fs) {
		fs = filesystem_new(name, "gfs2", "inactive", json_array());
		json_array_append_new(filesystems, fs);
	}
	json_object_set_new(fs, "type", json_string("gfs2"));
	if (file_read_line(flag, sizeof(flag), "%s/withdraw", dir) && *flag == '1')
		json_object_set_new(fs, "state", json_string("withdrawn"));
	snprintf(path, sizeof(path), "%s/id", dir);
	if (file_read_devno(&search.dev, path) &&
	    gfs2_mounts_find(copy_mount_point_if_match, &search))
		json_object_set_new(fs, "mount_point", json_string(search.path));
}

static bool match_any_fstab_entry(const char *source, dev_t device, void *arg)
{
	(void)source;
	(void)device;
	(void)arg;
	return true;
}

static bool fstab_has_clustered_gfs2(void)
{
	return gfs2_fstab_find(match_any_fstab_entry, NULL);
}

const char *format_rejoin_advice(const char *cluster, char text[STALL_TEXT_MAX])
{
	if (fstab_has_clustered_gfs2())
		snprintf(text, STALL_TEXT_MAX,
			 "run \"systemctl start vcs@%s vcs-dlmd@%s\", \"mount -a -t gfs2\" and, if this host runs guests, \"systemctl start vcs-guestd@%s\"",
			 cluster, cluster, cluster);
	else
		snprintf(text, STALL_TEXT_MAX, "run \"systemctl start vcs@%s\"", cluster);
	return text;
}

static void append_dlm_link(const struct dlm_link *link, void *links)
{
	static const char *const states[] = {
		[DLM_LINK_UP] = "up", [DLM_LINK_DOWN] = "down", [DLM_LINK_BLOCKED] = "blocked",
	};

	json_array_append_new(links, json_pack("{s:I, s:i, s:s}",
					       "nodeid", (json_int_t)link->nodeid,
					       "link_number", link->number,
					       "tcp_state", states[link->state]));
}

static void note_report(uint32_t nodeid, const char *report, void *nodes)
{
	if (!*report)
		json_array_append_new(nodes, json_integer(nodeid));
}

void cluster_add_dlm_state(json_t *cluster)
{
	json_t *links = json_array(), *silent = json_array(), *missing = json_array(), *id;
	json_int_t local = vcs_json_int(cluster, "local_node");
	char path[128];
	size_t i;

	snprintf(path, sizeof(path), "/sys/cluster/%s/listeners/" DLM_PEERS_GROUP,
		 vcs_json_str(cluster, "cluster"));
	bool has_lockspace = !access(path, F_OK);

	if (has_lockspace)
		dlm_links_walk(append_dlm_link, links);
	if (cluster_in_state(cluster, "member") && (has_lockspace || fstab_has_clustered_gfs2()) &&
	    !dlm_reports_walk(note_report, silent))
		note_report(0, "", silent);
	json_array_foreach(silent, i, id)
		if (json_integer_value(id) != local && (has_lockspace || !json_integer_value(id)))
			json_array_append_new(missing,
					      json_integer(json_integer_value(id) ?: local));
	json_decref(silent);
	json_object_set_new(cluster, "dlm_links", links);
	json_object_set_new(cluster, "nodes_without_dlmd", missing);
}

bool dlm_link_is_in_state(const json_t *cluster, uint32_t nodeid, unsigned int number,
			  const char *state)
{
	const json_t *link;
	size_t i;

	json_array_foreach(json_object_get(cluster, "dlm_links"), i, link)
		if (vcs_json_int(link, "nodeid") == nodeid &&
		    vcs_json_int(link, "link_number") == number)
			return !strcmp(vcs_json_str(link, "tcp_state"), state);
	return false;
}

json_t *filesystems_collect(struct vcsctl *ctl, const json_t *cluster, const json_t *listeners)
{
	const char *name = vcs_json_str(cluster, "cluster"), *group, *lockspace;
	json_t *filesystems = json_array(), *groups, *listener;
	struct vcs_error e;
	char pattern[128];
	glob_t dirs;
	size_t i;

	groups = vcsctl_try_dump(ctl, VCS_CMD_GET_GROUP, name, &e);
	vcsctl_sort_by_nodeid(groups);
	json_array_foreach(listeners, i, listener) {
		group = vcs_json_str(listener, "listener");
		lockspace = dlm_group_lockspace_name(group);
		if (!lockspace && strcmp(vcs_json_str(listener, "level"), "fs"))
			continue;
		json_array_append_new(filesystems,
				      filesystem_new(lockspace ?: group,
						     lockspace ? "lockspace" : "listener",
						     filesystem_state_from_listener(cluster,
										    listener),
						     group_member_ids(groups, group)));
	}
	json_decref(groups);
	snprintf(pattern, sizeof(pattern), "/sys/fs/gfs2/%s:*", name);
	if (glob(pattern, 0, NULL, &dirs))
		return filesystems;
	for (i = 0; i < dirs.gl_pathc; i++)
		filesystems_add_gfs2(filesystems, dirs.gl_pathv[i]);
	globfree(&dirs);
	return filesystems;
}
