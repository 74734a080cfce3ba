// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl lock list: show contended filesystem locks, with their holders and waiters. */
#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <time.h>
#include <unistd.h>
#include "lib/cluster/dlm_group.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "vcsctl/node_name.h"
#include "status.h"

/*
 * Each contended lock is a JSON object. Unknown fields are omitted.
 *
 *   filesystem, lock         filesystem name and lock type
 *   resource                 DLM resource name
 *   inode, path, start, end  the file and byte range, if any
 *   seconds                  longest wait so far
 *   waiters, holders         arrays of {"nodeid", "name", "pid", "command"}
 *   master, master_name      the DLM master node, which tracks all holders
 */

struct locks {
	struct vcsctl *ctl;
	const char *cluster;
	json_t *lockspaces;	/* the listeners that are DLM lockspaces */
	int64_t local;		/* local node ID */
	json_t *all;
};

static void lock_update_longest_wait(json_t *lock, int64_t seconds)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	seconds = now.tv_sec - seconds;
	if (seconds > vcs_json_int(lock, "seconds"))
		json_object_set_new(lock, "seconds", json_integer(seconds));
}

static const char *lockspace_name(const json_t *lockspace)
{
	return vcs_json_str(lockspace, "listener") + strlen(DLM_GROUP_PREFIX);
}

/*
 * GFS2 locks (glocks), which include flock(), come from /sys/kernel/debug/gfs2/CLUSTER:NAME/glocks.
 * That file has a "G:" line for each glock, followed by an "H:" line for each holder or waiter. The
 * file is sampled twice, so that waits shorter than a second can be ignored.
 */

enum { GLOCK_INODE = 2, GLOCK_IOPEN = 5, GLOCK_FLOCK = 6 };

struct glock {
	unsigned int type;
	uint64_t number;
	unsigned int demote_s;	/* seconds since another node requested a demotion */
	json_t *waiters;
	json_t *holders;
};

/* Parse a line such as "G:  s:SH n:2/20807 f:lDIqob t:SH d:UN/52000 ...". */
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

/* Parse a line such as " H: s:SH f:aW e:0 p:4711 [ls] gfs2_permission+0x6d/0xe0 [gfs2]". */
static void glock_add_holder_or_waiter(const struct glock *glock, const char *line, int64_t local)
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

