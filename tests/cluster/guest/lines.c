// SPDX-License-Identifier: GPL-2.0-only
/*
 * lines [-s|-p|-i|-d] FILE NAME MS [COUNT]
 *
 * Append "NAME N" to a file every MS milliseconds, counting from 1, and print
 * "synced N" after each fsync(). Without COUNT it runs forever.
 *
 * -s: other nodes append to the same file. Call flock() around each write. Begin
 * each write with a newline, because a failed node may have left an incomplete line.
 * -p: like -s, with a POSIX lock in place of flock().
 * -i: like -p, with the lock that QEMU takes on a disk image, which needs a group message.
 * -d: allocate COUNT sectors, and write each line to one of them with O_DIRECT | O_DSYNC.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#define SECTOR 512

static int lock_file(int fd, bool posix, bool image, bool lock)
{
	struct flock whole = { .l_type = lock ? F_WRLCK : F_UNLCK };
	struct flock byte = { .l_type = lock ? F_RDLCK : F_UNLCK, .l_start = 101, .l_len = 1 };

	return posix ? fcntl(fd, F_SETLKW, image ? &byte : &whole) :
		       flock(fd, lock ? LOCK_EX : LOCK_UN);
}

int main(int argc, char **argv)
{
	struct timespec pause = { 0 };
	long i, count;
	static char line[SECTOR] __attribute__((aligned(SECTOR)));
	bool direct = argc > 1 && !strcmp(argv[1], "-d");
	bool image = argc > 1 && !strcmp(argv[1], "-i");
	bool posix = image || (argc > 1 && !strcmp(argv[1], "-p"));
	bool shared = posix || (argc > 1 && !strcmp(argv[1], "-s"));
	int fd, len;

	argc -= shared || direct;
	argv += shared || direct;
	if (argc < 4)
		errx(2, "usage: lines [-s|-p|-i|-d] FILE NAME MS [COUNT]");
	pause.tv_sec = atol(argv[3]) / 1000;
	pause.tv_nsec = atol(argv[3]) % 1000 * 1000000;
	count = argc > 4 ? atol(argv[4]) : 0;
	setvbuf(stdout, NULL, _IOLBF, 0);
	fd = open(argv[1], O_CREAT | O_RDWR | O_APPEND | O_CLOEXEC, 0644);
	/* With O_DSYNC, fallocate() itself would sync. */
	if (fd >= 0 && direct)
		fd = fallocate(fd, 0, 0, count * SECTOR) ?:
		     open(argv[1], O_WRONLY | O_DIRECT | O_DSYNC | O_CLOEXEC);
	if (fd < 0)
		err(1, "%s", argv[1]);
	for (i = 1; !count || i <= count; i++) {
		len = snprintf(line, sizeof(line), "%s%s %ld\n", shared ? "\n" : "", argv[2], i);
		if (direct) {
			memset(line + len, '\n', SECTOR - len);
			len = SECTOR;
		}
		if ((shared && lock_file(fd, posix, image, true)) || write(fd, line, len) != len ||
		    (shared && lock_file(fd, posix, image, false)) || (!direct && fsync(fd)))
			err(1, "%s: cannot write line %ld", argv[1], i);
		printf("synced %ld\n", i);
		nanosleep(&pause, NULL);
	}
	return 0;
}
