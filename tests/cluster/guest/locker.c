// SPDX-License-Identifier: GPL-2.0-only
/*
 * locker: in a loop, takes a cluster lock (samples/klock) and increments a counter
 * in the first block of the shared disk. Two nodes that hold the lock at once write
 * the same value, which the disk's log reveals.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BLOCK		4096
#define PRINT_EVERY	10
#define HOLD_US		20000

static void klock_command(int klock, const char *command)
{
	if (write(klock, command, strlen(command)) < 0)
		err(1, "%s", command);
}

int main(void)
{
	int klock = open("/dev/klock", O_RDWR | O_CLOEXEC);
	int disk = open("/dev/shared", O_RDWR | O_DIRECT | O_CLOEXEC);
	uint64_t *number = aligned_alloc(BLOCK, BLOCK);
	unsigned int times;

	if (klock < 0 || disk < 0 || !number)
		err(1, "/dev/klock, /dev/shared");
	setvbuf(stdout, NULL, _IOLBF, 0);
	for (times = 1;; times++) {
		klock_command(klock, "lock disk");
		if (pread(disk, number, BLOCK, 0) != BLOCK)
			err(1, "read");
		/* Widens the race, and limits the load on the lab. */
		usleep(HOLD_US);
		++*number;
		if (pwrite(disk, number, BLOCK, 0) != BLOCK)
			err(1, "write");
		klock_command(klock, "unlock disk");
		if (times % PRINT_EVERY == 0)
			printf("%" PRIu64 "\n", *number);
	}
}
