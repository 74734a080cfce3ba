// SPDX-License-Identifier: GPL-2.0-only
/*
 * Version and load diagnostics for vcs.ko and the patched dlm.ko and gfs2.ko. A failed autoload
 * reports no reason, so modprobe is run again here to obtain the error.
 */
#include <errno.h>
#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "lib/sys/file.h"
#include "lib/cluster/patch_level.h"
#include "lib/cluster/record_dirs.h"
#include "module.h"

#define VERSION_FILE	"/sys/module/vcs/version"
#define DKMS_BUILD	"/usr/lib/vcs/dkms-build"
/* dkms-build writes an error file here for each kernel for which the build failed. */
#define BUILD_ERROR_DIR	STATE_DIR "/not-built/"
#define PATCHED_DKMS_BUILD	"/usr/lib/vcs/dlm-dkms-build"
#define PATCHED_BUILD_ERROR_DIR	STATE_DIR "/dlm/not-built/"

#define SECURE_BOOT \
	"Secure Boot rejects the module because its signing key is not enrolled. Run \"mokutil --import /var/lib/dkms/mok.pub\" and reboot; secure-boot.rst in /usr/share/doc/vcs-dkms describes the enrollment prompts"

static const char *read_line(FILE *file, char *line, int len)
{
	*line = '\0';
	if (file && fgets(line, len, file))
		line[strcspn(line, "\n")] = '\0';
	return line;
}

/* Run @command and store the last line of its output in @line. Returns true on success. */
static bool run_shell_command(const char *command, char *line, int len)
{
	FILE *file = popen(command, "re");
	char next[256];

	read_line(file, line, len);
	while (file && *read_line(file, next, sizeof(next)))
		snprintf(line, len, "%s", next);
	return file && !pclose(file);
}

const char *module_loaded_version(void)
{
	static char version[64];

	file_read_line(version, sizeof(version), VERSION_FILE);
	return version;
}

const char *module_installed_version(void)
{
	static char version[64];

	run_shell_command("/sbin/modinfo -F version vcs 2>/dev/null", version, sizeof(version));
	return version;
}

bool module_differs_from_installed_file(const char *name)
{
	char command[100], loaded[64], installed[64];

	if (!file_read_line(loaded, sizeof(loaded), "/sys/module/%s/srcversion", name))
		return false;
	snprintf(command, sizeof(command), "/sbin/modinfo -F srcversion %s 2>/dev/null", name);
	run_shell_command(command, installed, sizeof(installed));
	return *installed && strcmp(loaded, installed);
}

static bool modinfo_finds(const char *release, const char *names)
{
	char command[NAME_MAX + 100], line[2];

	snprintf(command, sizeof(command), "/sbin/modinfo -k '%s' %s >/dev/null 2>&1", release,
		 names);
	return run_shell_command(command, line, sizeof(line));
}

bool modules_are_installed(const char *release)
{
	return modinfo_finds(release, "vcs vcs_cman vcs_userbridge vcs_reserve");
}

const char *grub_default_kernel(void)
{
	static char release[NAME_MAX + 1];

	run_shell_command("/usr/lib/vcs/boot-kernel current 2>/dev/null", release, sizeof(release));
	return release;
}

static bool lacks_modules(const char *release, const char *running)
{
	return (strcmp(release, running) && !modules_are_installed(release)) ||
	       (patched_package_is_installed() && !patched_modules_are_installed(release));
}

const char *next_kernel_without_modules(void)
{
	const char *release = grub_default_kernel();
	static char newest[NAME_MAX + 1];
	struct utsname running;
	glob_t kernels;

	uname(&running);
	if (*release && lacks_modules(release, running.release))
		return strcpy(newest, release);
	snprintf(newest, sizeof(newest), "%s", running.release);
	if (glob("/lib/modules/*/kernel", 0, NULL, &kernels))
		return NULL;
	for (size_t i = 0; i < kernels.gl_pathc; i++) {
		release = basename(dirname(kernels.gl_pathv[i]));
		if (strverscmp(release, newest) > 0)
			snprintf(newest, sizeof(newest), "%s", release);
	}
	globfree(&kernels);
	return lacks_modules(newest, running.release) ? newest : NULL;
}

const char *module_not_installed_text(const char *release)
{
	static char reason[600];
	char remedy[300];

	file_read_line(remedy, sizeof(remedy), BUILD_ERROR_DIR "%s", release);
	if (!*remedy)
		snprintf(remedy, sizeof(remedy), "%s", access(DKMS_BUILD, X_OK) ?
			 "install vcs-dkms, or run \"make install\" in the source tree" :
			 "build it with " DKMS_BUILD);
	snprintf(reason, sizeof(reason), "module vcs is not installed for kernel %s: %s", release,
		 remedy);
	return reason;
}

const char *module_try_load(const char *name)
{
	char command[100], output[256];
	static char reason[400];

	snprintf(command, sizeof(command), "LC_ALL=C /sbin/modprobe %s 2>&1", name);
	if (run_shell_command(command, output, sizeof(output)))
		return NULL;
	if (strstr(output, strerror(EKEYREJECTED)) || strstr(output, strerror(ENOKEY)))
		return SECURE_BOOT;
	snprintf(reason, sizeof(reason), "cannot load module %s: %s; see dmesg", name, output);
	return reason;
}

const char *module_retry_load_and_diagnose(void)
{
	struct utsname kernel;

	uname(&kernel);
	if (!*module_installed_version())
		return module_not_installed_text(kernel.release);
	return module_try_load("vcs") ?:
	       "module vcs was not loaded, so vcsctl has loaded it; run this command again";
}

bool patched_package_is_installed(void)
{
	return !access(PATCHED_DKMS_BUILD, X_OK);
}

/* The package installs all three modules or none, and the kernel has no vcs_dlm of its own. */
bool patched_modules_are_installed(const char *release)
{
	return modinfo_finds(release, "dlm gfs2 vcs_dlm") &&
	       module_version_has_fixes(patched_installed_version("dlm", release));
}

const char *patched_loaded_version(const char *name)
{
	static char version[64];
	char directory[100];

	snprintf(directory, sizeof(directory), "/sys/module/%s", name);
	if (access(directory, F_OK))
		return NULL;
	file_read_line(version, sizeof(version), "%s/version", directory);
	return version;
}

const char *patched_installed_version(const char *name, const char *release)
{
	char command[NAME_MAX + 100];
	static char version[64];

	snprintf(command, sizeof(command), "/sbin/modinfo -k '%s' -F version %s 2>/dev/null",
		 release, name);
	run_shell_command(command, version, sizeof(version));
	return version;
}

const char *patched_build_error(const char *release)
{
	static char error[400];

	file_read_line(error, sizeof(error), PATCHED_BUILD_ERROR_DIR "%s", release);
	return error;
}

const char *patched_not_installed_text(const char *release)
{
	const char *error = patched_build_error(release);
	static char reason[800];

	snprintf(reason, sizeof(reason),
		 "the fixed DLM and GFS2 are not installed for kernel %s: %s", release,
		 *error ? error : "build them with " PATCHED_DKMS_BUILD);
	return reason;
}
