// SPDX-License-Identifier: GPL-2.0-only
/* See proc.h. */
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/utsname.h>
#include "lib/clock.h"
#include "proc.h"

bool process_locks(dev_t device, uint64_t until_ms,
		   void (*fn)(const struct dlm_plock_info *lock, void *arg), void *arg)
{
	FILE *locks = fopen("/proc/locks", "re");
	struct dlm_plock_info lock = { 0 };
	char line[160], kind, mode;
	unsigned int major, minor;
	bool whole;

	if (!locks)
		return false;
	while (now_ms() < until_ms && fgets(line, sizeof(line), locks)) {
		lock.end = INT64_MAX;	/* "EOF" is no number */
		if (sscanf(line, "%*u: %c%*s ADVISORY %c%*s %*d %x:%x:%llu %llu %llu", &kind, &mode,
			   &major, &minor, &lock.number, &lock.start, &lock.end) < 6 ||
		    kind == 'F' /* of flock() */ || (device && device != makedev(major, minor)))
			continue;
		lock.ex = mode == 'W';
		fn(&lock, arg);
	}
	whole = feof(locks);
	fclose(locks);
	return whole;
}

bool process_kill_is_close(void)
{
	struct utsname kernel;

	return uname(&kernel) || strverscmp(kernel.release, "6.6") < 0;
}

uid_t process_user(unsigned int pid)
{
	struct stat folder;
	char path[32];

	snprintf(path, sizeof(path), "/proc/%u", pid);
	return stat(path, &folder) ? (uid_t)-1 : folder.st_uid;
}
