// SPDX-License-Identifier: GPL-2.0-only
/* Tests what "vcsctl check" reports about the kernel modules. */
#include <sys/utsname.h>
#include "../../../include/vcs_version.h"
#include "vcsctl/diagnose/rules.h"
#include "test.h"

#define OLDER	"6.1.0-9-amd64"
#define RUNNING	"6.1.0-10-amd64"
#define NEWER	"6.12.1+deb13-amd64"
#define VCS_OK	"OK module " VCS_VERSION "\n"
#define LOADED	"OK DLM fixed module vcs4 is loaded\nOK GFS2 fixed module vcs4 is loaded\n"
#define MISSING	"the fixed DLM and GFS2 are not installed for kernel "

static struct setup {
	bool no_package;
	/* The versions of the loaded modules. */
	const char *dlm, *gfs2;
	/* Kernel releases. */
	const char *without_modules, *build_failed, *grub_default;
	const char *load_error;
	const char *installed_vcs, *rebuilt;
	uid_t user;
} host;
static struct strbuf findings;

bool __wrap_patched_package_is_installed(void)
{
	return !host.no_package;
}

bool __wrap_patched_modules_are_installed(const char *release)
{
	return strcmp(release, host.without_modules ?: "");
}

const char *__wrap_patched_loaded_version(const char *name)
{
	return strcmp(name, "dlm") ? host.gfs2 : host.dlm;
}

const char *__wrap_patched_installed_version(const char *, const char *)
{
	return "vcs4";
}

bool __wrap_module_differs_from_installed_file(const char *name)
{
	return !strcmp(name, host.rebuilt ?: "");
}

const char *__wrap_module_loaded_version(void)
{
	return VCS_VERSION;
}

const char *__wrap_module_installed_version(void)
{
	return host.installed_vcs ?: VCS_VERSION;
}

bool __wrap_modules_are_installed(const char *)
{
	return true;
}

int __wrap_vcsctl_connect(struct vcsctl *, struct vcs_error *)
{
	return 0;
}

const char *__wrap_patched_build_error(const char *release)
{
	return strcmp(release, host.build_failed ?: "") ? "" : "REMEDY";
}

const char *__wrap_grub_default_kernel(void)
{
	return host.grub_default ?: "";
}

const char *__wrap_module_try_load(const char *name)
{
	if (!host.load_error)
		*(strcmp(name, "dlm") ? &host.gfs2 : &host.dlm) = "vcs4";
	return host.load_error;
}

int __wrap_uname(struct utsname *name)
{
	strcpy(name->release, RUNNING);
	return 0;
}

const char **__wrap_file_glob(const char *, ...)
{
	static const char *const paths[] = {
		"/lib/modules/" OLDER "/kernel", "/lib/modules/" RUNNING "/kernel",
		"/lib/modules/" NEWER "/kernel", NULL
	};

	return memcpy(malloc(sizeof(paths)), paths, sizeof(paths));
}

static void add_finding(const struct finding *finding)
{
	static const char *const names[] = { "OK", "WARN", "FAIL" };

	strbuf_add(&findings, "%s %s %s\n", names[finding->severity], finding->subject,
		   finding_message(finding));
}

static void expect(struct setup state, const char *text)
{
	static const struct rule rules[] = {
		RULE(module, "module", ALWAYS, inspect_modules)
		RULE(fixed_module, "DLM", ALWAYS, inspect_fixed_modules)
		{}
	};
	struct snapshot s = { .is_root = !state.user, .inspection = &(struct inspection){} };

	host = state;
	strbuf_release(&findings);
	diagnose(rules, &s, add_finding);
	if (!strstr(findings.text, text))
		fail_msg("\"%s\" is not in:\n%s", text, findings.text);
}

static void replaced_vcs_module_is_reported(void **)
{
	expect((struct setup){ .rebuilt = "vcs_cman" },
	       "WARN module the loaded module vcs_cman and the installed one are different builds");
	expect((struct setup){ .installed_vcs = "9" }, "is loaded, but 9 is installed; leave the");
}

static void without_the_package_no_kernel_needs_the_fixed_modules(void **)
{
	expect((struct setup){ .no_package = true, .without_modules = RUNNING }, "");
	assert_string_equal(findings.text, VCS_OK);
	expect((struct setup){ .no_package = true, .dlm = "vcs4", .gfs2 = "vcs4" }, "");
	assert_string_equal(findings.text, VCS_OK);
}

static void loaded_modules_are_compared_with_the_installed_ones(void **)
{
	expect((struct setup){ .dlm = "vcs4" }, LOADED);
	assert_string_equal(findings.text, VCS_OK LOADED);
	expect((struct setup){ .dlm = "vcs4", .rebuilt = "dlm" },
	       "WARN DLM the loaded and the installed module are different builds of vcs4; run");
	expect((struct setup){ .dlm = "vcs4", .gfs2 = "" },
	       "FAIL GFS2 fixed module vcs4 is installed, but the stock module is still loaded");
	expect((struct setup){ .dlm = "vcs2" },
	       "FAIL DLM fixed module vcs4 is installed, but vcs2 is still loaded");
}

static void check_fails_if_the_kernel_rejects_a_module(void **)
{
	expect((struct setup){ .load_error = "CAUSE" },
	       "FAIL DLM fixed module vcs4 does not load, so this node cannot mount GFS2: CAUSE");
	/* Only root can try to load a module. */
	expect((struct setup){ .load_error = "CAUSE", .user = 1000 },
	       "OK DLM fixed module vcs4 is installed");
}

static void check_fails_if_the_running_or_next_kernel_lacks_the_modules(void **)
{
	expect((struct setup){ .without_modules = OLDER }, "WARN DLM " MISSING OLDER);
	expect((struct setup){ .without_modules = RUNNING }, "FAIL DLM " MISSING RUNNING);
	expect((struct setup){ .without_modules = NEWER }, "FAIL DLM " MISSING NEWER);
	expect((struct setup){ .without_modules = NEWER, .grub_default = RUNNING },
	       "WARN DLM GRUB boots kernel " RUNNING ", because " MISSING NEWER);
	expect((struct setup){ .without_modules = RUNNING, .grub_default = OLDER },
	       "FAIL DLM " MISSING RUNNING);
	expect((struct setup){ .without_modules = OLDER, .grub_default = OLDER },
	       "FAIL DLM " MISSING OLDER);
}

static void failed_rebuild_is_reported(void **)
{
	expect((struct setup){ .build_failed = NEWER },
	       "WARN DLM kernel " NEWER " has an earlier build of the fixed DLM and GFS2: REMEDY");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(replaced_vcs_module_is_reported),
		cmocka_unit_test(without_the_package_no_kernel_needs_the_fixed_modules),
		cmocka_unit_test(loaded_modules_are_compared_with_the_installed_ones),
		cmocka_unit_test(check_fails_if_the_kernel_rejects_a_module),
		cmocka_unit_test(check_fails_if_the_running_or_next_kernel_lacks_the_modules),
		cmocka_unit_test(failed_rebuild_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
