// SPDX-License-Identifier: GPL-2.0-only
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include "locks.h"

#define NAMED	3

void lock_waits_since(json_t *lock, int64_t seconds)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	seconds = now.tv_sec - seconds;
	if (seconds > vcs_json_int(lock, "seconds"))
		json_object_set_new(lock, "seconds", json_integer(seconds));
}

/* "ls (4711)", "node 3", "node 3 (991)" */
static int process_text(const json_t *process, int64_t local, char *text, size_t size)
{
	const char *command = vcs_json_str(process, "command");
	int64_t nodeid = vcs_json_int(process, "nodeid");
	int64_t pid = vcs_json_int(process, "pid");
	char name[32], number[24] = "";

	if (!nodeid)
		snprintf(name, sizeof(name), "another node");
	else if (nodeid != local)
		snprintf(name, sizeof(name), "node %" PRId64, nodeid);
	else
		snprintf(name, sizeof(name), "%s", *command ? command : "this node");
	if (pid)
		snprintf(number, sizeof(number), " (%" PRId64 ")", pid);
	return snprintf(text, size, "%s%s", name, number);
}

static void processes_text(const json_t *processes, int64_t local, char *text, size_t size)
{
	const json_t *process;
	size_t i, used = 0;

	json_array_foreach(processes, i, process) {
		if (i == NAMED) {
			snprintf(text + used, size - used, " and %zu more",
				 json_array_size(processes) - i);
			return;
		}
		if (i)
			used += snprintf(text + used, size - used, ", ");
		used += process_text(process, local, text + used, size - used);
	}
}

/* If no process holds the lock, a node's kernel does while it writes back cached data. */
static void holders_text(const json_t *lock, int64_t local, char *text, size_t size)
{
	const json_t *waits = json_array_get(json_object_get(lock, "waiters"), 0);

	if (json_array_size(json_object_get(lock, "holders")))
		processes_text(json_object_get(lock, "holders"), local, text, size);
	else if (vcs_json_int(waits, "nodeid") != local)
		snprintf(text, size, "this node's kernel");
	else if (json_object_get(lock, "master"))
		snprintf(text, size, "see node %" PRId64, vcs_json_int(lock, "master"));
	else
		snprintf(text, size, "-");
}

static void file_text(const json_t *lock, char *text, size_t size)
{
	int64_t start = vcs_json_int(lock, "start"), end = vcs_json_int(lock, "end");
	const char *path = vcs_json_str(lock, "path");
	int used;

	if (*path)
		used = snprintf(text, size, "%s", path);
	else if (json_object_get(lock, "inode"))
		used = snprintf(text, size, "inode %" PRId64, vcs_json_int(lock, "inode"));
	else
		used = snprintf(text, size, "-");
	if (json_object_get(lock, "end") && (start || end != INT64_MAX))
		snprintf(text + used, size - used, ", bytes %" PRId64 "-%" PRId64, start, end);
}

static bool is_held_remotely(const json_t *lock, int64_t local)
{
	const json_t *holders = json_object_get(lock, "holders"), *holder;
	const json_t *waiter = json_array_get(json_object_get(lock, "waiters"), 0);
	size_t i;

	json_array_foreach(holders, i, holder)
		if (vcs_json_int(holder, "nodeid") != local)
			return true;
	return !json_array_size(holders) && vcs_json_int(waiter, "nodeid") == local &&
	       json_object_get(lock, "master");
}

static void print(const struct locks *locks)
{
	static const char *const titles[] = {
		"FILESYSTEM", "LOCK", "FILE", "HOLDERS", "WAITERS", ">TIME", NULL
	};
	struct table *table = table_new(titles);
	char file[600], holds[256], waits[256], age[32];
	bool elsewhere = false;
	const json_t *lock;
	size_t i;

	json_array_foreach(locks->all, i, lock) {
		file_text(lock, file, sizeof(file));
		holders_text(lock, locks->local, holds, sizeof(holds));
		elsewhere |= is_held_remotely(lock, locks->local);
		processes_text(json_object_get(lock, "waiters"), locks->local, waits,
			       sizeof(waits));
		age_text(vcs_json_int(lock, "seconds") * 1000, age, sizeof(age));
		table_row(table, (const char *[]) {
			vcs_json_str(lock, "filesystem"), vcs_json_str(lock, "lock"),
			file, holds, waits,
			json_object_get(lock, "seconds") ? age : "-",
		});
	}
	table_print(table, stdout);
	table_free(table);
	if (elsewhere)
		puts("\nTo identify a remote holder, run \"vcsctl locks\" on its node.");
}

static json_t *spaces_of(json_t *listeners)
{
	size_t i;

	for (i = json_array_size(listeners); i--; )
		if (strncmp(vcs_json_str(json_array_get(listeners, i), "listener"), "dlm:", 4))
			json_array_remove(listeners, i);
	return listeners;
}

const char *space_name(const json_t *space)
{
	return vcs_json_str(space, "listener") + strlen("dlm:");
}

/* A recovering lockspace grants no locks, so the current holders are irrelevant. */
static bool print_recovery(const json_t *spaces)
{
	const json_t *space;
	bool found = false;
	const char *waits;
	char age[32];
	size_t i;

	json_array_foreach(spaces, i, space) {
		waits = vcs_json_str(space, "waiting_for");
		if (!*waits)
			continue;
		age_text(vcs_json_int(space, "since_ms"), age, sizeof(age));
		printf("%s has granted no locks for %s: waiting for %s. ", space_name(space),
		       age, waits);
		puts("See \"vcsctl status\".");
		found = true;
	}
	return found;
}

static int run(struct vcsctl *ctl, int argc, char **argv)
{
	struct locks locks;
	struct vcs_error e;
	json_t *cluster;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	locks.cluster = vcsctl_cluster(ctl, argc, argv, 0);
	cluster = vcsctl_get_cluster(ctl, locks.cluster, &e);
	if (!cluster)
		return vcsctl_report(&e);
	locks.local = vcs_json_int(cluster, "local_node");
	json_decref(cluster);
	locks.spaces = spaces_of(vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, locks.cluster));
	if (!ctl->json && print_recovery(locks.spaces))
		return VCSCTL_OK;
	locks_of_gfs2(&locks);
	locks_ask_dlm(&locks);
	if (json_array_size(locks.spaces))
		locks_of_posix(&locks);
	locks_name(&locks);
	if (ctl->json)
		vcsctl_print_json(locks.all);
	else if (json_array_size(locks.all))
		print(&locks);
	else
		puts("No process is waiting for a lock. A hung process may be waiting for disk I/O.");
	json_decref(locks.spaces);
	json_decref(locks.all);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_locks = {
	.name = "locks",
	.args = "[CLUSTER]",
	.summary = "show contended filesystem locks and their holders",
	.run = run,
};
