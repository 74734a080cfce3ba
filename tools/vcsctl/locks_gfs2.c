// SPDX-License-Identifier: GPL-2.0-only
/*
 * GFS2 locks (glocks), which include flock(), come from /sys/kernel/debug/gfs2/CLUSTER:NAME/glocks.
 * It has a "G:" line for each glock, followed by an "H:" line for each holder or waiter. The file
 * is read twice, to ignore waits that end within a second.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "locks.h"

enum { GLOCK_INODE = 2, GLOCK_IOPEN = 5, GLOCK_FLOCK = 6 };

struct glock {
	unsigned int type;
	uint64_t number;
	unsigned int demote_s;	/* age of another node's demote request */
	json_t *waiters;
	json_t *holders;
};

/* "G:  s:SH n:2/20807 f:lDIqob t:SH d:UN/52000 ..." */
static void glock_parse(struct glock *glock, const char *line)
{
	uint64_t demote_us = 0;

	json_array_clear(glock->waiters);
	json_array_clear(glock->holders);
	if (sscanf(line, "G: s:%*s n:%u/%" SCNx64 " f:%*[^t]t:%*s d:%*[^/]/%" SCNu64,
		   &glock->type, &glock->number, &demote_us) != 3)
		glock->type = 0;
	glock->demote_s = demote_us / 1000000;
}

/* " H: s:SH f:aW e:0 p:4711 [ls] gfs2_permission+0x6d/0xe0 [gfs2]" */
static void glock_add_process(const struct glock *glock, const char *line, int64_t local)
{
	json_t *process;
	char flags[32];
	int pid;

	if (sscanf(line, " H: s:%*s f:%31s e:%*s p:%d", flags, &pid) != 2)
		return;
	process = json_pack("{s:I}", "nodeid", (json_int_t)local);
	if (pid)
		json_object_set_new(process, "pid", json_integer(pid));
	json_array_append_new(strchr(flags, 'W') ? glock->waiters : glock->holders, process);
}

static void glock_finish(const struct glock *glock, const char *lockspace, json_t *all)
{
	char resource[40];
	json_t *lock;

	/* Every open file has an iopen glock, and waits for those are brief. */
	if (glock->type == GLOCK_IOPEN || (!json_array_size(glock->waiters) && !glock->demote_s))
		return;
	/* The remote node is first in line, because the demotion has already started. */
	if (glock->demote_s)
		json_array_insert_new(glock->waiters, 0, json_object());
	/* Format the name as the DLM does. */
	snprintf(resource, sizeof(resource), "%8x%16" PRIx64, glock->type, glock->number);
	lock = json_pack("{s:s, s:s, s:s, s:o, s:o}", "filesystem", lockspace, "lock",
			 glock->type == GLOCK_INODE ? "inode" :
			 glock->type == GLOCK_FLOCK ? "flock" : "filesystem",
			 "resource", resource, "waiters", json_deep_copy(glock->waiters),
			 "holders", json_deep_copy(glock->holders));
	if (glock->type == GLOCK_INODE || glock->type == GLOCK_FLOCK)
		json_object_set_new(lock, "inode", json_integer(glock->number));
	if (glock->demote_s)
		json_object_set_new(lock, "seconds", json_integer(glock->demote_s));
	json_array_append_new(all, lock);
}

static json_t *glocks_read(const struct locks *locks)
{
	struct glock glock = { .waiters = json_array(), .holders = json_array() };
	json_t *all = json_array(), *lockspace;
	char line[512];
	FILE *file;
	size_t i;

	json_array_foreach(locks->lockspaces, i, lockspace) {
		snprintf(line, sizeof(line), "/sys/kernel/debug/gfs2/%s:%s/glocks",
			 locks->cluster, lockspace_name(lockspace));
		file = fopen(line, "re");
		/* LVM and OCFS2 also have lockspaces. */
		if (!file)
			continue;
		while (fgets(line, sizeof(line), file)) {
			if (*line == 'G') {
				glock_finish(&glock, lockspace_name(lockspace), all);
				glock_parse(&glock, line);
			} else if (!strncmp(line, " H:", 3) && glock.type != GLOCK_IOPEN) {
				glock_add_process(&glock, line, locks->local);
			}
		}
		glock_finish(&glock, lockspace_name(lockspace), all);
		glock_parse(&glock, "");
		fclose(file);
	}
	json_decref(glock.waiters);
	json_decref(glock.holders);
	return all;
}

static bool lock_field_equal(const json_t *lock, const json_t *other, const char *key)
{
	return json_equal(json_object_get(lock, key), json_object_get(other, key));
}

/* Whether any waiter of @lock was already waiting for it in @before. */
static bool lock_has_same_waiter(const json_t *before, const json_t *lock)
{
	const json_t *other, *process, *earlier;
	size_t i, k, l;

	json_array_foreach(before, i, other) {
		if (!lock_field_equal(lock, other, "resource") ||
		    !lock_field_equal(lock, other, "filesystem"))
			continue;
		json_array_foreach(json_object_get(lock, "waiters"), k, process)
			json_array_foreach(json_object_get(other, "waiters"), l, earlier)
				if (json_equal(process, earlier))
					return true;
	}
	return false;
}

void locks_collect_glocks(struct locks *locks)
{
	json_t *before = glocks_read(locks);
	size_t i;

	if (json_array_size(before))
		sleep(1);
	locks->all = glocks_read(locks);
	for (i = json_array_size(locks->all); i--; )
		if (!lock_has_same_waiter(before, json_array_get(locks->all, i)))
			json_array_remove(locks->all, i);
	json_decref(before);
}
