// SPDX-License-Identifier: GPL-2.0-only
/* The configfs and sysfs files of the DLM and GFS2, as vcs-dlmd uses them. */
#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "lib/fs_claim.h"
#include "lib/fs_location.h"
#include "lib/patch_level.h"
#include "vcs-dlmd/sysfs.h"
#include "vcs-dlmd/fs_health.h"
#include "vcs-dlmd/lock_deadlock.h"
#include "vcs-dlmd/heartbeat.h"
#include "vcs-dlmd/nodelist_check.h"
#include "dlmd.h"

#define CONFIG	"/sys/kernel/config/dlm/cluster"
#define SYSFS	"/sys/kernel/dlm"
#define GFS2	"/sys/fs/gfs2/" CLUSTER

#define DONE_DELAY	"recover_done_delay_ms"

/* The object that a path names; at most one pointer is set. */
struct target {
	struct comm *comm;
	struct config_space *config;
	struct config_node *member;
	struct lockspace *ls;
	struct gfs2 *fs;
	char file[32];			/* "" for the directory itself */
};

static unsigned int ls_index(const char *ls_name)
{
	unsigned int i = 0;

	while (i < LOCKSPACES - 1 && strcmp(ls_names[i], ls_name))
		i++;
	return i;
}

static struct target resolve_path(const char *path)
{
	struct node *node = current_node();
	struct target target = { 0 };
	char ls_name[64];
	uint32_t nodeid;

	if (sscanf(path, CONFIG "/comms/%" SCNu32 "/%31s", &nodeid, target.file) >= 1)
		target.comm = &node->dlm.comms[nodeid - 1];
	else if (sscanf(path, CONFIG "/spaces/%63[^/]/nodes/%" SCNu32 "/%31s", ls_name,
			&nodeid, target.file) >= 2)
		target.member = &node->dlm.config[ls_index(ls_name)].nodes[nodeid - 1];
	else if (sscanf(path, CONFIG "/spaces/%63[^/]", ls_name) == 1)
		target.config = &node->dlm.config[ls_index(ls_name)];
	else if (sscanf(path, SYSFS "/%63[^/]/%31s", ls_name, target.file) >= 1)
		target.ls = &node->dlm.lockspaces[ls_index(ls_name)];
	else if (sscanf(path, GFS2 ":%63[^/]/%31s", ls_name, target.file) >= 1)
		target.fs = &node->gfs2[ls_index(ls_name)];
	return target;
}

/*
 * Randomly returns true to inject an error that is fatal to vcs-dlmd (safety.rst, D2). The model
 * then tolerates the exit of the daemon.
 */
static bool maybe_inject_fatal_error(uint32_t weight)
{
	bool fails = random_chance(weight * libvcs_failure_rate);

	process_current()->may_fail |= fails;
	return fails;
}

static bool write_comm_attr(struct node *node, struct comm *comm, const char *file,
			    const char *text)
{
	if (!strcmp(file, "nodeid"))
		comm->nodeid = strtoul(text, NULL, 10);
	else if (!strcmp(file, "addr") && comm->nodeid)
		node->dlm.addresses[comm->nodeid - 1] = true;
	return comm->exists;
}

static bool write_lockspace_attr(struct lockspace *ls, const char *file, const char *text)
{
	if (!ls->exists || (!strcmp(file, "control") && maybe_inject_fatal_error(2)))
		return false;
	if (!strcmp(file, "id"))
		ls->id = strtoul(text, NULL, 10);
	else if (!strcmp(file, "event_done"))
		dlm_write_event_done(ls, atoi(text));
	else if (!strcmp(file, DONE_DELAY) && !ls->node->dlm.patched)
		model_fail("node %u writes %s, which its DLM lacks", ls->node->nodeid, file);
	else if (!strcmp(file, DONE_DELAY))
		ls->done_delay_ms = atoi(text);
	else if (*text == '0')
		dlm_stop(ls);
	else if (ls->node->gfs2[ls->number].unblocked)
		model_fail("node %u starts its DLM with GFS2 unblocked", ls->node->nodeid);
	else
		dlm_start(ls);
	return true;
}

