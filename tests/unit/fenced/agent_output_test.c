// SPDX-License-Identifier: GPL-2.0-only
/* What is kept of an agent's words: the reason, and no secret in any dress. */
#include <stdio.h>
#include <string.h>
#include "lib/fence_agent.h"
#include "test.h"

#define SECRET	"p&ss 'w\"rd%"

static struct device device = {
	.nr_options = 4, .options = {
		{ (char *)"username", (char *)"admin", false },
		{ (char *)"password", (char *)SECRET, true },
		{ (char *)"pin", (char *)"b", true },
		{ (char *)"token", (char *)"hunter22", true },
	},
};

static struct agent_output words;

static const char *summary(const char *said)
{
	static char line[192];

	words = (struct agent_output){ 0 };
	agent_output_append(&words, said, strlen(said));
	agent_output_sanitize(&words, &device);
	agent_output_summarize(&words, line, sizeof(line));
	return line;
}

static void reason_is_kept(void **state)
{
	char long_one[400];

	assert_string_equal(summary(""), "");
	assert_string_equal(summary("one\n\ntwo\a three\r\n"), "one | two? three");
	assert_string_equal(summary("x\nx\nx\n"), "x");
	/* As Debian's agents say it, with much that is of no interest. */
	snprintf(long_one, sizeof(long_one),
		 "/usr/sbin/fence_x:5: DeprecationWarning: %0150d\n"
		 "  from pipes import quote\n"
		 "2026-12-20 00:38:41,287 ERROR: Ipmitool not found or not accessible\n\n"
		 "2026-12-20 00:38:41,288 ERROR: Please use '-h' for usage\n\n", 0);
	assert_string_equal(summary(long_one),
			    "ERROR: Ipmitool not found or not accessible | ERROR: Please use '-h' for usage");
	/* No sign of a reason: the end. */
	snprintf(long_one, sizeof(long_one), "%0150d\nxxx %050d\nlast", 0, 0);
	assert_non_null(strstr(summary(long_one), "xxx 0"));
	assert_non_null(strstr(summary(long_one), " | last"));
}

static void much_is_cut_between_lines(void **state)
{
	char line[64];
	int i;

	words = (struct agent_output){ 0 };
	agent_output_append(&words, "first\n", 6);
	for (i = 0; i < 100000; i++) {
		snprintf(line, sizeof(line), "line %d\n", i);
		agent_output_append(&words, line, strlen(line));
	}
	agent_output_sanitize(&words, &device);
	assert_string_equal(words.text, "first");
	for (i = 0; words.text[i]; i += strlen(words.text + i) + 1)
		snprintf(line, sizeof(line), "%s", words.text + i);
	assert_string_equal(line, "line 99999");

	/* Half a secret would be left of this. */
	words = (struct agent_output){ 0 };
	for (i = 0; i < 10000; i++)
		agent_output_append(&words, "hunter22", 8);
	agent_output_sanitize(&words, &device);
	assert_string_equal(words.text, "");
}

#define GENERAL	"Failed: Unable to obtain correct plug status or plug is not available\n"

/* What fence_ipmilan 4.12.1 says of a name that is not known, when it is verbose. */
static void general_sentence_gives_way(void **state)
{
	static const char said[] =
		"2026-12-22 02:45:58,355 INFO: Executing: /usr/bin/ipmitool -H x.invalid -p 6230 -P [set] chassis power status\n"
		"2026-12-22 02:45:58,558 DEBUG: 1  Loading IANA PEN Registry...\n"
		"Address lookup for x.invalid failed\n"
		"Could not open socket!\n"
		"Error: Unable to establish IPMI v2 / RMCP+ session\n"
		"2026-12-22 02:45:58,559 ERROR: " GENERAL;

	assert_non_null(strstr(summary(said), "Address lookup for x.invalid failed | "));
}

static void secrets_are_hidden(void **state)
{
	static const char *const table[][2] = {
		{ "login admin " SECRET "!", "login admin ***!" },
		/* A shell's, python's and JSON's quotes. */
		{ "-P 'p&ss '\"'\"'w\"rd%'", "-P '***'" },
		{ "-P 'p&ss '\\''w\"rd%'", "-P '***'" },
		{ "-P p\\&ss\\ \\'w\\\"rd%", "-P ***" },
		{ "{\"p\": \"p&ss 'w\\\"rd%\"}", "{\"p\": \"***\"}" },
		/* An address, a form, a web page. */
		{ "?p=p%26ss%20%27w%22rd%25&x", "?p=***&x" },
		{ "?p=p%26ss+%27w%22rd%25&x", "?p=***&x" },
		{ "<p&amp;ss &#39;w&quot;rd%>", "<***>" },
		/* Basic authentication, whatever is before it. */
		{ "Basic aHVudGVyMjI= x", "Basic ***= x" },
		{ "Basic YTpodW50ZXIyMg== x", "Basic YT***== x" },
		{ "Basic YWI6aHVudGVyMjI= x", "Basic YWI6***= x" },
		{ "Basic YWRtaW46aHVudGVyMjI= x", "Basic YWRtaW46***= x" },
		{ "Basic YWRtaW4xOmh1bnRlcjIy x", "Basic YWRtaW4xO*** x" },
		/* Not from the configuration. */
		{ "x?password=other&user=a", "x?password=***&user=a" },
		{ "{'api-token': 'oth er', 1}", "{'api-token': '***', 1}" },
		{ "passwd_script=/x: not found", "passwd_script=/x: not found" },
		{ "password: wrong, PIN=", "password: wrong, PIN=" },
		{ "password= x", "password= x" },
		{ "password=", "password=" },
		/* A short one is no part of a word. */
		{ "/bin/bash -p b", "/bin/bash -p *" },
		{ "hunter22hunter22", "******" },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(table); i++)
		assert_string_equal(summary(table[i][0]), table[i][1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reason_is_kept),
		cmocka_unit_test(much_is_cut_between_lines),
		cmocka_unit_test(general_sentence_gives_way),
		cmocka_unit_test(secrets_are_hidden),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
