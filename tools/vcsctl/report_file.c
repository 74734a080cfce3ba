// SPDX-License-Identifier: GPL-2.0-only
/*
 * Bug reports often involve malformed files, in which any line may contain a password or the key. A
 * line is therefore shown only if both its key and the form of its value are known to be safe.
 */
#include <regex.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "report.h"

#define NUMBER		"[0-9]{1,6}"
#define NAME		"[A-Za-z0-9_.-]{1,63}"
#define DEVICE_PREFIX	"(" NAME "\\.)?"

static const char *const safe_patterns[] = {
	"",
	"\\[(cluster|daemon|default|device " NAME "|node (" NAME "/)?[0-9]+)\\]",
	/* vcs-cluster.conf(5) */
	"(name|provider) *= *" NAME,
	"address *= *[0-9a-fA-F.:]+",
	"(votes|port|heartbeat|dead_threshold|stall_timeout|two_node|wait_for_all) *= *" NUMBER,
	"(join_wait|reboot_fences|fence_delay|fence_timeout|callback_timeout|grace) *= *" NUMBER,
	"(profile|auth|on_eviction|timeout_policy|fence) *= *[a-z+]+",
	/* vcs-fence.conf(5) */
	"(clusters|level) *= *" NAME "([ ,]+" NAME ")*",
	"(parallel|retries|retry_delay) *= *" NUMBER,
	DEVICE_PREFIX "(timeout|verify) *= *" NUMBER,
	DEVICE_PREFIX "agent *= *(/" NAME ")+",
	DEVICE_PREFIX "action *= *(off|reboot)",
	DEVICE_PREFIX "type *= *(power|storage)",
	DEVICE_PREFIX "plug *= *" NAME "([ ,]" NAME ")*",
};

#define NR_SAFE_PATTERNS (sizeof(safe_patterns) / sizeof(*safe_patterns))

static void compile_safe_patterns(regex_t *patterns)
{
	char anchored[512];
	size_t i;

	for (i = 0; i < NR_SAFE_PATTERNS; i++) {
		snprintf(anchored, sizeof(anchored), "^(%s) *$", safe_patterns[i]);
		if (regcomp(&patterns[i], anchored, REG_EXTENDED | REG_NOSUB))
			abort();
	}
}

static bool line_is_safe(const regex_t *patterns, const char *line)
{
	size_t i;

	for (i = 0; i < NR_SAFE_PATTERNS; i++)
		if (!regexec(&patterns[i], line, 0, NULL, 0))
			return true;
	return false;
}

void report_redact_file(FILE *from, FILE *to)
{
	regex_t patterns[NR_SAFE_PATTERNS];
	size_t size = 0, i;
	char *line = NULL;
	ssize_t len;

	compile_safe_patterns(patterns);
	while ((len = getline(&line, &size, from)) > 0) {
		if (line[len - 1] == '\n')
			line[--len] = '\0';
		fprintf(to, "%s\n", strlen(line) == (size_t)len &&
			line_is_safe(patterns, line) ? line : "***");
	}
	for (i = 0; i < NR_SAFE_PATTERNS; i++)
		regfree(&patterns[i]);
	free(line);
}
