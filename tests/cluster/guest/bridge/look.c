// SPDX-License-Identifier: GPL-2.0-only
/* Takes snapshots with vcsctl, omitting the fields that change with time alone. */
#include <err.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "look.h"

/* Runs no shell: there are hundreds of calls, and processes are slow in a host. */
static FILE *start_vcsctl(char *const argv[], pid_t *child)
{
	int fds[2];

	*child = pipe(fds) ? -1 : fork();
	if (*child < 0)
		err(2, "vcsctl");
	if (!*child) {
		dup2(fds[1], STDOUT_FILENO);
		dup2(fds[1], STDERR_FILENO);
		execvp(argv[0], argv);
		_exit(127);
	}
	close(fds[1]);
	return fdopen(fds[0], "r");
}

/* Appends the output of vcsctl to @text, without lines that match @omit or padding. */
static void show(char *const argv[], const char *omit, char *text, size_t size)
{
	size_t used = strlen(text), room = 0;
	char *line = NULL, *c;
	regex_t pattern;
	int status;
	pid_t child;
	FILE *f = start_vcsctl(argv, &child);

	if (!f || regcomp(&pattern, omit, REG_EXTENDED | REG_NOSUB))
		errx(2, "cannot filter the output of vcsctl");
	while (getline(&line, &room, f) > 0) {
		if (!regexec(&pattern, line, 0, NULL, 0))
			continue;
		if (used + strlen(line) >= size)
			errx(2, "too much output from vcsctl %s", argv[1]);
		for (c = line; *c; c++)
			if (c[0] != ' ' || c[1] != ' ')
				text[used++] = *c;
	}
	text[used] = '\0';
	free(line);
	regfree(&pattern);
	fclose(f);
	if (waitpid(child, &status, 0) < 0 || !WIFEXITED(status) || WEXITSTATUS(status) == 127)
		errx(2, "vcsctl %s did not run to its end", argv[1]);
}

void look_at(struct look *look, struct actor *actor, const char *cluster)
{
	char *name = (char *)cluster;
	char *const log[] = { "vcsctl", "log", name, NULL };
	char *const shown[][6] = {
		{ "vcsctl", "status", "-j", name },
		{ "vcsctl", "nodes", "-j", name },
		{ "vcsctl", "listeners", "-j", name },
		{ "vcsctl", "fence", "-l", "-j", name },
	};
	static const char times[] = "since_ms|grace_left_ms|timeout_ms|time_ns";
	struct vcs_bridge_info info = { 0 };
	size_t i;

	vcs_bridge_info(actor->bridge, &info);
	snprintf(look->bridge, sizeof(look->bridge), "%u %u %u %d %u %llu %llu\n",
		 info.owner, info.deadline_ms, info.grace_ms, info.suspended,
		 info.pending, (unsigned long long)info.generation,
		 (unsigned long long)info.position);
	look->shown[0] = '\0';
	for (i = 0; i < sizeof(shown) / sizeof(*shown); i++)
		show(shown[i], times, look->shown, sizeof(look->shown));
	look->log[0] = '\0';
	show(log, " refused ", look->log, sizeof(look->log));
}

static bool same(const char *before, const char *after, size_t len)
{
	if (!strncmp(before, after, len))
		return true;
	printf("--- before\n%s--- after\n%s", before, after);
	return false;
}

bool look_same_cluster(const struct look *before, const struct look *after)
{
	return same(before->shown, after->shown, sizeof(before->shown)) &&
	       same(before->log, after->log, strlen(before->log));
}

bool look_same(const struct look *before, const struct look *after)
{
	return same(before->bridge, after->bridge, sizeof(before->bridge)) &&
	       look_same_cluster(before, after);
}
