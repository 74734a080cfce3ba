// SPDX-License-Identifier: GPL-2.0-only
/* Tests what "vcsctl check" reports about the patched DLM and GFS2. */
#include <glob.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/utsname.h>
#include <cmocka.h>
#include "vcsctl/check/check.h"
#include "vcsctl/module.h"

#define OLDER	"6.1.0-9-amd64"
#define RUNNING	"6.1.0-10-amd64"
#define NEWER	"6.12.1+deb13-amd64"

static const char *const releases[] = { OLDER, RUNNING, NEWER };

#define NR_RELEASES	(sizeof(releases) / sizeof(*releases))

/* The module whose package is installed, and the subject that its findings must have. */
static const char *packaged_module = "dlm", *expected_subject = "DLM";
static bool package_installed;
static const char *loaded_version, *release_without_module, *load_error;
static uid_t user;
static char findings[2000];

bool patched_package_is_installed(const char *name)
{
	return package_installed && !strcmp(name, packaged_module);
}

const char *patched_loaded_version(const char *name)
{
	assert_string_equal(name, packaged_module);
	return loaded_version;
}

const char *patched_installed_version(const char *name, const char *release)
{
	assert_string_equal(name, packaged_module);
	return strcmp(release, release_without_module) ? "vcs2" : "";
}

bool module_differs_from_installed_file(const char *name)
{
	return false;
}

const char *patched_build_error_text(const char *name, const char *release)
{
	assert_string_equal(name, packaged_module);
	return "REMEDY";
}

const char *module_try_load(const char *name)
{
	assert_string_equal(name, packaged_module);
	if (!load_error)
		loaded_version = "vcs2";
	return load_error;
}

uid_t __wrap_geteuid(void)
{
	return user;
}

int __wrap_uname(struct utsname *name)
{
	strcpy(name->release, RUNNING);
	return 0;
}

int __wrap_glob(const char *pattern, int flags, void *on_error, glob_t *result)
{
	*result = (glob_t){ .gl_pathc = NR_RELEASES };
	result->gl_pathv = calloc(NR_RELEASES + 1, sizeof(char *));
	for (size_t i = 0; i < NR_RELEASES; i++)
		assert_true(asprintf(&result->gl_pathv[i], "/lib/modules/%s/kernel/fs/%s",
				     releases[i], packaged_module) > 0);
	return 0;
}

void check_report(struct check *check, enum check_status status, const char *subject,
		  const char *fmt, ...)
{
	static const char *const names[] = { "OK ", "WARN ", "FAIL " };
	va_list ap;

	assert_string_equal(subject, expected_subject);
	strcat(findings, names[status]);
	va_start(ap, fmt);
	vsprintf(findings + strlen(findings), fmt, ap);
	va_end(ap);
	strcat(findings, "\n");
}

static void run_check(bool package, const char *loaded, const char *without_module)
{
	package_installed = package;
	loaded_version = loaded;
	release_without_module = without_module;
	*findings = '\0';
	check_patched_modules(NULL);
}

static void assert_finding(const char *text)
{
	if (!strstr(findings, text))
		fail_msg("\"%s\" is not in:\n%s", text, findings);
}

static void nothing_is_reported_without_the_package(void **state)
{
	run_check(false, "", RUNNING);
	assert_string_equal(findings, "");
}

static void loaded_module_is_compared_with_the_installed_one(void **state)
{
	run_check(true, "vcs2", "");
	assert_string_equal(findings, "OK patched module vcs2 is loaded\n");
	run_check(true, NULL, "");
	assert_string_equal(findings, "OK patched module vcs2 is loaded\n");
	run_check(true, "", "");
	assert_finding("WARN patched module vcs2 is installed, but the stock module is still");
	run_check(true, "vcs0", "");
	assert_finding("WARN patched module vcs2 is installed, but vcs0 is still loaded");
}

static void check_fails_if_the_kernel_rejects_the_module(void **state)
{
	load_error = "CAUSE";
	run_check(true, NULL, "");
	assert_finding("FAIL patched module vcs2 does not load");
	assert_finding(": CAUSE\n");

	/* Only root can try to load the module. */
	user = 1000;
	run_check(true, NULL, "");
	assert_string_equal(findings, "OK patched module vcs2 is installed\n");
	user = 0;
	load_error = NULL;
}

#define MISSING	" the patched module is not installed for kernel "

static void missing_module_is_reported_with_its_remedy(void **state)
{
	run_check(true, "", RUNNING);
	assert_string_equal(findings,
			    "WARN" MISSING RUNNING ", so the stock module is used: REMEDY\n");
	run_check(true, "", NEWER);
	assert_finding("WARN" MISSING NEWER);
}

static void check_fails_if_next_boot_would_load_the_stock_module(void **state)
{
	run_check(true, "vcs2", RUNNING);
	assert_finding("FAIL" MISSING RUNNING);
	run_check(true, "vcs2", NEWER);
	assert_finding("FAIL" MISSING NEWER);
	run_check(true, "vcs2", OLDER);
	assert_finding("WARN" MISSING OLDER);
}

static int install_only_the_gfs2_package(void **state)
{
	packaged_module = "gfs2";
	expected_subject = "GFS2";
	return 0;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_is_reported_without_the_package),
		cmocka_unit_test(loaded_module_is_compared_with_the_installed_one),
		cmocka_unit_test(check_fails_if_the_kernel_rejects_the_module),
		cmocka_unit_test(missing_module_is_reported_with_its_remedy),
		cmocka_unit_test(check_fails_if_next_boot_would_load_the_stock_module),
	};

	return cmocka_run_group_tests_name("dlm", tests, NULL, NULL) +
	       cmocka_run_group_tests_name("gfs2", tests, install_only_the_gfs2_package, NULL);
}
