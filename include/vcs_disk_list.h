/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Parser for the list of shared disks, used by both the kernel modules and the user-space tools.
 * Entries are separated by '+'. An entry is the name of a disk, followed by "@" and the disk's
 * state unless the disk is active:
 *
 *	naa.600a01+naa.600a02@registering
 */
#ifndef _VCS_DISK_LIST_H
#define _VCS_DISK_LIST_H

#ifdef __KERNEL__
#include <linux/string.h>
#else
#include <stdbool.h>
#include <string.h>
#endif
#include <uapi/linux/vcs.h>

struct vcs_disk {
	/* The name of the disk, or an empty string if the entry is invalid. */
	char name[VCS_DISK_NAME_MAX + 1];
	enum vcs_disk_state state;
};

/* Return the suffix that denotes @state in a list entry, or NULL if @state is invalid. */
static inline const char *vcs_disk_state_suffix(unsigned int state)
{
	static const char *const suffixes[] = {
		[VCS_DISK_STATE_ACTIVE] = "",
		[VCS_DISK_STATE_REGISTERING] = "@registering",
		[VCS_DISK_STATE_ACTIVATING] = "@activating",
		[VCS_DISK_STATE_REMOVING] = "@removing",
		[VCS_DISK_STATE_UNREGISTERING] = "@unregistering",
	};

	return state <= VCS_DISK_STATE_UNREGISTERING ? suffixes[state] : NULL;
}

/* Return true if a fence must remove the target's key from a disk in this state. */
static inline bool vcs_disk_state_needs_fencing(enum vcs_disk_state state)
{
	return state != VCS_DISK_STATE_REGISTERING && state != VCS_DISK_STATE_UNREGISTERING;
}

/* Parse the entry at *@list into @disk, and advance *@list. Return false if *@list is NULL. */
static inline bool vcs_disk_list_next(const char **list, struct vcs_disk *disk)
{
	const char *suffix, *entry = *list;
	size_t len, name_len;

	if (!entry)
		return false;
	len = strcspn(entry, "+");
	name_len = strcspn(entry, "+@");
	*list = entry[len] ? entry + len + 1 : NULL;
	memset(disk, 0, sizeof(*disk));
	for (unsigned int state = 0; (suffix = vcs_disk_state_suffix(state)); state++) {
		if (name_len > VCS_DISK_NAME_MAX || name_len + strlen(suffix) != len ||
		    strncmp(entry + name_len, suffix, len - name_len))
			continue;
		memcpy(disk->name, entry, name_len);
		disk->state = state;
	}
	return true;
}

/* Iterate over the entries of @list, parsing each into @disk. @list may be NULL. */
#define vcs_for_each_disk(disk, list) \
	for (const char *__next = (list); vcs_disk_list_next(&__next, (disk));)

/* If @list has a disk named @name, fill in @disk and return true. */
static inline bool vcs_disk_list_find(const char *list, const char *name, struct vcs_disk *disk)
{
	vcs_for_each_disk(disk, list)
		if (!strcmp(disk->name, name))
			return true;
	return false;
}

/*
 * Return true if @list has at most VCS_DISKS_MAX entries, all of them are valid, no disk appears
 * twice, and at least one disk is active.
 */
static inline bool vcs_disk_list_is_valid(const char *list)
{
	struct vcs_disk disk, other;
	bool has_active = false;

	for (unsigned int nr = 0; vcs_disk_list_next(&list, &disk); nr++) {
		if (nr == VCS_DISKS_MAX || !*disk.name ||
		    vcs_disk_list_find(list, disk.name, &other))
			return false;
		has_active |= disk.state == VCS_DISK_STATE_ACTIVE;
	}
	return has_active;
}

#endif
