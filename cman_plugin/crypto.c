// SPDX-License-Identifier: GPL-2.0-only
/*
 * Packet encryption and authentication, key rotation, and loading of the cluster key from a file.
 *
 * Packets are sealed with XChaCha20-Poly1305, using the outer header as associated data. Sealing
 * and unsealing work with BHs enabled or disabled, and operate on a private copy of the key.
 *
 * Reusing a nonce would allow forgeries. A random nonce is long enough not to repeat, but two
 * machines that are resumed from the same snapshot generate the same random numbers. The nonce is
 * therefore a keyed hash of a random number and the entire packet. A nonce thus repeats only if the
 * whole packet repeats, and an identical packet reveals nothing new.
 */
#include <crypto/blake2s.h>
#include <crypto/chacha20poly1305.h>
#include <kunit/visibility.h>
#include <linux/errno.h>
#include <linux/firmware.h>
#include <linux/highmem.h>
#include <linux/kernel.h>
#include <linux/mm.h>
#include <linux/mutex.h>
#include <linux/random.h>
#include <linux/siphash.h>
#include <linux/string.h>
#include <linux/vmalloc.h>

#include "compat.h"
#include "proto/wire.h"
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
			return "must contain 32 bytes or 64 hexadecimal digits";
		}
	}
	return cman_key_is_usable(key) ? NULL : "contains only zeros";
}

