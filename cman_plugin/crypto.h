/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The cluster's key, and what it does to packets. A packet is made, and
 * opened, in place: outer header, message, tag.
 */
#ifndef _CMAN_CRYPTO_H
#define _CMAN_CRYPTO_H

#include <linux/seqlock.h>
#include <uapi/linux/vcs.h>

#include "proto/wire.h"

struct cman_key {
	u8 bytes[VCS_KEY_LEN];
};

/*
 * Without authentication all nodes have this key, which everybody knows: the
 * tag still finds damage, and a mix of nodes with and without a key is seen
 * for what it is.
 */
extern const struct cman_key cman_no_key;

void cman_key_wipe(struct cman_key *key);

/* 32 bytes as they are, or 64 hexadecimal digits and perhaps a line's end. */
const char *cman_key_parse(struct cman_key *key, const void *data, size_t len);
bool cman_key_is_usable(const struct cman_key *key);

/* The cluster's name, as packets carry it. */
u64 cman_cluster_digest(const char *name);

/*
 * @packet holds CMAN_OUTER_LEN + @len bytes, with the message behind the
 * header's place, and has room for CMAN_TAG_LEN more. Fills in @outer->nonce.
 */
void cman_seal(const struct cman_key *key, struct cman_outer *outer,
	       u8 *packet, size_t len);

/* On NONE the message stands at @packet + CMAN_OUTER_LEN, *@len long. */
enum cman_drop cman_open(const struct cman_key *key,
			 const struct cman_outer *outer, u8 *packet,
			 size_t packet_len, size_t *len);

/* The proof that @nodeid is removed in table @config_version of @cluster: see cman_identity(). */
u64 cman_notice_mac(const struct cman_key *key, u64 cluster, u32 nodeid, u64 config_version);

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
struct cman_keys {
	seqlock_t lock;		/* of all but the last; innermost */
	struct cman_key key[2];
	u32 nr;
	u32 tx_index;		/* index */
	u64 quiet_until_ms;	/* no lock; until then the key before is no mistake */
};

void cman_keys_init(struct cman_keys *keys, const struct cman_key *key);
/* Those of a table, if it has any. */
void cman_keys_update(struct cman_keys *keys, const struct cman_nodelist *nodes,
		      u64 quiet_until_ms);
void cman_keys_use_next(struct cman_keys *keys);
/* As cman_seal() and cman_open(). @next: the second key has opened it. */
void cman_keys_seal(struct cman_keys *keys, struct cman_outer *outer, u8 *packet, size_t len);
enum cman_drop cman_keys_open(struct cman_keys *keys, const struct cman_outer *outer, u8 *packet,
			      size_t packet_len, size_t *len, bool *next);
/* Was the notice made for that node, with one of these keys? */
bool cman_keys_verify_notice(struct cman_keys *keys, u64 cluster, u32 nodeid,
			     const struct cman_removal_notice *notice);

/* Process context; reads vcs/NAME.key. -EINVAL: @reason says what is wrong with the file. */
int cman_key_load(const char *cluster, struct cman_key *key, const char **reason);

#if IS_ENABLED(CONFIG_KUNIT)
void cman_seal_with_seed(const struct cman_key *key, struct cman_outer *outer,
			 u8 *packet, size_t len);
#endif

#endif /* _CMAN_CRYPTO_H */
