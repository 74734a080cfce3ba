/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * How soon silence counts as a failure, by names. bench/protocol measures what
 * each of them stands; Documentation/cman.rst has its table.
 */
#ifndef _CMAN_PROFILE_H
#define _CMAN_PROFILE_H

#include "portability.h"

static const struct cman_profile {
	const char *name;
	u32 heartbeat_ms;
	u32 dead;		/* missed heartbeats */
} cman_profiles[] = {
	{ "real", 100, 10 },	/* the default */
	{ "virtual", 200, 15 },
	{ "fast", 20, 12 },
};

#endif /* _CMAN_PROFILE_H */