static bool write_gfs2_attr(struct gfs2 *fs, const char *file, const char *text)
{
	if (!strcmp(file, "lock_module/block") && *text == '1' && maybe_inject_fatal_error(20))
		return false;
	if (strcmp(file, "lock_module/block"))
		model_fail("node %u writes to GFS2's attribute %s", fs->node->nodeid, file);
	gfs2_set_blocked(fs, *text != '0');
	return true;
}

bool sysfs_write(const void *data, size_t len, const char *fmt, ...)
{
	struct node *node = current_node();
	char path[PATH_LEN], text[32] = "";
	struct target target;
	va_list args;

	va_start(args, fmt);
	vsnprintf(path, sizeof(path), fmt, args);
	va_end(args);
	if (len < sizeof(text))
		memcpy(text, data, len);
	task_random_delay();
	target = resolve_path(path);
	if (target.comm)
		return write_comm_attr(node, target.comm, target.file, text);
	if (target.member) {
		target.member->nodeid = atoi(text);
		target.member->comm_seq = dlm_comm_seq(node, target.member->nodeid);
		return target.member->exists;
	}
	if (target.ls)
		return write_lockspace_attr(target.ls, target.file, text);
	return !target.fs || write_gfs2_attr(target.fs, target.file, text);
}

bool sysfs_write_str(const char *text, const char *path)
{
	return sysfs_write(text, strlen(text), "%s", path);
}

bool sysfs_write_int(int64_t number, const char *dir, const char *file)
{
	char text[24];

	return sysfs_write(text, snprintf(text, sizeof(text), "%" PRId64, number),
			   "%s/%s", dir, file);
}

static void read_gfs2_attr(const struct gfs2 *fs, const char *file, char *text, size_t size)
{
	if (!strcmp(file, "withdraw"))
		snprintf(text, size, "%d\n", fs->state >= WITHDRAWING);
	else if (!strcmp(file, "status"))
		snprintf(text, size,
			 "Journal Checked: %d\nJournal Live: %d\nSpectator: 0\nNo Journal ID: %d\nMounted RO: 0\nNo recovery: %d\n",
			 fs->checked, fs->state == MOUNTED, !fs->joined, fs->state == UNMOUNTING);
	else if (!strcmp(file, "freeze"))
		snprintf(text, size, "%d\n", fs->freezing && fs->state == MOUNTED);
	else if (!strcmp(file, "lock_module/proto_name"))
		snprintf(text, size, "lock_dlm\n");
	else if (!strcmp(file, "id"))
		snprintf(text, size, "8:%u\n", fs->number);
	else if (!strcmp(file, "lock_module/block"))
		snprintf(text, size, "%d\n", fs->blocked);
	else
		snprintf(text, size, "%d\n", fs->journal);
}

void sysfs_read(char *text, size_t size, const char *dir, const char *file)
{
	char path[PATH_LEN + 32];
	struct target target;

	snprintf(path, sizeof(path), "%s/%s", dir, file);
	*text = '\0';
	task_random_delay();
	target = resolve_path(path);
	if (target.ls && target.ls->exists && !strcmp(target.file, "id"))
		snprintf(text, size, "%" PRIu32 "\n", target.ls->id);
	else if (target.ls && target.ls->exists)
		snprintf(text, size, "%x\n", target.ls->status);
	else if (target.fs && target.fs->state != NOT_MOUNTED &&
		 !random_chance(10 * libvcs_failure_rate))
		read_gfs2_attr(target.fs, target.file, text, size);
}

static bool path_exists(const char *path)
{
	struct target target = resolve_path(path);

	task_random_delay();
	if (target.ls)
		return target.ls->exists &&
		       (target.ls->node->dlm.patched || strcmp(target.file, DONE_DELAY));
	if (target.fs)
		return target.fs->state != NOT_MOUNTED;
	if (target.config)
		return target.config->exists;
	return true;
}

/* The lookup of a GFS2 path sometimes fails, as it can when memory is exhausted. */
bool sysfs_exists(const char *path)
{
	return path_exists(path) && !(resolve_path(path).fs && random_chance(libvcs_failure_rate));
}

