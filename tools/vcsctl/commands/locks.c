// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl lock list: show contended filesystem locks, with their holders and waiters. */
#include <inttypes.h>
#include "lib/cluster/dlm_group.h"
#include "lib/sys/table.h"
#include "vcsctl/model/locks.h"
#include "commands.h"

#define PROCESSES_MAX	3

static const char *const kind_names[] = {
	[LOCK_FILESYSTEM] = "filesystem", [LOCK_INODE] = "inode", [LOCK_FLOCK] = "flock",
	[LOCK_POSIX] = "posix",
};

static void set_if_known(json_t *object, const char *key, int64_t value)
{
	if (value)
		json_object_set_new(object, key, json_integer(value));
}

static json_t *processes_json(struct vcsctl *ctl, struct process_list processes)
{
	json_t *array = json_array();

	for_each(process, processes) {
		json_t *object = json_object();

		set_if_known(object, "nodeid", process->nodeid);
		set_if_known(object, "pid", process->pid);
		if (process->command)
			json_object_set_new(object, "command", json_string(process->command));
		node_name_to_json(ctl, ctl->cluster, object, "name", process->nodeid);
		json_array_append_new(array, object);
	}
	return array;
}

static json_t *lock_json(struct vcsctl *ctl, const struct lock *lock)
{
	json_t *object = json_pack("{s:s, s:s, s:s*, s:o, s:o, s:s*}",
				   "filesystem", lock->filesystem, "lock", kind_names[lock->kind],
				   "resource", *lock->resource ? lock->resource : NULL,
				   "waiters", processes_json(ctl, lock->waiters),
				   "holders", processes_json(ctl, lock->holders),
				   "path", lock->path);

	if (lock->kind != LOCK_FILESYSTEM)
		json_object_set_new(object, "inode", json_integer(lock->inode));
	if (lock->kind == LOCK_POSIX) {
		json_object_set_new(object, "start", json_integer(lock->start));
		json_object_set_new(object, "end", json_integer(lock->end));
	}
	set_if_known(object, "seconds", lock->seconds);
	set_if_known(object, "master", lock->master);
	node_name_to_json(ctl, ctl->cluster, object, "master_name", lock->master);
	return object;
}

/* "ls (4711), node3, node2 (991) and 2 more" */
static const char *describe_processes(struct vcsctl *ctl, struct process_list list, uint32_t local)
{
	struct strbuf text = {};

	for_each_in(process, list.at, list.nr > PROCESSES_MAX ? PROCESSES_MAX : list.nr) {
		strbuf_join(&text, ", ", "%s", !process->nodeid ? "another node" :
			    process->nodeid != local ?
			    node_label(ctl, ctl->cluster, process->nodeid) :
			    process->command && *process->command ? process->command : "this node");
		if (process->pid)
			strbuf_add(&text, " (%d)", process->pid);
	}
	if (list.nr > PROCESSES_MAX)
		strbuf_add(&text, " and %zu more", list.nr - PROCESSES_MAX);
	return text.text;
}

static const char *describe_file(const struct lock *lock)
{
	const char *file = lock->path ?: format("inode %" PRIu64, lock->inode);

	if (lock->kind == LOCK_POSIX && (lock->start || lock->end != INT64_MAX))
		return format("%s, bytes %" PRIu64 "-%" PRIu64, file, lock->start, lock->end);
	return lock->kind == LOCK_FILESYSTEM ? "-" : file;
}

static void print_locks(struct vcsctl *ctl, struct lock_list locks, uint32_t local)
{
	DEFINE_TABLE(table, "FILESYSTEM", "LOCK", "FILE", "HOLDERS", "WAITERS", ">TIME");
	bool has_remote_holder = false;

	for_each(lock, locks) {
		const char *holders = describe_processes(ctl, lock->holders, local);

		for_each(holder, lock->holders)
			has_remote_holder |= holder->nodeid != local;
		if (!holders && lock->waiters.at->nodeid != local) {
			holders = "this node's kernel";
		} else if (!holders && lock->master) {
			holders = format("unknown (master: %s)",
					 node_label(ctl, ctl->cluster, lock->master));
			has_remote_holder = true;
		}
		table_add(table, lock->filesystem, kind_names[lock->kind], describe_file(lock),
			  holders ?: "-", describe_processes(ctl, lock->waiters, local),
			  lock->seconds ? copy_string(format_age(lock->seconds * 1000).text) : "-");
	}
	table_print(table, stdout);
	if (has_remote_holder)
		puts("\nTo identify a remote holder, run \"vcsctl lock list\" on its node.");
}

static int lock_list_main(struct vcsctl *ctl)
{
	struct cluster_info cluster = query_cluster(ctl, ctl->cluster, NULL);
	autofree struct listener_list listeners = query_listeners(ctl, ctl->cluster, NULL);
	autofree const char **names = NULL;
	size_t nr = 0;
	json_auto_t *json = json_array();
	bool is_blocked = false;

	for_each(listener, listeners) {
		const char *name = dlm_group_lockspace_name(listener->name);

		/* At the user level, the group is a claim (fs_claim.h), which has no locks. */
		if (!name || listener->level == VCS_LEVEL_USER)
			continue;
		*array_add(names, nr) = name;
		is_blocked |= !!listener->wait.kind;
		if (listener->wait.kind)
			vcsctl_say(ctl,
				   "Locking in %s has been blocked for %s: waiting for %s. See \"vcsctl status\".\n",
				   name, format_age(listener->since_ms).text, listener->wait.label);
	}
	if (is_blocked && !ctl->json)
		return VCSCTL_OK;
	struct lock_list locks = locks_collect(&cluster, names, nr);

	for_each(lock, locks)
		json_array_append_new(json, lock_json(ctl, lock));
	if (ctl->json)
		vcsctl_print_json(json);
	else if (locks.nr)
		print_locks(ctl, locks, cluster.local_node);
	else
		puts("No process is waiting for a lock. If a process hangs, check the disk I/O.");
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_lock_list = {
	.name = "lock list",
	.args = "[CLUSTER]",
	.summary = "show contended filesystem locks and their holders",
	.cluster = CLUSTER_JOINED,
	.main = lock_list_main,
};
