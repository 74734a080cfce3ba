// SPDX-License-Identifier: GPL-2.0-only
/*
 * agent: runs the commands that the laboratory sends to this node, side by side. A command is
 * "NUMBER TEXT"; the answer is "end NUMBER STATUS". "log TEXT" goes to the kernel's log, with the
 * time of day.
 *
 * agent TEXT: says that to the laboratory.
 */
#include <ctype.h>
#include <err.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "wire.h"

static void run(int wire, const char *command)
{
	char answer[64], *text;
	long number = strtol(command, &text, 10);
	int status;

	signal(SIGCHLD, SIG_DFL);
	status = system(text);
	snprintf(answer, sizeof(answer), "end %ld %d", number, status);
	wire_say(wire, answer);
	exit(0);
}

static void note(int log, const char *text)
{
	struct timespec now;
	char line[128];

	clock_gettime(CLOCK_REALTIME, &now);
	snprintf(line, sizeof(line), "%.64s at %ld%09ld\n", text, now.tv_sec, now.tv_nsec);
	if (write(log, line, strlen(line)) < 0)
		err(1, "/dev/kmsg");
}

int main(int argc, char **argv)
{
	int log = open("/dev/kmsg", O_WRONLY | O_CLOEXEC);
	int wire = wire_open(argc == 1);
	char command[ETH_DATA_LEN];

	if (wire < 0)
		err(1, "socket");
	wire_say(wire, argc == 1 ? "up" : argv[1]);
	signal(SIGCHLD, SIG_IGN);
	while (argc == 1 && recv(wire, command, sizeof(command), 0) > 0)
		if (!strncmp(command, "log ", 4))
			note(log, command + 4);
		else if (isdigit(*command) && !fork())
			run(wire, command);
	return 0;
}
