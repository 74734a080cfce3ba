// SPDX-License-Identifier: GPL-2.0-only
/* Tests what "vcsctl check" reports about the fixed DLM and GFS2. */
#include <glob.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include "vcsctl/check/check.h"
#include "test.h"

#define OLDER	"6.1.0-9-amd64"
#define RUNNING	"6.1.0-10-amd64"
#define NEWER	"6.12.1+deb13-amd64"
#define LOADED	"OK DLM fixed module vcs4 is loaded\nOK GFS2 fixed module vcs4 is loaded\n"
#define MISSING	"the fixed DLM and GFS2 are not installed for kernel "

static const char *const releases[] = { OLDER, RUNNING, NEWER };

#define NR_RELEASES	(sizeof(releases) / sizeof(*releases))

static struct setup {
	bool no_package;
	/* The versions of the loaded modules. */
	const char *dlm, *gfs2;
	/* Kernel releases. */
	const char *without_modules, *build_failed, *grub_default;
	const char *load_error;
	uid_t user;
} host;
static char findings[2000];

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

bool __wrap_module_differs_from_installed_file(const char *)
{
	return false;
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

uid_t __wrap_geteuid(void)
{
	return host.user;
}

int __wrap_uname(struct utsname *name)
{
	strcpy(name->release, RUNNING);
	return 0;
}

int __wrap_glob(const char *, int, void *, glob_t *result)
{
	*result = (glob_t){ .gl_pathc = NR_RELEASES };
	result->gl_pathv = calloc(NR_RELEASES + 1, sizeof(char *));
	for (size_t i = 0; i < NR_RELEASES; i++)
		assert_true(asprintf(&result->gl_pathv[i], "/lib/modules/%s/kernel",
				     releases[i]) > 0);
	return 0;
}

void __wrap_check_report(struct check *, enum check_status status, const char *subject,
			 const char *fmt, ...)
{
	static const char *const names[] = { "OK", "WARN", "FAIL" };
	va_list ap;

	sprintf(findings + strlen(findings), "%s %s ", names[status], subject);
	va_start(ap, fmt);
	vsprintf(findings + strlen(findings), fmt, ap);
	va_end(ap);
	strcat(findings, "\n");
}

static void expect(struct setup state, const char *text)
{
	host = state;
	*findings = '\0';
	check_patched_modules(NULL);
	if (!strstr(findings, text))
		fail_msg("\"%s\" is not in:\n%s", text, findings);
}

static void without_the_package_only_a_loaded_stock_module_is_reported(void **)
{
	expect((struct setup){ .no_package = true, .without_modules = RUNNING }, "");
	assert_string_equal(findings, "");
	expect((struct setup){ .no_package = true, .dlm = "vcs4", .gfs2 = "vcs4" }, "");
	assert_string_equal(findings, "");
	expect((struct setup){ .no_package = true, .dlm = "" }, "FAIL DLM the loaded module can");
}

static void loaded_modules_are_compared_with_the_installed_ones(void **)
{
	expect((struct setup){ .dlm = "vcs4" }, LOADED);
	assert_string_equal(findings, LOADED);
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
		cmocka_unit_test(without_the_package_only_a_loaded_stock_module_is_reported),
		cmocka_unit_test(loaded_modules_are_compared_with_the_installed_ones),
		cmocka_unit_test(check_fails_if_the_kernel_rejects_a_module),
		cmocka_unit_test(check_fails_if_the_running_or_next_kernel_lacks_the_modules),
		cmocka_unit_test(failed_rebuild_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
