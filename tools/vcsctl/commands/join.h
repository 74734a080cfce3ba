/* SPDX-License-Identifier: GPL-2.0-only */
/* Joining a cluster, shared by "vcsctl cluster join" and "vcsctl cluster up". */
#ifndef VCSCTL_JOIN_H
#define VCSCTL_JOIN_H

#include "vcsctl/config/conf.h"
#include "watch.h"

#define JOIN_TIMEOUT_S		90
#define OPTIONS_JOIN_WAIT \
	OPTIONS_WAIT("time to wait for quorate membership (default: 90;\n0 for no limit)")

struct join {
	struct vcsctl *ctl;
	const char *cluster, *provider;
	const char *key_file;		/* NULL to join without a key */
	struct strbuf options;		/* separated by commas */
	struct conf *conf;		/* NULL when joining without a configuration file */
	struct service *service;	/* NULL unless --foreground is given */
	unsigned int seconds;		/* 0 for no limit */
	bool witness;			/* add witness=1, unless the kernel rejects that */
};

#define join_add_option(join, ...)	strbuf_join(&(join)->options, ",", __VA_ARGS__)

/* Join, wait unless --no-wait, and print the result. Returns an exit code or WATCH_SIGNALLED. */
[[nodiscard]] int join_run(struct join *join);

#endif