u64 cman_cluster_name_digest(const char *name)
{
	/* The hash key is all zeros: the digest only identifies a cluster and is not secret. */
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

u64 cman_removal_notice_mac(const struct cman_key *key, u64 cluster, u32 nodeid, u64 config_version)
{
	const __le64 fields[] = {
		cpu_to_le64(CMAN_REMOVAL_NOTICE_MAGIC), cpu_to_le64(cluster), cpu_to_le64(nodeid),
		cpu_to_le64(config_version),
	};
	__le64 mac;

	keyed_hash(key->bytes, fields, sizeof(fields), (u8 *)&mac, sizeof(mac));
	return le64_to_cpu(mac);
}

/* Like cman_encrypt_packet(), but the caller supplies the random seed in @outer->nonce. */
VISIBLE_IF_KUNIT void cman_encrypt_with_seed(const struct cman_key *key,
					     struct cman_outer *outer, u8 *packet,
					     size_t len)
{
	static const char purpose[] = "vcs cman: nonces";
	u8 *message = packet + CMAN_OUTER_LEN;
	u8 nonce_key[VCS_KEY_LEN];

	keyed_hash(key->bytes, purpose, sizeof(purpose), nonce_key,
		   sizeof(nonce_key));
	cman_packet_header_encode(outer, packet);
	keyed_hash(nonce_key, packet, CMAN_OUTER_LEN + len, outer->nonce,
		   sizeof(outer->nonce));
	memzero_explicit(nonce_key, sizeof(nonce_key));
	cman_packet_header_encode(outer, packet);
	xchacha20poly1305_encrypt(message, message, len, packet, CMAN_OUTER_LEN,
				  outer->nonce, key->bytes);
}

void cman_encrypt_packet(const struct cman_key *key, struct cman_outer *outer,
			 u8 *packet, size_t len)
{
	get_random_bytes(outer->nonce, sizeof(outer->nonce));
	cman_encrypt_with_seed(key, outer, packet, len);
}

enum cman_drop cman_decrypt_packet(const struct cman_key *key,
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

void cman_keys_init(struct cman_keys *keys, const struct cman_key *key)
{
	seqlock_init(&keys->lock);
	keys->key[0] = *key;
	keys->nr = 1;
}

void cman_keys_update(struct cman_keys *keys, const struct cman_nodelist *nodes, u64 quiet_until_ms)
{
	if (!nodes->nr_keys)
		return;
	if (nodes->nr_keys < keys->nr)
		WRITE_ONCE(keys->quiet_until_ms, quiet_until_ms);
	write_seqlock(&keys->lock);
	memcpy(keys->key, nodes->keys, sizeof(keys->key));
	keys->nr = nodes->nr_keys;
	keys->tx_index = 0;
	write_sequnlock(&keys->lock);
}

void cman_keys_switch_tx_key(struct cman_keys *keys)
{
	write_seqlock(&keys->lock);
	keys->tx_index = keys->nr - 1;
	write_sequnlock(&keys->lock);
}

void cman_keys_encrypt(struct cman_keys *keys, struct cman_outer *outer, u8 *packet, size_t len)
{
	struct cman_key key;
	unsigned int seq;

	do {
		seq = read_seqbegin(&keys->lock);
		key = keys->key[keys->tx_index];
	} while (read_seqretry(&keys->lock, seq));
	cman_encrypt_packet(&key, outer, packet, len);
	cman_key_wipe(&key);
}

static unsigned int copy_keys(struct cman_keys *keys, struct cman_key *copy)
{
	unsigned int seq, nr;

	do {
		seq = read_seqbegin(&keys->lock);
		memcpy(copy, keys->key, sizeof(keys->key));
		nr = keys->nr;
	} while (read_seqretry(&keys->lock, seq));
	return nr;
}

enum cman_drop cman_keys_decrypt(struct cman_keys *keys, const struct cman_outer *outer, u8 *packet,
				 size_t packet_len, size_t *len, bool *next)
{
	struct cman_key key[ARRAY_SIZE(keys->key)];
	unsigned int nr = copy_keys(keys, key);
	enum cman_drop drop;

	/* Try each key in turn. A failed decryption leaves the packet unmodified. */
	drop = cman_decrypt_packet(&key[0], outer, packet, packet_len, len);
	*next = drop && nr > 1;
	if (*next)
		drop = cman_decrypt_packet(&key[1], outer, packet, packet_len, len);
	memzero_explicit(key, sizeof(key));
	return drop;
}

bool cman_verify_removal_notice(struct cman_keys *keys, u64 cluster, u32 nodeid,
				const struct cman_removal_notice *notice)
{
	struct cman_key key[ARRAY_SIZE(keys->key)];
	unsigned int nr = copy_keys(keys, key);
	bool valid = false;

	while (nr--)
		valid |= notice->proof ==
			cman_removal_notice_mac(&key[nr], cluster, nodeid, notice->version);
	memzero_explicit(key, sizeof(key));
	return valid;
}

static DEFINE_MUTEX(key_lock);

/*
 * Erase the firmware loader's copy of the key before the loader frees the pages. The pages may be
 * mapped read-only, as for a compressed file, so write through a separate mapping. Built-in
 * firmware is left alone.
 */
static void wipe_key_file_buffer(const struct firmware *file)
{
	const u8 *data = file->data, *end = file->data + file->size;
	size_t len;
	void *page;

	/* Skip built-in firmware, which has no ->priv but can also be at a vmalloc address. */
	if (!file->priv || !is_vmalloc_addr(data))
		return;
	for (; data < end; data += len) {
		len = min_t(size_t, end - data, PAGE_SIZE - offset_in_page(data));
		page = kmap_local_page(vmalloc_to_page(data));
		memzero_explicit(page + offset_in_page(data), len);
		kunmap_local(page);
	}
}

/*
 * Key loads are serialized by key_lock, because the firmware loader gives concurrent requests for
 * one file the same buffer, and each load wipes that buffer.
 */
int cman_key_load(const char *cluster, struct cman_key *key, const char **reason)
{
	char name[sizeof("vcs/.key") + VCS_NAME_MAX];
	const struct firmware *file;
	int err;

	cman_key_wipe(key);
	*reason = NULL;
	scnprintf(name, sizeof(name), "vcs/%s.key", cluster);
	mutex_lock(&key_lock);
	err = firmware_request_nowarn(&file, name, NULL);
	if (!err) {
		*reason = cman_key_parse(key, file->data, file->size);
		wipe_key_file_buffer(file);
		release_firmware(file);
	}
	mutex_unlock(&key_lock);
	return *reason ? -EINVAL : err;
}
