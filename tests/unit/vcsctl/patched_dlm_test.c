// SPDX-License-Identifier: GPL-2.0-only
/* Tests what "vcsctl check" reports about the patched DLM. */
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

static bool package_installed;
static const char *loaded_version, *release_without_module, *load_error;
static uid_t user;
static char findings[2000];

bool dlm_package_is_installed(void)
{
	return package_installed;
}

const char *dlm_loaded_version(void)
{
	return loaded_version;
}

const char *dlm_installed_version(const char *release)
{
	return strcmp(release, release_without_module) ? "vcs2" : "";
}

bool module_differs_from_installed_file(const char *name)
{
	return false;
}

const char *dlm_build_error_text(const char *release)
{
	return "REMEDY";
}

const char *module_try_load(const char *name)
{
	assert_string_equal(name, "dlm");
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
		assert_true(asprintf(&result->gl_pathv[i], "/lib/modules/%s/kernel/fs/dlm",
				     releases[i]) > 0);
	return 0;
}

void check_report(struct check *check, enum check_status status, const char *subject,
		  const char *fmt, ...)
{
	static const char *const names[] = { "OK ", "WARN ", "FAIL " };
	va_list ap;

	strcat(findings, names[status]);
	va_start(ap, fmt);
	vsprintf(findings + strlen(findings), fmt, ap);
	va_end(ap);
	strcat(findings, "\n");
}

static void run_dlm_check(bool package, const char *loaded, const char *without_module)
{
	package_installed = package;
	loaded_version = loaded;
	release_without_module = without_module;
	*findings = '\0';
	check_patched_dlm(NULL);
}

static void assert_finding(const char *text)
{
	if (!strstr(findings, text))
		fail_msg("\"%s\" is not in:\n%s", text, findings);
}

static void nothing_is_reported_without_the_dlm_dkms_package(void **state)
{
	run_dlm_check(false, "", RUNNING);
	assert_string_equal(findings, "");
}

static void loaded_module_is_compared_with_the_installed_one(void **state)
{
	run_dlm_check(true, "vcs2", "");
	assert_string_equal(findings, "OK patched module vcs2 is loaded\n");
	run_dlm_check(true, NULL, "");
	assert_string_equal(findings, "OK patched module vcs2 is loaded\n");
	run_dlm_check(true, "", "");
	assert_finding("WARN patched module vcs2 is installed, but the stock module is still");
	run_dlm_check(true, "vcs0", "");
	assert_finding("WARN patched module vcs2 is installed, but vcs0 is still loaded");
}

static void check_fails_if_the_kernel_rejects_the_module(void **state)
{
	load_error = "CAUSE";
	run_dlm_check(true, NULL, "");
	assert_finding("FAIL patched module vcs2 does not load");
	assert_finding(": CAUSE\n");

	/* Only root can try to load the DLM module. */
	user = 1000;
	run_dlm_check(true, NULL, "");
	assert_string_equal(findings, "OK patched module vcs2 is installed\n");
	user = 0;
	load_error = NULL;
}

#define MISSING	" the patched module is not installed for kernel "

static void missing_module_is_reported_with_its_remedy(void **state)
{
	run_dlm_check(true, "", RUNNING);
	assert_string_equal(findings,
			    "WARN" MISSING RUNNING ", so the stock module is used: REMEDY\n");
	run_dlm_check(true, "", NEWER);
	assert_finding("WARN" MISSING NEWER);
}

static void check_fails_if_next_boot_would_load_the_stock_dlm(void **state)
{
	run_dlm_check(true, "vcs2", RUNNING);
	assert_finding("FAIL" MISSING RUNNING);
	run_dlm_check(true, "vcs2", NEWER);
	assert_finding("FAIL" MISSING NEWER);
	run_dlm_check(true, "vcs2", OLDER);
	assert_finding("WARN" MISSING OLDER);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_is_reported_without_the_dlm_dkms_package),
		cmocka_unit_test(loaded_module_is_compared_with_the_installed_one),
		cmocka_unit_test(check_fails_if_the_kernel_rejects_the_module),
		cmocka_unit_test(missing_module_is_reported_with_its_remedy),
		cmocka_unit_test(check_fails_if_next_boot_would_load_the_stock_dlm),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
