/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Configuration mismatches that prevent two nodes from communicating. Each mismatch is written to
 * the cluster log once and is reported to the other node.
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
	CMAN_MISMATCH_UNKNOWN_NODE,	/* the sender is not in the nodelist */
	CMAN_MISMATCH_DUPLICATE,	/* two hosts use the same node ID */
	CMAN_MISMATCH_SELF,		/* a peer's configured address belongs to this host */
	CMAN_MISMATCH_REMOVED,		/* a removed node is running with its old key */
	CMAN_MISMATCH_COUNT
};

/*
 * Size of the mismatch list. To keep forged packets from flooding the log, nothing is logged while
 * the list is full. Half of the entries are reserved for packets whose source address is in the
 * nodelist.
 */
#define CMAN_MISMATCHES_MAX	16
#define CMAN_MISMATCH_EXPIRE_MS	3600000

struct cman_mismatch_entry {
	enum cman_mismatch type;	/* CMAN_MISMATCH_NONE if unused */
	bool remote;			/* the peer detected and reported the mismatch */
	u32 nodeid;
	union cman_addr addr;		/* source address, with the port set to 0 */
	u64 seen_ms;			/* time of the latest occurrence */
	u64 notified_ms;
};

struct cman_mismatch_log {
	spinlock_t lock;	/* protects @list; innermost lock */
	struct cman_mismatch_entry list[CMAN_MISMATCHES_MAX];
};

/*
 * Call cman_report_mismatch() and cman_recv_mismatch_msg() with BHs disabled and without
 * engine->lock.
 */
void cman_report_mismatch(struct cman_engine *engine, enum cman_mismatch type,
			  const struct cman_packet *packet);
enum cman_drop cman_recv_mismatch_msg(struct cman_engine *engine,
				      const struct cman_packet *packet);
/*
 * Describe a recent mismatch between this node and @nodeid (any node if @nodeid is 0). Returns
 * false if there is no such mismatch. The text is for display only, because forged packets can
 * cause a mismatch. Process context.
 */
bool cman_mismatch_format_recent(struct cman_engine *engine, u32 nodeid, char *text, size_t len);

#endif /* _CMAN_MISMATCH_H */
