// SPDX-License-Identifier: GPL-2.0-only
/*
 * plocks compare FILE OTHER COUNT: make the same random requests on both files, as a process and
 *                                  through two open file descriptions; fail if a result differs
 * plocks hold FILE COUNT:          lock that many even bytes, or as many as allowed, and keep them
 * plocks count FILE COUNT:         print how many of those bytes are locked, and the last PID
 * plocks qemu FILE COUNT:          lock FILE.0 and so on as QEMU does, and let FILE.0 be read only
 * plocks alarm FILE:               wait for the first byte until a signal arrives, and stay alive
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Lock owner 0 is the process, and the others are open file descriptions. */
#define OWNERS	3
#define BYTES	12

static int open_file(const char *path)
{
	int fd = open(path, O_CREAT | O_RDWR, 0644);

	if (fd < 0)
		err(1, "%s", path);
	return fd;
}

static struct flock make_flock(short type, off_t start, off_t len)
{
	return (struct flock) {
		.l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = len,
	};
}

/* Return 0 or an errno. For a successful F_GETLK, return the negated type of the lock found. */
static int lock_request(int fd, int cmd, struct flock lock)
{
	if (fcntl(fd, cmd, &lock))
		return errno;
	return cmd == F_GETLK || cmd == F_OFD_GETLK ? -lock.l_type : 0;
}

static void compare_files(char **paths, long count)
{
	static const short types[] = { F_RDLCK, F_WRLCK, F_UNLCK };
	int fds[2][OWNERS], results[2];

	for (int i = 0; i < 2 * OWNERS; i++)
		fds[i % 2][i / 2] = open_file(paths[i % 2]);
	for (long i = 0; i < count; i++) {
		struct flock lock = make_flock(types[rand() % 3], rand() % BYTES, rand() % BYTES);
		int owner = rand() % OWNERS, action = rand() % 20;
		int cmd = owner ? F_OFD_SETLK : F_SETLK;

		/*
		 * Query a single byte. All locks on one byte have the same type, so the result does
		 * not depend on which of them the kernel reports.
		 */
		if (action > 10) {
			cmd = owner ? F_OFD_GETLK : F_GETLK;
			lock = make_flock(types[rand() % 2], lock.l_start, 1);
		}
		for (int file = 0; file < 2; file++) {
			if (!action) {
				close(fds[file][owner]);
				fds[file][owner] = open_file(paths[file]);
			}
			results[file] = lock_request(fds[file][owner], cmd, lock);
		}
		if (results[0] != results[1])
			errx(1, "request %ld: result %d on %s, but result %d on %s",
			     i, results[0], paths[0], results[1], paths[1]);
	}
}

static void hold_locks(int fd, long count)
{
	int error = 0;
	long i;

	for (i = 0; i < count && !error; i++)
		error = lock_request(fd, F_SETLK, make_flock(F_WRLCK, 2 * i, 1));
	printf("holds %ld: %s\n", i - !!error, strerror(error));
}

static void lock_images(const char *prefix, long count)
{
	static const off_t bytes[] = { 100, 101, 201, 203 };
	char path[256];

	for (long i = 0; i < count; i++) {
		snprintf(path, sizeof(path), "%s.%ld", prefix, i);
		int fd = open_file(path);

		for (size_t k = 0; k < sizeof(bytes) / sizeof(*bytes); k++)
			if (lock_request(fd, F_OFD_SETLK, make_flock(F_RDLCK, bytes[k], 1)))
				err(1, "%s", path);
		if (!i && lock_request(fd, F_OFD_SETLK, make_flock(F_UNLCK, 101, 1)))
			err(1, "%s", path);
	}
	puts("locked");
}

static void count_locked(int fd, long count)
{
	long locked = 0;
	pid_t pid = 0;

	for (long i = 0; i < count; i++) {
		struct flock lock = make_flock(F_RDLCK, 2 * i, 1);

		if (fcntl(fd, F_GETLK, &lock))
			err(1, "F_GETLK");
		if (lock.l_type == F_WRLCK && lock.l_start == 2 * i && lock.l_len == 1) {
			locked++;
			pid = lock.l_pid;
		}
	}
	printf("%ld %d\n", locked, pid);
}

static void on_alarm(int signal)
{
	(void)signal;
}

static void wait_for_alarm(int fd)
{
	const struct sigaction action = { .sa_handler = on_alarm };

	sigaction(SIGALRM, &action, NULL);
	alarm(1);
	printf("waited: %s\n", strerror(lock_request(fd, F_SETLKW, make_flock(F_WRLCK, 0, 1))));
}

int main(int argc, char **argv)
{
	setvbuf(stdout, NULL, _IOLBF, 0);
	if (argc == 5 && !strcmp(argv[1], "compare")) {
		compare_files(argv + 2, atol(argv[4]));
		return 0;
	}
	if (argc == 4 && !strcmp(argv[1], "count")) {
		count_locked(open_file(argv[2]), atol(argv[3]));
		return 0;
	}
	if (argc == 4 && !strcmp(argv[1], "hold"))
		hold_locks(open_file(argv[2]), atol(argv[3]));
	else if (argc == 4 && !strcmp(argv[1], "qemu"))
		lock_images(argv[2], atol(argv[3]));
	else if (argc == 3 && !strcmp(argv[1], "alarm"))
		wait_for_alarm(open_file(argv[2]));
	else
		errx(2, "usage: plocks compare|hold|qemu|count|alarm FILE...");
	for (;;)
		pause();
}