static void glock_add_if_contended(const struct glock *glock, const char *lockspace, json_t *all)
{
	char resource[40];
	json_t *lock;

	/* Skip uncontended glocks. Also skip iopen glocks, because waits for them are brief. */
	if (glock->type == GLOCK_IOPEN || (!json_array_size(glock->waiters) && !glock->demote_s))
		return;
	/* A demote request means that a remote node is waiting, so add a placeholder waiter. */
	if (glock->demote_s)
		json_array_insert_new(glock->waiters, 0, json_object());
	/* Build the glock's DLM resource name, for matching against the DLM's debugfs file. */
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

static json_t *glocks_read_contended(const struct locks *locks)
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
		/* Skip lockspaces that are not GFS2, such as those of LVM and OCFS2. */
		if (!file)
			continue;
		while (fgets(line, sizeof(line), file)) {
			if (*line == 'G') {
				glock_add_if_contended(&glock, lockspace_name(lockspace), all);
				glock_parse(&glock, line);
			} else if (!strncmp(line, " H:", 3) && glock.type != GLOCK_IOPEN) {
				glock_add_holder_or_waiter(&glock, line, locks->local);
			}
		}
		glock_add_if_contended(&glock, lockspace_name(lockspace), all);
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

/* Returns true if a waiter of @lock was already waiting in the earlier sample @before. */
static bool lock_has_waiter_from_earlier_sample(const json_t *before, const json_t *lock)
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

static void locks_collect_glocks(struct locks *locks)
{
	json_t *before = glocks_read_contended(locks);
	size_t i;

	if (json_array_size(before))
		sleep(1);
	locks->all = glocks_read_contended(locks);
	for (i = json_array_size(locks->all); i--; )
		if (!lock_has_waiter_from_earlier_sample(before, json_array_get(locks->all, i)))
			json_array_remove(locks->all, i);
	json_decref(before);
}

/*
 * Remote holders and waiters come from /sys/kernel/debug/dlm/NAME_all. That file has an "rsb" line
 * for each resource, followed by an "lkb" line for each lock, granted locks first. The master of a
 * resource knows the locks of all nodes; other nodes know only their own.
 */

enum { DLM_STATUS_GRANTED = 2 };	/* any other lock status means waiting */

/* Find the contended lock for a line like "rsb 00000000a4c87603 0 0 0 0 0 0 24 str RESOURCE". */
static json_t *find_lock_for_rsb(const struct locks *locks, const char *lockspace, char *line)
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

/* Fill in the node ID of the remote waiter, which GFS2 does not know. */
static void lock_set_remote_waiter(json_t *lock, int nodeid)
{
	json_t *process;
	size_t i;

	json_array_foreach(json_object_get(lock, "waiters"), i, process)
		if (!json_object_size(process))
			json_object_set_new(process, "nodeid", json_integer(nodeid));
}

/*
 * Parse a line such as "lkb 54 3 1d 153 0 0 10000 2 3 -1 0 0 0 0 28793740853 0". A lock in mode 0
 * (NL) conflicts with nothing, so it is not a holder.
 */
static void dlm_parse_lkb(json_t *lock, const char *line, bool is_master)
{
	int nodeid, status, mode;
	uint64_t since_ns;

	if (sscanf(line, "lkb %*s %d %*s %*s %*s %*s %*s %d %d %*s %*s %*s %*s %*s %" SCNu64,
		   &nodeid, &status, &mode, &since_ns) != 4)
		return;
	/* @since_ns is 0 until the DLM has found the lock's master node. */
	if (status != DLM_STATUS_GRANTED && since_ns)
		lock_update_longest_wait(lock, since_ns / 1000000000);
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
			lock = find_lock_for_rsb(locks, lockspace, line);
			if (sscanf(line, "rsb %*s %d", &master) != 1)
				lock = NULL;
			if (lock && master > 0)
				json_object_set_new(lock, "master", json_integer(master));
		} else if (lock) {
			dlm_parse_lkb(lock, line, !master);
		}
	}
}

static void locks_annotate_from_dlm(const struct locks *locks)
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

/* Reading /proc/fs/vcs_dlm/NAME.waiters asks all nodes for their waiting POSIX lock requests. */

static json_t *process_to_json(int nodeid, int pid)
{
	return json_pack("{s:i, s:i}", "nodeid", nodeid, "pid", pid);
}

/* Append @lock to @all unless it equals the last entry. Consumes @lock; returns the last entry. */
static json_t *posix_lock_append_unique(json_t *all, json_t *lock)
{
	static const char *const keys[] = {
		"filesystem", "inode", "start", "end", "holders", NULL
	};
	json_t *last = json_array_get(all, json_array_size(all) - 1);
	const char *const *key;

	for (key = keys; *key; key++)
		if (!json_equal(json_object_get(last, *key), json_object_get(lock, *key)))
			break;
	if (*key)
		json_array_append(all, lock);
	json_decref(lock);
	return *key ? lock : last;
}

static void posix_parse_line(json_t *all, const char *lockspace, const char *line)
{
	int nodeid, pid, holder, holder_pid;
	uint64_t inode, start, end, since;
	json_t *lock;

	if (sscanf(line, "%" SCNu64 " %" SCNu64 " %" SCNu64 " %d %d %" SCNu64 " %d %d",
		   &inode, &start, &end, &nodeid, &pid, &since, &holder, &holder_pid) != 8) {
		if (strstr(line, " silent"))
			fprintf(stderr,
				"vcsctl: %s: node %d does not answer, so its waits for POSIX locks are not listed; see \"vcsctl status\"\n",
				lockspace, atoi(line));
		return;
	}
	lock = posix_lock_append_unique(all,
					json_pack("{s:s, s:s, s:I, s:I, s:I, s:[], s:[o]}",
						  "filesystem", lockspace, "lock", "posix", "inode",
						  inode, "start", start, "end", end, "waiters",
						  "holders", process_to_json(holder, holder_pid)));
	json_array_append_new(json_object_get(lock, "waiters"), process_to_json(nodeid, pid));
	if (since)
		lock_update_longest_wait(lock, since);
}

