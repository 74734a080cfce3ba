// SPDX-License-Identifier: GPL-2.0-only
/* Control of the kernel's DLM through configfs and sysfs. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <zlib.h>
#include "lib/log.h"
#include "dlm.h"
#include "sysfs.h"

#define CONFIG	"/sys/kernel/config/dlm"
#define COMMS	CONFIG "/cluster/comms"
#define SPACES	CONFIG "/cluster/spaces"
#define SYSFS	"/sys/kernel/dlm"

/* This sysfs attribute of a lockspace exists only if the DLM has the patch from patches/linux. */
#define DONE_DELAY	"recover_done_delay_ms"

/* DLM_RS_DONE of fs/dlm: the local node has finished recovery. */
#define RS_DONE		0x40

static void remove_subdir(const char *name, void *dir)
{
	char path[2 * PATH_LEN];

	snprintf(path, sizeof(path), "%s/%s", (const char *)dir, name);
	configfs_rmdir(path);
}

static void clear_lockspace_members(const char *ls_name, void *arg)
{
	(void)arg;
	dlm_ls_clear_members(ls_name);
}

static void remove_configfs_entries(void)
{
	sysfs_walk_dirs(SPACES, clear_lockspace_members, NULL);
	sysfs_walk_dirs(COMMS, remove_subdir, COMMS);
}

bool dlm_init_cluster(const char *cluster)
{
	if (!sysfs_exists(CONFIG)) {
		log_text(LOG_ERR, "%s not found: load the dlm module and mount configfs", CONFIG);
		return false;
	}
	/* Remove the configfs entries that a previous daemon has left behind. */
	remove_configfs_entries();
	return configfs_mkdir(CONFIG "/cluster") &&
	       sysfs_write_str("1", CONFIG "/cluster/recover_callbacks") &&
	       sysfs_write_str(cluster, CONFIG "/cluster/cluster_name");
}

void dlm_remove_cluster(void)
{
	remove_configfs_entries();
	configfs_rmdir(CONFIG "/cluster");
}

bool dlm_cluster_name_is(const char *cluster)
{
	char name[VCS_NAME_MAX + 2];

	sysfs_read(name, sizeof(name), CONFIG "/cluster", "cluster_name");
	name[strcspn(name, "\n")] = '\0';
	return !strcmp(name, cluster);
}

/* Node addresses */

static void format_comm_path(char *path, uint32_t nodeid)
{
	snprintf(path, PATH_LEN, COMMS "/%" PRIu32, nodeid);
}

void dlm_del_comm(uint32_t nodeid)
{
	char path[PATH_LEN];

	format_comm_path(path, nodeid);
	configfs_rmdir(path);
}

bool dlm_add_comm(uint32_t nodeid, const struct sockaddr_storage *addr, bool local)
{
	char path[PATH_LEN];

	format_comm_path(path, nodeid);
	if (configfs_mkdir(path) && sysfs_write_int(nodeid, path, "nodeid") &&
	    sysfs_write(addr, sizeof(*addr), "%s/addr", path) &&
	    (!local || sysfs_write_int(1, path, "local")))
		return true;
	configfs_rmdir(path);
	return false;
}

/* Lockspaces */

void dlm_walk_lockspaces(dlm_ls_fn fn, void *arg)
{
	sysfs_walk_dirs(SYSFS, fn, arg);
}

bool dlm_ls_exists(const char *ls_name)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), SYSFS "/%s", ls_name);
	return sysfs_may_exist(path);
}

static void note_lockspace_found(const char *ls_name, void *arg)
{
	(void)ls_name;
	*(bool *)arg = true;
}

bool dlm_has_lockspaces(void)
{
	bool any = false;

	return !sysfs_walk_dirs(SYSFS, note_lockspace_found, &any) || any;
}

uint32_t dlm_ls_global_id(const char *ls_name)
{
	/* Avoid ID 0, which marks a lockspace that was never started. */
	return crc32(0, (const Bytef *)ls_name, strlen(ls_name)) ?: 1;
}

bool dlm_ls_is_new(const char *ls_name)
{
	char path[PATH_LEN], text[16];

	snprintf(path, sizeof(path), SYSFS "/%s", ls_name);
	sysfs_read(text, sizeof(text), path, "id");
	return *text && !strtoul(text, NULL, 10);
}

/* Write a sysfs attribute of the lockspace. Also succeeds if the lockspace has disappeared. */
static bool ls_write_attr(const char *ls_name, const char *file, int64_t number)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), SYSFS "/%s", ls_name);
	return !dlm_ls_exists(ls_name) || sysfs_write_int(number, path, file) ||
	       !dlm_ls_exists(ls_name);
}

bool dlm_ls_stop(const char *ls_name)
{
	return ls_write_attr(ls_name, "control", 0);
}

void dlm_ls_set_done_delay(const char *ls_name, unsigned int ms)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), SYSFS "/%s/" DONE_DELAY, ls_name);
	if (sysfs_exists(path))
		ls_write_attr(ls_name, DONE_DELAY, ms);
}

