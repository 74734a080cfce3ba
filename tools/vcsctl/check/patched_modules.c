// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: the fixed DLM and GFS2. If vcs-dlm-dkms cannot build them for a kernel, apt still
 * succeeds, but the node cannot mount with that kernel.
 */
#include <glob.h>
#include <stdio.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "lib/cluster/patch_level.h"
#include "vcsctl/module.h"
#include "check.h"

#define MODULES_DIR	"/lib/modules/"
#define REBOOT		"run \"vcsctl node drain\" and reboot"

static void check_loaded_module(struct check *check, const char *name, const char *subject,
				const char *running)
{
	const char *installed = patched_installed_version(name, running);
	const char *loaded, *load_error = NULL;

	/* With Secure Boot, the kernel can reject a module that is installed. */
	if (!patched_loaded_version(name) && !geteuid())
		load_error = module_try_load(name);
	loaded = patched_loaded_version(name);
	if (load_error)
		check_report(check, CHECK_FAIL, subject,
			     "fixed module %s does not load, so this node cannot mount GFS2: %s",
			     installed, load_error);
	else if (loaded && !module_version_has_fixes(loaded))
		check_report(check, CHECK_FAIL, subject,
			     "fixed module %s is installed, but %s is still loaded, so new mounts are refused; "
			     REBOOT, installed, *loaded ? loaded : "the stock module");
	else if (loaded && module_differs_from_installed_file(name))
		check_report(check, CHECK_WARN, subject,
			     "the loaded and the installed module are different builds of %s; "
			     REBOOT, installed);
	else
		check_report(check, CHECK_OK, subject, "fixed module %s is %s", installed,
			     loaded ? "loaded" : "installed");
}

/* A node that only votes needs no package, but then it does not load these modules either. */
static void check_module_without_package(struct check *check, const char *name, const char *subject)
{
	const char *loaded = patched_loaded_version(name);

	if (loaded && !module_version_has_fixes(loaded))
		check_report(check, CHECK_FAIL, subject,
			     "the loaded module can lose data, so new mounts are refused; %s",
			     FIXED_MODULES_REMEDY);
}

static void check_manager_loads(struct check *check)
{
	const char *dlm = patched_loaded_version("dlm"), *error;

	if (!dlm || !module_version_has_fixes(dlm) || patched_loaded_version("vcs_dlm") ||
	    geteuid())
		return;
	error = module_try_load("vcs_dlm");
	if (error)
		check_report(check, CHECK_FAIL, "DLM",
			     "vcs_dlm does not load, so this node cannot mount GFS2: %s; reinstall "
			     FIXED_MODULES_PACKAGE, error);
}

void check_patched_modules(struct check *check)
{
	struct utsname running;
	glob_t kernels;

	if (!patched_package_is_installed()) {
		check_module_without_package(check, "dlm", "DLM");
		check_module_without_package(check, "gfs2", "GFS2");
		check_manager_loads(check);
		return;
	}
	if (glob(MODULES_DIR "*/kernel", 0, NULL, &kernels))
		return;
	uname(&running);
	for (size_t i = 0; i < kernels.gl_pathc; i++) {
		char *release = kernels.gl_pathv[i] + strlen(MODULES_DIR);

		*strchr(release, '/') = '\0';
		if (!patched_modules_are_installed(release)) {
			report_kernel_without_modules(check, "DLM", release, running.release,
						      patched_not_installed_text(release));
			continue;
		}
		if (*patched_build_error(release))
			check_report(check, CHECK_WARN, "DLM",
				     "kernel %s has an earlier build of the fixed DLM and GFS2: %s",
				     release, patched_build_error(release));
		if (!strcmp(release, running.release)) {
			check_loaded_module(check, "dlm", "DLM", release);
			check_loaded_module(check, "gfs2", "GFS2", release);
			check_manager_loads(check);
		}
	}
	globfree(&kernels);
}
