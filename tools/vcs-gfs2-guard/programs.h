/* SPDX-License-Identifier: GPL-2.0-only */
/* The programs of gfs2-utils that can write to an unmounted filesystem. */
#ifndef GUARD_PROGRAMS_H
#define GUARD_PROGRAMS_H

struct program {
	const char *name;
	const char *alias;	/* a symbolic link in gfs2-utils, or NULL */
	/* Returns true if the command line certainly writes nothing. May be NULL. */
	bool (*is_read_only)(int argc, char **argv);
	/* The program rebuilds a missing superblock, so it writes to an unidentified filesystem. */
	bool repairs_superblock;
	int refusal_status;
};

/* Returns the program with the name or alias @name, or NULL. */
const struct program *program_find(const char *name);

#endif
