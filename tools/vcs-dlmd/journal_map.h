/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The GFS2 journal ID of each member of a lockspace.
 *
 * vcsctl needs it to tell the writes of a live member from those of a missing node. No message
 * is delivered while a fence is pending or quorum is lost, so the IDs are exchanged in advance:
 * every member announces its own after each mount. An ID does not change until the unmount.
 */
#ifndef DLMD_JOURNAL_MAP_H
#define DLMD_JOURNAL_MAP_H

#include <libvcs.h>
#include <stdio.h>

struct journal_map_entry {
	/* These three identify one mount. */
	uint64_t incarnation;
	uint64_t joined_seq;
	uint32_t nodeid;
	int journal;		/* or JID_NONE, or JID_UNKNOWN */
};

struct journal_map {
	struct journal_map_entry entries[VCS_GROUP_MEMBERS_MAX];
	size_t nr_entries;
	bool announce_pending;
};

/* At the start of a recovery, forget the members that have departed or mounted again. */
void journal_map_set_members(struct journal_map *map, const struct vcs_group_change *change);
/* Send the local result of gfs2_get_jid(). Returns false if the call must be retried. */
bool journal_map_announce(struct journal_map *map, struct vcs_group *group, int journal);
void journal_map_receive(struct journal_map *map, uint32_t nodeid, const void *data, size_t len);
/* Write "journal LOCKSPACE INCARNATION ID" for each member that has announced; -1 for none. */
void journal_map_show(const struct journal_map *map, const char *lockspace, FILE *out);

#endif
