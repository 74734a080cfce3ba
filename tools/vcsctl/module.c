// SPDX-License-Identifier: GPL-2.0-only
/*
 * Version and load diagnostics for vcs.ko and the patched dlm.ko and gfs2.ko. A failed autoload
 * reports no reason, so modprobe is run again here. libkmod cannot replace that: gfs2 is loaded by
 * an "install" command, whose error is only in its output.
 */
#include <libkmod.h>
#include <limits.h>
#include <sys/utsname.h>
#include "lib/cluster/patch_level.h"
#include "lib/sys/array.h"
#include "lib/sys/file.h"
#include "lib/sys/record_dirs.h"
#include "lib/sys/strbuf.h"
#include "module.h"

#define VERSION_SIZE	64
#define DKMS_BUILD	"/usr/lib/vcs/dkms-build"
/* dkms-build writes an error file here for each kernel for which the build failed. */
#define BUILD_ERROR_DIR	STATE_DIR "/not-built/"
#define PATCHED_DKMS_BUILD	"/usr/lib/vcs/dlm-dkms-build"
#define PATCHED_BUILD_ERROR_DIR	STATE_DIR "/dlm/not-built/"

#define SECURE_BOOT \
	"Secure Boot rejects the module because its signing key is not enrolled. Run \"mokutil --import /var/lib/dkms/mok.pub\" and reboot; secure-boot.rst in /usr/share/doc/vcs-dkms describes the enrollment prompts"

DEFINE_RELEASE(struct kmod_ctx *, kmod_unref)
DEFINE_RELEASE(struct kmod_module *, kmod_module_unref)

static const char *running_release(void)
{
	static struct utsname kernel;

	uname(&kernel);
	return kernel.release;
}

/* Returns whether module @name is installed for kernel @release. @value is "" if it lacks @key. */
static bool read_module_info(const char *release, const char *name, const char *key,
			     char value[VERSION_SIZE])
{
	static const char *const no_config[] = { NULL };
	autofree char *directory = format("/lib/modules/%s", release);
	auto_release(kmod_unref) struct kmod_ctx *kmod = kmod_new(directory, no_config);
	auto_release(kmod_module_unref) struct kmod_module *module = NULL;
	struct kmod_list *info = NULL, *entry;

	*value = '\0';
	if (!kmod)
		return false;
	kmod_set_log_priority(kmod, 0);
	if (kmod_module_new_from_name(kmod, name, &module) ||
	    kmod_module_get_info(module, &info) < 0)
		return false;
	kmod_list_foreach(entry, info)
		if (!strcmp(kmod_module_info_get_key(entry), key))
			snprintf(value, VERSION_SIZE, "%s", kmod_module_info_get_value(entry));
	kmod_module_info_free_list(info);
	return true;
}

static bool all_are_installed(const char *release, const char *names)
{
	char version[VERSION_SIZE];

	for_each_word(name, names, " ")
		if (!read_module_info(release, name, "version", version))
			return false;
	return true;
}

/* Store the last line of the command's output in @line. Returns true on success. */
static bool run_shell_command(const char *command, char *line, int len)
{
	FILE *file = popen(command, "re");

	*line = '\0';
	while (file && fgets(line, len, file))
		line[strcspn(line, "\n")] = '\0';
	return file && !pclose(file);
}

const char *module_loaded_version(void)
{
	static char version[VERSION_SIZE];

	file_read_line(version, sizeof(version), "/sys/module/vcs/version");
	return version;
}

const char *module_installed_version(void)
{
	static char version[VERSION_SIZE];

	read_module_info(running_release(), "vcs", "version", version);
	return version;
}

bool module_differs_from_installed_file(const char *name)
{
	char loaded[VERSION_SIZE], installed[VERSION_SIZE];

	return file_read_line(loaded, sizeof(loaded), "/sys/module/%s/srcversion", name) &&
	       read_module_info(running_release(), name, "srcversion", installed) && *installed &&
	       strcmp(loaded, installed);
}

bool modules_are_installed(const char *release)
{
	return all_are_installed(release, "vcs vcs_cman vcs_userbridge vcs_reserve");
}

const char *grub_default_kernel(void)
{
	static char release[NAME_MAX + 1];

	run_shell_command("/usr/lib/vcs/boot-kernel current 2>/dev/null", release, sizeof(release));
	return release;
}

static bool lacks_modules(const char *release)
{
	return (strcmp(release, running_release()) && !modules_are_installed(release)) ||
	       (patched_package_is_installed() && !patched_modules_are_installed(release));
}

const char *next_kernel_without_modules(void)
{
	const char *boots = grub_default_kernel();
	static char newest[NAME_MAX + 1];
	char release[sizeof(newest)];
	bool has_kernels = false;

	if (*boots && lacks_modules(boots))
		return strcpy(newest, boots);
	strcpy(newest, running_release());
	for_each_file(path, "/lib/modules/*/kernel") {
		has_kernels = true;
		if (sscanf(path, "/lib/modules/%255[^/]", release) == 1 &&
		    strverscmp(release, newest) > 0)
			strcpy(newest, release);
	}
	return has_kernels && lacks_modules(newest) ? newest : NULL;
}

const char *module_not_installed_text(const char *release)
{
	static char reason[600];
	char remedy[300];

	file_read_line(remedy, sizeof(remedy), BUILD_ERROR_DIR "%s", release);
	snprintf(reason, sizeof(reason), "module vcs is not installed for kernel %s: %s", release,
		 *remedy ? remedy : !access(DKMS_BUILD, X_OK) ? "build it with " DKMS_BUILD :
		 "install vcs-dkms, or run \"make install\" in the source tree");
	return reason;
}

const char *module_try_load(const char *name)
{
	autofree char *command = format("LC_ALL=C /sbin/modprobe %s 2>&1", name);
	static char reason[400];
	char output[256];

	if (run_shell_command(command, output, sizeof(output)))
		return NULL;
	if (strstr(output, strerror(EKEYREJECTED)) || strstr(output, strerror(ENOKEY)))
		return SECURE_BOOT;
	snprintf(reason, sizeof(reason), "cannot load module %s: %s; see dmesg", name, output);
	return reason;
}

const char *module_retry_load_and_diagnose(void)
{
	if (!*module_installed_version())
		return module_not_installed_text(running_release());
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
	return all_are_installed(release, "dlm gfs2 vcs_dlm") &&
	       module_version_has_fixes(patched_installed_version("dlm", release));
}

const char *patched_loaded_version(const char *name)
{
	static char version[VERSION_SIZE];

	file_read_line(version, sizeof(version), "/sys/module/%s/version", name);
	return file_exists("/sys/module/%s", name) ? version : NULL;
}

const char *patched_installed_version(const char *name, const char *release)
{
	static char version[VERSION_SIZE];

	read_module_info(release, name, "version", version);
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
