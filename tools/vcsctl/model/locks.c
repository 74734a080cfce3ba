// SPDX-License-Identifier: GPL-2.0-only
/*
 * Finds contended locks in debugfs and /proc. The processes may be hung, so this accesses neither
 * their files nor their memory: reading /proc/PID/cmdline, for example, would hang too.
 */
#include <inttypes.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include "lib/cluster/dlm_state.h"
#include "lib/sys/clock.h"
#include "lib/sys/file.h"
#include "lib/sys/text.h"
#include "locks.h"

enum { GLOCK_INODE = 2, GLOCK_IOPEN = 5, GLOCK_FLOCK = 6 };
enum { DLM_GRANTED = 2 };

/* Without a file that must exist, fail rather than report that there are no waiters. */
static FILE *open_table(const char *path, bool is_optional)
{
	FILE *file = fopen(path, "re");

	if (!file && !(is_optional && errno == ENOENT))
		exit(vcsctl_fail(errno == EACCES ? VCSCTL_DENIED : VCSCTL_ERROR, "%s: %m", path));
	return file;
}

static void note_wait(struct lock *lock, int64_t since_s)
{
	int64_t seconds = (int64_t)(now_ms() / 1000) - since_s;

	if (seconds > lock->seconds)
		lock->seconds = seconds;
}

/* Parse "G:  s:SH n:2/20807 f:lDIqob t:SH d:UN/52000 ...". Waits for iopen glocks are brief. */
static bool parse_glock(struct lock *lock, const char *line)
{
	uint64_t demote_us;
	unsigned int type;

	if (sscanf(line, "G: s:%*s n:%u/%" SCNx64 " f:%*[^t]t:%*s d:%*[^/]/%" SCNu64, &type,
		   &lock->inode, &demote_us) != 3 || type == GLOCK_IOPEN)
		return false;
	lock->kind = type == GLOCK_INODE ? LOCK_INODE : type == GLOCK_FLOCK ? LOCK_FLOCK :
									      LOCK_FILESYSTEM;
	snprintf(lock->resource, sizeof(lock->resource), "%8x%16" PRIx64, type, lock->inode);
	/* A demote request means that some other node is waiting. */
	lock->seconds = demote_us / 1000000;
	if (lock->seconds)
		list_add(lock->waiters);
	return true;
}

/* Keep @lock if it has waiters, and begin the next one. There can be millions. */
static void finish_glock(struct lock_list *locks, struct lock *lock)
{
	if (lock->waiters.nr)
		*list_add(*locks) = *lock;
	else
		free(lock->holders.at);
	*lock = (struct lock){ .filesystem = lock->filesystem };
}

/* Each "G:" line is followed by a line " H: s:SH f:aW e:0 p:4711 ..." for each local process. */
static void read_glocks(struct lock_list *locks, const struct cluster_info *cluster,
			const char *name)
{
	autofree char *path = format("/sys/kernel/debug/gfs2/%s:%s/glocks", cluster->name, name);
	/* The lockspaces of LVM and OCFS2 have no such file. */
	auto_release(fclose) FILE *file = fopen(path, "re");
	struct process process = { .nodeid = cluster->local_node };
	struct lock lock = { .filesystem = name };
	char line[512], flags[32];
	bool is_wanted = false;

	while (file && fgets(line, sizeof(line), file)) {
		if (*line == 'G') {
			finish_glock(locks, &lock);
			is_wanted = parse_glock(&lock, line);
		} else if (is_wanted &&
			   sscanf(line, " H: s:%*s f:%31s e:%*s p:%d", flags, &process.pid) == 2) {
			if (strchr(flags, 'W'))
				*list_add(lock.waiters) = process;
			else
				*list_add(lock.holders) = process;
		}
	}
	finish_glock(locks, &lock);
}

static struct lock *find_lock(struct lock_list locks, const char *filesystem, const char *resource)
{
	for_each(lock, locks)
		if (!strcmp(lock->resource, resource) && !strcmp(lock->filesystem, filesystem))
			return lock;
	return NULL;
}

