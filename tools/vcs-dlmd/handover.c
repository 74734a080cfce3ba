// SPDX-License-Identifier: GPL-2.0-only
/* Serialization of the daemon's state to a memfd, and exec() of the installed binary. */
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

/* Time limit for the new binary's dry run. It is short because all lockspaces are paused. */
#define DRY_RUN_TIMEOUT_MS	3000

static char exe_path[PATH_MAX];

void handover_init(void)
{
	if (readlink("/proc/self/exe", exe_path, sizeof(exe_path) - 1) < 0)
		log_text(LOG_ERR, "cannot read the link /proc/self/exe: %m");
}

static bool write_or_read_bytes(const struct handover *h, void *data, size_t len)
{
	return (h->saving ? fwrite(data, 1, len, h->file) : fread(data, 1, len, h->file)) == len;
}

/* Save or load one field. The length is stored too, to detect a layout change between releases. */
void handover_save_or_restore(struct handover *h, void *data, size_t len)
{
	size_t stored = len;

	if (!h->failed && write_or_read_bytes(h, &stored, sizeof(stored)) && stored == len &&
	    write_or_read_bytes(h, data, len))
		return;
	h->failed = true;
	if (!h->saving)
		memset(data, 0, len);
}

bool handover_open_save(struct handover *h)
{
	int fd = memfd_create("vcs-dlmd", 0);

	*h = (struct handover){ .saving = true };
	if (fd >= 0)
		h->file = fdopen(fd, "w+");
	if (h->file)
		return true;
	log_text(LOG_ERR, "cannot create the handover file: %m");
	if (fd >= 0)
		close(fd);
	return false;
}

void handover_open_load(struct handover *h, int fd)
{
	*h = (struct handover){ .file = fdopen(fd, "r") };
	h->failed = !h->file || fseek(h->file, 0, SEEK_SET);
}

bool handover_is_fully_read(struct handover *h)
{
	return !h->failed && fgetc(h->file) == EOF && feof(h->file);
}

/* Wait for the child, killing it after DRY_RUN_TIMEOUT_MS. Returns true on exit status 0. */
static bool wait_for_dry_run(pid_t pid)
{
	struct pollfd pfd = { .fd = pidfd_open(pid, 0), .events = POLLIN };
	int status;

	if (pfd.fd < 0 || poll(&pfd, 1, DRY_RUN_TIMEOUT_MS) != 1)
		kill(pid, SIGKILL);
	if (pfd.fd >= 0)
		close(pfd.fd);
	return waitpid(pid, &status, 0) == pid && WIFEXITED(status) && !WEXITSTATUS(status);
}

/* Return true if the new binary runs and can load the saved state. */
static bool dry_run_new_binary(char *state, const char *cluster)
{
	char *const argv[] = { exe_path, "--try", state, (char *)cluster, NULL };
	pid_t pid;

	errno = posix_spawn(&pid, exe_path, NULL, NULL, argv, environ);
	return !errno && wait_for_dry_run(pid);
}

static void set_fds_inheritable(const int *fds, size_t nr_fds, bool inherit)
{
	size_t i;

	for (i = 0; i < nr_fds; i++)
		fcntl(fds[i], F_SETFD, inherit ? 0 : FD_CLOEXEC);
}

void handover_exec(struct handover *h, const char *cluster, const int *fds, size_t nr_fds)
{
	char state[16];
	char *const argv[] = { exe_path, "-f", "--state", state, (char *)cluster, NULL };

	h->failed |= fflush(h->file);
	snprintf(state, sizeof(state), "%d", fileno(h->file));
	if (!h->failed && dry_run_new_binary(state, cluster)) {
		set_fds_inheritable(fds, nr_fds, true);
		execv(exe_path, argv);
		set_fds_inheritable(fds, nr_fds, false);
	}
	log_text(LOG_ERR, "cannot hand over to %s, continuing with the running daemon: %s",
		 exe_path,
		 h->failed ? "out of memory" :
			     "the new binary failed to run or to load the running daemon's state");
	fclose(h->file);
}