static void locks_collect_posix(const struct locks *locks)
{
	char path[128], line[256];
	json_t *lockspace;
	size_t i;

	json_array_foreach(locks->lockspaces, i, lockspace) {
		snprintf(path, sizeof(path), "/proc/fs/vcs_dlm/%s.waiters",
			 lockspace_name(lockspace));
		FILE *file = fopen(path, "re");

		/* The file exists only once this node has joined the lockspace. */
		if (!file && errno == ENOENT)
			continue;
		if (!file)
			exit(vcsctl_fail(errno == EACCES ? VCSCTL_DENIED : VCSCTL_ERROR,
					 "%s: %s", path, strerror(errno)));
		while (fgets(line, sizeof(line), file))
			posix_parse_line(locks->all, lockspace_name(lockspace), line);
		fclose(file);
	}
}

/*
 * Command names and file paths are read from /proc. The processes may be hung, so do not access
 * their files or memory. Reading /proc/PID/cmdline, for example, would hang too.
 */

static bool fdinfo_has_inode(const char *path, uint64_t inode)
{
	char number[128];

	file_read_value(number, sizeof(number), path, "ino:\t");
	return strtoull(number, NULL, 10) == inode;
}

/*
 * Store @pid in the first local entry of @processes that has no PID. The entries for flock() locks
 * need this, because GFS2 does not record their PIDs.
 */
static void flock_assign_pid(const json_t *processes, int64_t local, int pid)
{
	json_t *process;
	size_t i;

	json_array_foreach(processes, i, process)
		if (vcs_json_int(process, "nodeid") == local && !json_object_get(process, "pid")) {
			json_object_set_new(process, "pid", json_integer(pid));
			return;
		}
}

/* Find the holders' PIDs in /proc/locks: "2: FLOCK  ADVISORY  WRITE 164 fe:00:7003 0 EOF". */
static void flock_add_holder_pids(const json_t *lock, const struct locks *locks)
{
	char line[256], device[64];
	FILE *file;
	dev_t dev;
	int pid;

	snprintf(line, sizeof(line), "/sys/fs/gfs2/%s:%s/id", locks->cluster,
		 vcs_json_str(lock, "filesystem"));
	if (!file_read_devno(&dev, line))
		return;
	snprintf(device, sizeof(device), " %02x:%02x:%" PRId64 " ", major(dev), minor(dev),
		 vcs_json_int(lock, "inode"));
	file = fopen("/proc/locks", "re");
	while (file && fgets(line, sizeof(line), file))
		if (strstr(line, device) && sscanf(line, "%*s FLOCK %*s %*s %d", &pid) == 1)
			flock_assign_pid(json_object_get(lock, "holders"), locks->local, pid);
	if (file)
		fclose(file);
}

/* Find the tasks that are blocked in flock(), by reading /proc/PID/task/TID/syscall. */
static void flock_add_waiter_pids(const json_t *lock, const struct locks *locks)
{
	char text[128], path[64];
	int number, fd, pid;
	glob_t tasks;
	size_t i;

	if (glob("/proc/[0-9]*/task/[0-9]*/syscall", GLOB_NOSORT, NULL, &tasks))
		return;
	for (i = 0; i < tasks.gl_pathc; i++) {
		file_read_line(text, sizeof(text), "%s", tasks.gl_pathv[i]);
		if (sscanf(text, "%d 0x%x", &number, &fd) != 2 || number != SYS_flock)
			continue;
		pid = atoi(tasks.gl_pathv[i] + strlen("/proc/"));
		snprintf(path, sizeof(path), "/proc/%d/fdinfo/%d", pid, fd);
		if (fdinfo_has_inode(path, vcs_json_int(lock, "inode")))
			flock_assign_pid(json_object_get(lock, "waiters"), locks->local, pid);
	}
	globfree(&tasks);
}

