// SPDX-License-Identifier: GPL-2.0-only
/*
 * ledger write DIR WRITER MS
 * ledger read DIR WRITER:FILES...
 *
 * "write" runs one process for each of the following kinds of update. Each makes an update about
 * every MS milliseconds, and prints "KIND N" once the update is on the disk. SIGURG makes all of
 * them skip their next pauses. WRITER is a number that no other writer has used.
 *
 *   own      append record N to a file that no other writer uses
 *   shared   append record N to a file that all writers use
 *   rename   write record N to a new file, and move that into a directory that all writers use
 *   posix    raise a counter that all writers use to N, under a POSIX lock
 *   direct   the same under flock(), with a random mix of direct and buffered I/O
 *
 * "read" prints "KIND N" for each counter, and "KIND WRITER N" if the records of a writer are
 * intact up to N. It skips the writer's first FILES renamed files.
 *
 * Both exit with status 3 if DIR is not on GFS2.
 */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define GFS2_MAGIC	0x01161970
#define BLOCK		4096
#define BURST		3

struct record {
	long writer;
	long number;
	char padding[240];
};

static long writer, pause_ms;
static const char *kind = "setup";
static sigset_t hurry;
static long block[BLOCK / sizeof(long)] __attribute__((aligned(BLOCK)));

static long must(long result, const char *action)
{
	if (result < 0)
		err(1, "%s: cannot %s", kind, action);
	return result;
}

static const char *own_path(void)
{
	static char path[64];

	snprintf(path, sizeof(path), "own/%ld", writer);
	return path;
}

static const char *renamed_path(long number)
{
	static char path[64];

	snprintf(path, sizeof(path), "renamed/%ld.%ld", writer, number);
	return path;
}

static int create(const char *path, int flags)
{
	return must(open(path, O_CREAT | O_RDWR | flags, 0644), "open");
}

static void write_and_sync(int fd, const void *data, long size)
{
	if (must(write(fd, data, size), "write") != size)
		errx(1, "%s: short write", kind);
	must(fsync(fd), "sync");
}

static void append_record(int fd, long number)
{
	struct record record = { writer, number, "" };

	write_and_sync(fd, &record, sizeof(record));
}

static void rest(void)
{
	static int burst;
	long us = pause_ms * 500 + random() % (pause_ms * 1000);
	struct timespec pause = { us / 1000000, us % 1000000 * 1000 };

	if (!burst && sigtimedwait(&hurry, NULL, &pause) > 0)
		burst = BURST;
	burst -= burst > 0;
}

static void write_log(void)
{
	int fd = create(strcmp(kind, "own") ? kind : own_path(), O_APPEND);

	for (long number = 1;; number++, rest()) {
		append_record(fd, number);
		printf("%s %ld\n", kind, number);
	}
}

static void write_files(void)
{
	int directory = must(open("renamed", O_DIRECTORY), "open");
	char path[64];

	snprintf(path, sizeof(path), "new.%ld", writer);
	for (long number = 1;; number++, rest()) {
		int fd = create(path, O_EXCL);

		append_record(fd, number);
		close(fd);
		must(rename(path, renamed_path(number)), "rename");
		must(fsync(directory), "sync");
		printf("%s %ld\n", kind, number);
	}
}

static void set_lock(int fd, bool lock)
{
	struct flock whole = { .l_type = lock ? F_WRLCK : F_UNLCK };

	must(strcmp(kind, "posix") ? flock(fd, lock ? LOCK_EX : LOCK_UN) :
				     fcntl(fd, F_SETLKW, &whole), lock ? "lock" : "unlock");
}

static long read_counter(int fd)
{
	return must(pread(fd, block, BLOCK, 0), "read") ? block[0] : 0;
}

static void write_counter(void)
{
	int fds[] = { create(kind, 0), create(kind, strcmp(kind, "direct") ? 0 : O_DIRECT) };

	for (;; rest()) {
		int out = fds[random() % 2];

		/*
		 * GFS2 takes the DLM's mode PR for buffered reads, and CW for direct I/O. Read
		 * without the lock too, so that several nodes convert between these modes at once.
		 */
		read_counter(fds[random() % 2]);
		set_lock(fds[0], true);
		block[0] = read_counter(fds[random() % 2]) + 1;
		lseek(out, 0, SEEK_SET);
		write_and_sync(out, block, BLOCK);
		printf("%s %ld\n", kind, block[0]);
		set_lock(fds[0], false);
	}
}

static void start(const char *name, void (*work)(void))
{
	unsigned int seed = random();

	if (must(fork(), "fork"))
		return;
	kind = name;
	srandom(seed);
	work();
}

/* Return the last number of the writer's records in a file that follow @last without a gap. */
static long read_records(const char *path, long last)
{
	FILE *file = fopen(path, "r");
	struct record record;

	if (!file)
		return errno == ENOENT ? last : must(-1, "open");
	while (fread(&record, sizeof(record), 1, file))
		last += record.writer == writer && record.number == last + 1;
	fclose(file);
	return last;
}

static void read_all(char **writers)
{
	kind = "read";
	printf("posix %ld\n", read_counter(create("posix", 0)));
	printf("direct %ld\n", read_counter(create("direct", 0)));
	for (long files; *writers; writers++) {
		if (sscanf(*writers, "%ld:%ld", &writer, &files) != 2)
			errx(2, "expected WRITER:FILES instead of \"%s\"", *writers);
		printf("own %ld %ld\n", writer, read_records(own_path(), 0));
		printf("shared %ld %ld\n", writer, read_records("shared", 0));
		while (read_records(renamed_path(files + 1), files) > files)
			files++;
		printf("rename %ld %ld\n", writer, files);
	}
}

int main(int argc, char **argv)
{
	bool reading = argc >= 3 && !strcmp(argv[1], "read");
	struct statfs filesystem;
	int status;

	if (!reading && (argc != 5 || strcmp(argv[1], "write") || atol(argv[4]) <= 0))
		errx(2, "usage: ledger write DIR WRITER MS | ledger read DIR WRITER:FILES...");
	must(chdir(argv[2]), "enter the directory");
	must(statfs(".", &filesystem), "query the filesystem");
	if (filesystem.f_type != GFS2_MAGIC)
		errx(3, "%s is not on GFS2", argv[2]);
	if (reading) {
		read_all(argv + 3);
		return 0;
	}

	writer = atol(argv[3]);
	pause_ms = atol(argv[4]);
	setvbuf(stdout, NULL, _IOLBF, 0);
	srandom(writer);
	sigaddset(&hurry, SIGURG);
	sigprocmask(SIG_BLOCK, &hurry, NULL);
	if ((mkdir("own", 0755) && errno != EEXIST) || (mkdir("renamed", 0755) && errno != EEXIST))
		err(1, "cannot create the directories");
	start("own", write_log);
	start("shared", write_log);
	start("rename", write_files);
	start("posix", write_counter);
	start("direct", write_counter);
	wait(&status);
	errx(1, "a writer has exited with the wait status %#x", status);
}
