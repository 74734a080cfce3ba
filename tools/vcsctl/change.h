/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What add, remove, set and key share. Each says how the table should be. That is asked of the
 * kernel until it is so: another change may come between, and the coordinator may die.
 * So a command that was interrupted can be typed again.
 */
#ifndef VCSCTL_CHANGE_H
#define VCSCTL_CHANGE_H

#include "agreed.h"

#define CHANGE_WAIT_S	30
#define CHANGE_LATER	(-1)	/* no exit code: an edit has to wait, for what @waits says */

struct change {
	struct vcsctl *ctl;
	struct conf conf;
	struct agreed table;	/* as it was seen last */
	uint64_t first;		/* the number of the last table from before this command */
	bool force;		/* as in VCS_CMD_SET_NODELIST */
	bool was_forced;	/* the kernel has checked the word, and taken it */
	uint64_t start_ms;	/* of change_make() */
	char waits[512];
};

/* Makes @table as it should be: an exit code, or CHANGE_LATER. Called again and again. */
typedef int (*change_edit)(struct change *change, struct agreed *table, void *arg);

/* Takes the cluster from argv[optind], if it is one. Ends the program if it does not run here. */
void change_open(struct change *change, struct vcsctl *ctl, char **argv);
/* Until the table is so, and on the disk of each member. An exit code, and said why not. */
int change_make(struct change *change, change_edit edit, void *arg);
/* After a success it prints the table as JSON, if that is wanted. Returns @ret. */
int change_close(struct change *change, int ret);

/* By its name, address or number. Ends the program if there is none. */
uint32_t change_find(struct change *change, const char *word);
/* For people; four of them hold at a time. */
const char *change_name(const struct change *change, uint32_t nodeid);
bool change_is_member(struct change *change, uint32_t nodeid);
/* As fence_file_get(), unless this host is behind: its old sections would go to all. */
int change_get_fence(const struct change *change, uint32_t nodeid, json_t **part);
/* Its part of fence.conf travels with @table: see fence_file.h. */
void change_note_fence(const struct change *change, struct agreed *table, uint32_t nodeid,
		       json_t *part);
/* @address: as host_parse() gave it. An exit code, and said why not. */
int change_address(struct change *change, struct agreed *table, struct agreed_node *node,
		   const char *address);
/* For people, unless they want JSON. */
void change_say(const struct change *change, const char *fmt, ...)
	__attribute__((format(printf, 2, 3)));
void change_say_absent(const struct change *change, uint32_t but);

#endif
