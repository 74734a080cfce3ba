// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: the kernel modules, free disk space and the clock of the local host. */
#include <glob.h>
#include <libgen.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include "../../../include/vcs_version.h"
#include "vcsctl/module.h"
#include "check.h"

#define MIN_FREE_BYTES	(1 << 20)

static void check_module_version(struct check *check, const char *running)
{
	const char *loaded, *installed = module_installed_version();
	struct vcs_client *client;

	/* Opening a client autoloads the module. */
	if (vcs_client_open(&client, NULL)) {
		check_report(check, CHECK_FAIL, "module", "%s", module_diagnose_load_failure());
		return;
	}
	vcs_client_close(client);
	loaded = module_loaded_version();
	if (!*installed)
		check_report(check, CHECK_WARN, "module",
			     "version %s is loaded, but will not be available after a reboot: %s",
			     loaded, module_not_installed_text(running));
	else if (strcmp(loaded, installed))
		check_report(check, CHECK_WARN, "module",
			     "version %s is loaded, but %s is installed; leave the cluster, run \"modprobe -r vcs_cman vcs_userbridge vcs_reserve vcs\", and join again",
			     loaded, installed);
	else if (strcmp(loaded, VCS_VERSION))
		check_report(check, CHECK_WARN, "module",
			     "module version %s does not match vcsctl version %s; install both from the same release",
			     *loaded ? loaded : "unknown", VCS_VERSION);
	else
		check_report(check, CHECK_OK, "module", "%s", VCS_VERSION);
}

/*
 * Report installed kernels that lack the modules, because this node could not rejoin after booting
 * them. The result is FAIL for a kernel newer than the running one, since it boots by default, and
 * WARN for an older kernel.
 */
static void check_other_kernels(struct check *check, const char *running)
{
	const char *release;
	glob_t kernels;
	size_t i;

	if (glob("/lib/modules/*/kernel", 0, NULL, &kernels))
		return;
	for (i = 0; i < kernels.gl_pathc; i++) {
		release = basename(dirname(kernels.gl_pathv[i]));
		if (strcmp(release, running) && !modules_are_installed(release))
			check_report(check,
				     strverscmp(release, running) > 0 ? CHECK_FAIL : CHECK_WARN,
				     "module", "%s", module_not_installed_text(release));
	}
	globfree(&kernels);
}

/*
 * Check the local filesystems that logging, daemon startup and updates need for free space. GFS2 is
 * not checked, because statfs() can block on a cluster lock.
 */
static void check_free_space(struct check *check)
{
	static const char *const paths[] = { "/", "/var", "/var/log", "/run", "/tmp" };
	struct statvfs disk;
	bool full = false;
	struct stat st;
	dev_t reported_dev = 0;
	size_t i;

	for (i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		/* f_blocks is 0 for a memory-backed filesystem without a size limit. */
		if (statvfs(paths[i], &disk) || !disk.f_blocks ||
		    disk.f_flag & ST_RDONLY ||
		    (disk.f_bavail * disk.f_frsize >= MIN_FREE_BYTES &&
		     (!disk.f_files || disk.f_favail)))
			continue;
		if (stat(paths[i], &st) || (full && st.st_dev == reported_dev))
			continue;
		reported_dev = st.st_dev;
		full = true;
		check_report(check, CHECK_FAIL, "disk",
			     "%s is full; see \"%s %s\" and free some space", paths[i],
			     disk.f_files && !disk.f_favail ? "df -i" : "df -h", paths[i]);
	}
	if (!full)
		check_report(check, CHECK_OK, "disk",
			     "/, /var, /var/log, /run and /tmp have free space; GFS2 is not checked, see \"df -t gfs2\"");
}

static void check_clock_sync(struct check *check)
{
	struct timex clock = { 0 };

	if (adjtimex(&clock) == TIME_ERROR || clock.status & STA_UNSYNC)
		check_report(check, CHECK_WARN, "clock",
			     "not synchronized with a time server, so logs cannot be compared between nodes; install chrony");
	else
		check_report(check, CHECK_OK, "clock", "synchronized");
}

void check_host(struct check *check)
{
	struct utsname running;

	uname(&running);
	check_module_version(check, running.release);
	check_other_kernels(check, running.release);
	check_free_space(check);
	check_clock_sync(check);
}
