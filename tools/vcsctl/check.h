/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_CHECK_H
#define VCSCTL_CHECK_H

#include "conf.h"

enum verdict {
	CHECK_OK,
	CHECK_LOOK,		/* the cluster works, but needs attention */
	CHECK_BAD,
};

struct check {
	struct vcsctl *ctl;
	const struct conf *conf;
	const struct conf_node *self;	/* NULL if the file lists no nodes */
	json_t *cluster;	/* from the kernel; NULL if this node has not joined */
	json_t *found;
	bool bad;
};

void check_say(struct check *check, enum verdict verdict, const char *what,
	       const char *fmt, ...) __attribute__((format(printf, 4, 5)));
const char *check_node_name(const struct conf_node *node);

void check_state(struct check *check);
void check_files(struct check *check);
void check_machine(struct check *check);
void check_network(struct check *check);
void check_dlm(struct check *check);
void check_arming(struct check *check);
void check_fence(struct check *check);
void check_guests(struct check *check);

#endif
