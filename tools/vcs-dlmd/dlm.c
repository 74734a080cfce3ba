// SPDX-License-Identifier: GPL-2.0-only
/* See dlm.h. */
#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <syslog.h>
#include <zlib.h>
#include "lib/log.h"
#include "dlm.h"
#include "files.h"

#define CONFIG	"/sys/kernel/config/dlm"
#define NODES	CONFIG "/cluster/comms"
#define SPACES	CONFIG "/cluster/spaces"
#define SYSFS	"/sys/kernel/dlm"

/* Of recover_status, as in fs/dlm: this node is done. */
#define RS_DONE		0x40

static void drop_below(const char *name, void *folder)
{
	char path[2 * PATH_LEN];

	snprintf(path, sizeof(path), "%s/%s", (const char *)folder, name);
	folder_drop(path);
}

static void forget(const char *space, void *arg)
{
	(void)arg;
	dlm_forget(space);
}

bool dlm_start_cluster(const char *cluster)
{
	if (!file_exists(CONFIG)) {
		log_text(LOG_ERR, "%s is not there: load the module dlm, and mount configfs",
			 CONFIG);
		return false;
	}
	/* Of an earlier daemon, which has ended when nothing was in use. */
	folder_each(SPACES, forget, NULL);
	folder_each(NODES, drop_below, NODES);
	return folder_make(CONFIG "/cluster") &&
	       file_put_text("1", CONFIG "/cluster/recover_callbacks") &&
	       file_put_text(cluster, CONFIG "/cluster/cluster_name");
}

bool dlm_follows(const char *cluster)
{
	char name[VCS_NAME_MAX + 2];

	file_get(name, sizeof(name), CONFIG "/cluster", "cluster_name");
	name[strcspn(name, "\n")] = '\0';
	return !strcmp(name, cluster);
}

/* Nodes */

static void name_node(char *path, uint32_t nodeid)
{
	snprintf(path, PATH_LEN, NODES "/%" PRIu32, nodeid);
}

void dlm_drop_node(uint32_t nodeid)
{
	char path[PATH_LEN];

	name_node(path, nodeid);
	folder_drop(path);
}

bool dlm_add_node(uint32_t nodeid, const struct sockaddr_storage *addr,
		  bool local)
{
	char path[PATH_LEN];

	name_node(path, nodeid);
	if (folder_make(path) && file_put_number(nodeid, path, "nodeid") &&
	    file_put(addr, sizeof(*addr), "%s/addr", path) &&
	    (!local || file_put_number(1, path, "local")))
		return true;
	folder_drop(path);
	return false;
}

/* Lockspaces */

void dlm_each_space(dlm_each_fn fn, void *arg)
{
	folder_each(SYSFS, fn, arg);
}

bool dlm_has_space(const char *space)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), SYSFS "/%s", space);
	return file_may_exist(path);
}

static void found(const char *space, void *arg)
{
	(void)space;
	*(bool *)arg = true;
}

bool dlm_has_spaces(void)
{
	bool any = false;

	return !folder_each(SYSFS, found, &any) || any;
}

uint32_t dlm_space_id(const char *space)
{
	/* 0 marks a new lockspace. */
	return crc32(0, (const Bytef *)space, strlen(space)) ?: 1;
}

bool dlm_is_new(const char *space)
{
	char path[PATH_LEN], text[16];

	snprintf(path, sizeof(path), SYSFS "/%s", space);
	file_get(text, sizeof(text), path, "id");
	return *text && !strtoul(text, NULL, 10);
}

/* The lockspace may go at any time. False: it is there, and was not told. */
static bool tell(const char *space, const char *file, int64_t number)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), SYSFS "/%s", space);
	return !dlm_has_space(space) || file_put_number(number, path, file) ||
	       !dlm_has_space(space);
}

bool dlm_stop(const char *space)
{
	return tell(space, "control", 0);
}

/* Members of a lockspace */

static void name_members(char *path, const char *space)
{
	snprintf(path, PATH_LEN, SPACES "/%s/nodes", space);
}

static void name_member(char *path, const char *space, uint32_t nodeid)
{
	snprintf(path, PATH_LEN, SPACES "/%s/nodes/%" PRIu32, space, nodeid);
}

/* Before Linux 6.13 the name of the folder alone says nothing to the DLM. */
static bool make_member(const char *path, uint32_t nodeid)
{
	return folder_make(path) && file_put_number(nodeid, path, "nodeid");
}

static const struct vcs_group_member *
find_member(const struct dlm_members *in, uint32_t nodeid)
{
	size_t i;

	for (i = 0; i < in->nr; i++)
		if (in->members[i].nodeid == nodeid)
			return &in->members[i];
	return NULL;
}

