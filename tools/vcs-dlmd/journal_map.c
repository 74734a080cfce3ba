// SPDX-License-Identifier: GPL-2.0-only
/* Exchange of the GFS2 journal IDs among lockspace members. The caller provides locking. */
#include <inttypes.h>
#include "gfs2.h"
#include "journal_map.h"

/* The message types of plock_sync.c and journal.c have lower numbers. */
#define MESSAGE_JOURNAL_ID	48

struct message {
	uint64_t type;
	int64_t journal;
};

static const struct journal_map_entry *find_mount(const struct journal_map *map,
						  const struct vcs_group_member *member)
{
	const struct journal_map_entry *entry;

	for (entry = map->entries; entry < map->entries + map->nr_entries; entry++)
		if (entry->nodeid == member->nodeid && entry->incarnation == member->incarnation &&
		    entry->joined_seq == member->joined_seq)
			return entry;
	return NULL;
}

void journal_map_set_members(struct journal_map *map, const struct vcs_group_change *change)
{
	const struct journal_map old = *map;

	map->nr_entries = change->nr_members;
	for (size_t i = 0; i < change->nr_members; i++) {
		const struct vcs_group_member *member = &change->members[i];
		const struct journal_map_entry *known = find_mount(&old, member);

		map->entries[i] = (struct journal_map_entry){
			.incarnation = member->incarnation,
			.joined_seq = member->joined_seq,
			.nodeid = member->nodeid,
			.journal = known ? known->journal : JID_UNKNOWN,
		};
		map->announce_pending |= !known;
	}
}

bool journal_map_announce(struct journal_map *map, struct vcs_group *group, int journal)
{
	const struct message message = { .type = MESSAGE_JOURNAL_ID, .journal = journal };

	/* The lockspaces of LVM have no journals. */
	if (journal != JID_UNKNOWN && vcs_group_send(group, 0, &message, sizeof(message)))
		return false;
	map->announce_pending = false;
	return true;
}

void journal_map_receive(struct journal_map *map, uint32_t nodeid, const void *data, size_t len)
{
	const struct message *message = data;

	if (len != sizeof(*message) || message->type != MESSAGE_JOURNAL_ID)
		return;
	for (size_t i = 0; i < map->nr_entries; i++)
		if (map->entries[i].nodeid == nodeid)
			map->entries[i].journal = message->journal;
}

void journal_map_show(const struct journal_map *map, const char *lockspace, FILE *out)
{
	const struct journal_map_entry *entry;

	for (entry = map->entries; entry < map->entries + map->nr_entries; entry++)
		if (entry->journal != JID_UNKNOWN)
			fprintf(out, "journal %s %016" PRIx64 " %d\n", lockspace,
				entry->incarnation, entry->journal);
}
