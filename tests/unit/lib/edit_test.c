// SPDX-License-Identifier: GPL-2.0-only
/* Tests that the editor finds whatever the reader accepts, and keeps the layout. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/cluster/conf_edit.h"
#include "test.h"

static void typed_file_is_edited_in_place(void **state)
{
	char *text = strdup("  [Cluster]\n  Disk = naa.1  # old\n  Disk = naa.12\n"
			    "  [ Node 01 ] ; rack 2\n  Address = 192.0.2.1/24  # eth0\n"
			    "  VOTES = \"2\"\n  Port = 9\n"
			    "  [NODE 2]\n  address = 192.0.2.2\n");

	edit_set_disk(&text, "naa.1", "@removing");
	edit_set_key(&text, "node 1", "address", "192.0.2.9");
	edit_set_key(&text, "node 1", "votes", "2");
	edit_set_key(&text, "node 1", "port", NULL);
	edit_set_key(&text, "node 1", "name", "\"a\"");
	edit_set_section(&text, "node 2", NULL);
	assert_string_equal(text, "  [Cluster]\n  disk = naa.1@removing  # old\n  Disk = naa.12\n"
			    "  [ Node 01 ] ; rack 2\n  address = 192.0.2.9  # eth0\n"
			    "  votes = 2\nname (literal) = \"a\"\n");
	free(text);
}

static void utf16_file_is_edited_as_utf8(void **state)
{
	char path[] = "/tmp/edit_test.XXXXXX", *text;
	int fd = mkstemp(path);

	assert_int_equal(write(fd, "\xff\xfe#\0\xe4\0", 6), 6);
	text = read_regular_file(path, NULL);
	close(fd);
	unlink(path);
	assert_string_equal(text, "#\u00e4");
	free(text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(typed_file_is_edited_in_place),
		cmocka_unit_test(utf16_file_is_edited_as_utf8),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