static bool have_common_waiter(const struct lock *a, const struct lock *b)
{
	for_each(first, a->waiters)
		for_each(second, b->waiters)
			if (first->nodeid == second->nodeid && first->pid == second->pid)
				return true;
	return false;
}

/* Sample twice, to ignore waits that are shorter than a second. */
static struct lock_list sample_glocks(const struct cluster_info *cluster, const char **names,
				      size_t nr)
{
	autofree struct lock_list before = {}, after = {};
	struct lock_list locks = {};

	for_each_in(name, names, nr)
		read_glocks(&before, cluster, *name);
	if (!before.nr)
		return locks;
	sleep(1);
	for_each_in(name, names, nr)
		read_glocks(&after, cluster, *name);
	for_each(lock, after) {
		const struct lock *earlier = find_lock(before, lock->filesystem, lock->resource);

		if (earlier && have_common_waiter(lock, earlier))
			*list_add(locks) = *lock;
	}
	return locks;
}

/* Parse "lkb 54 3 1d 153 0 0 10000 2 3 -1 0 0 0 0 28793740853 0". */
static void parse_lkb(struct lock *lock, const char *line, bool is_master)
{
	int nodeid, status, mode;
	uint64_t since_ns;

	if (sscanf(line, "lkb %*s %d %*s %*s %*s %*s %*s %d %d %*s %*s %*s %*s %*s %" SCNu64,
		   &nodeid, &status, &mode, &since_ns) != 4)
		return;
	/* @since_ns is 0 until the DLM has found the master. */
	if (status != DLM_GRANTED && since_ns)
		note_wait(lock, since_ns / 1000000000);
	if (!is_master || !nodeid)
		return;
	/* GFS2 does not know the remote waiter. A lock in mode 0 conflicts with nothing. */
	if (status != DLM_GRANTED && !lock->waiters.at->nodeid)
		lock->waiters.at->nodeid = nodeid;
	else if (status == DLM_GRANTED && mode > 0)
		list_add(lock->holders)->nodeid = nodeid;
}

/*
 * Each "rsb 00000000a4c87603 MASTER 0 0 0 0 0 24 str RESOURCE" is followed by its "lkb" lines. The
 * master knows the locks of all nodes; the other nodes know only their own.
 */
static void read_dlm_locks(struct lock_list locks, const char *name)
{
	autofree char *path = format("/sys/kernel/debug/dlm/%s_all", name);
	auto_release(fclose) FILE *file = open_table(path, false);
	char line[512], resource[64];
	struct lock *lock = NULL;
	int master = 0;

	while (locks.nr && fgets(line, sizeof(line), file)) {
		if (strncmp(line, "rsb ", 4)) {
			if (lock)
				parse_lkb(lock, line, !master);
			continue;
		}
		const char *text = strstr(line, " str ");

		lock = NULL;
		if (text && sscanf(line, "rsb %*s %d", &master) == 1 &&
		    sscanf(text + strlen(" str "), "%63[^\n]", resource) == 1)
			lock = find_lock(locks, name, resource);
		if (lock && master > 0)
			lock->master = master;
	}
}

/* Reading this file asks all nodes for their waiting requests. It exists once this node joins. */
static void read_posix_locks(struct lock_list *locks, const char *name)
{
	autofree char *path = format(DLM_PROC "/%s.waiters", name);
	auto_release(fclose) FILE *file = open_table(path, true);
	struct process waiter = {}, holder = {};
	struct lock *lock = NULL;
	char line[256];

	while (file && fgets(line, sizeof(line), file)) {
		struct lock next = { .filesystem = name, .kind = LOCK_POSIX };
		uint64_t since;

		if (sscanf(line, "%" SCNu64 " %" SCNu64 " %" SCNu64 " %u %d %" SCNu64 " %u %d",
			   &next.inode, &next.start, &next.end, &waiter.nodeid, &waiter.pid, &since,
			   &holder.nodeid, &holder.pid) != 8) {
			if (strstr(line, " silent"))
				fprintf(stderr,
					"vcsctl: %s: node %d does not answer, so its waits for POSIX locks are not listed; see \"vcsctl status\"\n",
					name, atoi(line));
			continue;
		}
		if (!lock || lock->inode != next.inode || lock->start != next.start ||
		    lock->end != next.end || lock->holders.at->nodeid != holder.nodeid ||
		    lock->holders.at->pid != holder.pid) {
			*list_add(next.holders) = holder;
			lock = list_add(*locks);
			*lock = next;
		}
		*list_add(lock->waiters) = waiter;
		if (since)
			note_wait(lock, since);
	}
}

