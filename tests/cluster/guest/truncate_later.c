// SPDX-License-Identifier: GPL-2.0-only
/*
 * truncate_later FILE...: open the files and print "opened". After reading a line from standard
 * input, truncate all files concurrently. The files are opened in advance because on GFS2, open()
 * takes a shared lock first, whereas ftruncate() requests the exclusive lock directly.
 */
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

int main(int argc, char **argv)
{
	int fds[argc], status, failed = 0;

	for (int i = 1; i < argc; i++) {
		fds[i] = open(argv[i], O_WRONLY);
		if (fds[i] < 0)
			err(1, "%s", argv[i]);
	}
	puts("opened");
	fflush(stdout);
	getchar();

	for (int i = 1; i < argc; i++) {
		pid_t pid = fork();

		if (pid < 0 || (!pid && ftruncate(fds[i], 0)))
			err(1, "%s", argv[i]);
		if (!pid)
			return 0;
	}
	while (wait(&status) > 0)
		failed |= status;
	return !!failed;
}
