// SPDX-License-Identifier: GPL-2.0-only
#include <inttypes.h>
#include <string.h>
#include <time.h>
#include "locks.h"

#define MAX_LISTED_PROCESSES	3

void lock_update_wait_time(json_t *lock, int64_t seconds)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	seconds = now.tv_sec - seconds;
	if (seconds > vcs_json_int(lock, "seconds"))
		json_object_set_new(lock, "seconds", json_integer(seconds));
}

/* "ls (4711)", "node 3", "node 3 (991)" */
static int format_process(const json_t *process, int64_t local, char *text, size_t size)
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

static void format_processes(const json_t *processes, int64_t local, char *text, size_t size)
{
	const json_t *process;
	size_t i, used = 0;

	json_array_foreach(processes, i, process) {
		if (i == MAX_LISTED_PROCESSES) {
			snprintf(text + used, size - used, " and %zu more",
				 json_array_size(processes) - i);
			return;
		}
		if (i)
			used += snprintf(text + used, size - used, ", ");
		used += format_process(process, local, text + used, size - used);
	}
}

/* If no process holds the lock, a node's kernel does while it writes back cached data. */
static void format_holders(const json_t *lock, int64_t local, char *text, size_t size)
{
	const json_t *waiter = json_array_get(json_object_get(lock, "waiters"), 0);

	if (json_array_size(json_object_get(lock, "holders")))
		format_processes(json_object_get(lock, "holders"), local, text, size);
	else if (vcs_json_int(waiter, "nodeid") != local)
		snprintf(text, size, "this node's kernel");
	else if (json_object_get(lock, "master"))
		snprintf(text, size, "see node %" PRId64, vcs_json_int(lock, "master"));
	else
		snprintf(text, size, "-");
}

static void format_file(const json_t *lock, char *text, size_t size)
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

static void locks_print(const struct locks *locks)
{
	static const char *const titles[] = {
		"FILESYSTEM", "LOCK", "FILE", "HOLDERS", "WAITERS", ">TIME", NULL
	};
	struct table *table = table_new(titles);
	char file[600], holders[256], waiters[256], age[32];
	bool held_remotely = false;
	const json_t *lock;
	size_t i;

	json_array_foreach(locks->all, i, lock) {
		format_file(lock, file, sizeof(file));
		format_holders(lock, locks->local, holders, sizeof(holders));
		held_remotely |= is_held_remotely(lock, locks->local);
		format_processes(json_object_get(lock, "waiters"), locks->local, waiters,
				 sizeof(waiters));
		age_text(vcs_json_int(lock, "seconds") * 1000, age, sizeof(age));
		table_row(table, (const char *[]) {
			vcs_json_str(lock, "filesystem"), vcs_json_str(lock, "lock"),
			file, holders, waiters,
			json_object_get(lock, "seconds") ? age : "-",
		});
	}
	table_print(table, stdout);
	table_free(table);
	if (held_remotely)
		puts("\nTo identify a remote holder, run \"vcsctl locks\" on its node.");
}

static json_t *filter_lockspaces(json_t *listeners)
{
	size_t i;

	for (i = json_array_size(listeners); i--; )
		if (strncmp(vcs_json_str(json_array_get(listeners, i), "listener"), "dlm:", 4))
			json_array_remove(listeners, i);
	return listeners;
}

const char *lockspace_name(const json_t *lockspace)
{
	return vcs_json_str(lockspace, "listener") + strlen("dlm:");
}

/* A recovering lockspace grants no locks, so the current holders are irrelevant. */
static bool print_recovery(const json_t *lockspaces)
{
	const json_t *lockspace;
	bool found = false;
	const char *cause;
	char age[32];
	size_t i;

	json_array_foreach(lockspaces, i, lockspace) {
		cause = vcs_json_str(lockspace, "waiting_for");
		if (!*cause)
			continue;
		age_text(vcs_json_int(lockspace, "since_ms"), age, sizeof(age));
		printf("%s has granted no locks for %s: waiting for %s. ",
		       lockspace_name(lockspace), age, cause);
		puts("See \"vcsctl status\".");
		found = true;
	}
	return found;
}

static int locks_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct locks locks;
	struct vcs_error e;
	json_t *cluster;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	locks.cluster = vcsctl_cluster_arg(ctl, argc, argv, 0);
	cluster = vcsctl_get_cluster(ctl, locks.cluster, &e);
	if (!cluster)
		return vcsctl_fail_error(&e);
	locks.local = vcs_json_int(cluster, "local_node");
	json_decref(cluster);
	locks.lockspaces = filter_lockspaces(vcsctl_dump(ctl, VCS_CMD_GET_LISTENER, locks.cluster));
	if (!ctl->json && print_recovery(locks.lockspaces))
		return VCSCTL_OK;
	locks_collect_glocks(&locks);
	locks_add_dlm_info(&locks);
	if (json_array_size(locks.lockspaces))
		locks_collect_posix(&locks);
	locks_resolve_names(&locks);
	if (ctl->json)
		vcsctl_print_json(locks.all);
	else if (json_array_size(locks.all))
		locks_print(&locks);
	else
		puts("No process is waiting for a lock. A hung process may be waiting for disk I/O.");
	json_decref(locks.lockspaces);
	json_decref(locks.all);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_locks = {
	.name = "locks",
	.args = "[CLUSTER]",
	.summary = "show contended filesystem locks and their holders",
	.run = locks_main,
};
