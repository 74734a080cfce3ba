// SPDX-License-Identifier: GPL-2.0-only
/* Takes snapshots with vcsctl, omitting the fields that change with time alone. */
#include <err.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "snapshot.h"

/*
 * Runs vcsctl without a shell, because there are hundreds of calls and each additional process is
 * slow to start on a lab host.
 */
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

/* Appends the output of vcsctl to @text, dropping padding and the lines that match @omit. */
static void append_output(char *const argv[], const char *omit, char *text, size_t size)
{
	size_t used = strlen(text), capacity = 0;
	char *line = NULL, *c;
	regex_t pattern;
	int status;
	pid_t child;
	FILE *f = start_vcsctl(argv, &child);

	if (!f || regcomp(&pattern, omit, REG_EXTENDED | REG_NOSUB))
		errx(2, "cannot filter the output of vcsctl");
	while (getline(&line, &capacity, f) > 0) {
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
		errx(2, "vcsctl %s did not exit normally", argv[1]);
}

void snapshot_take(struct snapshot *snap, struct sim_daemon *sim, const char *cluster)
{
	char *name = (char *)cluster;
	char *const log[] = { "vcsctl", "log", name, NULL };
	char *const commands[][6] = {
		{ "vcsctl", "status", "-j", name },
		{ "vcsctl", "node", "list", "-j", name },
		{ "vcsctl", "listener", "list", "-j", name },
		{ "vcsctl", "fence", "list", "-j", name },
	};
	static const char times[] = "since_ms|grace_left_ms|timeout_ms|time_ns";
	struct vcs_bridge_info info = { 0 };
	size_t i;

	vcs_bridge_info(sim->bridge, &info);
	snprintf(snap->bridge, sizeof(snap->bridge), "%u %u %u %d %u %llu %llu\n",
		 info.owner, info.deadline_ms, info.grace_ms, info.suspended,
		 info.pending, (unsigned long long)info.generation,
		 (unsigned long long)info.position);
	snap->output[0] = '\0';
	for (i = 0; i < sizeof(commands) / sizeof(*commands); i++)
		append_output(commands[i], times, snap->output, sizeof(snap->output));
	snap->log[0] = '\0';
	append_output(log, " refused ", snap->log, sizeof(snap->log));
}

static bool text_equal(const char *before, const char *after, size_t len)
{
	if (!strncmp(before, after, len))
		return true;
	printf("--- before\n%s--- after\n%s", before, after);
	return false;
}

bool snapshot_cluster_equal(const struct snapshot *before, const struct snapshot *after)
{
	return text_equal(before->output, after->output, sizeof(before->output)) &&
	       text_equal(before->log, after->log, strlen(before->log));
}

bool snapshot_equal(const struct snapshot *before, const struct snapshot *after)
{
	return text_equal(before->bridge, after->bridge, sizeof(before->bridge)) &&
	       snapshot_cluster_equal(before, after);
}
