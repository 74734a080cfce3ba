// SPDX-License-Identifier: GPL-2.0-only
/* POSIX (fcntl) locks come from vcs-dlmd, which knows those of all nodes. */
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>
#include "lib/dlmd_socket.h"
#include "locks.h"

static json_t *process_to_json(int nodeid, int pid)
{
	return json_pack("{s:i, s:i}", "nodeid", nodeid, "pid", pid);
}

/* Consume @lock. Returns the last entry of @all if it is the same lock, else appends @lock. */
static json_t *posix_merge_lock(json_t *all, json_t *lock)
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

static void posix_parse_line(json_t *all, const char *line)
{
	int nodeid, pid, holder, holder_pid;
	uint64_t inode, start, end, since;
	char lockspace[65];
	json_t *lock;

	if (sscanf(line, "%" SCNu64 " %" SCNu64 " %" SCNu64 " %d %d %" SCNu64 " %d %d %64s",
		   &inode, &start, &end, &nodeid, &pid, &since, &holder, &holder_pid,
		   lockspace) != 9)
		return;
	lock = posix_merge_lock(all, json_pack("{s:s, s:s, s:I, s:I, s:I, s:[], s:[o]}",
					       "filesystem", lockspace, "lock", "posix", "inode",
					       inode, "start", start, "end", end, "waiters",
					       "holders", process_to_json(holder, holder_pid)));
	json_array_append_new(json_object_get(lock, "waiters"), process_to_json(nodeid, pid));
	if (since)
		lock_update_wait_time(lock, since);
}

void locks_collect_posix(const struct locks *locks)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char line[256];
	FILE *file;

	if (connect(fd, (const struct sockaddr *)&dlmd_socket_address,
		    sizeof(dlmd_socket_address))) {
		fprintf(stderr, "vcsctl: cannot list POSIX locks: %s: %m\n",
			dlmd_socket_address.sun_path);
		close(fd);
		return;
	}
	file = fdopen(fd, "r");
	while (file && fgets(line, sizeof(line), file))
		posix_parse_line(locks->all, line);
	if (file)
		fclose(file);
}
