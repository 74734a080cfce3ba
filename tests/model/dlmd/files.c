// SPDX-License-Identifier: GPL-2.0-only
/* The configfs and sysfs files of the DLM and GFS2, as vcs-dlmd uses them. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include "vcs-dlmd/sysfs.h"
#include "vcs-dlmd/fs_health.h"
#include "dlmd.h"

#define CONFIG	"/sys/kernel/config/dlm/cluster"
#define SYSFS	"/sys/kernel/dlm"
#define GFS2	"/sys/fs/gfs2/" CLUSTER

/* The object that a path names; at most one pointer is set. */
struct at {
	struct comm *comm;
	struct config_space *config;
	struct config_node *member;
	struct lockspace *ls;
	struct gfs2 *fs;
	char file[32];			/* "" for the directory itself */
};

static unsigned int number_of(const char *space)
{
	unsigned int i = 0;

	while (i < SPACES - 1 && strcmp(space_names[i], space))
		i++;
	return i;
}

static struct at look_up(const char *path)
{
	struct node *node = current_node();
	struct at at = { 0 };
	char space[64];
	uint32_t nodeid;

	if (sscanf(path, CONFIG "/comms/%" SCNu32 "/%31s", &nodeid, at.file) >= 1)
		at.comm = &node->dlm.comms[nodeid - 1];
	else if (sscanf(path, CONFIG "/spaces/%63[^/]/nodes/%" SCNu32 "/%31s", space,
			&nodeid, at.file) >= 2)
		at.member = &node->dlm.config[number_of(space)].nodes[nodeid - 1];
	else if (sscanf(path, CONFIG "/spaces/%63[^/]", space) == 1)
		at.config = &node->dlm.config[number_of(space)];
	else if (sscanf(path, SYSFS "/%63[^/]/%31s", space, at.file) >= 1)
		at.ls = &node->dlm.spaces[number_of(space)];
	else if (sscanf(path, GFS2 ":%63[^/]/%31s", space, at.file) >= 1)
		at.fs = &node->gfs2[number_of(space)];
	return at;
}

/* D2: the daemon cannot continue after such an error. */
static bool inject_fatal_error(uint32_t weight)
{
	bool fails = random_chance(weight * libvcs_failure_rate);

	process_current()->may_fail |= fails;
	return fails;
}

static bool write_comm(struct node *node, struct comm *comm, const char *file,
		       const char *text)
{
	if (!strcmp(file, "nodeid"))
		comm->nodeid = strtoul(text, NULL, 10);
	else if (!strcmp(file, "addr") && comm->nodeid)
		node->dlm.addresses[comm->nodeid - 1] = true;
	return comm->there;
}

static bool write_space(struct lockspace *ls, const char *file, const char *text)
{
	if (!ls->there || (!strcmp(file, "control") && inject_fatal_error(2)))
		return false;
	if (!strcmp(file, "id"))
		ls->id = strtoul(text, NULL, 10);
	else if (!strcmp(file, "event_done"))
		dlm_answer(ls, atoi(text));
	else if (*text == '0')
		dlm_stop(ls);
	else if (ls->node->gfs2[ls->number].unblocked)
		model_fail("node %u starts its DLM with GFS2 unblocked", ls->node->nodeid);
	else
		dlm_start(ls);
	return true;
}

static bool write_gfs2(struct gfs2 *fs, const char *file, const char *text)
{
	if (!strcmp(file, "lock_module/block") && *text == '1' && inject_fatal_error(20))
		return false;
	if (!strcmp(file, "lock_module/withdraw"))
		fs->acknowledged = true;
	else if (!strcmp(file, "lock_module/block"))
		gfs2_block(fs, *text != '0');
	else if (strtoul(text, NULL, 10) < JOURNALS)
		gfs2_replay(fs, atoi(text));
	else
		model_fail("node %u is told to replay journal %s", fs->node->nodeid, text);
	return true;
}

bool sysfs_write(const void *data, size_t len, const char *fmt, ...)
{
	struct node *node = current_node();
	char path[PATH_LEN], text[32] = "";
	struct at at;
	va_list args;

	va_start(args, fmt);
	vsnprintf(path, sizeof(path), fmt, args);
	va_end(args);
	if (len < sizeof(text))
		memcpy(text, data, len);
	task_delay();
	at = look_up(path);
	if (at.comm)
		return write_comm(node, at.comm, at.file, text);
	if (at.member) {
		at.member->nodeid = atoi(text);
		at.member->comm_seq = dlm_comm_seq(node, at.member->nodeid);
		return at.member->there;
	}
	if (at.ls)
		return write_space(at.ls, at.file, text);
	return !at.fs || write_gfs2(at.fs, at.file, text);
}

bool sysfs_write_str(const char *text, const char *path)
{
	return sysfs_write(text, strlen(text), "%s", path);
}

