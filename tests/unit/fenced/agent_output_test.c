// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests that the summary of an agent's output keeps the error and redacts secrets in any encoding.
 */
#include <stdio.h>
#include <string.h>
#include "lib/fence/agent.h"
#include "test.h"

#define SECRET	"p&ss 'w\"rd%"

static struct device device = {
	.nr_options = 4, .options = {
		{ .name = (char *)"username", .value = (char *)"admin" },
		{ .name = (char *)"password", .value = (char *)SECRET, .secret = true },
		{ .name = (char *)"pin", .value = (char *)"b", .secret = true },
		{ .name = (char *)"token", .value = (char *)"hunter22", .secret = true },
	},
};

static struct agent_output output;

static const char *summarize_output(const char *raw)
{
	static char line[192];

	output = (struct agent_output){ 0 };
	agent_output_append(&output, raw, strlen(raw));
	agent_output_sanitize(&output, &device);
	agent_output_summarize(&output, line, sizeof(line));
	return line;
}

static void summary_keeps_error_lines_and_drops_warnings(void **state)
{
	char long_output[400];

	assert_string_equal(summarize_output(""), "");
	assert_string_equal(summarize_output("one\n\ntwo\a three\r\n"), "one | two? three");
	assert_string_equal(summarize_output("x\nx\nx\n"), "x");
	/* Debian's agents print irrelevant warnings before the error. */
	snprintf(long_output, sizeof(long_output),
		 "/usr/sbin/fence_x:5: DeprecationWarning: %0150d\n"
		 "  from pipes import quote\n"
		 "2026-12-20 00:38:41,287 ERROR: Ipmitool not found or not accessible\n\n"
		 "2026-12-20 00:38:41,288 ERROR: Please use '-h' for usage\n\n", 0);
	assert_string_equal(summarize_output(long_output),
			    "ERROR: Ipmitool not found or not accessible | ERROR: Please use '-h' for usage");
	/* If no line looks like an error, the last lines are kept. */
	snprintf(long_output, sizeof(long_output), "%0150d\nxxx %050d\nlast", 0, 0);
	assert_non_null(strstr(summarize_output(long_output), "xxx 0"));
	assert_non_null(strstr(summarize_output(long_output), " | last"));
}

static void long_output_is_truncated_at_line_boundaries(void **state)
{
	char line[64];
	int i;

	output = (struct agent_output){ 0 };
	agent_output_append(&output, "first\n", 6);
	for (i = 0; i < 100000; i++) {
		snprintf(line, sizeof(line), "line %d\n", i);
		agent_output_append(&output, line, strlen(line));
	}
	agent_output_sanitize(&output, &device);
	assert_string_equal(output.text, "first");
	for (i = 0; output.text[i]; i += strlen(output.text + i) + 1)
		snprintf(line, sizeof(line), "%s", output.text + i);
	assert_string_equal(line, "line 99999");

	/*
	 * An overlong line is dropped, because truncating it could leave part of a secret visible.
	 */
	output = (struct agent_output){ 0 };
	for (i = 0; i < 10000; i++)
		agent_output_append(&output, "hunter22", 8);
	agent_output_sanitize(&output, &device);
	assert_string_equal(output.text, "");
}

#define GENERIC_ERROR	"Failed: Unable to obtain correct plug status or plug is not available\n"

/* The verbose output of fence_ipmilan 4.12.1 for an unknown host name. */
static void summary_prefers_specific_error_to_generic_one(void **state)
{
	static const char raw[] =
		"2026-12-22 02:45:58,355 INFO: Executing: /usr/bin/ipmitool -H x.invalid -p 6230 -P [set] chassis power status\n"
		"2026-12-22 02:45:58,558 DEBUG: 1  Loading IANA PEN Registry...\n"
		"Address lookup for x.invalid failed\n"
		"Could not open socket!\n"
		"Error: Unable to establish IPMI v2 / RMCP+ session\n"
		"2026-12-22 02:45:58,559 ERROR: " GENERIC_ERROR;

	assert_non_null(strstr(summarize_output(raw), "Address lookup for x.invalid failed | "));
}

static void secrets_are_redacted(void **state)
{
	static const char *const cases[][2] = {
		{ "login admin " SECRET "!", "login admin ***!" },
		/* Shell, Python and JSON quoting. */
		{ "-P 'p&ss '\"'\"'w\"rd%'", "-P '***'" },
		{ "-P 'p&ss '\\''w\"rd%'", "-P '***'" },
		{ "-P p\\&ss\\ \\'w\\\"rd%", "-P ***" },
		{ "{\"p\": \"p&ss 'w\\\"rd%\"}", "{\"p\": \"***\"}" },
		/* URL, form and HTML encoding. */
		{ "?p=p%26ss%20%27w%22rd%25&x", "?p=***&x" },
		{ "?p=p%26ss+%27w%22rd%25&x", "?p=***&x" },
		{ "<p&amp;ss &#39;w&quot;rd%>", "<***>" },
		/* HTTP basic authentication, at every base64 alignment. */
		{ "Basic aHVudGVyMjI= x", "Basic ***= x" },
		{ "Basic YTpodW50ZXIyMg== x", "Basic YT***== x" },
		{ "Basic YWI6aHVudGVyMjI= x", "Basic YWI6***= x" },
		{ "Basic YWRtaW46aHVudGVyMjI= x", "Basic YWRtaW46***= x" },
		{ "Basic YWRtaW4xOmh1bnRlcjIy x", "Basic YWRtaW4xO*** x" },
		/* Secrets that are not in the configuration. */
		{ "x?password=other&user=a", "x?password=***&user=a" },
		{ "{'api-token': 'oth er', 1}", "{'api-token': '***', 1}" },
		{ "passwd_script=/x: not found", "passwd_script=/x: not found" },
		{ "password: wrong, PIN=", "password: wrong, PIN=" },
		{ "password= x", "password= x" },
		{ "password=", "password=" },
		/* A short secret is redacted only as a whole word. */
		{ "/bin/bash -p b", "/bin/bash -p *" },
		{ "hunter22hunter22", "******" },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++)
		assert_string_equal(summarize_output(cases[i][0]), cases[i][1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(summary_keeps_error_lines_and_drops_warnings),
		cmocka_unit_test(long_output_is_truncated_at_line_boundaries),
		cmocka_unit_test(summary_prefers_specific_error_to_generic_one),
		cmocka_unit_test(secrets_are_redacted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
