// SPDX-License-Identifier: GPL-2.0-only
/* Preloaded into corosync to reduce its use of CPU time and memory in virtual time. */
#include <sys/mman.h>
#include <time.h>

/*
 * Report a clock resolution of 1 ms. libqb rounds its poll timeout down to milliseconds and adds
 * the resolution. With a finer resolution, libqb spins until the timer expires, and spinning hardly
 * advances virtual time.
 */
int clock_getres(clockid_t clock, struct timespec *resolution)
{
	(void)clock;
	*resolution = (struct timespec){ .tv_nsec = 1000000 };
	return 0;
}

/*
 * Skip mlockall(), which would populate 150 MiB. It is unnecessary, because hosts have no swap and
 * run all programs from the initramfs.
 */
int mlockall(int flags)
{
	(void)flags;
	return 0;
}