/* Lockspace members */

static void format_members_dir_path(char *path, const char *ls_name)
{
	snprintf(path, PATH_LEN, SPACES "/%s/nodes", ls_name);
}

static void format_member_path(char *path, const char *ls_name, uint32_t nodeid)
{
	snprintf(path, PATH_LEN, SPACES "/%s/nodes/%" PRIu32, ls_name, nodeid);
}

/* Create a member's directory. Before Linux 6.13, its nodeid attribute must also be written. */
static bool create_member(const char *path, uint32_t nodeid)
{
	return configfs_mkdir(path) && sysfs_write_int(nodeid, path, "nodeid");
}

static const struct vcs_group_member *
find_member(const struct dlm_members *list, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < list->nr; i++)
		if (list->members[i].nodeid == nodeid)
			return &list->members[i];
	return NULL;
}

/*
 * Remove @m from configfs, unless its node is a member after @change. In Linux 6.18 and later, the
 * DLM detects a departure only from the rmdir of the member's directory, and forgets the departure
 * if the lockspace is stopped right afterwards. So create and remove the member's directory again
 * in every recovery that lists the member as departed.
 */
static bool remove_member_if_departed(const char *ls_name, const struct vcs_change *change,
				      const struct vcs_group_member *m)
{
	const struct dlm_members new_members = { change->members, change->nr_members };
	char path[PATH_LEN];

	if (find_member(&new_members, m->nodeid))
		return true;
	format_member_path(path, ls_name, m->nodeid);
	create_member(path, m->nodeid);
	return configfs_rmdir(path);
}

/*
 * Create the configfs directory of a new member, or of a remote member that has left and rejoined.
 * Do not re-create the directory of any other member, because the DLM would drop that member's
 * locks.
 */
static bool configure_member(const char *ls_name, const struct dlm_members *old_members,
			     const struct vcs_group_member *m, bool local)
{
	const struct vcs_group_member *old = find_member(old_members, m->nodeid);
	char path[PATH_LEN];

	if (old && (old->joined_seq == m->joined_seq || local))
		return true;
	format_member_path(path, ls_name, m->nodeid);
	return configfs_rmdir(path) && create_member(path, m->nodeid);
}

static bool configure_members(const char *ls_name, const struct dlm_members *old_members,
			      const struct vcs_change *change)
{
	const struct dlm_members new_members = { change->members, change->nr_members };
	const struct vcs_group_member *m;
	bool ok = true;

	for (m = change->left; m < change->left + change->nr_left; m++)
		ok &= remove_member_if_departed(ls_name, change, m);
	for (m = change->failed; m < change->failed + change->nr_failed; m++)
		ok &= remove_member_if_departed(ls_name, change, m);
	for (m = old_members->members; m < old_members->members + old_members->nr; m++)
		ok &= remove_member_if_departed(ls_name, change, m);
	for (m = new_members.members; m < new_members.members + new_members.nr; m++)
		ok &= configure_member(ls_name, old_members, m, m->nodeid == change->local->nodeid);
	return ok;
}

bool dlm_ls_start(const char *ls_name, const struct dlm_members *old_members,
		  const struct vcs_change *change)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), SPACES "/%s", ls_name);
	return configfs_mkdir(path) && ls_write_attr(ls_name, "id", dlm_ls_global_id(ls_name)) &&
	       configure_members(ls_name, old_members, change) &&
	       ls_write_attr(ls_name, "control", 1);
}

enum dlm_progress dlm_ls_recovery_stage(const char *ls_name)
{
	char path[PATH_LEN], text[16];
	unsigned long status;

	snprintf(path, sizeof(path), SYSFS "/%s", ls_name);
	sysfs_read(text, sizeof(text), path, "recover_status");
	status = strtoul(text, NULL, 16);
	if (status & RS_DONE)
		return DLM_RECOVERED;
	return status ? DLM_RECOVERING : DLM_PINGING_MEMBERS;
}

void dlm_ls_write_event_done(const char *ls_name, int err)
{
	/*
	 * A lockspace whose join was refused stays in sysfs for a while. Give the lockspace a
	 * nonzero ID, so that dlm_ls_is_new() returns false for it.
	 */
	if (err)
		ls_write_attr(ls_name, "id", 1);
	ls_write_attr(ls_name, "event_done", err);
}

void dlm_ls_clear_members(const char *ls_name)
{
	char path[PATH_LEN];

	format_members_dir_path(path, ls_name);
	sysfs_walk_dirs(path, remove_subdir, path);
	snprintf(path, sizeof(path), SPACES "/%s", ls_name);
	configfs_rmdir(path);
}

bool dlm_ls_has_members(const char *ls_name)
{
	char path[PATH_LEN];

	format_members_dir_path(path, ls_name);
	return sysfs_may_exist(path);
}
