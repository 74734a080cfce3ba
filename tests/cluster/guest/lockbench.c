// SPDX-License-Identifier: GPL-2.0-only
/*
 * Times POSIX locks on any filesystem.
 *
 * lockbench pairs FILE COUNT               lock and unlock one byte
 * lockbench held FILE COUNT LOCKS          the same, as the last of LOCKS locks on the file
 * lockbench sqlite FILE COUNT              the nine calls of a transaction with a rollback journal
 * lockbench fresh FILE COUNT               lock and unlock each of COUNT new files once
 * lockbench ping_pong FILE COUNT N TOTAL   Samba's ping_pong, as process N (from 1) of TOTAL
 * lockbench mutex FILE COUNT N TOTAL       the same processes take turns on one byte
 *
 * The output is a JSON object with "calls", "us_per_call" and "cpu_us_per_call". The CPU time is
 * that of this process, and means nothing in virtual time. In the last two modes, a call is a lock
 * with its unlock, and "us_per_call" is the time from one grant to the next in any process.
 * All modes but "fresh" leave out the first round.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Offsets in SQLite's database file */
#define PENDING		0x40000000
#define RESERVED	(PENDING + 1)
#define SHARED		(PENDING + 2)
#define SHARED_SIZE	510

#define BARRIER		0x10000

static double start_us, start_cpu_us;

static double clock_us(clockid_t clock)
{
	struct timespec now;

	clock_gettime(clock, &now);
	return now.tv_sec * 1e6 + now.tv_nsec / 1e3;
}

static void start_clocks(void)
{
	start_cpu_us = clock_us(CLOCK_PROCESS_CPUTIME_ID);
	start_us = clock_us(CLOCK_MONOTONIC);
}

static void report(long calls, long processes)
{
	double us = clock_us(CLOCK_MONOTONIC) - start_us;
	double cpu_us = clock_us(CLOCK_PROCESS_CPUTIME_ID) - start_cpu_us;

	printf("{\"calls\": %ld, \"us_per_call\": %.3f, \"cpu_us_per_call\": %.3f}\n", calls,
	       us / calls / processes, cpu_us / calls);
}

static int open_file(const char *path)
{
	int fd = open(path, O_CREAT | O_RDWR, 0644);

	if (fd < 0)
		err(1, "%s", path);
	return fd;
}

/* Returns the type in the result. */
static short request(int fd, int cmd, short type, off_t start, off_t len)
{
	struct flock lock = { .l_type = type, .l_start = start, .l_len = len };

	if (fcntl(fd, cmd, &lock))
		err(1, "lock at byte %lld", (long long)start);
	return lock.l_type;
}

static void run_pairs(int fd, long count, long locks)
{
	for (long i = 1; i < locks; i++)
		request(fd, F_SETLK, F_WRLCK, 2 * i, 1);
	for (long i = -1; i < count; i++) {
		if (!i)
			start_clocks();
		request(fd, F_SETLK, F_WRLCK, 2 * locks, 1);
		request(fd, F_SETLK, F_UNLCK, 2 * locks, 1);
	}
	report(2 * count, 1);
}

static void run_sqlite(int fd, long count)
{
	for (long i = -1; i < count; i++) {
		if (!i)
			start_clocks();
		request(fd, F_SETLK, F_RDLCK, PENDING, 1);
		request(fd, F_SETLK, F_RDLCK, SHARED, SHARED_SIZE);
		request(fd, F_SETLK, F_UNLCK, PENDING, 1);
		request(fd, F_SETLK, F_WRLCK, RESERVED, 1);
		request(fd, F_SETLK, F_WRLCK, PENDING, 1);
		request(fd, F_SETLK, F_WRLCK, SHARED, SHARED_SIZE);
		request(fd, F_SETLK, F_RDLCK, SHARED, SHARED_SIZE);
		request(fd, F_SETLK, F_UNLCK, PENDING, 2);
		request(fd, F_SETLK, F_UNLCK, 0, 0);
	}
	report(9 * count, 1);
}

static void run_fresh(const char *prefix, long count)
{
	int *fds = calloc(count, sizeof(*fds));
	char path[4096];

	if (!fds)
		err(1, "%ld files", count);
	for (long i = 0; i < count; i++) {
		snprintf(path, sizeof(path), "%s.%ld", prefix, i);
		fds[i] = open_file(path);
	}
	start_clocks();
	for (long i = 0; i < count; i++) {
		request(fds[i], F_SETLK, F_WRLCK, 0, 0);
		request(fds[i], F_SETLK, F_UNLCK, 0, 0);
	}
	report(2 * count, 1);
	free(fds);
}

/* Each process keeps its byte until it exits, which it cannot do before all have passed here. */
static void wait_for_all(int fd, long number, long total)
{
	request(fd, F_SETLKW, F_WRLCK, BARRIER + number, 1);
	for (long other = 1; other <= total; other++)
		while (other != number &&
		       request(fd, F_GETLK, F_WRLCK, BARRIER + other, 1) == F_UNLCK)
			usleep(10000);
}

/* The ring has one byte more than there are processes, so only one of them can advance. */
static void run_ping_pong(int fd, long count, long number, long total)
{
	const long bytes = total + 1;
	long byte = number;

	request(fd, F_SETLKW, F_WRLCK, byte, 1);
	wait_for_all(fd, number, total);
	for (long i = -bytes; i < count; i++, byte = (byte + 1) % bytes) {
		if (!i)
			start_clocks();
		request(fd, F_SETLKW, F_WRLCK, (byte + 1) % bytes, 1);
		request(fd, F_SETLKW, F_UNLCK, byte, 1);
	}
	report(count, total);
}

/* The first process keeps the byte until the others are waiting for it. */
static void run_mutex(int fd, long count, long number, long total)
{
	if (number == 1)
		request(fd, F_SETLKW, F_WRLCK, 0, 1);
	wait_for_all(fd, number, total);
	if (number == 1)
		usleep(200000);
	for (long i = -1; i < count; i++) {
		request(fd, F_SETLKW, F_WRLCK, 0, 1);
		if (i < 0)
			start_clocks();
		request(fd, F_SETLKW, F_UNLCK, 0, 1);
	}
	report(count, total);
}

static long positive(const char *text)
{
	char *end;
	long value = strtol(text, &end, 10);

	if (*end || value < 1)
		errx(2, "\"%s\" is not a number above 0", text);
	return value;
}

int main(int argc, char **argv)
{
	if (argc == 4 && !strcmp(argv[1], "pairs"))
		run_pairs(open_file(argv[2]), positive(argv[3]), 1);
	else if (argc == 5 && !strcmp(argv[1], "held"))
		run_pairs(open_file(argv[2]), positive(argv[3]), positive(argv[4]));
	else if (argc == 4 && !strcmp(argv[1], "sqlite"))
		run_sqlite(open_file(argv[2]), positive(argv[3]));
	else if (argc == 4 && !strcmp(argv[1], "fresh"))
		run_fresh(argv[2], positive(argv[3]));
	else if (argc == 6 && !strcmp(argv[1], "ping_pong") && atol(argv[4]) <= atol(argv[5]))
		run_ping_pong(open_file(argv[2]), positive(argv[3]), positive(argv[4]),
			      positive(argv[5]));
	else if (argc == 6 && !strcmp(argv[1], "mutex") && atol(argv[4]) <= atol(argv[5]))
		run_mutex(open_file(argv[2]), positive(argv[3]), positive(argv[4]),
			  positive(argv[5]));
	else
		errx(2, "usage: lockbench pairs|held|sqlite|fresh|ping_pong|mutex FILE COUNT ...");
	return 0;
}
