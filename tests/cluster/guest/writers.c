// SPDX-License-Identifier: GPL-2.0-only
/*
 * writers COUNT NODEID FIRST LINES PAUSE_MS [shared]
 *
 * Write numbered lines to the filesystems /mnt/1 to /mnt/COUNT, with one thread
 * for each. Print "ready", wait for SIGUSR1, and then print "synced FILESYSTEM
 * NUMBER" after each fsync(). A line is "NODEID FILESYSTEM NUMBER".
 *
 * Each line goes to a file that is named after the line's number, so that the new directory entry
 * is only in the journal. With "shared", each line also goes to the file "lines". Every line has
 * its own offset, so no lock is needed.
 */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define LINE_SIZE	16
#define MAX_NODES	16

static int nodeid, first, lines, pause_ms;
static pthread_barrier_t start;
static bool shared;

static void write_synced(const char *path, const char *line, off_t index)
{
	int fd = open(path, O_CREAT | O_WRONLY, 0644);

	if (fd < 0 || pwrite(fd, line, LINE_SIZE, index * LINE_SIZE) != LINE_SIZE ||
	    fsync(fd) || close(fd))
		err(1, "%s", path);
}

static void *write_lines(void *arg)
{
	long filesystem = (long)arg;
	char path[64], line[64];
	int number;

	pthread_barrier_wait(&start);
	for (number = first; number < first + lines; number++) {
		snprintf(line, sizeof(line), "%2d %3ld %8d\n", nodeid, filesystem, number);
		snprintf(path, sizeof(path), "/mnt/%ld/lines", filesystem);
		if (shared)
			write_synced(path, line, (off_t)number * MAX_NODES + nodeid - 1);
		snprintf(path, sizeof(path), "/mnt/%ld/%d", filesystem, number);
		write_synced(path, line, nodeid - 1);
		printf("synced %ld %d\n", filesystem, number);
		usleep(pause_ms * 1000);
	}
	/*
	 * Keep the thread alive: exiting takes longer than a write, and would distort the timings.
	 */
	pause();
	return NULL;
}

int main(int argc, char **argv)
{
	pthread_t thread;
	sigset_t signals;
	long count, i;
	int received;

	if (argc < 6)
		errx(2, "usage: writers COUNT NODEID FIRST LINES PAUSE_MS [shared]");
	count = atoi(argv[1]);
	nodeid = atoi(argv[2]);
	first = atoi(argv[3]);
	lines = atoi(argv[4]);
	pause_ms = atoi(argv[5]);
	shared = argc > 6;
	setvbuf(stdout, NULL, _IOLBF, 0);
	sigemptyset(&signals);
	sigaddset(&signals, SIGUSR1);
	sigprocmask(SIG_BLOCK, &signals, NULL);
	pthread_barrier_init(&start, NULL, count + 1);
	for (i = 1; i <= count; i++)
		if (pthread_create(&thread, NULL, write_lines, (void *)i))
			errx(1, "cannot create a thread");
	puts("ready");
	sigwait(&signals, &received);
	pthread_barrier_wait(&start);
	pause();
	return 0;
}
