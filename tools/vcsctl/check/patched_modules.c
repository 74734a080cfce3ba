// SPDX-License-Identifier: GPL-2.0-only
/*
 * vcsctl check: the patched DLM and GFS2. If vcs-dlm-dkms or vcs-gfs2-dkms cannot build its module
 * for a kernel, apt still succeeds, and that kernel uses its stock module.
 */
#include <glob.h>
#include <stdio.h>
#include <sys/utsname.h>
#include <unistd.h>
#include "vcsctl/module.h"
#include "check.h"

#define MODULES_DIR	"/lib/modules/"

struct patched_module {
	const char *name;
	/* The subject of the module's lines in the report. */
	const char *subject;
};

/*
 * Report that kernel @release lacks the patched module. This is normally a warning. It is a failure
 * if the next boot could lose the fixes, that is, if the loaded module is patched and @release is
 * not older than the running kernel.
 */
static void report_missing_module(struct check *check, const struct patched_module *module,
				  const char *release, const char *running)
{
	const char *loaded = patched_loaded_version(module->name);
	bool loses_fixes = loaded && *loaded && strverscmp(release, running) >= 0;

	check_report(check, loses_fixes ? CHECK_FAIL : CHECK_WARN, module->subject,
		     "the patched module is not installed for kernel %s, so the stock module is used%s: %s",
		     release, loses_fixes ? " after a reboot" : "",
		     patched_build_error_text(module->name, release));
}

static void check_loaded_module(struct check *check, const struct patched_module *module,
				const char *installed, const char *load_error)
{
	const char *loaded = patched_loaded_version(module->name);

	if (load_error)
		check_report(check, CHECK_FAIL, module->subject,
			     "patched module %s does not load, so this node cannot mount GFS2: %s",
			     installed, load_error);
	else if (loaded && !strcmp(loaded, installed) &&
		 module_differs_from_installed_file(module->name))
		check_report(check, CHECK_WARN, module->subject,
			     "the loaded and the installed module are different builds of %s; run \"vcsctl node drain\" and reboot",
			     installed);
	else if (!loaded || !strcmp(loaded, installed))
		check_report(check, CHECK_OK, module->subject, "patched module %s is %s", installed,
			     loaded ? "loaded" : "installed");
	else
		check_report(check, CHECK_WARN, module->subject,
			     "patched module %s is installed, but %s is still loaded; run \"vcsctl node drain\" and reboot",
			     installed, *loaded ? loaded : "the stock module");
}

static void check_patched_module(struct check *check, const struct patched_module *module)
{
	const char *name = module->name, *installed, *load_error = NULL;
	struct utsname running;
	char pattern[100];
	glob_t kernels;
	char *release;

	snprintf(pattern, sizeof(pattern), MODULES_DIR "*/kernel/fs/%s", name);
	if (!patched_package_is_installed(name) || glob(pattern, 0, NULL, &kernels))
		return;
	uname(&running);
	/*
	 * Test that the patched module loads. If the kernel rejects the module, modprobe does not
	 * fall back to the stock module, so this node would have neither.
	 */
	if (!patched_loaded_version(name) && !geteuid() &&
	    *patched_installed_version(name, running.release))
		load_error = module_try_load(name);
	for (size_t i = 0; i < kernels.gl_pathc; i++) {
		release = kernels.gl_pathv[i] + strlen(MODULES_DIR);
		*strchr(release, '/') = '\0';
		installed = patched_installed_version(name, release);
		if (!*installed)
			report_missing_module(check, module, release, running.release);
		else if (!strcmp(release, running.release))
			check_loaded_module(check, module, installed, load_error);
	}
	globfree(&kernels);
}

void check_patched_modules(struct check *check)
{
	static const struct patched_module dlm = { "dlm", "DLM" }, gfs2 = { "gfs2", "GFS2" };

	check_patched_module(check, &dlm);
	check_patched_module(check, &gfs2);
}
