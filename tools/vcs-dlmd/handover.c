// SPDX-License-Identifier: GPL-2.0-only
/* See handover.h. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/pidfd.h>
#include <sys/wait.h>
#include <syslog.h>
#include <unistd.h>
#include "lib/log.h"
#include "handover.h"

#define TRIAL_MS	3000	/* filesystems wait meanwhile */

static char program[PATH_MAX];

void handover_start(void)
{
	if (readlink("/proc/self/exe", program, sizeof(program) - 1) < 0)
		log_text(LOG_ERR, "/proc/self/exe: %m");
}

static bool pass(const struct handover *h, void *data, size_t len)
{
	return (h->writes ? fwrite(data, 1, len, h->file) :
			    fread(data, 1, len, h->file)) == len;
}

/* Its length goes before each part: another release may have another one. */
void handover_pass(struct handover *h, void *data, size_t len)
{
	size_t stored = len;

	if (!h->broken && pass(h, &stored, sizeof(stored)) && stored == len &&
	    pass(h, data, len))
		return;
	h->broken = true;
	if (!h->writes)
		memset(data, 0, len);
}

bool handover_write(struct handover *h)
{
	int fd = memfd_create("vcs-dlmd", 0);

	*h = (struct handover){ .writes = true };
	if (fd >= 0)
		h->file = fdopen(fd, "w+");
	if (h->file)
		return true;
	log_text(LOG_ERR, "no memory to hand over: %m");
	if (fd >= 0)
		close(fd);
	return false;
}

void handover_read(struct handover *h, int fd)
{
	*h = (struct handover){ .file = fdopen(fd, "r") };
	h->broken = !h->file || fseek(h->file, 0, SEEK_SET);
}

bool handover_is_whole(struct handover *h)
{
	return !h->broken && fgetc(h->file) == EOF && feof(h->file);
}

/* Ends it if it takes too long. */
static bool succeeds(pid_t pid)
{
	struct pollfd end = { .fd = pidfd_open(pid, 0), .events = POLLIN };
	int status;

	if (end.fd < 0 || poll(&end, 1, TRIAL_MS) != 1)
		kill(pid, SIGKILL);
	if (end.fd >= 0)
		close(end.fd);
	return waitpid(pid, &status, 0) == pid && WIFEXITED(status) &&
	       !WEXITSTATUS(status);
}

/* It may lack a library, or be of a release that does not know this state. */
static bool passes_trial(char *state, const char *cluster)
{
	char *const argv[] = { program, "--try", state, (char *)cluster, NULL };
	pid_t pid;

	errno = posix_spawn(&pid, program, NULL, NULL, argv, environ);
	return !errno && succeeds(pid);
}

static void keep_open(const int *fds, size_t nr_fds, bool open)
{
	size_t i;

	for (i = 0; i < nr_fds; i++)
		fcntl(fds[i], F_SETFD, open ? 0 : FD_CLOEXEC);
}

void handover_become(struct handover *h, const char *cluster, const int *fds,
		     size_t nr_fds)
{
	char state[16];
	char *const argv[] = { program, "-f", "--state", state, (char *)cluster, NULL };

	h->broken |= fflush(h->file);
	snprintf(state, sizeof(state), "%d", fileno(h->file));
	if (!h->broken && passes_trial(state, cluster)) {
		keep_open(fds, nr_fds, true);
		execv(program, argv);
		keep_open(fds, nr_fds, false);
	}
	log_text(LOG_ERR, "%s cannot take over, and this one goes on: %s", program,
		 h->broken ? "no memory" : "it fails, or is of a release that knows another state");
	fclose(h->file);
}
