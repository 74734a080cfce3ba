/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Mistakes of administrators that keep a node from talking to another. Each is
 * written into the decision log once, and told to the node at the other end.
 */
#ifndef _CMAN_MISMATCH_H
#define _CMAN_MISMATCH_H

#include <linux/spinlock.h>

#include "options.h"

struct cman_engine;
struct cman_packet;

enum cman_mismatch {
	CMAN_MISMATCH_NONE,
	CMAN_MISMATCH_VERSION,
	CMAN_MISMATCH_NAME,
	CMAN_MISMATCH_KEY,
	CMAN_MISMATCH_UNKNOWN_NODE,	/* it is not in the table of nodes */
	CMAN_MISMATCH_DUPLICATE,	/* its id is another machine's, too */
	CMAN_MISMATCH_SELF,		/* the table of nodes takes this machine for two */
	CMAN_MISMATCH_REMOVED,		/* a node that is gone runs, with its old key */
	CMAN_MISMATCH_COUNT
};

/*
 * Anybody can send packets that look like a mistake. So no more lines are written
 * than there is room here, until some of them are an hour old; half of the room is
 * for addresses that are in peers=.
 */
#define CMAN_MISMATCHES_MAX	16
#define CMAN_MISMATCH_EXPIRE_MS	3600000

struct cman_mismatch_entry {
	enum cman_mismatch type;	/* NONE: unused */
	bool remote;			/* by that node, of this one */
	u32 nodeid;
	union cman_addr addr;		/* port 0 */
	u64 seen_ms;			/* the last time */
	u64 notified_ms;
};

struct cman_mismatch_log {
	spinlock_t lock;	/* of the list; innermost */
	struct cman_mismatch_entry list[CMAN_MISMATCHES_MAX];
};

/* BHs disabled, engine.lock not held. */
void cman_mismatch_report(struct cman_engine *engine, enum cman_mismatch type,
			  const struct cman_packet *packet);
enum cman_drop cman_mismatch_recv(struct cman_engine *engine,
				  const struct cman_packet *packet);
/*
 * Process context: the one of @nodeid that shows now, or with 0 of any node; false: none
 * does. For people, and it decides nothing: anybody can send a packet that shows a mistake.
 */
bool cman_mismatch_text(struct cman_engine *engine, u32 nodeid, char *text,
			size_t len);

#endif /* _CMAN_MISMATCH_H */
