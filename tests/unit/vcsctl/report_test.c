// SPDX-License-Identifier: GPL-2.0-only
/* Tests redaction of the files in /etc/vcs by "vcsctl report". */
#include <stdlib.h>
#include <string.h>
#include "vcsctl/commands/report.h"
#include "test.h"

static char *redact_text(const void *text, size_t len)
{
	FILE *from = fmemopen((void *)text, len, "r"), *to;
	char *report = NULL;
	size_t size;

	to = open_memstream(&report, &size);
	assert_non_null(from);
	assert_non_null(to);
	copy_redacted_file(from, to);
	fclose(from);
	fclose(to);
	return report;
}

static void lines_without_secrets_are_not_redacted(void **state)
{
	static const char text[] =
		"[cluster]\nwait_for_all = 1\nprofile=virtual\nfence = upcall+manual\n\n"
		"[node 1]\nname = node1.example.org\naddress = 2001:db8::1\nport = 5440\n"
		"[daemon]\nclusters = alpha beta\nparallel = 3\n[default]\nlevel = bmc pdu-1\n"
		"[device bmc]\nagent = /usr/sbin/fence_ipmilan\naction = reboot\ntype=power\n"
		"[node alpha/3]\nbmc.timeout = 20\npdu-1.plug = 7,8\nretry_delay=1\n"
		"witness = 1\ndisk = naa.6001405f3c1a7\ndisk = nvme-eui.0025385b@removing\n"
		"disk = t10.LIO-ORG disk0\n";
	char *report = redact_text(text, strlen(text));

	(void)state;
	assert_string_equal(report, text);
	free(report);
}

/* Each line has a secret in a place where an administrator might put it. */
static void lines_that_may_contain_secrets_are_redacted(void **state)
{
	static const char *const lines[] = {
		"password = SeCrEt", "option.password SeCrEt", "option.password = SeCrEt",
		"OPTION.password=SeCrEt", "option.ip = SeCrEt", "bmc.secret.x = SeCrEt",
		"agent = /usr/sbin/fence_ipmilan -p SeCrEt", "plug=admin:SeCrEt@x",
		"timeout = SeCrEt", "timeout = 5 # SeCrEt", "# option.password = SeCrEt",
		"[SeCrEt]", "[node 1] SeCrEt", "SeCrEt", "key = SeCrEt", "address = SeCrEt",
		"fence = SeCrEt", "action = SeCrEt", "name = x SeCrEt", "disk = SeCrEt",
		"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef",
	};
	char *report;
	size_t i;

	(void)state;
	for (i = 0; i < ARRAY_SIZE(lines); i++) {
		report = redact_text(lines[i], strlen(lines[i]));
		if (strcmp(report, "***\n"))
			fail_msg("line \"%s\" was not redacted: got \"%s\"", lines[i], report);
		free(report);
	}
	/* A binary key. */
	report = redact_text("\0SeCrEt\n\0\n", 10);
	assert_string_equal(report, "***\n***\n");
	free(report);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_without_secrets_are_not_redacted),
		cmocka_unit_test(lines_that_may_contain_secrets_are_redacted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
