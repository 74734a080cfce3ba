// SPDX-License-Identifier: GPL-2.0-only
/* vcsctl check: the kernel, daemons, free disk space and the clock of the local host. */
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "../../../include/vcs_version.h"
#include "lib/sys/file.h"
#include "vcsctl/module.h"
#include "check.h"

#define MIN_FREE_BYTES	(1 << 20)
#define APPLY_SYSCTLS \
	"remove whatever overrides 60-vcs.conf in /etc/sysctl.d, and run \"systemctl restart systemd-sysctl\""
#define RELOAD_MODULES \
	"leave the cluster, stop vcs-pathd and vcs-watchdogd if they are running, run \"modprobe -r vcs_cman vcs_userbridge vcs_reserve vcs\", and join again"

/* Returns the name of a loaded module that differs from its installed file, or NULL. */
static const char *find_outdated_loaded_module(void)
{
	static const char *const names[] = { "vcs", "vcs_cman", "vcs_userbridge", "vcs_reserve" };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (module_differs_from_installed_file(names[i]))
			return names[i];
	return NULL;
}

static void check_module_version(struct check *check, const char *running)
{
	const char *loaded, *replaced, *installed = module_installed_version();
	struct vcs_client *client;

	/* vcs_client_open() autoloads the kernel module. */
	if (vcs_client_open(&client, NULL)) {
		check_report(check, CHECK_FAIL, "module", "%s", module_retry_load_and_diagnose());
		return;
	}
	vcs_client_close(client);
	loaded = module_loaded_version();
	replaced = find_outdated_loaded_module();
	if (!*installed)
		check_report(check, CHECK_WARN, "module",
			     "version %s is loaded, but will not be available after a reboot: %s",
			     loaded, module_not_installed_text(running));
	else if (strcmp(loaded, installed))
		check_report(check, CHECK_WARN, "module",
			     "version %s is loaded, but %s is installed; " RELOAD_MODULES,
			     loaded, installed);
	else if (replaced)
		check_report(check, CHECK_WARN, "module",
			     "the loaded module %s and the installed one are different builds of version %s; "
			     RELOAD_MODULES, replaced, loaded);
	else if (strcmp(loaded, VCS_VERSION))
		check_report(check, CHECK_WARN, "module",
			     "module version %s does not match vcsctl version %s; install both from the same release",
			     *loaded ? loaded : "unknown", VCS_VERSION);
	else
		check_report(check, CHECK_OK, "module", "%s", VCS_VERSION);
}

static bool files_differ(const char *first_path, const char *second_path)
{
	FILE *first = fopen(first_path, "re"), *second = fopen(second_path, "re");
	bool differ = false;
	int byte = 0;

	while (first && second && !differ && byte != EOF) {
		byte = getc_unlocked(first);
		differ = byte != getc_unlocked(second);
	}
	if (first)
		fclose(first);
	if (second)
		fclose(second);
	return differ;
}

/*
 * Detects a daemon that is still running an outdated binary. Returns true if the process at @exe
 * (/proc/PID/exe) runs program @name, and the installed binary differs from the running one.
 *
 * The files are compared because the "(deleted)" suffix is not enough: reinstalling the same build
 * also deletes the old file.
 */
static bool executable_was_replaced(const char *exe, const char *name)
{
	char target[PATH_MAX] = "", path[2 * PATH_MAX], suffix[64];
	struct stat process;

	snprintf(suffix, sizeof(suffix), "/%s (deleted)", name);
	/* Skip other users' processes: their owner could replace the file with a blocking FIFO. */
	if (readlink(exe, target, sizeof(target) - 1) < 0 ||
	    strcmp(strrchr(target, '/') ?: "", suffix) ||
	    lstat(exe, &process) || process.st_uid != geteuid())
		return false;
	*strrchr(target, ' ') = '\0';
	snprintf(path, sizeof(path), "%.*s/root%s", (int)(strrchr(exe, '/') - exe), exe, target);
	return files_differ(exe, path);
}