/*
 * Since Linux 6.18 the DLM has to see a folder go, and forgets that if it is stopped at once. So
 * this is done in each round that tells of the departure.
 */
static bool depart(const char *space, const struct dlm_members *now,
		   const struct vcs_group_member *m)
{
	char path[PATH_LEN];

	if (find_member(now, m->nodeid))
		return true;
	name_member(path, space, m->nodeid);
	/* Its node stays, so the DLM cannot know that it has left a journal. */
	if (make_member(path, m->nodeid) && m->withdrawn &&
	    !file_put("1", 1, "%s/release_recover", path))
		log_text(LOG_ERR, "%s: cannot replay for node %" PRIu32 ": unmount everywhere",
			 space, m->nodeid);
	return folder_drop(path);
}

/*
 * A member that stays must not be made anew: the DLM would drop its locks. One that has left and
 * come back since must be, but for this node itself.
 */
static bool set_member(const char *space, const struct dlm_members *before,
		       const struct vcs_group_member *m, bool local)
{
	const struct vcs_group_member *old = find_member(before, m->nodeid);
	char path[PATH_LEN];

	if (old && (old->joined_seq == m->joined_seq || local))
		return true;
	name_member(path, space, m->nodeid);
	return folder_drop(path) && make_member(path, m->nodeid);
}

static bool set_members(const char *space, const struct dlm_members *before,
			const struct vcs_group_change *change)
{
	const struct dlm_members now = { change->members, change->nr_members };
	const struct vcs_group_member *m;
	bool done = true;

	for (m = change->left; m < change->left + change->nr_left; m++)
		done &= depart(space, &now, m);
	for (m = change->failed; m < change->failed + change->nr_failed; m++)
		done &= depart(space, &now, m);
	for (m = before->members; m < before->members + before->nr; m++)
		done &= depart(space, &now, m);
	for (m = now.members; m < now.members + now.nr; m++)
		done &= set_member(space, before, m, m->nodeid == change->local);
	return done;
}

bool dlm_start(const char *space, const struct dlm_members *before,
	       const struct vcs_group_change *change)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), SPACES "/%s", space);
	return folder_make(path) && tell(space, "id", dlm_space_id(space)) &&
	       set_members(space, before, change) && tell(space, "control", 1);
}

enum dlm_progress dlm_progress(const char *space)
{
	char path[PATH_LEN], text[16];
	unsigned long status;

	snprintf(path, sizeof(path), SYSFS "/%s", space);
	file_get(text, sizeof(text), path, "recover_status");
	status = strtoul(text, NULL, 16);
	if (status & RS_DONE)
		return DLM_RECOVERED;
	return status ? DLM_RECOVERS : DLM_CALLS;
}

void dlm_answer(const char *space, int err)
{
	tell(space, "event_done", err);
}

void dlm_forget(const char *space)
{
	char path[PATH_LEN];

	name_members(path, space);
	folder_each(path, drop_below, path);
	snprintf(path, sizeof(path), SPACES "/%s", space);
	folder_drop(path);
}

bool dlm_has_members(const char *space)
{
	char path[PATH_LEN];

	name_members(path, space);
	return file_may_exist(path);
}

bool dlm_can_fail(const char *space, uint32_t nodeid)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path),
		 SPACES "/%s/nodes/%" PRIu32 "/release_recover", space, nodeid);
	return file_exists(path);
}

#define GFS2	"/sys/fs/gfs2/%s:%s"

bool dlm_is_gfs2(const char *cluster, const char *space)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), GFS2, cluster, space);
	return file_may_exist(path);
}

#define AGAIN_MS	10
/* The files of a filesystem that is being unmounted go a moment before their folder. */
#define QUIET_READS	100

/*
 * "": it is no GFS2. Other nodes rely on these files, so a read that fails is made again. If that
 * goes on, this program counts as one that stands still.
 */
static void get_gfs2(char *text, size_t size, const char *cluster, const char *space,
		     const char *file)
{
	char path[PATH_LEN];

	snprintf(path, sizeof(path), GFS2, cluster, space);
	file_get(text, size, path, file);
	for (unsigned int reads = 1; !*text && file_may_exist(path); reads++) {
		if (reads == QUIET_READS)
			log_text(LOG_ERR, "%s/%s: cannot be read; trying again", path, file);
		poll(NULL, 0, AGAIN_MS);
		file_get(text, size, path, file);
	}
}

/* '0' or '1'; 0: it is no GFS2. */
static char get_flag(const char *cluster, const char *space, const char *file)
{
	char text[16];

	get_gfs2(text, sizeof(text), cluster, space, file);
	return *text;
}

bool dlm_is_withdrawn(const char *cluster, const char *space)
{
	return get_flag(cluster, space, "withdraw") == '1';
}

