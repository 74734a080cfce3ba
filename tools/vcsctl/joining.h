/* SPDX-License-Identifier: GPL-2.0-only */
/* Joining a cluster, shared by "vcsctl join" and "vcsctl up". */
#ifndef VCSCTL_JOINING_H
#define VCSCTL_JOINING_H

#include "vcsctl.h"

struct conf;

#define JOINING_WAIT_S	90

struct joining {
	const char *cluster;
	const char *provider;
	const char *key_file;		/* NULL to join without a key */
	char options[VCS_OPTIONS_MAX + 1];
	struct conf *conf;		/* NULL when joining without a configuration file */
	bool wait;
	unsigned int seconds;		/* timeout; 0 for none */
	int signals;			/* this and the callbacks: see struct vcsctl_wait_spec */
	void (*logged)(const json_t *event);
	bool (*woken)(struct vcsctl *ctl, const void *joining);
	bool keep;			/* accept an existing membership with other options */
};

/* Append comma-separated options. Exits if they do not fit. */
void joining_add(const struct vcsctl *ctl, struct joining *joining,
		 const char *words);
bool joining_has(const struct joining *joining, const char *word);
bool machine_is_virtual(char *word, int size);
void joining_choose_profile(const struct vcsctl *ctl, struct joining *joining);
/* Join, wait if requested, and print the result. Returns an exit code. */
int joining_run(struct vcsctl *ctl, struct joining *joining);

int joining_stay(struct vcsctl *ctl, struct joining *joining);

void explain_no_view(struct vcsctl *ctl, const struct joining *joining);

#endif
