// SPDX-License-Identifier: GPL-2.0-only
/*
 * Remote holders and waiters come from /sys/kernel/debug/dlm/NAME_all. It has an "rsb" line for
 * each resource, followed by an "lkb" line for each lock, granted locks first. The master of a
 * resource knows the locks of all nodes; other nodes know only their own.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "locks.h"

enum { DLM_STATUS_GRANTED = 2 };	/* any other status is a wait */

/* "rsb 00000000a4c87603 0 0 0 0 0 0 24 str        2            182b" */
static json_t *dlm_find_lock(const struct locks *locks, const char *lockspace, char *line)
{
	const char *resource = strstr(line, " str ");
	json_t *lock;
	size_t i;

	*strchrnul(line, '\n') = '\0';
	json_array_foreach(locks->all, i, lock)
		if (resource && !strcmp(vcs_json_str(lock, "resource"), resource + 5) &&
		    !strcmp(vcs_json_str(lock, "filesystem"), lockspace))
			return lock;
	return NULL;
}

/* GFS2 knows that another node wants the lock, but not which node. */
static void lock_set_remote_waiter(json_t *lock, int nodeid)
{
	json_t *process;
	size_t i;

	json_array_foreach(json_object_get(lock, "waiters"), i, process)
		if (!json_object_size(process))
			json_object_set_new(process, "nodeid", json_integer(nodeid));
}

/* "lkb 54 3 1d 153 0 0 10000 2 3 -1 0 0 0 0 28793740853 0". Mode 0 (NL) conflicts with nothing. */
static void dlm_parse_lkb(json_t *lock, const char *line, bool is_master)
{
	int nodeid, status, mode;
	uint64_t since_ns;

	if (sscanf(line, "lkb %*s %d %*s %*s %*s %*s %*s %d %d %*s %*s %*s %*s %*s %" SCNu64,
		   &nodeid, &status, &mode, &since_ns) != 4)
		return;
	/* A lock has no timestamp until its master is known. */
	if (status != DLM_STATUS_GRANTED && since_ns)
		lock_update_wait_time(lock, since_ns / 1000000000);
	if (!is_master || !nodeid)
		return;
	if (status != DLM_STATUS_GRANTED)
		lock_set_remote_waiter(lock, nodeid);
	else if (mode > 0)
		json_array_append_new(json_object_get(lock, "holders"),
				      json_pack("{s:i}", "nodeid", nodeid));
}

static void dlm_parse_lockspace(const struct locks *locks, const char *lockspace, FILE *file)
{
	json_t *lock = NULL;
	char line[512];
	int master;

	while (fgets(line, sizeof(line), file)) {
		if (!strncmp(line, "rsb ", 4)) {
			lock = dlm_find_lock(locks, lockspace, line);
			if (sscanf(line, "rsb %*s %d", &master) != 1)
				lock = NULL;
			if (lock && master > 0)
				json_object_set_new(lock, "master", json_integer(master));
		} else if (lock) {
			dlm_parse_lkb(lock, line, !master);
		}
	}
}

void locks_add_dlm_info(const struct locks *locks)
{
	const char *name;
	char path[128];
	json_t *lockspace;
	FILE *file;
	size_t i;

	json_array_foreach(locks->lockspaces, i, lockspace) {
		name = lockspace_name(lockspace);
		snprintf(path, sizeof(path), "/sys/kernel/debug/dlm/%s_all", name);
		file = fopen(path, "re");
		/* Fail rather than wrongly report that there are no waiters. */
		if (!file)
			exit(vcsctl_fail(errno == EACCES ? VCSCTL_DENIED : VCSCTL_ERROR,
					 "%s: %s", path, strerror(errno)));
		if (json_array_size(locks->all))
			dlm_parse_lockspace(locks, name, file);
		fclose(file);
	}
}
