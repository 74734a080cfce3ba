/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Cluster keys and packet encryption. A packet consists of the outer header, the message and the
 * authentication tag. Packets are encrypted (sealed) and decrypted (unsealed) in place.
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
 * The well-known key used with auth=none. The tag still detects corruption, and a mix of nodes with
 * and without a key is reported as a key mismatch.
 */
extern const struct cman_key cman_no_key;

void cman_key_wipe(struct cman_key *key);

/*
 * Parse a key file, which contains 32 raw bytes, or 64 hexadecimal digits and an optional newline.
 * Returns NULL on success. Otherwise zeroes @key and returns an error message.
 */
const char *cman_key_parse(struct cman_key *key, const void *data, size_t len);
bool cman_key_is_usable(const struct cman_key *key);

/* Return the hash of cluster name @name. Every packet header carries this hash. */
u64 cman_cluster_name_digest(const char *name);

/*
 * Encrypt the message of @len bytes at @packet + CMAN_OUTER_LEN, prepend the header and append the
 * tag. The buffer must have CMAN_TAG_LEN spare bytes for the tag. Sets @outer->nonce.
 */
void cman_encrypt_packet(const struct cman_key *key, struct cman_outer *outer,
			 u8 *packet, size_t len);

/* Authenticate and decrypt @packet. The message is then the *@len bytes after the header. */
enum cman_drop cman_decrypt_packet(const struct cman_key *key,
				   const struct cman_outer *outer, u8 *packet,
				   size_t packet_len, size_t *len);

/* Compute the MAC for the removal notice of @nodeid. @cluster is cman_cluster_identity_hash(). */
u64 cman_removal_notice_mac(const struct cman_key *key, u64 cluster, u32 nodeid,
			    u64 config_version);

/*
 * The keys currently in use. Key rotation takes two nodelist changes:
 *
 * 1. The new key is added. Both keys are accepted, and the old key is used for sending.
 * 2. The old key is removed. Only the new key is accepted.
 *
 * A node at step 2 must be able to decrypt the packets of a node that is still at step 1. A node at
 * step 1 therefore starts sending with the new key once it receives a packet sealed with that key.
 *
 * Except for cman_keys_init(), all functions are called with BHs disabled. Writers also hold
 * engine->lock, so a holder of engine->lock may read the keys without @lock.
 */
struct cman_keys {
	seqlock_t lock;		/* innermost lock; protects @key, @nr and @tx_index */
	struct cman_key key[2];
	u32 nr;
	u32 tx_index;		/* index of the key used for sending */
	u64 quiet_until_ms;	/* suppress key mismatch reports until this time */
};

void cman_keys_init(struct cman_keys *keys, const struct cman_key *key);
/* Replace @keys with the keys in the nodelist @nodes, unless that nodelist has no keys. */
void cman_keys_update(struct cman_keys *keys, const struct cman_nodelist *nodes,
		      u64 quiet_until_ms);
void cman_keys_switch_tx_key(struct cman_keys *keys);
/*
 * Encrypt or decrypt with the current keys. Decryption sets *@next if the old key failed during a
 * key rotation, so that the new key was tried.
 */
void cman_keys_encrypt(struct cman_keys *keys, struct cman_outer *outer, u8 *packet, size_t len);
enum cman_drop cman_keys_decrypt(struct cman_keys *keys, const struct cman_outer *outer, u8 *packet,
				 size_t packet_len, size_t *len, bool *next);
/* Return true if the removal notice is for @nodeid and is authenticated by a current key. */
bool cman_verify_removal_notice(struct cman_keys *keys, u64 cluster, u32 nodeid,
				const struct cman_removal_notice *notice);

/*
 * Load the firmware file vcs/@cluster.key. May sleep. Returns 0, an error from the firmware loader,
 * or -EINVAL with @reason set if the contents are invalid. @key is zeroed on failure.
 */
int cman_key_load(const char *cluster, struct cman_key *key, const char **reason);

#if IS_ENABLED(CONFIG_KUNIT)
void cman_encrypt_with_seed(const struct cman_key *key, struct cman_outer *outer,
			    u8 *packet, size_t len);
#endif

#endif /* _CMAN_CRYPTO_H */
