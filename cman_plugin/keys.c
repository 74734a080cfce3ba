// SPDX-License-Identifier: GPL-2.0-only
/* See keys.h. Writers hold engine.lock as well; readers work on a copy. */
#include <linux/string.h>

#include "keys.h"

void cman_keys_init(struct cman_keys *keys, const struct cman_key *key)
{
	seqlock_init(&keys->lock);
	keys->key[0] = *key;
	keys->nr = 1;
}

void cman_keys_take(struct cman_keys *keys, const struct cman_nodes *nodes, u64 quiet_until_ms)
{
	if (!nodes->nr_keys)
		return;
	if (nodes->nr_keys < keys->nr)
		WRITE_ONCE(keys->quiet_until_ms, quiet_until_ms);
	write_seqlock(&keys->lock);
	memcpy(keys->key, nodes->keys, sizeof(keys->key));
	keys->nr = nodes->nr_keys;
	keys->seals = 0;
	write_sequnlock(&keys->lock);
}

void cman_keys_use_next(struct cman_keys *keys)
{
	write_seqlock(&keys->lock);
	keys->seals = keys->nr - 1;
	write_sequnlock(&keys->lock);
}

void cman_keys_seal(struct cman_keys *keys, struct cman_outer *outer, u8 *packet, size_t len)
{
	struct cman_key key;
	unsigned int seq;

	do {
		seq = read_seqbegin(&keys->lock);
		key = keys->key[keys->seals];
	} while (read_seqretry(&keys->lock, seq));
	cman_seal(&key, outer, packet, len);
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

enum cman_drop cman_keys_open(struct cman_keys *keys, const struct cman_outer *outer, u8 *packet,
			      size_t packet_len, size_t *len, bool *next)
{
	struct cman_key key[ARRAY_SIZE(keys->key)];
	unsigned int nr = copy_keys(keys, key);
	enum cman_drop drop;

	/* A packet that does not open stays as it is. */
	drop = cman_open(&key[0], outer, packet, packet_len, len);
	*next = drop && nr > 1;
	if (*next)
		drop = cman_open(&key[1], outer, packet, packet_len, len);
	memzero_explicit(key, sizeof(key));
	return drop;
}

bool cman_keys_prove(struct cman_keys *keys, u64 cluster, u32 nodeid,
		     const struct cman_notice *notice)
{
	struct cman_key key[ARRAY_SIZE(keys->key)];
	unsigned int nr = copy_keys(keys, key);
	bool good = false;

	while (nr--)
		good |= notice->proof ==
			cman_notice_proof(&key[nr], cluster, nodeid, notice->number);
	memzero_explicit(key, sizeof(key));
	return good;
}
