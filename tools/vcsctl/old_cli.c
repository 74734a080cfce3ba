// SPDX-License-Identifier: GPL-2.0-only
/* For the commands that still parse their own arguments. */
#include <assert.h>
#include <ctype.h>
#include "vcsctl.h"

int vcsctl_getopt(struct vcsctl *ctl, int argc, char **argv,
		  const char *short_options, const struct option *options)
{
	struct option long_options[17] = {
		{ "json", no_argument, NULL, 'j' },
		{ "help", no_argument, NULL, 'h' },
	};
	char all[32];
	int c;

	for (size_t nr = 2; options && options->name; nr++) {
		assert(nr < 16);
		long_options[nr] = *options++;
	}
	snprintf(all, sizeof(all), "jh%s", short_options);
	while ((c = getopt_long(argc, argv, all, long_options, NULL)) != -1) {
		switch (c) {
		case 'j':
			ctl->json = true;
			break;
		case 'h':
			vcsctl_print_help(ctl->cmd, stdout);
			exit(VCSCTL_OK);
		case '?':
			/* getopt has already reported the offending option. */
			vcsctl_print_help(ctl->cmd, stderr);
			vcsctl_print_json_error(VCSCTL_USAGE, "invalid command line");
			exit(VCSCTL_USAGE);
		default:
			return c;
		}
	}
	return -1;
}

void vcsctl_reject_extra_args(const struct vcsctl *ctl, int argc, char **argv, int max)
{
	if (argc - optind > max)
		vcsctl_usage(ctl, "unexpected argument \"%s\"", argv[optind + max]);
}

static char *strip_whitespace(char *line)
{
	size_t len;

	while (isspace((unsigned char)*line))
		line++;
	len = strlen(line);
	while (len && isspace((unsigned char)line[len - 1]))
		line[--len] = '\0';
	return line;
}

const char *vcsctl_prompt(const char *prompt, char *line, int len)
{
	fprintf(stderr, "%s", prompt);
	if (!fgets(line, len, stdin)) {
		fputc('\n', stderr);
		return NULL;
	}
	return strip_whitespace(line);
}
