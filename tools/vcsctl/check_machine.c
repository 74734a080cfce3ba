// SPDX-License-Identifier: GPL-2.0-only
#include <glob.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include "../../include/vcs_version.h"
#include "check.h"
#include "module.h"

#define ROOM	(1 << 20)

static void check_version(struct check *check, const char *running)
{
	const char *loaded, *installed = module_installed();
	struct vcs_client *client;

	/* Opening a client autoloads the module. */
	if (vcs_client_open(&client, NULL)) {
		check_say(check, CHECK_BAD, "module", "%s", module_missing());
		return;
	}
	vcs_client_close(client);
	loaded = module_loaded();
	if (!*installed)
		check_say(check, CHECK_LOOK, "module",
			  "version %s is loaded, but will be missing after a reboot: %s",
			  loaded, module_absent(running));
	else if (strcmp(loaded, installed))
		check_say(check, CHECK_LOOK, "module",
			  "version %s is loaded, but %s is installed; leave the cluster, run \"modprobe -r vcs_cman vcs_userbridge vcs_reserve vcs\", and join again",
			  loaded, installed);
	else if (strcmp(loaded, VCS_VERSION))
		check_say(check, CHECK_LOOK, "module",
			  "module version %s does not match vcsctl version %s; install both from the same release",
			  *loaded ? loaded : "unknown", VCS_VERSION);
	else
		check_say(check, CHECK_OK, "module", "%s", VCS_VERSION);
}

/*
 * Without the modules, the node cannot rejoin after a reboot. Check what is installed, because a
 * build may never have been attempted. The boot loader chooses the newest kernel, so an older one
 * only gets a warning.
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
		if (strcmp(release, running) && !module_available(release))
			check_say(check, strverscmp(release, running) > 0 ? CHECK_BAD : CHECK_LOOK,
				  "module", "%s", module_absent(release));
	}
	globfree(&kernels);
}

/* A full filesystem breaks logging, daemon startup and updates. */
static void check_disks(struct check *check)
{
	static const char *const places[] = { "/", "/var", "/var/log", "/run", "/tmp" };
	struct statvfs disk;
	bool full = false;
	struct stat place;
	dev_t said = 0;
	size_t i;

	for (i = 0; i < sizeof(places) / sizeof(*places); i++) {
		/* A memory-backed filesystem may have no size limit. */
		if (statvfs(places[i], &disk) || !disk.f_blocks ||
		    disk.f_flag & ST_RDONLY ||
		    (disk.f_bavail * disk.f_frsize >= ROOM &&
		     (!disk.f_files || disk.f_favail)))
			continue;
		if (stat(places[i], &place) || (full && place.st_dev == said))
			continue;
		said = place.st_dev;
		full = true;
		check_say(check, CHECK_BAD, "disk", "%s is full; see \"%s %s\" and free some space",
			  places[i], disk.f_files && !disk.f_favail ? "df -i" : "df -h",
			  places[i]);
	}
	if (!full)
		check_say(check, CHECK_OK, "disk", "enough free space");
}

static void check_clock(struct check *check)
{
	struct timex clock = { 0 };

	if (adjtimex(&clock) == TIME_ERROR || clock.status & STA_UNSYNC)
		check_say(check, CHECK_LOOK, "clock",
			  "not synchronized, so logs cannot be compared between nodes; install chrony");
	else
		check_say(check, CHECK_OK, "clock", "synchronized");
}

void check_machine(struct check *check)
{
	struct utsname running;

	uname(&running);
	check_version(check, running.release);
	check_other_kernels(check, running.release);
	check_disks(check);
	check_clock(check);
}
