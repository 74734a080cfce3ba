// SPDX-License-Identifier: GPL-2.0-only
/* Encoding and classification of reservation keys. This file does no I/O and takes no locks. */
#include <linux/string.h>
#include <vcs_fnv.h>

#include "key.h"

static u32 fold_hash(const void *data, size_t len)
{
	u32 hash = fnv1a_32(FNV32_BASIS, data, len);

	return hash ^ hash >> 16;
}

u64 reserve_key_make(const struct reserve_key_fields *fields)
{
	u16 cluster = fold_hash(fields->cluster, strlen(fields->cluster));
	u32 machine = fold_hash(fields->machine_id, fields->machine_id_len);

	return FIELD_PREP(RESERVE_KEY_CLUSTER, cluster ?: 1) |
	       FIELD_PREP(RESERVE_KEY_NODEID, fields->nodeid) |
	       FIELD_PREP(RESERVE_KEY_DISKS, fields->nr_disks) |
	       FIELD_PREP(RESERVE_KEY_MACHINE, machine) |
	       FIELD_PREP(RESERVE_KEY_INCARNATION, fields->incarnation);
}

enum reserve_key_origin reserve_key_classify(u64 own, u64 key)
{
	u64 diff = own ^ key;

	if (diff & RESERVE_KEY_CLUSTER)
		return RESERVE_ORIGIN_FOREIGN;
	if (diff & RESERVE_KEY_NODEID)
		return RESERVE_ORIGIN_PEER;
	if (diff & RESERVE_KEY_MACHINE)
		return RESERVE_ORIGIN_DUPLICATE;
	return diff ? RESERVE_ORIGIN_STALE : RESERVE_ORIGIN_SELF;
}

bool reserve_keys_contain(const struct reserve_keys *keys, u64 key)
{
	u32 i;

	for (i = 0; i < keys->nr; i++)
		if (keys->keys[i] == key)
			return true;
	return false;
}

u64 reserve_keys_find(const struct reserve_keys *keys, u64 own, u32 nodeid, u64 incarnation)
{
	u64 key, found = 0;
	u32 i;

	for (i = 0; i < keys->nr; i++) {
		key = keys->keys[i];
		if (reserve_key_classify(own, key) == RESERVE_ORIGIN_PEER &&
		    reserve_key_nodeid(key) == nodeid &&
		    (!incarnation || !((key ^ incarnation) & RESERVE_KEY_INCARNATION)))
			found = !found || found == key ? key : RESERVE_KEY_MULTIPLE;
	}
	return found;
}