static void lock_resolve_path(json_t *lock, int pid)
{
	char path[320], name[512];
	ssize_t len = -1;
	glob_t files;
	size_t i;

	snprintf(path, sizeof(path), "/proc/%d/fdinfo/*", pid);
	if (glob(path, GLOB_NOSORT, NULL, &files))
		return;
	for (i = 0; i < files.gl_pathc && len < 0; i++) {
		if (!fdinfo_has_inode(files.gl_pathv[i], vcs_json_int(lock, "inode")))
			continue;
		snprintf(path, sizeof(path), "/proc/%d/fd/%s", pid,
			 strrchr(files.gl_pathv[i], '/') + 1);
		len = readlink(path, name, sizeof(name) - 1);
	}
	globfree(&files);
	if (len < 0)
		return;
	name[len] = '\0';
	text_sanitize(name);
	json_object_set_new(lock, "path", json_string(name));
}

static void lock_add_process_details(json_t *lock, const char *which, int64_t local)
{
	char command[32];
	json_t *process;
	size_t i;
	int pid;

	json_array_foreach(json_object_get(lock, which), i, process) {
		pid = vcs_json_int(process, "pid");
		if (!pid || vcs_json_int(process, "nodeid") != local)
			continue;
		file_read_line(command, sizeof(command), "/proc/%d/comm", pid);
		text_sanitize(command);
		json_object_set_new(process, "command", json_string(command));
		if (json_object_get(lock, "inode") && !json_object_get(lock, "path"))
			lock_resolve_path(lock, pid);
	}
}

static void locks_add_pids_and_names(const struct locks *locks)
{
	json_t *lock;
	size_t i;

	json_array_foreach(locks->all, i, lock) {
		if (!strcmp(vcs_json_str(lock, "lock"), "flock")) {
			flock_add_holder_pids(lock, locks);
			flock_add_waiter_pids(lock, locks);
		}
		lock_add_process_details(lock, "holders", locks->local);
		lock_add_process_details(lock, "waiters", locks->local);
		add_node_name_to_json(locks->ctl, locks->cluster, lock, "master", "master_name");
		add_node_names_to_json(locks->ctl, locks->cluster, json_object_get(lock, "holders"),
				       "nodeid", "name");
		add_node_names_to_json(locks->ctl, locks->cluster, json_object_get(lock, "waiters"),
				       "nodeid", "name");
	}
}

#define MAX_LISTED_PROCESSES	3

/* Format a process as "ls (4711)", "node3" or "node3 (991)". */
static int format_process(const json_t *process, int64_t local, char *text, size_t size)
{
	const char *command = vcs_json_str(process, "command");
	int64_t nodeid = vcs_json_int(process, "nodeid");
	int64_t pid = vcs_json_int(process, "pid");
	char name[48], number[24] = "";

	if (!nodeid)
		snprintf(name, sizeof(name), "another node");
	else if (nodeid != local && json_object_get(process, "name"))
		snprintf(name, sizeof(name), "%s", vcs_json_str(process, "name"));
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

/*
 * Format the holders of @lock. If no holder is known, show "this node's kernel" when the first
 * waiter is remote, and otherwise show the lock's DLM master node.
 */
static void format_holders(const json_t *lock, int64_t local, char *text, size_t size)
{
	const json_t *waiter = json_array_get(json_object_get(lock, "waiters"), 0);

	if (json_array_size(json_object_get(lock, "holders")))
		format_processes(json_object_get(lock, "holders"), local, text, size);
	else if (vcs_json_int(waiter, "nodeid") != local)
		snprintf(text, size, "this node's kernel");
	else if (json_object_get(lock, "master_name"))
		snprintf(text, size, "unknown (master: %s)", vcs_json_str(lock, "master_name"));
	else if (json_object_get(lock, "master"))
		snprintf(text, size, "unknown (master: node %" PRId64 ")",
			 vcs_json_int(lock, "master"));
	else
		snprintf(text, size, "-");
}

static void format_locked_file(const json_t *lock, char *text, size_t size)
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

static bool lock_is_held_remotely(const json_t *lock, int64_t local)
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
		format_locked_file(lock, file, sizeof(file));
		format_holders(lock, locks->local, holders, sizeof(holders));
		held_remotely |= lock_is_held_remotely(lock, locks->local);
		format_processes(json_object_get(lock, "waiters"), locks->local, waiters,
				 sizeof(waiters));
		age_text(vcs_json_int(lock, "seconds") * 1000, age, sizeof(age));
		table_add_row(table, (const char *[]) {
			vcs_json_str(lock, "filesystem"), vcs_json_str(lock, "lock"),
			file, holders, waiters,
			json_object_get(lock, "seconds") ? age : "-",
		});
	}
	table_print(table, stdout);
	table_free(table);
	if (held_remotely)
		puts("\nTo identify a remote holder, run \"vcsctl lock list\" on its node.");
}