bool sysfs_write_int(int64_t number, const char *folder, const char *file)
{
	char text[24];

	return sysfs_write(text, snprintf(text, sizeof(text), "%" PRId64, number),
			   "%s/%s", folder, file);
}

static void read_gfs2(const struct gfs2 *fs, const char *file, char *text, size_t size)
{
	if (!strcmp(file, "withdraw"))
		snprintf(text, size, "%d\n", fs->state >= WITHDRAWS);
	else if (!strcmp(file, "status"))
		snprintf(text, size, "Journal Checked: %d\nSpectator: 0\nNo Journal ID: %d\n",
			 fs->checked, !fs->joined);
	else if (!strcmp(file, "freeze"))
		snprintf(text, size, "%d\n", fs->freezing && fs->state == MOUNTED);
	else if (!strcmp(file, "id"))
		snprintf(text, size, "8:%u\n", fs->number);
	else if (!strcmp(file, "lock_module/block"))
		snprintf(text, size, "%d\n", fs->blocked);
	else
		snprintf(text, size, "%d\n", fs->journal);
}

void sysfs_read(char *text, size_t size, const char *folder, const char *file)
{
	char path[PATH_LEN + 32];
	struct at at;

	snprintf(path, sizeof(path), "%s/%s", folder, file);
	*text = '\0';
	task_delay();
	at = look_up(path);
	if (at.ls && at.ls->there && !strcmp(at.file, "id"))
		snprintf(text, size, "%" PRIu32 "\n", at.ls->id);
	else if (at.ls && at.ls->there)
		snprintf(text, size, "%x\n", at.ls->status);
	else if (at.fs && at.fs->state != NOT_MOUNTED && !random_chance(10 * libvcs_failure_rate))
		read_gfs2(at.fs, at.file, text, size);
}

static bool exists(const char *path)
{
	struct at at = look_up(path);

	task_delay();
	if (at.ls)
		return at.ls->there;
	if (at.fs)
		return at.fs->state != NOT_MOUNTED;
	if (at.config)
		return at.config->there;
	return !at.member;	/* since Linux 6.18: its file release_recover */
}

/* The lookup may fail for lack of memory. */
bool sysfs_exists(const char *path)
{
	return exists(path) && !(look_up(path).fs && random_chance(libvcs_failure_rate));
}

bool sysfs_may_exist(const char *path)
{
	return exists(path);
}

bool sysfs_mkdir(const char *path)
{
	struct dlm *dlm = &current_node()->dlm;
	struct at at;

	task_delay();
	if (inject_fatal_error(1))
		return false;
	at = look_up(path);
	if (at.comm && !at.comm->there)
		*at.comm = (struct comm){ .there = true, .seq = ++dlm->last_seq };
	if (at.member && !at.member->there)
		*at.member = (struct config_node){ .there = true, .is_new = true };
	if (at.config)
		at.config->there = true;
	return true;
}

/* Otherwise the two DLMs would ignore each other from now on. */
static void check_forgets(const struct node *node, const struct node *other)
{
	uint32_t talk = node->dlm.talks[other - nodes];

	if (talk && other->machine->on && other->machine->member && node->machine->member &&
	    other->dlm.talks[node - nodes] == talk)
		model_fail("node %u forgets node %u, whose DLM keeps their sequence numbers",
			   node->nodeid, other->nodeid);
}

bool sysfs_rmdir(const char *path)
{
	struct at at;

	task_delay();
	at = look_up(path);
	if (at.comm) {
		struct dlm *dlm = &current_node()->dlm;

		check_forgets(current_node(), &nodes[at.comm - dlm->comms]);
		at.comm->there = false;
		dlm->talks[at.comm - dlm->comms] = 0;
	}
	if (at.member)
		at.member->there = false;
	if (at.config)
		at.config->there = false;
	return true;
}

bool sysfs_walk_dirs(const char *path, void (*fn)(const char *name, void *arg),
		     void *arg)
{
	struct dlm *dlm = &current_node()->dlm;
	struct at at = look_up(path);
	char name[16];
	unsigned int i;

	task_delay();
	for (i = 0; i < NODES; i++) {
		snprintf(name, sizeof(name), "%u", i + 1);
		if (at.config ? at.config->nodes[i].there :
				!strcmp(path, CONFIG "/comms") && dlm->comms[i].there)
			fn(name, arg);
	}
	for (i = 0; i < SPACES; i++)
		if (!strcmp(path, SYSFS) ? dlm->spaces[i].there :
		    !strcmp(path, CONFIG "/spaces") && dlm->config[i].there)
			fn(space_names[i], arg);
	return true;
}

/* The result is only displayed, so the model need not produce it. */
enum stall fs_health_sample(const char *cluster)
{
	return STALL_NONE;
}
