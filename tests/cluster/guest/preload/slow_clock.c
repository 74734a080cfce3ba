// SPDX-License-Identifier: GPL-2.0-only
/*
 * Preloaded into fio, which calibrates its clock at startup by reading it in a
 * busy loop. In virtual time, that loop would take millions of system calls.
 * This library therefore sleeps for a millisecond in each clock_gettime() call.
 */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *now)
{
	usleep(1000);
	return syscall(SYS_clock_gettime, clock, now);
}
