// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcs-gfs2-guard claims a shared filesystem for a writer that takes no locks (safety.rst, D6). It
 * is installed in place of the programs of gfs2-utils, and gfs2.ko runs it for a mount that
 * overrides the locking.
 *
 * A child process, the holder, takes the claim, and keeps it until the writer is gone. The parent
 * then becomes the real program, or exits to let the mount proceed. The holder has its own session,
 * so the user can suspend or kill the program without affecting the cluster.
 */
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/pidfd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include "lib/cluster/fs_claim.h"
#include "lib/sys/array.h"
#include "lib/sys/file.h"
#include "programs.h"

#define REAL_PROGRAM	"/usr/sbin/%s.distrib"
#define POLL_MS		100

enum { EXIT_USAGE = 2 };

struct writer {
	const char *name;		/* the prefix of messages */
	dev_t device;
	char path[DISK_PATH_MAX];	/* of @device */
	struct gfs2_super super;
	bool is_mount;
	/* A sysfs attribute of the mount, or a pidfd of the program. */
	int fd;
};

static const char usage_text[] = "usage: vcs-gfs2-guard --mount NAME\n"
"\n"
"Keep other nodes from using a GFS2 filesystem while this node writes to it without\n"
"locks. The kernel runs this program, and so do mkfs.gfs2, fsck.gfs2, tunegfs2 and\n"
"gfs2_edit. See vcs-gfs2-guard(8).\n";

[[gnu::format(printf, 2, 3)]]
static bool refuse(const struct writer *writer, const char *format, ...)
{
	const char *level = writer->is_mount ? "<3>" : "";
	char reason[CLAIM_REASON_MAX];
	va_list args;

	va_start(args, format);
	vsnprintf(reason, sizeof(reason), format, args);
	va_end(args);
	fprintf(stderr, "%s%s: refusing to use %s: %s\n", level, writer->name, writer->path,
		reason);
	fprintf(stderr, "%s%s: for a copy, or in an emergency, see \"vcsctl help fs override\"\n",
		level, writer->name);
	return false;
}

/* A mount needs no action if the claim is lost, because the core then reboots this node. */
static void wait_for_unmount(const struct writer *writer, struct fs_claim *claim)
{
	char byte;

	while (pread(writer->fd, &byte, 1, 0) >= 0 || errno != ENODEV)
		fs_claim_poll(claim, -1, POLL_MS);
}

static void wait_for_program(const struct writer *writer, struct fs_claim *claim)
{
	bool killed = false;

	while (!fs_claim_poll(claim, writer->fd, -1)) {
		if (!claim->lost || killed)
			continue;
		killed = true;
		pidfd_send_signal(writer->fd, SIGKILL, NULL, 0);
		fprintf(stderr, "%s: killed, because this node was evicted\n", writer->name);
	}
	/* A program that was killed can leave dirty pages behind. */
	file_sync(writer->path);
}

[[noreturn]] static void run_holder(const struct writer *writer, int ready)
{
	static const int ignored[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM, SIGTTOU };
	struct fs_claim claim;

	setsid();
	/* Survive a "killall" of the program, and the OOM killer. */
	prctl(PR_SET_NAME, "vcs-gfs2-guard");
	for_each_of(signo, ignored)
		signal(*signo, SIG_IGN);
	(void)file_write_value("-1000", "/proc/self/oom_score_adj");

	if (!fs_claim_take(&claim, writer->device, &writer->super, writer->is_mount)) {
		refuse(writer, "%s", claim.reason);
		_exit(1);
	}
	if (write(ready, "", 1) == 1)
		(writer->is_mount ? wait_for_unmount : wait_for_program)(writer, &claim);
	fs_claim_release(&claim);
	_exit(0);
}

/* Returns true once the holder has the claim. */
static bool start_holder(const struct writer *writer)
{
	int ready[2];
	pid_t holder = writer->fd < 0 || pipe2(ready, O_CLOEXEC) ? -1 : fork();
	char byte;

	if (holder < 0)
		return refuse(writer, "cannot start a process to guard it: %m");
	if (!holder) {
		close(ready[0]);
		run_holder(writer, ready[1]);
	}
	close(ready[1]);
	return read(ready[0], &byte, 1) == 1;
}

/* @name is the mount's directory in /sys/fs/gfs2. */
static bool guard_mount(const char *name)
{
	struct writer writer = { .name = "vcs-gfs2-guard", .path = "the device", .is_mount = true };
	char id[PATH_MAX];

	/* The kernel starts its helpers without descriptors. */
	for (int fd = 0; fd >= 0 && fd < STDERR_FILENO;)
		fd = open("/dev/kmsg", O_WRONLY);
	snprintf(id, sizeof(id), "/sys/fs/gfs2/%s/id", name);
	if (!file_read_devno(&writer.device, id))
		return refuse(&writer, "cannot read %s", id);
	disk_find_path(writer.path, writer.device);
	if (fs_claim_is_overridden(writer.device))
		return true;
	if (!gfs2_super_read(writer.device, &writer.super))
		return refuse(&writer, "cannot read the superblock: %m");
	if (writer.super.kind != SUPER_SHARED)
		return refuse(&writer,
			      "other nodes would mount it without locks; store the options with \"tunegfs2 -o lockproto=lock_dlm,locktable=%s\"",
			      name);
	writer.fd = open(id, O_RDONLY);
	return start_holder(&writer);
}

/* Claim the shared filesystem that any of the arguments names. */
static bool guard_program(const struct program *program, char **argv)
{
	struct writer shared = { 0 };

	for (char **arg = argv + 1; *arg; arg++) {
		struct writer writer = { .name = program->name };
		struct stat st;

		if (stat(*arg, &st) || !S_ISBLK(st.st_mode) || fs_claim_is_overridden(st.st_rdev))
			continue;
		writer.device = st.st_rdev;
		snprintf(writer.path, sizeof(writer.path), "%s", *arg);
		if (!gfs2_super_read(writer.device, &writer.super))
			return refuse(&writer, "cannot read the superblock: %m");
		if (writer.super.kind == SUPER_NONE && program->repairs_superblock)
			return refuse(&writer,
				      "it has no GFS2 superblock, so its users are unknown; check the device name");
		if (writer.super.kind != SUPER_SHARED)
			continue;
		if (shared.device)
			return refuse(&writer, "%s is also a GFS2 filesystem; name only one",
				      shared.path);
		shared = writer;
	}
	if (!shared.device)
		return true;
	shared.fd = pidfd_open(getpid(), 0);
	return start_holder(&shared);
}

static int run_program(const struct program *program, int argc, char **argv)
{
	bool read_only = program->is_read_only && program->is_read_only(argc, argv);
	char real[64];

	snprintf(real, sizeof(real), REAL_PROGRAM, program->name);
	if (!access(real, X_OK)) {
		if (!read_only && !guard_program(program, argv))
			return program->refusal_status;
		execv(real, argv);
	}
	fprintf(stderr, "%s: cannot run %s: %m; install gfs2-utils\n", program->name, real);
	return program->refusal_status;
}

int main(int argc, char **argv)
{
	const struct program *program = program_find(program_invocation_short_name);

	if (program)
		return run_program(program, argc, argv);
	if (argc == 3 && !strcmp(argv[1], "--mount"))
		return !guard_mount(argv[2]);

	bool help = argc == 2 && (!strcmp(argv[1], "-h") || !strcmp(argv[1], "--help"));

	fputs(usage_text, help ? stdout : stderr);
	return help ? 0 : EXIT_USAGE;
}