static json_t *filter_lockspace_listeners(json_t *listeners)
{
	size_t i;

	for (i = json_array_size(listeners); i--; ) {
		const json_t *listener = json_array_get(listeners, i);

		/* At the user level, the group is a claim (fs_claim.h), which has no locks. */
		if (!dlm_group_lockspace_name(vcs_json_str(listener, "listener")) ||
		    !strcmp(vcs_json_str(listener, "level"), "user"))
			json_array_remove(listeners, i);
	}
	return listeners;
}

/*
 * Print the lockspaces that cannot grant locks because they are recovering. Returns true if there
 * are any.
 */
static bool print_recovering_lockspaces(const struct locks *locks)
{
	const json_t *lockspace;
	bool found = false;
	const char *cause;
	char age[32], text[STALL_TEXT_MAX];
	size_t i;

	json_array_foreach(locks->lockspaces, i, lockspace) {
		cause = vcs_json_str(lockspace, "waiting_for");
		if (!*cause)
			continue;
		age_text(vcs_json_int(lockspace, "since_ms"), age, sizeof(age));
		printf("Locking in %s has been blocked for %s: waiting for %s. ",
		       lockspace_name(lockspace), age,
		       format_stall_cause(locks->ctl, locks->cluster, cause, text));
		puts("See \"vcsctl status\".");
		found = true;
	}
	return found;
}

static int lock_list_main(struct vcsctl *ctl, int argc, char **argv)
{
	struct locks locks = { .ctl = ctl };
	struct vcs_error e;
	json_t *cluster;

	vcsctl_getopt(ctl, argc, argv, "", NULL);
	locks.cluster = vcsctl_cluster_arg(ctl, argc, argv, 0);
	cluster = vcsctl_get_cluster(ctl, locks.cluster, &e);
	if (!cluster)
		return vcsctl_fail_error(&e);
	locks.local = vcs_json_int(cluster, "local_node");
	json_decref(cluster);
	locks.lockspaces = filter_lockspace_listeners(vcsctl_dump(ctl, VCS_CMD_GET_LISTENER,
								  locks.cluster));
	if (!ctl->json && print_recovering_lockspaces(&locks))
		return VCSCTL_OK;
	locks_collect_glocks(&locks);
	locks_annotate_from_dlm(&locks);
	locks_collect_posix(&locks);
	locks_add_pids_and_names(&locks);
	if (ctl->json)
		vcsctl_print_json(locks.all);
	else if (json_array_size(locks.all))
		locks_print(&locks);
	else
		puts("No process is waiting for a lock. If a process hangs, check the disk I/O.");
	json_decref(locks.lockspaces);
	json_decref(locks.all);
	return VCSCTL_OK;
}

const struct vcsctl_cmd cmd_lock_list = {
	.name = "lock list",
	.args = "[CLUSTER]",
	.summary = "show contended filesystem locks and their holders",
	.run = lock_list_main,
};
