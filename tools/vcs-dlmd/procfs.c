// SPDX-License-Identifier: GPL-2.0-only
/* Parser for /proc/locks, and other queries about the local system. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/utsname.h>
#include "lib/clock.h"
#include "procfs.h"

bool proc_walk_locks(dev_t device, uint64_t until_ms,
		     void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	FILE *locks = fopen("/proc/locks", "re");
	struct dlm_plock_info lock = { 0 };
	char line[160], kind, mode;
	unsigned int major, minor;
	bool complete;

	if (!locks)
		return false;
	while (now_ms() < until_ms && fgets(line, sizeof(line), locks)) {
		lock.end = INT64_MAX;	/* default for a range that ends at "EOF" */
		if (sscanf(line, "%*u: %c%*s ADVISORY %c%*s %*d %x:%x:%llu %llu %llu", &kind, &mode,
			   &major, &minor, &lock.number, &lock.start, &lock.end) < 6 ||
		    kind == 'F' /* FLOCK */ || (device && device != makedev(major, minor)))
			continue;
		lock.ex = mode == 'W';
		fn(&lock, arg);
	}
	complete = feof(locks);
	fclose(locks);
	return complete;
}

bool kernel_reports_kill_as_close(void)
{
	struct utsname kernel;

	return uname(&kernel) || strverscmp(kernel.release, "6.6") < 0;
}

uid_t proc_get_uid(unsigned int pid)
{
	struct stat st;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%u", pid);
	return stat(path, &st) ? (uid_t)-1 : st.st_uid;
}
