// SPDX-License-Identifier: GPL-2.0-only
/* Tests the sanitizing of untrusted text, number parsing and the translation of kernel errors. */
#include <netlink/msg.h>
#include <string.h>
#include "lib/sys/text.h"
#include "libvcs/message.h"
#include "vcsctl/model/kernel.h"
#include "vcsctl/model/record.h"
#include "test.h"

static void control_characters_are_replaced(void **state)
{
	static const struct {
		const char *raw, *clean;
	} cases[] = {
		{ "", "" },
		{ "node 3: off", "node 3: off" },
		{ "\033[2Jgone\r\n\t\177", "?[2Jgone????" },
		{ "K\303\266ln \342\202\254 \360\237\220\247",
		  "K\303\266ln \342\202\254 \360\237\220\247" },
		{ "\302\23331m", "??31m" },	/* CSI in UTF-8 */
		{ "\23331m", "?31m" },		/* CSI as a single byte */
		{ "\303", "?" },		/* truncated sequence */
		{ "\342\202x", "??x" },
	};
	char text[64];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		strcpy(text, cases[i].raw);
		text_sanitize(text);
		assert_string_equal(text, cases[i].clean);
	}
}

static void kernel_strings_are_sanitized(void **state)
{
	struct vcs_message message = { .cmd = VCS_CMD_EVENT };
	struct nl_msg *msg = nlmsg_alloc();
	struct event_info event = {};

	nla_put_string(msg, VCS_A_REASON, "\033]0;title\a \302\233 \377");
	nla_parse(message.attrs, VCS_A_MAX, nlmsg_data(nlmsg_hdr(msg)),
		  nlmsg_datalen(nlmsg_hdr(msg)), NULL);
	record_parse(&event_type, &event, &message);
	assert_string_equal(event.reason, "?]0;title? ?? ?");
	nlmsg_free(msg);
}

static void numbers_are_parsed_strictly(void **state)
{
	static const char *const invalid[] = {
		"", "-1", "+1", " 1", "1 ", "0x1", "1s", "0", "4294967296",
		"18446744073709551617",
	};
	uint32_t number = 0;
	size_t i;

	assert_true(text_parse_u32("4294967295", 1, UINT32_MAX, &number));
	assert_int_equal(number, 4294967295);
	assert_true(text_parse_u32("007", 7, 7, &number));
	assert_int_equal(number, 7);
	for (i = 0; i < ARRAY_SIZE(invalid); i++)
		if (text_parse_u32(invalid[i], 1, UINT32_MAX, &number))
			fail_msg("invalid number \"%s\" was parsed as %u", invalid[i], number);
}

/* Netlink command and attribute names are replaced with their vcsctl equivalents. */
static void kernel_errors_are_translated(void **state)
{
	static const struct {
		const char *raw, *translated;
	} cases[] = {
		{ "NODEID: no such member; GET_NODE lists them",
		  "node: no such member; vcsctl node list lists them" },
		{ "CLUSTER must be 1 to 31 characters", "cluster must be 1 to 31 characters" },
		{ "CLUSTERS of stars", "CLUSTERS of stars" },
		{ "stop it, or use FORCE", "stop it, or use --force" },
	};

	for_each_of(each, cases) {
		autofree char *text = kernel_error_text(each->raw);

		assert_string_equal(text, each->translated);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(control_characters_are_replaced),
		cmocka_unit_test(kernel_strings_are_sanitized),
		cmocka_unit_test(kernel_errors_are_translated),
		cmocka_unit_test(numbers_are_parsed_strictly),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
