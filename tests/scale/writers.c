// SPDX-License-Identifier: GPL-2.0-only
/*
 * writers COUNT NODE FIRST LINES PAUSE_MS [shared]: a thread for each of the filesystems /mnt/1 to
 * /mnt/COUNT writes numbered lines. It says "ready", waits for the frame "go", and says
 * "safe FILESYSTEM NUMBER" after each fsync().
 *
 * A line goes to a file that has its number for a name; a new name is safe in the journal alone.
 * With "shared" it also goes to the file "lines". Each line of each node has a place of its own
 * in a file, so no lock is needed.
 */
#include <err.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "wire.h"

#define LINE	16
#define NODES	16

static int node, first, lines, pause_ms, wire;
static pthread_barrier_t start;
static bool shared;

static void put(const char *path, const char *line, off_t place)
{
	int fd = open(path, O_CREAT | O_WRONLY, 0644);
	char text[128];

	if (fd >= 0 && pwrite(fd, line, LINE, place) == LINE && !fsync(fd) && !close(fd))
		return;
	snprintf(text, sizeof(text), "error %s: %m", path);
	wire_say(wire, text);
	exit(1);
}

static void *write_lines(void *arg)
{
	char path[64], line[32], text[64];
	long filesystem = (long)arg;
	int number;

	pthread_barrier_wait(&start);
	for (number = first; number < first + lines; number++) {
		snprintf(line, sizeof(line), "%2d %12d\n", node, number);
		snprintf(path, sizeof(path), "/mnt/%ld/lines", filesystem);
		if (shared)
			put(path, line, ((off_t)number * NODES + node - 1) * LINE);
		snprintf(path, sizeof(path), "/mnt/%ld/%d", filesystem, number);
		put(path, line, (node - 1) * LINE);
		snprintf(text, sizeof(text), "safe %ld %d", filesystem, number);
		wire_say(wire, text);
		usleep(pause_ms * 1000);
	}
	/* The end of a thread costs more than a line: it is not to be measured. */
	pause();
	return NULL;
}

int main(int argc, char **argv)
{
	char command[ETH_DATA_LEN] = "";
	pthread_t thread;
	long count, i;
	int hears;

	if (argc < 6)
		errx(2, "usage: writers COUNT NODE FIRST LINES PAUSE_MS [shared]");
	count = atoi(argv[1]);
	node = atoi(argv[2]);
	first = atoi(argv[3]);
	lines = atoi(argv[4]);
	pause_ms = atoi(argv[5]);
	shared = argc > 6;
	wire = wire_open(false);
	hears = wire_open(true);
	pthread_barrier_init(&start, NULL, count + 1);
	for (i = 1; i <= count; i++)
		if (pthread_create(&thread, NULL, write_lines, (void *)i))
			errx(1, "no thread");
	wire_say(wire, "ready");
	while (strcmp(command, "go"))
		if (recv(hears, command, sizeof(command), 0) < 0)
			err(1, "recv");
	close(hears);
	pthread_barrier_wait(&start);
	pause();
	return 0;
}
