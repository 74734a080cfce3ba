/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Named presets for the failure detection timing. tests/bench/protocol measures how much packet
 * loss and delay each preset tolerates; the results are in Documentation/internals/cman.rst.
 */
#ifndef _CMAN_PROTO_PROFILE_H
#define _CMAN_PROTO_PROFILE_H

#include "portability.h"

static const struct cman_profile {
	const char *name;
	u32 heartbeat_ms;
	u32 dead;		/* dead_threshold, in heartbeats */
} cman_profiles[] = {
	{ "real", 100, 10 },	/* the default */
	{ "virtual", 200, 15 },
	{ "fast", 20, 12 },
};

#endif /* _CMAN_PROTO_PROFILE_H */
