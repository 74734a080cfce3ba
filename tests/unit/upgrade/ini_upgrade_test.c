// SPDX-License-Identifier: GPL-2.0-only
/* Tests that an upgraded file gives the values that VCS 1.0.0-rc1 read. */
#include <stdlib.h>
#include <string.h>
#include "lib/sys/ini_file.h"
#include "vcs-upgrade/ini_upgrade.h"
#include "test.h"

static char last_value[INI_LINE_MAX + 1];

static int save_value(struct ini_file *ini, const char *key, const char *value)
{
	strcpy(last_value, value);
	return 0;
}

static void upgraded_line_keeps_its_value(void **state)
{
	static const struct {
		const char *text, *value;
	} files[] = {
		{ "[default]\noption.password = \"x9\"\r\n", "\"x9\"" },
		{ "[default]\nsecret.x: 'x9' ; note", "'x9'" },
		{ "[default]\noption.password = x9 #y\n", "x9 #y" },
		{ "[default]\noption.password = \"x9 ;y\"\n", "\"x9" },
		{ "[default]\noption.password = \u201cx9\n", "\u201cx9" },
		{ "[default]\noption.ssl = ; no value\n", "" },
		{ "[node 1]\npdu.plug = 5  # left\n", "5  # left" },
		{ "[daemon]\nclusters = a # b\n", "a # b" },
		{ "[node 1]\nname = \"a\"\n", "\"a\"" },
		{ "[cluster]\nprovider = other\nMotto = a # b\n", "a # b" },
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		char *text = ini_upgrade_ambiguous_values(files[i].text);
		char *again = ini_upgrade_ambiguous_values(text);
		struct ini_file ini = {
			.name = "f", .file = fmemopen(text, strlen(text), "r"),
			.on_key = save_value,
		};

		assert_int_equal(ini_file_read(&ini), 0);
		assert_string_equal(last_value, files[i].value);
		assert_string_equal(again, text);
		fclose(ini.file);
		free(again);
		free(text);
	}
}

static void other_lines_are_unchanged(void **state)
{
	static const char old[] = "# a = \"b\"\r\n[node 1] ; c\noption.password=;x#9 ; d\nplug = 5";
	char *text = ini_upgrade_ambiguous_values(old);

	assert_string_equal(text, old);
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(upgraded_line_keeps_its_value),
		cmocka_unit_test(other_lines_are_unchanged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
