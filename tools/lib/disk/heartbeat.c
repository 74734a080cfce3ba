// SPDX-License-Identifier: GPL-2.0-only
/* Updates a node's slot in the disk heartbeat block, and detects which slots have changed. */
#include <endian.h>
#include <string.h>
#include "heartbeat.h"

static_assert(sizeof(struct heartbeat_block) == DISK_ALIGN, "the next block is the disk marker");

static bool heartbeat_slot_is_used(const struct heartbeat_slot *slot)
{
	return be32toh(slot->magic) == HEARTBEAT_MAGIC;
}

static bool heartbeat_slot_is_newer(const struct heartbeat_slot *slot)
{
	uint32_t magic = be32toh(slot->magic);

	return magic > HEARTBEAT_MAGIC && magic <= (HEARTBEAT_MAGIC | 0xff);
}

bool heartbeat_block_is_newer(const struct heartbeat_block *block)
{
	for (size_t i = 0; i < HEARTBEAT_SLOTS; i++)
		if (heartbeat_slot_is_newer(&block->slots[i]))
			return true;
	return false;
}

bool heartbeat_block_update(struct heartbeat_block *block, uint32_t nodeid, uint64_t random)
{
	struct heartbeat_slot *own = NULL, *unused = NULL, *slot;

	for (slot = block->slots; slot < block->slots + HEARTBEAT_SLOTS; slot++) {
		if (heartbeat_slot_is_used(slot)) {
			if (be32toh(slot->nodeid) == nodeid)
				own = slot;
		} else if (slot->magic || slot->nodeid || slot->random) {
			return false;
		} else if (!unused) {
			unused = slot;
		}
	}
	/* Slots are never freed. If no slot is left for this node, overwrite a random one. */
	slot = own ?: unused ?: &block->slots[random % HEARTBEAT_SLOTS];
	*slot = (struct heartbeat_slot){ htobe32(HEARTBEAT_MAGIC), htobe32(nodeid), random };
	return true;
}

uint32_t heartbeat_slot_changed_by(const struct heartbeat_block *before,
				   const struct heartbeat_block *after, size_t index)
{
	const struct heartbeat_slot *slot = &after->slots[index];

	if (!heartbeat_slot_is_used(slot) && !heartbeat_slot_is_newer(slot))
		return 0;
	return memcmp(slot, &before->slots[index], sizeof(*slot)) ? be32toh(slot->nodeid) : 0;
}
