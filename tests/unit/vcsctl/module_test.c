// SPDX-License-Identifier: GPL-2.0-only
/* Tests that "vcsctl check" tells two builds of the same module version apart. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "../../../include/vcs_version.h"
#include "vcsctl/check/check.h"
#include "test.h"

static const char *installed_cman;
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

	if (strcmp(subject, "module"))
		return;
	va_start(args, fmt);
	vsnprintf(findings, sizeof(findings), fmt, args);
	va_end(args);
}

static void rebuilt_module_is_reported(void **state)
{
	installed_cman = "AAAA";
	check_host(NULL);
	assert_string_equal(findings, VCS_VERSION);
	installed_cman = "BBBB";
	check_host(NULL);
	assert_non_null(strstr(findings, "vcs_cman and the installed one are different builds"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(rebuilt_module_is_reported),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