void dlm_answer_withdrawal(const char *cluster, const char *space)
{
	file_put("1", 1, GFS2 "/lock_module/withdraw", cluster, space);
}

/* What GFS2 says of itself; -1: nothing of that kind. */
static int get_status(const char *cluster, const char *space, const char *name)
{
	const char *line;
	char text[4096];

	get_gfs2(text, sizeof(text), cluster, space, "status");
	line = strstr(text, name);
	return line ? (int)strtoul(line + strlen(name), NULL, 10) : -1;
}

bool dlm_is_ready(const char *cluster, const char *space)
{
	return get_status(cluster, space, "Journal Checked:") > 0;
}

bool dlm_is_freezing(const char *cluster, const char *space)
{
	return get_flag(cluster, space, "freeze") == '1';
}

bool dlm_is_freeze_initiator(const char *cluster, const char *space)
{
	int initiator = get_status(cluster, space, "FS Freeze Initiator:");

	/* Linux 6.1 shows the same flag under the name that later means "frozen by anyone". */
	return (initiator < 0 ? get_status(cluster, space, "FS Frozen:") : initiator) > 0;
}

bool dlm_disk_activity(dev_t device, struct disk_activity *activity)
{
	char path[PATH_LEN], text[256];

	snprintf(path, sizeof(path), "/sys/dev/block/%u:%u", major(device), minor(device));
	file_get(text, sizeof(text), path, "inflight");
	if (sscanf(text, "%u %u", &activity->reads_in_flight, &activity->writes_in_flight) != 2)
		return false;
	file_get(text, sizeof(text), path, "stat");
	return sscanf(text, "%" SCNu64 " %*s %*s %*s %" SCNu64,
		      &activity->reads_completed, &activity->writes_completed) == 2;
}

bool dlm_unblock(const char *cluster, const char *space)
{
	return file_put("0", 1, GFS2 "/lock_module/block", cluster, space);
}

void dlm_thaw(const char *cluster, const char *space)
{
	if (get_flag(cluster, space, "lock_module/block") == '0')
		dlm_unblock(cluster, space);
}

bool dlm_block(const char *cluster, const char *space)
{
	return file_put("1", 1, GFS2 "/lock_module/block", cluster, space) ||
	       !dlm_is_gfs2(cluster, space);
}

bool dlm_awaits_journals(const char *cluster, const char *space)
{
	return get_flag(cluster, space, "lock_module/block") == '1' &&
	       !get_status(cluster, space, "No Journal ID:");
}

bool dlm_seeks_journal(const char *cluster, const char *space)
{
	return dlm_awaits_journals(cluster, space) && !dlm_is_ready(cluster, space);
}

enum dlm_locks dlm_look_at_locks(const char *cluster, const char *space)
{
	char blocked = get_flag(cluster, space, "lock_module/block");
	char withdrawn = get_flag(cluster, space, "withdraw");

	if (blocked == '1')
		return withdrawn == '1' && dlm_unblock(cluster, space) ? DLM_FREE : DLM_BLOCKED;
	/* A mount blocks them a moment after the DLM has recovered; by then it has no journal. */
	if (get_status(cluster, space, "No Journal ID:") > 0)
		return DLM_BLOCKED;
	return dlm_is_ready(cluster, space) && withdrawn == '0' ? DLM_REPLAYED : DLM_FREE;
}

int dlm_journal(const char *cluster, const char *space)
{
	int none = get_status(cluster, space, "No Journal ID:");
	int spectator = get_status(cluster, space, "Spectator:");
	char text[16];

	if (none > 0 || spectator > 0)
		return DLM_JOURNAL_NONE;
	get_gfs2(text, sizeof(text), cluster, space, "lock_module/jid");
	return none || spectator || !isdigit(*text) ? DLM_JOURNAL_UNKNOWN : atoi(text);
}

bool dlm_replays(const char *cluster, const char *space)
{
	return get_status(cluster, space, "Remote Withdraw:") > 0;
}

dev_t dlm_device(const char *cluster, const char *space)
{
	unsigned int major, minor;
	char text[32];

	get_gfs2(text, sizeof(text), cluster, space, "id");
	return sscanf(text, "%u:%u", &major, &minor) == 2 ? makedev(major, minor) : 0;
}

bool dlm_replay(const char *cluster, const char *space, uint32_t journal)
{
	char folder[PATH_LEN];

	/* A spectator takes every number for that of the first journal. */
	if (!dlm_is_ready(cluster, space) || get_status(cluster, space, "Spectator:") > 0)
		return false;
	snprintf(folder, sizeof(folder), GFS2 "/lock_module", cluster, space);
	return file_put_number(journal, folder, "recover") || errno == EBUSY;
}
