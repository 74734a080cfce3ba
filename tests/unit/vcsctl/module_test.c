// SPDX-License-Identifier: GPL-2.0-only
/* Tests what "vcsctl check" reports about the loaded modules and the sysctls. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "../../../include/vcs_version.h"
#include "vcsctl/check/check.h"
#include "test.h"

static const char *installed_cman = "AAAA", *zero_sysctl = "", *wanted_subject;
static enum check_status last_status;
static char findings[2000];

/* Only vcs and vcs_cman are loaded. */
bool __wrap_file_read_line(char *line, size_t len, const char *fmt, ...)
{
	char path[128];
	va_list args;

	va_start(args, fmt);
	vsnprintf(path, sizeof(path), fmt, args);
	va_end(args);
	*line = '\0';
	if (!strcmp(path, "/sys/module/vcs/version"))
		strcpy(line, VCS_VERSION);
	else if (strstr(path, "/vcs/srcversion") || strstr(path, "/vcs_cman/srcversion"))
		strcpy(line, "AAAA");
	else if (strstr(path, "/proc/sys/"))
		strcpy(line, strcmp(path, zero_sysctl) ? "1" : "0");
	return *line;
}

FILE *__wrap_popen(const char *command, const char *mode)
{
	const char *output = VCS_VERSION;

	if (strstr(command, "srcversion"))
		output = strstr(command, " vcs ") ? "AAAA" : installed_cman;
	return fmemopen((void *)output, strlen(output), "r");
}

int __wrap_pclose(FILE *file)
{
	return fclose(file);
}

int __wrap_vcs_client_open(struct vcs_client **client, struct vcs_error *e)
{
	return 0;
}

void __wrap_vcs_client_close(struct vcs_client *client)
{
}

void __wrap_check_report(struct check *check, enum check_status status, const char *subject,
			 const char *fmt, ...)
{
	va_list args;

	if (strcmp(subject, wanted_subject))
		return;
	last_status = status;
	va_start(args, fmt);
	vsnprintf(findings, sizeof(findings), fmt, args);
	va_end(args);
}

static void rebuilt_module_is_reported(void **state)
{
	wanted_subject = "module";
	check_host(NULL);
	assert_string_equal(findings, VCS_VERSION);
	installed_cman = "BBBB";
	check_host(NULL);
	assert_non_null(strstr(findings, "vcs_cman and the installed one are different builds"));
}

static void sysctls_are_verified(void **)
{
	wanted_subject = "sysctl";
	check_host(NULL);
	assert_int_equal(last_status, CHECK_OK);
	zero_sysctl = "/proc/sys/kernel/panic_on_oops";
	check_host(NULL);
	assert_int_equal(last_status, CHECK_FAIL);
	assert_non_null(strstr(findings, "kernel.panic_on_oops is 0"));
	zero_sysctl = "/proc/sys/kernel/panic";
	check_host(NULL);
	assert_int_equal(last_status, CHECK_WARN);
	assert_non_null(strstr(findings, "kernel.panic is 0"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rebuilt_module_is_reported),
		cmocka_unit_test(sysctls_are_verified),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
