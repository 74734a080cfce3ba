/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The keys by which packets come and go. The key of a cluster changes by two tables:
 *
 *	old  -->  old and new: both open, the old one seals  -->  new
 *
 * A node that has taken the last table hears the new key alone. So a node that is behind seals
 * with the new key, too, as soon as it hears that key.
 *
 * Context: BHs disabled.
 */
#ifndef _CMAN_KEYS_H
#define _CMAN_KEYS_H

#include <linux/seqlock.h>

#include "crypto.h"

struct cman_keys {
	seqlock_t lock;		/* of all but the last; innermost */
	struct cman_key key[2];
	u32 nr;
	u32 seals;		/* index */
	u64 quiet_until_ms;	/* no lock; until then the key before is no mistake */
};

void cman_keys_init(struct cman_keys *keys, const struct cman_key *key);
/* Those of a table, if it has any. */
void cman_keys_take(struct cman_keys *keys, const struct cman_nodes *nodes, u64 quiet_until_ms);
void cman_keys_use_next(struct cman_keys *keys);
/* As cman_seal() and cman_open(). @next: the second key has opened it. */
void cman_keys_seal(struct cman_keys *keys, struct cman_outer *outer, u8 *packet, size_t len);
enum cman_drop cman_keys_open(struct cman_keys *keys, const struct cman_outer *outer, u8 *packet,
			      size_t packet_len, size_t *len, bool *next);
/* Was the notice made for that node, with one of these keys? */
bool cman_keys_prove(struct cman_keys *keys, u64 cluster, u32 nodeid,
		     const struct cman_notice *notice);

#endif /* _CMAN_KEYS_H */
