// SPDX-License-Identifier: GPL-2.0-only
/* Tells the read-only uses of each program from the rest. An unknown option counts as a write. */
#include "lib/sys/array.h"
#include "programs.h"

/* An operational error in terms of fsck(8). Unlike 4, it does not make systemd abort the boot. */
#define FSCK_ERROR	8

/*
 * Returns true if the command line has only @options, and among them one of @required. The leading
 * "-" of @options keeps getopt() from reordering @argv, and makes it return 1 for an operand.
 */
static bool has_only_options(int argc, char **argv, const char *options, const char *required)
{
	bool found = false;

	opterr = 0;
	optind = 0;
	for (int option; (option = getopt(argc, argv, options)) != -1;) {
		if (option == '?')
			return false;
		found |= !!strchr(required, option);
	}
	return found;
}

static bool fsck_is_read_only(int argc, char **argv)
{
	return has_only_options(argc, argv, "-fnqv", "n");
}

static bool tune_is_read_only(int argc, char **argv)
{
	return has_only_options(argc, argv, "-l", "l");
}

static bool has_argument(char **argv, const char *const *words)
{
	for (char **arg = argv + 1; *arg; arg++)
		for (const char *const *word = words; *word; word++)
			if (!strcasecmp(*arg, *word))
				return true;
	return false;
}

/* Without one of @reads, gfs2_edit is an interactive editor. */
static bool edit_is_read_only(int, char **argv)
{
	static const char *const reads[] = {
		"-p", "savemeta", "savemetaslow", "savergs", "rgcount", NULL
	};
	static const char *const writes[] = {
		"blockalloc", "field", "restoremeta", "rgflags", "rgrepair", NULL
	};

	return has_argument(argv, reads) && !has_argument(argv, writes);
}

/* debian/vcs-dlmd.postinst and debian/vcs-dlmd.postrm have the same list. */
static const struct program programs[] = {
	{ "fsck.gfs2", "gfs2_fsck", fsck_is_read_only, true, FSCK_ERROR },
	{ "mkfs.gfs2", "gfs2_mkfs", NULL, false, 1 },
	{ "tunegfs2", NULL, tune_is_read_only, false, 1 },
	{ "gfs2_edit", NULL, edit_is_read_only, false, 1 },
};

const struct program *program_find(const char *name)
{
	for_each_of(program, programs)
		if (!strcmp(name, program->name) ||
		    (program->alias && !strcmp(name, program->alias)))
			return program;
	return NULL;
}
