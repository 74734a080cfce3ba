// SPDX-License-Identifier: GPL-2.0-only
/* See key.h. Pure. */
#include <linux/string.h>
#include <vcs_fnv.h>

#include "key.h"

static u32 in_short(const void *data, size_t len)
{
	u32 hash = fnv1a_32(FNV32_BASIS, data, len);

	return hash ^ hash >> 16;
}

u64 reserve_key_make(const struct reserve_owner *owner)
{
	u16 cluster = in_short(owner->cluster, strlen(owner->cluster));
	u32 machine = in_short(owner->machine_id, owner->machine_id_len);

	return FIELD_PREP(RESERVE_KEY_CLUSTER, cluster ?: 1) |
	       FIELD_PREP(RESERVE_KEY_NODEID, owner->nodeid) |
	       (owner->keeps_lease ? RESERVE_KEY_LEASE : 0) |
	       FIELD_PREP(RESERVE_KEY_DISKS, owner->nr_disks) |
	       FIELD_PREP(RESERVE_KEY_MACHINE, machine) |
	       FIELD_PREP(RESERVE_KEY_INCARNATION, owner->incarnation);
}

enum reserve_kin reserve_key_kin(u64 own, u64 key)
{
	u64 differs = own ^ key;

	if (differs & RESERVE_KEY_CLUSTER)
		return RESERVE_KIN_FOREIGN;
	if (differs & RESERVE_KEY_NODEID)
		return RESERVE_KIN_PEER;
	if (differs & RESERVE_KEY_MACHINE)
		return RESERVE_KIN_TWIN;
	return differs ? RESERVE_KIN_EARLIER : RESERVE_KIN_OWN;
}

bool reserve_keys_have(const struct reserve_keys *keys, u64 key)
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
		if (reserve_key_kin(own, key) == RESERVE_KIN_PEER &&
		    reserve_key_nodeid(key) == nodeid &&
		    (!incarnation || !((key ^ incarnation) & RESERVE_KEY_INCARNATION)))
			found = !found || found == key ? key : RESERVE_KEY_SEVERAL;
	}
	return found;
}
