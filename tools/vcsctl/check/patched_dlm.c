// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: the patched DLM. If vcs-dlm-dkms cannot build the module for a kernel, apt still
 * succeeds, and that kernel uses its stock DLM.
 */
#include <glob.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "lib/direct_io.h"
#include "vcsctl/module.h"
#include "check.h"

#define MODULES_DIR	"/lib/modules/"

/*
 * Report that kernel @release lacks the patched DLM. This is normally a warning. It is a failure if
 * the next boot could lose the direct I/O fix, that is, if the loaded DLM has the fix and @release
 * is not older than the running kernel.
 */
static void report_missing_patched_dlm(struct check *check, const char *release,
				       const char *running)
{
	const char *loaded = dlm_loaded_version();
	bool loses_fix = loaded && dlm_version_has_direct_io_fix(loaded) &&
			 strverscmp(release, running) >= 0;

	check_report(check, loses_fix ? CHECK_FAIL : CHECK_WARN, "DLM",
		     "the patched module is not installed for kernel %s, so the stock module is used%s: %s",
		     release, loses_fix ? " after a reboot" : "", dlm_build_error_text(release));
}

static void check_loaded_dlm_module(struct check *check, const char *installed,
				    const char *load_error)
{
	const char *loaded = dlm_loaded_version();

	if (load_error)
		check_report(check, CHECK_FAIL, "DLM",
			     "patched module %s does not load, so this node cannot mount GFS2: %s",
			     installed, load_error);
	else if (loaded && !strcmp(loaded, installed) && module_differs_from_installed_file("dlm"))
		check_report(check, CHECK_WARN, "DLM",
			     "the loaded and the installed module are different builds of %s; run \"vcsctl node drain\" and reboot",
			     installed);
	else if (!loaded || !strcmp(loaded, installed))
		check_report(check, CHECK_OK, "DLM", "patched module %s is %s", installed,
			     loaded ? "loaded" : "installed");
	else
		check_report(check, CHECK_WARN, "DLM",
			     "patched module %s is installed, but %s is still loaded; run \"vcsctl node drain\" and reboot",
			     installed, *loaded ? loaded : "the stock module");
}

void check_patched_dlm(struct check *check)
{
	const char *installed, *load_error = NULL;
	struct utsname running;
	glob_t kernels;
	char *release;

	if (!dlm_package_is_installed() || glob(MODULES_DIR "*/kernel/fs/dlm", 0, NULL, &kernels))
		return;
	uname(&running);
	/*
	 * Test that the patched module loads. If the kernel rejects the module, modprobe does not
	 * fall back to the stock module, so this node would have no DLM.
	 */
	if (!dlm_loaded_version() && !geteuid() && *dlm_installed_version(running.release))
		load_error = module_try_load("dlm");
	for (size_t i = 0; i < kernels.gl_pathc; i++) {
		release = kernels.gl_pathv[i] + strlen(MODULES_DIR);
		*strchr(release, '/') = '\0';
		installed = dlm_installed_version(release);
		if (!*installed)
			report_missing_patched_dlm(check, release, running.release);
		else if (!strcmp(release, running.release))
			check_loaded_dlm_module(check, installed, load_error);
	}
	globfree(&kernels);
}
