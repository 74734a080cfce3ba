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

enum { INODE = 2, IOPEN = 5, FLOCK = 6 };

struct glock {
	unsigned int type;
	uint64_t number;
	unsigned int wanted_s;	/* age of another node's demote request */
	json_t *waits;
	json_t *holds;
};

/* "G:  s:SH n:2/20807 f:lDIqob t:SH d:UN/52000 ..." */
static void begin(struct glock *glock, const char *line)
{
	uint64_t wanted_us = 0;

	json_array_clear(glock->waits);
	json_array_clear(glock->holds);
	if (sscanf(line, "G: s:%*s n:%u/%" SCNx64 " f:%*[^t]t:%*s d:%*[^/]/%" SCNu64,
		   &glock->type, &glock->number, &wanted_us) != 3)
		glock->type = 0;
	glock->wanted_s = wanted_us / 1000000;
}

/* " H: s:SH f:aW e:0 p:4711 [ls] gfs2_permission+0x6d/0xe0 [gfs2]" */
static void add_process(const struct glock *glock, const char *line, int64_t local)
{
	json_t *process;
	char flags[32];
	int pid;

	if (sscanf(line, " H: s:%*s f:%31s e:%*s p:%d", flags, &pid) != 2)
		return;
	process = json_pack("{s:I}", "nodeid", (json_int_t)local);
	if (pid)
		json_object_set_new(process, "pid", json_integer(pid));
	json_array_append_new(strchr(flags, 'W') ? glock->waits : glock->holds, process);
}

static void end(const struct glock *glock, const char *space, json_t *all)
{
	char resource[40];
	json_t *lock;

	/* Every open file has an iopen glock, and waits for those are brief. */
	if (glock->type == IOPEN || (!json_array_size(glock->waits) && !glock->wanted_s))
		return;
	/* The remote node is first in line, because the demotion has already started. */
	if (glock->wanted_s)
		json_array_insert_new(glock->waits, 0, json_object());
	/* Format the name as the DLM does. */
	snprintf(resource, sizeof(resource), "%8x%16" PRIx64, glock->type, glock->number);
	lock = json_pack("{s:s, s:s, s:s, s:o, s:o}", "filesystem", space, "lock",
			 glock->type == INODE ? "inode" :
			 glock->type == FLOCK ? "flock" : "filesystem",
			 "resource", resource, "waiters", json_deep_copy(glock->waits),
			 "holders", json_deep_copy(glock->holds));
	if (glock->type == INODE || glock->type == FLOCK)
		json_object_set_new(lock, "inode", json_integer(glock->number));
	if (glock->wanted_s)
		json_object_set_new(lock, "seconds", json_integer(glock->wanted_s));
	json_array_append_new(all, lock);
}

static json_t *read_all(const struct locks *locks)
{
	struct glock glock = { .waits = json_array(), .holds = json_array() };
	json_t *all = json_array(), *space;
	char line[512];
	FILE *file;
	size_t i;

	json_array_foreach(locks->spaces, i, space) {
		snprintf(line, sizeof(line), "/sys/kernel/debug/gfs2/%s:%s/glocks",
			 locks->cluster, space_name(space));
		file = fopen(line, "re");
		/* LVM and OCFS2 also have lockspaces. */
		if (!file)
			continue;
		while (fgets(line, sizeof(line), file)) {
			if (*line == 'G') {
				end(&glock, space_name(space), all);
				begin(&glock, line);
			} else if (!strncmp(line, " H:", 3) && glock.type != IOPEN) {
				add_process(&glock, line, locks->local);
			}
		}
		end(&glock, space_name(space), all);
		begin(&glock, "");
		fclose(file);
	}
	json_decref(glock.waits);
	json_decref(glock.holds);
	return all;
}

static bool is_same(const json_t *lock, const json_t *other, const char *key)
{
	return json_equal(json_object_get(lock, key), json_object_get(other, key));
}

/* Whether any waiter of @lock was already waiting for it in @before. */
static bool was_waited_for(const json_t *before, const json_t *lock)
{
	const json_t *other, *process, *earlier;
	size_t i, k, l;

	json_array_foreach(before, i, other) {
		if (!is_same(lock, other, "resource") || !is_same(lock, other, "filesystem"))
			continue;
		json_array_foreach(json_object_get(lock, "waiters"), k, process)
			json_array_foreach(json_object_get(other, "waiters"), l, earlier)
				if (json_equal(process, earlier))
					return true;
	}
	return false;
}

void locks_of_gfs2(struct locks *locks)
{
	json_t *before = read_all(locks);
	size_t i;

	if (json_array_size(before))
		sleep(1);
	locks->all = read_all(locks);
	for (i = json_array_size(locks->all); i--; )
		if (!was_waited_for(before, json_array_get(locks->all, i)))
			json_array_remove(locks->all, i);
	json_decref(before);
}
