// SPDX-License-Identifier: GPL-2.0-only
/*
 * holder flock|posix|second FILE
 *
 * flock, posix: lock the file (posix: its first byte) in a second thread, print
 * "locked" and keep the lock. The main thread read-locks the second byte through
 * another descriptor. On SIGUSR1 the program closes that descriptor and prints "closed". On SIGUSR2
 * the program calls execve(), which kills the waiting thread but keeps the locks, and prints
 * "replaced".
 *
 * second: try to lock the file's second byte; fail if another process has locked that byte.
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

static bool is_flock;

static int open_file(const char *path)
{
	int fd = open(path, O_CREAT | O_RDWR, 0644);

	if (fd < 0)
		err(1, "%s", path);
	return fd;
}

static void set_lock(int fd, short type, off_t start)
{
	struct flock lock = {
		.l_type = type, .l_whence = SEEK_SET, .l_start = start, .l_len = 1,
	};

	if (fcntl(fd, F_SETLKW, &lock))
		err(1, "fcntl");
}

static void *lock_thread(void *arg)
{
	int fd = *(int *)arg;

	if (!is_flock)
		set_lock(fd, F_WRLCK, 0);
	else if (flock(fd, LOCK_EX))
		err(1, "flock");
	puts("locked");
	return NULL;
}

int main(int argc, char **argv)
{
	int fd, other, signal;
	pthread_t thread;
	sigset_t set;

	if (argc != 3)
		errx(2, "usage: holder flock|posix|second FILE");
	if (!strcmp(argv[1], "second")) {
		fd = open_file(argv[2]);
		return lseek(fd, 1, SEEK_SET) < 0 || lockf(fd, F_TLOCK, 1);
	}
	is_flock = !strcmp(argv[1], "flock");
	setvbuf(stdout, NULL, _IOLBF, 0);
	sigemptyset(&set);
	sigaddset(&set, SIGUSR1);
	sigaddset(&set, SIGUSR2);
	sigprocmask(SIG_BLOCK, &set, NULL);
	fd = open_file(argv[2]);
	other = open_file(argv[2]);
	set_lock(other, F_RDLCK, 1);
	errno = pthread_create(&thread, NULL, lock_thread, &fd);
	if (errno)
		err(1, "thread");
	sigwait(&set, &signal);
	if (signal == SIGUSR2)
		execlp("sh", "sh", "-c", "echo replaced; exec sleep 1000", NULL);
	close(other);
	puts("closed");
	for (;;)
		pause();
}