static void check_running_daemons_are_current(struct check *check)
{
	static const struct {
		const char *name, *remedy;
	} daemons[] = {
		{ "vcs-fenced", "run \"systemctl restart vcs-fenced\"" },
		{ "vcs-dlmd", "run \"systemctl reload 'vcs-dlmd@*'\"" },
		{ "vcs-guestd", "run \"systemctl restart 'vcs-guestd@*'\"" },
		{ "vcs-pathd", "run \"systemctl restart vcs-pathd\"" },
		{ "vcs-watchdogd", "run \"vcsctl node drain\" and reboot" },
		{ "vcs-corosyncd", "run \"systemctl restart vcs-corosyncd\"" },
		{ "vcsctl",
		  "if that PID belongs to vcs@.service, run \"vcsctl node drain\" and reboot; otherwise, restart that process"
		},
	};
	glob_t links = { 0 };

	glob("/proc/[0-9]*/exe", 0, NULL, &links);
	for (size_t i = 0; i < sizeof(daemons) / sizeof(*daemons); i++) {
		for (size_t j = 0; j < links.gl_pathc; j++) {
			if (!executable_was_replaced(links.gl_pathv[j], daemons[i].name))
				continue;
			check_report(check, CHECK_WARN, "daemons",
				     "the running %s (PID %d) is not the installed build; %s",
				     daemons[i].name, atoi(links.gl_pathv[j] + strlen("/proc/")),
				     daemons[i].remedy);
			break;
		}
	}
	globfree(&links);
}

void report_kernel_without_modules(struct check *check, const char *subject, const char *release,
				   const char *running, const char *reason)
{
	const char *boots = grub_default_kernel();
	int age = strverscmp(running, release);

	if (*boots && strcmp(boots, release) && age < 0)
		check_report(check, CHECK_WARN, subject, "GRUB boots kernel %s, because %s", boots,
			     reason);
	else
		check_report(check, age <= 0 || !strcmp(boots, release) ? CHECK_FAIL : CHECK_WARN,
			     subject, "%s", reason);
}

static void check_other_kernels_have_modules(struct check *check, const char *running)
{
	const char *release;
	glob_t kernels;
	size_t i;

	if (glob("/lib/modules/*/kernel", 0, NULL, &kernels))
		return;
	for (i = 0; i < kernels.gl_pathc; i++) {
		release = basename(dirname(kernels.gl_pathv[i]));
		if (strcmp(release, running) && !modules_are_installed(release))
			report_kernel_without_modules(check, "module", release, running,
						      module_not_installed_text(release));
	}
	globfree(&kernels);
}

/*
 * Check the free space of the local filesystems that are needed for logging, daemon startup and
 * updates. GFS2 is not checked, because statfs() can block on a cluster lock.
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
			     "/, /var, /var/log, /run and /tmp have free space (GFS2 is not checked; see \"df -t gfs2\")");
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

static bool sysctl_is_zero(const char *name)
{
	char value[16];

	return file_read_line(value, sizeof(value), "/proc/sys/kernel/%s", name) &&
	       !strcmp(value, "0");
}

static void check_sysctls(struct check *check)
{
	if (sysctl_is_zero("panic_on_oops"))
		check_report(check, CHECK_FAIL, "sysctl",
			     "kernel.panic_on_oops is 0, so an oops on this node can block the cluster; "
			     APPLY_SYSCTLS);
	else if (sysctl_is_zero("panic"))
		check_report(check, CHECK_WARN, "sysctl",
			     "kernel.panic is 0, so this node does not reboot after a panic; "
			     APPLY_SYSCTLS);
	else
		check_report(check, CHECK_OK, "sysctl", "the node reboots after an oops");
}

void check_host(struct check *check)
{
	struct utsname running;

	uname(&running);
	check_module_version(check, running.release);
	check_other_kernels_have_modules(check, running.release);
	check_sysctls(check);
	check_running_daemons_are_current(check);
	check_free_space(check);
	check_clock_sync(check);
}
