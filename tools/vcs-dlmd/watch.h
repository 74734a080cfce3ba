/* SPDX-License-Identifier: GPL-2.0-only */
/* Are the ways to the DLMs of other nodes free? A set of nodes has a bit for each, by its place. */
#ifndef DLMD_WATCH_H
#define DLMD_WATCH_H

#include <netdb.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "reach.h"
#include "turn.h"

struct path {
	uint64_t incarnation;
	uint32_t nodeid;
	struct sockaddr_storage addr;
	char host[NI_MAXHOST];		/* the same as text */
	enum reach reach;		/* when it was last tried */
	const char *broken;		/* why; NULL: it is free, as far as the DLM has tried */
	uint64_t since_ms;		/* when it was first seen to be broken, */
	uint64_t last_ms;		/* and last */
	bool is_needed;			/* a lockspace of this node has that one as a member */
	unsigned int missed;		/* so often the way was free, and there was no connection */
	struct turn turn;
	bool had_turn;			/* since it broke */
};

/* An error, for the kernel's log as well: people look there when a mount fails, or hangs. */
__attribute__((format(printf, 1, 2)))
void watch_error(const char *fmt, ...);
/* Takes two seconds where there is no answer. @local: the place of this node. */
void watch_try(struct path *paths, size_t nr, size_t local, uint64_t who);
/* Why it was not reached, or not by packets of full size. */
const char *watch_why(const struct path *path);
/* The nodes to which a connection of the DLM stands still, or is missing. */
uint64_t watch_standing(struct path *paths, size_t nr, size_t local);
/*
 * Says and notes what the last trial of these has shown. A path wants its turn if it is free, and
 * its connection stands still or is missing.
 */
void watch_judge(struct path *paths, size_t nr, size_t local, uint64_t who);
/* Has the DLM connect anew on each path whose turn has come. May take a second. */
void watch_renew(struct path *paths, size_t nr, size_t local);

#endif
