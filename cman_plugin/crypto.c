// SPDX-License-Identifier: GPL-2.0-only
/*
 * XChaCha20-Poly1305 over the message, with the outer header as associated
 * data. Any context with BHs disabled or enabled; the library chooses what the
 * context allows. No lock: the caller has a copy of the key.
 *
 * Two packets with one nonce would let anybody forge a third. A random nonce is
 * long enough never to repeat, but two machines that are continued from one
 * snapshot draw the same random numbers. So the nonce is a keyed hash of a
 * random number and of all that the packet says: it repeats only if the whole
 * packet does, and that tells nobody anything.
 */
#include <crypto/blake2s.h>
#include <crypto/chacha20poly1305.h>
#include <kunit/visibility.h>
#include <linux/errno.h>
#include <linux/kernel.h>
#include <linux/random.h>
#include <linux/siphash.h>
#include <linux/string.h>

#include "compat.h"
#include "core/link.h"
#include "crypto.h"

static_assert(CHACHA20POLY1305_KEY_SIZE == VCS_KEY_LEN);
static_assert(CHACHA20POLY1305_AUTHTAG_SIZE == CMAN_TAG_LEN);
static_assert(XCHACHA20POLY1305_NONCE_SIZE == CMAN_NONCE_LEN);

const struct cman_key cman_no_key;

void cman_key_wipe(struct cman_key *key)
{
	memzero_explicit(key, sizeof(*key));
}

bool cman_key_is_usable(const struct cman_key *key)
{
	return memchr_inv(key->bytes, 0, sizeof(key->bytes));
}

/**
 * cman_key_parse() - the content of a key file
 * @key: overwritten; zero unless it succeeds
 * @data: what the file holds
 * @len: how much
 *
 * Return: NULL, or what is wrong with it.
 */
const char *cman_key_parse(struct cman_key *key, const void *data, size_t len)
{
	const char *text = data;

	cman_key_wipe(key);
	if (len == VCS_KEY_LEN) {
		memcpy(key->bytes, data, len);
	} else {
		if (len == 2 * VCS_KEY_LEN + 1 && text[len - 1] == '\n')
			len--;
		if (len != 2 * VCS_KEY_LEN ||
		    hex2bin(key->bytes, text, VCS_KEY_LEN)) {
			cman_key_wipe(key);
			return "must hold 32 bytes, or 64 hexadecimal digits";
		}
	}
	return cman_key_is_usable(key) ? NULL : "holds only zeros";
}

u64 cman_cluster_digest(const char *name)
{
	/* Not a secret: it tells clusters apart, the key keeps them apart. */
	static const siphash_key_t digest_key;

	return siphash(name, strlen(name), &digest_key);
}

static void keyed_hash(const u8 *key, const void *data, size_t len, u8 *hash,
		       size_t hash_len)
{
	struct blake2s_ctx ctx;

	blake2s_init_key(&ctx, hash_len, key, VCS_KEY_LEN);
	blake2s_update(&ctx, data, len);
	blake2s_final(&ctx, hash);
}

u64 cman_notice_proof(const struct cman_key *key, u64 cluster, u32 nodeid, u64 number)
{
	const __le64 facts[] = {
		cpu_to_le64(CMAN_NOTICE_MAGIC), cpu_to_le64(cluster), cpu_to_le64(nodeid),
		cpu_to_le64(number),
	};
	__le64 proof;

	keyed_hash(key->bytes, facts, sizeof(facts), (u8 *)&proof, sizeof(proof));
	return le64_to_cpu(proof);
}

/* As cman_seal(), with the random number in @outer->nonce. */
VISIBLE_IF_KUNIT void cman_seal_from(const struct cman_key *key,
				     struct cman_outer *outer, u8 *packet,
				     size_t len)
{
	static const char purpose[] = "vcs cman: nonces";
	u8 *message = packet + CMAN_OUTER_LEN;
	u8 nonce_key[VCS_KEY_LEN];

	keyed_hash(key->bytes, purpose, sizeof(purpose), nonce_key,
		   sizeof(nonce_key));
	cman_outer_encode(outer, packet);
	keyed_hash(nonce_key, packet, CMAN_OUTER_LEN + len, outer->nonce,
		   sizeof(outer->nonce));
	memzero_explicit(nonce_key, sizeof(nonce_key));
	cman_outer_encode(outer, packet);
	xchacha20poly1305_encrypt(message, message, len, packet, CMAN_OUTER_LEN,
				  outer->nonce, key->bytes);
}

void cman_seal(const struct cman_key *key, struct cman_outer *outer,
	       u8 *packet, size_t len)
{
	get_random_bytes(outer->nonce, sizeof(outer->nonce));
	cman_seal_from(key, outer, packet, len);
}

enum cman_drop cman_open(const struct cman_key *key,
			 const struct cman_outer *outer, u8 *packet,
			 size_t packet_len, size_t *len)
{
	u8 *message = packet + CMAN_OUTER_LEN;

	if (packet_len < CMAN_OUTER_LEN + CMAN_TAG_LEN)
		return CMAN_DROP_SHORT;
	if (!xchacha20poly1305_decrypt(message, message,
				       packet_len - CMAN_OUTER_LEN, packet,
				       CMAN_OUTER_LEN, outer->nonce,
				       key->bytes))
		return CMAN_DROP_AUTH;
	*len = packet_len - CMAN_OUTER_LEN - CMAN_TAG_LEN;
	return CMAN_DROP_NONE;
}