static bool fdinfo_has_inode(const char *path, uint64_t inode)
{
	char number[128];

	return file_read_value(number, sizeof(number), path, "ino:\t") &&
	       strtoull(number, NULL, 10) == inode;
}

static void assign_pid(struct process_list processes, uint32_t local, int pid)
{
	for_each(process, processes)
		if (process->nodeid == local && !process->pid) {
			process->pid = pid;
			return;
		}
}

/* GFS2 does not record the PIDs for flock(). */
static void find_flock_pids(struct lock *lock, const struct cluster_info *cluster)
{
	autofree char *id = format("/sys/fs/gfs2/%s:%s/id", cluster->name, lock->filesystem);
	auto_release(fclose) FILE *file = fopen("/proc/locks", "re");
	int pid, number, fd;
	char line[256];
	dev_t dev;

	if (file && file_read_devno(&dev, id)) {
		autofree char *inode = format(" %02x:%02x:%" PRIu64 " ", major(dev), minor(dev),
					      lock->inode);

		/* "2: FLOCK  ADVISORY  WRITE 164 fe:00:7003 0 EOF" */
		while (fgets(line, sizeof(line), file))
			if (strstr(line, inode) && sscanf(line, "%*s FLOCK %*s %*s %d", &pid) == 1)
				assign_pid(lock->holders, cluster->local_node, pid);
	}
	for_each_file(task, "/proc/[0-9]*/task/[0-9]*/syscall") {
		file_read_line(line, sizeof(line), "%s", task);
		if (sscanf(line, "%d 0x%x", &number, &fd) != 2 || number != SYS_flock)
			continue;
		pid = atoi(task + strlen("/proc/"));
		autofree char *fdinfo = format("/proc/%d/fdinfo/%d", pid, fd);

		if (fdinfo_has_inode(fdinfo, lock->inode))
			assign_pid(lock->waiters, cluster->local_node, pid);
	}
}

static const char *find_open_path(int pid, uint64_t inode)
{
	char name[512] = "";

	for_each_file(fdinfo, "/proc/%d/fdinfo/*", pid) {
		autofree char *link = format("/proc/%d/fd%s", pid, strrchr(fdinfo, '/'));

		if (fdinfo_has_inode(fdinfo, inode) && readlink(link, name, sizeof(name) - 1) > 0) {
			text_sanitize(name);
			return copy_string(name);
		}
	}
	return NULL;
}

static void describe_processes(struct lock *lock, struct process_list processes, uint32_t local)
{
	char command[32];

	for_each(process, processes) {
		if (!process->pid || process->nodeid != local)
			continue;
		file_read_line(command, sizeof(command), "/proc/%d/comm", process->pid);
		text_sanitize(command);
		process->command = copy_string(command);
		if (lock->kind != LOCK_FILESYSTEM && !lock->path)
			lock->path = find_open_path(process->pid, lock->inode);
	}
}

struct lock_list locks_collect(const struct cluster_info *cluster, const char **lockspaces,
			       size_t nr)
{
	struct lock_list locks = sample_glocks(cluster, lockspaces, nr);

	for_each_in(name, lockspaces, nr)
		read_dlm_locks(locks, *name);
	for_each_in(name, lockspaces, nr)
		read_posix_locks(&locks, *name);
	for_each(lock, locks) {
		if (lock->kind == LOCK_FLOCK)
			find_flock_pids(lock, cluster);
		describe_processes(lock, lock->holders, cluster->local_node);
		describe_processes(lock, lock->waiters, cluster->local_node);
	}
	return locks;
}
