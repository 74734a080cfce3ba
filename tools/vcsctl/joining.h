/* SPDX-License-Identifier: GPL-2.0-only */
/* One join: what the kernel is asked for, and the wait for its outcome. */
#ifndef VCSCTL_JOINING_H
#define VCSCTL_JOINING_H

#include "vcsctl.h"

struct conf;

#define JOINING_WAIT_S	90

struct joining {
	const char *cluster;
	const char *provider;
	const char *key_file;		/* NULL: no key is sent */
	char options[VCS_OPTIONS_MAX + 1];
	struct conf *conf;		/* with the table of nodes; NULL: none */
	bool wait;
	unsigned int seconds;		/* 0: no limit */
	int signals;			/* as in struct vcsctl_goal */
	void (*logged)(const json_t *event);
	bool (*woken)(struct vcsctl *ctl, const void *joining);	/* stores tables */
	bool keep;			/* a membership by other words is as good */
};

/* Appends comma-separated words; ends the program when there is no room. */
void joining_add(const struct vcsctl *ctl, struct joining *joining,
		 const char *words);
/* Is that word among the options? */
bool joining_has(const struct joining *joining, const char *word);
/* profile.c. @word: what systemd-detect-virt says, "kvm" or "none"; "" if it is not there. */
bool machine_is_virtual(char *word, int size);
/* Adds profile= where nothing says how soon a node has failed. */
void joining_choose_profile(const struct vcsctl *ctl, struct joining *joining);
/* Joins, waits if asked to, and says what came of it: an exit code. */
int joining_run(struct vcsctl *ctl, struct joining *joining);

/* stay.c: joins, stays until the node is out or a signal comes, and leaves then. */
int joining_stay(struct vcsctl *ctl, struct joining *joining);

/* explain.c: the likely causes when no view has come in time. */
void explain_no_view(struct vcsctl *ctl, const struct joining *joining);

#endif
