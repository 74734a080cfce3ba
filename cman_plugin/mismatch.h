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

enum cman_mistake {
	CMAN_MISTAKE_NONE,
	CMAN_MISTAKE_VERSION,
	CMAN_MISTAKE_NAME,
	CMAN_MISTAKE_KEY,
	CMAN_MISTAKE_PEERS,	/* it is not in the table of nodes */
	CMAN_MISTAKE_SHARED,	/* its id is another machine's, too */
	CMAN_MISTAKE_SELF,	/* the table of nodes takes this machine for two */
	CMAN_MISTAKE_GONE,	/* a node that is gone runs, with its old key */
	CMAN_MISTAKE_COUNT
};

/*
 * Anybody can send packets that look like a mistake. So no more lines are written
 * than there is room here, until some of them are an hour old; half of the room is
 * for addresses that are in peers=.
 */
#define CMAN_MISTAKES_MAX	16
#define CMAN_MISTAKE_FORGET_MS	3600000

struct cman_mistaken {
	enum cman_mistake what;		/* NONE: unused */
	bool told;			/* by that node, of this one */
	u32 nodeid;
	union cman_addr addr;		/* port 0 */
	u64 seen_ms;			/* the last time */
	u64 answered_ms;
};

struct cman_mistakes {
	spinlock_t lock;	/* of the list; innermost */
	struct cman_mistaken list[CMAN_MISTAKES_MAX];
};

/* BHs disabled, engine.lock not held. */
void cman_mistake_note(struct cman_engine *engine, enum cman_mistake what,
		       const struct cman_packet *packet);
enum cman_drop cman_mistake_told(struct cman_engine *engine,
				 const struct cman_packet *packet);
/*
 * Process context: the one of @nodeid that shows now, or with 0 of any node; false: none
 * does. For people, and it decides nothing: anybody can send a packet that shows a mistake.
 */
bool cman_mistake_text(struct cman_engine *engine, u32 nodeid, char *text,
		       size_t len);

#endif /* _CMAN_MISMATCH_H */
