/* SPDX-License-Identifier: GPL-2.0-only */
#ifndef VCSCTL_CHECK_H
#define VCSCTL_CHECK_H

#include "conf.h"

enum check_status {
	CHECK_OK,
	CHECK_WARN,		/* the cluster works, but needs attention */
	CHECK_FAIL,
};

struct check {
	struct vcsctl *ctl;
	const struct conf *conf;
	const struct conf_node *self;	/* NULL if the file lists no nodes */
	json_t *cluster;	/* from the kernel; NULL if this node has not joined */
	json_t *results;
	bool failed;
};

void check_report(struct check *check, enum check_status status, const char *subject,
		  const char *fmt, ...) __attribute__((format(printf, 4, 5)));
const char *check_node_name(const struct conf_node *node);

void check_state(struct check *check);
void check_files(struct check *check);
void check_host(struct check *check);
void check_network(struct check *check);
void check_dlm(struct check *check);
void check_unfencing(struct check *check);
void check_fence(struct check *check);
void check_guests(struct check *check);

#endif