bool sysfs_may_exist(const char *path)
{
	return path_exists(path);
}

bool configfs_mkdir(const char *path)
{
	struct dlm *dlm = &current_node()->dlm;
	struct target target;

	task_random_delay();
	if (maybe_inject_fatal_error(1))
		return false;
	target = resolve_path(path);
	if (target.comm && !target.comm->exists)
		*target.comm = (struct comm){ .exists = true, .seq = ++dlm->last_seq };
	if (target.member && !target.member->exists)
		*target.member = (struct config_node){ .exists = true, .is_new = true };
	if (target.config)
		target.config->exists = true;
	return true;
}

/*
 * Removing a comms/ entry resets the local DLM's message sequence numbers for that peer. If the
 * peer keeps its own numbers, the two DLMs ignore each other permanently. Fail the run if the
 * daemon removes the entry while the peer still has its numbers.
 */
static void check_comm_removal(const struct node *node, const struct node *other)
{
	uint32_t session = node->dlm.sessions[other - nodes];

	if (session && other->host->on && other->host->member && node->host->member &&
	    other->dlm.sessions[node - nodes] == session)
		model_fail("node %u reset its DLM sequence numbers, but peer %u did not",
			   node->nodeid, other->nodeid);
}

bool configfs_rmdir(const char *path)
{
	struct target target;

	task_random_delay();
	target = resolve_path(path);
	if (target.comm) {
		struct dlm *dlm = &current_node()->dlm;

		check_comm_removal(current_node(), &nodes[target.comm - dlm->comms]);
		target.comm->exists = false;
		dlm->sessions[target.comm - dlm->comms] = 0;
	}
	if (target.member)
		target.member->exists = false;
	if (target.config)
		target.config->exists = false;
	return true;
}

bool sysfs_walk_dirs(const char *path, void (*fn)(const char *name, void *arg), void *arg)
{
	struct dlm *dlm = &current_node()->dlm;
	struct target target = resolve_path(path);
	char name[16];
	unsigned int i;

	task_random_delay();
	for (i = 0; i < NODES; i++) {
		snprintf(name, sizeof(name), "%u", i + 1);
		if (target.config ? target.config->nodes[i].exists :
				!strcmp(path, CONFIG "/comms") && dlm->comms[i].exists)
			fn(name, arg);
	}
	for (i = 0; i < LOCKSPACES; i++)
		if (!strcmp(path, SYSFS) ? dlm->lockspaces[i].exists :
		    !strcmp(path, CONFIG "/spaces") && dlm->config[i].exists)
			fn(ls_names[i], arg);
	return true;
}

/* vcs-dlmd only displays the filesystems' health, so the model always reports no stall. */
enum stall fs_health_sample(const char *cluster)
{
	return STALL_NONE;
}

/* These replace lock_deadlock.c, because the model does not simulate deadlock detection. */
void lock_deadlock_init(void)
{
}

void lock_deadlock_reset(void)
{
}

void lock_deadlock_save_or_restore(struct handover *h)
{
}

bool lock_deadlock_was_logged(void)
{
	return false;
}

/* Admit the stock DLM too: a daemon that a package upgrade has reloaded must still manage it. */
bool loaded_module_has_fixes(const char *name)
{
	return true;
}

/*
 * These replace heartbeat.c. The disk heartbeats are read only when an administrator overrides
 * fencing or quorum, which never happens in the model.
 */
void heartbeat_add_disk(const char *ls_name)
{
}

void heartbeat_remove_disk(const char *ls_name)
{
}

void heartbeat_update(const char *cluster)
{
}

/* These replace fs_claim.c and fs_location.c. The model has only mounts, and no copied disks. */
uint32_t fs_claim_find_holder(const char *cluster, const char *name)
{
	return 0;
}

const char *fs_location_check(dev_t device)
{
	return NULL;
}

const char *fs_location_add(dev_t device)
{
	return NULL;
}

/* Replaces nodelist_check.c, because the model's provider has no nodelist. */
int nodelist_verify_and_save(const char *cluster, const char *ls_name)
{
	return 0;
}
